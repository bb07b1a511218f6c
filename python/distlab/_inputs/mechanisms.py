"""Let the settings of a call switch on their mechanisms; csrc/engine/frame/mechanisms.h has the rule."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._inputs import dotted, params
from distlab._inputs.model import Model


class Settled(NamedTuple):
    """The rows of a call with their pool, once the core has seen which parameters were chosen."""

    rows: Array
    pool: list[Array]
    switched: list[str]  # the parameters that were switched on, in the rows or in cells of their tables
    idle: dict[str, str]  # the settings that can apply to no run, each with the condition that it needs


def settle(
    model: Model, rows: Array, pool: Sequence[Array], chosen: Collection[str], *, exact: bool = False
) -> Settled:
    """Switch on what the `chosen` parameters need. This can overwrite `rows`, but not the pool.

    With `exact`, the rows already say which mechanisms exist, so nothing is switched and nothing is idle.
    """
    settled_rows, tables, switched, idle = _core.settle_call(
        model.key, rows.reshape(-1), pool, tuple(chosen), exact
    )
    if not switched:
        return Settled(rows, list(pool), [], dict(idle))
    return Settled(settled_rows.reshape(rows.shape), list(tables), switched, dict(idle))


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


def revise_names(model: Model, rows: Array, pool: Sequence[Array], names: Collection[str]) -> list[str]:
    """Return the settings that a call must state to repeat these rows, in which `names` are not defaults.

    The rows can be part of a sweep across mechanisms, and so hold settings that only its other points use.
    """
    idle = list_idle(model, rows, pool, dotted.parameters(model, names)).keys() & set(model.fields.names)
    used_rows = np.array(rows).copy()
    for name in idle:
        used_rows[name] = model.defaults()[name]
    used = [name for name in names if name not in idle]
    return used + list_off_switches(model, used_rows, pool, dotted.parameters(model, used))


def list_keywords(model: Model, row: Array, pool: Sequence[Array]) -> dict[str, Any]:
    """Return the keywords of a call that has the same runs as this row."""
    names = revise_names(model, row, pool, params.changed(model, row, pool))
    return {name: params.decode(model, model.field(name), row, pool) for name in names}
