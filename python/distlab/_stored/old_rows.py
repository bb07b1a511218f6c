"""Gives stored rows the old defaults of what they do not hold: new parameters, and those of inner models."""

from __future__ import annotations

from collections.abc import Collection

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs import lengths, params, phrase
from distlab._inputs.model import Model
from distlab._inputs.table import table
from distlab._stored.old_defaults import find_place, list_old_defaults, restore_setup


def restore_rows(
    model: Model, rows: Array, arrays: list[Array], release: str, lacking: Collection[str]
) -> tuple[Array, list[Array]]:
    """Return copies of the rows and their pool; see `restore_defaults` in the module `results`."""
    rows, pool = rows.copy(), params.Pool(arrays)
    missing = {name: text for name, text in list_old_defaults(model, release).items() if name in lacking}
    for field in model.fields:
        if field.name in missing:
            params.put(model, rows, field, params.convert(model, field, missing[field.name]), pool)
        if field.type == "model":
            _restore_setups(rows, field, pool, release)
        if field.type != "table":
            continue
        references = rows[field.name]
        for number in np.unique(references["table"][references["count"] > 0]).tolist():
            cells = pool.arrays[number] = pool.arrays[number].copy()
            for column in field.table.columns:
                if text := missing.get(f"{field.name}.{column.name}"):
                    cells[column.name] = _make_cell(model, field, column, text, pool)
                if column.holds_model:
                    _restore_setups(cells, column, pool, release)
    if {"warmup", "duration"} <= set(model.fields.names) and (rows["warmup"] >= rows["duration"]).any():
        rows, _ = lengths.derive(model, rows, pool.arrays, (), exact=True)  # 0.5.0 halved it only in the run
    return rows, pool.arrays


def _restore_setups(rows: Array, field: Field, pool: params.Pool, release: str) -> None:
    """Rewrite the setups that a parameter or column holds, in place."""
    references = rows[field.name]
    for reference in np.unique(references):
        if text := phrase.read(reference, pool.arrays):
            restored = restore_setup(text, release, find_place(field))
            if restored != text:
                references[references == reference] = pool.text(restored)


def _make_cell(model: Model, field: Field, column: Field, text: str, pool: params.Pool) -> Array:
    """Return the stored value of a cell with this text."""
    return params.table_rows(model, field, table([{column.name: text}]), pool)[column.name]
