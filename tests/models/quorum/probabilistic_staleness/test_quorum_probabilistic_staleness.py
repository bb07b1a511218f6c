"""quorum.probabilistic_staleness: closed forms, published tables, every outcome of a tiny case, and a
simulation of our own with replicas that are really drawn."""

from __future__ import annotations

import itertools
import math
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "quorum.probabilistic_staleness"
ERRORS = 4  # standard errors between a simulation and the truth
COLUMNS = [
    "consistent",
    "within_k",
    "visible_after_p99",
    "visible_after_p999",
    "read_latency_p50",
    "read_latency_p999",
    "write_latency_p50",
    "write_latency_p999",
]


def agree(sweep: Any, column: str, truth: float) -> None:
    stats = sweep.stats(column)
    assert abs(stats["mean"] - truth) <= ERRORS * stats["se"] + 1e-12, column


@pytest.mark.parametrize("read_from_all", [False, True])
@pytest.mark.parametrize(
    "params",
    [
        {"t": "5ms"},
        {"n": 5, "r": 2, "w": 2, "k": 3, "write_delay": "exponential(40ms)"},
        {"n": 7, "r": 3, "w": 1, "read_delay": "exponential(2ms)", "response_delay": "exponential(1ms)"},
        {"n": 4, "r": 1, "w": 3, "write_round_trip": "exponential(30ms)", "outbound_share": 0.8},
        {"n": 4, "r": 2, "write_round_trip": "exponential(30ms)", "read_round_trip": "exponential(5ms)"},
        {"r": 2, "w": 2, "read_round_trip": "lognormal(median=5ms, p99=80ms)"},
    ],
)
def test_simulation_meets_theory(params: dict[str, Any], read_from_all: bool) -> None:
    sweep = dl.sweep(MODEL, reps=40, trials=20_000, seed=5, read_from_all=read_from_all, **params)
    for column in COLUMNS:
        if not math.isnan(sweep.theory(column)):
            agree(sweep, column, float(sweep.theory(column)))
    assert not math.isnan(sweep.theory("consistent"))
    assert not math.isnan(sweep.theory("read_latency_p999"))


# Table 4 of Bailis et al., Probabilistically Bounded Staleness for Practical Partial Quorums (PVLDB, 2012).
# (r, w): 99.9th percentiles of read and write latency, and the t of 99.9 % consistent reads, all in ms.
PUBLISHED = {
    "linkedin_ssd": {
        (1, 1): (0.66, 0.66, 1.85),
        (1, 2): (0.66, 1.63, 1.79),
        (2, 1): (1.63, 0.65, 0),
        (2, 2): (1.62, 1.64, 0),
        (3, 1): (4.14, 0.65, 0),
        (1, 3): (0.65, 4.09, 0),
    },
    "linkedin_disk": {
        (1, 1): (0.66, 10.99, 45.5),
        (1, 2): (0.65, 20.97, 43.3),
        (2, 1): (1.63, 10.9, 13.6),
        (2, 2): (1.64, 20.96, 0),
        (3, 1): (4.12, 10.89, 0),
        (1, 3): (0.65, 112.65, 0),
    },
    "yammer": {
        (1, 1): (5.58, 10.83, 1364),
        (1, 2): (5.61, 427.12, 1352),
        (2, 1): (32.6, 10.73, 202),
        (2, 2): (33.18, 428.11, 0),
        (3, 1): (219.27, 10.79, 0),
        (1, 3): (5.63, 1870.86, 0),
    },
}


@pytest.mark.parametrize("latencies", PUBLISHED)
def test_published_table(latencies: str) -> None:
    """Latencies within 5 %. The t of the paper rests on 50 of 50 000 reads, so it has an error of its own."""
    run = dl.run(MODEL, latencies=latencies, read_from_all=True, trials=1_000_000, keep="settings")
    found = {(row["r"], row["w"]): row for row in run.tables["settings"]}
    assert list(found) == list(itertools.product((1, 2, 3), repeat=2))
    for pair, (read, write, t) in PUBLISHED[latencies].items():
        row = found[pair]
        assert 1e3 * row["read_latency_p999"] == pytest.approx(read, rel=0.05)
        assert 1e3 * row["write_latency_p999"] == pytest.approx(write, rel=0.05)
        assert 1e3 * row["visible_after_p999"] == pytest.approx(t, rel=0.2, abs=0.05)


def test_regions_as_published() -> None:
    """Section 5.5 of the same paper: 33 % right after the write if replicas are 75 ms apart."""
    far = {"latencies": "linkedin_disk", "region_delay": "75ms", "read_from_all": True}
    assert dl.run(MODEL, **far).consistent == pytest.approx(1 / 3, abs=0.01)
    assert dl.run(MODEL, **far, t="200ms").consistent > 0.99


