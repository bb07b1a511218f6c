"""The grader of L17.01: the reader's total order broadcast serves a store on links that reorder messages."""

from __future__ import annotations

from distlab._nodes.cluster import Cluster
from distlab._nodes.node import Node
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.node_runs import check_by_swarm, refuses_endless_runs, run_limited
from distlab.lesson.graders.seeds import varied

SWARM_STEPS = 15_000
# A write through n1 and a read through n0, which need no other node.
WITHOUT_N2 = [
    {"dest": "n1", "body": {"type": "write", "key": 0, "value": 12}},
    {"dest": "n0", "body": {"type": "read", "key": 0}, "expect": {"value": 12}, "final": True},
]


def swarm_cluster(replica: type[Node]) -> Cluster:
    """Three replicas whose messages may be late and overtake each other, but all arrive once."""
    return Cluster([replica] * 3, workload="lin-kv", cas_fraction=0, loss=0, duplicate=0, crash_rate=0)


def _check_busy_run(replica: type[Node]) -> Finding | None:
    """Run many concurrent requests, and return a finding if that fails, or else None."""
    busy = swarm_cluster(replica).replace(
        delay="exponential(10ms)", clients=9, client_pace=1000, key_count=1, duration=0.1, heal_time=0.1
    )
    run = run_limited(busy, varied(1))
    if not run.broken:
        return None
    goal = Goal("Many clients at once: all nodes deliver in the same order", False)
    return Finding(goal, run=walk(run.show(), view="space-time"), note=run.why)


def _check_burst(replica: type[Node]) -> Finding | None:
    """Return a finding if a burst of requests is not fully delivered without later traffic, or else None."""
    writes = [(f"n{value % 3}", {"type": "write", "key": 0, "value": value}) for value in range(9)]
    burst = Cluster([replica] * 3, workload=writes, delay="exponential(10ms)", clients=9, client_pace=1e5)
    for seed in range(5):
        run = run_limited(burst.replace(duration=1, heal_time=1), varied(seed))
        delivered = [(node or {}).get("delivered") for node in run.nodes.values()]
        if run.broken or delivered != [len(writes)] * 3:
            goal = Goal(f"A burst of {len(writes)} writes: every node delivers each once", False)
            note = run.why if run.broken else f"The nodes have delivered {delivered} commands."
            return Finding(goal, run=walk(run.show(), view="space-time"), note=note)
    return None


def _check_crash(replica: type[Node]) -> Finding | None:
    """Return a finding if the store fails while n2 is down, or else None."""
    cluster = Cluster([replica] * 3, workload=WITHOUT_N2, faults="kind=crash, node=2, at=0")
    run = run_limited(cluster.replace(duration=2, heal_time=2), varied(1))
    if run.valid and run.success_ratio == 1:
        return None
    goal = Goal("n2 is down: the others go on answering", False)
    note = "A request got no answer. Does a node wait for n2?" if run.success_ratio < 1 else run.why
    return Finding(goal, run=walk(run.show(), view="space-time"), note=note)


@refuses_endless_runs
def grader(replica: type[Node]) -> Finding:
    """Check the order, that no command is left waiting, and a crash; then search under random delays."""
    if not (isinstance(replica, type) and issubclass(replica, Node)):
        return Finding(Goal("The answer is a class derived from `dl.Node`", False))
    for check in _check_busy_run, _check_burst, _check_crash:
        if (failure := check(replica)) is not None:
            return failure
    goals = [Goal("Every node delivers every command", True), Goal("The store answers without n2", True)]
    goal_name = "Any delays: all nodes deliver in the same order"
    cluster_source = f"sequencer.swarm_cluster({replica.__name__})"
    return check_by_swarm(swarm_cluster(replica), goals, goal_name, written=cluster_source, steps=SWARM_STEPS)
