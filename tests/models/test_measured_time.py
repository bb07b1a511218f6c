"""A model measures what the user set up: no probe and no healing is in a metric, for every model."""

from typing import Any

import numpy as np
import pytest

import distlab as dl

FAULT_RECORDS = {"fault", "crash", "pause"}
OUTAGES = {"unavailability", "downtime", "downtime_max", "leaderless", "leader_losses", "lost", "stuck"}

# Faults that a model has by default, since it is about them.
NO_FAULTS: dict[str, dict[str, Any]] = {
    "consensus.leader_election": {"failure": "none"},
    "consensus.lease_lock": {"pause": None},
    "links.rpc_ambiguity": dict.fromkeys(["request_loss", "reply_loss", "crash_before", "crash_after"], 0),
    "replication.multi_leader_store": {"partition": 0, "resolution": "counter"},
    "replication.multi_region": {"outage": 0, "duration": 30},
}
# What becomes of the user's own writes and messages is followed after duration, and so is the state that
# they leave behind. These are beginnings of names of columns.
FOLLOWED = {
    "replication.causal_store": "held_back visibility buffering dependency_bytes",
    "replication.crdt_replica": "metadata_bytes state_bytes entries tombstones lost convergence_time "
    "messages bytes",
    "replication.leaderless_quorum_kv": "divergent_keys",
    "replication.multi_leader_store": "conflict lag convergence_time",
    "messaging.partitioned_log": "latency watermark_delay success_ratio records end_to_end consumer_wait "
    "consumed offset_commits final_lag disk oldest_age unanswered",
    "messaging.queue": "latency wait late wasted_work never once deliveries inversions acknowledged "
    "in_flight dead_letter delayed drain_time unanswered",
}
OTHER_PROTOCOLS = [("consensus.paxos", {"protocol": "multi"}), ("consensus.paxos", {"protocol": "cas"})]


def models_with(*fields: str) -> list[tuple[str, dict[str, Any]]]:
    models = [model for model in dl.models() if model.built_in]
    return [(m.name, {}) for m in models if {f["name"] for f in m.fields} >= set(fields)] + OTHER_PROTOCOLS


def differing(name: str, **params: Any) -> list[str]:
    """Columns that heal_time changes, besides those that are about it."""
    plain, healed = (dl.run(name, heal_time=time, **params) for time in (0, 4))
    followed = (*FOLLOWED.get(name, "").split(), "heal_commits")
    columns = [c["name"] for c in plain.model.columns if not c["name"].startswith(followed)]
    return [c for c in columns if not np.array_equal(plain[c], healed[c], equal_nan=True)]


@pytest.mark.parametrize("name, params", models_with("heal_time"), ids=str)
def test_without_faults_the_healing_changes_no_measurement(name: str, params: dict[str, Any]) -> None:
    assert differing(name, **NO_FAULTS.get(name, {}), **params) == []


@pytest.mark.filterwarnings("ignore:.*may end before a failover")
@pytest.mark.parametrize("name, params", models_with("heal_time", "warmup", "partition_rate", "crash_rate"))
def test_the_healing_does_not_dilute_what_faults_cost(name: str, params: dict[str, Any]) -> None:
    """An outage or a repair under way is followed to its end, and what is lost shows then."""
    changed = differing(name, crash_rate=0.1, partition_rate=0.2, **params)
    followed = ("downtime", "repair_time", "lost", "divergent", "stuck")
    assert not [c for c in changed if not c.startswith(followed)]


@pytest.mark.parametrize("name, params", models_with("faults"), ids=str)
def test_without_faults_no_fault_is_in_the_measured_time(name: str, params: dict[str, Any]) -> None:
    model = dl.Model(name)
    run = dl.run(name, **NO_FAULTS.get(name, {}), **params, trace="trace" in model.outputs)
    assert {c: run[c] for c in OUTAGES & {c["name"] for c in model.columns} if run[c] > 0} == {}
    if "trace" in model.outputs:
        types = next(c["choices"] for c in model.outputs["trace"]["columns"] if c["name"] == "type")
        assert not {types[k] for k in np.unique(run.tables["trace"]["type"])} & FAULT_RECORDS


@pytest.mark.parametrize(
    "name, params",
    [
        ("consensus.paxos", {"protocol": "multi", "timeout": 8, "heartbeat_interval": 1, "crash_rate": 0.2}),
        ("consensus.paxos", {"protocol": "multi", "lease": 8, "partition_rate": 0.5}),
        ("consensus.paxos", {"protocol": "cas", "retry_timeout": 9, "op_timeout": 60, "crash_rate": 0.5}),
        ("replication.leaderless_quorum_kv", {"op_timeout": 40, "loss": 0.1, "crash_rate": 0.3}),
        ("replication.multi_leader_store", {"op_timeout": 30, "loss": 0.15, "partition": 0}),
    ],
    ids=str,
)
def test_slow_timers_are_not_taken_for_a_standstill(name: str, params: dict[str, Any]) -> None:
    runs = dl.sweep(name, **params, duration=4, heal_time=1, reps=10, threads=1, progress=False).array
    assert not runs["stuck"].any() and not runs["violations"].any()


