"""Gives the keywords of a call the defaults with which a schedule was found or a study was made."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from distlab._inputs import dotted, lengths, mechanisms, params
from distlab._inputs.model import Model
from distlab._stored.old_defaults import (
    SUBJECT,
    Point,
    Settings,
    list_holders,
    restore_settings,
    write_row,
)
from distlab._stored.old_rows import restore_rows


def list_inherited(
    model: Model, parameters: Mapping[str, object], release: str, place: str = SUBJECT
) -> dict[str, str]:
    """Return the old defaults that a call with these parameters needs to mean what it meant in `release`."""

    def read(settings: Settings) -> Point:
        return write_row(model, {**parameters, **{name: text for name, text in settings if text}})

    given = [(name, "") for name in parameters]  # their values need not be text, so `read` adds them
    restored = restore_settings(model, given, release, read, place)
    return {name: text for name, text in restored if name not in parameters}


def list_off_switches(model: Model, keywords: Mapping[str, Any]) -> dict[str, Any]:
    """Return what these keywords must state. In 0.5.0, no setting switched a mechanism on or set a length."""
    if not model.built_in:
        return {}
    whole, row, pool = write_row(model, keywords)
    names = mechanisms.list_off_switches(whole, row, pool, dotted.parameters(whole, keywords))
    names += lengths.list_to_state(whole, row, pool, [*dotted.parameters(whole, keywords), *names])
    return {name: whole.field(name).default for name in names}


def restore_mechanisms(
    model: Model, keywords: dict[str, Any], rows: Sequence[Mapping[str, Any]] = ()
) -> None:
    """Change keywords of 0.5.0 in place, so that today's call with them is accepted and has the same runs.

    `rows` are the further settings with which they were used, such as the conditions of a fit's data.
    """
    if not model.built_in:
        return
    idle = set(keywords)
    for row in rows or [{}]:
        whole, point, pool = write_row(model, {**keywords, **row})
        names = mechanisms.list_idle(whole, point, pool, dotted.parameters(whole, {**keywords, **row}))
        idle = {name for name in idle if whole._own_name(name).removesuffix(dotted.MEAN) in names}
    for name in idle:
        del keywords[name]
    for row in rows or [{}]:
        keywords.update(list_off_switches(model, {**keywords, **row}))


def restore_inner_models(model: Model, keywords: Mapping[str, Any], release: str) -> dict[str, Any]:
    """Return the keywords that hold a component, design or subject which needs defaults of `release`."""
    holders = {name.partition(".")[0] for name in list_holders(model)}
    restored = {}
    for name in holders & keywords.keys():
        whole, row, pool = write_row(model, {name: keywords[name]})
        rows, new_pool = restore_rows(whole, row.reshape(1), list(pool), release, ())
        if len(new_pool) > len(pool):  # it has gained a rewritten setup
            restored[name] = params.decode_for_user(whole, whole.field(name), rows[0], new_pool)
    return restored
