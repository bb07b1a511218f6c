"""The task of L10.01: which Raft servers can go on leading behind a given reachability matrix."""

from __future__ import annotations

import functools

from distlab._engine.run import run
from distlab._inputs.network import fault, faults
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal

SERVERS = range(5)
DEAD = ((0, 2), (2, 0), (0, 3), (3, 0), (1, 2), (2, 1), (1, 3), (3, 1), (0, 4), (4, 2))  # from, to
CLUSTER = {"nodes": 5, "clients": 5, "duration": 5, "warmup": 0, "heal_time": 0, "sample_interval": 0.5}
# In seconds: when the leader's term is read, when the links are cut, and from when commits are counted.
BEFORE, CUT, SETTLED = 1.5, 2, 3
LEADER = 3  # the code for a leader in the column `role`


def matrix() -> str:
    """Who hears whom, as a Markdown table."""
    rows = ["| | " + " | ".join(f"from S{k}" for k in SERVERS) + " |", "|---" * (len(SERVERS) + 1) + "|"]
    for to in SERVERS:
        cells = ("–" if k == to else "**cut**" if (k, to) in DEAD else "up" for k in SERVERS)
        rows.append(f"| S{to} hears | {' | '.join(cells)} |")
    return "\n".join(rows)


@functools.cache
def commits_as_leader(server: int, seed: int = 1) -> int:
    """Make a server the leader, cut the links, and count what it commits in that term after SETTLED."""
    plan = faults(*(fault("one_way", node=sender, peer=to, at=CUT) for sender, to in DEAD))
    handover = f"time=1, ask=transfer to, node={server}"
    result = run(preset("blocking_raft"), **CLUSTER, changes=handover, faults=plan, keep="servers", seed=seed)
    rows = result.table("servers")
    leader_rows = rows[(rows["server"] == server) & (rows["role"] == LEADER)]
    (term,) = leader_rows["term"][leader_rows["time"] == BEFORE]
    commits = leader_rows["commit"][(leader_rows["time"] >= SETTLED) & (leader_rows["term"] == term)]
    return int(commits[-1] - commits[0]) if len(commits) else 0


def grader(chosen: set[str]) -> Finding:
    """Try each server as the leader."""
    able_to_lead = {f"S{k}" for k in SERVERS if commits_as_leader(k)}
    rows = ["| leader | links in both directions | entries that it commits in 2 s |", "|---|---|---|"]
    for k in SERVERS:
        peers = [f"S{p}" for p in SERVERS if p != k and (k, p) not in DEAD and (p, k) not in DEAD]
        if f"S{k}" in chosen:
            rows.append(f"| S{k} | {', '.join(peers)} | {commits_as_leader(k)} |")
    return Finding(
        Goal("Servers that you chose and that commit nothing", len(chosen - able_to_lead), at_most=0),
        Goal("Servers that you left out and that do commit", len(able_to_lead - chosen), at_most=0),
        run="\n".join(rows),
    )
