"""Enclose a class that waits in one that looks like a state machine from outside.

Graders derive from a learner's class and wrap its handlers, or call them from another process. So each step
must be one plain call of ``on_start``, ``on_restart``, ``on_message`` or ``on_timer``, also a step that only
resumes a task.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from distlab._nodes import mistakes
from distlab._nodes.node import Node
from distlab._nodes.restarts import call_on_start
from distlab._nodes.tasks import Task, Tasks, start_handler

if TYPE_CHECKING:
    from distlab._nodes.message import Message


class _EnclosedTasks(Tasks):
    """Tasks whose replies and timers first pass through the handlers of the node's class."""

    is_in_step = False

    def __init__(self, node: Node) -> None:
        super().__init__(node)
        self.is_enclosed = True


def _enclosed_tasks_of(node: Node) -> _EnclosedTasks:
    """Return the tasks of an enclosed node. Its first handler replaces those that the stage has given it."""
    if not isinstance(node._dl_tasks, _EnclosedTasks):
        node._dl_tasks = _EnclosedTasks(node)
    return node._dl_tasks


def _take_step(node: Node, handle: Callable[..., object], *arguments: object) -> object:
    """Call a method of an enclosed node. Unless that happens within a step, run all tasks until they wait."""
    tasks = _enclosed_tasks_of(node)
    if tasks.is_in_step:
        result = handle(*arguments)
        return result if isinstance(result, Task) else start_handler(node, result)
    tasks.is_in_step = True
    try:
        tasks.step(handle, *arguments)
    finally:
        tasks.is_in_step = False
    return None


def run_new_tasks(node: Node) -> None:
    """Begin the tasks that a method of an enclosed node has created outside a step."""
    tasks = node._dl_tasks
    if isinstance(tasks, _EnclosedTasks) and tasks.ready:
        _take_step(node, lambda: None)


def _may_wait(kind: type) -> bool:
    """Whether a class of nodes has an ``async def``, also under a decorator, or names ``create_task``."""
    members = [member for base in kind.__mro__ if base not in Node.__mro__ for member in vars(base).values()]
    for member in members:
        function = inspect.unwrap(member) if inspect.isfunction(member) else member
        if inspect.iscoroutinefunction(member) or inspect.iscoroutinefunction(function):
            return True
    is_inherited = getattr(kind, "create_task", None) is Node.create_task
    return is_inherited and "create_task" in mistakes.mentioned([kind])


def enclose(kind: type) -> type[Node]:
    """Return a subclass that takes every step in a plain handler, or the class itself if it never waits."""
    return _enclose_once(kind)


@functools.lru_cache(maxsize=64)
def _enclose_once(kind: Any) -> type[Node]:
    if not _may_wait(kind):
        return kind

    def on_start(node: Node) -> object:
        return _take_step(node, call_on_start, node, functools.partial(kind.on_start, node))

    def on_restart(node: Node) -> object:
        return _take_step(node, super(enclosed, node).on_restart)

    def on_message(node: Node, message: Message) -> object:
        tasks = _enclosed_tasks_of(node)
        if tasks.is_reply(message):
            return _take_step(node, Tasks.deliver, tasks, message)
        return _take_step(node, kind.on_message, node, message)

    def on_timer(node: Node, name: str) -> object:
        tasks = _enclosed_tasks_of(node)
        if name in tasks.timers:
            return _take_step(node, Tasks.fire, tasks, name)
        return _take_step(node, kind.on_timer, node, name)

    handlers = {handler.__name__: handler for handler in (on_start, on_restart, on_message, on_timer)}
    enclosed: Any = type(kind.__name__, (kind,), handlers)
    return enclosed
