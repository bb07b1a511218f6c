"""The checklist of a playbook, computed from its incidents: ``dl.drill_checklist``.

Rules and plans are chosen on one half of the incidents. Every number on the page comes from the other half,
so that choosing the best of many does not flatter it.
"""

from __future__ import annotations

import math
import textwrap
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

from distlab import _core
from distlab._base import files, units
from distlab._base.aliases import FilePath, JsonObject
from distlab._base.checks import check_seed, integer, real
from distlab._drills import page, remedies, signs
from distlab._drills.incident import UNKNOWN, Incident, checked, playbooks
from distlab._drills.remedies import Case, Effect, Interval
from distlab._drills.terms import span
from distlab._pages.markup import code, escape, prose, quiet, table

DRILLS_MAX, POINTS = 10_000, 0.7  # POINTS: share of incidents in which a pointer must find the place
NOTABLE = 0.1  # share of further users harmed
WIDTH = 100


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
    """One cause: how to tell it, where it is, and what to do."""

    cause: str
    sign: str
    shown: Share
    false_alarms: Share
    where: str
    found: Share
    remedy: Effect | None
    late: Effect | None
    harms: list[Effect]


def _share(marks: Sequence[bool], confidence: float) -> Share:
    ends = _core.proportion_interval(sum(marks), len(marks), confidence)[1:3] if marks else (0.0, 1.0)
    return Share(int(sum(marks)), len(marks), *ends)


def _harms(effect: Effect) -> bool:
    """Whether the harm is beyond doubt, and large enough for a line."""
    return effect.lost[1] > 0 or (effect.harmed[1] > 0 and effect.harmed[0] >= NOTABLE)


def _item(cause: str, known: list[Case], fresh: list[Case], confidence: float) -> Item:
    learnt, tested = ([case for case in cases if case.truth.cause == cause] for cases in (known, fresh))
    rule = signs.fit_rule([case.seen for case in known], [case in learnt for case in known])
    fires = {case: rule.holds(case.seen) for case in fresh}
    where, share = signs.fit_pointer([c.seen.pointers for c in learnt], [c.truth.place for c in learnt])
    where = where if share >= POINTS and len({case.truth.place for case in learnt}) > 1 else ""
    found = [case.seen.pointers.get(where) == case.truth.place for case in tested if where]
    remedy, late, harms = None, None, []
    if learnt and len(tested) > 1:
        best, worst = remedies.search(learnt)
        briefing = learnt[0].briefing
        delay = briefing.interval * max(
            1, round((briefing.duration - briefing.paged) / 3 / briefing.interval)
        )
        remedy = remedies.effect(tested, best, 0, confidence)
        late = remedies.effect(tested, best, delay, confidence) if best else None
        harms = [remedies.effect(tested, plan, 0, confidence) for plan in worst]
    return Item(
        cause, str(rule), _share([fires[case] for case in tested], confidence),
        _share([fires[case] for case in fresh if case not in tested], confidence), where,
        _share(found, confidence), remedy, late, [e for e in harms if _harms(e)],
    )  # fmt: skip


def _change(interval: Interval, scale: float = 1, unit: str = "") -> str:
    mean, low, high = (scale * value for value in interval)
    digits = 0 if abs(mean) >= 10 or not math.isfinite(mean) else 1
    return f"{mean:+.{digits}f}{unit} ({low:+.{digits}f} to {high:+.{digits}f})".replace("-", "−")


def _costs(effect: Effect) -> str:
    lost = f"data lost {_change(effect.lost)}, " if effect.lost[0] else ""
    return f"{lost}users harmed {_change(effect.harmed, 100, '%')}"


def _look(item: Item) -> list[tuple[str, str]]:
    """(what to look for, its evidence) for each line."""
    if not item.sign:
        return [("No reading singles it out", "")]
    weak = item.shown.hits < POINTS * item.shown.drills or item.false_alarms.hits > item.shown.hits / 3
    sign = f"A weak sign: {item.sign}" if weak else item.sign[:1].upper() + item.sign[1:]
    lines = [(sign, f"seen in {item.shown}; with other causes in {item.false_alarms}")]
    return lines + [(f"It is at the place {item.where}", f"right in {item.found}")] * bool(item.where)


def _do(item: Item) -> list[tuple[str, str]]:
    """(what to do, its evidence) for each line."""
    remedy, late = item.remedy, item.late
    if remedy is None:
        return [("Too few drills with this cause to measure a move", "")]
    healthy = f"mitigated in {remedy.mitigated} of {remedy.drills}"
    if late is None:
        lines = [("No move that was tried beat waiting", healthy)]
    else:
        verb = "Do" if remedy.harmed[2] < 0 or remedy.lost[2] < 0 else "Try"
        lines = [
            (
                f"{verb} {remedy.plan}",
                f"{_costs(remedy)}, {healthy}; {span(late.delay)} later: {_costs(late)}",
            )
        ]
    return lines + [(f"Avoid {harm.plan}", _costs(harm)) for harm in item.harms]


