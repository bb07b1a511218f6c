"""The rules of PostgreSQL and InnoDB, one by one. tests/real holds them against the real databases."""

from __future__ import annotations

import random
from typing import Any

import pytest

import distlab as dl
from test_transactions_engine import MODEL, has_serial_order, outcomes, random_script

INNODB = ["mysql", "mariadb"]
SNAPSHOTS = {"innodb_snapshot_isolation": "ON"}
INDEX = {"enable_seqscan": "off"}
ONE_ROW = {"isolation": "read_committed", "transaction_count": 5, "concurrency": 5, "keys": 1, "ops": 1}
ONE_ROW |= {"read_fraction": 0, "modify_fraction": 0, "fsync": 0, "max_attempts": 1}


def play(preset: str, script: str, **settings: Any) -> Any:
    keep = ["history", "interleavings"]
    return dl.run(dl.preset(preset, settings=settings), script=script, interleave="written", keep=keep)


def waits(run: Any) -> int:
    return run.tables["interleavings"]["waits"][0]


def rows_seen(run: Any, process: int) -> list[str]:
    (op,) = (op for op in run.history if op.process == process)
    return [key for f, key, versions in op.result if f == "r" and versions]


def test_a_read_for_update_skips_an_insert_in_postgresql_and_waits_for_it_in_innodb() -> None:
    for system, expected in ("postgresql", (0, [])), ("mysql", (1, ["a"])), ("mariadb", (1, ["a"])):
        run = play(f"{system}_read_committed", "w1[a] u2[a..c] c1 c2")
        assert (waits(run), rows_seen(run, 2)) == expected


def test_after_a_wait_postgresql_sees_the_update_but_not_the_insert_of_the_same_transaction() -> None:
    run = play("postgresql_read_committed", "w1[a] c1 w2[a] w2[c] u3[a..c] c2 c3")
    assert (waits(run), rows_seen(run, 3), run.violations) == (1, ["a"], 0)


@pytest.mark.parametrize("system", INNODB)
def test_gap_locks_are_shared_and_stop_inserts(system: str) -> None:
    assert waits(play(f"{system}_repeatable_read", "u1[a..c] u2[a..c] c1 c2")) == 0
    inserts = "u1[a..c] u2[a..c] w1[a] w2[b] c1 c2"
    assert play(f"{system}_repeatable_read", inserts).deadlocks == 1
    assert play(f"{system}_read_committed", inserts).committed == 2
    beyond = (
        "r3[a..f] c3 u1[a..b] w2[e] c1 c2"  # the gap reaches to the next row, not to the end of the range
    )
    assert waits(play(f"{system}_repeatable_read", beyond)) == 1
    assert waits(play(f"{system}_repeatable_read", "w4[d] c4 " + beyond)) == 0


def test_mariadb_locks_the_row_after_a_range_and_mysql_only_the_gap_before_it() -> None:
    assert [waits(play(f"{s}_repeatable_read", "u1[a..b] w2[c] c1 c2")) for s in INNODB] == [0, 1]


def test_only_mysql_lets_the_holder_of_a_shared_lock_pass_a_waiting_writer() -> None:
    assert [play(f"{s}_serializable", "r1[a] w2[a] w1[a] c1 c2").deadlocks for s in INNODB] == [0, 1]


def test_innodb_takes_its_snapshot_at_the_first_plain_read() -> None:
    script = "w1[a] w2[b] c2 r1[b] c1"
    seen = [rows_seen(play(f"{s}_repeatable_read", script), 1) for s in ("postgresql", *INNODB)]
    assert seen == [[], ["b"], ["b"]]
    assert play("mariadb_repeatable_read", "w1[a] w2[a] c1 c2", **SNAPSHOTS).committed == 2
    assert play("mariadb_repeatable_read", "r2[b] w1[a] w2[a] c1 c2", **SNAPSHOTS).write_conflicts == 1
    assert play("mariadb_serializable", "w1[a] w2[a] c1 c2", **SNAPSHOTS).write_conflicts == 1


@pytest.mark.may_warn("left_out")
def test_the_victim_is_the_first_waiter_in_postgresql_and_the_smallest_in_innodb() -> None:
    def victim(preset: str, script: str, **settings: Any) -> tuple[int, str]:
        ends = outcomes(script, **dl.preset(preset, settings=settings, max_attempts=1))
        (found,) = ((k, end) for k, end in ends.items() if end != "committed")
        return found

    even, uneven = "w1[a] w2[b] w2[a] w1[b] c1 c2", "w1[a] w1[c] w2[b] w2[a] w1[b] c1 c2"
    for preset in "postgresql_read_committed", "oracle_read_committed":
        assert victim(preset, even) == victim(preset, uneven) == (2, "deadlock")
    assert victim("postgresql_read_committed", even, lock_timeout="200ms") == (2, "lock_timeout")
    for system in INNODB:
        assert [victim(f"{system}_read_committed", script)[0] for script in (even, uneven)] == [1, 2]
        assert victim(f"{system}_read_committed", even, innodb_deadlock_detect="OFF") == (2, "lock_timeout")


