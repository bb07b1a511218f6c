"""The conclusions of L15.11. The tests run them with the notebook's variables."""

LOG = "messaging.partitioned_log"
HOURS = [12, 18, 23, 24, 25.5, 27, 30, 36, 48]
latest, earliest = (outages.sel(offset_reset=name) for name in ("latest", "earliest"))
small = dict(partitions=1, arrival_rate=1, interarrival="uniform(0.99, 1.01)", segment_bytes=4000)
BUSY = dict(
    partitions=2, consumers=0, arrival_rate=20, duration=100, cleanup="compact", keys=200, reps=6, seed=2
)
BUSY |= dict(segment_bytes=20_000, cleanup_interval=1, tombstone_share=0.2, replay_at=50, heal_time=200)


def hours(orders):
    return orders / 20


def claim_independent_readers():
    """Reading removes nothing from a log, so one reader takes nothing from another."""
    for seed in range(3):
        both = dict(partitions=1, arrival_rate=20, duration=10, seed=seed)
        together = dl.run(LOG, **both, consumers=1, replay_at=11)
        assert together.consumed == together.replayed == together.records_retained == together.records_sent


def claim_unread():
    """Retention deletes whole segments, whether or not they were read."""
    for seed in range(3):
        given = dict(**small, retention=7.5, cleanup_interval=1, duration=30.5, heal_time=0, seed=seed)
        read, unread = (dl.run(LOG, **given, consumers=n).records_expired for n in (1, 0))
        assert read == unread > 0 and read % 4 == 0


def claim_reset():
    """although the last 24 are still on disk

    skips its whole backlog by default

    That segment lasts for the retention, and up to one segment's time longer.
    """
    skipped, expired = (hours(sweep.mean("reset_skipped")) for sweep in (latest, earliest))
    for outage, all_of_it, part in zip(HOURS, skipped, expired, strict=True):
        if outage <= 24:
            assert all_of_it == part == 0
        elif outage >= 27:
            assert abs(all_of_it - part - 24.5) < 2 and abs(all_of_it / outage - 1) < 0.08


def claim_weekly_segments():
    """this quiet log would still be in its first segment, and nothing would be missed"""
    runs = dl.sweep(LOG, **weekend | dict(segment_time="168h", reps=4), consumer_restart="48h")
    assert runs.mean("records_expired") == runs.mean("reset_skipped") == 0 < runs.mean("consumed")


def claim_compaction():
    """Compaction keeps at least the last value of each key, so a replay can rebuild the current state.

    so expect a key more than once
    """
    runs = dl.sweep(LOG, **BUSY, replay_rate=10)
    assert (runs.array["replay_time"] > 0).all() and runs.mean("records_compacted") > 1000
    assert runs.mean("replay_missing") == runs.mean("replay_undeleted") == runs.mean("violations") == 0
    assert runs.mean("records_per_key") > 1
    assert compacted.replay_missing == compacted.replay_undeleted == 0


def claim_tombstones():
    """A reader that takes longer than tombstones last can miss a deletion."""
    runs = dl.sweep(LOG, **BUSY, replay_rate=10, tombstone_retention=2)
    assert runs.mean("replay_undeleted") > 0 == runs.mean("replay_missing")
    assert slow.replay_undeleted == 1


def claim_slower_readers():
    """The slower the reader, the longer the tombstones must stay."""
    missed = [replays.sel(replay_rate=rate).mean("replay_undeleted") for rate in (10, 15, 40)]
    slowest, middle, fastest = ((counts > 1).sum() for counts in missed)
    assert slowest > middle > fastest and not any(counts[-1] for counts in missed)


def check_skipped_orders():
    beyond = dl.sweep(LOG, **weekend, consumer_restart=["27h", "36h", "48h"])
    check("orders skipped by latest, against rate × outage", [540, 720, 960], beyond, column="reset_skipped")


def check_no_early_deletion():
    check("segments deleted too early", 0, latest, column="violations")


def numbers():
    says("30 hours, the consumer misses # hours of", hours(latest.mean("reset_skipped")[6]))
    says("disk. With earliest it misses # hours.", hours(earliest.mean("reset_skipped")[6]))


def edit_1():
    mine = edited('change_at=["1h", "10h"]').mine
    early, late = (list(mine.sel(change_at=at).mean("reset_skipped") == 0) for at in (3600, 36_000))
    assert early == [True] * 5 + [False] * 3 and late == [True] * 3 + [False] * 5


def edit_2():
    busy = 'retention_bytes=600_000, arrival_rate="60/h", consumer_restart=["9h", "10h", "11h", "13h"]'
    assert list(edited(busy).mine.mean("reset_skipped") == 0) == [True, True, True, False]
    late = edited(busy, 'change_at="11.9h"').mine.mean("reset_skipped")
    assert late[0] == 0 < late[2]


def edit_3():
    stopping = edited('offset_reset=["latest", "earliest", "none"]', warns=["event"]).mine.sel(
        offset_reset="none"
    )
    assert not stopping.mean("reset_skipped").any()
    says("and about # orders are never read", stopping.mean("unconsumed")[-1], to=100)


def edit_own_configuration():
    """To try your own configuration"""
    for name, line in {"server": "log.retention.hours=24", "consumer": "auto.offset.reset=latest"}.items():
        with open(f"{name}.properties", "w") as file:
            print(line, file=file)
    report = dl.whatif_kafka("server.properties", "consumer.properties", failures={"consumer_outage": "30h"})
    assert "log.retention.hours" in str(report), str(report)
