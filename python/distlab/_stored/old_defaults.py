"""Gives a stored text the defaults of the release that wrote it.

Lines, links and setups list only what differs from the defaults. So each default that has changed since is
written into the text, if it applies there. `links.js` does the same in pages; keep the two alike.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress

from distlab import _core
from distlab._base.aliases import Array, JsonObject
from distlab._base.checks import pieces
from distlab._base.descriptors import Field
from distlab._inputs import design, lengths, phrase, recipe, setup, setup_text
from distlab._inputs.call import find_with
from distlab._inputs.model import Model, find, models
from distlab._stored import client_rate, node_designs, releases
from distlab._stored.releases import ALONE, ANY_MODEL, COMPONENT, DESIGN, Change

Settings = list[tuple[str, str]]  # names with their texts, in order; a name may end in the + of +=
Point = tuple[Model, Array, Sequence[Array]]  # a model, a row of parameters, and its pool
Reader = Callable[[Settings], Point]

SUBJECT = "subject"  # the place of a model that runs alone, but under the faults of a campaign or search
CRASH = ("faults", "kind=crash, node=0, time=0")  # stands for the faults that a host may add
ZERO = r"0+(\.0*)? *[a-zA-Z]*"  # up to 0.5.0, it also stood for None where it is refused today
REFUSALS = (ValueError, TypeError, KeyError)


def restore_settings(
    model: Model,
    settings: Settings,
    release: str,
    read: Reader,
    place: str = ALONE,
    variations: Sequence[Settings] = (),
) -> Settings:
    """Return settings that mean today what these meant in `release`.

    An old default is left out if it applies neither to the settings nor to any of their `variations`. So is
    such a setting of a model that runs alone, so that it switches nothing on.
    """
    if not releases.list_changes(release):
        return settings
    defaults = list_old_defaults(model, release, place)
    inner_defaults = {field.name: field.default for field in model.fields if field.type == "model"}
    given = {model._own_name(name) for name, _ in settings}
    is_unstamped = releases.split_release(release) <= releases.split_release(releases.UNSTAMPED)
    if "arrival_times" in given and "arrival_rate" in model._about.dependent and is_unstamped:
        defaults = defaults | _find_rate_of_recording(model, given)
    inherited = [
        (name, text)
        for name, text in (inner_defaults | defaults).items()
        if name in model.fields and name not in given
    ]
    restored = [
        (name, _restore_value(model, name, text, release, defaults)) for name, text in inherited + settings
    ]

    if place != ALONE:
        variations = [[CRASH]]
    idle = _list_idle(read, restored, variations) - (set() if place == ALONE else given)
    # Two parameters can switch each other off. With today's defaults both would apply, so they must stay.
    idle &= _list_idle(read, _leave_out(restored, idle), variations)
    return _leave_out(restored, idle)


def _find_rate_of_recording(model: Model, given: Collection[str]) -> dict[str, str]:
    """Return the default rate, to which 0.5.0 scaled recorded arrivals unless the text had a rate."""
    name = "offered_load" if "offered_load" in model.fields else "arrival_rate"
    return {} if "arrival_rate" in given else {name: repr(model.field(name).default)}


def restore_setup(text: str, release: str, place: str = ALONE, variations: Sequence[str] = ()) -> str:
    """Return a setup that means today what this one meant in `release`.

    `variations` are lists of changes with which it also runs. A text that names no known model stays.
    """
    text = node_designs.rename(text)
    if client_rate.means_pace(None, release):
        text, variations = client_rate.rename((text, list(variations)))
    if not releases.list_changes(release):
        return text
    name, changes = setup_text.split(text)
    settings = _parse(", ".join(change for _, change in changes))
    if settings is None or name not in _core.models():
        return text

    def read(tried: Settings) -> Point:
        return setup.read(f"{name}({_write(tried)})")

    varied = [_parse(variation) or [] for variation in variations]
    restored = restore_settings(find(name), settings, release, read, place, varied)
    if place in (ALONE, SUBJECT) and not releases.derives_lengths(release):
        restored = restored + _list_old_lengths(read, restored, varied)
    return text if restored == settings else f"{name}({_write(restored)})"


def _list_old_lengths(read: Reader, settings: Settings, variations: Sequence[Settings]) -> Settings:
    """Return the default lengths that would be derived today, for the settings or for a variation."""
    stated: dict[str, str] = {}
    for variation in ([], *variations):
        with suppress(*REFUSALS):
            model, row, pool = read(settings + variation)
            chosen = setup_text.parameters_in(f"({_write(settings + variation)})")
            for name in lengths.list_to_state(model, row, pool, chosen):
                if name in model._about.lengths:
                    stated[name] = recipe.exact_text(model, model.field(name), row, pool)
    return list(stated.items())


def write_row(model: Model, values: Mapping[str, object]) -> Point:
    """Return the point with exactly these values. Nothing is checked, and none of them counts as chosen."""
    model, given = find_with(model, dict(values))
    _, row, pool = design.write_rows(model, design.Settings(model, given))
    return model, row, pool.arrays


def find_place(field: Field) -> str:
    """Return where the model runs that this parameter or column holds."""
    if field.holds_design:
        return DESIGN
    return COMPONENT if field.holds_model else SUBJECT


def describe_for_pages() -> JsonObject:
    """Return the table as `links.js` reads it, and the parameters and columns that hold a model."""
    changes = [
        change._asdict() | {"places": _list_places(change)}
        for change in releases.CHANGES
        if change.before is not None
    ]
    holders = [
        {"model": model.name, "name": name, "place": find_place(field), "text": field.default}
        for model in (models() if changes else ())
        for name, field in list_holders(model).items()
    ]
    zeros = [f"{model.name}.{name}" for model in models() for name in _list_zeros(model)]
    return {"changes": changes, "holders": holders, "zeros": zeros}


def list_holders(model: Model) -> dict[str, Field]:
    """Return the parameters and the columns, as "table.column", that hold a model."""
    holders = {field.name: field for field in model.fields if field.type == "model"}
    for field in model.fields:
        columns = field.table.columns if field.type == "table" else ()
        holders |= {f"{field.name}.{column.name}": column for column in columns if column.holds_model}
    return holders


def _list_zeros(model: Model) -> list[str]:
    """Return the parameters and the columns, as "table.column", that refuse 0."""
    names = [field.name for field in model.fields if field.refuses_zero]
    for field in model.fields:
        columns = field.table.columns if field.type == "table" else ()
        names += [f"{field.name}.{column.name}" for column in columns if column.refuses_zero]
    return names


def _list_places(change: Change) -> tuple[str, ...]:
    """Return the places in which an old default held. It did not where a host sets the parameter."""
    adapter = None if change.model == ANY_MODEL else find(change.model).adapter
    is_set_by_hosts = adapter is not None and change.name in adapter.replaced
    return tuple(place for place in change.places if place == ALONE or not is_set_by_hosts)


def list_old_defaults(model: Model, release: str, place: str = ALONE) -> dict[str, str]:
    """Return the defaults that `release` had and today's has not, also those of cells."""
    place = ALONE if place == SUBJECT else place
    defaults: dict[str, str] = {}
    for change in releases.list_changes(release):
        if change.model in (model.name, ANY_MODEL) and place in _list_places(change):
            defaults.setdefault(change.name, str(change.before))  # the first change knows the oldest value
    return defaults


