"""Say which tasks still wait at the end of a run, and for what."""

from __future__ import annotations

import inspect
import os
from collections import Counter
from collections.abc import Iterable
from typing import TYPE_CHECKING

from distlab._base.checks import short

if TYPE_CHECKING:
    from distlab._core import Runner, Wait
    from distlab._nodes.node import Node

KINDS_SHOWN = 6
_PACKAGE = os.path.dirname(__file__)


def describe_wait(wait: Wait) -> str:
    """Return the words that follow "waits for"."""
    if wait.places is not None:
        key = "" if wait.places.key is None else f" with the key {short(wait.places.key)}"
        return f"the pool {wait.places.name!r}{key}"
    if wait.condition is not None:
        return "its condition"
    return f"replies to {wait.type}" if wait.gathers else f"the reply of {wait.dests[0]} to {wait.type}"


def _find_line(coroutine: object) -> str:
    """Return the innermost line of the user's code at which a coroutine waits, as " (line 7)", or ""."""
    line = ""
    while inspect.iscoroutine(coroutine) and (frame := coroutine.cr_frame):
        if not frame.f_code.co_filename.startswith(_PACKAGE):
            line = f" (line {frame.f_lineno})"
        coroutine = coroutine.cr_await
    return line


def _describe_cause(runner: Runner) -> str | None:
    """Say what a task waits for. Return None if a timer will end that wait."""
    awaited = runner.waits_for
    if isinstance(awaited, type(runner)):
        return f"the task {awaited.name}"
    return None if awaited is None or awaited.timer is not None else describe_wait(awaited)


def has_waiting_task(nodes: Iterable[Node | None]) -> bool:
    """Whether a task of these nodes has not ended."""
    return any(node is not None and node._dl_tasks is not None and node._dl_tasks.runners for node in nodes)


def describe_waiting(nodes: Iterable[Node | None]) -> str:
    """Return a sentence on the tasks that wait without a timeout, or "" if there are none."""
    counts = Counter(
        (node.id, runner.name + _find_line(runner.coroutine), cause)
        for node in nodes
        if node is not None and node._dl_tasks is not None
        for runner in node._dl_tasks.runners
        if (cause := _describe_cause(runner))
    )
    parts = [
        f"{task} on {node_id} waits for {cause}" + (f", {count} times" if count > 1 else "")
        for (node_id, task, cause), count in counts.items()
    ]
    rest = f"; and {len(parts) - KINDS_SHOWN} more" if len(parts) > KINDS_SHOWN else ""
    return f"At the end, {'; '.join(parts[:KINDS_SHOWN])}{rest}." if parts else ""
