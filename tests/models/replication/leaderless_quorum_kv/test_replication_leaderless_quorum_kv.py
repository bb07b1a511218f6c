"""replication.leaderless_quorum_kv: stale reads against the closed form and a simulation of our own, what is
linearizable and what is not, and the smallest history that fails."""

from __future__ import annotations

import math
import random
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "replication.leaderless_quorum_kv"
NO = 1  # verdict
TAIL = "lognormal(median=1ms, p99=50ms)"
BUSY: dict[str, Any] = {
    "keys": 1, "client_pace": 5000, "read_fraction": 0.9, "duration": 1, "warmup": 0, "heal_time": 0,
    "delay": TAIL, "progress": False, "reps": 300, "seed": 7,
}  # fmt: skip


def refused(**params: Any) -> tuple[int, int]:
    """Runs whose history is not linearizable, and runs that violate an invariant by it."""
    runs = dl.sweep(MODEL, **BUSY, **params).array
    return int(np.sum(runs["verdict_code"] == NO)), int(runs["violations"].sum())


@pytest.mark.parametrize(("n", "r", "w"), [(3, 1, 1), (3, 1, 2), (5, 2, 2), (5, 3, 2), (3, 2, 2)])
@pytest.mark.former_defaults
def test_random_quorums_miss_each_other_as_often_as_the_closed_form_says(n: int, r: int, w: int) -> None:
    runs = dl.sweep(
        MODEL, clients=1, keys=1, client_pace=200, n=n, r=r, w=w, write_to_all=False, read_repair="none",
        duration=20, heal_time=0, reps=30, seed=3, progress=False,
    )  # fmt: skip
    stats, exact = runs.stats("stale_fraction"), math.comb(n - w, r) / math.comb(n, r)
    assert runs.theory("stale_fraction") == pytest.approx(exact)
    assert abs(stats["mean"] - exact) <= 4 * stats["se"]


@pytest.mark.former_defaults
def test_enumerating_who_is_asked_gives_the_closed_form_exactly() -> None:
    ways = dl.enumerate(
        MODEL, clients=1, keys=1, r=1, w=1, write_to_all=False, read_repair="none", client_pace=100,
        duration=0.08, warmup=0, heal_time=0, seed=5,
    )  # fmt: skip
    assert ways.expect("stale_fraction") == pytest.approx(2 / 3)


def stale_by_hand(operations: int, rng: random.Random, mean: float = 5e-3, think: float = 5e-3) -> float:
    """R = W = 1, one client, three replicas of six servers, all written: only the last write matters."""
    time, arrivals, stale, reads = 0.0, None, 0, 0
    for _ in range(operations):
        time += rng.uniform(0, think)
        asks, coordinator = rng.random() < 0.5, rng.randrange(6)
        begun = time + rng.expovariate(1 / mean)

        def there(replica: int, since: float, coordinator: int = coordinator) -> float:
            return since if replica == coordinator else since + rng.expovariate(1 / mean)

        if asks:
            replica = coordinator if coordinator < 3 else rng.randrange(3)
            read = there(replica, begun)
            if arrivals:
                reads += 1
                stale += arrivals[replica] > read
            time = there(replica, read)
        else:
            arrivals = [there(i, begun) for i in range(3)]
            time = min(there(i, at) for i, at in enumerate(arrivals))
        time += rng.expovariate(1 / mean)
    return stale / reads


@pytest.mark.former_defaults
def test_stale_reads_are_as_frequent_as_by_hand() -> None:
    runs = dl.sweep(
        MODEL, clients=1, keys=1, client_pace=400, r=1, w=1, read_repair="none", delay="exponential(5ms)",
        op_timeout=100, duration=300, warmup=0, heal_time=0, reps=20, seed=11, progress=False,
    )  # fmt: skip
    stats = runs.stats("stale_fraction")
    own = [stale_by_hand(20_000, random.Random(k)) for k in range(20)]
    error = math.hypot(stats["se"], np.std(own) / math.sqrt(len(own) - 1))
    assert abs(stats["mean"] - np.mean(own)) <= 4 * error


