"""Presets that tell one model's story: they name the faults and safeguards that a plain call leaves out."""

from __future__ import annotations

from typing import NamedTuple


class Story(NamedTuple):
    """The settings under which a model shows a well-known problem."""

    model: str
    text: str  # one sentence that says what happens
    parameters: dict[str, object]


STORIES: dict[str, Story] = {
    "poison_messages": Story(
        "messaging.queue",
        "One message in a thousand fails at every attempt, and becomes a dead letter after five deliveries.",
        {
            "poison": 0.001,
            "max_deliveries": 5,
            "visibility_timeout": 30,
            "prefetch": 10,
            "timeout": 5,
            "max_attempts": 3,
        },
    ),
    "unreliable_pipeline": Story(
        "messaging.outbox_relay",
        "Each process crashes once an hour, and the broker refuses one request in ten thousand.",
        {"crash_rate": 1 / 3600, "broker_error": 0.0001},
    ),
    "conflicting_commands": Story(
        "messaging.event_store",
        "Commands for the same aggregate conflict, and each is repeated up to three times.",
        {"retries": 3},
    ),
    "retried_transactions": Story(
        "transactions.engine",
        "Transactions abort after a conflict or a second of waiting for a lock, and get ten attempts.",
        {"lock_timeout": 1, "max_attempts": 10},
    ),
    "failing_sagas": Story(
        "transactions.saga",
        "Services refuse 2 % of the steps, and 5 % of the attempts to compensate a step fail.",
        {
            "step_failure": 0.02,
            "compensation_failure": 0.05,
            "compensation_retries": 3,
            "timeout": 30,
            "retries": 3,
            "caller_timeout": 3600,
        },
    ),
    "vetoed_commits": Story(
        "transactions.atomic_commit",
        "Each participant votes no in 1 % of the transactions, which then abort everywhere.",
        {"vote_no": 0.01},
    ),
}
