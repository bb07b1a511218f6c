"""Rows of the kind `load` in a fault plan: every model with arrivals follows them or refuses them."""

import math
from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._inputs.call import resolve

pytestmark = pytest.mark.may_warn(
    "event: arrivals end at",
    "input: gives a single pulse",
    "overload",
    "setting: duration",
    "unreached",
    "unsettled",
    "warmup",
)
STATION, GRAPH, BED = "queueing.station", "services.graph", "lab.testbed"
FOLLOWERS, AUTOSCALER = "replication.leader_follower_store", "services.autoscaler"
Setting = dict[str, Any]
Arrivals = tuple[np.ndarray, np.ndarray]  # times, and the number of arrivals at each

# Five windows, in each of which 400 requests would arrive. Two rows overlap in the third.
FACTORS, UNCHANGED_COUNT = np.array([1, 3, 1.5, 0, 1]), 400
JOBS = 3000  # more than the windows take


def load(amount: float, at: float | str, lasts: float | str | None = None) -> dict[str, Any]:
    return dl.fault("load", amount=amount, at=at, lasts=lasts)


def plan_of_windows(window: float) -> Any:
    return dl.faults(load(3, window, 2 * window), load(0.5, 2 * window, window), load(0, 3 * window, window))


def sentences(result: Any, code: str) -> list[str]:
    return [warning.sentence for warning in result.warnings if warning.code == code]


# --- Counts of arrivals


class Case(NamedTuple):
    """How to see the arrivals of a model whose unchanged rate is 400 in a window."""

    setting: Setting
    table: str
    read: Callable[[np.ndarray], Arrivals]
    window: float = 4


def each(column: str, **equal: int) -> Callable[[np.ndarray], Arrivals]:
    """Read a table with a row for each arrival, among those that have these cells."""

    def read(rows: np.ndarray) -> Arrivals:
        for name, value in equal.items():
            rows = rows[rows[name] == value]
        return rows[column], np.ones(len(rows))

    return read


def rates(column: str = "offered") -> Callable[[np.ndarray], Arrivals]:
    """Read a series of rates, whose numerators count the arrivals of each interval."""
    return lambda rows: (rows["time"], rows[column]["num"])


def invocations(rows: np.ndarray) -> Arrivals:
    return each("time", type=0)(rows)


def first_writes(rows: np.ndarray) -> Arrivals:
    """A conversation without replies is one write."""
    return each("time", type=0, f=1)(rows)


def window_starts(rows: np.ndarray) -> Arrivals:
    return rows["time"], np.full(len(rows), JOBS / len(rows))


