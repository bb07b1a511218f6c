"""The scene of Paxos against the run's invariants and metrics."""

from collections import Counter

import pytest

from staging import Staged, example, variations

MODEL = "consensus.paxos"


def chosen_by_the_cells(staged):
    """The letters that a quorum of drawn cells shows in one ballot."""
    acceptors = sum(actor.kind == "acceptor" for actor in staged.actors)
    quorum = staged.params.get("phase2_quorum") or acceptors // 2 + 1
    votes = {(row.key, row.letter, row.owner) for row in staged.items if row.kind == "vote"}
    return {letter for (_, letter), count in Counter(v[:2] for v in votes).items() if count >= quorum}


def test_a_value_is_called_chosen_when_a_quorum_of_cells_shows_it():
    compared = 0
    for staged in variations(MODEL, 10, fixed={"protocol": "single", "bug": "none"}):
        if staged.whole:
            said = {row.value for row in staged.states if row.name == "chosen"}
            assert said == chosen_by_the_cells(staged), staged
            assert len(said) < 2 or staged.run().violations > 0, staged
            compared += len(said)
    assert compared >= 5


def test_the_second_proposer_adopts_the_first_value_unless_it_has_the_bug():
    for bug, letters in (("none", {"X"}), ("adopt_own_value", {"X", "Y"})):
        staged = Staged(MODEL, 1, example(MODEL) | {"bug": bug})
        assert chosen_by_the_cells(staged) == letters
        assert bool(staged.moments("adopts")) == (bug == "none") == (staged.run().violations == 0)
        assert bool(staged.moments("second")) == (bug != "none")


@pytest.mark.former_defaults
def test_a_quorum_shows_each_slot_when_it_is_executed():
    params = {"protocol": "multi", "duration": 1, "warmup": 0, "heal_time": 0, "client_pace": 60}
    staged = Staged(MODEL, 2, params | {"faults": "kind=crash, node=leader, at=0.3s"})
    executed = [row for row in staged.states if row.name == "executed"]
    for row in executed:
        assert sum(row.value in staged.held("slots", node, row.time) for node in range(2, 7)) >= 3
    assert len(executed) > 10
    assert len(staged.moments("leads")) == staged.run().leaders > 1


@pytest.mark.former_defaults
def test_the_registers_show_only_what_clients_have_written():
    params = {"protocol": "cas", "duration": 0.3, "warmup": 0, "heal_time": 0, "client_pace": 30}
    staged = Staged(MODEL, 1, params)
    sent = {row.value for row in staged.messages if row.kind == "command"}
    shown = {row.writer << 20 | row.write for row in staged.items if row.writer}
    assert shown and shown <= {value & 0xFFFFFFFF for value in sent}


def test_machines_show_their_slots_and_the_second_leader():
    params = {"protocol": "multi", "nodes": 3, "fsync": "1ms", "duration": 1, "warmup": 0, "heal_time": 0}
    staged = Staged(MODEL, 2, params | {"faults": "kind=crash, node=0, at=0.3s"})
    executed = [row for row in staged.states if row.name == "executed"]
    for row in executed:
        assert sum(row.value in staged.held("slots", node, row.time) for node in range(3)) >= 2
    assert len(executed) > 10
    assert sum(actor.kind == "machine" for actor in staged.actors) == 3
    assert len(staged.moments("leads")) == 1
