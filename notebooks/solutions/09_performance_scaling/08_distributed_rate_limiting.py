"""The conclusions of L09.08. The tests run them with the notebook's variables."""

import numpy as np

LIMITER = "services.rate_limiter"
split, central = (honest.sel(coordination=design) for design in ("split limit", "central bucket"))


def decisions(limiter, seed):
    long = one | dict(duration=300, seed=seed, keep=["decisions"])
    return dl.run(LIMITER, limiter=limiter, **long).tables["decisions"]


def claim_buckets():
    """A token bucket limits the rate in the long run, and lets a burst through at once.

    both buckets admit the very same requests
    """
    for seed in range(1, 6):
        at_once, spaced = decisions("token_bucket", seed), decisions("leaky_bucket", seed)
        passed = ~np.isnan(at_once["wait"])
        assert (passed == ~np.isnan(spaced["wait"])).all() and not passed.all()
        assert not at_once["wait"][passed].any()
        assert np.diff((spaced["time"] + spaced["wait"])[passed]).min() > 1 - 1e-6
        times = at_once["time"][passed]
        ahead = np.arange(len(times)) - times
        assert 2 < (ahead - np.minimum.accumulate(ahead)).max() + 1 <= 3 + 1e-6


def claim_burst():
    """A burst of 6 is near the ideal"""
    rejected = bursts.mean("rejected")
    assert rejected[0] > 0.5 and abs(rejected[5] - 1 / 6) < 0.04


def claim_split():
    """the split limit admits only # a second

    The central bucket admits them all.

    Split limits reject customers whose traffic is uneven, even below their limit.

    Local buckets admit ten times the limit
    """
    without_store = {name: value for name, value in api.items() if name != "central_rtt"}
    uneven = dict(coordination="split", arrival_rate=900, pinned_share=0.5, duration=240)
    longer = dl.sweep(LIMITER, **without_store | uneven, reps=2, seed=2)
    assert abs(split.mean("admitted")[3] - 505) < 10 and abs(longer.mean("admitted") - 505) < 10
    assert split.mean("rejected")[0] < 0.01 and not central.mean("rejected").any()
    assert abs(flood.mean("admitted")[0] / 10_000 - 1) < 0.01


def claim_shared():
    """A central bucket is exact, but costs a round trip for each request.

    leases and gossip keep the average rate with far fewer messages in a flood

    Both pay with larger bursts
    """
    assert flood.mean("overshoot")[2] == flood.mean("false_rejects")[2] == 0
    assert abs(uneven.mean("added_latency_mean")[2] - 0.002) < 1e-6
    assert (abs(flood.mean("admitted")[2:] / 1000 - 1) < 0.03).all()
    assert (uneven.mean("rejected")[2:] < 0.001).all()
    messages = flood.mean("message_rate")
    assert max(messages[3:]) < messages[2] / 10
    spiked = dl.sweep(LIMITER, **api, **designs, **spike, **brief)
    exact, leased, gossip = spiked.mean("peak_burst")[2:]
    assert exact < 200.01 < leased and gossip > 400


def claim_outage():
    """gateways that depend on it reject everything or admit everything"""
    for fail_open in (False, True):
        busy = three | dict(coordination="central", arrival_rate=100, fail_open=fail_open, faults=crash)
        rows = dl.run(LIMITER, **busy, seed=2, keep=["decisions"]).tables["decisions"]
        down = rows[(rows["time"] > 3) & (rows["time"] < 7)]
        assert len(down) > 300 and (np.isnan(down["wait"]) != fail_open).all()


def claim_window():
    """A fixed window can admit twice its limit around a reset, and a sliding one nearly as much.

    The bucket stays within
    """
    fixed, sliding, bucket = edge.mean("peak_admitted")
    _, sliding_long, bucket_long = longer.mean("peak_admitted")
    assert 1900 < fixed <= 2000 and sliding < 1200 and bucket < 1200
    assert 1850 < sliding_long < 2000 and 1150 < bucket_long <= 1200


def check_split_limit():
    check("share rejected, by queueing theory", "theory", split, column="rejected")


def check_sliding_window():
    sliding = edge.sel(limiter="sliding_window")
    check("times that the sliding window admits more than its rule allows", 0, sliding, column="violations")


def numbers():
    says("A burst of 1 rejects # % of the", 100 * bursts.mean("rejected")[0])
    says("the average request then waits # s.", bursts.mean("added_latency_mean")[5])
    says("admits only # a second, and with all of them #.", *split.mean("admitted")[[3, -1]])
    says("makes # messages a second. Leases need #, and gossip #.", *flood.mean("message_rate")[2:], to=100)
    says("a whole second, it admits #, because", longer.mean("peak_admitted")[1])


SOLVED = 'exec(lesson.key["tasks"][task.name]["answer"])\n'


def edit_slow_gossip():
    """Now let the gossip get slower."""
    slowest = edited(("yours = ", f"{SOLVED}yours = "), cell="yours = ").yours.sel(gossip_interval=2)
    says(
        "admits about # a second on average, but about #",
        slowest.mean("admitted"),
        slowest.mean("peak_admitted"),
        to=100,
    )
    bursts = ("gossip_interval=[0.1, 0.3, 1, 2]", '**{"limiter.burst": [50, 200]}')
    small, large = edited(("yours = ", f"{SOLVED}yours = "), bursts, cell="yours = ").yours.mean(
        "peak_admitted"
    )
    assert small < large


def edit_own_limiter():
    """If you have done the task, try"""
    mine = edited(
        ("mine = ", f"{SOLVED}mine = "),
        ("rate_limit=1000, rate_burst=400", "limiter=Limiter"),
        'coordination="gossip"',
        cell="mine = ",
    ).mine
    assert mine.mean("rejected")[-1] == 0


def edit_1():
    def refused(*change, warns=()):
        return 100 * edited(*change, warns=warns).mine.mean("rejected")[-1]

    usual = refused()
    says("the split rejects # %", usual[0])
    says("Leases reject # %", usual[1])
    assert refused("rate_burst=4000", warns=["unsettled"])[0] < 1 and refused("lease_tokens=2")[1] < 1
    assert refused('rate_burst=4000, coordination="split", nodes=[100, 300], warmup=334, duration=360') < 1


def edit_2():
    mine = edited(
        ('"gossip"}', '"gossip", "store": "central"}'), ('y="rejected"', 'y="message_rate", logy=True')
    ).mine
    gossip, store = mine.mean("message_rate").T[2:]
    assert list(gossip > 1.05 * store) == [False, False, True, True, True]
    says("The store needs # messages", store.mean(), to=100)
    says("100 gateways about #", gossip[3], to=10_000)
