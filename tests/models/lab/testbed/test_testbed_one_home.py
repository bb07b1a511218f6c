"""The same nodes alone, on the test bed, in shards and in a graph: parameters, invariants and results."""

import numpy as np
import pytest

import distlab as dl

pytestmark = pytest.mark.tier(1)
BED, GRAPH = "lab.testbed", "services.graph"
FREE = {"processing": None, "node_bandwidth": None, "delay": 0}
TIMES = {"warmup": 0.25, "duration": 1}
HOSTS = ["alone", "bed", "shards", "graph"]


class Store(dl.Node):
    def on_start(self):
        self.store = {}

    def on_read(self, message):
        self.reply(message, "read_ok", value=self.store.get(message["key"]))

    def on_write(self, message):
        self.store[message["key"]] = message["value"]
        self.persist("store")
        self.reply(message, "write_ok")


def run_on(host, cluster):
    """Run a cluster of one node under a light load. There are two shards."""
    if host == "alone":
        return cluster.run(workload="lin-kv", cas_fraction=0, client_rate=50, heal_time=0, **TIMES)
    if host == "graph":
        topology = {"api": {"calls": "db"}, "db": cluster}
        return dl.run(GRAPH, topology=topology, arrival_rate=50, **TIMES)
    return dl.run(BED, model=cluster, arrival_rate=50, shards=2 if host == "shards" else None, **TIMES)


@pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
@pytest.mark.parametrize(
    ("settings", "capacity"),
    [
        ({}, 1 / 0.005),
        ({"processing": "1ms"}, 1 / 0.006),
        # One half of the writers waits for the fsync of the other half.
        ({"storage": "async"}, 20 / 2 / 0.005),
    ],
)
def test_twenty_writers_get_the_same_throughput_on_every_host(settings, capacity):
    cluster = dl.Cluster([Store], fsync="5ms", fsync_spread=0, **FREE | {"delay": "1us"} | settings)
    load = {"clients": 20, "read_fraction": 0, **TIMES}
    alone = cluster.run(workload="lin-kv", cas_fraction=0, client_pace=1e6, heal_time=0, **load)
    bed, shard = (dl.run(BED, model=cluster, shards=shards, **load) for shards in (None, 1))
    topology = {"db": {"model": cluster, "workers": 20}}
    graph = dl.run(GRAPH, topology=topology, arrival_rate=1.2 * capacity, read_fraction=0, **TIMES)
    throughputs = [alone.throughput, bed.throughput, shard.throughput, graph["db.throughput"]]
    assert throughputs == pytest.approx([capacity] * 4, rel=0.02)


def test_the_test_bed_says_when_the_default_storage_slows_the_nodes():
    load = {"nodes": 1, "clients": 2, "read_fraction": 0, **TIMES}
    with pytest.warns(dl.DistlabWarning, match='waiting for an fsync.*storage="async"'):
        assert dl.run(BED, model=Store, **load).storage == "sync"
    assert not dl.run(BED, model=dl.setup(Store, storage="sync"), **load).warnings


class Ticks(Store):
    """Records at 0.1 s, 0.2 s and so on. Seven of these ticks are in the measured time."""

    RESULTS = {"ticks": 0, "even": (0, 0), "at [ms]": [], "last": None}  # noqa: RUF012

    def on_start(self):
        super().on_start()
        self.count = 0
        self.set_timer("tick", 0.1)

    def on_timer(self, name):
        self.count += 1
        self.record("ticks", 1)
        self.record("even", self.count % 2 == 0)
        self.record("at", 100 * self.count)
        self.record("last", self.count)
        if self.count < 9:
            self.set_timer("tick", 0.1)


@pytest.mark.parametrize("host", HOSTS)
def test_results_are_columns_on_every_host(host):
    run = run_on(host, dl.Cluster([Ticks]))
    assert run.ticks == (14 if host == "shards" else 7)
    assert (run.even, run.at_mean, run.at_max, run.last) == pytest.approx((3 / 7, 0.6, 0.9, 9))
    assert run.column("at_p99").unit == "s"


def test_results_are_nan_for_other_designs_and_are_saved(tmp_path):
    sweep = dl.sweep(BED, model=[Ticks, "consensus.raft"], arrival_rate=50, reps=2, **TIMES)
    sweep.save(tmp_path / "race.npz")
    for result in (sweep, dl.load(tmp_path / "race.npz")):
        np.testing.assert_allclose(result.mean("even"), [3 / 7, np.nan])


def test_two_services_add_only_their_sums():
    topology = {"api": {"calls": ["a", "b"]}, "a": dl.Cluster([Ticks]), "b": Ticks}
    run = dl.run(GRAPH, topology=topology, arrival_rate=50, **TIMES)
    assert (run["a.ticks"], run["b.ticks"], run.ticks) == (7, 21, 28)
    assert run["b.even"] == pytest.approx(3 / 7) and np.isnan(run.even)


def stays_below_limit(nodes):
    assert nodes["n0"].count < nodes["n0"].params.limit, "too many ticks"


@pytest.mark.parametrize("host", HOSTS)
def test_invariants_are_checked_on_every_host(host):
    sound, broken = (dl.Cluster([Ticks], invariants=[stays_below_limit], limit=limit) for limit in (10, 5))
    column = "db.violations" if host == "graph" else "violations"
    assert run_on(host, sound)[column] == 0
    if host == "alone":
        assert run_on(host, broken).broken_at == pytest.approx(0.5)
        return
    with pytest.warns(dl.DistlabWarning, match=r"invariant stays_below_limit at 0\.5\d* s.*too many ticks"):
        assert run_on(host, broken)[column] > 0


