"""What the reader's code remembers between calls, and so would not have on another machine.

This follows the variables, defaults, attributes and containers that the code reaches within its own module.
It does not see files, or the variables of other modules.
"""

from __future__ import annotations

import operator
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from types import CellType, CodeType, FunctionType, SimpleNamespace
from typing import NamedTuple

from distlab._base.stand_in import beside_code, link_of


class Place(NamedTuple):
    """A variable or a container: the reader's name for it, what it holds now, and how to put that back."""

    name: str
    contents: Callable[[], list[object]]
    restore: Callable[[], object]


def rests_on_report(rule: object, what: str) -> None:
    """Let `distlab grade` say that only the learner's process can check this, by looking into their code."""
    if (link := link_of(rule)) is not None:
        link.reported = what


def names_in(code: CodeType) -> Iterator[str]:
    """The global names and the attributes that a function uses."""
    yield from code.co_names
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            yield from names_in(inner)


def _attribute(name: str, owner: object, key: str) -> Place:
    def read() -> object:
        return owner.cell_contents if isinstance(owner, CellType) else vars(owner).get(key)

    return Place(name, lambda: [read()], partial(setattr, owner, key, read()))


def _global(name: str, names: dict[str, object]) -> Place:
    return Place(name, lambda: [names.get(name)], partial(names.__setitem__, name, names[name]))


def _container(name: str, held: dict[object, object] | set[object] | list[object] | deque[object]) -> Place:
    items, values = list(held), dict(held) if isinstance(held, dict) else {}

    def restore() -> None:
        held.clear()
        if isinstance(held, dict):
            held.update(values)
        elif isinstance(held, set):
            held.update(items)
        else:
            held.extend(items)

    return Place(name, lambda: [*held, *held.values()] if isinstance(held, dict) else list(held), restore)


def _constant(name: str, *values: object) -> Place:
    return Place(name, lambda: list(values), lambda: None)


def _of_function(function: FunctionType) -> Iterator[Place]:
    code, names = function.__code__, function.__globals__
    yield from (_global(name, names) for name in names_in(code) if name in names)
    for name, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
        with suppress(ValueError):  # the variable has no value
            yield _attribute(name, cell, "cell_contents")
    arguments = code.co_varnames[: code.co_argcount]
    defaults = dict(zip(reversed(arguments), reversed(function.__defaults__ or ()), strict=False))
    yield from (_constant(*pair) for pair in (defaults | (function.__kwdefaults__ or {})).items())


def _places(name: str, value: object, module: str) -> Iterator[Place]:
    """The places that a value refers to directly."""
    if isinstance(value, (dict, set, list, deque)):
        yield _container(name, value)
    elif isinstance(value, tuple):
        yield _constant(name, *value)
    elif isinstance(value, (staticmethod, classmethod)):
        yield _constant(name, value.__func__)
    elif isinstance(value, SimpleNamespace) or getattr(value, "__module__", None) == module:
        yield _constant(name, type(value), *getattr(value, "__bases__", ()))
        yield from (_attribute(key, value, key) for key in getattr(value, "__dict__", ()))
        if isinstance(value, FunctionType):
            yield from _of_function(value)


@beside_code
@contextmanager
def forgetting(rule: Callable[..., object]) -> Iterator[list[str]]:
    """Undo what a class or function stores during the block. Afterwards, the list names those places."""
    saved: list[tuple[Place, list[object]]] = []
    seen: set[int] = set()
    waiting = [_constant("", rule)]
    while waiting:
        place = waiting.pop()
        before = place.contents()
        saved.append((place, before))
        for value in before:
            if id(value) not in seen and not isinstance(value, (int, float, str)):
                seen.add(id(value))
                waiting += _places(place.name, value, rule.__module__)
    changed: list[str] = []
    try:
        yield changed
    finally:
        for place, before in saved:
            now = place.contents()
            if len(now) != len(before) or any(map(operator.is_not, now, before)):
                place.restore()
                changed.append(place.name)
        changed[:] = sorted(set(changed))
