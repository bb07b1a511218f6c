"""The coordinates of an axis: numbers or texts, each of which occurs once."""

from __future__ import annotations

from collections.abc import Collection, Sequence

import numpy as np


def of_values(name: str, values: Sequence[object]) -> np.ndarray:
    """The coordinates: numbers remain numbers, everything else becomes text."""
    plain = (int, float, np.integer, np.floating)
    if all(isinstance(v, plain) and not isinstance(v, (bool, np.bool_)) for v in values):
        out = np.array(values)
        out = out if out.dtype.kind in "fi" else out.astype(np.float64)
    else:
        out = np.array([str(v) for v in values], str)
        return distinct(name, out, [v.key() if hasattr(v, "key") else v for v in values])
    return distinct(name, out)


def distinct(name: str, coords: np.ndarray, stored: Collection[object] = ()) -> np.ndarray:
    """The coordinates, if each value is there once. Equal texts of different cells are numbered."""
    if coords.dtype.kind == "U" and len(stored) == len(coords):
        coords = _numbered(coords, [_identity(cell) for cell in stored])
    ordered = np.sort(coords)  # NaN, which stands for None, comes last
    again = np.flatnonzero(ordered[1:] == ordered[:-1])
    if again.size:
        raise ValueError(f"axis {name} has the value {ordered[again[0]]} twice")
    if coords.dtype.kind == "f" and np.isnan(coords).sum() > 1:
        raise ValueError(f"axis {name} has the value None twice")
    return coords


def _identity(cell: object) -> bytes | str:
    """What tells different values apart: the stored bytes, or the value itself."""
    return cell.tobytes() if isinstance(cell, (np.ndarray, np.generic)) else repr(cell)


def _numbered(texts: np.ndarray, stored: list[bytes | str]) -> np.ndarray:
    """The texts; the second and later ones of equal texts get a number if their cells differ."""
    seen: dict[str, list[bytes | str]] = {}
    out = []
    for text, cell in zip(texts.tolist(), stored, strict=True):
        others = seen.setdefault(text, [])
        out.append(text if not others or cell in others else f"{text} #{len(others) + 1}")
        others.append(cell)
    return np.array(out, str)
