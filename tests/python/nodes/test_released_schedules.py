"""Schedules that version 0.4.0 has printed, shortened or not, end as they did there."""

import json
from pathlib import Path

import pytest

import distlab as dl

STORED = json.loads((Path(__file__).parents[2] / "stored" / "schedules_0_4_0.json").read_text())


class Register(dl.Node):
    """Counts the ticks of all nodes. It writes twice in a step, but forgets `seen`, which is its mistake."""

    def on_start(self):
        self.ticks, self.rounds, self.seen = 0, 0, 0
        self.set_timer("tick", (0.05, 0.1))

    def on_timer(self, name):
        self.ticks += 1
        self.persist("ticks")
        self.rounds += 1
        self.persist("rounds")
        for peer in self.peers:
            self.send(peer, "tick")
        self.set_timer("tick", (0.05, 0.1))

    def on_tick(self, message):
        self.seen += 1
        if self.seen == 12:
            self.agree("the twelfth tick at", self.id, self.ticks)


class Stamps(Register):
    """Also reads its wall clock."""

    def on_tick(self, message):
        self.heard_at = self.wall
        super().on_tick(message)


class Promise(dl.Node):
    """Writes twice as it starts, and twice after it has announced its next number."""

    def on_start(self):
        self.number, self.copy, self.heard = 0, 0, []
        self.persist("number")
        self.persist("copy")
        self.set_timer("next", 1)

    def on_timer(self, name):
        self.number += 1
        self.persist("copy")
        self.persist("copy")
        self.send(self.peers[0], "number", number=self.number)
        self.persist("number")

    def on_number(self, message):
        assert message["number"] not in self.heard
        self.heard.append(message["number"])


CLUSTERS = {
    "register": dl.Cluster([Register] * 3),
    "stamps": dl.Cluster([Stamps] * 3),
    "promise": dl.Cluster([Promise] * 2),
}


@pytest.mark.parametrize("stored", STORED, ids=lambda stored: stored["cluster"])
def test_a_released_schedule_replays(stored):
    cluster = CLUSTERS[stored["cluster"]]
    replay = dl.search_schedules(cluster, schedule=stored["schedule"], **stored["keywords"])
    assert replay.broken == stored["broken"]
    assert repr(dict(replay.nodes)) == stored["nodes"]


def test_a_released_schedule_of_a_model_varies_no_parameter_that_was_added_later():
    schedule = (
        "255:77f724334a0,255:11,255:550a4,255:11e1a3005,255:218711a006,255:6b49d2007,255:48,255:49,255:1a,"
        "255:bb,255:1e"
    )
    replay = dl.search_schedules("consensus.raft", bug="vote_not_persisted", schedule=schedule)
    assert (replay.broken, len(replay.steps)) == ("leader completeness", 552)
    assert "cold_start" not in replay.verdict


class ForgetfulSet(dl.Node):
    def on_start(self):
        self.seen = set()

    def on_add(self, message):
        self.seen.add(message["x"])
        self.reply(message, "add_ok")

    def on_get(self, message):
        self.reply(message, "get_ok", n=len(self.seen))


def test_a_released_script_that_ends_at_a_wrong_final_reply_still_fails():
    final = {"dest": "n0", "body": {"type": "get"}, "expect": {"n": 2}, "final": True}
    cluster = dl.Cluster([ForgetfulSet], workload=[{"type": "add", "x": 1}, {"type": "add", "x": 2}, final])
    schedule = (
        "255:4f32ae943b0,255:21,255:12,255:27104,255:5f5e1005,255:2cb4178006,255:23c346007,255:1a,255:2b,"
        "255:9d098c,tick:51615,timer:29e3779801,deliver:f7d00400,deliver:127200001,crash:0,restart:0,"
        "timer:89e3779801,deliver:377d00400,deliver:3a7200001,timer:139e3779801,tick:2cb00c737,"
        "timer:399e3779801,tick:51615,deliver:56e700400,deliver:5f1200001"
    )
    assert dl.search_schedules(cluster, schedule=schedule).broken == "expected_replies"


def test_a_schedule_of_0_5_still_loses_a_message_to_its_sender():
    class OwnQueue(dl.Node):
        def on_start(self):
            self.sent = self.got = 0
            self.set_timer("next", "100ms")

        def on_timer(self, name):
            self.sent += 1
            self.send(self.id, "job")

        def on_job(self, message):
            self.got += 1

    cluster = dl.Cluster([OwnQueue], settled=[lambda nodes: nodes["n0"].got == nodes["n0"].sent])
    schedule = (
        "255:610e6df8b00,255:31,255:12,255:13,255:75304,255:5f5e1005,255:5faf7156,255:165a0bc007,255:2b,"
        "255:1591b3c,254:1cf,254:50,tick:51615,timer:ff6c3f400"
    )
    assert dl.search_schedules(cluster, schedule=schedule).broken
    with_todays_features = schedule.replace("254:1cf", "254:fcf")
    assert not dl.search_schedules(cluster, schedule=with_todays_features).broken
