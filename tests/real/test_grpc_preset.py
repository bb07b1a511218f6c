"""The preset of gRPC has the defaults and limits of grpc-go, and none of the model's own."""

import pytest

import distlab as dl

pytestmark = pytest.mark.filterwarnings("error")

RETRY_POLICY = {"maxAttempts": 4, "initialBackoff": "0.1s", "maxBackoff": "10s", "backoffMultiplier": 2}
EJECTING = {"loadBalancingConfig": "round_robin", "successRateEjection": True}


def test_an_unconfigured_channel_neither_gives_up_nor_retries_nor_rejects():
    hang = "kind=pause, node=0, at=1, lasts=20"
    run = dl.run(dl.preset("grpc"), faults=hang, error_probability=0.1, jobs=3000, warmup_fraction=0)
    assert (run.timeout_ratio, run.shed_ratio, run.attempts_per_request) == (0, 0, 1)
    assert run.latency_p99 > 19


def test_the_throttle_stops_retries_at_half_of_its_tokens():
    """The first call takes four tokens for its three retries, and the second call the fifth token."""
    settings = RETRY_POLICY | {"retryThrottling.maxTokens": 10, "retryThrottling.tokenRatio": 0.1}
    failing = {"error_probability": 1, "arrival_rate": 0.01, "jobs": 100, "warmup_fraction": 0}
    assert dl.run(dl.preset("grpc", settings=settings), **failing).failed_attempts == 100 + 3


@pytest.mark.parametrize(
    ("settings", "text"),
    [
        ({"maxAttempts": 3}, "retryPolicy also needs initialBackoff, maxBackoff, backoffMultiplier"),
        (RETRY_POLICY | {"maxTokens": 10}, "retryThrottling also needs tokenRatio"),
        (RETRY_POLICY | {"maxAttempts": 1}, "at least 2"),
        (RETRY_POLICY | {"initialBackoff": "0s"}, "a time above 0"),
        (RETRY_POLICY | {"maxTokens": 10, "tokenRatio": 0}, "a number above 0"),
        ({"loadBalancingConfig": "ring_hash"}, "expected one of pick_first, round_robin"),
    ],
)
def test_a_setting_that_cannot_work_is_an_error(settings, text):
    with pytest.raises(ValueError, match=text):
        dl.preset("grpc", settings=settings)


@pytest.mark.parametrize(
    ("settings", "change", "text"),
    [
        ({}, {"choiceCount": 3}, "choiceCount has no effect without least_request"),
        ({}, {"successRateEjection": True}, "successRateEjection has no effect with pick_first"),
        ({}, {"interval": "1s"}, "interval has no effect without successRateEjection"),
        ({}, {"maxTokens": 10, "tokenRatio": 0.1}, "has no effect without a retryPolicy"),
    ],
)
def test_a_setting_that_grpc_does_not_use_is_refused(settings, change, text):
    with pytest.raises(ValueError, match=text):
        dl.preset("grpc", settings=settings | change)


def test_grpc_limits_the_attempts():
    with pytest.warns(dl.DistlabWarning, match="gRPC limits maxAttempts to 5"):
        assert dl.preset("grpc", settings=RETRY_POLICY | {"maxAttempts": 9})["max_attempts"] == 5


@pytest.mark.parametrize(("replicas", "percent", "ejections"), [(10, 10, 1), (11, 10, 2), (11, 0, 0)])
def test_the_limit_on_ejections_is_rounded_up(replicas, percent, ejections):
    settings = EJECTING | {"maxEjectionPercent": percent, "requestVolume": 10, "stdevFactor": 1000}
    run = dl.run(dl.preset("grpc", settings=settings), replicas=replicas, failing_replicas=2, jobs=2000)
    assert run.ejections == ejections
