"""Find which model or result a piece of code refers to, without running it, and list that object's names.

Variables are looked up, but no attribute, item or method of a user's object is touched.
"""

from __future__ import annotations

import ast
import contextlib
import inspect
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from types import FunctionType, ModuleType

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._inputs import axis_values, dotted, preset_table, presets, setup
from distlab._inputs.family import Family
from distlab._inputs.model import Model, find
from distlab._inputs.parts import design_models
from distlab._inputs.table import Table
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run

RESULTS: dict[str, type] = {"run": Run, "sweep": Sweep, "sample": Sweep}  # by the function that returns them


@dataclass(frozen=True)
class Receiver:
    """The model or result that a call or subscript refers to, with the names that it offers."""

    model: Model
    kind: type = Model
    rows: Mapping[str, Sequence[str]] = field(default_factory=dict)  # row names, by table parameter
    dims: Mapping[str, Sequence[str]] = field(default_factory=dict)  # each dimension's text labels
    design: Sequence[str] = ()

    def settings(self) -> Iterator[str]:
        """Yield the parameter names, the most important first, then candidate dotted names such as
        "db.workers"."""
        yield from (*self.model.essentials, *self.model._settable)
        for place, key in self.model._arguments:
            if not place.partition(".")[0].isdecimal():
                yield f"{place.replace('.model.', '.')}.{key}"
        for table, rows in self.rows.items():
            cells = dotted.settings_of(self.model.field(table))
            for row in rows:
                for name, parameter in cells.items():
                    yield from _with_mean(f"{row}.{name}", parameter)
                for inner in self.model.components.get(row, ()):
                    for parameter in (
                        parameter for parameter in inner.fields if dotted.is_settable(inner, parameter.name)
                    ):
                        for qualifier in ("row.", "model.") if parameter.name in cells else ("",):
                            yield from _with_mean(f"{row}.{qualifier}{parameter.name}", parameter)
        for parameter in self.model.fields:
            yield from _with_mean(parameter.name, parameter)
        for store in design_models.list_models(self.model, find) if self.model._hosts_design else ():
            store_names = (name for name in store.fields.names if name not in self.model.fields)
            yield from (f"{dotted.DESIGN}.{name}" for name in store_names if dotted.is_settable(store, name))

    def columns(self) -> Iterator[str]:
        """The columns, then the results of services and components."""
        yield from self.model.columns.names
        for output in filter(dotted.has_parts, self.model.outputs):
            table = dotted.named_by(self.model, output)
            names = dotted.results_of(output)
            rows = self.rows.get(table.name, ()) if table else output.columns[0].choices
            yield from (f"{row}.{name}" for row in rows for name in names)
        for row, models in self.model._inner.items():
            for inner in models:
                yield from (f"{row}.{name}" for name in dotted.list_inner_columns(self.model, inner))


def _with_mean(name: str, parameter: Field) -> list[str]:
    return [name, name + dotted.MEAN] if parameter.type == "distribution" else [name]


def _named_rows(model: Model, rows: Array, pool: Sequence[Array]) -> dict[str, list[str]]:
    names_by_table = {}
    for table in model.fields:
        if table.type == "table" and (column := dotted.name_column(table)):
            number, first, count = rows[table.name].reshape(-1)[0].tolist()
            names = pool[number][column][first : first + count].tolist() if count else []
            names_by_table[table.name] = [name.decode(errors="replace") for name in names if name]
    return names_by_table


def of_result(result: Run | Sweep) -> Receiver:
    """Return the Receiver for an existing run or sweep."""
    if isinstance(result, Run):
        return Receiver(result.model, Run, _named_rows(result.model, result.data.row, result.data.pool))
    dims: dict[str, list[str]] = {
        dim: coords.tolist() if coords.dtype.kind == "U" else [] for dim, coords in result.coords.items()
    }
    rows = _named_rows(result.model, result.data.rows[:1], result.data.pool)
    return Receiver(result.model, Sweep, rows, dims, list(result.aux))


def _keep_if_safe(value: object) -> object:
    """Return the value if it is plain data or a distlab object, and None otherwise.

    On any other object, even `isinstance` can run the user's code.
    """
    kind = type(value)
    safe = (str, dict, FunctionType, ModuleType, Family, Table, presets.Preset)
    return (
        value
        if any(kind is safe_type for safe_type in safe) or issubclass(kind, Model | Run | Sweep)
        else None
    )


