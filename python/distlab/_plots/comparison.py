"""The pictures of a comparison: what changed most, or the differences of one column as a forest plot."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Literal

import numpy as np

from distlab._base import style, units
from distlab._base.aliases import Array, Axes
from distlab._base.checks import short
from distlab._base.descriptors import Column
from distlab._base.intervals import EXTREMES
from distlab._outputs import leading, omitted, warned
from distlab._outputs.leading import Change
from distlab._plots import bands, captions, comparison_words, scales, warning_marks
from distlab._plots.comparison_words import Sides
from distlab._plots.marks import HARM
from distlab._plots.painter import DASHED, LOSSY, Painter
from distlab._plots.plan import is_numeric, suits_log
from distlab._plots.scales import Scale
from distlab._plots.series import Series

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._outputs.compare import Comparison

FOREST_MAX = 60  # rows of a forest plot
BARS_MAX, ALL_BARS_MAX = 12, 20  # most bars for one column, and for all columns together
# The width in characters of a row's name, and of a panel.
NAME_WIDTH, LETTERS = 36, 44
LONG_TICK = 10_000  # an axis with values this large gets fewer ticks
WIDTH, ROW, LINES_HEIGHT = 10.0, 0.3, 2.2  # inches
# Bar colours, light enough that the error bars show on them.
BASELINE, VARIANT = "#B4B4B4", "#6FB1DA"
HOLLOW = "hollow grey dot: the interval includes 0"


def plot_compare(
    comparison: Comparison,
    column: str | None = None,
    ax: Axes | None = None,
    *,
    title: str | None = None,
    slide: bool = False,
) -> Picture | Axes:
    """See `Comparison.plot`."""
    if not isinstance(title, str | None):
        raise TypeError(f"title must be text, not {short(title)}")
    both_sides = Sides(comparison, names_choices=True)
    if column is None and ax is None:
        return _draw_overview(both_sides, title, slide)
    change = leading.of_column(comparison, column or comparison.main_column)
    field, count = change.column, change.value.size
    if count > FOREST_MAX:
        raise ValueError(
            f"a plot shows at most {FOREST_MAX} differences, but this comparison has {count}; "
            "compare a part of the sweep, selected with sweep.sel(...)"
        )
    names = [both_sides.variant(at) for at in range(count)]
    failure_notes = _describe_failures(both_sides, field)
    height = 1.9 + count * (_row_height(names) + (0.2 if failure_notes else 0))
    figure, ax = style.canvas(ax, (style.SIZE[0] + 1.6, max(2.6, height)))
    places = np.arange(count)[::-1]
    words = _forest(ax, comparison, field, dict(enumerate(places.tolist())))
    ax.set_yticks(places, [scales.folded(name, NAME_WIDTH) for name in names])
    ax.set_ylim(-0.7, count - 0.3)
    for at, text in failure_notes.items():
        edge = ax.get_yaxis_transform()
        box = {"facecolor": "white", "edgecolor": "none", "pad": 0.5}
        ax.text(0.01, places[at] - 0.4, text, transform=edge, color=HARM, fontsize=9, va="center", bbox=box)
    label = f"{units.column_title(field)}: difference from “{both_sides.names[0]}”"
    unit = comparison_words.difference_unit(units.in_percent(field))
    ax.set_xlabel(scales.folded(units.with_unit(label, unit), 66))
    if HOLLOW in words:
        words.remove(HOLLOW)
        style.legend(ax)
    if figure is None and title:
        ax.set_title(title, pad=6 if ax.get_legend() is None else 30)
    finding = both_sides.finding(change) + _caveat(both_sides, field)
    note = _make_footnote(both_sides, [change], words)
    caption = f"{comparison.model.name}: {finding}"
    return style.finish(figure, ax, note, caption, finding if title is None else title, slide=slide)


def _make_footnote(both_sides: Sides, changes: Sequence[Change], words: Sequence[str]) -> str:
    comparison = both_sides.comparison
    notes = comparison._notes(*(change.column.name for change in changes))
    notes += warning_marks.make_footnote(comparison.warnings, changes[0].value.size)
    for change in changes:
        if np.isnan(change.base).any() or np.isnan(change.value).any():
            notes.append(f"{units.column_title(change.column)} has no value at some points.")
    drawn_dims = (comparison.over, *comparison.dims)
    settings = (
        captions.shared_settings([(sweep, drawn_dims) for sweep in comparison._sweeps])
        if comparison._sweeps
        else []
    )
    return " · ".join(dict.fromkeys([comparison.model.name, *settings, both_sides.method(), *words, *notes]))


def _row_height(names: Sequence[str]) -> float:
    return ROW + 0.15 * max(scales.folded(name, NAME_WIDTH).count("\n") for name in names)


def _describe_failures(both_sides: Sides, column: Column) -> dict[int, str]:
    """Describe the failed requests that variant and baseline leave out of a latency.

    The result maps the index of each affected difference to its text.
    """
    rule, shares = both_sides.comparison._left_out(column.name)
    if rule is None:
        return {}
    pairs = zip(
        np.resize(shares[: both_sides.points], shares.size - both_sides.points),
        shares[both_sides.points :],
        strict=True,
    )
    return {
        at: f"{omitted.percent(after)} of the {rule.what} (baseline: {omitted.percent(before)})"
        for at, (before, after) in enumerate(pairs)
        if np.fmax(before, after) >= LOSSY
    }


def _caveat(both_sides: Sides, column: Column) -> str:
    """Return a suffix for the title if the latency omits many failed requests, otherwise ""."""
    rule, shares = both_sides.comparison._left_out(column.name)
    if rule is None or not (shares >= omitted.NOTABLE).any():
        return ""
    return f", but {omitted.phrase(both_sides.comparison.model, column.name, shares)}"


def _format_difference_ticks(ax: Axes, column: Column, name: str) -> None:
    """Label an axis of differences.

    The differences of a share are plotted as fractions but labelled in percentage points.
    """
    from matplotlib.ticker import FuncFormatter

    axis = getattr(ax, f"{name}axis")
    factor = 100 if units.is_share(column) else 1
    axis.set_major_formatter(
        FuncFormatter(lambda value, _: style.tick_text(factor * value, *(factor * axis.get_view_interval())))
    )


def _forest(ax: Axes, comparison: Comparison, column: Column, rows: Mapping[int, int]) -> list[str]:
    """Draw a forest plot of the differences in `rows`, which maps their indices to y positions.

    A dot is filled if its interval excludes 0. Return the words for the key.
    """
    indices = list(rows)
    places = np.array(list(rows.values()))
    difference = comparison.difference(column.name)
    mean, low, high = (
        difference[key].ravel()[indices] * units.field_factor(column) for key in ("mean", "low", "high")
    )
    includes_zero = (low <= 0) & (high >= 0) & (not comparison.model.exact)
    intervals = []
    has_no_interval = np.isnan(low)
    ax.axvline(0, color=style.INK, linewidth=1.2, linestyle=DASHED, zorder=1)
    for is_selected, colour, face, label in (
        (~includes_zero & ~has_no_interval, style.COLOURS[0], style.COLOURS[0], "interval excludes 0"),
        (includes_zero, style.QUIET, "white", "interval includes 0"),
        (has_no_interval, style.QUIET, style.QUIET, "no interval"),
    ):
        if is_selected.any():
            ax.plot(
                mean[is_selected],
                places[is_selected],
                "o",
                color=colour,
                ms=6,
                mfc=face,
                zorder=3,
                label=label,
            )
            intervals.append(
                bands.Intervals(
                    places[is_selected], mean[is_selected], low[is_selected], high[is_selected], colour
                )
            )
    words = bands.finish(ax, bands.draw(ax, intervals, [0], across=True), across=True)
    flags = warned.compute_marks(comparison.warnings, difference["mean"].size)[indices]
    words += warning_marks.make_key(warning_marks.draw(ax, mean, places, flags))
    for place, text in zip(
        places, comparison_words.differences(comparison, units.in_percent(column), indices), strict=True
    ):
        ax.annotate(
            style.minus(text),
            (1.02, place),
            va="center",
            fontsize=9.5,
            xycoords=("axes fraction", "data"),
            color=style.INK,
            annotation_clip=False,
        )
    ax.grid(False, axis="y")
    _format_difference_ticks(ax, column, "x")
    return [*words, HOLLOW] if includes_zero.any() else words


def _values_and_scale(both_sides: Sides, change: Change) -> tuple[Series, Scale]:
    """Return a column's values at all points of the baseline and then of each variant, and their scale."""
    comparison = both_sides.comparison
    column = change.column
    column = column if units.is_share(column) else comparison_words.readable(change)
    mean = np.append(change.base[: both_sides.points], change.value)
    low = high = np.full(mean.size, np.nan)
    has_limits = not comparison.model.exact and column.kind not in EXTREMES
    if has_limits and (estimates := comparison._estimates(column.name)):
        low, high = (np.concatenate([side[..., k].ravel() for side in estimates]) for k in (2, 3))
    quantity = Series("", np.arange(mean.size, dtype=float), mean, low, high, column=column)
    quantity = quantity._replace(warned=warned.compute_marks(comparison._value_warnings, mean.size))
    if has_limits and column.kind != "quantile":
        runs = (comparison._a[column.name], comparison._b[column.name])
        runs_agree = np.append(*((side == side[..., :1]).all(axis=-1) for side in runs))
        quantity = quantity._replace(agree=runs_agree & (low < high) & (np.min(comparison.reps) > 1))
    rule, shares = comparison._left_out(column.name)
    if rule is not None:
        quantity = quantity._replace(failed=shares, failure=rule.what)
    scale = scales.scale_of(column, units.column_title(column))
    return quantity.converted(1.0, lambda values: scale.factor * values), scale


