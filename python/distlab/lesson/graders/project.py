"""The graders of the project: a broadcast, a store on one register, and that store on Raft.

They judge only what clients see and what nodes report with `agree`, so any design can pass. The Raft stage
also reads each node's `role` and `term`. Fixed trials come first: they measure how many requests are
answered, or target one rare mistake. Then a swarm of random runs mixes the faults that the stage names.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple, Protocol

from distlab import _core
from distlab._base.checks import short
from distlab._nodes.cluster import Cluster
from distlab._nodes.node import Node
from distlab._studies.search.node_search import SERVICES
from distlab.exercises.raft import has_leader
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.node_runs import ENDS, TOO_BUSY, check_by_swarm, run_limited
from distlab.lesson.graders.seeds import varied

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject


class Trial(NamedTuple):
    """Runs that must all be valid, and answer enough requests."""

    settings: JsonObject
    # The share of requests that must be answered, averaged over the runs; None without clients.
    answered: float | None
    runs: int = 3
    nodes: int = 3


class Swarm(NamedTuple):
    """The search that follows the trials."""

    settings: JsonObject  # of its cluster
    sizes: tuple[int, ...]
    steps: int


class Server(Protocol):
    """What the invariant reads of a node of Raft."""

    running: bool
    role: str
    term: int


def one_leader_per_term(nodes: Mapping[str, Server]) -> None:
    """No two nodes lead in the same term."""
    terms = {name: node.term for name, node in nodes.items() if node.running and node.role == "leader"}
    if len(terms) > 1 and len(set(terms.values())) < len(terms):
        raise AssertionError(f"Two leaders have the same term: {terms}.")


def _in_turn(kind: str, every: float, lasts: float) -> str:
    """Return faults that hit each of the three nodes in turn, so that the leader is hit too."""
    return "; ".join(f"kind={kind}, node={k}, time={0.5 + k * every}, duration={lasts}" for k in range(3))


_GOSSIP = {"workload": "broadcast", "interval": 0.1, "duration": 1, "heal_time": 3, "op_timeout": 0.05}
BROADCAST = {
    "A perfect network": Trial(_GOSSIP, 0.95, runs=1, nodes=5),
    "Loss and duplicates": Trial(_GOSSIP | {"loss": 0.2, "duplicate": 0.1, "topology": "line"}, 0.4, nodes=5),
    "A partition": Trial(_GOSSIP | {"faults": "kind=isolate, node=0, time=0.1, duration=0.9"}, 0.5, 1, 5),
    "Crashes": Trial(_GOSSIP | {"crash_rate": 2, "restart": 0.05}, 0.5, nodes=5),
}
BROADCAST_SWARM = Swarm({"workload": "broadcast", "interval": 0.1, "pause_rate": 0}, (3, 5), 20_000)

_KEYS = {"workload": "lin-kv", "duration": 0.5, "heal_time": 0.3, "client_pace": 300, "op_timeout": 0.05}
_LATE = {"duplicate": 0.3, "delay": "lognormal(median=0.5ms, p99=20ms)", "key_count": 1}
STORE = {
    "Concurrent clients": Trial(_KEYS, 0.9, runs=2),
    "Lost messages": Trial(_KEYS | {"loss": 0.1, "duration": 1}, 0.65),
    "Late duplicates": Trial(_KEYS | _LATE, 0.5, runs=4),
    "Crashes": Trial(_KEYS | _LATE | {"crash_rate": 5, "restart": 0.005}, 0.4),
}
STORE_SWARM = Swarm({"workload": "lin-kv", "pause_rate": 0}, (3,), 30_000)

_LOG = {"workload": "lin-kv", "duration": 2, "heal_time": 1, "op_timeout": 0.05, "key_count": 1}
_ELECTIONS = {
    "duration": 10,
    "heal_time": 0,
    "delay": "uniform(10ms, 100ms)",
    "faults": "kind=crash, target=leader, rate=5, duration=1ms; kind=crash, node=2, rate=30, duration=1ms",
    "invariants": [one_leader_per_term],
    "sometimes": [has_leader],
}
_BUSY = {"duration": 1.2, "client_pace": 200, "heal_time": 0.5, "loss": 0.02, "duplicate": 0.5}
_SLOW = _LOG | {"duration": 3.5, "client_pace": 50}
RAFT = {
    "Five nodes": Trial(_LOG | {"client_pace": 30}, 0.6, runs=1, nodes=5),
    "Loss and late duplicates": Trial(_LOG | _LATE | _BUSY, 0.3, runs=4),
    "Each node is cut off in turn": Trial(_SLOW | {"faults": _in_turn("isolate", 1, 1)}, 0.3),
    "All nodes crash": Trial(_LOG | {"key_count": 5, "faults": _in_turn("crash", 0, 0.1)}, 0.3, runs=2),
    **{
        f"n{k} stays down": Trial(_SLOW | {"faults": f"kind=crash, node={k}, time=0.5, duration=3"}, 0.4, 1)
        for k in range(3)
    },
    "Voters restart": Trial(_ELECTIONS, None, runs=6),
}
# Many keys let a wrong value survive until the node that holds it becomes leader and a client reads it.
_MIXED = {"workload": "lin-kv", "key_count": 12, "pause_rate": 0, "invariants": [one_leader_per_term]}
RAFT_SWARM = Swarm(_MIXED, (3, 5), 400_000)


def _confined(node: type[Node], has_register: bool) -> type[Node]:
    """Return a subclass of the node that raises an error if it uses a service that its stage lacks."""

    def send_body(self: Node, dest: str, body: JsonObject) -> None:
        if dest in SERVICES and not has_register:
            raise ValueError(f"this stage has no services, but the node sends to {dest!r}")
        if dest in SERVICES and (dest, body.get("key")) != ("lin-kv", "root"):
            raise ValueError(f"expected the key 'root' of 'lin-kv', got {short(body.get('key'))} of {dest!r}")
        node.send_body(self, dest, body)

    return type(node.__name__, (node,), {"send_body": send_body})


def _grade_stage(
    node: type[Node], trials: Mapping[str, Trial], swarm: Swarm, has_register: bool = False
) -> Finding:
    """Run the trials up to the first that fails, and then the swarm."""
    if not (isinstance(node, type) and issubclass(node, Node)):
        return Finding(Goal("The answer is a subclass of `dl.Node`", False), note=f"Got `{short(node)}`.")
    goals: list[Goal] = []
    for name, trial in trials.items():
        # Only the first trial checks each message's destination, because that is slow when the node runs in
        # another process.
        node_class = node if goals else _confined(node, has_register)
        cluster = Cluster(nodes=[node_class] * trial.nodes, **trial.settings)
        try:
            runs = [run_limited(cluster, varied(seed)) for seed in range(1, trial.runs + 1)]
        except _core.BudgetError:
            return Finding(*goals, Goal(f"{name}: {ENDS.lower()}", False), note=TOO_BUSY)
        run = next((run for run in runs if not run.valid), runs[0])
        goals.append(Goal(f"{name}: every run is valid", run.valid))
        if run.valid and trial.answered is not None:
            share = 100 * sum(float(trial_run.availability) for trial_run in runs) / trial.runs
            goals.append(Goal(f"{name}: requests answered", share, "%", at_least=100 * trial.answered))
        if not goals[-1].ok:
            why = "Too many requests got an error or no reply in time." if run.valid else run.why
            call = f"{_cluster_source(node, trial.nodes, trial.settings)}.run(seed={run.seed})"
            note = f"{why}\n\nTo repeat this run: `{call}`"
            return Finding(*goals, run=walk(run, view="space-time"), note=note)
    return check_by_swarm(
        Cluster(nodes=[node] * swarm.sizes[0], **swarm.settings),
        goals,
        "Mixed faults: every run is valid",
        written=_cluster_source(node, swarm.sizes[0], swarm.settings),
        steps=swarm.steps,
        nodes=list(swarm.sizes),
    )


def _cluster_source(node: type[Node], count: int, settings: JsonObject) -> str:
    """Return Python source for the cluster, as the reader would write it."""
    functions = [name for name in ("invariants", "sometimes") if name in settings]
    words = [f"{name}={value!r}" for name, value in settings.items() if name not in functions]
    words += [f"{name}=[project.{function.__name__}]" for name in functions for function in settings[name]]
    return f"dl.Cluster([{node.__name__}] * {count}, {', '.join(words)})"


def broadcast(node: type[Node]) -> Finding:
    """Stage 1: every acknowledged message reaches every node."""
    return _grade_stage(node, BROADCAST, BROADCAST_SWARM)


def store(node: type[Node]) -> Finding:
    """Stage 2: a linearizable store that keeps its data in one register."""
    return _grade_stage(node, STORE, STORE_SWARM, has_register=True)


def raft(node: type[Node]) -> Finding:
    """Stage 3: a linearizable store without any service."""
    return _grade_stage(node, RAFT, RAFT_SWARM)
