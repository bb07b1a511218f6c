"""Find the unset defaults that move a result's answer most.

There are two stages. The first screens all alternatives with few runs. The second repeats the most promising
ones often enough to tell their effects from noise; only these are reported.
"""

from __future__ import annotations

import math
import warnings
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, cast

from distlab._base import notices, units
from distlab._base.checks import DistlabWarning, integer
from distlab._outputs.compare import Comparison
from distlab._outputs.results import Sweep
from distlab._studies.explain.alternatives import Alternative, as_argument, list_alternatives
from distlab._studies.explain.defaults import find_defaults, list_chosen, list_length_parameters
from distlab._studies.explain.descriptions import describe_value
from distlab._studies.explain.effects import Effect, is_moved_by_axis, rank_effects
from distlab._studies.explain.question import Question, choose_question, list_moved_columns, prefer_columns
from distlab._studies.explain.result import Explanation, Finding
from distlab._studies.explain.system import describe_system
from distlab._studies.explain.trials import Trial, Trials, find_stopped

if TYPE_CHECKING:
    from distlab._core import Token
    from distlab._outputs.run import Run

BUDGET = 30_000_000  # steps
BUDGET_MOST = 300_000_000  # the default grows up to this for a long run
FINDINGS, HIDING = 3, 2  # how many of each kind are reported
FINALISTS = 8  # the most trials of each kind in the second stage
REPS_LEAST, REPS_USUAL, REPS_MOST = 4, 8, 100  # of the second stage
SCREENING_REPS_MOST = 20
# The steps that a trial of very short runs gets in each stage, as a share of the budget.
SCREENING_SHARE, FINAL_SHARE = 0.001, 0.01
RUNS_WANTED = 250  # runs are shortened if the budget does not allow this many
RUNS_ENOUGH = 50  # the default budget grows to allow this many of the runs, once they are shortened
RUNS_LEAST = 20  # nothing is tried if it does not allow this many
DIVISOR_MOST = 100  # of the length of a run
REFERENCE_REPS, REFERENCE_SHARE = 4, 0.1  # the runs without any settings, and their most share of the budget


def _check_repeatable(result: Run | Sweep) -> None:
    """Raise ValueError unless the runs of a result can be repeated with other parameters."""
    if not result.model.can_run() and vars(result).get("cluster") is None:
        reason = "a file does not contain your code"
    elif edits := result.model.list_edits():
        reason = f"{', '.join(edits[:4])} changed since then"
    elif not isinstance(result, Sweep) and result._decided_by is not None:
        reason = "its choices were given, and do not fit other parameters"
    elif result.unrecorded:
        reason = f"the version that saved it did not record {', '.join(result.unrecorded[:4])}"
    else:
        reason = result.data.explain_missing_policy()
    if reason:
        raise ValueError(f"explain: cannot repeat the runs of this result: {reason}; explain a new run")


def _name(trial: Trial) -> str:
    assert trial.alternative is not None
    return trial.alternative.default.name


def _first_of_each(effects: Iterable[Effect], most: int) -> list[Effect]:
    """Return the first effects, with at most one for each parameter."""
    chosen: list[Effect] = []
    for effect in effects:
        names = [_name(earlier.trial) for earlier in chosen]
        if len(chosen) < most and _name(effect.trial) not in names:
            chosen.append(effect)
    return chosen


