"""The default plot of a test bed: each design over time, or its latency under load."""

from __future__ import annotations

from dataclasses import replace

import numpy as np

from distlab._base import codes, units
from distlab._inputs.dotted import DESIGN
from distlab._outputs import failures, omitted, varied
from distlab._outputs.results import Sweep
from distlab._plots import readings
from distlab._plots.request import Request

LOADS = ("arrival_rate", "clients")  # the parameters that set the load: in an open loop, in a closed loop
THROUGHPUT = "throughput"
SUCCESS = "success_ratio"
# The most lines about failures below the title.
PRICES_MAX = 2
COURSES_MAX = 6  # a fault is shown over time if the sweep has at most this many points for each design


def _find_dim(sweep: Sweep, *settings: str) -> str | None:
    """Return the dimension of a test bed along which the first of these settings has several values."""
    if not sweep.model._designs or varied.of_design(sweep):
        return None
    dims = (sweep.varied.get(name) for name in settings)
    return next((dim for dim in dims if dim in sweep.dims and len(sweep.coords[dim]) > 1), None)


def find_design_dim(sweep: Sweep) -> str | None:
    """Return the dimension of the designs, if there is one."""
    return _find_dim(sweep, DESIGN)


def find_load_dim(sweep: Sweep) -> str | None:
    """Return the dimension of the load, if there is one."""
    return _find_dim(sweep, *LOADS)


def has_closed_loop(sweep: Sweep) -> bool:
    """Return whether clients wait for their replies, so that an outage lowers throughput and not success."""
    return "clients" in sweep.varied or sweep.params.get("clients") is not None


def choose_x(sweep: Sweep, request: Request) -> Request:
    """Return the request with an axis set to time or throughput, if the caller has left that choice open."""
    if request.x or request.y or request.kind or request.guess or request.real or request.levels:
        return request
    if request._may_repeat and _suits_course(sweep, request):
        return replace(request, x="time")
    # With a fixed number of clients, latency only mirrors the throughput, which shards are meant to raise.
    is_saturating = sweep.model._has_shards and has_closed_loop(sweep) and not find_load_dim(sweep)
    if is_saturating and sweep.dims and not failures.of_result(sweep):
        return replace(request, y=THROUGHPUT)
    return request if find_load_dim(sweep) in (None, request.hue) else replace(request, x=THROUGHPUT)


def _suits_course(sweep: Sweep, request: Request) -> bool:
    """Return whether the sweep has a fault, and few enough points to draw each over time."""
    has_fault = "faults" in sweep.model.fields and sweep.data.rows["faults"]["count"].any()
    if not (has_fault and sweep.dims and readings.can_repeat(sweep)):
        return False
    if request.ax is not None and sum(size > 1 for size in sweep.shape) > 1:
        return False
    dim = find_design_dim(sweep)
    return bool(sweep.points <= COURSES_MAX * (len(sweep.coords[dim]) if dim else 1))


def describe_price(sweep: Sweep) -> list[str]:
    """Return notes on the most serious failures and the designs affected, for a plot of performance."""
    dim = find_design_dim(sweep)
    assert dim is not None
    lines = []
    for failure in failures.of_result(sweep):
        column = units.in_percent(failure.column)
        amounts = np.moveaxis(np.nan_to_num(failure.amount(sweep)), sweep.dims.index(dim), 0)
        worst = zip(sweep.coords[dim], amounts.reshape(len(amounts), -1).max(axis=1), strict=True)
        affected = {str(label): amount for label, amount in worst if amount > omitted.ROUNDING}
        if column.name in codes.VERDICTS:
            lines.append(f"Not {codes.VERDICTS[column.name]}: {'; '.join(affected)}")
        elif column.unit is None and not failure.good:
            qualifier = "up to " if amounts.size > len(amounts) else ""
            counts = (
                f"{units.value_text(amount, column, 3)} ({label})" for label, amount in affected.items()
            )
            lines.append(f"{units.column_title(column)}: {qualifier}{'; '.join(counts)}")
    return lines[:PRICES_MAX]
