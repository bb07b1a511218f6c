"""In every model with requests, offered = answered + failed + unanswered, under faults and under overload.

The arrivals are counted by a parameter or by an output table, not by the metrics that are tested.
"""

from __future__ import annotations

import warnings
from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
import pytest

import distlab as dl

Settings = dict[str, Any]
Count = Callable[[dl.Run], float]

INVOKE, OK, FAIL, INFO = range(4)  # the column `type` of a history
CAS = 2  # in its column `f`
FAILED_CALL = 3  # the column `outcome` of a fan-out's calls


class Case(NamedTuple):
    """A short run without a warm-up, whose arrivals last about 4 s."""

    settings: Settings
    overload: Settings
    arrivals: Count
    table: str | None = None  # that `arrivals` reads
    failed: Count = lambda _: 0  # from other metrics, or from that table
    node: str = "each"  # that the faults strike
    faults: tuple[str, ...] = ("crash", "pause", "late pause")  # those of FAULTS that the model takes
    unanswered: str | None = "unanswered"  # the share of its requests, if the model has it


def get_ratio(run: dl.Run, name: str) -> tuple[float, float]:
    """Return the numerator and the denominator of a share."""
    ratio = run.data.metrics[0, 0][name]
    return float(ratio["num"]), float(ratio["den"])


def given(name: str) -> Count:
    return lambda run: run.params[name]


def summed(table: str, column: str = "offered") -> Count:
    return lambda run: run.tables[table][column]["num"].sum()


def shares(*names: str) -> Count:
    return lambda run: sum(get_ratio(run, name)[0] for name in names)


def counts(*names: str) -> Count:
    return lambda run: sum(run[name] for name in names)


def count_rows(table: str) -> Count:
    return lambda run: len(run.tables[table])


def missed(table: str) -> Count:
    """Count the requests that have ended without success, in a table over time."""
    return lambda run: sum(share["den"] - share["num"] for share in run.tables[table]["success_ratio"])


def without_unanswered(count: Count) -> Count:
    """Correct the count of a table that lists the unanswered requests among the failed ones."""
    return lambda run: count(run) - get_ratio(run, "unanswered")[0]


def count_failed_fanouts(run: dl.Run) -> float:
    calls = run.tables["calls"]
    return len(np.unique(calls["request"][calls["outcome"] == FAILED_CALL]))


def count_invocations(run: dl.Run) -> float:
    """Return the operations in a history that began by the end of the arrivals."""
    events = run.tables["history"]
    return np.sum((events["type"] == INVOKE) & (events["time"] <= run.params["duration"]))


def count_failed_operations(run: dl.Run) -> float:
    """Return those that were refused or given up. A compare-and-set that finds another value is answered."""
    began, failed = {}, 0
    for time, process, kind, operation in run.tables["history"][["time", "process", "type", "f"]].tolist():
        if kind == INVOKE:
            began[process] = time
        elif began.pop(process) <= run.params["duration"]:
            failed += kind == INFO or (kind == FAIL and operation != CAS)
    # A store counts an operation as failed if following gives it up, and its history leaves it open.
    return failed + sum(time <= run.params["duration"] for time in began.values())


def store(settings: Settings, overload: Settings, **more: Any) -> Case:
    settings = {"duration": 4, "warmup": 0} | settings
    return Case(settings, overload, count_invocations, "history", count_failed_operations, **more)


JOBS = {"jobs": 200, "warmup_fraction": 0, "arrival_rate": 50}
TIMED = {"duration": 4, "warmup": 0, "arrival_rate": 50}
SLOW = {"service": "exponential(200ms)"}
# Clients that pace themselves put every request into the history; those of an open load may never send it.
PACED = {"clients": 5, "client_pace": 50}
FAR = {"delay": "300ms"}

