"""Pictures that compare: several results in one plot, each with its name beside it instead of in a legend.

`data` maps a name to what is drawn under it: a sweep (its main column), `(sweep, column)`, or
`(sweep, column, function)` where the numbers shown are a function of the column. A sweep of two dims alone
gives one line for each value of the second. Numbers of your own are `(x, y)` or `(x, y, half_width)`, in the
units that the axes name; where an interval is not symmetric, `half_width` has two rows, below and above.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np
from numpy.typing import ArrayLike

from distlab._base import labels, style, units
from distlab._base.aliases import Axes, FloatArray
from distlab._base.checks import warn
from distlab._base.descriptors import Column, Field
from distlab._outputs import limits
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import bands
from distlab._plots import real as _real
from distlab._plots.marks import Faults, mark_faults
from distlab._plots.plan import Plan, drawn_stats, make_lines, make_plan

if TYPE_CHECKING:
    from matplotlib.typing import ColorType

    from distlab._base.style import Picture
    from distlab.lesson._predict import Guess


LOG_SPREAD = 100.0  # largest over smallest value that asks for a logarithmic axis
FEW_POINTS = 12  # up to here intervals are bars, above a band
TIME_UNITS = {"ns", "µs", "ms", "s", "min", "h"}
MARKED = 60  # up to here each point of a line has a marker


Change = Callable[[FloatArray], ArrayLike]  # converts the values of a column
Line = Sweep | Sequence[object]  # a sweep, (sweep, column[, Change]) or (x, y[, half width])
Lines = Line | Mapping[Any, object]  # or a Line by name; a dict of mixed forms is inferred as one of objects
Histograms = Run | Sweep | Sequence[object] | Mapping[Any, object]


class Series(NamedTuple):
    """One named line in display units."""

    name: str
    at: np.ndarray
    mean: np.ndarray
    low: np.ndarray
    high: np.ndarray
    theory: np.ndarray | None
    plan: Plan
    agree: np.ndarray | None = None  # where all runs have the same value
    typical: np.ndarray | None = None  # as of a `Line`
    remark: str = ""  # for a maximum: what it is

    def intervals(self, colour: ColorType, band: bool = False, marker: str = "o") -> bands.Intervals:
        """Its intervals, to be drawn."""
        return bands.Intervals(self.at, self.mean, self.low, self.high, colour, band, self.agree, marker)


def _own(name: str, parts: tuple[ArrayLike, ...]) -> Series:
    """Numbers that are no result of a sweep."""
    x, y, half = (np.asarray(part, dtype=float) for part in (*parts, 0.0)[:3])
    y, (below, above) = np.broadcast_to(y, x.shape), np.broadcast_to(half, (2, *x.shape))
    logx = False
    if x.size > 2 and x.min() > 0 and x.max() > 8 * x.min():
        ratios = np.diff(np.log(x))
        logx = bool(np.allclose(ratios, ratios[0], rtol=0.35))
    ticks = [units.number(float(v)) for v in x]
    plan = Plan("x", Field(name="x"), None, {}, [Column(name="y")], x, True, ticks, [], logx, [])
    no_hit = (y == 0) & (above > 0) & ~(y < 0).any()  # its interval is a bound, as that of a sweep
    return Series(name, x, y, np.where(no_hit, 0.0, y - below), y + above, None, plan, no_hit)


def _split(value: object) -> tuple[Sweep, str | None, Change | None]:
    parts: tuple[Any, ...] = tuple(value) if isinstance(value, (tuple, list)) else (value,)
    if not 1 <= len(parts) <= 3 or not hasattr(parts[0], "stats"):
        raise TypeError(f"expected a sweep, (sweep, column) or (sweep, column, function), got {value!r:.60}")
    column, change = (*parts[1:], None, None)[:2]
    return parts[0], column, change


def _changed(values: np.ndarray, change: Change | None, scale: float) -> np.ndarray:
    """Values in display units after the caller's function, which must also take an infinite limit."""
    if change is None:
        return values
    with np.errstate(divide="ignore", invalid="ignore", over="ignore"):
        return np.asarray(change(values / scale), float) * scale


def remark_of(sweep: Sweep, column: Column) -> str:
    """What a plot without a footnote says of a maximum or minimum."""
    return limits.extreme_words(column, sweep.reps) if limits.is_extreme(sweep, column) else ""