@pytest.mark.parametrize(
    "name, params",
    [
        ("replication.causal_store", {"arrival_rate": 0.3, "heal_time": 5, "crash_rate": 0.5}),
        ("replication.leader_follower_store", {"write_rate": 0.3, "heal_time": 13, "crash_rate": 0.3}),
    ],
)
def test_a_store_that_nobody_asks_again_is_not_stuck(name: str, params: dict[str, Any]) -> None:
    runs = dl.sweep(name, **params, duration=4, reps=60, seed=5, threads=1, progress=False).array
    assert (runs["success_ratio"] < 1).any() and not runs["stuck"].any()


@pytest.mark.may_warn("warmup")
@pytest.mark.former_defaults
def test_a_store_whose_requests_still_fail_is_stuck() -> None:
    pause = dl.faults(dl.fault("pause", node=1, at=1, lasts=0.1))
    slow = {"ack": "all", "delay": 2, "write_rate": 5, "reads": 0, "duration": 3, "heal_time": 15}
    assert dl.run("replication.leader_follower_store", **slow, faults=pause).stuck == 1


@pytest.mark.parametrize("disk, level", [("kept", "flushed"), ("kept", "memory"), ("lost", "flushed")])
@pytest.mark.parametrize("fsync", [0, 0.001])
@pytest.mark.may_warn("guarantee")
@pytest.mark.former_defaults
def test_a_store_that_is_down_has_lost_what_is_on_no_disk(disk: str, level: str, fsync: float) -> None:
    """The witness is the same run with the time to start again."""
    power = dl.faults(*(dl.fault("crash", node=i, at=2.1, disk=disk) for i in range(3)))
    store = {"failover": "none", "ack_level": level, "fsync": fsync, "write_rate": 200, "delay": 1}
    down, back = (
        dl.run("replication.leader_follower_store", **store, faults=power, duration=3, heal_time=time)
        for time in (0, 2)
    )
    assert down.lost == back.lost
    assert disk == "kept" or down.lost > 300
    assert disk == "lost" or level == "memory" or down.lost == 0


BAD_LINKS = [{"loss": 1}, {"corrupt": 0.9}, {"bandwidth": 300}, {"links": "delay=1s"}]


@pytest.mark.parametrize("name, params", [("consensus.raft", {}), *OTHER_PROTOCOLS], ids=str)
@pytest.mark.parametrize("links", BAD_LINKS, ids=str)
@pytest.mark.may_warn("overload")
@pytest.mark.former_defaults
def test_bad_links_are_no_fault_of_the_protocol(
    name: str, params: dict[str, Any], links: dict[str, Any]
) -> None:
    run = dl.run(name, **params, **links, duration=3, heal_time=3, seed=1)
    assert (run.stuck, run.violations) == (1, 0)


def test_overloaded_servers_are_no_fault_of_the_protocol() -> None:
    runs = dl.sweep("consensus.raft", processing=0.06, duration=4, reps=6, seed=5, progress=False).array
    assert runs["stuck"].any() and not runs["violations"].any()


@pytest.mark.parametrize(
    "name, params, cause",
    [
        ("consensus.raft", {"disk_capacity": 5000}, "disk_capacity"),
        ("consensus.paxos", {"protocol": "multi", "retry_timeout": 3}, "retry_timeout"),
        ("replication.leader_follower_store", {"crash_rate": 0.3, "heal_time": 1}, "failover_timeout"),
    ],
)
def test_a_setting_that_can_leave_a_run_stuck_is_named(name: str, params: dict[str, Any], cause: str) -> None:
    with pytest.warns(dl.DistlabWarning, match=cause):
        assert dl.run(name, **params, duration=3).violations == 0


class Gossip(dl.Node):
    def on_start(self) -> None:
        self.values: set[int] = set()
        self.set_timer("gossip", self.params.interval)

    def on_timer(self, name: str) -> None:
        for peer in self.peers:
            self.send(peer, "merge", values=sorted(self.values))
        self.set_timer("gossip", self.params.interval)

    def on_merge(self, message: Any) -> None:
        if not self.params.deaf:
            self.values.update(message["values"])

    def on_add(self, message: Any) -> None:
        self.values.add(message["element"])
        self.reply(message, "add_ok")

    def on_read(self, message: Any) -> None:
        self.reply(message, "read_ok", value=sorted(self.values))


def test_final_reads_before_a_timer_can_fire_decide_nothing() -> None:
    slow = dl.Cluster([Gossip] * 3, workload="g-set", interval=4, deaf=False, duration=1, client_pace=20)
    early = slow.run()
    assert early.valid is None and early.violations == 0 and "raise heal_time" in early.why
    assert slow.run(heal_time=10).valid is True
    assert slow.run(heal_time=10, deaf=True).valid is False
