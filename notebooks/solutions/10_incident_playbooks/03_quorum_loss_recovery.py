"""The conclusions of L10.03. The tests run them with the notebook's variables."""

from distlab.lesson.graders import raft_incidents

losing = [sum(verdict == ["lost"] for verdict in row.values()) for row in verdicts.values()]
kept = [dl.fault("crash", node=n, at=3, lasts=1) for n in range(3)]
restart = dict(faults=dl.faults(*behind, *kept), changes=s0_leads, duration=6, warmup=0, heal_time=0)
restarted = dl.sweep(dl.preset("blocking_raft"), **restart, reps=20, seed=1)


def claim_pairs():
    """The most up-to-date survivor lacks committed writes in # of the ten pairs, and the other survivor in #.

    A new cluster can lose committed writes, even from the best survivor.

    The choice of the survivor matters

    Here all logs end in the same term
    """
    assert list(outcome.values()) == ["kept", "kept", "kept", "lost", "lost"]
    for seed in range(3):
        plan = dict(faults=dl.faults(*behind), changes=s0_leads, duration=3, seed=seed)
        servers = raft_incidents.statuses(raft_incidents.incident(**plan), 2.99)
        ends = [(s.log[-1], len(s.log)) for s in servers.values()]
        assert servers["S0"].role == "leader" and min(ends[:3]) > ends[3] > ends[4]
        assert len({term for term, _ in ends}) == 1


def claim_restart():
    """Raft commits nothing, but restarting servers with intact disks loses no committed write."""
    stalled = raft_incidents.statuses(run, 1.39)
    assert max(s.commit_index for s in stalled.values()) == 3 and run.violations == 0
    rough = dl.sweep(dl.preset("blocking_raft"), **restart, delay="exponential(10ms)", reps=8, seed=2)
    for runs in (restarted, rough):
        assert runs.mean("violations") == 0 and runs.mean("leaders") >= 2


def claim_last_term_first():
    """A deposed leader can have the longest log, with a tail that was never committed."""
    (deposed, follower), lacks = raft_incidents.aftermath(1)
    assert deposed.last_index > follower.last_index and deposed.last_term < follower.last_term
    assert lacks[deposed.name] > lacks[follower.name] == 0


def claim_elections():
    """On average it takes less than two election timeouts."""
    assert (elections.mean("downtime_mean") < [1, 2, 5, 10]).all()
    assert (1000 * real.frame()["real"] < 2 * real.frame()["election-timeout"]).all()


def claim_commit_index_lags():
    """S4 would also have lost entry 5"""
    servers = raft_incidents.statuses(recovery, 1.19)
    assert (servers["S4"].commit_index, len(servers["S4"].log), servers["S0"].commit_index) == (4, 5, 9)


def claim_empty_disks():
    """A server with an empty disk has forgotten its votes and entries"""
    hasty = dl.Drill("quorum_loss", seed=8, difficulty=2)
    hasty.act("restart_all")
    report = hasty.finish()
    assert report.truth.cause == "one_disk_left" and report.verdicts[0].lost > 0


def claim_drill():
    """In this drill, all logs end in the same term."""
    for seed in range(12):
        assert set(dl.Drill("quorum_loss", seed=seed, difficulty=2).recent("term", "4s").values()) == {1}


def check_pairs_by_counting():
    check("pairs in which the other survivor lacks writes, 10 − C(3, 2)", 7, losing[1], tolerance=0)


def check_restarts_are_safe():
    check("violations if S0, S1 and S2 restart with their disks instead", 0, restarted, column="violations")


def numbers():
    says("lacks committed writes in # of the ten pairs, and the other survivor in #.", *losing)


def edit_1():
    outage = edited(("[0, 1]", "[0, 1, 2]")).mine.mean("unavailability")
    assert (outage[:-1] > 2).all() and outage[-1] < 0.5


def edit_2():
    violations = edited('disk="lost"', then='mine.plot(y="violations")', warns=["guarantee"]).mine.mean(
        "violations"
    )
    assert 0.15 <= violations[0] <= 0.25 and not violations[1:].any()


def edit_3():
    three = ("[0, 1]", "[0, 1, 2]"), 'nodes=5, disk="lost"'
    cuts = (
        'dl.fault("isolate", node=3, at="2s", lasts="3s"), dl.fault("isolate", node=4, at="2s", lasts="3s")'
    )
    assert edited(*three, warns=["guarantee"]).mine.mean("violations") == 0
    assert (
        edited(*three, ("*crashes", f"*crashes, {cuts}"), warns=["guarantee"]).mine.mean("violations") > 0.5
    )
