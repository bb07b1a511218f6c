"""The conclusions of L13.02. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import ambassador_route

POD = "services.container_pod"
timer, asks = stale.sel(lookup_time="timer only"), stale.sel(lookup_time="also asks after a refusal")


def claim_moves():
    """A shard can move without a change to the application.

    An old table does no harm until something moves
    """
    never = upgrades | dict(refresh_interval=None, move_interval=[600, 1e6], jobs=1000, reps=3, seed=2)
    moving, still = dl.sweep(POD, **never).mean("success_ratio")
    assert moving < 0.8 and still == 1
    assert timer.mean("success_ratio")[0] > 0.99


def claim_timer():
    """With a timer alone, failures grow almost in proportion to the interval

    each move fails the calls to that shard for about half an interval
    """
    rough = upgrades | dict(app_cpu="exponential(5ms)", refresh_interval=[15, 60], seed=2)
    short, long = 1 - dl.sweep(POD, **rough, jobs=120_000, reps=3).mean("success_ratio")
    assert 0.45 < short * 600 / 15 < 0.55 and 0.45 < long * 600 / 60 < 0.55


def claim_lookup():
    """and then repeats the call, loses none

    Asking the registry after a refusal saves these calls
    """
    assert (asks.mean("success_ratio") == 1).all()


def claim_split():
    """A split by a hash of the user keeps each user on one version"""
    by_call, by_user = split.mean("crossed_fraction")
    assert by_user == 0 and by_call > 0.15


def claim_another_right_rule():
    """Within each version, all shards must get about the same number of users"""

    def by_digits(user, percent, table):
        rest, lot = divmod(digest(user), 100)
        shards = table["old" if lot >= percent else "new"]
        return shards[rest % len(shards)]

    assert ambassador_route.grader(by_digits).ok


def check_calls_that_succeed():
    moves = np.array([5, 15, 30, 45, 60]) / 600
    check(
        "(1 − e⁻ˣ) / x, with x = interval / 600 s",
        (1 - np.exp(-moves)) / moves,
        timer,
        column="success_ratio",
    )


def check_calls_that_change_the_version():
    check(
        "2 × 0.1 × 0.9 of the calls after a user's first",
        [0.9 * 2 * 0.1 * 0.9, 0],
        split,
        column="crossed_fraction",
    )


def numbers():
    says("to the interval, and reach # %. An", 100 * (1 - timer.mean("success_ratio")[-1]))
    says("With a random choice, # % of all", 100 * split.mean("crossed_fraction")[0])


def edit_1():
    mine = edited("refresh_interval=[1, 2, 5, 30, 35]", then='mine.plot(y="latency_p999")').mine
    assert list(mine.mean("latency_p99") > 0.09) == [False, False, False, False, True]
    assert list(mine.mean("latency_p999") > 0.09) == [False, True, True, True, True]


def edit_2():
    assert edited("arrival_rate=20, refresh_interval=None").mine.mean("latency_p99") < 0.05


def edit_3():
    timer = (' lookup_time="100ms",', ""), "refresh_interval=30"
    mine = edited(*timer, "shards=[20, 200]", then='mine.plot(y="success_ratio")').mine
    says("No: # % and # % differ", *100 - 100 * mine.mean("success_ratio"))
    failed = 100 - 100 * edited(*timer, "move_interval=[60, 10]").mine.mean("success_ratio")
    says("# % fail where the formula says 25 %; with one every 10 s, # %", *failed)
