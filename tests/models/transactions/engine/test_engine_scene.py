"""The scene of the database against its table of attempts, the rules of locks and the checker."""

import itertools

import pytest

from staging import Staged, example, variations

NAME = "transactions.engine"


def test_attempts_end_as_in_their_table_and_no_conflicting_locks_are_held():
    ends = pairs = 0
    for staged in variations(NAME, 8, fixed={"transaction_count": 12, "concurrency": 4}):
        found = sorted((e.reason, e.time) for e in staged.events if e.kind in ("commits", "aborts"))
        wanted = sorted((r.outcome, r.end) for r in staged.table("attempts"))
        assert sum(found, ()) == pytest.approx(sum(wanted, ())), staged
        ends += len(found)
        held = [r for r in staged.items if r.place == "locks" and r.granted and r.covers & 1]
        for a, b in itertools.combinations(held, 2):
            if a.owner == b.owner and a.t != b.t and max(a.time, b.time) < min(a.end, b.end):
                assert not (a.exclusive or b.exclusive), staged
                pairs += 1
    assert ends > 80 and pairs > 5


@pytest.mark.parametrize("isolation", ["read_committed", "snapshot", "two_phase_locking"])
def test_lost_updates_and_deadlocks_are_told_as_the_run_counts_them(isolation):
    script = {"script": "r1[x] r2[x] w1[x] w2[x] c1 c2", "interleave": "written"}
    staged = Staged(NAME, 1, script | {"isolation": isolation})
    run, aborts = staged.run(), [e.reason for e in staged.events if e.kind == "aborts"]
    assert len(staged.moments("lost")) == run.lost_update == (isolation == "read_committed")
    assert aborts.count("deadlock") == run.deadlocks == (isolation == "two_phase_locking")


def test_a_script_shows_the_order_of_its_tables_and_counts_it_once():
    staged = Staged(NAME, 1, {"script": "r1[x] w1[x] r2[x] w2[x]", "isolation": "read_committed"})
    run = staged.run(keep=["attempts"])
    ends = [e.time for e in staged.events if e.kind == "commits"]
    assert ends == pytest.approx(sorted(run.tables["attempts"]["end"])) and staged.moments("lost")
    assert all(value is None or value == run.metrics[column] for column, value in staged.take.result.items())


def test_a_cycle_of_waits_is_followed_by_the_abort_of_a_deadlock():
    cycles = 0
    for seed in range(1, 9):
        staged = Staged(NAME, seed, example(NAME))
        found = sum(e.kind == "waits" and e.cycle for e in staged.events)
        assert found == staged.run().deadlocks, staged
        cycles += found
    assert cycles > 0


def test_a_transaction_waits_only_for_one_that_still_has_a_lock():
    staged = Staged(NAME, 1, example(NAME) | {"transaction_count": 8, "concurrency": 4, "for_update": True})
    locks = [row for row in staged.items if row.place == "locks"]
    waits = [row for row in staged.items if row.kind == "wait" and row.end > row.time + 1e-6]
    for wait in waits:
        assert any(row.t == wait.other and row.time <= wait.end - 1e-6 < row.end for row in locks)
    assert len(waits) > 3


@pytest.mark.parametrize("system", ["mysql", "mariadb"])
def test_an_insert_waits_for_a_gap_lock_and_the_recording_changes_nothing(system):
    script = {"script": "w3[d] c3 u1[a..c] w2[b] c1 c2", "interleave": "written", "system": system}
    captions = [moment.caption for moment in Staged(NAME, 1, script).scene.moments]
    assert any("T2 wants to insert row b, but T1 has locked the gap" in caption for caption in captions)
    busy = {"transaction_count": 20, "concurrency": 4, "keys": 8, "scan_fraction": 0.5, "scan_keys": 4}
    staged = Staged(NAME, 1, busy | {"system": system, "isolation": "two_phase_locking"})
    aborts = [e.reason for e in staged.events if e.kind == "aborts"]
    assert aborts.count("deadlock") == staged.run().deadlocks > 0


def test_the_caption_of_a_range_read_names_the_range():
    staged = Staged(NAME, 1, {"script": "r1[a..c] w2[b] c2 c1", "interleave": "written"})
    assert staged.scene.moments[0].caption == "T1 reads the rows from a to c."


@pytest.mark.parametrize(("isolation", "second"), [("snapshot", "b: initial"), ("read_committed", "b: T1")])
def test_a_script_shows_which_version_each_read_returned(isolation, second):
    script = {"script": "w1[a] r2[a] w1[b] c1 r2[b] c2", "interleave": "written"}
    staged = Staged(NAME, 1, script | {"isolation": isolation})
    seen = [item["text"] for item in staged.drawn(staged.end)["items"] if item["place"] == "seen"]
    assert seen == ["a: initial", second]


def test_clients_and_rows_have_everyday_names_unless_a_script_names_them():
    (waits, *_) = Staged(NAME, 9, example(NAME)).moments("waits")
    assert waits.caption.startswith("Ann needs a lock on jam, but Ben holds one")
    script = {"script": "r3[x] w5[x] c3 c5", "interleave": "written", "isolation": "two_phase_locking"}
    staged = Staged(NAME, 1, script)
    assert staged.moments("waits")[0].caption.startswith("T5 needs a lock on row x, but T3 holds one")
    assert ">read row x<" in staged.scene.still(staged.end).svg
