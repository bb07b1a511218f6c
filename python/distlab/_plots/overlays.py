"""Plots that compare several results on one axes, with each name next to its line instead of in a legend.

`data` maps a name to what is drawn under it: a sweep (its main column), `(sweep, column)`, or
`(sweep, column, function)` where the numbers shown are a function of the column. A sweep of two dims alone
gives one line for each value of the second. Numbers of your own are `(x, y)` or `(x, y, half_width)`, in the
units that the axes name; where an interval is not symmetric, `half_width` has two rows, below and above.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import ArrayLike

from distlab._base import labels, style, units
from distlab._base.aliases import Axes, FloatArray
from distlab._base.descriptors import Field
from distlab._outputs import omitted, warned
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import bands, panel_values, quantity, scales, series, warning_marks
from distlab._plots import heat as _heat
from distlab._plots import real_points as _real
from distlab._plots.marks import HARM, Faults, mark_faults
from distlab._plots.painter import LOSSY, Painter, remarks
from distlab._plots.plan import make_plan
from distlab._plots.scales import Scale
from distlab._plots.series import Series

if TYPE_CHECKING:
    from matplotlib.colors import Normalize

    from distlab.lesson._range import Guess


FEW_POINTS = 12  # a line with at most this many points gets error bars, a longer one a band
# The most combinations of values of a third and fourth dimension that are drawn on one axes.
FURTHER_MAX = 6
TIME_UNITS = {"ns", "µs", "ms", "s", "min", "h"}

Change = Callable[[FloatArray], ArrayLike]  # converts the values of a column
Line = Sweep | Sequence[object]  # a sweep, (sweep, column[, Change]) or (x, y[, half width])
# A Line, or a dict of Lines by name. The values are typed as `object` because type checkers infer that for a
# dict that mixes the forms of Line.
Lines = Line | Mapping[Any, object]
Histograms = Run | Sweep | Sequence[object] | Mapping[Any, object]


def _split_entry(value: object) -> tuple[Sweep, str | None, Change | None]:
    parts: tuple[Any, ...] = tuple(value) if isinstance(value, (tuple, list)) else (value,)
    if not 1 <= len(parts) <= 3 or not hasattr(parts[0], "stats"):
        raise TypeError(f"expected a sweep, (sweep, column) or (sweep, column, function), got {value!r:.60}")
    column, change = (*parts[1:], None, None)[:2]
    return parts[0], column, change


def _to_display_units(change: Change | None, scale: float, values: FloatArray) -> FloatArray:
    """Apply the caller's function, if there is one, and convert the values to display units."""
    return np.asarray(values if change is None else change(values), float) * scale


def series_of(
    data: Lines, x: str | None = None, real: Sequence[_real.Measured] = (), most: int = 0
) -> list[Series]:
    """Return all lines of `data` in display units. The measurements `real` go with the first sweep.

    `most` is the number of combinations of a third and fourth dimension that may get lines of their own.
    """
    all_lines: list[Series] = []
    for name, value in (data if isinstance(data, Mapping) else {"": data}).items():
        if isinstance(value, Series):
            all_lines.append(value)
            continue
        if series.is_own(value):
            all_lines += series.own(str(name), value)
            continue
        sweep, column, change = _split_entry(value)
        y = quantity.of_column(sweep, column or sweep.main_column)
        convert = partial(_to_display_units, change, units.field_factor(y.column))
        plan = make_plan(sweep, x if sweep.dims else None, panels=most)
        for line in series.of_sweep(sweep, plan, y, () if all_lines else real):
            converted = line.converted(units.field_factor(line.x or {}), convert)
            if converted.theory is None or np.isfinite(converted.theory).sum() < 2:
                converted = converted._replace(theory=None, typical=None)
            label = ", ".join(filter(None, (str(name), *converted.panel, converted.name)))
            all_lines.append(
                converted._replace(name=label, panel=(), names=converted.names if sweep.dims else [label])
            )
    if not all_lines:
        raise ValueError("there is nothing to draw: data is empty")
    return all_lines


def ticks(line: Series) -> Sequence[str]:
    """Return a tick label for each point of a line: its name, or else its x value."""
    return line.names or [units.number(float(at)) for at in line.at]


