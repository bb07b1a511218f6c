"""Grade a folder. A notebook gives only answers: its tasks and their key are those of a trusted edition.

The answer to a form (a choice or a number) is judged on the run that the question is about. Code is judged in
separate processes, on hidden seeds that learners do not know. Every recorded answer is listed, also if no
trusted key applies to it.
"""

from __future__ import annotations

import contextlib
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
from distlab._grading import edition_tasks, handed_in, labs, limits, recorded_answers, rules
from distlab._grading.class_list import ClassList
from distlab._grading.edition_tasks import TrustedLesson
from distlab._grading.handed_in import LeftOut, Submission
from distlab._grading.limits import ERROR, HUNGRY, SLOW, Limits
from distlab._grading.rules import RIGHT, UNANSWERED, WRONG
from distlab.lesson import _drill, _grade, _lab_tasks, _prose, _record, _tasks

UNGRADED, MISSING, NOT_ASKED = "not graded", "no notebook", "not asked"
CANDIDATES = 8  # candidate hidden seeds, on which the key's answer is tried
KEY_SECONDS = 3600
MARGIN = 3  # the time limit is at least this multiple of what the key's answer takes
NOT_BEGUN = "nobody has a recorded answer or code of their own in this lesson"
INTERRUPTED = "Grading was interrupted"
NO_SUCH_TASK = "The lesson sets no task of this name"
KEY_FAILS = "Even the key's answer fails here"
CORRECTED = "The lesson has been corrected since their copy was made"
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
    why: str = ""  # why the last answer is not right; equal mistakes get equal texts
    detail: str = ""
    attempts: int = 0
    # "opened" or "offered", if that happened to the worked solution before the last answer.
    solution: str = ""
    unaided: bool = False  # right at the first attempt; for code: right without the solution
    mistake: str = ""  # why the earliest known answer was wrong
    is_first: bool = False  # the first answer was right, and later ones do not count
    answer: str = ""  # the last answer, in the words of its notebook
    recorded: str = ""  # the code or the values of an answer that is not graded


@dataclass
class Column:
    """A task, and its grades by learner."""

    lesson: str
    name: str
    kind: str
    topic: str  # the title of the lesson
    cases: str = ""  # what it is judged on, in words
    caveat: str = ""  # a warning about how far the task's grades can be trusted
    answers: int = 0  # the number of answers that its form offers
    grades: dict[str, Grade] = field(default_factory=dict)
    mark: str = ""  # a suffix for the title, if another edition has a task of the same name but another kind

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
        """The task's cases and caveat, as text that follows the words "graded on"."""
        return ". ".join(filter(None, (self.cases, self.caveat)))

    def grade(self, learner: str) -> Grade:
        """Return a learner's grade, or MISSING if they have not handed in this lesson."""
        return self.grades.get(learner, Grade(MISSING))


@dataclass
class Grades:
    """What is known about a class so far."""

    seed: int
    limits: Limits
    submissions: list[Submission]
    left_out: list[LeftOut]
    columns: list[Column] = field(default_factory=list)
    # By lesson and learner: the first guess, and whether it was right.
    guesses: dict[str, dict[str, tuple[str, bool | None]]] = field(default_factory=dict)
    notes: list[tuple[str, str]] = field(default_factory=list)  # a learner, and what is odd about their work
    is_complete: bool = False
    ids: dict[str, str] = field(default_factory=dict)  # the id of each student in the class list, by name
    sections: dict[str, str] = field(default_factory=dict)  # as the class list gives them

    @property
    def learners(self) -> list[str]:
        """Everybody who has handed in something, or is in the class list."""
        names = {hand_in.learner for hand_in in self.submissions} | {
            hand_in.learner for hand_in in self.left_out
        }
        return sorted(names.union(self.ids) - {""}, key=lambda name: (name.casefold(), name))

    def votes(self, lesson: str) -> list[bool]:
        """Return whether each first guess was right.

        A guess of only a number is neither right nor wrong, and is left out.
        """
        return [right for _, right in self.guesses.get(lesson, {}).values() if right is not None]

    def notes_on(self, learner: str) -> list[str]:
        """What is odd about their notebooks, and which of their files are not graded."""
        skipped_files = [
            skipped for skipped in self.left_out if skipped.learner == learner and skipped.why != NOT_BEGUN
        ]
        return [note for who, note in self.notes if who == learner] + [
            f"{file}: {why}" for file, why, _ in skipped_files
        ]


