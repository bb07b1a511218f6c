"""Bulkheads, shedding, throttles and the dimmer inside services.graph, against closed forms."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

GRAPH = "services.graph"
PLAIN: dict[str, Any] = {"workers": 1, "queue": None, "timeout": None, "max_attempts": 1, "jobs": 20_000}


def sweep(**params: Any) -> dl.Sweep:
    made = dl.sweep(GRAPH, **PLAIN | {"reps": 12} | params)
    assert not made.array["violations"].any()
    return made


def run(**params: Any) -> Any:
    made = dl.run(GRAPH, **PLAIN | params)
    assert made["violations"] == 0
    return made


def inside(made: dl.Sweep, column: str, want: float) -> None:
    low, high = np.ravel(made.ci(column, 0.9999))
    assert low <= want <= high, (column, low, want, high)
    assert high - low < 0.25 * want, "the interval is too wide to tell"


def birth_and_death(ratios: Any) -> np.ndarray:
    """The steady state of a chain from the ratios of its rates up and down."""
    weights = np.cumprod([1.0, *ratios])
    return weights / weights.sum()


def erlang_b(places: int, load: float) -> float:
    return float(birth_and_death(load / np.arange(1, places + 1))[-1])


@pytest.mark.parametrize(
    "calls",
    [
        {"service": "100ms"},
        {"service": "lognormal(mean=100ms, scv=3)"},
        {"service": "100ms", "error_probability": 1},
        {"service": "100ms", "replicas": 3},
        {"service": "60ms", "delay": "20ms"},
        {"service": "1s", "timeout": "100ms"},
        {"service": "1s", "deadline": "100ms", "deadline_propagation": "cancel"},
    ],
    ids=str,
)
def test_a_bulkhead_is_erlangs_loss_system_for_the_time_that_the_caller_waits(calls: dict[str, Any]) -> None:
    made = sweep(arrival_rate=100, workers=1000, bulkhead="fixed", bulkhead_limit=10, **calls)
    inside(made, "refused", erlang_b(10, 10))


def test_errors_alone_do_not_make_a_bulkhead_refuse() -> None:
    """Envoy calls this limit a circuit breaker."""
    assert run(arrival_rate=10, bulkhead="fixed", error_probability=1)["refused"] == 0


@pytest.mark.parametrize(
    "trouble",
    [
        {"faults": "kind=crash, node=0, time=2s, duration=5s"},
        {"faults": "kind=crash, node=1, time=2s, duration=5s", "breaker": "calls", "breaker_wait": 1,
         "breaker_threshold": 0.9},
        {"faults": "kind=pause, node=1, time=2s, duration=5s", "timeout": 1},
        {"faults": "kind=slow, node=1, time=2s, duration=5s, amount=5", "hedge_after": 0.2, "replicas": 2},
    ],
    ids=["caller crashes", "breaker opens", "callee hangs", "hedges"],
)  # fmt: skip
@pytest.mark.may_warn("warmup")  # only the time after the trouble is measured
def test_a_bulkhead_has_all_its_places_after_trouble(trouble: dict[str, Any]) -> None:
    pair = "name=web, calls=db, service=0ms, bulkhead=none, replicas=1; name=db, service=100ms"
    bulkhead = {"bulkhead": "fixed", "bulkhead_limit": 10}
    made = sweep(topology=pair, arrival_rate=100, workers=1000, warmup=25, **bulkhead, **trouble)
    inside(made, "success_ratio", 1 - erlang_b(10, 10))


def limits(made: Any) -> np.ndarray:
    return np.asarray(made.series["service_load"]["concurrency_limit"])


def test_envoys_gradient_settles_just_above_the_workers() -> None:
    """Little's law gives x = 1.25 * 40. Times vary a little: calls in step would part median and mean."""
    how: dict[str, Any] = {"bulkhead": "gradient", "bulkhead_interval": 1, "keep": "service_load"}
    how |= {"arrival_rate": 8000, "jobs": 200_000, "warmup_fraction": 0.5}
    made = run(workers=40, service="uniform(45ms, 55ms)", **how)
    assert limits(made)[12:] == pytest.approx(50 + 50**0.5, abs=2)
    assert made["goodput"] == pytest.approx(800, rel=0.01)


def test_envoys_probes_refuse_calls_of_a_healthy_service() -> None:
    """A probe lasts for 50 calls that get one of 3 places, and some that are in progress at its ends."""
    made = run(
        arrival_rate=200, workers=1000, service="50ms", bulkhead="gradient", bulkhead_probe=10, jobs=100_000
    )
    loss = erlang_b(3, 10)
    calls = 53 / (1 - loss)
    assert made["refused"] == pytest.approx(calls * loss / (calls + 200 * 10.75), rel=0.1)


