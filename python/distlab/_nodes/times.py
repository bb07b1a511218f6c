"""The times that a node gives for timers, work and waits: numbers, text, pairs and distributions."""

from __future__ import annotations

from functools import lru_cache

from distlab import _core
from distlab._base.checks import real, short
from distlab._inputs.distribution import Distribution, distribution
from distlab._nodes.node_random import Random, SearchedRandom

TIME_MAX = 1e7  # s
TEXTS_MAX = 256  # whose meaning is kept

Time = float | str | Distribution
TimeOrRange = Time | tuple[float | str, float | str]


def draw_range(time: object, random: Random, what: str = "the time of a timer") -> tuple[float, float]:
    """Return the least and the most seconds of a wait. They differ only if `time` is a pair.

    The arguments are those of `draw_seconds`.
    """
    if type(time) is float and 0 <= time <= TIME_MAX:
        return time, time
    if not isinstance(time, (tuple, list)) or len(time) != 2:
        seconds = draw_seconds(time, random, what)
        return seconds, seconds
    least, most = (_parse(end) if isinstance(end, str) else end for end in time)
    if isinstance(least, Distribution) or isinstance(most, Distribution):
        raise TypeError(f"{what} must be a pair of times or one distribution, not {short(time)}")
    least = _check_seconds(least, what)
    most = _check_seconds(most, what)
    if most < least:
        raise ValueError(f"{what} must be (least, most), not {short(time)}")
    return least, most


def draw_seconds(time: object, random: Random, what: str) -> float:
    """Return a time in s. A distribution, or its text, is drawn from the node's `random`.

    As for the parameter `delay`, a distribution must not reach below 0, and its mean must be within the
    limit. A single draw above the limit counts as the limit. `what` names the time in errors.
    """
    parsed = _parse(time) if isinstance(time, str) else time
    if not isinstance(parsed, Distribution):
        return _check_seconds(parsed, what)
    seconds = _draw(parsed, random, what)
    _keep_meaning(time, parsed._prepare_times(what, TIME_MAX))
    return min(TIME_MAX, seconds)


def _draw(times: Distribution, random: Random, what: str) -> float:
    """Draw a time. In a simulation that takes exactly one number from the node's stream."""
    sampler = times._prepare_times(what, TIME_MAX)
    if type(random) is not SearchedRandom:
        return _core.sampler_draw(sampler, random._host.random())
    if getattr(random._host, "timed", True):
        return random.draw_one(times)  # a low, a middle or a high value
    return times.mean  # no node reads its clock, so all values would lead to the same states


@lru_cache(maxsize=TEXTS_MAX)
def _parse(text: str) -> float | Distribution:
    if "(" in text:
        return distribution(text, "s")
    seconds = _core.quantity(text, "s")
    _keep_meaning(text, seconds)
    return seconds


def _keep_meaning(time: object, meaning: object) -> None:
    """If a time is text, let csrc/binding/node_times.c use its seconds or its sampler from now on."""
    if type(time) is str:
        if len(_core.TIMES) >= TEXTS_MAX:
            _core.TIMES.clear()
            _parse.cache_clear()
        _core.TIMES[time] = meaning


def _check_seconds(time: object, what: str) -> float:
    if type(time) is float and 0 <= time <= TIME_MAX:
        return time
    return real(what, time, 0, TIME_MAX)
