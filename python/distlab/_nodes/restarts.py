"""The default restart of a node.

``on_start`` runs on an empty state until it returns or first waits. Then the persisted attributes are put
back. Where that would lose what is on disk, or might not be what the code means, the restart is refused.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Coroutine, Sequence
from typing import TYPE_CHECKING, Any

from distlab._nodes.early_reads import EarlyReads
from distlab._nodes.tasks import COROUTINES, Task, Tasks, start_handler, tasks_of

if TYPE_CHECKING:
    from distlab._core import Runner
    from distlab._nodes.node import Node

ACTIONS = frozenset(["send", "agree", "record"])  # through these, a value leaves the node
USES_EARLY = (
    "after a restart, on_start {uses} the persisted self.{name} before its first wait, while that still has "
    "its initial value; write await self.sleep(0) after the initial values, or define on_restart"
)
OVERWRITES = (
    "after a restart, {task} overwrites the persisted self.{name}; give self.{name} its initial value in "
    "on_start, before any wait, or define on_restart"
)


def start_again(node: Node) -> object:
    """Restart a node that has only its persisted attributes. Return what `start_handler` does.

    If ``on_start`` calls ``persist``, attributes that are already on disk keep their stored values.
    """
    stage = node._dl_stage
    persisted = dict(vars(node))
    vars(node).clear()
    stage.sheltered = persisted
    try:
        result = call_on_start(node, node.on_start)
    finally:
        stage.sheltered = {}
    vars(node).update(persisted)
    return result if isinstance(result, Task) else start_handler(node, result)


def call_on_start(node: Node, on_start: Callable[[], object]) -> object:
    """Call ``on_start``, and return its result. In a default restart, also check what it does."""
    persisted = list(node._dl_stage.sheltered)
    result = on_start()
    if persisted and isinstance(result, COROUTINES):
        result = _start_main_loop(node, result)
    uninitialised = [name for name in persisted if name not in vars(node) and not hasattr(type(node), name)]
    if uninitialised and node._dl_tasks is not None:
        for runner in node._dl_tasks.runners:
            watched: Any = _WatchedCoroutine(runner, node._dl_tasks, uninitialised)
            runner.coroutine = watched
    return result


def _start_main_loop(node: Node, loop: Coroutine[Any, Any, Any]) -> Task[Any]:
    """Run the coroutine of ``on_start`` up to its first wait, and return its task.

    What a loop does until then may be its first turn, which was to go on from the persisted attributes. So
    it may do anything but read or persist their initial values.
    """
    tasks = tasks_of(node)
    stage = node._dl_stage
    observed = node._dl_stage = _Observed(stage, set())
    try:
        task = tasks.start(loop)
    finally:
        node._dl_stage = stage
    if task.done():
        return task
    initial = {name: vars(node)[name] for name in stage.sheltered if name in vars(node)}
    reset = [name for name, value in initial.items() if not _are_equal(value, stage.sheltered[name])]
    reads = EarlyReads(type(node), loop, reset)
    for uses, names in (
        ("persists", observed.persisted & initial.keys()),
        ("reads", reads.certain),
        ("may use", reads.possible if observed.used & ACTIONS or observed.persisted else set()),
    ):
        if names:
            tasks.fail(RuntimeError(USES_EARLY.format(uses=uses, name=min(names))))
    return task


def _are_equal(value: object, stored: object) -> bool:
    """Whether a value equals plain data. Comparing the types first keeps arrays from answering."""
    return type(value) is type(stored) and value == stored


class _Observed:
    """Stands for a stage or its host, and adds the names of the members that a node uses to `used`."""

    def __init__(self, target: Any, used: set[str]) -> None:
        self._target = target
        self.used = used
        self.persisted: set[str] = set()  # the names of attributes

    def persist(self, node: Node, names: Sequence[str]) -> None:
        self.persisted.update(names or vars(node))
        self._target.persist(node, names)

    def __getattr__(self, name: str) -> Any:
        self.used.add(name)
        member = getattr(self._target, name)
        return _Observed(member, self.used) if name == "host" else member


class _WatchedCoroutine:
    """Stands for a coroutine that a restart has begun, and fails the step if it assigns one of `names`.

    These are persisted attributes that have got no initial value yet, so an assignment may be meant as one.
    """

    def __init__(self, runner: Runner, tasks: Tasks, names: list[str]) -> None:
        coroutine = runner.coroutine
        self._name = runner.name
        self._tasks = tasks
        self._names = names
        self.send = functools.partial(self._resume, coroutine.send)
        self.throw = functools.partial(self._resume, coroutine.throw)
        self.close = coroutine.close

    def _resume(self, step: Callable[[Any], object], argument: object) -> object:
        state = vars(self._tasks.node)
        before = {name: state.get(name) for name in self._names}
        try:
            return step(argument)
        finally:
            for name, value in before.items():
                if state.get(name) is not value:
                    self._tasks.fail(RuntimeError(OVERWRITES.format(task=self._name, name=name)))
