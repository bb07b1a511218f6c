"""The example scenes of the playground as scripts, which a page can also load from disk; see `stage.js`."""

from __future__ import annotations

from collections.abc import Iterable

from distlab._inputs.model import Model
from distlab._stage import design, page, script
from distlab._stage.show import show

PLAYER = """async (host, payload) => {
const player = await mount(host, payload, STYLE, { simulate: pageSimulator(payload) });
if (!prefersStill()) player.transport.play(READING);
return player;
}"""


def has_scene(model: Model) -> bool:
    """Whether a model has an example on the stage."""
    return design.load(model.name) is not None


def _example(model: Model) -> str:
    payload = show(model)._payload(has_core=True)
    return f"document.currentScript.brings = {page.embedded(payload)};\n"


def files(models: Iterable[Model]) -> dict[str, str]:
    """The texts of the player and of each model's example, by their paths."""
    found = {f"scenes/{model.name}.js": _example(model) for model in models if has_scene(model)}
    start = PLAYER.replace("STYLE", page.player_style())
    player = f'"use strict";{{{script.bundle("mount")}\ndocument.currentScript.brings = {start};}}\n'
    return found and found | {"scenes/player.js": player}
