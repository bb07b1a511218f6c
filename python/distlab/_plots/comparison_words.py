"""A comparison in words: the names of its sides, and what changed between them."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import grid, units
from distlab._base.descriptors import Column, Field
from distlab._outputs import design_choices, leading
from distlab._outputs.leading import Change
from distlab._plots import captions

if TYPE_CHECKING:
    from distlab._outputs.compare import Comparison

SETTINGS_MAX = 3  # the most settings in the name of the baseline or of a variant
POINTS = "percentage points"


class Sides:
    """The baseline and the variants, each at all points of the other dimensions."""

    def __init__(self, comparison: Comparison, *, names_choices: bool = False) -> None:
        """With `names_choices`, the names of designs say how they differ, for a plot that has no table."""
        self.comparison = comparison
        if comparison._is_of_two:
            self.names = _names_of_two_sweeps(comparison)
            if names_choices:
                self.names = design_choices.label_results(comparison._sweeps, self.names)
        else:
            self.names = _names_along_dimension(comparison, names_choices)
        self.points = math.prod(comparison.shape[1:])

    def point(self, at: int) -> list[str]:
        """Return the settings of difference `at` (a flat index) in the dimensions not compared."""
        comparison = self.comparison
        places = zip(comparison.dims[1:], np.unravel_index(at, comparison.shape)[1:], strict=True)
        return [captions.setting(d, comparison.coords[d][k].item(), comparison.field(d)) for d, k in places]

    def variant(self, at: int) -> str:
        """Return the name of a difference: "Servers: 2, arrival rate: 80/s"."""
        return ", ".join([self.names[1 + at // self.points], *self.point(at)])

    def baseline(self, at: int) -> str:
        """Return the name of the baseline of the difference with the flat index `at`."""
        return ", ".join([self.names[0], *self.point(at)])

    def finding(self, change: Change) -> str:
        """Return the largest change of a column: "Successful requests: from 25 % to 94 %"."""
        at = int(change.order[0])
        title = units.column_title(change.column)
        if np.all(np.isnan(change.base) | np.isnan(change.value)):
            return f"{title}: one side has no value"
        if not change.clear[at]:
            return f"{title}: {self._describe_no_difference()}"
        before, after = values(change, at)
        where = f" ({self.variant(at)})" if change.value.size > 1 else ""
        difference = float(self.comparison.difference(change.column.name)["mean"].flat[at])
        of_answers = float(change.value[at]) - float(change.base[at])
        if difference * of_answers < 0:
            return f"{title}: {'worse, as more' if difference > 0 else 'better, as fewer'} fail{where}"
        return f"{title}: from {before} to {after}{where}"

    def headline(self, changes: Sequence[Change]) -> str:
        """Return a title with the largest change of the first column, or that nothing clearly changed."""
        if changes[0].clear.any():
            return self.finding(changes[0])
        return self._describe_no_difference().capitalize() + (
            " in the main results" if self.comparison.model.exact else ""
        )

    def _describe_no_difference(self) -> str:
        reps = int(np.min(self.comparison.reps))
        if self.comparison.model.exact:
            return "no difference"
        if reps == 1:
            return "one repetition cannot tell a difference from noise"
        return f"no clear difference in {reps} repetitions"

    def choice(self, changes: Sequence[Change]) -> str:
        """Return a footnote that explains how the columns shown were chosen."""
        is_clear = changes[0].clear.any()
        parts = [
            "shown are the largest changes, failures first" if is_clear else "shown are the main results"
        ]
        if leading.is_large(self.comparison):
            parts.append("in so large a grid only the failures and the main results are examined")
        if is_clear and not changes[-1].clear.any():
            parts.append(
                f"the change in {units.in_sentence(units.column_title(changes[-1].column))} may be noise"
            )
        if not is_clear and not self.comparison.model.exact and self.comparison.reps != 1:
            parts.append("among many differences, some exclude 0 by chance")
        return "; ".join(parts)

    def method(self) -> str:
        """Return a text that states the number of repetitions and how the intervals were computed."""
        comparison = self.comparison
        if comparison.model.exact:
            return "exact, no interval"
        if comparison.reps == 1:
            return "1 repetition"
        reps = " and ".join(map(str, np.atleast_1d(comparison.reps)))
        kind = "paired (common random numbers)" if comparison.paired else "unpaired (Welch)"
        return f"{reps} repetitions, {units.number(100 * comparison.confidence)} % intervals, {kind}"


def worded(field: Field, value: Any) -> str:
    """Return the value of a setting as text, without the setting's name."""
    text = captions.setting(field.name, value, field).removeprefix("faults:")
    text = text.removeprefix(units.in_sentence(units.field_title(field))).lstrip(": ")
    if field.get("type") == "distribution":
        text = re.sub(r"(?<==)\d+\.\d{9,}", lambda number: f"{float(number[0]):.4g}", text)
    return text


