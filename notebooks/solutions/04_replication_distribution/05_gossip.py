"""The conclusions of L04.05. The tests run them with the notebook's variables."""

import math

GOSSIP = "links.gossip_membership"
SIX = dict(simulate="membership", nodes=6, mode="push", rtt=0.2, indirect_probes=2, crashes=0, warmup=1)
means = sizes.mean("rounds_mean")
plain, guarded = (stalls.sel(lifeguard=f"{word} Lifeguard") for word in ("without", "with"))
accused = [runs.sel(suspicion_mult=4).mean("healthy_accused") for runs in (plain, guarded)]
detection, rate = crashes.mean("agreement_time_mean"), crashes.mean("message_rate")


def claim_rounds():
    """Ten times as many servers need only # rounds instead of #

    grows only with the logarithm of their number

    Reaching the last few nodes takes a large part of that time

    A few lost messages would hardly have mattered
    """
    assert 4.5 < means[-1] - means[0] < 6.5
    for nodes in (100, 1000, 30_000):
        push = dict(simulate="rumour", mode="push", nodes=nodes, reps=20, seed=2)
        whole, lost = dl.sweep(GOSSIP, **push, loss=[0, 0.02]).mean("rounds_mean")
        assert abs(whole - math.log2(nodes) - math.log(nodes) - 1) < 1 and lost < whole + 1.5
        assert whole - math.log2(nodes) > whole / 3  # the rounds beyond pure doubling


def claim_probes():
    """SWIM suspects a node only after indirect probes have failed too, and declares it dead only if"""
    cut = dl.faults(dl.fault("partial", node=0, peer=1, at=1))
    for seed in range(5):
        one_link = SIX | dict(faults=cut, duration=60, keep="events", seed=seed)
        alone, helped = (dl.run(GOSSIP, **one_link | dict(indirect_probes=k)) for k in (0, 2))
        assert len(alone.tables["events"]) > 0 == len(helped.tables["events"])  # no suspicion, no verdict


def claim_refutation():
    """it announces that it is alive, with an incarnation above that of the claim"""
    assert not stalls.mean("violations").any()
    healed = SIX | dict(partition="18s", rejoin_interval=10, duration=120, keep="views", seed=1)
    assert dl.run(GOSSIP, **healed).tables["views"]["wrong_views"][-1] == 0
    assert dl.run(GOSSIP, **healed, bug="refutation_keeps_incarnation").tables["views"]["wrong_views"][-1] > 0


def claim_partition():
    """each side declares the other dead. They find each other again only if nodes keep trying dead members"""
    for seed in range(5):
        cut = SIX | dict(partition="30s", duration=300, keep="views", seed=seed)
        trying, never = (dl.run(GOSSIP, **cut, rejoin_interval=s).tables["views"] for s in (10, None))
        assert trying["wrong_views"].max() == never["wrong_views"][-1] == 0.6
        assert trying["wrong_views"][-1] == 0


def claim_production():
    """A slow node accuses healthy ones, and a shorter wait makes it worse.

    Detection takes seconds, and longer in a large cluster
    """
    assert accused[0] > 3 and accused[1] < accused[0] / 10
    assert plain.mean("healthy_accused")[0] > 2 * accused[0]
    assert detection[-1] > 1.5 * detection[0] > 5 and rate[-1] < 1.2 * rate[0]


def check_rounds():
    few = dl.sweep(GOSSIP, simulate="rumour", mode="push", nodes=[10, 100, 1000], reps=200, seed=1)
    check("mean number of rounds, calculated exactly", "theory", few, column="rounds_mean")


def check_refutations():
    check("refutations that fail to override the claim they answer", 0, stalls, column="violations")


def check_built_by_hand():
    """The means agree within the chance of 20 and of 200 runs."""
    ours, theirs = by_hand.array["rounds_mean"], built_in.array["rounds_mean"]
    error = theirs.std(axis=-1, ddof=1) * (1 / 20 + 1 / 200) ** 0.5
    check("the function against the engine", theirs.mean(axis=-1), ours.mean(axis=-1), se=error)


def numbers():
    says("your function needs # rounds for", by_hand.sel(nodes=1000).mean("rounds_mean"))
    says("Push gossip needs # rounds for this", means[0])
    says("need only # rounds instead of #.", guess.measured, means[0])
    says("after # s among 10 nodes, and after # s among", detection[0], detection[-1])
    says("The load hardly changes: # and # messages", rate[0], rate[-1])
    says("declared dead # times in five minutes. Lifeguard brings that down to #.", *accused)


def edit_fanout():
    """Try `fanout=3`."""
    turn = edited(("fanout=1, seed", "fanout=3, seed"), cell="def rumour")
    by_hand, built_in = turn.by_hand.mean("rounds_mean"), turn.built_in.mean("rounds_mean")
    assert abs(by_hand - built_in).max() < 0.5 and by_hand[-1] < 9


def edit_pull():
    """Nodes can also **pull**"""
    push = "told.add(peer)\n"
    pull = f"{push}                if peer in informed:\n                    told.add(caller)\n"
    turn = edited((push, pull), ('mode="push"', 'mode="push_pull"'), cell="def rumour")
    for runs in turn.by_hand, turn.built_in:
        says("from 18 to #.", runs.mean("rounds_mean")[-1])


def edit_1():
    six, seven = edited("loss=0.2", "indirect_probes=[6, 7]").mine.mean("failed_probes")
    assert six > 0.01 > seven
    preset = '"links.gossip_membership"', 'dl.preset("memberlist")'
    failed = edited(preset, "loss=0.2", "indirect_probes=[4, 5]").mine.mean("failed_probes")
    assert list(failed < 0.01) == [False, True]


def rumours(*changes, y):
    settings = (
        'mode="push", fanout=3,\n    nodes=30, crashes=0,',
        "indirect_probes=[0, 3],",
        "reps=3, seed=1,",
    )
    return edited(*((old, "") for old in settings), ("failed_probes", y), *changes).mine.mean(y)


def edit_2():
    kept = 'simulate="rumour", nodes=1000, mode=["push", "push_pull"], loss=[0, 0.1, 0.5, 0.8]'
    push, both = rumours(kept, y="rounds_mean").T
    says(
        "needs # rounds instead of # without loss, but # instead of # at",
        both[0],
        push[0],
        both[-1],
        push[-1],
    )


def edit_3():
    kept = 'simulate="rumour", nodes=1000, mode=["push", "push_pull"], loss=0'
    push, _ = rumours(kept, 'stop="counter"', "stop_after=[1, 2, 3, 5]", y="residue")
    says("With push, # %, # %, # % and # %", *100 * push)
