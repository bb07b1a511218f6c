"""When the log is flushed, shipped, replayed and confirmed, against sums of the delays on its way."""

import random

import pytest

import distlab as dl

MODEL = "replication.leader_follower_store"
PAIR = {"followers": 1, "delay": "50ms", "client_delay": 0, "apply_time": "1ms", "write_rate": 1}
CRASHES = {"crash_rate": 0.2, "restart": "exponential(1s)", "partition_rate": 0.3, "failover_timeout": 0.5}
CRASHES |= {"heartbeat_interval": 0.1, "op_timeout": 0.5, "write_rate": 100, "keys": 3, "duration": 10}


def runs(**params):
    return dl.sweep(MODEL, **PAIR | {"reps": 5, "seed": 1, "progress": False} | params)


@pytest.mark.parametrize("workers", [1, 3])
@pytest.mark.former_defaults
def test_replay_is_confirmed_without_other_traffic(workers):
    found = runs(ack="first", ack_level="applied", apply_workers=workers)
    assert found.mean("write_latency_mean") == pytest.approx(0.101, abs=1e-4)


@pytest.mark.parametrize(("level", "fsyncs"), [("written", 1), ("flushed", 2)])
@pytest.mark.former_defaults
def test_flushing_first_puts_the_two_fsyncs_in_a_row(level, fsyncs):
    found = runs(ack="first", fsync="8ms", ship_level=level)
    assert found.mean("write_latency_mean") == pytest.approx(0.1 + fsyncs * 0.008, abs=2e-4)


@pytest.mark.parametrize(("level", "wait"), [("memory", 0.005), ("written", 0.1), ("flushed", 0.11)])
def test_a_write_in_memory_waits_half_an_interval_for_its_flush(level, wait):
    """Shipped at once, it waits instead for half of the fsync that the follower is busy with."""
    found = runs(ack_level="memory", fsync="10ms", apply_time=0, write_rate=200, ship_level=level)
    assert found.mean("lag_mean") == pytest.approx(wait + 0.06, abs=0.004)


def test_the_incomplete_page_waits_for_the_next_flush():
    """Each round fills pages of 10 writes, and leaves 4.5 of its 100 writes for 0.2 s more."""
    busy = {"ack_level": "memory", "apply_time": 0, "write_rate": 500, "reads": 0}
    added = runs(**busy, flush_page=2000).mean("lag_mean") - runs(**busy).mean("lag_mean")
    assert added == pytest.approx(0.2 * 4.5 / 100, rel=0.1)


def test_a_log_that_is_held_back_does_not_pass_for_fresh():
    found = runs(
        ack_level="memory", flush_interval=1, heartbeat_interval=0.05, write_rate=100, apply_time=0,
        delay="1ms", read_routing="bounded", max_staleness=0.3,
    )  # fmt: skip
    assert 0.25 < found.array["staleness_max"].max() <= 0.3


@pytest.mark.parametrize(("delay", "lag"), [(0.02, 0.051), (0.3, 0.301)])
@pytest.mark.former_defaults
def test_the_apply_delay_counts_from_the_commit(delay, lag):
    assert runs(apply_delay=delay).mean("lag_mean") == pytest.approx(lag, abs=1e-4)


def test_a_delayed_follower_takes_over_at_once():
    crash = dl.faults(dl.fault("crash", node=0, at=5))
    failover = {"faults": crash, "failover": "manual", "failover_timeout": 2, "write_rate": 20}
    delayed, prompt = runs(**failover, apply_delay=3600), runs(**failover)
    assert delayed.mean("lost") == prompt.mean("lost")
    assert delayed.mean("unavailability") == pytest.approx(prompt.mean("unavailability"), abs=0.2)


def test_no_invariant_depends_on_the_timing():
    timing = {"ship_level": "flushed", "fsync": "5ms", "apply_delay": 0.05, "ack_level": "applied"}
    found = runs(
        **CRASHES,
        **timing,
        followers=2,
        delay="2ms",
        ack="majority",
        read_routing="leader",
        heal_time=5,
        reps=20,
    )
    assert found.mean("failovers") > 1 and found.mean("violations") == found.mean("lost") == 0


def standby(**settings):
    return dl.preset("postgresql_standby", settings=settings)


@pytest.mark.parametrize(
    ("names", "expected"),
    [
        ("''", ("async", 1, 1)),
        ("s1, s2", ("first", 1, 2)),
        ("2 (a,b,c)", ("first", 2, 3)),
        ("'any 2 (\"x, y\", b)'", ("any", 2, 2)),
        ("FIRST 3 (*)", ("first", 3, 3)),
    ],
)
def test_the_preset_reads_the_list_of_standbys(names, expected):
    found = standby(synchronous_standby_names=names)
    assert (found["ack"], found["ack_count"], found["followers"]) == expected


