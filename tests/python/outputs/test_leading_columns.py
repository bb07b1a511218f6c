"""Unless the user names columns, the table and the plot of a sweep lead with what its axes change most."""

import re

import numpy as np
import pytest

import distlab as dl
from distlab._outputs.main_columns import default_column

RAFT, STATION = "consensus.raft", "queueing.station"


def printed_columns(sweep):
    return re.findall(r"(?:^|  )([\w.]+)", str(sweep).split("\n")[1])[len(sweep.dims) :]


def test_retry_budgets_show_the_amplification():
    chain = {"topology": "name=a, calls=b; name=b, calls=c; name=c", "c.error_probability": [0.5, 1]}
    budgets = {"max_attempts": 3, "retry_budget": ["none", "rate"], "retry_share": 0.2, "retry_rate": 0}
    sweep = dl.sweep("services.graph", arrival_rate=100, **budgets, **chain, jobs=3000, reps=3)
    assert sweep["amplification"][:, 1] == pytest.approx([3**3, 1.2**3], rel=0.05)
    assert printed_columns(sweep)[0] == default_column(sweep, "retry_budget").name == "amplification"
    assert "amplification" in sweep._repr_html_()


def test_queue_disciplines_show_the_goodput():
    overload = {"servers": 10, "service": "exponential(100ms)", "arrival_rate": 120, "jobs": 10_000}
    sweep = dl.sweep(STATION, **overload, deadline=1, patience=1, discipline=["fifo", "lifo"], reps=5)
    assert sweep["goodput"][1] > 2 * sweep["goodput"][0]
    assert printed_columns(sweep)[:3] == ["latency_p99", "success_ratio", "goodput"]


@pytest.mark.parametrize("nodes", [3, [3, 5]])
def test_a_headline_that_is_zero_throughout_is_left_out(nodes):
    sweep = dl.sweep(RAFT, nodes=nodes, duration=3, reps=3)
    assert not sweep["leaderless"].any()
    assert "leaderless" not in str(sweep) + sweep._repr_html_()


@pytest.mark.former_defaults
def test_a_rare_election_does_not_hide_a_growing_throughput():
    disk = {"nodes": 3, "fsync": "10ms", "delay": "0.25ms", "storage": ["sync", "batched"]}
    sweep = dl.sweep(RAFT, clients=[1, 16, 64], **disk, client_pace=1e6, read_fraction=0, reps=3)
    assert np.count_nonzero(sweep["leaderless"]) == 1
    assert set(printed_columns(sweep)[:2]) == {"latency_mean", "throughput"}
    assert default_column(sweep, "clients").name == "latency_mean"  # from 11 to 970 ms
    assert default_column(sweep.sel(storage="batched"), "clients").name == "throughput"


def test_a_headline_that_jumps_at_the_last_point_leads():
    sweep = dl.sweep("services.overload_fluid", offered=[0.1, 0.2, 0.3, 0.95])
    assert (sweep["success_after"] < 1).tolist() == [False, False, False, True]
    assert printed_columns(sweep)[0] == "success_after"


def test_a_formula_does_not_displace_what_was_simulated():
    balancers = ["random", "power_of_d", "least_connections"]
    sweep = dl.sweep("services.load_balancer", balancer=balancers, servers=5, reps=2)
    assert sweep["mean_field_latency"][0] > 5 * sweep["mean_field_latency"][2]
    assert "mean_field" not in str(sweep) + str(sweep.compare("balancer"))
    assert default_column(sweep, "balancer").name.startswith("latency")


def test_a_first_value_at_which_all_runs_fail_is_no_baseline():
    sweep = dl.sweep(STATION, jobs=[10**7, 100, 1000], budget={"steps": 10**5}, errors="mask", reps=5)
    assert [failure["point"] for failure in sweep.failures] == [0] * 5
    assert not default_column(sweep, "jobs").idle


def test_footnotes_are_about_the_columns_that_are_shown():
    sweep = dl.sweep("batch.dag", workers=[10, 20, 40], tasks=100, reps=20)
    assert sweep.why_no_limit("makespan_p99").all() and "makespan_p99" not in str(sweep)


@pytest.mark.tier("ci")
@pytest.mark.parametrize("model", [m for m in dl.models() if m.built_in and m.example], ids=lambda m: m.name)
def test_the_headline_leads_in_the_example_of_each_model(model):
    axis, name, _ = model.headline
    column = model.column(name)
    sweep = eval(model.example.rpartition(".plot(")[0])
    assert default_column(sweep, axis).name == (column.instead if column.choices else column.name)
