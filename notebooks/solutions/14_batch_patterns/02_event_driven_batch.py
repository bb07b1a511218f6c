"""The conclusions of L14.02. The tests run them with the notebook's variables."""

from distlab.lesson.graders import wiring

MODEL = "batch.dag"


def claim_quiet_input():
    """The rarer the refunds, the longer the sales wait.

    A merger that restores the order waits for its quietest input

    the merger then needs another tenth
    """
    waits = ordered.mean("latency_mean")
    assert (waits[1:] < waits[:-1]).all() and (mixed.mean("latency_mean") < 0.004).all()
    longer = day | dict(tasks=200_000, task_time=["1us", day["task_time"]], reps=2, seed=2)
    instant, usual = dl.sweep(MODEL, **ledger(1, "ordered"), **longer).mean("latency_mean")
    assert abs(instant - 0.99) < 0.07 and 0.08 < usual - instant < 0.13


def claim_counts():
    """A copier multiplies items and a filter removes some."""
    for seed in range(5):
        for route, copies in ("copy", 2), ("split", 1), ("shard", 1):
            graph = f"""name=fork, tasks=40, pass_fraction=0.75, route={route};
                name=a, after=fork, input=each; name=b, after=fork, input=each;
                name=merger, after=a|b, input=each"""
            fork, *_, merger = dl.run(MODEL, graph=graph, keep="stage_totals", seed=seed).table(
                "stage_totals"
            )
            assert fork["filtered"] > 0 and merger["tasks"] == copies * (40 - fork["filtered"])


def claim_filter():
    """The filter belongs behind the fork to the archive"""
    assert [place for place in wiring.PLACES if wiring.grader("copy", place, "shard", "copy")] == ["branch"]


def claim_balance():
    """A stage can lose items without any task failing. Counts that must balance show which one."""
    for seed in range(5):
        job = dl.run(MODEL, graph=dl.table(stages), keep="stage_totals", seed=seed)
        counts = job.table("stage_totals")
        missing = counts["tasks"] - counts["filtered"] - counts["passed"]
        assert job.failed_jobs == 0 and job.lost > 0 and missing.tolist() == [0, 0, job.lost, 0]


def check_wait_for_the_other_branch():
    instant = dl.sweep(MODEL, **ledger(10, "ordered"), **day | dict(task_time="1us", reps=20, seed=2))
    check(
        "mean time with 10 % refunds and instant stages", 0.9 / 10 + 0.1 / 90, instant, column="latency_mean"
    )


def check_order():
    check("records that leave the merger out of order", 0, ordered.mean("out_of_order").max(), tolerance=0)


def check_counts_of_the_ledger():
    check("counts that do not balance", 0, ordered, mixed, column="violations")


def check_counts_of_full_queues():
    dropping = dl.sweep("queueing.flow_control_pipeline", mode="drop_newest", buffer=4, jobs=2000, seed=1)
    check("counts that do not balance where full queues drop items", 0, dropping, column="violations")


def numbers():
    says("steps of 1 ms take # s.", ordered.mean("latency_mean")[0])


def edit_1():
    mine = edited(("input=ordered", "input=each"), then='mine.plot(y="out_of_order")').mine
    says("the mean is # to # ms", *1000 * mine.mean("latency_mean")[[0, -1]])
    says("In return, # to # % of", *100 * mine.mean("out_of_order")[[0, -1]])


def edit_2():
    one, four = (
        edited(*change).mine for change in ([], [("share=20, concurrency=1", "share=20, concurrency=4")])
    )
    says("The busy end: # ms instead of #.", *(1000 * mine.mean("latency_mean")[-1] for mine in (four, one)))
    says("so up to # % leave", 100 * four.mean("out_of_order").max())


def edit_3():
    sharder = ("route=split", "route=shard"), (" share=20,", ""), (" share=80,", ""), ("(30ms)", "(1ms)")
    says("plus the work: # ms at", 1000 * edited(*sharder).mine.mean("latency_mean")[0])
