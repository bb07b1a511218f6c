"""Runs one setting of a model, and reduces all that the core says about it to a few checksums.

The core is called directly: `dl.run` would take longer than these runs, and add warnings of its own.
"""

from __future__ import annotations

import math
import zlib
from collections.abc import Iterator
from typing import NamedTuple

import numpy as np
from draw import Setting

import distlab as dl
from combinations import schedules
from combinations.checksum import checksum
from distlab import _core
from distlab._base.aliases import Array, JsonObject
from distlab._inputs import dotted
from distlab._inputs.call import resolve
from distlab._outputs.account import Entry
from distlab._stage import design, recording
from distlab._stage.source import ModelRun

SEED = 1  # unless the setting has a "seed"
# Two keys of a setting ask for something other than a simulation.
SEARCH = "search"  # settings of a search of schedules
NEIGHBOURS = "neighbours"  # {parameter: values}: the changes of the setting that are tried, one at a time
STEPS_MAX = 10**7  # far more than any case needs; it ends a run that a bug has made endless
WHOLE_SCENE = (0.0, math.inf, 4000, None)  # begin, end, most rows, and no filter of names
REFUSALS = (ValueError, dl.UnknownNameError)
# The memory of a checker depends on the size of pointers.
METRICS_LEFT_OUT = ("peak_memory",)
# These tables list the metrics of other models, so they grow with each new one.
TABLES_LEFT_OUT = (dotted.COMPONENTS, dotted.COMPONENT_ROWS)


class Columns(NamedTuple):
    """The names of what the checksums cover. A model may have gained more since it was recorded."""

    metrics: list[str]
    theory: list[str]
    tables: dict[str, list[str]]


class Outcome(NamedTuple):
    """The checksums of one setting. A refused setting has only `messages`."""

    messages: int  # the refusal; or warnings, guarantees, and why closed forms are missing
    metrics: int = 0  # with the fingerprint of the events
    tables: int = 0
    scene: int = 0
    theory: int = 0
    theory_mask: int = 0  # bit k is set if `theory` covers closed form number k
    estimates: int = 0  # the expected number of steps; for neighbours also their closed forms

    @property
    def is_refusal(self) -> bool:
        """Whether the model has refused the setting."""
        return self == Outcome(self.messages)


def columns_of(model: dl.Model) -> Columns:
    """All that the model reports today."""
    tables = {}
    for table in model.outputs:
        if table.name not in TABLES_LEFT_OUT:
            rows = _expand(model, table.name, np.zeros(0, table.dtype), {})
            tables[table.name] = list(rows.dtype.names or ())
    metrics = [name for name in model.columns.names if name not in METRICS_LEFT_OUT]
    return Columns(metrics, list(model.theory_columns), tables)


def _expand(model: dl.Model, table: str, rows: Array, buckets: dict[str, Array]) -> Array:
    """The rows of an output table, with its ratios and histograms as plain numbers."""
    if not model.outputs[table].expanded:
        return rows
    return _core.columns(model.name, rows, buckets.get(table, np.zeros(0, np.uint64)), table)


def _metric_cells(model: dl.Model, result: JsonObject, columns: Columns) -> list[Array]:
    row = _core.columns(model.name, result["metrics"], result["buckets"])[0]
    return [result["fingerprints"], np.array([row[name] for name in columns.metrics])]


def _table_cells(model: dl.Model, result: JsonObject, columns: Columns) -> Iterator[Array]:
    yield from _metric_cells(model, result, columns)
    for table, names in columns.tables.items():
        rows, _ = result["outputs"][table]
        if len(rows) > 0:
            rows = _expand(model, table, rows, result["cells"])
            yield from (rows[name] for name in names)


def _scene_cells(raw: bytes) -> Iterator[Array]:
    scene = recording.read(raw)
    yield np.array([zlib.crc32("\n".join(scene.texts).encode())])
    yield np.array([scene.begin, scene.end, scene.last])
    for table in scene.tables.values():
        yield from table.values()


def _collect_advice(run: ModelRun, columns: Columns) -> list[object]:
    """What the core says about a setting before it runs."""
    arguments = (run.model.name, run.row.reshape(1), run.pool)
    reasons = _core.theory_reasons(*arguments)[0] if columns.theory else {}
    return [
        list(_core.warnings(*arguments)),
        _core.guaranteed(*arguments),
        [reasons.get(name) for name in columns.theory],
    ]


def _collect_messages(run: ModelRun, result: JsonObject, columns: Columns) -> list[object]:
    return [
        *_collect_advice(run, columns),
        [(entry.name, entry.times, entry.text) for entry in map(Entry._make, result["account"])],
    ]


