"""Predictions of a fitted model, from runs at the estimate and on the boundary of the plausible settings."""

from __future__ import annotations

import copy
import math
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import notices, units
from distlab._base.aliases import Array
from distlab._base.checks import need, unknown
from distlab._base.descriptors import Column, Field
from distlab._base.notices import Notice
from distlab._diagnostics.studies import HasWarnings, format_warnings, pass_on
from distlab._markup.report import Report, Table
from distlab._outputs import omitted
from distlab._outputs.export import make_frame
from distlab._samples.scalability import Estimate
from distlab._studies import wording
from distlab._studies.fit import conditions, overload, scale, verdict
from distlab._studies.fit.observations import Observations
from distlab._studies.fit.problem import PREDICTION, Problem, deviations, mean_of
from distlab._studies.fit.region import Part
from distlab._studies.space import cautions
from distlab._studies.space.runner import EXTRA, Runner
from distlab._studies.space.space import Space

if TYPE_CHECKING:
    from pandas import DataFrame

DOUBLINGS = 6  # `load_at` doubles the highest measured load at most this many times
# `crossing` narrows down the answer in NARROWINGS rounds, each of which simulates about BETWEEN more loads
# between the two that enclose it.
NARROWINGS, BETWEEN = 2, 6


class Load(Estimate):
    """An `Estimate` of a load that prints as sentences; made by ``Fit.load_at``."""

    text: str

    def __repr__(self) -> str:
        return self.text


