"""The methods of a policy in Python, and what their parameters ask for."""

from __future__ import annotations

import functools
import inspect
import types
from collections.abc import Callable, Collection
from inspect import Parameter

from distlab._base import function_source
from distlab._base.checks import nearest, suggestion, warn
from distlab._base.notices import about_own_code
from distlab._policies.decisions import EVERYWHERE, Method, decisions

Code = Callable[..., object]
VARIADIC = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)


def name_of(code: object) -> str:
    """The name of a class or function, as an identifier."""
    name = "".join(c for c in getattr(code, "__name__", "") if c.isalnum() or c == "_")
    return name if name.isidentifier() else f"policy{name}"


def has_method(kind: type, name: str) -> bool:
    """Whether the instances of a class have this method."""
    return any(name in vars(base) for base in kind.__mro__) and callable(getattr(kind, name, None))


def attributes(kind: type, methods: list[Method]) -> dict[int, str]:
    """The methods that a class defines, by their numbers; `__call__` can stand for method 1."""
    found = {k: m.name for k, m in enumerate(methods) if k > 0 and has_method(kind, m.name)}
    return {1: "__call__"} | found if has_method(kind, "__call__") else found


def decisions_of(kind: type) -> list[str]:
    """The decisions for which a class has a method with an answer."""
    return [
        name for name, ms in decisions().items() if any(m.returns and has_method(kind, m.name) for m in ms)
    ]


def _through_decorators(function: Code) -> list[Parameter]:
    """The parameters of a wrapper, and those of the wrapped function that it passes on."""
    if not (inspect.isfunction(function) and hasattr(function, "__wrapped__")):
        return list(inspect.signature(function).parameters.values())
    own = inspect.signature(function, follow_wrapped=False).parameters
    named, kinds = [p for p in own.values() if p.kind not in VARIADIC], {p.kind for p in own.values()}
    if len(named) == len(own):
        return named
    inner = _through_decorators(function.__wrapped__)
    if Parameter.VAR_POSITIONAL in kinds:
        added = [p for p in named if p.kind is p.KEYWORD_ONLY and all(p.name != q.name for q in inner)]
        return sorted(inner + added, key=lambda p: p.kind)
    rest = [p for p in inner if p.name not in (*own, "self") or p.kind is p.VAR_KEYWORD]
    return named + [p if p.kind in VARIADIC else p.replace(kind=p.KEYWORD_ONLY) for p in rest]


def of_function(function: Code, title: str) -> list[Parameter]:
    """The parameters of a function that answers when it is called."""
    later = (inspect.isgeneratorfunction, inspect.iscoroutinefunction, inspect.isasyncgenfunction)
    if any(test(function) for test in later):
        raise TypeError(
            f"{title} is a generator or coroutine, but a policy answers at once: use return, without "
            "yield or async, and keep its state in a class"
        )
    try:
        return _through_decorators(function)
    except ValueError:
        raise TypeError(
            f"the parameters of {title} cannot be read; call it from a function of yours"
        ) from None


def of_method(kind: type, name: str, inputs: Collection[str] = ()) -> list[Parameter]:
    """The parameters of a method, without self."""
    title, member = f"{kind.__name__}.{name}", inspect.getattr_static(kind, name)
    found = of_function(getattr(kind, name), title)
    if isinstance(member, staticmethod | classmethod | types.MethodType) or not hasattr(member, "__get__"):
        return found
    if not found or found[0].name in inputs:
        raise TypeError(f"{title} needs self as its first parameter")
    return found if found[0].kind in VARIADIC else found[1:]


def of_constructor(kind: type) -> list[Parameter]:
    """The parameters of a class. With `**options` it has those of its base too, unless it sets them."""
    bases = [base for base in kind.__mro__ if inspect.isfunction(vars(base).get("__init__"))]
    if not bases:
        return of_function(kind, kind.__name__) if inspect.isfunction(kind.__new__) else []
    found: dict[str, Parameter] = {}
    passed: set[object] = set()
    skipped = 0
    for base in bases:
        own = of_method(base, "__init__")
        for p in own[skipped:]:
            if p.kind not in VARIADIC and p.name not in passed:
                found.setdefault(p.name, p if base is bases[0] else p.replace(kind=p.KEYWORD_ONLY))
        if not any(p.kind is p.VAR_KEYWORD for p in own):
            break
        code = inspect.unwrap(vars(base)["__init__"]).__code__
        skipped = function_source.passed_to_base(code)
        constants = code.co_consts  # among them, the keywords of its calls
        passed |= {word for one in constants for word in (one if isinstance(one, tuple) else [one])}
    return list(found.values())


def unknown_input(title: str, name: str, number: int, methods: list[Method], advice: str = "") -> TypeError:
    """The error for a parameter that is not an input of the method with this number."""
    inputs = methods[number].inputs
    others = [m.name if k else "__init__" for k, m in enumerate(methods) if name in m.inputs]
    hint = f"; a class gets it in {' and '.join(others)}." if others else suggestion(name, inputs) or "."
    return TypeError(f"{title} has no input {name!r}{hint} Its inputs are {', '.join(inputs)}{advice}")


def check_class(kind: type, decision: str, used: Collection[str]) -> None:
    """Check that a class has the methods that it needs, and none that was meant to be called but is not."""
    methods, name = decisions()[decision], kind.__name__
    defined = attributes(kind, methods)
    absent = [m.name for k, m in enumerate(methods) if k > 0 and k not in defined]
    missing = [m.name for m in methods if m.required and m.name in absent]
    if not missing and not any(methods[k].returns for k in defined):
        missing = [" or ".join(m.name for m in methods if m.returns)]
    anywhere = {m.name for ms in decisions().values() for m in ms[1:]}
    member = functools.partial(inspect.getattr_static, kind)
    idle = [
        n for n in dir(kind) if n not in used and n not in anywhere and inspect.isfunction(member(n, None))
    ]
    listed = f"the methods of {decision} policies are {', '.join(m.name for m in methods[1:])}"
    for one in idle:
        near = "__init__" if one.strip("_") == "init" else None if one[0] == "_" else nearest(one, absent)
        if near and near != one:
            raise TypeError(f"{name}.{one} is never called; did you mean {near!r}? ({listed})")
    if missing:
        others = [other for other in decisions_of(kind) if other != decision]
        hint = f"; it looks like a policy for {' or '.join(others)}" if others else ""
        raise TypeError(f"{name} needs the method {missing[0]} ({listed}){hint}")
    for p in of_constructor(kind):
        if p.name in methods[0].inputs and p.name not in EVERYWHERE and p.default is not p.empty:
            sentence = (
                f"{name}.__init__ does not get the model's {p.name}, since a default makes it an argument of "
                "your own; remove the default, or rename it"
            )
            warn(about_own_code(name, sentence))
    inputs = {one for m in methods for one in m.inputs}
    for one in (one for one in idle if one[0] != "_"):
        taken = set(list(inspect.signature(member(one)).parameters)[1:])
        if one.startswith(("on_", "record_")) or (taken and taken <= inputs):
            warn(about_own_code(name, f"{name}.{one} is never called: {listed}"))
