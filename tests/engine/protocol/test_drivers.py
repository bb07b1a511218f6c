"""What clients lose until their driver notices a failed server, against closed forms."""

import numpy as np
import pytest

import distlab as dl

LEADERLESS = "replication.leaderless_quorum_kv"
RATE = 600
REPS = 8


def count_failures(design, faults, *, rate=RATE, duration=5, **settings):
    """Return the number of failed requests in each of several runs on three machines."""
    terms = {"nodes": 3, "delay": "100us", "warmup": 0, "check_history": False} | settings
    terms |= {"model": design, "faults": faults, "arrival_rate": rate, "duration": duration}
    runs = [dl.run("lab.testbed", seed=seed, **terms) for seed in range(REPS)]
    return np.array([round((1 - run.success_ratio) * run.offered * duration) for run in runs])


def is_poisson_mean(counts, mean):
    """Return whether the mean of REPS counts is within four standard errors of this one."""
    return abs(counts.mean() - mean) < 4 * np.sqrt(mean / REPS)


def spreading(driver):
    """Return a store whose clients ask any server, and send each request once. Server 0 leads."""
    server = "storage=batched, pre_vote=true"  # it holds requests while it knows no leader
    return f"consensus.raft({server}, endpoint=any, retry_timeout=none, driver={driver})"


@pytest.mark.parametrize("kind", ["crash", "pause"])
@pytest.mark.parametrize("timeout", [0.2, 1])
def test_a_silent_server_gets_its_share_for_one_timeout(kind, timeout):
    """The first request that it gets starts the timeout, and a third of those until its end follow."""
    failures = count_failures(spreading("keepalive"), dl.fault(kind, node=2, at=1), timeout=timeout)
    assert is_poisson_mean(failures, 1 + RATE * timeout / 3)


@pytest.mark.parametrize(
    ("driver", "kind"),
    [("passive", "crash"), ("passive", "pause"), ("passive", "isolate"), ("keepalive", "isolate")],
)
def test_a_server_that_nothing_betrays_keeps_its_share(driver, kind):
    failures = count_failures(spreading(driver), dl.fault(kind, node=2, at=1), timeout=0.2)
    assert is_poisson_mean(failures, RATE * 4 / 3)


def test_clients_return_within_a_second():
    """The second outage costs as much as the first, so the server had its full share again."""
    outages = dl.faults(*(dl.fault("crash", node=2, at=time, lasts=2) for time in (0.5, 3.6)))
    failures = count_failures(spreading("keepalive"), outages, timeout=0.5)
    assert is_poisson_mean(failures, 2 * (1 + RATE * 0.5 / 3))


@pytest.mark.parametrize("driver", ["keepalive", "passive"])
def test_a_killed_process_costs_only_the_writes_that_it_has(driver):
    """A write is on its way for 20 ms, and at the server for two more round trips less its last reply."""
    kill = dl.fault("crash", node=2, at=1, disk="cached")
    terms = {"delay": "10ms", "duration": 2, "timeout": 0.5}
    assert count_failures(spreading(driver), kill, read_fraction=1, **terms).max() == 0
    assert 0 < count_failures(spreading(driver), kill, read_fraction=0, **terms).mean() < RATE * 0.06 / 3


def test_a_reset_is_known_after_a_round_trip():
    """Reads fail if they were sent from one delay before the kill until two delays after it."""
    design = f"{LEADERLESS}(r=1, w=1, driver=cassandra)"
    kill = dl.fault("crash", node=2, at=1, disk="cached")
    terms = {"delay": "20ms", "read_fraction": 1, "duration": 2, "timeout": 0.09}
    assert is_poisson_mean(count_failures(design, kill, **terms), RATE * 0.06 / 3)


@pytest.mark.parametrize(("driver", "late_share"), [("keepalive", 1 / 3), ("ideal", 0)])
def test_only_the_ideal_driver_leaves_a_server_that_is_cut_off(driver, late_share):
    """Each request to that server waits 300 ms for its retry, which another server answers."""
    design = f"consensus.raft(endpoint=any, pre_vote=true, driver={driver})"
    cut = dl.fault("isolate", node=2, at=0.5)
    result = dl.run("lab.testbed", model=design, faults=cut, delay="100us", warmup=1, duration=5, seed=1)
    assert result.success_ratio == 1
    assert result.latency_mean == pytest.approx(0.3 * late_share, abs=0.01)


def test_a_retry_passes_over_the_nearest_server():
    rtt = {"users": {"near": 2, "far": 10}, "near": {"far": 10}}
    links = dl.topology(rtt, nodes=["far", "far", "near"], clients=["users"])
    design = "consensus.raft(endpoint=any, pre_vote=true)"
    cut = dl.faults(*(dl.fault("one_way", node=2, peer=peer, at=0.5) for peer in (0, 1)))
    result = dl.run("lab.testbed", model=design, links=links, faults=cut, warmup=1, duration=2, seed=1)
    assert result.success_ratio == 1
    assert 0.3 < result.latency_p50 <= result.latency_max < 0.35


