"""The faults of runs and sweeps: which of them all runs share, and which only some lines have."""

from __future__ import annotations

import math
import weakref
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

import numpy as np

from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import mean_course, readings
from distlab._plots.marks import FaultSpan, spans_of

REPS_SEEN = 3  # runs of a point whose faults are compared; each is simulated again
OWN_MAX = 3  # faults that are marked although not all lines have them
CLOSE = 0.005  # times that differ by this share of an axis look the same
BEGINS = " begins"  # after the name of a fault whose end varies


class Struck(NamedTuple):
    """The faults of one point."""

    spans: list[FaultSpan]  # of all its runs
    has_others: bool
    seen: list[FaultSpan]  # in any of its runs


_known: weakref.WeakKeyDictionary[Sweep, list[Struck | None]] = weakref.WeakKeyDictionary()


def _moved_to(pattern: Sequence[FaultSpan], spans: Sequence[FaultSpan]) -> dict[int, FaultSpan]:
    """Those faults of one kind that nearly have the times of the pattern, with these times, by their index.

    They are paired in order, and most pairs must agree, because some random faults are close by chance.
    """
    pairs, moved = list(zip(spans, pattern, strict=False)), {}
    tolerance = CLOSE * pairs[-1][0].begin  # the axis is at least this long
    exact = {span.begin for span in pattern} if len(spans) != len(pattern) else set()
    for k, (span, like) in enumerate(pairs):
        if abs(span.begin - like.begin) <= (0 if span.begin in exact else tolerance):
            is_as_long = math.isclose(span.end - span.begin, like.end - like.begin, rel_tol=CLOSE)
            end = like.end if is_as_long else max(span.end, like.begin)
            moved[k] = span._replace(begin=like.begin, end=end)
    return moved if 2 * len(moved) > len(pairs) else {}


def _aligned(each: Sequence[Sequence[FaultSpan]]) -> list[list[FaultSpan]]:
    """The lists with equal times for faults that happen at practically the same time."""
    found = [list(spans) for spans in each]
    patterns: dict[str, list[list[FaultSpan]]] = {}
    for spans in sorted(found, key=len, reverse=True):
        timed = [k for k, span in enumerate(spans) if math.isfinite(span.begin)]
        for kind in {spans[k].name for k in timed}:
            places = [k for k in timed if spans[k].name == kind]
            alike, known = [spans[k] for k in places], patterns.setdefault(kind, [])
            moved = next(filter(None, (_moved_to(pattern, alike) for pattern in known)), {})
            for k, span in moved.items():
                spans[places[k]] = span
            if not moved:
                known.append(alike)
    return found


def _shared(each: Sequence[Sequence[FaultSpan]]) -> list[FaultSpan]:
    """The faults in all lists. One keeps its node and its end only if these are the same everywhere."""
    wholes = [set(spans) for spans in each]
    timed = [Counter(span[:3] for span in spans) for spans in each]
    begun = [{span[:2] for span in spans} for spans in each]
    found = []
    for span in each[0]:
        if all(span in some for some in wholes) and len({some[span[:3]] for some in timed}) == 1:
            found.append(span)
        elif all(span[:3] in some for some in timed):
            found.append(span._replace(node=""))
        elif all(span[:2] in some for some in begun):
            found.append(FaultSpan(f"{span.name}{BEGINS}", span.begin, span.begin))
    return found


def _runs(sweep: Sweep, point: int) -> Iterator[Run]:
    for rep in np.flatnonzero(~sweep.data.is_failed[point])[:REPS_SEEN]:
        if sweep.model.written:
            yield sweep.replay(point, int(rep))
            continue
        yield Run(sweep.data.select_run(point, int(rep)))


def _of_point(sweep: Sweep, point: int) -> Struck | None:
    each = []
    for run in _runs(sweep, point):
        each.append(run._fault_spans())
        if point and not each[0]:  # there is nothing to share
            break
    if not each:
        return None
    spans, seen = _shared(_aligned(each)), [span for some in each for span in some]
    return Struck(spans, any(len(some) > len(spans) for some in each), seen)


def of_result(result: Run | Sweep) -> list[Struck | None]:
    """Those of each point; None where all runs have failed."""
    if isinstance(result, Run):
        return [Struck(spans_of(result), False, spans_of(result))]
    if result not in _known:
        _known[result] = [_of_point(result, point) for point in range(result.points)]
    return _known[result]


def _who(names: Sequence[list[str]], having: Sequence[bool]) -> str:
    """The name that these lines have, and no others; empty if there is none."""
    mine = [parts for parts, has in zip(names, having, strict=True) if has]
    common = [part for part in mine[0] if all(part in parts for parts in mine)]
    if sum(set(common) <= set(parts) for parts in names) > len(mine):
        return "; ".join(", ".join(parts) for parts in mine) if len(mine) == 2 else ""
    own = [part for part in common if not all(part in parts for parts in names)]
    if len(own) == 1 and len(mine) == 1:
        heading, _, value = own[0].partition(": ")
        if all(any(part.startswith(f"{heading}: ") for part in parts) for parts in names):
            return f'the line "{value}"'  # the heading stands above the names of the lines
    return ", ".join(own)


def _owned(span: FaultSpan, who: str, elsewhere: Iterable[FaultSpan]) -> FaultSpan:
    """With the name of its lines, and with "only" unless the other lines have such a fault at any time."""
    nodes = {one.node for one in elsewhere if one.name == span.name.removesuffix(BEGINS)}
    is_alone = not (nodes & {span.node, ""} if span.node else nodes)
    return span._replace(name=f"{span.name} ({'only ' if is_alone else ''}{who})")


def of_results(
    results: Mapping[str, Run | Sweep], end: float = math.inf, panel: tuple[str, ...] = ()
) -> tuple[list[FaultSpan], list[str]]:
    """What to mark in a picture of these results until `end`, and the words about what is not marked."""
    names, each, seen, words = [], [], [], []
    for name, result in results.items():
        if not readings.can_repeat(result):
            words.append("faults are not marked, because the saved runs cannot be repeated")
            continue
        points = mean_course.point_names(result)
        own_panel = set(panel) & {part for parts in points for part in parts.values()}
        for parts, struck in zip(points, of_result(result), strict=True):
            if struck is not None and own_panel <= set(parts.values()):
                names.append(list(filter(None, (name, *parts.values()))))
                each.append([span for span in struck.spans if span.begin < end])
                seen.append([span for span in struck.seen if not end <= span.begin < math.inf])
                if untimed := [span.name for span in struck.spans if math.isinf(span.begin)]:
                    words.append(f"faults that are not marked: {', '.join(untimed)}")
                if struck.has_others:
                    words.append("faults that differ from run to run are not marked")
    words = list(dict.fromkeys(words))
    if any(each) and any(readings.reps_of(result) > REPS_SEEN for result in results.values()):
        words.append(f"faults as in the first {REPS_SEEN} repetitions")
    each = _aligned(each)
    spans = _shared(each) if each else []
    marked, timed = {span[:3] for span in spans}, [{span[:3] for span in some} for some in each]
    others = list(dict.fromkeys(span for some in each for span in some if span[:3] not in marked))
    if len(others) <= OWN_MAX:
        owners = [_who(names, [span in some for some in each]) for span in others]
        if all(owners):
            own = [
                _owned(span, who, (one for k, some in enumerate(each) if span not in some for one in seen[k]))
                for span, who in zip(others, owners, strict=True)
            ]
            return [span for span in spans if span[:3] in timed[0]] + own, words
    return spans, [*words, "faults that differ from line to line are not shaded"]
