"""Maps with sites, and the warnings about places and costs. In a cluster, client k asks server k % nodes."""

import pickle
import re

import numpy as np
import pytest

import distlab as dl

EAST, BRAZIL, TOKYO = "us-east-1", "São Paulo", "tokyo"
RTT = {EAST: {EAST: 2, BRAZIL: 120, TOKYO: 160}, BRAZIL: {TOKYO: 260}}
SHORT = {"duration": 2, "heal_time": 0, "seed": 1}

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")


class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])


class AsksService(dl.Node):
    def on_start(self):
        self.send("lin-kv", "write", key=1, value=1, msg_id=1)

    def on_write_ok(self, message):
        self.answered = self.now


def echo(nodes=3, **settings):
    return dl.Cluster([Echo] * nodes, workload="echo").run(**SHORT | settings)


def first_round_trips(**settings):
    """For each of the first six clients, the milliseconds of its first operation; 500 if it gave up."""
    history = echo(op_timeout=0.5, delay="3ms", keep=["history"], **settings).tables["history"]
    return [round(1000 * np.diff(history["time"][history["client"] == k])[0]) for k in range(6)]


def sentences(result, subject):
    return [(warning.code, warning.sentence) for warning in result.warnings if subject in warning.names]


# From 257 nodes on, links are made when they are first used.
CROWDS = pytest.mark.parametrize(
    "crowd", [{"clients": 6}, {"clients": 300, "client_pace": 2000}], ids=["few", "many"]
)


@CROWDS
def test_clients_stand_at_their_sites_in_turn(crowd):
    links = dl.topology(RTT, clients=[EAST, TOKYO])
    assert first_round_trips(links=links, **crowd) == [2, 260, 160, 160, 120, 6]


@CROWDS
def test_a_map_as_text_with_exceptions_before_and_after_it(crowd):
    sites = "from=a, to=b, delay=10ms; from=b, to=a, delay=30ms; nodes=a|a|b, clients=b"
    links = f"from=0, delay=99ms; {sites}; from=1, delay=50ms"
    assert first_round_trips(links=links, **crowd) == [40, 80, 6] * 2


@CROWDS
@pytest.mark.parametrize(
    ("faults", "cut_off"),
    [
        ("kind=isolate, node=0, at=0", [3]),
        ("kind=partition, members=tokyo, at=0", [3, 4, 5]),
        ("kind=partition, members=us-east-1, at=0", [3, 4, 5]),
        ("kind=partial, node=0, peer=1, at=0", [3]),
        ("kind=partial, node=0, peer=1, at=0; kind=partial, node=2, peer=1, at=0", [3, 4, 5]),
        ("kind=one_way, node=1, at=0", [3, 4, 5]),
        ("kind=crash, node=us-east-1, at=0", [0, 2, 3, 5]),
        ("kind=crash, node=us-east-1.1, at=0", [2, 5]),
    ],
)
def test_a_client_reaches_what_a_server_of_its_site_reaches(crowd, faults, cut_off):
    """Clients 0 to 2 ask a server at their own site, and clients 3 to 5 one at the other site."""
    links = dl.topology(RTT, nodes=[EAST, TOKYO, EAST], clients=[EAST, TOKYO])
    times = first_round_trips(links=links, faults=faults, **crowd)
    assert [client for client, time in enumerate(times) if time == 500] == cut_off


@CROWDS
def test_a_cut_ends_and_spares_sites_without_servers(crowd):
    cut = {"faults": "kind=isolate, node=each, at=0, lasts=0.5", "op_timeout": 0.3, **crowd}
    assert echo(2, links=dl.topology(RTT, clients=[TOKYO]), **cut).availability == 1
    assert echo(2, links=dl.topology(RTT, clients=[EAST]), **cut).availability < 1
    assert echo(2, links=dl.topology(RTT, clients=[EAST]), warmup=1, **cut).availability == 1


def test_servers_and_services_pay_for_processing_but_clients_do_not():
    assert echo(1, processing="10ms", delay=0, clients=1).latency_mean == pytest.approx(0.01)
    links = dl.topology(RTT, nodes=[EAST, TOKYO], clients=[BRAZIL])
    nodes = dl.Cluster([AsksService] * 2).run(processing="10ms", links=links, **SHORT).nodes
    assert [node["answered"] for node in nodes.values()] == pytest.approx([0.022, 0.180])


def test_a_map_without_clients_has_pairs_for_a_store_and_sites_for_the_test_bed():
    links = pickle.loads(pickle.dumps(dl.table(dl.topology(RTT), label="world")))
    assert list(links.columns) == ["from", "to", "delay"]
    for nodes, sites in ((2, [EAST, BRAZIL]), (5, [EAST, BRAZIL, TOKYO])):
        run = dl.run("lab.testbed", links=links, nodes=nodes, arrival_rate=20, duration=2, keep=["sites"])
        assert [name.decode() for name in run.tables["sites"]["name"]] == sites
    assert BRAZIL in dl.setup("lab.testbed", links=links)


