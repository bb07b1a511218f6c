"""The work of a grading process: find the answers in a notebook, and pass them to the installed grader.

A rule (the learner's code) must pass the cases of its lesson, and those of two of three hidden seeds. Limits
such as "at most 45 ms" were tuned for the lesson's cases. So a hidden seed is used only if the model answer
passes it, and on a hidden seed a measured value may miss its limit narrowly. Otherwise bad luck would fail
rules that the notebook accepts.
"""

from __future__ import annotations

import ast
import builtins
import math
import re
import time
import traceback
import warnings
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from distlab._base.aliases import JsonObject
from distlab._grading import answers, cells
from distlab._grading.answers import ANSWER, OWN
from distlab._grading.limits import ERROR, HUNGRY, learner
from distlab._grading.link import Broken
from distlab.lesson import _record, _tasks
from distlab.lesson._finding import Finding, Goal
from distlab.lesson._grade import secret
from distlab.lesson.graders import seeds
from distlab.lesson.labs._lab import Design

RIGHT, WRONG, UNANSWERED = "right", "wrong", "unanswered"
HIDDEN = 3
NARROW = 0.05  # on a hidden seed, a measured value may miss its limit by this fraction
TEXT_MAX = 300
ANSWERS_MAX = 5  # answers tried from one notebook
Program = list[cells.Statement]
EXCEPTION = re.compile(r"(?:Line (\d+) of your cell: )?(\w+): (.*)", re.DOTALL)


class Rule(NamedTuple):
    """A task whose answer is code, as the installed lesson has it."""

    grader: _tasks.Grader
    owner: str  # a regular expression that matches `task` in the call `task.answer(rule)`
    usual: str  # the lesson's own `answer` call, used if the learner has deleted it
    lesson: Sequence[str]  # the lesson's cells up to the `answer` call
    name: str = ""


def _make_report(result: str, why: str = "", detail: str = "") -> JsonObject:
    return {"result": result, "why": why[:TEXT_MAX], "detail": detail[:TEXT_MAX]}


def outcome(finding: Finding) -> JsonObject:
    """Convert a finding to a report: the result, the first missed goal, and that goal's numbers."""
    if finding.ok is not False:
        return _make_report(RIGHT if finding.ok else UNANSWERED)
    missed = next(goal for goal in finding.goals if goal.ok is not None and not goal.ok)
    if missed.name == _tasks.RUNS and (raised := EXCEPTION.match(finding.note)):
        return _exception_report(raised[2], raised[1], raised[3])
    detail = "" if missed.wanted == "yes" else f"{missed.measured}, goal: {missed.wanted}"
    if missed.name == _tasks.RUNS:  # a policy has stopped its run
        detail = finding.note.partition("\n")[0]
    return _make_report(WRONG, f"Missed: {_record.words_of(missed.name)}", detail)


def _exception_report(name: str, line: object, message: object) -> JsonObject:
    if name == "MemoryError":
        return _make_report(HUNGRY, "It needs more memory than the limit")
    return _make_report(ERROR, f"It raises {name}", f"line {line}: {message}" if line else str(message))


def _program(notebook: Program, position: int, call: ast.Call) -> Program:
    """Return the statements that the argument of the `answer` call at `position` needs.

    A final statement assigns that argument to the name ANSWER.
    """
    goal, _ = cells.statements([f"{ANSWER} = {ast.unparse(call.args[0])}"], "answer")
    bound = {name for statement in notebook[:position] for name in statement.binds} | set(vars(builtins))
    # Later statements that define new names, such as helper functions below the answer.
    later_definitions = [
        statement for statement in notebook[position + 1 :] if statement.binds and not statement.binds & bound
    ]
    start = (
        next(k for k, statement in enumerate(notebook) if statement.cell == notebook[position].cell)
        if notebook[position:]
        else position
    )
    combined = [
        *cells.statements(["import distlab as dl"], "lesson")[0],
        *notebook[:start],
        *later_definitions,
        *notebook[start:position],
        *goal,
    ]
    return cells.needed(combined, [len(combined) - 1], ["lesson"])


def _programs(rule: Rule, sources: Sequence[str]) -> tuple[list[Program | SyntaxError], list[Program]]:
    """Return two lists of programs, each of which defines a candidate answer.

    The first has the notebook's `answer` calls, latest first. The second has the answers as they are once all
    cells have run.
    """
    notebook, syntax_errors = cells.statements(sources, OWN)
    cells.suspect_arguments(notebook)

    def calls(owner: str) -> list[tuple[int, ast.Call]]:
        return cells.answers(notebook, owner, rule.name)[-ANSWERS_MAX:]

    default_call: Any = ast.parse(rule.usual, mode="eval").body
    answered = calls(rule.owner)
    submitted: list[tuple[int, Program | SyntaxError]] = [
        (notebook[k].cell, _program(notebook, k, call)) for k, call in answered
    ]
    answer_pattern = re.compile(rf"(?:{rule.owner})\.answer\(")
    submitted += [
        (k, error)
        for k, error in syntax_errors.items()
        if answer_pattern.search(sources[k].replace('"', "'"))
    ]
    at_the_end = [default_call, *(call for _, call in (answered or calls(r"\w+"))[-1:])]
    final_programs = [_program(notebook, len(notebook), call) for call in at_the_end]
    return [program for _, program in sorted(submitted, key=lambda pair: pair[0])][::-1] or [
        final_programs[0]
    ], final_programs


def _defined(program: Program | SyntaxError, hidden: int, is_apart: bool) -> object:
    if isinstance(program, SyntaxError):
        raise program
    seed = hidden and secret("answer", str(hidden))  # derived, so the learner cannot recover the hidden seed
    answers.seed_generators(hidden if is_apart else seed)
    return answers.apart(learner.link, program, seed) if is_apart else answers.here(program)


