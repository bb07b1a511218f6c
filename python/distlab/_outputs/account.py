"""What runs report about themselves: requested faults and settings, whether each took effect, and events.

This report is called an account. It is stored per row, in the format that csrc/app/row_accounts.h describes.
So any subset of stored rows gives the same warnings as a sweep that ran only those rows.

The module also holds the trends of the runs' histograms, which show whether the runs have reached a steady
state (<distlab/settling.h>).
"""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

import numpy as np

from distlab import _core
from distlab._base.aliases import Array, JsonObject
from distlab._base.notices import Code, Notice

# Mask for the low 32 bits of an `item`, which hold the row number in an input table such as `faults`.
ROW = 0xFFFFFFFF
# The subject under which a model that runs other models reports that those runs reached no steady state.
SETTLING = "settling"
_MEASURES = ("early", "late", "deviation", "allowance", "shortfall")
TREND = np.dtype([("point", "u8"), ("name", "u4"), *((name, "f4") for name in _MEASURES)])  # a dlab_trend
ACCOUNT_ROW = np.dtype([(name, "u4") for name in ("point", "rep", "outline", "details")])

Rectangle = tuple[int, int, int, int]  # points p0..p1 by repetitions r0..r1, as Block.where
Places = tuple[Array, Array]  # the points and the repetitions of some rows; they are broadcast together
_Key = tuple[str, int]  # subject and item
_StatementFields = tuple[str, bool, int, bool, bool, bool, str]
_CoreParts = tuple[Array, Sequence[_StatementFields], Sequence[Array], Sequence[str]]


class Entry(NamedTuple):
    """One report of a run; mirrors dlab_account_entry of <distlab/sweep.h>."""

    name: str  # the subject of the report
    asked: bool
    item: int
    times: int
    point: int
    rep: int
    text: str


class Statement(NamedTuple):
    """The part of an `Entry` that many runs can share; it mirrors dlab_statement.

    It leaves out the point, the repetition, the count and the ending of the text.
    """

    name: str
    asked: bool
    item: int
    # Whether the requested fault or setting took effect, or the event happened.
    counted: bool
    # Whether the next item in the row's details is the count of this statement.
    has_count: bool = False
    # Whether the next item in the row's details is the end of this sentence and of the following ones.
    has_ending: bool = False
    beginning: str = ""

    @property
    def key(self) -> _Key:
        """The subject and the item that the statement is about."""
        return self.name, self.item


# The statements of one run, in order. Many runs have the same outline and differ only in their details.
Outline = tuple[Statement, ...]
# Marks rows whose account is unknown. Any request may have taken effect in them.
_ANYTHING_TOOK_PART = Statement("", asked=True, item=0, counted=True)


