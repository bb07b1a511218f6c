"""A lock service with leases and fencing tokens.

Task: serve the workload ``lock``.

- ``acquire`` has a ``key``, an ``owner`` that is new each time, and a ``lease`` in seconds. Reply
  ``acquire_ok`` with an integer ``token``, or error 22 if the lock is held.
- ``release`` has the ``key`` and the ``owner``. Reply ``release_ok``, or error 22 if that owner does not hold
  the lock.

An owner holds the lock from the reply until it sends ``release``, or until ``lease`` seconds after it sent
``acquire``. Two owners must never hold one lock at the same time (mutual exclusion), and each grant of a lock
must have a larger token than all grants before it (fencing). Some owners release late and some never do;
after the faults have ended, every lock must still become available. The explorer has no clock, so there the
lease is None: it never ends.

Hints: one server is enough if it keeps on disk what it has promised; the others pass requests on. A server
that restarts does not know how much of a lease has passed.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab import Node

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case


class LockService(Node):
    """The first node grants all locks. The lease of each lock is a timer that is named after it."""

    def on_start(self) -> None:
        self.token = 0  # the last one granted
        self.held: dict[str, tuple[int, float | None]] = {}  # owner and lease of each lock that is held

    def on_restart(self) -> None:
        super().on_restart()
        for lock, (_, lease) in sorted(self.held.items()):
            self.start_lease(lock, lease)

    def start_lease(self, lock: str, lease: float | None) -> None:
        if lease is not None:
            self.set_timer(lock, lease)

    def save(self) -> None:
        self.persist("token", "held")

    def on_acquire(self, message: Message) -> None:
        request = {**message.body, "client": message.address}
        if self.id == self.node_ids[0]:
            self.serve(request)
        else:
            self.send(self.node_ids[0], "forward", request=request)

    on_release = on_acquire

    def on_forward(self, message: Message) -> None:
        self.serve(message["request"])

    def serve(self, request: dict[str, Any]) -> None:
        lock, client = f"lock {request['key']}", request["client"]
        if request["type"] == "acquire" and lock not in self.held:
            self.token += 1
            self.held[lock] = (request["owner"], request["lease"])
            self.save()
            self.start_lease(lock, request["lease"])
            self.reply(client, "acquire_ok", token=self.token)
        elif request["type"] == "release" and self.is_held_by(lock, request["owner"]):
            self.free(lock)
            self.reply(client, "release_ok")
        else:
            self.reply(client, "error", code=22, text="the lock is not yours")

    def is_held_by(self, lock: str, owner: int) -> bool:
        return lock in self.held and self.held[lock][0] == owner

    def on_timer(self, name: str) -> None:
        self.free(name)

    def free(self, lock: str) -> None:
        del self.held[lock]
        self.cancel(lock)
        self.save()


class ReleasesForAnybody(LockService):
    """Wrong: a release that comes after its lease has ended frees the lock of the next holder."""

    def is_held_by(self, lock: str, owner: int) -> bool:
        return lock in self.held


class ForgetsItsTokens(LockService):
    """Wrong: the counter is not on disk, so tokens start from 1 again after a crash."""

    def save(self) -> None:
        self.persist("held")


class HasNoLeases(LockService):
    """Wrong: a lock whose holder has disappeared is never free again."""

    def on_timer(self, name: str) -> None:
        pass


_CALM = {"workload": "lock", "duration": 2, "op_timeout": 0.2}
_FAULTS = {**_CALM, "loss": 0.1, "duplicate": 0.05, "crash_rate": 1, "restart": "50ms", "partition_rate": 1}

CASES: list[Case] = [
    (LockService, _FAULTS, None),
    (ReleasesForAnybody, _CALM, "mutual_exclusion"),
    (ForgetsItsTokens, {**_CALM, "crash_rate": 1, "restart": "50ms"}, "fencing"),
    (HasNoLeases, _CALM, "availability"),
]
SCOPE: dict[str, int] = {"operations": 4, "timeouts": 0, "crashes": 1}
