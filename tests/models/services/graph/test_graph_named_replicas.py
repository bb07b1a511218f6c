"""A fault that names a replica, such as db.0, strikes only that replica."""

import pytest

import distlab as dl

ROWS = "name=web, calls=db, service=1ms; name=db, replicas=3"
CRASH = "kind=crash, at=10s, lasts=50s, node="
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


def run(faults, topology=ROWS, **changes):
    return dl.run(
        "services.graph", topology=topology, faults=faults, duration=60, warmup=10, seed=1, **changes
    )


@pytest.mark.parametrize(
    ("nodes", "success"), [(["db.0"], 2 / 3), (["db.2"], 2 / 3), (["db.0", "db.1"], 1 / 3), (["db"], 0)]
)
def test_the_other_replicas_serve_their_share(nodes, success):
    plan = "; ".join(CRASH + node for node in nodes)
    assert run(plan).success_ratio == pytest.approx(success, abs=0.03)
    assert run(plan).success_ratio == run(plan, fault_scope="replica").success_ratio


def test_it_does_so_in_front_of_a_component():
    rows = "name=web, calls=db, replicas=4; name=db, model=replication.leader_follower_store"
    assert run(CRASH + "web.3", rows).success_ratio == pytest.approx(3 / 4, abs=0.03)


@pytest.mark.parametrize("node", ["1", "random", "each"])
def test_a_row_whose_meaning_would_change_is_refused(node):
    with pytest.raises(ValueError, match="ambiguous, because another row names a replica of db"):
        run(f"{CRASH}db.0; {CRASH}{node}")
    assert run(f"{CRASH}db.0; {CRASH}0").success_ratio < 0.01
