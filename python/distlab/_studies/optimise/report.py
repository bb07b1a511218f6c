"""An optimum as sentences, records, text, HTML and a picture."""

from __future__ import annotations

import math
import numbers
import textwrap
from collections.abc import Collection, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import intervals, units
from distlab._base.aliases import Array, Axes
from distlab._base.notices import Code
from distlab._base.word_lists import join_words
from distlab._diagnostics.studies import format_warnings
from distlab._inputs.call import resolve
from distlab._markup.report import Report, Table
from distlab._outputs import limits, omitted, unanswered
from distlab._studies import wording
from distlab._studies.space import goals as _goals

if TYPE_CHECKING:
    from distlab._base.style import Picture
    from distlab._inputs.model import Model
    from distlab._studies.optimise.confirm import Check, Value
    from distlab._studies.optimise.result import Optimum
    from distlab._studies.space.goals import Goal

WIDTH = 110  # column at which sentences are wrapped


def _answer_or_nearest(best: Optimum) -> Check:
    check = best.answer or best.nearest
    assert check is not None
    return check


def _format_value(value: Value, column: Mapping[str, Any] | None) -> str:
    if math.isnan(value.value):
        return "no value"
    is_extreme = getattr(column, "kind", "") in intervals.EXTREMES
    if is_extreme or not (value.low < value.high and math.isfinite(value.value)):
        return units.value_text(value.value, column or {})
    if getattr(column, "kind", "") == "count" and value.value == value.low == 0:
        # The upper limit would be huge, so it is omitted. A remark below the table explains the uncertainty.
        return "0 (none in any run)"
    fitted = units.fit_time(dict(column or {}), [value.value])
    scale = units.field_factor(fitted)
    text = units.with_interval(*(scale * number for number in value))
    return units.joined(text, units.field_unit(fitted))


def _format_cost(best: Optimum, check: Check) -> str:
    return _format_value(check.costs[0], best.cost_column)


def title(best: Optimum) -> str:
    """The answer in one line."""
    if best.answer is None:
        wanted = "meets the goals" if best.goals else "has a cost"
        return f"{best.model.name}: no setting{' that was tried' if best.untried != 0 else ''} {wanted}"
    cost = _format_cost(best, best.answer)
    if not best.goals:
        line = f"the lowest cost found is {cost}"
    elif best.confirmed:
        line = f"{'the goal holds' if len(best.goals) == 1 else 'the goals hold'} at a cost of {cost}"
    else:
        line = f"undecided whether the goals hold at a cost of {cost}"
    return f"{best.model.name}: {line}"


def _latency_column(best: Optimum) -> str:
    """Return the first result column that leaves out failed requests, such as a latency; "" if none does."""
    return next((name for name in _answer_or_nearest(best).results if omitted.left_out(best.model, name)), "")


def _describe_failures(best: Optimum) -> str:
    latency, check = _latency_column(best), _answer_or_nearest(best)
    text = latency and unanswered.sentence(best.model, latency, check.failed, check.counts_failures)
    if text and check.counts_failures and not best.found:
        return f"{text.removesuffix('.')}; {unanswered.advise(best.model, latency)}."
    return text


def _explain_first_failure(best: Optimum) -> str:
    """Return a sentence if a cheaper point has failed requests, and thus an infinite mean."""
    latency = _latency_column(best)
    reason = latency and unanswered.explain_missing_bound(best.model, latency)
    for check in (*best.neighbours.values(), *best.attempts) if reason and best.found else ():
        if check and check.counts_failures and check.failed and check.results[latency].value == math.inf:
            return f"Requests fail with {_describe_differences(best, check)}, and {reason}."
    return ""


def explain_unconfirmed(model: Model, goals: Sequence[Goal], check: Check) -> list[str]:
    """Why a point whose estimates meet the goals is not confirmed, and what would confirm it."""
    by_text = {goal.text: goal for goal in goals}
    sentences = [
        _goals.unproven(model, by_text[text], check.reps, reps) for text, reps in check.unproven.items()
    ]
    if any(map(math.isfinite, check.unproven.values())):
        sentences.append("Give that to dl.sweep with these settings, or raise runs_max beyond it.")
    if check.unsettled:
        sentences.append(f"It is not confirmed, because {check.unsettled}.")
    for goal in goals:
        end = check.results[goal.column][2 if "<" in goal.sign else 1]
        of_runs = _goals.is_about_the_runs(model, goal, check.results[goal.column])
        if math.isinf(end) and goal.text not in check.unproven and not of_runs:
            side = "upper" if end > 0 else "lower"
            sentences.append(f"{check.reps} runs of this length give {goal.column} no {side} limit.")
    return sentences


