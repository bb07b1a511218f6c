"""The faults of a run with their names, for a time axis."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence

from distlab._inputs.model import Model
from distlab._plots.marks import FaultSpan
from distlab._stage.recording import Recording

SHUTDOWN = "shutdown"
OWN_MAX = 40  # of a kind; more of a model's own faults would hide the lines, and the faults of the plan


def _parsed(text: str) -> tuple[str, dict[str, str]]:
    """The first word and the fields of a recorded text. A name comes last, and can hold spaces."""
    head, _, name = text.partition(" name=")
    kind, *words = head.split()
    return kind.replace("_", " "), dict(word.partition("=")[::2] for word in words) | {"name": name}


def _names(recording: Recording, by: str) -> dict[int, str]:
    """The names of the actors by their "node" or their "actor"."""
    actors, names = recording.tables["actors"], dict[int, str]()
    described = [_parsed(recording.texts[int(text)]) for text in actors["text"]]
    alike = Counter((role, fields["name"]) for role, fields in described)
    for node, n, (role, fields) in zip(actors[by], actors["n"], described, strict=True):
        number = f" {fields.get('replica', int(n))}" if alike[role, fields["name"]] > 1 else ""
        names.setdefault(int(node), (fields["name"] or role) + number)
    return names | {-1: ""}


def recorded(recording: Recording, ids: Sequence[str] = ()) -> list[FaultSpan]:
    """Those of its plan and of its components. ids: the names of the nodes, if users chose them."""
    names, faults, found = _names(recording, "node") | dict(enumerate(ids)), recording.tables["faults"], []
    columns = (faults[name].tolist() for name in ("time", "end", "node", "text"))
    for begin, end, node, text in zip(*columns, strict=True):
        kind, fields = _parsed(recording.texts[int(text)])
        if "actor" in fields:
            continue
        member = "leader" if fields.get("leads") == "1" else fields["name"].removeprefix("the ")
        if not member and int(fields.get("member", -1)) >= 0:
            member = f"node {fields['member']}"
        who = names.get(int(node), f"node {int(node)}")
        found.append(FaultSpan(kind, begin, end, f"{who} {member}".strip()))
    return found


def _own(recording: Recording) -> Iterator[FaultSpan]:
    """Those of dlab_scene_own_fault."""
    names, faults = _names(recording, "actor"), recording.tables["faults"]
    for begin, end, text in zip(*(faults[name].tolist() for name in ("time", "end", "text")), strict=True):
        kind, fields = _parsed(recording.texts[int(text)])
        if "actor" in fields:
            yield FaultSpan(kind, begin, end, names.get(int(fields["actor"]), ""))


def _begun_apart(some: Iterable[FaultSpan], others: Sequence[FaultSpan]) -> list[FaultSpan]:
    begun = {round(span.begin, 6) for span in others}
    return [span for span in some if round(span.begin, 6) not in begun]


def _with_shutdowns(some: Iterable[FaultSpan], own: Sequence[FaultSpan]) -> list[FaultSpan]:
    """A mark of dlab_scene_shutdown in `own` is no further fault: it renames the crash at its time."""
    clean = {("crash", span.begin, span.node) for span in own if span.name == SHUTDOWN}
    return [
        span._replace(name=SHUTDOWN) if (span.name, span.begin, span.node) in clean else span
        for span in some
        if span.name != SHUTDOWN
    ]


def joined(recording: Recording, given: Sequence[FaultSpan]) -> list[FaultSpan]:
    """Each fault once: those of the plan, those `given` by parameters, and all others of the model."""
    own = list(_own(recording))
    found = _with_shutdowns(recorded(recording), own)
    own = _begun_apart(_with_shutdowns(own, own), found)
    for span in _begun_apart(given, found):
        alike = [one for one in own if span.name.endswith(one.name)]
        later = [one for one in alike if one.begin > span.begin - 1e-6]
        if later and span.begin == span.end:  # the recording knows how long it lasted
            own.remove(later[0])
            found.append(span._replace(end=later[0].end))
        elif math.isfinite(span.begin) or not alike:
            found.append(span)
    own = _begun_apart(own, found)
    crowded = [kind for kind, count in Counter(one.name for one in own).items() if count > OWN_MAX]
    return [*found, *(one for one in own if one.name not in crowded), *map(FaultSpan.untimed, crowded)]


def of_parameters(model: Model, params: Mapping[str, object]) -> Iterator[FaultSpan]:
    """Those that `course` in dlab_model lists with an @. None is off, or endless."""
    for word in (model._about.course or "").split():
        name, _, when = word.partition("@")
        if when.startswith("?") and params.get(when[1:]) not in (None, 0, "constant(value=0)"):
            yield FaultSpan.untimed(name.replace("_", " "))
        time, _, lasts = when.partition("+")
        begin, length = params.get(time), params.get(lasts, 0.0)
        if isinstance(begin, float) and not (lasts and length == 0):
            end = begin + length if isinstance(length, float) else math.inf
            yield FaultSpan(name.replace("_", " "), begin, end)