def _difference_label(column: Column) -> str:
    return units.with_unit("Difference", comparison_words.difference_unit(units.in_percent(column)))


def _bar_names(both_sides: Sides, change: Change) -> dict[int, str]:
    """Return {index: name} for the bars to draw, ordered so that each variant follows its baseline.

    The largest differences are taken, up to BARS_MAX bars. The indices refer to the series from
    `_values_and_scale`.
    """
    points = both_sides.points
    names = dict[int, str]()
    for at in change.order[:BARS_MAX].tolist():
        extended = names | {at % points: both_sides.baseline(at), points + at: both_sides.variant(at)}
        if len(extended) > BARS_MAX:
            break
        names = extended
    return {k: names[k] for k in sorted(names, key=lambda k: (k % points, k))}


def _write_failures(ax: Axes, bar_series: Series) -> None:
    """Write the share of failed requests after the number of each latency bar."""
    if bar_series.failed is None or not (bar_series.failed >= LOSSY).any():
        return
    ax.set_xlim(right=1.55 * ax.get_xlim()[1])
    for number, share in zip(list(ax.texts), bar_series.failed, strict=True):
        if share >= LOSSY:
            text = scales.folded(f"{omitted.percent(share)} {bar_series.failure.partition(' ')[2]}", 20)
            ax.annotate(text, (1, 0.5), (6, 0), number, "offset points", va="center", fontsize=9, color=HARM)


