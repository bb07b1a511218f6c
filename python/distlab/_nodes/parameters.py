"""``self.params``. Each instance of a node has its own copy of every value that it reads and could change.

So no other node, no later incarnation and no other run sees a change. A value is copied when the node first
reads it, because a large cluster has many parameters that most nodes never read.
"""

from __future__ import annotations

import ast
import copy
import functools
import pickle
from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from types import CodeType
from typing import Any, NoReturn, Self

import numpy as np

from distlab import _core
from distlab._base import function_source
from distlab._base.checks import nearest, short
from distlab._inputs.distribution import Distribution

COPIED_ARRAY_MAX = 65_536  # bytes; all nodes share a larger array, which is read-only
ANY_NAME = "*"


@functools.lru_cache(maxsize=4096)
def list_reads(code: CodeType) -> frozenset[str]:
    """The names that a function reads from ``params``; ANY_NAME if it also uses that in another way."""
    if "params" not in function_source.list_words(code):
        return frozenset()
    tree = function_source.syntax_tree(code)
    if tree is None:
        return frozenset([ANY_NAME])
    parents = {child: node for node in ast.walk(tree) for child in ast.iter_child_nodes(node)}
    names = set()
    for node, parent in parents.items():
        if isinstance(node, ast.Attribute) and node.attr == "params":
            match parent, parents.get(parent):
                case ast.Attribute(attr="get"), ast.Call(args=[ast.Constant(value=str(name)), *_]):
                    names.add(name)
                case ast.Subscript(slice=ast.Constant(value=str(name))), _:
                    names.add(name)
                case ast.Attribute(attr=name), _ if name != "get":
                    names.add(name)
                case _:
                    names.add(ANY_NAME)
    return frozenset(names or [ANY_NAME])


class GivenParams:
    """The parameters of a run as they were given.

    `own` names those of the user. `reserved` names keywords that mean something to the cluster, but that a
    node could take for its own. `is_design` is true under a host.
    """

    def __init__(
        self,
        values: Mapping[str, Any],
        own: Sequence[str],
        reserved: Collection[str] = (),
        *,
        is_design: bool = False,
    ) -> None:
        self.values = values
        self.own = tuple(own)
        self.reserved = tuple(reserved)
        self._is_design = is_design
        self.copiers: dict[str, Callable[[], Any]] = {}  # for each parameter that some node has read

    def make_copy(self, name: str) -> Any:
        """Return a parameter's value for one instance of a node, or raise AttributeError."""
        if name not in self.copiers:
            if name in self.reserved:
                raise AttributeError(f"{name} is a setting of the cluster; give your parameter another name")
            if name not in self.values:
                raise AttributeError(self._explain_missing(name))
            self.copiers[name] = _make_copier(self.values[name])
        return self.copiers[name]()

    def _explain_missing(self, name: str) -> str:
        owner, call = ("design", "dl.setup") if self._is_design else ("cluster", "dl.Cluster")
        near = nearest(name, self.own)
        hint = f"did you mean {near!r}?" if near else f"give it with {call}(..., {name}=...)"
        return f"the {owner} has no parameter {name!r}; {hint}"

    def __deepcopy__(self, memo: object) -> Self:
        return self

    def __reduce__(self) -> tuple[object, ...]:
        return GivenParams, (self.values, self.own, self.reserved)


def _make_copier(value: Any) -> Callable[[], Any]:
    """Return a function that copies the value, or that returns it if nobody can change it."""
    if type(value) is np.ndarray and value.nbytes > COPIED_ARRAY_MAX and not value.dtype.hasobject:
        shared = value.view()
        shared.flags.writeable = False
        return shared.view
    if isinstance(value, Distribution):
        return lambda: value
    try:
        _core.plain_encode(value)
    except (TypeError, ValueError):
        return functools.partial(copy.deepcopy, value)
    if _is_hashable(value):
        return lambda: value
    return functools.partial(pickle.loads, pickle.dumps(value))  # many times as fast as deepcopy


def _is_hashable(value: Hashable) -> bool:
    try:
        hash(value)
    except TypeError:
        return False
    return True


class Params:
    """The parameters of a cluster as read-only attributes: ``self.params.interval``."""

    __slots__ = ("__dict__", "_given")  # the dict has the values that the node has read
    _given: GivenParams

    def __init__(self, given: GivenParams) -> None:
        object.__setattr__(self, "_given", given)

    def get(self, name: str, default: Any = None) -> Any:
        """A parameter, or the default if the cluster does not have it."""
        return getattr(self, name) if name in self else default

    def __getitem__(self, name: str) -> Any:
        return getattr(self, name)

    def __contains__(self, name: str) -> bool:
        return name in self._given.values or name in self._given.reserved

    def __iter__(self) -> Iterator[str]:
        return iter(self._given.own)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        value = vars(self)[name] = self._given.make_copy(name)
        return value

    def __setattr__(self, name: str, value: object) -> NoReturn:
        raise AttributeError(f"parameters are read-only; keep a value that changes in self.{name}")

    def __reduce__(self) -> tuple[object, ...]:
        return Params, (self._given,), vars(self)

    def __repr__(self) -> str:
        return f"<params {', '.join(f'{name}={short(self[name])}' for name in self)}>"
