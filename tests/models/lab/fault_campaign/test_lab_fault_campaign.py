"""lab.fault_campaign against SciPy, binomial sums, published error rates and planted weaknesses."""

import numpy as np
import pytest
from scipy import stats

import distlab as dl

CAMPAIGN, GRAPH = "lab.fault_campaign", "services.graph"
VERDICTS = dl.models()[CAMPAIGN].metrics["verdict_code"]["choices"]
REQUESTS = {"test": "requests", "control": "equal"}
RAFT = "consensus.raft(duration=5, nodes=3)"
pytestmark = pytest.mark.may_warn("unreached", "unsettled")


def coins(errors, jobs=100):
    """Requests that fail independently."""
    return f"{GRAPH}(jobs={jobs}, warmup_fraction=0, max_attempts=1, error_probability={errors})"


def cells(**given):
    return dl.run(CAMPAIGN, **given, keep="matrix").tables["matrix"]


def verdicts(**given):
    return [VERDICTS[k] for k in cells(**given)["verdict_code"]]


def groups(**given):
    run = dl.run(CAMPAIGN, **given, keep="evidence")
    rows = run.tables["evidence"]
    return run.metrics, rows[rows["treated"]], rows[~rows["treated"]]


def agrees(sweep, expected, column="significant"):
    return abs(sweep.mean(column) - expected) < 3.5 * np.sqrt(expected * (1 - expected) / sweep.reps)


@pytest.mark.parametrize(("control", "size"), [("twin", 8), ("equal", 8), ("rest", 19)])
def test_t_tests_are_those_of_scipy(control, size):
    m, treated, rest = groups(
        subject=f"{GRAPH}(jobs=100, workers=1)",
        fault="arrival_rate*=1.3",
        metric="latency_mean",
        control=control,
        blast_radius=0.3,
        runs=8,
        alpha=0.1,
    )
    pair = treated["value"], rest["value"]
    other = stats.ttest_rel(*pair) if control == "twin" else stats.ttest_ind(*pair, equal_var=False)
    assert (len(treated), len(rest)) == (8, size)
    assert m["p_value"] == pytest.approx(other.pvalue, rel=1e-8)
    low, high = other.confidence_interval(0.9)
    assert low < m["effect"] < high
    assert 0.9 * (high - low) < m["effect_upper"] - m["effect_lower"] < 1.5 * (high - low)


@pytest.mark.parametrize("control", ["twin", "equal"])
def test_the_interval_of_an_effect_on_a_quantile_holds_the_closed_form(control):
    """In M/M/1, the latency is exponential with the rate 100/s less the arrival rate."""
    subject = "queueing.station(arrival_rate=30, service=exponential(10ms), jobs=200)"
    how = {"fault": "arrival_rate=50", "metric": "latency_p90", "control": control, "runs": 8}
    found = dl.sweep(CAMPAIGN, subject=subject, **how, reps=200).array
    effect = np.log(10) * (1 / 50 - 1 / 70)
    assert ((found["effect_lower"] < effect) & (effect < found["effect_upper"])).mean() >= 0.93


def test_the_test_of_proportions_is_pearsons():
    m, *arms = groups(fault="arrival_rate*=1.1", test="requests", control="rest", runs=5)
    counts = [[a["value"] @ a["requests"], (1 - a["value"]) @ a["requests"]] for a in arms]
    assert m["p_value"] == pytest.approx(stats.chi2_contingency(counts, correction=False).pvalue, rel=1e-8)


def test_no_errors_in_few_requests_prove_little():
    """Newcombe's example 0/10 against 0/20 has the interval -0.1611 to 0.2775, here for the successes."""
    (row,) = cells(
        subject=coins(0, 5), runs=2, test="requests", control="rest", blast_radius=1 / 3, tolerance=0.01
    )
    assert [row["effect_lower"], row["effect_upper"]] == pytest.approx([-0.2775, 0.1611], abs=5e-5)
    assert VERDICTS[row["verdict_code"]] == "inconclusive" and (1 - row["unseen"]) ** 2 == pytest.approx(0.05)


@pytest.mark.parametrize(
    ("effect", "how", "requests", "seconds"),
    [
        (-0.005, {}, 7750, 155),
        (-0.005, {"control": "rest"}, 3761, 75.2),
        (-0.005, {"control": "rest", "blast_radius": 0.1, "traffic": 100}, 4010, 401),
        (-0.001, {}, 163_000, 3260),
    ],
)
def test_sample_sizes(effect, how, requests, seconds):
    (row,) = cells(**REQUESTS | how, runs=2, planned_baseline=0.99, planned_effect=effect)
    assert [row["requests_needed"], row["duration_needed"]] == pytest.approx([requests, seconds], rel=1e-3)


