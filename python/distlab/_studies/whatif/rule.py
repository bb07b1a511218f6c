"""The rule by which an assert holds, fails or is undecided, and what would decide it.

The confidence interval decides: an assert holds if the whole interval is on the permitted side of the limit,
and fails if it is wholly on the other side. No number of runs can prove that something never happens. So some
asserts are taken to be about the runs that were made: those with a limit at the end of the column's range
(``stuck <= 0``), those on a maximum or minimum, and ``stuck <= base`` if every run equals the base's run with
the same seed.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from statistics import NormalDist
from typing import NamedTuple

import numpy as np

from distlab._base import intervals
from distlab._base.aliases import Array
from distlab._base.checks import REPS_MAX
from distlab._base.descriptors import Column
from distlab._outputs import limits
from distlab._studies.whatif.assertion import Assert, position

# A factor on the advised number of runs. The distance to the limit is itself an estimate, so the advice aims
# at half the interval width that would just exclude the limit, which takes 4 times the runs.
RESERVE = 4
# If more than this many times the runs seem necessary, the value is practically at its limit, perhaps by
# chance, and the estimate of the runs means little.
FACTOR_MAX = 1000
FACTOR_BLIND = 100  # the factor on the runs that is advised when FACTOR_MAX is exceeded
TAIL_VALUES = 20  # a useful interval of a quantile needs this many independent values beyond it
BURST = 5  # within one run, values beyond a quantile are assumed to come in clusters of this size
FIRST_REPS = 10
REPS_MANY = 10_000  # advice for this many repetitions or more also suggests another kind of study
LONGER = 10  # runs that have not settled are advised to be this many times longer
SPANS = (("days", 86400), ("h", 3600), ("min", 60), ("s", 1))


class Drift(NamedTuple):
    """A histogram that has not settled.

    `direction` is 1 or -1 if it raises or lowers the asserted column, else 0.
    """

    name: str
    direction: int


class Runs(NamedTuple):
    """What the rule needs to know besides the interval."""

    column: Column
    within: intervals.Range
    values: Array  # the column's value in each run
    base: Array  # the column in each run of the base; used only if the assert compares with the base
    confidence: float
    seconds: float = math.nan  # wall-clock time of the call
    samples: float = math.nan  # number of values behind a quantile
    drift: Drift | None = None
    base_drift: Drift | None = None
    length: tuple[str, float] | None = None  # the parameter for the length of a run, and its value
    endless: bool = False  # a closed form says that the true value is infinite
    reps_max: int = REPS_MAX  # the most repetitions that the call accepts
    has_unbounded_tail: bool = False  # this is a mean, and a distribution has an infinite variance
    elsewhere: str = ""  # advice on another study that can answer the question with fewer runs, if any


class Reason(NamedTuple):
    """Why an assert has its verdict. `text` is empty if the interval needs no explanation.

    Attributes
    ----------
    runs : int
        If the assert is about the runs that were made, their number; otherwise 0.
    reps : int or None
        The number of repetitions that would probably decide it.
    settings : dict or None
        The longer runs that may decide it, such as ``{"jobs": 1000000}``.
    seconds : float
        About how long either would take, from the time of this call; NaN without such advice.
    """

    text: str = ""
    runs: int = 0
    reps: int | None = None
    settings: dict[str, float] | None = None
    seconds: float = math.nan

    @property
    def duration(self) -> str:
        """`seconds` as text, such as "about 3 min"; empty without advice."""
        if math.isnan(self.seconds):
            return ""
        for unit, size in SPANS:
            if self.seconds >= (size if size == 1 else 2 * size):
                return f"about {float(f'{self.seconds / size:.1g}'):.0f} {unit}"
        return "under a second"

    @property
    def cost(self) -> str:
        """The advice with its time, such as "reps=300 would take about 3 min"; empty without advice."""
        settings = self.settings or {"reps": self.reps or 0}
        advice = ", ".join(f"{name}={value:.12g}" for name, value in settings.items())
        return f"{advice} would take {self.duration}" if self.duration else ""

    def told(self, timed: bool = True) -> str:
        """Return the text. If `timed`, add how long the advised runs would take."""
        return f"{self.text} (that takes {self.duration})" if timed and self.duration else self.text


def is_about_runs(claim: Assert, column: Column, within: intervals.Range, values: Array) -> bool:
    """Whether an assert is only about the runs that were made.

    This is so if its column is a maximum or minimum, or if its limit is an end of the column's range.
    """
    return column.get("kind") in intervals.EXTREMES or _limit_at_range_end(claim, within, values) != 0


def _limit_at_range_end(claim: Assert, within: intervals.Range, values: Array) -> int:
    """1 if the limit is the least value that the column can have, -1 if it is the largest, and else 0."""
    if claim.what != "value":
        return 0
    # An assert "x <= 0" means "never" if no value is negative, even if the column declares no range.
    never = claim.limit == 0 and claim.sign == "<=" and not (values < 0).any()
    return 1 if claim.limit == within.low or never else -1 if claim.limit == within.high else 0


def extreme(column: Column, values: Array) -> float:
    """The smallest value of a minimum, and the largest of anything else; NaN if no run has one."""
    return float((np.fmin if column.get("kind") == "minimum" else np.fmax).reduce(values))


def check(claim: Assert, interval: Sequence[float], runs: Runs) -> tuple[str, Reason]:
    """The verdict on an assert, from (value, low, high) of what it asks about."""
    if answer := _check_observed_runs(claim, runs):
        return answer
    if claim.what == "ratio" and interval[0] == math.inf and not runs.base.any():
        interval = _ratio_to_zero_base(runs)
    verdict = position(claim, interval)
    # If the true value is infinite, longer runs would not give an interval either.
    has_no_interval = runs.endless and math.isnan(interval[1])
    if not has_no_interval and (drift := _find_invalidating_drift(claim, verdict, runs)):
        return "undecided", _advise_longer_runs(drift, runs)
    return verdict, _explain_undecided(claim, interval, runs) if verdict == "undecided" else Reason()


def check_infinite(claim: Assert, interval: Sequence[float], failures: str) -> tuple[str, Reason] | None:
    """Return the verdict if failed requests have made a side of an assert infinite; otherwise None.

    `failures` says how many fail, and is empty if none count.
    """
    value, low, high = interval
    if not failures or not (math.isinf(value) or (claim.what == "ratio" and value == 0)):
        return None
    verdict = position(claim, (0, low, high))  # only the limits decide
    doubt = "; more repetitions may decide it" if verdict == "undecided" else ""
    return verdict, Reason(f"{failures}, and a failure counts as infinitely slow{doubt}")


def _ratio_to_zero_base(runs: Runs) -> tuple[float, float, float]:
    """Return (value, low, high) of a ratio whose base is 0 in every run, using the interval of the
    difference.
    """
    difference = intervals.contrast("difference", runs.base, runs.values, runs.within, runs.confidence)
    least = (
        difference.mean / (difference.mean - difference.low) if difference.low < difference.mean else math.inf
    )
    return (least, least, math.inf) if difference.n > 1 else (1, math.nan, math.nan)


def _check_observed_runs(claim: Assert, runs: Runs) -> tuple[str, Reason] | None:
    """Return the verdict and its reason if the assert is about the runs that were made; otherwise None."""
    values = runs.values
    column = runs.column
    end = _limit_at_range_end(claim, runs.within, runs.values)
    if column.get("kind") in intervals.EXTREMES:
        observed = extreme(column, values)
        if claim.what != "value":
            base = extreme(column, runs.base)
            claim = claim._replace(limit=claim.limit * base if claim.what == "ratio" else claim.limit + base)
    elif end:
        observed = end * float(np.fmax.reduce(end * values))
    elif claim.what == "difference" and claim.limit == 0 and _never_worse_than_base(claim, runs):
        observed = 0.0
    else:
        return None
    valid_runs = int(np.count_nonzero(~np.isnan(values)))
    if not valid_runs or math.isnan(claim.limit):
        return "undecided", Reason(f"no run{' of the base' if valid_runs else ''} has a value")
    verdict = position(claim, (observed, observed, observed))
    drift_note = f"{runs.drift.name} has not settled, so longer runs may break it" if runs.drift else ""
    return verdict, Reason(drift_note if verdict == "holds" else "", valid_runs)


def _never_worse_than_base(claim: Assert, runs: Runs) -> bool:
    """Whether every run equals the base's run with the same seed, or has the best possible value."""
    best = {"<=": runs.within.low, ">=": runs.within.high}.get(claim.sign, math.nan)
    return np.array_equal(runs.values, runs.base, equal_nan=True) or bool((runs.values == best).all())


