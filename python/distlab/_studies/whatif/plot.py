"""Pictures of a what-if: the relative change of every metric, and the tails side by side."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, overload

import numpy as np

from distlab._base import style, units, verbatim
from distlab._base.aliases import Axes
from distlab._plots import bands

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._studies.whatif.assertion import Answer
    from distlab._studies.whatif.study import WhatIf

CHANGES_MAX = 60
TAIL_LEAST = 1e-4


@overload
def plot_change(result: WhatIf, ax: None = None) -> Picture: ...
@overload
def plot_change(result: WhatIf, ax: Axes) -> Axes: ...
def plot_change(result: WhatIf, ax: Axes | None = None) -> Picture | Axes:
    """A forest plot: variant / base of every metric, in per cent, with its interval."""
    style.require()
    if not result.labels:
        raise ValueError("there is no variant to compare with the base")
    names, labels = result.metrics, result.labels
    points = [
        (i, k, tuple(100 * (v - 1) for v in result.ratio(name, label)))
        for i, name in enumerate(names)
        for k, label in enumerate(labels)
    ]
    points = [p for p in points if math.isfinite(p[2][0])][:CHANGES_MAX]
    figure, ax = style.canvas(ax, (style.SIZE[0], max(2.2, 1.3 + len(names) * (0.16 + 0.2 * len(labels)))))
    ax.axvline(0, color=style.INK, linewidth=1.2, linestyle=(0, (4, 2.5)), zorder=1)
    spreads = []
    for k, label in enumerate(labels):
        look, mine = style.look(k, len(labels)), [p for p in points if p[1] == k]
        at = [-i - (k - (len(labels) - 1) / 2) * 0.8 / max(len(labels), 2) for i, _, _ in mine]
        change, low, high = np.array([three for _, _, three in mine]).reshape(-1, 3).T
        ax.plot(
            change,
            at,
            linestyle="none",
            marker=look.marker,
            color=look.colour,
            markersize=6,
            zorder=3,
            label=verbatim.label(label if len(label) <= 44 else label[:43] + "…"),
        )
        spreads.append(bands.Intervals(np.array(at), change, low, high, look.colour))
    special = bands.finish(ax, bands.draw(ax, spreads, [0], across=True), across=True)
    ax.set_yticks([-i for i in range(len(names))], [result.title(n) for n in names])
    ax.set_ylim(-len(names) + 0.4, 0.6)
    ax.grid(False, axis="y")
    style.plain_ticks(ax.xaxis)
    ax.set_xlabel("Change from the base (%)")
    style.legend(ax)
    level = units.number(100 * result.confidence)
    note = "exact, no interval" if result.model.exact else f"bars: {level} % interval of the paired ratio"
    note = " · ".join([note, *special])
    return style.finish(figure, ax, note, f"{result.model.name}: relative change of each metric")


def tail_metric(result: WhatIf) -> str | None:
    """The first histogram with values in it; None where the model has none."""
    if result.model.exact:
        return None
    for metric in result.model.metrics:
        if metric.type == "histogram" and result.sweep.histogram(metric.name)[1].sum() > 0:
            return metric.name
    return None


@overload
def plot_tail(result: WhatIf, ax: None = None) -> Picture: ...
@overload
def plot_tail(result: WhatIf, ax: Axes) -> Axes: ...
def plot_tail(result: WhatIf, ax: Axes | None = None) -> Picture | Axes:
    """The complementary CDF of the base and of each variant, with the limits of asserts."""
    style.require()
    name = tail_metric(result)
    if name is None:
        raise ValueError(f"{result.model.name} has no histogram to draw")
    field = next(m for m in result.model.metrics if m.name == name)
    scale, unit = units.field_factor(field), units.field_unit(field)
    figure, ax = style.canvas(ax)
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
        text = label if len(label) <= 44 else label[:43] + "…"
        text = verbatim.label(text)
        ax.plot(x[kept], above[kept], color=look.colour, linestyle=look.line, linewidth=1.9, label=text)
    for limit in dict.fromkeys(v.limit for v in result.verdicts if _asks(v, name)):
        ax.axvline(limit * scale, color=style.QUIET, linewidth=1.2, linestyle=":")
        text = f"limit {units.joined(units.number(limit * scale), unit)}"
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
    ax.set_yscale("log")
    ax.set_ylim(TAIL_LEAST, 1.0)
    style.plain_log(ax.yaxis, [TAIL_LEAST, 1.0])
    if 0 < low < high / 8:
        ax.set_xscale("log")
        ax.set_xlim(low, high * 1.15)
        style.plain_log(ax.xaxis, [low, high])
    else:
        ax.set_xlim(0, high * 1.05)
        style.plain_ticks(ax.xaxis)
    ax.set_xlabel(units.axis_label(field))
    ax.set_ylabel(f"Share with a larger {units.words(name)}")
    style.legend(ax)
    note = f"{result.model.name} · all repetitions of each variant together"
    return style.finish(figure, ax, note, f"{result.model.name}: tail of {units.words(name)}")


def _asks(verdict: Answer, metric: str) -> bool:
    return verdict.what == "value" and verdict.column.startswith(metric + "_")
