"""Scenes as they were before a redesign, for the old editions of lessons whose sentences describe them.

`former_scenes/MODEL.toml` is the model's former scene.toml, with the digests of those `editions`.
"""

from __future__ import annotations

import tomllib
from pathlib import Path

from distlab._base.aliases import JsonObject
from distlab._stage.scene import Scene
from distlab._stage.source import ModelRun
from distlab.lesson import _prose

FOLDER = Path(__file__).resolve().parent / "former_scenes"
UNCHANGED = ("topic", "question", "noun", "harms", "example")  # the keys that these files leave out


def design_of(scene: Scene) -> JsonObject:
    """The design for which the running notebook was written."""
    edition = getattr(_prose.names().get("lesson"), "_edition", "")
    if not edition or not isinstance(scene._source, ModelRun):
        return scene._design
    path = FOLDER / f"{scene._source.model.name}.toml"
    former = tomllib.loads(path.read_text(encoding="utf-8")) if path.is_file() else {}
    if edition not in former.pop("editions", ()):
        return scene._design
    return {key: part for key, part in scene._design.items() if key in UNCHANGED} | former
