"""Grow-only counter: add on any node, and reach the same sum everywhere.

Workload `"g-counter"`. Clients send two requests:

- `{"type": "add", "delta": D}` with D of at least 0. Reply `add_ok`.
- `{"type": "read"}`. Reply `read_ok` with the integer `value`.

A read may be out of date. In the end every node must return the sum of all acknowledged deltas; an add that
got no reply may count or not. Nodes must answer during a partition, and survive crashes and lost, repeated
and reordered messages. The network can repeat a client's request too; each client's `msg_id` only increases.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab import Node

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case


class GCounter(Node):
    """Keeps a count for each node. Only that node increases it, so the larger of two copies is newer."""

    def on_start(self) -> None:
        self.counts = dict.fromkeys(self.node_ids, 0)
        self.latest: dict[str, int] = {}  # the msg_id of each client's latest add
        self.set_timer("gossip", self.params.interval)

    def on_add(self, message: Message) -> None:
        if message["msg_id"] <= self.latest.get(message.src, -1):
            return  # a copy, or a request that its client has given up
        self.latest[message.src] = message["msg_id"]
        self.counts[self.id] += message["delta"]
        self.persist("counts", "latest")
        self.reply(message, "add_ok")

    def on_read(self, message: Message) -> None:
        self.reply(message, "read_ok", value=sum(self.counts.values()))

    def on_timer(self, name: str) -> None:
        for peer in self.peers:
            self.send(peer, "merge", counts=self.counts)
        self.set_timer("gossip", self.params.interval)

    def on_merge(self, message: Message) -> None:
        for node, count in message["counts"].items():
            self.counts[node] = max(self.counts[node], count)


class KeepsTheLargerTotal(GCounter):
    """Wrong with concurrent adds: the maximum of two totals drops what was added to the smaller one."""

    def on_merge(self, message: Message) -> None:
        if sum(message["counts"].values()) > sum(self.counts.values()):
            self.counts = dict(message["counts"])


class AddsWhatItHears(GCounter):
    """Wrong: adds a peer's count each time it arrives."""

    def on_merge(self, message: Message) -> None:
        self.counts[message.src] += message["counts"][message.src]


class CountsEveryCopy(GCounter):
    """Wrong when the network repeats a request: merging twice does no harm, but adding twice does."""

    def on_add(self, message: Message) -> None:
        self.counts[self.id] += message["delta"]
        self.persist("counts")
        self.reply(message, "add_ok")


class RestartsFromZero(GCounter):
    """Wrong after a crash: its old count comes back from a peer and replaces the adds since the restart."""

    def on_add(self, message: Message) -> None:
        self.counts[self.id] += message["delta"]
        self.reply(message, "add_ok")


_CALM = {"workload": "g-counter", "interval": 0.1, "duration": 2, "op_timeout": 0.05}

CASES: list[Case] = [
    (
        GCounter,
        {**_CALM, "loss": 0.1, "duplicate": 0.1, "reorder": 0.1, "crash_rate": 1, "partition_rate": 1},
        None,
    ),
    (KeepsTheLargerTotal, _CALM, "final_sum"),
    (AddsWhatItHears, _CALM, "possible_reads"),
    (CountsEveryCopy, {**_CALM, "duplicate": 0.5}, "possible_reads"),
    (RestartsFromZero, {**_CALM, "crash_rate": 1}, "final_sum"),
]
SCOPE: dict[str, int] = {"timeouts": 1, "crashes": 1, "duplicates": 1}
