"""What happened in a run, or at a single point, in the words of a title and of a footnote."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np

from distlab._base import units
from distlab._base.descriptors import Field
from distlab._outputs import failures, omitted
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import captions, marks
from distlab._plots.series import Series

TOLD_MAX = 3
TITLE_MAX = 72  # characters, beyond which no third failure is told
WAITING = ("queue_length", "backlog", "in_system", "consumer_lag")  # the vocabulary's names
LONG_QUEUE = 20
STALL, STALL_INTERVALS = 0.2, 10  # the shortest standstill that is told: of the run, and in intervals


def _violation(result: Run | Sweep) -> str:
    if isinstance(result, Sweep):
        each = result.array["violations"]
        return f"an invariant is violated in {np.sum(each > 0)} of {np.sum(each >= 0)} runs"
    name = vars(result).get("broken")  # of a cluster
    if name is None and "broken" in result.model.columns and result.column("broken").choices:
        name = int(result["broken"]) and units.words(result.column("broken").choices[int(result["broken"])])
    return f"the invariant “{name}” is violated" if name else "an invariant is violated"


def _outcome(title: str, holds: bool) -> str:
    """The label of a column that is 0 or 1 in each run is about many runs: "linearizable runs"."""
    if title.endswith(" runs"):
        return f"the run is {'' if holds else 'not '}{title.removesuffix(' runs')}"
    if title.startswith("runs with ") and holds:
        return f"the run has {title.removeprefix('runs with ')}"
    return (
        f"{title}: {int(holds)} of 1" if "runs" in title.split() else f"{title}: {'yes' if holds else 'no'}"
    )


def _phrase(result: Run | Sweep, failure: failures.Failure) -> str:
    column, value = failure.column, float(result[failure.column.name])
    title = units.in_sentence(units.column_title(column))
    if column.name == "violations":
        return _violation(result)
    if column.name == "success_ratio":
        rules = (omitted.left_out(result.model, name) for name in result.model.columns.names)
        if rule := next((rule for rule in rules if rule and rule.columns == (column.name,)), None):
            return f"{omitted.percent(1 - value)} of the {rule.what}"
        if title.startswith("successful "):
            return f"{omitted.percent(1 - value)} of the {title.removeprefix('successful ')} do not succeed"
    if isinstance(result, Run) and result.model._range(column.name).outcome:
        return _outcome(title, bool(value))
    if column.name == "recovered":
        return "no recovery" if value == 0 else "not every run recovers"
    if units.is_share(column):
        return f"{title}: {omitted.percent(value)}"
    shown = column | {"display": units.fitting_display(column, value)}
    return f"{title}: {units.value_text(value, shown, 9 if value.is_integer() else 3)}"


def failed(result: Run | Sweep) -> list[str]:
    """What went wrong, the most serious first: "74 % of the requests fail"."""
    happened = sorted(failures.of_result(result), key=lambda one: one.column.name != "violations")
    return [_phrase(result, failure) for failure in happened]


def growing(lines: Sequence[Series]) -> list[str]:
    """Of the first queue that is longer in each fifth of the run than before, and far longer in the end."""
    for one in lines:
        values = one.mean[np.isfinite(one.mean)]
        if one.column.metric not in WAITING or values.size < 10:
            continue
        parts = np.array_split(values, 5)
        rises = np.diff([part.mean() for part in parts])
        if rises.min() > 0.2 * rises.mean() > 0 and parts[-1].min() > max(2 * parts[0].max(), LONG_QUEUE):
            return ["the backlog keeps growing"]
    return []


def stalled(lines: Sequence[Series]) -> list[str]:
    """Of the longest time without any throughput, if it is long and much of the work is done after it."""
    for one in (one for one in lines if one.column.metric == "throughput"):
        busy = one.at[one.mean > 0]
        if busy.size < 3:
            continue
        gaps = np.diff(busy)
        k, step = int(gaps.argmax()), float(np.median(gaps))
        seconds = float(gaps[k]) - step
        is_long = seconds > max(STALL * one.at[-1], STALL_INTERVALS * step)
        if is_long and np.nansum(one.mean[one.at > busy[k]]) > 0.1 * np.nansum(one.mean):
            time = captions.value_name(float(f"{seconds:.2g}"), Field(name="time", unit="s"))
            return [f"nothing completes for {time}"]
    return []


def of_faults(spans: list[marks.FaultSpan]) -> str:
    """The title of a result without failures. It claims no more than that there were faults."""
    names = list(marks.names(spans))
    if len(spans) != 1:
        return f"The course with faults: {'; '.join(names[:TOLD_MAX])}{'; …' if names[TOLD_MAX:] else ''}"
    (span,), time = spans, Field(name="time", unit="s")
    begin, end = (captions.value_name(float(f"{at:.4g}"), time) for at in (span.begin, span.end))
    when = f"from {begin} to {end}" if span.begin < span.end < math.inf else f"at {begin}"
    return f"The course with a fault ({span.label} {when})"


def title(result: Run | Sweep, phrases: Sequence[str]) -> str:
    """As many as fit. The footnote has the others."""
    told = list(phrases[:TOLD_MAX])
    while len(told) > 2 and len("; ".join(told)) > TITLE_MAX:
        told.pop()
    text = "; ".join(told)
    if text and result.model.components and result["success_ratio"] == 1:
        text += ", although every request succeeds"
    return text[:1].upper() + text[1:]


def untold(phrases: Sequence[str], heading: str) -> list[str]:
    """Those that are not in the title."""
    return [phrase for phrase in phrases if phrase.lower() not in heading.lower()]


def note(result: Run | Sweep, slide: bool, *more: str) -> str:
    """The footnote: model, settings and runs."""
    given, runs = captions.shared_settings([(result, ())]), "one run"
    if isinstance(result, Sweep):
        runs = f"mean of {result.reps} repetitions" if result.reps > 1 else "one run"
        runs += f" ({len(result.failures)} failed, and left out)" if result.failures else ""
    method = "exact" if result.model.exact else f"{runs}, seed {result.seed}"
    parts = [result.model.name, *(() if slide else given), method, *" · ".join(more).split(" · ")]
    return " · ".join(dict.fromkeys(filter(None, parts)))
