"""Turn a coroutine that a node drops without ``await`` into an error that names the user's line.

Python reports each dropped coroutine to isolation.py. Early in a run, it also notes where each was created.
"""

from __future__ import annotations

import inspect
from collections.abc import Iterable
from types import CoroutineType, FrameType
from typing import TYPE_CHECKING, Any

from distlab._base.node_error import NodeError
from distlab._core import NodeBase, Wait
from distlab._nodes.tasks import tasks_of

if TYPE_CHECKING:
    from distlab._nodes.node import Node

Place = tuple[str, int, str]  # file, line and function
ADVICE = (
    "{}(...) was called without await, so it did nothing; write await before it in an async def, or start it "
    "with self.create_task(...)"
)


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
    return fail_step(stepping, coroutine.__name__, place, dropper, is_own=owner is not None)


def fail_step(node: Node, name: str, place: Place | None, dropper: FrameType | None, *, is_own: bool) -> bool:
    """Like `blame_node`. `place` is where the coroutine was created, and `is_own` whether it has the node."""
    here = (dropper.f_code.co_filename, dropper.f_lineno, dropper.f_code.co_name) if dropper else None
    is_dropped_at_once = place is not None and place == here
    tasks = tasks_of(node)
    if tasks.has_cancelled and not is_dropped_at_once:
        return True
    if not is_own and not is_dropped_at_once:
        return False  # the garbage collector may have come across the coroutine of somebody else
    error = ForgottenAwaitError(ADVICE.format(name))
    is_in_user_code = dropper is not None and not str(dropper.f_globals.get("__name__")).startswith(
        "distlab."
    )
    error.place = place or (here if is_in_user_code else None)
    tasks.fail(error)
    return True


def _find_node(candidates: Iterable[Any]) -> Node | None:
    return next((candidate for candidate in candidates if issubclass(type(candidate), NodeBase)), None)


def refuse_stored(node: Node) -> None:
    """Raise NodeError if, at the end of a run, an attribute holds calls that lacked their await.

    A list of the user's own coroutines is taken for a queue of work.
    """
    mistakes = []
    for name, value in vars(node).items():
        items = value if type(value) is list and value else [value]
        if _is_unstarted(items[0]) and (items is not value or _is_wait(items[0])):
            mistakes.append(f"self.{name}: {ADVICE.format(items[0].__name__)}")
            for item in filter(_is_unstarted, items):
                item.close()
    if mistakes:
        raise NodeError(f"{type(node).__name__}: " + "\n".join(mistakes))


def _is_wait(coroutine: Any) -> bool:
    return type(coroutine) is Wait or coroutine.cr_code.co_qualname == "Node.gather"


def _is_unstarted(value: object) -> bool:
    if type(value) is Wait:
        return value.is_unstarted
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
    if any(words in text for words in ("'coroutine'", "type coroutine", "_core.Wait", "type Wait")):
        return "An await is missing: without it, sleep, call, gather and any async def give a coroutine."
    if "_core.NodePool" in text:
        return "Enter a pool with async with, in an async def."
    if "'await' expression" in text or "can't be awaited" in text:
        return "Only sleep, call, gather, a task and your own async def take await; send and reply do not."
    return ""
