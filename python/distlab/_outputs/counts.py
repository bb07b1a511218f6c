"""What the counters of users' policies have counted, as columns such as "denied" and "db.denied".

The core reports the counters in a table. As soon as a block has run, the table is converted to one array of
shape (points, reps) per name, with NaN where a run has failed or lacks the counter. The special name
`dotted.DRAWS` records whether a policy drew random numbers.
"""

from __future__ import annotations

import dataclasses
import math
from collections.abc import Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypeAlias

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.node_classes import REPORTS
from distlab._inputs import dotted
from distlab._inputs.model import Model
from distlab._inputs.parts import cells
from distlab._inputs.parts.counters import Counter, merge_counters, with_counters

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep

Counts: TypeAlias = Mapping[str, Array]


def of_table(rows: Array, offsets: Array, shape: tuple[int, ...]) -> Counts:
    """Convert the core's table to per-run arrays: each counter's total, and each service's part of it."""
    size = math.prod(shape)
    counts = {}
    runs = np.repeat(np.arange(size), np.diff(offsets).astype(np.intp))
    for counter in np.unique(rows["counter"]).tolist():
        is_this_counter = rows["counter"] == counter
        name = counter.decode()
        owners, owner_index = np.unique(rows["owner"][is_this_counter], return_inverse=True)
        counting_runs = runs[is_this_counter]
        values = rows["value"][is_this_counter]
        counts[name] = np.where(
            np.bincount(counting_runs, minlength=size) > 0, np.bincount(counting_runs, values, size), np.nan
        )
        by_owner = np.full((len(owners), size), np.nan)
        by_owner[owner_index, counting_runs] = values
        counts |= {f"{owner.decode()}.{name}": by_owner[k] for k, owner in enumerate(owners) if owner}
    for marker in [name for name in counts if name.endswith(REPORTS)]:
        is_sum_of_runs = counts.pop(marker) > 1  # a sum of shares or quantiles means nothing
        counts[marker.removesuffix(REPORTS)][is_sum_of_runs] = np.nan
    return {name: values.reshape(shape) for name, values in counts.items()}


def joined(parts: Iterable[tuple[Any, Counts]], shape: tuple[int, ...]) -> dict[str, Array]:
    """Combine the counts of a sweep's parts. Each part comes with its index in the whole sweep."""
    all_counts: dict[str, Array] = {}
    for place, counts in parts:
        for name, values in counts.items():
            if name not in all_counts:
                all_counts[name] = np.full(shape, np.nan)
            all_counts[name][place] = values
    return dict(sorted(all_counts.items()))


def add_counter_columns(model: Model, counts: Counts) -> Model:
    """Return the model with these counters as columns.

    A counter without negative values gets 0 as minimum.
    """
    names = dict.fromkeys([*model.counters, *(name for name in counts if not dotted.is_dotted(name))])
    names.pop(dotted.DRAWS, None)
    signed = {name.rpartition(".")[2] for name, values in counts.items() if (values < 0).any()}
    counters = (model.counters.get(name, Counter(name))._replace(signed=name in signed) for name in names)
    return with_counters(model, counters)


def alike(sweeps: Sequence[Sweep]) -> list[Sweep]:
    """Return shallow copies of the sweeps, each with the counters of all of them as columns."""
    counters = merge_counters(counter for sweep in sweeps for counter in sweep.model.counters.values())
    if not counters:
        return list(sweeps)
    copies = [object.__new__(type(sweep)) for sweep in sweeps]
    for copy, sweep in zip(copies, sweeps, strict=True):
        data = dataclasses.replace(sweep.data, model=with_counters(sweep.model, counters))
        vars(copy).update(vars(sweep), data=data, _cache={})
    return copies


def restored(model: Model, units: dict[str, str | None], counts: Counts) -> tuple[Model, Counts]:
    """Return the model and the counts of a stored result.

    A counter "x" is renamed "policy_x" if the model has since gained a column "x".
    """

    def avoid_clash(name: str) -> str:
        owner, dot, counter_name = name.rpartition(".")
        return (
            f"{owner}{dot}policy_{counter_name}"
            if counter_name in model.columns or counter_name in model.metrics
            else name
        )

    model_with_counters = with_counters(
        model, (Counter(avoid_clash(name), unit) for name, unit in units.items())
    )
    return model_with_counters, {avoid_clash(name): values for name, values in counts.items()}


