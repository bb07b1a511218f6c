"""Warnings about a load that is not what its parameters suggest: a single pulse, or a repeated recording.

These warnings depend on which parameters the caller has set explicitly, and a model sees only their values.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.checks import warn
from distlab._base.notices import Notice
from distlab._inputs.parts import cells

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._inputs.design import Plan

PULSE_PARAMETERS = frozenset({"profile", "period", "burst_share", "peak_factor"})
LENGTH_PARAMETERS = frozenset({"duration", "jobs"})
# A run of up to this many periods is probably meant to show one pulse and the recovery from it. A longer run
# suggests that the user expects the pulse to repeat.
RECOVERY_PERIODS = 3


def warn_of_arrivals(plan: Plan) -> None:
    """Warn if a plan's load pulse or recorded `arrival_times` will not behave as the user probably expects.

    The parameters that a preset has set do not count as the user's choice.
    """
    rows = plan.rows.reshape(-1)
    notices = list(_check_pulse(plan, rows, plan.chosen))
    if notices:
        notices = list(_check_pulse(plan, rows, set(plan.chosen) - plan.from_preset))
    if "arrival_times" in plan.chosen and "arrival_times" in plan.model.fields:
        notices.extend(_check_recording(plan, rows))
    warn(*notices)


def _estimate_seconds(plan: Plan, rows: Array) -> Array:
    """Return the length of each run in seconds: `duration` if it is set, or else jobs / arrival_rate."""
    seconds: Array = rows["duration"]
    if "jobs" not in plan.model.fields:
        return seconds
    return np.where(seconds > 0, seconds, rows["jobs"] / rows["arrival_rate"])


def _select_pulses(plan: Plan, rows: Array) -> Array:
    """Return the rows whose load follows the profile `pulse`."""
    fields = plan.model.fields
    has_pulse = rows["profile"] == plan.model.field("profile").choices.index("pulse")
    if "rate_curve" in fields:
        has_pulse &= rows["rate_curve"]["count"] == 0
    pulses: Array = rows[has_pulse]
    return pulses


def _check_pulse(plan: Plan, rows: Array, chosen: Collection[str]) -> Iterator[Notice]:
    """Yield a notice if the pulse begins after the run has ended, or if the user seems to expect many pulses.

    `chosen` has the names of the parameters that the user has set.
    """
    if PULSE_PARAMETERS.isdisjoint(chosen) or not PULSE_PARAMETERS.issubset(plan.model.fields.names):
        return
    pulses = _select_pulses(plan, rows)
    if pulses.size == 0:
        return
    seconds = _estimate_seconds(plan, pulses)
    pulse_starts = pulses["period"] * (1 - pulses["burst_share"])
    if np.all(pulse_starts >= seconds):
        sentence = (
            f"the pulse comes too late: it begins at period * (1 - burst_share) = {pulse_starts[0]:.4g} s, "
            f"but arrivals end at about {seconds[0]:.4g} s; lower period or raise duration"
        )
        yield Notice("unreached", sentence, ("profile",), source=plan.model.name)
    elif "period" in chosen and np.any(seconds > RECOVERY_PERIODS * pulses["period"]):
        sentence = (
            "profile = pulse gives a single pulse, and period is the time at which it ends; for repeated "
            'pulses, give faults a row such as "kind=load, amount=3, at=2min, lasts=1min" for each, or use '
            "profile = bursts, which come at random"
        )
        yield Notice("input", sentence, ("period",), source=plan.model.name)


def _check_recording(plan: Plan, rows: Array) -> Iterator[Notice]:
    """Yield at most one notice if a run of the default length repeats the recorded `arrival_times`."""
    if not LENGTH_PARAMETERS.isdisjoint(plan.chosen):
        return
    seconds = _estimate_seconds(plan, rows)
    for point in cells.distinct(rows["arrival_times"])[0]:
        count, rate = int(rows["arrival_times"][point]["count"]), float(rows["arrival_rate"][point])
        # If arrival_rate is not a positive finite number, the model derives the rate from offered_load.
        if count > 1 and 0 < rate < math.inf and (replays := seconds[point] * rate / count) >= 2:
            sentence = (
                f"arrival_times has {count} arrivals, which a run of the default length repeats about "
                f"{replays:.0f} times; for one round, which begins at a random arrival, give "
                f"duration={count / rate:.4g}"
            )
            yield Notice("input", sentence, ("arrival_times",), source=plan.model.name)
            return
