"""A checksum of eight digits that notices a change of any cell, and tolerates rounding.

As in tests/models/fingerprint_line.h, a floating-point number adds about its logarithm, with a weight of its
own. Whole numbers and texts go into a hash. The checksum is the fractional part of the sum of both.
"""

from __future__ import annotations

import zlib
from collections.abc import Iterable

import numpy as np
from numpy.typing import ArrayLike

from ports.compare import CHECKSUM_ROUNDING

MODULUS = 10**8
HUGE = 1e300  # from here on, a number counts as infinite
GOLDEN_RATIO = 0.6180339887498949  # the fractional parts of its multiples do not repeat


def checksum(columns: Iterable[ArrayLike]) -> int:
    """The checksum of these columns of numbers or byte strings, in this order."""
    exact_hash = 0
    real_columns = [np.zeros(0)]
    for column in map(np.asarray, columns):
        if column.dtype.kind == "f":
            real_columns.append(column)
        elif column.dtype.kind == "S":
            texts = (text.partition(b"\0")[0] for text in column.tolist())
            exact_hash = zlib.crc32(b"\n".join(texts), exact_hash)
        else:
            exact_hash = zlib.crc32(column.astype("<i8").tobytes(), exact_hash)
    reals = np.concatenate(real_columns)
    is_finite = np.abs(reals) < HUGE
    for flags in (is_finite, reals >= HUGE, reals <= -HUGE):
        exact_hash = zlib.crc32(flags.tobytes(), exact_hash)
    places = np.flatnonzero(is_finite & (reals != 0))
    multiples = (places + 1) * GOLDEN_RATIO
    weights = multiples - np.rint(multiples)
    weights += np.copysign(0.5, weights)
    total = float(np.sum(weights * np.arcsinh(reals[places] * 1e6)))
    return round((total + exact_hash / 2**32) * MODULUS) % MODULUS


def agree(first: int, second: int) -> bool:
    """Whether two checksums differ by no more than rounding."""
    distance = abs(first - second)
    return min(distance, MODULUS - distance) <= CHECKSUM_ROUNDING * MODULUS