def scales_of(first: Series, x: str | None, y: str | None) -> tuple[Scale, Scale]:
    """Return the scales of x and y. The labels `x` and `y` only name the axes; they convert no units."""
    field = first.x or Field(name="")
    labelled_unit = units.split_label(x)[1]
    axis_unit = units.field_unit(field)
    if not first.names and labelled_unit != axis_unit and {labelled_unit, axis_unit} <= TIME_UNITS:
        raise ValueError(
            f"x = {x!r}, but the axis is in {axis_unit}; "
            f"dl.axis(..., unit='s', display={labelled_unit!r}) changes that"
        )
    title = units.field_title(field)
    x_scale = Scale(x or title) if x or first.names else scales.scale_of(field, title)
    # Values above 1 mean that the caller's function has already converted the fractions to percentages.
    is_fraction = not np.any(np.abs(first.mean) > 1)
    column = first.column | {"share": first.column.share and is_fraction}
    return x_scale, Scale(y) if y else scales.scale_of(column, units.column_title(column))


def lines(
    ax: Axes,
    data: Lines,
    x: str | None = None,
    y: str | None = None,
    along: str | None = None,
    logy: bool | None = None,
    guess: Guess | None = None,
    at: float | None = None,
    logx: bool | None = None,
    faults: Faults | None = None,
    real: Sequence[_real.Measured] | None = None,
) -> None:
    """Draw lines with their intervals and closed forms. The reader's `guess` is drawn at the x position `at`.

    `faults` marks faults on a time axis: those of a run, or `{name: (begin, end)}`. `real` draws the
    measurements from `dl.measurements` that belong to the first sweep.
    """
    all_lines = series_of(data, along, _real.checked(real), FURTHER_MAX)
    x_scale, y_scale = scales_of(all_lines[0], x, y)
    words = Painter(ax, x_scale._replace(log=logx), y_scale._replace(log=logy), few=FEW_POINTS).lines(
        all_lines
    )
    if real is not None:
        words.append(_real.note([point for line in all_lines for point in line.points], real))
    bands.write_key(ax, words)
    if faults is not None:
        mark_faults(ax, faults)
    if guess is not None:
        guess.bar_at(ax, all_lines[0].at[-1] if at is None else at)


def runs(
    ax: Axes,
    data: Lines,
    x: str | None = None,
    y: str | None = None,
    relative: bool = False,
    shown: int = 100,
    guess: Guess | None = None,
    at: float | None = None,
) -> None:
    """Draw every repetition as a dot, and mark one standard deviation around the mean.

    With `relative`, the values are in per cent of the closed form.
    """
    ((_, value),) = data.items() if isinstance(data, Mapping) else (("", data),)
    sweep, column, _ = _split_entry(value)
    line = series_of((sweep, column))[0]
    name = line.column.name
    scale = units.field_factor(line.column)
    rows = np.asarray(sweep._singles(name), dtype=float).reshape(len(line.at), -1) * scale
    theory = sweep.theory(name)
    closed_form = None if theory is None else np.asarray(theory, dtype=float).reshape(-1) * scale
    if relative:
        if closed_form is None or not np.isfinite(closed_form).all():
            why = max(sweep.why_no_theory(name).flat)
            raise ValueError(f"{name} has no closed form at every point to be relative to. {why}".strip())
        rows = 100 * rows / closed_form[:, None]
        closed_form = np.full(closed_form.shape, 100.0)
    step = 0.012 * float(np.ptp(line.at)) or 0.1
    for place, row in zip(line.at, rows[:, :shown], strict=True):
        spread = place + np.linspace(-step, step, row.size)
        ax.plot(spread, row, ".", color=style.COLOURS[0], alpha=0.45, markersize=5, zorder=3)
    mean, deviation = rows.mean(axis=1), rows.std(axis=1, ddof=1)
    for sign in (-1, 1):
        ax.plot(line.at, mean + sign * deviation, color=style.COLOURS[1], linewidth=2, zorder=4)
    labels.end(ax, float(mean[-1] + deviation[-1]), "± 1 standard deviation", style.COLOURS[1])
    if closed_form is not None:
        ax.plot(line.at, closed_form, color=style.INK, linewidth=1.3, zorder=4)
        labels.end(ax, float(closed_form[-1]), "true mean", style.INK)
    marks_drawn = [] if line.warned is None else [warning_marks.draw(ax, line.at, mean, line.warned)]
    bands.write_key(ax, warning_marks.describe_omission(sweep, [name]) + warning_marks.make_key(*marks_drawn))
    labels.note(ax, float(line.at[0]), float(rows[0, :shown].max()), "a dot is one run", style.COLOURS[0])
    share = f"{units.column_title(line.column)} (% of the closed form)" if relative else None
    x_scale, y_scale = scales_of(line, x, y or share)
    panel_values.note_runs(ax, line, rows[:, :shown], x_scale, y_scale)
    scales.fit_values(ax.yaxis, y_scale._replace(log=False, from_zero=False), rows.ravel())
    if line.names:
        scales.name_places(ax, x_scale, line.names)
    else:
        scales.fit_places(ax, x_scale._replace(log=line.logx), line.at)
    if guess is not None:
        guess.bar_at(ax, line.at[-1] if at is None else at)


