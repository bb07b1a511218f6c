"""A consumer group returns to a backlog."""

import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
OUTAGE = {"group_change": "outage", "change_at": 0, "consumer_restart": 17, "duration": 20, "heal_time": 60}
OUTAGE |= {"partitions": 2, "partitioner": "round_robin", "arrival_rate": 10, "interarrival": 1, "seed": 1}


@pytest.mark.parametrize(
    ("consumers", "poll_interval", "wait"), [(1, 300, 3), (2, 300, 6), (2, 4, 4), (2, 1, 3)]
)
def test_an_empty_group_waits_again_if_a_further_member_has_joined(consumers, poll_interval, wait):
    result = dl.run(
        LOG, **OUTAGE, consumers=consumers, poll_interval=poll_interval, initial_delay_repeats=True
    )
    assert result.longest_pause == pytest.approx(17 + wait, abs=0.01)


@pytest.mark.parametrize(("fetch_bytes", "fetched"), [(2**20, 100), (40_000, 40), (0, 10)])
def test_a_partition_waits_until_the_fetch_of_another_is_used_up(fetch_bytes, fetched):
    result = dl.run(LOG, **OUTAGE, consumers=1, service=0.05, poll_records=10, fetch_bytes=fetch_bytes)
    assert result.consumer_wait_max == pytest.approx(20 + 0.05 * fetched, abs=0.25)


def test_the_size_of_a_fetch_matters_only_after_a_full_poll():
    single = dl.run(LOG, poll_records=1)
    assert single.full_polls == single.consumed > 0
    small = dl.run(LOG, fetch_bytes=2000, seed=1)
    assert small.full_polls == 0
    assert small.consumer_wait_max == dl.run(LOG, seed=1).consumer_wait_max


@pytest.mark.parametrize(("repeats", "times"), [(True, [20]), (False, [])])
def test_the_scene_says_why_the_group_still_waits(repeats, times):
    result = dl.run(LOG, **OUTAGE, consumers=2, initial_delay_repeats=repeats)
    moments = result.show(window=(19, 21)).moments
    assert [round(moment.time) for moment in moments if "waits again" in moment.caption] == times
