"""The two tasks of a laboratory. They have no key: the simulation with the learner's numbers decides."""

from __future__ import annotations

import random
from collections.abc import Mapping, Sequence
from functools import cache, partial
from typing import TYPE_CHECKING, Any

from distlab._base import late, units
from distlab._base.checks import short
from distlab._core import BudgetError, PolicyError
from distlab._engine.run import run as simulate
from distlab.lesson import _tasks
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import varied
from distlab.lesson.labs import _changes
from distlab.lesson.labs._lab import Design, Estimate, Laboratory, Settings, Trial, judging, name_key

if TYPE_CHECKING:
    from distlab._outputs.run import Run
    from distlab._stage.linked import LinkedView
    from distlab.lesson._activities import Activities

TRIALS_SEED = 7001
STEPS_MAX = 10_000_000  # of a trial; ten times what the largest original system needs


class Compared(Finding):
    """The verdict on a design, with the first trial that it fails. `mine` and `original` are those runs."""

    def __init__(
        self, *goals: Goal, lab: Laboratory, place: int, mine: Run, column: str | None, note: str
    ) -> None:
        super().__init__(*goals, note=note)
        self._lab, self._place, self.mine, self._column = lab, place, mine, column

    @property
    def original(self) -> Run:
        """The unchanged system in the same trial."""
        lab = self._lab
        return _run(lab, lab.system, _trials(lab, lab.system)[self._place], self._place)

    def show(self) -> LinkedView:
        """Both runs, side by side."""
        with judging():
            view: LinkedView = late.public("show")(self.original, self.mine, y=self._column)
        return view

    def _ipython_display_(self) -> None:
        from IPython.display import display

        super()._ipython_display_()
        with judging():
            display(self.show())


def _trials(lab: Laboratory, system: Settings) -> Sequence[Trial]:
    return lab._trials(system, random.Random(varied(TRIALS_SEED)))


def _run(lab: Laboratory, system: Settings, trial: Trial, place: int) -> Run:
    """One trial. A policy can keep it going without end, so it has a budget; a system may set its own."""
    settings: Settings = {"budget": {"steps": STEPS_MAX}} | system | trial.settings
    with judging():
        return simulate(lab.model, **settings, seed=varied(TRIALS_SEED + 1 + place))


def check_threshold(answer: Estimate) -> Finding:
    """Is the value within the tolerance? The verdict does not say on which side it lies."""
    if answer.value is None:
        return Finding(note="Put your threshold in place of `None`, and run the cell again.")
    lab, sought = answer.lab, answer.lab.sought
    is_near = abs(answer.value / lab._tipping_point - 1) <= sought.tolerance
    return Finding(
        Goal(f"Your answer for *{sought.words}*", answer.value, sought.unit),
        Goal(f"Within {100 * sought.tolerance:g} % of the threshold", is_near),
        note="" if is_near else "Sweep your own system more finely, with several runs at each point.",
    )


def _without_effect(answer: Design, unused: Sequence[Mapping[str, str]]) -> str:
    """A paragraph for each change that no trial has used."""
    cells = [f"{name}.{cell}" for name, row in answer.changes.get("topology", {}).items() for cell in row]
    idle = [name for name in [*answer.changes, *cells] if all(name in one for one in unused)]
    return "".join(dict.fromkeys(f"{unused[0][name]}.\n\n" for name in idle))


def check_design(answer: Design) -> Finding:
    """Hold a design against its budget, and run it in all trials."""
    lab, system = answer.lab, answer.system
    if not answer.changes:
        return Finding(note="This is still the system that failed. Change it, and run the cell again.")
    goals = [Goal("Cost", round(answer.cost, 6), at_most=round(lab.budget(), 6))]
    if not goals[0].ok:
        return Finding(*goals, note="A design over the budget is not run.")
    failed, unused = [], []
    for place, trial in enumerate(_trials(lab, system)):
        try:
            run = _run(lab, system, trial, place)
        except (PolicyError, BudgetError) as error:
            return _tasks.stopped(error)
        warnings = [notice for notice in run.warnings if notice.code == "unused"]
        unused.append({name: notice.sentence for notice in warnings for name in notice.names})
        with judging():
            met = trial.goals(run)
        failed += [
            (place, trial, run, lab.columns.get(goal.name))
            for goal in met
            if goal.ok is not None and not goal.ok
        ]
        for goal in met:
            goal.name = f"*{trial.name}.* {goal.name}"
        goals += met
    idle = _without_effect(answer, unused)
    if not failed:
        return Finding(*goals, note=f"{idle}Grading uses further faults and seeds, so leave a margin.")
    place, trial, run, column = failed[0]
    note = f"{idle}Below is the trial *{trial.name}*: A is the original system, and B is yours."
    return Compared(*goals, lab=lab, place=place, mine=run, column=column, note=note)


def _expected(answer: object, kind: type[Design | Estimate], lab: type[Laboratory], call: str) -> None:
    if not isinstance(answer, kind) or type(answer.lab).__name__ != lab.__name__:
        raise TypeError(f"expected {call} of this laboratory, got {short(answer)}")


def _grade_design(lab: type[Laboratory], answer: Design) -> Finding:
    _expected(answer, Design, lab, "lab.design(...)")
    return check_design(lab(answer.lab.name).design(answer.changes))


def _whose(lab: Laboratory) -> str:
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
        self._lab_of = cache(lab)  # a laboratory keeps its tipping point

    def _check(self, answer: Any) -> None:
        _expected(answer, Estimate, self.lab, "lab.threshold(value)")

    def recorded(self, answer: Any, found: Finding) -> tuple[object, str]:
        value = units.joined(f"{answer.value:g}", self.lab.sought.unit)
        return {"name": answer.lab.name, "value": answer.value}, f"{value}, {_whose(answer.lab)}"

    def restored(self, recorded: Any) -> Estimate:
        return self._lab_of(recorded["name"]).threshold(recorded["value"])


class SystemTask(_tasks.RuleTask):
    """The answer is `lab.design(...)`. It is recorded whole, unless it has a policy: then the code counts."""

    kind = "Change the system"
    advice = "The last answer counts."

    def __init__(
        self, lesson: Activities, name: str, text: str, lab: type[Laboratory], hints: Sequence[str]
    ) -> None:
        super().__init__(lesson, name, text, partial(_grade_design, lab), hints, None)
        self.lab = lab

    def recorded(self, answer: Any, found: Finding) -> tuple[object, str]:
        kept: dict[str, object] = {"changes": answer.changes}
        if not _changes.is_data(answer.changes):
            kept = {"code": super().recorded(answer, found)[0]}
        return {"name": answer.lab.name} | kept, f"{', '.join(answer.changes)}, {_whose(answer.lab)}"

    def _judged(self, answer: Any) -> Finding:
        return self.grader(answer)
