"""Hash everything that a policy or node can reach: code, helpers, and values in classes, closures, globals.

The digests show whether code has changed since a checkpoint or a result was written. File names, line
numbers, comments and the order of sets are ignored, so the same cell in a new session has the same digest. An
installed library is represented by its name and version. A value that the code only writes to, such as a list
for a log, is ignored. Of a module, only the members that the code names count, unless it passes the module
on. Data that the code fetches at run time, such as a file, cannot be seen here.

Files store the digests, so the texts from which they are made must not change.
"""

from __future__ import annotations

import copyreg
import dataclasses
import dis
import enum
import functools
import inspect
import marshal
import os
import random
import types
from collections import defaultdict
from collections.abc import Iterator
from itertools import chain
from typing import Any

import numpy as np

from distlab._base import function_source, libraries
from distlab._base.digest import short_hash
from distlab._base.stand_in import link_of

Global = tuple[int, str]  # the id of a module's namespace, and a name in it

DEPTH_MAX = 100
PLAIN = (type(None), bool, int, float, complex, str, bytes, range, type(...), np.generic)
LONG = 100  # a longer list or dict of plain values is hashed in one piece
_SCALARS = {bool, int, float, str, type(None), np.int64, np.float64}
_TABLES = {list, tuple, dict}


@dataclasses.dataclass(frozen=True)
class _ModuleName:
    """Stands for a module of which a function only names members, which are hashed one by one."""

    name: str


_CODE = (type, types.FunctionType, types.ModuleType, _ModuleName, staticmethod, classmethod, property)


def variables(function: types.FunctionType) -> dict[str, object]:
    """The globals and the variables of the closure that a function names."""
    names = function_source.of(function.__code__).globals
    named_values = {name: function.__globals__[name] for name in names if name in function.__globals__}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        try:
            named_values[name] = cell.cell_contents
        except ValueError:  # not assigned yet
            continue
    return named_values


def _is_written_by_user(name: str, member: object) -> bool:
    """False for what Python and dataclasses add to a class, which differs between versions."""
    if not name.startswith(("__", "_abc_")):
        return True
    if not isinstance(member, types.FunctionType) or name.startswith("__annotate"):
        return False
    code = getattr(inspect.unwrap(member), "__code__", member.__code__)
    return "__create_fn__" not in code.co_qualname and member.__module__ not in (
        "collections",
        "dataclasses",
        "typing",
    )


def _is_plain_table(value: Any) -> bool:
    """Whether a value holds only numbers and text, directly or in rows."""
    tables = [value]
    for _ in range(3):
        items = [*chain(*tables, *(member.values() for member in tables if type(member) is dict))]
        kinds = set(map(type, items)) - _SCALARS
        if not kinds or not kinds <= _TABLES:
            return not kinds
        tables = [member for member in items if type(member) in _TABLES]
    return False


