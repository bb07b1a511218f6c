"""Turn an exception in a handler of a node into a NodeError."""

from __future__ import annotations

import traceback
from typing import TYPE_CHECKING

from distlab._base.node_error import NodeError as NodeError  # noqa: PLC0414
from distlab._base.tracebacks import place_in, summary, traceback_of, user_frames
from distlab._nodes import foreign_waits, forgotten_awaits

if TYPE_CHECKING:
    from distlab._nodes.node import Node


def make_node_error(error: BaseException, node: Node, event: str, time: float, hint: str = "") -> NodeError:
    """The NodeError for an exception in a handler of this node."""
    entries = user_frames(error.__traceback__)
    entries = [entry for entry in entries if not foreign_waits.is_in_asyncio(entry.tb_frame)]
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    forgotten_awaits.close_unstarted(frames)
    hint = hint or foreign_waits.name_replacement(error, frames) or forgotten_awaits.explain_use(error)
    text = f"{node.id} ({type(node).__name__}) failed at {time:.6g} s while handling {event}:"
    text += f"\n  {summary(error)}"
    text += f"\n  {hint}" if hint else ""
    result = NodeError()
    node_frames = [entry for entry in entries if entry.tb_frame.f_locals.get("self") is node] or entries
    where = None
    if isinstance(error, forgotten_awaits.ForgottenAwaitError):
        where = error.place
    elif node_frames:
        code = node_frames[-1].tb_frame.f_code
        where = code.co_filename, node_frames[-1].tb_lineno, code.co_name
    if where is not None:
        result.file, result.line, _ = where
        text += f"\n  {place_in(*where)}"
    result.args = (text,)
    result.node, result.event, result.time, result.error = node.id, event, time, error
    return result.with_traceback(traceback_of(entries))
