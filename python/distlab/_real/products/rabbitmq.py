"""The settings of RabbitMQ 4 with a client of AMQP 0-9-1.

They follow its guides "Quorum Queues", "Negative Acknowledgements", "Queue Length Limit", "Time-to-Live and
Expiration" and "Consumers". A queue argument may also be given by its name in a policy, without "x-".
"""

from __future__ import annotations

import re
from typing import Any

from distlab._base.checks import short
from distlab._real import durations
from distlab._real.omissions import Omission, chosen, fault, given, result, setting
from distlab._real.product import Product, Setting, Values, count, note_idle, switch, word

DELIVERY_LIMIT = 20  # the default of a quorum queue
QUORUM_PREFETCH = 2000  # the prefetch that a quorum queue uses if none is set
CONSUMER_TIMEOUT = 1_800_000  # ms
INSTANT = 1e-6  # seconds; the model's shortest retention, used for a TTL of 0


def _read_minor_version(value: object) -> int:
    """The minor number of a version."""
    match = re.fullmatch(r"4\.(\d{1,3})(\.\d+)?", str(value).strip())
    if match is None:
        raise ValueError(f"expected a version of RabbitMQ 4, such as '4.2' or '4.3.1', not {short(value)}")
    return int(match[1])


def _read_exchange(value: object) -> str:
    if not isinstance(value, str):
        raise TypeError(f"expected the name of an exchange, not {short(value)}")
    return value


def _read_timeout(value: object) -> float | None:
    if str(value).strip() == "undefined":
        return None
    seconds = durations.milliseconds(0, durations.LONG_MAX)(value)
    if seconds == 0:
        raise ValueError(f"expected a time above 0, or 'undefined' for no limit, not {short(value)}")
    return seconds


def _max_deliveries(limit: int | None, quorum: bool) -> int | None:
    """Return the model's max_deliveries: the limit plus 1, as RabbitMQ's limit counts only redeliveries."""
    if limit is None:
        return DELIVERY_LIMIT + 1 if quorum else None
    if not quorum:
        raise ValueError("a classic queue has no x-delivery-limit; set x-queue-type to quorum")
    return limit + 1 if limit >= 0 else None


def _lock_time(values: Values, quorum: bool) -> float | None:
    timeout: float | None = values["consumer_timeout"]
    if quorum or values["version"] < 3:
        return timeout
    if timeout not in (None, CONSUMER_TIMEOUT / 1000):
        raise ValueError("since 4.3 a classic queue has no consumer_timeout; set x-queue-type to quorum")
    return None


def _disconnect_delay(heartbeat: int) -> str | None:
    """Return the distribution of the time until a silent connection is closed, or None without heartbeats.

    The broker checks for data once per heartbeat timeout, and closes the connection after two checks that
    find none (rabbit_heartbeat). That takes two to three timeouts.
    """
    return f"uniform({2 * heartbeat}s, {3 * heartbeat}s)" if heartbeat else None


def _queue_capacity(values: Values, prefetch: int | None, quorum: bool) -> int | None:
    """Convert x-max-length into the model's queue limit, which also counts unacknowledged messages.

    Messages wait only when every consumer's prefetch is full, so consumers * prefetch is added. A quorum
    queue holds one more, because it rejects only once it exceeds its limit. A classic queue rejects as soon
    as it reaches its limit.
    """
    length: int | None = values["x-max-length"]
    if length is None:
        if values["x-overflow"] != "drop-head":
            note_idle("x-overflow", "without x-max-length")
        return None
    if values["x-overflow"] != "reject-publish":
        raise ValueError(
            "a full queue of the model refuses new messages, so x-max-length needs x-overflow = "
            f"reject-publish, not {values['x-overflow']}"
        )
    if prefetch is None or values["consumers"] is None:
        raise ValueError(
            "x-max-length does not count the messages that consumers hold, so it needs the settings "
            "consumers and prefetch_count, and auto_ack off"
        )
    return length + int(quorum) + int(values["consumers"]) * prefetch


# What the preset assumes about the programs that use the queue.
APPLICATION = {"timeout": 5, "max_attempts": 3, "poison": 0.001}


def _derive_queue(values: Values) -> dict[str, Any]:
    limit, ttl = values["x-delivery-limit"], values["x-message-ttl"]
    quorum = values["x-queue-type"] == "quorum" if values["x-queue-type"] else limit is not None
    default_prefetch = QUORUM_PREFETCH if quorum else None
    prefetch = None if values["auto_ack"] else values["prefetch_count"] or default_prefetch
    if values["auto_ack"] and values["prefetch_count"]:
        note_idle("prefetch_count", "with auto_ack")
    failures_are_uncounted = values["requeue"] == "basic.nack" and values["version"] >= 3
    return {
        "dispatch": "push",
        "crash_visible": True,
        "disconnect_after": _disconnect_delay(values["heartbeat"]),
        "redelivery_delay": 0,
        "visibility_timeout": _lock_time(values, quorum),
        "prefetch": prefetch,
        "ack": "before" if values["auto_ack"] else "after",
        "on_failure": "nack" if failures_are_uncounted else "reject",
        "max_deliveries": _max_deliveries(limit, quorum),
        "dead_letter": values["x-dead-letter-exchange"] is not None,
        "retention": None if ttl is None else max(ttl, INSTANT),
        "queue": _queue_capacity(values, prefetch, quorum),
        "durable": quorum or values["delivery_mode"] == 2,
        **APPLICATION,
    } | ({} if values["consumers"] is None else {"consumers": values["consumers"]})


