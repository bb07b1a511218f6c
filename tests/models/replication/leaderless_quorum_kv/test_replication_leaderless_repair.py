"""replication.leaderless_quorum_kv: how replicas that missed writes get them, who stands in for them, deletes
that come back, siblings, disks, and the search of its schedules."""

from __future__ import annotations

import itertools
import math
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "replication.leaderless_quorum_kv"
BUGS = ["no_write_back", "repair_with_older", "tombstone_collected_early", "hint_counts_as_write"]


def sweep(**params: Any) -> Any:
    return dl.sweep(MODEL, progress=False, **{"seed": 1, "reps": 20} | params)


def outage(*nodes: int, begin: float = 2, length: str = "4s", kind: str = "crash") -> Any:
    """These servers fail at the same time."""
    return dl.table([{"kind": kind, "node": k, "time": begin, "duration": length} for k in nodes])


# --- Replicas that missed writes


def test_each_kind_of_repair_alone_makes_replicas_equal_again() -> None:
    common = {"faults": outage(0), "keys": 100, "anti_entropy": None, "hint_ttl": 0, "read_repair": "none"}

    def behind(**repair: Any) -> float:
        return float(sweep(**(common | {"client_pace": 20} | repair)).mean("divergent_keys"))

    nobody = behind()
    assert nobody > 2
    assert behind(hint_ttl=60) < nobody / 10
    assert behind(anti_entropy=1) < nobody / 10
    assert behind(read_repair="async", r=3, client_pace=60, read_fraction=0.95) < nobody / 4


def test_replicas_agree_some_time_after_the_last_write() -> None:
    run = dl.run(
        MODEL, keys=200, client_pace=200, write_until=7, faults=outage(0, length="6s"), heal_time=20,
        hint_ttl=0, anti_entropy=10, read_repair="none", seed=1, keep="replicas",
    )  # fmt: skip
    behind = run.tables["replicas"]["divergent"][80::20]
    assert behind[0] > 10 and behind[-1] == 0 and (np.diff(behind) <= 0).all()


def test_hints_are_kept_for_the_first_part_of_an_outage_only() -> None:
    hints = sweep(faults=outage(0, length="8s"), hint_ttl=[0, 0.001, 2, 100], keys=200).mean("hints")
    assert hints[0] == 0
    assert 0 < hints[1] < hints[2] < hints[3]


@pytest.mark.former_defaults
def test_a_sloppy_quorum_answers_where_a_strict_one_cannot() -> None:
    """Both sides of the same outage: two of three replicas are down."""
    common = {
        "keys": 1, "faults": outage(0, 1), "duration": 6, "heal_time": 0, "warmup": 2, "op_timeout": 0.5,
        "coordinator": "client", "replica_timeout": 0.05,
    }  # fmt: skip
    strict, sloppy = sweep(sloppy=[False, True], **common).mean("success_ratio")
    assert strict < 0.05 and sloppy > 0.95


def test_a_sloppy_quorum_is_none() -> None:
    """The minority goes on with servers that stand in, and both sides write."""
    cut = {
        "partition_rate": 1,
        "partition": "500ms",
        "replica_timeout": 0.02,
        "client_pace": 1000,
        "write_back": True,
    }
    runs = sweep(sloppy=[False, True], duration=5, **cut)
    assert not runs.array["violations"].any()
    refused = (runs.array["verdict_code"] == 1).sum(axis=1)
    assert refused[0] == 0 and refused[1] > 10


# --- Deletes


@pytest.mark.former_defaults
def test_only_deletes_older_than_the_grace_period_come_back() -> None:
    """A server misses ten seconds. When it is back, the others have forgotten the older deletes."""
    common = {
        "faults": outage(0, begin=1, length="10s", kind="isolate"), "duration": 14, "heal_time": 6,
        "keys": 1000, "hint_ttl": 0, "read_repair": "none", "delete_fraction": 0.3, "read_fraction": 0.4,
        "anti_entropy": 1, "client_pace": 300,
    }  # fmt: skip
    with pytest.warns(dl.DistlabWarning, match="may bring the old value back"):
        back = sweep(gc_grace=[0.5, 8, 30], **common).mean("resurrected")
    assert back[0] > back[1] > back[2] == 0


def test_deleted_keys_read_as_nothing() -> None:
    run = dl.run(MODEL, keys=1, delete_fraction=0.3, clients=1, seed=1, keep="history")
    assert run["verdict_code"] == 0
    operations = [(op.f, op.argument, op.result) for op in run.history]
    deleted = [after for before, after in itertools.pairwise(operations) if before[:2] == ("write", None)]
    assert deleted and all(result is None for f, _, result in deleted if f == "read")


# --- Siblings


