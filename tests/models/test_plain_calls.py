"""A plain call has no fault, bound or incident that it does not name. The answers are worked out by hand."""

import math

import pytest

import distlab as dl


def test_every_slow_call_is_hedged():
    """A copy after 5 ms of an exponential 10 ms gives 10 - 5 p ms, with p = exp(-0.5)."""
    run = dl.run(
        "queueing.fanout_latency", fanout=1, service="exponential(10ms)", hedge_after="5ms", jobs=100_000
    )
    assert run.latency_mean == pytest.approx(0.010 - 0.005 * math.exp(-0.5), rel=0.02)


def test_equal_servers_have_the_quantile_of_their_service_time():
    exact = 0.010 * math.log(100)
    assert dl.run("queueing.quantile_pipeline").true_quantile == pytest.approx(exact, rel=0.05)
    assert dl.run("observability.metric_store").true_quantile == pytest.approx(exact, rel=0.08)


def test_a_metric_store_without_roll_outs_holds_no_dead_series():
    run = dl.run("observability.metric_store", scrape_interval="30s")
    assert run.head_series == run.active_series


def test_all_traces_are_whole_however_many_wait():
    """At 5000 requests a second, 60 000 traces wait for the tail sampler at the same time."""
    load = {"arrival_rate": 5000, "jobs": 60_000, "depth": 1}
    run = dl.run("observability.trace_pipeline", **load, sampling="tail", sample_rate=1)
    assert (run.intact_ratio, run.whole_ratio, run.inverted_calls) == (1, 1, 0)


def test_logs_without_an_incident_lose_no_line():
    run = dl.run("observability.log_pipeline")
    assert (run.failed_requests, run.lost_line_share) == (0, 0)


def test_a_write_reaches_the_other_sites_after_one_delay():
    assert dl.run("replication.multi_leader_store", sites=3, delay="80ms").lag_max == pytest.approx(0.08)


def test_no_region_is_lost():
    run = dl.run("replication.multi_region", duration=100)
    assert (run.success_ratio, run.downtime, run.lost) == (1, 0, 0)


def test_no_member_crashes():
    run = dl.run("links.gossip_membership", nodes=16)
    assert run.wrong_views == 0 and math.isnan(run.detection_time_mean)


def test_a_call_that_loses_only_replies_was_always_carried_out():
    run = dl.run("links.rpc_ambiguity", reply_loss=0.2, calls=10_000)
    assert run.executed_given_timeout == 1 and run.timeout_ratio == pytest.approx(0.2, abs=0.015)


def test_a_healthy_link_causes_no_suspicion():
    assert dl.run("links.failure_detector", delay="10ms", timeout="20ms", duration="1d").mistake_rate == 0
    assert dl.run("links.partition_probe", probes_per_verdict=1).false_cut == 0


def test_a_holder_that_never_pauses_keeps_its_lease():
    run = dl.run("consensus.lease_lock", lease=1, renew=None, hold="0.5s")
    assert (run.overlaps, run.corrupted) == (0, 0)


@pytest.mark.parametrize(("rate", "replicas"), [(10, 1), (50_000, 500)])
def test_an_autoscaler_has_the_replicas_that_the_load_needs(rate, replicas):
    """A replica serves 100 requests of 6 ms a second at the target of 60 %."""
    assert dl.run("services.autoscaler", profile="steady", arrival_rate=rate).replicas_mean == replicas


def test_slow_requests_are_not_late():
    assert dl.run("services.autoscaler", profile="steady", arrival_rate=10, service="2s").success_ratio == 1


def test_a_fault_of_each_replica_also_strikes_a_fleet_that_has_grown():
    """Requests take 20 times 6 ms, so 1000 a second keep 120 replicas busy."""
    slow = "kind=slow, target=each, time=0, amount=20"
    free = dl.run("services.autoscaler", profile="steady", faults=slow)
    limited = dl.run("services.autoscaler", profile="steady", faults=slow, max_replicas=10_000)
    assert free.replicas_max == limited.replicas_max > 120
    assert free.latency_mean == pytest.approx(limited.latency_mean)


def test_a_pod_uses_all_its_threads_and_never_restarts():
    """Four threads serve 400 requests of 5 ms a second as M/M/4, which waits 0.087 service times."""
    pod = {"pattern": "library", "hops": 1, "app_cpu": "exponential(5ms)"}
    run = dl.run("services.container_pod", **pod, arrival_rate=400, jobs=50_000)
    assert run.latency_mean == pytest.approx(0.005 * 1.087, rel=0.03)
    assert (run.restarts, run.availability) == (0, 1)


FARM = {"servers": 4, "balancer": "round_robin", "arrival_rate": 40, "warmup": 2, "duration": 12}


@pytest.mark.parametrize("others", ["", "; kind=slow, target=random, rate=1, duration=100ms, amount=2"])
@pytest.mark.parametrize("layer", ["l7", "l4"])
def test_requests_to_a_server_that_hangs_count_as_unanswered(others, layer):
    """One of four servers never resumes, and its callers have no timeout."""
    run = dl.run("services.load_balancer", **FARM, layer=layer, faults="kind=pause, node=0, at=0" + others)
    assert run.success_ratio == pytest.approx(0.75, abs=0.005 if layer == "l7" else 0.1)
    assert run.violations == 0


def test_callers_without_a_timeout_wait_for_the_end_of_a_pause():
    run = dl.run("services.load_balancer", **FARM, faults="kind=pause, node=0, at=5s, lasts=20s")
    assert run.success_ratio == 1 and run.latency_max == pytest.approx(20, abs=0.5)
