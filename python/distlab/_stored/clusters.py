"""Sweeps of clusters that releases up to 0.4.0 stored, as results of a model of the user's code.

Their rows hold a keyword as a number, or else as a text label. They do so even for the built-in parameters
`nodes`, `faults` and `links`. A table cannot be recovered from its label, so these labels move to parameters
such as `faults_label`. For the same reason, such a sweep can only be read.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any, NoReturn, NotRequired, TypedDict

import numpy as np

from distlab import _core
from distlab._base.aliases import Array, JsonObject
from distlab._inputs import phrase
from distlab._inputs.model import hosted
from distlab._inputs.user_code.own import OwnModel
from distlab._inputs.user_code.own_code import Code
from distlab._inputs.user_code.own_definition import Definition, Parameter

UNSET = -(2.0**53)  # the default of a number, from which any real value differs


class Written(TypedDict):
    """The entry `written` of a file. Up to 0.3.0 it lacks the last two, and has digests of another kind."""

    own: dict[str, str]  # the type of each keyword that was not stored as a built-in parameter
    given: list[str]  # the keywords of the sweep, which replaced those of the cluster
    # {keyword: {label: [digest of the value without its code, its repr if it is plain data]}}
    labels: dict[str, dict[str, list[Any]]]
    code: dict[str, str]  # the digest of each class, function, global value and library that was reached
    label_code: NotRequired[dict[str, dict[str, str]]]  # the digest of the code that each value reaches
    node: NotRequired[list[str] | None]  # [name, digest] of the class or program, if `nodes` is a count


def _name_field(keyword: str) -> str:
    """Return the name of the parameter that holds the numbers or labels of a stored keyword."""
    return f"{keyword}_label" if keyword in hosted().fields else keyword


class LabelledCluster(OwnModel):
    """The model of such a sweep. A pickle also passes the code of the cluster, which is not used."""

    _why_outdated = "distlab 0.4.0 or earlier stored this sweep of a cluster, with only labels for its values"

    def __init__(self, written: Written, _pickled_code: object = None) -> None:
        label_code = written.get("label_code", {})
        marks = {
            _name_field(name): {"": ["None", ""]}
            | {label: [text, label_code.get(name, {}).get(label, "")] for label, (text, _) in labels.items()}
            for name, labels in written["labels"].items()
        }
        super().__init__(_define(written), {"code": written["code"], "labels": marks})
        self.written = written

    def header(self) -> JsonObject:
        """What a file must store to make this model again. Without a version, it is upgraded when read."""
        return super().header() | {"written": self.written, "version": None}

    def code(self) -> dict[str, str]:
        """Digests of the user's code, by name. Those of 0.3.0 cannot be compared with today's."""
        return super().code() if "label_code" in self.written else {}

    def __reduce__(self) -> tuple[object, ...]:
        return LabelledCluster, (self.written,)

    def present(self, values: dict[str, Any], row: Array, pool: Sequence[Array]) -> dict[str, Any]:
        """Show each label under the keyword for which it stands, as the release did."""
        shown = super().present(values, row, pool)
        for keyword in self.written["own"]:
            if _name_field(keyword) in shown:
                value = shown.pop(_name_field(keyword))
                shown[keyword] = None if value == "" else value
        return shown

    def _list_replaced(self, rows: Array) -> set[str]:
        """The tables for which the rows have only labels."""
        tables = {name for name in self.written["own"] if name in hosted().fields and name != "nodes"}
        return tables | super()._list_replaced(rows)

    def rename_columns(self, rows: Array, pool: Sequence[Array], varied: dict[str, str]) -> Array:
        """Return stored rows under today's names, and add these names to `varied`."""
        renamed = {name: _name_field(name) for name in self.written["own"] if name != _name_field(name)}
        tables = [field.name for field in hosted().fields if field.type == "table"]
        if {*tables, *renamed.values()} <= set(
            rows.dtype.names or ()
        ):  # a later release has saved them again
            return rows
        columns = {renamed.get(name, name): rows[name] for name in rows.dtype.names or ()}
        columns |= dict.fromkeys(tables, np.zeros(rows.shape, _core.REF_DTYPE))
        if "nodes" in renamed:
            labels = [phrase.read(cell, pool) for cell in rows["nodes"].reshape(-1)]
            columns["nodes"] = np.array([_count_nodes(label) for label in labels]).reshape(rows.shape)
        translated = np.zeros(rows.shape, [(name, column.dtype) for name, column in columns.items()])
        for name, column in columns.items():
            translated[name] = column
        varied |= {field: varied[name] for name, field in renamed.items() if name in varied}
        return translated

    def with_code(self, code: Code, values: Mapping[str, object]) -> NoReturn:
        """Refuse a replay by a cluster."""
        self._need_code()

    def _need_code(self) -> NoReturn:
        raise ValueError(f"{self._why_outdated}; run it again")


def _define(written: Written) -> Definition:
    parameters: list[Parameter] = []
    for keyword, kind in written["own"].items():
        entry: Parameter = {"name": _name_field(keyword), "type": kind}
        if kind == "phrase":
            entry["text"] = ""
        elif kind != "bool":
            entry["default"] = UNSET
        parameters.append(entry)
    base = hosted()
    return {
        "name": base.name,
        "title": base.title,
        "doc": base.text,
        "has_nodes": True,
        "exact": False,
        "params": parameters,
        "results": [],
    }


def _count_nodes(label: str | None) -> int:
    """The number of nodes in a label such as "2 × Replica, Witness". Of a shortened one it is too low."""
    if label is not None and label.isdecimal():
        return int(label)
    counts = (re.match(r"(\d+) × ", part) for part in (label or "").split(", "))
    return sum(int(count[1]) if count else 1 for count in counts)


class PickledCode:
    """Takes the place of the packed cluster in a pickle."""

    def __init__(self, *unused: object) -> None:
        """A pickle sets the attributes."""
