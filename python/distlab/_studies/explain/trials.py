"""Run a few points of a result again with one default changed at a time, within a budget of steps."""

from __future__ import annotations

import contextlib
import itertools
import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, NamedTuple, cast

import numpy as np

from distlab import _core
from distlab._base import notices
from distlab._base.checks import GIB
from distlab._engine import sweep as engine
from distlab._engine.progress import Progress
from distlab._inputs import axis_values, design, params
from distlab._inputs.user_code.own import OwnModel
from distlab._outputs.job import row_steps
from distlab._studies.explain.defaults import list_applicable, list_chosen, list_length_parameters

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run
    from distlab._studies.explain.alternatives import Alternative

REFUSALS = (ValueError, TypeError, KeyError)  # what the checks raise for a value that a model does not take
STEPS_LEAST = 2000  # starting a run and reading its result take about as long as this many steps
INNER_STEP = 2  # a step of a model with other models inside it counts as this many
PYTHON_STEP = 30  # a step that calls the user's nodes or policies counts as this many
FUNCTION_STEPS = 50_000  # a call of the user's function, which has no steps, counts as this many
RUNAWAY = 8  # a trial run is stopped after this many times the steps of the unchanged run,
RUNAWAY_SHARE = 0.02  # or after this share of the budget if that is more


class Trial(NamedTuple):
    """The rows of the chosen points with one alternative, or unchanged if that is None."""

    alternative: Alternative | None
    rows: Array


