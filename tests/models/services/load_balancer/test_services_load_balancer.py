"""services.load_balancer against closed forms, a plain simulation, and the rules of Envoy and Kubernetes."""

import bisect
import itertools
import math
import random
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "services.load_balancer"
LIGHT = {"offered_load": 0.02, "warmup": 0, "duration": 100}
ROLLOUT = LIGHT | {"servers": 4, "offered_load": 0.1, "duration": 200, "rollout_at": 10, "startup_time": 30}
READY = {"health_check": "shallow", "panic_threshold": 0}
LOSSY = READY | {"servers": 100, "offered_load": 1e-4, "probe_loss": 0.5, "reps": 200}
OUTAGE = LIGHT | {"dependency_fails_at": 0, "dependency_outage": 1000, "warmup": 20}


def sweep(base: dict[str, Any] | None = None, /, **params: Any) -> dl.Sweep:
    return dl.sweep(MODEL, **{"reps": 16, "seed": 1} | (base or {}) | params)


def run(base: dict[str, Any] | None = None, /, **params: Any) -> Any:
    return dl.run(MODEL, **{"seed": 1} | (base or {}) | params)


def agrees(made: dl.Sweep, column: str, want: float, error: float = 0) -> None:
    """Within four standard errors, which are small enough to mean something."""
    stats = made.stats(column)
    se = math.hypot(float(stats["se"]), error)
    assert abs(float(stats["mean"]) - want) <= 4 * se + 1e-9, (column, stats, want)
    assert se <= 0.04 * want


@pytest.mark.parametrize(
    ("column", "params"),
    [
        ("latency_mean", {"offered_load": 0.7}),
        ("latency_p99", {"offered_load": 0.7, "workers": 3, "servers": 5}),
        ("latency_mean", {"offered_load": 0.7, "service": "uniform(0ms, 20ms)"}),
        ("latency_mean", {"offered_load": 0.7, "balancer": "round_robin"}),
        ("latency_mean", {"offered_load": 0.3, "slow_servers": 5, "slow_factor": 2}),
        ("success_ratio", OUTAGE | READY),
        ("false_ejections", READY | {"offered_load": 1e-4, "duration": 1e4, "probe_loss": 0.3}),
        ("false_ejections", LOSSY | {"health_failures": 4}),
        ("false_ejections", LOSSY | {"health_failures": 1, "health_successes": 3, "warmup": 2}),
        ("picks_to_cover", {"warmup": 0, "duration": 0.2, "reps": 200}),
        ("connection_imbalance", {"layer": "l4", "offered_load": 0.01, "connections": 2000}),
        ("unconnected", {"layer": "l4", "offered_load": 0.01, "connections": 20, "reps": 100}),
    ],
)
@pytest.mark.may_warn("unsettled")
def test_closed_forms(column: str, params: dict[str, Any]) -> None:
    agrees(sweep(params), column, run({k: v for k, v in params.items() if k != "reps"}).theory[column])


def test_many_servers_reach_the_mean_field() -> None:
    made = sweep(balancer="power_of_d", servers=1000, offered_load=0.7, warmup=0.4, duration=1)
    agrees(made, "latency_mean", 0.016145)
    agrees(made, "queue_tail", 0.7**7)
    agrees(made, "utilisation", 0.7)


def test_policies_lie_between_random_and_one_common_queue() -> None:
    made = sweep(balancer=["random", "round_robin", "power_of_d", "shortest_queue"], reps=4)
    assert np.all(np.diff([*made.mean("latency_mean"), made.mean("pooled_latency")[0]]) < 0)


@pytest.mark.parametrize(
    ("own", "reported"), [("least_request", "power_of_d"), ("least_connections", "shortest_queue")]
)
def test_only_a_single_balancer_knows_the_queues(own: str, reported: str) -> None:
    assert run(balancer=own).latency_mean == run(balancer=reported).latency_mean
    assert (
        run(balancer=own, balancers=50).latency_mean > 2 * run(balancer=reported, balancers=50).latency_mean
    )


