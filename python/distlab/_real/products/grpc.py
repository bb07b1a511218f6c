"""The settings of a gRPC channel, with the defaults and limits of grpc-go 1.86.

The names are those of the service config, of its policy for outlier detection, and of Go's backoff.Config.
"""

from __future__ import annotations

from typing import Any

from distlab._base.checks import warn
from distlab._real import durations
from distlab._real.omissions import Omission, chosen, fault, given, result
from distlab._real.product import (
    Product,
    Reader,
    Setting,
    Values,
    count,
    note_idle,
    number,
    switch,
    word,
)
from distlab._real.products.resilience4j import CALLER_HAS_REPLICAS

ATTEMPTS_MAX = 5  # gRPC lowers a larger maxAttempts to this
CHOICES_MAX = 10  # gRPC lowers a larger choiceCount to this
BALANCERS = {
    "pick_first": "pick_first",
    "round_robin": "round_robin",
    "least_request": "least_request",
    "least_request_experimental": "least_request",
}
RETRY_POLICY = ("maxAttempts", "initialBackoff", "maxBackoff", "backoffMultiplier")
RETRY_THROTTLING = ("maxTokens", "tokenRatio")
EJECTION_SETTINGS = ("interval", "baseEjectionTime", "maxEjectionPercent", "stdevFactor", "requestVolume")


def _read_time(value: object, read: durations.Reader = durations.protobuf) -> float:
    seconds = read(value)
    if seconds == 0:
        raise ValueError("expected a time above 0")
    return seconds


def _read_delay(value: object) -> float:
    """Parse a time of Go's backoff.Config, which is no part of a service config."""
    return _read_time(value, durations.go)


def _read_ratio(value: object) -> float:
    ratio = number(0, 1000)(value)
    if ratio == 0:
        raise ValueError("expected a number above 0")
    return ratio


def _has_section(values: Values, section: str, names: tuple[str, ...]) -> bool:
    """Return whether a section of the service config is given; raise ValueError if only some fields are."""
    missing = [name for name in names if values[name] is None]
    if 0 < len(missing) < len(names):
        raise ValueError(f"{section} also needs {', '.join(missing)}, for which gRPC has no default")
    return not missing


def _note_if_changed(values: Values, names: tuple[str, ...], condition: str) -> None:
    for setting in SETTINGS:
        if setting.name in names and values[setting.name] != setting.value(setting.default):
            note_idle(setting.name, condition)


def _capped_value(values: Values, name: str, largest: int) -> int:
    if values[name] > largest:
        warn(f"preset grpc: gRPC limits {name} to {largest}", code="setting")
    return int(min(values[name], largest))


def _derive_balancing(values: Values) -> dict[str, Any]:
    balancer = BALANCERS[values["loadBalancingConfig"]]
    if balancer != "least_request":
        _note_if_changed(values, ("choiceCount",), "without least_request")
        return {"balancer": balancer}
    return {"balancer": balancer, "balancer_choices": _capped_value(values, "choiceCount", CHOICES_MAX)}


def _derive_retries(values: Values) -> dict[str, Any]:
    is_throttled = _has_section(values, "retryThrottling", RETRY_THROTTLING)
    if not _has_section(values, "retryPolicy", RETRY_POLICY):
        _note_if_changed(values, RETRY_THROTTLING, "without a retryPolicy")
        return {"max_attempts": 1}

    parameters = {
        "max_attempts": _capped_value(values, "maxAttempts", ATTEMPTS_MAX),
        "backoff": values["initialBackoff"],
        "backoff_max": values["maxBackoff"],
        "jitter": "narrow",
    }
    if values["maxAttempts"] > 2:  # the multiplier first applies to the second retry
        if values["backoffMultiplier"] < 1:
            raise ValueError("the model's waits cannot shrink; a backoffMultiplier of 1 comes closest")
        parameters["backoff_factor"] = values["backoffMultiplier"]
    if is_throttled:
        parameters["retry_budget"] = "throttle"
        parameters["retry_tokens"] = values["maxTokens"]
        parameters["retry_credit"] = values["tokenRatio"]
    return parameters


def _derive_ejection(values: Values) -> dict[str, Any]:
    if not values["successRateEjection"]:
        _note_if_changed(values, EJECTION_SETTINGS, "without successRateEjection")
        return {}
    if values["loadBalancingConfig"] == "pick_first":  # pick_first ignores ejections
        _note_if_changed(values, ("successRateEjection", *EJECTION_SETTINGS), "with pick_first")
        return {}
    return {
        "outlier_detection": "success_rate",
        "outlier_interval": values["interval"],
        "outlier_deviations": values["stdevFactor"] / 1000,
        "outlier_requests": values["requestVolume"],
        "ejection_time": values["baseEjectionTime"],
        "ejection_share": values["maxEjectionPercent"] / 100,
        "ejection_rounds_up": True,
        "panic_threshold": 0,
    }


def _derive(values: Values) -> dict[str, Any]:
    calls = {
        "timeout": None,  # gRPC limits the whole call, and never a single attempt
        "deadline": values["timeout"],
        "reconnect_backoff": values["BaseDelay"],
        "reconnect_backoff_max": values["MaxDelay"],
        "queue": values["handler_queue"],
        "deadline_propagation": "cancel" if values["handler_cancels"] else "none",
    }
    return calls | _derive_balancing(values) | _derive_retries(values) | _derive_ejection(values)