@pytest.mark.former_defaults
def test_quorums_that_overlap_are_not_enough() -> None:
    assert refused(read_repair="none")[0] > 20
    assert refused(write_back=True) == (0, 0)
    assert refused(read_repair="blocking") == (0, 0)
    wrong, violations = refused(write_back=True, read_repair="none", bug="no_write_back")
    assert wrong == violations > 20


def test_blocking_repair_cannot_repair_what_one_replica_does_not_show() -> None:
    """R = 1 and W = 3 overlap, but a single reply differs from nothing."""
    assert refused(read_repair="blocking", r=1, w=3)[0] > 200
    assert refused(write_back=True, r=1, w=3) == (0, 0)


@pytest.mark.exact_rows
def test_timestamps_of_a_quorum_need_no_clock() -> None:
    assert refused(write_back=True, skew=0.05)[0] > 200
    assert refused(write_back=True, skew=0.05, timestamps="quorum") == (0, 0)


@pytest.mark.former_defaults
def test_writes_are_lost_where_clocks_disagree() -> None:
    lost = dl.sweep(MODEL, **BUSY, write_back=True, skew=[0, 0.05]).mean("lost")
    assert lost[0] == 0 and lost[1] > 10


def test_a_store_goes_on_when_faults_end() -> None:
    faults = {"crash_rate": 1, "partition_rate": 2, "pause_rate": 1}
    faults |= {"timestamps": "quorum", "write_back": True}
    runs = dl.sweep(MODEL, duration=5, heal_time=3, reps=50, seed=2, progress=False, **faults).array
    assert not runs["stuck"].any() and not runs["violations"].any()
    with pytest.warns(dl.DistlabWarning, match="only heal_time is measured"):
        healed = dl.sweep(MODEL, duration=5, warmup=5.5, heal_time=3, reps=10, progress=False, **faults)
    assert 0 < runs["success_ratio"].mean() < 0.9 < healed.mean("success_ratio")


def test_the_smallest_history_that_fails() -> None:
    """One write and two reads: the first returns the new value, the second the old one."""
    small = {
        "nodes": 3, "keys": 1, "clients": 3, "client_pace": 1000, "read_fraction": 0.8, "duration": 0.04,
        "warmup": 0, "heal_time": 0, "read_repair": "none", "delay": TAIL,
    }  # fmt: skip
    runs = dl.sweep(MODEL, **small, reps=10_000, seed=8, progress=False)
    found = np.flatnonzero(runs.array["verdict_code"] == NO)
    verdicts = [runs.replay(0, int(k), keep="history").history.check_linearizable() for k in found]
    assert verdicts and not any(verdict.valid for verdict in verdicts)
    write, new, old = min((verdict.witness for verdict in verdicts), key=len)
    assert [op.f for op in (write, new, old)] == ["write", "read", "read"]
    assert (new.result, old.result) == (write.argument, None) and new.ret < old.call


@pytest.mark.parametrize("params", [{"n": 7}, {"r": 4}, {"w": 4}])
@pytest.mark.former_defaults
def test_what_cannot_be_is_refused(params: dict[str, int]) -> None:
    with pytest.raises(ValueError, match=r"n = \d"):
        dl.run(MODEL, **params)


@pytest.mark.filterwarnings("ignore::distlab.GuaranteeWarning")
@pytest.mark.parametrize(
    "more", [{}, {"write_back": True}, {"replica_timeout": "20ms", "loss": 0.1, "r": 1, "w": 1}]
)
def test_clocks_that_all_read_below_zero_change_nothing(more: dict[str, Any]) -> None:
    def results(jump: float) -> list[Any]:
        jumps = [dl.fault("clock_jump", node=node, at=0, amount=jump) for node in range(3)]
        setting = BUSY | {"reps": 4, "nodes": 3, "check_history": False} | more
        runs = dl.sweep(MODEL, **setting, faults=dl.faults(*jumps)).array
        return runs[["stale_fraction", "lost", "divergent_keys", "hints", "violations"]].tolist()

    assert results(-100) == results(-0.5) == results(100)
