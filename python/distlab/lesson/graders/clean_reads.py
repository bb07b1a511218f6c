"""The grader of L17.03: a chain whose servers answer some reads themselves, by the reader's rule.

The lesson passes the class `distlab.exercises.chain.Chain` as `protocol`.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from distlab._nodes.cluster import Cluster
from distlab._nodes.message import Message
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.node_runs import check_by_swarm, refuses_endless_runs, run_limited
from distlab.lesson.graders.seeds import varied

Rule = Callable[[int, list[tuple[int, int]]], bool]

LOCAL_PERCENT_MIN = 70  # of the reads that reach the head or the middle
SWARM_STEPS = 40_000


def cluster(protocol: Any, can_answer: Rule) -> Cluster:
    """A chain of three servers that never changes. The first two ask `can_answer` about each read."""

    class CleanReads(protocol):  # type: ignore[misc]
        def on_start(self) -> None:
            super().on_start()
            self.asked = 0
            self.answered = 0

        def propose_chain(self, chain: list[str]) -> None:
            """Keep the chain, because a server that was removed would need a lease to answer reads."""

        def on_read(self, message: Message) -> None:
            request = {**message.body, "client": list(message.address)}
            if self.successor:
                self.asked += 1
                pending = [(write["key"], write["value"]) for _, write, _ in self.sent]
                if can_answer(request["key"], pending):
                    self.answered += 1
                    self.query(request)
                    return
            self.route(request)

    return Cluster([CleanReads] * 3, workload="lin-kv", cas_fraction=0, key_count=2)


@refuses_endless_runs
def grader(protocol: Any, can_answer: Any) -> Finding:
    """Count the reads that the head and the middle answer in a busy run, then test under mixed faults."""
    load = {"clients": 24, "client_pace": 3000, "key_count": 30, "duration": 0.2, "heal_time": 0}
    store = cluster(protocol, can_answer)
    run = run_limited(store.replace(**load, stop_on_violation=False), varied(1))
    servers: list[Any] = list(run.nodes.values())
    percent = 100 * sum(server["answered"] for server in servers) / sum(server["asked"] for server in servers)
    local_goal = Goal(
        "Reads that head and middle answer themselves", percent, "%", at_least=LOCAL_PERCENT_MIN
    )
    if not local_goal.ok:
        note = "A busy chain nearly always has some writes on their way, but only to a few keys."
        return Finding(local_goal, run=walk(run.show(window=(0.1, 0.11)), view="space-time"), note=note)
    goal_name = "With mixed faults, every history is linearizable"
    cluster_source = f"clean_reads.cluster({protocol.__module__}.{protocol.__name__}, {can_answer.__name__})"
    return check_by_swarm(store, [local_goal], goal_name, written=cluster_source, steps=SWARM_STEPS)
