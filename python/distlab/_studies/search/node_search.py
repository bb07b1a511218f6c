"""``dl.search_schedules`` for a cluster of nodes that users wrote."""

from __future__ import annotations

import json
import time
from dataclasses import replace
from typing import TYPE_CHECKING, Any, overload

from distlab import _core
from distlab._base.aliases import Axes
from distlab._base.checks import Named, integer, one_of, warn
from distlab._nodes import agreement, isolation, promises
from distlab._nodes.errors import NodeError
from distlab._nodes.invariants import name_of
from distlab._nodes.message import described
from distlab._nodes.reach import Reach
from distlab._nodes.schedule_text import Story
from distlab._nodes.search_stage import (
    CLOCK,
    SET_ORDER,
    SHARED,
    STOP,
    ClockNeeded,
    ExploredStage,
    StatementsNeeded,
)
from distlab._nodes.trace import NodeTrace
from distlab._studies.search import node_coverage
from distlab._studies.search.counterexample import Evidence
from distlab._studies.search.coverage import Coverage
from distlab._studies.search.result import REPLAY, ScheduleSearch
from distlab._studies.search.settings import (
    SWARM,
    ignored_options,
    refuse_unknown,
    setting_text,
    settings_of_a_search,
)
from distlab._traces.step_names import Steps, numbered

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._nodes.cluster import Cluster

SERVICES = ("lin-kv", "seq-kv", "lww-kv", "lin-tso")
OPERATIONS, OPERATIONS_MAX, SETTLE = 2, 30, 8
REFUSED = {
    "tick": "the clock of a node moves when its timers fire",
    "ticks_apart": "the clock of a node moves when its timers fire",
    "torn_writes": "persist writes all or nothing",
    "symmetry": "the search cannot know whether your nodes are interchangeable",
    "sleep_sets": "the search cannot know which of your steps are independent",
    "liveness": "the scope ends every schedule; simulate the cluster instead",
}


class ClusterSearch(ScheduleSearch):
    """The result of a search of a cluster: a ScheduleSearch with some more attributes.

    Attributes
    ----------
    cluster : Cluster
    broken : str or None
        The name of your invariant, of one of the workload, "nodes_agree" if nodes said different things, or
        "no_exception" if a handler raised one.
    why : str
        What is wrong, in a sentence; empty if nothing is.
    error : NodeError or None
        What the handler raised. ``raise found.error`` shows its traceback.
    nodes : dict
        The attributes of each node at the end of the schedule, by its id; None for a node that is down.
    node_steps, handler_calls, invariant_calls : int
        Steps that nodes took; times that Python ran a handler; times that it ran the invariants.
    caveats : list of str
        What the search has left out because of how the nodes use clocks, random numbers and sets, and
        which requests were never sent or never succeeded.
    """

    _has_swarm = True

    def __init__(
        self,
        stage: ExploredStage,
        strategy: str,
        scope: dict[str, str],
        outcome: dict[str, Any],
        seconds: float,
        coverage: Coverage | None = None,
    ) -> None:
        super().__init__(
            stage.cluster.title, stage.cluster.title, strategy, scope, outcome, seconds, coverage
        )
        story = Story(stage, outcome["events"], outcome["schema"], int(scope.get("settle", SETTLE)))
        self.cluster: Any = stage.cluster
        self.node_steps = outcome["node_steps"]
        self.handler_calls = stage.calls
        self.invariant_calls = stage.checks
        self.nodes = Named("node", story.nodes())
        self.error: NodeError | None = next((o.error for o in story.last.values() if o.error), None)
        self._times = story.times
        self._settles_at = story.settles_at
        self._scene = None
        self.why: str = (str(self.error or "") or outcome["why"] or stage.why) if self.broken else ""
        if self.broken == agreement.INVARIANT and stage.disagreement is not None:
            self.why = story.explain(stage.disagreement)
        cited = outcome["cited"] if self.why == outcome["why"] else []
        self._evidence = Evidence(story.snapshots, cited, story.settles_at)
        self._words = [words for _, words in story.steps]
        self._ending = story.ending
        for step, words in dict.fromkeys(outcome["coins"]):
            self._words[step] += f"; {words}"
        self._rows, self._schema = story.table(self.broken)
        self._next = [(choice, _format_action(words)) for choice, words in self._next]

    @property
    def steps(self) -> list[str]:
        """The schedule in words, a line for each step, with the attributes that the step changes."""
        return list(self._words)

    @property
    def script(self) -> str:
        """The schedule as a numbered text, and what is wrong at its end."""
        lines = [f"{k:3}  {words}" for k, words in enumerate(self._words, 1)]
        lines += [f"     then {words}" for words in self._ending]
        return "\n".join([*lines, f"BROKEN: {self.broken}", self.why] if self.broken else lines)

    @property
    def trace(self) -> NodeTrace:
        """The schedule as a trace: its text, causal order and diagram. Its times only order the steps."""
        if len(self._rows) == 0:
            raise ValueError("no schedule fails, so there is nothing to show")
        return NodeTrace(self._rows, self._schema, model=self.model, about=self._about())

    def _step_names(self) -> Steps:
        return numbered(self._times, self._settles_at)

    def _captions(self) -> list[tuple[float, str]]:
        return list(zip(self._times, self._words, strict=True))

    def _reason(self) -> str:
        return self.why

    def replay(self, **changes: Any) -> ClusterSearch:
        """Run the schedule again, with these arguments of the cluster changed: ``nodes=[Repaired] * 3``.

        Steps that are not possible any more are left out.
        """
        core_options = {"key": 0, "memory_max": 0, "replay": self.schedule.array, "token": None}
        return search(self.cluster.replace(**changes), None, self._given, core_options, CLOCK in self.caveats)

    _given: dict[str, Any]
    _evidence = Evidence()  # for results that were pickled without it
    _settles_at: float | None = None  # for results that were pickled without it

    @overload
    def plot(self, ax: None = None, *, slide: bool = False, states: bool = False) -> Picture: ...
    @overload
    def plot(self, ax: Axes, *, slide: bool = False, states: bool = False) -> Axes: ...
    def plot(self, ax: Axes | None = None, *, slide: bool = False, states: bool = False) -> Picture | Axes:
        """Draw the counterexample: the clients' operations, and beneath them messages, values and faults.

        Parameters
        ----------
        ax : matplotlib axes, optional
            Where to draw; by default a new Picture is returned.
        slide : bool
            Make the figure 16:9, with large letters.
        states : bool
            Draw the schedule in the graph of states instead, with what else was possible at each step.
        """
        from distlab._studies.search import counterexample_plot, state_graph

        if not states and len(self._rows) > 0:
            return counterexample_plot.draw(self, ax, slide)
        if self._near is None:
            raise ValueError("no schedule with steps fails, so there is nothing to draw")
        near_states, edges = self._near
        near = near_states, [(start, end, _format_action(words)) for start, end, words in edges]
        steps = [_format_action(words) for words in super().steps]
        return state_graph.draw(near, steps, ax, f"{self.target} · BROKEN: {self.broken}", slide)

    def _more_rows(self) -> list[tuple[str, str]]:
        return [("steps of nodes", f"{self.node_steps:,}"), ("handler calls", f"{self.handler_calls:,}")]

    def _sentences(self) -> list[str]:
        answer, caveats = self._answer(), self.caveats
        if self.holds is False:
            count = f"{len(self._words)} step{'' if len(self._words) == 1 else 's'}"
            answer = f"A schedule of {count} violates an invariant: {self.broken}. {self.why}".strip()
            # Keep only the caveats about clocks, stops, and objects that a node holds in two places: they can
            # make a schedule violate an invariant that no real run would violate.
            caveats = [
                caveat for caveat in caveats if caveat in (CLOCK, STOP) or caveat.endswith(SHARED[-30:])
            ]
        needs_scope = self.holds is not False and self.strategy != REPLAY
        return [answer, *replace(self._coverage, caveats=caveats).sentences(with_scope=needs_scope)]


