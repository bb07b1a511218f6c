"""``dl.optimise``: the cheapest settings that meet goals."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any, overload

from distlab import _core
from distlab._base.checks import DEFAULT_SEED, integer, need
from distlab._base.notices import Notice
from distlab._diagnostics.studies import keeps_warnings, pass_on
from distlab._engine.sweep import fast_limited
from distlab._inputs.whole_call import collects_files, names_all_unknown
from distlab._studies.optimise.cost import Cost, Formula
from distlab._studies.optimise.decide import Decision
from distlab._studies.optimise.front import ParetoFront, pareto_front
from distlab._studies.optimise.result import Optimum, optimum
from distlab._studies.space.goals import Goals, parse
from distlab._studies.space.runner import EXTRA, Runner
from distlab._studies.space.space import Space, Vary

RUNS_EACH = 250  # the default of runs_max, for each setting that varies
RUNS_MIN, RUNS_MAX = 20, 1_000_000
UNSUPPORTED_ARGUMENTS = {
    "reps precision reps_max": "it repeats a point as often as its verdict needs; runs_max limits the runs",
    "crn": "the search always uses common random numbers",
    "errors": "a point at which a run ends with an error is never the answer",
    "keep keep_max": "run the answer to get its tables: dl.run(model, **best.settings, keep=...)",
    "design": "it picks its own points from vary",
}


@overload
def optimise(
    model: object, /, *, vary: Vary, cost: Formula, goals: Goals = None, against: None = None, **options: Any
) -> Optimum: ...
@overload
def optimise(
    model: object, /, *, vary: Vary, cost: Formula, goals: Goals = None, against: Formula, **options: Any
) -> ParetoFront: ...
@names_all_unknown()
@keeps_warnings
@collects_files
def optimise(
    model: object,
    /,
    *,
    vary: Vary,
    cost: Formula,
    goals: Goals = None,
    against: Formula | None = None,
    runs_max: int | None = None,
    seed: int | None = DEFAULT_SEED,
    confidence: float = 0.95,
    threads: int | None = None,
    executor: object = None,
    checkpoint: str | os.PathLike[str] | None = None,
    progress: bool | Callable[[int, int], object] | None = None,
    token: _core.Token | None = None,
    budget: object = None,
    **params: Any,
) -> Optimum | ParetoFront:
    """Find the cheapest settings that meet goals, and confirm them on new seeds (needs the studies extra).

    Parameters
    ----------
    model : str, Model, Preset or Cluster
    vary : dict or list of str
        The settings to choose: {name: (low, high)} for a range, {name: [a, b, c]} for choices, and
        {name: None} or a list of names for their typical ranges.
    cost : str or function
        What to minimise: a formula of settings, parameters and results in SI units, such as
        "3 * api.replicas + db.workers" or "-goodput". It can have + - * / **, comparisons, quantities such as
        5ms or 1GiB, min, max, abs, ceil, floor, sqrt, log, and prices: '{"lru": 1, "sieve": 2}[policy]'.
        A function gets a dict in which it can look up the same names.
    goals : str or list of str, optional
        Such as ["latency_p99 < 200ms", "success_ratio > 99%"]. A column without a value misses its goal.
        In a goal or a cost, a failed request counts as infinitely slow, unless a goal bounds the failures or
        a cost has them; a latency is then that of the answered requests.
    against : str or function, optional
        A second cost. The result is then the Pareto front of the two.
    runs_max : int, optional
        The largest number of runs, including the confirmation; by default 250 for each setting in `vary`.
    seed, confidence, threads, executor, progress, token, budget
        As in ``dl.sweep``. The result does not depend on threads and executor.
    checkpoint : path, optional
        A directory that keeps finished runs, so that the same call goes on after an interruption.
    **params
        The parameters that stay as they are.

    Returns
    -------
    Optimum or ParetoFront
        An Optimum is false if no setting that was tried meets the goals.

    Warns
    -----
    DistlabWarning
        The model warns about the answer, as it does of overload, or its runs have not settled.

    Examples
    --------
    >>> best = dl.optimise("queueing.analytic", vary={"servers": (1, 20)}, cost="servers",
    ...                    goals="latency_mean < 12ms", system="mmc", arrival_rate=400, service_rate=100)
    >>> best.values
    {'servers': 6}
    """
    _reject_sweep_arguments(params)
    need("scipy.stats", EXTRA)
    call = {"seed": seed, "confidence": confidence, "threads": threads, "executor": executor}
    call |= {"checkpoint": checkpoint, "progress": progress, "token": token, "budget": budget}
    return _optimise(Space(model, vary, params), cost, goals, against, runs_max, call)


def _optimise(
    space: Space,
    cost: Formula,
    goals: Goals,
    against: Formula | None,
    runs_max: int | None,
    runner_options: dict[str, Any],
) -> Optimum | ParetoFront:
    """Search the space for the optimum of one cost, or for the Pareto front of two."""
    first_cost = Cost(space, cost)
    parsed_goals = list({goal.text: goal for goal in parse(space, goals)}.values())
    second_cost = None if against is None else Cost(space, against, "against")
    runs = _check_runs_max(space, runs_max)
    with Runner(space, **runner_options) as runner:
        runner.expect(runs)
        if second_cost is not None:
            return pareto_front(runner, first_cost, second_cost, parsed_goals, runs)
        decision = Decision(runner, parsed_goals, first_cost, runs)
        result = optimum(decision)
    _warn_about_answer(decision, result)
    return result


def _reject_sweep_arguments(params: dict[str, Any]) -> None:
    for names, reason in UNSUPPORTED_ARGUMENTS.items():
        for name in set(names.split()) & set(params):
            raise TypeError(f"optimise has no argument {name}: {reason}")


def _check_runs_max(space: Space, runs_max: int | None) -> int:
    runs = RUNS_EACH * len(space) if runs_max is None else integer("runs_max", runs_max, RUNS_MIN, RUNS_MAX)
    return integer("runs_max", fast_limited("runs_max", runs), RUNS_MIN, RUNS_MAX)


def _warn_about_answer(decision: Decision, result: Optimum) -> None:
    answer = decision.answer
    if answer is None:
        return
    warnings = decision.runner.get_warnings(answer.point[None])
    if answer.unsettled and not warnings:
        warnings = [Notice("unsettled", answer.unsettled, source=result.model.name)]
    pass_on(notice._replace(sentence=f"{notice.sentence} (at the answer)") for notice in warnings)
