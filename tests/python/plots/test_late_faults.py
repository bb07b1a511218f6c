"""A fault that strikes later than its parameter says is marked where it strikes."""

import pytest

import distlab as dl
from distlab._plots import faults

CLUSTER = {"nodes": 3, "clients": 100, "client_pace": 1000, "delay": "5ms", "warmup": 0}
CLUSTER |= {"duration": 2, "leader_crash": 1}


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_line_stands_where_the_leader_stops_answering(seed):
    run = dl.run("consensus.raft", **CLUSTER, keep=["series", "history"], seed=seed)
    axes = run.plot(x="time", y="throughput").figure.axes[0]
    (drawn,) = (line.get_xdata()[0] for line in axes.lines if len(set(line.get_xdata())) == 1)
    history = run.table("history")
    answered = history["time"][history["type"] == 1]
    last_answer = answered[answered < drawn + run.downtime_mean].max()
    assert abs(last_answer - drawn) < 0.02


@pytest.mark.former_defaults
def test_several_runs_share_the_time_at_which_the_crash_is_due():
    sweep = dl.sweep("consensus.raft", **CLUSTER, keep="series", reps=3, seed=1)
    runs = {f"seed {seed}": dl.run("consensus.raft", **CLUSTER, seed=seed) for seed in (1, 2)}
    for results in ({"": sweep}, runs):
        spans, words = faults.of_results(results)
        assert [(span.name, span.begin) for span in spans] == [("leader crash", 1)]
        assert words == ["leader crash: marked when it is due, but it strikes later"]
