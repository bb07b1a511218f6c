"""The order of calls and replies whose timestamps are equal, as they often are on a coarse clock.

A process calls its next operation after the reply to its last one, whatever the clock says. Between different
processes equal timestamps give no order, so their operations count as concurrent.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import ArrayLike

from distlab import _core
from distlab._base.checks import integer, nearest, one_of, short
from distlab._histories.operation import NEVER, OUTCOMES
from distlab._histories.tables import COLUMNS

if TYPE_CHECKING:
    from distlab._histories.history import History


FIRST, BETWEEN, LAST = range(3)  # at one time: calls; a reply and the next call of one process; replies
NO_EVENT = 2**32 - 1
Event = dict[str, Any]


def places(process: ArrayLike, call: ArrayLike, ret: ArrayLike) -> tuple[np.ndarray, np.ndarray, int]:
    """The positions of the calls and replies in one order of events, and the most processes that go from a
    reply to their next call at one time.

    With two or more, any order of events puts a reply of one before a call of another. The checkers must not
    rely on that.
    """
    who, called, returned = (np.asarray(column, np.int64) for column in (process, call, ret))
    count = len(who)
    turn = np.lexsort((returned, called, who))
    before, after = turn[:-1], turn[1:]
    tied = (who[before] == who[after]) & (returned[before] == called[after])
    phase = np.repeat([FIRST, LAST], count)
    phase[after[tied]] = phase[count + before[tied]] = BETWEEN
    rank = 2 * np.argsort(turn, kind="stable")
    within = np.where(phase == BETWEEN, np.concatenate([rank, rank + 1]), np.tile(np.arange(count), 2))
    place = np.argsort(np.lexsort((within, phase, np.concatenate([called, returned]))), kind="stable")
    times = np.unique(np.column_stack([called[after[tied]], who[after[tied]]]), axis=0)[:, 0]
    most = int(np.unique(times, return_counts=True)[1].max(initial=0))
    return place[:count], np.where(returned == NEVER, np.int64(NO_EVENT), place[count:]), most


def with_places(rows: np.ndarray) -> tuple[np.ndarray, int]:
    """A copy of an array of operations with its positions filled in, and the third result of `places`."""
    placed = rows.copy()
    placed["called"], placed["returned"], most = places(rows["process"], rows["call"], rows["ret"])
    return placed, most


def core_to_check(history: History, texts: Sequence[str] = ()) -> object:
    """The history as checkers get it, with these further texts. Where the order of its events says too much,
    operations that touch are concurrent, and the checkers keep the order of each process."""
    tied = history._tied and history.parts["timed"]
    if not tied and not texts:
        return history._core
    every = [*history.texts, *texts]
    return _core.history_open(history.array, history.elements, every, not tied, history.parts["timed"])


def ends_of(k: int, op: dict[str, Any]) -> Iterator[Event]:
    """The call of operation number k, and its reply if it has one."""
    for name in op:
        if name not in (*COLUMNS, "index"):
            near = nearest(name, COLUMNS)
            raise ValueError(
                f"operation {k}: expected one of the fields {', '.join(COLUMNS)}, got {short(name)}"
                + (f"; did you mean {near!r}?" if near else "")
            )
    for name in ("process", "f", "call"):
        if op.get(name) is None:
            raise ValueError(f"operation {k} has no {name}")
    call = integer(f"operation {k}: call", op["call"], -(2**63), NEVER - 1)
    outcome = one_of(f"operation {k}: outcome", op.get("outcome") or "ok", OUTCOMES[1:])
    common = {"process": op["process"], "f": op["f"], "key": op.get("key")}
    yield {**common, "type": "invoke", "value": op.get("argument"), "time": call}
    if op.get("ret") is None and outcome != "info":
        raise ValueError(f"operation {k}: ret must be a time unless the outcome is info, not None")
    if op.get("ret") is not None:
        ret = integer(f"operation {k}: ret", op["ret"], call, NEVER - 1)
        yield {**common, "type": outcome, "value": op.get("result"), "time": ret}


def in_order(operations: Sequence[Sequence[Event]]) -> tuple[list[Event], bool]:
    """The events of operations, each a call and possibly a reply, and whether their order says too much."""
    numbers: dict[str, int] = {}
    called, returned, most = places(
        [numbers.setdefault(str(ends[0]["process"]), len(numbers)) for ends in operations],
        [ends[0]["time"] for ends in operations],
        [ends[1]["time"] if len(ends) > 1 else NEVER for ends in operations],
    )
    pairs = zip(operations, called.tolist(), returned.tolist(), strict=True)
    events = {place: event for ends, *both in pairs for place, event in zip(both, ends, strict=False)}
    return [events[place] for place in sorted(events)], most > 1
