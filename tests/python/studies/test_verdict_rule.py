"""The rule for verdicts: how often it errs over seeds, and whether its advice decides."""

import json
import math
from collections import Counter

import numpy as np
import pytest

import distlab as dl
from distlab._outputs import unanswered
from distlab._studies.space import goals
from distlab._studies.whatif import rule
from distlab._studies.whatif.rule import Reason

pytestmark = pytest.mark.may_warn("overload", "unsettled")

STATION = {"model": "queueing.station", "parameters": {"arrival_rate": 50, "service": "exponential(10ms)"}}
DAG = {"model": "batch.dag", "parameters": {}}
CRASHES = "kind=crash, target=random, rate=0.1, duration=1s"
LOG = {"model": "messaging.partitioned_log", "parameters": {"faults": CRASHES}}


def station(**parameters):
    return STATION | {"parameters": STATION["parameters"] | {"jobs": 1000} | parameters}


def ask(base, *asserts, variants=None, **how):
    return dl.whatif(base, variants, asserts=asserts, threads=1, progress=False, **how)


def test_values_at_their_limits_are_rarely_decided():
    """In M/M/1 at half load, the latency is exponential with a mean of 20 ms."""
    asserts = ("latency_mean < 20ms", f"latency_p99 < {20 * math.log(100)}ms")
    found = [ask(station(), *asserts, seed=seed).verdicts for seed in range(100)]
    for answers in zip(*found, strict=True):
        counts = Counter(answer.verdict for answer in answers)
        assert counts["holds"] <= 5 and counts["fails"] <= 5, counts


def test_a_maximum_is_about_the_runs_and_twenty_values_bound_no_p99():
    for seed in range(4):
        w = ask(DAG, "makespan_max < 45s", "makespan_p99 < 65s", seed=seed)
        largest = w.sweep.array["makespan_max"].max()
        assert w.verdicts[0].verdict == ("holds" if largest < 45 else "fails")
        assert w.reasons[0].runs == 20 and "largest of 20 runs" in w.summary()
        assert w.verdicts[1].verdict != "holds"


def test_a_maximum_against_the_base():
    w = ask(station(), "latency_max < 0.99 * base", "latency_max > base", variants={"servers": 2}, reps=3)
    assert [answer.verdict for answer in w.verdicts] == ["holds", "fails"]
    before, after = w.sweep.array["latency_max"].max(axis=1)
    assert w.verdicts[0].value == pytest.approx(after / before)


def test_no_hit_proves_no_small_limit_but_meets_a_bound_of_zero():
    quiet = 0
    for seed in range(4):
        w = ask(LOG, "loss_ratio < 0.01%", "loss_ratio <= 0", seed=seed, reps=5)
        hit = w.sweep.array["loss_ratio"].any()
        assert w.verdicts[0].verdict != "holds" and w.verdicts[1].verdict == ("fails" if hit else "holds")
        if not hit:
            quiet += 1
            assert w.reasons[0].reps == 30_000 and "'loss_ratio <= 0'" in w.reasons[0].text
            assert "0 in 5 runs" in w.summary()
    assert quiet


@pytest.mark.parametrize(
    "base, text, reps, want",
    [
        (station(), "latency_mean < 21ms", 5, "holds"),
        (station(), "latency_p99 < 80ms", 3, "fails"),
        (station(), "latency_p99 < 110ms", 3, "holds"),
        (station(jobs=50), "latency_p999 < 1s", 20, "holds"),
        (station(jobs=50, capacity=40), "loss < 2%", 20, "holds"),
        (station(), "latency_mean < 30ms", 1, "holds"),
    ],
)
def test_following_the_advice_decides(base, text, reps, want):
    outcomes = []
    for seed in range(10):
        first = ask(base, text, reps=reps, seed=seed)
        if more := first.reasons[0].reps:
            assert first.verdict == "undecided" and first.reasons[0].seconds > 0
            assert f"reps={more} " in first.summary() and f"reps={more} " in first._repr_html_()
            outcomes.append(ask(base, text, reps=more, seed=seed).verdict)
    assert len(outcomes) >= 3 and set(outcomes) <= {want, "undecided"}
    assert outcomes.count(want) >= 0.6 * len(outcomes), outcomes


