"""consensus.coordination_service: wake-ups and attempts against their closed forms, what the documentation of
ZooKeeper and etcd says about sessions, compaction, quotas and slow disks, and the invariants under faults."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "consensus.coordination_service"
YES, NO = 0, 1  # verdicts


def with_raft(system: str) -> dict[str, Any]:
    """The settings of a system whose servers fail over as in Raft. Those of etcd always do."""
    return {"system": system} | ({"failover": "raft"} if system == "zookeeper" else {})


def column(name: str, **params: Any) -> np.ndarray:
    return np.asarray(dl.sweep(MODEL, **{"seed": 1, **params}).array[name])


@pytest.mark.parametrize("n", [1, 2, 7, 100])
def test_a_herd_is_woken_n_squared_times_and_a_queue_n_times(n: int) -> None:
    duration = 10 + n
    run: dict[str, Any] = {"clients": n, "duration": duration, "reps": 2}
    assert np.all(column("notifications", recipe="lock", **run) == n - 1)
    assert np.all(column("notifications", recipe="herd_lock", **run) == n * (n - 1) / 2)


def test_the_first_look_is_short_and_gives_everybody_the_lock() -> None:
    """The line of the documentation: no run is cut off by its duration."""
    call = dl.models()[MODEL].example.partition(".plot")[0]
    runs = eval(call.replace("seed=1", "seed=1, progress=False"), {"dl": dl})
    clients = np.array([2, 4, 7, 14, 26, 50])
    assert np.all(runs.mean("acquired").T == clients)
    assert np.all(runs.mean("notifications").T == [clients - 1, clients * (clients - 1) / 2])


def test_the_run_lasts_until_everybody_has_had_the_lock() -> None:
    """500 clients need more than the minute that a run takes at least."""
    run = dl.run(MODEL, recipe="herd_lock", clients=500, seed=1)
    assert run.finished == run.acquired == 500
    assert run.notifications == 500 * 499 / 2 == run.theory["notifications"]
    with pytest.warns(dl.DistlabWarning, match="duration = 20 s ends the run before all clients"):
        cut = dl.run(MODEL, recipe="herd_lock", clients=200, duration=20, seed=1)
    assert 0 < cut.finished < 200


@pytest.mark.parametrize(
    ("recipe", "system"),
    [("lock", "etcd"), ("barrier", "zookeeper"), ("cas", "etcd"), ("transfer", "zookeeper")],
)
def test_finished_clients_are_counted_in_every_recipe_that_ends(recipe: str, system: str) -> None:
    run = dl.run(MODEL, recipe=recipe, system=system, clients=5, rounds=3, seed=1)
    assert run.finished == 5 and run.acquired == 15


@pytest.mark.parametrize(
    ("system", "nodes", "clients", "watchers"),
    [
        ("zookeeper", 3, 31, None),
        ("zookeeper", 3, 31, 900),
        ("zookeeper", 1, 11, 1000),
        ("etcd", 1, 11, 1000),
    ],
)
def test_each_change_notifies_all_watchers_one_after_another(
    system: str, nodes: int, clients: int, watchers: int | None
) -> None:
    """A hundred changes. The mean watcher of a server waits for about half of the others."""
    run = dl.run(
        MODEL, recipe="config", system=system, nodes=nodes, clients=clients, watch_fanout=watchers,
        notify_time=1e-5, duration=15, seed=1,
    )  # fmt: skip
    count = watchers or clients - 1
    assert run.notifications == 100 * count == run.theory["notifications"]
    assert run.update_lag_mean == pytest.approx(run.theory["update_lag_mean"], rel=1e-6)
    alone = {"zookeeper": 0.0015, "etcd": 0.0005}[system] + (nodes > 1) * 0.0005
    assert run.update_lag_max == pytest.approx(alone + count / nodes * 1e-5, rel=0.01)


def test_a_herd_that_is_notified_slowly_has_no_closed_form() -> None:
    """The lock is released again before everybody has been woken: they sleep through one release."""
    slow, fast = (
        dl.run(MODEL, recipe="herd_lock", clients=100, notify_time=t, seed=1) for t in ("4ms", "2us")
    )
    assert fast.notifications == 4950 == fast.theory["notifications"]
    assert slow.notifications < 4950 and "notifications" not in slow.theory
    assert slow.acquired == 100


def test_too_many_watchers_fall_behind() -> None:
    busy: dict[str, Any] = {"recipe": "config", "clients": 11, "nodes": 1, "watch_fanout": 100_000}
    with pytest.warns(dl.DistlabWarning, match="takes 1 s to notify its watchers, longer than interval"):
        merged, every = (
            dl.run(MODEL, system=s, notify_time="10us", seed=1, **busy) for s in ("zookeeper", "etcd")
        )
    assert merged.notifications < 0.2 * every.notifications  # one event stands for all changes since the last
    assert merged.update_lag_max > 0.8 and every.update_lag_max > 0.8


def test_watchers_need_a_client_and_a_value_to_watch() -> None:
    with pytest.raises(ValueError, match="watch_fanout = 10 needs clients = 2 or more"):
        dl.run(MODEL, recipe="config", clients=1, watch_fanout=10)
    with pytest.raises(ValueError, match="watch_fanout has no effect: .* recipe is config"):
        dl.run(MODEL, recipe="lock", clients=2, watch_fanout=10)
    assert dl.run(MODEL, clients=2, watch_fanout=10, duration=10).params["recipe"] == "config"


@pytest.mark.parametrize("n", [1, 2, 7, 100])
def test_compare_and_set_in_lockstep_takes_n_squared_attempts(n: int) -> None:
    runs = dl.sweep(MODEL, recipe="cas", clients=n, duration=10 + n, seed=1, reps=2)
    assert runs.theory("attempts") == n * (n + 1) / 2
    assert np.all(runs.array["attempts"] == n * (n + 1) / 2)
    assert np.all(runs.array["acquired"] == n)


@pytest.mark.parametrize("recipe", ["lock", "herd_lock", "leader", "config", "barrier", "cas", "transfer"])
@pytest.mark.parametrize(
    ("system", "read"), [("zookeeper", "sync"), ("zookeeper", "serializable"), ("etcd", "linearizable")]
)
@pytest.mark.exact_rows
def test_invariants_hold_while_servers_and_clients_fail(recipe: str, system: str, read: str) -> None:
    runs = dl.sweep(
        MODEL, recipe=recipe, **with_raft(system), read=read, clients=8, rounds=None, hold=0.2, duration=60,
        crash_rate=0.1, partition_rate=0.1, pause_rate=0.1, client_pause="exponential(5s)",
        client_pause_rate=0.1, delay="exponential(2ms)", session_timeout=4, compaction=5, seed=2, reps=4,
    ).array  # fmt: skip
    assert runs["violations"].sum() == 0
    assert runs["elections"].sum() > 0
    assert runs["false_expiries"].sum() > 0
    if read == "linearizable":
        assert set(runs["verdict_code"]) == {YES}


@pytest.mark.parametrize("notify_time", [0, 0.005])
@pytest.mark.parametrize("recipe", ["lock", "herd_lock", "barrier", "cas", "transfer"])
@pytest.mark.may_warn("unreached")
def test_everybody_gets_a_turn_in_every_round_although_servers_fail(recipe: str, notify_time: float) -> None:
    faults = (
        "kind=crash, target=leader, time=7s, duration=3s; "
        "kind=isolate, target=leader, time=14s, duration=4s; "
        "kind=pause, target=random, time=20s, duration=5s"
    )
    acquired = column(
        "acquired", recipe=recipe, clients=4, rounds=40, duration=400, faults=faults, reps=5,
        notify_time=notify_time, failover="raft",
    )  # fmt: skip
    assert np.all(acquired == 4 * 40)


def test_reads_of_one_server_can_be_stale_and_reads_after_a_sync_are_not() -> None:
    busy: dict[str, Any] = {
        "recipe": "cas", "clients": 20, "rounds": 5, "interval": 0.01,
        "delay": "exponential(1ms)", "reps": 20,
    }  # fmt: skip
    assert column("stale_fraction", read="serializable", **busy).max() > 0
    assert column("stale_fraction", read="sync", **busy).max() == 0


@pytest.mark.parametrize(("system", "usual"), [("zookeeper", "serializable"), ("etcd", "linearizable")])
def test_reads_are_what_the_system_does_unless_told_otherwise(system: str, usual: str) -> None:
    busy: dict[str, Any] = {
        "recipe": "cas", "clients": 20, "rounds": 5, "interval": 0.01, "delay": "exponential(1ms)",
        "system": system,
    }  # fmt: skip
    same, told, other = (
        dl.run(MODEL, seed=1, **busy, **read).metrics
        for read in ({}, {"read": usual}, {"read": "sync" if system == "zookeeper" else "serializable"})
    )
    assert same["messages"] == told["messages"] != other["messages"]
    assert same["stale_fraction"] == told["stale_fraction"]


@pytest.mark.parametrize(("system", "read"), [("zookeeper", "linearizable"), ("etcd", "sync")])
def test_reads_that_a_system_does_not_offer_are_refused(system: str, read: str) -> None:
    with pytest.raises(ValueError, match=f"(?i){system} has no read = {read}; use "):
        dl.run(MODEL, system=system, read=read)


@pytest.mark.parametrize("system", ["zookeeper", "etcd"])
def test_nobody_sees_half_of_a_transaction(system: str) -> None:
    """Both keys change in one step of the log; reading them one after the other still shows halves."""
    busy: dict[str, Any] = {
        "recipe": "transfer", **with_raft(system), "clients": 10, "rounds": 20, "interval": 0.05,
        "crash_rate": 0.2, "partition_rate": 0.2, "delay": "exponential(1ms)", "seed": 1, "reps": 10,
    }  # fmt: skip
    runs = {kind: dl.sweep(MODEL, transactions=kind, **busy).array for kind in ("all", "writes", "none")}
    assert runs["all"]["torn_reads"].max() == 0
    assert runs["writes"]["torn_reads"].min() > 0 and runs["none"]["torn_reads"].min() > 0
    for found in runs.values():
        assert np.all(found["acquired"] == 200) and found["violations"].sum() == 0


def test_a_move_in_two_steps_can_stay_half_done() -> None:
    """A client loses its session between them, and every read from then on shows it."""
    away: dict[str, Any] = {
        "recipe": "transfer", "clients": 10, "rounds": None, "duration": 600, "session_timeout": 4,
        "client_pause": "10s", "client_pause_rate": 0.2, "seed": 1, "reps": 5,
    }  # fmt: skip
    torn = {kind: column("torn_reads", transactions=kind, **away) for kind in ("all", "none")}
    assert torn["all"].max() == 0 and torn["none"].max() > 0.5


def test_a_deposed_leader_can_confirm_old_data_but_a_majority_cannot() -> None:
    """ZOOKEEPER-1675: sync asks the leader, and nobody asks whether it still leads."""
    cut: dict[str, Any] = {
        "recipe": "config", "clients": 10, "interval": 0.05, "poll_interval": 0.02, "duration": 16,
        "reps": 30,
        "faults": "kind=isolate, target=leader, time=10s, duration=5s",
    }  # fmt: skip
    systems = {"serializable": "zookeeper", "sync": "zookeeper", "linearizable": "etcd"}
    stale = {
        read: dl.sweep(MODEL, **with_raft(system), read=read, seed=1, **cut).array
        for read, system in systems.items()
    }
    often = {read: int((runs["stale_fraction"] > 0).sum()) for read, runs in stale.items()}
    assert often["serializable"] > often["sync"] > 0 == often["linearizable"]
    assert all(runs["violations"].sum() == 0 for runs in stale.values())
    assert set(stale["linearizable"]["verdict_code"]) == {YES}


def test_a_paused_client_gets_one_event_from_zookeeper_and_every_one_from_etcd() -> None:
    run: dict[str, Any] = {
        "recipe": "config", "clients": 3, "interval": 0.1, "duration": 60, "client_pause": "2s",
        "client_pause_rate": 0.1,
    }  # fmt: skip
    merged, every = (dl.run(MODEL, system=s, **run).metrics for s in ("zookeeper", "etcd"))
    assert merged["notifications"] < 0.95 * every["notifications"]


STORY = """
[ 5000.000 ms] client 1 notes begins (round 1)
[ 5000.000 ms] client 2 notes begins (round 1)
[ 5004.000 ms] client 1 notes holds it (round 1, node 1)
[ 6004.000 ms] client 1 notes gives it up (round 1, node 1)
[ 6007.000 ms] client 2 < watch event from 0 (watch 4, revision 3)
[ 6007.000 ms] client 2 notes is woken (watch 4, revision 3)
[ 6008.000 ms] client 2 notes holds it (round 1, node 2)
[ 7008.000 ms] client 2 notes gives it up (round 1, node 2)
"""


def test_the_next_in_line_is_woken_by_the_one_before() -> None:
    """Each of two clients creates a node; the second one watches the first one's node."""
    run = dl.run(MODEL, nodes=1, clients=2, hold=1, seed=1, trace=True)
    told = [
        line
        for line in str(run.trace.text()).splitlines()
        if "] client" in line and ("notes" in line or "watch event" in line)
    ]
    assert told == STORY.strip().splitlines()


