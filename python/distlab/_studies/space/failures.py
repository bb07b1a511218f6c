"""A latency counts only the requests that succeed, so a study names the share that fails beside it."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from distlab._base import dotted
from distlab._base.aliases import Array
from distlab._inputs.model import Model

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep


def column_beside(model: Model, column: str) -> str | None:
    """The column that tells how many requests fail, if `column` is a latency and the model has one."""
    metric = dotted.metric(model, column) if dotted.is_dotted(column) else None
    metric = metric or model.metrics[model.column(column).metric]
    return "success_ratio" if metric.unit == "s" and "success_ratio" in model.columns else None


def failed_share(sweep: Sweep, column: str) -> Array | None:
    """The share of the requests that a latency leaves out at each point; None if there is no such share."""
    beside = column_beside(sweep.model, column)
    return None if beside is None else np.asarray(1 - sweep[beside])
