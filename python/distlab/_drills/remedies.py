"""Which moves help and which harm: plans tried in some incidents, and their effects measured in others."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base import intervals
from distlab._drills import signs
from distlab._drills.incident import SEEN, Incident, Play
from distlab._drills.terms import Briefing, Grades, Move

FAULT, ELSEWHERE, ANYWHERE = "at the fault", "at another place", "at a random place"
TRIALS = 4  # single moves tried in each incident
Interval = tuple[float, float, float]


class Step(NamedTuple):
    """An action, and how its target is found; `aim` is empty if it has none."""

    action: str
    aim: str

    def __str__(self) -> str:
        return f"`{self.action}` {self.aim}".strip()


Plan = tuple[Step, ...]


class Case:
    """An incident with its untreated run and that of the reference policy."""

    def __init__(self, incident: Incident) -> None:
        reference = incident.play("reference", SEEN)
        self.incident, self.truth, self.briefing = incident, reference.truth, reference.briefing
        self.seen, self.reference = signs.observe(reference), self.remedies(reference)
        self.aims = {FAULT: self.truth.place} | {f"at `{place}`": place for place in self.briefing.places}
        self.aims |= {f"at the place {words}": place for words, place in self.seen.pointers.items()}
        self._tried: dict[tuple[Move, ...], Grades] = {}
        self.runs = 1
        self.untreated = self.attempt(())

    def remedies(self, play: Play) -> list[Move]:
        """The moves of a run that change the system."""
        return [move for move in play.moves if not self.briefing.actions[move.action].probe]

    def oracle(self) -> list[Move]:
        """What the oracle does."""
        self.runs += 1
        return self.remedies(self.incident.play("oracle"))

    def attempt(self, plan: Plan, delay: float = 0) -> Grades:
        """The grades of a plan that begins `delay` after the page. Steps without a target are left out.

        The diagnosis is right: lost data costs a share of all points, so plans rank differently without it.
        """
        moves, time = [], self.briefing.paged + delay
        for step in plan:
            action = self.briefing.actions.get(step.action)
            targets = action.targets if action else ()
            others = [place for place in targets if place != self.truth.place] or [""]
            pick = np.random.default_rng(self.incident.rep).integers(len(others))
            target = others[pick] if step.aim in (ELSEWHERE, ANYWHERE) else self.aims.get(step.aim, "")
            if action and time < self.briefing.duration and (target in targets or not targets):
                moves.append(Move(time, step.action, target, time + action.takes))
                time += action.takes
        made = tuple(moves[: self.incident.actions])
        if made not in self._tried:
            self._tried[made] = self.incident.replay(made, self.truth.cause, self.truth.place).grades
            self.runs += 1
        return self._tried[made]


def _pattern(cases: Sequence[Case], played: Sequence[list[Move]]) -> Plan:
    """The most common sequence of actions, each aimed by the description that fits its targets best."""
    sequences = [tuple(move.action for move in moves) for moves in played]
    usual = Counter(sequences).most_common(1)[0][0]
    alike = [k for k, sequence in enumerate(sequences) if sequence == usual]
    return tuple(
        Step(action, signs.fit_pointer([cases[k].aims for k in alike], targets)[0] if any(targets) else "")
        for n, action in enumerate(usual)
        for targets in [[played[k][n].target for k in alike]]
    )


def _single_steps(briefing: Briefing, place: str) -> list[Step]:
    steps = []
    for action in briefing.actions.values():
        others = set(action.targets) - {place}
        aims = [FAULT] + [ELSEWHERE] * bool(others) if place in action.targets else [ANYWHERE] * bool(others)
        steps += [] if action.probe else [Step(action.name, aim) for aim in aims or [""]]
    return steps


def search(cases: Sequence[Case]) -> tuple[Plan, list[Plan]]:
    """For incidents with one cause: the best plan, and the single moves that cost most data and users."""
    tried: dict[Step, list[tuple[float, float, float]]] = defaultdict(list)
    for k, case in enumerate(cases):
        steps, base = _single_steps(case.briefing, case.truth.place), case.untreated
        for step in dict.fromkeys(steps[(TRIALS * k + n) % len(steps)] for n in range(TRIALS) if steps):
            grades = case.attempt((step,))
            tried[step].append(
                (grades.score - base.score, grades.lost - base.lost, grades.harmed - base.harmed)
            )
    means = {step: np.mean(rows, axis=0) for step, rows in tried.items()}
    most = [max(means, key=lambda step: means[step][column]) for column in range(3) if means]
    oracle = [case.oracle() for case in cases]
    plans = [(), *((step,) for step in most[:1]), _pattern(cases, [case.reference for case in cases])]
    plans.append(_pattern(cases, oracle))
    best = max(
        dict.fromkeys(plans), key=lambda plan: np.mean([c.attempt(plan).score for c in cases]) - len(plan)
    )
    harms = [(step,) for column, step in enumerate(most) if column and means[step][column] > 0]
    return best, [plan for plan in dict.fromkeys(harms) if plan != best[:1]]  # the remedy begins with that


class Effect(NamedTuple):
    """What a plan changed against making no move, as (mean, low, high) over `drills` incidents.

    `harmed` is the relative change of the users harmed, `lost` the change of the acknowledged data lost.
    `mitigated` is the number of these incidents that ended healthy.
    """

    plan: str
    delay: float
    harmed: Interval
    lost: Interval
    mitigated: int
    drills: int


def effect(cases: Sequence[Case], plan: Plan, delay: float, confidence: float) -> Effect:
    """Measure a plan in these incidents, each paired with its untreated run.

    An interval of the relative change that passes -100 % gives way to Fieller's, which excludes 0 exactly if
    the first one does.
    """
    treated = np.array([case.attempt(plan, delay) for case in cases], float).T
    base = np.array([case.untreated for case in cases], float).T
    change = dict(zip(Grades._fields, np.ascontiguousarray(treated - base), strict=True))
    scale = max(float(np.mean([case.untreated.harmed for case in cases])), 1)
    harmed = _core.mean_interval(change["harmed"] / scale, confidence)[:3]
    if harmed[1] < -1:
        before, after = (runs[Grades._fields.index("harmed")].copy() for runs in (base, treated))
        ratio = intervals.fieller(before, after, confidence) if before.mean() >= 1 else None
        harmed = (harmed[0], ratio.low - 1, ratio.high - 1) if ratio else (harmed[0], -1.0, harmed[2])
    lost = _core.mean_interval(change["lost"], confidence)[:3]
    mitigated = int(treated[Grades._fields.index("mitigated")].sum())
    return Effect(", then ".join(map(str, plan)) or "no move", delay, harmed, lost, mitigated, len(cases))
