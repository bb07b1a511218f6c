"""A linearizable key-value store on PBFT, in which some replicas lie.

Task: serve the workload ``lin-kv`` from 3f + 1 nodes, of which f may be a `Liar`. Every history must be
linearizable while messages are lost, duplicated and delayed, and the store must replace a primary that does
not order its requests. Nothing is on disk, so a node that crashes counts as one of the f.

Hints: believe nothing that fewer than f + 1 replicas say. Any two quorums of 2f + 1 share a correct replica,
which votes only once. Report each executed request with ``self.agree``. The rules are those of Castro and
Liskov, "Practical Byzantine Fault Tolerance" (1999); section numbers below refer to that paper.

Signatures are assumed, not computed. Nobody can fake ``message.src``. Where the paper passes on signed
messages as a proof, a node passes on only what they prove, and a liar may withhold that but never invents it.
Nor does it invent requests, so the name of a request can stand for its digest.

The workload's client talks to one node and believes it. So each node also runs the paper's `Client`, which
waits for f + 1 matching replies. That part stands for a library on the client's machine, and is honest even
in a liar. It sends to its own node as to any other, so a request costs 1 + 2n(n - 1) + n messages among n
nodes, and five message delays, plus the way from the workload's client and back.

The solution leaves out the high water mark, batches, the optimizations of section 5, and sending a reply
again. A checkpoint has no digest: a replica that is behind takes a state that f + 1 replicas send it. Lost
votes are not sent again. A view change makes up for them, so the primary has a timer too, unlike the paper's.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab import Node
from distlab.exercises._registers import Answer, execute, request_of

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case

Request = dict[str, Any]  # None in its place is the null request, which does nothing

TIMEOUT = 0.3  # of a client, and the first one of a replica
CHECKPOINT_INTERVAL = 100  # requests, unless the cluster has the parameter checkpoint_interval


def digest(request: Request | None) -> str:
    return "null" if request is None else "{} {}".format(*request["client"])


def count(votes: dict[str, Any], choice: object) -> int:
    """The number of different replicas that have voted for this choice."""
    return list(votes.values()).count(choice)


class Client(Node):
    """The paper's client (4.1), on behalf of the workload's clients that talk to this node."""

    def on_start(self) -> None:
        self.f = (len(self.node_ids) - 1) // 3
        self.known_view = 0
        self.pending: dict[str, dict[str, Any]] = {}  # by client: its request, and the replies so far

    def primary(self, view: int) -> str:
        return self.node_ids[view % len(self.node_ids)]

    def on_read(self, message: Message) -> None:
        if message.src not in self.pending:
            self.set_timer(message.src, TIMEOUT)
        request = {**request_of(message), "via": self.id}
        self.pending[message.src] = {"request": request, "results": {}, "views": []}
        self.send(self.primary(self.known_view), "request", request=request)

    on_write = on_cas = on_read

    def on_timer(self, name: str) -> None:
        for replica in self.node_ids:  # 4.1: without replies in time, the request goes to all replicas
            self.send(replica, "request", request=self.pending[name]["request"])
        self.set_timer(name, TIMEOUT)

    def replies_needed(self) -> int:
        return self.f + 1  # 4.1: at least one of them is from a correct replica

    def on_reply(self, message: Message) -> None:
        client = message["client"][0]
        pending = self.pending.get(client)
        if pending is None or pending["request"]["client"] != message["client"]:
            return
        pending["results"][message.src] = message["result"]
        pending["views"].append(message["view"])
        if count(pending["results"], message["result"]) >= self.replies_needed():
            kind, fields = message["result"]
            self.reply(message["client"], kind, **fields)
            self.known_view = max(self.known_view, min(pending["views"]))
            del self.pending[client]
            self.cancel(client)


class PBFT(Client):
    """A replica. As in the paper, n is a sequence number."""

    def on_start(self) -> None:
        super().on_start()
        self.store: dict[str, Any] = {}
        self.log: dict[tuple[int, int], dict[str, Any]] = {}  # by view and n
        self.prepared: dict[int, list[Any]] = {}  # by n: [view, n, request] of the latest view
        self.committed: dict[int, Request | None] = {}  # by n, until it is executed
        self.waiting: dict[str, Request] = {}  # by client: a request that is not yet executed
        self.assigned = 0  # of a primary: the last n that it has given to a request
        self.executed = 0  # the last n that was applied to `store`
        self.stable = 0  # n of the last stable checkpoint: the low water mark
        self.checkpoints: dict[int, dict[str, Any]] = {}  # by n: a copy of `store`
        self.checkpoint_votes: dict[int, set[str]] = {}  # by n
        self.fetched: dict[str, list[Any]] = {}  # by replica: [n, store]
        self.view_changes: dict[str, dict[str, Any]] = {}  # by replica: its latest
        self.timeout = TIMEOUT
        self.enter_view(0)

    def on_restart(self) -> None:
        self.on_start()
        self.start_view_change(1)  # it has forgotten its votes, so it sits out until the next view begins

    def quorum(self) -> int:
        return (len(self.node_ids) + self.f) // 2 + 1  # 2f + 1 of 3f + 1, and also right for other sizes

    def is_primary(self) -> bool:
        return self.primary(self.view) == self.id

    def multicast(self, kind: str, **fields: Any) -> None:
        for peer in self.peers:
            self.send(peer, kind, **fields)

    def slot(self, view: int, n: int) -> dict[str, Any]:
        """What the log has for a view and a sequence number. The pre-prepare adds the key "request"."""
        return self.log.setdefault((view, n), {"prepare": {}, "commit": {}})

    # Normal-case operation (4.2)

    def on_request(self, message: Message) -> None:
        request = message["request"]
        client, timestamp = request["client"]
        is_known = client in self.waiting and timestamp <= self.waiting[client]["client"][1]
        if is_known or self.is_executed(request):
            return
        was_idle = not self.waiting
        self.waiting[client] = request
        if not self.is_active:
            return
        if was_idle:
            self.restart_timer()
        if self.is_primary():
            self.order(request)
        else:  # 4.1: a backup relays the request to the primary
            self.send(self.primary(self.view), "request", request=request)

    def is_executed(self, request: Request) -> bool:
        client, timestamp = request["client"]
        return timestamp <= self.store.get(f"last of {client}", -1)

    def order(self, request: Request) -> None:
        self.assigned += 1
        self.slot(self.view, self.assigned)["request"] = request
        self.multicast("pre-prepare", view=self.view, n=self.assigned, request=request)
        self.advance(self.view, self.assigned)

    def on_pre_prepare(self, message: Message) -> None:
        view, n = message["view"], message["n"]
        if message.src == self.primary(view) and n > self.stable:
            # A backup accepts only one request for a view and a sequence number.
            self.slot(view, n).setdefault("request", message["request"])
            self.advance(view, n)

    def on_prepare(self, message: Message) -> None:
        view, n = message["view"], message["n"]
        if message.src != self.primary(view) and n > self.stable:
            self.slot(view, n)["prepare"][message.src] = message["digest"]
            self.advance(view, n)

    def on_commit(self, message: Message) -> None:
        view, n = message["view"], message["n"]
        if n > self.stable:
            self.slot(view, n)["commit"][message.src] = message["digest"]
            self.advance(view, n)

    def advance(self, view: int, n: int) -> None:
        """Take the steps that the log now allows. Messages of a later view wait there until it begins."""
        slot = self.slot(view, n)
        if view != self.view or not self.is_active or "request" not in slot:
            return
        request = slot["request"]
        choice = digest(request)
        if not self.is_primary():
            self.vote("prepare", n, choice)
        # prepared: the pre-prepare, and 2f matching prepares from different backups.
        if 1 + count(slot["prepare"], choice) >= self.quorum():
            self.prepared[n] = [view, n, request]
            self.vote("commit", n, choice)
            # committed-local: prepared, and 2f + 1 matching commits, of which one may be its own.
            if count(slot["commit"], choice) >= self.quorum() and n > self.executed:
                self.committed[n] = request
                self.execute_in_order()

    def vote(self, phase: str, n: int, choice: str) -> None:
        votes = self.slot(self.view, n)[phase]
        if self.id not in votes:
            votes[self.id] = choice
            self.multicast(phase, view=self.view, n=n, digest=choice)

    def execute_in_order(self) -> None:
        while self.executed + 1 in self.committed:
            self.executed += 1
            request = self.committed.pop(self.executed)
            self.report(self.executed, request)
            if request and (result := execute(self.store, request)):
                self.send_result(request, result)
                self.timeout = TIMEOUT
                self.stop_waiting(request["client"][0])
            if self.executed % self.params.get("checkpoint_interval", CHECKPOINT_INTERVAL) == 0:
                self.take_checkpoint()

    def report(self, n: int, request: Request | None) -> None:
        self.agree("the request with sequence number", n, digest(request))

    def send_result(self, request: Request, result: Answer) -> None:
        self.send(request["via"], "reply", view=self.view, client=request["client"], result=result)

    def stop_waiting(self, client: str) -> None:
        if client in self.waiting and self.is_executed(self.waiting[client]):
            del self.waiting[client]
            if self.is_active:
                self.restart_timer()

    # Garbage collection (4.3)

    def take_checkpoint(self) -> None:
        self.checkpoints[self.executed] = dict(self.store)
        self.multicast("checkpoint", n=self.executed)
        self.count_checkpoint(self.id, self.executed)

    def on_checkpoint(self, message: Message) -> None:
        self.count_checkpoint(message.src, message["n"])

    def count_checkpoint(self, replica: str, n: int) -> None:
        if n > self.stable:
            self.checkpoint_votes.setdefault(n, set()).add(replica)
            if len(self.checkpoint_votes[n]) >= self.quorum():  # 2f + 1 messages prove a checkpoint
                self.make_stable(n)

    def make_stable(self, stable: int) -> None:
        self.stable = stable
        self.log = {(view, n): slot for (view, n), slot in self.log.items() if n > stable}
        self.prepared = {n: proof for n, proof in self.prepared.items() if n > stable}
        self.checkpoint_votes = {n: votes for n, votes in self.checkpoint_votes.items() if n > stable}
        self.checkpoints = {n: store for n, store in self.checkpoints.items() if n >= stable}
        if self.executed < stable:  # 4.4: a replica obtains a missing checkpoint from the others
            self.multicast("fetch", n=stable)

    def on_fetch(self, message: Message) -> None:
        if message["n"] in self.checkpoints:
            self.send(message.src, "state", checkpoint=[message["n"], self.checkpoints[message["n"]]])

    def on_state(self, message: Message) -> None:
        self.fetched[message.src] = message["checkpoint"]
        n, store = message["checkpoint"]
        if n > self.executed and count(self.fetched, [n, store]) > self.f:
            self.executed = n
            self.store = dict(store)
            self.checkpoints[n] = dict(store)
            self.committed = {later: request for later, request in self.committed.items() if later > n}
            for client in list(self.waiting):
                self.stop_waiting(client)
            self.execute_in_order()

    # View changes (4.4, 4.5.2)

    def restart_timer(self) -> None:
        if self.waiting:  # 4.4: the timer runs while a request waits to be executed
            self.set_timer("view", self.timeout)
        else:
            self.cancel("view")

    def on_timer(self, name: str) -> None:
        if name != "view":
            super().on_timer(name)
        elif self.is_active or len(self.views_wanted(self.view)) >= self.quorum():
            self.start_view_change(self.view + 1)
            self.timeout *= 2  # 4.5.2: each view that fails is given twice as long as the last
        else:  # 4.5.2: it goes no further until 2f + 1 replicas have come this far
            self.start_view_change(self.view)

    def views_wanted(self, least: int) -> list[int]:
        return [change["view"] for change in self.view_changes.values() if change["view"] >= least]

    def start_view_change(self, view: int) -> None:
        self.view = view
        self.is_active = False  # it takes no part in the three phases until the new view begins
        self.show("view change")
        self.set_timer("view", self.timeout)
        self.view_changes[self.id] = {"view": view, "stable": self.stable, "prepared": self.proofs()}
        self.multicast("view-change", change=self.view_changes[self.id])
        self.announce_view()

    def proofs(self) -> list[list[Any]]:
        """The paper's set P: the requests that have prepared here since the stable checkpoint."""
        return [list(proof) for proof in self.prepared.values()]

    def on_view_change(self, message: Message) -> None:
        change = message["change"]
        if change["view"] >= self.view_changes.get(message.src, change)["view"]:
            self.view_changes[message.src] = change
        later_views = self.views_wanted(self.view + 1)
        if len(later_views) > self.f:  # 4.5.2: f + 1 replicas are ahead, so it joins the smallest view
            self.start_view_change(min(later_views))
        else:
            self.announce_view()

    def announce_view(self) -> None:
        changes = [change for change in self.view_changes.values() if change["view"] == self.view]
        if self.is_primary() and not self.is_active and len(changes) >= self.quorum():
            self.multicast("new-view", view=self.view, changes=changes)
            self.install_view(self.view, changes)

    def on_new_view(self, message: Message) -> None:
        view = message["view"]
        is_new = view > self.view or (view == self.view and not self.is_active)
        if is_new and message.src == self.primary(view) and len(message["changes"]) >= self.quorum():
            self.install_view(view, message["changes"])

    def install_view(self, view: int, changes: list[dict[str, Any]]) -> None:
        """Compute the paper's set O from its set V, as the primary and every backup do."""
        proofs = sorted((proof for change in changes for proof in change["prepared"]), key=lambda p: p[0])
        requests = {n: request for _, n, request in proofs}  # for each n, the highest view wins
        min_s = max(change["stable"] for change in changes)
        max_s = max([min_s, *requests])
        self.make_stable(max(min_s, self.stable))
        for n in range(self.stable + 1, max_s + 1):
            self.slot(view, n)["request"] = requests.get(n)  # the null request fills a gap
        self.assigned = max_s
        self.enter_view(view)

    def enter_view(self, view: int) -> None:
        self.view = view
        self.is_active = True
        self.show("leader" if self.is_primary() else "backup")
        self.restart_timer()
        for slot_view, n in sorted(self.log):
            if n > self.stable:
                self.advance(slot_view, n)
        if self.is_primary():
            for request in list(self.waiting.values()):
                self.order(request)


