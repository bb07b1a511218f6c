"""Explain a verdict: which operation fits no valid order, why, and which options would change that."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._histories.operation import (
    ADDS,
    NIL,
    OUTCOMES,
    READS,
    TAKES,
    WRITES,
    Operation,
    describe,
    time_text,
    value_text,
)
from distlab._histories.reading import lines_text

if TYPE_CHECKING:
    from distlab._histories.history import History
    from distlab._histories.sessions import SessionVerdict
    from distlab._histories.verdict import Verdict


STATES_SHOWN, OPERATIONS_SHOWN, READS_SHOWN, ELEMENTS_SHOWN = 8, 40, 3, 6
LOCK_STATES = {"true": "locked", "false": "free"}
RECHECK_SECONDS = 1.0  # time limit for each recheck with a different option
COLLECTIONS = ("set", "queue", "stack", "list_append")
REGISTERS = ("register", "cas_register", "key_value")
LIMITS = {"budget of states": "states", "memory budget": "memory", "seconds": "seconds"}
OPTION_HINTS = {
    "any_initial": "If a register can hold a value before the first operation, use any_initial=True, or "
    "initial=... with the value.",
    "nil_unknown": "If a read of nil means that the value is unknown, use nil_unknown=True.",
}


def why(verdict: Verdict) -> list[str]:
    """Return lines that explain why a history is not consistent."""
    op = verdict.stuck
    if op is None:  # without real time, no single operation is the first that fails
        return _list_witness(verdict) if verdict.witness else []
    lines = [f"{describe(op)} fits into no valid order: {when(verdict, op)}."]
    if verdict.details["doubtful"]:
        lines.append(
            "An earlier operation may be the cause: whether the history is consistent before is unknown."
        )
    lines += _explain_unwritten_value(verdict) + _summarise_long_reads(verdict)
    witness, excerpt = verdict.witness, verdict.details["excerpt"]
    # The possible states depend on operations that an excerpt omits, so they are not shown with one.
    if verdict.states and not excerpt and (len(witness) > 1 or len(verdict.window) == 1):
        scope = " (within the witness)" if len(witness) < len(verdict.window) else ""
        names = LOCK_STATES if verdict.spec == "mutex" else {}
        states = [names.get(text, text) for text in dict.fromkeys(verdict.states)]
        ellipsis = "; ..." if len(states) > STATES_SHOWN else ""
        lines.append(
            f"Possible states when it took effect{scope}: {'; '.join(states[:STATES_SHOWN])}{ellipsis}."
        )
    if "start" in verdict.details:
        lines.append(f"The operations before the witness leave only one state: {verdict.details['start']}.")
    return lines + _list_witness(verdict) + _option_hints(verdict) + _tie_hint(verdict)


def _list_witness(verdict: Verdict) -> list[str]:
    witness = verdict.witness
    subject = (
        "This operation alone has" if len(witness) == 1 else f"These {len(witness)} operations alone have"
    )
    lines = [f"{subject} no valid order:"]
    lines += [f"  {describe(other)}  [{when(verdict, other)}]" for other in witness[:OPERATIONS_SHOWN]]
    if len(witness) > OPERATIONS_SHOWN:
        lines += [f"  and {len(witness) - OPERATIONS_SHOWN} more", *_repeated_values(verdict)]
    if verdict.details["excerpt"]:
        lines.append("Operations that only lead up to these are left out: no order of them helps.")
    return lines


def remarks(explanation: str) -> list[str]:
    """The lines of an explanation without its list of operations, for pages that draw them."""
    lines = [line for line in explanation.split("\n") if not line.startswith("  ")]
    return [line.removesuffix(":") + "." if line.endswith(":") else line for line in lines]


def limit(verdict: Verdict, cost: str) -> str:
    """Return a message that names the limit that was reached and how to proceed."""
    name = LIMITS.get(verdict.reason)
    advice = f"Increase {name}=" if name else "Increase it"
    return (
        f"The limit of {verdict.reason} was reached after {cost}. {advice}, or check a part of the history "
        "with history.select(key=...)."
    )


def assumed(verdict: Verdict) -> str:
    """Return a sentence that lists the assumptions on which the verdict depends, or "" if there are none."""
    history, assumptions = verdict.history, []
    if history.parts["independent"]:
        assumptions.append("values are pairs [key value]")
    if verdict.options["any_initial"]:
        assumptions.append("any initial value is allowed")
    if verdict.options["nil_unknown"]:
        assumptions.append("reads of nil are unknown")
    if history.parts["steps_back"]:
        assumptions.append("the order of the lines is used, although times step back")
    lenient = verdict.valid and verdict.criterion == "linearizable" and history._tied
    if lenient and history.parts["timed"] and np.isin(history.array["ret"], history.array["call"]).any():
        assumptions.append("a reply and another process's call with the same time are concurrent")
    return f" In this check, {', '.join(assumptions)}." if assumptions else ""


def _written_value(op: Operation) -> object:
    """Return the value that an operation writes. If it writes none, return `op`, which equals no value."""
    if op.f in WRITES or op.f in ADDS:
        return op.argument
    return op.argument[1] if op.f == "cas" and isinstance(op.argument, list) and len(op.argument) == 2 else op


def _loose_text(value: object) -> str:
    """Normalise a value so that look-alikes compare equal: 1, 1.0 and "1", or True and "true"."""
    text = str(value).strip().lower()
    return text.removesuffix(".0")


def _explain_unwritten_value(verdict: Verdict) -> list[str]:
    """Report a value that was read but never written, and any write of a look-alike value."""
    op = verdict.stuck
    assert op is not None
    is_collection = verdict.spec in COLLECTIONS
    if op.f not in (*READS, *TAKES) or op.outcome != "ok" or not (is_collection or verdict.spec in REGISTERS):
        return []
    if not is_collection and "append" in verdict.history.functions:
        return []
    read_values = op.result if is_collection and isinstance(op.result, list) else [op.result]
    # A full witness includes the writer of every value that it reads. An excerpt may not, so the whole window
    # is searched instead.
    writers = verdict.window if verdict.details["excerpt"] else verdict.witness
    written = {repr(_written_value(other)) for other in writers}
    unwritten = [value for value in read_values if value is not None and repr(value) not in written]
    if not unwritten:
        return []
    window_values = [_written_value(other) for other in verdict.window]
    line = f"No operation wrote {value_text(unwritten[0])} before that"
    alike = [
        other
        for other, value in zip(verdict.window, window_values, strict=True)
        if _loose_text(value) == _loose_text(unwritten[0])
    ]
    if alike:
        kinds = {str: "text", int: "an integer", bool: "a boolean", float: "a fraction", list: "a list"}
        line += (
            f"; {describe(alike[0])}{lines_text(verdict.history, alike[0].index, ' ({})')} "
            f"has {kinds.get(type(_written_value(alike[0])), 'another value')}, "
            f"not {kinds.get(type(unwritten[0]), 'the same value')}"
        )
    return [f"{line}."]


def _summarise_long_reads(verdict: Verdict) -> list[str]:
    """Summarise the witness's reads of a set or list that are too long to print in full."""
    if verdict.spec not in ("set", "list_append"):
        return []
    reads: list[Any] = [
        other
        for other in verdict.witness
        if isinstance(other.result, list) and value_text(other.result).endswith("…]")
    ]
    lines = []
    for op in reads[-READS_SHOWN:]:
        facts = [f"has {len(op.result)} elements"]
        if verdict.spec == "list_append":
            facts.append(f"ends with {' '.join(map(value_text, op.result[-ELEMENTS_SHOWN:]))}")
        for word, changes, inside in (("contains", ("remove",), True), ("lacks", ADDS, False)):
            changed = [other.argument for other in verdict.witness if other.f in changes]
            elements = list(
                dict.fromkeys(value_text(element) for element in changed if (element in op.result) == inside)
            )
            if elements:
                facts.append(f"{word} {' '.join(elements[:ELEMENTS_SHOWN])}")
        lines.append(f"The read of process {op.process} ({when(verdict, op)}) {'; '.join(facts)}.")
    return lines


