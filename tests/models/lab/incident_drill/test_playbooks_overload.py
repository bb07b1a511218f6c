"""The playbooks retry_storm and cascade: what their telemetry must show, and what their levers do."""

import functools

import numpy as np
import pytest

import distlab as dl

TABLES = ["truth", "harm", "telemetry", "log", "spans"]


def play(playbook, seed, moves=None):
    how = {"playbook": playbook, "difficulty": 2, "noise": 0, "policy": "given", "moves": moves}
    return dl.run("lab.incident_drill", **how, seed=seed, keep=TABLES)


@functools.cache
def incident(playbook, cause, place):
    """The first seed with this truth."""
    for seed in range(200):
        truth = play(playbook, seed).table("truth")[0]
        if (truth["cause"].decode(), truth["place"].decode()) == (cause, place):
            return seed
    raise AssertionError(f"no seed draws {cause} at {place}")


def late(run, signal, place, since=110):
    rows = run.table("telemetry")
    rows = rows[(rows["signal"] == signal.encode()) & (rows["place"] == place.encode())]
    return rows["value"][rows["time"] > since].mean()


def fact(run, sentence, place):
    log = run.table("log")
    return log["a"][(log["sentence"] == sentence.encode()) & (log["place"] == place.encode())][0]


def test_a_storm_multiplies_the_calls_while_the_service_works_at_its_capacity():
    run = play("retry_storm", incident("retry_storm", "past_stall", "api"))
    attempts = fact(run, "retries", "api")
    assert late(run, "calls", "api", 60) == pytest.approx(
        attempts * late(run, "requests", "web", 60), rel=0.02
    )
    assert late(run, "completed", "api", 60) == pytest.approx(fact(run, "size", "api"), rel=0.03)
    assert late(run, "failed", "web") == 1


@pytest.mark.parametrize(
    ("playbook", "cause", "place", "moves", "heals"),
    [
        ("retry_storm", "past_stall", "api", "limit_retries api", True),
        ("retry_storm", "past_stall", "api", "open_breaker api", True),
        (
            "retry_storm",
            "past_stall",
            "api",
            "shed_load web, roll_back db, roll_back db, restore_load web",
            True,
        ),
        ("retry_storm", "past_stall", "api", "roll_back api", False),
        ("retry_storm", "past_stall", "api", "limit_retries db", False),
        ("retry_storm", "slow_release", "api", "limit_retries api", False),
        ("retry_storm", "slow_release", "api", "restart api", False),
        ("retry_storm", "slow_release", "api", "roll_back api", False),
        ("retry_storm", "slow_release", "api", "roll_back api, limit_retries api", True),
        ("cascade", "slow_release", "db", "roll_back orders, stop_ejecting", False),
        ("cascade", "slow_release", "db", "roll_back db, stop_ejecting, limit_retries db", True),
        ("cascade", "lost_replicas", "db", "restart db", False),
        ("cascade", "lost_replicas", "db", "add_replicas db, add_replicas db", True),
    ],
)
def test_only_the_right_moves_end_an_incident(playbook, cause, place, moves, heals):
    rows = ";".join("action=" + move.replace(" ", ", target=") for move in moves.split(", "))
    run = play(playbook, incident(playbook, cause, place), rows)
    assert late(run, "failed", "web") < 0.05 if heals else late(run, "failed", "web") > 0.5


@pytest.mark.parametrize("playbook", ["retry_storm", "cascade"])
def test_traces_are_trees_of_three_per_cent_of_the_requests(playbook):
    run = play(playbook, 1)
    spans, users = run.table("spans"), run.table("harm")["users"].sum()
    roots = spans[spans["parent"] < 0]
    assert set(roots["place"]) == {b"web"} and len(roots) == len(np.unique(spans["trace"]))
    assert len(roots) == pytest.approx(0.03 * users, abs=4 * (0.03 * users) ** 0.5)
    assert np.isin(spans["parent"][spans["parent"] >= 0], spans["span"]).all()
    assert (spans["start"] + spans["duration"] <= spans["time"] + 1e-9).all()
