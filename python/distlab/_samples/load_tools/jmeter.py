"""JMeter's results in CSV (`jmeter -l FILE.jtl`): a row for each sample, written when it ends.

`elapsed` is the response time, and `Latency` the time to the first byte. `timeStamp` is the start, unless the
property sampleresult.timestamp.start is false. A Transaction Controller adds one extra row that covers all
its samples. A sample with redirects or embedded resources is followed by its parts, LABEL-0 and so on. JMeter
appends to an existing file, so one file can hold several runs. A request that never ends has no row, but
allThreads still counts its thread.
"""

from __future__ import annotations

from typing import TextIO

import numpy as np

from distlab._base.aliases import Array
from distlab._readers.header import Header
from distlab._samples.load_tools import cells, timeline
from distlab._samples.load_tools.cells import Cells
from distlab._samples.load_tools.timeline import Timeline

TITLES = ("timestamp", "elapsed", "label", "responsemessage", "threadname", "success", "allthreads")
TRANSACTION = "Number of samples in transaction"
STUCK_CYCLES = 10  # a thread is stuck if it is silent for this many times the mean gap between its requests


def read(stream: TextIO, name: str, top: Header) -> Timeline:
    """Read a JMeter results file into a timeline of requests and thread counts."""
    table = cells.read(stream, name, top, TITLES, numbers=("timestamp", "elapsed", "allthreads"))
    notes = ["The latency is 'elapsed', of all labels together."]
    start = table.pop_seconds("timestamp")
    thread = table.codes("threadname")
    is_request = _single_request_mask(table, thread, notes)
    start = start[is_request]
    thread = thread[is_request]
    latency = table.numbers("elapsed")[is_request] / 1000
    overlap_if_ends, overlap_if_starts = _count_overlaps(start, latency, thread)
    if 10 * overlap_if_ends < overlap_if_starts:
        start -= latency
        notes.append("'timeStamp' is the end of a request.")
    failed = table.equal("success", "false")[0][is_request]
    test = timeline.of_requests(name, "JMeter's results", start, latency, failed)
    test.notes = notes + table.notes
    if np.median(latency) < 0.005:
        test.notes.append("JMeter records whole milliseconds, which is coarse for these latencies.")
    if "allthreads" in table.keys:
        reported = table.numbers("allthreads")[is_request].astype(np.float32)
        reported_threads, alive, stuck = _count_threads(test, start, latency, thread, reported)
        test.users = np.maximum(reported_threads, alive)
        has_thread_names = "threadname" not in table.keys or thread.max() + 1 >= reported_threads.max() / 2
        planned_intervals = sum(
            len(rows) for rows in test.runs if timeline.follows_a_plan(reported_threads[rows])
        )
        test.closed = has_thread_names and 2 * planned_intervals > len(reported_threads)
        test.why = "the number of threads " + ("follows a plan" if test.closed else "shows no plan")
        _note_missing_rows(test, stuck, reported)
    return test


def _note_missing_rows(test: Timeline, stuck: int, reported: Array) -> None:
    """Add a warning to `test` if threads seem stuck, or a note if the file ends with all threads running."""
    if stuck >= timeline.HUNG_MIN:
        warning = (
            f"{stuck} threads stop sending, but allThreads still counts them. JMeter writes no row for a "
            "request that never ends, so the server may have hung; the file cannot tell. Do not rely on "
            "this fit; test again with a response timeout."
        )
        test.doubts = (warning,)
    elif timeline.HUNG_MIN <= reported[-1] == reported.max() and test.count[-1] > 0:
        test.notes.append(
            f"The file ends with all {reported[-1]:.0f} threads running. If the test went on for longer, the "
            "server hung, which the file cannot show."
        )


