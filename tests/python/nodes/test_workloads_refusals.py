"""Nodes that refuse or ignore requests break no safety rule, but their runs must not count as valid."""

from __future__ import annotations

from typing import Any

import pytest

import distlab as dl
from distlab.exercises.broadcast import Broadcast
from distlab.exercises.echo import Echo
from distlab.exercises.g_counter import GCounter
from distlab.exercises.g_set import GSet
from distlab.exercises.kafka import LogPerRegister
from distlab.exercises.key_value import OneRegister
from distlab.exercises.lock_service import LockService
from distlab.exercises.pn_counter import PNCounter
from distlab.exercises.transactions import Optimistic
from distlab.exercises.two_phase_commit import TwoPhaseCommit
from distlab.exercises.unique_ids import UniqueIds


def run(node: type[dl.Node], workload: str) -> Any:
    settings = {"duration": 1, "heal_time": 0.2, "client_pace": 300, "op_timeout": 0.05}
    return dl.Cluster(nodes=[node] * 3, workload=workload, **settings).run(seed=1)


@pytest.mark.parametrize("workload", ["lin-kv", "txn-list-append", "txn-rw-register", "kafka"])
@pytest.mark.parametrize("code", [None, 11, 13, 20, 22])
def test_silence_or_errors_alone_are_undecided(workload: str, code: int | None) -> None:
    class Refuses(dl.Node):
        def on_message(self, message: Any) -> None:
            if code is not None:
                self.reply(message, "error", code=code)

    assert run(Refuses, workload).valid is None


@pytest.mark.parametrize(
    ("base", "workload", "refused", "code"),
    [
        (OneRegister, "lin-kv", "read", 11),
        (OneRegister, "lin-kv", "write", 11),
        (OneRegister, "lin-kv", "cas", 22),
        (LogPerRegister, "kafka", "send", 11),
        (LogPerRegister, "kafka", "poll", 11),
        (LogPerRegister, "kafka", "commit_offsets", 10),
        (LogPerRegister, "kafka", "list_committed_offsets", 10),
    ],
)
def test_a_type_that_never_succeeds_is_named(base: Any, workload: str, refused: str, code: int) -> None:
    def refuse(self: dl.Node, message: Any) -> None:
        if message.type == refused and message.src.startswith("c"):
            self.reply(message, "error", code=code)
        else:
            base.on_message(self, message)

    found = run(type("Refuses", (base,), {"on_message": refuse}), workload)
    assert found.valid is None
    assert found.why.startswith(f"No {refused} succeeded")


@pytest.mark.parametrize("workload", ["txn-list-append", "txn-rw-register"])
@pytest.mark.parametrize("refused", ["reads", "writes"])
def test_transactions_must_both_read_and_write(workload: str, refused: str) -> None:
    class Aborts(Optimistic):
        def on_txn(self, message: Any) -> None:
            if any((step[0] == "r") == (refused == "reads") for step in message["txn"]):
                self.reply(message, "error", code=30)
            else:
                super().on_txn(message)

    found = run(Aborts, workload)
    assert found.valid is None
    assert f"that {refused} succeeded" in found.why


def test_commits_that_are_never_listed_are_undecided() -> None:
    class Forgets(LogPerRegister):
        def on_commit_offsets(self, message: Any) -> None:
            self.reply(message, "commit_offsets_ok")

    found = run(Forgets, "kafka")
    assert found.valid is None
    assert "ever listed" in found.why
    assert run(LogPerRegister, "kafka").valid is True


SERVED: dict[str, tuple[Any, list[str]]] = {
    "echo": (Echo, ["echo"]),
    "unique-ids": (UniqueIds, ["generate"]),
    "broadcast": (Broadcast, ["broadcast", "read"]),
    "g-set": (GSet, ["add", "read"]),
    "g-counter": (GCounter, ["add", "read"]),
    "pn-counter": (PNCounter, ["add", "read"]),
    "lock": (LockService, ["acquire", "release"]),
    "atomic-commit": (TwoPhaseCommit, ["commit", "status", "read"]),
}
EMPTY = {"echo": "", "id": "", "messages": [], "token": 0, "committed": [], "aborted": [], "prepared": []}


def settled(node: type[dl.Node], workload: str, **settings: Any) -> Any:
    """A run that leaves a correct node the time to be valid."""
    if issubclass(node, (Broadcast, GSet, GCounter, PNCounter)):
        settings["interval"] = 0.1
    cluster = dl.Cluster([node] * 3, workload=workload, duration=1.5, heal_time=1, op_timeout=0.02)
    return cluster.run(seed=1, **settings)


@pytest.mark.parametrize("workload", SERVED)
def test_no_type_of_request_can_be_left_out(workload: str) -> None:
    base, types = SERVED[workload]
    assert settled(base, workload).valid is True
    empty = EMPTY | {"value": [] if workload == "g-set" else 0, "state": "unknown"}

    class Wrong(base):  # type: ignore[misc, valid-type]
        def on_message(self, message: Any) -> None:
            if message.type != self.params.kind or self.params.how == "unacknowledged":
                super().on_message(message)
            elif self.params.how == "empty":
                self.reply(message, f"{message.type}_ok", **empty)
            elif self.params.how == "bare":
                self.reply(message, f"{message.type}_ok")
            elif self.params.how != "silent":
                self.reply(message, "error", code=self.params.how)

        def reply(self, message: Any, kind: str, /, **fields: Any) -> None:
            if (kind, self.params.how) != (f"{self.params.kind}_ok", "unacknowledged"):
                super().reply(message, kind, **fields)

    ways = (11, 13, "silent", "unacknowledged", "empty", "bare")
    cases = [(kind, how) for kind in types for how in ways]
    assert [(k, how) for k, how in cases if settled(Wrong, workload, kind=k, how=how).valid] == []


@pytest.mark.parametrize(("sign", "word"), [(1, "positive"), (-1, "negative")])
def test_a_counter_must_count_in_both_directions(sign: int, word: str) -> None:
    class OneWay(PNCounter):
        def on_add(self, message: Any) -> None:
            if message["delta"] * sign > 0:
                self.reply(message, "error", code=10)
            else:
                super().on_add(message)

    found = settled(OneWay, "pn-counter")
    assert found.valid is None
    assert found.why.startswith(f"No add of a {word} delta succeeded")


@pytest.mark.parametrize("settings", [{"lease_ms": 1}, {"client_pace": 5}, {"keys": 1000}, {"keys": 1}])
def test_a_correct_lock_needs_no_timely_release(settings: dict[str, int]) -> None:
    assert settled(LockService, "lock", **settings).valid is True
