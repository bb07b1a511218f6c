"""Systems with components in what-if files, in the gate and in campaigns."""

import warnings
from pathlib import Path

import pytest

import distlab as dl

EXAMPLE = Path(__file__).resolve().parents[3] / "examples/whatif/system.toml"
GRAPH = "services.graph"
LOAD = {"arrival_rate": 50, "jobs": 200, "read_fraction": 0.5}
LEFT_OUT = "preset etcd in db: .*After an election"
FULL_POOL = "clientv3 sends any number"  # calls wait for the workers of db during an election
CRASH = {"kind": "crash", "node": "db.leader", "at": "1s", "lasts": "1s"}


def base(db, fault=CRASH):
    services = {"api": {"calls": ["db"]}, "db": db}
    return {"reps": 3, "parameters": LOAD | {"faults": [fault]}, "services": services}


def test_the_example():
    with pytest.warns(dl.DistlabWarning, match=LEFT_OUT) as said:
        found = dl.whatif(EXAMPLE, reps=4)
    assert len(said) == 2
    assert any(FULL_POOL in str(warning.message) for warning in said)
    assert found.verdict == "holds"
    assert found.ratio("db.downtime_max", "quick elections")[0] < 0.5
    page = found.html()
    assert "db.settings.election-timeout" in page
    assert "<code>db.downtime_max</code>" in page and found.title("db.downtime_max") in page


def test_a_variant_is_the_sweep_that_python_would_make():
    found = dl.whatif(
        base({"model": {"name": "consensus.raft", "nodes": 3}, "workers": 8}),
        {"db.election_timeout": "400ms"}, metrics=["db.downtime_max", "db.model.latency_p99"],
    )  # fmt: skip
    topology = {"api": {"calls": "db"}, "db": {"model": "consensus.raft(nodes=3)", "workers": 8}}
    axis = {"db.election_timeout": [dl.consensus.raft.field("election_timeout").default, 0.4]}
    swept = dl.sweep(GRAPH, topology=topology, faults=dl.table([CRASH]), reps=3, **LOAD, **axis)
    assert found.sweep.fingerprints.tolist() == swept.fingerprints.tolist()
    for name in found.metrics:
        assert found.value(name, found.labels[0]) == (swept[name][1], *swept.ci(name)[1])
        paired = swept.compare("db.election_timeout").difference(name)
        assert found.difference(name) == tuple(paired[part][0] for part in ("mean", "low", "high"))


def test_all_ways_to_aim_a_fault_and_to_change_the_model():
    raft = {"model": "consensus.raft(nodes=3)"}
    by_service = {key: value for key, value in CRASH.items() if key != "node"} | {"service": "db.leader"}
    one, other = (dl.whatif(base(raft, fault)).sweep.fingerprints.tolist() for fault in (CRASH, by_service))
    assert one == other
    nested = {"db": {"model": {"nodes": 5}, "row": {"delay": "1ms"}}}
    variants = {"etcd": {"db.preset": "etcd"}, "five": nested}
    found = dl.whatif(base(raft), variants)
    parts = [found.sweep.replay(k).component("db").params for k in range(3)]
    assert [part["nodes"] for part in parts] == [3, 3, 5]
    assert parts[1]["election_timeout"] == 1
    assert "db.model.nodes" in found.html()


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ('model = "consensus.raf"', "line 3: .*did you mean 'consensus.raft'"),
        ('preset = "etcd"\nnode = 3', "line 4: .*did you mean 'nodes'"),
        ('preset = "etcd"\ndelay = "1ms"', r"line 4: .*db\.row\.delay or db\.model\.delay"),
        ('preset = "etcd"\nduration = 3', "line 4: .*leave out duration"),
        ('preset = "etcd"\nsettings.election-timout = 3', "line 4: .*did you mean 'election-timeout'"),
        ("settings.election-timeout = 3", "line 3: .*need a preset"),
    ],
)
def test_mistakes_have_their_line(tmp_path, lines, message):
    path = tmp_path / "a.toml"
    path.write_text(f"reps = 2\n[services.db]\n{lines}\n")
    with pytest.raises((KeyError, ValueError), match=message):
        dl.whatif(path)


def test_the_gate_reaches_into_components():
    system = base({"preset": "etcd"})
    system["parameters"] |= {"timeout": "1s", "max_attempts": 3, "queue": 128}
    crash = "faults+=(kind=crash, node=db.leader, at=0.5s)"
    own = {"failover": {"fault": crash, "bound": "db.downtime_max < 0.1"}}
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        warnings.filterwarnings("ignore", LEFT_OUT)
        warnings.filterwarnings("ignore", "preset etcd in db: .*A client reconnects")  # with one member
        warnings.filterwarnings("ignore", f"preset etcd in db: .*{FULL_POOL}")
        gate = dl.readiness_gate(
            system, {"alone": {"db.nodes": 1}}, lines=own, reps=3,
            only=["replica_crash", "retry_storm", "recovery", "failover"],
        )  # fmt: skip
    crashes = {
        design: {one.target: one.value for one in gate.result("replica_crash", design).evidence}
        for design in ("base", "alone")
    }
    assert crashes["base"]["db.leader"] > 0.9
    assert crashes["alone"]["db.leader"] < 0.2
    assert gate.result("retry_storm").evidence[0].value > 2
    assert gate.verdicts()["failover"] == "fail"
    worst = gate.result("failover").evidence[0]
    assert gate.replay("failover")["db.downtime_max"] == max(worst.values)
    assert "db.downtime_max" in gate.summary()


@pytest.mark.parametrize("metric", ["db.utilisation", "db.latency_p99", "db.model.latency_p99", "db.commits"])
def test_a_hypothesis_on_a_service(metric):
    subject = dl.setup(GRAPH, topology={"api": {"calls": "db"}, "db": "consensus.raft(nodes=3)"}, **LOAD)
    fault = "topology.db.fsync=5ms"
    run = dl.run("lab.fault_campaign", subject=subject, fault=fault, metric=metric, runs=2, keep="evidence")
    for line in run.tables["evidence"]:
        again = dl.run_setup(dl.setup(subject, fault if line["faulty"] else None), line["key"])
        assert line["value"] == again[metric] > 0


def test_a_hypothesis_on_what_is_not_there():
    subject = dl.setup(GRAPH, topology={"db": "consensus.raft"}, **LOAD)
    for metric, message in (("db.comits", "did you mean 'commits'"), ("cache.hits", "no service")):
        with pytest.raises(KeyError, match=message):
            dl.run("lab.fault_campaign", subject=subject, metric=metric)
