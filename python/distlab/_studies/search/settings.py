"""The settings that every search of schedules has, of a model or of a cluster."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from distlab._base.checks import unknown
from distlab._base.descriptors import Field
from distlab._base.vocabulary import PARAMETERS
from distlab._inputs.model import Model, find

EXPLORER = "lab.schedule_explorer"
SCOPE = "Scope"
GROUPS = ("Search", SCOPE)  # settings that belong to the search, not to what is searched

SWARM = "swarm"  # the strategy that runs simulations; the schedule explorer implements all others
EXHAUSTIVE = ("breadth_first", "depth_first")
ONE_BY_ONE = ("random", "pct", "delay_bounded", "causal", "guided", "lineage")
USED_BY = {  # the options that only some strategies read
    "runs_max": ONE_BY_ONE,
    "all_failures": tuple(name for name in ONE_BY_ONE if name != "guided"),
    "depth": ("pct",),
    "delays": ("delay_bounded",),
    "states_max": EXHAUSTIVE,
    "sleep_sets": ("depth_first",),
    "shrink": ("depth_first", *ONE_BY_ONE),
    "threads": ("breadth_first",),
    "seed": ("depth_first", *ONE_BY_ONE),
}
# Strategies whose schedules are independent, identically distributed.
INDEPENDENT = ("random", "pct", "causal")
OUT_OF_REACH = {  # what a strategy does not try, however many schedules it runs
    "delay_bounded": "Schedules that need more than {delays} delays are out of reach of delay_bounded.",
    "guided": "Of similar states, guided goes on from only one, so some schedules are out of its reach.",
    "lineage": "Schedules with more than 4 faults, or in which a fault needs another order of messages than "
    "lineage gives it, are out of its reach.",
}
STEPS_DEFAULT = 1000  # default length of a schedule, for strategies that try schedules one by one


def ignored_options(strategy: str, keywords: Mapping[str, object]) -> dict[str, str]:
    """The options among those given that this strategy does not read, each with the reason.

    An option that is switched off, ``threads=1`` and ``seed=1`` request nothing, and are not reported.
    """
    unread = [name for name in keywords if strategy not in USED_BY.get(name, (strategy,))]
    neutral_values = {name: ("none", "false", "1" if name in ("threads", "seed") else "0") for name in unread}
    requested = [name for name in unread if setting_text(keywords[name]).lower() not in neutral_values[name]]
    return dict.fromkeys(requested, f"not used by the strategy {strategy}")


def settings_of_a_search() -> dict[str, Field]:
    """The description of each setting that every search has, by name."""
    return {field.name: field for field in find(EXPLORER).fields if field.group in GROUPS}


def setting_text(value: object) -> str:
    """A setting as the core reads it."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return "none" if value is None else str(value)


def refuse_unknown(
    search: str,
    model: Model,
    keywords: Mapping[str, object],
    fields: Mapping[str, Field],
    others: Collection[str] = (),
) -> None:
    """Raise one error for all given names that are neither `fields` nor `others`, if there are any."""
    wrong = {name: value for name, value in keywords.items() if name not in fields and name not in others}
    if not wrong:
        return
    from distlab._base.joined_errors import join_errors
    from distlab._inputs.mistakes.unknown_names import find_renames

    known = {**dict.fromkeys(others), **fields}
    messages = [str(unknown(f"{search}: setting", name, known, PARAMETERS)) for name in wrong]
    raise join_errors(messages, find_renames(model, wrong, keywords, known))
