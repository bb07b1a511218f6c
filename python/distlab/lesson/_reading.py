"""Read a plot for a guess: the line in question, the guessed number, and the plot's "story".

The story is a few numbers that summarise the plot, so that an edit of the experiment can be detected. For
lines, bars and heat maps there are six: the number of points; the mean x of the guessed line; its lowest,
mean and highest value; and the mean of all lines. A different seed moves them by about their confidence
intervals, so only a larger change counts as an edit.

The story of a map of outcomes has the count of each outcome, and then a checksum of their order.
"""

from __future__ import annotations

import math
import re
import zlib
from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from distlab._base import units
from distlab._base.aliases import Axes, FloatArray
from distlab._plots import panel_values
from distlab._plots.scales import Scale
from distlab._plots.series import Series

CLOSE = 0.1  # relative change that is tolerated in a plot with confidence intervals
ROUGH = 0.2  # relative change that is tolerated in a plot without intervals
FAR = 0.5  # however wide the intervals are, they tolerate at most this fraction of the highest value
FLOOR = 0.02  # extra tolerance as a fraction of the highest value, so that values near 0 may vary
DENSE = 30  # a line with more points is a time series, whose length and extremes vary by chance
# The possible checksums. They exceed any count of outcomes, so the two can be told apart.
CHECKSUMS = range(10_000, 100_000)


class Mark(NamedTuple):
    """One of the numbers that summarise a plot, and how far another seed may move it."""

    value: float
    slack: float


def factor(scale: Scale, unit: str) -> float | None:
    """Return the factor from `unit` to the unit of an axis, or None if they measure different things."""
    if not scale.percent and units.split_label(scale.label)[1] in ("", unit):
        return 1.0
    return scale.from_unit(unit)


def _names(series: Series) -> list[str]:
    """Return the names by which `line=` can select this series."""
    return [
        series.name,
        *(series.hue[1:] if series.hue else ()),
        ", ".join(filter(None, (*series.panel, series.name))),
    ]


def _find_labels(wanted: Sequence[str], labels: Sequence[Sequence[str]]) -> list[int]:
    """Return the positions of the items that have a wanted name among their labels.

    If there are none, a label may also end in a remark, as a design's does: "Raft (lease reads)".
    """
    exact = [k for k, texts in enumerate(labels) if set(texts) & set(wanted)]
    beginnings = tuple(f"{name} (" for name in wanted)
    has_remark = [any(text.startswith(beginnings) for text in texts) for texts in labels]
    return exact or [k for k, is_wanted in enumerate(has_remark) if is_wanted]


def _half_widths(series: Series) -> FloatArray:
    """Return the half-widths of a series' confidence intervals.

    Where all runs agree the result is 0: the interval there is a wide bound, not a measure of scatter.
    """
    with np.errstate(invalid="ignore"):
        half = np.asarray(np.nan_to_num((series.high - series.low) / 2, posinf=0.0), float)
    return half if series.agree is None else np.where(series.agree, 0.0, half)


def _mean(values: FloatArray) -> float:
    finite = values[np.isfinite(values)]
    return float(finite.mean()) if finite.size else 0.0


