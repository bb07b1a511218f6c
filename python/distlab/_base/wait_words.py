"""Words for the timers and the ids of tasks in traces, schedules and scenes."""

from __future__ import annotations

import re

# The msg_ids of calls begin here: far above a user's own counter, but within what any language reads as an
# integer. Node k of n uses FIRST_CALL_ID + k + i * n, so a forwarded request is not taken for an own call.
FIRST_CALL_ID = 1_500_000_000
CALL_IDS = range(FIRST_CALL_ID, 2_000_000_000)
_TIMER = re.compile(r"(sleep in|timeout of pool|timeout of until in|timeout of) (\S+)(?: #\d+)?")
_TIMER_WORDS = {
    ("sleep in", "set"): "sleeps in {}",
    ("sleep in", "fire"): "ends its sleep in {}",
    ("sleep in", "cancel"): "cancels its sleep in {}",
    ("timeout of pool", "set"): "waits for the pool {}",
    ("timeout of pool", "fire"): "times out on the pool {}",
    ("timeout of pool", "cancel"): "stops waiting for the pool {}",
    ("timeout of until in", "set"): "waits for a condition in {}",
    ("timeout of until in", "fire"): "times out on a condition in {}",
    ("timeout of until in", "cancel"): "stops waiting for a condition in {}",
    ("timeout of", "set"): "waits for replies to {}",
    ("timeout of", "fire"): "times out on {}",
    ("timeout of", "cancel"): "stops waiting for replies to {}",
}


def describe_timer(name: str, event: str) -> str | None:
    """Say what a node does at an event of a task's timer, such as "times out on ping".

    Return None for any other timer or event.
    """
    match = _TIMER.fullmatch(name)
    words = _TIMER_WORDS.get((match[1], event)) if match else None
    return words.format(match[2]) if match and words else None


def describe_call_id(field: str, value: object) -> str | None:
    """Return "call 3" for the msg_id of a call, "answers call 3" for its reply, and otherwise None."""
    if field not in ("msg_id", "in_reply_to") or type(value) is not int or value not in CALL_IDS:
        return None
    call = f"call {value - FIRST_CALL_ID + 1}"
    return call if field == "msg_id" else f"answers {call}"
