"""A value that the user chose in a design or component wins over its host's default."""

import pytest

import distlab as dl

BED, RAFT, PRIMARY = "lab.testbed", "consensus.raft", "replication.leader_follower_store"
SHORT = {"duration": 2, "arrival_rate": 100, "seed": 1}
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


def test_a_design_with_slow_disks_cannot_write_faster_than_these():
    designs = [RAFT, dl.setup(RAFT, fsync="10ms")]
    sweep = dl.sweep(BED, model=designs, read_fraction=0, reps=1, **SHORT)
    usual, slow = sweep["latency_p50"]
    assert usual < 0.005 and 0.010 < slow < 0.050
    assert sweep.replay(1)["latency_p50"] == slow
    assert not any(
        "fsync=" in str(result).partition("Assumed:")[2].partition(";")[0]
        for result in (sweep, sweep.replay(1))
    )


@pytest.mark.parametrize(
    ("store", "in_design", "on_bed"),
    [
        (RAFT, {"nodes": 7}, None),
        (RAFT, {"nodes": 5}, None),
        (RAFT, {"delay": "mixture(1: 1ms, 1: 3ms)", "loss": 0.01}, None),
        (RAFT, {"processing": None, "node_bandwidth": 1e6}, None),
        (RAFT, {"keys": 3, "read_fraction": 0.2, "warmup": 0.5, "check_history": False}, None),
        (RAFT, {"faults": "kind=crash, node=0, at=1.2s, lasts=0.2s"}, None),
        (RAFT, {"nodes": 3, "links": "from=east, to=west, delay=20ms; nodes=east|west|west"}, None),
        (RAFT, {"op_timeout": "3ms"}, {"timeout": "3ms"}),
        (PRIMARY, {"followers": 4}, {"nodes": 5}),
    ],
)
def test_it_is_the_same_to_set_a_value_in_the_design_or_on_the_test_bed(store, in_design, on_bed):
    on_bed = on_bed or in_design
    design = dl.setup(store, **in_design)
    expected = dl.run(BED, model=store, **on_bed, **SHORT).fingerprint
    assert dl.run(BED, model=design, **SHORT).fingerprint == expected
    assert dl.run(BED, model=design, **on_bed, **SHORT).fingerprint == expected


def test_a_dotted_setting_wins_too():
    sweep = dl.sweep(BED, read_fraction=0, reps=1, **{"model.fsync": ["2ms", "20ms"]}, **SHORT)
    fast, slow = sweep["latency_p50"]
    assert fast < 0.010 and slow > 0.020


def test_the_timeout_of_paxos_is_its_own():
    assert dl.run(BED, model=dl.setup("consensus.paxos", timeout=0.3), **SHORT).params["timeout"] == 1


@pytest.mark.parametrize("fsync", ["1ms", "5ms"])
def test_two_chosen_values_that_differ_are_refused(fsync):
    with pytest.raises(ValueError, match="disagree about fsync"):
        dl.run(BED, model=dl.setup(RAFT, fsync="10ms"), fsync=fsync, **SHORT)


def test_a_graph_takes_the_keys_of_its_component():
    def run(store, **graph):
        return dl.run("services.graph", topology={"db": {"model": store}}, jobs=500, seed=1, **graph)

    assert run(dl.setup(RAFT, keys=3)).fingerprint == run(RAFT, keys=3).fingerprint
    assert run(dl.setup(RAFT, keys=3)).params["keys"] == 3
    with pytest.raises(ValueError, match="leave out keys"):
        run(dl.setup(RAFT, keys=3), keys=1000)
    with pytest.raises(ValueError, match="protocol"):
        run("consensus.paxos(protocol=single)")
