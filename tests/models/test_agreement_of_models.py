"""Models that can describe the same system agree, and every model obeys the laws that hold for any system.

Two means agree if they differ by less than LIMIT standard errors of their difference. Each comparison also
bounds that standard error, so that it cannot pass by being vague.
"""

from __future__ import annotations

import itertools
import math
from typing import Any, NamedTuple

import numpy as np
import pytest

import distlab as dl

LIMIT = 4.5
REPS = 12
PATIENT = {"timeout": None, "max_attempts": 1}


class Mean(NamedTuple):
    value: float
    se: float = 0.0


def means(model: str, *columns: str, **params: Any) -> list[Mean]:
    sweep = dl.sweep(model, seed=1, threads=1, progress=False, **{"reps": REPS} | params)
    return [Mean(float(s["mean"]), float(np.nan_to_num(s["se"]))) for s in map(sweep.stats, columns)]


def assert_agree(found: dict[str, list[Mean]], precision: float = 0.05) -> None:
    for (one, first), (other, second) in itertools.combinations(found.items(), 2):
        for a, b in zip(first, second, strict=True):
            se = math.hypot(a.se, b.se)
            assert abs(a.value - b.value) <= LIMIT * se + 1e-9, f"{one}: {a}, {other}: {b}"
            assert se <= precision * abs(a.value), f"{one}: {a}, {other}: {b}"


@pytest.mark.parametrize(
    ("rate", "gaps", "service", "servers"),
    [(60, "exponential(1)", "exponential(10ms)", 1), (280, "exponential(1)", "gamma(10ms, 2)", 4)],
    ids=["M/M/1", "M/G/4"],
)
def test_a_queue_without_a_limit(rate: int, gaps: str, service: str, servers: int) -> None:
    jobs, column = 6000, "latency_mean"
    same = {"service": service, "interarrival": gaps}
    timed = {"duration": jobs / rate, "warmup": 2}
    found = {
        "station": means("queueing.station", column, arrival_rate=rate, servers=servers, jobs=jobs, **same),
        "graph": means(
            "services.graph", column, arrival_rate=rate, workers=servers, queue=None, jobs=jobs, **same,
            **PATIENT,
        ),
        "load_balancer": means(
            "services.load_balancer", column, offered_load=rate * 0.01 / servers, servers=1, workers=servers,
            **same, **timed,
        ),
        "queue": means(
            "messaging.queue", column, arrival_rate=rate, consumers=servers, prefetch=1, poison=0, **same,
            **timed,
        ),
        "network": means(
            "queueing.network", "response", method="simulation", load="open", arrival_rate=rate,
            service=service, servers=servers, discipline="fifo", **timed,
        ),
        "tier": means(  # a cache that never hits, in front of an origin with a queue
            "caching.tier", "read_latency_mean", read_rate=rate, write_rate=0, absent_share=1, delay=0,
            recompute=service, workers=servers, initial_cache="cold", **timed,
        ),
    }  # fmt: skip
    assert_agree(found)


def test_a_queue_with_a_limit() -> None:
    """G/D/2/5: two jobs in service and three that wait."""
    same = {"service": "10ms", "interarrival": "gamma(1, 2)"}
    timed, columns = {"duration": 30, "warmup": 2}, ("latency_mean", "success_ratio")
    found = {
        "station": means(
            "queueing.station", *columns, arrival_rate=180, servers=2, capacity=5, jobs=5000, **same
        ),
        "graph": means(
            "services.graph", *columns, arrival_rate=180, workers=2, queue=3, jobs=5000, **same, **PATIENT
        ),
        "load_balancer": means(
            "services.load_balancer", *columns, offered_load=0.9, servers=1, workers=2, queue=3, **same,
            **timed,
        ),
        "queue": means(
            "messaging.queue", *columns, arrival_rate=180, consumers=2, prefetch=1, poison=0, queue=5,
            max_attempts=1, **same, **timed,
        ),
    }  # fmt: skip
    assert_agree(found, 0.01)


@pytest.mark.parametrize("think_time", ["exponential(100ms)", "100ms"])
def test_a_closed_loop(think_time: str) -> None:
    same = {"clients": 10, "think_time": think_time, "service": "exponential(10ms)", "load": "closed"}
    found = {
        "station": means("queueing.station", "latency_mean", "throughput", jobs=5000, **same),
        "graph": means("services.graph", "latency_mean", "goodput", workers=1, jobs=5000, **same, **PATIENT),
        "network": means("queueing.network", "response", "throughput", method="simulation", **same),
        "exact": means("queueing.network", "response", "throughput", reps=1, **same),
    }
    assert_agree(found, 0.02)