CASES = {
    "queueing.station": Case(JOBS, SLOW, given("jobs"), failed=shares("loss", "abandonment", "drop_ratio")),
    "queueing.network": Case(
        TIMED | {"method": "simulation", "load": "open", "service": "5ms"},
        SLOW,
        summed("series"),
        "series",
        shares("loss", "abandonment"),
    ),
    "queueing.fanout_latency": Case(
        {"jobs": 200, "warmup_fraction": 0, "fanout": 2, "service": "30ms", "utilisation": 0.5},
        {"slow_replicas": 1, "slow_factor": 10},
        given("jobs"),
        "calls",
        without_unanswered(count_failed_fanouts),
    ),
    "queueing.flow_control_pipeline": Case(JOBS, SLOW, given("jobs"), failed=shares("loss"), node="1"),
    "services.graph": Case(
        JOBS | {"workers": 1},
        SLOW,
        given("jobs"),
        failed=shares("shed_ratio", "timeout_ratio", "error_ratio"),
    ),
    "services.load_balancer": Case(
        TIMED | {"servers": 2}, SLOW, summed("load"), "load", without_unanswered(summed("load", "errors"))
    ),
    "services.autoscaler": Case(
        {"duration": 4, "arrival_rate": 50, "profile": "steady", "method": "events", "replicas": 1}
        | {"service": "5ms", "workers": 1, "max_replicas": 2},
        SLOW,
        summed("fleet"),
        "fleet",
        shares("rejected"),
    ),
    "services.container_pod": Case(
        {"jobs": 200, "arrival_rate": 50},
        {"app_cpu": "500ms"},
        given("jobs"),
        "latencies",
        lambda run: np.sum(np.isnan(run.tables["latencies"]["latency"])),
        faults=("crash",),
    ),
    "caching.tier": Case(
        {"duration": 4, "warmup": 0, "read_rate": 50, "write_rate": 5},
        {"workers": 1, "write_time": "1s"},
        count_invocations,
        "history",
        without_unanswered(count_failed_operations),
        node="origin",
    ),
    "sharding.partitioned_store": Case(
        TIMED | {"keys": 1000, "shards": 2},
        {"node_rate": 5},
        count_rows("events"),
        "events",
        without_unanswered(lambda run: np.sum(run.tables["events"]["failed"])),
    ),
    "batch.dag": Case(
        {"jobs": 1, "tasks": 200, "workers": 2, "task_time": "40ms"},
        {"arrival_rate": 500},
        given("tasks"),
        failed=lambda run: run.dead_letters,
    ),
    "consensus.raft": store(PACED, FAR),
    "consensus.paxos": store(PACED | {"protocol": "multi"}, FAR),
    # Its `unanswered` counts rounds, each of which takes several operations.
    "consensus.coordination_service": store({"recipe": "cas"}, {"delay": "20ms"}, unanswered=None),
    "replication.leaderless_quorum_kv": store(PACED, FAR),
    "replication.leader_follower_store": store({"write_rate": 20, "read_rate": 20}, FAR),
    "replication.multi_leader_store": store({"write_rate": 20, "read_rate": 20}, FAR),
    "replication.multi_region": store({"clients": 30, "client_pace": 10}, {"rtt_scale": 5}),
    "replication.causal_store": store({"arrival_rate": 10}, FAR),
    "lab.testbed": Case(
        TIMED, {"arrival_rate": 2000, "fsync": "2s"}, summed("series"), "series", missed("series")
    ),
    "links.rpc_ambiguity": Case(
        {"calls": 200, "think_time": "20ms"},
        SLOW,
        given("calls"),
        "calls",
        lambda run: np.count_nonzero(run.tables["calls"]["outcome"]),
    ),
    # Only with rpc does a producer wait for the consumers, which the faults strike.
    "messaging.queue": Case(
        TIMED | {"mode": "rpc", "consumers": 1, "service": "5ms"},
        SLOW,
        summed("load"),
        "load",
        missed("load"),
    ),
    "messaging.partitioned_log": Case(
        {"duration": 4, "arrival_rate": 50},
        {"consumers": 1} | SLOW,
        count_rows("records"),
        "records",
        counts("records_refused", "records_unknown"),
    ),
    "messaging.event_store": Case(
        {"commands": 200, "command_rate": 50}, SLOW, given("commands"), failed=counts("conflicts")
    ),
    "transactions.atomic_commit": Case(
        {"transaction_count": 200, "arrival_rate": 50},
        {"fsync": "200ms"},
        given("transaction_count"),
        failed=counts("aborts", "inconsistent"),
    ),
    "transactions.engine": Case(
        {"transaction_count": 200, "service": "20ms", "max_attempts": 1, "concurrency": 5},
        SLOW,
        given("transaction_count"),
        failed=counts("aborts"),
    ),
    "transactions.saga": Case(
        {"sagas": 200, "arrival_rate": 50, "step_time": "5ms"},
        {"workers": 1, "step_time": "200ms"},
        given("sagas"),
        failed=shares("compensated_fraction"),
    ),
}

# Models with such a share or an arrival_rate that have no requests to follow, or no share of successes.
EXEMPT = {
    "queueing.analytic": "a formula",
    "queueing.quantile_pipeline": "see test_following_of_queues.py",
    "consensus.lease_lock": "see test_followed_trials.py",
    "services.overload_fluid": "a fixed point",
    "services.rate_limiter": "it decides each request when it arrives",
    "caching.eviction": "a lookup takes no time",
    "clocks.id_generator": "see test_following_of_observers.py",
    "observability.metric_store": "it counts samples",
    "observability.trace_pipeline": "its requests are those of services.graph",
    "messaging.idempotent_consumer": "see test_messaging_idempotent_consumer_faults.py",
    "messaging.stream_processor": "see test_messaging_stream_processor_faults.py",
    "messaging.schema_evolution": "it counts failures to decode",
}

