"""Turn the parameters of any model by hand and see what happens.

Everything is built from the descriptor: one control for each parameter, a menu of metrics, a menu of axes. A
change asks for a new run and returns at once, because front ends deliver changes in a thread that must not
be held up and that no interrupt reaches; the run happens in the background and is cancelled by its token when
something newer is asked for. Nothing is drawn through pyplot.
"""

from __future__ import annotations

import itertools
import threading
import time
from collections.abc import Callable, Collection, Sequence
from typing import TYPE_CHECKING, Any, Self, TypedDict

from distlab import _core
from distlab._base import front_end, notices, units
from distlab._base import style as _style
from distlab._base.aliases import FilePath, FloatArray
from distlab._base.checks import REPS_MAX, check_seed, integer, is_nan, need, unknown
from distlab._base.descriptors import Field
from distlab._engine import unused
from distlab._inputs import params as _params
from distlab._inputs.design import find_with
from distlab._inputs.distribution import Distribution
from distlab._inputs.literal import literal
from distlab._inputs.model import Model
from distlab._inputs.system import of_call
from distlab._inputs.table import Table
from distlab._pages import twin
from distlab._studies.explore import parameter_controls, views
from distlab._studies.explore.latest import Latest
from distlab._studies.explore.parameter_controls import Span

if TYPE_CHECKING:
    from IPython.display import DisplayHandle
    from ipywidgets import Widget

    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

REPS, POINTS, POINTS_MAX = 8, 17, 500
TELL_AFTER = 0.4  # seconds until a run in flight is mentioned
_count = itertools.count(1)


class Request(TypedDict):
    """What the controls ask for. Without `x`, it is the table of numbers."""

    params: dict[str, Any]
    x: str | None
    y: str


def explore(
    model: str | Model,
    /,
    *,
    x: str | None = None,
    y: str | None = None,
    reps: int | None = None,
    seed: int | None = 1,
    points: int = POINTS,
    threads: int | None = None,
    **params: Any,
) -> Explorer:
    """Controls for every parameter of a model, and a curve and a table that follow (notebooks extra).

    Parameters
    ----------
    model : str or Model
    x : str, optional
        The parameter along the axis to begin with: any number with a typical range.
    y : str, optional
        The column to draw to begin with.
    reps : int, default 8
        Repetitions of every setting: intervals come from them. Exact models have one.
    seed : int in 0..2**64-1, or None
    points : int
        Positions along the axis.
    threads : int, optional
        Default: one for each core this process may use.
    **params
        One value fixes a parameter, which then has no control. (low, high) is the range of its control; a
        list, array or dict of labels is what the control offers. Names such as ``db.workers`` work, too.

    Returns an Explorer, which shows itself in a notebook: ``.value`` (the parameters it stands at),
    ``.code()`` (the line that makes what is seen), ``.result`` (its Run or Sweep), ``.set(...)``.
    UnknownNameError (a KeyError), TypeError and ValueError name the parameter, the value and what it takes.
    """
    return Explorer(model, x=x, y=y, reps=reps, seed=seed, points=points, threads=threads, params=params)


