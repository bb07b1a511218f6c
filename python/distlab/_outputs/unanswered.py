"""Read a latency as it is judged, ranked and compared: a failed request was never answered.

The columns of a result cover only the answers. Here, the share that they leave out counts as infinitely slow,
unless the same call bounds that share. The rule itself is in csrc/engine/frame/omissions.h.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Protocol

import numpy as np

from distlab import _core
from distlab._base import intervals, units
from distlab._base.aliases import Array
from distlab._inputs import dotted
from distlab._outputs import merged, named, omitted

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

# The columns that a call limits, each with whether the limit is a lower one.
Bounds = frozenset[tuple[str, bool]]
NO_BOUNDS: Bounds = frozenset()
ON_SUCCESS: Bounds = frozenset({("success_ratio", True), ("goodput", True)})  # either accepts all losses
IN_COMPARISONS = (
    "In a difference, a failure counts as infinitely slow. If both sides are then infinite, the one with "
    "fewer failures is faster."
)


class Limit(Protocol):
    """A goal or an assert."""

    @property
    def column(self) -> str: ...
    @property
    def sign(self) -> str: ...


def find_bounds(limits: Iterable[Limit], costs: Iterable[str] = ()) -> Bounds:
    """Return the bounds of goals or asserts. A column in `costs` is traded off, which is like bounding it."""
    pairs = [(limit.column, ">" in limit.sign) for limit in limits]
    pairs += [(name, is_lower) for name in costs for is_lower in (True, False)]
    return frozenset((_shorten(name), is_lower) for name, is_lower in pairs)


def _shorten(name: str) -> str:
    return name.replace(".model.", ".")


def list_unbounded(model: Model, column: str, bounds: Bounds) -> list[str]:
    """Return the columns of the failures that count as infinitely slow in a column; none in most columns."""
    rule = omitted.left_out(model, column)
    if rule is None or bounds & ON_SUCCESS:
        return []
    # The time until a failure, such as a deadlock, leaves out the runs that went well.
    if rule.good and rule.columns[0] in (model._about.failures or "").split():
        return []
    return [name for name in rule.columns if (_shorten(name), rule.good) not in bounds]


def failed_shares(sweep: Sweep, column: str, bounds: Bounds) -> Array | None:
    """Return the infinitely slow share of each run, in the shape (points, reps); None if nothing is."""
    rule = omitted.left_out(sweep.model, column)
    unbounded = list_unbounded(sweep.model, column, bounds)
    if (
        rule is None
        or not unbounded
        or {sweep.model.column(column).name, *rule.columns} & {*sweep.unrecorded}
    ):
        return None
    shares = rule.share([merged.singles(sweep, name) for name in unbounded])
    if accepted := [merged.singles(sweep, name) for name in rule.columns if name not in unbounded]:
        shares = shares / np.maximum(1 - rule.share(accepted), omitted.ROUNDING)
    return np.minimum(shares, 1).reshape(sweep.points, -1) if (shares > omitted.ROUNDING).any() else None


def _merge(sweep: Sweep, name: str, confidence: float, failed: Array) -> tuple[Array, Array, Array]:
    """Return the points that the failures change, the STATS of all points, and the influence of each run."""
    if dotted.is_dotted(name):
        part, key = named.of_sweep(sweep, name)
    else:
        runs, _ = sweep._groups()
        metrics = sweep.data.metrics.reshape(-1)[runs]
        part, key = (
            named.Part(sweep.model, None, metrics, sweep.data.buckets, runs, (sweep.points, sweep.reps)),
            name,
        )
    stats, influence = part.merged_with_failures(key, confidence, merged.variation(sweep, name), failed)
    is_shifted = (failed > omitted.ROUNDING).any(axis=1) & (sweep.model.column(name).kind == "quantile")
    return np.isinf(stats[:, 0]) & (failed > omitted.ROUNDING).any(axis=1) | is_shifted, stats, influence


def stats(
    sweep: Sweep, column: str, bounds: Bounds, confidence: float | None = None, *, per_run: bool = False
) -> dict[str, Array]:
    """Return what ``Sweep.stats`` does, with the failures counted."""
    result: dict[str, Array] = sweep.stats(column, confidence, per_run=per_run)
    failed = failed_shares(sweep, column, bounds)
    if failed is None:
        return result
    is_changed, counted, _ = _merge(
        sweep, sweep.model.column(column).name, confidence or sweep.confidence, failed
    )
    return {
        key: np.where(is_changed, counted[:, k], np.ravel(result[key])).reshape(sweep.shape)
        for k, key in enumerate(merged.STATS)
    }


def values(sweep: Sweep, column: str, bounds: Bounds) -> Array:
    """Return the value at each point, with the failures counted. It stays NaN where nothing is answered."""
    answered = np.ravel(sweep.mean(column))
    if failed_shares(sweep, column, bounds) is None:
        return answered
    return np.where(np.isnan(answered), np.nan, stats(sweep, column, bounds)["mean"].reshape(-1))


def sides(sweep: Sweep, column: str, bounds: Bounds, confidence: float) -> Array:
    """Return what `merged.sides` does, with the failures counted, and then the failed share of each run.

    The shape is (*shape, 4 + 2 * reps).
    """
    name = sweep.model.column(column).name
    cache = sweep._cache.setdefault("with failures", {})
    if (name, bounds, confidence) not in cache:
        packed = merged.sides(sweep, name, confidence).reshape(sweep.points, -1)
        failed = failed_shares(sweep, name, bounds)
        if failed is None:
            failed = np.zeros((sweep.points, sweep.reps))
        else:
            is_changed, counted, influence = _merge(sweep, name, confidence, failed)
            packed[is_changed] = np.hstack([counted[:, :1], counted[:, :3], influence])[is_changed]
        cache[name, bounds, confidence] = np.hstack([packed, failed]).reshape(*sweep.shape, -1)
    return np.asarray(cache[name, bounds, confidence])


def contrast(
    what: str,
    a: Array,
    b: Array,
    of_answers: intervals.Interval,
    within: intervals.Range,
    confidence: float,
    paired: bool = True,
) -> intervals.Interval:
    """Return the "difference" or the "ratio" of two rows of `sides`.

    `of_answers` is the same without the failures. Its standard error is 0 if it is exact.
    """
    (side_a, failed_a), (side_b, failed_b) = _unpack(a), _unpack(b)
    if not (np.append(failed_a, failed_b) > omitted.ROUNDING).any() or np.isnan([a[0], b[0]]).any():
        return of_answers
    if math.isinf(side_a.value) or math.isinf(side_b.value):
        both = (side_a.interval, failed_a, side_b.interval, failed_b)
        return intervals.Interval(
            *_core.compare_infinite(what == "ratio", *both, of_answers, paired, confidence)
        )
    is_exact = of_answers.se == 0 and of_answers.low == of_answers.high
    if is_exact and (math.isnan(a[2]) or np.array_equal(a, b, equal_nan=True)):
        return of_answers
    return intervals.between(what, side_a, side_b, within, confidence, paired=paired)


def _unpack(row: Array) -> tuple[intervals.Side, Array]:
    end_of_side = len(row) // 2 + 2
    return intervals.Side.of(row[:end_of_side]), np.ascontiguousarray(row[end_of_side:])


def recount(
    what: str,
    column: str,
    bounds: Bounds,
    of_answers: Sequence[float],
    base: tuple[Sweep, int],
    changed: tuple[Sweep, int],
) -> tuple[float, float, float]:
    """Count the failures in (value, low, high) of an assert, given a sweep and its point for each side.

    `what` is the "value" of the changed side, or its "difference" from or "ratio" to the base.
    """
    sweep, point = changed
    value, low, high = of_answers
    if all(failed_shares(side, column, bounds) is None for side, _ in (base, changed)):
        return value, low, high
    if what == "value":
        counted = stats(sweep, column, bounds)
        judged, least, most = (float(counted[key].flat[point]) for key in merged.STATS[:3])
        is_changed = math.isinf(judged) or sweep.model.column(column).kind == "quantile"
        return (judged, least, most) if is_changed else (value, low, high)
    a, b = (
        sides(side, column, bounds, side.confidence).reshape(side.points, -1)[k]
        for side, k in (base, changed)
    )
    answered = intervals.Interval(value, low, high, 0 if low == high else math.nan, sweep.reps)
    return contrast(what, a, b, answered, sweep.model._range(column), sweep.confidence)[:3]


def sentence(model: Model, column: str, share: float | Array | None, counts_failures: bool) -> str:
    """Return a sentence on the failed requests and what a study's latency makes of them; "" if none fails."""
    if not counts_failures:
        return omitted.sentence(model, column, share)
    start = omitted.phrase(model, column, share)
    return start and f"{start[0].upper()}{start[1:]}; {column} counts them as infinitely slow."


def explain_missing_bound(model: Model, column: str) -> str:
    """Return why a goal on a mean or a maximum needs a bound on the failures; "" for a quantile."""
    if units.base_and_part(model.column(column))[1].startswith("p"):
        return ""
    return (
        f"a single failed request makes {column} infinite, so a goal on it needs a bound on the failures: "
        f"{advise(model, column)}"
    )


def advise(model: Model, column: str) -> str:
    """Return how to judge a latency without its failures."""
    return f'to accept losses, also require something like "{omitted.example_goal(model, column)}"'
