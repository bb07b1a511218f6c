"""The conclusions of L15.08. The tests run them with the notebook's variables."""

STREAM = "messaging.stream_processor"
CALLS = dict(event_rate=40, keys=5, delay="exponential(2s)", window_size=60, duration=3200, reps=3, seed=2)


def claim_behind():
    """of the calls are behind the watermark, but only

    A window drops an event only if the watermark has reached the window's end
    """
    runs = dl.sweep(STREAM, **CALLS | dict(window_size=[60, 10]), watermark_lag=5)
    long, short = runs.mean("dropped_fraction")
    behind = runs.mean("behind_fraction")[0]
    assert 24 < behind / long < 38 and 4 < behind / short < 6.5
    few = dict(event_rate=0.6, keys=1, delay="exponential(2.5s)", window_size=10, watermark_lag=2)
    for seed in range(5):
        log = dl.run(STREAM, **few, duration=500, keep="events", seed=seed).tables["events"]
        assert (log["refused"] == (log["event_time"] // 10 * 10 + 10 <= log["watermark"])).all()
        assert (log["behind"] & ~log["refused"]).any()


def claim_tail():
    """with the same mean, they can lose several times as many calls"""
    delays = ["exponential(2s)", "lognormal(mean=2s, scv=10)"]
    short, long = dl.sweep(STREAM, **CALLS | dict(delay=delays), watermark_lag=5).mean("dropped_fraction")
    assert long > 3 * short


def claim_bound():
    """A longer bound loses fewer events, and delays every result."""
    runs = dl.sweep(STREAM, **CALLS, watermark_lag=[2, 8])
    (more, fewer), (soon, late) = runs.mean("dropped_fraction"), runs.mean("latency_mean")
    assert fewer < more / 10 and abs(late - soon - 6) < 0.3


def claim_crash():
    """a replay after a crash neither skips an event nor counts it twice

    Results that were written after the checkpoint are written again
    """
    rough = CALLS | dict(duration=600, crash_rate=0.05, sink=["plain", "transactional"])
    runs = dl.sweep(STREAM, **rough)
    repeated, committed = runs.mean("duplicates")
    assert not runs.array["violations"].any() and runs.mean("mismatches")[1] == committed == 0 < repeated


def claim_idle():
    """One silent partition holds back all results."""
    for seed in range(3):
        times = dl.run(STREAM, **quiet, keep="output", seed=seed).tables["output"]["time"]
        assert times.min() > 240
    assert dl.sweep(STREAM, **quiet, idle_timeout=30, reps=3, seed=2).mean("latency_max") < 45


def check_dropped_share():
    check("share of the calls that is dropped", "theory", bounds, column="dropped_fraction")


def numbers():
    story = bounds.sel(watermark_lag=5)
    says("a bound of 5 s, # % of", 100 * story.mean("behind_fraction"))
    says("Monitoring shows that # %", 100 * story.mean("behind_fraction"))
    says("behind the watermark, but only # % are", 100 * story.mean("dropped_fraction"))


def edit_1():
    mine = edited(then='mine.plot(y="wrong_fraction")').mine.sel(watermark_lag=5)
    says(
        "# % of the calls are missing, but # % of the counts",
        100 * mine.mean("dropped_fraction"),
        100 * mine.mean("wrong_fraction"),
    )


def edit_2():
    assert list(edited().mine.mean("dropped_fraction") < 0.001) == [False] * 3 + [True] * 3
    assert 0.0015 < edited('delay="lognormal(mean=2s, scv=10)"').mine.mean("dropped_fraction")[-1] < 0.0025


def edit_3():
    behind = 'partitions=4, partition_delay="20s", watermark_rule=["slowest_partition", "newest_event"]'
    mine = edited(behind).mine.sel(watermark_lag=5)
    lost, wait = 100 * mine.mean("dropped_fraction"), mine.mean("latency_mean")
    says("partition loses # % and answers after # s", lost[0], wait[0])
    says("event answers after # s and loses # %", wait[1], lost[1])


def edit_4():
    with open("events.csv", "w") as file:
        file.write("delay_ms\n" + ("0\n" + "300\n" * 8 + "8000\n") * 300)
    mine = edited('delay=dl.empirical.from_csv("events.csv", "delay_ms", unit="ms")').mine
    assert list(mine.mean("dropped_fraction") < 0.001) == [False] * 3 + [True] * 3
