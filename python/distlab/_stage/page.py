"""Build the payload that describes a scene to the player, and the HTML around it."""

from __future__ import annotations

import base64
import functools
import gzip
import json
import zlib
from collections.abc import Callable, Mapping

from distlab._base import policy_text, units
from distlab._base.aliases import JsonObject
from distlab._base.descriptors import Field
from distlab._inputs import params as _params
from distlab._inputs import recipe
from distlab._inputs.distribution import Distribution
from distlab._inputs.setup import names_own_model
from distlab._markup import markup
from distlab._pages import cores
from distlab._pages.twin import to_type
from distlab._stage import design as _design
from distlab._stage import script
from distlab._stage.source import ModelRun, Source, Window, faults_text, model_run

Answer = Callable[[Mapping[str, str], Window | None, str], tuple[JsonObject, bytes]]
# The keys of a design that the player does not read.
PYTHON_ONLY_KEYS = (
    "example",
    "faults",
    "strip",
    "question",
    "topic",
    "heading",
    "remark",
    "span",
    "system",
)
NO_POLICIES = "only built-in policies run in a page"
NO_NODES = "nodes in Python cannot run in a page"
EXTRACT = (
    'const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));'
    "const textContent = await new Response(stream).text();"
    'document.body.append(Object.assign(document.createElement("script"), { type: "module", textContent }));'
)


def _brief_value(run: ModelRun, field: Field) -> str:
    value = _params.decode(run.model, field, run.row, run.pool)
    if isinstance(value, Distribution):
        return ("" if value.variance == 0 else "about ") + units.value_text(float(f"{value.mean:.3g}"), field)
    return "off" if value is None else units.value_text(value, field)


def _slowed_settings(run: ModelRun, names: list[str]) -> list[str]:
    """Describe the settings that the example has slowed down, such as "delay is 1 s instead of 5 ms"."""
    default_run = model_run(run.model, run.seed, {})
    texts = [
        (f.name, _brief_value(run, f), _brief_value(default_run, f)) for f in map(run.model.field, names)
    ]
    return [f"{name} is {now} instead of {default}" for name, now, default in texts if now != default]


def _control(run: ModelRun, design: JsonObject, control: JsonObject) -> JsonObject:
    """Describe a control of the example.

    Each option lists its values three times: as texts for the core, as Python literals, and for captions.
    """
    options = {}
    for label, values in control["options"].items():
        changed_run = run.changed(values)
        params = changed_run.params()
        options[label] = {
            "set": {
                name: str(value).lower() if isinstance(value, bool) else str(value)
                for name, value in values.items()
            },
            "literals": {
                name: json.dumps(v) if isinstance(v, str) else repr(v) for name, v in values.items()
            },
            "params": {name: params[name] for name in _design.named(design, "param") if name in values},
        }
    return {"name": control["name"], "usual": control["usual"], "options": list(options.items())}


def for_player(design: JsonObject) -> JsonObject:
    """The part of a design that the player reads."""
    return {key: value for key, value in design.items() if key not in PYTHON_ONLY_KEYS}


def offering(design: JsonObject, source: Source, inside: str = "") -> JsonObject:
    """Return the design with only the kinds of click (`harms`) that this run accepts as faults.

    `inside` names the component that the design draws, if any.
    """
    if not isinstance(source, ModelRun) or not design.get("harms"):
        return design
    if (plan := faults_text(source.model, source.row, source.pool)) is None:
        return design
    plan_prefix, node_prefix = "" if plan in ("", "none") else f"{plan}; ", inside and f"{inside}."
    accepted = {}
    for name, row in design["harms"].items():
        ends = f"node={node_prefix}0" + (f", peer={node_prefix}1" if name == "cut" else "")
        if source.takes({"faults": f"{plan_prefix}{row}, {ends}, at=0, lasts=1ms, by_hand=true"}):
            accepted[name] = row
    return design | {"harms": accepted}


def component(name: str, design: JsonObject, names: str | None) -> JsonObject:
    """Describe a component for the player, without its recording; see `Part` in player/session.js."""
    return {"name": name, "design": for_player(design), "names": names}