def _grade_from_report(report: JsonObject) -> Grade:
    """Convert a grading process's report to a Grade. An unknown result counts as an error."""
    if report.get("result") not in (RIGHT, WRONG, UNANSWERED, ERROR, SLOW, HUNGRY):
        return Grade(ERROR, "It disturbed its grader")
    return Grade(report["result"], str(report.get("why", "")), str(report.get("detail", "")))


def _combined(entry: JsonObject | None, last: Grade, first: Grade | None = None) -> Grade:
    """Combine the grades of the first and the last answer into one. For a code task, `first` is None.

    A right first answer counts even if the learner tried other answers afterwards.
    """
    attempts = entry["attempts"] if entry else 0
    until = math.inf if first is None else attempts  # code can change without another attempt
    solution_events = [how for how in ("opened", "offered") if entry and 0 < entry[how] < until]
    if first is not None and first.result == RIGHT:
        return first._replace(attempts=attempts, unaided=True, is_first=True)
    unaided = first is None and last.result == RIGHT and "opened" not in solution_events
    return last._replace(
        attempts=attempts,
        solution=solution_events[0] if solution_events else "",
        unaided=unaided,
        mistake=(first or last).why,
    )


def _grade_recorded(column: Column, submissions: Sequence[Submission], check: Callable[[Any], Grade]) -> None:
    """Grade each learner's first and last recorded answer with `check`, once for each distinct answer."""
    grade_by_answer: dict[str, Grade] = {}

    def grade_answer(answer: object) -> Grade:
        if (key := json.dumps(answer, sort_keys=True)) not in grade_by_answer:
            try:
                grade_by_answer[key] = check(answer)
            except (ValueError, TypeError, LookupError, OverflowError) as error:
                why = "The installed version of the task does not offer this answer"
                grade_by_answer[key] = Grade(UNGRADED, why, str(error)[: rules.TEXT_MAX])
        return grade_by_answer[key]

    for submission in submissions:
        entry = submission.records.get(column.name)
        grade = (
            _combined(entry, grade_answer(entry["last"]), grade_answer(entry["first"]))
            if entry
            else Grade(UNANSWERED)
        )
        column.grades[submission.learner] = grade


def _grade_form_answer(task: _tasks.Task, recorded: object) -> Grade:
    answer = task.restored(recorded)
    finding = task._finding(answer)
    grade = _grade_from_report(rules.outcome(finding))
    if grade.result != WRONG:
        return grade
    return Grade(WRONG, task.recorded(answer, finding)[1], "; ".join(filter(None, (grade.why, grade.detail))))


def _withhold_failures(column: Column, submissions: Sequence[Submission], why: str) -> None:
    """Mark answers that fail as not graded, because they may have been right when they were given."""
    for submission in submissions:
        grade = column.grade(submission.learner)
        if grade.result not in (RIGHT, UNANSWERED, UNGRADED):
            column.grades[submission.learner] = Grade(UNGRADED, why, f"now: {grade.result}")


def _grade_form(column: Column, task: _tasks.Task, submissions: Sequence[Submission]) -> None:
    column.cases, column.answers = FIXED, sum(1 for _ in task.answers())
    _grade_recorded(column, submissions, partial(_grade_form_answer, task))
    has_failures = any(column.grade(submission.learner).result == WRONG for submission in submissions)
    if has_failures and "answer" in task.key and not task._finding(task.key["answer"]).ok:
        _withhold_failures(column, submissions, KEY_FAILS)


def _grade_drill(column: Column, lesson: TrustedLesson, submissions: Sequence[Submission]) -> None:
    column.cases = "the incident of the notebook"
    _grade_recorded(column, submissions, partial(_replay_drill, lesson.drills[0]))
    # A drill's key is its incident, which the simulator draws. Only the edition tells of a change.
    outdated = [submission for submission in submissions if submission.copied_edition < lesson.edition]
    _withhold_failures(column, outdated, CORRECTED)


