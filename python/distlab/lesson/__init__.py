"""Everything a notebook of the course needs, so that no notebook rolls its own.

    lesson = dl.lesson.start("queues-1", edition=2)

A lesson shows its mechanism with `lesson.walk` and asks with `lesson.guess`. The plot that gets this guess as
`guess=` waits for it. Its tasks are `lesson.write_rule`, `place_fault`, `order_events`, `read_evidence`,
`choose_design` and `find_number`, whose graders return a `Finding` of `Goal`s. A playbook opens with
`lesson.drill(playbook, seed=...)` and ends with `lesson.checklist(playbook)`.

Environment: DISTLAB_FAST=1 picks small sizes, DISTLAB_BOOK=1 makes pages for readers without a kernel,
DISTLAB_LIVE=1 or 0 states that a reader is or is not present, DISTLAB_LEARNER=name shuffles the options,
DISTLAB_PREDICTIONS=off keeps no predictions.
"""

from distlab._core import t_quantile
from distlab.lesson._activities import walk
from distlab.lesson._classroom import classroom
from distlab.lesson._coverage import coverage
from distlab.lesson._export import page
from distlab.lesson._figure import BAD, EXACT, GOOD, GUESS, MUTED, SIMULATED, direct, log_axis
from distlab.lesson._finding import Finding, Goal
from distlab.lesson._grade import Check, Verdict
from distlab.lesson._open import OpenLesson, start
from distlab.lesson._range import Guess

__all__ = [
    "BAD",
    "EXACT",
    "GOOD",
    "GUESS",
    "MUTED",
    "SIMULATED",
    "Check",
    "Finding",
    "Goal",
    "Guess",
    "OpenLesson",
    "Verdict",
    "classroom",
    "coverage",
    "direct",
    "log_axis",
    "page",
    "start",
    "t_quantile",
    "walk",
]