def _list_idle(read: Reader, settings: Settings, variations: Sequence[Settings]) -> set[str]:
    """Return the parameters that apply in no variation. Those that cannot be read do not count."""
    idle_sets = []
    for variation in ([], *variations):
        with suppress(*REFUSALS):
            model, row, pool = read(settings + variation)
            inapplicable = _core.inapplicable(model.key, row.reshape(1), pool, tuple(model._conditional))
            idle_sets.append({name for name, *_ in inapplicable})
    return set.intersection(*idle_sets) if idle_sets else set()


def _leave_out(settings: Settings, names: Collection[str]) -> Settings:
    return [(name, text) for name, text in settings if name not in names]


def _restore_value(model: Model, name: str, text: str, release: str, defaults: Mapping[str, str]) -> str:
    """Restore the defaults within a value: those of an inner model, and those of the cells of a table."""
    zeros = _list_zeros(model)
    if name in zeros and re.fullmatch(ZERO, text):
        return "none"
    holders = list_holders(model)
    name = name.removesuffix("+")
    if name in holders:
        return restore_setup(text, release, find_place(holders[name]))
    if name.endswith(".model"):
        return restore_setup(text, release, COMPONENT)
    cells = _select_columns(defaults, name)
    model_columns = _select_columns(dict.fromkeys(holders, ""), name)
    zero_columns = _select_columns(dict.fromkeys(zeros, ""), name)
    if not cells and not model_columns and not zero_columns:
        return text

    def restore_row(row: JsonObject) -> JsonObject:
        inner = {column: row[column] for column in model_columns if isinstance(row.get(column), str)}
        inner = {column: restore_setup(cell, release, COMPONENT) for column, cell in inner.items()}
        nones = {column: "none" for column in zero_columns if re.fullmatch(ZERO, str(row.get(column)))}
        return cells | row | inner | nones

    with suppress(ValueError, TypeError, AttributeError):  # the reader of the text reports its mistakes
        if text.startswith("["):
            return json.dumps([restore_row(row) for row in json.loads(text)])
    rows = [_parse(row) for row in pieces(text, ";") if row]
    if None in rows:
        return text
    return "; ".join(_write(list(restore_row(dict(row or ())).items())) for row in rows)


def _select_columns(texts: Mapping[str, str], table: str) -> dict[str, str]:
    prefix = f"{table}."
    return {name.removeprefix(prefix): text for name, text in texts.items() if name.startswith(prefix)}


def _parse(text: str) -> Settings | None:
    """Split a text such as "a=1, b=(x, y)". None if it has another form."""
    parts = [piece.partition("=") for piece in pieces(phrase.unwrapped(text), ",") if piece]
    if not all(equals and re.fullmatch(r"[^\[{(]+", name) for name, equals, _ in parts):
        return None
    return [(re.sub(r"\s+(?=[*+]$)", "", name.strip()), phrase.unwrapped(value)) for name, _, value in parts]


def _write(settings: Settings) -> str:
    return ", ".join(f"{name}={phrase.written(text)}" for name, text in settings)
