"""The conclusions of L03.02. The tests run them with the notebook's variables."""

troubles = {
    "cut off": dl.faults(dl.fault("isolate", node="leader", at="2s", lasts="10s")),
    "paused": dl.faults(dl.fault("pause", node="leader", at="2s", lasts="10s")),
}
checked = dl.sweep(
    dl.preset("blocking_raft"),
    **store | dict(check_quorum=True), faults=troubles, duration="13s", reps=10, seed=1
)


def violations(**changes):
    settings = store | dict(duration=3, warmup=0, heal_time=0) | changes
    return dl.sweep(dl.preset("blocking_raft"), **settings, reps=40, seed=1).array["violations"].sum()


def claim_two_leaders():
    """Two servers lead for almost the whole cut"""
    assert abs(cuts.mean("two_leaders") - [1, 2, 5, 10]).max() < 0.3
    assert cuts.mean("unavailability").max() < 0.4
    longer = store | cut_off(100) | dict(delay="exponential(5ms)")
    assert 99 < dl.sweep(dl.preset("blocking_raft"), **longer, reps=3, seed=1).mean("two_leaders") < 100.1


def claim_check_quorum():
    """does not help a paused leader"""
    assert 0 < checked.sel(faults="cut off").mean("two_leaders") < 0.15
    assert checked.sel(faults="paused").mean("two_leaders") > 9.5


def claim_safety():
    """so a term has at most one leader

    confirms it once a majority has stored it

    but it cannot commit new writes
    """
    assert violations(crash_rate=1, partition_rate=1, delay="exponential(5ms)") == 0
    assert (write.nodes["n3"]["confirmed"], rivals.nodes["n3"]["confirmed"]) == ([5], [8])
    assert rivals.nodes["n0"]["log"] == rivals.nodes["n1"]["log"] == rivals.nodes["n2"]["log"]


def claim_vote_rule():
    """A confirmed write is lost."""
    for run, kept in ((careless, False), (careful, True)):
        assert run.nodes["n3"]["confirmed"] == [5]
        assert all(((1, 5) in run.nodes[node]["log"]) == kept for node in ("n0", "n2"))
    assert violations(partition_rate=3) == 0 < violations(partition_rate=3, bug="skip_log_up_to_date_check")


def claim_forgotten_vote():
    """A server that forgets its vote can vote twice"""
    faults = "kind=partial, node=1, peer=2, at=0s; kind=crash, node=0, rate=5, lasts=5ms"
    trouble = dict(faults=faults, duration=10)
    assert violations(**trouble) == 0 < violations(**trouble, bug="vote_not_persisted")


def check_safety_with_two_leaders():
    check("safety violations, such as a lost committed entry", 0, cuts, checked, column="violations")


def claim_heartbeats_explain_the_gap():
    """because it sends heartbeats at intervals, not at every tick"""
    own = dl.sweep(elections, cut=1, reps=200, seed=2).mean("two_leaders")
    settings = store | cut_off(1) | dict(delay="0.1ms")
    seldom = dl.sweep(dl.preset("blocking_raft"), **settings, reps=200, seed=2)
    often = dl.sweep(dl.preset("blocking_raft"), **settings, heartbeat_interval="5ms", reps=200, seed=2)
    # Each mean has a standard error of 3 ms, and a tick is 5 ms.
    assert abs(often.mean("two_leaders") - own) < 0.012 < seldom.mean("two_leaders") - own


def check_own_elections():
    # The models may differ by one heartbeat interval, which is 50 ms.
    assert abs(built.mean("two_leaders") - cuts.mean("two_leaders")).max() < 0.05


def numbers():
    says("for almost the whole cut: # s of", cuts.mean("two_leaders")[-1])
    says("impossible for only # s", cuts.mean("unavailability")[-1])


def edit_check_quorum():
    """a leader with `peers` moves its `deadline` to `now + 0.3`"""
    heartbeats = "# it sends heartbeats\n"
    timer = """
                if peers:
                    deadline[server] = now + 0.3
                elif now >= deadline[server]:
                    leaders.discard(server)
"""
    built = edited((heartbeats, timer), cell="def elections", warns=["flat_axis"]).built
    for seconds in built.mean("two_leaders"):
        says("lead for about # ms, however long", 1000 * seconds, to=10)


def edit_1():
    before, after = (
        100 * edited("crash_rate=[0.1, 0.2]", *restart).mine.sel(crash_rate=0.2).mean("leaderless")[[0, 2]]
        for restart in ([], ['restart="20ms"'])
    )
    says("for # % of the time and five for # %, against # % and # %", *after, *before)


def edit_2():
    stale = [
        edited('read_mode="local"', *endpoint, then='mine.plot(y="stale_reads")')
        .mine.sel(nodes=5, crash_rate=0.2)
        .mean("stale_reads")
        for endpoint in ([], ['endpoint="any"'])
    ]
    says("has # stale reads if clients ask the leader, and # if", *stale)


def edit_3():
    mine = edited('crash_disk="lost"', then='mine.plot(y="violations")', warns=["guarantee"]).mine
    for count in mine.sel(nodes=5).mean("violations")[-2:]:
        says("five servers have # violations", count)
