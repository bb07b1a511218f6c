"""A class of nodes as a design: its costs against calculations by hand, its clients, and its checks."""

import math

import pytest

import distlab as dl
from distlab.exercises.primary_backup import PrimaryBackup
from distlab.exercises.raft import Raft

BED = "lab.testbed"
FREE = {"processing": None, "node_bandwidth": None, "fsync": None, "delay": "1ms", "keys": 5}
SHORT = {"warmup": 0.2, "duration": 1.2}
ROUND_TRIPS = {
    "paris": {"paris": 2, "rome": 20, "oslo": 30},
    "rome": {"rome": 2, "oslo": 40},
    "oslo": {"oslo": 2},
}


class Single(dl.Node):
    """Each machine has a store of its own, and n0 shows itself as the leader."""

    def on_start(self):
        self.store = {}
        self.show("leader" if self.id == "n0" else self.id)

    def on_read(self, message):
        if message["key"] in self.store:
            self.reply(message, "read_ok", value=self.store[message["key"]])
        else:
            self.reply(message, "error", code=20)

    def on_write(self, message):
        self.store[message["key"]] = message["value"]
        self.save()
        self.reply(message, "write_ok")

    def save(self):
        self.persist("store")


GROUPED = dl.setup(Single, storage="async")


class Nearest(Single):
    reads_go_to = writes_go_to = None


class Split(Single):
    reads_go_to = "n2"


@pytest.mark.parametrize(
    ("costs", "capacity", "bottleneck"),
    [
        ({"processing": "1ms"}, 1 / 1e-3, "processor"),
        # A write has 64 bytes of headers, about 46 of text, and its value.
        ({"node_bandwidth": 1e7, "value_size": 10_000}, 1e7 / (64 + 46 + 10_000), "network card"),
        ({"fsync": "10ms", "fsync_bytes": 10_000, "value_size": 984}, 10_000 / (0.01 * (984 + 16)), "disk"),
    ],
)
def test_each_resource_has_the_capacity_that_a_calculation_gives(costs, capacity, bottleneck):
    run = dl.run(BED, model=GROUPED, clients=50, read_fraction=0, **FREE | SHORT | costs)
    assert run.throughput == pytest.approx(capacity, rel=0.01)
    assert (run["bottleneck"], run.bottleneck_node) == (bottleneck, 0)


def count_values_per_request(model, **settings):
    """How many values the messages of a request carry, from the bytes at two sizes of a value."""
    settings = FREE | {"arrival_rate": 100, "warmup": 0, "duration": 0.5} | settings
    small, large = (dl.run(BED, model=model, value_size=size, **settings) for size in (100, 100_100))
    return (large.bytes - small.bytes) / 100_000 / (small.offered * 0.5)


@pytest.mark.parametrize("design", [Single, "consensus.raft"])
def test_a_read_of_an_unwritten_key_carries_a_value(design):
    assert count_values_per_request(design, read_fraction=1) == pytest.approx(1, abs=0.05)


class Copies(Single):
    """Sends each write to n1 in the form that `params.form` names."""

    def on_write(self, message):
        value = message["value"]
        forms = {
            "list": (message["key"], value),
            "text": f"{message['key']}={value}",
            "twice": {str(value): value},
            "counters": {"value": 2**20 + 1, "time": 10**12, "share": value / 1e15, "code": 200},
        }
        self.send("n1", "copy", op=forms[self.params.form])
        self.reply(message, "write_ok")

    def on_copy(self, message):
        self.store[0] = message["op"]
        self.save()


@pytest.mark.parametrize(("form", "copies"), [("list", 1), ("text", 1), ("twice", 2), ("counters", 0)])
def test_a_value_is_weighed_wherever_it_stands(form, copies):
    design = dl.setup(Copies, form=form)
    assert count_values_per_request(design, read_fraction=0) == pytest.approx(1 + copies, abs=0.05)
    # The disk of n1 takes 1 MB/s, and gets each value once with its header.
    disk = {"fsync": "1ms", "fsync_bytes": 1000, "value_size": 984, "arrival_rate": 100, "read_fraction": 0}
    run = dl.run(BED, model=design, keep="machines", **FREE | SHORT | disk)
    expected = run.offered * (1000 if copies else 16) / 1e6
    assert run["machines.1.disk_bandwidth"] == pytest.approx(expected, rel=0.05)