def _replay_drill(lesson_drill: _drill.LessonDrill, recorded: JsonObject) -> Grade:
    drill = Drill(**lesson_drill.incident._asdict())
    for time, action, target in recorded["moves"]:
        if time >= drill.time + 1e-3:
            drill.wait(time - drill.time)
        drill.act(action, target)
    if recorded["cause"]:
        drill.diagnose(recorded["cause"], recorded["place"])
    grades = drill.finish().grades
    why = "" if grades.place_right else _drill.diagnosis_text(drill)
    return Grade(RIGHT if grades.place_right else WRONG, why, f"score {grades.score:.0f} of 100")


def _candidate_seeds(grades: Grades, column: Column) -> list[int]:
    """Derive the seeds from which a task's hidden seeds are chosen."""
    return [_grade.secret(str(grades.seed), column.title, str(k)) for k in range(CANDIDATES)]


def _grade_code(
    column: Column,
    work: Sequence[tuple[Submission, tuple[Hashable, ...]]],
    check: Callable[..., JsonObject],
    answer_limits: Limits,
) -> None:
    """Call `check` with each hand-in's arguments, in a process of its own. Equal calls are made once."""
    calls = list(dict.fromkeys(arguments for _, arguments in work))
    with contextlib.closing(
        limits.results([partial(check, *call) for call in calls], answer_limits)
    ) as results:
        for k, report in results:
            for submission in (submission for submission, arguments in work if arguments == calls[k]):
                column.grades[submission.learner] = _combined(
                    submission.records.get(column.name), _grade_from_report(report)
                )


def _grade_rule(
    grades: Grades, column: Column, lesson: TrustedLesson, submissions: Sequence[Submission]
) -> None:
    task = lesson.tasks[column.name]
    assert isinstance(task, _tasks.RuleTask)
    rule, hidden, answer_limits = lesson.rule(task), [], grades.limits
    check, caveat = rules.grade_code, UNTRIED
    if "answer" in task.key:
        answer = lesson.as_cell(task, task.key["answer"])
        job = partial(rules.calibrate, rule, answer, _candidate_seeds(grades, column))
        ((_, key),) = limits.results([job], answer_limits._replace(seconds=KEY_SECONDS))
        if key["result"] != RIGHT:
            why = f"{KEY_FAILS}. {key['why']}"
            column.grades |= {
                submission.learner: Grade(UNGRADED, why, key.get("detail", "")) for submission in submissions
            }
            return
        hidden = key["hidden"]
        check, caveat = (check, key["detail"]) if key["is_apart"] else (rules.grade_together, TOGETHER)
        seconds_needed = math.ceil(MARGIN * (1 + len(hidden)) * key["seconds"])
        answer_limits = answer_limits._replace(seconds=max(answer_limits.seconds, seconds_needed))
    if column.caveat != TOGETHER:  # keep this stronger caveat if another edition has set it
        column.caveat = caveat
    column.cases = f"the cases of the notebook, and of {len(hidden)} hidden seeds" if hidden else FIXED
    _grade_code(
        column,
        [(submission, (submission.cells,)) for submission in submissions],
        partial(check, rule, hidden=hidden),
        answer_limits,
    )


def _grade_threshold(task: _lab_tasks.ThresholdTask, recorded: object) -> Grade:
    answer = task.restored(recorded)
    grade = _grade_from_report(rules.outcome(task._finding(answer)))
    return grade._replace(detail=f"{answer.value:g}, measured: {answer.lab._tipping_point:.3g}")


def _grade_lab(
    grades: Grades, column: Column, lesson: TrustedLesson, submissions: Sequence[Submission]
) -> None:
    task = lesson.tasks[column.name]
    assert isinstance(task, labs.LabTask)
    names = {
        submission.learner: labs.name_in(task, submission)
        for submission in grades.submissions
        if submission.lesson == lesson.id
    }
    counted = [labs.counted(task, submission) for submission in submissions]
    if isinstance(task, _lab_tasks.SystemTask):
        rule, hidden = lesson.rule(task), _candidate_seeds(grades, column)[: rules.HIDDEN]
        column.cases = f"{OWN_NUMBERS}, in the notebook's trials and those of {len(hidden)} hidden seeds"
        named = [(submission, (submission.cells, names[submission.learner])) for submission in counted]
        _grade_code(column, named, partial(labs.grade_design, rule, hidden=hidden), grades.limits)
    else:
        column.cases = OWN_NUMBERS
        _grade_recorded(column, counted, partial(_grade_threshold, task))
    outdated = [
        submission
        for submission in submissions
        if labs.is_corrected(task, submission.copied_edition, lesson.edition)
    ]
    _withhold_failures(column, outdated, CORRECTED)
    for learner in (
        submission.learner
        for submission in submissions
        if column.grade(submission.learner).result != UNANSWERED
    ):
        if why := labs.refusal(learner, names, grades.ids):
            column.grades[learner] = Grade(UNGRADED, why, f"with those: {column.grade(learner).result}")
        note = labs.note_suspect_name(learner, names)
        if note and (learner, f"{lesson.id}: {note}") not in grades.notes:
            grades.notes.append((learner, f"{lesson.id}: {note}"))


