"""A fit in words and tables."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import units
from distlab._base.checks import one_of
from distlab._base.word_lists import join_words
from distlab._diagnostics.studies import format_warnings
from distlab._markup.report import Report, Table
from distlab._outputs import omitted
from distlab._studies import wording
from distlab._studies.fit import conditions, verdict
from distlab._studies.fit.noise import ASSUMED
from distlab._studies.fit.observations import LENGTHS
from distlab._studies.fit.prediction import DOUBLINGS
from distlab._studies.fit.search import LEVELS_MAX, Search
from distlab._studies.space import cautions

if TYPE_CHECKING:
    from distlab._base.descriptors import Column
    from distlab._samples.scalability import Estimate
    from distlab._studies.fit.prediction import Prediction
    from distlab._studies.fit.result import Fit

Cells = tuple[list[str], list[list[str]]]  # head and rows
UNRELIABLE = "The model does not fit the data, so the truth may lie far outside the interval."
FEW = 3  # with fewer degrees of freedom, the uncertainty of the noise dominates the intervals


def caption(fit: Fit) -> str:
    """The model and its fitted settings, for a picture."""
    fitted = zip(fit._factors, fit._point, strict=True)
    parts = [
        f"{factor.name} {'unknown' if factor.name in fit._open() else factor.text(number)}"
        for factor, number in fitted
    ]
    return " · ".join([fit.model.name, *parts, *(["the model does not fit"] if not fit.fits else [])])


def error_text(error: float, share: bool, signed: bool = False) -> str:
    """Format an error in per cent, or in percentage points if it is the error of a share."""
    if math.isnan(error):
        return "–"
    size = 100 * abs(error)
    sign = "" if not signed or size < 0.05 else "+" if error > 0 else "-"
    return (
        f"{sign}{f'{size:.1f}' if size < 9.95 else units.number(round(size, 0))} {'points' if share else '%'}"
    )


def notes(fit: Fit, search: Search, wrong: list[str], against: str | None) -> list[str]:
    """Return notes on what limits a fit, the most important first.

    `wrong` lists the columns that the model misses. `against` names the source of noise that is too small to
    explain the misses, if that was tested.
    """
    sentences = _describe_misfit(fit, wrong, against) + _describe_outlier(fit, search)
    for group in fit.confounded:
        known = f": only {group.combination} is determined (about {group.value})" if group.combination else ""
        known += f": they fit {' as well as '.join(group.solutions)}" if group.solutions else ""
        sentences.append(f"The data cannot tell {join_words(group.names)} apart{known}.")
    if fit.confounded:
        sentences.append(
            "Give one of these settings its real value, or measure a column that depends on one alone."
        )
    confounded_names = {name for group in fit.confounded for name in group.names}
    if undetermined := [name for name in fit.undetermined if name not in confounded_names]:
        whose = "its range" if len(undetermined) == 1 else "their ranges"
        sentences.append(
            f"The data do not determine {join_words(undetermined)}: they reject no value in {whose}."
        )
    for k, factor in enumerate(fit._factors):
        if side := _one_sided_limit(fit, k):
            word, limit = ("least", fit._ends[0][k]) if side == "lower" else ("most", fit._ends[1][k])
            sentences.append(f"The data only tell that {factor.name} is at {word} {factor.text(limit)}.")
        elif factor.name in fit.at_edge:
            sentences.append(
                f"{factor.name} is at the edge of its range, and its best value may lie beyond: widen it."
            )
    assert search.walk is not None
    if not search.walk.complete:
        sentences.append(
            f"The search ended after {LEVELS_MAX} combinations of settings, so more values may be plausible: "
            "fit fewer settings, or narrow their ranges."
        )
    if not search.errors.spare and not search.noise.stated:
        assumed = (
            f"errors of {100 * ASSUMED:g} %" if search.noise.silent else "the noise of one run of the model"
        )
        sentences.append(
            f"No value is left to check the fit, so the intervals assume {assumed}: measure more."
        )
    # Rounded, because exactly 3 degrees of freedom can be computed as 2.9999.
    elif round(search.errors.freedom, 3) < FEW:
        sentences.append("Few values are left to tell the noise, which widens the intervals: measure more.")
    for name, shares in fit._failed.items():
        if sentence := omitted.sentence(fit.model, name, shares):
            sentences.append(f"In the fitted model, {sentence[0].lower()}{sentence[1:]}")
    return sentences + list(fit.observations.notes)


def _describe_misfit(fit: Fit, wrong: list[str], against: str | None) -> list[str]:
    sentences = [fit._calm] if fit._calm else []
    if wrong:
        misses = join_words(
            [f"{n} by {error_text(fit.errors[n].fitted, fit.errors[n].share)}" for n in wrong[:3]]
        )
        opening = "It also" if fit._calm else "The model does not fit the data: it"
        start = f"{opening} misses {misses} on average"
        parameters = set(fit.model.fields.names) - fit.model._stored_words
        length = next((name for name in LENGTHS if name in parameters), None)
        if against:
            sentences.append(f"{start}, which is more than {against} can explain.")
        elif length and not fit.model.exact:
            sentences.append(
                f"{start}. If the tests were short, that may be noise: give their length as {length}."
            )
        else:
            sentences.append(f"{start}.")
    if sentences:
        sentences.append(
            "Do not rely on the intervals; fit other settings, widen the ranges, or change the model."
        )
        sentences += _advise_on_overload(fit, wrong)
    missing = np.isnan(fit.fitted)
    if missing.any():
        names = join_words(list(dict.fromkeys(fit.observations.column[missing].tolist())))
        sentences.append(f"The fitted model has no value for {missing.sum()} of the measurements of {names}.")
    return sentences


def _advise_on_overload(fit: Fit, wrong: list[str]) -> list[str]:
    """Return advice on the usual reasons why a model misses the measured capacity or failures."""
    varied = {factor.name for factor in fit._factors}
    advice = []
    sizes = [name for name in ("workers", "servers") if name in fit.model.fields and name not in varied]
    if sizes and fit.load_test and math.isfinite(fit.load_test.capacity):
        advice.append(
            f"The measured capacity is {units.number(fit.load_test.capacity, 3)} replies a second. If the "
            f"bottleneck may have another number of {sizes[0]}, fit {sizes[0]} too."
        )
    elif sizes and fit.observations.closed_steps:
        advice.append(f"If the bottleneck may have another number of {sizes[0]}, fit {sizes[0]} too.")
    limits = [
        name for name in ("queue", "timeout") if name in fit.model.fields and fit.settings.get(name) is None
    ]
    if limits and "success_ratio" in wrong:
        advice.append(f"If more requests fail as the load rises, give or fit {join_words(limits, 'or')}.")
    return advice


def _describe_outlier(fit: Fit, search: Search) -> list[str]:
    k = verdict.outlier(search)
    data = search.problem.observations
    # At the edge of a range or at the highest load, a large residual is more likely the model's fault.
    if k is None or fit.at_edge or conditions.mask_highest_load(data)[k]:
        return []
    column = data.columns[data.column[k]]
    row = int(data.row[k])
    measured, fitted = (units.value_text(v, column, 3) for v in (data.value[k], fit.fitted[fit._seen][k]))
    name = fit.load
    load = f" ({name} {units.value_text(data.conditions[name][row], data.fields[name])})" if name else ""
    text = (
        f"Row {row}{load} is further from the model than all others together: {column.name} is "
        f"{measured}, and {fitted} in the model. If that run was disturbed, hold the row out."
    )
    return [text]


def heading(fit: Fit) -> str:
    """What was fitted to what."""
    data = fit.observations
    fitted_count = int(fit._seen.sum())
    text = f"{fit.model.name} fitted to {fitted_count} value{'s' if fitted_count != 1 else ''}"
    if fit.load is not None and conditions.varies(data.conditions[fit.load]):
        loads = data.conditions[fit.load][data.row[fit._seen]]
        low, high = (units.value_text(end, data.fields[fit.load]) for end in (loads.min(), loads.max()))
        text += f" at {fit.load} {low}" + (f" to {high}" if low != high else "")
    return text + (f"; {len(data) - fitted_count} held out" if fitted_count < len(data) else "")


def load_text(
    fit: Fit, column: Column, limit: float, factor: float, crossing: Estimate, prediction: Prediction
) -> str:
    """Return the sentence that answers `load_at`.

    `prediction` has the column at the load that was found, or at the lowest load if there is no crossing.
    """
    field = fit.model.field(fit.load or "")
    level = units.value_text(limit, column, 3)
    value, low, high = (units.value_text(load, field, 3) for load in crossing)
    predicted = units.value_text(prediction[column.name].value, column, 3)
    if factor:
        level = f"{units.number(factor)} times its value at the lowest load"
    if math.isinf(crossing.value):
        highest = min(2**DOUBLINGS * fit.observations.conditions[field.name].max(), field.max)
        end = units.value_text(highest, field, 3)
        text = f"{column.name} begins at {predicted} and does not cross {level} as {fit.load} rises to {end}."
        if math.isfinite(crossing.low):
            text += f" With other plausible settings it does, from {low} on."
    else:
        ends = f"{low} to {high}" if math.isfinite(crossing.high) else f"{low} or more"
        interval = f"{units.number(100 * fit.confidence)} % interval: {ends}"
        text = f"{column.name} reaches {level} at {fit.load} {value} ({interval})."
    return "\n".join([text, *prediction.notes])


def _format_plausible_values(fit: Fit, k: int, words: wording.Wording = wording.TEXT) -> str:
    factor = words.factors(fit._factors)[k]
    low = fit._ends[0][k]
    high = fit._ends[1][k]
    if not factor.ordered:
        return ", ".join(factor.text(number) for number in np.unique(fit._choices[:, k]))
    if low == high:
        return f"only {factor.text(low)}" if factor.levels else factor.text(low)
    return f"{factor.text(low)} to {factor.text(high)}"


def _one_sided_limit(fit: Fit, k: int) -> str:
    """Return "lower" or "upper" if the data limit setting k only on that side, and otherwise ""."""
    factor = fit._factors[k]
    low = fit._ends[0][k]
    high = fit._ends[1][k]
    if factor.choices or factor.name in fit._open() or high < 2 * low or low == high or not fit.fits:
        return ""
    if high == factor.high < factor.field.max:
        return "lower"
    if low == factor.low > factor.field.min:
        return "upper"
    return ""


def _remark(fit: Fit, k: int) -> str:
    name = fit._factors[k].name
    partners = [n for group in fit.confounded if name in group.names for n in group.names if n != name]
    if partners:
        return f"depends on {join_words(list(dict.fromkeys(partners)))}"
    if side := _one_sided_limit(fit, k):
        return f"only {'a lower' if side == 'lower' else 'an upper'} limit"
    return "not determined" if name in fit.undetermined else "at the edge" if name in fit.at_edge else ""


def settings_table(fit: Fit, words: wording.Wording) -> Cells:
    """The fitted settings."""
    unknown = fit._open()
    rows = [
        [
            words.name(factor.field),
            "unknown" if factor.name in unknown else factor.text(fit._point[k]),
            _format_plausible_values(fit, k, words),
        ]
        for k, factor in enumerate(words.factors(fit._factors))
    ]
    head = ["setting", "estimate", f"{units.number(100 * fit.confidence)} % interval"]
    remarks = [_remark(fit, k) for k in range(len(rows))]
    if not any(remarks):
        return head, rows
    return [*head, "remark"], [[*row, remark] for row, remark in zip(rows, remarks, strict=True)]


def errors_table(fit: Fit, words: wording.Wording) -> Cells:
    """Return the head and rows of the table of errors by column.

    Kinds of error without values are omitted.
    """
    titles = {"fitted": "mean error", "held_out": "when held out", "highest": "at the highest load, held out"}
    kinds = [kind for kind in titles if any(not math.isnan(getattr(e, kind)) for e in fit.errors.values())]
    rows = [
        [
            words.name(fit.observations.columns[name], name),
            *(error_text(getattr(error, kind), error.share, kind == "highest") for kind in kinds),
        ]
        for name, error in fit.errors.items()
    ]
    return ["column", *(titles[kind] for kind in kinds)], rows


def describe_failures(fit: Fit) -> list[str]:
    """For the footnote of a picture: the requests that the model's latencies leave out."""
    phrases = (omitted.phrase(fit.model, name, shares) for name, shares in fit._failed.items())
    return [f"in the model {text}, and latencies do not count these" for text in phrases if text]


