"""queueing.fanout_latency: order statistics, published figures, and the queues checked visit by visit."""

from __future__ import annotations

import math
import types
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "queueing.fanout_latency"
ERRORS = 4  # standard errors between a simulation and the truth
STALLS = "mixture(0.99: lognormal(median=10ms, sigma=0.5), 0.01: exponential(500ms))"
with pytest.warns(dl.DistlabWarning, match="500 samples say nothing about quantiles above"):
    SAMPLES = dl.empirical(np.random.default_rng(1).lognormal(-4, 1, 500))
NO_LIMIT: dict[str, Any] = {"hedge_budget": None}
COLUMNS = [
    "latency_mean",
    "latency_p50",
    "latency_p99",
    "call_latency_mean",
    "slow",
    "success_ratio",
    "completeness",
    "straggling",
    "extra_load",
    "server_time",
    "busy",
]


def law(**params: Any) -> Any:
    """The closed forms, as attributes."""
    return types.SimpleNamespace(**dl.run(MODEL, jobs=1, **params).theory)


@pytest.mark.parametrize(
    "params",
    [
        {"service": STALLS, "wait_for": 95, "deadline": "30ms"},
        {"service": "exponential(10ms)", "work": "1s", "correlation": 0.4, "fanout": 20},
        {"hedge_after": "50ms", "cancel_delay": "10ms"},
        {
            "hedge_after": "20ms",
            "cancel": "none",
            "correlation": 0.3,
            "fanout": 10,
            "wait_for": 7,
            **NO_LIMIT,
        },
        {"hedge_quantile": 0.9, "service": SAMPLES, "correlation": 0.2, "fanout": 5, **NO_LIMIT},
        {"hedge_after": "1ms", "cancel": "start", "cancel_delay": "2ms", "fanout": 3, **NO_LIMIT},
        {"hedge_after": "2ms", "cancel": "start", "cancel_delay": "1ms", "fanout": 3, **NO_LIMIT},
        {
            "slow_replicas": 2,
            "hedge_after": "30ms",
            "correlation": 0.3,
            "fanout": 10,
            "wait_for": 8,
            **NO_LIMIT,
        },
        {"hedge_after": "9ms", "wait_for": 60, "cancel_delay": "1ms", **NO_LIMIT},
        {"slow_replicas": 1, "hedge_quantile": 0.8, "cancel": "none", "deadline": "50ms", **NO_LIMIT},
        {"slow_replicas": 1, "slow_factor": 2, "utilisation": 0.3, "fanout": 5, "jobs": 20_000},
        {"utilisation": 0.6, "service": "exponential(10ms)", "fanout": 4, "correlation": 0.5, "jobs": 20_000},
    ],
)
def test_simulation_meets_theory(params: dict[str, Any]) -> None:
    sweep = dl.sweep(MODEL, reps=40, seed=5, **({"jobs": 3_000} | params))
    known = 0
    for column in COLUMNS:
        stats, theory = sweep.stats(column), sweep.theory(column)
        if not math.isnan(theory) and stats["se"] > 0:
            assert abs(stats["mean"] - theory) <= ERRORS * stats["se"], column
            known += 1
    assert known >= 3


def test_one_in_a_hundred_becomes_two_in_three() -> None:
    assert law().slow == pytest.approx(1 - 0.99**100)
    assert law(fanout=2000, slow_share=1e-4).slow == pytest.approx(0.18, abs=0.002)  # Dean and Barroso, 2013
    single, request = law(service=STALLS).call_latency_p99, law(service=STALLS).latency_p50
    assert (single, request) == pytest.approx((0.0475, 0.185), rel=1e-3)


@pytest.mark.parametrize("n", [1, 10, 1000, 100_000])
def test_the_slowest_of_n_exponentials_takes_the_harmonic_number(n: int) -> None:
    theory = law(service="exponential(1s)", fanout=n)
    assert theory.latency_mean == pytest.approx(sum(1 / k for k in range(1, n + 1)), rel=1e-9)
    assert theory.straggling == pytest.approx(1 - 1 / theory.latency_mean)


