"""The conclusions of L04.08. The tests run them with the notebook's variables."""

import numpy as np

CALM = 1 / (1000 - 600)
lasts, latency = moves.mean("migration_time"), moves.mean("migration_latency_mean")
extra = 600 * lasts * (latency - CALM)
whole = moves.mean("latency_mean")


def claim_waiting():
    """but the extra waiting during the move grows to # s

    A faster move causes more waiting in total

    each is delayed about nine times as much

    If the copy takes half of it, the latency doubles
    """
    assert (np.diff(extra) > 0).all() and 18 < extra[0] < 22 and 50 < extra[-1] < 70
    assert 39 < lasts[0] < 41 and 7.5 < (latency[-1] - CALM) / (latency[0] - CALM) < 10.5
    assert 1.9 < latency[2] / CALM < 2.1


def claim_moderate():
    """On a busy shard, a moderate throttle is best, and too fast costs far more than a little too slow."""
    gentle, moderate, *_, fast = whole
    assert 0 < 3 * (gentle - moderate) < fast - moderate


def claim_safe():
    """A move that copies, catches up, freezes and then cuts over loses no acknowledged write.

    Without the catch-up, writes are lost silently.
    """
    assert move.lost == drain.lost == 0 < hasty.lost and hasty.success_ratio == 1
    rough = slow | dict(shards=4, keys=400, change=[-1, 2], duration=200, reps=30)
    safe, skipped = (dl.sweep(STORE, **rough, bug=bug) for bug in ("none", "cutover_before_catch_up"))
    assert safe.mean("moves").all() and not safe.mean("violations").any() and skipped.mean("lost").all()


def claim_storm():
    """the queue grows for as long as the move lasts"""
    for rep in range(hours.reps):
        noon, night = (hours.replay(k, rep, keep=["load", "moves"]).tables for k in (0, 1))
        rows = noon["load"][noon["load"]["shard"] == 0]
        wait = rows["backlog"][rows["time"] + 1 < noon["moves"]["copied"][0]]
        assert wait[-1] > wait[len(wait) // 2] > wait[1] and wait[-1] > 0.8
        assert night["load"]["backlog"].max() < 0.05


def claim_endless():
    """If writes change keys faster than the catch-up can send them again, the move never ends"""
    written = shard | dict(keys=8000, write_fraction=0.9, arrival_rate=600, reps=2, seed=1)
    assert dl.sweep(STORE, **written, migration_share=0.02, duration=400).mean("moves") == 0
    assert dl.sweep(STORE, **written, migration_share=0.1, duration=20).mean("moves") == 1


def check_latency_during_the_move():
    queues = [1 / (1000 * (1 - 0.6 - share)) for share in (0.1, 0.15, 0.2, 0.25, 0.3)]
    check("latency during the move, by the formula", queues, moves, column="migration_latency_mean")


def check_nothing_is_lost():
    check("keys that lose an acknowledged write", 0, moves, column="lost")


def numbers():
    says("the move is over in # s instead of # s", lasts[-1], lasts[0])
    says("the move takes # s, and", lasts[0])
    says("they wait # s longer", extra[0], to=10)
    says("during the move grows to # s.", extra[-1])
    says("The mean is # ms at 10 %, # ms at 15 % and # ms at 30 %", *1000 * whole[[0, 1, -1]])


def edit_1():
    slow = 'write_fraction=0.8, migration_share=[0.02, 0.022], duration="1000s"'
    assert list(edited(slow, ("migration_time", "moves")).mine.mean("moves")) == [0, 1]


def edit_2():
    skewed, even = (
        edited(zipf, "write_fraction=0.8").mine.mean("migration_time")[0] for zipf in ("zipf=1.2", "zipf=0")
    )
    says("takes # s instead of # s. (3)", skewed, even)


def edit_3():
    sizes = "write_fraction=0.5, migration_share=0.1", "chunks=[2, 8, 32, 128]"
    resent = edited(*sizes, ("migration_time", "keys_resent")).mine.mean("keys_resent")
    says("about # keys are resent", resent[0], to=10)
    assert resent[-1] < 10
