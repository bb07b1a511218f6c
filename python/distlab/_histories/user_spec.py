"""A specification that the user wrote in Python: its calls from the core, and two checks of its own.

A specification that cannot refuse passes every history, so `User.can_refuse` tests that. And the core starts
a witness only after an operation that determines the state. `User.find_cut` finds later starts.
"""

from __future__ import annotations

import itertools
import random
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._base.checks import short
from distlab._histories.operation import OUTCOMES

if TYPE_CHECKING:
    from distlab._histories.history import History

Cell = tuple[int, int, int]
PROBES_MAX = 1000  # pairs of a state and an operation that test whether `step` can refuse
WITNESS_SMALL = 12  # operations; DLAB_WITNESS_SMALL
CUT_STEPS_MAX = 500_000  # calls of `step`, cached ones included, in the search for a cut
NEVER_REFUSES = "step never returned None"


class Asked(NamedTuple):
    """An operation as passed to the user's specification."""

    f: str
    key: object
    argument: object
    result: object
    outcome: str


class User:
    """A specification written in Python. Its states are numbered; equal states have the same number."""

    def __init__(self, spec: Any, history: History) -> None:
        self.spec, self.history = spec, history
        self.name = getattr(spec, "name", None) or type(spec).__name__
        self.states: list[object] = []
        self.ids: dict[object, int] = {}
        self._values: dict[Cell, object] = {}
        self._asked: dict[tuple[int, int, Cell, Cell, Cell], Asked] = {}
        self._answers: dict[tuple[object, ...], int] = {}
        self._has_refused = False
        self._steps_left = CUT_STEPS_MAX
        self.number(spec.init(), "init()")

    def number(self, state: object, what: str) -> int:
        """The number of a state, which the method `what` has returned."""
        if state is None:
            raise TypeError(
                f"{self.name}.{what} returned None, which means 'impossible'; use another value, such as ()"
            )
        try:
            known = self.ids.get(state)
        except TypeError:
            raise TypeError(
                f"{self.name}.{what} returned {short(state)}, which is not hashable; use a tuple or "
                "frozenset as the state, and None if the operation is impossible"
            ) from None
        if known is None:
            known = self.ids[state] = len(self.states)
            self.states.append(state)
        return known

    def _value(self, cell: Cell) -> object:
        if cell not in self._values:
            self._values[cell] = self.history.value(np.array(cell, self.history.array.dtype["key"]))
        return self._values[cell]

    def step(self, state: int, f: int, outcome: int, key: Cell, argument: Cell, result: Cell) -> int:
        """The number of the state after an operation, or -1 if it is impossible."""
        cells = (f, outcome, key, argument, result)
        op = self._asked.get(cells)
        if op is None:
            answer = None if OUTCOMES[outcome] == "info" else self._value(result)
            op = self._asked[cells] = Asked(
                self.history.texts[f], self._value(key), self._value(argument), answer, OUTCOMES[outcome]
            )
        after = self.spec.step(self.states[state], op)
        self._has_refused |= after is None
        return -1 if after is None else self.number(after, f"step(..., {op.f})")

    def describe(self, state: int) -> str:
        """A state as text."""
        return str((getattr(self.spec, "describe", None) or short)(self.states[state]))

    def options(self) -> dict[str, Any]:
        """The arguments for the core: step, describe, by_key and reads."""
        reads = getattr(self.spec, "reads", ())
        return {
            "step": self.step,
            "describe": self.describe,
            "by_key": bool(getattr(self.spec, "by_key", False)),
            "reads": [k for k, text in enumerate(self.history.texts) if text in reads],
        }

    # Whether it can refuse

    def can_refuse(self) -> bool:
        """After a check: is some operation of the history impossible in some state that was reached?"""
        if self._has_refused or not self._asked:
            return True
        for state, op in self._list_probes():
            try:
                if self.spec.step(state, op) is None:
                    return True
            except Exception:  # noqa: BLE001 - the user's code need not expect an impossible pair
                return True
        return False

    def _list_probes(self) -> Iterator[tuple[object, Asked]]:
        """All pairs, or a sample in which the functions take turns, so that a rare read is tried too."""
        if len(self.states) * len(self._asked) <= PROBES_MAX:
            yield from itertools.product(self.states, self._asked.values())
            return
        by_function: dict[tuple[str, str], list[Asked]] = {}
        for op in self._asked.values():
            by_function.setdefault((op.f, op.outcome), []).append(op)
        rng = random.Random(0)
        for turn, ops in enumerate(itertools.islice(itertools.cycle(by_function.values()), PROBES_MAX)):
            yield self.states[0] if turn % 7 == 0 else rng.choice(self.states), rng.choice(ops)

    # A short witness

    def shorten_witness(self, found: dict[str, Any], options: dict[str, Any]) -> dict[str, Any]:
        """Return the core's result with a witness that begins at a known state, if that is shorter."""
        length = len(found["shrunk"]) or len(found["window"])
        if length <= WITNESS_SMALL or found["stuck"] >= len(self.history):
            return found
        window = np.asarray(found["window"], np.int64)
        rows = self.history.array[window]
        stuck = int(np.flatnonzero(window == found["stuck"])[0])
        rows["outcome"][rows["returned"] > rows["returned"][stuck]] = OUTCOMES.index("info")
        cut, start = self.find_cut(rows, stuck, options["fail"])
        if cut == 0:
            return found

        def swap(state: int) -> int:  # the core begins at state 0
            return start if state == 0 else 0 if state == start else state

        from_start: dict[str, Any] = options | {
            "step": lambda state, *op: swap(self.step(swap(state), *op)),
            "describe": lambda state: self.describe(swap(state)),
        }
        history = self.history
        core = _core.history_open(rows[cut:], history.elements, history.texts, True, history.parts["timed"])
        rest = _core.history_check(core, "user", **from_start)
        part = rest["shrunk"] if len(rest["shrunk"]) else rest["window"]
        if rest["valid"] is not False or rest["stuck"] != stuck - cut or len(part) >= length:
            return found
        shorter = {"shrunk": window[cut:][part], "start": self.describe(start)}
        return found | shorter | {name: rest[name] for name in ("pending", "excerpt")}

    def find_cut(self, rows: np.ndarray, stuck: int, fail: str) -> tuple[int, int]:
        """Return the last row before `stuck` that is called with nothing open and only one possible state.

        The second result is that state. `rows` are in the order of their calls.
        """
        begins, ends = (rows[name].tolist() for name in self._name_time_columns())
        ops = rows[["f", "outcome", "key", "argument", "result"]].tolist()
        cut = (0, 0)
        ways: set[tuple[int, frozenset[int]]] = {(0, frozenset())}  # state, open rows that have taken effect
        open_rows: list[int] = []
        for row in range(stuck):
            for ended in sorted((k for k in open_rows if ends[k] < begins[row]), key=ends.__getitem__):
                ways = self._end_operation(ways, ended, open_rows, ops)
                open_rows.remove(ended)
            if not open_rows and len(ways) == 1:
                cut = (row, next(iter(ways))[0])
            outcome = OUTCOMES[ops[row][1]]
            if outcome == "info" or (outcome == "fail" and fail == "maybe"):
                if self.history.texts[ops[row][0]] not in getattr(self.spec, "reads", ()):
                    break  # it stays open
            elif outcome == "ok" or fail == "mismatch":
                open_rows.append(row)
        return cut

    def _name_time_columns(self) -> tuple[str, str]:
        """The columns that order calls and replies. With ties, equal times imply no order."""
        return ("call", "ret") if self.history._tied else ("called", "returned")

    def _end_operation(
        self,
        ways: set[tuple[int, frozenset[int]]],
        ended: int,
        open_rows: Sequence[int],
        ops: Sequence[tuple[int, int, Cell, Cell, Cell]],
    ) -> set[tuple[int, frozenset[int]]]:
        """The ways in which the row `ended` has taken effect by its reply; none if the work is used up."""
        seen, todo = set(ways), list(ways)
        while todo and self._steps_left > 0:
            state, done = todo.pop()
            for row in () if ended in done else set(open_rows) - done:
                self._steps_left -= 1
                if (state, ops[row]) not in self._answers:
                    self._answers[state, ops[row]] = self.step(state, *ops[row])
                way = (self._answers[state, ops[row]], done | {row})
                if way[0] >= 0 and way not in seen:
                    seen.add(way)
                    todo.append(way)
        return set() if todo else {(state, done - {ended}) for state, done in seen if ended in done}
