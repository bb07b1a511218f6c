"""What the user's code returns, and how it becomes the metrics and series of the core.

The results are a dict, a dataclass or a named tuple. The first run decides the kind of each:

    a number or bool                         its mean over the runs
    a tuple (part, total)                    a share; with a unit in the key, any ratio
    any other sequence of numbers            samples, with a mean, quantiles and a maximum
    (times, values), or [(time, value)]      a series

A result that is missing or None is not defined in that run. Samples and pairs then come from the other runs.
A number then has no mean, because leaving runs out could bias it; return [x] or [] to average the rest.

Samples cannot be negative. They are rounded to steps of 1e-9 (1 for counts and whole bytes), or to other
steps if those of the first run are tiny or huge.
"""

from __future__ import annotations

import dataclasses
import itertools
import math
from collections.abc import Callable, Iterator, Mapping

import numpy as np
from numpy.typing import NDArray

from distlab._base.aliases import JsonObject
from distlab._base.checks import short
from distlab._inputs.user_code import own_result_values as values
from distlab._inputs.user_code.own_result_keys import BadResult, Unit, read_key, read_quantity

__all__ = ["BadResult", "Stored", "as_dict", "convert", "describe", "read_quantity"]

#: A result as the core takes it; see csrc/binding/defined_rows.c.
Stored = float | tuple[float, float] | NDArray[np.int64] | NDArray[np.float64]

KINDS = {
    "double": "a number",
    "ratio": "a pair (part, total)",
    "histogram": "a list of samples",
    "series": "a series (times, values)",
}
ITERATOR_ITEMS_MAX = 10_000_000  # an endless generator must not fill the memory
STEPS_MAX = 2.0**62  # the largest integer that a histogram holds
USUAL_STEP = 1e-9
SMALLEST_SAMPLE = 1e-290  # a step for smaller ones would not be a normal float
WHOLE_UNITS = ("byte", "count")  # their samples are kept in steps of 1
# The usual step is kept if the largest sample of the first run is between these numbers of steps.
USUAL_STEPS = (1e3, 1e17)
# A run has lost its samples to rounding if this many are rounded, and all are below so many steps.
VANISHING_SAMPLES, VANISHING_STEPS = 10, 100
ROUNDING = 1e-10  # what a difference of equal times can leave, and by which a share can exceed 1

_PLAIN_TYPES = frozenset([float, int, bool, list, np.ndarray, np.float64, type(None)])
_UNDEFINED: dict[str, Stored] = {
    "double": math.nan,
    "ratio": (0.0, 0.0),
    "histogram": np.zeros(0, np.int64),
    "series": np.zeros(0),
}


def _name_results(results: object) -> Mapping[str, object]:
    if isinstance(results, Mapping):
        return results
    if results is None:
        raise BadResult('it returns None; return a dict such as {"latency [s]": samples, "cost": 3.5}')
    if dataclasses.is_dataclass(results):
        return {field.name: getattr(results, field.name) for field in dataclasses.fields(results)}
    if isinstance(results, tuple) and hasattr(results, "_fields"):
        return dict(zip(results._fields, results, strict=True))
    if isinstance(results, tuple):  # `return mean, maximum` must not be taken for a share or for samples
        raise BadResult(
            f"it returns the tuple {short(results)}; return a dict that names each result, "
            'such as {"wait [s]": 0.2, "lost": (part, total)}'
        )
    if hasattr(results, "items"):  # of pandas: a DataFrame, or a Series
        first_label, _ = next(iter(results.items()), (None, None))
        if isinstance(first_label, str):
            return dict(results.items())
    return {"value": results}


def _exhaust(key: str, value: object) -> object:
    """Replace an iterator by the list of its items, also in a pair."""
    if type(value) is tuple and len(value) == 2:
        return _exhaust(key, value[0]), _exhaust(key, value[1])
    if type(value) in _PLAIN_TYPES or not isinstance(value, Iterator):
        return value
    items = list(itertools.islice(value, ITERATOR_ITEMS_MAX + 1))
    if len(items) > ITERATOR_ITEMS_MAX:
        raise BadResult(f"the result {key!r} yields more than {ITERATOR_ITEMS_MAX} items; return an array")
    return items


