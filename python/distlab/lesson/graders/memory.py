"""Detect state that the reader's code keeps between calls, which it would not have on another machine.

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

from distlab._base import function_source
from distlab._base.stand_in import beside_code, link_of


class Place(NamedTuple):
    """A variable or container: its name, a function that reads it, and one that restores its old value."""

    name: str
    contents: Callable[[], list[object]]
    restore: Callable[[], object]


def rests_on_report(rule: object, what: str) -> None:
    """Note for `distlab grade` that the check `what` relies on data from the learner's own process."""
    if (link := link_of(rule)) is not None:
        link.reported = what


def names_in(code: CodeType) -> Iterator[str]:
    """The global names and the attributes that a function uses."""
    return (name for inner in function_source.codes(code) for name in inner.co_names)


def _attribute(name: str, owner: object, key: str) -> Place:
    def read() -> object:
        return owner.cell_contents if isinstance(owner, CellType) else vars(owner).get(key)

    return Place(name, lambda: [read()], partial(setattr, owner, key, read()))


def _global(name: str, names: dict[str, object]) -> Place:
    return Place(name, lambda: [names.get(name)], partial(names.__setitem__, name, names[name]))


def _container(
    name: str, container: dict[object, object] | set[object] | list[object] | deque[object]
) -> Place:
    items, values = list(container), dict(container) if isinstance(container, dict) else {}

    def restore() -> None:
        container.clear()
        if isinstance(container, dict):
            container.update(values)
        elif isinstance(container, set):
            container.update(items)
        else:
            container.extend(items)

    return Place(
        name,
        lambda: [*container, *container.values()] if isinstance(container, dict) else list(container),
        restore,
    )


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
    """Undo whatever `rule` stores during the `with` block.

    Yields a list that, after the block, has the names of the variables that had changed.
    """
    saved: list[tuple[Place, list[object]]] = []
    visited_ids: set[int] = set()
    to_visit = [_constant("", rule)]
    while to_visit:
        place = to_visit.pop()
        before = place.contents()
        saved.append((place, before))
        for value in before:
            if id(value) not in visited_ids and not isinstance(value, (int, float, str)):
                visited_ids.add(id(value))
                to_visit += _places(place.name, value, rule.__module__)
    changed: list[str] = []
    try:
        yield changed
    finally:
        for place, before in saved:
            after = place.contents()
            if len(after) != len(before) or any(map(operator.is_not, after, before)):
                place.restore()
                changed.append(place.name)
        changed[:] = sorted(set(changed))
