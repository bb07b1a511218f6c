"""Nodes written in Python in the simulated world: messages, timers, disks, results and traces."""

import json
import pickle
import random
import sys

import numpy as np
import pytest

import distlab as dl
from distlab import _core
from distlab._nodes import disk, run

QUIET = {"delay": "1ms", "duration": 1, "heal_time": 0}
CRASH = "kind=crash, node=0, time=100ms, duration=100ms"


class Counter(dl.Node):
    def on_start(self):
        self.seen = {}
        self.set_timer("gossip", self.params.interval)

    def on_add(self, message):
        self.seen[self.id] = self.seen.get(self.id, 0) + message["delta"]
        self.persist("seen")
        self.reply(message, "add_ok")

    def on_read(self, message):
        self.reply(message, "read_ok", value=sum(self.seen.values()))

    def on_merge(self, message):
        for node, count in message["seen"].items():
            self.seen[node] = max(count, self.seen.get(node, 0))

    def on_timer(self, name):
        for peer in self.peers:
            self.send(peer, "merge", seen=self.seen)
        self.set_timer("gossip", self.params.interval)


class Forgetful(Counter):
    def persist(self, *names):
        pass


class Ping(dl.Node):
    def on_start(self):
        if self.id == "n0":
            self.show("waiting")
            self.set_timer("go", "10ms")
            self.set_timer("never", "20ms")

    def on_timer(self, name):
        self.cancel("never")
        self.send("n1", "ping-now", path=("n0", 1.5), word="<b>é", msg_id=7)

    def on_ping_now(self, message):
        self.asked, self.at = message, self.now
        self.note("asked")
        self.reply(message.address, "pong")

    def on_pong(self, message):
        self.show("done")


def counters(node=Counter, **more):
    return dl.Cluster(
        [node] * 3, **{"workload": "g-counter", "interval": 0.1, "duration": 2, "heal_time": 2} | more
    )


def test_a_run_reads_as_its_story():
    result = dl.Cluster([Ping] * 2, **QUIET).run(trace=True)
    story = result.trace.text(start="1ms", kinds=["fire", "cancel", "send", "deliver", "note", "state"])
    assert story.splitlines() == [
        "[   10.000 ms] n0 go timer fires",
        "[   10.000 ms] n0 cancels never timer",
        '[   10.000 ms] n0 > ping-now to n1 (path ["n0", 1.5], word "<b>é", msg_id 7)',
        '[   11.000 ms] n1 < ping-now from n0 (path ["n0", 1.5], word "<b>é", msg_id 7)',
        "[   11.000 ms] n1 notes asked",
        "[   11.000 ms] n1 > pong to n0 (in_reply_to 7)",
        "[   12.000 ms] n0 < pong from n1 (in_reply_to 7)",
        "[   12.000 ms] n0 is done",
    ]
    assert result.nodes["n1"]["asked"]["path"] == ["n0", 1.5]
    assert result.nodes["n1"]["at"] == 0.011
    assert (result.messages, result.handler_calls) == (2, 5)


def test_diagram_and_exports_show_the_fields(tmp_path):
    trace = dl.Cluster([Ping] * 2, **QUIET).run().replay(trace=True).trace
    diagram = trace.diagram()
    assert diagram.data()["nodes"] == ("n0", "n1")
    assert "in_reply_to 7" in diagram.data()["texts"].values()
    assert "<b>é" not in diagram._repr_html_()
    assert trace[int(trace.chosen(node="n1", kinds="ping-now")[0])]["says"]["path"] == ["n0", 1.5]
    for write in (trace.to_jsonl, trace.to_perfetto, trace.to_shiviz):
        with open(write(tmp_path / write.__name__), encoding="utf-8") as file:
            assert "in_reply_to" in file.read()