def as_dict(results: object) -> Mapping[str, object]:
    """The results by key. A single number or list is called "value".

    Call this as part of the run, because a generator among the results may still draw random numbers.
    """
    named = results if type(results) is dict else _name_results(results)
    if not named:
        raise BadResult("it returns no results; return each in every run, as None or [] if it has no value")
    if _PLAIN_TYPES.issuperset(map(type, named.values())):
        return named
    return {key: _exhaust(key, value) for key, value in named.items()}


def _find_kind(key: str, value: object) -> str:
    if value is None or values.is_number(value):
        return "double"
    if values.split_series(value) is not None:
        return "series"
    if isinstance(value, tuple) and len(value) == 2:
        return "ratio"
    if values.is_sequence(value):
        return "histogram"
    if isinstance(value, Mapping):
        raise BadResult(f"the result {key!r} is a dict; return each of its values under a key of its own")
    *others, last = KINDS.values()
    raise BadResult(f"the result {key!r} is {short(value)}; expected {', '.join(others)} or {last}")


def _is_duration(key: str, kind: str, value: object) -> bool:
    if series := values.split_series(value):
        return values.read_numbers(key, series[1]).is_duration
    if kind == "ratio" and isinstance(value, tuple):
        part, total = (values.read_number(key, number) for number in value)
        return part.is_duration and not total.is_duration
    if values.is_sequence(value):
        return values.read_samples(key, value).is_duration
    return value is not None and values.read_number(key, value).is_duration


def _infer_unit(key: str, kind: str, value: object) -> Unit:
    """The unit of a result whose key has none. A name never gives one."""
    if _is_duration(key, kind, value):
        return Unit("s")
    return Unit("share") if kind == "ratio" or isinstance(value, (bool, np.bool_)) else Unit()


def _is_rounding_noise(least: float, most: float) -> bool:
    return least <= 0 and most < ROUNDING


def _choose_step(key: str, value: object, unit: Unit) -> float:
    """The step in which samples are kept. It is a power of 1000, so that similar runs choose the same."""
    step = 1.0 if unit.stored in WHOLE_UNITS else USUAL_STEP
    if not values.is_sequence(value) or len(value) == 0:
        return step
    samples, is_duration = values.read_samples(key, value)
    factor = 1.0 if is_duration else unit.factor
    least, most = samples.min(initial=math.inf) * factor, samples.max(initial=0) * factor
    is_whole = unit.stored in WHOLE_UNITS and (unit.stored == "count" or not _count_rounded(samples * factor))
    if not SMALLEST_SAMPLE < most < math.inf or _is_rounding_noise(least, most):
        return step
    step = step if is_whole else USUAL_STEP
    thousands = 3 * math.floor(math.log10(most) / 3)
    if most / step >= USUAL_STEPS[1]:
        return float(f"1e{thousands - 9}")
    if most / step < USUAL_STEPS[0] and not is_whole:
        return float(f"1e{thousands - 3}")
    return step


def _describe_result(key: str, value: object) -> JsonObject:
    name, unit = read_key(key)
    kind = _find_kind(key, value)
    if unit.stored is None:
        unit = _infer_unit(key, kind, value)
    if kind == "series" and name == "time":
        raise BadResult(f"a series has a column time; give the result {key!r} another name")
    column: JsonObject = {"name": name, "key": key, "type": kind, "factor": unit.factor}
    if unit.stored == "share":
        column |= {"min": 0.0, "max": 1.0}
    elif unit.stored == "count":
        column |= {"min": 0.0, "is_count": True}
    elif unit.stored is not None:
        column |= {"unit": unit.stored, "display": unit.shown}
    if kind == "histogram":
        column |= {"min": 0.0, "scale": _choose_step(key, value, unit)}
    return column


def _describe_last_value(series: JsonObject) -> JsonObject:
    """Tables and plots need a column, so code that returns only series gets the end of the first one."""
    name, _ = read_key(f"last_{series['name']}")
    return series | {"name": name, "type": "double", "is_last_value": True}