def stale_latency(update: str, seed: int) -> float:
    """Four servers at load 0.5 with reports up to 5 service times old, by Lindley's recursion."""
    rng, now, latencies = random.Random(seed), 0.0, []
    came: list[list[float]] = [[0.0] for _ in range(4)]
    left: list[list[float]] = [[0.0] for _ in range(4)]
    while (now := now + rng.expovariate(2)) < 2000:
        then = now - 5 if update == "lagged" else now - now % 5
        seen = [bisect.bisect(came[i], then) - bisect.bisect(left[i], then) for i in range(4)]
        best = rng.choice([i for i in range(4) if seen[i] == min(seen)])
        came[best].append(now)
        left[best].append(max(now, left[best][-1]) + rng.expovariate(1))
        latencies.append(left[best][-1] - now)
    return float(np.mean(latencies))


@pytest.mark.parametrize("update", ["periodic", "lagged"])
def test_old_information_is_worse_than_none(update: str) -> None:
    plain = [stale_latency(update, seed) for seed in range(9)]
    size = {"servers": 4, "offered_load": 0.5, "service": "exponential(1)", "warmup": 0, "duration": 2000}
    made = sweep(size, balancer="shortest_queue", info_delay=5, info_update=update)
    agrees(made, "latency_mean", float(np.mean(plain)), float(np.std(plain, ddof=1)) / 3)
    assert made.mean("latency_mean") > 2  # random picks


def test_slow_servers_get_less_and_failing_ones_more() -> None:
    policies = ["weighted", "least_request", "peak_ewma"]
    weighted, least, ewma = sweep(balancer=policies, offered_load=0.4, slow_servers=5).mean("slow_traffic")
    assert weighted == pytest.approx(1 / 16, abs=1e-3)
    assert ewma < least < 0.25
    assert 1 - run(balancer="least_connections", failing_servers=1).success_ratio > 3 / 20


def test_a_bound_trades_affinity_for_balance() -> None:
    made = sweep(
        balancer=["ring", "maglev", "bounded"], keys=1000, zipf=1, offered_load=0.5, queue=50, reps=3
    )
    assert list(made.mean("affinity")[:2]) == [1, 1]
    assert 0.2 < made.mean("affinity")[2] < 1
    assert made.mean("imbalance")[2] < 2 < made.mean("imbalance")[0]


def test_full_queues_reject_as_mm1k() -> None:
    agrees(sweep(offered_load=1, queue=3), "success_ratio", 4 / 5)


def test_the_fullest_server_by_enumeration() -> None:
    fullest = np.mean([max(map(way.count, range(3))) for way in itertools.product(range(3), repeat=7)])
    assert run(layer="l4", servers=3, connections=7).theory["connection_imbalance"] == pytest.approx(
        fullest * 3 / 7
    )


def test_an_added_server_gets_traffic_as_connections_end() -> None:
    grown = LIGHT | {"layer": "l4", "servers": 4, "added_servers": 4, "added_at": 0, "offered_load": 0.5}

    def share(**params: Any) -> float:
        table = run(grown, connections=4000, keep="servers", **params).tables["servers"]
        return float(table["connections"][4:].sum() / 4000)

    assert share(requests_per_connection=None) == 0
    # A connection has a Poisson(5) number of requests; each but the last can lead to a new pick.
    stayed = math.exp(-5) + (math.exp(-1) - math.exp(-5)) / 0.8
    assert share(requests_per_connection=5) == pytest.approx((1 - stayed) / 2, abs=0.03)
    assert share(requests_per_connection=None, connection_age=5) == pytest.approx(0.5, abs=0.03)


def test_a_proxy_is_an_md1_queue_at_layer_7_and_works_per_connection_at_layer_4() -> None:
    proxy = {"workers": 100, "offered_load": 0.0025, "service": "10ms", "proxy_cost": "1ms"}
    agrees(sweep(proxy), "latency_mean", 0.0115)
    agrees(sweep(proxy, layer="l4", requests_per_connection=10), "proxy_load", 0.05)


def test_a_retry_may_reach_the_same_bad_server() -> None:
    bad = LIGHT | {"servers": 4, "failing_servers": 1, "max_attempts": 2}
    agrees(sweep(bad), "success_ratio", 15 / 16)
    assert run(bad, retry_other_replica=True).success_ratio == 1


def test_envoy_ejects_one_bad_server_of_ten_but_not_of_four() -> None:
    bad = LIGHT | {"failing_servers": 1, "outlier_detection": "both", "duration": 30, "offered_load": 0.2}
    agrees(sweep(bad, servers=4), "success_ratio", 0.75)
    assert run(bad | READY, servers=10, keep="servers").tables["servers"]["errors"]["num"].sum() == 5
    assert run(bad | READY, servers=10, health_ends_ejection=True).ejections >= 6


