"""The scene of the pods against the run's metrics and its table of periods."""

import pytest

import distlab as dl
from staging import Staged, example, variations

NAME = "services.container_pod"


def seconds(staged, until, kind, role=None):
    owners = {actor.actor for actor in staged.actors if role in (None, actor.kind)}
    stays = [row for row in staged.items if row.kind == kind and row.owner in owners]
    return sum(max(min(row.end, until) - row.time, 0) for row in stays)


def test_the_bars_of_the_threads_add_up_to_the_cpu_time_and_the_stops():
    compared = 0
    for staged in variations(NAME, 6, fixed={"jobs": 80, "hops": 2, "pattern": "sidecar"}):
        run = staged.run(keep=["latencies"])
        end = run.tables["latencies"]["time"].max()  # the last arrival
        if staged.whole:
            assert seconds(staged, end, "running", "app") == pytest.approx(2 * run.app_cpu_use * end), staged
            assert seconds(staged, end, "throttled") == pytest.approx(2 * run.stopped_threads * end), staged
            compared += run.stopped_threads > 0
    assert compared >= 3


def test_a_refill_is_told_for_each_period_that_ends_with_a_throttled_thread():
    staged = Staged(NAME, 1, example(NAME))
    periods = staged.run(keep=["periods"]).tables["periods"]
    told = [event.time for event in staged.events if event.kind == "refill"]
    assert len(told) > 5 and told == pytest.approx(periods["time"][periods["throttled"] != 0].tolist())
    for stop in (row for row in staged.items if row.kind == "throttled"):
        assert staged.state(stop.owner, "runtime", stop.time) == 0


def test_each_period_is_marked_and_a_burst_is_not_called_the_quota():
    staged = Staged(NAME, 1, example(NAME) | {"quota_burst": 1, "jobs": 30})
    marks = [event.time for event in staged.events if event.kind == "period"]
    assert len(marks) > 5 and marks == pytest.approx([row.time for row in staged.table("periods")])
    assert "gets 100\xa0ms" in staged.moments("runs")[0].caption


@pytest.mark.parametrize("changes", [{}, {"quota_burst": 1}, {"cpu_quota": 2}, {"app_threads": 1}])
def test_each_option_of_the_example_ends_the_throttling(changes):
    assert any(moment.name == "throttled" for moment in dl.show(NAME, **changes).moments) == (not changes)
