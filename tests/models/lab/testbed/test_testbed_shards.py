"""Shards and work on the test bed, against calculations by hand."""

import random

import numpy as np
import pytest

import distlab as dl

pytestmark = [pytest.mark.tier(1), pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")]

STORES = [
    "consensus.raft",
    "consensus.paxos(protocol=multi)",
    "replication.leader_follower_store",
    "replication.leaderless_quorum_kv",
]
TWELVE = {"nodes": 6, "shards": 12, "keys": 1200}
READS = TWELVE | {"read_fraction": 1, "read_path": "lease", "processing": None, "clients": 200}
MAP = "from=a, to=b, delay=5ms; from=a, to=c, delay=5ms; from=b, to=c, delay=5ms"


def run(**settings):
    return dl.run("lab.testbed", **settings)


def members(**settings):
    table = run(duration=0.01, warmup=0, keep="shards", **settings).table("shards")
    return [[int(machine) for machine in text.split("|")] for text in table["machines"]]


@pytest.mark.parametrize("model", STORES)
def test_one_shard_on_all_machines_is_the_bed_without_shards(model):
    common = {"model": model, "nodes": 5, "duration": 3, "faults": "kind=crash, node=0, at=1.5s, lasts=0.5s"}
    plain = run(**common)
    sharded = run(shards=1, group_size=5, **common)
    for name in ("throughput", "latency_mean", "latency_p99", "messages", "unavailability", "utilisation"):
        assert sharded[name] == plain[name]


def hottest_machine():
    """Machine 0 leads the shards 0 and 6, which have every sixth key."""
    weights = 1 / np.arange(1, 1201)
    return weights[::6].sum() / weights.sum()


@pytest.mark.parametrize(
    ("settings", "share"), [({}, 1 / 6), ({"leaders": "packed"}, 1 / 2), ({"zipf": 1}, hottest_machine())]
)
def test_the_machine_with_most_reads_limits_all(settings, share):
    result = run(read_work="1ms", **READS, **settings)
    assert result.throughput == pytest.approx(1000 / share, rel=0.04)
    assert result.utilisation > 0.98


@pytest.mark.parametrize(("leaders", "failed"), [("spread", 1 / 12), ("packed", 1 / 4)])
def test_a_crash_fails_the_requests_of_the_shards_that_the_machine_led(leaders, failed):
    result = run(
        model=dl.setup("consensus.raft", election_timeout="10s"),
        leaders=leaders,
        duration=9,
        warmup=1,
        timeout=1,
        faults="kind=crash, node=0, at=5s",
        **TWELVE,
    )
    assert 1 - result.success_ratio == pytest.approx(failed, abs=0.015)
    assert result.unavailability == pytest.approx(2 * failed * 4, rel=0.1)


@pytest.mark.parametrize("shards", [12, 100, 500])
def test_unavailability_does_not_fall_when_the_writes_of_a_shard_get_rare(shards):
    outage = {"faults": "kind=crash, node=each, at=4s, lasts=2s", "processing": "1us", "arrival_rate": 2000}
    expected = run(**outage).unavailability
    assert run(shards=shards, **outage).unavailability == pytest.approx(expected, rel=0.15)


def test_a_crash_costs_as_much_with_many_shards_as_with_few():
    """A twelfth of the shards elect a leader, and their first writes wait 300 ms for a retry."""
    crash = {"nodes": 12, "faults": "kind=crash, node=0, at=2s", "read_fraction": 0, "processing": "5us"}
    for shards in (12, 1000):
        assert 0.15 / 12 < run(shards=shards, duration=4, **crash).unavailability < 0.6 / 12


def test_a_closed_loop_warns_of_a_follower_that_falls_behind():
    load = {"write_work": "1ms", "read_fraction": 0, "clients": 50, "duration": 3}
    assert not run(**load).warnings
    (warning,) = run(faults="kind=slow, node=2, amount=5, at=0s", **load).warnings
    assert (warning.code, warning.subject) == ("overload", "clients")


def test_many_clients_of_many_groups_fit_the_default_budget():
    assert run(nodes=24, shards=1000, clients=2000, duration=0.3, warmup=0.1).success_ratio == 1


def test_two_workers_are_an_mm2_queue():
    result = run(
        nodes=1,
        arrival_rate=120,
        read_fraction=1,
        delay=0,
        processing=None,
        duration=1000,
        workers=2,
        read_work="exponential(10ms)",
    )
    assert result.latency_mean == pytest.approx(0.010 / (1 - 0.6**2), rel=0.04)


@pytest.mark.parametrize("model", STORES)
def test_every_replica_works_on_a_write_and_the_answer_waits(model):
    load = {"model": model, "read_fraction": 0, "arrival_rate": 100, **TWELVE}
    result = run(write_work="20ms", workers=8, keep="machines", **load)
    # 100 writes a second on 3 replicas keep 6 of the 48 workers busy.
    assert result.table("machines")["workers"].mean() == pytest.approx(
        result.throughput * 0.06 / 48, rel=0.03
    )
    assert result.latency_p50 - run(**load).latency_p50 == pytest.approx(0.020, rel=0.1)


@pytest.mark.parametrize("model", STORES)
def test_a_read_waits_for_its_work(model):
    load = {"model": model, "read_fraction": 1, "arrival_rate": 100, **TWELVE}
    result = run(service="20ms", workers=8, **load)
    assert result.latency_p50 - run(**load).latency_p50 == pytest.approx(0.020, rel=0.1)


def test_queued_work_does_not_starve_heartbeats():
    result = run(service="5ms", arrival_rate=3000, duration=3, keep="series", **TWELVE)
    assert result.success_ratio < 0.5
    assert result.table("series")["election_attempts"].max() == 0


ONE_MACHINE = {"nodes": 1, "shards": 4, "clients": 64, "duration": 3, "read_path": "leader"}


def test_groups_share_the_processor():
    slow_timers = dl.setup("consensus.raft", heartbeat_interval=10, election_timeout=30)
    result = run(model=slow_timers, read_fraction=1, processing="1ms", **ONE_MACHINE)
    assert result.throughput == pytest.approx(1000, rel=0.02)


def test_groups_share_the_network_card():
    result = run(read_fraction=1, value_size=10_000, node_bandwidth=1e7, **ONE_MACHINE)
    assert result.throughput == pytest.approx(1e7 / 10_064, rel=0.02)


def test_groups_share_a_link():
    """All leaders are on machine 0, and send each value to machine 1."""
    result = run(
        nodes=2,
        shards=4,
        leaders="packed",
        clients=32,
        read_fraction=0,
        value_size=10_000,
        links="from=0, to=1, bandwidth=5e6",
        duration=3,
    )
    assert result.throughput == pytest.approx(5e6 / 10_064, rel=0.04)


@pytest.mark.parametrize(("sharing", "fsyncs"), [("one log", 2), ("in turn", 8), ("side by side", 1)])
def test_how_long_a_write_waits_for_a_shared_disk(sharing, fsyncs):
    """Eight groups have a write under way nearly all the time. With one log, each misses the fsync that has
    just begun. With files, 8 clients can meet in one group, so they are spread over many."""
    result = run(
        nodes=1,
        shards=400,
        clients=8,
        read_fraction=0,
        fsync="10ms",
        fsync_sharing=sharing,
        processing=None,
        delay="10us",
        duration=6,
        warmup=3,
    )
    assert result.latency_mean == pytest.approx(fsyncs * 0.010, rel=0.06)


@pytest.mark.parametrize("model", [*STORES[:2], STORES[2] + "(ack=all)", STORES[3]])
def test_one_log_serves_many_groups_as_fast_as_one(model):
    load = {"model": model, "read_fraction": 0, "arrival_rate": 300, "fsync": "40ms"}
    assert run(shards=8, **load).latency_mean == pytest.approx(run(**load).latency_mean, rel=0.05)


def test_placement():
    assert members(nodes=12, shards=4) == [[0, 1, 2], [3, 4, 5], [6, 7, 8], [9, 10, 11]]
    assert members(nodes=4, shards=6) == [[0, 1, 2], [1, 2, 3], [2, 3, 0], [3, 0, 1], [0, 2, 3], [1, 3, 0]]
    assert members(nodes=4, shards=4, leaders="packed")[2:] == [[0, 2, 3], [0, 1, 3]]
    for group in members(nodes=6, shards=30, links=MAP + "; nodes=a|a|a|a|b|c"):
        assert len(group) == 3
        assert {4, 5} < set(group)


def test_connections_limit_all_groups_together():
    result = run(connections=3, read_work="10ms", workers=3, delay=0, **READS | {"clients": 12})
    assert result.throughput == pytest.approx(300, rel=0.02)


def test_a_rate_of_crashes_strikes_machines():
    """Groups of one on one machine are all down at the same times, about half of the time."""
    crashing = dl.setup("consensus.raft", crash_rate=1, restart="1s")
    result = run(model=crashing, nodes=1, shards=4, timeout="50ms", duration=30, keep="shards")
    success = result.table("shards")["success_ratio"]
    assert 0.2 < success.mean() < 0.6
    assert np.ptp(success) < 0.04


@pytest.mark.parametrize(("target", "lost_leads"), [("leader", 6), ("follower", 0)])
def test_roles_in_faults_go_by_the_number_of_groups_led(target, lost_leads):
    faults = f"kind=crash, node={target}, at=2s"
    series = run(leaders="packed", faults=faults, duration=4, keep="series", **TWELVE).table("series")
    assert series["leader_changes"][-1] == lost_leads


def test_the_counts_of_a_design_are_totals_of_its_groups():
    result = run(leaders="packed", faults="kind=crash, node=0, at=2s", duration=4, **TWELVE)
    assert result["model.campaigns"] >= 6
    assert 2 <= result["model.terms"] < 6


def test_clients_at_a_cut_off_site_reach_no_group():
    """Some groups have no machine at the site."""
    result = run(
        nodes=3, shards=3, group_size=1, links=MAP, faults="kind=isolate, node=a, at=0s", keep="sites"
    )
    assert result.table("sites")["success_ratio"] == pytest.approx([1 / 3, 2 / 3, 2 / 3], abs=0.03)


def test_a_pause_holds_back_answers_whose_work_ends_in_it():
    load = {"nodes": 1, "read_fraction": 1, "clients": 1, "read_work": "400ms", "timeout": 5, "warmup": 0}
    result = run(faults="kind=pause, node=0, at=0.1s, lasts=1s", duration=1, **load)
    assert result.latency_mean == pytest.approx(1.1, abs=0.01)


def test_a_crash_empties_the_queue_of_the_workers():
    """One second of overload leaves 9 s of work, which the restarted machine does not do."""
    faults = "kind=load, amount=100, at=0s, lasts=1s; kind=crash, node=0, at=1.5s, lasts=0.1s"
    result = run(nodes=1, shards=2, arrival_rate=10, service="10ms", faults=faults, warmup=3, duration=6)
    assert result.success_ratio == 1


def test_many_heartbeats_get_a_warning():
    quiet, busy = (run(shards=shards, arrival_rate=10, duration=1.2) for shards in (100, 400))
    assert not [warning for warning in quiet.warnings if warning.subject == "shards"]
    assert [warning for warning in busy.warnings if warning.subject == "shards"]


def test_heartbeats_of_different_groups_do_not_come_together():
    """In step, 300 groups would keep the processor busy for 15 ms at a time."""
    result = run(nodes=3, shards=300, processing="20us", read_fraction=1, read_path="leader", duration=2)
    assert result.latency_p99 < 0.003


@pytest.mark.parametrize("model", STORES)
def test_a_thousand_groups_fit_the_default_budget(model):
    assert run(model=model, nodes=24, shards=1000, duration=2).success_ratio == 1


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"shards": 20, "keys": 10}, "each needs a key"),
        ({"shards": 2, "group_size": 4}, "only nodes = 3"),
        ({"shards": 1, "group_size": 4}, "only nodes = 3"),
        ({"shards": 2, "faults": "kind=crash, node=3, at=1s"}, r"nodes are 0 \.\. 2"),
        ({"service": "1ms", "model": "replication.leader_follower_store(apply_time=1ms)"}, "not both"),
    ],
)
def test_refusals(settings, message):
    with pytest.raises(ValueError, match=message):
        run(**settings)


