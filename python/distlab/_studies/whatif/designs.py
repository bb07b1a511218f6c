"""The design of a test bed in a what-if, whose settings have names such as ``model.ack``."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from distlab._inputs import dotted, of_preset, setup_text
from distlab._inputs.call import resolve
from distlab._inputs.dotted import DESIGN
from distlab._inputs.model import Model
from distlab._inputs.model_cells import is_model
from distlab._inputs.parts import design_models, designs


def flatten(pairs: Iterable[tuple[str, Any]]) -> Iterator[tuple[str, Any]]:
    """Yield the settings, with the TOML table of the design's parameters expanded to dotted names."""
    for name, value in pairs:
        if name == DESIGN and isinstance(value, dict) and not is_model(value):
            yield from ((f"{DESIGN}.{parameter}", setting) for parameter, setting in value.items())
        else:
            yield name, value


def fold(bed: Model, base: Mapping[str, Any], changes: Mapping[str, Any]) -> dict[str, Any]:
    """Return a variant's parameters, with the design and its settings merged into one text.

    A variant that replaces the design does not inherit the base's settings for it.
    """
    inherited = (name for name in base if not (DESIGN in changes and dotted.is_of_design(bed, name)))
    settings = {name: base[name] for name in inherited} | dict(changes)
    design_text = designs.make_text(settings.pop(DESIGN, bed.field(DESIGN).default))
    design_settings = {name: settings.pop(name) for name in list(settings) if dotted.is_of_design(bed, name)}
    plan = resolve(bed, {DESIGN: design_text} | design_settings, check=False)
    (text,), _ = design_models.read_texts(bed, plan.rows, plan.pool)
    return settings | {DESIGN: of_preset.with_presets(text, of_preset.of_setup(design_text))}


def read_setting(bed: Model, settings: Mapping[str, Any], name: str) -> str:
    """Return the value that the design's text gives to the parameter `name`, or "not set"."""
    changes = setup_text.changes_in(fold(bed, settings, {})[DESIGN])
    parts = (change.partition("=") for change in changes)
    return {f"{DESIGN}.{key.strip()}": value for key, _, value in parts}.get(name, "not set")
