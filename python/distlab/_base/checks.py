"""Argument checks, warnings and imports of optional libraries, used by every module.

Each check raises TypeError, ValueError or UnknownNameError (a KeyError). The message names the argument, the
value given and the values accepted.
"""

from __future__ import annotations

import contextlib
import importlib
import math
import numbers
import os
import sys
import warnings
from collections.abc import Collection, Iterable
from types import ModuleType
from typing import Any, Literal, Self

import numpy as np

from distlab import _core
from distlab._base import draws, notices, on_screen
from distlab._base.notices import Notice
from distlab._base.vocabulary import Vocabulary, synonym
from distlab._core import UnknownNameError

HERE = os.path.dirname(os.path.dirname(os.path.abspath(__file__))) + os.sep  # of the package
SEED_MAX = 2**64 - 1
REPS_MAX = 1_000_000
GIB = 2**30

# Arguments of run and sweep; no model may use these names for a parameter.
RESERVED = frozenset(
    ["seed", "reps", "crn", "trace", "keep", "threads", "executor", "errors", "progress", "checkpoint",
     "confidence", "precision", "budget", "design", "token", "reps_max", "keep_max", "choices",
     "record", "ask", "runs_max"]
)  # fmt: skip


class DistlabWarning(UserWarning):
    """Warns that a result may be misleading, for example because the load exceeds the capacity."""

    notices: tuple[Notice, ...] = ()  # the records from which distlab made its text


class GuaranteeWarning(DistlabWarning):
    """Warns that the settings break an assumption under which a model guarantees an invariant."""


class SettlingWarning(DistlabWarning):
    """Warns that the runs have not reached a steady state, so that their intervals may miss it."""


# Of a warning whose notices all have this code.
CATEGORIES: dict[notices.Code, type[DistlabWarning]] = {
    "guarantee": GuaranteeWarning,
    "unsettled": SettlingWarning,
}


def warn(*statements: str | Notice, code: notices.Code = "input") -> None:
    """Record a warning for the result of the current call, and raise it if the user made that call.

    It is raised as one DistlabWarning that points at the user's line. Plain text gets the `code`.
    """
    records = [Notice(code, part) if isinstance(part, str) else part for part in statements]
    to_raise = notices.record(records)
    left = tuple(notices.summarise(to_raise))
    if all(map(notices.is_hidden, left)):
        return
    is_mixed = len({notice.code for notice in left}) > 1
    category = DistlabWarning if is_mixed else CATEGORIES.get(left[0].code, DistlabWarning)
    warning = category(notices.text(left))
    warning.notices = left
    # Where `recording` decorates a function, a frame of contextlib lies between it and its caller.
    depth, frame = 2, sys._getframe(1)
    while frame.f_back is not None and frame.f_code.co_filename.startswith((HERE, contextlib.__file__)):
        frame, depth = frame.f_back, depth + 1
    with on_screen.noting(to_raise):
        warnings.warn(warning, stacklevel=depth)


def refuse(*idle: Notice) -> None:
    """Raise ValueError for settings that can apply to no run, if the user made the current call.

    A study decides for itself: the calls within it only record these notices. A lesson can expect them.
    """
    refused = [notice for notice in notices.record(idle) if not notices.is_hidden(notice)]
    if refused:
        raise ValueError(f"{notices.text(refused)}; change that, or leave the setting out")


def short(value: object, width: int = 60) -> str:
    """repr() of any value, shortened to one line."""
    try:
        text = repr(value)
    except Exception:  # noqa: BLE001 - a broken __repr__ must not hide our own message
        text = f"<{type(value).__name__}>"
    text = " ".join(text.split())
    return text if len(text) <= width else text[: width - 3] + "..."


def truncate(text: str, width: int) -> str:
    """Return at most `width` characters of a text. A text that was cut ends with an ellipsis."""
    return text if len(text) <= width else text[: width - 1] + "…"


def plural(count: int, word: str) -> str:
    """A number with its noun."""
    return f"{count} {word}" if count == 1 else f"{count} {word}s"


def nearest(name: object, known: Iterable[str]) -> str | None:
    """The known name nearest to name, or None; name may be any object."""
    if not isinstance(name, str) or len(name) > 200:
        return None
    try:
        return _core.nearest(name, list(known))
    except ValueError:  # a NUL or half a surrogate pair
        return None