class Predictor:
    """The plausible points of a fit, and the runs that predict from them.

    `options` are passed to `Runner`.
    """

    def __init__(self, problem: Problem, parts: list[Part], options: Mapping[str, Any]) -> None:
        self.space = problem.space
        self.data = problem.observations
        self.knees = problem.knees
        self.options = dict(options)
        self.reps = problem.reps
        self.ends = 2 * max(len(part.ends) for part in parts) + 1
        rows = (
            [part.point, *part.ends.reshape(-1, len(part.point)), *[part.point] * self.ends] for part in parts
        )
        # For each plausible region (a Part): its best point, then both ends of each axis of its confidence
        # ellipsoid, padded with the best point to `self.ends` rows.
        self.points = np.vstack([part_points[: self.ends] for part_points in rows])
        self.notes: list[str] = []  # notes that are attached to every prediction
        self._normal = float(need("scipy.stats", EXTRA).norm.ppf((1 + options["confidence"]) / 2))

    def _scale(self, columns: Mapping[str, Column], names: Array) -> scale.Scale:
        shares = {
            name: scale.SHARE for name, column in columns.items() if scale.is_share(self.space.model, column)
        }
        return scale.Scale(shares | self.knees, names)

    def _space(self, targets: Observations) -> Space:
        space = copy.copy(self.space)
        space.fixed = {name: value for name, value in space.fixed.items() if name not in targets.conditions}
        return space

    def get_warnings(self, runner: Runner, targets: Observations) -> list[Notice]:
        """Return the model's warnings at the best estimate. Their `points` are row numbers of `targets`."""
        return runner.get_warnings(self.points[:1].repeat(targets.rows, axis=0), targets.parameters)

    def runs(self, targets: Observations, reps: int) -> tuple[Array, Array]:
        """Simulate `targets`. Return the mean at each of `self.points`, and the repetitions at the best
        point.

        Both are on the comparison scale (see scale.py). The other points get a quarter of the repetitions,
        which suffices to measure their difference from the best point.
        """
        space = self._space(targets)
        comparison_scale = self._scale(targets.columns, targets.column)
        with notices.recording(study=True, silent=True) as warnings, Runner(space, **self.options) as runner:
            at_estimate = targets.simulate(runner, self.points[:1], reps=reps, stream=PREDICTION)
            best_runs = comparison_scale.of(at_estimate)[0]
            means = _scaled_means(comparison_scale, at_estimate)
            if len(self.points) > 1:
                at_other_points = targets.simulate(
                    runner, self.points[1:], reps=-(-reps // 4), stream=PREDICTION
                )
                means = np.vstack(
                    [
                        means,
                        _scaled_means(comparison_scale, at_other_points)
                        + np.nan_to_num(means - mean_of(best_runs[: at_other_points.shape[1]])),
                    ]
                )
        new_conditions = targets.conditions.keys() - self.data.conditions.keys()
        # The fit has already reported which of its settings have no effect. So pass on a warning of that kind
        # only if it concerns a new condition.
        pass_on(
            notice
            for notice in warnings
            if notice.code not in notices.WITHOUT_EFFECT or new_conditions.intersection(notice.names)
        )
        notices.record(self.get_warnings(runner, targets))
        return means, best_runs

    def spread(self, at_points: Array, noise: Array | float) -> Array:
        """Return the value of a quantity with its lower and upper confidence limit.

        `at_points` has the quantity at each of `self.points`, and `noise` its standard error from the
        simulation. The changes along the axes of a confidence ellipsoid and the noise are added in
        quadrature.
        """
        parts = at_points.reshape(-1, self.ends, *at_points.shape[1:])
        with np.errstate(invalid="ignore"):  # inf - inf, if the value is infinite at both points
            moves = np.nan_to_num(parts[:, 1:] - parts[:, :1], posinf=np.inf, neginf=-np.inf)
            moves = moves.reshape(len(parts), self.ends // 2, 2, *at_points.shape[1:])
            noise_variance = (self._normal * np.nan_to_num(noise)) ** 2
            down = np.sqrt(np.square(moves.min(axis=2, initial=0)).sum(axis=1) + noise_variance)
            up = np.sqrt(np.square(moves.max(axis=2, initial=0)).sum(axis=1) + noise_variance)
            low = np.where(np.isinf(parts[:, 0]), parts.min(axis=1), parts[:, 0] - down)
        return np.array([at_points[0], np.fmin.reduce(low), np.fmax.reduce(parts[:, 0] + up)])

    def band(self, targets: Observations, reps: int | None = None) -> Array:
        """Predict each value of `targets` with its lower and upper limit: shape (3, values)."""
        means, best = self.runs(targets, reps or self.reps)
        limits = self.spread(means, _standard_error(best))
        limits = np.where((best < 0).any(axis=0), limits, np.maximum(limits, 0))
        return np.where(
            np.isposinf(limits), np.inf, self._scale(targets.columns, targets.column).back(limits)
        )

    def crossing(
        self, column: Column, load: str, others: Mapping[str, Array], level: Callable[[Array], Array]
    ) -> Estimate:
        """Find the first load at which a column reaches a threshold.

        `level` computes the threshold from the column's value at the lowest load.
        """
        model = self.space.model
        measured = self.data.conditions[load]
        field = model.field(load)
        runs_by_load = dict[float, Array]()
        comparison_scale = self._scale({column.name: column}, np.array([column.name]))

        def add(candidates: Array) -> tuple[Array, Array, Array]:
            candidates = np.minimum(np.round(candidates) if field.type == "int" else candidates, field.max)
            if new_loads := sorted(set(candidates.tolist()) - set(runs_by_load)):
                new_conditions = {name: np.repeat(values, len(new_loads)) for name, values in others.items()}
                new_conditions[load] = np.array(new_loads, np.int64 if field.type == "int" else float)
                targets = conditions.grid(
                    model, conditions.complete_conditions(self.data, new_conditions), {column.name: column}
                )
                runs_by_load.update(zip(new_loads, np.vstack(self.runs(targets, self.reps)).T, strict=True))
            loads = np.array(sorted(runs_by_load))
            means, best = np.split(
                np.array([runs_by_load[known_load] for known_load in loads]).T, [len(self.points)]
            )
            return loads, *_interpolate_crossings(
                loads, means, best, lambda lowest: comparison_scale.of(level(comparison_scale.back(lowest)))
            )

        loads, crossing_loads, noise = add(np.linspace(measured.min(), measured.max(), 3))
        for _ in range(DOUBLINGS):
            if np.isinf(crossing_loads).any():
                loads, crossing_loads, noise = add(loads[-1] * np.array([1.4, 2]))
        for _ in range(NARROWINGS):
            after = np.unique(
                np.searchsorted(loads, crossing_loads[np.isfinite(crossing_loads)]).clip(1, len(loads) - 1)
            )
            count = max(2, BETWEEN // max(len(after), 1))
            loads, crossing_loads, noise = add(
                np.linspace(loads[after - 1], loads[after], count + 2).reshape(-1)
            )
        value, low, high = self.spread(crossing_loads, noise).tolist()
        return Estimate(value, max(low, float(loads[0])), high)


def describe_warned_rows(warnings: Iterable[Notice], rows: int) -> list[str]:
    """Return a note with the model's warnings about the first row that has any, or no note."""
    by_row: dict[tuple[int, ...], list[Notice]] = {}
    for notice in warnings:
        if notice.code in cautions.OF_POINTS:
            by_row.setdefault(notice.points, []).append(notice)
    if not by_row:
        return []
    where = f" about {len(by_row)} of the {rows} rows, first" if rows > 1 else ""
    return [f"The model warns{where}: {notices.sentences_of(by_row[min(by_row)])}."]


def _scaled_means(comparison_scale: scale.Scale, runs: Array) -> Array:
    """The mean of the finite repetitions on a scale; infinite where all that have a value are infinite."""
    means = mean_of(comparison_scale.of(runs))
    return np.where(np.isnan(means) & np.isposinf(runs).any(axis=-2), np.inf, means)


def _standard_error(runs: Array) -> Array:
    count = np.isfinite(runs).sum(axis=0)
    return np.asarray(np.sqrt(np.square(deviations(runs)).sum(axis=0) / np.maximum(count * (count - 1), 1)))


def _interpolate_crossings(
    loads: Array, means: Array, best: Array, level: Callable[[Array], Array]
) -> tuple[Array, Array]:
    """Return the load at which each point's curve first reaches the threshold, and a standard error.

    `level` computes the threshold. The standard error is for the first point, whose repetitions are `best`.
    """

    def first(curves: Array) -> Array:
        gaps = curves - level(curves[:, :1])
        rising = -np.sign(gaps[0, 0])  # 1 if the curve starts below the threshold, -1 if above
        # After this line a gap is negative until the threshold is reached. A missing value counts as
        # infinitely high.
        gaps = np.nan_to_num(gaps * rising, nan=-1.0 if rising < 0 else 1.0)
        k = np.argmax(gaps >= 0, axis=1)
        before = gaps[np.arange(len(k)), k - 1]
        after = gaps[np.arange(len(k)), k]
        fraction = np.divide(after, after - before, out=np.zeros(len(k)), where=(k > 0) & (after > before))
        return np.where((gaps >= 0).any(axis=1), loads[k] - fraction * (loads[k] - loads[k - 1]), np.inf)

    means = np.where(np.isinf(means), np.nan, means)  # nothing can be interpolated towards infinity
    crossing_loads, reps = first(means), len(best)
    if reps < 3 or math.isinf(crossing_loads[0]):
        return crossing_loads, np.zeros(())
    leave_one_out = first(means[0] - deviations(best) / (reps - 1))  # the jackknife
    return crossing_loads, np.sqrt((reps - 1) * np.var(np.minimum(leave_one_out, loads[-1])))


class Prediction(HasWarnings, Mapping[str, Estimate]):
    """Columns of a fitted model at given conditions; made by ``Fit.predict``.

    ``prediction["latency_p99"]`` is (value, low, high) in SI units: arrays if a condition was a list. The
    interval is that of a typical run; single measurements scatter around it.

    Attributes
    ----------
    conditions : dict
        The values of the parameters that were given.
    notes : list of str
        What to know about the numbers, such as the share of requests that a latency leaves out.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    def __init__(
        self,
        predictor: Predictor,
        requested: Mapping[str, Array],
        columns: Mapping[str, Column],
        single: bool,
    ) -> None:
        model = predictor.space.model
        rules = verdict.left_out(model, columns)
        failure_columns = {name: model.column(name) for rule in rules.values() for name in rule.columns}
        targets = conditions.grid(
            model, conditions.complete_conditions(predictor.data, requested), {**columns, **failure_columns}
        )
        band = predictor.band(targets)
        band_by_column = {name: band[:, targets.column == name] for name in targets.columns}
        self.conditions = dict(requested)
        self.confidence = predictor.options["confidence"]
        self._fields: dict[str, Field] = {name: model.field(name) for name in requested}
        self._columns = dict(columns)
        self._single = single
        self._values = {name: band_by_column[name] for name in columns}
        self.notes = [*predictor.notes, *describe_warned_rows(notices.recorded(), targets.rows)]
        self.notes += overload.note_breakdown(predictor.data, requested)
        for name, rule in rules.items():
            total = np.sum([band_by_column[part][0] for part in rule.columns], axis=0)
            self.notes += filter(None, [omitted.sentence(model, name, 1 - total if rule.good else total)])

    def __getitem__(self, column: str) -> Estimate:
        matches = [name for name in (column, f"{column}_mean") if name in self._values]
        if not matches:
            raise unknown("predicted column", column, self._values)
        values = self._values[matches[0]]
        return Estimate(*(values[:, 0].tolist() if self._single else values))

    def __iter__(self) -> Iterator[str]:
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)

    def frame(self) -> DataFrame:
        """Return a pandas DataFrame with the conditions, and each column with `_low` and `_high`."""
        suffixes = ("", "_low", "_high")
        table = {
            name + end: v
            for name, limits in self._values.items()
            for end, v in zip(suffixes, limits, strict=True)
        }
        row_count = len(next(iter(table.values())))
        return make_frame(self.conditions | table, self.warnings, range(row_count))

    def _table(self, words: wording.Wording) -> Table:
        """Return the table with a row for each set of conditions."""
        head, cells = [], []
        for name, values in self.conditions.items():
            head.append(words.name(self._fields[name], name))
            cells.append([units.value_text(value, words.shown(self._fields[name])) for value in values])
        for name, limits in self._values.items():
            head.append(words.name(self._columns[name], name))
            cells.append(
                [
                    format_with_interval(estimate, words.shown(self._columns[name]))
                    for estimate in limits.T.tolist()
                ]
            )
        return Table(head, list(zip(*cells, strict=True)))

    def _report(self) -> Report:
        report = Report()
        wording.add_table(report, self._table)
        report.gap()
        report.notes(f"In brackets: {units.number(100 * self.confidence)} % intervals.", *self.notes)
        report.notes(*format_warnings(self.warnings, explained=cautions.OF_POINTS))
        return report

    def __repr__(self) -> str:
        return self._report().text()

    def _repr_html_(self) -> str:
        return self._report().html()


def format_with_interval(limits: list[float], column: Mapping[str, Any]) -> str:
    """Format (value, low, high), such as "12.3 ms (11.9 to 12.8)"."""
    text, begin, end = (units.value_text(number, column, 3, unit=k == 0) for k, number in enumerate(limits))
    return text if begin == end else f"{text} ({begin} to {end})"
