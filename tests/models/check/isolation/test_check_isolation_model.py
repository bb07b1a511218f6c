"""check.isolation: what each store lets through, planted anomalies, recorded histories, the planted bug."""

from pathlib import Path

import numpy as np
import pytest

import distlab as dl

MODEL = "check.isolation"
PARALLEL_SNAPSHOT_ISOLATION, REPEATABLE_READ, STRONG_SNAPSHOT_ISOLATION = 7, 9, 12  # values of `strongest`


@pytest.mark.parametrize("generator", ["list_append", "register"])
def test_snapshot_isolation_allows_write_skew_and_nothing_worse(generator):
    run = dl.run(MODEL, generator=generator, store="strong_snapshot_isolation", seed=1)
    assert run.g2_item == run.anomalies > 0
    assert run.g_single == run.g_nonadjacent == run.lost_update == 0
    assert (run.passed, run.strongest) == (0, STRONG_SNAPSHOT_ISOLATION)


def test_repeatable_read_allows_phantoms_only():
    options = {"store": "repeatable_read", "seed": 1}
    assert dl.run(MODEL, **options).passed == 1
    phantoms = dl.run(MODEL, **options, predicate_fraction=0.5)
    assert phantoms.g2 > 0
    assert (phantoms.passed, phantoms.g2_item, phantoms.strongest) == (0, 0, REPEATABLE_READ)


def test_a_stale_read_only_shows_in_real_time():
    options = {"store": "strong_session_serializable", "seed": 1}
    assert dl.run(MODEL, **options).g_single_realtime == 1
    assert dl.run(MODEL, **options, realtime=False).anomalies == 0
    with pytest.raises(ValueError, match="needs realtime"):
        dl.run(MODEL, level="strict_serializable", realtime=False)


def test_small_histories_agree_with_every_order_unless_rw_edges_are_ignored():
    options = {"transaction_count": 6, "keys": 2, "crash_fraction": 0.1, "reps": 40, "seed": 1}
    stores = ["read_uncommitted", "read_committed", "prefix", "snapshot_isolation"]
    rows = dl.sweep(MODEL, **options, store=stores, generator=["list_append", "register"]).array
    assert not rows["disagreements"].any()
    assert not rows["false_alarms"].any()
    assert dl.sweep(MODEL, **options, bug="no_rw_edges").array["disagreements"].any()


def test_a_planted_long_fork_breaks_snapshot_isolation():
    options = {"store": "strict_serializable", "planted": "g_nonadjacent", "seed": 1}
    run = dl.run(MODEL, **options, level="snapshot_isolation", keep="cycles")
    assert (run.passed, run.missed, run.anomalies) == (0, 0, 1)
    assert run.strongest == PARALLEL_SNAPSHOT_ISOLATION
    edges = run.tables["cycles"]
    assert len(edges) == 4
    assert np.array_equal(edges["later"], np.roll(edges["earlier"], -1))


def test_a_search_that_runs_out_of_steps_says_so():
    run = dl.run(MODEL, generator="register", store="serializable", search_steps=10, seed=1)
    assert (run.passed, run.undecided) == (0, 1)


@pytest.mark.parametrize("generator", ["list_append", "register"])
def test_a_recorded_history_gets_the_same_verdicts(generator):
    options = {
        "store": "read_uncommitted",
        "predicate_fraction": 0.2,
        "crash_fraction": 0.1,
        "fail_fraction": 0.2,
        "seed": 1,
    }
    made = dl.run(MODEL, generator=generator, **options, keep="history")
    again = dl.run(MODEL, history=dl.table(made.tables["history"]))
    for name in ("anomalies", "g1a", "committed", "dependencies", "strongest"):
        assert getattr(again, name) == getattr(made, name)
    assert made.g1a > 0


@pytest.mark.parametrize("isolation", ["read_committed", "snapshot"])
def test_the_history_of_the_engine_gets_the_same_counts(isolation):
    options = {"transaction_count": 150, "keys": 10, "concurrency": 6, "seed": 1, "keep": "history"}
    made = dl.run("transactions.engine", isolation=isolation, max_attempts=10, **options)
    again = dl.run(MODEL, history=dl.table(made.history))
    assert (again.g_single, again.g2_item) == (made.g_single, made.g2_item) != (0, 0)


def test_any_history_of_transactions_becomes_a_table():
    history = dl.History.from_schedule("w3(z=0) r1(x) r2(y) w1(y=on) w2(x=-1) r1(z=0) c1 c2")  # T3 never ends
    run = dl.run(MODEL, history=dl.table(history))
    assert (run.anomalies, run.g2_item, run.committed) == (1, 1, 3)
    with pytest.raises(ValueError, match="only a history of transactions"):
        dl.table(dl.generate_history("register", ops=5))


@pytest.mark.parametrize("store", ["snapshot_isolation", "serializable"])
def test_the_benchmark_counts_the_long_histories_that_stay_undecided(monkeypatch, capsys, store):
    monkeypatch.syspath_prepend(Path(__file__).parents[4] / "benchmarks")
    checkers = pytest.importorskip("checkers", reason="optional: benchmarks are not here")
    lagging = [(30, 100, 0.3, 4, 0)]
    assert checkers.undecided(store, lagging, search_steps=3_000_000) == 0
    assert "goal <= 0 met" in capsys.readouterr().out
    assert checkers.undecided(store, lagging, search_steps=10) == 1
    assert "goal <= 0 MISSED" in capsys.readouterr().out
