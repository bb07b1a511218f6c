"""services.graph against closed forms, against queueing.station, and in the state that retries keep alive."""

import numpy as np
import pytest

import distlab as dl

STORM = {
    "workers": 10,
    "queue": 500,
    "timeout": "100ms",
    "max_attempts": 3,
    "backoff": "50ms",
    "arrival_rate": [700],
    "profile": "pulse",
    "period": 30,
    "burst_share": 0.1,
    "peak_factor": 4,
    "jobs": 130_000,
    "warmup_fraction": 0.66,
    "reps": 4,
}
SHOP = "name=web, calls=auth|db, workers=10, service=10ms; name=auth, workers=1000, service=100ms; name=db"


def inside(sweep: dl.Sweep, column: str, want: float) -> None:
    low, high = np.ravel(sweep.ci(column, 0.9999))
    assert low <= want <= high < np.inf, (column, low, want, high)


def test_one_service_without_failures_is_the_station() -> None:
    one = dl.run("services.graph", arrival_rate=360, workers=4, queue=None, timeout=None, jobs=50_000)
    station = dl.run("queueing.station", arrival_rate=360, servers=4, jobs=50_000)
    for column in ("latency_mean", "latency_p99"):
        assert one[column] == station[column]


def test_timeouts_with_a_fixed_chance_amplify_and_waste_as_they_must() -> None:
    p, fast, slow = 0.3, 0.005, 0.5
    s = dl.sweep(
        "services.graph",
        arrival_rate=[100],
        workers=100_000,
        queue=None,
        service="bimodal(fast=5ms, slow=500ms, p=0.3)",
        timeout="100ms",
        max_attempts=3,
        backoff="50ms",
        jitter="none",
        jobs=20_000,
        reps=20,
    )
    tries, good = 1 + p + p * p, 1 - p**3
    inside(s, "attempts_per_request", tries)
    inside(s, "success_ratio", good)
    inside(s, "wasted_work", 1 - good * fast / (tries * ((1 - p) * fast + p * slow)))


def test_a_sweep_keeps_the_load_over_time() -> None:
    s = dl.sweep("services.graph", arrival_rate=[60, 90], jobs=300, reps=2, keep="load")
    assert s.series["load"]["in_system"].shape == (2, 2, 200)
    assert np.nanmax(s.series["load"]["in_system"]) >= 1


@pytest.mark.may_warn("overload")
def test_workers_that_wait_for_a_slow_service_are_busy() -> None:
    r = dl.run("services.graph", topology=SHOP, arrival_rate=500, queue=None, timeout=None, jobs=20_000)
    assert r["goodput"] == pytest.approx(10 / 0.12, rel=0.01)  # 10 ms, then 100 ms, then 10 ms in the mean


@pytest.mark.parametrize(
    "how",
    [
        {"retry_budget": "throttle"},
        {"retry_budget": "concurrency"},
        {"retry_budget": "rate"},
        {"breaker": "calls", "breaker_wait": 5},
        {"breaker": "time", "breaker_wait": 5},
    ],
)
def test_a_retry_storm_outlives_its_cause_unless_something_limits_it(how: dict[str, object]) -> None:
    assert dl.sweep("services.graph", **STORM).mean("goodput").item() < 1
    assert dl.sweep("services.graph", **STORM, **how).mean("goodput").item() > 680


def test_a_crash_refuses_calls_and_its_end_brings_them_back() -> None:
    plan = "kind=crash, node=1, time=5s, duration=5s"
    r = dl.run(
        "services.graph", topology="name=web, calls=db; name=db", faults=plan, max_attempts=1, queue=None,
        service="1ms", arrival_rate=200, jobs=3000, warmup_fraction=0, keep=["load", "services"],
    )  # fmt: skip
    good = {int(row["time"]): row["goodput"]["num"] for row in r.series["load"]}
    assert all(good[t] == 0 for t in range(5, 10))
    assert all(good[t] > 150 for t in (*range(5), *range(10, 14)))
    web, db = r.tables["services"]["rejected"]
    assert web["num"] == 0 and 0.2 < db["num"] / db["den"] < 0.5


