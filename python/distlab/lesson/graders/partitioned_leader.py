"""L01.06: the scene settings, and the grader of which of five servers can lead when some links are cut."""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from distlab._engine.run import run
from distlab._inputs.network import fault, faults
from distlab._outputs.run import Run
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject

Cuts = Collection[tuple[int, int]]  # (sender, receiver) of each link direction that loses all messages
SERVERS = range(5)
REPLICATION = [
    {"shape": "triangle", "say": "write"},
    {"shape": "yes", "tone": "green", "say": "“saved”"},
    {"shape": "dot", "tone": "blue", "say": "heartbeat"},
    {"shape": "ring", "say": "reply"},
    {"shape": "square", "tone": "blue", "text": "1", "say": "write 1"},
]
SUCCESSOR = {"shape": "square", "tone": "slate", "text": "S2", "say": "S2 leads from here"}
ELECTION = [
    {"shape": "diamond", "tone": "amber", "say": "vote, or request for one"},
    {"shape": "no", "tone": "red", "say": "refused", "with": "refused"},
]
HEADING = "The writes in each server’s log"
LOOK: JsonObject = {
    "charts": [],
    "roles": {"application": {"name": "Client {n}", "label": "next to S{n}", "merge": False}},
    "places": [{"name": "log", "form": "log", "of": "server", "heading": HEADING, "first": 1, "head": ""}],
    "legend": [*REPLICATION, SUCCESSOR, *ELECTION],
}


def probes(cuts: Cuts) -> str:
    """Who hears whom, as a Markdown table."""
    rows = [["", *(f"S{k}" for k in SERVERS)], ["---"] * (len(SERVERS) + 1)]
    for receiver in SERVERS:
        marks = ["–" if k == receiver else "**no**" if (k, receiver) in cuts else "yes" for k in SERVERS]
        rows.append([f"**S{receiver} hears**", *marks])
    return "\n".join(f"| {' | '.join(row)} |" for row in rows)


def _nodes(leader: int) -> dict[int, int]:
    """Map server numbers to the model's nodes. Node 0 always leads first, so it swaps with `leader`."""
    return {k: k for k in SERVERS} | {0: leader, leader: 0}


def led_by(server: int, cuts: Cuts, seed: int = 1) -> Run:
    """Simulate the store with `server` as its leader. The links are cut after a second."""
    node = _nodes(server)
    return run(
        "replication.leader_follower_store",
        followers=len(SERVERS) - 1,
        applications=1,
        write_rate=1.5,
        reads=0,
        heartbeat_interval="400ms",
        failover_timeout="1.2s",
        delay="120ms",
        client_delay="40ms",
        op_timeout=0.4,
        retry_timeout=None,
        faults=faults(*(fault("one_way", node=node[a], peer=node[b], at=1) for a, b in cuts)),
        warmup=0,
        duration=2.6,
        seed=seed,
    )


def stays(server: int, cuts: Cuts) -> Finding:
    """Whether this server remains the leader."""
    result, name = led_by(server, cuts), f"S{server}"
    partners = [k for k in SERVERS if (server, k) not in cuts and (k, server) not in cuts]
    others = " and ".join(f"S{k}" for k in partners if k != server) or "itself"
    change = f"The firewall changes. From now on, {name} gets replies to its heartbeats only from {others}."
    steps, legend = [("fault one_way begins", change)], REPLICATION
    if result.unavailability:
        too_few = f"That makes {len(partners)} of 5, so {name} steps down after one timeout."
        steps.append((f"{name} has state=following", too_few))
        legend = REPLICATION + ELECTION
    names = {"by": "n"} | {str(node): f"S{k}" for k, node in _nodes(server).items()}
    roles = {"server": {"name": names}, "application": {"name": "Client"}}
    return Finding(
        Goal(f"Servers whose replies reach {name}, itself included", len(partners), at_least=3),
        Goal("Time without a leader", result.unavailability, "s", at_most=0),
        run=walk(result, *steps, look=LOOK | {"roles": roles, "legend": legend}),
    )
