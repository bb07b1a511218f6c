"""Plot how an estimate and its interval change with the number of repetitions."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import codes, style, units
from distlab._base.aliases import Axes
from distlab._base.intervals import Interval
from distlab._outputs import cells, limits, omitted
from distlab._plots import captions, scales, warning_marks
from distlab._plots.painter import Painter
from distlab._plots.plan import dim_field
from distlab._plots.scales import Scale
from distlab._plots.series import Series

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._outputs.results import Sweep


CONVERGENCE_POINTS = 120


def plot_convergence(
    sweep: Sweep,
    column: str | None = None,
    point: object = None,
    ax: Axes | None = None,
    *,
    slide: bool = False,
) -> Picture | Axes:
    """Plot the estimate of a column and its interval against the number of repetitions.

    `point` is an index, a tuple of indices or a dict of coordinates, by default the point with the widest
    interval relative to its mean.
    """
    about = sweep.column(column or sweep.main_column)
    name = about.name
    if sweep.model.exact or sweep.reps < 3:
        raise ValueError(
            f"{sweep.model.name}: this plot needs at least 3 repetitions, "
            f"{'but the model is exact' if sweep.model.exact else f'not {sweep.reps}'}"
        )
    codes.refuse_mean(about)
    place = _point(sweep, name, point)
    counts = np.unique(np.geomspace(2, sweep.reps, CONVERGENCE_POINTS).round().astype(int))
    what, is_extreme = units.column_title(about), limits.is_extreme(sweep, about)
    y = scales.scale_of(about, what)._replace(log=False, from_zero=False)
    grown = sweep._growing(name, place, counts.tolist())
    mean, low, high = (grown[:, :3] * y.factor).T
    low, high = (mean, mean) if is_extreme else (low, high)
    known = sweep.theory(name)
    expected = math.nan if known is None else float(known.flat[place]) * y.factor
    levels = {limits.theory_name(sweep, about): expected} if math.isfinite(expected) else {}
    figure, ax = style.canvas(ax)
    _clip_first(ax, mean, low, high, expected)
    brush = Painter(ax, Scale("Repetitions", log=sweep.reps >= 50), y, "legend", levels)
    special = brush.lines([Series("estimate", counts, mean, low, high, dots=False)])
    ax.set_xlim(counts[0], counts[-1])
    where = [captions.setting(dim, value, dim_field(sweep, dim)) for dim, value in sweep.point(place).items()]
    final = cells.text(Interval(*grown[-1].tolist()), units.in_percent(about), unit=True)
    band = [] if is_extreme else [f"band: {units.number(100 * sweep.confidence)} % interval"]
    special += limits.remarks(sweep, [name], [place])
    if (failed := omitted.failed_share(sweep, name)) is not None:
        special += filter(None, [omitted.sentence(sweep.model, name, failed.flat[place])])
    special += warning_marks.make_footnote(sweep.data.warnings_of_part([place]))
    note = " · ".join([sweep.model.name, *where, f"after {sweep.reps}: {final}", *band, *special])
    title = f"{what} against the number of repetitions"
    return style.finish(figure, ax, note, f"{sweep.model.name}: {title}", title, slide=slide)


def _point(sweep: Sweep, name: str, point: object) -> int:
    """The flat index of the wanted point, or of the one with the widest relative interval."""
    if point is not None:
        return sweep._point(point)
    s = sweep.stats(name, per_run=limits.is_extreme(sweep, sweep.column(name)))
    known = np.ravel(~np.isnan(s["high"]))
    if not known.any():
        raise ValueError(f"no point of this sweep has an interval for {name}")
    with np.errstate(divide="ignore", invalid="ignore"):
        width = np.ravel((s["high"] - s["low"]) / np.abs(s["mean"]))
    return int(np.argmax(np.where(np.isfinite(width), width, np.where(known, -1, -2))))


def _clip_first(ax: Axes, mean: np.ndarray, low: np.ndarray, high: np.ndarray, expected: float) -> None:
    """Fit the axis to the later intervals, because those of few repetitions are often very wide or open."""
    later, last = slice(min(2, len(low) - 1), None), slice(2 * len(low) // 3, None)
    ends = np.concatenate([mean[later], low[last], high[last], [expected]])
    ends = ends[np.isfinite(ends)] if np.isfinite(ends).any() else np.zeros(1)
    span = np.ptp(ends) or abs(ends[0]) or 1.0
    bottom = ends.min() - 0.4 * span
    ax.set_ylim(max(bottom, -0.03 * span) if np.nanmin(low) >= 0 else bottom, ends.max() + 0.4 * span)
