"""observability.incident_process against exact sums, queueing formulas and its own log of incidents."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest

import distlab as dl

MODEL = "observability.incident_process"
DAY, QUARTER = 86400, 91 * 86400
UNFIXED = {"fix_efficacy": 0}


def agrees(columns: str, reps: int, **params: Any) -> None:
    runs = dl.sweep(MODEL, **UNFIXED, **params, reps=reps, seed=1)
    for column in columns.split():
        values = runs.array[column]
        assert abs(runs.mean(column) - runs.theory(column)) <= 4 * np.std(values) / reps**0.5, column


def p_value(before: int, after: int) -> float:
    return float(sum(math.comb(before + after, k) for k in range(after + 1)) / 2 ** (before + after))


@pytest.mark.parametrize(
    ("before", "after", "p"), [(8, 4, 0.194), (16, 8, 0.076), (20, 10, 0.049), (0, 0, 1)]
)
def test_the_exact_test(before: int, after: int, p: float) -> None:
    found = dl.run(MODEL, count_before=before, count_after=after).counts_p_value
    assert found == pytest.approx(p_value(before, after))
    assert round(found, 3) == p


@pytest.mark.parametrize("improvement", [0, 0.5, 0.8])
def test_power_is_the_sum_over_all_pairs_of_counts(improvement: float) -> None:
    def mass(k: int, mean: float) -> float:
        return math.exp(-mean) * mean**k / math.factorial(k)

    pairs = [(a, b) for a in range(45) for b in range(45) if p_value(a, b) <= 0.05]
    power = sum(mass(a, 8) * mass(b, 8 * (1 - improvement)) for a, b in pairs)
    assert dl.sweep(MODEL, **UNFIXED, improvement=improvement, reps=2).theory("test_power") == pytest.approx(
        power
    )
    agrees("test_power halved recurrence_share top_cause_share", 3000, improvement=improvement)


def test_three_of_thirty_causes() -> None:
    assert dl.sweep(MODEL, **UNFIXED, reps=2).theory("top_cause_share") == pytest.approx(0.459, abs=5e-4)


def test_the_steady_state() -> None:
    columns = "restore_time diagnose_part availability action_backlog action_time"
    agrees(columns, 20, incident_rate="1/d", close_rate="6/d", runbooks=3, duration="5000d")


def test_the_log_gives_the_downtime_and_the_censored_mean() -> None:
    end = 30 * DAY
    run = dl.run(
        MODEL,
        **UNFIXED,
        incident_rate="1/d",
        time_to_diagnose="exponential(2d)",
        duration=end,
        keep=True,
        seed=3,
    )
    log = run.tables["incident_log"]
    still_open = np.isnan(log["mitigated"])
    ends = np.where(still_open, end, log["mitigated"])
    lengths = ends - log["start"]
    assert run.open_incidents == still_open.sum() > 0
    assert run.restore_time == pytest.approx(lengths.sum() / (~still_open).sum())
    assert run.restore_time_closed == pytest.approx(lengths[~still_open].mean())
    uptime = np.maximum(0, np.append(log["start"], end) - np.append(0, np.maximum.accumulate(ends))).sum()
    assert (run.availability, run.time_lost) == pytest.approx((uptime / end, end - uptime))
    assert run.recurrence_share == pytest.approx(1 - len(set(log["cause"])) / len(log))


def test_availability_is_mtbf_over_mtbf_plus_mttr() -> None:
    runs = dl.sweep(MODEL, **UNFIXED, duration=100 * QUARTER, reps=50, seed=1)
    assert 1 - runs.mean("availability") == pytest.approx(4200 / (QUARTER / 8 + 4200), rel=0.03)


def test_leaving_out_open_incidents_shortens_the_mean() -> None:
    slow = {
        "time_to_detect": 0,
        "time_to_acknowledge": 0,
        "time_to_mitigate": 0,
        "time_to_diagnose": "exponential(10d)",
    }
    runs = dl.sweep(
        MODEL,
        **UNFIXED,
        **slow,
        incident_rate="1/d",
        duration="20d",
        bug=["none", "open_incidents_left_out"],
        reps=1000,
        seed=1,
    )
    # E[S (T - S); S < T] / E[T - S; S < T] for T = 2 means
    biased = 10 * 4 * math.exp(-2) / (1 + math.exp(-2))
    assert runs.mean("restore_time") / DAY == pytest.approx([10, biased], rel=0.04)
    assert runs.mean("violations") == pytest.approx([0, 1])


def test_a_perfect_and_prompt_fix_ends_recurrence() -> None:
    prompt = {
        "time_to_detect": 0,
        "time_to_acknowledge": 0,
        "time_to_mitigate": 0,
        "time_to_diagnose": 0,
        "close_rate": 1000,
    }
    run = dl.run(MODEL, **prompt, fix_efficacy=1, duration=400 * QUARTER, seed=1)
    assert (run.incidents_before + run.incidents_after, run.recurrence_share) == (30, 0)
    # With one cause, the second gap has half the rate of the first: a sum of two exponentials.
    runs = dl.sweep(MODEL, **prompt, root_causes=1, fix_efficacy=0.5, duration=QUARTER / 4, reps=4000, seed=1)
    counts = runs.array["incidents_before"] + runs.array["incidents_after"]
    assert np.mean(counts >= 2) == pytest.approx(1 - 2 * math.exp(-1) + math.exp(-2), abs=0.03)


def test_frequent_causes_first_prevents_more() -> None:
    runs = dl.sweep(
        MODEL,
        action_order=["oldest", "frequent"],
        close_rate=1 / (14 * DAY),
        duration=8 * QUARTER,
        reps=1000,
        seed=1,
    )
    oldest, frequent = runs.mean("prevented_share")
    assert frequent > oldest


def test_a_written_runbook_helps_from_the_second_incident_on() -> None:
    log = dl.run(MODEL, writes_runbooks=True, time_to_diagnose="40min", keep=True, seed=1).tables[
        "incident_log"
    ]
    assert log["repeat"].any()
    assert log["diagnosed"] - log["acknowledged"] == pytest.approx(np.where(log["repeat"], 600, 2400))


def test_bad_input() -> None:
    with pytest.raises(ValueError, match="root_causes"):
        dl.run(MODEL, runbooks=31)
    with pytest.raises(ValueError, match="per second"):
        dl.run(MODEL, incident_rate=8)
    with pytest.raises(ValueError, match="runbook_factor"):
        dl.run(MODEL, runbook_factor=0.5)
    with pytest.raises(ValueError, match="action_order"):
        dl.run(MODEL, action_items=0, action_order="frequent")
