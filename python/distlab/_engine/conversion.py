"""Write the parts that `_stored.checkpoints` reads from a file of an earlier format into today's tables.

The sweep becomes call 1, and each task a batch. The caller makes the conversion a single transaction: if it
is killed or the disk is full, SQLite restores the file.
"""

from __future__ import annotations

import json
from typing import Any

from distlab._engine import tasks
from distlab._engine.calls import Call
from distlab._engine.differences import list_differences
from distlab._engine.row_store import RowStore, combine_identities, pack_plan
from distlab._inputs.identity import unversioned_identities
from distlab._outputs.results import Sweep
from distlab._stored import checkpoints, format1

CONVERTED_CALL = 1


def convert_file(store: RowStore, running: tuple[Sweep, Call] | None = None) -> None:
    """Convert a file within the current transaction. `running` is the sweep that was given it, if any."""
    entries = checkpoints.read_entries(store.db)
    lacks_plan = store.form == format1.FORMAT
    store.create_tables()
    if checkpoints.has_tasks(store.db):
        if lacks_plan:
            if running is None:
                raise ValueError(f"checkpoint {store.path} {format1.NEEDS_CALL}")
            entries |= _complete_from_call(store, entries, *running)
        _write_sweep(store, entries["plan"], Call(**checkpoints.read_call(store.db, entries)))
    checkpoints.drop_old_parts(store.db)


def _write_sweep(store: RowStore, packed_plan: bytes, call: Call) -> None:
    plan = store.unpack_plan(packed_plan)
    identities = combine_identities(plan, *unversioned_identities(plan.model, plan.data.rows, plan.data.pool))
    call.plan = store.write_plan(packed_plan, identities)
    store.write_call(CONVERTED_CALL, call)
    for where, head, body in checkpoints.take_tasks(store.db):
        store.write_batch(CONVERTED_CALL, where, identities[where[0] : where[1]], head, body)
    if not plan.crn:
        store.write_entry(f"grid {plan.seed}", str(CONVERTED_CALL))


def _complete_from_call(store: RowStore, entries: dict[str, Any], plan: Sweep, call: Call) -> dict[str, Any]:
    """Store the layout of a file without a plan, and return its missing entries, taken from the call."""
    in_call = format1.identity(plan.data, plan.crn, vars(call), entries)
    in_file = {name: text for name, text in entries.items() if name not in format1.ABOUT_THE_BUILD}
    if in_file != in_call:
        raise ValueError(
            f"checkpoint {store.path} belongs to another sweep: {list_differences(in_file, in_call)}. It has "
            "format 1; after you have repeated the call that made it, it serves other calls too"
        )
    structs = format1.layout_of(plan.model, entries["layout"])
    if structs is None:
        raise ValueError(
            f"checkpoint {store.path} was written by an unreleased build of distlab {entries['version']}; "
            "only that build can read it"
        )
    layout_hash, layout = tasks.layout_text(structs, {})
    store.write_entry(f"layout {layout_hash}", layout)
    store.write_entry("first layout", layout_hash)
    return {"plan": pack_plan(plan), "call": json.dumps(vars(call))}
