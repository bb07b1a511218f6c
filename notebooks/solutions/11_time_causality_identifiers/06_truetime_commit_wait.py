"""The conclusions of L11.06. The tests run them with the notebook's variables."""

CLOCKS = "clocks.physical"
full, hasty = (dl.run(CLOCKS, **pair, wait_factor=factor) for factor in (2, 1))
drifting = dl.sweep(CLOCKS, **spanner, duration=160, warmup=40, reps=10, seed=1)


def claim_full_wait():
    """After the full wait of twice the bound, none does.

    Every write that begins afterwards gets a higher timestamp.

    This argument needs no agreement between the nodes, not even on ε.
    """
    assert not waits.mean("inversions")[4:].any() and full.lost_updates == 0
    rough = dict(nodes=10, write_gap="exponential(0.1ms)", replication="exponential(2ms)", duration=200)
    runs = dl.sweep(CLOCKS, **spanner, **rough, clock_spread=["random", "worst"], reps=5, seed=2)
    assert not runs.mean("lost_updates").any() and not runs.mean("violations").any()


def claim_shorter_wait():
    """of the cancellations still get the lower timestamp

    a shorter one lets writes that follow each other closely get the wrong order

    The time between the two writes counts towards the wait

    Both clocks have kept their bounds.

    Good clocks are not enough: the wait has to cover the errors of both.
    """
    assert 10 < guess.measured < 14 and abs(full.latency_mean - 0.014) < 1e-6
    assert dl.sweep(CLOCKS, **market, wait_factor=1.9, reps=20, seed=2).mean("inversions") > 0
    gaps = market | dict(write_gap=["2ms", "7ms"])
    slower = dl.sweep(CLOCKS, **gaps, wait_factor=1, reps=5, seed=2)
    assert 0.03 < slower.mean("inversions")[0] < 0.1 and slower.mean("inversions")[1] == 0
    assert hasty.lost_updates > 0 and hasty.out_of_bound == 0


def claim_overlap():
    """The wait overlaps replication, so a write takes the longer of the two."""
    copies = dl.sweep(CLOCKS, **market, replication=["4ms", "30ms"], reps=2, seed=2)
    assert abs(copies.mean("latency_mean") - [0.014, 0.03]).max() < 0.0002


def claim_bound():
    """A write pays for the bound, however small the actual error is."""
    bound = drifting.mean("error_bound_mean")
    assert abs(bound - 0.004) < 0.0001 and abs(drifting.mean("latency_mean") - 2 * bound) < 0.0003
    assert drifting.mean("offset_mean") < bound / 2


def claim_jump():
    """The guarantee is only as good as the bound."""
    assert jumped(0.006, 0, 0.008).ok and jumped(0.017, 1, -0.008).goals[0].ok


def claim_lost_server():
    """A lost time server makes writes slow, not wrong."""
    cut = dl.faults(dl.fault("isolate", node=0, at=40))
    alone = dl.sweep(CLOCKS, **spanner, faults=cut, duration=600, reps=5, seed=2)
    assert alone.mean("latency_max") > 0.2 and alone.mean("lost_updates") == 0


def check_wrong_order_by_formula():
    check("pairs in the wrong order, by formula", "theory", waits, column="inversions")


def check_bounds_cover_the_drift():
    check("clocks outside their bound, and writes out of order", 0, drifting, column="violations")


def numbers():
    says("a wait of 7 ms, # % of", guess.measured)
    says("such a counter takes only # writes a", waits.mean("throughput")[4])
    says("grows between synchronisations, and averages # ms. A", 1000 * clock["error_bound"].mean())


def edit_1():
    mine = edited('write_gap="5ms", wait_factor=[1.2, 1.3]').mine
    assert list(mine.sel(clock_spread="worst clocks").mean("inversions") > 0) == [True, False]
    assert not edited('write_gap="14ms"').mine.mean("inversions").any()


def edit_2():
    mine = edited('wait_factor=0, replication=["1ms", "5ms", "10ms", "15ms"]').mine
    assert not mine.sel(replication="15ms").mean("inversions").any()
    says("With 10 ms, # % are, or # % with", *100 * mine.sel(replication="10ms").mean("inversions"))


def edit_3():
    cut = 'faults=dl.faults(dl.fault("isolate", node=0, at="2s"))'
    mine = edited(
        "wait_factor=2, drift=200, duration=[20, 100, 500]", cut, then='mine.plot(y="latency_max")'
    ).mine
    assert not mine.mean("inversions").any()
    says("slowest write takes # s after", mine.sel(duration=500).mean("latency_max").max())


def edit_4():
    with open("replication.csv", "w") as file:
        file.write("ms\n" + "3\n4\n8\n" * 1000)
    own = 'replication=dl.empirical.from_csv("replication.csv", "ms", unit="ms")'
    for error, added in ('clock_error="7ms"', 9), ('clock_error="1ms"', 0):
        mine = edited(own, error, ('y="inversions"', 'y="latency_mean"')).mine
        latency = 1000 * mine.sel(clock_spread="random clocks").mean("latency_mean")
        assert abs(latency[-1] - latency[0] - added) < 0.2
