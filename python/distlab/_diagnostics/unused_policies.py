"""Warnings about policies that every row replaces, and about arguments that only some policies have."""

from __future__ import annotations

from collections.abc import Collection

from distlab._base.checks import warn
from distlab._base.descriptors import OWN
from distlab._base.notices import Notice, does_not_apply
from distlab._inputs import dotted
from distlab._inputs.design import Plan
from distlab._inputs.parts import policy_arguments


def warn_about(plan: Plan, already_warned: Collection[str]) -> list[str]:
    """Warn about policy settings without effect, and return those that have no effect at any point.

    The settings in `already_warned` are skipped.
    """
    model = plan.model
    rows = plan.rows.reshape(-1)
    arguments = {name: setting for name in plan.chosen if (setting := dotted.policy_argument(model, name))}
    for name in (name for name in arguments if name not in already_warned):
        if other_policies := policy_arguments.unaffected(model, name, rows, plan.pool):
            sentence = (
                f"{name} has no effect at the points where {name.rpartition('.')[0]} is "
                f"{' or '.join(other_policies)}, which has no such argument"
            )
            warn(Notice("unused", sentence, (name,), source=model.name))
    copied = {setting.field.name for setting in arguments.values() if setting.row}
    unused = []
    for name in (
        f.name for f in model._policy_fields if f.decision and f.name not in {*already_warned, *copied}
    ):
        # A stored choice of OWN or more refers to a policy that the user has written.
        if (rows[name] >= OWN).any() and (table := _find_overriding_table(plan, name)):
            names = [name, *(argument for argument, setting in arguments.items() if setting.place == name)]
            warn(does_not_apply(names, f"a row of {table} has no {name} of its own", model.name))
            unused += names
    return unused


def _find_overriding_table(plan: Plan, name: str) -> str | None:
    """Return the name of a table whose rows all override the parameter `name` at every point, or None."""
    for table in plan.model._policy_fields:
        if table.type == "table" and any(column.name == name for column in table.table.columns):
            refs = set(plan.rows[table.name].reshape(-1).tolist())
            # A negative value marks a blank cell, which does not override the parameter.
            if all(n and (plan.pool[k][name][first : first + n] >= 0).all() for k, first, n in refs):
                return table.name
    return None