def _tie_hint(verdict: Verdict) -> list[str]:
    """Return a hint if the violation disappears when events with equal times count as concurrent."""
    history = verdict.history
    calls = {op.call for op in verdict.witness}
    if history._tied or not history.parts["timed"] or not any(op.ret in calls for op in verdict.witness):
        return []
    # Skip the recheck for a user's own step function, or if an initial value was added to the strings.
    if "step" in verdict.options or verdict.core is not history._core:
        return []
    options: dict[str, Any] = verdict.options | {
        "explain": False,
        "shrink": False,
        "seconds": RECHECK_SECONDS,
    }
    try:
        core = _core.history_open(history.array, history.elements, history.texts, False, True)
        valid = _core.history_check(core, verdict.spec, **options)["valid"]
    except ValueError:  # the history's timestamps go backwards
        return []
    text = (
        "This depends on the order of events with the same time. If that order is arbitrary, use "
        'order="times" or dl.History.from_operations(history): the history is then linearizable.'
    )
    return [text] if valid and verdict.criterion == "linearizable" else []


def _option_hints(verdict: Verdict) -> list[str]:
    """Return hints on options with which the history could be consistent; reruns the check to find them."""
    lines = []
    op = verdict.stuck
    assert op is not None
    pair = op.result if op.f in READS else op.argument if op.f in WRITES else None
    if isinstance(pair, list) and len(pair) == 2 and op.key is None:
        lines.append("If values are pairs [key value], use independent=True.")
    if verdict.spec not in REGISTERS or verdict.criterion != "linearizable":
        return lines
    for name, text in OPTION_HINTS.items():
        if verdict.options[name] or (name == "nil_unknown" and not _reads_nil(verdict.history)):
            continue
        options: dict[str, Any] = verdict.options | {
            name: True,
            "explain": False,
            "shrink": False,
            "seconds": RECHECK_SECONDS,
        }
        try:
            if _witness_fails(verdict, options):
                continue
            recheck = _core.history_check(verdict.core, verdict.spec, **options)
        except ValueError:  # the option does not apply to sequences, whose initial value must be known
            continue
        if recheck["valid"]:
            lines.append(text)
    return lines


