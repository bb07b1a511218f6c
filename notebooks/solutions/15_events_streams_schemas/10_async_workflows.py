"""The conclusions of L15.10. The tests run them with the notebook's variables."""

import math

JOBS = "transactions.saga"
FAILING = dl.preset("failing_sagas")
export = dict(steps=2, step_failure=0)
FEW = short | dict(sagas=1000, reps=5, seed=2)
memory, stored = (restarts.sel(persistence=name) for name in ("in memory", "stored"))


def claim_memory():
    """If the API stores its jobs, all of them finish

    long jobs are lost far more often than the uptime suggests

    Store the job before you reply, and its progress after each step. It then survives restarts of the API.
    """
    assert 12 < guess.measured < 19 and (stored.mean("success_ratio") == 1).all()
    given = dict(step_time="exponential(300s)", crash_rate=1 / 3600, timeout=None, arrival_rate=0.005)
    forgetful = dl.sweep(FAILING, **export, **given, persistence="none", sagas=5000, reps=3)
    assert forgetful.mean("unnoticed") > 500


def claim_durable():
    """A stored job with timers and idempotent steps survives crashes of the API and of its workers

    so the repeat has no second effect
    """
    assert survived.success_ratio == 1 and survived.torn == 0 < survived.repeats
    crashes = dl.faults(*(dl.fault("crash", node=node, rate=0.02, lasts=2) for node in range(3)))
    given = dict(**export, step_time="uniform(1s, 3s)", faults=crashes, retries=100, arrival_rate=1, reps=5)
    safe = dl.sweep(FAILING, **given, timeout=5, seed=2)
    assert safe.mean("success_ratio") == 1 and safe.mean("torn") == 0
    assert dl.sweep(FAILING, **given, timeout=5, idempotent=False, seed=2).mean("torn") > 0
    del given["retries"]
    assert dl.sweep(FAILING, **given, timeout=None, seed=2).mean("unnoticed") > 0


def claim_telling():
    """A callback is quick but can be lost. With a slow poll beside it, every caller is told"""
    polled, called, both = (dl.sweep(FAILING, **FEW, **way) for way in ways.values())
    assert called.mean("result_delay_mean") == 0 < called.mean("uninformed_fraction")
    assert both.mean("uninformed_fraction") == 0
    assert both.mean("polls_per_saga") < polled.mean("polls_per_saga") / 10


def claim_repeated_callbacks():
    """The service can also repeat a callback until it is acknowledged"""
    again = dl.sweep(FAILING, **FEW, notify="callback", callback_loss=0.05, callback_retries=5)
    assert again.mean("uninformed_fraction") == 0


def claim_herd():
    """Callers that have waited through an outage get their replies together"""
    jobs = dict(sagas=2000, arrival_rate=100, steps=1, step_time="10min", step_failure=0, timeout=None)
    polls = dict(notify="poll", poll_interval=20, drain_limit=130, persistence="full")
    runs = dl.sweep(FAILING, **jobs, **polls, crash_at=60, restart=30, timer_jitter=[0, 1], reps=3, seed=1)
    fixed, jittered = runs.mean("peak_rate")
    assert fixed == 2000 and jittered < 300


def check_lost_jobs():
    expected = [1 - math.exp(-minutes / 60) for minutes in (1, 5, 10, 20, 30)]
    check("share of lost jobs", expected, memory, column="stuck_fraction")


def check_stored_jobs_finish():
    timers = dl.sweep(FAILING, persistence="full", step_crash=0.01, sagas=100, reps=5, seed=1)
    check("stored jobs that are left unfinished", 0, stored, timers, column="unnoticed")


def numbers():
    says("In memory, # % of", guess.measured)


def edit_1():
    shared = edited("workers=8", then='mine.plot(y="success_ratio")').mine.mean("success_ratio")
    says("1 minute, # % of the jobs complete", 100 * shared[0])
    runs = edited('workers=[8, 10, 12], timeout="5min", reps=40').mine.array["success_ratio"]
    eight, ten, twelve = (runs < 1).mean(axis=1)
    assert 0.25 < eight < 0.55 and ten < 0.1 and twelve == 0


def edit_2():
    torn = edited("idempotent=False", then='mine.plot(y="torn")').mine.mean("torn")
    says("About # of 400 remain", torn[-1], to=5)


def edit_3():
    mine = edited('step_time="exponential(2min)"', then='mine.plot(y="false_alarms")').mine
    *_, ten, twenty = mine.mean("false_alarms")
    assert twenty < 1 < ten < 10
