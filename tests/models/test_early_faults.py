"""A default warm-up ends before the first fault. A chosen one that hides a whole fault warns."""

import re
import warnings

import pytest

import distlab as dl
from caught_notices import notices_of
from distlab import _core
from distlab._inputs.call import resolve

RAFT, STORE, TIER = "consensus.raft", "replication.leader_follower_store", "caching.tier"
QUEUE, BALANCER, GRAPH = "messaging.queue", "services.load_balancer", "services.graph"
REGIONS, NETWORK = "replication.multi_region", "queueing.network"
BEHIND = {"pattern": "write_behind", "write_rate": 100}


def with_fault(model, time, fault, setting):
    """The settings with the fault, a parameter or a row, at this time, and with a long warm-up."""
    given = {"faults": f"{fault}, at={time}"} if "=" in fault else {fault: time}
    has_share = "warmup_fraction" in dl.Model(model).fields
    length = {"warmup_fraction": 0.5} if has_share else {"warmup": 3, "duration": 8}
    return length | setting | given


def run_at(model, time, fault, setting):
    """Three runs with those settings, and their warnings of the fault."""
    return run_with(model, with_fault(model, time, fault, setting))


def without_warm_up(setting):
    return {name: value for name, value in setting.items() if not name.startswith("warmup")}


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
    (REGIONS, "outage_start", {"outage": 1}, "latency_mean"),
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


@pytest.mark.parametrize(("model", "fault", "setting", "metric"), EPISODES + EPISODES_AMONG_JOBS)
def test_a_default_warm_up_measures_a_fault_that_a_longer_one_misses(model, fault, setting, metric):
    chosen = with_fault(model, 1, fault, setting)
    plain = without_warm_up(chosen)
    measured, warned = run_with(model, plain)
    name = "warmup_fraction" if "warmup_fraction" in chosen else "warmup"
    warm_ups = [measured.params[name] or 0, chosen[name] or 0.5]
    both, _ = run_with(model, plain | {name: warm_ups})
    assert not warned
    assert both.mean(metric)[1] < both.mean(metric)[0] == pytest.approx(measured.mean(metric))


@pytest.mark.parametrize(
    ("model", "fault", "setting"),
    [
        (RAFT, "kind=crash, target=each, lasts=0.5", {}),
        (TIER, "purge_at", {}),
        (QUEUE, "stuck_at", {"stuck_time": 1.5}),
        (GRAPH, PAUSE, {"jobs": 2000}),
        ("queueing.station", PAUSE, {"jobs": 1000, "warmup_fraction": 0, "warmup_jobs": 1000}),
    ],
)
def test_a_chosen_warm_up_that_hides_a_whole_fault_is_kept_and_warns(model, fault, setting):
    chosen = with_fault(model, 1, fault, setting)
    runs, warned = run_with(model, chosen)
    assert len(warned) == 1
    assert "comes too early: it begins at 1 s, and is over when the warm-up ends" in warned[0]
    assert all(runs.params[name] == chosen[name] for name in chosen if name.startswith("warmup"))


def test_only_the_points_whose_warm_up_hides_the_fault_warn():
    runs, _ = run_with(TIER, {"purge_at": [1, 4], "warmup": 3, "duration": 5}, reps=1)
    assert [(notice.code, notice.points) for notice in runs.warnings] == [("warmup", (0,))]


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
@pytest.mark.former_defaults
def test_a_fault_that_begins_no_single_episode_does_not_warn(model, time, fault, setting):
    assert not run_at(model, time, fault, setting)[1]


def test_the_warning_names_the_row():
    plan = "kind=clock_drift, node=0, amount=2, at=0; kind=clock_jump, node=1, amount=1, at=30, lasts=5"
    with pytest.warns(dl.DistlabWarning, match="row 1 of faults comes too early.* ends at 100 s"):
        dl.run("clocks.physical", faults=plan, duration=200, warmup=100, seed=1)


def test_the_default_warm_up_ends_with_the_earliest_row():
    plan = "; ".join(f"kind=pause, node=0, at={time}, lasts=0.1" for time in (4, 1, 1.5, 2))
    assert resolve(BALANCER, {"faults": plan}).rows["warmup"] == 1


STATION = "queueing.station"
JOBS = {"jobs": 4000, "arrival_rate": 40, "warmup_fraction": 0.25}  # a warm-up of 25 s at the usual load


@pytest.mark.parametrize(
    ("model", "setting", "begin"),
    [
        (GRAPH, {"crowd": 4000}, 0),
        (GRAPH, {"crowd": 800, "crowd_time": 15}, 15),
        (STATION, {"profile": "pulse", "period": 10, "burst_share": 0.2}, 8),
        (STATION, {"profile": "pulse", "period": 40, "burst_share": 0.75}, 10),
        (STATION, {"profile": "ramp", "period": 5}, 0),
        (STATION, {"faults": "kind=load, amount=2, at=10, lasts=30"}, 10),
        (STATION, {"faults": "kind=load, amount=2, at=10"}, 10),
    ],
)
def test_the_default_warm_up_ends_before_a_change_of_load(model, setting, begin):
    row = resolve(model, {"arrival_rate": 40, **setting}).rows
    assert row["warmup_fraction"] * row["jobs"] <= 40 * begin


@pytest.mark.parametrize("crowd", [{"crowd": 4000}, {"crowd": 800, "crowd_time": 15}, {"crowd": 10}])
def test_a_crowd_in_a_chosen_warm_up_warns(crowd):
    assert len(run_with(GRAPH, JOBS | crowd, "the crowd comes too early")[1]) == 1
    assert not run_with(GRAPH, JOBS | crowd | {"warmup_fraction": 0}, "the crowd comes too early")[1]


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
    assert not run_with(model, JOBS | setting)[1]
