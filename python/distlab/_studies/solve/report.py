"""The answer of `solve` as text, as HTML and as a picture."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import TYPE_CHECKING, NamedTuple

from distlab._base import units
from distlab._base.descriptors import Column
from distlab._base.notices import Code
from distlab._diagnostics.studies import format_warnings
from distlab._markup.report import Report, Style, Table, numeric, plain
from distlab._outputs import omitted, unanswered
from distlab._studies import wording
from distlab._studies.solve.line import FAILED
from distlab._studies.space import cautions
from distlab._studies.space import goals as _goals

if TYPE_CHECKING:
    from distlab._base.aliases import Axes
    from distlab._base.style import Picture
    from distlab._studies.solve.solution import Solution


class Finding(NamedTuple):
    """A goal, and the estimate of its column at the answer (SI units).

    `low` and `high` are NaN if there is no confidence interval.
    """

    goal: str
    column: str
    value: float
    low: float
    high: float
    verdict: str


def findings(solution: Solution) -> list[Finding]:
    """Each goal at the answer."""
    results = []
    for goal in solution.goals:
        curve = solution.curves[goal.column]
        mean, low, high = curve[curve[:, 0] == solution.value][0, 1:].tolist()
        verdict = (
            "holds" if solution.sweep is None else _goals.verdict(goal, solution.sweep, 1, solution._bounds)
        )
        results.append(Finding(goal.text, goal.column, mean, low, high, verdict))
    return results


def _format_measurement(solution: Solution, column: Column, mean: float, low: float, high: float) -> str:
    if solution.sweep is None or _goals.is_extreme(solution.model, column.name):
        return units.value_text(mean, column)
    column = units.fit_time(column, [mean])
    scale = units.field_factor(column)
    return units.joined(
        units.with_interval(mean * scale, low * scale, high * scale), units.field_unit(column)
    )


def _format_neighbour_and_answer(solution: Solution, column: Column) -> list[str]:
    """A column at the neighbour and at the answer."""
    assert solution.sweep is not None
    stats = unanswered.stats(solution.sweep, column.name, solution._bounds)
    estimates = zip(stats["mean"], stats["low"], stats["high"], strict=True)
    return [_format_measurement(solution, column, *estimate) for estimate in estimates]


def _neighbour(solution: Solution) -> str | None:
    field = solution.model.field(solution.vary)
    if solution.sweep is None or field.type != "int":
        return None
    return units.value_text(solution.sweep.coords[solution.vary][0].item(), field)


def _format_value_and_limits(solution: Solution) -> list[str]:
    """Format the answer and its two confidence limits, rounded to the digits that the interval supports."""
    field, (low, high) = solution.model.field(solution.vary), solution.interval
    if field.type == "int" or not low < high:
        return [units.value_text(number, field) for number in (solution.value, low, high)]
    field = units.fit_time(field, [solution.value])
    scale = units.field_factor(field)
    value, low, high = (scale * number for number in (solution.value, low, high))
    uncertainty = (high - low) / 2
    if math.isinf(uncertainty):
        uncertainty = abs(value) / 10 or 1.0
    # Keep a digit finer than the half-width; otherwise rounding outwards could double the interval.
    place = math.floor(math.log10(uncertainty / 3))

    def written(number: float, rounding: Callable[[float], int]) -> str:
        if math.isinf(number):
            return ""
        steps = rounding(number / 10.0**place)
        return units.joined(units.number(steps * 10.0**place, len(str(abs(steps)))), units.field_unit(field))

    return [written(value, round), written(low, math.floor), written(high, math.ceil)]


def setting(solution: Solution) -> str:
    """Return the answer as an assignment, such as "servers = 14"."""
    return f"{solution.vary} = {_format_value_and_limits(solution)[0]}"


def answer(solution: Solution) -> str:
    """Return the answer as text with its confidence interval, unless the runs leave only one value."""
    if solution.sweep is None or not solution.interval[0] < solution.interval[1]:
        return setting(solution)
    (_, low, high), (no_low, no_high) = _format_value_and_limits(solution), map(math.isinf, solution.interval)
    limits = f"at most {high}" if no_low else f"at least {low}" if no_high else f"{low} to {high}"
    level = f"{100 * solution.sweep.confidence:g} % interval"
    return f"{setting(solution)} ({level}: {'no limits' if no_low and no_high else limits})"


def _cells(solution: Solution, words: wording.Wording, goal: Finding | None = None) -> list[str]:
    """Return table cells with a column's value at the answer and, if there is one, at its neighbour.

    The column is that of `goal`, or by default that of the target.
    """
    column = words.shown(solution.model.column(goal.column if goal else solution.column))
    if _neighbour(solution):
        return _format_neighbour_and_answer(solution, column)[::-1]
    if goal:
        return [_format_measurement(solution, column, goal.value, goal.low, goal.high)]
    return [
        units.value_text(solution.reached, column)
        if solution.sweep is None
        else _format_neighbour_and_answer(solution, column)[1]
    ]


def remark(solution: Solution) -> str:
    """The sentence about failed requests, or nothing."""
    model, latency = solution.model, solution.latency
    if latency is None:
        return ""
    return unanswered.sentence(model, latency, solution.failed_share, solution._counts_failures)


def of(solution: Solution) -> Report:
    """Return the report: the answer and its neighbour's result, each goal, and the failed requests."""
    neighbour = _neighbour(solution)

    def said(column: str, cells: list[str]) -> str:
        return f"{column} is {cells[0]}" + (f" ({cells[1]} with {neighbour})" if neighbour else "")

    def row(column: str, sign: str, limit: float, goal: Finding | None = None) -> list[str]:
        description = units.in_percent(solution.model.column(column))
        wanted = f"{sign} {units.value_text(limit, description, 9)}"
        return [wording.HTML.name(description), wanted, *_cells(solution, wording.HTML, goal)]

    report = Report(f"{answer(solution)}: {said(solution.column, _cells(solution, wording.TEXT))}")
    rows = [row(solution.column, solution.sign or "reaches", solution.target)]
    sentences = []
    for goal, finding in zip(solution.goals, findings(solution), strict=True):
        verdict = "is undecided" if finding.verdict == "undecided" else finding.verdict
        rows.append([*row(finding.column, goal.sign, goal.limit, finding), finding.verdict])
        sentences.append(
            f"{finding.goal} {verdict}: {said(finding.column, _cells(solution, wording.TEXT, finding))}"
        )
    settings = [setting(solution), f"{solution.vary} = {neighbour}"] if neighbour else [setting(solution)]
    styles: list[Style] = [wording.labelled, plain, *(numeric for _ in settings)]
    head = ["column", "wanted", *settings]
    if solution.goals:
        head.append("verdict")
        rows[0].append("")
    report.table(Table(head, rows, styles), sentences)
    explained: list[Code] = ["precision"]
    if solution.sweep is not None and 1 in cautions.unsettled(solution.sweep):  # point 1 is the answer
        explained.append("unsettled")
    report.paragraphs(*solution.notes, *format_warnings(solution.warnings, explained))
    report.paragraphs(remark(solution), bold=True)
    method = "exact"
    if solution.sweep is not None:
        method = f"{solution.sweep.reps} repetitions, {100 * solution.sweep.confidence:g} % intervals"
    report.footer(f"{solution.model.name}, {method}")
    return report


