"""The clients of all stores resend by one rule, which repairs losses and adds little to an overload."""

import pytest

import distlab as dl

RAFT = "consensus.raft"
PAXOS = "consensus.paxos"
PRIMARY = "replication.leader_follower_store(failover_timeout=1, heartbeat_interval=0.1)"
LEADERLESS = "replication.leaderless_quorum_kv"
DESIGNS = [RAFT, PAXOS, PRIMARY, LEADERLESS, f"{LEADERLESS}(coordinator=client)"]

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


def run(design, **settings):
    return dl.run("lab.testbed", model=design, **{"duration": 4, "seed": 1} | settings)


@pytest.mark.parametrize("design", [*DESIGNS, "etcd"])
@pytest.mark.parametrize("read_fraction", [0, 0.9])
@pytest.mark.parametrize(("driver", "load"), [("ideal", 0.8), ("keepalive", 0.6)])
@pytest.mark.exact_rows  # a plain call refuses a warm-up that hides the fault
def test_a_store_recovers_from_an_outage(design, read_fraction, driver, load):
    """The requests of one timeout are 0.8 s of work, which the spare 20 % clear in 4 s.

    Real clients cannot see a server's backlog and repeat some of those requests, so they need more room.
    """
    terms = {"processing": "400us", "read_fraction": read_fraction, "check_history": False}
    terms["model.driver"] = driver
    capacity = run(design, clients=200, duration=2, **terms).throughput
    outage = "kind=crash, node=each, time=0.2, duration=1"
    result = run(design, arrival_rate=load * capacity, faults=outage, warmup=9, duration=10, **terms)
    assert result.success_ratio == 1


@pytest.mark.parametrize("design", DESIGNS)
def test_a_full_card_causes_no_more_messages(design):
    load = {"value_size": 5000, "read_fraction": 0.5}
    assert run(design, node_bandwidth=1e6, **load).messages < 1.1 * run(design, **load).messages


@pytest.mark.parametrize("design", DESIGNS)
def test_lost_messages_fail_hardly_any_requests(design):
    """An attempt needs about four messages, so all four attempts fail with a probability of 0.04 ** 4.

    Among 9000 requests, that makes one failure rare, and two about 40 times as rare.
    """
    runs = [run(design, loss=0.01, seed=seed) for seed in (1, 2, 3)]
    assert sum(round((1 - result.success_ratio) * result.offered * 3) for result in runs) <= 1


@pytest.mark.parametrize("design", DESIGNS)
@pytest.mark.parametrize(
    ("delay", "timeout", "retry_timeout"),
    [("1ms", 1, 0.3), ("1ms", 0.2, 0.1), ("120ms", 1, 0.5), ("120ms", 5, 0.6)],
)
def test_all_designs_have_one_retry_timeout(design, delay, timeout, retry_timeout):
    result = run(design, delay=delay, timeout=timeout, arrival_rate=20)
    assert result.retry_timeout == pytest.approx(retry_timeout)


@pytest.mark.parametrize("coordinator", ["server", "replica", "client"])
@pytest.mark.parametrize("timestamps", ["clock", "quorum"])
def test_a_repeated_write_brings_back_no_old_value(coordinator, timestamps):
    design = f"{LEADERLESS}(write_back=true, timestamps={timestamps}, coordinator={coordinator})"
    faults = "kind=crash, node=0, time=1, duration=1; kind=isolate, node=1, time=1.2, duration=1"
    result = run(design, nodes=4, keys=2, read_fraction=0.5, loss=0.05, faults=faults)
    assert (result.is_linearizable, result.lost, result.stale_fraction) == (1, 0, 0)


def test_coordinators_leave_a_dead_replica_after_their_timeout():
    design, crash = f"{LEADERLESS}(driver=ideal)", "kind=crash, node=2, time=0.95"
    unaware, aware = (run(design, faults=crash, warmup=time, duration=time + 0.4) for time in (1, 1.5))
    assert unaware.success_ratio == aware.success_ratio == 1
    assert aware.latency_max < 0.02
    assert unaware.latency_max > 0.3


def test_coordinators_use_a_replica_that_is_back():
    restarts = "kind=crash, node=0, time=1, duration=2; kind=crash, node=1, time=3.1, duration=2"
    assert run(LEADERLESS, faults=restarts, duration=5).success_ratio == 1


def test_writes_that_only_a_crashed_replica_has_get_a_warning():
    faults = "kind=isolate, node=0, time=1; kind=crash, node=0, time=2"
    links = "from=a, to=b, delay=5ms; nodes=a|b|b"
    with pytest.warns(dl.DistlabWarning, match="only crashed machines have"):
        run(f"{LEADERLESS}(r=1, w=1)", links=links, faults=faults)


def test_two_logs_of_paxos_get_a_warning():
    wipes = [dl.fault("crash", node=node, at=2, lasts=0.1, disk="lost") for node in (0, 1)]
    with pytest.warns(dl.DistlabWarning, match="different logs"):
        run(PAXOS, faults=dl.faults(dl.fault("isolate", node=2, at=1.9, lasts=1), *wipes))


@pytest.mark.parametrize(
    ("design", "crashed"),
    [
        (f"{PAXOS}(protocol=multi, lease=2)", [0]),
        (f"{RAFT}(election_timeout=2, election_spread=0.1)", [0]),
        (PRIMARY, [0]),
        (LEADERLESS, [0, 1]),
    ],
)
def test_refused_requests_end_soon_after_an_outage(design, crashed):
    """The first answers after an outage are late, which must not make refused requests wait as long again.

    Every design serves again 2.2 s after the crash. A request then needs at most two more retries of 0.3 s.
    """
    faults = "; ".join(f"kind=crash, node={node}, time=2, duration=2" for node in crashed)
    for seed in (1, 2, 3):
        result = run(design, arrival_rate=50, timeout=5, faults=faults, duration=5, seed=seed)
        assert result.success_ratio == 1
        assert result.latency_max < 2.2 + 2 * 0.3
