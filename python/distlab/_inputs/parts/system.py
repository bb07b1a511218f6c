"""Find the components in the arguments of a call, before the arguments are converted to rows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from distlab._base.checks import naming
from distlab._base.descriptors import Field
from distlab._inputs import dotted, phrase
from distlab._inputs.model import Model, find
from distlab._inputs.model_cells import is_model, is_preset, is_system, model_text, names_callees
from distlab._inputs.of_preset import OfPreset, of_setup
from distlab._inputs.parts.components import with_texts
from distlab._inputs.table import BLANK, Table, table, table_of_text


def _values(value: Any) -> Iterable[object]:
    """Return the values of an axis. If `value` is not an axis, return it in a list of one."""
    if hasattr(value, "fn"):
        value = value.values if value.fn is None else ()
    if is_model(value) or is_system(value):
        return [value]
    if isinstance(value, dict):
        return value.values()
    return value if isinstance(value, (list, tuple)) or getattr(value, "ndim", 0) == 1 else [value]


def _in_table(value: Any) -> Iterator[tuple[str, object, bool]]:
    """Yield (name, the cell `model`, whether it calls other services) for each row of a topology."""
    if isinstance(value, str) and "model" not in value and "calls" not in value:
        return
    with suppress(ValueError):  # reported when the parameter is read
        value = table_of_text(value) if isinstance(value, str) else value
    value = table(value) if is_system(value) else value
    if isinstance(value, Table) and "name" in value.columns:
        blank = [BLANK] * len(value)
        names, models, calls = (value.columns.get(column, blank) for column in ("name", "model", "calls"))
        yield from zip(map(str, names), models, map(names_callees, calls), strict=True)


def _mentioned(topology: Field, given: Sequence[Mapping[str, object]]) -> list[tuple[str, str, bool]]:
    """Return (name, setup text, whether it calls other services) for each component in a call's keywords."""
    pairs = [pair for keywords in given for pair in keywords.items()]
    model_overrides = {row: value for name, value in pairs if (row := dotted.model_cell(topology, name))}
    tables = (item for name, value in pairs if name == topology.name for item in _values(value))
    if not model_overrides:
        tables = (item for item in tables if not isinstance(item, str) or "model" in item)
    rows = [row for item in tables for row in _in_table(item)]
    callers = {name for name, _, has_callees in rows if has_callees}
    rows = [row for row in rows if row[0] not in model_overrides]
    for row, value in model_overrides.items():
        with naming(f"{row}.model"):
            rows += [(row, model_text(item, row in callers), row in callers) for item in _values(value)]
    return [
        (row_name, text, calls)
        for row_name, text, calls in rows
        if isinstance(text, str) and not _is_none(text)
    ]


def _is_none(text: str) -> bool:
    return text.strip() in ("", "none", "None")


def _expand_shorthands(value: Any) -> Any:
    """Expand a system's shorthands: None is a row without cells, and a word such as "raft" is a model.

    A value that is no system is returned unchanged.
    """
    if not isinstance(value, dict) or is_preset(value):
        return value
    words = [key for key, row in value.items() if isinstance(row, str) and row.isidentifier()]
    rows = value | {key: {"model": value[key]} for key in words if not _is_none(value[key])}
    filled_rows = {key: row for key, row in rows.items() if row is not None}
    return {key: {} if row is None else row for key, row in rows.items()} if is_system(filled_rows) else value


def prepared(model: Model, given: Mapping[str, Any]) -> tuple[Model, dict[str, Any]]:
    """Return the model with the components that these keywords name, and the converted keywords."""
    if model._topology is None:
        return model, dict(given)
    converted = convert_dicts(model._topology, given)
    return of_call(model, [converted])[0], converted


def convert_dicts(topology: Field, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the keywords of a call with each dict that describes a topology or a model as a table or a text.

    Such a dict would be mistaken for an axis.
    """
    given = dict(given)
    if is_system(rows := _expand_shorthands(given.get(topology.name))):
        given[topology.name] = table(rows)
    callers = None
    for name, value in given.items():
        if (row := dotted.model_cell(topology, name)) and isinstance(value, dict) and is_model(value):
            if callers is None:
                callers = {
                    entry[0]
                    for item in _values(given.get(topology.name))
                    for entry in _in_table(item)
                    if entry[2]
                }
            with naming(name):
                given[name] = model_text(value, row in callers)
    return given


def _list_brought(text: str) -> set[str]:
    """Return the parameters of a component that its preset has set, also by way of ``dl.setup``."""
    of_setups = {name for origin in of_setup(text) for name in origin.product.parameters({})}
    return {*getattr(text, "brought", ()), *(of_setups - {"system"})}


def of_call(model: Model, given: Sequence[Mapping[str, object]]) -> tuple[Model, set[str]]:
    """Return the model with the components in these values or axes, and the dotted names that presets set."""
    if model._topology is None or dotted.COMPONENTS not in model.outputs:
        return model, set()
    components = _mentioned(model._topology, given)
    set_by_presets = {f"{row}.{name}" for row, text, _ in components for name in _list_brought(text)}
    components = [(row.strip(), phrase.unwrapped(text), calls) for row, text, calls in components]
    return with_texts(model, components, find), set_by_presets


def presets_of(model: Model, given: Sequence[Mapping[str, object]]) -> list[OfPreset]:
    """Return the presets of products among the components that these values or axes name."""
    if model._topology is None or not model.components:
        return []
    return [
        origin._replace(service=row.strip())
        for row, text, _ in _mentioned(model._topology, given)
        for origin in (getattr(text, "origin", None), *of_setup(text))
        if origin
    ]


def update_components(model: Model, given: Mapping[str, object]) -> Model:
    """Return the model with those components replaced that settings such as ``db.model`` change."""
    if model._topology is None or dotted.COMPONENTS not in model.outputs:
        return model
    changed_rows = {dotted.model_cell(model._topology, name) for name in given}
    callers = {row for row, _, has_callees in model._components if has_callees}
    old_components = [
        (row, inner.name)
        for row, models in model.components.items()
        for inner in models
        if row not in changed_rows
    ]
    new_components = [(row, text) for row, text, _ in _mentioned(model._topology, [given])]
    return with_texts(
        model, ((row, text, row in callers) for row, text in old_components + new_components), find
    )
