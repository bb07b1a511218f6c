"""The axes of a plot: their labels, units, limits and ticks."""

from __future__ import annotations

import math
import re
import textwrap
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Array, Axes
from distlab._base.checks import short
from distlab._base.descriptors import Column, Field

if TYPE_CHECKING:
    from matplotlib.axis import XAxis, YAxis

LOG_SPREAD = 100.0  # above this ratio of largest to smallest value, an axis of values is logarithmic
LETTERS = 80  # characters that fit along the x axis
SECONDS = units.TIME_UNITS | {
    "µs": 1e-6, "μs": 1e-6, "microsecond": 1e-6, "millisecond": 1e-3, "sec": 1.0, "second": 1.0,
    "minute": 60.0, "hour": 3600.0, "day": 86400.0, "week": 604800.0, "year": 365.0 * 86400,
}  # fmt: skip
BYTES = units.SIZE_UNITS | {"KB": 1e3, "bit": 1 / 8, "kbit": 125.0, "Mbit": 125e3, "Gbit": 125e6}
PARTS = {"%": 0.01, "percent": 0.01, "‰": 1e-3, "ppm": 1e-6}
MULTIPLES = {"hundred": 1e2, "thousand": 1e3, "k": 1e3, "million": 1e6, "billion": 1e9}


class Scale(NamedTuple):
    """One axis."""

    label: str
    log: bool | None = None  # None: logarithmic if that suits the values
    factor: float = 1.0  # from SI to the numbers that are drawn
    percent: bool = False  # the values are fractions, which the ticks write as percentages
    from_zero: bool = True

    def text(self, value: float, digits: int = 3) -> str:
        """Format a value of this axis as text."""
        if self.percent and not math.isnan(value):
            digits_near_100 = math.ceil(-math.log10(1 - value)) + 1 if 0.99 < value < 1 - 1e-9 else 0
            return style.minus(units.number(100 * value, max(digits, digits_near_100))) + "\u202f%"
        return style.minus(units.number(value, digits))

    def from_unit(self, unit_text: str) -> float | None:
        """Return the factor from `unit_text` to the axis's unit, or None if they are incompatible."""
        axis_unit = units.split_label(self.label)[1]
        if not unit_text and not self.percent:
            return 1.0 if self.factor == 1 else None
        stated, drawn = (
            readings(text) or {"": 1.0} for text in (unit_text, "" if self.percent else axis_unit)
        )
        return next((size / drawn[unit] for unit, size in stated.items() if unit in drawn), None)


def _parse_unit(word: str) -> tuple[str, float] | None:
    for unit, sizes in (("s", SECONDS), ("byte", BYTES), ("", PARTS)):
        for name in (word, word.removesuffix("s")):
            if name in sizes:
                return unit, sizes[name]
    return None


def readings(unit_text: str) -> dict[str, float]:
    """Return {SI unit: size} for each way to read a unit.

    For example, "GB/day" gives {"byte": 1e9, "byte/s": 11574.07}.
    """
    unit_text = re.sub(r"(?<=\d)[,\s](?=\d{3}\b)", "", unit_text)
    top, *below = (_parse_count_and_unit(part) for part in re.split(r"/|\bper\b|\ban?\b|\beach\b", unit_text))
    count, above = top
    parts, time = below[0] if below else (1.0, None)
    unit, size = above or ("", 1.0)
    sizes = {unit: count * size} if above else {"": count / parts} if parts > 1 and not time else {}
    if time and time[0] == "s":
        sizes["" if unit == "s" else f"{unit or 1}/s"] = count * size / (parts * time[1])
    return sizes


def _parse_count_and_unit(text: str) -> tuple[float, tuple[str, float] | None]:
    """Return the number and the unit with which a text begins: "10 min", "thousand requests"."""
    first, second, *_ = (*(word.rstrip(",;") for word in text.split()), "", "")
    count = float(first) if first.isdecimal() else MULTIPLES.get(first.removesuffix("s"))
    return (count, _parse_unit(second)) if count else (1.0, _parse_unit(first))


