"""Cells of input tables that set a mechanism which is switched off in their row.

A column has the condition of the parameter with its name, but the core lets a condition hold if any row meets
it. Here the switches of one row are given to all rows, so the answer is that of this row. Switches are the
parameters of the same group that a condition tests: `breaker` for `breaker_window`.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import cache

import numpy as np

from distlab import _core
from distlab._base.descriptors import Field
from distlab._inputs import cells, dotted, params
from distlab._inputs.design import Plan
from distlab._inputs.model import Model

POINTS_MAX = 10_000  # of a sweep that varies tables or switches; larger ones are not examined
VERSIONS_MAX = 64  # of a table in a sweep, and of the switches in a table

# The preset "cascade" has these limits ready for whoever switches bulkheads on: its services, and the cells.
IN_RESERVE = (["gateway", "shop", "db", "reviews"], ("gateway.bulkhead_limit", "shop.bulkhead_limit"))

Switches = tuple[str, ...]


def conditions(plan: Plan, table: Field) -> dict[str, str]:
    """The cells that apply at no point, such as "db.breaker_wait", each with the condition that fails."""
    groups, flat = _groups(plan.model, table.name), plan.rows.reshape(-1)
    if not groups:
        return {}
    tested = _tested(plan.model, table.name) if plan.varied else []
    if not set(tested) & set(dotted.parameters(plan.model, plan.varied)):
        flat = flat[:1]
    elif flat.size <= POINTS_MAX:
        flat = flat[cells.distinct(*(flat[name] for name in tested))[0]]
    if flat.size > VERSIONS_MAX:
        return {}
    found: dict[str, str] = {}
    for k in np.flatnonzero(flat[table.name]["count"]).tolist():
        for name, switches, condition in _of_point(plan.model, table, flat[k : k + 1], plan.pool):
            row = name.rpartition(".")[0]
            chosen = any(f"{row}.{switch}" in plan.given for switch in switches)  # switched off on purpose
            found[name] = "" if chosen or found.get(name) == "" else condition
    return {name: condition for name, condition in found.items() if condition}


def _words(text: str | None) -> list[str]:
    return re.findall(r"\w+", text or "")


@cache
def _groups(model: Model, table: str) -> dict[Switches, list[Field]]:
    """The columns of a table that have switches, by their switches."""
    out: dict[Switches, list[Field]] = {}
    for column in model.field(table).table.columns:
        same = model.fields.get(column.name)
        if same is None or same.type != column.type:
            continue
        tested = [model.field(word) for word in dict.fromkeys(_words(same.applies)) if word in model.fields]
        plain = (field for field in tested if field.type not in ("table", "phrase"))
        switches = tuple(field.name for field in plain if field.group == same.group)
        if switches:
            out.setdefault(switches, []).append(column)
    return out


def _tested(model: Model, table: str) -> list[str]:
    """The table, and the parameters that the conditions of its columns test."""
    columns = (column for group in _groups(model, table).values() for column in group)
    words = {word for column in columns for word in _words(model.field(column.name).applies)}
    return [name for name in model.fields.names if name in words or name == table]


def _of_point(
    model: Model, table: Field, point: np.ndarray, pool: Sequence[np.ndarray]
) -> Iterator[tuple[str, Switches, str]]:
    """(name, switches, condition that fails or "") of each cell that has switches and is not the default."""
    ref = point[table.name][0]
    rows = pool[int(ref["table"])][int(ref["first"]) : int(ref["first"]) + int(ref["count"])]
    defaults = model.defaults()
    for switches, columns in _groups(model, table.name).items():
        given = {c.name: at for c in columns if (at := _given(c, rows[c.name], defaults[c.name])).size}
        if not given:
            continue
        own = [c for c in table.table.columns if c.name in switches]
        first, which = cells.distinct(*(rows[c.name] for c in own), np.zeros(len(rows), np.uint8))
        if len(first) > VERSIONS_MAX:
            continue
        unmet = [_unmet(model, table, (point, pool), rows, own, k, tuple(given)) for k in first.tolist()]
        names = cells.names_of(table, ref, pool)
        for column, at in given.items():
            for k in at.tolist():
                condition = unmet[which[k]].get(column, "")
                words = _words(condition)  # one that asks about the table itself is not that of a cell
                is_off = table.name not in words and any(word in switches for word in words)
                name = f"{names[k] or f'{table.name}.{k}'}.{column}"
                if not (name in IN_RESERVE[1] and set(IN_RESERVE[0]) <= set(names)):
                    yield name, switches, condition if is_off else ""


def _given(column: Field, values: np.ndarray, default: np.ndarray) -> np.ndarray:
    """The numbers of the rows in which a cell is neither blank, off nor the default."""
    if column.type == "distribution":
        return np.flatnonzero((values["kind"] >= 0) & (values != default))
    unset = params.is_blank(column, values) | (values == default)
    return np.asarray(~(unset | (values == column.off) if column.optional else unset)).nonzero()[0]


def _unmet(
    model: Model,
    table: Field,
    at: tuple[np.ndarray, Sequence[np.ndarray]],
    rows: np.ndarray,
    switches: list[Field],
    k: int,
    names: tuple[str, ...],
) -> dict[str, str]:
    """The conditions of these parameters that fail if all rows have the switches of row k."""
    point, alike = at[0].copy(), rows.copy()
    for switch in switches:
        if not params.is_blank(switch, rows[switch.name][k]):
            point[switch.name] = rows[switch.name][k]
        alike[switch.name] = table.table.empty[switch.name]
    point[table.name] = len(at[1]), 0, len(alike)
    return {name: why for name, why, *_ in _core.inapplicable(model.name, point, [*at[1], alike], names)}
