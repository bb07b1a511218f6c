"""The leaderless store on the test bed, against figures that follow from counting its messages."""

import itertools

import pytest

import distlab as dl

STORE = "replication.leaderless_quorum_kv"
FREE = {"processing": None, "node_bandwidth": None, "fsync": None}
# Round trips: 20 ms from near to middle, 60 ms from middle to far, 100 ms from near to far, 2 ms in a site.
MAP = (
    "from=near, to=middle, delay=10ms; from=middle, to=far, delay=30ms; from=near, to=far, delay=50ms; "
    "from=near, to=near, delay=1ms; from=middle, to=middle, delay=1ms; from=far, to=far, delay=1ms"
)

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


def run(design="", **settings):
    usual = {"duration": 3, "warmup": 1, "delay": "1ms", "seed": 1}
    return dl.run("lab.testbed", model=f"{STORE}({design})", **usual | settings)


def crash(nodes, **details):
    return dl.faults(*(dl.fault("crash", node=node, **details) for node in nodes)) if nodes else None


@pytest.mark.parametrize(
    ("settings", "capacity", "bottleneck"),
    [
        ({"processing": "200us", "read_fraction": 0}, 3000, "processor"),
        ({"processing": "200us", "read_fraction": 1}, 5000, "processor"),
        ({"processing": "200us", "read_fraction": 0, "fsync": "1ms"}, 2400, "processor"),
        ({"node_bandwidth": 1e7, "value_size": 1e4, "read_fraction": 0}, 1000, "network card"),
        ({"node_bandwidth": 1e7, "value_size": 1e4, "read_fraction": 1}, 1500, "network card"),
        ({"fsync": "10ms", "fsync_bytes": 2e4, "value_size": 1000, "read_fraction": 0}, 2000, "disk"),
    ],
)
def test_capacity(settings, capacity, bottleneck):
    """Three machines share the 5 messages that servers receive for a write, or the 3 for a read. A completed
    fsync in each ms takes a fifth of a processor. Every card receives and every disk stores each written
    value; a value that is read is sent twice, by a replica and by the coordinator."""
    result = run(clients=100, **FREE | settings)
    assert result["throughput"] == pytest.approx(capacity, rel=0.1)
    assert result["bottleneck"] == bottleneck


def test_a_slow_machine_is_named():
    assert int(run(faults=dl.fault("slow", node=2, at=0, amount=4))["bottleneck_node"]) == 2


@pytest.mark.parametrize(
    ("design", "site", "read_ms", "write_ms"),
    [
        ("", "near", 22, 22),
        ("", "middle", 22, 22),
        ("", "far", 62, 62),
        ("r=1, w=3", "near", 2, 102),
        ("r=1, w=3, coordinator=replica", "middle", 2, 62),
        ("coordinator=client", "far", 60, 60),
    ],
)
def test_latency_at_a_site(design, site, read_ms, write_ms):
    """A round trip to the local coordinator, and one from there to the last replica that it needs."""
    result = run(design, links=f"{MAP}; clients={site}", arrival_rate=100, **FREE)
    assert result["read_latency_mean"] == pytest.approx(read_ms / 1000, rel=1e-3)
    assert result["write_latency_mean"] == pytest.approx(write_ms / 1000, rel=1e-3)


def test_reads_do_not_wait_for_the_disk():
    """A write waits for the rest of one fsync, and for the next: 4 ms + 1.5 * 20 ms."""
    result = run(read_fraction=0.5, **FREE | {"fsync": "20ms"})
    assert result["read_latency_max"] == pytest.approx(0.004, rel=0.02)
    assert result["write_latency_mean"] == pytest.approx(0.034, rel=0.1)


@pytest.mark.parametrize("kind", ["crash", "isolate"])
@pytest.mark.parametrize("coordinator", ["server", "replica", "client"])
def test_only_requests_in_flight_fail_with_a_machine(kind, coordinator):
    """A third of 1000 requests a second go to the machine for about three latencies of 4 ms: 4 of 2000."""
    result = run(f"coordinator={coordinator}", faults=dl.fault(kind, node=0, at=1.5))
    assert result["success_ratio"] > 1 - 12 / 2000
    assert result["lost"] == 0


@pytest.mark.parametrize("down", [[0, 1], [0, 1, 2]])
def test_success_without_a_quorum_for_half_of_the_time(down):
    assert run(faults=crash(down, at=2))["success_ratio"] == pytest.approx(0.5, abs=0.03)


