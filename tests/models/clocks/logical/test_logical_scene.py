"""The scene of logical clocks against the run's table of events and its metrics."""

import json
import re
from xml.etree import ElementTree

import numpy as np
import pytest

import distlab as dl
from distlab.lesson import walk
from staging import Staged, example, variations

NAME = "clocks.logical"
EXACT = {"scheme": "vector", "vector": "full", "bug": "none", "processes": 4, "events": 60}


def test_a_drawn_vector_counts_the_causes_of_its_event():
    compared = 0
    for staged in variations(NAME, 4, fixed=EXACT):
        for event in staged.run(keep=["events"]).tables["events"][::9]:
            items = staged.drawn(float(event["time"]))["items"]
            latest = max((i for i in items if i["place"] == "events"), key=lambda i: i["key"])
            vector = json.loads(latest["text"].split()[-1])
            assert sum(vector) == event["causes"] + 1, staged
            compared += 1
    assert compared > 20


def test_clocks_messages_and_siblings_are_those_of_the_tables():
    gets = 0
    for staged in variations(NAME, 5, fixed={"scheme": "lamport", "clients": 6, "events": 60}):
        run = staged.run(keep=["events", "gets"])
        for event in run.tables["events"]:
            assert staged.state(event["process"], "clock", event["time"]) == event["lamport"], staged
        for get in run.tables["gets"]:
            assert len(staged.held("versions", get["process"], get["time"])) == get["siblings"], staged
            gets += 1
        assert len(staged.messages) == run.messages, staged
    assert gets > 20


def test_events_that_are_called_concurrent_have_vectors_that_do_not_cover_each_other():
    staged = Staged(NAME, 1, example(NAME) | EXACT)
    told = [event for event in staged.events if event.kind == "concurrent"]
    for event in told:
        ahead = np.subtract(
            json.loads(event.other), json.loads(staged.state(event.actor, "clock", event.time))
        )
        assert ahead.min() < 0 < ahead.max() and event.order == 0
    assert len(told) > 10


@pytest.mark.parametrize(("scheme", "reverses"), [("wall", True), ("hlc", False), ("lamport", False)])
def test_only_wall_clocks_are_said_to_reverse_cause_and_effect(scheme, reverses):
    staged = Staged(NAME, 1, example(NAME) | {"scheme": scheme, "skew": 0.5, "events": 60})
    assert bool(staged.moments("reversed")) == (staged.run().reversed > 0) == reverses


def test_a_walk_writes_the_timestamps_at_the_events_of_its_diagram():
    run = dl.run(NAME, processes=3, events=8, send_fraction=0, clients=0, scheme="vector", keep="events")
    made = walk(run, ("puts local * key=8", "The last event."), view="space-time")
    stamps = {event.fields["stamp"] for event in made.events if " puts local " in event.text}
    assert len(stamps) == 8 and stamps <= set(ElementTree.fromstring(made.strip().svg).itertext())


def test_a_dotted_version_shows_the_context_that_its_client_had_read():
    run = dl.run(NAME, processes=2, clients=3, events=60, siblings_policy="dvv")
    contexts, written = {}, set()
    for event in walk(run).events:
        if " puts context " in f" {event.text}":
            contexts[event.fields["client"]] = event.fields["context"]
        elif " puts version " in event.text and event.fields["key"] not in written:
            written.add(event.fields["key"])
            assert event.fields["vector"] == contexts.pop(event.fields["client"])
    assert len(written) > 5


def test_a_window_keeps_its_part_of_the_trace():
    whole, part = (dl.run(NAME, trace=trace).tables["trace"]["time"] for trace in (True, (0.1, 0.2)))
    assert part.tolist() == whole[(whole >= 0.1) & (whole <= 0.2)].tolist() and 0 < len(part) < len(whole)


def test_a_repair_ends_a_crash_that_had_stopped_everything_for_good():
    faults = "kind=crash, node=0, at=0.1s; kind=repair, node=0, at=0.5s"
    times = dl.run(NAME, processes=1, events=50, faults=faults, keep=["events"]).tables["events"]["time"]
    assert len(times) == 50 and times[-1] > 0.5 and not ((times > 0.1) & (times < 0.5)).any()


def test_concurrent_events_are_named_by_their_processes_and_timestamps():
    staged = Staged(NAME, 1, example(NAME))
    cells = {item.key: (item.owner, item.stamp) for item in staged.items if item.place == "events"}
    told = [event for event in staged.events if event.kind == "concurrent"]
    for event in told:
        assert cells[event.first] == (event.peer, event.other)
        assert cells[event.first + 1] == (event.actor, event.stamp)
    assert len(told) > 5


def test_pruned_vectors_end_with_what_they_miss():
    staged = Staged(NAME, 1, example(NAME) | {"vector": "pruned", "vector_entries": 1})
    assert f"{100 * staged.run().false_concurrency:.0f}\xa0%" in staged.scene.moments[-1].caption


def test_the_band_covers_as_many_events_of_each_process_as_the_latest_vector_counts():
    staged = Staged(NAME, 1, example(NAME) | {"events": 18})
    for event in [row for row in staged.items if row.place == "events"][2::3]:
        svg = staged.scene.still(event.time).svg
        bands = re.findall(r'"tint violet" x="(.*?)" y="(.*?)" width="(.*?)"', svg)
        stamps = np.array(re.findall(r'"small bold middle \w+" x="([\d.]+)" y="([\d.]+)">\[', svg), float)
        covered = [
            sum(x < left + w and 0 < y - top < 28 for x, y in stamps)
            for left, top, w in np.array(bands, float)
        ]
        assert covered == [count for count in json.loads(event.stamp) if count]
