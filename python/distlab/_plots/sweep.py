"""The plot of a sweep: lines with confidence intervals, closed forms, and marks for infinite values."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab._base import style as _style
from distlab._base import units, verbatim
from distlab._base.aliases import Axes
from distlab._base.checks import warn
from distlab._outputs import limits, omitted
from distlab._plots import bands, idle, sampled
from distlab._plots import real as _real
from distlab._plots.plan import Line, Plan, in_fitting_units, make_lines, make_plan

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._outputs.results import Sweep


FEW_POINTS = 5  # up to this number of points, intervals are bars, otherwise a band
MANY_POINTS = 40  # above this number of points, they have no marker
LOG_SPREAD = 100.0  # above this ratio of largest to smallest value, the y axis is logarithmic
USEFUL_WORK = ("goodput", "throughput", "success_ratio", "availability")


@overload
def plot_sweep(
    sweep: Sweep,
    x: str | None = None,
    y: str | Sequence[str] | None = None,
    hue: str | None = None,
    ax: None = None,
    theory: bool = True,
    band: bool = True,
    logx: bool | None = None,
    logy: bool | None = None,
    real: Sequence[_real.Measured] | None = None,
) -> Picture: ...
@overload
def plot_sweep(
    sweep: Sweep,
    x: str | None = None,
    y: str | Sequence[str] | None = None,
    hue: str | None = None,
    ax: Axes = ...,
    theory: bool = True,
    band: bool = True,
    logx: bool | None = None,
    logy: bool | None = None,
    real: Sequence[_real.Measured] | None = None,
) -> Axes: ...
def plot_sweep(
    sweep: Sweep,
    x: str | None = None,
    y: str | Sequence[str] | None = None,
    hue: str | None = None,
    ax: Axes | None = None,
    theory: bool = True,
    band: bool = True,
    logx: bool | None = None,
    logy: bool | None = None,
    real: Sequence[_real.Measured] | None = None,
) -> Picture | Axes:
    """Plot columns of a sweep against one of its dimensions, with a colour for each value of a second one."""
    _style.require()
    if sampled.is_meant(sweep, x):
        if real is not None:
            raise ValueError("real needs a sweep along one parameter, not the points of a sample")
        return sampled.plot(sweep, x, y, hue, ax, logx, logy)
    plan = make_plan(sweep, x, y, hue, logx)
    if ax is None:  # the caller's axes may get several sweeps, which must agree in their units
        plan = in_fitting_units(sweep, plan)
    lines = make_lines(sweep, plan, theory)
    points = [] if real is None else _real.points(sweep, plan, real)
    stochastic = not sweep.model.exact
    figure, ax = _style.canvas(ax)
    count = max(len(plan.hues), 1)
    spreads = [_draw_line(ax, plan, line, count) for line in lines]
    formulas = np.ravel([line.theory for line in lines if line.theory is not None])
    from_zero = not (plan.choice and plan.choice.slight)
    drawn = bands.draw(ax, spreads if band and stochastic else [], formulas, from_zero=from_zero)
    infinite = _mark_infinite(ax, plan, lines, count)
    with_theory = _draw_theory(ax, plan, lines)
    colours = [_look(plan, p.hue, p.column).colour if len(lines) > 1 else _style.INK for p in points]
    measured = f" · {_real.draw(ax, plan, points, colours)}" if points else ""
    _scale(ax, plan, lines, logy)
    special = bands.finish(ax, drawn, agree=_agreement(sweep))
    _label(ax, plan, lines, with_theory, sweep.model.exact, bool(points))
    if plan.choice and plan.choice.idle:
        reason = idle.reason(sweep, plan.x)
        warn(f"{sweep.model.name}: {reason}" + idle.advice(sweep, " "))
        idle.write(ax, reason, sweep)
    if figure is not None:
        for marked in (
            line for line in ax.lines if line.get_marker() in _style.MARKERS and np.size(line.get_xdata())
        ):
            marked.set_clip_on(False)  # a marker on the edge is shown whole
            marked.set_in_layout(False)
    note = _note(sweep, plan, lines, any(one.has_width for one in drawn), special, infinite)
    return _style.finish(figure, ax, note + measured, _caption(sweep, plan))


def _shift(plan: Plan, line: Line, count: int) -> np.ndarray:
    """Positions along x; lines of categories are shifted so that they do not overlap."""
    if plan.numeric:
        return plan.at
    total = count * len(plan.columns)
    return plan.at + (line.hue + count * line.column - (total - 1) / 2) * min(0.14, 0.7 / total)


def _look(plan: Plan, hue: int, column: int) -> _style.Look:
    """The look of a line: colour and marker depend on the hue, and the line style on the column.

    Without hues, the colour depends on the column. With many points, line styles replace the markers.
    """
    many = len(plan.at) > MANY_POINTS
    if plan.hues:
        look = _style.look(hue, len(plan.hues))
        varied = column if len(plan.columns) > 1 else hue if many else 0
    else:
        look, varied = _style.look(column, len(plan.columns)), column if many else 0
    style = _style.LINES[varied % len(_style.LINES)] if varied else look.line
    joined = plan.numeric and len(plan.at) > 1
    return look._replace(line=style if joined else "none", marker="" if many else look.marker)


def _draw_line(ax: Axes, plan: Plan, line: Line, count: int) -> bands.Intervals:
    """Draw one line and return its intervals."""
    look = _look(plan, line.hue, line.column)
    at = _shift(plan, line, count)
    order = np.argsort(at)
    at, mean = at[order], np.where(np.isfinite(line.mean), line.mean, np.nan)[order]
    low, high = line.low[order], line.high[order]
    joined = plan.numeric and len(at) > 1
    ax.plot(
        at,
        mean,
        color=look.colour,
        linestyle=look.line,
        linewidth=1.7,
        zorder=3,
        marker=look.marker,
        markersize=5.2,
        markeredgecolor="white",
        markeredgewidth=0.6,
    )
    if line.typical is not None:
        ax.plot(at, line.typical[order], **_typical_look(look), zorder=3)
    as_band = joined and len(at) > FEW_POINTS
    return bands.Intervals(at, mean, low, high, look.colour, as_band, line.agree[order], look.marker)


def _typical_look(look: _style.Look) -> dict[str, Any]:
    """A pale line for the mean of the runs' maxima, which their closed form describes."""
    dots = "o" if look.line == "none" else ""
    return {"color": look.colour, "alpha": 0.35, "linewidth": 4, "linestyle": look.line, "marker": dots}


