"""Labels for the built-in tables of a cluster, such as `faults`, which its sweeps show in place of rows."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence

from distlab._base import notices
from distlab._base.aliases import Array
from distlab._base.checks import plural
from distlab._base.digest import short_hash
from distlab._inputs import params, recipe
from distlab._inputs.model import hosted

TableLabels = dict[str, str]  # by the digest of the parameter and its rows


def _identify(name: str, reference: Array, pool: Sequence[Array]) -> str:
    first, count = int(reference["first"]), int(reference["count"])
    lines = pool[int(reference["table"])][first : first + count] if count else ()
    schema = hosted().field(name).table
    return short_hash(repr([name, *(recipe._cells(schema, line, pool) for line in lines)]))


def add_label(labels: TableLabels, name: str, table: object, label: str) -> None:
    """Enter the label of a parameter's value. An invalid value is left for the engine to refuse."""
    field, row, pool = hosted().field(name), hosted().defaults(), params.Pool()
    with contextlib.suppress(TypeError, ValueError, KeyError), notices.recording(silent=True):
        params.put(hosted(), row, field, params.convert(hosted(), field, table), pool)
        labels.setdefault(_identify(name, row[name], pool.arrays), label)


def find_label(labels: TableLabels, name: str, reference: Array, pool: Sequence[Array]) -> str | None:
    """The label of the table to which a row refers, or None if that is empty."""
    if not (count := int(reference["count"])):
        return None
    return labels.get(_identify(name, reference, pool), f"table of {plural(count, 'row')}")