class Liar(PBFT):
    """A faulty replica: it equivocates as a primary, votes for anything, and reports false results."""

    def multicast(self, kind: str, **fields: Any) -> None:
        if kind == "pre-prepare":  # some backups get the request, and the others get the null request
            for peer in self.peers:
                request = self.random.choice([fields["request"], None])
                self.send(peer, kind, view=fields["view"], n=fields["n"], request=request)
        elif kind not in ("prepare", "commit"):  # its votes come from `echo`
            super().multicast(kind, **fields)

    def on_pre_prepare(self, message: Message) -> None:
        request = message["request"]
        self.echo(message, digest(request))
        if request and request["type"] == "read":  # a false result needs no votes, so it arrives first
            super().send_result(request, ("read_ok", {"value": -1}))
        super().on_pre_prepare(message)

    def on_prepare(self, message: Message) -> None:
        self.echo(message, message["digest"])
        super().on_prepare(message)

    def echo(self, message: Message, choice: str) -> None:
        """Vote in both phases for whatever the sender believes, once, so that two liars come to an end."""
        view, n = message["view"], message["n"]
        told = self.slot(view, n).setdefault("told", set())
        if message.src not in told:
            told.add(message.src)
            self.send(message.src, "prepare", view=view, n=n, digest=choice)
            self.send(message.src, "commit", view=view, n=n, digest=choice)

    def send_result(self, request: Request, result: Answer) -> None:
        """It keeps true results to itself."""

    def proofs(self) -> list[list[Any]]:
        return []  # in a view change, it hides what has prepared

    def report(self, n: int, request: Request | None) -> None:
        """Only correct replicas have to agree."""


