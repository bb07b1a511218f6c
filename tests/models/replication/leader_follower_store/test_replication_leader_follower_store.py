"""replication.leader_follower_store: lag against its queue, who loses what in a failover, what each way to
acknowledge and to read promises, and every schedule of a small store."""

from __future__ import annotations

import math
import random
from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = [pytest.mark.former_defaults, pytest.mark.may_warn("overload")]
MODEL = "replication.leader_follower_store"
YES = 0  # verdict
STORM: dict[str, Any] = {
    "crash_rate": 0.2, "restart": "exponential(1s)", "partition_rate": 0.3, "failover_timeout": 0.5,
    "heartbeat_interval": 0.1, "op_timeout": 0.5, "write_rate": 200, "keys": 3, "duration": 15,
    "heal_time": 5, "reps": 30, "seed": 5, "progress": False,
}  # fmt: skip


def fault(kind: str, start: str, lasts: str | None = None) -> Any:
    """A fault of the first leader."""
    return dl.fault(kind, node=0, at=start, **({} if lasts is None else {"lasts": lasts}))


def run(**params: Any) -> Any:
    return dl.sweep(MODEL, **{"reps": 5, "seed": 1, "progress": False} | params)


def near(runs: Any, column: str, expected: float) -> None:
    stats = runs.stats(column)
    assert abs(stats["mean"] - expected) <= 4 * stats["se"]


# --- Lag


def test_a_follower_is_a_queue() -> None:
    """M/M/1: 1000 writes per second can be replayed and 950 come: p99 is ln(100) / 50 s = 92 ms."""
    runs = run(apply_time="exponential(1ms)", write_rate=950, duration=60, warmup=5, reads=0, reps=20)
    assert runs.theory("lag_p99") == pytest.approx(0.001 + math.log(100) / 50)
    for column in ("lag_mean", "lag_p99", "utilisation"):
        near(runs, column, runs.theory(column))


def test_one_in_order_is_as_slow_as_one_worker() -> None:
    queue = {"apply_time": "exponential(1ms)", "write_rate": 900, "reads": 0}
    one = run(**queue).mean("lag_mean")
    assert run(**queue, apply_workers=8, apply_conflicts=1).mean("lag_mean") == one
    assert run(**queue, apply_workers=8).mean("lag_mean") < one / 3


def test_reads_miss_the_write_of_their_session() -> None:
    """Two of three servers lag by 100 ms on average: after 50 ms, 2/3 exp(-1/2) of reads are early."""
    runs = run(
        read_routing="any", write_rate=0.5, apply_time="exponential(95.24ms)", delay=0, client_delay=0,
        think_time="50ms", duration=4000, warmup=10, reps=30,
    )  # fmt: skip
    assert runs.theory("read_your_writes") == pytest.approx(2 / 3 * math.exp(-0.5), rel=1e-3)
    near(runs, "read_your_writes", runs.theory("read_your_writes"))


def test_the_lag_over_time_shows_where_writes_wait() -> None:
    """A lock stops replay, a slow link stops the log: two different positions stay behind."""
    quiet = {"write_rate": 200, "duration": 6, "sample_interval": 0.5, "seed": 3}
    locked = dl.run(MODEL, replay_lock=3, stall_start=2, keep="lag", **quiet).tables["lag"]
    narrow = dl.run(MODEL, bandwidth=20_000, keep="lag", **quiet).tables["lag"]
    late = locked["time"] == 4.5
    assert (locked["written"] - locked["received"])[late].max() < 10
    assert (locked["received"] - locked["applied"])[late].min() > 400
    last = narrow["time"] == narrow["time"].max()
    assert (narrow["written"] - narrow["received"])[last].min() > 300
    assert (narrow["received"] - narrow["applied"])[last].max() < 10


# --- Failover


def test_what_is_under_way_dies_with_the_leader() -> None:
    """1000 writes per second, 200 ms to the followers: 200 acknowledged writes are gone."""
    dark = dl.faults(fault("crash", "10s"), fault("isolate", "10s"))
    runs = run(faults=dark, delay="200ms", reads=0, duration=25, reps=20)
    near(runs, "lost", 200)
    assert not run(faults=dark, delay="200ms", reads=0, duration=25, ack="any").array["lost"].any()


