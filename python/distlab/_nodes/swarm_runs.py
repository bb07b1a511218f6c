"""The runs that a swarm search makes of a cluster, and the step-by-step description of a replayed one."""

from __future__ import annotations

import json
from collections import defaultdict
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base import draws
from distlab._base.script import Step, describe_crash, describe_event, describe_fault
from distlab._base.wait_words import describe_timer
from distlab._nodes import isolation
from distlab._nodes.changes import Changes, Watcher
from distlab._nodes.disk import NotPlainError
from distlab._nodes.errors import NodeError
from distlab._nodes.message import described
from distlab._nodes.promises import MAJORITY_PROGRESS
from distlab._nodes.reach import UNDER_FAULTS, ObservedStage, Reach, Seen, Tally
from distlab._nodes.recorded import find_declaration
from distlab._nodes.run import ClusterRun, disk_for, run_key
from distlab._nodes.stage import Stage

if TYPE_CHECKING:
    from distlab._base.aliases import Array, JsonObject
    from distlab._core import Token
    from distlab._nodes.cluster import Cluster
    from distlab._nodes.node import Node
    from distlab._stage.source import Request

NO_EXCEPTION = "no_exception"
EVENTS_OF_SERVERS = ("deliver", "copy", "fire", "restart", "pause", "wake", "wake_in_step", "heal")
EVENTS_OF_CLIENTS = {"send": "send", "deliver": "answer", "copy": "answer_copy", "note": "give_up"}
FIXED = {"stop_on_violation": True, "warmup": 0.0}  # in every run of a swarm
TIMING = ("duration", "heal_time", "client_pace", "op_timeout")  # numbers that a row holds as they are given
RUNS_PER_GUARDED_RUN = 16  # one in so many runs with faults verifies that the invariants change no state
UNGUARDED = 2**40  # a count of checks after which `find_violated` verifies that no more


def cluster_of_plan(cluster: Cluster, plan: JsonObject) -> Cluster:
    """Return the cluster with a plan's size, times and load. Load settings that the user gave are kept."""
    return cluster.replace(**_list_changes(cluster, plan))


def _list_changes(cluster: Cluster, plan: JsonObject) -> dict[str, Any]:
    size = plan["nodes"] or len(cluster.nodes)
    if size != len(cluster.nodes) and len(set(cluster.nodes)) > 1:
        raise ValueError(f"the schedule is for {size} nodes, but the cluster has {len(cluster.nodes)}")
    times = {name: _within_range(cluster, name, plan[name]) for name in ("duration", "heal_time")}
    changes: dict[str, Any] = FIXED | times
    if size != len(cluster.nodes):
        changes["nodes"] = size
    load = {}
    if cluster.workload is not None:
        load = {"client_pace": plan["client_pace"], "op_timeout": plan["op_timeout"]}
        load = {name: _within_range(cluster, name, value) for name, value in load.items()}
    if isinstance(cluster.workload, str):
        load["clients"] = max(2, size * plan["clients_per_node"])
        if "key_count" in cluster._option_names:
            load["key_count"] = plan["keys"]
    user_settings = cluster.settings | cluster.options
    if user_settings.get("client_rate") is not None:
        load.pop("client_pace", None)
    return changes | {name: value for name, value in load.items() if user_settings.get(name) is None}


def _within_range(cluster: Cluster, name: str, value: float) -> float:
    parameter = cluster.model.field(name)
    return float(min(max(value, parameter.min), parameter.max))


def _raise_if_refusal(error: NodeError) -> None:
    """Raise the error if distlab has refused a node's state, which says nothing about the protocol."""
    if isinstance(error.error, NotPlainError):
        raise error


