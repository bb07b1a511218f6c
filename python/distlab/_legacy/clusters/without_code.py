"""The keywords of today's sweep of a cluster that was loaded from a file, and so has only digests."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Sequence
from typing import Any

from distlab._base.aliases import Array
from distlab._base.checks import plural
from distlab._inputs import params, phrase
from distlab._inputs.identity import point_identities
from distlab._inputs.model import hosted
from distlab._inputs.user_code.own import OwnModel
from distlab._inputs.user_code.own_labels import identify
from distlab._legacy.clusters.digests import NOT_FINITE, Digested
from distlab._legacy.clusters.model import Written
from distlab._nodes.call_values import CLASSES


class UnknownClass(ValueError):
    """The digests of two files do not tell whether they mean the same class of nodes."""


def read_keywords(model: OwnModel, row: Array, pool: Sequence[Array], stored: Written) -> dict[str, Any]:
    """Return the tables and the own keywords of a point, for a join with the released sweep `stored`."""
    tables = (field.name for field in hosted().fields if field.type == "table" and row[field.name]["count"])
    keywords: dict[str, Any] = {name: _read_table(name, row, pool) for name in tables}
    for name, entry in model.parameters.items():
        if name in model.labelled:
            label = phrase.read(row[name], pool) or entry["text"]
            keywords[name] = _read_value(label, model.digests["labels"][name][label])
        else:
            keywords[name] = params.decode(model, model.field(name), row, pool)
    classes = keywords.pop(CLASSES)
    if ", " not in classes.label:  # all nodes are alike
        count = int(row["nodes"])
        label = classes.label if count == 1 else f"{count} × {classes.label}"
        classes = Digested(
            label, f"{count} of {classes.label}", _find_class_code(model, classes.label, stored)
        )
    return keywords | {"nodes": classes}


def _read_table(name: str, row: Array, pool: Sequence[Array]) -> Digested:
    alone = hosted().defaults()
    alone[name] = row[name]
    label = f"table of {plural(int(row[name]['count']), 'row')}"
    return Digested(label, "#" + point_identities(hosted(), alone, pool).tobytes().hex(), "")


def _read_value(label: str, mark: Sequence[str]) -> object:
    """Return a value if its label or its mark spells it out, and otherwise its digests."""
    if mark[0] in NOT_FINITE:
        return float(mark[0])
    for text in (mark[0], label):
        with contextlib.suppress(ValueError, SyntaxError, TypeError):
            if identify(value := ast.literal_eval(text)) == list(mark):
                return value
    return Digested(label, f"#{mark[0]}", mark[1])


def _find_class_code(model: OwnModel, name: str, stored: Written) -> str:
    """Return the stored digest of a class of nodes. The caller compares the digests of its parts."""
    if name in model.code() and name in stored["code"]:
        if (node := stored.get("node")) and node[0] == name:
            return node[1]
        for label, (text, _) in stored["labels"].get("nodes", {}).items():
            if text.partition(" of ")[2] == name:
                return stored["label_code"]["nodes"][label]
    raise UnknownClass(name)
