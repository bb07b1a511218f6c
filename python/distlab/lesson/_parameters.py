"""A collapsible table below a cell that explains each parameter the first time the lesson uses it."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from distlab import _core
from distlab._inputs.model import find
from distlab._inputs.presets import preset
from distlab.lesson import _page

if TYPE_CHECKING:
    from IPython.core.interactiveshell import ExecutionResult

    from distlab._base.descriptors import Field

# Cells whose source is a question or a drawing, not an experiment.
HIDDEN = re.compile(r"^(\w+ = )?lesson\.\w+\(", re.MULTILINE)
CALLS = ("dict", "dl.run", "dl.sweep", "dl.setup", "dl.show", "dl.solve")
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


class Explainer:
    """Explains new parameters after each cell.

    A keyword belongs to the function that is called, or else to the model that the call names. If the call
    names none, it belongs to the last named model that has such a parameter and accepts the value.
    """

    def __init__(self, models: Sequence[str]) -> None:
        self.models = list(models)
        self.explained: set[tuple[str, str]] = set()
        self._folds: dict[str, list[tuple[str, str]]] = {}  # by cell, so a rerun shows the same fold

    def _meanings(self, call: ast.Call, names: Mapping[str, object]) -> Iterator[tuple[str, str]]:
        called = ast.unparse(call.func)
        models = _named_models(call.args[:1], names) or self.models
        if called == "dl.fault":
            options, models = FAULT_OPTION_MEANINGS, []
        elif called == "dl.search_schedules":
            options, models = CALL_OPTION_MEANINGS | SEARCH_OPTION_MEANINGS, [SEARCH, *models]
        elif called in CALLS and models:
            options = CALL_OPTION_MEANINGS
            if called == "dict":  # its settings may be meant for a search
                models = [*models, SEARCH]
        else:
            return
        for keyword in call.keywords:
            name = keyword.arg or ""
            fields = [model.field(name) for model in map(find, models) if name in model._settable]
            fields = [field for field in fields if _accepts(field, keyword.value)]
            if name in options or fields:
                yield name, options.get(name) or _meaning(fields[0])

    def fold(self, source: str, names: Mapping[str, object], cell: str) -> str:
        """Return the table for a cell that has just run, and remember its rows; "" if nothing is new."""
        try:
            nodes = list(ast.walk(ast.parse("" if HIDDEN.search(source) else source)))
        except SyntaxError:  # an IPython magic is not Python
            return ""
        model_names = _named_models(nodes, names)
        self.models = list(dict.fromkeys([*model_names, *_preset_models(nodes), *self.models]))
        self.explained -= set(self._folds.get(cell, ()))
        calls = sorted((node for node in nodes if isinstance(node, ast.Call)), key=lambda call: call.lineno)
        used_parameters = dict.fromkeys(row for call in calls for row in self._meanings(call, names))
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
