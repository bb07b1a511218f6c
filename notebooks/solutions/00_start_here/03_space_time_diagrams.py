"""The claims of L00.03. The tests run them with the notebook's variables."""

TWO_CLIENTS, FOUR = ["client A", "primary", "client B"], list(places)
faulty = dl.sweep(
    "check.linearizability",
    **one_number,
    clients=[1, 2, 4, 8, 16],
    ops=100,
    bug_rate=0.02,
    explain=False,
    reps=1000,
    seed=1,
)
alarms, passed = 100 * correct.mean("misread"), 100 * faulty.mean("is_linearizable")


def claim_three_messages():
    """A server learns of a write only when a message arrives.

    A space-time diagram has a line for each node and an arrow for each message.
    """
    places = {"client A": 0, "primary": 10, "replica": 30}
    one_write = histories.store(
        list(places), {"client A": {5: "write 1"}}, network=histories.in_a_row(places)
    )
    first = dl.lesson.walk(one_write.run(seed=1).show(window=(0, 0.045)), look=histories.look(list(places)))
    assert sum(" receives " in event.text for event in first.events) == 3
    for server, message in [("primary", "write 1"), ("replica", "copy 1")]:
        assert first.find(f"{server} has state=holds 1").time == first.find(f"receives {message}").time
    assert first.find("receives ok").time < first.find("receives copy 1").time
    assert (broken.nodes["n1"]["value"], broken.nodes["n2"]["value"]) == ("2", "1")


def claim_points():
    """It is linearizable if you can place a point in each bar so that every read returns the latest write

    the replies came in the order write 1, write 2, read → 1

    The points fit in the order write 1, read → 1, write 2, read → 2.
    """
    bars = histories.recorded(healthy)
    order = [(op.f, op.argument or op.result) for op in histories.checked(bars).order]
    assert order == [("write", 1), ("read", 1), ("write", 2), ("read", 2)]
    replies = [(bar.kind, bar.value) for bar in sorted(bars, key=lambda bar: bar.reply)]
    assert replies[:3] == [("write", 1), ("write", 2), ("read", 1)]
    jittery = histories.store(TWO_CLIENTS, plans, delay=dl.uniform(0.001, 0.025))
    assert all(histories.checked(histories.recorded(jittery.run(seed=seed))).valid for seed in range(20))


def claim_false_alarms():
    """With only two clients, the script raises a false alarm in # % of the tests. The checker raises none.

    sorting them by their replies raises false alarms

    longer tests have more of them
    """
    assert alarms[0] == 0 and 45 < alarms[1] < 65 and alarms[-1] > 85
    longer = dl.sweep("check.linearizability", **one_number, clients=[2, 8], ops=100, reps=100, seed=2)
    assert longer.mean("misread").min() > 0.95
    assert not correct.mean("false_alarms").any() and not longer.mean("false_alarms").any()


def claim_rarer_alarms():
    """Longer pauses or steadier delays make false alarms rarer."""
    import numpy as np

    idle = dl.sweep("check.linearizability", **one_number | {"idle_ratio": 10}, clients=2, ops=10, reps=400)
    assert 0 < 100 * idle.mean("misread") < alarms[1] / 2

    # The model's delays cannot be set, so these tests of two clients are generated here.
    rng = np.random.default_rng(1)

    def results(times, is_write):
        latest, seen = None, {}
        for op in np.argsort(times, axis=None):
            seen[op] = latest = op if is_write[op] else latest
        return seen

    def alarm(spread):
        there, back = rng.uniform(1 - spread, 1 + spread, (2, 2, 5))
        replies = np.cumsum(rng.exponential(2, (2, 5)) + there + back, axis=1)
        is_write = rng.random(10) < 0.5
        return results(replies, is_write) != results(replies - back, is_write)

    steady, varied = (sum(alarm(spread) for _ in range(400)) for spread in (0.1, 1))
    assert 0 < steady < varied / 3


def claim_reads_from_the_primary():
    """To keep the promise, let the primary answer all reads."""
    cut = dl.faults(dl.fault("partial", node=1, peer=2, at="54ms"))
    mended = histories.store(FOUR, plans, delay=dl.uniform(0.001, 0.025), faults=cut)
    for seed in range(20):
        bars = histories.recorded(mended.run(seed=seed))
        assert len(bars) == 4 and histories.checked(bars).valid