def describe(results: Mapping[str, object]) -> list[JsonObject]:
    """The definitions of the columns, from one example of the results. Series come last."""
    columns: dict[str, JsonObject] = {}
    for key, value in results.items():
        column = _describe_result(key, value)
        earlier = columns.setdefault(column["name"], column)
        if earlier is not column:
            raise BadResult(f"the results {earlier['key']!r} and {key!r} are both called {column['name']}")
    if columns and all(column["type"] == "series" for column in columns.values()):
        series = next(iter(columns.values()))
        return [_describe_last_value(series), *columns.values()]
    return sorted(columns.values(), key=lambda column: column["type"] == "series")


def _refuse_kind(column: JsonObject, value: object) -> BadResult:
    key, kind = column["key"], column["type"]
    found = _find_kind(key, value)
    first = "a number or None" if kind == "double" else KINDS[kind]
    empty = {"double": "None", "ratio": "(0, 0)", "histogram": "[]", "series": "([], [])"}[found]
    return BadResult(
        f"the result {key!r} is {KINDS[found]}, but was {first} in the first run; return one kind in all "
        f"runs, and {empty} for {KINDS[found]} that has no value"
    )


def _factor_of(column: JsonObject, is_duration: bool) -> float:
    """What turns a returned number into a stored one. A duration has been read in seconds."""
    if not is_duration:
        return float(column["factor"])
    if column.get("unit") != "s":
        raise BadResult(f'the result {column["key"]!r} is a duration; call it "{column["name"]} [s]"')
    return 1.0


def _check_range(column: JsonObject, least: float, most: float, value: object) -> None:
    """Refuse a result whose stored values, from `least` to `most`, are infinite or outside its range."""
    key, name = column["key"], column["name"]
    if math.isinf(least) or math.isinf(most):
        raise BadResult(f"the result {key!r} is {short(value)}; return None where it has no finite value")
    if "max" in column and (least < -ROUNDING or most > 1 + ROUNDING):
        raise BadResult(
            f"the result {key!r} is {short(value)}, but a bool, a pair without a unit or a share must lie "
            f'between none and all; give any other ratio a unit, as in "{name} [count]", '
            "and return samples as a list"
        )
    if least < column.get("min", -math.inf) - ROUNDING:
        raise BadResult(f"the result {key!r} is {short(value)}, but a count cannot be negative")


def _convert_number(column: JsonObject, value: object) -> float:
    if "is_last_value" in column:
        points = np.ravel(_convert_series(column | {"type": "series"}, value))
        return float(points[-1]) if points.size else math.nan
    if type(value) is float or type(value) is bool:
        number: float = value * column["factor"]
    elif values.is_number(value):
        number, is_duration = values.read_number(column["key"], value)
        number *= _factor_of(column, is_duration)
    else:
        raise _refuse_kind(column, value)
    if "min" in column or math.isinf(number):
        _check_range(column, number, number, value)
    return number


def _convert_ratio(column: JsonObject, value: object) -> tuple[float, float]:
    key = column["key"]
    if not isinstance(value, tuple) or len(value) != 2 or not values.is_number(value[0]):
        raise _refuse_kind(column, value)
    part, is_duration = values.read_number(key, value[0])
    total, is_per_time = values.read_number(key, value[1])
    if "max" not in column:  # the part and the total of a share have the same unit, also in per cent
        part *= _factor_of(column, is_duration and not is_per_time)
    if not math.isfinite(part) or not 0 <= total < math.inf:
        raise BadResult(
            f"the result {key!r} is {short(value)}, but a pair needs a finite part and a total of 0 or more"
        )
    if "max" in column and total == 0 and part != 0:
        raise BadResult(f"the result {key!r} is {short(value)}, but a share cannot have a part of nothing")
    if "min" in column and total > 0:
        _check_range(column, part / total, part / total, value)
    return part, total


def _count_rounded(steps: NDArray[np.float64]) -> int:
    """The number of samples, given in steps, that are not a whole number of them."""
    return int(np.count_nonzero(~np.isclose(steps, np.rint(steps), rtol=ROUNDING, atol=0)))


