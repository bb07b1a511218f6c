"""Describe the result of a sweep or a run in a few lines of text."""

from __future__ import annotations

import contextlib
import textwrap
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import units
from distlab._base.checks import plural, short, text_table
from distlab._base.descriptors import Column
from distlab._outputs import (
    assumptions,
    cells,
    design_table,
    failures,
    limits,
    merged,
    omitted,
    run_length,
    undefined,
    varied,
    warned,
)
from distlab._outputs.main_columns import list_run_columns, shown_columns, shown_counters

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

ROWS_MAX = 16
COLUMNS_MAX = 4
DESIGN_LEAST = 3  # parameters of a design
INPUTS_WIDTH = 76  # characters, beyond which further parameters of a design are only named
CELL_MAX = 30  # characters of a coordinate
WIDTH = 100


class Worst(NamedTuple):
    """A failure in a sweep, at the point where it is largest."""

    column: Column
    value: float
    point: int
    where: str  # the coordinates; empty if there is only one point
    extreme: float  # the value of the worst run there

    def text(self, column: Column) -> str:
        """Such as "2 s at the worst point, nodes=3 (5 s in its worst run)", in the unit of `column`."""
        value, extreme = (units.value_text(one, column) for one in (self.value, self.extreme))
        if not self.where:
            return value
        text = f"{value} at the worst point, {self.where}"
        return text if extreme == value else f"{text} ({extreme} in its worst run)"


def worst(sweep: Sweep) -> list[Worst]:
    """The failures at any point, the most serious first. A table shows only some of the points."""
    if "worst" not in sweep._cache:
        worst_cases = (_worst(sweep, failure) for failure in failures.of_model(sweep.model))
        sweep._cache["worst"] = failures.telling(
            {failure.column.name: failure for failure in worst_cases if failure is not None}
        )
    return list(sweep._cache["worst"])


def _worst(sweep: Sweep, failure: failures.Failure) -> Worst | None:
    with merged.forgetting(sweep):
        amounts = failure.amount(sweep)
        values = np.ravel(sweep[failure.column.name])
    if not (amounts > omitted.ROUNDING).any():
        return None
    p = int(np.nanargmax(amounts))
    value = float(values[p])
    if sweep.points == 1:
        return Worst(failure.column, value, p, "", value)
    runs = np.append(sweep._at([p]).array[failure.column.name], value)
    extreme = np.nanmin(runs) if failure.good else np.nanmax(runs)
    return Worst(failure.column, value, p, _place(sweep, p), float(extreme))


def _place(sweep: Sweep, point: int) -> str:
    return ", ".join(f"{d}={units.value_text(v, sweep.field(d))}" for d, v in sweep.point(point).items())


def _unseen(sweep: Sweep, shown: list[str]) -> list[str]:
    """Lines with the failures other than those whose columns are shown in full."""
    said = [
        f"{one.column.name} {one.text(one.column)}" for one in worst(sweep) if one.column.name not in shown
    ]
    return textwrap.wrap(f"failures: {'; '.join(said)}", WIDTH, subsequent_indent="  ") if said else []


def describe_designs(sweep: Sweep, most: int = design_table.ROWS_MAX) -> list[str]:
    """The table of a test bed with at most so many rows, and the failures that it does not show."""
    points = design_table.choose_points(sweep, most)
    shown = design_table.make(sweep, points)
    unseen = _unseen(sweep, list(shown.results) if len(points) == sweep.points else [])
    return [
        *design_table.format_lines(shown),
        *unseen,
        *run_length.remarks(sweep, shown.results),
        *assumptions.format_lines(sweep),
        *_remark_on_nodes(sweep.model),
    ]


def _remark_on_nodes(model: Model) -> list[str]:
    """Say why `lost` is empty if a design of a test bed is a class of nodes."""
    if not (model._node_designs and model._hosts_design):
        return []
    return ["lost is not known for a class of nodes; see stale_fraction and is_linearizable."]


