"""The figures of the experiments on Cassandra, and the preset against their records. No server runs."""

import math
import random

import numpy as np
import pytest

import distlab as dl
from distlab._real import records
from real.experiment import TESTBED, system
from real.systems.cassandra import model
from real.systems.cassandra import operations as ops
from real.systems.cassandra.scenario import Network, Stream

READ, WRITE, FAILED = False, True, math.inf
HISTORY = np.array(
    [  # start, end, kind, key, version
        (0, 1, WRITE, 7, 1),
        (0.5, 2, READ, 7, 0),  # overlaps the write
        (1.5, 2, READ, 7, 0),  # misses it
        (1.5, 2, READ, 8, 0),  # of another key
        (3, 4, READ, 7, 1),
        (5, 6, READ, 7, 0),  # misses it, although an earlier read has seen it
        (6.5, FAILED, READ, 7, 0),
        (7, FAILED, WRITE, 7, 2),
        (8, 9, WRITE, 7, 3),
        (10, 11, READ, 7, 2),  # the write that failed may have taken effect late
    ],
    ops.OPERATION,
)


def test_stale_and_inverted_reads_and_their_ages():
    assert np.flatnonzero(ops.stale(HISTORY)).tolist() == [2, 5]
    assert np.flatnonzero(ops.inverted(HISTORY)).tolist() == [5]
    ages = {row: age for row, age in enumerate(ops.ages(HISTORY, horizon=0)) if not math.isnan(age)}
    assert ages == {2: 0.5, 4: 2, 5: 4, 9: 1}
    assert math.isnan(ops.ages(HISTORY, horizon=2.5)[5])


def test_the_operations_of_the_test_bed_give_its_own_metrics():
    stop = model.fault_plan("stop", 2, at=5, lasts=5)
    stream = Stream("ONE", rate=100, keys=50)
    parameters = model.on_testbed(Network((40, 60, 80), 10), stream, 10, faults=stop, warmup=0)
    (operations,) = model.simulate_operations(parameters, 1)
    run = dl.run(TESTBED, **parameters, seed=1)
    assert ops.succeeded(operations).mean() == pytest.approx(run.success_ratio) and run.success_ratio < 1
    assert ops.latency(operations) == pytest.approx(run.latency_mean, rel=1e-3)
    # The test bed leaves out reads before a key's first write, and orders no overlapping writes.
    stale = ops.stale(operations).sum() / ops.good_reads(operations).sum()
    assert stale == pytest.approx(run.stale_fraction, rel=0.2) and stale > 0


@pytest.mark.parametrize("seed", range(20))
def test_a_draw_has_each_fault_and_one_that_the_nodes_notice(seed):
    drawn = system("cassandra").experiments["outage"].draw(random.Random(seed))
    assert [setting["fault"] for setting in drawn] == ["kill", "stop", "cut"]
    assert sum(setting["lasts"] > 21 for setting in drawn) == 1


def predict_today(experiment, figure, **setting):
    """Return the model's mean and the stored real one, for the first trial with these values."""
    row = dl.measurements("cassandra", experiment, figure, **setting)[0]
    return np.nanmean(system("cassandra").experiments[experiment].predicted(row.setting)[figure]), row.real


@pytest.mark.may_warn("guarantee")
@pytest.mark.parametrize("fault", ["stop", "cut"])
def test_requests_fail_before_the_nodes_notice_a_silent_one(fault):
    """A real window has about 100 requests in each of two runs, and so only a few failures."""
    simulated, real = predict_today("long_outage", "QUORUM_early_success", fault=fault, driver="java")
    assert 0.5 < (1 - simulated) / (1 - real) < 2


@pytest.mark.may_warn("guarantee")
@pytest.mark.parametrize(
    ("experiment", "figure", "setting"),
    [
        ("staleness", "age0", {"level": "ONE"}),
        ("slow_replica", "QUORUM_late_mean", {}),
        ("long_outage", "ONE_early_stale", {"fault": "cut", "driver": "java"}),
        ("kill", "lacking", {}),
    ],
)
def test_the_preset_gives_the_real_figure(experiment, figure, setting):
    simulated, real = predict_today(experiment, figure, **setting)
    assert simulated == pytest.approx(real, rel=records.TOLERANCE)