class Reach:
    """A snapshot, as digests, of all code and values reachable from a class, a function or another value.

    With `is_policy`, the source is hashed even if it belongs to an installed package. Each attribute and
    default is then a "shared value", which is left out if the code only writes to it. Otherwise, as for a
    node, only globals are shared values: attributes always count, because invariants and the cluster read
    them.

    Of an `argparse.Namespace`, only the options that the code uses are hashed, unless `all_options` is set.
    The globals in `ignored` count as if they did not exist.

    Attributes
    ----------
    digest : str
        Eight digits for all the code and values, and four more for the versions of libraries, if it uses any.
    value_digest : str
        The digest of the value itself, in which classes and functions are only names.
    parts : dict
        The digest of each class, function and shared value, by name.
    shared : frozenset
        The names of the values among the parts.
    hidden_parts : dict
        The digest of each function whose name in `parts` belongs to a value, such as its cache.
    """

    def __init__(
        self,
        code: object,
        *,
        is_policy: bool = True,
        all_options: bool = False,
        ignored: frozenset[Global] = frozenset(),
    ) -> None:
        self.has_own_generator = False  # whether it reaches a generator other than the global ones
        self.functions: list[types.FunctionType] = []
        self.iterators: list[str] = []  # shared values whose state cannot be seen
        self.modules: set[str] = set()  # the user's modules whose code or attributes it uses
        self.met_modules: set[str | None] = set()  # all modules encountered, including libraries
        self.read: set[str] = set(getattr(code, "counters", ()) if is_policy else ())
        self._is_policy = is_policy
        self._all_options = all_options
        self._ignored = ignored
        self._written: set[str] = set()
        self._home = getattr(code, "__module__", None) if is_policy else None
        self._definitions: dict[str, str] = {}  # the text of each class and function
        self._waiting: list[tuple[str, object]] = []
        # These are indexed by id. They hold their objects, so that no id is used again.
        self._names: dict[int, tuple[str, object]] = {}
        self._foreign: dict[int, tuple[object, str]] = {}
        self._extended: dict[int, object] = {}
        self._open: set[int] = set()

        root_text = self.text(code, 0)
        if isinstance(code, types.MethodType) and is_policy:
            self._waiting.append(("its object", code.__self__))
        values = self._describe_shared_values()
        self.shared = frozenset(values)
        self.parts = {name: short_hash(text) for name, text in (self._definitions | values).items()}
        self.hidden_parts = {
            name: short_hash(text) for name, text in self._definitions.items() if name in values
        }
        self.value_digest = short_hash(root_text)
        self.digest = short_hash(
            repr([root_text, sorted(self._definitions.items()), sorted(values.items())])
        )[:8]
        owners = filter(None, map(libraries.find_library, self.met_modules - {self._home}))
        self.libraries = set(owners) - {libraries.PYTHON, libraries.DISTLAB}
        if self.libraries and libraries.find_library(self._home) != libraries.DISTLAB:
            self.digest += short_hash(repr(sorted(self.libraries)))[:4]

    def _describe_shared_values(self) -> dict[str, str]:
        """Return the canonical text of each queued shared value that is not write-only, by name.

        Describing a value can discover more code, which may read further values, so this repeats until none
        is left.
        """
        texts: dict[str, str] = {}
        described: set[tuple[str, int]] = set()
        while ready := [entry for entry in self._waiting if self._matters(entry[0])]:
            self._waiting = [entry for entry in self._waiting if not self._matters(entry[0])]
            for name, value in ready:
                if (name, id(value)) in described and not self._is_policy:
                    # A value's digest must not depend on how many kinds of nodes use the value.
                    continue
                described.add((name, id(value)))
                texts[name] = texts.get(name, "") + self.text(value, 0) + ";"
                if isinstance(value, Iterator) and not hasattr(value, "write"):
                    self.iterators.append(name)
        return texts

    def text(self, value: object, depth: int) -> str:
        """The canonical text of a value. Classes and functions are described once, and appear by name."""
        if isinstance(value, _ModuleName):
            self.met_modules.add(value.name)
            return f"module {value.name}"
        text = self._content(value, depth)
        kind = type(value)
        if kind.__module__ == "builtins" or isinstance(value, type) or id(value) in self._open:
            return text
        if link_of(value) is not None:
            return text
        # For a user's subclass of a container or Enum, or a wrapper, add its class and instance attributes.
        is_abridged = isinstance(value, dict | list | tuple | set | enum.Enum)
        attributes = getattr(value, "__dict__", {})
        if (is_abridged or "__wrapped__" in attributes) and not self._is_library(kind.__module__):
            if not self._is_policy:
                # Describe the class first, so that an Enum's members are visited in definition order rather
                # than in the order of some set.
                self.text(kind, depth + 1)
            if id(value) not in self._extended:
                self._extended[id(value)] = value
                own_attributes = {k: v for k, v in attributes.items() if not k[:1] == k[-1:] == "_"}
                text += self.text(self._own_members(own_attributes, f"{kind.__name__}."), depth + 1)
            text += self.text(kind, depth + 1)
        return text

    def _content(self, value: object, depth: int) -> str:
        if link_of(value) is not None:
            return "in another process"
        if isinstance(value, np.void) and any(isinstance(cell, np.ndarray | tuple) for cell in value.item()):
            value = np.asarray(value)  # the text of a record rounds and abridges the arrays in it
        if isinstance(value, np.generic):
            with np.printoptions(legacy=False):  # the only option that changes the text of a scalar
                return repr(value)
        if isinstance(value, (*PLAIN, enum.Enum)):
            return repr(value)
        if isinstance(value, (type, types.FunctionType)):
            return self._describe_definition(value, depth)
        if isinstance(value, types.ModuleType):
            return self._describe_module(value, depth)
        if id(value) in self._open or depth > DEPTH_MAX:
            return "..."
        self._open.add(id(value))
        try:
            return self._container(value, depth + 1) or self._compound(value, depth + 1)
        finally:
            self._open.remove(id(value))

    def _matters(self, name: str) -> bool:
        last = name.rpartition(".")[2]
        return last in self.read or last not in self._written

    def _without_ignored(self, namespace: dict[str, Any]) -> dict[str, Any]:
        if not self._ignored:
            return namespace
        return {name: v for name, v in namespace.items() if (id(namespace), name) not in self._ignored}

    def _is_home(self, module: str | None) -> bool:
        """Return whether a module's source is hashed even if installed: the policy's own, or an example's."""
        return module == self._home or str(module).startswith("distlab.policies")

    def _is_library(self, module: str | None) -> bool:
        self.met_modules.add(module)
        return not self._is_home(module) and libraries.in_library(module)

    def _code_among(self, members: dict[str, object], prefix: str = "") -> dict[str, object]:
        """Return the members that are code.

        Queue the others until it is known whether any code reads them.
        """
        self._waiting += [(prefix + name, v) for name, v in members.items() if not isinstance(v, _CODE)]
        return {name: value for name, value in members.items() if isinstance(value, _CODE)}

    def _own_members(self, members: dict[str, object], prefix: str) -> dict[str, object]:
        """Return the attributes to hash with their owner. A policy's data attributes are queued instead."""
        return self._code_among(members, prefix) if self._is_policy else members

    def _describe_definition(self, value: Any, depth: int) -> str:
        if self._is_library(value.__module__):
            name = f"{value.__module__}.{value.__qualname__}"
            is_from_factory = isinstance(value, types.FunctionType) and "<locals>" in name
            return name + self.text(value.__closure__, depth + 1) if is_from_factory else name
        if id(value) not in self._names:
            name = value.__qualname__.rpartition("<locals>.")[2]
            while name in self._definitions:
                name += "'"
            self._names[id(value)] = (name, value)
            self._definitions[name] = ""
            if not libraries.in_library(value.__module__):
                self.modules.add(value.__module__)
            describe = self._class if isinstance(value, type) else self._function
            self._definitions[name] = describe(value, depth + 1)
        return self._names[id(value)][0]

    def _describe_module(self, module: types.ModuleType, depth: int) -> str:
        """A user's module that is used as a value counts whole, because any member may be read."""
        name = f"module {module.__name__}"
        if not self._is_library(module.__name__) and name not in self._definitions:
            self._definitions[name] = ""
            self.modules.add(module.__name__)
            namespace = self._without_ignored(vars(module))
            members = {key: value for key, value in sorted(namespace.items()) if not key.startswith("__")}
            self._definitions[name] = self.text(self._code_among(members, f"{module.__name__}."), depth + 1)
        return name

    def _class(self, kind: type, depth: int) -> str:
        members = {name: v for name, v in sorted(vars(kind).items()) if _is_written_by_user(name, v)}
        if issubclass(kind, tuple) and "_field_defaults" in members:  # a named tuple
            generated = {"_make", "_replace", "_asdict", *members["_fields"]}
            members = {name: v for name, v in members.items() if name not in generated}
        if issubclass(kind, enum.Enum):
            members = {k: v for k, v in members.items() if k[:2] == "__" or not k[0] == k[-1] == "_"}
            members |= kind.__members__
        fields = dataclasses.fields(kind) if dataclasses.is_dataclass(kind) else ()
        defaults = [
            [
                f.name,
                *(
                    default
                    for default in (f.default, f.default_factory)
                    if default is not dataclasses.MISSING
                ),
            ]
            for f in fields
        ]
        return self.text([kind.__bases__, self._own_members(members, f"{kind.__name__}."), defaults], depth)

    def _function(self, function: types.FunctionType, depth: int) -> str:
        code = function.__code__
        known = self._without_ignored(function.__globals__)
        used = {
            name: value
            for name, value in variables(function).items()
            if name in known or name in code.co_freevars
        }
        source = function_source.of(code)
        self.functions.append(function)
        self.read |= source.read
        self._written |= source.written
        modules = [(name, value) for name, value in used.items() if isinstance(value, types.ModuleType)]
        for name, module in modules:
            members = {} if self._is_library(module.__name__) else self._without_ignored(vars(module))
            for inner in sorted(source.read & set(members)):
                value = used[f"{name}.{inner}"] = members[inner]
                self.modules.add(module.__name__)
                if isinstance(value, types.ModuleType) and all(value is not seen for _, seen in modules):
                    modules.append((f"{name}.{inner}", value))
        for name, value in used.items():
            last = name.rpartition(".")[2]
            if isinstance(value, types.ModuleType) and not function_source.is_passed_on(source, last):
                used[name] = _ModuleName(value.__name__)
        reversed_arguments = code.co_varnames[: code.co_argcount][::-1]
        bound_values = {name: used[name] for name in code.co_freevars if name in used}
        bound_values |= dict(zip(reversed_arguments, (function.__defaults__ or ())[::-1], strict=False))
        bound_values |= function.__kwdefaults__ or {}
        bound_values |= {
            f"{function.__name__}.{k}": v for k, v in vars(function).items() if not k.startswith("__")
        }
        if self._is_policy:
            helpers = self._code_among(self._select_options(used | bound_values, source))
            return source.text + self.text(helpers, depth)
        shared = {name: value for name, value in used.items() if name not in code.co_freevars}
        helpers = self._code_among(self._select_options(shared, source))
        return source.text + self.text([helpers, self._select_options(bound_values, source)], depth)

    def _select_options(self, values: dict[str, object], source: function_source.Source) -> dict[str, object]:
        """Replace each namespace of argparse by the options that a function reads, such as "args.wait".

        Other options, such as the number of repetitions, can then change without making stored rows outdated.
        """
        selected: dict[str, object] = {}
        for name, value in values.items():
            is_namespace = (type(value).__module__, type(value).__name__) == ("argparse", "Namespace")
            options = function_source.list_attributes(source, name) if is_namespace else set()
            if options and options <= set(vars(value)) and not self._all_options:
                selected |= {f"{name}.{option}": getattr(value, option) for option in sorted(options)}
            else:
                selected[name] = value
        return selected

    def _container(self, value: Any, depth: int) -> str | None:
        """The text of an array, a dict, a set, a list or a tuple; None for anything else."""
        text = functools.partial(self.text, depth=depth)
        if isinstance(value, np.ndarray):
            # Going through a list leaves out the padding bytes of a structured array.
            if value.dtype.hasobject or (value.dtype.names and not self._is_policy):
                return text(value.tolist())
            return f"array({value.dtype}, {value.shape}, {short_hash(value.tobytes())})"
        if type(value) in _TABLES and len(value) > LONG and _is_plain_table(value):
            return short_hash(marshal.dumps(value, 2))
        if isinstance(value, dict):  # not sorted, because its order can affect results
            factory = text(value.default_factory) if isinstance(value, defaultdict) else ""
            return f"dict{factory}{text(list(value.items()))}"
        if isinstance(value, types.MappingProxyType):
            return f"dict({sorted(f'{text(k)}: {text(v)}' for k, v in value.items())})"
        if isinstance(value, (set, frozenset)):
            return f"set({sorted(map(text, value))})"
        if isinstance(value, (list, tuple)):
            return f"{type(value).__name__}({', '.join(map(text, value))})"
        return None

    def _compound(self, value: Any, depth: int) -> str:
        """Return the canonical text of a cell, method, partial, property, wrapper or any other object."""
        text = functools.partial(self.text, depth=depth)
        if isinstance(value, types.CellType):
            return "" if value == types.CellType() else text(value.cell_contents)
        if isinstance(value, types.MethodType | types.BuiltinMethodType):
            owner = value.__self__
            if owner is not None and not isinstance(owner, types.ModuleType):
                is_built_in = isinstance(value, types.BuiltinMethodType)
                only_adds = is_built_in and value.__name__ in function_source.ADDING
                return text([getattr(value, "__func__", value.__name__), None if only_adds else owner])
        if isinstance(value, types.MethodType):
            return text([value.__func__, value.__self__])
        if isinstance(value, types.CodeType):
            steps = [(step.opname, step.argval) for step in dis.get_instructions(value)]
            return text([steps, value.co_varnames, value.co_argcount, value.co_exceptiontable])
        if isinstance(value, functools.partial):
            return text([value.func, value.args, value.keywords])
        if isinstance(value, property):
            return text([value.fget, value.fset])
        if hasattr(type(value), "_identity"):
            return text([type(value), value._identity()])
        if hasattr(value, "__wrapped__"):
            return text(value.__wrapped__)
        if isinstance(value, types.BuiltinFunctionType):
            self.met_modules.add(value.__module__)
            return value.__qualname__
        return self._object(value, depth)

    def _is_opaque(self, value: object) -> bool:
        """Whether the state of an object is left out, because it changes without any edit."""
        if is_global_generator(value):
            return True
        return isinstance(value, Iterator) if self._is_policy else value is os.environ

    def _object(self, value: object, depth: int) -> str:
        """Any other object is described by what pickle would store of it."""
        if id(value) not in self._foreign:
            self._foreign[id(value)] = value, ""
            self.has_own_generator |= _is_generator(value) and not is_global_generator(value)
            try:
                reduce = copyreg.dispatch_table.get(type(value), lambda instance: instance.__reduce_ex__(4))
                stored = "" if self._is_opaque(value) else reduce(value)
            except Exception:  # noqa: BLE001 - a lock or a file; the type of the error is up to its class
                stored = str(getattr(value, "__name__", ""))
            state = [list(part) if isinstance(part, Iterator) else part for part in stored[1:]]
            text = self.text([type(value), stored if isinstance(stored, str) else state], depth)
            self._foreign[id(value)] = value, short_hash(text)
        return self._foreign[id(value)][1]


def _is_generator(value: object) -> bool:
    """Whether a value gives random numbers. This does not import `numpy.random`, which is slow."""
    return isinstance(value, random.Random) or type(value).__module__.startswith("numpy.random")


def is_global_generator(value: object) -> bool:
    """Whether this is the generator behind the functions of `random` or `numpy.random`."""
    module = np.random if type(value).__name__ == "RandomState" else random
    return value is getattr(module.random, "__self__", module)


def digest_value(value: object) -> str:
    """A key for any value. Unlike its repr, it covers every digit, sample and cell, and all code."""
    reach = Reach(value, is_policy=False)
    return reach.value_digest + reach.digest
