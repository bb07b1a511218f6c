"""Fit settings of a model to measurements: `dl.fit(model, data, vary=...)`."""

from __future__ import annotations

import dataclasses
import os
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.checks import DEFAULT_SEED, integer, short
from distlab._diagnostics.studies import keeps_warnings
from distlab._engine.sweep import fast_limited
from distlab._inputs.whole_call import collects_files, names_all_unknown
from distlab._studies.fit import generator, held_out, overload, reading
from distlab._studies.fit.observations import Observations
from distlab._studies.fit.problem import REPS, REPS_MIN, Problem
from distlab._studies.fit.result import Fit
from distlab._studies.fit.search import search
from distlab._studies.fit.series import Series
from distlab._studies.space.runner import Runner
from distlab._studies.space.space import Space, Vary, _by_name

FACTORS_MAX = 20
VALUES_MAX = 2000
SWEEP_ONLY_ARGUMENTS = ("crn", "errors", "keep", "keep_max", "precision", "reps_max", "design")


@names_all_unknown()
@keeps_warnings
@collects_files
def fit(
    model: Any,
    data: Any,
    /,
    *,
    vary: Vary,
    columns: Mapping[str, str | None] | None = None,
    unit: str | None = None,
    hold_out: Sequence[int] | Array | bool | float | str = True,
    reps: int = REPS,
    seed: int | None = DEFAULT_SEED,
    confidence: float = 0.95,
    threads: int | None = None,
    executor: object = None,
    checkpoint: str | os.PathLike[str] | None = None,
    progress: bool | Callable[[int, int], object] | None = None,
    token: _core.Token | None = None,
    budget: object = None,
    **params: Any,
) -> Fit:
    """Find the settings with which a model reproduces measurements, such as those of a load test.

    The fit is by least squares on relative errors, weighted by the model's own noise. The intervals allow for
    that noise and for errors of measurement.

    Parameters
    ----------
    model : str, Model, Preset or Cluster
        Name of the model.
    data : path, DataFrame, dict of lists, list of dicts or structured array
        A load test has one row for each run of the real system. Columns named as parameters, such as
        ``arrival_rate``, are its conditions; ``jobs``, "requests" or ``duration`` is its length. Columns
        named as results, such as ``goodput``, ``latency_p99`` or ``db.utilisation``, are what was measured,
        and ``latency_p99_se`` is a standard error. The usual titles are understood too: "rate", "users",
        "RPS", "median", "p75 (ms)", "99%", "error %". Rows may repeat, and cells may be blank or have units.
        A time series has a column of seconds or timestamps, and columns of the model's series, such as
        ``goodput`` or ``db.queue_length``. Files of k6, JMeter and Locust, and ranges of Prometheus and
        Grafana, are read as they were written, and cut into steps of steady load. If the system built a
        backlog, its capacity is fitted too. The data or the call must give the load. The notes of the result
        say what was read and what was not.
    vary : dict or list of names
        The settings to fit, each with a range (low, high), a list of choices, or None for its typical range:
        ``{"service.mean": ("1ms", "50ms"), "servers": (1, 16)}``.
    columns : dict, optional
        What titles mean: a name, a name with a unit, a unit, or None to leave the column out, as in
        ``{"slow": "latency_p99 (ms)", "failed": "%", "cpu": None}``. "time" makes the table a time series;
        "start" and "end" also say which edge of a row's interval the time is.
    unit : str, optional
        The unit of measured times that state none, such as "ms". Without it they are an error, except under
        the model's own names with a value below 0.1, which are seconds.
    hold_out : bool, list of int, or time
        True: each load is left out in turn and predicted from the others; the result uses all rows. Numbers
        of rows (from 0; -1 is the last) or a mask: these rows are not fitted, only predicted. False: neither.
        A time series is left out in five blocks of time, or after a time such as "90s".
    reps : int
        Repetitions for the estimate and for the noise of a run; the search takes an eighth of them.
        If it is in doubt whether the model fits, at least 32 decide.
    seed, confidence, threads, executor, progress, token, budget
        As in :func:`sweep`.
    checkpoint : path, optional
        A directory for the finished runs, from which the same call resumes.
    **params
        The other parameters of the model. If requests of a load test failed at low loads,
        `error_probability` follows from the data.

    Returns
    -------
    Fit
        The settings with intervals, what the data leave open, the errors on held-out values, and predictions.

    Examples
    --------
    >>> test = {"arrival_rate": [20, 40, 60], "latency_mean": [0.0125, 0.0167, 0.025]}
    >>> fit = dl.fit("queueing.station", test, vary={"service.mean": ("1ms", "15ms")}, jobs=10_000)
    >>> round(1000 * fit.values["service.mean"])
    10
    """
    call = {"seed": seed, "confidence": confidence, "threads": threads, "executor": executor}
    call |= {"checkpoint": checkpoint, "progress": progress, "token": token, "budget": budget}
    return _fit(model, vary, params, data, columns, unit, hold_out, reps, call)