def find_stopped(sweep: Sweep) -> set[int]:
    """Return the numbers of the trials in which a run has exceeded its budget."""
    return {point // sweep.shape[1] for point, _, code, _ in sweep.data.failures if code == "ELIMIT"}


class Trials:
    """Makes and runs the trials of one explanation, and counts their steps."""

    def __init__(
        self,
        result: Run | Sweep,
        points: Sequence[int],
        budget: int,
        threads: int | None,
        token: _core.Token | None,
    ) -> None:
        self.data = result.data
        self.model = result.model
        self.budget = budget
        self.spent = 0.0
        self.pool = params.Pool(self.data.pool)
        self.unchanged = Trial(None, self.data.rows[list(points)])
        self._chosen = tuple(self.model._conditional & list_chosen(result))
        self._threads = threads
        self._token = token
        self._step_weight = INNER_STEP if self.model._inner else 1
        if self.model.calls_python or self.data.has_own_policy:
            self._step_weight = PYTHON_STEP
        self._is_function = isinstance(self.model, OwnModel) and not self.model.definition["has_nodes"]
        self._whole = self.unchanged  # before `shorten`
        self.length = 1.0  # of the runs, as a share of that of the result's own
        self._steps = float(FUNCTION_STEPS)  # the most that an unchanged run needs; see `measure`

    @property
    def left(self) -> float:
        """The steps that have not been spent."""
        return self.budget - self.spent

    @property
    def cost(self) -> float:
        """The steps that are charged for one repetition of a trial."""
        weight = 1 if self._is_function else self._step_weight
        return max(self._steps * weight, STEPS_LEAST) * len(self.unchanged.rows)

    def estimate_cost(self) -> float:
        """Return the model's own estimate of `cost`, which needs no run. It is 0 if there is none."""
        steps = row_steps(self.model, self.unchanged.rows, self.pool.arrays)
        return float(np.nan_to_num(steps, posinf=0).sum()) * self._step_weight

    def measure(self, cost_max: float) -> bool:
        """Find the steps of an unchanged run, by raising its limit. Return False if it costs too much."""
        if self._is_function:
            return self.cost <= cost_max
        points = len(self.unchanged.rows)
        self._steps = max(self.estimate_cost() / self._step_weight / points, STEPS_LEAST / self._step_weight)
        while self.cost <= cost_max:
            self.spent += self.cost
            # A limit half as large again leaves room for the error of an estimate that is about right.
            if not find_stopped(self._sweep([self.unchanged], 1, 1.5 * self._steps)):
                return True
            self._steps *= 2
        return False

    def shorten(self, divisor: int) -> None:
        """Divide the length of later runs by `divisor`, or by less if they would otherwise miss something."""
        for smaller in range(divisor, 1, -1):
            if self._scale_length(1 / smaller):
                return

    def _scale_length(self, factor: float) -> bool:
        """Multiply the length of later runs by `factor`. Return False if they would then miss something."""
        rows = self.unchanged.rows.copy()
        names = list_length_parameters(self.model) - self.model._list_replaced(rows)
        for name in names:
            field = self.model.field(name)
            if field.max > 1:  # not a share of the run
                is_on = rows[name] != field.off if field.optional else True
                scaled = np.maximum(rows[name] * factor, field.min).astype(rows[name].dtype)
                rows[name] = np.where(is_on, scaled, rows[name])
        is_shorter = any(np.any(rows[name] < self._whole.rows[name]) for name in names)
        if not is_shorter or self._misses_events(rows) or not self._is_valid(rows, self.pool):
            return False
        self.unchanged = Trial(None, rows)
        self.length = factor
        return True

    def _misses_events(self, shortened: Array) -> bool:
        """Whether there is a plan of faults or the like, or a time that takes half of the shorter run."""
        model = self.model
        for field in model.fields:
            if (
                field.type == "table"
                and field is not model._topology
                and shortened[field.name]["count"].any()
            ):
                return True
        if "duration" not in model.fields:
            return False
        fields = list_applicable(model, shortened, self.pool.arrays)
        times = [shortened[field.name] for field in fields if field.type == "double" and field.unit == "s"]
        for field in fields:
            if field.type == "distribution" and field.unit == "s" and not field.shape_only:
                values = [params.decode(model, field, row, self.pool.arrays) for row in shortened]
                times.append(np.array([math.nan if value is None else value.mean for value in values]))
        earliest, latest = shortened["duration"] / 2, self._whole.rows["duration"]
        return any(np.any((earliest <= time) & (time < latest)) for time in times)

    def restore_length(self) -> None:
        """Give later runs their whole length again."""
        self._steps /= self.length
        self.unchanged = self._whole
        self.length = 1.0

    def _is_valid(self, rows: Array, pool: params.Pool) -> bool:
        try:
            _core.check(self.model.key, rows, pool.arrays)
        except REFUSALS:
            return False
        return True

    def _list_unused(self, rows: Array, pool: params.Pool) -> set[str]:
        """Return the user's settings that apply in none of these rows."""
        return {name for name, *_ in _core.inapplicable(self.model.key, rows, pool.arrays, self._chosen, ())}

    def _apply(self, alternative: Alternative, pool: params.Pool) -> Array:
        """Return the rows with an alternative. Its texts and tables are added to `pool`."""
        name = alternative.default.name
        rows = self.unchanged.rows.copy()
        stored, _ = axis_values.column(self.model, self.model.field(name), [alternative.value], pool)
        design.place(self.model, rows, [], {name: stored.reshape(())}, pool)
        return rows

    def _postpones_load(self, alternative: Alternative) -> bool:
        """Whether a time of the load, such as that of a peak, is moved beyond the end of the run."""
        default = alternative.default
        is_time = default.field.unit == "s" and isinstance(default.value, float)
        if not (default.is_load and is_time and "duration" in self.model.fields):
            return False
        duration = float(self._whole.rows["duration"].min())
        return cast(float, default.value) < duration <= cast(float, default.value) * alternative.factor

    def make(self, alternatives: Iterable[Alternative]) -> list[Trial]:
        """Return a trial for each alternative that the model accepts at all points.

        One that takes the effect from a setting of the user describes another system, and is left out.
        """
        already_unused = self._list_unused(self.unchanged.rows, self.pool)
        trials = []
        for alternative in itertools.filterfalse(self._postpones_load, alternatives):
            # The core checks a whole pool with every row, so each alternative is tested in a small one.
            pool = params.Pool(self.data.pool)
            with contextlib.suppress(*REFUSALS):
                rows = self._apply(alternative, pool)
                if self._is_valid(rows, pool) and self._list_unused(rows, pool) <= already_unused:
                    trials.append(Trial(alternative, self._apply(alternative, self.pool)))
        return trials

    def run(self, trials: Sequence[Trial], reps: int) -> Sweep:
        """Return a sweep of the shape (1 + trials, points), whose first trial is the unchanged one."""
        self.spent += self.cost * reps * (len(trials) + 1)
        generous = RUNAWAY_SHARE * self.budget / self._step_weight / math.sqrt(reps)
        return self._sweep([self.unchanged, *trials], reps, max(RUNAWAY * self._steps, generous))

    def run_without_settings(self, reps: int, cost_max: float) -> Sweep | None:
        """Return runs with all defaults, or None if these describe another design or cost too much."""
        model = self.model
        if model.calls_python or model.components or model._inner or self.data.has_own_policy:
            return None
        rows = np.reshape(model.defaults(), 1)
        steps = max(float(row_steps(model, rows, self.pool.arrays).sum()), STEPS_LEAST)
        if not steps * reps <= cost_max:
            return None
        self.spent += steps * reps
        sweep = self._sweep([Trial(None, rows)], reps, RUNAWAY * steps)
        return None if sweep.data.is_failed.any() else sweep

    def _sweep(self, trials: Sequence[Trial], reps: int, steps_max: float) -> Sweep:
        rows = np.zeros((len(trials), len(trials[0].rows)), self.model.params_dtype)
        for k, trial in enumerate(trials):
            rows[k] = trial.rows
        names = ("(trial)", "(point)")
        dims = [design.Dim(name, np.arange(size), {}) for name, size in zip(names, rows.shape, strict=True)]
        plan = design.Plan(self.model, dims, rows, self.pool.arrays, self.data.mutant)
        memory = self.data.budget["memory"] if self.data.budget else 0
        budget = {"steps": math.ceil(steps_max)} | ({"memory": memory} if memory else {})
        sampling = engine.Sampling(reps, reps, {}, self.data.seed, True, 0.95, may_be_equal=True)
        with notices.recording(silent=True):
            job = engine.make_job(
                plan,
                self.data.seed,
                keep=None,
                budget=budget,
                errors="mask",
                keep_max=GIB,
                executor=None,
                threads=self._threads,
                token=self._token,
            )
            return engine.run_plan(plan, job, sampling, Progress(False))
