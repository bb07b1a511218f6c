"""Let the settings of a call switch on their mechanisms; csrc/engine/frame/mechanisms.h has the rule."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs import dotted, lengths, params
from distlab._inputs.model import Model

if TYPE_CHECKING:
    from distlab._inputs.design import Plan
    from distlab._inputs.table import Table


class Settled(NamedTuple):
    """The rows of a call with their pool, once the core has seen which parameters were chosen."""

    rows: Array
    pool: list[Array]
    switched: list[str]  # the parameters that were switched on, in the rows or in cells of their tables
    idle: dict[str, str]  # the settings that can apply to no run, each with the condition that it needs
    derived: Sequence[str] = ()  # the default lengths that were changed; see the module `lengths`
    capped: str | None = None  # the default length that has reached its cap


def settle(
    model: Model,
    rows: Array,
    pool: Sequence[Array],
    chosen: Collection[str],
    *,
    exact: bool = False,
    with_lengths: bool = False,
) -> Settled:
    """Switch on what the `chosen` parameters need. This can overwrite `rows`, but not the pool.

    With `exact`, the rows already say which mechanisms exist, so nothing is switched and nothing is idle.
    """
    settled_rows, tables, switched, idle, derived, capped = _core.settle_call(
        model.key, rows.reshape(-1), pool, tuple(chosen), exact, with_lengths
    )
    if switched or derived:
        rows = settled_rows.reshape(rows.shape)
    return Settled(rows, list(tables if switched else pool), switched, dict(idle), derived, capped)


def list_idle(model: Model, rows: Array, pool: Sequence[Array], names: Collection[str]) -> dict[str, str]:
    """Return those parameters and their cells that can apply in none of the rows, each with its condition."""
    chosen = [*names, *list_off_switches(model, rows, pool, names)]
    return settle(model, np.array(rows).copy(), pool, chosen).idle


def list_off_switches(model: Model, rows: Array, pool: Sequence[Array], names: Collection[str]) -> list[str]:
    """Return the further parameters that a call of `names` must state, to leave the rows' mechanisms off."""
    switches: list[str] = []
    while more := settle(model, np.array(rows).copy(), pool, [*names, *switches]).switched:
        switches += more
    return switches


def find_switched_cells(plan: Plan) -> dict[str, Any]:
    """Return the cells, such as "db.max_attempts", that were switched on at all points of a plan."""
    from distlab._inputs.parts import cells  # a plain sweep does not need it

    points = plan.rows.reshape(-1)
    shared: dict[str, Any] = {}
    for table in (field for field in plan.model.fields if plan.switched and field.type == "table"):
        references = points[table.name][cells.distinct(points[table.name])[0]]
        first, *others = (_find_filled_cells(plan, table, reference) for reference in references)
        shared |= {name: value for name, value in first.items() if all(name in other for other in others)}
    return shared


def _find_filled_cells(plan: Plan, table: Field, reference: np.void) -> dict[str, Any]:
    """Return the cells of one table that the call left blank, and that the core has filled."""
    from distlab._inputs.parts import cells

    number, first, _ = reference.tolist()
    filled = {}
    for k, row_name in enumerate(cells.names_of(table, reference, plan.pool)):
        before, after = plan.given_pool[number][first + k], plan.pool[number][first + k]
        for column in (column for column in table.table.columns if column.name in plan.switched):
            if before[column.name].tobytes() != after[column.name].tobytes():
                name = f"{row_name or f'{table.name}.{k}'}.{column.name}"
                filled[name] = params.decode(plan.model, column, after, plan.pool)
    return filled


def find_switched_tables(plan: Plan) -> dict[str, Table]:
    """Return the tables of a plan's first point in which a cell was switched on."""
    from distlab._inputs.decoded_table import make_table

    point = plan.rows.reshape(-1)[0]
    return {
        table.name: make_table(table, params.decode(plan.model, table, point, plan.pool))
        for table in plan.model.fields
        if plan.switched and table.type == "table" and _find_filled_cells(plan, table, point[table.name])
    }


def find_shared_switches(plan: Plan) -> dict[str, Any]:
    """Return the settings with which a call for any one point of a plan has the mechanisms of the whole."""
    model, points = plan.model, plan.rows.reshape(-1, 1)
    left_off = (list_off_switches(model, point, plan.pool, plan.chosen_parameters) for point in points)
    off_switches = {name: model.field(name).default for names in left_off for name in names}
    return off_switches | plan.switches | find_switched_cells(plan)


def revise_names(model: Model, rows: Array, pool: Sequence[Array], names: Collection[str]) -> list[str]:
    """Return the settings that a call must state to repeat these rows, in which `names` are not defaults.

    The rows can be part of a sweep across mechanisms, and so hold settings that only its other points use.
    """
    idle = list_idle(model, rows, pool, dotted.parameters(model, names)).keys() & set(model.fields.names)
    used_rows = np.array(rows).copy()
    for name in idle:
        used_rows[name] = model.defaults()[name]
    used = [name for name in names if name not in idle]
    used += list_off_switches(model, used_rows, pool, dotted.parameters(model, used))
    return used + lengths.list_to_state(model, used_rows, pool, dotted.parameters(model, used))


def list_keywords(model: Model, row: Array, pool: Sequence[Array]) -> dict[str, Any]:
    """Return the keywords of a call that has the same runs as this row."""
    names = revise_names(model, row, pool, params.changed(model, row, pool))
    return {name: params.decode(model, model.field(name), row, pool) for name in names}
