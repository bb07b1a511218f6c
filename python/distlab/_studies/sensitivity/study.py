"""`dl.sensitivity`: screen all settings, then spend more runs on the most influential and their pairs."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np

from distlab import _core
from distlab._base.aliases import FilePath
from distlab._base.checks import DEFAULT_SEED, integer, need, one_of
from distlab._diagnostics.studies import keeps_warnings
from distlab._engine.sweep import fast_limited
from distlab._inputs.whole_call import collects_files, names_all_unknown
from distlab._outputs import unanswered
from distlab._studies.sensitivity import design as designs
from distlab._studies.sensitivity import length, scales
from distlab._studies.sensitivity.design import BLOCKS, PAIRED, Design
from distlab._studies.sensitivity.effects import Study
from distlab._studies.sensitivity.indices import indices
from distlab._studies.sensitivity.result import Sensitivity
from distlab._studies.space import cautions
from distlab._studies.space import goals as _goals
from distlab._studies.space.runner import EXTRA, Runner
from distlab._studies.space.space import Space, Vary

POINTS_EXACT, POINTS_SHORT, POINTS_LONG, POINTS_MAX = 1024, 512, 128, 2**16
NOT_TAKEN = ("reps", "reps_max", "precision", "crn", "design", "errors", "keep", "keep_max")


@names_all_unknown()
@keeps_warnings
@collects_files
def sensitivity(
    model: Any,
    /,
    *,
    vary: Vary,
    column: str | None = None,
    goals: str | Sequence[str] | None = None,
    points: int | None = None,
    scale: str | None = None,
    seed: int | None = DEFAULT_SEED,
    confidence: float = 0.95,
    threads: int | None = None,
    executor: object = None,
    checkpoint: FilePath | None = None,
    progress: bool | Callable[[int, int], object] | None = None,
    token: _core.Token | None = None,
    budget: object = None,
    **params: Any,
) -> Sensitivity:
    """Rank settings by their share of the variance of a column (Sobol' indices; needs the studies extra).

    The ranking holds for the given ranges: a setting matters more if its range is wider.

    Parameters
    ----------
    model : str, Model, Preset or Cluster
    vary : dict or list of str
        The settings, as in ``dl.sample``: {name: (low, high), a list of choices, or None for the typical
        range}. A list of names takes their typical ranges.
    column : str, optional
        The result to explain, by default that of the first goal, or else the model's main column.
    goals : str or list of str, optional
        Goals such as "latency_p99 < 200ms". The result's ``region`` then says where they fail.
        In the ranking and the goals, a failed request counts as infinitely slow, unless a goal bounds the
        failures; a latency is then that of the answered requests.
    points : int, optional
        Number of points at which a leading setting is changed. Settings ranked below the top 5 get half as
        many, and those below the top 10 a quarter. The default is 1024 for an exact model, 512 for runs
        of up to 10 000 jobs, and otherwise 128. A point costs up to 16 runs with 20 settings.
    scale : "values", "log" or "ranks", optional
        What the variance is taken of. By default: ranks if a value is missing or infinite; values for a
        share; logarithms if positive values span more than a factor of 10; ranks if times do so but some
        are 0, or if 1 % of the runs make half of the variance; otherwise values.
    seed, confidence, threads, executor, progress, token, budget
        As in ``dl.sweep``.
    checkpoint : path, optional
        Directory for finished runs. The same call continues an interrupted study.
    **params
        Parameters that stay as they are. If ``jobs`` is not among them, and no fault, load profile or
        autoscaler is, the study compares runs of 5000 jobs with those of the default length. It takes the
        short ones if they agree on the column, the failed requests and the goals, and the result says so.

    Returns
    -------
    Sensitivity
    """
    need("scipy.stats", EXTRA)
    call = {"seed": seed, "confidence": confidence, "threads": threads, "executor": executor}
    call |= {"checkpoint": checkpoint, "progress": progress, "token": token, "budget": budget}
    return _sensitivity(model, vary, params, column, goals, points, scale, call)


def _sensitivity(
    model: Any,
    vary: Vary,
    params: dict[str, Any],
    column: str | None,
    goals: str | Sequence[str] | None,
    points: int | None,
    scale: str | None,
    runner_options: dict[str, Any],
) -> Sensitivity:
    """Choose the length of the runs, then run the design and compute the ranking."""
    space = Space(model, vary, _reject_sweep_arguments(params))
    parsed_goals = _goals.parse(space, goals)
    if column is None:
        column = parsed_goals[0].column if parsed_goals else space.model.main_column
    column = space.column(column).name
    scale = None if scale is None else one_of("scale", scale, scales.SCALES)
    points = None if points is None else integer("points", points, BLOCKS, POINTS_MAX)
    with Runner(space, **runner_options) as runner:
        trial = None
        if length.is_open(space):
            short = Space(model, vary, params | {"jobs": length.JOBS})
            trial = length.compare_lengths(runner, short, column, scale, parsed_goals)
        rows = max(BLOCKS, int(str(fast_limited("points", points or _default_points(runner.space)))))
        columns = [column, *(goal.column for goal in parsed_goals)]
        design = _run_design(runner, rows, columns, scale, unanswered.find_bounds(parsed_goals))
    cautions.warn_if_everywhere(design.base.warnings, int(np.count_nonzero(design.base.data.good_runs)))
    jobs = length.jobs(runner.space)
    jobs = jobs and int(design.base.params["jobs"])  # fast mode may have cut it
    study = Study(design, space.factors, runner.confidence, runner.seed, runner.runs, jobs, trial, goals)
    return Sensitivity(study, column, scale)


def _reject_sweep_arguments(params: dict[str, Any]) -> dict[str, Any]:
    for name in NOT_TAKEN:
        if name in params:
            raise TypeError(
                f"sensitivity takes no {name}: it plans its own runs; give more points for narrower intervals"
            )
    return params


def _default_points(space: Space) -> int:
    if space.model.exact:
        return POINTS_EXACT
    return POINTS_SHORT if 0 < (length.jobs(space) or 0) <= 2 * length.JOBS else POINTS_LONG


def _run_design(
    runner: Runner, rows: int, columns: list[str], scale: str | None, bounds: unanswered.Bounds
) -> Design:
    """Make all runs of the study. The effects on `columns[0]` decide which settings pass each round."""
    space = runner.space
    plan = designs.rounds(rows, len(space))
    runner.expect(runner.runs + designs.runs_at_most(plan, space.model.exact))
    points = space.numbers(designs.matrices(rows, len(space), runner.rng()))
    design = Design(
        points, runner.run(points.reshape(2 * rows, -1), crn=False, columns=columns), bounds=bounds
    )

    def run(changed: tuple[int, ...], round_index: int) -> None:
        mixed = design.mixed(changed, plan[round_index])
        sweep = runner.run(mixed, stream=1 + round_index, crn=False, columns=columns)
        design.parts.append((changed, plan[round_index].start, sweep))

    def totals() -> Any:
        table = design.table(columns[0])
        failed = design.break_ties(columns[0])
        values = scales.scaled(space.model, columns[0], table.values, table.finished, scale, failed).values
        estimates = indices(design, values, runner.confidence)
        return np.zeros((len(space), 3)) if estimates is None else estimates.total

    leaders = list(range(len(space)))
    for round_index, stage in enumerate(plan):
        # Rank by the upper confidence limit, so that a setting with an uncertain effect is not dropped.
        if round_index:
            leaders = _top_settings(leaders, totals()[:, 2], stage.kept)
        for changed in [*([] if space.model.exact else [()]), *((k,) for k in leaders)]:
            run(changed, round_index)
    total = totals()[:, 0]
    for pair in itertools.combinations(_top_settings([k for k in leaders if total[k] > 0], total, PAIRED), 2):
        run(pair, len(plan) - 1)
    return design


def _top_settings(settings: list[int], scores: Any, count: int) -> list[int]:
    return sorted(sorted(settings, key=lambda k: -scores[k])[:count])
