"""The conclusions of L17.06. The tests run them with the notebook's variables."""

import numpy as np

leader, leaderless = (race.sel(model=name).mean("latency_mean") for name in designs)
simulated = np.array([heights for _, heights in bars.values()])

# In ms, in the order of `sites`: the round trips to California, and to each site's second nearest peer.
TO_LEADER = np.array([0, 21, 85, 118, 156])
TO_MAJORITY = np.array([85, 80, 85, 127, 156])
PAPER = [[85, 107, 170, 211, 250], [78, 81, 81, 135, 151], [155, 163, 163, 265, 303]]


def claim_conflicts_reverse_the_race():
    """With one key, EPaxos is about 30 % slower than Multi-Paxos.

    Concurrent conflicts cost a second one, and then a leader can be faster.
    """
    others = dl.sweep(
        "lab.testbed", model=designs, keys=[1, 256], **world, **load, reps=2, seed=2, progress=False
    )
    one_key, many_keys = (
        others.sel(model="EPaxos").mean("latency_mean") / others.sel(model="Multi-Paxos").mean("latency_mean")
    )
    assert 1.2 < one_key < 1.45 and 0.6 < many_keys < 0.75


def claim_the_union_connects():
    """Conflicting commands find each other because their majorities overlap"""
    assert found.broken == dl.search_schedules(hasty).broken == "connected"
    assert dl.search_schedules(listening).holds


def claim_the_paper_agrees():
    """Their medians in ms are within 12 % of ours"""
    assert np.allclose(PAPER, simulated, rtol=0.12)


def claim_california_gains_nothing():
    """California gains nothing, because it had the leader."""
    gains = simulated[0] - simulated[1]
    assert abs(gains[0]) < 1 and gains[1:].min() > 20


def check_round_trips():
    by_hand = [TO_LEADER + TO_MAJORITY[0], TO_MAJORITY, 2 * TO_MAJORITY]
    assert np.allclose(simulated, by_hand, rtol=0.03)


def numbers():
    says("A write takes # ms, against # ms", 1000 * leaderless[0], 1000 * leader[0])
    says("With 256 keys, it takes # ms", 1000 * leaderless[-1])


def edit_1():
    for keys in "keys=1", "keys=1000":
        says("takes about # ms with any", 1000 * edited(keys).mine.sel(nodes=3).mean("latency_mean"))


def edit_2():
    both = "read_fraction=0.5", ('y="latency_mean"', 'y=["write_latency_mean", "read_latency_mean"]')
    calm, busy = (
        1000 * edited(*both, rate).mine.sel(nodes=5).mean("read_latency_mean")
        for rate in ("arrival_rate=50", "arrival_rate=200")
    )
    says("about # ms at 50 requests", calm, to=10)
    assert busy > 400


def edit_3():
    places, latency = ["Virginia", "California", "Oregon", "Japan", "Ireland"], {}
    for k, first in enumerate(places):
        order = "dl.topology(round_trips)", f"dl.topology(round_trips, nodes={places[k:] + places[:k]})"
        mine = edited(order, ("[1, 4, 16, 256]", "[256]"), cell="round_trips = {").race
        latency[first], without_leader = 1000 * mine.mean("latency_mean")[:, 0]
        assert latency[first] > 1.3 * without_leader
    assert sorted(latency, key=latency.get)[2:] == ["Virginia", "Japan", "Ireland"]
    for best in "California", "Oregon":
        says("with about # ms, and Ireland", latency[best])
