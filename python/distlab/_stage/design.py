"""The design of a scene: the scene.toml beside a model. docs/reference/scenes.md explains its keys."""

from __future__ import annotations

import functools
import json
import re
import tomllib
from collections.abc import Iterator, Mapping
from pathlib import Path

from distlab._base.aliases import JsonObject

PACKAGE = Path(__file__).resolve().parent.parent
# The row that each kind of click in the player adds to the `faults` parameter. A design selects the kinds
# that it offers, and may replace their rows.
HARMS = {
    "crash": "kind=crash",
    "pause": "kind=pause",
    "slow": "kind=slow, amount=4",
    "isolate": "kind=isolate",
    "cut": "kind=partial",
}
# Names that are recorded for every design, because the player always reads them.
ALWAYS_RECORDED = {"status", "broken", "healing"}
# The key of a run's outcome that names the model which ran inside the host model.
HOSTED = "param.hosted"
# If a series with one of these names rises steeply, the recorded time window is moved there.
TROUBLE_SERIES = {"backlog", "behind", "buffered", "lag", "latency", "open", "rejected", "waiting"}


def path_of(model: str) -> Path | None:
    """Return the path of a built-in model's design, in the package or the source tree, or None."""
    candidates = [
        PACKAGE / "_stage" / "scenes" / f"{model}.toml",
        PACKAGE.parent.parent / "csrc" / "models" / model.replace(".", "/") / "scene.toml",
    ]
    return next((path for path in candidates if path.is_file()), None)


def merged(base: JsonObject, changes: Mapping[str, object]) -> JsonObject:
    """Return a design with changes applied. Tables are merged recursively; other values are replaced."""
    for key, new in changes.items():
        if isinstance(base.get(key), list) and isinstance(new, dict):
            raise TypeError(f"look: {key} must be a list, as in the model's scene.toml")
    return base | {
        key: merged(base[key], new) if isinstance(new, dict) and isinstance(base.get(key), dict) else new
        for key, new in changes.items()
    }


@functools.cache
def load(model: str) -> JsonObject | None:
    """Return a model's design, or None if it has none. It is cached, so the caller must not change it."""
    path = path_of(model)
    if path is None:
        return None
    design = tomllib.loads(path.read_text(encoding="utf-8"))
    harms = design.get("harms", [])
    design["harms"] = {name: design.get("faults", {}).get(name) or HARMS[name] for name in harms}
    if "hosted" in design:
        design["hosted"] = {
            name: _hosting_overrides(design, merged(load(name) or {}, changes))
            for name, changes in design["hosted"].items()
        }
    return design


def _hosting_overrides(host: JsonObject, guest: JsonObject) -> JsonObject:
    """Return the keys that replace those of a design while its model hosts another model.

    The guest's design draws the protocol. The host keeps its charts, its clients, its closing captions, the
    captions of the faults that it has rules for, and the entries of its legend that have a condition.
    """
    own_faults = [rule["fault"] for rule in host["moments"] if "fault" in rule]
    moments = [
        rule
        for rule in guest["moments"]
        if rule.get("when") != "end" and rule.get("fault") not in own_faults
        # Skip captions about items or clients, because the host may not draw the guest's.
        if "item" not in rule and "{client:" not in str(rule["say"])
    ]
    machine = {key: host["roles"]["machine"][key] for key in ("name", "group")}
    roles = {
        name: role | machine | {"details": role.get("details", {}) | host["roles"]["machine"]["details"]}
        for name, role in guest["roles"].items()
        if not role.get("merge")
    }
    notes = [entry for entry in host["legend"] if "if" in entry]
    places = [place for place in guest["places"] if "of" in place]
    return {
        **{key: guest[key] for key in ("kind", "arrange", "intro") if key in guest},
        "legend": notes + guest["legend"] if "legend" in guest else host["legend"],
        **{key: guest.get(key, {}) | host.get(key, {}) for key in ("messages", "items", "events")},
        "roles": host["roles"] | roles,
        "places": places + host["places"],
        "moments": moments + host["moments"],
    }


def for_nodes(design: JsonObject, plain: JsonObject) -> JsonObject:
    """Return a host's design for a run with user-written nodes. The default design `plain` draws them."""
    guest = plain | {"roles": {name: role for name, role in plain["roles"].items() if name == "server"}}
    return design | _hosting_overrides(design, guest | {"places": []}) | {"hosted": {}}


