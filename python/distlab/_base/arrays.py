"""Read the user's arrays. `np.asarray` alone would silently drop a mask, a unit or an index."""

from __future__ import annotations

from typing import Any

import numpy as np

from distlab._base.aliases import Array


class LostMeaning(ValueError):
    """An array says more than its numbers, and the reader cannot honour that."""


def read_array(name: str, value: Any, *, are_samples: bool = False, may_be_series: bool = False) -> Array:
    """Return a value as a plain array, or raise LostMeaning. `name` begins the message.

    Where the items `are_samples`, masked ones are left out. Where the value `may_be_series`, an index other
    than row numbers is refused, since it could be its times.
    """
    kind = type(value)
    if kind is list or kind is np.ndarray:
        return np.asarray(value)
    if hasattr(kind, "magnitude") or hasattr(kind, "to_value"):  # the quantities of Pint, Astropy and unyt
        raise LostMeaning(f"{name} has a unit; convert it to plain numbers, such as seconds for times")
    if hasattr(kind, "compressed") and np.ma.is_masked(value):
        if not are_samples or value.ndim != 1:
            raise LostMeaning(f"{name} has masked values; leave them out, or fill them")
        return np.asarray(value.compressed())
    if may_be_series and has_index(value):
        raise LostMeaning(
            f"{name} has an index; write x.to_numpy() for samples, (x.index, x) for a series over time, "
            "or give each value a key of its own"
        )
    return np.asarray(value.to_numpy() if hasattr(kind, "to_numpy") else value)


def has_index(value: object) -> bool:
    """Whether a value of pandas or xarray has labels other than the numbers of its rows."""
    return not all(map(_numbers_rows, _list_indexes(value)))


def _list_indexes(value: Any) -> list[Any]:
    if hasattr(type(value), "indexes"):  # of xarray
        return list(value.indexes.values())
    return [value.index] if hasattr(type(value), "iloc") else []


def _numbers_rows(index: Any) -> bool:
    """Whether an index is what pandas gives to rows, perhaps after a filter: integers without a name."""
    return index.name is None and index.dtype.kind in "iu"
