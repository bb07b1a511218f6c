"""The tasks of a node: coroutines that run within its steps, and wait for time, replies or a state.

There is no event loop. A task yields what it waits for, and the step that ends this wait resumes the task.
The base classes in C (csrc/binding/node_tasks.h) do what every wait needs, and call methods here
for the rest.
"""

from __future__ import annotations

import sys
from collections.abc import Coroutine, Generator
from types import CoroutineType
from typing import TYPE_CHECKING, Any, Generic, NoReturn, TypeVar, cast

from distlab import _core
from distlab._base import tracebacks
from distlab._base.checks import integer, short, warn
from distlab._base.notices import about_own_code
from distlab._base.wait_words import FIRST_CALL_ID
from distlab._core import Runner
from distlab._nodes import foreign_waits
from distlab._nodes.times import TimeOrRange, draw_range
from distlab._nodes.waiting_tasks import describe_wait

if TYPE_CHECKING:
    from distlab._nodes.node import Node

# What an async def returns, and what sleep, until and call do.
COROUTINES: tuple[type[Coroutine[Any, Any, Any]], ...] = (CoroutineType, cast(Any, _core.Wait))
Result = TypeVar("Result")
Failure = tuple[str, float, BaseException]  # the name of a task, the time at which it failed, and why


def make_timeout(text: str) -> TimeoutError:
    """Return the error of a wait that has timed out, marked to tell it from the user's own."""
    error = TimeoutError(text)
    vars(error)["_dl_is_of_call"] = True
    return error


def _is_timeout_of_call(error: BaseException) -> bool:
    return "_dl_is_of_call" in vars(error)


