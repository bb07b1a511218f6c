"""The conclusions of L10.05. The tests run them with the notebook's variables."""

from distlab.lesson.graders import first_domino

GRAPH = "services.graph"
good = dict(zip(rates, 100 * crashes.mean("success_ratio"), strict=True))


def succeeding(rate, **change):
    """The share of successful requests with other seeds and random delays."""
    rough = stock | dict(delay="exponential(2ms)") | change
    return dl.sweep(GRAPH, **rough, arrival_rate=rate, reps=2, seed=2).mean("success_ratio")


def claim_cliff():
    """At 750 requests a second, the survivors hide the crash. At 850, the service collapses

    the same crash costs nothing at one load, and nearly everything at a slightly higher one

    If overload takes servers out, survivors that cannot carry the load follow the first failure.
    """
    assert good[750] > 99 and good[800] < 25 and good[850] < 25
    below, above = succeeding([750, 850], jobs=300_000)
    assert below > 0.99 and above < 0.15


def claim_below_the_formula():
    """a utilisation of up to 80 % is safe, but random queues start the cascade a little below that."""
    assert succeeding(780, jobs=400_000) < 0.5


def claim_defences():
    """Rejecting the excess contains a cascade only if the balancer keeps the rejecting servers in rotation.

    With the cap alone, most answers are late.

    but only because the two dead servers fill the cap.

    Panic mode gains less, because it also sends calls to the dead servers.
    """
    assert succeeding(850, **short) < 0.1 and succeeding(850, **cap) < 0.5
    assert 0.92 < succeeding(850, **short, **cap) < 8 / 8.5 + 0.01
    assert succeeding(850, **short, ejection_share=0.3) < 7 / 8.5 + 0.02
    assert 0.6 < succeeding(850, panic_threshold=0.5) < 0.85


def claim_first_domino():
    """the service with the first alert or the most errors need not be the cause.

    If it gets more calls and works at its capacity, look at who sends them.
    """

    def growth(rows, column):
        return rows[column][20:].mean() / rows[column][2:10].mean()

    for seed in range(1, 5):
        monday, friday = (first_domino.rows_of(origin, seed) for origin in ("Payments", "Cache"))
        failing = {name: rows["errors"] > 0.05 for name, rows in monday.items()}
        assert failing["Web"][:13].any() and not failing["Payments"][:13].any()
        assert max(monday, key=lambda name: monday[name]["errors"][20:].mean()) == "Web"
        assert growth(monday["Payments"], "latency_mean") > 3 and growth(monday["Payments"], "calls") < 1
        assert growth(friday["Database"], "latency_mean") > 3 and growth(friday["Database"], "calls") > 1.3
        swamped = friday["Database"][20:]
        assert abs((swamped["calls"] * (1 - swamped["rejected"])).mean() / (4 / 0.03) - 1) < 0.1


def claim_drill():
    """Remove the cause, and break the cycle"""
    assert incident.reference.cause_right and incident.reference.mitigated


def claim_fast_callers():
    """the callers of one that rejects calls can look fast."""
    latency = incident.drill.recent("latency", over="10s")
    assert latency["store"] > 5 and max(latency["api"], latency["cache"]) < 0.15


def claim_cold_cache():
    """The cache is back, but stays empty

    It rejected the excess and answered the rest in time, so the cache has filled.
    """
    for seed in range(3):
        stuck, mended = (dl.run(GRAPH, **cached, **move, keep="load", seed=seed) for move in ({}, shortened))
        assert stuck.table("load")["goodput"][20:27].mean() < 1
        assert mended.table("load")["success_ratio"][20:27].mean() > 0.97


def check_the_highest_load_that_holds_without_random_queues():
    runs = {x: dl.run("services.overload_fluid", offered=x / 100, failed_nodes=2) for x in range(78, 84)}
    check("highest load", 80, max(x for x, one in runs.items() if one.cascade_size == 0), tolerance=0)


def check_the_workers_that_wait_for_a_slow_service():
    chain = "name=Web, calls=Stock, workers=100, service=1ms; name=Stock, workers=100, service=250ms"
    one = dl.run(GRAPH, topology=chain, arrival_rate=200, jobs=6000, keep="services", seed=1)
    held = 100 * one.table("services")["utilisation"][0]
    check("workers held by 200 calls a second, each taking 250 ms", 200 * 0.251, held, tolerance=0.05)


def numbers():
    says("only # % of the requests succeed, although", good[850])
    says("Together they reach # %, but", 100 * saved["short queue and cap"].mean("success_ratio"))


def served_at_the_end(*changes):
    """The share of the runs of "Your turn" that still serve most requests in their last quarter."""
    goodput = edited(*changes, 'keep="load"').mine.series["load"]["goodput"]
    return (goodput[..., -goodput.shape[-1] // 4 :].mean(axis=-1) > 700).mean(axis=-1)


def edit_1():
    long, short, shortest = served_at_the_end("arrival_rate=750, timeout=[0.6, 0.5, 0.4], reps=8")
    assert 1 > long > short > shortest == 0 and short < 0.5


def edit_2():
    back = 'at="5s"', 'at="5s", lasts="20s"'
    long, medium, short = served_at_the_end(back, "arrival_rate=850, ejection_time=[10, 3, 1], reps=4")
    assert 0 == long < medium < short == 1


def edit_3():
    mine = edited('arrival_rate=750, timeout="400ms", balancer="least_connections"').mine
    says("at 400 ms, # % succeed", 100 * mine.mean("success_ratio"))


def edit_own_times():
    """To use the times of your own service"""
    with open("calls.csv", "w") as file:
        file.write("ms\n" + "20\n40\n90\n" * 1000)
    assert served_at_the_end('service=dl.empirical.from_csv("calls.csv", "ms", unit="ms")')[1] == 1