def test_a_new_leader_waits_for_the_session_and_at_most_two_ticks() -> None:
    """The last ping is up to a third of the timeout old, and sessions expire at ticks."""
    for timeout in (4, 10, 40):
        waits = dl.sweep(
            MODEL, recipe="leader", clients=3, hold=30, client_restart=300, duration=100, seed=1, reps=30,
            session_timeout=timeout,
        ).array["handoff_mean"]  # fmt: skip
        waits = waits[~np.isnan(waits)]
        assert len(waits) == 30
        assert np.all((waits > timeout * 2 / 3) & (waits < timeout + 2 * 2 + 0.1))


def test_servers_grant_two_to_twenty_ticks() -> None:
    with pytest.warns(dl.DistlabWarning, match="grant a session_timeout of 4 s instead of 2 s"):
        dl.run(MODEL, session_timeout=2)


def test_a_length_of_pauses_needs_a_rate(recwarn: pytest.WarningsRecorder) -> None:
    run: dict[str, Any] = {"clients": 2, "duration": 10}
    dl.run(MODEL, **run)
    dl.run(MODEL, client_pause="lognormal(median=100ms, sigma=1.5)", **run)  # the default
    dl.run(MODEL, client_pause="60s", client_pause_rate=0.1, **run)
    assert not recwarn.list
    with pytest.raises(ValueError, match="client_pause has no effect: .* client_pause_rate is above 0"):
        dl.run(MODEL, client_pause="60s", **run)


