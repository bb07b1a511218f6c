"""A Pareto front as records, as text, as HTML and as a picture."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import intervals, units
from distlab._base.descriptors import Column, Field
from distlab._diagnostics.studies import format_warnings
from distlab._markup.report import Report, Table, numeric
from distlab._outputs import omitted, unanswered
from distlab._studies import wording
from distlab._studies.optimise.front_search import thinned

if TYPE_CHECKING:
    from distlab._base.aliases import Axes
    from distlab._base.style import Picture
    from distlab._studies.optimise.confirm import Check, Value
    from distlab._studies.optimise.front import ParetoFront

WIDTH = 110  # column at which sentences are wrapped
FAILED_LEAST = 0.001  # a picture shows the share of failed requests if it is at least this
TIE = "~"


class Measure(NamedTuple):
    """One of the two costs, for display. `about` has its name and unit; `sign` is -1 for "-goodput"."""

    text: str
    about: Mapping[str, Any]
    sign: int


def _numbered(front: ParetoFront) -> Iterator[tuple[int, bool, Check]]:
    """Yield (index on the front, whether it is a tie with that point, check) for all points and ties."""
    for number, (point, ties) in enumerate(zip(front.points, front.ties, strict=True)):
        yield number, False, point
        yield from ((number, True, tie) for tie in ties)


def _verdict(check: Check) -> str:
    return "holds" if check.holds else "undecided" if check.meets else "fails"


def record(front: ParetoFront, check: Check) -> dict[str, Any]:
    """The settings of one point, and its results with their intervals."""
    row: dict[str, Any] = {
        factor.name: factor.value(number) if factor.ordered else factor.text(number)
        for factor, number in zip(front.factors, check.point, strict=True)
    }
    for label, value in (*zip(("cost", "against"), check.costs, strict=True), *check.results.items()):
        name = f"{label}_result" if label in row else label
        row |= {name: value.value, f"{name}_low": value.low, f"{name}_high": value.high}
    row |= {} if check.failed is None else {"failed_share": check.failed}
    return row | ({"goals": _verdict(check)} if front.goals else {})


def records(front: ParetoFront) -> list[dict[str, Any]]:
    """Return a `record` for each point of the front and each tie."""
    return [{"point": k, "tie": tie} | record(front, check) for k, tie, check in _numbered(front)]


def _cell(value: Value, description: Mapping[str, Any], sign: int = 1) -> str:
    scale = sign * units.field_factor(description)
    low, high = sorted((value.low * scale, value.high * scale))
    if getattr(description, "kind", "") in intervals.EXTREMES or not (
        low < high and math.isfinite(value.value)
    ):
        return units.value_text(sign * value.value, description, unit=False)
    return units.with_interval(value.value * scale, low, high)


def _column(
    words: wording.Wording, description: Mapping[str, Any], values: list[Value], sign: int = 1
) -> list[str]:
    """Return a column of the table: its heading, then a cell for each value."""
    description = (
        words.shown(description) if isinstance(description, Column) else words.shown(Field(description))
    )
    description = units.fit_time(description, [value.value for value in values])
    return [
        words.name(description, unit=units.field_unit(description)),
        *(_cell(value, description, sign) for value in values),
    ]


def _table(front: ParetoFront, words: wording.Wording) -> Table:
    """Return the table of the front's points and their ties. An empty front shows the nearest point."""
    numbered = list(_numbered(front)) or [(0, False, check) for check in filter(None, [front.nearest])]
    checks = [check for *_, check in numbered]
    names = [factor.name for factor in front.factors]
    index = ["index", *(f"{TIE}{k}" if tie else str(k) for k, tie, _ in numbered)]
    columns = [index if front.found else [""] * len(index)]
    for k, (_, description, sign) in enumerate(front.measures):
        if description["name"] not in names or "metric" in description:
            columns.append(_column(words, description, [check.costs[k] for check in checks], sign))
    for k, factor in enumerate(words.factors(front.factors)):
        columns.append([words.name(factor.field), *(factor.text(check.point[k]) for check in checks)])
    shown = [measure.about["name"] for measure in front.measures]
    for name in (name for name in checks[0].results if name not in shown):
        description = front.model.column(name)
        columns.append(_column(words, description, [check.results[name] for check in checks]))
    if any((check.failed or 0) > omitted.ROUNDING for check in checks):
        columns.append(["failed", *(omitted.percent(check.failed or 0) for check in checks)])
    if not all(check.holds for check in checks):
        columns.append(["goals", *map(_verdict, checks)])
    head, *rows = map(list, zip(*columns, strict=True))
    ties = [k for k, (_, tie, _) in enumerate(numbered) if tie]
    return Table(head, rows, [numeric] * len(head), shorten=True, faint=ties)


def _title(front: ParetoFront) -> str:
    first, second = (f"{'more' if m.sign < 0 else 'less'} {m.about['name']}" for m in front.measures)
    if front.found:
        return (
            f"{front.model.name}: {len(front)} point{'s' if len(front) != 1 else ''} "
            f"between {first} and {second}"
        )
    wanted = "meets the goals" if front.goals else "has both costs"
    return f"{front.model.name}: no setting that was tried {wanted}; this one came nearest"


