"""The bottleneck is what requests wait for, and a collapse that outlasts its cause is explained."""

import re
from typing import Any

import pytest

import distlab as dl

RAFT = "consensus.raft"
PAXOS = "consensus.paxos(protocol=multi)"
PRIMARY = "replication.leader_follower_store"
QUORUMS = "replication.leaderless_quorum_kv"


def run(model: str, **settings: Any) -> dl.Run:
    usual = {"read_fraction": 0, "duration": 2, "check_history": False, "seed": 1}
    return dl.run("lab.testbed", model=model, **usual | settings)


def slow_disk(node: int, amount: float) -> Any:
    return dl.fault("disk_slow", node=node, amount=amount, at=0)


def test_an_idle_store_has_no_bottleneck() -> None:
    result = run(RAFT, arrival_rate=100)
    assert result.bottleneck == "none"
    assert f"none, at most {100 * result.utilisation:.2g} % used" in str(result)


@pytest.mark.parametrize("model", [RAFT, PAXOS, f"{PRIMARY}(ack=majority)", QUORUMS])
def test_a_slow_disk_that_the_quorum_does_without_is_not_named(model: str) -> None:
    result = run(model, arrival_rate=100, faults=slow_disk(2, 100), keep="machines")
    assert result.table("machines")["disk"][2] > 0.99
    assert result.latency_max < 0.02
    assert result.bottleneck == "none"


def test_of_two_slow_disks_the_one_that_completes_the_quorum_is_named() -> None:
    def with_disks(first: float, second: float) -> dl.Run:
        return run(RAFT, arrival_rate=200, faults=dl.faults(slow_disk(1, first), slow_disk(2, second)))

    result = with_disks(200, 20)
    assert (result.bottleneck, int(result.bottleneck_node)) == ("disk", 2)
    assert with_disks(200, 10).latency_mean < 0.6 * result.latency_mean
    assert with_disks(100, 20).latency_mean > 0.95 * result.latency_mean


@pytest.mark.parametrize(("utilisation", "named"), [(0.33, "none"), (0.44, "processor")])
def test_a_single_queue_is_named_from_half_a_request_on(utilisation: float, named: str) -> None:
    """An M/D/1 queue holds u + u^2 / (2 - 2u) requests, which is 0.5 at a utilisation u of 0.38."""
    server = {"nodes": 1, "processing": "1ms", "fsync": None, "read_fraction": 1, "duration": 10}
    assert run(QUORUMS, arrival_rate=1000 * utilisation, **server).bottleneck == named


def test_bursts_at_an_idle_card_are_no_bottleneck() -> None:
    """A round of heartbeats releases 200 reads at once. They wait 1 ms for the card, but 100 ms in all."""
    load = {"arrival_rate": 4000, "read_fraction": 1, "value_size": 1000}
    assert run(RAFT, delay="25ms", **load).bottleneck == "none"


@pytest.mark.may_warn("overload: the link of machine 0 keeps growing")
def test_a_link_is_named_only_if_the_quorum_needs_it() -> None:
    def with_link(bandwidth: float, **settings: Any) -> dl.Run:
        links = f"from=0, to=1, bandwidth={bandwidth}"
        return run(RAFT, clients=8, value_size=1000, links=links, **settings)

    needed = with_link(2e5, nodes=2)
    assert (needed.bottleneck, int(needed.bottleneck_node)) == ("link", 0)
    assert with_link(4e5, nodes=2).throughput > 1.8 * needed.throughput
    assert with_link(2e5, nodes=3).bottleneck != "link"


def test_a_busy_disk_is_not_blamed_for_requests_that_fail_in_an_outage() -> None:
    load = {"arrival_rate": 1000, "warmup": 0, "timeout": 0.2, "duration": 1.2}
    assert run(PAXOS, **load).bottleneck == "disk"
    outage = dl.faults(*(dl.fault("crash", node=node, at=0.9) for node in (1, 2)))
    assert run(PAXOS, faults=outage, **load).bottleneck == "none"


