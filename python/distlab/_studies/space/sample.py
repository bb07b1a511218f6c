"""A sweep of points that fill a space evenly: a scrambled Sobol sequence or a Latin hypercube, from SciPy."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.checks import DEFAULT_SEED, GIB, check_seed, integer, need, one_of, warn
from distlab._base.notices import Notice
from distlab._diagnostics.studies import FAILED_RUNS, keeps_warnings, pass_on
from distlab._engine.sweep import REPS_MOST, fast_limited, sweep
from distlab._inputs.design import POINTS_MAX, Axis
from distlab._inputs.of_preset import treating_as_untouched
from distlab._inputs.whole_call import collects_files, names_all_unknown
from distlab._outputs.results import Sweep
from distlab._outputs.varied import POINT, SAMPLERS
from distlab._studies.space import cautions
from distlab._studies.space.factor_axes import describe
from distlab._studies.space.runner import EXTRA
from distlab._studies.space.space import Space, Vary

POINTS, REPS = 256, 4


@names_all_unknown()
@keeps_warnings
@collects_files
def sample(
    model: Any,
    /,
    *axes: Axis,
    vary: Vary,
    points: int = POINTS,
    sampler: str = "sobol",
    reps: int | None = None,
    seed: int | None = DEFAULT_SEED,
    crn: bool = False,
    threads: int | None = None,
    confidence: float = 0.95,
    errors: str = "mask",
    keep: Any = None,
    precision: float | dict[str, float] | None = None,
    reps_max: int = REPS_MOST,
    keep_max: int | str = GIB,
    progress: bool | Callable[[int, int], object] | None = None,
    token: _core.Token | None = None,
    budget: object = None,
    executor: object = None,
    checkpoint: str | os.PathLike[str] | None = None,
    **params: Any,
) -> Sweep:
    """Run a model at points that are spread evenly over many settings (needs the studies extra).

    Parameters
    ----------
    model : str, Model, Preset or Cluster
    *axes : Axis
        As in ``dl.sweep``. Every point is run at every value of a further axis.
    vary : dict or list of str
        For each setting a range ``(low, high)``, one with its scale ``(low, high, "log")``, a list or dict of
        choices, or None for its typical range. Names can be such as "db.workers", "service.mean" and
        "service.sigma".
    points : int
        Number of points. A Sobol sequence is most even at a power of two.
    sampler : "sobol" or "lhs"
        A scrambled Sobol sequence, which also covers pairs of settings evenly, or a Latin hypercube, which
        covers each single setting evenly with any number of points.
    reps : int, optional
        Number of repetitions at each point, by default 4 (1 for exact models).
    seed : int or None
        Seed of the points and of the runs.
    crn : bool
        As in ``dl.sweep``, but by default each point has its own random numbers, so that noise averages out
        over the points.
    errors : "mask" or "raise"
        By default a run that the model refuses becomes NaN and is listed in ``failures``, with a warning.
    threads, confidence, keep, precision, reps_max, keep_max, progress, token, budget, executor, checkpoint
        As in ``dl.sweep``.
    **params
        The other parameters, as in ``dl.sweep``; a list is a further axis.

    Returns
    -------
    Sweep
        With the dimension ``point``. ``aux`` and ``frame()`` have the settings, and ``plot()`` draws a column
        against each of them.

    Examples
    --------
    >>> runs = dl.sample("queueing.station", vary={"arrival_rate": (10, 90), "servers": [1, 2, 4]})
    >>> picture = runs.plot()
    """
    if "design" in params:
        raise TypeError("sample makes its own design from vary; dl.sweep takes design=")
    sampler = one_of("sampler", sampler, SAMPLERS)
    seed = check_seed(seed, checkpoint)
    space = Space(model, vary, params, axes=True)
    run_options = {"reps": REPS if reps is None and not space.model.exact else reps, "seed": seed, "crn": crn}
    stop_options = {"confidence": confidence, "precision": precision, "reps_max": reps_max, "budget": budget}
    storage_options = {"errors": errors, "keep": keep, "keep_max": keep_max, "checkpoint": checkpoint}
    worker_options = {"threads": threads, "executor": executor, "progress": progress, "token": token}
    return _run_sample(
        space,
        axes,
        sampler,
        _check_point_count(points),
        {**run_options, **stop_options, **storage_options, **worker_options},
    )


def _run_sample(
    space: Space, axes: tuple[Axis, ...], sampler: str, count: int, sweep_options: dict[str, Any]
) -> Sweep:
    """Draw `count` points of the space, run them in one sweep, and issue its warnings."""
    seed = sweep_options["seed"]
    errors = sweep_options["errors"]
    drawn = space.numbers(positions(sampler, count, len(space), np.random.default_rng([seed, 0, 1])))
    with treating_as_untouched(space.of_preset):
        result: Sweep = sweep(
            space.runnable, *axes, design=space.design(drawn), **sweep_options, **space.fixed
        )
    describe(result, space, drawn)
    result.about[POINT] = result.about[POINT] | {"sampler": sampler}
    _report_failed_runs(result)
    cautions.record_explained_drift(result)
    if errors == "mask":
        cautions.warn_if_everywhere(result.warnings, int(np.count_nonzero(result.data.good_runs)))
    pass_on(result.warnings)  # issues only the warnings that the calls above have not recorded
    return result


def _check_point_count(points: object) -> int:
    count = integer("points", points, 1, POINTS_MAX)
    return integer("points", fast_limited("points", count), 1, POINTS_MAX)


def positions(sampler: str, count: int, dimensions: int, rng: np.random.Generator) -> Array:
    """Points in the unit cube, of shape (count, dimensions)."""
    qmc = need("scipy.stats.qmc", EXTRA, recent=True)
    if sampler == "lhs":
        return np.asarray(qmc.LatinHypercube(dimensions, rng=rng).random(count))
    return np.asarray(qmc.Sobol(dimensions, rng=rng).random_base2((count - 1).bit_length())[:count])


def _report_failed_runs(result: Sweep) -> None:
    failed = len(result.data.failures)
    runs = result.points * result.reps
    if failed == runs:
        raise ValueError(f"every run ended with an error; the first: {result.data.failures[0][3]}")
    if failed:
        point, _, _, text = result.data.failures[0]
        sentence = (
            f"{failed} of {runs} runs ended with an error and have no results; the first, at point {point}: "
            f"{text}"
        )
        points = tuple(sorted({int(failure[0]) for failure in result.data.failures}))
        warn(Notice("event", sentence, (FAILED_RUNS,), source=result.model.name, points=points))
