"""Extract from a handed-in laboratory its design, and the learner's name that its numbers derive from."""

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


def _last_answer(task: LabTask, submission: Submission) -> dict[str, object]:
    answer = submission.records.get(task.name, {}).get("last")
    return answer if isinstance(answer, dict) else {}


def counted(task: LabTask, submission: Submission) -> Submission:
    """Return the hand-in in the form in which it is graded.

    If all changes of the design were recorded, the cells are replaced by one that rebuilds the design, so
    none of the learner's code runs. If the first and the last answer were given under different names, the
    last one replaces the first.
    """
    if not (last := _last_answer(task, submission)):
        return submission
    entry = submission.records[task.name]
    if not isinstance(entry["first"], dict) or entry["first"].get("name") != last.get("name"):
        submission = submission._replace(records={task.name: entry | {"first": last}})
    if "changes" in last:
        design = f"Lab({last.get('name')!r}).design({last['changes']!r})"
        imported = f"from {task.lab.__module__} import {task.lab.__name__} as Lab"
        submission = submission._replace(cells=(f"{imported}\nlesson.tasks[{task.name!r}].answer({design})",))
    return submission


def _names_in_code(task: LabTask, submission: Submission) -> list[str]:
    """Return the string literals that the learner's code passes to the laboratory's constructor."""
    return [
        node.value
        for statement in cells.statements(submission.cells, "code cell")[0]
        for call in ast.walk(statement.node)
        if isinstance(call, ast.Call) and ast.unparse(call.func).endswith(task.lab.__name__)
        for node in ast.walk(call)
        if isinstance(node, ast.Constant) and isinstance(node.value, str)
    ]


def name_in(task: LabTask, submission: Submission) -> str:
    """The name that was recorded with the answer, or else the last one that the code gives."""
    if isinstance(recorded := _last_answer(task, submission).get("name"), str):
        return recorded
    written = _names_in_code(task, submission)
    return written[-1] if written else ""


def is_corrected(task: LabTask, copied_edition: int, trusted_edition: int) -> bool:
    """Return whether the trials, which are in the package, have changed since a copy was made."""
    return any(copied_edition < edition <= trusted_edition for edition in task.lab.corrections)


def grade_design(rule: rules.Rule, sources: Sequence[str], name: str, hidden: Sequence[int]) -> JsonObject:
    """Grade a design with `rules.grade_code`, using the numbers for `name` whatever name the code gives.

    The learner's process needs those numbers too, because a design is often computed from the laboratory's
    inputs.
    """
    impose_name(name)
    try:
        limits.learner.link.run(impose_name, name)
    except Broken:
        return limits.learner.lost()
    return rules.grade_code(rule, sources, hidden)


def _likeness(name: str, learner: str) -> int:
    """Score how well `name` matches a learner: 2 for each whole word, 1 for a part, as in "leeann_12"."""
    words, known = name_key(name).split(), name_key(learner)
    return sum(word in known for word in words) + sum(word in known.split() for word in words)


def _others_with_same_name(learner: str, names: Mapping[str, str]) -> list[str]:
    key = name_key(names[learner])
    return [other for other, name in names.items() if other != learner and name_key(name) == key]


def refusal(learner: str, names: Mapping[str, str], listed: Collection[str]) -> str:
    """Return why a learner's answer does not count, or "" if it does.

    `names` maps each learner to the name that they gave to the laboratory. A name that several have used
    counts for those whom it fits best. A student in `listed`, the class list, has a claim to their name even
    if their own notebook is not in this folder.
    """
    if not name_key(name := names[learner]):
        return EXAMPLE
    others = _others_with_same_name(learner, names)
    if learner in listed:  # a learner who is not in the list may be that same student under another spelling
        others += [other for other in listed if name_key(other) == name_key(name)]
    return BORROWED if any(_likeness(name, other) > _likeness(name, learner) for other in others) else ""


def note_suspect_name(learner: str, names: Mapping[str, str]) -> str:
    """Return a note for the teacher if the name behind a learner's numbers is shared or not theirs."""
    if not name_key(name := names[learner]):
        return ""
    if others := _others_with_same_name(learner, names):
        return f"the numbers of {short(name)}, which {', '.join(others)} also used"
    return "" if _likeness(name, learner) else f"the numbers of {short(name)}, which is unlike their name"
