"""observability.alert_policy: Bayes, the burn-rate table, run lengths, and the detectors again in NumPy."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
from matplotlib.figure import Figure
from scipy import stats

import distlab as dl
from distlab import plots

MODEL = "observability.alert_policy"
ERRORS = 4  # standard errors between a simulation and the truth
QUIET: dict[str, Any] = {"services": 1, "incident_rate": 0, "grouping": False}
CLEAN: dict[str, Any] = QUIET | {"signal": "expected", "error_ratio": 0, "duration": "3h"}
OUTAGE = CLEAN | {"incident_start": 600, "incident_duration": 600, "incident_severity": 1, "interval": 1}
CRUDE = CLEAN | {"policy": "threshold"}


def agrees(sweep: Any, column: str, expected: Any = None) -> bool:
    found = sweep.stats(column)
    expected = sweep.theory(column) if expected is None else expected
    return bool(np.all(np.abs(found["mean"] - expected) <= ERRORS * found["se"]))


def judge(values: Any, weight: Any = 1.0, **rule: Any) -> Any:
    """One value a second, and a check after each."""
    rows = {"time": range(len(values)), "value": values, "weight": np.broadcast_to(weight, len(values))}
    level = {} if rule.get("policy") == "burn_rate" else {"threshold": 0.5}
    rule = {"policy": "threshold", "interval": 1} | level | rule
    return dl.run(MODEL, stream=dl.table(rows), keep=True, **rule)


def firing(run: Any) -> str:
    return "".join(".#"[int(on)] for on in run.series["timeline"]["firing"])


def listed(*rows: tuple[float, float, int]) -> Any:
    return dl.table([dict(zip(("time", "duration", "service"), row, strict=True)) for row in rows])


def test_a_99_percent_alert_is_right_9_percent_of_the_time() -> None:
    rare: dict[str, Any] = {"base_rate": 0.001, "incident_duration": "5min"}
    sweep = dl.sweep(MODEL, policy="classifier", specificity=[0.99, 0.999, 0.9999], **rare, reps=30, seed=1)
    assert sweep.theory("check_precision") == pytest.approx([0.090, 0.498, 0.908], abs=5e-4)
    for column in ("check_precision", "true_positive_rate", "false_positive_rate", "incident_share"):
        assert agrees(sweep, column), column


def test_dependents_and_totals_spend_more_time_in_incidents() -> None:
    often: dict[str, Any] = {"base_rate": 0.1, "incident_duration": "exponential(2min)", "duration": "2d"}
    sweep = dl.sweep(MODEL, dependents=[0, 3], alert_scope=["service", "total"], **often, reps=20, seed=2)
    assert agrees(sweep, "incident_share")


def test_waiting_removes_only_independent_mistakes() -> None:
    noisy = QUIET | {"policy": "classifier", "mistake_time": [0, 600], "for_duration": [0, 60]}
    sweep = dl.sweep(MODEL, **noisy, reps=40, seed=3)
    pages = sweep.theory("false_pages_per_day")
    assert pages[0] == pytest.approx([1440 * 0.99 * 0.01, 1440 * 0.99 * 0.01**2], rel=1e-3)
    assert pages[1, 1] > 0.9 * pages[1, 0]
    assert agrees(sweep, "false_pages_per_day")


@pytest.mark.parametrize(("n", "p"), [(5, 0.1), (6000, 0.004), (60, 0.5), (400, 0.9), (10**7, 0.03)])
def test_errors_are_binomial(n: int, p: float) -> None:
    run = dl.run(MODEL, **QUIET, traffic=n, error_ratio=p, interval=1, duration=1e5, keep="timeline", seed=4)
    edges = np.unique([-1, *stats.binom.ppf([0.001, *np.arange(0.02, 1, 0.02), 0.999], n, p), n])
    seen, _ = np.histogram(run.series["timeline"]["value"] * n, edges + 0.5)
    assert stats.chisquare(seen, 1e5 * np.diff(stats.binom.cdf(edges, n, p))).pvalue > 1e-3


def test_low_traffic_fires_a_threshold_by_chance() -> None:
    rule = QUIET | {"policy": "threshold", "error_ratio": 0.005}
    sweep = dl.sweep(MODEL, **rule, traffic=[0.5, 10], reps=20, seed=5)
    assert sweep.theory("false_positive_rate") == pytest.approx(stats.binom.sf([0, 6], [30, 600], 0.005))
    assert agrees(sweep, "false_positive_rate")
    assert agrees(sweep, "false_pages_per_day")


def test_the_rule_of_three() -> None:
    probes = QUIET | {"policy": "threshold", "threshold": 0, "traffic": 1, "interval": 100, "duration": 1000}
    sweep = dl.sweep(MODEL, **probes, error_ratio=0.003, reps=1000, seed=6)
    assert sweep.theory("alerted") == pytest.approx(1 - 0.997**1000)
    assert agrees(sweep, "alerted")


@pytest.mark.parametrize(("direction", "sign"), [("above", 1), ("below", -1)])
def test_the_roc_of_a_gauge_is_binormal(direction: str, sign: int) -> None:
    cuts = np.array([0.5, 1.5, 2.5])
    gauge = CRUDE | {"signal": "gauge", "direction": direction, "threshold": sign * cuts, "duration": "1d"}
    shift: dict[str, Any] = {"incident_start": "12h", "incident_duration": "12h", "incident_severity": 2}
    sweep = dl.sweep(MODEL, **gauge, **shift, reps=20, seed=7)
    assert agrees(sweep, "false_positive_rate", stats.norm.sf(cuts))
    assert agrees(sweep, "true_positive_rate", stats.norm.sf(cuts - 2))
    assert agrees(dl.sweep(MODEL, **gauge, reps=20, seed=7), "false_positive_rate")


def test_the_noise_of_a_gauge_has_its_correlation_time() -> None:
    gauge = CRUDE | {"signal": "gauge", "gauge_noise": 3, "noise_time": 120, "duration": "30d"}
    values = dl.run(MODEL, **gauge, keep="timeline", seed=8).series["timeline"]["value"]
    assert np.corrcoef(values[2:], values[:-2])[0, 1] == pytest.approx(math.exp(-1), abs=0.025)
    assert values.std() == pytest.approx(3, rel=0.02)


def run_length(limit: float, drift: float, states: int = 200) -> float:
    """Mean run length of a one-sided CUSUM, by the Markov chain of Brook and Evans (1972)."""
    width = limit / (states - 0.5)
    levels = width * np.arange(states)
    moves = np.diff(stats.norm.cdf(levels + width / 2 - levels[:, None] - drift), prepend=0)
    return float(np.linalg.solve(np.eye(states) - moves, np.ones(states))[0])


@pytest.mark.parametrize(("limit", "shift", "table"), [(4, 0, 336), (4, 1, 8.38), (5, 0.5, 38), (5, 1, 10.4)])
def test_cusum_has_the_tabulated_run_lengths(limit: float, shift: float, table: float) -> None:
    exact = run_length(limit, shift - 0.5)
    assert exact == pytest.approx(table, rel=0.005)
    chart = QUIET | {"signal": "gauge", "policy": "cusum", "threshold": 0.5, "cusum_limit": limit}
    sweep = dl.sweep(MODEL, **chart, gauge_mean=shift, interval=1, duration=12 * table, reps=1000, seed=9)
    assert sweep.mean("alerted") == 1
    assert agrees(sweep, "first_alert", exact)


@pytest.mark.parametrize(("burn", "hours", "budget"), [(14.4, 1, 0.02), (6, 6, 0.05), (1, 72, 0.1)])
def test_the_burn_rate_table(burn: float, hours: int, budget: float) -> None:
    pair = OUTAGE | {"fast_burn": burn, "fast_window": 3600 * hours, "slow_burn": None}
    for severity in (1, burn / 100):
        case = pair | {"incident_severity": severity, "incident_duration": "8h", "duration": "8h"}
        run = dl.run(MODEL, **case)
        assert run.fast_budget == pytest.approx(budget)
        assert run.fast_detection == pytest.approx(budget * 2592 / severity)
        assert run.detection_time_mean == pytest.approx(math.floor(run.fast_detection + 1e-6) + 1)
        assert budget <= run.budget_at_page <= budget + 1.001 * severity / 2592


def test_an_outage_fires_after_52_seconds_and_the_short_window_clears_it() -> None:
    fast = dl.run(MODEL, **OUTAGE, slow_burn=None)
    assert (fast.detection_time_mean, fast.reset_time_mean) == pytest.approx((52, 296))
    assert fast.budget_spent == pytest.approx(10 / 43.2)
    assert dl.run(MODEL, **OUTAGE).reset_time_mean == pytest.approx(1790)  # the slow pair holds it longer
    single = dl.run(MODEL, **OUTAGE, slow_burn=None, bug="single_window_burn")
    assert single.reset_time_mean == pytest.approx(3549)


def test_burn_times_meet_their_closed_form() -> None:
    grid = {"incident_severity": [0.01, 0.05, 1], "interval": [47, 60], "error_ratio": [0, 5e-4]}
    waits = {"for_duration": [0, 100], "keep_firing": [0, 300], "incident_duration": "5h", "duration": "7h"}
    sweep = dl.sweep(MODEL, **OUTAGE | grid | waits, reps=1)
    for column in ("detection_time_mean", "reset_time_mean"):
        assert sweep.mean(column) == pytest.approx(sweep.theory(column))


def test_a_slow_leak_opens_a_ticket_and_pages_nobody() -> None:
    leak = OUTAGE | {"incident_severity": 0.003, "incident_duration": "2d", "interval": 60}
    sweep = dl.sweep(MODEL, **leak | {"duration": ["24h", "25h"]}, reps=1)
    assert list(sweep.mean("tickets")) == [0, 1]
    assert not sweep.mean("pages").any()


def slowly(policy: str, values: Any, weights: Any, sign: int) -> str:
    """Each detector from its definition, with a window of 12 and a threshold of 0.5."""
    out, excess = "", 0.0
    for n in range(1, len(values) + 1):
        v, w = values[:n], weights[:n]
        excess = min(max(excess + sign * (v[-1] - 0.5), 0), 1.2)
        mean, short = (np.average(v[-k:], weights=w[-k:]) for k in (12, 3))
        margin = {
            "threshold": sign * (mean - 0.5),
            "quantile": sign * (np.quantile(v[-12:], 0.625, method="inverted_cdf") - 0.5),
            "ewma": sign * (np.average(v, weights=w * np.exp((np.arange(n) - n) / 12)) - 0.5),
            "cusum": excess - 0.6,
            "burn_rate": min(mean, short) - 0.5,
        }[policy]
        out += ".#"[int(margin > 0)]
    return out


@pytest.mark.parametrize("policy", ["threshold", "quantile", "ewma", "cusum", "burn_rate"])
@pytest.mark.exact_rows
def test_detectors_equal_their_definitions(policy: str) -> None:
    values, weights = np.random.default_rng(1).random((2, 200))
    rule = {"policy": policy, "quantile": 0.625, "cusum_limit": 0.6}
    rule |= {"alert_window": None if policy == "burn_rate" else 12}
    rule |= {"slo": 0.9, "fast_burn": 5, "fast_window": 12, "short_share": 0.25, "slow_burn": None}
    for direction, sign in [("above", 1), ("below", -1)][: 1 if policy == "burn_rate" else 2]:
        expected = slowly(policy, values, weights, sign)
        assert "#." in expected
        assert firing(judge(values, weights, direction=direction, ticket_burn=None, **rule)) == expected


def test_for_and_keep_firing() -> None:
    values = [int(c) for c in "110111101100010"]
    assert firing(judge(values, for_duration=2)) == ".....##........"
    assert firing(judge(values, for_duration=2, keep_firing=2)) == ".....#######..."


def test_missing_data_is_silent_unless_it_alerts() -> None:
    values = [0, 1, math.nan, math.nan, 0]
    assert firing(judge(values)) == ".#..."
    assert firing(judge(values, alert_on_absent=True)) == ".###."


def test_rounding_neither_fires_nor_hides_an_alert() -> None:
    assert judge([0.1] * 500, threshold=0.1, alert_window=3).alerts == 0
    assert firing(judge([1e15, 0.001, 0.003, 0.001], threshold=0.002)) == "#.#."


def test_grouping_and_inhibition_turn_fifty_alerts_into_one_page() -> None:
    storm = CRUDE | {"services": 50, "dependents": 49, "incidents": listed((600, 600, 0))}
    sweep = dl.sweep(MODEL, **storm | {"grouping": [False, True], "inhibition": [False, True]}, reps=1)
    assert (sweep.mean("alerts") == 50).all()
    assert sweep.mean("pages").tolist() == [[50, 1], [1, 1]]
    assert sweep.mean("page_time_mean")[:, 0] == pytest.approx([60, 90])


def test_later_alerts_of_a_group_wait_and_short_ones_are_lost() -> None:
    incidents = listed((0, 1800, 0), (60, 600, 1), (120, 60, 2), (3600, 600, 2))
    case = CRUDE | {"services": 3, "grouping": True, "incidents": incidents}
    run = dl.run(MODEL, **case, keep="page_log")
    assert list(run.tables["page_log"]["time"]) == [90, 390, 3690]
    assert (run.recall, run.paged_share) == (1, 0.75)
    again = dl.run(MODEL, **case, repeat_interval=1000, keep="page_log")
    assert list(again.tables["page_log"]["time"]) == [90, 390, 1590, 3690]


def test_inhibition_hides_a_second_incident() -> None:
    case = CRUDE | {"services": 3, "dependents": 1, "inhibition": True}
    run = dl.run(MODEL, **case, incidents=listed((0, 3600, 0), (600, 600, 1), (600, 600, 2)), keep=True)
    log = run.tables["incident_log"]
    assert list(log["service"][np.isnan(log["page_time"])]) == [1]


def test_alerts_and_incidents_are_drawn_as_periods() -> None:
    ax = Figure().subplots()
    plots.periods(dl.run(MODEL, **CRUDE, incidents=listed((600, 300, 0)), keep=True), ax, unit="min")
    assert [(bar.get_x(), bar.get_width()) for bar in ax.patches] == [(11, 5), (10, 5)]
    assert ax.get_xlabel() == "Time (min)"


def test_shifts_and_fatigue() -> None:
    values = [int(c) for c in "101010000000100000000000000000"]
    shifts = {"grouping": False, "shift_length": 10, "incident_grace": 0}
    run = judge(values, **shifts, incidents=listed((4, 1, 0), (12, 1, 0)), fatigue=1)
    assert (run.pages, run.false_alerts, run.page_precision, run.answered_share) == (4, 2, 0.5, 0.5)
    assert (run.pages_per_shift, run.overloaded_shifts) == pytest.approx((4 / 3, 1 / 3))
    assert list(run.tables["page_log"]["answered"]) == [True, False, False, True]


def test_a_late_alert_counts_within_the_grace() -> None:
    late = [judge([0, 0, 0, 1, 0], incidents=listed((1, 1, 0)), incident_grace=grace) for grace in (1, 2)]
    assert [(run.recall, run.false_alerts) for run in late] == [(0, 1), (1, 0)]
    assert (late[1].detection_time_mean, late[1].reset_time_mean) == pytest.approx((3, 3))


def test_blips_fire_thresholds_and_not_burn_rates() -> None:
    blips = CLEAN | {"blip_rate": "2/d", "blip_duration": 60, "duration": "7d"}
    assert agrees(dl.sweep(MODEL, **blips, policy="threshold", reps=30, seed=10), "false_pages_per_day", 2)
    assert dl.run(MODEL, **blips, seed=10).alerts == 0


def test_totals_merge_numerators_and_denominators() -> None:
    rows = dl.table({"time": [0, 0], "service": [0, 1], "value": [0, 0.5], "weight": [990, 10]})
    rule: dict[str, Any] = {"stream": rows, "policy": "threshold", "alert_scope": "total"}
    right, wrong = (dl.run(MODEL, **rule, bug=bug) for bug in ("none", "average_of_service_ratios"))
    assert (right.metric_mean, right.alerts, wrong.metric_mean, wrong.alerts) == (0.005, 0, 0.25, 1)
    skewed = dl.sweep(MODEL, incident_rate=0, zipf=2, outlier_ratio=0.2, duration="1h", reps=20, seed=11)
    assert agrees(skewed, "metric_mean")


def test_a_lag_with_unix_times_becomes_a_freshness_slo() -> None:
    start = 1_700_000_000.3
    rows = dl.table({"time": start + 0.1 * np.arange(100), "value": [0.2] * 60 + [3] * 40})
    slo: dict[str, Any] = {"bad_above": 0.5, "slo_period": 8000, "alert_on_absent": True, "interval": 0.1}
    run = dl.run(MODEL, stream=rows, incidents=dl.table([{"time": start + 6}]), **slo, keep=True)
    assert (run.metric_mean, run.budget_spent, run.detection_time_mean) == pytest.approx((0.4, 0.5, 0.1))
    assert run.series["timeline"]["budget_left"][-1] == pytest.approx(0.5)
    assert run.tables["alert_log"]["start"] - start == pytest.approx([6.1])


def test_it_judges_the_output_of_a_service_graph() -> None:
    crash = dl.faults(dl.fault("crash", node=0, at="20s", lasts="10s"))
    graph = dl.run("services.graph", arrival_rate=50, jobs=2500, faults=crash, keep="load", seed=1)
    goodput = graph.table("load")["goodput"][:40]
    run = judge(goodput, direction="below", threshold=10, for_duration=2, incidents=listed((20, 10, 0)))
    assert (run.detection_time_mean, run.reset_time_mean, run.false_alerts) == pytest.approx((3, 1, 0))


@pytest.mark.parametrize(
    ("params", "text"),
    [
        ({"stream": "time=5, value=0; time=1, value=0"}, "sort the rows"),
        ({"stream": "time=0, value=0; time=2e9, value=0"}, "in seconds"),
        ({"stream": "time=0"}, "no number"),
        ({"stream": "value=0"}, "time"),
        ({"stream": "time=0, value=7"}, "set bad_above"),
        ({"stream": "time=1000, value=0", "incidents": "time=5"}, "runs from 1000 to 1060"),
        ({"incidents": "time=5; time=1"}, "sort the rows"),
        ({"incidents": "time=5, service=5"}, "from 0 to 4"),
        ({"incident_start": "8d"}, "outside the metric"),
        ({"dependents": 5}, "less than the 5 services"),
        ({"policy": "burn_rate", "direction": "below"}, "needs direction=above"),
        ({"bad_above": 1}, "needs a stream"),
        ({"interval": 0.001, "services": 100}, "longer interval"),
    ],
)
def test_bad_input_is_refused(params: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError, match=text):
        dl.run(MODEL, **params)


def test_doubtful_input_is_warned_about() -> None:
    with pytest.warns(dl.DistlabWarning, match="can never fire"):
        dl.run(MODEL, **CLEAN, slo=0.8)
    with pytest.warns(dl.DistlabWarning, match="their spacing"):
        judge([0] * 10, interval=0.1)
    with pytest.warns(dl.DistlabWarning, match="shorter interval"):
        judge([0] * 10, interval=60)
    with pytest.warns(dl.DistlabWarning, match="their spacing"):
        judge([1] * 30, interval=0.75, for_duration=5)


def test_settings_of_another_policy_are_refused() -> None:
    with pytest.raises(ValueError, match="only if policy is threshold"):
        dl.run(MODEL, **CLEAN, policy="burn_rate", threshold=0.05)
    with pytest.raises(ValueError, match="only if policy is classifier"):
        dl.run(MODEL, **CLEAN, policy="burn_rate", specificity=0.9)


def test_scrapes_that_are_a_little_early_do_not_restart_the_wait() -> None:
    times = 1.7e9 + 60 * np.arange(100) + np.resize([0, 0.4, 0.1, -0.3], 100)
    outage = dl.table({"time": times, "value": np.ones(100)})
    run = dl.run(MODEL, stream=outage, policy="threshold", for_duration="10min")
    assert (run.alerts, run.first_alert) == (1, 660)


@pytest.mark.parametrize("length", ["pareto(alpha=1.1, low=5)", "lognormal(median=0.6, sigma=3)"])
def test_heavy_tails_do_not_reach_the_base_rate_in_a_short_run(length: str) -> None:
    runs = dl.sweep(MODEL, base_rate=0.1, incident_duration=length, duration="4h", reps=50, seed=1)
    assert runs.mean("incident_share") < 0.08 and np.isnan(runs.theory("incident_share"))
