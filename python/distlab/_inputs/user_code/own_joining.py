"""Bring the rows of several calls into one model, for joining and growing.

The type of a user's parameter depends on the values of a call, and so does its default if the code has none.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._inputs import params
from distlab._inputs.user_code.own_definition import Parameter
from distlab._inputs.user_code.own_parameters import describe_parameter, make_optional
from distlab._inputs.user_code.own_shapes import list_values

if TYPE_CHECKING:
    from distlab._inputs.user_code.own import OwnModel
    from distlab._outputs.results import Sweep

NUMBERS = {"int", "double"}
PLAIN = {*NUMBERS, "bool", "phrase"}  # a label can stand for each value of these types
EXAMPLES = {"int": 1, "double": 1.0, "bool": False}  # a default that gives each of these types


def join(first: OwnModel, second: OwnModel) -> OwnModel:
    """Return the model for the points of two sweeps. Raise ValueError if their code or values differ."""
    _refuse_differences(first, second)
    wider = [widen(entry, second.parameters[name]) for name, entry in first.parameters.items()]
    joined = _replace_parameters(first, wider, keeps_code=second.can_run())
    for name, marks in second.digests["labels"].items():
        for label, mark in marks.items():
            if joined.digests["labels"][name].setdefault(label, mark) != mark:
                raise ValueError(f"join: the parts differ in the value of {name}={label}")
        joined.objects[name] |= second.objects[name]
    if "tables" in second.digests:
        joined.digests["tables"] = second.digests["tables"] | joined.digests.get("tables", {})
    for name, integers in second.integer_values.items():
        if name not in joined.labelled:
            joined.add_values(name, integers)
    return joined


def _refuse_differences(first: OwnModel, second: OwnModel) -> None:
    mine, theirs = first.code(), second.code()
    if edits := [name for name in mine | theirs if mine.get(name) != theirs.get(name)]:
        raise ValueError(f"join: the parts differ in their code: {', '.join(edits[:4])}")
    if unshared := first.parameters.keys() ^ second.parameters.keys():
        raise ValueError(f"join: only one of the parts has the parameter {min(unshared)}")
    if (first.definition["results"], first.exact) != (second.definition["results"], second.exact):
        raise ValueError("join: the parts differ in their results, or only one of them is of a formula")


def extend(model: OwnModel, given: Mapping[str, Any]) -> OwnModel:
    """Return a model that can also hold these further values of its parameters."""
    values = {
        name: list_values(name, given[name], entry) if name in given else []
        for name, entry in model.parameters.items()
    }
    wider = [widen_for(entry, values[name]) for name, entry in model.parameters.items()]
    extended = _replace_parameters(model, wider, keeps_code=True)
    for name, new_values in values.items():
        extended.add_values(name, new_values)
    return extended


def _replace_parameters(model: OwnModel, parameters: list[Parameter], *, keeps_code: bool) -> OwnModel:
    definition = model.definition.copy()
    definition["params"] = parameters
    wider = model.redefined(definition, keeps_code=keeps_code)
    for name in wider.labelled - model.labelled:
        wider.digests["labels"][name] = {}
        wider.objects[name] = {}
    return wider


def widen_for(entry: Parameter, values: Sequence[object]) -> Parameter:
    """Return a parameter that also holds these values, if it is a plain number or a bool."""
    if entry["type"] not in EXAMPLES or entry.get("unit") is not None:
        return entry
    return widen(entry, describe_parameter(entry["name"], EXAMPLES[entry["type"]], values))


def widen(mine: Parameter, theirs: Parameter) -> Parameter:
    """Return a parameter that holds the values of both. Raise ValueError if there is none."""
    name, types = mine["name"], {mine["type"], theirs["type"]}
    is_alike = (mine.get("unit"), mine.get("choices")) == (theirs.get("unit"), theirs.get("choices"))
    if not is_alike or (len(types) > 1 and not types <= PLAIN):
        raise ValueError(f"join: the parts have different kinds of values for {name}")
    if types <= NUMBERS:
        wider = mine.copy()
        wider["type"] = "double" if "double" in types else "int"
        if theirs.get("optional"):
            make_optional(wider)
        return wider
    if len(types) == 1 or mine["type"] == "phrase":
        return mine
    return theirs if theirs["type"] == "phrase" else Parameter(name=name, type="phrase", text="None")


def convert(sweep: Sweep, old: OwnModel, new: OwnModel) -> Sweep:
    """Return a sweep of the model `old` as one of `new`, whose parameters are at least as wide."""
    old_rows, old_pool = sweep.data.rows, sweep.data.pool
    rows, pool = old_rows, params.Pool(old_pool)
    if old.definition != new.definition:
        rows = np.zeros(old_rows.shape, new.params_dtype)
        for field in new.fields:
            name = field.name
            if old.parameters.get(name) == new.parameters.get(name):
                rows[name] = old_rows[name]
                continue
            for point, row in enumerate(old_rows):
                value = old.read(name, row, old_pool)
                params.put(new, rows[point : point + 1], field, params.convert(new, field, value), pool)
    converted: Sweep = sweep._like(model=new, rows=rows, pool=tuple(pool.arrays))
    return converted
