"""The conclusions of L09.07. The tests run them with the notebook's variables."""

TIER = "caching.tier"
ROUGH = prices | dict(recompute="exponential(200ms)", delay="exponential(1ms)", duration=1000, reps=2, seed=2)


def claim_race():
    """the TTL hardly changes that share

    Even if every delete arrives, a slow fill can put an old value back

    a longer TTL makes stale reads older, but hardly more frequent
    """
    runs = dl.sweep(TIER, **ROUGH, ttl=[5, 300])
    short, long = runs.mean("stale_fraction")
    assert 0.01 < short < long < 1.5 * short
    assert runs.mean("staleness_max")[0] < 7 and runs.mean("staleness_max")[1] > 25


def claim_unpopular():
    """a longer TTL brings several times the hits, and with them several times the stale reads"""
    runs = dl.sweep(TIER, **ROUGH | dict(read_rate=5, write_rate=1, duration=10_000), ttl=[5, 300])
    hits, stale = runs.mean("hit_ratio"), runs.mean("stale_fraction")
    assert hits[1] > 3 * hits[0] and stale[1] > 3 * stale[0]


def claim_leases():
    """With leases, the cache refuses every fill that a delete has overtaken"""
    runs = dl.sweep(TIER, **ROUGH, lease=10)
    assert runs.mean("stale_fraction") == 0 < runs.mean("refused_fills")
    assert dl.search_schedules(TIER, operations=4, lease=10, crashes=1).holds


def claim_updates():
    """Updating the entry adds a race between writers"""
    assert dl.search_schedules(TIER, operations=2, read_rate=0).holds
    assert dl.search_schedules(TIER, operations=4, invalidate="update", lease=10).broken


def claim_lost_deletes():
    """When deletes are lost, a shorter TTL means fewer stale reads"""
    short, long = dl.sweep(TIER, **ROUGH, lease=10, invalidate_loss=0.1, ttl=[3, 100]).mean("stale_fraction")
    assert 0 < short < long / 3


def claim_versions():
    """the cache refuses any fill that is older than the marker"""
    versioned = tea | dict(initial_cache="cold", version_check=True, seed=107)
    assert dl.run(TIER, **versioned).refused_fills == 1
    assert dl.run(TIER, **versioned, faults=restart).stale_keys == 1


def check_formula():
    check("stale reads, by the formula", ttls.mean("hit_ratio") * 0.1 * 0.2, ttls, column="stale_fraction")


def check_no_old_value_is_stored_with_a_lease():
    leased = dl.sweep(TIER, **prices, lease=10, duration=300, reps=4, seed=1)
    check("old values stored in spite of a lease", 0, leased, column="stale_sets")


def numbers():
    says("Although every delete arrives, # % of the", 100 * ttls.mean("stale_fraction")[-1])
    says("about # s with the shortest TTL, and # s with", *ttls.mean("staleness_max")[[0, -1]])
    says("Here it grows only from # % to # %", *100 * ttls.mean("hit_ratio")[[0, -1]])


def stale_percent(*changes):
    """With deletes, and with updates."""
    mine = edited(*changes).mine
    return [100 * mine.sel(invalidate=way).mean("stale_fraction") for way in ("delete", "update")]


def edit_1():
    deleting, updating = stale_percent('lease="10s"', 'delay="exponential(50ms)"')
    says("and updates about # %", updating.mean())
    assert not deleting.any()


def edit_2():
    says("rise from # % to # %", stale_percent()[0][3], stale_percent("zipf=1")[0][3])


def edit_3():
    deleting, _ = stale_percent(
        "read_rate=5, write_rate=1, recompute=0.2, duration=20_000", "ttl=[5, 30, 300]"
    )
    assert 3.5 < deleting[-1] / deleting[0] < 4
