"""The console of a drill in a notebook: the stage, the telemetry, and buttons to act, wait and diagnose."""

from __future__ import annotations

import importlib.util
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from distlab._base import front_end, units
from distlab._base.aliases import JsonObject
from distlab._base.checks import need
from distlab._drills import graphs, page, staging
from distlab._drills.playbook_values import span
from distlab._markup.markup import escape, prose, style
from distlab._pages import twin
from distlab._stage.clicks import Clicks

if TYPE_CHECKING:
    from ipywidgets import Button, Dropdown, Widget

    from distlab._drills.drill import Drill
    from distlab._drills.playbook_values import Action

WAITS = (1, 3, 6)  # lengths of the wait buttons, in sampling intervals
ROW = {"flex_flow": "row wrap"}  # rows wrap on narrow screens
NO_STAGE = (
    style(
        ".drill-stage:has(.distlab-scene) .no-stage,.drill-stage:not(:has(.distlab-scene))>*+*{display:none}"
    )
    + '<p class="no-stage">This front end lacks anywidget, so the stage is missing here. '
    "The drill's method <code>show()</code> plays it.</p>"
)


def bundle(drill: Drill) -> JsonObject:
    """Return a drill's MIME bundle for front ends other than IPython: HTML, text and the console widget."""
    data = {"text/html": drill._repr_html_(), "text/plain": repr(drill)}
    try:
        return twin.view(Console(drill).box) | data
    except ImportError:
        return data


def display(drill: Drill, box: Widget | None = None) -> None:
    """Show a drill in a notebook as a console widget, with a static page as the fallback without widgets."""
    fallback, output_area = Typed(drill, twin.name_of(drill)), twin.Twin(front_end.optional_widgets())
    if output_area.tools:
        output_area.fill([box or Console(drill).box])
    output_area.show(fallback.html(), fallback.text())
    if front_end.person():
        fallback.follow(output_area)


class Typed:
    """The console without widgets: it tells the player which calls to type.

    `name` is the drill's variable in the notebook, or empty if it has none.
    """

    def __init__(self, drill: Drill, name: str) -> None:
        self.drill, self.name = drill, name

    def follow(self, place: twin.Twin) -> None:
        """Redraw this output area whenever the drill changes."""
        self.drill._watchers.append(lambda: place.show(self.html(), self.text()))

    def _how(self) -> str:
        """Return instructions with example calls for the player to type."""
        drill, name = self.drill, self.name
        if not name:
            return twin.unnamed("drill")
        action, cause = next(iter(drill.actions.values())), next(iter(drill.causes.values()))
        moves = [twin.call(f"{name}.act", action.name, *action.targets[:1])] if drill.moves_left > 0 else []
        moves.append(twin.call(f"{name}.wait", f"{WAITS[1] * drill.briefing.interval:g}s"))
        end = [twin.call(f"{name}.diagnose", cause.name, *cause.places[:1]), f"{name}.finish()"]
        return twin.to_type(
            "Run these lines one by one in new cells, with your own actions and cause. This page follows.",
            *([] if drill.over else moves),
            *end,
        )

    def html(self) -> str:
        """Return the current state of the drill as HTML."""
        return self.drill._repr_html_() if self.drill.finished else page.still(self.drill, self._how())

    def text(self) -> str:
        """Return the current state of the drill as text for a terminal."""
        drill = self.drill
        if drill.finished:
            return repr(drill)
        log = [line for _, line in page.log_lines(drill.log)[-page.LINES_IN_TEXT :]]
        introduction = "" if drill.time > drill.briefing.paged else page.alert(drill)
        introduction += introduction and page.actions_table(drill) + page.causes_table(drill)
        parts = [
            twin.words(introduction),
            page.signals_text(drill),
            *log,
            page.status(drill),
            twin.words(self._how()),
        ]
        return "\n".join(filter(None, parts))


