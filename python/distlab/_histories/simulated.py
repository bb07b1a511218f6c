"""The history that the clients of a simulated run saw."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from distlab._base.aliases import Array
from distlab._histories.history import History, _dtype
from distlab._histories.operation import OUTCOMES
from distlab._histories.paired import paired

if TYPE_CHECKING:
    from distlab._base.protocols import RunLike


TABLE = "history"


def _transactions(rows: Array, functions: Sequence[str]) -> list[dict[str, Any]]:
    """The events of a table that has a row for each version that a step of a transaction wrote or saw."""
    events: list[dict[str, Any]] = []
    running: dict[int, dict[str, Any]] = {}
    for event, time, process, kind, step, f, key, value in rows.tolist():
        if event == len(events):
            events.append(
                {
                    "time": round(time * 1e9),
                    "process": process,
                    "type": OUTCOMES[kind],
                    "f": "txn",
                    "value": [],
                }
            )
        steps, reads = events[-1]["value"], functions[f] in ("r", "select")
        if OUTCOMES[kind] == "invoke":
            running[process] = events[-1]
        elif functions[f] != "none":
            if step == len(steps):
                name = int(key) if key.isdigit() else key.decode()
                steps.append([functions[f], name, [] if reads else value])
                running[process]["value"].append([functions[f], name, None if reads else value])
            if reads and value:
                steps[-1][2].append(value)
    return events


def _register_transactions(run: RunLike, functions: Sequence[str]) -> History:
    """The History of a table with a row for each read or write of a register, one process a transaction."""
    outcomes = next(c.choices for c in run.model.outputs[TABLE].columns if c.name == "outcome")
    columns = ("transaction", "outcome", "call", "ret", "f", "key", "value")
    found: dict[int, dict[str, Any]] = {}
    for number, outcome, call, ret, f, key, value in zip(
        *(run.tables[TABLE][c].tolist() for c in columns), strict=True
    ):
        if number not in found:
            times = {"call": round(call * 1e9), "ret": None if math.isnan(ret) else round(ret * 1e9)}
            found[number] = dict(times, process=number, f="txn", outcome=outcomes[outcome], argument=[])
        operation, name = found[number], functions[f]
        operation["argument"].append([name, key, None if name == "r" else value])
        if operation["outcome"] == "ok":
            operation.setdefault("result", []).append([name, key, value or None])
    return History.from_operations(found.values())


def of_run(run: RunLike) -> History:
    """The History of a Run that kept the output table "history".

    Registers begin at 0 in a simulation and are never written 0 again, so None stands for it here: this is
    what `check_linearizable` expects of a register before its first write.
    """
    if TABLE not in run.model.outputs:
        raise ValueError(f"{run.model.name} has no clients whose history could be kept")
    if TABLE not in run.tables:
        raise ValueError(
            'this run kept no history: run it with keep="history", or take run.replay(keep="history").history'
        )
    functions = next((c.choices for c in run.model.outputs[TABLE].columns if c.name == "f"), None)
    if functions is not None and "step" in (run.tables[TABLE].dtype.names or ()):
        return History.from_events(_transactions(run.tables[TABLE], functions))
    if functions is None:
        raise ValueError(f"the history of {run.model.name} is a table of checked operations: see run.tables")
    if "transaction" in (run.tables[TABLE].dtype.names or ()):
        return _register_transactions(run, functions)
    operations, elements = paired(run.tables[TABLE], functions.index("cas"), _dtype())
    return History.from_array(operations, texts=functions, elements=elements)
