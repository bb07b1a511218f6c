"""The scenario cards of the site: each task can be solved, each control matters, each scene tells a story."""

import functools
import itertools
import json
import math
import sys
import warnings

import pytest

import distlab as dl
from distlab._stage import script
from distlab._studies.space import goals
from distlab.lesson import _sources
from making import ROOT

sys.path.insert(0, str(ROOT / "site"))
import card_page
from card import FOLDER, Card, Grade, cards

pytestmark = pytest.mark.may_warn(
    "event: hold outlasts its lease",
    "event: transactions are in doubt",
    "missed",
)
CARDS = cards()
each_card = pytest.mark.parametrize("card", CARDS, ids=repr)


@functools.cache
def measured(card):
    """The grade of each choice, by the labels of its options."""
    return {tuple(chosen.values()): card.grade(chosen) for chosen in card.choices()}


def winners(card):
    return [labels for labels, grade in measured(card).items() if grade.verdict == "holds"]


@functools.cache
def page_goals(card):
    return card_page._task(card, card.figures())["goals"]


@pytest.fixture(scope="module")
def on_page():
    """Calls a function of verdict.js."""
    engine = pytest.importorskip("quickjs", reason="optional: quickjs-ng is not installed").Context()
    engine.eval(script.bundle("verdict", card_page.SCRIPTS))
    return lambda name, *arguments: engine.eval(f"{name}(...{json.dumps(arguments)})")


def estimate(mean, low, high):
    return {"mean": mean, "low": low, "high": high}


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
    assert {grade.verdict for grade in measured(card).values()} == {"holds", "fails"}
    assert not any(math.isnan(value) for grade in measured(card).values() for value, _, _ in grade.estimates)


def test_a_choice_that_drops_work_misses_a_goal_on_latency():
    """Without a waiting room no job waits, and some are lost."""
    card = Card(next(FOLDER.glob("*_queue.toml")))
    card.written["set"]["capacity"], card.grading_reps = 1, [2]
    grade = card.grade()
    assert grade.estimates[0][0] == math.inf and grade.verdicts[0] == "fails"


@each_card
def test_the_page_judges_a_goal_as_python_does(card, on_page):
    for k, (bound, goal) in enumerate(zip(map(card.bound, card.goals), page_goals(card), strict=True)):
        for grade in measured(card).values():
            assert on_page("goalVerdict", estimate(*grade.estimates[k]), goal) == grade.verdicts[k]
        around = [-math.inf, bound.limit - 0.01, bound.limit, bound.limit + 0.01, math.inf, math.nan]
        for three in itertools.product(around, repeat=3):
            assert on_page("goalVerdict", estimate(*three), goal) == goals.decide(card.model, bound, three)


def test_the_page_joins_verdicts_as_python_does(on_page):
    for pair in itertools.product(["holds", "fails", "undecided"], repeat=2):
        assert on_page("jointVerdict", pair) == Grade(1, [], list(pair)).verdict


@pytest.mark.parametrize(
    ("name", "three", "line"),
    [
        ("queue", (0.008, 0.0075, 0.009), "✓ Mean wait: 8 ms (7.5 to 9)"),
        ("queue", (0.009, 0.008, 0.01002), "? Mean wait: 9 ms (8 to 10.02), too close to call"),
        ("commit", (0.4, 0.4, math.inf), "✗ Longest time in doubt: 400 ms (in 30 runs)"),
        ("quorum", (0, 0, 0.1), "✓ Stale reads: 0 % (in all 30 runs)"),
        ("quorum", (0.01, 0, 0.05), "✗ Stale reads: 1 % (0 to 5)"),
    ],
)
def test_a_value_is_shown_with_what_it_rests_on(on_page, name, three, line):
    goal = page_goals(next(card for card in CARDS if card.name == name))[0]
    assert on_page("goalLine", estimate(*three), goal, 30).replace("\xa0", " ") == line


@each_card
def test_other_seeds_give_the_same_verdicts(card):
    for chosen in card.choices():
        assert card.grade(chosen, seed=77).verdict == measured(card)[tuple(chosen.values())].verdict, chosen


@each_card
def test_each_control_decides_whether_a_goal_is_met(card):
    found = {labels: grade.verdicts for labels, grade in measured(card).items()}
    deciding = set()
    for one, other in itertools.combinations(found, 2):
        differing = [name for name, a, b in zip(card.usual, one, other, strict=True) if a != b]
        pairs = map(set, zip(found[one], found[other], strict=True))
        if len(differing) == 1 and {"holds", "fails"} in pairs:
            deciding |= {*differing}
    assert deciding == set(card.usual)


@each_card
def test_the_curve_agrees_with_the_verdict_at_first(card):
    control, places = card.marker()
    sweep, at = card.sweep(), card.written["sweep"]["values"].index(places[card.usual[control]])
    met = [goals.met(bound, sweep.mean(bound.column)[at]) for bound in map(card.bound, card.goals)]
    assert met == [verdict == "holds" for verdict in measured(card)[tuple(card.usual.values())].verdicts]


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
