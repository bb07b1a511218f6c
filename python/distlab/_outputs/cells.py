"""The values of a sweep as text: with intervals, as the names of choices, or without a finite mean."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import units
from distlab._base.codes import find_code
from distlab._base.intervals import EXTREMES, Interval
from distlab._outputs import limits, verdicts

if TYPE_CHECKING:
    from numpy.typing import ArrayLike

    from distlab._base.descriptors import Column
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run


# If a sweep has more than this many points per point shown, compute statistics only for the shown points.
MANY_POINTS = 100


def choice_text(codes: ArrayLike, names: Sequence[str]) -> str:
    """Return the name of a choice's code. If the runs differ, return counts such as "3 yes, 1 no"."""
    flat_codes = np.asarray(codes, float).reshape(-1)
    distinct_codes, counts = np.unique(flat_codes[~np.isnan(flat_codes)], return_counts=True)
    labels = [names[int(code)] for code in distinct_codes]
    if len(labels) < 2:
        return labels[0] if labels else "–"
    return ", ".join(f"{count} {name}" for name, count in zip(labels, counts, strict=True))


def name_of_run(run: Run, column: Column) -> str:
    """Return the word for a run's code or verdict."""
    code_column = run.column(find_code(column) or column.name)
    return choice_text(run[code_column.name], code_column.choices)


def named(sweep: Sweep, name: str, points: Iterable[int]) -> list[str] | None:
    """Return the names of a column's choices at these points, or None if the column holds numbers."""
    column = sweep.column(name)
    if not column.choices:
        return None
    column = sweep.column(find_code(column) or name)
    codes = sweep._singles(column.name).reshape(sweep.points, sweep.reps)
    # Many points have the same codes, and share their text.
    patterns = [row.tobytes() for row in np.sort(codes[list(points)].astype(float), axis=1)]
    text_of = {pattern: choice_text(np.frombuffer(pattern), column.choices) for pattern in set(patterns)}
    return [text_of[pattern] for pattern in patterns]


def text(estimate: Interval, column: Column, *, unit: bool = False) -> str:
    """Format one estimate: as "12.3 ± 0.4", as "0 (none in 20 runs)", or as a maximum without interval."""
    value, low, high = estimate[:3]
    if column.kind in EXTREMES:
        low = high = value
    if limits.all_agree(estimate._asdict(), column):
        runs = f"{'none in' if value == 0 else 'all'} {estimate.n:.0f} runs"
        return f"{units.value_text(value, column, unit=unit)} ({runs})"
    if column.display == "%" and not high > low:
        return units.value_text(value, column, unit=unit)
    if unit:
        return units.interval_text(value, low, high, column)
    return units.with_interval(*(number * units.field_factor(column) for number in (value, low, high)))


def fit_column(sweep: Sweep, name: str, points: Iterable[int]) -> Column:
    """Return a column with the display unit that `texts` uses for these points, for a heading."""
    column = sweep.column(name)
    if column.unit != "s":
        return column
    points = list(points)
    if sweep.points > MANY_POINTS * len(points) > 0:
        sweep = sweep._at(points)
        points = list(range(len(points)))
    return units.fit_time(column, sweep.stats(name)["mean"].reshape(-1)[points].tolist())


def texts(
    sweep: Sweep, name: str, points: Iterable[int], *, unit: bool = False, percent: bool = False
) -> list[str]:
    """The combined value of a column at some points: "12.3 ± 0.4", "yes", or "∞ (sample mean 12.3)".

    With `unit`, both numbers have their units; otherwise they are in that of `fit_column`.
    With `percent`, a share is in per cent.
    """
    points = list(points)
    if sweep.points > MANY_POINTS * len(points) > 0:
        sweep = sweep._at(points)
        points = list(range(len(points)))
    choice_texts = named(sweep, name, points)
    if choice_texts is not None:
        return choice_texts
    stats = sweep.stats(name)
    column = sweep.column(name) if unit else fit_column(sweep, name, points)
    has_infinite_mean = sweep.endless(name).reshape(-1)
    column = units.in_percent(column) if percent else column
    estimates = np.stack([stats[key].reshape(-1)[points] for key in Interval._fields], axis=-1)
    formatted = [text(Interval(*estimate), column, unit=unit) for estimate in estimates.tolist()]
    if column.is_verdict:
        is_undecided = np.isnan(verdicts.share_of_decided(sweep, column)).reshape(-1)
        return ["unknown" if is_undecided[p] else cell for p, cell in zip(points, formatted, strict=True)]
    return [
        f"∞ (sample mean {cell})" if has_infinite_mean[point] else cell
        for point, cell in zip(points, formatted, strict=True)
    ]
