"""The positions of operations in the plot of a history, and the times at which they can take effect.

Each process has a lane, and further lanes if operations without an answer overlap with later ones.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._histories.operation import ASKING, Operation, describe, value_text

if TYPE_CHECKING:
    from distlab._histories.sessions import Guarantee
    from distlab._histories.verdict import Verdict

CONTEXT = 200


class Bar(NamedTuple):
    """One operation in the plot."""

    op: Operation
    lane: int
    start: float
    end: float
    open: bool  # no answer: it can take effect at any time after its start
    role: str  # "stuck", "witness", "window", ""
    point: float | None


def chosen(verdict: Verdict | Guarantee, limit: int) -> list[int]:
    """The operations to draw: the witness and concurrent operations if there is one, else the first ones."""
    if verdict.valid is not False:
        return list(range(min(limit, len(verdict.history))))
    witness = {op.index for op in verdict.witness} | ({verdict.stuck.index} if verdict.stuck else set())
    rows = verdict.history.array
    first = min((int(rows[k]["called"]) for k in witness), default=0)
    near = [op.index for op in verdict.window if rows[op.index]["returned"] >= first]
    spare = max(limit - len(witness), 0)
    others = [k for k in sorted(near, reverse=True) if k not in witness][:spare]
    return sorted([*sorted(witness)[:limit], *others])


def points_of(verdict: Any, places: list[int]) -> dict[int, tuple[float, int]]:
    """The earliest time at which each operation can take effect in a valid order, in places of events."""
    if verdict.valid is not True or verdict.criterion != "linearizable":
        return {}
    rows = verdict.history.array
    last: dict[object, float] = {}
    points: dict[int, tuple[float, int]] = {}
    for rank, index in enumerate(verdict.details["order"]):
        row = rows[index]
        group = row["key"].item() if verdict.objects > 1 else ()
        at = max(last.get(group, -1.0), float(row["called"]) + 0.25)
        last[group] = at + 1e-6
        points[int(index)] = (at, rank)
    return {k: points[k] for k in places if k in points}


def bars(
    verdict: Verdict | Guarantee, limit: int = CONTEXT, by: str = "order"
) -> tuple[list[Bar], list[str], float]:
    """(bars, names of lanes, end of the axis), by the order of events or by the time in nanoseconds."""
    history, places = verdict.history, chosen(verdict, limit)
    rows = history.array
    witness = {op.index for op in verdict.witness} if verdict.valid is False else set()
    stuck = verdict.stuck.index if verdict.stuck else -1
    spots = points_of(verdict, places)
    compact = _compact(rows, places)
    drawn = []
    lanes: dict[tuple[int, int], None] = {}
    ends: dict[tuple[int, int], float] = {}
    top = max([compact(rows[k]["called"]) for k in places] + [0]) + 2
    if by == "time":
        top = _last_time(rows, places)
    for k in sorted(places, key=lambda k: (int(rows[k]["process"]), int(rows[k]["called"]))):
        row, op = rows[k], history[k]
        unanswered = op.outcome == "info"
        start = float(op.call) if by == "time" else compact(row["called"])
        end = float(top) if unanswered else float(op.ret or 0) if by == "time" else compact(row["returned"])
        sub = 0
        while ends.get((op.process, sub), -np.inf) > start:
            sub += 1
        ends[op.process, sub] = end
        lanes.setdefault((op.process, sub), None)
        role = "stuck" if k == stuck else "witness" if k in witness else "window"
        spot = spots.get(k)
        point = None
        if spot is not None:
            point = min(max(_at(spot[0], rows, by, compact), start), end)
        drawn.append(((op.process, sub), op, start, end, unanswered, role, point))
    names = sorted(lanes)
    place = {lane: i for i, lane in enumerate(names)}
    top = max([top, *(end for _, _, _, end, *_ in drawn)])
    labels = [f"process {p}" if sub == 0 else "" for p, sub in names]
    return [Bar(op, place[lane], s, e, u, r, p) for lane, op, s, e, u, r, p in drawn], labels, top


def _compact(rows: np.ndarray, places: list[int]) -> Callable[[float], float]:
    """The places of the events that are shown, without gaps."""
    seen = sorted({int(rows[k][n]) for k in places for n in ("called", "returned")} - {2**32 - 1})
    return lambda place: float(np.searchsorted(seen, place))


def _last_time(rows: np.ndarray, places: list[int]) -> int:
    known = [int(rows[k]["ret"]) for k in places if rows[k]["ret"] < 2**63 - 1]
    calls = [int(rows[k]["call"]) for k in places]
    last, first = max(known + calls, default=1), min(calls, default=0)
    return last + max(1, (last - first) // 20)


def _at(place: float, rows: np.ndarray, by: str, compact: Callable[[float], float]) -> float:
    """The position on the axis of a place between events."""
    if by != "time":
        return compact(int(place)) + place - int(place)
    times = np.sort(np.concatenate([rows["call"], rows["ret"][rows["ret"] < 2**63 - 1]]))
    return float(times[min(int(place), len(times) - 1)])


def label(op: Operation) -> str:
    """The text in a bar: the function and its value."""
    value = op.argument
    if op.outcome == "ok" and op.result is not None:
        value = op.result
    asks = value is None and op.f in ASKING
    text = op.f if value is None and not asks else f"{op.f} {value_text(value, 18)}"
    text = f"{op.f} ?" if asks and op.outcome != "ok" else text
    return text if op.key is None else f"{text} @{value_text(op.key, 10)}"


def title(op: Operation) -> str:
    """The tooltip of a bar."""
    return describe(op)
