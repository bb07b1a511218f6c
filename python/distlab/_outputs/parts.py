"""Parts of a sweep: the points with some coordinates, or a list of points."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypeVar

import numpy as np

from distlab._base import grid
from distlab._base.checks import real, unknown
from distlab._inputs import params as _params
from distlab._outputs import unsettled

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

Whole = TypeVar("Whole", bound="Sweep")


def indices(name: str, values: np.ndarray, wanted: Any) -> np.ndarray:
    """The indices of the wanted coordinates: 0-d for a single value, 1-d for several."""
    if isinstance(wanted, slice):
        if values.dtype.kind not in "fi" or wanted.step is not None:
            raise ValueError(f"{name}: slice(low, high) works only on an axis of numbers, and without a step")
        low = -np.inf if wanted.start is None else real(name, wanted.start, -np.inf, np.inf)
        high = np.inf if wanted.stop is None else real(name, wanted.stop, -np.inf, np.inf)
        hit = np.flatnonzero((values >= low) & (values <= high))
        if not hit.size:
            raise ValueError(f"{name}: the axis has no value from {low:g} to {high:g}")
        return hit
    if _params.is_axis(wanted) and not isinstance(wanted, dict):
        if not len(wanted):
            raise ValueError(f"{name}: give at least one coordinate")
        return np.array([grid.locate(name, values, w) for w in wanted])
    return np.array(grid.locate(name, values, wanted))


def with_coordinates(sweep: Whole, coords: Mapping[str, Any]) -> Whole:
    """The part that ``Sweep.sel`` returns."""
    keep = {d: np.arange(n) for d, n in zip(sweep.dims, sweep.shape, strict=True)}
    dropped: dict[str, object] = {}
    for name, wanted in coords.items():
        if name not in keep:
            raise unknown("dimension", name, sweep.dims)
        found = indices(name, sweep.coords[name], sweep._coordinate(name, wanted))
        if np.ndim(found) == 0:
            dropped[name] = sweep.coords[name][found].item()
        keep[name] = np.atleast_1d(found)
    return selected(sweep, keep, dropped)


def selected(sweep: Whole, keep: dict[str, np.ndarray], dropped: Mapping[str, object]) -> Whole:
    """The sweep with these indices of each dimension, and without the dimensions that are dropped."""
    every = np.arange(sweep.points).reshape(sweep.shape)
    flat = (every[np.ix_(*keep.values())] if keep else every).reshape(-1)
    place = _places(sweep, flat)
    tables = {}
    for name, table in sweep.tables.items():
        table = table[np.isin(table["point"], flat)].copy()
        table["point"] = place[table["point"]]
        table["row"] = table["point"] * sweep.reps + table["rep"]
        tables[name] = table[np.argsort(table["row"], kind="stable")]
    series = {
        name: {c: v if c == "time" else v[flat] for c, v in columns.items()}
        for name, columns in sweep.data.series.items()
    }
    return sweep._like(
        **_rows(sweep, flat, place),
        dims=[d for d in sweep.dims if d not in dropped],
        coords={d: sweep.coords[d][k] for d, k in keep.items() if d not in dropped},
        about={d: a for d, a in sweep.about.items() if d not in dropped},
        aux={n: (d, v[keep[d]]) for n, (d, v) in sweep.aux.items() if d not in dropped},
        varied={n: d for n, d in sweep.varied.items() if d not in dropped},
        series=series,
        tables=tables,
        picked={**sweep.picked, **dropped},
    )


def listed(sweep: Whole, points: Sequence[int]) -> Whole:
    """The rows of these different points as a sweep along one dimension, without kept outputs."""
    flat = np.array(points, np.intp)
    part = sweep._like(
        **_rows(sweep, flat, _places(sweep, flat)),
        dims=["point"],
        coords={"point": flat},
        about={},
        aux={},
        series={},
        tables={},
    )
    part.data.model = sweep.model  # which may not be exact although these points are
    # What is known of each point need not be computed again.
    part._cache = {
        name: sweep._cache[name][flat] for name in ("theory", "variations") if name in sweep._cache
    }
    part._cache["merged"] = {key: stats[flat] for key, stats in sweep._cache.get("merged", {}).items()}
    return part


def _places(sweep: Sweep, flat: np.ndarray) -> np.ndarray:
    """For each point of the sweep, its position among these points, or -1."""
    place = np.full(sweep.points, -1)
    place[flat] = np.arange(flat.size)
    return place


def _rows(sweep: Sweep, flat: np.ndarray, place: np.ndarray) -> dict[str, Any]:
    """What a sweep has for each row, of these points."""
    return {
        "rows": np.ascontiguousarray(sweep.data.rows[flat]),
        "keys": sweep.data.keys[flat],
        "metrics": sweep.data.metrics[flat],
        "counts": {name: values[flat] for name, values in sweep.data.counts.items()},
        "fingerprints": sweep.data.fingerprints[flat],
        "failures": [(int(place[p]), r, c, t) for p, r, c, t in sweep.data.failures if place[p] >= 0],
        "cells": None,
        "warnings": sweep.data.warnings_of_part(flat.tolist()),
        "unsettled": unsettled.moved(sweep.data.unsettled, place),
    }
