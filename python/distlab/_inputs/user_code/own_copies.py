"""Each run of a function gets its own copies of the objects that it is given, so that it can change them."""

from __future__ import annotations

import copy
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

import numpy as np

from distlab._base import global_generators
from distlab._base.checks import warn
from distlab._base.notices import about_own_code
from distlab._base.reachable_code import Reach, variables
from distlab._inputs.user_code.own_labels import make_label
from distlab._inputs.user_code.own_signature import Signature

_COLLECTIONS = (list, tuple, set, frozenset, dict)


def private_copies(values: Mapping[str, object], names: Iterable[str]) -> Callable[[], Mapping[str, object]]:
    """Return a function that gives the values, with fresh copies of those that a run could change."""
    mutable = {name: values[name] for name in names if _needs_copy(values[name])}
    if not mutable:
        return lambda: values
    return lambda: {**values, **_copy(mutable)}


def _copy(values: dict[str, object]) -> dict[str, object]:
    """Copy values together, so that what they share stays shared.

    A value such as `random.expovariate` or a distribution of SciPy holds a global generator. Copies of that
    would all give the same numbers.
    """
    kept = {id(generator): generator for generator in map(global_generators.find, global_generators.MODULES)}
    return copy.deepcopy(values, kept)


def _needs_copy(value: object) -> bool:
    if type(value) is object:  # a sentinel is compared by identity
        return False
    try:
        return copy.deepcopy(value) is not value
    except (TypeError, copy.Error):  # all runs share a module, a lock or an open file
        return False


def _list_named_objects(function: object) -> Iterator[object]:
    """Yield the values that code names outside its parameters, and the members of collections and classes."""
    for reached in Reach(function, is_policy=False).functions:
        for value in variables(reached).values():
            yield value
            if isinstance(value, _COLLECTIONS):
                yield from value
            if isinstance(value, dict):
                yield from value.values()
            if isinstance(value, type):
                yield from vars(value).values()


def warn_of_copies(function: object, signature: Signature, values: Mapping[str, Sequence[object]]) -> None:
    """Warn of values whose copies do not act as they do in a plain call. `values` has them by parameter."""
    copied = [(name, value) for name, given in values.items() for value in given if _needs_copy(value)]
    objects = [
        (name, value)
        for name, value in copied
        if not isinstance(value, (*_COLLECTIONS, np.ndarray, np.generic, range))
    ]
    named = {id(value) for value in _list_named_objects(function)} if objects else set()
    reasons = {}
    for name, value in objects:
        if id(value) in named:
            reasons[name] = (
                f"{make_label(value)}, which is not the object that the code names elsewhere, so `is`, `==` "
                "and a dict may not recognise it; use an Enum or text"
            )
        elif "seed" not in signature.generators and Reach(value, is_policy=False).has_own_generator:
            reasons[name] = (
                "a value with its own generator, so all repetitions draw the same numbers from it; make "
                "that generator inside the function, from a parameter `seed`"
            )
    for name, reason in reasons.items():
        sentence = f"each run of {signature.title} gets as {name} a copy of {reason}"
        warn(about_own_code(signature.title, sentence))