def queue_for_one_row(system: str, hold: float, timeout: float) -> list[tuple[float, bool]]:
    """Five clients update a row at once. Returns when each ends, and whether it has written."""
    run = dl.run(MODEL, **ONE_ROW, system=system, service=hold, lock_timeout=timeout, keep="attempts")
    return sorted((round(row["end"], 6), row["writes"] > 0) for row in run.tables["attempts"])


def test_the_lock_timeout_of_postgresql_starts_again_with_each_holder() -> None:
    assert queue_for_one_row("postgresql", 1, 1.5) == [(end, True) for end in (1, 2, 3, 4, 5)]
    assert queue_for_one_row("textbook", 1, 1.5) == [(1, True), *[(1.5, False)] * 3, (2, True)]


def test_a_waiter_of_postgresql_that_moves_up_waits_for_a_second_timeout() -> None:
    assert {end for end, wrote in queue_for_one_row("postgresql", 9, 1) if not wrote} == {1, 2}


def test_the_waiters_of_postgresql_race_once_the_row_is_updated() -> None:
    def order(system: str, seed: int) -> list[int]:
        rows = dl.run(MODEL, **ONE_ROW, system=system, seed=seed, keep="attempts").tables["attempts"]
        return rows["process"][rows["end"].argsort()].tolist()

    assert {tuple(order("textbook", seed)) for seed in range(20)} == {(1, 2, 3, 4, 5)}
    assert {tuple(order("postgresql", seed)[:3]) for seed in range(20)} == {(1, 2, k) for k in (3, 4, 5)}


@pytest.mark.parametrize(
    "rule", [{}, {"deadlock_timeout": "2ms"}, {"deadlock": "wait_die"}, {"deadlock": "wound_wait"}]
)
def test_no_race_leaves_a_deadlock_to_the_timeout(rule: dict[str, str]) -> None:
    busy = ONE_ROW | {"transaction_count": 400, "concurrency": 12, "keys": 6, "ops": 2}
    busy |= {"lock_timeout": 1} | ({} if rule else {"deadlock_timeout": 0})
    runs = dl.sweep(MODEL, **busy, **rule, system="postgresql", reps=10, seed=1)
    assert runs.mean("lock_timeouts") == runs.mean("violations") == 0 < runs.mean("aborts")


def test_mysql_looks_for_lock_timeouts_once_a_second() -> None:
    for system, end in ("mysql", 2), ("mariadb", 1.5):
        assert queue_for_one_row(system, 9, 1.5) == [*[(end, False)] * 4, (9, True)]


def test_predicate_locks_cover_what_the_plan_reads() -> None:
    def aborts(script: str, **settings: Any) -> int:
        return play("postgresql_serializable", script, **settings).validation_aborts

    apart = "r1[a] r2[b] w1[a] w2[b] c1 c2"
    assert (aborts(apart), aborts(apart, enable_indexscan="off", enable_bitmapscan="off")) == (0, 1)
    assert aborts(apart, width=2000, **INDEX) == 1  # no space for the new versions: both write the index
    three = "r1[a] r1[b] r1[c] r2[d] r2[e] r2[f] w1[a] w2[d] c1 c2"
    assert (aborts(three), aborts(three, max_pred_locks_per_page=3)) == (1, 0)
    assert aborts(three, max_pred_locks_per_page=3, max_pred_locks_per_relation=2) == 1
    assert aborts("r1[a..b] r2[x..y] w1[a] w2[x] c1 c2") == 1  # inserts into the one page of the index


def test_a_page_runs_out_of_line_pointers_although_it_has_space() -> None:
    """Each first update of a row keeps one more of the 291, and later ones must write the index."""

    def aborts(keys: int) -> float:
        run = {"keys": keys, "zipf": 0, "concurrency": 8, "ops": 2, "modify_fraction": 1, "max_attempts": 1}
        tuple_locks = INDEX | {"max_pred_locks_per_page": 9}
        preset = dl.preset("postgresql_serializable", settings=tuple_locks, transaction_count=2000, **run)
        return dl.run(preset).validation_aborts

    assert aborts(170) > 5 * aborts(120) > 0


def test_a_doomed_pivot_aborts_at_its_next_statement() -> None:
    script = "r1[x] r2[y] w1[y] w2[x] c1 r2[z] r3[z] c3 c2"
    for system, end in ("postgresql", 0.006), ("textbook", 0.009):
        run = dl.run(
            MODEL, isolation="ssi", system=system, script=script, interleave="written", keep="attempts"
        )
        assert (run.validation_aborts, run.tables["attempts"]["end"][1]) == (1, pytest.approx(end))


def test_the_preset_derives_what_postgresql_does() -> None:
    def derived(name: str, **settings: Any) -> Any:
        return dl.preset("postgresql_serializable", settings=settings)[name]

    assert derived("seq_scan_rows") == 2 * 226  # a third page costs more than two random reads
    assert derived("seq_scan_rows", **INDEX) == 0
    assert derived("seq_scan_rows", **INDEX, enable_indexscan="off", enable_bitmapscan="off") == 452
    assert [derived("max_table_locks", max_pred_locks_per_relation=n) for n in (-2, -64, -99, 7)] == [
        31,
        0,
        0,
        7,
    ]
    assert (derived("lock_timeout"), derived("lock_timeout", lock_timeout=250)) == (None, 0.25)
    with pytest.raises(ValueError, match="deadlock_timeout.*at least 1 ms"):
        derived("deadlock_timeout", deadlock_timeout=0)


