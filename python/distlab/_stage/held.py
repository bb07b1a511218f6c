"""What a linked view holds in the place of a kernel; Held in _live/sweep_view.js describes it."""

from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Iterator, Sequence

import numpy as np

from distlab import _core
from distlab._base.aliases import Array, JsonObject
from distlab._inputs import recipe
from distlab._outputs.one_run import OneRun
from distlab._outputs.results import Sweep
from distlab._stage import opening, page
from distlab._stage.curves import Curves
from distlab._stage.points import Points
from distlab._stage.source import ModelRun

RECORDED_MAX = 24  # points
MODULUS = 65521


def checksums(sweep: Sweep, columns: Sequence[str]) -> Array:
    """A number for each row, by which a page tells whether it has repeated that run."""
    sums = np.zeros((sweep.points, sweep.reps), np.int64)
    for name in columns:
        values = sweep.array[name].reshape(sums.shape)
        with np.errstate(over="ignore"):
            words = (np.where(np.isnan(values), 0, values) + 0.0).astype(np.float32).view(np.uint32)
        sums = (31 * sums + words) % MODULUS
    return sums


def _check_core(sweep: Sweep) -> None:
    """Raise ValueError unless a page can repeat the runs of this sweep."""
    usual = int(_core.row_keys(sweep.seed, 1, 1, True).flat[0])  # other keys are sent along
    run = ModelRun(sweep.model, sweep.data.rows[0], sweep.data.pool, usual, sweep.seed)
    if isinstance(sweep, OneRun):
        run = dataclasses.replace(run, choices=sweep.run._staged().choices)
    if why := page.why_no_core(run):
        raise ValueError(why)


def for_core(points: Points) -> JsonObject:
    """The settings and checksums of all runs. Raises ValueError with the reason if no page can run them."""
    sweeps, each = [], []
    for k, sweep in enumerate(points.sweeps):
        _check_core(sweep)
        model, pool, first = sweep.model, sweep.data.pool, sweep.run.rep if isinstance(sweep, OneRun) else 0
        columns = [name for name in model.columns.names if name not in sweep.unrecorded]
        base = recipe.settings_of(model, sweep.data.rows[0], pool)
        base.pop("component_tables", None)  # the scene sets it
        sweeps.append(
            {"model": model.name, "set": base, "seed": str(sweep.seed), "first": first, "columns": columns}
        )
        usual = _core.row_keys(sweep.seed, 1, sweep.reps, True, 0, first).ravel()
        varying = [field for field in model.fields if field.name in sweep._varying]
        for row, keys, sums in zip(sweep.data.rows, sweep.data.keys, checksums(sweep, columns), strict=True):
            own = {field.name: recipe.exact_text(model, field, row, pool) for field in varying}
            keyed = {} if np.array_equal(keys, usual) else {"keys": list(map(str, keys))}
            each.append({"sweep": k, "set": own, "sums": sums.tolist()} | keyed)
    return {"sweeps": sweeps, "points": each}


def models_of(held: JsonObject) -> str:
    """The models that `for_core` names, as the text by which a page's designs are chosen."""
    texts = {text for one in held["sweeps"] + held["points"] for text in one["set"].values()}
    every = " ".join(texts | {one["model"] for one in held["sweeps"]})
    return " ".join(name for name in _core.models() if name in every)


def charts(curves: Curves, names: Sequence[str], capacity: int, plays: bool) -> tuple[JsonObject, JsonObject]:
    """The first chart and as many others as fit into `capacity` bytes, with their values in each run."""
    found: JsonObject = {}
    values: JsonObject = {}
    points = curves.points
    for name in names:
        chart = curves.chart(name)
        shown = dict.fromkeys(curve["y"]["name"] for curve in chart["curves"] if plays)
        own = {y: [points.values(point, y) for point in range(points.count)] for y in shown}
        capacity -= len(page.packed([chart, own]))
        if found and capacity < 0:
            break
        found[name] = chart
        values |= own
    return found, values


def _typical(points: Points, point: int, y: str) -> int:
    sent = points.values(point, y)["values"]  # the page ranks these rounded ones
    values = np.array(sent, float)
    if np.isnan(values).all():
        return next((rep for rep, value in enumerate(sent) if value is not None), 0)
    return opening.chosen_repetition(values, y, "median")[0]


def _spread(count: int) -> Iterator[int]:
    """Both ends, then the middle, then the quarters, and so on."""
    levels = (np.linspace(0, count - 1, 2**k + 1).round().astype(int).tolist() for k in range(6))
    return itertools.islice(dict.fromkeys(itertools.chain(*levels)), RECORDED_MAX)


def _together(points: Points, chosen: Sequence[int], y: str) -> JsonObject:
    """The recordings that the view plays for one point or two; none if a run fails."""
    first, seed = _typical(points, chosen[0], y), points.values(chosen[0], y)["seed"]
    runs = []
    for point in chosen:
        own = points.values(point, y)
        is_common = own["seed"] == seed and own["values"][first : first + 1] not in ([], [None])
        runs.append((point, first if is_common else _typical(points, point, y)))
    try:
        windows = {points.scene(*run)[0].window for run in runs}
        window = (min(w[0] for w in windows), max(w[1] for w in windows)) if len(windows) > 1 else None
        return {f"{point} {rep}": points.opened(point, rep, window) for point, rep in runs}
    except ValueError:
        return {}


def recordings(points: Points, opens: Sequence[int], y: str, capacity: int) -> JsonObject:
    """The runs that play at once, and the typical runs of the points that fit into `capacity` bytes."""
    found = _together(points, opens, y) if opens else {}
    capacity -= len(page.packed(found))
    for point in _spread(points.count) if capacity > 0 else ():
        more = _together(points, [point], y)
        capacity -= len(page.packed(more))
        if capacity < 0 and found:
            break
        found = more | found
    return found
