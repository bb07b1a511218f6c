"""The conclusions of L10.02. The tests run them with the notebook's variables."""

from distlab.lesson.graders import raft_incidents

CUTS = dl.faults(dl.fault("isolate", node="leader", every="2s", lasts="1.5s"))


def claim_losses():
    """A deposed leader loses no acknowledged write.

    If two leaders share a term, or both keep committing, repairing the network destroys some

    Repairing the network then overwrites one history.
    """
    split = [cause in ("double_vote", "forced_cluster") for cause in repaired.causes]
    assert set(repaired.causes) == set(kinds.values()) and list(lost > 0) == split
    assert by_way[-1] < means[-1]


def claim_deposed():
    """Two leaders in different terms are normal in Raft, if the older one commits no new writes"""
    rough = dict(faults=CUTS, check_quorum=False, delay="exponential(10ms)", client_pace=20, duration=100)
    long = dl.sweep("consensus.raft", **rough, reps=4, seed=2)
    assert long.mean("two_leaders") > 10 and long.mean("violations") == long.mean("lost") == 0


def claim_proof():
    """Two leaders in one term, or different entries at an index that both have committed, prove"""
    proven = set()
    for name, settings in raft_incidents.ALERTS.items():
        one = raft_incidents.incident(nodes=3, check_quorum=False, **settings)
        a, b = (s for s in raft_incidents.statuses(one, settings["duration"]).values() if s.role == "leader")
        both = min(a.commit_index, b.commit_index)
        if a.term == b.term or a.log[:both] != b.log[:both]:
            proven.add(name)
        assert (name in proven) == (one.violations > 0)
    assert proven == {"B", "D", "E"}


def claim_looks_harmless():
    """an emptied server can help elect a newer leader that lacks committed entries"""
    one = raft_incidents.incident(nodes=3, check_quorum=False, **raft_incidents.ALERTS["E"])
    old, _, new = raft_incidents.statuses(one, 1.12).values()
    assert old.role == new.role == "leader" and old.term < new.term
    assert old.commit_index == raft_incidents.statuses(one, 0.7)["S0"].commit_index == 4 <= new.commit_index
    assert old.log[3] != new.log[3]


def claim_walks():
    """that of S0 still stands at 3

    Entry 4 is now committed on both sides, in term 1 here and in term 2 there
    """
    old = raft_incidents.statuses(run, 1.19)["S0"]
    assert (old.role, old.commit_index, old.log) == ("leader", 3, [1] * 5) and run.violations == 0
    lone, other, *_ = raft_incidents.statuses(forced, 1.1).values()
    assert (lone.term, lone.log[3], other.log[3]) == (3, 1, 2)
    assert min(lone.commit_index, other.commit_index) >= 4
    assert raft_incidents.statuses(forced, 1.6)["S0"].log[:6] == [1, 1, 1, 2, 2, 4]


def claim_ways():
    """Replaying the other side's writes loses fewer than merging or discarding them."""
    assert len(drills) >= 8 and by_way[2] < by_way[1] < by_way[0]
    assert all(replay <= merge <= discard for discard, merge, replay in zip(*losses, strict=True))


def check_deposed_leaders_are_safe():
    deposed = dl.sweep("consensus.raft", faults=CUTS, check_quorum=False, reps=10, seed=1)
    check("violations of Raft's guarantees with deposed leaders", 0, deposed, column="violations")


def numbers():
    says("Discarding them loses # on average, and merging #. Replaying loses #:", *by_way)


def edit_1():
    mine = edited("election_timeout=[0.15, 0.3, 0.6], election_spread=None").mine
    overlap = mine.sel(check_quorum="steps down").mean("two_leaders")
    assert (overlap < mine.sel(check_quorum="stays leader").mean("two_leaders")).all()
    says("# to # s remain in a run", overlap.min(), overlap.max())


def edit_2():
    mine = edited("clients=[2, 20]").mine
    assert (
        mine.sel(clients=20).mean("divergent_entries") > mine.sel(clients=2).mean("divergent_entries")
    ).all()
    assert not mine.mean("lost").any()


def edit_3():
    mine = edited(
        'crash_rate=0.5, restart="50ms", crash_disk=["kept", "lost"]',
        then='mine.plot(y="violations")',
        warns=["guarantee"],
    ).mine
    assert not mine.sel(crash_disk="kept").mean("violations").any()
    assert (mine.sel(crash_disk="lost").mean("violations") >= 0.9).all()