SETTINGS = (
    Setting(
        "x-queue-type",
        None,
        word("classic", "quorum"),
        ("durable",),
        "Unless set: classic, or quorum if a delivery limit is given. Only quorum queues have such a limit.",
        ("queue-type", "default_queue_type"),
    ),
    Setting(
        "x-delivery-limit",
        None,
        count(-1, 999_999),
        ("max_deliveries",),
        "Counts redeliveries, so max_deliveries is this limit plus 1. 20 for quorum queues; -1 is no limit.",
        ("delivery-limit",),
    ),
    Setting(
        "x-dead-letter-exchange",
        None,
        _read_exchange,
        ("dead_letter",),
        "Without one, a message is dropped after its last delivery.",
        ("dead-letter-exchange",),
    ),
    Setting(
        "x-message-ttl",
        None,
        durations.milliseconds(0, 315_360_000_000),  # ten years (`check_expiry` in rabbit_misc.erl)
        ("retention",),
        "In ms. Messages do not expire unless it is set.",
        ("message-ttl",),
    ),
    Setting(
        "x-max-length",
        None,
        count(0, 10_000_000),
        ("queue",),
        "Counts only waiting messages, so the preset adds consumers times prefetch_count.",
        ("max-length",),
    ),
    Setting(
        "x-overflow",
        "drop-head",
        word("drop-head", "reject-publish", "reject-publish-dlx"),
        ("queue",),
        "By default a full queue drops its oldest message. The model has only reject-publish.",
        ("overflow",),
    ),
    Setting(
        "consumers",
        None,
        count(1, 1000),
        ("consumers",),
        "The number of consumers of the queue.",
        in_product="(calls of basic.consume)",
    ),
    Setting(
        "prefetch_count",
        0,
        count(0, 65_535),
        ("prefetch",),
        "Of basic.qos. The default, 0, sets no limit, but a quorum queue then uses 2000.",
        ("prefetch",),
    ),
    Setting(
        "auto_ack",
        "false",
        switch,
        ("ack",),
        "Of basic.consume. It acknowledges before the work, and prefetch_count does not apply.",
        ("no-ack",),
    ),
    Setting(
        "consumer_timeout",
        CONSUMER_TIMEOUT,
        _read_timeout,
        ("visibility_timeout",),
        "In ms; 30 minutes by default. A consumer that takes longer to acknowledge gets no more messages. "
        "Since 4.3, only quorum queues have it.",
        ("x-consumer-timeout",),
    ),
    Setting(
        "heartbeat",
        60,
        durations.whole("seconds", 0, 65_535),
        ("disconnect_after",),
        "In seconds; 0 is off. The broker closes a silent connection after two to three times this timeout.",
    ),
    Setting(
        "requeue",
        "basic.reject",
        word("basic.reject", "basic.nack"),
        ("on_failure",),
        "The method that returns a failed message. Both count towards the delivery limit up to 4.2.",
        in_product="basic.reject, basic.nack",
    ),
    Setting(
        "version",
        "4.2",
        _read_minor_version,
        ("on_failure",),
        "Since 4.3, basic.nack does not count towards the delivery limit, so a poison message never leaves.",
        in_product="(its version)",
    ),
    Setting(
        "delivery_mode",
        1,
        count(1, 2),
        ("durable",),
        "A durable classic queue keeps only persistent messages (2) in a restart. A quorum queue keeps all.",
    ),
)

QUORUM = (
    given("max_deliveries")
    | setting("x-queue-type", "quorum".__eq__)
    | setting("x-delivery-limit", lambda _: True)
)
FULL = result("backlog_max") + given("consumers") * given("prefetch") + 1 > given("queue")

PRODUCTS: tuple[Product, ...] = (
    Product(
        "rabbitmq",
        "RabbitMQ",
        "messaging.queue",
        "rabbitmq",
        "A queue of RabbitMQ. It pushes messages to its consumers, and redelivers at once after a rejection "
        "or a closed connection. basic.nack counts towards the delivery limit in 4.2, and not in 4.3.",
        _derive_queue,
        SETTINGS,
        (
            Omission(
                "Replication, leader elections, flow control and memory alarms.",
                QUORUM & (given("broker_crash_at") | given("broker_crash_rate")),
                settings=("x-quorum-initial-group-size", "vm_memory_high_watermark"),
            ),
            Omission(
                "consumer_timeout ends the whole consumer; the model returns only the overdue message.",
                result("overdue_locks"),
            ),
            Omission(
                "4.2 checks that timeout once a minute, and 4.3 does not count it towards the "
                "delivery limit.",
                result("overdue_locks"),
            ),
            Omission(
                "Expired messages go to the dead letter exchange; the model deletes them.",
                given("dead_letter") & result("expired"),
            ),
            Omission(
                "A message that a consumer holds does not expire. The model processes it, yet "
                "calls it expired.",
                chosen("ack", "after") & result("expired"),
            ),
            Omission(
                "Overflow by drop-head, and a full quorum queue's wait until it is well below its limit.",
                QUORUM & FULL,
            ),
            Omission(
                "A consumer's crash does not change the length limit; in the model, more messages "
                "can then wait.",
                (fault("crash") | given("crash_rate") | given("crash_probability")) & FULL,
            ),
            Omission(
                "The delayed retries of 4.3, and the order in which a quorum queue redelivers "
                "returned messages.",
                given("redelivery_delay") | (QUORUM & given("sessions") & (result("deliveries") > 1)),
            ),
            Omission(
                "The round trip after each acknowledgement, unless you set delay. With a prefetch of 1, a "
                "fifth more real messages expired.",
                chosen("prefetch", 1) & chosen("ack", "after") & ~given("delay") & result("expired"),
            ),
        ),
    ),
)
