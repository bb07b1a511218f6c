"""Put settings into rows of parameters.

The order is: whole parameters, then table cells and means, then components' parameters, then policy
arguments.
"""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np

from distlab._inputs import dotted, params
from distlab._inputs.model import Model
from distlab._inputs.parts import cells, shapes


def _empty_inner_tables(model: Model, inner_settings: Mapping[str, np.ndarray], pool: params.Pool) -> None:
    """Empty the pool's tables that only an inner model can read, such as that of ``model.changes``.

    Their rows are now part of that model's text, and the core would refuse them in the pool.
    """
    own_dtypes = [field.table.dtype for field in model.fields if field.type == "table"]
    for name, references in inner_settings.items():
        field = dotted.setting(model, name).field
        if field.type != "table" or field.table.dtype in own_dtypes:
            continue
        for position in np.unique(references["table"][references["count"] > 0]).tolist():
            pool.arrays[position] = np.zeros(0)


def apply(
    model: Model,
    rows: np.ndarray,
    columns: Mapping[str, np.ndarray],
    pool: params.Pool,
    given: Mapping[str, object] | None,
) -> None:
    """Apply settings to the rows in place.

    `columns` maps names to stored values that broadcast to `rows.shape`. `given` has the keywords of the call
    that made the rows. If it is None, an argument of a distribution, such as ``service.sigma``, is an error.
    """
    if given is not None:
        columns = shapes.fold_columns(model, columns, given, pool)
    cell_settings = {}
    inner_settings = {}
    arguments = {}
    for name, column in columns.items():
        if not dotted.is_dotted(name):
            rows[name] = column
        elif dotted.policy_argument(model, name):
            arguments[name] = np.broadcast_to(column, rows.shape).reshape(-1)
        elif dotted.setting(model, name).of is None:
            cell_settings[name] = column
        else:
            inner_settings[name] = np.broadcast_to(column, rows.shape).reshape(-1)
    if cell_settings:
        cells.apply(model, rows, cell_settings, pool)
    if inner_settings and model._hosts_design:
        from distlab._inputs.parts import design_settings

        design_settings.apply(model, rows.reshape(-1), inner_settings, pool)
    elif inner_settings:
        from distlab._inputs.parts import component_settings

        component_settings.apply(model, rows.reshape(-1), inner_settings, pool)
    if inner_settings:
        _empty_inner_tables(model, inner_settings, pool)
    if arguments:
        from distlab._inputs.parts import policy_arguments

        policy_arguments.apply(model, rows.reshape(-1), arguments, pool)
