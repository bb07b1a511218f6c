"""The game of a lesson: what a step means, the way that never ends, the buttons and the list."""

import pytest

import distlab as dl
from distlab.lesson._play import Play

KEPT = {"method": "exact", "keep": ["configurations", "moves"]}


@pytest.fixture(scope="module")
def game():
    return Play(dl.run("consensus.binary", ones=2, **KEPT))


def test_a_way_leads_back_to_the_start(game):
    game.restart()
    told = [game.go(action) for action in game.winning()]
    assert len(told) == 6
    assert all("still open" in text for text in told)
    assert "nobody ever decides" in told[-1]
    assert game.here == game.start


def test_a_wrong_step_settles_it(game):
    game.restart()
    game.go("process 0 < report 1 from process 1")
    game.go("process 1 < report 0 from process 0")
    assert game.go("process 2 < report 0 from process 0").startswith("Settled after 3 steps")


def test_the_list_begins_at_the_start_and_hides_the_next_steps(game):
    text = game.listed()
    assert text.index("The processes say: 0 1 1") < text.index("Go on")
    assert text.count("Go on") == 6
    assert "only 0 can be decided now" in text


def test_a_game_that_cannot_go_on_for_ever_ends():
    leader = Play(dl.run("consensus.binary", protocol="leader", ones=1, **KEPT))
    assert leader.winning() == []


def test_buttons_play_the_game(game):
    tools = pytest.importorskip("ipywidgets", reason="optional: ipywidgets is not installed")
    pytest.importorskip("anywidget", reason="optional: anywidget is not installed")
    board, choices, again, _guard = game.build(tools, "").children
    assert "The processes say: 0 1 1" in board.value
    for words in (
        "process 0 receives report 1",
        "process 1 receives report 0",
        "process 2 receives report 0",
    ):
        next(button for button in choices.children if button.description.startswith(words)).click()
    assert "Settled after 3 steps: from here on, only 0" in board.value
    assert not choices.children
    again.click()
    assert "The processes say: 0 1 1" in board.value
    assert len(choices.children) == 5
