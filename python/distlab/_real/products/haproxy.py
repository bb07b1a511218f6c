"""The settings of HAProxy. They follow its `doc/configuration.txt`, `src/check.c` and `src/backend.c`."""

from __future__ import annotations

import math
import re
from typing import Any

from distlab._base.checks import short, warn
from distlab._real import durations
from distlab._real.omissions import Omission, chosen, fault, given, result, setting
from distlab._real.product import Product, Setting, Values, count, note_idle, switch, word
from distlab._real.products.proxies import MOSTLY_IDLE, OMISSIONS, error_status

RING_POINTS = 16  # points on the hash ring for each unit of weight
TURN_AROUND = 1.0  # s; the longest wait before a new connection to the same server
FAILURES = {"conn-failure": "rejected", "empty-response": "reset", "response-timeout": "timeout"}
STATUSES = ("401", "403", "404", "408", "421", "425", "429", "500", "501", "502", "503", "504")
UNMODELLED_FAILURES = ("junk-response", "0rtt-rejected")  # the model's servers never fail in these ways
RETRYABLE = (*FAILURES, "500", "502", "503", "504")
HASHES = ("source", "uri", "url_param", "hdr", "hash")
ALGORITHMS = word("roundrobin", "static-rr", "leastconn", "random", *HASHES)
TIME = durations.haproxy


def _read_version(value: object) -> tuple[int, int]:
    match = re.fullmatch(r"(\d{1,3})\.(\d{1,3})(\.\d{1,3})?(-\S+)?", str(value).strip())
    if not match:
        raise ValueError(f'expected a version such as "2.8" or "2.6.12", not {short(value)}')
    return int(match[1]), int(match[2])


def _read_balance(value: object) -> tuple[str, int]:
    """Parse `balance` into the algorithm and, for random, the number of draws. A hash's key is ignored."""
    first, rest = re.split(r"[\s(]|$", str(value).strip(), maxsplit=1)
    name, argument = ALGORITHMS(first), rest.removesuffix(")")
    if argument and name not in ("random", *HASHES):
        raise ValueError(f"{name} takes no argument, got {short(value)}")
    return name, count(1, 16)(argument or 2) if name == "random" else 0


def _read_flag(value: object) -> bool:
    """Parse a switch that is on if its keyword appears without a value."""
    return value == "" or switch(value)


def _read_redispatch(value: object) -> int:
    """Parse the redispatch interval: 0 is off, and the keyword alone means -1, the last retry."""
    text = str(value).strip()
    return int(text) if re.fullmatch(r"-?\d{1,4}", text) else -_read_flag(value)


def _read_retry_on(value: object) -> tuple[str, ...]:
    read = word(*FAILURES, *STATUSES, *UNMODELLED_FAILURES, "all-retryable-errors", "none")
    listed = tuple(dict.fromkeys(map(read, str(value).split() or [""])))
    if "none" in listed and len(listed) > 1:
        raise ValueError(f"none cannot be combined with other keywords, got {short(value)}")
    return () if "none" in listed else listed


def _read_httpchk(value: object) -> bool:
    """Return whether HTTP checks are on; the request that they send is ignored."""
    request = r"([A-Z]+\s+)?(/|\*|https?://)|(GET|HEAD|OPTIONS|POST|PUT)\b"
    return bool(re.match(request, str(value).strip())) or _read_flag(value)


def _read_hash_type(value: object) -> str:
    """Parse `hash-type` into its method, ignoring the hash function."""
    method = re.sub(r"(\s+(sdbm|djb2|wt6|crc32))?(\s+avalanche)?$", "", str(value).strip(), count=1)
    return word("map-based", "consistent")(method)


def _derive_balancer(values: Values) -> dict[str, Any]:
    name, draws = values["balance"] or _read_balance(
        "random" if values["version"] >= (3, 3) else "roundrobin"
    )
    points, factor = RING_POINTS * values["weight"], values["hash-balance-factor"]
    if factor and (factor <= 100 or name not in HASHES):
        raise ValueError(f"hash-balance-factor must be 0, or above 100 with a balance by hash, not {factor}")
    if values["hash-type"] == "consistent" and name not in HASHES:
        note_idle("hash-type", "without a balance by hash")
    if values["weight"] != 1 and name not in ("random", *HASHES):
        note_idle("weight", f"with balance {name}, because all servers have the same")
    if name == "random":
        drawn = {"balancer_choices": draws, "balancer_draw": "haproxy_ring", "balancer_points": points}
        return {"balancer": "least_request"} | drawn
    if name not in HASHES:
        return {"balancer": "least_connections" if name == "leastconn" else "round_robin"}
    if values["hash-type"] != "consistent":
        raise ValueError(f"balance {name} needs hash-type consistent: the model has no map-based hashing")
    bound = {"balancer": "bounded", "balancer_bound": factor / 100} if factor else {}
    return {"balancer": "ring", "balancer_points": points} | bound


