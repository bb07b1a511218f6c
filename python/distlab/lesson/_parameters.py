"""A collapsible table below a cell that explains each parameter the first time the lesson uses it."""

from __future__ import annotations

import ast
import inspect
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from distlab import _core
from distlab._base.checks import RESERVED
from distlab._inputs.model import find
from distlab._inputs.presets import preset
from distlab.lesson import _page

if TYPE_CHECKING:
    from IPython.core.interactiveshell import ExecutionResult

    from distlab._base.descriptors import Field

# Cells whose source is a question or a drawing, not an experiment.
HIDDEN = re.compile(r"^(\w+ = )?lesson\.\w+\(", re.MULTILINE)
CALLS = ("dl.run", "dl.sweep", "dl.setup", "dl.show", "dl.solve")
ROW = "(row)"
ENDS = (ast.Subscript, ast.Attribute, ast.comprehension)  # these take a dict apart
LISTS = (ast.List, ast.ListComp)
SEARCH = "lab.schedule_explorer"
CALL_OPTION_MEANINGS = {
    "reps": "Number of runs at each point, each with its own random numbers.",
    "seed": "Chooses the random numbers. The same seed gives the same result.",
    "keep": "Tables to keep beside the metrics, such as the history of operations.",
    "trace": "Whether to record every event.",
}
SEARCH_OPTION_MEANINGS = {
    "strategy": "How schedules are chosen. `swarm` simulates long runs with random faults. The others "
    "explore a small scope, of which `breadth_first` and `depth_first` try every schedule.",
}
FAULT_OPTION_MEANINGS = {
    "node": 'The node that the fault hits: its number, or a role such as "leader".',
    "peer": "The node at the other end of the link.",
    "at": "When the fault begins.",
    "lasts": "How long the fault lasts.",
    "every": "Time between repetitions of the fault.",
}


def _meaning(field: Field) -> str:
    unit = f" A bare number is in {field.unit}." if field.get("unit") not in (None, "", "1") else ""
    choices = ", ".join(f"`{choice}`" for choice in field.get("choices") or ())
    return field.doc + unit + (f" One of {choices}." if choices and field.name != "bug" else "")


def _preset_models(nodes: Sequence[ast.AST]) -> Iterator[str]:
    """The models that a cell names through `dl.preset("name")`."""
    for node in nodes:
        if isinstance(node, ast.Call) and ast.unparse(node.func) == "dl.preset" and node.args:
            name = getattr(node.args[0], "value", None)
            if isinstance(name, str):
                yield preset(name).model


def _named_models(nodes: Sequence[ast.AST], names: Mapping[str, object]) -> list[str]:
    """The models whose names these nodes have as text or in a variable."""
    values = (
        names.get(node.id) if isinstance(node, ast.Name) else getattr(node, "value", None) for node in nodes
    )
    return [value for value in values if isinstance(value, str) and value in _core.models()]


def _accepts(field: Field, value: ast.expr) -> bool:
    """Whether a field can be meant: not if it has choices, and the value is a text that is none of them."""
    choices = field.get("choices")
    if choices and isinstance(value, ast.Constant) and isinstance(value.value, str):
        return value.value in choices
    return True


def _explain(
    call: ast.Call, options: Mapping[str, str], owners: Sequence[Mapping[str, Field]]
) -> Iterator[tuple[str, str]]:
    """Yield each keyword with its meaning: that in `options`, or else that of the first owner that has it."""
    for keyword in call.keywords:
        name = keyword.arg or ""
        fields = [owner[name] for owner in owners if name in owner and _accepts(owner[name], keyword.value)]
        if name in options or fields:
            yield name, options.get(name) or _meaning(fields[0])


class Place(NamedTuple):
    """Where a dict goes."""

    holder: str | None = None  # the keyword that takes it, such as "topology"; ROW in a list or a table
    call: ast.Call | None = None


class Cell:
    """The syntax of a cell. It tells where the value of an expression goes."""

    def __init__(self, source: str) -> None:
        self.nodes = list(ast.walk(ast.parse(source)))
        self._parents = {child: node for node in self.nodes for child in ast.iter_child_nodes(node)}

    def _find_receiver(self, node: ast.AST) -> str:
        """The variable that a statement assigns, or the function from which it returns; "" for others."""
        if isinstance(node, ast.Return):
            while node in self._parents and not isinstance(node, ast.FunctionDef):
                node = self._parents[node]
            return node.name if isinstance(node, ast.FunctionDef) else ""
        return ast.unparse(node.targets[0]) if isinstance(node, ast.Assign) else ""

    def find_place(self, node: ast.AST, tables: set[str], followed: frozenset[str] = frozenset()) -> Place:
        """Follow a dict, also through a variable or function of this cell, to the call that takes it.

        `tables` are the parameters that take rows. As the key of a `{...}`, they count like keywords.
        """
        holder = None
        while (parent := self._parents.get(node)) and not isinstance(parent, ENDS):
            if (name := self._find_receiver(parent)) and name not in followed:
                uses = [use for use in self.nodes if isinstance(use, ast.Name) and use.id == name]
                places = [self.find_place(use, tables, followed | {name}) for use in uses]
                return next((place for place in places if any(place)), Place(holder))
            if isinstance(parent, ast.Dict):
                for key, value in zip(parent.keys, parent.values, strict=True):
                    if value is node and isinstance(key, ast.Constant) and key.value in tables:
                        return Place(str(key.value))
            called = ast.unparse(parent.func) if isinstance(parent, ast.Call) else ""
            keyword = node.arg if isinstance(node, ast.keyword) else None
            if called in ("dl.fault", "dl.faults"):
                return Place("faults")
            if called == "dl.axis":  # its list holds no rows, but settings or values of a keyword
                holder = None
            elif isinstance(parent, ast.Call) and (keyword or called in (*CALLS, "dl.search_schedules")):
                return Place(keyword, parent)
            elif called == "dl.table" or called.endswith(".append") or isinstance(parent, LISTS):
                holder = ROW
            node = parent
        return Place(holder)