def _draw_bars(
    left: Axes, right: Axes, both_sides: Sides, change: Change, names: Mapping[int, str]
) -> list[str]:
    """Draw the values as bars on the left and each variant's difference on the right. Return the key."""
    values, scale = _values_and_scale(both_sides, change)
    bar_series = values.taken(np.array(list(names)))._replace(
        at=values.at[: len(names)], names=list(names.values())
    )
    scale = scale._replace(label=scales.folded(scale.label, LETTERS))
    words = Painter(left, Scale(""), scale, "none", lying=True).bars([bar_series._replace(failed=None)])
    _write_failures(left, bar_series)
    for bar, k in zip(left.containers[0], names, strict=True):
        bar.set_facecolor(BASELINE if k < both_sides.points else VARIANT)
    rows = {k - both_sides.points: row for row, k in enumerate(names) if k >= both_sides.points}
    words += _forest(right, both_sides.comparison, values.column, rows)
    right.set(ylim=left.get_ylim(), yticks=[], xlabel=_difference_label(values.column))
    right.spines["left"].set_visible(False)
    for ax, bins in ((left, 5), (right, 4)):
        is_long = max(map(abs, ax.get_xlim())) >= LONG_TICK
        ax.locator_params(axis="x", nbins=bins - 2 if is_long else bins)
    if len(rows) < change.value.size:
        words.append(
            f"only {len(rows)} of {change.value.size} differences: where the first column changes most"
        )
    return words


