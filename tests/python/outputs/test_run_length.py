"""A table names the period of its counts, and a default warm-up shrinks to fit a short run."""

from __future__ import annotations

import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")

LIMITER = "services.rate_limiter"  # its default warm-up is 2 s
SHORT_RUNS = {
    "clocks.physical": {"duration": 50},
    "consensus.coordination_service": {"duration": 4},
    "lab.testbed": {"duration": 0.5},
    "links.failure_detector": {"duration": 10},
    "links.gossip_membership": {"duration": 2},
    "queueing.network": {"duration": 2, "method": "simulation"},
    "services.load_balancer": {"duration": 1},
    LIMITER: {"duration": 1},
}


@pytest.mark.parametrize("model", SHORT_RUNS)
def test_a_short_run_is_the_run_with_half_of_it_as_warmup(model: str) -> None:
    settings = SHORT_RUNS[model]
    half = settings["duration"] / 2
    short = dl.run(model, **settings)
    assert short.array.tobytes() == dl.run(model, **settings, warmup=half).array.tobytes()
    assert short.params["warmup"] == half
    assert "Assumed: warmup=" in str(short)


@pytest.mark.parametrize("warmup", [2, 3, [0, 2]])
def test_a_given_warmup_is_refused_even_if_it_equals_the_default(warmup: object) -> None:
    with pytest.raises(ValueError, match=r"warmup = [23] s must be"):
        dl.sweep(LIMITER, duration=1, warmup=warmup, reps=1)


def test_only_the_short_points_of_a_sweep_get_another_warmup() -> None:
    sweep = dl.sweep(LIMITER, duration=[1, 3], reps=1)
    assert [sweep.replay(point).params["warmup"] for point in (0, 1)] == [0.5, 2]
    assert "warmup" not in sweep.params
    assert "Assumed: warmup=500 ms to 2 s" in str(sweep)


def test_a_protocol_that_accepts_a_longer_warmup_measures_its_short_run_too() -> None:
    run = dl.run("consensus.raft", duration=0.8)
    assert run.params["warmup"] == 0.4 and run.throughput > 0
    assert dl.run("consensus.raft", duration=0.8, warmup=1).params["warmup"] == 1


def test_counts_name_their_period_once() -> None:
    rule = {"policy": "threshold", "threshold": 0, "alert_window": "5min", "traffic": 0.1, "services": 1}
    sweep = dl.sweep("observability.alert_policy", for_duration=[0, "5min"], reps=2, **rule)
    for text in (str(sweep), sweep._repr_html_()):
        assert text.count("Counts are per run of 7 d.") == 1


def test_a_run_without_a_duration_is_named_by_its_size() -> None:
    assert "Counts are per run with events=50." in dl.run("clocks.logical", events=50).summary()


def test_a_table_without_counts_names_no_period() -> None:
    assert "Counts are" not in str(dl.run("queueing.station", jobs=1000))
