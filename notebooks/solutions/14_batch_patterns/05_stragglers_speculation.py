"""The conclusions of L14.05. The tests run them with the notebook's variables."""

MODEL = "batch.dag"
SOME = dl.axis("copies", [0, 5, 20, 100], last)
bill, median = noisy.mean("worker_time"), noisy.mean("makespan_p50")


def change(cause, column):
    return after[cause].mean(column) / before[cause].mean(column)


def claim_one_commit():
    """Only the first to finish commits."""
    for seed in range(10):
        race = dl.run(MODEL, **seven | dict(seed=seed), speculate_at=0.75, speculate_factor=2)
        assert race.extra_load > 0 and race.duplicates == race.violations == 0


def claim_copies_pay():
    """With this tail, twenty copies lower the worker time

    If bad luck has a very heavy tail, a few copies even save money.

    the first five copies bring most of the gain in time
    """
    again = dl.sweep(MODEL, SOME, **job, slowdown=noise, jobs=400, reps=5, seed=11)
    cost, time = again.mean("worker_time"), again.mean("makespan_p50")
    assert cost[2] < cost[1] < 0.9 * cost[0] and 1 < cost[3] / cost[0] < 1.08
    assert time[0] > 240 and time[0] - time[1] > 0.7 * (time[0] - time[3])


def claim_tail():
    """Against bad luck, copies save money only if its tail is very heavy.

    If bad luck has a heavy tail, a few copies save much time and cost little.
    """
    for tail in quiet, "lognormal(median=1.6, sigma=0.5)":
        again = dl.sweep(MODEL, SOME, **job, slowdown=tail, jobs=100, reps=5, seed=13)
        cost, time = again.mean("worker_time"), again.mean("makespan_p50")
        assert cost[0] < cost[2] < 1.1 * cost[0] and cost[3] > 1.4 * cost[0] and time[2] < 0.85 * time[0]


def claim_time_left():
    """One that has run for 70 s needs about 120 s more on average."""

    def mean_above(low):  # of a Pareto distribution with alpha = 1.5, cut off at 10,000 s
        return 3 * (low**-0.5 - 10_000**-0.5) / (low**-1.5 - 10_000**-1.5)

    assert round(mean_above(70) - 70, -1) == 120 and round(mean_above(10)) == 29


def claim_many_slow_hosts():
    """if more than ten tasks sit on slow hosts, the job waits for one of them before it copies any"""
    more = causes["slow hosts"] | dict(slow_hosts=[5, 6])
    ten, twelve = dl.sweep(MODEL, **more, **last(10), jobs=20, reps=3, seed=14).mean("makespan_p50")
    assert ten < 50 and twelve > 200


def claim_causes():
    """Copies cure bad luck and slow hosts, but not a task that is slow because of its data.

    A histogram of task times does not tell these causes apart.

    The copies save some time, and the cost stays the same.
    """
    luck, memoryless, host, size = (change(name, "makespan_p50") for name in causes)
    assert luck < 0.4 and memoryless < 0.85 and host < 0.4 and size == 1
    assert abs(change("bad luck, exponential", "worker_time") - 1) < 0.01
    unlucky, *_, large = (sweep.mean("makespan_p50") for sweep in before.values())
    assert abs(unlucky / large - 1) < 0.1


def check_order_statistics():
    rule = dict(speculate_at=[None, 0.95, 0.5], speculate_factor=0)
    light = dl.sweep(MODEL, **job, **rule, slowdown="exponential(2.9)", jobs=100, reps=10, seed=2)
    check("makespan with exponential times", "theory", light, column="makespan_mean")


def check_one_commit():
    check("tasks that commit twice", 0, noisy, column="duplicates")


def numbers():
    says("the worker time, from # s to # s.", bill[0], bill[5])
    says("running everything twice costs only # % more than", 100 * (bill[-1] / bill[0] - 1))
    says("of the gain in time: # s become # s.", median[0], median[3])
    cost, time = milder.mean("worker_time"), milder.mean("makespan_p50")
    says("still shorten the job by # %", 100 * (1 - time[5] / time[0]))
    says("you see that they add # %", 100 * (cost[5] / cost[0] - 1))
    says("that running everything twice adds # %", 100 * (cost[-1] / cost[0] - 1))
    says("copies gain nothing, and add # % to the", 100 * (change("large tasks", "worker_time") - 1))


def edit_1():
    old, new = (
        edited(f"speculate_at={done}", then='mine.plot(x="speculate_factor", y="wasted_fraction")').mine.sel(
            speculate_factor=factor
        )
        for done, factor in ((0.75, 1.5), (0.9, 3))
    )
    says("takes # s instead of # s;", new.mean("makespan_p50")[0], old.mean("makespan_p50")[0])
    says("falls from # % to # %", 100 * old.mean("wasted_fraction")[1], 100 * new.mean("wasted_fraction")[1])
    never = edited("speculate_factor=[1, 1000]").mine.sel(speculate_factor=1000)
    says("without copies it takes # s", never.mean("makespan_p50")[0])


def edit_2():
    plots = 'for y in "copy_wins", "extra_load": mine.plot(x="speculate_factor", y=y)'
    knowing, blind = (
        edited(*change, then=plots).mine.sel(speculate_factor=1.5, inherent_share="if it is bad luck")
        for change in (['speculate_by="remaining"'], [])
    )
    assert abs(knowing.mean("makespan_p50") / blind.mean("makespan_p50") - 1) < 0.05
    says("with # % copies instead of # %", *(100 * one.mean("extra_load") for one in (knowing, blind)))
    says("# % of them win instead of # %", *(100 * one.mean("copy_wins") for one in (knowing, blind)))


def edit_3():
    mine = edited("tasks=2000, speculate_factor=[1.5, 10]").mine.sel(inherent_share="if it is bad luck")
    early, late = mine.mean("makespan_p50")
    says("# %, where it was half", 100 - 100 * early / late)


def edit_own_times():
    """To use the task times of one of your own stages"""
    with open("tasks.txt", "w") as file:
        file.write(("10\n" * 19 + "200\n") * 100)
    mine = edited('seconds=np.loadtxt("tasks.txt")').mine
    luck, large = mine.sel(speculate_factor=1.5).mean("makespan_p50")
    assert luck < 50 and large == 200


def edit_worker_time():
    """if you plot its `worker_time`"""
    milder = edited(cell="milder = dl.sweep(", then='milder.plot(y="worker_time")').milder
    none, twenty, everything = milder.mean("worker_time")[[0, 5, -1]]
    assert none < twenty < everything
