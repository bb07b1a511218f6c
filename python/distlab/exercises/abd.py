"""Linearizable reads and writes from majorities, without a leader and without consensus.

Task: serve ``read`` and ``write`` of the workload ``lin-kv`` (with ``cas_fraction=0``) from three or five
nodes. Every history must be linearizable while messages are lost, the network is partitioned and nodes crash.
A node that reaches a majority must answer without a pause, whichever other nodes fail.

Hints: keep a *tag* with each value, and never replace a value by one with a lower tag. The node that gets a
request runs two phases, and waits for a majority in each. The *query phase* finds the highest tag. The
*propagation phase* stores a value: a write stores its own under a higher tag, and a read stores the one that
it has found. Any two majorities have a node in common, so a query sees every completed propagation.

This is the algorithm of Attiya, Bar-Noy and Dolev, "Sharing Memory Robustly in Message-Passing Systems"
(1995), which is called ABD after them, in the form for many writers that is due to Lynch and Shvartsman
(1997). It follows textbook accounts, so comments name the phases and not the papers' sections. The solution
leaves out bounded tags, changes of membership and resending: a request that loses too many messages gets no
reply. It refuses ``cas``, which needs consensus.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab import Node
from distlab.exercises._registers import request_of

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case

UNWRITTEN: tuple[list[Any], Any] = ([0], None)  # the tag and the value of a key before its first write


class ABD(Node):
    """A replica, and the coordinator of its clients' requests. A tag is [number, client, msg_id]."""

    def on_start(self) -> None:
        self.registers: dict[Any, tuple[list[Any], Any]] = {}  # by key: the tag and the value
        self.last_request: dict[str, int] = {}  # by client: the msg_id of its last request
        self.operations: dict[str, dict[str, Any]] = {}  # by client: its request in progress

    def is_majority(self, count: int) -> bool:
        return 2 * count > len(self.node_ids)

    # The replica

    def on_query(self, message: Message) -> None:
        tag, value = self.registers.get(message["key"], UNWRITTEN)
        self.send(message.src, "queried", client=message["client"], tag=tag, value=value)

    def on_propagate(self, message: Message) -> None:
        self.adopt(message["key"], message["tag"], message["value"])
        self.send(message.src, "propagated", client=message["client"], tag=message["tag"])

    def adopt(self, key: Any, tag: list[Any], value: Any) -> None:
        # A replica keeps the value with the highest tag, and acknowledges a lower one all the same.
        if tag > self.registers.get(key, UNWRITTEN)[0]:
            self.registers[key] = (tag, value)
            self.persist("registers")
            self.agree("the value of key and tag", [key, tag], value)

    # The query phase

    def on_read(self, message: Message) -> None:
        client, number = message.address
        if number > self.last_request.get(client, -1):  # a copy of a write must not get a second tag
            self.last_request[client] = number
            self.operations[client] = {"request": request_of(message), "phase": "query", "replies": {}}
            self.query(self.operations[client])

    on_write = on_read

    def on_cas(self, message: Message) -> None:
        self.reply(message, "error", code=10, text="ABD has no cas; set cas_fraction=0")

    def query(self, operation: dict[str, Any]) -> None:
        request = operation["request"]
        for peer in self.peers:
            self.send(peer, "query", client=request["client"], key=request["key"])
        self.count_reply(operation, self.id, self.registers.get(request["key"], UNWRITTEN))

    def find_operation(self, message: Message, phase: str) -> dict[str, Any] | None:
        """Return the operation that waits for this reply, or None if the reply is late."""
        operation = self.operations.get(message["client"][0])
        if operation and operation["phase"] == phase and operation["request"]["client"] == message["client"]:
            return operation
        return None

    def on_queried(self, message: Message) -> None:
        if operation := self.find_operation(message, "query"):
            self.count_reply(operation, message.src, (message["tag"], message["value"]))

    def count_reply(self, operation: dict[str, Any], replica: str, register: tuple[list[Any], Any]) -> None:
        operation["replies"][replica] = register
        if self.is_majority(len(operation["replies"])):
            tag, value = max(operation["replies"].values(), key=lambda reply: reply[0])
            if operation["request"]["type"] == "read":
                self.write_back(operation, tag, value)
            else:
                self.write(operation, tag)

    # The propagation phase

    def write(self, operation: dict[str, Any], highest_tag: list[Any]) -> None:
        # A write takes a higher tag than any that it has seen. The writer's id separates concurrent writes.
        request = operation["request"]
        tag = [highest_tag[0] + 1, *request["client"]]
        self.persist("last_request")
        self.propagate(operation, tag, request["value"])

    def write_back(self, operation: dict[str, Any], tag: list[Any], value: Any) -> None:
        # A read returns a value only once a majority has it, so that no later read returns an older one.
        self.propagate(operation, tag, value)

    def propagate(self, operation: dict[str, Any], tag: list[Any], value: Any) -> None:
        request = operation["request"]
        operation.update(phase="propagation", tag=tag, value=value, acks=set())
        self.adopt(request["key"], tag, value)
        for peer in self.peers:
            self.send(peer, "propagate", client=request["client"], key=request["key"], tag=tag, value=value)
        self.count_ack(operation, self.id)

    def on_propagated(self, message: Message) -> None:
        operation = self.find_operation(message, "propagation")
        if operation and message["tag"] == operation["tag"]:
            self.count_ack(operation, message.src)

    def count_ack(self, operation: dict[str, Any], replica: str) -> None:
        operation["acks"].add(replica)
        if self.is_majority(len(operation["acks"])):
            self.finish(operation["request"], operation["tag"], operation["value"])

    def finish(self, request: dict[str, Any], tag: list[Any], value: Any) -> None:
        del self.operations[request["client"][0]]
        if request["type"] == "write":
            self.reply(request["client"], "write_ok")
        elif tag == UNWRITTEN[0]:
            self.reply(request["client"], "error", code=20, text="the key does not exist")
        else:
            self.reply(request["client"], "read_ok", value=value)


class SkipsTheWriteBack(ABD):
    """Wrong: a read returns a value that only a minority has, and a later read returns the older one."""

    def write_back(self, operation: dict[str, Any], tag: list[Any], value: Any) -> None:
        self.finish(operation["request"], tag, value)


class WritesWithoutQuery(ABD):
    """Wrong: a writer counts only its own requests, as a single writer may, so an older write can win."""

    def query(self, operation: dict[str, Any]) -> None:
        request = operation["request"]
        if request["type"] == "write":
            _, number = request["client"]
            self.write(operation, highest_tag=[number])
        else:
            super().query(operation)


_CALM = {"workload": "lin-kv", "cas_fraction": 0, "key_count": 1, "duration": 1, "heal_time": 0.2}
_FAULTS = {**_CALM, "op_timeout": 0.05, "loss": 0.1, "duplicate": 0.05, "crash_rate": 1, "partition_rate": 2}
_BUSY = {**_CALM, "clients": 6, "client_pace": 2000, "read_fraction": 0.8}

CASES: list[Case] = [
    (ABD, _FAULTS, None),
    (SkipsTheWriteBack, {**_BUSY, "delay": "lognormal(median=1ms, p99=100ms)"}, "linearizable"),
    (WritesWithoutQuery, _CALM, "linearizable"),
]
SCOPE: dict[str, int | str] = {"strategy": "swarm"}
