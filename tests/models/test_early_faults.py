"""A fault within the warm-up warns, because metrics miss its effects. One that sets the scene does not."""

import re
import warnings

import pytest

import distlab as dl
from distlab import _core
from distlab._base.checks import notices_of

RAFT, STORE, TIER = "consensus.raft", "replication.leader_follower_store", "caching.tier"
QUEUE, BALANCER, GRAPH = "messaging.queue", "services.load_balancer", "services.graph"
REGIONS, NETWORK = "replication.multi_region", "queueing.network"
BEHIND = {"pattern": "write_behind", "write_rate": 100}


def run_at(model, time, fault, setting):
    """Three runs with the fault, a parameter or a row, at this time; and their warnings of it."""
    given = {"faults": f"{fault}, at={time}"} if "=" in fault else {fault: time}
    has_share = "warmup_fraction" in dl.Model(model).fields
    length = {"warmup_fraction": 0.5} if has_share else {"warmup": 3, "duration": 8}
    return run_with(model, length | setting | given)


def run_with(model, setting, words="too early", reps=3):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        runs = dl.sweep(model, **setting, reps=reps, seed=1)
    said = [notice.sentence for one in caught for notice in notices_of(one.message)]
    return runs, [sentence for sentence in said if words in sentence]


# model, fault, setting, a metric that is too low if the fault comes early
EPISODES = [
    (RAFT, "kind=crash, target=each, lasts=0.5", {}, "unavailability"),
    (RAFT, "kind=partition, members=leader|follower", {"nodes": 5}, "unavailability"),
    (RAFT, "leader_crash", {}, "unavailability"),
    ("consensus.paxos", "kind=pause, target=each, lasts=0.3", {"protocol": "multi"}, "latency_max"),
    ("consensus.coordination_service", "kind=crash, node=leader", {"warmup": 5, "duration": 15}, "elections"),
    (
        STORE,
        "kind=crash, node=0",
        {"followers": 2, "failover_timeout": 0.5, "heartbeat_interval": 0.1},
        "unavailability",
    ),
    (STORE, "stall_start", {"replay_lock": 1}, "lag_max"),
    ("replication.causal_store", "kind=isolate, node=0, lasts=0.5", {}, "visibility_max"),
    ("replication.leaderless_quorum_kv", "kind=pause, target=each, lasts=0.2", {}, "latency_max"),
    ("replication.multi_leader_store", "partition_start", {"partition": 0.5}, "lag_max"),
    (
        "links.failure_detector",
        "kind=pause, node=0, lasts=1",
        {"heartbeat_interval": 0.1, "timeout": 0.3},
        "mistake_rate",
    ),
    (
        "links.gossip_membership",
        "kind=pause, node=0, lasts=1",
        {"probe_interval": 0.2, "probe_timeout": 0.05},
        "false_suspicions",
    ),
    (TIER, "kind=crash, node=1", BEHIND, "lost"),
    (TIER, "purge_at", {}, "peak_origin_rate"),
    ("messaging.queue", "broker_crash_at", {}, "crash_count"),
    ("messaging.queue", "kind=crash, node=1", {}, "crash_count"),
    (
        "services.load_balancer",
        "kind=crash, node=0",
        {"health_check": "shallow", "health_interval": 0.3, "health_timeout": 0.1},
        "unavailability",
    ),
    ("queueing.network", "kind=pause, node=0, lasts=1", {"method": "simulation"}, "latency_max"),
    (NETWORK, "pause_start", {"method": "simulation", "pause": 1}, "latency_max"),
    (QUEUE, "dependency_fails_at", {"dependency_outage": 1}, "latency_max"),
    (QUEUE, "stuck_at", {"stuck_time": 1.5}, "latency_max"),
    (QUEUE, "redrive_at", {"max_deliveries": 1, "error_probability": 0.2}, "backlog_max"),
    (BALANCER, "dependency_fails_at", {"dependency_outage": 1}, "unavailability"),
    (BALANCER, "added_at", {"added_servers": 2, "startup_time": 1}, "unavailability"),
    (BALANCER, "rollout_at", {"startup_time": 0.2, "warmup": 30, "duration": 40}, "unavailability"),
    (REGIONS, "outage_start", {"outage": 1}, "downtime"),
    (TIER, "change_at", {"change": 1, "shards": 2}, "peak_origin_rate"),
    (
        "sharding.partitioned_store",
        "change_at",
        {
            "change": 1,
            "shards": 4,
            "warmup": 15,
            "duration": 20,
            "arrival_rate": 2000,
            "migration_share": 0.8,
        },
        "latency_max",
    ),
    (
        "clocks.physical",
        "leap_time",
        {"leap": "step", "warmup": 100, "duration": 200, "sample_interval": 0.1},
        "offset_max",
    ),
    (RAFT, "kind=crash, node=leader, rate=0.01, lasts=0.3", {}, "unavailability"),
]
PAUSE = "kind=pause, node=0, lasts=1"
# The same for warm-ups that are a number of jobs, here of 10 to 13 s.
EPISODES_AMONG_JOBS = [
    (GRAPH, PAUSE, {"jobs": 2000}, "latency_max"),
    (GRAPH, PAUSE, {"jobs": 200, "load": "closed"}, "latency_max"),
    (GRAPH, "crowd_time", {"jobs": 2400, "crowd": 400}, "latency_max"),
    ("queueing.station", PAUSE, {"jobs": 2000}, "latency_max"),
    ("queueing.station", PAUSE, {"jobs": 1000, "warmup_fraction": 0, "warmup_jobs": 1000}, "latency_max"),
    (
        "queueing.station",
        PAUSE,
        {"jobs": 1000, "arrival_rate": 20, "profile": "ramp", "period": 1},
        "latency_max",
    ),
    ("queueing.flow_control_pipeline", PAUSE, {"jobs": 2000}, "latency_max"),
    (
        "queueing.fanout_latency",
        PAUSE,
        {"jobs": 1000, "fanout": 2, "replicas": 1, "utilisation": 0.5, "service": "10ms"},
        "latency_max",
    ),
    (
        "caching.eviction",
        "kind=crash, node=0, lasts=1",
        {"request_count": 20000, "arrival_rate": 1000},
        "miss_ratio",
    ),
]


