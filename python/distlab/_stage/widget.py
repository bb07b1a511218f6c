"""Widgets that send requests to the kernel. Built on anywidget, they work in Jupyter, Colab and VS Code."""

from __future__ import annotations

import json
import uuid
from collections.abc import Callable

import anywidget
import traitlets

from distlab._base import browser
from distlab._base.aliases import JsonObject
from distlab._pages.twin import view
from distlab._stage import page, script

Reply = Callable[[JsonObject], tuple[JsonObject, list[bytes]]]
OUTDATED = "This had changed since you saw it, so nothing was done. Try again."


class Answering(anywidget.AnyWidget):
    """A widget that answers each request of player/kernel.js with a reply or an error, under the same id.

    Its owner calls `advance` whenever the state changes. An action (see player/input.js) carries the number
    of the state that the user saw, and is dropped if that state is no longer the current one.
    """

    state_number = traitlets.Int().tag(sync=True)

    def __init__(self, reply: Reply, **traits: object) -> None:
        super().__init__(**traits)
        self._reply = reply
        self.on_msg(self._simulate)

    def advance(self) -> None:
        """Begin a new state. Call it after sending what shows that state."""
        self.state_number += 1

    def _check_seen(self, request: JsonObject) -> None:
        if request.get("seen", self.state_number) != self.state_number:
            raise ValueError(OUTDATED)

    def _simulate(self, _widget: object, request: JsonObject, _buffers: object) -> None:
        try:
            self._check_seen(request)
            reply, buffers = self._reply(browser.from_page(request))
        except (Exception, KeyboardInterrupt) as error:  # noqa: BLE001 - the reader sees it
            self.send({"id": request["id"], "error": str(error) or type(error).__name__})
        else:
            self.send({"id": request["id"]} | browser.for_page(reply), buffers)

    def bundle(self) -> JsonObject:
        """Return the widget as a MIME bundle, which displays nothing in a front end without widgets."""
        return view(self)


class Guard(Answering):
    """The input layer for the buttons of ipywidgets. It is a child of a box that contains them.

    A button's handler calls `check` first. A front end without anywidget sends no numbers, and passes.
    """

    _esm = script.bundle("input") + "\nexport default guardWidget();"

    def __init__(self) -> None:
        super().__init__(lambda _: ({}, []), layout={"display": "none"})
        self._click: JsonObject = {}

    def _simulate(self, _widget: object, request: JsonObject, _buffers: object) -> None:
        self._click = request

    def check(self) -> None:
        """Raise ValueError if the click that is being handled was made on an older state."""
        click, self._click = self._click, {}
        self._check_seen(click)


class Player(Answering):
    """The widget of a scene. Its JavaScript side is player/widget.js."""

    _esm = page.module()
    payload = traitlets.Unicode().tag(sync=True)
    # The id of the static output with the same recording, which the widget hides.
    twin = traitlets.Unicode().tag(sync=True)

    def __init__(self, payload: JsonObject, answer: page.Answer) -> None:
        self._answer = answer
        super().__init__(self._record, payload=json.dumps(payload), twin=uuid.uuid4().hex)

    def show(self, payload: JsonObject, answer: page.Answer) -> None:
        """Replace the scene. Requests that belong to the old one are dropped."""
        self._answer = answer
        with self.hold_sync():
            self.payload = json.dumps(payload)
            self.advance()

    def _record(self, request: JsonObject) -> tuple[JsonObject, list[bytes]]:
        return page.answered(self._answer, request)


class Linked(Answering):
    """The widget of a linked view. Its JavaScript side is _live/sweep_view.js."""

    _esm = page.linked_module("export default sweepWidget")
    data = traitlets.Unicode().tag(sync=True)
    # HTML that hides the static copy of the view while the widget is displayed.
    hiding = traitlets.Unicode().tag(sync=True)
