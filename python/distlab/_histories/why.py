"""What is said about a verdict: the operation that fits nowhere, what it missed, and options that matter."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._histories.operation import NIL, OUTCOMES, Operation, describe, time_text, value_text

if TYPE_CHECKING:
    from distlab._histories.history import History
    from distlab._histories.sessions import SessionVerdict
    from distlab._histories.verdict import Verdict


STATES_SHOWN, OPERATIONS_SHOWN, READS_SHOWN, ELEMENTS_SHOWN = 8, 40, 3, 6
LOCK_STATES = {"true": "locked", "false": "free"}
SECONDS = 1.0  # for each question "would it be linearizable if ...?"
READS, WRITES = ("read", "r", "get"), ("write", "w", "put")
TAKES, ADDS = ("dequeue", "deq", "pop"), ("add", "append", "enqueue", "enq", "push")
COLLECTIONS = ("set", "queue", "stack", "list_append")
REGISTERS = ("register", "cas_register", "key_value")
LIMITS = {"budget of states": "states", "memory budget": "memory", "seconds": "seconds"}
OPTIONS = {
    "any_initial": "If a register can hold a value before the first operation, use any_initial=True, or "
    "initial=... with the value.",
    "nil_unknown": "If a read of nil means that the value is unknown, use nil_unknown=True.",
}


def why(verdict: Verdict) -> list[str]:
    """Why a history is not consistent, line by line."""
    op: Any = verdict.stuck
    lines = [f"{describe(op)} fits into no valid order: {when(verdict, op)}."]
    if verdict.details["doubtful"]:
        lines.append(
            "An earlier operation may be the cause: whether the history is consistent before is unknown."
        )
    lines += _missed(verdict) + _long_reads(verdict)
    witness, excerpt = verdict.witness, verdict.details["excerpt"]
    # The states are those of a part with all that its operations saw, which an excerpt does not show.
    if verdict.states and not excerpt and (len(witness) > 1 or len(verdict.window) == 1):
        scope = " (within the witness)" if len(witness) < len(verdict.window) else ""
        names = LOCK_STATES if verdict.spec == "mutex" else {}
        states = [names.get(text, text) for text in dict.fromkeys(verdict.states)]
        more = "; ..." if len(states) > STATES_SHOWN else ""
        lines.append(f"Possible states when it took effect{scope}: {'; '.join(states[:STATES_SHOWN])}{more}.")
    alone = "This operation alone has" if len(witness) == 1 else f"These {len(witness)} operations alone have"
    lines.append(f"{alone} no valid order:")
    lines += [f"  {describe(o)}  [{when(verdict, o)}]" for o in witness[:OPERATIONS_SHOWN]]
    if len(witness) > OPERATIONS_SHOWN:
        lines += [f"  and {len(witness) - OPERATIONS_SHOWN} more", *_repeated_values(verdict)]
    if excerpt:
        lines.append("Operations that only lead up to these are left out: no order of them helps.")
    return lines + _options(verdict) + _ties(verdict)


def remarks(explanation: str) -> list[str]:
    """The lines of an explanation without its list of operations, for pages that draw them."""
    lines = [line for line in explanation.split("\n") if not line.startswith("  ")]
    return [line.removesuffix(":") + "." if line.endswith(":") else line for line in lines]


def limit(verdict: Verdict, cost: str) -> str:
    """Which limit was reached, and what to do."""
    name = LIMITS.get(verdict.reason)
    more = f"Increase {name}=" if name else "Increase it"
    return (
        f"The limit of {verdict.reason} was reached after {cost}. {more}, or check a part of the history "
        "with history.select(key=...)."
    )


def assumed(verdict: Verdict) -> str:
    """The options that a verdict depends on."""
    history, told = verdict.history, []
    if history.parts["independent"]:
        told.append("values are pairs [key value]")
    if verdict.options["any_initial"]:
        told.append("any initial value is allowed")
    if verdict.options["nil_unknown"]:
        told.append("reads of nil are unknown")
    if history.parts["steps_back"]:
        told.append("the order of the lines is used, although times step back")
    lenient = verdict.valid and verdict.criterion == "linearizable" and history._tied
    if lenient and history.parts["timed"] and np.isin(history.array["ret"], history.array["call"]).any():
        told.append("a reply and another process's call with the same time are concurrent")
    return f" In this check, {', '.join(told)}." if told else ""


def _written(op: Operation) -> object:
    """The value that an operation writes; the operation itself if it writes none."""
    if op.f in WRITES or op.f in ADDS:
        return op.argument
    return op.argument[1] if op.f == "cas" and isinstance(op.argument, list) and len(op.argument) == 2 else op


def _looks(value: object) -> str:
    """What values have in common that people take for the same: 1, 1.0 and "1"; True and "true"."""
    text = str(value).strip().lower()
    return text.removesuffix(".0")


def _missed(verdict: Verdict) -> list[str]:
    """A value that was read and never written, and a write that looks like it."""
    op = verdict.stuck
    assert op is not None
    many = verdict.spec in COLLECTIONS
    if op.f not in (*READS, *TAKES) or op.outcome != "ok" or not (many or verdict.spec in REGISTERS):
        return []
    if not many and "append" in verdict.history.functions:
        return []
    got = op.result if many and isinstance(op.result, list) else [op.result]
    # Whoever wrote what was read is in the witness, unless that is an excerpt.
    writers = verdict.window if verdict.details["excerpt"] else verdict.witness
    written = {repr(_written(o)) for o in writers}
    lost = [value for value in got if value is not None and repr(value) not in written]
    if not lost:
        return []
    known = [_written(o) for o in verdict.window]
    line = f"No operation wrote {value_text(lost[0])} before that"
    alike = [o for o, value in zip(verdict.window, known, strict=True) if _looks(value) == _looks(lost[0])]
    if alike:
        kinds = {str: "text", int: "an integer", bool: "a boolean", float: "a fraction", list: "a list"}
        line += (
            f"; {describe(alike[0])} has {kinds.get(type(_written(alike[0])), 'another value')}, "
            f"not {kinds.get(type(lost[0]), 'the same value')}"
        )
    return [f"{line}."]


def _long_reads(verdict: Verdict) -> list[str]:
    """What matters in the reads of a set or list that are too long to be shown whole."""
    if verdict.spec not in ("set", "list_append"):
        return []
    reads: list[Any] = [
        o for o in verdict.witness if isinstance(o.result, list) and value_text(o.result).endswith("…]")
    ]
    lines = []
    for op in reads[-READS_SHOWN:]:
        facts = [f"has {len(op.result)} elements"]
        if verdict.spec == "list_append":
            facts.append(f"ends with {' '.join(map(value_text, op.result[-ELEMENTS_SHOWN:]))}")
        for word, changes, inside in (("contains", ("remove",), True), ("lacks", ADDS, False)):
            changed = [o.argument for o in verdict.witness if o.f in changes]
            found = list(dict.fromkeys(value_text(x) for x in changed if (x in op.result) == inside))
            if found:
                facts.append(f"{word} {' '.join(found[:ELEMENTS_SHOWN])}")
        lines.append(f"The read of process {op.process} ({when(verdict, op)}) {'; '.join(facts)}.")
    return lines


def _ties(verdict: Verdict) -> list[str]:
    """A hint if the violation only follows from the order of events that have the same time."""
    history = verdict.history
    calls = {op.call for op in verdict.witness}
    if history._tied or not history.parts["timed"] or not any(op.ret in calls for op in verdict.witness):
        return []
    if "step" in verdict.options or verdict.core is not history._core:  # the user's code; one more text
        return []
    options: dict[str, Any] = verdict.options | {"explain": False, "shrink": False, "seconds": SECONDS}
    try:
        core = _core.history_open(history.array, history.elements, history.texts, False, True)
        valid = _core.history_check(core, verdict.spec, **options)["valid"]
    except ValueError:  # the times step back
        return []
    text = (
        "This depends on the order of events with the same time. If that order is arbitrary, use "
        'order="times" or dl.History.from_operations(history): the history is then linearizable.'
    )
    return [text] if valid and verdict.criterion == "linearizable" else []


def _options(verdict: Verdict) -> list[str]:
    """Options with which the history would be consistent."""
    lines = []
    op = verdict.stuck
    assert op is not None
    pair = op.result if op.f in READS else op.argument if op.f in WRITES else None
    if isinstance(pair, list) and len(pair) == 2 and op.key is None:
        lines.append("If values are pairs [key value], use independent=True.")
    if verdict.spec not in REGISTERS or verdict.criterion != "linearizable":
        return lines
    for name, text in OPTIONS.items():
        if verdict.options[name] or (name == "nil_unknown" and not _reads_nil(verdict.history)):
            continue
        options: dict[str, Any] = verdict.options | {
            name: True,
            "explain": False,
            "shrink": False,
            "seconds": SECONDS,
        }
        try:
            if _witness_fails(verdict, options):
                continue
            found = _core.history_check(verdict.core, verdict.spec, **options)
        except ValueError:  # a sequence cannot begin anywhere
            continue
        if found["valid"]:
            lines.append(text)
    return lines


def _reads_nil(history: History) -> bool:
    """Whether an operation that may be a read found nil."""
    rows = history.array
    found = rows["f"][(rows["outcome"] == OUTCOMES.index("ok")) & (rows["result"]["kind"] == NIL)]
    return not {history.texts[f] for f in set(found.tolist())} <= {*WRITES, "cas"}


def _repeated_values(verdict: Verdict) -> list[str]:
    """Why the witness of a queue or stack is long: a take may have got any of the equal values."""
    put = [(op.key, value_text(op.argument)) for op in verdict.witness if op.argument is not None]
    if verdict.spec not in ("queue", "stack") or len(set(put)) == len(put):
        return []
    cause = "equal values cannot be told apart, so it has every operation on them"
    return [f"The witness is long because {cause}. Put in no value twice to get a short one."]


def _witness_fails(verdict: Verdict, options: dict[str, Any]) -> bool:
    """Whether the witness alone has no valid order with these options: then the whole history has none.

    The witness ends with the reply to the operation that does not fit; what was answered later is unknown.
    """
    history, details = verdict.history, verdict.details
    part = details["shrunk"] if len(details["shrunk"]) else details["window"]
    if details["excerpt"]:  # alone it may fail for lack of what is left out
        return False
    if 2 * len(part) > len(history):  # takes about as long as the whole
        return False
    if verdict.core is not history._core:  # it has one more text, the initial value
        return False
    rows = history.array[part]
    rows["outcome"][rows["returned"] > history.array["returned"][details["stuck"]]] = OUTCOMES.index("info")
    core = _core.history_open(rows, history.elements, history.texts, True, history.parts["timed"])
    return _core.history_check(core, verdict.spec, **options)["valid"] is False


def when(verdict: Verdict | SessionVerdict, op: Operation) -> str:
    """When an operation was called and answered."""
    if not verdict.history.parts["timed"]:
        ret = f"answered by event {op.ret + 1}" if op.ret is not None else "no answer"
        return f"called by event {op.call + 1}, {ret}"
    ret = f"answered at {time_text(op.ret)}" if op.ret is not None else "no answer"
    return f"called at {time_text(op.call)}, {ret}"
