"""Outages, losses and progress in consensus.raft, each beside a second witness."""

import warnings
from typing import Any

import numpy as np
import pytest

import distlab as dl

pytestmark = [
    pytest.mark.former_defaults,
    pytest.mark.may_warn(
        "event: ends before the leader is replaced",
        "guarantee",
        "unsettled",
    ),
]
RAFT = "consensus.raft"
ETCD = {"election_timeout": 1, "election_spread": 1, "heartbeat_interval": 0.1}


def sweep(**params: Any) -> Any:
    return dl.sweep(RAFT, **{"check_history": False, "threads": 1, "progress": False} | params)


def inject(kind: str, **more: Any) -> Any:
    return dl.faults(dl.fault(kind, node="leader", **{"at": 2} | more))


@pytest.mark.parametrize("setting", [{}, {"client_pace": 1}, ETCD, {"warmup": 0}, {"nodes": 1}])
def test_a_healthy_cluster_has_no_outage(setting: dict[str, Any]) -> None:
    """Neither idle time nor the first election is one."""
    runs = sweep(**setting, reps=5).array
    assert not runs["unavailability"].any() and not runs["leader_losses"].any()
    assert np.isnan(runs["downtime_max"]).all() and (runs["leaders"] == 1).all()


@pytest.mark.parametrize(
    "kind, more",
    [("crash", {}), ("pause", {}), ("isolate", {}), ("one_way", {}), ("clog", {}), ("gray", {"amount": 1}),
     ("degrade", {"amount": 1}), ("disk_slow", {"amount": 1e4})],
)  # fmt: skip
def test_an_outage_is_the_gap_that_busy_writers_see(kind: str, more: dict[str, Any]) -> None:
    """They retry after 5 ms, so they find the new leader within a few of these times."""
    for seed in range(3):
        run = dl.run(
            RAFT, nodes=3, clients=5, client_pace=1000, read_fraction=0, retry_timeout=0.005, fsync="1ms",
            faults=inject(kind, **more), duration=3.5, heal_time=0, check_history=False, keep="history",
            seed=seed,
        )  # fmt: skip
        history = run.tables["history"]
        gap = np.diff(history["time"][history["type"] == 1]).max()
        assert gap > 0.1
        assert run.unavailability == pytest.approx(gap, abs=0.025)
        if kind != "disk_slow":
            assert run.downtime_max == pytest.approx(gap, abs=0.025)
            assert run.leaderless * 2.5 == pytest.approx(run.downtime_max)


def test_a_failover_takes_as_long_as_in_etcd() -> None:
    """etcd 3.4.16 with three members, 30 trials each: 1.33 +- 0.09 s after a kill, and with timeouts of half
    the length 0.69 +- 0.06 s after SIGSTOP."""
    world = {"nodes": 3, "clients": 1, "client_pace": 1, "warmup": 5, "heal_time": 0, "reps": 200}
    killed = sweep(**ETCD, **world, faults=inject("crash", at=6))
    stopped = sweep(**{k: v / 2 for k, v in ETCD.items()}, **world, faults=inject("pause", at=6))
    assert killed.mean("unavailability") == pytest.approx(1.33, abs=0.09)
    assert stopped.mean("downtime_mean") == pytest.approx(0.69, abs=0.06)


def test_the_share_of_outages_is_that_of_a_majority_quorum() -> None:
    """Servers are up for 90 s and down for 10 s; elections add about 0.2 s in 100 s."""
    runs = sweep(
        nodes=3, clients=1, client_pace=0.5, crash_rate=1 / 90, restart="exponential(10s)", duration=3000,
        heal_time=0, reps=12,
    )  # fmt: skip
    exact = 3 * 0.1**2 * 0.9 + 0.1**3
    low, high = runs.ci("unavailability")
    assert low / 2999 < exact + 0.002 < high / 2999 < 1.5 * exact


def test_a_leader_without_a_quorum_serves_nobody() -> None:
    """Without check_quorum it stays in office, and goes on when its followers are back."""
    down = dl.faults(dl.fault("isolate", node=0, at=2, lasts=3))
    run = dl.run(RAFT, nodes=2, check_quorum=False, clients=1, client_pace=0.01, faults=down)
    assert run.leaders == 1
    assert (run.unavailability, run.downtime_max, run.leaderless) == pytest.approx((3, 3, 3 / 9))


def test_local_reads_need_no_leader() -> None:
    down = dl.faults(dl.fault("crash", node=0, at=2, lasts=3), dl.fault("crash", node=1, at=4, lasts=2))
    run = dl.run(RAFT, nodes=2, read_mode="local", read_fraction=1, faults=down)
    assert run.unavailability == pytest.approx(1) and run.leaderless > 4 / 9


def test_a_failover_at_the_end_is_followed_to_its_end() -> None:
    run = dl.run(RAFT, faults=inject("crash", at=9.99), duration=10)
    assert run.unavailability == pytest.approx(0.01, abs=0.003) and run.downtime_max > 0.1


@pytest.mark.parametrize("snapshot_every", [7, 1000])
@pytest.mark.parametrize("disk, lasts, lost", [("kept", None, 0), ("kept", 0.95, 0), ("lost", None, 10)])
def test_what_is_on_a_disk_is_not_lost(
    disk: str, lasts: float | None, lost: int, snapshot_every: int
) -> None:
    """All servers lose power. If they are back, they have not elected a leader yet, or applied anything."""
    power = dl.faults(*(dl.fault("crash", node=i, at=2, lasts=lasts, disk=disk) for i in range(3)))
    run = dl.run(RAFT, nodes=3, faults=power, duration=3, heal_time=0, snapshot_every=snapshot_every)
    assert run.lost == lost