def test_nothing_is_promised_for_a_value_at_its_limit():
    mean = ask(station()).value("latency_mean")[0]
    w = ask(station(), f"latency_mean < {mean * 1.0001}")
    assert w.reasons[0].reps == 2000 and "reps=2000 may decide it" in w.summary()


def test_a_base_without_a_hit_does_not_make_one_hit_infinitely_worse():
    """The two settings lose the same share of jobs, and the base none in some seeds."""
    alike, seen = {"interarrival": "gamma(mean=1, scv=0.999)"}, 0
    for seed in range(30):
        w = ask(station(capacity=16), "loss <= 1.1 * base", variants=alike, seed=seed)
        seen += w.verdicts[0].value == math.inf
        assert w.verdict == "undecided"
    assert seen >= 2
    assert ask(station(capacity=100), "loss <= 2 * base", variants={"capacity": 3}).verdict == "fails"


def test_nothing_holds_at_a_point_that_has_not_settled():
    overloaded = station(arrival_rate=120, jobs=2000)
    w = ask(overloaded, "latency_mean < 1min", "latency_mean < 1ms", "latency_mean > 1min", "loss <= 0")
    assert [answer.verdict for answer in w.verdicts] == ["undecided", "fails", "undecided", "holds"]
    assert w.reasons[0].settings == {"jobs": 20_000} and "has not settled" in w.summary()
    assert ask(overloaded, "latency_mean < 0.5 * base", variants={"servers": 4}).verdict == "holds"


def test_the_command_prints_the_time_apart(tmp_path, capsys):
    from distlab.cli.whatif import command

    path = tmp_path / "base.toml"
    path.write_text('model = "queueing.station"\n[parameters]\njobs = 50\narrival_rate = 20\n')
    arguments = [str(path), "--assert", "latency_p999 < 10s"]
    assert command(arguments) == 3
    out, err = capsys.readouterr()
    assert "900 values are too few" in out and "take" not in out and "reps=2300 would take" in err
    command([*arguments, "--format", "json"])
    assert json.loads(capsys.readouterr().out)["asserts"][0]["reason"]["reps"] == 2300


def test_durations():
    texts = [Reason(seconds=seconds).duration for seconds in (math.nan, 0.2, 47, 400, 9e5)]
    assert texts == ["", "under a second", "about 50 s", "about 7 min", "about 10 days"]


def test_the_gate_and_a_campaign_judge_the_quantile_of_all_runs():
    """Each run has one makespan, so the mean of the runs' p99 is only the mean makespan."""
    line = {"fault": "workers*=1.5", "bound": ["makespan_p99 < 65s", "makespan_max < 1h"]}
    gate = dl.readiness_gate(dl.setup("batch.dag"), lines={"more": line}, threads=1)
    p99, largest = gate.result("more").evidence
    assert p99.verdict != "pass" and p99.value == pytest.approx(max(p99.values), rel=0.01)
    assert (largest.verdict, largest.value) == ("pass", max(largest.values))
    assert "largest of 10 runs" in largest.measured()
    how = {"subject": "batch.dag", "fault": "workers*=1.5", "worse": "higher", "bound": 3600, "runs": 10}
    run = dl.run("lab.fault_campaign", **how, metric="makespan_p99")
    assert run.treated == pytest.approx(p99.value) and run.verdict == "inconclusive"
    run = dl.run("lab.fault_campaign", **how, metric="makespan_max")
    assert (run.treated, run.is_confirmed) == (largest.value, 1)


def test_the_gate_and_a_campaign_take_no_hit_for_no_proof():
    system, fault = dl.setup("queueing.station", arrival_rate=20, jobs=50, capacity=40), "arrival_rate*=1.5"
    lines = {"small": {"fault": fault, "bound": "loss < 1%"}, "zero": {"fault": fault, "bound": "loss <= 0"}}
    gate = dl.readiness_gate(system, lines=lines, threads=1)
    assert gate.verdicts() == {"small": "undecided", "zero": "pass"}
    assert gate.reasons["base", "small"].reps == 300 and "reps=300 would take" in gate.summary()
    assert dl.readiness_gate(system, lines=lines, threads=1, reps=300).verdict == "pass"
    how = {"subject": system, "fault": fault, "metric": "loss", "worse": "higher"}
    for limit in ("bound", "tolerance"):
        assert dl.run("lab.fault_campaign", **how, **{limit: 0.01}).verdict == "inconclusive"
        assert dl.run("lab.fault_campaign", **how, **{limit: 0.01}, runs=300).is_confirmed == 1
        assert dl.run("lab.fault_campaign", **how, **{limit: 0}).is_confirmed == 1


