"""Mistakes in a class of nodes or in the keywords of a cluster that can be found before it runs."""

from __future__ import annotations

import contextlib
import difflib
import dis
import functools
import inspect
from collections.abc import Container, Iterable, Iterator
from numbers import Real
from types import CodeType, FunctionType
from typing import TYPE_CHECKING

from distlab._base.checks import RESERVED, nearest, seconds, short
from distlab._base.notices import Notice, about_own_code
from distlab._base.user_signature import signature_of
from distlab._core import UnknownNameError
from distlab._nodes.node import EVENTS, Node

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster

ALIKE = 0.85  # the least similarity (difflib's ratio) of a typo; "los" and "loss" are just above it
SIZE_METHOD = "message_size"
MIX_OPTIONS = ("read_fraction", "cas_fraction")
_ARGUMENTS = {"on_start": (), "on_restart": (), "on_message": ("message",), "on_timer": ("name",)}
_OTHER_NAMES = {
    "oninit": "on_start",
    "start": "on_start",
    "onrecover": "on_restart",
    "onreboot": "on_restart",
}


def check_class(given: object) -> None:
    """Raise a TypeError unless this is a class of nodes whose handlers can be called."""
    if hasattr(given, "node_class") and not isinstance(given, type):
        return
    if isinstance(given, Node):
        raise TypeError(f"nodes must be classes: write {type(given).__name__} without parentheses")
    if not (isinstance(given, type) and issubclass(given, Node)):
        raise TypeError(f"nodes must be classes derived from dl.Node, not {short(given)}")
    if given.__init__ is not object.__init__:
        raise TypeError(
            f"{given.__name__} cannot have __init__: create the state in on_start(self), and read the "
            "keywords of the cluster from self.params"
        )
    for name, value in _collect_members(given).items():
        if isinstance(value, (list, dict, set)) and not name.isupper() and not name.startswith("__"):
            raise TypeError(
                f"{given.__name__}.{name} would be shared by all nodes and survive crashes: set "
                f"self.{name} in on_start, or call it {name.upper()} if it is a constant"
            )
        if isinstance(value, FunctionType):
            _check_method(given, name, value)


def _collect_members(kind: type) -> dict[str, object]:
    return {
        name: value
        for base in kind.__mro__[::-1]
        if base not in Node.__mro__
        for name, value in vars(base).items()
    }


def _accepts_arguments(method: FunctionType, count: int) -> bool:
    try:
        signature_of(method).bind(*range(count + 1))
    except TypeError:
        return False
    return True


def _check_method(kind: type, name: str, method: FunctionType) -> None:
    where = f"{kind.__name__}.{name}"
    if name.startswith("on_") and (inspect.isgeneratorfunction(method) or inspect.isasyncgenfunction(method)):
        raise TypeError(f"{where} cannot wait with yield: use async def, and await self.sleep or self.call")
    if name in EVENTS and not _accepts_arguments(method, len(_ARGUMENTS[name])):
        raise TypeError(f"{where} must be defined as {name}({', '.join(('self', *_ARGUMENTS[name]))})")
    if name in EVENTS or not _accepts_arguments(method, 0):
        return
    bare_name = name.lower().replace("_", "")
    intended_name = _OTHER_NAMES.get(bare_name) or (
        _find_near_name(name, EVENTS[:2], 0.8) if bare_name.startswith("on") else None
    )
    if (
        intended_name
        and getattr(kind, intended_name) is getattr(Node, intended_name)
        and name not in mentioned([kind])
    ):
        raise TypeError(f"{where} is never called; did you mean {intended_name}?")


def _find_near_name(name: str, known: Iterable[str], ratio: float = ALIKE) -> str | None:
    """Return the name in `known` that `name` could be a typo of, or None."""
    by_bare_name = {other.replace("_", ""): other for other in known}
    word = name.lower().replace("_", "")
    swapped = [word[:k] + word[k + 1] + word[k] + word[k + 2 :] for k in range(len(word) - 1)]
    matches = [other for other in [word, *swapped] if other in by_bare_name] or difflib.get_close_matches(
        word, by_bare_name, 1, ratio
    )
    return by_bare_name[matches[0]] if matches else None


def mentioned(objects: Iterable[object], *, with_texts: bool = True) -> set[str]:
    """Return the names in these classes and functions and in those they call, and their string constants."""
    return {word for _, words in _find_functions(objects, with_texts) for word in words}