def _count_stuck_threads(ended: Array, thread: Array, reported: Array, last_sent: float) -> int:
    """Count the threads that allThreads includes long after their last request. Rows are sorted by end."""
    thread = thread - thread.min()
    last = np.full(thread.max() + 1, -np.inf)
    np.maximum.at(last, thread, ended)
    first = last.copy()
    np.minimum.at(first, thread, ended)
    has_rows = np.isfinite(last)
    threads = int(has_rows.sum())
    if threads == len(ended):  # each request has a thread of its own
        return 0
    lifetimes = np.subtract(last, first, out=first, where=has_rows)
    mean_gap = lifetimes.sum(where=has_rows) / (len(ended) - threads)
    cutoff = last_sent - max(timeline.SILENCE_MIN, STUCK_CYCLES * mean_gap)
    active_threads = int(np.count_nonzero(last >= cutoff))
    reported_threads = int(reported[np.searchsorted(ended, cutoff) :].max(initial=0))
    return min(threads, reported_threads) - active_threads


def _count_threads(
    test: Timeline, start: Array, latency: Array, thread: Array, reported: Array
) -> tuple[Array, Array, int]:
    """Count the threads in each interval in two ways, and count the stuck threads.

    Return the counts from allThreads, the counts from the threads' names, and the largest number of stuck
    threads in any run.
    """
    stuck = 0
    middles = test.start + test.width / 2
    reported_threads = np.empty(len(middles))
    alive = np.empty(len(middles))
    # Runs do not overlap, so sorting the requests by their end also groups them by run.
    by_end = np.argsort(start + latency, kind="stable").astype(np.int32)
    sizes = [int(test.count[rows].sum()) for rows in test.runs]
    for rows, requests in zip(test.runs, np.split(by_end, np.cumsum(sizes)[:-1]), strict=True):
        sent = start[requests]
        alive[rows] = _count_live_threads(sent, thread[requests], middles[rows])
        ended = np.add(sent, latency[requests], out=sent)
        reported_threads[rows] = np.interp(middles[rows], ended, reported[requests])
        last_sent = test.start[rows[-1]]  # to within an interval
        stuck = max(stuck, _count_stuck_threads(ended, thread[requests], reported[requests], last_sent))
    return reported_threads, alive, stuck


def _single_request_mask(table: Cells, thread: Array, notes: list[str]) -> Array:
    """Return a mask of the rows that are single requests, and add to `notes` what is excluded."""
    is_transaction = table.convert("responsemessage", lambda text: text.startswith(TRANSACTION), bool)
    if is_transaction.all():
        notes.append("The file has only transactions, so each counts as one request.")
        return np.asarray(is_transaction)
    order = np.argsort(thread, kind="stable")
    label = table.convert("label", hash, np.int64)[order]
    first_part = table.convert("label", lambda text: hash(f"{text}-0"), np.int64)[order]
    parents = np.zeros(len(label), bool)
    parents[order[:-1]] = first_part[:-1] == label[1:]
    for rows, what in (
        (is_transaction, "transactions"),
        (parents & ~is_transaction, "samples with sub-samples"),
    ):
        if rows.any():
            notes.append(f"{rows.sum()} {what} are left out, because their requests have rows of their own.")
    return np.asarray(~is_transaction & ~parents)


def _count_overlaps(stamp: Array, latency: Array, thread: Array) -> tuple[int, int]:
    """Count requests that overlap the previous one of their thread.

    Return two counts: one if timestamps are end times, and one if they are start times.
    """
    order = np.lexsort((stamp, thread))
    same_thread = np.diff(thread[order]) == 0
    gaps = np.diff(stamp[order])
    gaps += 0.002  # tolerance: both times are rounded to milliseconds
    latency = latency[order]
    if_ends = np.count_nonzero(same_thread & (gaps < latency[1:]))
    if_starts = np.count_nonzero(same_thread & (gaps < latency[:-1]))
    return int(if_ends), int(if_starts)


def _count_live_threads(start: Array, thread: Array, times: Array) -> Array:
    """Count the threads that are between their first and last request at each of `times`.

    allThreads is not enough, because in a distributed test it covers only one engine.
    """
    thread = thread - thread.min()
    first = np.full(thread.max() + 1, np.inf)
    last = np.full(thread.max() + 1, -np.inf)
    np.minimum.at(first, thread, start)
    np.maximum.at(last, thread, start)
    last[np.isinf(last)] = np.inf  # a thread without requests in this run is never counted
    first.sort()
    last.sort()
    return np.asarray(np.searchsorted(first, times) - np.searchsorted(last, times))