def _find_invalidating_drift(claim: Assert, verdict: str, runs: Runs) -> Drift | None:
    """Return a drift that could reverse this verdict in a longer run, or None."""
    below = (verdict == "holds") == (claim.sign in ("<", "<="))  # the interval lies below the limit
    if runs.drift:
        towards = runs.drift.direction == (1 if below else -1)
        return runs.drift if verdict != "fails" or towards else None
    base = runs.base_drift
    if claim.what != "value" and base and base.direction == (-1 if below else 1):
        return base._replace(name=f"{base.name} of the base")
    return None


def _advise_longer_runs(drift: Drift, runs: Runs) -> Reason:
    problem = f"{drift.name} has not settled"
    unless = ", unless it grows without end" if drift.direction > 0 else ""
    if runs.length is None:
        return Reason(f"{problem}; longer runs may decide it{unless}")
    name = runs.length[0]
    value = LONGER * runs.length[1]
    text = f"{problem}; {name}={value:.12g} may decide it{unless}"
    return Reason(text, settings={name: value}, seconds=LONGER * runs.seconds)


def _round_up_reps(reps: float) -> int:
    """Round a number of repetitions up to two significant digits."""
    step: int = 10 ** max(0, math.floor(math.log10(reps)) - 1)
    return math.ceil(reps / step) * step


