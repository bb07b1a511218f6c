"""A column or a formula at all points of a result, with its interval and its closed form, in SI units.

For a formula of one column, the interval is that column's interval mapped through the formula. With several
columns, each column's interval gives one error in the formula, and the core's estimator combines these errors
as it does for a paired difference.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Callable, Mapping
from functools import partial, reduce
from typing import NamedTuple

import numpy as np

from distlab._base import intervals, units
from distlab._base.aliases import Array
from distlab._base.descriptors import Column, Field, as_column
from distlab._base.intervals import Side
from distlab._inputs.distribution import distribution
from distlab._inputs.params import decode
from distlab._outputs import limits, merged, omitted, varied
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import warning_marks
from distlab._plots.formula import Formula

NO_RECOVERY = "runs never recover"  # the recovery time of such runs is only a lower bound
# The number of values within an interval at which a formula is evaluated to check that it is monotonic.
STEPS = 9


class Quantity(NamedTuple):
    """The values of a column or formula with their intervals, as arrays in the shape of the sweep."""

    column: Column
    mean: Array
    low: Array
    high: Array
    agree: Array  # where all runs have the same value
    theory: Array | None = None
    # For a maximum that has a closed form: the mean of the runs' maxima, which that closed form predicts.
    typical: Array | None = None
    # For a latency: the fraction of requests that it omits because they failed.
    failed: Array | None = None
    failure: str = ""  # such as "requests fail"
    # For a maximum: a description such as "the largest value in 20 runs".
    remark: str = ""
    # The names of the result columns from which the quantity is computed.
    measured: tuple[str, ...] = ()
    convert: Callable[[Array], Array] | None = None  # maps values of its only column to values of the formula
    point: Array | None = None  # the numbers of the points
    warned: Array | None = None  # the warning flags of each point


def of_column(result: Sweep | Run, name: str) -> Quantity:
    """Return one column of a result as a `Quantity`. A sweep's maximum gets no interval."""
    column = result.column(name)
    stats = result.stats(column.name)
    mean, low, high = (np.asarray(stats[key], float) for key in ("mean", "low", "high"))
    quantity = Quantity(column, mean, low, high, np.asarray(limits.all_agree(stats, column)))
    quantity = quantity._replace(
        measured=(column.name,), convert=np.asarray, warned=warning_marks.compute_marks(result)
    )
    if rule := omitted.left_out(result.model, column.name):
        quantity = quantity._replace(failed=omitted.failed_share(result, column.name), failure=rule.what)
    if column.name == "recovery_time" and "recovered" in result.model.columns:
        quantity = quantity._replace(failed=1 - np.asarray(result["recovered"]), failure=NO_RECOVERY)
    if isinstance(result, Run):
        return quantity._replace(theory=np.asarray(result.theory.get(column.name, np.nan)))
    quantity = quantity._replace(theory=result.theory(column.name))
    if not limits.is_extreme(result, column):
        return quantity
    if quantity.theory is not None and np.isfinite(quantity.theory).any():
        quantity = quantity._replace(typical=result.mean(column.name, per_run=True))
    no_limits = np.full(mean.shape, np.nan)
    return quantity._replace(low=no_limits, high=no_limits, remark=limits.extreme_words(column, result.reps))


def is_setting(result: Sweep | Run, name: str) -> bool:
    """Return whether a name in a formula is a parameter or an axis.

    A column of the same name takes precedence.
    """
    if name in result.model.columns or name in result.model.metrics:
        return False
    axis_names = () if isinstance(result, Run) else (*result.dims, *result.aux, *result.picked)
    return name in axis_names or name in result.model.fields


def _field(result: Sweep | Run, name: str) -> Field:
    """Return the Field of a setting.

    For an axis with text labels, use the Field of the model's parameter, because that has a unit.
    """
    has_labels = isinstance(result, Sweep) and name in result.dims and result.coords[name].dtype.kind == "U"
    field: Field = (
        result.model.field(name) if has_labels and name in result.model.fields else result.field(name)
    )
    return field | {"name": name}


def describe(result: Sweep | Run, name: str) -> Column:
    """Return the description of a name in a formula."""
    return as_column(_field(result, name)) if is_setting(result, name) else result.column(name)


def setting(result: Sweep | Run, name: str) -> Array:
    """Return a parameter's value at each point: the mean for a distribution, and NaN where it is off."""
    field = _field(result, name)
    if isinstance(result, Run):
        values = np.asarray(result.params[name])
    elif name in result.dims or name in result.aux:
        values = varied.at(result, name, np.arange(result.points)).reshape(result.shape)
    else:
        values = np.asarray((result.picked | result.params).get(name))
    is_number = field.get("type") in ("double", "int", "distribution")
    if values.dtype.kind in "fiub" and not field.choices:
        return values.astype(float)
    if not is_number:
        raise ValueError(f"{name} is not a number, so it cannot stand in a formula")
    if not isinstance(result, Run) and name not in result.params:  # its coordinates are labels
        if name not in result.model.fields:
            raise ValueError(f"{name} has labels instead of numbers, so it cannot stand in a formula")
        decoded = [decode(result.model, field, row, result.data.pool) for row in result.data.rows]
        values = np.array(decoded, object).reshape(result.shape)
    if field.type != "distribution":
        return values.astype(float)
    means = [np.nan if v is None else distribution(v, unit=field.unit).mean for v in values.ravel().tolist()]
    return np.reshape(means, values.shape)


