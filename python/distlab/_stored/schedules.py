"""Gives the replay of a schedule the defaults with which it was found."""

from __future__ import annotations

from collections.abc import Mapping

from distlab._inputs.model import Model
from distlab._stored.old_defaults import SUBJECT, Point, Settings, restore_settings, write_row


def list_inherited(model: Model, parameters: Mapping[str, object], release: str) -> dict[str, str]:
    """Return the old defaults that a call with these parameters needs to replay a schedule of `release`."""

    def read(settings: Settings) -> Point:
        return write_row(model, {**parameters, **{name: text for name, text in settings if text}})

    given = [(name, "") for name in parameters]  # their values need not be text, so `read` adds them
    restored = restore_settings(model, given, release, read, SUBJECT)
    return {name: text for name, text in restored if name not in parameters}
