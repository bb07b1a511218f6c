"""Decide whether copies of the user's code in workers can be expected to behave like the code itself.

A worker gets what the code names, and imports libraries afresh. So the code must name all that it uses, keep
nothing that a copy lacks, and use only libraries that compute, in the state in which an import leaves them.
In case of doubt the answer is no, which costs only time.
"""

from __future__ import annotations

import builtins
import functools
import math
import sys
import types
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

from distlab._base import function_source, libraries
from distlab._base.code_transfer import CACHE
from distlab._base.reachable_code import PLAIN, Reach, variables

Path = tuple[str, ...]  # the name of a module, and those of attributes
LibraryState = dict[Path, str]

# Packages whose calls depend on their arguments, or on state that workers get or compare.
_COMPUTING = """
    abc array ast asyncio base64 binascii bisect blake2 builtins cmath collections contextlib copy copyreg csv
    dataclasses datetime decimal enum fractions functools genericpath graphlib gzip hashlib heapq hmac io
    itertools json logging math ntpath numbers operator os pathlib pickle posixpath pprint queue random re
    signal statistics string struct sys textwrap time tomllib types typing uuid warnings weakref zlib
    ciw distlab networkx numba numpy pandas pyarrow scipy simpy
"""
COMPUTING = frozenset(_COMPUTING.split())
# The other members of these modules concern the process itself.
MEMBERS = {
    "os": {"cpu_count", "environ", "fspath", "getcwd", "getenv", "getpid", "kill", "listdir", "path", "sep"},
    "sys": {"float_info", "maxsize", "platform", "stderr", "stdout", "version_info"},
}
_HOOKS = [name for name in vars(builtins) if name.startswith("__")]  # such as the function behind `import`
INDIRECT_BUILTINS = frozenset({*_HOOKS, "__builtins__", "breakpoint", "eval", "exec", "globals", "input"})
INDIRECT_MEMBERS = frozenset({"__globals__", "__init_subclass__", "__subclasses__", "_getframe", "f_globals"})
ARITHMETIC = (abs, all, any, bool, divmod, float, int, len, max, min, pow, range, round, str, sum, tuple)
SETTINGS: dict[str, Callable[[Any], object]] = {
    # The defaults for display depend on the terminal.
    "pandas": lambda pandas: {key: group for key, group in pandas.options.d.items() if key != "display"},
    "scipy.special": lambda special: special.geterr(),
}


class _Survey(Reach):
    """Also notes results that the code has stored where no pickle finds them."""

    def __init__(self, code: object) -> None:
        self.has_hidden_state = False
        super().__init__(code, is_policy=False, all_options=True)

    def _matters(self, name: str) -> bool:
        return True

    def _compound(self, value: Any, depth: int) -> str:
        if isinstance(value, CACHE) and not libraries.in_library(value.__module__):
            self.has_hidden_state |= not _is_arithmetic(value, set())
        elif type(value).__module__.startswith("numba.") and hasattr(value, "py_func"):
            # Numba keeps the values that globals had when it compiled the function.
            used = variables(value.py_func).values()
            self.has_hidden_state |= not all(callable(v) or isinstance(v, types.ModuleType) for v in used)
        return super()._compound(value, depth)


def _is_arithmetic(value: object, seen: set[object]) -> bool:
    """Whether a function computes an immutable result from its arguments alone, so that it needs no cache."""
    function = value.__wrapped__ if isinstance(value, CACHE) else value
    if not isinstance(function, types.FunctionType):
        return any(function is known for known in (math, *ARITHMETIC, *filter(callable, vars(math).values())))
    if function in seen:
        return True
    seen.add(function)
    source = function_source.of(function.__code__)
    used = {name: vars(builtins).get(name) for name in source.globals} | variables(function)
    names = {name for code in function_source.codes(function.__code__) for name in code.co_names}
    return (
        names <= used.keys() | vars(math).keys()  # so it has no other attributes or imports
        and all(_is_arithmetic(member, seen) for member in used.values())
        and not function_source.makes_containers(source)
    )


def _list_names(function: types.FunctionType) -> set[str]:
    """The words in a function, and its own name, which can be that of a hook such as `__init_subclass__`."""
    return {function.__code__.co_name, *function_source.list_words(function.__code__)}


