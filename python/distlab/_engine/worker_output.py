"""Bring what the user's code prints, logs and warns of from a worker to the calling process.

A worker's own streams would miss the cell of a notebook, and the caller's redirections, handlers and filters.
"""

from __future__ import annotations

import contextlib
import dataclasses
import decimal
import functools
import io
import logging
import logging.handlers
import re
import sys
import warnings
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import numpy as np

from distlab._base import libraries

Output = Callable[[], object]  # is called in the calling process

_outputs: list[Output] = []  # of the task that this worker runs
_shown_warnings: dict[Any, Any] = {}  # for Python's filters, which show a warning once


class Filter(NamedTuple):
    """A filter for warnings. Its category is a name, since a worker has at most a copy of the class."""

    action: Any
    message: str
    category: str
    module: str
    line: int


class Settings(NamedTuple):
    """The state of the calling process that decides what code logs, and how it computes."""

    log_levels: dict[str, int]
    numpy_errors: dict[str, Any]
    decimal_context: decimal.Context
    filters: list[Filter]
    recursion_limit: int
    print_options: dict[str, Any]


def _name_class(kind: type) -> str:
    return f"{kind.__module__}.{kind.__name__}"


def _write_pattern(pattern: re.Pattern[str] | str | None) -> str:
    if isinstance(pattern, str):  # Python's default filters have plain texts
        return re.escape(pattern) + "$"
    return "" if pattern is None else pattern.pattern


class _NamedCategory(type):
    """The type of a class that stands for all classes with its name."""

    def __subclasscheck__(cls, kind: type) -> bool:
        return cls.__name__ in map(_name_class, kind.__mro__)


@functools.cache
def _make_category(name: str) -> Any:
    return _NamedCategory(name, (Warning,), {})


def read_settings() -> Settings:
    """Return the settings of this process."""
    loggers = {"": logging.root, **logging.root.manager.loggerDict}
    levels = {name: level for name, logger in loggers.items() if (level := getattr(logger, "level", 0))}
    filters = [
        Filter(action, _write_pattern(message), _name_class(kind), _write_pattern(module), line)
        for action, message, kinds, module, line in warnings.filters
        for kind in (kinds if isinstance(kinds, tuple) else (kinds,))
    ]
    printing = {key: value for key, value in np.get_printoptions().items() if isinstance(value, int | str)}
    return Settings(
        {"": logging.NOTSET} | levels,
        dict(np.geterr()),
        decimal.getcontext(),
        filters,
        sys.getrecursionlimit(),
        printing,
    )


def _log(record: logging.LogRecord) -> None:
    logger = logging.getLogger(record.name)
    if logger.isEnabledFor(record.levelno):
        logger.handle(record)


def _warn(text: str, category: type[Warning], file: str, line: int) -> None:
    try:
        warnings.warn_explicit(text, category, file, line, registry=_shown_warnings)
    except category as warning:  # it was no error where it arose, as under a filter of the code itself
        warnings.showwarning(warning, category, file, line)


class _Stream(io.TextIOBase):
    """Stands for sys.stdout or sys.stderr. Code may keep it from one task to the next."""

    encoding = "utf-8"

    def __init__(self, name: str) -> None:
        self._name = name

    def write(self, text: str) -> int:
        latest = _outputs[-1] if _outputs else None
        if isinstance(latest, _Text) and latest.stream == self._name:
            return latest.text.write(text)
        _outputs.append(_Text(self._name, io.StringIO()))
        return self.write(text)


@dataclasses.dataclass
class _Text:
    """Consecutive writes to one stream."""

    stream: str
    text: io.StringIO

    def __call__(self) -> None:
        if (stream := getattr(sys, self.stream)) is not None:
            stream.write(self.text.getvalue())


class _Handler(logging.handlers.QueueHandler):
    def enqueue(self, record: logging.LogRecord) -> None:
        _outputs.append(functools.partial(_log, record))


def _note_warning(message: Warning | str, category: type[Warning], file: str, line: int, *_: object) -> None:
    # The worker has only a copy of a class of the user, which the caller's filters do not know.
    known = next(kind for kind in category.__mro__ if libraries.in_library(kind.__module__))
    _outputs.append(functools.partial(_warn, str(message), known, file, line))


@contextlib.contextmanager
def recording(settings: Settings) -> Iterator[list[Output]]:
    """In a worker, run a block with the caller's settings. The list has its output when the block ends."""
    outputs: list[Output] = []
    with contextlib.ExitStack() as stack:
        stack.callback(_outputs.clear)
        stack.enter_context(contextlib.redirect_stdout(_Stream("stdout")))
        stack.enter_context(contextlib.redirect_stderr(_Stream("stderr")))
        stack.enter_context(np.errstate(**settings.numpy_errors))
        stack.enter_context(decimal.localcontext(settings.decimal_context))
        stack.enter_context(np.printoptions(**settings.print_options))
        stack.callback(sys.setrecursionlimit, sys.getrecursionlimit())
        sys.setrecursionlimit(settings.recursion_limit)
        stack.enter_context(warnings.catch_warnings())
        warnings.resetwarnings()
        for action, message, category, module, line in settings.filters:
            warnings.filterwarnings(action, message, _make_category(category), module, line, append=True)
        warnings.showwarning = _note_warning  # type: ignore[assignment]
        for name, level in settings.log_levels.items():
            logger = logging.getLogger(name)
            stack.callback(logger.setLevel, logger.level)
            logger.setLevel(level)
        handler = _Handler(None)  # type: ignore[arg-type]
        logging.root.addHandler(handler)
        stack.callback(logging.root.removeHandler, handler)
        yield outputs
        outputs += _outputs
