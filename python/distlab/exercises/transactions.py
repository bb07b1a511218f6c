"""Transactions: several reads and writes that take effect together.

Workloads `"txn-list-append"` and `"txn-rw-register"`. Clients send `{"type": "txn", "txn": STEPS}`. A step is

- `["r", K, null]`: read key K, which is null until its first write;
- `["append", K, V]`: append V to the list of K (first workload);
- `["w", K, V]`: set K to V (second workload).

Run the steps in order, and reply `txn_ok` with `txn`: the same steps, with the values of the reads filled in.
An `error` with code 30 says that the transaction was aborted and had no effect.

The history must be strictly serializable, unless the option `consistency_models` names a weaker level. You
may use the service `"lin-kv"`. Nodes may crash, and messages may be lost, repeated and reordered. Two of the
wrong solutions are correct at a weaker level, which `CASES` shows too.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from distlab.exercises.key_value import OneRegister

if TYPE_CHECKING:
    from distlab._nodes.message import Message
    from distlab.exercises import Case
    from distlab.exercises._services import Job
    from distlab.exercises.key_value import Answer, Root


class Optimistic(OneRegister):
    """The store of `key_value`: a transaction commits if nothing has changed since its snapshot."""

    def on_txn(self, message: Message) -> None:
        self.begin({"request": dict(message.body), "client": list(message.address)})

    def only_reads(self, request: dict[str, Any]) -> bool:
        return all(function == "r" for function, _, _ in request["txn"])

    def execute(self, data: dict[str, Any], job: Job) -> Answer:
        done = []
        for function, key, value in job["request"]["txn"]:
            if function == "append":
                data[str(key)] = [*data.get(str(key), []), value]
            elif function == "w":
                data[str(key)] = value
            done.append([function, key, data.get(str(key)) if function == "r" else value])
        return "txn_ok", {"txn": done}


class ChecksOnlyItsWrites(Optimistic):
    """Wrong, with write skew: it keeps its old reads unless a key that it writes has changed.

    This is snapshot isolation.
    """

    def attempt(self, job: Job, root: Root) -> None:
        written = [str(key) for function, key, _ in job["request"]["txn"] if function != "r"]
        if "snapshot" not in job or any(job["snapshot"].get(key) != root["data"].get(key) for key in written):
            job = {**job, "snapshot": root["data"]}
        super().attempt(job, root)

    def execute(self, data: dict[str, Any], job: Job) -> Answer:
        super().execute(data, job)
        return super().execute(dict(job["snapshot"]), job)


class ReadsFromItsCache(Optimistic):
    """Wrong, with stale reads: a transaction that only reads gets the last snapshot that this node fetched.

    This is serializable, but not in the order of real time.
    """

    def on_start(self) -> None:
        super().on_start()
        self.cache: Root = {"data": {}, "last": {}}

    def begin(self, job: Job) -> None:
        if self.only_reads(job["request"]):
            self.attempt(job, self.cache)
        else:
            super().begin(job)

    def attempt(self, job: Job, root: Root) -> None:
        self.cache = root
        super().attempt(job, root)


class AbortsWhenTheSwapFails(Optimistic):
    """Wrong when a reply is lost: the repeat of a successful swap fails, so it reports a false abort."""

    def committed(self, job: Job, reply: Message) -> None:
        self.answer(job, ("error", {"code": 30}) if reply.type == "error" else job["answer"])


_LISTS = {
    "workload": "txn-list-append",
    "duration": 0.5,
    "heal_time": 0.2,
    "client_pace": 500,
    "op_timeout": 0.05,
}
_REGISTERS = {**_LISTS, "workload": "txn-rw-register"}
_CROWDED = {**_LISTS, "clients": 6, "client_pace": 2000, "duration": 0.15, "heal_time": 0.05}
_ROUGH = {"loss": 0.05, "duplicate": 0.1, "reorder": 0.1, "crash_rate": 3}

CASES: list[Case] = [
    (Optimistic, {**_LISTS, **_ROUGH}, None),
    (Optimistic, {**_REGISTERS, **_ROUGH}, None),
    (ChecksOnlyItsWrites, _CROWDED, "strict_serializable"),
    (ChecksOnlyItsWrites, {**_CROWDED, "consistency_models": "snapshot_isolation"}, None),
    (ReadsFromItsCache, _REGISTERS, "strict_serializable"),
    (ReadsFromItsCache, {**_REGISTERS, "consistency_models": "serializable"}, None),
    (
        AbortsWhenTheSwapFails,
        {**_LISTS, "loss": 0.1, "consistency_models": "read_committed"},
        "read_committed",
    ),
]
SCOPE: dict[str, int] = {"timeouts": 1}
