"""The verdicts of a what-if or a Kafka study, and the data that rule.py needs from a sweep."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

from distlab._base.codes import Word
from distlab._diagnostics.studies import HasNotices
from distlab._outputs import limits, merged, unanswered
from distlab._outputs.unsettled import length_of
from distlab._studies.rare.advice import advise
from distlab._studies.whatif import assertion, rule

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._base.descriptors import Column
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

BASE = "base"
HEAD = ("assert", "variant", "interval", "verdict")


class Judged(HasNotices):
    """Mixin that decides asserts. The subclass provides `labels` and the methods declared below."""

    labels: list[str]
    verdicts: list[assertion.Answer]
    reasons: Sequence[rule.Reason] = ()  # the default serves pickles from before this attribute existed
    _asserts: Sequence[assertion.Assert] | None = None  # None in pickles that do not count failures

    if TYPE_CHECKING:

        def column(self, name: str) -> Column: ...
        def value(self, column: str, label: str = BASE) -> tuple[float, ...]: ...
        def difference(self, column: str, label: str | None = None) -> tuple[float, ...]: ...
        def ratio(self, column: str, label: str | None = None) -> tuple[float, ...]: ...
        def _behind(self, column: str, label: str) -> rule.Runs | None: ...
        def _value_with_failures(self, column: str, label: str) -> tuple[float, ...]: ...
        def _describe_failures(self, column: str, label: str) -> str: ...

    @property
    def verdict(self) -> str:
        """The overall verdict: "holds" if every assert holds, "fails" if any fails, else "undecided".

        Like the result itself, the word is true only if there is an assert, and all hold.
        """
        verdicts = {v.verdict for v in self.verdicts}
        word = "fails" if "fails" in verdicts else "undecided" if "undecided" in verdicts else "holds"
        return Word(word, verdicts == {"holds"})

    def __bool__(self) -> bool:
        return bool(self.verdict)

    @property
    def exit_code(self) -> int:
        """The exit code for the verdict: 0 if every assert holds, 1 if one fails, 3 if undecided."""
        return {"holds": 0, "fails": 1, "undecided": 3}[self.verdict]

    def _check_asserts(self, asserts: Iterable[assertion.Assert]) -> None:
        """Set `verdicts` and `reasons`. `_behind` gives the runs of a column, or None if it is exact."""
        self._asserts = asserts = list(asserts)
        answers = [
            self._answer(claim, label)
            for claim in asserts
            for label in ([claim.label] if claim.label else self.labels or [BASE])
        ]
        self.verdicts, self.reasons = [answer for answer, _ in answers], [reason for _, reason in answers]

    def _answer(self, claim: assertion.Assert, label: str) -> tuple[assertion.Answer, rule.Reason]:
        if claim.what != "value" and label == BASE:
            raise ValueError(f"{claim.text!r}: the base is compared with itself; there is no variant to ask")
        read = {"value": self._value_with_failures, "difference": self.difference, "ratio": self.ratio}
        value, low, high = interval = read[claim.what](claim.column, label)
        failures = self._describe_failures(claim.column, label)
        if claim.what != "value" and (in_base := self._describe_failures(claim.column, BASE)):
            failures = f"{failures or 'nothing fails'} (in the base, {in_base})"
        if infinite := rule.check_infinite(claim, interval, failures):
            verdict, reason = infinite
        elif runs := self._behind(claim.column, label):
            verdict, reason = rule.check(claim, interval, runs)
        else:
            verdict = assertion.position(claim, interval)
            reason = rule.Reason("it has no value" if verdict == "undecided" else "")
        identity = (claim.text, label, claim.column, claim.what)
        return assertion.Answer(*identity, value, low, high, claim.limit, verdict), reason

    def _bounds(self, label: str) -> unanswered.Bounds:
        """The bounds that the asserts put on a variant."""
        if self._asserts is None:
            return unanswered.ON_SUCCESS
        return unanswered.find_bounds(claim for claim in self._asserts if claim.label in (None, label))

    def _doubt(self, k: int) -> None:
        """Mark verdict k as undecided because its inputs are uncertain, and drop the advice to run more."""
        self.verdicts[k] = self.verdicts[k]._replace(verdict="undecided")
        self.reasons = [rule.Reason(runs=r.runs) if i == k else r for i, r in enumerate(self.reasons)]

    def _answers(self) -> list[tuple[assertion.Answer, rule.Reason]]:
        return list(zip(self.verdicts, self.reasons or [rule.Reason()] * len(self.verdicts), strict=True))

    def verdict_rows(self) -> list[tuple[str, str, str, str]]:
        """Texts of every verdict: assert, variant, interval, verdict."""
        rows = []
        for v, reason in self._answers():
            text = assertion.interval_text(v, self.column(v.column), reason.runs)
            rows.append((v.text, v.variant, text, v.verdict))
        return rows

    def reason_lines(self, timed: bool = True) -> list[str]:
        """Return a sentence for each verdict that needs explaining.

        `timed` adds how long the advice takes.
        """
        return [f"{v.text} ({v.variant}): {why.told(timed)}" for v, why in self._answers() if why.text]

    def _records(self) -> list[dict[str, Any]]:
        """The answers with their reasons, for JSON."""
        return [v._asdict() | {"reason": why._asdict()} for v, why in self._answers()]


def runs_of(sweep: Sweep, name: str, point: int, seconds: float) -> rule.Runs:
    """The runs of a column at one point of a sweep whose first point is the base."""
    column = sweep.model.column(name)
    values = merged.singles(sweep, name).reshape(sweep.points, -1)
    values = values.astype(float)
    return rule.Runs(
        column,
        sweep.model._range(name),
        values[point],
        values[0],
        sweep.confidence,
        seconds,
        count(sweep, column, point),
        drift(sweep, column, point),
        drift(sweep, column, 0),
        length(sweep.model, sweep.data.rows[point]),
        bool(sweep.endless(name).flat[point]),
        has_unbounded_tail=limits.has_unbounded_tail(sweep, column, point),
        elsewhere=advise(sweep.model, [name]),
    )


def count(sweep: Sweep, column: Column, point: int) -> float:
    """Return the number of values from which a quantile column was computed; NaN for other columns."""
    if column.kind != "quantile":
        return math.nan
    rows, _, name, index, offsets, *_ = merged.histograms(sweep, column.name.rpartition("_")[0])
    return float(rows[name]["count"][index[offsets[point] : offsets[point + 1]]].sum())


def drift(sweep: Sweep, column: Column, point: int) -> rule.Drift | None:
    """Return the drift of a histogram that has not settled at a point, or None.

    The column's own histogram is preferred. Systems start empty, so values that change too slowly to show a
    direction are taken to rise.
    """
    at_point = [entry for entry in sweep.data.unsettled if entry.point == point]
    of_column = [
        rule.Drift(entry.name, entry.direction or 1) for entry in at_point if entry.name == column.metric
    ]
    return of_column[0] if of_column else rule.Drift(at_point[0].name, 0) if at_point else None


def length(model: Model, row: Array) -> tuple[str, float] | None:
    """The parameter that makes a run longer, and its value in a row; None if there is none, or it is off."""
    name = length_of(model, row)
    if name is None:
        return None
    value = row[name].item()
    return (name, value) if isinstance(value, (int, float)) and 0 < value < math.inf else None
