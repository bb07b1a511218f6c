"""The two tasks of a laboratory. They have no answer key: a run with the learner's numbers grades them."""

from __future__ import annotations

import copy
import random
from collections.abc import Mapping, Sequence
from functools import cache, cached_property, partial
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab._base import late, units
from distlab._base.checks import short
from distlab._base.notices import does_not_apply
from distlab._core import BudgetError, PolicyError
from distlab._engine.run import run as simulate
from distlab._inputs.call import resolve
from distlab._inputs.model import find
from distlab.lesson import _lab_picture, _tasks
from distlab.lesson._finding import Finding, Goal, shown
from distlab.lesson.graders.seeds import varied
from distlab.lesson.labs import _changes
from distlab.lesson.labs._lab import Design, Estimate, Laboratory, Settings, Trial, judging, name_key

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._base.style import Picture
    from distlab._outputs.run import Run
    from distlab._stage.linked import LinkedView
    from distlab.lesson._activities import Activities

TRIALS_SEED = 7001
STEPS_MAX = 10_000_000  # step budget of a trial; ten times what the largest original system needs


class Missed(NamedTuple):
    """A goal that a design misses."""

    place: int  # index of the trial
    trial: str
    run: Run
    goal: Goal


class Compared(Finding):
    """The verdict on a design that fails. `mine` and `original` are the runs of the first failed trial."""

    def __init__(self, *goals: Goal, lab: Laboratory, missed: Sequence[Missed], note: str) -> None:
        super().__init__(*goals, note=note)
        self._lab = lab
        self._first = missed[0]
        self.mine = missed[0].run
        self.failed_trials = list(dict.fromkeys(miss.trial for miss in missed))

    @property
    def _original_trial(self) -> Trial:
        return _trials(self._lab, self._lab.system)[self._first.place]

    @cached_property
    def original(self) -> Run:
        """The unchanged system in the same trial."""
        return _run_trial(self._lab, self._lab.system, self._original_trial, self._first.place)

    def picture(self) -> Picture:
        """Plot the first missed goal for the original system and for the design."""
        goal = self._first.goal
        with judging():
            before = next(
                original_goal
                for original_goal in self._original_trial.goals(self.original)
                if original_goal.name == goal.name
            )
            runs = self.original, self.mine
            return _lab_picture.draw(
                self._first.trial, (before, goal), runs, self._lab.courses.get(goal.name)
            )

    def show(self) -> LinkedView:
        """Both runs, side by side."""
        column = self._lab.columns.get(self._first.goal.name)
        with judging():
            view: LinkedView = late.public("show")(self.original, self.mine, y=column)
        return view

    def judged(self) -> JsonObject:
        """The verdict with its picture, which is drawn only now because grading does not need it."""
        return super().judged() | {"evidence": shown(self.picture())}


def _trials(lab: Laboratory, system: Settings) -> Sequence[Trial]:
    return lab._trials(system, random.Random(varied(TRIALS_SEED)))


def _run_trial(lab: Laboratory, system: Settings, trial: Trial, trial_index: int) -> Run:
    """Simulate one trial with a step budget, since a policy could run forever. A system may set its own."""
    settings: Settings = {"budget": {"steps": STEPS_MAX}} | system | trial.settings
    with judging():
        return simulate(lab.model, **settings, seed=varied(TRIALS_SEED + 1 + trial_index))


def check_threshold(answer: Estimate) -> Finding:
    """Check that the answer is near the tipping point, without revealing whether it is too high or low."""
    if answer.value is None:
        return Finding(note="Put your threshold in place of `None`, and run the cell again.")
    lab, sought = answer.lab, answer.lab.sought
    is_near = abs(answer.value / lab._tipping_point - 1) <= sought.tolerance
    return Finding(
        Goal(f"Your answer for *{sought.words}*", answer.value, sought.unit),
        Goal(f"Within {100 * sought.tolerance:g} % of the threshold", is_near),
        note="" if is_near else "Sweep your own system more finely, with several runs at each point.",
    )


def _find_unmet_condition(answer: Design, name: str) -> str | None:
    """Return the condition that a cell such as "web.rate_limit" needs, if the rest of its row rules it out.

    A run accepts such a cell without a word, so the row is examined as if its cells were parameters.
    """
    service, _, cell = name.partition(".")
    topology = answer.system.get("topology")
    if not isinstance(topology, Mapping) or service not in topology:
        return None
    model = find(answer.lab.model)
    row = topology[service] | {cell: _changes.value_in(answer.system, name)}
    settings = {key: value for key, value in (answer.system | row).items() if key in model.fields.names}
    del settings["topology"]
    return resolve(model, settings, check=False).idle.get(cell)


