"""Random fault plans: up to four rows of the kinds, targets and nodes that a model accepts."""

from __future__ import annotations

import random
import warnings
from functools import partial
from typing import Any, NamedTuple

from draw import Setting

import distlab as dl
from exact_rows import exact_rows

NODES_MAX = 7  # nodes that a row can name
BUDGETS = (10**3, 10**4, 10**5, 10**6, 10**8)  # steps; some models prepare much before they read the plan
OF_LINKS = ("one_way", "partial", "clog", "slow_link", "degrade", "gray")  # they can have a peer
WITHOUT_NODE = ("majority_ring",)
INSTANT = ("clock_jump", "disk_rot", "repair")
AMOUNTS = {
    "slow": (5, 2, 30),
    "slow_link": (5, 2, 30),
    "disk_slow": (5, 2, 100),
    "degrade": (0.3, 0.05, 1),
    "gray": (0.3, 0.05, 1),
    "flapping": (0.3, 0.05, 1),
    "clock_jump": (1, -1, 0.02, -30, 30),
    "clock_drift": (1000, -1000, 100000, -100000),
    "disk_rot": (1, 4),
}
# Models that take faults only together with another setting.
WITH_FAULTS: dict[str, Setting] = {
    "queueing.fanout_latency": {"utilisation": 0.3, "jobs": 3000},  # a plan makes each call an event
    "queueing.network": {"method": "simulation"},
    "observability.trace_pipeline": {"topology": "name=web, calls=api; name=api, calls=db; name=db"},
}


class Accepted(NamedTuple):
    """What the rows of a model's plan can say."""

    kinds: list[str]
    targets: list[str]
    nodes: list[int]
    disks: list[str]


def text(rows: list[dict[str, Any]]) -> str:
    """A plan as the parameter `faults` takes it."""
    return "; ".join(", ".join(f"{name}={value}" for name, value in row.items()) for row in rows)


def _row(kind: str, **cells: Any) -> dict[str, Any]:
    row = {"kind": kind} | ({"amount": AMOUNTS[kind][0]} if kind in AMOUNTS else {}) | cells
    if kind in WITHOUT_NODE:
        row = {name: value for name, value in row.items() if name not in ("node", "target")}
    return {name: value for name, value in row.items() if name != "lasts" or kind not in INSTANT}


def _takes(model: dl.Model, steps: int, kind: str, **cells: Any) -> bool:
    """Whether the model has not refused this row within so many steps."""
    setting = WITH_FAULTS.get(model.name, {}) | {"faults": text([_row(kind, at=1, lasts=1, **cells)])}
    try:
        with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):
            dl.run(model, **setting, budget={"steps": steps}, seed=1)
    except dl.BudgetError:
        pass
    except ValueError:
        return False
    return True


@exact_rows()
def accepted(model: dl.Model) -> Accepted:
    """Ask the model, with its defaults and a budget that ends each run soon after it has read its plan."""

    def often_refused(steps: int) -> tuple[bool, bool]:
        return _takes(model, steps, "crash", target="leader"), _takes(model, steps, "disk_rot", node=0)

    in_full = often_refused(BUDGETS[-1])
    takes = partial(_takes, model, next(steps for steps in BUDGETS if often_refused(steps) == in_full))
    choices = {column.name: column.choices for column in model.field("faults").table.columns}
    first = {kind: next((k for k in (0, 1) if takes(kind, node=k)), None) for kind in choices["kind"]}
    kinds = [kind for kind, node in first.items() if node is not None]
    usual, node = kinds[0], first[kinds[0]]
    return Accepted(
        kinds,
        [target for target in choices["target"] if target != "node" and takes(usual, target=target)],
        [k for k in range(NODES_MAX) if takes(usual, node=k)],
        [disk for disk in choices["disk"] if takes("crash", node=node, disk=disk)],
    )


def horizon(model: dl.Model, setting: Setting, rng: random.Random) -> float:
    """The time within which faults begin: the duration of the run, or a guess if it has none."""
    duration = setting.get(
        "duration", model.field("duration").default if "duration" in model.fields else None
    )
    return duration if isinstance(duration, int | float) and duration > 0 else rng.choice((0.3, 2, 10))


def row(can: Accepted, span: float, rng: random.Random) -> dict[str, Any]:
    """One fault, or a stream of them. Crashes are drawn more often, because recovery has the most code."""
    kind = "crash" if "crash" in can.kinds and rng.random() < 0.25 else rng.choice(can.kinds)
    cells: dict[str, Any] = {}
    if can.targets and kind != "repair" and rng.random() < 0.5:
        cells["target"] = rng.choice(can.targets)
    else:
        cells["node"] = rng.choice(can.nodes)
        if kind in OF_LINKS and len(can.nodes) > 1 and rng.random() < 0.6:
            cells["peer"] = rng.choice([k for k in can.nodes if k != cells["node"]])
    if kind == "partition" and len(can.nodes) > 2 and rng.random() < 0.5:
        cells = {"members": "|".join(map(str, rng.sample(can.nodes, rng.randint(1, len(can.nodes) // 2))))}
    if kind != "repair" and rng.random() < 0.4:
        cells["rate"] = f"{rng.uniform(1, 5) / span:.3g}"
    else:
        cells["at"] = f"{rng.uniform(0, 0.8) * span:.3g}" if rng.random() < 0.95 else 0
    if "rate" in cells or rng.random() < 0.85:
        cells["lasts"] = rng.choice(("{:.3g}", "exponential({:.3g})")).format(span * rng.uniform(0.01, 0.3))
    if kind in AMOUNTS:
        cells["amount"] = rng.choice(AMOUNTS[kind])
    if kind == "crash" and can.disks and rng.random() < 0.3:
        cells["disk"] = rng.choice(can.disks)
    return _row(kind, **cells)


def plan(can: Accepted, span: float, rng: random.Random) -> str:
    """One to four rows."""
    return text([row(can, span, rng) for _ in range(rng.randint(1, 4))])
