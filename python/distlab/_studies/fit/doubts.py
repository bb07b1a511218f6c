"""What the measurements leave open: settings without influence, and settings that make up for each other."""

from __future__ import annotations

import itertools
from typing import NamedTuple

import numpy as np

from distlab._base import units
from distlab._base.aliases import Array
from distlab._studies.fit.problem import Problem
from distlab._studies.fit.region import Region
from distlab._studies.space.factor import Factor
from distlab._studies.space.space import Space

WIDE = 1.25  # a setting whose plausible values differ by a smaller factor counts as determined
POWERS = np.array([-3, -2, -1, -1 / 2, -1 / 3, 1 / 3, 1 / 2, 1, 2, 3])


class Confounded(NamedTuple):
    """Settings that the data cannot tell apart, and the combination of them that is determined, if any."""

    names: tuple[str, ...]
    combination: str | None = None  # such as "service.mean / servers"
    value: str | None = None  # of the combination, with its unit
    solutions: tuple[str, ...] = ()  # if there are separate ones, such as with two tiers exchanged


def confounded(space: Space, region: Region) -> list[Confounded]:
    """For each setting whose best value moves with that of held settings: these settings."""
    factors, parts = space.factors, region.parts
    points, low, high = (
        np.stack(
            [one.amount(numbers) for one, numbers in zip(factors, np.array(rows).T, strict=True)], axis=1
        )
        for rows in zip(*((part.point, part.low, part.high) for part in parts), strict=True)
    )
    wide = (np.abs(points).max(axis=0) >= WIDE * np.abs(points).min(axis=0)) & (np.ptp(points, axis=0) > 0)
    numbers = np.array([part.point for part in parts])
    held = [
        k for k in np.flatnonzero(~region.free).tolist() if wide[k] or _differs(factors[k], numbers[:, k])
    ]
    found = []
    for j in np.flatnonzero(wide):
        if region.free[j]:
            own = 2 * (high[0, j] - low[0, j])  # what the setting may move by itself
            partners = [
                k for k in held if _moves(points[:, j], numbers, k, held) > min(own, np.ptp(points[:, j]) / 2)
            ]
            partners = partners if np.ptp(points[:, j]) > own else []
        else:
            partners = [k for k in held if k > j and wide[k] and _in_step(points[:, j], points[:, k])]
        if partners:
            chosen = [int(j), *partners]
            names = tuple(factors[k].name for k in sorted(chosen))
            found.append(Confounded(names, *_combination([factors[k] for k in chosen], points[:, chosen])))
    for rival in region.rivals[:1] if not any(one.combination for one in found) else ():
        differ = np.flatnonzero((rival.low > parts[0].high) | (rival.high < parts[0].low))
        texts = (
            ", ".join(f"{factors[k].name} {factors[k].text(p.point[k])}" for k in differ)
            for p in (parts[0], rival)
        )
        if len(differ) > 1:
            names = tuple(factors[k].name for k in differ)
            found = [one for one in found if one.names != names] + [Confounded(names, solutions=tuple(texts))]
    return found


def _differs(factor: Factor, numbers: Array) -> bool:
    return not factor.ordered and bool(np.ptp(numbers))


def _moves(values: Array, numbers: Array, k: int, held: list[int]) -> float:
    """How far values move among points that differ only in held factor k."""
    others = [i for i in held if i != k]
    line = np.unique(numbers[:, others], axis=0, return_inverse=True)[1].reshape(-1) if others else 0 * values
    return max(float(np.ptp(values[line == one])) for one in np.unique(line))


def _in_step(first: Array, second: Array) -> bool:
    if min(first.min(), second.min()) <= 0:
        return False
    return bool(abs(np.corrcoef(np.log(first), np.log(second))[0, 1]) > 0.95)


def _combination(factors: list[Factor], points: Array) -> tuple[str | None, str | None]:
    """The product of powers or the sum that is the same at all points, and its value."""
    if np.isnan(points).any():
        return None, None
    first, forms = factors[0], []  # of each form: how much it varies, its text and its value
    if points.min() > 0:
        logs = np.log(points)
        centred = logs - logs.mean(axis=0)
        slopes = np.linalg.lstsq(centred[:, 1:], -centred[:, 0], rcond=None)[0]
        powers = np.array([1, *POWERS[np.abs(POWERS - slopes[:, None]).argmin(axis=1)]])
        value = float(np.exp(logs[0] @ powers))
        if any(one.field.unit for one in factors[1:]):
            same = len(factors) == 2 and factors[1].field.unit == first.field.unit and powers[1] == -1
            text = units.number(value, 3) + ("" if same else " in SI units")
        else:
            text = units.quantity(value, first.field.unit, first.field.display, 3)
        terms = "".join(_term(one.name, power) for one, power in zip(factors[1:], powers[1:], strict=True))
        forms.append((np.ptp(logs @ powers) / np.ptp(logs[:, 0]), first.name + terms, text))
    if len({one.field.unit for one in factors}) == 1 and len(factors) <= 3:
        for weights in itertools.product((1, -1, 2, 3, 4), repeat=len(factors) - 1):
            sums = points @ np.array([1, *weights])
            terms = "".join(_summand(one.name, w) for one, w in zip(factors[1:], weights, strict=True))
            text = units.quantity(float(sums[0]), first.field.unit, first.field.display, 3)
            forms.append((np.ptp(sums) / np.ptp(points[:, 0]), first.name + terms, text))
    varies, name, text = min(forms, default=(1.0, "", ""))
    return (name, text) if varies < 0.25 else (None, None)


def _term(name: str, power: float) -> str:
    size = abs(power)
    raised = "" if size == 1 else f"^{size:.0f}" if size > 1 else f"^(1/{1 / size:.0f})"
    return f" {'*' if power > 0 else '/'} {name}{raised}"


def _summand(name: str, weight: int) -> str:
    return f" {'+' if weight > 0 else '-'} {'' if abs(weight) == 1 else f'{weight} * '}{name}"


def unbounded(space: Space, region: Region) -> list[str]:
    """The settings whose whole range is plausible."""
    numbers = np.array([part.point for part in region.parts])
    found = []
    for k, one in enumerate(space.factors):
        ends = (0, len(one.choices) - 1) if one.choices else (one.low, one.high)
        every = one.ordered or len(set(numbers[:, k])) == one.levels
        if one.levels != 1 and every and (region.low[k], region.high[k]) == ends:
            found.append(one.name)
    return found


def at_edge(problem: Problem, region: Region) -> list[str]:
    """The settings whose best value is an end of their range beyond which the model goes on."""
    point = region.parts[0].point
    place = problem.axes.of(point)
    return [
        one.name
        for k, one in enumerate(problem.space.factors)
        if not one.choices and min(place[k], 1 - place[k]) < 1e-3
        if (one.low > one.field.min if place[k] < 0.5 else one.high < one.field.max)
    ]
