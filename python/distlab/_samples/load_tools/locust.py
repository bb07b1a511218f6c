"""Read Locust's NAME_stats_history.csv, which has the users and running totals about every second.

`Requests/s` is a moving average that lags, so counts and means come from the differences of the totals.
Percentiles cover the whole run so far, or with --csv-full-history the last 10 s (locust/stats.py).
"""

from __future__ import annotations

from typing import TextIO

import numpy as np

from distlab._readers.header import Header
from distlab._samples.load_tools import cells
from distlab._samples.load_tools.timeline import MEAN, QUANTILES, Timeline, ratio

TITLES = ("timestamp", "user count", "total request count", "total average response time")
FAILURES = "total failure count"
PERCENTILES = {name: f"{100 * q:g}%" for name, q in QUANTILES.items()}
WINDOW = 10.0  # seconds that the percentiles cover in a full history


def read(stream: TextIO, name: str, top: Header) -> Timeline:
    """Read the aggregated rows of Locust's history into a timeline."""
    wanted = (*TITLES, FAILURES, "name", "100%", *PERCENTILES.values())
    table = cells.read(stream, name, top, wanted, numbers=(*TITLES, FAILURES))
    rows = np.flatnonzero(np.logical_or(*table.equal("name", "aggregated", "")))
    # A full history also has a row per endpoint at each time.
    is_full_history = len(table.lines) > 1.5 * len(rows)
    time, first = np.unique(table.pop_seconds("timestamp")[rows], return_index=True)
    if len(time) < 2:
        raise ValueError(f"{name}: this is Locust's history, but it has fewer than two rows 'Aggregated'")
    rows = rows[first]
    if np.ptp(np.diff(time)) <= 1:  # evenly spaced times that were cut to whole seconds: restore them
        time = np.linspace(time[0], time[-1], len(time))
    users, total, mean = (table.numbers(key)[rows] for key in TITLES[1:])
    for k in rows[total % 1 > 0][:1]:
        raise ValueError(f"{name}: line {table.lines[k]}: expected a whole count, without separators")
    if not total.any():
        raise ValueError(f"{name}: this is Locust's history of a test without requests; run the test again")
    count = np.diff(total)
    is_valid = count >= 0  # the total falls when the statistics are reset
    values = {MEAN: ratio(np.diff(total * mean) / 1000, count)[is_valid]}
    test = Timeline(
        name, "Locust's history", time[:-1][is_valid], np.diff(time)[is_valid], count[is_valid], values
    )
    test.users, test.closed = ((users[1:] + users[:-1]) / 2)[is_valid], True
    test.why = "Locust's users wait for their replies"
    test.notes = ["Rate and mean latency come from the totals in the rows 'Aggregated'.", *table.notes]
    if FAILURES in table.keys:
        test.failed = np.clip(np.diff(table.numbers(FAILURES)[rows]), 0, count)[is_valid]
        test.notes += ["Locust's latencies include failed requests."] if test.failed.any() else []
    test.replies = test.successes  # Locust counts a request when it ends
    if is_full_history or (
        "100%" in table.keys and (np.diff(table.numbers("100%", True)[rows])[is_valid] < 0).any()
    ):
        test.window = WINDOW
        for column, key in PERCENTILES.items():
            values |= (
                {column: table.numbers(key, True)[rows][1:][is_valid] / 1000} if key in table.keys else {}
            )
        test.notes.append(f"Percentiles cover the last {WINDOW:g} s, and count once a step is that old.")
    else:
        test.notes.append(
            "The percentiles are cumulative, so they are not used; --csv-full-history writes current ones."
        )
    return test
