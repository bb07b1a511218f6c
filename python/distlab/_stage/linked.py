"""The linked view: the curves of sweeps, and the runs behind their points. _live/sweep_view.js draws it."""

from __future__ import annotations

import contextlib
import functools
import os
import uuid
from collections.abc import Mapping, Sequence

import numpy as np

from distlab._base import files, front_end, grid, units
from distlab._base.aliases import JsonObject
from distlab._base.checks import boolean, check_window, short
from distlab._inputs.params import decode
from distlab._markup import look, markup
from distlab._outputs import failures, leading, limits, verdicts
from distlab._outputs.compare import Comparison, compare, have_same_grid
from distlab._outputs.main_columns import main_columns
from distlab._outputs.one_run import OneRun
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._pages import cores, twin
from distlab._plots.request import Columns
from distlab._stage import designs, embedded_runs, page
from distlab._stage.curves import Curves
from distlab._stage.points import Points, apart
from distlab._stage.scene import PlayedInPage

# Size limits, in bytes, for the extra charts and recordings that a saved view embeds, in a standalone page or
# in a notebook. A large sweep has more of both than fit.
CHARTS_PAGE = 600_000
CHARTS_NOTEBOOK = 12_000
RECORDINGS_PAGE = 600_000
# A notebook output with at most this many runs also holds the data that an exported lesson needs to replay
# them.
ROWS_NOTEBOOK = 5000
PAGE_CSS = (
    "body{margin:0;background:var(--page);color:var(--ink);font:15px/1.5 var(--sans)}"
    "main{max-width:1400px;margin:auto;padding:16px clamp(8px,2.5vw,28px) 40px}"
    "h1{margin:4px 0;font:700 clamp(21px,2vw,26px)/1.15 var(--serif);overflow-wrap:anywhere}"
    "main>p{margin:0;font-size:13.5px;color:var(--soft)}"
)