def suggestion(name: object, known: Collection[str], ideas: Vocabulary | None = None) -> str:
    """The end of a message about an unknown name: the known name for the same idea, or the nearest one."""
    if ideas is not None and not ideas.names_results:
        from distlab._base.parameter_hints import find_hint

        question = find_hint(name, known, ideas).question()
        return f"; {question}" if question else ""
    near, meaning = (ideas and synonym(name, known, ideas)) or (nearest(name, known), "")
    return (f"; did you mean {near!r}?" if near else "") + (f" It is {meaning}." if meaning else "")


def unknown(
    what: str, name: object, known: Iterable[str], ideas: Vocabulary | None = None
) -> UnknownNameError:
    """An UnknownNameError that suggests a known name, and lists all names if there are few."""
    known = known if isinstance(known, dict) else list(known)
    hint = suggestion(name, known, ideas)
    every = f" (known: {', '.join(known)})" if 0 < len(known) <= 12 else ""
    return UnknownNameError(f"{what} {short(name)} is not known{hint}{every}")


class Named(dict):
    """A dict that raises UnknownNameError, with a suggestion, for a missing name. Keys can have aliases."""

    def __init__(self, what: str, items: dict[str, Any], aliases: dict[str, str] | None = None) -> None:
        super().__init__(items)
        self._what, self._aliases = what, aliases or {}

    def __missing__(self, name: str) -> Any:
        if name in self:
            return self[self._aliases[name]]
        raise unknown(self._what, name, list(self))

    def __contains__(self, name: object) -> bool:
        alias = self._aliases.get(name, name) if isinstance(name, str) else name
        return super().__contains__(name) or super().__contains__(alias)

    def get(self, name: str, default: Any = None) -> Any:
        if name not in self:
            return default
        return self[name]

    def __reduce__(self) -> tuple[object, ...]:
        return Named, (self._what, dict(self), self._aliases)


class naming:
    """Prefix the message of an error with a name, unless the message already contains it."""

    def __init__(self, name: str) -> None:
        self.name = name

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: object, trace: object) -> Literal[False]:
        if kind is None or not issubclass(kind, (TypeError, ValueError, KeyError, OverflowError)):
            return False
        text = str(error)
        if self.name in text and kind is not OverflowError:
            return False
        kind = ValueError if kind is OverflowError else UnknownNameError if kind is KeyError else kind
        raise kind(f"{self.name}: {text}") from None


def one_of(name: str, value: object, known: Collection[str]) -> str:
    """Check that the value is one of the known words."""
    if not isinstance(value, str):
        raise TypeError(f"{name} must be one of {', '.join(known)}, not {short(value)}")
    if value not in known:
        near = nearest(value, known)
        hint = f"; did you mean {near!r}?" if near else ""
        raise ValueError(f"{name} must be one of {', '.join(known)}, not {short(value)}{hint}")
    return value


def integer(name: str, value: object, low: int, high: int) -> int:
    """Check that the value is an integer from low to high; bool and float are rejected."""
    if isinstance(value, (bool, np.bool_)) or not isinstance(value, (int, np.integer)):
        raise TypeError(f"{name} must be an integer from {low} to {high}, not {short(value)}")
    value = int(value)
    if not low <= value <= high:
        raise ValueError(f"{name} = {short(value)} is outside {low} to {high}")
    return value


def boolean(name: str, value: object) -> bool:
    """Check that the value is True or False."""
    if not isinstance(value, (bool, np.bool_)):
        raise TypeError(f"{name} must be True or False, not {short(value)}")
    return bool(value)


def real(name: str, value: object, low: float, high: float, closed: bool = True) -> float:
    """Check that the value is a finite number from low to high; closed=False excludes both ends."""
    if isinstance(value, (bool, np.bool_)) or not isinstance(value, (int, float, np.integer, np.floating)):
        raise TypeError(f"{name} must be a number from {low:g} to {high:g}, not {short(value)}")
    try:
        number = float(value)
    except OverflowError:
        number = float("nan")
    if not (low <= number <= high if closed else low < number < high):
        if closed:
            raise ValueError(f"{name} = {short(value)} is outside {low:g} to {high:g}")
        raise ValueError(f"{name} must be greater than {low:g} and less than {high:g}, not {short(value)}")
    return number


