"""Shorten the traceback of a user's mistake to the user's own lines, while it is shown.

This happens only to exceptions that nobody has caught, so calls pay nothing. Afterwards the exception has all
its frames again, for `%tb`, a debugger or a bug report. An error counts as a mistake if distlab meant to
raise it, or if it arose in code of the user that distlab had called. Anything else may be a bug of distlab,
and is shown in full.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import linecache
import re
import sys
import traceback
from collections.abc import Callable, Iterator
from types import FrameType, TracebackType
from typing import TYPE_CHECKING

from distlab import _core
from distlab._base import libraries
from distlab._base.tracebacks import list_entries, traceback_of

if TYPE_CHECKING:
    from IPython.core.interactiveshell import InteractiveShell

    ErrorInfo = tuple[type[BaseException], BaseException, TracebackType | None]

BUGS = (AssertionError, _core.BrokenInvariantError)
HANDS_ON = re.compile(r"\*\*\w+,?\s*\)$")  # the end of a call that hands on the user's keywords
# matplotlib checks much of what the user adds to a picture only when this function draws it.
DRAWING = ("distlab._base.style", "Picture._render")


def _module_of(entry: TracebackType) -> str:
    return str(entry.tb_frame.f_globals.get("__name__"))


def _is_own(entry: TracebackType) -> bool:
    """Whether the user wrote this frame's code."""
    return not libraries.in_library(_module_of(entry))


def _read_failed_code(entry: TracebackType) -> str:
    """Return the source of the statement or expression that failed in this frame; "" if it is not known."""
    (place,) = traceback.extract_tb(entry, limit=1)
    if place.lineno is None or place.end_lineno is None:
        return ""
    numbers = range(place.lineno, place.end_lineno + 1)
    lines = [linecache.getline(place.filename, number).encode() for number in numbers]
    lines[-1] = lines[-1][: place.end_colno]
    return b"".join(lines)[place.colno :].decode(errors="replace").strip()


def _calls_core(code: str, frame: FrameType) -> bool:
    """Whether this expression calls the C core, by its name or through a variable."""
    name = re.split(r"[.(]", code)[0]
    callee = frame.f_locals.get(name, frame.f_globals.get(name))
    callee = callee.func if isinstance(callee, functools.partial) else callee
    return code.endswith(")") and (callee is _core or getattr(callee, "__module__", None) == _core.__name__)


def _is_meant(error: BaseException, entries: list[TracebackType]) -> bool:
    """Whether distlab refused something, and did not stumble. `entries` lead to the error."""
    if isinstance(error, BUGS):
        return False
    if libraries.find_library(type(error).__module__) == libraries.DISTLAB:
        return True
    if isinstance(error, OSError) and error.filename is not None:  # the message names the file
        return True
    last = entries[-1]
    if libraries.find_library(_module_of(last)) != libraries.DISTLAB:  # a library failed
        return any((_module_of(entry), entry.tb_frame.f_code.co_qualname) == DRAWING for entry in entries)
    code = _read_failed_code(last)
    if isinstance(error, TypeError) and HANDS_ON.search(code):  # Python has refused those arguments
        return True
    return bool(re.match(r"raise\b", code)) or _calls_core(code, last.tb_frame)


def _shorten_one(error: BaseException) -> bool:
    """Remove the frames of distlab if this error is a mistake. Return whether it is one."""
    entries = [entry for entry in list_entries(error.__traceback__) if _module_of(entry) != "contextlib"]
    owners = [libraries.find_library(_module_of(entry)) for entry in entries]
    ours = [k for k, owner in enumerate(owners) if owner == libraries.DISTLAB]
    if not ours:
        return False
    first, last = ours[0], ours[-1]
    # Where the user's code failed, the libraries that it called belong to the story.
    tail = list(itertools.dropwhile(lambda entry: not _is_own(entry), entries[last:]))
    if not tail and not _is_meant(error, entries):
        return False
    # When IPython displays a result, only its own frames lead here. It hides the first one by itself.
    head = entries[:first] if any(map(_is_own, entries[:first])) else entries[:first][:1]
    error.__traceback__ = traceback_of([*head, *filter(_is_own, entries[first:last]), *tail])
    return True


@contextlib.contextmanager
def shortened(error: BaseException | None) -> Iterator[TracebackType | None]:
    """Within the block, the mistakes among an error and those that led to it have short tracebacks.

    Yield the error's short traceback, or None if it is no mistake.
    """
    originals = {}
    complete = error.__traceback__ if error is not None else None
    link = error
    try:
        while isinstance(link, Exception) and id(link) not in originals:
            originals[id(link)] = link, link.__traceback__, link.__cause__, link.__suppress_context__
            earlier = link.__cause__ if link.__suppress_context__ else link.__context__
            entries = list_entries(earlier.__traceback__) if earlier is not None else []
            if _shorten_one(link) and entries and not any(map(_is_own, entries)):
                link.__cause__ = earlier = None  # distlab has put it into its own words
            link = earlier
        yield error.__traceback__ if error is not None and error.__traceback__ is not complete else None
    finally:
        for link, trace, cause, is_suppressed in originals.values():
            link.__traceback__, link.__cause__, link.__suppress_context__ = trace, cause, is_suppressed


def install(shell: InteractiveShell | None) -> None:
    """Make IPython shorten a mistake that ends a cell, a `%run`, a display or a widget's callback.

    `set_custom_exc` would reach only the first of these, and has room for only one handler.
    """
    if shell is None or "_distlab_shortens" in vars(shell):
        return
    show: Callable[..., None] = shell.showtraceback

    @functools.wraps(show)
    def show_briefly(*arguments: ErrorInfo | None, **options: object) -> None:
        given = arguments[0] if arguments else None
        error = given[1] if given else sys.exception()  # None for `%tb`, which so shows all frames
        with shortened(error) as short:
            if short and given:
                arguments = ((given[0], given[1], short), *arguments[1:])
            show(*arguments, **options)
        if short and error is not None:
            sys.last_traceback = error.__traceback__

    vars(shell).update(showtraceback=show_briefly, _distlab_shortens=True)
