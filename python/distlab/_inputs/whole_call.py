"""Decorators for what concerns a public call as a whole: its unknown names, and the files that it reads."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any, TypeVar, cast

from distlab._base.checks import RESERVED
from distlab._inputs.model import Model

_Function = TypeVar("_Function", bound=Callable[..., Any])


def collects_files(function: _Function) -> _Function:
    """Decorate a function with the argument `checkpoint`. The sweeps of a study share its files' stamps."""

    @functools.wraps(function)
    def call(*args: Any, **keywords: Any) -> Any:
        if keywords.get("checkpoint") is None:
            return function(*args, **keywords)
        from distlab._base.opened_files import collected

        stamps = collected.get()
        token = collected.set({} if stamps is None else stamps)
        try:
            return function(*args, **keywords)
        finally:
            collected.reset(token)

    return cast("_Function", call)


def names_all_unknown(*options: str) -> Callable[[_Function], _Function]:
    """Decorate a public function that takes parameters as keywords, so that one error names all unknown ones.

    Either the function's first argument is a model, or the function checks the names itself and raises the
    result of `join_errors`. `options` are keywords that it accepts although neither its signature nor the
    model has them.
    """

    def decorate(function: _Function) -> _Function:
        @functools.wraps(function)
        def call(*args: Any, **keywords: Any) -> Any:
            if args and callable(args[0]) and not RESERVED.isdisjoint(keywords):
                _refuse_shadowed(args[0], keywords)
            try:
                return function(*args, **keywords)
            except (KeyError, ValueError) as error:
                from distlab._inputs.mistakes.unknown_names import complete_message

                complete_message(error, function, args, keywords, options)
                raise

        return cast("_Function", call)

    return decorate


def _refuse_shadowed(model: Callable[..., object], keywords: dict[str, Any]) -> None:
    """Refuse a keyword of distlab that may be meant for the user's function."""
    if not isinstance(model, (Model, type)):
        from distlab._inputs.user_code.own_signature import refuse_shadowed

        refuse_shadowed(model, keywords)
