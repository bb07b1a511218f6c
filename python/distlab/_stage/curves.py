"""The lines of a plot as the data of a linked view; SweepChart in _live/sweep_view.js describes them."""

from __future__ import annotations

import functools
import math
from collections.abc import Iterable

import numpy as np

from distlab._base import units
from distlab._base.aliases import JsonObject
from distlab._base.checks import unknown
from distlab._base.descriptors import Column
from distlab._outputs import limits, omitted, varied, warned
from distlab._outputs.main_columns import default_column
from distlab._plots import sample_panels
from distlab._plots.content import TIME, Content, Source
from distlab._plots.painter import LOSSY
from distlab._plots.plan import dim_field
from distlab._plots.request import Columns, Request
from distlab._plots.scales import Scale
from distlab._plots.series import Series
from distlab._plots.setting_axis import SettingAxis
from distlab._stage.points import Points, numbers

CHARTS_KEPT = 16


class _Numbered(Content):
    """Plot content whose points are numbered across all sweeps.

    Panels become menus in the linked view, so their number is not limited.
    """

    panels_max = math.inf

    def __init__(self, points: Points, request: Request, like: Content | None) -> None:
        self._firsts = dict(zip(points.named, points.firsts, strict=True))
        super().__init__(points.named, request, like)

    def _lines(self, source: Source, text: str | None) -> Iterable[Series]:
        first = self._firsts[source.name]
        return (line._replace(point=np.asarray(line.point) + first) for line in super()._lines(source, text))


def _factor(scale: Scale) -> float:
    """Return the factor for a chart's data: 100 for a percentage scale, otherwise 1.

    A static plot converts only its tick labels to per cent, but a chart needs the data converted.
    """
    return 100.0 if scale.percent else 1.0


def failure_note(share: float, what: str) -> str:
    """Return a note on the failures that a point's value excludes; empty if they are few."""
    return f"{omitted.percent(share)} of the {what}" if share >= LOSSY else ""


class Curves:
    """Builds the charts of a set of points: all have the same x axis, and each shows one metric.

    `first` is the plot content for the `y` given to the constructor.
    """

    def __init__(self, points: Points, x: str | None, y: Columns | None, hue: str | None) -> None:
        # Called only to validate the types of the arguments.
        Request(x, y, hue)
        sweep = points.sweeps[0]
        if x == TIME and TIME not in sweep.dims:
            raise ValueError('x="time" has no points to choose; the scene of a point shows its run over time')
        self.points, self._axis, self._groups = points, None, None
        self.chart = functools.lru_cache(CHARTS_KEPT)(self._chart)
        if not sample_panels.is_meant(sweep, x):
            self.first = _Numbered(points, Request(x, y, hue), None)
            return
        names = varied.names(sweep)
        for name in {x, hue} - {None, *names}:
            raise unknown("setting", name, names)
        if hue not in (None, *sweep.dims):
            self._groups, hue = varied.setting(points.sweeps, str(hue)), None
        y = y or default_column(sweep, varied.POINT).name
        self.first = _Numbered(points, Request(varied.POINT, y, hue), None)
        if x is None:
            values = points.sweeps[0].mean(self.first.sources[0].measured[0]).ravel()
            x = sample_panels.strongest([varied.setting([sweep], name) for name in names], values, 1)[0].name
        self._axis = SettingAxis(varied.setting(points.sweeps, x))

    def _chart(self, y: str) -> JsonObject:
        """Return the chart of column `y`, or the first chart if `y` is empty."""
        request = self.first.request
        content = _Numbered(self.points, Request(request.x, y, request.hue), self.first) if y else self.first
        line, sweep, axis = content.series[0], self.points.sweeps[0], self._axis
        x = {"label": content.x.label, "log": line.logx, "categories": list(line.names) or None}
        if axis:
            x = {"label": axis.scale.label, "log": axis.log, "categories": list(axis.setting.labels) or None}
        y_axis = _metric(content.column, content.y) | {"label": content.y.label, "log": bool(content.y.log)}
        if all(series.remark for series in content.series):
            y_axis |= limits.extreme_entry(content.column)
        errors: dict[int, list[str]] = {}
        for first, member_sweep in zip(self.points.firsts, self.points.sweeps, strict=True):
            for point, _, _, text in member_sweep.data.failures:
                errors.setdefault(first + point, []).append(text)
        curves = [
            self._curve(content, part, errors) for series in content.series for part in self._split(series)
        ]
        return {"x": x, "y": y_axis, "curves": curves, "confidence": round(100 * sweep.confidence, 6)}

    def _split(self, line: Series) -> list[Series]:
        """Split a line by the values of the hue, if the hue is a setting of a sampled sweep."""
        if (groups := self._groups) is None:
            return [line]
        values = groups.values[line.point]
        return [
            line.taken(values == level)._replace(name=f"{line.name} {groups.text(level)}".strip())
            for level in np.unique(values)
        ]

    def _curve(self, content: Content, line: Series, errors: dict[int, list[str]]) -> JsonObject:
        points = np.asarray(line.point, int)
        at = line.at * _factor(content.x)
        if self._axis:
            at = self._axis.places(points) * _factor(self._axis.scale)
        parts = {key: getattr(line, key) for key in ("mean", "low", "high", "theory")}
        shares = np.zeros(len(at)) if line.failed is None else line.failed
        notes = [
            f"{len(errors[point])} of its runs failed: {errors[point][0]}"
            if point in errors
            else failure_note(share, line.failure)
            for point, share in zip(points.tolist(), shares.tolist(), strict=True)
        ]
        return {
            "name": line.name,
            "panel": line.panel,
            "scatter": bool(self._axis or line.tags),
            "y": _metric(line.column, content.y),
            "point": points.tolist(),
            "agree": np.asarray(line.agree, int).tolist(),
            "notes": notes,
            "warnings": [] if line.warned is None else warned.format_marks(line.warned),
            "numbers": {"x": numbers(at)}
            | {key: numbers(part * _factor(content.y)) for key, part in parts.items() if part is not None},
        }

    def panels(self) -> list[str]:
        """Return the titles of the dimensions that are neither x nor the hue. Each becomes a menu."""
        sources = zip(self.points.sweeps, self.first.sources, strict=True)
        sweep, source = max(sources, key=lambda pair: len(pair[1].plan.panels))
        return [units.field_title(dim_field(sweep, dim) | {"name": dim}) for dim in source.plan.panels]

    def title(self) -> str:
        """Return a title such as "Results by arrival rate", without the metric, which can be switched."""
        along = self._axis.title if self._axis else self.first.x_title
        return f"Results by {units.in_sentence(along)}" if along else "Results and their runs"


def _metric(column: Column, scale: Scale) -> JsonObject:
    unit = units.split_label(scale.label)[1]
    return {
        "name": column.get("formula", column.name),
        "label": units.with_unit(units.column_title(column), unit),
        "unit": unit,
        "factor": scale.factor * _factor(scale),
    }