def _table(cells: Callable[[Fit, wording.Wording], Cells], fit: Fit, words: wording.Wording) -> Table:
    return Table(*cells(fit, words), [wording.labelled], width=120)


def make_report(fit: Fit) -> Report:
    """The settings, the errors, and what limits the fit."""
    report = Report(heading(fit), textwrap.TextWrapper(100, break_on_hyphens=False).fill)
    for cells in (settings_table, errors_table):
        report.gap()
        wording.add_table(report, partial(_table, cells, fit))
    report.gap()
    report.paragraphs(*fit.notes, *format_warnings(fit.warnings, explained=cautions.OF_POINTS))
    return report


def records(fit: Fit, per: str) -> list[dict[str, Any]]:
    """The rows of `Fit.frame`, in SI units."""
    data = fit.observations
    if one_of("per", per, ("setting", "column", "value")) == "column":
        return [{"column": name, **error._asdict()} for name, error in fit.errors.items()]
    if per == "setting":
        return [
            {
                "setting": factor.name,
                "value": fit.values[factor.name] if factor.ordered else factor.text(fit._point[k]),
            }
            | dict(
                zip(
                    ("low", "high"),
                    fit.intervals[factor.name] if factor.ordered else [math.nan] * 2,
                    strict=True,
                )
            )
            | {
                "unit": factor.field.unit or "",
                "plausible": _format_plausible_values(fit, k),
                "remark": _remark(fit, k),
            }
            for k, factor in enumerate(fit._factors)
        ]
    table = {"row": data.row, **{name: values[data.row] for name, values in data.conditions.items()}}
    table |= {} if np.isnan(data.time).all() else {"time": data.time}
    table |= {"column": data.column, "measured": fit.measured, "fitted": fit.fitted, "held_out": fit.held_out}
    return [
        dict(zip(table, row, strict=True)) for row in zip(*(v.tolist() for v in table.values()), strict=True)
    ]
