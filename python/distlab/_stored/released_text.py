"""Parameters as the text that releases up to 0.3.0 hashed.

That hash still names the checkpoints of studies and of format 1, and the ids of exported traces. The text
rounds the distributions in tables and omits their samples, so equal text does not prove that two experiments
are the same. Use the module `identity` for that.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from contextlib import AbstractContextManager

import numpy as np

from distlab._base import policy_text
from distlab._base.descriptors import Field
from distlab._inputs import params
from distlab._inputs.model import Model
from distlab._stored.releases import list_added


def default_print_options() -> AbstractContextManager[object]:
    """Return a context in which NumPy prints arrays with its default options, whatever the user has set."""
    return np.printoptions(
        precision=8,
        threshold=1000,
        edgeitems=3,
        linewidth=75,
        suppress=False,
        nanstr="nan",
        infstr="inf",
        sign="-",
        formatter=None,
        floatmode="maxprec",
        legacy=False,
    )


def omits_values(model: Model, row: np.ndarray, pool: Sequence[np.ndarray]) -> bool:
    """Return whether the text of this point leaves out values.

    That happens if a table cell holds samples or a mixture: the text has only their position.
    """
    for field in model.fields:
        if field.type == "table" and (cells := params.decode(model, field, row, pool)) is not None:
            names = [column.name for column in field.table.columns if column.type == "distribution"]
            if any(cells[name]["count"].any() for name in names):
                return True
    return False


def released_hash(model: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> str:
    """SHA-256 of the text of all parameters: one line per parameter, with a single value if it is
    the same at all points.

    A parameter that a built-in model gained after its release is left out at its default, so that
    checkpoints and exported traces keep their names.
    """
    digest = hashlib.sha256(f"{model.name}\n".encode())
    added = [name for name in list_added(model.name) if name in model.fields and model.built_in]
    unset = [name for name in added if (rows[name] == model.defaults()[name]).all()]
    for field in model.fields:
        if field.name not in unset:
            text = policy_text.comparable(field_text(model, field, rows, pool))
            digest.update(f"{field.name}={text}\n".encode())
    return digest.hexdigest()


def field_text(model: Model, field: Field, rows: np.ndarray, pool: Sequence[np.ndarray]) -> str:
    """The text of one parameter at all points."""
    column = rows[field.name]
    is_own_policy = field.decision and column.max() >= policy_text.OWN
    if is_own_policy or field.type in ("distribution", "table", "phrase", "model"):
        cells = np.ascontiguousarray(column).view(np.uint8).reshape(rows.size, -1)
        if (cells == cells[0]).all():
            return _text(model, field, rows[0], pool)
        seen = {}
        texts = []
        for k in range(rows.size):
            raw = column[k].tobytes()
            if raw not in seen:
                seen[raw] = _text(model, field, rows[k], pool)
            texts.append(seen[raw])
        is_one_policy = "@" in texts[0] and len(set(seen.values())) == 1  # joined parts may each store it
        return texts[0] if len(seen) == 1 or is_one_policy else repr(texts)
    if np.all(column == column[0]):
        return repr(column[0].item())
    return repr(column.tolist())


def _text(model: Model, field: Field, row: np.void, pool: Sequence[np.ndarray]) -> str:
    """Return the text of one parameter at one point.

    Table columns that were added in a later release come after the table's rows, as "name=values". They are
    left out if they are blank.
    """
    if field.type != "table":
        return params.written(model, field, row, pool)
    if (cells := params.decode(model, field, row, pool)) is None:
        return "None"
    releases = list_added(model.name)
    added = {
        column.name: release
        for column in field.table.columns
        if (release := releases.get(f"{field.name}.{column.name}"))
    }
    table, first, count = row[field.name].tolist()
    stored = pool[table][first : first + count]
    with default_print_options():
        text = repr(cells[[name for name in cells.dtype.names if name not in added]].tolist())
    for column in field.table.columns:
        if column.name in added and not _is_unwritten(column, added[column.name], stored, field.table.empty):
            text += f" {column.name}={cells[column.name].tolist()!r}"
    return text


def _is_unwritten(column: Field, release: str, rows: np.ndarray, empty_row: np.ndarray) -> bool:
    """Whether no row of a table gives a value in this column, which that release added.

    Some tables fill an empty cell with a default. Release 0.3.0 hashed such defaults in the columns that it
    added, so only in later columns do they count as unwritten.
    """
    cells = rows[column.name]
    if np.all(params.is_blank(column, cells)):
        return True
    return release != "0.3.0" and bool(np.all(cells == empty_row[column.name]))
