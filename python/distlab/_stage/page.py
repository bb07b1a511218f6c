"""What the player is told about a scene, and the page around it."""

from __future__ import annotations

import base64
import gzip
import json

from distlab._base import units
from distlab._base.aliases import JsonObject
from distlab._base.descriptors import Field
from distlab._inputs import params as _params
from distlab._inputs import recipe
from distlab._inputs.distribution import Distribution
from distlab._inputs.literal import literal
from distlab._pages import markup
from distlab._stage import design as _design
from distlab._stage import script
from distlab._stage.source import ModelRun, Source, Window, model_run

OWN_KEYS = ("example", "faults", "strip", "question", "topic")  # of a design; the player does not read them
EXTRACT = (
    'const bytes = Uint8Array.from(atob("PACKED"), (c) => c.charCodeAt(0));'
    'const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));'
    "const textContent = await new Response(stream).text();"
    'document.body.append(Object.assign(document.createElement("script"), { type: "module", textContent }));'
)


def _literals(run: ModelRun) -> dict[str, str]:
    """The parameters that differ from their defaults, as Python."""
    changed = _params.changed(run.model, run.row, run.pool, but=["faults"])
    for field in (field for field in map(run.model.field, changed) if field.type == "table"):
        changed[field.name] = recipe.table_text(field, run.row, run.pool)
    return {name: literal(value, name) for name, value in changed.items()}


def _faults(run: ModelRun) -> str | None:
    """The run's plan as text; None if its model takes none."""
    if "faults" not in run.model.fields.names:
        return None
    field = run.model.field("faults")
    return (
        ""
        if _params.decode(run.model, field, run.row, run.pool) is None
        else recipe.table_text(field, run.row, run.pool)
    )


def _briefly(run: ModelRun, field: Field) -> str:
    value = _params.decode(run.model, field, run.row, run.pool)
    if isinstance(value, Distribution):
        return f"{units.value_text(float(f'{value.mean:.3g}'), field)}{'' if value.variance == 0 else ' on average'}"
    return "off" if value is None else units.value_text(value, field)


def _slowed(run: ModelRun, names: list[str]) -> list[str]:
    """Each setting that was slowed for the eye, beside its default."""
    usual = model_run(run.model, run.seed, {})
    texts = [(f.name, _briefly(run, f), _briefly(usual, f)) for f in map(run.model.field, names)]
    return [f"{name} is {now} instead of {default}" for name, now, default in texts if now != default]


def _control(run: ModelRun, design: JsonObject, control: JsonObject) -> JsonObject:
    """A control of the example. Each option has what it sets: as texts, as Python and as captions see it."""
    options = {}
    for label, values in control["options"].items():
        other = run.changed(values)
        used = other.params()
        options[label] = {
            "set": {
                name: str(value).lower() if isinstance(value, bool) else str(value)
                for name, value in values.items()
            },
            "literals": {
                name: json.dumps(v) if isinstance(v, str) else repr(v) for name, v in values.items()
            },
            "params": {name: used[name] for name in _design.named(design, "param") if name in values},
        }
    return {"name": control["name"], "usual": control["usual"], "options": list(options.items())}


def payload(source: Source, design: JsonObject, example: JsonObject, window: Window) -> JsonObject:
    """A scene without its recording; Payload in player/session.js describes it."""
    about: JsonObject = {
        "design": {key: value for key, value in design.items() if key not in OWN_KEYS},
        "title": source.title,
        "topic": design.get("topic", source.title),
        "question": design["question"] if example else f"A run of {source.title}",
        "window": window,
        "lasts": example.get("lasts"),
        "faults": None,
        "slowed": [],
        "controls": [],
    }
    if not isinstance(source, ModelRun):
        return about
    return about | {
        "seed": str(source.seed),
        "rep": source.at[1],
        "literals": _literals(source),
        "faults": _faults(source) if source.repeats else None,
        "slowed": _slowed(source, example.get("slowed", [])),
        "controls": [_control(source, design, control) for control in example.get("controls", [])],
    }


def embedded(value: object) -> str:
    """JSON that can stand in a script element, whatever its texts are."""
    return json.dumps(value, separators=(",", ":")).replace("<", "\\u003c")


def self_extracting(code: str) -> str:
    """A script element that holds a module in a third of its size, and runs it."""
    packed = base64.b64encode(gzip.compress(code.encode(), mtime=0)).decode()
    return f'<script type="module">{EXTRACT.replace("PACKED", packed)}</script>'


def document(about: JsonObject) -> str:
    """A whole page that plays a scene."""
    css = embedded(script.style("stage") + script.style("player"))
    data = f'<script type="application/json" id="scene">{embedded(about)}</script>'
    code = self_extracting(f"{script.bundle('page')}\nopenPage({css});")
    return markup.document(about["question"], "body{margin:0}", f"<main></main>{data}{code}", responsive=True)