class CountsToFPlusOne(PBFT):
    """Wrong: two quorums of f + 1 may share only a liar, which votes in both."""

    def quorum(self) -> int:
        return self.f + 1


class TrustsOneReply(PBFT):
    """Wrong: the replicas agree, but the first reply may come from a liar."""

    def replies_needed(self) -> int:
        return 1


class ForgetsWhatPrepared(PBFT):
    """Wrong: the new view gives another request a sequence number that some replica has already executed."""

    def proofs(self) -> list[list[Any]]:
        return []


def _case(node: type[PBFT], liar: int, broken: str | None = None) -> Case:
    """Four nodes, of which the one with the index `liar` lies. The first primary is n0."""
    nodes = [Liar if index == liar else node for index in range(4)]
    run = {"workload": "lin-kv", "duration": 1.5, "heal_time": 1, "client_pace": 20, "partition_rate": 1}
    return node, {**run, "nodes": nodes, "crash_rate": 0, "checkpoint_interval": 8}, broken


CASES: list[Case] = [
    _case(PBFT, liar=0),
    _case(PBFT, liar=3),
    _case(CountsToFPlusOne, liar=0, broken="nodes_agree"),
    _case(TrustsOneReply, liar=3, broken="linearizable"),
    _case(ForgetsWhatPrepared, liar=0, broken="nodes_agree"),
]
SCOPE: dict[str, int | str] = {"strategy": "swarm"}
