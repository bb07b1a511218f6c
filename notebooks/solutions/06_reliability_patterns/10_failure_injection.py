"""The conclusions of L06.10. The tests run them with the notebook's variables."""

RAFT = dl.preset("blocking_raft")
share = {bug: (found.sel(bug=bug).array["violations"] > 0).mean(axis=-1) for bug in bugs}
noticed = seen.mean("refuted") > 0.5


def claim_repeats():
    """the same plan and seed repeat a failure exactly"""
    test = dict(nodes=3, clients=1, client_pace=8, read_fraction=0, delay="10ms", duration=1.3)
    pause = dl.faults(dl.fault("pause", node="leader", at="600ms", lasts="500ms"))
    again = dl.run(RAFT, **test, faults=pause, warmup=0, heal_time=0, seed=2, bug="accept_stale_term_append")
    assert run.violations == 0 < broken.violations
    assert (again.fingerprint, again.broken_at) == (broken.fingerprint, broken.broken_at)


def claim_kinds():
    """Partitions expose the wrongly committed entry in # % of the runs

    no kind of fault finds all four reliably.

    and pauses produce that
    """
    assert found.array["violations"].max() == 1  # so the mean is a share of the runs
    crash, pause, *others = share["old term accepted"]
    assert pause > 0.7 and max(crash, *others) < 0.2
    assert all(min(shares[kind] for shares in share.values()) < 0.3 for kind in range(len(plans)))
    assert share["vote ignores the log"][:3].min() > 0 and share["retry runs twice"][[1, 4]].min() > 0.3
    crash, pause, partition, *others = share["wrong entry committed"]
    assert partition > 0.7 and crash < 0.5 and max(pause, *others) < 0.1


def claim_longer():
    """A crash does not stand in for a pause.

    more runs make up for a small
    """
    long = night | dict(faults=plans["crash"], duration=100, reps=6, seed=2)
    assert dl.sweep(RAFT, **long, bug=bugs["old term accepted"]).mean("violations") == 0
    rare = dl.sweep(RAFT, **long, bug=bugs["wrong entry committed"]).mean("violations")
    assert share["wrong entry committed"][0] < 0.4 < rare


def claim_old_term():
    """A leader that is cut off sends that entry into the partition, where it is lost"""
    stubborn = night | dict(faults=plans["partition"], check_quorum=False)  # it does not step down by itself
    assert dl.sweep(RAFT, **stubborn, bug=bugs["old term accepted"], reps=40).mean("violations") < 0.1


def claim_window():
    """Some bugs need a fault in a window of milliseconds, which random faults seldom hit."""
    assert [bool(forgotten_vote.grader(at, 1, "crash")) for at in (0.225, 0.25, 0.27, 0.3)] == [0, 1, 1, 0]
    crashes = night | dict(faults=plans["crash"], duration=10)
    assert dl.sweep(RAFT, **crashes, bug="vote_not_persisted", reps=60).mean("violations") < 0.15


def claim_signals():
    """hide most of our six faults from the error rate

    Latency shows the dead database

    No signal shows that half the replicas are gone
    """
    assert noticed[0].sum() < 3 and noticed[1:3, 0].all() and not noticed[:, -1].any()


def check_correct_servers():
    correct = dl.sweep(RAFT, **night | dict(duration=10), reps=10)
    check("violations without a planted bug", 0, correct, column="violations")


def numbers():
    crash, pause, partition = 100 * share["wrong entry committed"][:3]
    says("in # % of the runs, crashes in # %, and pauses in # %", partition, crash, pause)
    says("The run fails at # s", broken.broken_at)
    says("fails after # steps, of which only # are", search.found_length, len(search.schedule))
    says("reveals only # of the 6 faults", noticed[0].sum())


FOUR_BUGS = (
    'bug=["heartbeat_commit_not_clamped", "accept_stale_term_append",'
    ' "skip_log_up_to_date_check", "retry_without_session"]'
)


def edit_elapsed():
    """To see how soon each signal reacts"""
    turn = edited(('y="refuted"', 'y="elapsed"'), cell="troubles = ")
    assert list(turn.seen.sel(signal="errors").mean("elapsed")) == [10, 120, 120, 120, 120, 120]


def edit_witness():
    """To watch it, call `search.show()`"""
    assert "step 0 to step 8" in edited(cell="search = ", then="search.show()").output


def edit_1():
    def best_lengths(*change):
        mine = edited(*change).mine
        return mine.coords["length"][mine.mean("violations").argmax(axis=0)]

    says("most often at # s, and the repeated retry at # s", *best_lengths())
    assert list(best_lengths('election_timeout="400ms"')) == [0.5, 0.5]


def edit_2():
    shares = edited(also('"degrade", amount=0.2'), FOUR_BUGS).mine.sel(length=0.5).mean("violations")
    says("the wrong commit in # of 100", 100 * shares[0])
    assert shares.min() == shares[0] > 0


def edit_3():
    rough = also('"degrade", amount=0.5'), ("0.05, 0.1, 0.2, 0.3, 0.5, 1, 2", "0.3, 0.5"), "reps=400"
    shares = edited(*rough, FOUR_BUGS, "clients=0").mine.mean("violations")
    assert list(shares.any(axis=0)) == [True, True, True, False] and shares.max() < 0.05


def also(fault):
    return "lasts=length))", f'lasts=length), dl.fault({fault}, node="each", every="1s", lasts=length))'
