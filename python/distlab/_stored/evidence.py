"""Turns the evidence that a readiness gate has saved into today's."""

from __future__ import annotations

from distlab._base.aliases import JsonObject
from distlab._stored.old_defaults import restore_setup
from distlab._stored.releases import read_stamp


def convert_evidence(stored: JsonObject) -> JsonObject:
    """Return the record with one list of advice, and with the defaults of its release in each setup."""
    release = read_stamp(stored.get("version"), "the evidence")
    designs = {
        design: {
            part: restore_setup(text, release, variations=_list_injections(stored, design, part))
            for part, text in parts.items()
        }
        for design, parts in stored["designs"].items()
    }
    return stored | {"designs": designs, "advice": [*stored.get("advice", ()), *stored.get("longer", ())]}


def _list_injections(stored: JsonObject, design: str, part: str) -> list[str]:
    """Return the changes with which the gate has run a part, without and with each fault."""
    return [
        changes
        for result in stored["results"]
        if (result["design"], result["part"]) == (design, part)
        for evidence in result["evidence"]
        for changes in (evidence["setting"], f"{evidence['setting']}, {evidence['fault']}")
    ]