def _point(name: str, sweep: Sweep, column: str | None, change: Change | None) -> Series:
    """A sweep of a single point."""
    field = sweep.column(column or sweep.model.main_column)
    (*parts, agree), scale = np.atleast_1d(*drawn_stats(sweep, field)), units.field_factor(field)
    mean, *ends = (_changed(part * scale, change, scale) for part in parts)
    plan = Plan("", Field(name=""), None, {}, [field], np.zeros(1), False, [name], [], False, [])
    low, high = np.minimum(*ends), np.maximum(*ends)
    return Series(name, np.zeros(1), mean, low, high, None, plan, agree, None, remark_of(sweep, field))


def _hue_name(plan: Plan, k: int) -> str:
    """The name of one line of a sweep: "servers 4", "jitter: full", or only "LRU" for a policy."""
    value = plan.hues[k]
    if not all(one[:1].isalpha() for one in plan.hues):
        return units.words(f"{plan.hue} {value}")
    speaks_for_itself = plan.hue in ("policy", "algorithm", "protocol") and value != "none"
    return units.words(value) if speaks_for_itself else f"{units.words(str(plan.hue))}: {units.words(value)}"


def series_of(data: Lines, x: str | None = None) -> list[Series]:
    """Every line of `data`, in its order."""
    out: list[Series] = []
    for name, value in (data if isinstance(data, Mapping) else {"": data}).items():
        if isinstance(value, Series):
            out.append(value)
            continue
        if isinstance(value, tuple) and len(value) in (2, 3) and np.ndim(value[0]) == 1:
            out.append(_own(str(name), value))
            continue
        sweep, column, change = _split(value)
        if not sweep.dims:
            out.append(_point(str(name), sweep, column, change))
            continue
        plan = make_plan(sweep, x, column or sweep.main_column, None, None)
        scale, remark = units.field_factor(plan.columns[0]), remark_of(sweep, plan.columns[0])
        for line in make_lines(sweep, plan, True):
            mean, *ends = (_changed(part, change, scale) for part in (line.mean, line.low, line.high))
            extras = (line.theory, line.typical)
            theory, typical = (None if part is None else _changed(part, change, scale) for part in extras)
            if theory is None or np.isfinite(theory).sum() < 2:
                theory = typical = None
            label = ", ".join(filter(None, (str(name), _hue_name(plan, line.hue) if plan.hues else "")))
            low, high = np.minimum(*ends), np.maximum(*ends)
            out.append(Series(label, plan.at, mean, low, high, theory, plan, line.agree, typical, remark))
    if not out:
        raise ValueError("there is nothing to draw: data is empty")
    return out


def _axis_names(ax: Axes, found: list[Series], x: str | None, y: str | None) -> None:
    plan = found[0].plan
    said, drawn = (x or "").rpartition("(")[2].rstrip(")"), units.field_unit(plan.field)
    if plan.numeric and said != drawn and {said, drawn} <= TIME_UNITS:
        warn(f"x = {x!r}, but the axis is in {drawn}; dl.axis(..., unit='s', display={said!r}) changes that")
    ax.set_xlabel(x or units.axis_label(plan.field))
    ax.set_ylabel(y or units.column_label(plan.columns[0]))


def _remarks(found: list[Series]) -> list[str]:
    """What the maxima are; with their names if there are other lines too."""
    mixed = len({s.remark for s in found}) > 1
    return [f"{s.name}: {s.remark}" if mixed else s.remark for s in found if s.remark]


def draw_intervals(
    ax: Axes, found: list[Series], spreads: list[bands.Intervals], logy: bool | None, more: ArrayLike = ()
) -> None:
    """Draw the intervals, fit the y axis to them and to `more` values, and explain what is unusual."""
    formulas = [s.theory for s in found if s.theory is not None]
    values = np.concatenate([more, *(s.mean for s in found), *formulas])
    drawn = bands.draw(ax, spreads, values)
    _scale_y(ax, np.concatenate([values, *(one.line.high for one in drawn)]), logy)
    bands.write_key(ax, [*bands.finish(ax, drawn), *_remarks(found)])


def _scale_y(ax: Axes, values: np.ndarray, logy: bool | None) -> None:
    values = values[np.isfinite(values)]
    if logy is None:
        logy = bool(values.size and values.min() > 0 and values.max() > LOG_SPREAD * values.min())
    if logy and values.size and values.max() > 0:
        ax.set_yscale("log")
        style.plain_log(ax.yaxis, values[values > 0])
        return
    style.plain_ticks(ax.yaxis)
    if values.size and values.min() >= 0:
        top = float(values.max()) or 1.0
        ax.set_ylim(-0.02 * top, 1.08 * top)