class Account(NamedTuple):
    """The reports of the runs in some rows. Rows that reported nothing are left out."""

    rows: Array = np.zeros(0, ACCOUNT_ROW)  # each row has an index into `outlines` and one into `details`
    outlines: Sequence[Outline] = ()
    details: Sequence[str] = ()

    @staticmethod
    def from_core(parts: _CoreParts | None, where: Rectangle) -> Account:
        """Convert the `row_accounts` of a call of ``_core.sweep`` that has run this rectangle."""
        if parts is None:
            return Account()
        words, fields, outlines, details = parts
        statements = {number: Statement._make(fields[number]) for number in range(1, len(fields))}
        rows = _make_rows(where)
        rows["outline"], rows["details"], _ = words.reshape(-1, 3).T
        return Account(
            rows[rows["outline"] > 0],
            [tuple(map(statements.__getitem__, outline.tolist())) for outline in outlines],
            details,
        )

    @staticmethod
    def from_entries(entries: Iterable[Iterable[object]] | None, where: Rectangle) -> Account:
        """Convert the entries of a whole block, as in an enumeration or a converted checkpoint.

        An entry names only the first row that reported it. A request that took effect is therefore credited
        to all rows, so that no subset of the rows gives a false warning. `entries` is None for a
        checkpoint that stored no reports; then every request is assumed to have taken effect.
        """
        if entries is None:
            return Account(_make_rows(where), [(_ANYTHING_TOOK_PART,)], [""])
        took_effect = []
        warnings_at: dict[tuple[int, int], list[Entry]] = {}
        for entry in map(Entry._make, entries):
            if entry.asked and entry.times:
                took_effect.append(Statement(entry.name, asked=True, item=entry.item, counted=True))
            else:
                warnings_at.setdefault((entry.point, entry.rep), []).append(entry)
        rows = _make_rows(where)
        outlines = [tuple(took_effect)]
        details = [""]
        for (point, rep), warnings in warnings_at.items():
            is_this_row = (rows["point"] == point) & (rows["rep"] == rep)
            rows[is_this_row] = (point, rep, len(outlines), len(details))
            statements = [
                Statement(entry.name, entry.asked, entry.item, entry.times > 0, True, beginning=entry.text)
                for entry in warnings
            ]
            outlines.append((*took_effect, *statements))
            details.append("".join(f"{entry.times}\0" for entry in warnings))
        return Account(rows if took_effect else rows[rows["outline"] > 0], outlines, details)

    def to_plain(self) -> tuple[JsonObject, Array]:
        """Convert to data for JSON and a flat array of uint64."""
        numbers: dict[Statement, int] = {}
        outlines = [
            [numbers.setdefault(statement, len(numbers)) for statement in outline]
            for outline in self.outlines
        ]
        parts = {"statements": [*map(list, numbers)], "outlines": outlines, "details": list(self.details)}
        return parts, self.rows.view(np.uint64)

    @staticmethod
    def from_plain(parts: JsonObject, words: Array) -> Account:
        """Restore what ``to_plain`` has converted. The array is copied."""
        statements = [*map(Statement._make, parts["statements"])]
        outlines = [tuple(map(statements.__getitem__, outline)) for outline in parts["outlines"]]
        return Account(words.copy().view(ACCOUNT_ROW), outlines, parts["details"])

    def moved(self, points: int, reps: int) -> Account:
        """Return a copy with all rows shifted by these numbers of points and repetitions."""
        rows = self.rows.copy()
        rows["point"] = rows["point"].astype(np.int64) + points
        rows["rep"] = rows["rep"].astype(np.int64) + reps
        return self._replace(rows=rows)

    def take(self, sources: Places, targets: Places) -> Account:
        """Keep only the rows at `sources`, and place them at `targets`. A row may be taken several times."""
        if not self.rows.size:
            return self
        taken, places = match_places((self.rows["point"], self.rows["rep"]), sources, targets)
        rows = self.rows[taken]
        rows["point"], rows["rep"] = places
        outlines, rows["outline"] = np.unique(rows["outline"], return_inverse=True)
        details, rows["details"] = np.unique(rows["details"], return_inverse=True)
        return Account(
            rows, [self.outlines[k] for k in outlines.tolist()], [self.details[k] for k in details.tolist()]
        )

    @staticmethod
    def join(accounts: Iterable[Account]) -> Account:
        """Combine the accounts of different rows, in any order."""
        filled = [account for account in accounts if account.rows.size]
        if len(filled) < 2:
            return filled[0] if filled else Account()
        outlines: dict[Outline, int] = {}
        details: dict[str, int] = {}
        renumbered = []
        for account in filled:
            outline_numbers = [outlines.setdefault(outline, len(outlines)) for outline in account.outlines]
            detail_numbers = [details.setdefault(text, len(details)) for text in account.details]
            rows = account.rows.copy()
            rows["outline"] = np.array(outline_numbers)[rows["outline"]]
            rows["details"] = np.array(detail_numbers)[rows["details"]]
            renumbered.append(rows)
        return Account(np.concatenate(renumbered), list(outlines), list(details))


