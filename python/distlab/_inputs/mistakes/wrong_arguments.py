"""The error of a function with a fixed signature: all unknown keywords, and how the function is called."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeVar, cast

from distlab._base.checks import short
from distlab._base.vocabulary import Vocabulary

_Function = TypeVar("_Function", bound=Callable[..., Any])


def lists_arguments(**meant: str) -> Callable[[_Function], _Function]:
    """Decorate a public function with a fixed signature, so that its TypeError explains how to call it.

    The function must be quick and have no side effects, because a corrected call is tried before it is shown.
    `meant` maps a keyword that users may try to the function's argument with that meaning.
    """

    def decorate(function: _Function) -> _Function:
        @functools.wraps(function)
        def call(*args: Any, **keywords: Any) -> Any:
            try:
                return function(*args, **keywords)
            except TypeError as error:
                error.args = (_explain_arguments(error, function, args, keywords, meant),)
                raise

        return cast("_Function", call)

    return decorate


def _explain_arguments(
    error: TypeError,
    function: Callable[..., object],
    args: Sequence[object],
    keywords: Mapping[str, object],
    meant: Mapping[str, str],
) -> str:
    """The message for a TypeError of a function with a fixed signature: all unknown keywords, and its usage.

    `meant` maps some unknown keywords to the argument that the user probably means.
    """
    from distlab._base.parameter_hints import Hint, find_hint
    from distlab._inputs.mistakes.corrected_call import offer_call

    arguments = inspect.signature(function).parameters
    lines = []
    renames = {}
    for name in keywords:
        if name in arguments:
            continue
        hint = Hint({meant[name]: ""}, True) if name in meant else find_hint(name, arguments, Vocabulary())
        ending = f"; {hint.question()}" if hint.offers else "."
        lines.append(f"dl.{function.__name__} has no argument {short(name)}{ending}")
        if hint.is_certain:
            (renames[name],) = hint.offers
    message = "\n".join([*(lines or [str(error)]), _write_usage(function)])
    renamed = {renames.get(name, name): value for name, value in keywords.items()}
    if renames and len(renamed) == len(keywords):
        try:
            function(*args, **renamed)
        except ValueError as next_error:
            return f"{message}\nWith the right names, this remains: {next_error}"
        except (TypeError, KeyError):
            return message
        return message + offer_call(function, args, keywords, renames)
    return message


def _write_usage(function: Callable[..., object]) -> str:
    """Return the names of a function's arguments, and what its docstring says before its first section."""
    arguments = inspect.signature(function).parameters.values()
    bare = [argument.replace(annotation=argument.empty, default=argument.empty) for argument in arguments]
    summary = (inspect.getdoc(function) or "").partition("\nParameters\n")[0].replace("``", "")
    return " ".join([f"Usage: dl.{function.__name__}{inspect.Signature(bare)}.", *summary.split()])
