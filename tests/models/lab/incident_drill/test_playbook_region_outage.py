"""The playbook region_outage: what a failover loses after each cause, and what the other moves do."""

import functools

import numpy as np
import pytest

import distlab as dl

WRITES = 3 * 0.4  # per second, at each region


def play(seed, *moves, difficulty=1):
    rows = (
        {"moves": dl.table([dict(zip(("action", "target"), m, strict=False)) for m in moves])}
        if moves
        else {}
    )
    return dl.run(
        "lab.incident_drill",
        playbook="region_outage",
        policy="given",
        noise=0,
        seed=seed,
        difficulty=difficulty,
        keep=["telemetry", "truth", "log"],
        **rows,
    )


@functools.cache
def drawn():
    return [play(seed).tables["truth"][0] for seed in range(80)]


def incidents(cause):
    return [(seed, t["place"].decode()) for seed, t in enumerate(drawn()) if t["cause"].decode() == cause]


def lines(run, sentence):
    return run.tables["log"][run.tables["log"]["sentence"] == sentence.encode()]


def late(run, signal, place=None):
    """The mean of a signal in the last two minutes."""
    rows = run.tables["telemetry"]
    rows = rows[(rows["signal"] == signal.encode()) & (rows["time"] > 480)]
    return rows["value"][rows["place"] == place.encode()].mean() if place else rows["value"].mean()


@pytest.mark.parametrize(("cause", "lease_left"), [("power_loss", 0), ("backbone_cut", 24 - 1.5 / 2)])
def test_a_failover_loses_the_writes_of_the_lag_and_of_the_lease(cause, lease_left):
    """Behind a cut only the region's own users reach their keys; on their own keys they wait for nobody."""
    runs = [play(seed, ("fail_over", place)) for seed, place in incidents(cause)]
    expected = sum(WRITES * (lines(run, "rules")["a"][0] + 0.9 * lease_left) for run in runs)
    assert sum(run["acknowledged_lost"] for run in runs) == pytest.approx(expected, abs=3 * np.sqrt(expected))
    assert not any(run["violations"] for run in runs)


def test_nothing_is_lost_after_a_false_alarm_or_by_waiting_for_a_repair():
    for seed, place in incidents("false_alarm")[:5]:
        assert play(seed, ("fail_over", place))["acknowledged_lost"] == 0
    for seed, _ in incidents("backbone_cut")[:5]:
        run = play(seed)
        assert (run["acknowledged_lost"], late(run, "failed_fraction")) == (0, 0)


def test_a_gray_region_stays_in_the_dns_until_it_is_given_up():
    seed, place = incidents("gray_failure")[0]
    assert late(play(seed), "healthy", place) == 1
    assert late(play(seed, ("fail_over", place)), "healthy", place) == 0


def test_a_failback_returns_the_keys_and_loses_no_more():
    seed, place = incidents("backbone_cut")[0]
    away, back = play(seed, ("fail_over", place)), play(seed, ("fail_over", place), ("fail_back", place))
    assert late(away, "write_rate", place) == 0 < late(back, "write_rate", place)
    assert back["acknowledged_lost"] == away["acknowledged_lost"] > 0
    assert back["violations"] == 0


def test_clients_that_ignore_the_ttl_move_only_when_restarted():
    cases = incidents("power_loss")[:6]
    assert any(late(play(seed), "connected", place) > 0 for seed, place in cases)
    assert all(late(play(seed, ("restart_clients",)), "connected", place) == 0 for seed, place in cases)


@pytest.mark.parametrize("action", ["add_capacity", "slow_retries"])
def test_capacity_and_patience_relieve_the_survivors(action):
    cases = incidents("power_loss")[:6]
    before = sum(late(play(seed), "refused_rate") for seed, _ in cases)
    assert sum(late(play(seed, (action,)), "refused_rate") for seed, _ in cases) < 0.7 * before


def test_the_checklist_waits_behind_a_cut_as_the_reference_does():
    items = dl.drill_checklist("region_outage", drills=24).items
    assert items["backbone_cut"].remedy.lost[0] == 0
    assert "fail_over" not in items["backbone_cut"].remedy.plan
    assert "fail_over" in items["power_loss"].remedy.plan
    assert "`fail_over` at the fault" not in [harm.plan for harm in items["power_loss"].harms]


@pytest.mark.parametrize(("cause", "says"), [("backbone_cut", "holds"), ("false_alarm", "copied")])
def test_the_probe_tells_whether_a_failover_would_lose_writes(cause, says):
    seed, place = incidents(cause)[0]
    assert len(lines(play(seed, ("ask_region", place)), says)) == 1
