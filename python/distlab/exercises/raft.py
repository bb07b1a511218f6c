"""A linearizable key-value store on your own Raft.

Task: serve the workload ``lin-kv`` (``read``, ``write`` and ``cas`` on a ``key``) from three or five nodes,
without any service. Every history must be linearizable while messages are lost, the network is partitioned
and nodes crash, and the store must answer again once a majority is connected.

Hints: elect a leader first, then replicate a log, then apply its committed entries to a dictionary. Put reads
into the log, too. A node that is not the leader passes the request on. Report each leader and each applied
entry with ``self.agree``, so that a mistake shows before a client sees it. The rules are those of figure 2 in
Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014); section numbers below
refer to that paper. The solution leaves out snapshots and changes of membership.
"""

from __future__ import annotations

from collections.abc import Mapping
from itertools import combinations
from typing import TYPE_CHECKING, Any

from distlab import Node
from distlab.exercises._registers import execute, request_of

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case

ELECTION_TIMEOUT = (0.15, 0.3)
HEARTBEAT_INTERVAL = 0.05
BATCH = 32  # entries in one message


class Raft(Node):
    """Leader election and log replication. An entry of the log is [term, request]."""

    def on_start(self) -> None:
        self.term = 0
        self.voted_for: str | None = None
        self.log: list[Any] = [[0, None]]  # entry 0 stands for the empty log
        self.committed = 0  # index of the last entry that was applied to `store`
        self.store: dict[str, Any] = {}
        self.votes: set[str] = set()
        self.next: dict[str, int] = {}  # of a leader: the next entry to send to each peer
        self.match: dict[str, int] = {}  # of a leader: the last entry that each peer is known to have
        self.leader: str | None = None
        self.become("follower")
        self.set_timer("election", ELECTION_TIMEOUT)

    def become(self, role: str) -> None:
        self.role = role
        self.show(role)

    def save(self) -> None:
        self.persist("term", "voted_for", "log")

    def is_majority(self, count: int) -> bool:
        return 2 * count > len(self.node_ids)

    def on_message(self, message: Message) -> None:
        if message.get("term", 0) > self.term:  # 5.1: a newer term turns every node into a follower
            if self.role == "leader":
                self.cancel("heartbeat")
                self.set_timer("election", ELECTION_TIMEOUT)
            self.term, self.voted_for, self.leader = message["term"], None, None
            self.become("follower")
            self.save()
        super().on_message(message)

    def on_timer(self, name: str) -> None:
        if name == "heartbeat":
            self.replicate()
        else:
            self.campaign()

    # Elections (5.2)

    def campaign(self) -> None:
        self.term, self.voted_for, self.leader = self.term + 1, self.id, None
        self.votes = set()
        self.become("candidate")
        self.save()
        self.set_timer("election", ELECTION_TIMEOUT)
        for peer in self.peers:
            self.send(peer, "request_vote", term=self.term, last=self.last())
        self.count_vote(self.id)

    def last(self) -> list[int]:
        return [self.log[-1][0], len(self.log) - 1]

    def is_up_to_date(self, last: list[int]) -> bool:
        return last >= self.last()  # 5.4.1: the later term wins, then the longer log

    def on_request_vote(self, message: Message) -> None:
        is_free = message["term"] == self.term and self.voted_for in (None, message.src)
        if is_free and self.is_up_to_date(message["last"]):
            self.voted_for = message.src
            self.save()
            self.set_timer("election", ELECTION_TIMEOUT)
            self.send(message.src, "vote", term=self.term)

    def on_vote(self, message: Message) -> None:
        if self.role == "candidate" and message["term"] == self.term:
            self.count_vote(message.src)

    def count_vote(self, voter: str) -> None:
        self.votes.add(voter)
        if self.is_majority(len(self.votes)):
            self.become("leader")
            self.cancel("election")
            self.next = dict.fromkeys(self.peers, len(self.log))
            self.match = dict.fromkeys(self.peers, 0)
            self.replicate()

    # Replication (5.3)

    def replicate(self) -> None:
        for peer in self.peers:
            first = self.next[peer]
            before, entries = [self.log[first - 1][0], first - 1], self.log[first : first + BATCH]
            self.send(peer, "append", term=self.term, before=before, entries=entries, commit=self.committed)
        self.set_timer("heartbeat", HEARTBEAT_INTERVAL)

    def on_append(self, message: Message) -> None:
        term, index = message["before"]
        if message["term"] < self.term:
            return self.send(message.src, "refused", term=self.term, next=len(self.log))
        if self.leader is None:
            self.leader = message.src
            self.become("follower")
        self.set_timer("election", ELECTION_TIMEOUT)
        if index >= len(self.log):
            return self.send(message.src, "refused", term=self.term, next=len(self.log))
        if self.log[index][0] != term:
            return self.send(message.src, "refused", term=self.term, next=self.committed + 1)
        if message["entries"]:
            self.merge(index + 1, message["entries"])
            self.save()
        index += len(message["entries"])
        self.send(message.src, "appended", term=self.term, match=index)
        self.apply(min(message["commit"], index))

    def merge(self, first: int, entries: list[Any]) -> None:
        """Only a conflict cuts the log: this message may have been overtaken by one with more entries."""
        for index, entry in enumerate(entries, first):
            if index >= len(self.log) or self.log[index][0] != entry[0]:
                self.log[index:] = [entry]

    def on_refused(self, message: Message) -> None:
        if self.role == "leader" and message["term"] == self.term:
            self.next[message.src] = min(message["next"], self.next[message.src])

    def on_appended(self, message: Message) -> None:
        if self.role == "leader" and message["term"] == self.term:
            self.match[message.src] = max(message["match"], self.match[message.src])
            self.next[message.src] = self.match[message.src] + 1
            self.commit()

    def commit(self) -> None:
        lengths = sorted([len(self.log) - 1, *self.match.values()])
        index = lengths[(len(lengths) - 1) // 2]  # a majority has the log up to here
        if self.log[index][0] == self.term:  # 5.4.2: copies of an older term's entry prove nothing
            self.apply(index)

    def apply(self, index: int) -> None:
        while self.committed < index:
            self.committed += 1
            request = self.log[self.committed][1]
            answer = execute(self.store, request)
            if answer and self.role == "leader":
                self.reply(request["client"], answer[0], **answer[1])

    # Clients (8)

    def on_read(self, message: Message) -> None:
        if self.role == "leader":
            self.propose(request_of(message))
        elif self.leader:
            self.send(self.leader, "forward", request=request_of(message))
        else:  # the outcome is unknown: a copy of this request may yet reach a leader
            self.reply(message, "error", code=0, text="no leader is known")

    on_write = on_cas = on_read

    def on_forward(self, message: Message) -> None:
        if self.role == "leader":
            self.propose(message["request"])

    def propose(self, request: dict[str, Any]) -> None:
        self.log.append([self.term, request])
        self.save()
        self.replicate()
        self.commit()  # a cluster of one node is its own majority


class ReadsLocally(Raft):
    """Wrong: the leader answers reads from its own store, although it may have been deposed."""

    def propose(self, request: dict[str, Any]) -> None:
        if request["type"] != "read":
            super().propose(request)
        elif answer := execute(dict(self.store), request):
            self.reply(request["client"], answer[0], **answer[1])


class VotesForAnyLog(Raft):
    """Wrong: a candidate that lacks committed entries can win, and then overwrites them."""

    def is_up_to_date(self, last: list[int]) -> bool:
        return True


class ForgetsItsVote(Raft):
    """Wrong: the vote is not on disk, so a node that restarts votes twice in one term."""

    def save(self) -> None:
        self.persist("term", "log")


def one_leader_per_term(nodes: Mapping[str, Any]) -> bool:
    """No two nodes lead in the same term."""
    terms = [node.term for node in nodes.values() if node.running and node.role == "leader"]
    return len(terms) == len(set(terms))


def has_leader(nodes: Mapping[str, Any]) -> bool:
    """Some node leads. Without this in `sometimes`, nodes that elect nobody would keep every invariant."""
    return any(node.running and node.role == "leader" for node in nodes.values())


def committed_entries_agree(nodes: Mapping[str, Any]) -> bool:
    """Any two nodes have applied the same entries, as far as both have come."""
    for a, b in combinations([node for node in nodes.values() if node.running], 2):
        end = min(a.committed, b.committed) + 1
        if a.log[:end] != b.log[:end]:
            return False
    return True


_CALM = {"workload": "lin-kv", "duration": 2, "heal_time": 1, "op_timeout": 0.05, "key_count": 1}
_FAULTS = {**_CALM, "loss": 0.1, "duplicate": 0.05, "crash_rate": 0.5, "partition_rate": 2}
# Without clients: many elections, and one voter that restarts often.
_ELECTIONS = {
    "duration": 10,
    "delay": "uniform(10ms, 100ms)",
    "faults": "kind=crash, target=leader, rate=5, duration=1ms; kind=crash, node=2, rate=30, duration=1ms",
    "invariants": [one_leader_per_term],
    "sometimes": [has_leader],
}

CASES: list[Case] = [
    (
        Raft,
        {**_FAULTS, "invariants": [one_leader_per_term, committed_entries_agree], "sometimes": [has_leader]},
        None,
    ),
    (
        ReadsLocally,
        {**_CALM, "faults": "kind=isolate, target=leader, time=0.5, duration=0.8"},
        "linearizable",
    ),
    (
        VotesForAnyLog,
        {**_CALM, "partition_rate": 5, "invariants": [committed_entries_agree]},
        "committed_entries_agree",
    ),
    (ForgetsItsVote, _ELECTIONS, "one_leader_per_term"),
]
SCOPE: dict[str, int | str] = {"strategy": "causal", "timeouts": 4, "crashes": 1}
