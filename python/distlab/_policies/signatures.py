"""Inspect the methods of a Python policy and their parameters."""

from __future__ import annotations

import functools
import inspect
import types
from collections.abc import Callable, Collection
from inspect import Parameter

from distlab._base import function_source
from distlab._base.checks import nearest, suggestion, warn
from distlab._base.notices import about_own_code
from distlab._base.user_signature import signature_of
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
    """Return {method number: attribute name} for the methods defined. `__call__` can serve as method 1."""
    defined = {k: m.name for k, m in enumerate(methods) if k > 0 and has_method(kind, m.name)}
    return {1: "__call__"} | defined if has_method(kind, "__call__") else defined


def decisions_of(kind: type) -> list[str]:
    """Return the decisions for which the class defines a method that returns a value."""
    return [
        name
        for name, methods in decisions().items()
        if any(method.returns and has_method(kind, method.name) for method in methods)
    ]


def _through_decorators(function: Code) -> list[Parameter]:
    """Return a function's parameters, including those that a decorator passes on via *args or **kwargs."""
    if not (inspect.isfunction(function) and hasattr(function, "__wrapped__")):
        return list(signature_of(function).parameters.values())
    wrapper_parameters = signature_of(function, follow_wrapped=False).parameters
    named = [p for p in wrapper_parameters.values() if p.kind not in VARIADIC]
    kinds = {p.kind for p in wrapper_parameters.values()}
    if len(named) == len(wrapper_parameters):
        return named
    inner = _through_decorators(function.__wrapped__)
    if Parameter.VAR_POSITIONAL in kinds:
        added = [p for p in named if p.kind is p.KEYWORD_ONLY and all(p.name != q.name for q in inner)]
        return sorted(inner + added, key=lambda p: p.kind)
    rest = [p for p in inner if p.name not in (*wrapper_parameters, "self") or p.kind is p.VAR_KEYWORD]
    return named + [p if p.kind in VARIADIC else p.replace(kind=p.KEYWORD_ONLY) for p in rest]


def of_function(function: Code, title: str) -> list[Parameter]:
    """Return the parameters of a function. Raise TypeError for a generator or a coroutine."""
    deferred_tests = (inspect.isgeneratorfunction, inspect.iscoroutinefunction, inspect.isasyncgenfunction)
    if any(test(function) for test in deferred_tests):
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
    title = f"{kind.__name__}.{name}"
    member = inspect.getattr_static(kind, name)
    parameters = of_function(getattr(kind, name), title)
    if isinstance(member, staticmethod | classmethod | types.MethodType) or not hasattr(member, "__get__"):
        return parameters
    if not parameters or parameters[0].name in inputs:
        raise TypeError(f"{title} needs self as its first parameter")
    return parameters if parameters[0].kind in VARIADIC else parameters[1:]


def of_constructor(kind: type) -> list[Parameter]:
    """Return the parameters of a class's constructor.

    If it takes `**options`, include those of its base class, except the ones that it passes itself.
    """
    bases = [base for base in kind.__mro__ if inspect.isfunction(vars(base).get("__init__"))]
    if not bases:
        return of_function(kind, kind.__name__) if inspect.isfunction(kind.__new__) else []
    parameters: dict[str, Parameter] = {}
    passed_keywords: set[object] = set()
    passed_by_position = 0
    for base in bases:
        base_parameters = of_method(base, "__init__")
        for p in base_parameters[passed_by_position:]:
            if p.kind not in VARIADIC and p.name not in passed_keywords:
                parameters.setdefault(p.name, p if base is bases[0] else p.replace(kind=p.KEYWORD_ONLY))
        if not any(p.kind is p.VAR_KEYWORD for p in base_parameters):
            break
        code = inspect.unwrap(vars(base)["__init__"]).__code__
        passed_by_position = function_source.passed_to_base(code)
        # The constants include the keyword names of the calls in this constructor.
        constants = code.co_consts
        passed_keywords |= {
            word
            for constant in constants
            for word in (constant if isinstance(constant, tuple) else [constant])
        }
    return list(parameters.values())


def unknown_input(title: str, name: str, number: int, methods: list[Method], advice: str = "") -> TypeError:
    """The error for a parameter that is not an input of the method with this number."""
    inputs = methods[number].inputs
    others = [m.name if k else "__init__" for k, m in enumerate(methods) if name in m.inputs]
    hint = f"; a class gets it in {' and '.join(others)}." if others else suggestion(name, inputs) or "."
    return TypeError(f"{title} has no input {name!r}{hint} Its inputs are {', '.join(inputs)}{advice}")


def check_class(kind: type, decision: str, used: Collection[str]) -> None:
    """Raise TypeError if a required method is missing or misspelt. Warn of methods that are never called."""
    methods = decisions()[decision]
    name = kind.__name__
    defined = attributes(kind, methods)
    undefined_methods = [m.name for k, m in enumerate(methods) if k > 0 and k not in defined]
    missing = [m.name for m in methods if m.required and m.name in undefined_methods]
    if not missing and not any(methods[k].returns for k in defined):
        missing = [" or ".join(m.name for m in methods if m.returns)]
    all_method_names = {m.name for of_decision in decisions().values() for m in of_decision[1:]}
    member = functools.partial(inspect.getattr_static, kind)
    uncalled = [
        n
        for n in dir(kind)
        if n not in used and n not in all_method_names and inspect.isfunction(member(n, None))
    ]
    method_list = f"the methods of {decision} policies are {', '.join(m.name for m in methods[1:])}"
    for method_name in uncalled:
        intended_name: str | None = None
        if method_name.strip("_") == "init":
            intended_name = "__init__"
        elif method_name[0] != "_":
            intended_name = nearest(method_name, undefined_methods)
        if intended_name and intended_name != method_name:
            raise TypeError(
                f"{name}.{method_name} is never called; did you mean {intended_name!r}? ({method_list})"
            )
    if missing:
        others = [other for other in decisions_of(kind) if other != decision]
        hint = f"; it looks like a policy for {' or '.join(others)}" if others else ""
        raise TypeError(f"{name} needs the method {missing[0]} ({method_list}){hint}")
    for p in of_constructor(kind):
        if p.name in methods[0].inputs and p.name not in EVERYWHERE and p.default is not p.empty:
            raise TypeError(
                f"{name}.__init__ does not get the model's {p.name}, since a default makes it an argument of "
                "your own; remove the default, or rename it"
            )
    inputs = {input_name for m in methods for input_name in m.inputs}
    for method_name in (method_name for method_name in uncalled if method_name[0] != "_"):
        parameter_names = set(list(signature_of(member(method_name)).parameters)[1:])
        if method_name.startswith(("on_", "record_")):
            raise TypeError(f"{name}.{method_name} is never called; rename or remove it ({method_list})")
        if parameter_names and parameter_names <= inputs:
            warn(about_own_code(name, f"{name}.{method_name} is never called: {method_list}"))
