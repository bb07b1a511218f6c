"""What the counters of users' policies have counted, as columns such as "denied" and "db.denied".

The core reports them in a table. As soon as a block has run, that becomes an array of shape (points, reps)
for each name, which is NaN where a run has failed or has no such counter. Among them can be
`dotted.DRAWS`, which says whether a policy drew random numbers.
"""

from __future__ import annotations

import dataclasses
import math
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypeAlias

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._inputs import cells, dotted
from distlab._inputs.counters import Counter, united, with_counters
from distlab._inputs.model import Model

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

Counts: TypeAlias = Mapping[str, Array]


def of_table(rows: Array, offsets: Array, shape: tuple[int, ...]) -> Counts:
    """The sum of each counter in each run, and the part of each service in it."""
    size, found = math.prod(shape), {}
    runs = np.repeat(np.arange(size), np.diff(offsets).astype(np.intp))
    for counter in np.unique(rows["counter"]).tolist():
        mine, name = rows["counter"] == counter, counter.decode()
        owners, which = np.unique(rows["owner"][mine], return_inverse=True)
        at, values = runs[mine], rows["value"][mine]
        found[name] = np.where(np.bincount(at, minlength=size) > 0, np.bincount(at, values, size), np.nan)
        each = np.full((len(owners), size), np.nan)
        each[which, at] = values
        found |= {f"{owner.decode()}.{name}": each[k] for k, owner in enumerate(owners) if owner}
    return {name: values.reshape(shape) for name, values in found.items()}


def joined(parts: Iterable[tuple[Any, Counts]], shape: tuple[int, ...]) -> dict[str, Array]:
    """The counts of a sweep from those of its parts, each with its index in the whole."""
    found: dict[str, Array] = {}
    for place, counts in parts:
        for name, values in counts.items():
            if name not in found:
                found[name] = np.full(shape, np.nan)
            found[name][place] = values
    return dict(sorted(found.items()))


def described(model: Model, counts: Counts) -> Model:
    """The model of a result with these counts. A counter that is never negative is taken to end at 0."""
    names = dict.fromkeys([*model.counters, *(name for name in counts if not dotted.is_dotted(name))])
    names.pop(dotted.DRAWS, None)
    signed = {name.rpartition(".")[2] for name, values in counts.items() if (values < 0).any()}
    counters = (model.counters.get(name, Counter(name))._replace(signed=name in signed) for name in names)
    return with_counters(model, counters)


def alike(sweeps: Sequence[Sweep]) -> list[Sweep]:
    """The sweeps, each with the counters of all as its columns."""
    counters = united(one for sweep in sweeps for one in sweep.model.counters.values())
    if not counters:
        return list(sweeps)
    made = [object.__new__(type(sweep)) for sweep in sweeps]
    for copy, sweep in zip(made, sweeps, strict=True):
        data = dataclasses.replace(sweep.data, model=with_counters(sweep.model, counters))
        vars(copy).update(vars(sweep), data=data, _cache={})
    return made


def restored(model: Model, units: dict[str, str | None], counts: Counts) -> tuple[Model, Counts]:
    """Model and counts of a file. If the model has since gained a column "x", the counter is "policy_x"."""

    def free(name: str) -> str:
        owner, dot, own = name.rpartition(".")
        return f"{owner}{dot}policy_{own}" if own in model.columns or own in model.metrics else name

    counted = with_counters(model, (Counter(free(name), unit) for name, unit in units.items()))
    return counted, {free(name): values for name, values in counts.items()}


def beside(columns: Array, model: Model, counts: Counts) -> Array:
    """The columns that the core has computed, followed by the counters."""
    out = np.empty(columns.shape, [(name, np.float64) for name in model.columns.names])
    out[list(columns.dtype.names or ())] = columns
    for name in model.counters:
        out[name] = counts[name].reshape(out.shape) if name in counts else np.nan
    return out


def owners(model: Model, name: str, rows: Array, pool: Sequence[np.ndarray]) -> Array:
    """At each point, the name of the service that "db.denied" is about; empty if it has none."""
    wanted, flat, table = dotted.result(model, name).row, rows.reshape(-1), dotted.topology(model)
    first, which = cells.distinct(flat[table.name])
    every = [cells.names_of(table, flat[table.name][k], pool) for k in first]
    found = [names[k] if (k := dotted.find_row(names, wanted)) is not None else "" for names in every]
    most = max(every, key=len)
    if not any(found) and wanted.isdecimal() and int(wanted) < max(1, len(most)):
        raise ValueError(f"{name}: only a service with a name in the topology has counters of its own")
    if not any(found):
        raise dotted.unknown_row(f"{model.name}: {name}", [table.name], wanted, most)
    return np.array(found)[which]


class Counted:
    """One counter in all runs, with the methods of a `named.Part`."""

    def __init__(
        self, model: Model, name: str, rows: Array, pool: Sequence[np.ndarray], counts: Counts, reps: int
    ) -> None:
        self.name, self.exact = name.rpartition(".")[2], model.exact
        self.values = np.full((rows.size, reps), np.nan)
        if not dotted.is_dotted(name):
            self.values[:] = counts.get(name, np.nan)
            return
        services = owners(model, name, rows, pool)
        for service in np.unique(services).tolist():
            there = counts.get(f"{service}.{self.name}", np.nan)
            np.copyto(self.values, there, where=(services == service)[:, None])

    def singles(self) -> Counts:
        """The value in each run, by the name of the counter."""
        return {self.name: self.values.copy()}

    def merged(
        self,
        column: str,
        confidence: float,
        *,
        varies: Array | None = None,
        per_run: bool = False,
        influence: Array | None = None,
    ) -> Array:
        """Mean, low, high, se and n at each point. A counter's mean is always that of the runs' values."""
        out, effects = np.empty((len(self.values), 5)), np.empty(self.values.shape)
        for p, values in enumerate(self.values):
            out[p], effects[p] = self._estimate(values, confidence, 0 if varies is None else varies[p])
        if influence is not None:
            influence[:] = effects.reshape(-1)
        return out

    def growing(
        self, column: str, point: int, counts: Sequence[int], confidence: float, varies: Array
    ) -> Array:
        """The same over the first n repetitions of one point, for each n in counts."""
        values = self.values[point][~np.isnan(self.values[point])]
        return np.array([self._estimate(values[:n], confidence, varies[0])[0] for n in counts])

    def _estimate(self, values: Array, confidence: float, varies: int) -> tuple[Sequence[float], Array]:
        known, influence = ~np.isnan(values), np.full(values.size, np.nan)
        if not known.any():
            return (*[np.nan] * 4, 0), influence
        within = (-math.inf if (values < 0).any() else 0.0, math.inf, False, int(varies))
        five, influence[known] = _core.estimate_mean(values[known], within, confidence)
        return ((five[0], *[np.nan] * 3, five[4]) if self.exact else five), influence