def _make_rows(where: Rectangle) -> Array:
    """Return the rows of a rectangle in their order, all with outline 0 and details 0."""
    p0, p1, r0, r1 = where
    rows = np.zeros((p1 - p0, r1 - r0), ACCOUNT_ROW)
    rows["point"] = np.arange(p0, p1)[:, None]
    rows["rep"] = np.arange(r0, r1)
    return rows.reshape(-1)


def _pack_pairs(high: Array, low: Array) -> Array:
    """Pack pairs of 32-bit numbers into a flat array of int64, which sorts in the same order as the pairs."""
    return np.ravel(np.asarray(high).astype(np.int64) << 32 | np.asarray(low).astype(np.int64))


def match_places(held: Places, sources: Places, targets: Places) -> tuple[Array, Places]:
    """Find the records at the places `sources`, and return (their indices, their new places from `targets`).

    A place is (point, repetition). `held` has the place of each record.
    """
    record_keys = _pack_pairs(*held)
    source_keys = _pack_pairs(*sources)
    order = np.argsort(record_keys, kind="stable")
    begins = np.searchsorted(record_keys[order], source_keys, "left")
    counts = np.searchsorted(record_keys[order], source_keys, "right") - begins
    taken_before = np.cumsum(counts) - counts
    positions = np.repeat(begins - taken_before, counts) + np.arange(counts.sum())
    points, reps = np.broadcast_arrays(*targets)
    return order[positions], (np.repeat(points, counts), np.repeat(reps, counts))


class _Reason(NamedTuple):
    """A statement that calls for a warning, with the positions of its count and ending in a row's details."""

    # The subject and the kind: "event", "never" (took effect in no run) or "missed" (not in all runs).
    topic: tuple[str, str]
    # The sort key: (row number in the input table, item).
    rank: tuple[int, int]
    beginning: str
    count_at: int | None
    ending_at: int | None


class _Finding(NamedTuple):
    """The reports of one point on one topic: all items concerned, and the text and count of the first."""

    topic: tuple[str, str]
    ranks: tuple[tuple[int, int], ...]
    text: str
    times: int


def _find_reasons(outline: Outline, took_part: set[_Key]) -> Iterator[_Reason]:
    """Yield the statements of an outline that call for a warning.

    `took_part` has the keys of everything that took effect in at least one run.
    """
    asked = {statement.key for statement in outline if statement.asked}
    is_complete = _ANYTHING_TOOK_PART.key not in took_part
    detail_numbers = itertools.count()
    ending_at = None
    for statement in outline:
        count_at = next(detail_numbers) if statement.has_count else None
        if statement.has_ending:
            ending_at = next(detail_numbers)
        key = statement.key
        never_took_part = is_complete and key not in took_part
        if key not in asked:
            kind = "event"
        elif statement.asked and never_took_part:
            kind = "never"
        elif not statement.asked and not never_took_part:
            kind = "missed"
        else:
            continue
        rank = (statement.item & ROW, statement.item)
        yield _Reason((statement.name, kind), rank, statement.beginning, count_at, ending_at)


def _choose_reasons(
    runs: Iterable[Sequence[_Reason]],
) -> list[tuple[int, _Reason, tuple[tuple[int, int], ...]]]:
    """For each topic, choose the reason with the lowest rank, and the first run that has that reason.

    Return (index of that run, reason, sorted ranks of all the topic's reasons) for each topic.
    """
    by_topic: dict[tuple[str, str], dict[tuple[int, int], tuple[int, _Reason]]] = {}
    for run, reasons in enumerate(runs):
        for reason in reasons:
            by_topic.setdefault(reason.topic, {}).setdefault(reason.rank, (run, reason))
    return [(*by_rank[min(by_rank)], tuple(sorted(by_rank))) for by_rank in by_topic.values()]


