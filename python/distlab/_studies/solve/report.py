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
from distlab._studies import wording
from distlab._studies.solve.line import FAILED
from distlab._studies.space import cautions, failures
from distlab._studies.space import goals as _goals

if TYPE_CHECKING:
    from distlab._base.aliases import Axes
    from distlab._base.style import Picture
    from distlab._studies.solve.solution import Solution


class Finding(NamedTuple):
    """A column at the answer (SI units), and the goal that names it. NaN: there is no interval."""

    goal: str
    column: str
    value: float
    low: float
    high: float
    verdict: str


def findings(found: Solution) -> list[Finding]:
    """Each goal at the answer."""
    out = []
    for goal in found.goals:
        curve = found.curves[goal.column]
        mean, low, high = curve[curve[:, 0] == found.value][0, 1:].tolist()
        verdict = "holds" if found.sweep is None else _goals.verdict(goal, found.sweep, 1)
        out.append(Finding(goal.text, goal.column, mean, low, high, verdict))
    return out


def _measured(found: Solution, about: Column, mean: float, low: float, high: float) -> str:
    if found.sweep is None or _goals.is_extreme(found.model, about.name):
        return units.value_text(mean, about)
    scale = units.field_factor(about)
    return units.joined(units.with_interval(mean * scale, low * scale, high * scale), units.field_unit(about))


def _both(found: Solution, column: Column) -> list[str]:
    """A column at the neighbour and at the answer."""
    assert found.sweep is not None
    means, ends = found.sweep[column.name], found.sweep.ci(column.name)
    return [_measured(found, column, mean, *pair) for mean, pair in zip(means, ends, strict=True)]


def _neighbour(found: Solution) -> str | None:
    field = found.model.field(found.vary)
    if found.sweep is None or field.type != "int":
        return None
    return units.value_text(found.sweep.coords[found.vary][0].item(), field)


def _rounded(found: Solution) -> list[str]:
    """The value and its limits, without the digits that the interval leaves open."""
    field, (low, high) = found.model.field(found.vary), found.interval
    if field.type == "int" or not low < high:
        return [units.value_text(number, field) for number in (found.value, low, high)]
    scale = units.field_factor(field)
    value, low, high = (scale * number for number in (found.value, low, high))
    doubt = (high - low) / 2
    if math.isinf(doubt):
        doubt = abs(value) / 10 or 1.0
    place = math.floor(math.log10(doubt / 3))  # or rounding outwards could double the width

    def written(number: float, rounding: Callable[[float], int]) -> str:
        if math.isinf(number):
            return ""
        steps = rounding(number / 10.0**place)
        return units.joined(units.number(steps * 10.0**place, len(str(abs(steps)))), units.field_unit(field))

    return [written(value, round), written(low, math.floor), written(high, math.ceil)]


def setting(found: Solution) -> str:
    """Such as "servers = 14"."""
    return f"{found.vary} = {_rounded(found)[0]}"


def answer(found: Solution) -> str:
    """The same with its interval, unless the runs leave only one value."""
    if found.sweep is None or not found.interval[0] < found.interval[1]:
        return setting(found)
    (_, low, high), (no_low, no_high) = _rounded(found), map(math.isinf, found.interval)
    limits = f"at most {high}" if no_low else f"at least {low}" if no_high else f"{low} to {high}"
    level = f"{100 * found.sweep.confidence:g} % interval"
    return f"{setting(found)} ({level}: {'no limits' if no_low and no_high else limits})"


def _cells(found: Solution, words: wording.Wording, goal: Finding | None = None) -> list[str]:
    """The column of a goal, or else of the target, at the answer and at its neighbour if it has one."""
    about = words.shown(found.model.column(goal.column if goal else found.column))
    if _neighbour(found):
        return _both(found, about)[::-1]
    if goal:
        return [_measured(found, about, goal.value, goal.low, goal.high)]
    return [units.value_text(found.reached, about) if found.sweep is None else _both(found, about)[1]]


def remark(found: Solution) -> str:
    """The sentence about failed requests, or nothing."""
    return failures.sentence(found.model, found.latency, found.failed_share) if found.latency else ""


def of(found: Solution) -> Report:
    """The answer with what the neighbour would give, each goal, and the failed requests."""
    other = _neighbour(found)

    def said(column: str, cells: list[str]) -> str:
        return f"{column} is {cells[0]}" + (f" ({cells[1]} with {other})" if other else "")

    def row(column: str, sign: str, limit: float, goal: Finding | None = None) -> list[str]:
        about = units.in_percent(found.model.column(column))
        wanted = f"{sign} {units.value_text(limit, about, 9)}"
        return [wording.HTML.name(about), wanted, *_cells(found, wording.HTML, goal)]

    report = Report(f"{answer(found)}: {said(found.column, _cells(found, wording.TEXT))}")
    rows = [row(found.column, found.sign or "reaches", found.target)]
    sentences = []
    for goal, one in zip(found.goals, findings(found), strict=True):
        verdict = "is undecided" if one.verdict == "undecided" else one.verdict
        rows.append([*row(one.column, goal.sign, goal.limit, one), one.verdict])
        sentences.append(f"{one.goal} {verdict}: {said(one.column, _cells(found, wording.TEXT, one))}")
    settings = [setting(found), f"{found.vary} = {other}"] if other else [setting(found)]
    styles: list[Style] = [wording.labelled, plain, *(numeric for _ in settings)]
    head = ["column", "wanted", *settings]
    if found.goals:
        head.append("verdict")
        rows[0].append("")
    report.table(Table(head, rows, styles), sentences)
    explained: list[Code] = ["study"]
    if found.sweep is not None and 1 in cautions.unsettled(found.sweep):  # point 1 is the answer
        explained.append("unsettled")
    report.paragraphs(*found.notes, *format_warnings(found.warnings, explained))
    report.paragraphs(remark(found), bold=True)
    how = "exact"
    if found.sweep is not None:
        how = f"{found.sweep.reps} repetitions, {100 * found.sweep.confidence:g} % intervals"
    report.footer(f"{found.model.name}, {how}")
    return report


def picture(found: Solution, ax: Axes | None, slide: bool) -> Picture | Axes:
    """A panel for the target, for the column of each goal, and for the failed requests."""
    from distlab._studies.solve import plot as solution

    if not found.curves:
        raise ValueError("this solution comes from an earlier version and has no curve; call dl.solve again")
    model, panels = found.model, []
    limits = [(found.column, found.sign, found.target), *((g.column, g.sign, g.limit) for g in found.goals)]
    for name in dict.fromkeys(column for column, _, _ in limits):
        own = [(sign, limit) for column, sign, limit in limits if column == name]
        panel = solution.Panel(model.column(name), found.curves[name], own)
        rule = failures.left_out(model, name)
        if ax is not None and rule and name == found.latency:  # no panel below it shows the failures
            panel = panel._replace(failed=found.curves[FAILED][:, 1], failure=rule.what)
        panels.append(panel)
    beside = found.latency and failures.column_beside(model, found.latency)
    if beside and beside not in found.curves and (found.curves[FAILED][:, 1] > failures.ROUNDING).any():
        panels.append(solution.Panel(Column(name="failed", share=True), found.curves[FAILED], []))
    how = "exact" if found.sweep is None else f"bands: {100 * found.sweep.confidence:g} % intervals"
    note = " · ".join(filter(None, [model.name, how, remark(found)]))
    return solution.draw(ax, model.field(found.vary), found.value, panels, answer(found), note, slide)
