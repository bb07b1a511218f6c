"""The isolation levels of InnoDB in MySQL and MariaDB, for one table with a primary key."""

from __future__ import annotations

from typing import Any

from distlab._real import durations
from distlab._real.omissions import TWO_WAIT, Omission, chosen, given, result
from distlab._real.product import Product, Setting, Values, switch

LEVELS = {
    "read_uncommitted": ("read_uncommitted", ""),
    "read_committed": ("read_committed", ""),
    "repeatable_read": ("snapshot", ", its default. A write acts on the newest row, so updates can be lost"),
    "serializable": ("two_phase_locking", ", in which every read locks"),
}
SHORTEST, LONGEST = 1e-6, 1e6  # the range of the model's timers, in seconds
DETECT = Setting(
    "innodb_deadlock_detect", "ON", switch, ("deadlock",), "If off, only timeouts end deadlocks."
)
SNAPSHOT_ISOLATION = Setting(
    "innodb_snapshot_isolation",
    "OFF",
    switch,
    ("snapshot_isolation",),
    "ON refuses to lock a row that has changed since the snapshot. It is the default from 11.6.2.",
)
LEFT_OUT = (
    Omission(
        "Deletes, secondary indexes, foreign keys, and statements that do not use the primary key.",
        settings=("foreign_key_checks", "unique_checks"),
    ),
    Omission(
        "A lock wait timeout rolls back the whole transaction, as with innodb_rollback_on_timeout.",
        result("lock_timeouts"),
        settings=("innodb_rollback_on_timeout",),
    ),
    Omission(
        "For the choice of a deadlock's victim, all rows count as one page.",
        given("long_fraction") & result("deadlocks"),
    ),
    Omission(
        "Statements that wake up together race in InnoDB. In the model they go on in a fixed order.", TWO_WAIT
    ),
    Omission(
        "The timing by which readers keep a gap locked. With ranges, MariaDB had twice the deadlocks.",
        chosen("isolation", "two_phase_locking") & given("scan_fraction") & result("deadlocks"),
    ),
)


def _make_preset(title: str, level: str) -> Product:
    system, (isolation, remark) = title.lower(), LEVELS[level]
    shortest = 0 if system == "mariadb" else 1
    settings = [
        Setting("innodb_lock_wait_timeout", 50, durations.mysql(shortest), ("lock_timeout",), "In seconds."),
        DETECT,
    ]
    text = f"The isolation level {level.replace('_', ' ')} of {title}{remark}."
    if system == "mariadb" and level in ("repeatable_read", "serializable"):
        settings.append(SNAPSHOT_ISOLATION)
        text += " The defaults are those of 10.11; for 11.6.2 and later, set innodb_snapshot_isolation to ON."

    def derive(values: Values) -> dict[str, Any]:
        timeout = min(max(values["innodb_lock_wait_timeout"], SHORTEST), LONGEST)
        parameters: dict[str, Any] = {"isolation": isolation, "lock_timeout": timeout, "system": system}
        parameters["max_attempts"] = 10  # of the application
        if SNAPSHOT_ISOLATION.name in values:
            parameters["snapshot_isolation"] = values[SNAPSHOT_ISOLATION.name]
        elif isolation == "snapshot":
            parameters["write_conflict"] = "overwrite"
        return parameters if values[DETECT.name] else parameters | {"deadlock": "timeout"}

    return Product(
        f"{system}_{level}", title, "transactions.engine", system, text, derive, tuple(settings), LEFT_OUT
    )


PRODUCTS = tuple(_make_preset(title, level) for title in ("MySQL", "MariaDB") for level in LEVELS)
