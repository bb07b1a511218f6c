"""Faults on a time axis."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import NamedTuple

from distlab._base import labels, units
from distlab._base.aliases import Axes
from distlab._outputs.run import Run

HARM = "#c2352d"
DRAWN_MAX = 200


class FaultSpan(NamedTuple):
    """A fault with its times; one that never ends has an infinite `end`."""

    name: str
    begin: float
    end: float


Faults = (
    Run | list[FaultSpan] | Mapping[str, float | tuple[float, float]]
)  # or by name, in the unit of the axis


def mark_faults(ax: Axes, faults: Faults) -> None:
    """Shade the time of each fault, and name each kind once. The axis has its label and its limits."""
    if isinstance(faults, Mapping):
        spans = [FaultSpan(name, *(at if isinstance(at, tuple) else (at, at))) for name, at in faults.items()]
    elif isinstance(faults, list):
        spans = faults
    else:
        scale = units.factor("s", ax.get_xlabel().rpartition("(")[2].rstrip(")"))
        spans = [FaultSpan(name, scale * begin, scale * end) for name, begin, end in faults._fault_spans()]
    (left, right), top = ax.get_xlim(), ax.get_ylim()[1]
    spans = [span for span in dict.fromkeys(spans) if span.end >= left and span.begin <= right]
    if len(spans) > DRAWN_MAX:
        labels.note(ax, left, top, f"{len(spans):,} faults, too many to mark", HARM)
        return
    named = set()
    for name, begin, end in spans:
        ax.axvline(begin, color=HARM, linewidth=1, linestyle=(0, (3, 2)), zorder=1)
        if math.isfinite(end) and end > begin:
            ax.axvspan(begin, end, color=HARM, alpha=0.09, linewidth=0, zorder=1)
        if name not in named:
            labels.note(ax, max(begin, left), top, name, HARM)
            named.add(name)
    ax.set_xlim(left, right)
