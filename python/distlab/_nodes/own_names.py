"""Let a class of nodes use `pool` or `until` for an attribute of its own, which it may test with hasattr."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from types import FunctionType
from typing import NoReturn

from distlab._base.function_source import list_words
from distlab._nodes.early_reads import parse_function

NAMES = ("pool", "until")


class _Unset:
    """Hides a method of dl.Node, so that the attribute is missing until the node sets it."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, node: object, kind: type) -> NoReturn:
        text = f"{kind.__name__!r} object has no attribute {self._name!r}"
        raise AttributeError(text, name=self._name, obj=node)


def _list_parts(kind: type, node_class: type, name: str) -> Iterator[ast.AST]:
    """Yield the parts of the source of each method that mentions this name."""
    for base in (base for base in kind.__mro__ if base not in node_class.__mro__):
        for member in vars(base).values():
            is_relevant = isinstance(member, FunctionType) and name in list_words(member.__code__)
            if is_relevant and (function := parse_function(member.__code__)):
                yield from ast.walk(function)


def hide_methods(kind: type, base: type) -> None:
    """Hide each method of `base` whose name the class assigns, and also has as text, as hasattr needs it."""
    for name in NAMES:
        parts = (
            list(_list_parts(kind, base, name)) if getattr(kind, name, None) is getattr(base, name) else []
        )
        is_quoted = any(isinstance(part, ast.Constant) and part.value == name for part in parts)
        targets = (part for part in parts if isinstance(part, ast.Attribute) and type(part.ctx) is ast.Store)
        if is_quoted and f"self.{name}" in map(ast.unparse, targets):
            setattr(kind, name, _Unset(name))
