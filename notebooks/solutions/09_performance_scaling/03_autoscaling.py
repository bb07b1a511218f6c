"""The conclusions of L09.03. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import own_autoscaler

SCALER = "services.autoscaler"
ADVERT = jump | dict(service="exponential(6ms)", peak_factor=2, startup_time=165)
nights = dl.sweep(SCALER, **ADVERT, method="events", duration=250, reps=4, seed=2)
tables = {name: run.table("fleet") for name, run in runs.items()}
late, paid = hour.mean("slo_miss_time") / 60, hour.mean("replicas_mean")


def claim_backlog():
    """after the new replicas are ready

    During the reaction time, only headroom serves extra traffic.

    A faster start shortens the overload. Enough headroom for the whole jump prevents it
    """
    assert np.allclose(nights.array["backlog_max"], 60_000, rtol=0.05) and 60 < night.drain_time < 85
    quick, usual = dl.sweep(SCALER, **jump, startup_time=[10, 165], reps=1).mean("slo_miss_time")
    assert 0 < quick < usual
    for factor, target in (2, 0.45), (2, 0.6), (3, 0.3), (5, 0.3):
        backlog = dl.run(SCALER, **jump, peak_factor=factor, target_utilisation=target).backlog_max
        assert (backlog == 0) == (target < 1 / factor)


def claim_minimum():
    """or it removes her replicas after one cooldown

    It adds replicas at once, and removes them only after a cooldown.
    """
    changes = dl.run(SCALER, **ADVERT, target_utilisation=0.45, keep="events").table("events")["time"]
    assert changes[0] <= 60 + 15 and changes[-1] >= 25 * 60 + 300
    early = dict(period="30min", burst_share=2 / 3, replicas=20, startup_time=165)
    removed, kept = dl.sweep(SCALER, **early, min_replicas=[2, 20], reps=1).mean("backlog_max")
    assert np.isclose(removed, 60_000) and kept == 0


def claim_signals():
    """Together, the two signals cover each other's gap.

    the fleet keeps growing and shrinking although the traffic is steady
    """
    steps = np.unique(tables["utilisation"]["replicas"])
    assert list(steps[:3]) == [10, 17, 29]
    alone = min(runs[name].slo_miss_time for name in ("utilisation", "queue"))
    assert runs["both"].slo_miss_time < alone / 2
    long = rush | dict(duration="250min")
    swing = {name: dl.run(SCALER, **long, **signal).swing for name, signal in signals.items()}
    assert swing == {"utilisation": 0, "queue": 98, "both": 0}


def claim_overshoot():
    """only the maximum of 100 stops them

    the first five minutes are the same as with both signals
    """
    assert all(run.replicas_max == 100 for run in runs.values()) and runs["both"].replicas_final == 50
    for signal in signals.values():
        assert dl.run(SCALER, **rush | dict(max_replicas=1000), **signal).replicas_max > 130
    assert (tables["queue"]["backlog"][:20] == tables["both"]["backlog"][:20]).all()


def claim_cooldown():
    """shorter than the gap between sudden peaks removes replicas that the next peak needs"""
    assert late[0] == 0 and late[1] > 10 and paid[1] < paid[0]
    around = dict(rate_curve=waves, startup_time=165, scale_down_window=[210, 270], duration="1h", reps=1)
    shorter, longer = dl.sweep(SCALER, **around, deadline="1s").mean("slo_miss_time")
    assert longer == 0 < shorter


def claim_dependency():
    """If a shared dependency is the limit, more replicas do not help, and can do harm.

    the queue grows faster than it did with two replicas
    """
    served = stuck.table("fleet")["throughput"]
    assert stuck.replicas_final == 8 and served[-1] < served[5] < 180


def claim_slow_changes():
    """No backlog builds up if traffic grows by much less than the headroom in one reaction time"""
    # The headroom is 667 requests a second, and this ramp adds half of that in 3 minutes.
    assert dl.run(SCALER, profile="ramp", peak_factor=3, period="18min", startup_time=165).backlog_max == 0
    assert dl.run(SCALER, profile="ramp", peak_factor=3, period="1h", duration="1h").backlog_max == 0


def claim_other_answers():
    """Utilisation and the queue together work too."""

    class Both:
        def __init__(self):
            self.recent = []

        def scale(self, ready, utilisation, waiting):
            self.recent = [*self.recent[-39:], max(2, ready * utilisation / 0.6, waiting / 1000)]
            return min(int(np.ceil(max(self.recent))), 100)

    assert own_autoscaler.grader(Both).ok


def check_backlog():
    formula = dl.run(SCALER, **ADVERT).theory["backlog_max"]
    check("largest backlog, by formula", formula, nights, column="backlog_max")


def numbers():
    says("After three minutes, # thousand requests", guess.measured)
    says("and replies take up to # seconds. The", night.latency_max)
    says("seconds. The queue lasts another # seconds after", night.drain_time)
    says("and requests are late for # minutes.", runs["utilisation"].slo_miss_time / 60)
    says("it from falling below the # replicas that", runs["both"].replicas_final)
    says("needs. Requests are late for # minutes.", runs["both"].slo_miss_time / 60)
    says("minutes, the fleet stays at # replicas, and", paid[0])
    says("With one minute it averages #, counting", paid[1])
    says("but requests are late for # minutes of", late[1])


def edit_own_target():
    """What does a higher target save"""
    solved = ("yours = ", 'exec(lesson.key["tasks"][task.name]["answer"])\nyours = ')
    yours = edited(solved, ('y="slo_miss_time"', 'y="replicas_mean"'), cell="yours = ").yours
    assert yours.mean("replicas_mean")[0] > yours.mean("replicas_mean")[-1]
    assert yours.mean("slo_miss_time")[0] < yours.mean("slo_miss_time")[-1]
    missed = edited(solved, 'swept={"startup_time": [15, 60, 240]}', cell="yours = ").yours.mean(
        "slo_miss_time"
    )
    assert (np.diff(missed) > 0).all()


def edit_1():
    patient = ("step=2):", "starting, step=2):\n    if starting:\n        return None")
    hasty, waiting = (edited(*change).slowest.sel(autoscaler="mine") for change in ([], [patient]))
    says("asks for # where # would do", hasty.mean("replicas_max"), waiting.mean("replicas_max"))
    says("and peaks at #", hasty.plot(x="time", y="replicas").axes.lines[0].get_ydata().max())
    says(
        "late for # minutes instead of #",
        waiting.mean("slo_miss_time") / 60,
        hasty.mean("slo_miss_time") / 60,
    )


def edit_2():
    hpa, stepping = edited('metric_delay="2min"').mine.mean("scalings")
    says("the fleet about # times", stepping.mean(), to=10)
    assert (hpa == 5).all()


def edit_3():
    assert not edited(("burst_share=0.9", 'profile="ramp"')).mine.mean("slo_miss_time").any()


def edit_night():
    """To watch this run, call `night.show()`"""
    assert "scene of services.autoscaler" in edited(cell="night = ", then="night.show()").output
