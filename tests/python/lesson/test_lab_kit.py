"""The names, changes and verdicts that all laboratories share."""

import json

import numpy as np
import pytest

from distlab.lesson import OpenLesson, _lab_tasks
from distlab.lesson._lab_tasks import check_design, check_threshold
from distlab.lesson.labs._lab import name_key
from distlab.lesson.labs.slack_2022 import Slack2022

LAB = Slack2022("Zoë Ann Lee")


def test_the_spelling_of_a_name_makes_no_difference(monkeypatch):
    assert Slack2022(" LEE, zoe-ann").system == LAB.system != Slack2022("Ann Lee").system
    assert Slack2022("李明").system != Slack2022("李娜").system
    monkeypatch.setenv("DISTLAB_LEARNER", LAB.name)
    assert Slack2022().system == LAB.system


def test_a_name_keeps_the_key_of_its_numbers():
    keys = {"Seán O'Brien": "brien o sean", "ann@uni.example": "ann example uni", "ゴトウ": "コトウ"}
    assert {name: name_key(name) for name in keys} == keys


def test_a_name_stays_text():
    assert "<i>" not in Slack2022("<i>Ann</i>")._repr_html_()


def test_a_change_can_be_written_in_several_ways():
    whole = LAB.system
    whole["topology"]["router"]["timeout"] = "500ms"
    ways = [whole, {"router.timeout": np.float64(0.5)}, {"topology": {"router": {"timeout": 0.5}}}]
    for design in map(LAB.design, ways):
        assert design.system["topology"]["router"] == LAB.system["topology"]["router"] | {"timeout": 0.5}
        assert LAB.design(json.loads(json.dumps(design.changes))).system == design.system


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        ({"arrival_rate": 1}, "arrival_rate cannot be changed"),
        ({"topology": {"by_user": {"service": 0}}}, "by_user.service cannot be changed"),
        ({"topology": {"magic": {}}}, "no service 'magic'"),
        ({"router.shed": "often"}, "a policy; got"),
        ({"router.timeout": 99}, "takes 0.01 to 5"),
        ({"router.timeout": float("nan")}, "takes 0.01 to 5"),
        ({"router.timeout": [1, 2]}, "takes 0.01 to 5"),
        ({"router.timeout": 2, "topology": {"router": {"timeout": 3}}}, "give it once"),
    ],
)
def test_other_changes_are_refused(changes, error):
    with pytest.raises(ValueError, match=error):
        LAB.design(changes)


def test_the_starting_cells_are_no_answers():
    assert check_design(LAB.design(LAB.system)).ok is None
    assert check_threshold(LAB.threshold(None)).ok is None


def test_a_failure_has_its_run_and_the_original():
    found = check_design(LAB.design({"web.limiter": "token_bucket", "web.rate_limit": 1}))
    assert found.ok is False and found.mine.seed == found.original.seed
    assert found.mine.success_ratio < 0.5 < found.original.success_ratio


def test_the_verdict_on_a_failure_has_a_picture_of_both_systems():
    found = check_design(LAB.design({"router.shed": lambda: False}))
    assert found.failed_trials[0] == "A normal day"
    picture = found.judged()["evidence"]["html"]
    assert 'alt="A normal day. Boots that fail.' in picture
    assert "“original system” stays at 0 %" in picture and "“your design” swings" in picture


@pytest.mark.parametrize(("edition", "is_told"), [(1, True), (2, False)])
def test_the_reader_of_an_earlier_copy_is_told_of_corrected_trials(edition, is_told):
    task = _lab_tasks.SystemTask(OpenLesson("lab-slack-2022", edition), "design", "Pass.", Slack2022, ())
    assert (Slack2022.corrections[2] in task.text) == is_told


def test_a_policy_that_raises_is_a_wrong_answer():
    found = check_design(LAB.design({"router.shed": lambda in_flight: 1 / 0}))
    assert found.ok is False and "ZeroDivisionError" in found.note


def test_a_trial_has_a_budget_of_steps(monkeypatch):
    monkeypatch.setattr(_lab_tasks, "STEPS_MAX", 1000)
    found = check_design(LAB.design({"router.shed": lambda: True}))
    assert found.ok is False and "budget of 1000 steps" in found.note


def test_the_verdict_names_a_change_without_effect():
    assert "web.rate_limit has no effect" in check_design(LAB.design({"web.rate_limit": 5})).note


@pytest.mark.parametrize(
    ("changes", "is_idle"),
    [
        ({"web.rate_limit": 5, "web.limiter": "token_bucket"}, False),
        ({"topology": {"web": {"backoff": 1, "max_attempts": 1}}}, True),
        ({"web.backoff": 1, "router.shed": lambda: False}, False),
    ],
)
def test_a_changed_cell_is_judged_by_the_switches_of_its_row(changes, is_idle):
    assert bool(_lab_tasks._without_effect(LAB.design(changes), [{}])) == is_idle
