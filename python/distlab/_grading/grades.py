"""Grade a folder. A notebook gives only answers: its tasks and their key are those of a trusted edition.

The answer to a form is judged on the run that its question is about. Code, and the answer to an exercise,
are judged on hidden seeds in processes of their own.
"""

from __future__ import annotations

import contextlib
import contextvars
import json
import math
from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from distlab import _core
from distlab._base.aliases import JsonObject
from distlab._drills.drill import Drill
from distlab._grading import handed_in, installed, labs, limits, rules
from distlab._grading.class_list import ClassList
from distlab._grading.handed_in import LeftOut, Submission
from distlab._grading.limits import ERROR, HUNGRY, SLOW, Limits
from distlab._grading.rules import RIGHT, UNANSWERED, WRONG
from distlab._legacy.lesson._exercise import Exercise
from distlab.lesson import _drill, _grade, _lab_tasks, _record, _tasks

UNGRADED, MISSING = "not graded", "no notebook"
CANDIDATES = 8  # seeds that the key's answer is tried on
KEY_SECONDS = 3600
MARGIN = 3  # the time limit is at least this multiple of what the key's answer takes
NOT_BEGUN = "nobody has a recorded answer or code of their own in this lesson"
INTERRUPTED = "Grading was interrupted"
NOT_ASKED = "Their version of the lesson has no such task"
OTHER_TASK = "Their notebook has another task, key or grader"
BY_THE_KEY = "the answer of its key, which the corrected simulator refuses"
OWN_NUMBERS = "each learner's own numbers"
FIXED = "the fixed cases of the notebook"
TOGETHER = (
    "Its grader accepts the key's answer only in its own process, so the learners' code ran there, "
    "where it can read the key and change its verdict"
)
UNTRIED = "Its key has no answer, so nothing shows that its grader works with code in another process"


class Grade(NamedTuple):
    """One learner's result in one task. The attempts and the solution are as their notebook reports them."""

    result: str
    why: str = ""  # of the last answer; the same words for the same mistake
    detail: str = ""
    attempts: int = 0
    solution: str = ""  # "opened" or "offered", if that was before the last answer
    unaided: bool = False  # right at the first attempt; for code: right without the solution
    mistake: str = ""  # the first one that is known
    is_first: bool = False  # the first answer was right, and later ones do not count


@dataclass
class Column:
    """A task, and its grades by learner."""

    lesson: str
    name: str
    kind: str
    topic: str  # the title of the lesson
    cases: str = ""  # what it is judged on, in words
    caveat: str = ""  # a sentence on how far its verdicts can be trusted
    answers: int = 0  # that its form offers
    grades: dict[str, Grade] = field(default_factory=dict)
    mark: str = ""  # tells it from a task of the same name and another kind, in another edition

    @property
    def is_code(self) -> bool:
        """Is its answer a function, a class or a design?"""
        return self.kind in (_tasks.RuleTask.kind, _lab_tasks.SystemTask.kind)

    @property
    def title(self) -> str:
        """Its name in a table."""
        return f"{self.lesson} {self.name}{self.mark}"

    @property
    def basis(self) -> str:
        """Its cases and its caveat, to follow "graded on"."""
        return ". ".join(filter(None, (self.cases, self.caveat)))

    def grade(self, learner: str) -> Grade:
        """Also of a learner who has not handed in its lesson."""
        return self.grades.get(learner, Grade(MISSING))