def outcomes(read_from_all: bool, t: int) -> dict[tuple[int, int], float]:
    """P(consistent) of two replicas by (r, w) over all 256 cases of eight delays, each short or long (ms).

    Replies are equally late only where their delays are equal, and then it does not matter which one is used.
    """
    sides = [(1, 30), (2, 9), (1, 6), (3, 20)]  # write, ack, read, response
    found = dict.fromkeys(itertools.product((1, 2), repeat=2), 0.0)
    for case in itertools.product(*sides, *sides):
        replicas = [case[:4], case[4:]]
        acknowledged = sorted(write + ack for write, ack, _, _ in replicas)
        asked = sorted(replicas, key=lambda d: d[2] + d[3]) if read_from_all else replicas
        for r, w in found:
            fresh = any(write <= acknowledged[w - 1] + t + read for write, _, read, _ in asked[:r])
            found[r, w] += fresh / 256
    return found


@pytest.mark.parametrize("read_from_all", [False, True])
@pytest.mark.parametrize("t", [0, 15])
def test_every_outcome_of_a_tiny_case(read_from_all: bool, t: int) -> None:
    sides = {
        "write_delay": "bimodal(1ms, 30ms, 0.5)",
        "ack_delay": "bimodal(2ms, 9ms, 0.5)",
        "read_delay": "bimodal(1ms, 6ms, 0.5)",
        "response_delay": "bimodal(3ms, 20ms, 0.5)",
    }
    exact = outcomes(read_from_all, t)
    assert exact[1, 1] < 1
    for (r, w), truth in exact.items():
        runs = dl.sweep(
            MODEL, n=2, r=r, w=w, t=f"{t}ms", read_from_all=read_from_all, trials=10_000, reps=20, **sides
        )
        agree(runs, "consistent", truth)


def by_hand(
    samples: np.ndarray, n: int, r: int, w: int, t: float, region: float, all_asked: bool, trials: int
) -> float:
    """P(consistent): the replicas that are asked, and the regions of both clients, are drawn at random."""
    rng = np.random.default_rng(7)
    write, ack, read, response = rng.choice(samples, (4, trials, n))
    everyone = np.arange(n)
    writer, reader = rng.integers(0, n, (2, trials, 1))
    write_far, read_far = region * (everyone != writer), region * (everyone != reader)
    acknowledged = np.sort(write + ack + 2 * write_far, axis=1)[:, w - 1 : w]
    fresh = write + write_far <= acknowledged + t + read + read_far
    chosen = read + response + 2 * read_far if all_asked else rng.random((trials, n))
    used = np.argsort(chosen, axis=1)[:, :r]
    return float(np.take_along_axis(fresh, used, axis=1).any(axis=1).mean())


@pytest.mark.parametrize(
    ("n", "r", "w", "region", "all_asked"),
    [(3, 1, 1, 0, True), (5, 2, 2, 0, False), (6, 2, 1, 0, True), (5, 2, 2, 0.02, True)],
)
def test_measured_delays_by_hand(n: int, r: int, w: int, region: float, all_asked: bool) -> None:
    samples = np.random.default_rng(1).lognormal(-5, 1, 5000)
    law = dl.empirical(samples)
    sides = dict.fromkeys(("write_delay", "ack_delay", "read_delay", "response_delay"), law)
    trials = 200_000
    truth = by_hand(samples, n, r, w, 2e-3, region, all_asked, trials)
    sweep = dl.sweep(
        MODEL,
        n=n,
        r=r,
        w=w,
        t=2e-3,
        region_delay=region,
        read_from_all=all_asked,
        trials=trials,
        reps=10,
        **sides,
    )
    stats = sweep.stats("consistent")
    error = math.hypot(stats["se"], math.sqrt(truth * (1 - truth) / trials))
    assert abs(stats["mean"] - truth) <= ERRORS * error


@pytest.mark.parametrize(("n", "w"), [(3, 1), (3, 2), (5, 2)])
@pytest.mark.former_defaults
def test_a_store_with_messages_has_the_same_stale_reads(n: int, w: int) -> None:
    """One client of replication.leaderless_quorum_kv reads or writes, half of the time each, and pauses."""
    mean, pause = 10e-3, 20e-3  # of a message; longest pause
    at_once = float(dl.run(MODEL, n=n, w=w, trials=1).theory["stale_fraction"])
    paused = -math.expm1(-pause / mean) / (pause / mean)  # share that is still stale after a pause
    read = 1 / 4  # and after a read, which takes two messages
    truth = at_once * paused / 2 / (1 - paused * read / 2)
    runs = dl.sweep(
        "replication.leaderless_quorum_kv", nodes=n, n=n, r=1, w=w, coordinator="client", read_repair="none",
        clients=1, keys=1, client_pace=2 / pause, delay=f"exponential({mean}s)", replica_timeout=None,
        op_timeout=100, duration=200, heal_time=0, check_history=False, reps=20, progress=False,
    )  # fmt: skip
    agree(runs, "stale_fraction", truth)


