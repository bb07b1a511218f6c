"""Typical values that multiply to much work: they give a result, or a refusal that names what to change."""

import math
import re

import pytest

import distlab as dl

TRACES, STREAMS = "observability.trace_pipeline", "messaging.stream_processor"


def test_a_long_run_of_traces_holds_only_the_requests_that_are_under_way():
    """A million recorded calls would take 200 MB."""
    run = dl.run(TRACES, fanout=2, jobs=8000, sample_rate=1, propagate=1, budget={"memory": "100MB"})
    assert run.hops == 126 and run.complete_ratio == run.theory["complete_ratio"] == 1


def test_batches_lose_the_spans_that_one_pass_loses():
    """A tail sampler that keeps everything sees the same export queues, and takes all spans at once."""
    setting = {
        "fanout": 2,
        "jobs": 3000,
        "sample_rate": 1,
        "export_queue": 512,
        "export_time": 4,
        "async_share": 0.3,
    }
    batched = dl.run(TRACES, **setting)
    whole = dl.run(TRACES, **setting, sampling="tail", buffer_traces=None)
    assert 0.05 < batched.dropped_spans < 0.95
    for name in ("dropped_spans", "stored_bytes", "fragments", "orphan_ratio", "path_error"):
        assert batched.array[name] == whole.array[name], name


def test_too_many_calls_for_a_tail_sampler_are_refused_by_name():
    with pytest.raises(ValueError, match=r"2.19e\+07 recorded calls .* lower jobs, depth or fanout"):
        dl.run(TRACES, fanout=3, sampling="tail")


def test_too_many_joined_pairs_are_counted_and_refused_by_name():
    with pytest.raises(ValueError, match="joined pairs .* use more keys") as refusal:
        dl.run(
            STREAMS, operation="stream_join", join_by_key=True, keys=10, join_before=3600, join_window=3600
        )
    left, right = 1000 * 130, 1000 * 130 * 0.5  # each pair of one key is within the window
    assert float(re.search(r"(\S+) joined", str(refusal.value))[1]) == pytest.approx(
        left * right / 10, rel=0.02
    )


def test_states_max_ends_the_search_behind_misread():
    run = dl.run(
        "check.linearizability", ops=4700, criterion="sequential", states_max=1000, budget={"steps": 10**6}
    )
    assert math.isnan(run.misread)


def test_a_congestion_collapse_is_refused_by_name():
    refused = pytest.raises(ValueError, match="congestion collapse.*raise timeout or bandwidth")
    with refused, pytest.warns(dl.DistlabWarning, match="can pile up"):
        dl.run("links.reliable_channel", protocol="go_back_n", timeout=0.06, bandwidth=2e5, payload=6e7)


def test_a_task_that_never_outlasts_the_crashes_is_refused_by_name():
    with pytest.raises(ValueError, match="never ends.*lower crash_rate"):
        dl.run("batch.dag", task_time=300, crash_rate=0.1)


def test_a_network_that_its_pauses_overload_ends():
    pauses = {"pause": 50, "pause_interval": 15, "budget": {"steps": 10**6}}
    with pytest.warns(dl.DistlabWarning, match="load 3.467 on 1 server: there is no steady state"):
        assert dl.run("queueing.network", method="simulation", load="open", **pauses).response > 10
