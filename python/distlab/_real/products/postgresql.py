"""The isolation levels of PostgreSQL, for one table with a primary key."""

from __future__ import annotations

import bisect
import math
from typing import Any

from distlab._real import durations
from distlab._real.omissions import TWO_WAIT, Omission, chosen, given
from distlab._real.product import Product, Setting, Values, count, number, switch

MODEL = "transactions.engine"
PAGE, PAGE_HEADER, ROW_HEADER, POINTER = 8192, 24, 24, 4  # bytes
LEAF_KEYS = 366  # keys of four or eight bytes in an index leaf page that is 90 % full
UNLIMITED = 10**9  # more rows or locks than the model can have

LOCKS = (
    Setting("deadlock_timeout", "1s", durations.postgresql(1), ("deadlock_timeout",)),
    Setting("lock_timeout", 0, durations.postgresql(), ("lock_timeout",), "0 means no limit."),
)
PLAN = ("seq_scan_rows",)
PREDICATE_LOCKS = (
    Setting("enable_seqscan", "on", switch, PLAN, "A sequential scan locks the whole table."),
    Setting("enable_indexscan", "on", switch, PLAN),
    Setting("enable_bitmapscan", "on", switch, PLAN),
    Setting("seq_page_cost", 1.0, number(), PLAN),
    Setting("random_page_cost", 4.0, number(), PLAN, "Lower it, and smaller tables use their index."),
    Setting("cpu_tuple_cost", 0.01, number(), PLAN),
    Setting("cpu_index_tuple_cost", 0.005, number(), PLAN),
    Setting("cpu_operator_cost", 0.0025, number(), PLAN),
    Setting("fillfactor", 100, count(10, 100), ("fillfactor", *PLAN), "A storage parameter of the table."),
    Setting(
        "width",
        8,
        count(1, 2000),
        ("row_bytes", *PLAN),
        "Bytes of data in a row, as EXPLAIN shows.",
        in_product="(the width of a row)",
    ),
    Setting("max_pred_locks_per_page", 2, count(), ("max_page_locks",)),
    Setting("max_pred_locks_per_transaction", 64, count(10), ("max_table_locks",)),
    Setting(
        "max_pred_locks_per_relation",
        -2,
        count(-(2**31)),
        ("max_table_locks",),
        "If negative, it divides max_pred_locks_per_transaction.",
    ),
)


def _derive_locks(values: Values) -> dict[str, Any]:
    return {
        "deadlock_timeout": values["deadlock_timeout"],
        "lock_timeout": values["lock_timeout"] or None,
        "system": "postgresql",
        "max_attempts": 10,  # of the application
    }


def _seq_scan_rows(values: Values, row_bytes: int) -> int:
    """Return the largest table size, in rows, at which the planner finds a key by a sequential scan.

    The costs follow PostgreSQL's costsize.c and selfuncs.c.
    """
    if values["enable_seqscan"] != (values["enable_indexscan"] or values["enable_bitmapscan"]):
        return UNLIMITED if values["enable_seqscan"] else 0
    reserved_bytes = PAGE * (100 - values["fillfactor"]) // 100
    page_rows = max(1, (PAGE - PAGE_HEADER - reserved_bytes) // (row_bytes + POINTER))

    def prefers_index(rows: int) -> bool:
        index_levels = max(1, math.ceil(math.log(rows, LEAF_KEYS)))
        operators = math.ceil(math.log2(rows)) + 50 * index_levels + 1
        index_cpu_cost = (
            values["cpu_index_tuple_cost"]
            + values["cpu_tuple_cost"]
            + operators * values["cpu_operator_cost"]
        )
        pages = math.ceil(rows / page_rows)
        scan_cost = pages * values["seq_page_cost"] + rows * (
            values["cpu_tuple_cost"] + values["cpu_operator_cost"]
        )
        # The planner treats costs within 1 % as equal, and then prefers the sequential scan for its lower
        # startup cost.
        return bool(scan_cost > 1.01 * (2 * values["random_page_cost"] + index_cpu_cost))

    return bisect.bisect(range(1, UNLIMITED + 1), False, key=prefers_index)


def _derive_serializable(values: Values) -> dict[str, Any]:
    row_bytes = ROW_HEADER + 8 * math.ceil(values["width"] / 8)
    max_table_locks = values["max_pred_locks_per_relation"]
    if max_table_locks < 0:
        max_table_locks = max(0, values["max_pred_locks_per_transaction"] // -max_table_locks - 1)
    return {
        "isolation": "ssi",
        **_derive_locks(values),
        "seq_scan_rows": _seq_scan_rows(values, row_bytes),
        "row_bytes": row_bytes,
        "fillfactor": values["fillfactor"] / 100,
        "max_page_locks": min(values["max_pred_locks_per_page"], UNLIMITED),
        "max_table_locks": min(max_table_locks, UNLIMITED),
    }


LEFT_OUT = (
    Omission(
        "Deletes, secondary indexes, foreign keys and shared row locks.",
        settings=("enable_indexonlyscan", "session_replication_role", "multixact_member_buffers"),
    ),
    Omission(
        "Statements that wake up together race in PostgreSQL. In a script they go on in a fixed order.",
        TWO_WAIT,
    ),
)

PRODUCTS = (
    Product(
        "postgresql_read_committed",
        "PostgreSQL",
        MODEL,
        "postgresql",
        "The isolation level read committed of PostgreSQL, its default.",
        lambda v: {"isolation": "read_committed", **_derive_locks(v)},
        LOCKS,
        LEFT_OUT,
    ),
    Product(
        "postgresql_repeatable_read",
        "PostgreSQL",
        MODEL,
        "postgresql",
        "The isolation level repeatable read of PostgreSQL, which is snapshot isolation.",
        lambda v: {"isolation": "snapshot", **_derive_locks(v)},
        LOCKS,
        LEFT_OUT,
    ),
    Product(
        "postgresql_serializable",
        "PostgreSQL",
        MODEL,
        "postgresql",
        "The isolation level serializable of PostgreSQL. Its aborts depend on the query plan: a small table "
        "is read by a sequential scan, which takes a predicate lock on all of it.",
        _derive_serializable,
        LOCKS + PREDICATE_LOCKS,
        (
            *LEFT_OUT,
            Omission(
                "READ ONLY and DEFERRABLE transactions, vacuum, and splits of index pages.",
                chosen("isolation", "ssi")
                & ~given("script", bool)
                & given("long_fraction")
                & chosen("long_read_fraction", 1),
                settings=("default_transaction_read_only", "default_transaction_deferrable", "autovacuum"),
            ),
            Omission(
                "Other plans than that for one key in the analysed table, such as for a range or "
                "after growth.",
                chosen("isolation", "ssi") & given("scan_fraction"),
            ),
        ),
    ),
)