def append_counters(columns: Array, model: Model, counts: Counts) -> Array:
    """Return a structured array of the columns that the core has computed, followed by the counters."""
    combined = np.empty(columns.shape, [(name, np.float64) for name in model.columns.names])
    combined[list(columns.dtype.names or ())] = columns
    for name in model.counters:
        combined[name] = counts[name].reshape(combined.shape) if name in counts else np.nan
    return combined


def owners(model: Model, name: str, rows: Array, pool: Sequence[np.ndarray]) -> Array:
    """Return, at each point, the name of the service that a counter such as "db.denied" belongs to, or ""."""
    row_name = dotted.result(model, name).row
    flat_rows = rows.reshape(-1)
    table = dotted.topology(model)
    first_rows, group_of_row = cells.distinct(flat_rows[table.name])
    names_by_group = [cells.names_of(table, flat_rows[table.name][k], pool) for k in first_rows]
    services = [
        names[k] if (k := dotted.find_row(names, row_name)) is not None else "" for names in names_by_group
    ]
    longest_names = max(names_by_group, key=len)
    if not any(services) and row_name.isdecimal() and int(row_name) < max(1, len(longest_names)):
        raise ValueError(f"{name}: only a service with a name in the topology has counters of its own")
    if not any(services):
        raise dotted.unknown_row(f"{model.name}: {name}", [table.name], row_name, longest_names)
    return np.array(services)[group_of_row]


class Counted:
    """One counter in all runs, with the methods of a `named.Part`."""

    def __init__(
        self, model: Model, name: str, rows: Array, pool: Sequence[np.ndarray], counts: Counts, reps: int
    ) -> None:
        self.name = name.rpartition(".")[2]
        self.exact = model.exact
        self.values = np.full((rows.size, reps), np.nan)
        if not dotted.is_dotted(name):
            self.values[:] = counts.get(name, np.nan)
            return
        services = owners(model, name, rows, pool)
        for service in np.unique(services).tolist():
            service_counts = counts.get(f"{service}.{self.name}", np.nan)
            np.copyto(self.values, service_counts, where=(services == service)[:, None])

    def singles(self) -> Counts:
        """Return the value in each run, by the name of the counter."""
        return {self.name: self.values.copy()}

    def merged(
        self,
        column: str,
        confidence: float,
        *,
        varies: Array | None = None,
        tails: Array | None = None,
        per_run: bool = False,
        influence: Array | None = None,
    ) -> Array:
        """Return mean, low, high, se and n at each point.

        `per_run` and `tails` are ignored: a counter is always averaged over runs, and is not a time.
        """
        stats = np.empty((len(self.values), 5))
        effects = np.empty(self.values.shape)
        for point, values in enumerate(self.values):
            stats[point], effects[point] = self._estimate(
                values, confidence, 0 if varies is None else varies[point]
            )
        if influence is not None:
            influence[:] = effects.reshape(-1)
        return stats

    def growing(
        self, column: str, point: int, counts: Sequence[int], confidence: float, varies: Array, tails: Array
    ) -> Array:
        """Return mean, low, high, se and n over a point's first n repetitions, for each n in `counts`."""
        values = self.values[point][~np.isnan(self.values[point])]
        return np.array([self._estimate(values[:n], confidence, varies[0])[0] for n in counts])

    def _estimate(self, values: Array, confidence: float, varies: int) -> tuple[Sequence[float], Array]:
        has_value = ~np.isnan(values)
        influence = np.full(values.size, np.nan)
        if not has_value.any():
            return (*[np.nan] * 4, 0), influence
        domain = (-math.inf if (values < 0).any() else 0.0, math.inf, False, int(varies))
        stats, influence[has_value] = _core.estimate_mean(values[has_value], domain, confidence)
        return ((stats[0], *[np.nan] * 3, stats[4]) if self.exact else stats), influence