def table(sweep: Sweep) -> str:
    """The columns that change most, at all points, or at some if there are many."""
    if sweep.model._summary:
        method = design_table.format_footer(sweep, len(design_table.choose_points(sweep)))
        remarks = sweep._remarks_on([design_table.find_tail(sweep.model)])
        return "\n".join([repr(sweep)[1:].removesuffix(">"), *describe_designs(sweep), method, *remarks])
    spots = np.linspace(0, sweep.points - 1, min(sweep.points, ROWS_MAX)).round().astype(int).tolist()
    if varied.sample_text(sweep):  # evenly spaced points of a Sobol sequence resemble each other
        spots = list(range(len(spots)))
    part = sweep if len(spots) == sweep.points else sweep._at(spots)
    names = shown_columns(sweep, COLUMNS_MAX)
    names = list(dict.fromkeys([*names[:2], *shown_counters(part), *names[2:]]))
    inputs, hidden = _inputs(sweep, spots)
    fitting = _fitting(inputs + _marks(sweep, spots, names), {name: _column(part, name) for name in names})
    columns = [*inputs, *fitting.values(), *_marks(sweep, spots, list(fitting))]
    notes = [f"{len(spots)} of {sweep.points} points"] if len(spots) < sweep.points else []
    if not sweep.model.exact and sweep.reps > 1:
        notes.append(f"{100 * sweep.confidence:g} % intervals")
    if (count := len(sweep.model.columns)) > len(fitting):
        notes.append(f'frame() has all {count} columns, and sweep[["a", "b"]] those you name')
    more = textwrap.wrap(f"also varied: {', '.join(hidden)}", WIDTH) if hidden else []
    rows = text_table(zip(*columns, strict=True), width=max(WIDTH, (CELL_MAX + 2) * len(columns)))
    names = list(fitting)
    more += _unseen(sweep, names if len(spots) == sweep.points else [])
    more += run_length.remarks(sweep, [*names, *(one.column.name for one in worst(sweep))])
    more += assumptions.format_lines(sweep)
    more += undefined.remarks(part) + limits.remarks(part, names)
    more += failures.remark_on_violations(sweep.model, names + [one.column.name for one in worst(sweep)])
    footer = ["; ".join(notes)] if notes else []
    return "\n".join([repr(sweep)[1:].removesuffix(">"), rows, *footer, *more, *sweep._remarks_on(names)])


def _marks(sweep: Sweep, spots: list[int], shown: list[str]) -> list[list[str]]:
    """A heading and a text for each point, of what `shown` leaves out, the good runs and the warnings."""
    columns = omitted.make_table_columns(sweep, shown, spots) | warned.make_table_columns(sweep.data, spots)
    return [[heading, *texts] for heading, texts in columns.items()]


def _column(part: Sweep, name: str) -> list[str]:
    """A heading and a text for each point."""
    head = units.with_unit(name, units.field_unit(cells.fit_column(part, name, range(part.points))))
    return [head, *cells.texts(part, name, range(part.points))]


def _fitting(inputs: list[list[str]], columns: dict[str, list[str]]) -> dict[str, list[str]]:
    """The first column, and the others that have room."""
    found: dict[str, list[str]] = {}
    for name, texts in columns.items():
        if not found or sum(max(map(len, one)) + 2 for one in (*inputs, *found.values(), texts)) <= WIDTH + 2:
            found[name] = texts
    return found


def _inputs(sweep: Sweep, spots: list[int]) -> tuple[list[list[str]], list[str]]:
    """A heading and a text for each point, of each dimension and of the parameters of a design that have
    room; and the names of its other parameters."""
    points = [sweep.point(p) for p in spots]
    values = {dim: [point[dim] for point in points] for dim in sweep.dims}
    for name, (dim, _) in sweep.aux.items():
        if dim == varied.POINT:
            values[name] = varied.at(sweep, name, spots).tolist()
    texts = {name: [units.value_text(v, sweep.field(name)) for v in some] for name, some in values.items()}
    columns = [
        [name, *(text if len(text) <= CELL_MAX else text[: CELL_MAX - 3] + "..." for text in some)]
        for name, some in texts.items()
    ]
    ends = np.cumsum([max(map(len, column)) + 2 for column in columns])
    count = max(len(sweep.dims) + DESIGN_LEAST, int((ends <= INPUTS_WIDTH).sum()))
    return columns[:count], list(texts)[count:]