def _collect_error(runner: Runner) -> None:
    """Note that the user's code has seen or dismissed the exception of this task."""
    if runner.creator is not None and runner.creator.failed_children:
        runner.creator.failed_children.pop(runner, None)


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
        failed = runner.creator.failed_children if runner.creator else None
        if failed and runner in failed:
            self._tasks.fail_for_child(runner, failed[runner])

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
            _collect_error(runner)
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
        self.has_cancelled = False  # if so, a coroutine may be dropped through nobody's fault
        stage.expect_tasks()

    # Steps

    def fail(self, error: BaseException) -> None:
        """End the run with this step, whatever the node's code catches. The first error counts."""
        if self.mistake is None:
            self.mistake = error

    def _expire(self, wait: _core.Wait) -> TimeoutError:
        """Return the error of a wait that has timed out."""
        if wait.gathers:
            gathering: Any = wait
            return gathering.make_error()
        if wait.dests is not None:
            return make_timeout(f"{wait.dests[0]} did not reply to {wait.type} in time")
        return make_timeout(f"the task has waited too long for {describe_wait(wait)}")

    # What a node asks for

    def start(self, coroutine: Coroutine[Any, Any, Any]) -> Task[Any]:
        """Run a handler's coroutine up to its first wait, and return its task."""
        runner = self.add(coroutine, None)
        task: Task[Any] = Task(self, runner)
        self.advance(runner)
        return task

    def create(self, coroutine: Coroutine[Any, Any, Result]) -> Task[Result]:
        """Return a task that begins when the running handler or task has returned or waits."""
        if type(coroutine) is not CoroutineType and not isinstance(coroutine, Coroutine):
            hint = "; call it, as in create_task(self.gossip())" if callable(coroutine) else ""
            raise TypeError(f"create_task needs the call of an async def, not {short(coroutine)}{hint}")
        runner = self.add(coroutine, self.current)
        self.ready.append(runner)
        return Task(self, runner)

    def _check_pool(self, name: object, size: object) -> int:
        """Return the size of a pool, or refuse it or the name."""
        if type(name) is not str:
            raise TypeError(f'the name of a pool must be text, not {short(name)}: pool("rows", key=7)')
        if isinstance(size, float) and size.is_integer():
            size = int(size)
        return integer("the size of a pool", size, 1, sys.maxsize)

    def _refuse_condition(self, condition: object, result: object) -> NoReturn:
        """Refuse a condition that is no function, or whose result is a function or a coroutine."""
        if isinstance(result, Coroutine):
            result.close()
            raise TypeError("the condition of until cannot wait; give a plain function")
        if callable(condition):
            raise TypeError(f"the condition of until returns {short(result)}, which is always true; call it")
        raise TypeError(f"until takes a function, as in until(lambda: self.is_ready), not {short(condition)}")

    def _add_timer(self, purpose: str) -> None:
        """Add a free timer for this purpose, which begins its name."""
        is_taken, names = self.timer_pools.setdefault(purpose, (bytearray(), []))
        names.append(f"{purpose} #{len(names) + 1}" if names else purpose)
        is_taken.append(False)

    def _draw_range(self, time: TimeOrRange) -> tuple[float, float]:
        return draw_range(time, self.node._dl_stage.random)

    def cancel(self, runner: Runner) -> bool:
        """Have CancelledError raised in a task. As in asyncio, a task that awaits another cancels that."""
        _collect_error(runner)
        if runner.is_done or self.has_ended:
            return False
        if not self.has_cancelled:
            self.node._dl_stage.expect_cancellations()
        self.has_cancelled = True
        visited = {runner}
        while isinstance(runner.waits_for, Runner) and runner.waits_for not in visited:
            runner = runner.waits_for
            visited.add(runner)
        for cancelled in visited:
            cancelled.is_cancel_requested = True
        runner.must_cancel = True
        if isinstance(runner.waits_for, _core.Wait):
            self.end_wait(runner.waits_for, None, None)
        elif runner.waits_for is not None:  # tasks that await each other
            runner.waits_for.awaiters.remove(runner)
            self.wake(runner, None)
        return True

    # Running a task

    def _make_cancellation(self) -> BaseException:
        import asyncio  # takes 20 ms, which most runs need not spend

        return asyncio.CancelledError()

    def _catch(self, raised: BaseException) -> tuple[object, BaseException | None]:
        """Called when resuming a task has raised an exception. Return the task's value and its error."""
        if isinstance(raised, StopIteration):
            return raised.value, None
        if isinstance(raised, Exception) or _is_cancellation(raised):
            return None, raised
        raise raised

    def _suspend(self, runner: Runner, awaited: object) -> None:
        """Called when a task has yielded something else than a `Wait`."""
        if awaited is runner:
            self.wake(runner, RuntimeError("a task cannot await itself"))
            return
        if isinstance(awaited, Runner) and awaited in self.runners:
            awaited.awaiters = awaited.awaiters or []
            awaited.awaiters.append(runner)
        else:
            self.mistake = runner.pending_error = foreign_waits.make_error()
            self.advance(runner)  # gives the error the user's frames
            return
        runner.waits_for = awaited
        if runner.must_cancel:  # it has cancelled itself
            runner.must_cancel = False  # the awaited task gets the cancellation, and may catch it
            self.cancel(runner)

    def _finish(self, runner: Runner, error: BaseException | None) -> None:
        """Record the errors of a finished task. An exception that nobody can collect ends the run."""
        if runner.must_cancel and error is None:  # it has cancelled itself, and has not waited since
            runner.value, error = None, self._make_cancellation()
        runner.error = error
        if error is not None and not runner.awaiters and not runner.is_cancel_requested:
            self._warn_of_stray_cancellation(runner, error)
        if error is not None and not runner.awaiters and not _is_cancellation(error):
            self._keep_for_creator(runner, error)
        else:
            runner.creator = None
        for child, child_error in (runner.failed_children or {}).items():
            self.fail_for_child(child, child_error)

    def _keep_for_creator(self, runner: Runner, error: BaseException) -> None:
        """Keep a task's exception if its creator still runs and the user holds the task; else end the run."""
        if runner.creator is None or runner.creator.is_done or not runner.is_held:
            self.fail(error)
            return
        runner.creator.failed_children = runner.creator.failed_children or {}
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
            for child, error in (runner.failed_children or {}).items():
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
    if isinstance(result, COROUTINES):
        return tasks_of(node).start(result)
    tasks = node._dl_tasks
    return None if tasks is None or tasks.current is None else _Finished()


def _is_cancellation(error: BaseException | None) -> bool:
    asyncio = sys.modules.get("asyncio")
    return asyncio is not None and isinstance(error, asyncio.CancelledError)
