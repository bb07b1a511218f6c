"""End the tasks of a node that crashes, or whose run is over, so that nothing more takes effect.

Python cannot drop a coroutine without running its ``finally`` blocks. So they run here, on a node that is cut
off from its cluster, once nobody looks at its state any more.
"""

from __future__ import annotations

import copy
import functools
import random
import sys
from collections.abc import Coroutine, Sequence
from typing import TYPE_CHECKING, Any

from distlab._base import draws

if TYPE_CHECKING:
    from distlab._nodes.node import Node
    from distlab._nodes.tasks import Tasks


def _do_nothing(*arguments: object) -> None:
    pass


class _DeafHost:
    """Accepts every action of a node, and does nothing."""

    def __getattr__(self, name: str) -> Any:
        return _do_nothing


class _DeafStage:
    """A stage that tells a node what its own stage does, but on which its actions have no effect."""

    host = _DeafHost()
    now = wall = 0.0
    persist = record = stop = expect_tasks = staticmethod(_do_nothing)

    def __init__(self, stage: object) -> None:
        self._stage = stage

    @functools.cached_property
    def random(self) -> random.Random:
        return random.Random(0)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stage, name)


def end_node(node: Node) -> None:
    """End the tasks of a node whose state nobody will see again, and let nothing that it does take effect.

    Python frees that state at any later time, and then runs the ``finally`` blocks of its generators.
    """
    stage = node._dl_stage
    node._dl_stage = _DeafStage(stage)
    tasks = node._dl_tasks
    if tasks is None:
        return
    tasks.has_ended = True
    tasks.host = _DeafStage.host
    stage.next_call_ids[node._dl_id] = tasks.next_id
    with draws.of_run(0):
        _close_all(tasks)


def copy_states(nodes: Sequence[Node | None]) -> list[dict[str, Any] | None]:
    """Return the attributes of each node, out of the reach of the tasks that `end_node` will close.

    An attribute that cannot be copied is returned as it is.
    """
    copies: dict[int, object] = {id(node): node for node in nodes}  # what nodes share is copied once
    # New dicts: when Python 3.13 or 3.14 collects a node, it can empty the lists in the node's own dict.
    states = [None if node is None else dict(vars(node)) for node in nodes]
    for node, state in zip(nodes, states, strict=True):
        if node is None or state is None or node._dl_tasks is None or not node._dl_tasks.runners:
            continue
        for name, value in state.items():
            known = len(copies)
            try:
                state[name] = copy.deepcopy(value, copies)
            except Exception:  # noqa: BLE001 - any object can be state
                while len(copies) > known:  # these may be half made
                    copies.popitem()
    return states


def _close_all(tasks: Tasks) -> None:
    """Close the coroutines, also those that are started meanwhile, and forget what they waited for."""
    stubborn: list[Coroutine[Any, Any, Any]] = []
    while tasks.runners:
        runner, _ = tasks.runners.popitem()
        runner.waits_for = None
        try:
            runner.coroutine.close()
        except KeyboardInterrupt:
            raise
        except BaseException:  # noqa: BLE001 - also what they raise has no effect
            stubborn.append(runner.coroutine)
        del runner.coroutine
    if stubborn:
        _drop_quietly(stubborn)
    tasks.ready.clear()
    tasks.conditions.clear()
    tasks.pools.clear()
    tasks.calls.clear()
    tasks.timers.clear()
    if tasks.runners:
        _close_all(tasks)


def _drop_quietly(coroutines: list[Coroutine[Any, Any, Any]]) -> None:
    """Free coroutines that went on waiting when they were closed, without Python's complaint about it."""
    outer_hook = sys.unraisablehook
    sys.unraisablehook = _do_nothing
    try:
        coroutines.clear()
    finally:
        sys.unraisablehook = outer_hook