@pytest.mark.parametrize(
    ("links", "text"),
    [
        ("from=a, to=1, delay=1ms", "needs the name of a site in both"),
        ("from=a, delay=1ms", "needs the name of a site in both"),
        ("from=a, to=b; clients=a, delay=9ms", "row 1 of table 'links'"),
        ("from=a, to=b; from=a, to=c", "no row between the sites 'b' and 'c'"),
        ("from=a, to=b; clients=c", "clients has 'c', but no row links that site; the sites are a, b"),
        ("from=a, to=b; clients=a; clients=b", "clients in more than one row"),
        ("from=a, to=b; nodes=a|b", "places 2 of the 5 servers"),
        ("from=a|c, to=b", "must not contain any of"),
        pytest.param("; ".join(f"from=a, to=b{k}" for k in range(64)), "at most 64 sites", id="sites"),
        pytest.param("from=a, to=b; clients=a" + "|a" * 1024, "more than 1024 entries", id="groups"),
    ],
)
def test_mistakes_in_the_text_of_a_map(links, text):
    with pytest.raises(ValueError, match=re.escape(text)):
        dl.run("consensus.raft", nodes=5, links=links)


@pytest.mark.parametrize(
    ("matrix", "clients", "text"),
    [
        (RTT, ["tokio"], "did you mean 'tokyo'"),
        (RTT, [], "clients must list at least one site"),
        ({"none": {"b": 1}}, ["b"], "rename the site 'none'"),
        ({"a (b)": {"a b": 1}}, ["a b"], "several are 'a b'"),
        (np.ones((65, 65)), [0], "at most 64 sites"),
    ],
)
def test_mistakes_in_a_topology_with_clients(matrix, clients, text):
    with pytest.raises(ValueError, match=re.escape(text)):
        dl.topology(matrix, clients=clients)


@pytest.mark.parametrize(
    ("model", "nodes"), [("replication.multi_region", [0, 1, 2, 0]), ("replication.multi_leader_store", None)]
)
def test_a_model_that_places_its_own_clients_refuses_sites(model, nodes):
    """The node after the regions is their controller."""
    with pytest.raises(ValueError, match="links must not name sites"):
        dl.run(model, links=dl.topology(RTT, clients=[EAST], ordering="none"))
    pairs = dl.topology(RTT, nodes=nodes, ordering="none")
    assert not sentences(dl.run(model, links=pairs, duration=3), "links")


@pytest.mark.parametrize(
    ("settings", "code", "text"),
    [
        ({"nodes": 5}, "setting", "places only 3 of the 5 servers"),
        ({}, "setting", "does not place all clients"),
        ({"clients": 1, "links": dl.topology(RTT, clients=[0, 1])}, "unreached", "more places for clients"),
        ({"client_delay": "5ms"}, None, ""),
        ({"clients": 1, "links": dl.topology(RTT, nodes=[0, 1, 2, 0])}, None, ""),
        ({"links": dl.topology(RTT, clients=[0])}, None, ""),
        ({"links": "from=0, to=1, delay=9ms"}, None, ""),
        ({"links": "from=0, to=1, loss=0.1; from=1, to=0, loss=0.1"}, None, ""),
    ],
)
def test_nodes_without_a_place_are_named(settings, code, text):
    run = dl.run("consensus.raft", **{"nodes": 3, "links": dl.topology(RTT)} | SHORT | settings)
    warned = [(given, text in sentence) for given, sentence in sentences(run, "links")]
    assert warned == ([] if code is None else [(code, True)])


@pytest.mark.parametrize(
    ("kind", "costs", "is_idle"),
    [
        ("slow", {"fsync": 0}, True),
        ("slow", {"fsync": "1ms"}, False),
        ("slow", {"fsync": 0, "processing": "10us"}, False),
        ("disk_slow", {"fsync": 0, "processing": "10us"}, True),
        ("disk_slow", {"fsync": "1ms"}, False),
    ],
)
@pytest.mark.former_defaults
def test_a_slow_fault_warns_exactly_if_it_changes_nothing(kind, costs, is_idle):
    slowed = dl.run("consensus.raft", faults=dl.fault(kind, node="each", at=1, amount=9), **costs, **SHORT)
    assert (slowed.latency_mean == dl.run("consensus.raft", **costs, **SHORT).latency_mean) == is_idle
    assert any("has nothing to slow" in sentence for _, sentence in sentences(slowed, "faults")) == is_idle


def test_a_node_that_never_writes_has_nothing_to_slow():
    ((code, sentence),) = sentences(echo(faults="kind=slow, node=0, at=1, amount=9"), "faults")
    assert code == "unreached" and sentence.startswith("row 0 of faults has nothing to slow")


@pytest.mark.parametrize(("bandwidth", "codes"), [(1e3, ["overload"]), (1e6, [])])
def test_an_overloaded_card_is_named_and_is_no_violation(bandwidth, codes):
    run = dl.run("consensus.raft", node_bandwidth=bandwidth, seed=1)
    assert [code for code, _ in sentences(run, "node_bandwidth")] == codes
    assert run.violations == 0