class Explainer:
    """Explains new parameters after each cell.

    A keyword belongs to the function that is called, or else to the model that the call names. If the call
    names none, it belongs to the last named model that has such a parameter and accepts the value.
    The keywords of a dict belong together: to one model, to a model and its search, or to one table of a
    model. A keyword whose owner is not known gets no explanation.
    """

    def __init__(self, models: Sequence[str]) -> None:
        self.models = list(models)
        self.explained: set[tuple[str, str]] = set()
        self._folds: dict[str, list[tuple[str, str]]] = {}  # by cell, so a rerun shows the same fold

    def _explain_dict(
        self, call: ast.Call, place: Place, names: Mapping[str, object]
    ) -> Iterator[tuple[str, str]]:
        keywords = {keyword.arg: keyword.value for keyword in call.keywords if keyword.arg}
        if "name" in keywords and (inner := _named_models([keywords["name"]], names)):
            yield from _explain(call, {}, [find(inner[0])._settable])
            return
        taker = _named_models(place.call.args[:1], names) if place.call else []
        models = list(map(find, taker or self.models))
        owners: list[tuple[Mapping[str, str], list[Mapping[str, Field]]]] = []
        for search in ([], [find(SEARCH)._settable]) if place.holder is None else ():
            owners += [(CALL_OPTION_MEANINGS, [model._settable, *search]) for model in models]
        owners += [
            ({}, [cells, {column.name: column for column in model.field(table).table.columns}])
            for model in models
            for table, cells in model._settable_cells.items()
            if place.holder in (ROW, table) or not any(place)
        ]
        for options, tables in owners:
            meanings = dict(_explain(call, options, tables))
            if keywords.keys() - RESERVED <= meanings.keys():
                yield from meanings.items()
                return

    def _meanings(self, call: ast.Call, cell: Cell, names: Mapping[str, object]) -> Iterator[tuple[str, str]]:
        called = ast.unparse(call.func)
        models = _named_models(call.args[:1], names) or self.models
        if called in CALLS and call.args and inspect.isfunction(names.get(ast.unparse(call.args[0]))):
            yield from _explain(call, CALL_OPTION_MEANINGS, [])  # the model is the reader's own
        elif called == "dict":
            tables = {table for model in models for table in find(model)._settable_cells}
            yield from self._explain_dict(call, cell.find_place(call, tables), names)
        elif called == "dl.fault":
            yield from _explain(call, FAULT_OPTION_MEANINGS, [])
        elif called == "dl.search_schedules":
            options = CALL_OPTION_MEANINGS | SEARCH_OPTION_MEANINGS
            yield from _explain(call, options, [find(model)._settable for model in (SEARCH, *models)])
        elif called in CALLS and models:
            yield from _explain(call, CALL_OPTION_MEANINGS, [find(model)._settable for model in models])

    def fold(self, source: str, names: Mapping[str, object], cell: str) -> str:
        """Return the table for a cell that has just run, and remember its rows; "" if nothing is new."""
        try:
            syntax = Cell("" if HIDDEN.search(source) else source)
        except SyntaxError:  # an IPython magic is not Python
            return ""
        nodes = syntax.nodes
        model_names = _named_models(nodes, names)
        self.models = list(dict.fromkeys([*model_names, *_preset_models(nodes), *self.models]))
        self.explained -= set(self._folds.get(cell, ()))
        calls = sorted((node for node in nodes if isinstance(node, ast.Call)), key=lambda call: call.lineno)
        used_parameters = dict.fromkeys(row for call in calls for row in self._meanings(call, syntax, names))
        new_parameters = self._folds[cell] = [row for row in used_parameters if row not in self.explained]
        self.explained.update(new_parameters)
        rows = [[f"<code>{name}</code>", _page.inline(meaning)] for name, meaning in new_parameters]
        fold = _page.fold("What these parameters mean", _page.table(rows, ["parameter", "meaning"]))
        return f'<div class="dl-small">{fold}</div>' if rows else ""

    def __call__(self, result: ExecutionResult | None) -> None:
        if result is not None and result.success and result.info is not None:
            source = result.info.raw_cell or ""
            if fold := self.fold(source, _page.shell().user_ns, result.info.cell_id or source):
                _page.show(fold)


def explain() -> None:
    """From now on, explain the parameters of the models that cells name."""
    if (shell := _page.shell()) is None:
        return
    for callback in list(shell.events.callbacks["post_run_cell"]):
        if isinstance(callback, Explainer):
            shell.events.unregister("post_run_cell", callback)
    shell.events.register("post_run_cell", Explainer(()))
