"""The conclusions of L10.07. The tests run them with the notebook's variables."""

from distlab.lesson.graders import lag_remedy

LOG = "messaging.partitioned_log"
minutes = drain.mean("drain_time") / 60
kept, earliest, latest = (runs.mean("reset_skipped") / 1000 for runs in resets.values())


def claim_spare_capacity():
    """Twelve consumers need # minutes, and 24 need just as long.

    Only spare capacity works off a backlog, so a group that barely keeps up needs far longer

    Consumers beyond the number of partitions add no capacity.
    """
    assert max(minutes) < 1.01 * min(minutes)
    rough = behind | dict(interarrival="exponential(1)", service="exponential(1)", duration=12_000)
    twelve, more = dl.sweep(LOG, **rough, consumers=[12, 24], reps=3, seed=2).mean("drain_time") / 60
    assert min(twelve, more) > 75 and abs(more / twelve - 1) < 0.25


def claim_levers():
    """gains 14 000 records a second, and needs a seventh of the time

    More partitions do not take over the backlog, which stays in the old ones.
    """
    levers = (
        dict(service=0.5, consumers=12),
        dict(partitions_added=12, partitions_added_at=1010, consumers=24),
    )
    faster, wider = (dl.run(LOG, **behind | lever, seed=1).drain_time for lever in levers)
    assert abs(faster / (10_000 / (24 - 10)) - 1) < 0.02 and abs(wider / (10_000 / (12 - 5)) - 1) < 0.02


def claim_rebalance_loop():
    """A backlog can start a rebalance loop, unless a full batch fits into the poll interval.

    the commit is refused

    every effect repeats, and the offsets stand still
    """
    fits, outlasts = (loop.sel(poll_records=size) for size in (25, 100))
    assert fits.mean("commits_refused") == 0 and fits.mean("final_lag") < 50
    assert outlasts.mean("commits_refused") > 10 and outlasts.mean("rebalances") > 8
    assert outlasts.mean("reprocessed") > 1000 and outlasts.mean("final_lag") > 0.9 * 4 * 540


def claim_drills():
    """Find the cause and its place, and end the incident without losing a message."""
    for made in (incident, pipeline):
        assert made.reference.place_right and made.reference.mitigated and not made.reference.lost


def claim_formula():
    """every working consumer has equally many partitions"""
    six, eight = dl.sweep(LOG, **behind | dict(service=0.5), consumers=[6, 8], reps=1, seed=1).mean(
        "drain_time"
    )
    assert abs(six / (10_000 / (6 * 2 - 10)) - 1) < 0.02
    assert eight > 2 * 10_000 / (8 * 2 - 10)


def claim_resets():
    """The best-looking curve is the worst outcome.

    A lag that suddenly falls to zero may mean that records were skipped.

    as a skip would
    """
    series = {name: runs.replay(keep="group_series").table("group_series") for name, runs in resets.items()}
    after = {name: rows["consumer_lag"][rows["time"] > 1200].max() for name, rows in series.items()}
    assert after["reset to latest"] < 50 and after["reset to earliest"] > 8000
    assert kept == 0 and abs(earliest - 1) < 0.15 and abs(latest - 10) < 0.15
    skip = dl.run(LOG, **behind, consumers=12, group_plan="time=1020, change=skip", seed=1)
    assert abs(skip.reset_skipped / 1000 - latest) < 0.15


def claim_no_cure():
    """More consumers do not move a blocked partition, and can make a slow database worse."""
    blocked = [case for case in lag_remedy.CASES if case.blocked]
    assert blocked and all(min(p.committed for p in lag_remedy.observe(case, True)) == 0 for case in blocked)
    assert pipeline.truth.cause == "slow_store"
    failing = []
    for moves in ({}, {"moves": "action=add_consumers"}):
        drill = dict(playbook="order_pipeline", seed=14, policy="given", keep="telemetry")
        rows = dl.run("lab.incident_drill", **drill, **moves).tables["telemetry"]
        late = (rows["signal"] == b"errors") & (rows["place"] == b"store") & (rows["time"] > 200)
        failing.append(rows["value"][late].mean())
    assert failing[1] > 0.5 > failing[0]


def check_the_time_to_catch_up():
    check("minutes with 13 consumers", 10_000_000 / (12 * 1000 - 10_000) / 60, minutes[1], tolerance=0.02)


def check_one_reader_while_consumers_join():
    joining = dict(partitions=3, consumers=2, group_plan="time=10, change=consumers, value=4", duration=20)
    slow = dict(arrival_rate=3, service="700ms", poll_records=1, delay="20ms", heartbeat_interval=0.5)
    runs = dl.sweep(LOG, **joining, **slow, assignor="round_robin", commit="after", reps=5, seed=1)
    check("partitions with two readers", 0, runs, column="violations")


def numbers():
    says("Twelve consumers need # minutes, and", minutes[0])
    says("the group loses the # million records", earliest)
    says("it loses all # million, as", latest)


def minutes_to_drain(*changes):
    return edited(*changes).mine.mean("drain_time") / 60


def edit_1():
    flat = minutes_to_drain()[:-1]
    says("two partitions, and needs # minutes", flat.mean())
    six, eight = minutes_to_drain("partitions=24, consumers=[6, 8]")
    assert flat.max() < 1.02 * flat.min() and eight < six
    says("eight need #.", eight)


def edit_2():
    more = minutes_to_drain('service="1s", consumers=24, partitions_added=12, partitions_added_at="1010s"')
    says("No: # minutes against #, because", more, minutes_to_drain("consumers=24"))


def edit_3():
    even, *_, hot, hotter = minutes_to_drain('consumers=12, partitioner="key", zipf=[0, 0.4, 0.6, 0.8, 0.9]')
    says("# minutes for even keys, # at 0.8, and # at 0.9", even, hot, hotter)