@pytest.mark.parametrize(("model", "fault", "setting", "metric"), EPISODES)
def test_a_fault_that_the_metrics_miss_warns(model, fault, setting, metric):
    early, warned = run_at(model, 1, fault, setting)
    margin = 10 if fault == "leap_time" else 0.01  # a leap second ends at that time
    late, unwarned = run_at(model, setting.get("warmup", 3) + margin, fault, setting)
    assert early.mean(metric) < late.mean(metric)
    assert len(warned) == 1 and "it begins at 1 s, but measurement starts at warmup" in warned[0]
    assert not unwarned


@pytest.mark.parametrize(("model", "fault", "setting", "metric"), EPISODES_AMONG_JOBS)
def test_a_fault_among_the_jobs_of_the_warm_up_warns(model, fault, setting, metric):
    (early, warned), (late, unwarned) = (run_at(model, time, fault, setting) for time in (1, 16))
    assert early.mean(metric) < late.mean(metric)
    assert len(warned) == 1 and 10 <= float(re.search(r"starts at about (\S+) s", warned[0])[1]) <= 13
    assert warned[0].endswith("lower warmup_jobs" if "warmup_jobs" in setting else "lower warmup_fraction")
    assert not unwarned


def test_a_drawn_fault_that_never_ends_warns_if_it_often_comes_early():
    setting = {"duration": 8, **BEHIND, "faults": "kind=crash, node=1, rate=2"}
    (cut, warned), (whole, unwarned) = (run_with(TIER, setting | {"warmup": time}) for time in (3, 0.01))
    assert cut.mean("lost") == 0 < whole.mean("lost")
    assert len(warned) == 1 and "it strikes only once, after 0.5 s on average" in warned[0] and not unwarned


