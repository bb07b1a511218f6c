"""Renumber the points in the warnings of compared sweeps, so that they refer to the comparison.

The *values* of a comparison are the points of the baseline, followed by those of each variant. Its
*differences* are the rows of its table, one for each value of a variant.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from distlab._base.aliases import Array
from distlab._base.notices import Notice
from distlab._outputs import warned

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep


def number_by_value(sweeps: Sequence[Sweep], order: Array) -> tuple[Notice, ...]:
    """Return the warnings with value indices as their points. `order[i]` is the sweep's point for value i."""
    if len(sweeps) == 1:
        return sweeps[0].data.warnings_of_part(order.tolist())
    values_by_notice: dict[Notice, list[int]] = {}
    for side, sweep in enumerate(sweeps):
        for notice in sweep.warnings:
            values = values_by_notice.setdefault(notice._replace(points=()), [])
            if warned.is_marked(notice):
                values += (side * sweep.points + point for point in notice.points or range(sweep.points))
    return tuple(notice._replace(points=tuple(values)) for notice, values in values_by_notice.items())


def number_by_difference(value_warnings: Sequence[Notice], side_size: int, count: int) -> tuple[Notice, ...]:
    """Return the warnings with their points renumbered from value indices to difference indices.

    There are `count` differences, and the baseline has `side_size` points. A warning about a point of the
    baseline concerns every difference from that point.
    """
    renumbered = [notice for notice in value_warnings if not notice.points]
    for notice in value_warnings:
        variant_rows = {value - side_size for value in notice.points if value >= side_size}
        baseline = [value for value in notice.points if value < side_size]
        baseline_rows = {row for value in baseline for row in range(value, count, side_size)}
        for start, rows in (("in the baseline, ", baseline_rows - variant_rows), ("", variant_rows)):
            if rows:
                points = tuple(sorted(rows)) if count > 1 else ()
                renumbered.append(notice._replace(sentence=start + notice.sentence, points=points))
    return tuple(renumbered)
