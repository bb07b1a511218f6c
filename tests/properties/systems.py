"""Random systems: graphs of two to five services, of which some are components with random settings."""

from __future__ import annotations

import random
import warnings
from collections.abc import Callable
from typing import Any

import checks
import numpy as np
import plans
from draw import Setting, draw, is_drawn

import distlab as dl
from exact_rows import exact_rows

CALLERS = (
    "timeout", "max_attempts", "deadline", "deadline_propagation", "hedge_after", "breaker", "queue",
    "workers",
    "retry_budget", "error_probability", "call_order", "called_for", "optional", "delay", "call_probability",
)  # fmt: skip
WHOLE = ("zipf", "users", "read_fraction", "cold_start", "load", "low_priority_share")


def _values(model: dl.Model, names: list[str], most: int, rng: random.Random) -> Setting:
    return {name: draw(model.field(name), rng) for name in rng.sample(names, rng.randint(0, most))}


def _component(model: dl.Model, has_callees: bool, rng: random.Random) -> str:
    """A setup that keeps the guarantees of its model."""
    replaced = {"faults", *model.adapter.replaced, *model.adapter.replaced_by_calls * has_callees}
    names = [field.name for field in model.fields if is_drawn(field) and field.name not in replaced]
    usual = set(checks.guaranteed(model, {})) - {"progress", "availability"}
    while not usual <= set(checks.guaranteed(model, own := _values(model, names, 3, rng))):
        continue
    return f"{model.name}({dl.changes(**own)})"


def _fault(service: str, can: plans.Accepted, is_component: bool, rng: random.Random) -> dict[str, Any]:
    """A row of the system's plan. It names the service, or a node or role inside a component."""
    row = plans.row(can, 4, rng)
    inside = rng.choice(("", ".0", f".{row.get('target', row.get('node', 0))}")) if is_component else ""
    kept = {name: value for name, value in row.items() if name not in ("target", "peer", "members")}
    return kept | {"node": service + inside}


def system(graph: dl.Model, seed: int, index: int, accepted: Callable[[dl.Model], plans.Accepted]) -> Setting:
    """System number `index`. Each service is called by an earlier one, and the last is a component."""
    rng = random.Random(f"{seed} system {index}")
    able = [model for model in dl.models() if model.adapter]
    count = rng.randint(2, 5)
    callers = [None, *(rng.randrange(k) for k in range(1, count))]
    rows, faults = [], []
    for k in range(count):
        callees = [f"s{j}" for j in range(count) if callers[j] == k]
        row = {"name": f"s{k}", "calls": callees} | _values(graph, list(CALLERS), 2, rng)
        can = accepted(graph)
        if k == count - 1 or rng.random() < 0.5:
            model = rng.choice([model for model in able if model.adapter.makes_calls or not callees])
            row["model"] = f"({_component(model, bool(callees), rng)})"
            can = accepted(model) if rng.random() < 0.7 else can
        count_here = rng.choice((0, 0, 1, 2)) or (k == count - 1 and not faults)
        faults += [_fault(row["name"], can, "model" in row, rng) for _ in range(count_here)]
        rows.append(dl.changes(**row))
    own = {"topology": "; ".join(rows), "keys": rng.choice((1, 10, 1000)), "check_history": True}
    quick = {"jobs": 400, "arrival_rate": 100, "drain_time": 5}
    return own | quick | _values(graph, list(WHOLE), 2, rng) | {"faults": plans.text(faults)}


@exact_rows()
def examine(graph: dl.Model, setting: Setting, seed: int) -> checks.Findings:
    """The findings of any setting; and neither threads nor kept tables may change a bit."""
    found = checks.examine(graph, setting, seed)
    if "unhelpful" in found and any(f"s{k}" in found["unhelpful"] for k in range(5)):
        return {"refused": found["unhelpful"]}  # it names the component
    if found:
        return found
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)
        how = {"reps": 2, "seed": seed, "progress": False}
        bare = dl.sweep(graph, **setting, **how, threads=1)
        kept = dl.sweep(graph, **setting, **how, threads=2, keep=True)
    differ = [
        name for name in graph.columns.names if bare.array[name].tobytes() != kept.array[name].tobytes()
    ]
    if differ or not np.array_equal(bare.fingerprints, kept.fingerprints):
        return {"bits": f"threads or kept tables change {', '.join(differ) or 'the fingerprints'}"}
    return {}
