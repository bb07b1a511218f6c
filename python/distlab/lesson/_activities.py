"""What the reader of a lesson does: walks through runs, and tasks. See docs/reference/lessons.md."""

from __future__ import annotations

import copy
import inspect
import math
from collections.abc import Callable, Mapping, Sequence
from types import ModuleType
from typing import TYPE_CHECKING, Any, TypeVar

from distlab._base import units
from distlab._base.checks import boolean, short
from distlab._pages.twin import Twin
from distlab._stage import looks
from distlab._stage.scene import Scene
from distlab._stage.walk import Walk
from distlab.lesson import _corrections, _keys, _lab_tasks, _page, _panel, _prose, _tasks
from distlab.lesson._adversary import NEEDS_KERNEL, Adversary
from distlab.lesson._drill import LessonDrill, checklist_page
from distlab.lesson._finding import Evidence, Showable
from distlab.lesson._keys import AnswerKey
from distlab.lesson._play import Play
from distlab.lesson._tasks import Grader, Options, Task

if TYPE_CHECKING:
    from ipywidgets import Widget

    from distlab._base.aliases import JsonObject
    from distlab._outputs.run import Run
    from distlab.lesson._guess import Poll
    from distlab.lesson.labs import Laboratory

T = TypeVar("T")
AnyTask = TypeVar("AnyTask", bound=Task)
CHANGED = (
    "Step {step} of this walk (`{cue}`) does not happen with your parameters, so the scene shows your run "
    "with its own captions. Undo your change to get the steps back."
)
CORRECTED = (
    "The steps of this walk no longer happen in the corrected simulator, so the scene shows the run with its "
    "own captions. The note under the first cell says how to get them back."
)


def walk(
    run: Scene | Showable,
    *steps: tuple[str, str],
    view: str = "scene",
    arrows: Mapping[str, object] | None = None,
    look: str | Mapping[str, Any] | None = None,
) -> Walk:
    """A run, a search or a scene with numbered steps, each `(cue, sentence)`. `lesson.walk` also shows it.

    A step stands at the first event after the previous step that has the words of its cue; `*` stands for
    any text, and `walk(run).listing()` lists the events. The sentence can name `{actor}`, `{peer}`, `{time}`,
    the event's fields and the notebook's variables. `view` is "scene" or "space-time". `arrows` gives kinds
    of messages other names, or hides them with None. `look` is the name of one of the model's looks,
    or a dict that replaces keys of its scene.toml; with `"base": name`, the dict adjusts a named look.
    """
    if not isinstance(run, Scene) and not hasattr(run, "show"):
        raise TypeError(f"expected a run, a search or a scene to walk through, got {short(run)}")
    for step in steps:
        if not isinstance(step, (tuple, list)) or len(step) != 2 or not isinstance(step[1], str):
            raise TypeError(f"each step must be (cue, sentence), not {short(step)}")
    scene = copy.copy(run if isinstance(run, Scene) else run.show())
    changes = looks.changes_for(scene, look)
    messages = dict(changes.get("messages", {}))
    for kind, name in (arrows or {}).items():
        messages[kind] = messages.get(kind, {}) | ({"hidden": True} if name is None else {"name": name})
    changes["messages"] = messages
    scene._design = dict(scene._design)
    if walk_look := scene._design.pop("walk", None):
        scene = Walk(scene, view, walk_look).scene
    tour = Walk(scene, view, changes)
    try:
        _add_steps(tour, steps)
    except ValueError:
        if tour.note and _lacks_a_correction():
            tour.note = CORRECTED
        elif not tour.note or not _page.person():
            raise
        tour.steps.clear()
    return tour


def _lacks_a_correction() -> bool:
    """Return whether the notebook is a copy of a lesson that has been corrected since."""
    lesson = _prose.names().get("lesson")
    return isinstance(lesson, Activities) and bool(_corrections.list_missing(lesson.id, lesson.edition))


def _add_steps(tour: Walk, steps: Sequence[tuple[str, str]]) -> None:
    """Add each step to the walk, or raise ValueError at the first step that does not fit.

    If the step's cue is not found, a note for the reader is also stored in the walk.
    """
    time = -math.inf
    for cue, sentence in steps:
        try:
            event = tour.find(cue, time)
        except ValueError:
            tour.note = CHANGED.format(step=len(tour.steps) + 1, cue=cue)
            raise
        time = event.time
        html = _page.inline(_prose.fill(sentence, {**_prose.names(), **event.fields, "time": time}, str))
        tour.add(event, _page.plain(html), html)


