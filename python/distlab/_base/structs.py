"""Copy arrays of C structs between layouts, field by field."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

import numpy as np

if TYPE_CHECKING:
    from numpy.typing import ArrayLike

PIECE = 1 << 20  # bytes that stay in the processor's cache while one field after the other is copied


def pieces(flat: np.ndarray) -> list[slice]:
    """Slices that divide an array of one dimension."""
    step = max(1, PIECE // max(1, flat.itemsize))
    return [slice(k, k + step) for k in range(0, flat.size, step)]


def packed(array: np.ndarray, without: Iterable[str] = ()) -> np.ndarray:
    """The array without gaps between its fields, as stored in files, and without some of the fields."""
    if array.dtype.names is None:
        return array
    names = [name for name in array.dtype.names if name not in without]
    dtype = np.dtype([(name, _packed_dtype(array.dtype[name])) for name in names])
    if dtype == array.dtype:  # there are no gaps, and the fields lie in the order of their names
        return array.view(dtype)
    out = np.empty(array.shape, dtype)
    for name in names:
        out[name] = array[name]
    return out


def _packed_dtype(dtype: np.dtype) -> np.dtype[Any]:
    if dtype.subdtype is not None:
        return np.dtype((_packed_dtype(dtype.subdtype[0]), dtype.shape))
    if dtype.names is None:
        return dtype
    return np.dtype([(name, _packed_dtype(dtype[name])) for name in dtype.names])


def fitted(array: np.ndarray, dtype: np.dtype, base: ArrayLike | None = None) -> np.ndarray:
    """The array in another layout, with fields matched by name; new fields are taken from base, or zero."""
    if array.dtype == dtype:
        return array
    out = np.zeros(array.shape, dtype)
    names = set(dtype.names or ()) & set(array.dtype.names or ())
    if base is not None and (dtype.names is None or len(names) < len(dtype.names)):
        out[...] = base
    source, goal = array.reshape(-1), out.reshape(-1)
    for piece in pieces(goal):
        _copy_fields(source[piece], goal[piece])
    return out


def _copy_fields(source: np.ndarray, goal: np.ndarray) -> None:
    """Copy the fields that both have; members that only the goal has in such a field become zero."""
    for name in set(goal.dtype.names or ()) & set(source.dtype.names or ()):
        inner = goal.dtype[name]
        goal[name] = fitted(source[name], inner) if inner.names else source[name]
