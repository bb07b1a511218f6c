"""dl.search_schedules and its command: verdicts, schedules that run again, pictures, limits, mistakes."""

import json
import signal
import threading
import time

import pytest

import distlab as dl
from distlab.cli import main
from interrupts import heard

CRASH = {"crashes": 1}


@pytest.fixture(scope="module")
def two_leaders():
    return dl.search_schedules("consensus.raft", bug="vote_not_persisted", scope=CRASH)


def test_a_forgotten_vote_elects_two_leaders(two_leaders):
    assert two_leaders.holds is False
    assert two_leaders.broken == "election safety"
    assert len(two_leaders.schedule) == len(two_leaders.steps) == 8
    assert any("crashes" in step for step in two_leaders.steps)
    assert two_leaders.script.endswith("BROKEN: election safety")


def test_a_schedule_runs_again_from_one_line(two_leaders):
    line = str(two_leaders.schedule)
    assert "\n" not in line
    again = dl.search_schedules("consensus.raft", bug="vote_not_persisted", scope=CRASH, schedule=line)
    assert again.broken == two_leaders.broken
    assert again.steps == two_leaders.steps
    right = dl.search_schedules("consensus.raft", scope=CRASH, schedule=line)
    assert right.holds is None
    assert right.broken is None
    assert right.verdict == "Nothing found: This schedule violates no invariant."
    assert "7 of 8" in right.summary()  # without the bug there is no second vote


def test_a_schedule_is_a_trace(two_leaders):
    trace = two_leaders.trace
    assert trace.nodes == ("server 0", "server 1", "server 2")
    lines = trace.text().splitlines()
    assert lines[-1].endswith("BROKEN: election safety")
    assert sum("is leader (term 1" in line for line in lines) == 2
    assert "<svg" in two_leaders.diagram()._repr_html_() or "<script" in two_leaders.diagram()._repr_html_()


def test_published_numbers_of_states():
    found = dl.search_schedules("two_phase_commit", processes=7)
    assert (found.holds, found.states, found.generated, found.longest) == (True, 296_448, 2_744_706, 23)
    assert found.collision < 1e-8
    assert "No invariant is violated" in found.summary()
    assert dl.search_schedules("two_phase_commit", processes=7, symmetry=True).states == 920


def test_raft_keeps_its_invariants_in_every_schedule_of_a_small_scope():
    found = dl.search_schedules("consensus.raft", scope={"timeouts": 2}, symmetry=True)
    assert found.holds
    assert found.states > 200_000


def test_messages_that_are_lost_for_want_of_room_are_named():
    """With room for three messages the bug hides: old ones that never arrive leave no room for new ones."""
    asked = {"bug": "vote_not_persisted", "crashes": 1, "timeouts": 2}
    small = dl.search_schedules("consensus.raft", in_flight=3, **asked)
    assert small.holds
    assert small.crowded
    assert "a larger one may show more" in small.verdict
    assert dl.search_schedules("consensus.raft", in_flight=4, **asked).holds is False
    enough = dl.search_schedules("consensus.raft", timeouts=1)
    assert enough.holds
    assert not enough.crowded


def test_more_threads_than_can_run_change_nothing():
    found = dl.search_schedules("two_phase_commit", processes=7, threads=400)
    assert (found.states, found.generated) == (296_448, 2_744_706)


def test_a_scope_means_the_same_wherever_it_stands():
    both = [
        dl.search_schedules("consensus.raft", bug="vote_not_persisted", **given)
        for given in ({"scope": CRASH}, CRASH)
    ]
    assert both[0].scope == both[1].scope
    assert both[0].strategy == both[1].strategy == "breadth_first"


def test_philosophers_who_are_polite_starve_for_ever():
    stuck = dl.search_schedules("philosophers", bug="left_first")
    assert stuck.broken == "no deadlock"
    assert stuck.trace.text().endswith("BROKEN: no deadlock")
    polite = dl.search_schedules("philosophers", bug="polite")
    assert polite.holds  # something is always possible
    polite = dl.search_schedules("philosophers", bug="polite", liveness=True)
    assert polite.broken.startswith("progress")
    assert "and then for ever" in polite.script


def test_limits_end_in_unknown():
    few = dl.search_schedules("two_phase_commit", processes=7, states_max=1000)
    assert (few.holds, few.limit) == (None, "the largest number of states is reached")
    small = dl.search_schedules("consensus.raft", scope={"timeouts": 3}, memory="20MB")
    assert small.holds is None
    assert small.memory < 40e6
    some = dl.search_schedules("consensus.raft", strategy="random", runs_max=100)
    assert some.holds is None
    assert "below 0.03 (95 %)" in some.summary()  # the rule of three


