"""Broadcast: bring every message to every node.

Workload `"broadcast"`. Clients send three requests:

- `{"type": "topology", "topology": {"n0": ["n1"], ...}}` suggests neighbors after each start. Reply
  `topology_ok`. The keyword `topology` chooses among grid, line, total, tree, tree3 and tree4.
- `{"type": "broadcast", "message": M}`. Reply `broadcast_ok`.
- `{"type": "read"}`. Reply `read_ok` with `messages`, a list that contains each message of this node once.

In the end every node must have every acknowledged message. Make that work on a perfect network, then with
message loss and partitions, then with crashes. Finally compare `server_msgs_per_op` and `stable_latency_p50`
for different topologies and intervals.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab import Node

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case


class Broadcast(Node):
    """Every `interval`, sends each neighbor the messages that it has not acknowledged."""

    def on_start(self) -> None:
        self.messages: set[int] = set()
        self.neighbors = list(self.peers)
        self.known: dict[str, set[int]] = {
            peer: set() for peer in self.peers
        }  # what each peer has on its disk
        self.set_timer("gossip", self.params.interval)

    def on_topology(self, message: Message) -> None:
        self.neighbors = list(message["topology"][self.id])
        self.reply(message, "topology_ok")

    def learn(self, messages: list[int]) -> None:
        if not self.messages.issuperset(messages):
            self.messages.update(messages)
            self.persist("messages")

    def on_broadcast(self, message: Message) -> None:
        self.learn([message["message"]])
        self.reply(message, "broadcast_ok")

    def on_read(self, message: Message) -> None:
        self.reply(message, "read_ok", messages=sorted(self.messages))

    def on_timer(self, name: str) -> None:
        for neighbor in self.neighbors:
            if missing := self.messages - self.known[neighbor]:
                self.send(neighbor, "gossip", messages=sorted(missing))
        self.set_timer("gossip", self.params.interval)

    def on_gossip(self, message: Message) -> None:
        self.learn(message["messages"])
        self.known[message.src].update(message["messages"])
        self.send(message.src, "gossip_ok", messages=message["messages"])

    def on_gossip_ok(self, message: Message) -> None:
        self.known[message.src].update(message["messages"])


class SendsOnce(Broadcast):
    """Wrong with message loss: assumes that what it has sent has arrived."""

    def on_timer(self, name: str) -> None:
        super().on_timer(name)
        for neighbor in self.neighbors:
            self.known[neighbor].update(self.messages)


class DoesNotForward(Broadcast):
    """Wrong unless all nodes are neighbors: passes on only the messages of its own clients."""

    def on_gossip(self, message: Message) -> None:
        super().on_gossip(message)
        for known in self.known.values():
            known.update(message["messages"])


class AcknowledgesFromMemory(Broadcast):
    """Wrong after a crash: its neighbors never repeat what it has acknowledged and forgotten."""

    def learn(self, messages: list[int]) -> None:
        self.messages.update(messages)


_CALM = {"workload": "broadcast", "nodes": 5, "interval": 0.1, "duration": 2, "op_timeout": 0.05}
_FAULTS = {**_CALM, "loss": 0.1, "duplicate": 0.05, "crash_rate": 0.5, "partition_rate": 1}

CASES: list[Case] = [
    (Broadcast, _FAULTS, None),
    (Broadcast, {**_FAULTS, "topology": "line"}, None),
    (SendsOnce, {**_CALM, "topology": "line", "loss": 0.1}, "nothing_lost"),
    (DoesNotForward, _CALM, "nothing_lost"),
    (AcknowledgesFromMemory, {**_CALM, "crash_rate": 0.5}, "nothing_lost"),
]
SCOPE: dict[str, int] = {"operations": 1, "timeouts": 1, "crashes": 1}