def _check_timeout(values: Values) -> float:
    inter, read_timeout = values["inter"], values["timeout check"]
    if not read_timeout:
        return float(inter)
    connect_timeout = min(inter, values["timeout connect"] or inter)
    if not values["option httpchk"]:
        if values["check"]:
            note_idle("timeout check", "beyond turning it on, unless option httpchk is set")
        return float(connect_timeout)
    # Before 3.3, HAProxy does not reschedule the check's timer once the connection is made. The timer stays
    # queued at the connect timeout, and fires sooner only if no other timer is ahead of it. The model takes
    # the worst case, the longer of the two timeouts.
    return float(read_timeout if values["version"] >= (3, 3) else max(read_timeout, connect_timeout))


def _derive_health_checks(values: Values) -> dict[str, Any]:
    """Return the health check parameters, or {} if all their settings have their defaults.

    Changed settings are passed on even without `check`, so that the model warns that they have no effect.
    """
    changed = any(values[check.name] != (check.default and check.read(check.default)) for check in CHECKS)
    if not changed:
        return {}
    kind = "shallow" if values["option httpchk"] else "connect"
    return {
        "health_check": kind if values["check"] else "none",
        "health_schedule": "fixed_delay",
        "health_interval": values["inter"],
        "health_fast_interval": values["fastinter"] or None,
        "health_down_interval": values["downinter"] or None,
        "health_timeout": _check_timeout(values),
        "health_failures": values["fall"],
        "health_successes": values["rise"],
        "panic_threshold": 0,
    }


def _retried_failures(values: Values) -> str:
    """Return the model's `retry_on` value for the failures that `retry-on` lists; warn of unused keywords."""
    keywords, status = values["retry-on"], str(values["status"])
    listed = {*keywords, *(RETRYABLE if "all-retryable-errors" in keywords else ())}
    statuses = sorted(listed.intersection(STATUSES))
    if statuses and status not in statuses:
        warn(
            f"preset haproxy: retry-on {' '.join(statuses)} has no effect, because failing "
            "servers reply with "
            f"{status}; change the setting status",
            code="setting",
        )
    elif not statuses and status != "500":
        note_idle("status", "unless retry-on lists one")
    for keyword in sorted(listed.intersection(UNMODELLED_FAILURES)):
        warn(
            f"preset haproxy: retry-on {keyword} has no effect, because the model has no such failure",
            code="left_out",
        )
    failures = [failure for keyword, failure in (FAILURES | {status: "error"}).items() if keyword in listed]
    return "|".join(sorted(failures)) or "none"


def _redispatch_period(values: Values) -> int | None:
    """Return the number of retries after which a new server is picked, or None if that never happens.

    The configured interval applies only to hash balancing; otherwise every retry picks a new server.
    """
    interval, retries = values["option redispatch"], values["retries"]
    if not interval or not retries:
        return None
    if interval < -retries:
        raise ValueError(
            f"option redispatch must be at least {-retries} with retries {retries}, not {interval}"
        )
    if values["balance"] and values["balance"][0] in HASHES:
        return int(interval if interval > 0 else retries + 1 + interval)
    if abs(interval) > 1:
        note_idle("option redispatch", "beyond 1 or -1 without a balance by hash")
    return 1


def _derive_retries(values: Values) -> dict[str, Any]:
    period = _redispatch_period(values)
    if values["option redispatch"] and not values["retries"]:
        note_idle("option redispatch", "with retries 0")
    return {
        "max_attempts": 1 + values["retries"],
        "retry_on": _retried_failures(values),
        "redispatch": period,
        "retry_other_replica": period is not None,
        "retry_delay": min(values["timeout connect"] or TURN_AROUND, TURN_AROUND),
    }


def _derive_backend(values: Values) -> dict[str, Any]:
    if (values["timeout connect"] or 0) >= TURN_AROUND and not values["timeout check"]:
        warn(
            "preset haproxy: a timeout connect of 1 s or more has no effect in the model without "
            "timeout check",
            code="left_out",
        )
    timeout = {"timeout": values["timeout server"] or None}
    return _derive_balancer(values) | _derive_health_checks(values) | _derive_retries(values) | timeout


def _first_fault_time(faults: Any) -> float:
    """Return when the first scheduled fault begins; faults at random times are ignored."""
    return float(min((time for time in faults["time"] if time >= 0), default=math.inf))