def test_one_server_may_always_be_ejected_but_not_two() -> None:
    bad = LIGHT | {"servers": 4, "outlier_detection": "both", "always_eject_one_host": True, "duration": 30}
    assert run(bad, failing_servers=1, keep="servers").tables["servers"]["errors"]["num"].sum() == 5
    assert run(bad, failing_servers=2).ejections == 1


def test_a_deep_check_ejects_all_unless_the_balancer_panics() -> None:
    service = run(OUTAGE, health_check="deep", panic_threshold=0)
    assert (service.success_ratio, service.unrouted, service.serving_min) == (0, 1, 0)
    envoy = sweep(OUTAGE, health_check="deep")
    agrees(envoy, "success_ratio", 0.8)
    agrees(envoy, "panic_share", 1)


@pytest.mark.parametrize(("kind", "seconds"), [("crash", 25), ("pause", 26)])
def test_a_dead_server_keeps_its_traffic_for_three_probes(kind: str, seconds: float) -> None:
    plan = f"time=20, kind={kind}, node=0"
    made = sweep(LIGHT | READY, servers=4, health_interval=10, faults=plan, timeout=1, reps=400)
    agrees(made, "time_to_eject", seconds)
    agrees(made, "misrouted", seconds / 4 / 100)
    assert (made.mean("ejections"), made.mean("false_ejections")) == (1, 0)


def test_faults_act_for_as_long_as_they_last() -> None:
    roomy = LIGHT | {"servers": 2, "workers": 1000, "offered_load": 0.01, "service": "1s", "timeout": 100}
    plan = "time=20, duration=10, node=0, kind="
    agrees(sweep(roomy, faults=plan + "crash"), "unavailability", (1 + 10) / 2)
    agrees(sweep(roomy, faults=plan + "gray, amount=0.6"), "unavailability", 0.6 * 10 / 2)
    agrees(sweep(roomy, faults=plan + "slow, amount=3"), "latency_mean", 1 + 2 * 10 / 200)
    agrees(sweep(roomy, faults=plan + "pause"), "latency_mean", 1 + (1 * 10 + 10 * 5) / 200)
    agrees(sweep(roomy, rollout_at=20, cold_time=10, cold_factor=3), "latency_mean", 1.2)


def test_probes_that_wait_in_the_queue_eject_busy_servers_in_a_cascade() -> None:
    strict = READY | {"health_interval": 1, "health_timeout": 0.1, "health_failures": 1}
    assert run(strict).serving_min == 20
    assert run(strict, probe_queued=True).serving_min < 5


def test_without_readiness_the_same_requests_are_lost_quickly_or_slowly() -> None:
    at_once, in_turn = sweep(ROLLOUT), sweep(ROLLOUT, min_ready_time=30, max_surge=0)
    for made, serving, seconds in ((at_once, 0, 0), (in_turn, 3, 120)):
        agrees(made, "unavailability", 30)
        assert made.mean("serving_min") == serving
        assert made.mean("rollout_duration") == pytest.approx(seconds)


@pytest.mark.parametrize(
    ("servers", "surge", "unavailable", "least", "most"),
    [
        (4, 0.25, 0.25, 3, 5),
        (10, 0.25, 0.25, 8, 13),
        (4, 0.01, 0, 4, 5),
        (3, 0, 0.25, 2, 3),
        (25, 0.28, 0, 25, 32),
    ],
)
def test_surge_rounds_up_and_unavailable_down(
    servers: int, surge: float, unavailable: float, least: int, most: int
) -> None:
    limits = ROLLOUT | READY | {"servers": servers, "max_surge": surge, "max_unavailable": unavailable}
    drained, waves = run(limits), math.ceil(servers / (most - least))
    assert (drained.success_ratio, drained.serving_min) == (1, least)
    assert 30 * waves <= drained.rollout_duration <= 35 * waves
    assert run(limits, grace_period=0).running_max == most


def test_a_closing_server_gets_requests_until_the_balancer_knows() -> None:
    late = ROLLOUT | READY | {"max_unavailable": 0, "removal_delay": 5}
    agrees(sweep(late), "unavailability", 4 * 5 / 5)
    assert run(late, stop_delay=5).success_ratio == 1
    assert run(late, stop_delay=5, grace_period=5, service="1s", workers=100).success_ratio < 1