def _find_or_add_column(grades: Grades, entry: JsonObject, name: str, kind: str) -> Column:
    """The column of a task, which the editions of its lesson share."""
    same_name = [column for column in grades.columns if (column.lesson, column.name) == (entry["id"], name)]
    if same_kind := [column for column in same_name if column.kind == kind]:
        return same_kind[0]
    mark = f" ({kind.lower()})" if same_name else ""
    grades.columns.append(Column(entry["id"], name, kind, entry["title"], mark=mark))
    return grades.columns[-1]


def _grading_steps(
    grades: Grades, lesson: TrustedLesson
) -> list[tuple[Column, Callable[[Sequence[Submission]], None]]]:
    """Return, for each task, its column and a function that fills in the grades of some hand-ins."""
    steps: list[tuple[Column, Callable[[Sequence[Submission]], None]]] = []
    for name, task in lesson.tasks.items():
        column = _find_or_add_column(grades, lesson.entry, name, task.kind)
        if isinstance(task, labs.LabTask):
            steps.append((column, partial(_grade_lab, grades, column, lesson)))
        elif isinstance(task, _tasks.RuleTask):
            steps.append((column, partial(_grade_rule, grades, column, lesson)))
        else:
            steps.append((column, partial(_grade_form, column, task)))
    if lesson.drills:
        column = _find_or_add_column(grades, lesson.entry, _drill.NAME, "Drill")
        steps.append((column, partial(_grade_drill, column, lesson)))
    return steps


def _list_guesses(grades: Grades, submissions: Sequence[Submission], right: object = None) -> None:
    """Enter each first guess. It is judged by the option `right`, if the trusted key applies to it."""
    for submission in submissions:
        if entry := submission.records.get(_record.GUESS):
            guess = recorded_answers.read_first_guess(entry, submission.match.has_guess and right)
            grades.guesses.setdefault(submission.lesson, {})[submission.learner] = guess


def _grade_edition(grades: Grades, submissions: Sequence[Submission], begun: set[str]) -> None:
    """Grade notebooks of one edition. Their files are added to `begun` once they have their columns."""
    lesson = TrustedLesson(submissions[0].edition)
    steps = _grading_steps(grades, lesson)
    for column, _ in steps:
        for submission in submissions:
            why = submission.match.refusal(column.name) or INTERRUPTED
            column.grades[submission.learner] = Grade(UNGRADED, why)
    begun.update(submission.file for submission in submissions)
    if lesson.has_guess:
        grades.guesses.setdefault(lesson.id, {})
    _list_guesses(grades, submissions, lesson.key.get("guess", {}).get("right"))
    with _prose.using_variables(lesson.names):  # a grader's walk can name them
        for column, fill in steps:
            if accepted := [hand_in for hand_in in submissions if not hand_in.match.refusal(column.name)]:
                fill(accepted)


def _note_oddities(grades: Grades, submission: Submission) -> None:
    versions = {submission.version, *(entry["version"] for entry in submission.records.values())}
    remarks = [f"made with distlab {version}" for version in sorted(versions - {"", _core.VERSION})]
    remarks += submission.match.notes
    if _record.GUESS in submission.records and not (submission.match.has_guess or submission.match.notes):
        remarks.append("its guess is not judged")
    same_file = [
        other.learner
        for other in grades.submissions
        if other.digest == submission.digest and other is not submission
    ]
    if not submission.records:
        remarks.append("no recorded answers: not run, or saved without outputs")
    elif same_file:
        remarks.append(f"the same file as that of {', '.join(same_file)}")
    grades.notes += [(submission.learner, f"{submission.lesson}: {words}") for words in remarks]


