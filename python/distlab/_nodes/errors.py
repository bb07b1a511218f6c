"""The error that a run raises when the code of a node fails."""

from __future__ import annotations

import linecache
import os
from types import TracebackType
from typing import TYPE_CHECKING

from distlab._base.checks import HERE

if TYPE_CHECKING:
    from distlab._nodes.node import Node

_OURS = os.path.join(HERE, "_")  # private packages; exercises are like user code


class NodeError(RuntimeError):
    """A handler of a node raised an exception, which ended the run.

    Attributes
    ----------
    node : str
        The id of the node, such as "n1".
    event : str
        What it was handling, such as "the timer election".
    time : float
        The time on the node's monotonic clock, in seconds.
    file, line : str, int
        The place in the node's code; None if the error is not about a line.
    error : Exception
        The original exception; None if the run was in another process.
    """

    node: str = ""
    event: str = ""
    time: float = 0.0
    file: str | None = None
    line: int | None = None
    error: BaseException | None = None

    def __reduce__(self) -> tuple[object, ...]:
        return NodeError, self.args, {name: value for name, value in vars(self).items() if name != "error"}


NodeError.__module__ = "distlab"


def user_frames(trace: TracebackType | None) -> list[TracebackType]:
    """The entries of a traceback that are not in distlab."""
    entries = []
    while trace is not None:
        if not trace.tb_frame.f_code.co_filename.startswith(_OURS):
            entries.append(trace)
        trace = trace.tb_next
    return entries


def traceback_of(entries: list[TracebackType]) -> TracebackType | None:
    """A traceback of these entries alone."""
    trace = None
    for entry in reversed(entries):
        trace = TracebackType(trace, entry.tb_frame, entry.tb_lasti, entry.tb_lineno)
    return trace


def failure(error: BaseException, node: Node, event: str, time: float, hint: str = "") -> NodeError:
    """The NodeError for an exception in a handler of this node."""
    entries = user_frames(error.__traceback__)
    said = f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
    text = f"{node.id} ({type(node).__name__}) failed at {time:.6g} s while handling {event}:\n  {said}"
    text += f"\n  {hint}" if hint else ""
    result = NodeError()
    own = [entry for entry in entries if entry.tb_frame.f_locals.get("self") is node] or entries
    if own:
        code = own[-1].tb_frame.f_code
        result.file, result.line = code.co_filename, own[-1].tb_lineno
        source = linecache.getline(result.file, result.line).strip()
        in_cell = "ipykernel" in result.file or result.file.startswith("<ipython")
        place = "its cell" if in_cell else os.path.basename(result.file)
        text += f"\n  in {code.co_name}, line {result.line} of {place}"
        text += f": {source}" if source else ""
    result.args = (text,)
    result.node, result.event, result.time, result.error = node.id, event, time, error
    return result.with_traceback(traceback_of(entries))
