"""Names and roles in a fault plan do what the same plan does with numbers."""

import re

import numpy as np
import pytest

import distlab as dl
from distlab._engine.replay import run_recipe

SHOP = {"topology": "name=web, calls=api; name=api, calls=db, replicas=3; name=db", "jobs": 600}
RAFT = {"nodes": 5, "duration": 3, "heal_time": 0, "check_history": False}


def same(a, b):
    return a.fingerprint == b.fingerprint and a.array.tobytes() == b.array.tobytes()


def in_c(model, faults, **params):
    """A run whose plan the C library has read from text."""
    return dl.run_setup(
        f"{model}({dl.changes(**params)}, faults=({faults}))", "7", trace=model != "services.graph"
    )


def struck(run, kind="crash"):
    """(time, node, peer) of the faults in a trace."""
    rows, types = run.trace.array, run.trace.names.types
    return rows[rows["type"] == types.index(kind)][["time", "node", "peer"]].tolist()


def leader_at(time, seed=1):
    """The node that a fault of the leader strikes at this time: nothing differs before it."""
    run = dl.run(
        "consensus.raft", faults=f"kind=crash, target=leader, time={time}", trace=True, seed=seed, **RAFT
    )
    return struck(run)[0][1]


def test_a_service_by_name():
    numbered = dl.run(
        "services.graph", faults="kind=crash, node=2, rate=2, duration=exponential(50ms)", **SHOP
    )
    plans = [
        dl.faults(dl.fault("crash", node="db", rate=2, lasts="exponential(50ms)")),
        "kind=crash, node=db, rate=2, lasts=exponential(50ms)",
        dl.table([{"kind": "crash", "node": "db", "rate": 2, "lasts": "exponential(50ms)"}]),
    ]
    assert all(same(dl.run("services.graph", faults=plan, **SHOP), numbered) for plan in plans)
    assert not same(numbered, dl.run("services.graph", **SHOP))


def test_the_c_library_reads_the_same_text():
    named = in_c("services.graph", "kind=pause, node=db, at=1s, lasts=500ms", **SHOP)
    assert same(named, in_c("services.graph", "kind=pause, node=2, time=1s, duration=500ms", **SHOP))
    assert not same(named, in_c("services.graph", "kind=pause, node=api, at=1s, lasts=500ms", **SHOP))
    roles = in_c("consensus.raft", "kind=crash, node=leader, at=1s", **RAFT)
    assert same(roles, in_c("consensus.raft", "kind=crash, target=leader, time=1s", **RAFT))
    with pytest.raises(ValueError, match="give either at or time, not both"):
        in_c("consensus.raft", "kind=crash, node=0, at=1s, time=2s", **RAFT)


def test_a_name_is_all_replicas_or_one():
    def run(*nodes):
        plan = "; ".join(f"kind=crash, node={node}, at=1s, lasts=uniform(1s, 2s)" for node in nodes)
        return dl.run("services.graph", faults=plan, fault_scope="replica", **SHOP)

    assert same(run("api"), run(1, 2, 3))
    assert same(run("api.1", "db"), run(2, 4))


def test_a_service_may_be_called_like_a_role():
    given = {"topology": "name=node, calls=leader; name=leader", "jobs": 300}
    for number, name in enumerate(("node", "leader")):
        runs = [
            dl.run("services.graph", faults=f"kind=crash, node={n}, at=1", **given) for n in (name, number)
        ]
        assert same(*runs)


def test_regions_by_name():
    given = {"geography": "name=eu, rtt_1=80ms, rtt_2=90ms; name=us, rtt_2=70ms; name=asia", "clients": 9}

    def run(plan):
        return dl.run("replication.multi_region", faults=plan, duration=20, client_pace=10, outage=0, **given)

    named = dl.faults(
        dl.fault("one_way", node="us", peer="eu", at=6, lasts=3),
        dl.fault("partition", members=["asia", 0], at=12, lasts=3),
    )
    assert same(
        run(named),
        run("kind=one_way, node=1, peer=0, at=6, lasts=3; kind=partition, members=5, at=12, lasts=3"),
    )


def test_a_follower_is_up_and_does_not_lead():
    plan = dl.faults(*(dl.fault("crash", node="follower", at=1 + k / 1000) for k in range(5)))
    firsts = set()
    for seed in range(1, 7):
        nodes = [
            n for _, n, _ in struck(dl.run("consensus.raft", faults=plan, trace=True, seed=seed, **RAFT))
        ]
        assert sorted(nodes) == sorted(set(range(5)) - {leader_at(1, seed)})  # the fifth finds nobody
        firsts.add(nodes[0])
    assert len(firsts) > 2


def test_roles_as_peer_and_members():
    leader = leader_at(1)

    def run(plan):
        return dl.run("consensus.raft", faults=f"{plan}, at=1s, lasts=1s", trace=True, **RAFT)

    for plan, order in (("node=follower, peer=leader", 1), ("node=leader, peer=follower", -1)):
        by_role = run(f"kind=one_way, {plan}")
        _, node, peer = struck(by_role, "fault")[0]
        assert (node, peer)[::order][1] == leader and node != peer
        assert np.array_equal(by_role.trace.array, run(f"kind=one_way, node={node}, peer={peer}").trace.array)
    pair = run("kind=partition, members=leader|follower").trace.array
    sides = [run(f"kind=partition, members={leader}|{k}").trace.array for k in set(range(5)) - {leader}]
    assert sum(np.array_equal(pair, side) for side in sides) == 1


def test_a_follower_of_the_log_holds_a_replica():
    """With two replicas on five brokers, only one broker follows."""
    given = {"brokers": 5, "partitions": 1, "replication_factor": 2, "duration": 10}
    every = [
        dl.run("messaging.partitioned_log", faults=f"kind=crash, node={node}, at=1s", **given).array.tobytes()
        for node in ("follower", 1, 4)
    ]
    assert every[0] == every[1] != every[2]


def test_names_survive_files_and_recipes(tmp_path):
    run = dl.run("services.graph", faults="kind=crash, node=db, at=1s, lasts=1s", **SHOP)
    assert "db" in run.params["faults"]["node_name"]
    assert same(dl.load(run.save(tmp_path / "run.npz")).replay(), run)
    assert same(run_recipe(run.recipe), run)


@pytest.mark.parametrize(
    ("model", "plan", "text"),
    [
        ("services.graph", "kind=crash, node=apis", "one of web, api, db; did you mean 'api'?"),
        ("services.graph", "kind=crash, node=follower", "target = follower, but services.graph has none"),
        ("services.graph", "kind=crash, node=db.1", "db is 1 node, numbered from 0"),
        ("services.graph", "kind=gray, amount=1, node=db, peer=api", "leave peer and message blank"),
        ("services.graph", "kind=crash, node=db, target=random", "has a node and another target"),
        ("services.graph", "kind=crash, node=0, time=2", "give either time or at, not both"),
        ("consensus.raft", "kind=crash, node=folower", "did you mean 'follower'?"),
        ("consensus.raft", "kind=partial, node=leader, peer=leader", "has its node as peer"),
        ("consensus.raft", "kind=crash, node=0, members=leader", "crash takes no members"),
        ("consensus.raft", "kind=partition, members=0|9", "members = '9' is not a node"),
        ("consensus.raft", "kind=partition, members=0|1|2|leader|follower", "neither nobody nor everybody"),
    ],
)
def test_mistakes(model, plan, text):
    with pytest.raises((KeyError, ValueError), match=re.escape(text)):
        dl.run(model, faults=f"{plan}, at=1", **(SHOP if model == "services.graph" else RAFT))
