"""The mix of requests of a cluster, and how a compare-and-set that finds another value is counted."""

import collections
import math

import pytest

import distlab as dl


class Register(dl.Node):
    """A store on one node, without compare-and-set. It counts its requests by type."""

    def on_start(self):
        self.values, self.asked = {}, {}

    def on_message(self, message):
        self.asked[message.type] = self.asked.get(message.type, 0) + 1
        super().on_message(message)

    def on_read(self, message):
        self.reply(message, "read_ok", value=self.values.get(message["key"]))

    def on_write(self, message):
        self.values[message["key"]] = message["value"]
        self.reply(message, "write_ok")


class Store(Register):
    def on_cas(self, message):
        if self.values.get(message["key"]) != message["from"]:
            self.reply(message, "error", code=22 if message["key"] in self.values else 20)
            return
        self.values[message["key"]] = message["to"]
        self.reply(message, "cas_ok")


class RefusesCas(Register):
    def on_cas(self, message):
        self.reply(message, "error", code=10)


class Counts(dl.Node):
    """Refuses every request, and counts those of the main phase by type; a transaction by its steps."""

    def on_start(self):
        self.asked = []

    def on_message(self, message):
        if self.now < self.params.duration and message.type != "topology":
            is_txn = message.type == "txn"
            self.asked += [step[0] for step in message["txn"]] if is_txn else [message.type]
        self.reply(message, "error", code=11)


def assert_share(count, total, expected):
    assert abs(count - total * expected) <= 4 * math.sqrt(total * expected * (1 - expected))


@pytest.mark.parametrize(
    ("mix", "reads", "cas"),
    [
        ({}, 0.4, 0.4),
        ({"cas_fraction": 0}, 2 / 3, 0),
        ({"read_fraction": 0.7}, 0.7, 0.2),
        ({"read_fraction": 0.7, "cas_fraction": 0.3}, 0.7, 0.3),
        ({"read_fraction": 0, "cas_fraction": None}, 0, 2 / 3),
    ],
)
def test_lin_kv_sends_the_chosen_shares(mix, reads, cas):
    run = dl.Cluster([Store], workload="lin-kv", client_pace=400, duration=5, heal_time=0, **mix).run()
    asked = collections.Counter(run.nodes["n0"]["asked"])
    assert asked.total() > 1000
    assert_share(asked["read"], asked.total(), reads)
    assert_share(asked["cas"], asked.total(), cas)


READS = {
    "broadcast": ["read"], "g-set": ["read"], "g-counter": ["read"], "pn-counter": ["read"],
    "txn-list-append": ["r"], "txn-rw-register": ["r"], "kafka": ["poll", "list_committed_offsets"],
    "atomic-commit": ["status"],
}  # fmt: skip


@pytest.mark.parametrize("workload", READS)
@pytest.mark.parametrize("share", [0, 0.85])
def test_every_workload_with_reads_takes_read_fraction(workload, share):
    run = dl.Cluster([Counts], workload=workload, read_fraction=share, duration=5, heal_time=0).run()
    asked = run.nodes["n0"]["asked"]
    assert len(asked) > 300
    assert_share(sum(kind in READS[workload] for kind in asked), len(asked), share)


@pytest.mark.parametrize("workload", [*READS, "lin-kv"])
@pytest.mark.parametrize("share", [0, 1])
def test_a_search_leaves_out_what_the_mix_leaves_out(workload, share):
    sent = set()

    class Records(dl.Node):
        def on_message(self, message):
            if message.type == "topology":
                self.reply(message, "topology_ok")
                return
            is_txn = message.type == "txn"
            sent.update([step[0] for step in message["txn"]] if is_txn else [message.type])

    cluster = dl.Cluster([Records], workload=workload, clients=2)
    found = dl.search_schedules(cluster.replace(read_fraction=share), timeouts=0)
    reads = set(READS.get(workload, ["read"]))
    if workload == "atomic-commit":
        sent -= {"read", "commit"} if share == 1 else {"read"}  # the final read; a status needs one commit
    if share == 1:
        assert sent == reads
    elif workload in ("lin-kv", "txn-list-append", "txn-rw-register", "atomic-commit"):
        assert sent and not sent & reads
    else:  # the final reads are still sent
        assert sent - reads
        assert found.states < dl.search_schedules(cluster, timeouts=0).states


def test_a_store_without_cas_is_valid_without_cas_in_the_mix():
    cluster = dl.Cluster([Register], workload="lin-kv", cas_fraction=0)
    run = cluster.run()
    assert (run.valid, run.availability, run.success_ratio) == (True, 1, 1)
    found = dl.search_schedules(cluster, operations=3)
    assert found.holds
    assert "No cas" not in str(found)


def test_a_store_that_refuses_cas_is_told_of_the_option():
    run = dl.Cluster([RefusesCas], workload="lin-kv").run()
    assert run.valid is None
    assert run.why.endswith("set cas_fraction=0.")
    assert run.success_ratio == run.availability < 0.7


def test_a_cas_that_finds_another_value_is_a_success():
    run = dl.Cluster([Store], workload="lin-kv").run()
    assert (run.valid, run.availability, run.success_ratio) == (True, 1, 1)
    assert run.results["ok_fraction"] < 0.75


def test_a_node_cannot_take_the_mix_for_its_own_parameter():
    class Own(Store):
        def on_start(self):
            super().on_start()
            self.share = self.params.read_fraction

    with pytest.raises(dl.NodeError, match="read_fraction is a setting of the cluster"):
        dl.Cluster([Own], workload="lin-kv", read_fraction=0.9, duration=1).run()
    assert dl.Cluster([Own], read_fraction="most").run().nodes["n0"]["share"] == "most"


@pytest.mark.parametrize(
    ("mix", "message"),
    [
        ({"read_fraction": 1.5}, "read_fraction must be a number from 0 to 1, not 1.5"),
        ({"cas_fraction": "some"}, 'cas_fraction must be a number from 0 to 1, not "some"'),
        ({"read_fraction": math.nan}, "read_fraction must be a number from 0 to 1, not NaN"),
        ({"read_fraction": 0.8, "cas_fraction": 0.4}, r"read_fraction \+ cas_fraction = 1.2 is above 1"),
    ],
)
def test_a_wrong_mix_is_refused(mix, message):
    with pytest.raises(ValueError, match=message):
        dl.Cluster([Store], workload="lin-kv", **mix).run()
