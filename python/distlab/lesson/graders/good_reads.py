"""The grader of L02.10: the reader's indicator judges the reads of a run with a stall and a crash."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

import numpy as np

from distlab._base.checks import short
from distlab._engine.run import run
from distlab._histories.history import History
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import varied

BOUND = 0.5  # seconds
USERS = 30


class Read(NamedTuple):
    """A user's read. `version` is None if there was no answer, and 0 if the row had never been written."""

    user: int
    started: float
    version: int | None


class Write(NamedTuple):
    """An acknowledged write. A later one has a higher version."""

    user: int
    acknowledged: float
    version: int


def reads_of(history: History) -> list[tuple[Read, tuple[Write, ...]]]:
    """Each read, with all writes of its row. Each session counts as a user."""
    writes: dict[object, list[Write]] = {}
    reads = []
    for op in history:
        if op.f == "read":
            version = int(str(op.result or 0)) if op.outcome == "ok" else None
            reads.append((op.key, Read(op.process, op.call / 1e9, version)))
        elif op.outcome == "ok" and op.ret is not None:
            writes.setdefault(op.key, []).append(Write(op.process, op.ret / 1e9, int(str(op.argument))))
    return [(read, tuple(writes.get(key, ()))) for key, read in reads]


@functools.cache
def log() -> list[tuple[Read, tuple[Write, ...]]]:
    """Simulate the reads that the grader uses, each with the writes of its row.

    The replication lag is often near the bound. Sessions are mapped onto few users, so that some users write
    again after a read.
    """
    history = run(
        "replication.leader_follower_store",
        keys=4,
        write_rate=6,
        read_rate=20,
        delay="80ms",
        client_delay="0.5ms",
        retry_timeout=None,
        apply_time="exponential(110ms)",
        think_time="exponential(150ms)",
        replay_lock=3,
        stall_start=10,
        faults="kind=crash, node=2, at=20s, lasts=1s",
        duration=40,
        keep="history",
        seed=varied(1),
    ).history
    return [
        (read._replace(user=read.user % USERS), tuple(w._replace(user=w.user % USERS) for w in writes))
        for read, writes in reads_of(history)
    ]


def _small_logs() -> Iterator[tuple[Read, tuple[Write, ...]]]:
    """Yield every read of a row with up to two writes. Unlike simulated reads, some lie exactly on the bound.

    The times are multiples of a quarter of a second, so that no answer suffers from rounding.
    """
    for count in range(3):
        for times in itertools.combinations((1.25, 1.5, 1.75, 2.0, 2.25), count):
            for users in itertools.product((1, 2), repeat=count):
                writes = tuple(map(Write, users, times, itertools.count(1)))
                for version in (None, *range(count + 1)):
                    yield Read(user=1, started=2.0, version=version), writes


def fault_of(read: Read, writes: Sequence[Write]) -> str:
    """Why the read is bad; empty if it is good."""
    if read.version is None:
        return "it got no answer"
    missed = [write for write in writes if write.version > read.version and write.acknowledged < read.started]
    if missed and (age := read.started - missed[0].acknowledged) > BOUND:
        return f"it misses version {missed[0].version}, which was acknowledged {age:.2f} s before"
    return "it misses the user's own write" if any(write.user == read.user for write in missed) else ""


def _case(read: Read, writes: Sequence[Write]) -> str:
    """Describe a misjudged read in Markdown: the right verdict, nearby writes, and its user's next write."""
    why = fault_of(read, writes)
    verdict = f"bad, because {why}" if why else "good: it misses nothing that it had to see"
    later_writes = (
        [write for write in writes if write.version >= (read.version or 0)]
        if read.version is not None
        else []
    )
    listed_writes = later_writes[: 1 + sum(write.acknowledged < read.started for write in later_writes)]
    listed_writes += [write for write in later_writes[len(listed_writes) :] if write.user == read.user][:1]
    rows = "".join(
        f"\n| {write.version} | {write.user} | {write.acknowledged:.2f} s |" for write in listed_writes
    )
    table = f"\n\n| version | written by user | acknowledged at |\n|---|---|---|{rows}" if rows else ""
    result_text = "" if read.version is None else f", and got version {read.version}"
    start_text = f"User {read.user} started a read at {read.started:.2f} s{result_text}."
    return f"{start_text} This read is {verdict}.{table}"


def grader(is_good: Callable[[Read, list[Write]], object]) -> Finding:
    """Count the reads that the rule misjudges, and show the first of them."""
    bad_counted_good, good_counted_bad, verdicts = [], [], []
    for read, writes in (*log(), *_small_logs()):
        verdict = is_good(read, list(writes))
        if not isinstance(verdict, (bool, np.bool_)):
            raise TypeError(f"expected True or False, got {short(verdict)} for {read}")
        verdicts.append(bool(verdict))
        if verdict and fault_of(read, writes):
            bad_counted_good.append((read, writes))
        elif not verdict and not fault_of(read, writes):
            good_counted_bad.append((read, writes))
    wrong = bad_counted_good or good_counted_bad
    good = sum(verdicts[: len(log())])
    return Finding(
        Goal("Your indicator", 100 * good / len(log()), "%"),
        Goal("Bad reads that you count as good", len(bad_counted_good), at_most=0),
        Goal("Good reads that you count as bad", len(good_counted_bad), at_most=0),
        run=_case(*wrong[0]) if wrong else None,
    )
