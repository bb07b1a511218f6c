"""check.session: closed forms, the guarantees of each delivery, recorded histories, the planted bug."""

import numpy as np
import pytest

import distlab as dl

MODEL = "check.session"
ERRORS = 4  # standard errors between a simulation and the truth
FOUR = ("read_your_writes", "monotonic_reads", "monotonic_writes", "writes_follow_reads")


def far(sweep, column):
    """The largest distance from theory over the points of a sweep, in standard errors."""
    stats = sweep.stats(column)
    return np.max(np.abs(stats["mean"] - sweep.theory(column)) / stats["se"])


@pytest.mark.parametrize("column", ["stale_fraction", "bounded_staleness"])
def test_staleness_meets_theory(column):
    options = {
        "routing": "any",
        "staleness_bound": [0.01, 0.1],
        "sites": [2, 5],
        "keys": 2,
        "ops": 20_000,
        "reps": 10,
        "seed": 1,
    }
    sweep = dl.sweep(MODEL, **options, guarantees="bounded_staleness")
    assert far(sweep, column) <= ERRORS


# What users get when they stay with a site: the guarantees that are never broken.
KEPT = {
    "arrival": {"read_your_writes", "monotonic_reads"},
    "session_order": {"read_your_writes", "monotonic_reads", "monotonic_writes"},
    "causal": {*FOUR, "causal", "causal_convergence"},
}


@pytest.mark.parametrize("delivery", KEPT)
def test_the_order_of_delivery_decides(delivery):
    run = dl.run(MODEL, delivery=delivery, ops=20_000, seed=1)
    names = (*FOUR, "causal", "causal_convergence")
    assert {name for name in names if getattr(run, name) == 0} == KEPT[delivery]


def test_users_who_change_sites_lose_everything():
    run = dl.run(MODEL, routing="any", delivery="causal", ops=20_000, seed=1)
    assert all(getattr(run, name) > 0 for name in FOUR)
    assert run.strongest == 0


def test_lost_writes_keep_copies_apart():
    assert dl.run(MODEL, seed=1).convergence == 0
    assert dl.run(MODEL, loss=0.5, keys=50, ops=2000, seed=1).convergence > 0


@pytest.mark.parametrize("delivery", ["arrival", "causal"])
def test_the_check_finds_what_the_store_knows(delivery):
    scope = {"delivery": delivery, "routing": ["any", "sticky"], "keys": [1, 20], "reps": 5, "seed": 1}
    sweep = dl.sweep(MODEL, **scope)
    assert np.nanmax(sweep["missed"]) == 0 and np.nanmax(sweep["false_alarms"]) == 0


def test_the_planted_bug_shows():
    assert dl.run(MODEL, bug="order_within_key_only", seed=1).missed > 0.5


def test_the_table_of_a_store_is_a_history():
    store = dl.run("replication.leaderless_quorum_kv", seed=1, keep=["history"])
    run = dl.run(MODEL, history=dl.table(store.tables["history"]), keep=["judged"])
    assert len(run.tables["judged"]) == len(store.history)


def test_a_run_keeps_its_history():
    run = dl.run(MODEL, routing="any", crash_fraction=0.05, ops=2000, seed=1, keep="history")
    seen = dl.check_session(run, version_order="real_time")
    for name in ("read_your_writes", "causal", "causal_memory"):
        assert seen[name].violations / seen[name].judged == pytest.approx(getattr(run, name))


def test_a_history_written_by_hand():
    rows = [(0, 0, "write", 5), (1, 1, "write", 6), (2, 1, "read", 5)]
    events = [
        {
            "time": 2 * t + k,
            "process": p,
            "type": kind,
            "f": f,
            "key": 1,
            "value": None if (k, f) == (0, "read") else value,
        }
        for t, p, f, value in rows
        for k, kind in enumerate(["invoke", "ok"])
    ]
    run = dl.run(MODEL, history=dl.table(events), keep=["judged"])
    assert (run.read_your_writes, run.violations, run.staleness_max) == (1, 1, pytest.approx(1, rel=0.01))
    assert list(run.tables["judged"]["broken"] > 0) == [False, False, True]


@pytest.mark.parametrize(
    "params, message",
    [
        ({"loss": 0.1, "delivery": "causal"}, "would wait for a lost write"),
        ({"guarantees": []}, "name at least one"),
        ({"sites": 0}, "sites"),
    ],
)
def test_what_makes_no_sense_is_refused(params, message):
    with pytest.raises(ValueError, match=message):
        dl.run(MODEL, **params)
