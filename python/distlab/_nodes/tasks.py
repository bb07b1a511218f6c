"""The tasks of a node: coroutines that run within its steps, and wait for a timer, replies or each other.

There is no event loop. A task yields what it waits for, and the step that ends this wait resumes the task.
The base classes in C (csrc/binding/node_tasks.h) do what every wait needs, and call methods here
for the rest.
"""

from __future__ import annotations

import sys
from collections.abc import Coroutine, Generator
from types import CoroutineType
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from distlab import _core
from distlab._base import tracebacks
from distlab._base.checks import short, warn
from distlab._base.notices import about_own_code
from distlab._base.wait_words import FIRST_CALL_ID
from distlab._nodes import foreign_waits
from distlab._nodes.times import TimeOrRange, draw_range

if TYPE_CHECKING:
    from distlab._nodes.node import Node

Result = TypeVar("Result")
Failure = tuple[str, float, BaseException]  # the name of a task, the time at which it failed, and why


def make_timeout(text: str) -> TimeoutError:
    """Return the error of a call that got too few replies in time, marked to tell it from the user's own."""
    error = TimeoutError(text)
    vars(error)["_dl_is_of_call"] = True
    return error


def _is_timeout_of_call(error: BaseException) -> bool:
    return "_dl_is_of_call" in vars(error)


class Wait(_core.WaitBase):
    """What a task waits for. This class waits only for its timer, and so is a sleep."""

    __slots__ = ()

    def expire(self, tasks: Tasks) -> None:
        """Called when the timer fires."""
        tasks.end_wait(self, None, None)


class Runner(_core.RunnerBase):
    """A coroutine and its progress. It is apart from `Task`, to tell whether the user still holds that."""

    __slots__ = (
        "awaiters",
        "creator",
        "error",
        "failed_at",
        "failed_children",
        "is_cancel_requested",
        "is_done",
        "is_held",
        "name",
        "value",
    )
    failed_at: float  # on the node's clock; set only for a failure that `Tasks.find_failure` can return

    def __init__(self, coroutine: Coroutine[Any, Any, Any], creator: Runner | None) -> None:
        self.coroutine = coroutine
        self.name: str = getattr(coroutine, "__name__", "a task")
        self.creator = creator
        self.awaiters: list[Runner] = []
        self.failed_children: dict[Runner, BaseException] = {}  # whose exceptions this task may still collect
        self.is_done = self.is_held = self.is_cancel_requested = False
        self.value: Any = None
        self.error: BaseException | None = None

    def collect_error(self) -> None:
        """Note that the user's code has seen or dismissed the exception of this task."""
        if self.creator is not None:
            self.creator.failed_children.pop(self, None)


class Task(Generic[Result]):
    """A coroutine that runs on a node, as ``create_task`` returns it. ``await task`` gives its result."""

    __slots__ = ("__weakref__", "_runner", "_tasks")

    def __init__(self, tasks: Tasks, runner: Runner) -> None:
        self._tasks = tasks
        self._runner = runner
        runner.is_held = True

    def __del__(self) -> None:
        runner = self._runner
        runner.is_held = False
        if runner.creator is not None and runner in runner.creator.failed_children:
            self._tasks.fail_for_child(runner, runner.creator.failed_children[runner])

    def __await__(self) -> Generator[Runner, Any, Result]:
        if not self._runner.is_done or self._tasks.has_ended:
            yield self._runner
        return self.result()

    def done(self) -> bool:
        """Whether the task has returned, has raised an exception, or was cancelled."""
        return self._runner.is_done

    def cancelled(self) -> bool:
        """Whether the task has ended with ``asyncio.CancelledError``."""
        return _is_cancellation(self._runner.error)

    def result(self) -> Result:
        """Return what the finished task has returned, or raise its exception."""
        runner = self._runner
        if not runner.is_done:
            raise RuntimeError(f"the task {runner.name} has no result yet; await it, or ask done() first")
        if runner.error is not None:
            runner.collect_error()
            raise runner.error
        return runner.value

    def cancel(self) -> bool:
        """Raise ``asyncio.CancelledError`` in the task where it waits. Return False if it was done."""
        return self._tasks.cancel(self._runner)

    def __deepcopy__(self, memo: object = None) -> Task[Result]:
        return self

    __copy__ = __deepcopy__

    def __repr__(self) -> str:
        return f"<task {self._runner.name}>"