def for_guest(design: JsonObject, guest: str | None) -> JsonObject:
    """Return a host's design with the overrides for `guest` applied, and those for other guests dropped."""
    return {**design, **design["hosted"].get(guest, {}), "hosted": {}} if "hosted" in design else design


def _strings_in(value: object) -> Iterator[str]:
    if isinstance(value, dict):
        yield from value
    if isinstance(value, (dict, list)):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from _strings_in(inner)
    elif isinstance(value, str):
        yield value


def _series_lines(series: JsonObject) -> Iterator[str]:
    """Yield the recording directives that observe a series over the whole run.

    `course` in player/run.js reads the result.
    """
    level = next((key for key in ("state", "place") if key in series), None)
    draw, name = level or series.get("draw", "rate"), series.get(level or "sample", "")
    role = series.get("of", "")
    if isinstance(role, str):
        yield f"@chart:{draw}:{series.get('merge', 'each' if role else 'sum')}:{role}:{name}"
        if draw == "place" or name in TROUBLE_SERIES:
            yield f"@warns:{level or ('mean' if draw == 'dots' else 'rate')}:sum:{role}:{name}"


def _course_lines(design: JsonObject) -> Iterator[str]:
    """Yield the recording directives that cover the whole run.

    They collect the data of the charts, and the signs of trouble that decide which time window is recorded.
    """
    yield from ("@warns:rate:sum::failed", "@alarm:broken")
    for chart in design.get("charts", []):
        for series in chart["series"]:
            yield from _series_lines(series)
    for place in design.get("places", []):
        if place.get("name") == "queue" and place["form"] == "pack":
            yield from (f"@warns:place:sum:{role}:queue" for role in _strings_in(place.get("of", "")))
    for rule in design.get("moments", []):
        if rule.get("tone") == "red" and "if" not in rule:
            yield from (f"@alarm:{kind}" for kind in _strings_in(rule.get("event")))
        for count, name in re.findall(r"\bgrows\.(count\.)?(\w+)", " ".join(rule.get("if", ()))):
            # `stopsGrowingLater` in player/evidence.js reads these series.
            for role in ("", *_strings_in(rule.get("of"))):
                yield f"@chart:{'place' if count else 'state'}:max:{role}:{name}"
    if "rows" in design:
        yield f"@rows:{design['rows']}"


def _thinning_lines(design: JsonObject) -> Iterator[str]:
    yield from ("@thin", "@flow") if design.get("flow") else ("@thin",)
    if "map" in design:
        yield "@map"
    places = design.get("places", [])
    for name in {place.get("name") for place in places}:
        forms = {place["form"] for place in places if place.get("name") == name}
        if forms == {"log"}:
            yield f"@log:{name}"
        elif forms - {"lanes"} == {"pack"}:
            yield f"@pack:{name}"
        elif forms <= {"pack", "cells", "table", "lanes"}:
            yield f"@list:{name}"


def recorded_names(design: JsonObject | None, whole_run: bool = True) -> str:
    """Return the `names` argument of csrc/engine/scene/recording.h for a design.

    It lists every string that could name an event, state or sample, and directives for thinning and for
    observing the whole run. Without a design, all names are recorded.
    """
    if design is None:
        return "@all\n@thin\n@alarm:broken\n@chart:rate:sum::"
    directives: set[str] = set()
    overlays: list[JsonObject] = [{}, *design.get("hosted", {}).values()]
    for hosted in overlays:
        directives.update(
            _thinning_lines(design | hosted), _course_lines(design | hosted) if whole_run else ()
        )
    texts = [text for key, part in design.items() if key != "example" for text in _strings_in(part)]
    placeholders = [name for text in texts for name in re.findall(r"\{([\w.]+)", text)]
    names = {part for text in (*texts, *placeholders) if len(text) <= 60 for part in (text, *text.split("."))}
    valid_names = {name for name in names if name and "\n" not in name and name[0] != "@"}
    if "hosted" in design:
        valid_names.add(HOSTED)
    return "\n".join(sorted(valid_names | ALWAYS_RECORDED | directives))


@functools.cache
def names_of(model: str) -> str:
    """Return `recorded_names` for the design of a built-in model."""
    return recorded_names(load(model))


def named(design: JsonObject, scope: str) -> list[str]:
    """The parameters (scope "param") or columns ("result") that a design uses."""
    return sorted(set(re.findall(rf"\b{scope}\.(\w+)", json.dumps(design))))
