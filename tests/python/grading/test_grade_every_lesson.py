"""`distlab grade` accepts the key's answer to each task of a lesson, and rejects a wrong one."""

import pytest

from distlab._base import editions
from distlab._grading import edition_tasks, grades
from distlab.lesson import _sources
from handing_in import Copy, graded
from wrong_answers import read_wrong_answers

WITH_A_DRILL, WITH_A_POLICY = "L10.04", "L06.03"


@pytest.mark.parametrize("name", _sources.lessons())
@pytest.mark.long_walk(every=37, also=[WITH_A_DRILL, WITH_A_POLICY])
def test_the_key_is_right_and_its_wrong_answer_is_wrong(name, tmp_path, capsys):
    lesson = edition_tasks.TrustedLesson(editions.installed(name)[0])
    copies = {"right": Copy(name), "wrong": Copy(name)}
    assert lesson.tasks or lesson.drills or lesson.entry["size"] == "card"
    assert set(lesson.tasks) == set(lesson.key.get("tasks", {}))
    for task in lesson.tasks.values():
        wrong = read_wrong_answers(lesson.entry["path"])[task.name][0]
        for copy, answer in zip(copies.values(), (task.key["answer"], wrong), strict=True):
            if task.fields():
                copy.record(task.name, task.recorded(answer, None)[0])
            else:
                copy.write(answer)
    for made in lesson.drills:
        moves = [[move.time, move.action, move.target] for move in made._reference.moves]
        other = next(cause for cause in made.drill.causes if cause != made.truth.cause)
        copies["right"].record(
            "drill", {"cause": made.truth.cause, "place": made.truth.place, "moves": moves}
        )
        copies["wrong"].record("drill", {"cause": other, "place": "", "moves": []})
    for learner, copy in copies.items():
        copy.record("(guess)", {}).save(tmp_path / "class" / learner)

    rows = graded(tmp_path / "class")
    assert grades.TOGETHER not in capsys.readouterr().out
    titles = [f"{name} {task}" for task in [*lesson.tasks, *["drill"] * len(lesson.drills)]]
    assert [rows["right"][title] for title in titles] == ["right"] * len(titles), rows["right"]
    assert {rows["wrong"][title] for title in titles} <= {"wrong", "error"}, rows["wrong"]
    assert not any("NameError" in rows["wrong"][f"{title}: why"] for title in titles), rows["wrong"]
    for made in lesson.drills:
        assert rows["right"][f"{name} drill: why"] == f"score {made.reference.score:.0f} of 100"