def _check_samples(column: JsonObject, samples: NDArray[np.float64], factor: float) -> None:
    """Refuse samples that the histogram would change by more than its rounding."""
    key, step = column["key"], column["scale"]
    least, most = float(np.minimum.reduce(samples)) * factor, float(np.maximum.reduce(samples)) * factor
    if not (math.isfinite(least) and math.isfinite(most)):
        raise BadResult(f"a sample of {key!r} is {most if least > -math.inf else least}; leave it out")
    if least < -min(ROUNDING, step / 2):
        raise BadResult(
            f"a sample of {key!r} is {least / factor:g}, but samples cannot be negative; "
            "add an offset, or return their mean as a number"
        )
    if "max" in column:
        _check_range(column, least, most, most / factor)
    if column.get("is_count") and (samples != np.rint(samples)).any():
        raise BadResult(f"some samples of {key!r} are fractions; leave out the unit [count]")
    is_vanishing = (
        most < VANISHING_STEPS * step
        and not _is_rounding_noise(least, most)
        and _count_rounded(samples * (factor / step)) >= VANISHING_SAMPLES
    )
    if most >= STEPS_MAX * step or is_vanishing:
        raise BadResult(
            f"the largest sample of {key!r} is {most / factor:g}, but since the first run they are kept in "
            f"steps of {step / factor:g} up to {STEPS_MAX * step / factor:.2g}; sweep such points separately"
        )


def _convert_samples(column: JsonObject, value: object) -> Stored:
    is_flat_list = type(value) is list and not (value and isinstance(value[0], tuple))
    if not values.is_sequence(value) or (not is_flat_list and values.split_series(value) is not None):
        raise _refuse_kind(column, value)
    samples, is_duration = values.read_samples(column["key"], value)
    if not samples.size:
        return _UNDEFINED["histogram"]
    factor = _factor_of(column, is_duration)
    _check_samples(column, samples, factor)
    return np.rint(samples * (factor / column["scale"])).astype(np.int64)


def _convert_series(column: JsonObject, value: object) -> Stored:
    key = column["key"]
    series = values.split_series(value)
    if series is None:
        if values.is_sequence(value) and len(value) == 0:
            return _UNDEFINED["series"]
        raise _refuse_kind(column, value)
    times = values.read_numbers(key, series[0]).values
    levels, is_duration = values.read_numbers(key, series[1])
    if times.size != levels.size:
        raise BadResult(f"the series {key!r} has {times.size} times, but {levels.size} values")
    if not times.size:
        return _UNDEFINED["series"]
    if not (times[0] >= 0 and times[-1] < math.inf and (times[1:] >= times[:-1]).all()):
        raise BadResult(f"the times of the series {key!r} must be finite, in order, and not negative")
    points = np.empty((times.size, 2))
    points[:, 0] = times
    points[:, 1] = levels * _factor_of(column, is_duration)
    for extreme in (float(np.fmin.reduce(points[:, 1])), float(np.fmax.reduce(points[:, 1]))):
        _check_range(column, extreme, extreme, extreme)
    return points


_CONVERTERS: dict[str, Callable[[JsonObject, object], Stored]] = {
    "double": _convert_number,
    "ratio": _convert_ratio,
    "histogram": _convert_samples,
    "series": _convert_series,
}


def convert(columns: list[JsonObject], keys: frozenset[str], results: Mapping[str, object]) -> list[Stored]:
    """The results of one run as the core takes them. `keys` are those of the columns."""
    if not keys.issuperset(results):
        new_key = next(key for key in results if key not in keys)
        raise BadResult(
            f"the result {short(new_key)} was not among those of the first run; return it in every run, "
            "as None, [] or (0, 0) where it has no value"
        )
    stored = []
    for column in columns:
        kind, value = column["type"], results.get(column["key"])
        stored.append(_UNDEFINED[kind] if value is None else _CONVERTERS[kind](column, value))
    return stored


def are_equal(first: list[Stored], second: list[Stored]) -> bool:
    """Whether two runs have the same results."""
    return all(np.array_equal(a, b, equal_nan=True) for a, b in zip(first, second, strict=True))
