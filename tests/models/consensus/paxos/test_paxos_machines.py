"""Paxos with machines, disks, sizes and quorum systems: what it sends, and that it stays safe."""

import random
from typing import Any

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("unused: keys")
PAXOS = "consensus.paxos"
MULTI: dict[str, Any] = {"protocol": "multi", "duration": 2, "warmup": 0, "heal_time": 0, "seed": 1}
HEADER = 64
BUGS = ["forget_promise", "adopt_own_value", "adopt_first_not_highest", "reuse_ballot", "quorum_too_small"]


def run_multi(**settings: Any) -> dl.Run:
    return dl.run(PAXOS, **MULTI | settings)


@pytest.mark.parametrize("clients", [1, 100])
@pytest.mark.parametrize("delay", ["50ms", "uniform(100ms, 120ms)"])
def test_long_links_carry_each_entry_once(clients: int, delay: str) -> None:
    """A command, five accepts, five votes and the reply are 12 messages."""
    patient = {"timeout": 2, "retry_timeout": 1.9, "duration": 200 / clients**0.5}
    run = run_multi(proposers=1, delay=delay, clients=clients, client_pace=1000, **patient)
    assert run.messages / (run.throughput * patient["duration"]) == pytest.approx(12, rel=0.1)


def test_a_machine_sends_nothing_to_itself() -> None:
    """An operation takes 2 n messages, and each of 100 heartbeats n - 1."""
    run = run_multi(nodes=3, clients=1)
    assert run.messages == pytest.approx(6 * 2 * run.throughput + 2 * 100, abs=10)


@pytest.mark.parametrize("roles", [{"proposers": 1}, {"nodes": 3}])
def test_keys_that_nobody_wrote_weigh_nothing(roles: dict[str, int]) -> None:
    restart = "kind=crash, node=0, at=1s, lasts=50ms"
    run = run_multi(keys=100_000, bandwidth=1.25e6, faults=restart, **roles)
    assert run.leaders == 2 and run.throughput > 50
    assert run["bytes"] / run.messages < 2 * HEADER


def test_a_register_carries_only_the_clients_that_changed_it() -> None:
    run = run_multi(protocol="cas", clients=1000, client_pace=2000, keys=1000, duration=1, warmup=0.9)
    assert run["bytes"] / run.messages < 2 * HEADER


def test_a_value_is_sent_once_to_each_machine_also_across_a_failover() -> None:
    """From the client and to two followers. Neither promises nor snapshots carry the whole store."""
    writes = {"read_fraction": 0, "keys": 10_000, "value_size": 1e5, "client_pace": 1000, "duration": 4}
    run = run_multi(nodes=3, faults="kind=crash, node=0, at=3s, lasts=0.2s", **writes)
    assert run["bytes"] / (4 * run.throughput) == pytest.approx(3e5, rel=0.03)


@pytest.mark.parametrize("seed", range(5))
def test_a_stale_machine_gets_what_it_lacks_once(seed: int) -> None:
    """That takes several timeouts, and the quorum needs the machine. So each value crosses three links.

    The exception are the values for the machine that crashes at 2 s, and for the one that is down until then.
    """
    faults = "kind=crash, node=2, at=0.1s, lasts=1.9s; kind=crash, node=0, at=2s"
    heavy = {"value_size": 1e5, "node_bandwidth": 3e7, "keys": 10_000, "ordering": "fifo", "duration": 4}
    run = run_multi(nodes=3, faults=faults, read_fraction=0, client_pace=50, seed=seed, **heavy)
    assert run.success_ratio == 1
    assert run["bytes"] / (4 * run.throughput) == pytest.approx(3e5, rel=0.15)


def test_a_decision_waits_for_three_writes() -> None:
    """The ballot, the promise and the vote, besides two round trips."""
    run = dl.run(PAXOS, proposers=1, delay="1ms", fsync="5ms")
    assert run.latency_mean == pytest.approx(0.019, rel=0.01)


def test_a_leader_is_elected_although_a_promise_takes_longer_than_the_timeout() -> None:
    run = run_multi(nodes=3, fsync="150ms", faults="kind=crash, node=0, at=1s", duration=8, warmup=0.5)
    assert run.leaders >= 2 and run.throughput > 10


def random_settings(seed: int) -> dict[str, Any]:
    pick = random.Random(seed).choice
    quorums = pick([None, None, "a*b + c*d", "majority(a:2, b, c, d)"])
    size = 4 if quorums else pick([2, 3, 5])
    settings: dict[str, Any] = pick([{"nodes": size}] * 3 + [{"acceptors": size}])
    if not quorums:
        settings |= pick([{}, {"phase1_quorum": size, "phase2_quorum": 1}, {}])
    settings |= pick([{"lease": 0.05}, {"pause_rate": 1, "pause": 0.1}, {}])
    settings |= pick([{}, {"fsync": "exponential(3ms)"}, {"fsync": "1ms", "processing": "50us"}])
    if "fsync" in settings:
        kind = pick(["disk_error", "disk_full", "disk_slow, amount=20"])
        settings["faults"] = f"kind={kind}, node=random, rate=1, lasts=20ms"
    return settings | {
        "quorum_system": quorums,
        "thrifty": pick([False, True]),
        "log_capacity": pick([2, 8, 32, 256]),
        "keys": pick([1, 3, 3, 9000]),
        "loss": pick([0, 0.02, 0.1]),
        "duplicate": pick([0, 0.1]),
        "delay": pick(["0.5ms", "exponential(2ms)"]),
        "crash_disk": pick(["kept", "torn", "cached"]),
        "batch_while_busy": pick([False, True]) and "fsync" in settings,
        "storage": pick(["async", "batched"]) if "fsync" in settings else "async",
    }


