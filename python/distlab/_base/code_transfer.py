"""Send the user's classes and functions to worker processes.

The code itself is sent, as it is in memory: that of a notebook, of a script, and of the user's own modules,
which may have changed on disk since they were imported. If a module holds something that cannot be pickled,
such as a lock, workers import the code by name, which is not possible for a notebook or a script.
"""

from __future__ import annotations

import builtins
import contextlib
import functools
import io
import itertools
import linecache
import marshal
import os
import pickle
import sys
import types
from collections.abc import Callable, Iterable
from types import ModuleType
from typing import Any

from distlab._base import global_generators, libraries, unsent_globals
from distlab._base.reachable_code import Reach, is_global_generator

MODULE_HEADER = ("__name__", "__package__", "__path__", "__file__")  # what relative imports need
CACHE = type(functools.cache(len))  # the wrapper that `cache` and `lru_cache` make


class CannotSend(TypeError):
    """The value cannot be sent to another process; the text says why."""


class _ByName(pickle.Pickler):
    """A pickler that refuses what a worker cannot import."""

    def reducer_override(self, value: object) -> Any:
        if is_global_generator(value):
            return global_generators.reduce(value)
        if isinstance(value, (type, types.FunctionType)) and value.__module__ == "__main__":
            raise pickle.PicklingError("a worker cannot import a notebook or a script")
        return NotImplemented


class _Call:
    """Is unpickled as the result of a call, which is made once however often the pickle refers to it."""

    def __init__(self, function: Callable[..., object], *arguments: object) -> None:
        self._call = function, arguments

    def __reduce__(self) -> tuple[Callable[..., object], tuple[object, ...]]:
        return self._call


def _make_module(header: dict[str, object]) -> ModuleType:
    module = ModuleType(str(header["__name__"]))
    vars(module).update(header, __builtins__=vars(builtins))
    return module


def _add_cache(function: Callable[..., object], options: dict[str, Any]) -> Callable[..., object]:
    return functools.lru_cache(**options)(function)


def _load_code(data: bytes, cell: list[str]) -> types.CodeType:
    """Load code with the lines of its notebook cell, if any, which no file holds."""
    code: types.CodeType = marshal.loads(data)
    if cell:
        linecache.cache[code.co_filename] = (0, None, cell, code.co_filename)
    return code


def _same_module(module: ModuleType) -> ModuleType:
    return module


def _fill_module(module: ModuleType, members: dict[str, object]) -> None:
    vars(module).update(members)


def _plan_module(module: ModuleType) -> _Call:
    """Return what becomes the worker's copy of a module, at first without members."""
    return _Call(_make_module, {name: vars(module)[name] for name in MODULE_HEADER if name in vars(module)})


def _list_with_packages(module_name: str) -> list[str]:
    """Return "a" and "a.b" for "a.b"."""
    return list(itertools.accumulate(module_name.split("."), "{}.{}".format))


def _by_value(value: object, modules: Iterable[str]) -> bytes:
    import cloudpickle

    copies: dict[int, _Call] = {}  # by the id of the module

    class ByValue(cloudpickle.Pickler):
        """A pickler that keeps code's file names for error messages; cloudpickle alone can drop them."""

        def reducer_override(self, value: object) -> Any:
            if is_global_generator(value):
                return global_generators.reduce(value)
            if isinstance(value, types.CodeType):
                cell = [] if os.path.exists(value.co_filename) else linecache.getlines(value.co_filename)
                return _load_code, (marshal.dumps(value), cell)
            if isinstance(value, CACHE) and not libraries.in_library(value.__module__):
                return _add_cache, (value.__wrapped__, value.cache_parameters())  # it would be sent by name
            if id(value) in copies:
                members = {name: member for name, member in vars(value).items() if name != "__builtins__"}
                return _same_module, (copies[id(value)],), members, None, None, _fill_module
            return super().reducer_override(value)

    file = io.BytesIO()
    already_registered = cloudpickle.list_registry_pickle_by_value()
    used_modules = Reach(value, is_policy=False, all_options=True).modules.union(modules)
    module_names = {name for name in used_modules if name not in already_registered and name in sys.modules}
    user_modules = [
        sys.modules[name] for name in module_names if name.partition(".")[0] not in ("__main__", "distlab")
    ]
    # cloudpickle alone gives a module and its functions separate globals, so that `module.N = 2` is lost.
    pickler = ByValue(file)
    for name in {name for module in user_modules for name in _list_with_packages(module.__name__)}:
        if module := sys.modules.get(name):
            copies[id(module)] = _plan_module(module)
            pickler.globals_ref[id(vars(module))] = _Call(vars, copies[id(module)])
    with contextlib.ExitStack() as stack:
        for module in user_modules:
            cloudpickle.register_pickle_by_value(module)
            stack.callback(cloudpickle.unregister_pickle_by_value, module)
        pickler.dump(value)
    return file.getvalue()


def pack(
    value: object, modules: Iterable[str] = (), *, may_omit_globals: bool = False
) -> tuple[bytes, dict[str, str] | None]:
    """Serialise a value for `unpack`. Return the pickle and the digests of the code that it refers to.

    The worker checks the code that it imports against the digests. If the code itself is sent, None is
    returned in place of the digests.

    `modules` are sent as they are in memory, even if the value uses none of their code. With
    `may_omit_globals`, the last resort is to leave out the globals of which a worker needs no copy.
    """
    import cloudpickle

    try:
        return _by_value(value, modules), None
    except unsent_globals.PICKLING_ERRORS as error:
        failure = error
    file = io.BytesIO()
    try:
        _ByName(file).dump(value)
    except (pickle.PicklingError, TypeError, AttributeError, RuntimeError):
        pass
    else:
        return file.getvalue(), _list_definitions(value)
    unsent = unsent_globals.find(value, cloudpickle.dumps)
    obstacles = [entry for entry in unsent if entry.is_needed or not may_omit_globals]
    if obstacles:
        raise CannotSend(
            f"the global {obstacles[0].title} cannot be sent to a process ({failure}); "
            f"{unsent_globals.REMEDY}"
        )
    try:
        with unsent_globals.replaced(unsent):
            return _by_value(value, modules), None
    except unsent_globals.PICKLING_ERRORS as error:
        raise CannotSend(f"the code or a value that it uses cannot be sent to a process ({error})") from None


def _list_definitions(value: object) -> dict[str, str]:
    """The digests of the classes and functions that a value reaches, by name."""
    reach = Reach(value, is_policy=False)
    return {name: part for name, part in sorted(reach.parts.items()) if name not in reach.shared}


def unpack(data: bytes, code: dict[str, str] | None) -> Any:
    """In a worker, load a value from `pack`. Raise RuntimeError if the imported code has other digests."""
    value = pickle.loads(data)
    if not code:
        return value
    in_worker = _list_definitions(value)
    changed = [name for name in code if in_worker.get(name) != code[name]]
    if changed:
        raise RuntimeError(
            f"the workers import other code for {changed[0]} than this process has; reload its module, or "
            "restart Python"
        )
    return value