def _scale_x(ax: Axes, plan: Plan) -> None:
    if plan.logx:
        ax.set_xscale("log")
        style.plain_log(ax.xaxis, plan.at)
    elif plan.numeric:
        style.plain_ticks(ax.xaxis)
        if 0 < len(plan.ticks) <= 8:
            ax.set_xticks(plan.at, plan.ticks)
    else:
        ax.set_xticks(plan.at, plan.ticks)
        ax.set_xlim(-0.4, len(plan.at) - 0.6)


def _shared_x(found: list[Series]) -> Plan:
    """The axis of all lines. The x values of one line are its ticks only if no line has others."""
    plan = found[0].plan
    if not plan.numeric or all(np.isin(one.at, plan.at).all() for one in found):
        return plan
    at = np.unique(np.concatenate([one.at for one in found]))
    at = at[np.isfinite(at)]
    return plan._replace(at=at, ticks=[], logx=plan.logx and bool(at[0] > 0))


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
    """Lines with intervals and closed forms; `guess` is drawn where the curve is read, at `at`.

    `faults` marks those of a run on a time axis, or `{name: (begin, end)}`. `real` draws the measurements
    from `dl.measurements` that belong to the first sweep.
    """
    found = series_of(data, along)
    if logx is not None:
        found = [one._replace(plan=one.plan._replace(logx=logx and one.plan.numeric)) for one in found]
    spreads = []
    for k, one in enumerate(found):
        look = style.look(k, len(found))
        known = np.isfinite(one.mean)
        joined = "-" if one.plan.numeric else "none"
        ax.plot(  # a line has a gap where a value is not known
            one.at,
            one.mean,
            color=look.colour,
            linestyle=joined,
            marker=look.marker if len(one.at) <= MARKED or not one.plan.numeric else "",
            linewidth=2.2,
            markersize=5.5,
            markeredgecolor="white",
            markeredgewidth=0.6,
            zorder=4,
        )
        spreads.append(one.intervals(look.colour, len(one.at) > FEW_POINTS and one.plan.numeric, look.marker))
        if one.typical is not None:
            ax.plot(one.at, one.typical, color=look.colour, alpha=0.35, linewidth=4, zorder=3)
        if one.theory is not None:
            ax.plot(one.at, one.theory, color=style.INK, linestyle=(0, (4, 2.5)), linewidth=1.2, zorder=5)
        last = one.mean[known]
        if one.name and last.size:
            labels.end(ax, float(last[-1]), one.name, look.colour)
    _name_closed_forms(ax, found)
    draw_intervals(ax, found, spreads, logy, () if real is None else _draw_real(ax, data, found, real))
    _scale_x(ax, _shared_x(found))
    _axis_names(ax, found, x, y)
    if faults is not None:
        mark_faults(ax, faults)
    if guess is not None:
        guess.bar_at(ax, found[0].at[-1] if at is None else at)


def _name_closed_forms(ax: Axes, found: list[Series]) -> None:
    """One label for the dashed lines. If only one of several lines has a closed form, it says which."""
    formulas = [(one.name, one.theory) for one in found if one.theory is not None]
    if not formulas:
        return
    name, values = formulas[0]
    whose = f" of\n{name}" if name and len(formulas) == 1 < len(found) else ""
    typical = [limits.typical_name(one.plan.columns[0]) for one in found if one.typical is not None]
    whose += f";\npale: {typical[0]}" if typical else ""
    labels.end(ax, float(values[np.isfinite(values)][-1]), f"closed form (dashed){whose}", style.INK)