def test_faults_that_recur_are_a_steady_state_wherever_they_begin():
    plan, shares = "kind=crash, node=leader, rate=1, lasts=0.3", []
    for start in ("", ", at=1", ", at=3"):
        setting = {"warmup": 3, "duration": 43, "clients": 0, "faults": plan + start}
        runs, warned = run_with(RAFT, setting, reps=20)
        shares.append(float(runs.mean("leaderless")))
        assert not warned
    assert max(shares) < 1.15 * min(shares)


@pytest.mark.former_defaults
@pytest.mark.parametrize(
    ("model", "setting", "metric"),
    [
        ("consensus.paxos", {"protocol": "multi"}, "latency_max"),
        ("consensus.coordination_service", {"duration": 15}, "handoff_max"),
        (RAFT, {}, "unavailability"),
    ],
)
def test_a_numbered_node_that_leads_warns_if_its_failover_outlasts_the_warm_up(model, setting, metric):
    def run(warmup, time):
        given = {"duration": 8, **setting, "warmup": warmup, "faults": f"kind=crash, node=0, at={time}"}
        return run_with(model, given, "the leader failed", reps=8)

    (cut, warned), (whole, unwarned) = run(5, 4.98), run(5, 5.01)
    assert cut.mean(metric) < whole.mean(metric)
    assert len(warned) == 1 and "the leader failed at 4.98 s" in warned[0]
    assert not unwarned and not run(5, 1)[1]


# Parameters and tables with times that are not checked, and why.
NOT_FAULTS = {
    "arrival_times": "only their gaps matter",
    "requests": "they are the load",
    "changes": "they are measured whenever they come",
    "interventions": "they change a setting for the rest of the run",
}
MOMENT_NAME = re.compile(r"(_at|_start|_from|_begin)$")
MOMENT_DOC = re.compile(r"When |Time (at which|when|of (a single|the) )|Start |Moment ")


def is_moment(field):
    if field.type == "table":
        return field.name != "faults" and any(column.name == "time" for column in field.table.columns)
    return field.unit == "s" and bool(MOMENT_NAME.search(field.name) or MOMENT_DOC.match(field.doc))


@pytest.mark.parametrize("name", _core.models())
def test_each_time_of_a_model_with_a_warm_up_is_checked(name):
    fields = dl.Model(name).fields
    has_warmup = any(field.name.startswith("warmup") for field in fields)
    moments = {field.name for field in fields if has_warmup and is_moment(field)} - NOT_FAULTS.keys()
    shown = {fault for model, fault, *_ in EPISODES + EPISODES_AMONG_JOBS if model == name}
    assert moments <= shown, "add them to the model's fault_times, and a case to EPISODES"
    if "warmup_fraction" in fields:
        assert shown, "give the model's descriptor `measured`, and add a case to EPISODES_AMONG_JOBS"


