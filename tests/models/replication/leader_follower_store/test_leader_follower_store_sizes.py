"""The store with one leader at real sizes, and without the parts that a setting cannot use."""

from typing import Any

import numpy as np
import pytest

import distlab as dl
import stores

STORE = "replication.leader_follower_store"
KEYS = 1_000_000
INVOKE, OK, READ, WRITE = 0, 1, 0, 1  # codes in a history
pytestmark = stores.NO_OTHER_WARNING


def test_10000_sessions_on_a_million_keys_agree_with_their_history() -> None:
    """Each session thinks for 1 s. Followers show its write 0.2 s later, so 2 reads in 3 miss it."""
    load = {"write_rate": 10_000, "think_time": 1, "duration": 2, "warmup": 0, "apply_time": 0}
    load |= {"processing": None, "fsync": 0, "client_delay": "0.5ms"}
    result = dl.run(STORE, keys=KEYS, **load, apply_delay=1.2, check_history=True, keep="history", seed=1)
    assert result.success_ratio == 1 and result.is_linearizable == 0
    assert result.read_your_writes == pytest.approx(2 / 3, abs=0.02)

    history = result.table("history")
    done = history[history["type"] == OK]
    writes, reads = done[done["f"] == WRITE], done[done["f"] == READ]
    assert (reads["time"] > 2).sum() > 9500 and writes["key"].max() > 0.99 * KEYS
    key_of = dict(zip(writes["value"], writes["key"], strict=True))
    assert all(key_of[read["value"]] == read["key"] for read in reads if read["value"] != 0)
    own = dict(zip(writes["process"], writes["value"], strict=True))
    begun = history[(history["type"] == INVOKE) & (history["f"] == READ) & (history["time"] <= 2)]
    reads = reads[np.isin(reads["process"], begun["process"])]  # each session reads once
    assert np.mean([read["value"] < own[read["process"]] for read in reads]) == result.read_your_writes


def test_a_million_keys_survive_a_failover_and_a_restart() -> None:
    quick = {"failover_timeout": 0.3, "heartbeat_interval": 0.1, "op_timeout": 0.2}
    faults = "kind=crash, node=0, time=1s, duration=1s"
    given = {"ack": "majority", "read_routing": "leader", "think_time": 2, "duration": 4, "warmup": 0}
    result = dl.run(STORE, keys=KEYS, **quick, **given, faults=faults, check_history=True, seed=1)
    assert (result.failovers, result.lost, result.violations) == (1, 0, 0)
    assert result.is_linearizable == 1 and result.read_your_writes == 0


def test_it_serves_10000_users_and_a_million_keys_in_a_graph() -> None:
    """The lag is one delay and an M/M/1 queue."""
    own = {"client_delay": 0.4, "apply_time": "exponential(0.1ms)", "read_routing": "leader"}
    own |= {"processing": None, "fsync": 0, "retry_timeout": None, "op_timeout": 2}
    graph = {"keys": KEYS, "users": 10_000, "workers": 10_000, "arrival_rate": 10_000, "jobs": 25_000}
    result = stores.run(STORE, own | {"check_history": True}, **graph)
    assert result.success_ratio == 1 and result["db.is_linearizable"] == 1
    assert result["db.lag_mean"] - 0.001 == pytest.approx(1 / (10_000 - 5000), rel=0.1)


def test_more_is_refused_by_name() -> None:
    with pytest.raises(ValueError, match="keys = 1000001"):
        dl.run(STORE, keys=KEYS + 1)
    with pytest.raises(ValueError, match="keys = 1000001"):
        stores.run(STORE, {}, keys=KEYS + 1)
    with pytest.raises(ValueError, match="about 1e.06 sessions open, but applications = 1 hold"):
        dl.run(STORE, write_rate=100_000, think_time=10)


@pytest.mark.parametrize(
    "given",
    [
        {},
        {"delay": 0, "client_delay": 0, "apply_time": 0, "think_time": 0, "read_rate": 500, "witnesses": 1},
        {"delay": "1ms", "client_delay": "1ms", "apply_time": "1ms", "think_time": "2ms", "followers": 20},
        {"think_time": "exponential(0.2)", "apply_workers": 16, "apply_time": "exponential(30ms)"},
        {"profile": "pulse", "peak_factor": 20, "period": 1, "client_delay": 0.2, "apply_time": 0},
        {"apply_delay": 0.1, "long_txn": 0.2, "replay_lock": 0.1, "stall_start": 1, "ship_level": "flushed"},
        {"followers": 0, "read_routing": "pinned"},
        {"ack_level": "memory", "read_routing": "sticky", "reads": 3, "applications": 3, "apply_workers": 2},
        {"client_delay": "uniform(1ms, 4ms)", "op_timeout": "8.1ms", "read_routing": "leader"},
        {"client_delay": "uniform(1ms, 4ms)", "op_timeout": "7ms"},
        {"delay": 0.1, "heartbeat_interval": 0.1, "failover_timeout": 0.301},
        {"delay": 0.1, "heartbeat_interval": 0.1, "failover_timeout": 0.29},
        {"ack": "majority", "delay": "20ms", "op_timeout": "30ms"},
        {"faults": "kind=pause, node=0, time=0.5s, duration=1s", "failover_timeout": 0.3}
        | {"heartbeat_interval": 0.1},
    ],
)
def test_a_plain_run_is_the_traced_run(given: dict[str, Any]) -> None:
    """It may leave out timeouts and disks, keep events in lanes, and count without the trial's watch."""
    short = {"write_rate": 500, "keys": 5, "duration": 2, "warmup": 0.2, "seed": 1}
    plain, traced = (
        dl.run(STORE, **short, **given),
        dl.run(STORE, **short, **given, trace=True, keep="history"),
    )
    assert plain.fingerprint == traced.fingerprint
    np.testing.assert_equal(dict(plain.metrics), dict(traced.metrics))