def payload(source: Source, design: JsonObject, example: JsonObject, window: Window) -> JsonObject:
    """Describe a scene for the player, without its recording; see `Payload` in player/session.js."""
    is_unchanged_example = example and not example["own_faults"]
    scene_data: JsonObject = {
        "design": for_player(offering(design, source)),
        "title": source.title,
        "topic": design.get("topic", source.title) if example or "heading" in design else source.title,
        "question": design["question"]
        if is_unchanged_example
        else design.get("heading", f"A run of {source.title}"),
        "window": window,
        "lasts": example.get("lasts"),
        "faults": None,
        "slowed": [],
        "controls": [],
    }
    if isinstance(source, ModelRun) and example:
        scene_data["slowed"] = _slowed_settings(source, example.get("slowed", []))
        scene_data["controls"] = [
            _control(source, design, control) for control in example.get("controls", [])
        ]
    return scene_data | source.about()


def why_no_core(source: Source) -> str:
    """Return the reason why a page cannot simulate this run, or "" if it can."""
    if not isinstance(source, ModelRun) or _design.path_of(source.model.name) is None:
        return "only built-in models run in a page"
    if names_own_model(source.model, source.pool):
        return "only built-in models run in a page, also as components"
    if policy_text.in_pool(source.pool):
        return NO_NODES if source.model._node_designs else NO_POLICIES
    if source.choices is not None or not source.has_usual_key:
        return "a page repeats only runs that follow from their seed"
    try:
        recipe.settings_of(source.model, source.row, source.pool)
    except ValueError as error:
        return str(error)
    return "" if cores.available() else f"this installation has no core for pages ({cores.REMEDY})"


def embedded(value: object) -> str:
    """Return JSON that is safe inside a script element."""
    return json.dumps(value, separators=(",", ":")).replace("<", "\\u003c")


def _deflated(text: str) -> str:
    return base64.b64encode(gzip.compress(text.encode(), mtime=0)).decode()


def packed(value: object) -> str:
    """Encode a value as gzipped JSON in base64, which `unpacked` in player/packed.js decodes."""
    return _deflated(json.dumps(value, separators=(",", ":")))


@functools.lru_cache(maxsize=8)
def self_extracting(code: str) -> str:
    """Return a <script> element that holds a module compressed, to about a third, and runs it."""
    decode_expression = f'Uint8Array.from(atob("{_deflated(code)}"), (c) => c.charCodeAt(0))'
    return f'<script type="module">const bytes = {decode_expression};{EXTRACT}</script>'


def player_style() -> str:
    """The style sheets of the player, as a string in JavaScript."""
    return embedded(script.style("stage") + script.style("choice") + script.style("player"))


@functools.cache
def stage() -> str:
    """Return a JavaScript statement that publishes the player to the other scripts of a page."""
    return f"{{{script.bundle('offer')}\nofferStage({player_style()});}}"


@functools.cache
def _player_digest() -> str:
    return f"{zlib.crc32(stage().encode()):08x}"


def player_element() -> str:
    """Return the script element that publishes the player and starts all scenes above it."""
    start = f'distlabStage.mountBlocks(distlabStage.css, "{_player_digest()}");'
    return self_extracting(stage() + start)


def worker_element() -> str:
    """Return the element with the source of the worker that runs the core."""
    return f'<script type="text/plain" id="distlab-worker">{script.bundle("worker", cores.HERE)}</script>'


def core_elements(address: str | None = None) -> str:
    """Return the HTML for the core and its worker, which `openCore` needs.

    The core is embedded, or loaded from `address` if that is given.
    """
    if address is None:
        return f'<script id="distlab-core">{cores.core_script()}</script>{worker_element()}'
    return f'<script src="{address}"></script>{worker_element()}'


def answered(answer: Answer, request: JsonObject) -> tuple[JsonObject, list[bytes]]:
    """Handle a request from `kernelSimulator` in player/simulator.js; return (reply, binary buffers)."""
    window = request["window"] and tuple(request["window"])
    result, recording = answer(request["set"], window, request.get("open", ""))
    return {"result": result}, [recording]


