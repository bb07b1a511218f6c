"""Retention, compaction and replay of messaging.partitioned_log."""

import pytest

import distlab as dl

LOG = "messaging.partitioned_log"
HOUR, DAY = 3600, 86400
BASE = {"partitions": 1, "consumers": 0, "arrival_rate": 1, "interarrival": "1s", "duration": 1000.5}
SMALL = {"segment_bytes": 10_000, "cleanup_interval": 1}  # ten records in a segment
COMPACT = dict(cleanup="compact", keys=100, **SMALL)


def run(**params):
    r = dl.run(LOG, seed=1, **BASE | params)
    assert r["violations"] == 0
    assert r["records_retained"] + r["records_expired"] + r["records_compacted"] == r["records_sent"]
    return r


def test_ten_megabytes_a_second_fill_18_terabytes():
    r = run(arrival_rate=0.01, record_size=1e9, duration=9 * DAY)
    assert 0 <= r["disk_peak"] - 10e6 * 7 * DAY * 3 <= 10e6 * (300 + 100) * 3


def test_a_quiet_topic_keeps_records_for_up_to_twice_the_retention():
    rows = run(arrival_rate=1 / HOUR, duration=40 * DAY, interval=HOUR, keep="storage").table("storage")
    ages = rows["oldest_age"][8 * 24 :]
    assert (ages.min(), ages.max()) == pytest.approx((7 * DAY, 14 * DAY), abs=HOUR + 300)


def test_the_active_segment_expires_too():
    assert run(retention=100, heal_time=500)["records_retained"] == 0


def test_the_size_limit_is_a_lower_bound_for_each_partition():
    assert 95 * 3 <= run(retention_bytes=95_000, partitions=3, **SMALL)["records_retained"] < 105 * 3


@pytest.mark.parametrize(
    ("away", "reset", "gap"), [(90, "latest", 0), (150, "latest", 150), (150, "earliest", 50)]
)
def test_a_consumer_that_falls_behind_retention(away, reset, gap):
    outage = {
        "consumers": 1,
        "commit": "after",
        "group_change": "outage",
        "change_at": 200.5,
        "consumer_restart": away,
    }
    r = run(retention=100, segment_bytes=1000, cleanup_interval=1, offset_reset=reset, **outage)
    assert r["reset_skipped"] == r["records_sent"] - r["consumed"]
    assert max(gap - 1, 0) <= r["reset_skipped"] <= (gap and gap + 3)  # an empty group waits up to 3 s


def test_compaction_keeps_the_active_segment_and_one_record_per_key_before_it():
    r = run(**COMPACT, dirty_ratio=0, zipf=1, keep="records")
    keys = r.table("records")["key"]
    closed = (len(keys) - 1) // 10 * 10
    assert r["records_retained"] == len(set(keys[:closed])) + len(keys) - closed


def test_a_compacted_topic_grows_to_twice_its_keys():
    assert 200 < run(**COMPACT, duration=5000)["disk_peak"] / 3000 <= 200 + 10 + 2


def test_a_replay_at_twice_the_rate_takes_as_long_as_it_is_behind():
    assert run(replay_at=300, replay_rate=2)["replay_time"] == pytest.approx(300, abs=2)


def test_a_replay_finds_all_keys_after_compaction_but_not_after_deletion():
    late = COMPACT | {"replay_at": 1002.2}
    assert run(**late)["replay_missing"] == 0
    r = run(**late | {"cleanup": "delete", "retention": 50}, keep="records")
    keys = r.table("records")["key"]
    assert r["replay_missing"] == len(set(keys) - set(keys[int(r["records_expired"]) :])) > 0


def test_a_replay_that_outlasts_the_tombstones_misses_deletes():
    slow = COMPACT | {
        "keys": 500,
        "tombstone_share": 0.3,
        "dirty_ratio": 0,
        "replay_at": 900,
        "replay_rate": 1.5,
        "heal_time": 900,
    }
    assert run(**slow, tombstone_retention=10)["replay_undeleted"] > 0
    r = run(**slow, tombstone_retention=600)
    assert r["replay_time"] < 600
    assert r["replay_undeleted"] == r["replay_missing"] == 0


@pytest.mark.parametrize("cleanup", ["compact", "compact_delete"])
@pytest.mark.exact_rows
def test_open_and_aborted_transactions_replace_no_value(cleanup):
    aborts = {"transaction_interval": 30, "transaction_aborts": 0.4, "producers": 2, "tombstone_share": 0.2}
    r = run(**COMPACT | {"cleanup": cleanup}, **aborts, retention=300, tombstone_retention=20)
    assert r["records_compacted"] > 0


def test_compaction_needs_keys_that_stay_in_their_partition():
    with pytest.raises(ValueError, match="partitioner = key"):
        run(**COMPACT, partitioner="random")


@pytest.mark.filterwarnings("error:.*before a consumer is back")
@pytest.mark.parametrize("change", ["outage", "crash"])
def test_a_run_that_ends_before_the_consumer_is_back_names_the_expired_records(change):
    away = SMALL | {"consumers": 1, "group_change": change, "change_at": 200.5, "heal_time": 2}
    with pytest.warns(dl.DistlabWarning, match="before a consumer is back") as caught:
        r = run(**away, retention=100, consumer_restart=2000)
    assert f"({r['records_expired'] - r['consumed']:.0f})" in str(caught[0].message)
    assert (r["reset_skipped"], r["unconsumed"]) == (0, 800)
    assert run(**away, retention=100, consumer_restart=500)["reset_skipped"] > 0
    assert run(**away, retention=100, consumer_restart=None)["unconsumed"] == 800
    assert run(**away, retention=DAY, consumer_restart=2000)["unconsumed"] == 800
    followed = run(**away | {"heal_time": None}, retention=100, consumer_restart=2000)
    assert (followed["reset_skipped"], followed["unconsumed"]) == (800, 0)
