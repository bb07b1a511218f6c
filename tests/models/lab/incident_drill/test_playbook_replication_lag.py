"""The playbook replication_lag: where each cause makes the log pile up, and what each move does."""

import functools

import pytest

import distlab as dl

RATE = 2
GAPS = ("network_gap", "disk_gap", "replay_gap")
CAUSES = {  # the gap that grows, and the remedy
    "slow_replay": ("replay_gap", "add_workers"),
    "slow_network": ("network_gap", "batch_log"),
    "long_transaction": ("replay_gap", "kill_transaction"),
    "slow_fsync": ("disk_gap", "faster_disk"),
    "replay_lock": ("replay_gap", "kill_transaction"),
}


def play(seed, *moves):
    rows = (
        {"moves": dl.table([dict(zip(("action", "target"), m, strict=False)) for m in moves])}
        if moves
        else {}
    )
    return dl.run(
        "lab.incident_drill",
        playbook="replication_lag",
        policy="given",
        noise=0,
        seed=seed,
        keep=["telemetry", "truth", "log", "harm"],
        **rows,
    )


@functools.cache
def incident(cause):
    """A seed with this cause, its place, a follower that lags, and the run without moves."""
    for seed in range(100):
        run = play(seed)
        truth = run.tables["truth"][0]
        if truth["cause"].decode() == cause:
            place = truth["place"].decode()
            return seed, place, "follower_1" if place == "leader" else place, run
    raise AssertionError(f"no seed draws {cause}")


def value(run, signal, place, time):
    rows = run.tables["telemetry"]
    rows = rows[(rows["signal"] == signal.encode()) & (rows["place"] == place.encode())]
    return rows["value"][rows["time"] == time].item()


@pytest.mark.parametrize("cause", CAUSES)
def test_the_backlog_lies_in_one_stage_and_equals_rate_times_lag(cause):
    _, _, follower, run = incident(cause)
    gaps = {gap: value(run, gap, follower, 900) for gap in GAPS}
    behind = value(run, "seconds_behind", follower, 900)
    bulk_writes = behind / 30 if cause == "long_transaction" else 0
    assert behind > 100
    assert sum(gaps.values()) == pytest.approx(RATE * behind + bulk_writes, abs=2)
    assert sum(gaps.values()) - gaps[CAUSES[cause][0]] <= 1


def test_lag_grows_by_the_share_that_the_link_cannot_carry():
    seed, place, _, _ = incident("slow_network")
    run = play(seed, ("test_link", place))
    (answer,) = run.tables["log"][run.tables["log"]["sentence"] == b"link"]
    grown = value(run, "seconds_behind", place, 900) - value(run, "seconds_behind", place, 300)
    assert grown == pytest.approx(600 * (1 - answer["a"] / answer["b"]), abs=2)


@pytest.mark.parametrize("cause", CAUSES)
def test_only_the_remedy_of_the_cause_ends_the_lag(cause):
    seed, place, follower, _ = incident(cause)
    for action in {remedy for _, remedy in CAUSES.values()}:
        run = play(seed, (action, place if action == "kill_transaction" else follower))
        assert (value(run, "seconds_behind", follower, 900) < 1) == (action == CAUSES[cause][1]), action


def test_a_throttle_lets_a_slow_follower_catch_up_and_harms_those_turned_away():
    seed, place, _, _ = incident("slow_fsync")
    run = play(seed, ("throttle_writes",))
    last = run.tables["harm"][-1]
    assert value(run, "seconds_behind", place, 900) < 2
    assert last["harmed"] / last["users"] == 3 / 4
    assert value(play(seed, ("throttle_writes",), ("lift_throttle",)), "write_rate", "leader", 900) == RATE


@pytest.mark.parametrize("cause", ["slow_network", "slow_replay", "slow_fsync"])
def test_promotion_loses_what_the_follower_has_not_received(cause):
    seed, place, _, idle = incident(cause)
    run = play(seed, ("promote", place))
    assert run["acknowledged_lost"] == pytest.approx(value(idle, "network_gap", place, 300), abs=1)
    assert run["violations"] == 0


def test_a_healthy_follower_is_as_busy_as_its_load():
    """The playbook draws a load of 25 to 35 %; no fault begins in the first 90 s."""
    run = dl.run("lab.incident_drill", playbook="replication_lag", noise=0, seed=1, keep="telemetry")
    rows = run.tables["telemetry"]
    busy = rows["value"][(rows["signal"] == b"replay_busy") & (rows["time"] <= 90)]
    assert 0.24 < busy.mean() < 0.36