@pytest.mark.parametrize(
    ("model", "time", "fault", "setting"),
    [
        (TIER, 0, "kind=crash, node=1", {}),
        (TIER, 0, "kind=crash, node=1, lasts=8", {}),
        (TIER, 1, "kind=slow, node=0, amount=2", {}),
        (STORE, 1, "kind=isolate, node=2", {"followers": 2}),
        (STORE, 1, "kind=crash, node=0", {"failover": "none"}),
        (STORE, 1, "stall_start", {}),
        (RAFT, 1, "kind=crash, node=follower", {}),
        (RAFT, 1, "kind=crash, node=leader, rate=1, lasts=0.1", {}),
        (RAFT, 1, "kind=crash, node=leader, by_hand=true", {}),
        (RAFT, 0, "kind=clock_jump, node=0, amount=1", {}),
        ("replication.multi_leader_store", 0, "partition_start", {"partition": "1h"}),
        ("services.load_balancer", 1, "kind=crash, node=0", {}),
        ("consensus.paxos", 0, "kind=crash, node=0, lasts=0.1", {}),  # a single decree
        (QUEUE, 0, "dependency_fails_at", {"dependency_outage": 3}),  # it prepares a backlog
        (QUEUE, 1, "dependency_fails_at", {}),
        (BALANCER, 0, "dependency_fails_at", {"dependency_outage": "1h", "health_check": "deep"}),
        (BALANCER, 1, "added_at", {"added_servers": 2}),
        (REGIONS, 1, "outage_start", {"outage": "1h"}),
        (NETWORK, 1, "pause_start", {"method": "simulation", "pause": 0.1, "pause_interval": 1}),
        (GRAPH, 1, "kind=crash, node=0", {"jobs": 2000, "replicas": 2}),
        (GRAPH, 11, "kind=pause, node=0, lasts=4", {"jobs": 2000}),
    ],
)
@pytest.mark.exact_rows  # some rows give the time of a fault that is off
def test_a_fault_that_begins_no_single_episode_does_not_warn(model, time, fault, setting):
    assert not run_at(model, time, fault, setting)[1]


def test_the_warning_names_the_row():
    plan = "kind=clock_drift, node=0, amount=2, at=0; kind=clock_jump, node=1, amount=1, at=30"
    with pytest.warns(dl.DistlabWarning, match="row 1 of faults comes too early.* warmup = 100 s"):
        dl.run("clocks.physical", faults=plan, duration=200, seed=1)


def test_one_warning_counts_all_early_rows():
    plan = "; ".join(f"kind=pause, node=0, at={time}, lasts=0.1" for time in (4, 1, 1.5, 2))
    (warned,) = run_with(TIER, {"warmup": 3, "duration": 5, "faults": plan})[1]
    assert warned.startswith("row 1 of faults comes too early, like 2 more: it begins at 1 s")


STATION = "queueing.station"
JOBS = {"jobs": 4000, "arrival_rate": 40, "warmup_fraction": 0.25}  # a warm-up of 25 s at the usual load


@pytest.mark.parametrize(
    ("model", "setting", "words"),
    [
        (GRAPH, JOBS | {"crowd": 4000}, "the crowd comes too early"),
        (GRAPH, JOBS | {"crowd": 800, "crowd_time": 15}, "the crowd comes too early"),
        (STATION, JOBS | {"profile": "pulse", "period": 10}, "the pulse that ends"),
        (STATION, JOBS | {"profile": "pulse", "period": 40, "burst_share": 0.75}, "the pulse that ends"),
        (STATION, JOBS | {"profile": "ramp", "period": 5}, "the ramp that ends"),
        (STATION, JOBS | {"faults": "kind=load, amount=2, at=10, lasts=30"}, "row 0 of faults"),
        (STATION, JOBS | {"faults": "kind=load, amount=2, at=10"}, "row 0 of faults"),
    ],
)
def test_a_change_of_load_that_is_partly_in_the_warm_up_warns(model, setting, words):
    assert len(run_with(model, setting, words)[1]) == 1
    assert not run_with(model, setting | {"warmup_fraction": 0}, words)[1]


@pytest.mark.parametrize(
    ("model", "setting"),
    [
        (GRAPH, {"crowd": 800, "crowd_time": 30}),
        (GRAPH, {"crowd": 800, "crowd_time": 25}),
        (STATION, {"profile": "pulse", "period": 40}),
        (STATION, {"profile": "ramp", "period": 60}),
        (STATION, {"faults": "kind=load, amount=2, at=0"}),
    ],
)
def test_a_change_of_load_that_is_measured_does_not_warn(model, setting):
    assert not run_with(model, JOBS | setting, "measurement starts")[1]
    assert not run_with(model, JOBS | setting)[1]
