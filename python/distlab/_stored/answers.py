"""Answers and guesses as earlier releases recorded them.

An answer is an entry in the outputs of a notebook and in `.distlab/`; see `lesson/_record.py`. Entries of
0.2.0 lack `id` and `edition`, and those of a guess up to 0.5.0 lack `guesses`.
A saved guess is an entry of `predictions.json`. Those of 0.1.0 lack `options`.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

from distlab._base.aliases import JsonObject


def agree_without_ids(first: JsonObject, second: JsonObject) -> bool:
    """Return whether two entries for one question, neither with an id, can be states of the same record."""
    if first["attempts"] == second["attempts"]:
        return all(first[name] == second[name] for name in ("first", "last", "time"))
    earlier, later = sorted((first, second), key=lambda entry: entry["attempts"])
    return bool(earlier["first"] == later["first"] and earlier["time"] <= later["time"])


def select_edition(
    entries: Sequence[JsonObject], edition: int, read_other_editions: Callable[[], Collection[JsonObject]]
) -> list[JsonObject]:
    """Return those of a notebook's entries that answer this edition of its lesson.

    An entry without an edition does so unless it is among the answers that the folder keeps for other
    editions. `read_other_editions` returns those, and is called only if there is such an entry.
    """
    others = () if all("edition" in entry for entry in entries) else read_other_editions()
    return [
        entry
        for entry in entries
        if (entry["edition"] == edition if "edition" in entry else entry not in others)
    ]


def list_guesses(entry: JsonObject) -> JsonObject:
    """Return the guesses of an entry by the digests of their questions."""
    guesses = entry.get("guesses")
    return guesses if isinstance(guesses, dict) else {}


def select_guess(entry: JsonObject, question: str) -> JsonObject | None:
    """Return the guess that an entry holds for the question with this digest, or None.

    An entry without `guesses` names no question. It can have a second guess, which does not count.
    """
    guess = list_guesses(entry).get(question) if "guesses" in entry else entry["first"]
    return guess if isinstance(guess, dict) else None


def identify_question(guess: JsonObject) -> str:
    """Return a text that is equal for saved guesses at the same question of a lesson.

    In 0.1.0, a lesson had one question, whose text not every file has.
    """
    return str(guess.get("question")) if "options" in guess else ""
