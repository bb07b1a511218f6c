"""The scene of a log pipeline against the run's counters and its timeline."""

import pytest

from staging import Staged, example, variations

NAME = "observability.log_pipeline"
FIXED = {"traffic": 2, "hosts": 1, "duration": 30, "line_size": 100, "bug": "none"}


def lines_in(staged, place, owner, time):
    return sum(item.count for item in staged.held(place, owner, time).values())


@pytest.mark.parametrize("source", ["file", "socket"])
def test_every_line_is_in_one_place_or_lost(source):
    lost = 0
    for staged in variations(NAME, 5, fixed=FIXED | {"log_source": source}):
        run = staged.run(keep=["timeline"])
        for time in range(1, 31):
            kept = sum(sample.value for sample in staged.samples if sample.time <= time)
            places = [lines_in(staged, *at, time) for at in (("file", 2), ("buffer", 0), ("stored", 1))]
            assert sum(places) + staged.state(-1, "missing", time) == kept, staged
            row = run.tables["timeline"][time - 1]
            assert places[:2] == [row["unread"], row["buffered"]], staged
        stored = lines_in(staged, "stored", 1, staged.end)
        assert stored == staged.state(-1, "received", staged.end) == run.lines_sent, staged
        reasons = {event.reason for event in staged.events if event.kind == "loses"}
        assert ("rotated" in reasons) == (run.lines_rotated > 0), staged
        assert ("abandoned" in reasons) == (run.lines_abandoned > 0), staged
        assert bool(reasons & {"full", "crashed"}) == (run.lines_dropped > 0), staged
        lost += staged.state(-1, "missing", 30)
    assert lost > 20


def test_a_socket_drops_lines_that_are_too_many_for_an_empty_buffer():
    changed = {"log_source": "socket", "agent_buffer": 300, "agent_bandwidth": 1e6}
    staged = Staged(NAME, 1, example(NAME) | changed)
    lost = staged.moments("lost")[0]
    assert staged.held("buffer", 0, lost.time) and "do not fit" in lost.caption


def test_lines_that_still_wait_are_not_told_as_stored():
    dead_store = {"faults": "kind=crash, node=store, at=5", "flush_retries": None}
    staged = Staged(NAME, 1, example(NAME) | {"agent_buffer": 1e5} | dead_store)
    pending = staged.run().lines_pending
    assert pending > 1 and f"{pending:.0f} lines still wait" in staged.scene.moments[-1].caption


@pytest.mark.parametrize("changes", [{}, {"traffic": 40}, {"log_source": "socket", "duration": 70.5}])
def test_the_histogram_ends_with_the_counts_of_the_run(changes):
    staged = Staged(NAME, 1, example(NAME) | changes)
    run, bars = staged.run(), staged.held("volume", -1, staged.end).values()
    assert sum(bar.good + bar.failed for bar in bars) == run.lines_sent
    assert sum(bar.waiting for bar in bars) == run.lines_pending
    assert sum(bar.gone for bar in bars) == run.lines_rotated + run.lines_dropped > 0
