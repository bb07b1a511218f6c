"""Unique ids: give out ids without asking anybody.

Workload `"unique-ids"`. A client sends `{"type": "generate"}`. Reply with `{"type": "generate_ok", "id": X}`,
where X is any JSON value that no node has given out before.

Nodes must keep answering while the network is partitioned, and their ids must stay unique when they crash and
restart. Can you do it without waiting for the disk on every request?
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab import Node

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case


class UniqueIds(Node):
    """An id consists of the node, its life and a count. Only the first id of a life waits for the disk."""

    def on_start(self) -> None:
        self.life = 0
        self.count = 0  # not persisted, so it is 0 again after a crash

    def on_generate(self, message: Message) -> None:
        if self.count == 0:
            self.life += 1
            self.persist("life")
        self.count += 1
        self.reply(message, "generate_ok", id=f"{self.id}-{self.life}-{self.count}")


class CountsAlone(UniqueIds):
    """Wrong: every node counts 1, 2, 3."""

    def on_generate(self, message: Message) -> None:
        self.count += 1
        self.persist("count")
        self.reply(message, "generate_ok", id=self.count)


class ForgetsItsCount(UniqueIds):
    """Wrong after a crash: the count starts again."""

    def on_generate(self, message: Message) -> None:
        self.count += 1
        self.reply(message, "generate_ok", id=f"{self.id}-{self.count}")


class UsesTheClock(Node):
    """Wrong under load: two requests reach a node within the same millisecond."""

    def on_generate(self, message: Message) -> None:
        self.reply(message, "generate_ok", id=f"{self.id}-{int(self.wall * 1000)}")


_CALM = {"workload": "unique-ids", "duration": 2, "op_timeout": 0.05}
_LOAD = {**_CALM, "clients": 12, "client_pace": 1000, "duration": 0.3}

CASES: list[Case] = [
    (UniqueIds, {**_CALM, "loss": 0.1, "crash_rate": 1, "partition_rate": 1}, None),
    (UniqueIds, _LOAD, None),
    (CountsAlone, _CALM, "unique_ids"),
    (ForgetsItsCount, {**_CALM, "crash_rate": 1}, "unique_ids"),
    (UsesTheClock, _LOAD, "unique_ids"),
]
SCOPE: dict[str, int] = {"crashes": 1}