class Explorer:
    """Controls of a model and what they show; made by ``dl.explore``.

    Attributes
    ----------
    model : Model
    controls : dict parameter -> Control
    fixed : dict parameter -> value given in the call
    runs : Latest, which counts runs: started, finished, cancelled
    error : str or None, the sentence shown when the last setting could not be run
    """

    def __init__(
        self,
        model: str | Model,
        *,
        x: str | None,
        y: str | None,
        reps: int | None,
        seed: int | None,
        points: int,
        threads: int | None,
        params: dict[str, Any],
        latest: Callable[..., Latest[Request]] = Latest,
    ) -> None:
        self._tools = need("ipywidgets", "notebooks")
        _style.require()
        self.model, params = find_with(model, params)
        wanted = REPS if reps is None else integer("reps", reps, 1, REPS_MAX)
        self.reps = 1 if self.model.exact else wanted
        self.points = integer("points", points, 2, POINTS_MAX)
        self.threads = None if threads is None else integer("threads", threads, 1, 256)
        self.seed = check_seed(seed)
        self.error: str | None = None
        self.fixed: dict[str, Any] = {}
        self.controls: dict[str, parameter_controls.Control] = {}
        self._mark = f"dlab-still-{next(_count)}-{time.time_ns() % 10**9:x}"
        self._spans: dict[str, Span] = {}
        self._seen: Run | Sweep | None = None
        self._shown: tuple[object, Sweep] | None = None  # the last sweep, after the key that identifies it
        self._still: DisplayHandle | None = None
        self._without_effect: list[notices.Said] = []  # the warnings of that sweep
        self._png: bytes | None = None
        self._how = ""  # what to type where the controls are not drawn
        self._last: views.Still | None = None
        self._lock = threading.RLock()
        self._better: dict[str, str] = {}  # initial values from the model's headline
        given = x
        if x is None and y is None:
            first, y, self._better = self.model.headline
            x = None if first in params and not _params.is_axis(params[first]) else first
        self._brought = of_call(self.model, [params])[1]
        self._fields, params = parameter_controls.with_parts(self.model, params, x)
        self._take(self._with_tables(params))
        axes = [name for name, span in self._spans.items() if isinstance(span, parameter_controls.Range)]
        if given is None and x not in axes:
            x = None  # the headline is about a distribution, which has no slider
        if x is not None and x not in axes:
            raise unknown(f"{self.model.name}: axis", x, axes)
        column = self.model.column(self.model.main_column if y is None else y).name
        self.runs = latest(self._work)
        self._build(axes, x, column)

    # Controls

    def _with_tables(self, params: dict[str, Any]) -> dict[str, Any]:
        """Add the headline's tables, which have no controls. They belong together, so any table of the
        caller replaces all of them."""
        tables = {field.name for field in self.model.fields if field.type == "table"}
        if tables & params.keys():
            return params
        return {name: text for name, text in self._better.items() if name in tables} | params

    def _take(self, params: dict[str, Any]) -> None:
        """Sort what was given into fixed values and ranges, and find the ranges of the rest."""
        self._ranged = {name for name, value in params.items() if _params.is_axis(value)}
        for field in self._fields:
            name = field.name
            if name not in params:
                self._spans[name] = parameter_controls.base_range(field, self._first(field))
            elif name in self._ranged:
                self._spans[name] = parameter_controls.given_range(self.model, field, params[name])
            else:
                stored = _params.convert(self.model, field, params[name])
                if field.type in ("double", "int") and params[name] is not None:
                    parameter_controls.check_ends(field, stored)
                self.fixed[name] = params[name]

    def _first(self, field: Field) -> Any:
        """The value that the headline gives to a parameter, or else its default."""
        text = self._better.get(field.name)
        if text is None:
            return field.default
        if field.type not in ("double", "int", "bool"):
            return text
        value = _params.convert(self.model, field, text)
        return None if field.optional and (value == field.off or is_nan(value)) else value

    def _start(self, field: Field, span: Span) -> object:
        """Where a control begins: the default or the nearest in its range; a range given is never off."""
        start = self._first(field)
        if isinstance(span, parameter_controls.Range):
            if start is None and field.name in self._ranged:
                start = parameter_controls.middle(span)
            if start is not None:
                start = min(max(start, span.low), span.high)
                start = int(start) if field.type == "int" else start
        return start

    def _build(self, axes: list[str], x: str | None, column: str) -> None:
        tools = self._tools
        groups: dict[str, list[Widget]] = {}
        for field in self._fields:
            if field.name in self.fixed:
                continue
            span = self._spans[field.name]
            made = parameter_controls.make(tools, field, span, self._start(field, span))
            if made is not None:
                self.controls[field.name] = made
                groups.setdefault(field.group or "Parameters", []).append(made.widget)
                made.observe(self._changed)
        panes = self._panes = [tools.VBox(widgets) for widgets in groups.values()]
        left = tools.Accordion(panes, selected_index=0 if panes else None)
        left.layout = {
            "flex": "1 1 400px",
            "min_width": "330px",
            "max_width": "460px",
            "margin": "0 12px 0 0",
        }
        for k, name in enumerate(groups):
            left.set_title(k, units.title(name))
        menu = {"style": {"description_width": "auto"}, "layout": {"width": "auto", "max_width": "215px"}}
        self.mode = tools.ToggleButtons(
            options=["Curve", "Numbers"] if axes else ["Numbers"],
            tooltips=["One metric along one parameter", "Every metric at this setting"][0 if axes else 1 :],
            style={"button_width": "86px"},
        )
        drawn = [c for c in views.columns(self.model, column) if c.name == column or not c.choices]
        columns = [(units.column_label(units.in_percent(c)), c.name) for c in drawn if c.part != "se"]
        self.y = tools.Dropdown(options=columns, value=column, description="Show", **menu)
        labels = [(units.axis_label(units.in_percent(self.model.field(name))), name) for name in axes]
        self.x = tools.Dropdown(
            options=labels, value=x or (axes[0] if axes else None), description="against", **menu
        )
        self.image = tools.Image(
            format="png", layout={"width": f"{views.PIXELS}px", "max_width": "100%", "margin": "0"}
        )
        self.table, self.status, self.line = tools.HTML(), tools.HTML(), tools.HTML()
        for widget in (self.mode, self.y, self.x):
            widget.observe(self._changed, names="value")
        self._head = tools.HBox([self.mode, self.y, self.x], layout={"flex_flow": "row wrap"})
        style = tools.HTML(views.STYLE + twin.hiding(self._mark), layout={"height": "0"})
        shown = tools.VBox([self._head, self.image, self.table, self.status, self.line])
        shown.layout = {"flex": "1 1 480px", "min_width": "0", "max_width": f"{views.PIXELS + 20}px"}
        for widget in (self.table, self.status, self.line):
            widget.layout.width = "auto"
        self.box = tools.HBox(
            [style, left, shown], layout={"flex_flow": "row wrap", "align_items": "flex-start"}
        )
        self.box.add_class("dlab-live")
        self._arrange()

    def _arrange(self) -> None:
        """Show what belongs to the mode."""
        curve = self.mode.value == "Curve"
        for widget, seen in ((self.x, curve), (self.y, curve), (self.image, curve), (self.table, not curve)):
            widget.layout.display = None if seen else "none"

    def _hide(self, names: Collection[str]) -> None:
        """Hide the controls of these parameters, and groups that have no others; show the rest."""
        for name, control in self.controls.items():
            control.widget.layout.display = "none" if name in names else None
        for pane in self._panes:
            empty = all(widget.layout.display == "none" for widget in pane.children)
            (pane.add_class if empty else pane.remove_class)("dlab-empty")

    def _changed(self, _change: object = None) -> None:
        """A control has changed: request a run without waiting for it."""
        self._arrange()
        self.runs.ask(self._request())

    # Questions and answers

    @property
    def value(self) -> dict[str, Any]:
        """The parameters it stands at (dict): ``dl.run(model, **e.value)`` runs them. SI units, None: off."""
        out = {}
        for field in self._fields:
            name = field.name
            if name in self.fixed:
                out[name] = self.fixed[name]
            elif name in self.controls:
                out[name] = self.controls[name].value
            else:
                out[name] = None
        return out

    def set(self, **params: Any) -> Self:
        """Move controls by name, also x, y and mode ("Curve" or "Numbers"); returns the Explorer."""
        for name, value in params.items():
            if name in ("x", "y", "mode"):
                menu = getattr(self, name)
                known = [o[1] if isinstance(o, tuple) else o for o in menu.options]
                if value not in known:
                    raise unknown(name, value, known)
                menu.value = value
                continue
            field = self.model.field(name)
            if name not in self.controls:
                raise ValueError(f"{name} has no control here: it is given in the call of dl.explore")
            stored = _params.convert(self.model, field, value)
            plain = field.type in ("double", "int", "bool") and value is not None
            self.controls[name].set(stored if plain else value)
        return self

    def code(self) -> str:
        """The line that makes what is seen now (str).

        Samples and tables of more than some 10 000 characters stand in it by their parameter's name.
        """
        return self._line(self._request(), self.error is None and self._masked())

    def _masked(self) -> bool:
        return bool(getattr(self._seen, "failures", None))

    @property
    def result(self) -> Any:
        """The Sweep of the curve, or of the numbers (a Run where the model is exact); waits for it.

        ValueError with the sentence shown where this setting cannot be run.
        """
        if self._seen is None and self.error is None and self.runs.idle:
            self.runs.ask(self._request())
        self.runs.wait()
        if self.error is not None:
            raise ValueError(self.error)
        return self._seen

    def wait(self, timeout: float | None = None) -> bool:
        """Wait until what is shown belongs to the controls; False after timeout seconds."""
        return self.runs.wait(timeout)

    def _axis(self, x: str) -> tuple[Sequence[float] | FloatArray, str]:
        span = self._spans[x]
        assert isinstance(span, parameter_controls.Range)
        return span.axis(self.points)

    def _request(self) -> Request:
        x = self.x.value if self.mode.value == "Curve" else None
        return {"params": self.value, "x": x, "y": self.y.value}

    def _line(self, request: Request, mask: bool = False) -> str:
        """The call behind a request."""
        values, x = dict(request["params"]), request["x"]
        if x is None and self.model.exact:
            return views.call("run", self.model.name, views.arguments(self.model, values))
        given = views.arguments(self.model, {name: v for name, v in values.items() if name != x})
        if x is not None:
            given.insert(0, (x, self._axis(x)[1]))
        if not self.model.exact:
            given += [("reps", str(self.reps)), ("seed", str(self.seed))]
        return views.call("sweep", self.model.name, [*given, *([("errors", '"mask"')] if mask else [])])

    def _work(self, request: Request, token: _core.Token) -> None:
        """In the background: run what is asked for, draw it, show it unless something newer came."""
        began = time.monotonic()

        def tell(done: int, total: int) -> None:
            if time.monotonic() - began > TELL_AFTER and not token.cancelled:
                self.status.value = views.said(f"running … {done} of {total}", "quiet")

        try:
            sweep = self._run(request, token, tell)
            self._answer(request, sweep, token)
        except _core.Cancelled:
            raise
        except Exception as error:  # noqa: BLE001 - whatever went wrong becomes the one sentence on the page
            text = str(error) or type(error).__name__
            self._publish(token, request, error=text)

    def _run(self, request: Request, token: _core.Token, progress: Callable[[int, int], None]) -> Sweep:
        """The sweep of a request; the last one again where only its picture changes."""
        from distlab._engine.sweep import sweep

        params, x = dict(request["params"]), request["x"]
        if x is not None:
            params[x] = self._axis(x)[0]
        key = self._line(request), [v for v in params.values() if isinstance(v, (Table, Distribution))]
        if self._shown is not None and self._shown[0] == key:
            return self._shown[1]
        with notices.collected(*notices.WITHOUT_EFFECT, "left_out") as self._without_effect:
            made = sweep(
                self.model,
                reps=self.reps,
                seed=self.seed,
                threads=self.threads,
                errors="mask",
                progress=progress,
                token=token,
                **params,
            )
        if len({f["point"] for f in made.failures}) == made.points:
            raise ValueError(made.failures[0]["text"])
        self._shown = (key, made)
        return made

    def _answer(self, request: Request, sweep: Sweep, token: _core.Token) -> None:
        """Show a sweep as a plot or a table, with its warnings."""
        kind, text = views.remarks(sweep, self._without_effect, self._brought)
        self._hide(set(unused.never_applying(self.model, sweep._rows, sweep._pool)) - self._ranged)
        if request["x"] is None:
            seen = sweep.replay() if self.model.exact else sweep
            self._publish(token, request, seen, table=views.numbers_html(sweep), said=(text, kind))
            return
        drawn = views.picture(sweep, request["y"], request["params"][request["x"]])
        png = drawn.png(views.DOTS)
        self._publish(token, request, sweep, png=png, caption=drawn.caption, said=(text, kind))

    def _publish(
        self,
        token: _core.Token,
        request: Request,
        seen: Run | Sweep | None = None,
        png: bytes | None = None,
        table: str | None = None,
        caption: str = "",
        said: tuple[str, str] = ("", ""),
        error: str | None = None,
    ) -> None:
        """Show a result atomically, unless a newer request has cancelled it."""
        line = self._line(request, error is None and bool(getattr(seen, "failures", None)))
        with self._lock:
            if token.cancelled:
                raise _core.Cancelled("something newer was asked for")
            self.error, self._seen = error, seen
            if png is not None:
                self._png = png
                self.image.value = png
            if table is not None:
                self.table.value = table
            for widget in (self.image, self.table):
                (widget.add_class if error else widget.remove_class)("dlab-old")
            self.status.value = views.said(error, "bad") if error else views.said(*said)
            self.line.value = views.code_html(line)
            body = table or (views.picture_html(self._png, caption) if self._png else "")
            body += views.said(error, "bad") if error else views.said(*said) if said[0] else ""
            still = views.Still(self._mark, body, self._png, line)
            self._last = still
            if self._still is not None:
                self._still.update(still.bundle(self._how), raw=True)

    def to_html(self, path: FilePath | None = None) -> str:
        """Write a page that simulates without Python, at this setting; without a path, return it.

        It holds the core as WebAssembly and needs no network. ValueError for a model of one's own.
        """
        from distlab._base.files import write_text
        from distlab._live import playground, spec

        if not self.model.built_in:
            raise ValueError(f"{self.model.name} is not part of the core that pages hold")
        x = self.x.value
        along = ",".join(literal(float(v)) for v in self._axis(x)[0]) if x else None
        place = playground.link(
            self.model.name,
            spec.settings(self.model, self.value),
            x=x,
            xs=along,
            y=self.y.value,
            seed=self.seed,
            reps=self.reps,
            view="curve" if self.mode.value == "Curve" else "numbers",
        )
        text = playground.page([self.model], f"distlab: {self.model.title}", start=place)
        return text if path is None else write_text(path, [text])

    # On the page

    def _ipython_display_(self) -> None:
        from IPython.display import display

        if front_end.optional_widgets():
            display(twin.view(self.box), raw=True)
        if front_end.person():
            moved = {name: value for name, value in self.value.items() if name in self.controls}
            self._how = views.to_type(twin.name_of(self), moved | {"x": self.x.value, "y": self.y.value})
        try:
            self.runs.ask(self._request())
            self.runs.wait()
        except KeyboardInterrupt:
            self.runs.stop()
            raise
        with self._lock:
            if self._last is not None:
                self._still = display(self._last.bundle(self._how), raw=True, display_id=self._mark)

    def close(self) -> None:
        """Stop what runs and take the controls away."""
        self.runs.close()
        self._still = None
        self.box.close()

    def __repr__(self) -> str:
        given = ", ".join(f"{k}={t}" for k, t in views.arguments(self.model, self.value))
        return f"<distlab explorer of {self.model.name}: {given or 'all defaults'}>"[:100]
