"""The labels and digests that release 0.4.0 gave to the values of a cluster's keywords."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from distlab._base import notices
from distlab._base.checks import short
from distlab._base.digest import short_hash
from distlab._base.reachable_code import Reach
from distlab._inputs import identity, params, phrase
from distlab._inputs.model import hosted
from distlab._inputs.table import Table
from distlab._inputs.user_code.own_labels import counted_names

LABEL_MAX = 60
LITERAL_MAX = 100_000
NOT_FINITE = ("inf", "-inf", "nan")  # today's labels of the numbers that 0.4.0 labelled "float"

Values = Mapping[str, Mapping[str, Any]]  # {keyword: {label: value}}


@dataclass(frozen=True)
class Digested:
    """Stands for a value of which a file has only the label and the digests."""

    label: str
    text: str
    code: str


def identify_value(name: str, value: object) -> list[str]:
    """Return [text that identifies the value, digest of the code that it reaches or ""] for a keyword.

    A number, and the length of a list of identical nodes, are written as those of a numeric field.
    """
    if isinstance(value, Digested):
        return [value.text, value.code]
    if type(value) in (bool, int, float):
        return [repr(value), ""]
    if name in ("nodes", "invariants") and isinstance(value, (list, tuple)):
        value = list(value)
        if name == "nodes" and len(set(map(id, value))) == 1:
            text, code = identify_node(value[0])
            return [f"{len(value)} of {text}", code]
    field = hosted().fields.get(name)
    if field is not None and field.type == "table":
        # Ignore an invalid table here. The error is reported when the cluster for that point is built.
        with contextlib.suppress(TypeError, ValueError, KeyError), notices.recording(silent=True):
            pool = params.Pool()
            row = hosted().defaults()
            params.put(hosted(), row, field, params.convert(hosted(), field, value), pool)
            return ["#" + identity.point_identities(hosted(), row, pool.arrays).tobytes().hex(), ""]
    reach = Reach(value, is_policy=False)
    parts = _list_parts(reach)
    return [f"#{reach.value_digest}", short_hash(repr(sorted(parts.items()))) if parts else ""]


def identify_node(node: object) -> list[str]:
    """The name of a class or a program, and the digest of its code."""
    reach = Reach(node, is_policy=False)
    name = getattr(node, "__name__", None) or getattr(node, "name", "")
    return [str(name), short_hash(repr([reach.value_digest, sorted(_list_parts(reach).items())]))]


def describe_code(values: Values, node: object) -> dict[str, Any]:
    """The entries `code` and `node` of a file. node is the first node of the cluster."""
    if "nodes" in values and not any(isinstance(nodes, int) for nodes in values["nodes"].values()):
        return {"code": list_code(values), "node": None}
    return {"code": list_code([node, values]), "node": identify_node(node)}


def list_code(value: object) -> dict[str, str]:
    """{name: digest} of the classes, functions, global values and libraries that a value reaches."""
    return _list_parts(Reach(value, is_policy=False))


def _list_parts(reach: Reach) -> dict[str, str]:
    libraries = (library.partition(" ") for library in sorted(reach.libraries))
    versions = {f"the library {name}": version for name, _, version in libraries}
    return dict(sorted(reach.parts.items())) | versions


def make_label(name: str, value: object) -> str:
    """A short label that is the same in every process."""
    if isinstance(value, Digested):
        return value.label
    if name in ("nodes", "invariants") and isinstance(value, (list, tuple)):
        text = counted_names(value) or "no"
    elif isinstance(value, Table):
        text = value.label or f"table of {len(value)} row{'s' if len(value) != 1 else ''}"
    elif isinstance(value, (set, frozenset)):
        text = "{" + ", ".join(sorted(map(repr, value))) + "}"
    else:
        text = value if isinstance(value, str) else write_literal(value) or _get_display_name(value)
    text = text if len(text) <= LABEL_MAX else f"{text[: LABEL_MAX - 3]}..."
    usable = text.isprintable() and text == phrase.unwrapped(text) and text not in ("", "none", "None")
    return text if usable else f"[{text[1:-1]}]" if isinstance(value, tuple) else short(text, 2 * LABEL_MAX)


def write_literal(value: object) -> str | None:
    """Return a value's repr if it can be read back as a literal, otherwise None.

    A repr with a set also gives None, because the order of a set differs between processes.
    """
    text = repr(value)
    try:
        tree = ast.parse(text, mode="eval") if len(text) <= LITERAL_MAX else None
        if tree is None or any(isinstance(part, ast.Set) for part in ast.walk(tree)):
            return None
        return text if ast.literal_eval(tree) == value else None
    except (ValueError, SyntaxError, RecursionError):
        return None


def _get_display_name(value: object) -> str:
    return str(getattr(value, "__name__", None) or getattr(value, "name", None) or type(value).__name__)
