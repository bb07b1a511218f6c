"""The conclusions of L01.06. The tests run them with the notebook's variables."""

from distlab.lesson import walk

STORE = "replication.leader_follower_store"
THREE = dict(followers=2, applications=2, beside_servers=True, heartbeat_interval=0.4, failover_timeout=1.2)
STAGE = dict(write_rate=1.5, reads=0, delay=0.12, client_delay=0.04, op_timeout=0.4, retry_timeout=None)
SCENE = THREE | STAGE | dict(warmup=0, duration=7, seed=6)
script, votes, both = splits.values()


def happenings(played, verb):
    """Who did this in the first seconds of a run, and when."""
    events = walk(played.show(window=(0, 7))).events
    return [(event.text.split()[0], event.time) for event in events if event.text[3:].startswith(verb)]


def claim_silence():
    """a leader that is cut off looks exactly like one that has crashed"""
    for seed in range(5):
        quiet = SCENE | dict(write_rate=0.01, seed=seed)
        cut_off, crashed = (
            happenings(dl.run(STORE, **quiet, faults=f"kind={kind}, node=0, at=2.3s"), "takes over")
            for kind in ("isolate", "crash")
        )
        assert cut_off and cut_off[0] == crashed[0]


def claim_votes():
    """an old leader on the smaller side goes on alongside the new one

    Without a vote, that happens wherever the old leader is

    A majority vote alone does not prevent a split brain
    """
    assert (abs(votes.mean("two_leaders")[:2] - 9) < 0.3).all() and not votes.mean("two_leaders")[2:].any()
    assert (script.mean("two_leaders") > 8).all()
    cut = dl.faults(dl.fault("isolate", node=0, at="2s", lasts="3.5s"))
    assert [dl.run(STORE, **SCENE, faults=cut, fencing=rule).lost for rule in ("off", "lease")] == [2, 0]
    long = hospital | dict(duration=102, write_rate=5, delay="exponential(10ms)", fencing="off")
    overlap = dl.sweep(STORE, sides, **long, reps=3, seed=2).mean("two_leaders")
    assert (abs(overlap[:2] - 99) < 0.5).all() and not overlap[2:].any()


def claim_both_rules():
    """With both rules, there are never two leaders

    there are never two leaders, and clients on the smaller side cannot write
    """
    assert not both.mean("two_leaders").any()
    few = dict(write_rate=5, op_timeout=0.1)
    for servers, larger in (2, {"S2", "S3", "S4"}), (3, {"S0", "S1", "S2"}):
        played = dl.run(STORE, **hospital | few, **split(servers), fencing="lease", seed=1)
        writers = {name for name, time in happenings(played, "acknowledges") if time > 3}
        assert len(writers) == 1 and writers <= larger
    rough = hospital | dict(duration=120, write_rate=5, delay="exponential(30ms)", fencing="lease")
    for kind in "partition", "partial", "one_way", "bridge":
        where = {} if kind == "partition" else {"node": "leader"}
        plan = dl.faults(dl.fault(kind, **where, every=3, lasts="exponential(3s)"))
        assert dl.sweep(STORE, **rough, faults=plan, reps=5, seed=3).mean("two_leaders") == 0


def claim_lost_writes():
    """Both rules together still lose

    To lose none, a leader must also wait until a majority has a write
    """
    assert 0 < both.mean("lost")[1] < votes.mean("lost")[1] / 5
    assert not dl.sweep(STORE, sides, **hospital, ack="majority", reps=10, seed=1).mean("lost").any()


def claim_both_directions():
    """A link counts only if it works in both directions"""
    for seed in range(5):
        runs = [partitioned_leader.led_by(server, CUTS, seed) for server in range(5)]
        assert [server for server in range(5) if runs[server].unavailability == 0] == [2]


def claim_no_majority():
    """a cut between the sites leaves no majority, and nobody can write"""
    four = hospital | dict(followers=3, applications=4, write_rate=5)
    halves = dl.sweep(STORE, **four, **split(2), fencing="lease", reps=5, seed=1)
    assert halves.mean("failovers") == 0 and halves.mean("unavailability") > 8.9


def claim_four_servers():
    """nothing is lost at any timeout"""
    four = hospital | dict(followers=3, write_rate=5, failover_timeout=[0.5, 4], duration=15)
    cut = dl.faults(dl.fault("partition", members=[0, 1], at="2s", lasts="10s"))
    assert not dl.sweep(STORE, **four, faults=cut, reps=5, seed=1).mean("lost").any()


def check_one_leader():
    check("time with two leaders under both rules", 0, both, column="two_leaders")


def check_built_by_hand():
    """The engine's timers add up to a tenth of the timeout, which is 1.1 % of the overlap."""
    for rule_2, simulated in (False, votes), (True, both):
        overlap = by_hand.sel(rule_2=rule_2).mean("two_leaders")
        check("the function against the engine", simulated.mean("two_leaders"), overlap, tolerance=0.012)


def numbers():
    says("allows two leaders for # s, and both", by_hand.sel(rule_2=False, side=2).mean("two_leaders"))
    says("alongside the new one for # s", votes.sel(side=2).mean("two_leaders"))
    says("the vote alone loses # confirmed writes", votes.sel(side=2).mean("lost"))
    says("Both rules together still lose #:", both.sel(side=2).mean("lost"))


def edit_patient_leader():
    """let the leader wait twice as long as the voters"""
    twice = "backed[server] >= timeout", "backed[server] >= 2 * timeout"
    both_rules = edited(twice, cell="rule_2=True, nodes=5").by_hand.sel(side=2, rule_2=True)
    says("Two servers lead for # s", both_rules.mean("two_leaders"))


def edit_1():
    failovers = edited('delay="exponential(100ms)"', then='mine.plot(y="failovers")').mine.mean("failovers")
    says("causes # failovers where one", failovers[0])


def edit_2():
    plot = 'mine.plot(y="write_latency_p50")'
    fast, safe = (edited('delay="20ms"', *ack, then=plot).mine for ack in ([], ['ack="majority"']))
    assert not safe.mean("lost").any() and not edited('ack="majority"').mine.mean("lost").any()
    says(
        "a write takes # ms instead of # ms",
        *(1000 * one.mean("write_latency_p50")[0] for one in (safe, fast)),
    )


def edit_3():
    mine = edited("nodes=4", then='mine.plot(y="unavailability")').mine
    assert not mine.mean("lost").any()
    says("can write for # to # s", mine.mean("unavailability").min(), mine.mean("unavailability").max())
