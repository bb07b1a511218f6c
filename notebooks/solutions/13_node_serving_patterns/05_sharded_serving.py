"""The conclusions of L13.05. The tests run them with the notebook's variables."""

TIER = "caching.tier"
ROUGH = catalogue | dict(recompute="exponential(10ms)", delay="exponential(1ms)")
LIMITED = ROUGH | dict(shards=16, workers=3, timeout=1, warmup=0, duration=50, seed=2)
usual = sharded.mean("origin_rate")[-1]


def final_hits(**changes):
    hits = dl.run(TIER, **LIMITED | changes, keep="load").tables["load"]["hit_ratio"][-5:]
    return hits["num"].sum() / hits["den"].sum()


def claim_room():
    """Replicas do not relieve the database.

    Replicas of a cache share the reads, but do not raise the hit ratio.

    Shards add up their memory
    """
    reads = replicated.mean("origin_rate")
    assert abs(reads / reads[0] - 1).max() < 0.03 and replicated.mean("imbalance").max() < 1.15
    large = dl.sweep(TIER, **ROUGH | dict(capacity=8000), **runs).mean("origin_rate")
    assert large * 0.9 < usual < large * 1.15 < reads[0] / 10


def claim_settled():
    """Its database manages 300 reads a second, over four times its usual load."""
    later = dl.run(TIER, **catalogue, shards=16, warmup=120, duration=170, seed=2).origin_rate
    assert abs(later / usual - 1) < 0.08 and 4 < 300 / later < 5


def claim_hot_keys():
    """A popular key makes a hot shard. Copies of a few hot keys even out the load, and cost little room"""
    cooled = dl.sweep(TIER, **ROUGH, shards=16, replicas=8, hot_keys=20, **runs | dict(reps=2, seed=9))
    assert cooled.mean("imbalance") < 1.5 and sharded.mean("imbalance")[-1] > 2
    assert cooled.mean("origin_rate") < 1.25 * usual


def claim_never_refills():
    """A cache never refills if its misses keep the database from answering in time, and late replies are not stored

    A short queue breaks the cycle, if the database can work through it within the timeout

    A ring avoids the overload here

    Any event that empties a cache can start this
    """
    grows = dict(change=1, change_at=2)
    assert final_hits(**grows, algorithm="modulo", duration=300) < 0.6
    for seed in (2, 3):
        short, too_long = (final_hits(**grows, algorithm="modulo", queue=n, seed=seed) for n in (100, 400))
        assert short > 0.95 and too_long < 0.6
    assert dl.sweep(TIER, **LIMITED | grows | dict(duration=10, reps=5)).mean("success_ratio") == 1
    assert final_hits(purge_at=2) < 0.6


def claim_lost_shard():
    """losing one of 16 shards roughly triples the database's load

    Losing the hot shard multiplies it by about five
    """
    for seed in range(3):
        brief = catalogue | dict(shards=16, warmup=3, duration=5, seed=seed)
        lookups = dl.run(TIER, **brief, keep="cache_totals").tables["cache_totals"]["hit_ratio"]["den"]
        lost = dl.run(TIER, **brief, faults=f"kind=crash, node={1 + lookups.argmax()}, time=3s")
        assert 4.3 < lost.origin_rate / usual < 7
    down = dict(shards=16, faults="kind=crash, node=5, time=3s", warmup=3, duration=5, reps=16, seed=3)
    assert 2.3 < dl.sweep(TIER, **catalogue, **down).mean("origin_rate") / usual < 4


def check_replicas_miss_like_one_cache():
    one = dl.sweep("caching.eviction", keys=10_000, zipf=1, capacity=500, request_count=30_000, reps=2)
    check("database reads with replicas", 2000 * one.theory("miss_ratio"), replicated, column="origin_rate")


def check_keys_that_move():
    ways = dict(algorithm=["modulo", "ring"], nodes=16, keys=5000, reps=20, seed=1)
    check("keys moved: 16/17 and 1/17", "theory", dl.sweep("sharding.hash_placement", **ways), column="moved")


def numbers():
    says("With sixteen, # reads a", replicated.mean("origin_rate")[-1])
    says("With sixteen shards, it is #.", usual)
    says("of 16 shards has # times the", sharded.mean("imbalance")[-1])
    hits = joins["remainder"].tables["load"]["hit_ratio"][-30:]
    says("stays at about # % hits.", 100 * hits["num"].sum() / hits["den"].sum())


def hits_at_the_end(*changes):
    """The hit ratio of "Your turn" in per cent, long after the shards have doubled."""
    hits = edited(*changes, 'keep="load"').mine.sel(change=16).series["load"]["hit_ratio"]
    return 100 * hits[..., -3:].mean(axis=(-2, -1))


def edit_1():
    three, four = hits_at_the_end("workers=[3, 4]")
    says("sticks at about # %", three)
    assert four > 95


def edit_2():
    short, long = hits_at_the_end("queue=[280, 320]")
    assert short > 95 and long < 90


def edit_3():
    assert hits_at_the_end('pattern="read_through"') > 95


def edit_own_times():
    """To use the times of your own database"""
    with open("queries.csv", "w") as file:
        file.write("ms\n" + "2\n4\n9\n" * 1000)
    assert hits_at_the_end('query=dl.empirical.from_csv("queries.csv", "ms", unit="ms")') > 95