def _question(front: ParetoFront) -> list[str]:
    named = zip(("cost", "against"), front.measures, strict=True)
    formulas = {name: measure.text for name, measure in named if measure.about["name"] == name}
    # A lambda is named after its argument, "cost" or "against". A line "cost = cost" would say nothing.
    lines = [f"{name} = {text}" for name, text in formulas.items() if text != name]
    return lines + ([f"goals: {', '.join(goal.text for goal in front.goals)}"] if front.goals else [])


def _describe_method(front: ParetoFront) -> str:
    check = front.nearest or front.points[0]
    if front.model.exact:
        return f"exact, {front.runs} runs"
    level = units.number(100 * check.confidence)
    return (
        f"{level} % intervals from {check.reps} seeds that the search has not seen, {front.runs} runs in all"
    )


def _latency(front: ParetoFront) -> str | None:
    names = (front.nearest or front[0]).results
    return next((name for name in names if omitted.left_out(front.model, name)), None)


def _describe_failures(front: ParetoFront) -> str:
    """The sentence about failed requests, or nothing."""
    checks = front.points or tuple(filter(None, [front.nearest]))
    latency = _latency(front)
    shares = np.array([check.failed or 0 for check in checks])
    if latency is None:
        return ""
    text = unanswered.sentence(front.model, latency, shares, checks[0].counts_failures)
    if text and checks[0].counts_failures and not front.points:
        return f"{text.removesuffix('.')}; {unanswered.advise(front.model, latency)}."
    return text


def _remarks(front: ParetoFront) -> list[str]:
    remarks = [_describe_failures(front)]
    if front.nearest and front.nearest.missed:
        remarks.append(f"It misses {' and '.join(front.nearest.missed)}.")
    if any(front.ties):
        equal = "is as good as" if front.model.exact else "cannot be told apart from"
        remarks.append(
            f"{TIE} marks a tie: it costs no less than the point with that index, and its "
            f"{front.measures[1].about['name']} {equal} that point's."
        )
    if any(check.meets and not check.stands for *_, check in _numbered(front)):
        remarks.append("undecided: the estimates meet the goals, but a limit lies inside its interval.")
    return [*filter(None, remarks), *front.notes]


def make_report(front: ParetoFront) -> Report:
    """A table and a few sentences."""
    report = Report(_title(front), textwrap.TextWrapper(WIDTH).fill)
    report.notes(*_question(front), fill=False)
    report.gap()
    wording.add_table(report, lambda words: _table(front, words))
    report.gap()
    report.notes(_describe_method(front), *_remarks(front), *format_warnings(front.warnings))
    report.footer("`[0].settings` `.frame()` `.plot()`")
    return report


def _heading(measure: Measure) -> str:
    if "metric" in measure.about:
        return units.column_title(measure.about)
    if "type" in measure.about:
        return units.field_title(measure.about)
    name = measure.about["name"]
    return name.title() if measure.text == name else textwrap.shorten(measure.text, 60, placeholder=" …")


def picture(front: ParetoFront, ax: Axes | None, slide: bool) -> Picture | Axes:
    """The plot of a front."""
    from distlab._plots.scales import scale_of
    from distlab._studies.optimise import front_plot

    scale = np.array([measure.sign * units.field_factor(measure.about) for measure in front.measures])

    def places(checks: list[Check]) -> np.ndarray:
        return np.array([check.costs for check in checks], float).reshape(-1, 2, 3) * scale[:, None]

    titles = wording.titles(front.factors)
    factors = wording.HTML.factors(front.factors)
    key = {
        titles[factor.name]: [factor.text(check.point[k]) for check in front]
        for k, factor in enumerate(factors)
    }
    shares = [check.failed or 0 for check in front]
    if max(shares, default=0) >= FAILED_LEAST:
        key["Failed"] = [omitted.percent(round(share, 3)) for share in shares]
    listed = thinned(
        np.array([c.costs for c in front]).reshape(-1, 2, 3)[..., 0], front_plot.capacity(key)
    ).tolist()
    key = {name: [texts[k] for k in listed] for name, texts in key.items()}
    meets = front.tried[:, 2] > 0
    data = front_plot.Front(
        places(list(front)),
        np.array([point.holds for point in front], bool),
        places([tie for ties in front.ties for tie in ties]),
        front.tried[meets, :2] * scale,
        front.tried[~meets, :2] * scale,
        listed,
        key,
    )
    parts = [front.model.name if front.found else _title(front).partition(";")[0]]
    parts += [", ".join(goal.text for goal in front.goals), _describe_method(front)]
    parts += ["" if front.model.exact else "grey: rough estimates of the search", _describe_failures(front)]
    note = " · ".join(filter(None, parts))
    x, y = (scale_of(Field(measure.about), _heading(measure)) for measure in front.measures)
    title = "Trade-off between " + " and ".join(
        units.in_sentence(_heading(measure)) for measure in front.measures
    )
    return front_plot.draw(ax, data, x, y, note=note, caption=_title(front), title=title, slide=slide)
