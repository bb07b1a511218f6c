"""The conclusions of L01.10. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders.bad_week import GRAPH, incident, shop, store

STORE = "replication.leader_follower_store"

# The first 30 s of each repetition, with three attempts and with one.
loads = np.array(
    [[backups.replay(k, rep, keep="load").table("load")[:30] for rep in range(backups.reps)] for k in (0, 1)]
)
answers, calls = loads["goodput"], loads["attempts"]


def last_answers(seed, **changes):
    """Answers a second near the end of a long run with the backup."""
    long = database | dict(max_attempts=3, jobs=9000) | changes
    return dl.run(GRAPH, **long, keep="load", seed=seed).table("load")["goodput"][-60:-10].mean()


def claim_storm():
    """With three attempts, the database does not recover

    A retry storm can outlast its trigger
    """
    assert answers[0, :, 12:].mean() < 0.1 and answers[1, :, 18:].mean() > 28
    assert all(last_answers(seed, delay="exponential(5ms)") < 0.1 for seed in range(3))


def claim_conditions():
    """With a light load, or a queue that is short enough to get through in time"""
    for seed in range(3):
        assert last_answers(seed, arrival_rate=12, jobs=2000) > 10
        assert last_answers(seed, queue=15, jobs=3000) > 27


def claim_cascade():
    """Requests fail that do not need the broken part"""
    for seed in range(5):
        shared, limited = (
            dl.run(GRAPH, **shop(**limit), keep="load", seed=seed).table("load")["goodput"][9:16].mean()
            for limit in ({}, dict(bulkhead="fixed", bulkhead_limit=4))
        )
        assert shared < 0.4 * 30 and limited > 0.7 * 30  # four in five need no reviews


def claim_missing_changes():
    """Saved changes are missing, and appear later

    Two servers take writes at once, and saved changes stay missing
    """
    assert lagging.read_your_writes > 0 == lagging.lost
    tuesday, friday = incident("tuesday"), incident("friday")
    assert tuesday.lost > 0 and tuesday.two_leaders > 0
    assert friday.read_your_writes > 0 == friday.lost == friday.two_leaders and friday.success_ratio == 1


def claim_loss_without_two_leaders():
    """Lost changes alone do not prove a split brain"""
    cut = store(0) | dict(write_rate=20, fencing="lease", applications=2, beside_servers=True)
    runs = dl.sweep(STORE, **cut, reps=5, seed=1)
    assert (runs.array["lost"] > 0).all() and not runs.array["two_leaders"].any()


def claim_remedies():
    """The same trigger can start different failure modes, so choose the remedy by the flaw"""
    assert incident("monday", "storm").success_ratio < incident("monday").success_ratio + 0.02
    assert incident("monday").recovery_time <= 2
    assert incident("tuesday", "lag").lost > 0 == incident("tuesday", "split").lost
    assert incident("friday", "split").read_your_writes > 0 == incident("friday", "lag").read_your_writes


def check_calls():
    error = 3 * np.sqrt(30 / 10 / backups.reps)  # of three times a Poisson count, over 10 s in each run
    check("calls a second in the storm, 30 * 3", 90, calls[0, :, 20:].mean(), se=error)


def numbers():
    says("the database gets # calls a second", calls[0, :, 20:].mean(), to=10)
    says("# of these changes are missing", incident("tuesday").lost)
    says("# % of the users who saved a change", 100 * incident("friday").read_your_writes)


def successes(rule, then=""):
    """The percentages at 10, 15, ... 45 requests a second."""
    return 100 * edited(("waiting < 60", rule), then=then).mine.sel(shed="my rule").mean("success_ratio")


def edit_1():
    busiest = [successes(f"waiting < {limit}")[-1] for limit in (40, 50, 1, 20)]
    says("# % succeed with it, and # % with 50", *busiest[:2])
    says("with 1, # % succeed, and with 20, # %", *busiest[2:])


def edit_2():
    first_attempts = successes("attempt == 1")
    limited = successes("waiting < 40", then='mine.show({"arrival_rate": 30, "shed": "my rule"})')
    assert list(first_attempts > limited - 1) == [True] * 3 + [False] * 5
    says("At 45, only # % succeed", first_attempts[-1])


def edit_3():
    for seconds, storms in (0.5, [False, False]), (1, [False, True]), (2, [True, True]):
        mine = edited(('lasts="5s"', f"lasts={seconds}"), "arrival_rate=[25, 40]").mine
        assert list(mine.sel(shed="admit all").mean("success_ratio") < 0.8) == storms
