"""The output tables of inner models, such as "db.trace" of a graph or "model.servers" of a test bed.

The core returns their raw bytes, cut into pieces, in a single output table of the host. They are decoded as
soon as a block of runs has finished, so no other module sees the raw bytes.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._inputs import dotted, params, phrase
from distlab._inputs.model import Model
from distlab._inputs.parts import cells, component_settings, design_models
from distlab._inputs.parts.components import list_owners

PARAMETER = "component_tables"
# The number of 64-bit words of data in each piece.
WORDS = 8


def find_service_numbers(model: Model, row: str, rows: Array, pool: Sequence[np.ndarray]) -> Array:
    """Return the value of the column `service` for an inner model at each point; -1 where it is missing."""
    if model._topology is None:
        return np.zeros(len(rows), np.int64)
    return cells.row_numbers(model._topology, row, rows, pool)


def _find_table_numbers(model: Model, name: str, rows: Array, pool: Sequence[np.ndarray]) -> Array:
    """Return the number that a table such as "db.trace" has in its model at each point, or -1."""
    row, _, table = name.rpartition(".")
    numbers = {
        inner.name: inner.outputs.names.index(table) for inner in list_owners(model._inner[row], table)
    }
    if len(model._inner[row]) == 1:
        return np.full(len(rows), *numbers.values())
    if model._topology is None:
        texts, positions = design_models.read_texts(model, rows, pool)
    else:
        texts, positions = component_settings.texts_of(model, name, row, rows, pool), np.arange(len(rows))
    return np.array([numbers.get(design_models.model_name(text), -1) for text in texts])[positions]


def asking(
    model: Model, rows: Array, pool: Sequence[np.ndarray], keep: Iterable[str]
) -> tuple[Array, Sequence[np.ndarray], list[str]]:
    """Return the rows, pool and output names to give to the core so that it keeps the tables in `keep`."""
    graph_tables = [name for name in keep if not dotted.is_dotted(name)]
    inner_tables = [name for name in keep if dotted.is_dotted(name)]
    if not inner_tables:
        return rows, pool, graph_tables
    rows = np.array(rows)
    extended_pool = params.Pool(pool)
    # A point asks only for the tables that its own models have.
    has_table = [_find_table_numbers(model, name, rows, pool) >= 0 for name in inner_tables]
    first_rows, group_of_row = cells.distinct(rows[PARAMETER], *has_table)
    references = []
    for k in first_rows:
        names = [name for name, has in zip(inner_tables, has_table, strict=True) if has[k]]
        text = "|".join(filter(None, [phrase.read(rows[PARAMETER][k], pool), *names]))
        references.append(extended_pool.text(text) if text else rows[PARAMETER][k].item())
    rows[PARAMETER] = np.array(references, rows.dtype[PARAMETER])[group_of_row]
    return rows, extended_pool.arrays, [*graph_tables, dotted.COMPONENT_ROWS]


def decoded(
    model: Model, name: str, rows: Array, pool: Sequence[np.ndarray], pieces: Array, offsets: Array
) -> tuple[tuple[Array, Array], Array]:
    """Decode one component's table from pieces of bytes.

    Return (rows, offset of each run), and the cells of the table's histograms.
    """
    output = model.outputs[name]
    run_count = len(offsets) - 1
    runs = np.repeat(np.arange(run_count), np.diff(offsets).astype(np.intp))
    points = runs // (run_count // len(rows))
    service = find_service_numbers(model, name.rpartition(".")[0], rows, pool)[points]
    table_number = _find_table_numbers(model, name, rows, pool)[points]
    is_selected = pieces["table"] == table_number
    # Each shard of a run has rows and cells of its own, and the core gives its number as `service`.
    shards = 1
    if output.core_dtype is None:
        is_selected &= pieces["service"] == service
    else:
        shards = int(pieces["service"].max(initial=0)) + 1
        runs = runs * shards + pieces["service"]
    count = run_count * shards
    core_dtype = output.dtype if output.core_dtype is None else output.core_dtype
    lines, starts = _join_pieces(pieces, runs, is_selected & ~pieces["cells"], count, core_dtype)
    buckets, bases = _join_pieces(pieces, runs, is_selected & pieces["cells"], count, np.dtype(np.uint64))
    for column in (column for column in output.columns if column.type == "histogram"):
        histograms = lines[column.name]
        shift = np.repeat(bases[:-1], np.diff(starts).astype(np.intp))
        histograms["at"] += np.where(histograms["used"] > 0, shift, np.uint64(0))
    if output.core_dtype is None:
        return (lines, starts), buckets
    sharded = np.zeros(len(lines), output.dtype)
    sharded[list(core_dtype.names or ())] = lines
    sharded[dotted.SHARD] = np.repeat(np.arange(count) % shards, np.diff(starts).astype(np.intp))
    return (sharded, starts[::shards].copy()), buckets


def _join_pieces(
    pieces: Array, runs: Array, is_selected: Array, count: int, dtype: np.dtype
) -> tuple[Array, Array]:
    """Return the items in the chosen pieces, and the offset of each of `count` runs among the items."""
    sizes = pieces["bytes"][is_selected]
    words = np.stack([pieces[f"word{k}"][is_selected] for k in range(WORDS)], axis=1)
    data = words.view(np.uint8)[np.arange(8 * WORDS) < sizes[:, None]]
    ends = np.cumsum(np.bincount(runs[is_selected], sizes, count).astype(np.int64)) // dtype.itemsize
    return np.frombuffer(data, dtype), np.concatenate([[0], ends]).astype(np.uint64)
