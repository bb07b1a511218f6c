"""The settings of resilience4j 2, with the defaults of its CircuitBreakerConfig, RetryConfig and
IntervalFunction. The names are those of its Spring configuration."""

from __future__ import annotations

import re
from typing import Any

from distlab._real import durations
from distlab._real.omissions import Omission, chosen, given, result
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

LONGEST = 1e6  # s; the model's limit on a back-off
WAIT = "500ms"
NEEDS = {  # setting -> the switch that must be on for it to take effect
    "exponentialBackoffMultiplier": "enableExponentialBackoff",
    "exponentialMaxWaitDuration": "enableExponentialBackoff",
    "randomizedWaitFactor": "enableRandomizedWait",
}


def _read_percent(value: object) -> float:
    share = round(number(0, 100)(value) / 100, 12)
    if share == 0:
        raise ValueError("expected a percentage above 0")
    return share


def _module_setting(
    module: str, name: str, default: object, read: Reader, parameters: str, note: str = ""
) -> Setting:
    return Setting(name, default, read, tuple(parameters.split()), note, (f"{module}.{name}",))


def _without_instance(name: str) -> str:
    """Reduce a property such as resilience4j.retry.instances.db.maxAttempts to retry.maxAttempts."""
    return re.sub(r"^resilience4j\.(\w+)\.(?:(?:instances|configs)\.[^.]+\.)?", r"\1.", name)


def _derive_breaker(values: Values) -> dict[str, Any]:
    is_time_based, slow_call_threshold = (
        values["slidingWindowType"] == "TIME_BASED",
        values["slowCallDurationThreshold"],
    )
    return {
        "breaker": "time" if is_time_based else "calls",
        "breaker_period" if is_time_based else "breaker_window": values["slidingWindowSize"],
        "breaker_min_calls": values["minimumNumberOfCalls"],
        "breaker_threshold": values["failureRateThreshold"],
        "breaker_wait": values["waitDurationInOpenState"],
        "breaker_trials": values["permittedNumberOfCallsInHalfOpenState"],
        "breaker_slow_call": slow_call_threshold,
        "breaker_slow_threshold": values["slowCallRateThreshold"],
    }


def _derive_retry(values: Values) -> dict[str, Any]:
    """Return the retry parameters.

    resilience4j randomizes the wait before it caps it. To keep that order, a randomized wait is given to the
    model as a `backoff` distribution and not as `jitter`.
    """
    attempts, wait, is_exponential = (
        values["maxAttempts"],
        values["waitDuration"],
        values["enableExponentialBackoff"],
    )
    spread = values["randomizedWaitFactor"] if values["enableRandomizedWait"] else 0
    max_wait = values["exponentialMaxWaitDuration"] if is_exponential else None
    parameters: dict[str, Any] = {"max_attempts": attempts}
    changed = {"enableRandomizedWait": spread, "enableExponentialBackoff": is_exponential}
    changed["waitDuration"] = wait not in (0, durations.spring(WAIT))
    for name in (name for name in changed if changed[name] and (attempts == 1 or wait == 0)):
        note_idle(name, "without a retry that waits")
    if attempts > 1 and wait == 0:
        parameters["backoff"] = None
    elif attempts > 1:
        low, high = wait * (1 - spread), wait * (1 + spread)
        parameters["backoff"] = f"uniform({low:.9g}s, {high:.9g}s)" if spread else wait
        parameters |= {"jitter": "none", "backoff_max": LONGEST if max_wait is None else max_wait}
        if attempts > 2:
            parameters["backoff_factor"] = values["exponentialBackoffMultiplier"] if is_exponential else 1
    return parameters


def _derive(values: Values) -> dict[str, Any]:
    for name, default in ((setting.name, setting.default) for setting in SETTINGS if setting.name in NEEDS):
        if values[name] != default and not values[NEEDS[name]]:
            note_idle(name, f"without {NEEDS[name]}")
    limit = values["maxConcurrentCalls"]
    bulkhead = {} if limit is None else {"bulkhead": "fixed", "bulkhead_limit": limit}
    return _derive_breaker(values) | _derive_retry(values) | {"timeout": values["timeoutDuration"]} | bulkhead


def _caller_replicas(topology: Any) -> int:
    """Return the most replicas stated for any service that makes calls; a blank cell is negative."""
    return int(max((row["replicas"] for row in topology if row["calls"]), default=0))


def _caller_without_cell(topology: Any) -> bool:
    return any(row["calls"] and row["replicas"] < 0 for row in topology)