@pytest.mark.former_defaults
def test_dotted_version_vectors_keep_what_was_written_concurrently() -> None:
    """An entry for each client tells the truth as well, with longer vectors."""
    policies = ["dvv", "vv_clients", "vv", "vv_shared"]
    runs = sweep(
        conflict="siblings", siblings_policy=policies, keys=1, delay="exponential(5ms)", clients=[2, 10, 30]
    )
    dvv, clients, vv, shared = (runs.array[k] for k in range(4))
    for column in ("siblings_mean", "siblings_max", "throughput"):
        assert np.array_equal(dvv[column], clients[column])
    assert not dvv["lost"].any() and not clients["lost"].any()
    assert (runs.mean("false_siblings")[:2] == 0).all()
    assert vv["lost"].mean() > 100 and not shared["lost"].any()
    means = runs.mean("siblings_mean")
    assert (means[3] > means[0]).all() and (means[2] < means[0] + 1e-9).all()


def test_two_blind_writes_are_two_siblings_and_a_write_after_reading_replaces_both() -> None:
    blind = sweep(
        conflict="siblings", context="none", keys=1, read_fraction=0, client_pace=2, duration=1, warmup=0,
        heal_time=0, sibling_limit=1000, reps=50,
    )  # fmt: skip
    writes, siblings = np.round(blind.array["throughput"]), blind.array["siblings_max"]
    assert writes.max() >= 2 and np.array_equal(siblings[writes > 0], writes[writes > 0])
    one = sweep(conflict="siblings", keys=1, clients=1)
    assert one.array["siblings_max"].max() == 1


@pytest.mark.parametrize("policy", ["dvv", "vv_shared"])
@pytest.mark.parametrize("sloppy", [False, True])
def test_no_fault_loses_a_sibling(policy: str, sloppy: bool) -> None:
    """Writes that replace nothing: in the end every replica has all that were acknowledged."""
    world = {"crash_rate": 0.5, "partition_rate": 1, "loss": 0.02, "delay": "lognormal(median=1ms, p99=50ms)"}
    for seed in range(5):
        run = dl.run(
            MODEL, **world, conflict="siblings", context="none", siblings_policy=policy, sibling_limit=900,
            w=1, sloppy=sloppy, keys=1, client_pace=30, replica_timeout=0.05, handoff_interval=0.2,
            anti_entropy=0.5, write_until=8, duration=8, warmup=0, seed=seed, keep=["history", "replicas"],
        )  # fmt: skip
        writes = [op for op in run.history if op.f == "write"]
        kept = run.tables["replicas"]["siblings"][-1]
        assert sum(op.outcome == "ok" for op in writes) <= kept <= len(writes)
        assert run["divergent_keys"] == 0


@pytest.mark.former_defaults
def test_too_many_siblings_are_refused() -> None:
    runs = sweep(conflict="siblings", context="none", keys=1, sibling_limit=20)
    assert runs.array["siblings_max"].max() == 20 and runs.mean("success_ratio") < 0.9


# --- Disks


@pytest.mark.former_defaults
def test_power_fails_everywhere() -> None:
    """What is acknowledged before it is on disk is gone."""
    all_at_once = outage(*range(6), begin=4.5, length="100ms")
    lost = sweep(faults=all_at_once, flush_interval=[0, 3], keys=500, client_pace=1000, read_fraction=0.7)
    stale = lost.mean("stale_fraction")
    assert stale[0] == 0 and stale[1] > 0.01


def test_a_write_waits_for_the_disks() -> None:
    quick, slow = sweep(fsync=["0s", "5ms"]).mean("write_latency_mean")
    assert slow - quick == pytest.approx(5e-3, rel=0.3)


# --- Against formulas


@pytest.mark.parametrize(
    "settings", [{}, {"write_back": True}, {"timestamps": "quorum"}, {"coordinator": "client"}]
)
@pytest.mark.former_defaults
def test_latencies_are_round_trips(settings: dict[str, Any]) -> None:
    run = dl.run(MODEL, delay="3ms", seed=2, **settings)
    for column in ("read_latency_mean", "write_latency_mean"):
        assert run[column] == pytest.approx(run.theory[column], rel=1e-6)


@pytest.mark.parametrize(("n", "k"), [(3, 1), (3, 2), (5, 3), (5, 5)])
@pytest.mark.former_defaults
def test_operations_wait_for_the_fastest_replicas(n: int, k: int) -> None:
    """The mean of the k-th of n replies, each exponential (Renyi 1953). Requests take no time here."""
    at_once = dl.table([{"from": n, "delay": "0s"}])
    runs = sweep(
        nodes=n, n=n, r=k, w=k, coordinator="client", clients=1, links=at_once, delay="exponential(10ms)",
        read_from_all=k < n, client_pace=1000, duration=20, heal_time=0, reps=10,
    )  # fmt: skip
    exact = 0.01 * sum(1 / (n - i) for i in range(k))
    for stats in (runs.stats("read_latency_mean"), runs.stats("write_latency_mean")):
        assert abs(stats["mean"] - exact) <= 4 * stats["se"]