CHECKS = (
    Setting(
        "check",
        "off",
        _read_flag,
        ("health_check",),
        "By itself it only connects, so a server that hangs stays in.",
    ),
    Setting(
        "option httpchk", "off", _read_httpchk, ("health_check",), "Makes `check` wait for an HTTP response."
    ),
    Setting(
        "inter",
        "2s",
        TIME,
        ("health_interval", "health_timeout"),
        "Counted from the end of a check. It is also the timeout, unless `timeout check` is set.",
    ),
    Setting("fastinter", None, TIME, ("health_fast_interval",), "While a server is going down or coming up."),
    Setting("downinter", None, TIME, ("health_down_interval",), "While a server is down."),
    Setting(
        "timeout check",
        None,
        TIME,
        ("health_timeout",),
        "Releases from before June 2025 can wait as long as `inter` although this is shorter.",
    ),
    Setting("fall", 3, count(1, 1000), ("health_failures",), "3 by default."),
    Setting("rise", 2, count(1, 1000), ("health_successes",), "2 by default."),
)

BACKLOG = 128  # connections; the shortest listen backlog in common use
CHECKED = ~chosen("health_check", "none")
LATE_TIMEOUT = (
    setting("version", lambda v: v < (3, 3))
    & setting("timeout check")
    & (setting("timeout check") < given("health_timeout"))
    & CHECKED
    & (fault("pause") | given("probe_loss") | given("probe_queued"))
)

BACKEND = Product(
    "haproxy",
    "HAProxy",
    "services.load_balancer",
    "haproxy",
    "A backend of HAProxy: its balancing, health checks and retries.",
    _derive_backend,
    (
        Setting(
            "version",
            "2.6",
            _read_version,
            (),
            "2.6 was measured. Since 3.3, `balance` is random by default, and `timeout check` is exact.",
            in_product="(its version)",
        ),
        Setting(
            "balance",
            None,
            _read_balance,
            ("balancer", "balancer_choices"),
            "The better of two random servers by default since 3.3; round robin before.",
        ),
        Setting(
            "weight",
            1,
            count(1, 256),
            ("balancer_points",),
            "Of every server. Each unit gives 16 points on the ring, so `random` is uneven at 1.",
        ),
        Setting("hash-type", "map-based", _read_hash_type, ("balancer_points",)),
        Setting(
            "hash-balance-factor",
            0,
            count(0, 10_000),
            ("balancer_bound",),
            "In percent; 0 switches bounded loads off.",
        ),
        *CHECKS,
        Setting(
            "timeout connect",
            None,
            TIME,
            ("health_timeout", "retry_delay"),
            "Below 1 s, it is the wait before a retry at the same server. Checks use it with "
            "`timeout check`.",
        ),
        Setting("timeout server", None, TIME, ("timeout",), "No limit unless set."),
        Setting(
            "retries",
            3,
            count(0, 9999),
            ("max_attempts",),
            "Without `option redispatch` they go to the same server, 1 s after a failed connection.",
        ),
        Setting(
            "retry-on",
            "conn-failure",
            _read_retry_on,
            ("retry_on",),
            "By default a timeout, an error and a connection that breaks are passed on to the client.",
        ),
        error_status("retry-on"),
        Setting(
            "option redispatch",
            "off",
            _read_redispatch,
            ("redispatch", "retry_other_replica"),
            "Every retry goes to another server. The interval counts only with a balance by hash.",
        ),
    ),
    (
        Omission(
            "Servers with different weights, backup servers, `maxconn` with its queue, and `slowstart`.",
            chosen("balancer", "weighted"),
            settings=("backup", "maxconn", "maxqueue", "timeout queue", "slowstart"),
        ),
        Omission(
            "Until a server has passed its first check, one failed check takes it out.",
            CHECKED
            & (given("health_failures") > 1)
            & (
                (given("faults", _first_fault_time) < given("health_interval"))
                | given("probe_loss")
                | given("startup_time")
            ),
        ),
        Omission(
            "A server that hangs fails a check that only connects once its listen backlog is full.",
            chosen("health_check", "connect")
            & fault("pause")
            & (result("misrouted") * result("goodput") * given("duration") > BACKLOG),
        ),
        Omission(
            "The model breaks ties at random; `leastconn` does so in turn, and `random` since 3.4 by rate.",
            MOSTLY_IDLE
            & (
                chosen("balancer", "least_connections")
                | (chosen("balancer", "least_request") & setting("version", lambda v: v >= (3, 4)))
            ),
        ),
        Omission(
            "A balance by hash uses a random ring of the same size, which is less even than HAProxy's.",
            chosen("balancer", "ring", "bounded"),
        ),
        Omission(
            "Before 3.3, a `timeout check` below `inter` expires late; the preset takes the worst case.",
            LATE_TIMEOUT,
        ),
        Omission(
            "Updates of older branches since June 2025 may treat `timeout check` as 3.3 does.", LATE_TIMEOUT
        ),
        *OMISSIONS,
    ),
)

PRODUCTS: tuple[Product, ...] = (BACKEND,)
