"""A leader and its followers on the test bed, against figures that are worked out by hand."""

import pytest

import distlab as dl

STORE = "replication.leader_follower_store"
FREE_MACHINES = {"processing": None, "node_bandwidth": None, "fsync": None}
QUICK_FAILOVER = "failover_timeout=0.5, heartbeat_interval=0.02"
MAP = (
    "from=a, to=b, delay=10ms; from=a, to=c, delay=40ms; from=b, to=c, delay=35ms;"
    "from=a, to=a, delay=0.5ms; from=b, to=b, delay=0.5ms; from=c, to=c, delay=0.5ms"
)
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


def on_bed(design="ack=async", **changes):
    settings = {"delay": "0.5ms", "read_fraction": 0, "duration": 3, "warmup": 1, "seed": 1}
    return dl.run("lab.testbed", model=f"{STORE}({design})", **FREE_MACHINES | settings | changes)


def assert_limit(run, capacity, resource):
    assert run.throughput == pytest.approx(capacity, rel=0.1)
    assert run.bottleneck == resource
    assert run.utilisation > 0.9


@pytest.mark.parametrize("ack", ["async", "first", "any", "majority", "all", "chain"])
@pytest.mark.parametrize("nodes", [3, 5])
def test_capacity_of_the_processor(ack, nodes):
    """The leader receives the write and, if it waits for any follower, a confirmation from each."""
    run = on_bed(f"ack={ack}, batch_while_busy=false", nodes=nodes, clients=64, processing="200us")
    assert_limit(run, 5000 if ack == "async" else 5000 / nodes, "processor")
    assert int(run.bottleneck_node) == 0


def test_a_group_commit_costs_the_processor_once():
    """In each fsync of 10 ms, the leader spends at most 0.6 ms on one completion and two confirmations."""
    run = on_bed("ack=all, batch_while_busy=false", clients=400, processing="200us", fsync="10ms")
    assert_limit(run, 0.94 * 5000, "processor")


@pytest.mark.parametrize(
    "design", ["ack=majority", "ack=all, ack_level=applied", "ack=chain", "ack=any, ship_level=flushed"]
)
def test_with_batches_a_write_costs_the_leader_one_message_on_any_disk(design):
    """Without batches, five machines and no disks take a fifth of this."""
    for fsync in (None, "10us", "1ms"):
        run = on_bed(design, nodes=5, clients=500, processing="200us", fsync=fsync, duration=2)
        assert_limit(run, 5000, "processor")


def test_batches_do_not_delay_a_lone_request():
    machines = {"processing": "50us", "fsync": "1ms", "clients": 1}
    batched, plain = (on_bed(f"ack=all, batch_while_busy={on}", **machines) for on in ("true", "false"))
    assert (batched.latency_mean, batched.messages) == (plain.latency_mean, plain.messages)


@pytest.mark.parametrize("fsync", [None, "1ms"])
@pytest.mark.parametrize("ordering", ["fifo", "none"])
def test_batches_of_several_messages_survive_loss_and_failover(fsync, ordering):
    design = f"ack=majority, read_routing=leader, {QUICK_FAILOVER}"
    faults = "kind=crash, node=leader, at=1, lasts=0.2; kind=isolate, node=leader, at=2, lasts=0.8"
    network = {"delay": "exponential(0.5ms)", "ordering": ordering, "loss": 0.01}
    load = {
        "clients": 300,
        "read_fraction": 0.1,
        "duration": 4,
        "warmup": 0,
        "keep": "series",
        "interval": 0.5,
    }
    for seed in range(3):
        run = on_bed(design, processing="100us", fsync=fsync, faults=faults, **network, **load, seed=seed)
        assert (run.lost, run.violations, run.is_linearizable) == (0, 0, 1)
        assert run.table("series")["throughput"][-1] > 1000


@pytest.mark.parametrize(("routing", "readers"), [("leader", 1), ("follower", 2), ("any", 3)])
def test_reads_scale_with_the_servers_that_answer_them(routing, readers):
    run = on_bed(f"read_routing={routing}", clients=100, read_fraction=1, processing="1ms")
    assert_limit(run, 1000 * readers, "processor")


@pytest.mark.parametrize(
    ("design", "read_fraction", "copies_sent"),
    [("ack=all", 0, 4), ("ack=majority", 0, 4), ("ack=chain", 0, 1), ("read_routing=leader", 1, 1)],
)
def test_capacity_of_the_network_card(design, read_fraction, copies_sent):
    """The leader sends a value to four followers, to the next one in a chain, or to a reader."""
    run = on_bed(
        design, nodes=5, clients=32, read_fraction=read_fraction, node_bandwidth=1e7, value_size=10_000
    )
    assert_limit(run, 1e7 / (copies_sent * 10_064), "network card")
    assert int(run.bottleneck_node) == 0