class LinkedView(PlayedInPage):
    """Interactive curves of results, as ``dl.show`` returns them: click a point to watch one of its runs.

    A notebook displays it, and ``to_html`` writes it as one page.
    """

    def __init__(
        self,
        data: Sweep | Mapping[str, Sweep],
        x: str | None = None,
        y: Columns | None = None,
        hue: str | None = None,
        window: object = None,
    ) -> None:
        sweeps = {"": data} if isinstance(data, Sweep) else data
        self._points = Points(sweeps, None if window is None else check_window(window))
        self._curves = Curves(self._points, x, y, hue)
        self._opens: Sequence[int] = [0] if self._points.count == 1 else []
        self._is_of_runs = isinstance(self._points.sweeps[0], OneRun)
        self._id = uuid.uuid4().hex

    @functools.cached_property
    def _metrics(self) -> dict[str, str]:
        """The titles of the selectable metrics by name, the main ones first. "" names the first chart."""
        sweeps, first = self._points.sweeps, self._curves.first
        model = sweeps[0].model
        drawn_names = {line.column.get("formula", line.column.name) for line in first.series}
        failure_names = [failure.column.name for failure in failures.of_model(model)]
        titles = {"": units.column_title(first.column) if len(drawn_names) == 1 else first.y_title}
        for column in map(model.column, [*failure_names, *main_columns(model, None), *model.columns.names]):
            name, title = column.name, units.column_title(column)
            if name in titles or column.choices or drawn_names == {name}:
                continue
            if all(
                name in sweep.model.columns and sweep.column(name).unit == column.unit for sweep in sweeps
            ):
                has_values = any(verdicts.is_measured(sweep, name) for sweep in sweeps)
                titles |= {name: name if title in titles.values() else title} if has_values else {}
        return titles | _service_metric_titles(sweeps, drawn_names)

    def _data(self) -> JsonObject:
        """Return the data of the view; see `SweepData` in _live/sweep_view.js."""
        sweeps = self._points.sweeps
        remarks = [text.rstrip(".") + "." for sweep in sweeps for text in sweep.remarks]
        return {
            "id": self._id,
            "charts": {"": self._curves.chart("")},
            "metrics": list(self._metrics.items()),
            "panels": self._curves.panels(),
            "settings": self._points.settings(),
            "opens": self._opens,
            "bare": self._is_of_runs,
            "why": self._points.why_still(),
            "remarks": list(dict.fromkeys(remarks)),
        }

    def _answer(self, request: JsonObject) -> tuple[JsonObject, list[bytes]]:
        """Handle a request from the widget; return the JSON reply and its binary buffers."""
        if request["kind"] == "chart":
            return {"chart": self._curves.chart(request["y"])}, []
        point = request["run"]["point"]
        if request["kind"] == "values":
            return self._points.values(point, request["y"]), []
        if request["kind"] == "scene":
            return self._points.opened(point, request["rep"]), []
        return page.answered(self._points.scene(point, request["rep"])[0]._answer, request)

    def _held(self, core: JsonObject, missing: str, charts: int, recordings: int | None) -> JsonObject:
        """Return the data for a view that works without a kernel.

        `core` is the result of `embedded_runs.for_core`, or empty. `missing` is the message for a run that
        cannot be played. `charts` and `recordings` are size limits in bytes for extra charts and for
        recordings; `recordings=None` embeds none.
        """
        data, points = self._data(), self._points
        # Drop the random id, so that saving the same view twice gives the same text.
        data["id"] = ""
        # Leave out the metrics of single services, such as "db.utilisation", which need a replay of the runs.
        metrics = {name: title for name, title in data["metrics"] if "." not in name}
        plays = not data["why"]
        data["charts"], values = embedded_runs.charts(self._curves, list(metrics), charts, plays)
        data["metrics"] = [(name, metrics[name]) for name in data["charts"]]
        if len(data["charts"]) < len(metrics):
            data["remarks"].append(f"This copy holds {len(data['charts'])} of {len(metrics)} metrics.")
        scenes = {}
        if plays and recordings is not None:
            scenes = embedded_runs.recordings(points, self._opens, next(iter(values)), recordings)
        if scenes:
            missing = f"This copy holds recordings of {len(scenes)} of the runs. {missing}"
        window = points.window and [points.window[0], min(points.window[1], np.finfo(float).max)]
        data["held"] = core | {"values": values, "scenes": scenes, "window": window}
        data["held"] |= {"missing": missing, "stale": points.stale()}
        return data

    def _block(self, core: JsonObject, missing: str, charts: int, recordings: int | None) -> str:
        """Return the view as an HTML block that works without a kernel; see `_held` for the arguments."""
        data = self._held(core, missing, charts, recordings)
        spec_attribute = f' data-spec="{embedded_runs.models_of(core)}"' if core else ""
        fallback = (
            f"<p>{markup.escape(self._title())}: this view needs JavaScript, and a trusted notebook.</p>"
        )
        packed = f'<script type="text/plain">{page.packed(data)}</script>'
        code = page.self_extracting(page.linked_module("mountSweeps"))
        return f'<div class="distlab-linked"{spec_attribute}>{fallback}{packed}</div>{code}'

    def to_html(self, path: str | os.PathLike[str], *, live: bool | None = None) -> str:
        """Write a page that needs neither Python nor a network; returns the path.

        Parameters
        ----------
        live : bool, optional
            Whether the page gets the core, so that every run plays; by default if it can.
            Without the core, it holds recordings of the typical runs of some points.
        """
        if os.fspath(path).lower().endswith((".svg", ".png", ".pdf")):
            raise ValueError(f"to_html cannot write {short(os.fspath(path))}; plot().save() writes pictures")
        core, why, scripts = {}, "it was written with live=False", ""
        if live is None or boolean("live", live):
            try:
                core, why = embedded_runs.for_core(self._points), "this browser cannot run the core"
            except ValueError as error:
                if live:
                    raise ValueError(f"live=True: {error}") from None
                why = str(error)
        if core:
            models = embedded_runs.models_of(core)
            scripts = f"{page.core_elements()}<script>{designs.script(models)}</script>"
        missing = f"The page cannot simulate further runs, because {why}."
        block = self._block(core, missing, CHARTS_PAGE, None if core else RECORDINGS_PAGE)
        about = [self._models(), *([] if self._is_of_runs else map(limits.heading, self._points.sweeps))]
        head = f"<p><b>distlab</b> / {markup.escape(' · '.join(dict.fromkeys(about)))}</p>"
        body = f"{scripts}<main>{head}<h1>{markup.escape(self._title())}</h1>{block}</main>"
        text = markup.document(self._title(), look.colours() + PAGE_CSS, body, responsive=True)
        return files.write_text(path, [text], files.PAGE)

    def _repr_html_(self) -> str:
        core = {}
        if sum(sweep.points * sweep.reps for sweep in self._points.sweeps) <= ROWS_NOTEBOOK:
            with contextlib.suppress(ValueError):
                core = embedded_runs.for_core(self._points)
        missing = "To simulate the run behind any point, run this cell with a kernel and widgets."
        return self._block(core, missing, CHARTS_NOTEBOOK, 0)

    def _ipython_display_(self) -> None:
        """Display a static copy that is saved with the notebook, and a widget that hides it while live."""
        from IPython.display import display

        html = self._repr_html_()
        if front_end.has_anywidget():
            from distlab._stage.widget import Linked

            mark = f"distlab-{uuid.uuid4().hex}"
            widget = Linked(self._answer, data=page.packed(self._data()), hiding=twin.hiding(mark))
            display(widget.bundle(), raw=True)
            html = twin.wrapped(mark, html)
        display({"text/html": html, "text/plain": repr(self)}, raw=True)

    def _models(self) -> str:
        return " and ".join(dict.fromkeys(sweep.model.name for sweep in self._points.sweeps))

    def _title(self) -> str:
        return "Two runs side by side" if self._is_of_runs else self._curves.title()

    def __repr__(self) -> str:
        return f"<distlab linked view of {self._models()}: to_html(path) writes it as a page>"