def _draw_real(ax: Axes, data: Lines, found: list[Series], real: Sequence[_real.Measured]) -> np.ndarray:
    """Measurements as diamonds in the colours of their lines; returns them, for the limits of the axis."""
    sweep, _, change = _split(next(iter(data.values())) if isinstance(data, Mapping) else data)
    plan = found[0].plan
    points = _real.points(sweep, plan, real)
    values = np.array([[point.row.real, *point.row.interval] for point in points]).T
    values = np.asarray(values if change is None else change(values)) * units.field_factor(plan.columns[0])
    note = _real.draw(ax, plan, points, [style.look(p.hue, len(found)).colour for p in points], values.T)
    ax.set_title(f"{ax.lines[-1].get_label()}\n{note}", loc="left", fontsize=9, color=style.INK)
    return np.ravel(values[[0, 2]])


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
    """Every repetition as a dot, with one standard deviation around the mean.

    `relative` shows them in per cent of the closed form.
    """
    ((_, value),) = data.items() if isinstance(data, Mapping) else (("", data),)
    sweep, column, _ = _split(value)
    plan = make_plan(sweep, None, column or sweep.main_column, None, None)
    name, scale = plan.columns[0].name, units.field_factor(plan.columns[0])
    rows = np.asarray(sweep._singles(name), dtype=float).reshape(len(plan.at), -1) * scale
    truth = sweep.theory(name)
    known = None if truth is None else np.asarray(truth, dtype=float).reshape(-1) * scale
    if relative:
        if known is None or not np.isfinite(known).all():
            why = max(sweep.why_no_theory(name).flat)
            raise ValueError(f"{name} has no closed form at every point to be relative to. {why}".strip())
        rows, known = 100 * rows / known[:, None], np.full(known.shape, 100.0)
    step = 0.012 * float(np.ptp(plan.at)) or 0.1
    for place, row in zip(plan.at, rows[:, :shown], strict=True):
        spread = place + np.linspace(-step, step, row.size)
        ax.plot(spread, row, ".", color=style.COLOURS[0], alpha=0.45, markersize=5, zorder=3)
    middle, width = rows.mean(axis=1), rows.std(axis=1, ddof=1)
    for sign in (-1, 1):
        ax.plot(plan.at, middle + sign * width, color=style.COLOURS[1], linewidth=2, zorder=4)
    labels.end(ax, float(middle[-1] + width[-1]), "± 1 standard deviation", style.COLOURS[1])
    if known is not None:
        ax.plot(plan.at, known, color=style.INK, linewidth=1.3, zorder=4)
        labels.end(ax, float(known[-1]), "true mean", style.INK)
    labels.note(ax, float(plan.at[0]), float(rows[0, :shown].max()), "a dot is one run", style.COLOURS[0])
    _scale_x(ax, plan)
    style.plain_ticks(ax.yaxis)
    ax.set_xlabel(x or units.axis_label(plan.field))
    ax.set_ylabel(
        y
        or (
            f"{units.column_title(plan.columns[0])} (% of the closed form)"
            if relative
            else units.column_label(plan.columns[0])
        )
    )
    if guess is not None:
        guess.bar_at(ax, plan.at[-1] if at is None else at)


def bars(
    ax: Axes,
    data: Lines,
    x: str | None = None,
    y: str | None = None,
    guess: Guess | None = None,
    at: float | None = None,
) -> None:
    """One bar for each name, or for each value of a sweep's dim, with its interval."""
    found = series_of(data)
    names = [
        s.name if len(s.at) == 1 else ", ".join(filter(None, (s.name, s.plan.ticks[k])))
        for s in found
        for k in range(len(s.at))
    ]
    places, sizes = np.arange(len(names), dtype=float), [len(s.at) for s in found]
    colours = [style.look(j, len(found)).colour for j, size in enumerate(sizes) for _ in range(size)]
    heights = np.nan_to_num(np.concatenate([s.mean for s in found]))
    ax.bar(places, heights, width=0.62, color=colours, zorder=2)
    own = zip(found, np.split(places, np.cumsum(sizes)[:-1]), strict=True)
    draw_intervals(ax, found, [s._replace(at=at).intervals(style.INK) for s, at in own], False)
    ax.set_xticks(places, [_folded(n, len(names)) for n in names])
    ax.set_xlim(-0.6, len(names) - 0.4)
    ax.grid(False, axis="x")
    _axis_names(ax, found, x, y)
    if x is None and all(len(s.at) == 1 for s in found):
        ax.set_xlabel("")
    if guess is not None:
        guess.bar_at(ax, places[-1] if at is None else at)