def _list_builtins(function: types.FunctionType) -> set[str]:
    return set(function_source.of(function.__code__).globals) - (
        function.__globals__.keys() - {"__builtins__"}
    )


def _list_imports(function: types.FunctionType) -> set[str]:
    return function_source.list_imports(function_source.of(function.__code__))


def _reaches_indirectly(function: types.FunctionType) -> bool:
    """Whether a function can get at objects of the process that it does not name."""
    source = function_source.of(function.__code__)
    for name, value in variables(function).items():
        if isinstance(value, types.ModuleType) and value.__name__ in (*MEMBERS, "__main__", "builtins"):
            members = function_source.list_attributes(source, name)
            if not members or not members <= MEMBERS.get(value.__name__, set()):
                return True
    for module in _list_imports(function):
        if not libraries.in_library(module) and module.partition(".")[0] not in COMPUTING:
            return True  # the user's file may differ from the module in memory
        if module in MEMBERS and _list_names(function) & vars(sys.modules[module]).keys() - MEMBERS[module]:
            return True
    return bool(_list_builtins(function) & INDIRECT_BUILTINS or _list_names(function) & INDIRECT_MEMBERS)


def _list_named(modules: Iterable[str], names: Collection[str]) -> Iterator[Path]:
    """Yield these modules, and what has one of the names among their submodules, members and classes."""
    waiting = [module for module in modules if module in sys.modules and module != "sys"]
    for module in waiting:
        yield (module,)
        members = vars(sys.modules[module])
        for name in members.keys() & names:
            member = members[name]
            if not isinstance(member, types.ModuleType):
                yield module, name
            elif member.__name__.startswith(f"{module}.") and member.__name__ not in waiting:
                waiting += sys.modules.keys() & {member.__name__}
            if isinstance(member, type):
                yield from ((module, name, inner) for inner in vars(member).keys() & names)


def _is_patched(modules: Iterable[str]) -> bool:
    """Whether one of these modules, or a class in it, holds a function of the user."""
    members = [member for module in modules for member in vars(sys.modules[module]).values()]
    classes = {id(base): base for kind in members if issubclass(type(kind), type) for base in kind.__mro__}
    members += [member for kind in classes.values() for member in vars(kind).values()]
    homes = {member.__globals__.get("__name__") for member in members if type(member) is types.FunctionType}
    return not all(map(libraries.in_library, homes & sys.modules.keys()))


def _describe(path: Path) -> str:
    """Describe the settings of a module, or what a member is, in the same words in every process."""
    try:
        value: Any = functools.reduce(getattr, path[1:], sys.modules[path[0]])
    except (AttributeError, ImportError):
        return "missing"
    if len(path) == 1:
        return repr(SETTINGS[path[0]](value))
    if isinstance(value, PLAIN):
        return repr(value)
    return str(getattr(value, "__qualname__", type(value).__qualname__))


def examine(code: object) -> LibraryState | None:
    """Return what a worker must find in its libraries to run this code, or None if no worker may run it."""
    survey = _Survey(code)
    if survey.has_hidden_state or any(map(_reaches_indirectly, survey.functions)):
        return None
    met = survey.met_modules.union(*map(_list_imports, survey.functions))
    modules = {module for module in met if module and libraries.in_library(module)}
    packages = {module.partition(".")[0].lstrip("_") for module in modules}
    if not packages <= COMPUTING:
        return None
    names = {name for function in survey.functions for name in _list_names(function) if name[:2] != "__"}
    paths = list(_list_named(modules - {"builtins"}, names))
    if _is_patched(path[0] for path in paths if len(path) == 1):
        return None
    paths = [path for path in paths if len(path) > 1]
    paths += [("builtins", name) for function in survey.functions for name in _list_builtins(function)]
    paths += [(module,) for module in SETTINGS.keys() & sys.modules if module.partition(".")[0] in packages]
    return {path: _describe(path) for path in paths}


def has_state(expected: LibraryState) -> bool:
    """Whether the libraries that this process has imported so far are as `examine` has found them."""
    return all(_describe(path) == text for path, text in expected.items() if path[0] in sys.modules)