def _mark_infinite(ax: Axes, plan: Plan, lines: list[Line], count: int) -> int:
    """Mark infinite values with triangles at the upper edge and return their number."""
    found = 0
    for line in lines:
        endless = np.isposinf(line.mean)
        if endless.any():
            colour = _look(plan, line.hue, line.column).colour
            ax.plot(
                _shift(plan, line, count)[endless],
                np.full(endless.sum(), 0.975),
                marker="^",
                linestyle="none",
                markerfacecolor="none",
                markeredgecolor=colour,
                markersize=6.5,
                zorder=5,
                transform=ax.get_xaxis_transform(),
            )
            found += int(endless.sum())
    return found


def _draw_theory(ax: Axes, plan: Plan, lines: list[Line]) -> bool:
    """Draw closed forms as dark dashed lines on top, or as single dashes for categories."""
    drawn = False
    count = max(len(plan.hues), 1)
    for line in lines:
        if line.theory is None or not np.isfinite(line.theory).any():
            continue
        drawn = True
        values = np.where(np.isfinite(line.theory), line.theory, np.nan)
        at = _shift(plan, line, count)
        if plan.numeric and len(at) > 1:
            order = np.argsort(at)
            at, values = at[order], values[order]
            ax.plot(at, values, color=_style.INK, linestyle=(0, (4, 2.5)), linewidth=1.2, zorder=4)
            gap = np.isnan(np.concatenate([[np.nan], values, [np.nan]]))
            values = np.where(gap[:-2] & gap[2:], values, np.nan)  # a value between gaps has no line
        if np.isfinite(values).any():
            ax.plot(
                at,
                values,
                color=_style.INK,
                linestyle="none",
                marker="_",
                markersize=15,
                markeredgewidth=1.6,
                zorder=4,
            )
    return drawn


