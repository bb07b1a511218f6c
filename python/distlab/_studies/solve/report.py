"""The answer of `solve` as text, as HTML and as a picture."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import TYPE_CHECKING, NamedTuple

from distlab._base import units
from distlab._markup import markup
from distlab._markup.report import Report, Style, Table, numeric, plain
from distlab._studies.solve.line import FAILED
from distlab._studies.space import failures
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


def _measured(found: Solution, column: str, mean: float, low: float, high: float) -> str:
    about = found.model.column(column)
    if found.sweep is None or _goals.is_extreme(found.model, column):
        return units.value_text(mean, about)
    scale = units.field_factor(about)
    return units.joined(units.with_interval(mean * scale, low * scale, high * scale), units.field_unit(about))


def _both(found: Solution, column: str) -> list[str]:
    """A column at the neighbour and at the answer."""
    assert found.sweep is not None
    means, ends = found.sweep[column], found.sweep.ci(column)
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


def _reached(found: Solution) -> str:
    """The column of the target at the answer."""
    if found.sweep is None:
        return units.value_text(found.reached, found.model.column(found.column))
    return _both(found, found.column)[1]


def remark(found: Solution) -> str:
    """The sentence about failed requests, or nothing."""
    return failures.sentence(found.model, found.latency, found.failed_share) if found.latency else ""


def of(found: Solution) -> Report:
    """The answer with what the neighbour would give, each goal, and the failed requests."""
    other = _neighbour(found)

    def values(column: str, alone: str) -> list[str]:
        return _both(found, column)[::-1] if other else [alone]

    def said(column: str, cells: list[str]) -> str:
        return f"{column} is {cells[0]}" + (f" ({cells[1]} with {other})" if other else "")

    def wanted(column: str, sign: str, limit: float) -> str:
        return f"{sign} {units.value_text(limit, found.model.column(column))}"

    cells = values(found.column, _reached(found))
    report = Report(f"{answer(found)}: {said(found.column, cells)}")
    rows = [[found.column, wanted(found.column, found.sign or "reaches", found.target), *cells]]
    sentences = []
    for goal, one in zip(found.goals, findings(found), strict=True):
        cells = values(one.column, _measured(found, *one[1:5]))
        verdict = "is undecided" if one.verdict == "undecided" else one.verdict
        rows.append([one.column, wanted(one.column, goal.sign, goal.limit), *cells, one.verdict])
        sentences.append(f"{one.goal} {verdict}: {said(one.column, cells)}")
    settings = [setting(found), f"{found.vary} = {other}"] if other else [setting(found)]
    styles: list[Style] = [markup.code, plain, *(numeric for _ in settings)]
    head = ["column", "wanted", *settings]
    if found.goals:
        head.append("verdict")
        rows[0].append("")
    report.table(Table(head, rows, styles), sentences)
    report.paragraphs(*found.notes)
    report.paragraphs(remark(found), bold=True)
    how = "exact"
    if found.sweep is not None:
        how = f"{found.sweep.reps} repetitions, {100 * found.sweep.confidence:g} % intervals"
    report.footer(f"{found.model.name}, {how}")
    return report


def picture(found: Solution, ax: Axes | None) -> Picture | Axes:
    """A panel for the target, for the column of each goal, and for the failed requests."""
    from distlab._studies.solve import plot as solution

    if not found.curves:
        raise ValueError("this solution comes from an earlier version and has no curve; call dl.solve again")
    model, panels = found.model, []
    limits = [(found.column, found.sign, found.target), *((g.column, g.sign, g.limit) for g in found.goals)]
    for name in dict.fromkeys(column for column, _, _ in limits):
        own = [(sign, limit) for column, sign, limit in limits if column == name]
        panels.append(solution.Panel(model.column(name), found.curves[name], own))
    beside = found.latency and failures.column_beside(model, found.latency)
    if beside and beside not in found.curves and (found.curves[FAILED][:, 1] > failures.ROUNDING).any():
        panels.append(solution.Panel({"name": "failed", "display": "%"}, found.curves[FAILED], []))
    how = "exact" if found.sweep is None else f"bands: {100 * found.sweep.confidence:g} % intervals"
    note = " · ".join(filter(None, [model.name, how, remark(found)]))
    return solution.draw(ax, model.field(found.vary), found.value, panels, answer(found), note)
