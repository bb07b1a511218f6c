"""Intervals stay within what is possible, and contain the true value about as often as they say."""

from __future__ import annotations

import itertools
import math
from typing import Any

import numpy as np
import pytest
from scipy import stats

import distlab as dl
from distlab._base import intervals, units
from distlab._base.intervals import Range

OUTCOME = Range(0, 1, outcome=True)
CALL = {"threads": 1, "progress": False}
SMALL = {"jobs": 500, "keys": 2000, "duration": 3, "heal_time": 1, "warmup": 0, "calls": 200, "ops": 200}


def small(model: Any) -> dict[str, float]:
    defaults = {field["name"]: field["default"] or math.inf for field in model.fields}
    own = defaults.keys() - model._stored_words
    return {name: min(size, defaults[name]) for name, size in SMALL.items() if name in own}


@pytest.mark.parametrize(
    "model", [m for m in dl.models() if m.name != "lab.probe" and not m.exact], ids=lambda model: model.name
)
@pytest.mark.may_warn(
    "setting: duration",
    "setting: incident_start",
    "setting: outage_start",
    "setting: partition_start",
    "unsettled",
)
@pytest.mark.exact_rows  # some models have no use for a size in SMALL
def test_no_interval_of_any_model_leaves_its_range(model: Any) -> None:
    """With two repetitions, t is 12.7: most intervals would."""
    first, second = (dl.sweep(model, reps=2, seed=seed, **small(model), **CALL) for seed in (1, 2))
    compared = dl.compare(first, second)
    for column in model.columns:
        name, metric = column["name"], model.metrics[column["metric"]]
        if column["choices"] or column["part"] == "se":
            continue
        least, most = intervals.range_of(metric)[0] - 1e-9, intervals.range_of(metric)[1] + 1e-9
        found = [(first.stats(name), least, most), (compared.difference(name), least - most, most - least)]
        found += [(compared.ratio(name), 0, math.inf)] * (metric["min"] >= 0)
        for one, low, high in found:
            assert not (one["low"] < low or one["high"] > high), (name, one)


@pytest.mark.parametrize("bug_rate", [0, 0.01, 0.3])
def test_outcomes_get_the_interval_of_wilson(bug_rate: float) -> None:
    sweep = dl.sweep("check.linearizability", bug_rate=bug_rate, reps=20, **CALL)
    passed = int(sweep.array["linearizable"].sum())
    want = stats.binomtest(passed, 20).proportion_ci(method="wilson")
    assert min(passed, 20 - passed) not in (1, 2, 3)
    for name in ("linearizable", "is_linearizable"):
        np.testing.assert_allclose(sweep.ci(name), want, atol=1e-12)


def test_coverage_for_outcomes_has_no_dip_near_the_ends() -> None:
    """Exactly. Wilson's interval alone holds a share of 0.0085 in 84 % of all cases."""
    ends = np.array([intervals.mean(np.arange(20) < k, OUTCOME, 0.95)[1:3] for k in range(21)])
    shares = np.linspace(0.0005, 0.9995, 2000)[:, None]
    held = (stats.binom.pmf(range(21), 20, shares) * ((ends[:, 0] <= shares) & (shares <= ends[:, 1]))).sum(1)
    assert held.min() > 0.92 and held.mean() > 0.95


def test_symmetric_values_get_the_intervals_of_student_and_welch() -> None:
    a, b = np.array([-3.0, -1, 0, 1, 3]), np.array([3.0, 6, 5, 4, 7])
    any_value = Range(-math.inf)
    for found, want in (
        (intervals.mean(a, any_value, 0.95), stats.ttest_1samp(a, 0)),
        (intervals.contrast("difference", a, b, any_value, 0.95), stats.ttest_rel(b, a)),
        (
            intervals.contrast("difference", a, b, any_value, 0.95, paired=False),
            stats.ttest_ind(b, a, equal_var=False),
        ),
    ):
        np.testing.assert_allclose(found[1:3], want.confidence_interval())


@pytest.mark.parametrize("what", ["difference", "ratio"])
def test_coverage_for_independent_outcomes(what: str) -> None:
    """Exactly, over all results of 15 runs on each side."""
    n, shares = 15, (0.1, 0.3, 0.5, 0.8, 0.95)
    runs = [(np.arange(n) < k).astype(float) for k in range(n + 1)]
    every = [[intervals.contrast(what, a, b, OUTCOME, 0.95, paired=False) for b in runs] for a in runs]
    found, covered = np.array(every), []
    for p, q in itertools.product(shares, shares):
        truth = q - p if what == "difference" else q / p
        weights = np.outer(*(stats.binom.pmf(range(n + 1), n, share) for share in (p, q)))
        covered.append(1 - weights[(found[..., 1] > truth) | (found[..., 2] < truth)].sum())
    assert min(covered) > 0.91 and 0.94 < np.mean(covered) < 0.98


