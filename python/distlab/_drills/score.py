"""``dl.score_policy``: scores a policy over many incidents, against built-in policies in the same ones."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping

import numpy as np

from distlab._base import fast, intervals, units
from distlab._base.aliases import JsonObject
from distlab._base.checks import DEFAULT_SEED, REPS_MAX, Named, check_seed, integer, real, short, warn
from distlab._base.notices import Notice
from distlab._diagnostics.studies import HasWarnings, format_warnings, keeps_warnings, pass_on
from distlab._drills import page
from distlab._drills.drill import Drill, Exhausted
from distlab._drills.incident import COLUMNS, MODEL, Incident, checked
from distlab._drills.playbook_values import Grades, span
from distlab._drills.report import DrillReport
from distlab._engine.sweep import sweep
from distlab._markup.markup import Number, escape, quiet, table
from distlab._markup.report import Report, Table, numeric, plain
from distlab._outputs.warned import make_records

Policy = Callable[[Drill], object]
BASELINES = ("reference", "random")
HEAD = ["policy", "score", "cause right", "mitigated", "time to mitigate", "users harmed", "data lost"]
GRADES = np.dtype([(name, float) for name in Grades._fields])


def play(policy: Policy, drill: Drill) -> bool:
    """Let a policy play; returns whether it was stopped for lack of time or moves."""
    try:
        policy(drill)
    except Exhausted:
        return True
    return False


def _report(policy: Policy, incident: Incident) -> tuple[DrillReport, bool]:
    drill = Drill(**incident._asdict())
    try:
        stopped = play(policy, drill)
    except Exception as error:
        error.add_note(f"The policy was playing {incident.call}.")
        raise
    return drill.finish(), stopped


def _grade_range(grade: str) -> intervals.Range:
    """The values that a grade can have."""
    if grade in ("cause_right", "place_right", "mitigated"):
        return intervals.Range(0, 1, outcome=True)
    return intervals.Range(0, 100 if grade == "score" else math.inf)


class PolicyScore(HasWarnings):
    """The grades of policies in the same incidents.

    Attributes
    ----------
    grades : dict
        For each policy a structured array with a row for each drill and the fields of ``DrillReport.grades``.
    score : float
        The mean score of the first policy.
    causes : array of str
        The true cause of each drill. ``dl.Drill(playbook, seed=seed, rep=k, ...)`` is drill k.
    warnings : tuple
        The warnings issued while scoring, as in ``Sweep.warnings``.
    """

    def __init__(
        self, first: Incident, grades: dict[str, np.ndarray], causes: np.ndarray, confidence: float
    ) -> None:
        self._first, self.causes, self.confidence = first, causes, confidence
        self.grades: dict[str, np.ndarray] = Named("policy", grades)
        self._name = next(iter(grades))
        self.score = float(grades[self._name]["score"].mean())

    def _column(self, policy: str | None, grade: str) -> np.ndarray:
        rows = self.grades[policy or self._name]
        return np.ascontiguousarray(Named("grade", {name: rows[name] for name in Grades._fields})[grade])

    def interval(self, policy: str | None = None, grade: str = "score") -> tuple[float, float, float]:
        """(mean, low, high) of a grade; by default of the first policy."""
        return intervals.mean(self._column(policy, grade), _grade_range(grade), self.confidence)[:3]

    def versus(
        self, other: str, grade: str = "score", policy: str | None = None
    ) -> tuple[float, float, float]:
        """(mean, low, high) of a policy's grade minus that of another in the same drills."""
        theirs, mine = self._column(other, grade), self._column(policy, grade)
        return intervals.contrast("difference", theirs, mine, _grade_range(grade), self.confidence)[:3]

    def by_cause(self) -> dict[str, dict[str, float]]:
        """The mean score of each policy for each true cause."""
        return {
            cause: {
                name: float(rows["score"][self.causes == cause].mean()) for name, rows in self.grades.items()
            }
            for cause in np.unique(self.causes).tolist()
        }

    def to_dict(self) -> JsonObject:
        """Means with intervals as plain values, for JSON."""

        def named(estimate: tuple[float, ...]) -> dict[str, float]:
            return dict(zip(("mean", "low", "high"), estimate, strict=True))

        return {
            **self._first.params,
            "seed": self._first.seed,
            "drills": len(self.causes),
            "confidence": self.confidence,
            "policies": {p: {g: named(self.interval(p, g)) for g in Grades._fields} for p in self.grades},
            "versus": {other: named(self.versus(other)) for other in list(self.grades)[1:]},
            "by_cause": self.by_cause(),
            "warnings": make_records(self.warnings),
        }

    def _rows(self) -> list[list[str]]:
        rows = []
        for name, grades in self.grades.items():
            mean, low, high = self.interval(name)
            spread, limits = f"± {(high - low) / 2:.1f}", f"({low:.1f} to {high:.1f})"
            means = {grade: float(grades[grade].mean()) for grade in Grades._fields}
            shares = [f"{means[grade]:.0%}" for grade in ("cause_right", "mitigated")]
            counts = [units.number(means[grade], 3) for grade in ("harmed", "lost")]
            rows.append(
                [
                    name,
                    f"{mean:.1f} {spread if units.is_centred(mean, low, high) else limits}",
                    *shares,
                    span(means["time_to_mitigate"]),
                    *counts,
                ]
            )
        return rows

    def _findings(self) -> list[str]:
        lines = []
        for other in list(self.grades)[1:]:
            mean, low, high = self.versus(other)
            verdict = "better" if low > 0 else "worse" if high < 0 else "no clear difference"
            lines.append(
                f"{self._name} against {other}: {mean:+.1f} points ({low:+.1f} to {high:+.1f}), {verdict}"
            )
        return lines

    def _about(self) -> str:
        first = self._first
        return (
            f"{len(self.causes)} drills of {first.playbook}, difficulty {first.difficulty}, "
            f"seed {first.seed}; {100 * self.confidence:g} % intervals"
        )

    def _report(self) -> Report:
        report = Report(self._about())
        report.table(Table(HEAD, self._rows(), [plain, *(numeric for _ in HEAD[1:])], width=120))
        report.paragraphs(*self._findings(), *format_warnings(self.warnings))
        return report

    def __repr__(self) -> str:
        return self._report().text()

    def _repr_html_(self) -> str:
        causes = [
            [c, *(Number(f"{v:.0f}") for v in scores.values())] for c, scores in self.by_cause().items()
        ]
        return page.block(
            *self._report().body(frame=str),
            page.fold("Score by cause", table(["cause", *(Number(escape(p)) for p in self.grades)], causes)),
            quiet(self._about()),
        )


