"""The ways to write a model in a cell, and a topology as a dict from names to rows.

    topology={"api": {"calls": "db", "workers": 16}, "db": dl.preset("etcd")}

However a model is written, its cell holds the text of a setup.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from functools import cache
from typing import Any

import numpy as np

from distlab import _core
from distlab._base import notices
from distlab._base.checks import is_nan, naming, short, warn
from distlab._base.descriptors import Fields, describe
from distlab._base.late import public
from distlab._base.node_classes import is_nodes
from distlab._inputs import dotted
from distlab._inputs.of_preset import OfPreset

GRAPH = "services.graph"
_SETUP = re.compile(r"\s*([A-Za-z_]\w*(?:\.\w+)*)\s*(\(.*\))?\s*", re.DOTALL)
_WAYS = 'a name, dl.setup(...), dl.preset(...) or a dict such as {"name": "consensus.raft", "nodes": 3}'


class PresetText(str):
    """The setup text of a model. `brought` names the parameters that a preset, not the user, has set."""

    brought: frozenset[str] = frozenset()
    origin: OfPreset | None = None


# Models in cells


def is_preset(value: object) -> bool:
    """Return whether a value is a Preset, tested without importing that class."""
    return isinstance(value, dict) and hasattr(value, "model")


def _is_model_instance(value: object) -> bool:
    """Return whether a value is a Model instance, tested without importing that class."""
    return hasattr(type(value), "docstring")


def is_model(value: object) -> bool:
    """Return whether a value is one of the ways to write a model."""
    if isinstance(value, str):
        match = _SETUP.fullmatch(value)
        return match is not None and ("." in match[1] or match[1] in _core.models())
    has_name = isinstance(value, Mapping) and any(
        isinstance(value.get(key), str) for key in ("name", "preset")
    )
    return has_name or _is_model_instance(value) or is_preset(value) or is_nodes(value)


def model_text(value: Any, has_callees: bool) -> str | None:
    """Return the setup text for a model in any of its accepted forms, or None if `value` is None."""
    if value is None or isinstance(value, str):
        return value
    if not is_model(value):
        raise TypeError(f"a model is {_WAYS}, not {short(value)}")
    if _is_model_instance(value):
        return str(value.name)
    if is_nodes(value):
        return str(public("setup")(value))
    if is_preset(value):
        return _preset_text(value, (), has_callees)
    keywords = dict(value)
    if "preset" not in keywords:
        return str(public("setup")(keywords.pop("name"), **keywords))
    preset = public("preset")(keywords.pop("preset"), **keywords)
    return _preset_text(preset, keywords, has_callees)


def _preset_text(preset: Any, set_by_user: Collection[str], has_callees: bool) -> str:
    """Return a preset's setup text, without its own values for parameters that the graph replaces."""
    from distlab._real.products import PRODUCTS

    adapter = describe(preset.model).adapter
    if adapter is None:
        raise ValueError(f"preset {preset.name} is one of {preset.model}, which cannot be a component")
    for name, value in preset.settings.items():
        if isinstance(value, (list, tuple, range, np.ndarray)):
            raise TypeError(
                f"preset {preset.name}: {name} must be a single value in a component; sweep a parameter of "
                "its model, or a list of presets as db.model"
            )
    replaced = {*adapter.replaced, *(adapter.replaced_by_calls if has_callees else ())}
    product = PRODUCTS[preset.name]
    with notices.recording(silent=True):  # dl.preset has already said all this
        from_settings = product.parameters(preset.settings)
    scalar_values = {
        key: cell
        for key, cell in preset.items()
        if isinstance(cell, (str, int, float, type(None))) and key not in set_by_user
    }
    set_by_preset = {
        name
        for name, value in scalar_values.items()
        if name in from_settings and value == from_settings[name]
    }
    for setting in product.settings:
        affected = [name for name in setting.parameters if name in from_settings]
        if affected and replaced >= set(affected) and preset.settings[setting.name] != setting.default:
            names = ", ".join(affected)
            text = f"preset {preset.name}: {setting.name} has no effect, because the graph replaces {names}"
            warn(text, code="left_out")
    parameters = {name: value for name, value in preset.items() if name not in set_by_preset & replaced}
    text = PresetText(public("setup")(preset.model, **parameters))
    text.brought = frozenset(set_by_preset - replaced - {"system"})
    text.origin = OfPreset(preset.name, preset.settings)
    return text