class _Setup:
    """What runs share that differ only in their TIMING. To check a cluster takes longer than a short run."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        model, row, self.pool = cluster.plan()
        self.model = model.name
        self.rows = row.reshape(1).copy()
        self.values = cluster.values()
        self.disk = disk_for(cluster, True)
        self.declaration = find_declaration(cluster.nodes)

    def set_timing(self, timing: Mapping[str, float]) -> None:
        for name, value in timing.items():
            self.rows[name] = self.values[name] = self.cluster.settings[name] = value


class Player:
    """Carries out the runs of a swarm search without keeping results.

    `longest_run` is the longest simulated duration, in s, that was planned for any run with faults.
    `seen` is what the last run has reached. It is not yet in `reach`, because the run may be played again.
    """

    def __init__(self, cluster: Cluster, memory_max: int, token: Token | None) -> None:
        self._given = cluster
        self._limits: JsonObject = {"memory_max": memory_max, "token": token}
        self._setups: dict[tuple[tuple[str, object], ...], _Setup] = {}  # by the changes other than TIMING
        self.longest_run = 0.0
        self.reach = Reach()
        self.seen: Seen | None = None
        self._is_calm = False

    @isolation.isolate
    def __call__(self, plan: JsonObject, run: object) -> str | None:
        """Run a plan, and return None unless a handler raised an exception.

        An exception violates the invariant that there is none, so its name, NO_EXCEPTION, is returned.
        """
        if plan["purpose"] == "searching":
            self.longest_run = max(self.longest_run, plan["duration"] + plan["heal_time"])
            self.count_last_run()
        setup = self._set_up(plan)
        keys = np.array([plan["key"]], np.uint64)
        stage = ObservedStage(
            setup.cluster, disk=setup.disk, values=setup.values, declaration=setup.declaration
        )
        stage.observe()
        tallies = []
        if plan["purpose"] == "searching" and plan["key"] % RUNS_PER_GUARDED_RUN:
            stage.checks = UNGUARDED
        try:
            with draws.of_run(plan["key"]):
                _core.sweep(
                    setup.model, setup.rows, keys, pool=setup.pool, host=stage.host, swarm=run, **self._limits
                )
            tallies = [Tally(*tally) for tally in stage.host.outcome()["tallies"]]
            stage.check_tasks()
        except NodeError as error:
            _raise_if_refusal(error)
            return NO_EXCEPTION
        finally:
            stage.close()
            self._note_run(plan["purpose"], stage, tallies)
        return None

    def _note_run(self, purpose: str, stage: ObservedStage, tallies: list[Tally]) -> None:
        if purpose == "learning":
            self._is_calm = True
        elif purpose != "confirming":
            self._is_calm = False
        if purpose != "shortening":
            self.seen = stage.list_seen(t for t in tallies if not (self._is_calm and t.name == UNDER_FAULTS))

    def count_last_run(self) -> Reach:
        """Add the last run to `reach`, and return that."""
        if self.seen is not None:
            self.reach.add(self.seen)
        self.seen = None
        return self.reach

    def _set_up(self, plan: JsonObject) -> _Setup:
        changes = _list_changes(self._given, plan)
        timing = {name: changes.pop(name) for name in TIMING if name in changes}
        shape = tuple(changes.items())
        if shape not in self._setups:
            self._setups[shape] = _Setup(self._given.replace(**changes, **timing))
        self._setups[shape].set_timing(timing)
        return self._setups[shape]


class Replay:
    """Replays one schedule with a trace. A handler's exception ends it, like a violated invariant.

    `outcome` is the result of ``_core.swarm``, and `run` is the ClusterRun.
    """

    run: ClusterRun

    def __init__(self, cluster: Cluster, schedule: Array, scene: Request | None = None) -> None:
        self.error: NodeError | None = None
        self._cluster, self._scene = cluster, scene
        # Maps (node, time in ns) to what each step of the node at that time has changed.
        self._changes: dict[tuple[int, int], list[Changes]] = defaultdict(list)
        self._watcher = Watcher()
        self.snapshots: list[tuple[float, int, dict[str, Any]]] = []  # time, node, its attributes
        heal_time = cluster.values()["heal_time"] if cluster.settings.get("heal_time") is not None else 0.0
        self._trace_end = 0.0  # s; 0: the whole run is traced
        if "progress" in cluster.promises:  # the long wait under lasting faults would push the steps out
            outcome = _core.swarm(Player(cluster, 0, None), replay=schedule, heal_time=heal_time)
            if outcome["cause"] == MAJORITY_PROGRESS:
                self._trace_end = outcome["plan"]["duration"] + 2 * outcome["scale"]
        self.outcome = _core.swarm(self._play, replay=schedule, heal_time=heal_time)

    def _play(self, plan: JsonObject, swarm_run: object) -> str | None:
        replay = self

        def no_exception(_: Mapping[str, object]) -> bool:
            return replay.error is None

        class WatchedStage(Stage):
            def step(self, event: int, k: int, data: Any, src: int) -> None:
                try:
                    super().step(event, k, data, src)
                except NodeError as error:
                    _raise_if_refusal(error)
                    replay.error = replay.error or error
                changes = replay._watcher.describe_changes(k, vars(self.nodes[k]))
                time = self.host.true_time()
                replay._changes[k, round(time * 1e9)].append(changes)
                replay.snapshots.append((time, k, replay._watcher.snapshots[k]))

            def _refuse_uncollected(self, node: Node, ending: str) -> None:
                try:
                    super()._refuse_uncollected(node, ending)
                except NodeError as error:
                    _raise_if_refusal(error)
                    replay.error = replay.error or error

        cluster = cluster_of_plan(self._cluster, plan)
        cluster = cluster.replace(invariants=[no_exception, *cluster.invariants])
        trace_window = (0.0, self._trace_end or 2 * (plan["duration"] + plan["heal_time"]))
        self.run = run_key(
            cluster,
            plan["key"],
            trace=trace_window,
            scene=self._scene,
            swarm=swarm_run,
            stage_type=WatchedStage,
        )
        return None if self.error is None else NO_EXCEPTION

    def steps(self) -> list[Step]:
        """Return the steps of the schedule, without those of the fault-free period at the end."""
        trace = self.run.trace
        end = self.outcome["plan"]["duration"] if self.outcome["settles"] else np.inf
        steps: list[Step] = []
        last_steps: dict[int, Step] = {}  # by node
        senders: dict[int, Step] = {}  # by the number of a message
        copies = set()
        for time, code, label, node, peer, number, _, body in trace.array[
            trace.array["time"] <= end
        ].tolist():
            kind = trace.names.types[code]
            name = trace.names.row(kind, label)[0]
            if kind in ("send", "deliver"):
                name = described(json.loads(trace.names.bodies[body]))
            if kind == "duplicate":
                copies.add(number)
            event = "copy" if kind == "deliver" and number in copies else kind
            if kind == "wake" and self._cluster.settings.get("processing") is not None:
                event = "wake_in_step"
            peer_id = trace.nodes[peer] if peer >= 0 else ""
            words = _describe_record(event, name, trace.nodes[node], peer_id, body)
            step = Step(time, words, trace.nodes[node], timer=name if kind == "fire" else None)
            if kind == "send" and node in last_steps:
                senders[number] = last_steps[node]
            if kind == "deliver" and number in senders:
                senders[number].is_heard = True
            if kind in ("deliver", "fire", "restart"):
                last_steps[node] = step
                if changes := self._changes.get((node, round(time * 1e9))):
                    step.changed, step.statements = changes.pop(0)
            if words:
                steps.append(step)
        return steps


def _describe_record(kind: str, name: str, node: str, peer: str, column_b: int) -> str:
    """Describe a trace record as a step, or return "" if records of its kind are not steps."""
    if node.startswith("c"):
        return describe_event(EVENTS_OF_CLIENTS.get(kind, ""), node, peer, name)
    if kind == "fire" and (wait := describe_timer(name, kind)):
        return describe_event("task", node, what=wait)
    if kind == "fault":
        return describe_fault(name, node, column_b)
    if kind == "crash":
        return describe_crash(node, column_b)
    return describe_event(kind, node, peer, name) if kind in EVENTS_OF_SERVERS else ""
