"""Read a table as a time series: its clock, its load, and how long and how finely the model must run."""

from __future__ import annotations

import dataclasses
import math
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np

from distlab._base import notices, units
from distlab._base.aliases import Array
from distlab._base.checks import short
from distlab._base.vocabulary import PARAMETERS, synonym
from distlab._readers import amounts, frames
from distlab._samples import timestamps
from distlab._samples.load_test import REPEAT
from distlab._studies.fit import scale, series
from distlab._studies.fit.given_parameters import (
    drop_overridden_columns,
    infer_load_kind,
    is_set,
    require_load,
)
from distlab._studies.fit.matched_table import Labelled
from distlab._studies.fit.series import Series, Source
from distlab._studies.fit.titles import COLUMN, FAILED, RATE, SETTING, TIME, UNUSED
from distlab._studies.space.runner import Runner
from distlab._studies.space.space import Space

ROWS_MIN = 5
VALUES_MAX = 240  # longer series are averaged, because the fit builds a values x values covariance matrix
EPOCH = 1e8  # seconds; a time above this is a date
SERIAL = (40_000, 50_000)  # spreadsheet serial numbers of the dates from 2009 to 2036
STEADY = 0.1  # a load is steady if the means of its fifths differ by at most twice this share
SHAPES = ("profile", "peak_factor", "crowd", "rate_curve")  # parameters of a load over time
# If the run length is a number of jobs, a run is made this many times as long as the data, because the time
# at which it ends is random.
SPARE = 1.3


class Clock(NamedTuple):
    """The time axis of a recording, in the model's seconds.

    `time` is the timestamp of each row, `step` the interval that a row covers, and `before` the part of that
    interval that precedes the timestamp.
    """

    time: Array
    step: float
    before: float


def can_be_times(cells: Sequence[Any] | Array) -> bool:
    """Whether a column can hold times. It needs three different values.

    If they are all distinct numbers, they must also be almost sorted. Repeated times may come from several
    runs.
    """
    if len(set(map(str, cells))) < 3:
        return False
    try:
        numbers = np.array([cell for cell in cells if not amounts.is_blank(cell)], float)
    except (TypeError, ValueError):
        return True
    steps = np.diff(numbers)
    return (
        len(np.unique(numbers)) < len(numbers) or min((steps > 0).sum(), (steps < 0).sum()) <= len(steps) / 10
    )


def read(space: Space, table: Labelled, limits: Mapping[str, Any]) -> tuple[Series, dict[str, Any]]:
    """The observations of a time series, and the parameters that it implies."""
    k = select_time_column(table)
    for j in table.indexes_with(RATE):
        name = table.meanings[j].name
        table.set_role(j, COLUMN, name) if name else table.mark_unused(j, "the series has no throughput")
    for j in table.indexes_with(COLUMN):
        if (
            table.meanings[j].name in ("offered", "arrival_rate")
            and table.names.load
            and j not in table.chosen
        ):
            table.set_role(j, SETTING, table.names.load)
    table.resolve_duplicates(COLUMN, FAILED)
    table.resolve_duplicates(SETTING)
    catalogue = series.Catalogue(space)
    matches = (catalogue.find(table.meanings[j].name) for j in table.indexes_with(COLUMN, FAILED))
    sources = {column.name: source for column, source in filter(None, matches)}
    if not sources:
        raise table.no_measurement_error(table.names.columns)
    clock = _read_clock(table, k, any(source.intervals for source in sources.values()))
    row = _number_recordings(table, k, clock.time)
    run_conditions, implied = _read_conditions(space, table, clock, row)
    implied |= infer_load_kind(space, table) | _imply_sampling_interval(space, sources, clock.step)
    run_conditions = {
        name: values for name, values in run_conditions.items() if table.indexes_with(SETTING, name=name)
    }
    require_load(space, table, implied)
    trial = Trial(space, sources, {name: values[0] for name, values in run_conditions.items()}, limits)
    covered = clock.step if trial.intervals else 0.0  # the time that the last row covers
    end = trial.lengthen(implied, float(clock.time.max() - clock.before + covered))
    _note_run_parameters(table, implied, trial)
    kept_rows = _rows_in_run(table, clock, trial, end)
    values = _make_series_arrays(table, clock.time[kept_rows], row[kept_rows])
    observations = Series(
        conditions=run_conditions,
        fields={name: table.field(name) for name in run_conditions},
        notes=table.describe_reading(),
        columns={name: table.column(name) for name in dict.fromkeys(values["column"].tolist())},
        sources=sources,
        step=clock.step,
        before=clock.before,
        spacing=trial.spacing,
        stays=trial.length is None,
        **values,
    )
    return dataclasses.replace(observations, knees=scale.knees(space.model, observations)), implied


