"""Measurements as one flat list of values, and the model's counterpart of each.

A *row* is one run of the real system, such as one step of a load test. The values of a row belong together:
their errors are correlated, and the model gives all of them in one run. Rows are independent of each other.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Self

import numpy as np

from distlab._base.aliases import Array
from distlab._base.descriptors import Column, Field
from distlab._base.reachable_code import digest_value
from distlab._inputs import dotted
from distlab._outputs import merged
from distlab._studies.space.runner import Runner

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep
    from distlab._samples.load_tools.result import LoadTest

LENGTHS = ("jobs", "duration", "request_count", "transaction_count", "commands", "events", "trials", "runs")


def _values_by_run(sweep: Sweep, name: str, column: Column) -> Array:
    """A column in each repetition. A percentile that the model has no column for comes from its histogram."""
    if dotted.is_dotted(name) or name in sweep.model.columns or column.q is None:
        return merged.singles(sweep, name)
    rows, cells, metric, good, _, output, model = merged.histograms(sweep, column.metric)
    one_histogram_per_run = rows, cells, metric, good, np.arange(len(good) + 1), output, model
    quantiles = np.full(sweep.points * sweep.reps, np.nan)
    quantiles[good] = merged.quantiles(one_histogram_per_run, column.q, (len(good),))
    return quantiles


@dataclass(frozen=True)
class Observations:
    """The values of a load test. A time series overrides `keep`, `read`, `folds` and `correlations`.

    Attributes
    ----------
    conditions : dict
        For each parameter that the data give, its value in each row: numbers in SI units, or objects.
    fields : dict
        The description of each condition.
    columns : dict
        The description of each measured column (name, unit, display; `q` of a quantile).
    row, column, value, error, time : arrays with one entry for each measured value
        Its row, the name of its column, the value (finite, SI units), its standard error (NaN: not stated)
        and its time in a series (NaN otherwise).
    notes : tuple of str
        Sentences for the result, such as what a reader has assumed.
    load_test : LoadTest or None
        The test over time whose steps the rows are.
    closed_steps : dict or None
        If some rows of an open load test are a closed load: the kind of load, the users, their think time
        and the warm-up in each row. They are no conditions, because predictions are for an open load.
    noise_factors : array or None
        For each row, how many times noisier it is than a run of the model. None means 1 for all.
    """

    conditions: Mapping[str, Array]
    fields: Mapping[str, Field]
    columns: Mapping[str, Column]
    row: Array
    column: Array
    value: Array
    error: Array
    time: Array
    notes: tuple[str, ...] = ()
    load_test: LoadTest | None = None
    closed_steps: Mapping[str, Array] | None = None
    noise_factors: Array | None = None

    def __len__(self) -> int:
        return len(self.value)

    @property
    def rows(self) -> int:
        """The number of rows, including those without a measured value."""
        return max((len(values) for values in self.conditions.values()), default=int(self.row.max()) + 1)

    @property
    def parameters(self) -> Mapping[str, Array]:
        """All parameters with which the rows are simulated."""
        return {**self.conditions, **(self.closed_steps or {})}

    @property
    def is_closed(self) -> Array:
        """A mask of the values that were measured in the closed steps of an open load test."""
        if not self.closed_steps:
            return np.zeros(len(self), bool)
        return np.asarray(self.closed_steps["load"][self.row] == "closed")

    def settings(self, ignored: Collection[str] = ()) -> tuple[Array, Array]:
        """Group the rows by equal conditions, apart from `ignored` ones.

        Return the index of each group's first row, and the group number of each row.
        """
        compared = [values for name, values in self.parameters.items() if name not in ignored]
        keys = [digest_value([values[row] for values in compared]) for row in range(self.rows)]
        numbers = {key: k for k, key in enumerate(dict.fromkeys(keys))}
        setting = np.array([numbers[key] for key in keys])
        return np.unique(setting, return_index=True)[1], setting

    def only(self, chosen: Array) -> Self:
        """Return a copy with all rows, but only the values that the mask selects."""
        names = ("row", "column", "value", "error", "time")
        return dataclasses.replace(self, **{name: getattr(self, name)[chosen] for name in names})

    def keep(self) -> Mapping[str, Any]:
        """Return the `keep` argument that a sweep needs so that `read` can use it."""
        return {}

    def read(self, sweep: Sweep, point_index: Array) -> Array:
        """Return the simulated counterpart of each value: shape (candidates, reps, values), NaN if it has
        none.

        `point_index` has the sweep's point for each candidate and value: shape (candidates, values).
        """
        simulated = np.empty((len(point_index), sweep.reps, len(self)))
        for name in dict.fromkeys(self.column.tolist()):
            in_column = self.column == name
            singles = _values_by_run(sweep, name, self.columns[name]).reshape(sweep.points, sweep.reps)
            simulated[:, :, in_column] = singles[point_index[:, in_column]].transpose(0, 2, 1)
        return simulated

    def folds(self) -> list[Array]:
        """Return the default cross-validation folds, as one mask over the values for each set of conditions.

        Runs that differ only in their length share a fold. Otherwise the fit would have seen a near copy of
        the held-out value.
        """
        setting = self.settings(LENGTHS)[1][self.row]
        return [setting == number for number in np.unique(setting)]

    def correlations(self) -> list[Array]:
        """Return candidate correlation matrices for errors beyond the model's noise. The fit picks one."""
        return [np.eye(len(self))]

    def simulate(self, runner: Runner, points: Array, *, reps: int, stream: int, crn: bool = True) -> Array:
        """Run the candidate points in one sweep, and return their values as `read` does.

        The result can have fewer repetitions than `reps`. With `crn`, all candidates and all conditions use
        common random numbers.
        """
        first, setting = self.settings()
        used, place = np.unique(setting[self.row], return_inverse=True)
        row_conditions = {
            name: np.tile(values[first[used]], len(points)) for name, values in self.parameters.items()
        }
        keep = self.keep()
        sweep = runner.run(
            np.repeat(points, len(used), axis=0),
            reps=reps,
            stream=stream,
            crn=crn,
            also=row_conditions,
            keep=keep,
            columns=() if keep else self.columns,
        )
        return self.read(sweep, np.arange(len(points))[:, None] * len(used) + place)
