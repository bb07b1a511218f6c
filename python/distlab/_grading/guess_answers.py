"""The answer to a stored guess, from a trusted edition of its lesson.

A guess that was read from a notebook has None as its `question`, and has an `edition` instead.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from distlab._base.aliases import JsonObject
from distlab._base.editions import Edition
from distlab._grading import edition_tasks, trusted_notebook
from distlab.lesson._guess import Poll

ALIKE = 0.05  # measured answers may differ by this share


def _answer(poll: object, guess: JsonObject) -> JsonObject | None:
    if not isinstance(poll, Poll) or guess.get("question", "") not in (poll.question, None):
        return None
    if not {*guess.get("options", ()), *filter(None, guess["choice"].split(", "))} <= set(poll.options):
        return None
    right = poll.key.get("right", "")
    answer: JsonObject = {"right": right if isinstance(right, str) else ", ".join(right)}
    if guess["question"] is None:
        answer |= {"options": [] if poll.kind == "order" else list(poll.options), "unit": poll.unit}
    return answer


def find_answer(guess: JsonObject, measure: bool, own: Sequence[Edition]) -> JsonObject | None:
    """Return the answer to a guess, or None if no trusted notebook asks it.

    The answer has the `right` option, and with `measure` also the measured number, `truth`.
    """
    for edition in trusted_notebook.find(guess["lesson"], own):
        if guess.get("edition") in (None, edition.digest):
            try:
                lesson = edition_tasks.TrustedLesson(edition, ["guess"])
                if answer := _answer(lesson.prediction, guess):
                    return answer | {"truth": lesson.measured() if measure else None}
            except Exception as error:
                raise ValueError(edition_tasks.failure(edition, error)) from error
    return None


def contradicts(guess: JsonObject, answer: JsonObject) -> bool:
    """Return whether the right option or measured number stored with a guess differs from `answer`."""
    stored_truth, measured_truth = guess.get("truth"), answer["truth"]
    if (
        isinstance(stored_truth, int | float)
        and measured_truth is not None
        and not math.isclose(stored_truth, measured_truth, rel_tol=ALIKE)
    ):
        return True
    return guess.get("right", "") not in ("", answer["right"])
