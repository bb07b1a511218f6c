"""Key-value store on one register: many keys, linearizable, from a single key of a service.

Workload `"lin-kv"`. Clients send three requests:

- `{"type": "read", "key": K}`. Reply `read_ok` with `value`.
- `{"type": "write", "key": K, "value": V}`. Reply `write_ok`.
- `{"type": "cas", "key": K, "from": A, "to": B}`. Reply `cas_ok`, or `error` with code 22 if K is not A.

A read or cas of a key that does not exist gets `error` with code 20. Every request must appear to take effect
at one instant between its call and its reply.

The service `"lin-kv"` answers the same three requests, and its cas accepts `"create_if_not_exists": true`.
Keep all your data under one of its keys. Nodes may crash, and messages may be lost, repeated and reordered.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab.exercises._services import AsksServices, Job, swap

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case

Answer = tuple[str, dict[str, Any]]
Root = dict[str, Any]


class OneRegister(AsksServices):
    """Reads the register, runs the request on a copy, and swaps the copy in; a conflict restarts it.

    A failed swap may be the repetition of one that succeeded. So the register also holds each client's last
    request number and its answer, and no request runs twice.
    """

    service = "lin-kv"

    def on_read(self, message: Message) -> None:
        self.begin({"request": dict(message.body), "client": list(message.address)})

    def on_write(self, message: Message) -> None:
        self.on_read(message)

    def on_cas(self, message: Message) -> None:
        self.on_read(message)

    def begin(self, job: Job) -> None:
        self.ask(self.service, {"type": "read", "key": "root"}, "fetched", job)

    def fetched(self, job: Job, reply: Message) -> None:
        self.attempt(job, reply.get("value", {"data": {}, "last": {}}))

    def attempt(self, job: Job, root: Root) -> None:
        client, number = job["client"]
        last, answer = root["last"].get(client, (-1, None))
        if number == last:
            self.answer(job, answer)
        if number <= last:
            return
        data = dict(root["data"])
        answer = self.execute(data, job)
        if self.only_reads(job["request"]):
            self.answer(job, answer)
        else:
            new = {"data": data, "last": {**root["last"], client: [number, answer]}}
            self.commit({**job, "answer": answer}, root, new)

    def commit(self, job: Job, old: Root, new: Root) -> None:
        self.ask(self.service, swap("root", old, new), "committed", job)

    def committed(self, job: Job, reply: Message) -> None:
        if reply.type == "error":
            self.begin(job)
        else:
            self.answer(job, job["answer"])

    def answer(self, job: Job, answer: Answer) -> None:
        self.reply(job["client"], answer[0], **answer[1])

    def only_reads(self, request: dict[str, Any]) -> bool:
        return bool(request["type"] == "read")

    def execute(self, data: dict[str, Any], job: Job) -> Answer:
        """Change the data as the request says, and return the type and the fields of the reply."""
        request = job["request"]
        key = str(request["key"])  # names in JSON objects are strings
        if request["type"] == "write":
            data[key] = request["value"]
            return "write_ok", {}
        if key not in data:
            return "error", {"code": 20}
        if request["type"] == "read":
            return "read_ok", {"value": data[key]}
        if data[key] != request["from"]:
            return "error", {"code": 22}
        data[key] = request["to"]
        return "cas_ok", {}


class WritesWithoutComparing(OneRegister):
    """Wrong with concurrent requests: it overwrites what another node wrote since its read, for any key."""

    def commit(self, job: Job, old: Root, new: Root) -> None:
        self.ask(self.service, {"type": "write", "key": "root", "value": new}, "committed", job)


class TrustsSequentialReads(OneRegister):
    """Wrong: `seq-kv` may answer a read from an old state. No write is lost, but reads go back in time."""

    service = "seq-kv"


class TrustsLastWriteWins(OneRegister):
    """Wrong: two replicas of `lww-kv` can both accept a swap from the same value, and one swap is lost."""

    service = "lww-kv"


_CALM = {"workload": "lin-kv", "duration": 0.5, "heal_time": 0.2, "client_pace": 500, "op_timeout": 0.05}
_ROUGH = {"loss": 0.05, "duplicate": 0.1, "reorder": 0.1, "crash_rate": 3}

CASES: list[Case] = [
    (OneRegister, {**_CALM, **_ROUGH}, None),
    (WritesWithoutComparing, _CALM, "linearizable"),
    (TrustsSequentialReads, _CALM, "linearizable"),
    (TrustsLastWriteWins, _CALM, "linearizable"),
]
SCOPE: dict[str, int] = {"operations": 3, "timeouts": 0}
