"""The data from which the core builds the descriptor of a function or a cluster.

A definition is JSON, so a file that stores it can be read without the user's code.
"""

from __future__ import annotations

import itertools
import json
import math
import re
import weakref
from typing import TypedDict

from distlab import _core
from distlab._base.aliases import JsonObject
from distlab._base.descriptors import Field
from distlab._inputs.model import Model
from distlab._inputs.user_code.own_labels import make_label

WHOLE_MAX = 2**53  # the core checks ranges in doubles, which hold all integers up to this one
FAMILY = "own."  # the core needs one in each name, but results show only what the user wrote


class _NamedParameter(TypedDict):
    name: str
    type: str  # as in a descriptor; "phrase" holds the label of any object


class Shape(TypedDict, total=False):
    """What one value of a parameter looks like, if it is a list or the like; see `own_shapes`."""

    takes_list: bool
    depth: int  # 1 for a list of numbers, 2 for a matrix
    takes_dict: bool
    is_open: bool  # the default is empty, so the depth is a guess


class Parameter(_NamedParameter, Shape, total=False):
    """One of the user's parameters. Most keys mean what they do in a `dlab_field`."""

    unit: str | None
    display: str | None
    text: str  # the default of a distribution, or the label of the default
    choices: list[str]
    optional: bool
    default: float
    off: float
    min: float
    low: float
    high: float
    stands_for: str  # a count, such as "nodes", whose objects this parameter has
    is_counted: bool  # whether results show that count with the objects, as in "3 × Counter"
    takes_int: bool  # the code receives every whole number as an int


class Definition(TypedDict):
    """What a descriptor is made from."""

    name: str
    title: str
    doc: str
    has_nodes: bool  # whether it extends the descriptor of hosted nodes
    exact: bool
    params: list[Parameter]
    results: list[JsonObject]  # from `own_results.describe`


class Descriptor:
    """Owns a descriptor of the core, and frees it when no model uses it any more."""

    def __init__(self, definition: Definition) -> None:
        key = f"#{next(_numbers)}"
        results = definition["results"]
        parameters = tuple(_encode_field(dict(entry), "") for entry in definition["params"])
        metrics = tuple(_encode_result(entry) for entry in results if entry["type"] != "series")
        series = tuple(
            _encode_result(entry | {"type": "double"}) for entry in results if entry["type"] == "series"
        )
        head = definition["name"], definition["title"], definition["doc"]
        _core.define(key, (*head, definition["exact"], definition["has_nodes"], parameters, metrics, series))
        weakref.finalize(self, _core.forget, key).atexit = False
        self.plain = Model(key)
        self.plain.name = definition["name"].removeprefix(FAMILY)
        for entry in definition["params"]:
            _mark_parameter(self.plain.field(entry["name"]), entry, definition["has_nodes"])
        for result in results:
            _mark_result(self.plain, result)


def _mark_parameter(field: Field, entry: Parameter, has_nodes: bool) -> None:
    """Add what the core does not know of a parameter."""
    field["is_own"] = True
    field["is_assumption"] = not has_nodes  # a cluster's values are the user's choice, and no defaults
    field["holds_object"] = entry["type"] == "phrase"
    if field.holds_object and entry["text"] != make_label(None):
        field["default"] = entry["text"]


def _mark_result(model: Model, result: JsonObject) -> None:
    """Mark a metric as the user's. Refuse a series that a plot could not tell from a column."""
    name = result["name"]
    if result["type"] != "series":
        model.metrics[name]["is_own"] = True
    elif name in model.columns.names:
        raise ValueError(
            f"{model.title} already has a column {name!r}; give the series {result['key']!r} another name"
        )


_numbers = itertools.count()
_alive: weakref.WeakValueDictionary[str, Descriptor] = weakref.WeakValueDictionary()


def find_descriptor(definition: Definition) -> Descriptor:
    """Return the descriptor that all models with this definition share."""
    text = json.dumps(definition)
    descriptor = _alive.get(text) or Descriptor(definition)
    _alive[text] = descriptor
    return descriptor


def _encode_result(entry: JsonObject) -> tuple[object, ...]:
    """Exports need a description of each result, so it gets the words of its name."""
    return _encode_field(entry, entry["name"].replace("_", " ").strip())


def _encode_field(entry: JsonObject, doc: str) -> tuple[object, ...]:
    """Return a parameter or result as `read_field` in csrc/binding/defined.c takes it."""
    limit = float(WHOLE_MAX) if entry["type"] == "int" else math.inf
    return (
        entry["name"],
        entry["type"],
        entry.get("unit"),
        entry.get("display"),
        doc,
        entry.get("text"),
        tuple(entry.get("choices", ())),
        entry.get("optional", False),
        entry.get("default", 0.0),
        entry.get("off", 0.0),
        entry.get("min", -limit),
        entry.get("max", limit),
        entry.get("low", 0.0),
        entry.get("high", 0.0),
        entry.get("scale", 0.0),
    )


def model_name(title: str) -> str:
    """The name of the model for a function or class of this name."""
    return FAMILY + (re.sub(r"^[^a-z]+|[^a-z0-9_]", "", title.lower())[:40] or "function")
