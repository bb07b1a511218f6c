"""Reads the values that the user's code returns, whichever library made them, as floats and arrays.

Each reader also says whether it has met durations, such as a timedelta. These are read in seconds.
"""

from __future__ import annotations

import datetime
import decimal
import math
import numbers
from collections.abc import Collection, Mapping
from collections.abc import Set as AbstractSet
from typing import NamedTuple, TypeGuard

import numpy as np
from numpy.typing import NDArray

from distlab._base.arrays import LostMeaning, read_array
from distlab._base.checks import short
from distlab._inputs.user_code.own_result_keys import BadResult

_NUMBER_TYPES = (float, int, np.generic, numbers.Real, decimal.Decimal, datetime.timedelta)
_SECOND = np.timedelta64(1, "s")
_NUMBER_KINDS = "biuf"  # of NumPy's types: bool, signed and unsigned integer, float


class Number(NamedTuple):
    """One number."""

    value: float
    is_duration: bool


class Numbers(NamedTuple):
    """Numbers in an array of one dimension."""

    values: NDArray[np.float64]
    is_duration: bool


def is_number(value: object) -> bool:
    """Whether a value is one real number or one duration."""
    if isinstance(value, (np.generic, np.ndarray)):
        return value.ndim == 0 and value.dtype.kind in _NUMBER_KINDS + "m"
    return isinstance(value, _NUMBER_TYPES)


def is_sequence(value: object) -> TypeGuard[Collection[object]]:
    """Whether a value has items in an order. A set does not count, because it has lost equal samples."""
    if isinstance(value, np.ndarray):
        return value.ndim > 0
    return isinstance(value, Collection) and not isinstance(value, (str, bytes, Mapping, AbstractSet))


def read_number(key: str, value: object) -> Number:
    """Read a value of the result `key`."""
    if not is_number(value):
        raise BadResult(f"the result {key!r} contains {short(value)}, which is not a real number")
    if isinstance(value, datetime.timedelta):
        return Number(value / datetime.timedelta(seconds=1), True)
    if isinstance(value, (np.generic, np.ndarray)) and value.dtype.kind == "m":
        return Number(float(np.divide(value, _SECOND)), True)
    try:
        return Number(float(value), False)  # type: ignore[arg-type]  # is_number has checked it
    except OverflowError:
        return Number(math.inf, False)


def _read_one_by_one(key: str, items: Collection[object]) -> Numbers:
    read = [read_number(key, item) for item in items]
    is_duration = any(number.is_duration for number in read)
    if is_duration and any(number.value != 0 and not number.is_duration for number in read):
        raise BadResult(f"the result {key!r} mixes durations with plain numbers")
    return Numbers(np.array([number.value for number in read]), is_duration)


def read_numbers(key: str, items: Collection[object], *, are_samples: bool = False) -> Numbers:
    """Read a sequence of the result `key`."""
    sequence = items if hasattr(items, "__getitem__") else list(items)
    try:
        array = read_array("it", sequence, are_samples=are_samples, may_be_series=are_samples)
    except LostMeaning as error:
        raise BadResult(f"the result {key!r}: {error}") from None
    except ValueError:  # some items are sequences
        return _read_one_by_one(key, items)
    if array.ndim != 1:
        raise BadResult(
            f"the result {key!r} has the shape {array.shape}; return a flat list of samples, "
            "or a tuple (times, values)"
        )
    if array.dtype.kind in _NUMBER_KINDS:
        return Numbers(array.astype(np.float64, copy=False), False)
    if array.dtype.kind == "m" and hasattr(items, "dtype"):
        return Numbers(array / _SECOND, True)
    return _read_one_by_one(key, items if len(array) == len(items) else array)


def read_samples(key: str, items: Collection[object]) -> Numbers:
    """Read a sequence of samples. Masked values of an array are left out."""
    return read_numbers(key, items, are_samples=True)


def split_series(value: object) -> tuple[Collection[object], Collection[object]] | None:
    """The times and values of a tuple of both, or of a sequence of tuples (time, value); otherwise None."""
    if isinstance(value, tuple) and len(value) == 2 and is_sequence(value[0]) and is_sequence(value[1]):
        return value[0], value[1]
    if not is_sequence(value) or not isinstance(next(iter(value), None), tuple):
        return None
    pairs = [item for item in value if isinstance(item, tuple) and len(item) == 2]
    if len(pairs) < len(value):
        return None
    return [time for time, _ in pairs], [level for _, level in pairs]
