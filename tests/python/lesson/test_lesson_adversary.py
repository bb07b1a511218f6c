"""A game of a lesson against a protocol: the moves, the list without a kernel, the buttons."""

import pytest

from distlab._pages.twin import Twin
from distlab.lesson import OpenLesson, _page


@pytest.fixture
def lesson(monkeypatch):
    """A lesson without a page: what it shows is kept."""
    shown = []
    monkeypatch.setattr(_page, "show", shown.append)
    made = OpenLesson("paxos", 2)
    made.shown = shown
    return made


GAME = {"acceptors": 1, "phase1_quorum": 1, "phase2_quorum": 1, "operations": 2, "timeouts": 4}
MOVES = [
    "proposer 0 is asked", "acceptor 2 receives prepare", "proposer 0 receives promise",
    "proposer 1 is asked", "acceptor 2 receives prepare", "acceptor 2 receives accept from 0",
]  # fmt: skip


def play(lesson, moves=MOVES, **how):
    goal = {"reach": ("> refused", 1), "avoid": "is accepted"}
    return lesson.adversary("consensus.paxos", "Make it refuse.", moves=moves, **goal | how, **GAME)


def test_a_game_is_a_list_of_moves_without_a_kernel(lesson):
    game = play(lesson)
    assert game.status == "won" and "One way, in 6 moves" in lesson.shown[-1]
    assert "<li>acceptor 2 receives accept from 0 (ballot 1, value 1)</li>" in lesson.shown[-1]
    assert "To play, open this lesson as a notebook" in lesson.shown[-1]


def test_a_game_can_be_lost_and_a_move_taken_back(lesson):
    game = play(lesson)
    while len(game.path) > 4:
        game.back()
    assert game.status == "open"
    game.take("acceptor 2 receives accept from 0")
    assert game.status == "lost"
    game.back()
    with pytest.raises(
        ValueError, match="'acceptor 2 receives prepare' is not possible now; possible: acceptor 2"
    ):
        game.take("acceptor 2 receives prepare")
    with pytest.raises(ValueError, match="do not reach the goal: the game is open"):
        play(lesson, MOVES[:3])


def test_a_game_has_a_button_for_each_move(lesson, monkeypatch):
    tools = pytest.importorskip("ipywidgets", reason="optional: ipywidgets is not installed")
    monkeypatch.setattr(_page, "widgets", lambda: tools)
    monkeypatch.setattr(_page, "attended", lambda: True)
    monkeypatch.setattr(Twin, "show", lambda *_: None)
    game = play(lesson)
    for move in MOVES:
        next(b for b in game.buttons.children if b.description.startswith(move)).click()
    assert "You did it, in 6 moves" in game.words.value
    assert [b.description for b in game.buttons.children] == ["Take the last move back"]
    game.buttons.children[0].click()
    assert "0 of 1. What happens next?" in game.words.value


def test_a_lost_game_says_why(lesson, monkeypatch):
    tools = pytest.importorskip("ipywidgets", reason="optional: ipywidgets is not installed")
    monkeypatch.setattr(_page, "widgets", lambda: tools)
    monkeypatch.setattr(_page, "attended", lambda: True)
    monkeypatch.setattr(Twin, "show", lambda *_: None)
    game = play(lesson, lost="It has accepted.")
    for move in (*MOVES[:3], "acceptor 2 receives accept from 0"):
        next(b for b in game.buttons.children if b.description.startswith(move)).click()
    assert "It has accepted. Take a move back." in game.words.value