def _describe_method(best: Optimum) -> str:
    check = _answer_or_nearest(best)
    runs = f"{best.runs} of at most {best.runs_max} runs"
    if best.model.exact:
        return f"exact; {runs}"
    level = units.number(100 * check.confidence)
    return f"{level} % intervals from {check.reps} seeds that the search has not seen; {runs}"


def _describe_differences(best: Optimum, check: Check) -> str:
    pairs = zip(best.factors, check.point, _answer_or_nearest(best).point, strict=True)
    changes = [
        f"{factor.name} = {factor.text(number)}"
        for factor, number, answer_number in pairs
        if number != answer_number
    ]
    return ", ".join(changes) if len(changes) <= 4 else f"{len(changes)} other values"


def _is_clearly_cheaper(best: Optimum, check: Check) -> bool:
    return check.meets and check.costs[0].high < _answer_or_nearest(best).costs[0].low


def unconfirmed(best: Optimum) -> Check | None:
    """The cheapest check that costs less than the answer and whose estimates meet the goals."""
    others = [
        check
        for check in (*best.attempts, *best.neighbours.values())
        if check and _is_clearly_cheaper(best, check)
    ]
    return min(others, key=lambda check: check.cost) if best.found and others else None


def _caution_rare_violations(best: Optimum) -> str:
    """Return a caution that rare violations remain possible, or "" if it does not apply.

    It concerns goals such as "violations <= 0", which are checked only for the runs that were made.
    """
    check = _answer_or_nearest(best)
    model = best.model
    run_goals = [
        goal for goal in best.goals if _goals.is_about_the_runs(model, goal, check.results[goal.column])
    ]
    texts = [goal.text for goal in run_goals]
    if model.exact or not (best.found and texts):
        return ""
    risk = limits.other_runs(check.reps, check.confidence)
    return (
        f"No run broke {join_words(texts)}, but {check.reps} runs cannot rule out what happens in up to "
        f"{math.ceil(100 * risk)} % of all runs."
    )


def caution_short_runs(model: Model, check: Check) -> str:
    """The caution for a latency from fewer jobs than the model takes by default; otherwise empty."""
    jobs = check.settings.get("jobs")
    if check.settings.get("duration") and "duration" in model._stored_words and "jobs" in model.fields:
        plan = resolve(model, check.settings, check=False)
        jobs = model._derive(plan.rows, plan.pool)["jobs"].item()
    has_time_column = any(model.column(name).unit == "s" for name in check.results)
    if model.exact or not has_time_column or not isinstance(jobs, numbers.Real):
        return ""
    if not any(field.name == "jobs" and float(jobs) < field.default for field in model.fields):
        return ""
    return (
        f"Runs of {jobs:g} jobs begin with empty queues, which flatters settings that are close to their "
        "capacity: repeat those with more jobs."
    )


def notes(best: Optimum) -> list[str]:
    """What limits the answer."""
    check = _answer_or_nearest(best)
    sentences = [_describe_failures(best), _explain_first_failure(best)]
    if check.errors:
        sentences.append(f"{check.errors} of its {check.reps} runs ended with an error.")
    sentences += explain_unconfirmed(best.model, best.goals, check) if best.found else []
    if best.found and not check.stands:
        sentences.append(
            "The estimates meet the goals, but the intervals do not prove it: raise runs_max, or make the "
            "runs longer."
        )
    if not best.found and check.missed and "fails" not in check.verdicts.values() and not check.errors:
        sentences.append(
            "A limit lies inside its interval, so with more runs (runs_max) it may meet the goals."
        )
    if other := unconfirmed(best):
        sentences.append(
            f"With {_describe_differences(best, other)} the cost is {_format_cost(best, other)} and the "
            "estimates meet the goals too, but that is not confirmed: more runs (runs_max) or longer "
            "ones can decide."
        )
    if best.found and best.free:
        predicate = (
            "is not in the cost: its value" if len(best.free) == 1 else "are not in the cost: each value"
        )
        sentences.append(
            f"{join_words(best.free)} {predicate} is one that was tried, and others may do as well."
        )
    sentences += [_caution_rare_violations(best), caution_short_runs(best.model, check) if best.found else ""]
    for side in ("low", "high"):
        if names := [name for name in best.edges if best.edges[name] == side]:
            template = (
                "is at the {} end of its range" if len(names) == 1 else "are at the {} end of their ranges"
            )
            outcome = "have a cheaper answer" if best.found else "meet the goals"
            sentences.append(f"{join_words(names)} {template.format(side)}: a wider range may {outcome}.")
    points = "cheaper points" if best.found and not best.cost_needs_runs else "points"
    if best.untried is None:
        sentences.append(f"The search ran {len(best._points)} points; another seed can find a better one.")
    elif best.untried:
        sentences.append(f"{best.untried} of the {points} had no run; the search can miss a better one.")
    elif best.found:
        sentences.append(f"All {points} had at least one run.")
    return list(filter(None, sentences))


