"""The settings of nginx. They follow its upstream modules and `ngx_http_limit_req_module.c`."""

from __future__ import annotations

import re
from typing import Any

from distlab._base.checks import short, warn
from distlab._real import durations
from distlab._real.omissions import NOTABLE, Omission, chosen, given, result
from distlab._real.product import (
    Product,
    Reader,
    Setting,
    Values,
    count,
    note_idle,
    switch,
    word,
)
from distlab._real.products.proxies import MOSTLY_IDLE, OMISSIONS, error_status

ATTEMPTS_MAX = 10_000  # the model's limit on attempts, and also on servers
INSTANT = 0.001  # seconds; the model's shortest ejection time, used for fail_timeout=0
STATUSES = tuple(f"http_{status}" for status in (403, 404, 429, 500, 502, 503, 504))
FAILURES = {"timeout": ("timeout",), "error": ("rejected", "reset")}  # nginx -> the model's failures
UNMODELLED_CONDITIONS = {
    "invalid_header": "the model's servers send no invalid response",
    "non_idempotent": "all requests of the model are idempotent",
}
TWO_CHOICES = {"balancer": "least_request", "balancer_distinct": True}
METHODS: dict[str, dict[str, Any]] = {
    "round_robin": {"balancer": "round_robin"},
    "least_conn": {"balancer": "least_connections"},
    "random": {"balancer": "random"},
    "random two": TWO_CHOICES,
    "random two least_conn": TWO_CHOICES,
    "hash consistent": {"balancer": "ring", "balancer_points": 160},
}


def _directive(read: Reader) -> Reader:
    """Wrap a reader so that it accepts a value with a trailing semicolon."""
    return lambda value: read(value.strip().removesuffix(";").strip() if isinstance(value, str) else value)


def _read_method(value: object) -> str:
    """Parse a balancing directive, ignoring the key of a hash."""
    return word(*METHODS)(re.sub(r"^hash\s+\S+\s+(?=consistent$)", "hash ", str(value).strip()))


def _derive_upstream(values: Values) -> dict[str, Any]:
    if not values["max_fails"] and values["fail_timeout"] not in (0, 10):
        note_idle("fail_timeout", "with max_fails=0")
    # nginx compares times in whole seconds, so an ejected server returns at the start of a second.
    passive_checks = {
        "outlier_detection": "consecutive",
        "outlier_failures": values["max_fails"],
        "outlier_interval": 1,
        "ejection_time": values["fail_timeout"] or INSTANT,
        "ejection_trial": True,
        "ejection_share": 1,
        "panic_threshold": 0,
    }
    timeout = {"timeout": values["proxy_read_timeout"]}
    return (
        METHODS[values["method"]]
        | (passive_checks if values["max_fails"] else {})
        | _derive_retries(values)
        | timeout
    )


def _derive_retries(values: Values) -> dict[str, Any]:
    conditions = values["proxy_next_upstream"]
    tries = values["proxy_next_upstream_tries"]
    status = values["status"]
    failures = [failure for condition in conditions or FAILURES for failure in FAILURES.get(condition, ())]
    statuses = [condition for condition in conditions if condition in STATUSES]
    if f"http_{status}" in conditions:
        failures.append("error")
    elif statuses:
        warn(
            f"preset nginx: {' '.join(statuses)} has no effect, because failing servers reply with {status}; "
            "change the setting status",
            code="setting",
        )
    elif status != 500:
        note_idle("status", "unless proxy_next_upstream lists one")
    for condition in conditions:
        if condition in UNMODELLED_CONDITIONS:
            warn(
                f"preset nginx: {condition} has no effect, because {UNMODELLED_CONDITIONS[condition]}",
                code="left_out",
            )
    if tries and not conditions:
        note_idle("proxy_next_upstream_tries", "with proxy_next_upstream off")
    return {
        "max_attempts": (tries or ATTEMPTS_MAX) if conditions else 1,
        "retry_on": "|".join(sorted(failures)) or "none",
        "retry_untried": True,
    }


def _read_next_upstream(value: object) -> tuple[str, ...]:
    """Parse the conditions of proxy_next_upstream. As in nginx, "off" overrides the others."""
    text = ("on" if value else "off") if isinstance(value, bool) else str(value)
    read = word(*FAILURES, *STATUSES, *UNMODELLED_CONDITIONS, "on", "off")
    conditions = tuple(dict.fromkeys(map(read, text.strip("'\" ").split() or [text])))
    return () if "off" in conditions else tuple(FAILURES) if "on" in conditions else conditions


