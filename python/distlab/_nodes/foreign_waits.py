"""Refuse the waits of asyncio in a node, and name what replaces them."""

from __future__ import annotations

import contextlib
import functools
import inspect
import sys
from collections.abc import Callable, Iterable, Iterator
from types import FrameType
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from distlab._nodes.tasks import Tasks

_TASKS = "start each coroutine with self.create_task and await the tasks, or ask nodes with self.gather"
_TIMEOUT = "give timeout= to self.call or self.gather, or cancel a task after self.sleep"
_SIGNAL = "set an attribute, and use await self.until(lambda: ...)"
_QUEUE = "keep the jobs in a deque, and use await self.until(lambda: self.jobs)"
_LOCK = "use async with self.pool(name, size)"
_REPLACEMENTS = {
    "sleep": "use await self.sleep(time)",
    "create_task": "use self.create_task(coroutine)",
    "ensure_future": "use self.create_task(coroutine)",
    "run": "make the handler an async def, and await the coroutine",
    "Queue": _QUEUE,
    **dict.fromkeys(("gather", "wait", "as_completed", "TaskGroup"), _TASKS),
    **dict.fromkeys(("wait_for", "timeout", "timeout_at"), _TIMEOUT),
    **dict.fromkeys(("Event", "Condition", "Barrier"), _SIGNAL),
    **dict.fromkeys(("Lock", "Semaphore", "_ContextManagerMixin"), _LOCK),
}
_ANY_REPLACEMENT = "use self.sleep, self.call, self.gather and self.create_task"


class ForeignWaitError(TypeError):
    """A node has used a wait that is not its own."""


class _RefusingLoop:
    """Stands in for the running loop of asyncio, so that a real one gets no work from a node."""

    def __init__(self, find_tasks: Callable[[], Tasks | None], outer_loop: object) -> None:
        self._find_tasks = find_tasks
        self._outer_loop = outer_loop

    def __getattr__(self, name: str) -> Any:
        tasks = self._find_tasks()
        if tasks is None and self._outer_loop is not None:  # between steps, as for a progress bar
            return getattr(self._outer_loop, name)
        error = make_error()
        if tasks is not None:
            tasks.fail(error)
        raise error


def get_loop() -> object:
    """Return the running loop of asyncio, which must be imported, or None."""
    return sys.modules["asyncio"]._get_running_loop()


@contextlib.contextmanager
def without_loop(find_tasks: Callable[[], Tasks | None]) -> Iterator[None]:
    """Make every use of asyncio's loop by a node fail. `find_tasks` gives those of the node that steps."""
    asyncio = sys.modules["asyncio"]
    outer_loop = get_loop()
    hooks = sys.get_asyncgen_hooks()  # through them, the loop would finish a node's async generators
    try:
        asyncio._set_running_loop(_RefusingLoop(find_tasks, outer_loop))
        sys.set_asyncgen_hooks(None, None)
        yield
    finally:
        sys.set_asyncgen_hooks(*hooks)
        asyncio._set_running_loop(outer_loop)


def find_async_handler(kind: type) -> str | None:
    """Return the name of a handler that is an ``async def``, or None if the class has none."""
    for name in dir(kind):
        if name.startswith("on_") and inspect.iscoroutinefunction(inspect.getattr_static(kind, name)):
            return name
    return getattr(kind, "_dl_async_handler", None)  # of a learner's class in another process


@functools.lru_cache(maxsize=64)
def has_async_handler(kind: type) -> bool:
    """Whether `find_async_handler` finds one. It is cached, because every run asks."""
    return find_async_handler(kind) is not None


def make_error() -> ForeignWaitError:
    """Return the error for a wait that a node cannot have."""
    return ForeignWaitError("a node runs in simulated time, without an asyncio loop")


def is_in_asyncio(frame: FrameType) -> bool:
    """Whether this frame runs code of asyncio."""
    return str(frame.f_globals.get("__name__")).startswith("asyncio.")


def name_replacement(error: BaseException, frames: Iterable[FrameType]) -> str:
    """Return a sentence on what to use if the error, with these frames, came from asyncio; else ""."""
    if not isinstance(error, (ForeignWaitError, RuntimeError)):
        return ""
    frames = list(frames)
    entry = next(filter(is_in_asyncio, frames), None)
    if entry is None or not (isinstance(error, ForeignWaitError) or is_in_asyncio(frames[-1])):
        return f"To wait, {_ANY_REPLACEMENT}." if isinstance(error, ForeignWaitError) else ""
    name = entry.f_code.co_qualname.partition(".")[0]
    shown = "Lock or Semaphore" if name == "_ContextManagerMixin" else name
    return f"A node cannot use asyncio.{shown}: {_REPLACEMENTS.get(name, _ANY_REPLACEMENT)}."
