"""What a judge does: it finds the answers in a notebook, and lets the installed grader call them.

A rule must pass the cases of its lesson, and those of two of three hidden seeds. Limits such as "at most 45
ms" were set for the lesson's cases, so a hidden seed is used only if the key's answer passes it, and a
measured value may miss its limit narrowly there. Otherwise chance would fail rules that the notebook accepts.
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
from distlab.lesson._grade import Verdict, secret
from distlab.lesson.graders import seeds
from distlab.lesson.labs._lab import Design

RIGHT, WRONG, UNANSWERED = "right", "wrong", "unanswered"
HIDDEN = 3
NARROW = 0.05  # of a limit
TEXT_MAX = 300
ANSWERS_MAX = 5  # of one notebook
Program = list[cells.Statement]
EXCEPTION = re.compile(r"(?:Line (\d+) of your cell: )?(\w+): (.*)", re.DOTALL)


class Rule(NamedTuple):
    """A task whose answer is code, as the installed lesson has it."""

    grader: _tasks.Grader
    owner: str  # a regular expression for the task, in `task.answer(rule)`
    usual: str  # that call, for a notebook that has lost it
    lesson: Sequence[str]  # the cells up to it, whose names the code may use although a copy hides them
    name: str = ""
    is_open: bool = False  # a copy has all cells, and borrows none: the teacher's may hold a solution


def _told(result: str, why: str = "", detail: str = "") -> JsonObject:
    return {"result": result, "why": why[:TEXT_MAX], "detail": detail[:TEXT_MAX]}


def outcome(found: Finding) -> JsonObject:
    """A verdict as a result, the first goal that is missed, and its numbers."""
    if found.ok is not False:
        return _told(RIGHT if found.ok else UNANSWERED)
    missed = next(goal for goal in found.goals if goal.ok is not None and not goal.ok)
    if missed.name == _tasks.RUNS and (raised := EXCEPTION.match(found.note)):
        return _raised(raised[2], raised[1], raised[3])
    detail = "" if missed.wanted == "yes" else f"{missed.measured}, goal: {missed.wanted}"
    if missed.name == _tasks.RUNS:  # a policy has stopped its run
        detail = found.note.partition("\n")[0]
    return _told(WRONG, f"Missed: {_record.words_of(missed.name)}", detail)


def _raised(name: str, line: object, message: object) -> JsonObject:
    if name == "MemoryError":
        return _told(HUNGRY, "It needs more memory than the limit")
    return _told(ERROR, f"It raises {name}", f"line {line}: {message}" if line else str(message))


def _program(rule: Rule, own: Program, place: int, call: ast.Call) -> Program:
    """The statements that define what a call at this place answers, and last of all one that names it."""
    goal, _ = cells.statements([f"{ANSWER} = {ast.unparse(call.args[0])}"], "answer")
    bound = {name for one in own[:place] for name in one.binds} | set(vars(builtins))
    below = [one for one in own[place + 1 :] if one.binds and not one.binds & bound]  # such as helpers
    start = next(k for k, one in enumerate(own) if one.cell == own[place].cell) if own[place:] else place
    every = [*cells.statements(rule.lesson, "lesson")[0], *own[:start], *below, *own[start:place], *goal]
    return cells.needed(every, [len(every) - 1], ["lesson"])


def _programs(rule: Rule, sources: Sequence[str]) -> tuple[list[Program | SyntaxError], list[Program]]:
    """The answers in a notebook, the last first; and those that it gives once all its cells have run."""
    own, broken = cells.statements(sources, OWN)
    cells.suspect_arguments(own)

    def calls(owner: str) -> list[tuple[int, ast.Call]]:
        return cells.answers(own, owner, rule.name)[-ANSWERS_MAX:]

    usual: Any = ast.parse(rule.usual, mode="eval").body
    answered = calls(rule.owner)
    given: list[tuple[int, Program | SyntaxError]] = [
        (own[k].cell, _program(rule, own, k, call)) for k, call in answered
    ]
    called = re.compile(rf"(?:{rule.owner})\.answer\(")
    given += [(k, error) for k, error in broken.items() if called.search(sources[k].replace('"', "'"))]
    at_the_end = [usual, *(call for _, call in (answered or calls(r"\w+"))[-1:])]
    others = [_program(rule, own, len(own), call) for call in at_the_end]
    return [program for _, program in sorted(given, key=lambda one: one[0])][::-1] or [others[0]], others


def _defined(program: Program | SyntaxError, hidden: int, is_apart: bool) -> object:
    if isinstance(program, SyntaxError):
        raise program
    seed = hidden and secret("answer", str(hidden))  # which does not tell the hidden one
    answers.seed_generators(hidden if is_apart else seed)
    return answers.apart(learner.link, program, seed) if is_apart else answers.here(program)


def _guarded(check: Callable[[], JsonObject]) -> JsonObject:
    try:
        with warnings.catch_warnings(action="ignore"):
            return check()
    except SyntaxError as error:
        return _told(ERROR, "It is not Python", f"line {error.lineno}: {error.msg}")
    except BaseException as error:  # noqa: BLE001 - also sys.exit()
        own = [at for at in traceback.extract_tb(error.__traceback__) if at.filename.startswith(f"<{OWN}")]
        return _raised(type(error).__name__, own[-1].lineno if own else None, error)


def _is_near(goal: Goal) -> bool:
    """Is it met, or a measured value close to its limit? A count has to meet its limit."""
    if goal.ok is not False:
        return True
    value = goal.value if isinstance(goal.value, float) and not goal.value.is_integer() else math.nan
    return any(abs(value - limit) <= NARROW * abs(limit) for limit in goal.limits.values())


def _once(
    rule: Rule, program: Program | SyntaxError, hidden: int, *, is_apart: bool, is_strict: bool = True
) -> JsonObject:
    """Define the answer anew, so that it remembers nothing, and grade it on the cases of one seed."""
    seeds.use(hidden)

    def judged() -> JsonObject:
        answer = _defined(program, hidden, is_apart)
        found = rule.grader(answer) if isinstance(answer, Design) else _tasks.grade_rule(rule.grader, answer)
        is_near = not is_strict and found.ok is False and all(map(_is_near, found.goals))
        return _told(RIGHT) if is_near else outcome(found)

    told = _guarded(judged)
    if is_apart and learner.link.failure is not None:
        raise Broken
    if is_apart and told["result"] == RIGHT and learner.link.reported:
        return _told(RIGHT, detail=f"Checked in the learner's own process: {learner.link.reported}")
    return told


def _text(program: Program | SyntaxError) -> tuple[str, ...]:
    return (
        (str(program),) if isinstance(program, SyntaxError) else tuple(cells.meaning(s.node) for s in program)
    )


def grade_code(rule: Rule, sources: Sequence[str], hidden: Sequence[int]) -> JsonObject:
    """The result of a notebook's cells: right if one of their answers is, and otherwise that of the last."""
    try:
        return _best(rule, sources, hidden, is_apart=True)
    except Broken:
        return learner.lost()


