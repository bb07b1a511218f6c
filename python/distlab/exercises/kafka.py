"""Logs with offsets: append on any node, and let every consumer see the same messages in the same order.

Workload `"kafka"`. Each key K, a string, names a log. Clients send four requests:

- `{"type": "send", "key": K, "msg": M}`. Append M, and reply `send_ok` with its `offset`.
- `{"type": "poll", "offsets": {K: N}}`. Reply `poll_ok` with `msgs`, `{K: [[offset, M], ...]}`: any number of
  consecutive messages from offset N on.
- `{"type": "commit_offsets", "offsets": {K: N}}`: the client has processed K up to offset N. Reply
  `commit_offsets_ok`.
- `{"type": "list_committed_offsets", "keys": [K]}`. Reply `list_committed_offsets_ok` with `offsets`,
  `{K: N}`.

Offsets may have gaps, and a poll need not return the newest messages. But each offset holds one message, each
message has one offset, no poll skips a message, and in the end every acknowledged message can be polled. You
may use the services. Nodes may crash, and messages may be lost, repeated and reordered.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab.exercises._services import AsksServices, Job, swap

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case

Log = list[list[Any]]  # entries [offset, message, the request that sent it]


class LogPerRegister(AsksServices):
    """Keeps each log under one key of `lin-kv`, so that one swap chooses the offset and stores the message.

    An entry names its request, so that a repetition finds it. Committed offsets are in the weaker `seq-kv`:
    an old one only makes a consumer read some messages again.
    """

    def on_send(self, message: Message) -> None:
        self.append({"client": list(message.address), "key": message["key"], "msg": message["msg"]})

    def append(self, job: Job) -> None:
        self.ask("lin-kv", {"type": "read", "key": job["key"]}, "fetched", job)

    def fetched(self, job: Job, reply: Message) -> None:
        log = reply.get("value", [])
        for offset, _, request in log:
            if list(request) == job["client"]:
                self.reply(job["client"], "send_ok", offset=offset)
                return
        self.store({**job, "offset": len(log)}, log)

    def store(self, job: Job, log: Log) -> None:
        longer = [*log, [job["offset"], job["msg"], job["client"]]]
        self.ask("lin-kv", swap(job["key"], log, longer), "stored", job)

    def stored(self, job: Job, reply: Message) -> None:
        if reply.type == "error":
            self.append(job)
        else:
            self.reply(job["client"], "send_ok", offset=job["offset"])

    def on_poll(self, message: Message) -> None:
        reads = [{"type": "read", "key": key} for key in message["offsets"]]
        self.ask_each(
            "lin-kv", reads, "polled", {"client": list(message.address), "from": message["offsets"]}
        )

    def polled(self, job: Job) -> None:
        msgs = {
            key: sorted([offset, msg] for offset, msg, _ in log if offset >= job["from"][key])
            for key, log in job["found"].items()
        }
        self.reply(job["client"], "poll_ok", msgs=msgs)

    def on_commit_offsets(self, message: Message) -> None:
        writes = [{"type": "write", "key": key, "value": value} for key, value in message["offsets"].items()]
        self.ask_each("seq-kv", writes, "committed", {"client": list(message.address)})

    def committed(self, job: Job) -> None:
        self.reply(job["client"], "commit_offsets_ok")

    def on_list_committed_offsets(self, message: Message) -> None:
        reads = [{"type": "read", "key": key} for key in message["keys"]]
        self.ask_each("seq-kv", reads, "listed", {"client": list(message.address)})

    def listed(self, job: Job) -> None:
        self.reply(job["client"], "list_committed_offsets_ok", offsets=job["found"])

    def ask_each(self, service: str, bodies: list[dict[str, Any]], then: str, job: Job) -> None:
        """Send the bodies one by one, then call `then` with the values read in `job["found"]`."""
        job = {"found": {}, **job, "service": service, "bodies": bodies, "then": then}
        if bodies:
            self.ask(service, bodies[0], "asked_one", job)
        else:
            getattr(self, then)(job)

    def asked_one(self, job: Job, reply: Message) -> None:
        if reply.type == "read_ok":
            job["found"][job["bodies"][0]["key"]] = reply["value"]
        self.ask_each(job["service"], job["bodies"][1:], job["then"], job)


class AppendsWithoutComparing(LogPerRegister):
    """Wrong with concurrent sends: two nodes give out the same offset, and one message is overwritten."""

    def store(self, job: Job, log: Log) -> None:
        longer = [*log, [job["offset"], job["msg"], job["client"]]]
        self.ask("lin-kv", {"type": "write", "key": job["key"], "value": longer}, "stored", job)


class AppendsAgain(LogPerRegister):
    """Wrong when a reply is lost: the repeat of a successful swap fails, so the node appends again."""

    def fetched(self, job: Job, reply: Message) -> None:
        log = reply.get("value", [])
        self.store({**job, "offset": len(log)}, log)


class TakesTheOffsetFirst(LogPerRegister):
    """Wrong: offsets from `lin-tso` are unique but may be stored out of order, so a poll skips one."""

    def on_send(self, message: Message) -> None:
        job = {"client": list(message.address), "key": message["key"], "msg": message["msg"]}
        self.ask("lin-tso", {"type": "ts"}, "stamped", job)

    def stamped(self, job: Job, reply: Message) -> None:
        self.append({**job, "stamp": reply["ts"]})

    def store(self, job: Job, log: Log) -> None:
        super().store({**job, "offset": job["stamp"]}, log)


_CALM = {"workload": "kafka", "duration": 0.5, "client_pace": 500, "op_timeout": 0.05}

CASES: list[Case] = [
    (LogPerRegister, {**_CALM, "loss": 0.05, "duplicate": 0.1, "reorder": 0.1, "crash_rate": 3}, None),
    (AppendsWithoutComparing, _CALM, "inconsistent_offsets"),
    (AppendsAgain, {**_CALM, "loss": 0.1}, "duplicate"),
    (
        TakesTheOffsetFirst,
        {**_CALM, "clients": 12, "client_pace": 2000, "duration": 0.2, "key_count": 1},
        "int_poll_skip",
    ),
]
SCOPE: dict[str, int] = {"operations": 3, "timeouts": 1}
