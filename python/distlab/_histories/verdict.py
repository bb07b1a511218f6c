"""Check whether a history is linearizable or sequentially consistent, and explain the result."""

from __future__ import annotations

import os
import time
from typing import TYPE_CHECKING, Any, overload

from distlab import _core
from distlab._base.aliases import Axes
from distlab._base.checks import boolean, integer, one_of, real, short, size, unknown
from distlab._core import Token
from distlab._histories.history import History, is_iterable, read_history
from distlab._histories.operation import BOOL, INT, NIL, OUTCOMES, TEXT, Operation
from distlab._histories.reading import naming_lines, what_was_read
from distlab._histories.ties import core_to_check
from distlab._histories.user_spec import NEVER_REFUSES, User
from distlab._histories.why import assumed, limit, why

if TYPE_CHECKING:
    from distlab._base.style import Picture

CRITERIA = {"linearizable": "linearizability", "sequential": "sequential"}
WORDS = {"linearizable": "linearizable", "sequential": "sequentially consistent"}
FAIL = ("never", "mismatch", "maybe")
MEMORY = "4GiB"
STATES_MAX = 2**63
TRANSACTIONS = 'This history has transactions: use dl.check_isolation(history, "strict_serializable")'


def specifications() -> dict[str, str]:
    """The specifications that `check_linearizable` knows, with the functions of each."""
    return {name: text for name, text in _core.specifications().items() if name != "user"}


def check_linearizable(
    history: object,
    spec: object = "register",
    *,
    fail: str = "never",
    initial: object = None,
    any_initial: bool = False,
    nil_unknown: bool = False,
    seconds: float | None = None,
    states: int | None = None,
    memory: int | str = MEMORY,
    explain: bool = True,
    shrink: bool = True,
    token: Token | None = None,
) -> Verdict:
    """Check whether a history is linearizable.

    It is if each operation can take effect at one moment between its call and its reply, so that the
    specification allows the resulting order.

    Parameters
    ----------
    history : History, path, or events
        A History, the name of a file with one, or events as for `History.from_events`.
    spec : str or object
        The kind of object: register, cas_register, multi_register, key_value, set, queue, stack, counter,
        mutex or list_append. If the operations have keys, each key is a separate object.

        Or your own specification, an object with the methods `init()`, which returns the first state, and
        `step(state, op)`, which returns the next state, or None if op is impossible. op has f, key, argument,
        result and outcome: "ok", "info" (unknown, without a result) or, with fail="mismatch", "fail". States
        must be hashable and not None. Optional attributes: `by_key = True` (each key is a separate object),
        `reads = ["read"]` (functions that never change the state), and `describe(state)` (a state as text).
    fail : {"never", "mismatch", "maybe"}
        Meaning of the outcome `fail`. "never": the operation did not happen. "mismatch": it did not happen
        because of the state, for example an empty queue. "maybe": it may have happened.
    initial : None, int, bool or str
        Initial value of all registers and keys.
    any_initial : bool
        Whether each register can hold any value before the first operation.
    nil_unknown : bool
        Whether a read of None says nothing. By default, it found no value.
    seconds, states, memory : optional
        Limits for the time, the number of states and the memory (bytes or text, by default "4GiB"). If one of
        them is reached, the verdict is unknown.
    explain : bool
        Whether to store the order of a linearizable history, or the relevant part of another one.
    shrink : bool
        Whether to look for a small part of the history that is not linearizable.
    token : Token, optional
        ``token.cancel()``, called in another thread, stops the check.

    Returns
    -------
    Verdict
    """
    return _check(
        history,
        spec,
        "linearizable",
        fail=fail,
        initial=initial,
        any_initial=any_initial,
        nil_unknown=nil_unknown,
        seconds=seconds,
        states=states,
        memory=memory,
        explain=explain,
        shrink=shrink,
        token=token,
    )


def check_sequential(
    history: object,
    spec: object = "register",
    *,
    fail: str = "never",
    initial: object = None,
    any_initial: bool = False,
    nil_unknown: bool = False,
    seconds: float | None = None,
    states: int | None = None,
    memory: int | str = MEMORY,
    explain: bool = True,
    shrink: bool = True,
    token: Token | None = None,
) -> Verdict:
    """Check whether a history is sequentially consistent.

    It is if the specification allows an order of all operations that keeps the order of each process. Times
    do not matter. The arguments are those of `check_linearizable`. This check takes longer, because keys
    cannot be checked separately.
    """
    return _check(
        history,
        spec,
        "sequential",
        fail=fail,
        initial=initial,
        any_initial=any_initial,
        nil_unknown=nil_unknown,
        seconds=seconds,
        states=states,
        memory=memory,
        explain=explain,
        shrink=shrink,
        token=token,
    )