def _folded(text: str, count: int) -> str:
    import textwrap

    return "\n".join(textwrap.wrap(text, max(9, 84 // count))) or " "


def heat(
    ax: Axes,
    sweep: Sweep,
    column: str | None = None,
    x: str | None = None,
    note: str | None = None,
    axis_labels: bool = True,
) -> None:
    """A column over two dims of a sweep as colours, with the number in each cell where there is room."""
    plan = make_plan(sweep, x, column or sweep.main_column, None, None)
    if not plan.hues:
        raise ValueError("a heat map needs a sweep over two parameters")
    grid = np.array([line.mean for line in make_lines(sweep, plan, False)])
    shown = np.ma.masked_invalid(grid)
    image = ax.imshow(shown, cmap="viridis", aspect="auto", origin="lower")
    ax.set_xticks(range(len(plan.ticks)), plan.ticks)
    ax.set_yticks(range(len(plan.hues)), plan.hues)
    ax.grid(False)
    bands.write_key(ax, list(filter(None, [remark_of(sweep, plan.columns[0])])))
    if axis_labels:  # rows and columns with names can do without
        ax.set_xlabel(units.axis_label(plan.field))
        ax.set_ylabel(units.axis_label(plan.hue_field))
    if grid.size <= 100:
        middle = float(shown.mean()) if shown.count() else 0.0
        for (row, place), value in np.ndenumerate(grid):
            if np.isfinite(value):
                ink = "white" if value < middle else style.INK
                ax.text(
                    place, row, units.number(float(value), 2), ha="center", va="center", color=ink, fontsize=9
                )
    ax.figure.colorbar(image, ax=ax, label=note or units.column_label(plan.columns[0]), pad=0.02)


def distribution(
    ax: Axes,
    data: Histograms,
    x: str | None = None,
    tail: bool = False,
    guess: Guess | None = None,
    at: float | None = None,
) -> None:
    """Shares of all values at most (or, with `tail`, above) each value: one line for each result.

    `data` maps a name to a run or sweep (its first histogram) or `(result, metric)`.
    """
    rows = data if isinstance(data, Mapping) else {"": data}
    field = Field()
    seen: list[float] = []
    for k, (name, value) in enumerate(rows.items()):
        parts: Any = (*value, None)[:2] if isinstance(value, (tuple, list)) else (value, None)
        result, metric = parts
        fields = [m for m in result.model.metrics if m.type == "histogram"]
        field = next((m for m in fields if metric in (None, m.name)), Field())
        if not field:
            raise ValueError(f"{result.model.name} has no histogram {metric or ''}".rstrip())
        edges, counts = result.histogram(field.name)
        share = np.cumsum(counts) / max(float(np.sum(counts)), 1.0)
        right = np.asarray(edges[1:], float) * units.field_factor(field)
        look = style.look(k, len(rows))
        shown = 1 - share if tail else share
        keep = (shown > 0) & (share > 1e-3)
        seen.extend(right[keep])
        ax.plot(right[keep], 100 * shown[keep], color=look.colour, linewidth=2.2, zorder=4)
        labels.note(ax, *_middle(right[keep], 100 * shown[keep]), str(name), look.colour, weight="bold")
    ax.set_xscale("log")
    style.plain_log(ax.xaxis, seen)
    if tail:
        ax.set_yscale("log")
        style.plain_log(ax.yaxis, [0.001, 100.0])
    ax.set_xlabel(x or units.axis_label(field))
    ax.set_ylabel(f"{'Above' if tail else 'At most'} this value (%)")
    if guess is not None:
        guess.span(ax, 50.0)


def _middle(x: np.ndarray, y: np.ndarray) -> tuple[float, float]:
    """The point of a line where its name may stand."""
    k = int(np.argmin(np.abs(y - 0.5 * (y.max() + y.min()))))
    return float(x[k]), float(y[k])


def change(ax: Axes, before: Mapping[str, object], after: Mapping[str, object], y: str | None = None) -> None:
    """Before and after for each name: two dots with intervals, joined by an arrow."""
    first, second = series_of(before), series_of(after)
    if [s.name for s in first] != [s.name for s in second]:
        raise ValueError("before and after must have the same names")
    spreads = []
    for k, (a, b) in enumerate(zip(first, second, strict=True)):
        for one, colour in ((a, style.QUIET), (b, style.COLOURS[0])):
            ax.plot(one.mean[:1], [k], "o", color=colour, markersize=8, zorder=4)
            agree = None if one.agree is None else one.agree[:1]
            mean, low, high = one.mean[:1], one.low[:1], one.high[:1]
            spreads.append(bands.Intervals(np.array([k]), mean, low, high, colour, agree=agree))
        arrow = {"arrowstyle": "->", "color": style.QUIET}
        ax.annotate("", (b.mean[0], k), (a.mean[0], k), arrowprops=arrow, zorder=3)
    words = bands.finish(ax, bands.draw(ax, spreads, across=True), across=True)
    bands.write_key(ax, [*words, *_remarks(first)])
    labels.note(ax, float(first[0].mean[0]), 0, "before", style.QUIET)
    labels.note(ax, float(second[0].mean[0]), 0, "after", style.COLOURS[0])
    ax.set_yticks(range(len(first)), [s.name for s in first])
    ax.set_ylim(len(first) - 0.4, -0.6)
    ax.set_xlabel(y or units.column_label(first[0].plan.columns[0]))


def pictured(
    paint: Callable[..., None],
    *data: object,
    ax: Axes | None = None,
    size: tuple[float, float] | None = None,
    **how: Any,
) -> Picture | Axes:
    """A picture made by one of the functions above; the axes themselves where the caller brought some."""
    figure, ax = style.canvas(ax, size or style.SIZE)
    paint(ax, *data, **how)
    return style.finish(figure, ax, "", getattr(paint, "__name__", "picture").replace("_", " "))
