"""Detect whether runs change the objects that their code reaches, such as a list of the notebook."""

from __future__ import annotations

import functools
import types
from collections.abc import Collection
from typing import Any

from distlab._base import function_source
from distlab._base.overwritten_globals import list_overwritten
from distlab._base.reachable_code import Reach, variables


class _State(Reach):
    """Unlike the identity of code, its state includes the values to which it only writes."""

    def __init__(self, code: object, constants: Collection[str]) -> None:
        self._constants = constants
        super().__init__(code, is_policy=False, all_options=True)

    def _matters(self, name: str) -> bool:
        return name.rpartition(".")[2] not in self._constants

    def _function(self, function: types.FunctionType, depth: int) -> str:
        modules = [value for value in variables(function).values() if isinstance(value, types.ModuleType)]
        assigned = sorted(function_source.list_assigned_globals(function_source.of(function.__code__)))
        self._waiting += [(name, function.__globals__.get(name, ...)) for name in assigned]
        return super()._function(function, depth) + self.text(modules, depth)

    def _compound(self, value: Any, depth: int) -> str:
        is_method = isinstance(value, types.BuiltinMethodType)  # as in `note = log.append`
        return super()._compound(value, depth) + (self.text(value.__self__, depth) if is_method else "")


def list_constants(function: object) -> frozenset[str]:
    """Return the names of the globals that each run sets before it reads them, as in `bank.TELLERS = n`.

    The assignments of a helper do not count: a run may skip the helper, or read the global before it.
    """
    if isinstance(function, functools.partial):
        return list_constants(function.func)
    return frozenset(name for _, name in list_overwritten(function))


def digest(code: object, constants: Collection[str]) -> tuple[str, dict[str, str]]:
    """Return digests of all that the code reaches, except the globals with these names."""
    state = _State(code, constants)
    return state.value_digest, state.parts
