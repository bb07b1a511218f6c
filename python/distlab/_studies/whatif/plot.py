"""Pictures of a what-if: the relative change of every metric, and the tails side by side."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, overload

import numpy as np

from distlab._base import style, units, verbatim
from distlab._base.aliases import Axes
from distlab._base.checks import truncate
from distlab._outputs import omitted
from distlab._plots import scales
from distlab._plots.painter import LOSSY, Painter
from distlab._plots.scales import Scale
from distlab._plots.series import Series
from distlab._studies import drawing
from distlab._studies.whatif import failed

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._studies.whatif.assertion import Answer
    from distlab._studies.whatif.study import WhatIf

CHANGES_MAX = 60
LINEAR, LINEAR_MAX = 100, 1000  # per cent; beyond the second, the axis is linear only up to the first
TAIL_LEAST = 1e-4


@overload
def plot_change(result: WhatIf, ax: None = None, *, slide: bool = False) -> Picture: ...
@overload
def plot_change(result: WhatIf, ax: Axes, *, slide: bool = False) -> Axes: ...
def plot_change(result: WhatIf, ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
    """A bar for the relative change of every metric, in per cent, with its interval."""
    if not result.labels:
        raise ValueError("there is no variant to compare with the base")
    labels, found = result.labels, []
    names = result.metrics[: max(1, CHANGES_MAX // len(labels))]
    at, titles = np.arange(len(names), dtype=float), [result.title(name) for name in names]
    latency = next((name for name in names if omitted.left_out(result.sweep.model, name)), None)
    for label in labels:
        change, low, high = 100 * (
            np.array([result.ratio(name, label) for name in names]).reshape(-1, 3).T - 1
        )
        found.append(Series(_name(result, latency, label), at, change, low, high, names=titles))
    figure, ax = style.canvas(ax, (style.SIZE[0] + 1, 2.1 + len(names) * (0.14 + 0.2 * len(labels))))
    ax.axvline(0, color=style.INK, linewidth=1, zorder=3)
    ax.use_sticky_edges = False
    ax.margins(x=0.12)  # for the numbers
    scale, sizes = Scale("Change from the base (%)"), np.abs([one.mean for one in found])
    largest = sizes[np.isfinite(sizes)].max(initial=0)
    if figure is not None and largest > LINEAR_MAX:
        ax.set_xscale("symlog", linthresh=LINEAR)
        scale = Scale(f"{scale.label}, logarithmic beyond {LINEAR}")
    special = Painter(ax, Scale(""), scale, "legend", lying=True).bars(found)
    level = units.number(100 * result.confidence)
    how = "exact, no interval" if result.model.exact else f"whiskers: {level} % interval of the paired ratio"
    notes = [result.model.name, how, *special]
    if any(np.isnan(one.mean).any() for one in found):
        notes.append("–: the base is 0, or a value is missing")
    if len(names) < len(result.metrics):
        notes.append(f"the first {len(names)} of {len(result.metrics)} metrics")
    if (base := _name(result, latency, "base")) != "base":
        notes.append(base)
    caption = f"{result.model.name}: relative change of each metric"
    return style.finish(
        figure, ax, " · ".join(notes), caption, "Change of each metric from the base", slide=slide
    )


def _name(result: WhatIf, column: str | None, label: str) -> str:
    """A variant in a legend, with the share of its requests that the column leaves out."""
    text = truncate(label, 44)
    if column and (share := failed.share(result, column, label)) >= LOSSY:
        text += f" ({omitted.phrase(result.sweep.model, column, share)}; times leave them out)"
    return text


def tail_metric(result: WhatIf) -> str | None:
    """The first histogram with values in it; None where the model has none."""
    if result.model.exact:
        return None
    for metric in result.model.metrics:
        if metric.type == "histogram" and result.sweep.histogram(metric.name)[1].sum() > 0:
            return metric.name
    return None


@overload
def plot_tail(result: WhatIf, ax: None = None, *, slide: bool = False) -> Picture: ...
@overload
def plot_tail(result: WhatIf, ax: Axes, *, slide: bool = False) -> Axes: ...
def plot_tail(result: WhatIf, ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
    """The complementary CDF of the base and of each variant, with the limits of asserts."""
    name = tail_metric(result)
    if name is None:
        raise ValueError(f"{result.model.name} has no histogram to draw")
    field = next(m for m in result.model.metrics if m.name == name)
    along = drawing.setting_scale(field)
    scale = along.factor
    figure, ax = style.canvas(ax, (style.SIZE[0], style.SIZE[1] + 0.4))
    labels, low, high = ["base", *result.labels], math.inf, 0.0
    for k, label in enumerate(labels):
        edges, counts = result.sweep.histogram(name, k)
        above = 1 - np.cumsum(counts) / counts.sum()
        x = np.asarray(edges[1:], float) * scale
        kept = above >= TAIL_LEAST
        inside = x[kept & (above < 0.9) & (x > 0)]
        if inside.size:
            low, high = min(low, float(inside[0])), max(high, float(inside[-1]))
        look = style.look(k - 1, len(labels) - 1) if k else style.Look(style.INK, (0, (5, 2)), "")
        text = verbatim.label(_name(result, f"{name}_mean", label))
        ax.plot(x[kept], above[kept], color=look.colour, linestyle=look.line, linewidth=1.9, label=text)
    for limit in dict.fromkeys(v.limit for v in result.verdicts if _asks(v, name)):
        ax.axvline(limit * scale, color=style.QUIET, linewidth=1.2, linestyle=":")
        text = f"limit {units.value_text(limit, units.in_percent(field))}"
        ax.annotate(
            text,
            (limit * scale, 0.02),
            xycoords=("data", "axes fraction"),
            xytext=(-4, 0),
            rotation=90,
            textcoords="offset points",
            ha="right",
            va="bottom",
            fontsize=9,
            color=style.QUIET,
        )
        high = max(high, limit * scale)
    for share, text in ((0.1, "p90"), (0.01, "p99"), (0.001, "p99.9")):
        ax.annotate(
            text,
            (1.0, share),
            xycoords=("axes fraction", "data"),
            xytext=(4, 0),
            fontsize=9,
            textcoords="offset points",
            va="center",
            color=style.QUIET,
            annotation_clip=False,
        )
    scales.fit_values(
        ax.yaxis, Scale("Share above this value (%)", True, percent=True), np.array([TAIL_LEAST, 1])
    )
    log = 0 < low < high / 8
    scales.fit_values(ax.xaxis, along._replace(log=log), np.array([low, high]))
    ax.set(xlim=(low, high * 1.15) if log else (0, high * 1.05), ylim=(TAIL_LEAST, 1.0))
    style.legend(ax)
    note = f"{result.model.name} · all repetitions of each variant together"
    what = units.field_title(field)
    caption = f"{result.model.name}: tail of {units.in_sentence(what)}"
    return style.finish(figure, ax, note, caption, f"{what}: tail of the distribution", slide=slide)


def _asks(verdict: Answer, metric: str) -> bool:
    return verdict.what == "value" and verdict.column.startswith(metric + "_")
