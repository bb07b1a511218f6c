"""Grow-only set: replicas that accept additions at any time and agree in the end.

Workload `"g-set"`. Clients send two requests:

- `{"type": "add", "element": X}`. Reply `add_ok`.
- `{"type": "read"}`. Reply `read_ok` with `value`, a list that contains each element once.

A read may be out of date, but in the end every node must have every acknowledged element, despite lost,
repeated and reordered messages, partitions and crashes. Use no acknowledgments between the nodes: find a way
to merge two states whose result depends neither on the order nor on the number of merges.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab import Node

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case


class GSet(Node):
    """Sends its whole set to all peers every `interval`. Merging is the union."""

    def on_start(self) -> None:
        self.elements: set[int] = set()
        self.set_timer("gossip", self.params.interval)

    def on_add(self, message: Message) -> None:
        self.elements.add(message["element"])
        self.persist("elements")
        self.reply(message, "add_ok")

    def on_read(self, message: Message) -> None:
        self.reply(message, "read_ok", value=sorted(self.elements))

    def on_timer(self, name: str) -> None:
        for peer in self.peers:
            self.send(peer, "merge", elements=sorted(self.elements))
        self.set_timer("gossip", self.params.interval)

    def on_merge(self, message: Message) -> None:
        self.elements.update(message["elements"])  # no need to persist: the peers will send them again


class KeepsTheLargerSet(GSet):
    """Wrong with concurrent additions: the larger set need not contain the smaller one."""

    def on_merge(self, message: Message) -> None:
        if len(message["elements"]) > len(self.elements):
            self.elements = set(message["elements"])


class ReliesOnItsPeers(GSet):
    """Wrong after a crash: an element is acknowledged while it exists only in the memory of one node."""

    def on_add(self, message: Message) -> None:
        self.elements.add(message["element"])
        self.reply(message, "add_ok")


class AppendsToAList(Node):
    """Wrong when the network repeats a message: appending twice differs from appending once."""

    def on_start(self) -> None:
        self.elements: list[int] = []

    def on_add(self, message: Message) -> None:
        self.on_append(message)
        for peer in self.peers:
            self.send(peer, "append", element=message["element"])
        self.reply(message, "add_ok")

    def on_append(self, message: Message) -> None:
        self.elements.append(message["element"])

    def on_read(self, message: Message) -> None:
        self.reply(message, "read_ok", value=self.elements)


_CALM = {"workload": "g-set", "interval": 0.1, "duration": 2, "op_timeout": 0.05}

CASES: list[Case] = [
    (
        GSet,
        {**_CALM, "loss": 0.1, "duplicate": 0.1, "reorder": 0.1, "crash_rate": 1, "partition_rate": 1},
        None,
    ),
    (KeepsTheLargerSet, _CALM, "nothing_lost"),
    (ReliesOnItsPeers, {**_CALM, "crash_rate": 1}, "nothing_lost"),
    (AppendsToAList, {"workload": "g-set", "duration": 2, "duplicate": 0.1}, "no_duplicates"),
]
SCOPE: dict[str, int] = {"timeouts": 1, "crashes": 1, "duplicates": 1}
