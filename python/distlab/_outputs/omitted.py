"""A latency covers only successful requests, so a result also reports the fraction of requests that failed.

Models differ in which time metrics omit requests, and in which column counts the omitted ones. For example, a
station's `success_ratio` counts late jobs as failed, although their latency is recorded. So each descriptor
declares this in `omissions`. A time metric without an entry, such as a replication lag or a time to recover,
gets no warning.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.notices import Notice
from distlab._inputs import dotted

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.data import ResultData
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

ROUNDING = 1e-9  # a smaller share counts as 0
# The smallest fraction that causes a warning, as in csrc/app/omissions.c. Studies report any fraction.
NOTABLE = 0.05


class LeftOut(NamedTuple):
    """The share of requests that a latency omits: the sum of `columns`, or 1 minus that sum if `good`."""

    columns: tuple[str, ...] = ("success_ratio",)
    good: bool = True
    what: str = "requests fail"
    counted: str = "those that succeed"

    def share(self, values: Sequence[Any]) -> Array:
        """Return the share that is left out, from the values of the columns."""
        total = np.sum(values, axis=0)
        return np.asarray(np.clip(1 - total if self.good else total, 0, 1))


REQUESTS = LeftOut()


def _find_omission(model: Model, table: str | None, metric: str) -> LeftOut | None:
    for row in model._omissions or ():
        if row.table == table and metric in row.times:
            return LeftOut(
                tuple(row.share), row.complement, row.what or REQUESTS.what, row.counted or REQUESTS.counted
            )
    has_usual_names = table is None and metric == "latency" and "success_ratio" in model.columns
    return REQUESTS if model._omissions is None and has_usual_names else None


def left_out(model: Model, column: str) -> LeftOut | None:
    """Return which requests a column omits and the full names of the columns that count them, or None."""
    descriptor = model.column(column)
    owner = model
    table = None
    prefix = ""
    if dotted.is_counter(model, descriptor.name):
        return None
    if dotted.is_dotted(descriptor.name):
        dotted_result = dotted.result(model, descriptor.name)
        descriptor = dotted_result.column
        if dotted_result.of is None:
            table = dotted_result.outputs[0]
            prefix = column.rpartition(".")[0] + "."
        else:
            owner = dotted_result.of
            prefix = f"{dotted_result.row}.model."
    if descriptor.unit != "s" or descriptor.part == "se":
        return None
    rule = _find_omission(owner, table, units.base_and_part(descriptor)[0])
    return rule and rule._replace(columns=tuple(prefix + name for name in rule.columns))


def failed_share(sweep: Any, column: str) -> Array | None:
    """The share that a latency leaves out at each point of a sweep, or in a run; None for other columns."""
    rule = left_out(sweep.model, column)
    read = sweep.mean if hasattr(sweep, "dims") else sweep.__getitem__
    return None if rule is None else rule.share([read(name) for name in rule.columns])


def watched(model: Model, column: str, columns: Iterable[str]) -> bool:
    """Return whether one of `columns` measures the share of requests that the latency `column` omits."""
    rule = left_out(model, column)
    share_columns = {
        name.replace(".model.", ".") for name in (*(rule.columns if rule else ()), "success_ratio")
    }
    return any(name.replace(".model.", ".") in share_columns for name in columns)


def percent(share: float) -> str:
    """Format a share as "74 %" or "0.031 %". A share below 1 is not rounded up to "100 %"."""
    digits = next((n for n in range(2, 9) if float(f"{100 * share:.{n}g}") < 100), 3)
    return f"{units.number(100 * share, digits)} %"


def phrase(model: Model, column: str, share: float | Array | None) -> str:
    """Return a phrase such as "74 % of the requests fail", or "" if none fails.

    If `share` has several values, the phrase gives the largest.
    """
    rule = left_out(model, column)
    shares = np.asarray(np.nan if share is None else share, float).reshape(-1)
    if rule is None or not (shares > ROUNDING).any():
        return ""
    return f"{'up to ' if shares.size > 1 else ''}{percent(float(np.nanmax(shares)))} of the {rule.what}"


def sentence(model: Model, column: str, share: float | Array | None) -> str:
    """Return "74 % of the requests fail; latency_p99 counts only those that succeed." or the like, or "".

    `share` is what `failed_share` returned, or a part of it.
    """
    rule = left_out(model, column)
    start = phrase(model, column, share)
    if rule is None or not start:
        return ""
    return f"{start[0].upper()}{start[1:]}; {column} counts only {rule.counted}."


def unwatched(model: Model, shown: Sequence[str]) -> str | None:
    """Return the first latency in `shown` whose omitted requests no other shown column measures, or None."""
    return next((name for name in shown if left_out(model, name) and not watched(model, name, shown)), None)


def compute_notices(data: ResultData) -> tuple[Notice, ...]:
    """Return the warnings with the code "omitted", which the core derives from the metrics of good runs."""
    if data.metrics.size == 0:
        return ()
    metrics = np.ascontiguousarray(data.metrics).reshape(-1)
    unrecorded = set(data.origin.unrecorded if data.origin else ())
    return tuple(
        Notice("omitted", text, tuple(subject.split(", ")), (), data.model.name, _list_notable_points(shares))
        for subject, text, columns, shares in _core.omissions(
            data.model.key, metrics, data.buckets, data.is_failed.reshape(-1), len(data.metrics)
        )
        if unrecorded.isdisjoint(columns.split())  # an older file can lack the share
    )


def _list_notable_points(shares: Array) -> tuple[int, ...]:
    """Return the `points` of a notice, given the share at each point. A single point needs none."""
    return tuple(np.flatnonzero(shares >= NOTABLE).tolist()) if shares.size > 1 else ()


def select(result: Run | Sweep, shown: Iterable[str]) -> list[Notice]:
    """Return the warnings "omitted" that concern these columns, each reworded for the first such column.

    The time of a part, such as "db.latency_p99", is not among the metrics. Its warning is made here.
    """
    column_by_rule: dict[LeftOut, str] = {}
    for name in shown:
        if rule := left_out(result.model, name):
            column_by_rule.setdefault(rule, name)
    selected = []
    for rule, column in column_by_rule.items():
        if dotted.is_dotted(column):
            selected += _make_notices_of_part(result, column)
            continue
        metric = units.base_and_part(result.model.column(column))[0]
        for notice in result.data.omissions:
            if metric in notice.names:
                start = notice.sentence.partition("; ")[0]
                text = f"{start[0].upper()}{start[1:]}; {column} counts only {rule.counted}."
                selected.append(notice._replace(sentence=text))
    return selected


def _make_notices_of_part(result: Run | Sweep, column: str) -> list[Notice]:
    """Return the warning about a time with a dotted name, if it leaves out a notable share at any point."""
    shares = None if result.unrecorded else failed_share(result, column)
    if shares is None or not (shares >= NOTABLE).any():
        return []
    text = sentence(result.model, column, shares)
    return [Notice("omitted", text, (column,), (), result.model.name, _list_notable_points(shares))]
