"""The values of the user's own parameters: how they enter a row, reach the code, and appear in a result.

A row holds only numbers and text. Any other object gets a label, and a digest that identifies it in a file.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, NotRequired, TypedDict

import numpy as np

from distlab._base.aliases import Array
from distlab._inputs import params, phrase
from distlab._inputs.model import Model
from distlab._inputs.user_code import own_tables
from distlab._inputs.user_code.own_definition import Definition, find_descriptor
from distlab._inputs.user_code.own_labels import Label, Mark, add_label, identify, make_label
from distlab._inputs.user_code.own_parameters import is_integer
from distlab._inputs.user_code.own_shapes import is_one_list, list_values
from distlab._inputs.user_code.own_signature import TAKEN
from distlab._inputs.user_code.own_transfer import Objects


class Digests(TypedDict):
    """What identifies the code and the values of a model."""

    code: dict[str, str]  # from `list_code`
    labels: dict[str, dict[str, Mark]]  # by parameter and label
    integers: NotRequired[dict[str, list[int]]]  # by parameter, the values that were an int and no float
    tables: NotRequired[own_tables.TableLabels]  # only the model of a cluster's sweep has them


class ModelWithValues(Model):
    """The part of `OwnModel` that knows the values of its parameters, but not its code."""

    def __init__(self, definition: Definition, digests: Digests, objects: Objects | None) -> None:
        self._descriptor = find_descriptor(definition)
        vars(self).update(vars(self._descriptor.plain))
        self.definition = definition
        self.digests = digests
        self.parameters = {entry["name"]: entry for entry in definition["params"]}
        self.labelled = frozenset(
            entry["name"] for entry in definition["params"] if entry["type"] == "phrase"
        )
        self._objects = objects or {name: {} for name in self.labelled}
        self.integer_values = {name: set(values) for name, values in digests.get("integers", {}).items()}

    @property
    def objects(self) -> Objects:
        """The values behind the labels."""
        return self._objects

    def collect_digests(self) -> Digests:
        """The digests with the integers that are known by now. It shares the other entries."""
        digests = self.digests.copy()
        digests["integers"] = {name: sorted(values) for name, values in self.integer_values.items()}
        return digests

    def label(self, name: str, value: object) -> str:
        """Return the text that stands for an object in a row. A known label stands for itself."""
        marks = self.digests["labels"].setdefault(name, {})
        if isinstance(value, Label):
            return value
        if isinstance(value, str) and value in marks:
            # The text "1" has the label "1 #2" if the number 1 came first.
            as_text = identify(value)
            return next((label for label, mark in marks.items() if mark == as_text), value)
        return self.add_object(name, value)

    def add_object(self, name: str, value: object, called: str | None = None) -> str:
        """Return the label of a value. A text is a value here, even if it is the label of another.

        `called` is the user's word for the value, which then becomes a label of it.
        """
        text = make_label(value if called is None else called)
        label = add_label(self.digests["labels"].setdefault(name, {}), text, identify(value))
        if label not in self.objects[name]:
            self._keep_object(name, label, value)
        return label

    def _keep_object(self, name: str, label: str, value: object) -> None:
        self.objects[name][label] = value

    def add_values(self, name: str, values: Iterable[object]) -> None:
        """Note values that the user gave to a parameter, so that the code receives them unchanged."""
        if name in self.labelled:
            for value in values:
                self.add_object(name, value)
        elif integers := {int(value) for value in values if is_integer(value)}:
            self.integer_values.setdefault(name, set()).update(integers)

    def prepare(self, given: dict[str, Any]) -> dict[str, Any]:
        """Replace each list that is one value by its label, and a name such as `time` by `time_`."""
        prepared = {}
        for keyword, value in given.items():
            is_renamed = keyword in TAKEN and f"{keyword}_" in self.parameters
            name = f"{keyword}_" if is_renamed else keyword
            if name in prepared:
                raise TypeError(f"give either {name} or {name[:-1]}, not both")
            prepared[name] = value
            if name not in self.parameters:
                continue
            if is_one_list(name, value, self.parameters[name]):
                prepared[name] = self.label(name, value)
            elif name not in self.labelled:
                self.add_values(name, list_values(name, value, {}))
        return prepared

    def keywords(self, row: Array, pool: Sequence[Array]) -> dict[str, Any]:
        """The values of the user's own parameters in a row."""
        values = {name: self.read(name, row, pool) for name in self.parameters}
        return values | {name: self.objects[name][values[name]] for name in self.labelled}

    def read(self, name: str, row: Array, pool: Sequence[Array]) -> Any:
        """The value of one of the user's parameters in a row, or the label of that value."""
        entry = self.parameters[name]
        if name in self.labelled:
            return Label(phrase.read(row[name], pool) or entry["text"])
        value = params.decode(self, self._by_name[name], row, pool)
        is_whole = type(value) is float and value.is_integer() and entry.get("unit") is None
        if is_whole and (entry.get("takes_int") or value in self.integer_values.get(name, ())):
            return int(value)
        return value

    def mark_values(self, rows: Array, pool: Sequence[Array]) -> dict[str, tuple[list[Mark], Array]]:
        """For each of the user's parameters, the marks of its distinct values and each row's position."""
        marked = {}
        for name, entry in self.parameters.items():
            if entry["type"] == "distribution":
                continue
            cells = np.ascontiguousarray(rows[name])
            raw_cells = cells.view(f"V{cells.itemsize}")
            _, first_rows, positions = np.unique(raw_cells, return_index=True, return_inverse=True)
            values = [self.read(name, rows[row], pool) for row in first_rows]
            marks = self.digests["labels"][name].__getitem__ if name in self.labelled else identify
            marked[name] = [marks(value) for value in values], positions
        return marked

    # How results show the values.

    def present(self, values: dict[str, Any], row: Array, pool: Sequence[Array]) -> dict[str, Any]:
        """Show None as itself, a table as its label, and a count with its objects, as in "3 × Counter"."""
        shown = {
            name: None if name in self.labelled and value == make_label(None) else value
            for name, value in values.items()
        }
        for name, entry in self.parameters.items():
            if "stands_for" not in entry or (label := shown.pop(name, None)) is None:
                continue
            count = int(row[entry["stands_for"]])
            if entry["is_counted"]:
                shown = {entry["stands_for"]: None} | shown  # it comes first
                shown[entry["stands_for"]] = _label_with_count(label, count)
        for name in self._list_labelled_tables(shown):
            shown[name] = own_tables.find_label(self.digests["tables"], name, row[name], pool)
        return shown

    def present_design(
        self, labels: dict[str, Array], columns: Mapping[str, Array], pool: Sequence[Array]
    ) -> dict[str, Array]:
        """Show tables and counts as `present` does."""
        shown = dict(labels)
        for name, entry in self.parameters.items():
            if name in shown and "stands_for" in entry and entry["stands_for"] in shown:
                pairs = zip(shown.pop(name), columns[entry["stands_for"]], strict=True)
                shown[entry["stands_for"]] = np.array([_label_with_count(*pair) for pair in pairs])
        for name in self._list_labelled_tables(shown):
            tables = self.digests["tables"]
            table_labels = (own_tables.find_label(tables, name, cell, pool) for cell in columns[name])
            shown[name] = np.array([label or "off" for label in table_labels])
        return shown

    def _list_labelled_tables(self, names: Collection[str]) -> list[str]:
        tables = (field.name for field in self.fields if field.type == "table")
        return [name for name in tables if name in names] if "tables" in self.digests else []


def _label_with_count(label: str, count: int) -> str:
    is_list = count == 1 or "," in label or "×" in label
    return label if is_list else f"{count} × {label}"
