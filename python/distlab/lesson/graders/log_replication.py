"""Scripted faults that reproduce figure 8 of the Raft paper for L03.05, and helpers to read the logs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from distlab._base.checks import warn
from distlab._engine.run import run as simulate
from distlab._inputs.presets import preset
from distlab._stage.walk import Walk
from distlab.lesson._activities import walk

# Only S4 starts with an entry of term 2. All election timeouts are equal, so the order of restarts decides
# who becomes a candidate.
SCRIPTED = {
    "clients": 0,
    "divergence": 1,
    "rival_entries": 0,
    "pipeline": 1,
    "fsync": 0,
    "pre_vote": False,
    "check_quorum": False,
    "election_timeout": 0.3,
    "election_spread": 0,
    "timeout_restart": "heard",
    "heartbeat_interval": 0.25,
    "warmup": 0,
    "heal_time": 0,
    "duration": 0.745,
}


def plan(cuts: Mapping[int, float], end: float) -> str:
    """Return faults with which S0 wins term 4 at 0.32 s but reaches nobody, and S4 wins term 5 at 0.42 s.

    S0 is a candidate again at 0.66 s. S4 loses its link to each server in `cuts` at the given time, and fails
    at `end`. Messages take 10 ms.
    """
    rows = [f"kind=crash, node={n}, at=0.001, lasts={0.099 if n == 4 else 0.2}" for n in range(1, 5)]
    for node, at, lasts in (0, 0.325, 0.025), (4, end, 0.08):
        # Isolate the node before its crash, to drop its messages in flight.
        rows.append(f"kind=isolate, node={node}, at={at}, lasts=0.01")
        rows.append(f"kind=crash, node={node}, at={at + 0.01}, lasts={lasts}")
    rows += [f"kind=partial, node=4, peer={n}, at={at}, lasts={end + 0.01 - at}" for n, at in cuts.items()]
    return "; ".join(rows)


def figure_8(copies: int, with_no_op: bool = False) -> dict[str, str]:
    """The faults with which S4's old entry, and perhaps its no-op, ends up on `copies` servers."""
    return {"faults": plan(dict.fromkeys(range(5 - copies), 0.425), 0.485 if with_no_op else 0.465)}


def state_at(run: Walk, server: str, name: str, time: float) -> int:
    """Return the value of a server's state variable `name`, such as `committed`, at a given time."""
    updates = [e for e in run.events if e.time <= time and e.text.startswith(f"{server} has {name}=")]
    return int(updates[-1].text.rpartition("=")[2])


def logs_at(run: Walk, time: float) -> dict[str, list[int]]:
    """The terms in each server's log. The window has to begin at time 0."""
    terms: dict[str, dict[int, int]] = {}
    for event in run.events:
        if event.time <= time and " puts entry " in event.text:
            terms.setdefault(event.fields["actor"], {})[event.fields["key"]] = event.fields["term"]
    return {
        server: [terms[server][k + 1] for k in range(state_at(run, server, "last", time))]
        for server in sorted(terms)
    }


def check_script(cluster: Mapping[str, Any], faults: object, *, with_no_op: bool) -> None:
    """Warn unless the faults leave the logs that the lesson describes for three copies of the entry X."""
    run = simulate(preset("blocking_raft"), **cluster, faults=faults, seed=1)
    logs = logs_at(walk(run.show(window=(0, 0.5))), 0.5)
    holder = [1, 2, 5] if with_no_op else [1, 2]
    if list(logs.values()) != [[1, 4], [1], holder, holder, [1, 2, 5]]:
        warn(
            "the crash script misses its moments with these settings, so the plot does not show whether X "
            f"survives. With three copies, the logs have these terms at 0.5 s: {logs}"
        )


def log_table(title: str, logs: Mapping[str, list[int]]) -> str:
    """Logs as a table in Markdown."""
    width = max(map(len, logs.values()))
    rows = [[title, *(f"entry {k + 1}" for k in range(width))], ["---"] * (width + 1)]
    rows += [[server, *map(str, log), *"·" * (width - len(log))] for server, log in logs.items()]
    return "\n".join(f"| {' | '.join(row)} |" for row in rows)
