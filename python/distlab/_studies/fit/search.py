"""The search for the best point, and for all others that the measurements do not reject.

Real settings are *free*: least squares moves them. Integers and choices are *held* at one level after the
other, each with its own least squares. So is a real setting about which the data say little, because a
straight line through the estimate cannot tell how far its plausible values reach.
"""

from __future__ import annotations

import functools
import itertools
import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import need
from distlab._studies.fit import jumps
from distlab._studies.fit.local import ROBUST, Local, descend, polish
from distlab._studies.fit.noise import Errors, Noise, basis, whitening
from distlab._studies.fit.problem import Problem
from distlab._studies.space.runner import EXTRA

STARTS = 3
LEVELS_MAX = 64  # that one walk examines
LARGE = 200  # from here on, an integer is treated as a real number
GRID = 64  # steps from one end of a held real setting to the other
APART = 2  # half-widths of the interval from which another minimum is not the same one
WEAK = (0.25, 1.0)  # two standard errors, relative, from which the first and any further real setting is held
Level = tuple[int, ...]


def information(local: Local, noise: Noise, errors: Errors) -> tuple[Array, Array]:
    """(A, b) such that |A d - b|^2 is the misfit after a step d of the free coordinates, in variances."""
    taken = basis(noise.weights @ local.slopes).T @ noise.weights
    if not len(taken):
        return np.zeros((0, local.slopes.shape[1])), np.zeros(0)
    taken = whitening(taken @ errors.covariance @ taken.T) @ taken
    return taken @ local.slopes, taken @ np.nan_to_num(noise.problem.measured - local.mean)