RATE, TIMED, COUNTED = {"arrival_rate": 100}, {"duration": 20}, {"arrival_rate": 100, "jobs": JOBS}
SECONDS = {"interval": 1}
CLIENTS = {"client_rate": 100, "heal_time": 0} | TIMED
CASES = {
    "batch.dag": Case(RATE | {"tasks": JOBS, "task_time": "1ms"}, "gantt", each("ready")),
    "caching.eviction": Case(RATE | {"request_count": JOBS}, "windows", window_starts),
    "caching.tier": Case({"read_rate": 60, "write_rate": 40} | TIMED, "history", invocations),
    "clocks.id_generator": Case(RATE | {"ids": JOBS}, "ids", each("time")),
    BED: Case(RATE | TIMED, "history", invocations),
    "messaging.event_store": Case({"command_rate": 100, "commands": JOBS} | SECONDS, "series", rates()),
    "messaging.idempotent_consumer": Case(RATE | {"commands": JOBS} | SECONDS, "series", rates()),
    "messaging.outbox_relay": Case({"event_rate": 100, "events": JOBS}, "changes", each("committed_at")),
    "messaging.partitioned_log": Case(RATE | TIMED, "records", each("sent")),
    "messaging.queue": Case(RATE | TIMED, "load", rates()),
    "messaging.schema_evolution": Case({"arrival_rate": 0.1, "versions": 2}, "events", each("time"), 4000),
    "messaging.stream_processor": Case({"event_rate": 100, "delay": 0} | TIMED | SECONDS, "series", rates()),
    "observability.log_pipeline": Case({"traffic": 100, "hosts": 1} | TIMED, "request_log", each("time")),
    "observability.trace_pipeline": Case(COUNTED | SECONDS, "series", rates()),
    "queueing.fanout_latency": Case(
        {"utilisation": 0.1, "service": "1ms", "fanout": 1, "replicas": 1, "jobs": JOBS},
        "calls",
        each("arrival"),
    ),
    "queueing.flow_control_pipeline": Case(COUNTED | {"service": "1ms"}, "events", each("arrival")),
    "queueing.network": Case(RATE | TIMED | {"method": "simulation", "load": "open"}, "series", rates()),
    STATION: Case(COUNTED, "jobs", each("arrival")),
    "replication.causal_store": Case(RATE | TIMED | {"replies": 0}, "history", first_writes),
    "replication.crdt_replica": Case({"write_rate": 50, "replicas": 2, "ops": JOBS}, "growth", each("time")),
    "consensus.paxos": Case(CLIENTS | {"protocol": "multi"}, "history", invocations),
    "consensus.raft": Case(CLIENTS, "history", invocations),
    "replication.leaderless_quorum_kv": Case(CLIENTS, "history", invocations),
    FOLLOWERS: Case({"write_rate": 100, "reads": 0} | TIMED, "history", invocations),
    AUTOSCALER: Case(RATE | TIMED | SECONDS | {"method": "events", "profile": "steady"}, "fleet", rates()),
    "services.container_pod": Case(COUNTED | SECONDS, "series", rates()),
    GRAPH: Case(COUNTED, "load", rates()),
    "services.load_balancer": Case(
        {"offered_load": 0.1, "servers": 10, "service": "10ms"} | TIMED, "load", rates()
    ),
    "services.rate_limiter": Case(RATE | TIMED, "decisions", each("time")),
    "sharding.partitioned_store": Case(RATE | TIMED, "events", each("start")),
    # These transactions take 25 s, so the intervals of the series end where the windows do.
    "transactions.atomic_commit": Case(RATE | {"transaction_count": 3100}, "series", rates("arrival_rate")),
    "transactions.saga": Case(RATE | {"sagas": JOBS}, "fates", each("started_at")),
}

# Models with a parameter for a rate of requests that take no change of load.
EXCEPTIONS = {
    "clocks.logical": "its events are steps of processes, not requests",
    "observability.metric_store": "a formula of the rate gives the series; there are no faults",
    "queueing.analytic": "closed forms; there are no faults",
    "queueing.quantile_pipeline": "a load generator with a fixed schedule",
    "replication.multi_leader_store": "its own clients keep their rate; a host can change it",
    "replication.multi_region": "its own clients keep their rate; a host can change it",
}
RATE_NAMES = {"arrival_rate", "client_rate", "command_rate", "event_rate", "read_rate", "write_rate"}