def grade_together(rule: Rule, sources: Sequence[str], hidden: Sequence[int]) -> JsonObject:
    """As `grade_code`, for a grader that needs the answer in its own process."""
    return _best(rule, sources, hidden, is_apart=False)


def _best(rule: Rule, sources: Sequence[str], hidden: Sequence[int], is_apart: bool) -> JsonObject:
    starter = None
    if rule.is_open:
        written, rule = rule.lesson, rule._replace(lesson=["import distlab as dl"])
        starter = _text(_programs(rule, written)[0][0])
    given, others = _programs(rule, sources)
    results, tried = [], set()
    for k, program in enumerate([*given, *others]):
        text = _text(program)
        if text not in tried:
            tried.add(text)
            if (found := _on_all_seeds(rule, program, hidden, is_apart))["result"] == RIGHT:
                return found
            found = _told(UNANSWERED) if text == starter else found
            results += [found] if k < len(given) else []
    return next((found for found in results if found["result"] != UNANSWERED), results[0])


def _on_all_seeds(
    rule: Rule, program: Program | SyntaxError, hidden: Sequence[int], is_apart: bool
) -> JsonObject:
    found, passed, failed = _once(rule, program, 0, is_apart=is_apart), 0, 0
    if found["result"] != RIGHT:
        return found
    for seed in hidden:
        again = _once(rule, program, seed, is_apart=is_apart, is_strict=False)
        passed, failed = passed + (again["result"] == RIGHT), failed + (again["result"] != RIGHT)
        if 2 * failed > len(hidden):
            return again | {"why": f"Only on hidden seeds. {again['why']}"}
        if 2 * passed >= len(hidden):
            break
    return found


def _timed(rule: Rule, program: Program | SyntaxError, is_apart: bool) -> JsonObject:
    def used() -> float:
        return time.process_time() + (learner.link.ask("seconds") if is_apart else 0)

    try:
        began, found = used(), _once(rule, program, 0, is_apart=is_apart)
        return found | {"seconds": used() - began, "is_apart": is_apart}
    except Broken:
        return learner.lost()


def calibrate(rule: Rule, key: str, candidates: Sequence[int]) -> JsonObject:
    """The result of the key's answer, the first seeds that it passes, and the processor time of one run.

    `is_apart` says whether the grader accepts it from another process.
    """
    program, hidden = _programs(rule, [key])[0][0], list[int]()
    if (found := _timed(rule, program, is_apart=True))["result"] != RIGHT:
        found = _timed(rule, program, is_apart=False)
    for seed in candidates if found["result"] == RIGHT and seeds.were_asked_for() else ():
        if len(hidden) < HIDDEN and _once(rule, program, seed, is_apart=False)["result"] == RIGHT:
            hidden.append(seed)
    return found | {"hidden": hidden}


def grade_exercise(grade: Callable[[Any, int], Verdict], answer: object, seed: int) -> JsonObject:
    """The result of an answer to `lesson.exercise`, whose simulation may take any time."""

    def judged() -> JsonObject:
        missed = [text for ok, text in grade(answer, seed).sentences if not ok]
        return _told(WRONG, f"Missed: {_record.words_of(missed[0])}") if missed else _told(RIGHT)

    return _guarded(judged)