def test_order_statistics_by_quadrature() -> None:
    """The k-th of n uniform ranks has a beta distribution; the latency is the quantile of that rank."""
    stats, integrate = (
        pytest.importorskip("scipy.stats", reason="optional: scipy is not installed"),
        pytest.importorskip("scipy.integrate", reason="optional: scipy is not installed"),
    )
    for k, n in (1, 3), (2, 3), (90, 100):
        rank, leaf = stats.beta(k, n - k + 1), stats.lognorm(0.5, scale=0.01)
        mean, _ = integrate.quad(lambda u, r=rank, x=leaf: x.ppf(u) * r.pdf(u), 0, 1, epsabs=1e-13)
        theory = law(service="lognormal(median=10ms, sigma=0.5)", fanout=n, wait_for=k)
        assert theory.latency_mean == pytest.approx(mean, rel=1e-6)
        assert theory.latency_p99 == pytest.approx(leaf.ppf(rank.ppf(0.99)), rel=1e-9)


def test_hedging_reproduces_the_published_benchmark() -> None:
    """Reads from 100 servers, hedged after 10 ms: 2 % more calls, and the p99.9 falls from 1800 to 74 ms
    (Dean and Barroso, 2013). Independent servers with one distribution give all three figures."""
    reads = (
        "mixture(0.98: uniform(1ms, 10ms), 0.0168: pareto(0.9, 10ms, 70ms), "
        "0.00319: pareto(1.7, 70ms, 1800ms), 0.00001: constant(1801ms))"
    )
    plain = law(service=reads)
    hedged = law(service=reads, hedge_after="10ms", hedge_budget=0.05)
    assert plain.latency_p999 == pytest.approx(1.8, rel=0.02)
    assert hedged.latency_p999 == pytest.approx(0.074, rel=0.01)
    assert hedged.extra_load == pytest.approx(0.02, rel=0.01)


def test_correlation_is_that_of_two_calls() -> None:
    run = dl.run(MODEL, fanout=2, correlation=0.4, service="uniform(0ms, 1ms)", jobs=50_000, keep="calls")
    pairs = run.tables["calls"]["end"].reshape(-1, 2)
    assert np.corrcoef(pairs.T)[0, 1] == pytest.approx(0.4, abs=0.02)
    alike = law(correlation=1)
    assert alike.latency_p50 == pytest.approx(alike.call_latency_p50)


def test_a_copy_of_a_correlated_call_is_no_help() -> None:
    for correlation, helps in (0, True), (1, False):
        plain = law(fanout=1, correlation=correlation, service=STALLS)
        hedged = law(fanout=1, correlation=correlation, service=STALLS, hedge_after="25ms", **NO_LIMIT)
        assert (hedged.latency_p999 < plain.latency_p999 / 10) == helps


def test_copies_get_round_a_slow_replica() -> None:
    """One of three replicas takes ten times as long, all the time: a third of the calls meets it."""
    search = {"slow_replicas": 1, "fanout": 10, "service": "lognormal(median=10ms, sigma=0.3)"}
    plain, hedged = law(**search), law(hedge_after="20ms", **search, **NO_LIMIT)
    assert plain.latency_p50 > 0.1
    assert hedged.latency_p50 < 0.04
    assert hedged.extra_load == pytest.approx(1 / 3, abs=0.02)
    with pytest.warns(dl.DistlabWarning, match="5 times the load that they can serve"):
        dl.run(MODEL, utilisation=0.5, jobs=100, **search)


def test_a_request_with_enough_replies_sends_no_copies() -> None:
    common = {"service": STALLS, "wait_for": 95, "hedge_after": "40ms", **NO_LIMIT}
    assert law(**common).extra_load < 1e-4 < law(**common | {"wait_for": None}).extra_load
    for load in (0, 0.01):
        assert dl.run(MODEL, jobs=3_000, utilisation=load, **common).extra_load < 1e-3


def test_the_budget_limits_copies() -> None:
    with pytest.warns(dl.DistlabWarning, match="hedge_budget allows 5 %"):
        run = dl.run(MODEL, hedge_after="1ms", hedge_budget=0.05, jobs=20_000)
    assert run.extra_load == pytest.approx(0.05, rel=0.01)


def test_without_copies_events_and_recursion_agree() -> None:
    common = {"fanout": 5, "utilisation": 0.6, "jobs": 5_000, "seed": 3, "correlation": 0.3, "wait_for": 4}
    recursion, events = dl.run(MODEL, **common), dl.run(MODEL, hedge_after=1e5, **common)
    for column in (*COLUMNS, "latency_p999"):
        assert recursion[column] == pytest.approx(events[column], rel=1e-12), column