class Walk:
    """The levels of the held factors that have been examined."""

    def __init__(self, problem: Problem, first: Local, fit: Callable[[Array], Local]) -> None:
        """fit: the result of a level, from a start."""
        self.problem, self.free, self._fit = problem, first.free, fit
        axes = problem.axes
        self.held: list[int] = np.flatnonzero(~self.free).tolist()
        self.real = ~axes.whole | ((first.point >= LARGE) & axes.log)
        self.low = np.where(self.real, 0, axes.low).astype(np.int64)
        self.high = np.where(self.real, GRID, axes.high).astype(np.int64)
        self.found = {self.level(first.point): first}
        self.complete = True

    def level(self, point: Array) -> Level:
        """The level of a point, with 0 for each free factor."""
        numbers = np.where(self.real, np.round(GRID * self.problem.axes.of(point)), point)
        return tuple(np.where(self.free, 0, numbers).astype(np.int64).tolist())

    def numbers(self, level: Level) -> Array:
        """The numbers of the held factors at a level."""
        return np.where(self.real, self.problem.axes.points(np.minimum(np.array(level) / GRID, 1)), level)

    def _start(self, level: Level, parent: Level, cost: Callable[[Array], float]) -> Array:
        """The parent's point at another level; a free factor may make up for the change."""
        axes, old = self.problem.axes, self.found[parent].point
        point = np.where(np.array(level) == parent, old, self.numbers(level))
        change = float(np.abs((axes.of(point) - axes.of(old)) * axes.width * axes.log).max())
        if not self.free.any() or change < 0.1:
            return point
        steps = np.diag((change / axes.width * axes.log)[self.free])
        steps = np.vstack([np.zeros(len(steps)), steps, -steps])
        tried = axes.moved(point, self.free, np.clip(axes.of(point)[self.free] + steps, 0, 1))
        return np.asarray(tried[np.argmin([cost(mean) for mean in self.problem.means(tried, 1)])])

    def go(self, cost: Callable[[Array], float], plausible: Callable[[Local, Local], bool]) -> Local:
        """Examine levels until the best one and the ends of the plausible ones are known; return the best."""
        while True:
            best = min(self.found, key=lambda level: cost(self.found[level].mean))
            good = {level for level, one in self.found.items() if plausible(one, self.found[best])} | {best}
            new = {level: parent for level, parent in self._next(best, good) if level not in self.found}
            self.complete = not new
            if not new or len(self.found) >= LEVELS_MAX:
                return self.found[best]
            for level, parent in itertools.islice(new.items(), LEVELS_MAX - len(self.found)):
                self.found[level] = self._fit(self._start(level, parent, cost))

    def _next(self, best: Level, good: set[Level]) -> Iterator[tuple[Level, Level]]:
        """Levels worth a look, each with the level to start from."""
        factors = self.problem.space.factors
        counts = [k for k in self.held if not self.real[k] and not factors[k].choices]
        for k in self.held:
            if not factors[k].ordered:
                yield from ((_with(best, k, value), best) for value in range(self.high[k] + 1))
                continue
            for sign in (-1, 1):
                outermost = max(sorted(good), key=lambda level: (sign * level[k], level == best))
                for parent in (outermost,) if self.real[k] else (best, outermost):
                    level = _with(parent, k, self._beyond(parent, k, sign, good))
                    yield level, parent
                    for j in (j for j in counts if k in counts and j != k and level[k] and parent[k]):
                        for ratio in (level[k] / parent[k], parent[k] / level[k]):
                            value = int(np.clip(round(parent[j] * ratio), self.low[j], self.high[j]))
                            yield _with(level, j, value), parent

    def line(self, level: Level, k: int, sign: int) -> list[Level]:
        """The examined levels that differ from one only in factor k and lie on one side, nearest first."""
        same = (one for one in self.found if _with(one, k, level[k]) == level)
        return sorted((one for one in same if sign * (one[k] - level[k]) > 0), key=lambda one: sign * one[k])

    def _beyond(self, level: Level, k: int, sign: int, good: set[Level]) -> int:
        """The next value on one side: halfway to an examined one, or twice as far as the last stride."""
        ahead, behind = self.line(level, k, sign), self.line(level, k, -sign)
        if ahead:
            gap = abs(ahead[0][k] - level[k])
            return level[k] + (0 if ahead[0] in good and gap > 4 else sign * (gap // 2))
        stride = 2 * abs(behind[0][k] - level[k]) if behind and behind[0] in good else 1
        stride = max(stride, GRID // 4) if self.real[k] else stride
        if behind and behind[0] not in good:
            stride = max(stride, 2 * abs(behind[0][k] - level[k]) if len(behind) > 1 else 0)
        return int(np.clip(level[k] + sign * stride, self.low[k], self.high[k]))


def _with(level: Level, k: int, value: int) -> Level:
    return (*level[:k], int(value), *level[k + 1 :])


@dataclass
class Search:
    """A best point with its errors, and the walk around it."""

    problem: Problem
    noise: Noise
    best: Local
    errors: Errors
    offset: Array  # of the mean of all repetitions from that of the search
    walk: Walk | None = None
    rivals: list[Local] = field(default_factory=list)  # plausible minima that the walk has not found
    scan: jumps.Scan | None = None  # of a series without noise that does not follow its slopes

    @property
    def radius(self) -> float:
        """The half-width of an interval in standard errors."""
        return self.errors.radius(self.problem.runner.confidence)

    def cost(self, mean: Array) -> float:
        """The weighted sum of squares; values that the best point lacks too are left out."""
        misses = np.where(np.isnan(mean) & np.isnan(self.best.mean), 0, self.problem.misses(mean))
        return float(np.square(self.noise.weights @ misses).sum())

    def excess(self, local: Local, best: Local) -> float:
        """How much worse a point is than the best, in variances, beyond the noise of the simulation."""
        weights, worse = self.noise.weights, self.cost(local.mean) - self.cost(best.mean)
        towards = weights @ (self.problem.misses(local.mean) - self.problem.misses(best.mean))
        if worse <= 0 or not towards.any():
            return 0.0
        if local.deviations is not None and best.deviations is not None and len(best.deviations) > 2:
            misses = weights @ np.nan_to_num(self.problem.measured - best.mean)
            each = 2 * (local.deviations - best.deviations) @ weights.T @ misses
            worse = max(0.0, worse - float(each.std(ddof=1)) / math.sqrt(len(each)))
        towards = weights.T @ towards / np.linalg.norm(towards)
        return worse / float(towards @ self.errors.covariance @ towards)

    def fit(self, start: Array, free: Array) -> Local:
        """The best point near a start, polished unless it is clearly worse than the best so far."""
        problem, size = self.problem, self.errors.size
        local = descend(problem, start, free, self.noise.weights, self.offset)
        rough = 0 if problem.exact else 6 * len(local.mean) / problem.search_reps
        if self.cost(local.mean) > self.cost(self.best.mean) + 4 * (self.radius * size) ** 2 + rough:
            return local
        return polish(problem, local, self.noise.weights, size)

    def plausible(self, local: Local, best: Local) -> bool:
        """Whether the measurements do not reject a point."""
        return local.deviations is not None and self.excess(local, best) <= self.radius**2

    def explore(self, free: Array) -> Local:
        """Walk over the levels of all factors but these, and return the best."""
        first = self.best
        if (free != first.free).any():
            local = Local(first.point, free, first.mean, first.slopes[:, free[first.free]])
            first = polish(self.problem, local, self.noise.weights, self.errors.size)
        self.walk = Walk(self.problem, first, lambda start: self.fit(start, free))
        found = self.walk.go(self.cost, self.plausible)
        if found.deviations is None:
            found = polish(self.problem, found, self.noise.weights, self.errors.size)
            self.walk.found[self.walk.level(found.point)] = found
        return found

    def examined(self) -> list[Local]:
        """The best point of each level, and the rivals."""
        assert self.walk is not None
        return [*self.walk.found.values(), *self.rivals]

    def look_at(self, points: list[Array], best: Local, free: Array) -> None:
        """Add the minima near those of some points that fit about as well as the best, if they are new."""
        problem, axes = self.problem, self.problem.axes
        assert self.walk is not None
        margin = self.walk.real[~best.free] / GRID  # an interval reaches to the next level of the grid

        def is_new(point: Array) -> bool:
            known = [one for one in self.examined() if self.plausible(one, best)]
            held = axes.of(np.array([one.point for one in known or [best]]))[:, ~best.free]
            at = axes.of(point)[~best.free]
            if ((at < held.min(axis=0) - margin) | (at > held.max(axis=0) + margin)).any():
                return True
            if np.ptp(held, axis=0).any():  # among the plausible levels, not all of which were examined
                return False
            steps = [(axes.of(point) - axes.of(one.point))[best.free] for one in known or [best]]
            matrix = information(best, self.noise, self.errors)[0]
            return all(
                np.linalg.norm(matrix @ step) > APART * self.radius and np.abs(step).max() > 0.02
                for step in steps
            )

        means = problem.means(np.array([best.point, *points]))
        limit = 2 * _rough_cost(problem, means[0]) + 0.005 * len(means[0])  # twice as bad, and 5 % off
        for point, mean in zip(points, means[1:], strict=True):
            if _rough_cost(problem, mean) < limit and is_new(point):
                found = self.fit(point, free)
                if self.plausible(found, best) and is_new(found.point):
                    self.rivals.append(found)

    def lowest(self, best: Local) -> Local:
        """The better of a point and the best of the scan."""
        return min([best, *(self.scan.tried if self.scan else ())], key=lambda one: self.cost(one.mean))

    def look_without_slopes(self, best: Local, free: Array) -> None:
        """Scan these factors if the model's series has no noise and does not follow its slopes."""
        problem = self.problem
        silent = problem.exact or (self.noise.silent and problem.reps >= 3)
        if self.scan is None and silent and problem.in_time and free.any():
            matrix = information(best, self.noise, self.errors)[0] / self.radius
            if not jumps.is_straight(problem, best, matrix, self.noise.weights):
                self.scan = jumps.Scan(problem, best.point, free, self.cost)

    def scattered(self) -> list[Local]:
        """The outermost plausible points of the scan."""
        if self.scan is None:
            return []
        self.scan.widen(functools.partial(self._share, best=self.lowest(self.best)))
        lowest = self.lowest(self.best)
        good = [self.best, *(one for one in self.scan.tried if self._share(one, lowest) <= 1)]
        points = np.array([one.point for one in good])
        return [good[k] for k in np.unique([points.argmin(axis=0), points.argmax(axis=0)]) if k]

    def _share(self, local: Local, best: Local) -> float:
        return self.excess(local, best) / self.radius**2

    def determined(self) -> Array:
        """The free factors without those about which the data say little."""
        axes, free = self.problem.axes, self.best.free.copy()
        matrix = information(self.best, self.noise, self.errors)[0]
        unit = np.where(axes.log, axes.width, 1.5)
        for limit in itertools.chain(WEAK[:1], itertools.repeat(WEAK[1])):
            part = matrix[:, free[self.best.free]] / unit[free]
            gains, directions = np.linalg.svd(np.vstack([part, 1e-3 * np.eye(part.shape[1])]))[1:]
            widths = 2 * np.linalg.norm(directions / gains[:, None], axis=0)
            if not free.any() or widths.max() < limit:
                break
            free[np.flatnonzero(free)[np.flatnonzero(widths >= 0.5 * widths.max())[-1]]] = False
        return free


def _rough_cost(problem: Problem, mean: Array) -> float:
    """The loss of `descend` without weights."""
    return float(np.hypot(ROBUST, problem.misses(mean)).sum() - ROBUST * len(mean))


def _starts(problem: Problem) -> list[Local]:
    """Results of least squares without weights from a Sobol sample, the best first.

    The first start is the best point of the sample. Each further one is a good point far from all results.
    """
    space, axes, cost = problem.space, problem.axes, functools.partial(_rough_cost, problem)
    sampler = need("scipy.stats.qmc", EXTRA, recent=True).Sobol(len(space), rng=problem.runner.rng())
    points = np.unique(space.numbers(sampler.random(2 ** min(3 + len(space), 8))), axis=0)
    means = problem.means(points, 1)
    if np.isnan(means).all():
        names = ", ".join(problem.observations.columns)
        raise ValueError(f"{space.model.name} has no value for {names} anywhere in the ranges of vary")
    good = points[np.argsort([cost(mean) for mean in means], kind="stable")[: max(STARTS, len(points) // 4)]]
    free = ~axes.whole | ((good[0] >= LARGE) & axes.log)
    found, been = [descend(problem, good[0], free)], [good[0]]
    for _ in range(STARTS - 1):
        been.append(found[-1].point)
        apart = np.linalg.norm(axes.of(good)[:, None] - axes.of(np.array(been)), axis=-1).min(axis=1)
        been.append(good[apart.argmax()])
        found.append(descend(problem, been[-1], free))
    found.sort(key=lambda local: cost(local.mean))
    walk = Walk(problem, found[0], lambda start: descend(problem, start, free))
    return [walk.go(cost, lambda *_: False), *found]


def _swapped(problem: Problem, best: Array, free: Array) -> list[Array]:
    """The point with the values of two free factors of one unit exchanged, such as those of two tiers."""
    factors, axes, out = problem.space.factors, problem.axes, []
    for pair in map(list, itertools.combinations(np.flatnonzero(free), 2)):
        point = best.copy()
        point[pair] = point[pair[::-1]]
        alike = len({(factors[k].field.unit, factors[k].field.type) for k in pair}) == 1
        if alike and ((axes.low <= point) & (point <= axes.high)).all():
            out.append(point)
    return out


def _settle(problem: Problem, local: Local) -> Search:
    """Weights from the noise at a point, and the best point of its level with these weights."""
    noise = Noise(problem, local.point)
    for last in (False, True):
        local = descend(problem, local.point, local.free, noise.weights)
        rest = noise.weights @ np.nan_to_num(problem.measured - local.mean)
        size = max(float(np.sqrt(np.mean(rest**2))), 1e-6 if problem.exact else 0.3)
        local = polish(problem, local, noise.weights, size)
        if last or not noise.widen(local):
            break
    offset = np.nan_to_num(local.mean - problem.means(local.point[None])[0])
    return Search(problem, noise, local, noise.assess(local), offset)


def search(problem: Problem) -> Search:
    """The best point and the plausible ones."""
    local, *others = _starts(problem)
    free, scan = local.free, None
    for last in (False, False, True):
        found = _settle(problem, local)
        found.scan = scan
        best = found.explore(found.determined())
        found.look_at([one.point for one in others] + _swapped(problem, best.point, free), best, free)
        best = next((one for one in found.rivals if not found.plausible(best, one)), best)
        found.look_without_slopes(best, free)
        scan, lowest = found.scan, found.lowest(best)
        if not last and found.excess(best, lowest) > 1:
            best = lowest
        elif last or found.excess(found.best, best) <= found.radius**2:
            found.best = best
            break
        slopes = np.zeros((len(best.mean), int(free.sum())))  # the errors were those of a rejected point
        local = Local(best.point, free, best.mean, slopes)
    return found