def size(name: str, value: object, high: int = 2**50) -> int:
    """Check a number of bytes, given as a number or as text such as "2GiB"."""
    if isinstance(value, str):
        with naming(name):
            value = _core.quantity(value, "byte")
    return min(int(real(name, value, 1, high)), sys.maxsize)  # on 32 bits, more would wrap around in C


def pieces(text: str, separator: str) -> list[str]:
    """Split text at each separator outside parentheses, by the same rule as the C core."""
    parts, depth, start = [], 0, 0
    for i, c in enumerate(text):
        if c == separator and depth == 0:
            parts.append(text[start:i].strip())
            start = i + 1
        depth += (c == "(") - (c == ")" and depth > 0)
    return [*parts, text[start:].strip()]


class _DefaultSeed(int):
    """The seed of a call that names none."""


DEFAULT_SEED: int = _DefaultSeed(1)


def check_seed(seed: object, checkpoint: object = None) -> int:
    """Check the root seed. None takes a random seed from the operating system; the result records it.

    The default is 1. Within a run of the user's code, it is a new seed that follows from that of the run.
    """
    if isinstance(seed, _DefaultSeed):
        return draws.draw_seed()
    if seed is None and checkpoint is not None:
        raise ValueError("checkpoint needs a fixed seed, because seed=None uses another seed in each call")
    if seed is None:
        return int.from_bytes(os.urandom(6), "little")
    return integer("seed", seed, 0, SEED_MAX)


def check_budget(budget: object) -> dict[str, int]:
    """The budget as a dict: steps of one run, memory of one run (bytes), total memory of the call (bytes).

    A number instead of a dict limits the steps.
    """
    out = {"steps": 0, "memory": 0, "total": 8 * GIB}
    if budget is None:
        return out
    if not isinstance(budget, dict):
        budget = {"steps": budget}
    for key, value in budget.items():
        if key not in out:
            raise unknown("budget: key", key, out)
        out[key] = (
            int(real("budget steps", value, 1, 2**63)) if key == "steps" else size(f"budget {key}", value)
        )
    return out


def need(module: str, extra: str, *, recent: bool = False) -> ModuleType:
    """Import an optional library. If it is missing, the error says how to install it.

    A version older than that of the extra may work and gets a warning; with `recent` it is an error.
    """
    from distlab._base import extras

    library = module.partition(".")[0]
    try:
        found = importlib.import_module(module)
    except ImportError as error:
        if error.name and error.name.partition(".")[0] != library:
            raise
        text = f"this needs {module}, which is not installed {extras.advice(library, extra)}"
        raise ImportError(text, name=module) from None
    version = str(getattr(sys.modules.get(library), "__version__", ""))
    if wanted := extras.lacking(library, version, extra):
        text = f"{library} {wanted} or later, but {version} is installed {extras.advice(library, extra)}"
        if recent:
            raise ImportError(f"this needs {text}", name=module)
        warn(f"distlab supports {text}")
    return found


def is_nan(value: object) -> bool:
    """Whether the value is the number NaN."""
    return isinstance(value, (float, np.floating)) and bool(np.isnan(value))


def text_table(
    rows: Iterable[Iterable[object]], header: Iterable[object] | None = None, width: int = 100
) -> str:
    """Aligned columns of text, no line longer than width."""
    lines = [list(map(str, row)) for row in ([header] if header else []) + list(rows)]
    if not lines:
        return ""
    widths = [max(len(line[k]) for line in lines) for k in range(len(lines[0]))]
    done = ("  ".join(c.ljust(w) for c, w in zip(line, widths, strict=True)).rstrip() for line in lines)
    return "\n".join(line if len(line) <= width else line[: width - 3] + "..." for line in done)


def seconds(name: str, value: object) -> float:
    """A number of seconds, or text with a unit."""
    if isinstance(value, str):
        with naming(name):
            return float(_core.quantity(value, "s"))
    if isinstance(value, bool) or not isinstance(value, numbers.Real):
        raise TypeError(f'{name} must be a time in seconds or with a unit such as "1.5s", not {short(value)}')
    with naming(name):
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
