"""The conclusions of L14.03. The tests run them with the notebook's variables."""

from distlab.lesson.graders import barriers

MODEL = "batch.dag"
REPORT = dict(graph="name=sums, tasks=4; name=reports, after=sums, tasks=4, task_time=1s")
REPORT |= dict(task_time="uniform(1s, 6s)", workers=4, keep="stage_totals")


def claim_barrier():
    """A barrier starts the next stage only when all tasks before it are committed."""
    failing, seen = dict(error_probability=0.4, max_attempts=2, strict_barriers=True), set()
    for seed in range(30):
        sums, reports = dl.run(MODEL, **REPORT, **failing, seed=seed).tables["stage_totals"]
        complete = sums["committed"] == 4
        assert reports["start"] == sums["end"] if complete else reports["tasks"] == 0
        seen.add(complete)
    assert seen == {False, True}


def claim_idle():
    """A hundred workers are idle # % of the time, and a thousand even more.

    the idle share grows with the number of workers and with the spread of the times

    With many small tasks in a queue, workers wait less than with one large task each.
    """
    idle = whole.mean("idle_fraction")
    assert (idle[1:] > idle[:-1]).all() and abs(idle[4] - (1 - 1 / sum(1 / k for k in range(1, 101)))) < 0.02
    assert (alike.mean("idle_fraction") < 0.1).all()
    assert (pieces.mean("idle_fraction")[1:] < idle[1:] / 2).all()


def claim_shorter_waits():
    """The last tenth of these parts costs more than half of the wait."""
    assert settled.sel(wait_for=90).mean("makespan_mean") < settled.mean("makespan_mean")[-1] / 2


def claim_retries():
    """One missing part spoils the whole, so a wide stage needs retries.

    only three of the four sums are committed
    """
    wide = dl.sweep(MODEL, tasks=100, error_probability=0.02, max_attempts=[1, 3], jobs=200, reps=5, seed=1)
    once, thrice = wide.mean("failed_jobs")
    assert abs(once - (1 - 0.98**100)) < 0.04 and thrice < 0.01
    job = dl.run(MODEL, **REPORT, error_probability=0.15, max_attempts=1, seed=5)
    assert job.tables["stage_totals"]["committed"].tolist() == [3, 4]


def claim_cost_of_barriers():
    """Every barrier waits for its own straggler."""
    needed = barriers.grader("each", "barrier", "each", "barrier").goals[2].value
    for convert, render in [("barrier", "each"), ("each", "barrier")]:
        assert barriers.grader(convert, "barrier", render, "barrier").goals[2].value > 1.1 * needed


def check_time_until_the_barrier_opens():
    check("time until the barrier opens", "theory", whole, pieces, settled, column="makespan_mean")


def check_correlated_parts():
    parts = dict(fanout=100, service="exponential(60s)", correlation=0.9, jobs=1000, reps=10, seed=1)
    together = dl.sweep("queueing.fanout_latency", **parts)
    check("time until 100 correlated parts are done", "theory", together, column="latency_mean")


def numbers():
    says("A hundred workers are idle # % of the", 100 * whole.mean("idle_fraction")[4])
    says("more. The barrier opens after about # minutes, but", whole.mean("makespan_mean")[4] / 60)
    says("The stage then takes # minutes", pieces.mean("makespan_mean")[4] / 60)
    says("100 parts is done after # minutes on", settled.sel(wait_for=90).mean("makespan_mean") / 60)


def edit_1():
    each = [(f"after={stage}, input=barrier", f"after={stage}, input=each") for stage in ("parse", "convert")]
    saved = 100 - 100 * edited(*each).mine.mean("makespan_mean") / edited().mine.mean("makespan_mean")
    says("# % on 100 workers, and # % on five", saved[-1], saved[0])


def edit_2():
    usual, alike, spread = (
        edited(f"task_time={times!r}", then='mine.plot(y="idle_fraction")').mine.mean("idle_fraction")
        for times in ("exponential(60s)", "uniform(55s, 65s)", "lognormal(mean=60s, scv=8)")
    )
    assert usual[2] < 0.5 < usual[3] and abs(spread[1] - 0.5) < 0.05
    says("are idle for only # %", 100 * alike[-1])


def edit_3():
    parts = dl.sweep(
        "queueing.fanout_latency",
        fanout=100,
        service="exponential(60s)",
        correlation=[0, 0.5, 0.9, 1],
        jobs=500,
    )
    parts.plot(y="latency_mean")
    says("Shorter: #, #, # and # minutes", *parts.mean("latency_mean") / 60)


def edit_own_times():
    """To use your own times"""
    mine = edited(
        ("mine = ", "seconds = [10, 20, 90] * 1000\nmine = "), "task_time=dl.empirical(seconds)"
    ).mine
    assert abs(mine.mean("makespan_mean")[-1] - 3 * 90) < 1
