"""The faults of a run with their names, for a time axis."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from distlab._inputs.model import Model
from distlab._plots.marks import FaultSpan
from distlab._stage.recording import Recording


def _parsed(text: str) -> tuple[str, dict[str, str]]:
    """The first word and the fields of a recorded text. A name comes last, and can hold spaces."""
    head, _, name = text.partition(" name=")
    kind, *words = head.split()
    return kind.replace("_", " "), dict(word.partition("=")[::2] for word in words) | {"name": name}


def _node_names(recording: Recording) -> dict[int, str]:
    actors, names = recording.tables["actors"], dict[int, str]()
    described = [_parsed(recording.texts[int(text)]) for text in actors["text"]]
    alike = Counter((role, fields["name"]) for role, fields in described)
    for node, n, (role, fields) in zip(actors["node"], actors["n"], described, strict=True):
        number = f" {fields.get('replica', int(n))}" if alike[role, fields["name"]] > 1 else ""
        names.setdefault(int(node), (fields["name"] or role) + number)
    return names | {-1: ""}


def recorded(recording: Recording, ids: Sequence[str] = ()) -> list[FaultSpan]:
    """Those of its plan and of its components. ids: the names of the nodes, if users chose them."""
    names, faults, found = _node_names(recording) | dict(enumerate(ids)), recording.tables["faults"], []
    columns = (faults[name].tolist() for name in ("time", "end", "node", "text"))
    for begin, end, node, text in zip(*columns, strict=True):
        kind, fields = _parsed(recording.texts[int(text)])
        member = "leader" if fields.get("leads") == "1" else fields["name"].removeprefix("the ")
        if not member and int(fields.get("member", -1)) >= 0:
            member = f"node {fields['member']}"
        who = names.get(int(node), f"node {int(node)}")
        found.append(FaultSpan(kind, begin, end, f"{who} {member}".strip()))
    return found


def of_parameters(model: Model, params: Mapping[str, object]) -> Iterator[FaultSpan]:
    """Those that `course` in dlab_model lists as NAME@TIME or NAME@TIME+LENGTH. None is off, or endless."""
    for word in (model._about.course or "").split():
        name, _, when = word.partition("@")
        time, _, lasts = when.partition("+")
        begin, length = params.get(time), params.get(lasts, 0.0)
        if isinstance(begin, float) and not (lasts and length == 0):
            end = begin + length if isinstance(length, float) else math.inf
            yield FaultSpan(name.replace("_", " "), begin, end)
