"""What a hand-in of a laboratory gives to grading: its design, and the name that its numbers come from."""

from __future__ import annotations

import ast
from collections.abc import Collection, Mapping, Sequence

from distlab._base.aliases import JsonObject
from distlab._base.checks import short
from distlab._grading import cells, limits, rules
from distlab._grading.handed_in import Submission
from distlab._grading.link import Broken
from distlab.lesson._lab_tasks import SystemTask, ThresholdTask
from distlab.lesson.labs._lab import impose_name, name_key

LabTask = ThresholdTask | SystemTask
EXAMPLE = "It has the example's numbers, because no name was given"
BORROWED = "It has the numbers of another learner"


def _last(task: LabTask, one: Submission) -> dict[str, object]:
    found = one.records.get(task.name, {}).get("last")
    return found if isinstance(found, dict) else {}


def counted(task: LabTask, one: Submission) -> Submission:
    """A hand-in as it is graded.

    If its design was recorded whole, none of the learner's code has to run. A first answer counts only if it
    has the same numbers as the last.
    """
    if not (last := _last(task, one)):
        return one
    entry = one.records[task.name]
    if not isinstance(entry["first"], dict) or entry["first"].get("name") != last.get("name"):
        one = one._replace(records={task.name: entry | {"first": last}})
    if "changes" in last:
        design = f"Lab({last.get('name')!r}).design({last['changes']!r})"
        imported = f"from {task.lab.__module__} import {task.lab.__name__} as Lab"
        one = one._replace(cells=(f"{imported}\nlesson.tasks[{task.name!r}].answer({design})",))
    return one


def _written(task: LabTask, one: Submission) -> list[str]:
    """The names that the code gives to the laboratory."""
    return [
        given.value
        for statement in cells.statements(one.cells, "code cell")[0]
        for call in ast.walk(statement.node)
        if isinstance(call, ast.Call) and ast.unparse(call.func).endswith(task.lab.__name__)
        for given in ast.walk(call)
        if isinstance(given, ast.Constant) and isinstance(given.value, str)
    ]


def name_in(task: LabTask, one: Submission) -> str:
    """The name that was recorded with the answer, or else the last one that the code gives."""
    if isinstance(recorded := _last(task, one).get("name"), str):
        return recorded
    written = _written(task, one)
    return written[-1] if written else ""


def grade_design(rule: rules.Rule, sources: Sequence[str], name: str, hidden: Sequence[int]) -> JsonObject:
    """As `rules.grade_code`, with the numbers of this name, whichever the code gives.

    The learner's process needs them too, because a design is often computed from the laboratory's inputs.
    """
    impose_name(name)
    try:
        limits.learner.link.run(impose_name, name)
    except Broken:
        return limits.learner.lost()
    return rules.grade_code(rule, sources, hidden)


def _likeness(name: str, learner: str) -> int:
    """The words of a name in that of a learner. A part of a login such as "leeann_12" counts half."""
    words, known = name_key(name).split(), name_key(learner)
    return sum(word in known for word in words) + sum(word in known.split() for word in words)


def _sharing(learner: str, names: Mapping[str, str]) -> list[str]:
    own = name_key(names[learner])
    return [other for other, name in names.items() if other != learner and name_key(name) == own]


def refusal(learner: str, names: Mapping[str, str], listed: Collection[str]) -> str:
    """Why an answer does not count. A name that several have used counts for those whom it fits best.

    A student in the class list has a claim to their name even if their own notebook is not in this folder.
    """
    if not name_key(name := names[learner]):
        return EXAMPLE
    others = _sharing(learner, names)
    if learner in listed:  # a row that matches nobody may be that very student's
        others += [other for other in listed if name_key(other) == name_key(name)]
    return BORROWED if any(_likeness(name, other) > _likeness(name, learner) for other in others) else ""


def doubt(learner: str, names: Mapping[str, str]) -> str:
    """What a teacher should know about the name behind a learner's numbers."""
    if not name_key(name := names[learner]):
        return ""
    if others := _sharing(learner, names):
        return f"the numbers of {short(name)}, which {', '.join(others)} also used"
    return "" if _likeness(name, learner) else f"the numbers of {short(name)}, which is unlike their name"