def _check(
    history: object,
    spec: object,
    criterion: str,
    *,
    fail: str = "never",
    initial: object = None,
    any_initial: bool = False,
    nil_unknown: bool = False,
    seconds: float | None = None,
    states: int | None = None,
    memory: int | str = MEMORY,
    explain: bool = True,
    shrink: bool = True,
    token: Token | None = None,
) -> Verdict:
    history = as_history(history)
    if criterion not in CRITERIA:
        raise unknown("criterion", criterion, CRITERIA)
    core, start = initial_cell(history, initial)
    options: dict[str, Any] = {
        "criterion": CRITERIA[criterion], "fail": one_of("fail", fail, FAIL), "initial": start,
        "any_initial": boolean("any_initial", any_initial),
        "nil_unknown": boolean("nil_unknown", nil_unknown),
        "states": 0 if states is None else integer("states", states, 1, STATES_MAX),
        "seconds": 0.0 if seconds is None else real("seconds", seconds, 0, 1e9, closed=False),
        "memory": size("memory", memory), "explain": boolean("explain", explain),
        "shrink": boolean("shrink", shrink), "token": token,
    }  # fmt: skip
    name, user = spec_name(spec, history)
    if user is not None:
        options |= user.options()
    began = time.perf_counter()
    try:
        with naming_lines(history, first=1):
            found = _core.history_check(core, name, **options)
    except (ValueError, TypeError, _core.UnknownNameError) as error:
        if user is None and "txn" in history.functions:
            error.args = (f"{error}. {TRANSACTIONS}",)
        raise
    if user is not None and found["valid"]:
        found["never_refuses"] = not user.can_refuse()
    elif user is not None and found["valid"] is False and criterion == "linearizable" and shrink and explain:
        found = user.shorten_witness(found, options)
    seconds = time.perf_counter() - began
    return Verdict(history, user.name if user else name, criterion, fail, found, seconds, core, options)


def as_history(history: Any) -> History:
    """The history given as a History, path or events, as a run that kept it, or as a table."""
    if isinstance(history, History):
        return history
    if isinstance(getattr(type(history), "history", None), property):
        return history.history
    if hasattr(history, "columns") and hasattr(history, "to_dict"):
        return History.from_frame(history)
    if getattr(getattr(history, "dtype", None), "names", None):
        return History.from_array(history)
    if isinstance(history, (str, os.PathLike)):
        return read_history(history)
    if is_iterable(history):
        return History.from_events(history)
    raise TypeError(f"history must be a History, a path or events, not {short(history)}")


def spec_name(spec: object, history: History) -> tuple[str, User | None]:
    """The name of the specification in the core, and the user's own specification or None."""
    if isinstance(spec, str):
        name = spec.replace("-", "_")
        if name not in specifications():
            raise unknown("spec", spec, specifications())
        return name, None
    if isinstance(spec, type):
        spec = spec()
    if not callable(getattr(spec, "init", None)) or not callable(getattr(spec, "step", None)):
        raise TypeError(
            f"spec must be one of {', '.join(specifications())}, or an object with the methods init() and "
            f"step(state, op), not {short(spec)}"
        )
    return "user", User(spec, history)


def initial_cell(history: History, initial: Any) -> tuple[object, tuple[int, int, int]]:
    """The history in the core, and the initial value as a cell of it."""
    start = _cell(history, initial)
    if start is not None:
        return core_to_check(history), start
    core = core_to_check(history, [initial])
    return core, (_core.history_parts(core)["texts"].index(initial), 0, TEXT)


def _cell(history: History, value: object) -> tuple[int, int, int] | None:
    """A value as (number, count, kind), or None for a text that is not in the history."""
    if value is None:
        return (0, 0, NIL)
    if isinstance(value, bool):
        return (int(value), 0, BOOL)
    if isinstance(value, str):
        return (history.texts.index(value), 0, TEXT) if value in history.texts else None
    return (integer("initial", value, -(2**63), 2**63 - 1), 0, INT)


def _doubt(history: History, fail: str) -> str:
    """Why a valid order of these operations proves nothing, or ""."""
    if len(history) == 0:
        return "the history is empty"
    answers = history.outcomes["ok"] + (history.outcomes["fail"] if fail == "mismatch" else 0)
    return "no operation succeeded" if history.reading.notation and not answers else ""


