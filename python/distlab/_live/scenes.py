"""The example scenes of the playground as scripts, which a page can also load from disk; see `stage.js`."""

from __future__ import annotations

from collections.abc import Iterable

from distlab._inputs.model import Model
from distlab._stage import design, designs, page
from distlab._stage.show import show


def has_scene(model: Model) -> bool:
    """Return whether a model has a scene design, and thus an animated example."""
    return design.load(model.name) is not None


def _example(model: Model) -> str:
    payload = show(model)._payload(has_core=True)
    return f"document.currentScript.brings = {page.embedded(payload)};\n"


def marks(models: Iterable[Model]) -> dict[str, str]:
    """Return, for each path of `files`, a regular expression by which an earlier output is recognised."""
    scripts = {
        f"scenes/{model.name}.js": r"^document\.currentScript\.brings = "
        for model in models
        if has_scene(model)
    }
    return scripts and scripts | {"scenes/player.js": r"\nofferStage\("}


def files(models: Iterable[Model]) -> dict[str, str]:
    """Return the scripts of the player and of each model's example, keyed by relative path."""
    scripts = {f"scenes/{model.name}.js": _example(model) for model in models if has_scene(model)}
    player = f'"use strict";{designs.script(" ".join(scripts))}{page.stage()}\n'
    return scripts and scripts | {"scenes/player.js": player}