class Activities:
    """The walks, games, drills and tasks of a lesson."""

    def __init__(self, name: str, edition: int) -> None:
        self.id = name
        self.edition = edition
        self.key: JsonObject = {}
        self.steps: list[str] = []
        self.walks: list[Walk] = []
        self.tasks: dict[str, Task] = {}
        self.drills: list[LessonDrill] = []
        self._poll: Poll | None = None  # the guess that was asked last in this kernel

    def _ipython_display_(self) -> None:
        """Display nothing."""

    @property
    def open(self) -> bool:
        """True: only the plot of the guess ever waits for the reader."""
        return True

    def gated(self, render: Callable[[], str]) -> None:
        """Show the HTML that `render` returns."""
        _page.show(render())

    def place_when_open(
        self,
        tools: ModuleType | None,
        build: Callable[[], Sequence[Widget]],
        still: Callable[[], str] = str,
        text: Callable[[], str] = str,
    ) -> Twin:
        """Show widgets, with the HTML from `still` and the plain `text` as fallbacks; see `Twin.show`."""
        place = Twin(tools)
        place.fill(build() if tools else [])
        place.show(still(), text())
        return place

    def text(self, markdown: str) -> str:
        """Markdown as HTML. It may be indented like the code around it."""
        return _prose.markdown(inspect.cleandoc(markdown))

    def step(self, name: str) -> None:
        """Record that the lesson has reached this step."""
        if name not in self.steps:
            self.steps.append(name)

    def fast(self, full: T, fast: T) -> T:
        """Return `full`, or `fast` if the environment variable DISTLAB_FAST is set. For sizes of runs."""
        return fast if _page.flag("DISTLAB_FAST") else full

    def panel(
        self,
        html: str,
        facts: Callable[[], JsonObject],
        reply: Callable[[_panel.Answer], JsonObject] = lambda _: {},
        typed: str = "",
    ) -> None:
        """Show a panel. Where widgets cannot be drawn, `typed` is shown."""

        def build() -> list[Widget]:
            from distlab.lesson._panel_widget import Panel

            return [Panel(html, facts(), reply)]

        if _page.attended():
            tools = _page.widgets() if _panel.has_widgets() else None
            self.place_when_open(tools, build, lambda: _panel.block(typed or html, facts()))
        else:
            _panel.show(html, facts())

    def walk(self, run: Scene | Showable, *steps: tuple[str, str], **how: Any) -> Walk:
        """Show a run on the stage, in numbered steps or with its own captions; see `distlab.lesson.walk`."""
        self.step("walk")
        tour = walk(run, *steps, **how)
        tour.is_in_lesson = True
        self.walks.append(tour)
        if tour.note:
            _page.show(_page.box(_page.inline(tour.note), "blue"))
        if _page.shell() is not None:
            is_cover = _page.flag("DISTLAB_BOOK") and len(self.walks) == 1
            tour.scene._display(tour.payload_for_page(), {"cover": tour.cover()} if is_cover else None)
        return tour

    def adversary(self, target: str, text: str, **how: Any) -> Adversary:
        """A game against a protocol: the reader decides which message arrives next; see `Adversary`."""
        self.step("adversary")
        game = Adversary(self, target, text, **how)
        game.place()
        return game

    def drill(self, playbook: str, *, graded: bool | None = None, **how: Any) -> LessonDrill:
        """Show an incident with a hidden cause; `how` is as for `dl.Drill`. If `graded`, it is a task."""
        self.step("drill")
        lesson_drill = LessonDrill(playbook, **how)
        lesson_drill.graded = graded is not None and boolean("graded", graded)
        self.drills.append(lesson_drill)
        lesson_drill.place(self)
        return lesson_drill

    def checklist(self, playbook: str, **how: Any) -> None:
        """Show the playbook's computed checklist, to end a lesson. `how` is as for `dl.drill_checklist`."""
        self.step("checklist")
        _page.show(checklist_page(playbook, how))

    def play(self, run: Run, goal: str) -> Play:
        """The reader chooses every step of a model and tries to keep both outcomes possible.

        `run` was made with `keep=["configurations", "moves"]`. Without a kernel the page lists the choices.
        """
        game, head = Play(run), f'<p class="dl-head">{_page.inline(goal)}</p>'
        if _page.attended():
            game.place(self.place_when_open, head)
        else:
            _page.show(_page.box(head + NEEDS_KERNEL + game.listed(), "amber"))
        return game

    def _keep_key(self, name: str, key: AnswerKey | None) -> None:
        self.key = self.key | {"tasks": self.key.get("tasks", {}) | {name: _keys.of_task(name, key)}}

    def _set(self, task: AnyTask) -> AnyTask:
        """Register a task with the lesson, show it and return it."""
        self.step("task")
        _keys.check_task(task)
        self.tasks[task.name] = task
        task.ask()
        return task

    def write_rule(
        self,
        name: str,
        text: str,
        *,
        grader: Grader,
        hints: Sequence[str] = (),
        answer_key: AnswerKey | None = None,
    ) -> Task:
        """A task whose answer is code: `grader(rule)` gets the reader's function or `dl.Node`."""
        self._keep_key(name, answer_key)
        return self._set(_tasks.RuleTask(self, name, text, grader, hints, None))

    def place_fault(
        self,
        name: str,
        text: str,
        *,
        run: Evidence,
        times: Sequence[float] | Mapping[float, str],
        grader: Grader,
        hints: Sequence[str] = (),
        answer_key: AnswerKey | None = None,
        **choices: tuple[str, Options],
    ) -> Task:
        """A task in which the reader breaks a healthy run: `grader(at=seconds, **choices)`."""
        self._keep_key(name, answer_key)
        task = _tasks.FaultTask(self, name, text, grader, hints, run)
        words = {float(t): times[t] if isinstance(times, Mapping) else _tasks.time_text(t) for t in times}
        task.offer({"at": (f"When?{_tasks.FOLLOWS}", words), **choices})
        task.facts["times"] = list(words)
        return self._set(task)

    def order_events(
        self,
        name: str,
        text: str,
        *,
        run: Scene | Showable,
        events: Mapping[str, tuple[str, str]],
        hints: Sequence[str] = (),
        answer_key: AnswerKey | None = None,
        **how: Any,
    ) -> Task:
        """A task in which the reader sorts `{key: (cue, words)}`; cues and `how` are those of a walk."""
        self._keep_key(name, answer_key)
        return self._set(_tasks.OrderTask(self, name, text, walk(run, **how), events, hints))

    def read_evidence(
        self,
        name: str,
        text: str,
        *,
        evidence: Evidence,
        options: Mapping[str, str],
        grader: Grader,
        several: bool = False,
        hints: Sequence[str] = (),
        answer_key: AnswerKey | None = None,
    ) -> Task:
        """A task in which the reader picks from `options` after looking at a scene, a picture or a text.

        `grader` gets the chosen key or, with `several`, the set of chosen keys.
        """
        self._keep_key(name, answer_key)
        task = _tasks.EvidenceTask(self, name, text, grader, hints, evidence)
        task.offer(options, several)
        return self._set(task)

    def choose_design(
        self,
        name: str,
        text: str,
        *,
        grader: Grader,
        hints: Sequence[str] = (),
        answer_key: AnswerKey | None = None,
        **choices: tuple[str, Options],
    ) -> Task:
        """A task with choices, each `keyword=(label, options)`: `grader(**choices)`."""
        self._keep_key(name, answer_key)
        task = _tasks.DesignTask(self, name, text, grader, hints, None)
        task.offer(choices)
        return self._set(task)

    def find_number(
        self,
        name: str,
        text: str,
        *,
        label: str,
        values: Sequence[float],
        grader: Grader,
        unit: str = "",
        hints: Sequence[str] = (),
        answer_key: AnswerKey | None = None,
    ) -> Task:
        """A task with a slider over `values`: `grader(value)`. `answer` also takes the numbers in between."""
        self._keep_key(name, answer_key)
        task = _tasks.NumberTask(self, name, text, grader, hints, None)
        task.offer({"answer": (label, {value: units.joined(units.number(value), unit) for value in values})})
        return self._set(task)

    def find_threshold(
        self, name: str, text: str, *, lab: type[Laboratory], hints: Sequence[str] = ()
    ) -> Task:
        """The task of a laboratory whose answer is `lab.threshold(value)`."""
        return self._set(_lab_tasks.ThresholdTask(self, name, text, lab, hints))

    def change_system(
        self, name: str, text: str, *, lab: type[Laboratory], hints: Sequence[str] = ()
    ) -> Task:
        """The task of a laboratory whose answer is `lab.design(...)`."""
        return self._set(_lab_tasks.SystemTask(self, name, text, lab, hints))
