"""The replicated stores with a million keys and 10,000 clients."""

import math
from typing import Any

import numpy as np
import pytest

import distlab as dl
import stores

RAFT, PAXOS, QUORUM = "consensus.raft", "consensus.paxos", "replication.leaderless_quorum_kv"
SERVICE = "consensus.coordination_service"
KEYS, CLIENTS = 1_000_000, 10_000
LARGE = {"keys": KEYS, "clients": CLIENTS, "client_pace": CLIENTS, "heal_time": 0, "seed": 1}
RARE_SNAPSHOTS = {"nodes": 3, "storage": "async", "snapshot_every": 5000, "log_capacity": 8192}
QUICK = {"election_timeout": 0.02, "heartbeat_interval": 0.005, "fsync": 0, "pipeline": 64}
STORES = {
    RAFT: RARE_SNAPSHOTS | QUICK | {"read_mode": "log"},  # with read_index, reads share rounds under load
    PAXOS: {"protocol": "multi", "acceptors": 3},
    QUORUM: {"nodes": 3},
}
pytestmark = [
    pytest.mark.filterwarnings(
        "ignore:.*(less often than set|a round takes|siblings of each key takes)"
    ),
    pytest.mark.may_warn("warmup"),
]


@pytest.mark.parametrize("model", STORES)
@pytest.mark.former_defaults
def test_a_large_store_serves_as_a_small_one_does(model: str) -> None:
    own = STORES[model] | {"delay": "1ms", "warmup": 0.5, "duration": 1.5}
    large = dl.run(model, **LARGE | own, keep="history")
    small = dl.run(model, **own, client_pace=1000, heal_time=0, seed=1)
    assert large.is_linearizable == 1 and large.violations == 0 and large.success_ratio == 1
    assert large.latency_p50 == pytest.approx(small.latency_p50, rel=0.02)

    # A think time is uniform up to 2 s, so a client has begun exp(t / 2) - 1 operations by the time t.
    expected = CLIENTS * (math.exp(1.5 / 2) - math.exp(0.5 / 2))
    assert large.throughput == pytest.approx(expected, abs=4 * math.sqrt(expected))

    history = large.table("history")
    writes = history[(history["type"] == 0) & (history["f"] == 1)]
    assert len(np.unique(writes["value"])) == len(writes) > 4000
    assert writes["key"].max() > 0.99 * KEYS and writes["process"].max() > 0.99 * CLIENTS


@pytest.mark.parametrize(
    ("model", "own", "fault", "metric"),
    [
        (RAFT, {"snapshot_every": 500, "log_capacity": 1024, "chunk_bytes": 4096}, "leader", "leaders"),
        (PAXOS, {"loss": 0.01, "duplicate": 0.01, "corrupt": 0.01, "checksum": False}, "leader", "leaders"),
        (QUORUM, {"timestamps": "quorum", "write_back": True, "replica_timeout": 0.05}, "0", "hints"),
    ],
)
def test_many_keys_survive_a_crash(model: str, own: dict[str, Any], fault: str, metric: str) -> None:
    crash = {"faults": f"kind=crash, node={fault}, at=1s, duration=0.5s", "duration": 2.5, "keys": 100_000}
    run = dl.run(model, **LARGE | STORES[model] | own | crash)
    assert run.is_linearizable == 1 and run.violations == 0 and run[metric] >= 2


def test_a_follower_has_time_to_receive_a_long_snapshot() -> None:
    """It takes 6250 chunks and 10 ms for each, longer than a hundred elections."""
    log = {"keys": 100_000, "snapshot_every": 100, "log_capacity": 128, "chunk_bytes": 128}
    crash = "kind=crash, node=follower, at=1s, duration=3s"
    run = dl.run(RAFT, nodes=3, delay="5ms", **log, faults=crash, duration=5, heal_time=1, seed=1)
    assert run.stuck == 0 and run.violations == 0


