"""JMeter's results in CSV (`jmeter -l FILE.jtl`): a row for each sample, written when it ends.

`elapsed` is the response time, and `Latency` the time to the first byte. `timeStamp` is the start, unless the
property sampleresult.timestamp.start is false. A Transaction Controller adds a row for its samples together.
A sample with redirects or embedded resources is followed by its parts, LABEL-0 and so on.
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


def read(stream: TextIO, name: str, top: Header) -> Timeline:
    """Read the requests, and the number of threads."""
    table = Cells(name, top, cells.rows_of(stream, top, name), TITLES)
    thread, notes = table.codes("threadname")[1], ["The latency is 'elapsed', of all labels together."]
    own = _requests(table, thread, notes)
    start, latency = table.seconds("timestamp")[own], table.numbers("elapsed")[own] / 1000
    if 10 * _overlap(start - latency, latency, thread[own]) < _overlap(start, latency, thread[own]):
        start = start - latency
        notes.append("'timeStamp' is the end of a request.")
    failed = table.equal("success", "false")[0][own]
    found = timeline.of_requests(name, "JMeter's results", start, latency, failed)
    found.notes = notes + table.notes
    if np.median(latency) < 0.005:
        found.notes.append("JMeter records whole milliseconds, which is coarse for these latencies.")
    if "allthreads" in table.texts:
        middles, order = found.start + found.width / 2, np.argsort(start + latency, kind="stable")
        told = np.interp(middles, (start + latency)[order], table.numbers("allthreads")[own][order])
        found.users = np.maximum(told, _alive(start, thread[own], middles))
        named = "threadname" not in table.texts or thread.max() + 1 >= told.max() / 2
        found.closed = named and timeline.follows_a_plan(told)
        found.why = "the number of threads " + ("follows a plan" if found.closed else "shows no plan")
    return found


def _requests(table: Cells, thread: Array, notes: list[str]) -> Array:
    """Which rows are single requests."""
    messages, message = table.codes("responsemessage")
    sums = np.array([text.startswith(TRANSACTION) for text in messages])[message]
    if sums.all():
        notes.append("The file has only transactions, so each counts as one request.")
        return np.asarray(sums)
    labels, label = table.codes("label")
    numbers = {text: k for k, text in enumerate(labels)}
    first_part = np.array([numbers.get(f"{text}-0", -1) for text in labels])[label]
    order, parents = np.argsort(thread, kind="stable"), np.zeros(len(label), bool)
    parents[order[:-1]] = first_part[order[:-1]] == label[order[1:]]
    for rows, what in ((sums, "transactions"), (parents & ~sums, "samples with sub-samples")):
        if rows.any():
            notes.append(f"{rows.sum()} {what} are left out, because their requests have rows of their own.")
    return np.asarray(~sums & ~parents)


def _overlap(start: Array, latency: Array, thread: Array) -> int:
    """How many requests begin before the previous one of their thread has ended."""
    order = np.lexsort((start, thread))
    early = np.diff(start[order]) < latency[order][:-1] - 0.002
    return int(np.count_nonzero(early & (np.diff(thread[order]) == 0)))


def _alive(start: Array, thread: Array, at: Array) -> Array:
    """The threads between their first and last request. In a distributed test, allThreads is one engine's."""
    order = np.argsort(start, kind="stable")
    first, last = (start[o][np.unique(thread[o], return_index=True)[1]] for o in (order, order[::-1]))
    return np.asarray(np.searchsorted(np.sort(first), at) - np.searchsorted(np.sort(last), at))
