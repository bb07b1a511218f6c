"""The output tables of components, such as "db.trace".

The core hands them over as pieces of bytes in one table of the graph. They are put together as soon as a
block has run, so nothing else sees these bytes.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

import numpy as np

from distlab._base.aliases import Array
from distlab._inputs import cells, dotted, params, phrase
from distlab._inputs.model import Model

PARAMETER = "component_tables"
WORDS = 8


def asking(
    model: Model, rows: Array, pool: Sequence[np.ndarray], keep: Iterable[str]
) -> tuple[Array, Sequence[np.ndarray], list[str]]:
    """The rows, the pool and the names of the outputs with which the core keeps these tables."""
    own = [name for name in keep if not dotted.is_dotted(name)]
    inner = [name for name in keep if dotted.is_dotted(name)]
    if not inner:
        return rows, pool, own
    rows, more = np.array(rows), params.Pool(pool)
    first, which = cells.distinct(rows[PARAMETER])
    texts = ("|".join(filter(None, [phrase.read(rows[PARAMETER][k], pool), *inner])) for k in first)
    rows[PARAMETER] = np.array([more.text(text) for text in texts], rows.dtype[PARAMETER])[which]
    return rows, more.arrays, [*own, dotted.COMPONENT_ROWS]


def decoded(
    model: Model, name: str, rows: Array, pool: Sequence[np.ndarray], pieces: Array, offsets: Array
) -> tuple[tuple[Array, Array], Array]:
    """(rows, offset of each run) of one table, and the cells of its histograms."""
    about, (row, _, table) = model.outputs[name], name.rpartition(".")
    count = len(offsets) - 1
    runs = np.repeat(np.arange(count), np.diff(offsets).astype(np.intp))
    service = cells.row_numbers(dotted.topology(model), row, rows, pool)[runs // (count // len(rows))]
    number = model.components[row][0].outputs.names.index(table)
    mine = (pieces["service"] == service) & (pieces["table"] == number)
    lines, starts = _joined(pieces, runs, mine & ~pieces["cells"], count, about.dtype)
    buckets, bases = _joined(pieces, runs, mine & pieces["cells"], count, np.dtype(np.uint64))
    for column in (column for column in about.columns if column.type == "histogram"):
        histograms = lines[column.name]
        shift = np.repeat(bases[:-1], np.diff(starts).astype(np.intp))
        histograms["at"] += np.where(histograms["used"] > 0, shift, np.uint64(0))
    return (lines, starts), buckets


def _joined(pieces: Array, runs: Array, chosen: Array, count: int, dtype: np.dtype) -> tuple[Array, Array]:
    """The items that some pieces hold, and the offset of each of `count` runs among them."""
    sizes = pieces["bytes"][chosen]
    words = np.stack([pieces[f"word{k}"][chosen] for k in range(WORDS)], axis=1)
    data = words.view(np.uint8)[np.arange(8 * WORDS) < sizes[:, None]]
    ends = np.cumsum(np.bincount(runs[chosen], sizes, count).astype(np.int64)) // dtype.itemsize
    return np.frombuffer(data, dtype), np.concatenate([[0], ends]).astype(np.uint64)
