"""The components of a what-if: services whose sections name a model or the preset of a product.

    [services.db]
    preset = "etcd"                  # or model = { name = "consensus.raft", nodes = 3 }
    settings = { heartbeat-interval = 50 }    # or the path of a file
    workers = 16                     # a setting of the service
    fsync = "2ms"                    # a parameter of its model

A variant can override any one of these keys, so the text of the model is assembled only after that.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from distlab._base.files import check_file, is_text
from distlab._inputs import dotted, model_cells, params
from distlab._inputs.model import Model
from distlab._inputs.preset_table import PRESETS
from distlab._inputs.presets import preset
from distlab._inputs.setup import read

SETTINGS = "settings."
OF_FILES = ("settings", "instance")  # the keys that name a configuration


def is_of_preset(key: str) -> bool:
    """Whether a key of a section names the preset, or one of the product's settings."""
    return key in ("preset", *OF_FILES) or key.startswith(SETTINGS)


def section_model(row: Mapping[str, Any]) -> Any:
    """Return the model that a service's section selects, or None. The later of `model` and `preset` wins."""
    model: Any = None
    settings: dict[str, Any] = {}
    for key, value in row.items():
        if key == "model":
            model, settings = (None if value == "none" else value), {} if model else settings
        elif key == "preset":
            model = {"preset": value}
        elif key.startswith(SETTINGS):
            settings[key.removeprefix(SETTINGS)] = value
    files = {key: row[key] for key in OF_FILES if key in row and model == {"preset": row.get("preset")}}
    if not settings and not files and ("preset" in row or row.keys().isdisjoint(OF_FILES)):
        return model
    if not isinstance(model, dict) or "preset" not in model:
        raise ValueError('settings are those of a product, and need a preset such as preset = "etcd"')
    product = PRESETS[preset(model["preset"]).name]
    model = model | files
    earlier = model.get("settings", [])
    overrides = {product.setting(key).name: value for key, value in settings.items()}
    return model | {"settings": [*(earlier if isinstance(earlier, list) else [earlier]), overrides]}


def located(settings: Any, folder: Path) -> Any:
    """Return the value of `settings` with its paths made absolute, relative to `folder`."""
    if isinstance(settings, list):
        return [located(entry, folder) for entry in settings]
    if not isinstance(settings, str) or is_text(settings):
        return settings
    check_file(folder / settings)
    return str((folder / settings).absolute())


def name_of(row: Mapping[str, Any]) -> str | None:
    """Return the name of the model that a service's section selects, or None."""
    model = section_model({key: value for key, value in row.items() if key in ("model", "preset")})
    if isinstance(model, dict) and model_cells.is_model(model) and not hasattr(model, "model"):
        return str(preset(model["preset"]).model if "preset" in model else model["name"])
    text = model.model if hasattr(model, "model") else model_cells.model_text(model, False)
    return text and str(text).partition("(")[0].strip()


def cells(graph: Model, service: str, row: Mapping[str, Any]) -> dict[str, Any]:
    """Return a section as cells of the topology, with its model's parameters folded into the `model` cell.

    `graph` is the graph model that includes this component.
    """
    service_cells: dict[str, Any] = {}
    model_parameters: dict[str, Any] = {}
    for key, value in row.items():
        if key != "model" and not is_of_preset(key):
            setting = dotted.setting(graph, f"{service}.{key}")
            (service_cells if setting.of is None else model_parameters)[setting.field.name] = value
    text = model_cells.model_text(section_model(row), bool(service_cells.get("calls")))
    if text is None:
        return service_cells
    return service_cells | {
        "model": model_cells.with_parameters(text, model_parameters) if model_parameters else text
    }


def value_in(graph: Model, name: str, row: Mapping[str, Any], text: str) -> Any:
    """Return the value of a component's setting `name` when its section `row` does not give one.

    `text` is the component's model, written as text.
    """
    key = name.partition(".")[2]
    if key.startswith(SETTINGS):
        selection = section_model(row)
        configured = preset(
            selection["preset"], settings=selection.get("settings"), instance=selection.get("instance")
        )
        return configured.settings[PRESETS[configured.name].setting(key.removeprefix(SETTINGS)).name]
    if key in ("model", "preset"):
        return row.get("preset", text)
    model, stored, pool = read(text)
    parameter = dotted.setting(graph, name).field.name
    value = params.decode(model, model.field(parameter.removesuffix(dotted.MEAN)), stored, pool)
    return value.mean if parameter.endswith(dotted.MEAN) else value
