"""Where in the user's code an exception happened."""

from __future__ import annotations

import linecache
import os
from types import CodeType, TracebackType

from distlab._base.checks import HERE

_OURS = os.path.join(HERE, "_")  # private packages; exercises and example policies are like user code


def is_users(code: CodeType) -> bool:
    """Whether this code is not part of distlab."""
    return not code.co_filename.startswith(_OURS)


def list_entries(trace: TracebackType | None) -> list[TracebackType]:
    """The entries of a traceback, from the outermost to the innermost."""
    entries = []
    while trace is not None:
        entries.append(trace)
        trace = trace.tb_next
    return entries


def user_frames(trace: TracebackType | None) -> list[TracebackType]:
    """The entries of a traceback that are not in distlab."""
    return [entry for entry in list_entries(trace) if is_users(entry.tb_frame.f_code)]


def traceback_of(entries: list[TracebackType]) -> TracebackType | None:
    """A traceback of these entries alone."""
    trace = None
    for entry in reversed(entries):
        trace = TracebackType(trace, entry.tb_frame, entry.tb_lasti, entry.tb_lineno)
    return trace


def place(code: CodeType, line: int) -> str:
    """A line for a message: "in retry, line 7 of mine.py: return 1 / attempt"."""
    return place_in(code.co_filename, line, code.co_name)


def place_in(file: str, line: int, function: str) -> str:
    """Like `place`, for code of which only the names of its file and its function are known."""
    source = linecache.getline(file, line).strip()
    name = "its cell" if "ipykernel" in file or file.startswith("<ipython") else os.path.basename(file)
    return f"in {function}, line {line} of {name}" + (f": {source}" if source else "")


def summary(error: BaseException) -> str:
    """The type and the text of an exception."""
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