FAULTS = [
    "crash, node=random",
    "crash, node=leader",
    "pause, node=random",
    "slow, node=random, amount=20",
    "partition",
    "isolate, node=follower",
    "one_way, node=random",
    "partial, node=random",
    "bridge, node=random",
    "majority_ring",
    "flapping, node=random, amount=0.05",
    "clog, node=random, peer=1",
    "slow_link, node=random, amount=50",
    "degrade, node=random, amount=0.5",
    "gray, node=random, amount=0.5",
    "disk_slow, node=random, amount=50",
    "disk_error, node=random",
    "clock_drift, node=random, amount=100",
]


@pytest.mark.parametrize("seed", range(12))
def test_consensus_stays_linearizable_and_recovers_from_any_faults(seed):
    rng = random.Random(seed)
    rows = [f"kind={kind}, at={rng.uniform(0.2, 1.5):.3f}, lasts=0.4" for kind in rng.sample(FAULTS, 6)]
    places = {"links": MAP} if seed % 3 == 0 else {}
    result = run(
        model=STORES[seed % 2],
        nodes=rng.randint(3, 9),
        shards=rng.randint(2, 12),
        leaders=rng.choice(["spread", "packed"]),
        fsync_sharing=rng.choice(["one log", "in turn", "side by side"]),
        service="exponential(100us)",
        keys=24,
        read_fraction=0.5,
        arrival_rate=rng.choice([200, 600]),
        faults="; ".join(rows),
        warmup=8,
        duration=9,
        seed=seed,
        **places,
    )
    assert (result.is_linearizable, result.violations, result.success_ratio) == (1, 0, 1)
