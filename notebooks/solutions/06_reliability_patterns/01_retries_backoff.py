"""The conclusions of L06.01. The tests run them with the notebook's variables."""

GRAPH = "services.graph"
LOADS = dict(arrival_rate=[100, 200, 300, 400, 500, 600, 700, 800])
POOL = dict(overload_law="queue", pool_capacity=1000, queue=500, timeout="200ms")
boundary = dl.run("services.overload_fluid", **POOL, max_attempts=4).recovery_load
retries = [one.replay(keep="load").table("load")["attempts"][1:190] / 1000 for one in waves.values()]
patient = remedies["longer backoff"].replay(0, 0, keep="load").table("load")["attempts"]
layers = dict(
    topology=dl.table([dict(name="Orders", calls="Database"), dict(name="Database")]),
    faults=dl.faults(dl.fault("crash", node="Database", at=0)),
    max_attempts=[1, 2, 3, 4, 5],  # in each layer
    timeout=None,
    workers=100,
    arrival_rate=10,
)
free = dl.sweep(GRAPH, **layers, jobs=2000, reps=1, seed=1)
capped = dl.sweep(GRAPH, **layers, **budget, jobs=2000, reps=1, seed=1)


def claim_twice():
    """A retry after a timeout can do the work twice"""
    assert one_call.duplicates == 1 and one_call.success_ratio == 1
    retries = dict(timeout="1s", max_attempts=3, idempotent=[True, False])
    lossy = dl.sweep(GRAPH, loss=0.05, **retries, jobs=2000, reps=4, seed=1)
    repeated, careful = lossy.mean("duplicates")
    assert careful == 0 < repeated


def claim_stage():
    """In B, the queue drains. In A, it stays full"""
    assert calm.recovered and not storm.recovered
    stuck, drained = (one.replay(keep="load").table("load")["goodput"][12:15] for one in (storm, calm))
    assert stuck.max() == 0 and drained.min() > 500


def claim_budget():
    """the storm builds up more slowly, and then stays at # attempts a second. With the budget, the service

    backoff postpones attempts but does not end a storm. A retry budget does
    """
    assert [one.mean("recovered") for one in remedies.values()] == [0, 0, 1]
    loaded = orders | dict(arrival_rate=[300, 400, 800], reps=10)
    recovered = dl.sweep(GRAPH, **loaded, backoff=["100ms", "1s"]).mean("recovered")
    assert recovered[0].max() <= 0.2 and not recovered[1:].any()  # 300 is near the boundary
    assert dl.sweep(GRAPH, **loaded, **budget).mean("recovered").min() == 1
    assert patient[9] < 0.8 * storm.replay(keep="load").table("load")["attempts"][9]
    long = orders | dict(arrival_rate=[300, 800], jobs=200_000, reps=2, delay="exponential(2ms)")
    assert not dl.sweep(GRAPH, **long, backoff="1s").mean("recovered").any()
    assert dl.sweep(GRAPH, **long, **budget).mean("recovered").min() == 1


def claim_long_waits():
    """Waits that are longer than the stall can keep a storm from starting, but they do not end one."""
    # With full jitter, the first wait is 3 s on average.
    slow = orders | dict(arrival_rate=400, backoff="6s", backoff_max=100, jobs=80_000, reps=4)
    assert dl.sweep(GRAPH, **slow).mean("recovered") == 1
    slow["faults"] = dl.faults(dl.fault("pause", node=0, at=3, lasts=30))
    assert dl.sweep(GRAPH, **slow).mean("recovered") == 0


def claim_boundary():
    """above about 250 calls a second, a quarter of the capacity. Near that boundary, a lull can end it."""
    assert 230 < boundary < 270
    near = orders | dict(arrival_rate=260, backoff="100ms", reps=6)
    assert dl.sweep(GRAPH, **near).mean("recovered") > 0


