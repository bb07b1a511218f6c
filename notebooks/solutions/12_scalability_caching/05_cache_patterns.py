"""The conclusions of L12.05. The tests run them with the notebook's variables."""

TIER = "caching.tier"
PATTERNS = ["cache_aside", "write_through", "write_behind"]
ROUGH = sale | dict(write_rate=400, delay="exponential(1ms)", duration=250, reps=2, seed=2)
DOWN = dict(faults="kind=crash, node=1, time=5.5s, duration=2s", read_rate=0, duration=10, reps=5, seed=2)


def requests(sweep):
    return sweep.mean("origin_rate") + sweep.mean("origin_write_rate")


def claim_load():
    """requests a second with cache-aside, # with write-through, and # with write-behind

    If a write deletes the entry, the next read misses

    Write-through spares the miss after a write, but every write reaches the database

    Write-behind merges the writes of a key
    """
    runs = dl.sweep(TIER, **ROUGH, pattern=["read_through", *PATTERNS])
    read_through, cache_aside, write_through, write_behind = requests(runs)
    assert abs(cache_aside / (400 + 200 * 400 / 600) - 1) < 0.02
    assert abs(read_through / cache_aside - 1) < 0.01
    assert abs(write_through / 400 - 1) < 0.01 and 95 < write_behind <= 100


def claim_cache_is_down():
    """but writes that go through the cache fail

    Except with write-behind, the cache holds only copies

    can skip the delete and go on

    Write-behind gives up durability
    """
    runs = dl.sweep(TIER, **DOWN, write_rate=100, pattern=["read_through", *PATTERNS])
    around, also_around, via_cache, _ = runs.mean("success_ratio")
    assert around == also_around == 1 and via_cache < 0.85
    assert list(runs.mean("lost") > 0) == [False, False, False, True]


def claim_write_behind():
    """Write-behind confirms fastest, because no writer waits for the database

    write-behind saves no writes if each has a different key
    """
    latency = load.sel(write_rate=400).mean("write_latency_mean")
    assert latency[2] < min(latency[:2]) / 5
    distinct = dict(keys=200_000, read_rate=0, write_rate=200, initial_cache="cold", duration=60, reps=3)
    assert dl.sweep(TIER, **distinct, pattern="write_behind", seed=2).mean("origin_write_rate") > 190


def claim_backlog():
    """If the database cannot keep up with the flushes, the loss is not limited to one flush interval

    Write-through would have made them wait
    """
    assert risk.mean("lost")[0] < 200 and risk.mean("lost")[-1] > 5 * 1400
    assert risk.mean("write_latency_max").max() < 0.001
    waiting = dl.run(TIER, write_rate=1400, read_rate=0, workers=5, pattern="write_through", duration=10)
    assert waiting.write_latency_max > 2


def claim_evicted_before_read():
    """Write-through saves nothing if an entry expires or is pushed out before it is read"""
    crowded = ROUGH | dict(keys=10_000, capacity=100, duration=25)
    cache_aside, write_through = requests(dl.sweep(TIER, **crowded, pattern=PATTERNS[:2]))
    assert abs(write_through / cache_aside - 1) < 0.01


def check_hits_of_cache_aside():
    rates = [50, 200, 400]
    aside = {name: value for name, value in sale.items() if name != "flush_interval"}
    instant = dl.sweep(TIER, **aside | dict(recompute=0, delay=0), write_rate=rates, reps=20, seed=1)
    check(
        "hits, if a fill takes no time", [200 / (200 + rate) for rate in rates], instant, column="hit_ratio"
    )


def check_writes_lost_in_a_crash():
    crashes = dict(crash_rate=0.2, duration=300, read_rate=0, write_rate=200, flush_interval=1)
    often = dl.sweep(TIER, pattern="write_behind", **crashes, reps=20, seed=1)
    check("writes lost in a crash, without a backlog", "theory", often, column="lost_per_crash")


def numbers():
    says(
        "gets # requests a second with cache-aside, # with write-through, and # with",
        *requests(load.sel(write_rate=400)),
    )
    says("the crash loses about #. Writers", risk.mean("lost")[-1], to=100)


def edit_1():
    mine = edited("keys=10_000, zipf=[0, 0.9, 1.1]").mine.sel(pattern="write_behind")
    even, less, enough = mine.mean("origin_write_rate")
    assert even > 380 and less > 210 > enough > 170


def edit_2():
    mine = edited("capacity=50").mine
    saved = 1 - mine.sel(pattern="write_through").mean("origin_rate") / mine.sel(pattern="cache_aside").mean(
        "origin_rate"
    )
    assert 0.2 < saved[0] < 0.3 and (abs(saved[1:]) < 0.03).all()


def edit_3():
    mine = edited("keys=100, flush_interval=[0.35, 0.45]").mine
    shorter, longer = mine.sel(pattern="write_behind").mean("origin_write_rate")
    assert shorter > 200 > longer
