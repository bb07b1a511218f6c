"""Divide work on the points of a large sweep among the threads that the sweep has used.

The core releases the interpreter's lock, so Python's threads suffice. Only the main thread sees Ctrl-C, so a
share is short, and those that have not begun are cancelled.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from distlab import _core

if TYPE_CHECKING:
    from distlab._outputs.data import ResultData

ROWS_PER_SHARE = 2048


def visit_points(data: ResultData, visit: Callable[[slice], None]) -> None:
    """Call `visit` for ranges that together hold each point once. The calls can overlap in time."""
    points, reps = data.metrics.shape
    step = max(1, ROWS_PER_SHARE // max(1, reps))
    shares = [slice(first, min(first + step, points)) for first in range(0, points, step)]
    if len(shares) < 2 or data.threads == 1:
        for share in shares:
            visit(share)
        return
    from distlab._base import browser  # this import takes longer than the work on a small sweep

    pool = browser.thread_pool(data.threads or _core.cores())
    try:
        list(pool.map(visit, shares))
        pool.shutdown()
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
