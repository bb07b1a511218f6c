"""The warning about points of a sweep that have not settled; see <distlab/settling.h>."""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._base.aliases import Array
from distlab._diagnostics.settings import of_rows

if TYPE_CHECKING:
    from distlab._outputs.results import Sweep


def model_warnings(sweep: Sweep, row: Array) -> list[str] | None:
    """What the model says about a row; None if it refuses it."""
    try:
        notices = of_rows(sweep.model, row, sweep.data.pool)
        return [notice.sentence for notice in notices if notice.kind in ("model", "unsettled")]
    except (TypeError, ValueError, KeyError):
        return None