def test_a_goal_of_a_study_is_judged_as_an_assert():
    asserts = ("loss < 2%", "loss <= 0", "latency_max < 1ms", "latency_mean < 20ms", "latency_p50 < 1s")
    w = ask(station(jobs=50, capacity=40), *asserts)
    asked = goals.parse(w.model, asserts)
    bounds = unanswered.find_bounds(asked)
    assert [goals.verdict(goal, w.sweep, 0, bounds) for goal in asked] == [
        answer.verdict for answer in w.verdicts
    ]
    assert goals.reps_to_prove(asked[0], w.sweep, 0, 0.95, bounds) == w.reasons[0].reps == 150


def test_a_quantile_that_equals_its_limit_but_may_be_higher_meets_no_goal():
    (goal,) = goals.parse(dl.queueing.station, "latency_p99 <= 1s")
    assert goals.decide(dl.queueing.station, goal, (1, 1, 2)) == "undecided"


def test_the_advice_for_an_outcome_allows_for_its_wider_bound():
    base = {"model": "lab.fault_campaign", "parameters": {"subject": "services.graph(jobs=5)", "runs": 2}}
    more = ask(base, "is_confirmed > 97%").reasons[0].reps
    assert ask(base, "is_confirmed > 97%", reps=more).verdict == "holds"


@pytest.mark.parametrize(
    "asked",
    [
        {"metric": "latency_mean", "worse": "higher", "bound": 0.024},
        {"metric": "latency_mean", "tolerance": 0.1, "relative": True},
        {"metric": "latency_p999", "worse": "higher", "bound": 0.5},
        {"metric": "loss", "tolerance": 0.02},
    ],
)
def test_the_runs_needed_decide_an_inconclusive_campaign(asked):
    subject = dl.setup("queueing.station", arrival_rate=40, jobs=200, capacity=40)
    how, decided = {"subject": subject, "fault": "arrival_rate*=1.25", **asked}, []
    for seed in range(10):
        first = dl.run("lab.fault_campaign", **how, runs=4, seed=seed)
        if first.verdict == "inconclusive":
            second = dl.run("lab.fault_campaign", **how, runs=int(first.runs_needed), seed=seed)
            decided.append(second.verdict in ("holds", "refuted"))
    assert len(decided) >= 5 and np.mean(decided) >= 0.75, decided


@pytest.mark.parametrize("factor", [20, 0.99 * rule.FACTOR_MAX, 1.01 * rule.FACTOR_MAX])
def test_a_campaign_advises_the_runs_that_the_rule_would(factor):
    subject = dl.setup("queueing.station", arrival_rate=40, jobs=200)
    how = {"subject": subject, "fault": "arrival_rate*=1.25", "metric": "latency_mean", "worse": "higher"}
    first = dl.run("lab.fault_campaign", **how, runs=10, seed=1)
    limit = first.effect + (first.effect_upper - first.effect) * (rule.RESERVE / factor) ** 0.5
    needed = dl.run("lab.fault_campaign", **how, tolerance=limit, runs=10, seed=1).runs_needed
    assert needed == pytest.approx(10 * (rule.FACTOR_BLIND if factor > rule.FACTOR_MAX else factor), abs=1)


def test_advice_says_if_a_call_would_refuse_it():
    possible, refused = ask(station(capacity=40), "loss < 0.001%", "loss < 1e-9").reasons
    assert "reps=17000 should decide it; dl.rare" in possible.text
    assert "should decide it, but at most 1000000 are allowed; dl.rare" in refused.text
    line = {"fault": "capacity=40", "bound": "loss < 0.0001%"}
    gate = dl.readiness_gate(dl.setup("queueing.station", arrival_rate=50, jobs=1000), lines={"loss": line})
    assert "reps=180000 should decide it, but at most 100000 are allowed" in gate.summary()
