"""Systems as people write them, and the settings of their components."""

import pickle
import warnings

import numpy as np
import pytest

import distlab as dl
from distlab.cli import main

GRAPH, RAFT = "services.graph", "consensus.raft"
SMALL = {"jobs": 300, "arrival_rate": 100}


def system(db, **cells):
    return {"api": {"calls": "db"}, "db": {"model": db, **cells}}


def model_text(result, row=1):
    return str(result.params["topology"]["model"][row])


def test_every_way_to_write_a_model_gives_the_same_run():
    text = "name=api, calls=db; name=db, model=consensus.raft(nodes=3), workers=8"
    wanted = dl.run(GRAPH, topology=text, **SMALL)
    written = {"name": RAFT, "nodes": 3}
    for topology in (
        system("consensus.raft(nodes=3)", workers=8),
        system(dl.setup(RAFT, nodes=3), workers=8),
        system(written, workers=8),
        {"api": {"calls": ["db"]}, "db": written | {"workers": 8}},
        dl.table([{"name": "api", "calls": "db"}, {"name": "db", "model": written, "workers": 8}]),
        dl.table(system(written, workers=8)),
        system(RAFT, nodes=3, workers=8),
    ):
        assert dl.run(GRAPH, topology=topology, **SMALL).fingerprint == wanted.fingerprint
    bare = [dl.run(GRAPH, topology={"db": one}, **SMALL).fingerprint for one in (RAFT, dl.consensus.raft)]
    assert bare[0] == bare[1] != wanted.fingerprint


def test_a_dict_of_tables_or_systems_is_still_an_axis():
    tables = {"one": "name=a", "two": dl.table([{"name": "a", "calls": "b"}, {"name": "b"}]), "none": None}
    assert list(dl.sweep(GRAPH, topology=tables, reps=1, **SMALL).coords["topology"]) == list(tables)
    systems = {"plain": {"api": {"calls": "db"}, "db": {}}, "raft": system(RAFT)}
    swept = dl.sweep(GRAPH, topology=systems, reps=2, **SMALL)
    assert swept.shape == (2,)
    assert np.isnan(swept["db.violations"]).tolist() == [True, False]
    columns = {"name": ["a", "b"], "workers": [1, 2]}
    assert dl.table(columns).columns == columns


def test_a_preset_loses_what_the_graph_replaces_and_warns_of_nothing():
    etcd = dl.preset("etcd", settings={"election-timeout": 2000})
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        run = dl.run(GRAPH, topology={"db": etcd}, **SMALL)
    assert run.component("db").params["election_timeout"] == 2
    as_dict = {"preset": "etcd", "settings": {"election-timeout": 2000}}
    assert model_text(dl.run(GRAPH, topology={"db": as_dict}, **SMALL), 0) == model_text(run, 0)
    with pytest.raises(ValueError, match="db: leave out duration"):
        dl.run(GRAPH, topology={"db": dl.preset("etcd", duration=3)})
    with pytest.raises(ValueError, match="cannot be a component"):
        dl.run(GRAPH, topology={"db": dl.preset("postgresql_serializable")})


def test_a_setting_is_what_the_text_would_say():
    axis = {"db.election_timeout": ["200ms", 0.4]}
    call = {"reps": 2, "cold_start": True, **SMALL}
    swept = dl.sweep(GRAPH, topology=system(RAFT), **call, **axis)
    assert swept.coords["db.election_timeout"].tolist() == [0.2, 0.4]
    assert swept.field("db.election_timeout").unit == "s"
    written = dl.sweep(GRAPH, topology=system("consensus.raft(election_timeout=0.4)"), **call)
    assert swept.fingerprints[1].tolist() == written.fingerprints.tolist()
    designed = dl.sweep(GRAPH, topology=system(RAFT), design=[{"db.election_timeout": 0.4}], **call)
    assert designed.fingerprints[0].tolist() == written.fingerprints.tolist()
    assert "consensus.raft(nodes=3)" in dl.setup(GRAPH, topology=system(RAFT), **{"db.nodes": 3})
    grown = dl.grow(swept, **{"db.election_timeout": [0.3]})
    assert grown.fingerprints[2].tolist() == written.fingerprints.tolist()