def count_in_windows(arrivals: Arrivals, window: float) -> np.ndarray:
    times, counts = arrivals
    return np.bincount((times // window).astype(int), counts, len(FACTORS))[: len(FACTORS)]


def assert_poisson(counts: np.ndarray, expected: np.ndarray) -> None:
    """Within four standard deviations. Two arrivals may be recorded just after their window has ended."""
    assert np.all(np.abs(counts - expected) <= 4 * np.sqrt(expected) + 2), (counts, expected)


@pytest.mark.parametrize("name", CASES)
def test_arrivals_in_each_window_are_the_rate_times_the_factor(name: str) -> None:
    case = CASES[name]
    run = dl.run(name, **case.setting, faults=plan_of_windows(case.window), keep=[case.table], seed=1)
    counts = count_in_windows(case.read(run.tables[case.table]), case.window)
    assert_poisson(counts, UNCHANGED_COUNT * FACTORS)
    assert not sentences(run, "unreached")


def test_every_other_model_refuses_a_change_and_those_with_a_rate_are_listed() -> None:
    with_rate = set()
    for model in dl.models():
        parameters = {field.name for field in model.fields}
        if model.name in CASES or not model.built_in:
            continue
        if parameters & RATE_NAMES:
            with_rate.add(model.name)
        if "faults" in parameters:
            with pytest.raises(
                ValueError, match="row 0 of table 'faults': this model cannot change its load"
            ):
                dl.run(model, faults=load(2, 1))
    assert with_rate == set(EXCEPTIONS)


def station_arrivals(faults: Any, **setting: Any) -> np.ndarray:
    run = dl.run(STATION, **(COUNTED | setting), service=0.001, faults=faults, keep=["jobs"], seed=1)
    return np.sort(run.tables["jobs"]["arrival"])


def test_arrivals_before_a_change_stay_and_later_ones_come_sooner_by_its_factor() -> None:
    unchanged, changed = station_arrivals(None), station_arrivals(load(4, 10))
    is_before = unchanged < 10
    assert np.array_equal(changed[is_before], unchanged[is_before])
    assert changed[~is_before] == pytest.approx(10 + (unchanged[~is_before] - 10) / 4, abs=1e-5)


@pytest.mark.parametrize(
    ("profile", "rate_at"),
    [
        ({"profile": "ramp", "peak_factor": 2, "period": 18}, lambda time: 1 + np.minimum(time / 18, 1)),
        (
            {"profile": "pulse", "peak_factor": 2, "period": 18, "burst_share": 2 / 3},
            lambda time: 1 + ((time > 6) & (time < 18)),
        ),
        (
            {"profile": "diurnal", "peak_factor": 2, "period": 7},
            lambda time: 1 + np.sin(2 * np.pi * time / 7),
        ),
    ],
    ids=["ramp", "pulse", "diurnal"],
)
def test_a_change_multiplies_a_profile_that_keeps_to_the_clock(profile: Setting, rate_at: Any) -> None:
    """Regular arrivals count the integral of the rate. The engine's day has straight pieces."""
    times = station_arrivals(plan_of_windows(4), interarrival=1, jobs=3 * JOBS, **profile)
    instants = (np.arange(20_000) + 0.5) / 1000
    expected = FACTORS * (100 * rate_at(instants) / 1000).reshape(len(FACTORS), -1).sum(axis=1)
    assert count_in_windows((times, np.ones(len(times))), 4) == pytest.approx(expected, rel=0.005, abs=1)


def test_recorded_arrivals_are_replayed_faster() -> None:
    recorded = dl.arrivals(np.cumsum(np.tile([0.001, 0.019], 50)))
    gaps = np.diff(station_arrivals(load(2, 0), **recorded))
    assert np.unique(gaps.round(6)) == pytest.approx([0.0005, 0.0095])


def test_a_load_of_zero_to_the_end_stops_a_profile_too() -> None:
    setting = {"arrival_rate": 100, "duration": 20, "profile": "diurnal", "period": 1}
    run = dl.run("services.rate_limiter", **setting, faults=load(0, 5), keep=["decisions"], seed=1)
    assert 4.5 < run.tables["decisions"]["time"].max() <= 5


# --- Backlogs, by hand


def test_a_fluid_backlog_grows_by_the_excess_and_drains_by_the_spare_capacity() -> None:
    """Two replicas serve 200/s. For ten minutes 500/s arrive, so 180,000 wait, and then 100/s are spare."""
    fleet = {"autoscaler": "none", "replicas": 2, "workers": 1, "service": "10ms", "profile": "steady"}
    surge = load(5, "5min", "10min")
    run = dl.run(
        AUTOSCALER, **fleet, arrival_rate=100, duration="1h", interval=60, faults=surge, keep=["fleet"]
    )
    backlog, minutes = run.tables["fleet"]["backlog"], np.arange(1, 61)
    by_hand = np.interp(minutes, [5, 15, 45], [0, 180_000, 0])
    assert backlog == pytest.approx(by_hand, abs=2)


def test_the_last_job_of_a_surge_waits_for_the_excess_work() -> None:
    """For 10 s, 2.5 s of work arrive each second. So the queue holds 15 s of work, which drains at 0.5."""
    regular = {"arrival_rate": 50, "interarrival": 1, "service": "10ms", "jobs": 6000}
    jobs = dl.run(STATION, **regular, faults=load(5, 20, 10), keep=["jobs"]).tables["jobs"]
    by_hand = np.interp(jobs["arrival"], [20, 30, 60], [0, 15, 0])
    assert jobs["start"] - jobs["arrival"] == pytest.approx(by_hand, abs=0.02)


# --- With other faults, and in systems


def test_a_change_of_load_leaves_the_random_faults_of_other_rows_alone() -> None:
    crashes = dl.fault("crash", node="random", every=2, lasts="exponential(0.5s)")
    alone = dl.run("messaging.queue", faults=crashes, seed=1)._fault_spans()
    both = dl.run("messaging.queue", faults=dl.faults(load(1.2, 5, 10), crashes), seed=1)._fault_spans()
    assert len(alone) > 5
    assert sorted(span[:3] for span in both) == sorted([("load", 5, 15), *(span[:3] for span in alone)])


def test_a_repair_does_not_end_a_change_of_load() -> None:
    repaired = dl.faults(load(2, 5), dl.fault("repair", node=0, at=6))
    assert np.array_equal(station_arrivals(repaired), station_arrivals(load(2, 5)))


@pytest.mark.parametrize("store", ["consensus.raft", "consensus.paxos", FOLLOWERS])
def test_a_store_on_the_test_bed_takes_many_times_its_load_and_a_crash(store: str) -> None:
    plan = dl.faults(load(20, 2, 2), dl.fault("crash", node=2, at=4.5))
    run = dl.run(BED, model=store, nodes=3, arrival_rate=50, warmup=1, duration=5, faults=plan, seed=1)
    assert run.offered == pytest.approx((2 * 50 + 2 * 1000) / 4, rel=0.09)
    assert run.success_ratio > 0.98 and not sentences(run, "unreached")


def test_the_load_of_a_component_is_that_of_its_graph() -> None:
    def system(store_faults: str) -> str:
        return f"name=web, calls=db; name=db, model={FOLLOWERS}({store_faults})"

    run = dl.run(GRAPH, topology=system(""), jobs=500, arrival_rate=20, faults=load(2, 0), seed=1)
    assert run.offered == pytest.approx(40, rel=0.2)
    with pytest.raises(ValueError, match="move the change of load from the faults of"):
        dl.run(GRAPH, topology=system("faults=(kind=load, amount=2, at=1)"))


def test_text_and_an_axis_say_the_same_as_python() -> None:
    setting = {"jobs": 2000, "seed": 1, "reps": 2}
    text = "kind=load, amount=1, at=5s, lasts=2s"
    axis = dl.sweep(STATION, faults=text, **{"faults.0.amount": [2, 5]}, **setting)
    plans = dl.sweep(STATION, faults=[load(2, 5, 2), load(5, 5, 2)], **setting)
    assert np.array_equal(axis["latency_mean"], plans["latency_mean"])
    assert axis["latency_mean"][1] > 2 * axis["latency_mean"][0]


# --- Warnings, closed forms and estimates


def test_a_run_of_jobs_warns_if_they_are_used_up_before_or_during_a_change() -> None:
    regular = {"arrival_rate": 50, "interarrival": 1, "service": "1ms", "jobs": 1000}
    for name in (STATION, GRAPH, "queueing.flow_control_pipeline"):
        (late,) = sentences(dl.run(name, **regular, faults=load(5, 20.5, 10)), "unreached")
        assert (
            "row 0 of faults comes too late: it begins at 20.5 s, but arrivals end at 20 s; raise jobs"
            in late
        )
        (short,) = sentences(dl.run(name, **regular, faults=load(5, 10, 10)), "event")
        assert "arrivals end at 12 s and cut row 0 of faults short" in short
        assert not dl.run(name, **regular, faults=load(5, 10, 1)).warnings


@pytest.mark.exact_rows  # a plain call fits its lengths to the faults
def test_a_change_after_the_duration_or_within_the_warm_up_warns() -> None:
    limiter = "services.rate_limiter"
    (late,) = sentences(dl.run(limiter, duration=10, faults=load(2, 11)), "unreached")
    assert late.endswith("arrivals end at 10 s; raise duration")
    assert sentences(dl.run(limiter, warmup=2, faults=load(2, 0.5, 1)), "warmup")
    assert not sentences(dl.run(limiter, warmup=2, faults=load(2, 0.5)), "warmup")  # its effect lasts
    assert not sentences(dl.run(limiter, warmup=2, faults=load(2, 0)), "warmup")


def test_a_warm_up_of_jobs_ends_sooner_under_a_higher_load() -> None:
    """The 500 jobs of the warm-up take 10 s, or 1 s at ten times the load."""
    setting = {"arrival_rate": 50, "service": "1ms", "jobs": 5000, "warmup_fraction": 0.1, "seed": 1}
    pause = dl.fault("pause", node=0, at=3, lasts=1)
    assert sentences(dl.run(STATION, **setting, faults=pause), "warmup")
    assert not sentences(dl.run(STATION, **setting, faults=dl.faults(load(10, 0), pause)), "warmup")


def test_overload_is_judged_at_the_load_with_which_the_run_ends() -> None:
    def overloads(rate: float, change: Any) -> list[str]:
        run = dl.run(
            STATION, arrival_rate=rate, service="exponential(10ms)", jobs=3000, faults=change, seed=1
        )
        assert not sentences(run, "unsettled")
        return sentences(run, "overload")

    (lasting,) = overloads(50, load(3, 10))
    assert "the run ends at 3 times the load: load 1.5 on 1 server" in lasting
    assert not overloads(50, load(3, 10, 5))
    assert not overloads(150, load(0.2, 10))
    assert not overloads(99, load(0.5, 10))
    assert overloads(150, load(0.2, 10, 5))


def test_no_model_has_a_closed_form_under_a_change() -> None:
    for name, case in CASES.items():
        run = dl.run(name, **case.setting, faults=load(1.1, case.window), seed=1)
        assert all(math.isnan(value) for value in run.theory.values()), name


def test_the_estimate_of_steps_follows_the_number_of_arrivals() -> None:
    """Five times the load for half of the time makes three times the requests."""

    def steps(name: str, **setting: Any) -> float:
        planned = resolve(dl.Model(name), setting)
        return float(_core.steps(name, planned.rows.reshape(-1), planned.pool)[0])

    limiter, surge = "services.rate_limiter", load(5, 5, 5)
    assert steps(limiter, duration=10, faults=surge) == pytest.approx(
        3 * steps(limiter, duration=10), rel=0.01
    )
    assert steps(GRAPH, faults=surge) == steps(GRAPH, faults=load(1, 5, 5))


# --- Refusals


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"at": 1}, "load needs an amount"),
        ({"at": 1, "amount": -1}, "must be 0 or within"),
        ({"at": 1, "amount": 2, "node": 0}, "takes no node"),
        ({"every": 10, "amount": 2, "lasts": 1}, "needs a fixed time and length"),
        ({"at": 1, "amount": 2, "lasts": "exponential(1s)"}, "needs a fixed time and length"),
    ],
)
def test_a_wrong_row_is_refused(arguments: Setting, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        dl.fault("load", **arguments)


@pytest.mark.parametrize(
    ("name", "setting", "message"),
    [
        (STATION, {"load": "closed"}, "the load can change only if load is open, partly_open or pooled"),
        (BED, {"clients": 4}, "the load can change only if"),
        ("consensus.raft", {}, "the load can change only if .*client_rate"),
        (STATION, {"faults": load(0, 5)}, "a load of 0 must end"),
        (STATION, {"faults": load(1e6, 5, 1)}, "takes arrival_rate to 8e\\+07/s"),
        (STATION, {"faults": dl.faults(*[load(1.01, 1)] * 101)}, "101 rows of the kind load; at most 100"),
        (FOLLOWERS, {"faults": load(900, 0), "duration": 100}, "faults raise the mean load 900 times"),
        ("transactions.saga", {"faults": load(1e-6, 1)}, "must be at most"),
    ],
)
def test_a_change_that_a_setting_cannot_follow_is_refused(name: str, setting: Setting, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        dl.run(name, **({"faults": load(2, 1)} | setting))