def test_the_preset_refuses_what_postgresql_would_refuse_or_hang_on():
    assert [standby(synchronous_commit=v)["ack_level"] for v in (False, "no", "ON")] == [
        "memory",
        "memory",
        "flushed",
    ]
    for names in ("ANY 3 (a, b)", "FIRST 0 (a)", "ANY (a)", "a b", "a,", 1):
        with pytest.raises(ValueError, match="synchronous_standby_names"):
            standby(synchronous_standby_names=names)
    with pytest.raises(ValueError, match="wal_writer_delay: expected at most 10000 ms"):
        standby(wal_writer_delay="1min")


def test_any_list_of_standbys_is_read_or_refused():
    rng, read = random.Random(1), 0
    for _ in range(2000):
        text = "".join(
            rng.choices(
                ["ANY ", "first ", "1", "0", "(", ")", ",", "a", "*", '"', "'", " "], k=rng.randrange(7)
            )
        )
        try:
            read += standby(synchronous_standby_names=text)["followers"] >= 1
        except ValueError as error:
            assert "synchronous_standby_names" in str(error)
    assert 0 < read < 2000


def test_a_failover_ends_although_the_candidate_with_the_higher_epoch_has_the_shorter_log():
    runs = dl.sweep(
        "replication.leader_follower_store",
        delay="exponential(40ms)",
        write_rate=90,
        reads=0,
        faults="kind=isolate, node=0, at=3s",
        duration=25,
        reps=40,
        seed=2,
    )
    assert (runs.array["failovers"] >= 1).all() and not runs.array["violations"].any()


@pytest.mark.parametrize("followers, witnesses", [(4, 0), (2, 2)])
def test_a_failover_ends_although_a_candidate_dies_after_some_have_voted_for_it(followers, witnesses):
    runs = dl.sweep(
        "replication.leader_follower_store",
        followers=followers,
        witnesses=witnesses,
        ack="majority" if witnesses == 0 else "async",
        delay="exponential(40ms)",
        loss=0.1,
        write_rate=10,
        reads=0,
        failover_timeout=1,
        heartbeat_interval=0.1,
        faults=f"kind=crash, node=0, at=2s; kind=crash, node={followers}, at=3.1s",
        duration=10,
        reps=300,
        seed=2,
    )
    assert (runs.array["failovers"] >= 1).all() and not runs.array["violations"].any()
    assert not runs.array["two_leaders"].any() and (witnesses or not runs.array["lost"].any())


@pytest.mark.parametrize("delay", ["1ms", "300ms", "exponential(40ms)"])
@pytest.mark.parametrize("followers, witnesses", [(2, 0), (1, 1)])
def test_a_failover_ends_although_the_old_leader_asks_for_votes_that_it_never_receives(
    followers, witnesses, delay
):
    found = runs(
        followers=followers,
        witnesses=witnesses,
        ack="majority" if witnesses == 0 else "async",
        delay=delay,
        write_rate=10,
        reads=0,
        failover_timeout=1,
        heartbeat_interval=0.2,
        faults=dl.faults(*(dl.fault("one_way", node=node, peer=0, at=1) for node in (1, 2))),
        duration=12,
        reps=40,
    ).array
    assert (found["failovers"] >= 1).all() and not found["violations"].any()
    assert not found["two_leaders"].any() and (witnesses or not found["lost"].any())


def test_a_deposed_leader_lags_however_long_its_own_log_is():
    """It takes writes alone from 5 s on. It lacks all that the new leader has written since the failover."""
    cut = {"faults": dl.faults(dl.fault("isolate", node=0, at="5s")), "duration": 30, "heal_time": 0}
    cut |= {"fencing": "off", "applications": 3, "beside_servers": True, "write_rate": 100}
    run = dl.run(MODEL, **cut, read_routing="leader", keep="lag", seed=1)
    lag = run.table("lag")
    old = lag[lag["follower"] == 0]
    since = old["time"] - old["lag"]
    assert old["applied"][0] > old["written"][0] and since == pytest.approx(since[0])
    assert since[0] == pytest.approx(5 + 10, abs=1)  # failover_timeout after the last heartbeat
    assert run["staleness_max"] == pytest.approx(30 - since[0], abs=0.5)


def test_a_read_counts_if_it_was_due_although_it_is_answered_after_the_run():
    """The first reads are due after 2 s and return after 4 s. The follower gets its first write after 6 s."""
    far = {"client_delay": 1, "delay": 5, "think_time": 0, "op_timeout": 10, "failover": "none"}
    run = dl.run(MODEL, followers=1, read_routing="follower", write_rate=20, warmup=0, duration=3, **far)
    assert run.read_your_writes == 1