def _add_unknown_tasks(grades: Grades, submission: Submission) -> None:
    """Add a column for each recorded answer whose task no trusted notebook has defined."""
    known = {column.name for column in grades.columns if column.lesson == submission.lesson}
    for name in sorted(submission.records.keys() - known - {_record.GUESS}):
        _find_or_add_column(grades, submission.edition.entry, name, "")


def _complete_row(grades: Grades, submission: Submission, failure: str, is_begun: bool) -> None:
    """Give a hand-in a result in each column of its lesson, and list its answers there.

    `failure` says why grading has stopped, if it has. `is_begun` says whether the tasks of its trusted
    notebook have their columns.
    """
    columns = [column for column in grades.columns if column.lesson == submission.lesson]
    own_tasks = {column.name for column in columns if submission.learner in column.grades}
    for column in columns:
        entry = submission.records.get(column.name)
        grade = column.grades.get(submission.learner)
        if grade is None and is_begun and (entry is None or column.name in own_tasks):
            column.grades[submission.learner] = Grade(NOT_ASKED)
            continue
        if grade is None:
            why = submission.match.refusal(column.name) or NO_SUCH_TASK
            grade = Grade(UNGRADED, why if is_begun else failure)
        elif grade.why == INTERRUPTED:
            grade = Grade(UNGRADED, failure)
        if entry:
            grade = grade._replace(answer=recorded_answers.describe(entry), attempts=entry["attempts"])
        if entry and grade.result == UNGRADED:
            grade = _combined(entry, grade)._replace(recorded=recorded_answers.quote(entry), mistake="")
        column.grades[submission.learner] = grade


def _is_begun(submission: Submission) -> bool:
    return bool(submission.records) or any(
        ".answer(" in cell and cell not in submission.edition.code for cell in submission.cells
    )


def prepared(
    folder: Path, seed: int, allowed: Limits, own: handed_in.Own = (), listed: ClassList | None = None
) -> Grades:
    """Collect the hand-ins of a folder without running anything.

    A lesson that nobody has begun is left out.
    """
    submissions, left_out, people = handed_in.collect(folder, own, listed)
    begun = {submission.lesson for submission in submissions if _is_begun(submission)}
    grades = Grades(seed, allowed, [], left_out)
    grades.ids = {person.name: person.student.id for person in people if person.student}
    grades.sections = {person.name: person.student.section for person in people if person.student}
    grades.notes = [(person.name, note) for person in people for note in person.notes]
    for submission in submissions:
        if submission.lesson in begun:
            grades.submissions.append(submission)
        else:
            left_out.append(LeftOut(submission.file, NOT_BEGUN, submission.learner))
    return grades


def grade(grades: Grades, tell: Callable[[str], object] = lambda _: None) -> None:
    """Fill in the grades, lesson by lesson. After an interruption, the grades filled in so far are valid."""
    groups: dict[tuple[str, str], list[Submission]] = {}
    for submission in sorted(grades.submissions, key=lambda hand_in: hand_in.lesson):
        groups.setdefault((submission.lesson, submission.edition.digest), []).append(submission)
        _note_oddities(grades, submission)
        _list_guesses(grades, [submission])
    failures: dict[str, str] = {}  # by file
    begun: set[str] = set()
    try:
        for (name, _), submissions in sorted(groups.items()):
            which = f", by {submissions[0].edition.file}" if submissions[0].edition.file else ""
            tell(f"grading {name}: {len(submissions)} notebook{'s' if len(submissions) != 1 else ''}{which}")
            try:
                _grade_edition(grades, submissions, begun)
            except Exception as error:  # noqa: BLE001 - such as a missing library; other lessons may work
                why = edition_tasks.failure(submissions[0].edition, error)
                failures |= {submission.file: why for submission in submissions}
        grades.is_complete = True
    finally:
        for submission in grades.submissions:
            _add_unknown_tasks(grades, submission)
        grades.columns.sort(key=lambda column: column.lesson)
        for submission in grades.submissions:
            why = failures.get(submission.file, INTERRUPTED)
            _complete_row(grades, submission, why, submission.file in begun)
            if submission.file not in begun:
                grades.left_out.append(LeftOut(submission.file, why, submission.learner))
