"""A standard line sets the length of its runs, in whichever words the graph gives its own."""

import pytest

import distlab as dl
from distlab._gate.lines import GRAPH, STANDARD

TOPOLOGY = "name=web, calls=db, replicas=2; name=db, replicas=2"


def list_injected_setups(**settings):
    system = str(dl.setup(GRAPH, topology=TOPOLOGY, **settings))
    injections = [one for line in STANDARD if line.where == GRAPH for one in line.injections(system)]
    return [str(dl.setup(system, setting, fault)) for _, setting, fault in injections]


@pytest.mark.parametrize("length", [{"duration": 20}, {"warmup": 0}, {"duration": 20, "warmup": 3}], ids=str)
def test_the_lines_replace_a_length_in_seconds(length):
    assert list_injected_setups(**length) == list_injected_setups(jobs=2000)


def test_so_does_the_run_that_measures_the_rate():
    pooled = {"clients": 4, "arrival_rate": 50}
    assert list_injected_setups(duration=20, **pooled) == list_injected_setups(jobs=1000, **pooled)


def test_a_graph_with_a_duration_gets_the_same_verdict():
    graphs = [dl.setup(GRAPH, topology=TOPOLOGY, **length) for length in ({"jobs": 2000}, {"duration": 20})]
    by_jobs, by_duration = (dl.readiness_gate(graph, reps=2, only=["replica_crash"]) for graph in graphs)
    assert repr(by_duration) == repr(by_jobs)
