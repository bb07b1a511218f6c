"""The scenario cards of the site: each task can be solved, each control matters, each scene tells a story."""

import functools
import itertools
import sys
import warnings

import numpy as np
import pytest

import distlab as dl
from distlab.lesson import _sources
from making import ROOT

sys.path.insert(0, str(ROOT / "tools/book"))
from card import FOLDER, Card, cards, meets

CARDS = cards()
each_card = pytest.mark.parametrize("card", CARDS, ids=repr)


@functools.cache
def measured(card):
    """The values of the goals, by the labels of the options."""
    return {tuple(chosen.values()): card.measure(chosen) for chosen in card.choices()}


def verdicts(card, values):
    return [meets(value, goal) for value, goal in zip(values, card.goals, strict=True)]


def winners(card):
    return [labels for labels, values in measured(card).items() if all(verdicts(card, values))]


def test_there_are_sixteen_cards_with_questions_of_their_own():
    assert len({card.name for card in CARDS}) == len({card.written["question"] for card in CARDS}) == 16


def test_a_key_that_no_page_reads_is_an_error(tmp_path):
    path = tmp_path / "01_typo.toml"
    path.write_text(next(FOLDER.glob("01_*")).read_text().replace("\nreps =", "\nrep ="))
    with pytest.raises((KeyError, ValueError), match=r"rep.*reps"):
        Card(path)


@each_card
def test_a_card_has_few_controls_and_a_lesson_on_its_model(card):
    lesson = _sources.lessons(ROOT / "notebooks")[card.written["lesson"]]
    assert card.model.name in lesson["models"]
    assert 2 <= len(card.controls) <= 4 and len(card.goals) in (1, 2)
    names = [{frozenset(option) for option in control["options"].values()} for control in card.controls]
    assert all(len(sets) == 1 for sets in names), "the options of a control set the same parameters"
    given = [name for (one,) in names for name in one] + list(card.written["set"])
    assert len(given) == len(set(given))
    assert not set(card.written["sweep"].get("set", {})) & {name for (one,) in names for name in one}
    assert card.marker()[0] in card.usual
    assert set(card.written["scene"].get("slowed", ())) <= set(card.written["set"]), "no control changes them"


def test_a_goal_is_shown_in_the_unit_of_its_label():
    card = next(card for card in CARDS if card.model.name == "queueing.station")
    goals = [
        ("wait", "Wait (ms)"),
        ("wait", "Wait (s)"),
        ("utilisation", "Busy (%)"),
        ("utilisation", "Busy"),
    ]
    assert [card.factor({"column": c, "label": label}) for c, label in goals] == [1000, 1, 100, 1]
    with pytest.raises((KeyError, ValueError), match="unit of wait"):
        card.factor({"column": "wait", "label": "Wait"})


@each_card
def test_the_task_is_failed_at_first_and_solved_by_few_choices(card):
    assert tuple(card.usual.values()) not in winners(card)
    assert 1 <= len(winners(card)) <= len(measured(card)) / 4
    assert np.isfinite(list(measured(card).values())).all()


@each_card
def test_other_seeds_give_the_same_verdicts(card):
    for chosen in card.choices():
        solved = all(verdicts(card, card.measure(chosen, seed=77)))
        assert solved == (tuple(chosen.values()) in winners(card)), chosen


@each_card
def test_each_control_decides_whether_a_goal_is_met(card):
    found = {labels: verdicts(card, values) for labels, values in measured(card).items()}
    deciding = set()
    for one, other in itertools.combinations(found, 2):
        differing = [name for name, a, b in zip(card.usual, one, other, strict=True) if a != b]
        if len(differing) == 1 and found[one] != found[other]:
            deciding |= {*differing}
    assert deciding == set(card.usual)


@each_card
def test_the_curve_agrees_with_the_verdict_at_first(card):
    control, places = card.marker()
    sweep, at = card.sweep(), card.written["sweep"]["values"].index(places[card.usual[control]])
    values = [sweep.mean(goal["column"])[at] for goal in card.goals]
    assert verdicts(card, values) == verdicts(card, measured(card)[tuple(card.usual.values())])


@each_card
def test_each_control_changes_the_scene_and_no_scene_is_cut_short(card):
    pytest.importorskip("quickjs", reason="optional: quickjs-ng is not installed")
    with warnings.catch_warnings():
        warnings.simplefilter("error", dl.DistlabWarning)
        scene = card.scene()
    last = scene._take.recording.last
    assert scene.window[1] == pytest.approx(min(card.written["scene"]["window"][1], last))
    assert len(scene.moments) >= 3 and "<svg" in scene.still(card.written["scene"]["still"]).svg
    starts = [card.usual, dict(zip(card.usual, winners(card)[0], strict=True))]
    for control in card.controls:
        assert any(
            len(
                {
                    card.scene(start | {control["name"]: label})._take.recording.raw
                    for label in control["options"]
                }
            )
            > 1
            for start in starts
        ), control["name"]
