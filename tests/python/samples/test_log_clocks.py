"""A log's clock is the column that behaves like one. If two could be, the reader asks."""

import random

import pytest

import distlab as dl

ROWS = 200


def iso(seconds):
    return f"2026-03-01T10:{int(seconds) // 60:02d}:{seconds % 60:06.3f}Z"


DURATIONS = random.Random(1).sample(range(1, 1000), ROWS)
COLUMNS = {
    "clock": iso,
    "newest first": lambda k: iso(ROWS - 1 - k),
    "seconds": str,
    "end": lambda k: iso(k + DURATIONS[k] / 400),
    "duration": lambda k: str(DURATIONS[k] / 1000),
    "signup": lambda k: f"2020-01-{1 + k % 28:02d}T00:00:00Z",
    "slow clock": lambda k: f"2020-01-{1 + k // 8:02d}T00:00:00Z",
    "per user": lambda k: iso(k % 5 * 40 + DURATIONS[k] / 25),
    "joined": lambda k: iso(k % 50),
    "modified": lambda k: f"2020-01-{1 + (k + DURATIONS[k] // 40) // 10:02d}T{DURATIONS[k] % 24:02d}:00:00Z",
}
READERS = [
    lambda text: dl.arrivals(text)["arrival_times"].columns["time"],
    lambda text: dl.read_requests(text).columns["time"],
]


def log(kinds):
    rows = ([f"/p/{k % 7}", *(COLUMNS[kind](k) for kind in kinds.values())] for k in range(ROWS))
    return "".join(",".join(row) + "\n" for row in [["url", *kinds], *rows])


@pytest.mark.parametrize("read", READERS, ids=["arrivals", "requests"])
@pytest.mark.parametrize(
    "kinds",
    [
        {"created_at": "clock"},
        {"created_at": "clock", "time": "duration"},
        {"created_at": "newest first", "time": "duration"},
        {"signup_date": "signup", "requested_at": "clock"},
        {"signup_date": "signup", "time": "seconds"},
        {"timestamp": "signup", "date": "clock"},
        {"finished_at": "end", "timestamp": "clock"},
    ],
    ids=str,
)
def test_the_column_that_advances_is_the_clock(read, kinds):
    assert read(log(kinds)).max() == pytest.approx(ROWS - 1)


@pytest.mark.parametrize("read", READERS, ids=["arrivals", "requests"])
@pytest.mark.parametrize(
    "kinds",
    [
        {"signup_date": "slow clock", "requested_at": "clock"},
        {"created_at": "clock", "time": "seconds"},
        {"timestamp": "clock", "signup_date": "slow clock"},
        {"date": "signup", "requested_at": "clock"},
        {"user_since": "slow clock", "requested_at": "per user"},
        {"date": "modified", "seen_at": "joined"},
        {"date": "modified", "seen_at": "per user"},
    ],
    ids=str,
)
def test_two_possible_clocks_are_a_question(read, kinds):
    with pytest.raises(ValueError, match=f"any of these columns may be the time: {', '.join(kinds)}; name"):
        read(log(kinds))


@pytest.mark.parametrize("kind", ["signup", "modified"])
def test_dates_that_do_not_advance_leave_requests_in_their_order(kind):
    assert "time" not in dl.read_requests(log({"last_modified": kind})).columns
