"""The conclusions of L04.01. The tests run them with the notebook's variables."""

import numpy as np

ROUND_TRIP = 0.08
RANDOM_DELAY = "exponential(40ms)"


def random_delays(name):
    """Return the settings that make the delays between the sites of this store random."""
    if name == "multi-leader":
        return dict(delay=RANDOM_DELAY)
    pairs = ("ab", "ac", "bc")
    return dict(links="; ".join(f"from={start}, to={end}, delay={RANDOM_DELAY}" for start, end in pairs))


def calm_day(name, **changes):
    model, store = stores[name]
    return dl.sweep(model, **hotels | store | dict(duration=5, keys=20) | changes, reps=3, seed=2)


def claim_losses():
    """The two stores that acknowledge a single copy lose bookings to the partition.

    The two that wait for a majority lose none to it

    Whether a partition loses acknowledged writes depends on what the acknowledgement waits for
    """
    for name, (model, store) in stores.items():
        rough = dl.sweep(model, **hotels | store | cut_off(30) | random_delays(name), reps=4, seed=2)
        for lost in tests[name].array["lost"][-1], rough.array["lost"]:
            assert lost.all() if name in ("one leader, async", "multi-leader") else not lost.any()


def claim_shapes():
    """After a short partition, the followers catch up.

    An asynchronous leader loses writes in a failover. A multi-leader store loses them in conflicts.

    Twice the time gives about four times as many such pairs.
    """
    assert not tests["one leader, async"].mean("lost")[:3].any()
    twice = dl.sweep(MULTI, dl.axis("cut", [15, 30], cut_off), **hotels, **multi, reps=6, seed=2).mean("lost")
    assert 3 < twice[1] / twice[0] < 4.5


def claim_failures():
    """when it is cut off, the healthy sites wait for the failover

    A leaderless store with quorums needs no failover

    Only the multi-leader store accepts every booking.

    S0 acknowledges no booking while it is cut off
    """
    share = {name: 1 - runs.mean("success_ratio") for name, runs in tests.items()}
    seconds = np.array([2, 5, 8, 12, 20, 30])
    one_site, the_others = seconds / 3 / 40, 2 / 3 * np.minimum(seconds, 10) / 40
    assert np.allclose(share["leaderless, quorum"], one_site, atol=0.025)
    assert np.allclose(share["one leader, majority"][3:], (one_site + the_others)[3:], atol=0.025)
    assert (share["one leader, async"][1:] > share["leaderless, quorum"][1:]).all()
    assert not share["multi-leader"].any()


def claim_quick_failover():
    """With a quick failover, a single leader fails about as few bookings as the leaderless store.

    it elects a new one in about a second
    """
    slow, *quick = 1 - failovers.mean("success_ratio")
    assert np.allclose(quick, 1 / 3 * 30 / 40, atol=0.025) and slow > max(quick) + 0.1
    assert 0.5 < failovers.sel(model="Raft").mean("unavailability") < 1.5


def claim_round_trips():
    """the designs differ in how many round trips between sites a write takes

    A multi-leader store accepts writes at every site without waiting
    """
    for name, site, trips in [
        ("one leader, async", "S0.", 0),
        ("one leader, async", "S1.", 1),
        ("one leader, majority", "S0.", 1),
        ("one leader, majority", "S1.", 2),
        ("multi-leader", "", 0),
        ("leaderless, quorum", "S1.", 1),
    ]:
        assert abs(calm_day(name).mean(f"{site}write_latency_p50") / ROUND_TRIP - trips) < 0.05


def claim_reads():
    """and pays with stale reads and conflicts

    at a follower, but not at the current leader

    With one, it accepts writes on both sides of a partition
    """

    def stale(name, **changes):
        return calm_day(name, **random_delays(name), **changes).mean("stale_fraction")

    for name in "one leader, async", "one leader, majority":
        routings = {"model.read_routing": ["leader", "follower"]}
        at_leader, at_follower = stale(name, read_fraction=0.5, **routings)
        assert at_leader == 0 < at_follower
    assert stale("leaderless, quorum", read_fraction=0.5) == 0 < stale("multi-leader", read_rate=30)
    assert conflict.lost == 1 and conflict.success_ratio == 1
    assert calm_day("multi-leader").mean("conflicts") > 0
    one_copy = dl.setup(LEADERLESS, w=1, r=1)
    assert calm_day("leaderless, quorum", model=one_copy, duration=10, **cut_off(4)).mean("success_ratio") == 1


def claim_same_yardstick():
    """Only the multi-leader line of the first plot includes such races, and they are a small part of it."""
    run = dl.run("lab.testbed", model=LEADERLESS, **hotels, **bed, **cut_off(30), keep="history", seed=1)
    bookings = run.history.frame()
    saved = bookings[bookings.outcome == "ok"].sort_values("call")
    races = (saved.call < saved.groupby("key").ret.shift()).sum()
    lines = {name: runs.mean("lost")[-1] for name, runs in tests.items()}
    calm = dl.sweep(MULTI, **hotels, **multi, reps=6, seed=2).mean("lost")
    assert 0 < calm < 0.05 * lines["multi-leader"] and 0 < races < 0.05 * lines["multi-leader"]


def check_guarantees():
    check("violations of each store's own guarantees", 0, *tests.values(), column="violations")


def numbers():
    says("whose log lacks the # bookings that", tests["one leader, async"].mean("lost")[-1])


def edit_1():
    patient = edited(then='mine.plot(x="failover_timeout", y="success_ratio")').mine.sel(
        ack="async", failover_timeout=25
    )
    assert patient.mean("lost") == 0 and abs(patient.mean("success_ratio") - 2 / 3) < 0.02
    lost = edited((', lasts="20s"', "")).mine.sel(ack="async").mean("lost")
    assert lost.argmax() == len(lost) - 1
    says("loses the most, about #.", lost[-1], to=10)


def edit_2():
    asynchronous, majority = edited('fencing="off"').mine.mean("lost")
    assert not majority.any()
    for lost in asynchronous[:5]:
        says("every failover loses about #,", lost, to=10)


def lost_in_story(change):
    lost = edited(change, ("[2, 5, 8, 12, 20, 30]", "[30]"), cell="def cut_off").tests
    return {name: runs.mean("lost")[0] for name, runs in lost.items()}


def edit_3():
    for rooms, loser in (4000, "multi-leader"), (6000, "one leader, async"):
        lost = lost_in_story(f"keys={rooms}")
        assert max(lost, key=lost.get) == loser
    says("it loses about #.", lost_in_story("zipf=1")["multi-leader"], to=100)