@pytest.mark.parametrize("cancel", ["none", "reply", "start"])
@pytest.mark.parametrize("delay", ["0ms", "3ms"])
@pytest.mark.exact_rows
def test_queues_visit_by_visit(cancel: str, delay: str) -> None:
    """The servers are work-conserving and serve in the order of arrival, copies are sent where no reply was
    there, and the replies give the latencies."""
    run = dl.run(
        MODEL, fanout=3, replicas=2, utilisation=0.5, hedge_after="15ms", cancel=cancel, cancel_delay=delay,
        jobs=3_000, warmup_fraction=0, keep="calls", **NO_LIMIT,
    )  # fmt: skip
    rows = np.sort(run.tables["calls"], order=["request", "call", "copy"])
    served = rows[~np.isnan(rows["start"])]
    for shard in range(3):
        for server in range(2):
            mine = served[(served["call"] == shard) & (served["server"] == server)]
            mine = mine[np.argsort(mine["arrival"] + mine["start"], kind="stable")]
            sent, start, end = (mine["arrival"] + mine[c] for c in ("sent", "start", "end"))
            assert (np.diff(sent) >= -1e-8).all()  # in the order of arrival
            assert start == pytest.approx(np.maximum(sent, np.append(0, end[:-1])), abs=1e-8)
    first = rows[rows["outcome"] == 0]
    assert len(first) == 9_000
    assert first["end"].reshape(-1, 3).max(1).mean() == pytest.approx(run.latency_mean)
    copies = rows[rows["copy"] == 1]
    assert len(copies) / 9_000 == pytest.approx(run.extra_load)
    replied = {(r["request"], r["call"]): r["end"] for r in first}
    assert all(replied[r["request"], r["call"]] >= r["sent"] for r in copies)
    assert len(copies) == sum(end > 0.015 for end in replied.values())
    assert np.nansum(served["end"] - served["start"]) / 9_000 == pytest.approx(run.server_time)


def test_copies_that_nobody_cancels_can_stop_a_service() -> None:
    """20 servers behind a random choice: the same rule helps at a load of 0.3 and is a disaster at 0.7."""
    service = "mixture(0.99: lognormal(median=10ms, sigma=0.5), 0.01: exponential(100ms))"
    rule = {"hedge_after": "30ms", "cancel": "none"}
    p99 = {}
    for load in (0.3, 0.7):
        for name, more in {"plain": {}, "hedged": rule}.items():
            run = dl.run(
                MODEL,
                fanout=1,
                replicas=20,
                utilisation=load,
                service=service,
                jobs=30_000,
                **NO_LIMIT,
                **more,
            )
            p99[load, name] = run.latency_p99
    assert p99[0.3, "hedged"] < p99[0.3, "plain"] / 2
    assert p99[0.7, "hedged"] > p99[0.7, "plain"] * 5
    assert run.busy == pytest.approx(1, abs=0.01)


def test_a_hedge_quantile_holds_its_share_under_any_load() -> None:
    sweep = dl.sweep(MODEL, utilisation=[0.1, 0.5], fanout=[1, 50], jobs=50_000, reps=2, hedge_quantile=0.95,
                     **NO_LIMIT)  # fmt: skip
    assert sweep.mean("extra_load") == pytest.approx(0.05, rel=0.15)


def test_the_planted_bugs_show() -> None:
    scope = {"service": "exponential(10ms)", "fanout": 10, "jobs": 2_000, "reps": 20, "seed": 1}
    for bug, column, more in (
        ("correlation_drawn_per_leaf", "latency_mean", {"correlation": 0.8}),
        ("hedge_not_counted_as_load", "server_time", {"hedge_after": "5ms", **NO_LIMIT}),
    ):
        for chosen in ("none", bug):
            sweep = dl.sweep(MODEL, bug=chosen, **scope, **more)
            stats = sweep.stats(column)
            far = abs(stats["mean"] - sweep.theory(column)) / stats["se"]
            assert (far > ERRORS) == (chosen == bug)
    rule = {"hedge_after": "5ms", "cancel": "none", "bug": "hedge_not_counted_as_load", **NO_LIMIT}
    assert dl.run(MODEL, utilisation=0.7, jobs=5_000, **rule).busy == pytest.approx(0.7, abs=0.1)


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"fanout": 3, "wait_for": 5}, "wait_for = 5 is above fanout = 3"),
        ({"hedge_after": "1ms", "hedge_quantile": 0.9}, "set one of them"),
        ({"hedge_after": "1ms", "replicas": 1}, "a copy needs another server"),
        ({"slow_replicas": 4}, "slow_replicas = 4 is above replicas = 3"),
        ({"utilisation": 1}, "utilisation"),
        ({"hedge_after": "-1ms"}, "hedge_after"),
    ],
)
def test_impossible_input_is_refused(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValueError, match=message):
        dl.run(MODEL, **params)