def _collect_findings(account: Account) -> dict[_Finding, list[int]]:
    """Return {finding: the points that have it}, in the order of the points."""
    took_part = {part.key for outline in account.outlines for part in outline if part.asked and part.counted}
    reasons = [list(_find_reasons(outline, took_part)) for outline in account.outlines]
    if not any(reasons):
        return {}

    # Of the rows of a point that have the same outline, only the first can add anything.
    rows = account.rows[np.array([*map(bool, reasons)])[account.rows["outline"]]]
    rows = rows[np.argsort(_pack_pairs(rows["point"], rows["rep"]), kind="stable")]
    _, firsts = np.unique(_pack_pairs(rows["point"], rows["outline"]), return_index=True)

    findings: dict[_Finding, list[int]] = {}
    choices = {}
    for point, runs in itertools.groupby(rows[np.sort(firsts)].tolist(), key=lambda row: row[0]):
        _, _, outlines, details = zip(*runs, strict=True)
        if outlines not in choices:
            choices[outlines] = _choose_reasons(reasons[outline] for outline in outlines)
        for run, reason, ranks in choices[outlines]:
            pieces = account.details[details[run]].split("\0")
            ending = "" if reason.ending_at is None else pieces[reason.ending_at]
            times = 1 if reason.count_at is None else int(pieces[reason.count_at])
            finding = _Finding(reason.topic, ranks, reason.beginning + ending, times)
            findings.setdefault(finding, []).append(point)
    return findings


def notices(account: Account, source: str, shape: Sequence[int] = (1, 1)) -> list[Notice]:
    """Return the warnings in an account, each with the points that share its sentence.

    `shape` is (points, repetitions). A request that all points make, and that takes effect at none of them,
    gives a warning about the whole result.
    """
    by_topic: dict[tuple[str, str], dict[_Finding, list[int]]] = {}
    for finding, points in _collect_findings(account).items():
        by_topic.setdefault(finding.topic, {})[finding] = points
    warnings = []
    for name, kind in sorted(by_topic, key=lambda topic: (topic[1] == "missed", topic)):
        findings = by_topic[name, kind]
        first = next(iter(findings))
        is_everywhere = sum(map(len, findings.values())) == shape[0]
        is_alike = all(finding.ranks == first.ranks for finding in findings)
        if shape[0] == 1 or (kind == "never" and is_everywhere and is_alike):
            findings = {first: []}
        warnings += [_make_notice(finding, points, source, shape) for finding, points in findings.items()]
    return warnings


def _split_code(subject: str) -> tuple[Code, str]:
    """Return the code of an event and its bare subject. A subject can end with a code: "db:overload"."""
    codes: tuple[Code, ...] = ("overload", "unsettled", "setting")
    for code in codes:
        if subject.endswith(f":{code}"):
            return code, subject.removesuffix(f":{code}")
    return "unsettled" if subject == SETTLING else "event", subject


def _make_notice(finding: _Finding, points: Sequence[int], source: str, shape: Sequence[int]) -> Notice:
    """Return the warning for a finding at `points`. Without points, the warning is about the whole result."""
    name, kind = finding.topic
    code: Code = "unreached"
    rows = tuple(dict.fromkeys(row for row, _ in finding.ranks))
    asides = []
    if kind == "event":
        code, name = _split_code(name)
        rows = ()
        if finding.times > 1:
            asides.append(f"{finding.times} times{' in one run' if shape[0] * shape[1] > 1 else ''}")
    elif kind == "missed":
        code = "missed"
        asides.append("in some runs, which therefore lack this fault")
    else:
        if shape[0] > 1 and not points:
            asides.append("in the first run, and it takes part in no other")
        if len(finding.ranks) > 1:
            asides.append(f"{len(finding.ranks) - 1} more took no part either")
    sentence = f"{finding.text} ({'; '.join(asides)})" if asides else finding.text
    return Notice(code, sentence, (name,), rows, source, tuple(points))