def test_results_agree_with_each_other():
    result = counters(loss=0.05, crash_rate=0.5).run(seed=2, trace=True, keep=True)
    assert (result.valid, result.broken, result.why, result.violations) == (True, None, "", 0)
    assert result.messages == len(result.trace.chosen(kinds="send"))
    assert result.operations == len(result.history)
    assert result.handler_calls > 0 and len(result.series["series"]) > 20
    assert {body["type"] for body in result.bodies.values()} == {"add", "add_ok", "read", "read_ok"}
    again = pickle.loads(pickle.dumps(result))
    assert again.trace.text() == result.trace.text() and again.nodes == result.nodes
    assert result.params["interval"] == 0.1 and "valid" in result._repr_html_() + result.summary()


def test_a_wrong_protocol_is_a_result():
    result = counters(Forgetful, interval=0.5, crash_rate=2, restart="50ms").run()
    assert result.valid is False and result.violations > 0
    assert result.broken in repr(result) and result.why in result.summary()


def test_the_seed_decides_everything():
    cluster = counters(loss=0.1)
    first = cluster.run(seed=3, record=True)
    assert dl.run(cluster, seed=3).fingerprint == first.fingerprint != cluster.run(seed=4).fingerprint
    assert first.replay(trace=True).fingerprint == first.fingerprint
    assert cluster.run(seed=3, interval=0.2).messages < first.messages


def test_network_is_another_way_to_give_parameters():
    one, other = counters(network={"loss": 0.2}), counters(loss=0.2)
    assert one.run().fingerprint == other.run().fingerprint
    far = dl.Cluster([Ping] * 2, network=dl.topology([[0, 80], [80, 0]]), duration=1, heal_time=0)
    assert far.run().nodes["n1"]["at"] == pytest.approx(0.05)
    assert len(one.replace(nodes=5).nodes) == 5


def test_faults_name_nodes_by_their_ids():
    cut = dl.fault("one_way", node="n1", peer="n0", at=0)
    assert cut == dl.fault("one_way", node=1, peer=0, at=0)
    for faults in (cut, [cut], dl.faults(cut)):
        text = dl.Cluster([Ping] * 2, faults=faults, **QUIET).run(trace=True).trace.text(kinds="drop")
        assert text.endswith("n1 x pong to n0 (in_reply_to 7): partition")
    assert dl.Cluster([Ping] * 2, faults=[], **QUIET).run().handler_calls == 5


def test_random_numbers_are_uniform_and_differ_between_nodes():
    class Dice(dl.Node):
        def on_start(self):
            self.dice = [self.random.randint(1, 6) for _ in range(6000)]
            self.some = self.random.sample({"a", "b", "c"}, 3)

    a, b = dl.Cluster([Dice] * 2, **QUIET).run().nodes.values()
    assert a["dice"] != b["dice"] and sorted(a["some"]) == ["a", "b", "c"]
    assert np.abs(np.bincount(a["dice"])[1:] - 1000).max() < 5 * (6000 * 5 / 36) ** 0.5


def test_a_restart_has_what_was_persisted_as_it_was_then():
    class Keeper(dl.Node):
        def on_start(self):
            self.log, self.term, self.memory = [], 0, 0
            self.persist("term")
            if self.now == 0:
                self.set_timer("write", "10ms")

        def on_timer(self, name):
            self.log, self.term, self.memory = [{"a": [1]}], 5, 9
            self.persist("log", "term")
            self.log[0]["a"].append(2)

    twice = f"{CRASH}; kind=crash, node=0, time=300ms, duration=100ms"
    assert dl.Cluster([Keeper], faults=twice, **QUIET).run().nodes["n0"] == {
        "log": [{"a": [1]}],
        "term": 5,
        "memory": 0,
    }
    lost = dl.Cluster([Keeper], faults=CRASH + ", disk=lost", **QUIET).run()
    assert lost.nodes["n0"] == {"log": [], "term": 0, "memory": 0}


