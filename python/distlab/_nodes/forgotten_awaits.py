"""Turn a coroutine that a node drops without ``await`` into an error that names the user's line.

Python reports such a coroutine to one function of the module `warnings`, which is wrapped here. Coroutines
that have nothing to do with a node get Python's usual warning.
"""

from __future__ import annotations

import dis
import functools
import inspect
import sys
import warnings
from collections.abc import Iterable, Iterator
from types import CodeType, CoroutineType, FrameType, FunctionType
from typing import Any

from distlab._base.node_error import NodeError
from distlab._base.tracebacks import is_users
from distlab._nodes.node import Node
from distlab._nodes.tasks import Tasks, tasks_of

Place = tuple[CodeType, int]
ADVICE = (
    "{}(...) was called without await, so it did nothing; write await before it in an async def, or start it "
    "with self.create_task(...)"
)
# What follows a call whose result is dropped, kept or examined, as opposed to awaited or passed on.
_USES_RESULT = ("POP_", "STORE_", "TO_BOOL", "UNPACK_", "GET_ITER", "LIST_APPEND", "RETURN_VALUE")


class ForgottenAwaitError(TypeError):
    """A node has called an ``async def`` and has not awaited the result. `place` is that call, if known."""

    place: Place | None = None


@functools.cache
def install_hook() -> None:
    """From now on, notice the coroutines that nodes drop."""
    module: Any = warnings
    warn_as_usual = module._warn_unawaited_coroutine

    def report(coroutine: Any) -> None:
        if not _blame_node(coroutine, sys._getframe().f_back):
            warn_as_usual(coroutine)

    module._warn_unawaited_coroutine = report


def _blame_node(coroutine: Any, caller: FrameType | None) -> bool:
    """Fail the step of the node that has dropped a coroutine. Return False if no node has."""
    owner = _find_node(coroutine.cr_frame.f_locals.values() if coroutine.cr_frame else ())
    node = _find_node(_list_selves(caller)) if owner is None else owner
    if node is None:
        return False
    tasks = tasks_of(node)
    if tasks.has_ended or tasks.mistake is not None:
        return True
    place = _find_place(coroutine.__name__, node, caller)
    if place is None and tasks.has_cancelled:
        return True
    if place is None and owner is None:
        return False  # the garbage collector may have come across the coroutine of somebody else
    if place is None and caller is not None and is_users(caller.f_code):
        place = caller.f_code, caller.f_lineno
    tasks.mistake = ForgottenAwaitError(ADVICE.format(coroutine.__name__))
    tasks.mistake.place = place
    return True


def _list_selves(frame: FrameType | None) -> Iterator[object]:
    """Yield the objects that a frame and its callers work on."""
    while frame is not None:
        yield from map(frame.f_locals.get, ("self", "tasks"))
        frame = frame.f_back


def _find_node(candidates: Iterable[Any]) -> Node | None:
    for candidate in candidates:
        node = candidate.node if type(candidate) is Tasks else candidate
        if issubclass(type(node), Node) and hasattr(node, "_dl_tasks"):
            return node
    return None


def _find_place(name: str, node: Node, caller: FrameType | None) -> Place | None:
    """Return the likeliest call of `name` without await. `caller` runs as the coroutine is dropped."""
    methods = [member for base in type(node).__mro__ for member in vars(base).values()]
    codes = [method.__code__ for method in methods if type(method) is FunctionType]
    places = list(_find_bare_calls(filter(is_users, codes), name))
    if caller is not None and is_users(caller.f_code):
        here = (caller.f_code, caller.f_lineno)
        own_places = list(_find_bare_calls([caller.f_code], name))
        places = [here] if here in own_places else own_places + places
    return places[0] if places else None


def _find_bare_calls(codes: Iterable[CodeType], name: str) -> Iterator[Place]:
    """Yield the places where a function of this name is called, and its result neither awaited nor passed."""
    for code in codes:
        yield from _find_bare_calls(filter(inspect.iscode, code.co_consts), name)
        loads = set()  # where the expressions that load this name begin
        call = None
        for instruction in dis.get_instructions(code):
            position = instruction.positions or dis.Positions()
            if call is not None and instruction.opname.startswith(_USES_RESULT):
                yield code, call
            call = None
            start = (position.lineno, position.col_offset)
            if instruction.opname.startswith("LOAD_") and instruction.argval == name:
                loads.add(start)
            elif instruction.opname.startswith("CALL") and start in loads:
                loads.remove(start)
                call = position.lineno


def refuse_stored(node: Node) -> None:
    """Raise NodeError if, at the end of a run, an attribute holds calls that lacked their await."""
    mistakes = []
    for name, value in vars(node).items():
        items = value if type(value) is list and value else [value]
        if _is_unstarted(items[0]) and _find_place(items[0].__name__, node, None):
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
    if "'await' expression" in text or "can't be awaited" in text:
        return "Only sleep, call, gather, a task and your own async def take await; send and reply do not."
    return ""