@pytest.mark.former_defaults
@pytest.mark.parametrize("trouble", ["none", "duplicates", "restart"])
def test_a_long_snapshot_arrives_in_one_chain_of_chunks(trouble: str) -> None:
    """The leader takes one snapshot of 782 chunks. The restart comes in the middle of its transfer."""
    log = {"keys": 100_000, "snapshot_every": 1000, "log_capacity": 1024, "nodes": 3, "delay": "0.5ms"}
    load = {"client_pace": 290, "read_fraction": 0, "duration": 5, "heal_time": 2.5, "seed": 1}
    faults = "kind=crash, node=2, at=0s, duration=4.5s"
    faults += "; kind=crash, node=2, at=4.7s, duration=20ms" if trouble == "restart" else ""
    network = {"duplicate": 0.02 if trouble == "duplicates" else 0, "budget": {"steps": 10**7}}
    run = dl.run(RAFT, **log, **load, **network, faults=faults, keep="servers")
    last = run.table("servers")["last"][-3:]
    assert 1000 < last.max() < 2000 and last.min() > last.max() - 5 and run.violations == 0
    assert run.messages < 6 * last.max() + 2 * 2 * 782


@pytest.mark.parametrize("model", [RAFT, QUORUM])
def test_a_large_store_is_a_component(model: str) -> None:
    load = {"workers": CLIENTS, "keys": KEYS, "arrival_rate": 10_000, "jobs": 6000, "seed": 1}
    run = stores.run(model, STORES[model] | {"delay": "1ms", "processing": None, "fsync": 0}, **load)
    assert run["db.is_linearizable"] == 1 and run.violations == 0 and run.success_ratio == 1
    assert run["db.model.latency_p50"] == pytest.approx(0.004, rel=0.02)  # two round trips


@pytest.mark.former_defaults
def test_a_client_expects_what_it_saw_of_any_key() -> None:
    """One client alone knows every value, so none of its compare-and-sets fails."""
    alone = {"clients": 1, "cas_fraction": 1, "read_fraction": 0, "client_pace": 1e4, "fsync": 0, "seed": 1}
    run = dl.run(RAFT, keys=50_000, **alone, nodes=1, delay="10us", duration=2, heal_time=0, keep="history")
    history = run.table("history")
    begun = history[history["type"] == 0]
    values: dict[int, int] = {}
    for key, value, expected in zip(begun["key"], begun["value"], begun["expected"], strict=True):
        assert expected == values.get(key, 0)
        values[key] = value
    assert run.cas_failures == 0 and np.count_nonzero(begun["expected"]) > 1000


@pytest.mark.parametrize(
    ("model", "own"), [(RAFT, {"cas_fraction": 0.4}), (QUORUM, {"conflict": "siblings", "sibling_limit": 1})]
)
@pytest.mark.former_defaults
def test_what_clients_remember_takes_memory_only_for_their_work(model: str, own: dict[str, Any]) -> None:
    """A word for each client and key would take 40 GB."""
    run = dl.run(model, **LARGE | STORES[model] | own, duration=1, warmup=0.5, budget={"memory": 10**9})
    assert run.violations == 0 and run.success_ratio > 0.99


def repair(keys: int, **network: Any) -> dl.Run:
    """Server 0 misses the writes of the first second, and only anti-entropy brings them back."""
    load = {"keys": keys, "clients": 100, "client_pace": 1000, "read_fraction": 0, "write_until": 1}
    how = {"hint_ttl": 0, "read_repair": "none", "anti_entropy": 2, "replica_timeout": 0.02, "nodes": 3}
    crash = {"faults": "kind=crash, node=0, at=0s, duration=1s", "duration": 6, "warmup": 0, "heal_time": 0}
    return dl.run(QUORUM, **load, **how, **crash, **network, keep="replicas", budget={"steps": 10**7}, seed=1)


@pytest.mark.parametrize("network", [{}, {"loss": 0.01}, {"duplicate": 0.01}])
@pytest.mark.parametrize("keys", [10_000, 30_000])
def test_anti_entropy_reaches_the_last_of_many_keys(keys: int, network: dict[str, Any]) -> None:
    run = repair(keys, **network)
    divergent = run.table("replicas")["divergent"]
    assert divergent.max() > 100 and divergent[-1] == 0
    assert run.messages < 1.2 * repair(keys).messages