class Reading:
    """Finds a plot's line called `name`, or its first if `name` is None. Without a match, `line` is None."""

    def __init__(self, axes: Sequence[Axes], name: str | None) -> None:
        all_lines = [(ax, drawn) for ax in axes for drawn in panel_values.LINES.get(ax, ())]
        self.axes, self.names = axes, list(dict.fromkeys(_names(drawn.series)[-1] for _, drawn in all_lines))
        matching_lines = all_lines
        if name is not None:
            positions = _find_labels([name], [_names(drawn.series) for _, drawn in all_lines])
            matching_lines = [all_lines[k] for k in positions]
        self.ax = matching_lines[0][0] if matching_lines else axes[0]
        self.line = line = matching_lines[0][1] if matching_lines else None
        self.all = [drawn.series for _, drawn in all_lines if line and drawn.y.label == line.y.label]
        self.places: list[str] = []  # the name of each point of the line, if they have names
        if line is None:
            return
        panel_series = [drawn.series for ax, drawn in matching_lines if ax is self.ax]
        # If each series is a single bar, treat all the bars together as one line.
        if len(panel_series) > 1 and all(len(series.at) == 1 for series in panel_series):
            parts = zip(
                *((series.at[0], series.mean[0], _half_widths(series)[0]) for series in panel_series),
                strict=True,
            )
            self.line = line._replace(series=panel_values.line("", *parts))
            self.places = [
                series.name or series.names[round(series.at[0])]
                for series in panel_series
                if series.name or series.names
            ]
        elif line.series.names:
            self.places = [line.series.names[round(at)] for at in line.series.at]

    def point(self, at: float | str | None, x_factor: float) -> tuple[float, float] | None:
        """Return the line's (x, y) at `at` in axis units, or None if it has no such point.

        Without `at`, return its last point.
        """
        if self.line is None or np.isnan(self.line.series.mean).all():
            return None
        x, y = self.line.series.at, self.line.series.mean
        if at is None:
            indices = [len(x) - 1]
        elif at in ("highest", "lowest") and at not in self.places:
            indices = [int(np.nanargmax(y) if at == "highest" else np.nanargmin(y))]
        elif self.places or isinstance(at, str):
            texts = [at] if isinstance(at, str) else [units.number(at), self.line.x.text(x_factor * at)]
            wanted_names = [text.replace("_", " ") for text in texts]
            indices = _find_labels(wanted_names, [[name.replace("_", " ")] for name in self.places])
        else:
            indices = np.flatnonzero(np.isclose(x, x_factor * at, atol=0)).tolist()
            is_continuous = len(x) > DENSE or not self.line.series.dots
            if not indices and is_continuous and x[0] <= x_factor * at <= x[-1]:
                return x_factor * at, float(np.interp(x_factor * at, x, y))
        return (
            (float(x[indices[0]]), float(y[indices[0]]))
            if indices and not math.isnan(y[indices[0]])
            else None
        )

    def story(self, x_factor: float, y_factor: float, expected: Sequence[float]) -> list[Mark]:
        """Return the numbers that summarise the plot, in the question's units, formatted like `expected`."""
        if self.line is None:
            outcomes = panel_values.OUTCOMES.get(self.axes[0])
            return _summarise_outcomes(outcomes, expected) if outcomes else _summarise_shapes(self.axes)
        series, count = self.line.series, sum(len(other.at) for other in self.all)
        is_dense, mean_x = len(series.at) > DENSE, _mean(series.at) / x_factor
        if self.places and all(re.fullmatch(r"\d+(\.\d+)?", name) for name in self.places):
            mean_x = _mean(np.array(self.places, float))
        marks = [Mark(count, ROUGH * count if is_dense else 0), Mark(mean_x, CLOSE * abs(mean_x))]
        order = [k for k in np.argsort(series.mean, kind="stable") if math.isfinite(series.mean[k])]
        extreme_count = max(1, len(order) // 10) if is_dense else 1
        parts = [
            (series.mean[indices], _half_widths(series)[indices])
            for indices in (order[:extreme_count], order, order[-extreme_count:])
        ]
        parts += [
            (
                np.concatenate([other.mean for other in self.all]),
                np.concatenate([_half_widths(other) for other in self.all]),
            )
        ]
        highest = max(abs(_mean(values)) for values, _ in parts)
        share = CLOSE if parts[-1][1].any() else ROUGH
        for values, half_widths in parts:
            slack = (
                max(share * abs(_mean(values)), min(2 * _mean(half_widths), FAR * highest)) + FLOOR * highest
            )
            marks.append(Mark(_mean(values) / y_factor, slack / y_factor))
        return marks


def _summarise_outcomes(names: Sequence[str], expected: Sequence[float]) -> list[Mark]:
    """Return the count of each outcome and a checksum of their order.

    The checksum is left out if `expected` has only the counts.
    """
    numbers = [count for _, count in sorted(Counter(names).items())]
    if not expected or expected[-1] >= CHECKSUMS.start:
        numbers.append(CHECKSUMS[zlib.crc32("\n".join(names).encode()) % len(CHECKSUMS)])
    return [Mark(number, 0) for number in numbers]


def _summarise_shapes(axes: Sequence[Axes]) -> list[Mark]:
    """A picture without lines: its panels and shapes, their extent and their mean colour."""
    shapes = sum(len(ax.patches) + len(ax.lines) for ax in axes)
    shapes += sum(len(artist.get_paths()) for ax in axes for artist in ax.collections)
    extent = [_mean(np.array([abs(ax.viewLim.size[k]) for ax in axes])) for k in range(2)]
    maps = [artist.get_array() for ax in axes for artist in (*ax.images, *ax.collections)]
    colours = [_mean(np.asarray(image, float)) for image in maps if image is not None]
    return [Mark(len(axes), 0), *(Mark(x, ROUGH * abs(x)) for x in (shapes, *extent, *colours[:1]))]


def rounded(marks: Sequence[Mark]) -> list[float]:
    """Round a plot's summary numbers to the form in which a notebook gives them as `story=`."""
    values = [float(f"{value:.3g}" if slack else value) for value, slack in marks]
    return [int(value) if value.is_integer() else value for value in values]


def agrees(marks: Sequence[Mark], story: Sequence[float]) -> bool:
    """Return whether each summary number of a plot is within its tolerance of the one in `story`."""
    pairs = zip(marks, story, strict=True)
    return len(marks) == len(story) and all(
        abs(mark.value - expected) <= mark.slack for mark, expected in pairs
    )
