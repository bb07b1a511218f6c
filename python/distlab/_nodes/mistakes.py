"""Mistakes in a class of nodes or in the keywords of a cluster that can be found before it runs.

The names that occur in a class tell a misspelt keyword from a parameter of its own.
"""

from __future__ import annotations

import contextlib
import difflib
import functools
import inspect
from collections.abc import Callable, Container, Iterable, Iterator
from collections.abc import Set as AbstractSet
from numbers import Real
from types import CodeType, FunctionType
from typing import TYPE_CHECKING

from distlab._base import function_source
from distlab._base.checks import RESERVED, nearest, seconds, short
from distlab._base.node_classes import UNDER_HOST
from distlab._base.notices import Notice, about_own_code
from distlab._base.user_signature import signature_of
from distlab._core import UnknownNameError
from distlab._inputs.model import find
from distlab._nodes import parameters, promises
from distlab._nodes.node import EVENTS, Node

if TYPE_CHECKING:
    from distlab._nodes.cluster import Cluster

ALIKE = 0.85  # the least similarity (difflib's ratio) of a typo; "los" and "loss" are just above it
SIZE_METHOD = "message_size"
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


def list_reads(objects: Iterable[object]) -> set[str]:
    """Return the names that this code may read from ``params``. Unlike `mentioned`, it omits attributes."""
    objects = list(objects)
    names = mentioned(objects, parameters.list_reads)
    return mentioned(objects) if parameters.ANY_NAME in names else names


def mentioned(
    objects: Iterable[object], select: Callable[[CodeType], AbstractSet[str]] | None = None
) -> set[str]:
    """Return the names in these classes and functions and in those they call, and their string constants."""
    words: set[str] = set()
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
        elif type(item) is FunctionType:  # isinstance also accepts the proxy of a learner's function
            function_words = function_source.list_words(item.__code__)
            words |= select(item.__code__) if select else function_words
            used = [item.__globals__.get(word) for word in function_words]
            used.append(getattr(item, "__wrapped__", None))
            for cell in item.__closure__ or ():
                with contextlib.suppress(ValueError):  # a variable that is assigned later
                    used.append(cell.cell_contents)
            todo += [other for other in used if isinstance(other, FunctionType)]
    return words


def list_unread_conditional(cluster: Cluster, names: Iterable[str]) -> list[str]:
    """Return those `names` of built-in parameters that apply only conditionally and that no node mentions."""
    conditional = [name for name in names if name in cluster.model._conditional]
    mentioned_names = (
        mentioned(node for node in cluster.nodes if isinstance(node, type)) if conditional else set()
    )
    return [name for name in conditional if name not in mentioned_names]


@functools.lru_cache(maxsize=64)
def sizes_messages(kind: type) -> bool:
    """Whether this class has a method ``message_size``, which gives the size of its messages."""
    method = inspect.getattr_static(kind, SIZE_METHOD, None)
    return isinstance(method, FunctionType) and _accepts_arguments(method, 1)


def assumes_steady_clocks(cluster: Cluster) -> bool:
    """Return whether the cluster has ``clock_jump=0``, which keeps a swarm from letting wall clocks jump."""
    value = cluster.params.get("clock_jump")
    if isinstance(value, str):
        with contextlib.suppress(TypeError, ValueError):  # an own parameter may be any text
            value = seconds("clock_jump", value)
    return isinstance(value, Real) and value == 0


def refuse_words_of_hosts(cluster: Cluster, names: Iterable[str]) -> None:
    """Refuse the parameters that have a meaning only on the test bed, unless the nodes read them."""
    bed = find("lab.testbed").fields
    words = [name for name in names if name in bed or name in UNDER_HOST]
    if not (words := [name for name in words if not cluster._reads(name)]):
        return
    keywords = {name: f", {name}={short(cluster.params[name], 30)}" for name in words}
    of_design = "".join(text for name, text in keywords.items() if name not in bed)
    of_bed = "".join(text for name, text in keywords.items() if name in bed)
    design = f"dl.setup(cluster{of_design})" if of_design else "cluster"
    raise UnknownNameError(
        f"no node reads self.params.{words[0]}, and a cluster by itself has no {' or '.join(words)}; write "
        f'dl.run("lab.testbed", model={design}{of_bed})'
    )


def check_user_parameters(cluster: Cluster, names: Iterable[str], built_in: Iterable[str]) -> list[Notice]:
    """Check the user parameters `names` for typos.

    Raise one error that lists all those that seem to be misspelt built-in parameters. If there are none,
    return a notice for each name that merely resembles a built-in parameter, or that no node reads.
    """
    built_in = list(built_in)
    checks = [*cluster.invariants, *promises.list_functions(cluster)]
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