def _describe_neighbour(best: Optimum, check: Check | None, *, brief: bool = False) -> str:
    """What happens at a neighbour of the answer."""
    if check is None:
        return "not checked: no runs were left"
    if check.errors:
        return "ends with an error"
    for verdict, verb in (("fails", "breaks"), ("undecided", "may break")):
        if goals := [goal for goal in best.goals if check.verdicts[goal.text] == verdict]:
            if brief:
                return f"{verb} {goals[0].column}" + (f" and {len(goals) - 1} more" if len(goals) > 1 else "")
            column = best.model.column
            values = (units.value_text(check.results[g.column].value, column(g.column), 3) for g in goals)
            return f"{verb} " + ", ".join(f"{g.text} ({v})" for g, v in zip(goals, values, strict=True))
    if not check.meets:
        return "has no cost"
    if _is_clearly_cheaper(best, check):
        return "breaks no goal"
    answer_cost = _answer_or_nearest(best).costs[0]
    neighbour_cost = check.costs[0]
    if neighbour_cost.low > answer_cost.high:
        return "costs more"
    return (
        "costs about the same"
        if math.isfinite(answer_cost.high + neighbour_cost.high)
        else "may cost more or less"
    )


def _settings_table(best: Optimum, words: wording.Wording) -> Table:
    head = ["setting", "answer" if best.found else "nearest"]
    step = "one step away" if best.cost_needs_runs else "one step cheaper"
    head += [step, "cost", "effect"] if best.neighbours else []
    rows = []
    for k, factor in enumerate(words.factors(best.factors)):
        row = [words.name(factor.field), factor.text(_answer_or_nearest(best).point[k])]
        check = best.neighbours.get(factor.name)
        if factor.name in best.neighbours:
            row += [factor.text(check.point[k]), _format_cost(best, check)] if check else ["", ""]
            failed = (
                check
                and _latency_column(best)
                and omitted.phrase(best.model, _latency_column(best), check.failed)
            )
            row.append(_describe_neighbour(best, check) + (f"; {failed}" if failed else ""))
        rows.append(row + [""] * (len(head) - len(row)))
    return Table(head, rows, [wording.labelled], shorten=True)


def _results_table(best: Optimum, words: wording.Wording) -> Table:
    def row(name: str, typed: str, verdict: str) -> list[str]:
        column = words.shown(best.model.column(name))
        return [words.name(column, typed), _format_value(check.results[name], column), verdict]

    check = _answer_or_nearest(best)
    goal_columns = {goal.column for goal in best.goals}
    rows = [row(goal.column, goal.text, check.verdicts[goal.text]) for goal in best.goals]
    rows += [row(name, name, "") for name in check.results if name not in goal_columns]
    return Table(
        ["goal", "result", "verdict"] if best.goals else ["column", "result", ""],
        rows,
        [wording.labelled],
        shorten=True,
    )


def _definition(formula: str) -> str:
    """Return the line "cost = ...". It is empty for a lambda, whose name is just "cost"."""
    return "" if formula == "cost" else f"cost = {formula}"


def _question(best: Optimum) -> str:
    if best.nearest is None:
        return _definition(best.formula)
    missed = f" misses {join_words(best.nearest.missed)} and" if best.nearest.missed else ""
    nearest = f"The nearest{missed} costs {_format_cost(best, best.nearest)}"
    return "; ".join(filter(None, [nearest, _definition(best.formula)]))


