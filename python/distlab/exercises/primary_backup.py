"""A key-value store with a primary and a backup.

Task: serve the workload ``lin-kv`` from two or more nodes. One is the primary and executes the requests;
another is its backup and takes over when the primary falls silent. Every history must be linearizable while
messages are lost, the network is partitioned and nodes crash.

Hints: two nodes cannot tell a crash from a partition, so they need an arbiter. Keep the *view* (a number, the
primary and the backup) in the service ``lin-kv``, and change it only by ``cas``. The primary replies once the
backup of its view has confirmed the request, even a read. A backup may take over only after it has received
the state in that view. The solution sends the whole state each time; a real system sends the changes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab import Node
from distlab.exercises._registers import execute, request_of

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case

HEARTBEAT_INTERVAL = 0.05
SILENCE = 0.2  # s without a message until primary or backup gives up on the other


class PrimaryBackup(Node):
    """Synchronous replication to one backup, with views that a linearizable register decides."""

    reads_go_to = writes_go_to = "primary"

    def on_start(self) -> None:
        self.view, self.primary = 0, self.node_ids[0]
        self.backup = self.node_ids[1] if self.peers else None
        self.store: dict[str, Any] = {}
        self.version = [0, 0]  # of the store: the view, and the number of requests in that view
        self.waiting: list[Any] = []  # replies that wait for the backup: (version, client, type, fields)
        self.set_timer("heartbeat", HEARTBEAT_INTERVAL)
        self.set_timer("silence", SILENCE)
        self.show_role()

    def on_restart(self) -> None:
        super().on_restart()
        self.show_role()

    def show_role(self) -> None:
        self.show("primary" if self.id == self.primary else "backup" if self.id == self.backup else "idle")

    def save(self) -> None:
        self.persist("view", "primary", "backup", "store", "version")

    def on_timer(self, name: str) -> None:
        if name == "heartbeat":
            self.set_timer("heartbeat", HEARTBEAT_INTERVAL)
            if self.id == self.primary:
                self.replicate()
            elif self.id != self.backup:
                self.send(self.primary, "volunteer")
            return
        self.set_timer("silence", SILENCE)
        if self.backup and self.id in (self.primary, self.backup) and self.is_up_to_date():
            self.propose_view(backup=None)
        else:
            self.send("lin-kv", "read", key="view")

    # Views

    def is_up_to_date(self) -> bool:
        return self.version[0] == self.view

    def propose_view(self, backup: str | None) -> None:
        change = {"from": [self.view, self.primary, self.backup], "to": [self.view + 1, self.id, backup]}
        self.send("lin-kv", "cas", key="view", create_if_not_exists=True, **change)

    def on_volunteer(self, message: Message) -> None:
        if self.id == self.primary and not self.backup:
            self.propose_view(backup=message.src)

    def on_cas_ok(self, message: Message) -> None:
        self.send("lin-kv", "read", key="view")

    def on_error(self, message: Message) -> None:
        if message["code"] == 22:  # somebody else has changed the view
            self.send("lin-kv", "read", key="view")

    def on_read_ok(self, message: Message) -> None:
        self.enter(*message["value"])

    def enter(self, view: int, primary: str, backup: str | None) -> None:
        if view <= self.view:
            return
        self.view, self.primary, self.backup = view, primary, backup
        self.show_role()
        self.set_timer("silence", SILENCE)
        if self.id == primary:
            self.version = [view, 0]
        else:
            self.waiting = []
        self.save()
        if self.id == primary:
            self.replicate()

    # Requests

    def on_read(self, message: Message) -> None:
        if self.id == self.primary:
            self.serve(request_of(message))
        else:
            self.send(self.primary, "forward", request=request_of(message))

    on_write = on_cas = on_read

    def on_forward(self, message: Message) -> None:
        if self.id == self.primary:
            self.serve(message["request"])

    def serve(self, request: dict[str, Any]) -> None:
        if answer := execute(self.store, request):
            self.version = [self.view, self.version[1] + 1]
            self.waiting.append((self.version, request["client"], *answer))
            self.save()
            self.replicate()

    def replicate(self) -> None:
        if self.backup:
            self.send(self.backup, "copy", version=self.version, store=self.store)
        else:
            self.release(self.version)

    def on_copy(self, message: Message) -> None:
        version = message["version"]
        self.enter(version[0], message.src, self.id)
        if version[0] == self.view:  # a deposed primary gets no confirmation, so it can serve nobody
            if version > self.version:
                self.version, self.store = version, message["store"]
                self.save()
            self.set_timer("silence", SILENCE)
            self.send(message.src, "copied", version=version)

    def on_copied(self, message: Message) -> None:
        if message["version"][0] == self.view:
            self.set_timer("silence", SILENCE)
            self.release(message["version"])

    def release(self, version: list[int]) -> None:
        while self.waiting and self.waiting[0][0] <= version:
            _, client, type, fields = self.waiting.pop(0)
            self.reply(client, type, **fields)


class RepliesEarly(PrimaryBackup):
    """Wrong: the primary does not wait for the backup, so a failover loses acknowledged writes."""

    def replicate(self) -> None:
        self.release(self.version)
        super().replicate()


class ReadsLocally(PrimaryBackup):
    """Wrong: the primary answers reads without the backup, although it may have been deposed."""

    def serve(self, request: dict[str, Any]) -> None:
        if request["type"] != "read":
            super().serve(request)
        elif answer := execute(dict(self.store), request):
            self.reply(request["client"], answer[0], **answer[1])


class NeedsNoArbiter(PrimaryBackup):
    """Wrong: a node changes the view on its own, so a partition leaves two primaries (split brain)."""

    def propose_view(self, backup: str | None) -> None:
        self.enter(self.view + 1, self.id, backup)


_CALM = {"workload": "lin-kv", "nodes": 2, "duration": 2, "op_timeout": 0.2}
_FAULTS = {**_CALM, "loss": 0.1, "duplicate": 0.05, "crash_rate": 0.5, "partition_rate": 2}
_BUSY = {
    **_CALM,
    "clients": 6,
    "client_pace": 400,
    "op_timeout": 0.02,
    "key_count": 1,
    "partition_rate": 5,
    "partition": "300ms",
}

CASES: list[Case] = [
    (PrimaryBackup, _FAULTS, None),
    (PrimaryBackup, {**_FAULTS, "nodes": 3}, None),
    (RepliesEarly, _BUSY, "linearizable"),
    (ReadsLocally, _BUSY, "linearizable"),
    (NeedsNoArbiter, {**_CALM, "partition_rate": 2}, "linearizable"),
]
SCOPE: dict[str, int] = {"timeouts": 2}