def _fit(
    model: Any,
    vary: Vary,
    params: dict[str, Any],
    data: Any,
    columns: Mapping[str, str | None] | None,
    unit: str | None,
    hold_out: Sequence[int] | Array | bool | float | str,
    reps: int,
    runner_options: dict[str, Any],
) -> Fit:
    """Read the data, search for the best settings, and predict the values that were held out."""
    token = runner_options["token"]
    budget = runner_options["budget"]
    threads = runner_options["threads"]
    reps = integer("reps", fast_limited("reps", integer("reps", reps, REPS_MIN, 10_000)), 1, 10_000)
    space, observations = _read(model, vary, params, data, columns, unit, token=token, budget=budget)
    is_fitted = _mask_fitted_values(observations, hold_out)
    with Runner(space, **runner_options) as runner:
        solution = search(Problem(runner, observations.only(is_fitted), reps))
        predicted = (
            held_out.cross_validate(solution) if hold_out is True else np.full(is_fitted.sum(), np.nan)
        )
        prediction_options = {
            "seed": runner.seed,
            "confidence": runner.confidence,
            "budget": budget,
            "threads": threads,
        }
        return Fit(solution, observations, is_fitted, predicted, prediction_options)


def _read(
    model: Any, vary: Vary, params: dict[str, Any], *source: Any, **limits: Any
) -> tuple[Space, Observations]:
    """Return the space, extended by what the data imply, and the observations.

    `source` and `limits` are passed to `reading.read`.
    """
    for name in SWEEP_ONLY_ARGUMENTS:
        if name in params:
            raise TypeError(f"dl.fit has no argument {name}, which is one of dl.sweep")
    space = Space(model, vary, params)
    observations, implied = reading.read(space, *source, **limits)
    space = Space(model, vary, params | implied) if implied else space
    _check(space, observations, params)
    assumed = generator.imply(space, observations)
    notes = (*observations.notes, *assumed.notes)
    observations = dataclasses.replace(observations, notes=notes)
    if assumed.fixed or assumed.vary:
        space = Space(model, _by_name(vary) | assumed.vary, params | implied | assumed.fixed)
        space.of_preset = space.of_preset.union(assumed.fixed)  # an unused assumption gets no warning
    space.fixed = {name: value for name, value in space.fixed.items() if name not in observations.conditions}
    return space, observations


def _check(space: Space, data: Observations, params: Mapping[str, Any]) -> None:
    if len(space) > FACTORS_MAX:
        raise ValueError(f"vary must name at most {FACTORS_MAX} settings for a fit, not {len(space)}")
    if not 1 <= len(data) <= VALUES_MAX:
        raise ValueError(f"data must have 1 to {VALUES_MAX} measured values, not {len(data)}")
    for name in ("success_ratio", "goodput"):
        if name in data.column and not data.value[data.column == name].any():
            raise ValueError(
                f"no request succeeded in this test: {name} is 0 throughout, so nothing can be fitted"
            )
    for name in data.conditions:
        if name in space.names:
            raise ValueError(f"{name} is a column of the data, so it cannot be fitted")
        if name in params:
            raise ValueError(f"{name} is a column of the data, so it cannot be given a value too")


def _mask_fitted_values(data: Observations, hold_out: Any) -> Array:
    """Which values the fit may use."""
    if isinstance(hold_out, bool):
        return np.ones(len(data), bool)
    if isinstance(data, Series) and (data.rows == 1 or np.isscalar(hold_out)):
        return ~data.after(hold_out)
    rows = np.asarray(hold_out if isinstance(hold_out, (list, tuple, range)) or np.ndim(hold_out) else None)
    if rows.ndim != 1 or (rows.size and rows.dtype.kind not in "biu"):
        raise TypeError(f"hold_out must be True, False or a list of row numbers, not {short(hold_out)}")
    count = overload.count_measured_rows(data)
    if rows.dtype.kind == "b":
        if len(rows) != count:
            raise ValueError(f"a mask for hold_out needs {count} entries, one for each row, not {len(rows)}")
        rows = np.flatnonzero(rows)
    if ((rows < -count) | (rows >= count)).any():
        raise ValueError(f"hold_out: the rows have the numbers 0 to {count - 1}, not {short(hold_out)}")
    is_fitted = ~np.isin(data.row, rows % count)
    if not is_fitted[data.row < count].any():
        raise ValueError("hold_out leaves no measurement to fit")
    return is_fitted