@pytest.mark.may_warn("overload")
def test_replay_is_named_only_if_writes_wait_for_it() -> None:
    design = f"{PRIMARY}(ack=all, ack_level=applied, apply_time=10ms)"
    waits = run(design, arrival_rate=400, warmup=1.5, duration=3)
    assert (waits.success_ratio, waits.bottleneck) == (0, "replay")
    ignores = run(f"{PRIMARY}(ack=all, apply_time=10ms)", arrival_rate=100, fsync=None)
    assert ignores.bottleneck == "none"
    assert ignores.utilisation > 0.9


def after_surge(model: str, arrival_rate: float) -> tuple[float, str]:
    """Return the share of successes in the last second, and the text of the warnings."""
    surge = dl.fault("load", amount=4, at=2, lasts=1.5)
    load = {"arrival_rate": arrival_rate, "read_fraction": 0.9, "faults": surge, "duration": 15}
    result = run(model, processing="500us", interval=1, keep="series", **load)
    return result.table("series")["success_ratio"][-1], " ".join(each.sentence for each in result.warnings)


@pytest.mark.may_warn("overload")
@pytest.mark.parametrize(
    ("collapses", "recovers", "arrival_rate", "cause"),
    [
        (f"{QUORUMS}(drop_late_replies=false)", QUORUMS, 850, "the servers cause"),
        (QUORUMS, f"{QUORUMS}(replica_timeout=2)", 1100, "the servers cause"),
        (f"{RAFT}(resend=on_timeout)", f"{RAFT}(retry_timeout=None)", 1450, "each request 4.0 times"),
    ],
)
def test_a_lasting_collapse_ends_without_its_named_cause(
    collapses: str, recovers: str, arrival_rate: float, cause: str
) -> None:
    success, text = after_surge(collapses, arrival_rate)
    assert success == 0
    assert "has not recovered 11.5 s after the last fault" in text
    assert cause in text
    success, text = after_surge(recovers, arrival_rate)
    assert success == 1
    assert "not recovered" not in text


@pytest.mark.may_warn("overload")
def test_the_count_of_sends_in_a_collapse_leaves_out_redirects() -> None:
    design = f"{PRIMARY}(ack=majority, failover=none, fencing=off, retry_timeout=0.3, resend=on_timeout)"
    slow = dl.fault("slow", node=0, amount=5, at=1, lasts=1)
    load = {"arrival_rate": 440, "processing": "1ms", "timeout": 1.5, "duration": 12}
    result = run(design, faults=slow, keep="series", **load)
    sends = 1 + result.table("series")["client_resends"][75:].mean() / 440
    found = re.search(r"each request (\S+) times", " ".join(each.sentence for each in result.warnings))
    assert found is not None
    assert float(found[1]) == pytest.approx(sends, rel=0.06)


@pytest.mark.may_warn("overload")
def test_a_load_that_stays_too_high_is_an_ordinary_overload() -> None:
    rise = dl.fault("load", amount=4, at=1)
    result = run(RAFT, processing="1ms", arrival_rate=500, faults=rise, duration=5)
    assert ["cannot keep up" in each.sentence for each in result.data.warnings] == [True]


def test_the_warning_names_the_bottleneck_among_several_full_machines():
    """The three replicas of a hot key are all full."""
    hot_key = {"nodes": 12, "processing": "200us", "arrival_rate": 8000, "read_fraction": 1, "zipf": 2}
    design = "replication.leaderless_quorum_kv"
    for seed in (1, 2, 3):
        with pytest.warns(dl.DistlabWarning, match="cannot keep up") as caught:
            run = dl.run("lab.testbed", model=design, duration=3, seed=seed, **hot_key)
        assert any(f"of machine {run.bottleneck_node:.0f} " in str(warning.message) for warning in caught)
