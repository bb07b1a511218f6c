"""replication.multi_region: latencies against order statistics of the matrix of round trips, lost writes
against rate times lag, the load of the regions that are left, and the schedules in which a bug shows."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "replication.multi_region"
YES, NO = 0, 1  # verdicts
CALM: dict[str, Any] = {"outage": 0, "duration": 60}
OUTAGE: dict[str, Any] = {"ttl_ignored": 0, "outage": 200, "duration": 260, "detect": 20}
CRASH = OUTAGE | {"failover_success": 1}  # for the patterns that have a home to move
RTT = np.array([[0, 75, 160], [75, 0, 210], [160, 210, 0]]) / 1000


def test_a_majority_costs_the_second_smallest_entry_of_the_row() -> None:
    run = dl.run(MODEL, pattern="quorum", **CALM, keep="users", seed=1)
    users = run.tables["users"]
    exact = np.sort(RTT, axis=1)[:, 1] + 4 * 0.0005
    assert users["write_latency"]["min"] * 1e-9 == pytest.approx(exact)
    assert users["read_latency"]["min"] * 1e-9 == pytest.approx(exact)


@pytest.mark.parametrize("pattern", ["single_home", "read_local", "home_per_key", "active_active", "quorum"])
@pytest.mark.exact_rows
def test_latencies_are_sums_of_round_trips(pattern: str) -> None:
    runs = dl.sweep(MODEL, pattern=pattern, sync_copies=[0, 1, 2], regions=5, **CALM, reps=10, seed=2)
    for column in ("write_latency_mean", "read_latency_mean"):
        stats = runs.stats(column)
        assert np.all(np.abs(stats["mean"] - runs.theory(column)) <= 4 * stats["se"] + 1e-3 * stats["mean"])


def test_your_own_regions() -> None:
    rows = [
        {"name": "oslo", "users": 80, "rtt_1": "20ms"},
        {"name": "rome", "users": 20, "rtt_0": "20ms"},
    ]
    run = dl.run(MODEL, geography=dl.table(rows), regions=None, locality=0, **CALM, keep="users", seed=3)
    assert run.tables["users"]["write_latency"]["max"] * 1e-9 == pytest.approx([0.001, 0.022])
    assert run.latency_mean == pytest.approx(0.2 * 0.022 + 0.8 * 0.001, rel=0.05)


def test_a_crash_loses_the_writes_of_one_lag() -> None:
    fast = {"client_pace": 2200, "clients": 1000, "write_fraction": 1, "keys": 2000}
    runs = dl.sweep(MODEL, async_lag=[0.1, 0.2], **fast, **{**CRASH, "duration": 100}, reps=5, seed=4)
    stats = runs.stats("lost")
    assert runs.theory("lost") == pytest.approx([220, 440], rel=0.05)
    assert np.all(np.abs(stats["mean"] - runs.theory("lost")) <= 4 * stats["se"] + 2)


def test_copies_in_another_region_save_them() -> None:
    runs = dl.sweep(MODEL, sync_copies=[0, 1], async_lag=2, write_fraction=0.5, **CRASH, reps=10, seed=5)
    assert runs.mean("lost")[0] > 50 and not runs.array["lost"][1].any()
    assert runs.mean("write_latency_mean")[1] > runs.mean("write_latency_mean")[0] + 0.07


def test_an_isolated_home_loses_all_that_its_own_users_write_until_it_stops() -> None:
    kinds = ["crash", "isolated"]
    runs = dl.sweep(MODEL, outage_kind=kinds, write_fraction=0.5, **CRASH, reps=10, seed=6)
    crash, isolated = runs.mean("lost")
    # A third of 50 writes per second, up to the end of the lease.
    assert crash < 30 and isolated == pytest.approx(16.7 * 16, rel=0.15)
    assert not runs.array["violations"].any()


def test_the_others_are_overloaded_beyond_their_headroom() -> None:
    # Of two regions the other one gets twice the load.
    geography = dl.table([{"name": "a", "rtt_1": 0.05}, {"name": "b"}])
    runs = dl.sweep(
        MODEL, geography=geography, regions=2, headroom=[1.5, 1.9, 2.1], pattern="active_active", **OUTAGE,
        reps=5, seed=7,
    )  # fmt: skip
    low, nearly, enough = runs.mean("overload")
    assert low > 0.1 > nearly > 0.005 and enough < 0.002


def test_a_refused_write_is_not_carried_out_when_its_copy_arrives() -> None:
    copies = {"duplicate": 0.1, "delay": "exponential(5ms)", "headroom": 1.2, "check_history": True}
    runs = dl.sweep(MODEL, pattern="quorum", **copies, **OUTAGE | {"detect": 5}, dns_ttl=5, reps=10, seed=16)
    assert runs.mean("overload") > 0.01 and set(runs.array["verdict_code"]) == {YES}


def test_users_who_spread_need_less_headroom() -> None:
    # Of n regions the others get n / (n - 1) times their load: 1.5 times if there are three.
    scope = {"headroom": [1.2, 1.4, 1.6], "pattern": "active_active", **OUTAGE, "reps": 5, "seed": 14}
    low, nearly, enough = dl.sweep(MODEL, reroute="spread", **scope).mean("overload")
    assert low > 0.1 > nearly > 0.005 and enough < 0.002
    assert dl.sweep(MODEL, reroute="nearest", **scope).mean("overload")[2] > 0.05


def test_a_region_without_users_can_take_over() -> None:
    standby = dl.table([{"name": "a", "rtt_1": 0.05}, {"name": "b", "users": 0}])
    run = dl.run(MODEL, geography=standby, regions=2, **CRASH, seed=15)
    assert run.overload < 0.01 and run.downtime < 100


def test_users_who_are_refused_can_ask_again() -> None:
    short = {"pattern": "active_active", "headroom": 1.2, **OUTAGE}
    runs = dl.sweep(MODEL, retry_timeout=[None, 0.4], **short, reps=5, seed=12)
    once, again = runs.mean("success_ratio")
    assert again > once + 0.02 and runs.mean("overload")[1] > runs.mean("overload")[0]


def test_patient_users_have_the_same_outage() -> None:
    """They send one operation again and again, and none fails."""
    scope = {"pattern": "active_active", "headroom": None, "retry_timeout": 0.5, **OUTAGE, "reps": 5}
    runs = dl.sweep(MODEL, op_timeout=[2, 1000], **scope)
    for column in ("downtime", "recovery_time_mean"):
        hasty, patient = runs.mean(column)
        assert patient == pytest.approx(hasty, rel=0.1)


def test_availability_is_that_of_a_cycle_of_losses() -> None:
    lost = {"lost_region": None, "region_mttf": 1e6, "headroom": None, **CRASH}
    runs = dl.sweep(MODEL, pattern=["single_home", "active_active"], **lost, reps=60, seed=13)
    down = runs.mean("downtime")
    assert runs.mean("availability") == pytest.approx(1e6 / 3 / (1e6 / 3 + down), rel=1e-6)
    # A third of the users waits for detection and DNS; with one home, one loss in three stops all others.
    assert down[1] == pytest.approx((20 + 30) / 3, rel=0.15)
    assert down[0] == pytest.approx(down[1] + 2 / 3 * 20 / 3, rel=0.15)


def test_recovery_waits_for_detection_dns_and_those_who_ignore_it() -> None:
    who = {**OUTAGE, "ttl_ignored": [0, 0.2], "headroom": None}
    runs = dl.sweep(MODEL, **who, pattern="active_active", reps=20, seed=8)
    prompt, some = runs.mean("recovery_time_mean")
    assert prompt == pytest.approx(20 + 60 / 2, rel=0.1)  # and up to one operation more
    assert some == pytest.approx(0.8 * prompt + 0.2 * 200, rel=0.1)


def test_a_failover_that_fails_waits_for_operators() -> None:
    runs = dl.sweep(
        MODEL,
        failover_success=[1, 0],
        manual_failover=100,
        detect=20,
        outage=200,
        duration=260,
        reps=5,
        seed=9,
    )
    automatic, manual = runs.mean("downtime")
    assert manual - automatic == pytest.approx(100, rel=0.2)


def test_a_quorum_stays_linearizable_and_local_reads_do_not() -> None:
    faults = dl.table([{"rate": 0.1, "kind": "isolate", "target": "random", "duration": "exponential(3s)"}])
    runs = dl.sweep(
        MODEL, pattern=["quorum", "read_local"], faults=faults, loss=0.01, keys=3, write_fraction=0.5,
        delay="exponential(20ms)",
        outage=20, outage_start=20, duration=60, check_history=True, reps=5, seed=10,
    )  # fmt: skip
    assert set(runs.array["verdict_code"][0]) == {YES} and NO in runs.array["verdict_code"][1]
    assert not runs.array["violations"].any()


def test_regions_that_crash_and_lossy_links_violate_no_invariant() -> None:
    faults = dl.table([{"rate": 0.02, "kind": "crash", "target": "each", "duration": "exponential(10s)"}])
    patterns = ["single_home", "read_local", "home_per_key", "active_active", "quorum"]
    runs = dl.sweep(
        MODEL, pattern=patterns, faults=faults, loss=0.02, duplicate=0.02, outage_kind="gray", detect=4,
        failback_delay=1, outage=60, duration=200, reps=10, seed=11,
    )  # fmt: skip
    assert not runs.array["violations"].any()


@pytest.mark.parametrize(
    ("bug", "broken", "scope"),
    [
        ("failover_without_fencing", "one_home_at_a_time", {"timeouts": 1, "tick": "5s"}),
        ("failback_before_catch_up", "caught_up_at_failback", {"timeouts": 2, "tick": "5s"}),
        ("half_is_a_majority", "on_a_majority", {"timeouts": 0, "pattern": "quorum"}),
    ],
)
def test_a_search_finds_each_bug_and_nothing_else(bug: str, broken: str, scope: dict[str, Any]) -> None:
    scope = {"operations": 1, "in_flight": 3, **scope}
    wrong = dl.search_schedules(MODEL, bug=bug, strategy="breadth_first", **scope)
    right = dl.search_schedules(MODEL, strategy="breadth_first", **scope)
    assert wrong.broken == broken and right.holds


@pytest.mark.parametrize(
    ("params", "reason"),
    [
        ({"clients": 1, "client_pace": 1000}, "need clients >"),
        ({"regions": 7}, "regions = 7, but geography has 6"),
        ({"regions": 2, "home": 2}, "home = 2 must be below regions = 2"),
        ({"regions": 2, "lost_region": 2}, "lost_region = 2 must be below regions = 2"),
        (
            {"geography": dl.table([{"name": "a"}, {"name": "b"}]), "regions": 2},
            "no round trip between regions",
        ),
        ({"faults": dl.table([{"time": 1, "kind": "crash", "node": 0, "disk": "lost"}])}, "lose disks"),
    ],
)
def test_what_cannot_be_is_refused(params: dict[str, Any], reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        dl.run(MODEL, **params)


@pytest.mark.parametrize("copies", [1, 2])
def test_writes_in_flight_stop_waiting_for_a_region_that_counts_as_lost(copies: int) -> None:
    """All users live near the home, so only their writes can wait, and no longer than the detection."""
    names = ["home", "near", "far"][: copies + 1]
    rows = [
        {"name": name, "users": 1e-9 if k else 100, "rtt_1": "20ms", "rtt_2": "40ms"}
        for k, name in enumerate(names)
    ]
    rows = [{key: value for key, value in row.items() if key != f"rtt_{len(names)}"} for row in rows]
    store = {"geography": dl.table(rows), "regions": None, "sync_copies": copies, "headroom": None}
    users = {"clients": 400, "client_pace": 200, "write_fraction": 1, "op_timeout": 15, "retry_timeout": 1}
    outage = {"lost_region": copies, "detect": 5, "outage_start": 5, "outage": 100, "failover_success": 1}
    run = dl.run(MODEL, **store, **users, **outage, warmup=0, duration=30, seed=1)
    assert (run.success_ratio, run.lost, run.violations) == (1, 0, 0)
    assert 4 < run.write_latency_max < 6


def test_manual_failover_matters_only_after_a_failed_failover() -> None:
    scope = CRASH | {"manual_failover": 50, "seed": 1}
    works = dl.run(MODEL, **scope)
    fails = dl.run(MODEL, **scope | {"failover_success": 0})
    assert (works.failed_failovers, fails.failed_failovers) == (0, 1)
    assert fails.downtime > works.downtime + 10


REAL_SIZE: dict[str, Any] = {"keys": 1_000_000, "clients": 10_000, "client_pace": 2000}
BRIEF: dict[str, Any] = {"outage_start": 6, "outage": 4, "duration": 20, "detect": 2, "dns_ttl": 1}


def test_a_quorum_of_a_million_keys_and_ten_thousand_users() -> None:
    size: dict[str, Any] = {**REAL_SIZE, "zipf": 0.99, "write_fraction": 0.4}
    run = dl.run(MODEL, **size, pattern="quorum", outage=0, duration=12, check_history=True, keep="users")
    exact = np.sort(RTT, axis=1)[:, 1] + 4 * 0.0005
    assert run.tables["users"]["write_latency"]["min"] * 1e-9 == pytest.approx(exact)
    assert run.is_linearizable == 1 and run.violations == 0


def test_a_copy_of_a_million_keys_discards_what_an_isolated_home_wrote() -> None:
    """Copies leave out unwritten keys, which must still replace the values that only the old home has."""
    scope: dict[str, Any] = {**REAL_SIZE, **BRIEF, "zipf": 1, "write_fraction": 0.3, "failover_success": 1}
    scope |= {"pattern": "read_local", "outage_kind": "isolated", "failback_delay": 1}
    run = dl.run(MODEL, **scope, keep="history")
    events = run.tables["history"]
    done = events[events["type"] == 1]
    local = done["process"] % 10_000 < 3333
    gone = done[local & (done["f"] == 1) & (done["time"] > 6) & (done["time"] < 8)]
    later = done[(done["f"] == 0) & (done["time"] > 13)]
    assert run.violations == 0 and run.lost >= len(gone) > 200
    assert np.isin(later["key"], gone["key"][gone["key"] > 1000]).any()
    assert not np.isin(later["value"], gone["value"]).any()


def test_a_copy_takes_the_bytes_of_all_keys() -> None:
    """With reads only, keys change nothing but the copies. One of 256 keys is a message, a larger one 64."""
    scope: dict[str, Any] = {**BRIEF, "write_fraction": 0, "failover_success": 1, "locality": 0, "seed": 1}
    one, few, many = (dl.run(MODEL, **scope, keys=keys) for keys in (2**8, 2**14, 2**19))
    copies = (few.messages - one.messages) / 63
    assert copies >= 3 and many.messages == few.messages
    assert many.bytes - few.bytes == copies * 32 * (2**19 - 2**14)


@pytest.mark.parametrize(("name", "value"), [("keys", 1_000_001), ("clients", 10_001)])
def test_what_is_too_large_is_refused_by_name(name: str, value: int) -> None:
    with pytest.raises(ValueError, match=name):
        dl.run(MODEL, **{name: value})


@pytest.mark.may_warn("warmup")
def test_a_restarted_region_takes_no_home_before_it_has_a_map():
    """Region 0 restarts behind a partition, and a change reaches it before the controller's map does."""
    plan = (
        "kind=crash, node=1, at=269, lasts=63.1, disk=kept;"
        "kind=partition, members=3|1, at=259, lasts=exponential(164);"
        "kind=flapping, amount=0.3, target=each, at=0, lasts=129;"
        "kind=crash, target=random, rate=0.00401, lasts=64.5"
    )
    run = dl.run(MODEL, faults=plan, seed=6702)
    assert run.lost > 0 and run.violations == 0


