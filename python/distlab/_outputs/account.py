"""The account of runs: what was asked for and whether it took part, and what happened that users must know.

The core keeps it for each block of rows (csrc/engine/frame/account.h). An entry describes the first run in
which its subject counted, by repetition and then by point, so it does not depend on the division into blocks.
Beside it stand the trends of their histograms, which tell whether they have settled (<distlab/settling.h>).
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base.aliases import Array
from distlab._base.notices import Kind, Notice

ROW = 0xFFFFFFFF  # the bits of an item that are the row of a table
SETTLING = "settling"  # the subject of a model that has tested the settling of its inner runs
_MEASURES = ("early", "late", "deviation", "allowance", "shortfall")
TREND = np.dtype([("point", "u8"), ("name", "u4"), *((name, "f4") for name in _MEASURES)])  # a dlab_trend


class Entry(NamedTuple):
    """As dlab_account_entry of <distlab/sweep.h>."""

    name: str  # its subject
    asked: bool
    item: int
    times: int
    point: int
    rep: int
    text: str


def moved(entries: Iterable[Entry], points: int, reps: int) -> list[Entry]:
    """The entries of a block that begins at this point and repetition, with their places in the sweep."""
    return [entry._replace(point=entry.point + points, rep=entry.rep + reps) for entry in entries]


def merged(accounts: Sequence[Sequence[Entry] | None]) -> list[Entry]:
    """The account of several blocks. What was asked for may have taken part in a block that has none."""
    known = [entries for entries in accounts if entries is not None]
    complete = len(known) == len(accounts)
    every = [entry for entries in known for entry in entries if complete or not entry.asked]
    first: dict[tuple[str, bool, int, int], Entry] = {}
    for entry in sorted(every, key=lambda entry: (not entry.times, entry.rep, entry.point)):
        first.setdefault((entry.name, entry.asked, entry.item & ROW, entry.item), entry)
    return [first[key] for key in sorted(first)]


def notices(entries: Sequence[Entry], source: str, shape: Sequence[int] = (1, 1)) -> list[Notice]:
    """One notice for each subject that is a reason to warn. `shape` is (points, repetitions)."""
    took_part = {(entry.name, entry.item): entry.times > 0 for entry in entries if entry.asked}
    by_name: dict[tuple[str, bool], list[Entry]] = {}
    missed: dict[str, Entry] = {}
    for entry in entries:
        if not entry.asked and (entry.name, entry.item) in took_part:
            if took_part[entry.name, entry.item]:
                missed.setdefault(entry.name, entry)
        elif entry.asked == (entry.times == 0):
            by_name.setdefault((entry.name, entry.asked), []).append(entry)
    found = [_notice(some, source, *shape) for some in by_name.values()]
    return found + [_missed(entry, source, shape[0]) for entry in missed.values()]


def _missed(entry: Entry, source: str, points: int) -> Notice:
    """Of a fault at a fixed time that strikes in some runs, and finds nobody in others."""
    place = f", such as one at point {entry.point}" if points > 1 else ""
    sentence = f"{entry.text} (in some runs{place}, which therefore lack this fault)"
    return Notice("unreached", sentence, (entry.name,), (entry.item & ROW,), source)


def _notice(found: Sequence[Entry], source: str, points: int, reps: int) -> Notice:
    first = found[0]
    place = f"at point {first.point}" if points > 1 else ""
    if first.asked:
        more = f"{len(found) - 1} more took no part either" if len(found) > 1 else ""
        aside = "; ".join(filter(None, (place and f"{place}, and it takes part at no other", more)))
        rows = tuple(dict.fromkeys(entry.item & ROW for entry in found))
    else:
        times = f"{first.times} times{' in one run' if points * reps > 1 else ''}" if first.times > 1 else ""
        aside, rows = f"{times} {place}".strip(), (first.point,)
    sentence = f"{first.text} ({aside})" if aside else first.text
    kind: Kind = "unreached" if first.asked else "unsettled" if first.name == SETTLING else "model"
    return Notice(kind, sentence, (first.name,), rows, source)


class Trends(NamedTuple):
    """The core's records, and the names behind their numbers."""

    words: Array = np.zeros(0, np.uint64)
    names: Sequence[tuple[int, str]] = ()

    def moved(self, points: int) -> Trends:
        """Of a block that begins at this point, with their places in the sweep."""
        if not points:
            return self
        words = self.words.copy()
        words.view(TREND)["point"] += np.uint64(points)
        return Trends(words, self.names)

    def shortened(self, factors: Array) -> Trends:
        """As if the runs of each point were shorter by its factor, which multiplies the variance of means."""
        words = self.words.copy()
        runs = words.view(TREND)
        stretch = np.sqrt(factors[runs["point"]])
        more = (stretch - 1) * (runs["late"] - runs["early"])
        runs["early"] -= 0.75 * more  # these shares keep the mean of the run
        runs["late"] += 0.25 * more
        runs["allowance"] *= stretch
        return Trends(words, self.names)


class Unsettled(NamedTuple):
    """A histogram that has not settled at a point."""

    point: int
    name: str
    direction: int  # in which it drifts; 0: the runs are too short to average out
    sentence: str
    explained: bool = False  # it needs no remark, for example because the model has warned of overload
    size: float = 1  # of the drift, as a share of the later mean; 1 if it is larger or unknown


def unsettled(trends: Sequence[Trends]) -> list[Unsettled]:
    """The judgement on the blocks of a sweep, ordered by point."""
    names = {number: name for some in trends for number, name in some.names}
    if not names:
        return []
    found = _core.unsettled(np.concatenate([t.words for t in trends]), names)
    return [Unsettled(*one[:4], size=one[4]) for one in found]
