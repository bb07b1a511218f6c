"""Sweeps: plan the points, derive a key for each point and repetition, run the core, label the result."""

import contextlib
import os
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base import intervals, notices
from distlab._base.checks import (
    GIB,
    REPS_MAX,
    boolean,
    check_budget,
    check_seed,
    integer,
    one_of,
    real,
    size,
    warn,
)
from distlab._diagnostics.collect import Diagnosis
from distlab._diagnostics.unused import fixed_by_preset
from distlab._engine import estimate
from distlab._engine.progress import Progress
from distlab._inputs import design as _design
from distlab._inputs.design import find_with
from distlab._outputs import block as _block
from distlab._outputs.data import ResultData
from distlab._outputs.gather import gathered
from distlab._outputs.job import Job, check_token, named
from distlab._outputs.results import Sweep

REPS, REPS_MOST = 20, 1000
KEYS_AT_ONCE = 1_000_000


def sweep(
    model,
    /,
    *axes,
    reps=None,
    seed=1,
    crn=True,
    threads=None,
    confidence=0.95,
    errors="raise",
    keep=None,
    precision=None,
    reps_max=REPS_MOST,
    keep_max=GIB,
    design=None,
    progress=None,
    token=None,
    budget=None,
    executor=None,
    checkpoint=None,
    **params,
):
    """Run a model at all points of a grid, with several repetitions, on all CPU cores.

    Parameters
    ----------
    model : str, Model, Preset or Cluster
        Name of the model. ``dl.models()`` lists all models. A cluster runs in processes; see its ``sweep``.
    *axes : Axis
        Axes made by ``dl.axis(name, values, fn)``.
    reps : int, optional
        Number of repetitions at each point, by default 20 (1 for exact models).
    seed : int from 0 to 2**64 - 1, or None
        Seed of all random numbers. None: a random seed, which the result records.
    crn : bool
        Whether repetition k uses the same random numbers at every point (common random numbers), which makes
        differences between points precise. False: every point has its own random numbers.
    threads : int, optional
        Number of threads, by default one for each available CPU core. The result does not depend on it.
    confidence : float between 0 and 1
        Confidence level of the intervals.
    errors : "raise" or "mask"
        Whether a failed row ends the sweep, or becomes NaN and is listed in ``failures``.
    keep : True, str, list of str or dict, optional
        Output tables to keep. Series are resampled at 200 common times, or as given by {name: times or number
        of times}. Other tables get the additional columns row, point and rep, and so do series with a row for
        each node, stage or service.
    precision : float or {column: float}, optional
        Repetitions are doubled, from ``reps`` up to ``reps_max``, until the half-width of each interval is at
        most this fraction of its mean. A float applies to the model's ``main_column``. The first repetitions
        are the same as those of a shorter sweep. Because the intervals decide when to stop, they contain the
        true value slightly less often than ``confidence`` says.
    keep_max : int or str
        Limit for the memory of the kept tables, such as "2GiB".
    design : list of dict, structured array, DataFrame or (names, array), optional
        List of points, for example from a sampler. They form the dimension ``point``.
    progress : bool or callable(done, total), optional
        Whether to show a progress bar. By default it appears if more than ten seconds remain.
    token : Token, optional
        ``token.cancel()``, called in another thread, stops the sweep within 100 ms.
    budget : dict, optional
        {"steps": limit per run, "memory": bytes per run, "total": bytes of the whole result (default 8 GiB)}.
        By default the number of steps is not limited.
    executor : "threads", "processes" or an object with a method ``submit``, optional
        What runs the rows, for example ``client.get_executor()`` of Dask. The result does not depend on it.
        By default the C core runs them on its own threads. An executor gets tasks of about half a second.
        A policy written in Python needs "processes" or Dask to use more than one CPU core.
    checkpoint : path, optional
        SQLite file for finished rows. The same call continues an interrupted sweep, also with more ``reps``.
        The file of a different sweep is refused.
    **params
        Parameters as in ``dl.run``. A list, tuple, range or array is an axis; a dict is an axis with labels.

    Returns a Sweep with the dimensions of ``*axes``, ``design`` and ``**params``, in this order. Parameters
    that a preset sets come before the other parameters, in the preset's order; ``dims`` has the names.
    Raises UnknownNameError (a KeyError), TypeError or ValueError for a wrong argument.
    """
    sampling = _Sampling(reps, reps_max, precision, confidence, seed, crn)
    running = _Running(threads, executor, errors, keep, keep_max, budget, token, progress, checkpoint)
    with notices.recording():
        return _sweep(model, axes, design, params, sampling, running)


