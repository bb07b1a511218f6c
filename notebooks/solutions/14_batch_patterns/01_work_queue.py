"""The conclusions of L14.01. The tests run them with the notebook's variables."""

import numpy as np

MODEL = "batch.dag"


def nights(**changes):
    return dl.sweep(MODEL, **night | dict(workers=100, reps=10, seed=5) | changes)


def converted(seconds):
    return dl.run(MODEL, task_list=dl.table({"work": seconds}), workers=200, seed=1).makespan_mean


def claim_longest_task():
    """Even 200 workers need # s

    No number of workers makes a job shorter than its longest task.
    """
    more = nights(workers=[25, 200, 1000])
    some, many, plenty = more.mean("makespan_mean")
    assert 12 * 60 < some < 14 * 60 and 2.2 < some / many < 3 and plenty > 240
    assert abs(plenty / more.mean("critical_path")[2] - 1) < 1e-3


def claim_queue_balances():
    """A queue balances uneven tasks better than a static split

    about what 400 workers need without it
    """
    static, shared, ordered = (sweep.mean("makespan_mean") for sweep in schedules.values())
    assert static > 1.15 * shared > 1.3 * ordered
    assert abs(ordered / rented.sel(workers=400).mean("makespan_mean") - 1) < 0.08


def claim_any_order():
    """With equal workers, no plan could save more than half of its time.

    longest first usually comes close to the best schedule
    """
    for seed in range(30):
        job = dict(tasks=60, task_time=night["task_time"], workers=2 + seed, seed=seed)
        plain, ordered = dl.run(MODEL, **job), dl.run(MODEL, **job, order="lpt")
        assert plain.makespan_mean < 2 * plain.lower_bound
        assert ordered.makespan_mean < 1.1 * ordered.lower_bound


def claim_pieces():
    """Cut the videos into pieces of at most 30 s, and the job ends within two minutes.

    Longest first needs only an estimate
    """
    for seed in range(5):
        rng = np.random.default_rng(seed)
        videos = rng.lognormal(np.log(10), 1, 1000)
        pieces = np.ceil(videos / 30).astype(int)
        assert converted(np.repeat(videos / pieces, pieces)) < 120 < converted(videos)
        estimates = videos * rng.uniform(0.5, 2, 1000)
        assert converted(videos[np.argsort(-estimates)]) < 1.02 * videos.max()


def claim_leases():
    """A lease brings back the task of a crashed worker.

    If it is not renewed, it also repeats the long tasks of healthy ones.
    """
    crashing = nights(lease=10, crash_rate=0.001, reps=3)
    assert crashing.mean("crashes") > 0 and crashing.mean("success_ratio") == 1
    unrenewed = leased.sel(lease=60)
    assert unrenewed.mean("wasted_fraction") > 3 * unrenewed.mean("expired_fraction") > 0.05
    assert nights(lease=10, crash_rate=1e-12, reps=3).mean("wasted_fraction") == 0


def check_grahams_worst_case():
    worst = dl.run(MODEL, workers=4, task_list=dl.table({"work": [1] * 12 + [4]}), seed=1)
    check("makespan over the best one of 4 s", 2 - 1 / 4, worst["makespan_mean"] / 4, tolerance=1e-6)


def check_one_commit():
    check("results that are committed twice", 0, leased, column="duplicates")


def numbers():
    took, many = rented.mean("makespan_mean"), rented.sel(workers=200)
    says("The first doubling saves # % of the", 100 * (1 - took[2] / took[0]))
    says("the time, and the last # %.", 100 * (1 - took[7] / took[6]))
    says("Even 200 workers need # s, because", took[6])
    says("video of a night takes # s on", many.mean("critical_path"))
    says("200 workers are idle for # % of that", 100 * many.mean("idle_fraction"))
    says("of that time, and cost # times as", 8 * took[6] / took[0])
    says("With 200 workers, each has # s of", many.mean("work") / 200)
    says("the longest tasks first takes # s on", schedules["work queue, longest first"].mean("makespan_mean"))
    says("60 s expires for only # % of the", 100 * leased.sel(lease=60).mean("expired_fraction"))
    says("these are the longest, so # % of the", 100 * leased.sel(lease=60).mean("wasted_fraction"))


def makespans(*changes):
    return edited(*changes).mine.mean("makespan_mean")


def edit_1():
    usual, crowd, quick = makespans(), makespans("workers=1000"), makespans('dispatch_time="1ms"')
    assert [usual.argmin(), crowd.argmin(), quick.argmin()] == [2, 2, 4]
    says("About 3000, with # s", usual.min())


def edit_2():
    longer = makespans("slow_hosts=5") / makespans()
    says("300 take # times as long", longer[0])
    assert 1.15 < longer[3] < 1.25


def edit_3():
    mine = edited("crash_rate=1/600, lease=[10, 60, 300]").mine
    says("the job takes #, # and # s", *mine.sel(pieces=3000).mean("makespan_mean"))


def edit_own_tasks():
    """To schedule tasks of your own"""
    own = 'dl.axis("pieces", [300, 1000, 3000, 10_000, 30_000], cut)', 'task_list=dl.table({"work": seconds})'
    times = "def cut(", "seconds = [30, 10, 10, 10]\ndef cut("
    assert list(makespans(own, times, "workers=[1, 2, 4]").round()) == [60, 30, 30]