def test_nobody_is_faster_than_light() -> None:
    """In a linearizable store a read and a write together take at least the delay of a message (Lipton and
    Sandberg 1988; Attiya and Welch 1994). Clients are next to the servers here."""
    near = dl.table([{end: client, "delay": "0s"} for client in range(3, 7) for end in ("from", "to")])
    for r, w, repair in itertools.product((1, 2, 3), (1, 2, 3), ({}, {"write_back": True})):
        runs = sweep(
            nodes=3, r=r, w=w, clients=4, delay="10ms", links=near, keys=1, reps=5, client_pace=1000,
            duration=5, heal_time=0, **repair,
        )  # fmt: skip
        together = runs.mean("read_latency_mean") + runs.mean("write_latency_mean")
        assert together > 0.01 or (runs.array["verdict_code"] == 1).any(), (r, w, repair)


@pytest.mark.parametrize(("n", "k"), [(3, 2), (5, 3)])
def test_availability_is_that_of_a_quorum(n: int, k: int) -> None:
    """Servers are up nine tenths of the time. A client coordinates itself, asks rarely and gives up soon."""
    runs = sweep(
        nodes=n, n=n, r=k, w=k, coordinator="client", read_from_all=True, crash_rate=1 / 9,
        restart="exponential(1s)", clients=500, client_pace=100, op_timeout=0.02, duration=300,
        heal_time=0, warmup=20, check_history=False, reps=20,
    )  # fmt: skip
    stats = runs.stats("success_ratio")
    exact = sum(math.comb(n, i) * 0.9**i * 0.1 ** (n - i) for i in range(k, n + 1))
    assert abs(stats["mean"] - exact) <= 4 * stats["se"] + 1e-3


@pytest.mark.parametrize(("r", "w", "from_all"), [(1, 1, True), (1, 2, True), (1, 1, False)])
@pytest.mark.former_defaults
def test_how_soon_a_write_is_visible(r: int, w: int, from_all: bool) -> None:
    """As quorum.probabilistic_staleness says of one write and one read with the same delays."""
    run = sweep(
        r=r, w=w, read_from_all=from_all, read_repair="none", coordinator="client", delay="exponential(10ms)",
        keys=1, clients=1, client_pace=50, duration=300, heal_time=0, op_timeout=10, reps=40,
        keep="visibility",
    )  # fmt: skip
    table = run.tables["visibility"].reshape(40, -1)
    ages, reads, fresh = table["age"][0], table["reads"].sum(axis=0), table["consistent"].sum(axis=0)
    exact = dl.sweep(
        "quorum.probabilistic_staleness", r=r, w=w, read_from_all=from_all, t=ages, reps=4, progress=False
    ).mean("consistent")
    for i in np.flatnonzero(reads > 100)[:-1]:
        share, error = fresh[i] / reads[i], 2 / math.sqrt(reads[i])
        assert exact[i] - error <= share <= exact[i + 1] + error


def test_quorums_that_overlap_keep_sessions_in_order() -> None:
    tail = {"read_repair": "none", "delay": "lognormal(median=5ms, p99=1s)", "op_timeout": 100}
    few, overlapping = (sweep(r=k, w=k, **tail, duration=60, reps=5) for k in (1, 2))
    for guarantee in ("read_your_writes", "monotonic_reads"):
        assert few.mean(guarantee) > 0
    assert overlapping.mean("read_your_writes") == 0


# --- Who is asked


def test_reads_ask_as_many_replicas_as_they_are_told_to() -> None:
    """Two messages for each replica that is asked, and none of them to the coordinator itself."""
    common = {"coordinator": "client", "read_fraction": 1, "r": 1, "client_pace": 1000, "reps": 5}
    runs = sweep(read_from_all=[False, True], **common)
    each = runs.array["messages"].mean(axis=1) / (runs.mean("throughput") * 10)
    assert each == pytest.approx([2, 6], rel=0.02)


# --- Every schedule


def test_a_small_store_is_linearizable_in_every_schedule() -> None:
    found = dl.search_schedules(MODEL)
    assert found.holds and found.states > 10_000


def test_two_replicas_show_why_overlapping_quorums_are_not_enough() -> None:
    """One write and two reads: the first returns the new value, the second the old one."""
    found = dl.search_schedules(MODEL, write_back=False)
    assert found.broken == "linearizable"
    asked = [step for step in found.steps if "is asked" in step]
    assert sorted(step.split()[4] for step in asked) == ["read", "read", "write"]
    assert dl.search_schedules(MODEL, write_back=False, read_repair="blocking", r=2, w=1).holds


