"""Reconciles the parameters that a table of measurements gives with those that the call gives."""

from __future__ import annotations

from typing import Any

from distlab._base import units
from distlab._inputs import dotted
from distlab._readers import amounts
from distlab._studies.fit.matched_table import Labelled
from distlab._studies.fit.titles import COLUMN, FAILED, NO_COUNTERPART, SETTING, UNUSED
from distlab._studies.space.space import Space

RANDOM = (
    "Requests are taken to arrive at random. If the generator spaced them evenly, as k6, wrk2 and vegeta do, "
    'give interarrival="constant(1)"; otherwise the system seems faster than it is.'
)


def is_set(space: Space, name: str | None) -> bool:
    """Whether the call gives or fits a parameter or a part of it, under its own name or a synonym."""
    words = (word.name for word in space.model._words if word.own == name != word.name)
    if any(is_set(space, word) for word in words):
        return True
    return name in space.fixed or any(name in (fitted, fitted.rpartition(".")[0]) for fitted in space.names)


def is_spaced(space: Space) -> bool:
    """Whether the call says how requests are spaced."""
    return is_set(space, "interarrival") or is_set(space, "arrival_times")


def note_random_arrivals(space: Space, table: Labelled) -> None:
    """Add a note to the table if it has a rate, and nothing says how the requests were spaced."""
    table_parameters = {table.meanings[k].name for k in table.indexes_with(SETTING)}
    spacing_unknown = (
        "interarrival" in space.model.fields
        and "interarrival" not in table_parameters
        and not is_spaced(space)
    )
    if spacing_unknown and table.names.load in table_parameters:
        table.notes.append(RANDOM)


def drop_overridden_columns(space: Space, table: Labelled) -> None:
    """Mark as unused the columns of parameters that the call fits, or gives while the column is constant.

    Raises ValueError if `columns` explicitly assigns a column to a fitted parameter.
    """
    for k in table.indexes_with(SETTING):
        name = table.meanings[k].name
        cells = table.sheet.columns[k]
        if name in space.names and k not in table.chosen:
            table.mark_unused(k, f"{name} is fitted")
        elif name in space.names:
            raise ValueError(f"columns: {table.title(k)} cannot give {name}, which is in vary")
        elif name in space.fixed and k not in table.chosen and len(set(map(str, cells))) == 1:
            table.mark_unused(k, f"the call gives {name}")


def infer_load_kind(space: Space, table: Labelled) -> dict[str, Any]:
    """Return the `load` parameter that the table implies: closed for a number of users, open for a rate.

    A value in the call takes precedence. Adds notes to the table, and marks columns without effect as unused.
    """
    model, implied = space.model, {}
    if (
        "load" not in model.fields
        or "clients" not in model.fields
        or table.indexes_with(SETTING, name="load")
    ):
        return {}
    users, rates = (table.indexes_with(SETTING, name=name) for name in ("clients", table.names.load or ""))
    kind = space.fixed.get("load", model.field("load").default)
    if not is_set(space, "load") and (users or rates) and kind != ("open" if rates else "closed"):
        implied["load"] = kind = "open" if rates else "closed"
        table.notes.append(f"The table gives {'a rate' if rates else 'users'}, so load is {kind}.")
    for k in users if kind == "open" else rates if kind == "closed" else ():
        table.mark_unused(k, f"it has no effect while load is {kind}")
    has_think_time = is_set(space, "think_time") or table.indexes_with(SETTING, name="think_time")
    if users and kind == "closed" and not has_think_time:
        field = model.field("think_time")
        table.notes.append(
            f"Between requests the users think for {units.value_text(field.default, field)}, the default. "
            "Give think_time (0 for wrk or ab), or fit it."
        )
    return implied


def require_load(space: Space, table: Labelled, implied: dict[str, Any]) -> None:
    """Refuse measurements that depend on the load if neither the table nor the call gives it."""
    load, fields = table.names.load, space.model.fields
    measured = [table.meanings[k].name for k in table.indexes_with(COLUMN, FAILED)]
    has_times_or_rates = any(table.column(name).unit in ("s", "1/s") for name in measured)
    depends_on_queues = "load" in fields and not all(
        dotted.is_counter(space.model, name) for name in measured
    )
    if not load or not (has_times_or_rates or depends_on_queues):
        return

    def is_given(name: str) -> bool:
        return is_set(space, name) or name in implied or bool(table.indexes_with(SETTING, name=name))

    load_parameters = [load, "rate_curve", "clients"]
    if "load" in fields and "load" not in space.names and not table.indexes_with(SETTING, name="load"):
        kind = implied.get("load") or space.fixed.get("load", fields["load"].default)
        load_parameters = ["clients"] if kind == "closed" else load_parameters[:2]
    if any(map(is_given, load_parameters)):
        return
    unread = [k for k in table.indexes_with(UNUSED) if amounts.has_numbers(table.sheet.columns[k])]
    unread = [k for k in unread if table.meanings[k].name == NO_COUNTERPART]
    advice = f"give {load_parameters[0]}, fit it, or add it as a column"
    if unread:
        likeliest = next((k for k in unread if "rate" in table.sheet.titles[k].lower()), unread[0])
        what = "number of users" if load_parameters[0] == "clients" else "rate of all requests, per second"
        naming = table.advice(likeliest, load_parameters[0])
        advice = f"if {table.title(likeliest)} is the {what}, pass {naming}; otherwise {advice}"
    raise ValueError(f"{table.sheet.name}: nothing gives the load: {advice}")


def drop_incomplete_rows(table: Labelled) -> None:
    """Leave out the rows that lack a parameter, and those without load."""
    for k in table.indexes_with(SETTING):
        name = table.meanings[k].name
        field = table.field(name)
        cells = table.sheet.columns[k]
        words = [*field.choices, *(["none", "None"] if field.optional else [])]
        blank = [row for row, cell in enumerate(cells) if amounts.is_blank(cell) and cell not in words]
        table.sheet.drop(blank, f"no value in {table.title(k)}")
        if name in ("clients", table.names.load):
            table.sheet.drop((table.amounts(k).numbers == 0).nonzero()[0], "no load")