# Homes move every few seconds, often before the last move is complete.
RESTLESS: dict[str, Any] = {
    "detect": 2,
    "failback_delay": 1,
    "failover_success": 1,
    "dns_ttl": 1,
    "outage": 0,
}
RESTLESS |= {"duration": 100, "clients": 20, "client_pace": 20, "write_fraction": 0.5, "keys": 10}


@pytest.mark.filterwarnings("error::distlab.GuaranteeWarning")
def test_moves_that_overtake_each_other_violate_nothing() -> None:
    plan = "kind=clog, target=each, rate=0.15, lasts=exponential(3)"
    sweep = dl.sweep(MODEL, **RESTLESS, pattern="home_per_key", faults=plan, reps=200, seed=5)
    assert not sweep.array["violations"].any()


@pytest.mark.filterwarnings("error::distlab.GuaranteeWarning")
def test_a_pause_voids_the_guarantee_of_one_home() -> None:
    plan = {"faults": "kind=pause, target=each, rate=0.05, lasts=exponential(4)", "seed": 5}
    with pytest.warns(dl.GuaranteeWarning, match="one_home_at_a_time.*pause"):
        broken = dl.sweep(MODEL, **RESTLESS, **plan, reps=150).array["broken"]
    assert set(broken) == {0, dl.models()[MODEL].metrics["broken"]["choices"].index("one_home_at_a_time")}
    homeless = {name: value for name, value in RESTLESS.items() if name != "failover_success"}
    assert dl.run(MODEL, **homeless, **plan, pattern="active_active").violations == 0


def test_all_rows_of_a_geography_are_used() -> None:
    rows = [{"name": f"r{k}"} | {f"rtt_{other}": "50ms" for other in range(k + 1, 4)} for k in range(4)]
    run = dl.run(MODEL, geography=dl.table(rows), **CALM, keep="users")
    assert len(run.tables["users"]) == 4 and not run.remarks


def test_a_run_that_ends_before_the_failover_loses_the_same_writes():
    with pytest.warns(dl.DistlabWarning, match="ends before the outage is detected"):
        assert dl.run(MODEL, **CRASH | {"duration": 70}).lost == dl.run(MODEL, **CRASH).lost > 0


def test_a_grant_from_before_a_crash_is_no_lease() -> None:
    """Among these schedules is one that delays such a grant until its region has restarted."""
    settings = {"outage_kind": "crash", "loss": 0, "budget": {"steps": 150_000}}
    found = dl.search_schedules(MODEL, strategy="swarm", seed=147095, **settings)
    assert found.broken is None
