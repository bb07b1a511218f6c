"""The scene of the causal store against the run's trace, and the past of that trace."""

import numpy as np

import distlab as dl
from staging import Staged, example, variations

NAME = "replication.causal_store"
BUSY = {"arrival_rate": 6, "replies": 1, "delay": "exponential(200ms)", "think_time": "10ms", "keys": 1000}


def test_a_site_holds_back_what_its_lane_in_the_trace_says_and_its_clock_counts_what_it_shows():
    held = 0
    for staged in variations(NAME, 5, fixed=BUSY | {"mode": "causal", "sites": 3, "dependency": "vector"}):
        posts = [[e.label for e in staged.events if e.kind == "posts" and e.actor == k] for k in range(3)]
        for time in np.linspace(0, staged.end, 9)[1:-1].tolist():
            drawn = staged.drawn(time)
            for site in (actor["number"] for actor in drawn["actors"] if actor["status"] != "down"):
                own = [item for item in drawn["items"] if item["owner"] == site]
                waiting = {staged.items[item["row"]].label for item in own if item["place"] == "held"}
                shown = {
                    i.label
                    for i in staged.items
                    if (i.place, i.owner) == ("applied", site) and i.time <= time
                }
                holds = staged.state(site, "state", time) == "holding back"
                assert len(waiting) == (staged.state(site, "writes", time) if holds else 0), staged
                assert not waiting & shown, staged
                for item in (item for item in own if item["place"] == "clock"):
                    has = [label in shown for label in posts[item["key"]]]
                    assert int(item["text"]) == [*has, False].index(False), staged
                held += len(waiting)
    assert held > 3


def test_an_answer_is_called_early_exactly_if_its_question_is_not_shown():
    early = {"eventual": 0, "causal": 0}
    for mode in early:
        for seed in range(1, 4):
            staged = Staged(NAME, seed, example(NAME) | BUSY | {"mode": mode})
            for event in (event for event in staged.events if event.kind in ("shows", "waits")):
                shown = {item.label for item in staged.held("applied", event.actor, event.time).values()}
                if event.kind == "waits":
                    assert not {event.label, event.needs} & shown, staged
                else:
                    assert event.early == (event.answers not in shown), staged
                    early[mode] += event.early
    assert early["eventual"] > 0 and early["causal"] == 0


def test_the_first_crash_leaves_the_earlier_rows_of_the_trace_as_they_were():
    def past(**faults):
        rows = dl.run(NAME, seed=1, arrival_rate=10, duration=2, warmup=0, keep=["trace"], **faults).tables[
            "trace"
        ]
        return rows[rows["time"] < 1].tolist()

    assert len(past()) > 100
    assert past() == past(faults="kind=crash, node=1, at=1, lasts=0.3, by_hand=true")


def test_the_ending_does_not_deny_an_early_answer_of_the_warm_up():
    staged = Staged(NAME, 209, example(NAME) | {"mode": "eventual", "warmup": 2, "duration": 8})
    assert staged.moments("early")[0].time < 2 and staged.run().overtaken == 0
    assert "after its warm-up" in staged.scene.moments[-1].caption
