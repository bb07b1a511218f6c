"""What the second container does for its application, against closed forms and the recorded scene."""

import math

import pytest

import distlab as dl
from staging import Staged

NAME = "services.container_pod"
MOVING = {"pattern": "ambassador", "hops": 1, "shards": 5, "move_interval": 4, "trials": 1}


@pytest.mark.parametrize("attempts", [1, 2, 3])
def test_a_request_fails_only_if_all_attempts_in_some_pod_do(attempts):
    given = {"hops": 3, "app_error_probability": 0.3, "max_attempts": attempts, "jobs": 20_000}
    given |= {"cpu_quota": None}
    sidecar, library = (dl.run(NAME, pattern=pattern, **given, seed=1) for pattern in ("sidecar", "library"))
    expected = (1 - 0.3**attempts) ** 3
    assert abs(sidecar.success_ratio - expected) < 4 * math.sqrt(expected * (1 - expected) / 20_000)
    assert library.success_ratio == sidecar.success_ratio


@pytest.mark.parametrize(("pattern", "more"), [("sidecar", {"max_attempts": 3}), ("ambassador", {})])
def test_errors_change_the_share_of_the_proxy_as_the_closed_form_says(pattern, more):
    given = {"pattern": pattern, "app_error_probability": 0.6, "arrival_rate": 50, "jobs": 20_000} | more
    run = dl.run(NAME, **given, seed=1)
    assert run.proxy_share == pytest.approx(run.theory["proxy_share"], rel=0.02)


def test_the_warning_of_overload_counts_the_retries():
    with pytest.warns(dl.DistlabWarning, match=r"the load needs 1\.31 cores"):
        dl.run(NAME, cpu_quota=1, app_error_probability=0.5, max_attempts=3, arrival_rate=150, jobs=100)


def test_the_parameters_of_the_proxy_come_after_the_released_ones():
    assert dl.Model(NAME).params_dtype.fields["bug"][1] == 680


@pytest.mark.parametrize("interval", [0.5, 4])
def test_an_address_is_right_if_its_shard_has_not_moved_since_the_refresh(interval):
    runs = dl.sweep(NAME, **MOVING, refresh_interval=interval, arrival_rate=5, jobs=4000, reps=10, seed=1)
    moves, found = interval / 4, runs.stats("success_ratio")
    assert abs(found["mean"] - (1 - math.exp(-moves)) / moves) < 2 * (found["high"] - found["mean"])


def test_a_lookup_after_a_refusal_saves_the_call_and_costs_its_time():
    run = dl.run(NAME, **MOVING, refresh_interval=None, lookup_time=0.05, arrival_rate=5, seed=1)
    assert run.success_ratio == 1 and run.added_latency_max > 0.05 > run.added_latency_p50


@pytest.mark.parametrize("lasts", [0.01, 1])
def test_a_crash_ends_the_calls_that_wait_for_a_lookup(lasts):
    given = MOVING | {"move_interval": 0.5, "refresh_interval": None, "lookup_time": 0.5, "jobs": 100}
    crash = {"arrival_rate": 20, "faults": f"kind=crash, node=0, at=2s, lasts={lasts}"}
    staged = Staged(NAME, 1, given | crash)
    assert any(message.kind == "refused" and 1.5 < message.time < 2 for message in staged.messages)
    assert not any(row.time < 2 < row.time + row.latency for row in staged.table("latencies"))


def test_the_scene_shows_a_refusal_for_each_failed_call():
    staged = Staged(NAME, 1, MOVING | {"arrival_rate": 5, "jobs": 60, "refresh_interval": 2})
    refused = sum(message.kind == "refused" for message in staged.messages)
    assert 0 < refused == round(60 * (1 - staged.run().success_ratio))


@pytest.mark.parametrize("monitors", [1, 2, 5])
def test_monitors_divide_the_requests_unless_they_get_totals(monitors):
    given = {"pattern": "adapter", "monitors": monitors, "scrape_interval": 0.5, "arrival_rate": 10}
    assert dl.run(NAME, **given, seed=1).counted_share == 1
    shared = dl.run(NAME, **given, cumulative=False, seed=1).counted_share
    assert shared == pytest.approx(1 / monitors, rel=0.005)  # the last interval is 1 of 400
