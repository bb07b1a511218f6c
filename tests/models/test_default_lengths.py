"""Default lengths follow from the call: from its faults, timers, queues, rates and caches."""

from __future__ import annotations

from typing import Any

import pytest

import distlab as dl
from distlab import _core
from distlab._inputs import lengths, mechanisms
from distlab._inputs.call import resolve

RAFT, QUEUE, STATION, GRAPH = "consensus.raft", "messaging.queue", "queueing.station", "services.graph"
LATE_CRASH = "kind=crash, node=leader, at=30s"


def find_lengths(model: str, **settings: Any) -> dict[str, Any]:
    """Return the lengths of a call that it has not chosen, and that differ from their defaults."""
    plan = resolve(model, settings)
    free, defaults = lengths.list_free(plan.model, settings), plan.model.defaults()
    return {name: plan.rows[name].tolist() for name in free if (plan.rows[name] != defaults[name]).any()}


@pytest.mark.parametrize("model", _core.models())
def test_a_call_without_settings_keeps_the_defaults(model: str) -> None:
    assert find_lengths(model) == {}


@pytest.mark.parametrize(
    ("model", "settings"), [(QUEUE, {"consumers": 1}), ("queueing.network", {"method": "simulation"})]
)
def test_a_slow_queue_reaches_its_steady_state(model: str, settings: dict[str, Any]) -> None:
    """M/M/1 with a service time of 10 s at 80 % load takes 10 s / (1 - 0.8)."""
    sweep = dl.sweep(model, arrival_rate=0.08, service="exponential(10s)", seed=1, **settings)
    assert sweep.mean("latency_mean") == pytest.approx(50, abs=8)


def test_a_slow_election_is_over_before_measurement_starts() -> None:
    run = dl.run(RAFT, election_timeout="10s", cold_start=True, seed=1)
    assert run.success_ratio == 1 and run.leaderless == 0
    assert "Assumed: duration=30 s, warmup=21 s" in str(run)


def test_a_late_crash_is_reached_and_its_failover_ends() -> None:
    assert dl.run(RAFT, faults=LATE_CRASH, cold_start=True, seed=1).leaders == 2
    slow = find_lengths(RAFT, faults=LATE_CRASH, cold_start=False, election_timeout="10s")
    assert slow["duration"] > 30 + 10


def test_an_early_outage_counts_in_full() -> None:
    """The only server is down for 30 s of about 1250."""
    run = dl.run(GRAPH, faults="kind=crash, node=0, at=5s, lasts=30s", seed=1)
    assert 1 - run.success_ratio == pytest.approx(30 / 1250, rel=0.1)


def test_a_large_cache_is_full_before_measurement_starts() -> None:
    """Che's approximation gives 19.65 %."""
    found = dl.miss_ratios(keys=100_000, zipf=0.8, capacities=[50_000], policies=["lru"])
    assert found.miss_ratio["lru"][0] == pytest.approx(0.1965, rel=0.05)


def test_rare_arrivals_get_a_longer_run() -> None:
    assert find_lengths(QUEUE, arrival_rate=0.01) == {"duration": 200 / 0.01}


@pytest.mark.parametrize(
    ("model", "settings"),
    [
        ("links.partition_probe", {"probe_interval": "30s"}),
        ("clocks.physical", {"sync_interval": "2h"}),
        ("services.rate_limiter", {"rate_burst": 5000}),
    ],
)
def test_a_slow_timer_gets_a_run_without_warnings(model: str, settings: dict[str, Any]) -> None:
    assert find_lengths(model, **settings)["duration"] > dl.Model(model).field("duration").default
    assert "unsettled" not in [notice.code for notice in dl.run(model, **settings, seed=1).warnings]


def test_a_chosen_length_is_kept_even_if_it_is_the_default() -> None:
    with pytest.warns(dl.SettlingWarning, match="the start-up takes about 10 s"):
        run = dl.run(RAFT, election_timeout="10s", cold_start=True, duration=10, warmup=1, clients=0)
    assert (run.params["duration"], run.params["warmup"]) == (10, 1)
    keywords = mechanisms.list_keywords(run.model, run.data.row, run.data.pool)
    assert resolve(RAFT, keywords).rows.tobytes() == run.data.row.tobytes()


def test_a_chosen_warm_up_is_followed_by_the_default_measured_time() -> None:
    assert find_lengths(RAFT, warmup=20) == {"duration": 29}


def test_the_points_of_a_sweep_share_their_lengths() -> None:
    found = find_lengths(RAFT, election_timeout=[0.15, 10], cold_start=True)
    assert found == {"duration": [30, 30], "warmup": [21, 21]}


def test_a_fast_point_does_not_pay_for_a_slow_one() -> None:
    assert find_lengths(QUEUE, arrival_rate=[0.01, 50_000], consumers=1000) == {"duration": [20_000, 30]}


def test_the_base_of_a_what_if_runs_as_long_as_its_change() -> None:
    study = dl.whatif({"model": RAFT}, {"late": {"faults": LATE_CRASH}}, reps=2)
    assert study.sweep.params["duration"] == 35


def test_new_points_of_a_sweep_get_the_lengths_that_they_need() -> None:
    saved = dl.sweep(RAFT, leader_crash=[3, 4], clients=0, reps=1)
    assert dl.grow(saved, leader_crash=[30]).data.rows["duration"].tolist() == [10, 10, 35]


def test_a_run_does_not_grow_beyond_its_cap() -> None:
    with pytest.warns(dl.DistlabWarning) as caught:
        run = dl.run(RAFT, faults="kind=crash, node=0, at=10h")
    assert run.params["duration"] == 10
    assert any("has reached its cap" in str(warning.message) for warning in caught)


def test_a_chosen_run_that_ends_before_a_fault_is_kept_and_warns() -> None:
    with pytest.warns(dl.DistlabWarning, match="comes too late: it begins at 30 s, but faults end at 10 s"):
        run = dl.run(RAFT, faults=LATE_CRASH, duration=10)
    assert run.params["duration"] == 10 and [notice.code for notice in run.warnings] == ["unreached"]
    assert not dl.sweep(RAFT, faults=LATE_CRASH, duration=[10, 32], clients=0, reps=1).warnings


def test_a_fault_that_was_added_by_hand_moves_no_length() -> None:
    assert find_lengths(RAFT, faults=f"{LATE_CRASH}, by_hand=true") == {}
