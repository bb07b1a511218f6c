"""What the signature of a function says about it as a model."""

from __future__ import annotations

import functools
import inspect
import random
import types
from collections.abc import Callable, Collection
from typing import NamedTuple

import numpy as np

from distlab._base.checks import RESERVED, short
from distlab._base.user_signature import signature_of

# A result has dimensions and columns of these names, so a parameter gets an underscore: `time_`.
TAKEN = RESERVED | {"rep", "row", "time"}
NAME_BYTES_MAX = 47
NO_DEFAULT = inspect.Parameter.empty
_VARIADIC = (inspect.Parameter.VAR_KEYWORD, inspect.Parameter.VAR_POSITIONAL)
_GENERATORS = (random.Random, np.random.Generator, np.random.RandomState, types.ModuleType)


class Argument(NamedTuple):
    """One parameter of the function."""

    name: str
    default: object = NO_DEFAULT
    hint: object = None


class Signature(NamedTuple):
    """A function as distlab calls it."""

    title: str
    doc: str
    arguments: dict[str, Argument]  # by the name under which distlab knows them
    generators: tuple[str, ...]  # the parameters that receive random numbers: random, rng and seed
    positional: tuple[str, ...]  # the parameters that cannot be passed by name


def read(function: Callable[..., object], keywords: Collection[str] = ()) -> Signature:
    """Return the signature of a function. If it has `**kwargs`, all `keywords` are its parameters."""
    inner = _strip_partials(function)
    title = getattr(inner, "__name__", type(inner).__name__).strip("<>")
    _refuse_coroutine(title, inner)
    try:
        parameters = signature_of(function).parameters.values()
    except ValueError:
        raise TypeError(f"the parameters of {title} cannot be read; wrap it in a function") from None
    named = [parameter for parameter in parameters if parameter.kind not in _VARIADIC]
    generators = tuple(parameter.name for parameter in named if _takes_generator(parameter))
    _refuse_bound_generators(title, function, generators)
    arguments = {}
    for parameter in named:
        if parameter.name not in generators:
            hint = _evaluate(parameter.annotation, inner)
            arguments[_make_public_name(parameter.name)] = Argument(parameter.name, parameter.default, hint)
    if any(parameter.kind == parameter.VAR_KEYWORD for parameter in parameters):
        for keyword in keywords:
            name = keyword[:-1] if keyword.endswith("_") and keyword[:-1] in TAKEN else keyword
            if keyword.isidentifier() and name not in generators:
                arguments.setdefault(_make_public_name(name), Argument(name))
    for name in arguments:
        if len(name.encode()) > NAME_BYTES_MAX:
            raise TypeError(f"{title}: shorten the name {short(name)} to {NAME_BYTES_MAX} bytes")
    positional = tuple(parameter.name for parameter in named if parameter.kind == parameter.POSITIONAL_ONLY)
    return Signature(title, inspect.getdoc(inner) or "Your function.", arguments, generators, positional)


def _strip_partials(function: Callable[..., object]) -> Callable[..., object]:
    while isinstance(function, functools.partial):
        function = function.func
    return function


def _refuse_bound_generators(title: str, function: object, generators: Collection[str]) -> None:
    while isinstance(function, functools.partial):
        for name in generators:
            if function.keywords.get(name) is not None:
                raise TypeError(
                    f"{title} gets {name} from distlab, anew for each run; remove it from functools.partial, "
                    "and choose the random numbers with seed= in the call of distlab"
                )
        function = function.func


def _refuse_coroutine(title: str, function: Callable[..., object]) -> None:
    if inspect.isgeneratorfunction(function):
        raise TypeError(
            f"{title} yields, but a model returns its results; pass a function that sets up one run, "
            "runs it and returns a dict"
        )
    if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError(f"{title} is async; pass a plain function that calls asyncio.run")


def _make_public_name(name: str) -> str:
    return f"{name}_" if name in TAKEN else name


def _takes_generator(parameter: inspect.Parameter) -> bool:
    """Whether a parameter asks for random numbers. With a default such as False, it is a setting."""
    default = parameter.default
    if parameter.name not in ("random", "rng"):
        return parameter.name == "seed" and not isinstance(default, bool)
    return default is NO_DEFAULT or default is None or isinstance(default, _GENERATORS)


def _evaluate(annotation: object, function: Callable[..., object]) -> object:
    """Return an annotation as an object, or None. Each is read alone, since another may be undefined."""
    if not isinstance(annotation, str):
        return None if annotation is NO_DEFAULT else annotation
    source = inspect.unwrap(function if inspect.isroutine(function) else type(function).__call__)
    try:
        return eval(annotation, getattr(source, "__globals__", {}))
    except (NameError, AttributeError, TypeError, SyntaxError):
        return None


def refuse_shadowed(function: Callable[..., object], keywords: Collection[str]) -> None:
    """Refuse a keyword that both distlab and the function have, unless the call gives one to each."""
    signature = read(function)
    for name in sorted(RESERVED.intersection(keywords)):
        argument = signature.arguments.get(f"{name}_")
        if argument is not None and argument.name == name and f"{name}_" not in keywords:
            raise TypeError(
                f"{name} is an argument of distlab, and also a parameter of {signature.title}. Write "
                f"{name}_=... for your parameter; a {name}=... beside it is then distlab's"
            )
