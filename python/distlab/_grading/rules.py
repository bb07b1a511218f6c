"""What runs in a limited process: a learner's code in front of the installed grader.

A rule must pass the cases of its lesson, and those of two of three hidden seeds. Limits such as "at most 45
ms" were set for the lesson's cases, so a hidden seed is used only if the key's answer passes it.
"""

from __future__ import annotations

import ast
import builtins
import random
import re
import time
import traceback
import warnings
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

import numpy as np

from distlab._base.aliases import JsonObject
from distlab._grading import cells
from distlab._grading.limits import ERROR, HUNGRY
from distlab.lesson import _record, _tasks
from distlab.lesson._finding import Finding
from distlab.lesson._grade import Verdict
from distlab.lesson.graders import seeds

RIGHT, WRONG, UNANSWERED = "right", "wrong", "unanswered"
HIDDEN = 3
TEXT_MAX = 300
EXCEPTION = re.compile(r"(?:Line (\d+) of your cell: )?(\w+): (.*)", re.DOTALL)


class Rule(NamedTuple):
    """A task whose answer is code, as the installed lesson has it."""

    grader: _tasks.Grader
    owner: str  # a regular expression for the task, in `task.answer(rule)`
    usual: str  # that call, for a notebook that has lost it
    lesson: Sequence[str]  # the cells up to it, whose names the code may use although a copy hides them


def _told(result: str, why: str = "", detail: str = "") -> JsonObject:
    return {"result": result, "why": why[:TEXT_MAX], "detail": detail[:TEXT_MAX]}


def outcome(found: Finding) -> JsonObject:
    """A verdict as a result, the first goal that is missed, and its numbers."""
    if found.ok is not False:
        return _told(RIGHT if found.ok else UNANSWERED)
    missed = next(goal for goal in found.goals if goal.ok is not None and not goal.ok)
    if missed.name == _tasks.RUNS and (raised := EXCEPTION.match(found.note)):
        return _raised(raised[2], raised[1], raised[3])
    numbers = "" if missed.wanted == "yes" else f"{missed.measured}, goal: {missed.wanted}"
    return _told(WRONG, f"Missed: {_record.words_of(missed.name)}", numbers)


def _raised(name: str, line: object, message: object) -> JsonObject:
    if name == "MemoryError":
        return _told(HUNGRY, "It needs more memory than the limit")
    return _told(ERROR, f"It raises {name}", f"line {line}: {message}" if line else str(message))


def _program(rule: Rule, sources: Sequence[str]) -> list[cells.Statement]:
    """The statements that define the answer, and last of all one that names it `answer`."""
    own, broken = cells.statements(sources, "code cell")
    answered = [
        (k, call) for k, one in enumerate(own) for call in cells.calls(one.node, rule.owner, ["answer"])
    ]
    answered = [(k, call) for k, call in answered if call.args]
    place, call = answered[-1] if answered else (len(own), ast.parse(rule.usual, mode="eval").body)
    cell = own[place].cell if answered else len(sources)
    for k, error in broken.items():
        if re.search(rf"(?:{rule.owner})\.answer\(", sources[k].replace('"', "'")) and (
            k > cell or not answered
        ):
            raise error
    assert isinstance(call, ast.Call)
    goal, _ = cells.statements([f"answer = {ast.unparse(call.args[0])}"], "answer")
    bound = {name for one in own[:place] for name in one.binds} | set(vars(builtins))
    below = [one for one in own[place + 1 :] if one.binds and not one.binds & bound]  # such as helpers
    start = next((k for k, one in enumerate(own) if one.cell == cell), place)
    every = [*cells.statements(rule.lesson, "lesson")[0], *own[:start], *below, *own[start:place], *goal]
    return cells.needed(every, [len(every) - 1], ["lesson"])


def _defined(program: Sequence[cells.Statement]) -> object:
    names = cells.scope()
    for one in program:
        try:
            exec(one.code, names)  # noqa: S102
        except Exception:
            if one.binds:  # the others may be the learner's own tests
                raise
    return names["answer"]


def _guarded(check: Callable[[], JsonObject]) -> JsonObject:
    try:
        with warnings.catch_warnings(action="ignore"):
            return check()
    except SyntaxError as error:
        return _told(ERROR, "It is not Python", f"line {error.lineno}: {error.msg}")
    except BaseException as error:  # noqa: BLE001 - also sys.exit()
        own = [at for at in traceback.extract_tb(error.__traceback__) if at.filename.startswith("<code cell")]
        return _raised(type(error).__name__, own[-1].lineno if own else None, error)


def _once(rule: Rule, sources: Sequence[str], hidden: int) -> JsonObject:
    """Define the answer anew, so that it remembers nothing, and grade it on the cases of one seed."""
    seeds.use(hidden)
    random.seed(hidden)
    np.random.seed(hidden % 2**32)
    return _guarded(lambda: outcome(_tasks.grade_rule(rule.grader, _defined(_program(rule, sources)))))


def grade_code(rule: Rule, sources: Sequence[str], hidden: Sequence[int]) -> JsonObject:
    """The result of the code in a notebook's cells."""
    found, passed, failed = _once(rule, sources, 0), 0, 0
    if found["result"] != RIGHT:
        return found
    for seed in hidden:
        again = _once(rule, sources, seed)
        passed, failed = passed + (again["result"] == RIGHT), failed + (again["result"] != RIGHT)
        if 2 * failed > len(hidden):
            return again | {"why": f"Only on hidden seeds. {again['why']}"}
        if 2 * passed >= len(hidden):
            break
    return found


def calibrate(rule: Rule, key: str, candidates: Sequence[int]) -> JsonObject:
    """The result of the key's answer, the first seeds that it passes, and the processor time of one run."""
    began = time.process_time()
    found, hidden = _once(rule, [key], 0), list[int]()
    seconds = time.process_time() - began
    for seed in candidates if found["result"] == RIGHT and seeds.were_asked_for() else ():
        if len(hidden) < HIDDEN and _once(rule, [key], seed)["result"] == RIGHT:
            hidden.append(seed)
    return found | {"hidden": hidden, "seconds": seconds}


def grade_exercise(grade: Callable[[Any, int], Verdict], answer: object, seed: int) -> JsonObject:
    """The result of an answer to `lesson.exercise`, whose simulation may take any time."""

    def judged() -> JsonObject:
        missed = [text for ok, text in grade(answer, seed).sentences if not ok]
        return _told(WRONG, f"Missed: {_record.words_of(missed[0])}") if missed else _told(RIGHT)

    return _guarded(judged)