def _find_functions(objects: Iterable[object], with_texts: bool) -> Iterator[tuple[FunctionType, set[str]]]:
    """Yield the functions in these classes and functions, and those they call, each with its words."""
    todo = list(objects)
    seen = set()
    while todo:
        item = todo.pop()
        if id(item) in seen:
            continue
        seen.add(id(item))
        if isinstance(item, type):
            todo += _collect_members(item).values()
            # An overridden method may still be called through super().
            todo += [base for base in item.__bases__ if issubclass(base, Node) and base is not Node]
        elif isinstance(item, (property, staticmethod, classmethod)):
            todo.append(item.fget if isinstance(item, property) else item.__func__)
        elif isinstance(item, FunctionType):
            function_words = _collect_words(item.__code__, with_texts)
            yield item, function_words
            used = [item.__globals__.get(word) for word in function_words]
            used.append(getattr(item, "__wrapped__", None))
            for cell in item.__closure__ or ():
                with contextlib.suppress(ValueError):  # a variable that is assigned later
                    used.append(cell.cell_contents)
            todo += [other for other in used if isinstance(other, FunctionType)]


def reads_parameter(objects: Iterable[object], name: str) -> bool:
    """Return whether these classes and functions read `name` from ``params``, and not merely mention it."""
    functions = _find_functions(objects, with_texts=True)
    return any(name in words and _follows_params(function.__code__, name) for function, words in functions)


def _follows_params(code: CodeType, name: str) -> bool:
    """Whether `name` comes right after ``params``, or after a variable to which that was assigned."""
    aliases = {"params"}
    follows_alias = False
    for instruction in dis.get_instructions(code):
        argument = instruction.argval
        if instruction.opname == "EXTENDED_ARG" or (follows_alias and argument == "get"):
            continue
        if isinstance(argument, CodeType) and _follows_params(argument, name):
            return True
        # From Python 3.13 on, one instruction can name two variables.
        words = argument if isinstance(argument, tuple) and argument else (argument,)
        if follows_alias and words[0] == name:
            return True
        if follows_alias and instruction.opname.startswith(("STORE_FAST", "STORE_DEREF")):
            aliases.add(words[0])
        follows_alias = words[-1] in aliases
    return False


def _collect_words(code: CodeType, with_texts: bool) -> set[str]:
    words = set(code.co_names)
    for value in code.co_consts:
        if isinstance(value, CodeType):
            words |= _collect_words(value, with_texts)
        elif with_texts and isinstance(value, str):
            words.add(value)
    return words


def list_unread_conditional(cluster: Cluster, names: Iterable[str]) -> list[str]:
    """Return those `names` of built-in parameters that apply only conditionally and that no node mentions."""
    conditional = [name for name in names if name in cluster.model._conditional]
    mentioned_names = (
        mentioned(node for node in cluster.nodes if isinstance(node, type)) if conditional else set()
    )
    return [name for name in conditional if name not in mentioned_names]


def is_async(member: object) -> bool:
    """Whether a member of a class is an ``async def``, also under a decorator."""
    if inspect.iscoroutinefunction(member):
        return True
    return inspect.isfunction(member) and inspect.iscoroutinefunction(inspect.unwrap(member))


@functools.lru_cache(maxsize=64)
def may_wait(kind: type) -> bool:
    """Whether a class of nodes has an ``async def``, or starts tasks."""
    members = [member for base in kind.__mro__ if base not in Node.__mro__ for member in vars(base).values()]
    if any(map(is_async, members)):
        return True
    is_inherited = getattr(kind, "create_task", None) is Node.create_task
    return is_inherited and "create_task" in mentioned([kind], with_texts=False)


def _has_size_method(kind: type) -> bool:
    method = inspect.getattr_static(kind, SIZE_METHOD, None)
    return isinstance(method, FunctionType) and _accepts_arguments(method, 1)


@functools.lru_cache(maxsize=64)
def sizes_messages(kind: type) -> bool:
    """Whether the cluster calls this class's method ``message_size`` to get the size of its messages.

    A class whose own code calls ``message_size`` is taken to use it as a helper, and the cluster ignores it.
    This keeps classes working that were written before the name was reserved.
    """
    if not _has_size_method(kind):
        return False
    bases = [base for base in kind.__mro__ if base not in Node.__mro__]
    others = [member for base in bases for name, member in vars(base).items() if name != SIZE_METHOD]
    return SIZE_METHOD not in mentioned(member for member in others if not isinstance(member, type))