def test_a_leader_that_is_cut_off_loses_all_it_takes() -> None:
    cut = {
        "faults": dl.faults(fault("isolate", "5s", "30s")),
        "duration": 40,
        "heal_time": 3,
        "write_rate": 500,
    }
    unfenced = run(**cut, fencing="off")
    assert unfenced.mean("lost") == pytest.approx(500 * 30, rel=0.02)
    assert unfenced.mean("two_leaders") == pytest.approx(30 - 10.5, abs=0.6)
    leased = run(**cut, fencing="lease")
    assert leased.mean("lost") == pytest.approx(500 * 9.5, rel=0.07)
    assert leased.mean("two_leaders") == 0
    confirmed = run(**cut, fencing="off", ack="majority")
    assert confirmed.mean("lost") == 0 and confirmed.mean("unavailability") > 10


def test_applications_beside_the_old_leader_stay_with_it() -> None:
    """One application of three is cut off together with the leader."""
    cut = dl.faults(fault("isolate", "5s", "30s"))
    runs = run(faults=cut, duration=40, heal_time=3, fencing="off", applications=3, beside_servers=True)
    assert runs.mean("lost") == pytest.approx(1000 / 3 * 30, rel=0.05)


def test_a_leader_that_lost_its_disk_empties_its_followers() -> None:
    """It begins again with nothing, and followers take its new log in place of theirs."""
    wiped = dl.faults(dl.fault("crash", node=0, at="5s", lasts="2s", disk="lost"))
    runs = run(failover="none", faults=wiped, duration=20, warmup=8, write_rate=500, read_routing="follower")
    assert runs.mean("lost") == pytest.approx(500 * 5, rel=0.05) and runs.mean("conflicting") > 1000
    assert not runs.array["read_your_writes"].any() and runs.mean("stale_fraction") < 0.01


@pytest.mark.parametrize("node", [1, 2, 3])
def test_a_chain_closes_behind_a_server_that_is_gone(node: int) -> None:
    """Writes wait until the leader takes it for disconnected, and then only for the others."""
    gone = dl.faults(dl.fault("crash", at="5s", node=node))
    chain = {"ack": "chain", "followers": 3, "fencing": "off", "op_timeout": 60, "write_rate": 200}
    runs = run(**chain, faults=gone, duration=40, reads=0, reps=5)
    assert runs.mean("unavailability") < 10.5
    assert runs.array["write_latency_p50"].max() < 0.006


@pytest.mark.parametrize(
    "guarantee",
    [
        {"ack": "majority", "loss": 0.02},
        {"ack": "majority", "fsync": "exponential(3ms)", "read_routing": "leader", "check_history": True},
        {"ack": "all", "ack_level": "applied", "read_routing": "token"},
        {"ack": "majority", "followers": 1, "witnesses": 1, "read_routing": "leader", "check_history": True},
        {"ack": "any", "followers": 4, "ack_count": 2},
    ],
)
def test_what_is_promised_holds_in_a_storm(guarantee: dict[str, Any]) -> None:
    runs = dl.sweep(MODEL, **STORM | guarantee).array
    assert not runs["violations"].any() and not runs["lost"].any()
    assert runs["failovers"].mean() > 1
    if guarantee.get("check_history"):
        assert (runs["verdict_code"] == YES).all()


def test_an_asynchronous_store_loses_writes_in_a_storm() -> None:
    assert dl.sweep(MODEL, **STORM).mean("lost") > 1


# --- Acknowledgements


def test_writes_wait_for_the_fastest_followers() -> None:
    """The k-th of n replies, each after two exponential delays."""
    rng = random.Random(1)
    replies = np.sort(
        [[sum(rng.expovariate(100) for _ in range(2)) for _ in range(5)] for _ in range(100_000)]
    )
    for k in (1, 3, 5):
        runs = run(
            ack="any", ack_count=k, followers=5, delay="exponential(10ms)", write_rate=1, reads=0,
            duration=2000, client_delay=0, reps=10,
        )  # fmt: skip
        assert runs.mean("write_latency_mean") == pytest.approx(replies[:, k - 1].mean(), rel=0.03)


def test_postgresql_waits_and_mysql_falls_back() -> None:
    """All followers are away for 10 s."""
    alone = {
        "faults": dl.faults(fault("isolate", "5s", "10s")),
        "failover": "none",
        "duration": 20,
        "ack": "any",
    }
    waits, falls_back = run(**alone), run(**alone, ack_timeout=3)
    assert waits.mean("unavailability") == pytest.approx(10, abs=0.1) and waits.mean("fallback") == 0
    assert falls_back.mean("unavailability") == pytest.approx(3, abs=0.1)
    assert falls_back.mean("fallback") == pytest.approx(7, abs=0.1)