def _read_rate(value: object) -> float:
    """Parse a rate into requests per second. nginx rounds down to thousandths, so 1r/m is one per 62.5 s."""
    match = re.fullmatch(r"([1-9]\d{0,8})(?:r/([sm]))?", str(value).strip())
    if not match:
        raise ValueError(f'expected a whole number of requests, as in "10r/s" or "30r/m", not {short(value)}')
    return int(match[1]) * 1000 // (60 if match[2] == "m" else 1) / 1000


def _read_nodelay(value: object) -> bool:
    """Parse `nodelay`, which a file writes without a value."""
    return value in ("", "nodelay") or switch(value)


def _derive_limit_req(values: Values) -> dict[str, Any]:
    return {
        "nodes": 1,
        "limiter": "token_bucket" if values["nodelay"] else "leaky_bucket",
        "rate_limit": values["rate"],
        "rate_burst": values["burst"] + 1,
    }


# The request rate above which nginx's millisecond clock noticeably limits what passes.
CLOCK_LIMITED_RATE = given("rate_burst") * (1000 * NOTABLE)  # requests per second
# nginx keeps some times in seconds and others in milliseconds, and accepts other units for each kind.
TIME_IN_SECONDS = _directive(durations.nginx("y", "M", "w", "d", "h", "m", "s"))
TIME_IN_MILLISECONDS = _directive(durations.nginx("w", "d", "h", "m", "s", "ms"))
UPSTREAM = Product(
    "nginx",
    "nginx",
    "services.load_balancer",
    "nginx",
    "An upstream group of nginx: its balancing, passive health checks and retries.",
    _derive_upstream,
    (
        Setting(
            "method",
            "round_robin",
            _directive(_read_method),
            ("balancer", "balancer_distinct"),
            "The directive least_conn, random, random two, or hash with consistent; round robin without one.",
            in_product="least_conn, random, hash",
        ),
        Setting(
            "max_fails",
            1,
            _directive(count(0, 1000)),
            ("outlier_detection", "outlier_failures"),
            "Failures add up until fail_timeout passes without one. 0 never takes a server out.",
        ),
        Setting(
            "fail_timeout",
            "10s",
            TIME_IN_SECONDS,
            ("ejection_time",),
            "After it, a server gets one trial request.",
        ),
        Setting(
            "proxy_read_timeout",
            "60s",
            TIME_IN_MILLISECONDS,
            ("timeout",),
            "Between two reads, not for the whole response.",
        ),
        Setting(
            "proxy_next_upstream",
            "error timeout",
            _directive(_read_next_upstream),
            ("retry_on",),
            "A reply with an error is passed on, and is no failure of its server, unless its "
            "status is listed. "
            "The model's requests are idempotent; a POST that was sent needs non_idempotent.",
        ),
        error_status("proxy_next_upstream"),
        Setting(
            "proxy_next_upstream_tries",
            0,
            _directive(count(0, ATTEMPTS_MAX)),
            ("max_attempts",),
            "Counts the first attempt too; 0 tries every server.",
        ),
    ),
    (
        Omission(
            "Servers with different weights, backup servers, `max_conns`, and workers that count separately.",
            chosen("balancer", "weighted") | ((given("balancers") > 1) & result("ejections")),
            settings=("weight", "backup", "max_conns", "zone", "worker_processes"),
        ),
        Omission(
            "`least_conn` breaks ties in turn; the model does so at random.",
            chosen("balancer", "least_connections") & MOSTLY_IDLE,
        ),
        Omission(
            "Hosts that do not answer a connection: a crashed server of the model refuses it at once.",
            settings=("proxy_connect_timeout",),
        ),
        *OMISSIONS,
    ),
)

LIMIT_REQ = Product(
    "nginx_limit_req",
    "nginx",
    "services.rate_limiter",
    "nginx",
    "The rate limit of one nginx server for one key.",
    _derive_limit_req,
    (
        Setting(
            "rate",
            "1r/s",
            _directive(_read_rate),
            ("rate_limit",),
            "Of limit_req_zone, which has no default. Each server counts on its own.",
        ),
        Setting(
            "burst",
            0,
            _directive(count(0, 999_999)),
            ("rate_burst",),
            "Of limit_req. 0 by default, which is a rate_burst of 1.",
        ),
        Setting(
            "nodelay", "off", _read_nodelay, ("limiter",), "Without it, the requests of a burst are delayed."
        ),
    ),
    (
        Omission(
            "`delay=`, which passes a part of a burst at once and delays the rest.", settings=("delay",)
        ),
        Omission(
            "nginx's clock has whole milliseconds, so at most `burst` + 1 requests pass in each, "
            "at any rate.",
            (given("rate_limit") > CLOCK_LIMITED_RATE) & (given("arrival_rate") > CLOCK_LIMITED_RATE),
        ),
    ),
)

PRODUCTS: tuple[Product, ...] = (UPSTREAM, LIMIT_REQ)
