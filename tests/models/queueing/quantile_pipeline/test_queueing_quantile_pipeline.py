"""queueing.quantile_pipeline: against closed forms, a second simulation in Python, and other sketches."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "queueing.quantile_pipeline"
ERRORS = 4  # standard errors between a simulation and the truth
ALIKE: dict[str, Any] = {"slow_servers": 0, "scrape_interval": None}
FREEZE: dict[str, Any] = {
    "servers": 1,
    "jobs": 20_000,
    "stall": 100,
    "clients": 1,
    "service": "1ms",
} | ALIKE


def far(sweep: Any, column: str) -> Any:
    """The largest distance from theory over the points of a sweep, in standard errors."""
    stats, theory = sweep.stats(column), sweep.theory(column)
    assert not np.isnan(theory).any(), column
    return np.max(np.abs(stats["mean"] - theory) / stats["se"])


def test_the_average_of_ten_p99s() -> None:
    """Exponential latencies of mean 10 ms, one of ten servers is ten times slower: 87.5, not 230.3 ms."""
    ten = {"slow_servers": 1, "jobs": 1_000_000, "sketch": "exact", "scrape_interval": None}
    average = dl.run(MODEL, aggregation="average", **ten).theory
    merged = dl.run(MODEL, **ten).theory
    assert average["shown_quantile"] == pytest.approx(0.001 * (9 * 10 + 100) * math.log(100) / 10, rel=1e-3)
    assert merged["shown_quantile"] == merged["true_quantile"] == pytest.approx(0.2303, rel=1e-3)
    sweep = dl.sweep(
        MODEL, aggregation=["merge", "average", "max"], **(ten | {"jobs": 50_000}), reps=40, seed=1
    )
    assert far(sweep, "shown_quantile") <= ERRORS


@pytest.mark.parametrize(
    "service", ["exponential(10ms)", "lognormal(median=5ms, sigma=1)", "uniform(1ms, 9ms)"]
)
def test_simulation_meets_theory(service: str) -> None:
    points = {"quantile": [0.5, 0.95], "slow_servers": [0, 3], "aggregation": ["merge", "average", "max"]}
    fixed = {"service": service, "sketch": "exact", "jobs": 5003, "scrape_interval": None}
    sweep = dl.sweep(MODEL, **points, **fixed, reps=60, seed=2)
    for column in ("shown_quantile", "true_quantile", "latency_mean", "true_latency_mean"):
        assert far(sweep, column) <= ERRORS, column


def test_the_mean_with_freezes_meets_theory() -> None:
    points = {"stall": [0.5, 5], "stalls": [1, 4], "measure": ["intended_start", "send", "service_start"]}
    sweep = dl.sweep(MODEL, **points, jobs=10_000, reps=60, seed=3)
    assert far(sweep, "latency_mean") <= ERRORS
    assert far(sweep, "true_latency_mean") <= ERRORS


@pytest.mark.exact_rows
def test_a_freeze_hides_from_a_client_that_waits() -> None:
    """100 s of replies in 1 ms, then a freeze of 100 s (Tene): the tool says 11 ms, users wait 25 s."""
    tool = dl.run(MODEL, load="skipping", quantile=0.9999, sketch="exact", **FREEZE)
    assert tool.shown_quantile == pytest.approx(0.001)
    assert tool.latency_mean == pytest.approx((10_000 * 0.001 + 100.001) / 10_001)
    assert tool.recorded == pytest.approx(10_001 / 20_000)
    users = dl.run(MODEL, quantile=0.75, sketch="exact", **FREEZE)
    assert users.shown_quantile == users.true_quantile == pytest.approx(50.001)
    assert users.latency_mean == users.theory["latency_mean"] == pytest.approx(25.0035)
    mended = dl.run(MODEL, load="skipping", corrected=True, quantile=0.75, sketch="exact", **FREEZE)
    assert mended.shown_quantile == pytest.approx(50, rel=1e-3)


def test_a_queueing_network_hides_the_same_freeze() -> None:
    """queueing.network shares no code with this model; its clients leave out requests as well."""
    net = {"load": "skipping", "method": "simulation", "clients": 1, "arrival_rate": 100, "service": "1ms",
           "warmup": 0, "duration": 200, "pause": 100, "pause_start": 100}  # fmt: skip
    other = dl.run("queueing.network", **net, measure="send")
    tool = dl.run(MODEL, load="skipping", measure="send", **FREEZE)
    assert tool.latency_mean == pytest.approx(other.latency_mean, rel=0.01)
    assert tool.true_latency_mean == pytest.approx(other.true_latency_mean, rel=0.001)
    assert 1 - tool.recorded == pytest.approx(other.omitted, abs=0.001)


def second_simulation(
    load: str, measure: str, clients: int, stall: float, stalls: int, service: float
) -> Any:
    """Latencies in ms, request by request; time goes on in steps of 1 ms, unless the servers are frozen."""
    n, gap = 400, 10
    begins = [int((k + 0.5) * n * gap / stalls) for k in range(stalls)]
    frozen = {t for begin in begins for t in range(begin, begin + int(stall))}
    free, found = [0] * clients, []
    for i in range(n):
        due, client = i * gap, i % clients
        if load == "skipping" and free[client] > due:
            continue
        sent = due if load == "open" else max(due, free[client])
        now = sent
        while now in frozen:
            now += 1
        started, left = now, service
        while left > 0:
            left -= now not in frozen
            now += 1
        free[client] = now
        found.append(now - {"intended_start": due, "send": sent, "service_start": started}[measure])
    return found


@pytest.mark.parametrize("load", ["open", "skipping", "paced"])
@pytest.mark.parametrize("measure", ["intended_start", "send", "service_start"])
@pytest.mark.parametrize(
    "clients, stall, stalls, service", [(1, 700, 1, 3), (3, 150, 4, 14), (2, 55, 20, 26)]
)
@pytest.mark.exact_rows
def test_freezes_and_clients_step_by_step(
    load: str, measure: str, clients: int, stall: float, stalls: int, service: float
) -> None:
    found = second_simulation(load, measure, clients, stall, stalls, service)
    run = dl.run(
        MODEL, load=load, measure=measure, clients=clients, stall=stall / 1000, stalls=stalls, jobs=400,
        service=service / 1000, servers=1, sketch="exact", quantile=0.9, **ALIKE,
    )  # fmt: skip
    assert run.recorded * 400 == pytest.approx(len(found))
    assert 1000 * run.latency_mean == pytest.approx(np.mean(found))
    assert 1000 * run.shown_quantile == pytest.approx(sorted(found)[math.ceil(0.9 * len(found)) - 1])


def test_a_dashboard_shows_a_freeze_in_the_window_after_it() -> None:
    run = dl.run(
        MODEL, load="skipping", keep="windows", deadline="100ms", **(FREEZE | {"scrape_interval": 10})
    )
    windows = run.tables["windows"]
    assert list(windows["replies"]) == [1000] * 10 + [0] * 10 + [1]
    assert (windows["shown_quantile"] > 1).sum() == 1
    assert (windows["true_quantile"] > 1).sum() == 10
    assert run.late_windows == pytest.approx(1 / 21)
    assert run.late == pytest.approx(0.5, abs=0.001)


def test_sketches_err_as_much_as_they_promise() -> None:
    points = {"relative_accuracy": [0.001, 0.01, 0.1], "quantile": [0.5, 0.99, 0.9999]}
    sweep = dl.sweep(MODEL, **points, bins=100_000, slow_servers=1, jobs=20_000, reps=20, seed=4)
    error = np.abs(sweep.array["quantile_error"])
    assert (error.reshape(3, 3, -1).max(axis=(1, 2)) <= np.array([0.001, 0.01, 0.1]) * (1 + 1e-9)).all()
    hdr = dl.sweep(MODEL, sketch="hdr", quantile=[0.5, 0.99], slow_servers=1, jobs=20_000, reps=20, seed=4)
    assert np.abs(hdr.array["quantile_error"]).max() <= 1 / 128
    merged = dl.sweep(
        MODEL,
        sketch=["ddsketch", "hdr", "buckets", "exact"],
        slow_servers=1,
        scrape_interval=5,
        reps=5,
        seed=5,
    )
    assert (merged.array["merge_error"] == 0).all()


def test_bounds_with_a_ratio_of_121_percent_are_ten_percent_right() -> None:
    """The geometric middle of a bucket differs from every value in it by at most the root of the ratio."""
    quantiles = [0.1, 0.3, 0.5, 0.7, 0.9, 0.99, 0.999]
    points = {"bucket_ratio": [1.21, 1.5], "quantile": quantiles}
    buckets = {"sketch": "buckets", "interpolation": "middle"}
    sweep = dl.sweep(MODEL, **points, **buckets, slow_servers=1, jobs=20_000, reps=10, seed=6)
    worst = np.abs(sweep.array["quantile_error"]).reshape(2, -1).max(axis=1)
    assert worst[0] <= 0.1
    assert 0.15 < worst[1] <= math.sqrt(1.5) - 1


def test_sorted_values_lie_in_the_band() -> None:
    """Dvoretzky, Kiefer, Wolfowitz and Massart: all quantiles at once, in 95 % of the samples or more."""
    n, reps, quantiles = 2000, 400, np.linspace(0.05, 0.95, 10)
    sweep = dl.sweep(MODEL, quantile=quantiles, jobs=n, reps=reps, seed=7, **ALIKE)
    found = np.asarray(sweep.array["true_quantile"]).reshape(len(quantiles), reps)
    distance = np.abs(1 - np.exp(-found / 0.010) - quantiles[:, None]).max(axis=0)
    inside = np.mean(distance <= math.sqrt(math.log(2 / 0.05) / (2 * n)) + 1 / n)
    assert inside >= 0.95
    low, high = (np.asarray(sweep.array[f"quantile_{end}"]).reshape(found.shape) for end in ("low", "high"))
    truth = -0.010 * np.log(1 - quantiles)[:, None]
    assert np.mean((low <= truth) & (truth <= high)) == pytest.approx(0.955, abs=0.015)


# What users wait in a freeze, in ns: known without drawing anything.
WAITS = np.concatenate(
    [np.full(10_000, 10**6), 100 * 10**9 + 10**6 - np.arange(10_000, dtype=np.int64) * 10**7]
)


@pytest.mark.parametrize("quantile", [0.25, 0.6, 0.9, 0.999])
@pytest.mark.exact_rows
def test_ddsketch_agrees_with_its_authors(quantile: float) -> None:
    theirs = pytest.importorskip("ddsketch", reason="optional: ddsketch is not installed").DDSketch(0.01)
    for value in WAITS:
        theirs.add(float(value))
    rank = math.ceil(quantile * len(WAITS)) - 1  # their quantile q has rank q (n - 1), from 0
    expected = theirs.get_quantile_value((rank + 0.5) / (len(WAITS) - 1))
    ours = dl.run(MODEL, quantile=quantile, **FREEZE).shown_quantile
    assert 1e9 * ours == pytest.approx(expected, rel=1e-9)


@pytest.mark.parametrize("quantile", [0.6, 0.9, 0.999])
@pytest.mark.exact_rows
def test_tdigest_agrees_with_another(quantile: float) -> None:
    """Values in descending order above a gap are the hardest: both may be off by one centroid."""
    package = pytest.importorskip("datasketches", reason="optional: datasketches is not installed")
    theirs = package.tdigest_double(100)
    for value in WAITS:
        theirs.update(float(value))
    ours = dl.run(MODEL, sketch="tdigest", quantile=quantile, **FREEZE)
    ranks = [np.mean(WAITS <= value) for value in (1e9 * ours.shown_quantile, theirs.get_quantile(quantile))]
    centroid = quantile * (1 - quantile) * (4 * math.log(len(WAITS) / 100) + 24) / 100
    assert abs(ranks[0] - ranks[1]) <= centroid / 2
    assert abs(ours.rank_error) <= centroid


@pytest.mark.parametrize(
    "wrong, words",
    [
        ({"slow_servers": 11}, "slow_servers = 11 is above servers = 10"),
        ({"stall": 600, "stalls": 2}, "do not fit into a run of 1000 s"),
        ({"jobs": 10**8, "arrival_rate": 1e-3}, "a run is limited"),
        ({"bounds": dl.table({"bound": [1, 0.5]})}, "bounds must ascend"),
        ({"bounds": dl.table({"bound": [1, 2]}), "bucket_ratio": 2}, "either bounds or bucket_ratio"),
    ],
)
def test_what_does_not_fit_is_refused(wrong: dict[str, Any], words: str) -> None:
    with pytest.raises(ValueError, match=words):
        dl.run(MODEL, **wrong)


def test_a_correction_applies_only_to_clients_that_skip_requests() -> None:
    assert dl.run(MODEL, corrected=True, jobs=200).params["load"] == "skipping"
    with pytest.raises(ValueError, match="corrected has no effect: it applies only if load is skipping"):
        dl.run(MODEL, corrected=True, load="open")
    sweep = dl.sweep(MODEL, load=["open", "skipping"], corrected=True, service="1s", jobs=200, reps=1)
    assert sweep["recorded"].ravel()[0] == 1
