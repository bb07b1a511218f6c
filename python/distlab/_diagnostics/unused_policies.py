"""Policies of the user that every row of a table replaces."""

from __future__ import annotations

from distlab._base.descriptors import OWN
from distlab._inputs import dotted
from distlab._inputs.design import Plan


def list_overridden(plan: Plan) -> dict[str, str]:
    """Return these policies and their arguments, each with the condition under which it would apply."""
    model = plan.model
    rows = plan.rows.reshape(-1)
    arguments = {name: setting for name in plan.chosen if (setting := dotted.policy_argument(model, name))}
    copied = {setting.field.name for setting in arguments.values() if setting.row}
    conditions: dict[str, str] = {}
    for name in (field.name for field in model._policy_fields if field.decision and field.name not in copied):
        # A stored choice of OWN or more refers to a policy that the user has written.
        if (rows[name] >= OWN).any() and (table := _find_overriding_table(plan, name)):
            names = [name, *(argument for argument, setting in arguments.items() if setting.place == name)]
            conditions |= dict.fromkeys(names, f"a row of {table} has no {name} of its own")
    return conditions


def _find_overriding_table(plan: Plan, name: str) -> str | None:
    """Return the name of a table whose rows all override the parameter `name` at every point, or None."""
    for table in plan.model._policy_fields:
        if table.type == "table" and any(column.name == name for column in table.table.columns):
            refs = set(plan.rows[table.name].reshape(-1).tolist())
            # A negative value marks a blank cell, which does not override the parameter.
            if all(n and (plan.pool[k][name][first : first + n] >= 0).all() for k, first, n in refs):
                return table.name
    return None
