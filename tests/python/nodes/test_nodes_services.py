"""The services as nodes see them, and the options of the workloads on keys, transactions and logs."""

import pytest

import distlab as dl
from distlab import exercises


class Proxy(dl.Node):
    """Passes each request on to a service, and the reply back."""

    def on_start(self) -> None:
        self.clients: list[tuple[str, int]] = []

    def on_message(self, message: dl.Message) -> None:
        body = message.body
        if "in_reply_to" in body:
            self.reply(self.clients[body.pop("in_reply_to")], body.pop("type"), **body)
        else:
            self.send_body(self.params.service, {**body, "msg_id": len(self.clients)})
            self.clients.append(message.address)


class Stamps(dl.Node):
    """Gives out the timestamps of the oracle as ids."""

    def on_start(self) -> None:
        self.clients: list[tuple[str, int]] = []

    def on_generate(self, message: dl.Message) -> None:
        self.send("lin-tso", "ts", msg_id=len(self.clients))
        self.clients.append(message.address)

    def on_ts_ok(self, message: dl.Message) -> None:
        self.reply(self.clients[message["in_reply_to"]], "generate_ok", id=message["ts"])


@pytest.mark.parametrize(
    ("service", "linearizable", "sequential"),
    [("lin-kv", True, True), ("seq-kv", False, True), ("lww-kv", False, False)],
)
def test_each_service_is_as_strong_as_its_name(service: str, linearizable: bool, sequential: bool) -> None:
    cluster = dl.Cluster(nodes=[Proxy] * 3, workload="lin-kv", service=service, duration=1, heal_time=0.1)
    run = cluster.run(seed=1)
    assert run.valid is linearizable
    assert (run.results["failures"] == 0) is linearizable
    assert bool(dl.check_linearizable(run.history, "cas_register")) is linearizable
    assert bool(dl.check_sequential(run.history, "cas_register")) is sequential


def test_timestamps_are_unique() -> None:
    assert dl.Cluster(nodes=[Stamps] * 3, workload="unique-ids", duration=1).run(seed=1).valid


def test_snapshot_isolation_shows_write_skew_and_no_lost_update() -> None:
    case = next(case for case in exercises.transactions.CASES if case[0].__name__ == "ChecksOnlyItsWrites")
    run = exercises.cluster(case, consistency_models=["snapshot-isolation", "serializable"]).run(seed=1)
    assert (run.broken, run.violations) == ("serializable", 1)
    assert run.results["g2_item"] > 0
    assert run.results["lost_update"] == run.results["g_single"] == 0


@pytest.mark.parametrize(
    ("workload", "option", "complaint"),
    [
        ("lin-kv", {"key_count": 0}, "key_count must be an integer from 1 to 1024"),
        ("kafka", {"max_writes_per_key": "many"}, "max_writes_per_key must be an integer"),
        ("txn-list-append", {"consistency_models": "read-commited"}, "such as 'read_committed'"),
        ("txn-rw-register", {"consistency_models": []}, "must be an isolation level"),
    ],
)
def test_a_bad_option_is_refused(workload: str, option: dict[str, object], complaint: str) -> None:
    with pytest.raises((ValueError, LookupError), match=complaint):
        dl.Cluster(nodes=[exercises.transactions.Optimistic], workload=workload, **option).run(seed=1)
