"""A history of transactions as the table that the model check.isolation takes: a row for each value."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from distlab._base.checks import short
from distlab._histories.kept_transactions import STEP_COLUMNS

if TYPE_CHECKING:
    from distlab._histories.history import History


STEPS = {"r": "r", "read": "r", "get": "r", "w": "w", "write": "w", "put": "w"}
STEPS |= {"append": "append", "insert": "insert", "select": "select"}


def _numbered(cells: list[Any], least: int) -> list[int]:
    """Cells as they are if the table can hold them all, or else numbered from 1. None becomes 0."""
    if all(cell is None or (type(cell) is int and least <= cell <= 1e15) for cell in cells):
        return [cell or 0 for cell in cells]
    numbers = {repr(None): 0}
    return [numbers.setdefault(repr(cell), len(numbers)) for cell in cells]


def step_columns(history: History) -> dict[str, list[Any]]:
    """The columns of the table. Times count from the first event."""
    if set(history.functions) != {"txn"}:
        got = short(list(history.functions))
        raise ValueError(f"only a history of transactions (txn) can become a table; this one has {got}")
    events = [json.loads(line) for line in (history.to_jsonl() or "").splitlines()]
    rows: list[tuple[object, ...]] = []
    running: dict[int, Any] = {}
    ends = [event for event in events if event["process"] != "nemesis"]
    start = last = ends[0].get("time", 0)
    for k, event in enumerate(ends):
        process, steps, last = event["process"], event["value"], event.get("time", k)
        if event["type"] == "invoke":
            running[process], steps = steps, None
        else:
            asked = running.pop(process)
            steps = steps if event["type"] == "ok" or not asked else asked
        rows += _rows((k, (last - start) / 1e9, process, event["type"]), steps)
    for k, (process, steps) in enumerate(running.items(), len(ends)):  # the table has steps only at an end
        rows += _rows((k, (last - start) / 1e9, process, "info"), steps) if steps else []
    columns = dict(zip(STEP_COLUMNS, map(list, zip(*rows, strict=True)), strict=True))
    return columns | {"key": _numbered(columns["key"], 0), "value": _numbered(columns["value"], 1)}


def _rows(
    head: tuple[int, float, int, str], steps: Sequence[Sequence[Any]] | None
) -> list[tuple[object, ...]]:
    if not steps:
        return [(*head, 0, "none", None, None)]
    return [
        (*head, k, STEPS.get(f, f), key, one)
        for k, (f, key, value) in enumerate(steps)
        for one in (value or [None] if isinstance(value, list) else [value])
    ]
