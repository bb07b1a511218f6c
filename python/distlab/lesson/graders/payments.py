"""The names in the scenes of L16.04's payment system."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab.lesson.graders import shop

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject


NAMES = {"api": "API", "db": "Database", "log": "Log", "consumer": "Consumer", "ledger": "Ledger"}
HOLDS = {
    "messaging.outbox_relay": "outbox, relay",
    "messaging.partitioned_log": "brokers",
    "messaging.idempotent_consumer": "inbox",
    "consensus.raft": "Raft",
}


def look(*legend: str) -> JsonObject:
    """Return the `look` of a walk with up to 32 payments. `legend` may add "error" and "again"."""
    base = shop.look(*legend)
    name = {"by": "name", **NAMES, "else": "{name}"}
    roles = {role: base["roles"][role] | {"name": name} for role in ("service", "component")}
    roles["component"]["holds"] = HOLDS
    payment = base["messages"]["first"] | {"name": "payment {write}"}
    words = {"order": "payment", "shipped": "booked"}
    for key in base["legend"]:
        for old, new in words.items():
            key["say"] = key["say"].replace(old, new)
    return base | {
        "roles": base["roles"] | roles,
        "messages": base["messages"] | {"first": payment, "retry": payment},
        "places": [base["places"][0] | {"heading": "Payments"}],
    }
