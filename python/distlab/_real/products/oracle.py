"""The isolation levels of Oracle, as the manual of version 19 describes them. They were not measured."""

from __future__ import annotations

from distlab._real.omissions import Omission, chosen, given, result
from distlab._real.product import Product

MODEL = "transactions.engine"
LOCKS = {"deadlock_timeout": 3, "lock_timeout": None, "max_attempts": 10}

PRODUCTS = (
    Product(
        "oracle_read_committed",
        "Oracle",
        MODEL,
        None,
        "The isolation level read committed of Oracle 19.",
        lambda _: {"isolation": "read_committed", **LOCKS},
    ),
    Product(
        "oracle_serializable",
        "Oracle",
        MODEL,
        None,
        "The isolation level serializable of Oracle 19.",
        lambda _: {"isolation": "snapshot", "page_rows": 8, **LOCKS},
        omissions=(  # without hot keys, nearly all conflicts are between different rows of a block
            Omission(
                "Oracle can refuse a write because another row of its block has changed. The preset "
                "always does.",
                (given("page_rows") > 1) & (result("abort_fraction") > 0.5),
            ),
            Omission(
                "8 rows a block are an assumption: set page_rows for your table, or to 1 for "
                "conflicts on rows.",
                chosen("page_rows", 8) & (given("zipf") < 0.5) & result("write_conflicts"),
            ),
        ),
    ),
)