# A heal_time ends their faults with the load. A slowdown by a factor of 1 keeps them going instead.
HEALED_BY_THEIR_LIMIT = {"messaging.queue", "messaging.partitioned_log"}

FAULTS = {
    "crash": "kind=crash, node={node}, at=2",
    "pause": "kind=pause, node={node}, at=2",
    "late pause": "kind=pause, node={node}, at=2, lasts=20",
}
TROUBLES = [(model, trouble) for model, case in CASES.items() for trouble in [*case.faults, "overload"]]


def run_case(model: str, trouble: str, **more: Any) -> dl.Run:
    case = CASES[model]
    cause = case.overload if trouble == "overload" else {"faults": FAULTS[trouble].format(node=case.node)}
    with warnings.catch_warnings(action="ignore"):
        return dl.run(model, **case.settings | cause | more, keep=case.table or (), seed=1)


def count_outcomes(run: dl.Run) -> tuple[float, float, float]:
    """Return the numbers of offered, answered and unanswered requests."""
    answered, offered = get_ratio(run, "success_ratio")
    name = CASES[run.model.name].unanswered
    return offered, answered, get_ratio(run, name)[0] if name in run.model.metrics.names else 0


def test_no_model_with_requests_is_missing() -> None:
    with_requests = {
        model.name
        for model in dl.models()
        if {"success_ratio", "unanswered"} & set(model.metrics.names) or "arrival_rate" in model.fields.names
    }
    assert with_requests - {"lab.probe"} == CASES.keys() | EXEMPT.keys()
    assert all(
        dl.models()[name].exact or "success_ratio" not in dl.models()[name].metrics.names for name in EXEMPT
    )


@pytest.mark.parametrize(("model", "trouble"), TROUBLES)
def test_every_arrival_has_one_outcome(model: str, trouble: str) -> None:
    case, run = CASES[model], run_case(model, trouble)
    offered, answered, unanswered = count_outcomes(run)
    assert offered == case.arrivals(run) > 0
    assert answered + case.failed(run) + unanswered == offered
    if trouble in ("late pause", "overload"):
        assert unanswered == 0
    else:
        assert answered < offered, "a fault without an end was lifted"


# Series that go on after the arrivals, because they show something that the arrivals only start.
LONGER_SERIES = {
    ("consensus.raft", "cluster"): "whether the servers agree within heal_time",
    ("replication.leaderless_quorum_kv", "replicas"): "whether the replicas converge within heal_time",
    ("replication.multi_leader_store", "sites"): "whether the sites converge within heal_time",
    ("transactions.saga", "progress"): "a saga's timers can fire days after it began",
    ("batch.dag", "series"): "these tasks are all there at once",
    ("links.rpc_ambiguity", "series"): "each call waits for the one before",
    ("transactions.engine", "series"): "each client's transaction waits for the one before",
}


@pytest.mark.parametrize("model", [model for model, case in CASES.items() if "late pause" in case.faults])
def test_series_end_with_the_arrivals(model: str) -> None:
    """The arrivals end after about 4 s, and the pause after 22 s."""
    case = CASES[model]
    series = [table.name for table in dl.models()[model].outputs if table.series]
    with warnings.catch_warnings(action="ignore"):
        faults = FAULTS["late pause"].format(node=case.node)
        run = dl.run(model, **case.settings, faults=faults, keep=series, seed=1)
    for name in series:
        assert (run.table(name)["time"].max(initial=0) > 5) == ((model, name) in LONGER_SERIES), name


@pytest.mark.parametrize(("model", "trouble"), TROUBLES)
def test_running_on_for_longer_changes_no_count(model: str, trouble: str) -> None:
    """A run is kept going by its own limit, or else by a fault that ends long after all others."""
    case = CASES[model]
    limits = {"heal_time", "drain_limit"} & set(dl.models()[model].fields.names)
    rows = [] if trouble == "overload" else [FAULTS[trouble].format(node=case.node)]
    if model in HEALED_BY_THEIR_LIMIT:
        longer: Settings = {"faults": "; ".join([*rows, "kind=slow, amount=1, node=0, at=1, lasts=500"])}
    elif limits:
        longer = dict.fromkeys(limits, 300)
    else:
        late = f"kind={case.faults[-1].split()[-1]}, node={case.node}, at=500, lasts=1"
        longer = {"faults": "; ".join([*rows, late])}
    assert count_outcomes(run_case(model, trouble, **longer)) == count_outcomes(run_case(model, trouble))