class _Search:
    """The two stages for one result. They fill in `explanation`."""

    def __init__(self, result: Run | Sweep, question: Question, trials: Trials, budget_most: int) -> None:
        self.budget_most = budget_most
        self.result = result
        self.question = question
        self.trials = trials
        self.explanation = Explanation(
            describe_system(result, question.points),
            {answer.column.name: answer.column for answer in (*question.columns, *question.flat_columns)},
            flat_axis=question.flat_axis,
            flat_columns=[answer.column.name for answer in question.flat_columns if answer.weight == 1],
            moved_columns=list(question.moved_columns),
        )

    def run(self) -> Explanation:
        defaults = find_defaults(self.result, self.question.points)
        alternatives = [alternative for default in defaults for alternative in list_alternatives(default)]
        if alternatives and self._fit_runs_to_budget():
            self._weigh_columns()
            self._confirm(self._screen(alternatives))
        else:
            if alternatives:
                self.explanation.budget_needed = math.ceil(self.trials.cost * RUNS_ENOUGH)
            self.explanation.untried = list(
                dict.fromkeys(alternative.default.name for alternative in alternatives)
            )
        self.explanation.steps = round(self.trials.spent)
        self.explanation.budget = self.trials.budget
        return self.explanation

    def _fit_runs_to_budget(self) -> bool:
        """Shorten long runs, and raise the budget if allowed. Return False if it still allows too few."""
        trials = self.trials
        excess = trials.estimate_cost() * RUNS_WANTED / trials.budget
        if excess > 1:
            trials.shorten(min(math.ceil(excess), DIVISOR_MOST))
        is_affordable = trials.measure(self.budget_most / RUNS_LEAST)
        trials.budget = int(min(max(trials.budget, trials.cost * RUNS_ENOUGH), self.budget_most))
        return is_affordable

    def _weigh_columns(self) -> None:
        """Prefer the columns that the user's settings move. A sweep already shows what its axes move."""
        result = self.result
        is_single_point = not isinstance(result, Sweep) or result.points == 1
        has_settings = bool(list_chosen(result) - list_length_parameters(result.model))
        if not (is_single_point and has_settings and len(self.question.columns) > 1):
            return
        reps = 1 if result.model.exact else REFERENCE_REPS
        reference = self.trials.run_without_settings(reps, REFERENCE_SHARE * self.trials.budget)
        if reference is None:
            return
        self.explanation.moved_columns = list_moved_columns(self.question, result, reference)
        self.question = prefer_columns(self.question, self.explanation.moved_columns)

    def _count_reps(self, share: float, least: int, most: int) -> int:
        if self.result.model.exact:
            return 1
        return min(max(int(share * self.trials.budget / self.trials.cost), least), most)

    def _rank(self, trials: Sequence[Trial], sweep: Sweep) -> tuple[list[Effect], list[Effect]]:
        """Return the effects on the answer, and those on what the flat axis does."""
        effects = rank_effects(sweep, trials, self.question.columns)
        return effects, rank_effects(sweep, trials, self.question.flat_columns, along_axis=True)

    def _screen(self, alternatives: list[Alternative]) -> list[Trial]:
        """Run as many alternatives as two thirds of the budget allow, and return the most promising."""
        alternatives.sort(
            key=lambda alternative: -alternative.weight * (1.5 if alternative.default.is_main else 1)
        )
        valid = self.trials.make(alternatives)
        reps = self._count_reps(SCREENING_SHARE, 1, SCREENING_REPS_MOST)
        if reps < REPS_USUAL:  # a test of so few runs would reject real effects
            reps = 1
        affordable = int(self.trials.left * 2 / 3 / (self.trials.cost * reps)) - 1
        tried = valid[: max(affordable, 0)]
        sweep = self.trials.run(tried, reps)
        stopped = find_stopped(sweep)
        names = {_name(trial) for number, trial in enumerate(tried, 1) if number not in stopped}
        self.explanation.tried = sorted(names)
        self.explanation.untried = [name for name in dict.fromkeys(map(_name, valid)) if name not in names]
        self.explanation.skipped_values = len(valid) - len(tried) + len(stopped - {0})

        effects, hiding = self._rank(tried, sweep)
        finalists = _first_of_each(effects, FINALISTS)
        finalists[1:1] = _first_of_each(hiding, FINALISTS // 2)
        return list({id(effect.trial): effect.trial for effect in finalists}.values())

    def _confirm(self, finalists: list[Trial]) -> None:
        """Repeat the finalists with what is left of the budget, and report those that exceed the noise."""
        whole_cost = self.trials.cost / self.trials.length
        if self.trials.length < 1 and self.trials.left >= whole_cost * REPS_LEAST * (FINALISTS + 1):
            self.trials.restore_length()
            finalists = self.trials.make(trial.alternative for trial in finalists if trial.alternative)
        self.explanation.length = self.trials.length
        runs = int(self.trials.left / self.trials.cost)
        reps = self._count_reps(FINAL_SHARE, REPS_USUAL, REPS_MOST)
        reps = min(reps, max(runs // (len(finalists) + 1), REPS_LEAST))
        affordable = max(runs // reps - 1, 0)
        finalists, unconfirmed = finalists[:affordable], finalists[affordable:]
        self._count_as_untried(unconfirmed, finalists)
        if not finalists:
            return
        sweep = self.trials.run(finalists, reps)
        self._drop_moved_columns(sweep)
        effects, hiding = self._rank(finalists, sweep)
        self.explanation.reps = reps
        self.explanation.findings = [self._report(effect) for effect in _first_of_each(effects, FINDINGS)]
        self.explanation.hiding = [self._report(effect) for effect in _first_of_each(hiding, HIDING)]

    def _count_as_untried(self, unconfirmed: list[Trial], finalists: list[Trial]) -> None:
        """A promising default that the budget leaves unconfirmed must not pass as one without an effect."""
        explanation = self.explanation
        confirmed = set(map(_name, finalists))
        names = [name for name in dict.fromkeys(map(_name, unconfirmed)) if name not in confirmed]
        explanation.tried = [name for name in explanation.tried if name not in names]
        explanation.untried = names + explanation.untried

    def _drop_moved_columns(self, sweep: Sweep) -> None:
        """No default hides an effect that the unchanged runs show. The result just had too few runs."""
        flat = [answer for answer in self.question.flat_columns if not is_moved_by_axis(sweep, answer)]
        names = [answer.column.name for answer in flat if answer.weight == 1]
        self.question = self.question._replace(flat_columns=flat if names else ())
        self.explanation.flat_columns = names
        if self.question.flat_axis:
            moved = [
                answer.column.name for answer in self.question.columns if is_moved_by_axis(sweep, answer)
            ]
            self.explanation.moved_columns = list(dict.fromkeys([*self.question.moved_columns, *moved]))
        if not names:
            self.explanation.flat_axis = None

    def _describe_point(self, place: int, dims: Sequence[str] | None = None) -> str:
        sweep = self.result
        if not isinstance(sweep, Sweep) or sweep.points == 1:
            return ""
        coordinates = sweep.point(self.question.points[place])
        texts = {dim: units.value_text(value, sweep.field(dim)) for dim, value in coordinates.items()}
        return ", ".join(f"{dim}={texts[dim]}" for dim in dims or texts)

    def _report(self, effect: Effect) -> Finding:
        assert effect.trial.alternative is not None
        default, value = effect.trial.alternative.default, effect.trial.alternative.value
        if effect.point is None:
            assert self.question.flat_axis is not None
            first, last = (self._describe_point(place, [self.question.flat_axis]) for place in (0, -1))
            where = f"between {first} and {last}"
        else:
            point = self._describe_point(effect.point)
            where = point and f"at {point}"
        return Finding(
            name=default.name,
            value=value,
            default=as_argument(default.value, default.field),
            column=effect.column.name,
            before=effect.before,
            after=effect.after,
            where=where,
            doc=describe_value(default.field, value),
        )


def explain(
    result: Run | Sweep | Comparison,
    column: str | None,
    budget: int | None,
    threads: int | None,
    token: Token | None,
) -> Explanation:
    """Explain a result; see `Explainable.explain`."""
    if isinstance(result, Comparison):
        if len(result._sweeps) != 1:
            raise ValueError("explain: this comparison does not hold a single sweep; explain each sweep")
        result = cast("Sweep", result._sweeps[0])
    _check_repeatable(result)
    with notices.recording(silent=True), warnings.catch_warnings():
        warnings.simplefilter("ignore", DistlabWarning)
        if (cluster := vars(result).get("cluster")) is not None:
            # Only a sweep holds the code and the parameters of the nodes in its model.
            result = cluster.sweep(reps=1, seed=result.seed, executor="threads", token=token)
        question = choose_question(result, column)
        budget_least, budget_most = BUDGET, BUDGET_MOST
        if budget is not None:
            budget_least = budget_most = integer("budget", budget, 1, 2**62)
        trials = Trials(result, question.points, budget_least, threads, token)
        return _Search(result, question, trials, budget_most).run()