def _scale(ax: Axes, plan: Plan, lines: list[Line], logy: bool | None) -> None:
    """Set the scale and ticks of both axes."""
    values = np.concatenate(
        [np.ravel([line.mean, *([line.theory] if line.theory is not None else [])]) for line in lines]
    )
    values = values[np.isfinite(values)]
    positive = bool(values.size) and values.min() > 0
    if logy is None:
        logy = positive and values.max() > LOG_SPREAD * values.min() and not _collapses(plan, lines)
    if logy and positive and not plan.columns[0].choices:
        ax.set_yscale("log")
        _style.plain_log(ax.yaxis, values)
    elif plan.columns[0].choices:
        names = plan.columns[0].choices
        ax.set_yticks(range(len(names)), names)
        ax.set_ylim(-0.5, max(values.max(initial=0), 1) + 0.5)
    else:
        _style.plain_ticks(ax.yaxis)
        if values.size and values.min() >= 0 and not (plan.choice and plan.choice.slight):
            ax.set_ylim(bottom=0)
            if values.max() == 0:
                ax.set_ylim(top=1)
    if plan.logx:
        ax.set_xscale("log")
        if _are_good_ticks(plan.at):
            from matplotlib.ticker import NullLocator

            ax.set_xticks(plan.at, plan.ticks)
            ax.xaxis.set_minor_locator(NullLocator())
        else:
            _style.plain_log(ax.xaxis, plan.at)
    elif plan.numeric:
        _style.plain_ticks(ax.xaxis)
        if len(plan.at) <= 6 and np.all(plan.at == np.round(plan.at)) and np.ptp(plan.at) <= 4 * len(plan.at):
            ax.set_xticks(plan.at, plan.ticks)
    else:
        _name_categories(ax, plan)
        ax.set_xlim(-0.5, len(plan.at) - 0.5)
        ax.grid(False, axis="x")


def _collapses(plan: Plan, lines: list[Line]) -> bool:
    """Whether useful work spans decades because it falls to almost nothing, and not because x spans them.

    A logarithmic axis would give most of its room to the noise in what is left.
    """
    if not all(column.name.endswith(USEFUL_WORK) for column in plan.columns):
        return False
    means = (line.mean[np.argsort(plan.at)] for line in lines)
    return not plan.logx or any(np.any(mean < np.fmax.accumulate(mean) / 10) for mean in means)


def _are_good_ticks(at: np.ndarray) -> bool:
    """Whether the points of a logarithmic axis are few, round and far enough apart to be its ticks."""
    if len(at) > 9 or at.min() < 1e-4 or at.max() >= _style.PLAIN[1]:
        return False
    places = np.log(np.unique(at))
    short = all(math.isclose(float(f"{value:.4g}"), value) for value in at)
    return short and bool(np.all(np.diff(places) >= 0.06 * np.ptp(places)))


