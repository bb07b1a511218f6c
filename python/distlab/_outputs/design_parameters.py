"""The parameters with which designs have run on the test bed, and those in which they differ.

Parameters mean something only within one store, so designs of different stores are never compared here.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple, cast

from distlab import _core
from distlab._base import units
from distlab._base.descriptors import Field
from distlab._base.node_classes import INTERNAL, is_node_design
from distlab._inputs import params, setup, setup_text
from distlab._inputs.distribution import Distribution
from distlab._inputs.dotted import DESIGN
from distlab._inputs.model import Model
from distlab._outputs.rows import Rows
from distlab._stored.releases import knows_defaults

VARIES = "varies"
NOT_SET = "not set"


class FittedDesign(NamedTuple):
    """The parameters of a design on the test bed, by who has decided their values."""

    model: Model
    defaults: dict[str, Any]  # the design could have chosen these
    imposed: dict[str, Any]  # these follow from the machines, network, load and faults
    others: dict[str, Any]  # these are as the design has them


def fit_design(result: Rows, point: int) -> FittedDesign:
    """Return the design at a point of a test bed's result, as it has run."""
    if not result.model._hosts_design:
        raise TypeError(f"only results of lab.testbed have a design, but this is one of {result.model.name}")
    if result.origin and not knows_defaults(result.origin.version):
        raise ValueError(
            f"this result was saved by distlab {result.origin.version}, whose test bed may have chosen other "
            "defaults; run it again"
        )
    rows = result.data.rows.reshape(-1)[point : point + 1]
    fitted, default_names, imposed_names = _core.fitted_design(result.model.key, rows, result.data.pool)
    model, row, pool = setup.unpack(*fitted)

    def read(names: list[str]) -> dict[str, Any]:
        return {name: params.decode_for_user(model, model.field(name), row, pool) for name in names}

    other_names = [name for name in model.fields.names if name not in {*default_names, *imposed_names}]
    return FittedDesign(model, read(default_names), read(imposed_names), read(other_names))


def format_value(value: object, field: Field) -> str:
    """Return the value of a parameter as short text, with its unit."""
    if isinstance(value, int):
        return str(value)
    is_constant = isinstance(value, Distribution) and value.kind == "constant"
    return units.value_text(cast("Distribution", value).mean if is_constant else value, field, 6)


class Parameters(NamedTuple):
    """The parameters of one design, over some points of a result."""

    store: str
    texts: dict[str, tuple[str, ...]]  # the distinct values of each parameter
    chosen: frozenset[str]  # those that the user or a preset has set
    times: frozenset[str] = frozenset()  # those that are measured in seconds


class Difference(NamedTuple):
    """A parameter of a design that has another value in some design of the same store."""

    name: str
    value: str
    is_chosen: bool

    def __str__(self) -> str:
        return f"{self.name}{' ' if self.value in (VARIES, NOT_SET) else '='}{self.value}"


def _read_point(result: Rows, point: int) -> Parameters:
    row = result.data.rows.reshape(-1)[point]
    text = str(params.decode(result.model, result.model.field(DESIGN), row, result.data.pool))
    design = fit_design(result, point)
    store, chosen = design.model.name, setup_text.parameters_in(text)
    texts = {
        name: "None" if value is None else format_value(value, design.model.field(name))
        for name, value in (design.defaults | design.others).items()
    }
    if is_node_design(text):
        from distlab._inputs.parts.node_designs import split_label

        store, assignments = split_label(text)
        own = dict(assignment.split("=", 1) for assignment in assignments)
        texts = {name: value for name, value in texts.items() if name not in INTERNAL} | own
        chosen += own
    # The order of the model keeps related parameters together, such as r and w.
    names = [name for name in design.model.fields.names if name in texts]
    times = frozenset(name for name in names if design.model.field(name).unit == "s")
    return Parameters(store, {name: (texts[name],) for name in [*names, *texts]}, frozenset(chosen), times)


def read(result: Rows, points: Iterable[int]) -> Parameters:
    """Return the parameters of the design at these points. Points that cannot be fitted are left out."""
    found = []
    for point in points:
        try:
            found.append(_read_point(result, point))
        except (KeyError, TypeError, ValueError):
            continue
    if len({part.store for part in found}) != 1:
        return Parameters("", {}, frozenset())
    texts: dict[str, tuple[str, ...]] = {}
    for part in found:
        for name, values in part.texts.items():
            texts[name] = tuple(dict.fromkeys(texts.get(name, ()) + values))
    chosen = frozenset(name for part in found for name in part.chosen)
    return Parameters(found[0].store, texts, chosen, found[0].times)


def add_units(label: str, design: Parameters) -> str:
    """Return a design's label as it is shown, in which "lease=10" becomes "lease=10s"."""
    return re.sub(
        r"(\w+)=\d[\d.e+-]*(?=[,)])",
        lambda setting: setting[0] + ("s" if setting[1] in design.times else ""),
        label,
    )


def find_differences(designs: Sequence[Parameters]) -> list[list[Difference]]:
    """Return, for each design, the parameters in which the designs of its store differ."""
    differences = []
    for design in designs:
        relatives = [other for other in designs if other.store == design.store]
        own = []
        for name in dict.fromkeys(name for other in relatives for name in other.texts):
            if len({other.texts.get(name) for other in relatives}) > 1:
                values = design.texts.get(name, (NOT_SET,))
                own.append(Difference(name, values[0] if len(values) == 1 else VARIES, name in design.chosen))
        differences.append(own)
    return differences


def describe(designs: Mapping[str, Parameters]) -> tuple[str, ...]:
    """Return a line for each of these labelled designs that differs from another one of its store."""
    return tuple(
        f"Parameters that differ, in {label}: {', '.join(map(str, differences))}"
        for label, differences in zip(designs, find_differences(list(designs.values())), strict=True)
        if differences
    )
