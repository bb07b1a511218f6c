"""The settings that the measurements do not reject: an ellipsoid within the bounds for each plausible level.

An interval is the extent of this region (a profile interval), and a prediction is made at the ends of the
axes of its ellipsoids. A time series can add single points that runs have shown to be plausible.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

import numpy as np

from distlab._base.aliases import Array
from distlab._studies.fit.ends import beyond
from distlab._studies.fit.local import Local, optimize, principal, solve
from distlab._studies.fit.search import Search, information

PARTS_MAX = 7  # of the region, at which predictions are made


@dataclass(frozen=True)
class Part:
    """One level: its best point, the ends of each factor's interval, and both ends of each axis."""

    point: Array
    low: Array
    high: Array
    ends: Array  # shape (free factors, 2, factors)
    mean: Array


def _limit(matrix: Array, wanted: Array, at: Array, k: int, end: float, radius: float) -> float:
    """How far coordinate k can go towards `end` while the others make up for it."""
    others = np.arange(len(at)) != k

    def misfit(value: float) -> float:
        rest = wanted - matrix[:, k] * (value - at[k])
        step = solve(matrix[:, others], rest, at[others]) - at[others]
        return float(np.square(matrix[:, others] @ step - rest).sum())

    allowed = misfit(at[k]) + radius**2
    if misfit(end) <= allowed:
        return end
    return float(
        optimize().brentq(lambda v: math.sqrt(misfit(v)) - math.sqrt(allowed), at[k], end, rtol=1e-9)
    )


def _part(found: Search, local: Local) -> Part:
    axes, free = found.problem.axes, local.free
    radius = math.sqrt(max(found.radius**2 - found.excess(local, found.best), 0))
    matrix, wanted = information(local, found.noise, found.errors)
    at, count = axes.of(local.point)[free], int(free.sum())
    if not count:
        return Part(local.point, local.point, local.point, np.empty((0, 2, len(free))), local.mean)
    limits = np.array([[_limit(matrix, wanted, at, k, end, radius) for k in range(count)] for end in (0, 1)])
    gains, directions = principal(matrix)
    steps = directions * np.minimum(radius / np.maximum(gains, 1e-300), 2)[:, None]
    metric = np.vstack([matrix, 1e-3 * np.eye(count)])
    ends = np.array([[solve(metric, metric @ (sign * step), at) for sign in (-1, 1)] for step in steps])
    low, high = axes.moved(local.point, free, limits)
    return Part(local.point, low, high, axes.moved(local.point, free, ends), local.mean)


class Region:
    """The plausible settings.

    Attributes
    ----------
    parts : list of Part
        The plausible levels, the best one first.
    rivals : list of Part
        Other minima that are plausible.
    low, high : array
        The interval of each factor, as its numbers.
    """

    def __init__(self, found: Search) -> None:
        walk = found.walk
        assert walk is not None
        good = {level: one for level, one in walk.found.items() if found.plausible(one, found.best)}
        others = [one for one in good.values() if one is not found.best]
        rivals = [one for one in found.rivals if one is not found.best and found.plausible(one, found.best)]
        self.parts = [
            _part(found, one) for one in (found.best, *sorted(others, key=lambda one: found.cost(one.mean)))
        ]
        self.rivals = [_part(found, one) for one in rivals]
        none, single = np.empty((0, 2, len(walk.free))), found.scattered() + beyond(found)
        self._single = [Part(one.point, one.point, one.point, none, one.mean) for one in single]
        self.free, self.every = walk.free, self.parts + self.rivals + self._single
        lows, highs = [part.low for part in self.every], [part.high for part in self.every]
        for k in (
            np.flatnonzero(walk.real & ~walk.free) if good else ()
        ):  # the limit lies between two levels of the grid
            for sign, ends in ((-1, lows), (1, highs)):
                level = list(max(good, key=lambda level: sign * level[k]))
                level[k] = int(np.clip(level[k] + sign, walk.low[k], walk.high[k]))
                ends.append(np.where(np.arange(len(level)) == k, walk.numbers(tuple(level)), ends[0]))
        self.low, self.high = np.min(lows, axis=0), np.max(highs, axis=0)

    def outer_parts(self) -> list[Part]:
        """The best part, those that lie farthest out, and the rivals."""
        points = np.array([part.point for part in self.parts])[:, ~self.free]
        order = [0, *np.stack([points.argmin(axis=0), points.argmax(axis=0)], axis=1).reshape(-1).tolist()]
        order += range(min(len(self.parts), 3))
        return [self.parts[k] for k in list(dict.fromkeys(order))[:PARTS_MAX]] + self.rivals + self._single
