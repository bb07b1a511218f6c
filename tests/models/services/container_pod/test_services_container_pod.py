"""Pods against the kernel's rules worked by hand and replayed tick by tick, and against closed forms."""

import math
from collections import deque
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "services.container_pod"
MIB = 2**20
ALONE = {"pattern": "library", "hops": 1, "container_mttf": None, "seed": 1}
SPLIT = {"pattern": "ambassador", "hops": 1, "jobs": 1, "container_mttf": None, "trials": 1000}
overloaded = pytest.mark.filterwarnings("ignore:.*the load needs")


def near(sweep: Any, column: str, expected: float, bias: float = 0.0) -> None:
    """Within four standard errors, and the stated bias of an approximation."""
    values = np.asarray(sweep.dataset[column], dtype=float).ravel()
    assert abs(values.mean() - expected) <= 4 * values.std(ddof=1) / math.sqrt(values.size) + bias + 1e-12


def many(**how: Any) -> Any:
    return dl.sweep(MODEL, **{"reps": 12, "seed": 1} | how)


def table(name: str, **how: Any) -> Any:
    return dl.run(MODEL, keep=name, **how).tables[name]


@overloaded
def test_four_busy_threads_run_25_ms_and_stop_75_ms() -> None:
    run = dl.run(MODEL, keep="periods", cpu_quota=1, app_cpu="10s", jobs=4, arrival_rate=1e6, **ALONE)
    periods = run.tables["periods"][2:-1]
    assert periods["throttled"].all() and np.allclose(periods["cpu_time"], 0.1)
    assert run["latency_max"] == pytest.approx(40, abs=0.2)
    lasting = dl.run(MODEL, cpu_quota=1, app_cpu="1s", jobs=1000, arrival_rate=20, **ALONE)
    assert lasting["stopped_threads"] == pytest.approx(4 * 0.75, rel=0.01)


@overloaded
def test_one_thread_is_never_throttled_at_one_core() -> None:
    run = dl.run(MODEL, cpu_quota=1, app_threads=1, app_cpu="exponential(7ms)", arrival_rate=150, **ALONE)
    assert run["throttled_fraction"] == 0 and run["stopped_threads"] == 0


@pytest.mark.parametrize("work", [0.015, 0.05, 0.2])
def test_a_lone_request_keeps_to_the_vacation_bound(work: float) -> None:
    """With 20 ms in each 100 ms, every quota that is used up costs at most 80 ms."""
    lone = {
        "app_cpu": work,
        "cpu_quota": 0.2,
        "arrival_rate": 0.2,
        "interarrival": "uniform(1, 2)",
        "jobs": 300,
    }
    latency = table("latencies", **lone, **ALONE)["latency"]
    stops = math.ceil(work / 0.02) - 1
    assert latency.max() <= work + stops * 0.08 + 1e-9
    assert latency.min() >= work + max(0, stops - 2) * 0.08 - 1e-9
    assert latency.max() >= work + stops * 0.08 - 0.01


def test_burst_saves_quota_and_idle_periods_are_not_counted() -> None:
    lone = {"app_cpu": "35ms", "cpu_quota": 0.2, "arrival_rate": 0.5, "interarrival": "1", "jobs": 50} | ALONE
    plain, saved = dl.run(MODEL, keep="periods", **lone), dl.run(MODEL, quota_burst=1, **lone)
    assert plain["latency_mean"] > 0.035 and saved["latency_max"] == pytest.approx(0.035)
    assert saved["throttled_fraction"] == 0 == plain["burst_fraction"] < saved["burst_fraction"]
    # Of the 20 periods between two requests, one is throttled, one has the rest and one is idle.
    assert plain["throttled_fraction"] == pytest.approx(1 / 3, abs=0.01)


def replay(arrivals: list[int], work: int, threads: int, quota: int, burst: int, phase: int) -> list[int]:
    """Ends of the requests, in ticks of 0.1 ms, for one pool that all running threads drain together."""
    coming, running, ends, pool, now = deque(arrivals), [], [], quota + burst, 0
    while coming or running:
        if now % 1000 == phase:
            pool = min(pool + quota, quota + burst)
        while coming and coming[0] <= now and len(running) < threads:
            coming.popleft()
            running.append(work)
        if pool > 0:
            pool -= len(running)
            running = [left - 1 for left in running]
        now += 1
        ends += [now] * running.count(0)
        running = [left for left in running if left]
    return ends


@pytest.mark.parametrize("burst", [0, 0.5])
def test_small_slices_give_the_latency_of_one_shared_pool(burst: float) -> None:
    how = {"app_cpu": "20ms", "arrival_rate": 46, "jobs": 400, "quota_slice": "0.1ms", "quota_burst": burst}
    tables = dl.run(MODEL, keep=["latencies", "periods"], cpu_quota=1, **how, **ALONE).tables
    arrivals = sorted(round(1e4 * time) for time in tables["latencies"]["time"])
    phase = round(1e4 * tables["periods"]["time"][0]) % 1000
    ends = replay(arrivals, 200, 4, 1000, int(1000 * burst), phase)
    expected = 1e-4 * (np.mean(ends) - np.mean(arrivals))
    assert expected > 0.03 and tables["latencies"]["latency"].mean() == pytest.approx(expected, rel=0.02)