def test_gradient2_refuses_the_calls_that_its_rule_says() -> None:
    """The limit never settles, so the rule is replayed on the spans."""
    made = run(arrival_rate=200, bulkhead="gradient2", jobs=4000, span_sampling=1, keep="spans")
    calls = made.tables["spans"][made.tables["spans"]["attempt"] == 1]
    events = [(call["start"], True, call["end"] - call["start"]) for call in calls]
    events += [(start + latency, False, latency) for start, _, latency in events if latency > 0]
    limit, average, seen, active = 20.0, 0.0, 0, 0
    for _, begins, latency in sorted(events):
        if begins:
            assert (latency > 0) == (active < int(limit))
            active += latency > 0
            continue
        seen += 1
        average += (latency - average) * (1 / seen if seen <= 10 else 2 / 601)
        if active >= limit / 2:
            limit += 0.2 * (limit * np.clip(1.5 * average / latency, 0.5, 1) + 4 - limit)
        average *= 0.95 if average > 2 * latency else 1
        active -= 1
    assert 1800 < seen < 2200


def test_aimd_stays_near_the_room_that_the_service_has() -> None:
    made = run(arrival_rate=1000, queue=49, bulkhead="aimd", jobs=50_000, keep="service_load")
    assert 45 <= np.median(limits(made)) <= 51


def test_priority_shedding_is_a_birth_and_death_chain() -> None:
    made = sweep(arrival_rate=300, low_priority_share=0.8, queue=5, shed="priority", shed_threshold=3)
    state = birth_and_death([3] * 4 + [0.6] * 2)
    inside(made, "high_success_ratio", 1 - state[-1])
    inside(made, "low_success_ratio", state[:4].sum())


def test_low_priority_gets_what_is_left() -> None:
    made = sweep(arrival_rate=200, low_priority_share=0.8, shed="priority", shed_threshold=20)
    assert made.mean("high_success_ratio") == 1
    inside(made, "low_success_ratio", 0.375)


@pytest.mark.parametrize(
    "order", [{"discipline": "lifo"}, {"discipline": "adaptive_lifo"}, {"codel_target": 0.02}], ids=str
)
def test_orders_and_codel_are_those_of_the_station(order: dict[str, Any]) -> None:
    order = order | {"service": "10ms"}  # the two models would give random times to different jobs
    here = run(arrival_rate=90, shed="codel" if "codel_target" in order else "none", **order)
    station = dl.run("queueing.station", arrival_rate=90, jobs=PLAIN["jobs"], **order)
    for column in ("latency_mean", "latency_p99"):
        assert here[column] == station[column]


@pytest.mark.parametrize("load", [2, 3])
@pytest.mark.parametrize("workers", [1, 4])
def test_rejections_take_their_share_of_the_workers(load: int, workers: int) -> None:
    made = sweep(arrival_rate=100 * load * workers, workers=workers, queue=30, reject_cost="2ms")
    inside(made, "goodput", 100 * workers * (1 - 0.2 * load) / 0.8)


def test_rejections_alone_can_take_all_the_time() -> None:
    assert run(arrival_rate=700, queue=10, reject_cost="2ms", timeout=1)["goodput"] == 0


@pytest.mark.parametrize(
    ("throttle", "rate", "sent"),
    [("google", 500, 200), ("envoy", 500, (500 * 100 / 0.95) ** 0.5), ("envoy", 4000, 800)],
)
def test_throttles_settle_at_their_fixed_points(throttle: str, rate: int, sent: float) -> None:
    made = sweep(
        arrival_rate=rate, queue=10, throttle=throttle, throttle_period=5, jobs=40_000, warmup_fraction=0.5
    )
    inside(made, "refused", 1 - sent / rate)


def test_a_fixed_dimmer_is_pollaczek_khinchine() -> None:
    made = sweep(
        arrival_rate=100,
        service="10ms",
        dimmer="fixed",
        dimmer_level=0.25,
        optional_share=0.6,
        degraded_utility=0.8,
    )
    mean, square = (0.25 * 0.01**k + 0.75 * 0.004**k for k in (1, 2))
    inside(made, "latency_mean", mean + 100 * square / (2 * (1 - 100 * mean)))
    inside(made, "utility", 0.25 + 0.75 * 0.8)


@pytest.mark.parametrize(("dimmer", "load", "busy"), [("wait", 1.6, 1), ("utilisation", 1.2, 0.9)])
@pytest.mark.exact_rows
def test_a_dimmer_leaves_out_what_does_not_fit(dimmer: str, load: float, busy: float) -> None:
    made = sweep(
        arrival_rate=1000 * load,
        workers=10,
        service="10ms",
        dimmer=dimmer,
        dimmer_interval=0.1,
        warmup_fraction=0.3,
    )
    inside(made, "degraded", 2 * (1 - busy / load))
    assert made.mean("success_ratio") == 1


@pytest.mark.parametrize("where", [{"bulkhead_max": 2}, {"topology": "name=web, bulkhead_max=2"}], ids=str)
def test_an_empty_range_of_limits_is_an_error(where: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match="bulkhead_min = 3 must not be above bulkhead_max = 2"):
        run(bulkhead="aimd", **where)
