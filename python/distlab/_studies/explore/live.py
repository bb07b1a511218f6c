"""An explorer with only a curve and the sliders that its call names.

In a notebook the kernel runs the simulation, and on an exported page the browser does. Where neither works, a
static picture remains.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, Any, cast

import numpy as np

from distlab._base import front_end, style, units
from distlab._base.checks import short, unknown
from distlab._base.picture_output import image_tag
from distlab._inputs import phrase, setup
from distlab._inputs.design import Axis, axis
from distlab._inputs.literal import literal
from distlab._inputs.params import decode
from distlab._live import parts, playground, scenes
from distlab._live.spec import Figure
from distlab._live.wording import Label, reword
from distlab._markup import look
from distlab._markup.markup import escape
from distlab._plots import overlays, quantity, series
from distlab._plots.plan import make_plan
from distlab._studies.explore import policies, views
from distlab._studies.explore.answers import Along, Answer, Request, Setting
from distlab._studies.explore.curve_axis import choose_axis
from distlab._studies.explore.explorer import POINTS, Explorer
from distlab._studies.explore.parameter_controls import Menu, Range, Slider, given_range, held

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._base.style import Picture
    from distlab._core import Token
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep


def _code(value: object) -> str:
    """Nested lists, tuples and dicts as Python code."""
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{_code(key)}: {_code(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list | tuple):
        return ("[{}]" if isinstance(value, list) else "({})").format(", ".join(map(_code, value)))
    return literal(value)


class Live(Explorer):
    """One column against one parameter, with a slider for every other parameter that has several values.

    ``dl.explore(..., only_named=True)`` makes one. ``.sweep`` is what it shows now.
    """

    _reads_setting = False

    def __init__(
        self,
        model: Model | str,
        *axes: Axis,
        x: str | None = None,
        y: str | None = None,
        start: Mapping[str, Any] | None = None,
        reps: int | None = None,
        seed: int | None = 1,
        points: int = POINTS,
        threads: int | None = None,
        y_label: str | None = None,
        wording: Mapping[str, Label] | None = None,
        logx: bool | None = None,
        logy: bool | None = None,
        **params: Any,
    ) -> None:
        self._axes, self._start = axes, start
        super().__init__(model, x=x, y=y, reps=reps, seed=seed, points=points, threads=threads, params=params)
        if y_label is not None:
            unit = units.label_unit(units.in_percent(self.figure.column))
            self.spec["y"]["label"] = units.with_unit(y_label, unit)
        self._is_worded = wording is not None or logx is not None or logy is not None
        if self._is_worded:
            reword(self.figure, self.spec, wording or {})
            self.spec["x"]["log"], self.spec["y"]["log"] = bool(logx), bool(logy)
        looks = {"y_label": y_label, "wording": wording, "logx": logx, "logy": logy}
        self.spec["call"] = self._call({name: value for name, value in looks.items() if value is not None})
        self.sweep = self.run([slider["start"] for slider in self.spec["sliders"]])

    def _build(
        self, given: dict[str, Any], of_preset: Collection[str], x: str | None, y: str | None
    ) -> tuple[Menu, Menu, Menu]:
        for name, value in given.items():
            if isinstance(value, tuple) and len(value) == 2:
                span = given_range(self.model, policies.as_control(self.model.field(name), value), value)
                given[name] = span.axis(self.points)[0] if isinstance(span, Range) else value
        if not self._axes or x is not None:
            given, x = choose_axis(self.model, given, x)
        self.figure = figure = Figure(self.model, self._axes, given, x, y, self._start)
        self.model, self.spec = figure.model, figure.data(self.reps, self.seed)
        self.fixed = self._values(self.spec["set"])
        offered, start = self.positions()
        self.controls = {name: Slider(name, values, start[name]) for name, values in offered.items()}
        x = self.spec["x"]["param"]
        y = figure.column.name
        return Menu("x", [x], x), Menu("y", [y], y), Menu("mode", ["Curve"], "Curve")

    def _values(self, texts: Mapping[str, str]) -> dict[str, Any]:
        """Convert parameter texts, as a page passes them to the core, to Python values."""
        return {name: self._value(name, text) for name, text in texts.items()}

    def _value(self, name: str, text: str) -> Any:
        field = self.model.field(name)
        if field.type == "distribution" and "samples(" in text:  # only a setup can hold samples as text
            _, row, pool = setup.read(f"{self.model.name}({name}={text})")
            return decode(self.model, field, row, pool)
        return held(self.model, field, phrase.unwrapped(text) if field.get("holds_object") else text)

    def _setting(self, places: list[int]) -> dict[str, Any]:
        parameters = dict(self.fixed)
        for slider, place in zip(self.spec["sliders"], places, strict=True):
            parameters |= self._values(slider["positions"][place]["set"])
        return parameters

    @property
    def value(self) -> dict[str, Any]:
        """The parameters that the call and the sliders set (dict), without that of the axis."""
        return self._setting([int(control.text) for control in self.controls.values()])

    def _read_controls(self) -> Setting:
        return Setting(self.value, frozenset(self.figure.list_own_lengths()))

    def run(self, places: list[int]) -> Sweep:
        """The sweep with the sliders at these positions. ValueError if a point cannot be run."""
        self._sweeps.follow_edits(self.model)
        result, _ = self._sweeps.run_request(self._request()._replace(params=self._setting(places)))
        if result.failures:
            raise ValueError(result.failures[0]["text"])
        return result

    def _call(self, looks: Mapping[str, object]) -> str:
        """The call that makes this figure, for readers to copy."""
        figure, axes = self.figure, []
        arguments = [("only_named", "True"), ("x", literal(figure.x)), ("y", literal(figure.column.name))]
        for name in figure.plan.dims:
            coords = figure.plan.coords[name].tolist()
            sets = dict(zip(coords, map(self._values, figure.sets(name)), strict=True))
            if all(assigned == {name: coordinate} for coordinate, assigned in sets.items()):
                arguments.append((name, _code(coords)))
            elif all(
                isinstance(coordinate, str) and list(assigned) == [name]
                for coordinate, assigned in sets.items()
            ):
                arguments.append(
                    (name, _code({coordinate: assigned[name] for coordinate, assigned in sets.items()}))
                )
            else:
                description = figure.plan.about[name]
                extra_keywords = "".join(
                    f", {key}={literal(description[key])}" for key in ("unit", "display") if description[key]
                )
                axes.append(f"dl.axis({literal(name)}, {_code(coords)}, {_code(sets)}.get{extra_keywords})")
        start = {name: value for name, value in self.positions()[1].items() if figure.at[name]}
        rest = {**({"start": start} if start else {}), "reps": self.reps, "seed": self.seed, **looks}
        arguments += [
            *views.arguments(self.model, self.fixed, self._subject),
            *((k, _code(v)) for k, v in rest.items()),
        ]
        return views.call("explore", self._subject, arguments, axes)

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

    def _along(self) -> Along:
        param = self.spec["x"]["param"]
        points = self.spec["x"]["points"]
        return Along(param, self._axis(), _code([self._values({param: p["text"]})[param] for p in points]))

    def _positions(self) -> list[float]:
        return [point["at"] for point in self.spec["x"]["points"]]

    def _axis(self) -> Axis:
        """The axis, which sets its parameter to the same texts as the page does."""
        name = self.figure.x
        param = self.spec["x"]["param"]
        description = self.figure.plan.about[name]
        coords = self.figure.plan.coords[name]
        # A `dl.axis` can have the parameter's name, so also compare the descriptions to tell the two apart.
        if name == param and description["doc"] == self.model.field(param).doc:
            return axis(name, coords)
        points = self.spec["x"]["points"]
        texts = {coordinate: point["text"] for coordinate, point in zip(coords.tolist(), points, strict=True)}
        keywords: dict[str, Any] = {key: description[key] for key in ("unit", "display", "doc")}
        return axis(name, coords.tolist(), lambda coordinate: {param: texts[coordinate]}, **keywords)

    def picture(self) -> Picture:
        """The curve as it is now."""
        x, y = self.spec["x"], self.spec["y"]
        measured = quantity.of_column(self.sweep, y["name"])
        if not self._is_worded:
            return cast("Picture", self.sweep.plot(y=y["name"], ylabel=y["label"], title=""))
        (line,) = series.of_sweep(
            self.sweep, make_plan(self.sweep, None), measured._replace(theory=None, typical=None)
        )
        line = line._replace(at=np.array([point["at"] for point in x["points"]], float), x=None, names=())
        figure, ax = style.canvas(None)
        line = line.converted(1, lambda values: values * y["factor"])
        overlays.lines(ax, line, x["label"], y["label"], logx=x["log"], logy=y["log"])
        return cast("Picture", style.finish(figure, ax, "", f"{y['label']} against {x['label']}"))

    def page(self, png: bytes | None = None, caption: str = "") -> str:
        """The figure as HTML: a static picture that the scripts of `distlab._live` make interactive."""
        if png is None:
            picture = self.picture()
            png, caption = picture.png(), caption or picture.description
        image = image_tag(png, caption)
        if self.model._policies or self.model._node_designs:  # a page cannot run the user's Python code
            return f"<figure>{image}</figure>"
        spec = escape(json.dumps(self._about()["figure"], separators=(",", ":"), ensure_ascii=False))
        return f'<figure class="dl-live" data-spec="{spec}"><div class="dl-picture">{image}</div></figure>'

    def _repr_html_(self) -> str:
        return self.page()

    def _ipython_display_(self) -> None:
        """Display the widget or, in a notebook that will be exported, the HTML figure that needs no
        kernel."""
        if not front_end.exported():
            super()._ipython_display_()
            return
        from IPython.display import display

        picture = self.picture()
        png = picture.png()
        data = {"text/html": self.page(png, picture.description), "image/png": base64.b64encode(png).decode()}
        display(data | {"text/plain": repr(self)}, raw=True)

    def _document(self, title: str) -> str:
        if not parts.available():
            raise ValueError(playground.MISSING)
        self.sweep = self.result
        body = f'<main class="pg"><h1>{escape(self.model.title)}</h1>{self.page()}</main>'
        return look.document(title, parts.style("forms"), look.bar() + body + parts.figures(body))

    def _about(self) -> JsonObject:
        sliders = [
            slider | {"start": int(self.controls[slider["name"]].text)} for slider in self.spec["sliders"]
        ]
        return {"figure": self.spec | {"sliders": sliders, "scene": scenes.has_scene(self.model)}}

    def _publish(self, token: Token, request: Request, answer: Answer | None, error: str | None) -> None:
        self.sweep = answer.sweeps["now"] if answer else self.sweep
        super()._publish(token, request, answer, error)

    def _picture(self, answer: Answer) -> Picture:
        return self.picture()

    def _chart(self, answer: Answer) -> str:
        return views.chart_html(
            answer.sweeps, self.spec["x"] | {"at": self._positions()}, self.spec["y"], None
        )

    def __repr__(self) -> str:
        return f"<distlab live figure of {self.model.name}: {self.spec['y']['label']}>"[:100]
