"""Where a scene's recordings come from: a run that the core can repeat, also with other faults."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Protocol

import numpy as np

from distlab import _core
from distlab._base.aliases import Array, JsonObject
from distlab._inputs import design as _design
from distlab._inputs import params as _params
from distlab._inputs.distribution import Distribution
from distlab._inputs.model import Model
from distlab._stage.recording import Recording, read

Window = tuple[float, float]
Plain = float | int | str | bool | None


@dataclass(frozen=True)
class Request:
    """What to record. `names` are those of design.recorded_names; None keeps all."""

    window: Window
    rows_max: int
    names: str | None
    changes: Mapping[str, str] = field(default_factory=dict)  # parameters, as text


@dataclass(frozen=True)
class Take:
    """A recording with the parameters and the columns of its run, as a design can use them."""

    recording: Recording
    params: dict[str, Plain]
    result: dict[str, Plain]


class Source(Protocol):
    """Something that can be recorded."""

    title: str

    @property
    def repeats(self) -> bool:
        """Whether it can be simulated again with changes."""

    def record(self, request: Request) -> Take:
        """Record a window."""


def plain(value: object) -> Plain:
    """A parameter or column for a caption: a distribution by its mean, a table by its number of rows."""
    if isinstance(value, Distribution):
        value = value.mean
    if isinstance(value, np.ndarray):
        return len(value)
    if isinstance(value, (set, frozenset, list, tuple)):
        return "|".join(sorted(map(str, value)))
    if isinstance(value, float):
        return value if math.isfinite(value) else None
    return value if value is None or isinstance(value, (int, str)) else str(value)


@dataclass(frozen=True)
class ModelRun:
    """One run of a built-in model. `choices` are those that it repeats, and `at` is its (point, rep)."""

    model: Model
    row: Array
    pool: Sequence[Array]
    key: int
    seed: int
    at: tuple[int, int] = (0, 0)
    choices: Array | None = None

    @property
    def title(self) -> str:
        return self.model.name

    @property
    def repeats(self) -> bool:
        return self.choices is None

    def changed(self, changes: Mapping[str, object]) -> ModelRun:
        """The run with other values of some parameters, and the same random numbers."""
        if not changes:
            return self
        row, pool = np.array(self.row), _params.Pool(self.pool)
        for name, value in changes.items():
            about = self.model.field(name)
            _params.put(self.model, row, about, _params.convert(self.model, about, value), pool)
        return ModelRun(self.model, row, pool.arrays, self.key, self.seed, self.at)

    def params(self) -> dict[str, Plain]:
        """All parameters."""
        return {f.name: plain(_params.decode(self.model, f, self.row, self.pool)) for f in self.model.fields}

    def record(self, request: Request) -> Take:
        run = self.changed(request.changes)
        out: JsonObject = _core.sweep(
            run.model.name, run.row.reshape(1), np.array([run.key], np.uint64), pool=run.pool, threads=1,
            choices=run.choices, scene=(*request.window, request.rows_max, request.names),
        )  # fmt: skip
        columns = _core.columns(run.model.name, out["metrics"], out["buckets"])
        result = dict(zip(columns.dtype.names or (), map(plain, columns[0].tolist()), strict=True))
        return Take(read(out["scene"]), run.params(), result)


def model_run(model: Model, seed: int, given: Mapping[str, object]) -> ModelRun:
    """The run that dl.run makes of these arguments."""
    plan = _design.plan(model, (), dict(given))
    return ModelRun(
        model, plan.rows.reshape(()), plan.pool, int(_core.row_keys(seed, 1, 1, True).flat[0]), seed
    )
