"""Fault plans of observability.log_pipeline."""

import numpy as np
import pytest

import distlab as dl

MODEL = "observability.log_pipeline"
COUNTS = ["lines_sent", "lines_abandoned", "lines_rotated", "lines_dropped"]


def counts(**params):
    run = dl.run(MODEL, **{"incident_start": 10} | params)
    assert run.violations == 0
    return [run.metrics[name] for name in COUNTS]


def test_a_crash_of_the_store_is_its_outage():
    crashed = counts(faults="kind=crash, node=1, time=55s, duration=30s")
    assert crashed == counts(backend_down_at=55) and crashed[1] > 0


@pytest.mark.parametrize("node", [0, 1, "agent", "store"])
def test_a_slow_node_is_like_less_bandwidth(node):
    assert counts(faults=f"kind=slow, node={node}, amount=4, time=0") == counts(agent_bandwidth=250_000)


def test_a_crashed_agent_loses_the_lines_of_a_socket_but_reads_a_file_later():
    calm = {"incident_start": None, "faults": "kind=crash, node=0, time=10s, duration=3s"}
    rows = dl.run(MODEL, log_source="socket", keep="events", **calm).tables["events"]
    during, far = (rows["time"] > 10) & (rows["time"] < 13), np.abs(rows["time"] - 11.5) > 1.6
    assert (rows["lost"][during] == rows["kept"][during]).all() and not rows["lost"][far].any()
    assert sum(counts(log_source="file", **calm)[1:]) < 0.05 * rows["lost"].sum()


def test_every_line_is_accounted_for_under_random_faults():
    harsh = {"faults": "kind=crash, target=each, rate=0.3, duration=exponential(3s)", "flush_retry_wait": 1}
    sweep = dl.sweep(MODEL, log_source=["file", "socket"], incident_start=10, duration=30, reps=5, **harsh)
    assert not sweep.array["violations"].any() and sweep.array["lines_abandoned"].any()
