"""A linearizable key-value store on your own Multi-Paxos.

Task: serve the workload ``lin-kv`` (``read``, ``write`` and ``cas`` on a ``key``) from three or five nodes,
without any service. Every history must be linearizable while messages are lost, the network is partitioned
and nodes crash, and the store must answer again once a majority is connected.

Hints: one instance of the Synod algorithm chooses the command in each slot of a log, and every node is
proposer, acceptor and learner. A leader runs phase 1 once for all slots, so a command then needs only phase
2: one round trip to the nearest majority. Put reads into the log, too. Report each chosen command with
``self.agree``. Section numbers below refer to Lamport, "Paxos Made Simple" (2001). For Flexible Paxos,
override ``is_phase_1_quorum`` and ``is_phase_2_quorum`` so that each quorum of one phase meets each of the
other. The solution leaves out snapshots, batches, read leases and changes of membership.

The first node is the first leader. The cluster's keywords ``election_timeout`` (a time, or a pair for a
random time), ``heartbeat_interval`` and ``retry_timeout`` replace the defaults below.
"""

from __future__ import annotations

import json
from collections.abc import Collection
from itertools import islice
from typing import TYPE_CHECKING, Any

from distlab import Node
from distlab.exercises._registers import execute, request_of
from distlab.exercises.raft import has_leader

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case

Command = dict[str, Any] | None  # a client's request, or None for a no-op

ELECTION_TIMEOUT = (0.5, 1.0)
HEARTBEAT_INTERVAL = 0.1
RETRY_TIMEOUT = 0.5
ALPHA = 2000  # slots by which a leader may be ahead of its log


