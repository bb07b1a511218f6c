"""The conclusions of L03.05. The tests run them with the notebook's variables."""

from distlab.lesson import walk
from distlab.lesson.graders.log_replication import logs_at, state_at

ALONE, WITH_NO_OP = 0.465, 0.485  # when S4 crashes
longest = repairs.sel(divergence=1000)


def claim_figure_8():
    """X is overwritten even when four of five servers hold it.

    Three copies are enough once those servers also hold an entry of the leader's own term.

    An entry of an earlier term can be overwritten although a majority holds it
    """
    assert [list(shares) for _, shares in survival.values()] == [[0, 0, 0, 0, 100], [0, 0, 100, 100, 100]]
    for copies, end, left in (4, ALONE, 0), (5, ALONE, 5), (3, WITH_NO_OP, 3):
        run = dl.run(dl.preset("blocking_raft"), **cluster, faults=script(copies, end), seed=3)
        seen = walk(run.show(window=(0, 0.745)))
        before, after = (sum(2 in log for log in logs_at(seen, time).values()) for time in (0.5, 0.745))
        assert before == copies
        assert after >= left if left else after == 0


def claim_commit_rule():
    """An entry of the leader's own term is committed once a majority's matchIndex has reached it"""
    for name, lengths, commit in ("A", [3, 2, 3, 4, 4], 0), ("B", [5, 2, 4, 5, 5], 4):
        assert [len(log) for log in logs_at(recorded[name], NOW).values()] == lengths
        assert state_at(recorded[name], "S4", "committed", NOW) == commit
    assert (clusters["A"].leaders, clusters["B"].leaders) == (3, 2)


def claim_patch():
    """A committed entry is lost.

    X and the no-op usually arrive together, and the patch passes this test.
    """
    settings = cluster | dict(faults=script(3, ALONE), batch=[1, 64], bug="commit_old_term_by_count")
    small, large = dl.sweep(dl.preset("blocking_raft"), **settings, reps=20, seed=2).array["violations"]
    assert small.all()
    assert not large.any()


def claim_repair():
    """Repair can skip whole terms."""
    assert list(logs_at(walk(repair), 0.3).values()) == [[1, 3, 3, 4]] * 3
    long = dict(clients=0, divergence=1000, batch=1024, duration=2, heal_time=0)
    skipping = dl.sweep(dl.preset("blocking_raft"), **long, reps=20, seed=2)
    assert (skipping.array["back_offs"] == 1).all()
    assert (skipping.array["divergent_entries"] == 1000).all()


def claim_second_ending():
    """so the commit index does not move.

    S0 cannot win, and X is safe.
    """
    seen = walk(correct.show(window=(0, 0.745)))
    assert [state_at(seen, "S4", "committed", time) for time in (0.47, 0.484)] == [0, 3]
    assert list(logs_at(seen, 0.745).values()) == [[1, 4], [1], [1, 2, 5], [1, 2, 5], [1, 2, 5]]
    assert correct.leaders == 2


def check_only_uncommitted_entries_are_overwritten():
    plans = {f"{n} at {end}": script(n, end) for n in range(1, 6) for end in (ALONE, WITH_NO_OP)}
    both = dl.sweep(dl.preset("blocking_raft"), **cluster, faults=plans, reps=10, seed=2)
    check("safety violations", 0, both, column="violations")


def numbers():
    by_entry, by_term = longest.mean("back_offs") + 1
    says("then takes # round trips instead of #, if they", by_term, by_entry)


def throughputs(*changes):
    return edited(*changes).mine.mean("throughput")


def edit_1():
    few, many = throughputs(), throughputs("clients=200")
    says("gives # writes a second", few[0, 0])
    says("raise it from # to #, but", few.max(), many.max(), to=10)
    assert many[0, 0] < few[0, 0] / 2


def edit_2():
    says("Nothing beyond # writes a second", throughputs('storage="sync"').max(), to=10)


def edit_3():
    slow = 'faults=dl.faults(dl.fault("slow_link", node="follower", at=0.5, amount=5))'
    assert abs(throughputs(slow) / throughputs() - 1).max() < 0.02
    says("best throughput to #.", throughputs(slow.replace('node="follower"', 'node="leader"')).max(), to=10)