def _setting_text(field: Field, value: Any) -> str:
    """Return a setting with its value, such as "Retry budget: none"."""
    return f"{captions.heading(field)}: {worded(field, value)}"


def _names_of_two_sweeps(comparison: Comparison) -> list[str]:
    differing_settings = comparison._settings()
    more = (
        f" and {len(differing_settings) - SETTINGS_MAX} more"
        if len(differing_settings) > SETTINGS_MAX
        else ""
    )
    text_pairs = [
        (_setting_text(field, a), _setting_text(field, b))
        for field, a, b in differing_settings[:SETTINGS_MAX]
    ]
    first, second = ("; ".join(pair[k] for pair in text_pairs) + more for k in range(2))
    if first != second:
        return [first, second]
    return [units.with_unit(name, first) for name in ("First sweep", "Second sweep")]


def _names_along_dimension(comparison: Comparison, names_choices: bool) -> list[str]:
    over = comparison.over
    field = comparison.field(over) | {"name": over}
    if not comparison._sweeps or "." in over:
        return [_setting_text(field, value) for value in (comparison.baseline, *comparison.labels.tolist())]
    (sweep,) = comparison._sweeps
    names = (captions.line_names if names_choices else captions.plain_names)(sweep, over, field)
    return [names.pop(grid.locate(over, sweep.coords[over], comparison.baseline)), *names]


def readable(change: Change, at: int | None = None) -> Column:
    """Return the column with a display unit that suits the difference `at` (default: the largest).

    Shares get "%".
    """
    at = int(change.order[0]) if at is None else at
    size = max((abs(v) for v in (change.base[at], change.value[at]) if math.isfinite(v)), default=0.0)
    return units.in_percent(change.column | {"display": units.fitting_display(change.column, size)})


def values(change: Change, at: int) -> list[str]:
    """Format both values of a difference with enough digits to show it. Nothing is rounded up to "100 %"."""
    column = readable(change, at)
    is_share = units.is_share(change.column)
    pair = np.array([change.base[at], change.value[at]]) * units.field_factor(column)
    digits = 2 if is_share else 3
    while digits < 12 and np.isfinite(pair).all():
        rounded = np.array([float(f"{value:.{digits}g}") for value in pair])
        hides_gap = change.clear[at] and abs(np.ptp(rounded) - np.ptp(pair)) > 0.2 * np.ptp(pair)
        if not hides_gap and not (is_share and np.any((rounded == 100) & (pair < 100))):
            break
        digits += 1
    return [
        units.joined(units.number(v, digits), "" if np.isnan(v) else units.label_unit(column)) for v in pair
    ]


def difference_unit(column: Column) -> str:
    """Return the unit of a difference. `column` must have been passed through `units.in_percent`."""
    return POINTS if column.display == "%" else units.label_unit(column)


def differences(comparison: Comparison, column: Column, places: Sequence[int]) -> list[str]:
    """Format the differences at `places` with their intervals, in the display unit: "+69.3 ± 1.2"."""
    difference = comparison.difference(column.name)
    factor = units.field_factor(column)
    rows = [[factor * float(difference[key].flat[at]) for key in ("mean", "low", "high")] for at in places]
    return [("+" if row[0] > 0 else "") + units.with_interval(*row) for row in rows]
