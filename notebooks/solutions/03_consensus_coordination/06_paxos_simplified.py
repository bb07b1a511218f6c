"""The conclusions of L03.06. The tests run them with the notebook's variables."""

from distlab.lesson import walk

group = dict(acceptors=3, delay="10ms", stagger="50ms")
first, highest = (races.sel(bug=rule).mean("violations") for rule in rules)
halfway = dict(
    **group,
    proposers=3,
    faults=dl.faults(
        dl.fault("partial", node=0, peer=4, at="21ms", lasts="20ms"),
        dl.fault("partial", node=0, peer=5, at="21ms", lasts="20ms"),
        dl.fault("crash", node=0, at="35ms"),
        dl.fault("partial", node=1, peer=3, at="45ms", lasts="45ms"),
        dl.fault("partial", node=2, peer=5, at="95ms", lasts="40ms"),
    ),
    duration=0.15,
    heal_time=0,
    warmup=0,
    stop_on_violation=False,
)
steady = dict(protocol="multi", proposers=1, acceptors=3, delay="10ms", processing=None, fsync=None)
steady |= dict(clients=1, read_fraction=0, heal_time=0)


def many(reps=200, **settings):
    return dl.sweep("consensus.paxos", **settings, reps=reps, seed=2, progress=False)


def claim_chosen_values_stay():
    """With the highest ballot, a chosen value never changes.

    A later ballot cannot change a chosen value

    Paxos would adopt Y.
    """
    assert highest.max() == 0
    assert many(**race, crash_rate=5, restart="20ms", duplicate=0.1).mean("violations").max() == 0
    broken = dl.run("consensus.paxos", **halfway, bug=rules["first vote"], seed=1)
    assert dl.run("consensus.paxos", **halfway, seed=1).violations == 0 < broken.violations


def claim_first_vote_fails_rarely():
    """With the first vote and five proposers, it changes in # % of the runs"""
    assert 0.01 < first[-1] < 0.04


def claim_round_trips():
    """A ballot takes two round trips.

    A Multi-Paxos leader runs phase 1 once, and then needs one round trip for each command
    """
    assert abs(many(**group, proposers=1).mean("latency_mean") - 0.04) < 1e-4
    logs = many(10, **steady, duration=3)
    assert logs.mean("ballots") <= 1
    assert abs(logs.mean("latency_mean") - 0.04) < 1e-4  # including the client's own round trip


def claim_duels():
    """Duelling proposers can delay the decision, but cannot cause two decisions."""
    endless = many(5, retry="eager", delay="5ms", duration=2, heal_time=0)
    assert (endless.mean("livelock"), endless.mean("violations")) == (1, 0)
    uneven = many(retry="nack", delay="exponential(5ms)", timeout=1)
    assert uneven.array["rounds"].max() > 4 and uneven.mean("violations") == 0


def claim_lost_disks():
    """Then a chosen value can change."""
    assert many(**race, crash_rate=5, restart="20ms", crash_disk="lost").mean("violations").max() > 0


def claim_a_single_vote_is_adopted():
    """A later ballot may adopt a value with a single vote"""
    cuts = [dl.fault("partial", node=0, peer=peer, at="21ms") for peer in (3, 4)]
    faults = dl.faults(*cuts, dl.fault("crash", node=0, at="35ms"))
    late = dl.run("consensus.paxos", **group, faults=faults, seed=1)
    assert walk(late.show(window=(0, 0.1))).find("has chosen=X").time > 0.05


def claim_flexible_quorums():
    """With five acceptors, two votes are enough if four must promise.

    no new leader can take over while two acceptors are down
    """
    flexible = dict(acceptors=5, phase1_quorum=4, phase2_quorum=2)
    assert many(**race | flexible).mean("violations").max() == 0
    for down, stuck in (([1], 0), ([1, 2], 1)):
        faults = dl.faults(*(dl.fault("crash", node=node, at=0) for node in down))
        runs = many(5, **flexible, proposers=1, faults=faults, duration=1, heal_time=0)
        assert runs.mean("livelock") == stuck


def check_one_value_is_chosen():
    crashing = many(500, **race, crash_rate=5, restart="20ms")
    check("runs of Paxos in which two values were chosen", 0, crashing, column="violations")


def numbers():
    says("it changes in # % of", 100 * first[-1])


def edit_1():
    for proposers, best in (2, {0.01, 0.03}), (10, {0.03}), (5, {0.03}):
        mine = edited(f"proposers={proposers}", then='mine.plot(y="rounds")').mine
        assert mine.coords["backoff"][mine.mean("latency_mean").argmin()] in best
    says("with nearly # ballots", mine.mean("rounds")[0], to=10)


def edit_2():
    quorums = 'backoff="30ms", phase1_quorum=[2, 3, 4], phase2_quorum=[2, 3, 4]'
    mine = edited(quorums, then='mine.plot(y="violations")', warns=["setting"]).mine
    pairs = {(p, q): mine.sel(phase1_quorum=p, phase2_quorum=q) for p in (2, 3, 4) for q in (2, 3, 4)}
    safe = [pair for pair, runs in pairs.items() if not runs.mean("violations")]
    assert safe == [pair for pair in pairs if sum(pair) >= 6]
    assert sorted(safe, key=lambda pair: pairs[pair].mean("latency_mean"))[:2] == [(3, 3), (2, 4)]


def edit_3():
    crashes = 'backoff="30ms", crash_rate=5, restart="20ms", crash_disk=["kept", "lost"], reps=1000'
    five, seven = (
        edited(crashes, size, then='mine.plot(y="violations")', warns=["guarantee"]).mine.mean("violations")
        for size in ("acceptors=5", "acceptors=7")
    )
    assert five[0] == seven[0] == 0
    says("break # % of the runs with five acceptors, and # %", 100 * five[1], 100 * seven[1])