def test_a_level_says_what_survives() -> None:
    """The leader loses power and comes back: what was only in memory is gone, 0.1 s of it on average."""
    power = {"faults": dl.faults(fault("crash", "5s", "1s")), "failover": "none", "duration": 7, "reps": 20}
    lost = [run(**power, ack_level=level, fsync="1ms").mean("lost") for level in ("memory", "local")]
    assert lost[0] > 20 and lost[1] == 0


def test_confirmed_is_not_visible() -> None:
    """Only a write that followers have applied can be read there at once."""
    now = {"ack": "all", "think_time": 0, "read_routing": "follower"}
    assert run(**now).mean("read_your_writes") > 0.5
    assert run(**now, ack_level="applied").mean("read_your_writes") == 0


# --- Reads


def test_each_routing_keeps_its_invariant() -> None:
    early = {"think_time": "5ms", "read_gap": "5ms", "reads": 3, "keys": 10}
    found = {
        how: run(**early, read_routing=how)
        for how in ("any", "leader", "sticky", "token", "pinned", "bounded")
    }
    own = {how: runs.mean("read_your_writes") for how, runs in found.items()}
    again = {how: runs.mean("monotonic_reads") for how, runs in found.items()}
    assert own["leader"] == own["token"] == own["pinned"] == 0 < own["any"]
    assert again["leader"] == again["token"] == again["sticky"] == again["pinned"] == 0 < again["any"]
    assert found["bounded"].array["staleness_max"].max() <= 0.1 + 0.001
    assert found["token"].mean("read_latency_mean") > found["any"].mean("read_latency_mean")


def test_replicas_share_reads_but_not_writes() -> None:
    """20 % writes: each of r replicas does all writes and its share of the reads."""
    for replicas in (1, 4):
        runs = run(
            followers=replicas, read_routing="follower", write_rate=20, read_rate=80, reads=0,
            read_time="1ms", apply_time="1ms", duration=100,
        )  # fmt: skip
        assert runs.mean("utilisation") == pytest.approx(0.1 * (0.2 + 0.8 / replicas), rel=0.1)


# --- Every schedule of a small store


@pytest.mark.parametrize(
    ("bug", "broken"),
    [
        ("promote_laggard", "acknowledged_writes_kept"),
        ("ack_before_ship", "acknowledged_writes_kept"),
        ("no_fencing", "one_leader"),
        ("token_ignored_after_failover", "read_your_writes"),
    ],
)
def test_a_search_finds_each_bug(bug: str, broken: str) -> None:
    found = dl.search_schedules(MODEL, bug=bug)
    assert found.script.endswith(f"BROKEN: {broken}")


@pytest.mark.parametrize(
    "store",
    [
        {
            "scope": {"timeouts": 1, "operations": 1, "tick": "10s", "in_flight": 3},
            "fencing": "lease",
            "ack": "async",
        },
        {},
    ],
)
def test_no_schedule_violates_an_invariant_without_a_bug(store: dict[str, Any]) -> None:
    found = dl.search_schedules(MODEL, strategy="breadth_first", **store)
    assert found.verdict.startswith("Nothing found: No invariant")


@pytest.mark.parametrize(
    ("params", "words"),
    [
        ({"ack": "any", "ack_count": 3}, "ack_count = 3 is more than followers = 2"),
        ({"heartbeat_interval": 20}, "must be below failover_timeout"),
        ({"write_rate": 1e6}, "a run holds at most"),
    ],
)
def test_what_cannot_be_is_refused(params: dict[str, Any], words: str) -> None:
    with pytest.raises(ValueError, match=words):
        dl.run(MODEL, **params)


def test_the_session_checker_sees_the_same() -> None:
    """What the store counts from positions in its log, the checker finds in the history alone."""
    for how in ("any", "token"):
        seen = dl.run(
            MODEL, read_routing=how, reads=3, read_gap="5ms", think_time="5ms", keys=3, write_rate=300,
            apply_time="exponential(3ms)", duration=5, warmup=0, seed=4, keep="history",
        )  # fmt: skip
        judged = dl.check_session(seen, ["read_your_writes", "monotonic_reads"])
        assert judged.valid == (how == "token")
        assert (seen.array["read_your_writes"] > 0) == (how == "any")