def of(result: Sweep | Run, text: str) -> Quantity:
    """A column, or a formula of columns and parameters."""
    formula = Formula(text, partial(describe, result))
    settings = {name: setting(result, name) for name in formula.terms if is_setting(result, name)}
    quantities = {name: of_column(result, name) for name in formula.terms if name not in settings}
    if formula.is_plain and quantities:
        return next(iter(quantities.values()))
    values = settings | {name: part.mean for name, part in quantities.items()}
    mean = np.broadcast_to(formula(values), () if isinstance(result, Run) else result.shape)
    ends = {name: ends_of(formula, values, name, part) for name, part in quantities.items()}
    low = high = np.full(mean.shape, np.nan)
    if len(quantities) == 1:
        ((low, high, _),) = ends.values()
    elif quantities and not isinstance(result, Run) and result.reps > 1:
        low, high = _clip_lower_limit(formula, values, quantities, *_combined_limits(result, mean, ends))
    agree = (low < high) & np.all(
        [part.agree | (part.low == part.high) for part in quantities.values()], axis=0
    )
    marks = warning_marks.compute_marks(result)
    quantity = Quantity(formula.column, mean, low, high, agree, warned=marks)
    closed_forms = {name: part.theory for name, part in quantities.items() if part.theory is not None}
    if quantities and len(closed_forms) == len(quantities):
        quantity = quantity._replace(theory=formula(settings | closed_forms))
    if typical := {name: part.typical for name, part in quantities.items() if part.typical is not None}:
        quantity = quantity._replace(typical=None if quantity.theory is None else formula(values | typical))
    if len(quantities) == 1 and not any(value.ndim for value in settings.values()):
        quantity = quantity._replace(convert=lambda real: formula(settings | dict.fromkeys(quantities, real)))
    latency = next((part for part in quantities.values() if part.failure), quantity)
    remark = "; ".join(
        f"{units.column_title(term.column)}: {term.remark}" for term in quantities.values() if term.remark
    )
    measured = tuple(part.column.name for part in quantities.values())
    return quantity._replace(failed=latency.failed, failure=latency.failure, remark=remark, measured=measured)


def ends_of(formula: Formula, values: Mapping[str, Array], name: str, part: Quantity) -> tuple[Array, ...]:
    """Return the minimum and maximum of the formula over one column's interval, and its direction (1 or -1).

    Where the formula is not monotonic it may have a pole, so its limits are infinite.
    """
    with np.errstate(invalid="ignore"):
        first, last = (np.where(np.isinf(end), part.mean, end) for end in (part.low, part.high))
        sampled = formula({**values, name: np.stack([part.low, *np.linspace(first, last, STEPS), part.high])})
        rises, falls = (sampled[1:] >= sampled[:-1]).all(axis=0), (sampled[1:] <= sampled[:-1]).all(axis=0)
    fallback_limit = np.where(np.isnan(part.low) | np.isnan(part.high), np.nan, np.inf)
    low = np.where(rises | falls, sampled.min(axis=0), -fallback_limit)
    return low, np.where(rises | falls, sampled.max(axis=0), fallback_limit), np.where(falls, -1.0, 1.0)


def _combined_limits(sweep: Sweep, mean: Array, ends: Mapping[str, tuple[Array, ...]]) -> tuple[Array, Array]:
    """Return the (low, high) limits of a formula of several columns, allowing for their correlation."""
    sides = {name: merged.sides(sweep, name, sweep.confidence) for name in ends}
    low, high = np.full(mean.shape, np.nan), np.full(mean.shape, np.nan)
    for point in np.ndindex(mean.shape):
        errors = []
        for name, parts in ends.items():
            lowest, highest, direction = (float(part[point]) for part in parts)
            side = Side.of(sides[name][point])
            value = float(mean[point])
            width = side.interval[2] - side.interval[1]
            slope = (
                (highest - lowest) / width if 0 < width < math.inf and highest - lowest < math.inf else 1.0
            )
            errors.append(
                Side(0.0, (0.0, lowest - value, highest - value), direction * slope * side.influence)
            )
        _, down, up = reduce(partial(_add_errors, sweep.confidence), errors).interval
        low[point], high[point] = value + down, value + up
    return low, high


def _add_errors(confidence: float, first: Side, other: Side) -> Side:
    """Return the sum of two errors that come from the same runs, and may therefore be correlated."""
    _, other_low, other_high = other.interval
    # An error that does not vary between runs is uncorrelated with the other, so the two add in quadrature.
    if any(not np.nan_to_num(side.influence).any() for side in (first, other)):
        down = -math.hypot(first.interval[1], other_low)
        up = math.hypot(first.interval[2], other_high)
    else:
        negated = Side(0.0, (0.0, -other_high, -other_low), -other.influence)
        unbounded = intervals.Range(-math.inf, varies=False)
        _, down, up, *_ = intervals.between("difference", negated, first, unbounded, confidence)
    return Side(0.0, (0.0, down, up), first.influence + other.influence)


def _clip_lower_limit(
    formula: Formula, values: Mapping[str, Array], parts: Mapping[str, Quantity], low: Array, high: Array
) -> tuple[Array, Array]:
    """Return (low, high), with a negative `low` raised to 0 where the formula stays at or above 0.

    The formula is tested at every combination of its columns' lower and upper limits.
    """
    corners = itertools.product(*((part.low, part.high) for part in parts.values()))
    lowest = np.min(
        [formula({**values, **dict(zip(parts, corner, strict=True))}) for corner in corners], axis=0
    )
    return np.where((lowest >= 0) & (low < 0) & np.isfinite(low), 0.0, low), high
