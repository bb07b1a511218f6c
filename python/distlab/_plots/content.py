"""What a plot shows: the lines of its results, with their names, on two common axes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial

import numpy as np

from distlab._base import style, units
from distlab._base.checks import short
from distlab._base.descriptors import Column, Field
from distlab._outputs import design_choices
from distlab._outputs.design_table import find_tail
from distlab._outputs.main_columns import default_column
from distlab._outputs.movement import Choice
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._outputs.varied import POINT
from distlab._plots import captions, course, designs, percentages, quantity, scales, series
from distlab._plots.formula import NAME
from distlab._plots.plan import PANELS_MAX, Plan, dim_field, make_plan
from distlab._plots.request import Request
from distlab._plots.scales import Scale
from distlab._plots.series import NO_COLUMN, NO_FIELD, Series

TIME = "time"
FLAT_LINES_MAX = 6  # a sweep with at most this many points may be drawn as flat lines
USEFUL_WORK = ("goodput", "throughput", "success_ratio", "availability")


@dataclass
class Source:
    """A result in a plot."""

    name: str
    result: Sweep | Run
    plan: Plan = field(default_factory=Plan)
    # The columns of the result that are plotted.
    measured: list[str] = field(default_factory=list)


class Content:
    """The series of `data` in the units of the axes `x` and `y`."""

    panels_max: float = PANELS_MAX

    def __init__(self, data: object, request: Request, like: Content | None = None) -> None:
        """Collect the lines of `data` and choose both axes.

        For an extra panel, `like` is the content of the main panel. The dimensions are then assigned to x,
        lines and panels as they are there.
        """
        self.request = request
        self._is_bare = (like.request if like else request).is_bare
        self.sources: list[Source] = []
        self.has_designs = isinstance(data, Sweep) and designs.find_design_dim(data) is not None
        self._drawn: dict[str, list[tuple[Sweep | Run, Column]]] = {"x": [], "y": []}
        # The automatically chosen column, or None if the caller named one.
        self.choice: Choice | None = None
        entries = (
            {str(name): entry for name, entry in data.items()} if isinstance(data, Mapping) else {"": data}
        )
        if not entries:
            raise ValueError("there is nothing to draw: data is empty")
        entries = _with_single_points(_with_design_choices(entries), request.x)
        results = {name: _split_entry(entry) for name, entry in entries.items() if not series.is_own(entry)}
        if not results:
            request.refuse("a plot of your own numbers; xlabel= and ylabel= name its axes", "x", "y", "hue")
        self.over_time = bool(results) and all(self._is_over_time(*entry) for entry in results.values())
        self._dims = {
            dim for result, _ in results.values() if not isinstance(result, Run) for dim in result.dims
        }
        if not self._dims:
            request.refuse("a plot of runs or single points", "hue")
        lines: list[Series] = []
        for name, entry_data in entries.items():
            lines += (
                series.own(name, entry_data)
                if series.is_own(entry_data)
                else self._lines_of_result(name, *results[name])
            )
        if any(line.names and line.x is not None for line in lines):
            lines = [_with_names(line) for line in lines]
        self.x_title, self.x = self._x_axis(lines)
        self.y_title, self.y = self._y_axis(lines)
        self._topic = (
            _list_column_titles(lines) if self.y_title == units.quantity_name(None) else self.y_title
        )
        self.series = _on_one_axis(
            [self._prepare_for_display(line) for line in series.with_own_measurements(lines)]
        )
        self.column = next((line.column for line in lines if line.column is not NO_COLUMN), NO_COLUMN)
        is_slight = self.choice is not None and self.choice.slight and len(entries) == 1
        self.y = self.y._replace(log=self._is_log(), from_zero=not is_slight)
        self.x = self.x._replace(log=request.logx)

    def _is_over_time(self, result: Sweep | Run, own_y: str | None) -> bool:
        if not isinstance(result, Run):
            return self.request.x == TIME and TIME not in result.dims
        if self.request.x is not None or self.request.kind == "bars":
            return self.request.x == TIME
        return all(course.has(result, own_y or text) for _, text in self.request.columns())

    def _make_plan(self, sweep: Sweep) -> tuple[Plan, quantity.Quantity | None]:
        """Assign a sweep's dimensions to x, hue and panels.

        Return the plan, and the quantity along x if x is not a dimension.
        """
        x = self.request.x
        hue = self.request.hue
        x_quantity = None
        if x is not None and x not in self._dims:
            is_name = x in sweep.model.columns or x in sweep.model.metrics or x in sweep.aux
            if is_name or "." in x or not NAME.fullmatch(x):
                x_quantity = quantity.of(sweep, x)
                x = sweep.aux[x][0] if x in sweep.aux else None
        if x is None and x_quantity is None:
            x = next((source.plan.x for source in self.sources if source.plan.x in sweep.dims), None)
        if not sweep.dims and x in self._dims:
            x = None
        hue = None if hue in self._dims and hue not in sweep.dims else hue
        if x_quantity and x is None and (load := designs.find_load_dim(sweep)) != hue:
            x = load
        if hue is None and sum(size > 1 for size in sweep.shape) > 1 and designs.find_design_dim(sweep) != x:
            hue = designs.find_design_dim(sweep)
        panels = self.panels_max if self.request.ax is None else 0
        plan = make_plan(sweep, x, hue, panels=panels, longest=self._is_bare)
        return plan._replace(spelled=self._is_bare and plan.x == POINT), x_quantity

    def _choose_default_column(self, source: Source) -> str:
        result = source.result
        if result.model._summary and (self.has_designs or self.request.x == designs.THROUGHPUT):
            self.choice = Choice(find_tail(result.model))
        if self.choice is None and source.plan.x and not isinstance(result, Run):
            self.choice = default_column(result, source.plan.x)
        self.choice = self.choice or Choice(result.model.headline[1])
        return self.choice.name

    def _lines(self, source: Source, text: str | None) -> Iterable[Series]:
        """Return the lines of the column or formula `text` (None: the default) of one source.

        This also sets the source's plan, and records the columns drawn.
        """
        result = source.result
        if self.over_time:
            if text is None and self.has_designs and isinstance(result, Sweep):
                text = designs.THROUGHPUT if designs.has_closed_loop(result) else designs.SUCCESS
            return course.lines(result, text, self.request)
        if isinstance(result, Run):
            x_quantity = (
                None if self.request.x in (None, *self._dims) else quantity.of(result, str(self.request.x))
            )
        else:
            source.plan, x_quantity = self._make_plan(result)
        y = quantity.of(result, self._choose_default_column(source) if text is None else text)
        source.measured += y.measured
        self._drawn["y"].append((result, y.column))
        if x_quantity:
            self._drawn["x"].append((result, x_quantity.column))
        if x_quantity and x_quantity.failure and not y.failure:
            y = y._replace(failed=x_quantity.failed, failure=x_quantity.failure)
        if isinstance(result, Run):
            return [series.of_point(y, x_quantity)]
        y = y._replace(point=np.arange(result.points).reshape(result.shape))
        curves = series.of_sweep(result, source.plan, y, self.request.real or (), x_quantity)
        if x_quantity:
            return curves
        return (curve.taken(np.argsort(curve.at, kind="stable")) for curve in curves)

    def _lines_of_result(self, name: str, result: Sweep | Run, own_y: str | None) -> list[Series]:
        source = Source(name, result)
        requested_columns = self.request.columns() if own_y is None else [(None, own_y)]
        groups = [list(self._lines(source, text)) for _, text in requested_columns]
        self.sources.append(source)
        titles = _titles([group[0].column for group in groups])[1] if len(groups) > 1 else [""]
        lines = []
        for k, ((given_name, _), title, group) in enumerate(
            zip(requested_columns, titles, groups, strict=True)
        ):
            for line in group:
                owner = _join_names(name, line.name)
                column_name = title if given_name is None else given_name
                if line.x is None and owner and len(groups) > 1 and not self._dims:  # bars in groups
                    lines.append(line._replace(name=column_name, names=[owner]))
                else:
                    has_dashes = owner and 1 < len(groups) <= len(style.LINES)
                    lines.append(
                        line._replace(
                            name=_join_names(owner, column_name), family=(owner, k) if has_dashes else None
                        )
                    )
        return lines

    def _may_choose_units(self, lines: Sequence[Series]) -> bool:
        """Return whether the display units may be chosen to suit the values.

        They may not if the caller passed axes or plain numbers, which assume the model's units.
        """
        return self.request.ax is None and all(line.column is not NO_COLUMN for line in lines)

    def _x_axis(self, lines: Sequence[Series]) -> tuple[str, Scale]:
        count_columns = percentages.in_each_run(self._drawn["x"])
        label = percentages.checked_label(self.request.xlabel, count_columns)
        fields = [line.x for line in lines if line.x is not None and line.x is not NO_FIELD]
        if not fields:
            return "", Scale(label or "")
        first = fields[0]
        names = list(dict.fromkeys(x_field.name for x_field in fields))
        numbers = [line.at for line in lines if not line.names]
        if numbers and len({x_field.unit for x_field in fields}) > 1:
            raise ValueError(
                f"the sweeps of a plot must have the same unit along x, unlike {', '.join(names)}"
            )
        titles = (
            units.column_title(described) if isinstance(described, Column) else units.field_title(described)
            for described in fields
        )
        first_title, *other_titles = dict.fromkeys(titles)
        title = " or ".join([first_title, *map(units.in_sentence, other_titles)])
        if numbers:
            values = np.concatenate(numbers) if self._may_choose_units(lines) else None
            return title, scales.scale_of(first, title, label, values)
        return title, Scale(title if label is None else label)

    def _y_axis(self, lines: Sequence[Series]) -> tuple[str, Scale]:
        columns = [line.column for line in lines if line.column is not NO_COLUMN]
        if not columns:
            return "", Scale(self.request.ylabel or "")
        if len({column.unit for column in columns}) > 1:
            descriptions = (
                f"{c.get('formula', c.name)} in {units.field_unit(c) or 'no unit'}" for c in columns
            )
            raise ValueError(
                "the columns of a plot must have the same unit, "
                f"not {', '.join(dict.fromkeys(descriptions))}; make a plot for each"
            )
        axis_column = columns[0] | {"share": all(column.share for column in columns)}
        title = _titles(columns)[0]
        if len(set(map(units.label_unit, columns))) > 1:
            axis_column |= {"label": None}
        values = np.concatenate([line.mean for line in lines]) if self._may_choose_units(lines) else None
        if self.over_time:
            count_columns = percentages.among((line.column, line.mean) for line in lines)
        else:
            count_columns = percentages.in_each_run(self._drawn["y"])
        label = percentages.checked_label(self.request.ylabel, count_columns)
        return title, scales.scale_of(axis_column, title, label, values)

    def _prepare_for_display(self, line: Series) -> Series:
        if line.column is not NO_COLUMN:
            line = line.converted(self.x.factor, partial(np.multiply, self.y.factor))
        if not self.request.band:
            line = line._replace(low=line.low * np.nan, high=line.high * np.nan)
        return line if self.request.theory else line._replace(theory=None, typical=None)

    def _is_log(self) -> bool:
        """Return whether the y axis is logarithmic.

        A collapsing throughput or success ratio stays linear, as a log axis would magnify the remaining
        noise.
        """
        if self.request.logy is not None:
            return bool(self.request.logy)
        parts = [part for line in self.series for part in (line.mean, line.theory) if part is not None]
        is_work = all(line.column.name.endswith(USEFUL_WORK) for line in self.series)
        falls = any(np.any(line.mean < np.fmax.accumulate(line.mean) / 10) for line in self.series)
        logx = self.series[0].logx if self.request.logx is None else self.request.logx
        return scales.spans_decades(np.concatenate(parts)) and not (is_work and (falls or not logx))

    def title(self, both: bool = False) -> str:
        """Return the default title: "Goodput against arrival rate".

        With `both`, it also names the second dimension, as for a heat map.
        """
        request = self.request
        first = self.series[0]
        y_name = units.split_label(self.y.label)[0] if request.ylabel else self._topic
        x_name = units.in_sentence(units.split_label(self.x.label)[0] if request.xlabel else self.x_title)
        if self.over_time:
            return f"{y_name} during the run" if y_name.endswith("time") else f"{y_name} over time"
        if not (y_name and x_name):
            return y_name
        if first.hue and both:
            x_name += f" and {units.in_sentence(units.field_title(first.hue[0]))}"
        has_clause = any(word in f"{y_name} {x_name}" for word in (" that ", " when ", " until "))
        return f"{y_name}, by {x_name}" if first.names or has_clause else f"{y_name} against {x_name}"


def _join_names(*names: str) -> str:
    return ", ".join(filter(None, names))


def _split_entry(entry: object) -> tuple[Sweep | Run, str | None]:
    """Split an entry of the data into its result and its own y, which may be None."""
    result, own_y = entry if isinstance(entry, tuple) and len(entry) == 2 else (entry, None)
    if not (isinstance(result, Sweep | Run) and isinstance(own_y, str | None)):
        raise TypeError(
            'expected a sweep, a run, (sweep, "column"), (x values, y values) or a dict of these by name, '
            f"got {short(entry)}"
        )
    return result, own_y


def _with_design_choices(entries: dict[str, object]) -> dict[str, object]:
    """If all results are of the test bed, add to their names the choices in which their designs differ."""
    results = {name: _split_entry(item)[0] for name, item in entries.items() if not series.is_own(item)}
    labels = design_choices.label_results(list(results.values()), list(results))
    label_of = dict(zip(results, labels, strict=True))
    return {label_of.get(name, name): entry for name, entry in entries.items()}


def _with_single_points(entries: dict[str, object], x: str | None) -> dict[str, object]:
    """Split each short sweep that lacks the dimension `x` into points, drawn as horizontal lines."""
    results = {name: _split_entry(item) for name, item in entries.items() if not series.is_own(item)}
    sweeps = {name: result for name, (result, _) in results.items() if isinstance(result, Sweep)}
    if not any(x in sweep.dims for sweep in sweeps.values()):
        return entries
    split: dict[str, object] = {}
    for name, entry in entries.items():
        sweep = sweeps.get(name)
        if sweep is None or len(sweep.dims) != 1 or x in sweep.dims or sweep.points > FLAT_LINES_MAX:
            split[name] = entry
            continue
        (dim,) = sweep.dims
        column = results[name][1]
        settings = captions.line_names(sweep, dim, dim_field(sweep, dim))
        for setting, value in zip(settings, sweep.coords[dim].tolist(), strict=True):
            split[_join_names(name, setting)] = (sweep.sel(**{dim: value}), column)
    return split


def _titles(columns: Sequence[Column]) -> tuple[str, list[str]]:
    """Return a title that covers all columns, and a name that tells each from the others."""
    titles = [units.column_title(column) for column in columns]
    first = columns[0]
    if len(set(titles)) == 1:
        return titles[0], titles
    parts = [units.base_and_part(column) for column in columns]
    if len({base for base, _ in parts}) == 1 and all(part for _, part in parts):
        base_field = Field(name=parts[0][0], label=None if first.part == "whole" else first.label)
        return units.field_title(base_field), [part for _, part in parts]
    # The same metric of several services, as in "db: Utilisation" and "api: Utilisation".
    if len({title.rpartition(": ")[2] for title in titles}) == 1:
        return titles[0].rpartition(": ")[2], [title.rpartition(": ")[0] or "overall" for title in titles]
    return "Share" if all(column.share for column in columns) else units.quantity_name(first.unit), titles


def _list_column_titles(lines: Sequence[Series]) -> str:
    """Return a title for columns that have no quantity in common: "Keys moved and largest load"."""
    first, *rest = dict.fromkeys(
        units.column_title(line.column) for line in lines if line.column is not NO_COLUMN
    )
    if len(rest) > 1:
        return f"{first} and {len(rest)} other metrics"
    return " and ".join([first, *map(units.in_sentence, rest)])


def _with_names(line: Series) -> Series:
    """Turn a line's numeric x values into names, so that they can stand beside a value such as "off"."""
    if line.names or not isinstance(x_field := line.x, Field) or x_field is NO_FIELD:
        return line
    return series.with_names([line], lambda at, _: captions.value_name(float(at), x_field))[0]


def _on_one_axis(lines: list[Series]) -> list[Series]:
    """Put all lines on a common x axis.

    A single point becomes a named bar, or a flat line if other lines have numbers along x.
    """
    numeric_lines = [line for line in lines if not line.names]
    if not numeric_lines:
        named_lines = [
            line._replace(name="", names=[line.name]) if list(line.names) == [""] else line for line in lines
        ]
        return series.joined_points(series.on_shared_names(named_lines))
    if any(line.names and line.x is not None for line in lines):
        raise ValueError("some of these lines have numbers along x and others names; make a plot for each")
    at = np.concatenate([line.at for line in numeric_lines])
    ends = np.array([np.nanmin(at), np.nanmax(at)])
    repeat_first = np.zeros(2, int)
    return [
        line.taken(repeat_first)._replace(
            at=ends, names=(), logx=numeric_lines[0].logx, dots=False, real=None
        )
        if line.names
        else line
        for line in lines
    ]