def _policies(policy: Policy | Mapping[str, Policy]) -> dict[str, Policy]:
    policies = dict(policy) if isinstance(policy, Mapping) else {"policy": policy}
    if not policies or not all(
        isinstance(name, str) and name and callable(function) for name, function in policies.items()
    ):
        raise TypeError(
            f"policy must be a function of a drill, or a dict of them by name, not {short(policy)}"
        )
    for name in policies:
        if name in BASELINES:
            raise ValueError(f"the name {name!r} belongs to a policy of the model; choose another")
    return policies


@keeps_warnings
def score_policy(
    policy: Policy | Mapping[str, Policy],
    playbook: str = "unknown",
    *,
    drills: int = 100,
    seed: int | None = DEFAULT_SEED,
    difficulty: int = 1,
    noise: float = 0.05,
    actions: int = 5,
    confidence: float = 0.95,
) -> PolicyScore:
    """Let a policy play many drills, and compare it with the reference and random policies in the same ones.

    Parameters
    ----------
    policy : callable or dict of callables by name
        ``policy(drill)`` plays one `Drill` with ``wait``, ``act`` and ``diagnose``. It need not call
        ``finish``. If it goes on after its time or its moves are used up, it is stopped with a warning.
    playbook, seed, difficulty, noise, actions
        As for `Drill`. Tune a policy with one seed and judge it with another.
    drills : int
        Number of incidents, at least 2.
    confidence : float
        Confidence level of the intervals.

    Returns
    -------
    PolicyScore
    """
    policies, count = _policies(policy), integer("drills", fast.limited("drills", drills), 2, REPS_MAX)
    confidence = real("confidence", confidence, 0, 1, closed=False)
    first_incident = checked(
        playbook, check_seed(seed), 0, difficulty=difficulty, noise=noise, actions=actions
    )
    grades = {name: np.zeros(count, GRADES) for name in (*policies, *BASELINES)}
    causes = [""] * count
    for name, function in policies.items():
        stopped = 0
        for rep in range(count):
            report, exhausted = _report(function, first_incident._replace(rep=rep))
            grades[name][rep], causes[rep] = tuple(report.grades), report.truth.cause
            stopped += exhausted
        if stopped:
            sentence = (
                f"{name} was stopped in {stopped} of {count} drills: check drill.over and drill.moves_left"
            )
            warn(Notice("own_code", sentence, (name,)))
    # Fast mode must not cut `reps`: the baselines have to play exactly the same drills.
    with fast.suspended():
        baseline_runs = sweep(
            MODEL, policy=list(BASELINES), reps=count, seed=first_incident.seed, **first_incident.params
        )
    pass_on(baseline_runs.warnings)
    for k, name in enumerate(BASELINES):
        for grade, column in zip(Grades._fields, COLUMNS, strict=True):
            grades[name][grade] = baseline_runs.array[column][k]
    return PolicyScore(first_incident, grades, np.array(causes), confidence)