def make_report(best: Optimum) -> Report:
    """Two tables and a few sentences."""
    report = Report(title(best), textwrap.TextWrapper(WIDTH).fill)
    report.notes(_question(best))
    for table in (partial(_settings_table, best), partial(_results_table, best)):
        if table(wording.TEXT).rows:
            report.gap()
            wording.add_table(report, table)
    report.gap()
    explained: list[Code] = ["unsettled"] if _answer_or_nearest(best).unsettled else []
    report.paragraphs(*notes(best), *format_warnings(best.warnings, explained))
    report.notes(_describe_method(best))
    report.footer("`.frame()` `.plot()`")
    return report


def settings_record(best: Optimum, point: Array) -> dict[str, Any]:
    """The settings of a point: numbers in SI units, and the labels of other choices."""
    pairs = zip(best.factors, point, strict=True)
    return {
        factor.name: factor.value(number) if factor.ordered else factor.text(number)
        for factor, number in pairs
    }


def free_name(name: str, taken: Collection[str]) -> str:
    """Return `name`, with "_result" appended if a setting already has that name."""
    return f"{name}_result" if name in taken else name


def records(best: Optimum) -> list[dict[str, Any]]:
    """Return a record for the answer (or nearest point), each checked neighbour and each other candidate."""
    shown = _answer_or_nearest(best)
    roles = [("answer" if best.found else "nearest", shown)]
    roles += [(f"step of {name}", check) for name, check in best.neighbours.items() if check]
    roles += [("candidate", check) for check in best.attempts if check is not shown]
    rows = []
    for role, check in roles:
        row = {"check": role} | settings_record(best, check.point)
        for label, value in (("cost", check.costs[0]), *check.results.items()):
            name = free_name(label, row)
            row |= {name: value.value, f"{name}_low": value.low, f"{name}_high": value.high}
        row |= {} if check.failed is None else {"failed_share": check.failed}
        rows.append(row | check.verdicts | {"reps": check.reps, "confidence": check.confidence})
    return rows


def picture(best: Optimum, ax: Axes | None, slide: bool) -> Picture | Axes:
    """The plot of an optimum."""
    from distlab._plots.scales import Scale
    from distlab._studies import drawing
    from distlab._studies.optimise import plot as optimum

    shown = _answer_or_nearest(best)
    tracks = []
    panels = []
    titles = wording.titles(best.factors)
    for k, setting in enumerate(wording.HTML.factors(best.factors)):
        ends = setting.numbers(np.array([0.0, 1.0]))
        first, last = setting.positions(ends)
        check = best.neighbours.get(setting.name)
        levels = np.arange(ends[0], ends[1] + 1) if (setting.levels or math.inf) <= 24 else np.empty(0)
        marked = np.array([shown.point[k], check.point[k] if check else math.nan, *levels])
        place, step, *ticks = (setting.positions(marked) - first) / ((last - first) or 1)
        effect = (
            f"{setting.text(check.point[k])}: {_describe_neighbour(best, check, brief=True)}" if check else ""
        )
        effect = effect or (optimum.FREE if best.found and setting.name in best.free else "")
        low, high = (
            "" if end == shown.point[k] and not setting.ordered else setting.text(end) for end in ends
        )
        labels = (low, setting.text(shown.point[k]), high)
        tracks.append(
            optimum.Track(titles[setting.name], labels, place, step, ticks, setting.ordered, effect)
        )
    scale = units.field_factor(best.cost_column or {})
    steps = [check for check in best.neighbours.values() if check]
    for goal in best.goals:
        column = best.model.column(goal.column)
        factor = units.field_factor(column)
        panel = optimum.Panel(
            drawing.column_scale(column),
            best._tried[goal.column] * factor,
            goal.limit * factor,
            "<" in goal.sign,
            np.array([c.results[goal.column] for c in (shown, *steps)]) * factor,
            f"{goal.text}: {shown.verdicts[goal.text]}",
        )
        panels.append(panel)
    cost_scale = drawing.column_scale(best.cost_column) if best.cost_column else Scale("Cost")
    data = optimum.Search(
        tracks,
        panels,
        cost_scale,
        best._tried["cost"] * scale,
        best._tried["meets"],
        np.array([check.cost for check in (shown, *steps)]) * scale,
        best.found,
    )
    parts = [
        _definition(textwrap.shorten(best.formula, 90, placeholder=" …")),
        _describe_method(best),
        _describe_failures(best),
    ]
    return optimum.draw(ax, data, title(best), " · ".join(filter(None, parts)), slide=slide)