def test_power_is_that_of_two_binomials_and_the_interval_covers():
    n = 400
    sweep = dl.sweep(
        CAMPAIGN, subject=coins(0.1, 200), fault="error_probability=0.16", **REQUESTS, duration=8,
        planned_baseline=0.9, planned_effect=-0.06, reps=1000,
    )  # fmt: skip
    a, b = np.ogrid[1:n, 1:n]
    rejects = abs(a - b) > stats.norm.isf(0.025) * np.sqrt((a + b) * (1 - (a + b) / (2 * n)))
    exact = (stats.binom.pmf(a, n, 0.1) * stats.binom.pmf(b, n, 0.16) * rejects).sum()
    assert agrees(sweep, exact) and sweep.theory("significant") == pytest.approx(exact, abs=0.01)
    covered = (sweep.array["effect_lower"] <= -0.06) & (sweep.array["effect_upper"] >= -0.06)
    assert covered.mean() == pytest.approx(0.95, abs=0.024)
    assert sweep.mean("harmed") == pytest.approx(0.06 * n, abs=1.05) and sweep.mean("elapsed") == 8


@pytest.mark.parametrize(
    ("looks", "bonferroni", "alarms"), [(1, False, 0.05), (5, False, 0.142), (5, True, 0.033)]
)
def test_false_alarms_of_repeated_tests(looks, bonferroni, alarms):
    """Armitage, McPherson and Rowe (1969): five looks at the nominal levels 0.05 and 0.01."""
    how = {"runs": 5, "looks": looks, "bonferroni": bonferroni, "reps": 1200}
    assert agrees(dl.sweep(CAMPAIGN, subject=coins(0.3), **REQUESTS, **how), alarms)


def test_errors_in_bursts_fool_only_the_test_of_requests():
    how = {"subject": f"{GRAPH}(jobs=200, workers=1, queue=3, arrival_rate=100)", "runs": 6, "reps": 400}
    assert agrees(dl.sweep(CAMPAIGN, control="equal", **how), 0.05)
    assert dl.sweep(CAMPAIGN, **REQUESTS, **how).mean("significant") > 0.15


def test_abort_harm_and_payoff_of_a_total_outage():
    year = 365 * 86400
    outage = {"subject": coins(0), "fault": "error_probability=1", "outage_rate": 3 / year, "effort": 1740}
    whole, cut = cells(**outage, experiments="abort_effect=none; abort_effect=0.5")
    assert (whole["harmed"], whole["elapsed"], VERDICTS[whole["verdict_code"]]) == (3000, 60, "refuted")
    assert (cut["harmed"], cut["elapsed"], VERDICTS[cut["verdict_code"]]) == (100, 2, "aborted")
    assert [whole["yearly_loss"], whole["payoff"]] == pytest.approx([3 * 1800, 2 * 3 * 1800])


def test_leakage_dilutes_the_effect():
    m, _, rest = groups(
        subject=coins(0, 2), fault="error_probability=1", control="equal", leakage=0.3, runs=1000
    )
    assert m["effect"] == pytest.approx(rest["faulty"].mean() - 1) and m["effect"] == pytest.approx(
        -0.7, abs=0.05
    )


def test_verdicts():
    """The fault moves the latency from exactly 10 ms to 15 ms."""
    expected = {
        "tolerance=0.004": "refuted",
        "tolerance=0.006": "holds",
        "worse=lower": "holds",
        "relative=true, tolerance=40%": "refuted",
        "relative=true, tolerance=60%": "holds",
        "worse=higher, bound=0.014, tolerance=1": "refuted",
        "worse=higher, bound=0.016": "holds",
        "fault=faults+=(kind=crash, node=0, time=1000)": "untested",
        "fault=timeout=1ms, tolerance=1": "refuted",  # no request is answered
    }
    subject = f"{GRAPH}(jobs=20, service=10ms, workers=20, interarrival=constant(1))"
    found = verdicts(
        subject=subject, fault="service=15ms", metric="latency_mean", experiments="; ".join(expected)
    )
    assert dict(zip(expected, found, strict=True)) == expected


def test_a_planted_weakness_flips_only_its_own_item():
    sound = dl.setup(coins(0, 300), workers=8, queue=4, max_attempts=4, service="10ms", arrival_rate=20)
    given = {
        "subject": sound,
        "experiments": "fault=error_probability=0.2, weight=2; fault=arrival_rate=400;"
        "fault=service=30ms, required=true",
        "designs": "name=sound; changes=max_attempts=1; changes=workers=1; changes=timeout=25ms",
        "tolerance": 0.05, "runs": 80, "pass_score": 0.75,
    }  # fmt: skip
    run = dl.run(CAMPAIGN, **given, keep=["matrix", "scores"])
    matrix = run.tables["matrix"].reshape(4, 3)
    assert (matrix["verdict_code"] == VERDICTS.index("refuted") * np.eye(4, 3, -1)).all()
    assert run.tables["scores"][["score", "passed"]].tolist() == [
        (1, True),
        (0.5, False),
        (0.75, True),
        (0.75, False),
    ]
    (alone,) = cells(subject=dl.setup(given["subject"], workers=1), fault="arrival_rate=400", runs=80)
    assert alone["effect"] == matrix[2, 1]["effect"]