def bars(
    ax: Axes,
    data: Lines,
    x: str | None = None,
    y: str | None = None,
    guess: Guess | None = None,
    at: float | None = None,
) -> None:
    """One bar for each name, or for each value of a sweep's dim, with its interval."""
    all_lines = series_of(data, most=FURTHER_MAX)
    names = [
        line.name if len(line.at) == 1 else ", ".join(filter(None, (line.name, ticks(line)[k])))
        for line in all_lines
        for k in range(len(line.at))
    ]
    places = np.arange(len(names), dtype=float)
    sizes = [len(line.at) for line in all_lines]
    lines_with_places = zip(all_lines, np.split(places, np.cumsum(sizes)[:-1]), strict=True)
    placed_lines = [
        original._replace(at=at, names=names, theory=None, typical=None) for original, at in lines_with_places
    ]
    bands.write_key(
        ax, Painter(ax, *scales_of(all_lines[0], x, y), "none").bars(placed_lines, numbered=False)
    )
    if x is None and all(len(line.at) == 1 for line in all_lines):
        ax.set_xlabel("")
    if guess is not None:
        guess.bar_at(ax, places[-1] if at is None else at)


def heat(
    ax: Axes,
    sweep: Sweep,
    column: str | None = None,
    x: str | None = None,
    note: str | None = None,
    axis_labels: bool = True,
    norm: Normalize | None = None,
) -> None:
    """A column over two dims of a sweep as colours, with the number in each cell where there is room."""
    rows = series_of((sweep, column), x)
    x_scale, colour_scale = scales_of(rows[0], None, note)
    bands.write_key(
        ax, _heat.paint(ax, rows, x_scale, colour_scale, norm or _heat.colours(rows, colour_scale))
    )
    _heat.colour_bar([ax], colour_scale)
    # The caller can omit the labels if the rows and columns have self-explanatory names.
    if not axis_labels:
        ax.set(xlabel="", ylabel="")


