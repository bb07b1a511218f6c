"""The example policies, called directly at the limits of their rules."""

from types import SimpleNamespace

import pytest

from distlab.policies import admission, autoscaler, balancer, breaker, concurrency_limit, retry

FIXED_DRAWS = SimpleNamespace(
    random=lambda: 0.25, choice=lambda values: values[-1], sample=lambda values, count: values[:count]
)


def test_prequal_takes_the_fastest_cold_replica_or_else_the_least_hot():
    for in_flight, usable, now, chosen in [
        ([0, 0, 0, 0], [1, 1, 1, 1], 1, 1),
        ([0, 5, 0, 0], [1, 1, 1, 1], 1, 2),
        ([2, 5, 3, 0], [1, 1, 1, 1], 1, 0),
        ([0, 0, 0, 0], [1, 0, 1, 1], 1, 2),
        ([0, 0, 0, 0], [1, 0, 0, 1], 1, 3),  # one probe is too few
        ([0, 0, 0, 0], [1, 1, 1, 1], 1.1, 3),  # the probes have expired
    ]:
        policy = balancer.Prequal(FIXED_DRAWS, quantile=0)
        assert policy.pick(0, range(4), usable, in_flight, [3, 1, 2, 0]) == 3
        assert policy.pick(now, range(4), usable, in_flight, [3, 1, 2, 0]) == chosen


def test_prequal_discards_the_used_probe_and_in_turn_the_worst_and_the_oldest():
    policy = balancer.Prequal(FIXED_DRAWS, quantile=1, probes=6)
    inputs = (0, range(6), [True] * 6, [0] * 6, [4, 2, 6, 3, 5, 1])
    policy.pick(*inputs)
    assert [probe.in_flight for probe in policy.pool] == [0, 0, 0, 0, 0, 1]
    policy.probes = 0
    for chosen, left in [(5, [0, 1, 3, 4]), (1, [3, 4])]:
        assert policy.pick(*inputs) == chosen
        assert [probe.replica for probe in policy.pool] == left


def test_backoff_doubles_up_to_its_maximum():
    for jitter, factor in [("none", 1), ("full", 0.25), ("narrow", 0.9)]:
        policy = retry.Backoff(4, 1, 2, 3, jitter)
        waits = [policy.retry(attempt, None, FIXED_DRAWS) for attempt in (1, 2, 3, 4)]
        assert waits == pytest.approx([factor, 2 * factor, 3 * factor, None])
        assert policy.retry(1, 0, FIXED_DRAWS) == 0
    with pytest.raises(ValueError, match="jitter must be"):
        retry.Backoff(jitter="half")


def test_a_retry_breaker_allows_exactly_its_share_of_failures():
    policy = retry.RetryBreaker(threshold=0.5, retries=2)
    for _ in range(6):
        policy.begin()
    assert [policy.retry(attempt) for attempt in (3, 2, 1, 1)] == [None, 0, 0, None]


def test_only_a_cancelled_trial_gives_its_permit_back():
    policy = breaker.FailureRate(window=2, wait=1, trials=1)
    policy.record(0, False)
    assert policy.allow(0)
    policy.record(0, True)
    assert [policy.allow(now) for now in (0.9, 1, 1)] == [False, True, False]
    policy.cancel(False)
    assert not policy.allow(1)
    policy.cancel(True)
    policy.cancel(True)
    assert [policy.allow(1), policy.allow(1)] == [True, False]
    policy.record(1, True)
    assert policy.current_state() == "closed"


def test_aimd_grows_only_when_half_of_the_limit_is_used():
    policy = concurrency_limit.AIMD(start=10, lowest=4, highest=11, factor=0.5)
    for ok, in_flight, limit in [(True, 3, 10), (True, 4, 11), (True, 9, 11), (False, 0, 5), (False, 0, 4)]:
        policy.record(ok, in_flight)
        assert policy.current_limit() == limit


def test_codel_drops_at_intervals_that_shrink_with_the_square_root():
    policy = admission.CoDel(target=1, interval=10)
    assert [now for now in range(40) if policy.drop(now, 1, 1)] == [10, 20, 28, 33, 38]
    assert not policy.drop(50, 1, 0)


def test_replicas_without_a_reading_count_against_a_change():
    for utilisation, measured, replicas in [
        (0.55, 10, 10),
        (0.56, 10, 12),
        (0.45, 10, 10),
        (0.44, 10, 9),
        (0.9, 8, 15),
        (0.9, 6, 10),
        (0.9, 2, 10),
        (0.1, 8, 6),
        (0.1, 2, 10),
        (0, 0, 10),
    ]:
        policy = autoscaler.Target(10, 15, target=0.5, cooldown=0)
        assert policy.scale(10, utilisation, measured, 10 - measured, 1, 100) == replicas