def _format_action(words: str) -> str:
    """The core's description of an action, with its message formatted as in `steps`."""
    head, _, body = words.partition(": ")
    node, _, src = head.partition(" from ")
    try:
        return f"{node}{' of' if node.endswith('copy') else ''} {described(json.loads(body))} from {src}"
    except (ValueError, AttributeError):  # no message, or a truncated one
        return words


def _split_settings(cluster: Cluster, keywords: dict[str, Any]) -> tuple[Cluster, dict[str, str]]:
    """Apply the cluster's keywords to it. Return the new cluster, and the search settings as text."""
    search_fields = settings_of_a_search()
    cluster_keywords = [*cluster.params, *cluster.options, "nodes", "clients", "workload", "invariants"]
    cluster_keywords += [*promises.KEYWORDS, *node_coverage.list_kept_settings(cluster.settings | keywords)]
    for name, value in keywords.items():
        if name in REFUSED and value:
            raise ValueError(f"{name} cannot be used with a cluster: {REFUSED[name]}")
        if name not in search_fields and name not in cluster_keywords and name in cluster.model.fields.names:
            raise ValueError(f"{name} means nothing to a search, which tries any delay and any loss")
    refuse_unknown(
        "a search of a cluster", cluster.model, keywords, search_fields, [*cluster_keywords, "settle"]
    )
    changes = {
        name: value
        for name, value in keywords.items()
        if name in cluster_keywords and name not in search_fields
    }
    cluster = cluster.replace(**changes) if changes else cluster
    texts = {name: setting_text(value) for name, value in keywords.items() if name in search_fields}
    if cluster.workload is None and (keywords.get("operations") or "settle" in keywords):
        raise ValueError("operations and settle have no effect without a workload")
    if cluster.workload is not None:
        request_count, _ = node_coverage.own_requests(cluster)
        texts.setdefault(
            "operations", str(OPERATIONS if request_count < 0 else min(request_count, OPERATIONS_MAX))
        )
    if not all(isinstance(node, type) for node in cluster.nodes):
        raise ValueError("a program cannot be searched, because its state cannot be copied; simulate it")
    return cluster, texts