@pytest.mark.exact_rows
def test_requests_are_conserved_and_tables_change_nothing_whatever_is_combined() -> None:
    rng = random.Random(1)
    plan = "; ".join(
        f"rate=0.2, target=random, duration=3, kind={kind}" for kind in ("crash", "pause", "slow, amount=9")
    )
    options: dict[str, list[Any]] = {
        "balancer": ["round_robin", "weighted", "shortest_queue", "least_request", "maglev", "bounded"],
        "layer": ["l4", "l7"], "balancers": [1, 3], "workers": [1, 3], "queue": [None, 2],
        "max_attempts": [1, 3], "retry_other_replica": [False, True], "proxy_cost": [0, 0.001],
        "health_check": ["none", "deep"], "probe_queued": [False, True], "panic_threshold": [0, 0.5],
        "outlier_detection": ["none", "both"], "ejection_share": [0.5, 1], "dependency_outage": [0, 20],
        "rollout_at": [None, 5], "added_servers": [0, 2], "startup_time": [0, 4], "stop_delay": [0, 2],
        "removal_delay": [0, 1], "grace_period": [0, 3], "info_delay": [0, 1],
    }  # fmt: skip
    base = {"servers": 4, "service": "exponential(0.2)", "duration": 40.5, "timeout": 1, "faults": plan}
    for seed in range(150):
        params = base | {name: rng.choice(values) for name, values in options.items()}
        bare, kept = run(params, seed=seed), run(params, seed=seed, keep=True)
        assert bare.violations == 0, params
        assert (bare.success_ratio, bare.utilisation) == (kept.success_ratio, kept.utilisation)
        assert len(kept.series["load"]) == 41


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"slow_servers": 21}, "slow_servers must be at most servers"),
        ({"duration": 5, "warmup": 6}, "warmup must be less"),
        ({"layer": "l4", "balancer": "peak_ewma"}, "needs layer = l7"),
        ({"rollout_at": 1, "max_surge": 0, "max_unavailable": 0}, "must be above 0"),
        ({"rollout_at": 1, "servers": 6000}, "at most 10000 together"),
        ({"faults": "time=1, kind=disk_full, node=0"}, "disk_full"),
        ({"health_check": "deep", "health_timeout": 6}, "at most health_interval"),
        ({"balancer": "ring", "servers": 1000, "balancers": 1000}, "balancers must be at most 40"),
    ],
)
def test_what_does_not_fit_is_refused(params: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        run(params)


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"balancer": "least_request", "info_delay": 1}, "info_delay has no effect"),
        ({"balancer": "ring", "zipf": 1}, "only if keys is set"),
    ],
)
def test_settings_without_effect_are_refused(params: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        run(params)


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"slow_servers": 1}, "4.5 times the work"),
        ({"slow_servers": 1, "balancer": "maglev"}, "4.5 times the work"),
        ({"balancer": "pick_first"}, "18 times the work"),
        ({"offered_load": 0.99, "duration": 20}, "raise warmup"),
        ({"rollout_at": 30}, "rollout_at has no effect"),
        ({"added_servers": 1, "added_at": 30}, "before added_at"),
        ({"dependency_outage": 5, "dependency_fails_at": 30}, "before dependency_fails_at"),
    ],
)
@pytest.mark.exact_rows  # a plain call fits its lengths to the events
def test_misleading_runs_are_warned_of(params: dict[str, Any], text: str) -> None:
    with pytest.warns(dl.DistlabWarning, match=text):
        run(params)


def test_the_events_give_the_metrics() -> None:
    made = run(failing_servers=4, max_attempts=2, balancers=3, balancer="round_robin", offered_load=0.2,
               keep="events")  # fmt: skip
    rows = made.table("events")
    rows = rows[rows["time"] >= 10]
    good = rows[rows["success"]]
    assert len(good) / len(rows) == pytest.approx(made.success_ratio) and made.success_ratio < 1
    assert rows["attempts"].mean() == pytest.approx(made.attempts_per_request)
    assert good["latency"].mean() == pytest.approx(made.latency_mean)
    assert set(good["server"]) == set(range(16)) and set(rows["balancer"]) == {0, 1, 2}
