"""A failure of nodes can be read: the diagram of a swarm's schedule, and the hints on the test bed."""

import itertools
import re
import xml.etree.ElementTree as ET

import pytest

import distlab as dl
from distlab._nodes.arrow_names import names_of
from distlab.exercises.chain import ReadsAtAnyServer


class Forgetful(dl.Node):
    def on_write(self, message):
        self.reply(message, "write_ok")

    def on_read(self, message):
        self.reply(message, "error", code=20)


class LateBidder(dl.Node):
    """After a long silence, n0 tells each peer another price."""

    def on_start(self):
        if self.id == "n0":
            self.set_timer("bid", 0.05)

    def on_timer(self, name):
        for peer, price in zip(self.peers, (12, 15), strict=True):
            self.send(peer, "bid", item="tea", price=price)

    def on_bid(self, message):
        self.agree("price", message["item"], message["price"])


def elements(scene):
    return list(ET.fromstring(scene.still(scene.window[1], view="space-time").svg).iter())


@pytest.fixture(scope="module")
def bids():
    cluster = dl.Cluster([LateBidder] * 3, crash_rate=0, loss=0, duplicate=0)
    return dl.search_schedules(cluster, strategy="swarm", runs_max=30).show()


def test_arrows_show_the_values_that_differ(bids):
    names = [one.text for one in elements(bids) if (one.text or "").startswith("bid")]
    assert sorted(names) == ["bid: price 12", "bid: price 15"]


def test_each_step_has_the_same_room(bids):
    dots = [float(one.get("cx")) for one in elements(bids) if one.get("class") == "fill edged"]
    gaps = [right - left for left, right in itertools.pairwise(dots)]
    assert len(gaps) >= 3 and max(gaps) - min(gaps) < 0.3  # positions are rounded


def test_names_leave_out_ids_and_long_fields():
    bodies = [{"type": "put", "msg_id": k, "value": k, "log": [k] * 20} for k in range(2)]
    assert names_of(bodies) == ["put: value 0", "put: value 1"]
    assert names_of([{"type": "vote", "choice": text} for text in ("a b", "")]) == [
        "vote: a b",
        'vote: choice ""',
    ]


def test_the_label_of_a_band_ends_inside_the_picture():
    write = ("n0", {"type": "write", "key": "price", "value": 12})
    read = {"dest": "n1", "body": {"type": "read", "key": "price"}, "final": True}
    times = {"delay": "3ms", "client_pace": 1000, "duration": "20ms", "heal_time": "10ms"}
    scene = dl.Cluster([ReadsAtAnyServer] * 3, workload=[write, read], **times).run(seed=1).show()
    labels = [one.text for one in elements(scene) if (one.text or "").startswith("no more faults")]
    assert labels == ["no more faults"]


def test_the_hint_for_why_on_the_test_bed_is_a_call_that_explains():
    run = dl.run("lab.testbed", model=dl.setup(Forgetful), keys=1, arrival_rate=100, duration=1, warmup=0)
    with pytest.raises(AttributeError, match="is_linearizable") as error:
        _ = run.why
    call = re.search(r"dl\..*\)", str(error.value))[0]
    assert "fits into no valid order" in eval(call, {"dl": dl, "run": run})


def test_the_hint_for_save_names_to_html(bids):
    with pytest.raises(AttributeError, match="to_html"):
        bids.save("bids.html")
    with pytest.raises(AttributeError, match="no attribute 'safe'"):
        _ = bids.safe
