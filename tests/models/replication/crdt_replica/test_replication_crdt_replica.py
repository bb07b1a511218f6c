"""replication.crdt_replica: sizes against closed forms, lost operations, convergence over links that lose,
repeat and reorder, and the schedules in which a planted bug shows."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "replication.crdt_replica"
COUNTERS = ["g_counter", "pn_counter", "bounded_counter"]
TYPES = [*COUNTERS, "lww_register", "mv_register", "g_set", "two_phase_set", "or_set", "rga"]
APPLY, REMOVED = 14, 1  # in a trace
WAYS = ["state", "delta", "operation"]
BAD_LINKS: dict[str, Any] = {
    "loss": 0.2,
    "duplicate": 0.2,
    "reorder": 0.3,
    "delay": "exponential(50ms)",
}


def test_entries_and_metadata_grow_as_the_closed_form_says() -> None:
    runs = dl.sweep(MODEL, type=TYPES, propagation=WAYS, ops=[100, 300], keys=100, reps=50, seed=1)
    for column in ("entries", "metadata_bytes"):
        stats, exact = runs.stats(column), runs.theory(column)
        known = np.isfinite(exact)
        assert known.sum() >= 30
        assert np.all(np.abs(stats["mean"] - exact)[known] <= 4 * stats["se"][known] + 0.01)


def test_replicas_agree_whatever_the_links_do() -> None:
    faults = dl.table([{"rate": 0.2, "kind": "crash", "target": "each", "duration": "exponential(1s)"}])
    runs = dl.sweep(
        MODEL, type=TYPES, propagation=WAYS, gc=[False, True], replicas=4, keys=5, faults=faults,
        partition_rate=0.1, **BAD_LINKS, reps=10, seed=2,
    )  # fmt: skip
    assert not runs.array["violations"].any()
    assert np.isfinite(runs.array["convergence_time"]).all()


def test_each_type_loses_what_it_cannot_express() -> None:
    runs = dl.sweep(MODEL, type=TYPES, propagation=WAYS, keys=5, reps=20, seed=3)
    adds = dict(zip(TYPES, runs.mean("lost_adds"), strict=True))
    removes = dict(zip(TYPES, runs.mean("lost_removes"), strict=True))
    assert [t for t in TYPES if adds[t].any()] == ["lww_register", "two_phase_set"]
    assert [t for t in TYPES if removes[t].any()] == ["g_counter", "g_set", "or_set"]
    assert removes["or_set"].max() < 0.2 * removes["g_set"].min()


@pytest.mark.parametrize("replicas", [2, 5])
def test_of_writers_who_never_met_one_wins(replicas: int) -> None:
    runs = dl.sweep(
        MODEL,
        type=["lww_register", "mv_register"],
        replicas=replicas,
        propagation_interval=20,
        reps=5,
        seed=4,
    )
    assert runs.mean("lost_adds").tolist() == [replicas - 1, 0]
    assert runs.mean("entries").tolist() == [1, replicas]


@pytest.mark.parametrize("seed", range(20))
def test_lost_operations_are_those_of_replicas_that_meet_in_the_end(seed: int) -> None:
    """One element, and replicas that hear nothing before the last operation: what each of them did says what
    must be visible, and whose operations that contradicts."""
    for kind in ("or_set", "two_phase_set"):
        run = dl.run(
            MODEL, type=kind, keys=1, ops=12, remove_fraction=0.5, propagation_interval=20, keep="trace",
            seed=seed,
        )  # fmt: skip
        trace = run.tables["trace"]
        done = trace[(trace["type"] == APPLY) & (trace["label"] <= REMOVED)]
        logs = ["".join("ar"[x] for x in done["label"][done["node"] == node]) for node in range(3)]
        if kind == "or_set":
            visible = any(log.endswith("a") for log in logs)
            expected = (0, visible * sum(log.endswith("r") for log in logs))
        else:
            visible = not any("r" in log for log in logs)
            expected = (0 if visible else sum(len(log) - 1 - log.rfind("r") for log in logs), 0)
        assert (run.lost_adds, run.lost_removes) == expected, logs


def test_a_clock_that_is_behind_loses_writes_unless_it_looks_at_the_old_value() -> None:
    runs = dl.sweep(
        MODEL, type="lww_register", skew=[0, 1], timestamps=["clock", "hybrid"], write_rate=1,
        propagation_interval=0.01, delay=0.001, reps=20, seed=5,
    )  # fmt: skip
    (right, _), (wrong, hybrid) = runs.mean("lost_adds")
    assert right < 10 and wrong > 3 * right + 10 and hybrid < 0.3 * wrong


def test_a_stock_is_oversold_unless_replicas_share_rights() -> None:
    sale: dict[str, Any] = {"stock": 90, "remove_fraction": 1, "ops": 1000, "reps": 10, "seed": 8}
    alone = dl.sweep(MODEL, type=["pn_counter", "bounded_counter"], propagation_interval=1000, **sale)
    assert alone.mean("oversold").tolist() == [180, 0]  # each of three replicas sells everything
    cut = dl.table([{"time": 0, "kind": "isolate", "node": 2, "duration": 5}])
    runs = dl.sweep(
        MODEL, type="bounded_counter", propagation=WAYS, refill=[0, 0.5], faults=[None, cut], **BAD_LINKS,
        **sale,
    )  # fmt: skip
    assert not runs.array["violations"].any() and not runs.array["oversold"].any()
    refused = runs.mean("lost_removes")
    assert np.all(refused[:, 1, 0] < refused[:, 0, 0])


def test_the_share_of_a_crashed_replica_is_stranded() -> None:
    sale: dict[str, Any] = {"type": "bounded_counter", "stock": 90, "remove_fraction": 1, "seed": 8}
    down = "kind=crash, node=0, at=0"
    assert dl.run(MODEL, **sale, ops=300, faults=down).stranded == 30
    assert dl.run(MODEL, **sale, ops=300).stranded == 0
    assert dl.run(MODEL, **sale, ops=30, faults=down).stranded == 0  # left, but nobody was refused
    assert dl.run(MODEL, type="g_counter", remove_fraction=1, seed=8, ops=300).stranded == 0
    late = dl.run(MODEL, **sale, ops=300, faults="kind=crash, node=0, at=1s", keep="content")
    assert late.stranded == 90 - late.tables["content"]["count"].sum() > 0


def test_garbage_goes_and_deltas_are_small() -> None:
    runs = dl.sweep(
        MODEL,
        type=["or_set", "rga"],
        propagation=["state", "delta"],
        gc=[False, True],
        ops=1000,
        reps=5,
        seed=6,
    )
    kept, sent = runs.mean("tombstones"), runs.mean("bytes")
    assert np.all(kept[0, :, 1] < 5) and np.all(kept[0, :, 0] > 500)
    assert np.all(kept[1, :, 1] < 0.7 * kept[1, :, 0])  # characters stand behind the others
    assert np.all(sent[:, 1, 0] < 0.2 * sent[:, 0, 0])


def test_the_tables_say_how_it_grew_and_what_is_left() -> None:
    run = dl.run(MODEL, type="rga", ops=50, keep=["growth", "content"], seed=7)
    growth, content = run.tables["growth"], run.tables["content"]
    assert growth["operations"].tolist() == [*range(50), 50]
    assert growth["state_bytes"][-1] == run.state_bytes
    assert len(content) == run.entries - run.tombstones
    assert content["position"].tolist() == list(range(len(content)))


@pytest.mark.parametrize("propagation", WAYS)
@pytest.mark.parametrize("kind", TYPES)
@pytest.mark.may_warn("unused: gc", "unused: propagation")
def test_no_schedule_of_two_operations_violates_an_invariant(kind: str, propagation: str) -> None:
    found = dl.search_schedules(
        MODEL, type=kind, propagation=propagation, gc=kind in ("or_set", "rga"), strategy="breadth_first",
        operations=2, duplicates=1,
    )  # fmt: skip
    assert found.holds


@pytest.mark.parametrize(
    ("bug", "broken", "settings"),
    [
        ("counter_merge_by_sum", "operations_counted_once", {"type": "g_counter", "operations": 2}),
        ("untagged_remove", "same_operations_same_value", {"type": "or_set", "operations": 3}),
        ("clock_ties_by_arrival", "same_operations_same_value", {"type": "lww_register", "operations": 2}),
    ],
)
def test_a_search_finds_each_bug_and_nothing_else(bug: str, broken: str, settings: dict[str, Any]) -> None:
    assert dl.search_schedules(MODEL, bug=bug).broken == broken
    wrong = dl.search_schedules(MODEL, bug=bug, strategy="breadth_first", **settings)
    right = dl.search_schedules(MODEL, strategy="breadth_first", **settings)
    assert wrong.broken == broken and right.holds


@pytest.mark.parametrize(
    ("params", "reason"),
    [
        ({"write_rate": 0}, "write_rate = 0"),
        ({"faults": dl.table([{"time": 1, "kind": "crash", "node": 0, "disk": "lost"}])}, "lose their disks"),
    ],
)
def test_what_cannot_be_is_refused(params: dict[str, Any], reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        dl.run(MODEL, **params)


def test_replicas_that_never_hear_each_other_come_with_a_warning() -> None:
    with pytest.warns(dl.DistlabWarning, match="never become equal"):
        run = dl.run(MODEL, loss=1)
    assert np.isnan(run.convergence_time)


def test_a_message_carries_thousands_of_entries() -> None:
    run = dl.run(MODEL, type="or_set", ops=5000, propagation_interval=10, seed=9)
    assert run.violations == 0 and run.entries > 3000 and run.bytes > 1e6


@pytest.mark.exact_rows
@pytest.mark.may_warn("flat_axis")
def test_garbage_collection_costs_nothing_where_there_is_none() -> None:
    kinds = ["g_counter", "pn_counter", "lww_register", "g_set", "two_phase_set"]
    runs = dl.sweep(MODEL, type=kinds, gc=[False, True], reps=2, seed=9)
    for column in ("metadata_bytes", "bytes"):
        without, collected = runs.mean(column).T
        assert np.array_equal(without, collected)


@pytest.mark.tier("quick")
def test_a_run_goes_on_until_the_replicas_are_equal_unless_heal_time_is_given() -> None:
    assert np.isnan(dl.run(MODEL, propagation_interval=100, heal_time=30).convergence_time)
    run = dl.run(MODEL, propagation_interval=100)
    assert (
        run.convergence_time == dl.run(MODEL, propagation_interval=100, heal_time=1000).convergence_time > 30
    )
    assert not run.warnings
