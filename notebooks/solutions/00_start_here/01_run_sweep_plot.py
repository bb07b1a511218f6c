"""The claims of L00.01. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders.intervals import mean_ms

checkout = dict(service="exponential(10ms)", jobs=10_000, warmup_fraction=0)
means = 1000 * tests.array["latency_mean"]
low, high = 1000 * tests.ci("latency_mean")[-1]
outage_ms = 1000 * sizes.mean("downtime_mean")
by_hand_ms = 1000 * by_hand.mean("downtime_mean")
results = {name: 1000 * sweep.array["latency_mean"] for name, sweep in services.items()}


def claim_larger_is_sooner():
    """The larger cluster recovers sooner."""
    assert (np.diff(outage_ms) < 0).all()
    jittery = cluster | dict(delay="exponential(5ms)", clients=0, heal_time=0)
    small, large = dl.sweep(
        dl.preset("blocking_raft"), **jittery, nodes=[3, 15], reps=100, seed=2
    ).ci("downtime_mean")
    assert large[1] < small[0]


def claim_noticing():
    """Noticing a crash takes longer than replacing the leader."""
    # The first of n - 1 timers, which began half a heartbeat interval before the crash.
    noticed = 150 + 450 / np.asarray(sizes.coords["nodes"]) - 25
    assert (0.75 * outage_ms < noticed).all() and (noticed < outage_ms).all()


def claim_first_timer():
    """so the first timer runs out after 150 + 450 / 3 = 300 ms

    which gives 150 + 450 / 15 = 180 ms
    """
    assert abs(outage_ms[[0, -1]] / [300, 180] - 1).max() < 0.05


def claim_majority():
    """A cluster outlives its leader as long as a majority of its servers can vote."""
    after = cluster | dict(warmup=crash)
    two, three = dl.sweep(
        dl.preset("blocking_raft"), **after, nodes=[2, 3], clients=0, reps=20
    ).array["leaderless"]
    assert two.min() > 0.95 and three.max() < 0.5


def claim_split_vote():
    """dl.run makes one run, dl.sweep makes many, and plot draws them.

    Both survivors ask at almost the same moment, and each votes for itself.
    """
    events = dl.lesson.walk(sizes.show(run="highest", by="downtime_mean")).events
    first, second, *later = (one.time for one in events if one.time > 1 and "has state=candidate" in one.text)
    assert second - first < 0.007 and later[0] - first > 0.14


def jobs_of(seed=77, **changes):
    settings = checkout | {"jobs": 10, "arrival_rate": 80} | changes
    return dl.run("queueing.station", **settings, seed=seed, keep=["jobs"]).tables["jobs"]


def claim_one_slow_job():
    """Four jobs are now waiting behind it.

    One slow job has delayed all six after it.
    """
    jobs = jobs_of()
    assert np.argmax(jobs["departure"] - jobs["start"]) == 3
    assert jobs["start"][3] < jobs["arrival"][4] < jobs["arrival"][7] < jobs["departure"][3]
    assert all(jobs["start"][4:] > jobs["arrival"][4:])


def claim_seed():
    """The same settings and seed give exactly the same run."""
    for seed in range(10):
        first, again, other = (jobs_of(s)["departure"].tolist() for s in (seed, seed, seed + 1))
        assert first == again != other


def claim_scatter():
    """The busier the server, the less one run tells you"""
    scatter = means.std(axis=1) / means.mean(axis=1)
    assert all(np.diff(scatter) > 0) and scatter[-1] > 4 * scatter[0]
    longer = dl.sweep("queueing.station", arrival_rate=[50, 90], jobs=100_000, reps=30, seed=1)
    calm, busy = longer.array["latency_mean"].std(axis=1) / longer.mean("latency_mean")
    assert busy > 3 * calm


def claim_waves():
    """a queue can last for seconds, and hundreds of jobs report"""
    for seed in (23, 32):
        jobs = jobs_of(seed, jobs=10_000, arrival_rate=90)
        latency = 1000 * (jobs["departure"] - jobs["arrival"])
        assert np.diff(np.flatnonzero(latency < 20)).max() > 200


def claim_stop():
    """you would stop the release, although a lucky single test passes"""
    assert means[-1].min() < 85 < low < 100 < high


def claim_interval():
    """It takes four times the runs to halve its width.

    a range that contains the true mean in about 95 of 100
    """
    from distlab.lesson import coverage

    many = dl.sweep("queueing.station", arrival_rate=50, jobs=1000, reps=8000, seed=1)
    runs = many.array["latency_mean"]
    wide, narrow = (runs.reshape(-1, r).std(axis=1, ddof=1).mean() / r**0.5 for r in (25, 100))
    assert 1.9 < wide / narrow < 2.1
    assert 91 < coverage(many, "latency_mean", [25])[1][0] < 98


def claim_task():
    """Each needs a true mean latency below 50 ms"""
    assert [float(one.theory("latency_mean")) < 0.05 for one in services.values()] == [False, False, True]
    assert mean_ms(services["cart"]) < 50
    assert all(ms.min() < 50 < ms.max() for ms in results.values())


def claim_standard_deviation():
    """here about seven in ten lie within"""
    inside = abs(means - means.mean(axis=1, keepdims=True)) < means.std(axis=1, ddof=1, keepdims=True)
    assert 0.65 < inside.mean() < 0.75


def claim_closed_load():
    """even a fully busy server can give very similar runs"""
    closed = dl.sweep("queueing.station", **checkout, load="closed", clients=200, reps=20, seed=1)
    assert closed.mean("utilisation") > 0.99
    assert closed.array["latency_mean"].std() < 0.04 * closed.mean("latency_mean")


def check_wait():
    check("the mean wait, by formula", "theory", tests, column="wait")


def check_early_crash():
    early = dl.sweep(
        dl.preset("blocking_raft"), **cluster | dict(leader_crash=0.5), nodes=7, clients=0, reps=10, seed=1
    )
    assert np.isfinite(early.array["downtime_mean"]).all()


def check_raft():
    assert not sizes.array["violations"].any()


def check_built_by_hand():
    """The tolerance covers chance in 200 runs of Raft, whose standard error is up to 2.5 %."""
    check("the function against Raft", outage_ms, by_hand_ms, tolerance=0.05)


def claim_ties_and_disks():
    """The function leaves out ties and writes to disk, which add a few percent at most."""
    three = cluster | dict(nodes=3, clients=0, duration=3, heal_time=0, reps=2000, seed=3)
    raft = 1000 * dl.sweep(dl.preset("blocking_raft"), **three).mean("downtime_mean")
    assert 1 < raft / 300 < 1.06  # the function's exact mean is -25 + 5 + 300 + 20
    # Instant messages leave no time for a tie.
    instant = dl.sweep(dl.preset("blocking_raft"), **three | dict(delay="0.01ms"), fsync=0)
    check("Raft without ties and disks", (-25 + 300) / 1000, instant, column="downtime_mean")


def numbers():
    says("the function gives # ms and Raft # ms", by_hand_ms[0], outage_ms[0])
    says("for about # ms on average, and fifteen for about # ms", outage_ms[0], outage_ms[-1], to=10)
    says("anything from # to # ms", means[-1].min(), means[-1].max())
    says("the interval runs from # to # ms", low, high)
    says("is in fact # ms", 1000 * float(services["cart"].theory("latency_mean")))
    for name, ms in results.items():
        says(f"| {name} | # | # | # | # | # |", ms.size, ms.mean(), ms.std(ddof=1), ms.min(), ms.max())
        says(f"{name.capitalize()}: # ± # ms", ms.mean(), 2 * ms.std(ddof=1) / ms.size**0.5)


def edit_seed():
    """Try `seed=2` for another crash."""
    first, again, other = (edited(seed, cell="run = dl.run(").run for seed in ("seed=1", "seed=1", "seed=2"))
    assert first.downtime_mean == again.downtime_mean != other.downtime_mean


def edit_last_timer():
    """Suppose that the election had to wait for the *last* timer."""
    outages = 1000 * edited(("min(", "max("), cell="def outage").by_hand.mean("downtime_mean")
    says("about # ms for three servers, and # ms for fifteen", outages[0], outages[-1], to=10)


def edit_1():
    one, two = edited("nodes=[1, 2, 3, 4, 5, 7]", then='mine.show({"nodes": 2})').mine.mean("leaderless")[:2]
    assert round(two / one) == 2


def edit_2():
    slower = edited("nodes=[1, 7]", 'restart=["15s", "25s"]', 'duration="600s"', "reps=6").mine
    one, seven = slower.mean("leaderless")
    assert list(one < seven) == [False, True]


def edit_3():
    one, five = edited("nodes=[1, 5]", "loss=[0.25, 0.35, 0.5]").mine.mean("leaderless")
    assert list(five < one) == [True, False, False]
