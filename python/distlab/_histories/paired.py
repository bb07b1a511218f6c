"""The table of events that a simulated run keeps, as operations."""

from __future__ import annotations

import numpy as np

from distlab._histories.operation import INT, LIST, NEVER, OUTCOMES

FIELDS = ("time", "process", "type", "f", "key", "value", "expected")
FUNCTIONS = ("read", "write", "cas")  # codes of `f`


def of_table(rows: np.ndarray, dtype: np.dtype) -> tuple[np.ndarray, np.ndarray]:
    """The operations and elements of a table alone. Registers begin at 0: check with initial=0."""
    for name in FIELDS:
        if name not in (rows.dtype.names or ()):
            raise ValueError(f"the table of a run has the columns {', '.join(FIELDS)}; there is no {name}")
    return paired(rows, FUNCTIONS.index("cas"), dtype, 0)


def paired(rows: np.ndarray, cas: int, dtype: np.dtype, least: int = 1) -> tuple[np.ndarray, np.ndarray]:
    """The operations of a table of events, as `History.array` has them, and the elements of their lists.

    Values below `least` are None.
    """
    cell = dtype["key"]

    def cells(values: np.ndarray) -> np.ndarray:
        out = np.zeros(len(values), cell)
        out["number"] = np.maximum(values, 0)
        out["kind"] = np.where(values >= least, INT, 0)
        return out

    # A process has one operation at a time: its events are invocation, end, invocation, end ...
    order = np.argsort(rows["process"], kind="stable")
    begins = np.flatnonzero(rows["type"][order] == 0)
    after = np.minimum(begins + 1, len(rows) - 1)
    ends = (after > begins) & (rows["process"][order[after]] == rows["process"][order[begins]])
    first, last = order[begins], np.where(ends, order[after], -1)
    sorting = np.argsort(first, kind="stable")
    first, last, ends = first[sorting], last[sorting], ends[sorting]
    times = np.rint(rows["time"] * 1e9).astype(np.int64)
    call, answer = rows[first], rows[last]
    elements = np.ravel(np.column_stack([cells(call["expected"]), cells(call["value"])])[call["f"] == cas])

    operations = np.zeros(len(first), dtype)
    operations["process"], operations["f"] = call["process"], call["f"]
    operations["call"], operations["ret"] = times[first], np.where(ends, times[last], NEVER)
    operations["called"], operations["returned"] = first, np.where(ends, last, np.int64(2**32 - 1))
    operations["outcome"] = np.where(ends, answer["type"], OUTCOMES.index("info"))
    operations["key"]["number"], operations["key"]["kind"] = call["key"], INT
    operations["argument"] = cells(call["value"])
    operations["result"] = np.where(ends, cells(answer["value"]), np.zeros(1, cell))
    for name, there in (("argument", call["f"] == cas), ("result", (call["f"] == cas) & ends)):
        operations[name]["number"][there] = 2 * (np.cumsum(call["f"] == cas) - 1)[there]
        operations[name]["count"][there], operations[name]["kind"][there] = 2, LIST
    return operations, elements
