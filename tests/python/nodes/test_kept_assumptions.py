"""A counterexample keeps what the user has stated about the network, and blames no node for a copy."""

import itertools

import pytest

import distlab as dl


def swarm(cluster, **settings):
    return dl.search_schedules(cluster, strategy="swarm", threads=1, **({"runs_max": 150} | settings))


class Store(dl.Node):
    """One durable server that executes each request once, and is then busy for 20 ms."""

    def on_start(self):
        self.values, self.done, self.is_busy = {}, {}, False

    def on_timer(self, name):
        self.is_busy = False

    def execute(self, message):
        key = str(message["key"])
        if message.type == "write":
            self.values[key] = message["value"]
            return "write_ok", {}
        return ("read_ok", {"value": self.values[key]}) if key in self.values else ("error", {"code": 20})

    def on_message(self, message):
        name = "{}.{}".format(*message.address)
        if name not in self.done:
            if self.is_busy:
                return self.reply(message, "error", code=11)
            self.is_busy = True
            self.set_timer("free", "20ms")
            self.done[name] = self.execute(message)
            self.persist("values", "done")
        kind, fields = self.done[name]
        return self.reply(message, kind, **fields)


class RefusesWhatItHasDone(Store):
    def execute(self, message):
        answer = super().execute(message)
        return ("error", {"code": 11}) if message.type == "write" else answer


class ExecutesTwice(Store):
    def on_message(self, message):
        self.done, self.is_busy = {}, False
        super().on_message(message)


def store(node, **settings):
    return dl.Cluster([node], workload="lin-kv", cas_fraction=0, key_count=1, **settings)


CHECKS = {
    "run": lambda node: store(node, duplicate=0.5, delay="exponential(20ms)").run(seed=1).valid is False,
    "swarm": lambda node: bool(swarm(store(node), seed=2, runs_max=500, shrink=False).broken),
    "search": lambda node: bool(
        dl.search_schedules(store(node), duplicates=1, operations=4, timeouts=3, clients=1).broken
    ),
}


@pytest.mark.tier(1)
@pytest.mark.parametrize("check", CHECKS)
@pytest.mark.parametrize("node", [Store, RefusesWhatItHasDone, ExecutesTwice])
def test_an_error_answers_only_one_copy_of_a_request(check, node):
    assert CHECKS[check](node) == (node is not Store)


class OwnQueue(dl.Node):
    """Sends five jobs to itself."""

    def on_start(self):
        self.sent = self.got = 0
        self.set_timer("next", "100ms")

    def on_timer(self, name):
        self.sent += 1
        self.send(self.id, "job")
        if self.sent < 5:
            self.set_timer("next", "100ms")

    def on_job(self, message):
        self.got += 1


def all_jobs_arrive(nodes):
    return all(node.got == node.sent for node in nodes.values())


def no_job_arrives_twice(nodes):
    return all(node.got <= node.sent for node in nodes.values())


def test_no_fault_of_a_run_touches_a_message_to_its_sender():
    gray = dl.fault("gray", node=0, at=0, amount=1)
    run = dl.Cluster([OwnQueue], loss=0.9, duplicate=0.9, corrupt=0.9, faults=gray).run(duration=2)
    assert run.nodes["n0"]["got"] == 5


@pytest.mark.tier(1)
def test_no_fault_of_a_search_touches_a_message_to_its_sender():
    cluster = dl.Cluster([OwnQueue] * 2, invariants=[no_job_arrives_twice])
    assert not swarm(cluster.replace(settled=[all_jobs_arrive], crash_rate=0)).broken
    assert dl.search_schedules(cluster, duplicates=1, partitions=1).holds is True
    # Shortening must not lose the first four jobs, although the failure does not need them.
    found = swarm(dl.Cluster([OwnQueue], invariants=[lambda nodes: nodes["n0"].sent < 5], crash_rate=0))
    assert found.nodes["n0"]["got"] == 4


class SendsThree(dl.Node):
    def on_start(self):
        self.got = []
        self.persist("got")
        for number in (2, 0, 1) if self.id == "n0" and not self.got else ():
            self.send("n1", "item", number=number)

    def on_item(self, message):
        self.got.append(message["number"])


def list_sequences(cluster, **scope):
    """All that n1 has received in any state of a search."""
    seen = set()

    def note(nodes):
        seen.add(tuple(nodes["n1"].got))
        return True

    assert not dl.search_schedules(cluster.replace(invariants=[note]), **scope).broken
    return seen


ANY_ORDER = {order for count in range(4) for order in itertools.permutations((2, 0, 1), count)}
WITH_GAPS = {order for count in range(4) for order in itertools.combinations((2, 0, 1), count)}
BEGINNINGS = {(2, 0, 1)[:count] for count in range(4)}


@pytest.mark.parametrize(
    ("settings", "scope", "expected"),
    [
        ({}, {}, ANY_ORDER),
        ({"ordering": "fifo"}, {}, BEGINNINGS),
        ({}, {"ordering": "fifo"}, BEGINNINGS),
        ({"links": "from=0, to=1, ordering=fifo"}, {}, BEGINNINGS),
        ({"links": "from=1, to=0, ordering=fifo"}, {}, ANY_ORDER),
        ({"ordering": "fifo", "loss": 0.1}, {}, WITH_GAPS),
        ({"ordering": "fifo"}, {"partitions": 1}, WITH_GAPS),
        ({"ordering": "fifo", "loss": 0}, {"partitions": 1}, BEGINNINGS),
    ],
)
@pytest.mark.tier(1)
@pytest.mark.filterwarnings("ignore:search_schedules ignores links")
def test_a_search_delivers_what_its_links_allow(settings, scope, expected):
    assert list_sequences(dl.Cluster([SendsThree] * 2, **settings), **scope) == expected


def test_a_counterexample_shows_the_loss_on_an_ordered_link():
    cluster = dl.Cluster([SendsThree] * 2, invariants=[lambda nodes: nodes["n1"].got != [0]], ordering="fifo")
    found = dl.search_schedules(cluster, partitions=1)
    assert "item (number 2) from n0 to n1 is lost" in found.steps
    assert "ordering" not in found.ignored and found.replay().broken


class TellsOnce(dl.Node):
    """A broadcast without retries."""

    def on_start(self):
        self.elements = set()

    def on_add(self, message):
        self.elements.add(message["element"])
        for peer in self.peers:
            self.send(peer, "tell", element=message["element"])
        self.reply(message, "add_ok")

    def on_tell(self, message):
        self.elements.add(message["element"])

    def on_read(self, message):
        self.reply(message, "read_ok", value=sorted(self.elements))


@pytest.mark.tier(1)
@pytest.mark.parametrize(
    ("settings", "holds"),
    [
        ({}, False),
        ({"loss": 0}, True),
        ({"loss": 0, "partitions": 1}, True),
        ({"ordering": "fifo"}, True),
        ({"ordering": "fifo", "partitions": 1}, False),
    ],
)
def test_only_a_link_that_may_lose_does_so_before_the_final_reads(settings, holds):
    assert dl.search_schedules(dl.Cluster([TellsOnce] * 2, workload="g-set"), **settings).holds is holds
