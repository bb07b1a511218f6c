"""A time series as observations, and its counterpart in the series of a model.

A model's series has one of two forms. In one, a row is the state at an instant. In the other, a row begins an
interval: its rates, shares and latencies are those of the interval, and its levels are those at the end. A
measured row covers `step` seconds. Its counterpart is the mean over the model's intervals in that time, or
the level in the last of them.
"""

from __future__ import annotations

import dataclasses
import itertools
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple, Self

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.checks import naming, need, real, short
from distlab._base.descriptors import Column, TableSchema
from distlab._inputs import dotted
from distlab._inputs.parts import cells
from distlab._outputs import block, named
from distlab._studies.fit.observations import Observations
from distlab._studies.fit.report import caption, describe_failures
from distlab._studies.fit.scale import Scale
from distlab._studies.fit.titles import Names
from distlab._studies.space.runner import EXTRA
from distlab._studies.space.space import Space

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._outputs.results import Sweep
    from distlab._studies.fit.result import Fit

BEGINS = re.compile(r"(Start|Beginning) of the (interval|window|second)")  # the description of `time`
NUMBERS = ("double", "int", "bool", "ratio", "histogram")
FOLDS = 5
# Correlation lengths to try for the errors, in numbers of consecutive values.
MEMORIES = (0, 1, 2, 4, 8, 16, 32, 64)
PARTS_MAX = 20_000  # a series is read at no more than this many times, unless the data have more rows
LAST = 1e18  # a time after the end of any run, used to read the last row of a series
ROUNDING = 1e-9  # relative rounding error of a time that is a sum of steps


class Source(NamedTuple):
    """Where a measured column is in the model: a series, its column, and the key of its rows, if any."""

    output: str
    column: str
    key: int | None
    intervals: bool  # whether a row of the series is an interval
    averaged: bool  # whether the column is a mean over the interval, not the state at its end


class Catalogue:
    """The columns of all series of a model, by name.

    Names look like `goodput` or `fleet.backlog`. If the rows of a series have a key, the name includes that
    key, as in `db.busy` or `0.lag`.
    """

    def __init__(self, space: Space) -> None:
        model = space.model
        first = model._output_name("series")
        outputs = sorted((o for o in model.outputs if o.series), key=lambda o: o.name != first)
        self.space = space
        self.outputs = [o for o in outputs if len(o.key_columns) <= 1]
        self.columns: dict[str, tuple[Column, Source]] = {}
        for output in (o for o in self.outputs if not o.key_columns):
            for name in _columns(output):
                short_name = name if name not in self.columns and not dotted.is_dotted(output.name) else None
                self.columns[short_name or f"{output.name}.{name}"] = _describe_column(
                    output, name, short_name or f"{output.name}.{name}"
                )

    def find(self, name: str) -> tuple[Column, Source] | None:
        """The description and the source of a column. The name of a histogram means its mean."""
        for wanted in (name, f"{name}_mean"):
            if wanted in self.columns:
                return self.columns[wanted]
            place, _, last = wanted.rpartition(".")
            for output in (o for o in self.outputs if place and last in _columns(o)):
                if not output.key_columns and place == output.name:
                    return _describe_column(output, last, wanted)
                if output.key_columns and (key := self._key(output, place)) is not None:
                    return _describe_column(output, last, wanted, key)
        return None

    def _key(self, output: TableSchema, place: str) -> int | None:
        row = place.removeprefix(f"{output.name}.")
        if row.isdecimal() and len(row) < 10:
            return int(row)
        model, plan = self.space.model, self.space.plan
        table_name = next(column.rows_of for column in output.columns if column.name == output.key_columns[0])
        for table in (f for f in model.fields if f.type == "table" and f.table.name == table_name):
            if (key := int(cells.row_numbers(table, row, plan.rows.reshape(-1), plan.pool)[0])) >= 0:
                return key
        return None

    def listed(self) -> list[str]:
        """Return the column names for an error message. A placeholder for a key is written in capitals."""
        keyed = [(o.key_columns[0].upper(), _columns(o)) for o in self.outputs if o.key_columns]
        return [*self.columns, *(f"{key}.{name}" for key, names in keyed for name in names)]