def distribution(
    ax: Axes,
    data: Histograms,
    x: str | None = None,
    tail: bool = False,
    guess: Guess | None = None,
    at: float | None = None,
) -> None:
    """Draw the cumulative distribution of each result, or with `tail` the fraction above each value.

    `data` maps a name to a run or sweep (its first histogram) or `(result, metric)`.
    """
    rows = data if isinstance(data, Mapping) else {"": data}
    field = Field()
    plotted_x: list[float] = []
    for k, (name, value) in enumerate(rows.items()):
        parts: Any = (*value, None)[:2] if isinstance(value, (tuple, list)) else (value, None)
        result, metric = parts
        fields = [candidate for candidate in result.model.metrics if candidate.type == "histogram"]
        field = next((candidate for candidate in fields if metric in (None, candidate.name)), Field())
        if not field:
            raise ValueError(f"{result.model.name} has no histogram {metric or ''}".rstrip())
        edges, counts = result.histogram(field.name)
        share = np.cumsum(counts) / max(float(np.sum(counts)), 1.0)
        right = np.asarray(edges[1:], float) * units.field_factor(field)
        panel_values.note_shares(ax, str(name), right, share, Scale(x or units.axis_label(field)))
        look = style.look(k, len(rows))
        fractions = 1 - share if tail else share
        is_drawn = (fractions > 0) & (share > 1e-3)
        plotted_x.extend(right[is_drawn])
        ax.plot(right[is_drawn], 100 * fractions[is_drawn], color=look.colour, linewidth=2.2, zorder=4)
        codes = warned.format_marks(warning_marks.compute_marks(result).ravel()[:1])
        warning = f"warning: {codes[0]}" if codes else ""
        words = "\n".join(filter(None, (str(name), _describe_failures(result, field.name), warning)))
        labels.note(
            ax,
            *_label_position(right[is_drawn], 100 * fractions[is_drawn]),
            words,
            look.colour,
            weight="bold",
        )
    ax.set_xscale("log")
    style.plain_log(ax.xaxis, plotted_x)
    if tail:
        ax.set_yscale("log")
        style.plain_log(ax.yaxis, [0.001, 100.0])
    ax.set_xlabel(x or units.axis_label(field))
    ax.set_ylabel(f"{'Above' if tail else 'At most'} this value (%)")
    if guess is not None:
        guess.span(ax, 50.0)


def _describe_failures(result: Run | Sweep, metric: str) -> str:
    """Describe the failed requests that the histogram of a run, or of a sweep's first point, leaves out."""
    shares = omitted.failed_share(result, metric)
    return (
        ""
        if shares is None or not shares.flat[0] >= LOSSY
        else omitted.phrase(result.model, metric, shares.flat[0])
    )


def _label_position(x: np.ndarray, y: np.ndarray) -> tuple[float, float]:
    """Return the position for a line's label: the point nearest to half its height."""
    k = int(np.argmin(np.abs(y - 0.5 * (y.max() + y.min()))))
    return float(x[k]), float(y[k])


def change(ax: Axes, before: Mapping[str, object], after: Mapping[str, object], y: str | None = None) -> None:
    """Before and after for each name: two dots with intervals, joined by an arrow."""
    first, second = series_of(before), series_of(after)
    if [named_line.name for named_line in first] != [named_line.name for named_line in second]:
        raise ValueError("before and after must have the same names")
    intervals = []
    marks_drawn = []
    for k, (old, new) in enumerate(zip(first, second, strict=True)):
        for line, colour in ((old, style.QUIET), (new, style.COLOURS[0])):
            ax.plot(line.mean[:1], [k], "o", color=colour, markersize=8, zorder=4)
            if line.failed is not None and line.failed[0] >= LOSSY and np.isfinite(line.mean[0]):
                labels.note(
                    ax, line.mean[0], k, f"{omitted.percent(line.failed[0])} of the {line.failure}", HARM
                )
            if line.warned is not None:
                marks_drawn.append(
                    warning_marks.draw(ax, line.mean[:1], np.array([k]), line.warned[:1], colour)
                )
            agree = None if line.agree is None else line.agree[:1]
            mean, low, high = line.mean[:1], line.low[:1], line.high[:1]
            intervals.append(bands.Intervals(np.array([k]), mean, low, high, colour, agree=agree))
        arrow = {"arrowstyle": "->", "color": style.QUIET}
        ax.annotate("", (new.mean[0], k), (old.mean[0], k), arrowprops=arrow, zorder=3)
    words = bands.finish(ax, bands.draw(ax, intervals, across=True), across=True)
    bands.write_key(ax, [*words, *remarks(first), *warning_marks.make_key(*marks_drawn)])
    labels.note(ax, float(first[0].mean[0]), 0, "before", style.QUIET)
    labels.note(ax, float(second[0].mean[0]), 0, "after", style.COLOURS[0])
    ax.set_yticks(range(len(first)), [named_line.name for named_line in first])
    ax.set_ylim(len(first) - 0.4, -0.6)
    scale = scales_of(first[0], None, y)[1]._replace(log=False, from_zero=False)
    panel_values.note(ax, [*second, *first], Scale(""), scale, upright=False)
    scales.fit_values(ax.xaxis, scale, first[0].mean)