def test_a_pod_limit_lends_what_container_limits_strand() -> None:
    apart = dl.run(MODEL, cpu_quota=0.55, proxy_quota=0.45, seed=1)
    together = dl.run(MODEL, cpu_quota=None, pod_quota=1, seed=1)
    assert apart["throttled_fraction"] > 0.3 > together["pod_throttled_fraction"] > 0
    assert apart["latency_p99"] > 2 * together["latency_p99"] and math.isnan(together["throttled_fraction"])


@overloaded
@pytest.mark.parametrize(("limits", "rate"), [({"pod_quota": 0.3}, 50), ({"proxy_quota": 0.04}, 40)])
def test_the_tightest_limit_sets_the_throughput(limits: dict[str, float], rate: float) -> None:
    run = dl.run(MODEL, hops=1, cpu_quota=1, arrival_rate=1000, seed=1, keep="latencies", **limits)
    requests = run.tables["latencies"]
    last_reply = (requests["time"] + requests["latency"]).max()
    assert len(requests) / last_reply == pytest.approx(rate, rel=0.01) and run["violations"] == 0
    # While requests arrive, the proxy spends most of its quota on letting them in.
    assert run["throughput"] < rate / 2


@pytest.mark.parametrize(("pattern", "passes"), [("library", 0), ("sidecar", 2), ("ambassador", 1)])
def test_idle_proxies_add_their_cpu_time(pattern: str, passes: int) -> None:
    how = {"connect_time": 0} if pattern == "ambassador" else {}
    run = dl.run(MODEL, pattern=pattern, hops=5, arrival_rate=10, interarrival="1", jobs=20, **how)
    assert run["added_latency_mean"] == pytest.approx(5 * passes * 0.0005)
    assert run["proxy_share"] == pytest.approx(passes / (10 + passes))


def test_without_limits_the_chain_is_a_product_form_network() -> None:
    how = {"app_cpu": "exponential(5ms)", "proxy_cpu": "exponential(2ms)", "cpu_quota": None}
    how |= {"app_threads": 1, "proxy_threads": 1}
    expected = 2 * (0.005 / 0.5 + 2 * 0.002 / 0.6)
    assert dl.run(MODEL, jobs=1, **how).theory["latency_mean"] == pytest.approx(expected)
    near(many(jobs=5000, **how), "latency_mean", expected)


def test_a_throttled_queue_gets_its_container_killed() -> None:
    """Each life lasts until 33 requests wait; the back-off is 10, 20, 40 s, and the start takes 5 s."""
    how = {"request_memory": 8 * MIB, "cpu_quota": 0.1, "interarrival": "1", "jobs": 8000} | ALONE
    how |= {"memory_limit": 512 * MIB}
    run = dl.run(MODEL, keep="latencies", **how)
    rows = run.tables["latencies"]
    gaps = np.diff(np.sort(rows["time"][~np.isnan(rows["latency"])]))
    assert gaps[gaps > 1] == pytest.approx([15.33, 25.33], abs=0.1)
    assert run["overload_kills"] == 3 and run["memory_peak"] == (256 + 33 * 8) * MIB and len(rows) == 8000
    assert dl.run(MODEL, **how | {"cpu_quota": 1})["success_ratio"] == 1


@pytest.mark.parametrize("scope", ["container", "pod"])
def test_every_request_ends_once_among_kills(scope: str) -> None:
    how = {"request_memory": 20 * MIB, "pod_memory_limit": 500 * MIB, "pod_quota": 0.6, "proxy_quota": 0.1}
    how |= {"restart_backoff_max": 0.01, "startup_time": 0, "restart_scope": scope, "memory_limit": 512 * MIB}
    run = dl.run(MODEL, keep="latencies", seed=1, **how)
    assert len(set(run.tables["latencies"]["time"])) == len(run.tables["latencies"]) == 2000
    assert run["overload_kills"] > 10 and run["violations"] == 0


@pytest.mark.parametrize(("uptime", "waits"), [(599, [10, 20, 40, 80, 160, 300, 300]), (601, [10] * 7)])
def test_the_back_off_doubles_unless_the_container_ran_ten_minutes(uptime: int, waits: list[int]) -> None:
    rows = table(
        "failures", memory_limit=512 * MIB, leak_rate=256 * MIB / uptime, jobs=1, lifetime=1e4, **ALONE
    )
    assert list(rows["wait"][:7]) == waits and rows["out_of_memory"].all()
    assert np.diff(rows["time"])[:7] == pytest.approx(np.array(waits) + 5 + uptime)