def picture(result: Solution, ax: Axes | None, slide: bool) -> Picture | Axes:
    """A panel for the target, for the column of each goal, and for the failed requests."""
    from distlab._studies.solve import plot as solution

    if not result.curves:
        raise ValueError("this solution comes from an earlier version and has no curve; call dl.solve again")
    model, panels = result.model, []
    limits = [
        (result.column, result.sign, result.target),
        *((g.column, g.sign, g.limit) for g in result.goals),
    ]
    for name in dict.fromkeys(column for column, _, _ in limits):
        column_limits = [(sign, limit) for column, sign, limit in limits if column == name]
        panel = solution.Panel(model.column(name), result.curves[name], column_limits)
        rule = omitted.left_out(model, name)
        # The caller's axes have no extra panel for the failures.
        if ax is not None and rule and name == result.latency:
            panel = panel._replace(failed=result.curves[FAILED][:, 1], failure=rule.what)
        panels.append(panel)
    failure_column = result.latency and omitted.column_beside(model, result.latency)
    if (
        failure_column
        and failure_column not in result.curves
        and (result.curves[FAILED][:, 1] > omitted.ROUNDING).any()
    ):
        panels.append(solution.Panel(Column(name="failed", share=True), result.curves[FAILED], []))
    method = "exact" if result.sweep is None else f"bands: {100 * result.sweep.confidence:g} % intervals"
    note = " · ".join(filter(None, [model.name, method, remark(result)]))
    return solution.draw(ax, model.field(result.vary), result.value, panels, answer(result), note, slide)
