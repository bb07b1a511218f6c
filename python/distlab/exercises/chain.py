"""A key-value store on a chain of servers, which is repaired when one of them fails.

Task: serve the workload ``lin-kv`` from a chain. Updates (``write`` and ``cas``) enter at the head and pass
through every server to the tail, which replies. The tail alone answers queries (``read``). Remove a server
that falls silent, and add it at the end when it returns. Every history must be linearizable while messages
are lost, the network is partitioned and nodes crash.

Hints: number the updates, and keep each in the list `sent` until the tail has acknowledged it, so that a new
successor can get those that it lacks. In place of a master, keep the chain and its *epoch* (the number of
changes) in the service ``lin-kv``, and change them only by ``cas``. A silent tail may still be running, so it
answers queries only while it has a *lease*, and the next tail waits until that has ended.

The source is section 3 of van Renesse and Schneider, "Chain Replication for Supporting High Throughput and
Availability" (2004); comments name its paragraphs. The paper assumes FIFO links and fail-stop servers, whose
failures are detected without error. Here, numbers, epochs and the lease take their place. The lease assumes
that clocks run at nearly the same rate, and that no server pauses between reading its clock and a query.
The solution forwards requests, not their results. It leaves out the copying of the store in the background,
so clients wait while the chain is extended.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab import Node
from distlab.exercises._registers import execute, request_of

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case

HEARTBEAT_INTERVAL = 0.05
SILENCE = 0.25  # s without a heartbeat until a server is removed
LEASE = 0.25  # s for which the tail may answer queries after it has asked the master for the chain
HANDOVER = 0.3  # s that a new tail waits: a lease, and a margin for the drift of clocks


class Chain(Node):
    """Chain replication. An entry of `sent` is (sequence number, request, reply)."""

    writes_go_to = "head"
    reads_go_to = "tail"

    def on_start(self) -> None:
        self.epoch = 0
        self.chain = list(self.node_ids)
        self.store: dict[str, Any] = {}
        self.has_replica = True  # false from the removal of this server until it gets a copy of the store
        self.sn = 0  # the sequence number of the last update in `store`
        self.sent: list[Any] = []  # the updates that the tail may not have processed
        self.early: dict[int, Any] = {}  # by sequence number: updates that overtook others
        self.successor_sn: int | None = None  # in the successor's last heartbeat
        self.heard = dict.fromkeys(self.node_ids, self.now)  # the time of each server's last heartbeat
        self.lease_end = self.now + LEASE
        self.handover_end = self.now
        self.take_position()
        self.set_timer("heartbeat", HEARTBEAT_INTERVAL)

    def on_restart(self) -> None:
        super().on_restart()
        self.lease_end = self.now
        self.handover_end = self.now + HANDOVER
        self.take_position()

    def save(self) -> None:
        self.persist("epoch", "chain", "store", "has_replica", "sn", "sent")

    def take_position(self) -> None:
        self.predecessor = dict(zip(self.chain[1:], self.chain, strict=False)).get(self.id)
        self.successor = dict(zip(self.chain, self.chain[1:], strict=False)).get(self.id)
        if self.id not in self.chain:
            self.show("removed")
        elif self.predecessor is None:
            self.show("head")
        else:
            self.show("middle" if self.successor else "tail")

    def acts_as_tail(self) -> bool:
        return self.id == self.chain[-1] and self.has_replica and self.now >= self.handover_end

    def has_lease(self) -> bool:
        return self.now < self.lease_end

    def on_message(self, message: Message) -> None:
        if message.get("epoch", self.epoch) == self.epoch:  # the sender must mean the same chain
            super().on_message(message)

    # Clients

    def on_read(self, message: Message) -> None:
        self.route(request_of(message))

    on_write = on_cas = on_read

    def on_forward(self, message: Message) -> None:
        self.route(message["request"])

    def route(self, request: dict[str, Any]) -> None:
        is_query = request["type"] == "read"
        # "Query Processing" is at the tail, and "Update Processing" begins at the head.
        server = self.chain[-1] if is_query else self.chain[0]
        if server != self.id:
            self.send(server, "forward", epoch=self.epoch, request=request)
        elif not is_query:
            self.update(request)
        elif self.acts_as_tail() and self.has_lease():
            self.query(request)
        else:
            self.reply(request["client"], "error", code=11, text="the tail has no lease")

    def query(self, request: dict[str, Any]) -> None:
        key = f"key {request['key']}"
        if key in self.store:
            self.reply(request["client"], "read_ok", value=self.store[key])
        else:
            self.reply(request["client"], "error", code=20, text="the key does not exist")

    # Updates

    def update(self, request: dict[str, Any]) -> None:
        self.sn += 1
        # "Failure of Other Servers": a server keeps what it forwards in Sent.
        self.sent.append((self.sn, request, execute(self.store, request)))
        self.save()
        if self.successor:
            self.send(self.successor, "updates", epoch=self.epoch, updates=[(self.sn, request)])
        self.complete_updates()

    def on_updates(self, message: Message) -> None:
        for sn, request in message["updates"]:
            if sn > self.sn:
                self.early[sn] = request
        # The Update Propagation Invariant: a server has a prefix of the updates of its predecessor.
        while self.has_replica and self.sn + 1 in self.early:
            self.update(self.early.pop(self.sn + 1))

    def complete_updates(self) -> None:
        if self.sent and self.acts_as_tail():
            # "Reply Generation": the tail sends every reply.
            for _, request, answer in self.sent:
                if answer:
                    self.reply(request["client"], answer[0], **answer[1])
            self.acknowledge(self.sn)

    def on_ack(self, message: Message) -> None:
        self.acknowledge(message["sn"])

    def acknowledge(self, last_sn: int) -> None:
        # "Failure of Other Servers": ack(r) deletes r from Sent, and travels on towards the head.
        while self.sent and self.sent[0][0] <= last_sn:
            sn, request, _ = self.sent.pop(0)
            self.agree("the update with sequence number", sn, request["client"])
        if self.predecessor:
            self.send(self.predecessor, "ack", epoch=self.epoch, sn=last_sn)

    # Repair

    def on_timer(self, name: str) -> None:
        self.set_timer("heartbeat", HEARTBEAT_INTERVAL)
        self.send("lin-kv", "read", key="chain", msg_id=int(self.now * 1000))  # the reply repeats this time
        for peer in self.peers:
            self.send(peer, "heartbeat", epoch=self.epoch, sn=self.sn, has_replica=self.has_replica)
        # "Coping with Server Failures": a failed server is deleted from the chain.
        self.heard[self.id] = self.now
        alive = [server for server in self.chain if self.now - self.heard[server] < SILENCE]
        if self.has_replica and alive != self.chain:
            self.propose_chain(alive)
        # "Failure of the Tail": the new tail completes the updates that the old one may have missed.
        self.complete_updates()

    def on_heartbeat(self, message: Message) -> None:
        self.heard[message.src] = self.now
        if message.src not in self.chain and self.acts_as_tail():
            # "Extending a Chain": a new server is added at the end,
            self.propose_chain([*self.chain, message.src])
        elif message.src == self.successor and not message["has_replica"]:
            # and its predecessor forwards the replica to it.
            self.send(message.src, "replica", epoch=self.epoch, store=self.store, sn=self.sn, sent=self.sent)
        elif message.src == self.successor:
            # Figure 3, message 4: a successor that has stopped at sn gets the suffix of Sent after sn.
            if message["sn"] == self.successor_sn and message["sn"] < self.sn:
                suffix = [(sn, request) for sn, request, _ in self.sent if sn > message["sn"]]
                self.send(message.src, "updates", epoch=self.epoch, updates=suffix)
            self.successor_sn = message["sn"]

    def on_replica(self, message: Message) -> None:
        if not self.has_replica:
            self.has_replica = True
            self.store = message["store"]
            self.sn = message["sn"]
            self.sent = message["sent"]
            self.early = {}
            self.save()

    # The master

    def propose_chain(self, chain: list[str]) -> None:
        change = {"from": [self.epoch, self.chain], "to": [self.epoch + 1, chain]}
        self.send("lin-kv", "cas", key="chain", create_if_not_exists=True, **change)

    def on_cas_ok(self, message: Message) -> None:
        """Every server learns of the new chain when it next reads it."""

    def on_read_ok(self, message: Message) -> None:
        epoch, chain = message["value"]
        if epoch > self.epoch:
            self.enter(epoch, chain)
        self.renew_lease(message)

    def on_error(self, message: Message) -> None:
        if message["code"] == 20:  # a read has found that nobody has changed the first chain
            self.renew_lease(message)

    def renew_lease(self, reply: Message) -> None:
        asked = reply["in_reply_to"] / 1000  # no later chain existed at this time
        self.lease_end = max(self.lease_end, asked + LEASE)

    def enter(self, epoch: int, chain: list[str]) -> None:
        if chain[-1] != self.chain[-1]:
            self.handover_end = self.now + HANDOVER
        self.epoch = epoch
        self.chain = chain
        self.has_replica = self.has_replica and self.id in chain
        self.early = {}  # "Failure of the Head": a new head gives these numbers to other updates
        self.save()
        self.take_position()


class ReadsAtAnyServer(Chain):
    """Wrong: a read near the head returns an update that a later read at the tail does not see yet."""

    def on_read(self, message: Message) -> None:
        self.query(request_of(message))


class NeedsNoLease(Chain):
    """Wrong: a tail that was removed, and does not know it yet, answers queries from its old store."""

    def acts_as_tail(self) -> bool:
        return self.id == self.chain[-1] and self.has_replica

    def has_lease(self) -> bool:
        return True


_CALM = {"workload": "lin-kv", "duration": 2, "heal_time": 1, "op_timeout": 0.05, "key_count": 1}
_FAULTS = {**_CALM, "loss": 0.1, "duplicate": 0.05, "crash_rate": 0.5, "partition_rate": 2}
_BUSY = {**_CALM, "duration": 1, "heal_time": 0.2, "clients": 6, "client_pace": 400, "op_timeout": 0.02}

CASES: list[Case] = [
    (Chain, _FAULTS, None),
    (ReadsAtAnyServer, {**_BUSY, "loss": 0.1}, "linearizable"),
    (NeedsNoLease, {**_BUSY, "faults": "kind=crash, node=2, time=0.1, duration=0.5"}, "linearizable"),
]
SCOPE: dict[str, int | str] = {"strategy": "swarm", "pause_rate": 0}