def test_a_watcher_lists_again_after_ten_minutes_and_never_within_five() -> None:
    """Kubernetes compacts every 5 minutes and keeps 5 to 10 minutes of history."""
    watchers: dict[str, Any] = {
        "recipe": "config", "system": "etcd", "clients": 30, "interval": 10, "duration": 8000,
        "client_pause_rate": 1 / 4000, "heartbeat_interval": 0.5, "election_timeout": 5, "warmup": 30,
    }  # fmt: skip
    short, long = (dl.run(MODEL, client_pause=pause, **watchers).metrics for pause in ("290s", "640s"))
    assert short["false_expiries"] > 10
    assert short["relists"] == 0
    assert long["relists"] > 0.6 * long["false_expiries"]  # the others still pause, or the writer did


def test_at_the_quota_writes_are_refused_until_somebody_repairs() -> None:
    full: dict[str, Any] = {"recipe": "config", "system": "etcd", "clients": 3, "space_quota": 1e5}
    refused, repaired = (dl.run(MODEL, repair_time=t, **full).metrics for t in (None, 5))
    assert refused["refused_writes"] > repaired["refused_writes"] > 0
    assert refused["notifications"] == pytest.approx(2 * 1e5 / 1024, abs=6)
    assert repaired["notifications"] > 2 * refused["notifications"]


