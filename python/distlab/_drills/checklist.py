"""The checklist of a playbook: its runbook, measured in simulated incidents. See ``dl.drill_checklist``.

The signs by which each cause is recognised are written down in `runbooks`. Half of the incidents are used to
choose the moves, and only the other half to measure them. Measuring the best of many moves on the incidents
that selected it would overstate its effect.
"""

from __future__ import annotations

import math
import textwrap
from collections.abc import Sequence
from typing import Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._base import browser, files, intervals, units
from distlab._base.aliases import FilePath, JsonObject
from distlab._base.checks import DEFAULT_SEED, check_seed, integer, real
from distlab._drills import page, remedies
from distlab._drills.incident import Incident, checked, playbooks
from distlab._drills.remedies import Case, Effect, Interval
from distlab._drills.runbooks import RUNBOOKS
from distlab._drills.symptoms import HEALTHY
from distlab._markup.markup import code, escape, prose, quiet, style, table

DRILLS_MAX = 10_000
# A sign that shows in less than this share of its cause's incidents is flagged as often missing.
RELIABLE = 0.7
NOTABLE = 0.1  # warn against a move that raises the number of users harmed by at least this share
WIDTH = 100
STYLE = style(
    ".drill .checks td{vertical-align:top}.drill .checks td:first-child{width:45%}"
    ".drill .checks .q{font-size:.88em}"
    "@media print{.drill .checks{font-size:8.5pt;line-height:1.2}.drill .checks p{margin:.15em 0!important}}"
)
Line = tuple[str, str]  # a sentence, and the evidence for it


class Share(NamedTuple):
    """A count among a number of incidents, with the confidence interval of the share."""

    hits: int
    drills: int
    low: float
    high: float

    def __str__(self) -> str:
        return f"{self.hits} of {self.drills}" + (
            f" ({self.low:.0%} to {self.high:.0%})" if self.drills else ""
        )


class Item(NamedTuple):
    """The checklist's entry for one cause: how to recognise it, how to locate it, and what to do."""

    cause: str
    sign: str
    shown: Share
    false_alarms: Share
    where: str
    found: Share
    remedy: Effect | None
    late: Effect | None
    harms: list[Effect]


def _share(successes: Sequence[bool], confidence: float) -> Share:
    outcomes = intervals.Range(0, 1, outcome=True)
    limits = (
        intervals.mean(np.array(successes, float), outcomes, confidence)[1:3]
        if len(successes) > 1
        else (0.0, 1.0)
    )
    return Share(int(sum(successes)), len(successes), *limits)


def _harms(effect: Effect) -> bool:
    """Return whether a move loses data or harms notably more users, with statistical significance."""
    return effect.lost[1] > 0 or (effect.harmed[1] > 0 and effect.harmed[0] >= NOTABLE)


def _measure_sign(first: Incident, cause: str, test_cases: list[Case], confidence: float) -> Item:
    """Return the checklist item of a cause, with its sign measured on the test cases but no moves yet."""
    entry = RUNBOOKS[first.playbook].entries[cause]
    with_cause = [case for case in test_cases if case.truth.cause == cause]
    others = [case for case in test_cases if case.truth.cause != cause]
    shown, false_alarms = (
        _share([bool(entry.holds(case.seen)) for case in cases], confidence) for cases in (with_cause, others)
    )
    place_is_right = [entry.where.find(case.seen) == case.truth.place for case in with_cause if entry.where]
    where = entry.where.words if entry.where else ""
    return Item(
        cause, entry.sign, shown, false_alarms, where, _share(place_is_right, confidence), None, None, []
    )


