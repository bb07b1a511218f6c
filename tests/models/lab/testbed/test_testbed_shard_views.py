"""What users see of shards: tables, the design's own tables, the plot and the scene."""

import numpy as np
import pytest
from support.staging import Staged

import distlab as dl
from distlab.cli import main

pytestmark = [pytest.mark.tier(1), pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")]

BED = "lab.testbed"
SMALL = {"nodes": 6, "shards": 4, "arrival_rate": 200, "duration": 2}
GROUPS = ["0|1|2", "1|2|3", "3|4|5", "4|5|0"]  # shard s begins at machine 6 s // 4
# Machine 0 cannot be replaced as the leader of shard 0 before the run ends.
LEADERLESS = {"model": "consensus.raft(election_timeout=10)", "faults": "kind=crash, node=0, at=1.5s"}


def test_the_table_of_shards_has_texts_and_leaders(tmp_path, capsys):
    run = dl.load(dl.run(BED, **SMALL, **LEADERLESS, keep=["shards", "sites"]).save(tmp_path / "run.npz"))
    table = run.table("shards")
    assert table["machines"].tolist() == GROUPS
    np.testing.assert_array_equal(table["leader"], [np.nan, 1, 3, 4])
    assert run["shards.3.latency_p99"] == table["latency_p99"][3]
    assert run["clients.throughput"] == pytest.approx(table["throughput"].sum())
    assert 'distlab_shards_leader{model="lab.testbed",shard="2"} 3.0' in run.to_prometheus()
    with pytest.raises(dl.UnknownNameError, match=r"see table\('shards'\)"):
        run["shards.3.leader"]
    with pytest.raises(ValueError, match="use its number"):
        run["shards.tokyo.throughput"]

    frame = dl.sweep(BED, **SMALL, **LEADERLESS, reps=2, keep="shards").frame("shards")
    assert frame["machines"].tolist() == 2 * GROUPS
    assert frame["leader"].tolist() == 2 * ["none", "1", "3", "4"]

    settings = [f"{name}={value}" for name, value in SMALL.items()]
    main(
        ["run", BED, *settings, "--table", "shards", "--columns", "shard,machines,leader", "--format", "csv"]
    )
    assert capsys.readouterr().out.split()[1:] == [f"{k},{text},{text[0]}" for k, text in enumerate(GROUPS)]


def test_the_tables_of_a_design_tell_its_shards_apart(tmp_path):
    # Machine 3 leads only shard 2, so no other shard holds an election.
    run = dl.run(BED, **SMALL, faults="kind=crash, node=3, at=1.2s", keep="model.servers", trace=True)
    servers = dl.load(run.save(tmp_path / "run.npz")).table("model.servers")
    assert set(servers["shard"]) == {0, 1, 2, 3}
    assert set(servers["shard"][servers["term"] > 1]) == {2}
    lines = {line.get_label(): line for line in run.plot(x="time", y="model.term").axes.lines}
    assert [name for name in lines if name.startswith("shard") and max(lines[name].get_ydata()) > 1] == [
        "shard 2"
    ]
    assert "shard 0 of 4 only" in repr(run.trace)
    assert "shard 0 of 4 only" in run.trace.diagram().caption
    with pytest.raises(ValueError, match="of the whole run"):
        run.component("model").table("servers")
    assert "shard" not in dl.run(BED, duration=2, arrival_rate=10).table("model.servers").dtype.names


def test_a_sweep_keeps_the_rows_of_all_shards_in_parts_of_any_size(tmp_path):
    call = SMALL | {"shards": [None, 2, 4], "reps": 2, "keep": "model.cluster"}
    whole = dl.sweep(BED, **call).frame("model.cluster")
    assert whole.groupby(["point", "rep"])["shard"].nunique().tolist() == [1, 1, 2, 2, 4, 4]
    for _ in ("computed", "resumed"):
        parts = dl.sweep(BED, **call, checkpoint=tmp_path / "sweep.npz")
        assert parts.frame("model.cluster").equals(whole)


def test_the_nodes_of_a_design_are_those_of_a_group():
    for design in (dl.setup("consensus.raft", nodes=5), dl.preset("etcd", nodes=5)):
        run = dl.run(BED, **SMALL, model=design)
        assert (run.params["nodes"], run.params["group_size"], run["copies"]) == (6, 5, 5)
        assert dl.run(BED, duration=2, arrival_rate=10, model=design).params["nodes"] == 5
    assert dl.run(BED, **SMALL, model="etcd")["copies"] == 3
    with pytest.raises(ValueError, match="disagree"):
        dl.run(BED, **SMALL, group_size=3, model=dl.setup("consensus.raft", nodes=5))


def test_the_plot_names_the_hot_shard_and_the_full_machine():
    load = {"nodes": 6, "shards": 12, "keys": 1200, "read_fraction": 1, "read_work": "1ms", "clients": 200}
    load |= {"read_path": "lease", "duration": 2}
    picture = dl.run(BED, **load, zipf=1).plot()
    # By hand, shard 0 gets 18.5 %.
    assert picture.description.startswith(("Shard 0 gets 18", "Shard 0 gets 19"))
    assert "workers of node 0" in picture.description
    assert not picture.clashes()
    packed = dl.run(BED, **load, leaders="packed").plot()
    assert packed.description.startswith("No shard stands out")
    assert packed.axes[2].patches[0].get_height() == 6
    assert dl.sweep(BED, **load, zipf=[0, 1], reps=1).plot().description.startswith("Throughput")


@pytest.mark.parametrize(
    "design",
    [
        "consensus.raft",
        "consensus.paxos(protocol=multi)",
        "replication.leader_follower_store",
        "replication.leaderless_quorum_kv",
    ],
)
def test_a_scene_draws_shard_0_on_its_machines(design):
    # A group has one machine at each site, so shard 0 is on the machines 0, 2 and 4.
    delays = {"a": {"a": 1, "b": 2, "c": 2}, "b": {"b": 1, "c": 2}, "c": {"c": 1}}
    links = dl.topology(delays, nodes=list("aabbcc"), clients=["a"])
    faults = "kind=isolate, node=3, at=1.2s; kind=crash, node=4, at=1.5s"
    staged = Staged(BED, 1, SMALL | {"model": design, "links": links, "faults": faults, "shards": 6})
    machines = {actor.actor: actor for actor in staged.actors if actor.node >= 0}
    assert {number: actor.node for number, actor in machines.items()} == {k: k for k in range(6)}
    assert {number for number, actor in machines.items() if actor.kind == "bystander"} == {1, 3, 5}
    ends = {end for message in staged.messages for end in (message.source, message.target)}
    assert ends & set(machines) == {0, 2, 4}
    assert {(cut.source, cut.target) for cut in staged.cuts} == {
        pair for other in (0, 1, 2, 4, 5) for pair in ((3, other), (other, 3))
    }
    assert {state.actor for state in staged.states if state.value == "down"} == {4}
    leads = [staged.state(machine, "shards_led", 1.0) for machine in range(6)]
    assert leads == 6 * [None if "leaderless" in design else 1]
    assert "only the messages and roles of shard 0" in staged.scene.moments[0].caption
