"""The conclusions of L08.10. The tests run them with the notebook's variables."""

import numpy as np

GRAPH = "services.graph"
site = {name: value for name, value in replay.items() if name not in ("faults", "crowd", "crowd_time")}
so_far = {name: counts for name, (_, counts) in failed.items()}


def stays_down(trigger, after=60, runs=3, **change):
    """The share of runs that answer almost nothing some seconds after the trigger, without a restart."""
    given = site | triggers[trigger] | dict(jobs=30 * (after + 25)) | change
    loads = [dl.run(GRAPH, **given, keep="load", seed=seed).table("load") for seed in range(runs)]
    return np.mean([load["goodput"][10 + after : 15 + after].mean() < 3 for load in loads])


def claim_replays():
    """Moving the migration wins the replay of the last incident, and does nothing for the next

    Forbidding the trigger leaves the system as open to the next trigger as before.

    A replay tests an action item.
    """
    assert min(so_far, key=lambda name: so_far[name][55]) == "migrations at night"
    later = {name: counts[-1] - counts[55] for name, counts in so_far.items()}
    assert abs(later["migrations at night"] / later["no change"] - 1) < 0.1
    assert (np.diff([counts[-1] for counts in so_far.values()]) < 0).all()
    rough = replay | dict(delay="exponential(30ms)", reps=40, seed=2)
    served = [float(dl.sweep(GRAPH, **rough | one).mean("success_ratio")) for one in proposals.values()]
    assert (np.diff(served) > 0).all()


def claim_load():
    """at half the traffic, even the retries fit into Database, and the seven workers win"""
    half = replay | dict(arrival_rate=15, jobs=1800, reps=20, seed=7)
    served = {name: dl.sweep(GRAPH, **half | one).mean("success_ratio") for name, one in proposals.items()}
    assert max(served, key=served.get) == "more workers"


def claim_factors():
    """An action item that removes a shared factor also helps against triggers that you have not seen.

    this outage needs both factors, so removing either one ends it.

    so the site usually goes down
    """
    for trigger in triggers:
        assert stays_down(trigger) == 1
        assert stays_down(trigger, queue=25) == stays_down(trigger, max_attempts=1) == 0
    for trigger in ("migration", "newsletter"):
        assert stays_down(trigger, after=10, runs=40, workers=7) > 0.5


def claim_skew():
    """first timeouts would seem to come before the migration"""
    first = next(one.time for one in run.show(window=(5, 47)).moments if one.name == "timeout")
    assert 10 < first < 10 + 3


def claim_measures():
    """The time of closed items hides a growing backlog, and a count of a few incidents can halve by chance."""
    assert year.mean("action_time")[0] > 2 * year.mean("action_time_closed")[0]
    assert 0.08 < quarters.mean("halved")[0] < 0.2 and quarters.mean("test_power")[1] < 0.3


def check_calls_after_the_migration():
    endless = site | dict(faults=dl.faults(migration), jobs=30_000)
    rows = dl.run(GRAPH, **endless, keep="service_load", seed=1).table("service_load")
    calls = rows["calls"][(rows["service"] == 1) & (rows["time"] > 30) & (rows["time"] < 900)].mean()
    check("calls a second that reach Database long after the migration, 3 × 30", 90, calls, tolerance=0.02)


def check_littles_law():
    check("runs that contradict Little's law", 0, year, column="violations")


def numbers():
    says("and # requests fail instead of #.", so_far["shorter queue"][-1], so_far["no change"][-1])
    says("The slowest team reports # days, but", year.mean("action_time_closed")[0] / DAY)
    says("closed only # of # items", year.mean("actions_closed")[0], year.mean("actions_filed")[0])
    says("rate of closing, and gives # days. So", year.mean("action_time")[0] / DAY)
    says("that change nothing, # % see", 100 * quarters.mean("halved")[0])
    says("really halve their rate, only # % can", 100 * quarters.mean("test_power")[1])


def failing(*changes):
    """Per cent of the requests, with a row for each trigger."""
    return 100 - 100 * np.array([one.mean("success_ratio") for one in edited(*changes).mine.values()])


def edit_1():
    says("at most # % fail", failing()[:, :3].max())
    short, forty, fifty = failing(("100ms", "130ms"), "queue=[25, 40, 50]").T
    says("a queue of 40 loses # to # %", forty.min(), forty.max())
    assert short.max() < 8 and fifty.min() > 80


def edit_2():
    pools = ("workers=5", "workers=[8, 9, 10]"), "queue=96"
    usual, busier = failing(*pools), failing(*pools, "arrival_rate=40")
    says("With eight workers, # to # % fail", usual[:, 0].min(), usual[:, 0].max())
    assert 40 < busier[:, 0].mean() < 60 and max(usual[:, 1:].max(), busier[:, 1:].max()) < 12


def edit_3():
    worst = failing(
        ("queue=[10, 25, 40, 50, 60, 96]", "queue=96"), ('timeout="1s"', "timeout=[1, 1.5, 2, 3]")
    ).max(axis=0)
    assert list(worst < 15) == [False, False, True, True]
