"""The names of isolation levels, anomalies and transactions."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.checks import short, suggestion, unknown
from distlab._histories.operation import NEVER, Operation, value_text

if TYPE_CHECKING:
    from distlab._histories.history import History

OTHER_NAMES = {
    "si": "snapshot_isolation", "snapshot": "snapshot_isolation",
    "strict_serializability": "strict_serializable", "serializability": "serializable",
    "strong_serializable": "strict_serializable", "causal_cerone": "causal", "rola": "update_atomic",
    # A history does not show the order of conflicts, only what was read: these three cannot be told apart.
    "conflict_serializable": "serializable", "view_serializable": "serializable", "1sr": "serializable",
    "pl_1": "read_uncommitted", "pl_2": "read_committed", "pl_2+": "consistent_view",
    "pl_2.99": "repeatable_read", "pl_si": "snapshot_isolation", "pl_3": "serializable",
    "pl_ss": "strict_serializable", "pl_cs": "cursor_stability", "pl_2l": "monotonic_view",
    "pl_msr": "monotonic_snapshot_read", "pl_fcv": "forward_consistent_view", "pl_3u": "update_serializable",
    "strong_session_pl_1": "strong_session_read_uncommitted", "strong_pl_1": "strong_read_uncommitted",
    "strong_session_pl_2": "strong_session_read_committed", "strong_pl_2": "strong_read_committed",
}  # fmt: skip
TRANSACTION = re.compile(r'"(?:[^"\\]|\\.)*"|(?<![:\w])T(\d+)\b')


class Level(NamedTuple):
    """An isolation level, with the levels that it implies and the anomalies that it forbids as bits."""

    number: int
    axiom: str
    implied: int
    forbidden: int


@cache
def levels() -> dict[str, Level]:
    """All levels by name. None implies a later one."""
    return {row[0]: Level(k, *row[1:]) for k, row in enumerate(_core.isolation_levels())}


def level_name(level: object, more: Iterable[str] = ()) -> str:
    """The name of a level of the core or of one in `more`, which may be spelled as in SQL or in Jepsen."""
    if not isinstance(level, str):
        raise TypeError(f'level must be a name such as "serializable", not {short(level)}')
    name = re.sub(r"[ -]", "_", level.strip().lstrip(":").lower())
    name = OTHER_NAMES.get(name, name)
    known = [*levels(), *more]
    if name not in known:
        raise _core.UnknownNameError(
            f"level {short(level)} is not known{suggestion(name, known)} (known: {', '.join(known)})"
        )
    return name


def anomaly_number(name: object) -> int:
    """The place of an anomaly in the list of the core: "G2-item" or "g2_item"."""
    known = _core.anomalies()
    for k, (field, _, _) in enumerate(known):
        if isinstance(name, str) and re.sub(r"[ -]", "_", name.lower()) == field:
            return k
    raise unknown("anomaly", name, [label for _, label, _ in known])


def name_of(history: History, index: int) -> str:
    """What a transaction is called: T and its place in the history, or its number in a schedule."""
    return f"T{history[index].process if history.numbered else index}"


def renamed(history: History, text: str) -> str:
    """A text of the core with the names of `name_of`."""
    if not history.numbered:
        return text
    return TRANSACTION.sub(lambda found: name_of(history, int(found[1])) if found[1] else found[0], text)


def without_steps(history: History) -> Array:
    """For each operation, whether it is a transaction that a recorder began and could not end."""
    rows = history.array
    unended = (rows["ret"] == NEVER) & (rows["argument"]["count"] == 0)
    return unended & (rows["f"] == history.texts.index("txn"))


def steps_text(op: Operation, most: int = 12) -> str:
    """The steps of a transaction: r(x)=[1 2] append(y, 3)."""
    steps: Any = op.result if op.outcome == "ok" or not op.argument else op.argument
    if op.f != "txn" and not (isinstance(steps, list) and steps and isinstance(steps[0], list)):
        steps = [[op.f, op.key, op.result if op.argument is None else op.argument]]
    words = []
    for f, key, value in (steps or [])[:most]:
        f, where = f.removeprefix(":"), value_text(key, 20)
        if f not in ("r", "read", "get", "select"):
            words.append(f"{f}({where}, {value_text(value, 20)})")
        elif isinstance(value, list) and len(value) > 4:  # the end of a list tells its version
            words.append(f"{f}({where})=[… {value_text(value[-3:], 100)[1:]}")
        else:
            words.append(f"{f}({where})={value_text(value) if op.outcome == 'ok' else '?'}")
    return "  ".join(words) + ("  …" if len(steps or []) > most else "")
