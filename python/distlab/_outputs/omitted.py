"""A latency covers only successful requests, so a result also reports the fraction of requests that failed.

Models differ in which time metrics omit requests, and in which column counts the omitted ones. For example, a
station's `success_ratio` counts late jobs as failed, although their latency is recorded. So each descriptor
declares this in `omissions`. A time metric without an entry, such as a replication lag or a time to recover,
leaves nothing out. `unanswered` counts the failures where a latency is judged.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import units
from distlab._base.aliases import Array
from distlab._inputs import dotted

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

ROUNDING = 1e-9  # a smaller share counts as 0
NOTABLE = 0.05  # the smallest share that gets a sentence below a table or a plot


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


def _is_watched(model: Model, column: str, columns: Iterable[str]) -> bool:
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
    return next(
        (name for name in shown if left_out(model, name) and not _is_watched(model, name, shown)), None
    )


def column_beside(model: Model, column: str) -> str | None:
    """The column to show beside a latency; None for any other column.

    It can count the successes (`success_ratio`) or the failures (`db.errors`): see `failed_share`.
    """
    rule = left_out(model, column)
    return rule and (rule.columns[0] if len(rule.columns) == 1 else "success_ratio")


def example_goal(model: Model, column: str) -> str:
    """A goal that limits the requests which a latency omits, such as "success_ratio >= 99%"."""
    rule = left_out(model, column) or REQUESTS
    good = rule.good or len(rule.columns) > 1
    return f"{column_beside(model, column)} {'>= 99%' if good else '<= 1%'}"


def _has_no_failure(result: Run | Sweep, rule: LeftOut) -> bool:
    """Whether the counts of the runs show that nothing fails. That spares a large sweep a merge."""
    metrics = result.data.metrics
    ratios = {metric.name for metric in result.model.metrics if metric.type == "ratio"}
    if not ratios.intersection(metrics.dtype.names or ()).issuperset(rule.columns):
        return False
    counts = [metrics[name] for name in rule.columns]
    if rule.good:
        return len(counts) == 1 and bool((counts[0]["num"] == counts[0]["den"]).all())
    return not any(count["num"].any() for count in counts)


def _find_failures(result: Run | Sweep, shown: Iterable[str], least: float) -> tuple[str, Array] | None:
    """Return the first column that leaves out at least this share somewhere, and its share at each point."""
    for name in shown:
        rule = left_out(result.model, name)
        if (
            rule is None
            or (result.unrecorded and dotted.is_dotted(name))
            or {*rule.columns} & {*result.unrecorded}
            or _has_no_failure(result, rule)
        ):
            continue
        shares = np.ravel(np.asarray(failed_share(result, name)))
        # A single number that no run has, such as the time of a deadlock, cannot mislead.
        if (shares >= least).any() and (result.model.column(name).metric != name or (shares < 1).any()):
            return name, shares
    return None


def remarks(result: Run | Sweep, shown: Iterable[str]) -> list[str]:
    """Return a sentence on the first of these columns that leaves out a notable share, if there is one."""
    found = _find_failures(result, shown, NOTABLE)
    return [sentence(result.model, *found)] if found else []


def make_export_columns(result: Run | Sweep, shown: Iterable[str]) -> dict[str, Array]:
    """Return the failed share of each point, if a latency is shown without a column that has that share."""
    names = list(shown)
    found = _find_failures(result, (n for n in names if not _is_watched(result.model, n, names)), ROUNDING)
    return {"failed_share": found[1]} if found else {}


def make_table_columns(sweep: Sweep, shown: Iterable[str], points: Sequence[int]) -> dict[str, list[str]]:
    """Return that share as {heading: cells} for a table of these points."""
    shares = make_export_columns(sweep, shown).get("failed_share")
    if shares is None:
        return {}
    shares = np.where(shares <= ROUNDING, 0, shares)
    return {"failed": ["–" if np.isnan(shares[k]) else percent(shares[k]) for k in points]}
