"""Consumers of messaging.partitioned_log that do not catch their errors."""

import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
# Ten records arrive in one batch. Each takes a second, and the fourth cannot be read.
BAD = {
    "partitions": 1,
    "consumers": 1,
    "arrival_rate": 10,
    "interarrival": "uniform(0.999, 1.001)",
    "linger": 1,
    "service": 1,
    "group_plan": "time=3.5, change=poison",
    "uncaught_errors": True,
    "static_members": True,
    "consumer_restart": 6,
    "duration": 1.05,
    "heal_time": 100,
    "seed": 1,
}


def test_each_restart_repeats_the_batch_up_to_the_bad_record():
    r = dl.run(LOG, **BAD, commit="after")
    assert r.consumer_crashes == r.failed_attempts == 100 // (4 + 6)
    assert (r.consumed, r.reprocessed, r.final_lag, r.violations) == (3, 3 * (r.consumer_crashes - 1), 10, 0)


def test_an_early_commit_loses_the_rest_of_the_batch():
    r = dl.run(LOG, **BAD, commit="before")
    assert (r.consumer_crashes, r.consumed, r.records_skipped, r.reprocessed) == (1, 3, 7, 0)


def test_a_crash_loop_must_take_time():
    with pytest.raises(ValueError, match="must take time"):
        dl.run(LOG, **BAD | {"service": 0, "consumer_restart": 0})


@pytest.mark.parametrize(("time", "words"), [(50, "hits no record"), (500, "end")])
def test_a_poison_row_without_a_record_warns_once(time, words):
    plan = f"time=3.5, change=poison; time={time}, change=poison"
    caught_errors = BAD | {"group_plan": plan, "uncaught_errors": False, "max_deliveries": 5}
    with pytest.warns(dl.DistlabWarning, match=f"row 1.*{words}") as caught:
        assert dl.run(LOG, **caught_errors).dead_letters == 1
    assert " ".join(str(one.message) for one in caught).count("group_plan") == 1