def with_parameters(text: str, values: Mapping[str, Any]) -> str:
    """Return a model's setup text with `values` added. They now count as set by the user, not by a preset."""
    new_text = PresetText(public("setup")(text, **values))
    new_text.brought = getattr(text, "brought", new_text.brought) - {
        name.partition(".")[0] for name in values
    }
    new_text.origin = getattr(text, "origin", None)
    return new_text


def names_callees(cell: object) -> bool:
    """Return whether a cell of the column `calls` names at least one service."""
    if isinstance(cell, (str, list, tuple)):
        return bool(cell) and cell != "none"
    return isinstance(cell, (int, float, np.integer)) and not is_nan(cell)


def model_cells(columns: Mapping[str, Sequence[object]]) -> list[object]:
    """Return the column `model` of a table, with each model as text."""
    cells = []
    for k, cell in enumerate(columns["model"]):
        if isinstance(cell, Mapping) or _is_model_instance(cell) or is_nodes(cell):
            name = columns["name"][k] if "name" in columns else None
            with naming(f"service {name}" if isinstance(name, str) else f"row {k}"):
                cell = model_text(cell, "calls" in columns and names_callees(columns["calls"][k]))
        cells.append(cell)
    return cells


# Topologies as dicts


@cache
def _cell_names() -> set[str]:
    return {"name", *dotted.settings_of(Fields(describe(GRAPH).params)["topology"])}


def _are_rows(value: object) -> bool:
    if not isinstance(value, Mapping) or not value or is_preset(value):
        return False
    return all(isinstance(row, Mapping) or is_model(row) for row in value.values())


def is_system(value: Any) -> bool:
    """Return whether a value is a topology written as {name: row}, rather than an axis {label: topology}."""
    return _are_rows(value) and not any(
        _are_rows(row)
        and not row.keys() <= {*_cell_names(), "preset", "settings", "instance"}
        and not is_model(row)
        for row in value.values()
    )


def rows_of(system: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the rows of a system, each with its name."""
    return [{"name": name} | cells_of(name, row) for name, row in system.items()]


def cells_of(name: str, row: Any) -> dict[str, Any]:
    """Return the cells of a row. The row may be a dict of cells, a model, or a dict that mixes both."""
    if not isinstance(row, Mapping) or is_preset(row):
        return {"model": row}
    row = {key: value for key, value in row.items() if (key, value) != ("name", name)}
    if not is_model(row) and (row.get("model") is None or row.keys() <= _cell_names()):
        return row
    with naming(f"service {name}"):
        if not is_model(row):
            model_parameters = {key: row.pop(key) for key in list(row) if key not in _cell_names()}
            text = model_text(row["model"], names_callees(row.get("calls")))
            return row | {"model": with_parameters(text or "", model_parameters)}
        if "model" in row or row.keys() >= {"name", "preset"}:
            raise ValueError("give only one of model, preset and the name of a model")
        model = describe(public("preset")(row["preset"]).model if "preset" in row else row["name"])
        parameter_names = {field.name for field in model.params} - set(
            model.adapter.replaced if model.adapter else ()
        )
        cells = {key: row.pop(key) for key in list(row) if key in _cell_names() and key != "name"}
        for key in (key for key in cells if key in parameter_names):
            raise ValueError(
                f"{key} is both a setting of the service and a parameter of {model.name}: put the model and "
                "its parameters into the cell `model`"
            )
    return cells | {"model": row}
