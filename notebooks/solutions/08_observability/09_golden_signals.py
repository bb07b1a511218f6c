"""The conclusions of L08.09. The tests run them with the notebook's variables."""

import numpy as np

GRAPH = "services.graph"
faulty = dl.run(GRAPH, **fleet | dict(keep=["service_load", "replica_load"]), **fault, max_attempts=1)
each = faulty.table("replica_load")
averaged = np.mean([np.nanmean(each["errors"][each["replica"] == k]) for k in range(4)])


def saturation(run):
    return 100 * np.nanmean(run.table("service_load")["utilisation"][:19])


def pool(workers, traffic):
    return dl.run("queueing.analytic", system="mmc", servers=workers, service_rate=1, arrival_rate=traffic)


def claim_latency():
    """A large pool stays fast until it is almost full, so latency warns late.

    A pool of 64 at half load can lose a third of its workers, and its latency hardly moves.
    """
    assert slow[0] > 240 and slow[2] < 150 and slow[3] < 60
    assert pool(42, 32).latency_mean < 1.01 * pool(64, 32).latency_mean
    for workers, load in ((1, 0.75), (16, 0.95), (64, 0.986)):
        assert (
            1.9 < pool(workers, workers * load).latency_mean / pool(workers, workers / 2).latency_mean < 2.1
        )


def claim_order():
    """With this unlimited queue, errors come after the service is full.

    When load grows steadily, saturation warns about equally early in any pool.

    An alert on errors reports harm, and cannot come before it.
    """
    assert busy.min() > 180 and np.ptp(busy) < 60
    assert failing.max() < 0 and np.all(failing < slow)


def claim_short_queue():
    """Whether latency or errors rise first depends on the queue.

    If the traffic grows twice as fast, even the warning of saturation is too short to add servers.
    """
    quick = sale | dict(workers=16, service="exponential(80ms)", queue=16, period=600, jobs=58_000)
    for seed in range(3):
        rows = dl.run(GRAPH, **quick, seed=seed).table("service_load")
        saturated, rejecting = rows["time"][
            [np.argmax(rows["utilisation"] > 0.8), np.argmax(rows["errors"] > 0.01)]
        ]
        assert 0 < 300 - saturated < 180 and 0 < rejecting < 300
        assert np.nanmax(rows["latency_mean"]) < 2 * 0.08


def claim_combining():
    """A fault can raise errors while saturation falls

    An average of ratios can be far off
    """
    for seed in range(4):
        run = dl.run(GRAPH, **fleet | dict(seed=seed), **fault, max_attempts=1)
        assert saturation(run) < 0.7 * saturation(healthy) and run.success_ratio < 0.5
    assert averaged == 0.25


def check_erlang():
    loaded = dict(workers=16, service="exponential(80ms)", arrival_rate=180, queue=None, timeout=None)
    runs = dl.sweep(GRAPH, **loaded, jobs=30_000, reps=10, seed=1)
    check("latency of 16 workers at 90 % load, by Erlang's formula", "theory", runs, column="latency_mean")


def check_weighted_ratios():
    requests = faulty.series["replica_load"]["errors"]["den"]
    stream = dl.table(dict(time=each["time"], service=each["replica"], value=each["errors"], weight=requests))
    total = dl.run(
        "observability.alert_policy", stream=stream, interval=10, policy="threshold", alert_scope="total"
    )
    counts = faulty.series["service_load"]["errors"]
    check(
        "error ratio of the service",
        counts["num"].sum() / counts["den"].sum(),
        total.metric_mean,
        tolerance=1e-9,
    )


def numbers():
    says("Latency warns # s ahead with one worker, but only # s ahead", slow[0], slow[2])
    says("all 64 are busy only # % of", 100 * (pool(64, 51.2).latency_mean - 1) * (64 - 51.2))  # Erlang C
    says("gives about # minutes at", busy.mean() / 60)
    says("it falls, from # % to # %", saturation(healthy), saturation(broken))
    says("ratios says # %, while # % of", 100 * averaged, 100 * (1 - broken.success_ratio))


def doubles_at(*changes):
    rows = edited(*changes).mine.table("service_load")
    return rows["time"][rows["latency_mean"] > 2 * rows["latency_mean"][:3].mean()][0]


def edit_1():
    rows = edited("queue=16").mine.table("service_load")
    says("Errors pass 1 % at about # s", rows["time"][rows["errors"] > 0.01][0], to=50)
    says(
        "from # ms to about # ms",
        1000 * rows["latency_mean"][:3].mean(),
        1000 * rows["latency_mean"][-5:].mean(),
        to=5,
    )
    assert rows["latency_mean"].max() < 0.16


def edit_2():
    says("it doubles at about # s", doubles_at('replicas=16, workers=1, balancer="random"'), to=10)
    says("it does at about # s", doubles_at('replicas=16, workers=1, balancer="least_connections"'), to=10)


def edit_3():
    rows = edited("queue=16, max_attempts=3", then='mine.plot(x="time", y="calls")').mine.table(
        "service_load"
    )
    says("About # calls a second", rows["calls"][-5:].mean(), to=50)