def test_the_quota_counts_every_node_that_is_created() -> None:
    full: dict[str, Any] = {"system": "etcd", "value_bytes": 1e6, "clients": 10}
    runs = {quota: dl.run(MODEL, space_quota=quota, **full).metrics for quota in (1e6, 9e6, 1e7)}
    assert [run["acquired"] for run in runs.values()] == [1, 9, 10]
    assert [run["memory"] for run in runs.values()] == list(runs)
    assert [run["refused_writes"] > 0 for run in runs.values()] == [True, True, False]


@pytest.mark.parametrize("recipe", ["lock", "herd_lock", "barrier", "cas", "transfer"])
def test_after_repairs_everybody_gets_a_turn(recipe: str) -> None:
    """Thirteen values fit: the nodes of a barrier for ten, and three that say that all have arrived."""
    run = dl.run(
        MODEL, system="etcd", recipe=recipe, value_bytes=1e6, space_quota=1.3e7, repair_time=1, clients=10,
        rounds=3, duration=200,
    ).metrics  # fmt: skip
    assert run["refused_writes"] > 0
    assert run["acquired"] == 30
    assert run["violations"] == 0


def test_zookeeper_keeps_the_latest_data_and_etcd_its_history_until_compaction() -> None:
    config: dict[str, Any] = {"recipe": "config", "clients": 2, "interval": 1}
    assert [dl.run(MODEL, duration=t, **config).memory for t in (60, 600)] == [1024, 1024]
    etcd = {t: dl.run(MODEL, system="etcd", duration=t, **config).memory / 1024 for t in (105, 205, 2000)}
    assert etcd[105] == pytest.approx(100, abs=2)
    assert etcd[205] == pytest.approx(200, abs=2)
    assert etcd[2000] == pytest.approx(600, abs=5)  # two periods of 300 s