class Paxos(Node):
    """Proposer, acceptor and learner. Of N nodes, node k owns the proposal numbers n with n % N == k."""

    def on_start(self) -> None:
        # The acceptor
        self.promised = -1  # the highest proposal number seen; a candidate or leader owns it
        self.accepted: list[tuple[int, int, str]] = []  # (slot, n, command) of each accepted proposal
        # The proposer
        self.promises: dict[str, list[Any]] = {}  # by acceptor: the proposals that it reported
        self.queue: list[Command] = []  # the commands for the slots from `next_slot` on
        self.next_slot = 0
        self.proposals: dict[int, tuple[Command, set[str]]] = {}  # by open slot: command, who accepted it
        self.overdue_below = 0  # `next_slot` at the last retry
        # The learner
        self.log: list[str] = []  # the chosen commands up to the first gap; all were applied to `store`
        self.chosen: dict[int, Command] = {}  # by slot: the chosen commands after that gap
        self.store: dict[str, Any] = {}
        self.become("follower")
        if self.id == self.node_ids[0]:
            self.set_timer("election", 0)

    def on_restart(self) -> None:
        super().on_restart()
        self.await_leader()
        for command in map(json.loads, self.log):
            if command:
                execute(self.store, command)

    def become(self, role: str) -> None:
        self.role = role
        self.show(role)
        if role == "leader":
            self.cancel("election")
        else:
            self.cancel("heartbeat")
            self.cancel("retry")
            self.await_leader()

    def await_leader(self) -> None:
        # 2.4: progress needs a single proposer, and electing one needs timeouts or randomness.
        self.set_timer("election", self.params.get("election_timeout", ELECTION_TIMEOUT))

    def save(self) -> None:
        # 2.5: an acceptor writes to stable storage before it responds. The log only shortens a restart.
        # Both lists hold commands as JSON text, which `persist` need not search for changes.
        self.persist("promised", "accepted", "log")

    def is_phase_1_quorum(self, acceptors: Collection[str]) -> bool:
        return 2 * len(acceptors) > len(self.node_ids)

    def is_phase_2_quorum(self, acceptors: Collection[str]) -> bool:
        return 2 * len(acceptors) > len(self.node_ids)

    def on_message(self, message: Message) -> None:
        self.raise_promise(message.get("n", -1))
        super().on_message(message)

    def raise_promise(self, n: int) -> None:
        if n > self.promised:
            self.promised = n
            self.become("follower")  # 2.2: a proposer gives up when it sees a higher number
            self.save()

    def on_timer(self, name: str) -> None:
        if name == "election":
            self.prepare()
        elif name == "heartbeat":
            self.send_heartbeats()
        else:
            self.retry()

    # Phase 1 (2.2), for all slots at once (3)

    def prepare(self) -> None:
        # 2.5: proposers draw from disjoint sets of numbers, and never use a number twice.
        size = len(self.node_ids)
        self.promised = (self.promised // size + 1) * size + self.node_ids.index(self.id)
        self.promises = {}
        self.become("candidate")
        self.save()
        for peer in self.peers:
            self.send(peer, "prepare", n=self.promised, first=len(self.log))
        self.count_promise(self.id, self.accepted_from(len(self.log)))

    def accepted_from(self, first: int) -> list[Any]:
        return [(slot, n, json.loads(text)) for slot, n, text in self.accepted if slot >= first]

    def on_prepare(self, message: Message) -> None:
        # Phase 1b: promise to accept no lower number, and report what was accepted so far.
        if message["n"] == self.promised:
            votes = self.accepted_from(message["first"])
            self.send(message.src, "promise", n=self.promised, accepted=votes)

    def on_promise(self, message: Message) -> None:
        if self.role == "candidate" and message["n"] == self.promised:
            self.count_promise(message.src, message["accepted"])

    def count_promise(self, acceptor: str, accepted: list[Any]) -> None:
        self.promises[acceptor] = accepted
        if self.is_phase_1_quorum(self.promises):
            self.become("leader")
            commands = self.reported_commands()
            self.next_slot = len(self.log)
            # 3: a slot in which no acceptor reported a proposal gets a no-op, so that the log has no gap.
            end = max(commands, default=-1) + 1
            self.queue = [commands.get(slot) for slot in range(self.next_slot, end)]
            self.promises = {}
            self.proposals = {}
            self.retry()
            self.send_heartbeats()
            self.propose()

    def reported_commands(self) -> dict[int, Command]:
        # P2c: in each slot, propose the value of the highest-numbered proposal among the responses.
        reported = [proposal for accepted in self.promises.values() for proposal in accepted]
        reported.sort(key=lambda proposal: proposal[1])
        return {slot: command for slot, _, command in reported}

    # Phase 2 (2.2), once for each slot

    def propose(self) -> None:
        # 3: the leader need not wait until a command is chosen; it may be alpha commands ahead.
        while self.queue and self.next_slot < len(self.log) + ALPHA:
            slot = self.next_slot
            self.next_slot += 1
            command = self.queue.pop(0)
            self.proposals[slot] = (command, set())
            self.send_accepts(slot)
            self.accept(slot, self.promised, command)
            self.count_acceptance(self.id, slot)

    def send_accepts(self, slot: int) -> None:
        command, acceptors = self.proposals[slot]
        for peer in self.peers:
            if peer not in acceptors:
                self.send(peer, "accept", n=self.promised, slot=slot, command=command)

    def retry(self) -> None:
        # 3: the leader retransmits the requests of phase 2 that got no response.
        for slot in self.proposals:
            if slot < self.overdue_below:
                self.send_accepts(slot)
        self.overdue_below = self.next_slot
        self.set_timer("retry", self.params.get("retry_timeout", RETRY_TIMEOUT))

    def may_accept(self, n: int) -> bool:
        # P1a: accept a proposal unless a higher number has got a promise.
        return n >= self.promised

    def on_accept(self, message: Message) -> None:
        if self.may_accept(message["n"]):
            self.accept(message["slot"], message["n"], message["command"])
            self.send(message.src, "accepted", n=message["n"], slot=message["slot"])

    def accept(self, slot: int, n: int, command: Command) -> None:
        self.accepted.append((slot, n, json.dumps(command)))
        self.save()

    def on_accepted(self, message: Message) -> None:
        if self.role == "leader" and message["n"] == self.promised and message["slot"] in self.proposals:
            self.count_acceptance(message.src, message["slot"])
            self.propose()

    def count_acceptance(self, acceptor: str, slot: int) -> None:
        command, acceptors = self.proposals[slot]
        acceptors.add(acceptor)
        # 2.3: the leader is the distinguished learner, which tells the others what a quorum has accepted.
        if self.is_phase_2_quorum(acceptors):
            del self.proposals[slot]
            self.learn(slot, command)
            for peer in self.peers:
                self.send(peer, "chosen", slot=slot, command=command)

    # Learning (2.3) and the state machine (3)

    def on_chosen(self, message: Message) -> None:
        self.learn(message["slot"], message["command"])

    def learn(self, slot: int, command: Command) -> None:
        self.agree("the command in slot", slot, command)
        if slot >= len(self.log):
            self.chosen[slot] = command
        # 3: a command is executed only after all commands before it.
        while len(self.log) in self.chosen:
            command = self.chosen.pop(len(self.log))
            self.log.append(json.dumps(command))
            if command:
                answer = execute(self.store, command)
                if answer and self.role == "leader":
                    self.reply(command["client"], answer[0], **answer[1])

    def send_heartbeats(self) -> None:
        for peer in self.peers:
            self.send(peer, "heartbeat", n=self.promised, length=len(self.log))
        self.set_timer("heartbeat", self.params.get("heartbeat_interval", HEARTBEAT_INTERVAL))

    def on_heartbeat(self, message: Message) -> None:
        if message["n"] == self.promised:
            self.await_leader()
            gaps = (slot for slot in range(len(self.log), message["length"]) if slot not in self.chosen)
            if slots := list(islice(gaps, ALPHA)):
                self.send(message.src, "ask", slots=slots)

    def on_ask(self, message: Message) -> None:
        for slot in message["slots"]:
            if slot < len(self.log):  # a restart may have shortened the log since the heartbeat
                self.send(message.src, "chosen", slot=slot, command=json.loads(self.log[slot]))

    # Clients (3)

    def on_read(self, message: Message) -> None:
        leader = self.node_ids[self.promised % len(self.node_ids)]
        if self.role == "leader":
            self.submit(request_of(message))
        elif self.promised >= 0 and leader != self.id:
            self.send(leader, "forward", command=request_of(message))
        else:  # the outcome is unknown: a copy of this request may yet reach a leader
            self.reply(message, "error", code=0, text="no leader is known")

    on_write = on_cas = on_read

    def on_forward(self, message: Message) -> None:
        if self.role == "leader":
            self.submit(message["command"])

    def submit(self, command: Command) -> None:
        self.queue.append(command)
        self.propose()


class ProposesItsOwnValues(Paxos):
    """Wrong: a new leader ignores what the acceptors report, and so replaces a command that was chosen."""

    def reported_commands(self) -> dict[int, Command]:
        return {}


class BreaksItsPromise(Paxos):
    """Wrong: an acceptor accepts any number, so a deposed leader can still have a command chosen."""

    def may_accept(self, n: int) -> bool:
        return True


_CALM = {
    "workload": "lin-kv",
    "duration": 2,
    "heal_time": 1,
    "op_timeout": 0.05,
    "key_count": 1,
    "election_timeout": (0.1, 0.2),
    "heartbeat_interval": 0.04,
    "retry_timeout": 0.04,
}
_FAULTS = {**_CALM, "loss": 0.1, "duplicate": 0.05, "crash_rate": 0.5, "partition_rate": 2}

CASES: list[Case] = [
    (Paxos, {**_FAULTS, "sometimes": [has_leader]}, None),
    (ProposesItsOwnValues, _FAULTS, "nodes_agree"),
    (BreaksItsPromise, {**_CALM, "loss": 0.1, "partition_rate": 5}, "nodes_agree"),
]
SCOPE: dict[str, int | str] = {"strategy": "swarm"}
