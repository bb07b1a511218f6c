"""The conclusions of L17.05. The tests run them with the notebook's variables."""

import numpy as np

sizes = np.array(machines["nodes"])
raft, pbft = (race.sel(model=name).mean("throughput") for name in designs)
unsafe = dict(enumerate(risks.mean("unsafe_probability"), start=4))


def claim_half_the_capacity():
    """At each size, PBFT completes about half as many writes as Raft."""
    assert np.allclose(pbft / raft, 0.5, atol=0.04)
    uneven = machines | dict(nodes=[4, 7], delay="exponential(100us)")
    others = dl.sweep("lab.testbed", model=designs, **uneven, **load, reps=3, seed=2, progress=False)
    ratios = others.sel(model="PBFT").mean("throughput") / others.sel(model="Raft").mean("throughput")
    assert np.allclose(ratios, 0.5, atol=0.05)


def claim_quorums():
    """Two majorities may overlap only in a liar.

    PBFT uses quorums of 2f + 1 among 3f + 1 replicas.
    """
    assert found.broken == dl.search_schedules(three).broken == "nodes_agree"
    assert dl.search_schedules(four).holds
    # Among four replicas, a majority is already 2f + 1. Among five, the two rules differ.
    swarm = dict(strategy="swarm", crash_rate=0, shrink=False, runs_max=100)
    assert dl.search_schedules(dl.Cluster([TwoFaced] + [Majority] * 4), **swarm).broken == "nodes_agree"
    assert not dl.search_schedules(dl.Cluster([TwoFaced] + [Careful] * 4), **swarm).broken


def claim_messages():
    """The messages for a write grow with n², but those at one replica grow only with n."""
    # The three phases, a reply from each replica, and three messages between client, library and primary.
    by_hand = 2 * sizes * (sizes - 1) + sizes + 3
    assert np.allclose(race.sel(model="PBFT").mean("messages") / (pbft * 0.25), by_hand, rtol=0.1)
    assert np.allclose(1 / (pbft * 100e-6), 2 * sizes, rtol=0.05)


def claim_reports_are_needed():
    """Watch the swarm break a version whose reports are empty"""
    swarm = dl.search_schedules(forgetful, strategy="swarm", seed=1, **limits)
    assert swarm.broken == "nodes_agree"


def claim_one_liar_of_four():
    """These four replicas, written in Python, tolerate one liar."""
    assert list(mine.mean("violated")) == [0, 0, 1]


def claim_five_are_safer():
    """five are much safer than four

    Five are even safer than seven, which in turn are live more often.
    """
    assert list(risks.mean("liars_tolerated")) == [(n - 1) // 3 for n in range(4, 14)]
    assert list(risks.mean("overlap")[:3]) == [2, 3, 2]
    assert 10 * unsafe[5] < unsafe[4] and unsafe[5] < unsafe[7]
    assert risks.mean("availability")[3] > risks.mean("availability")[1]


def check_capacity_of_raft():
    check("writes a second with 13 replicas", 1 / (13 * 100e-6), raft[-1], tolerance=0.05)


def numbers():
    says("it completes # a second, and Raft #", pbft[-1], raft[-1])
    batching = dl.setup("consensus.raft", batch_while_busy=True)
    batched = dl.sweep("lab.testbed", model=batching, **machines, **load, reps=1, seed=1, progress=False)
    says("13 replicas complete # writes a second", batched.mean("throughput")[-1])
    says("by a factor of #.", unsafe[4] / unsafe[5])


def edit_1():
    why = 'print(mine.replay({"nodes": "2 of 4"}, rep=0).why)'
    first = "[PBFT] * (4 - liars) + [Liar] * liars", "[Liar] * liars + [PBFT] * (4 - liars)"
    assert "nobody had written" in edited(then=why).output
    assert "the request with sequence number" in edited(first, then=why).output


def edit_2():
    larger = 'teams={f"2 of {n}": [PBFT] * (n - 2) + [Liar] * 2 for n in (5, 6, 7)}'
    assert list(edited(larger).mine.mean("violated") > 0) == [True, True, False]


def edit_3():
    run = edited(then="run = store.replace(nodes=[Liar] + [PBFT] * 3, duration=2).run(seed=1)").run
    assert run.valid and run.nodes["n1"]["view"] == 1
    says("takes about # s", run.latency_max)