def _report_exceptions(check: Callable[[], JsonObject]) -> JsonObject:
    try:
        with warnings.catch_warnings(action="ignore"):
            return check()
    except SyntaxError as error:
        return _make_report(ERROR, "It is not Python", f"line {error.lineno}: {error.msg}")
    except BaseException as error:  # noqa: BLE001 - also sys.exit()
        learner_frames = [
            frame
            for frame in traceback.extract_tb(error.__traceback__)
            if frame.filename.startswith(f"<{OWN}")
        ]
        return _exception_report(
            type(error).__name__, learner_frames[-1].lineno if learner_frames else None, error
        )


def _is_near(goal: Goal) -> bool:
    """Return whether a goal is met, or missed narrowly by a measured value. A count must meet its limit."""
    if goal.ok is not False:
        return True
    value = goal.value if isinstance(goal.value, float) and not goal.value.is_integer() else math.nan
    return any(abs(value - limit) <= NARROW * abs(limit) for limit in goal.limits.values())


def _grade_on_seed(
    rule: Rule, program: Program | SyntaxError, hidden: int, *, is_apart: bool, is_strict: bool = True
) -> JsonObject:
    """Define the answer anew, so that it remembers nothing, and grade it on the cases of one seed."""
    seeds.use(hidden)

    def grade_answer() -> JsonObject:
        answer = _defined(program, hidden, is_apart)
        finding = (
            rule.grader(answer) if isinstance(answer, Design) else _tasks.grade_rule(rule.grader, answer)
        )
        is_near = not is_strict and finding.ok is False and all(map(_is_near, finding.goals))
        return _make_report(RIGHT) if is_near else outcome(finding)

    report = _report_exceptions(grade_answer)
    if is_apart and learner.link.failure is not None:
        raise Broken
    if is_apart and report["result"] == RIGHT and learner.link.reported:
        return _make_report(RIGHT, detail=f"Checked in the learner's own process: {learner.link.reported}")
    return report


def _program_text(program: Program | SyntaxError) -> tuple[str, ...]:
    return (
        (str(program),)
        if isinstance(program, SyntaxError)
        else tuple(cells.meaning(statement.node) for statement in program)
    )


def grade_code(rule: Rule, sources: Sequence[str], hidden: Sequence[int]) -> JsonObject:
    """Grade a notebook's cells. The result is right if any answer is; otherwise it is the last answer's."""
    try:
        return _grade_best_answer(rule, sources, hidden, is_apart=True)
    except Broken:
        return learner.lost()


def grade_together(rule: Rule, sources: Sequence[str], hidden: Sequence[int]) -> JsonObject:
    """Grade a notebook's cells in this process, for a grader that cannot call an answer in another one."""
    return _grade_best_answer(rule, sources, hidden, is_apart=False)


def _grade_best_answer(
    rule: Rule, sources: Sequence[str], hidden: Sequence[int], is_apart: bool
) -> JsonObject:
    starter = _program_text(_programs(rule, rule.lesson)[0][0])
    submitted, final_programs = _programs(rule, sources)
    results, tried = [], set()
    for k, program in enumerate([*submitted, *final_programs]):
        text = _program_text(program)
        if text not in tried:
            tried.add(text)
            if (report := _on_all_seeds(rule, program, hidden, is_apart))["result"] == RIGHT:
                return report
            report = _make_report(UNANSWERED) if text == starter else report
            results += [report] if k < len(submitted) else []
    return next((report for report in results if report["result"] != UNANSWERED), results[0])


def _on_all_seeds(
    rule: Rule, program: Program | SyntaxError, hidden: Sequence[int], is_apart: bool
) -> JsonObject:
    report = _grade_on_seed(rule, program, 0, is_apart=is_apart)
    passed = failed = 0
    if report["result"] != RIGHT:
        return report
    for seed in hidden:
        hidden_report = _grade_on_seed(rule, program, seed, is_apart=is_apart, is_strict=False)
        if hidden_report["result"] == RIGHT:
            passed += 1
        else:
            failed += 1
        if 2 * failed > len(hidden):
            return hidden_report | {"why": f"Only on hidden seeds. {hidden_report['why']}"}
        if 2 * passed >= len(hidden):
            break
    return report


def _timed(rule: Rule, program: Program | SyntaxError, is_apart: bool) -> JsonObject:
    def cpu_seconds() -> float:
        return time.process_time() + (learner.link.ask("seconds") if is_apart else 0)

    try:
        began, report = cpu_seconds(), _grade_on_seed(rule, program, 0, is_apart=is_apart)
        return report | {"seconds": cpu_seconds() - began, "is_apart": is_apart}
    except Broken:
        return learner.lost()


def calibrate(rule: Rule, key: str, candidates: Sequence[int]) -> JsonObject:
    """Grade the model answer `key`, and return its report with three more entries.

    `hidden` has the first candidate seeds that it passes, `seconds` is the processor time of one run, and
    `is_apart` says whether the grader accepts it from another process.
    """
    program, hidden = _programs(rule, [*rule.lesson, key])[0][0], list[int]()
    if (report := _timed(rule, program, is_apart=True))["result"] != RIGHT:
        report = _timed(rule, program, is_apart=False)
    for seed in candidates if report["result"] == RIGHT and seeds.were_asked_for() else ():
        if len(hidden) < HIDDEN and _grade_on_seed(rule, program, seed, is_apart=False)["result"] == RIGHT:
            hidden.append(seed)
    return report | {"hidden": hidden}
