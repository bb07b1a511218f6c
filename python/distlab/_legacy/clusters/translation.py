"""Describe today's sweep of a cluster with the keywords and types of a released one, to join the two.

The opposite is not possible, because the released rows have only labels for their tables.
"""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Mapping, Sequence
from typing import Any, cast

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._inputs import params, phrase
from distlab._inputs.identity import point_identities
from distlab._inputs.model import hosted
from distlab._inputs.table import Table
from distlab._inputs.user_code.own import OwnModel
from distlab._inputs.user_code.own_code import VALUES
from distlab._legacy.clusters import digests, without_code
from distlab._legacy.clusters.matching import Marks, Today, list_keywords
from distlab._legacy.clusters.model import FormerModel, Values, Written, name_field
from distlab._outputs.results import Sweep

OTHER_KEYWORDS = "join: the parts differ in the keywords of their clusters, or in their types"
NEEDS_CODE = (
    "join: a part is from distlab {} or earlier, and its code is not known to be that of the others; join it "
    "with a sweep that the unchanged cluster has made in this session"
)

Network = Mapping[str, object] | None


class Translation:
    """Translates one sweep. `released` is the sweep with which it is to be joined."""

    def __init__(self, released: Sweep) -> None:
        self._released = released
        self._model = cast(FormerModel, released.model)
        self._stored = self._model.written
        self._marks = Marks()
        self._values: Values = {name: {} for name in self._stored["labels"]}
        self._pool = params.Pool()
        self._references: dict[str, Array] = {}
        self._networks: list[Network] = []  # the values that the axis `network` may have had

    def of_clusters(self, sweep: Sweep, today: Today) -> Sweep:
        """Translate a sweep that has its code."""
        if None in today.points:
            raise ValueError("join: a part has a point with invalid parameters; leave it out with sel")
        points = [list_keywords(point) for point in today.points if point]
        self._networks = [network for network in today.given["network"] if isinstance(network, Mapping)]
        networks = (network for network in today.given["network"] if isinstance(network, Table))
        by_links = {self._marks.identify("links", network)[0]: network for network in networks}
        for keywords in points:
            if network := by_links.get(self._marks.identify("links", keywords.get("links"))[0]):
                keywords |= {"network": network, "links": today.cluster.settings.get("links")}
        rows = self._make_rows(sweep, points)
        code = digests.describe_code(self._values, today.cluster.nodes[0])
        return self._finish(sweep, rows, code["code"], code["node"])

    def of_file(self, sweep: Sweep) -> Sweep:
        """Translate a sweep that has only the digests of its code."""
        if "label_code" not in self._stored:
            raise ValueError(NEEDS_CODE.format("0.3.0"))
        if any(literal is None for _, literal in self._stored["labels"].get("network", {}).values()):
            raise ValueError(NEEDS_CODE.format("0.4.0"))  # it knows a table of links only as an object
        model = cast(OwnModel, sweep.model)
        try:
            points = [
                without_code.read_keywords(model, row, sweep.data.pool, self._stored)
                for row in sweep.data.rows
            ]
        except without_code.UnknownClass:
            raise ValueError(NEEDS_CODE.format("0.4.0")) from None
        code = {name: digest for name, digest in model.code().items() if name != VALUES}
        return self._finish(sweep, self._make_rows(sweep, points), code, self._stored["node"])

    def _make_rows(self, sweep: Sweep, points: Sequence[Mapping[str, Any]]) -> Array:
        own = self._stored["own"]
        self._pool = params.Pool(sweep.data.pool)
        self._networks += self._list_written_networks(sweep)
        rows = np.repeat(self._model.defaults().reshape(1), sweep.points)
        scalars = [field.name for field in hosted().fields if field.type != "table"]
        for name in scalars:
            rows[name] = sweep.data.rows[name]
        for point, keywords in enumerate(points):
            if any(value is not None and name not in (*own, *scalars) for name, value in keywords.items()):
                raise ValueError(OTHER_KEYWORDS)
            row = rows[point : point + 1]
            for name, kind in own.items():
                value = keywords.get(name)
                if name == "network" and value is None:
                    value = self._take_network(row)
                if kind != "phrase":
                    row[name] = _check_number(value, kind)
                elif value is not None:
                    row[name_field(name)] = self._refer_to(self._label(name, value))
        return rows

    def _label(self, name: str, value: object) -> str:
        """Return the label that the released sweep has for a value, or else a new one."""
        mark = self._marks.identify(name, value)
        values = self._values[name]
        stored = self._stored["labels"][name]
        if "label_code" not in self._stored:  # its digests are compared later
            stored = {}
        taken = {
            label: [text, self._stored["label_code"][name][label]] for label, (text, _) in stored.items()
        }
        taken |= {label: self._marks.identify(name, other) for label, other in values.items()}
        label = next((label for label, other in taken.items() if other == mark), None)
        if label is None:
            label = text = digests.make_label(name, value)
            number = 1
            # A stored value with other code keeps its label, so that the join reports the edit.
            while label in values or (label in taken and taken[label][0] != mark[0]):
                number += 1
                label = f"{text} #{number}"
        values[label] = value
        return label

    def _refer_to(self, label: str) -> Array:
        if label not in self._references:
            text = phrase.rows(label)
            reference = np.zeros((), _core.REF_DTYPE)
            reference["table"] = self._pool.add(text)
            reference["count"] = len(text)
            self._references[label] = reference
        return self._references[label]

    def _take_network(self, row: Array) -> object:
        """Return the value of the axis `network` that has given a row, and undo what it has set there."""
        released = self._released.data
        identity = point_identities(self._model, row, self._pool.arrays)
        for name in {name for network in self._networks for name in network or ()}:
            usual = params.decode(self._model, hosted().field(name), released.rows[0], released.pool)
            self._put(row, name, usual)
        for network in self._networks:
            trial = row.copy()
            for name, value in (network or {}).items():
                self._put(trial, name, value)
            if point_identities(self._model, trial, self._pool.arrays).tobytes() == identity.tobytes():
                return network
        raise ValueError(OTHER_KEYWORDS)

    def _put(self, row: Array, name: str, value: object) -> None:
        field = hosted().field(name)
        params.put(hosted(), row, field, params.convert(hosted(), field, value), self._pool)

    def _list_written_networks(self, sweep: Sweep) -> list[Network]:
        """Return the networks that the coordinates of a sweep, or the released labels, spell out."""
        texts = [literal for _, literal in self._stored["labels"].get("network", {}).values()]
        networks: list[Network] = []
        for text in [*sweep.coords.get("network", ()), *texts]:
            with contextlib.suppress(ValueError, TypeError, SyntaxError):
                networks.append(dict(ast.literal_eval(str(text))))
        return [*networks, None]

    def _finish(self, sweep: Sweep, rows: Array, code: dict[str, str], node: list[str] | None) -> Sweep:
        own = self._stored["own"]
        written: Written = {
            "own": own,
            "given": [],
            "labels": {},
            "label_code": {},
            "code": code,
            "node": node,
        }
        for name, values in self._values.items():
            marks = {label: self._marks.identify(name, value) for label, value in values.items()}
            written["labels"][name] = {
                label: [marks[label][0], digests.write_literal(value)] for label, value in values.items()
            }
            written["label_code"][name] = {label: mark[1] for label, mark in marks.items()}
        model = FormerModel(written)
        varied = {name: dim for name, dim in sweep.varied.items() if name.partition(".")[0] in model.fields}
        varied |= {name_field(name): dim for name, dim in sweep.varied.items() if name in own}
        if "network" in own:
            varied = {name: dim for name, dim in varied.items() if dim != "network"} | {"network": "network"}
        aux = {name: entry for name, entry in sweep.aux.items() if name in self._released.aux}
        coords = {name: self._translate_coordinates(name, values) for name, values in sweep.coords.items()}
        return sweep._like(
            model=model, rows=rows, pool=self._pool.arrays, varied=varied, aux=aux, coords=coords
        )

    def _translate_coordinates(self, name: str, coordinates: Array) -> Array:
        """Give a number that is not finite the coordinate that it has in the released sweep."""
        released = self._released.coords.get(name, np.array([])).tolist()
        former = {
            text: label
            for label, (text, _) in self._stored["labels"].get(name, {}).items()
            if text in digests.NOT_FINITE and label in released
        }
        if not former:
            return coordinates
        return np.array([former.get(coordinate, coordinate) for coordinate in coordinates.tolist()])


def _check_number(value: object, kind: str) -> object:
    """Return a value that a field of this type can hold."""
    if not isinstance(value, (int, float)) or isinstance(value, bool) != (kind == "bool"):
        raise ValueError(OTHER_KEYWORDS)
    if kind == "int" and value % 1 != 0:
        raise ValueError(OTHER_KEYWORDS)
    return value
