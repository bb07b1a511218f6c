"""Models whose shares of the variance are known: the Ishigami function, and M/M/c over narrow ranges."""

import ctypes
import functools
import math
import tempfile
from pathlib import Path

import distlab as dl
import probe

INPUTS = ["x1", "x2", "x3"]


@functools.cache
def _library():
    with tempfile.TemporaryDirectory(prefix="distlab-probe-") as folder:
        probe.compile_model(Path(folder, "ishigami.so"), ["probe_ishigami.c"])
        return ctypes.CDLL(str(Path(folder, "ishigami.so")))


@functools.cache
def ishigami():
    """lab.ishigami, compiled and registered."""
    return dl.register(ctypes.addressof(ctypes.c_char.in_dll(_library(), "probe_ishigami")))


def ishigami_shares(noise=0.0, a=7, b=0.1):
    """{(kind, setting): share}, from the moments of the function's terms; `noise` is a standard deviation."""
    first, second, both = (1 + b * math.pi**4 / 5) ** 2 / 2, a**2 / 8, b**2 * math.pi**8 * (1 / 18 - 1 / 50)
    parts = {("noise", None): noise**2, ("pair", ("x1", "x3")): both}
    for name, main, shared in zip(INPUTS, (first, second, 0), (both, 0, both), strict=True):
        parts |= {("main", name): main, ("interaction", name): shared, ("total", name): main + shared}
    return {key: part / (first + second + both + noise**2) for key, part in parts.items()}


def estimate(result, kind, name):
    """What a result has for a key of `ishigami_shares`."""
    if kind == "pair":
        return next(one for pair, one in result.pairs.items() if set(pair) == set(name))
    return result.noise if kind == "noise" else getattr(result[name], kind)


def mmc_wait(arrival_rate, service_time, servers):
    """The mean wait of M/M/c, by Erlang's C formula."""
    load = arrival_rate * service_time
    waiting = load**servers / math.factorial(servers) / (1 - load / servers)
    probability = waiting / (waiting + sum(load**k / math.factorial(k) for k in range(servers)))
    return probability * service_time / (servers - load)


def linear_variances(function, ranges):
    """For each argument, its squared derivative in the middle of the ranges times its uniform variance."""
    middle = [(low + high) / 2 for low, high in ranges]
    found = []
    for k, (low, high) in enumerate(ranges):
        step = 1e-6 * middle[k]
        less, more = (function(*middle[:k], middle[k] + side * step, *middle[k + 1 :]) for side in (-1, 1))
        found.append(((more - less) / (2 * step) * (high - low)) ** 2 / 12)
    return found