@pytest.mark.parametrize(
    ("how", "text"),
    [
        ({"topology": "name=a, calls=b; name=b, calls=a"}, "calls of service 0 .a. lead back to it"),
        ({"topology": "name=a, calls=crat; name=cart"}, "called 'crat'; did you mean 'cart'"),
        ({"topology": [{"name": "a", "calls": ["b"]}]}, "no row of table 'topology' is called 'b'"),
        ({"faults": "kind=clock_jump, amount=1, node=0, time=1"}, "clock_jump"),
        ({"faults": "kind=crash, node=1, time=1"}, "node = 1, but nodes are 0 .. 0"),
        ({"faults": "kind=gray, node=0, time=1, amount=1, message=1"}, "leave peer and message blank"),
        ({"topology": "calls=b; name=b, autoscaler=target, max_replicas=20000"}, "row 1 of table 'topology'"),
        (
            {
                "faults": "kind=crash, node=0, time=1",
                "topology": "calls=b; name=b",
                "replicas": 9000,
                "fault_scope": "replica",
            },
            "18000 nodes",
        ),
        ({"autoscaler": "target", "max_replicas": 20_000}, "limit for one service"),
        ({"crowd": 11, "jobs": 10}, "includes the crowd"),
    ],
)
@pytest.mark.may_warn("warmup")
def test_what_makes_no_sense_is_refused(how: dict[str, object], text: str) -> None:
    if isinstance(how.get("topology"), list):
        how = {"topology": dl.table(how["topology"])}
    with pytest.raises((ValueError, KeyError), match=text):
        dl.run("services.graph", **how)


@pytest.mark.parametrize(
    ("how", "fingerprint"),
    [
        ({}, 0xF462B0973171D259),
        ({"workers": 1, "timeout": "30ms", "retry_budget": "quota"}, 0xD259A567ED6C9598),
        ({"topology": SHOP, "breaker": "calls", "breaker_wait": 1, "timeout": 0.2}, 0xE140F06A78BE7631),
        ({"topology": SHOP, "faults": "kind=crash, target=each, rate=1, duration=0.1"}, 0x814BF0C8CF027AD7),
        ({"topology": SHOP, "faults": "kind=slow, node=2, time=1, amount=9"}, 0xB9E7BFAACD06A61B),
        ({"workers": 1, "service": "20ms", "timeout": "40ms", "interarrival": "1s"}, 0x335515A5BAF47402),
    ],
)
def test_recorded_runs_keep_their_events(how: dict[str, object], fingerprint: int) -> None:
    limits = {"timeout": 1, "max_attempts": 3, "queue": 128} if how else {}
    assert dl.run("services.graph", jobs=2000, **limits | how).fingerprint == fingerprint


@pytest.mark.parametrize(
    ("name", "remedy"),
    [
        ("cascade", {"bulkhead": ["none", "fixed"]}),
        ("retry_storm", {"retry_budget": ["none", "throttle"]}),
        ("gray_replica", {"outlier_detection": ["none", "consecutive"]}),
        ("thundering_herd", {"jitter": ["none", "full"]}),
    ],
)
def test_the_remedy_of_a_preset_prevents_most_failures(name: str, remedy: dict[str, object]) -> None:
    before, after = 1 - dl.sweep("services.graph", **dl.preset(name, **remedy), reps=2).mean("success_ratio")
    assert before > 0.03 and after < before / 10


def test_an_unknown_preset_names_the_nearest() -> None:
    with pytest.raises(ValueError, match="did you mean 'cascade'"):
        dl.preset("cascades")


def test_recovery_time_is_what_the_series_shows() -> None:
    assert dl.run("services.graph", **dl.preset("retry_storm")).recovered == 0
    assert np.isnan(dl.run("services.graph", jobs=1000).recovery_time)
    run = dl.run("services.graph", **dl.preset("retry_storm", breaker="calls", breaker_wait=9), keep="load")
    load = run.series["load"]
    unhealthy = load["time"][load["success_ratio"]["num"] < 0.9 * load["success_ratio"]["den"]]
    assert run.recovered == 1
    assert run.recovery_time == pytest.approx(unhealthy.max() + 1 - 18) and run.recovery_time > 5


def test_explore_opens_at_the_retry_storm_unless_a_table_is_given() -> None:
    storm = dl.explore("services.graph", points=5, reps=4)
    own = dl.explore("services.graph", topology="name=one", points=3, reps=1)
    try:
        assert "name=db" in storm.code() and own.value["faults"] is None
        busy = 3  # of the five arrival rates from 5 to 99
        assert storm.result.mean("goodput")[busy] < 5
        assert storm.set(retry_budget="throttle").result.mean("goodput")[busy] > 50
    finally:
        for explorer in (storm, own):
            explorer.close()
            assert explorer.wait(20)


def test_equal_amplifications_weigh_the_same_in_any_order_of_the_rows():
    failing = {"error_probability": 1, "max_attempts": 2, "optional": True, "workers": 50}
    rows = {"web": {"calls": "a|b", "workers": 50}, "a": failing, "b": failing | {"fanout": 3}}
    one, other = (
        dl.run("services.graph", topology={name: rows[name] for name in order}, jobs=100, arrival_rate=5)
        for order in (("web", "a", "b"), ("web", "b", "a"))
    )
    assert one.amplification == 2
    assert one.data.metrics["amplification"].tolist() == other.data.metrics["amplification"].tolist()
