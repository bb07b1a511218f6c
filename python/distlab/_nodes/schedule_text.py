"""Describe a cluster's schedule for a reader: its steps in words, and its trace."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab import _core
from distlab._base.script import describe_event
from distlab._nodes.agreement import SEPARATOR, Disagreement
from distlab._nodes.changes import Watcher
from distlab._nodes.message import described, unpack
from distlab._nodes.search_stage import ExploredStage, Outcome, decoded
from distlab._traces import data

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject

DRAWS_SHOWN = 4
VALUE_SHOWN = 160  # characters of a value in the sentence on a disagreement
INPUTS = ("start", "restart", "deliver", "fire")
Event = tuple[float, str, int, int, int, str]  # time, kind, from, to, tag of the outcome, body or name
# Maps the kinds of events to their names in the printer of scripts.
EVENTS = {kind: kind for kind in (*INPUTS, "drop", "crash", "isolate", "give_up")}
EVENTS |= {"one_way": "deaf", "heal": "connect"}


class Story:
    """The description of a schedule, built from its events.

    `steps` has (node, description) for each action. `ending` describes the events after the faults end.
    `last` has the latest outcome at each node. `table` returns the rows and the schema for a NodeTrace.
    """

    def __init__(
        self, stage: ExploredStage, events: Sequence[Event], schema: JsonObject, settle: int
    ) -> None:
        self.stage = stage
        self.names = stage.names
        self.steps: list[tuple[int, str]] = []
        self.times: list[float] = []  # the time of each step
        self.settles_at: float | None = None
        self.ending: list[str] = []
        self.last: dict[int, Outcome] = {}
        self.snapshots: list[tuple[float, int, dict[str, Any]]] = []  # time, node, its attributes
        self._base, self._settle = schema, settle
        self._labels: dict[str, dict[str, int]] = {name: {} for name in set(data.LABELS.values())}
        self._labels["faults"] = {name: k for k, name in enumerate(schema["faults"])}
        self._bodies = {"": 0}
        self._rows: list[tuple[float, ...]] = []
        self._in_flight: dict[tuple[int, int, str], list[int]] = {}
        self._watcher = Watcher()
        self._before_step: dict[int, Outcome] = {}  # `last`, as it was when the latest step began
        # Maps (node, statement) to the number of the step in which the node first made the statement.
        self._step_of_statement: dict[tuple[str, str], int] = {}
        self._lanes: dict[int, str] = {}
        self._time = 0.0
        self._sent = 0
        self._copy = False
        self._follows_send = False  # a message that is lost as it is sent did not fit in flight
        self._cut = ""
        self._settling = False
        active_nodes = {node for event in events for node in event[2:4]}
        for node in range(len(stage.servers), max(active_nodes, default=0) + 1):
            if node in active_nodes or self.names[node][0] == "c":
                self._add_trace_row("start", node, "client" if self.names[node][0] == "c" else "service")
        for event in events:
            self._time = event[0]
            self._narrate_event(*event[1:])
            self._trace(*event[1:])
            self._follows_send = event[1] == "send"

    # Words

    def _narrate_event(self, kind: str, src: int, node: int, tag: int, text: str) -> None:
        outcome = self.stage.tagged[tag] if tag else None
        words = self._describe_event(kind, src, node, text)
        if outcome is not None:
            words += self._describe_effects(node, outcome) if kind in INPUTS else ""
            self.last[node] = outcome
            for statement in outcome.local.said:
                self._step_of_statement.setdefault(
                    (self.names[node], statement), len(self.steps) + self._settling
                )
        to_client = kind == "deliver" and self.names[node][0] == "c"
        if kind == "choice":
            self._before_step = dict(self.last)
            self.steps.append((node, ""))
            self.times.append(self._time)
        elif kind == "settle":
            self._settling, self.settles_at = True, self._time
            self.ending.append(words)
        elif self._settling:
            if kind == "drop":
                self.ending.insert(len(self.ending) - 1, words)
            elif to_client or (outcome is not None and outcome.error is not None):
                self.ending.append(words)
        elif self.steps and words:
            actor, before = self.steps[-1]
            if kind == "crash" and before:
                words = self._describe_interruption(node)
            self.steps[-1] = (actor, f"{before}; {words}" if before else words)

    def _describe_event(self, kind: str, src: int, node: int, text: str) -> str:
        name = self.names[node]
        other = self.names[src]
        if kind == "settle":
            timers = f"all timers fire up to {self._settle} times"
            return f"the faults end, {timers}, and every new message arrives"
        if kind in ("deliver", "drop"):
            text = described(json.loads(text))
        if kind == "deliver" and name[0] == "c":
            return describe_event("answer", name, other, text)
        event = "copy" if kind == "deliver" and self._copy else EVENTS.get(kind, "")
        return describe_event(event, name, other, text)

    def _describe_interruption(self, node: int) -> str:
        """Describe a crash within the latest step."""
        before = self._before_step.get(node)
        has_written = before is not None and before.local.disk != self.last[node].local.disk
        return describe_event("crash_in_writes" if has_written else "crash_in_write", self.names[node])

    def _describe_effects(self, node: int, outcome: Outcome) -> str:
        """Describe the node's random draws and changed attributes, and remember its new state."""
        if outcome.local.down:
            return ""
        changes = self._watcher.describe_changes(node, decoded(outcome.local.state)).statements
        self.snapshots.append((self._time, node, self._watcher.snapshots[node]))
        drawn = f" and draws {', '.join(outcome.draws[:DRAWS_SHOWN])}" if outcome.draws else ""
        return drawn + (f": {', '.join(changes)}" if changes else "")

    def explain(self, disagreement: Disagreement) -> str:
        """Return a sentence that says which nodes made the conflicting statements, and in which steps."""
        earlier, later = sorted(disagreement, key=self._step_of_statement.__getitem__)
        subject, _, earlier_value = earlier[1].partition(SEPARATOR)
        values = [earlier_value, later[1].partition(SEPARATOR)[2]]
        # If the values are long, start the excerpts near their first difference.
        common = len(os.path.commonprefix(values))
        start = common - VALUE_SHOWN // 2 if common > VALUE_SHOWN - 20 else 0
        earlier_text, later_text = (_excerpt(value, start) for value in values)
        return (
            f"{self._when(later).capitalize()}, {later[0]} says that {subject} is {later_text}, "
            f"but {self._when(earlier)}, {earlier[0]} said that it is {earlier_text}."
        )

    def _when(self, statement: tuple[str, str]) -> str:
        step = self._step_of_statement[statement]
        if step == 0:
            return "at the start"
        return f"in step {step}" if step <= len(self.steps) else "after the last step"

    # The trace

    def _add_trace_row(self, kind: str, node: int, label: str = "", peer: int = -1, *numbers: int) -> None:
        labels = self._labels.get(data.LABELS.get(kind, ""))
        index = 0 if labels is None else labels.setdefault(label, len(labels))
        code = self._base["types"].index(kind)
        self._rows.append((self._time, code, index, node, peer, *(numbers or (0, 0, 0))))

    def _intern_body(self, text: str) -> int:
        return self._bodies.setdefault(text, len(self._bodies))

    def _trace(self, kind: str, src: int, node: int, tag: int, text: str) -> None:
        if kind in ("send", "deliver", "drop", "duplicate"):
            self._message(kind, src, node, text)
        elif kind in ("isolate", "one_way", "heal"):
            self._cut = self._cut if kind == "heal" else kind
            self._add_trace_row("heal" if kind == "heal" else "fault", node, self._cut)
        elif kind in ("start", "restart", "crash", "fire"):
            self._add_trace_row(kind, node, text or "server")
            if kind == "crash":
                self._lanes.pop(node, None)
        elif kind == "give_up":
            self._add_trace_row("note", node, "it gives up", -1, 0, 0, self._intern_body("it gives up"))
        for mark, words in self.stage.tagged[tag].marks:
            if mark != "state" or self._lanes.get(node) != words:
                self._add_trace_row(
                    mark, node, words, -1, 0, 0, self._intern_body(words) if mark == "note" else 0
                )
            if mark == "state":
                self._lanes[node] = words

    def _message(self, kind: str, src: int, to: int, text: str) -> None:
        """Trace a message event. Among identical messages in flight, the oldest is delivered first."""
        label = json.loads(text)["type"]
        in_flight = self._in_flight.setdefault((src, to, text), [])
        if kind == "send":
            self._sent += 1
            in_flight.append(self._sent)
        number = in_flight[-1 if kind == "send" else 0]
        reason = 0
        if kind == "drop":
            reason = self._base["drops"].index("queue full" if self._follows_send else "loss")
        if kind == "deliver":
            src, to = to, src
        if kind in ("deliver", "drop") and not self._copy:
            in_flight.pop(0)
        self._copy = kind == "duplicate"
        self._add_trace_row(kind, src, label, to, number, reason, self._intern_body(text))

    def table(self, broken: str | None) -> tuple[np.ndarray, JsonObject]:
        """The rows and the schema of the trace, which ends with the invariant that is violated."""
        if broken is not None:
            self._add_trace_row("broken", -1, broken)
        lists = {
            name: list(labels) if name in data.PLAIN else [(label, None, None) for label in labels]
            for name, labels in self._labels.items()
        }
        schema = self._base | lists | {"bodies": list(self._bodies), "ids": list(self.names)}
        return np.array(self._rows, data.ROW), schema

    def nodes(self) -> dict[str, dict[str, Any] | None]:
        """The attributes of each node at the end; None for one that is down."""
        node_states = {self.names[k]: outcome.local for k, outcome in sorted(self.last.items())}
        return {
            name: None if local.down else _core.plain_decode(local.state, unpack)
            for name, local in node_states.items()
        }


def _excerpt(text: str, start: int) -> str:
    """At most VALUE_SHOWN characters from `start` on, with "..." for what is left out."""
    end = start + VALUE_SHOWN
    return ("..." if start > 0 else "") + text[start:end] + ("..." if end < len(text) else "")
