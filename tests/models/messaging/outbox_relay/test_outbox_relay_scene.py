"""The scene of the pipeline against the run's table of changes and its comparison of the stores."""

from collections import Counter

import pytest

from staging import Staged, example, variations

NAME = "messaging.outbox_relay"


@pytest.mark.parametrize("pattern", ["database_first", "broker_first", "polling", "log_tailing"])
def test_tables_topics_and_rows_agree_with_the_fate_of_each_change(pattern):
    fixed = {"pattern": pattern, "faults": None, "step_crash": 0.05, "snapshot_mode": "never", "keys": 3}
    compared = 0
    for staged in (s for s in variations(NAME, 4, fixed=fixed | {"events": 12}) if s.whole):
        run = staged.run(keep=["changes"])
        copies = Counter(row.change for row in staged.items if row.place == "topic")
        for row in run.tables["changes"]:
            assert copies[row["change"]] == row["copies"], staged
            times = [
                item.time for item in staged.items if item.kind == "change" and item.key == row["change"]
            ]
            assert not times or min(times) == pytest.approx(row["committed_at"]), staged
            compared += bool(times)
        rows = [row for row in staged.items if row.place == "rows" and row.end > staged.end]
        source, sink = ({r.key: r.value for r in rows if (r.owner == 0) == side} for side in (True, False))
        assert sum(row.differs for row in rows) == run.divergent_keys, staged
        assert sum(source.get(key) != sink.get(key) for key in range(3)) == run.divergent_keys, staged
    assert compared > 15


@pytest.mark.parametrize(("crash", "committed"), [(0.3, 0), (0.6, 1)])
def test_a_row_and_its_event_are_committed_or_rolled_back_together(crash, committed):
    given = example(NAME) | {"events": 1, "event_rate": 0.2, "faults": None}
    (update,) = [row for row in Staged(NAME, 657, given).items if row.kind == "uncommitted"]
    fault = f"kind=crash, node=writer, at={update.time - 0.25 + crash}, lasts=0.1"
    staged = Staged(NAME, 657, given | {"faults": fault})
    drafts = [(row.time, row.end) for row in staged.items if row.kind in ("uncommitted", "draft")]
    assert drafts == [(update.time, update.end)] * 2
    assert staged.run().committed == committed
    assert len(staged.held("changes", 0, update.end + 0.01)) == committed
    assert len(staged.held("rows", 0, update.end + 0.01)) == committed


def test_the_log_of_the_database_has_the_order_of_the_commits():
    given = {"pattern": "log_tailing", "transaction_time": "exponential(1s)", "keys": None, "faults": None}
    staged = Staged(NAME, 8, example(NAME) | given)
    rows = staged.run(keep=["changes"]).tables["changes"]
    commits = rows["change"][rows["committed_at"].argsort()].tolist()
    assert [row.change for row in staged.items if row.place == "log"] == commits != sorted(commits)


def test_the_events_that_the_relay_has_not_noted_are_stored_again():
    staged = Staged(NAME, 8, example(NAME))
    (stops,) = staged.moments("harm")
    unmarked = [key for key, row in staged.held("changes", 0, stops.time).items() if row.copies > row.passed]
    rows = staged.run(keep=["changes"]).tables["changes"]
    assert sorted(unmarked) == rows["change"][rows["copies"] == 2].tolist()
    assert f"forwarded {len(unmarked)} events" in stops.caption


def test_the_dual_write_of_the_example_loses_the_event_that_its_caption_names():
    dual = {"pattern": "database_first", "faults": "kind=crash, node=writer, at=3.45s, lasts=0.3s"}
    staged = Staged(NAME, 8, example(NAME) | dual)
    rows = staged.run(keep=["changes"]).tables["changes"]
    (lost,) = rows[(rows["copies"] == 0) & (rows["committed_at"] > 0)]
    words = f"“{('tea', 'jam', 'mug')[lost['key']]} ${10 + lost['change']}”"
    assert [words in moment.caption for moment in staged.moments("gives up")] == [True]


def test_a_row_of_a_snapshot_is_not_drawn_as_a_duplicate():
    given = {"pattern": "log_tailing", "snapshot_mode": "incremental", "snapshot_rows": 6, "chunk_rows": 2}
    staged = Staged(NAME, 8, example(NAME) | given | {"snapshot_rate": 3})
    assert any(row.kind == "snapshot" and row.change > 0 for row in staged.items)
    assert sum(row.kind == "duplicate" for row in staged.items) == staged.run().duplicates


def test_a_heading_says_when_rows_are_left_out():
    for keys in (3, 100):
        staged = Staged(NAME, 8, example(NAME) | {"keys": keys})
        shown = {row.key for row in staged.items if row.place == "rows"}
        changed = {row.row for row in staged.items if row.place == "changes"}
        assert ("some of the rows" in staged.scene.still(5).svg) == bool(changed - shown) == (keys == 100)


@pytest.mark.parametrize("load", [0.5, 2])
def test_only_the_backlog_of_an_overloaded_sink_is_said_to_grow(load):
    params = {"event_rate": 20, "events": 400, "sink_time": load / 20, "crash_rate": 0}
    assert bool(Staged(NAME, 1, params, (0, 18)).moments("grows")) == (load > 1)
