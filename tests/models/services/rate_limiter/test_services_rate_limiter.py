"""Rate limiters against their definitions in exact arithmetic, queueing formulas and worst cases."""

import math
from fractions import Fraction
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "services.rate_limiter"
LIMITERS = ["token_bucket", "leaky_bucket", "gcra", "fixed_window", "sliding_window", "sliding_log"]
COORDINATIONS = ["local", "split", "central", "gossip", "leased"]
SECOND = 10**9
RATE, BURST = 30, 7
BURSTY = {"rate_limit": RATE, "rate_burst": BURST, "arrival_rate": 35, "profile": "bursts", "period": 2}
BURSTY |= {"peak_factor": 4, "burst_share": 0.24, "duration": 30, "warmup": 0, "nodes": 1, "seed": 3}
EDGE = {"arrival_rate": 50, "profile": "pulse", "peak_factor": 1000, "period": 3.05, "burst_share": 0.033}


def decisions(**how: Any) -> Any:
    return dl.run(MODEL, keep="decisions", **BURSTY | how).tables["decisions"]


def fits(limiter: str, past: list[int], now: int) -> bool:
    """The definition, from all earlier admissions (ns) and without any state."""
    if limiter == "sliding_log":
        return sum(t > now - SECOND for t in past) < RATE
    if limiter.endswith("window"):
        current, previous = (sum(t // SECOND == now // SECOND - back for t in past) for back in (0, 1))
        weight = 1 - Fraction(now % SECOND, SECOND) if limiter == "sliding_window" else 0
        return current + weight * previous < RATE
    return all((len(past) - i + 1 - BURST) * SECOND <= RATE * (now - t) for i, t in enumerate(past))


@pytest.mark.parametrize("limiter", LIMITERS)
@pytest.mark.parametrize("ties", [False, True])
@pytest.mark.exact_rows
def test_every_decision_follows_the_definition(limiter: str, ties: bool) -> None:
    even = {"profile": "steady", "interarrival": "1s", "arrival_rate": 50, "duration": 10}
    rows = decisions(limiter=limiter, **even if ties else {})
    past: list[int] = []
    for row in rows:
        now = round(row["time"] * SECOND)
        admitted = fits(limiter, past, now)
        assert admitted != math.isnan(row["wait"])
        past += [now] * admitted
    assert 100 < len(past) < 0.8 * len(rows)


@pytest.mark.exact_rows
def test_gcra_stays_a_token_bucket_in_a_long_overload() -> None:
    long = {"profile": "steady", "rate_limit": 3e6, "rate_burst": 50, "arrival_rate": 5e6, "duration": 0.05}
    bucket, gcra = (decisions(limiter=name, **long) for name in ("token_bucket", "gcra"))
    np.testing.assert_array_equal(bucket["wait"], gcra["wait"])
    thousandths, exact = 50_000, []
    for gap in np.diff(np.rint(gcra["time"] * SECOND).astype(np.int64), prepend=0).tolist():
        thousandths = min(50_000, thousandths + 3 * gap)
        exact.append(thousandths >= 1000)
        thousandths -= 1000 * exact[-1]
    np.testing.assert_array_equal(gcra["wait"] == 0, exact)


@pytest.mark.parametrize("burst", [0, 5])
def test_a_leaky_bucket_delays_the_excess_like_nginx(burst: int) -> None:
    excess, last = 0.0, -math.inf
    rows = decisions(limiter="leaky_bucket", rate_burst=burst + 1)
    for row in rows:
        new = max(0, excess - RATE * (row["time"] - last) + 1)
        assert row["wait"] == pytest.approx(new / RATE if new <= burst else math.nan, abs=2e-9, nan_ok=True)
        if new <= burst:
            excess, last = new, row["time"]
    leaves = (rows["time"] + rows["wait"])[rows["wait"] >= 0]
    assert np.diff(leaves).min() >= 1 / RATE - 2e-9


@pytest.mark.parametrize("limiter", ["token_bucket", "fixed_window", "sliding_log"])
@pytest.mark.parametrize("coordination", ["local", "split", "central"])
@pytest.mark.exact_rows
def test_rejections_agree_with_queueing_theory(limiter: str, coordination: str) -> None:
    how = {"limiter": limiter, "coordination": coordination, "nodes": 3, "rate_limit": 6, "rate_burst": 3}
    how |= {"node_zipf": 1, "pinned_share": 0.2, "tenants": 2, "tenant_zipf": 1, "per_tenant": True}
    how |= {"arrival_rate": 14, "warmup": 20, "duration": 1000}
    found = dl.sweep(MODEL, **how, reps=20, seed=1).stats("rejected")
    assert abs(found["mean"] - dl.run(MODEL, **how).theory["rejected"]) < 4 * found["se"] < 0.006


def test_peaks_agree_with_a_search_of_all_spans() -> None:
    run = dl.run(MODEL, keep=True, **BURSTY | {"nodes": 5, "coordination": "local"})
    rows = run.tables["decisions"]
    times = rows["time"][rows["wait"] >= 0]
    first, last = np.triu_indices(len(times))
    span, count = times[last] - times[first], last - first + 1
    assert run.peak_admitted == count[span < 1].max() > 64
    assert run.peak_burst == pytest.approx((count - RATE * span).max())
    for table in (run.series["load"], run.tables["node_totals"], run.tables["tenant_totals"]):
        assert table["admitted"]["num"].sum() == len(times)
        assert table["offered"]["num"].sum() == len(rows)


@pytest.mark.may_warn("input: gives a single pulse")
def test_only_a_fixed_window_passes_twice_the_limit_at_its_edge() -> None:
    peak = {name: dl.run(MODEL, limiter=name, nodes=1, **EDGE).peak_admitted for name in LIMITERS}
    assert 1980 < peak["fixed_window"] <= 2000
    assert peak["sliding_log"] == 1000
    assert peak["sliding_window"] < 1100


def test_without_coordination_nodes_admit_ten_times_or_a_tenth() -> None:
    local = dl.run(MODEL, coordination="local", arrival_rate=20_000)
    assert local.overshoot == pytest.approx(9, abs=0.01) and local.false_rejects == 0
    split = dl.run(MODEL, coordination="split", pinned_share=1, arrival_rate=2000)
    assert split.false_rejects == pytest.approx(0.9, abs=0.001) and split.overshoot == 0


@pytest.mark.parametrize(("nodes", "interval"), [(10, 0.01), (10, 0.03), (4, 0.07)])
def test_gossip_overshoots_by_what_the_others_admit_in_half_an_interval(nodes: int, interval: float) -> None:
    how = {"limiter": "fixed_window", "coordination": "gossip", "arrival_rate": 1000 * nodes, "reps": 6}
    found = dl.sweep(MODEL, **how, nodes=nodes, gossip_interval=interval, seed=1)
    assert found.mean("overshoot") == pytest.approx((nodes - 1) * interval / 2, rel=0.1)
    assert found.mean("message_rate") == pytest.approx(2 * nodes * (nodes - 1) / interval)


def test_gossiping_buckets_repay_their_bursts() -> None:
    run = dl.run(MODEL, coordination="gossip", gossip_interval=0.5, arrival_rate=5000, duration=100)
    assert run.admitted == pytest.approx(1000, rel=0.02) and run.peak_burst > 500


@pytest.mark.parametrize(
    ("how", "like"),
    [
        ({"coordination": "gossip", "gossip_interval": 1e-6}, {"coordination": "central", "central_rtt": 0}),
        ({"coordination": "gossip", "gossip_interval": 1e6}, {"coordination": "local"}),
        ({"coordination": "leased", "lease_tokens": 1}, {"coordination": "central"}),
    ],
)
def test_extreme_settings_equal_a_simpler_design(how: dict[str, Any], like: dict[str, Any]) -> None:
    np.testing.assert_array_equal(decisions(nodes=3, **how)["wait"], decisions(nodes=3, **like)["wait"])


def test_leases_save_round_trips_and_strand_tokens() -> None:
    central = dl.run(MODEL, coordination="central", arrival_rate=500)
    leased = dl.run(MODEL, coordination="leased", arrival_rate=500)
    assert central.added_latency_mean == pytest.approx(0.002)
    assert leased.message_rate == pytest.approx(central.message_rate / 10, rel=0.02)
    # One request per batch waits for the whole round trip, and those that arrive meanwhile for half of it.
    assert leased.added_latency_mean == pytest.approx((0.002 + 50 * 0.002 * 0.001) / 10, rel=0.03)
    stranded = dl.run(MODEL, coordination="leased", arrival_rate=500, nodes=100, lease=0.01)
    assert leased.false_rejects < 0.001 and stranded.false_rejects > 0.2


def test_a_limit_per_tenant_is_fair_and_a_shared_one_favours_the_largest() -> None:
    how = {"coordination": "central", "tenants": 4, "tenant_zipf": 1, "arrival_rate": 5000}
    shares = 1 / np.arange(1, 5)
    jain = shares.sum() ** 2 / (4 * (shares**2).sum())
    assert dl.run(MODEL, **how).fairness == pytest.approx(jain, abs=0.02)
    assert dl.run(MODEL, **how, per_tenant=True).fairness == pytest.approx(1, abs=1e-4)


@pytest.mark.parametrize("coordination", COORDINATIONS)
@pytest.mark.may_warn("flat_axis")
def test_no_design_leaves_its_envelope(coordination: str) -> None:
    refused = {"gossip": "sliding_log", "leased": "leaky_bucket"}.get(coordination)
    how = BURSTY | {"nodes": [1, 4], "limiter": [name for name in LIMITERS if name != refused]}
    assert not dl.sweep(MODEL, **how, coordination=coordination, reps=10).mean("violations").any()


@pytest.mark.parametrize(
    ("how", "text"),
    [
        ({"nodes": 200}, "rate_burst is 100 for 200 nodes"),
        ({"limiter": "fixed_window", "rate_limit": 0.5}, "at least 1 request, got 0.5"),
        ({"limiter": "sliding_log", "rate_window": 3600}, "at most 1000000 requests"),
        ({"limiter": "sliding_log", "coordination": "gossip"}, "counts, not logs"),
        ({"limiter": "leaky_bucket", "coordination": "leased"}, "cannot space requests"),
        ({"duration": 1, "warmup": 3}, "must be shorter than duration"),
    ],
)
def test_what_is_refused(how: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **how)


@pytest.mark.parametrize("limiter", LIMITERS)
@pytest.mark.parametrize("rate", [1, 5])
def test_a_flood_gets_all_of_a_small_limit(limiter: str, rate: int) -> None:
    run = dl.run(MODEL, limiter=limiter, nodes=1, rate_limit=rate, arrival_rate=300, duration=102, seed=1)
    assert run.admitted == pytest.approx(rate, rel=0.02) and run.violations == 0


@pytest.mark.parametrize("limiter", ["token_bucket", "sliding_log"])
@pytest.mark.may_warn("unsettled")
def test_no_steady_state_is_offered_for_a_few_cycles_of_an_overload(limiter: str) -> None:
    run = dl.run(MODEL, limiter=limiter, nodes=1, rate_limit=1, warmup=2.2, duration=2.8, seed=1)
    assert run.admitted == 0 and math.isnan(run.theory.get("admitted", math.nan))


def test_a_limit_that_rounding_cuts_is_warned_about() -> None:
    with pytest.warns(dl.DistlabWarning, match="1.67 requests is rounded down to 1"):
        dl.run(MODEL, nodes=600, limiter="fixed_window")
