"""The conclusions of L15.09. The tests run them with the notebook's variables."""

import math

STREAM = "messaging.stream_processor"
slow, prompt = (graces.sel(delay=delay) for delay in ("exponential(1min)", "exponential(2s)"))


def claim_window():
    """With a window as long as the mean gap, the dashboard reports

    no grace period brings them back
    """
    runs = dl.sweep(STREAM, **site, join_window=300, lateness=[30, 3000], duration=36_000, reps=2, seed=2)
    short, long = runs.mean("conversion_seen")
    assert short == long and abs(short - (1 - math.exp(-1)) / 2) < 0.005


def claim_expiry():
    """loses a pair only if the first record has expired when the second arrives"""
    for seed in range(3):
        late = dict(delay="exponential(2min)", join_window=300, lateness=60, duration=1500)
        tables = dl.run(STREAM, **site, **late, keep=["events", "output"], seed=seed).tables
        newest, first, within, paired = [-math.inf] * 2, {}, set(), set()
        for key, side, time in tables["events"][["key", "step", "event_time"]].tolist():
            if key in first and abs(time - first[key]) <= 300:
                within.add(key)
                if newest[1 - side] - first[key] < 360:
                    paired.add(key)
            first[key], newest[side] = time, max(newest[side], time)
        assert set(tables["output"]["key"].tolist()) == paired < within


def claim_delays():
    """the grace period from how far records arrive out of order

    If all records were delayed equally, even by an hour, they would stay in order and no pair would be lost.
    """
    equal = dl.sweep(STREAM, **site, join_window=300, delay="1h", duration=5000, reps=3, seed=2)
    assert equal.array["results"].all() and not equal.array["wrong_fraction"].any()
    assert prompt.mean("wrong_fraction")[0] < 0.01 and slow.mean("wrong_fraction")[0] > 0.1
    assert slow.mean("wrong_fraction")[-1] < 0.005


def claim_partitions():
    """Otherwise a search and its booking meet only by chance."""
    scattered = dict(partitions=4, repartition=False, join_window="30min")
    apart = dl.sweep(STREAM, **site, **scattered, duration=3600, reps=4, seed=1)
    assert abs(apart.mean("join_completeness") - 0.25) < 0.02


def claim_state():
    """The state holds both streams for the whole retention, matched or not."""
    runs = dl.sweep(STREAM, **site, join_window=600, lateness=300, duration=5000, reps=10, seed=2)
    assert abs(runs.mean("state_entries") / (3 * 900) - 1) < 0.03


def claim_funnel():
    """misses a larger share at each step

    The last step looks like the worst
    """
    for seed in range(3):
        rows = dl.run(STREAM, **dict(funnel.params), keep="funnel", seed=seed).tables["funnel"]
        seen, going_on = rows["seen"] / rows["actual"], rows["seen"][1:] / rows["seen"][:-1]
        assert (seen[1:] < seen[:-1]).all() and going_on.argmin() == 2


def check_bookings_found():
    check("bookings found, by formula", "theory", joined, column="join_completeness")


def check_real_kafka_streams():
    log = dict(event_rate=4, duration=100, join_window=4, step_gap="exponential(2s)", delay="exponential(3s)")
    ours = [dl.run(STREAM, **site | log, lateness=grace, seed=1).results for grace in (0, 3)]
    check(
        "pairs from one log, against the real Kafka Streams 4.1, without and with grace",
        [120, 152],
        ours,
        tolerance=0,
    )


def check_crashes():
    crashing = dl.sweep(
        STREAM, **site, duration=900, crash_rate=1 / 100, sink="transactional", reps=4, seed=1
    )
    check(
        "pairs lost or repeated by crashes, if the sink commits with each checkpoint",
        0,
        crashing,
        column="mismatches",
    )


def numbers():
    says("mean gap, the dashboard reports # % instead", 100 * joined.mean("conversion_seen")[2])
    says("window of 23 minutes finds # % of", 100 * joined.mean("join_completeness")[5])
    says("this small site holds # records", joined.mean("state_entries")[-1])
    says("only # % seem to go on", going_on["dashboard"][1][-1])
    says("the dashboard sees only # % of", 100 * steps["seen"][-1] / steps["actual"][-1])
    says("of 2 s loses only # % of", 100 * prompt.mean("wrong_fraction")[0])
    says("a minute, the join loses # %.", 100 * slow.mean("wrong_fraction")[0])


def edit_1():
    usual, skewed = (
        100 * edited(*change).mine.mean("join_completeness")
        for change in ([], ['step_gap="lognormal(mean=5min, scv=10)"'])
    )
    says("More: # % instead of # %", skewed[0], usual[0])
    assert skewed[-2] < 98.5 < skewed[-1]


def edit_2():
    found = 100 * edited("state_limit=2000").mine.mean("join_completeness")
    assert found[1] + 5 < found[2] > found.max() - 2
    says("never finds more than # %", found.max())


def edit_3():
    mine = edited("partitions=[2, 4, 8], repartition=False").mine
    for partitions in 2, 4, 8:
        assert abs(partitions * mine.sel(partitions=partitions).mean("join_completeness").max() - 1) < 0.07