def breakable(payload: JsonObject, source: Source) -> JsonObject:
    """Add `rerun` to a payload if clicks can inject faults and a page's core can simulate the run."""
    can_be_harmed = payload["faults"] is not None and payload["design"].get("harms")
    return with_rerun(payload, source) if can_be_harmed and not why_no_core(source) else payload


def with_rerun(about: JsonObject, source: Source) -> JsonObject:
    """Add `rerun`, the request with which a page's core repeats the run, if the source is a model's run."""
    if not isinstance(source, ModelRun):
        return about
    settings = recipe.settings_of(source.model, source.row, source.pool)
    return about | {"rerun": {"set": settings, "columns": _design.named(about["design"], "result")}}


def document(about: JsonObject) -> str:
    """Return a standalone page that plays a scene. It embeds the core if the payload has `rerun`."""
    core = core_elements() if "rerun" in about else ""
    data = f'<script type="text/plain" id="scene">{packed(about)}</script>'
    code = self_extracting(f"{script.bundle('page')}\nopenPage({player_style()});")
    fallback = f"<noscript>{markup.escape(about['question'])} This page needs JavaScript.</noscript>"
    return markup.document(
        about["question"], "body{margin:0}", f"<main></main>{fallback}{data}{core}{code}", responsive=True
    )


def block(about: JsonObject, twin: str = "", *, player: bool = True) -> str:
    """Return the HTML that plays a recording in a notebook without a kernel.

    `twin` is the id of the widget that hides this block. An embedded player also starts all blocks above it,
    so those blocks can pass `player=False`. The data are inside a <template> element, where players from
    other distlab releases in the same notebook do not find them.
    """
    data = f'<script type="application/json">{embedded(about)}</script>'
    data = f'<template data-player="{_player_digest()}">{data}</template>'
    code = player_element() if player else ""
    mark = f' data-twin="{twin}"' if twin else ""
    # `data-spec` tells the exporter of lessons to add the core to the page.
    if "rerun" in about:
        mark += f' data-spec="{markup.escape(about["title"])}"'
    steps = "".join(f"<li>{step['html']}</li>" for step in about.get("steps", ()))
    fallback = "<p>This scene plays in a trusted notebook. Trust it, or run the cell again.</p>"
    fallback += steps and f"<ol>{steps}</ol>"
    return f'<div class="distlab-scene"{mark}>{fallback}{data}</div>{code}'


def to_break(source: Source, about: JsonObject, twin: str = "") -> str:
    """Return HTML with a line of Python that injects a fault, for readers who cannot click.

    It is empty if the scene takes no faults. `twin` is the id of the widget that hides it.
    """
    harms = about["design"].get("harms")
    if not harms or about["faults"] is None or "call" not in about or about["open"]:
        return ""
    (head, tail), (begin, end) = about["call"], about["window"]
    if head.startswith("your_run."):  # no variable holds the cluster or its run
        return ""
    fault = f"{next(iter(harms.values()))}, node=0, at={begin + (end - begin) / 3:.3g}s"
    faults = fault if about["faults"] in ("", "none") else f"{about['faults']}; {fault}"
    if isinstance(source, ModelRun) and not source.takes({"faults": faults}):
        return ""
    literals = about.get("literals", {}) | {"faults": json.dumps(faults)}
    arguments = "".join(f", {name}={text}" for name, text in literals.items())
    line = f"{head}{arguments}{tail}.show(window=({begin:.12g}, {end:.12g}))"
    instructions = to_type("Run this in a new cell, with your own node and time in the last fault:", line)
    mark = f' data-twin="{twin}"' if twin else ""
    return f"<details{mark}><summary>Break it by typing instead</summary>{instructions}</details>"


def module() -> str:
    """The player as the module of a widget."""
    return f"{script.bundle('widget')}\nexport default widgetOf({player_style()});"


@functools.cache
def linked_module(start: str) -> str:
    """Return the player and the linked view as one module, which ends by calling `start(css)`."""
    css = script.style("stage") + script.style("live", cores.HERE) + script.style("linked", cores.HERE)
    return f"{stage()}{script.bundle('sweep_view', cores.HERE)}\n{start}({embedded(css)});"
