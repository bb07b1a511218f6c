"""Read the verdicts of releases up to 0.5.0.

They have no `verdict_code`. That code is stored under the verdict's own name, such as `linearizable`, with 0
for yes. A graph or a test bed has only the share `is_linearizable`, which as a column is NaN for unknown. The
first releases have the code, but not the share.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

import numpy as np

from distlab._base import codes
from distlab._base.aliases import Array
from distlab._base.descriptors import Field
from distlab._base.units import UNDECIDED

YES, NO, UNKNOWN = range(3)  # DLAB_VERDICTS


def upgrade_rows(rows: Array, fields: Iterable[Field]) -> Array:
    """Return stored metrics, or the rows of a table, with today's verdicts; `fields` are today's."""
    today = {field.name: field for field in fields}
    members = {name: rows[name] for name in rows.dtype.names or ()}
    added = _derive(members, today)
    return _replace(rows, added) if added else rows


def upgrade_comparison(state: dict[str, Any], metrics: Iterable[Field]) -> dict[str, Any]:
    """Return the attributes of a pickled comparison that hold verdicts, with today's values."""
    today = {field.name: field for field in metrics}
    stored = state["_a"].dtype.names
    if codes.CODE in stored or not any(field.is_verdict for field in today.values()):
        return {}
    a, b = (_upgrade_columns(state[side], today) for side in ("_a", "_b"))
    verdicts = [name for name, field in today.items() if field.is_verdict or name == codes.CODE]
    names = [name for name in verdicts if name in (a.dtype.names or ())]
    points = tuple(
        _replace(point, {name: _merge(runs[name], today[name]) for name in names})
        for runs, point in zip((a, b), state["_points"], strict=True)
    )
    # The intervals of these columns are computed from the runs again.
    kept = {name: sides for name, sides in (state.get("_kept") or {}).items() if name not in names}
    return {"_a": a, "_b": b, "_points": points, "_kept": kept}


def _merge(runs: Array, field: Field) -> Array:
    """Merge the repetitions, which are the last axis, as the core does."""
    least, most = runs.min(axis=-1), runs.max(axis=-1)
    if field.choices:
        return np.where(least == most, least, np.nan)
    return np.asarray(least if field.type == "bool" else runs.mean(axis=-1))


def _upgrade_columns(runs: Array, today: dict[str, Field]) -> Array:
    """Return the columns of runs, which are all floats, with today's verdicts."""
    members = {name: runs[name] for name in runs.dtype.names or ()}
    shares = [name for name, field in today.items() if field.is_verdict and field.type == "ratio"]
    for name in members.keys() & shares:
        members[name] = _make_ratios(np.nan_to_num(runs[name]), ~np.isnan(runs[name]))
    members |= _derive(members, today)
    for name in members.keys() & shares:
        members[name] = members[name]["num"]
    return _replace(runs, {name: values.astype(np.float64) for name, values in members.items()})


def upgrade_components(rows: Array) -> Array:
    """Return rows of the table `components`, each of which is one metric, with today's name for a code."""
    is_code = np.isin(rows["name"], [b"linearizable", b"valid"])
    if not is_code.any() or (rows["name"] == codes.CODE.encode()).any():
        return rows
    rows = rows.copy()
    rows["name"][is_code] = codes.CODE.encode()
    return rows


def _derive(members: dict[str, Array], today: dict[str, Field]) -> dict[str, Array]:
    """Return the members that a stored struct lacks, or holds with another meaning."""
    if codes.CODE not in today:
        lacks_share = "is_linearizable" in today and "is_linearizable" not in members
        has_twin = lacks_share and "linearizable" in members  # as in check.linearizability
        return {"is_linearizable": members["linearizable"]} if has_twin else {}
    if codes.CODE in members:
        return {}
    verdict = next((name for name, field in today.items() if field.is_verdict and field.type == "bool"), None)
    share = next((name for name in codes.VERDICTS if name in today), None)
    if verdict in members:
        code = members[verdict]
    elif share in members:
        code = np.where(members[share]["den"] == 0, UNKNOWN, np.where(members[share]["num"] > 0, YES, NO))
        code = code.astype(np.int32)
    else:
        return {}
    added = {codes.CODE: code}
    if verdict:
        added[verdict] = code == YES
    if share and share not in members:
        added[share] = _make_ratios(code == YES, _is_decided(code, today[codes.CODE].choices))
    return added


def _is_decided(code: Array, words: Sequence[str]) -> Array:
    return np.isin(code, [k for k, word in enumerate(words) if word not in UNDECIDED])


def _make_ratios(num: Array, den: Array) -> Array:
    ratios = np.empty(num.shape, [("num", np.float64), ("den", np.float64)])
    ratios["num"], ratios["den"] = num, den
    return ratios


def _replace(rows: Array, changed: dict[str, Array]) -> Array:
    """Return a copy of a structured array in which these members are replaced or added."""
    members = {name: rows[name] for name in rows.dtype.names or ()} | changed
    out = np.empty(rows.shape, [(name, values.dtype) for name, values in members.items()])
    for name, values in members.items():
        out[name] = values
    return out
