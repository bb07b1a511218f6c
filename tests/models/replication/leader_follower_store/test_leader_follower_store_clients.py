"""How applications choose servers and resend requests, where they stand, and what their requests cost."""

import numpy as np
import pytest

import distlab as dl

MODEL = "replication.leader_follower_store"
LIGHT = {"write_rate": 200, "apply_time": 0, "warmup": 1, "duration": 6, "seed": 1}
MAP = "from=a, to=b, delay=20ms; from=a, to=a, delay=1ms; from=b, to=b, delay=1ms; nodes=a|a|b"
ANSWERED = 1  # the type "ok" of a history
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


@pytest.mark.parametrize("routing", ["any", "follower", "sticky", "token", "bounded", "in_turn"])
def test_readers_leave_a_dead_follower(routing):
    run = dl.run(MODEL, **LIGHT, read_routing=routing, faults=dl.fault("crash", node=1, at=1, disk="cached"))
    assert run.success_ratio > 0.995


@pytest.mark.former_defaults
def test_readers_leave_a_silent_follower_after_their_timeout():
    """It gets a third of the reads for 0.5 s. Half of the operations in the 5 measured seconds are reads."""
    run = dl.run(MODEL, **LIGHT, op_timeout=0.5, faults=dl.fault("crash", node=1, at=1))
    assert 1 - run.success_ratio == pytest.approx(0.5 / 5 / 3 / 2, rel=0.4)


def test_readers_return_to_a_follower():
    run = dl.run(MODEL, **LIGHT | {"warmup": 3}, faults=dl.fault("crash", node=1, at=0.5, lasts=1))
    assert run.leader_reads == pytest.approx(1 / 3, abs=0.06)


def test_readers_in_a_graph_leave_a_dead_follower():
    system = {"db": {"model": MODEL, "workers": 64, "timeout": 0.1, "max_attempts": 1}}
    crash = dl.fault("crash", node="db.1", at=1, disk="cached")
    run = dl.run("services.graph", topology=system, arrival_rate=200, jobs=2000, faults=crash, seed=1)
    assert run.success_ratio > 0.995


@pytest.mark.parametrize(("clients", "write_ms"), [("a", 2), ("b", 40), ("a|b", 21)])
@pytest.mark.former_defaults
def test_a_map_places_the_applications(clients, write_ms):
    run = dl.run(MODEL, **LIGHT, links=f"{MAP}, clients={clients}")
    assert 1e3 * run.write_latency_mean == pytest.approx(write_ms, rel=0.1)
    assert run.read_latency_mean == pytest.approx(0.002)


@pytest.mark.parametrize("repeats", [{"retry_timeout": 0.01}, {"duplicate": 0.5}])
def test_a_repeated_write_enters_the_log_once(repeats):
    settings = LIGHT | {"ack": "all", "delay": 0.02, "keep": "lag"}
    once = dl.run(MODEL, **settings)
    repeated = dl.run(MODEL, **settings, **repeats)
    assert repeated.messages > once.messages
    assert repeated.tables["lag"]["written"][-1] == once.tables["lag"]["written"][-1]


@pytest.mark.parametrize("ordering", ["fifo", "none"])
def test_resent_writes_and_group_commits_are_safe_across_failovers(ordering):
    store = {"ack": "majority", "read_routing": "leader", "failover_timeout": 0.2, "heartbeat_interval": 0.03}
    machines = {"processing": "50us", "fsync": "exponential(4ms)", "fsync_bytes": 1000}
    network = {"delay": "exponential(2ms)", "loss": 0.02, "duplicate": 0.02, "ordering": ordering}
    faults = {"crash_rate": 0.5, "restart": "0.2s", "partition_rate": 1, "partition": "0.4s"}
    settings = LIGHT | store | machines | network | faults | {"write_rate": 50, "keys": 20}
    sweep = dl.sweep(MODEL, **settings, retry_timeout=0.05, check_history=True, reps=20, threads=1)
    assert sweep.array["failovers"].sum() > 20
    assert not sweep.array["violations"].any()
    assert not sweep.array["lost"].any()


@pytest.mark.former_defaults
def test_a_write_pays_for_the_processor_and_the_card():
    """It travels for 1 ms, is processed for 2 ms, and its 10 064 bytes and the reply's 64 take 1 us each."""
    machines = {"processing": "2ms", "node_bandwidth": 1e6, "write_size": 10_000}
    run = dl.run(MODEL, followers=0, write_rate=1, reads=0, **machines, seed=1)
    assert run.write_latency_p50 == pytest.approx(0.003 + 0.010128, rel=0.02)


@pytest.mark.parametrize("faults", [None, dl.fault("crash", node="each", at=3)])
def test_throughput_over_time_counts_the_replies_of_the_history(faults):
    settings = LIGHT | {"faults": faults, "sample_interval": 0.5}
    history = dl.run(MODEL, **settings, keep="history").tables["history"]
    replies, _ = np.histogram(history["time"][history["type"] == ANSWERED], np.arange(0, 6.1, 0.5))
    operations = dl.run(MODEL, **settings, keep="operations").series["operations"]
    assert operations["throughput"]["num"] / operations["throughput"]["den"] == pytest.approx(replies / 0.5)