def test_a_tail_that_one_formula_describes() -> None:
    """With exponential writes, stale reads fade as exp(-r t / mean), whatever the other delays are."""
    t = np.array([0, 10, 20, 40]) * 1e-3
    odd = {
        "ack_delay": "pareto(1.5, 1ms)",
        "read_delay": "uniform(0, 9ms)",
        "response_delay": "weibull(0.5, 5ms)",
    }
    stale = dl.sweep(MODEL, n=5, r=2, t=t, trials=100_000, reps=10, **odd)["stale_fraction"]
    assert stale[1:] / stale[0] == pytest.approx(np.exp(-2 * t[1:] / 10e-3), rel=0.05)


def test_overlapping_quorums_are_never_stale() -> None:
    odd = {"write_delay": "pareto(1.1, 1ms)", "region_delay": "75ms"}
    sweep = dl.sweep(MODEL, n=5, r=[1, 3, 5], w=[5, 3, 1], trials=2_000, read_from_all=True, **odd)
    overlap = np.add.outer(np.array([1, 3, 5]), np.array([5, 3, 1])) > 5
    assert np.all(sweep["consistent"][overlap] == 1)
    assert np.all(sweep["visible_after_max"][overlap] == 0)
    assert np.all(sweep["consistent"][~overlap] < 1)


def test_the_table_is_that_of_single_runs() -> None:
    all_pairs = dl.run(MODEL, n=4, r=2, w=3, t="3ms", trials=5_000, keep="settings").tables["settings"]
    for row in all_pairs:
        alone = dl.run(MODEL, n=4, r=int(row["r"]), w=int(row["w"]), t="3ms", trials=5_000)
        for column in all_pairs.dtype.names[2:]:
            assert row[column] == pytest.approx(alone[column]), column
    many = dl.run(MODEL, n=30, r=20, w=2, trials=100, keep="settings")
    assert len(many.tables["settings"]) == 16 * 16
    assert many.consistent == dl.run(MODEL, n=30, r=20, w=2, trials=100).consistent


@pytest.mark.parametrize("column", ["consistent", "within_k"])
def test_the_planted_bug_shows(column: str) -> None:
    scope = {"n": 5, "r": 2, "w": 2, "trials": 20_000, "reps": 20, "seed": 1}
    sweep = dl.sweep(MODEL, **scope, bug="replicas_drawn_with_replacement")
    assert sweep.stats(column)["mean"] < sweep.theory(column) - 10 * sweep.stats(column)["se"]


@pytest.mark.parametrize(
    ("params", "why"),
    [
        ({"r": 4}, "at most n = 3"),
        ({"n": 2, "w": 3}, "at most n = 2"),
        ({"t": -1}, "t = -1"),
        ({"write_delay": "uniform(-2ms, 9ms)"}, "write_delay"),
        ({"latencies": "yammer", "read_round_trip": "5ms"}, "latencies=given"),
    ],
)
def test_what_is_refused(params: dict[str, Any], why: str) -> None:
    with pytest.raises(ValueError, match=why):
        dl.run(MODEL, **params)


def test_the_series_is_what_runs_with_each_t_give() -> None:
    scope = {"n": 5, "r": 2, "trials": 2000, "seed": 1}
    series = dl.run(MODEL, **scope, interval=0.002, keep="series").tables["series"]
    consistent = series["consistent"]["num"] / series["consistent"]["den"]
    assert list(consistent[:4]) == [dl.run(MODEL, **scope, t=t).consistent for t in series["time"][:4]]
    assert consistent[-2] < consistent[-1] == 1


def test_the_events_give_the_metrics() -> None:
    one = dl.run(MODEL, n=5, r=2, w=2, t=0.001, read_from_all=True, trials=1000, keep="events", seed=1)
    events = one.tables["events"]
    assert list(events["trial"]) == list(range(1000))
    assert events["consistent"].mean() == one.consistent < 1
    for column in ("write_latency", "read_latency", "visible_after"):
        assert events[column].mean() == pytest.approx(one[f"{column}_mean"])
