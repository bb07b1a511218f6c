"""L08.10: incidents that are replayed with action items, and the task of choosing two."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._engine.run import run
from distlab._engine.sweep import sweep
from distlab._inputs.network import fault, faults
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from collections.abc import Set as AbstractSet

    from distlab._stage.walk import Walk

GRAPH = "services.graph"
ITEMS_MAX, FAILED_MAX = 2, 2
LOAD = {"arrival_rate": 12, "jobs": 280, "warmup_fraction": 0, "delay": "10ms", "queue": 30}
TRIGGERS = {"pause": "the bad configuration", "isolate": "the cut in the network"}
OPTIONS = {
    "review": "Check every configuration before it is pushed (assume that this catches all bad ones)",
    "training": "Send the colleague to a training course",
    "workers": "Give Web 12 workers",
    "timeout": "Wait at most 250 ms for Reviews",
    "retry": "Try each call to Reviews up to three times",
    "optional": "Send the page without reviews if that call fails",
}
LOOK = {
    "even": True,
    "places": [
        {"name": place, "form": "pack", "of": "service", "inside": True, "optional": True}
        | {"capacity": f"{{{place}}}", "say": f"{place}: {{count:n}}"}
        for place in ("queue", "workers")
    ],
    "legend": [
        {"shape": "dot", "tone": "blue", "say": "call"},
        {"shape": "diamond", "tone": "amber", "say": "retry", "with": "retry"},
        {"shape": "void", "tone": "grey", "say": "call whose caller has given up", "with": "abandoned"},
        {"shape": "square", "tone": "green", "say": "answer"},
        {"shape": "draft", "tone": "amber", "say": "page without reviews", "with": "degrades"},
        {"shape": "cross", "tone": "red", "say": "error", "with": "error"},
    ],
}


def _shop(items: AbstractSet[str], trigger: str) -> dict[str, object]:
    rows = (
        f"name=Web, calls=Reviews, workers={12 if 'workers' in items else 6}, service=exponential(50ms), "
        "timeout=2s, max_attempts=1;"
        f"name=Reviews, workers=8, service=exponential(40ms), timeout={0.25 if 'timeout' in items else 5}, "
        f"optional={'true' if 'optional' in items else 'false'}, max_attempts={3 if 'retry' in items else 1}"
    )
    is_caught = trigger == "pause" and "review" in items
    plan = {} if is_caught else {"faults": faults(fault(trigger, node=1, at=5, lasts=12))}
    return {"topology": rows, **LOAD, **plan}


def incident(items: AbstractSet[str] = frozenset(), trigger: str = "pause") -> Walk:
    """The shop's incident, after these action items."""
    return walk(run(GRAPH, **_shop(items, trigger), seed=1).show(window=(1, 21)), look=LOOK)


def grader(items: AbstractSet[str]) -> Finding:
    """Replay both incidents with the chosen items."""
    count = Goal("Action items", len(items), at_most=ITEMS_MAX)
    failed = {
        trigger: 100 * (1 - float(runs.mean("success_ratio")))
        for trigger in TRIGGERS
        for runs in [sweep(GRAPH, **_shop(items, trigger), reps=10, seed=1, progress=False)]
    }
    goals = [Goal(f"Pages that fail with {TRIGGERS[t]}", failed[t], "%", at_most=FAILED_MAX) for t in failed]
    if not count.ok:
        return Finding(count, *goals, run=f"The team has time for only {ITEMS_MAX} items.")
    shown = "pause" if failed["pause"] > FAILED_MAX else "isolate"
    note = f"This is the replay with {TRIGGERS[shown]}."
    return Finding(count, *goals, run=incident(items, shown), note=note)