def _in_section(section: str, name: str, default: object, read: Reader, parameter: str, note: str) -> Setting:
    return Setting(name, default, read, (parameter,), note, (f"{section}.{name}",))


RETRY, THROTTLING, OUTLIERS = "retryPolicy", "retryThrottling", "outlierDetection"
SETTINGS = (
    Setting(
        "loadBalancingConfig",
        "pick_first",
        word(*BALANCERS),
        ("balancer",),
        "pick_first by default: all calls of a channel go to one server. Or round_robin, or least_request.",
        ("loadBalancingPolicy",),
    ),
    Setting("choiceCount", 2, count(2), ("balancer_choices",), "Of least_request; at most 10 count."),
    _in_section("methodConfig", "timeout", None, _read_time, "deadline", "Covers all attempts of a call."),
    _in_section(RETRY, "maxAttempts", None, count(2), "max_attempts", "Includes the first; at most 5 count."),
    _in_section(RETRY, "initialBackoff", None, _read_time, "backoff", "Each wait varies by 20 %."),
    _in_section(RETRY, "maxBackoff", None, _read_time, "backoff_max", "Required in a retryPolicy."),
    _in_section(
        RETRY, "backoffMultiplier", None, _read_ratio, "backoff_factor", "Required in a retryPolicy."
    ),
    _in_section(
        THROTTLING, "maxTokens", None, number(1, 1000), "retry_tokens", "Retries need more than half of them."
    ),
    _in_section(THROTTLING, "tokenRatio", None, _read_ratio, "retry_credit", "Tokens that a success adds."),
    _in_section(
        "Backoff",
        "BaseDelay",
        "1s",
        _read_delay,
        "reconnect_backoff",
        "Of Go's ConnectParams; 1 s by default.",
    ),
    _in_section(
        "Backoff",
        "MaxDelay",
        "120s",
        _read_delay,
        "reconnect_backoff_max",
        "Of Go's ConnectParams. A server that is back can go unused for about this long.",
    ),
    _in_section(
        OUTLIERS, "successRateEjection", "false", switch, "outlier_detection", "Needs 5 busy servers."
    ),
    _in_section(OUTLIERS, "interval", "10s", _read_time, "outlier_interval", "Of outlier detection."),
    _in_section(
        OUTLIERS, "baseEjectionTime", "30s", _read_time, "ejection_time", "Grows with each ejection."
    ),
    _in_section(
        OUTLIERS, "maxEjectionPercent", 10, count(0, 100), "ejection_share", "In percent, rounded up."
    ),
    _in_section("successRateEjection", "stdevFactor", 1900, count(), "outlier_deviations", "In thousandths."),
    _in_section(
        "successRateEjection", "requestVolume", 100, count(1), "outlier_requests", "Per server and interval."
    ),
    Setting(
        "handler_queue",
        None,
        count(),
        ("queue",),
        "Not a setting of gRPC, which rejects nothing: the calls that your handlers let wait for a worker.",
        in_product="(a limit in your handlers)",
    ),
    Setting(
        "handler_cancels",
        "false",
        switch,
        ("deadline_propagation",),
        "Not a setting of gRPC: whether your handlers stop when the context of their call ends.",
        in_product="(handlers that watch their context)",
    ),
)

_THROTTLE_IS_USED = ~chosen("retry_budget", "none") & result("failed_attempts")

PRODUCTS: tuple[Product, ...] = (
    Product(
        "grpc",
        "gRPC",
        "services.graph",
        None,
        "Unary calls over one gRPC channel. Unless you set them, there are no deadline and no retries.",
        _derive,
        SETTINGS,
        (
            Omission(
                "The choice of status codes: every failure but an expired deadline is retried.",
                settings=("retryableStatusCodes", "retryPolicy.retryableStatusCodes"),
            ),
            Omission(
                "waitForReady: without a connection, a call fails at once.",
                settings=("waitForReady", "methodConfig.waitForReady"),
            ),
            Omission(
                "hedgingPolicy, which grpc-go lacks; the model has hedge_after.",
                settings=("hedgingPolicy", "hedgingDelay", "hedgingPolicy.hedgingDelay"),
            ),
            Omission(
                "Other factors of the connection back-off than 1.6 and 20 %, and the time to connect.",
                settings=("Multiplier", "Jitter", "MinConnectTimeout"),
            ),
            Omission(
                "TCP and keepalives: the model does not send a lost message again, and only a crash breaks "
                "a connection.",
                fault("isolate", "degrade") | given("loss"),
                settings=("keepalive", "keepalive.Time", "keepalive.Timeout"),
            ),
            Omission(
                "Ejection by failure percentage, and other values of maxEjectionTime, minimumHosts and "
                "enforcementPercentage than their defaults.",
                settings=(
                    "failurePercentageEjection",
                    "maxEjectionTime",
                    "minimumHosts",
                    "enforcementPercentage",
                ),
            ),
            Omission(
                "Each replica of a caller has its own channel; in the model, they share one, unless "
                "state_per=caller. They always share their ejections.",
                CALLER_HAS_REPLICAS
                & ((chosen("state_per", "service") & _THROTTLE_IS_USED) | result("ejections")),
            ),
        ),
    ),
)
