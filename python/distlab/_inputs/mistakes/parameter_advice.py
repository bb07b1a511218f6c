"""The end of the message about an unknown parameter that resembles no other."""

from __future__ import annotations

import difflib
import math
from typing import TYPE_CHECKING

from distlab._base import words
from distlab._base.joined_errors import MAIN_PARAMETERS
from distlab._base.parameter_hints import NAME_MAX, find_related
from distlab._base.vocabulary import METRICS, synonym

if TYPE_CHECKING:
    from distlab._inputs.model import Model

DESCRIBED_MAX = 3
NAME_WEIGHT = 2  # of a word in a parameter's name, where one in its description has 1
RIVAL_SHARE = 0.8  # a parameter is offered if it has this share of the best score


def find_described(model: Model, name: str) -> list[str]:
    """Return the parameters whose names and descriptions best match the words of an unknown name.

    A word counts more the fewer parameters have it. Of equal matches, the more similar name comes first.
    """
    if len(name) > NAME_MAX:
        return []
    in_name = {field.name: words.stems(field.name) for field in model.fields}
    in_text = {field.name: words.stems(f"{field.name} {field.doc}") for field in model.fields}
    scores: dict[str, float] = {}
    wanted = set(words.stems(name))
    for stem in sorted(wanted):
        matches = [other for other, stems in in_text.items() if stem in stems]
        for other in matches:
            weight = NAME_WEIGHT if stem in in_name[other] else 1
            scores[other] = scores.get(other, 0) + weight * math.log(1 + len(in_text) / len(matches))

    def rank(other: str) -> tuple[float, float]:
        return scores[other], difflib.SequenceMatcher(None, name, other).ratio()

    # One shared word in a description is usually a coincidence.
    candidates = [
        other
        for other in scores
        if wanted.intersection(in_name[other]) or len(wanted.intersection(in_text[other])) > 1
    ]
    best = sorted(candidates, key=rank, reverse=True)[:DESCRIBED_MAX]
    return [other for other in best if scores[other] >= RIVAL_SHARE * scores[best[0]]]


def advise(model: Model, name: str) -> str:
    """Say whether the name is a result or occurs in names or descriptions, and list the main parameters."""
    results = [*model.metrics.names, *model.columns.names]
    result = (name, "") if name in results else synonym(name, results, METRICS)
    advice = f"; {result[0]} is a result of this model, not a setting" if result else ""
    if related := find_related(name, model._by_name):
        advice += f". The word occurs in {', '.join(related)}"
    elif not result and (described := find_described(model, name)):
        advice += f". The nearest by description: {', '.join(described)}"
    return advice + (f". {MAIN_PARAMETERS}{', '.join(model.essentials)}" if model.essentials else "")
