"""Settings of services.graph that change during a run."""

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.may_warn("warmup")

STORM = {"workers": 4, "service": "exponential(40ms)", "queue": 200, "timeout": "500ms", "max_attempts": 4}
STORM |= {"arrival_rate": 60, "jobs": 7000, "faults": "kind=pause, node=0, time=5, duration=4", "seed": 1}
FLEET = {"replicas": 3, "workers": 2, "health_check": "deep", "error_probability": 0.2, "breaker": "calls"}
FLEET |= {"outlier_detection": "consecutive", "ejection_share": 1, "breaker_scope": "replica"}


def changed(rows, table="load", **more):
    run = dl.run("services.graph", **STORM | more, interventions=rows, keep=table)
    assert run.violations == 0
    return run.table(table)


@pytest.mark.parametrize(
    "change",
    [
        "admit 0.2",
        "max_attempts 1",
        "retry_share 0.1",
        "queue 5",
        "replicas 6",
        "replicas 1",
        "ejection_share 0",
    ],
)
def test_an_intervention_changes_the_future_and_not_the_past(change):
    setting, value = change.split()
    plain = changed(None, **FLEET)
    other = changed(f"time=8, setting={setting}, value={value}", **FLEET)
    assert all(np.array_equal(plain[name][:8], other[name][:8]) for name in ("attempts", "goodput"))
    assert not np.array_equal(plain["goodput"][8:100], other["goodput"][8:100])


@pytest.mark.parametrize(
    ("setting", "enough", "too_little"),
    [("admit", 0.33, 0.5), ("max_attempts", 1, 2), ("retry_share", 0.4, 0.9)],
)
def test_a_storm_ends_if_the_attempts_fall_below_the_capacity(setting, enough, too_little):
    """60 requests a second with 4 attempts each meet a capacity of 100."""
    good, bad = (
        changed(f"time=20, setting={setting}, value={value}", "service_load")
        for value in (enough, too_little)
    )
    assert good["queue_length"][90:110].mean() < 5
    assert bad["utilisation"][90:110].mean() > 0.95


def test_calls_that_are_turned_away_are_not_retried():
    rows = changed("time=0, setting=admit, value=0.25", faults=None)[:100]
    offered = rows["offered"].sum()
    assert rows["attempts"].sum() == pytest.approx(offered, abs=3)
    assert rows["goodput"].sum() == pytest.approx(offered / 4, abs=4 * (offered * 3 / 16) ** 0.5)


def test_a_shorter_queue_holds_its_limit():
    rows = changed("time=20, setting=queue, value=20", "service_load")["queue_length"]
    assert rows[19] > 150 and rows[23:].max() <= 20


@pytest.mark.parametrize(
    ("row", "message"),
    [
        ("setting=admit, value=2", "between 0 and 1"),
        ("setting=max_attempts, value=1.5", "whole number"),
        ("setting=queue, value=0.5", "whole number of at least 0"),
        ("setting=replicas, value=1e7", "replicas must be"),
        ("setting=ejection_share, value=0", "needs outlier_detection"),
        ("setting=admit, service=3", "service"),
    ],
)
def test_impossible_interventions_are_refused(row, message):
    with pytest.raises(ValueError, match=message):
        changed(row)


def test_added_replicas_share_the_load():
    rows = changed("time=20, setting=replicas, value=3", "service_load", faults=None)
    assert list(rows["replicas"][[19, 20]]) == [1, 3]
    assert rows["utilisation"][25:105].mean() == pytest.approx(0.6 / 3, abs=0.02)
