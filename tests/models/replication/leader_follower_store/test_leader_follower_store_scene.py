"""The scene of the store with one leader against the run's table `lag` and its count of lost writes."""

import json

import numpy as np
import pytest

from distlab.lesson import walk
from staging import Staged, example, variations

NAME = "replication.leader_follower_store"


def test_the_drawn_logs_and_marks_agree_with_the_table_of_lag():
    compared = 0
    for staged in variations(NAME, 5, fixed={"sample_interval": 0.173, "write_rate": 4}):
        rows = staged.run(keep=["lag"]).tables["lag"]
        for time in np.unique(rows["time"][rows["time"] < staged.end])[1::5].tolist():
            drawn = staged.drawn(time)
            up = {actor["number"] for actor in drawn["actors"] if actor["status"] == "up"}
            for row in (row for row in rows[rows["time"] == time] if row["follower"] in up):
                log = [item["key"] for item in drawn["items"] if item["owner"] == row["follower"]]
                assert max(log, default=0) == row["received"], staged
                for mark in ("flushed", "applied"):
                    assert staged.state(row["follower"], mark, time) == row[mark], staged
                compared += 1
    assert compared > 40


def test_the_writes_that_are_struck_out_are_those_that_the_run_counts_as_lost():
    losses = []
    for seed in range(1, 5):
        for ack in ("async", "majority"):
            staged = Staged(NAME, seed, example(NAME) | {"ack": ack})
            saved = staged.held("saved", -1, staged.end)
            leader = [event.actor for event in staged.events if event.kind == "takes over"][-1]
            log = {entry.write for entry in staged.held("log", leader, staged.end).values()}
            struck = {write for write, item in saved.items() if not item.kept}
            assert struck == set(saved) - log, staged
            assert len(struck) == staged.state(-1, "missing", staged.end) == staged.run().lost, staged
            losses.append(len(struck))
    assert any(losses[::2]) and not any(losses[1::2])


def test_an_acknowledgement_counts_the_other_logs_that_have_the_write():
    counts = set()
    for staged in variations(NAME, 5, fixed={"write_rate": 2, "profile": "steady"}):
        others = {item.owner for item in staged.items if item.place == "log"}
        for event in (event for event in staged.events if event.kind == "acknowledges"):
            logs = [staged.held("log", owner, event.time).values() for owner in others - {event.actor}]
            assert event.copies == sum(any(e.write == event.write for e in log) for log in logs), staged
            counts.add(event.copies)
    assert 0 in counts


def test_a_leader_that_has_just_taken_over_is_not_said_to_go_on():
    staged = Staged(NAME, 1, example(NAME) | {"faults": "kind=crash, node=leader, at=2s, lasts=2.6s"})
    (alone,) = staged.moments("alone")
    assert alone.time > staged.moments("takes over")[0].time and alone.caption.startswith("S2 reports")


def test_a_message_with_one_entry_names_it_like_the_log_of_its_sender():
    staged = Staged(NAME, 1, example(NAME))
    singles = [m for m in staged.messages if m.kind == "log" and m.entries == 1]
    for message in singles:
        log = staged.held("log", message.source, message.time).values()
        assert (message.first, message.write, message.by) in {(e.kind == "start", e.write, e.by) for e in log}
    assert {message.first for message in singles} == {0, 1}


def test_the_drawn_reads_agree_with_the_measured_staleness_and_missed_writes():
    for seed in range(1, 4):
        staged = Staged(NAME, seed, example(NAME) | {"faults": None})
        run, answers = staged.run(), list(staged.held("reads", -1, staged.end).values())
        assert len(answers) == staged.state(-1, "answers", staged.end) > 5
        assert np.isclose(np.mean([answer.age for answer in answers]), run.staleness_mean)
        assert np.isclose(np.mean([answer.wrong for answer in answers]), run.read_your_writes)
        assert staged.state(-1, "old_answers", staged.end) == sum(answer.age > 0.1 for answer in answers)


def test_an_application_beside_a_server_is_cut_off_with_it():
    cut = {"applications": 2, "beside_servers": True, "faults": "kind=isolate, node=0, at=2s, lasts=1s"}
    staged = Staged(NAME, 1, example(NAME) | cut)
    links = {(row.source, row.target) for row in staged.cuts if (row.time, row.end) == (2, 3)}
    pairs = {(0, 1), (0, 2), (3, 1), (3, 2), (4, 0)}  # nodes 3 and 4 are beside servers 0 and 1
    assert links == pairs | {(b, a) for a, b in pairs}
    apart = walk(staged.scene, look={"roles": {"application": {"merge": False, "at": "ring"}}}).scene
    drawn = json.loads(apart._stills.call("drawn", 2.5, False))["cuts"]
    assert {frozenset((wire["from"], wire["to"])) for wire in drawn} == set(map(frozenset, pairs))


def test_applications_that_are_drawn_as_one_show_no_cut():
    cut = {"applications": 2, "beside_servers": True, "faults": "kind=isolate, node=0, at=2s, lasts=1s"}
    staged = Staged(NAME, 1, example(NAME) | cut | {"followers": 1})
    assert [{wire["from"], wire["to"]} for wire in staged.drawn(2.5)["cuts"]] == [{0, 1}]


def test_a_blocked_replay_and_a_jump_of_a_clock_can_be_seen():
    jump = {"faults": "kind=clock_jump, node=2, at=1s, amount=-1", "stall_start": 2, "replay_lock": 1}
    staged = Staged(NAME, 1, example(NAME) | jump)
    for time, label in ((1.5, "follower"), (2.5, "replay blocked"), (3.5, "follower")):
        labels = {actor["name"]: actor["label"] for actor in staged.drawn(time)["actors"]}
        assert labels["S1"] == labels["S2"] == label
    assert [staged.state(2, "clock_jump", time) for time in (0.5, 1)] == [None, -1]


@pytest.mark.former_defaults
def test_each_follower_is_drawn_replaying_every_write_and_only_one_answering_each_read():
    params = {"followers": 3, "read_routing": "follower", "reads": 0, "read_rate": 8, "write_rate": 2}
    params |= {"read_time": "100ms", "apply_time": "150ms", "duration": 8, "warmup": 0}
    for workers in (1, 2):
        staged = Staged(NAME, 1, params | {"apply_workers": workers})
        done = [item for item in staged.items if item.place == "work" and item.end < staged.end]
        for item in done:
            assert abs(item.end - item.time - {"query": 0.1, "replay": 0.15}[item.kind]) < 1e-6, staged
        for follower in (1, 2, 3):
            own = [item for item in done if item.owner == follower]
            applied = int(staged.state(follower, "applied", staged.end))
            assert sorted(i.key for i in own if i.kind == "replay") == list(range(1, applied + 1)), staged
            answers = [m for m in staged.messages if m.kind == "value" and m.source == follower]
            assert sum(item.kind == "query" for item in own) == len(answers) > 5, staged
