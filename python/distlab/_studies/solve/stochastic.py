"""Where does a random model reach a target? Ever smaller grids of sweeps, with common random numbers."""

from __future__ import annotations

import warnings
from typing import Any

import numpy as np

from distlab._base import dotted, units
from distlab._base.checks import warn
from distlab._base.descriptors import Field
from distlab._engine.sweep import sweep
from distlab._inputs.model import Model
from distlab._outputs.results import Sweep

AT_ONCE = 9  # points of a grid
POINTS_MOST = 60  # after so many, the edge of a range without values is not searched further
REPS, REPS_MOST = 10, 320
FINE = 1e-3  # relative width of the bracket at which the search for a real number ends


class Search:
    """The column as a function of the varied parameter, and the values that are known."""

    def __init__(
        self,
        model: Model,
        field: Field,
        column: str,
        target: float,
        params: dict[str, Any],
        call: dict[str, Any],
    ) -> None:
        self.model, self.field, self.column, self.target = model, field, column, target
        self.params, self.call = params, call
        self.reps = call.pop("reps", None) or REPS

    def sweep(self, values: np.ndarray) -> Sweep:
        """The model at these values. That one end is overloaded is known here, and not worth a warning."""
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return sweep(
                self.model,
                reps=self.reps,
                progress=False,
                keep=dotted.outputs(self.model, [self.column]),
                **self.call,
                **self.params,
                **{self.field.name: values},
            )

    def _grid(self, low: float, high: float) -> np.ndarray:
        spaced = np.geomspace if self.field.log_scale and low > 0 else np.linspace
        grid = spaced(low, high, AT_ONCE)
        grid[0], grid[-1] = low, high
        return np.unique(np.round(grid).astype(np.int64)) if self.field.type == "int" else np.unique(grid)

    def _is_close(self, low: float, high: float) -> bool:
        return high - low <= (1 if self.field.type == "int" else FINE * max(abs(low), abs(high)))

    def bracket(self, low: float, high: float) -> tuple[float, float]:
        """The first neighbours between which the column passes the target."""
        seen: dict[float, float] = {}
        found = self._narrow(low, high, seen)
        if found is None:
            raise ValueError(self._missed(seen))
        return found

    def _narrow(self, low: float, high: float, seen: dict[float, float]) -> tuple[float, float] | None:
        """Those neighbours, or None. All means are added to `seen`.

        A column can be NaN, as the latency is where no request succeeds. That is no crossing, but one can lie
        between such a point and the next.
        """
        grid = self._grid(low, high).tolist()
        means = np.atleast_1d(self.sweep(np.array(grid))[self.column])
        seen.update(zip(grid, means.tolist(), strict=True))
        side = np.sign(means - self.target)
        if side[0] == side[-1]:
            return None
        crossings = np.flatnonzero(side[:-1] * side[1:] <= 0)
        if crossings.size and self._is_close(*grid[crossings[0] : crossings[0] + 2]):
            return grid[crossings[0]], grid[crossings[0] + 1]
        edges = np.flatnonzero(np.isnan(side[:-1]) != np.isnan(side[1:]))
        edges = edges[[0, -1]] if edges.size > 2 else edges
        for k in crossings[:1] if crossings.size else edges:
            hopeless = not crossings.size and len(seen) > POINTS_MOST
            if hopeless or self._is_close(grid[k], grid[k + 1]):
                continue
            if found := self._narrow(grid[k], grid[k + 1], seen):
                return found
        return None

    def _missed(self, seen: dict[float, float]) -> str:
        about = self.model.column(self.column)
        known = sorted(x for x, mean in seen.items() if not np.isnan(mean))
        if not known:
            return f"{self.column} has no value (NaN) at any {self.field.name} between them"
        ends = [
            f"{units.value_text(seen[x], about)} at {units.value_text(x, self.field)}"
            for x in (known[0], known[-1])
        ]
        blank = [units.value_text(x, self.field) for x in (min(seen), max(seen)) if np.isnan(seen[x])]
        return (
            f"{self.column} does not reach {units.value_text(self.target, about)} between them: "
            f"it is {ends[0]} and {ends[1]} ({self.field.name})"
            + (f", and has no value at {' and '.join(blank)}" if blank else "")
        )

    def settle(self, low: float, high: float) -> tuple[float, Sweep]:
        """(the answer, a sweep of it and its neighbour), repeated until the intervals exclude the target.

        The neighbour can turn out to be the answer; then the next pair is compared.
        """
        integer, first = self.field.type == "int", low
        while True:
            pair = self.sweep(np.array([low, high]))
            means, ends = pair[self.column], pair.ci(self.column)
            clear = (ends[:, 0] > self.target) | (ends[:, 1] < self.target)
            if not integer:
                return (low + high) / 2, pair
            if clear.all() or self.reps >= REPS_MOST:
                if np.sign(means[0] - self.target) == np.sign(means[1] - self.target):
                    step = 1 if abs(means[1] - self.target) < abs(means[0] - self.target) else -1
                    if abs(low + step - first) <= AT_ONCE:
                        low, high = low + step, high + step
                        continue
                if not clear.all():
                    name = f"{self.model.name}: {self.field.name}"
                    warn(
                        f"{name} = {low:g} and {high:g} cannot be told apart with {self.reps} repetitions; "
                        "longer runs help"
                    )
                return high, pair
            self.reps = min(2 * self.reps, REPS_MOST)