@pytest.mark.parametrize("ack", ["async", "majority"])
@pytest.mark.parametrize("value_size", [1000, 10_000, 40_000])
def test_capacity_of_the_disk(ack, value_size):
    """Every disk writes 16 KiB in 2 ms, and an entry has a header of 16 bytes."""
    run = on_bed(f"ack={ack}", clients=100, fsync="2ms", fsync_bytes=16_384, value_size=value_size)
    assert_limit(run, 16_384 / 0.002 / (value_size + 16), "disk")


def test_only_a_chosen_replay_time_is_a_limit():
    """Two workers replay a write in 2 ms each. Without that, a write takes two round trips of 1 ms."""
    waits_for_replay = "ack=all, ack_level=applied"
    run = on_bed(f"{waits_for_replay}, apply_time=2ms, apply_workers=2", clients=10)
    assert_limit(run, 1000, "replay")
    assert int(run.bottleneck_node) > 0
    assert on_bed(waits_for_replay, clients=10).throughput == pytest.approx(5000, rel=0.01)


@pytest.mark.parametrize(
    ("design", "commit_ms", "read_ms"),
    [
        ("ack=async", 0, [1, 1, 1]),
        ("ack=majority, read_routing=leader", 20, [1, 20, 80]),
        ("ack=all, read_routing=follower", 80, [20, 1, 1]),
        ("ack=chain, read_routing=sticky", 10 + 35 + 40, [1, 1, 1]),
    ],
)
def test_latency_at_each_site(design, commit_ms, read_ms):
    """A write takes the round trip to site a and the wait for followers. Reads go to the nearest server."""
    run = on_bed(design, links=MAP, arrival_rate=200, read_fraction=0.5, keep="sites")
    write_ms = [commit_ms + trip for trip in (1, 20, 80)]
    assert [1e3 * run[f"{site}.write_latency_mean"] for site in "abc"] == pytest.approx(write_ms)
    assert [1e3 * run[f"{site}.read_latency_mean"] for site in "abc"] == pytest.approx(read_ms)


def test_a_late_message_holds_up_no_other_client():
    run = on_bed(delay="exponential(5ms)", arrival_rate=3000)
    assert run.latency_mean == pytest.approx(0.01, rel=0.05)


@pytest.mark.parametrize("nodes", [1, 2, 9])
def test_a_round_trip_of_320_ms(nodes):
    run = on_bed("ack=majority", nodes=nodes, delay="160ms", arrival_rate=100)
    assert run.success_ratio == 1
    assert run.latency_mean == pytest.approx(0.32 if nodes == 1 else 0.64)
    assert run.retry_timeout == 0.5  # half of the timeout


def test_witnesses_are_among_the_machines():
    run = on_bed(
        "witnesses=1, batch_while_busy=false", processing="100us", arrival_rate=1000, keep="machines"
    )
    assert run.tables["machines"]["processor"] == pytest.approx([0.1, 0.1, 0], abs=0.01)
    with pytest.raises(ValueError, match="3 witnesses take 4 to 34 machines"):
        on_bed("witnesses=3")


@pytest.mark.parametrize(
    ("design", "read_path"),
    [
        ("read_routing=token", "one replica"),
        ("read_routing=leader", "lease"),
        ("read_routing=leader, failover=manual", "leader"),
    ],
)
def test_traits(design, read_path):
    run = on_bed(design, arrival_rate=10, timeout=5)
    assert (run.failure_timeout, run.heartbeat_interval, run.retry_timeout) == (10, 1, 0.3)
    assert run.read_path == read_path


@pytest.mark.parametrize(("node", "success"), [("each", 0.5), (0, 0.75), (1, 1)])
def test_success_when_servers_are_down_for_half_of_the_time(node, success):
    """Half of the requests are reads, which any server answers. The failover would take 10 s."""
    run = on_bed(faults=dl.fault("crash", node=node, at=2), read_fraction=0.5, arrival_rate=2000)
    assert run.success_ratio == pytest.approx(success, abs=0.025 if success < 1 else 0)


@pytest.mark.parametrize("fault", ["crash", "isolate", "pause"])
@pytest.mark.parametrize("fencing", ["lease", "both"])
def test_requests_outlast_a_quick_failover_with_any_ample_pool(fault, fencing):
    """The election ends after 0.48 to 0.6 s, and a request is sent again after 0.3, 0.6 and 0.9 s."""
    design = f"ack=majority, read_routing=leader, fencing={fencing}, {QUICK_FAILOVER}"
    settings = {"faults": dl.fault(fault, node=0, at=1.5), "read_fraction": 0.5, "fsync": "1ms", "keys": 20}
    run = on_bed(design, **settings, connections=1500)
    assert (run.success_ratio, run.lost, run.is_linearizable, run.violations) == (1, 0, 1, 0)
    assert 0.48 < run.unavailability < 0.6
    doubled = on_bed(design, **settings, connections=3000)
    assert (doubled.latency_mean, doubled.messages) == (run.latency_mean, run.messages)


