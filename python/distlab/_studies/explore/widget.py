"""The panel of an explorer as an anywidget; `_live/kernel_panel.js` is the other side."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from typing import TYPE_CHECKING

import traitlets

from distlab._base import browser
from distlab._diagnostics import unused
from distlab._live import parts
from distlab._markup import look
from distlab._pages import twin
from distlab._stage import page, script
from distlab._stage.linked import LinkedView
from distlab._stage.widget import Answering
from distlab._studies.explore import views
from distlab._studies.explore.answers import Answer, Setting
from distlab._studies.explore.edits import explain_outdated

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._outputs.results import Sweep
    from distlab._studies.explore.explorer import Explorer


def _module() -> str:
    css = (
        script.style("stage")
        + look.compact(look.HERE / "look.css")
        + parts.style("forms", *parts.PANEL_STYLE)
    )
    code = script.bundle("kernel_panel", parts.HERE)
    return f"{page.stage()}\n{code}\nexport default panelWidget({page.embedded(css)});"


def _rows(sweep: Sweep, names: list[str]) -> list[list[JsonObject]]:
    """For each point, the estimates of these columns. Numbers are texts, because JSON has no NaN."""
    return [
        [
            {key: json.dumps(v) if isinstance(v, float) else v for key, v in estimate.items()}
            for estimate in row
        ]
        for row in zip(*(views.estimates(sweep, name) for name in names), strict=True)
    ]


def _numbers(answer: Answer) -> JsonObject:
    """An answer as the panel reads it."""
    now = answer.sweeps["now"]
    state = answer.request.state
    names, notes = [state["y"]], []
    if state["view"] == "numbers":
        names = [c.name for c in now.model.columns if c.part != "se" and not (c.choices and c.is_verdict)]
        notes = views.footnotes(now, names)
    rows = {curve: _rows(sweep, names) for curve, sweep in answer.sweeps.items()}
    idle = unused.never_applying(now.model, now.data.rows, now.data.pool)
    request = answer.request
    derived = Setting(request.params, request.auto).derive_lengths(request.model)
    return {
        "rows": rows,
        "unused": idle,
        "lengths": {name: str(value) for name, value in derived.items()},
        "notes": notes,
        "remark": answer.remark,
        "code": answer.script,
    }


class PanelWidget(Answering):
    """The kernel's side of the panel.

    The panel sends {turn, changes} or {stop}, and displays the trait `shown`. A message with an "id" asks for
    a scene.
    """

    _esm = _module()
    about = traitlets.Unicode().tag(sync=True)
    shown = traitlets.Unicode().tag(sync=True)
    progress = traitlets.Unicode().tag(sync=True)

    def __init__(self, explorer: Explorer) -> None:
        about = explorer._about() | {"hiding": twin.hiding(explorer._mark)}
        super().__init__(
            self._of_run, about=json.dumps(about), shown=json.dumps({"state": explorer._state()})
        )
        self._explorer = explorer
        self._curves: dict[str, tuple[Sweep, int]] = {}  # on screen, each with the state that brought it
        self._view: tuple[Sweep, LinkedView] | None = None

    def show(
        self, state: JsonObject, answer: Answer | None, error: str | None, *, can_rerun: bool = False
    ) -> None:
        """Move the panel's controls to this state, and give it the answer or the error.

        With `can_rerun`, the error comes with a button that runs the same state again.
        """
        failure: JsonObject = {"error": error, "canRerun": can_rerun}
        payload = _numbers(answer) if answer and error is None else failure
        with self.hold_sync():
            self.advance()
            if answer and error is None:
                since = {id(sweep): number for sweep, number in self._curves.values()}
                sweeps = answer.sweeps.items()
                self._curves = {name: (one, since.get(id(one), self.state_number)) for name, one in sweeps}
                payload["since"] = {name: number for name, (_, number) in self._curves.items()}
            self.progress = ""
            self.shown = json.dumps(payload | {"state": state})

    @contextlib.contextmanager
    def simulating(self, seconds: float) -> Iterator[None]:
        """Say that a block simulates once it has taken this long, even if none of its runs has ended."""
        self.progress = ""

        def tell() -> None:
            self.progress = self.progress or "Simulating …"

        timer = browser.Timer(seconds, tell)
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
            timer.join()

    def _simulate(self, _widget: object, request: JsonObject, _buffers: object) -> None:
        if "id" in request:
            super()._simulate(_widget, request, _buffers)
        else:
            self._explorer._follow(request)

    def _of_run(self, request: JsonObject) -> tuple[JsonObject, list[bytes]]:
        run = request["run"]
        sweep, since = self._curves.get(run["curve"], (None, 0))
        if sweep is None or run.get("since", since) != since:
            raise ValueError("This curve is no longer shown.")
        if names := self._explorer._sweeps.list_edits():
            raise ValueError(explain_outdated(names))
        if self._view is None or self._view[0] is not sweep:
            self._view = sweep, LinkedView(sweep)
        return self._view[1]._answer(request)