class Console:
    """The widgets of a drill. They update after every move, whether it came from a button or from code."""

    def __init__(self, drill: Drill) -> None:
        self.drill, self.tools = drill, need("ipywidgets", "notebooks")
        tools = self.tools
        self.head, self.screen, self.status = tools.HTML(), tools.HTML(), tools.HTML()
        self.buttons: dict[str, Button] = {}
        self.targets: dict[str, Dropdown] = {}
        self.clicks = Clicks(tools)
        rows = [self.status, self._waits(), *map(self._action, drill.actions.values()), *self._diagnosis()]
        self.controls = self.clicks.box(*rows)
        self.stage = tools.VBox().add_class("drill-stage")
        self.more = self._make_more_charts_checkbox()
        self.box = tools.VBox(
            [self.head, self.stage, self.controls, self.more, self.screen], layout={"max_width": "880px"}
        )
        self.box._ipython_display_ = lambda: display(drill, self.box)
        drill._watchers.append(self.show)
        self.show()

    def _button(self, name: str, label: str, press: Callable[[], object], width: str, **look: str) -> Button:
        def pressed(_button: object) -> None:
            try:
                self.clicks.check()
                press()
            except ValueError as error:
                self._tell(str(error).removesuffix("."))

        layout = {"width": width, "flex": "0 0 auto"}
        self.buttons[name] = self.tools.Button(description=label, layout=layout, **look)
        self.buttons[name].on_click(pressed)
        return self.buttons[name]

    def _make_more_charts_checkbox(self) -> Widget:
        """Create the checkbox that shows the other charts.

        A <details> element would close at every redraw.
        """
        drill = self.drill
        others = graphs.Board(drill.briefing, drill.metrics, drill.time).others
        layout = {"width": "auto", "display": None if others else "none"}
        switch = self.tools.Checkbox(
            description=f"Show more charts ({len(others)})", indent=False, layout=layout
        )
        switch.observe(lambda _change: self._draw(), "value")
        return switch

    def _draw(self) -> None:
        if not self.drill.finished:
            self.screen.value = page.block(page.telemetry(self.drill, self.more.value))

    def _waits(self) -> Widget:
        lengths = [count * self.drill.briefing.interval for count in WAITS]
        return self.tools.HBox(
            [
                self._button(f"wait {k}", f"Wait {span(time)}", partial(self.drill.wait, time), "120px")
                for k, time in enumerate(lengths)
            ],
            layout=ROW,
        )

    def _action(self, action: Action) -> Widget:
        layout = {
            "width": "120px",
            "flex": "0 0 auto",
            "visibility": "visible" if action.targets else "hidden",
        }
        target = self.targets[action.name] = self.tools.Dropdown(options=action.targets, layout=layout)
        colour = "info" if action.probe else "danger" if action.unsafe else ""
        button = self._button(
            action.name,
            units.title(action.name),
            lambda: self.drill.act(action.name, target.value),
            "180px",
            button_style=colour,
            tooltip=action.doc,
        )
        return self.tools.HBox(
            [button, target, self._small(f"{prose(action.doc)} ({page.cost(action)})")], layout=ROW
        )

    def _small(self, markup: str) -> Widget:
        small = f'<div style="line-height:1.25;font-size:.92em;padding:.4em">{markup}</div>'
        return self.tools.HTML(small, layout={"flex": "1 1 240px"})

    def _diagnosis(self) -> list[Widget]:
        tools, causes = self.tools, self.drill.causes
        options = [("Choose the cause", ""), *((units.words(name), name) for name in causes)]
        self.cause = tools.Dropdown(options=options, layout={"width": "180px", "flex": "0 0 auto"})
        self.place = tools.Dropdown(layout={"width": "120px", "flex": "0 0 auto"})
        self.cause.observe(lambda _change: self._offer_places(), "value")
        self._offer_places()
        finish = self._button("finish", "Diagnose and finish", self._finish, "180px", button_style="primary")
        row = tools.HBox([self.cause, self.place, finish], layout=ROW | {"margin": "10px 0 0 0"})
        return [row, tools.HTML(page.block(page.fold("Possible causes", page.causes_table(self.drill))))]

    def _offer_places(self) -> None:
        places = self.drill.causes[self.cause.value].places if self.cause.value else []
        self.place.options = [("Place", ""), *((name, name) for name in places)]
        self.place.value, self.place.disabled = places[0] if len(places) == 1 else "", not places

    def _finish(self) -> None:
        if not self.cause.value:
            raise ValueError("choose a cause first")
        self.drill.diagnose(self.cause.value, self.place.value)
        self.drill.finish()

    def _tell(self, problem: str = "") -> None:
        """Update the status line with the time, the moves so far, and any problem."""
        drill = self.drill
        moves = escape(page.moves_text(drill.moves))
        warning = page.note(escape(problem[:1].upper() + problem[1:]) + ".") if problem else ""
        self.status.value = page.block(f"<p><b>{page.status(drill)}.</b> {moves}</p>", warning)

    def _play(self) -> None:
        """Send the current scene to the player widget, which is created once.

        Does nothing without anywidget.
        """
        if importlib.util.find_spec("anywidget") is None:
            return
        from distlab._stage.widget import Player

        scene = self.drill.show()
        if self.stage.children:
            self.stage.children[1].show(staging.payload(scene), scene._answer)
        else:
            self.stage.children = (self.tools.HTML(NO_STAGE), Player(staging.payload(scene), scene._answer))

    def show(self) -> None:
        """Redraw the console. Once the drill is finished, the report replaces the controls."""
        drill = self.drill
        self.head.value = page.block(page.alert(drill))
        self._play()
        if drill.finished:
            self.screen.value = drill.finish()._page()
            self.box.children = (self.head, self.stage, self.screen)
            return
        self._draw()
        self._tell("the time is up: give your diagnosis" if drill.over else "")
        for name, button in self.buttons.items():
            button.disabled = name != "finish" and (
                drill.over or (name in drill.actions and not drill.moves_left)
            )
        if drill.diagnosis[0] and drill.diagnosis != getattr(self, "_shown", None):
            self._shown = drill.diagnosis
            self.cause.value = drill.diagnosis[0]
            self.place.value = drill.diagnosis[1]
        self.clicks.advance()
