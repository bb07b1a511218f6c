"""One setting that a study varies: a range or a list of choices, read with the help of its descriptor.

A value of a factor has two numeric forms. Its *position* runs from 0 to 1, and is what samplers and
optimisers work with. Its *number* is the value in SI units if the factor is a range, and the index of the
choice otherwise. The distinct values of an integer range or of a list of choices are called *levels*.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.checks import is_nan, one_of, short
from distlab._base.descriptors import Field, accepted
from distlab._inputs import axis_values, dotted, params
from distlab._inputs.model import Model
from distlab._inputs.parts import designs
from distlab._policies.value import Policy
from distlab._policies.value import labels as policy_labels
from distlab._studies.space import policies

CHOICES_MAX = 10_000
NUMERIC = ("double", "int")
SCALES = ("linear", "log")


@dataclass(frozen=True)
class Factor:
    """A range from `low` to `high`, both included, or `choices` with their `labels` and stored `amounts`."""

    field: Field
    low: float = math.nan
    high: float = math.nan
    log: bool = False
    choices: tuple[Any, ...] = ()
    labels: tuple[str, ...] = ()
    amounts: tuple[float, ...] = ()  # each choice's value in SI units; NaN if it is not a number

    @property
    def name(self) -> str:
        """The name of the setting, such as "db.workers" or "service.mean"."""
        return self.field.name

    @property
    def levels(self) -> int | None:
        """The number of different values; None for a range of real numbers."""
        if self.choices:
            return len(self.choices)
        return int(self.high - self.low) + 1 if self.field.type == "int" else None

    @property
    def ordered(self) -> bool:
        """Whether the values are numeric, so that a larger number (see the module) means a larger value."""
        return not np.isnan(self.amounts).any()

    def _edges(self) -> tuple[float, float]:
        """Return the numbers at the positions 0 and 1, or their logarithms on a log scale.

        For integers and choices the upper edge is the last level plus 1, so that level k covers [k, k + 1).
        """
        if self.choices:
            return 0, len(self.choices)
        low = self.low
        high = self.high + (self.levels is not None)
        return (math.log(low), math.log(high)) if self.log else (low, high)

    def numbers(self, positions: Array) -> Array:
        """Convert positions from 0 to 1 to numbers: values in SI units, or indices of choices."""
        begin, end = self._edges()
        values = begin + np.asarray(positions, float) * (end - begin)
        values = np.exp(values) if self.log else values
        ends = (0, len(self.choices) - 1) if self.choices else (self.low, self.high)
        return np.clip(values if self.levels is None else np.floor(values), *ends)

    def positions(self, numbers: Array) -> Array:
        """Convert numbers to positions from 0 to 1. The inverse of `numbers`.

        An integer or a choice k covers the interval [k, k + 1), and gets the position of k + 0.5.
        """
        begin, end = self._edges()
        centred = np.asarray(numbers, float) + (0 if self.levels is None else 0.5)
        return ((np.log(centred) if self.log else centred) - begin) / (end - begin)

    def amount(self, numbers: Array) -> Array:
        """The values in SI units; NaN for a choice that is not a number."""
        numbers = np.asarray(numbers, float)
        return np.array(self.amounts)[numbers.astype(np.intp)] if self.choices else numbers

    def value(self, number: float) -> Any:
        """Convert a number to the value that ``dl.run`` takes: the choice itself, an int or a float."""
        if self.choices:
            return self.choices[int(number)]
        return int(number) if self.field.type == "int" else float(number)

    def text(self, number: float) -> str:
        """Format a number for display, as in "12 ms" or "fifo". A narrow range gets more digits."""
        if self.choices:
            return self.labels[int(number)]
        narrowness = max(abs(self.low), abs(self.high)) / (self.high - self.low)
        digits = 5 + int(math.log10(narrowness)) if self.levels is None and narrowness >= 10 else 4
        return units.value_text(self.value(number), self.field, digits)

    def __str__(self) -> str:
        if self.choices:
            return ", ".join(self.labels)
        return f"{self.text(self.low)} to {self.text(self.high)}" + (", log scale" if self.log else "")


def factor(model: Model, field: Field, domain: object) -> Factor:
    """Make the factor for an entry of `vary`: None, (low, high), (low, high, scale), or choices.

    If the parameter is a distribution and the domain is numeric, the factor varies the distribution's mean
    and leaves its shape unchanged.
    """
    is_range = isinstance(domain, tuple) and field.type in (*NUMERIC, "distribution")
    if field.type == "distribution" and (domain is None or is_range or _are_quantities(field, domain)):
        field = model.field(field.name + dotted.MEAN)
    if domain is None:
        return _make_typical_factor(model, field)
    if isinstance(domain, tuple) and is_range:
        refuse_whole_share(model, field, domain)
        return _make_range_factor(model, field, domain)
    if not params.is_axis(domain):
        raise TypeError(
            f"vary: {field.name} needs a range (low, high), a list of choices, or None for its typical "
            f"range, not {short(domain)}"
        )
    return _make_choice_factor(model, field, domain)


def refuse_whole_share(model: Model, field: Field, ends: Sequence[object]) -> None:
    """Refuse the range (0, 1) of a parameter that is an integer only because its default is, as 0 is."""
    is_unit_range = [str(end) for end in ends[:2]] == ["0", "1"]
    if is_unit_range and field.type == "int" and field.name in model.parameters:
        raise ValueError(
            f"{field.name} is an integer by its default; write the range (0.0, 1.0) for fractions, or the "
            "list [0, 1] for these two values"
        )


def _are_quantities(field: Field, domain: Any) -> bool:
    if not params.is_axis(domain):
        return False
    try:
        for value in domain.values() if isinstance(domain, dict) else domain:
            _core.quantity(value, field.unit) if isinstance(value, str) else params._number(field, value)
    except (TypeError, ValueError):
        return False
    return True


def _make_typical_factor(model: Model, field: Field) -> Factor:
    if field.type in ("choice", "bool"):
        return _make_choice_factor(model, field, list(field.choices) or [False, True])
    if field.type not in NUMERIC or not field.low < field.high:
        wanted = "a range (low, high)" if field.type in NUMERIC else "a list of choices"
        raise ValueError(f"vary: {field.name} has no typical range; give it {wanted}")
    return Factor(field, field.low, field.high, field.log_scale and field.low > 0)


def _make_range_factor(model: Model, field: Field, domain: tuple[Any, ...]) -> Factor:
    has_scale = len(domain) == 3 and isinstance(domain[2], str) and domain[2].isalpha()
    if len(domain) != 2 + has_scale:
        raise TypeError(
            f'vary: the range of {field.name} must be (low, high) or (low, high, "log"), '
            f"not {short(domain)}; write choices as a list"
        )
    try:
        field = policies.with_range(field, domain[:2]) if field.argument else field
        low, high = (params.convert(model, field, end) for end in domain[:2])
    except (TypeError, ValueError) as error:
        # A tuple of distributions was probably meant as a list of choices.
        has_distribution_text = any(isinstance(end, str) and "(" in end for end in domain)
        hint = " (a tuple is a range; write choices as a list)" if has_distribution_text else ""
        raise type(error)(f"vary: {error}{hint}") from None
    ends_at_none = field.optional and field.converted_none in (low, high)
    if ends_at_none and any(end in (None, "off", "none") for end in domain):
        raise ValueError(f"vary: a range of {field.name} cannot end at None; write choices as a list")
    if not (low < high and math.isfinite(high - low)):
        raise ValueError(f"vary: the range of {field.name} must be finite with low < high: {short(domain)}")
    if low < field.min or high > field.max:
        raise ValueError(f"vary: {field.name} must be {accepted(field)}, so it cannot span {short(domain)}")
    log = field.log_scale and low > 0
    if has_scale:
        log = one_of(f"vary: the scale of {field.name}", domain[2], SCALES) == "log"
    if log and low <= 0:
        raise ValueError(f"vary: a log scale for {field.name} must begin above 0, not at {low:g}")
    return Factor(field, low, high, log)


def _make_choice_factor(model: Model, field: Field, domain: Any) -> Factor:
    if not 1 <= len(domain) <= CHOICES_MAX:
        raise ValueError(f"vary: {field.name} must have 1 to {CHOICES_MAX} choices, not {len(domain)}")
    values = list(domain.values() if isinstance(domain, dict) else domain)
    values = [value.item() if isinstance(value, np.generic) else value for value in values]
    field = policies.with_choices(field, values) if field.argument else field
    stored = [params.convert(model, field, value) for value in values]
    amounts = [_numeric_value(field, converted) for converted in stored]
    for value, amount in zip(values, amounts, strict=True):
        if amount < field.min or amount > field.max or (is_nan(value) and not field.optional):
            raise ValueError(f"vary: {field.name} must be {accepted(field)}, not {short(value)}")
    labels = (
        list(map(str, domain)) if isinstance(domain, dict) else _label_choices(field, values, stored, amounts)
    )
    identities: list[Any] = amounts if not np.isnan(amounts).any() else labels
    if len(set(identities)) < len(identities):
        duplicate = next(
            label
            for label, identity in zip(labels, identities, strict=True)
            if identities.count(identity) > 1
        )
        raise ValueError(f"vary: {field.name} has the choice {duplicate} twice; a dict gives choices labels")
    order = range(len(values)) if identities is labels else np.argsort(amounts, kind="stable").tolist()
    values = [
        converted if math.isfinite(a) else v for v, converted, a in zip(values, stored, amounts, strict=True)
    ]
    chosen, texts, sizes = zip(*((values[k], labels[k], amounts[k]) for k in order), strict=True)
    return Factor(field, choices=chosen, labels=texts, amounts=sizes)


def _numeric_value(field: Field, stored: Any) -> float:
    if field.argument and type(stored) not in (int, float):
        return math.nan
    is_number = field.type in NUMERIC and not (field.optional and stored == field.converted_none)
    return float(stored) if is_number else math.nan


def _label_choices(
    field: Field, values: Sequence[Any], stored: Sequence[Any], amounts: list[float]
) -> list[str]:
    if field.holds_design:
        return designs.make_labels(values)
    if field.decision:
        label_of_policy = policy_labels(
            field, [converted for converted in stored if isinstance(converted, Policy)]
        )
        return [
            label_of_policy[converted] if converted in label_of_policy else field.choices[converted]
            for converted in stored
        ]
    return [
        axis_values.label(field, value, converted, k)
        if math.isnan(amount)
        else units.value_text(converted, field)
        for k, (value, converted, amount) in enumerate(zip(values, stored, amounts, strict=True))
    ]