def _participant_ids(cluster: Cluster) -> list[str]:
    """The ids of nodes, clients and services, as in a simulation."""
    nodes, clients = len(cluster.nodes), 0
    if cluster.workload is not None:
        clients = cluster.values()["clients"] or max(nodes, 1 if isinstance(cluster.workload, list) else 2)
        integer("clients", clients, nodes, 32)
    return [*(f"n{k}" for k in range(nodes)), *(f"c{k}" for k in range(clients)), *SERVICES]


def _add_caveats(stage: ExploredStage) -> None:
    """Add a caveat if there is nothing to check, and warn if the nodes depend on the order of sets."""
    cluster = stage.cluster
    if cluster.workload is None and not cluster.invariants and not stage.compares:
        caveat = "Without invariants or a workload, the only invariant is that no handler raises."
        stage.caveats[caveat] = None
    for kind in dict.fromkeys(stage.classes):
        if SET_ORDER.format(kind.__name__) in stage.caveats:
            warn(SET_ORDER.format(kind.__name__), code="own_code")
            return


def _coverage(
    stage: ExploredStage,
    strategy: str,
    keywords: dict[str, Any],
    texts: dict[str, str],
    outcome: dict[str, Any],
    seed: int,
) -> Coverage:
    """What a search has tried, left out and ignored."""
    cluster = stage.cluster
    report = node_coverage.Requests(*outcome["requests"])
    operations = int(float(texts.get("operations", 0)))
    tried = node_coverage.scope_tried(cluster, texts)
    caveats = list(stage.caveats)
    ignored = node_coverage.ignored_settings(cluster, report, operations)
    ignored |= {name: "except where your nodes read it" for name in ignored if name in stage.params.copiers}
    settle = keywords.get("settle", SETTLE)
    if outcome["settles"] or settle == 0:
        tried["settle"] = str(settle)
    elif "settle" in keywords:
        ignored["settle"] = f"no effect, because the workload {cluster.workload} has no final reads"
    if strategy != REPLAY:
        ignored |= ignored_options(strategy, keywords | {"seed": seed})
    if strategy != REPLAY and outcome["verdict"] != "no":
        caveats += node_coverage.gaps(cluster, report, operations)
        caveats += ["With settle 0 there are no final reads."] if settle == 0 else []
        caveats += promises.describe_exhaustive(cluster)
    clients = len(stage.names) - len(cluster.nodes) - len(SERVICES)
    requests = node_coverage.requests_in_words(cluster, report, clients)
    return Coverage(
        tried, requests, ignored, caveats, untried=node_coverage.untried(cluster, tried, keywords)
    )


@isolation.isolate
def search(
    cluster: Cluster,
    strategy: str | None,
    keywords: dict[str, Any],
    core_options: dict[str, Any],
    clocks: bool = False,
    seed: int = 1,
) -> ClusterSearch:
    """Search a cluster with the user's `keywords`. `core_options` are passed to the core's search."""
    cluster, texts = _split_settings(cluster, keywords)
    choices = settings_of_a_search()["strategy"].choices
    strategy = one_of("strategy", strategy or texts.pop("strategy", choices[0]), [*choices, SWARM])
    names = _participant_ids(cluster)
    nodes = len(cluster.nodes)
    settle = integer("settle", keywords.get("settle", SETTLE), 0, 100)
    invariants = tuple(map(name_of, cluster.invariants))
    request_count, _ = node_coverage.own_requests(cluster)
    clients = len(names) - nodes - len(SERVICES)
    crashes = texts.get("crashes", "0") != "0"
    started = time.perf_counter()
    timed, compares = clocks, False
    while True:  # restarts at most twice: once if nodes read clocks, once if they call `agree`
        stage = ExploredStage(cluster, names, crashes=crashes, timed=timed, compares=compares)
        invariant_names = (*invariants, agreement.INVARIANT) if compares else invariants
        invariant_names += tuple(stage.sometimes.names)  # so that the core has the states checked
        assumptions = promises.assumptions_for_core(cluster)
        setup = (
            nodes,
            clients,
            invariant_names,
            *cluster.exam(),
            settle,
            request_count,
            assumptions,
            stage.links,
        )
        try:
            outcome = _core.search_nodes(stage, setup, texts | {"strategy": strategy}, **core_options)
            break
        except ClockNeeded:
            timed = True
        except StatementsNeeded:
            compares = True
    reach = Reach()
    reach.add(stage.list_seen(node_coverage.tally_requests(node_coverage.Requests(*outcome["requests"]))))
    if outcome["verdict"] == "yes":
        stage.confirm()
    _add_caveats(stage)
    strategy = strategy if core_options["replay"] is None else REPLAY
    coverage = _coverage(stage, strategy, keywords, texts, outcome, seed)
    coverage.warn()
    scope = texts | {
        name: setting_text(keywords[name]) for name in keywords if name in ("settle", *cluster.params)
    }
    seconds = time.perf_counter() - started
    result = ClusterSearch(stage, strategy, scope, outcome, seconds, coverage)
    result._set_reach(reach.find_gap(cluster), *reach.report(cluster, {}))
    result._given = {name: keywords[name] for name in keywords if name in texts or name == "settle"}
    return result
