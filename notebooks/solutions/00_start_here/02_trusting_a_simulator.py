"""The claims of L00.02. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders.intervals import interval_ms, mean_ms

exact = 1000 * float(warm.theory("latency_mean"))
cold_hits, warm_hits = hits.values()
rare_mean = 1000 * truth["true mean"]


def claim_walk():
    """In a wave, latencies rise far above the true mean.

    which is ordinary for this server
    """
    jobs = dl.run("queueing.station", **test | dict(jobs=175, seed=13), keep=["jobs"]).tables["jobs"]
    share = 1000 * (jobs["departure"] - jobs["arrival"]) / exact
    assert share[:21].max() < 0.6 and 0.8 < share[90] < 1.2 and share[130] > 1.5


def claim_story():
    """which is fast enough. The formula says # ms, which is too slow."""
    assert interval_ms(report)[1] < 180 and np.isclose(exact, 200)


def claim_coverage():
    """When short runs start from an empty queue, more runs make the interval miss more often

    More runs only narrow it around the wrong number.

    Even with a warm-up, reports of few runs miss too often
    """
    assert all(np.diff(cold_hits[1]) <= 0) and cold_hits[1][0] > 50 and cold_hits[1][-1] < 5
    assert warm_hits[1][0] + warm_hits[2][1][0] < 95 and warm_hits[1][-1] >= 85


def claim_warm_up():
    """Runs that start with an empty queue underestimate the latency of the steady state.

    A long enough warm-up makes that bias negligible.
    """
    assert interval_ms(cold)[1] < 0.85 * exact
    assert exact - mean_ms(cold) > 2 * np.ptp(interval_ms(cold))
    assert abs(mean_ms(warm) / exact - 1) < 0.03


def claim_load_and_length():
    """Longer runs help too, because the start is a smaller part of them."""
    calm = dl.sweep("queueing.station", **test | {"arrival_rate": 25}, reps=1000)
    longer = dl.sweep("queueing.station", **test | {"jobs": 4000}, reps=1000)
    assert all(one.mean("latency_mean") > 0.95 * one.theory("latency_mean") for one in (calm, longer))


def claim_bug():
    """A wrong result can look plausible

    counts service as waiting

    this bug does not change it
    """
    assert np.isclose(run.wait, 0.02) and np.isclose(run.latency_mean, 0.02)
    busy = dl.sweep("queueing.station", **test, bug="service_counted_as_wait", reps=20)
    assert np.allclose(busy.array["wait"], busy.array["latency_mean"])
    assert np.allclose(busy.array["latency_mean"], cold.array["latency_mean"][:20])


def claim_task():
    """One simulator has a bug."""
    missing = [name for name, one in reports.items() if not interval_ms(one)[0] < 50 < interval_ms(one)[1]]
    assert missing == [name for name, bug in BUGS.items() if bug != "none"] == ["C"]
    assert sorted(reports, key=lambda name: abs(mean_ms(reports[name]) - 50)) == list("BCDA")
    assert max(reports, key=lambda name: mean_ms(reports[name])) == "D"


def claim_doubling():
    """It is not enough to double a short warm-up and compare: chance easily hides the difference."""
    sweeps = [dl.sweep("queueing.station", **test | {"seed": n}, warmup_jobs=n, reps=2000) for n in (40, 80)]
    short, doubled = (one.array["latency_mean"].reshape(-1, 50) for one in sweeps)
    error = np.sqrt((short.var(axis=1, ddof=1) + doubled.var(axis=1, ddof=1)) / 50)
    assert np.mean(abs(short.mean(axis=1) - doubled.mean(axis=1)) > 2 * error) < 0.2
    assert 1000 * doubled.mean() < 0.93 * exact


def claim_slow_start():
    """The queue needs hundreds of jobs to get near its steady state."""
    share = 1000 * by_position.mean("latency_mean") / exact
    assert share[:4].max() < 0.8 and share[-2:].min() > 0.95


def claim_rare_event():
    """An interval cannot account for an event that no run has met.

    The larger tests do meet a pause.
    """
    assert all(samples[name].array["latency_max"].max() > 9 for name in ("40 runs", "160 runs"))
    assert samples["10 runs"].array["latency_max"].max() < 1
    assert interval_ms(samples["10 runs"])[1] < rare_mean / 2
    bottom, top = interval_ms(samples["160 runs"])
    assert bottom < rare_mean < top


def check_latency():
    check("mean latency after a warm-up", "theory", warm, column="latency_mean")


def numbers():
    says("The interval runs from # to # ms", *interval_ms(report))
    says("falls from # % with 10 runs to # % with 200", cold_hits[1][0], cold_hits[1][-1])
    says("their mean is # % too low", 100 - 100 * mean_ms(cold) / exact)
    says("the simulator gives # ms", mean_ms(warm))
    says("a coverage of # %", warm_hits[1][0])
    says("only # % too high", 100 * float(warm.theory("latency_mean") / warm.theory("wait") - 1))
    says("with pauses gives # ms", rare_mean)


def close_enough(*changes):
    """The lengths of the runs that come within 5 % of the closed form."""
    mine = edited(*changes, warns=["unsettled"]).mine
    return list(mine.coords["jobs"][abs(mine.mean("latency_mean") / mine.theory("latency_mean") - 1) < 0.05])


def edit_1():
    assert close_enough() == [3000, 10_000]
    assert close_enough("arrival_rate=25")[0] == 100 and not close_enough("arrival_rate=49")


def edit_2():
    assert close_enough("warmup_fraction=0.1") == [1000, 3000, 10_000]


def edit_3():
    latency = edited("arrival_rate=55", warns=["overload"]).mine.mean("latency_mean")
    assert (latency[1:] > 1.5 * latency[:-1]).all()
