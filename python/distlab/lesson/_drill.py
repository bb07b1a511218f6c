"""Show an incident drill at the start of a lesson, and a playbook's checklist at its end.

With a kernel, the reader handles the incident in an interactive console. A page without a kernel shows the
system and its telemetry at the time of the alert, the results of the reference policy's probes, one
collapsible section for each possible cause, and finally the true cause.
"""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, Any

from distlab._drills import console, page, report, staging
from distlab._drills.checklist import drill_checklist
from distlab._drills.drill import Drill
from distlab._drills.incident import SEEN, Play
from distlab._drills.playbook_values import clock
from distlab._drills.remedies import Case
from distlab._drills.verdicts import correction, verdicts_of
from distlab._markup.markup import code, escape, prose, quiet, statement
from distlab._pages import twin
from distlab.lesson import _page, _record

if TYPE_CHECKING:
    from ipywidgets import HTML

    from distlab.lesson._activities import Activities

NAME = "drill"  # the task name under which a graded drill is recorded
FAST_DRILLS = 6  # the number of incidents from which a checklist is computed when DISTLAB_FAST is set


def diagnosis_text(drill: Drill) -> str:
    """Return the player's diagnosis as "CAUSE at PLACE", or "no diagnosis"."""
    return " at ".join(filter(None, drill.diagnosis)) or "no diagnosis"


class LessonDrill:
    """A drill in a lesson. The reader plays `drill`; the lesson's text can quote `truth` and `reference`."""

    graded = False

    def __init__(self, playbook: str, **how: Any) -> None:
        self._untreated = Drill(playbook, **how).finish()
        self.incident = self._untreated.incident
        self.drill = Drill(**self.incident._asdict())
        self._reference = self.incident.play("reference", SEEN)
        self.truth, self.reference = self._reference.truth, self._reference.grades

    def _ipython_display_(self) -> None:
        """Display nothing: `lesson.drill` has already shown it."""

    def place(self, lesson: Activities) -> None:
        """Put the console, or its static form, on the page."""
        if not _page.attended():
            _page.show(self.static())
            return
        name = twin.assigned()
        typed_console = console.Typed(self.drill, name and f"{name}.drill")
        tools = _page.widgets()
        warnings = [tools.HTML()] if tools and self.graded else []
        typed_console.follow(
            lesson.place_when_open(
                tools, lambda: [self.drill.console(), *warnings], typed_console.html, typed_console.text
            )
        )
        if self.graded:
            record = _record.Record(lesson, NAME, "The last drill that you finish counts.")
            record.place()
            self.drill._watchers.append(lambda: self._record(record, warnings))

    def _record(self, record: _record.Record, warnings: list[HTML]) -> None:
        drill = self.drill
        if drill.finished:
            cause, place = drill.diagnosis
            moves = [[move.time, move.action, move.target] for move in drill.moves]
            record.add({"cause": cause, "place": place, "moves": moves}, diagnosis_text(drill))
            if not drill.finish().grades.place_right:
                record.solution("opened")  # the drill's final report reveals the cause
            record.repeat()
            for warning in warnings:
                warning.value = record.warning()

    def static(self) -> str:
        """The drill as HTML for a page without a kernel: the telemetry, and the causes to choose from."""
        drill, reference_play = self.drill, self._reference
        cause_folds = "".join(
            page.fold(f"{code(cause.name)}: {prose(cause.doc)}", self._reply(cause.name))
            for cause in drill.causes.values()
        )
        plays = {name: self.incident.play(name) for name in ("random", "none")}
        verdicts = verdicts_of(self.incident, reference_play)
        story = (
            f"<p>{report.revealed(reference_play)}</p>"
            f"{staging.block(staging.after(reference_play, plays['none'], verdicts))}"
            f"<p>The reference policy: {escape(page.moves_text(reference_play.moves) or 'no move')}.</p>"
            f"{report.verdicts_list(verdicts)}"
            f"{report.grades_table({'reference': reference_play} | plays).html()}"
            f"{report.course(reference_play)}"
        )
        return page.block(
            page.alert(drill),
            # This scene shares the player script that the scene in `story` brings along.
            staging.block(drill.show(), player=False),
            page.telemetry(drill),
            page.fold(f"What you can do, in {drill.moves_left} moves", page.actions_table(drill)),
            _probe_folds(reference_play),
            page.note(
                f"<p><b>What is the cause, and what would you do first? Choose one.</b></p>{cause_folds}",
                "plain",
            ),
            page.fold("<b>What happened, and how the reference policy handled it</b>", story),
            quiet(f"In a notebook you play this drill with buttons: {statement(self.incident.call)}"),
        )

    @cached_property
    def _case(self) -> Case:
        return Case(self.incident)

    def _reply(self, cause: str) -> str:
        if cause == self.truth.cause:
            return f"✓ {report.revealed(self._reference)}"
        return f"✗ Not this time. {prose(correction(self._case, cause))}."


def _probe_folds(played: Play) -> str:
    """Return a collapsible section for each probe that the reference policy made before its first change."""
    log, folds = played.telemetry().log, []
    for move in played.moves:
        if not played.briefing.actions[move.action].probe:
            break
        answer = log[
            (log["level"] == "probe") & (log["time"] > move.time + 1e-9) & (log["time"] <= move.done + 1e-9)
        ]
        if len(answer):
            folds.append(page.fold(f"Try {code(move)}, answered at {clock(move.done)}", page.log_box(answer)))
    return "".join(folds)


def checklist_page(playbook: str, how: dict[str, Any]) -> str:
    """The checklist as HTML."""
    fast = {"drills": FAST_DRILLS} if _page.flag("DISTLAB_FAST") else {}
    return drill_checklist(playbook, **how | fast)._repr_html_()
