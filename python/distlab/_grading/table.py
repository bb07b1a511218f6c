"""The grades as a table for the terminal and as CSV, and what the class found hard."""

from __future__ import annotations

import csv
import io
import unicodedata
from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple

from distlab._base.spreadsheets import escaped
from distlab._grading.grades import MISSING, NOT_ASKED, UNGRADED, Column, Grade, Grades
from distlab._grading.rules import RIGHT, UNANSWERED, WRONG

UNAIDED, AIDED, BROKEN = "right, unaided", "right, with help", "does not run"
GROUPS = (UNAIDED, AIDED, WRONG, BROKEN, UNANSWERED)
MISTAKES_MAX = 3
JOINERS = "\u200c\u200d"  # invisible, but part of the spelling in Persian and in Indic scripts
MEANING = (
    "A form tells the learner at once whether an answer is right, so anybody can try all of its answers. "
    "Unaided means right at the first attempt; for code, right without opening the worked solution. "
    "Attempts and opened solutions are as the learner's notebook reports them."
)


def legible(text: str) -> str:
    """A learner's text with escapes in place of characters that would control a terminal or a page."""
    return "".join(
        char
        if char.isprintable() or char in JOINERS or unicodedata.category(char) == "Zs"
        else char.encode("unicode_escape").decode()
        for char in text
    )


def aside(grade: Grade) -> str:
    """Return what qualifies a result: the number of attempts, and whether the solution was seen."""
    facts = [f"attempt {grade.attempts}"] if grade.attempts > 1 and not grade.is_first else []
    return ", ".join(facts + ([f"solution {grade.solution}"] if grade.solution else []))


def totals(grades: Grades, learner: str) -> dict[str, int | str]:
    """Count a learner's tasks that are right, that are right unaided, and that are not graded.

    The first two counts are empty if none of their tasks is graded, because 0 would read as a mark. The third
    is left out if the whole class is graded.
    """
    learner_grades = [column.grade(learner) for column in grades.columns]
    ungraded = sum(grade.result == UNGRADED for grade in learner_grades)
    counts: dict[str, int | str] = {
        "right": sum(grade.result == RIGHT for grade in learner_grades),
        "unaided": sum(grade.unaided for grade in learner_grades),
    }
    if ungraded and not any(map(group_of, learner_grades)):
        counts = dict.fromkeys(counts, "")
    if any(grade.result == UNGRADED for column in grades.columns for grade in column.grades.values()):
        counts[UNGRADED] = ungraded
    return counts


def guess_columns(grades: Grades) -> dict[str, dict[str, str]]:
    """Return, under a title for each lesson, the first guess of each learner."""
    return {
        f"{lesson} guess": {learner: words for learner, (words, _) in guesses.items()}
        for lesson, guesses in sorted(grades.guesses.items())
    }


def origins(grades: Grades) -> dict[str, str]:
    """Describe, for each learner, which folder and hand-in count. Empty if there is nothing to say."""
    by_learner: dict[str, dict[str, str]] = {learner: {} for learner in grades.learners}
    for submission in grades.submissions:
        which = "hand-in {} of {}".format(*submission.attempt) if submission.attempt[1] > 1 else ""
        facts = (submission.folder and f"{submission.folder}/", "late" if submission.is_late else "", which)
        by_learner[submission.learner][submission.lesson] = ", ".join(filter(None, facts))
    descriptions = {}
    for learner, by_lesson in by_learner.items():
        each = (f"{lesson}: {words}" for lesson, words in sorted(by_lesson.items()) if words)
        descriptions[learner] = "; ".join(
            each if len(set(by_lesson.values())) > 1 else set(by_lesson.values())
        )
    return descriptions if any(descriptions.values()) else {}


def rows(grades: Grades) -> list[list[object]]:
    """The head, and a row for each learner."""
    extra_columns = guess_columns(grades) | {"id": grades.ids, "from": origins(grades)}
    extra_columns = {title: cells for title, cells in extra_columns.items() if any(cells.values())}
    titles = [*totals(grades, ""), *(column.title for column in grades.columns), *extra_columns]
    table_rows: list[list[object]] = [["learner", *map(legible, titles)]]
    for learner in grades.learners:
        learner_grades = (column.grade(learner) for column in grades.columns)
        cells = [
            f"{grade.result} ({aside(grade)})" if aside(grade) else grade.result for grade in learner_grades
        ]
        cells += [legible(texts.get(learner, "")) for texts in extra_columns.values()]
        table_rows.append([legible(learner), *totals(grades, learner).values(), *cells])
    return table_rows


