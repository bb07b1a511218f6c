"""Check what users of a store saw: session guarantees, causal consistency, staleness and convergence."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab import _core
from distlab._base.aliases import Axes, Duration
from distlab._base.checks import boolean, integer, one_of, short, unknown
from distlab._core import Token
from distlab._histories.history import History, _nanoseconds
from distlab._histories.operation import NEVER, Operation
from distlab._histories.reading import naming_lines, what_was_read
from distlab._histories.verdict import FAIL, as_history, initial_cell

if TYPE_CHECKING:
    from distlab._base.style import Picture

VERSION_ORDERS = ("real_time", "sessions", "values")
# The consistency levels, strongest first, each with the guarantees that it implies.
LEVELS: dict[str, tuple[str, ...]] = {
    "causal_memory": (
        "causal", "pram", "read_your_writes", "monotonic_reads", "monotonic_writes", "writes_follow_reads",
    ),
    "causal_convergence": (
        "causal", "read_your_writes", "monotonic_reads", "monotonic_writes", "writes_follow_reads",
    ),
    "causal": (),
    "pram": ("read_your_writes", "monotonic_reads", "monotonic_writes"),
    "read_your_writes": (), "monotonic_reads": (), "monotonic_writes": (), "writes_follow_reads": (),
}  # fmt: skip
MIN_OPERATION_WIDTH = 0.05  # as a share of the time axis; shorter operations are plotted by order instead


def check_session(
    history: object,
    guarantees: str | Iterable[str] | None = None,
    *,
    version_order: str = "real_time",
    staleness_bound: float | str = 0.5,
    versions_bound: int | None = None,
    initial: object = None,
    fail: str = "never",
    skip_ambiguous: bool = False,
    clients: int | None = None,
    token: Token | None = None,
) -> SessionVerdict:
    """Check what the users of a store of registers saw.

    Each process is a session. Operations are read, write, get, put, cas, append (to lists) and txn of these.
    Each value must be written to a key only once; otherwise the history does not tell which write a read
    returned, and is refused.

    Parameters
    ----------
    history : History, path, run, or events
        A History, the name of a file with one, a run that kept its history, or events as for
        `History.from_events`.
    guarantees : str or list of str, optional
        The guarantees to check; by default all: read_your_writes, monotonic_reads, monotonic_writes,
        writes_follow_reads, pram, causal, causal_convergence, causal_memory, bounded_staleness and
        convergence.
    version_order : {"real_time", "sessions", "values"}
        How to tell the older of two values. "real_time": it was there before the other one was asked for, as
        in a store with one leader or synchronised clocks. "sessions": only the order of each process is used,
        for stores that resolve conflicts in another way. "values": values are version numbers.
    staleness_bound : float or text
        For how long a read may return a value that was replaced, in seconds or as text such as "100ms". After
        this time without writes, all copies must agree.
    versions_bound : int, optional
        How many newer values a read may miss.
    initial : None, int, bool or str
        Initial value of all keys.
    fail : {"never", "mismatch", "maybe"}
        Meaning of `fail`: the operation did not happen (never, mismatch), or it may have.
    skip_ambiguous : bool
        Whether to leave out reads of a value that was written twice, such as after a delete, instead of
        refusing the history.
    clients : int, optional
        Number of clients, if after an unknown outcome a client continues its session under its old process
        number plus `clients`. By default, each process number is a separate session.
    token : Token, optional
        ``token.cancel()``, called in another thread, stops the check.

    Returns
    -------
    SessionVerdict
    """
    history = as_history(history)
    known = list(_core.guarantees())
    asked = _selected_guarantees(guarantees, known)
    core, start = initial_cell(history, initial)
    options: dict[str, Any] = {
        "guarantees": sum(1 << known.index(name) for name in asked),
        "version_order": one_of("version_order", version_order, VERSION_ORDERS),
        "staleness_bound": _staleness_bound_ns(staleness_bound),
        "versions_bound": integer("versions_bound", versions_bound, 1, 2**62) if versions_bound else 0,
        "initial": start, "fail": one_of("fail", fail, FAIL),
        "clients": 0 if clients is None else integer("clients", clients, 1, 2**31), "token": token,
        "skip_ambiguous": boolean("skip_ambiguous", skip_ambiguous),
    }  # fmt: skip
    return _run_check(history, core, options)


def _run_check(history: History, core: object, options: dict[str, Any]) -> SessionVerdict:
    timed = history.parts["timed"]
    if not timed:  # event positions stand in for times, so staleness cannot be measured
        options["staleness_bound"] = NEVER
    began = time.perf_counter()
    with naming_lines(history):
        details = _core.history_sessions(core, **options)
    staleness = details["guarantees"].get("bounded_staleness")
    if staleness is not None and not timed and not options["versions_bound"]:
        staleness |= {"valid": None, "judged": 0}
    return SessionVerdict(history, details, core, options, time.perf_counter() - began)


def _selected_guarantees(guarantees: str | Iterable[str] | None, known: list[str]) -> list[str]:
    if guarantees is None:
        return known
    names = [guarantees] if isinstance(guarantees, str) else guarantees
    if not isinstance(names, Iterable) or not all(isinstance(name, str) for name in names):
        raise TypeError(f"guarantees must be names such as {known[0]!r}, not {short(guarantees)}")
    names = [name.replace("-", "_") for name in names]
    for name in names:
        if name not in known:
            raise unknown("guarantee", name, known)
    if not names:
        raise ValueError("guarantees must name at least one guarantee")
    return [name for name in known if name in names]


def _staleness_bound_ns(value: Duration | None) -> int:
    bound = _nanoseconds("staleness_bound", value)
    if bound < 0:
        raise ValueError(f"staleness_bound = {short(value)} is negative")
    return bound


class Guarantee:
    """One guarantee of a `SessionVerdict`.

    Attributes
    ----------
    name : str
        Its name, such as "monotonic_reads".
    valid : bool or None
        Whether the history satisfies it. None: it applies to no operation.
    violations, judged : int
        Number of operations that violate it, and number of operations to which it applies.
    witness : list of Operation
        The operations of the earliest violation.
    text : str
        What happened there, in a few sentences.
    """

    criterion, stuck = "session", None
    red = "earliest violation"  # what a red frame means in a picture

    def __init__(self, name: str, history: History, details: dict[str, Any]) -> None:
        self.name, self.history = name, history
        self.valid, self.violations, self.judged = details["valid"], details["violations"], details["judged"]
        self.text = details["text"]
        self.witness = [history[k] for k in sorted(set(details["witness"]))]

    @property
    def window(self) -> list[Operation]:
        """The operations from the witness's first to its last that use one of the witness's keys."""
        if not self.witness:
            return []
        rows = self.history.array
        places = [op.index for op in self.witness]
        keys = rows["key"][places]
        return [self.history[k] for k in range(min(places), max(places) + 1) if rows["key"][k] in keys]

    @property
    def title(self) -> str:
        """The verdict in a few words."""
        words = "not checked" if self.valid is None else "kept" if self.valid else "broken"
        return f"{self.name} {words}"

    def __bool__(self) -> bool:
        if self.valid is None:
            raise ValueError(f"no operation put {self.name} to the test; use .valid instead")
        return self.valid

    def __repr__(self) -> str:
        return f"<distlab guarantee: {self.title}; {self.violations} of {self.judged} operations break it>"

    @overload
    def plot(self, ax: None = None, *, limit: int = 40) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, limit: int = 40) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, limit: int = 40) -> Picture | Axes:
        """Plot the earliest violation with what happened around it."""
        from distlab._histories.plot import plot_verdict

        return plot_verdict(
            self, ax, integer("limit", limit, 1, 10_000), "time" if self._fits_time_axis() else "order"
        )

    def _fits_time_axis(self) -> bool:
        """Whether the operations last long enough to be told apart on an axis of time."""
        times = [(op.call, op.call if op.ret is None else op.ret) for op in self.witness]
        span = max((end for _, end in times), default=0) - min((call for call, _ in times), default=0)
        return all(end - call > MIN_OPERATION_WIDTH * span for call, end in times)


class SessionVerdict:
    """What the users of a store saw.

    ``verdict["monotonic_reads"]`` is a `Guarantee`; iterating gives all of them.

    Attributes
    ----------
    valid : bool or None
        Whether all guarantees are kept. None: there was nothing to check.
    strongest : list of str
        The kept levels that no other kept level contains, for example ["causal_convergence", "pram"].
    staleness : array of float
        For each read, how long its value had already been replaced, in seconds. NaN for operations other than
        completed reads, or if the history has no times.
    versions_behind : array of int
        For each read, how many newer values it missed; -1 for other operations.
    """

    def __init__(
        self, history: History, details: dict[str, Any], core: object, options: dict[str, Any], seconds: float
    ) -> None:
        self.history, self.details, self.core, self.options = history, details, core, options
        self.seconds = seconds
        self.guarantees = {
            name: Guarantee(name, history, result) for name, result in details["guarantees"].items()
        }

    def __getitem__(self, name: str) -> Guarantee:
        guarantee = self.guarantees.get(name)
        if guarantee is None:
            raise unknown("guarantee", name, self.guarantees)
        return guarantee

    def __iter__(self) -> Iterator[Guarantee]:
        return iter(self.guarantees.values())

    def __len__(self) -> int:
        return len(self.guarantees)

    @property
    def valid(self) -> bool | None:
        """Whether all guarantees are kept."""
        answers = {guarantee.valid for guarantee in self}
        if False in answers:
            return False
        return True if True in answers else None

    def __bool__(self) -> bool:
        if self.valid is None:
            raise ValueError("there was nothing to check in this history; use .valid instead")
        return self.valid

    @property
    def broken(self) -> list[str]:
        """The names of the guarantees that are broken."""
        return [guarantee.name for guarantee in self if guarantee.valid is False]

    @property
    def strongest(self) -> list[str]:
        """The strongest levels that the history satisfies: those that no other satisfied level implies."""
        satisfied = [name for name in LEVELS if name in self.guarantees and self[name].valid]
        return [name for name in satisfied if not any(name in LEVELS[other] for other in satisfied)]

    @property
    def staleness(self) -> np.ndarray:
        """For each read, how long its value had been stale, in seconds; NaN for other operations."""
        nanoseconds = self.details["staleness"]
        unknown = (nanoseconds < 0) | (not self.history.parts["timed"])
        return np.where(unknown, np.nan, nanoseconds * 1e-9)

    @property
    def versions_behind(self) -> np.ndarray:
        """For each read, the number of newer values that it missed; -1 for other operations."""
        return self.details["behind"]

    def violations(self, name: str) -> list[Operation]:
        """All operations that break a guarantee, in the order of their calls."""
        bit = list(_core.guarantees()).index(self[name].name)
        return [self.history[int(k)] for k in np.flatnonzero(self.details["broken"] >> bit & 1)]

    @property
    def words(self) -> str:
        """The verdict in a few words."""
        if self.valid is None:
            return "nothing to check"
        if self.valid:
            return "all guarantees are kept"
        broken = self.broken
        return f"broken: {', '.join(broken)}" if len(broken) <= 4 else f"{len(broken)} guarantees are broken"

    def __repr__(self) -> str:
        text = (
            f"<distlab session verdict: {self.words}; {len(self.history)} operations, {self.seconds:.3g} s>"
        )
        return text if len(text) < 100 else text[:98] + "…>"

    def explain(self) -> str:
        """The verdict on each guarantee, with the earliest violation."""
        from distlab._histories.session_page import verdict_lines

        return "\n".join([*verdict_lines(self), *what_was_read(self.history)])

    def _repr_html_(self) -> str:
        from distlab._histories.session_page import session_html

        return session_html(self)

    @overload
    def plot(self, name: str | None = None, ax: None = None, *, limit: int = 40) -> Picture: ...
    @overload
    def plot(self, name: str | None = None, ax: Axes = ..., *, limit: int = 40) -> Axes: ...
    def plot(self, name: str | None = None, ax: Axes | None = None, *, limit: int = 40) -> Picture | Axes:
        """Plot the earliest violation of a guarantee, by default of the first one that is broken."""
        if name is None:
            name = next(iter([*self.broken, *self.guarantees]))
        return self[name].plot(ax, limit=limit)

    def to_html(self, path: str | os.PathLike[str] | None = None) -> str | None:
        """Write the verdict with its pictures to a self-contained HTML file, or return the page."""
        from distlab._histories.page import given_or_written
        from distlab._histories.session_page import session_page

        return given_or_written(session_page(self), path)
