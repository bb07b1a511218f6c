"""Faults of shards, and the table of requests."""

import pytest

import distlab as dl

MODEL = "sharding.partitioned_store"
EVEN = {"shards": 4, "keys": 4000, "zipf": 0, "duration": 10, "arrival_rate": 1000}


def test_a_crashed_shard_fails_its_share_of_the_reads_and_every_scan():
    run = dl.run(MODEL, **EVEN, faults="kind=crash, node=1, time=2s, duration=5s", keep="events")
    rows = run.tables["events"]
    during, scans = (rows["start"] >= 2) & (rows["start"] < 7), rows["calls"] == 4
    assert rows["failed"][during & scans].all() and (rows["end"][rows["failed"]] >= 2).all()
    assert not rows["failed"][rows["start"] >= 7].any()
    assert rows["failed"][during & ~scans].mean() == pytest.approx(0.25, abs=0.02)
    assert run.success_ratio == pytest.approx(1 - rows["failed"].mean())
    assert run.latency_mean == pytest.approx((rows["end"] - rows["start"])[~rows["failed"]].mean())


def test_slow_shards_are_slower_queues():
    slow = dl.run(MODEL, **EVEN, faults="kind=slow, target=each, time=0, amount=2")
    assert slow.latency_mean == pytest.approx(dl.run(MODEL, **EVEN, node_rate=500).latency_mean, rel=1e-3)


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_no_key_is_lost_when_moves_meet_faults(kind):
    moving = {"change": 2, "batch": 10, "write_fraction": 0.5, "split_keys": 100}
    run = dl.run(MODEL, **EVEN, **moving, faults=f"kind={kind}, target=each, rate=1, duration=0.2s")
    assert run.moves > 5 and run.keys_audited == 4000 and run.violations == 0


def test_a_pause_without_end_leaves_the_calls_of_its_shard_unanswered():
    run = dl.run(MODEL, **EVEN, faults="kind=pause, node=0, time=0")
    assert run.unanswered == pytest.approx(1 / run.params["shards"], abs=0.05) and run.latency_max < 1
    assert run.success_ratio == pytest.approx(1 - run.unanswered)