def test_the_slow_disk_of_the_leader_deposes_it() -> None:
    def elections(amount: int) -> np.ndarray:
        slow = f"kind=disk_slow, target=leader, time=20s, duration=10s, amount={amount}"
        return column(
            "elections", recipe="config", system="etcd", clients=5, interval=0.5, faults=slow, reps=5
        )

    assert np.all(elections(1250) >= 1)  # an fsync of 2.5 s
    assert np.all(elections(100) == 0)  # 0.2 s


FOUND = {
    "ephemeral_outlives_session": {"scope": {"timeouts": 4, "tick": "2s"}},
    "watch_lost_on_reconnect": {"scope": {"timeouts": 2, "crashes": 1, "in_flight": 2}, "clients": 2},
    "read_before_sync": {
        "scope": {"timeouts": 1, "in_flight": 3}, "clients": 2, "nodes": 2, "recipe": "config",
        "read": "sync",
    },
    "transaction_in_parts": {"scope": {"timeouts": 3}, "clients": 2, "recipe": "transfer"},
}  # fmt: skip


@pytest.mark.parametrize("bug", FOUND)
def test_breadth_first_search_finds_each_bug_and_nothing_without_it(bug: str) -> None:
    search: dict[str, Any] = {"strategy": "breadth_first", **FOUND[bug]}
    assert "BROKEN" in dl.search_schedules(MODEL, bug=bug, **search).script
    clean = dl.search_schedules(MODEL, **search)
    assert clean.script == ""
    assert clean.verdict.startswith("Nothing found: No invariant")


@pytest.mark.parametrize("notify_time", [0, 0.001])
def test_a_request_that_arrives_late_does_not_bring_an_old_watch_back(notify_time: float) -> None:
    found = dl.search_schedules(
        MODEL, recipe="config", clients=2, notify_time=notify_time, scope={"timeouts": 3, "in_flight": 2}
    )
    assert found.holds and found.states > 80_000


def test_the_series_adds_up_to_the_metrics() -> None:
    run = dl.run(MODEL, recipe="herd_lock", clients=10, rounds=None, duration=10, keep="series")
    series = run.table("series")
    assert 10 * series["acquire_rate"].mean() == pytest.approx(run.acquired)
    assert 10 * series["notification_rate"].mean() == pytest.approx(run.notifications)
    assert 10 * series["message_rate"].mean() == pytest.approx(run.messages)
    assert 10 * series["holders"].mean() == pytest.approx(0.1 * run.acquired, abs=0.1)


@pytest.mark.may_warn("setting: before all clients have had their rounds")
def test_a_client_that_always_loses_its_race_wins_when_the_others_stop():
    race = {"recipe": "cas", "clients": 20, "rounds": 10**5, "hold": 0, "interval": 1e-3}
    run = dl.run(MODEL, **race, delay="10us", fsync="10us", warmup=3, duration=3.05)
    assert run.unanswered == 0
    assert run.acquire_latency_max < 0.1  # the measured 50 ms, and at most 20 more rounds