@pytest.mark.exact_rows  # a plain call refuses a warm-up that hides the fault
def test_clients_go_to_the_next_site_and_come_back():
    """Without the near machine, a request takes 20 ms to the middle one, and 60 ms from there."""
    settings = {"links": f"{MAP}; clients=near", "warmup": 3, "duration": 4, "arrival_rate": 200, **FREE}
    assert run(faults=crash([0], at=0.5), **settings)["latency_mean"] == pytest.approx(0.080, rel=1e-3)
    recovered = run(faults=crash([0], at=0.5, lasts=1.4), **settings)
    assert recovered["latency_mean"] == pytest.approx(0.022, rel=1e-3)


def test_lost_writes_are_rate_times_window():
    """For 0.5 s, a machine that is cut off acknowledges a third of 1200 writes a second. Then its disk is
    lost. Few keys are written twice."""
    faults = dl.faults(dl.fault("isolate", node=0, at=1.5), dl.fault("crash", node=0, at=2, disk="lost"))
    result = run("w=1", faults=faults, arrival_rate=1200, read_fraction=0, keys=10_000, duration=12)
    assert result["lost"] == pytest.approx(200, rel=0.2)


def test_acknowledged_writes_survive_a_power_failure():
    faults = crash(["each"], at=1.5, lasts=0.1)
    result = run("read_repair=blocking", faults=faults, fsync="20ms", keys=20, read_fraction=0.5)
    assert (result["lost"], result["is_linearizable"], result["violations"]) == (0, 1, 0)


@pytest.mark.parametrize("faults", [None, crash([0], at=1.5, lasts=0.7)])
def test_doubling_the_pool_changes_nothing(faults):
    small, large = (run(connections=count, faults=faults, delay="exponential(1ms)") for count in (600, 1200))
    for column in ("throughput", "latency_mean", "success_ratio", "messages"):
        assert small[column] == large[column]


def test_a_long_round_trip():
    result = run(delay="160ms", arrival_rate=100, **FREE)
    assert result["success_ratio"] == 1
    assert result["latency_mean"] == pytest.approx(0.64, rel=1e-3)
    assert result["failure_timeout"] == pytest.approx(1.6)


@pytest.mark.parametrize(("nodes", "read_path"), [(1, "one replica"), (2, "quorum"), (9, "quorum")])
def test_any_number_of_machines(nodes, read_path):
    result = run(nodes=nodes)
    assert (result["success_ratio"], result["stale_fraction"], result["read_path"]) == (1, 0, read_path)


def test_two_of_twelve_machines_down():
    """Of 12 * 11 / 2 pairs of machines, 3 are among the replicas of a key. By symmetry, one is machine 0."""
    settings = {"nodes": 12, "keys": 1200, "read_fraction": 0, "arrival_rate": 2000}
    failed = [1 - run(faults=crash([0, other], at=0), **settings)["success_ratio"] for other in range(1, 12)]
    assert sum(failed) / 11 == pytest.approx(6 / (12 * 11), rel=0.08)


@pytest.mark.parametrize("text", ["a*b + c*d", "choose(3, a:2, b, c, d)"])
@pytest.mark.parametrize(("read_fraction", "column"), [(1, "read_availability"), (0, "write_availability")])
def test_availability_of_a_quorum_system(text, read_fraction, column):
    """Run every set of crashed machines, and weigh it by its probability."""
    availability = 0
    for count in range(5):
        for down in itertools.combinations(range(4), count):
            result = run(
                f"quorum_system=({text})",
                nodes=4,
                faults=crash(down, at=0),
                read_fraction=read_fraction,
                arrival_rate=100,
                duration=1.5,
            )
            availability += 0.2**count * 0.8 ** (4 - count) * result["success_ratio"]
    computed = dl.run("quorum.system", nodes=4, quorums=dl.quorums(text), node_availability=0.8)
    assert availability == pytest.approx(computed[column], rel=1e-9)


@pytest.mark.exact_rows  # a plain call refuses a warm-up that hides the fault
def test_it_recovers_from_overload():
    faults = dl.fault("slow", node="each", at=0.5, lasts=3, amount=100)
    assert run(faults=faults, warmup=6, duration=7)["success_ratio"] == 1


def test_a_disk_that_falls_behind_does_not_end_the_run():
    """More writes arrive than a disk can queue."""
    result = run("driver=ideal", fsync_bytes=10, read_fraction=0, arrival_rate=9000, timeout=0.1, duration=9)
    assert (result["success_ratio"], result["bottleneck"]) == (0, "disk")
    assert any("dropped a write" in str(warning) for warning in result.warnings)