def test_a_broken_invariant_refutes_and_its_run_can_be_repeated():
    subject, fault = "consensus.lease_lock(duration=300, pause=0)", "pause=exponential(10s)"
    designs = "changes=fencing=off; changes=fencing=resource"
    bare, fenced = cells(
        subject=subject, fault=fault, metric="corrupted", tolerance=1, designs=designs, runs=4
    )
    assert [VERDICTS[row["verdict_code"]] for row in (bare, fenced)] == ["refuted", "holds"]
    assert dl.run_setup(dl.setup(subject, fault), bare["worst_key"]).metrics["violations"] > 0


@pytest.mark.parametrize("control", ["twin", "equal", "rest"])
def test_a_gate_does_not_pass_on_faults_that_never_strike(control):
    found = verdicts(subject=coins(0, 20), gate="service", control=control, tolerance=0.05, runs=60)
    assert found == ["untested"] * 4 + ["holds"]


def test_ties_at_early_looks_are_no_certainty():
    how = {"subject": coins(0.5, 1), "control": "equal", "runs": 10, "looks": 10, "alpha": 0.01}
    assert dl.sweep(CAMPAIGN, **how, reps=500).mean("significant") <= 0.01


@pytest.mark.parametrize(
    ("control", "runs", "verdict"),
    [("equal", 3, "inconclusive"), ("equal", 4, "refuted"), ("rest", 2, "refuted")],
)
def test_groups_without_variance_get_fishers_test(control, runs, verdict):
    (row,) = cells(subject=coins(0, 1), fault="error_probability=1", control=control, runs=runs)
    assert row["p_value"] == pytest.approx(stats.fisher_exact([[runs, 0], [0, row["control_runs"]]])[1])
    assert VERDICTS[row["verdict_code"]] == verdict


def test_one_planned_effect_gives_no_power_for_several_designs():
    plan = {"fault": "queue=1", "duration": 4, "planned_baseline": 0.9, "planned_effect": -0.1, "reps": 1}
    sweep = dl.sweep(CAMPAIGN, **REQUESTS, **plan, designs="name=a; changes=workers=9")
    assert np.isnan(sweep.theory("significant"))


def test_preset_gates():
    assert verdicts(subject=RAFT, gate="cluster", metric="violations", runs=2) == ["holds"] * 6
    lone = dl.setup(coins(0, 400), workers=1, queue=4, arrival_rate=70)
    assert verdicts(subject=lone, gate="service", tolerance=0.01, runs=4) == ["refuted"] * 5


def test_the_fingerprint_covers_the_inner_runs():
    first, again, *others = (
        dl.run(CAMPAIGN, **how).fingerprint for how in ({}, {}, {"seed": 2}, {"fault": "queue=3"})
    )
    assert first == again and first not in others


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"metric": "latency_p98"}, "did you mean"),
        ({"subject": "clocks.logical"}, "set metric"),
        ({"subject": RAFT, "metric": "broken"}, "must be a number"),
        ({"test": "requests"}, "control=equal"),
        (REQUESTS | {"metric": "latency_p99"}, "use test=runs"),
        ({"bound": 1}, "needs a direction"),
        ({"looks": 31}, "at most runs"),
        ({"duration": 0.1}, "treats 5 requests"),
        ({"planned_baseline": 0.99, "planned_effect": 0.1}, "outside"),
        ({"experiments": "weight=1;" * 101, "designs": "changes=none;" * 100}, "at most 10000"),
        (
            {"experiments": "name=a; name=b, fault=x=1", "designs": "name=c"},
            "design 'c': experiment 'b': fault",
        ),
    ],
)
def test_contradictions_are_errors(given, message):
    with pytest.raises((ValueError, KeyError), match=message):
        dl.run(CAMPAIGN, **given)


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_a_setting_of_the_subject_has_an_effect_if_a_fault_needs_it():
    probed = {"subject": f"{GRAPH}(jobs=100, health_check=shallow)", "runs": 2}
    dl.run(CAMPAIGN, fault="faults+=(kind=crash, node=0, time=0.5s)", **probed)
    dl.run(CAMPAIGN, fault="workers=1", **probed)  # the checks exist, and merely never fail

    limited = {"subject": f"{GRAPH}(jobs=100, limiter=none, rate_limit=40)", "runs": 2}
    dl.run(CAMPAIGN, fault="limiter=token_bucket", **limited)
    with pytest.raises(ValueError, match="rate_limit has no effect"):
        dl.run(CAMPAIGN, fault="workers=1", **limited)
