"""A right answer stays right on a seed whose first runs are unlucky."""

import functools

import distlab as dl
from distlab.lesson.graders import broker_kinds, gate_settings, stock_designs


def test_an_undecided_line_of_the_gate_gets_more_runs(monkeypatch):
    monkeypatch.setattr(gate_settings, "REPS", (2,))
    early = gate_settings.grader(4, 0.03, "budget", 0)
    assert {goal.measured for goal in early.goals} == {"yes", "undecided"}
    monkeypatch.setattr(gate_settings, "REPS", (2, 8))
    assert gate_settings.grader(4, 0.03, "budget", 0).ok


def test_one_run_with_long_waits_does_not_rule_out_the_queue(monkeypatch):
    unlucky = 2001
    assert broker_kinds._outcome("Photos", "queue", unlucky).wait > broker_kinds.WAIT_MAX
    monkeypatch.setattr(broker_kinds, "SEEDS", [unlucky, *broker_kinds.SEEDS[1:]])
    assert broker_kinds.measure.__wrapped__("Photos", "queue").wait < broker_kinds.WAIT_MAX


def test_consensus_sells_out_in_a_slow_run(monkeypatch):
    def run_with(other, model, **given):
        return dl.run(model, **given | {"seed": other})

    for seed in (1001, 6001):
        monkeypatch.setattr(stock_designs, "run", functools.partial(run_with, seed))
        assert stock_designs._sale.__wrapped__("consensus").stranded == 0