def _typical_size(values: Array) -> float:
    """Return the size that decides an axis's unit: the largest, or the geometric middle of a wide range."""
    sizes = np.abs(values[np.isfinite(values) & (values != 0)])
    if not sizes.size:
        return 0.0
    low, high = float(sizes.min()), float(sizes.max())
    return math.sqrt(low) * math.sqrt(high) if high > 1e4 * low and values.min() > 0 else high


def _is_free_number(field: Field | Column, unit_text: str) -> bool:
    """Return whether a label's unit is mere text that must not rescale the values.

    That holds for an axis that the caller defined, and for a count whose label says "per" something.
    """
    if isinstance(field, Column):
        return "/" not in field.get("formula", "") and "per" in unit_text.split() and "%" not in unit_text
    return "type" not in field or "share" in field


def scale_of(
    field: Field | Column, title: str, label: str | None = None, values: Array | None = None
) -> Scale:
    """The axis of a parameter or a column. The unit at the end of a `label` converts the numbers.

    With `values` (SI), another unit is taken if that of the model gives very large or very small numbers.
    """
    if values is not None:
        field = field | {"display": units.fitting_display(field, _typical_size(values))}
    unit = units.label_unit(units.in_percent(field))
    share = units.is_share(field)
    default_scale = Scale(units.with_unit(title, unit), None, units.field_factor(field), share)
    if label is None:
        return default_scale
    if not isinstance(label, str):
        raise TypeError(f'a label must be text such as "Lost (%)", not {short(label)}')
    unit_text = units.split_label(label)[1]
    si_unit, size = ("", PARTS["ppm"]) if field.unit == "ppm" else (field.unit or "", 1.0)
    stated_sizes = readings(unit_text)
    if not (si_unit or share or field.display) and _is_free_number(field, unit_text):
        return Scale(label)
    if multiple := MULTIPLES.get(unit_text.removesuffix("s")):
        full_label = f"{units.split_label(label)[0]} ({unit_text}, {field.unit})" if si_unit else label
        return Scale(full_label, None, 1 / multiple)
    if unit_text == "count" and field.get("factors"):  # a rate times a time
        return Scale(label)
    if si_unit in stated_sizes:
        factor = size / stated_sizes[si_unit]
        if factor != 1 and any(math.isclose(factor, number) for number in field.get("factors", ())):
            factor = 1.0  # the formula has already converted the numbers
        return Scale(label, None, factor)
    if unit_text and (
        unit_text == si_unit
        or (
            not si_unit
            and (
                not stated_sizes
                or field.get("factors")
                or "_per_" in field.name
                or unit_text in field.name.split("_")
            )
        )
    ):
        return Scale(label)
    if stated_sizes:  # the label is that of another quantity
        return default_scale
    return default_scale._replace(label=label and units.with_unit(label, unit))


def spans_decades(values: Array) -> bool:
    """Return whether the values are positive and spread widely enough for a logarithmic axis."""
    values = values[np.isfinite(values)]
    return bool(values.size and values.min() > 0 and values.max() > LOG_SPREAD * values.min())


def is_log(scale: Scale, values: Array, choices: Sequence[str] = ()) -> bool:
    """Return whether the axis of these values is logarithmic."""
    prefers_log = spans_decades(values) if scale.log is None else scale.log
    return bool(prefers_log and not choices and (values[np.isfinite(values)] > 0).any())


def fit_values(axis: XAxis | YAxis, scale: Scale, values: Array, choices: Sequence[str] = ()) -> None:
    """Give the axis of the values its label, limits and ticks."""
    name = axis.axis_name
    values = values[np.isfinite(values)]
    axis.set_label_text(scale.label)
    if choices:
        axis.set_ticks(range(len(choices)), choices)
        axis.axes.set(**{f"{name}lim": (-0.5, max(values.max(initial=0), 1) + 0.5)})
    elif is_log(scale, values, choices):
        axis.axes.set(**{f"{name}scale": "log"})
        style.plain_log(axis, values[values > 0])
    else:
        style.plain_ticks(axis)
        if values.size and values.min() >= 0 and scale.from_zero:
            top = float(values.max()) or 1.0
            # Extend the axis slightly below 0, so that a line at 0 is not cut in half.
            bottom = 0 if values.min() > 0.02 * top else -0.02 * top
            axis.axes.set(**{f"{name}lim": (bottom, 1.08 * top)})
    if scale.percent:
        style.percent_ticks(axis)