def _columns(output: TableSchema) -> dict[str, Column]:
    fields = {c.name: c for c in output.columns[1:] if c.type in NUMBERS and c.name not in output.key_columns}
    plain = (
        Column(name=c.name, metric=c.name, part="whole", q=None, doc=c.doc, unit=c.unit, display=c.display)
        for c in fields.values()
    )
    return {c.name: c for c in output.expanded or plain if c.metric in fields and c.part != "max"}


def _describe_column(
    output: TableSchema, name: str, title: str, key: int | None = None
) -> tuple[Column, Source]:
    column, intervals = _columns(output)[name], bool(BEGINS.match(output.columns[0].doc))
    field = next(c for c in output.columns if c.name == column.metric)
    column = column | {"min": field.min, "max": field.max}
    averaged = (
        field.type in ("ratio", "histogram") or (column.unit or "").endswith("/s") or name.endswith("_ratio")
    )
    return column | {"name": title}, Source(output.name, name, key, intervals, intervals and averaged)


def names(space: Space) -> Names:
    """What the columns of a time series can be."""
    catalogue = Catalogue(space)
    return Names(
        space.model, catalogue.listed(), lambda name: (catalogue.find(name) or [None])[0], series=True
    )


def sampled(sweep: Sweep, source: Source, times: Array) -> tuple[Array, Array]:
    """Return the last value at or before each time, and the time of its row: shapes (points, reps, times).

    For a series without a key, the sweep must have kept exactly these times.
    """
    if source.key is None:
        kept = sweep.data.series[source.output]
        place = np.searchsorted(np.asarray(kept["time"]), times)
        return kept[source.column][..., place], kept[block.ROW_TIME][..., place]
    table = sweep.tables[source.output]
    has_key = table[sweep.model.outputs[source.output].key_columns[0]] == source.key
    plain = source.column in (table.dtype.names or ())
    values = (table if plain else named.flat_table(sweep, source.output))[source.column][has_key]
    values = block.quotients(values) if values.dtype.names else values
    row_times = table["time"][has_key]
    ends = np.searchsorted(table["row"][has_key], np.arange(sweep.points * sweep.reps + 1))
    samples = np.full((2, len(ends) - 1, len(times)), np.nan)
    until = times + 4 * np.finfo(float).eps * np.abs(times)  # 120 s may be stored as 120.00000000000001
    for run, (first, end) in enumerate(itertools.pairwise(ends)):
        place = first + np.searchsorted(row_times[first:end], until, side="right") - 1
        has_row = place >= first
        samples[:, run, has_row] = values[place[has_row]], row_times[place[has_row]]
    sampled_values, rows = samples.reshape(2, sweep.points, sweep.reps, -1)
    return sampled_values, rows


def make_keep_argument(sources: list[Source], times: list[Array]) -> dict[str, Any]:
    """The argument `keep` with which `sampled` can read each source at its times."""
    keep: dict[str, Any] = {}
    for source, source_times in zip(sources, times, strict=True):
        before = keep.get(source.output)
        all_times, columns = (
            (source_times, ()) if before is None else (np.append(before, source_times), before.columns)
        )
        columns = tuple(dict.fromkeys([*columns, source.column]))
        keep[source.output] = block.Detailed(np.unique(all_times), columns) if source.key is None else None
    return keep


def _mean(values: Array) -> Array:
    """Return the mean over the last dimension, ignoring NaN."""
    count = (~np.isnan(values)).sum(axis=-1)
    return np.asarray(np.nansum(values, axis=-1) / np.where(count, count, np.nan))


