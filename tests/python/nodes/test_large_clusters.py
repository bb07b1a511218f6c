"""Clusters of thousands of nodes: work and memory grow with nodes and messages, not with pairs."""

import gc
import math

import pytest

import distlab as dl
from distlab._nodes.peers import Peers


class Gossip(dl.Node):
    def on_start(self):
        self.heard = []
        self.set_timer("tell", (0.2, 0.8))

    def on_timer(self, name):
        self.persist("heard")
        self.send(self.random.sample(self.peers, 2)[0], "news")

    def on_news(self, message):
        self.heard.append(message.src)

    def on_topology(self, message):
        self.topology = message["topology"]

    def on_broadcast(self, message):
        self.reply(message, "broadcast_ok")

    def on_read(self, message):
        self.reply(message, "read_ok", messages=[])


def run_gossip(nodes, **settings):
    return dl.Cluster([Gossip] * nodes, duration=1, heal_time=0).run(**settings)


def test_ten_thousand_nodes_fit_a_budget_for_each_node():
    """Anything for each pair would take 10 000 steps, or 10 000 links of 64 bytes, for each node."""
    nodes = 10_000
    faults = [dl.fault("partition", at=0.3, lasts=0.2), dl.fault("clog", node="each", rate=0.1, lasts=0.1)]
    budget = {"steps": 100 * nodes, "memory": 15_000 * nodes}
    run = run_gossip(nodes, faults=faults, crash_rate=0.05, workload="broadcast", budget=budget)
    assert run.messages > 0.9 * nodes


def test_one_handler_can_write_to_all_nodes_twice():
    class Star(dl.Node):
        def on_start(self):
            self.count = 0
            if self.id == "n0":
                self.work("1ms")
                for peer in self.peers + self.peers:
                    self.send(peer, "hello")

        def on_hello(self, message):
            self.count += 1

    states = dl.Cluster([Star] * 9000).run().nodes
    assert [state["count"] for state in states.values()] == [0] + [2] * 8999


def test_a_partition_cuts_links_that_do_not_exist_yet_and_ends():
    class Teller(dl.Node):
        def on_start(self):
            self.heard = []
            self.set_timer("during", 0.3)
            self.set_timer("after", 0.7)

        def on_timer(self, name):
            self.send("n0", "news", when=name)

        def on_news(self, message):
            self.heard.append((message["when"], message.src))

    fault = dl.fault("partition", members=[0, 5, 9], at=0.1, lasts=0.4)
    heard = dl.Cluster([Teller] * 1100, faults=fault).run().nodes["n0"]["heard"]
    assert {sender for when, sender in heard if when == "during"} == {"n0", "n5", "n9"}
    assert len(heard) == 3 + 1100


def test_an_invariant_sees_crashes_and_the_restarts_at_the_end_of_the_faults():
    seen = []

    def note_running(nodes):
        if seen[-1:] != [running := (nodes["n7"].running, nodes["n599"].running)]:
            seen.append(running)

    faults = [dl.fault("crash", node=7, at=0.1, lasts=0.5), dl.fault("crash", node=599, at=0.3)]
    run_gossip(600, faults=faults, invariants=[note_running], heal_time=1)
    assert seen == [(True, True), (False, True), (False, False), (True, False), (True, True)]


def test_a_crowd_of_clients_keeps_its_rate_and_makes_its_final_reads():
    run = run_gossip(900, workload="broadcast", duration=2, heal_time=1, client_pace=100, keep="history")
    history = run.tables["history"]
    assert set(history["node"][history["final"]].tolist()) == set(range(900))
    assert abs(run.operations - 900 - 200) < 3 * math.sqrt(200)
    assert run.nodes["n31"]["topology"] == {"n31": ["n1", "n30", "n32", "n61"]}


@pytest.mark.parametrize("own", [0, 2, 4])
def test_the_view_of_peers_behaves_like_their_tuple(own):
    ids = tuple(f"n{number}" for number in range(5))
    view = Peers(ids, {name: number for number, name in enumerate((*ids, "c0"))}, own)
    expected = ids[:own] + ids[own + 1 :]
    assert view == expected == tuple(view) == tuple(view[place] for place in range(-4, 0))
    assert (view[::-2], ("x",) + view, hash(view)) == (expected[::-2], ("x", *expected), hash(expected))
    assert [name for name in (*ids, "c0", "x", []) if name in view] == list(expected)
    assert view * 2 == 2 * view == expected * 2
    assert [view.index(name) for name in expected] == [0, 1, 2, 3]
    with pytest.raises(IndexError):
        view[4]
    with pytest.raises(ValueError, match="not in peers"):
        view.index(ids[own])


@pytest.mark.parametrize(
    "act", [lambda node: node.send("n1", "join", members=node.members), lambda node: node.persist("members")]
)
def test_the_view_of_peers_is_refused_with_the_way_to_copy_it(act):
    class Member(dl.Node):
        def on_start(self):
            self.members = self.peers
            act(self)

    with pytest.raises(dl.NodeError, match=r"list\(self.peers\)"):
        dl.Cluster([Member] * 1001).run()


def test_pictures_show_the_first_nodes_and_count_the_others():
    run = run_gossip(1100, trace=True)
    sends = run.trace.array[run.trace.chosen(kinds="send")]
    count = ((sends["node"] < 20) | (sends["peer"] < 20)).sum()
    assert f"the first 20 of 1100 nodes, {count} messages" in run.diagram().caption
    assert run.diagram().data()["nodes"][-2:] == ("n19", "1080 more")


def test_a_diagram_of_many_nodes_does_not_draw_untraced_time_as_silence():
    assert run_gossip(1100, trace=(0.5, 0.6)).diagram().low >= 0.5


@pytest.mark.parametrize(("nodes", "word"), [(100, "sent"), (300, "shown")])
def test_a_scene_says_which_messages_its_chart_counts(nodes, word):
    assert run_gossip(nodes).show()._design["charts"][0]["series"][0]["say"].endswith(word)


def test_a_caption_counts_the_messages_that_were_sent_before_the_trace_begins():
    class Sender(dl.Node):
        def on_start(self):
            self.send("n0", "hello")

        def on_hello(self, message):
            pass

    run = dl.Cluster([Sender] * 3, delay=0.2, duration=1, heal_time=0).run(trace=(0.1, 1))
    assert "3 nodes, 3 messages" in run.diagram().caption


def test_the_garbage_collector_runs_rarely_only_while_a_large_cluster_runs():
    class Observer(dl.Node):
        def on_start(self):
            self.threshold = gc.get_threshold()[0]

    usual = gc.get_threshold()
    cluster = dl.Cluster([Observer] * 500, duration=1, heal_time=0)
    assert cluster.run().nodes["n0"]["threshold"] > usual[0]
    assert gc.get_threshold() == usual
    cluster.sweep(reps=2, executor="threads", progress=False)
    assert gc.get_threshold() == usual
