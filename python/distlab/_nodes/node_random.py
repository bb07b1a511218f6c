"""``self.random`` of a node: the methods of random.Random, in a simulation and in an exhaustive search."""

from __future__ import annotations

import functools
import random
from bisect import bisect_right
from collections.abc import Callable, Iterable, MutableSequence, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, Any, TypeVar

import numpy as np

from distlab import _core
from distlab._base.checks import plural
from distlab._base.random_of_run import RandomOfRun

if TYPE_CHECKING:
    from distlab._base.aliases import FloatArray
    from distlab._base.draws import Drawable
    from distlab._nodes.protocols import NodeHost

T = TypeVar("T")
SPREAD = 101  # a search tries the lowest, the median and the highest of this many draws of a distribution


class Random(RandomOfRun):
    """Random numbers from the stream of the node, which follows from the seed of the run.

    All nodes of a run share one object, so it must keep nothing between calls. The methods that choose
    among values ask the host for one choice at a time, which lets a search try each of them.
    """

    CHUNK_BITS = 32
    HOST_BITS = 64  # the size of the largest count that a simulation's host takes

    def __init__(self, host: NodeHost) -> None:
        self._host = host

    def _draw_bits(self) -> int:
        return self._host.below(2**self.CHUNK_BITS)

    def random(self) -> float:
        """A number from 0 to below 1."""
        return self._host.random()

    def _choose_below(self, count: int) -> int:
        """An integer from 0 to below count, which may be too large for the host."""
        if count < 2**self.HOST_BITS:
            return self._host.below(count)
        return self._draw_by_rejection(count, (count - 1).bit_length())

    def randrange(self, start: int, stop: int | None = None, step: int = 1) -> int:
        """An integer of ``range(start, stop, step)``, or of ``range(start)``."""
        if stop is None and step == 1 and type(start) is int and start > 0:
            return self._choose_below(start)
        if stop is None and step != 1:
            raise TypeError("randrange() needs a stop if it has a step")
        values = range(start) if stop is None else range(start, stop, step)
        return values[self._choose_below(max(0, -((values.start - values.stop) // values.step)))]

    def randint(self, a: int, b: int) -> int:
        """An integer from a to b, both included."""
        return self.randrange(a, b + 1)

    def choice(self, seq: Iterable[T]) -> T:  # type: ignore[override]
        """One of the values. A set is sorted first."""
        values = _list_in_fixed_order(seq)
        return values[self.randrange(len(values))]

    def choices(  # type: ignore[override]
        self,
        population: Iterable[T],
        weights: Sequence[float] | None = None,
        *,
        cum_weights: Sequence[float] | None = None,
        k: int = 1,
    ) -> list[T]:
        """k of the values, each drawn from all of them. A set is sorted first."""
        return super().choices(_list_in_fixed_order(population), weights, cum_weights=cum_weights, k=k)

    def shuffle(self, x: MutableSequence[T]) -> None:
        """Put a list in random order."""
        for k in range(len(x) - 1, 0, -1):
            j = self.randrange(k + 1)
            x[k], x[j] = x[j], x[k]

    def sample(self, population: Iterable[T], k: int, *, counts: Iterable[int] | None = None) -> list[T]:
        """k of the values, none of them twice. A set is sorted first. `counts` repeats each value."""
        pool = _list_in_fixed_order(population)
        if counts is not None:
            pool = [value for value, count in zip(pool, counts, strict=True) for _ in range(count)]
        size = len(pool)
        if not 0 <= k <= size:
            raise ValueError(f"cannot take a sample of {k} from {plural(size, 'value')}")
        # Each draw is a rank among the values that are left. Nothing is copied, so a few of many are cheap.
        sample = []
        taken: list[int] = []  # places in the pool, in ascending order
        for count in range(k):
            rank = self.randrange(size - count)
            skipped = bisect_right(range(count), rank, key=lambda index: taken[index] - index)
            taken.insert(skipped, rank + skipped)
            sample.append(pool[rank + skipped])
        return sample

    def gauss(self, mu: float = 0.0, sigma: float = 1.0) -> float:
        """A normal variate. Python's method would keep a second one, which the next node would get."""
        return self.normalvariate(mu, sigma)


def _list_in_fixed_order(values: Iterable[T]) -> Sequence[T]:
    """Return a sequence as it is, a set in sorted order, and anything else as a list."""
    if isinstance(values, Sequence):
        return values
    return sorted(values, key=_core.plain_encode) if isinstance(values, (set, frozenset)) else list(values)


@functools.lru_cache(maxsize=256)
def _list_spread(method: str, *args: float, **named: float) -> list[float]:
    """Return SPREAD sorted draws of a method of random.Random, the same at each call."""
    draw = getattr(random.Random(0), method)
    return sorted(draw(*args, **named) for _ in range(SPREAD))


def _make_searched(method: str) -> Callable[..., Any]:
    @functools.wraps(getattr(random.Random, method))
    def draw(self: SearchedRandom, *args: float, **named: float) -> float:
        return self._pick(_list_spread(method, *args, **named))

    return draw


class SearchedRandom(Random):
    """The random numbers of an exhaustive search, whose `random()` is 0, 0.5 or almost 1.

    Python's formulas would turn those into absurd values, or reject them for ever. So a distribution gives
    a low, a middle and a high value instead. This is also the `draws.Source` of the search.
    """

    betavariate = _make_searched("betavariate")
    expovariate = _make_searched("expovariate")
    gammavariate = _make_searched("gammavariate")
    lognormvariate = _make_searched("lognormvariate")
    normalvariate = _make_searched("normalvariate")
    paretovariate = _make_searched("paretovariate")
    vonmisesvariate = _make_searched("vonmisesvariate")
    weibullvariate = _make_searched("weibullvariate")
    if hasattr(random.Random, "binomialvariate"):  # since Python 3.12
        binomialvariate = _make_searched("binomialvariate")

    def _choose_below(self, count: int) -> int:
        """The host of a search takes any count, and tries the lowest, the middle and the highest of many."""
        return self._host.below(count)

    def _pick(self, ascending: Sequence[float]) -> float:
        return ascending[int(self.random() * len(ascending))]

    def choices(  # type: ignore[override]
        self,
        population: Iterable[T],
        weights: Sequence[float] | None = None,
        *,
        cum_weights: Sequence[float] | None = None,
        k: int = 1,
    ) -> list[T]:
        """k of the values. A search tries all whose weight is not 0."""
        values = _list_in_fixed_order(population)
        random.Random(0).choices(values, weights, cum_weights=cum_weights, k=k)  # checks the arguments
        if cum_weights is not None:
            weights = [total - before for before, total in pairwise([0, *cum_weights])]
        if weights is not None:
            values = [value for value, weight in zip(values, weights, strict=True) if weight > 0]
        return [self.choice(values) for _ in range(k)]

    def draw_one(self, distribution: Drawable) -> float:
        """A low, a middle or a high value of one of distlab's distributions."""
        return float(self.draw_many(distribution, 1)[0])

    def draw_many(self, distribution: Drawable, n: int) -> FloatArray:
        """n such values."""
        ascending = sorted(distribution._draw(SPREAD, 0).tolist())
        return np.array([self._pick(ascending) for _ in range(n)])
