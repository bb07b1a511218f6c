"""Find the values behind the labels of a released sweep among those of today's clusters."""

from __future__ import annotations

import ast
import contextlib
import itertools
from collections.abc import Iterable, Mapping, Sequence
from types import MappingProxyType
from typing import Any, NamedTuple

from distlab._base import notices
from distlab._base.aliases import Array
from distlab._inputs import params
from distlab._inputs.model import Model, hosted
from distlab._inputs.user_code.own import OwnModel
from distlab._legacy.clusters import digests
from distlab._legacy.clusters.model import FormerModel, Values, Written
from distlab._legacy.stored_code import restate_digests
from distlab._nodes.cluster import Cluster
from distlab._nodes.rows import Nodes

INVALID_POINT = (ValueError, TypeError, KeyError)


def list_keywords(cluster: Cluster) -> dict[str, Any]:
    """Return all arguments of a cluster."""
    arguments = {
        "nodes": cluster.nodes,
        "workload": cluster.workload,
        "invariants": cluster.invariants or None,
    }
    return arguments | cluster.options | cluster.params | cluster.settings


class Today(NamedTuple):
    """The values that labels can stand for."""

    cluster: Cluster  # the user's
    points: Sequence[Cluster | None] = ()  # the cluster of each point of its sweep; None if it is invalid
    given: Mapping[str, Iterable[object]] = MappingProxyType({})  # further values of keywords


def find_clusters(model: Model, rows: Array, pool: Sequence[Array]) -> Today:
    """Return the clusters of a sweep whose model has its code."""
    assert isinstance(model, OwnModel)
    code = model.own_code
    assert isinstance(code, Nodes)
    points: list[Cluster | None] = [None] * len(rows)
    for point, row in enumerate(rows):
        with contextlib.suppress(*INVALID_POINT), notices.recording(silent=True):
            points[point] = code.cluster_at(model, row, pool)
    return Today(code.cluster, points, code.tables)


class Marks:
    """The digests of values. It walks the code of an object only once."""

    def __init__(self) -> None:
        self._known: dict[tuple[str, object], tuple[object, list[str]]] = {}

    def identify(self, name: str, value: object) -> list[str]:
        """Return [digest of the value, digest of its code]."""
        is_list_of_code = name in ("nodes", "invariants") and isinstance(value, (list, tuple))
        key = (name, tuple(map(id, value)) if is_list_of_code else id(value))  # type: ignore[call-overload]
        if key not in self._known:
            self._known[key] = (value, digests.identify_value(name, value))  # the value keeps its id taken
        return self._known[key][1]


class Labels:
    """Gives labels to the values of today's clusters, as 0.4.0 would have done."""

    def __init__(self, names: Iterable[str]) -> None:
        self.marks = Marks()
        self.values: Values = {name: {} for name in names}

    def add(self, name: str, value: object) -> str:
        """Enter a value and return its label."""
        values = self.values[name]
        label = text = digests.make_label(name, value)
        for number in itertools.count(2):
            if self.marks.identify(name, values.setdefault(label, value)) == self.marks.identify(name, value):
                break
            label = f"{text} #{number}"
        return label

    def add_all(self, today: Today) -> None:
        """Enter all values, those of the call first. The tables of points are only copies of given ones."""
        pairs = [(name, value) for name, values in today.given.items() for value in values]
        for point in filter(None, today.points):
            pairs += [pair for pair in list_keywords(point).items() if pair[0] not in today.given]
        for name, value in [*pairs, *list_keywords(today.cluster).items()]:
            if name in self.values and value is not None:
                self.add(name, value)


class Match:
    """What the labels of a stored model stand for today.

    `written` has the digests of 0.4.0, also for an earlier file. `values` has the value of each label that is
    plain data or has the digest of a value in `today`. The code of that value may have changed.
    """

    def __init__(self, model: FormerModel, today: Today) -> None:
        self._model = model
        self._cluster = cluster = today.cluster
        labels = Labels(model.written["labels"])
        labels.add_all(today)
        self.marks = labels.marks
        self.written: Written = model.written
        if "label_code" not in self.written:
            self.written = restate_digests(self.written, labels.values, cluster.nodes[0])
        self.values = {name: self._match(name, values.values()) for name, values in labels.values.items()}
        self._is_node_edited = self.written["node"] not in (None, digests.identify_node(cluster.nodes[0]))

    def _match(self, name: str, candidates: Iterable[object]) -> dict[str, object]:
        by_mark = {tuple(self.marks.identify(name, value)): value for value in candidates}
        by_text = {text: value for (text, _), value in by_mark.items()}
        node = self._cluster.nodes[0]
        values: dict[str, object] = {}
        for label, (text, literal) in self.written["labels"][name].items():
            mark = (text, self.written["label_code"][name][label])
            count, _, title = text.partition(" of ")
            if literal is not None:
                values[label] = ast.literal_eval(literal)
            elif text in by_text:
                values[label] = by_mark.get(mark, by_text[text])
            elif name == "nodes" and count.isdecimal() and title == digests.identify_node(node)[0]:
                values[label] = [node] * int(count)
        return values

    def list_edited(self, row: Array, pool: Sequence[Array]) -> list[str]:
        """Return the keywords of a stored row whose values or code are not those that computed it."""
        edited = []
        for name, labels in self.written["labels"].items():
            label = self._model.read_cell(name, row, pool)
            if isinstance(label, str):
                stored = [labels[label][0], self.written["label_code"][name][label]]
                if self.marks.identify(name, self.values[name][label]) != stored:
                    edited.append(name)
        is_counted = "nodes" not in self.written["own"] or str(self._read("nodes", row, pool)).isdecimal()
        return ["nodes", *edited] if is_counted and self._is_node_edited else edited

    def _read(self, name: str, row: Array, pool: Sequence[Array]) -> object:
        cell = self._model.read_cell(name, row, pool)
        if not isinstance(cell, str):
            return cell
        if cell not in self.values[name]:
            raise ValueError(f"replay: this row has {name}={cell}; use a cluster that has the same")
        return self.values[name][cell]

    def rebuild_cluster(self, row: Array, pool: Sequence[Array]) -> Cluster:
        """Return the cluster of a stored row. Raise ValueError if one of its values is unknown."""
        model = self._model
        changed = params.changed(model, row, pool)
        names = [name for name in (*changed, *self._cluster.settings) if name in hosted().fields]
        keywords = {name: params.decode(model, model.field(name), row, pool) for name in names}
        keywords["nodes"] = int(row["nodes"])
        keywords |= {name: self._read(name, row, pool) for name in self.written["own"]}
        network = keywords.pop("network", None)
        cluster = self._cluster.replace(**keywords)
        return cluster if network is None else cluster.replace(network=network)