class Verdict:
    """The result of a check.

    Attributes
    ----------
    valid : bool or None
        Whether the history is consistent. None: a limit was reached before the check was finished, the
        history is empty, its file has no successful operation, or your specification refuses none of its
        operations in any state.
    reason : str
        The limit that was reached, or one of the other causes of None.
    order : list of Operation
        A valid order of the operations, or the longest valid beginning that was found if there is none.
    stuck : Operation or None
        If the history is not consistent: an operation that does not fit.
    window : list of Operation
        All operations on this object that were called before ``stuck`` was answered.
    witness : list of Operation
        A small part of the window that has no valid order.
    states : list of str
        Possible states of the object when ``stuck`` took effect, in the part of the window from which the
        witness is taken. Long ones are cut.
    explored, seconds, memory
        Number of states, time and largest memory (bytes) that the check needed.
    """

    red = "no valid order"  # what a red frame means in a picture

    def __init__(
        self,
        history: History,
        spec: str,
        criterion: str,
        fail: str,
        found: dict[str, Any],
        seconds: float,
        core: object,
        options: dict[str, Any],
    ) -> None:
        self.history, self.spec, self.criterion, self.fail = history, spec, criterion, fail
        self.valid, self.reason = found["valid"], found["reason"]
        self._doubt = _doubt(history, fail) if self.valid else ""
        if found.get("never_refuses") and not self._doubt and history.outcomes["ok"]:
            self._doubt = NEVER_REFUSES
        if self._doubt:
            self.valid, self.reason = None, self._doubt
        self.explored, self.seconds, self.memory = found["states"], seconds, found["peak_bytes"]
        self.objects, self.details = found["objects"], found
        self.core, self.options = core, options
        no = self.valid is False
        self.stuck = history[found["stuck"]] if no and found["stuck"] < len(history) else None
        self.states = list(found["pending"])
        self._lists: dict[Any, Any] = {}

    def _operations(self, name: str) -> list[Operation]:
        if name not in self._lists:
            self._lists[name] = [self.history[int(k)] for k in self.details[name]]
        return self._lists[name]

    @property
    def order(self) -> list[Operation]:
        """The operations in a valid order."""
        return self._operations("order")

    @property
    def window(self) -> list[Operation]:
        """The operations on the object that were called before ``stuck`` was answered."""
        return self._operations("window")

    @property
    def witness(self) -> list[Operation]:
        """The smallest part without a valid order that was found."""
        return self._operations("shrunk") or self._operations("window")

    def __bool__(self) -> bool:
        if self.valid is None:
            raise ValueError(f"the verdict is unknown ({self._why_unknown}); use .valid instead")
        return self.valid

    @property
    def _why_unknown(self) -> str:
        return self._doubt or f"limit of {self.reason} reached"

    @property
    def title(self) -> str:
        """The verdict and the specification in a few words."""
        return f"{self.words} as {self.spec}"

    @property
    def words(self) -> str:
        """The verdict as text, such as "linearizable" or "not sequentially consistent"."""
        word = WORDS[self.criterion]
        return f"unknown whether {word}" if self.valid is None else word if self.valid else f"not {word}"

    def __repr__(self) -> str:
        text = f"<distlab verdict: {self.words} ({self.spec}); {len(self.history)} operations, "
        text += f"{self.explored} states, {self.seconds:.3g} s"
        if self.valid is None:
            text += f"; {self._why_unknown}"
        return (text if len(text) < 99 else text[:98] + "…") + ">"

    def explain(self) -> str:
        """The result of the check and its explanation as text."""
        return "\n".join([self._told(), *what_was_read(self.history)])

    def _told(self) -> str:
        count = len(self.history)
        head = f"{self.words} as {self.spec}: {count} operation{'s' if count != 1 else ''}"
        cost = f"{self.explored} states, {self.seconds:.3g} s"
        if count == 0:
            return f"{head}. The history is empty, so nothing was checked: was it recorded?"
        if self._doubt == NEVER_REFUSES:
            return (
                f"{head}. {self.spec}.step refused none of them in any state that was tried, so any order "
                "would pass. It must return None for an impossible operation, and the history needs one "
                "whose result depends on the state, such as a read."
            )
        if self.valid is None and not self._doubt:
            return f"{head}. {limit(self, cost)}{assumed(self)}"
        if self.valid is not False and not self.history.outcomes["ok"]:
            return (
                f"{head}. No operation succeeded, so nothing was checked: "
                "a history without answers is always consistent."
            )
        if self.valid:
            open_ = self.history.outcomes["info"]
            outcomes = self.history.array["outcome"][self.details["order"]]
            placed = int((outcomes == OUTCOMES.index("info")).sum())
            more = f", {placed} of {open_} with unknown outcome assumed to have happened" if open_ else ""
            objects = f"{self.objects} object{'s' if self.objects != 1 else ''}"
            return f"{head}{more}, {objects} ({cost}).{assumed(self)}"
        return "\n".join([f"{head} ({cost}).{assumed(self)}", *why(self)])

    def _repr_html_(self) -> str:
        from distlab._histories.page import verdict_html

        return verdict_html(self)

    @overload
    def plot(self, ax: None = None, *, limit: int = 200) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, limit: int = 200) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, limit: int = 200) -> Picture | Axes:
        """Plot the operations as bars, with a line for each process.

        The witness is red. If the history is linearizable, marks show when each operation can take effect. At
        most ``limit`` operations are drawn. Returns a Picture, or the axes if ``ax`` is given.
        """
        from distlab._histories.plot import plot_verdict

        return plot_verdict(self, ax, integer("limit", limit, 1, 10_000))

    def to_html(self, path: str | os.PathLike[str] | None = None) -> str | None:
        """Write the verdict, its explanation and plot to a self-contained HTML file, or return the page."""
        from distlab._histories.page import given_or_written, verdict_page

        return given_or_written(verdict_page(self), path)
