"""Histograms from published percentiles: "p50 is 12 ms, p99 is 80 ms", and the reports of load generators.

Between two percentiles the values are assumed to be uniformly distributed, as inside a bucket; below the
lowest one they start at the minimum, or at 0 where it is not told. Values above the highest percentile are in
an open bucket, unless the maximum is told.

The reports of wrk, wrk2 and vegeta (`report`, `report -type=json`, `report -type='hist[...]'`) give each time
with its unit, such as 1.13ms.
"""

from __future__ import annotations

import json
import math
import re
from collections.abc import Mapping
from typing import Any

import numpy as np

from distlab import _core
from distlab._base.checks import short
from distlab._readers.durations import TIME, seconds
from distlab._samples.measured import Bins, unit_of

ENDS = {"min": 0.0, "max": 100.0}
UNKNOWN = 1000.0  # stands for the number of values where it is not told
SPECTRUM = re.compile(rf"(\d+(?:\.\d+)?)%\s+({TIME})")
LATENCY = re.compile(rf"Latency\s+({TIME})\s+{TIME}\s+({TIME})\s")
REQUESTS = re.compile(r"(\d+) requests in |Requests\s+\[total[^\]]*\]\s+(\d+)")
LATENCIES = re.compile(r"Latencies\s+\[([^\]]+)\]\s+(.+)")
BUCKET = re.compile(rf"\[(0|{TIME}),\s+(\+Inf|{TIME})\]\s+(\d+)\s+[\d.]+%")


def bins(
    known: Mapping[float, float], count: float, mean: float, unit: str | None, about: dict[str, Any]
) -> tuple[Bins, dict[str, Any]]:
    """(Bins, about) of values by percentile (0 to 100); count and mean are nan where they are not told."""
    at = sorted(known)
    value = np.array([known[p] for p in at], np.float64)
    share = np.array(at, np.float64) / 100
    where = f"{about['reader']}: {about['origin']}"
    if not at or not 0 <= share[0] <= share[-1] <= 1 or share[-1] == 0:
        raise ValueError(f"{where}: percentiles must be from 0 to 100, at least one above 0, not {short(at)}")
    if not np.isfinite(value).all() or (np.diff(value) < 0).any():
        k = int(np.argmin(np.diff(value))) if np.isfinite(value).all() else int(np.argmin(np.isfinite(value)))
        after = f", after p{at[k]:g} = {value[k]:g}" if np.isfinite(value).all() else ""
        k += bool(after)
        raise ValueError(
            f"{where}: percentiles must be finite and increase, but p{at[k]:g} = {value[k]:g}{after}"
        )
    si, factor = unit_of(unit)
    value = value * factor
    total = count if count > 0 else UNKNOWN
    start = value[0] if share[0] == 0 else min(0.0, value[0])
    made = Bins(
        np.concatenate([[start], value[:-1]]),
        value,
        np.diff(share, prepend=0.0) * total,
        (1 - share[-1]) * total,
    )
    notes = (*about.get("notes", ()), f"{len(at)} percentiles, linear between them")
    many = count if count > 0 else math.nan
    return made, {**about, "unit": si, "notes": notes, "told": mean * factor, "count": many}


def given(percentiles: object, unit: str | None) -> tuple[dict[float, float], str | None]:
    """({percentile: value}, unit) of what a person wrote, such as {50: "12ms", "p99": "80ms"}."""
    if not isinstance(percentiles, Mapping) or not percentiles:
        raise TypeError(
            f'percentiles must be a dict such as {{50: "12ms", 99: "80ms"}}, not {short(percentiles)}'
        )
    out: dict[float, float] = {}
    texts = [value for value in percentiles.values() if isinstance(value, str)]
    if texts and (len(texts) < len(percentiles) or unit not in (None, "s")):
        raise ValueError('write all values with their unit, such as "12ms", or none and pass unit="ms"')
    for name, value in percentiles.items():
        try:
            p = ENDS.get(name) if isinstance(name, str) else float(name)
            p = float(str(name).lower().removeprefix("p").removesuffix("%")) if p is None else p
        except (TypeError, ValueError):
            raise ValueError(
                f"a percentile is a number from 0 to 100, 'min' or 'max', not {short(name)}"
            ) from None
        if p in out:
            raise ValueError(f"the percentile {p:g} appears twice")
        try:
            out[p] = _core.quantity(value, "s") if isinstance(value, str) else float(value)
        except (TypeError, ValueError, KeyError) as error:
            raise ValueError(f"p{p:g}: {error}") from None
    return out, "s" if texts else unit


def report(name: str, lines: list[tuple[int, str]]) -> tuple[Bins, dict[str, Any]] | None:
    """(Bins, about) of a report of wrk, wrk2 or vegeta; None if the lines are something else."""
    about = {"reader": "from_hdr", "origin": name}
    known: dict[float, float] = {}
    buckets: list[tuple[float, float, int]] = []
    count = mean = highest = math.nan
    if lines and lines[0][1].startswith("{"):
        return _json(lines, about)
    for number, line in lines:
        if found := SPECTRUM.fullmatch(line):
            more = {float(found[1]): seconds(found[2])}
        elif found := LATENCIES.match(line):
            words = [word.strip() for word in found[1].split(",")]
            try:
                told = dict(zip(words, map(seconds, found[2].split(",")), strict=False))
            except ValueError as error:
                raise ValueError(f"{name}: line {number}: {error}") from None
            mean = told.pop("mean", math.nan)
            more = {float(word): value for word, value in told.items() if word.isdigit()}
            more |= {ENDS[word]: value for word, value in told.items() if word in ENDS}
        else:
            if found := LATENCY.match(line + " "):
                mean, highest = seconds(found[1]), seconds(found[2])
            elif found := REQUESTS.match(line):
                count = float(found[1] or found[2])
            elif found := BUCKET.match(line):
                end = math.inf if found[2] == "+Inf" else seconds(found[2])
                buckets.append((seconds(found[1]), end, int(found[3])))
            continue
        if known.keys() & more.keys():
            raise ValueError(f"{name}: line {number}: a second report begins here: {short(line)}")
        known |= more
    if buckets:
        low, high, many = (np.array(column, np.float64) for column in zip(*buckets, strict=True))
        closed = np.isfinite(high)
        made = Bins(low[closed], high[closed], many[closed], float(many[~closed].sum()))
        return made, {**about, "unit": "s", "told": mean}
    if not known:
        return None
    if 100.0 not in known and highest >= max(known.values()):
        known[100.0] = highest
    return bins(known, count, mean, "s", about)


def _json(lines: list[tuple[int, str]], about: dict[str, Any]) -> tuple[Bins, dict[str, Any]] | None:
    """Vegeta's report as JSON, with times in nanoseconds."""
    try:
        told = json.loads("\n".join(line for _, line in lines))
        times = {key: float(value) for key, value in told["latencies"].items()}
        count = float(told["requests"])
    except (ValueError, KeyError, TypeError, AttributeError):
        return None
    known = {float(key[:-2]): value for key, value in times.items() if re.fullmatch(r"\d+th", key)}
    known |= {p: times[key] for key, p in ENDS.items() if key in times}
    return bins(known, count, times.get("mean", math.nan), "ns", about)
