"""Load a released sweep of a cluster as the result of an ordinary own model.

Its rows held a keyword as a number, or else as a text label. They did so even for the built-in parameters
`nodes`, `faults` and `links`. A table cannot be recovered from its label, so these labels move to parameters
such as `faults_label`.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NotRequired, Self, TypedDict

import numpy as np

from distlab import _core
from distlab._base import code_transfer
from distlab._base.aliases import Array, JsonObject
from distlab._base.digest import former
from distlab._inputs import phrase
from distlab._inputs.model import Model, hosted
from distlab._inputs.user_code.own import OwnModel
from distlab._inputs.user_code.own_definition import Definition, Parameter

if TYPE_CHECKING:
    from distlab._inputs.user_code.own_code import Code
    from distlab._nodes.cluster import Cluster
    from distlab._nodes.run import ClusterRun
    from distlab._outputs.results import Sweep

NO_CODE = "a file does not contain the code of the nodes; use cluster.replay(sweep, point, rep)"
UNSET = -(2.0**53)  # the default of a number, from which any real value differs

Values = dict[str, dict[str, Any]]  # {keyword: {label: value}}


class Written(TypedDict):
    """The entry `written` of a file. Up to 0.3.0 it lacks the last two, and has digests of another kind."""

    own: dict[str, str]  # the type of each keyword that was not stored as a built-in parameter
    given: list[str]  # the keywords of the sweep, which replaced those of the cluster
    # {keyword: {label: [digest of the value without its code, its repr if it is plain data]}}
    labels: dict[str, dict[str, list[Any]]]
    code: dict[str, str]  # the digest of each class, function, global value and library that was reached
    label_code: NotRequired[dict[str, dict[str, str]]]  # the digest of the code that each value reaches
    node: NotRequired[list[str] | None]  # [name, digest] of the class or program, if `nodes` is a count


def name_field(keyword: str) -> str:
    """Return the name of the parameter that holds the numbers or labels of a stored keyword."""
    return f"{keyword}_label" if keyword in hosted().fields else keyword


class FormerModel(OwnModel):
    """The model of such a sweep. `find_code` gives a cluster, and the values behind some labels."""

    def __init__(
        self, written: Written, find_code: Callable[[], tuple[Cluster, Values]] | None = None
    ) -> None:
        label_code = written.get("label_code", {})
        marks = {
            name_field(name): {"": ["None", ""]}
            | {label: [text, label_code.get(name, {}).get(label, "")] for label, (text, _) in labels.items()}
            for name, labels in written["labels"].items()
        }
        super().__init__(_define(written), {"code": written["code"], "labels": marks})
        self.written = written
        self._find_code = find_code

    def header(self) -> JsonObject:
        """What a file must store to make this model again."""
        return super().header() | {"written": self.written}

    def code(self) -> dict[str, str]:
        """Digests of the user's code, by name. Those of 0.3.0 cannot be compared with today's."""
        return super().code() if "label_code" in self.written else {}

    def __reduce__(self) -> tuple[object, ...]:
        code = self._find_code if isinstance(self._find_code, PickledCode) else None
        return FormerModel, (self.written, code)

    def present(self, values: dict[str, Any], row: Array, pool: Sequence[Array]) -> dict[str, Any]:
        """Show each label under the keyword for which it stands, as the release did."""
        shown = super().present(values, row, pool)
        for keyword in self.written["own"]:
            if name_field(keyword) in shown:
                shown[keyword] = shown.pop(name_field(keyword))
        return shown

    def _list_replaced(self, rows: Array) -> set[str]:
        """The tables for which the rows have only labels."""
        tables = {name for name in self.written["own"] if name in hosted().fields and name != "nodes"}
        return tables | super()._list_replaced(rows)

    def read_cell(self, keyword: str, row: Array, pool: Sequence[Array]) -> str | float | None:
        """Return the label or the number that a row has for a stored keyword."""
        cell = row[name_field(keyword)]
        return phrase.read(cell, pool) if keyword in self.written["labels"] else cell.item()

    def translate_stored(self, rows: Array, pool: Sequence[Array], varied: dict[str, str]) -> Array:
        """Return stored rows under today's names, and add these names to `varied`."""
        renamed = {name: name_field(name) for name in self.written["own"] if name != name_field(name)}
        tables = [field.name for field in hosted().fields if field.type == "table"]
        if {*tables, *renamed.values()} <= set(rows.dtype.names or ()):  # this version has saved them again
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

    def with_code(self, code: Code, values: Mapping[str, object]) -> OwnModel:
        """The model with the code of a cluster, for a replay."""
        from distlab._nodes.rows import Nodes

        assert isinstance(code, Nodes)
        return FormerModel(self.written, lambda: (code.cluster, {}))

    def replay(self, sweep: Sweep, point: int, rep: int, **options: Any) -> ClusterRun:
        """Repeat a row with the code of a pickle, or that of `with_code`."""
        if self._find_code is None:
            raise ValueError(NO_CODE)
        cluster, values = self._find_code()
        pickled = values if isinstance(self._find_code, PickledCode) else None
        run: ClusterRun = former("replay_row")(self, sweep, cluster, point, rep, options, pickled)
        return run

    def joined(self, other: Model) -> Self:
        """Return the model itself, which `align_parts` has given to all parts."""
        assert other is self
        return self

    def align_parts(self, parts: Sequence[Sweep]) -> tuple[Sweep, ...]:
        """Return sweeps that are to be joined with one of this model, all with the same model."""
        return tuple(former("align_parts")(self, parts))


def _define(written: Written) -> Definition:
    parameters: list[Parameter] = []
    for keyword, kind in written["own"].items():
        entry: Parameter = {"name": name_field(keyword), "type": kind}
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
    """What `_nodes.runner.Runner` was in a pickle: the packed cluster, and the values behind the labels."""

    _packed: tuple[bytes, tuple[tuple[str, str], ...] | None]

    def __init__(self, *unused: object) -> None:
        """A pickle sets the attributes."""

    def __call__(self) -> tuple[Cluster, Values]:
        """Return the cluster and the values."""
        data, modules = self._packed
        cluster, values = code_transfer.unpack(data, dict(modules) if modules else None)
        return cluster, values
