"""Keep running nodes away from asyncio's loop, and fail the step of one that drops a coroutine.

Both need settings of the interpreter. To change those at each step would cost more than the step, so
`isolated` surrounds a whole call of the core.
"""

from __future__ import annotations

import contextlib
import functools
import re
import sys
import threading
import warnings
from collections.abc import Callable, Iterator
from types import CoroutineType
from typing import TYPE_CHECKING, Any, ParamSpec, Protocol

from distlab._nodes import foreign_waits, forgotten_awaits
from distlab._nodes.tasks import Result, Tasks, tasks_of

if TYPE_CHECKING:
    from distlab._nodes.node import Node

Arguments = ParamSpec("Arguments")
# With this filter, Python passes a coroutine that was never awaited to `sys.unraisablehook`.
_NEVER_AWAITED = ("error", re.compile("coroutine .* was never awaited"), RuntimeWarning, None, 0)


class SteppingStage(Protocol):
    """Knows the node whose handler or task is running; that is None between steps."""

    stepping: Node | None


class _Block:
    """One use of `isolated`. `stage` is that of the latest run in it."""

    def __init__(self) -> None:
        self.stage: SteppingStage | None = None
        self.undo = contextlib.ExitStack()
        self.is_loop_shut_out = False

    @property
    def node(self) -> Node | None:
        return None if self.stage is None else self.stage.stepping

    def find_tasks(self) -> Tasks | None:
        """Return the tasks of the node whose step is under way, or None between steps."""
        return None if self.node is None else tasks_of(self.node)


class _Current(threading.local):
    block: _Block | None = None


_current = _Current()
_lock = threading.RLock()
_outer_hooks: list[Any] = []  # for each open block of any thread, the hook from before the first of them


@contextlib.contextmanager
def isolated() -> Iterator[None]:
    """Surround code that runs nodes in this thread. Each of its stages must call `enter`."""
    block = _Block()
    with block.undo as undo:
        undo.callback(setattr, _current, "block", _current.block)
        _current.block = block
        undo.enter_context(_hooked())
        undo.callback(sys.set_coroutine_origin_tracking_depth, sys.get_coroutine_origin_tracking_depth())
        sys.set_coroutine_origin_tracking_depth(1)
        # `filterwarnings` would make Python forget which warnings it has shown, and show them in every run.
        filters: Any = warnings.filters
        filters.insert(0, _NEVER_AWAITED)
        undo.callback(_remove_filter, filters)
        yield


def isolate(function: Callable[Arguments, Result]) -> Callable[Arguments, Result]:
    """Decorate a function with `isolated`, without a frame of contextlib among the user's in a traceback."""

    @functools.wraps(function)
    def call(*arguments: Arguments.args, **keywords: Arguments.kwargs) -> Result:
        with isolated():
            return function(*arguments, **keywords)

    return call


def _remove_filter(filters: list[object]) -> None:
    with contextlib.suppress(ValueError):  # the user's code has reset the filters
        filters.remove(_NEVER_AWAITED)


@contextlib.contextmanager
def _hooked() -> Iterator[None]:
    with _lock:
        _outer_hooks.append(_outer_hooks[0] if _outer_hooks else sys.unraisablehook)
        sys.unraisablehook = _report_unraisable
    try:
        yield
    finally:
        with _lock:
            outer_hook = _outer_hooks.pop()
            if not _outer_hooks:
                sys.unraisablehook = outer_hook


def _report_unraisable(report: Any) -> None:
    """Fail the step of the node that has dropped a coroutine. Report anything else as Python would."""
    coroutine = _find_dropped_coroutine(report)
    if coroutine is None:
        next(iter(_outer_hooks), sys.__unraisablehook__)(report)
        return
    node = None if _current.block is None else _current.block.node
    if not forgotten_awaits.blame_node(coroutine, node, sys._getframe().f_back):
        code = coroutine.cr_code
        warnings.showwarning(report.exc_value, RuntimeWarning, code.co_filename, code.co_firstlineno)


def _find_dropped_coroutine(report: Any) -> Any:
    """Return the coroutine that was never awaited, or None if the report is about something else.

    Python 3.14 leaves `report.object` empty. In all versions, the function that has warned holds it.
    """
    is_ours = report.exc_type is RuntimeWarning and _NEVER_AWAITED[1].match(str(report.exc_value))
    if not is_ours or report.exc_traceback is None:
        return None
    variables = report.exc_traceback.tb_frame.f_locals.values()
    return next((value for value in variables if type(value) is CoroutineType), None)


def note_origins(is_wanted: bool) -> None:
    """Say whether Python is to note where each coroutine is created."""
    if _current.block is not None:
        sys.set_coroutine_origin_tracking_depth(int(is_wanted))


def enter(stage: SteppingStage, *, has_tasks: bool) -> None:
    """Say that the nodes of this stage take the next steps, and whether any of them is known to wait.

    Until one does, a plain handler may finish a coroutine with ``asyncio.run``, unless a loop runs already.
    """
    block = _current.block
    if block is None:
        return
    block.stage = stage
    if not block.is_loop_shut_out and "asyncio" in sys.modules and (has_tasks or foreign_waits.get_loop()):
        block.is_loop_shut_out = True
        block.undo.enter_context(foreign_waits.without_loop(block.find_tasks))