def test_a_closed_loop_is_overloaded_only_if_most_requests_fail():
    card = FREE | SHORT | {"node_bandwidth": 1e6, "value_size": 10_000, "read_fraction": 0, "timeout": 0.1}
    served = dl.run(BED, model=Single, clients=5, **card)  # each waits 50 ms
    assert served.utilisation > 0.99 and not served.warnings
    with pytest.warns(dl.DistlabWarning, match="most requests fail while the network card of machine 0"):
        collapsed = dl.run(BED, model=Single, clients=20, **card)
    assert [warning.code for warning in collapsed.warnings] == ["overload"]


class Works(Single):
    def save(self):
        self.work("3ms")
        super().save()


def test_work_adds_to_the_time_of_the_processor():
    costs = {"processing": "1ms", "fsync": "50ms"}
    design = dl.setup(Works, storage="async")
    run = dl.run(BED, model=design, arrival_rate=100, read_fraction=0, keep="machines", **FREE | costs)
    # Each write takes 4 ms, and each of the 20 fsyncs in a second another 1 ms.
    assert run.table("machines")["processor"][0] == pytest.approx(run.offered * 0.004 + 20 * 0.001, rel=0.01)


def test_writes_share_an_fsync_and_their_replies_wait_for_it():
    settings = FREE | SHORT | {"fsync": "10ms", "fsync_spread": 0, "read_fraction": 0}
    alone = dl.run(BED, model=GROUPED, clients=1, **settings)
    assert alone.latency_mean == pytest.approx(0.002 + 0.010)
    # A write waits for the rest of the fsync that is under way, half of one on average, and then for its own.
    crowd = dl.run(BED, model=GROUPED, arrival_rate=2000, **settings)
    assert crowd.latency_mean == pytest.approx(0.002 + 0.005 + 0.010, rel=0.02)


@pytest.mark.parametrize(
    ("node", "reads", "writes"),
    [(Single, [2, 20, 30], [2, 20, 30]), (Nearest, [2, 2, 2], [2, 2, 2]), (Split, [30, 40, 2], [2, 20, 30])],
)
def test_latency_by_site_is_the_round_trip_to_the_server_that_the_class_names(node, reads, writes):
    links = dl.topology(ROUND_TRIPS)
    settings = FREE | SHORT | {"arrival_rate": 200, "read_fraction": 0.5}
    run = dl.run(BED, model=node, links=links, keep="sites", **settings)
    for kind, expected in (("read", reads), ("write", writes)):
        measured = [1000 * run[f"{site}.{kind}_latency_mean"] for site in ROUND_TRIPS]
        assert measured == pytest.approx(expected)
    assert run.is_linearizable == (node is Single)
    assert (run.stale_fraction > 0) == (node is not Single)
    assert math.isnan(run.lost)


class RepliesFirst(Single):
    def on_write(self, message):
        self.store[message["key"]] = message["value"]
        self.reply(message, "write_ok")
        self.save()


@pytest.mark.parametrize("storage", ["async", pytest.param("sync", marks=pytest.mark.tier(1))])
@pytest.mark.parametrize(("node", "is_safe"), [(Single, True), (RepliesFirst, False)])
def test_a_crash_takes_back_only_what_was_not_yet_durable(node, is_safe, storage):
    crashes = dl.fault("crash", node=0, rate=10, lasts="5ms")
    settings = {"nodes": 1, "fsync": "20ms", "keys": 20, "read_fraction": 0.7, "timeout": 0.1}
    settings |= {"arrival_rate": 100} if storage == "sync" else {}
    run = dl.run(BED, model=dl.setup(node, storage=storage), faults=crashes, **settings | SHORT)
    assert run.is_linearizable == is_safe