def claim_stale_read():
    """The two writes and B's second read do not overlap.

    One impossible history proves that a store is not linearizable.

    In both runs, B received 1 after A had its ok for 2.
    """
    verdict = histories.checked(histories.recorded(broken))
    first, second, read = verdict.witness
    assert verdict.valid is False and (first.argument, second.argument, read.result) == (1, 2, 1)
    assert first.ret < second.call and second.ret < read.call
    _, write, slow, _ = histories.recorded(healthy)
    assert slow.value == 1 and slow.call < write.reply < slow.reply


def claim_slow_copy():
    """A slow copy can do the same harm as a lost one."""
    slow = dl.faults(dl.fault("slow_link", node=1, peer=2, at="60ms", amount=4))
    late = shortcut.replace(faults=slow).run(seed=1)
    assert late.nodes["n2"]["value"] == "2" and histories.recorded(late) == histories.recorded(broken)
    assert histories.checked(histories.recorded(shortcut.run(seed=1))).valid


def claim_overlap_hides_defects():
    """A history that passes does not prove that the store is correct.

    it is more likely that one of them explains a wrong value

    Longer tests miss the bug less often.
    """
    assert list(passed) == sorted(passed) and 10 < passed[0] < passed[-1] / 2
    planted = faulty.mean("planted")
    assert planted.min() > 0.8 * planted.max()
    size = dict(clients=16, ops=1000, reps=60, explain=False)
    longer = dl.sweep("check.linearizability", **one_number, **size, bug_rate=0.02, seed=2)
    assert 100 * longer.mean("is_linearizable") < passed[-1] / 2


def check_pictures():
    """The typed histories are those of the scenes."""
    assert history == histories.recorded(healthy) and stale == histories.recorded(broken)


def check_checker():
    check("correct histories that the checker rejects", 0, correct, column="false_alarms")
    check("histories with a provably stale read that the checker accepts", 0, faulty, column="missed")


def check_built_by_hand():
    """The scripts agree within chance, and the two checkers agree on histories with one changed read."""
    share = correct.mean("misread")
    error = (share * (1 - share) * (1 / 500 + 1 / 4000)) ** 0.5
    check("the reader's script against distlab's", share, by_hand.mean("script"), se=error)
    assert not by_hand.mean("checker").any()
    for changed in (2, 3):
        for value in (1, 2):
            for bars in (list(history), list(stale)):
                bars[changed] = bars[changed]._replace(value=value)
                assert fits(bars) == histories.checked(bars).valid
    possible = [value for value in (1, 2, 3, 4) if fits([*PUZZLE[:-1], PUZZLE[-1]._replace(value=value)])]
    assert possible == [2, 3] and fits(history) and not fits(stale)


def numbers():
    says("Your script raises a false alarm in # % of the tests with two", 100 * by_hand.mean("script")[1])
    says("the script raises a false alarm in # % of the tests", alarms[1])
    says("passes # % of the tests with one client, and # % with sixteen", passed[0], passed[-1])


def edit_last_read():
    """let the last read in `history` return 1, and run both cells again"""
    from distlab.lesson.graders.histories import checked

    turn = edited(('"read", 2, 100', '"read", 1, 100'), cell="history = [", until="picture(history)")
    assert not checked(turn.history).valid


def edit_middle():
    """Let the script put each point in the *middle* of its bar."""
    middle = "call=(bar.call + bar.reply) / 2, reply=(bar.call + bar.reply) / 2"
    two = edited(("call=bar.reply", middle), cell="def one_test").by_hand.sel(clients=2)
    says("about # % of the tests still raise one", 100 * two.mean("script"))


def missed(*changes):
    return edited(*changes).mine.mean("is_linearizable")


def edit_1():
    thousand, more = missed("ops=[1000, 3000]")
    assert thousand > 0.05 > more
    thousand, more = missed("ops=[10_000, 30_000]", "bug_rate=0.001")
    assert thousand > 0.05 > more


def edit_2():
    assert (missed("ops=[1000]").round(1), missed("ops=[1000]", "values=2").round(1)) == (0.1, 0.5)


def edit_3():
    shares = missed("ops=300", "read_fraction=[0.5, 0.7, 0.9, 0.99, 1]")
    assert shares.argmin() == 2 and shares[-1] == 1


def edit_own_store():
    """Wrap each call of your client, here `store`, in a recorder"""
    for price, is_right in (12, True), (11, False):
        with dl.Recorder("history.jsonl", overwrite=True) as recorder:
            with recorder.operation(0, "write", key="price", value=12):
                pass
            with recorder.operation(1, "read", key="price") as op:
                op.ok(price)
        verdict = dl.check_linearizable("history.jsonl")
        assert verdict.valid == is_right and verdict.explain()