class _Sampling(NamedTuple):
    """The arguments of a sweep that choose its repetitions, not yet checked."""

    reps: object
    reps_max: object
    precision: object
    confidence: object
    seed: object
    crn: object


class _Running(NamedTuple):
    """The arguments of a sweep that say how its rows are run, not yet checked."""

    threads: object
    executor: object
    errors: object
    keep: object
    keep_max: object
    budget: object
    token: object
    progress: object
    checkpoint: object


def _sweep(model, axes, design, params, sampling, running):
    """Check the arguments, make the plan and the job, and run them."""
    keep, executor = running.keep, running.executor
    if hasattr(model, "_swept"):
        model, axes, design, params, keep, executor = model._swept(axes, design, params, keep, executor)
    fixed = fixed_by_preset(model, params)
    model, params = find_with(model, {name: fast_limited(name, value) for name, value in params.items()})
    state = {"plan": _design.plan(model, axes, params, design, check=False)}  # check_warnings does that
    model = state["plan"].model.for_rows(state["plan"].rows)
    reps = (
        (1 if model.exact else REPS) if sampling.reps is None else integer("reps", sampling.reps, 1, REPS_MAX)
    )
    rule = _Rule(model, sampling.precision, integer("reps_max", sampling.reps_max, 1, REPS_MAX))
    state |= {"seed": check_seed(sampling.seed, running.checkpoint), "crn": boolean("crn", sampling.crn)}
    state["confidence"] = real("confidence", sampling.confidence, 0, 1, closed=False)
    job = Job(model, None, None, None, _block.parse_keep(model, keep), check_budget(running.budget))
    job.threads = 0 if running.threads is None else integer("threads", running.threads, 1, 256)
    job.mask = one_of("errors", running.errors, ("raise", "mask")) == "mask"
    job.keep_max, job.token, job.seed = (
        size("keep_max", running.keep_max),
        check_token(running.token),
        state["seed"],
    )
    job.executor = None if executor is None else _executor().check_executor(executor, job.threads)
    return _with_workers(
        job, state, fast_limited("reps", reps), rule, Progress(running.progress), running.checkpoint, fixed
    )


def fast_limited(name: str, value: object) -> object:
    """An argument within the limits of a lesson in fast mode."""
    if "DISTLAB_FAST" not in os.environ:
        return value
    from distlab._base import fast

    return fast.limited(name, value)


def _executor():
    """The module for executors. Most sweeps have none, and importing it takes longer than a small sweep."""
    from distlab._engine import executor

    return executor


def _with_workers(job, state, reps, rule, bar, checkpoint, fixed=None):
    """Run the sweep with its checkpoint and its executor open."""
    plan = state["plan"]
    job.rows, job.pool = np.ascontiguousarray(plan.rows.reshape(-1)), plan.pool
    state["empty"] = _empty(job, state)
    if job.model.written:
        job.model.runner.check(job, plan.dims)
    state["diagnosis"] = Diagnosis(plan, job.keep, fixed, job.mask)
    if job.model.written and job.executor == "threads":
        job.threads = 1  # handlers hold the interpreter's lock
    _find_policies(job, bar)
    if checkpoint is None and job.executor in (None, "threads"):
        job.executor = None
        return _execute(job, state, reps, rule, bar)
    with contextlib.ExitStack() as stack:
        if checkpoint is not None:
            from distlab._engine.checkpoint import Checkpoint

            wrong = estimate.check_memory(
                job.model, job.rows, job.pool, reps, job.keep, job.budget, job.keep_max
            )
            if wrong:
                raise wrong  # before there is a file

            job.store = stack.enter_context(Checkpoint(checkpoint, job, state["empty"]))
        from distlab._inputs.setup import names_own_model

        own = names_own_model(job.model, job.pool)
        workers = _executor().workers(
            job.executor, job.threads, own, bool(job.model.written), bool(job.policies)
        )
        job.executor = stack.enter_context(workers)
        return _execute(job, state, reps, rule, bar)


def _find_policies(job: Job, bar: Progress) -> None:
    """Give the job the classes of its policies. Those in Python can use only one thread of a process."""
    job.policies, python = _block.policies_of(job.model, job.rows, job.pool)
    if python and job.executor in (None, "threads"):
        if (job.threads or _core.cores()) > 1:
            bar.advice = (
                f"the sweep runs on one core, because {python[0]} is written in Python; "
                "executor='processes' uses all cores and gives the same results"
            )
        job.threads = 1


