"""Choose the few columns of a comparison that changed most beyond the noise.

Failure columns come first, in the model's order, then the model's headline column, then the others by the
size of their change. With many differences, some confidence intervals exclude 0 by chance, so a Bonferroni
correction is applied. For the failure and headline columns it counts only the differences in those columns;
for the others it counts the differences in all columns. The table and the plot of a sweep use the same tests
and sizes, through `along_axis`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.descriptors import Column
from distlab._base.intervals import EXTREMES
from distlab._outputs import bottleneck, failures, featured

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.compare import Comparison

SHOWN = 3
# Thresholds for the size of a change, as fractions of the larger of the two values.
CLEAR, SLIGHT, NEGLIGIBLE, ROUNDING = 0.1, 0.01, 0.001, 1e-9
INPUTS = ("offered", "offered_load", "peak_rate")  # metrics that describe the load, not its effect
# The first of these columns that a model has counts as a main column of its sweeps.
USEFUL_WORK = ("goodput", "throughput")
HEADLINE, FAILURE, MAIN, OTHER, FORMULA = range(5)  # the order of columns along an axis
FORMULAS = "Formulas"  # the group of metrics that approximate or bound what a model simulates
POINTS_MAX = 500  # with more differences in a column, only the failures and the headline are examined
ALIKE = 0.05  # two changes that agree within this share are redundant
# A change in a failure column is serious if it reaches this both as a fraction of the larger value and in
# absolute terms.
SERIOUS = 0.5
# The weight of a relative change in a count that is not a main column, since counts easily change by 100 %.
COUNTER = 0.25


class Change(NamedTuple):
    """The differences of one column. The arrays are flat, with an entry for each difference."""

    column: Column
    base: Array
    value: Array
    # Whether each difference is significant: its interval excludes 0, and at least one difference in the
    # column passes the Bonferroni-corrected test.
    clear: Array

    @property
    def gap(self) -> Array:
        """The absolute differences; 0 where there is none."""
        with np.errstate(invalid="ignore"):
            return np.asarray(np.nan_to_num(np.abs(self.value - self.base), posinf=np.inf))

    @property
    def order(self) -> Array:
        """The indices of the differences: significant ones first, and then by decreasing size."""
        return np.asarray(np.lexsort((-self.gap, ~self.clear)))

    def relative(self, origin: float = 0.0) -> Array:
        """Return each difference as a fraction of the larger of its two values' distances from `origin`.

        The sign is negative if the value moves towards `origin`.
        """
        before = self.base - origin
        after = self.value - origin
        with np.errstate(all="ignore"):
            size = self.gap / np.maximum(np.abs(before), np.abs(after))
        size = np.where(np.isinf(self.gap), 1.0, np.nan_to_num(size))
        return np.where(np.abs(after) < np.abs(before), -size, size)


def of_column(comparison: Comparison, name: str) -> Change:
    """Return the differences of one column, tested without a correction for other columns."""
    return _make_untested_change(comparison, name)._replace(clear=comparison.differs(name).ravel())


def _make_untested_change(comparison: Comparison, name: str) -> Change:
    """Return the differences of a column, with none marked as significant yet."""
    base, value = (np.broadcast_to(side, comparison.shape).ravel() for side in comparison.means(name))
    return Change(comparison.column(name), base, value, np.zeros(value.size, bool))


def _exceeds_rounding(change: Change) -> Array:
    return np.asarray(np.abs(change.relative()) > ROUNDING)


def _test_significance(comparison: Comparison, change: Change, tests: int) -> Change:
    """Mark the significant differences, if any survives a Bonferroni correction for `tests` tests."""
    name = change.column.name
    is_significant = _exceeds_rounding(change)
    if comparison.model.exact or not is_significant.any():
        return change._replace(clear=is_significant)
    difference = comparison.difference(name)
    level = 1 - (1 - comparison.confidence) / tests
    runs, run_count_index = np.unique(np.fmax(difference["n"].ravel(), 2), return_inverse=True)
    t_quantiles = np.array([_core.t_quantile((1 + level) / 2, n - 1) for n in runs])[run_count_index]
    is_noise = change.gap <= t_quantiles * difference["se"].ravel()
    is_significant &= comparison.differs(name).ravel()
    return change._replace(clear=is_significant) if (is_significant & ~is_noise).any() else change


def is_large(comparison: Comparison) -> bool:
    """Return whether it would take too long to examine all columns."""
    return not comparison.model.exact and int(np.prod(comparison.shape)) > POINTS_MAX


def _main_names(comparison: Comparison) -> list[str]:
    """Return the names of the failure columns, the headline column and the main column."""
    model = comparison.model
    names = [
        *(failure.column.name for failure in failures.of_model(model)),
        model.headline[1],
        comparison.main_column,
    ]
    columns = [model.column(name) for name in names if "." not in name]
    return list(
        dict.fromkeys(filter(None, (column.instead if column.choices else column.name for column in columns)))
    )


def _other_names(comparison: Comparison) -> list[str]:
    """Return the names of the measured columns, without those that only restate an input such as the load."""
    if comparison.model._summary:
        return [name for name in comparison.model._summary if name != bottleneck.RESOURCE]
    inputs = (*INPUTS, comparison.over, *(field.name for field, *_ in comparison._settings()))
    return [
        column.name
        for column in comparison.model.columns
        if units.part_text(column) in ("", "mean", "p99")
        and not (column.choices or column.metric in inputs)
        and (comparison.model.exact or column.kind not in EXTREMES)
    ]


def _is_formula(model: Model, column: Column) -> bool:
    """Return whether a column approximates or bounds a result.

    Such a column is shown only if no other column changes.
    """
    return column.metric in model.metrics.names and model.metrics[column.metric].group == FORMULAS


def _measure_sizes(change: Change, good: bool | None, is_main: bool) -> Array:
    """Return the size of each difference on a scale from 0 to 1.

    `good` is `Failure.good` for a failure column, and None for any other column.
    """
    relative = np.abs(change.relative(1.0 if good else 0.0))
    if good is not None:
        return np.where(units.is_share(change.column) & (change.gap < NEGLIGIBLE), change.gap, relative)
    # A main column can be a probability near 0, where only the relative change is large enough to notice.
    if units.is_share(change.column):
        return np.maximum(change.gap, relative) if is_main else change.gap
    return COUNTER * relative if change.column.kind == "count" and not is_main else relative


def _count_tests(by_name: dict[str, Change], main: list[str]) -> dict[str, int]:
    """Return, for each column, the number of tests to use in its Bonferroni correction."""
    main_count, total_count = (
        sum(int(_exceeds_rounding(by_name[name]).sum()) for name in group) for group in (main, by_name)
    )
    return {name: main_count if name in main else total_count for name in by_name}


def _is_redundant(change: Change, other: Change) -> bool:
    """Return whether two columns are of one metric, or change by the same amount or by the same factor."""
    column = change.column
    other_column = other.column
    is_one_metric = units.base_and_part(column)[0] == units.base_and_part(other_column)[0]
    if is_one_metric or (column.unit == other_column.unit and np.allclose(change.gap, other.gap, ALIKE, 0)):
        return True
    ratios, other_ratios = (
        [side.relative(origin) for origin in ((0, 1) if units.is_share(side.column) else (0,))]
        for side in (change, other)
    )
    return any(
        np.allclose(a, b, ALIKE, 0) and np.all(np.abs(a - b) < ALIKE * (1 - np.abs(a)))
        for a in ratios
        for b in other_ratios
    )


def _may_be_serious(failure: Change, size: float) -> bool:
    """Return whether a failure column has a change that is not significant, but too large to leave out."""
    return size >= SERIOUS and failure.gap.max() >= SERIOUS and not failure.clear.any()


def _drop_lower_bound(by_name: dict[str, Change], main: list[str]) -> None:
    """Remove the time to recover unless all runs recover, because it is then only a lower bound."""
    if "recovered" in main:
        shares = np.append(by_name["recovered"].base, by_name["recovered"].value)
        if np.any(shares < 1 - ROUNDING):
            by_name.pop("recovery_time", None)


def _is_decided_by_failures(comparison: Comparison, name: str) -> bool:
    """Whether failed requests make a difference infinite. The column of those failures says more then."""
    return bool(comparison._sides_with_failures(name) and np.isinf(comparison.difference(name)["mean"]).any())


def changes(comparison: Comparison) -> list[Change]:
    """Return the columns to show first.

    If none changes significantly, use the observed failures and the headline.
    """
    main = _main_names(comparison)
    names = dict.fromkeys(main if is_large(comparison) else main + _other_names(comparison))
    by_name = {
        name: _make_untested_change(comparison, name)
        for name in names
        if name in main or not _is_decided_by_failures(comparison, name)
    }
    tests = _count_tests(by_name, main)
    by_name = {
        name: _test_significance(comparison, candidate, tests[name]) for name, candidate in by_name.items()
    }
    counts_successes = {failure.column.name: failure.good for failure in failures.of_model(comparison.model)}
    sizes = {
        name: _measure_sizes(candidate, counts_successes.get(name), name in main)[candidate.order[0]]
        for name, candidate in by_name.items()
    }

    def rank(name: str) -> tuple[int, float]:
        return main.index(name) if name in main and sizes[name] >= CLEAR else len(main), -sizes[name]

    def has_happened(name: str) -> bool:
        values = np.append(by_name[name].base, by_name[name].value)
        return bool(
            np.any(
                np.abs(values - counts_successes[name]) > ROUNDING
                if name in counts_successes
                else ~np.isnan(values)
            )
        )

    _drop_lower_bound(by_name, main)
    main = [name for name in main if name in by_name]
    significant_names = [name for name, candidate in by_name.items() if candidate.clear.any()]
    formulas = [name for name in significant_names if _is_formula(comparison.model, by_name[name].column)]
    significant_names = [name for name in significant_names if name not in formulas] or formulas
    notable_names = [name for name in significant_names if sizes[name] >= SLIGHT or name in counts_successes]
    leaders: list[Change] = []
    for name in sorted(notable_names or significant_names or filter(has_happened, main), key=rank):
        if len(leaders) < SHOWN and not any(_is_redundant(by_name[name], other) for other in leaders):
            leaders.append(by_name[name])
    possibly_serious = [
        by_name[name]
        for name in counts_successes
        if name in by_name and _may_be_serious(by_name[name], sizes[name])
    ]
    if (
        significant_names
        and possibly_serious
        and not any(_is_redundant(possibly_serious[0], other) for other in leaders)
    ):
        leaders = [*leaders[: SHOWN - 1], possibly_serious[0]]
    if comparison.model._summary and all(change.column.name in counts_successes for change in leaders):
        leaders = [*leaders[: SHOWN - 1], by_name[comparison.model.headline[1]]]  # show the latency too
    return leaders or [_make_untested_change(comparison, comparison.main_column)]


def _restates_axis(comparison: Comparison, change: Change, is_main: bool) -> bool:
    """Return whether a column only follows the axis, as a throughput that equals the arrival rate does."""
    axis_unit = comparison.field(comparison.over).unit
    unit = change.column.unit
    if axis_unit is None or comparison.labels.dtype.kind not in "iuf":
        return False
    axis = np.repeat(comparison.labels, change.value.size // len(comparison.labels))
    if (axis_unit, unit) == ("1/s", "s") and not is_main:  # at twice the rate, a run takes half the time
        return bool(np.allclose(change.value * axis, change.base * comparison.baseline, ALIKE, 0))
    return unit == axis_unit and bool(np.allclose(change.value, axis, ALIKE, 0))


def _rank_along_axis(
    by_name: dict[str, Change], main: list[str], model: Model
) -> dict[str, tuple[int, float]]:
    """Return a sort key for each column that changes along the axis.

    The order is: headline, failures, other main columns, the rest, formulas; within a group, larger changes
    come first. A table or curve shows all points, not just the largest difference, so a main column keeps its
    rank only if it changes at most points. The headline also keeps it if it halves or doubles at any point.
    The headline precedes the failures because a sweep reports failures anyway.
    """
    counts_successes = {failure.column.name: failure.good for failure in failures.of_model(model)}
    headline = model.column(model.headline[1])
    ranks = {}
    for name, change in by_name.items():
        as_main, as_other = (
            _measure_sizes(change, counts_successes.get(name), is_main) for is_main in (True, False)
        )
        is_widespread = name in main and np.mean(as_main >= CLEAR) > 0.5
        if name in (headline.name, headline.instead) and (is_widespread or as_other.max() >= CLEAR):
            ranks[name] = (HEADLINE if is_widespread or as_main.max() >= SERIOUS else MAIN, -as_main.max())
        elif is_widespread:
            ranks[name] = (FAILURE, main.index(name)) if name in counts_successes else (MAIN, -as_main.mean())
        elif np.abs(change.relative(1.0 if counts_successes.get(name) else 0.0)).max() > NEGLIGIBLE:
            place = FORMULA if _is_formula(model, change.column) else OTHER
            # Sizes are capped at SERIOUS, so that columns with large changes tie and keep the model's order.
            ranks[name] = (place, -min(as_other.mean(), SERIOUS))
    return ranks


def along_axis(comparison: Comparison, limit: int) -> list[Change]:
    """Return up to `limit` columns that change along an axis of a sweep, whose first value is the baseline.

    The list ends at the first column that is not a main column, to leave room for a model's usual results.
    """
    model = comparison.model
    useful_work = [name for name in USEFUL_WORK if name in model.columns][:1]
    main_results = featured.list_main_results(comparison._sweeps[0])
    main = list(dict.fromkeys([*_main_names(comparison), *useful_work, *main_results]))
    by_name = {name: _make_untested_change(comparison, name) for name in main + _other_names(comparison)}
    tests = _count_tests(by_name, main)
    _drop_lower_bound(by_name, main)
    ranks = _rank_along_axis(by_name, main, model)

    def is_beyond_noise(change: Change) -> bool:
        name = change.column.name
        if comparison.reps == 1:  # the noise is not known
            return True
        is_expected = ranks[name][0] in (HEADLINE, MAIN)  # an expected column needs less evidence
        if is_expected and (np.abs(change.relative()).max() >= SERIOUS or comparison.differs(name).any()):
            return True
        return bool(_test_significance(comparison, change, tests[name]).clear.any())

    leaders: list[Change] = []
    restates = {name: _restates_axis(comparison, by_name[name], name in main) for name in ranks}
    for name in sorted(ranks, key=lambda name: (restates[name], ranks[name])):
        change = by_name[name]
        rivals = leaders
        if ranks[name][0] == FORMULA and leaders:
            continue
        if ranks[name][0] == MAIN:  # a success ratio does not replace the goodput, even if both halve
            unit = change.column.unit
            rivals = [other for other in leaders if unit is not None and other.column.unit == unit]
        if not any(_is_redundant(change, other) for other in rivals) and is_beyond_noise(change):
            leaders.append(change)
            if len(leaders) == limit or ranks[name][0] >= OTHER:
                break
    return leaders
