"""The conclusions of L02.02. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import late_features

READS, STORE = "quorum.probabilistic_staleness", dl.preset("unretried_quorums")
saved, visible = (float(later.mean(name)[0]) for name in ("write_latency_p99", "visible_after_p999"))
eventual, strong = (trade.sel(model=name) for name in stores)


def claim_tail():
    """Few readers miss the comment, but some miss it for a long time

    It depends on the slowest replica, while the time to save depends on the fastest
    """
    assert saved < 0.008 and visible > 1
    formula = 0.06 * np.exp(-later.coords["t"] / 0.35)
    assert abs(later.mean("stale_fraction") / formula - 1).max() < 0.15


def claim_remedies():
    """Waiting for two servers or buying faster disks changes almost nothing

    Removing the long stalls helps most.
    """
    before, confirmed, quicker, asked, calm = (runs.mean("visible_after_p999") for runs in helped.values())
    assert min(confirmed, quicker) > 0.85 * before and 10 * calm < asked < before / 4


def claim_convergence():
    """Replicas converge once writes stop, provided that lost writes are repaired

    without repair they may never agree
    """
    long = large | dict(r=1, w=1, write_until=6, duration=60, heal_time=0, delay="exponential(20ms)")
    mended, alone = (dl.sweep(STORE, **long, anti_entropy=every, reps=5, seed=2) for every in (5, None))
    assert mended.mean("divergent_keys") == 0 and alone.array["divergent_keys"].min() > 50
    assert split.divergent_keys == 0


def claim_trade():
    """writes are faster and succeed during a partition, but reads can be stale

    The strong one also fails the users whose site is cut off
    """
    assert strong["S0.success_ratio"] == strong["S1.success_ratio"] == 1 > strong["S2.success_ratio"]
    assert eventual.mean("write_latency_p50") < strong.mean("write_latency_p50")
    assert eventual.mean("success_ratio") > 0.995 and strong.mean("success_ratio") < 0.9
    assert strong.mean("stale_fraction") == 0 < eventual.mean("stale_fraction")


def claim_invariants():
    """A write that depends on a stale read can break an invariant"""
    for feature in late_features.FEATURES.values():
        fresh, _, holds = late_features.play(feature, is_late=False)
        stale, _, still_holds = late_features.play(feature, is_late=True)
        assert holds and still_holds == (fresh == stale)


def claim_overlap():
    """Nobody misses it once the two numbers add up to more than three"""
    sizes = dl.sweep(READS, **chat | dict(trials=5000), r=[1, 2, 3], w=[1, 2, 3], t=0.001, reps=5, seed=4)
    for r, w in np.ndindex(3, 3):
        assert (sizes.sel(r=r + 1, w=w + 1).mean("stale_fraction") == 0) == (r + w + 2 > 3)
    assert sizes.sel(r=1, w=3).mean("write_latency_p99") > 0.5


def check_exact_formula():
    exact = dl.sweep(READS, write_delay=busy, r=[1, 2], w=1, t=0.01, trials=5_000, reps=20, seed=2)
    check("stale reads if every disk is busy", "theory", exact, column="stale_fraction")


def numbers():
    says("the comments are saved within # ms, yet it takes # s until", 1000 * saved, visible)
    says("Without repair, # keys still", repairs.mean("divergent_keys")[0])
    says("needs # ms for a typical write, and the strong one # ms", *1000 * trade.mean("write_latency_p50"))


def edit_1():
    mine = edited("w=1", "n=[2, 3, 5, 9]").mine
    for seconds in mine.mean("visible_after_p999"):
        says("it stays at # s", seconds)
    assert (np.diff(mine.mean("write_latency_p99")) < 0).all()


def edit_2():
    stalls = 'read_delay="mixture(0.94: lognormal(median=4ms, sigma=0.3), 0.06: exponential(350ms))"'
    reads = "times = {", 'times = {"99 % are read": "read_latency_p99", '
    saving = edited("r=[1, 2, 3]").mine
    reading = edited(reads, "w=2", "r=[1, 2, 3]", stalls).mine
    two, one = saving.sel(w=2, r=2), saving.sel(w=1, r=3)
    assert two.mean("visible_after_p999") == one.mean("visible_after_p999") == 0
    says("save in # ms, and", 1000 * two.mean("write_latency_p99"))
    says("r=3 in # ms", 1000 * one.mean("write_latency_p99"))
    says("grows from # s to # s and # s", *reading.mean("read_latency_p99"))


def edit_3():
    stalls = 'write_delay="mixture(0.94: lognormal(median=4ms, sigma=0.3), 0.06: exponential(350ms))",'
    others = 'ack_delay="2ms", read_delay="2ms", response_delay="2ms",'
    mine = edited(
        (stalls, ""), (others, 'latencies=["linkedin_ssd", "linkedin_disk", "yammer"],'), "w=1"
    ).mine
    says("Yammer save in # and # ms", *1000 * mine.mean("write_latency_p99")[1:])
    says("stale for about # ms", 1000 * mine.mean("visible_after_p999")[1], to=10)
    says("ms and # s.", mine.mean("visible_after_p999")[2])


def edit_own_replicas():
    """If you have the latencies of your own replicas"""
    with open("replicas.csv", "w") as file:
        file.write("write_ms\n" + "4\n" * 95 + "200\n" * 5)
    stalls = 'write_delay="mixture(0.94: lognormal(median=4ms, sigma=0.3), 0.06: exponential(350ms))"'
    measured = 'write_round_trip=dl.empirical.from_csv("replicas.csv", "write_ms", unit="ms")'
    mine = edited((stalls, measured), ('ack_delay="2ms",', ""), warns=["input"]).mine
    assert np.allclose(mine.mean("write_latency_p99"), [0.004, 0.004, 0.2], rtol=0.05)
