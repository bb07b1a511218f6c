"""Say in words how a call differs from one in its checkpoint."""

from __future__ import annotations

from collections.abc import Mapping

from distlab._base import policy_text
from distlab._engine import format1
from distlab._engine.calls import Call
from distlab._inputs import released_text
from distlab._outputs.results import Sweep

DIFFERENCES_SHOWN = 4
POINTS_COMPARED = 100


def list_differences(there: Mapping[str, str], here: Mapping[str, str]) -> str:
    """Compare the settings in the file with those of this call. Both are given as {name: text}."""
    sentences = [
        f"{name.removeprefix('parameter ')} is {there.get(name, 'unknown')} in the file and "
        f"{here.get(name, 'unknown')} in this call"
        for name in {**here, **there}
        if there.get(name) != here.get(name)
    ]
    if len(sentences) > DIFFERENCES_SHOWN:
        sentences[DIFFERENCES_SHOWN:] = [f"and {len(sentences) - DIFFERENCES_SHOWN} more"]
    return "; ".join(sentences)


def describe_limits(call: Call) -> dict[str, str]:
    """Return the kept outputs and the budget of a call, for `list_differences`."""
    return {
        "keep": format1.short(repr(call.keep)),
        "the budget of steps": str(call.steps or "unlimited"),
        "the budget of memory": str(call.memory or "the default"),
    }


def compare_plans(stored: Sweep, plan: Sweep) -> str:
    """Say how the seeds and the parameters of two plans differ."""
    return list_differences(_describe_plan(stored), _describe_plan(plan)) or "the values of parameters differ"


def _describe_plan(plan: Sweep) -> dict[str, str]:
    settings = {"seed": str(plan.seed), "crn": str(plan.crn)}
    for field in plan.model.fields:
        text = released_text.field_text(plan.model, field, plan.data.rows[:POINTS_COMPARED], plan.data.pool)
        settings[f"parameter {field.name}"] = format1.short(policy_text.without_digests(text))
    settings["the number of points"] = str(plan.points)
    for name, labels in plan.model.written["labels"].items() if plan.model.written else ():
        if marks := [mark for mark, literal in labels.values() if literal is None]:
            settings[f"the digest of {name}"] = format1.short(", ".join(marks))
    return settings


def name_changed_code(stored: Sweep, plan: Sweep) -> str:
    """Say why points that both plans have differ in their code identities."""
    names: list[str] = []
    if plan.model.written:
        before = stored.model.written["code"]
        names = [name for name, mark in plan.model.written["code"].items() if before.get(name) != mark]
    elif plan.data.has_own_policy:
        from distlab._outputs import own_policies

        names = list(own_policies.edited(stored, plan))
    else:
        return (
            f"the results of {plan.model.name} were corrected between their version of distlab and this one"
        )
    if not names:
        return "your code, a library that it uses, or the model has changed"
    return f"the code of {', '.join(names[:DIFFERENCES_SHOWN])} has changed"
