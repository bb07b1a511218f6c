"""The conclusions of L11.07. The tests run them with the notebook's variables."""

from distlab.lesson.graders import snowflake

IDS = "clocks.id_generator"
uuid4, short = dl.run(IDS, ids=1, scheme="uuid4"), dl.run(IDS, ids=1, scheme="random", id_bits=64)
late = 100 * orders.mean("inversions")
scattered, appended = (inserts.sel(scheme=one) for one in ("UUIDv4", "UUIDv7"))
jumps, ignored, twins = mishaps.values()


def claim_out_of_order():
    """Even with perfect clocks, # % of the Snowflake ids are out of order

    With timestamps in whole milliseconds, that is so even with perfect clocks

    ULID and plain UUIDv7 do no better than Snowflake. Fractions of a millisecond help only while the clocks
    are nearly perfect.
    """
    every = dl.sweep(IDS, **shop, scheme=kinds, skew=["0ms", "1ms", "5ms", "20ms"], reps=5, seed=3)
    *shares, finer = (every.sel(scheme=one).mean("inversions") for one in kinds)
    assert finer[0] < 0.001 and finer[1] > 0.15 and abs(finer - shares[0])[2:].max() < 0.03
    assert all(share[0] > 0.15 and share[2] > 0.5 and abs(share - shares[0]).max() < 0.03 for share in shares)
    longer = dl.sweep(IDS, **shop | dict(ids=100_000), reps=3, seed=3)
    assert abs(longer.mean("inversions") - shares[0][0]) < 0.01


def claim_traffic():
    """try 10 orders a second, as in a test, where the problem almost hides"""
    rough = shop | dict(skew="5ms", reps=5, seed=3)
    assert 0 < dl.sweep(IDS, **rough | dict(arrival_rate=10)).mean("inversions") < 0.03
    assert dl.sweep(IDS, **rough | dict(generators=1)).mean("inversions") == 0


def claim_limit():
    """are in order if they were made more than twice the largest clock error plus 1 ms apart"""
    for scheme in kinds.values():
        worst = dl.sweep(IDS, **shop, scheme=scheme, skew="5ms", clock_spread="worst", reps=5, seed=3)
        widest = 0.01 if scheme == "uuid7_fraction" else 0.011
        assert widest - 0.0005 < worst.array["lookback_max"].max() <= widest + 1e-6


def claim_unique():
    """if worker numbers differ and no generator reuses a timestamp and sequence number

    A timestamp alone does not make an id unique.

    a last timestamp that is kept only in memory is gone after a restart, which breaks rule 4
    """
    assert jumps.mean("duplicates") == 0 and (ignored.array["duplicates"] > 0).all()
    assert (twins.array["duplicates"] > 0).all()
    back = dl.fault("clock_jump", node=1, amount=-1, at=2)
    restart = dl.faults(back, dl.fault("crash", node=1, at=2, lasts=0.1))
    assert (dl.sweep(IDS, **shop, faults=restart, reps=5, seed=3).array["duplicates"] > 0).all()


def claim_birthday():
    """safe while the ids that could collide are far fewer than the square root of the possible values"""
    draws = dl.sweep(IDS, scheme="random", id_bits=20, ids=[32, 1024], rows=0, reps=400, seed=3)
    few, root = draws.mean("collision")
    assert few < 0.01 and 0.3 < root < 0.5


def claim_index():
    """Rough order keeps inserts on a few pages of an index, where random ids scatter them."""
    assert scattered.mean("pages_dirtied")[-1] > 990 and appended.mean("pages_dirtied").max() < 10
    assert dl.sweep(IDS, **shop, scheme="uuid7", skew="20ms", reps=5, seed=3).mean("pages_dirtied") < 10


def claim_running_ahead():
    """A generator can also keep counting from its last timestamp, ahead of its clock."""

    def runs_ahead(now, worker, last_time, last_sequence):
        time, sequence = divmod(max(now * 4096, last_time * 4096 + last_sequence + 1), 4096)
        return (time * 1024 + worker) * 4096 + sequence

    ahead = dl.sweep(IDS, **shop, rollback="1s", when_exhausted="run_ahead", reps=5, seed=3)
    assert snowflake.grader(runs_ahead).ok and ahead.mean("duplicates") == ahead.mean("latency_max") == 0


def check_ties_by_formula():
    check("Snowflake ids out of order with perfect clocks", "theory", orders.sel(skew=0), column="inversions")


def check_no_duplicates_with_rule_3():
    check("duplicates when clocks are set back", 0, jumps, column="duplicates")


def numbers():
    says("reaches 50 % at only # billion ids.", short.ids_at_risk / 1e9)
    says("probability of about 1 in # trillion. A", 1e-12 / uuid4.lifetime_collision)
    says("Even with perfect clocks, # % of", late[0])
    says("of up to 5 ms, # % are.", late[3])
    says("table, 1,000 random ids change # pages: nearly", scattered.mean("pages_dirtied")[-1])
    says("near the end, and change #.", appended.mean("pages_dirtied")[-1])
    says("but some orders wait for # s.", jumps.mean("latency_max"))
    says("Without it, # % of the ids", 100 * ignored.mean("duplicates") / shop["ids"])
    says("with the same worker number, # % of", 100 * twins.mean("duplicates") / shop["ids"])


def edit_1():
    no_skew = 'skew=["0ms", "2ms", "5ms", "10ms"],', ""
    mine = edited(no_skew, 'scheme="sequence", sequence_cache=[1, 10, 100]', warns=["unsettled"]).mine
    none, ten, hundred = mine.mean("lookback_max")
    assert none == 0 and hundred > 2
    says("ids that are # s apart, and blocks", ten)


def edit_2():
    mine = edited(
        'worker_ids="random", skew=0, reps=50, nodes=[25, 35, 50]', then='mine.plot(y="collision")'
    ).mine
    fewer, about_half, more = mine.mean("collision")
    assert fewer < 0.4 < about_half < 0.6 < more


def edit_3():
    same = 'worker_ids="same", skew=0, ids=100, arrival_rate=[1, 10, 100, 1000]'
    assert list(edited(same, then='mine.plot(y="collision")').mine.mean("collision")[[0, 2]]) == [0, 1]
