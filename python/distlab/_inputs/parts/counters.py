"""The Model of a call whose policies have counters: a copy in which each counter is a metric and a column.

Before a run, the counters are read from the policy classes. A result stores its counters, so it can be loaded
without the classes. Counters come after the model's own columns, and are not in the core's structs.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from distlab._base import policy_text
from distlab._base.descriptors import Field, Fields, as_column
from distlab._base.late import public
from distlab._inputs import dotted

if TYPE_CHECKING:
    from distlab._inputs.model import Model

OF_RUNS = ("model", "seed", "mutant", "fingerprint", "point", "rep", "tables", "series", "metrics")
# Attributes that were added to Run after users could already give these names to counters. The names remain
# allowed, and such a counter is read by index, as run["data"].
LATER_ATTRIBUTES = ("data", "warnings")
OF_EXPORTS = ("row", "time", "code", "text")
ENDINGS = ("low", "high", "name", "given")  # suffixes that exports add to the name of a column


class Counter(NamedTuple):
    """The name, unit and sign of a policy's counter."""

    name: str
    unit: str | None = None
    signed: bool = True  # whether it may be negative


def _describe_counter(counter: Counter, template: Field) -> Field:
    minimum = -math.inf if counter.signed else 0.0
    words = counter.name.replace("_", " ")
    return Field(
        dict.fromkeys(template),
        name=counter.name,
        type="double",
        unit=counter.unit,
        doc="Counter of your policy, summed over its instances and including the warm-up; or a result that "
        "your nodes record.",
        label=words[0].upper() + words[1:],
        min=minimum,
        max=math.inf,
        low=minimum,
        high=math.inf,
        may_be_nan=True,
    )


def with_counters(model: Model, counters: Iterable[Counter]) -> Model:
    """Return the model with these counters in place of any that it has."""
    base_model = model._uncounted or model
    counter_tuple = tuple(counters)
    return _copy_with_counters(base_model, counter_tuple) if counter_tuple else base_model


@lru_cache(maxsize=256)
def _copy_with_counters(model: Model, counters: tuple[Counter, ...]) -> Model:
    copy = object.__new__(type(model))
    vars(copy).update(vars(model), _uncounted=model, _alone=model._alone or model)
    copy._without_policies = model._without_policies or model
    metrics = [_describe_counter(counter, model.metrics[0]) for counter in counters]
    columns = [
        as_column(metric) | {"kind": "mean" if metric.unit else "count", "choices": None}
        for metric in metrics
    ]
    copy.counters = {counter.name: counter for counter in counters}
    copy.metrics, copy.columns = Fields([*model.metrics, *metrics]), Fields([*model.columns, *columns])
    copy._columns = {column.name: column for column in copy.columns}
    return copy


def merge_counters(counters: Iterable[Counter]) -> list[Counter]:
    """Merge counters of the same name into one. Raise ValueError if their units differ."""
    by_name: dict[str, Counter] = {}
    for counter in counters:
        first = by_name.setdefault(counter.name, counter)
        if first.unit != counter.unit:
            raise ValueError(
                f"the counter {counter.name} has the unit {first.unit or 'none'} in one policy and "
                f"{counter.unit or 'none'} in another; give both the same unit, or rename one"
            )
        by_name[counter.name] = counter if counter.signed else first
    return list(by_name.values())


def declared(model: Model, pool: Sequence[np.ndarray], axes: Collection[str] = ()) -> Model:
    """Return the model with the counters of the pool's policies, if this process has their classes."""
    texts = policy_text.in_pool(pool) if model._has_policies else ()
    if not texts:
        return model._uncounted or model
    from distlab._policies import class_lookup

    model = model._uncounted or model
    counters = []
    for head in dict.fromkeys(text.partition("(")[0] for text in texts):
        name, _, digest = head.partition("@")
        if (policy := class_lookup.peek(name, digest, None)) is None:
            continue
        for counter in policy.counters:
            if clash := "an axis" if counter in axes else _find_name_clash(model, counter, policy.counters):
                raise ValueError(
                    f"{name}: the counter {counter} has the name of {clash}; rename it, for example to "
                    f"my_{counter}"
                )
            counters.append(Counter(counter, policy.counter_units.get(counter)))
    return with_counters(model, merge_counters(counters))


@lru_cache(maxsize=1024)
def _find_name_clash(model: Model, name: str, counters: tuple[str, ...]) -> str:
    """Return what else this name means in the results of a model, or "" if it is unused.

    The name of a parameter is free, so a model can gain any parameter without breaking a policy.
    """
    for owner in (model, *(inner for models in model.components.values() for inner in models)):
        if name in owner.columns or name in owner.metrics or f"{name}_mean" in owner.columns:
            return f"a column of {owner.name}"
    for output in filter(dotted.has_parts, model.outputs):
        if dotted.named_by(model, output) and {name, f"{name}_mean"} & dotted.results_of(output).keys():
            return f"a column in the table {output.name} of {model.name}"
    stem, _, ending = name.rpartition("_")
    if name in OF_EXPORTS or (ending in ENDINGS and (stem in model.columns or stem in counters)):
        return "a column of frame()"
    is_attribute = name in OF_RUNS or hasattr(public("Run"), name)
    return "an attribute of a Run" if is_attribute and name not in LATER_ATTRIBUTES else ""
