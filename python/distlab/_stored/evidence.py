"""Turns the evidence that a readiness gate has saved into today's."""

from __future__ import annotations

from distlab._base.aliases import JsonObject
from distlab._stored import client_rate
from distlab._stored.old_defaults import restore_setup
from distlab._stored.releases import read_stamp


def convert_evidence(stored: JsonObject) -> JsonObject:
    """Return the record with one list of advice, and with the defaults of its release in each setup."""
    release = read_stamp(stored.get("version"), "the evidence")
    if client_rate.means_pace(None, release):
        stored = client_rate.rename(stored)
    designs = restore_designs(stored["designs"], stored["results"], release)
    return stored | {"designs": designs, "advice": [*stored.get("advice", ()), *stored.get("longer", ())]}


def restore_designs(designs: JsonObject, results: list[JsonObject], release: str) -> JsonObject:
    """Return the setups of each design's parts with the defaults of `release`."""
    return {
        design: {
            part: restore_setup(text, release, variations=_list_injections(results, design, part))
            for part, text in parts.items()
        }
        for design, parts in designs.items()
    }


def _list_injections(results: list[JsonObject], design: str, part: str) -> list[str]:
    """Return the changes with which the gate has run a part, without and with each fault."""
    return [
        changes
        for result in results
        if (result["design"], result["part"]) == (design, part)
        for evidence in result["evidence"]
        for changes in (evidence["setting"], f"{evidence['setting']}, {evidence['fault']}")
    ]
