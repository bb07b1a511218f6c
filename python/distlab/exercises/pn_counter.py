"""Counter that goes up and down.

Workload `"pn-counter"`. The requests are those of the exercise `g_counter`, but `delta` may be negative:

- `{"type": "add", "delta": D}`. Reply `add_ok`.
- `{"type": "read"}`. Reply `read_ok` with the integer `value`.

In the end every node must return the sum of all acknowledged deltas, despite crashes, partitions and lost,
repeated and reordered messages. Run your grow-only counter on this workload first, and find out why it fails.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab import Node

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case


class PNCounter(Node):
    """Two grow-only counters, one for what was added and one for what was subtracted."""

    def on_start(self) -> None:
        self.up = dict.fromkeys(self.node_ids, 0)
        self.down = dict.fromkeys(self.node_ids, 0)
        self.latest: dict[str, int] = {}  # the msg_id of each client's latest add
        self.set_timer("gossip", self.params.interval)

    def on_add(self, message: Message) -> None:
        if message["msg_id"] <= self.latest.get(message.src, -1):
            return  # a copy, or a request that its client has given up
        self.latest[message.src] = message["msg_id"]
        counts = self.up if message["delta"] >= 0 else self.down
        counts[self.id] += abs(message["delta"])
        self.persist("up", "down", "latest")
        self.reply(message, "add_ok")

    def on_read(self, message: Message) -> None:
        self.reply(message, "read_ok", value=sum(self.up.values()) - sum(self.down.values()))

    def on_timer(self, name: str) -> None:
        for peer in self.peers:
            self.send(peer, "merge", up=self.up, down=self.down)
        self.set_timer("gossip", self.params.interval)

    def on_merge(self, message: Message) -> None:
        for node in self.node_ids:
            self.up[node] = max(self.up[node], message["up"][node])
            self.down[node] = max(self.down[node], message["down"][node])


class KeepsOneCount(PNCounter):
    """Wrong: a count that can fall is not newer for being larger, so a merge undoes subtractions."""

    def on_add(self, message: Message) -> None:
        self.up[self.id] += message["delta"]
        self.persist("up")
        self.reply(message, "add_ok")


class SendsDeltas(Node):
    """Wrong when the network loses or repeats a message: each delta must arrive exactly once."""

    def on_start(self) -> None:
        self.value = 0

    def on_add(self, message: Message) -> None:
        self.on_apply(message)
        for peer in self.peers:
            self.send(peer, "apply", delta=message["delta"])
        self.reply(message, "add_ok")

    def on_apply(self, message: Message) -> None:
        self.value += message["delta"]
        self.persist("value")

    def on_read(self, message: Message) -> None:
        self.reply(message, "read_ok", value=self.value)


_CALM = {"workload": "pn-counter", "duration": 2, "op_timeout": 0.05}
_FAULTS = {**_CALM, "loss": 0.1, "duplicate": 0.1, "reorder": 0.1, "crash_rate": 1, "partition_rate": 1}

CASES: list[Case] = [
    (PNCounter, {**_FAULTS, "interval": 0.1}, None),
    (KeepsOneCount, {**_CALM, "interval": 0.1}, "final_sum"),
    (SendsDeltas, {**_CALM, "partition_rate": 1}, "final_sum"),
]
SCOPE: dict[str, int] = {}