class Trends(NamedTuple):
    """The drift of histograms within runs: the core's TREND records, their repetitions and names."""

    words: Array = np.zeros(0, np.uint64)
    reps: Array = np.zeros(0, np.uint32)
    names: Sequence[tuple[int, str]] = ()

    @staticmethod
    def from_block(words: Array, names: Iterable[tuple[int, str]], where: Rectangle) -> Trends:
        """Convert records without repetitions, as in a converted checkpoint.

        Each record is assigned to the block's last repetition, so it is used only by sweeps that include all
        the block's repetitions.
        """
        reps = np.full(words.view(TREND).size, where[3] - 1, np.uint32)
        return Trends(words.copy(), reps, sorted(dict(names).items()))

    def to_plain(self) -> tuple[JsonObject, Array]:
        """Convert to data for JSON and a flat array of uint64."""
        words = self.words.copy()
        records = words.view(TREND)
        records["point"] = _pack_pairs(records["point"], self.reps)
        used_name_numbers = set(np.unique(records["name"]).tolist())
        return {name: number for number, name in sorted(self.names) if number in used_name_numbers}, words

    @staticmethod
    def from_plain(names: JsonObject, words: Array) -> Trends:
        """Restore what ``to_plain`` has converted. The array is copied."""
        words = words.copy()
        records = words.view(TREND)
        records["point"], reps = np.divmod(records["point"], np.uint64(1 << 32))
        return Trends(words, reps.astype(np.uint32), [(number, name) for name, number in names.items()])

    def moved(self, points: int, reps: int) -> Trends:
        """Return the trends with all rows shifted by these numbers of points and repetitions."""
        if not points and not reps:
            return self
        words = self.words.copy()
        records = words.view(TREND)
        records["point"] = records["point"].astype(np.int64) + points
        return Trends(words, (self.reps.astype(np.int64) + reps).astype(np.uint32), self.names)

    def take(self, sources: Places, targets: Places) -> Trends:
        """Keep only the rows at `sources`, and place them at `targets`. A row may be taken several times."""
        if not self.reps.size:
            return self
        records = self.words.view(TREND)
        taken, (points, reps) = match_places((records["point"], self.reps), sources, targets)
        records = records[taken]
        records["point"] = points
        return Trends(records.view(np.uint64), reps.astype(np.uint32), self.names)

    @staticmethod
    def join(trends: Iterable[Trends]) -> Trends:
        """Combine the trends of different rows, in any order."""
        blocks = [Trends(), *trends]
        return Trends(
            np.concatenate([block.words for block in blocks]),
            np.concatenate([block.reps for block in blocks]),
            sorted({number_and_name for block in blocks for number_and_name in block.names}),
        )

    def shortened(self, factors: Array) -> Trends:
        """Return the trends to expect if each point's runs were shorter by its factor.

        The factor multiplies the variance of the means.
        """
        words = self.words.copy()
        runs = words.view(TREND)
        stretch = np.sqrt(factors[runs["point"]])
        # Widen the gap between the early and late means by `extra_drift`. The split of 3 to 1 leaves the
        # run's overall mean unchanged.
        extra_drift = (stretch - 1) * (runs["late"] - runs["early"])
        runs["early"] -= 0.75 * extra_drift  # these shares keep the mean of the run
        runs["late"] += 0.25 * extra_drift
        runs["allowance"] *= stretch
        return self._replace(words=words)


class Unsettled(NamedTuple):
    """A histogram metric that has not reached a steady state at one point."""

    point: int
    name: str
    direction: int  # the sign of the drift; 0: the runs are too short to average out
    sentence: str
    explained: bool = False  # not used; files and pickles store the members by position
    # The size of the drift as a fraction of the later mean. It is 1 if the drift is larger or unknown.
    size: float = 1


def unsettled(trends: Sequence[Trends]) -> list[Unsettled]:
    """Test the trends of a sweep's blocks, and return the unsettled histograms, ordered by point."""
    names = {number: name for block in trends for number, name in block.names}
    if not names:
        return []
    drifts = _core.unsettled(np.concatenate([block_trends.words for block_trends in trends]), names)
    return [Unsettled(*drift[:4], size=drift[4]) for drift in drifts]