def _with_moves(item: Item, cases: list[Case], confidence: float) -> Item:
    """Return the item with its remedy and harmful moves: chosen on half of `cases`, measured on the rest."""
    training, test_cases = cases[::2], cases[1::2]
    if len(test_cases) < 2:
        return item
    briefing, entry = cases[0].briefing, cases[0].runbook.entries[item.cause]
    best_plan = remedies.best_plan(training, [plan[: cases[0].incident.actions] for plan in entry.plans])
    delay = briefing.interval * max(1, round((briefing.duration - briefing.paged) / 3 / briefing.interval))
    harms: dict[str, Effect] = {}  # one warning for each action is enough
    for step in remedies.mistakes(training, entry, best_plan):
        if step.action not in harms and _harms(effect := remedies.effect(test_cases, (step,), 0, confidence)):
            harms[step.action] = effect
    if entry.tempting and entry.tempting.action not in harms:
        # A move can be no worse than waiting, and yet destroy data that the remedy would have saved.
        effect = remedies.effect(test_cases, (entry.tempting,), 0, confidence, best_plan)
        if effect.lost[1] > 0:
            harms = {entry.tempting.action: effect} | harms
    return item._replace(
        remedy=remedies.effect(test_cases, best_plan, 0, confidence),
        late=remedies.effect(test_cases, best_plan, delay, confidence) if best_plan else None,
        harms=list(harms.values()),
    )


def _capitalise(text: str) -> str:
    return text[:1].upper() + text[1:]


def _duration(seconds: float) -> str:
    if seconds % 60:
        return f"{seconds:.0f} s"
    return f"{seconds / 60:.0f} min" if seconds % 3600 else f"{seconds / 3600:.0f} h"


def _format_whole_number(value: float) -> str:
    """Format a value as a whole number with at most three significant digits."""
    rounded = float(f"{value:.3g}") if abs(value) > 1000 else value
    return (f"{round(rounded):,}" if math.isfinite(value) else str(value)).replace("-", "−")


def _format_change(change: Interval, scale: float = 1, unit: str = "") -> str:
    """Format the size of a change, without its sign, and its confidence interval in whole numbers.

    A negative limit means that the change may have the opposite direction.
    """
    mean, *ends = (math.copysign(scale, change[0]) * value for value in change)
    low, high = sorted(ends)
    limits = units.limits_text(mean, low, high, lambda value: _format_whole_number(value) + unit)
    return f"less than 1{unit}" if mean <= 0.5 else f"{_format_whole_number(mean)}{unit} ({limits})"


def _harm_text(change: Interval) -> str:
    return (
        f"{'fell' if change[0] < 0 else 'rose'} by {_format_change(change, 100, '%')}"
        if change[0]
        else "did not change"
    )


def _loss_text(effect: Effect, data: str) -> str:
    amount = _format_change(effect.lost) if abs(effect.lost[0]) > 0.5 else "almost no"
    return f"{'lost' if effect.lost[0] > 0 else 'saved'} {amount} {data}"


def _look(item: Item, playbook: str) -> list[Line]:
    """Return the checklist lines that say how to recognise and locate the item's cause."""
    shown, false_alarms = item.shown, item.false_alarms
    others = f" and {false_alarms.hits} of {false_alarms.drills} with another" if false_alarms.drills else ""
    seen = (
        f"Seen in {shown.hits} of {shown.drills} incident{'s' if shown.drills != 1 else ''} with this cause"
    )
    evidence = f"{seen}{others}." if shown.drills else "No test incident had this cause."
    warnings = [
        *(["This sign is often missing"] if shown.hits < RELIABLE * shown.drills else []),
        *(["Other causes can look the same"] if false_alarms.hits > shown.hits / 3 else []),
    ]
    sign = ". ".join([item.sign, *warnings])
    place_evidence = (
        f"The place was right in {item.found.hits} of {item.found.drills}." if item.found.drills else ""
    )
    if not item.where or item.where.startswith("that "):  # the sign already names the place
        return [(sign, f"{evidence} {place_evidence}".strip())]
    culprit = RUNBOOKS[playbook].entries[item.cause].culprit
    return [(sign, evidence), (f"{_capitalise(culprit)} is {item.where}", place_evidence)]


