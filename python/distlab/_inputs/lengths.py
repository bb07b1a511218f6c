"""The default lengths that a call derives; csrc/engine/frame/lengths.h has the rule."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

import numpy as np

from distlab import _core

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._inputs.model import Model


def are_derived(model: Model) -> bool:
    """Whether the core derives this model's lengths. The parameters of a user's code mean what it likes."""
    return not any(name in model.fields and model.field(name).is_own for name in ("duration", "warmup"))


def derive(
    model: Model, rows: Array, pool: Sequence[Array], chosen: Collection[str], *, exact: bool = False
) -> tuple[Array, list[str]]:
    """Return a copy of the rows with the lengths of a call that chose these parameters, and their names."""
    if not are_derived(model):
        return rows, []
    flat_rows = np.array(rows).reshape(-1)
    settled, _, _, _, names, _ = _core.settle_call(model.key, flat_rows, pool, tuple(chosen), exact, True)
    result = np.array(rows)
    for name in names:
        result[name] = settled[name].reshape(result.shape)
    return result, names


def list_to_state(model: Model, rows: Array, pool: Sequence[Array], names: Collection[str]) -> list[str]:
    """Return the further parameters that a call of `names` must state, to keep the lengths of these rows."""
    stated: list[str] = []
    try:
        while more := derive(model, rows, pool, [*names, *stated])[1]:
            stated += more
    except ValueError:  # the default warm-up fills the run, so a call must leave it to the core
        return [name for name in stated if name != "warmup"]
    return stated


def list_free(model: Model, chosen: Collection[str]) -> list[str]:
    """Return the lengths and dependent defaults that a call with these parameters leaves to the core."""
    names = (*model._about.lengths, *model._about.dependent) if are_derived(model) else ()
    return [name for name in names if name in model.fields and name not in chosen]


def derive_for_new_points(
    model: Model, new_rows: Array, old_rows: Array, pool: Sequence[Array], chosen: Collection[str]
) -> None:
    """Write into `new_rows` the lengths that they would have in one call with the old ones."""
    chosen = [*chosen, *list_to_state(model, old_rows, pool, chosen)]
    rows = np.concatenate([new_rows.reshape(-1), old_rows.reshape(-1)], dtype=new_rows.dtype)
    free = list_free(model, chosen)
    for name in free:
        rows[name] = model.defaults()[name]
    rows, _ = derive(model, rows, pool, chosen)
    for name in free:
        new_rows[name] = rows[name][: new_rows.size].reshape(new_rows.shape)


def list_varying(model: Model, rows: Array) -> list[str]:
    """Return the lengths and dependent defaults that differ between these rows."""
    return [name for name in list_free(model, ()) if (rows[name] != rows[name].flat[:1]).any()]
