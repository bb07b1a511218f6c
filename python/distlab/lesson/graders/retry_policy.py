"""The grader of L05.09: when the reader's policy tries a message that keeps failing, and when it gives up."""

from __future__ import annotations

import math
from collections.abc import Callable
from itertools import pairwise
from numbers import Real

from distlab._base.aliases import Axes
from distlab._base.style import Picture
from distlab.lesson import _figure
from distlab.lesson._finding import Finding, Goal

Policy = Callable[[str, int], object]

FOLLOWED = 200  # a policy that makes this many attempts counts as endless
DRAWS = 200  # each policy is tried at least this often, because its waits may be random
CALLS = 10_000  # if a policy's waits do vary, it is called this often for each error, to catch rare draws
OUTAGE, BLIP = 300, 3  # the lengths of a long and a short outage, in seconds
OTHER_ERRORS = ("conflict", "KeyError")


def seconds_of(wait: object) -> float:
    """Validate a wait that the reader's code returned."""
    if isinstance(wait, bool) or not isinstance(wait, Real) or not 0 <= float(wait) < math.inf:
        raise TypeError(f"expected your function to return seconds from 0 on, or None; got {wait!r}")
    return float(wait)


def attempts(policy: Policy, error: str) -> list[float]:
    """The times of the attempts at a message that always fails with this error."""
    times = [0.0]
    while len(times) < FOLLOWED and (wait := policy(error, len(times))) is not None:
        times.append(times[-1] + seconds_of(wait))
    return times


def _delay_after(times: list[float], outage: float) -> float:
    """The longest time from the end of an outage of up to this length until the next attempt."""
    return max((round(b - a, 9) for a, b in pairwise(times) if a < outage), default=math.nan)


def _goals(error: str, times: list[float]) -> list[Goal]:
    name = f"`{error}`"
    if len(times) == FOLLOWED:
        return [Goal(f"{name}: gives up within {FOLLOWED} attempts", False)]
    if error == "malformed":
        return [Goal(f"{name}: attempts", len(times), at_most=1)]
    if len(times) == 1:
        return [Goal(f"{name}: tries again", False)]
    last = round(times[-1], 9)
    shortest = min(round(b - a, 9) for a, b in pairwise(times))
    spacing_goal = Goal(f"{name}: shortest wait", shortest, "s", at_least=0.1)
    if error == "unavailable":
        return [
            Goal(f"{name}: attempts", len(times), at_most=30),
            spacing_goal,
            Goal(f"{name}: time of the last attempt", last, "s", at_least=OUTAGE, at_most=900),
            Goal(f"{name}: longest delay after a short outage", _delay_after(times, BLIP), "s", at_most=5),
            Goal(f"{name}: longest delay after a long outage", _delay_after(times, OUTAGE), "s", at_most=60),
        ]
    return [
        Goal(f"{name}: attempts", len(times), at_least=3),
        spacing_goal,
        Goal(f"{name}: the line is blocked for", last, "s", at_most=10),
    ]


def _worst(policy: Policy, error: str) -> list[float]:
    """Return the attempt times of the first random draw that misses a goal, or else of the last draw."""
    schedules = set()
    draws = calls = 0
    while True:
        times = attempts(policy, error)
        schedules.add(tuple(times))
        draws += 1
        calls += len(times)
        is_enough = draws >= DRAWS and (len(schedules) == 1 or calls >= CALLS)
        if is_enough or not all(goal.ok for goal in _goals(error, times)):
            return times


def _picture(error: str, times: list[float]) -> Picture:
    shown = times[:40]

    def paint(ax: Axes) -> None:
        ax.vlines(shown, 0, 1, color=_figure.SIMULATED, linewidth=2)
        if error == "unavailable":
            ax.axvspan(0, OUTAGE, color=_figure.BAD, alpha=0.1, linewidth=0)
            ax.text(0, 1.25, " an outage of 5 minutes", color=_figure.BAD, va="center")
        end = max(shown[-1], OUTAGE if error == "unavailable" else 10)
        ax.set_yticks([0.5], ["attempts"])
        ax.set(xlabel="Time since the first attempt (s)", xlim=(-0.02 * end, 1.05 * end), ylim=(-0.2, 1.5))
        ax.grid(False)

    return _figure.draw(paint, size=(8.0, 1.7), caption=f"Your attempts after the error {error}")


def grader(policy: Policy) -> Finding:
    """Follow the policy for each error, up to the first for which it misses a goal."""
    times_by_error = {}
    goals: list[Goal] = []
    for error in ("malformed", "unavailable", *OTHER_ERRORS):
        times_by_error[error] = _worst(policy, error)
        goals += _goals(error, times_by_error[error])
        if not all(goal.ok for goal in goals):
            return Finding(*goals, run=_picture(error, times_by_error[error]))
    return Finding(*goals, run=_picture("unavailable", times_by_error["unavailable"]))
