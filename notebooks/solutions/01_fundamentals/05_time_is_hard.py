"""The conclusions of L01.05. The tests run them with the notebook's variables."""

CLOCKS, SKEW = "clocks.physical", "clock_difference_mean"
PAIR = dict(nodes=2, drift=20_000, clock_spread="worst", sync_interval="4s", rtt="200ms", path_asymmetry=0.1)
WATCHED = dict(queueing=None, write_gap="0.8s", duration=4.2, warmup=0, sample_interval=0.05, seed=39)


def skew_at(rtt):
    return synced.sel(rtt=rtt).mean(SKEW)


def claim_wrong_order():
    """A skew of 20 ms already puts # % of these pairs in the wrong order

    can reverse events that are closer together than the skew, even if the average gap is much longer

    Last writer wins then discards the later write

    timestamps are sure to give the right order only for events that are further apart than the skew
    """
    wrong = 100 * bids.mean("inversions")
    assert bids.mean("lost_updates")[0] == 0 < bids.mean("lost_updates")[1]
    assert wrong[0] == 0 and 8 < wrong[1] < 10 and 48 < wrong[-1] < 51
    longer = dl.sweep(CLOCKS, **auction, **apart(20), duration="10h", reps=2, seed=2)
    assert 0.085 < longer.mean("inversions") < 0.095
    spaced = auction | dict(write_gap="uniform(21ms, 179ms)")
    assert dl.sweep(CLOCKS, **spaced, **apart(20), reps=5, seed=2).mean("inversions") == 0


def claim_drift():
    """Clocks drift, so the skew between them grows until they are synchronised.

    The skew is smaller now, but not zero

    Here it is 96 ms
    """
    run = dl.run(CLOCKS, **PAIR, **WATCHED, keep="clocks")
    clocks = run.series["clocks"]
    skew = clocks["offset"][::2] - clocks["offset"][1::2]
    assert (skew[1:60] > skew[:59]).all() and 0 < skew[80] < skew[60] / 2 and run.lost_updates == 0
    assert abs(skew[48] - 0.096) < 1e-6
    assert all(skew_at(rtt)[-1] > skew_at(rtt)[0] + 0.04 for rtt in (0.001, 0.1))


def claim_floor():
    """Synchronising more often cannot remove the error that comes from unequal message delays."""
    eager = dict(nodes=2, rtt="100ms", sync_interval=0.2, duration=300, write_gap=None, reps=5, seed=2)
    equal, unequal = dl.sweep(CLOCKS, **eager, path_asymmetry=[0, 0.2]).mean(SKEW)
    assert equal < 0.001 and abs(unequal - 0.02) < 0.001 and abs(skew_at(0.1)[:3] - 0.02).max() < 0.002


def claim_rate_correction():
    """That removes most of the rise on the right, but not the floor on the left."""
    clocks = dict(nodes=2, drift=50, clock_spread="worst", path_asymmetry=0.2, write_gap=None)
    seldom = dict(sync_interval=1024, duration="20h", warmup="5h", sample_interval=60, reps=3, seed=2)
    close, distant = dl.sweep(CLOCKS, **clocks, **seldom, rtt=["1ms", "100ms"], rate_correction=0.5).mean(
        SKEW
    )
    assert close < skew_at(0.001)[-1] / 10 and abs(distant - 0.02) < 0.002


def claim_future():
    """silently discards later writes, even after the clock has been corrected"""
    jump = dl.fault("clock_jump", node=0, amount=2, at="2s")
    longer = WATCHED | dict(duration=5, faults=dl.faults(jump), keep=["writes", "syncs"])
    tables = dl.run(CLOCKS, **PAIR, **longer).tables
    assert tables["writes"]["lost"].tolist() == [False, False, False, True, True, False]
    assert tables["syncs"]["time"].max() < tables["writes"]["start"][4]


def claim_winner():
    """Who should have won, and who did?"""
    assert BIDDERS["Dev"] == 4 and stamps["lost"][4] and BIDDERS["Eva"] == stamps["timestamp"].argmax()


def check_formula():
    check("pairs in the wrong order, by formula", "theory", bids, column="inversions")


def numbers():
    says("already puts # % of these pairs", 100 * bids.sel(ms_apart=20).mean("inversions"))
    says(
        "stays at # ms with the distant server, and at # ms", 1000 * skew_at(0.1)[0], 1000 * skew_at(0.001)[0]
    )
    says("Eva really bid at # ms, and Dev at # ms", *1000 * stamps["start"][[BIDDERS["Eva"], BIDDERS["Dev"]]])


def edit_rate_correction():
    """It counts the writes that five nodes lose."""
    drifting, learning = (edited(f"rate_correction={share}").mine.mean("lost_updates") for share in (0, 0.5))
    assert (learning < drifting).all()


def edit_1():
    assert list(edited().mine.mean("lost_updates") < 0.01) == [True, True, False, False]
    says(
        "nearest server loses # %",
        100 * edited('write_gap="exponential(5ms)"').mine.mean("lost_updates").min(),
    )


def edit_2():
    mine = edited("commit_wait=True", then='mine.plot(y="latency_mean")').mine
    assert not mine.mean("lost_updates").any()
    says("waits for # to # ms", *1000 * mine.mean("latency_mean")[[0, -1]])


def edit_3():
    lost = 100 * edited("commit_wait=True", "jump_rate=0.001", warns=["guarantee"]).mine.mean("lost_updates")
    says("jumps lose # to # %", lost.min(), lost.max())
