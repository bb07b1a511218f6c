"""Costs, quorum systems and throughput over time, in the store alone."""

import pytest

import distlab as dl

STORE = "replication.leaderless_quorum_kv"
SHORT = {"duration": 3, "heal_time": 0, "delay": "1ms", "seed": 1}

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


@pytest.mark.former_defaults
def test_what_a_write_costs():
    """Two trips of 1 ms, 2 ms in the card, 3 ms in the processor, and 4 fsyncs of 1 ms."""
    costs = {"node_bandwidth": 5e7, "processing": "3ms", "fsync": "1ms", "fsync_bytes": 30_000}
    load = {"clients": 1, "read_fraction": 0, "value_size": 1e5}
    result = dl.run(STORE, nodes=1, n=1, r=1, w=1, **load, **costs, **SHORT)
    assert result["latency_mean"] == pytest.approx(0.011, rel=0.01)


@pytest.mark.parametrize(("quorums", "overlap"), [(dl.quorums("a*b + c*d"), True), ("a + b / c + d", False)])
def test_reads_are_stale_only_if_quorums_miss_each_other(quorums, overlap):
    result = dl.run(STORE, n=4, quorum_system=quorums, write_to_all=False, **SHORT)
    assert result["stale_fraction"] == (0 if overlap else 1)


@pytest.mark.parametrize(("settings", "error"), [({}, "but n = 3"), ({"n": 4, "sloppy": True}, "only one")])
def test_quorums_that_do_not_fit(settings, error):
    with pytest.raises(ValueError, match=error):
        dl.run(STORE, quorum_system="a*b + c*d", **settings)


@pytest.mark.parametrize("model", [STORE, "replication.multi_leader_store"])
def test_throughput_over_time_adds_up(model):
    result = dl.run(model, warmup=0, keep="operations", **SHORT)
    assert result.tables["operations"]["throughput"].mean() == pytest.approx(result["throughput"])


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
def test_a_client_that_coordinates_has_no_hints_to_count():
    settings = {"nodes": 3, "w": 3, "sloppy": True, "coordinator": "client", "replica_timeout": 0.05}
    settings |= {"faults": "kind=crash, node=0, at=0.5", "op_timeout": 0.2, "duration": 2, "warmup": 0}
    planted = dl.run(STORE, bug="hint_counts_as_write", **settings)
    assert planted.success_ratio == dl.run(STORE, **settings).success_ratio < 1