@pytest.mark.may_warn("input: samples say nothing about quantiles")
def test_distributions_means_and_tables_of_a_component():
    plan = dl.faults(dl.fault("crash", node="leader", at=1, lasts=1))
    given = {"db.model.delay": dl.empirical([0.001, 0.003]), "db.model.delay.mean": "4ms", "db.faults": plan}
    inner = dl.run(GRAPH, topology=system(RAFT), **SMALL, **given).component("db")
    assert inner.params["delay"].samples.tolist() == pytest.approx([0.002, 0.006])
    assert inner.params["faults"]["time"].tolist() == [1]
    moved = dl.run(GRAPH, topology=system(RAFT), **SMALL, **given, **{"db.faults.0.time": 2}).component("db")
    assert moved.params["faults"]["time"].tolist() == [2]


def test_the_model_itself_is_an_axis():
    models = [dl.preset("etcd"), {"name": RAFT, "nodes": 3}]
    given = {"db.model": models, "db.heartbeat_interval": "20ms"}
    swept = dl.sweep(GRAPH, topology="name=db", reps=1, **SMALL, **given)
    assert swept.coords["db.model"][0] == "etcd"
    assert [swept.replay(k).component("db").params["heartbeat_interval"] for k in (0, 1)] == [0.02, 0.02]


def test_mistakes_name_the_component():
    def fails(pattern, **given):
        with pytest.raises((KeyError, ValueError, TypeError), match=pattern):
            dl.run(GRAPH, **({"topology": system(RAFT)} | given))

    fails("did you mean 'election_timeout'", **{"db.election_timout": 1})
    fails(r"write db\.row\.delay or db\.model\.delay", **{"db.delay": "1ms"})
    fails("nodes", **{"db.nodes": 0})
    fails("no setting|not known", **{"api.nodes": 3})
    fails("set the same parameter", **{"db.nodes": 3, "db.model.nodes": 5})
    fails("service db: model 'consensus.raf'", topology=system("consensus.raf"))
    fails("etcd is a preset", topology={"api": {"calls": "db"}, "db": "etcd"})
    fails("service db: .*node", topology=system({"name": RAFT, "node": 3}))


def test_settings_without_effect_are_refused():
    with pytest.raises(ValueError, match="db.service has no effect"):
        dl.run(GRAPH, topology=system(RAFT, service="1ms"), **SMALL)
    etcd = {"topology": system(dl.preset("etcd")), "reps": 1, **SMALL}
    with pytest.raises(ValueError, match="db.lease_margin has no effect"):
        dl.sweep(GRAPH, **etcd, **{"db.lease_margin": [0.2, 0.3]})
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        dl.sweep(GRAPH, **etcd, **{"db.lease_margin": 0.2, "db.read_mode": ["lease", "local"]})


def test_faults_name_nodes_of_a_component():
    plans = [
        dl.fault("crash", node="db.leader", at=1),
        dl.fault("one_way", node="db.leader", peer="db.1", at=1),
        dl.fault("partition", members=["db.leader", "db.follower"], at=1),
    ]
    runs = [dl.run(GRAPH, topology=system(RAFT), faults=p and dl.faults(p), **SMALL) for p in [None, *plans]]
    assert len({run.fingerprint for run in runs}) == 4


def test_recipes_pickles_and_the_command_line(capsys):
    run = dl.run(GRAPH, topology=system(RAFT), **SMALL, **{"db.nodes": 3})
    assert pickle.loads(pickle.dumps(run))["db.violations"] == 0
    from distlab._engine.replay import run_recipe

    assert run_recipe(run.recipe).fingerprint == run.fingerprint
    topology = "topology=name=api, calls=db; name=db, model=consensus.raft"
    words = [GRAPH, topology, "jobs=300", "arrival_rate=100"]
    assert run_recipe([*words, "db.nodes=3", run.recipe.split()[-1]]).fingerprint == run.fingerprint
    assert main(["sweep", *words, "db.nodes=3,5", "--reps", "2", "--columns", "db.violations"]) == 0
    assert "db.nodes" in capsys.readouterr().out


def test_help_says_what_the_graph_replaces():
    assert "duration" in dl.consensus.raft.adapter["replaced"]
    assert "can be a component" in " ".join(dl.consensus.raft.docstring().split())
    assert dl.services.graph.adapter is None
