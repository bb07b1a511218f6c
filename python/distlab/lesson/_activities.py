"""What the reader of a lesson does: walks through runs, and tasks. docs/write_a_lesson.md has examples."""

from __future__ import annotations

import math
import sys
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypeVar, cast

from distlab._base import units
from distlab._stage import page
from distlab._stage.scene import Scene
from distlab._stage.walk import Walk
from distlab.lesson import _former_scenes, _held, _page, _panel, _predict, _prose, _tasks
from distlab.lesson._finding import Evidence, Showable
from distlab.lesson._tasks import Grader, Options, Task

if TYPE_CHECKING:
    from ipywidgets import Widget

    from distlab._base.aliases import JsonObject
    from distlab.lesson._lesson import Lesson

AnyTask = TypeVar("AnyTask", bound=Task)
CHANGED = (
    "Step {step} of this walk (`{cue}`) does not happen with your parameters, so the scene shows your run "
    "with its own captions. Undo your change to get the steps back."
)
CORRECTED = (
    "Step {step} of this walk (`{cue}`) does not happen in this run, so the scene has its own captions. "
    "Unless you have changed a parameter, the simulator has been corrected since this copy was made."
)


def walk(
    run: Scene | Showable,
    *steps: tuple[str, str],
    view: str = "scene",
    arrows: Mapping[str, object] | None = None,
    look: Mapping[str, Any] | None = None,
) -> Walk:
    """A run, a search or a scene with numbered steps, each `(cue, sentence)`. `lesson.walk` also shows it.

    A step stands at the first event after the previous step that has the words of its cue; `*` stands for
    any text, and `walk(run).listing()` lists the events. The sentence can name `{actor}`, `{peer}`, `{time}`,
    the event's fields and the notebook's variables. `view` is "scene" or "space-time". `arrows` gives kinds
    of messages other names, or hides them with None. `look` replaces keys of the model's scene.toml.
    """
    messages = dict((look or {}).get("messages", {}))
    for kind, name in (arrows or {}).items():
        messages[kind] = messages.get(kind, {}) | ({"hidden": True} if name is None else {"name": name})
    changes = {**(look or {}), "messages": messages}
    failures = []
    for scene in _former_scenes.candidates(run if isinstance(run, Scene) else run.show(), changes):
        for_walks = scene._design.pop("walk", None)
        made = Walk(Walk(scene, view, for_walks).scene if for_walks else scene, view, changes)
        try:
            _add_steps(made, steps)
        except ValueError as error:
            failures.append((made, error))
        else:
            return made
    made, failure = max(failures, key=lambda one: len(one[0].steps))
    if not made.note or not (_page.person() or _held.is_old()):
        raise failure
    made.steps.clear()
    return made


def _add_steps(made: Walk, steps: Sequence[tuple[str, str]]) -> None:
    """ValueError for a step that does not fit. If its cue is missing, the walk also gets a note."""
    time = -math.inf
    for cue, sentence in steps:
        try:
            event = made.find(cue, time)
        except ValueError:
            made.note = (CORRECTED if _held.is_old() else CHANGED).format(step=len(made.steps) + 1, cue=cue)
            raise
        time = event.time
        html = _page.inline(_prose.fill(sentence, {**_prose.names(), **event.fields, "time": time}, str))
        made.add(event, _page.plain(html), html)


def _player(made: Walk) -> Widget:
    from distlab._stage.widget import Player

    return Player(made.payload(), made.scene._answer)