def _name_categories(ax: Axes, plan: Plan) -> None:
    """Label the categories, on several lines if necessary, or slanted if that is not enough."""
    import textwrap

    width = max(8, 80 // len(plan.ticks))
    folded = [
        "\n".join(textwrap.wrap(name.replace("(", " ("), width)).replace(" (", "(") for name in plan.ticks
    ]
    if max(len(line) for name in folded for line in name.split("\n")) <= width:
        ax.set_xticks(plan.at, folded)
    else:
        ax.set_xticks(plan.at, plan.ticks, rotation=25, ha="right")


def _label(ax: Axes, plan: Plan, lines: list[Line], with_theory: bool, exact: bool, with_real: bool) -> None:
    """Label the axes with units, and make a legend for the hues and columns."""
    columns, first = plan.columns, plan.columns[0]
    bases = [units.base_and_part(c)[0] for c in columns]
    same = len(set(bases)) == 1  # parts of a single metric
    ax.set_xlabel(units.axis_label(plan.field))
    if len(columns) == 1:
        ax.set_ylabel(units.column_label(first))
    else:
        shared = units.title(bases[0]) if same else units.quantity_name(first.unit)
        ax.set_ylabel(units.with_unit(shared, units.field_unit(first)))
    for i, name in enumerate(plan.hues):
        _entry(ax, _look(plan, i, 0), name)
    for k, column in enumerate(columns if len(columns) > 1 else ()):
        look = _look(plan, 0, k)
        if plan.hues:
            look = look._replace(colour=_style.QUIET, marker="" if look.line != "none" else look.marker)
        text = units.part_text(column) or units.words(column.name) if same else units.column_title(column)
        _entry(ax, look, text)
    if (with_theory or with_real) and not plan.hues and len(columns) == 1:
        name = "simulation" if lines[0].typical is None else f"{limits.EXTREME_WORDS[first.kind]} seen"
        _entry(ax, _look(plan, 0, 0), "model" if exact else name)
    for line in [line for line in lines if line.typical is not None][:1]:
        look = _look(plan, line.hue, line.column)
        ax.plot([], [], **_typical_look(look), label=limits.typical_name(columns[line.column]))
    if with_theory:
        joined = plan.numeric and len(plan.at) > 1
        look = _style.Look(_style.INK, (0, (4, 2.5)) if joined else "none", "" if joined else "_")
        _entry(ax, look, "closed form", 1.2, 15)
    if with_theory or with_real or plan.hues or len(columns) > 1:
        _style.legend(ax, units.axis_label(plan.hue_field) if plan.hues else None)


def _entry(ax: Axes, look: _style.Look, text: str, width: float = 1.7, size: float = 5.2) -> None:
    """Add an entry to the legend."""
    style: dict[str, Any] = {"color": look.colour, "linestyle": look.line, "linewidth": width}
    ax.plot([], [], **style, marker=look.marker, markersize=size, label=verbatim.label(text))


def _agreement(sweep: Sweep) -> str:
    share = omitted.percent(limits.other_runs(sweep.reps, sweep.confidence))
    return f"hollow: all {sweep.reps} runs agree, but up to {share} of further runs may differ"


def _note(sweep: Sweep, plan: Plan, lines: list[Line], drawn: bool, special: list[str], infinite: int) -> str:
    """The footnote: model, repetitions, meaning of the intervals, and missing points."""
    parts = [sweep.model.name, *plan.fixed]
    level = units.number(100 * float(sweep.confidence), 4)
    if sweep.model.exact:
        parts.append("exact, no interval")
    else:
        parts.append(f"{units.number(sweep.reps)} repetition{'s' if sweep.reps != 1 else ''}")
        shape = "band" if plan.numeric and len(plan.at) > FEW_POINTS else "bars"
        if drawn and sweep.reps > 1:
            parts.append(f"{shape}: {level} % interval over repetitions")
        elif drawn:
            parts.append(f"{shape}: {level} % interval from batch means")
        elif sweep.reps == 1:
            parts.append("no interval with a single repetition")
    seed = dict(sweep.provenance or {}).get("seed")
    if seed is not None and not sweep.model.exact:
        parts.append(f"seed {seed}")
    names = [column.name for column in plan.columns]
    why = limits.first_reason(sweep, names) if drawn and special else ""
    parts += [f"{special[0]} ({why})", *special[1:]] if why else special
    parts += limits.extreme_notes(sweep, plan.columns)
    if plan.choice and plan.choice.instead_of:
        same = np.ptp(sweep.mean(plan.choice.instead_of), axis=sweep.dims.index(plan.x)).max() == 0
        parts.append(f"{plan.x} does not {'' if same else 'clearly '}move {plan.choice.instead_of}")
    if infinite:
        parts.append(f"△ {infinite} infinite point{'s' if infinite != 1 else ''}")
    missing = sum(int(np.isnan(line.mean).sum()) for line in lines)
    parts += _gaps_in_theory(sweep, plan, lines)
    if missing:
        parts.append(f"{missing} point{'s' if missing != 1 else ''} without a value")
    failed = len(sweep.failures or ())
    if failed:
        parts.append(f"{failed} failed run{'s' if failed != 1 else ''} left out")
    return " · ".join(parts + omitted.remarks(sweep, names))


def _gaps_in_theory(sweep: Sweep, plan: Plan, lines: list[Line]) -> list[str]:
    """Why the dashed lines have gaps: the reason at the first point without a closed form."""
    gaps = [(line.column, np.isnan(line.theory)) for line in lines if line.theory is not None]
    names = [plan.columns[k].name for k, gap in gaps if gap.any()]
    if not names or all(gap.all() for _, gap in gaps):
        return []
    first = int(np.isnan(sweep.theory(names[0])).argmax())
    sentence = str(sweep._at([first]).why_no_theory(names[0])[0])
    return [sentence[0].lower() + sentence[1:-1]]


def _caption(sweep: Sweep, plan: Plan) -> str:
    """A description of the plot, for its repr and for screen readers."""
    what = ", ".join(units.column_title(c) for c in plan.columns)
    each = f", one line for each value of {units.words(plan.hue)}" if plan.hue else ""
    return f"{sweep.model.name}: {what} against {units.words(plan.x)}{each}"
