"""The conclusions of L12.06. The tests run them with the notebook's variables."""

import numpy as np

from distlab.lesson.graders import own_eviction

MODEL = "caching.eviction"
miss = {policy: 100 * ratios for policy, ratios in curves.miss_ratio.items()}
today, next_year = (cost.argmin() for _, cost in costs.values())
SHORT = catalogue | dict(request_count=200_000)
brief = dl.sweep(MODEL, **SHORT, capacity=[4000, 7000], ttl=1, reps=2, seed=1).mean("hit_ratio")


def by(worth):
    """The policy that evicts the entry with the least worth, and of equal ones the longest idle."""
    return lambda keys, hits, idle: min(
        (worth(h, i), -i, k) for k, h, i in zip(keys, hits, idle, strict=True)
    )[2]


def claim_misses():
    """Four more points of hit ratio leave the database # % of its load

    going from 95 % to 99 % hits removes four fifths of its requests
    """
    assert abs(load[-1] / load[0] - 0.2) < 0.02


def claim_lru():
    """LRU evicts the entry that has gone longest without a request, so popular keys stay."""
    requests = own_eviction.with_shifts()
    built_in = own_eviction.hits_of("lru", requests)
    assert (own_eviction.hits_of(dl.policies.eviction.LRU, requests) == built_in).all()
    assert built_in.mean() > own_eviction.hits_of("fifo", requests).mean() + 3


def claim_memory():
    """each further point takes more memory than the one before

    So no policy alone takes the catalogue to 99 %

    A better policy gains the most points in a small cache
    """
    assert (np.diff(needed, 2) > 0).all()
    assert sizes[-1] > needed[0] and miss["min"][-1] > 1.5
    assert (np.diff(miss["lru"] - miss["s3_fifo"]) < 0).all()


def claim_what_to_buy():
    """At these prices, you should buy both: more memory, and some more database"""
    assert 0 < today < next_year and needed[0] < tried[next_year] < needed[-1]
    assert 1.2 < 30_000 * misses[next_year] / load[0] < 2


def claim_ttl():
    """A short TTL limits the hit ratio, whatever the size

    What counts is how many requests a product gets within one TTL
    """
    assert brief[0] == brief[1] < 0.9
    quiet = dl.run(MODEL, **SHORT | dict(arrival_rate=100), capacity=10_000, ttl=100, seed=2)
    assert abs(quiet.hit_ratio - brief[1]) < 0.005


def claim_scans():
    """LRU has to fetch its products all over again."""
    with_lru, s3_fifo = (ratios[(times > 10) & (times < 11)].mean() for times, ratios in scanned.values())
    assert with_lru > 1.8 * s3_fifo


def claim_slow_scan():
    """A long, fast scan empties an LRU cache of its popular keys.

    the most popular products keep returning to the front, and LRU loses only the others
    """
    for seed in range(2):
        drawn = dl.run(MODEL, **catalogue | dict(request_count=10_000), keep="stream", seed=seed)
        keys = drawn.table("stream")["key"].astype(int)
        favourites, orders = np.argsort(-np.bincount(keys.astype(np.intp)))[:200], 10**6 + np.arange(5000)
        kept = []
        for scan in (orders, np.column_stack([keys[5000:], orders]).ravel()):
            order = np.concatenate([keys[:5000], scan, favourites])
            given = dict(requests=dl.table({"key": order}), warmup_fraction=1 - 200 / len(order))
            kept.append(dl.run(MODEL, capacity=3000, **given).hit_ratio)
        assert kept[0] == 0 and kept[1] > 0.75


def claim_other_rules():
    """Change it so that it beats LRU"""
    assert own_eviction.grader(by(lambda hits, idle: (hits + 1) / idle)).ok
    scans, shifts = own_eviction.grader("lfu").goals
    assert scans.ok and not shifts.ok


def check_che_approximation():
    check("miss ratios, against a formula for LRU", "theory", growing, column="miss_ratio")


def numbers():
    says(
        "database # % of its load: # requests a second instead of #.",
        100 * load[-1] / load[0],
        load[-1],
        load[0],
    )
    says("A hit ratio of 95 % takes # entries, and 99 % takes #, because", needed[0], needed[-1])
    says("LRU already has # % hits", 100 - miss["lru"][1])
    says(
        "S3-FIFO misses # % where LRU misses # %, and even MIN misses # %",
        *(miss[name][-1] for name in ("s3_fifo", "lru", "min")),
    )
    says("Today, the cheapest size is about #. With", tried[today])
    says("and the cheapest size is about #, with # % hits", tried[next_year], 100 * (1 - misses[next_year]))
    says("the largest cache has # % hits", 100 * brief[1])


def behind_lru(*changes):
    mine = edited(*changes).mine
    return (mine.sel(policy="LRU").mean("hit_ratio") - mine.sel(policy="sampled").mean("hit_ratio")).max()


def edit_1():
    assert behind_lru(("samples=1", "samples=2")) > 0.01 > behind_lru(("samples=1", "samples=5"))


def edit_2():
    newest = "keys[max(drawn, key=lambda k: idle[k])]", "min(zip(idle, keys))[1]"
    mine = edited(newest, "scan_fraction=1, scan_keys=100").mine
    own, lru, best = (mine.sel(policy=one).mean("hit_ratio") for one in ("sampled", "LRU", "MIN"))
    assert not lru.any() and (abs(own - best) < 0.01).all()
    says("equals MIN: # % with", 100 * own[-1])


def edit_3():
    mine = edited("zipf=0").mine
    chance, lru, best = (mine.sel(policy=one).mean("hit_ratio") for one in ("sampled", "LRU", "MIN"))
    assert (abs(lru - chance) < 0.005).all() and (best > 2 * chance).all()


def edit_sweep_an_argument():
    """An argument with a default, such as `weight=2`, can be swept too"""
    own = (
        "def evict(keys, hits, idle, weight=2):\n"
        "    return max(zip(idle, hits, keys), key=lambda e: e[0] - weight * e[1])[2]\n"
    )
    axis = (
        'policy={"yours": evict, "LRU": "lru", "S3-FIFO": "s3_fifo"}',
        'policy=evict, **{"policy.weight": [1, 2, 4]}',
    )
    yours = edited(("yours = ", own + "yours = "), axis, cell="yours = dl.sweep(").yours
    light, _, heavy = yours.sel(capacity=30).mean("hit_ratio")
    assert heavy > light


def edit_own_requests():
    """Replace `requests` with the path of a web server's access log"""
    line = '10.0.0.1 - - [01/Jan/2025:12:00:{:02} +0000] "GET /product/{} HTTP/1.1" 200 512\n'
    keys = [n * n % 97 % (1 + n % 40) for n in range(600)]
    files = {
        "access.log": "".join(line.format(n // 10, key) for n, key in enumerate(keys)),
        "table.csv": "key,size\n" + "".join(f"/product/{key},512\n" for key in keys),
        "keys.txt": "".join(f"/product/{key}\n" for key in keys),
    }
    shown = set()
    for name, text in files.items():
        with open(name, "w") as file:
            file.write(text)
        turn = edited(
            ("dl.miss_ratios(", "(own := dl.miss_ratios("),
            (".plot()", ").plot()"),
            f"requests={name!r}",
            cell="default_rng(1).zipf",
        )
        shown.add(tuple(turn.own.miss_ratio["lru"]))
    assert len(shown) == 1
