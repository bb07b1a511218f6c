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


class Case(NamedTuple):
    """A short run without a warm-up, whose arrivals last about 4 s."""

    settings: Settings
    overload: Settings
    arrivals: Count
    table: str | None = None  # that `arrivals` reads
    failed: Count | None = None  # from other metrics; None: the model has no count of its failures
    node: str = "each"  # that the faults strike
    kinds: tuple[str, ...] = ("crash", "pause")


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


def count_invocations(run: dl.Run) -> float:
    """Return the operations in a history that began before the end of the arrivals."""
    events = run.tables["history"]
    return np.sum((events["type"] == events["type"][0]) & (events["time"] < run.params["duration"]))


def store(settings: Settings, overload: Settings) -> Case:
    return Case({"duration": 4, "warmup": 0} | settings, overload, count_invocations, "history")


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
    ),
    "queueing.flow_control_pipeline": Case(JOBS, SLOW, given("jobs"), failed=shares("loss"), node="1"),
    "services.graph": Case(
        JOBS | {"workers": 1},
        SLOW,
        given("jobs"),
        failed=shares("shed_ratio", "timeout_ratio", "error_ratio"),
    ),
    "services.load_balancer": Case(TIMED | {"servers": 2}, SLOW, summed("load"), "load"),
    "services.autoscaler": Case(
        {"duration": 4, "arrival_rate": 50, "profile": "steady", "method": "events", "replicas": 1}
        | {"service": "5ms", "workers": 1, "max_replicas": 2},
        SLOW,
        summed("fleet"),
        "fleet",
        shares("rejected"),
    ),
    "services.container_pod": Case(
        {"jobs": 200, "arrival_rate": 50}, {"app_cpu": "500ms"}, given("jobs"), kinds=("crash",)
    ),
    "caching.tier": Case(
        {"duration": 4, "warmup": 0, "read_rate": 50, "write_rate": 5},
        {"workers": 1, "write_time": "1s"},
        count_invocations,
        "history",
        node="origin",
    ),
    "sharding.partitioned_store": Case(
        TIMED | {"keys": 1000, "shards": 2},
        {"node_rate": 5},
        lambda run: len(run.tables["events"]),
        "events",
    ),
    "batch.dag": Case(
        {"jobs": 1, "tasks": 200, "workers": 2, "task_time": "40ms"},
        {"arrival_rate": 500},
        given("tasks"),
        failed=lambda run: run.dead_letters,
    ),
    "consensus.raft": store(PACED, FAR),
    "consensus.paxos": store(PACED | {"protocol": "multi"}, FAR),
    "consensus.coordination_service": store({"recipe": "cas"}, {"delay": "20ms"}),
    "replication.leaderless_quorum_kv": store(PACED, FAR),
    "replication.leader_follower_store": store({"write_rate": 20, "read_rate": 20}, FAR),
    "replication.multi_leader_store": store({"write_rate": 20, "read_rate": 20}, FAR),
    "replication.multi_region": store({"clients": 30, "client_pace": 10}, {"rtt_scale": 5}),
    "replication.causal_store": store({"arrival_rate": 10}, FAR),
    "lab.testbed": Case(TIMED, {"arrival_rate": 2000, "fsync": "2s"}, summed("series"), "series"),
    "links.rpc_ambiguity": Case(
        {"calls": 200, "think_time": "20ms"},
        SLOW,
        given("calls"),
        failed=shares("error_ratio", "timeout_ratio"),
    ),
    "messaging.queue": Case(TIMED | {"consumers": 1, "service": "5ms"}, SLOW, summed("load"), "load"),
    "messaging.partitioned_log": Case(
        {"duration": 4, "arrival_rate": 50}, {"consumers": 1} | SLOW, lambda run: run.records_sent
    ),
    "messaging.event_store": Case({"commands": 200, "command_rate": 50}, SLOW, given("commands")),
    "transactions.atomic_commit": Case(
        {"transaction_count": 200, "arrival_rate": 50}, {"fsync": "200ms"}, given("transaction_count")
    ),
    "transactions.engine": Case(
        {"transaction_count": 200, "service": "20ms"}, SLOW, given("transaction_count")
    ),
    "transactions.saga": Case(
        {"sagas": 200, "arrival_rate": 50, "step_time": "5ms"},
        {"workers": 1, "step_time": "200ms"},
        given("sagas"),
    ),
}

# Models with a success_ratio or an arrival_rate that have no requests to follow, or no share of successes.
EXEMPT = {
    "queueing.analytic": "a formula",
    "queueing.quantile_pipeline": "see test_late_faults.py",
    "services.overload_fluid": "a fixed point",
    "services.rate_limiter": "it decides each request when it arrives",
    "caching.eviction": "a lookup takes no time",
    "clocks.id_generator": "the time of an identifier is computed when it is asked for",
    "observability.metric_store": "it counts samples",
    "observability.trace_pipeline": "its requests are those of services.graph",
    "messaging.idempotent_consumer": "it counts effects",
    "messaging.schema_evolution": "it counts failures to decode",
}

FAULTS = {
    "crash": "kind=crash, node={node}, at=2",
    "pause": "kind=pause, node={node}, at=2",
    "late pause": "kind=pause, node={node}, at=2, lasts=20",
}
TROUBLES = [
    (model, trouble)
    for model, case in CASES.items()
    for trouble in [*FAULTS, "overload"]
    if trouble == "overload" or trouble.split()[-1] in case.kinds
]


def run_case(model: str, trouble: str, **more: Any) -> dl.Run:
    case = CASES[model]
    cause = case.overload if trouble == "overload" else {"faults": FAULTS[trouble].format(node=case.node)}
    with warnings.catch_warnings(action="ignore"):
        return dl.run(model, **case.settings | cause | more, keep=case.table or (), seed=1)


def count_outcomes(run: dl.Run) -> tuple[float, float, float]:
    """Return the numbers of offered, answered and unanswered requests."""
    answered, offered = get_ratio(run, "success_ratio")
    return (
        offered,
        answered,
        get_ratio(run, "unanswered")[0] if "unanswered" in run.model.metrics.names else 0,
    )


def test_no_model_with_requests_is_missing() -> None:
    with_requests = {
        model.name
        for model in dl.models()
        if "success_ratio" in model.metrics.names or "arrival_rate" in model.fields.names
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
    if case.failed is not None:
        assert answered + case.failed(run) + unanswered == offered
    assert answered + unanswered <= offered
    if trouble in ("late pause", "overload"):
        assert unanswered == 0
    else:
        assert answered < offered, "a fault without an end was lifted"


@pytest.mark.parametrize(("model", "trouble"), TROUBLES)
def test_running_on_for_longer_changes_no_count(model: str, trouble: str) -> None:
    """A run is kept going by its own limit, or else by a fault that comes long after all others."""
    limits = {"heal_time", "drain_limit"} & set(dl.models()[model].fields.names)
    if limits:
        longer: Settings = dict.fromkeys(limits, 300)
    else:
        case = CASES[model]
        rows = [] if trouble == "overload" else [FAULTS[trouble].format(node=case.node)]
        late = f"kind={case.kinds[-1]}, node={case.node}, at=500, lasts=1"
        longer = {"faults": "; ".join([*rows, late])}
    assert count_outcomes(run_case(model, trouble, **longer)) == count_outcomes(run_case(model, trouble))