@dataclass(frozen=True)
class Series(Observations):
    """The values of time series. A row is one recording, and `time` is in the seconds of the model.

    Attributes
    ----------
    sources : dict
        The `Source` of each column.
    members : array
        The times of the measurements of which each value is the mean: shape (values, n), NaN where fewer.
    knees : dict
        For each column, the knee of the scale on which it is compared (see `scale`).
    step, before : float
        The time that a measured value covers, and the part of it that lies before its `time`.
    spacing : dict
        The time between the rows of each series of the model; 0 if it varies.
    stays : bool
        Whether a run ends when its work is done, so that its last state stays and its rates become 0.
    """

    sources: Mapping[str, Source] = field(default_factory=dict)
    members: Array = field(default_factory=lambda: np.zeros((0, 1)))
    knees: Mapping[str, float] = field(default_factory=dict)
    step: float = 1.0
    before: float = 0.0
    spacing: Mapping[str, float] = field(default_factory=dict)
    stays: bool = False

    def only(self, chosen: Array) -> Self:
        """The same recordings with some of the values."""
        return dataclasses.replace(super().only(chosen), members=self.members[chosen])

    def _times(self, name: str) -> Array:
        """Return the times at which to read the model for each measurement of a column: shape (n, parts).

        An instant is read at two neighbouring rows, for interpolation. An interval is read at the middles of
        its parts.
        """
        source = self.sources[name]
        members = self.members[self.column == name]
        time = members[~np.isnan(members)][:, None]
        spacing = self.spacing[source.output]
        if not source.intervals:
            return (time + np.array([0, spacing])) * (1 + ROUNDING)
        ratio = self.step / spacing if spacing else 7.5
        parts = round(ratio) if abs(ratio - round(ratio)) < 0.01 * ratio else 4 * np.ceil(ratio)
        parts = min(parts, max(1, PARTS_MAX // len(time)))
        middles = (np.arange(parts) + 0.5) / parts
        return np.asarray(time - self.before + self.step * (middles if source.averaged else middles[-1:]))

    def _names(self) -> list[str]:
        return list(dict.fromkeys(self.column.tolist()))

    def keep(self) -> Mapping[str, Any]:
        """Return the `keep` argument that stores each series at the measured times and at its end."""
        measured_names = self._names()
        return make_keep_argument(
            [self.sources[name] for name in measured_names],
            [np.append(self._times(n), LAST) for n in measured_names],
        )

    def read(self, sweep: Sweep, point_index: Array) -> Array:
        """The counterpart of each value: shape (candidates, reps, values); NaN after the end of a run."""
        simulated = np.empty((len(point_index), sweep.reps, len(self)))
        for name in self._names():
            in_column = self.column == name
            by_member = np.full((sweep.points, sweep.reps, *self.members[in_column].shape), np.nan)
            by_member[:, :, ~np.isnan(self.members[in_column])] = self._counterparts(sweep, name)
            simulated[:, :, in_column] = _mean(by_member)[
                point_index[:, in_column], :, np.arange(in_column.sum())
            ].transpose(0, 2, 1)
        return simulated

    def _counterparts(self, sweep: Sweep, name: str) -> Array:
        """Return the simulated value for each measurement of a column: shape (points, reps, measurements)."""
        source = self.sources[name]
        times = self._times(name)
        values, rows = sampled(sweep, source, np.append(times, LAST))
        spacing = self.spacing[source.output]
        last = rows[..., -1, None, None]
        values, rows = (array[..., :-1].reshape(*array.shape[:2], *times.shape) for array in (values, rows))
        ended = (times if source.intervals else times[:, :1]) > last + 1.01 * (spacing or np.inf)
        if not self.stays:
            values = np.where(ended, np.nan, values)
        elif source.averaged:
            values = np.where(ended, 0 if (self.columns[name].unit or "").endswith("/s") else np.nan, values)
        if source.intervals:
            return _mean(values)
        with np.errstate(invalid="ignore", divide="ignore"):
            share = (times[:, 0] - rows[..., 0]) / (rows[..., 1] - rows[..., 0])
            between = values[..., 0] + share * (values[..., 1] - values[..., 0])
        return np.where(np.isfinite(between) & (share > 1e-5), between, values[..., 0])

    def folds(self) -> list[Array]:
        """Return consecutive blocks of time as folds. A single held-out value is too like its neighbours."""
        times = np.unique(self.time)
        blocks = np.array_split(times, min(FOLDS, len(times)))
        return [(self.time >= block[0]) & (self.time <= block[-1]) for block in blocks]

    def after(self, time: object) -> Array:
        """Which values lie after a time, given in seconds or as text such as "90s"."""
        if not np.isscalar(time):
            raise TypeError(
                f'hold_out of a time series must be True, False or a time such as "90s", not {short(time)}'
            )
        with naming("hold_out"):
            seconds = _core.quantity(time, "s") if isinstance(time, str) else real("hold_out", time, 0, LAST)
        later = np.nanmax(self.members, axis=1) > seconds
        if later.all() or not later.any():
            raise ValueError(
                f"hold_out: the series runs from {self.time.min():g} s to "
                f"{self.time.max():g} s, so it cannot be "
                f"divided at {seconds:g} s"
            )
        return np.asarray(later)

    def picture(self, fit: Fit, slide: bool) -> Picture:
        """The measurements and the fitted series with its band, one panel for each column."""
        from distlab._studies.fit import series_plot

        band, panels = fit.band(self), []
        for name in self._names():
            in_column = self.column == name
            panels.append(
                series_plot.Panel(
                    self.columns[name],
                    self.row[in_column],
                    self.time[in_column],
                    self.value[in_column],
                    band[:, in_column],
                    fit.held_out[in_column],
                    fit._seen[in_column],
                )
            )
        first = np.unique(self.row)
        differing = {n: v for n, v in self.conditions.items() if len(set(map(repr, v))) > 1}
        runs = {
            int(k): ", ".join(f"{n} {units.value_text(v[k], self.fields[n])}" for n, v in differing.items())
            for k in first
        }
        blocks = [float(self.time[fold].min()) for fold in self.folds()[1:]]
        note = " · ".join([caption(fit), *describe_failures(fit)])
        return series_plot.draw(panels, runs, blocks, fit.confidence, note, slide)

    def correlations(self) -> list[Array]:
        """Return candidate correlation matrices for the errors.

        They combine an exponential decay over time, a correlation between columns, and an error size that is
        constant in each column, in either relative or absolute terms.
        """
        apart = np.abs(self.time[:, None] - self.time) / (self.step * self.members.shape[1])
        decays = [np.exp(-apart / memory) if memory else apart == 0 for memory in MEMORIES]
        links = [link * (self.row[:, None] == self.row) for link in self._column_correlations()]
        return [
            decay * link * np.outer(sizes, sizes)
            for sizes, link, decay in itertools.product(self._error_sizes(), links, decays)
        ]

    def _column_correlations(self) -> list[Array]:
        """Return candidates for the correlation between the errors of different columns.

        The first is no correlation. The second, if significant, is estimated from the columns' second
        differences.

        Rank correlation is used so that jumps in the series do not dominate.
        """
        column = np.unique(self.column, return_inverse=True)[1]
        moment = np.unique([self.row, self.time], axis=1, return_inverse=True)[1].reshape(-1)
        table = np.full((moment.max() + 1, column.max() + 1), np.nan)
        table[moment, column] = Scale(self.knees, self.column).of(self.value)
        second_differences = np.diff(table[~np.isnan(table).any(axis=1)], 2, axis=0)
        links = [np.eye(table.shape[1])]
        if len(second_differences):
            stats = need("scipy.stats", EXTRA)
            scores = stats.norm.ppf(
                stats.rankdata(second_differences, axis=0) / (len(second_differences) + 1)
            )
            scores /= np.maximum(np.linalg.norm(scores, axis=0), 1e-9)
            between = scores.T @ scores * (1 - links[0])
            if np.abs(between).max() > 3 / np.sqrt(len(second_differences)):  # about twice what chance gives
                links.append(links[0] + between)
        return [link[np.ix_(column, column)] for link in links]

    def _error_sizes(self) -> list[Array]:
        """Return candidate error sizes on the comparison scale: constant relative and constant absolute ones.

        Each is normalised to a median of 1. The error of a column is estimated from its roughness.
        """
        scaled = Scale(self.knees, self.column).of
        relative = np.ones(len(self))
        rough = np.ones(len(self))
        smooth = self.value.copy()
        for name in self._names():
            in_column = self.column == name
            if in_column.sum() >= 5:
                relative[in_column], rough[in_column] = (
                    _roughness(scaled(self.value)[in_column]),
                    _roughness(self.value[in_column]),
                )
                around = np.lib.stride_tricks.sliding_window_view(np.pad(self.value[in_column], 2, "edge"), 5)
                smooth[in_column] = np.median(around, axis=1)
        absolute = (scaled(smooth + rough) - scaled(smooth - rough)) / 2
        sizes = [np.maximum(size, 0.05 * size.mean()) for size in (relative, absolute) if size.any()]
        return [size / np.median(size) for size in sizes] or [np.ones(len(self))]


def _roughness(values: Array) -> float:
    """Return the mean absolute second difference. The largest tenth is left out, to ignore jumps."""
    bends = np.sort(np.abs(np.diff(values, 2)))
    return float(bends[: max(1, int(0.9 * len(bends)))].mean())