def _execute(job, state, reps, rule, bar):
    """Run the first repetitions, then more until the precision is reached."""
    model, points, blocks, done, missed = job.model, len(job.rows), [], 0, 0
    with bar:
        while True:
            wrong = estimate.check_memory(model, job.rows, job.pool, reps, job.keep, job.budget, job.keep_max)
            if wrong and not done:
                raise wrong
            if wrong:
                warn(
                    f"{wrong}; the result has {done} repetitions, and {missed} points do not reach the "
                    "precision"
                )
                break
            more = _keys(state, points, done, reps)
            job.keys = more if job.keys is None else np.concatenate([job.keys, more], axis=1)
            bar.more(more.size)
            run = run_blocks if job.executor is None else _executor().run_round
            blocks += run(job, done, reps, bar)
            done = reps
            if not rule.targets or not (missed := rule.unmet(_result(job, blocks, state, final=False))):
                break
            if done >= rule.most:
                warn(
                    f"{model.name}: {missed} of {points} points do not reach the precision with {done} "
                    "repetitions; increase reps_max"
                )
                break
            reps = min(2 * done, rule.most)
    result = _result(job, blocks, state, final=True)
    state["diagnosis"].finish(result)
    return result


def _keys(state, points, r0, r1):
    """Keys of repetitions r0..r1 of every point, computed in blocks, so that Ctrl-C works in between."""
    keys = np.empty((points, r1 - r0), np.uint64)
    step = max(1, KEYS_AT_ONCE // (r1 - r0))
    for p in range(0, points, step):
        part = keys[p : p + step]
        different = 1 if state["crn"] else len(part)
        part[...] = _core.row_keys(state["seed"], different, r1 - r0, state["crn"], p, r0)
    return keys


class _Rule:
    """The stopping rule: {column: relative half-width} and the largest number of repetitions."""

    def __init__(self, model, precision, most):
        if precision is not None and not isinstance(precision, dict):
            precision = {model.main_column: precision}
        given = {
            model.column(k).name: real("precision", v, 0, 1, closed=False)
            for k, v in (precision or {}).items()
        }
        self.targets, self.most = {} if model.exact else given, most

    def unmet(self, result):
        """The number of points whose interval is still too wide, unless their mean is NaN or 0."""
        open_points = np.zeros(result.shape, bool)
        for name, target in self.targets.items():
            s = result.stats(name, per_run=result.column(name).kind in intervals.EXTREMES)
            counts = np.isfinite(s["mean"]) & (s["mean"] != 0)
            with np.errstate(invalid="ignore"):
                half = np.maximum(s["high"] - s["mean"], s["mean"] - s["low"])
                open_points |= ~(half <= target * np.abs(s["mean"])) & counts
        return int(open_points.sum())


def run_blocks(job, r0, r1, bar):
    """Run repetitions r0..r1 of every point, in several blocks only if series are kept at given times."""
    points = len(job.rows)
    fixed = {name: grid for name, grid in job.keep.items() if isinstance(grid, np.ndarray)}
    blocks = []
    for where in _rectangles(job, points, r0, r1, cut=bool(fixed)):
        try:
            block = _block.run_block(job, where, bar.block())
        except (ValueError, TypeError, KeyError, MemoryError, RuntimeError) as error:
            if not hasattr(error, "row"):
                raise
            raise named(job, where, error) from error.__cause__
        bar.block_done(block.metrics.size)
        for name, grid in fixed.items():
            _block.resample(job.model, block, name, grid)
        blocks.append(block)
    return blocks


def _rectangles(job, points, r0, r1, cut):
    """The whole range, or blocks of about 16 rows per core, to limit the memory for raw series."""
    rows = 16 * (job.threads or _core.cores())
    if not cut:
        yield (0, points, r0, r1)
    elif r1 - r0 >= rows:
        for p in range(points):
            for r in range(r0, r1, rows):
                yield (p, p + 1, r, min(r + rows, r1))
    else:
        step = max(1, rows // (r1 - r0))
        for p in range(0, points, step):
            yield (p, min(p + step, points), r0, r1)


def _empty(job, state):
    """The Sweep before its first repetition."""
    plan = state["plan"]
    data = ResultData.without_runs(job.model, job.rows, job.pool, state["seed"], plan.mutant)
    data.budget = job.budget
    return Sweep(
        data,
        dims=plan.dims,
        coords=plan.coords,
        about=plan.about,
        aux=plan.aux,
        varied=plan.varied,
        crn=state["crn"],
        confidence=state["confidence"],
    )


def _result(job, blocks, state, final):
    """The Sweep so far; the last one with the kept outputs."""
    origin = job.store.origin if job.store is not None else None
    return gathered(state["empty"], blocks, job.keys, job.keep if final else {}, origin, spend=final)