SERIALIZABLE = {
    "table": dl.preset("postgresql_serializable"),
    "index": dl.preset("postgresql_serializable", seq_scan_rows=0, index_page_rows=2, row_bytes=2000),
    "promoted": dl.preset("postgresql_serializable", seq_scan_rows=0, max_page_locks=1, max_table_locks=2),
    "mysql": dl.preset("mysql_serializable"),
    "mariadb": dl.preset("mariadb_serializable"),
}


@pytest.mark.parametrize("name", SERIALIZABLE)
def test_a_serializable_product_has_a_serial_order(name: str) -> None:
    small = {"transaction_count": 5, "concurrency": 4, "keys": 6, "ops": 3, "scan_keys": 3, "keep": "history"}
    runs = [dl.run(SERIALIZABLE[name], **small, scan_fraction=0.5, seed=seed) for seed in range(20)]
    assert all(map(has_serial_order, runs))
    assert sum(run.aborts for run in runs) > 0
    rng = random.Random(4)
    for _ in range(10):
        script = random_script(rng, ranges=True) + rng.choice(["", " c1", " a1"])
        assert dl.run(SERIALIZABLE[name], script=script).anomalous == 0, script


@pytest.mark.parametrize("system", INNODB)
@pytest.mark.may_warn("left_out")
def test_innodb_leaves_no_deadlock_to_the_timeout(system: str) -> None:
    busy = {
        "transaction_count": 400,
        "concurrency": 16,
        "keys": 200,
        "scan_fraction": 0.5,
        "for_update": True,
    }
    for level in "read_committed", "serializable":
        runs = dl.sweep(dl.preset(f"{system}_{level}"), **busy, check_history=False, reps=4, seed=1)
        assert runs.mean("lock_timeouts") == 0 < runs.mean("deadlocks")


def test_a_product_without_that_level_is_refused() -> None:
    with pytest.raises(ValueError, match="system has no effect"):
        dl.run(dl.preset("mysql_serializable", deadlock="wound_wait"), transaction_count=10)


def test_the_matrix_says_which_version_a_row_stands_for() -> None:
    changed = dl.preset("mysql_serializable", isolation="read_committed")
    matrix = dl.anomaly_matrix(["mariadb_repeatable_read", "oracle_serializable", "ssi"])
    (version,) = dl.measurements("mariadb").versions
    assert matrix.versions == {"mariadb_repeatable_read": version, "oracle_serializable": "not measured"}
    assert version in repr(matrix) and version in matrix._repr_html_()
    assert dl.anomaly_matrix({"mine": changed}).versions == {"mine": "not measured"}
    assert "version" not in repr(dl.anomaly_matrix(["ssi"]))


def test_postgresql_loses_an_update_at_its_default_level() -> None:
    lost_update = {"script": "r1[x] r2[x] w1[x] c1 w2[x] c2", "system": "postgresql"}
    assert dl.run(MODEL, **lost_update).params["isolation"] == "read_committed"
    # Of the 20 interleavings, only the two serial ones let a read see the other's commit.
    assert dl.run(MODEL, **lost_update).lost_update == 18
    assert dl.run(MODEL, **lost_update, isolation="snapshot").lost_update == 0


@pytest.mark.parametrize(
    ("settings", "level"),
    [
        ({"system": "postgresql", "page_rows": 2}, "snapshot"),
        ({"system": "postgresql", "row_bytes": 64}, "ssi"),
        ({"system": "postgresql", "backoff": "1ms"}, "read_committed"),
        ({"system": "postgresql", "keys": [10, 20]}, "read_committed"),
    ],
)
def test_a_product_leaves_the_level_that_a_call_needs(settings: dict[str, Any], level: str) -> None:
    assert dl.sweep(MODEL, **settings, transaction_count=20, reps=1).params["isolation"] == level


def test_each_product_of_a_sweep_has_its_own_level() -> None:
    script = "r1[x] r2[x] w1[x] c1 w2[x] c2"
    sweep = dl.sweep(MODEL, script=script, system=["textbook", "postgresql"], reps=1)
    assert sweep.mean("lost_update").tolist() == [0, 18]
    assert "isolation" not in sweep.params
    assert "isolation=read_committed or snapshot" in str(sweep)


def test_a_crash_fails_the_transactions_of_its_own_time() -> None:
    """One client takes 4 ms for each transaction, so 100 ms without the shard cost 25 of them."""
    reader = {"concurrency": 1, "read_fraction": 1, "service": "1ms", "transaction_count": 100}
    run = dl.run(MODEL, **reader, faults="kind=crash, node=0, at=102ms, lasts=99ms")
    assert run.success_ratio == 0.75
