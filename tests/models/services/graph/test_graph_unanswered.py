"""A plain call has no timeout, retries or queue limit, and requests without a reply count as unanswered."""

import math

import numpy as np
import pytest

import distlab as dl

GRAPH = "services.graph"
# Request k of 200 arrives at k / 10 s, and needs 1 ms.
CLOCKWORK = {"arrival_rate": 10, "interarrival": "1s", "service": "1ms", "jobs": 200, "warmup_fraction": 0}
PAUSE = "kind=pause, node=0, at=5.05s"  # after 50 requests
UPKEEP = [{}, {"health_check": "shallow", "health_interval": 1}, {"autoscaler": "target", "max_replicas": 2}]


def run(**parameters):
    result = dl.run(GRAPH, seed=1, **parameters)
    assert result.violations == 0
    return result


def test_slow_jobs_all_succeed_in_the_time_of_erlang_c():
    load, workers = 3, 4
    all_busy = load**workers / math.factorial(workers) / (1 - load / workers)
    waits = all_busy / (all_busy + sum(load**k / math.factorial(k) for k in range(workers)))
    result = run(workers=workers, arrival_rate=load, service="exponential(1s)")
    assert result.success_ratio == 1
    assert result.latency_mean == pytest.approx(1 + waits / (workers - load), rel=0.03)


def test_errors_are_not_retried():
    result = run(error_probability=0.2, jobs=20_000)
    assert result.success_ratio == pytest.approx(0.8, abs=0.01)
    assert result.attempts_per_request == 1


@pytest.mark.may_warn("overload")
def test_an_overload_fills_the_queue_and_rejects_nothing():
    """At twice the capacity, the last request waits for as long as the arrivals have lasted."""
    result = run(arrival_rate=3200, budget={"memory": 64 << 20})
    assert result.success_ratio == 1
    assert result.latency_max == pytest.approx(100_000 / 3200, rel=0.03)


@pytest.mark.parametrize("upkeep", UPKEEP)
def test_a_request_is_unanswered_if_either_of_its_messages_is_lost(upkeep):
    result = run(loss=0.1, jobs=20_000, low_priority_share=0.5, **upkeep)
    assert result.unanswered == pytest.approx(1 - 0.9**2, abs=0.01)
    assert result.success_ratio + result.unanswered + result.error_ratio == pytest.approx(1)
    assert [result.high_success_ratio, result.low_success_ratio] == pytest.approx([0.81, 0.81], abs=0.015)


def test_unanswered_requests_are_the_traces_without_an_end():
    topology = "name=web, calls=db, workers=50; name=db, loss=0.05"
    result = run(topology=topology, jobs=1000, warmup_fraction=0, keep="spans", span_sampling=1)
    spans = result.table("spans")
    requests, calls = spans[spans["parent"] == 0], spans[spans["service"] == 1]
    assert np.isnan(requests["end"]).sum() == round(1000 * result.unanswered) > 50
    assert np.isnan(calls["end"]).sum() == 50  # each keeps a worker of web


def test_leaked_workers_leave_the_queue_unanswered():
    assert run(**CLOCKWORK, workers=20, leak_probability=1).unanswered == 0.9


@pytest.mark.parametrize("upkeep", UPKEEP[:2])
@pytest.mark.parametrize(
    ("faults", "successes", "errors"),
    [
        (PAUSE, 50, 0),
        (f"{PAUSE}; kind=slow, node=0, rate=1, lasts=0.5s, amount=2", 50, 0),
        (f"{PAUSE}, lasts=300s", 200, 0),
        (f"{PAUSE}; kind=repair, node=0, at=300s", 200, 0),
        (f"{PAUSE}; kind=crash, node=0, at=300s", 50, 150),
        ("kind=isolate, node=0, at=5.05s, lasts=5s", 150, 0),
    ],
)
def test_a_run_waits_for_a_fault_only_if_that_ends_the_wait(faults, successes, errors, upkeep):
    result = run(**CLOCKWORK, topology="name=web, calls=db; name=db", faults=faults, **upkeep)
    shares = [result.success_ratio, result.error_ratio, result.unanswered]
    assert shares == [successes / 200, errors / 200, (200 - successes - errors) / 200]


def test_recurring_pauses_do_not_keep_a_run_alive():
    topology = "name=web, calls=db, workers=100, replicas=20, fault_scope=replica; name=db, loss=0.1"
    result = run(topology=topology, faults="kind=pause, target=each, rate=1, lasts=2s", jobs=4000)
    assert result.unanswered == pytest.approx(1 - 0.9**2, abs=0.025)


def test_clients_that_all_wait_send_no_more_requests():
    """Two clients each get a reply every second until the pause."""
    closed = {"load": "closed", "clients": 2, "think_time": 0, "service": "1s", "warmup_fraction": 0}
    with pytest.warns(dl.DistlabWarning, match="after 12 of 100 requests, every client waits"):
        result = run(**closed, jobs=100, faults=PAUSE)
    assert (result.success_ratio, result.unanswered) == (0.1, 0.9)


@pytest.mark.parametrize(("lasts", "successes"), [("", 50), (", lasts=300s", 200)])
def test_a_paused_cache_answers_when_it_resumes(lasts, successes):
    system = {name: value for name, value in CLOCKWORK.items() if name != "service"}
    system["topology"] = {"db": "caching.tier(recompute=1ms)"}
    result = run(**system, faults=f"kind=pause, node=db, at=5.05s{lasts}")
    assert (result.success_ratio, result.unanswered) == (successes / 200, (200 - successes) / 200)


def test_a_silent_component_is_given_up_although_its_timers_go_on():
    topology = "name=api, calls=log; name=log, model=messaging.partitioned_log(delivery_timeout=1000)"
    result = run(**CLOCKWORK, topology=topology, faults="kind=crash, node=log, at=5.05s")
    assert (result.success_ratio, result.unanswered) == (0.25, 0.75)


@pytest.mark.parametrize("faults", ["broker_crash_rate=0.2", "crash_rate=0.2", "crash_rate=1, restart=100s"])
def test_recurring_faults_of_a_queue_do_not_keep_an_unconfirmed_send_alive(faults):
    topology = f"name=api, calls=orders; name=orders, model=messaging.queue(confirm_loss=1, {faults})"
    assert run(**CLOCKWORK, topology=topology, budget={"steps": 1_000_000}).unanswered == 1


def test_a_run_waits_for_the_long_recurring_fault_that_holds_its_requests_up():
    topology = "name=api, calls=work; name=work, model=messaging.queue(mode=rpc, consumers=1, service=1ms)"
    result = run(**CLOCKWORK, topology=topology, faults="kind=pause, node=work.0, rate=0.2, lasts=300s")
    assert result.success_ratio == 1 and result.latency_max > 299


def test_endless_redeliveries_do_not_keep_a_run_alive():
    log = "messaging.partitioned_log(max_deliveries=none, commit=after)"
    topology = f"name=api, calls=log, loss=0.1; name=log, calls=db, model={log}; name=db, error_probability=1"
    assert run(topology=topology, jobs=2000).unanswered == pytest.approx(1 - 0.9**2, abs=0.03)


def test_a_rare_event_needs_callers_that_give_up_on_lost_messages():
    with pytest.raises(ValueError, match="loss without a timeout"):
        dl.rare(GRAPH, workers=1, arrival_rate=50, loss=0.01, reaches=20)
