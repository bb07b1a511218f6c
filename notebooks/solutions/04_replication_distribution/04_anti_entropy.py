"""The conclusions of L04.04. The tests run them with the notebook's variables."""

import numpy as np

SYNC, STORE = "replication.merkle_sync", dl.preset("unretried_quorums")
DIFFER = shop["differences"]


def claim_cost():
    """and at 10 % it sends nearly everything

    If leaves are sent whole, many scattered differences cost nearly a full copy.

    each record that differs takes about 30 equal ones along
    """
    share = sent.mean("keys_sent") / shop["keys"]
    assert np.allclose(share, 1 - np.exp(-np.array(DIFFER) / 32_768), rtol=0.2)
    assert share[-1] > 0.95 and 27 < sent.mean("keys_sent")[2] / DIFFER[2] < 34


def claim_descent():
    """A Merkle tree finds a few differences with a few hashes"""
    assert sent.mean("hashes_sent")[1] <= 1 + 2 * 15 * DIFFER[1] and not sent.mean("violations").any()


def claim_walk():
    """Keys 5 and 12 are repaired, and the other six values were sent for nothing."""
    assert [event.fields["key"] for event in lesson.walks[0].events if "outdated" in event.text] == [5, 12]
    assert small.keys_sent == 8


def claim_three_repairs():
    """Only anti-entropy finds every difference"""
    left = {name: runs.array["divergent_keys"] for name, runs in repairs.items()}
    assert left["hints"].all() and left["read repair"].all() and not left["daily anti-entropy"].any()


def claim_tombstones():
    """A delete stays deleted if its tombstone is kept until a repair has reached every replica.

    If the server is away again and misses that repair too

    the deleted value is back on all three
    """
    lesson.walks[2].find("S0 puts copy * label=A1", after=5.4)
    away = dl.faults(dl.fault("isolate", node=2, at=10, lasts=10))
    busy = dict(keys=20, client_pace=10, read_fraction=0.3, write_until=20, faults=away, read_repair="none")
    busy |= dict(nodes=3, warmup=0, heal_time=0, delete_fraction=0.5, hint_ttl=0)
    busy |= dict(anti_entropy=15, gc_grace=[16, 26], duration=70, delay="exponential(20ms)")
    too_short, enough = dl.sweep(STORE, **busy, reps=30, seed=1).mean("resurrected")
    assert enough == 0 < too_short
    twice = dl.faults(*(dl.fault("isolate", node=2, at=at, lasts=10) for at in (10, 25)))
    busy |= dict(faults=twice, gc_grace=[26, 41])
    too_short, enough = dl.sweep(STORE, **busy, reps=30, seed=1).mean("resurrected")
    assert enough == 0 < too_short


def claim_remedies():
    """two ways to send far less"""
    one_percent = shop | dict(differences=10_000, seed=2)
    for remedy in dict(leaves=1_048_576), dict(leaves=32_768, compare_leaves=True):
        assert dl.run(SYNC, **one_percent, **remedy).bytes < sent.mean("bytes")[4] / 5


def claim_recursion():
    """use at most one round trip for each level"""

    def recursive(tree, ask):
        def below(nodes):
            differing = [n for n, theirs in zip(nodes, ask(nodes), strict=True) if theirs != tree.hash(n)]
            return [
                leaf for n in differing for leaf in (below(tree.children(n)) if tree.children(n) else [n])
            ]

        return below([tree.root])

    assert [goal.name for goal in task.answer(recursive).goals if not goal.ok] == ["Round trips"]


def check_records_sent():
    check("records sent", "theory", sent, column="keys_sent")


def numbers():
    says("Ten differences cost # MB instead", sent.mean("bytes")[1] / 1e6)
    says("records differ, the repair sends # MB, and", guess.measured)
    says("ten records, the descent fetches # of the", sent.mean("hashes_sent")[1])
    says("act at once, but leave # keys different", repairs["hints"].mean("divergent_keys"))
    says("from the stale replica, and # keys are", repairs["read repair"].mean("divergent_keys"))


def edit_1():
    mine = edited("value_bytes=20").mine
    says("The one with # leaves", mine.coords["leaves"][mine.mean("bytes").argmin()])


def edit_2():
    plots = 'display(mine.plot(y="sync_time"), mine.plot(y="round_trips"))'
    binary, wide = edited(then=plots).mine, edited("fanout=1024", then=plots).mine
    times = binary.mean("sync_time")
    says("# leaves finish first, in # s", binary.coords["leaves"][times.argmin()], times.min())
    for seconds in wide.mean("sync_time")[-2:]:
        says("large trees take # s", seconds)
    says("sends # MB instead of # MB. (3)", wide.mean("bytes")[-1] / 1e6, binary.mean("bytes")[-1] / 1e6)


def edit_3():
    removed = ("leaves=[1024, 8192, 32_768, 262_144, 1_048_576],", ""), ("fanout=2,", "")
    methods = 'method=["merkle", "bloom", "iblt"], differences=10_000'
    mine = edited(*removed, methods, then='mine.plot(y="still_different")').mine
    tree, *filters = mine.mean("bytes") / 1e6
    for megabytes in filters:
        says("Both send # MB instead of # MB", megabytes, tree)
    says("leaves # % of the differences", mine.sel(method="bloom").mean("still_different") * 100)
