"""One operation of a history, and its values as text."""

from __future__ import annotations

import json
import re
from typing import NamedTuple

OUTCOMES = ("invoke", "ok", "fail", "info")
NIL, INT, BOOL, TEXT, LIST = range(5)  # kinds of values, as the core numbers them
OTHER_VALUES = r"nil|null|None|true|false|True|False|[+-]?\.?\d[\w.+-]*"  # what text is not, without quotes
ASKING = ("read", "get", "dequeue", "pop", "contains")  # functions for which nil is an answer
READS, WRITES = ("read", "r", "get"), ("write", "w", "put")
TAKES, ADDS = ("dequeue", "deq", "pop"), ("add", "append", "enqueue", "enq", "push")
NEVER = 2**63 - 1  # the time of an answer that never came


class Operation(NamedTuple):
    """One operation of a client.

    Attributes
    ----------
    index : int
        Position in the history.
    process : int
        Number of the process that called it.
    f : str
        Name of the function, such as "read".
    key, argument, result
        Key of the object, argument of the call, and result.
    outcome : "ok", "fail" or "info"
        "info" means unknown: the operation may have happened at any time after its call, or never.
    call, ret : int
        Times of the call and of the answer in nanoseconds. ret is None if there was no answer.
    """

    index: int  # type: ignore[assignment]  # tuple.index is not used
    process: int
    f: str
    key: object
    argument: object
    result: object
    outcome: str
    call: int
    ret: int | None

    def __str__(self) -> str:
        return describe(self)


def describe(op: Operation) -> str:
    """An operation as text: process 3 write 7 (key 1): ok."""
    words = f"process {op.process} {op.f}"
    words += f" {value_text(op.argument)}" if op.argument is not None else ""
    words += f" (key {value_text(op.key)})" if op.key is not None else ""
    same = type(op.result) is type(op.argument) and op.result == op.argument
    if op.outcome == "ok" and op.result is not None and not same:
        return f"{words} = {value_text(op.result)}"
    if op.outcome == "ok" and op.argument is None and op.result is None:
        return f"{words} = nil" if op.f in ASKING else f"{words}: ok"
    return f"{words}: {'no answer' if op.outcome == 'info' else op.outcome}"


def value_text(value: object, width: int = 40) -> str:
    """A value as text: nil, 3, true, "x", [1 2]."""
    if value is None:
        text = "nil"
    elif isinstance(value, bool):
        text = "true" if value else "false"
    elif isinstance(value, str):
        plain = re.fullmatch(r"[:'\w./+-]+", value) and not re.fullmatch(OTHER_VALUES, value)
        text = value if plain else json.dumps(value, ensure_ascii=False)
    elif isinstance(value, list):
        return _list_text(value, width)
    else:
        text = str(value)
    return text if len(text) <= width else text[: width - 1] + "…"


def _list_text(values: list[object], width: int) -> str:
    """A list, such as the steps of a transaction, cut between its elements. The first is always shown."""
    words = [value_text(value, width - 2) for value in values[:width]]
    if len(words) == len(values) and len(" ".join(words)) + 2 <= width:
        return f"[{' '.join(words)}]"
    while len(words) > 1 and len(" ".join(words)) + 4 > width:
        words.pop()
    return f"[{' '.join(words)}{' …' if len(words) < len(values) else ''}]"


def plain(text: str) -> object:
    """The Python value of a text of the core, which can represent a number with a fraction."""
    if text.startswith("##") and "/" not in text and not text.endswith("M"):
        body = text[2:]
        try:
            return int(body) if body.lstrip("-").isdigit() else float(body)
        except ValueError:
            return text
    if text.startswith('"') and text.lstrip('"\\').startswith("##"):
        try:
            return json.loads(text)
        except ValueError:
            return text
    return text


def time_text(ns: int) -> str:
    """A time in a suitable unit."""
    for unit, factor in (("s", 1e9), ("ms", 1e6), ("us", 1e3)):
        if abs(ns) >= factor:
            return f"{ns / factor:.6g} {unit}"
    return f"{ns} ns"