def _are_good_ticks(at: Array, log: bool, letters: int) -> bool:
    """Return whether the points of an axis are few, round and far enough apart to be its ticks."""
    sizes = np.abs(at[at != 0])
    if not 0 < len(at) <= 9 or sizes.min(initial=1) < 1e-4 or sizes.max(initial=1) >= style.PLAIN[1]:
        return False
    places = np.log(at) if log else at
    widths = np.array([len(units.number(value)) for value in at])
    needed = ((widths[1:] + widths[:-1]) / 2 + 3) / letters
    is_round = all(math.isclose(float(f"{value:.4g}"), value) for value in at)
    return is_round and bool(np.all(np.diff(places) >= needed * np.ptp(places)))


def fit_places(ax: Axes, scale: Scale, at: Array, letters: int = LETTERS) -> None:
    """Give an x axis of numbers its label and ticks."""
    from matplotlib.ticker import LogLocator, MaxNLocator

    at = np.unique(at[np.isfinite(at)])
    log = bool(scale.log and at.size and at[0] > 0)
    ax.set_xlabel(scale.label)
    if log:
        ax.set_xscale("log")
        style.plain_log(ax.xaxis, at)
        if letters < LETTERS / 2 and at[-1] > 20 * at[0]:
            ax.xaxis.set_major_locator(LogLocator(10, numticks=4))
    else:
        style.plain_ticks(ax.xaxis)
        ax.xaxis.set_major_locator(MaxNLocator("auto", steps=[1, 2, 5, 10], integer=not np.any(at % 1)))
    if _are_good_ticks(at, log, letters):
        ax.set_xticks(at)
    if scale.percent:
        style.percent_ticks(ax.xaxis)


def folded(name: str, width: int) -> str:
    """Wrap a name into lines of about `width` characters. Words are split only in a very long name."""
    if "\n" in name:
        return name
    # Break before a closing remark of several words, and not only inside it.
    if len(name) > width and (parts := re.fullmatch(r"(.+) (\([a-z][^()]* [^()]*\))", name)):
        head, remark = (folded(part, width) for part in parts.groups())
        if len(head.rpartition("\n")[2]) + len(parts[2]) >= width:
            return f"{head}\n{remark}"
    lines = textwrap.wrap(re.sub(r"(?<=\w)\(", " \0(", name), width, break_long_words=len(name) > 3 * width)
    # Do not leave a short last word, such as a unit, alone on its line.
    if len(lines) > 1 and len(lines[-1]) < 5 and " " in lines[-2]:
        lines[-2], _, word = lines[-2].rpartition(" ")
        lines[-1] = f"{word} {lines[-1]}"
    return "\n".join(lines).replace(" \0", "").replace("\0", "")


def side_by_side(names: Sequence[str], letters: int = LETTERS) -> list[str] | None:
    """Names folded so that they fit along x; None if they do not."""
    width = max(2, letters // len(names))
    wrapped = [folded(name, width) for name in names]
    fits = all(name.count("\n") < 3 and max(map(len, name.split("\n"))) <= width for name in wrapped)
    return wrapped if fits else None


def name_places(ax: Axes, scale: Scale, names: Sequence[str], letters: int = LETTERS) -> None:
    """Write names along x, on several lines if necessary, or slanted if that is not enough."""
    if upright := side_by_side(names, letters):
        ax.set_xticks(range(len(names)), upright)
    else:
        tick_step = math.ceil(3 * len(names) / letters)
        slanted = [folded(name, 36) for name in names[::tick_step]]
        ax.set_xticks(
            range(0, len(names), tick_step), slanted, rotation=35, ha="right", rotation_mode="anchor"
        )
    ax.set(xlabel=scale.label, xlim=(-0.55, len(names) - 0.45))
    ax.grid(False, axis="x")