@pytest.mark.parametrize("keys", [100, 30_000])
def test_a_server_that_was_down_is_repaired_by_the_next_round_and_not_before(keys: int) -> None:
    """Rounds are 20 s apart and take at most 0.2 s, so few fall into the second after the restart."""
    load = {"keys": keys, "client_pace": 20, "read_fraction": 0, "write_until": 30, "op_timeout": 0.1}
    how = {"hint_ttl": 0, "anti_entropy": 20, "replica_timeout": 0.02, "nodes": 3, "delay": "0.1ms"}
    crash = {"faults": "kind=crash, node=0, at=0s, duration=40s", "heal_time": 0, "seed": 1, "reps": 5}
    soon, later = dl.sweep(QUORUM, **load, **how, **crash, duration=[41, 61]).array["divergent_keys"]
    assert np.median(soon) > 50 and not later.any()


def test_a_round_of_anti_entropy_that_outlasts_its_interval_warns() -> None:
    with pytest.warns(dl.DistlabWarning, match="a round takes 20 s, longer than anti_entropy = 5 s"):
        dl.run(QUORUM, keys=32_000, nodes=3, delay="10ms", anti_entropy=5, duration=2, seed=1)


def test_each_of_many_clients_gets_the_lock_after_one_notification() -> None:
    run = dl.run(SERVICE, clients=CLIENTS, hold="0.1ms", fsync="0.1ms", delay="0.1ms", nodes=1, seed=1)
    assert run.acquired == CLIENTS and run.notifications == CLIENTS - 1
    assert run.violations == 0 and run.two_holders == 0


def test_many_clients_read_and_watch_at_once() -> None:
    how = {"recipe": "config", "system": "etcd", "interval": 1, "duration": 7.5, "seed": 1}
    large, small = (dl.run(SERVICE, clients=clients, **how) for clients in (3001, 31))
    assert large.notifications - small.notifications == 2 * (3001 - 31)  # each watcher hears of two changes
    assert large.is_linearizable == 1 and large.latency_max < 0.3  # no read is sent twice


@pytest.mark.parametrize(
    ("model", "settings", "message"),
    [
        *[(model, STORES[model] | {"keys": KEYS + 1}, "keys = 1000001") for model in STORES],
        *[(model, STORES[model] | {"clients": CLIENTS + 1}, "clients = 10001") for model in STORES],
        (SERVICE, {"clients": CLIENTS + 1}, "clients = 10001"),
        (PAXOS, {"protocol": "cas", "keys": 10_001}, "keys = 10001, but protocol=cas takes at most 10000"),
        (PAXOS, {"protocol": "cas", "clients": 1001}, "clients = 1001, but protocol=cas takes at most 1000"),
        (QUORUM, {"conflict": "siblings", "keys": 264_730}, "keys = 264730.*at most 264729 keys"),
        (QUORUM, {"conflict": "siblings", "keys": 70_000}, "lower keys, nodes or sibling_limit"),
        (QUORUM, {"keys": KEYS, "nodes": 20}, "lower keys or nodes"),
        (
            PAXOS,
            {"protocol": "multi", "keys": KEYS, "acceptors": 32, "proposers": 16},
            "lower keys, acceptors",
        ),
        (QUORUM, {"conflict": "siblings", "keys": 20_000, "fsync": "1ms"}, "keys = 20000.*a disk holds"),
        (
            QUORUM,
            {"conflict": "siblings", "siblings_policy": "vv_clients", "clients": 1001, "sibling_limit": 2},
            "clients = 1001.*at most 1000",
        ),
    ],
)
@pytest.mark.former_defaults
def test_a_size_beyond_the_limit_is_refused(model: str, settings: dict[str, Any], message: str) -> None:
    with pytest.raises(ValueError, match=message):
        dl.run(model, **settings)