def test_resent_writes_are_not_counted_as_lost():
    """A replaced leader may accept a write before or after its successor does, but cannot acknowledge it."""
    design = "ack=majority, fencing=off, failover_timeout=0.1, heartbeat_interval=0.02, retry_timeout=0.03"
    faults = "kind=isolate, node=leader, rate=2, lasts=0.3; kind=pause, node=leader, rate=2, lasts=0.2"
    for seed in range(10):
        run = on_bed(design, faults=faults, arrival_rate=200, fsync="2ms", loss=0.02, seed=seed)
        assert (run.lost, run.violations) == (0, 0)


def test_a_crash_loses_the_writes_since_the_last_flush():
    """The log is flushed and shipped at 1.2 and 1.6 s, so a crash at 1.9 s loses 0.3 s of writes."""
    design = f"ack_level=memory, flush_interval=0.4, {QUICK_FAILOVER}"
    run = on_bed(design, faults=dl.fault("crash", node=0, at=1.9), arrival_rate=4000)
    assert run.lost == pytest.approx(4000 * 0.3, rel=0.1)


@pytest.mark.parametrize(
    ("changes", "window"), [("fencing=off", 1.5), ("fencing=lease", 0.47), ("ack=any", 0)]
)
def test_an_isolated_leader_loses_the_writes_of_its_site(changes, window):
    """A third of the clients write to it until the end, or until its lease ends. The last heartbeat that
    renewed the lease was sent 20 to 40 ms before the cut."""
    cut = dl.fault("isolate", node=0, at=1.5)
    run = on_bed(f"{changes}, {QUICK_FAILOVER}", links=MAP, faults=cut, arrival_rate=6000)
    assert run.lost == pytest.approx(2000 * window, rel=0.1)


@pytest.mark.parametrize(
    "limit", [{"processing": "1ms"}, {"node_bandwidth": 2e5}, {"fsync": "10ms", "fsync_bytes": 1000}]
)
def test_overload_ends_normally(limit):
    run = on_bed("ack=majority", arrival_rate=4000, **limit)
    assert run.success_ratio < 0.25
    assert (run.lost, run.violations) == (0, 0)


@pytest.mark.exact_rows  # a plain call refuses a warm-up that hides the fault
def test_it_recovers_from_a_long_outage():
    followers_down = dl.faults(*[dl.fault("crash", node=node, at=1, lasts=12) for node in (1, 2)])
    machines = {"processing": "50us", "node_bandwidth": 1e8, "fsync": "1ms"}
    run = on_bed("ack=all, failover=none", **machines, faults=followers_down, warmup=15, duration=16)
    assert (run.success_ratio, run.lost) == (1, 0)
    assert run.latency_p99 < 0.006


@pytest.mark.parametrize(("standbys", "milliseconds"), [("", 2), ("ANY 1 (*)", 4)])
def test_the_preset_of_postgresql(standbys, milliseconds):
    """It ships a write after its own fsync, so a synchronous standby adds a round trip and an fsync."""
    design = dl.setup(dl.preset("postgresql_standby", settings={"synchronous_standby_names": standbys}))
    machines = FREE_MACHINES | {"fsync": "1ms", "fsync_spread": 0, "delay": "0.5ms"}
    run = dl.run("lab.testbed", model=design, **machines, clients=1, read_fraction=0, duration=2)
    assert 1e3 * run.latency_mean == pytest.approx(milliseconds)


def test_the_spread_of_fsyncs_keeps_clients_out_of_step():
    """PostgreSQL 15 with two standbys on disks of 20 ms took 1020 writes a second from 64 clients."""
    design = dl.preset("postgresql_standby", settings={"synchronous_standby_names": "ANY 1 (*)"})
    settings = {"fsync": "20ms", "delay": "0.1ms", "clients": 64, "read_fraction": 0, "seed": 1}
    assert dl.run("lab.testbed", model=design, **settings).throughput == pytest.approx(1020, rel=0.15)
    settings["model.batch_while_busy"] = False
    assert dl.run("lab.testbed", model=design, **settings).throughput == pytest.approx(1020, rel=0.15)
    assert dl.run("lab.testbed", model=design, fsync_spread=0, **settings).throughput < 850


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("ack", ["async", "majority", "all"])
def test_a_slow_leader_acknowledges_nothing_after_its_lease(ack):
    """The timer at which it would step down waits in its inbox, behind confirmations."""
    timers = "failover_timeout=300ms, heartbeat_interval=50ms"
    design = f"replication.leader_follower_store(ack={ack}, read_routing=leader, {timers})"
    load = {"arrival_rate": 400, "read_fraction": 0, "keys": 5, "duration": 6}
    slow = "kind=slow, amount=30, node=0, at=2s, lasts=2s"
    for seed in range(8):
        assert dl.run("lab.testbed", model=design, nodes=7, faults=slow, **load, seed=seed).violations == 0
