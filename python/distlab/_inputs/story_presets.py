"""Presets that tell one model's story: they name the faults and safeguards that a plain call leaves out."""

from __future__ import annotations

from typing import NamedTuple


class Story(NamedTuple):
    """The settings under which a model shows a well-known problem."""

    model: str
    text: str  # one sentence that says what happens
    parameters: dict[str, object]


STORIES: dict[str, Story] = {}
