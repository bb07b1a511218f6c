"""A rate is an open load: requests arrive whatever happens to earlier ones, and wait for a free client."""

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("event", "left_out", "unsettled")
RAFT, PAXOS, LEADERLESS = "consensus.raft", "consensus.paxos", "replication.leaderless_quorum_kv"
REGIONS, SITES = "replication.multi_region", "replication.multi_leader_store"
# A lone server, whose reply takes exactly 10 ms.
DESK = {"nodes": 1, "fsync": 0, "delay": "5ms", "read_fraction": 0, "heal_time": 0}


class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])


def run_raft_desk(**load):
    return dl.run(RAFT, **DESK | load)


def run_cluster_desk(**load):
    return dl.Cluster([Echo], workload="echo", delay="5ms", **{"heal_time": 0} | load).run()


each_desk = pytest.mark.parametrize("run_desk", [run_raft_desk, run_cluster_desk])


def test_etcd_without_a_majority_for_22_of_40_seconds():
    """18 of 40 s succeed. At best, the requests of the outage's last 5 s are saved."""
    down = "kind=crash, node=0, at=15s, lasts=22s; kind=crash, node=1, at=15s, lasts=22s"
    run = dl.run(dl.preset("etcd"), client_rate=300, duration=45, warmup=5, faults=down)
    assert 0.40 < run.success_ratio < 0.60 and run["is_linearizable"] == 1


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        (RAFT, {}),
        (RAFT, {"nodes": 3, "links": dl.topology([[1, 20], [20, 1]], nodes=[0, 0, 1], clients=[0, 1])}),
        (PAXOS, {"protocol": "multi", "timeout": 0.2}),
        (PAXOS, {"protocol": "multi", "nodes": 3}),
        (PAXOS, {"protocol": "cas", "keys": 100}),
        (LEADERLESS, {"w": 3}),
    ],
)
@pytest.mark.former_defaults
def test_an_outage_weighs_as_much_as_it_lasts(model, settings):
    """The requests of 10 s succeed. Those of the next 9 s have timed out at the end."""
    outage = {"faults": "kind=crash, node=each, at=11", "duration": 21, "op_timeout": 1}
    run = dl.run(model, client_rate=100, **settings, **outage)
    assert run.success_ratio == pytest.approx(10 / 19, abs=0.04)
    assert dl.run(model, clients=10, **settings, **outage).success_ratio > 0.9


@pytest.mark.former_defaults
def test_a_rate_alone_is_not_limited_by_ten_clients():
    """Ten clients could send 1000 requests a second."""
    run = run_raft_desk(client_rate=5000, duration=3)
    assert run.throughput == pytest.approx(5000, rel=0.03) and run.success_ratio == 1
    assert run.latency_max == pytest.approx(0.010, rel=0.01) and run["is_linearizable"] == 1


def test_a_cluster_gets_as_many_clients_as_its_rate_needs():
    run = run_cluster_desk(client_rate=1000, duration=2)
    assert run.throughput == pytest.approx(1000, rel=0.07)
    assert run.latency_max == pytest.approx(0.01, rel=0.01)


@each_desk
@pytest.mark.former_defaults
def test_a_request_waits_for_a_client_from_when_it_was_due(run_desk):
    """One client is an M/D/1 queue. At a load of 0.5, the mean wait is half a service time."""
    run = run_desk(client_rate=50, clients=1, duration=200)
    assert run.latency_mean == pytest.approx(0.015, rel=0.03)
    assert run.throughput == pytest.approx(50, rel=0.03)


@each_desk
def test_a_backlog_shows_in_latency_and_success_and_is_no_violation(run_desk):
    """At twice the capacity, a request due at t ends at 2t, so those of the first second succeed.

    A later one is sent at the deadline of the one before. It succeeds if it was due 10 ms after that one.
    """
    run = run_desk(client_rate=200, clients=1, op_timeout=1, warmup=0, duration=6, heal_time=2)
    assert run.success_ratio == pytest.approx(0.2 + 0.8 * np.exp(-200 * 0.010), abs=0.06)
    assert run.latency_max == pytest.approx(1, rel=0.02)
    assert run.violations == 0 and run.stuck == 0


@pytest.mark.former_defaults
def test_waiting_requests_cost_no_memory():
    """Ten million requests are waiting at the end. They count, although the server has crashed."""
    backlog = {"client_rate": 1e7, "clients": 1, "op_timeout": 1e6, "duration": 1, "warmup": 0}
    run = run_raft_desk(**backlog, faults="kind=crash, node=0, at=0.99", budget={"memory": 8e6})
    assert run.success_ratio == pytest.approx(run.throughput / 1e7, rel=0.02) and run.throughput > 50


def test_the_history_has_the_times_at_which_requests_were_sent():
    history = run_raft_desk(client_rate=80, clients=2, duration=5, keep="history").tables["history"]
    in_flight = np.cumsum(np.where(history["type"] == history["type"][0], 1, -1))
    assert in_flight.max() == 2


def test_the_history_of_an_open_load_shows_stale_reads():
    slow = {"r": 1, "w": 1, "read_repair": "none", "delay": "exponential(10ms)", "duration": 2}
    assert dl.run(LEADERLESS, client_rate=500, **slow)["is_linearizable"] == 0


def test_the_users_of_a_lost_region_keep_their_share_of_the_requests():
    """One of three regions is lost throughout, and nobody notices."""
    lost = {"regions": 3, "pattern": "active_active", "outage_start": 0, "outage": 1000, "detect": 1000}
    run = dl.run(REGIONS, client_rate=100, duration=60, warmup=5, **lost)
    assert run.success_ratio == pytest.approx(2 / 3, abs=0.03)


def test_the_clients_of_a_crashed_site_keep_their_share_of_the_requests():
    crash = {"sites": 3, "partition": 0, "faults": "kind=crash, node=0, at=0", "duration": 15, "warmup": 3}
    assert dl.run(SITES, arrival_rate=300, **crash).success_ratio == pytest.approx(2 / 3, abs=0.03)
    assert dl.run(SITES, arrival_rate=300, load="closed", **crash).success_ratio > 0.9


def test_a_cluster_makes_its_final_reads_after_an_open_load():
    class Store(dl.Node):
        elements = ()

        def on_add(self, message):
            self.elements = (*self.elements, message["element"])
            self.reply(message, "add_ok")

        def on_read(self, message):
            self.reply(message, "read_ok", value=list(self.elements))

    run = dl.Cluster([Store], workload="g-set", client_rate=50, duration=1, heal_time=1, drift=1000).run()
    assert run.valid is True
