"""Times and windows of time as users give them."""

from __future__ import annotations

import math
import numbers

from distlab import _core
from distlab._base.checks import boolean, naming, short


def seconds(name: str, value: object) -> float:
    """A number of seconds, or text with a unit."""
    if isinstance(value, str):
        with naming(name):
            return float(_core.quantity(value, "s"))
    if isinstance(value, bool) or not isinstance(value, numbers.Real):
        raise TypeError(f'{name} must be a time in seconds or with a unit such as "1.5s", not {short(value)}')
    return float(value)


def check_window(window: object, name: str = "window") -> tuple[float, float]:
    """(begin, end) in seconds. An end of None is that of the run."""
    if not isinstance(window, (tuple, list)) or len(window) != 2:
        raise TypeError(f'{name} must be (begin, end), such as (0, "3s"), not {short(window)}')
    begin, end = seconds(name, window[0]), math.inf if window[1] is None else seconds(name, window[1])
    if not 0 <= begin < end:
        raise ValueError(f"{name} must begin at 0 s or later and end after that, not {short(window)}")
    return begin, end


def check_trace(trace: object) -> tuple[bool, tuple[float, float] | None]:
    """The argument `trace` of a run: whether to keep the trace, and its window if one is chosen."""
    if isinstance(trace, (tuple, list)):
        return True, check_window(trace, "trace")
    return boolean("trace", trace), None