@pytest.mark.parametrize("driver", ["keepalive", "ideal"])
@pytest.mark.former_defaults
def test_a_driver_does_the_same_alone(driver):
    """Clients that are so many that they rarely wait for a reply are an open load."""
    alone = dl.sweep(
        LEADERLESS,
        nodes=3,
        driver=driver,
        faults=dl.fault("crash", node=2, at=2),
        delay="100us",
        clients=300,
        client_pace=300,
        op_timeout=0.1,
        replica_timeout=0.01,
        warmup=1.9,
        duration=2.9,
        heal_time=0,
        check_history=False,
        reps=REPS,
        seed=1,
    )
    failures = np.ravel(1 - np.asarray(alone["success_ratio"])) * 300
    if driver == "ideal":
        assert failures.mean() < 2
    else:
        assert is_poisson_mean(failures, 1 + 300 * 0.1 / 3)


# Coordinators ask all replicas and take almost no time, so only the failed server has requests in flight.
CASSANDRA = f"{LEADERLESS}(driver=cassandra, read_from_all=true, replica_timeout=none)"
IDLE = {"rate": 10, "timeout": 2, "delay": "1us", "fsync": None, "processing": None}


@pytest.mark.parametrize("kind", ["crash", "pause"])
def test_cassandra_sends_one_request_to_a_silent_server(kind):
    """That request stays in flight, so any other server is less busy."""
    failures = count_failures(CASSANDRA, dl.fault(kind, node=2, at=1), duration=20, **IDLE)
    assert (failures == 1).all()


@pytest.mark.parametrize(("read_fraction", "server_timeout"), [(0, 2), (1, 5)])
def test_cassandra_sends_a_cut_off_server_one_request_at_a_time(read_fraction, server_timeout):
    """A request is in flight until the server's timeout, and the next one follows 0.3 s later on average."""
    cut = dl.fault("isolate", node=2, at=0)
    failures = count_failures(CASSANDRA, cut, duration=100, read_fraction=read_fraction, **IDLE)
    assert failures.mean() == pytest.approx(100 / (server_timeout + 0.3), abs=1.5)


def test_cassandra_needs_a_heartbeat_with_two_replicas():
    """The driver compares the load of replicas only if there are three or more."""
    design = f"{LEADERLESS}(driver=cassandra, n=2, r=1, w=1)"
    terms = {"nodes": 2, "rate": 10, "duration": 60, "timeout": 2}
    assert is_poisson_mean(count_failures(design, dl.fault("pause", node=1, at=1), **terms), 10 * 35 / 2)


def test_cassandra_needs_a_coordinator():
    with pytest.raises(ValueError, match="needs a server as coordinator"):
        dl.run(LEADERLESS, driver="cassandra", coordinator="client")


@pytest.mark.may_warn("event", "unsettled")
def test_resending_on_silence_spares_a_busy_store_alone():
    """Fifty clients keep a queue that takes longer than retry_timeout."""
    busy = {
        "nodes": 3,
        "warmup": 3,
        "duration": 6,
        "processing": "1ms",
        "clients": 50,
        "client_pace": 1e5,
        "retry_timeout": 0.05,
    }
    runs = dl.sweep("consensus.raft", resend=["on_timeout", "on_silence"], seed=1, **busy)
    patient = dl.run("consensus.raft", seed=1, **busy | {"retry_timeout": 0.5})
    on_timeout, on_silence = np.ravel(runs["throughput"])
    assert on_timeout < 0.8 * patient.throughput
    assert on_silence == pytest.approx(patient.throughput, rel=0.05)


@pytest.mark.parametrize(
    ("design", "driver"),
    [
        ("consensus.raft", "keepalive"),
        ("consensus.paxos", "keepalive"),
        ("replication.leader_follower_store(driver=ideal)", "ideal"),
        (CASSANDRA, "cassandra"),
        ("etcd", "passive"),
    ],
)
def test_a_result_names_its_driver(design, driver):
    result = dl.run("lab.testbed", model=design, arrival_rate=10, duration=2)
    assert result.driver == driver


@pytest.mark.former_defaults
def test_a_retry_skips_a_server_that_was_killed():
    """The leader dies. One retry outlasts the election, and a second would mean a try at the dead server."""
    kill = dl.fault("crash", node=0, at="2s", disk="cached")
    cluster = {"nodes": 3, "endpoint": "any", "cold_start": False, "retry_timeout": 0.5}
    run = dl.run("consensus.raft", **cluster, clients=20, faults=kill, duration=4, heal_time=0, seed=1)
    assert run.latency_max == pytest.approx(0.5, abs=0.05)