class Activities:
    """Methods of a lesson."""

    entry: JsonObject
    walks: list[Walk]
    tasks: dict[str, Task]
    _follower: _held.Follower

    @property
    def _lesson(self) -> Lesson:
        """The whole lesson, of which this class is a part."""
        return cast("Lesson", self)

    def cell(self, name: str, seal: str) -> object:
        """Run a cell of this lesson from the installed package. `distlab notebooks` writes these calls."""
        __tracebackhide__ = True  # for IPython
        cell = self._follower.cell(name, seal)  # first: it may change the entry
        return _held.run(self._lesson, self.entry, name, cell, sys._getframe(1).f_globals)

    def panel(
        self,
        html: str,
        facts: Callable[[], JsonObject],
        reply: Callable[[_panel.Answer], JsonObject] = lambda _: {},
        typed: str = "",
    ) -> None:
        """Show a panel, as soon as the reader has guessed. `typed` replaces it where no widget is drawn."""

        def build() -> list[Widget]:
            from distlab.lesson._panel_widget import Panel

            return [Panel(html, facts(), reply)]

        if _page.attended():
            tools = _page.widgets() if _panel.has_widgets() else None
            self._lesson.place_when_open(tools, build, lambda: _panel.block(typed or html, facts()))
        elif self._lesson.open:
            _panel.show(html, facts())
        else:
            _page.show(_predict.refusal())

    def walk(self, run: Scene | Showable, *steps: tuple[str, str], **how: Any) -> Walk:
        """Show a run on the stage, in numbered steps or with its own captions; see `distlab.lesson.walk`."""
        self._lesson.step("walk")
        made = walk(run, *steps, **how)
        self.walks.append(made)
        if made.note:
            self._lesson.gated(lambda: _page.box(_page.inline(made.note), "blue"))
        if self._lesson.open and _page.shell() is not None:
            is_cover = _page.flag("DISTLAB_BOOK") and len(self.walks) == 1
            made.scene._display(made.payload_for_page(), {"cover": made.cover()} if is_cover else None)
        elif _page.attended():
            self._lesson.place_when_open(
                _page.widgets() if _panel.has_widgets() else None,
                lambda: [_player(made)],
                lambda: page.block(made.payload()) + page.to_break(made.scene._source, made.payload()),
                lambda: made.scene._words(made.payload()),
            )
        else:
            _page.show(_predict.refusal())
        return made

    def _set(self, task: AnyTask) -> AnyTask:
        self._lesson.step("task")
        self.tasks[task.name] = task
        task.ask()
        return task

    def write_rule(self, name: str, text: str, *, grader: Grader, hints: Sequence[str] = ()) -> Task:
        """A task whose answer is code: `grader(rule)` gets the reader's function or `dl.Node`."""
        return self._set(_tasks.RuleTask(self._lesson, name, text, grader, hints, None))

    def place_fault(
        self,
        name: str,
        text: str,
        *,
        run: Evidence,
        times: Sequence[float] | Mapping[float, str],
        grader: Grader,
        hints: Sequence[str] = (),
        **choices: tuple[str, Options],
    ) -> Task:
        """A task in which the reader breaks a healthy run: `grader(at=seconds, **choices)`."""
        task = _tasks.FaultTask(self._lesson, name, text, grader, hints, run)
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
        **how: Any,
    ) -> Task:
        """A task in which the reader sorts `{key: (cue, words)}`; cues and `how` are those of a walk."""
        return self._set(_tasks.OrderTask(self._lesson, name, text, walk(run, **how), events, hints))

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
    ) -> Task:
        """A task about a scene, a picture or a text: `grader(key)`, or with `several` the set of keys."""
        task = _tasks.EvidenceTask(self._lesson, name, text, grader, hints, evidence)
        task.offer(options, several)
        return self._set(task)

    def choose_design(
        self,
        name: str,
        text: str,
        *,
        grader: Grader,
        hints: Sequence[str] = (),
        **choices: tuple[str, Options],
    ) -> Task:
        """A task with choices, each `keyword=(label, options)`: `grader(**choices)`."""
        task = _tasks.DesignTask(self._lesson, name, text, grader, hints, None)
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
    ) -> Task:
        """A task with a slider over `values`: `grader(value)`. `answer` also takes the numbers in between."""
        task = _tasks.NumberTask(self._lesson, name, text, grader, hints, None)
        task.offer({"answer": (label, {value: units.joined(units.number(value), unit) for value in values})})
        return self._set(task)