def _do(item: Item, playbook: str) -> list[Line]:
    """Return the checklist lines that give the item's remedy and the moves to avoid."""
    runbook, remedy, late = RUNBOOKS[playbook], item.remedy, item.late
    if remedy is None:
        usual_advice = runbook.advice(item.cause, runbook.entries[item.cause].plans[0])
        return [(_capitalise(usual_advice), "Too few incidents had this cause to measure any move.")]
    advice = _capitalise(remedy.words or remedy.plan)
    evidence = f"The system ended healthy in {remedy.mitigated} of {remedy.drills}."
    if late:
        loss_sentence = f"This {_loss_text(remedy, runbook.data)}. " if remedy.lost[0] else ""
        evidence = (
            f"Harm {_harm_text(remedy.harmed)}. {loss_sentence}{evidence} "
            f"With a delay of {_duration(late.delay)}, harm {_harm_text(late.harmed)}"
            f"{f' and this {_loss_text(late, runbook.data)}' if late.lost[0] else ''}."
        )
        if not (remedy.harmed[2] < 0 or remedy.lost[2] < 0):
            advice += ". This was not clearly better than waiting"
    return [(advice, evidence), *(_avoid(harm, runbook.data) for harm in item.harms)]


def _avoid(harm: Effect, data: str) -> Line:
    advice = f"Do not {harm.words or f'run {harm.plan}'}"
    if harm.against_remedy:
        return f"{advice} instead", f"Compared with the remedy, this {_loss_text(harm, data)}."
    if harm.lost[0] <= 0:
        return advice, f"Harm {_harm_text(harm.harmed)}."
    conjunction = "although" if harm.harmed[0] < 0 else "and"
    return (
        advice,
        f"This {_loss_text(harm, data)}, {conjunction} harm {_harm_text(harm.harmed)}.",
    )


class DrillChecklist:
    """A one-page checklist for a playbook: how to recognise each cause, its remedy, and harmful moves.

    Attributes
    ----------
    items : dict
        By cause: ``sign`` with ``shown`` and ``false_alarms``; ``where`` with ``found``; and the effects
        ``remedy``, ``late`` and ``harms``, each with ``plan``, ``words``, ``harmed``, ``lost`` and
        ``mitigated``.
    runs : int
        Number of runs of the model behind the page.
    """

    def __init__(self, first: Incident, items: list[Item], drills: int, runs: int, confidence: float) -> None:
        self.playbook, self.drills, self.runs, self.confidence = first.playbook, drills, runs, confidence
        self.items = {item.cause: item for item in items}
        self._first = first

    @property
    def _entry(self) -> dict[str, Any]:
        return playbooks()[self.playbook]

    def _about(self) -> str:
        mentions_normal = "normal" in RUNBOOKS[self.playbook].first + "".join(
            i.sign for i in self.items.values()
        )
        normal = (
            f"Normal is the mean of the first {_duration(HEALTHY * self._entry['paged'])}. "
            if mentions_normal
            else ""
        )
        return (
            f"Harm is the number of {self._entry['users']}. {normal}Metrics and logs are read at the alert, "
            "and any probes follow it. Moves begin at the alert, with the cause and its place known; "
            "unnamed targets are drawn at random. "
            "Effects are means per incident, compared with doing nothing; brackets are "
            f"{100 * self.confidence:g}% confidence intervals. Of {self.drills} simulated incidents "
            f"(difficulty {self._first.difficulty}, seed {self._first.seed}), half were used to choose the "
            "moves and the other half for all measurements. Thresholds hold for this simulated system only."
        )

    def _repr_html_(self) -> str:
        def cell(lines: list[Line]) -> str:
            return "".join(
                f'<p>{prose(sentence)}. <span class="q">{escape(evidence)}</span></p>'
                for sentence, evidence in lines
            )

        rows = [
            [
                f"<p>☐ <b>{code(item.cause)}</b></p>{cell(_look(item, self.playbook))}",
                cell(_do(item, self.playbook)),
            ]
            for item in self.items.values()
        ]
        head = (
            f"<b>Checklist: {prose(self._entry['title'])}.</b> The alert: {prose(self._entry['page'])}.<br>"
            f"<b>First:</b> {prose(RUNBOOKS[self.playbook].first)}."
        )
        checks = f'<div class="checks">{table(["What you see", "What to do"], rows)}</div>'
        return page.block(STYLE, page.note(head, "plain"), checks, quiet(self._about()))

    def __repr__(self) -> str:
        lines = [f"# Checklist: {self._entry['title']}", "", f"The alert: {self._entry['page']}"]
        lines += ["", textwrap.fill(f"First: {RUNBOOKS[self.playbook].first}.", WIDTH)]
        for item in self.items.values():
            lines += ["", f"## {item.cause}", ""]
            for sentence, evidence in (*_look(item, self.playbook), *_do(item, self.playbook)):
                lines += textwrap.wrap(f"{sentence}.", WIDTH, initial_indent="- [ ] ", subsequent_indent="  ")
                lines += textwrap.wrap(evidence, WIDTH, initial_indent="  ", subsequent_indent="  ")
        return "\n".join([*lines, "", textwrap.fill(self._about(), WIDTH)])

    def to_dict(self) -> JsonObject:
        """Return the checklist as dicts, lists and numbers, for JSON."""

        def to_builtins(value: object) -> object:
            if hasattr(value, "_asdict"):
                return {name: to_builtins(part) for name, part in value._asdict().items()}
            return [to_builtins(part) for part in value] if isinstance(value, (list, tuple)) else value

        about = {
            "seed": self._first.seed,
            "drills": self.drills,
            "runs": self.runs,
            "confidence": self.confidence,
        }
        return self._first.params | about | {"items": to_builtins(list(self.items.values()))}

    def save(self, path: FilePath) -> str:
        """Write the page: HTML if the name ends in .html, otherwise Markdown. Returns the name."""
        if files.check_path(path).lower().endswith((".html", ".htm")):
            return page.save(path, f"Checklist: {self._entry['title']}", self._repr_html_())
        return files.write_text(path, [repr(self), "\n"], files.CHECKLIST)


