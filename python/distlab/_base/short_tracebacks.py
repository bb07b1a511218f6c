"""Shorten the traceback of a user's mistake to the user's own lines, just before it is shown.

`distlab/__init__.py` calls this for exceptions that nobody has caught. So calls pay nothing, and code that
catches an exception gets all its frames. An error counts as a mistake if distlab meant to raise it, or if it
arose in code of the user that distlab had called. Anything else may be a bug of distlab, and stays complete.
"""

from __future__ import annotations

import functools
import itertools
import linecache
import re
import traceback
from types import FrameType, TracebackType

from distlab import _core
from distlab._base import libraries
from distlab._base.tracebacks import list_entries, traceback_of

BUGS = (AssertionError, _core.BrokenInvariantError)
HANDS_ON = re.compile(r"\*\*\w+,?\s*\)$")  # the end of a call that hands on the user's keywords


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


def _is_meant(error: BaseException, last: TracebackType, is_innermost: bool) -> bool:
    """Whether distlab, whose last frame is `last`, refused something, and did not stumble."""
    if libraries.find_library(type(error).__module__) == libraries.DISTLAB:
        return True
    if isinstance(error, OSError) and error.filename is not None:  # the message names the file
        return True
    if not is_innermost:  # a library failed
        return False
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
    is_innermost = last == len(entries) - 1
    if not tail and (isinstance(error, BUGS) or not _is_meant(error, entries[last], is_innermost)):
        return False
    error.__traceback__ = traceback_of([*entries[:first], *filter(_is_own, entries[first:last]), *tail])
    return True


def shorten(error: BaseException) -> None:
    """Shorten the tracebacks of the mistakes among an error and those that led to it."""
    seen: set[int] = set()
    link: BaseException | None = error
    while link is not None and id(link) not in seen:
        seen.add(id(link))
        earlier = link.__cause__ if link.__suppress_context__ else link.__context__
        is_mistake = _shorten_one(link)
        entries = list_entries(earlier.__traceback__) if earlier is not None else []
        if is_mistake and entries and not any(map(_is_own, entries)):  # distlab has put it into its own words
            link.__cause__ = earlier = None
        link = earlier
