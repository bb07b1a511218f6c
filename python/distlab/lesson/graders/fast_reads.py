"""The grader of L17.02: ABD, in which the reader's rule decides whether a read skips its write-back.

The lesson passes the class `distlab.exercises.abd.ABD` as `protocol`.
"""

from __future__ import annotations

from collections.abc import Callable
from itertools import product
from typing import Any

from distlab._nodes.cluster import Cluster
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.node_runs import check_by_swarm, refuses_endless_runs, run_limited
from distlab.lesson.graders.seeds import varied

Rule = Callable[[list[tuple[Any, ...]]], bool]

MESSAGES_MAX = 10  # the allowed messages per request. With five nodes, each phase of ABD takes 8
SWARM_STEPS = 30_000
AIM = "Every history is linearizable"
TAGS = [(0,), (1, "c0", 1), (1, "c1", 1), (2, "c0", 2)]
# Settings for random runs in which many reads overlap slow writes, to find a violation by an unsafe rule.
OVERLAPS = {
    "clients": 10,
    "client_pace": 2000,
    "delay": "lognormal(median=1ms, p99=100ms)",
    "op_timeout": 0.03,
    "duration": 0.2,
    "heal_time": 0.05,
}


def cluster(protocol: Any, can_skip: Rule) -> Cluster:
    """Five nodes whose reads ask `can_skip`, and clients that mostly read one key."""

    class FastReads(protocol):  # type: ignore[misc]
        def write_back(self, operation: dict[str, Any], tag: list[Any], value: Any) -> None:
            tags = [tuple(found) for found, _ in operation["replies"].values()]
            if can_skip(tags):
                self.finish(operation["request"], tag, value)
            else:
                self.propagate(operation, tag, value)

    return Cluster([FastReads] * 5, workload="lin-kv", cas_fraction=0, read_fraction=0.8, key_count=1)


def find_unsafe_skip(can_skip: Rule) -> list[tuple[Any, ...]] | None:
    """Return replies for which the rule skips, although only a minority may have their highest tag."""
    for tags in product(TAGS, repeat=3):
        if min(tags) != max(tags) and can_skip(list(tags)):
            return list(tags)
    return None


@refuses_endless_runs
def grader(protocol: Any, can_skip: Any) -> Finding:
    """Count the messages of a run without faults, try the rule on replies that differ, and mix faults."""
    store = cluster(protocol, can_skip)
    fault_free = store.replace(read_fraction=0.9, duration=2, heal_time=0, stop_on_violation=False)
    run = run_limited(fault_free, varied(1))
    message_goal = Goal(
        "Messages between nodes for each request", run.server_messages_per_op, at_most=MESSAGES_MAX
    )
    if not message_goal.ok:
        note = "Most reads overlap with no write. What do their replies look like?"
        return Finding(message_goal, run=walk(run.show(window=(0, 0.1)), view="space-time"), note=note)
    cluster_source = f"fast_reads.cluster({protocol.__module__}.{protocol.__name__}, {can_skip.__name__})"
    unsafe_tags = find_unsafe_skip(can_skip)
    if not unsafe_tags:
        return check_by_swarm(store, [message_goal], AIM, written=cluster_source, steps=SWARM_STEPS)
    finding = check_by_swarm(
        store, [message_goal], AIM, written=cluster_source, steps=5 * SWARM_STEPS, **OVERLAPS
    )
    if not finding.ok:
        return finding
    note = (
        f"The rule skips for the tags {unsafe_tags}. A later read can ask three nodes that lack the highest."
    )
    return Finding(message_goal, Goal(AIM, False), note=note)