@dataclass
class Grades:
    """What is known about a class so far."""

    seed: int
    limits: Limits
    submissions: list[Submission]
    left_out: list[LeftOut]
    columns: list[Column] = field(default_factory=list)
    guesses: dict[str, dict[str, tuple[str, bool | None]]] = field(default_factory=dict)  # lesson, learner
    notes: list[tuple[str, str]] = field(default_factory=list)  # a learner, and what is odd about their work
    is_complete: bool = False
    unmatched: list[Submission] = field(default_factory=list)  # left out, since their tasks are unknown
    ids: dict[str, str] = field(default_factory=dict)  # of everybody in the class list
    sections: dict[str, str] = field(default_factory=dict)  # as the class list gives them

    @property
    def learners(self) -> list[str]:
        """Everybody who has handed in something, or is in the class list."""
        names = {one.learner for one in self.submissions} | {one.learner for one in self.left_out}
        return sorted(names.union(self.ids) - {""}, key=lambda name: (name.casefold(), name))

    def votes(self, lesson: str) -> list[bool]:
        """Whether each first guess was right. A guess of only a number is neither right nor wrong."""
        return [right for _, right in self.guesses.get(lesson, {}).values() if right is not None]

    def notes_on(self, learner: str) -> list[str]:
        """What is odd about their notebooks, and which of their files are not graded."""
        left = [one for one in self.left_out if one.learner == learner and one.why != NOT_BEGUN]
        return [note for who, note in self.notes if who == learner] + [f"{f}: {why}" for f, why, _ in left]


def _checked(found: JsonObject) -> Grade:
    """What a process has reported."""
    if found.get("result") not in (RIGHT, WRONG, UNANSWERED, ERROR, SLOW, HUNGRY):
        return Grade(ERROR, "It disturbed its grader")
    return Grade(found["result"], str(found.get("why", "")), str(found.get("detail", "")))


def _combined(entry: JsonObject | None, last: Grade, first: Grade | None = None) -> Grade:
    """The grade of a task; code has no `first`. Whoever was right at once may go on trying answers."""
    attempts = entry["attempts"] if entry else 0
    until = math.inf if first is None else attempts  # code can change without another attempt
    seen = [how for how in ("opened", "offered") if entry and 0 < entry[how] < until]
    if first is not None and first.result == RIGHT:
        return first._replace(attempts=attempts, unaided=True, is_first=True)
    unaided = first is None and last.result == RIGHT and "opened" not in seen
    return last._replace(
        attempts=attempts, solution=seen[0] if seen else "", unaided=unaided, mistake=(first or last).why
    )


def _grade_recorded(column: Column, work: Sequence[Submission], check: Callable[[Any], Grade]) -> None:
    known: dict[str, Grade] = {}

    def judged(answer: object) -> Grade:
        if (key := json.dumps(answer, sort_keys=True)) not in known:
            try:
                known[key] = check(answer)
            except (ValueError, TypeError, LookupError, OverflowError) as error:
                why = "The installed version of the task does not offer this answer"
                known[key] = Grade(UNGRADED, why, str(error)[: rules.TEXT_MAX])
        return known[key]

    for one in work:
        entry = one.records.get(column.name)
        grade = (
            _combined(entry, judged(entry["last"]), judged(entry["first"])) if entry else Grade(UNANSWERED)
        )
        column.grades[one.learner] = grade


def _form(task: _tasks.Task, recorded: object) -> Grade:
    answer = task.restored(recorded)
    found = task._finding(answer)
    grade = _checked(rules.outcome(found))
    if grade.result != WRONG:
        return grade
    if task.is_old_answer(answer):
        return Grade(RIGHT, detail=BY_THE_KEY)
    return Grade(WRONG, task.recorded(answer, found)[1], "; ".join(filter(None, (grade.why, grade.detail))))


def _replayed(made: _drill.LessonDrill, recorded: JsonObject) -> Grade:
    drill = Drill(**made.incident._asdict())
    for time, action, target in recorded["moves"]:
        if time >= drill.time + 1e-3:
            drill.wait(time - drill.time)
        drill.act(action, target)
    if recorded["cause"]:
        drill.diagnose(recorded["cause"], recorded["place"])
    grades = drill.finish().grades
    why = "" if grades.place_right else _drill.diagnosis_text(drill)
    return Grade(RIGHT if grades.place_right else WRONG, why, f"score {grades.score:.0f} of 100")


def _candidates(grades: Grades, column: Column) -> list[int]:
    """The seeds that can be a task's hidden ones."""
    return [_grade.secret(str(grades.seed), column.title, str(k)) for k in range(CANDIDATES)]