class Reader:
    """Resolves expressions to values, models and results without running them."""

    def __init__(self, package: ModuleType, variables: Mapping[str, object]) -> None:
        self.package, self.variables = package, variables
        self.assigned: dict[str, object] = {}

    def assign(self, name: str, node: ast.expr) -> None:
        """Record an assignment.

        If it has already run, prefer the variable's value, which has more information.
        """
        value = self.value(node)
        current_value = self.value(ast.Name(name))
        if isinstance(value, Receiver) and isinstance(current_value, Receiver):
            is_same = (value.model.name, value.kind) == (current_value.model.name, current_value.kind)
            value = current_value if is_same and set(value.dims) <= set(current_value.dims) else value
        self.assigned[name] = current_value if value is None else value

    def value(self, node: ast.expr) -> object:
        """Resolve an expression to its value, or to a Receiver for a model or a result; None if unknown."""
        resolved: object = None
        match node:
            case ast.Constant(str(text)):
                resolved = text
            case ast.Name(name):
                resolved = (
                    self.assigned[name] if name in self.assigned else _keep_if_safe(self.variables.get(name))
                )
            case ast.Attribute(left, name):
                owner = self.value(left)
                if owner is self.package or isinstance(owner, Family):
                    resolved = getattr(owner, name, None)
            case ast.Call():
                resolved = self._returned(node)
        if isinstance(resolved, Model):
            return Receiver(resolved)
        return of_result(resolved) if isinstance(resolved, Run | Sweep) else resolved

    def callee(self, call: ast.Call) -> tuple[FunctionType | None, Receiver | None]:
        """The function or method of distlab that is called, and the model or result to which it is bound."""
        target = self.value(call.func)
        owner = None
        if isinstance(target, Receiver) and target.kind is Model:
            return self.package.run, target
        if target is None and isinstance(call.func, ast.Attribute):
            left = self.value(call.func.value)
            name = call.func.attr
            if isinstance(left, Receiver):
                forwards = (left.kind, name) in ((Model, "sweep"), (Sweep, "plot"))
                target = getattr(self.package if forwards else left.kind, name, None)
                owner = left
        if isinstance(target, FunctionType) and str(target.__module__).partition(".")[0] == "distlab":
            return target, owner
        return None, None

    def receiver(self, call: ast.Call, function: FunctionType, owner: Receiver | None) -> Receiver | None:
        """Return the model or result that a call operates on, including services named in its arguments."""
        model_keywords = [keyword.value for keyword in call.keywords if keyword.arg == "model"]
        target = owner or next(map(self.value, [*call.args[:1], *model_keywords]), None)
        if isinstance(target, str) and function is presets.preset:
            target = presets.preset(target) if target in preset_table.PRESETS else None
        elif isinstance(target, str) and target in _core.models() and takes_model(function):
            target = Receiver(find(target))
        keywords: dict[str, object] = {}
        if isinstance(target, presets.Preset):
            keywords = dict(target)
            target = Receiver(find(target.model))
        if not isinstance(target, Receiver):
            return None
        for keyword in call.keywords:
            new_keywords = (
                {keyword.arg: self.value(keyword.value)} if keyword.arg else self.value(keyword.value)
            )
            keywords |= new_keywords if isinstance(new_keywords, dict) else {}
        return self._with_policies(_with_tables(target, keywords), call) if target.kind is Model else target

    def _with_policies(self, receiver: Receiver, call: ast.Call) -> Receiver:
        """Add to the receiver the policies that the call's keywords name, if these were used before."""
        policy_names = {}
        for keyword in call.keywords:
            node = keyword.value.func if isinstance(keyword.value, ast.Call) else keyword.value
            if keyword.arg and dotted.policy_setting(receiver.model, keyword.arg):
                policy_names[keyword.arg] = ast.unparse(node).rpartition(".")[2]
        with contextlib.suppress(ValueError, KeyError, TypeError):
            return replace(receiver, model=axis_values.with_policies(receiver.model, [policy_names]))
        return receiver

    def _returned(self, call: ast.Call) -> object:
        function, owner = self.callee(call)
        if function is presets.preset:
            name = next(map(self.value, call.args), None)
            return presets.preset(name) if isinstance(name, str) and name in preset_table.PRESETS else None
        keywords = [(keyword.arg, keyword.value) for keyword in call.keywords if keyword.arg]
        if function is Sweep.sel and owner is not None:
            dropped_dims = [name for name, node in keywords if isinstance(node, ast.Constant)]
            return replace(
                owner, dims={dim: labels for dim, labels in owner.dims.items() if dim not in dropped_dims}
            )
        kind = RESULTS.get(function.__name__) if function else None
        if function is None or kind is None or (receiver := self.receiver(call, function, owner)) is None:
            return None
        axes = [
            name for name, node in keywords if isinstance(node, ast.List) and name in receiver.model.fields
        ]
        return replace(receiver, kind=kind, dims=dict.fromkeys(axes, ()))


def takes_model(function: FunctionType) -> bool:
    """Whether the first argument of a function is a model."""
    return next(iter(inspect.signature(function).parameters), "") in ("model", "target")


def _with_tables(receiver: Receiver, given: Mapping[str, object]) -> Receiver:
    names = [
        parameter.name
        for parameter in receiver.model.fields
        if parameter.type == "table" and dotted.name_column(parameter)
    ]
    tables = {name: given[name] for name in names if isinstance(_keep_if_safe(given.get(name)), str | Table)}
    if tables:
        with contextlib.suppress(ValueError, KeyError, TypeError):  # a table that is still being typed
            model, row, pool = setup.read(setup.setup(receiver.model, **tables))
            return Receiver(model.for_rows(row, pool), Model, _named_rows(model, row, pool))
    return receiver
