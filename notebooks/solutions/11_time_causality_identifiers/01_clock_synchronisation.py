"""The conclusions of L11.01. The tests run them with the notebook's variables."""

CLOCKS = "clocks.physical"
ERROR = "sync_error_mean"


def first_sync(**changes):
    return dl.run(CLOCKS, **exchange | changes, keep="syncs").tables["syncs"][0]


def claim_arithmetic():
    """confine the offset to an interval as wide as the round-trip delay, and NTP takes its middle

    The error is half the difference between the two travel times, so it is at most half the delay.

    Now t2 − t1 is 70 ms

    which is 15 ms too much

    The estimate can be wrong without any sign of it, but the bound still holds.
    """
    for share in (-1, -0.3, 0, 0.75, 1):
        found = first_sync(path_asymmetry=share)
        assert abs(found["offset"] - 0.02 * share) < 1e-8 and abs(found["round_trip"] - 0.04) < 1e-8
        assert abs(found["correction"] - found["offset"] - 0.05) < 1e-8
        assert abs(found["error_bound"] - 0.02) < 1e-8
    noted = [float(e.fields["reads"].split()[0]) for e in lesson.walks[0].events if "puts noted" in e.text]
    assert [round(reading - noted[0]) for reading in noted] == [0, 70, 80, 50]


def claim_averaging():
    """the clock stays about # ms off, however often the node asks

    With equal paths, averaging does shrink the error. The error bound is the same in both cases.

    removes random delays that are alike in both directions, but not a lasting difference between the paths
    """
    assert (unequal.mean(ERROR) > 0.0049).all() and equal.mean(ERROR)[-1] < equal.mean(ERROR)[0] / 5
    assert abs(equal.mean("error_bound_mean") - unequal.mean("error_bound_mean")).max() < 0.0003
    many = dl.sweep(CLOCKS, **path | dict(samples=640, reps=2, seed=2), path_asymmetry=0.5)
    assert abs(many.mean(ERROR) - 0.005) < 0.0001


def claim_fastest():
    """gives a tighter bound than the mean

    That does not remove a difference between the paths either.
    """
    both = dl.sweep(CLOCKS, **path | dict(samples=8, filter=["fastest", "mean"], seed=2), path_asymmetry=0.5)
    fastest, mean = both.mean("error_bound_mean")
    assert fastest < mean and (both.mean(ERROR) > 0.0048).all()


def claim_drift():
    """it lets the bound grow at the largest rate that its clock may have

    adds 1 ms to its bound every 20 seconds
    """
    drifting = dict(nodes=1, drift=50, sync_interval=1000, write_gap=None, sample_interval=20)
    bounds = dl.run(CLOCKS, **drifting, seed=2, keep="clocks").series["clocks"]["error_bound"]
    assert (abs(bounds[1:] - bounds[:-1] - 0.001) < 1e-6).mean() > 0.95
    assert dl.sweep(CLOCKS, **drifting, reps=20, seed=2).mean("violations") == 0


def claim_peak():
    """The bound is largest just before an exchange.

    A tight bound needs both a short round trip and frequent exchanges.
    """
    slow = dict(rtt="0.2ms", drift=15, sync_interval=64, queueing=None, write_gap=None, sample_interval=3.7)
    found = dl.run(CLOCKS, **slow, seed=2)
    assert found.error_bound_mean < 0.001 and abs(found.error_bound_max - (0.0001 + 64 * 15e-6)) < 1e-5
    grid = dl.sweep(CLOCKS, **slow | dict(rtt=["0.2ms", "2ms"], sync_interval=[16, 256]), reps=3, seed=2)
    assert (grid.mean("error_bound_max") < 0.001).sum() == 1


def check_error_by_formula():
    check("error after synchronising, by formula", "theory", unequal, column=ERROR)


def check_clocks_keep_their_bounds():
    check("clocks outside their error bound", 0, equal, unequal, column="violations")


def numbers():
    says("ms, the clock stays about # ms off,", guess.measured)


def edit_1():
    mean, fastest = 1000 * edited('queueing="uniform(0ms, 10ms)"').mine.sel(samples=16).mean(
        "sync_error_mean"
    )
    says("the mean wins: # ms against # ms", mean, fastest)
    rare = edited('queueing="lognormal(median=1ms, p99=100ms)"').mine
    says("by far: # ms against # ms", *1000 * rare.sel(samples=16).mean("sync_error_mean")[::-1])


def edit_2():
    nearby = 'rtt="0.2ms", queueing="exponential(0.1ms)", samples=8, drift=50'
    mine = edited(nearby, "sync_interval=[15, 20]", then='mine.plot(y="error_bound_max")').mine
    often, seldom = mine.sel(filter="fastest").mean("error_bound_max")
    assert often < 0.001 < seldom


def edit_3():
    nearby = 'rtt="0.2ms", queueing="exponential(0.1ms)", samples=8, drift=50, sync_interval=[16, 64]'
    mine = edited(
        nearby,
        'rate_correction=[0, 0.5], filter="fastest"',
        then='mine.plot(y="offset_p99")',
        warns=["unsettled"],
    ).mine
    says("falls from # ms to # ms", *1000 * mine.sel(sync_interval=64).mean("offset_p99"))
    plain, corrected = mine.sel(sync_interval=64).mean("error_bound_max")
    assert 1.7 < corrected / plain < 2
