"""Campaigns and gates warn of what the preset of their subject leaves out, as a run with their fault does."""

import pickle
import warnings

import pytest

import distlab as dl
from distlab._base import notices

CAMPAIGN = "lab.fault_campaign"
ETCD = dl.preset("etcd", duration=20, warmup=5, client_pace=10, read_fraction=0, heal_time=0)
CUT = "faults+=(kind=isolate, target=leader, time=6s, duration=2s)"
LEFT_OUT = "TCP delivers forwarded requests"
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


def said_by(call, *args, **params):
    with warnings.catch_warnings(record=True, action="always") as caught:
        call(*args, **params)
    raised = [notice for warning in caught for notice in warning.message.notices]
    return [notices.text([notice]) for notice in raised if notice.code == "left_out"]


@pytest.mark.parametrize(
    "how",
    [
        {"fault": CUT},
        {"fault": CUT, "experiments": dl.table([{"name": "blank"}])},
        {"experiments": dl.table([{"fault": "fsync=2ms"}, {"fault": CUT}, {"fault": CUT}])},
        {"fault": "fsync=2ms", "designs": dl.table([{"name": "a"}, {"name": "b", "changes": CUT}])},
    ],
)
def test_a_campaign_says_what_a_run_with_its_fault_says(how):
    alone = said_by(dl.run, ETCD, faults="kind=isolate, target=leader, time=6s, duration=2s")
    assert len(alone) == 1 and LEFT_OUT in alone[0]
    assert said_by(dl.run, CAMPAIGN, subject=dl.setup(ETCD), runs=2, **how) == alone


def test_a_fault_that_touches_nothing_and_a_plain_model_are_silent():
    assert said_by(dl.run, CAMPAIGN, subject=dl.setup(ETCD), fault="fsync=2ms", runs=2) == []
    assert said_by(dl.run, CAMPAIGN, subject=str(dl.setup(ETCD)), fault=CUT, runs=2) == []


def test_a_setup_keeps_its_preset_when_it_is_changed_copied_and_swept():
    subject = pickle.loads(pickle.dumps(dl.setup(dl.setup(ETCD), "nodes=5")))
    subjects = {"plain": dl.setup("consensus.raft", duration=7), "etcd": subject}
    (said,) = said_by(dl.sweep, CAMPAIGN, subject=subjects, fault=CUT, runs=2, reps=1, threads=1)
    assert LEFT_OUT in said


def test_the_standard_experiments_name_the_sentences_about_faults():
    (said,) = said_by(dl.run, CAMPAIGN, subject=dl.setup(ETCD), gate="cluster", runs=2)
    assert "that `gate` adds may touch" in said and LEFT_OUT in said


def test_a_gate_warns_of_a_preset_and_of_a_component():
    line = {"standard": False, "reps": 2, "threads": 1}
    lines = {"cut": {"fault": CUT, "bound": "success_ratio > 0.5"}}
    (said,) = said_by(dl.readiness_gate, dl.setup(ETCD), lines=lines, **line)
    assert said.startswith("preset etcd: ") and LEFT_OUT in said

    services = {"api": {"calls": ["db"]}, "db": {"preset": "etcd"}}
    system = {"services": services, "parameters": {"jobs": 300, "arrival_rate": 20}}
    lines["cut"]["fault"] = "faults+=(kind=isolate, node=db.leader, time=6s, duration=2s)"
    said = said_by(dl.readiness_gate, system, lines=lines, **line)
    assert any(one.startswith("preset etcd in db: ") and LEFT_OUT in one for one in said)


def test_a_setup_of_a_preset_warns_as_a_component_until_it_is_replaced():
    topology = {"api": {"calls": "db"}, "db": {"model": dl.setup(dl.preset("etcd"))}}
    graph = dl.setup("services.graph", topology=topology, jobs=300, arrival_rate=20)
    cut = {"fault": "faults+=(kind=isolate, node=db.leader, time=6s, duration=2s)", "runs": 2}
    assert any(LEFT_OUT in one for one in said_by(dl.run, CAMPAIGN, subject=graph, **cut))
    plain = dl.setup(graph, **{"db.model": "consensus.raft"})
    assert said_by(dl.run, CAMPAIGN, subject=plain, **cut) == []
