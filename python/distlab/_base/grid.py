"""Find a point of a grid by its index, its indices or its coordinates, and pick a few points of many."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from distlab._base.checks import is_nan, naming, short, unknown

POINT_DOC = "Point of the design."  # tells the dimension of a design from an axis of the same name


def find_point(
    dims: Sequence[str], coords: dict[str, np.ndarray], shape: tuple[int, ...], point: object
) -> int:
    """The flat index of a point given as an index, a tuple of indices, or {dim: coordinate}."""
    total = int(np.prod(shape))
    if isinstance(point, dict):
        at = []
        for name in point:
            if name not in dims:
                raise unknown("dimension", name, dims)
        for name, values in ((d, coords[d]) for d in dims):
            if name not in point and len(values) > 1:
                raise ValueError(f"point must give a coordinate for {name}")
            at.append(locate(name, values, point[name]) if name in point else 0)
        return int(np.ravel_multi_index(at, shape)) if shape else 0
    if isinstance(point, tuple):
        if len(point) != len(shape):
            noun = "index" if len(shape) == 1 else "indices"
            raise ValueError(f"point needs {len(shape)} {noun} ({', '.join(dims)}), not {short(point)}")
        at = [index(name, p, n) for name, p, n in zip(dims, point, shape, strict=True)]
        return int(np.ravel_multi_index(at, shape)) if shape else 0
    return index("point", point, total)


def index(name: str, value: object, count: int) -> int:
    """Check an index from 0 to count - 1; a negative one counts from the end."""
    if isinstance(value, (bool, np.bool_)) or not isinstance(value, (int, np.integer)):
        raise TypeError(f"{name} must be an index from 0 to {count - 1}, not {short(value)}")
    if not -count <= value < count:
        raise ValueError(f"{name} = {value} is outside 0 to {count - 1}")
    return int(value) % count


def locate(name: str, values: np.ndarray, wanted: object) -> int:
    """The index of a coordinate; numbers match if they agree to 9 digits, and None matches NaN."""
    if isinstance(wanted, np.ndarray) and wanted.ndim:
        raise ValueError(f"{name}: a coordinate is a single value, not {short(wanted)}")
    if values.dtype.kind in "fi" and isinstance(wanted, (int, float, np.integer, np.floating)):
        with naming(name):
            wanted = float(wanted)
        hit = np.flatnonzero(np.isclose(values.astype(np.float64), wanted, rtol=1e-9, atol=0, equal_nan=True))
    elif values.dtype.kind == "f" and (wanted is None or isinstance(wanted, str)):
        hit = _among_numbers(values, wanted)
    else:
        hit = (
            np.flatnonzero(values == wanted)
            if isinstance(wanted, (str, bool, np.bool_))
            else np.array([], int)
        )
    if hit.size:
        return int(hit[0])
    few = ", ".join(str(None if is_nan(v) else v) for v in values[:12])
    few += ", ..." if len(values) > 12 else ""
    raise ValueError(f"{name} = {short(wanted)} is not on the axis ({few})")


def _among_numbers(values: np.ndarray, wanted: str | None) -> np.ndarray:
    """Where a value is on an axis that has None. Its name finds it too: "off", or a number as text."""
    off = np.isnan(values)
    if wanted in (None, "off"):
        return np.flatnonzero(off)
    return np.flatnonzero([off.any() and wanted in (str(v), f"{v:g}") for v in values.tolist()])


def spread(count: int, most: int) -> np.ndarray:
    """At most so many of the numbers below `count`, evenly spaced from the first to the last."""
    return np.linspace(0, count - 1, min(count, most)).round().astype(int)