class _Finished:
    """An awaitable that does not wait."""

    def __await__(self) -> Generator[None, None, None]:
        yield from ()


class Tasks(_core.TasksBase):
    """The tasks of one incarnation of a node. A node gets this object when it first needs it."""

    def __init__(self, node: Node) -> None:
        stage = node._dl_stage
        self.node = node
        self.host = stage.host
        self.id_step = len(stage.servers)
        self.first_id = FIRST_CALL_ID + stage.numbers[node._dl_id]
        self.next_id = stage.next_call_ids.get(node._dl_id, self.first_id)
        self.runners: dict[Runner, None] = {}  # all unfinished tasks, oldest first
        self.has_ended = False
        self.has_cancelled = False  # if so, a coroutine may be dropped through nobody's fault
        stage.expect_tasks()

    # Steps

    def fail(self, error: BaseException) -> None:
        """End the run with this step, whatever the node's code catches. The first error counts."""
        if self.mistake is None:
            self.mistake = error

    def fire(self, name: str) -> object:
        """End the wait that has this timer, or handle a timer of the user."""
        if name not in self.timers:
            return self.node.on_timer(name)
        wait = self.timers[name]
        if wait is not None:
            self.free_timer(wait)
            wait.expire(self)
        return None

    # What a node asks for

    def start(self, coroutine: Coroutine[Any, Any, Any]) -> Task[Any]:
        """Run a handler's coroutine up to its first wait, and return its task."""
        runner = self._add(coroutine, None)
        task: Task[Any] = Task(self, runner)
        self.advance(runner)
        return task

    def create(self, coroutine: Coroutine[Any, Any, Result]) -> Task[Result]:
        """Return a task that begins when the running handler or task has returned or waits."""
        if not isinstance(coroutine, Coroutine):
            hint = "; call it, as in create_task(self.gossip())" if callable(coroutine) else ""
            raise TypeError(f"create_task needs the call of an async def, not {short(coroutine)}{hint}")
        runner = self._add(coroutine, self.current)
        self.ready.append(runner)
        return Task(self, runner)

    def sleep(self, time: TimeOrRange) -> Wait:
        """Return a wait that ends after this time."""
        wait = Wait()
        self.set_timer(wait, f"sleep in {self.current.name if self.current else 'a task'}", time)
        return wait

    def _add_timer(self, purpose: str) -> None:
        """Add a free timer for this purpose, which begins its name."""
        is_taken, names = self.timer_pools.setdefault(purpose, (bytearray(), []))
        names.append(f"{purpose} #{len(names) + 1}" if names else purpose)
        is_taken.append(False)

    def _draw_range(self, time: TimeOrRange) -> tuple[float, float]:
        return draw_range(time, self.node._dl_stage.random)

    def cancel(self, runner: Runner) -> bool:
        """Have CancelledError raised in a task. As in asyncio, a task that awaits another cancels that."""
        runner.collect_error()
        if runner.is_done or self.has_ended:
            return False
        self.has_cancelled = True
        visited = {runner}
        while isinstance(runner.waits_for, Runner) and runner.waits_for not in visited:
            runner = runner.waits_for
            visited.add(runner)
        for cancelled in visited:
            cancelled.is_cancel_requested = True
        runner.must_cancel = True
        if isinstance(runner.waits_for, Wait):
            self.end_wait(runner.waits_for, None, None)
        elif runner.waits_for is not None:  # tasks that await each other
            runner.waits_for.awaiters.remove(runner)
            self.wake(runner, None)
        return True

    # Running a task

    def _add(self, coroutine: Coroutine[Any, Any, Any], creator: Runner | None) -> Runner:
        runner = Runner(coroutine, creator)
        self.runners[runner] = None
        return runner

    def _make_cancellation(self) -> BaseException:
        import asyncio  # takes 20 ms, which most runs need not spend

        return asyncio.CancelledError()

    def _catch(self, runner: Runner, raised: BaseException) -> None:
        """Called when resuming a task has raised an exception."""
        if isinstance(raised, StopIteration):
            self._finish(runner, raised.value, None)
        elif isinstance(raised, Exception) or _is_cancellation(raised):
            self._finish(runner, None, raised)
        else:
            raise raised

    def _suspend(self, runner: Runner, awaited: object) -> None:
        """Called when a task has yielded something else than a `Wait`."""
        if awaited is runner:
            self.wake(runner, RuntimeError("a task cannot await itself"))
            return
        if isinstance(awaited, Runner) and awaited in self.runners:
            awaited.awaiters.append(runner)
        else:
            self.mistake = runner.pending_error = foreign_waits.make_error()
            self.advance(runner)  # gives the error the user's frames
            return
        runner.waits_for = awaited
        if runner.must_cancel:  # it has cancelled itself
            runner.must_cancel = False  # the awaited task gets the cancellation, and may catch it
            self.cancel(runner)

    def _finish(self, runner: Runner, value: object, error: BaseException | None) -> None:
        """Record how a task has ended. An exception that nobody can collect ends the run."""
        if runner.must_cancel and error is None:  # it has cancelled itself, and has not waited since
            value, error = None, self._make_cancellation()
        del self.runners[runner]
        runner.is_done = True
        runner.value = value
        runner.error = error
        for awaiter in runner.awaiters:
            self.wake(awaiter, None)
        if error is not None and not runner.awaiters and not runner.is_cancel_requested:
            self._warn_of_stray_cancellation(runner, error)
        if error is not None and not runner.awaiters and not _is_cancellation(error):
            self._keep_for_creator(runner, error)
        else:
            runner.creator = None  # or a chain of tasks that each start the next would never be freed
        for child, child_error in runner.failed_children.items():
            self.fail_for_child(child, child_error)

    def _keep_for_creator(self, runner: Runner, error: BaseException) -> None:
        """Keep a task's exception if its creator still runs and the user holds the task; else end the run."""
        if runner.creator is None or runner.creator.is_done or not runner.is_held:
            self.fail(error)
            return
        runner.creator.failed_children[runner] = error
        if not _is_timeout_of_call(error):
            runner.failed_at = self.node._dl_stage.now

    def fail_for_child(self, child: Runner, error: BaseException) -> None:
        """End the run, because the exception that this task has kept can no longer be collected."""
        if self.mistake is None and not self.has_ended:
            error.add_note(f"It ended the task {child.name}, which nobody awaited or cancelled.")
            self.mistake = error

    def find_failure(self) -> Failure | None:
        """Return an exception that a task still keeps for its creator.

        The timeout of a call does not count. Of several calls side by side, some time out before their turn
        to be awaited has come, and a crash can fall in between.
        """
        for runner in self.runners:
            for child, error in runner.failed_children.items():
                if not _is_timeout_of_call(error):
                    return child.name, child.failed_at, error
        return None

    def _warn_of_stray_cancellation(self, runner: Runner, error: BaseException) -> None:
        """Warn if the error that has ended a task is the cancellation of another."""
        if not _is_cancellation(error):
            return
        sentence = f"{runner.name} ended with CancelledError, although nobody cancelled it"
        for entry in tracebacks.user_frames(error.__traceback__)[:1]:
            sentence += f" ({tracebacks.place(entry.tb_frame.f_code, entry.tb_lineno)})"
        advice = "catch asyncio.CancelledError where it awaits a task that may be cancelled"
        warn(about_own_code(type(self.node).__name__, f"{sentence}; {advice}"))


def tasks_of(node: Node) -> Tasks:
    """Return the tasks of a node, which are created at the first call."""
    if node._dl_tasks is None:
        node._dl_tasks = Tasks(node)
    return node._dl_tasks


def start_handler(node: Node, result: object) -> Task[Any] | _Finished | None:
    """Start what a handler has returned, if it is a coroutine, and return the task.

    Within a task, the result can always be awaited, since the caller cannot know which handlers are async.
    """
    if type(result) is CoroutineType:
        return tasks_of(node).start(result)
    tasks = node._dl_tasks
    return None if tasks is None or tasks.current is None else _Finished()


def _is_cancellation(error: BaseException | None) -> bool:
    asyncio = sys.modules.get("asyncio")
    return asyncio is not None and isinstance(error, asyncio.CancelledError)
