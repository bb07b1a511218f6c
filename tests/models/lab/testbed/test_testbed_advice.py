"""The test bed warns of results that would mislead, and its advice names its own parameters."""

from typing import Any

import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("event: executed different logs", "setting: model.phase1_quorum")
RAFT, PAXOS = "consensus.raft", "consensus.paxos"
PRIMARY, LEADERLESS = "replication.leader_follower_store", "replication.leaderless_quorum_kv"
RESTART = "kind=crash, node=0, at=1.5s, lasts=0.1s"
CUT = "kind=isolate, node=0, at=1.5s, lasts=1s"
LARGE_WRITES = {"read_fraction": 0, "value_size": 1e5, "clients": 20}


def run_bed(design: str, **settings: Any) -> dl.Run:
    return dl.run("lab.testbed", model=design, **{"duration": 3, "seed": 1} | settings)


@pytest.mark.parametrize(
    ("design", "settings", "advice"),
    [
        (PRIMARY, {"faults": RESTART}, "before the leader is replaced"),
        (PRIMARY, LARGE_WRITES, "more than the design can replicate"),
        (f"{PAXOS}(phase1_quorum=1, phase2_quorum=1)", {"faults": CUT}, "violated its invariant '"),
        (f"{PRIMARY}(ack=chain)", {}, "still confirms to the leader"),
        (RAFT, {"bandwidth": 1e4, "duration": 5}, "the bandwidth of the links"),
        (LEADERLESS, {"faults": "kind=disk_rot, amount=9, node=1, at=2s"}, "add a crash"),
    ],
)
def test_a_misleading_result_gets_a_warning(design: str, settings: dict[str, Any], advice: str) -> None:
    with pytest.warns(UserWarning, match=advice):
        run_bed(design, **settings)


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    ("design", "settings"),
    [
        (f"{PRIMARY}(ack=all)", LARGE_WRITES),
        (PRIMARY, {"delay": "150ms", "fsync": "100ms"}),
        (f"{PRIMARY}(read_routing=leader)", {"read_fraction": 0}),
        (RAFT, {"warmup": 0, "duration": 0.3}),
        (PAXOS, {"timeout": "100ms"}),
        (PAXOS, {"processing": "10ms", "arrival_rate": 5, "duration": 5}),
    ],
)
def test_a_healthy_run_has_no_warning_and_no_outage(design: str, settings: dict[str, Any]) -> None:
    assert run_bed(design, **settings).unavailability == 0


def test_without_elections_a_restarted_leader_leads_again() -> None:
    design = f"{PRIMARY}(failover=manual, heartbeat_interval=50ms)"
    assert run_bed(design, faults=RESTART).unavailability < 0.5


@pytest.mark.parametrize("name", ["leader", "follower", "random", "each"])
def test_a_site_cannot_have_the_name_of_a_target(name: str) -> None:
    with pytest.raises(ValueError, match=f"cannot be called '{name}'"):
        run_bed(RAFT, links=dl.topology({name: {"west": 10}}))


@pytest.mark.parametrize("design", [RAFT, PAXOS, PRIMARY, LEADERLESS])
def test_a_fault_of_a_disk_needs_fsync(design: str) -> None:
    with pytest.raises(ValueError, match="set fsync"):
        run_bed(design, fsync=None, faults="kind=disk_full, node=0, at=2s")


def test_a_store_without_a_leader_asks_for_a_node() -> None:
    with pytest.raises(ValueError, match="as in node=0"):
        run_bed(LEADERLESS, faults="kind=crash, node=leader, at=2s")


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_writes_alone_get_no_verdict() -> None:
    run = run_bed(
        f"{PRIMARY}(ack=async, heartbeat_interval=0.1, failover_timeout=0.3)", read_fraction=0, faults=CUT
    )
    assert run["lost"] > 0
    assert run["is_linearizable"] == "unknown"