def test_a_token_stops_a_search():
    token = dl.Token()
    token.cancel()
    assert (
        dl.search_schedules("consensus.raft", scope={"timeouts": 5}, token=token).limit
        == "stopped by the caller"
    )


@pytest.mark.parametrize(
    ("target", "options", "words"),
    [
        ("consensus.raftt", {}, "did you mean 'consensus.raft'"),
        ("queueing.station", {}, "cannot be searched"),
        ("consensus.raft", {"crashs": 1}, "did you mean 'crashes'"),
        ("consensus.raft", {"crashes": 1000}, "crashes = 1000 is outside"),
        ("consensus.raft", {"strategy": "breath_first"}, "did you mean 'breadth_first'"),
        ("consensus.raft", {"bug": "nonsense"}, "nonsense"),
        ("paxos", {"bug": "left_first"}, "is not a mistake of paxos"),
        ("philosophers", {"liveness": True, "symmetry": True}, "symmetry"),
        ("philosophers", {"crashes": 1}, "only protocols have a scope"),
        ("paxos", {"system": "threads"}, "'system' is not known"),
        ("consensus.raft", {"clients": 1, "liveness": True}, "the scope ends every schedule"),
        ("consensus.raft", {"nodes": 16, "outsiders": 0, "clients": 5}, "too many to explore"),
    ],
)
def test_mistakes_get_one_clear_sentence(target, options, words):
    with pytest.raises((ValueError, KeyError), match=words):
        dl.search_schedules(target, **options)


def test_the_command(capsys):
    words = ["search-schedules", "consensus.raft", "--bug", "vote_not_persisted", "crashes=1"]
    assert main(words) == 1
    said = capsys.readouterr().out
    assert "violates an invariant: election safety" in said
    line = said.strip().splitlines()[-1].split("--schedule ")[1]
    assert main([*words, "--schedule", line, "--format", "json"]) == 1
    assert json.loads(capsys.readouterr().out)["broken"] == "election safety"
    assert main(["search-schedules", "two_phase_commit"]) == 0
    assert main(["search-schedules", "two_phase_commit", "states_max=10"]) == 3
    assert main(["search-schedules", "threads", "strategy=random", "seed=3", "memory=20MB"]) == 3
    assert "random" in capsys.readouterr().out
    assert main(["search-schedules", "two_phase_comit"]) == 2
    assert "did you mean 'two_phase_commit'" in capsys.readouterr().err


@pytest.mark.interrupt
def test_an_interrupt_returns_what_is_known():
    def interrupt():
        end = time.process_time() + 0.5  # of work, however busy the machine is
        while time.process_time() < end:
            time.sleep(0.01)
        signal.raise_signal(signal.SIGINT)

    with heard():
        threading.Thread(target=interrupt, daemon=True).start()
        found = dl.search_schedules("consensus.raft", scope={"timeouts": 6}, threads=1, memory="4GiB")
    assert found.limit == "stopped by the caller"
    assert found.states > 10_000


def test_a_schedule_says_what_may_happen_next():
    """Step by step it leads to the same end as the search."""
    setting = {"bug": "vote_not_persisted", "scope": {"crashes": 1, "timeouts": 2}, "threads": 1}
    found = dl.search_schedules("consensus.raft", strategy="breadth_first", **setting)
    here = dl.search_schedules("consensus.raft", schedule="", **setting)
    for words in found.steps:
        assert words in here.possible
        here = dl.search_schedules("consensus.raft", schedule=here.possible[words], **setting)
    assert here.broken == found.broken == "election safety" and here.possible == {}
    assert found.possible == {}


@pytest.mark.parametrize(
    ("setting", "entry"),
    [("crash_rate", "crashes"), ("partition_rate", "partitions"), ("duplicate", "duplicates")],
)
def test_a_setting_that_asks_for_faults_widens_the_scope(setting, entry):
    def search(**settings):
        return dl.search_schedules("consensus.raft", threads=1, timeouts=1, **settings)

    asked = search(**{setting: 0.5})
    assert asked.tried[entry] == "1" and not asked.ignored
    assert asked.states == search(**{entry: 1}).states > search().states
    with pytest.raises(ValueError, match=f"{setting} asks for {entry}"):
        search(**{setting: 0.5, entry: 0})


def test_a_search_refuses_faults_that_it_cannot_try():
    with pytest.raises(ValueError, match="chooses its own faults"):
        dl.search_schedules("consensus.raft", faults="kind=crash, node=0, at=1s")
