"""The player as a widget, whose clicks the kernel answers. anywidget serves Jupyter, Colab and VS Code."""

from __future__ import annotations

import json
import uuid
from collections.abc import Callable, Mapping

import anywidget
import traitlets

from distlab._base.aliases import JsonObject
from distlab._pages.twin import view
from distlab._stage import page
from distlab._stage.source import Window

Answer = Callable[[Mapping[str, str], Window, str], tuple[JsonObject, bytes]]


class Player(anywidget.AnyWidget):
    """widget.js sends {id, set, window, open}, and gets {id, result} with the recording, or {id, error}."""

    _esm = page.module()
    payload = traitlets.Unicode().tag(sync=True)
    twin = traitlets.Unicode().tag(sync=True)  # names the output with the recording, which the widget hides

    def __init__(self, payload: JsonObject, answer: Answer) -> None:
        super().__init__(payload=json.dumps(payload), twin=uuid.uuid4().hex)
        self._answer = answer
        self.on_msg(self._simulate)

    def _simulate(self, _widget: object, request: JsonObject, _buffers: object) -> None:
        try:
            window = (request["window"][0], request["window"][1])
            result, recording = self._answer(request["set"], window, request.get("open", ""))
        except (Exception, KeyboardInterrupt) as error:  # noqa: BLE001 - the player shows it
            self.send({"id": request["id"], "error": str(error) or type(error).__name__})
        else:
            self.send({"id": request["id"], "result": result}, [recording])

    def bundle(self) -> JsonObject:
        """The widget as an output, which is empty where no widgets are shown."""
        return view(self)