def _without_effect(answer: Design, unused: Sequence[Mapping[str, str]]) -> str:
    """Return a paragraph for each changed setting that had no effect in any trial."""
    cells = [f"{name}.{cell}" for name, row in answer.changes.get("topology", {}).items() for cell in row]
    sentences = []
    for name in [*answer.changes, *cells]:
        if all(name in unused_in_trial for unused_in_trial in unused):
            sentences.append(unused[0][name])
        elif condition := _find_unmet_condition(answer, name):
            sentences.append(does_not_apply([name], condition, answer.lab.model).sentence)
    return "".join(f"{sentence}.\n\n" for sentence in dict.fromkeys(sentences))


def check_design(answer: Design) -> Finding:
    """Check that a design is within its cost budget, and then run it in all trials."""
    lab, system = answer.lab, answer.system
    if not answer.changes:
        return Finding(note="This is still the system that failed. Change it, and run the cell again.")
    goals = [Goal("Cost", round(answer.cost, 6), at_most=round(lab.budget(), 6))]
    if not goals[0].ok:
        return Finding(*goals, note="A design over the budget is not run.")
    failed, unused = [], []
    for trial_index, trial in enumerate(_trials(lab, system)):
        try:
            run = _run_trial(lab, system, trial, trial_index)
        except (PolicyError, BudgetError) as error:
            return _tasks.stopped(error)
        warnings = [notice for notice in run.warnings if notice.code == "unused"]
        unused.append({name: notice.sentence for notice in warnings for name in notice.names})
        with judging():
            trial_goals = trial.goals(run)
        for goal in trial_goals:
            if goal.ok is not None and not goal.ok:
                failed.append(Missed(trial_index, trial.name, run, copy.copy(goal)))
            goal.name = f"*{trial.name}.* {goal.name}"
        goals += trial_goals
    remark = _without_effect(answer, unused)
    if not failed:
        return Finding(*goals, note=f"{remark}Grading uses further faults and seeds, so leave a margin.")
    note = f"{remark}Below is the trial *{failed[0].trial}*. To play both runs, add `.show()` to this answer."
    return Compared(*goals, lab=lab, missed=failed, note=note)


def _check_answer_type(
    answer: object, kind: type[Design | Estimate], lab: type[Laboratory], call: str
) -> None:
    if not isinstance(answer, kind) or type(answer.lab).__name__ != lab.__name__:
        raise TypeError(f"expected {call} of this laboratory, got {short(answer)}")


def _grade_design(lab: type[Laboratory], answer: Design) -> Finding:
    _check_answer_type(answer, Design, lab, "lab.design(...)")
    return check_design(lab(answer.lab.name).design(answer.changes))


def _describe_whose_numbers(lab: Laboratory) -> str:
    if name_key(lab.name):
        return f"with the numbers of {lab.name}"
    return "with the example's numbers, which are not graded"


class ThresholdTask(_tasks.Task):
    """The answer is `lab.threshold(value)`."""

    kind = "Find the threshold"

    def __init__(
        self, lesson: Activities, name: str, text: str, lab: type[Laboratory], hints: Sequence[str]
    ) -> None:
        super().__init__(lesson, name, text, check_threshold, hints, None)
        self.lab = lab
        # Each student's name gives another system. The cache keeps its tipping point, which is slow to find.
        self._lab_of = cache(lab)

    def _check(self, answer: Any) -> None:
        _check_answer_type(answer, Estimate, self.lab, "lab.threshold(value)")

    def recorded(self, answer: Any, finding: Finding) -> tuple[object, str]:
        value = units.joined(f"{answer.value:g}", self.lab.sought.unit)
        words = f"{value}, {_describe_whose_numbers(answer.lab)}"
        return {"name": answer.lab.name, "value": answer.value}, words

    def restored(self, recorded: Any) -> Estimate:
        return self._lab_of(recorded["name"]).threshold(recorded["value"])


class SystemTask(_tasks.RuleTask):
    """The answer is `lab.design(...)`. Its changes are recorded, or its code if it contains a policy."""

    kind = "Change the system"
    advice = "The last answer counts."

    def __init__(
        self, lesson: Activities, name: str, text: str, lab: type[Laboratory], hints: Sequence[str]
    ) -> None:
        for edition, correction in lab.corrections.items():
            if lesson.edition < edition:
                text += f"\n\n**The trials have been corrected since this copy was made.** {correction}"
        super().__init__(lesson, name, text, partial(_grade_design, lab), hints, None)
        self.lab = lab

    def recorded(self, answer: Any, finding: Finding) -> tuple[object, str]:
        if _changes.is_data(answer.changes):
            design: dict[str, object] = {"changes": answer.changes}
        else:
            design = {"code": super().recorded(answer, finding)[0]}
        words = f"{', '.join(answer.changes)}, {_describe_whose_numbers(answer.lab)}"
        return {"name": answer.lab.name} | design, words

    def _judged(self, answer: Any) -> Finding:
        return self.grader(answer)
