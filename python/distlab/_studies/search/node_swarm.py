"""``dl.search_schedules(cluster, strategy="swarm")``."""

from __future__ import annotations

import contextlib
import math
import time
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab._base import repeatable
from distlab._base.checks import Named, integer, short
from distlab._base.script import describe_lateness, number_steps
from distlab._nodes import arrow_names, mistakes, promises
from distlab._nodes.swarm_runs import FIXED, Player, Replay
from distlab._nodes.swarm_workers import Workers
from distlab._stage.opening import of_timed_schedule
from distlab._stage.recording import read
from distlab._stage.scene import ROWS_CHOSEN
from distlab._stage.source import Request, Take
from distlab._studies.search.counterexample import Evidence
from distlab._studies.search.settings import SWARM, refuse_unknown, setting_text, settings_of_a_search
from distlab._studies.search.swarm import (
    Limits,
    SwarmSearch,
    find_ignored_by_replay,
    read_limits,
    run_swarm,
    seconds_text,
    write_call,
)

if TYPE_CHECKING:
    from distlab._base.aliases import Axes, JsonObject
    from distlab._base.style import Picture
    from distlab._markup.report import Report
    from distlab._nodes.cluster import Cluster
    from distlab._nodes.errors import NodeError
    from distlab._nodes.trace import NodeTrace
    from distlab._stage.scene import Scene

STEPS = 6_000_000  # the default total number of steps: about ten seconds for Raft on two cores
ARROWS_NAMED = 60  # a diagram labels its arrows only if it has at most this many messages
NOT_REPEATED = (
    "a run violated {cause}, but went differently when it was repeated. Nodes must take time from self.now "
    "and random numbers from self.random, and keep their state in self, not in their class or in globals"
)


class ClusterSwarm(SwarmSearch):
    """The result of a swarm of a cluster: a SwarmSearch with some more attributes.

    Attributes
    ----------
    cluster : Cluster
    broken : str or None
        The name of your invariant or of one of the workload; "nodes_agree"; "no_exception" if a handler
        raised one; or "progress" if no operation was served for a long time after all faults had ended.
    why : str
        What is wrong, in a sentence; empty if nothing is.
    error : NodeError or None
        What the handler raised. ``raise found.error`` shows its traceback.
    nodes : dict
        The attributes of each node at the end of the schedule, by its id; None for a node that is down.
    call : str
        One line of Python that replays the schedule, if the cluster is called ``cluster``.
    """

    cluster: Cluster
    why: str = ""
    error: NodeError | None = None
    call: str = ""
    _trace: NodeTrace | None = None
    _evidence = Evidence()
    _times: list[float]
    _changes: dict[str, Any]
    _lines: Sequence[str] = ()

    def _read_replay(self, replay: Replay, changes: dict[str, Any]) -> None:
        """Set the steps, trace, nodes and reason from a replay.

        `changes` were applied to the user's cluster.
        """
        steps = replay.steps()
        self._times = [step.time for step in steps]
        self._words = [step.words for step in steps]
        self._lines = number_steps(steps, describe_lateness(replay.run.trace, replay.outcome["late"]))
        self._trace, self.error = replay.run.trace, replay.error
        self.nodes = replay.run.nodes
        if self.broken == "progress":
            self.why = "Clients asked, but no operation was served after all faults had ended."
            self.why = f"{self.why} {replay.run._waiting}".rstrip()
        elif self.broken:
            self.why = str(replay.error or replay.run.why)
        do_faults_end = replay.outcome["settles"] and self.broken != "majority_progress"
        settles_at = replay.outcome["plan"]["duration"] if do_faults_end else None
        self._evidence = Evidence(replay.snapshots, replay.run._cited, settles_at)
        self._changes = changes
        self.call = write_call("cluster", changes, self.schedule)

    def _reason(self) -> str:
        return self.why

    @property
    def trace(self) -> NodeTrace:
        """The schedule as a trace: its text, causal order and diagram."""
        if self._trace is None:
            raise ValueError("no schedule fails, so there is nothing to show")
        return self._trace

    @overload
    def plot(self, ax: None = None, *, slide: bool = False) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, slide: bool = False) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
        """Draw the counterexample: the clients' operations, and beneath them messages, values and faults."""
        from distlab._studies.search import counterexample_plot

        return counterexample_plot.draw(self, ax, slide)

    def show(self) -> Scene:
        """The schedule as a moving picture, with a caption for each step.

        A short one opens as a space-time diagram, whose arrows show the values that differ.
        """
        if self._trace is None:
            raise ValueError("no schedule fails, so there is nothing to show")
        replay = Replay(self.cluster, self.schedule.array, Request((0, math.inf), ROWS_CHOSEN, None))
        recording, ids = replay.run._scene or (b"", ())
        ending = f"An invariant is violated: {self.broken}. {self.why}" if self.broken else self._answer()
        captions = list(zip(self._times, self._words, strict=True))
        recorded = read(recording)
        is_short = 0 < len(recorded.tables["messages"]["time"]) <= ARROWS_NAMED
        if is_short:
            recorded = arrow_names.with_names(recorded, self._trace)
        return of_timed_schedule(self.target, Take(recorded, {}, {}, ids), captions, ending, named=is_short)

    def replay(self, **changes: Any) -> ClusterSwarm:
        """Run the schedule again, with these arguments of the cluster changed: ``nodes=[Repaired] * 3``.

        Steps that are not possible any more are left out. The schedule keeps its faults, its size and its
        duration, but a longer ``heal_time`` is used. ``ignored`` names the changes that had no effect.
        """
        if self._trace is None:
            raise ValueError("no schedule fails, so there is nothing to replay")
        return search(self.cluster, changes, {"replay": self.schedule.array}, earlier=self._changes)

    def _report(self) -> Report:
        report = super()._report()
        if self.call and self.strategy == SWARM:
            report.gap()
            report.listing(f"To replay it:\n{self.call}")
        return report