def test_a_server_that_stands_in_has_no_copy() -> None:
    """A write waits for two servers, and a third one takes the place of the second."""
    found = dl.search_schedules(
        MODEL, nodes=3, sloppy=True, coordinator="server", replica_timeout=0.5, hint_ttl=100, clients=1,
        scope={"timeouts": 1, "operations": 2},
    )  # fmt: skip
    assert found.broken == "linearizable" and len(found.schedule) == 11


@pytest.mark.parametrize("bug", BUGS)
def test_every_planted_bug_has_a_shortest_schedule(bug: str) -> None:
    found = dl.search_schedules(MODEL, bug=bug)
    assert found.broken == "linearizable" and found.states < 100_000
    assert dl.search_schedules(MODEL, bug=bug, schedule=str(found.schedule)).broken == found.broken


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"replica_timeout": "1ms"}, "taken for unavailable"),
        ({"delete_fraction": 0.1, "gc_grace": 5}, "may bring the old value back"),
        ({"conflict": "siblings", "sibling_limit": 1000, "keys": 1100}, "siblings of each key"),
    ],
)
@pytest.mark.former_defaults
def test_what_surprises_is_told(params: dict[str, Any], text: str) -> None:
    with pytest.warns(dl.DistlabWarning, match=text):
        dl.run(MODEL, **params, seed=1)


@pytest.mark.former_defaults
def test_a_sloppy_quorum_is_accepted_and_changes_nothing_without_faults() -> None:
    sloppy, strict = (dl.run(MODEL, sloppy=is_sloppy, duration=2, seed=1) for is_sloppy in (True, False))
    assert not sloppy.warnings and sloppy.array.tobytes() == strict.array.tobytes()


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"sloppy": True, "hint_ttl": 0}, "sloppy"),
        ({"sloppy": True, "replica_timeout": None}, "sloppy"),
        ({"read_fraction": 0.8, "delete_fraction": 0.3}, "above 1"),
        ({"conflict": "siblings", "coordinator": "client"}, "coordinator"),
        ({"conflict": "siblings", "sibling_limit": 1000, "nodes": 64}, "sibling_limit"),
    ],
)
def test_what_does_not_fit_is_refused(params: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **params)


@pytest.mark.filterwarnings("ignore:.*numbers new writes")
@pytest.mark.parametrize("conflict", ["lww", "siblings"])
@pytest.mark.former_defaults
def test_a_power_cut_takes_what_is_on_no_disk(conflict: str) -> None:
    """50 writes a second, counted from 1 s on, and all servers crash after 5 s. With a flush every 2 s, a
    write is lost if none of its 3 replicas has flushed since: the last of three flushes was 2 s / 4 ago."""

    def lost(disk: str, flush_interval: float = 0) -> Any:
        cut = dl.faults(dl.fault("crash", node="each", at="5s", lasts="1s", disk=disk))
        runs = sweep(faults=cut, flush_interval=flush_interval, conflict=conflict, keys=30, reps=40)
        return runs.stats("lost")

    assert lost("kept")["mean"] == 0
    for stats, expected in ((lost("lost"), 50 * 4), (lost("kept", 2), 50 * 2 / 4)):
        assert abs(stats["mean"] - expected) <= 4 * stats["se"] + 0.03 * expected  # replies take time, too


def test_too_many_clients_are_named() -> None:
    with pytest.raises(ValueError, match="clients = 10001"):
        sweep(nodes=64, clients=10_001)


def test_siblings_are_not_exact_where_servers_forget_them() -> None:
    wiped = {"conflict": "siblings", "crash_rate": 0.2, "crash_disk": "lost", "duration": 20}
    with pytest.warns(dl.DistlabWarning, match="numbers new writes like old ones"):
        runs = sweep(**wiped)
    assert runs.mean("false_siblings") > 0 and not runs.array["violations"].any()


def test_a_search_that_checks_nothing_proves_nothing():
    with pytest.warns(dl.DistlabWarning, match="ignores coordinator"):
        found = dl.search_schedules(
            "replication.leaderless_quorum_kv", conflict="siblings", coordinator="server", operations=1,
            timeouts=0,
        )  # fmt: skip
    assert not found.holds and "nothing to check" in found.verdict


def test_a_server_that_restarts_with_rotten_cells_counts_no_siblings() -> None:
    """Without conflict="siblings" no cell has any, whatever bits have flipped on the disk."""
    faults = "kind=disk_rot, target=random, rate=100, amount=8; kind=crash, target=random, rate=3, lasts=0.3"
    run = dl.run(MODEL, fsync="2ms", duration=4, faults=faults, seed=27, keep="replicas")
    assert run.tables["replicas"]["siblings"].max() == 0
