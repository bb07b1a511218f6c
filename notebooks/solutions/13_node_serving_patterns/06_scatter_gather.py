"""The conclusions of L13.06. The tests run them with the notebook's variables."""

import numpy as np

TREE = "queueing.fanout_latency"
LEAVES = np.array([1, 2, 5, 10, 20, 50, 100, 200])


def claim_valley():
    """The median query is fastest with ten to twenty leaves.

    longer than on a single server, although the typical call keeps getting faster

    If the root waits for all and calls stall independently, more leaves first make the median query faster, and then slower.

    The p99 suffers much sooner
    """
    runs = dl.sweep(TREE, fanout=LEAVES[:-1], **search, jobs=10_000, reps=2, seed=2)
    median = runs.array["latency_p50"]
    assert set(median.argmin(axis=0)) <= {3, 4} and (median[-1] > median[0]).all()
    assert (np.diff(runs.mean("call_latency_p50")) < 0).all() and runs.mean("latency_p99").argmin() == 0


def claim_overhead():
    """Scatter/gather divides the work of one query among leaves, but every leaf adds overhead.

    16 ms on average with the stalls

    an overhead of 16 ms allows about 60 queries a second, however many leaves there are
    """
    assert np.allclose(LEAVES * leaves.mean("server_time"), 0.1 + 0.0162 * LEAVES, rtol=0.06)
    assert 55 < (1 / leaves.mean("server_time")).max() < 62


def claim_deadline():
    """A deadline bounds the time, and turns stragglers into gaps in the result.

    For 90 % of the replies, five leaves need a deadline of about 40 ms, and twenty about 25 ms.

    more leaves never make the result less complete on average
    """
    runs = dl.sweep(TREE, fanout=[5, 20, 100], deadline=[0.025, 0.04], **search, jobs=1000, reps=3, seed=2)
    few, some, many = (runs.sel(fanout=n).mean("completeness") for n in (5, 20, 100))
    assert abs(few[1] - 0.9) < 0.02 and abs(some[0] - 0.9) < 0.02
    assert (few < some).all() and (some < many).all() and (many < 1).all()


def claim_scenes():
    """Four leaves have cut the time to a third.

    are those of a root that waits for all
    """
    overhead = "mixture(0.9: lognormal(median=10ms, sigma=0.3), 0.1: uniform(90ms, 110ms))"
    four = dict(fanout=4, replicas=1, keep="calls", work="100ms", service=overhead, jobs=1)
    assert 0.3 < dl.run(TREE, **four, seed=2).latency_mean / 0.11 < 0.37
    stalled = dl.run(TREE, **four, deadline="50ms", seed=3)
    assert dl.run(TREE, **four, seed=3).latency_mean == stalled.latency_mean > 0.11
    assert stalled.completeness == 0.75


def check_mean_time_also_if_leaves_stall_together():
    shared = dl.sweep(TREE, fanout=[10, 40], correlation=0.5, **search, jobs=2000, reps=10, seed=1)
    check("mean time of a query", "theory", leaves, shared, column="latency_mean")


def check_results_with_a_gap():
    check("incomplete results, 1 − 0.99¹⁰", 1 - 0.99**10, gaps, column="degraded")


def numbers():
    says("With a hundred it takes # ms, longer", guess.measured)
    says("a stalled leaf from # % to # %", 100 * (1 - 0.99**20), 100 * (1 - 0.99**100))
    cost = 1000 * LEAVES * leaves.mean("server_time")
    says("A query costs about # ms of", cost[0], to=10)
    says("time on one leaf, and # ms on", cost[6], to=100)
    says("The results cover # % of", 100 * gaps.mean("completeness"))
    says("on average, but # % of", 100 * gaps.mean("degraded"))


def edit_1():
    mine = edited('work="1s"').mine
    median, p99 = 1000 * mine.mean("latency_p50"), 1000 * mine.mean("latency_p99")
    assert [mine.coords["fanout"][one.argmin()] for one in (median, p99)] == [50, 2]
    says("for the median (# ms)", median.min())
    says("for the p99 (# ms)", p99.min(), to=10)


def edit_2():
    hedged = edited('hedge_after="30ms", hedge_budget=0.05', warns=["setting"]).mine.mean("latency_p99")
    assert list(hedged < 0.1) == [False] * 4 + [True] * 3
    says("falls from # s to # ms", edited().mine.mean("latency_p99")[4], 1000 * hedged[4])


def edit_3():
    says("the median falls to # ms with 100", 1000 * edited("correlation=1").mine.mean("latency_p50")[-1])


def edit_own_times():
    """To use the call times of your own servers"""
    with open("calls.csv", "w") as file:
        file.write("ms\n" + "2\n4\n9\n" * 1000)
    mine = edited('overhead=dl.empirical.from_csv("calls.csv", "ms", unit="ms")').mine
    assert abs(mine.mean("latency_p50")[-1] - 0.010) < 0.0005