CALLER_HAS_REPLICAS = (given("topology", _caller_replicas) > 1) | (
    given("topology", _caller_without_cell) & (given("replicas") > 1)
)
BREAKER, RETRY = "circuitbreaker", "retry"
SETTINGS = (
    _module_setting(
        BREAKER, "slidingWindowType", "COUNT_BASED", word("COUNT_BASED", "TIME_BASED"), "breaker"
    ),
    _module_setting(
        BREAKER,
        "slidingWindowSize",
        100,
        count(1),
        "breaker_window breaker_period",
        "100 by default: calls, or seconds if the window is TIME_BASED.",
    ),
    _module_setting(
        BREAKER,
        "minimumNumberOfCalls",
        100,
        count(1),
        "breaker_min_calls",
        "It never opens before this many calls. Half open, it decides after this many at the latest.",
    ),
    _module_setting(BREAKER, "failureRateThreshold", 50, _read_percent, "breaker_threshold", "In percent."),
    _module_setting(
        BREAKER, "slowCallRateThreshold", 100, _read_percent, "breaker_slow_threshold", "In percent."
    ),
    _module_setting(BREAKER, "slowCallDurationThreshold", "60s", durations.spring, "breaker_slow_call"),
    _module_setting(BREAKER, "waitDurationInOpenState", "60s", durations.spring, "breaker_wait"),
    _module_setting(BREAKER, "permittedNumberOfCallsInHalfOpenState", 10, count(1), "breaker_trials"),
    _module_setting(
        RETRY, "maxAttempts", 3, count(1), "max_attempts", "Includes the first call; 1 if you use no Retry."
    ),
    _module_setting(
        RETRY, "waitDuration", WAIT, durations.spring, "backoff", "By default without growth or jitter."
    ),
    _module_setting(
        RETRY,
        "enableExponentialBackoff",
        "false",
        switch,
        "backoff_factor",
        "Of Retry. Spring applies it only if waitDuration is set.",
    ),
    _module_setting(
        RETRY,
        "exponentialBackoffMultiplier",
        1.5,
        number(1),
        "backoff_factor",
        "Used with enableExponentialBackoff.",
    ),
    _module_setting(
        RETRY,
        "exponentialMaxWaitDuration",
        None,
        durations.spring,
        "backoff_max",
        "Spring applies it only if the multiplier is set, and for random waits also their factor.",
    ),
    _module_setting(
        RETRY,
        "enableRandomizedWait",
        "false",
        switch,
        "backoff",
        "Of Retry. Spring applies it only if waitDuration is set.",
    ),
    _module_setting(
        RETRY,
        "randomizedWaitFactor",
        0.5,
        number(0, 1),
        "backoff",
        "Used with enableRandomizedWait; 0.5 gives 0.5 to 1.5 times the wait.",
    ),
    _module_setting(
        "timelimiter",
        "timeoutDuration",
        None,
        durations.spring,
        "timeout",
        "Of a TimeLimiter, if you use one.",
    ),
    _module_setting(
        "bulkhead",
        "maxConcurrentCalls",
        None,
        count(1),
        "bulkhead_limit",
        "Of a Bulkhead, if you use one; its default is 25.",
    ),
)

PRODUCTS: tuple[Product, ...] = (
    Product(
        "resilience4j",
        "resilience4j",
        "services.graph",
        "resilience4j",
        "A CircuitBreaker inside a Retry, as Spring's annotations nest them. Refused calls are retried too.",
        _derive,
        SETTINGS,
        (
            Omission(
                "The choice of exceptions: every failure is recorded and retried.",
                settings=(
                    "recordExceptions",
                    "ignoreExceptions",
                    "retryExceptions",
                    "circuitbreaker.recordExceptions",
                    "circuitbreaker.ignoreExceptions",
                    "retry.retryExceptions",
                    "retry.ignoreExceptions",
                ),
            ),
            Omission(
                "maxWaitDurationInHalfOpenState, and waits in the open state that grow or are random.",
                settings=(
                    "maxWaitDurationInHalfOpenState",
                    "circuitbreaker.maxWaitDurationInHalfOpenState",
                    "circuitbreaker.enableExponentialBackoff",
                    "circuitbreaker.enableRandomizedWait",
                ),
            ),
            Omission(
                "Each instance of a caller has its own breaker; in the model, they share one, unless "
                "state_per=caller.",
                CALLER_HAS_REPLICAS & chosen("state_per", "service") & result("breaker_openings"),
            ),
            Omission(
                "A Bulkhead's maxWaitDuration, and that the breaker counts its refusals as failures.",
                ~chosen("bulkhead", "none") & result("refused"),
                settings=("maxWaitDuration", "bulkhead.maxWaitDuration"),
            ),
            Omission(
                "The RateLimiter.",
                settings=(
                    "limitForPeriod",
                    "limitRefreshPeriod",
                    "ratelimiter.limitForPeriod",
                    "ratelimiter.limitRefreshPeriod",
                    "ratelimiter.timeoutDuration",
                ),
            ),
        ),
        shorten=_without_instance,
    ),
)
