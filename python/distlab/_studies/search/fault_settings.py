"""Settings that ask a simulation for faults, and what they ask of a search.

A search has no time, so no rates. It tries a kind of fault if its scope allows one. Loss and pauses need no
scope, because any message may be late or never arrive.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping

from distlab._studies.search.settings import setting_text

# For each entry of the scope, a pattern for the settings that ask for its kind of fault.
ASKED_BY = {
    "crashes": r"(\w+_)?crash_rate|crash_probability|step_crash|leader_crash",
    "partitions": r"(\w+_)?partition_rate",
    "duplicates": r"duplicate",
}


def _is_off(value: object) -> bool:
    return re.fullmatch(r"none|false|[0.]+\D*", setting_text(value).strip().lower()) is not None


def find_asked_faults(settings: Mapping[str, object]) -> dict[str, str]:
    """Return the entries of the scope that these settings need, each with a setting that needs it."""
    return {
        entry: name
        for entry, pattern in ASKED_BY.items()
        for name, value in settings.items()
        if re.fullmatch(pattern, name) and not _is_off(value)
    }


def widen_scope(
    texts: Mapping[str, str], asked: Mapping[str, str], given: Collection[str], entries: Collection[str]
) -> dict[str, str]:
    """Return the search's settings `texts` with at least one fault of each kind that is `asked` for.

    Raise ValueError if that is not among the `entries` of the target's scope, or if the user has excluded it.
    `given` are the names that the user has set.
    """
    widened = dict(texts)
    for entry, name in asked.items():
        if entry not in entries:
            raise ValueError(f"{name} asks for {entry}, but a search of this target has none: simulate it")
        if not _is_off(texts.get(entry, "0")):
            continue
        if entry in given:
            raise ValueError(f"{name} asks for {entry}, but the scope has {entry}=0: leave out one of them")
        widened[entry] = "1"
    return widened