STORM: dict[str, Any] = MULTI | {
    "crash_rate": 3,
    "restart": "exponential(30ms)",
    "partition_rate": 3,
    "partition": "exponential(80ms)",
    "timeout": 0.03,
    "backoff": "uniform(0, 10ms)",
    "heartbeat_interval": 0.008,
    "retry_timeout": 0.03,
    "client_pace": 1000,
    "cas_fraction": 0.2,
    "heal_time": 0.5,
}


@pytest.mark.filterwarnings("ignore:.*was full")
@pytest.mark.parametrize("seed", range(60))
def test_random_faults_break_no_invariant(seed: int) -> None:
    runs = dl.sweep(PAXOS, **STORM | random_settings(seed) | {"seed": seed}, reps=5, threads=1)
    assert runs.mean("violations") == 0 and runs.mean("stuck") == 0
    assert runs.mean("is_linearizable") == 1 and runs.mean("throughput") > 0


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("bug", ["none", *BUGS])
def test_the_same_faults_find_each_planted_bug_on_machines(bug: str) -> None:
    rough = {"loss": 0.2, "delay": "exponential(4ms)", "timeout": 0.02, "keys": 1, "log_capacity": 64}
    plans = [None, "kind=partial, node=1, peer=2, at=0s"]
    runs = dl.sweep(PAXOS, **STORM | rough, nodes=3, fsync="1ms", faults=plans, bug=bug, reps=400, threads=1)
    assert runs.mean("violations").any() == (bug != "none")


@pytest.mark.parametrize("protocol", ["single", "multi", "cas"])
@pytest.mark.former_defaults
def test_a_majority_as_a_system_is_the_default(protocol: str) -> None:
    default = dl.run(PAXOS, protocol=protocol, loss=0.1, seed=1)
    majority = dl.quorums("majority(v, w, x, y, z)")
    system = dl.run(PAXOS, protocol=protocol, loss=0.1, seed=1, quorum_system=majority)
    assert (system.messages, system.latency_mean) == (default.messages, default.latency_mean)


def test_systems_are_an_axis_and_part_of_a_setup() -> None:
    """Phase 2 needs a and b, or c and d; swapped, one of each pair. Without b and d, only that goes on."""
    pairs = dl.quorums("(a + b)*(c + d)", label="pairs")
    down = "kind=crash, node=1, at=0s; kind=crash, node=3, at=0s"
    result = dl.sweep(PAXOS, **MULTI, nodes=4, quorum_system=[pairs, pairs.swap()], faults=down, reps=1)
    assert list(result.frame()["quorum_system"]) == ["pairs", "pairs, swapped"]
    assert list(result.mean("throughput") > 0) == [False, True]
    assert "(a + b)*(c + d)" in dl.setup(PAXOS, acceptors=4, quorum_system=pairs)


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("a*b", "2 nodes, but acceptors = 5"),
        ("a +", "quorum_system: expected"),
        ("/", "quorum_system: expected"),
    ],
)
@pytest.mark.former_defaults
def test_a_bad_system_is_refused(text: str, error: str) -> None:
    with pytest.raises(ValueError, match=error):
        dl.run(PAXOS, quorum_system=text)


def test_quorums_that_do_not_intersect_are_named() -> None:
    with pytest.warns(dl.DistlabWarning, match="do not intersect"):
        dl.run(PAXOS, acceptors=2, quorum_system="a / b")


@pytest.mark.parametrize("setting", [{"quorum_system": "a*b + c"}, {"fsync": "1ms"}])
def test_a_search_refuses_what_it_cannot_explore(setting: dict[str, str]) -> None:
    with pytest.raises(ValueError, match="a search does not take"):
        dl.search_schedules(PAXOS, acceptors=3, **setting)


@pytest.mark.parametrize("bug", ["none", "adopt_own_value"])
def test_machines_can_be_searched(bug: str) -> None:
    small = {"protocol": "multi", "nodes": 2, "thrifty": True, "clients": 1, "keys": 1, "threads": 1}
    scope = {"operations": 2, "timeouts": 1}
    search = dl.search_schedules(PAXOS, bug=bug, strategy="breadth_first", scope=scope, **small)
    assert search.holds == (bug == "none")


@pytest.mark.parametrize("cold_start", [False, True])
def test_it_is_the_database_of_a_graph(cold_start: bool) -> None:
    topology = f"name=api, calls=db, workers=100; name=db, workers=100, model={PAXOS}(nodes=3, fsync=1ms)"
    crash = "kind=crash, node=db.leader, at=10s, lasts=1s"
    run = dl.run(
        "services.graph",
        topology=topology,
        faults=crash,
        cold_start=cold_start,
        arrival_rate=50,
        jobs=1000,
        seed=1,
    )
    assert run.success_ratio > 0.95 and run.effects_lost == 0
    assert run["db.leaders"] >= 2 and run["db.violations"] == 0