def _text_checksum(text: object) -> int:
    return checksum([[str(text).encode()]])


def _estimate_steps(run: ModelRun) -> Array:
    return _core.steps(run.model.name, run.row.reshape(1), run.pool)


def _compute_closed_forms(run: ModelRun, columns: Columns) -> list[float]:
    if not columns.theory:
        return []
    computed = _core.theory(run.model.name, run.row.reshape(1), run.pool)[0]
    by_name = dict(zip(run.model.theory_columns, computed, strict=True))
    return [by_name[name] for name in columns.theory]


def _theory_checksum(run: ModelRun, columns: Columns, mask: int | None) -> tuple[int, int]:
    """The checksum of the closed forms in the mask, and the mask. None stands for all that hold."""
    values = _compute_closed_forms(run, columns)
    if mask is None:
        mask = sum(1 << k for k, value in enumerate(values) if not math.isnan(value))
    return checksum([[value for k, value in enumerate(values) if mask >> k & 1]]), mask


def _observe_simulation(run: ModelRun, columns: Columns, theory_mask: int | None) -> Outcome:
    """Run twice, because many models take another path when they keep tables or a scene."""
    scene = WHOLE_SCENE if design.path_of(run.model.name) else None
    try:
        bare = run._simulate(steps_max=STEPS_MAX)
        watched = run._simulate(steps_max=STEPS_MAX, wanted=list(columns.tables), scene=scene)
    except REFUSALS as error:
        return Outcome(_text_checksum(error))
    return Outcome(
        _text_checksum(_collect_messages(run, bare, columns)),
        checksum(_metric_cells(run.model, bare, columns)),
        checksum(_table_cells(run.model, watched, columns)),
        checksum(_scene_cells(watched["scene"])) if scene else 0,
        *_theory_checksum(run, columns, theory_mask),
        estimates=checksum([_estimate_steps(run)]),
    )


def _observe_search(run: ModelRun, scope: Setting) -> Outcome:
    """Search the model's schedules, and follow one. Counts stand for the metrics, traces for the tables."""
    try:
        searched = schedules.search(run, scope)
        replays = schedules.walk(run, scope)
    except REFUSALS as error:
        return Outcome(_text_checksum(error))
    traces = [result["trace"] for result in (searched, replays[-1]) if result["trace"] is not None]
    return Outcome(
        messages=_text_checksum([schedules.collect_texts(result) for result in (searched, *replays)]),
        metrics=checksum([[searched[name] for name in schedules.COUNTS]]),
        tables=checksum(trace[name] for trace in traces for name in trace.dtype.names),
    )


def _observe_neighbours(run: ModelRun, neighbours: dict[str, list[object]], columns: Columns) -> Outcome:
    """Ask for all that needs no simulation. Checks, warnings and closed forms meet their boundaries here."""
    messages: list[object] = []
    estimates: list[float] = []
    for name, values in neighbours.items():
        for value in values:
            try:
                neighbour = run.changed({name: value})
                _core.check(run.model.name, neighbour.row.reshape(1), neighbour.pool)
            except REFUSALS as error:
                messages.append(str(error))
                continue
            messages.append(_collect_advice(neighbour, columns))
            estimates.extend(_estimate_steps(neighbour))
            estimates.extend(_compute_closed_forms(neighbour, columns))
    return Outcome(_text_checksum(messages), estimates=checksum([estimates]))


def model_run(model: dl.Model, seed: int, parameters: Setting) -> ModelRun:
    """The run of exactly these parameters: none of them switches a mechanism on."""
    plan = resolve(model, parameters, exact=True)
    key = int(_core.row_keys(seed, 1, 1, True).flat[0])
    return ModelRun(model, plan.rows.reshape(()), plan.pool, key, seed)


def parameters_of(setting: Setting) -> Setting:
    """The part of a setting that belongs to the model."""
    return {name: value for name, value in setting.items() if name not in ("seed", SEARCH, NEIGHBOURS)}


def observe(model: dl.Model, setting: Setting, columns: Columns, theory_mask: int | None = None) -> Outcome:
    """Today's checksums of a case."""
    try:
        run = model_run(model, setting.get("seed", SEED), parameters_of(setting))
    except REFUSALS as error:
        return Outcome(_text_checksum(error))
    if SEARCH in setting:
        return _observe_search(run, setting[SEARCH])
    if NEIGHBOURS in setting:
        return _observe_neighbours(run, setting[NEIGHBOURS], columns)
    return _observe_simulation(run, columns, theory_mask)
