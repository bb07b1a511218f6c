"""Clients leave dead servers: in stores that run alone, in a graph and on the test bed."""

import pytest

import distlab as dl

LEADERLESS = "replication.leaderless_quorum_kv"
ALONE = {"delay": "1ms", "warmup": 5, "duration": 10, "heal_time": 0, "seed": 1}
IDEAL = {"model.driver": "ideal"}

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


@pytest.mark.parametrize("driver", ["keepalive", "ideal"])
@pytest.mark.parametrize("kind", ["crash", "pause"])
@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (LEADERLESS, {"nodes": 3}),
        (LEADERLESS, {"coordinator": "replica"}),
        (LEADERLESS, {"coordinator": "client"}),
        ("consensus.raft", {"endpoint": "any"}),
        ("consensus.raft", {"reads_anywhere": True}),
        ("consensus.paxos", {"protocol": "cas", "keys": 10_000}),
    ],
)
def test_nobody_waits_for_a_server_that_died_long_ago(model, settings, kind, driver):
    result = dl.run(model, driver=driver, faults=dl.fault(kind, node=0, at=1), **ALONE, **settings)
    assert result["success_ratio"] == 1
    assert result["latency_max"] < 0.05


@pytest.mark.former_defaults
def test_alone_clients_stay_on_both_sides_of_a_partition():
    result = dl.run(LEADERLESS, nodes=3, faults=dl.fault("isolate", node=0, at=1), client_pace=500, **ALONE)
    assert result["success_ratio"] == pytest.approx(2 / 3, abs=0.03)


@pytest.mark.parametrize("kind", ["crash", "isolate"])
@pytest.mark.parametrize("design", ["consensus.raft(", "consensus.paxos(protocol=multi, "])
def test_an_ideal_pool_finds_the_new_leader_before_any_retry(design, kind):
    faults = dl.fault(kind, node=0, at=1)
    result = dl.run(
        "lab.testbed",
        model=f"{design}retry_timeout=10, driver=ideal)",
        faults=faults,
        timeout=5,
        arrival_rate=200,
        warmup=2.5,
        duration=3.5,
        seed=1,
    )
    assert result["success_ratio"] == 1


def test_accesses_that_wait_for_a_connection_keep_their_deadline():
    """Two connections carry 500 requests of 4 ms in a second."""
    result = dl.run(
        "lab.testbed", model=LEADERLESS, delay="1ms", connections=2, timeout=0.1, warmup=0, duration=1, seed=1
    )
    assert result["success_ratio"] < 0.6
    assert result["latency_max"] <= 0.1
    assert "connections" in [warning.subject for warning in result.warnings]


WEIGHTED = {"model.quorum_system": "choose(4, a:3, b, c, d, e) / choose(4, a:3, b, c, d, e)"}
MULTI_PAXOS = "consensus.paxos(protocol=multi)"


@pytest.mark.parametrize(
    ("design", "settings"),
    [
        (LEADERLESS, WEIGHTED),
        (MULTI_PAXOS, WEIGHTED),
        (MULTI_PAXOS, {"model.phase1_quorum": 4, "model.phase2_quorum": 2}),
    ],
)
def test_ideal_clients_stay_with_a_minority_that_has_a_quorum(design, settings):
    settings = settings | IDEAL
    split = dl.fault("partition", members=[0, 1], at=1)
    result = dl.run(
        "lab.testbed", model=design, nodes=5, faults=split, arrival_rate=200, warmup=2, duration=4, **settings
    )
    assert result["success_ratio"] == 1
    assert result["latency_max"] < 0.02


@pytest.mark.parametrize(
    "design",
    [
        "replication.leader_follower_store(failover=none)",
        f"{LEADERLESS}(r=1, w=1)",
        "consensus.raft(read_mode=local)",
    ],
)
def test_a_site_that_is_cut_off_keeps_reading_from_its_own_server(design):
    rtt = {"virginia": {"ohio": 12, "tokyo": 150}, "ohio": {"tokyo": 140}}
    result = dl.sweep(
        "lab.testbed",
        model=design,
        links=dl.topology(rtt, clients=["virginia"]),
        faults=dl.fault("isolate", node=0, at=2),
        arrival_rate=300,
        duration=3.5,
        reps=5,
    )
    assert result["read_latency_max"] < 0.006  # half of the round trip to the next site


@pytest.mark.parametrize(
    ("settings", "faults"),
    [
        ({"nodes": 3, "model.quorum_system": "choose(2, a, b, c) / a*b*c"}, "kind=isolate, node=0, at=1"),
        (
            {"nodes": 5, "model.n": 5, "model.r": 2, "model.w": 2},
            "kind=partition, members=3, at=1; kind=crash, node=1, at=1",
        ),
    ],
    ids=["no side can write", "its only peer is down"],
)
def test_ideal_clients_leave_a_server_that_cannot_read(settings, faults):
    settings = settings | IDEAL
    result = dl.run(
        "lab.testbed", model=LEADERLESS, faults=faults, arrival_rate=200, warmup=3, duration=5, **settings
    )
    assert result["read_latency_max"] < 0.02