CODE = ("nodes", "invariants", *promises.FUNCTIONS)  # arguments of a cluster that cannot be written as text


def _split_settings(cluster: Cluster, keywords: dict[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
    """Split the keywords into arguments of the cluster and settings of the search."""
    search_fields = settings_of_a_search()
    cluster_keywords = [
        *cluster.params,
        *cluster.model.fields.names,
        *cluster._option_names,
        "network",
        "workload",
        *promises.KEYWORDS,
        "clock_jump",
        *CODE,
    ]
    refuse_unknown(
        "a swarm of a cluster", cluster.model, keywords, search_fields, [*cluster_keywords, "budget"]
    )
    changes = {
        name: value
        for name, value in keywords.items()
        if name in cluster_keywords and name not in search_fields
    }
    return changes, {name: value for name, value in keywords.items() if name not in changes}


def _take_sizes(cluster: Cluster, changes: dict[str, Any]) -> tuple[int, ...]:
    """Remove ``nodes`` from the changes if it gives numbers of nodes, and return these."""
    nodes = changes.get("nodes")
    sizes = list(nodes) if isinstance(nodes, (list, tuple, range)) else [nodes]
    if not sizes or not all(isinstance(size, (int, np.integer)) for size in sizes):
        return ()
    if len(set(cluster.nodes)) > 1:
        raise TypeError(
            f"nodes = {short(nodes)}: it can give numbers only if all nodes of the cluster are alike"
        )
    del changes["nodes"]
    size_max = int(cluster.model.field("nodes").max)
    return tuple(dict.fromkeys(integer("nodes", size, 1, size_max) for size in sizes))


def _least_scale(cluster: Cluster, nodes: int) -> float:
    """Return the smallest time scale, in s, at which one slow server answers all clients before they give up.

    There are up to two clients for each node, and a client waits for at least a third of the time scale.
    """
    values = cluster.values()
    delay_names = [name for name in ("processing", "fsync") if cluster.settings.get(name) is not None]
    return 8 * nodes * float(sum(values[name].mean for name in delay_names))


def _limits(cluster: Cluster, options: dict[str, Any], seed: int) -> Limits:
    values = cluster.values()
    parameters = {name: values[name] for name, value in cluster.settings.items() if value is not None}
    if mistakes.assumes_steady_clocks(cluster):
        parameters["clock_jump"] = 0
    limits = read_limits(options, parameters, STEPS, seed)
    for name in ("warmup", "sample_interval"):
        if parameters.get(name):
            limits.ignored[name] = "a swarm measures nothing"
    if parameters.get("stop_on_violation", True) != FIXED["stop_on_violation"]:
        limits.ignored["stop_on_violation"] = "a run ends at its first violation"
    if parameters.get("heal_time") == 0:
        limits.ignored["heal_time"] = "every run of a swarm ends with a time without faults"
    return limits


def _caveats(cluster: Cluster, sizes: tuple[int, ...], longest_run: float, result: ClusterSwarm) -> list[str]:
    caveats = promises.describe_swarm(cluster)
    if longest_run > 0:
        caveats.append(f"No run was longer than {seconds_text(longest_run)}, so no longer timer has fired.")
    if cluster.workload is None and not cluster.invariants and not promises.settled_of(cluster):
        caveats.append("Without invariants or a workload, only exceptions and agree were checked.")
    if sizes == (3,) and len(set(cluster.nodes)) == 1 and not result.stopped:
        caveats.append("Some bugs need five nodes: nodes=[3, 5] tries both sizes.")
    return caveats


def search(
    cluster: Cluster,
    keywords: dict[str, Any],
    core_options: dict[str, Any],
    seed: int = 1,
    earlier: dict[str, Any] | None = None,
) -> ClusterSwarm:
    """Search a cluster with a swarm, or replay a schedule.

    `core_options` has replay, memory_max, token and threads. If a result is replayed, `earlier` has the
    keywords that its search applied to the user's cluster.
    """
    changes, options = _split_settings(cluster, keywords)
    sizes = _take_sizes(cluster, changes)
    cluster = cluster.replace(**changes) if changes else cluster
    if not all(isinstance(node, type) for node in cluster.nodes):
        raise ValueError("a program cannot be searched, because its runs cannot be repeated; simulate it")
    limits = _limits(cluster, options, seed)
    limits.for_core["sizes"] = sizes or (len(cluster.nodes),)
    limits.for_core["least_scale"] = _least_scale(cluster, max(limits.for_core["sizes"]))

    started = time.perf_counter()
    searched: JsonObject | None = None
    schedule = core_options["replay"]
    longest_run = 0.0
    if schedule is None:
        memory_max, token = core_options["memory_max"], core_options["token"]
        player = Player(cluster, memory_max, token)
        workers = Workers(cluster, limits.for_core, core_options["threads"], memory_max, token, player.reach)
        with repeatable.watching_nodes(cluster.nodes), contextlib.closing(workers):
            searched = run_swarm(player, limits, workers.fetch)
        schedule = searched["schedule"]
        longest_run = max(player.longest_run, workers.longest_run)
    replay = Replay(cluster, schedule) if searched is None or searched["failed"] else None
    if searched is not None and replay is not None and replay.outcome["cause"] != searched["cause"]:
        raise RuntimeError(NOT_REPEATED.format(cause=searched["cause"]))
    if replay is not None and sizes and replay.outcome["plan"]["nodes"] not in sizes:
        limits.ignored["nodes"] = "a schedule keeps its number of nodes"
    if replay is not None and searched is None:
        limits.ignored |= find_ignored_by_replay(keywords, limits, schedule, replay.outcome)

    scope = {name: setting_text(value) for name, value in keywords.items() if name not in CODE}
    seconds = time.perf_counter() - started
    outcome = None if replay is None else replay.outcome
    result = ClusterSwarm(cluster.title, cluster.title, scope, limits, searched, outcome, schedule, seconds)
    result.cluster, result.nodes = cluster, Named("node", {})
    if searched is not None:
        reach = player.count_last_run()
        counts, zeros = reach.report(cluster, result.kinds)
        # After a stuck run, a few more may have looked for a violation without being counted.
        counts = {name: min(count, result.runs) for name, count in counts.items()}
        result._set_reach(reach.find_gap(cluster), counts, zeros)
    if replay is None:
        result.caveats += _caveats(cluster, limits.for_core["sizes"], longest_run, result)
    else:
        result._read_replay(replay, (earlier or {}) | changes)
    result._coverage.warn()
    return result
