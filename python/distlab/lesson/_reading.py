"""What a guess reads from a plot: its line, its number, and the `story` by which it notices edits.

The story of lines, bars and heat maps has six numbers: how many points there are, the mean x of the guessed
line, its lowest, mean and highest value, and the mean of all lines. Another seed moves them by about their
confidence intervals, so only a larger change counts as an edit.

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
from distlab._plots import painted
from distlab._plots.scales import Scale
from distlab._plots.series import Series

CLOSE, ROUGH, FAR = 0.1, 0.2, 0.5  # relative changes that pass: with intervals, without any, and at most
FLOOR = 0.02  # of the highest value, so that a value near 0 may scatter too
DENSE = 30  # a line with more points is a course, whose length and extremes are a matter of chance
CHECKSUMS = range(10_000, 100_000)  # larger than any count of outcomes


class Mark(NamedTuple):
    """A number of a story, and how far chance may move it."""

    value: float
    slack: float


def factor(scale: Scale, unit: str) -> float | None:
    """From numbers in a question's unit to those on an axis; None if that measures something else."""
    if not scale.percent and units.split_label(scale.label)[1] in ("", unit):
        return 1.0
    return scale.from_unit(unit)


def _names(one: Series) -> list[str]:
    """What `line=` may call it."""
    return [one.name, *(one.hue[1:] if one.hue else ()), ", ".join(filter(None, (*one.panel, one.name)))]


def _half(one: Series) -> FloatArray:
    """Half the width of its intervals. Where all runs agree, they are wide bounds, and no scatter."""
    with np.errstate(invalid="ignore"):
        half = np.asarray(np.nan_to_num((one.high - one.low) / 2, posinf=0.0), float)
    return half if one.agree is None else np.where(one.agree, 0.0, half)


def _mean(values: FloatArray) -> float:
    known = values[np.isfinite(values)]
    return float(known.mean()) if known.size else 0.0


class Reading:
    """The line of this name in some panels, or their first. `line` is None if there is none."""

    def __init__(self, axes: Sequence[Axes], name: str | None) -> None:
        every = [(ax, one) for ax in axes for one in painted.LINES.get(ax, ())]
        self.axes, self.names = axes, list(dict.fromkeys(_names(one.series)[-1] for _, one in every))
        named = [(ax, one) for ax, one in every if name is None or name in _names(one.series)]
        self.ax = named[0][0] if named else axes[0]
        self.line = line = named[0][1] if named else None
        self.all = [one.series for _, one in every if line and one.y.label == line.y.label]
        self.places: list[str] = []  # the name of each point of the line, if they have names
        if line is None:
            return
        own = [one.series for ax, one in named if ax is self.ax]
        if len(own) > 1 and all(len(one.at) == 1 for one in own):  # a bar for each result
            parts = zip(*((one.at[0], one.mean[0], _half(one)[0]) for one in own), strict=True)
            self.line = line._replace(series=painted.line("", *parts))
            self.places = [one.name or one.names[round(one.at[0])] for one in own if one.name or one.names]
        elif line.series.names:
            self.places = [line.series.names[round(at)] for at in line.series.at]

    def point(self, at: float | str | None, across: float) -> tuple[float, float] | None:
        """Where the line is read, and its value there, as they are drawn. By default that is its end."""
        if self.line is None or np.isnan(self.line.series.mean).all():
            return None
        x, y = self.line.series.at, self.line.series.mean
        if at is None:
            found = [len(x) - 1]
        elif at in ("highest", "lowest") and at not in self.places:
            found = [int(np.nanargmax(y) if at == "highest" else np.nanargmin(y))]
        elif self.places or isinstance(at, str):
            texts = [at] if isinstance(at, str) else [units.number(at), self.line.x.text(across * at)]
            said = [text.replace("_", " ") for text in texts]
            found = [k for k, name in enumerate(self.places) if name.replace("_", " ") in said]
        else:
            found = np.flatnonzero(np.isclose(x, across * at, atol=0)).tolist()
            is_course = len(x) > DENSE or not self.line.series.dots
            if not found and is_course and x[0] <= across * at <= x[-1]:
                return across * at, float(np.interp(across * at, x, y))
        return (float(x[found[0]]), float(y[found[0]])) if found and not math.isnan(y[found[0]]) else None

    def story(self, across: float, up: float, told: Sequence[float]) -> list[Mark]:
        """The numbers of the plot, in the units of the question and the form of the story that it `told`."""
        if self.line is None:
            outcomes = painted.OUTCOMES.get(self.axes[0])
            return _of_outcomes(outcomes, told) if outcomes else _of_shapes(self.axes)
        one, count = self.line.series, sum(len(one.at) for one in self.all)
        is_dense, middle = len(one.at) > DENSE, _mean(one.at) / across
        if self.places and all(re.fullmatch(r"\d+(\.\d+)?", name) for name in self.places):
            middle = _mean(np.array(self.places, float))
        marks = [Mark(count, ROUGH * count if is_dense else 0), Mark(middle, CLOSE * abs(middle))]
        order = [k for k in np.argsort(one.mean, kind="stable") if math.isfinite(one.mean[k])]
        few = max(1, len(order) // 10) if is_dense else 1
        parts = [(one.mean[some], _half(one)[some]) for some in (order[:few], order, order[-few:])]
        parts += [(np.concatenate([s.mean for s in self.all]), np.concatenate([_half(s) for s in self.all]))]
        top = max(abs(_mean(values)) for values, _ in parts)
        share = CLOSE if parts[-1][1].any() else ROUGH
        for values, half in parts:
            slack = max(share * abs(_mean(values)), min(2 * _mean(half), FAR * top)) + FLOOR * top
            marks.append(Mark(_mean(values) / up, slack / up))
        return marks


def _of_outcomes(names: Sequence[str], told: Sequence[float]) -> list[Mark]:
    """Older copies of lessons have only the counts, and are compared by those."""
    numbers = [count for _, count in sorted(Counter(names).items())]
    if not told or told[-1] >= CHECKSUMS.start:
        numbers.append(CHECKSUMS[zlib.crc32("\n".join(names).encode()) % len(CHECKSUMS)])
    return [Mark(number, 0) for number in numbers]


def _of_shapes(axes: Sequence[Axes]) -> list[Mark]:
    """A picture without lines: its panels and shapes, their extent and their mean colour."""
    shapes = sum(len(ax.patches) + len(ax.lines) for ax in axes)
    shapes += sum(len(one.get_paths()) for ax in axes for one in ax.collections)
    extent = [_mean(np.array([abs(ax.viewLim.size[k]) for ax in axes])) for k in range(2)]
    maps = [one.get_array() for ax in axes for one in (*ax.images, *ax.collections)]
    colours = [_mean(np.asarray(one, float)) for one in maps if one is not None]
    return [Mark(len(axes), 0), *(Mark(one, ROUGH * abs(one)) for one in (shapes, *extent, *colours[:1]))]


def rounded(marks: Sequence[Mark]) -> list[float]:
    """A story as it is written in a notebook."""
    values = [float(f"{value:.3g}" if slack else value) for value, slack in marks]
    return [int(value) if value.is_integer() else value for value in values]


def agrees(marks: Sequence[Mark], story: Sequence[float]) -> bool:
    """Could the plot be that of this story, with other random numbers?"""
    pairs = zip(marks, story, strict=True)
    return len(marks) == len(story) and all(abs(mark.value - told) <= mark.slack for mark, told in pairs)
