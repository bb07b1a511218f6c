"""Check how well the transactions of a history were isolated from each other."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable
from functools import cached_property
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab import _core
from distlab._base.aliases import Axes
from distlab._base.checks import boolean, integer, one_of, real, size
from distlab._core import Token
from distlab._histories.anomalies import Anomaly
from distlab._histories.elle_levels import BOUNDED, Bounded, breaks
from distlab._histories.history import History
from distlab._histories.isolation_names import anomaly_number, level_name, levels
from distlab._histories.operation import Operation
from distlab._histories.reading import naming_lines, what_was_read
from distlab._histories.transactions import are_transactions, is_schedule
from distlab._histories.verdict import FAIL, MEMORY, as_history, initial_cell

if TYPE_CHECKING:
    from distlab._base.style import Picture


def check_isolation(
    history: object,
    level: str = "serializable",
    *,
    initial: object = None,
    fail: str = "never",
    exhaustive: bool = False,
    max_cycle: int = 8,
    seconds: float | None = None,
    steps: int | None = None,
    memory: int | str = MEMORY,
    token: Token | None = None,
) -> IsolationVerdict:
    """Check whether the transactions of a history keep an isolation level.

    A transaction is an operation txn with a list of steps, as in Jepsen's tests: [append key value] and
    [r key list] on lists, or [w key value] and [r key value] on registers. Each value must be written to a
    key only once. Lists are checked faster and reveal more, because a read shows the order of the writes.

    Parameters
    ----------
    history : History, path, run, events, transactions or schedule
        As for `check_linearizable`, `History.from_transactions` or `History.from_schedule`.
    level : str
        read_uncommitted, read_committed, monotonic_atomic_view, read_atomic, causal, consistent_view,
        parallel_snapshot_isolation, prefix, repeatable_read, snapshot_isolation, serializable or
        strict_serializable; strong_session_snapshot_isolation, strong_snapshot_isolation or
        strong_session_serializable. What PostgreSQL calls repeatable read is snapshot_isolation. All other
        names of Elle are known too, such as strong_session_read_committed, cursor_stability or PL-2+.
    initial : None, int, bool or str
        Initial value of all registers.
    fail : {"never", "mismatch", "maybe"}
        Meaning of `fail`: the transaction was rolled back (never, mismatch), or it may have committed.
    exhaustive : bool
        Whether the levels are decided by their definition, which tries every order of at most 8 transactions.
    max_cycle : int
        Length of the longest cycles that are counted. The verdict does not depend on it.
    seconds, steps, memory : optional
        Limits for the time, the steps of each search for an order of the writes to registers, and the memory
        (bytes or text, by default "4GiB"). If they do not suffice, the verdict is unknown.
    token : Token, optional
        ``token.cancel()``, called in another thread, stops the check.

    Returns
    -------
    IsolationVerdict
    """
    level = level_name(level, BOUNDED)
    history = as_transactions(history)
    core, start = initial_cell(history, initial)
    options: dict[str, Any] = {
        "initial": start, "fail": one_of("fail", fail, FAIL),
        "max_cycle": integer("max_cycle", max_cycle, 2, 1000),
        "seconds": 0.0 if seconds is None else real("seconds", seconds, 0, 1e9, closed=False),
        "steps": 0 if steps is None else integer("steps", steps, 1, 2**62),
        "memory": size("memory", memory), "token": token,
    }  # fmt: skip
    with naming_lines(history):
        return IsolationVerdict(history, level, core, options, boolean("exhaustive", exhaustive))


def as_transactions(history: object) -> History:
    """Convert any input that `check_isolation` accepts into a History."""
    if isinstance(history, str) and is_schedule(history) and not os.path.exists(history):
        return History.from_schedule(history)
    if isinstance(history, Iterable) and hasattr(history, "__next__"):
        history = list(history)
    if isinstance(history, (list, tuple)) and are_transactions(history):
        return History.from_transactions(history)
    return as_history(history)


class IsolationVerdict:
    """How well transactions were isolated.

    ``verdict["G2-item"]`` is an `Anomaly`, and ``"G2-item" in verdict`` says whether it was found.

    Attributes
    ----------
    level : str
        The level that was asked for.
    valid : bool or None
        Whether the history keeps it. None: a limit was reached, no transaction committed, or the level is
        one of Elle's that distlab can only bound by a weaker and a stronger one.
    reason : str or None
        The limit that was reached: "seconds", "steps" or "memory".
    witness : Anomaly or None
        A case that breaks the level.
    anomalies : dict of str to Anomaly
        All kinds of anomalies found, also those that the level allows. The order of sessions and real time
        are considered only if the level needs them.
    levels : dict of str to bool or None
        The verdict on every level named above and on the one asked for. The other levels are checked on first
        use, with the same limits.
    strongest : list of str
        The kept levels that no other kept level implies.
    """

    def __init__(
        self, history: History, level: str, core: object, options: dict[str, Any], exhaustive: bool
    ) -> None:
        self.history, self.level, self.core, self.options = history, level, core, options
        self.exhaustive = exhaustive
        bounded_level, began = BOUNDED.get(level), time.perf_counter()
        core_levels = (
            [level]
            if bounded_level is None
            else [*filter(None, [bounded_level.weaker]), *bounded_level.stronger]
        )
        level_mask = sum(1 << levels()[name].number for name in core_levels)
        self._defined = _core.history_isolation(core, exhaustive=True, **options) if exhaustive else None
        self.details = details = _core.history_isolation(core, levels=level_mask, **options)
        self.seconds = time.perf_counter() - began
        self.anomalies: dict[str, Anomaly] = {}
        for count, case in filter(None, details.get("anomalies", ())):
            anomaly = Anomaly(history, case, count)
            self.anomalies[anomaly.name] = anomaly
        self.valid, self.witness = (
            self._core_level_verdict(level)
            if bounded_level is None
            else self._bounded_level_verdict(bounded_level)
        )
        cut_short = any(self._core_level_verdict(name)[0] is None for name in core_levels)
        source = self._defined or details
        self.reason = source.get("reason", "steps") if self.valid is None and cut_short else None
        if self.valid and details.get("committed") == 0:
            self.valid = None

    def _core_level_verdict(self, level: str) -> tuple[bool | None, Anomaly | None]:
        """Return the verdict on a level that the core checked, and the anomaly that breaks it, if any."""
        details, number = self.details, levels()[level].number
        valid = self._level_passed(self._defined or details, number)
        case = details["levels"][number] if valid is False and "levels" in details else None
        if case is None:
            return valid, None
        return valid, Anomaly(self.history, case, (details["anomalies"][case["anomaly"]] or [1])[0])

    def _bounded_level_verdict(self, level: Bounded) -> tuple[bool | None, Anomaly | None]:
        """Derive the verdict and witness for a level from the weaker and stronger levels that bound it."""
        weaker_valid, witness = self._core_level_verdict(level.weaker) if level.weaker else (None, None)
        if weaker_valid is False:
            return False, witness
        if any(self._core_level_verdict(name)[0] for name in level.stronger):
            return True, None
        for case in self.anomalies.values():
            if breaks(level, case):
                return False, case
        # Once the checker has found G0, it no longer looks for cycles through session or real-time order. So
        # with G0 present, the forbidden cycles cannot be ruled out.
        possible = {"G0", *level.forbids} & {*self.anomalies, *self.undecided}
        return (True if level.complete and weaker_valid and not possible else None), None

    @staticmethod
    def _level_passed(details: dict[str, Any], number: int) -> bool | None:
        """Read the verdict on level `number` from the core's bit masks; None if it is undecided."""
        if "reason" in details:
            return None
        if details["passed"] >> number & 1:
            return True
        return False if details.get("failed", -1) >> number & 1 else None

    @cached_property
    def levels(self) -> dict[str, bool | None]:
        """The verdict on every level."""
        if self._defined is not None or "reason" in self.details:
            sources = [self._defined or self.details]
        else:
            sources = [self.details, _core.history_isolation(self.core, **self.options)]
        answers = {
            name: [self._level_passed(source, level.number) for source in sources]
            for name, level in levels().items()
        }
        verdict_by_level = {
            name: next((verdict for verdict in verdicts if verdict is not None), None)
            for name, verdicts in answers.items()
        }
        return verdict_by_level | ({self.level: self.valid} if self.level in BOUNDED else {})

    @property
    def strongest(self) -> list[str]:
        """The strongest levels that the history satisfies: those that no other satisfied level implies."""
        satisfied_levels = {name: level for name, level in levels().items() if self.levels[name]}
        return [
            name
            for name, level in reversed(satisfied_levels.items())
            if not any(
                other.implied >> level.number & 1 for other in satisfied_levels.values() if other is not level
            )
        ]

    @property
    def undecided(self) -> list[str]:
        """The anomalies that were neither found nor ruled out."""
        undecided_mask = self.details.get("undecided", -1)
        return [label for k, (_, label, _) in enumerate(_core.anomalies()) if undecided_mask >> k & 1]

    def __contains__(self, name: str) -> bool:
        return _core.anomalies()[anomaly_number(name)][1] in self.anomalies

    def __getitem__(self, name: str) -> Anomaly:
        if name not in self:
            raise KeyError(
                f"{name} was not found in this history; found: {', '.join(self.anomalies) or 'none'}"
            )
        return self.anomalies[_core.anomalies()[anomaly_number(name)][1]]

    def involved(self, name: str) -> list[Operation]:
        """The transactions at which an anomaly was detected, or that belong to its example."""
        bits = self.details.get("involved", np.zeros(0, np.uint32)) >> anomaly_number(name) & 1
        return [self.history[int(k)] for k in np.flatnonzero(bits)]

    def __bool__(self) -> bool:
        if self.valid is None:
            why = f"limit of {self.reason} reached" if self.reason else "see .explain()"
            why = "no transaction committed" if self.details.get("committed") == 0 else why
            raise ValueError(f"the verdict is unknown ({why}); use .valid instead")
        return self.valid

    @property
    def words(self) -> str:
        """The verdict in a few words, such as "not serializable"."""
        word = self.level.replace("_", " ")
        return f"unknown whether {word}" if self.valid is None else word if self.valid else f"not {word}"

    def __repr__(self) -> str:
        witness_text = f" ({self.witness.name})" if self.witness else ""
        text = f"<distlab isolation verdict: {self.words}{witness_text}; {len(self.history)} transactions>"
        return text if len(text) < 100 else text[:98] + "…>"

    def explain(self) -> str:
        """The verdict, the case that breaks the level, all anomalies and the strongest levels, as text."""
        from distlab._histories.isolation_page import verdict_lines

        return "\n".join([*verdict_lines(self), *what_was_read(self.history)])

    def _repr_html_(self) -> str:
        from distlab._histories.isolation_page import isolation_html

        return isolation_html(self)

    @overload
    def plot(self, name: str | None = None, ax: None = None) -> Picture: ...
    @overload
    def plot(self, name: str | None = None, ax: Axes = ...) -> Axes: ...
    def plot(self, name: str | None = None, ax: Axes | None = None) -> Picture | Axes:
        """Plot a case of an anomaly, by default the one that breaks the level."""
        shown = self[name] if name is not None else self.witness or next(iter(self.anomalies.values()), None)
        if shown is None:
            raise ValueError(f"there is no anomaly to plot: the verdict is {self.words!r}")
        return shown.plot(ax)

    def to_html(self, path: str | os.PathLike[str] | None = None) -> str | None:
        """Write the verdict with its pictures to a self-contained HTML file, or return the page."""
        from distlab._histories.isolation_page import isolation_page
        from distlab._histories.page import given_or_written

        return given_or_written(isolation_page(self), path)