def test_a_refresh_can_go_back_in_time() -> None:
    """Two followers with independent lags of 100 ms and 10 writes per second, read one after the other."""
    feed = {"keys": 1, "write_rate": 10, "delay": "exponential(100ms)", "apply_time": 0, "client_delay": 0}
    twice = {"read_rate": 50, "reads": 2, "read_gap": [0, 0.1], "duration": 600, "warmup": 5}
    back = {
        how: run(**feed, **twice, read_routing=how).mean("monotonic_reads") for how in ("in_turn", "sticky")
    }
    assert back["in_turn"] == pytest.approx([by_hand(0), by_hand(0.1)], abs=0.02)
    assert not back["sticky"].any()


def by_hand(gap: float, writes: int = 100_000) -> float:
    """Share of pairs of reads on different followers of which the second shows an older write."""
    rng = np.random.default_rng(1)
    written = np.cumsum(rng.exponential(0.1, writes))
    shown = [np.maximum.accumulate(written + rng.exponential(0.1, writes)) for _ in range(2)]
    first = rng.uniform(10, written[-1] - 10, writes)
    return float(np.mean(np.searchsorted(shown[1], first + gap) < np.searchsorted(shown[0], first)))


def test_not_all_lost_writes_can_be_replayed() -> None:
    """Applications on both sides of a partition write to the same keys."""
    both = {"applications": 3, "beside_servers": True, "fencing": "off", "write_rate": 100, "duration": 30}
    cut = {"faults": dl.faults(fault("isolate", "5s", "20s")), "warmup": 0, "op_timeout": 1}
    runs = run(**both, **cut, keys=[10, 10_000])
    lost, conflicting = runs.mean("lost"), runs.mean("conflicting")
    assert conflicting[0] == lost[0] > 500
    assert conflicting[1] < 0.3 * lost[1]


def test_readers_may_see_what_is_taken_back() -> None:
    """AFTER_COMMIT in MySQL: the leader shows a write that no follower has, and a failover removes it."""
    store = STORM | {"ack": "any", "read_routing": "leader", "check_history": True, "delay": "20ms"}
    store |= {"read_rate": 500, "crash_rate": 0, "partition": "3s", "failover_timeout": 1}
    assert (dl.sweep(MODEL, **store).array["verdict_code"] == YES).all()
    assert (dl.sweep(MODEL, **store, early_reads=True).array["verdict_code"] != YES).any()


@pytest.mark.exact_rows
def test_a_leader_that_was_paused_waits_for_its_own_disk() -> None:
    """It does not fall back again and again at the same moment because a write is older than ack_timeout."""
    naps = {"pause_rate": 2, "pause": "0.5s", "fsync": "1ms", "ack_timeout": 0.3, "heartbeat_interval": 0.1}
    for level in ("local", "flushed"):
        runs = run(**naps, ack="any", ack_level=level, failover="none", write_rate=500, duration=10)
        assert runs.mean("success_ratio") > 0.9


def test_a_read_in_a_queue_still_knows_its_write() -> None:
    """While a read waits for a worker, a new leader may cut off what it was allowed to read."""
    store = STORM | {"read_routing": "token", "read_time": "2ms", "think_time": 0, "reads": 3, "read_gap": 0}
    assert not dl.sweep(MODEL, **store, ack="first", failover="alone").array["violations"].any()


@pytest.mark.parametrize("write_rate", [0.1, 1, 200])
def test_an_outage_does_not_depend_on_how_often_anybody_writes(write_rate: float) -> None:
    world = {"write_rate": write_rate, "duration": 20, "reps": 3}
    paused = run(**world, faults=dl.faults(fault("pause", "5s", "3s")))
    assert paused.mean("unavailability") == pytest.approx(3, abs=0.02)
    # The first follower stands after 10 to 11 s; a write may wait 2 s more at the old leader.
    crashed = run(**world, faults=dl.faults(fault("crash", "5s", "100s"))).array["unavailability"]
    assert (crashed > 9).all() and (crashed < 13).all()


@pytest.mark.parametrize(
    "calm", [{"profile": "bursts", "peak_factor": 4, "burst_share": 0.25}, {"delay": 0.2, "ack": "all"}]
)
def test_neither_idle_time_nor_a_slow_reply_is_an_outage(calm: dict[str, Any]) -> None:
    assert run(**calm, write_rate=20, duration=30, reps=3).mean("unavailability") == 0