def _advise_more_reps(runs: Runs, why: str, needed: float, verb: str = "should") -> Reason:
    """Advise at least this number of repetitions."""
    reps = _round_up_reps(max(needed, len(runs.values) + 1))
    text = f"{why}; reps={reps} {verb} decide it"
    if reps > runs.reps_max:
        text += f", but at most {runs.reps_max} are allowed"
    return Reason(text, reps=reps, seconds=runs.seconds * reps / len(runs.values))


def _explain_undecided(claim: Assert, interval: Sequence[float], runs: Runs) -> Reason:
    value, low, high = interval
    n = len(runs.values)
    if math.isnan(value):
        has_no_values = np.isnan(runs.values).all()
        return Reason("no run has a value" if has_no_values else "the base is 0 or has no value")
    if math.isnan(low) or math.isnan(high):
        if runs.endless:
            return Reason("in theory its value is infinite, so it has no interval")
        return _advise_more_reps(runs, "too few runs have a value for an interval", max(FIRST_REPS, 4 * n))
    gap, reach = _distances(claim, interval)
    compared = runs.values if claim.what == "value" else runs.values - runs.base
    if gap > 0 and np.ptp(compared) == 0 and (math.isfinite(reach) or value == 0):
        return _explain_identical_runs(claim, interval, runs)
    if math.isinf(reach):
        return _explain_open_interval(
            claim, runs, min(high - value, value - low) / gap if gap > 0 else math.inf
        )
    factor = RESERVE * (reach / gap) ** 2 if gap > 0 else math.inf
    if factor > FACTOR_MAX:
        return _advise_more_reps(runs, "the value is very close to its limit", FACTOR_BLIND * n, "may")
    return _advise_more_reps(runs, "the limit lies inside the interval", factor * n)


def _distances(claim: Assert, interval: Sequence[float]) -> tuple[float, float]:
    """Return the distances from the value to the limit, and to the interval's end on the limit's side."""
    value, low, high = interval
    return abs(claim.limit - value), high - value if claim.limit >= value else value - low


def reps_for_bound(
    claim: Assert, interval: Sequence[float], n: int, within: intervals.Range, confidence: float
) -> float:
    """Return how many identical runs are needed for their bound to exclude the limit, given `n` so far.

    The result is infinite if no number of runs is enough.
    """
    gap, reach = _distances(claim, interval)
    if gap == 0 or math.isinf(reach):
        return math.inf
    part = gap / max(reach, gap)
    if within.outcome:  # Wilson's bound falls as 1 / (n + z^2)
        return _round_up_reps((n + NormalDist().inv_cdf((1 + confidence) / 2) ** 2) / part)
    share = limits.other_runs(n, confidence) * part
    return _round_up_reps(max(math.log1p(-confidence) / math.log1p(-share), n + 1))


def _explain_identical_runs(claim: Assert, interval: Sequence[float], runs: Runs) -> Reason:
    """Return the reason and advice for an undecided assert whose runs all have the same value."""
    n = len(runs.values)
    value = runs.values[0]
    name = claim.column
    if claim.what != "value":
        suggestion = f"{name} {claim.sign[0]}= base" if np.array_equal(runs.values, runs.base) else ""
    else:
        ends = {runs.within.high: f"{name} >= {value:g}", runs.within.low: f"{name} <= {value:g}"}
        suggestion = (ends | {0: f"{name} <= 0"}).get(value, "")
    why = f"all {n} runs agree, but a rare run may differ"
    why += f" ('{suggestion}' asks only about the runs that were made)" if suggestion else ""
    reps = reps_for_bound(claim, interval, n, runs.within, runs.confidence)
    if math.isinf(reps):
        return Reason(f"{why}; no number of such runs bounds by how much")
    advice = _advise_more_reps(runs, why, reps)
    if runs.elsewhere and reps >= REPS_MANY:
        return advice._replace(text=f"{advice.text}; {runs.elsewhere}")
    return advice


def _explain_open_interval(claim: Assert, runs: Runs, relative_width: float) -> Reason:
    """Return the reason and advice for an interval that is unbounded on the side of the limit.

    `relative_width` is the length of its bounded side, divided by the distance from the value to the limit.
    """
    n = len(runs.values)
    if runs.has_unbounded_tail:
        return Reason(limits.UNBOUNDED_TAIL.text)
    if runs.column.get("kind") != "quantile":
        ratio = claim.what == "ratio"
        return _advise_more_reps(
            runs, "the base cannot be told from 0" if ratio else "the interval is open", 4 * n
        )
    burst = min(BURST, max(runs.samples / n, 1))
    needed = TAIL_VALUES * burst / min(runs.column["q"], 1 - runs.column["q"])
    # Getting a finite bound is not enough: the interval must also be narrow enough to exclude the limit.
    narrowing_factor = min(RESERVE * relative_width**2, FACTOR_BLIND)
    if runs.samples < needed:
        why = f"{runs.samples:.0f} values are too few for this quantile"
        return _advise_more_reps(runs, why, n * max(4, narrowing_factor, needed / max(runs.samples, 1)))
    return _advise_more_reps(
        runs, "too few runs have values beyond this quantile", n * max(10, narrowing_factor)
    )