def check_size_methods(nodes: Iterable[object]) -> Iterator[Notice]:
    """Yield a notice for each class whose ``message_size`` is ignored; see `sizes_messages`."""
    for kind in dict.fromkeys(node for node in nodes if isinstance(node, type)):
        if _has_size_method(kind) and not sizes_messages(kind):
            sentence = (
                f"{kind.__name__} uses {SIZE_METHOD} itself, so that method does not set the size of its "
                "messages; if it should, let it and your handlers call a method of another name"
            )
            yield about_own_code("nodes", sentence)


def find_own_mix_names(cluster: Cluster, given: Container[str]) -> list[str]:
    """Return the names from MIX_OPTIONS that are in `given` and that a node's code mentions.

    They are treated as user parameters, not workload options, because older user code already has such names.
    """
    classes = tuple({node: None for node in cluster.nodes if isinstance(node, type)})
    return [name for name in MIX_OPTIONS if name in given and name in mentioned_by_code(classes)]


def mentioned_by_code(code: tuple[object, ...]) -> set[str]:
    """Like `mentioned`, but remembers the answers for the latest classes and functions."""
    return _mentioned_cached(tuple(item for item in code if isinstance(item, (type, FunctionType))))


_mentioned_cached = functools.lru_cache(maxsize=16)(mentioned)


def assumes_steady_clocks(cluster: Cluster) -> bool:
    """Return whether the cluster has ``clock_jump=0``, which keeps a swarm from letting wall clocks jump."""
    value = cluster.params.get("clock_jump")
    if isinstance(value, str):
        with contextlib.suppress(TypeError, ValueError):  # an own parameter may be any text
            value = seconds("clock_jump", value)
    return isinstance(value, Real) and value == 0


def check_user_parameters(cluster: Cluster, names: Iterable[str], built_in: Iterable[str]) -> list[Notice]:
    """Check the user parameters `names` for typos.

    Raise one error that lists all those that seem to be misspelt built-in parameters. If there are none,
    return a notice for each name that merely resembles a built-in parameter, or that no node reads.
    """
    built_in = list(built_in)
    checks = [*cluster.invariants, *cluster.promises.get("settled", ())]
    mentioned_names = mentioned([*(node for node in cluster.nodes if isinstance(node, type)), *checks])
    notices: list[Notice] = []
    messages = {}
    for name in names:
        if name == "clock_jump" and assumes_steady_clocks(cluster):
            continue
        try:
            notices += _check_parameter(name, built_in, mentioned_names)
        except UnknownNameError as error:
            messages[name] = str(error)
    if not messages:
        return notices
    from distlab._base.joined_errors import join_errors
    from distlab._inputs.mistakes.unknown_names import find_renames

    misspelt = {name: cluster.params[name] for name in messages}
    renames = find_renames(cluster.model, misspelt, [*cluster.settings, *cluster.params, "nodes"])
    is_as_hinted = all(right == _find_near_name(name, built_in) for name, right in renames.items())
    raise join_errors(messages.values(), renames if is_as_hinted else None)


def _check_parameter(name: str, built_in: list[str], mentioned_names: Container[str]) -> Iterator[Notice]:
    """Raise an error or yield a notice if a user parameter resembles a built-in one, or no node reads it."""
    if name in RESERVED:
        raise UnknownNameError(f"{name} is an argument of run or sweep, not a parameter of the cluster")
    if name == "get" or name.startswith("_"):
        raise ValueError(f"a parameter cannot be called {name!r}")
    if name not in mentioned_names and (word := _find_near_name(name, ("seed", "trace", "keep"))):
        raise UnknownNameError(f"no node reads self.params.{name}; did you mean {word!r} of run?")
    lookalike = _find_near_name(name, built_in)
    if name in mentioned_names and lookalike and abs(len(lookalike) - len(name)) <= 1:
        sentence = (
            f"{name} is your own parameter and does not set the built-in {lookalike}; give it a name that "
            "differs more"
        )
        yield about_own_code(name, sentence)
    elif lookalike and name not in mentioned_names:
        raise UnknownNameError(f"no node reads self.params.{name}; did you mean the built-in {lookalike!r}?")
    elif name not in mentioned_names:
        suggestion = nearest(name, built_in)
        hint = f"; did you mean the built-in {suggestion!r}?" if suggestion else ""
        sentence = f"{name} has no effect, because no node reads self.params.{name}{hint}"
        yield about_own_code(name, sentence)