def _grade_code(
    column: Column,
    work: Sequence[tuple[Submission, tuple[Hashable, ...]]],
    check: Callable[..., JsonObject],
    allowed: Limits,
) -> None:
    """Call `check` with each hand-in's arguments, in a process of its own. Equal calls are made once."""
    calls = list(dict.fromkeys(arguments for _, arguments in work))
    with contextlib.closing(limits.results([partial(check, *call) for call in calls], allowed)) as results:
        for k, found in results:
            for one in (one for one, arguments in work if arguments == calls[k]):
                column.grades[one.learner] = _combined(one.records.get(column.name), _checked(found))


def _grade_rule(grades: Grades, column: Column, work: Sequence[Submission], lesson: installed.Quiet) -> None:
    task = lesson.tasks[column.name]
    assert isinstance(task, _tasks.RuleTask)
    rule, hidden, allowed = lesson.rule(task), [], grades.limits
    check, caveat = rules.grade_code, UNTRIED
    if "answer" in task.key:
        answer = lesson.as_cell(task, task.key["answer"])
        job = partial(rules.calibrate, rule, answer, _candidates(grades, column))
        ((_, key),) = limits.results([job], allowed._replace(seconds=KEY_SECONDS))
        if key["result"] != RIGHT:
            why = f"Even the key's answer fails here. {key['why']}"
            column.grades |= {one.learner: Grade(UNGRADED, why, key.get("detail", "")) for one in work}
            return
        hidden = key["hidden"]
        check, caveat = (check, key["detail"]) if key["is_apart"] else (rules.grade_together, TOGETHER)
        needs = math.ceil(MARGIN * (1 + len(hidden)) * key["seconds"])
        allowed = allowed._replace(seconds=max(allowed.seconds, needs))
    if column.caveat != TOGETHER:  # that of another edition stays
        column.caveat = caveat
    column.cases = f"the cases of the notebook, and of {len(hidden)} hidden seeds" if hidden else FIXED
    _grade_code(column, [(one, (one.cells,)) for one in work], partial(check, rule, hidden=hidden), allowed)


def _threshold(task: _lab_tasks.ThresholdTask, recorded: object) -> Grade:
    answer = task.restored(recorded)
    grade = _checked(rules.outcome(task._finding(answer)))
    return grade._replace(detail=f"{answer.value:g}, measured: {answer.lab._tipping_point:.3g}")


def _grade_lab(grades: Grades, column: Column, work: Sequence[Submission], lesson: installed.Quiet) -> None:
    task = lesson.tasks[column.name]
    assert isinstance(task, labs.LabTask)
    names = {one.learner: labs.name_in(task, one) for one in grades.submissions if one.lesson == lesson.id}
    counted = [labs.counted(task, one) for one in work]
    if isinstance(task, _lab_tasks.SystemTask):
        rule, hidden = lesson.rule(task), _candidates(grades, column)[: rules.HIDDEN]
        column.cases = f"{OWN_NUMBERS}, in the notebook's trials and those of {len(hidden)} hidden seeds"
        named = [(one, (one.cells, names[one.learner])) for one in counted]
        _grade_code(column, named, partial(labs.grade_design, rule, hidden=hidden), grades.limits)
    else:
        column.cases = OWN_NUMBERS
        _grade_recorded(column, counted, partial(_threshold, task))
    for learner in (one.learner for one in work if column.grade(one.learner).result != UNANSWERED):
        if why := labs.refusal(learner, names, grades.ids):
            column.grades[learner] = Grade(UNGRADED, why, f"with those: {column.grade(learner).result}")
        if (note := labs.doubt(learner, names)) and (learner, f"{lesson.id}: {note}") not in grades.notes:
            grades.notes.append((learner, f"{lesson.id}: {note}"))