def _make_series_arrays(table: Labelled, time: Array, recording: Array) -> dict[str, Any]:
    """Return the array fields of a `Series`. In a long series, consecutive rows are averaged."""
    measured = table.measured()
    values, errors = (
        np.array([pair[j] for pair in measured.values()]).reshape(-1, len(time)) for j in (0, 1)
    )
    has_value = np.isfinite(values).any(axis=0)
    if len(np.unique(time[has_value])) < ROWS_MIN:
        raise ValueError(f"{table.sheet.name}: a time series needs measurements at {ROWS_MIN} times or more")
    table.sheet.drop(np.flatnonzero(~has_value), "no measurement")
    columns, rows = np.nonzero(np.isfinite(values))
    length = min(math.ceil(len(rows) / VALUES_MAX), len(np.unique(time[has_value])) // ROWS_MIN)
    if length > 1:
        table.notes.append(f"The series is long, so the means of {length} rows at a time are compared.")
    stretch = np.unique(time[rows], return_inverse=True)[1] // length
    order = np.lexsort((time[rows], columns, recording[rows]))
    columns = columns[order]
    rows = rows[order]
    stretch = stretch[order]
    begins = np.diff([recording[rows], columns, stretch], prepend=-1).any(axis=0)
    first = np.flatnonzero(begins)
    number = np.cumsum(begins) - 1
    members = np.full((len(first), length), np.nan)
    counts = np.bincount(number)
    members[number, np.arange(len(rows)) - first[number]] = time[rows]
    return {
        "row": recording[rows[first]],
        "column": np.array(list(measured))[columns[first]],
        "members": members,
        "value": np.bincount(number, values[columns, rows]) / counts,
        "time": np.nanmean(members, axis=1),
        "error": np.sqrt(np.bincount(number, errors[columns, rows] ** 2)) / counts,
    }


def select_time_column(table: Labelled) -> int:
    """Return the index of the time column. Other time columns and rows without a time are dropped."""
    candidates = table.indexes_with(TIME)

    def rank(k: int) -> tuple[bool, ...]:
        cells = table.sheet.columns[k]
        return k in table.chosen, can_be_times(cells), amounts.has_numbers(cells[:1]), ":" in str(cells[0])

    k = max(candidates, key=rank)
    for other in candidates:
        if other != k:
            table.mark_unused(other, f"{table.title(k)} gives the time")
    blank = [row for row, cell in enumerate(table.sheet.columns[k]) if amounts.is_blank(cell)]
    table.sheet.drop(blank, "no time")
    return k


def read_times(table: Labelled, k: int) -> tuple[Array, bool]:
    """Return each row's time in seconds, and whether the cells are dates or times of day.

    Dates and times of day are counted from the earliest one.
    """
    sheet, unit = table.sheet, table.meanings[k].unit
    cells = sheet.columns[k]
    if isinstance(cells, np.ndarray) and cells.dtype.kind == "M":
        return (cells - cells.min()) / np.timedelta64(1, "s"), True
    texts = timestamps.with_halves_behind(frames.column_of(sheet.lines, map(str, cells)))
    is_span = isinstance(cells[0], np.timedelta64) or hasattr(cells[0], "total_seconds")
    if all(map(timestamps.DATE.fullmatch, texts)):
        texts += " 00:00"
    head = texts.iloc[:50].tolist()
    if not is_span and (form := timestamps.form_of(head) or _match_time_of_day(head[0])):

        def refuse(line: int, text: str) -> None:
            raise ValueError(f"{sheet.name}: {sheet.noun} {line}: expected a timestamp, got {short(text)}")

        ns = timestamps.of_texts(texts.items(), form, sheet.name, refuse).ns
        return (ns - ns.min()) / timestamps.NS, True
    numbers, cell_units = table.amounts(k)
    if not cell_units and not unit and numbers.min() > EPOCH:
        return timestamps.of_numbers(numbers, sheet.name, None).ns / timestamps.NS, True
    if not cell_units and not unit and SERIAL[0] < numbers.min() < SERIAL[1] and np.ptp(numbers) < 1:
        raise ValueError(
            f"{sheet.name}: {table.title(k)} can be seconds, or dates of a spreadsheet; pass "
            f"{table.advice(k, 's')} or {table.advice(k, 'days')}"
        )
    table.meanings[k] = table.meanings[k]._replace(
        unit=unit or (None if cell_units else amounts.unit_of("s"))
    )
    seconds = table.numbers(k, series.Column(name="the time", unit="s"))
    return (np.round(seconds - seconds.min(), 3), True) if seconds.min() > EPOCH else (seconds, False)


def _match_time_of_day(text: str) -> Any:
    return timestamps.TIME_OF_DAY if timestamps.TIME_OF_DAY.fullmatch(text) else None


def _read_clock(table: Labelled, k: int, intervals: bool) -> Clock:
    """Read the time column, and add a note that says how the rows are aligned with the model's time.

    Unless the title says otherwise, the first row is the first interval or the first instant.
    """
    time, dated = read_times(table, k)
    steps = np.diff(np.unique(time))
    if len(steps) < ROWS_MIN - 1:
        raise ValueError(
            f"{table.sheet.name}: a time series needs {ROWS_MIN} times or more, not {len(steps) + 1}"
        )
    median_step = float(np.median(steps))
    step = float(
        f"{median_step:.9g}"
        if np.mean(np.isclose(steps, median_step, rtol=1e-6)) > 0.8
        else f"{median_step:.2g}"
    )
    edge = table.meanings[k].name
    text = _format_duration(step)
    time_is_end = intervals and (
        edge == "end" or (edge == "time" and (dated or math.isclose(time.min(), step)))
    )
    if not intervals:
        note = "Each row is the state at its time" + (
            ", and the first is at time 0 of the model" if dated else ""
        )
    else:
        note = (
            f"Each row covers the interval of {text} that {'ends' if time_is_end else 'begins'} at its time"
        )
        if dated:
            note += ", and the model starts with the first interval"
        if edge == "time" and not dated:
            note += f" (otherwise pass {table.advice(k, 'start' if time_is_end else 'end')})"
    table.notes.append(note + ".")
    return Clock(time + step if time_is_end and dated else time, step, step if time_is_end else 0.0)


def _format_duration(seconds: float) -> str:
    return units.quantity(seconds, "s", units.fitting_display({"unit": "s"}, seconds))


def _number_recordings(table: Labelled, k: int, time: Array) -> Array:
    """Return, for each row, the index of the recording that it belongs to.

    A time may repeat only if other columns tell the recordings apart; otherwise raises ValueError.
    """
    if len(np.unique(time)) == len(time):
        return np.zeros(len(time), np.intp)
    titles, cells = table.sheet.titles, table.sheet.columns
    runs = [
        j for j in table.indexes_with(UNUSED) if REPEAT.search(titles[j].lower()) and j not in table.chosen
    ]
    settings = [
        j for j in table.indexes_with(SETTING) if len(set(map(str, cells[j]))) * ROWS_MIN <= len(time)
    ]
    keys = [tuple(str(cells[j][row]) for j in runs + settings) for row in range(len(time))]
    first_row_of: dict[tuple[object, ...], int] = {}
    for row, key in enumerate(keys):
        if (first := first_row_of.setdefault((time[row], key), row)) != row:
            raise ValueError(
                f"{table.sheet.where(row)}: the time {short(str(cells[k][row]))} is "
                f"also that of {table.sheet.noun} "
                f"{table.sheet.lines[first]}; give one row for each time, or "
                "number the runs in a column 'run'"
            )
    for j in runs:
        table.mark_unused(j, "it only tells the runs apart")
    numbers = {key: number for number, key in enumerate(dict.fromkeys(keys))}
    return np.array([numbers[key] for key in keys])


def _read_conditions(
    space: Space, table: Labelled, clock: Clock, row: Array
) -> tuple[dict[str, Array], dict[str, Any]]:
    """The parameters that are constant within each recording, and those that a changing load implies."""
    drop_overridden_columns(space, table)
    first = np.unique(row, return_index=True)[1]
    run_conditions: dict[str, Array] = {}
    for k in table.indexes_with(SETTING):
        name, texts = table.meanings[k].name, np.array(list(map(str, table.sheet.columns[k])))
        if (texts == texts[first][row]).all() and not any(map(amounts.is_blank, texts[first])):
            run_conditions[name] = table.setting(k)[first]
        elif name != table.names.load:
            table.mark_unused(k, f"{name} cannot change during a run of the model")
    implied: dict[str, Any] = {}
    for k in (j for j in table.indexes_with(SETTING) if table.meanings[j].name not in run_conditions):
        name = table.meanings[k].name
        rates = table.numbers(k, table.field(name))
        rated_rows = np.flatnonzero(~np.isnan(rates))[np.argsort(clock.time[~np.isnan(rates)], kind="stable")]
        call_sets_load = any(is_set(space, n) for n in (name, *SHAPES))
        if "rate_curve" in space.model.fields and not call_sets_load and len(first) == 1:
            middles = np.maximum(clock.time - clock.before + clock.step / 2, 0)[rated_rows]
            implied["rate_curve"] = "; ".join(
                f"time={t:.9g}, rate={r:.9g}" for t, r in zip(middles, rates[rated_rows], strict=True)
            )
            table.set_role(k, SETTING, "rate_curve")
        elif not call_sets_load and len(first) == 1 and is_steady(rates[rated_rows]):
            implied[name] = float(np.nanmean(rates))
            table.notes.append(f"The load is steady, so {name} is the mean of {table.title(k)}.")
        elif not (is_set(space, name) or is_set(space, "rate_curve") or _has_level(space, name, rates)):
            raise ValueError(
                f"{table.sheet.name}: {table.title(k)} is the load, which this run of the model cannot "
                f"follow over time; give or fit {name} and its shape, or fit each row as a steady state with "
                f"{table.advice(table.indexes_with(TIME)[0], None)}"
            )
        else:
            advice = (
                f"; to fit it as a measurement, pass {table.advice(k, 'offered')}"
                if table.names.find("offered")
                else ""
            )
            table.mark_unused(k, "the call sets the load" + advice)
    return run_conditions, implied


def is_steady(loads: Array) -> bool:
    """Whether a load stays near its mean."""
    fifths = [part.mean() for part in np.array_split(loads, min(5, len(loads)))]
    return bool(np.ptp(fifths) <= 2 * STEADY * np.mean(fifths))


def _has_level(space: Space, name: str, rates: Array) -> bool:
    """Whether the call gives a load shape, and the load parameter already matches the measured `rates`.

    It matches if it is close to their 10th percentile (the base load), median or mean.
    """
    levels = np.array([*np.nanquantile(rates, [0.1, 0.5]), np.nanmean(rates)])
    near = np.abs(space.plan.rows.reshape(-1)[0][name] - levels) <= STEADY / 2 * levels
    return any(is_set(space, shape) for shape in SHAPES) and bool(near.any())


def _imply_sampling_interval(space: Space, sources: Mapping[str, Source], step: float) -> dict[str, Any]:
    """Return the parameter, if one is needed, that makes the model report as often as the data do."""
    intervals = any(source.intervals for source in sources.values())
    name = "interval" if intervals else "sample_interval"
    if name not in space.model.fields or is_set(space, name):
        return {}
    field = space.model.field(name)
    if not field.min <= step <= field.max or (not intervals and (field.default or 0) <= step):
        return {}
    return {} if field.default == step else {name: step}


class Trial:
    """Trial runs, at the centre of the space, that measure the length and the row spacing of a model's
    series.

    Attributes
    ----------
    length : str or None
        The parameter that is the length of a run, in seconds or as a count.
    """

    def __init__(
        self, space: Space, sources: Mapping[str, Source], given: Mapping[str, Any], limits: Mapping[str, Any]
    ) -> None:
        self.space = space
        self.sources = sources
        self.given = given
        self.limits = limits
        self.intervals = any(source.intervals for source in sources.values())
        names = set(space.model.fields.names) - {"trials"}  # more trials do not make a series longer
        names -= {word for word in space.model._stored_words if not is_set(space, word)}
        self.length = (synonym("horizon", names, PARAMETERS) or [None])[0]
        self.spacing: dict[str, float] = {}

    def lengthen(self, implied: dict[str, Any], needed_end: float) -> float:
        """Add a run length to `implied` so that a run reaches `needed_end`, unless the call gives a length.

        Returns the time at which a run ends.
        """
        name = self.length
        end = self._measure_end(implied, needed_end)
        if name is None or is_set(self.space, name) or name in self.given:
            return end
        field = self.space.model.field(name)
        for _ in range(3):
            current_length = implied.get(name, field.default)
            if field.unit == "s" and end < needed_end * (1 - 1e-6):
                implied[name] = min(
                    max(needed_end, (current_length or 0) + needed_end - end if name in implied else 0),
                    field.max,
                )
            elif (
                field.type == "int"
                and current_length
                and end > 0
                and not 1.1 * needed_end <= end <= 2 * needed_end
            ):
                implied[name] = int(
                    np.clip(
                        float(f"{current_length * SPARE * needed_end / end:.2g}"),
                        max(field.min, 100),
                        field.max,
                    )
                )
            else:
                break
            end = self._measure_end(implied, needed_end)
        return end

    def _measure_end(self, implied: Mapping[str, Any], needed_end: float) -> float:
        """Run the model and return the time up to which every series has values. Also sets `spacing`.

        One run has the highest rates, because a fixed number of jobs ends soonest there.
        """
        space = self.space
        sources = list(self.sources.values())
        fastest = [1.0 if name.endswith("_rate") else 0.5 for name in space.names]
        points = space.numbers(np.array([[0.5] * len(space), fastest]))
        times = np.append(np.linspace(0, needed_end, 2001), series.LAST)
        overrides = {name: [value] * len(points) for name, value in {**self.given, **implied}.items()}
        with (
            notices.recording(silent=True),  # the fit's own runs will give the warnings
            Runner(space, threads=1, progress=False, **self.limits) as runner,
        ):
            sweep = runner.run(
                points, also=overrides, keep=series.make_keep_argument(sources, [times] * len(sources))
            )
        ends = []
        for name, source in self.sources.items():
            rows = series.sampled(sweep, source, times)[1]
            if np.isnan(rows).all():
                explanation = space.model.outputs[source.output].doc
                if "interval" in implied:
                    explanation = (
                        f"a run ends before its first interval of {_format_duration(implied['interval'])}; "
                        f"raise {self.length}, or leave out the time with columns to fit each row as a "
                        "steady state"
                    )
                raise ValueError(
                    f"with these parameters {space.model.name} has no rows for {name}: {explanation}"
                )
            rows = rows[np.isfinite(rows[:, 0, -1]), 0]
            steps = np.diff(np.unique(rows[0, :-1][np.isfinite(rows[0, :-1])]))
            median_step = float(np.median(steps)) if len(steps) else needed_end
            regular = len(steps) == 0 or np.mean(np.abs(steps - median_step) < 0.1 * median_step) > 0.9
            self.spacing[source.output] = float(f"{median_step:.9g}") if regular or source.intervals else 0.0
            ends.append(rows[:, -1].min() + self.spacing[source.output])
        return float(min(ends))


def _note_run_parameters(table: Labelled, implied: Mapping[str, Any], trial: Trial) -> None:
    names = [name for name in ("interval", "sample_interval", trial.length) if name in implied]
    if names:
        values = " and ".join(f"{n} = {units.value_text(implied[n], table.field(n))}" for n in names if n)
        table.notes.append(f"To match the data, the model runs with {values}.")


def _rows_in_run(table: Labelled, clock: Clock, trial: Trial, end: float) -> Array:
    """Drop the table's rows that lie before or after the model's run. Return the indices of the others."""
    begins = clock.time - clock.before
    has_job_count = trial.length and table.field(trial.length).type == "int"
    half = clock.step / 2 if trial.intervals else 0.0
    early = begins < -half
    # A run of a fixed number of jobs ends within its last interval, so skip that interval.
    end = end - max(trial.spacing.values()) if has_job_count else end
    late = begins + half > end * (1 + 1e-6)
    if late.any() and trial.length is None:
        table.notes.append(
            f"The model's series ends at about {_format_duration(end)}; its last state is taken to stay."
        )
        late[:] = False
    if (early | late).mean() > 0.5:
        raise ValueError(
            f"{table.sheet.name}: the data run from {_format_duration(max(begins.min(), 0))} to "
            f"{_format_duration(clock.time.max())}, "
            f"but the model's series from 0 to {_format_duration(end)}; raise "
            f"{trial.length}, or begin the times at 0"
        )
    table.sheet.drop(
        np.flatnonzero(late), f"after the end of the run at {_format_duration(end)}; raise {trial.length}"
    )
    table.sheet.drop(np.flatnonzero(early[~late]), "before time 0")
    return np.flatnonzero(~early & ~late)
