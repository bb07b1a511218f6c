"""A curve whose sliders simulate: widgets where a kernel runs, the core itself on exported pages, and a
picture where neither works."""

from __future__ import annotations

import base64
import json
import warnings
from collections.abc import Mapping
from types import ModuleType
from typing import TYPE_CHECKING, Any, cast

import numpy as np

from distlab import _core
from distlab._base import notices, style, units
from distlab._base.checks import REPS_MAX, DistlabWarning, check_seed, integer, short, unknown
from distlab._engine.sweep import sweep as run_sweep
from distlab._inputs.design import Axis, axis
from distlab._inputs.model import Model, find
from distlab._live.spec import Figure
from distlab._live.wording import Label, reword
from distlab._markup.markup import escape
from distlab._plots import compared, quantity, series
from distlab._plots.plan import make_plan
from distlab._studies.explore import views
from distlab._studies.explore.latest import Latest

if TYPE_CHECKING:
    from ipywidgets import Widget

    from distlab._base.style import Picture
    from distlab._core import Token
    from distlab._outputs.results import Sweep

REPS = 8


class Live:
    """One column against one parameter, with a slider for every other parameter that has several values.

    ``.sweep`` is what it shows now; lessons make one with ``lesson.live(...)``.
    """

    def __init__(
        self,
        model: Model | str,
        *axes: Axis,
        x: str | None = None,
        y: str | None = None,
        start: Mapping[str, Any] | None = None,
        reps: int = REPS,
        seed: int = 1,
        y_label: str | None = None,
        wording: Mapping[str, Label] | None = None,
        logx: bool | None = None,
        logy: bool | None = None,
        **params: Any,
    ) -> None:
        self.model = find(model)
        self.seed = check_seed(seed)
        self.figure = Figure(self.model, axes, params, x, y, start)
        self.spec = self.figure.data(integer("reps", reps, 1, REPS_MAX), self.seed)
        if y_label is not None:
            unit = units.label_unit(units.in_percent(self.figure.column))
            self.spec["y"]["label"] = units.with_unit(y_label, unit)
        self._is_worded = wording is not None or logx is not None or logy is not None
        if self._is_worded:
            reword(self.figure, self.spec, wording or {})
            self.spec["x"]["log"], self.spec["y"]["log"] = bool(logx), bool(logy)
        with warnings.catch_warnings():  # sliders go to extremes on purpose
            warnings.simplefilter("ignore", DistlabWarning)
            self.sweep = self.run([slider["start"] for slider in self.spec["sliders"]])
        self.sliders: list[Widget] = []

    def run(self, places: list[int], token: Token | None = None) -> Sweep:
        """The sweep with the sliders at these positions."""
        given = dict(self.spec["set"])
        for slider, place in zip(self.spec["sliders"], places, strict=True):
            given |= slider["positions"][place]["set"]
        reps = self.spec["reps"]
        # A lesson's slider may well reach settings in which another has no effect.
        with notices.collected(*notices.WITHOUT_EFFECT):
            return run_sweep(self.model, self._along(), reps=reps, seed=self.seed, token=token, **given)

    def positions(self) -> tuple[dict[str, list[Any]], dict[str, Any]]:
        """The values of each slider, and the value at which it begins."""
        offered = {name: self.figure.plan.coords[name].tolist() for name in self.figure.sliders}
        return offered, {name: values[self.figure.at[name]] for name, values in offered.items()}

    def at(self, **values: object) -> Picture:
        """The curve with sliders at these values; the others are where they began."""
        offered, start = self.positions()
        for name, value in values.items():
            if name not in offered:
                raise unknown("slider", name, offered)
            if value not in offered[name]:
                raise ValueError(f"{name} must be one of {offered[name]}, got {short(value)}")
        self.sweep = self.run([offered[name].index(value) for name, value in (start | values).items()])
        return self.picture()

    def _along(self) -> Axis:
        """The axis, which sets its parameter to the same texts as the page does."""
        name, param = self.figure.x, self.spec["x"]["param"]
        about, coords = self.figure.plan.about[name], self.figure.plan.coords[name]
        if name == param and about["doc"] == self.model.field(param).doc:  # not only its name
            return axis(name, coords)
        points = self.spec["x"]["points"]
        texts = {at: point["text"] for at, point in zip(coords.tolist(), points, strict=True)}
        words: dict[str, Any] = {key: about[key] for key in ("unit", "display", "doc")}
        return axis(name, coords.tolist(), lambda at: {param: texts[at]}, **words)

    def picture(self) -> Picture:
        """The curve as it is now."""
        x, y = self.spec["x"], self.spec["y"]
        found = quantity.of_column(self.sweep, y["name"])
        if not self._is_worded:
            return cast("Picture", self.sweep.plot(y=y["name"], ylabel=y["label"], title=""))
        (line,) = series.of_sweep(
            self.sweep, make_plan(self.sweep, None), found._replace(theory=None, typical=None)
        )
        line = line._replace(at=np.array([point["at"] for point in x["points"]], float), x=None, names=())
        figure, ax = style.canvas(None)
        line = line.converted(1, lambda values: values * y["factor"])
        compared.lines(ax, line, x["label"], y["label"], logx=x["log"], logy=y["log"])
        return cast("Picture", style.finish(figure, ax, "", f"{y['label']} against {x['label']}"))

    def page(self, png: bytes | None = None, caption: str = "") -> str:
        """The figure as HTML: a picture, which a page with the scripts of `distlab._live` brings to life."""
        data = base64.b64encode(self.picture().png() if png is None else png).decode()
        spec = escape(json.dumps(self.spec, separators=(",", ":"), ensure_ascii=False))
        return (
            f'<figure class="dl-live" data-spec="{spec}"><div class="dl-picture">'
            f'<img alt="{escape(caption)}" src="data:image/png;base64,{data}"></div></figure>'
        )

    def _repr_html_(self) -> str:
        return self.page()

    # With a kernel

    def widgets(self, tools: ModuleType) -> Widget:
        """The sliders and the curve as widgets."""
        about = {"style": {"description_width": "220px"}, "layout": {"width": "700px"}}
        self.sliders = [
            tools.SelectionSlider(
                options=[(one["shown"], k) for k, one in enumerate(slider["positions"])],
                value=slider["start"],
                description=slider["label"],
                **about,
            )
            for slider in self.spec["sliders"]
        ]
        self.image, self.said = tools.Image(format="png", width=700), tools.HTML()
        self.runs = Latest(self._work)
        self.image.value = self.picture().png()
        for slider in self.sliders:
            slider.observe(lambda _: self.runs.ask([s.value for s in self.sliders]), names="value")
        return tools.VBox([*self.sliders, self.image, self.said])

    def _work(self, places: list[int], token: Token | None) -> None:
        """In the background: simulate and draw."""
        try:
            self.sweep = self.run(places, token)
            self.image.value, self.said.value = self.picture().png(), ""
        except _core.Cancelled:
            raise
        except Exception as error:  # noqa: BLE001 - whatever went wrong becomes the one sentence on the page
            self.said.value = views.said(str(error) or type(error).__name__, "bad")

    def __repr__(self) -> str:
        return f"<distlab live figure of {self.model.name}: {self.spec['y']['label']}>"[:100]