def _grade_exercise(grades: Grades, column: Column, work: Sequence[Submission], exercise: Exercise) -> None:
    seed = _grade.secret(str(grades.seed), column.title)
    for one in work:
        if (entry := one.records.get(column.name)) is None:
            column.grades[one.learner] = Grade(UNANSWERED)
            continue
        grade = exercise.grader(entry["learner"])
        answers = [entry["first"], *([entry["last"]] if entry["last"] != entry["first"] else [])]
        jobs = [partial(rules.grade_exercise, grade, answer, seed) for answer in answers]
        found = [_checked(result) for _, result in sorted(limits.results(jobs, grades.limits))]
        column.grades[one.learner] = _combined(entry, found[-1], found[0])


def _guess(entry: JsonObject, right: object) -> tuple[str, bool | None]:
    """The first guess in the keys of its options, and whether these are right."""
    first = entry["first"] if isinstance(entry["first"], dict) else {}
    given = {name: list(map(str, values)) for name, values in first.items() if isinstance(values, list)}
    chosen = given.get("choice", given.get("order", []))
    ends = " to ".join([*given.get("low", []), *given.get("high", [])])
    is_right = chosen == (right if isinstance(right, list) else [right]) if right else None
    return ", ".join(filter(None, [*chosen, ends])), is_right


def _column(grades: Grades, lesson: installed.Quiet, name: str, kind: str, cases: str = "") -> Column:
    """The column of a task, which the editions of its lesson share."""
    named = [column for column in grades.columns if (column.lesson, column.name) == (lesson.id, name)]
    if same := [column for column in named if column.kind == kind]:
        return same[0]
    mark = f" ({kind.lower()})" if named else ""
    grades.columns.append(Column(lesson.id, name, kind, lesson.entry["title"], cases, mark=mark))
    return grades.columns[-1]


def _steps(
    grades: Grades, lesson: installed.Quiet, work: Sequence[Submission]
) -> list[tuple[Column, Callable[[], None]]]:
    """The column of each task, and what fills it."""
    steps: list[tuple[Column, Callable[[], None]]] = []
    for name, task in lesson.tasks.items():
        column = _column(grades, lesson, name, task.kind)
        if isinstance(task, labs.LabTask):
            steps.append((column, partial(_grade_lab, grades, column, work, lesson)))
        elif isinstance(task, _tasks.RuleTask):
            steps.append((column, partial(_grade_rule, grades, column, work, lesson)))
        else:
            column.cases, column.answers = FIXED, sum(1 for _ in task.answers())
            steps.append((column, partial(_grade_recorded, column, work, partial(_form, task))))
    for name, exercise in lesson.exercises.items():
        column = _column(grades, lesson, name, "Exercise", "the learner's own numbers, with a hidden seed")
        steps.append((column, partial(_grade_exercise, grades, column, work, exercise)))
    for made in lesson.drills[:1]:
        column = _column(grades, lesson, _drill.NAME, "Drill", "the incident of the notebook")
        steps.append((column, partial(_grade_recorded, column, work, partial(_replayed, made))))
    return steps


def _grade_edition(grades: Grades, name: str, work: Sequence[Submission], begun: set[str]) -> None:
    """Grade notebooks of one edition. Their files are added to `begun` once they have their columns."""
    lesson = installed.load(work[0].edition)
    steps = _steps(grades, lesson, work)
    for column, _ in steps:
        column.grades |= {one.learner: Grade(UNGRADED, INTERRUPTED) for one in work}
    begun.update(one.file for one in work)
    right = lesson.key.get("guess", {}).get("right")
    guessed = [one for one in work if _record.GUESS in one.records]
    guesses = {
        one.learner: _guess(one.records[_record.GUESS], one.match.has_guess and right) for one in guessed
    }
    if guesses or lesson.has_guess:
        grades.guesses.setdefault(name, {}).update(guesses)
    for one in work:
        versions = {one.version, *(entry["version"] for entry in one.records.values())} - {"", _core.VERSION}
        unknown = set(one.records) - {_record.GUESS, *(column.name for column, _ in steps)}
        twins = [other.learner for other in work if other.digest == one.digest and other is not one]
        said = [f"made with distlab {version}" for version in sorted(versions)]
        said += one.match.notes
        if lesson.is_old:
            said.append("an older version of the lesson, graded by its own tasks and key")
        said += [
            f"{one.edition.file or 'the installed lesson'} has no task {task}" for task in sorted(unknown)
        ]
        said += [f"the same file as that of {', '.join(twins)}"] if twins and one.records else []
        said += [] if one.records else ["no recorded answers: not run, or saved without outputs"]
        grades.notes += [(one.learner, f"{name}: {words}") for words in said]
    for _, fill in steps:
        fill()


