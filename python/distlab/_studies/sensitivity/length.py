"""The length of the runs, where the caller has left it open.

A model's default length serves one precise run. A ranking gains more from many points than from long runs. So
a study tries short runs beside full ones, takes them if they agree, and says what it has done.
"""

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from distlab._engine.sweep import _limited
from distlab._studies.sensitivity import scales
from distlab._studies.sensitivity.design import matrices, read
from distlab._studies.space.runner import Runner
from distlab._studies.space.space import Space

JOBS = 5000  # of a short run
SAVING = 10  # short runs are tried if the default is at least this many times longer
TRIED = 48  # points
TOLERATED = 0.1  # for half of the mean squared difference in the variance, and for one-sided points
TIMED = ("faults", "interventions", "profile", "crowd", "arrival_times")  # a short run may end before them
STREAM = 100


class Trial(NamedTuple):
    """How much short runs differed from those of the default length."""

    column: str
    default: int
    points: int
    difference: float  # as a share of the column's variance, at the other points than those of `one_sided`
    one_sided: int  # points at which only one length gave a value: a few rare successes decide that

    @property
    def passed(self) -> bool:
        """Whether the study takes short runs."""
        return self.difference <= TOLERATED and self.one_sided <= TOLERATED * self.points


def jobs(space: Space) -> int | None:
    """The number of jobs of every run; None if the model has no such parameter, or if it varies."""
    if "jobs" not in space.model.fields or "jobs" in space.names or space.subject is not space.model:
        return None
    return None if space.model.exact else int(space.plan.rows["jobs"].reshape(-1)[0])


def is_open(space: Space) -> bool:
    """Whether short runs may be tried."""
    given = {name.partition(".")[0] for name in (*space.fixed, *space.names)}
    long = (jobs(space) or 0) >= SAVING * JOBS
    return long and not given & {"jobs", *TIMED} and not space.model.field("jobs").applies


def tried(runner: Runner, short: Space, column: str, scale: str | None) -> Trial:
    """Compare both lengths, and leave the runner with the one to use."""
    full = runner.space
    count = int(str(_limited("points", TRIED)))
    points = full.numbers(matrices(count, len(full), runner.rng(1))[0])
    found = []
    for space in (full, short):
        runner.switch(space)
        found.append(read(runner.run(points, stream=STREAM, crn=False, columns=[column]), column))
    values, refused = (np.stack(both) for both in zip(*found, strict=True))
    one_sided = np.not_equal(*np.isnan(values) | refused)
    y = scales.scaled(full.model, column, values, ~refused, scale).values[:, ~(one_sided | refused[0])]
    variance = y[0].var() if y.size else 0
    difference = np.mean((y[0] - y[1]) ** 2) / 2 / variance if variance else np.inf
    trial = Trial(column, jobs(full) or 0, count, float(difference), int(one_sided.sum()))
    runner.switch(short if trial.passed else full)
    return trial
