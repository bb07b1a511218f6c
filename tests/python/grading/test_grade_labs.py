"""A laboratory is graded with each learner's own numbers."""

import pytest

from distlab._grading import grades, handed_in, labs
from distlab._grading.limits import Limits
from distlab.lesson.labs.slack_2022 import Slack2022
from distlab.lesson.labs.wikipedia_2009 import Wikipedia2009
from handing_in import CAN_CONFINE, Copy, graded

LAB = "lab-slack-2022"
RIGHT = {"web.max_attempts": 10, "router.timeout": 0.3, "router.workers": 12, "router.queue": 5}
RIGHT |= {"topology": {"router": {"calls": "by_channel"}, "by_channel": {"replicas": 2}}}


def test_a_class(tmp_path):
    own = {"name": "Ann Lee", "value": Slack2022("Ann Lee")._tipping_point}
    design = {"name": "Ann Lee", "changes": RIGHT}
    large = {"name": "Cy", "changes": {"by_user.workers": 10}}
    hand_ins = {
        "leeann": Copy(LAB).record("threshold", own).record("design", design),
        "bo": Copy(LAB).record("threshold", own).record("design", design),
        "cy": Copy(LAB).record("threshold", own, {"name": "Cy", "value": 5}).record("design", large),
        "di": Copy(LAB).record("design", large | {"name": ""}),
        "ed": Copy(LAB).record("threshold", 3).record("design", {"name": "Ed", "changes": {"faults": None}}),
        "fay": Copy(LAB),
    }
    for name, copy in hand_ins.items():
        copy.save(tmp_path / "in" / name)
    rows = graded(tmp_path / "in")
    assert {name: (row[f"{LAB} threshold"], row[f"{LAB} design"]) for name, row in rows.items()} == {
        "leeann": ("right", "right"),
        "bo": ("not graded", "not graded"),
        "cy": ("wrong", "wrong"),
        "di": ("unanswered", "not graded"),
        "ed": ("not graded", "error"),
        "fay": ("unanswered", "unanswered"),
    }
    assert "which leeann also used" in rows["bo"]["notes"]
    assert f"{LAB} guess" not in rows["bo"]


def test_the_name_in_the_code_signs_the_notebook(tmp_path):
    for folder, name in {"1": "Ann Lee", "2": "Bo Li"}.items():
        over_budget = {"name": name, "changes": {"by_user.workers": 10}}
        Copy(LAB).record("design", over_budget).save(tmp_path / folder)
    signed = [one.signed for one in handed_in._found(tmp_path, ())]
    assert signed == ["Ann Lee", "Bo Li"]


def test_a_copy_is_found_without_its_original(tmp_path):
    (tmp_path / "list.csv").write_text("Name\nAnn Lee\nBo Lee\nCy Ray\nDi Fox\n", encoding="utf-8")
    for learner, name in {"Bo Lee": "Lee, Ann", "Cy Ray": "Cy Ray", "unlisted": "Di Fox"}.items():
        over_budget = {"name": name, "changes": {"by_user.workers": 10}}
        Copy(LAB).record("design", over_budget).save(tmp_path / "in" / learner)
    rows = graded(tmp_path / "in", "--class-list", str(tmp_path / "list.csv"))
    results = [rows[name][f"{LAB} design"] for name in ("Bo Lee", "Cy Ray", "Di Fox")]
    assert results == ["not graded", "wrong", "wrong"]
    assert "is taken for theirs" in rows["Di Fox"]["notes"]


@pytest.mark.parametrize("written", ["Ann", ""])
def test_code_is_graded_for_the_recorded_name(tmp_path, written):
    design = "lab.design({'app.workers': 2 * lab.workers, 'app.shed': lambda: True})"
    for learner in ("Ann", "Bo"):
        Copy("lab-wikipedia-2009").record("design", {"name": learner, "code": ""}).save(tmp_path / learner)
    for path in tmp_path.rglob("*.ipynb"):
        text = path.read_text(encoding="utf-8").replace(r"name=\"\"", f"name={written!r}")
        path.write_text(text.replace(".answer(design)", f".answer({design})"), encoding="utf-8")
    found = grades.prepared(tmp_path, 1, Limits(60, 2**30, CAN_CONFINE))
    grades.grade(found)
    assert len({Wikipedia2009(name).workers for name in ("Ann", "Bo", "")}) == 3
    for lab in map(Wikipedia2009, ("Ann", "Bo")):
        assert found.columns[-1].grade(lab.name).detail == f"{2 * lab.workers}, goal: at most {lab.budget()}"


def test_a_name_counts_for_whom_it_fits_word_for_word():
    names = {"Bo Li": "Bo Li", "Bob Lindt": "Bo Li"}
    assert [labs.refusal(learner, names, ()) for learner in names] == ["", labs.BORROWED]
    assert "unlike their name" in labs.note_suspect_name("Cy Ray", {"Cy Ray": "Di Fox"})
