"""Distributions by name: ``dl.exponential("10ms")`` is the text "exponential(mean=10ms)"."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np

from distlab import _core
from distlab._base.checks import naming, short
from distlab._inputs.distribution import (
    _MIXTURE,
    Distribution,
    _make,
    as_numbers,
    check_unit,
    distribution,
    shifted,
)
from distlab._inputs.mistakes.wrong_arguments import lists_arguments

PARTS_MAX = 64


@lists_arguments()
def constant(value: float | str, *, unit: str | None = None) -> Distribution:
    """The constant distribution: every draw is value."""
    return _make("constant", {"value": value}, unit=unit)


@lists_arguments()
def uniform(
    low: float | str, high: float | str, *, shift: float | str = 0, unit: str | None = None
) -> Distribution:
    """The uniform distribution from low to high. ``shift`` is added to every draw."""
    return _make("uniform", {"low": low, "high": high}, shift, unit)


@lists_arguments()
def exponential(mean: float | str, *, shift: float | str = 0, unit: str | None = None) -> Distribution:
    """The exponential distribution with this mean (scv 1). ``shift`` is added to every draw."""
    return _make("exponential", {"mean": mean}, shift, unit)


@lists_arguments()
def hyperexponential(
    mean: float | str | None = None,
    scv: float | str | None = None,
    *,
    p: float | str | None = None,
    mean1: float | str | None = None,
    mean2: float | str | None = None,
    shift: float | str = 0,
    unit: str | None = None,
) -> Distribution:
    """A mixture of two exponential distributions. ``shift`` is added to every draw.

    Give ``mean`` and ``scv`` >= 1 (then both parts contribute equally to the mean), or the probability ``p``
    of the first part and the means ``mean1`` and ``mean2``.
    """
    given = {"mean": mean, "scv": scv, "p": p, "mean1": mean1, "mean2": mean2}
    return _make("hyperexponential", given, shift, unit)


@lists_arguments()
def gamma(
    mean: float | str | None = None,
    scv: float | str | None = None,
    *,
    shape: float | str | None = None,
    scale: float | str | None = None,
    shift: float | str = 0,
    unit: str | None = None,
) -> Distribution:
    """The gamma distribution, by mean and scv or by shape and scale. ``shift`` is added to every draw."""
    return _make("gamma", {"mean": mean, "scv": scv, "shape": shape, "scale": scale}, shift, unit)


@lists_arguments()
def erlang(k: int, mean: float | str, *, shift: float | str = 0, unit: str | None = None) -> Distribution:
    """The Erlang distribution: a sum of k exponential times with this total mean (scv 1/k).

    ``shift`` is added to every draw.
    """
    return _make("erlang", {"k": k, "mean": mean}, shift, unit)


@lists_arguments()
def normal(
    mean: float | str,
    sd: float | str,
    low: float | str = 0,
    high: float | str | None = None,
    *,
    shift: float | str = 0,
    unit: str | None = None,
) -> Distribution:
    """The normal distribution truncated to the range from low to high, by default to non-negative values.

    ``mean`` and ``sd`` are those before truncation. ``shift`` is added to every draw.
    """
    return _make("normal", {"mean": mean, "sd": sd, "low": low, "high": high}, shift, unit)


@lists_arguments()
def lognormal(
    median: float | str | None = None,
    sigma: float | str | None = None,
    *,
    p99: float | str | None = None,
    mean: float | str | None = None,
    scv: float | str | None = None,
    shift: float | str = 0,
    unit: str | None = None,
) -> Distribution:
    """The lognormal distribution, given by median and sigma, by median and p99, or by mean and scv.

    ``shift`` is added to every draw.
    """
    given = {"median": median, "sigma": sigma, "p99": p99, "mean": mean, "scv": scv}
    return _make("lognormal", given, shift, unit)


@lists_arguments()
def weibull(
    shape: float | str,
    scale: float | str | None = None,
    *,
    mean: float | str | None = None,
    shift: float | str = 0,
    unit: str | None = None,
) -> Distribution:
    """The Weibull distribution, given by shape and scale, or by shape and mean.

    With shape < 1 its tail is heavier than exponential. ``shift`` is added to every draw.
    """
    return _make("weibull", {"shape": shape, "scale": scale, "mean": mean}, shift, unit)


@lists_arguments()
def pareto(
    alpha: float | str,
    low: float | str,
    high: float | str | None = None,
    *,
    shift: float | str = 0,
    unit: str | None = None,
) -> Distribution:
    """The Pareto distribution (a power law) from low upwards, bounded by high if that is given.

    Without ``high`` the mean is infinite for alpha <= 1. ``shift`` is added to every draw.
    """
    return _make("pareto", {"alpha": alpha, "low": low, "high": high}, shift, unit)


@lists_arguments()
def bimodal(
    fast: float | str, slow: float | str, p: float | str, *, shift: float | str = 0, unit: str | None = None
) -> Distribution:
    """The value slow with probability p, otherwise the value fast. ``shift`` is added to every draw."""
    return _make("bimodal", {"fast": fast, "slow": slow, "p": p}, shift, unit)


@lists_arguments()
def mixture(*parts: Sequence[Any], shift: float | str = 0, unit: str | None = None) -> Distribution:
    """A mixture of distributions, such as ``dl.mixture((0.9, "exponential(5ms)"), (0.1, dl.empirical(a)))``.

    Parameters
    ----------
    *parts : tuple (weight, distribution)
        Each draw comes from one part, chosen with a probability proportional to its weight. A part cannot be
        a mixture itself.
    shift : number or text such as "1ms"
        Added to every draw.
    unit : str, optional
        SI unit of the draws, as in :func:`distribution`.
    """
    if not 1 <= len(parts) <= PARTS_MAX:
        raise ValueError(f"mixture takes 1 to {PARTS_MAX} pairs (weight, distribution), not {len(parts)}")
    rows, tables, texts, units = np.zeros(len(parts), _core.PART_DTYPE), [], [], {check_unit(unit)}
    for row, pair in zip(rows, parts, strict=True):
        if not isinstance(pair, (tuple, list)) or len(pair) != 2:
            raise TypeError(f"mixture takes pairs (weight, distribution), not {short(pair)}")
        weight = as_numbers("weight", pair[0])
        if weight.ndim or not 0 < weight < np.inf:
            raise ValueError(f"mixture: weight must be a positive number, not {short(pair[0])}")
        with naming("mixture"):
            part = distribution(pair[1], unit)
        if part.parts is not None:
            raise ValueError("mixture: a part must not be a mixture itself")
        row["weight"], row["distribution"] = weight, part.record
        if part.samples is not None:
            tables.append(part._pool[0])
            row["distribution"]["table"] = len(tables)
        texts.append(f"{float(weight)!r}: {part.text}")
        units.add(part.unit)
    units.discard(None)
    if len(units) > 1:
        raise ValueError(
            f"mixture: all parts must have the same unit, not {', '.join(sorted(map(str, units)))}"
        )
    record = np.zeros((), _core.DISTRIBUTION_DTYPE)
    record["kind"], record["count"] = _MIXTURE, len(rows)
    made = Distribution(
        record, (rows, *tables), f"mixture({', '.join(texts)})", units.pop() if units else None
    )
    _core.distribution_moments(made.record, made._pool)  # the core's own rules on parts
    return made if isinstance(shift, (int, float)) and shift == 0 else shifted(made, shift)