def summary(sweep: Sweep) -> str:
    """A short description, with the main column at the first, middle and last point."""
    if sweep.model._summary:
        return table(sweep)
    names = [sweep.main_column, *shown_counters(sweep)]
    lines = [repr(sweep)[1:-1]]
    spots = sorted({0, sweep.points // 2, sweep.points - 1})
    marks = omitted.make_table_columns(sweep, names, spots) | warned.make_table_columns(sweep.data, spots)
    for name in names:
        rows = []
        known, column = sweep._at(spots).theory(name), sweep.column(name)
        for k, (p, text) in enumerate(zip(spots, cells.texts(sweep, name, spots, unit=True), strict=True)):
            closed = "" if known is None or np.isnan(known[k]) else float(known[k])
            at = _place(sweep, p)
            theory = closed if closed == "" else units.value_text(closed, column)
            rows.append((at or "one point", text, theory, *(texts[k] for texts in marks.values())))
        heading = "" if known is None else limits.theory_name(sweep, column)
        lines.append(text_table(rows, ("point", name, heading, *marks)))
        if known is not None:
            lines += dict.fromkeys(filter(None, sweep._at(spots).why_no_theory(name)))
    lines += undefined.remarks(sweep._at(spots)) + limits.remarks(sweep, names, spots)
    lines += run_length.remarks(sweep, names)
    others = len(sweep.model.columns) - len(names)
    if sweep.points > len(spots) or others:
        lines.append(
            f"{len(spots)} of {plural(sweep.points, 'point')} and "
            f"{len(names)} of {len(names) + others} columns; frame() has all"
        )
    if not sweep.model.exact and sweep.reps > 1:
        random = "common random numbers" if sweep.crn else "independent points"
        lines.append(
            f"{sweep.reps} repetitions, {100 * sweep.confidence:g} % intervals, seed {sweep.seed}, {random}"
        )
    if sweep.data.failures:
        p, r, code, text = sweep.data.failures[0]
        lines.append(
            f"{plural(len(sweep.data.failures), 'row')} failed; the first: point {p}, rep {r}: {code}: {text}"
        )
        with contextlib.suppress(ValueError):  # not every row has a recipe
            lines.append(f"repeat it with: {sweep.recipe(p, r)}")
    lines += assumptions.format_lines(sweep, in_full=True)
    return "\n".join(lines + sweep._remarks_on(names))


def _value_of_run(run: Any, name: str) -> str:
    value, column = run[name], run.column(name)
    about = {"low": value, "high": value} if column.choices else run.stats(name)
    return units.interval_text(value, about["low"], about["high"], column)


def _failures_of_run(run: Any) -> list[str]:
    failed = [
        f"{one.column.name} = {units.value_text(run[one.column.name], one.column)}"
        for one in failures.of_result(run)
    ]
    return textwrap.wrap(f"failures: {', '.join(failed)}", WIDTH, subsequent_indent="  ") if failed else []


def table_of_run(run: Any) -> str:
    """The headline metric of a Run and a few others, and its failures."""
    main = [] if run._is_unchecked and not run.model._recorded_columns else [run.main_column]
    names = list(dict.fromkeys([*main, *list_run_columns(run, COLUMNS_MAX), *shown_counters(run)]))
    if run.model._summary:
        shown = run.model._summary + design_table.list_traits(run.model)
        rows = text_table((name, *design_table.format_column(run, name)) for name in shown)
        names = [design_table.find_tail(run.model)]
    else:
        rows = text_table((name, _value_of_run(run, name)) for name in names)
    notes = [f"summary() has all {len(run.metrics)} columns", *_failures_of_run(run)]
    failed = [one.column.name for one in failures.of_result(run)]
    notes += run_length.remarks(run, names + failed)
    notes += assumptions.format_lines(run)
    notes += limits.remark_on_one_run(run, names)
    notes += failures.remark_on_violations(run.model, names + failed)
    notes += _remark_on_nodes(run.model)
    return "\n".join([repr(run)[1:-1], rows, *notes, *run._remarks_on(names)])


def of_run(run: Any) -> str:
    """The summary of a Run."""
    given = run.changed
    head = ", ".join(f"{k}={units.value_text(v, run.field(k))}" for k, v in given.items()) or "all defaults"
    theory, rows = run.theory, []
    for name in run.metrics:
        column, text = run.column(name), _value_of_run(run, name)
        rows.append((name, text, units.value_text(theory[name], column) if name in theory else ""))
    header = ("column", "value", "closed form" if theory else "")
    head = f"{run.model.name}: {short(head, 80)[1:-1] if len(head) > 80 else head}"
    said = _failures_of_run(run) + run_length.remarks(run, run.metrics)
    said += assumptions.format_lines(run, in_full=True)
    remarks = run._remarks_on([run.main_column, *run.metrics])
    return "\n".join([head, *said, text_table(rows, header), *theory.reasons(), *remarks])
