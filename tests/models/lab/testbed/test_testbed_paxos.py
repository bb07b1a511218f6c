"""Multi-Paxos on the test bed, against closed forms for capacity, latency and availability."""

from itertools import combinations
from typing import Any

import pytest

import distlab as dl

PAXOS = "consensus.paxos"
FREE: dict[str, Any] = {"processing": None, "node_bandwidth": None, "fsync": None}


def run_bed(design: str = "", **settings: Any) -> dl.Run:
    return dl.run("lab.testbed", model=f"{PAXOS}({design})", **{"duration": 3, "seed": 1} | settings)


def saturate(design: str = "", **settings: Any) -> dl.Run:
    load = {"clients": 50, "read_fraction": 0, "duration": 1.5, "warmup": 0.5}
    return run_bed(design, **FREE | load | settings)


def bottleneck_of(run: dl.Run) -> tuple[object, object]:
    return run.bottleneck, run.bottleneck_node


@pytest.mark.parametrize("nodes", [1, 2, 3, 5, 9])
def test_capacity_falls_as_the_cluster_grows(nodes: int) -> None:
    """Without batches, the leader receives a command and n - 1 votes, so it serves 1 / (n t), as in Paxi."""
    run = saturate("batch_while_busy=false", nodes=nodes, processing="100us")
    assert run.throughput == pytest.approx(10_000 / nodes, rel=0.03)
    assert bottleneck_of(run) == ("processor", "0")


@pytest.mark.parametrize("quorum", [2, 3, 5])
def test_a_smaller_phase_2_quorum_raises_capacity_if_only_it_is_asked(quorum: int) -> None:
    """Flexible Paxos: with q - 1 votes instead of 7, the leader serves 1 / (q t)."""
    sizes = f"phase1_quorum={9 - quorum}, phase2_quorum={quorum}, batch_while_busy=false"
    thrifty = saturate(f"{sizes}, thrifty=true", nodes=8, processing="100us")
    assert thrifty.throughput == pytest.approx(10_000 / quorum, rel=0.03)
    assert saturate(sizes, nodes=8, processing="100us").throughput == pytest.approx(10_000 / 8, rel=0.03)


def test_votes_of_one_group_commit_share_a_message() -> None:
    """Besides commands, the leader has at most n inputs for each fsync: (1 - 3 * 0.1 / 5) / 100 us."""
    run = saturate(processing="100us", fsync="5ms", clients=1000, duration=3)
    assert run.throughput == pytest.approx(9400, rel=0.1)


@pytest.mark.parametrize(("read_fraction", "copies"), [(0, 2), (1, 1)])
def test_the_leaders_card_limits_large_values(read_fraction: int, copies: int) -> None:
    """It sends two accepts of 96 bytes and a reply of 72. A value is in both accepts, or in the reply."""
    run = saturate(node_bandwidth=1e7, value_size=10_000, read_fraction=read_fraction)
    assert run.throughput == pytest.approx(1e7 / (264 + copies * 10_000), rel=0.05)
    assert bottleneck_of(run) == ("network card", "0")


def test_the_disks_limit_writes() -> None:
    """Each writes 10 kB in 2 ms, and an entry has 1032 bytes."""
    run = saturate(fsync="2ms", fsync_bytes=10_000, value_size=1000, clients=300, duration=3)
    assert run.throughput == pytest.approx(5e6 / 1032, rel=0.1)
    assert run.bottleneck == "disk"


@pytest.mark.parametrize("design", ["", "thrifty=true", "lease=2"])
def test_latency_at_each_site_is_a_sum_of_round_trips(design: str) -> None:
    """The client's to node 0, and 60 ms to the nearest follower unless a lease answers."""
    to_leader = {"east": 0.002, "west": 0.06, "asia": 0.32}
    round_trips = [[2, 60, 320], [60, 2, 200], [320, 200, 2]]  # ms
    sites = {
        site: dict(zip(to_leader, row, strict=True)) for site, row in zip(to_leader, round_trips, strict=True)
    }
    run = run_bed(design, **FREE, links=dl.topology(sites), arrival_rate=300, keep="sites")
    for site, trip in to_leader.items():
        assert run[f"{site}.write_latency_mean"] == pytest.approx(trip + 0.06, rel=0.05)
        assert run[f"{site}.read_latency_mean"] == pytest.approx(
            trip + 0.06 * ("lease" not in design), rel=0.05
        )


