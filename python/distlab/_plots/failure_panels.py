"""Failure metrics for extra panels below a default plot, so that it does not hide what went wrong."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

import numpy as np

from distlab._base import units
from distlab._base.aliases import Array
from distlab._outputs import failures, merged, omitted
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._outputs.verdicts import share_of_decided
from distlab._plots import designs, readings
from distlab._plots.content import Content
from distlab._plots.painter import LOSSY
from distlab._plots.request import Request

ALIKE = 0.06  # two curves have the same shape if they differ by at most this fraction of their height
FEW = 10  # with at most this many events in all runs together, a curve would show only noise
NEARLY_ALL = 0.9  # a share that stays above this has an axis that does not start at 0


def _failure_amounts(results: Sequence[Sweep | Run], name: str, good: bool = False) -> Array:
    values = np.concatenate([np.ravel(share_of_decided(result, result.column(name))) for result in results])
    return np.asarray(np.nan_to_num(1 - values if good else values))


def _has_new_shape(amounts: Array, curves: dict[str, Array]) -> bool:
    """Return whether the shape of `amounts` differs from that of every curve in `curves`."""
    return not any(
        np.allclose(amounts / amounts.max(), curve / curve.max(), 0, ALIKE) for curve in curves.values()
    )


def _select_failure_columns(results: Sequence[Sweep | Run], shown: str) -> list[str]:
    """Return the names of the failure columns to plot below the column `shown`.

    These are the most serious failure, any failure that occurs at points where the earlier ones do not, and
    the share of requests that a plotted latency omits.
    """
    model = results[0].model
    failures_by_result = [failures.of_result(result) for result in results]
    observed_failures = [
        failure
        for failure in failures.of_model(model)
        if any(failure in of_result for of_result in failures_by_result)
    ]
    amounts_by_name = {
        candidate.column.name: _failure_amounts(results, shown, candidate.good)
        for candidate in observed_failures
        if candidate.column.name == shown
    }
    for failure in observed_failures:
        amounts = _failure_amounts(results, failure.column.name, failure.good)
        is_spared = np.all([other <= ALIKE * other.max() for other in amounts_by_name.values()], axis=0)
        is_elsewhere = np.any(is_spared & (amounts > max(amounts.max() / 10, LOSSY)))
        is_large = failure.column.name == "success_ratio" and amounts.max() >= omitted.NOTABLE
        if (failure is observed_failures[0] or is_elsewhere or is_large) and _has_new_shape(
            amounts, amounts_by_name
        ):
            amounts_by_name[failure.column.name] = amounts
    rule = omitted.left_out(model, shown)
    if rule and any(
        (rule.share([result[name] for name in rule.columns]) >= LOSSY).any() for result in results
    ):
        name = max(rule.columns, key=lambda name: _failure_amounts(results, name).max())
        if _has_new_shape(amounts := _failure_amounts(results, name, rule.good), amounts_by_name):
            amounts_by_name[name] = amounts
    main = _failure_amounts(results, shown)
    return [name for name in amounts_by_name if not np.array_equal(_failure_amounts(results, name), main)]


def _all_means(content: Content) -> Array:
    return np.concatenate([line.mean for line in content.series])


def of(content: Content) -> list[Content]:
    """Return the content of a panel for each notable failure, along the same x axis as `content`."""
    request, sources = content.request, content.sources
    kinds = {(source.result.model.name, *source.measured) for source in sources}
    if not request.is_bare or content.over_time or len(kinds) != 1 or not sources[0].measured:
        return []
    template = Request(
        request.x, None, request.hue, xlabel=request.xlabel, band=request.band, logx=request.logx
    )
    data = {source.name: source.result for source in sources}
    names = _select_failure_columns(list(data.values()), sources[0].measured[0])
    panels = [Content(data, replace(template, y=name, theory=False, logy=False), content) for name in names]
    for panel in panels:
        panel.y = panel.y._replace(
            from_zero=not (panel.y.percent and np.nanmin(_all_means(panel)) > NEARLY_ALL)
        )
    return [panel for panel in panels if len(panel.series) == len(content.series)]


def of_designs(content: Content, sweep: Sweep) -> list[Content]:
    """Return the content of the extra panel of a test bed, if it needs one.

    A plot over time gets the latency. Other plots get the throughput if requests failed, or if clients wait
    for their replies (a closed loop).
    """
    template = replace(
        content.request, ylabel=None, levels=None, real=None, guess=None, theory=False, logy=None
    )
    # Plot the mean latency, because a time interval has too few requests for a high quantile.
    if content.over_time:
        latency = Content(sweep, replace(template, y=sweep.model.main_column, band=False), content)
        if not designs.has_closed_loop(sweep):  # the panel above shows the failures
            latency.series = [line._replace(failed=None, warned=None) for line in latency.series]
        return [latency]
    has_failed = _failure_amounts([sweep], designs.SUCCESS, good=True).max() >= LOSSY
    if (has_failed or designs.has_closed_loop(sweep)) and template.x != designs.THROUGHPUT:
        return [Content(sweep, replace(template, y=designs.THROUGHPUT), content)]
    return []


def of_course(content: Content) -> list[str]:
    """Return notes on the failures of whole runs that a plot over time would otherwise hide."""
    notes = []
    hides_failures = any(
        line.column.name.startswith("latency") and line.failed is None for line in content.series
    )
    for source in content.sources if content.over_time else ():
        result = source.result
        words = ""
        if hides_failures and "latency" in result.model.metrics:
            words = omitted.phrase(result.model, "latency", omitted.failed_share(result, "latency"))
        if content.request.is_bare and not words:
            for column, _ in failures.of_result(result)[:1]:
                values = np.asarray(result[column.name])
                display_column = units.in_percent(column)
                ends = dict.fromkeys(
                    units.value_text(end(values), display_column, 3) for end in (np.nanmin, np.nanmax)
                )
                is_mean = readings.reps_of(result) > 1 and not column.name.endswith("_max")
                amount = f"{'on average ' if is_mean else ''}{' to '.join(ends)}"
                words = f"{units.column_title(column)}: {amount} in the whole run"
        if words:
            notes.append(f"{words} ({source.name})" if source.name else words)
    return notes


def few_events(content: Content) -> str:
    """Summarise events that are too rare to plot: "Stuck sagas: a total of 1 in 72 runs".

    Otherwise return "".
    """
    sweeps = [
        source.result
        for source in content.sources
        if isinstance(source.result, Sweep) and source.result.reps > 1
    ]
    if len(sweeps) < len(content.sources) or content.column.kind != "count":
        return ""
    runs = [merged.singles(sweep, content.column.name).reshape(-1, sweep.reps) for sweep in sweeps]
    total = sum(int(counts[counts > 0].sum()) for counts in runs)
    if total > FEW or any((counts > 0).all(axis=1).any() for counts in runs):
        return ""
    return (
        f"{content.y_title}: a total of {total} in {units.number(sum(counts.size for counts in runs))} runs"
    )


def in_words(content: Content) -> str:
    """Summarise a failure, such as "Lost writes: 0 to 12", for a picture without space for its panel."""
    values = _all_means(content)
    ends = dict.fromkeys(content.y.text(float(end(values))) for end in (np.nanmin, np.nanmax))
    return f"{content.y_title if content.y.percent else content.y.label}: {' to '.join(ends)}"
