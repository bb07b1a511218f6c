"""The scene of Raft against the run's table of servers and against its invariants."""

import numpy as np

from distlab.lesson import walk
from staging import Staged, example, variations

FIXED = {"bug": "none", "sample_interval": 0.0173}


def test_the_drawn_logs_agree_with_the_samples_and_with_each_other():
    compared = 0
    for staged in variations("consensus.raft", 6, fixed=FIXED):
        run = staged.run(keep=["servers"])
        rows = run.tables["servers"]
        for time in np.unique(rows["time"][rows["time"] < staged.end])[1::12].tolist():
            drawn, terms = staged.drawn(time), {}
            actors = {actor["number"]: actor for actor in drawn["actors"]}
            for row in rows[rows["time"] == time]:
                actor = actors[row["server"]]
                if actor["status"] == "down":
                    continue
                log = {item["key"]: item["text"] for item in drawn["items"] if item["owner"] == row["server"]}
                assert max(log, default=row["last"]) == row["last"], staged
                assert actor["badge"] == f"term {row['term']}", staged
                assert staged.state(row["server"], "committed", time) == row["commit"], staged
                for index in (index for index in log if index <= row["commit"] and run.violations == 0):
                    assert terms.setdefault(index, log[index]) == log[index], staged
                compared += 1
    assert compared > 100


def test_a_crashed_server_shows_the_log_with_which_it_restarts():
    restarts = 0
    for staged in variations("consensus.raft", 6, fixed=FIXED):
        for fault in (f for f in staged.faults if f.kind == "crash" and f.end < staged.end):
            logs = [staged.held("log", fault.node, time) for time in (fault.end - 1e-9, fault.end)]
            assert {k: e.term for k, e in logs[0].items()} == {k: e.term for k, e in logs[1].items()}, staged
            restarts += bool(logs[0])
    assert restarts >= 3


def captions(**changes):
    staged = Staged("consensus.raft", 21, example("consensus.raft") | changes)
    return " ".join(moment.caption for moment in staged.scene.moments)


def test_no_caption_says_that_entries_have_survived_the_loss_of_all_disks():
    said = captions(faults="kind=crash, target=each, at=0.8s, lasts=1.05s, disk=lost")
    assert "commits it" in said and "entry was lost" not in said


def test_a_log_that_is_dropped_by_the_bug_is_not_said_to_differ():
    said = captions(bug="truncate_on_delayed_append", duplicate=0.5, faults=None)
    assert "drops its log" in said and "differs" not in said


def test_a_server_that_is_down_is_not_said_to_crash_again():
    said = captions(
        faults="kind=crash, node=2, at=0.8s; kind=crash, node=2, at=1.2s, lasts=0.2s, by_hand=true"
    )
    assert said.count("crashes") == 1 and "S2 is down already" in said and "restarts" not in said


def test_the_scene_shows_two_leaders_and_each_stale_read_that_the_run_counts():
    cut_off = {"faults": "kind=isolate, node=leader, at=0.8s, lasts=0.9s", "check_quorum": False}
    load = {"keys": 1, "clients": 5, "client_pace": 40, "read_fraction": 0.8}
    for mode in ("local", "read_index"):
        params = example("consensus.raft") | cut_off | load | {"read_mode": mode}
        staged = Staged("consensus.raft", 21, params)
        shown = sum(event.kind == "stale read" for event in staged.events)
        assert shown == staged.run().stale_reads and (shown > 0) == (mode == "local")
        assert staged.moments("rivals") and bool(staged.moments("stale")) == (shown > 0)


def test_a_local_read_returns_the_value_that_its_server_shows():
    local = {"read_mode": "local", "read_fraction": 0.5, "keys": 1, "client_pace": 40, "endpoint": "any"}
    staged = Staged("consensus.raft", 21, example("consensus.raft") | local | {"stop_on_violation": False})
    events = walk(staged.scene, look={"roles": {"server": {"badge": "{key_0}"}}}).events
    shown, expected, answers = {}, {}, set()
    for event in events:
        actor, _, text = event.text.partition(" ")
        if text.startswith("has key_0="):
            shown[actor] = text.partition("=")[2]
        elif text.startswith("receives command") and event.fields["reads"]:
            expected.setdefault((actor, event.fields["sequence"]), set()).add(shown.get(actor, "nothing"))
        elif text.startswith("sends result") and event.fields["ok"]:
            answers.add((actor, event.fields["sequence"], event.fields["label"]))
    reads = {(*read, label) for read, labels in expected.items() for label in labels}
    assert (
        len({label for _, _, label in reads}) > 5 and len(reads - answers) <= 2
    )  # still under way at the end
