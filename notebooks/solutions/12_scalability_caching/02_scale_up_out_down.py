"""The conclusions of L12.02. The tests run them with the notebook's variables."""

import numpy as np

NETWORK = "queueing.network"
bens, anns = ben.mean("nodes_at_target"), ann.mean("nodes_at_target")
fleets = [1 + sum(factor * served < 3) for factor in (1, 2)]


def claim_three_ways():
    """Bigger machines, more machines and faster code all lower utilisation."""
    for design, expected in zip(designs[1:], (0.495, 0.5, 0.75), strict=True):
        alone = dl.run(NETWORK, stations=dl.table([design]), load="open", arrival_rate=15)
        assert np.isclose(alone.utilisation, expected)


def claim_faster_code():
    """Code that is twice as fast saves

    Code that is twice as fast throughout saves half of the machines, and more if

    If the machines shared nothing, it would save half.
    """
    assert bens[0] == 8 and (anns <= bens / 2).all() and anns[-1] < bens[-1] / 3
    free = dl.sweep(law, law="amdahl", serial=0, node_throughput=[1000, 2000], target_throughput=20_000)
    assert list(free.mean("nodes_at_target")) == [20, 10]


def claim_random_turns():
    """so she saves just half"""
    assert fleets == [26, 13]
    lock = dict(think_time="exponential(97ms)", service="3ms", method="simulation", reps=3, seed=1)
    eight, half, whole = dl.sweep(NETWORK, clients=[8, 13, 26], **lock).mean("throughput")
    assert 3 * eight < whole < 2 * half < 3.4 * eight


def claim_renting():
    """Renting for the mean beats reserving for the peak if the ratio of peak to mean exceeds

    the autoscaler keeps up
    """
    assert not rented.mean("backlog_max").any()
    assert np.allclose(bill, 140 / np.array(peaks), rtol=0.05)
    assert (bill[:2] > 100).all() and (bill[3:] < 100).all()


def claim_bottleneck():
    """Only a change at the bottleneck raises the capacity."""

    def capacity(web, servers, query):
        rows = [dict(name="Web", service=web, servers=servers), dict(name="Database", service=query)]
        return dl.run(NETWORK, stations=dl.table(rows), clients=100, think_time=0).throughput

    assert np.allclose([capacity(0.1, 6, 0.1), capacity(0.05, 12, 0.1), capacity(0.1, 6, 0.05)], [10, 10, 20])


def check_machines_by_formula():
    needed = np.array(growth) * today / 1000
    by_formula = np.ceil(needed * 0.97 / (1 - 0.03 * needed))
    check("Ben's machines, by formula", by_formula, ben, column="nodes_at_target")


def numbers():
    says("Ben needs # machines and Ann needs #.", bens[-1], anns[-1])
    says("is twice as fast saves # % of", 100 * (1 - anns[-1] / bens[-1]))
    says("they cost as much as # small ones", bigger.mean("cost")[-1])
    says("Ben needs only # machines and Ann #, so she", *fleets)
    says("times the mean, renting costs # % as", bill[4])


def edit_1():
    mine = edited().mine
    up, out = (mine.sel(shape=shape).mean("latency_mean") for shape in ("up", "out"))
    says("By # at night, and by # at 36", *(out / up)[[0, -1]])
    five = edited(("nodes=4", "nodes=5")).mine.sel(shape="out").mean("latency_mean")
    assert five[-1] < up[-1] and up[0] < 0.09 < five[0]


def edit_2():
    long = [(f"exponential({mean}ms)", f"lognormal(mean={mean}ms, scv=20)") for mean in (25, 50, 100)]
    mine = edited(*long, then='mine.plot(y="latency_p50")').mine
    up, out = (mine.sel(shape=shape).mean("latency_p50") for shape in ("up", "out"))
    assert list(out < up) == [False, False, True, True, True]


def edit_3():
    faster = 'nodes=4, service="exponential(100ms)"', 'nodes=3, service="exponential(77ms)"'
    four, three = (edited(*change).mine.sel(shape="out").mean("latency_mean") for change in ([], [faster]))
    for latency in four, three:
        says("both give about # ms", 1000 * latency[-2], to=10)
    assert three[-1] > four[-1]