def test_a_leak_in_the_proxy_kills_the_application_under_a_pod_limit() -> None:
    how = ALONE | {"pattern": "sidecar", "leaking": "proxy", "leak_rate": MIB, "jobs": 1, "lifetime": 300}
    own = table("failures", proxy_memory_limit=128 * MIB, **how)
    shared = table("failures", pod_memory_limit=384 * MIB, **how)
    assert own["time"][0] == shared["time"][0] == 64
    assert set(own["container"]) == {1} and shared["container"][0] == 0


@pytest.mark.parametrize("scope", ["container", "pod"])
@pytest.mark.parametrize("mttf", [400, 20000])
def test_availability_is_a_product(scope: str, mttf: float) -> None:
    how = {"restart_scope": scope, "container_mttf": mttf, "hops": 3, "jobs": 1}
    theory, sweep = dl.run(MODEL, lifetime=1, **how).theory, many(**how)
    near(sweep, "availability", theory["availability"])
    near(sweep, "pod_availability", theory["pod_availability"])


def test_availability_by_hand() -> None:
    theory = dl.run(MODEL, container_mttf=985, restart_backoff_max=10, hops=5, jobs=1).theory
    assert theory["availability"] == pytest.approx(0.985**10)


@pytest.mark.parametrize(("split", "seconds"), [(0.1, 401), (0.5, 155)])
def test_the_planned_test_has_its_power(split: float, seconds: float) -> None:
    assert dl.run(MODEL, split=split, **SPLIT)["needed_duration"] == pytest.approx(seconds, abs=1)
    near(many(split=split, test_duration=seconds, **SPLIT), "significant", 0.8, bias=0.005)


def test_a_split_by_request_mixes_the_arms() -> None:
    sweep = many(sticky=False, **SPLIT)
    near(sweep, "measured_effect", 0.005 * (1 - 0.5 * 0.9))
    near(sweep, "crossed_fraction", 0.9 * 2 * 0.1 * 0.9)
    near(sweep, "significant", dl.run(MODEL, sticky=False, **SPLIT).theory["significant"], bias=0.005)


@pytest.mark.parametrize(("sticky", "affected"), [(True, 1), (False, 0.05), (True, 0.05)])
def test_false_alarms_follow_the_design_effect(sticky: bool, affected: float) -> None:
    """Kish: sessions of k requests with correlation r raise the variance 1 + (k - 1) r times."""
    inflation = 1 + sticky * 9 * 0.01 * (1 / affected - 1) / 0.99
    how = {"sticky": sticky, "affected_share": affected, "new_error_probability": 0.01, "split": 0.5}
    near(many(**how, **SPLIT), "significant", math.erfc(1.96 / math.sqrt(2 * inflation)), bias=0.002)


def test_more_shards_mean_colder_connections() -> None:
    how = SPLIT | {"shards": 100, "idle_timeout": 1, "connect_time": "0.1ms", "jobs": 10000, "trials": 1}
    # The first call to each shard finds no connection either.
    near(many(**how), "connect_fraction", math.exp(-1), bias=100 / 10000)
    assert dl.run(MODEL, **how | {"connect_time": "20ms"})["added_latency_p90"] == pytest.approx(
        0.0205, rel=0.01
    )


def test_adapters_save_converters_and_cost_scrapes() -> None:
    how = {"pattern": "adapter", "scrape_interval": 1, "hops": 1, "jobs": 5000, "seed": 1}
    run, library = dl.run(MODEL, **how), dl.run(MODEL, jobs=1, **ALONE)
    assert (run["integrations"], library["integrations"]) == (12, 32)
    assert (run["rebuilds"], library["rebuilds"], run["rollouts"]) == (1, 8, 8)
    assert run["proxy_cpu_use"] == pytest.approx(0.2, rel=0.03) and run["scrape_cost"] == pytest.approx(1.6)
    assert dl.run(MODEL, cpu_quota=None, pod_quota=1, **how)["added_latency_p99"] > 0.01


@pytest.mark.parametrize(
    ("how", "text"),
    [
        ({"cpu_quota": 0.005}, "at least 1 ms"),
        ({"pod_memory_limit": 300 * MIB}, "memory at the start"),
        ({"pattern": "ambassador", "affected_share": 0.001}, "both error probabilities"),
        ({"pattern": "ambassador", "test_duration": 0.01}, "2 sessions"),
    ],
)
def test_what_is_refused(how: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **how)


@pytest.mark.parametrize(
    "how",
    [ALONE | {"scrape_cpu": 1}, {"cpu_quota": None, "quota_burst": 1}, ALONE | {"proxy_quota": 1}],
)
def test_settings_without_effect_are_refused(how: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match="no effect"):
        dl.run(MODEL, jobs=1, **how)


@pytest.mark.parametrize(
    ("name", "how"),
    [
        ("proxy_threads", {"pattern": "library", "proxy_threads": 8}),
        ("leaking", {"leaking": "proxy"}),
        ("restart_scope", {"container_mttf": None, "restart_scope": "pod"}),
    ],
)
def test_settings_of_an_absent_part_are_named(name: str, how: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match=f"{name} has no effect"):
        dl.run(MODEL, jobs=1, **how)
