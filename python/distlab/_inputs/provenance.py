"""The provenance of a result: a small dict that identifies how it was computed.

It contains no dates or machine names, so equal sweeps have equal provenance.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from typing import Any

import numpy as np

from distlab import _core
from distlab._base import policy_text
from distlab._base.descriptors import Field
from distlab._inputs import params
from distlab._inputs.model import Model

RULES = {
    True: "Philox(root seed, rep)",
    False: "Philox(root seed, point, rep)",
    None: "Philox(root seed, rep)",
}
# Parameters that a model gained after its release. A hash leaves them out at their defaults, because it names
# the checkpoints of studies and the identifiers of exported traces.
ADDED = {
    "batch.dag": ("retry",),
    "caching.eviction": ("expiry_interval",),
    "consensus.coordination_service": ("sync_time",),
    "links.rpc_ambiguity": ("retry",),
    "messaging.event_store": ("retry",),
    "messaging.outbox_relay": ("retry",),
    "messaging.partitioned_log": (
        "retry",
        "fetch_bytes",
        "initial_delay_repeats",
        "replica_fetchers",
        "fetch_wait",
    ),
    "messaging.queue": ("retry", "disconnect_after"),
    "queueing.station": ("shed",),
    "replication.leader_follower_store": ("reconnect_interval", "cuts_disconnect"),
    "services.container_pod": ("retry",),
    "services.graph": ("retry", "state_per"),
    "services.load_balancer": ("retry",),
    "transactions.engine": ("retry",),
    "transactions.saga": ("retry",),
}
ADDED_COLUMNS = {"topology": ("retry", "state_per")}  # of tables; left out where they are blank


def params_hash(model: Model, rows: np.ndarray, pool: Sequence[np.ndarray]) -> str:
    """SHA-256 of the canonical text of all parameters: one line per parameter, with a single value if it is
    the same at all points."""
    digest = hashlib.sha256(f"{model.name}\n".encode())
    unset = [name for name in ADDED.get(model.name, ()) if (rows[name] == model.defaults()[name]).all()]
    for field in model.fields:
        if field.name not in unset:
            digest.update(f"{field.name}={field_text(model, field, rows, pool)}\n".encode())
    return digest.hexdigest()


def field_text(model: Model, field: Field, rows: np.ndarray, pool: Sequence[np.ndarray]) -> str:
    """The canonical text of one parameter at all points."""
    column = rows[field.name]
    is_own_policy = field.decision and column.max() >= policy_text.OWN
    if is_own_policy or field.type in ("distribution", "table", "phrase", "model"):
        cells = np.ascontiguousarray(column).view(np.uint8).reshape(rows.size, -1)
        if (cells == cells[0]).all():
            return _text(model, field, rows[0], pool)
        seen, texts = {}, []
        for k in range(rows.size):
            raw = column[k].tobytes()
            if raw not in seen:
                seen[raw] = _text(model, field, rows[k], pool)
            texts.append(seen[raw])
        is_one_policy = "@" in texts[0] and len(set(seen.values())) == 1  # in the pools of joined parts
        return texts[0] if len(seen) == 1 or is_one_policy else repr(texts)
    if np.all(column == column[0]):
        return repr(column[0].item())
    return repr(column.tolist())


def _text(model: Model, field: Field, row: np.void, pool: Sequence[np.ndarray]) -> str:
    """One parameter of one row. The added columns of a table follow its rows, by name."""
    added = ADDED_COLUMNS.get(field.name, ()) if field.type == "table" else ()
    if not added or (cells := params.decode(model, field, row, pool)) is None:
        return params.written(model, field, row, pool)
    table, first, count = row[field.name].tolist()
    stored = pool[table][first : first + count]
    text = repr(cells[[name for name in cells.dtype.names if name not in added]].tolist())
    for column in field.table.columns:
        if column.name in added and not np.all(params.is_blank(column, stored[column.name])):
            text += f" {column.name}={cells[column.name].tolist()!r}"
    return text


def provenance(
    model: Model,
    rows: np.ndarray,
    pool: Sequence[np.ndarray],
    seed: int,
    crn: bool | None,
    reps: int,
    mutant: str | None,
) -> dict[str, Any]:
    """The dict that is part of every result and every saved file."""
    out = {
        "distlab": _core.VERSION,
        "model": model.name,
        "params_sha256": params_hash(model, rows, pool),
        "points": int(rows.size),
        "reps": int(reps),
        "seed": int(seed),
    }
    if crn is not None:
        out |= {"keys": RULES[crn], "crn": bool(crn)}
    if model.written:
        out["code_sha256"] = hashlib.sha256(repr(sorted(model.code().items())).encode()).hexdigest()
    if mutant is not None:
        out["mutant"] = f"{model.name}:{mutant}"
    return out