SLOW = [
    ETCD,
    {"heal_time": 0.5},
    {"heal_time": 0.001},
    {"check_quorum": False},
    {"check_quorum": False, "pre_vote": False},
    {"election_timeout": 20, "election_spread": 20, "heartbeat_interval": 2},
    {**ETCD, "delay": 0.3, "retry_timeout": 5, "op_timeout": 20},
    {"client_pace": 0.5, "op_timeout": 0.1, "heal_time": 0.2, "read_fraction": 1},
    {"change_rate": 2, "retry_timeout": 5},
]


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize("setting", SLOW, ids=str)
@pytest.mark.parametrize("crash_rate", [0, 0.3])
def test_progress_gets_the_time_that_the_timers_need(setting: dict[str, Any], crash_rate: float) -> None:
    runs = sweep(**setting, crash_rate=crash_rate, duration=3, reps=10).array
    assert not runs["violations"].any() and not runs["stuck"].any()


@pytest.mark.parametrize("setting", [{}, ETCD, {"heal_time": 0.5}], ids=str)
def test_a_deaf_leader_that_stays_in_office_is_found(setting: dict[str, Any]) -> None:
    runs = sweep(**setting, bug="pre_vote_without_quorum_check", duration=3, reps=10).array
    assert runs["stuck"].sum() >= 8  # a reply that is under way passes for progress


@pytest.mark.parametrize("name, value", [("delay", 0.2), ("election_spread", 0)])
def test_progress_is_no_invariant_where_the_timers_rule_it_out(name: str, value: float) -> None:
    settings = {"delay": 0.001, "fsync": 0, "pre_vote": False, "election_timeout": 0.15, name: value}
    with pytest.warns(dl.DistlabWarning, match=name):
        run = dl.run(RAFT, **settings)
    assert (run.stuck, run.violations, run.unavailability) == (1, 0, pytest.approx(9))


def test_the_progress_test_is_seen_only_where_it_fails() -> None:
    world = {"duration": 1.5, "heal_time": 0.5, "clients": 2, "client_pace": 10, "keep": True}
    healthy = dl.run(RAFT, **world)
    broken = dl.run(RAFT, **world, bug="pre_vote_without_quorum_check")
    assert all(rows["time"].max() <= 2 for rows in healthy.tables.values())
    assert healthy.tables["cluster"]["term"].max() == 1
    assert broken.stuck == 1 and "progress test" in broken.trace.text()
    assert broken.tables["cluster"]["time"].max() <= 2


@pytest.mark.parametrize("setting", [{}, {"loss": 0.1}, {"bandwidth": 1e6}], ids=str)
def test_a_second_try_on_good_links_does_not_hide_a_bug(setting: dict[str, Any]) -> None:
    runs = sweep(**setting, bug="pre_vote_without_quorum_check", duration=2, heal_time=1, reps=6).array
    assert (runs["violations"] > 0).sum() >= 4


@pytest.mark.parametrize("fault", [{"leader_crash": 0.7}, {"faults": "kind=crash, node=leader, at=0.7"}])
def test_the_default_warm_up_leaves_out_no_short_outage(fault) -> None:
    setting = {"election_spread": 0.45, "clients": 0, "duration": 3, "reps": 40, **fault}
    with warnings.catch_warnings(action="ignore"):
        cut = dl.sweep(RAFT, **setting, warmup=1)
    assert cut.mean("downtime_mean") > 0.3 > dl.sweep(RAFT, **setting).mean("downtime_mean")


def test_a_numbered_server_that_fails_in_the_warm_up_warns_if_that_biases_the_downtime() -> None:
    setting = {"election_spread": 0.45, "clients": 0, "duration": 3, "reps": 100, "seed": 1}
    setting["faults"] = "kind=crash, node=0, at=0.7"
    with pytest.warns(dl.DistlabWarning, match="the leader failed at 0.7 s.* outlast warmup = 1 s"):
        cut = dl.sweep(RAFT, **setting, warmup=1)
    assert cut.mean("downtime_mean") > dl.sweep(RAFT, **setting, warmup=0).mean("downtime_mean")
    with warnings.catch_warnings(action="error"):
        dl.sweep(RAFT, **setting, warmup=2.5)


def test_a_run_that_ends_within_the_warm_up_measures_no_outage() -> None:
    with pytest.warns(dl.DistlabWarning, match="before warmup"):
        run = dl.run(RAFT, stop_at_leader=True, leader_crash=0.5, seed=12)
    columns = ["unavailability", "leaderless", "leader_losses"]
    assert np.isnan([run[c] for c in columns]).all()
    assert all(c["may_be_nan"] for c in run.model.metrics if c["name"] in columns)


@pytest.mark.filterwarnings("error::distlab.SettlingWarning")
def test_a_slower_leader_after_the_planned_crash_is_no_lack_of_settling():
    links = dl.topology([[0, 12, 65], [12, 0, 70], [65, 70, 0]])
    regions = {"nodes": 3, "links": links, "client_delay": "0.5ms", "read_fraction": 0}
    found = sweep(**ETCD, **regions, duration=30, warmup=5, leader_crash=[None, 15], reps=40)
    assert found["latency_mean"][1] > 1.3 * found["latency_mean"][0]