def reason(grade: Grade) -> str:
    """Why an answer is not right."""
    return f"{grade.why} ({grade.detail})" if grade.why and grade.detail else grade.why or grade.detail


def _csv_row(grades: Grades, learner: str) -> Iterator[tuple[str, object]]:
    signed = dict.fromkeys(
        submission.signed
        for submission in grades.submissions
        if submission.learner == learner and submission.signed
    )
    yield "learner", learner
    if grades.ids:
        yield "id", grades.ids.get(learner, "")
    if any(grades.sections.values()):
        yield "section", grades.sections.get(learner, "")
    yield "name in the notebook", "; ".join(signed)
    yield from totals(grades, learner).items()
    for column in grades.columns:
        grade = column.grade(learner)
        yield column.title, grade.result
        facts = {"unaided": int(grade.unaided), "attempts": grade.attempts, "solution": grade.solution}
        yield from ((f"{column.title}: {name}", value) for name, value in facts.items())
        yield f"{column.title}: why", reason(grade)
        yield (
            f"{column.title}: answer",
            f"{grade.answer} ({grade.recorded})" if grade.recorded else grade.answer,
        )
    for title, guesses in guess_columns(grades).items():
        yield title, guesses.get(learner, "")
    yield from (("notes", "; ".join(grades.notes_on(learner))), ("seed", str(grades.seed)))
    by_lesson = {
        submission.lesson: submission for submission in grades.submissions if submission.learner == learner
    }
    for lesson in sorted({submission.lesson for submission in grades.submissions}):
        counted = by_lesson.get(lesson)
        yield f"{lesson}: folder", counted.folder if counted else ""
        yield f"{lesson}: hand-in", "{} of {}".format(*counted.attempt) if counted else ""
        yield f"{lesson}: file", counted.file if counted else ""


def as_csv(grades: Grades) -> str:
    """Return all grades as CSV.

    Texts are quoted, and a byte order mark tells spreadsheets that it is UTF-8.
    """
    file = io.StringIO()
    writer = csv.writer(file, quoting=csv.QUOTE_NONNUMERIC, lineterminator="\n")
    writer.writerow(escaped(legible(name)) for name, _ in _csv_row(grades, ""))
    for learner in grades.learners:
        values = (value for _, value in _csv_row(grades, learner))
        writer.writerow(escaped(legible(value)) if isinstance(value, str) else value for value in values)
    return "\ufeff" + file.getvalue()


def group_of(grade: Grade) -> str:
    """Return the entry of GROUPS that a grade belongs to, or "" if the work is missing or ungraded."""
    if grade.result == RIGHT:
        return UNAIDED if grade.unaided else AIDED
    return {WRONG: WRONG, UNANSWERED: UNANSWERED, UNGRADED: "", MISSING: "", NOT_ASKED: ""}.get(
        grade.result, BROKEN
    )


class Difficulty(NamedTuple):
    """How the class did in one task."""

    column: Column
    counts: Counter[str]  # by group
    mistakes: list[tuple[str, int]]  # the most common ones

    @property
    def graded(self) -> int:
        """The number of learners who have a grade."""
        return self.counts.total()


def hardest_first(grades: Grades) -> list[Difficulty]:
    """Return the tasks that have grades, starting with the one that the fewest got right unaided."""
    difficulties = []
    for column in grades.columns:
        graded = [grade for grade in column.grades.values() if group_of(grade)]
        mistakes = Counter(sorted(grade.mistake for grade in graded if grade.mistake))
        if graded:
            difficulties.append(
                Difficulty(column, Counter(map(group_of, graded)), mistakes.most_common(MISTAKES_MAX))
            )
    return sorted(
        difficulties, key=lambda task: (task.counts[UNAIDED] / task.graded, task.counts[AIDED] / task.graded)
    )