def test_a_leader_is_replaced_across_round_trips_of_320_ms() -> None:
    """The timeout is five round trips."""
    run = run_bed(delay="160ms", timeout=6, duration=8, faults="kind=crash, node=0, at=2s")
    assert run.failure_timeout == pytest.approx(1.6)
    assert run.success_ratio == 1 and run.is_linearizable == 1


def test_node_0_leads_from_the_start() -> None:
    """Even the first request takes two round trips, and no other crash is felt."""
    run = run_bed(**FREE, warmup=0, delay="1ms", faults="kind=crash, node=2, at=1s")
    assert run.latency_max == pytest.approx(0.004, rel=0.01)


def test_a_failover_under_load_loses_nothing_whatever_the_pool() -> None:
    """The election takes 0.1 to 0.2 s, and clients ask another machine after 0.3 s at the latest."""
    crash = {"arrival_rate": 4000, "faults": "kind=crash, node=0, at=1.5s, lasts=1s"}
    run, doubled = (run_bed(connections=count, **crash) for count in (4500, 9000))
    assert run.success_ratio == 1 and run.lost == 0
    assert 0.1 < run.latency_max < 0.35
    assert (doubled.latency_mean, doubled.messages) == (run.latency_mean, run.messages)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("fault", ["slow, amount=20", "disk_slow, amount=1000"])
@pytest.mark.exact_rows  # a plain call refuses a warm-up that hides the fault
def test_it_recovers_from_an_overload(fault: str) -> None:
    run = run_bed(
        arrival_rate=2000, faults=f"kind={fault}, node=each, at=0.5s, lasts=3s", warmup=6, duration=7
    )
    assert run.success_ratio == 1 and run.latency_p99 < 0.01


@pytest.mark.parametrize("node", [1, 2])
def test_a_thrifty_leader_replaces_a_silent_follower(node: int) -> None:
    """It polls at the third heartbeat, within 60 ms."""
    run = run_bed("thrifty=true", faults=f"kind=crash, node={node}, at=2s")
    assert run.success_ratio == 1 and run.latency_max < 0.08


@pytest.mark.parametrize("victims", [(1, 2), (0, 1, 2)])
def test_requests_fail_while_there_is_no_quorum(victims: tuple[int, ...]) -> None:
    """10 s of 20 s, less up to the timeout of 1 s, for which the last requests wait."""
    faults = "; ".join(f"kind=crash, node={node}, at=5s, lasts=10s" for node in victims)
    run = run_bed(duration=21, arrival_rate=500, faults=faults)
    assert 0.49 < run.success_ratio < 0.56 and run.lost == 0


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("returns", ["", ", lasts=0.1s"])
def test_all_writes_are_lost_with_all_disks_and_none_with_one(returns: str) -> None:
    """1000 writes a second for 2 s."""
    crash = f"kind=crash, at=2s, disk=lost{returns}"
    everywhere = run_bed(warmup=0, read_fraction=0, faults=f"{crash}, node=each")
    assert everywhere.lost == pytest.approx(2000, rel=0.07)
    assert run_bed(read_fraction=0, faults=f"{crash}, node=1").lost == 0


