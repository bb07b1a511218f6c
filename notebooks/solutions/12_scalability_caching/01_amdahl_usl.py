"""The conclusions of L12.01. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import checkout_scaling

LAW = "queueing.scalability_law"
chatty = search.sel(coherency="turns and messages (USL)")
grown, same = (nightly.sel(law=name).mean("speedup") for name in nightly.coords["law"])


def claim_peak():
    """Even 16 machines do better

    throughput has a peak, beyond which more machines do harm

    Less contention raises the curve, but hardly moves its peak.
    """
    speedup = dict(zip(search.coords["nodes"], chatty.mean("speedup"), strict=True))
    assert speedup[64] < speedup[16] < speedup[32] and chatty.mean("peak_nodes")[0] == 31
    assert abs(dl.run(LAW, contention=0.025, coherency=0.001).peak_nodes - 31) <= 1
    assert dl.run(LAW, contention=0.05, coherency=0.0005).peak_nodes > 40


def claim_amdahl():
    """no number of machines gives a speed-up above 1 / s"""
    assert 4.99 < dl.run(LAW, law="amdahl", serial=0.2, nodes=10_000).speedup < 5


def claim_lock():
    """The ceiling is the same, but machines that come at different times reach it much sooner

    The formula is the worst case
    """
    assert np.allclose(at_random[-2:], 20, rtol=0.03) and at_random[4] > 1.5 * amdahl.mean("speedup")[4]
    assert (at_random[2:] > amdahl.mean("speedup")[2:]).all()


def claim_gustafson():
    """If only the parallel part grows with the machines, the work done keeps growing with them."""
    assert np.allclose(np.diff(grown), 0.8 * np.diff(nightly.coords["nodes"]))
    as_fixed = dl.run(LAW, law="amdahl", serial=0.2 / 13, nodes=16)
    assert np.isclose(as_fixed.speedup, grown[-1])


def claim_retrograde():
    """Sixteen machines are slower than four."""
    four, eight, sixteen = dl.sweep(LAW, contention=0.2, coherency=0.02, nodes=[4, 8, 16]).mean("speedup")
    assert sixteen < four < eight < 1.05 * four


def claim_few_machines():
    """A test with a few machines says little about k."""
    tests = np.array(measured) * np.random.default_rng(1).normal(1, 0.03, (20, len(tested)))
    few, many = ([dl.fit_scalability(tested[:n], one[:n]).coherency.value for one in tests] for n in (4, 9))
    assert np.std(few) > checkout_scaling.COHERENCY > 3 * np.std(many)


def claim_fit():
    """You measure the throughput at several sizes, and fit the law to it."""
    assert np.isclose(fit.contention.value, checkout_scaling.CONTENTION, rtol=0.02)
    assert np.isclose(fit.coherency.value, checkout_scaling.COHERENCY, rtol=0.03)


def check_formula():
    check("throughput, by formula", "theory", chatty, column="speedup")


def check_simulated_lock():
    check("throughput of the simulated lock, by queueing theory", "theory", queued, column="throughput")


def numbers():
    says("64 machines answer only # times as", chatty.mean("speedup")[-1])
    says("and the peak is at # machines.", chatty.mean("peak_nodes")[0])
    says("16 of them give #, where Amdahl's law gives #.", at_random[4], amdahl.mean("speedup")[4])
    says("Sixteen machines now give # instead of #.", grown[-1], same[-1])
    says("The fit gives s = # % and k = # %", 100 * fit.contention.value, 100 * fit.coherency.value)


def edit_1():
    usual, work, turn = (
        edited("clients=[8, 48]", *change).mine.mean("throughput")
        for change in ([], ['think_time="exponential(47.5ms)"'], ['service="exponential(2.5ms)"'])
    )
    says("raises # requests a second to #, and halving the turn only to #.", usual[0], work[0], turn[0])
    says("matters: # become #.", usual[1], turn[1])
    assert abs(work[1] / usual[1] - 1) < 0.02


def edit_2():
    exact = edited('think_time="95ms", service="5ms"').mine
    assert (abs(exact.mean("throughput") - [min(10 * n, 200) for n in exact.coords["clients"]]) < 1).all()
    corner, by_chance = (one.sel(clients=20).mean("throughput") for one in (exact, edited().mine))
    says("chance costs # of # requests", corner - by_chance, corner)


def edit_3():
    fit = edited(
        then='fit = dl.fit_scalability(mine.coords["clients"], mine.mean("throughput")); fit.plot()'
    ).fit
    assert fit.contention.value < 0.001
    says("a coherency of # % and a peak at # machines", 100 * fit.coherency.value, fit.peak.value)


def edit_own_file():
    """pass the name of a CSV file with these two columns"""
    with open("usl.csv", "w") as file:
        file.write("clients,tps\n1,1000\n2,1850\n4,3160\n8,4790\n16,5970\n24,6080\n")
    fit = edited(("(tested, measured)", '("usl.csv")'), cell="fit = dl.fit_scalability(").fit
    assert abs(fit.contention.value - 0.08) < 0.002
