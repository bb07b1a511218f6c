"""Builds the fault injections of the standard checklist lines for a service graph, one per service."""

from __future__ import annotations

import itertools
import math
from collections import Counter
from collections.abc import Callable
from functools import lru_cache
from typing import NamedTuple

from distlab._engine.replay import run_setup
from distlab._inputs import params
from distlab._inputs.setup import read, setup
from distlab._inputs.setup_text import parameters_in

# Default length of a run and start time of its fault, in seconds.
SECONDS, START = 16, 2
# The duration of a lasting fault. It goes on after the last request has arrived, but it ends, so that the
# wait of a caller without a timeout shows in the latency.
LASTING_SECONDS = 30
# The factor by which the overload test multiplies the load, and the length of its runs.
OVERLOAD, OVERLOAD_SECONDS = 10, 5
PILOT_JOBS = 1000
RATE_MIN = 50  # requests per second; at lower rates all times are stretched to get enough requests
# In a graph with more than FEW_SERVICES services, a line examines at most EXAMINED_OF_MANY of them.
FEW_SERVICES, EXAMINED_OF_MANY = 64, 8
KILL = "crash, disk=cached"  # the process dies, and its machine stays up


class Unexamined(NamedTuple):
    """A target of a line that gets no fault, so that the line cannot pass."""

    target: str
    reason: str
    fault: str = ""  # there is none; with it, this has the shape of an injection


InjectionList = list[tuple[str, str, str]]


class Graph(NamedTuple):
    """The topology of a service graph. A service is required if it is reached without an optional call."""

    names: list[str]
    required: list[int]
    optional: list[int]
    rate: float
    load: str  # the parameter that sets the load
    has_rows: bool
    text: str
    models: list[str]  # each row's model; empty unless the row is a component
    callers: list[int]  # the number of services that call each row
    by_replica: list[bool]  # whether the faults of each row affect single replicas
    lengths_off: list[str]  # the changes that remove the graph's own lengths in seconds

    def examine(self, rows: list[int], inject: Callable[[int], InjectionList]) -> InjectionList:
        """Return the injections into `rows`: all, or in a large graph those with the most callers."""
        if len(self.names) <= FEW_SERVICES or len(rows) <= EXAMINED_OF_MANY:
            return [injection for row in rows for injection in inject(row)]
        reason = (
            f"in a graph of more than {FEW_SERVICES} services, a standard line examines only the "
            f"{EXAMINED_OF_MANY} with the most callers: skip it, and add your own lines"
        )
        chosen = sorted(rows, key=lambda row: -self.callers[row])[:EXAMINED_OF_MANY]
        return [*self.examine(chosen, inject), Unexamined(f"{len(rows) - len(chosen)} services", reason)]

    def cell(self, row: int, change: str) -> str:
        """Return the text that applies a change to one service."""
        return f"topology.{row}.{change}" if self.has_rows else change

    def setting(self, seconds: float = SECONDS, replicas_of: int | None = None) -> str:
        """Return the changes for a fault-free run of this length.

        They also set the scope of faults that are added later: a fault at node n hits all of service n,
        except in the service in row `replicas_of`, where it hits only the first replica.
        """
        scopes = [
            self.cell(row, f"fault_scope={'replica' if row == replicas_of else 'service'}")
            for row in range(len(self.names))
            if len(self.names) <= FEW_SERVICES or row == replicas_of or self.by_replica[row]
        ]
        scopes += [
            self.cell(row, "model.faults=none")
            for row, model in enumerate(self.models)
            if model and "faults" in parameters_in(model)
        ]
        jobs, unmeasured = math.ceil(max(self.rate, RATE_MIN) * seconds), START / 2 / seconds
        length = f"jobs={jobs}, warmup_fraction={unmeasured:.4g}"
        return ", ".join(["faults=none, crowd=0", *self.lengths_off, length, *scopes])

    def inject(self, kind: str, node: int | str, seconds: float | None = None) -> str:
        """Return the change that adds a fault after the warm-up. By default it outlasts the requests."""
        stretch = max(RATE_MIN / self.rate, 1)
        lasts = seconds or LASTING_SECONDS * stretch
        return f"faults+=(kind={kind}, node={node}, time={START * stretch:.6g}, duration={lasts:.6g})"

    def aimed(
        self, kind: str, row: int, *, single_replica: bool = False, seconds: float | None = None
    ) -> InjectionList:
        """Return the injection of a fault into a service, or into a single replica if `single_replica`.

        If the service is simulated by another model (a component), the single replica is its leader, or else
        node 0. If that model rejects the fault, the service is unexamined.
        A crash of a single replica breaks its connections, so it kills the process if the component can tell
        that from a power cut. The silent case is that of a pause.
        """
        name, setting = self.names[row], self.setting(replicas_of=row if single_replica else None)
        if not self.models[row]:
            return [(name, setting, self.inject(kind, row, seconds))]
        nodes = (f"{name}.leader", f"{name}.0") if single_replica else (name,)
        kinds = (KILL, kind) if single_replica and kind == "crash" else (kind,)
        for node, kind_of_fault in itertools.product(nodes, kinds):
            fault = self.inject(kind_of_fault, node, seconds)
            try:
                setup(self.text, setting, fault)
            except (ValueError, KeyError) as error:
                reason = error.args[0]
            else:
                return [(node, setting, fault)]
        return [Unexamined(name, f"its model refuses a {kind}: {reason}")]