def claim_short_queue():
    """If the queue is short enough for accepted calls to be answered in time, this service recovers"""
    assert dl.sweep(GRAPH, **orders | LOADS | dict(queue=50, reps=3)).mean("recovered").min() == 1


def claim_jitter():
    """Jitter spreads the retries of clients that failed together.

    there are 4,000 retries in each case
    """
    none, narrow, full = (rate.max() for rate in retries)
    assert round(none) == 100 and full < narrow < 35
    assert all(3850 < 10 * rate.sum() < 4000.5 for rate in retries)


def claim_layers():
    """The attempts of several layers multiply"""
    assert list(free.mean("amplification")) == [1, 4, 9, 16, 25] and capped.mean("amplification").max() < 1.25
    chain = dict(topology="name=a, calls=b; name=b, calls=c; name=c", faults="kind=crash, node=2, time=0")
    assert dl.run(GRAPH, **chain, timeout=None, max_attempts=4, arrival_rate=1, jobs=50).amplification == 64


def check_boundary():
    loads = LOADS["arrival_rate"]
    recovered = dl.sweep(GRAPH, **orders | LOADS, reps=2).mean("recovered")
    computed = max(load for load in loads if load < boundary)
    simulated = max(load for load, share in zip(loads, recovered, strict=True) if share > 0.5)
    check("highest tested load that recovers, as the mean rates predict", computed, simulated, tolerance=0)


def check_own_function():
    """The function and the engine differ by chance only: by at most four standard errors."""
    runs = [sweep.array["success_ratio"] for sweep in (engine, built)]
    variance = sum(values.var(axis=-1, ddof=1) / values.shape[-1] for values in runs)
    expected, measured = (values.mean(axis=-1) for values in runs)
    check("the lesson's function against the engine", expected, measured, se=variance**0.5, limit=4)


def numbers():
    says("stays at # attempts a second", patient[17:30].mean(), to=100)
    says("lasts above about # calls", boundary, to=50)
    says("which makes # attempts a millisecond", retries[0].max())
    says("the highest wave to #", retries[1].max())
    says("lowers it to #", retries[2].max())
    says("the database gets # calls", capped.mean("amplification").max())
    real = (dl.measurements("web_stack", "outage", "recovery_time", attempts=k)[0].real for k in (1, 3))
    says("recovered in # s with one attempt, and in # s", *real)


def edit_kinds_of_retry():
    """Change the code: retry only after a rejection"""

    def served(kind):
        only = ("if number < max_attempts:", f"if number < max_attempts and {kind}:")
        return edited(only, "arrival_rate=[600]", ("reps=10", "reps=2"), cell="def retry_storm").built.mean(
            "success_ratio"
        )

    assert served("failed_at == now") > 0.8 and served("failed_at > now") < 0.4


def edit_own_budget():
    """If you give `__init__` a further argument"""
    solved = (
        'code = lesson.key["tasks"][task.name]["answer"].replace("+ 0.1", "+ self.share")\n'
        'exec(code.replace("True):", "True, share=0.1):\\n        self.share = share"))\n'
    )
    shares = 'swept={"retry.share": [0.1, 0.5, 1, 2]}'
    recovered = edited(("yours = ", f"{solved}yours = "), shares, cell="yours = ").yours.mean("recovered")
    assert recovered[0] == 1 and recovered[-1] == 0


def edit_1():
    def attempts(change):
        return edited("clients=[1000, 10_000]", change).mine.mean("attempts_per_request")

    small, lasting = attempts("retry=RetryBucket(size=1)"), attempts("retry=RetryBucket, duration=50")
    assert abs(small[0] - lasting[0]) < 0.03 and small[1] < lasting[1] - 0.05


def edit_2():
    mine = edited("error_probability=0.05", then='mine.plot(y="success_ratio")').mine
    served = mine.sel(retry="retry breaker").mean("success_ratio")
    says("so only # % of the calls succeed", 100 * served[-1])
    assert served[0] > 0.99
