"""The tasks of an edition of a lesson. Only the statements that define them are run."""

from __future__ import annotations

import ast
import contextlib
import io
import math
import re
import warnings
from collections.abc import Callable, Sequence
from typing import Any

from distlab._base import editions
from distlab._grading import cells
from distlab._grading.rules import Rule
from distlab.lesson import _activities, _drill, _prose, _tasks
from distlab.lesson._open import OpenLesson
from distlab.lesson._open_guess import OpenGuess

FILLED = re.compile(r"\{(\w+)")  # matches a placeholder such as {name} in the text of a walk's step


class TrustedLesson(OpenLesson):
    """A lesson that defines its tasks without displaying anything. `drills` holds only graded drills.

    Creating it runs the notebook's calls of `methods`.
    """

    def __init__(self, edition: editions.Edition, methods: Sequence[str] = (*cells.TASKS, "guess")) -> None:
        super().__init__(edition.entry["id"], editions.number_in(edition.code) or 1)
        self.entry = edition.entry
        self._trusted = edition
        self._load(lambda node: cells.setting(node, methods))

    def _load(self, is_goal: Callable[[ast.stmt], object]) -> None:
        """Silently execute the edition's statements that `is_goal` selects, and those they need."""
        edition = self._trusted
        self.names = cells.scope(lesson=self)
        self._statements, _ = cells.statements(edition.code, self.id)
        goals = [k for k, statement in enumerate(self._statements) if is_goal(statement.node)]
        for k, statement in enumerate(self._statements):
            if k not in goals:
                texts = (getattr(part, "value", None) for part in ast.walk(statement.node))
                statement.uses.update(
                    FILLED.findall(" ".join(text for text in texts if isinstance(text, str)))
                )
        in_lesson_folder = contextlib.chdir(edition.file.parent) if edition.file else contextlib.nullcontext()
        with (
            _prose.using_variables(self.names),
            in_lesson_folder,
            warnings.catch_warnings(action="ignore"),
            contextlib.redirect_stdout(io.StringIO()),
        ):
            for statement in cells.needed(self._statements, goals, ["lesson"]):
                exec(statement.code, self.names)  # noqa: S102

    @property
    def has_guess(self) -> bool:
        """Does its notebook ask for a guess?"""
        return any(cells.setting(statement.node, ["guess"]) for statement in self._statements)

    def text(self, markdown: str) -> str:
        """Return "" without rendering, because a text may name results that have not been computed."""
        return ""

    def walk(self, run: Any, *steps: tuple[str, str], **how: Any) -> Any:
        """The walk, without showing it."""
        return _activities.walk(run, *steps, **how)

    def drill(self, playbook: str, *, graded: bool | None = None, **how: Any) -> _drill.LessonDrill:
        """The drill, without showing it."""
        lesson_drill = _drill.LessonDrill(playbook, **how)
        self.drills += [lesson_drill] if graded else []
        return lesson_drill

    def _set(self, task: Any) -> Any:
        self.tasks[task.name] = task
        return task

    def rule(self, task: _tasks.RuleTask) -> Rule:
        """Return what a grading process needs to find a task's answer in a notebook and to grade it."""
        aliases = [name for name, value in self.names.items() if value is task]
        owner = cells.spellings_of_task(self._statements, task.name, aliases)
        for k, call in cells.answers(self._statements, owner, task.name):
            above = self._trusted.code[: self._statements[k].cell + 1]
            return Rule(task.grader, owner, ast.unparse(call), above, task.name)
        raise ValueError(f"{self.id} has no cell that calls `answer` of its task {task.name!r}")

    def as_cell(self, task: _tasks.RuleTask, code: str) -> str:
        """Turn the key's code into a cell as a learner would write it, submitting its last definition."""
        name = getattr(ast.parse(code).body[-1], "name", "")
        call = f"lesson.tasks[{task.name!r}].answer({name})" if name else self.rule(task).usual
        return f"{code}\n{call}\n"

    def measured(self) -> float | None:
        """Run the experiment of the guess, and return the number that it asks for."""

        def takes_guess(node: ast.stmt) -> bool:
            return any(isinstance(part, ast.keyword) and part.arg == "guess" for part in ast.walk(node))

        self._load(takes_guess)
        value = self.prediction.measured if self.prediction else math.nan
        return value if math.isfinite(value) else None

    def guess(self, question: str, **how: Any) -> OpenGuess:
        """Create the guess without its `story`, the numbers that the plot is expected to show.

        With a `story`, a plot whose numbers have changed would be taken for an edited experiment.
        """
        how.pop("story", None)
        return super().guess(question, **how)


def failure(edition: editions.Edition, error: Exception) -> str:
    """Return the message for an error that occurred while a trusted notebook was run."""
    return f"{edition.file or 'The installed lesson'} does not run here. {type(error).__name__}: {error}"
