"""Turn a coroutine that a node drops without ``await`` into an error that names the user's line.

While nodes run, Python notes where each coroutine was created, and reports those that are dropped to
isolation.py.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterable
from types import CoroutineType, FrameType
from typing import Any

from distlab._base.node_error import NodeError
from distlab._nodes.node import Node
from distlab._nodes.tasks import tasks_of

Place = tuple[str, int, str]  # file, line and function
ADVICE = (
    "{}(...) was called without await, so it did nothing; write await before it in an async def, or start it "
    "with self.create_task(...)"
)
_WAITS = (Node.sleep.__code__, Node.call.__code__, Node.gather.__code__, Node.until.__code__)


class ForgottenAwaitError(TypeError):
    """A node has called an ``async def`` and has not awaited the result. `place` is that call, if known."""

    place: Place | None = None


def blame_node(coroutine: Any, stepping: Node | None, dropper: FrameType | None) -> bool:
    """Fail the step of the node that has dropped a coroutine. Return False if no node has.

    `stepping` is the node whose step is under way, and `dropper` the frame that is running.
    """
    owner = _find_node(coroutine.cr_frame.f_locals.values() if coroutine.cr_frame else ())
    if owner is not None and owner is not stepping:
        return True  # it was part of the state of a node that has ended
    if stepping is None:
        return False
    place = coroutine.cr_origin[0] if coroutine.cr_origin else None
    here = dropper and (dropper.f_code.co_filename, dropper.f_lineno, dropper.f_code.co_name)
    is_dropped_at_once = place is not None and place == here
    tasks = tasks_of(stepping)
    if tasks.has_cancelled and not is_dropped_at_once:
        return True
    if owner is None and not is_dropped_at_once:
        return False  # the garbage collector may have come across the coroutine of somebody else
    error = ForgottenAwaitError(ADVICE.format(coroutine.__name__))
    error.place = place
    tasks.fail(error)
    return True


def _find_node(candidates: Iterable[Any]) -> Node | None:
    return next((candidate for candidate in candidates if issubclass(type(candidate), Node)), None)


def refuse_stored(node: Node) -> None:
    """Raise NodeError if, at the end of a run, an attribute holds calls that lacked their await.

    A list of the user's own coroutines is taken for a queue of work.
    """
    mistakes = []
    for name, value in vars(node).items():
        items = value if type(value) is list and value else [value]
        if _is_unstarted(items[0]) and (items is not value or items[0].cr_code in _WAITS):
            for item in filter(_is_unstarted, items):
                item.close()
            mistakes.append(f"self.{name}: {ADVICE.format(items[0].__name__)}")
    if mistakes:
        raise NodeError(f"{type(node).__name__}: " + "\n".join(mistakes))


def _is_unstarted(value: object) -> bool:
    return type(value) is CoroutineType and inspect.getcoroutinestate(value) == inspect.CORO_CREATED


def close_unstarted(frames: Iterable[FrameType]) -> None:
    """Close the coroutines that these frames of a failed handler have had no chance to await."""
    for frame in frames:
        for value in list(frame.f_locals.values()):
            for item in value if type(value) in (tuple, list) else (value,):
                if _is_unstarted(item):
                    item.close()


def explain_use(error: BaseException) -> str:
    """Return a hint if the error comes from one ``await`` too few or too many; else ""."""
    text = str(error) if isinstance(error, (TypeError, AttributeError)) else ""
    if "'coroutine'" in text or "type coroutine" in text:
        return "An await is missing: without it, sleep, call, gather and any async def give a coroutine."
    if "_core.NodePool" in text:
        return "Enter a pool with async with, in an async def."
    if "'await' expression" in text or "can't be awaited" in text:
        return "Only sleep, call, gather, a task and your own async def take await; send and reply do not."
    return ""
