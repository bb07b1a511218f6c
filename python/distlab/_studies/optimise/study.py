"""``dl.optimise``: the cheapest settings that meet goals."""

from __future__ import annotations

from typing import Any

import numpy as np

from distlab._base.checks import integer
from distlab._engine.sweep import _limited
from distlab._studies.optimise.confirm import REPS, Confirmation
from distlab._studies.optimise.cost import Cost, Formula
from distlab._studies.optimise.result import Optimum
from distlab._studies.optimise.trials import Trials
from distlab._studies.space import goals as _goals
from distlab._studies.space.runner import Runner, options_of
from distlab._studies.space.space import Space, Vary


def optimise(
    model: Any, /, *, vary: Vary, cost: Formula, goals: _goals.Goals = None, against: Formula | None = None,
    runs_max: int | None = None, **params: Any,
) -> Any:  # fmt: skip
    """Find the cheapest settings that meet the goals."""
    options = options_of(params)
    space = Space(model, vary, params)
    price, wanted = Cost(space, cost), _goals.parse(space, goals)
    runs = 250 * len(space) if runs_max is None else runs_max
    runs = integer("runs_max", _limited("runs_max", runs), 20, 10**6)
    with Runner(space, **options) as runner:
        runner.expect(runs)
        if against is not None:
            from distlab._studies.optimise.front import pareto_front

            return pareto_front(runner, price, Cost(space, against, "against"), wanted, runs)
        trials = Trials(runner, [goal.column for goal in wanted], [price])
        trials.run(space.numbers(runner.rng().random((runs, len(space)))), runs * 3 // 4)
        good = np.all([np.isfinite(trials.mean(price))] + [_goals.met(g, trials.mean(g.column)) for g in wanted], 0)
        confirmation = Confirmation(runner, wanted, [price])
        for point in trials.points[good][np.argsort(trials.mean(price)[good])]:
            if runner.runs + REPS <= runs and (check := confirmation.attempt(point, REPS)).meets:
                return Optimum(check, runner.runs)
        return Optimum(None, runner.runs)