def _reads_nil(history: History) -> bool:
    """Return whether any successful operation other than a write or cas returned nil."""
    rows = history.array
    functions = rows["f"][(rows["outcome"] == OUTCOMES.index("ok")) & (rows["result"]["kind"] == NIL)]
    return not {history.texts[f] for f in set(functions.tolist())} <= {*WRITES, "cas"}


def _repeated_values(verdict: Verdict) -> list[str]:
    """Explain that a queue's or stack's witness is long because equal values were added, if that is so."""
    added = [(op.key, value_text(op.argument)) for op in verdict.witness if op.argument is not None]
    if verdict.spec not in ("queue", "stack") or len(set(added)) == len(added):
        return []
    cause = "equal values cannot be told apart, so it has every operation on them"
    return [f"The witness is long because {cause}. Put in no value twice to get a short one."]


def _witness_fails(verdict: Verdict, options: dict[str, Any]) -> bool:
    """Return whether the witness alone still has no valid order with these options.

    If so, neither has the whole history, and a full recheck can be skipped.

    The witness ends at the reply to the operation that fits no order. Operations that were answered later are
    treated as having an unknown outcome.
    """
    history, details = verdict.history, verdict.details
    part = details["shrunk"] if len(details["shrunk"]) else details["window"]
    if details["excerpt"]:  # an excerpt may fail only because of the operations that it omits
        return False
    if 2 * len(part) > len(history):  # checking the witness would take about as long as the whole history
        return False
    if verdict.core is not history._core:  # its string table has an extra entry, the initial value
        return False
    rows = history.array[part]
    rows["outcome"][rows["returned"] > history.array["returned"][details["stuck"]]] = OUTCOMES.index("info")
    core = _core.history_open(rows, history.elements, history.texts, True, history.parts["timed"])
    return _core.history_check(core, verdict.spec, **options)["valid"] is False


def when(verdict: Verdict | SessionVerdict, op: Operation) -> str:
    """When an operation was called and answered, and in which lines if it was read from text."""
    history = verdict.history
    if not history.parts["timed"]:
        if history.reading.lines is not None:
            return lines_text(history, op.index, "{}" if op.ret is not None else "{}, no answer")
        ret = f"answered by event {op.ret + 1}" if op.ret is not None else "no answer"
        return f"called by event {op.call + 1}, {ret}"
    ret = f"answered at {time_text(op.ret)}" if op.ret is not None else "no answer"
    return f"{lines_text(history, op.index, '{}, ')}called at {time_text(op.call)}, {ret}"