@pytest.mark.parametrize(("p", "q"), [(0.9, 0.97), (0.3, 0.6), (0.05, 0.1)])
def test_coverage_for_paired_outcomes(p: float, q: float) -> None:
    """Both sides see the same random number in most runs."""
    rng, trials, missed = np.random.default_rng(1), 400, {"difference": 0, "ratio": 0}
    for u, own, apart in rng.random((trials, 3, 20)):
        a, b = u < p, np.where(apart < 0.2, own, u) < q
        for what, truth in (("difference", q - p), ("ratio", q / p)):
            found = intervals.contrast(what, a, b, OUTCOME, 0.95)
            missed[what] += found.low > truth or found.high < truth
    assert max(missed.values()) < 0.08 * trials


def test_the_limits_of_fieller_are_where_the_t_test_turns() -> None:
    a, b, any_value = np.array([7.0, 9, 10, 11, 13]), np.array([3.0, 6, 5, 4, 7]), Range(-math.inf)
    for sign in (1, -1):
        for ratio in intervals.contrast("ratio", sign * a, b, any_value, 0.95)[1:3]:
            assert stats.ttest_rel(b, ratio * sign * a).pvalue == pytest.approx(0.05)
    assert intervals.contrast("ratio", np.array([0, 0, 9.0]), b[:3], Range(), 0.95).high == math.inf


def test_ratios_near_0_are_covered_and_not_negative() -> None:
    rng = np.random.default_rng(3)
    pairs = [(rng.gamma(9, 1, 5), rng.gamma(3, 1, 5)) for _ in range(1000)]
    found = np.array([intervals.contrast("ratio", a, b, Range(), 0.95) for a, b in pairs])
    assert found[:, 1].min() == 0
    assert 0.92 < np.mean((found[:, 1] <= 1 / 3) & (found[:, 2] >= 1 / 3)) < 0.98


def test_text_shows_both_limits_unless_the_mean_is_in_the_middle() -> None:
    assert units.with_interval(12.34, 11.78, 12.90) == "12.34 ± 0.56"
    assert units.with_interval(1, 0.8389, 1) == "1 (0.839 to 1)"
    assert units.with_interval(3, math.nan, math.nan) == "3"
    assert "1 (all 20 runs)" in dl.sweep("check.linearizability", reps=20, **CALL).summary()


def test_a_plot_of_outcomes_claims_no_t_interval() -> None:
    sweep = dl.sweep("check.linearizability", bug_rate=[0, 0.01], reps=5, **CALL)
    texts = sweep.plot(y="is_linearizable").figure.findobj(lambda artist: hasattr(artist, "get_text"))
    assert "95 % interval over repetitions" in " ".join(" ".join(t.get_text() for t in texts).split())


def test_asserts_about_outcomes() -> None:
    asserts = ["is_linearizable >= 1", "is_linearizable >= 0.99", "is_linearizable >= 0.8"]
    result = dl.whatif({"model": "check.linearizability"}, asserts=asserts, reps=20, **CALL)
    assert [answer.verdict for answer in result.verdicts] == ["holds", "undecided", "holds"]


def test_an_outcome_is_no_worse_than_the_base_if_every_pair_agrees() -> None:
    base = {"model": "check.linearizability", "parameters": {"bug_rate": 0}}
    asserts = ["is_linearizable >= base", "is_linearizable > base", "is_linearizable >= base - 1%"]
    result = dl.whatif(base, {"clients": 3}, asserts=asserts, reps=20, **CALL)
    assert [answer.verdict for answer in result.verdicts] == ["holds", "fails", "undecided"]
    worse = dl.whatif(base, {"bug_rate": 0.2}, asserts=asserts[:1], reps=20, **CALL)
    assert worse.verdict == "fails"


def test_a_share_at_its_end_gets_the_bound_of_its_runs() -> None:
    sweep = dl.sweep("queueing.station", capacity=1000, jobs=200, reps=3, **CALL)
    assert sweep.ci("loss").tolist() == [0, pytest.approx(1 - 0.05 ** (1 / 3))]


def test_grades_of_drills() -> None:
    checklist = dl.drill_checklist("partition", drills=12)
    items = checklist.items.values()
    effects = [e for item in items for e in (item.remedy, item.late, *item.harms) if e]
    assert min(effect.harmed[1] for effect in effects) == -1
    scores = dl.score_policy(lambda drill: None, "partition", drills=3).to_dict()["policies"]
    for grades in scores.values():
        assert all(grade["low"] >= 0 for grade in grades.values()) and grades["score"]["high"] <= 100
        assert grades["mitigated"]["low"] < grades["mitigated"]["high"] <= 1
