"""The scene of a log pipeline against the run's counters and its timeline."""

import pytest

from staging import variations

FIXED = {"traffic": 2, "hosts": 1, "duration": 30, "line_size": 100, "bug": "none"}


def lines_in(staged, place, owner, time):
    return sum(item.count for item in staged.held(place, owner, time).values())


@pytest.mark.parametrize("source", ["file", "socket"])
def test_every_line_is_in_one_place_or_lost(source):
    lost = 0
    for staged in variations("observability.log_pipeline", 5, fixed=FIXED | {"log_source": source}):
        run = staged.run(keep=["timeline"])
        for time in range(1, 31):
            kept = sum(sample.value for sample in staged.samples if sample.time <= time)
            places = [lines_in(staged, *at, time) for at in (("file", 2), ("buffer", 0), ("stored", 1))]
            assert sum(places) + staged.state(-1, "missing", time) == kept, staged
            row = run.tables["timeline"][time - 1]
            assert places[:2] == [row["unread"], row["buffered"]], staged
        assert lines_in(staged, "stored", 1, 30) == staged.state(-1, "received", 30) == run.lines_sent, staged
        reasons = {event.reason for event in staged.events if event.kind == "loses"}
        assert ("rotated" in reasons) == (run.lines_rotated > 0), staged
        assert ("abandoned" in reasons) == (run.lines_abandoned > 0), staged
        assert bool(reasons & {"full", "crashed"}) == (run.lines_dropped > 0), staged
        lost += staged.state(-1, "missing", 30)
    assert lost > 20
