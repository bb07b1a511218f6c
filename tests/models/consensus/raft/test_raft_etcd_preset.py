"""The plain preset etcd against what etcd and its Raft library did, and the rules of its clients."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
WRITERS = {"read_fraction": 0, "client_delay": 0, "warmup": 5, "heal_time": 0, "check_history": False}
LEADER_CRASHES = "kind=crash, disk=cached, node=leader, at=6"


def runs(settings: dict[str, Any], reps: int = 30, **changes: Any) -> np.ndarray:
    preset = dl.preset("etcd", settings=settings, **WRITERS | changes)
    return dl.sweep(preset, reps=reps, seed=1, threads=1).array


def test_writes_that_are_forwarded_to_a_dead_leader_fail() -> None:
    """The experiment lost_requests: etcd 3.4.16 failed 4.41 % of the writes, and served 9.33 a second."""
    settings = {"endpoints": "follower", "command-timeout": "7s"}
    load = {"clients": 6, "client_pace": 20, "fsync": 0, "warmup": 14, "duration": 28}
    rows = runs(settings, **load, faults="kind=crash, disk=cached, node=leader, at=15")
    assert 1 - rows["success_ratio"].mean() == pytest.approx(0.0441, rel=0.15)
    assert rows["throughput"].mean() == pytest.approx(9.33, rel=0.15)


def test_clients_keep_asking_a_paused_member() -> None:
    """With etcd's Raft library 3.6.0, 6 % of these writes failed, and 10 a second succeeded."""
    rows = runs({}, client_pace=20, duration=25, faults="kind=pause, node=follower, at=6, lasts=12")
    assert 1 - rows["success_ratio"].mean() == pytest.approx(0.06, rel=0.15)
    assert rows["throughput"].mean() == pytest.approx(10, rel=0.15)


@pytest.mark.parametrize(("members", "real"), [(5, 1.6), (7, 2.1)])
def test_a_follower_that_returns_without_pre_vote_causes_several_elections(members: int, real: float) -> None:
    """The figures are those of etcd's Raft library 3.6.0. By the paper's rule there is one election."""
    settings = {"members": members, "pre-vote": False}
    world = {
        "clients": 1,
        "client_pace": 1,
        "duration": 30,
        "faults": "kind=isolate, node=follower, at=6, lasts=13",
    }
    assert runs(settings, 150, **world)["leaders"].mean() - 1 == pytest.approx(real, rel=0.15)
    as_in_the_paper = runs(settings, **world, ignore_stale_votes=False)
    assert as_in_the_paper["leaders"].mean() - 1 == pytest.approx(1, abs=0.05)


@pytest.mark.parametrize("endpoints", ["all", "leader", "follower"])
def test_no_write_waits_for_a_follower_that_is_down(endpoints: str) -> None:
    rows = runs(
        {"endpoints": endpoints}, 10, duration=12, faults="kind=crash, disk=cached, node=follower, at=4"
    )
    assert (rows["success_ratio"] == 1).all()
    assert rows["latency_max"].max() < 0.1


@pytest.mark.parametrize("endpoints", ["all", "leader", "follower"])
def test_reads_outlast_the_crash_of_the_leader(endpoints: str) -> None:
    rows = runs({"endpoints": endpoints}, 10, read_fraction=1, duration=15, faults=LEADER_CRASHES)
    assert (rows["success_ratio"] == 1).all()
    assert rows["latency_max"].min() > 0.8


@pytest.mark.parametrize("endpoints", ["all", "leader", "follower"])
def test_no_write_goes_to_a_server_that_has_not_joined(endpoints: str) -> None:
    rows = runs({"endpoints": endpoints}, 3, outsiders=2, duration=12)
    assert (rows["success_ratio"] == 1).all()


@pytest.mark.parametrize("endpoints", ["all", "leader", "follower"])
@pytest.mark.parametrize("node", range(3))
def test_clients_leave_a_removed_member(endpoints: str, node: int) -> None:
    """One of the three is the leader. The writes that are under way at the removal may time out by 9 s."""
    removal = f"time=4, ask=remove, node={node}"
    rows = runs({"endpoints": endpoints}, 3, changes=removal, warmup=12, duration=20)
    assert (rows["success_ratio"] == 1).all()


def test_clients_turn_to_a_new_member() -> None:
    """The only member is replaced."""
    replacement = "time=3, ask=add voter, node=1; time=4, ask=remove, node=0"
    rows = runs({"members": 1}, 3, outsiders=1, changes=replacement, warmup=12, duration=16)
    assert (rows["success_ratio"] == 1).all()


@pytest.mark.parametrize("client_delay", [None, "1ms"])
def test_loss_spares_the_clients_unless_their_links_have_their_own(client_delay: str | None) -> None:
    def measure_success(**changes: Any) -> float:
        rows = runs({"members": 1}, 3, client_delay=client_delay, loss=0.1, duration=20, **changes)
        return float(rows["success_ratio"].mean())

    assert measure_success() == 1
    assert measure_success(links="from=0, loss=0.3") < 0.9
    assert measure_success(retry_timeout=10) < 0.9


def test_a_kill_fails_the_writes_at_that_member_after_a_round_trip() -> None:
    """Each client has a write at the only member. Its next one waits for the restart, and succeeds."""
    load = {"clients": 4, "client_pace": 1e5, "fsync": 0.1, "duration": 9}
    preset = dl.preset("etcd", settings={"members": 1}, **WRITERS | load)
    kill = "kind=crash, disk=cached, node=0, at=6, lasts=0.01"
    history = dl.run(preset, faults=kill, keep="history").history.frame()
    given_up = history.loc[history["outcome"] == "info", "ret"].dropna()
    assert list(given_up) == [6_001_000_000] * 4


@pytest.mark.parametrize("endpoints", ["all", "leader", "follower"])
def test_the_clients_keep_every_invariant_under_faults(endpoints: str) -> None:
    faults = {"crash_rate": 0.1, "restart": "exponential(1s)", "partition_rate": 0.2, "pause_rate": 0.1}
    load = {"read_fraction": 0.5, "cas_fraction": 0.2, "keys": 2, "duration": 25}
    rows = runs({"endpoints": endpoints}, 15, **faults, **load, heal_time=10, check_history=True)
    assert rows["is_linearizable"].all() and not rows["violations"].any() and not rows["stuck"].any()
    assert 0.5 < rows["success_ratio"].mean() < 1


@pytest.mark.parametrize("host", ["services.graph", "lab.testbed"])
def test_a_component_has_the_same_clients(host: str) -> None:
    """A third of the requests go to the paused member, unless a retry_timeout makes the clients leave it."""

    def failed(kind: str, **changes: Any) -> float:
        store = dl.preset("etcd", settings={"command-timeout": "1s"}, **changes)
        load = {"arrival_rate": 50, "timeout": 1, "duration": 20, "warmup": 2}
        if host == "lab.testbed":
            system = {"model": store, "faults": f"kind={kind}, node=follower, at=1"}
        else:
            topology = {"db": {"model": store, "workers": 200}}
            system = {
                "topology": topology,
                "max_attempts": 1,
                "faults": f"kind={kind}, node=db.follower, at=1",
            }
        return 1 - dl.run(host, **system, **load).success_ratio

    assert failed("pause") == pytest.approx(1 / 3, abs=0.05)
    assert failed("pause", retry_timeout=0.3) == 0
    assert failed("crash") == pytest.approx(1 / 3, abs=0.05)  # a power cut is as silent as a pause
    assert failed("crash, disk=cached") == 0
