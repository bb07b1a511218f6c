"""How a printed line of Python names the model that an explorer shows."""

from __future__ import annotations

import ast
import builtins
import inspect
import sys
from collections.abc import Iterator, Mapping
from types import FrameType, MappingProxyType, ModuleType
from typing import TYPE_CHECKING, NamedTuple

from distlab._inputs.recipe import read_literal

if TYPE_CHECKING:
    from distlab._inputs.model import Model

UNNAMED = "model"  # stands for a function or cluster that no variable holds
IMPORTS = {"dl": "import distlab as dl", "np": "import numpy as np"}


class Subject(NamedTuple):
    """The first argument of a printed call, and the parameters that the call states even at their defaults.

    A cluster brings settings of its own, and a function may have parameters without a default.
    """

    expression: str
    stated: frozenset[str] = frozenset()
    lists: Mapping[str, str] = MappingProxyType({})  # code for the lists that the explorer holds as labels
    namespace: Mapping[str, object] = MappingProxyType({})  # the caller's globals, as they are now
    held: object = None  # the value of the expression, if that is one of these globals

    def list_rebound(self) -> list[str]:
        """Return the expression if it is a variable that has got another value since, or else nothing."""
        is_rebound = self.held is not None and self.namespace.get(self.expression) is not self.held
        return [self.expression] if is_rebound else []

    def with_imports(self, code: str) -> str:
        """Put before the code what an empty kernel needs: imports, and a comment on the user's own names."""
        nodes = [node for node in ast.walk(ast.parse(code)) if isinstance(node, ast.Name)]
        assigned = {node.id for node in nodes if isinstance(node.ctx, ast.Store)}
        names = sorted({node.id for node in nodes} - assigned - vars(builtins).keys())
        imports = {name: IMPORTS.get(name) or _write_import(name, self.namespace.get(name)) for name in names}
        lines = sorted(filter(None, imports.values()), key=lambda line: line not in IMPORTS.values())
        if own := [name for name in names if not imports[name]]:
            lines.append(f"# First define your own {', '.join(own)}.")
        return "\n".join([*lines, code])


def _write_import(name: str, value: object) -> str:
    """Return the statement that gives a name this value, or "" if the notebook itself has made the value."""
    if isinstance(value, ModuleType):
        return f"import {name}" if name == value.__name__ else f"import {value.__name__} as {name}"
    module, original = getattr(value, "__module__", "__main__"), getattr(value, "__name__", "")
    if module == "__main__" or getattr(sys.modules.get(module), original, None) is not value:
        return ""
    return f"from {module} import {original}" + ("" if name == original else f" as {name}")


def find_subject(
    argument: object, keywords: Mapping[str, object], model: Model, given: Mapping[str, object]
) -> Subject:
    """Return the subject of the user's call. `model` and `given` are what `find_with` has made of it."""
    frame = _find_caller()
    namespace = {} if frame is None else frame.f_globals
    if model.reference == model.name:
        return Subject(f'"{model.name}"', namespace=namespace)
    lists = {
        name: write_object(value, name)
        for name, value in keywords.items()
        if isinstance(given.get(name), str) and not isinstance(value, str)
    }
    brought_objects = {field.name for field in model.fields if field.get("holds_object")} - keywords.keys()
    names = list(_list_names(argument, {} if frame is None else frame.f_globals | dict(frame.f_locals)))
    own_name = getattr(argument, "__name__", "")
    expression = own_name if own_name in names else next(iter(names), UNNAMED)
    held = argument if namespace.get(expression) is argument else None
    return Subject(expression, frozenset(given.keys() - brought_objects), lists, namespace, held)


def write_object(value: object, name: str) -> str:
    """Return Python code for any value of a function's parameter, or else the parameter's name."""
    if callable(value):
        code = getattr(value, "__name__", "")
        return code if code.isidentifier() else name
    code = repr(value)
    return name if read_literal(code) is code else code


def _find_caller() -> FrameType | None:
    """Return the nearest frame outside this package."""
    frame = inspect.currentframe()
    while frame is not None and frame.f_globals.get("__name__", "").partition(".")[0] == "distlab":
        frame = frame.f_back
    return frame


def _list_names(value: object, variables: Mapping[str, object]) -> Iterator[str]:
    """Yield the expressions by which these variables reach a value."""
    variables = {name: held for name, held in variables.items() if not name.startswith("_")}
    yield from (name for name, held in variables.items() if held is value)
    for prefix, module in variables.items():
        if isinstance(module, ModuleType):
            yield from (f"{prefix}.{name}" for name, held in vars(module).items() if held is value)