def _service_metric_titles(sweeps: Sequence[Sweep], drawn: set[str]) -> dict[str, str]:
    """The titles of the main columns of each service of a graph."""
    first = sweeps[0]
    if any(sweep.model.name != cores.GRAPH for sweep in sweeps):
        return {}
    rows = decode(first.model, first.model.field("topology"), first.data.rows[0], first.data.pool)
    services = [] if rows is None else [row["name"] for row in rows if row["name"] and not row["model"]]
    names = [f"{service}.{column}" for service in services for column in ("utilisation", "latency_p99")]
    return {name: units.column_title(first.column(name)) for name in names if name not in drawn}


def _label_sweeps(a: Sweep, b: Sweep) -> dict[str, Sweep]:
    """Return two sweeps, keyed by labels that tell them apart."""
    first, second = ("; ".join(map(": ".join, list(differences.items())[:3])) for differences in apart(a, b))
    return {first: a, second: b} if first != second else {"first": a, "second": b}


def of_comparison(
    comparison: Comparison, x: str | None, y: Columns | None, hue: str | None, window: object
) -> LinkedView:
    """Return the view of the metric that changed most, opened at the two points that differ most."""
    if not comparison._sweeps:
        raise ValueError("a stored comparison does not hold its runs; compare the sweeps again")
    (sweep, *other), change = comparison._sweeps, comparison._leading()[0]
    if isinstance(y, str) and y in comparison.model.columns:
        change = leading.of_column(comparison, y)
    at = int(change.order[0])
    if other:
        view = LinkedView(
            _label_sweeps(sweep, *other), x, change.column.name if y is None else y, hue, window
        )
        view._opens = [at, sweep.points + at]
        return view
    over = comparison.over
    if hue is None and x != over and sweep.points > len(sweep.coords[over]):
        hue = over
    view = LinkedView(sweep, x, change.column.name if y is None else y, hue, window)
    point_numbers = np.moveaxis(np.arange(sweep.points).reshape(sweep.shape), sweep.dims.index(over), 0)
    base = grid.locate(over, sweep.coords[over], comparison.baseline)
    view._opens = [
        int(point_numbers[base].flat[at % point_numbers[base].size]),
        int(np.delete(point_numbers, base, 0).flat[at]),
    ]
    return view


def of_two(
    a: Sweep | Run, b: Sweep | Run, x: str | None, y: Columns | None, hue: str | None, window: object
) -> LinkedView:
    """Return the view of two sweeps or two runs, of any models.

    A run of a component is replaced by the run of the whole system that contains it.
    """
    first, second = (OneRun(getattr(r, "_whole", r)) if isinstance(r, Run) else r for r in (a, b))
    if first.model.name != second.model.name:
        y = y or _common_column(first, second)
    elif have_same_grid(first, second):
        return of_comparison(compare(first, second), x, y, hue, window)
    if set(first.dims) != set(second.dims):
        raise ValueError(
            f"dl.show: two sweeps need the same axes, not {first.dims} and {second.dims}; see sel()"
        )
    view = LinkedView(_label_sweeps(first, second), x, y, hue, window)
    view._opens = [] if first.dims else [0, 1]
    return view


def _common_column(a: Sweep, b: Sweep) -> str:
    """Return the first numeric column for which both sweeps have values, in the same unit."""
    for name in (*main_columns(a.model, None), *a.model.columns.names):
        is_shared = name in b.model.columns and a.column(name).unit == b.column(name).unit
        if is_shared and not a.column(name).choices and a._has_values(name) and b._has_values(name):
            return name
    raise ValueError(f"{a.model.name} and {b.model.name} have no result in common to compare")
