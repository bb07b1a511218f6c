"""The values of a sweep as text: with intervals, as the names of choices, or without a finite mean."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import units
from distlab._base.intervals import EXTREMES, Interval
from distlab._outputs import limits

if TYPE_CHECKING:
    from numpy.typing import ArrayLike

    from distlab._base.descriptors import Column
    from distlab._outputs.results import Sweep


MANY_POINTS = 100  # of a sweep for each that is shown: then the others are not merged


def choice_text(codes: ArrayLike, names: Sequence[str]) -> str:
    """The name behind the number of a choice; of several runs with different ones, how many had which."""
    every = np.asarray(codes, float).reshape(-1)
    found, counts = np.unique(every[~np.isnan(every)], return_counts=True)
    said = [names[int(code)] for code in found]
    if len(said) < 2:
        return said[0] if said else "–"
    return ", ".join(f"{count} {name}" for name, count in zip(said, counts, strict=True))


def named(sweep: Sweep, name: str, points: Iterable[int]) -> list[str] | None:
    """The names of a column with choices at some points, or None for a column of numbers."""
    column = sweep.column(name)
    if not column.choices:
        return None
    codes = sweep._singles(column.name).reshape(sweep.points, sweep.reps)
    # Many points have the same codes, and share their text.
    patterns = [row.tobytes() for row in np.sort(codes[list(points)].astype(float), axis=1)]
    text_of = {pattern: choice_text(np.frombuffer(pattern), column.choices) for pattern in set(patterns)}
    return [text_of[pattern] for pattern in patterns]


def text(found: Interval, column: Column, *, unit: bool = False) -> str:
    """What `stats` gives at one point: as `units.with_interval`, "0 (none in 20 runs)", or a bare maximum."""
    value, low, high = found[:3]
    if column.kind in EXTREMES:
        low = high = value
    if limits.all_agree(found._asdict(), column):
        runs = f"{'none in' if value == 0 else 'all'} {found.n:.0f} runs"
        return f"{units.value_text(value, column, unit=unit)} ({runs})"
    if column.display == "%" and not high > low:
        return units.value_text(value, column, unit=unit)
    if unit:
        return units.interval_text(value, low, high, column)
    return units.with_interval(*(v * units.field_factor(column) for v in (value, low, high)))


def texts(
    sweep: Sweep, name: str, points: Iterable[int], *, unit: bool = False, percent: bool = False
) -> list[str]:
    """The combined value of a column at some points: "12.3 ± 0.4", "yes", or "∞ (sample mean 12.3)".

    With unit, both numbers have their units. With percent, a share is in per cent.
    """
    points = list(points)
    if sweep.points > MANY_POINTS * len(points) > 0:
        sweep, points = sweep._at(points), list(range(len(points)))
    said = named(sweep, name, points)
    if said is not None:
        return said
    s, column, endless = sweep.stats(name), sweep.column(name), sweep.endless(name).reshape(-1)
    column = units.in_percent(column) if percent else column
    found = np.stack([s[key].reshape(-1)[points] for key in Interval._fields], axis=-1)
    plain = [text(Interval(*five), column, unit=unit) for five in found.tolist()]
    return [f"∞ (sample mean {t})" if endless[p] else t for p, t in zip(points, plain, strict=True)]