class DrillChecklist:
    """One page for a playbook: for each cause the sign that tells it, the remedy, and the moves that harm.

    Attributes
    ----------
    items : dict
        By cause: ``sign`` with ``shown`` and ``false_alarms``; ``where`` with ``found``; and the effects
        ``remedy``, ``late`` and ``harms``, each with ``plan``, ``harmed``, ``lost`` and ``mitigated``.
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
        return (
            f"Computed from {units.number(self.runs, 6)} runs of {self.drills} incidents (difficulty "
            f"{self._first.difficulty}, seed {self._first.seed}). Signs and moves were chosen on one half "
            f"and measured on the other; brackets are {100 * self.confidence:g}% intervals. Signals are read "
            "at the page, and probes are those of the reference policy. Moves begin at the page and are "
            "compared with making no move. Thresholds hold for this simulated system only."
        )

    def _repr_html_(self) -> str:
        def cell(lines: list[tuple[str, str]]) -> str:
            return "".join(
                f'<p>{prose(said)}<br><span class="q" style="font-size:.88em">{escape(evidence)}</span></p>'
                for said, evidence in lines
            )

        rows = [[cell(_look(i)), f"<p><b>{code(i.cause)}</b></p>", cell(_do(i))] for i in self.items.values()]
        head = f"<b>Checklist: {prose(self._entry['title'])}.</b> The alert: {prose(self._entry['page'])}."
        return page.block(
            page.note(head, "plain"), table(["☐ if", "suspect", "and"], rows), quiet(self._about())
        )

    def __repr__(self) -> str:
        lines = [f"# Checklist: {self._entry['title']}", "", f"The alert: {self._entry['page']}"]
        for item in self.items.values():
            lines += ["", f"## {item.cause}", ""]
            for said, evidence in (*_look(item), *_do(item)):
                text = f"{said}: {evidence}." if evidence else f"{said}."
                lines.append(textwrap.fill(text, WIDTH, initial_indent="- [ ] ", subsequent_indent="  "))
        return "\n".join([*lines, "", textwrap.fill(self._about(), WIDTH)])

    def to_dict(self) -> JsonObject:
        """Everything as plain values, for JSON."""

        def plain(value: object) -> object:
            if hasattr(value, "_asdict"):
                return {name: plain(part) for name, part in value._asdict().items()}
            return [plain(part) for part in value] if isinstance(value, (list, tuple)) else value

        about = {
            "seed": self._first.seed,
            "drills": self.drills,
            "runs": self.runs,
            "confidence": self.confidence,
        }
        return self._first.params | about | {"items": plain(list(self.items.values()))}

    def save(self, path: FilePath) -> str:
        """Write the page: HTML if the name ends in .html, otherwise Markdown. Returns the name."""
        if files.check_path(path).lower().endswith((".html", ".htm")):
            return page.save(path, f"Checklist: {self._entry['title']}", self._repr_html_())
        return files.write_text(path, [repr(self), "\n"])


def drill_checklist(
    playbook: str,
    *,
    drills: int = 120,
    seed: int | None = 1,
    difficulty: int = 2,
    noise: float = 0.05,
    actions: int = 5,
    confidence: float = 0.95,
) -> DrillChecklist:
    """Compute a playbook's checklist from what separates good from bad runs.

    Each incident is played by the reference policy and left untreated. Half of them are also played by the
    oracle and with single moves, which gives the candidates; the other half measures those.

    Parameters
    ----------
    playbook, seed, difficulty, noise, actions
        As for `Drill`. The playbook "unknown" has no checklist of its own.
    drills : int
        Number of incidents. Each is run about seven times.
    confidence : float
        Confidence level of the intervals.

    Returns
    -------
    DrillChecklist
    """
    count = integer("drills", drills, 4, DRILLS_MAX)
    confidence = real("confidence", confidence, 0, 1, closed=False)
    first = checked(playbook, check_seed(seed), 0, difficulty=difficulty, noise=noise, actions=actions)
    if playbook == UNKNOWN:
        raise ValueError(f"a checklist needs one playbook: {', '.join(playbooks())}")
    pool = ThreadPoolExecutor(_core.cores())
    try:
        cases = list(pool.map(Case, (first._replace(rep=rep) for rep in range(count))))
        causes = [cause for cause in cases[0].briefing.causes if any(c.truth.cause == cause for c in cases)]
        groups = [[case for case in cases if case.truth.cause == cause] for cause in causes]
        known, fresh = ([case for group in groups for case in group[half::2]] for half in (0, 1))
        items = list(pool.map(lambda cause: _item(cause, known, fresh, confidence), causes))
    finally:
        pool.shutdown(cancel_futures=True)
    items.sort(key=lambda item: item.false_alarms.high - item.shown.low)  # the surest sign first
    return DrillChecklist(first, items, count, sum(case.runs for case in cases), confidence)
