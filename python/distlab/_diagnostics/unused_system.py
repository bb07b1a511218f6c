"""Settings of a system that none of its rows uses.

The core's conditions cannot test which model simulates a row of the topology. Instead, the adapter of each
component lists in `uses` the system's settings that it reads. A component without that list may use them all.
"""

from __future__ import annotations

from collections.abc import Collection

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._inputs import params
from distlab._inputs.design import Plan
from distlab._inputs.parts import cells
from distlab._inputs.parts.components import stored

# For each setting of a system, the condition under which it has an effect, as the warning words it.
CONDITIONS = {
    "cold_start": "a component begins in a steady state, as with an elected leader or a warm cache",
    "drain_time": "a component has work left after the last reply, as a log, a queue or an outbox can",
    "users": "the history is checked or kept, or a component tells users apart",
    "service": "a row has neither a model nor a service of its own",
    "blocking": "a row without a model has calls",
    "call_order": "a row makes several calls",
}
# The settings that a component can list in its `uses`.
COMPONENT_SETTINGS = frozenset({"cold_start", "drain_time", "users"})
BY_RESULT = "drain_time"  # the only setting here whose condition also depends on the results of the runs


def conditions(plan: Plan, kept: Collection[str] | None, metrics: Array) -> dict[str, str]:
    """Return the changed settings that no run has used, each with the condition that it needs.

    `kept` are the names of the output tables that the call keeps, or None if they are not known.
    """
    given = {name.removesuffix(".mean") for name in plan.chosen}
    if given.isdisjoint(CONDITIONS):
        return {}
    points, defaults = plan.rows.reshape(-1), plan.model.defaults()
    changed = [name for name in CONDITIONS if name in given and (points[name] != defaults[name]).any()]
    if not changed or not points["topology"]["count"].all():
        return {}
    used = _used_by_models(plan) | _used_by_rows(plan)
    if kept is None or points["check_history"].any() or any(_may_show_users(name) for name in kept):
        used.add("users")
    if metrics["failed_attempts"].any():  # a component keeps working on requests that its caller abandoned
        used.add(BY_RESULT)
    return {name: CONDITIONS[name] for name in changed if name not in used}


def _may_show_users(table: str) -> bool:
    return table in ("history", "component_rows") or "." in table


def _used_by_models(plan: Plan) -> set[str]:
    used: set[str] = set()
    for _, text, _ in stored(plan.model.field("topology"), plan.rows, plan.pool):
        names = _core.setup_uses(text)
        used.update(COMPONENT_SETTINGS if names is None else " ".join(names).split())
    return used


def _used_by_rows(plan: Plan) -> set[str]:
    points, defaults = plan.rows.reshape(-1), plan.model.defaults()
    refs = points["topology"][cells.distinct(points["topology"])[0]].tolist()
    rows = np.concatenate([plan.pool[table][first : first + count] for table, first, count in refs])
    columns = {column.name: column for column in plan.model.field("topology").table.columns}

    def is_set(name: str) -> bool:
        cell_values = rows[name][~params.is_blank(columns[name], rows[name])]
        return bool((cell_values != defaults[name]).any() or (points[name] != defaults[name]).any())

    has_no_model = rows["model"]["count"] == 0
    calls = rows["calls"]["count"]
    uses = {
        "service": (has_no_model & (rows["service"]["kind"] < 0)).any(),
        "blocking": (has_no_model & (calls > 0)).any(),
        "call_order": (calls > 1).any() or is_set("fanout"),
        "drain_time": any(map(is_set, ("hedge_after", "wait_for", "deadline"))),
    }
    return {name for name, used in uses.items() if used}