@pytest.mark.parametrize(
    "system",
    [
        dl.quorums("(a + b)*(c + d)", "(a + b)*(c + d)*(a*b + c*d)", label="grid"),
        dl.quorums("majority(a, b, c, d:2)", label="votes"),
    ],
    ids=lambda system: system.label,
)
def test_availability_under_random_crashes_is_the_computed_one(system: Any) -> None:
    """Machines are up 70 % of the time: 0.652 for the grid, 0.784 for the votes. Writes contain reads."""
    design = dl.setup(
        PAXOS,
        protocol="multi",
        nodes=4,
        quorum_system=system,
        heartbeat_interval=0.2,
        timeout=0.5,
        log_capacity=64,
    )
    crashes = dl.fault("crash", node="each", rate=1 / 70, lasts="exponential(30s)")
    run = dl.run(
        "lab.testbed",
        model=design,
        nodes=4,
        arrival_rate=0.5,
        duration=40_000,
        faults=crashes,
        **FREE,
        seed=1,
    )
    computed = dl.run("quorum.system", nodes=4, quorums=system, node_availability=0.7)
    assert run.success_ratio == pytest.approx(computed.write_availability, abs=0.03)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("down", [*combinations("abcd", 1), *combinations("abcd", 2)], ids="".join)
def test_only_a_new_leader_needs_a_read_quorum(down: tuple[str, ...]) -> None:
    grid = dl.quorums("a*b + c*d")
    can_read, can_write = (
        any(set(down).isdisjoint(quorum) for quorum in side) for side in (grid.reads, grid.writes)
    )
    faults = "; ".join(f"kind=crash, node={grid.nodes.index(name)}, at=0.1s" for name in down)
    run = run_bed("thrifty=true", nodes=4, arrival_rate=100, faults=faults, **{"model.quorum_system": grid})
    assert run.success_ratio == (can_write and (can_read or "a" not in down))


@pytest.mark.parametrize("protocol", ["single", "cas"])
def test_other_protocols_are_refused(protocol: str) -> None:
    with pytest.raises(ValueError, match="use protocol=multi"):
        run_bed(f"protocol={protocol}")


def test_a_backlog_of_a_few_fsyncs_keeps_the_disk_full() -> None:
    """The votes of 50 clients fill three fsyncs, and the disk writes 64,000 bytes in 8 ms."""
    run = saturate(fsync="8ms", fsync_bytes=64_000, value_size=4000)
    assert run.throughput == pytest.approx(64_000 / 0.008 / 4032, rel=0.03)


def test_a_later_vote_repairs_a_loss_before_any_heartbeat() -> None:
    """A quarter of the entries miss both followers' votes. A poll would take two heartbeats of 20 ms."""
    run = run_bed(faults="kind=degrade, amount=0.3, node=0, at=1s, lasts=2s", read_fraction=0)
    assert run.latency_p50 < 0.02


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("seed", range(10))
def test_queued_votes_are_durable_before_they_count(seed: int) -> None:
    disks = {"fsync": "exponential(8ms)", "fsync_bytes": 8000, "value_size": 2000}
    crashes = "kind=crash, node=leader, rate=1, lasts=0.2s; kind=crash, node=each, at=2s, lasts=0.1s"
    load = {"arrival_rate": 600, "read_fraction": 0.5, "duration": 5}
    run = run_bed(**disks, **load, faults=crashes, loss=0.02, seed=seed)
    assert (run.violations, run.lost, run.is_linearizable) == (0, 0, 1)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize(
    "quorums",
    [
        {"model.quorum_system": "choose(4, a:3, b, c, d, e) / choose(4, a:3, b, c, d, e)"},
        {"model.phase1_quorum": 4, "model.phase2_quorum": 2},
    ],
)
def test_a_majority_that_lags_behind_lets_a_leader_last_after_a_partition(quorums: dict[str, Any]) -> None:
    result = dl.sweep(
        "lab.testbed",
        model=PAXOS,
        nodes=5,
        links=dl.topology({"virginia": {"ohio": 12, "oregon": 60}, "ohio": {"oregon": 50}}),
        faults=dl.fault("partition", members=[0, 1], at=1, lasts=1),
        arrival_rate=100,
        warmup=4,
        duration=5,
        reps=12,
        **quorums,
    )
    assert result["success_ratio"] == 1
    assert result["latency_max"] < 0.15  # two of the longest round trips, and the disks
