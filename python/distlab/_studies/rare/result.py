"""The result of `dl.rare`."""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base.aliases import Array, Axes, Duration
from distlab._base.checks import seconds, short, unknown
from distlab._diagnostics.studies import HasWarnings
from distlab._inputs import params
from distlab._inputs.choices import Choices
from distlab._inputs.model import Model
from distlab._outputs.export import make_frame
from distlab._outputs.layout import unpickled
from distlab._outputs.run import Run, run_row
from distlab._samples.scalability import Estimate
from distlab._studies.rare import report
from distlab._studies.rare.points import Dimension, Point

if TYPE_CHECKING:
    import pandas as pd

    from distlab._base.style import Picture

RUN_LENGTH = ("jobs", "duration", "warmup", "warmup_fraction", "warmup_jobs")  # parameters for a run's length
JOBS_AFTER = 50  # the example run continues for at least this many jobs after the event
INTERVALS = 8  # the example's series has at least this many intervals before the event
CYCLES_MIN = 20  # in `within`, duration and mean time must each span at least this many busy-and-idle cycles
ENDS = ("", "_low", "_high")


class RareEvent(HasWarnings):
    """How seldom a quantity reaches a value, and a run in which it does; made by :func:`rare`.

    With axes, the numbers are arrays of the shape ``shape``, and ``sel`` gives a single point.

    Attributes
    ----------
    mean_time : (value, low, high)
        Mean time in seconds from the empty system at time 0 until the first event.
    probability : (value, low, high)
        Probability that one busy period has the event. A busy period begins when a job arrives at the empty
        system, and ends when the system is empty again and its retry budgets are full. It is not a share of
        jobs.
    base : int
        0, unless the system is seldom empty. Then a busy period is a time with more than `base` jobs.
    ancestors : float
        Effective number of independent runs from which the events descend. Below 50 there is a warning.
    runs : int
        Number of runs of all points.
    model, level, seed, confidence
        As given.
    dims, coords, shape
        As in a Sweep.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    _version: str | None = None  # of the distlab that made the rows of parameters, if it is known

    def __init__(
        self,
        model: Model,
        pool: Sequence[Array],
        level: str,
        dimensions: Sequence[Dimension],
        points: Sequence[Point],
        seed: int,
        confidence: float,
    ) -> None:
        self.model = model
        self.level = level
        self.seed = seed
        self.confidence = confidence
        self._pool = pool
        self._version = _core.VERSION
        self._dimensions = dimensions
        self._points = points
        self.dims = tuple(dimension.name for dimension in dimensions)
        self.coords = {dimension.name: np.array(dimension.values) for dimension in dimensions}
        self.shape = tuple(len(dimension.values) for dimension in dimensions)
        self.runs = sum(point.runs for point in points)
        self.mean_time = self._estimate([point.mean_time for point in points])
        self.probability = self._estimate([point.probability for point in points])
        self.base = self._shape_like_axes([point.base for point in points])
        self.ancestors = self._shape_like_axes([point.ancestors for point in points])

    def _shape_like_axes(self, values: Sequence[float] | Array) -> Any:
        """A number for a single point, and otherwise an array."""
        array = np.reshape(values, self.shape)
        return array if self.shape else array.item()

    def _estimate(self, limits: Sequence[Sequence[float]] | Array) -> Estimate:
        return Estimate(*map(self._shape_like_axes, np.transpose(limits)))

    def _single_point(self, what: str) -> Point:
        if len(self._points) > 1:
            picks = ", ".join(f"{name}={values.tolist()[0]!r}" for name, values in self.coords.items())
            raise ValueError(f"{what} belongs to one point; select it, for example with .sel({picks}).{what}")
        return self._points[0]

    def sel(self, **coords: object) -> RareEvent:
        """The result at these values of its dimensions, such as ``sel(arrival_rate=65)``."""
        for name in coords.keys() - set(self.dims):
            raise unknown("dimension", name, self.dims)
        index = tuple(
            _find_value(dimension, coords[dimension.name]) if dimension.name in coords else slice(None)
            for dimension in self._dimensions
        )
        numbers = np.ravel(np.arange(len(self._points)).reshape(self.shape)[index]).tolist()
        remaining = [dimension for dimension in self._dimensions if dimension.name not in coords]
        points = [self._points[number] for number in numbers]
        part = RareEvent(self.model, self._pool, self.level, remaining, points, self.seed, self.confidence)
        part._version = self._version
        part.warnings = tuple(
            notice._replace(
                points=tuple(numbers.index(p) for p in notice.points if p in numbers and remaining)
            )
            for notice in self.warnings
            if not notice.points or set(notice.points) & set(numbers)
        )
        return part

    def within(self, duration: Duration) -> Estimate:
        """The probability of at least one event in this time, such as "30d", as (value, low, high).

        The time until a rare event is nearly exponential, so this is 1 - exp(-duration / mean_time). Raises
        ValueError if the duration or a mean time is too short for that.
        """
        length = seconds("duration", duration)
        for point in self._points:
            if not math.isnan(point.cycle_time):
                least = CYCLES_MIN * max(point.cycle_time, point.example_time if point.base == 0 else 0)
                if not min(length, point.mean_time[0]) >= least:
                    raise ValueError(
                        f"within needs a duration and a mean time of at least {report.time_text(least)}, not "
                        f"{report.time_text(min(length, point.mean_time[0]))}; use a sweep for shorter times"
                    )
        times = np.array([point.mean_time for point in self._points])[:, [0, 2, 1]]
        return self._estimate(-np.expm1(-length / times))

    @property
    def stages(self) -> Array:
        """The levels that the study chose, each with the probability that a busy period reaches it."""
        rows = list(self._single_point("stages").stages)
        return np.array(rows, [("level", np.int64), ("probability", float)])

    @property
    def example_time(self) -> float:
        """When the event happens in ``example``, in seconds."""
        return self._single_point("example_time").example_time

    @cached_property
    def example(self) -> Run:
        """A run with the event. It skips the uneventful time before, and continues for a while afterwards.

        It is a Run like any other: ``show()``, ``plot()``, ``table(...)``, ``recipe`` and ``save`` work.
        """
        point = self._single_point("example")
        if not point.has_estimate:
            raise ValueError(f"there is no example, because the study has not reached {point.reaches}")
        row, stored_pool = unpickled(self.model, point.row, self._pool, self._version)
        row = np.array(row).copy()
        pool = params.Pool(stored_pool)
        for name, value in _example_settings(self.model, point).items():
            field = self.model.field(name)
            params.put(self.model, row, field, params.convert(self.model, field, value), pool)
        run: Run = run_row(
            self.model,
            row,
            pool.arrays,
            point.example_key,
            self.seed,
            keep=[name for name in self.model.outputs.names if self.model.outputs[name].series],
            trace=False,
            budget=None,
            token=None,
            mutant=None,
            at=(0, 0),
            decide={"choices": Choices(point.example_choices), "record": True},
        )
        # The example is atypical on purpose, so a warning that it has not settled would mislead.
        run.data.warnings = tuple(notice for notice in run.warnings if notice.code != "unsettled")
        return run

    @property
    def array(self) -> Array:
        """A structured array of the shape ``shape``, with the dimensions and the estimates (SI units)."""
        grids = np.meshgrid(*self.coords.values(), indexing="ij")
        columns = dict(zip(self.dims, grids, strict=True))
        for name, estimate in (("mean_time", self.mean_time), ("probability", self.probability)):
            columns |= {name + end: np.asarray(part) for end, part in zip(ENDS, estimate, strict=True)}
        columns |= {"base": np.asarray(self.base), "ancestors": np.asarray(self.ancestors)}
        array = np.zeros(self.shape, [(name, values.dtype) for name, values in columns.items()])
        for name, values in columns.items():
            array[name] = values
        return array

    def frame(self) -> pd.DataFrame:
        """``array`` as a pandas DataFrame with a row for each point."""
        return make_frame(self.array.reshape(-1), self.warnings, range(len(self._points)))

    def plot(
        self,
        y: str | None = None,
        ax: Axes | None = None,
        *,
        x: str | None = None,
        slide: bool = False,
    ) -> Picture | Any:
        """Draw "mean_time" or "probability" along ``x``, with a line for each value of the other dimensions.

        A single point shows the probability of each level instead. Returns a
        Picture, or the axes if ``ax`` is given.
        """
        from distlab._studies.rare import plot

        return plot.draw(self, y, x, ax, slide)

    def summary(self) -> str:
        """The estimates, what they mean, and the warnings, as text."""
        return report.make_report(self).text()

    __str__ = summary

    def __repr__(self) -> str:
        if self.shape:
            return f"<distlab rare event of {self.model.name}: {len(self._points)} points>"
        mean_time = report.time_text(self.mean_time.value)
        return f"<distlab rare event of {self.model.name}: {report.name_event(self)} after {mean_time}>"

    def _repr_html_(self) -> str:
        return report.make_report(self).html()


def _find_value(dimension: Dimension, wanted: object) -> int:
    """Return the index of `wanted` in a dimension. Like a parameter, it may be None or a text with a unit."""
    spellings = [wanted, *(("none", "off") if wanted is None else ())]
    if isinstance(wanted, str) and dimension.field.get("unit") == "s" and wanted[:1].isdigit():
        spellings.append(seconds(dimension.name, wanted))
    for place, value in enumerate(dimension.values):
        is_number = isinstance(value, (float, np.floating))
        for spelling in spellings:
            if is_number and isinstance(spelling, (int, float)):
                if math.isclose(value, spelling):
                    return place
            elif str(value) == str(spelling) or dimension.texts[place] == spelling:
                return place
    known = ", ".join(map(str, dimension.values))
    raise ValueError(f"{dimension.name} has no value {short(wanted)}; its values are {known}")


def _example_settings(model: Model, point: Point) -> dict[str, object]:
    """The settings for the example run: its length and, unless the user set one, a short `interval`."""
    fields = [model.field(name) for name in RUN_LENGTH if name in model.fields]
    settings: dict[str, object] = {field.name: None if field.optional else 0 for field in fields}
    jobs = point.example_jobs + max(JOBS_AFTER, point.example_jobs // 2)
    if "jobs" in settings:
        settings["jobs"] = jobs
    else:
        settings["duration"] = float(f"{point.example_time * jobs / point.example_jobs:.2g}")
    interval = model.fields.get("interval")
    if interval is not None and point.row["interval"] == interval["default"]:
        longest = max(point.example_time / INTERVALS, interval["min"])
        decade = 10.0 ** math.floor(math.log10(longest))
        settings["interval"] = max(
            step * decade for step in (1, 2, 5) if step == 1 or step * decade <= longest
        )
    return settings
