"""The warning about an axis that changes no result."""

from __future__ import annotations

import itertools
import math
from collections.abc import Collection, Iterable, Iterator
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.checks import warn
from distlab._base.notices import Notice

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._outputs.results import Sweep

BYTES_AT_ONCE = 1 << 18  # large arrays are compared in chunks of about this size


def warn_of_flat_axes(sweep: Sweep, axes: Iterable[int], explained: Collection[str]) -> None:
    """Warn about each of these axes that changes no result, unless its settings are `explained`."""
    results = "all metrics and kept tables" if sweep.data.series or sweep.tables else "all metrics"
    for axis in axes:
        dim = sweep.dims[axis]
        setters = [name for name, varied_dim in sweep.varied.items() if varied_dim == dim]
        if any(name not in explained for name in setters) and _is_flat(sweep, axis):
            sentence = (
                f"the axis {dim} changed nothing: {results} are the same at its {sweep.shape[axis]} "
                "values. If you expected a change, try a wider range, or settings under which it matters"
            )
            warn(Notice("flat_axis", sentence, (dim,), source=sweep.model.name))


def _is_flat(sweep: Sweep, axis: int) -> bool:
    """Return whether all points along an axis have the same results in every repetition."""
    if sweep.model.components and (np.diff(sweep.fingerprints, axis=axis) != 0).any():
        return False  # the runs differ, perhaps only in a component's metrics
    metrics = sweep.data.metrics.reshape(*sweep.shape, sweep.reps)
    count_arrays = (values.reshape(metrics.shape) for values in sweep.data.counts.values())
    if any((np.fmax.reduce(values, axis) > np.fmin.reduce(values, axis)).any() for values in count_arrays):
        return False
    outer_size = math.prod(sweep.shape[:axis])
    series = (
        values for columns in sweep.data.series.values() for name, values in columns.items() if name != "time"
    )
    return all(
        _is_constant_along_axis(array.reshape(outer_size, sweep.shape[axis], -1))
        for array in (sweep.data.metrics, *series)
    ) and all(_is_table_constant(table, sweep, axis) for table in sweep.tables.values())


def _is_table_constant(table: np.ndarray, sweep: Sweep, axis: int) -> bool:
    """Whether a kept table has the same rows at all points along an axis."""
    counts = np.bincount(table["point"].astype(np.intp), minlength=sweep.points).reshape(sweep.shape)
    if np.ptp(counts, axis=axis).any():
        return False
    order = np.argsort(np.unravel_index(table["point"], sweep.shape)[axis], kind="stable")
    return not table.size or _is_constant_along_axis(
        table[order].reshape(1, sweep.shape[axis], -1), ("row", "point")
    )


def _is_constant_along_axis(array: np.ndarray, ignored: Collection[str] = ()) -> bool:
    """Whether array[i, j, k] has the bits of array[i, 0, k], apart from the ignored members."""
    mask = np.zeros(1, array.dtype)
    for member in _leaf_members(mask, ignored):
        member[...] = np.frombuffer(b"\xff" * member.nbytes, member.dtype).reshape(member.shape)
    word = np.uint8 if array.itemsize % 8 else np.uint64
    words: Array = np.ascontiguousarray(array).view(word).reshape(*array.shape, -1)
    steps: list[int] = []
    budget = max(1, BYTES_AT_ONCE // array.itemsize)
    for size in reversed(array.shape):
        steps.insert(0, min(size, budget))
        budget = max(1, budget // size)
    for corner in itertools.product(*map(range, (0, 0, 0), array.shape, steps)):
        i, j, k = (slice(start, start + step) for start, step in zip(corner, steps, strict=True))
        different = np.bitwise_or.reduce(words[i, j, k] ^ words[i, :1, k], axis=(0, 1, 2))
        if (different & mask.view(word)).any():
            return False
    return True


def _leaf_members(rows: np.ndarray, ignored: Collection[str]) -> Iterator[np.ndarray]:
    """Yield a view of each non-struct member of a structured array, except for the `ignored` members.

    Nested members called `at` are skipped too: they only say where a histogram's buckets are stored.
    """
    if rows.dtype.names is None:
        yield rows
    for name in rows.dtype.names or ():
        if name not in ignored:
            yield from _leaf_members(rows[name], ("at",))