@lru_cache(maxsize=8)
def graph_of(text: str) -> Graph:
    """Parse a setup into a Graph. Unless the load is open, its rate is measured in a short pilot run."""
    model, row, pool = read(text)
    parameters = {
        name: params.decode(model, model.field(name), row, pool)
        for name in ("topology", "optional", "fault_scope", "load", "arrival_rate")
    }
    rate = float(parameters["arrival_rate"])
    # A line counts its length in jobs, and a graph refuses a length that is given in both ways.
    lengths_off = [f"{name}=none" for name in ("duration", "warmup") if row[name] >= 0]
    if parameters["load"] != "open":
        pilot = setup(text, "faults=none, crowd=0", *lengths_off, f"jobs={PILOT_JOBS}")
        rate = run_setup(pilot, "1")["offered"]
    load = "clients" if parameters["load"] in ("closed", "paced") else "arrival_rate"
    rows = parameters["topology"]
    if rows is None or not len(rows):
        return Graph(["service"], [0], [], rate, load, False, text, [""], [0], [False], lengths_off)
    names = [str(name) for name in rows["name"]]
    optional = [bool(parameters["optional"] if cell < 0 else cell) for cell in rows["optional"]]
    row_of = {name or str(row): row for row, name in enumerate(names)}
    calls = [[row_of[name] for name in str(cell).split("|") if name] for cell in rows["calls"]]
    required, seen = [0], {0}
    optional_rows: list[int] = []
    for caller in required:  # breadth-first search: the loop appends to `required`
        for callee in calls[caller]:
            if callee not in seen:
                seen.add(callee)
                (optional_rows if optional[callee] else required).append(callee)
    callers = Counter(callee for callees in calls for callee in set(callees))
    scopes = model.field("fault_scope").choices
    by_replica = [
        (parameters["fault_scope"] if k < 0 else scopes[k]) == "replica" for k in rows["fault_scope"]
    ]
    return Graph(
        names,
        required,
        optional_rows,
        rate,
        load,
        True,
        text,
        rows["model"].tolist(),
        [callers[row] for row in range(len(names))],
        by_replica,
        lengths_off,
    )


def _dependencies(graph: Graph) -> list[int]:
    """Return the required services to examine, without the entry service unless it is the only one."""
    return graph.required[1:] or graph.required


def each_replica(kind: str) -> Callable[[str], InjectionList]:
    """Return a function that injects a lasting fault into the first replica of each required service."""

    def injections(text: str) -> InjectionList:
        graph = graph_of(text)
        return graph.examine(graph.required, lambda k: graph.aimed(kind, k, single_replica=True))

    return injections


def transient_errors(text: str) -> InjectionList:
    """Return an injection for each dependency that makes 2% of its calls fail."""
    graph = graph_of(text)
    return graph.examine(
        _dependencies(graph),
        lambda k: [(graph.names[k], graph.setting(), graph.cell(k, "error_probability=0.02"))],
    )


def optional_hang(text: str) -> InjectionList:
    """Each optional service stops replying."""
    graph = graph_of(text)
    return graph.examine(graph.optional, lambda k: graph.aimed("pause", k))


def outage(text: str) -> InjectionList:
    """Each dependency fails all calls."""
    graph = graph_of(text)
    return graph.examine(
        _dependencies(graph),
        lambda k: [(graph.names[k], graph.setting(), graph.cell(k, "error_probability=1"))],
    )


def overload(text: str) -> InjectionList:
    """Return an injection that multiplies the load, and the job count too so that the run lasts as long."""
    graph = graph_of(text)
    return [("", graph.setting(OVERLOAD_SECONDS), f"{graph.load}*={OVERLOAD}, jobs*={OVERLOAD}")]


def recovery(text: str) -> InjectionList:
    """Return an injection for each dependency that crashes it for 4 s.

    The run then goes on for twice the standard bound on the recovery time.
    """
    graph = graph_of(text)
    return graph.examine(_dependencies(graph), lambda k: graph.aimed("crash", k, seconds=4))