def _find_line_dim(both_sides: Sides) -> tuple[str, Array] | None:
    """Return the dimension to draw lines along, with its values, or None if bars suit better."""
    comparison = both_sides.comparison
    count = len(both_sides.names)
    dim = comparison.over
    at = [comparison.baseline, *comparison.labels.tolist()]
    if both_sides.points > 1:
        dim = max(comparison.dims[1:], key=lambda name: len(comparison.coords[name]))
        at = comparison.coords[dim].tolist()
    suits_lines = (
        count > BARS_MAX
        if both_sides.points == 1
        else 2 < len(at) == both_sides.points and count <= len(style.COLOURS)
    )
    return (dim, np.array(at, float)) if suits_lines and is_numeric(at) and np.isfinite(at).all() else None


def _draw_lines(left: Axes, right: Axes, both_sides: Sides, change: Change, dim: str, at: Array) -> list[str]:
    """Draw the values along a dimension on the left and their differences on the right. Return the key."""
    comparison = both_sides.comparison
    values, scale = _values_and_scale(both_sides, change)
    field = comparison.field(dim) | {"name": dim}
    x = scales.scale_of(field, units.field_title(field), values=at)._replace(
        log=suits_log(field, np.sort(at))
    )
    difference = comparison.difference(change.column.name)
    baseline_zeros = np.zeros(both_sides.points)
    mean, low, high = (
        np.append(baseline_zeros, scale.factor * difference[key]) for key in ("mean", "low", "high")
    )
    differences = Series(
        "",
        values.at,
        mean,
        low,
        high,
        agree=(np.append(baseline_zeros, difference["se"]) == 0) & (low < high),
    )
    names = both_sides.names if both_sides.points > 1 else [""]
    words = []
    for ax, all_points, y in (
        (left, values, scale),
        (right, differences, Scale(_difference_label(values.column), log=False, from_zero=False)),
    ):
        lines = [
            all_points.taken(k * at.size + np.argsort(at, kind="stable"))._replace(
                name=name, at=x.factor * np.sort(at)
            )
            for k, name in enumerate(names)
        ]
        naming: Literal["ends", "none"] = "ends" if ax is left else "none"
        words += Painter(
            ax, x, y._replace(label=scales.folded(y.label, 20)), naming, letters=NAME_WIDTH
        ).lines(lines)
    _format_difference_ticks(right, values.column, "y")
    return words


def _draw_overview(both_sides: Sides, title: str | None, slide: bool) -> Picture | Axes:
    """Draw a row of two panels for each column that changed most: its values and their differences."""
    changes = both_sides.comparison._leading()
    line_dim = _find_line_dim(both_sides)
    names = _bar_names(both_sides, changes[0])
    height = LINES_HEIGHT
    if line_dim is None:
        changes = changes[: ALL_BARS_MAX // len(names)]
        height = 0.8 + len(names) * _row_height(list(names.values()))
    size = (WIDTH, 0.9 + height * len(changes))
    ratios = (3, 2)
    figure, axes = style.panels(size, len(changes), 2, width_ratios=ratios)
    words = [f"differences from “{both_sides.names[0]}”", both_sides.choice(changes)]
    for change, left, right in zip(changes, axes[::2], axes[1::2], strict=True):
        words += (
            _draw_lines(left, right, both_sides, change, *line_dim)
            if line_dim
            else _draw_bars(left, right, both_sides, change, names)
        )
    for ax in axes:
        for axis in (ax.xaxis, ax.yaxis):
            axis.label.set(fontsize=11, color=style.INK)
    finding = Sides(both_sides.comparison).headline(changes) + _caveat(both_sides, changes[0].column)
    note = _make_footnote(both_sides, changes, words)
    caption = f"{both_sides.comparison.model.name}: {finding}"
    title = finding if title is None else title
    return style.finish(figure, axes[0], note, caption, title, slide=slide, main=True)