@pytest.mark.parametrize("host", HOSTS)
def test_parameters_arrive_unchanged_on_every_host(host):
    seen = set()

    class Listens(Store):
        def on_start(self):
            super().on_start()
            own = self.params
            seen.add(repr([own.weight, own.count, own.ids, own.table, own.storage, own.timeout, own.nodes]))

    for table in ({"a": 1}, {"a": 2}):
        own = {"weight": 2.0, "count": 2, "ids": [1, 2.0], "table": table, "storage": "n0", "timeout": "x"}
        seen.clear()
        run_on(host, dl.Cluster([Listens], **own))
        assert seen == {repr([*own.values(), 1])}


@pytest.mark.filterwarnings("ignore:.*changed nothing")
def test_an_axis_keeps_floats_and_integers_apart():
    seen = []

    class Listens(Store):
        def on_start(self):
            super().on_start()
            seen.append(repr(self.params.weight))

    for values in ([1.0, 2.0], [1, 2], [1, 2.5]):
        seen.clear()
        dl.sweep(BED, model=Listens, nodes=1, arrival_rate=10, reps=1, **{"model.weight": values}, **TIMES)
        topology = {"db": dl.Cluster([Listens])}
        dl.sweep(GRAPH, topology=topology, arrival_rate=10, reps=1, **{"db.weight": values}, **TIMES)
        assert seen == list(map(repr, values)) * 2


class OwnWords(Store):
    RESULTS = {"total": 0}  # noqa: RUF012

    def on_start(self):
        super().on_start()
        self.record(
            "total", self.params.storage + self.params.timeout + self.params.get("retry_timeout", 100)
        )


class HasAttributes(Store):
    def on_start(self):
        super().on_start()
        self.storage, self.timeout, self.workers = {}, self.params.duration, []


def test_a_name_stays_with_the_nodes_only_if_they_read_it():
    sweep = dl.Cluster([OwnWords], timeout=10, storage=0).sweep(storage=[1, 2], reps=1)
    assert list(sweep.mean("total")) == [111, 112]
    assert sweep.replay(1).total == 112
    cluster = dl.Cluster([HasAttributes], storage="async", timeout=2)
    assert cluster.settings == {"storage": "async", "op_timeout": 2}
    slow = cluster.replace(workload="lin-kv", cas_fraction=0, delay="100ms", duration=1, heal_time=0)
    assert list(slow.sweep(timeout=[0.1, 1], reps=1).mean("availability")) == [0, 1]


@pytest.mark.parametrize(
    ("keywords", "call"),
    [
        ({"arrival_rate": 80, "zipf": 1}, r"model=cluster, arrival_rate=80, zipf=1\)"),
        ({"workers": 2, "retry_timeout": 1}, r"model=dl\.setup\(cluster, retry_timeout=1\), workers=2\)"),
    ],
)
def test_a_cluster_refuses_the_words_of_the_test_bed(keywords, call):
    with pytest.raises(KeyError, match=call):
        dl.Cluster([HasAttributes], **keywords)


@pytest.mark.parametrize(
    ("keywords", "message"),
    [
        ({"workload": "echo"}, "requests of lin-kv, not those of 'echo'"),
        ({"workload": "lin-kv", "cas_fraction": 0}, "leave cas_fraction out of the cluster"),
        ({"never_fail": ["n0"]}, "leave never_fail out of the cluster"),
        ({"client_rate": 5}, "disagree about client_rate"),
        ({"fsync": "2ms"}, "disagree about fsync"),
    ],
)
def test_the_test_bed_refuses_what_it_cannot_follow(keywords, message):
    with pytest.raises(ValueError, match=message):
        dl.run(BED, model=dl.Cluster([Store], **keywords), fsync="1ms")


class Stops(Store):
    def on_start(self):
        super().on_start()
        self.persist("store")
        self.stop()


def test_a_stop_waits_for_a_grouped_write_and_does_not_end_a_host():
    cluster = dl.Cluster([Stops], storage="async", fsync="5ms")
    assert cluster.run().stopped_at == pytest.approx(0.005)
    with pytest.warns(dl.DistlabWarning, match=r"goes on after self\.stop"):
        assert run_on("graph", cluster).success_ratio == 1


@pytest.mark.parametrize("storage", ["sync", "async"])
def test_a_cluster_keeps_acknowledged_writes_through_crashes(storage):
    class Restarts(Store):
        def on_restart(self):
            vars(self).setdefault("store", {})

    settings = {"cas_fraction": 0, "clients": 8, "client_pace": 500, "op_timeout": 0.1, "heal_time": 0.5}
    cluster = dl.Cluster([Restarts], workload="lin-kv", storage=storage, fsync="10ms", duration=2, **settings)
    assert cluster.run(crash_rate=5, restart="5ms").valid


@pytest.mark.tier(5)
def test_a_thousand_groups_have_their_own_instances():
    run = dl.run(BED, model=Ticks, nodes=10, group_size=1, shards=1000, keys=1000, **TIMES)
    assert run.ticks == 7000 and run.is_linearizable


def test_the_test_bed_adopts_the_timeout_of_a_cluster():
    assert dl.run(BED, model=dl.Cluster([Store], timeout=3), arrival_rate=50, **TIMES).params["timeout"] == 3