def drill_checklist(
    playbook: str,
    *,
    drills: int = 120,
    seed: int | None = DEFAULT_SEED,
    difficulty: int = 2,
    noise: float = 0.05,
    actions: int = 5,
    confidence: float = 0.95,
) -> DrillChecklist:
    """Make a playbook's on-call checklist, and measure its advice in simulated incidents.

    The signs are written for each cause. Half of the incidents choose the remedy and the moves to avoid; the
    other half measures how often each sign is right and what each move changes.

    Parameters
    ----------
    playbook, seed, difficulty, noise, actions
        As for `Drill`. The playbook "unknown" has no checklist of its own.
    drills : int
        Number of incidents. Each is run about six times.
    confidence : float
        Confidence level of the intervals.

    Returns
    -------
    DrillChecklist
    """
    count = integer("drills", drills, 4, DRILLS_MAX)
    confidence = real("confidence", confidence, 0, 1, closed=False)
    first_incident = checked(
        playbook, check_seed(seed), 0, difficulty=difficulty, noise=noise, actions=actions
    )
    if playbook not in RUNBOOKS:
        raise ValueError(f"a checklist needs one playbook: {', '.join(RUNBOOKS)}")
    pool = browser.thread_pool(_core.cores())
    try:
        cases = list(pool.map(Case, (first_incident._replace(rep=rep) for rep in range(count))))
        levels = {cause["name"]: cause["difficulty"] for cause in playbooks()[playbook]["causes"]}
        causes = [cause for cause in RUNBOOKS[playbook].entries if levels[cause] <= first_incident.difficulty]
        groups = {cause: [case for case in cases if case.truth.cause == cause] for cause in causes}
        test_cases = [case for group in groups.values() for case in group[1::2]]
        items = [_measure_sign(first_incident, cause, test_cases, confidence) for cause in causes]
        items = list(pool.map(lambda item: _with_moves(item, groups[item.cause], confidence), items))
    finally:
        pool.shutdown(cancel_futures=True)
    return DrillChecklist(first_incident, items, count, sum(case.runs for case in cases), confidence)