@pytest.mark.parametrize("keeps", ["kept", "cached", "torn"])
def test_disks_that_share_copies_behave_like_disks_of_bytes(monkeypatch, keeps):
    class Writer(dl.Node):
        def on_start(self):
            self.log, self.table = [], {}
            self.set_timer("write", (0.001, 0.01))

        def on_restart(self):
            self.note(json.dumps(vars(self), sort_keys=True))
            super().on_restart()

        def on_timer(self, name):
            for _ in range(self.random.randint(1, 3)):
                self.log.append([self.random.randrange(3)])
                self.random.choice(self.log)[0] = self.random.choice([0, 1, True, 1.0, (1, [2])])
                self.table[str(self.random.randrange(5))] = self.log[-2:]
                self.persist(*self.random.choice([(), ("log",), ("table",)]))
            self.set_timer("write", (0.001, 0.01))

    cluster = dl.Cluster([Writer], crash_rate=20, restart="1ms", fsync="3ms", crash_disk=keeps, **QUIET)
    fast = cluster.run(trace=True).trace.text(kinds="note")
    monkeypatch.setattr(run, "disk_for", lambda *_: disk.Disk)
    assert fast.count("\n") > 10 and cluster.run(trace=True).trace.text(kinds="note") == fast


def value_of(rng, depth=0):
    kind = rng.randrange(8 if depth < 4 else 5)
    text = "".join(rng.choice('a"\\\n\x00é😀') for _ in range(rng.randrange(4)))
    if kind < 5:
        return [
            None,
            rng.random() < 0.5,
            rng.randrange(-(2**63), 2**63),
            rng.uniform(-1, 1) * 10.0 ** rng.randrange(-30, 30),
            text,
        ][kind]
    items = [value_of(rng, depth + 1) for _ in range(rng.randrange(4))]
    return items if kind < 7 else {f"{text}{k}": item for k, item in enumerate(items)}


def test_any_json_data_arrives_as_it_was_sent():
    rng = random.Random(1)
    values = [value_of(rng) for _ in range(500)] + [2.0, -0.0, 1e22, -(2**63)]

    class Mirror(dl.Node):
        def on_start(self):
            self.send(self.id, "data", values=values)

        def on_data(self, message):
            self.got = message["values"]

    got = dl.Cluster([Mirror], **QUIET).run(trace=True).nodes["n0"]["got"]
    assert _core.plain_encode(got) == _core.plain_encode(values)


def test_a_copy_shares_only_what_has_not_changed():
    log = [{"term": 1}, (1, 2), [3]]
    first = _core.plain_copy(log, None, None)
    log[2].append(4)
    second = _core.plain_copy(log, first, None)
    assert (first, second) == ([{"term": 1}, (1, 2), [3]], log)
    assert second[0] is first[0] is not log[0] and second[2] is not log[2]
    assert _core.plain_copy(log, second, None) is second


def test_a_tracker_never_overlooks_a_change():
    rng, tracker, log, before, skipped = random.Random(2), _core.change_tracker(), [], [], 0
    for _ in range(1500):
        part = log
        while part and rng.random() < 0.6:
            inner = rng.choice(list(part.values()) if isinstance(part, dict) else part)
            part = inner if isinstance(inner, (list, dict, tuple)) else part
        new = rng.choice([0, False, [1], {"a": [2]}, ([3], 4), (5, 6)])
        if isinstance(part, dict):
            part[rng.choice("ab")] = new
        elif isinstance(part, list):
            at = rng.choice([len(part), len(part), rng.randint(0, len(part))])
            part[at : at + rng.randrange(2)] = [new][: rng.choice([0, 1, 1, 1])]
        same, now = _core.unchanged_prefix(tracker, log), [_core.plain_encode(item) for item in log[:60]]
        assert now[:same] == before[:same]
        before, skipped = now, skipped + same
        del log[59:]
    assert skipped > 1500 or sys.version_info >= (3, 14)


def test_a_violation_shows_sets_in_sorted_order():
    class Holder(dl.Node):
        def on_start(self):
            self.seen = {"k": [set("fedcba")]}

    run = dl.Cluster([Holder], invariants=[lambda nodes: False], duration=0.1).run()
    assert "{'k': [{'a', 'b', 'c', 'd', 'e', 'f'}" in run.why