def _why_not(one: Submission) -> str:
    """Why a notebook cannot be graded with the edition that is most like it."""
    for call in ("lesson.predict(", "lesson.exercise("):
        if any(call in cell for cell in one.cells) and not any(call in cell for cell in one.edition.code):
            return f"another version of {one.lesson}, with other tasks"
    return one.match.why_not


def _is_begun(one: Submission) -> bool:
    return bool(one.records) or any(".answer(" in cell and cell not in one.edition.code for cell in one.cells)


def prepared(
    folder: Path, seed: int, allowed: Limits, own: handed_in.Own = (), listed: ClassList | None = None
) -> Grades:
    """The files of a folder, before anything has run. A lesson that nobody has begun is left out."""
    found, left_out, people = handed_in.collect(folder, own, listed)
    reasons = [_why_not(one) for one in found]
    begun = {one.lesson for one, why in zip(found, reasons, strict=True) if not why and _is_begun(one)}
    grades = Grades(seed, allowed, [], left_out)
    grades.ids = {one.name: one.student.id for one in people if one.student}
    grades.sections = {one.name: one.student.section for one in people if one.student}
    grades.notes = [(one.name, note) for one in people for note in one.notes]
    for one, why in zip(found, reasons, strict=True):
        if why or one.lesson not in begun:
            left_out.append(LeftOut(one.file, why or NOT_BEGUN, one.learner))
            grades.unmatched += [one] if one.match.why_not else []
        else:
            grades.submissions.append(one)
    return grades


def grade(grades: Grades, tell: Callable[[str], object] = lambda _: None) -> None:
    """Fill in the grades, lesson by lesson. What is there after an interruption is valid."""
    groups: dict[tuple[str, bool, str], list[Submission]] = {}
    for one in grades.submissions:
        groups.setdefault((one.lesson, one.edition.is_old, one.edition.digest), []).append(one)
    failures: dict[str, str] = {}  # by file
    begun: set[str] = set()
    try:
        for (name, is_old, _), work in sorted(groups.items()):
            which = " of an older version" if is_old else ""
            which += f", by {work[0].edition.file}" if work[0].edition.file else ""
            tell(f"grading {name}: {len(work)} notebook{'s' if len(work) != 1 else ''}{which}")
            try:
                context = contextvars.copy_context()  # the lesson's variables end with it
                context.run(_grade_edition, grades, name, work, begun)
            except Exception as error:  # noqa: BLE001 - such as a missing library; other lessons may work
                why = installed.failure(work[0].edition, error)
                failures |= {one.file: why for one in work}
        grades.is_complete = True
    finally:
        for one in grades.unmatched:
            for column in (column for column in grades.columns if column.lesson == one.lesson):
                column.grades[one.learner] = Grade(UNGRADED, OTHER_TASK)
        for one in grades.submissions:
            why = failures.get(one.file, INTERRUPTED)
            for column in (column for column in grades.columns if column.lesson == one.lesson):
                if one.learner not in column.grades:
                    column.grades[one.learner] = Grade(UNGRADED, NOT_ASKED if one.file in begun else why)
                elif column.grade(one.learner).why == INTERRUPTED:
                    column.grades[one.learner] = Grade(UNGRADED, why)
            if one.file not in begun:
                grades.left_out.append(LeftOut(one.file, why, one.learner))