def test_clients_leave_a_server_that_has_crashed():
    crash = dl.fault("crash", node=0, at=0.3)
    for node in (Single, Nearest):
        # Only the few requests of the first milliseconds fail, not a third or all of them.
        assert dl.run(BED, model=node, faults=crash, **FREE | SHORT).success_ratio > 0.99


class Forgetful(Single):
    """Ignores the first copy of each request."""

    def on_message(self, message):
        seen = vars(self).setdefault("seen", set())
        if tuple(message.address) in seen:
            super().on_message(message)
        seen.add(tuple(message.address))


def test_clients_resend_only_if_the_design_asks_for_it():
    settings = FREE | SHORT | {"arrival_rate": 20}
    assert dl.run(BED, model=Forgetful, **settings).success_ratio == 0
    run = dl.run(BED, model=dl.setup(Forgetful, retry_timeout="50ms"), **settings)
    assert (run.success_ratio, run.retry_timeout) == (1, 0.05)


def test_a_comparison_under_faults_warns_if_only_some_clients_resend():
    settings = FREE | {"arrival_rate": 20, "warmup": 0, "duration": 0.5, "reps": 1}
    crash = dl.fault("crash", node=2, at=0.3)
    with pytest.warns(dl.DistlabWarning, match="the class Single send a request once.*retry_timeout"):
        unequal = dl.sweep(BED, model=["consensus.raft", Single], faults=crash, **settings)
    assert [warning.points for warning in unequal.warnings] == [(1,)]
    chosen = [dl.setup(Single, retry_timeout=timeout) for timeout in ("300ms", None)]
    assert not dl.sweep(BED, model=["consensus.raft", *chosen], faults=crash, **settings).warnings
    assert not dl.sweep(BED, model=["consensus.raft", Single], **settings).warnings


class Refuses(Single):
    """Executes a write, but answers with an error."""

    def on_write(self, message):
        self.store[message["key"]] = message["value"]
        self.reply(message, "error", code=self.params.code)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize(("code", "may_take_effect"), [(0, True), (11, False)])
def test_only_a_definite_error_promises_that_a_write_had_no_effect(code, may_take_effect):
    run = dl.run(BED, model=dl.setup(Refuses, code=code), arrival_rate=100, **FREE | SHORT)
    assert run.is_linearizable == may_take_effect


class Disagrees(Single):
    def on_start(self):
        super().on_start()
        self.agree("the leader", None, self.id)


def test_a_disagreement_is_a_violation():
    with pytest.warns(dl.DistlabWarning, match="leader is 'n0', and afterwards n1 said that it is 'n1'"):
        assert dl.run(BED, model=Disagrees, arrival_rate=10, **FREE | SHORT).violations > 0


class Misanswers(Single):
    def on_write(self, message):
        self.reply(message, "done")


def test_a_reply_of_another_type_is_refused():
    with pytest.raises(ValueError, match=r'n0 answered a write with .*"done".*expected "write_ok"'):
        dl.run(BED, model=Misanswers, **SHORT)


class SendsInsteadOfReplying(Single):
    def on_write(self, message):
        self.send(message.src, "write_ok")


def test_a_reply_that_names_no_request_is_refused():
    with pytest.raises(ValueError, match=r'n0 sent a client .*"write_ok".*"in_reply_to".*self\.reply'):
        dl.run(BED, model=SendsInsteadOfReplying, **SHORT)


@pytest.mark.parametrize("node", [Raft, PrimaryBackup])
def test_the_solutions_of_the_exercises_survive_a_crash(node):
    crash = dl.fault("crash", node="leader" if node is Raft else 0, at=0.8)
    settings = {"arrival_rate": 100, "keys": 5, "read_fraction": 0.5, "timeout": 0.2, "warmup": 0.5}
    run = dl.run(BED, model=node, faults=crash, duration=2, **settings)
    assert run.is_linearizable == 1
    assert 0.1 < run.unavailability < 0.6