@pytest.mark.parametrize("wait_for", [None, 15])
def test_a_fan_out(wait_for: int | None) -> None:
    service, columns = "exponential(10ms)", ("latency_mean", "latency_p90")
    topology = dl.table(
        [
            {"name": "root", "service": "0", "calls": "leaf", "call_order": "parallel", "wait_for": wait_for},
            {"name": "leaf", "service": service, "fanout": 20},
        ]
    )
    found = {
        "fanout_latency": means(
            "queueing.fanout_latency", *columns, fanout=20, wait_for=wait_for, service=service, jobs=500
        ),
        "graph": means(
            "services.graph", *columns, topology=topology, workers=1000, arrival_rate=10, jobs=500, **PATIENT
        ),
    }
    assert_agree(found, 0.02)


POLICIES = ["lru", "fifo", "clock", "lfu", "sieve", "s3_fifo", "random", "sampled_lru", "sampled_lfu"]


@pytest.mark.parametrize(("policy", "ttl"), [*((policy, None) for policy in POLICIES), ("lru", 0.05)])
def test_the_hit_ratio_of_a_cache(policy: str, ttl: float | None) -> None:
    same = {"policy": policy, "ttl": ttl, "keys": 500, "capacity": 50, "zipf": 0.9}
    found = {
        "eviction": means("caching.eviction", "hit_ratio", request_count=6000, warmup_fraction=0.5, **same),
        "tier": means(
            "caching.tier", "hit_ratio", write_rate=0, delay=0, recompute=0, initial_cache="cold", duration=6,
            warmup=3, **same,
        ),
    }  # fmt: skip
    assert_agree(found, 0.025)


def test_two_of_three_nodes_that_are_up_nine_tenths_of_the_time() -> None:
    """Raft also needs an election after some crashes, which takes no time to speak of beside a repair."""
    down = Mean(3 * 0.1**2 * 0.9 + 0.1**3)
    quorum = dl.run("quorum.system", nodes=3, node_availability=0.9)
    chain = dl.run(
        "queueing.availability_markov", units=3, required=2, mttf=900, mttr=100, repair_crews=3, duration=1
    )
    assert 1 - quorum.availability == pytest.approx(down.value) == 1 - chain.availability
    raft = means(
        "consensus.raft", "leaderless", "unavailability", nodes=3, crash_rate=1 / 900, clients=1,
        restart="exponential(100s)", client_pace=0.1, election_timeout=0.3, election_spread=0.3,
        heartbeat_interval=0.2, sample_interval=1, duration=10300, warmup=300, heal_time=0,
    )  # fmt: skip
    leaderless, unavailable = raft[0], Mean(raft[1].value / 10000, raft[1].se / 10000)
    assert_agree({"formula": [down], "leaderless": [leaderless], "unavailability": [unavailable]}, 0.3)
    assert unavailable.value == pytest.approx(leaderless.value, rel=0.05)  # of the same outages


@pytest.mark.parametrize(("r", "w"), [(1, 1), (1, 2), (2, 2)])
@pytest.mark.former_defaults
def test_a_partial_quorum(r: int, w: int) -> None:
    """One client reads and writes one key without pause. A read that follows its write has t = 0. Each read
    in between gives the write a round trip more, which leaves a quarter of the chance that it is missed.
    """
    reads = 0.3
    store = means(
        "replication.leaderless_quorum_kv", "stale_fraction", "read_latency_mean", "write_latency_mean",
        nodes=3, n=3, r=r, w=w, coordinator="client", read_repair="none", delay="exponential(10ms)",
        clients=1, client_pace=1e6, keys=1, read_fraction=reads, duration=60, heal_time=0,
        check_history=False,
    )  # fmt: skip
    stale, *latencies = means(
        "quorum.probabilistic_staleness",
        "stale_fraction",
        "read_latency_mean",
        "write_latency_mean",
        r=r,
        w=w,
        trials=5000,
    )
    later = (1 - reads) / (1 - reads / 4)
    assert_agree(
        {"store": store, "staleness": [Mean(stale.value * later, stale.se * later), *latencies]}, 0.06
    )


@pytest.mark.parametrize(
    "leaving", [{"capacity": 5}, {"patience": "exponential(20ms)"}, {"drop_late": True, "deadline": "50ms"}]
)
def test_littles_law_counts_every_job_that_enters(leaving: dict[str, Any]) -> None:
    run = dl.run("queueing.station", arrival_rate=150, jobs=5000, warmup_fraction=0, keep="jobs", **leaving)
    jobs = run.tables["jobs"]
    stay = (jobs["departure"] - jobs["arrival"])[~np.isnan(jobs["departure"])]
    assert run.in_system_mean == pytest.approx(run.offered * (1 - run.loss) * stay.mean(), rel=1e-9)
    assert run.in_system_mean - run.queue_length_mean == pytest.approx(run.utilisation, rel=0.01)


def test_impatient_jobs_in_the_station_and_in_the_formula() -> None:
    columns = ("queue_length_mean", "in_system_mean", "utilisation")
    found = {
        "station": means(
            "queueing.station", *columns, arrival_rate=150, patience="exponential(20ms)", jobs=5000
        ),
        "analytic": means(
            "queueing.analytic", *columns, system="mmc_patience", arrival_rate=150, patience_mean=0.02, reps=1
        ),
    }
    assert_agree(found, 0.02)
