"""The result of a readiness gate: verdicts, scores, and the evidence from which any run can be repeated."""

from __future__ import annotations

import json
import math
import os
from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab import _core
from distlab._base import units
from distlab._base.aliases import JsonObject
from distlab._base.checks import short, unknown
from distlab._base.codes import Word, with_verdict
from distlab._base.descriptors import Column
from distlab._base.files import text_of, write_text
from distlab._base.notices import Notice
from distlab._diagnostics.studies import HasWarnings, format_warnings
from distlab._engine.replay import run_setup
from distlab._gate.lines import WEIGHTS
from distlab._gate.system import column_in
from distlab._inputs.setup import setup
from distlab._markup.report import Report, Table
from distlab._outputs.export import make_frame
from distlab._outputs.warned import make_records
from distlab._stored.evidence import convert_evidence
from distlab._stored.releases import NewerReleaseError
from distlab._studies.whatif.assertion import interval_text
from distlab._studies.whatif.rule import Reason

if TYPE_CHECKING:
    from pandas import DataFrame

    from distlab._outputs.run import Run

FORMAT = "distlab readiness gate 1"
ORDER = ("fail", "undecided", "pass")
EXIT_CODES = {"pass": 0, "fail": 1, "undecided": 3}


def _worst_verdict(verdicts: Iterable[str]) -> str:
    return Word(min(verdicts, key=ORDER.index, default="pass"))


@with_verdict
class Evidence(NamedTuple):
    """The runs for one target and one bound. ``dl.run_setup(setup, key)`` repeats the worst one.

    `value`, `low` and `high` are the estimate and its confidence interval in SI units. `what` says what is
    estimated: the column's "value", or its "difference" from or "ratio" to the runs without the fault, whose
    setup is `control`. If the bound concerns only the runs that were made, `low` and `high` equal `value`.
    `system` is the part's setup. `setting` is applied to all runs, and `fault` to all but the control runs.
    """

    target: str
    bound: str
    column: str
    what: str
    value: float
    low: float
    high: float
    limit: float
    verdict: str
    reason: str
    system: str
    setting: str
    fault: str
    key: str
    keys: tuple[str, ...]
    values: tuple[float, ...]

    @property
    def control(self) -> str:
        """The setup of the runs without the fault."""
        return setup(self.system, self.setting)

    @property
    def setup(self) -> str:
        """The setup of the runs with the fault."""
        return setup(self.control, self.fault)

    def measured(self) -> str:
        """The result as text, in display units."""
        column = column_in(self.system, self.column)
        if self.what == "value" and self.bound.endswith("%"):
            column = Column(column | {"display": "%"})
        failed = self.verdict == "fail" and bool(self.reason)
        shown = self._replace(low=self.value, high=self.value) if failed else self
        runs = len(self.values) if self.low == self.high and not failed else 0
        text = "" if math.isnan(self.value) else interval_text(shown, column, runs)
        text = "; ".join(filter(None, (text, self.reason)))
        return f"{self.target}: {text}" if self.target else text

    def margin(self) -> float:
        """The distance of the value from the limit, relative to the limit; positive if the bound holds."""
        gap = (self.limit - self.value) * (1 if "<" in self.bound else -1) / (abs(self.limit) or 1)
        return -math.inf if math.isnan(gap) else gap


class GateResult(NamedTuple):
    """The result of one checklist line for one part of a design, with evidence for each target and bound."""

    design: str
    part: str
    line: str
    severity: str
    claim: str
    injection: str
    settings: str
    evidence: tuple[Evidence, ...]

    @property
    def worst(self) -> Evidence:
        """The evidence that decides the verdict."""
        return min(self.evidence, key=lambda evidence: (ORDER.index(evidence.verdict), evidence.margin()))

    @property
    def verdict(self) -> str:
        """One of "pass", "fail" and "undecided"."""
        return self.worst.verdict

    def __bool__(self) -> bool:
        return bool(self.verdict)


class ReadinessGate(HasWarnings):
    """The verdicts of a readiness gate, from ``dl.readiness_gate``.

    Attributes
    ----------
    results : list of GateResult
        One for each design and line that applies to it.
    designs : dict label -> {part: setup}
    reps, seed, confidence, fail_on, title
        How it was run.
    reasons : dict (design, line) -> Reason
        As in WhatIf: the `reps` that would decide an undecided line, and the `seconds` that the gate would
        then take. A stored gate keeps only those with advice.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    reasons: Mapping[tuple[str, str], Reason] = MappingProxyType({})

    def __init__(
        self,
        results: list[GateResult],
        designs: dict[str, dict[str, str]],
        reps: int,
        seed: int,
        confidence: float,
        fail_on: str,
        title: str,
    ) -> None:
        self.results, self.designs, self.title = results, designs, title
        self.reps, self.seed, self.confidence, self.fail_on = reps, seed, confidence, fail_on
        self._parts: dict[str, set[str]] = {}
        for result in results:
            self._parts.setdefault(result.line, set()).add(result.part)

    def name(self, result: GateResult) -> str:
        """The name of a line; "part.line" if it applies to several parts."""
        return result.line if len(self._parts[result.line]) == 1 else f"{result.part}.{result.line}"

    def of(self, design: str | None = None) -> dict[str, GateResult]:
        """The results of a design by line; by default those of the first design."""
        design = next(iter(self.designs)) if design is None else design
        if design not in self.designs:
            raise unknown("design", design, self.designs)
        return {self.name(result): result for result in self.results if result.design == design}

    def result(self, line: str, design: str | None = None) -> GateResult:
        """The result of one line."""
        results = self.of(design)
        if line not in results:
            raise unknown("line", line, results)
        return results[line]

    def verdicts(self, design: str | None = None) -> dict[str, str]:
        """{line: "pass", "fail" or "undecided"} of a design."""
        return {name: result.verdict for name, result in self.of(design).items()}

    def open_lines(self, design: str | None = None) -> list[str]:
        """The lines of a design that fail or are undecided."""
        return [name for name, verdict in self.verdicts(design).items() if verdict != "pass"]

    def score(self, design: str | None = None) -> float:
        """The share of the lines that pass, with the weights 3 for blocker, 2 for major and 1 for minor."""
        results = self.of(design).values()
        passed = sum(WEIGHTS[result.severity] for result in results if result.verdict == "pass")
        return passed / sum(WEIGHTS[result.severity] for result in results)

    def verdict_of(self, design: str | None = None) -> str:
        """The worst verdict of a design among its lines of severity `fail_on` or higher."""
        results = self.of(design).values()
        return _worst_verdict(
            result.verdict for result in results if WEIGHTS[result.severity] >= WEIGHTS[self.fail_on]
        )

    @property
    def verdict(self) -> str:
        """The worst verdict of all designs. Like the gate itself, the word is true only for "pass"."""
        return _worst_verdict(map(self.verdict_of, self.designs))

    def __bool__(self) -> bool:
        return bool(self.verdict)

    @property
    def exit_code(self) -> int:
        """0 for pass, 1 for fail, 3 for undecided."""
        return EXIT_CODES[self.verdict]

    def replay(self, line: str, design: str | None = None, **how: Any) -> Run:
        """Repeat the worst run of a line and return the Run; `how` is keep or trace, as for ``dl.run``."""
        worst = self.result(line, design).worst
        if not worst.key:
            raise ValueError(f"line {line} has no run of {worst.target}: {worst.reason}")
        return run_setup(worst.setup, worst.key, **how)

    def matrix(self) -> dict[str, dict[str, str]]:
        """{line: {design: verdict}}; a design lacks the lines that do not apply to it."""
        verdicts: dict[str, dict[str, str]] = {}
        for result in self.results:
            verdicts.setdefault(self.name(result), {})[result.design] = result.verdict
        return verdicts

    def table(self) -> list[dict[str, Any]]:
        """A row for each design and line, with the evidence that decides it (SI units)."""
        shown = ("target", "bound", "value", "low", "high", "verdict", "reason", "key")
        return [
            {"design": result.design, "part": result.part, "line": result.line, "severity": result.severity}
            | {key: getattr(result.worst, key) for key in shown}
            for result in self.results
        ]

    def frame(self) -> DataFrame:
        """``table`` as a pandas DataFrame."""
        return make_frame(self.table(), self.warnings)

    def head(self) -> str:
        """One line that says how the gate was run."""
        level = units.number(100 * self.confidence)
        return f"{self.reps} runs of each injection, seed {self.seed}, {level} % intervals"

    def tally(self, design: str | None = None) -> str:
        """One line with the verdict and the score of a design."""
        verdicts = list(self.verdicts(design).values())
        counts = ", ".join(f"{verdicts.count(word)} {word}" for word in ORDER[::-1] if word in verdicts)
        return f"{self.verdict_of(design)} ({counts}; score {100 * self.score(design):.0f} %)"

    def advice(self) -> str:
        """Advice on the repetitions or run lengths needed to decide the undecided lines, with times."""
        most_reps = max(self.reasons.values(), key=lambda reason: reason.reps or 0, default=Reason())
        advised = [most_reps, *(reason for reason in self.reasons.values() if reason.settings)]
        return "; ".join(dict.fromkeys(reason.cost for reason in advised if reason.cost))

    def summary(self, timed: bool = True) -> str:
        """Return the results as text.

        The first design shows all its lines. Each other design omits the lines that pass both in it and in
        the first design.

        timed: whether to add the advice on deciding the undecided lines, which includes time estimates.
        """
        report, first = Report(f"readiness gate: {self.head()}"), self.of()
        for k, design in enumerate(self.designs):
            rows = [
                (name, result.severity, result.worst.bound, result.verdict, result.worst.measured())
                for name, result in self.of(design).items()
                if k == 0 or result.verdict != "pass" or name not in first or first[name].verdict != "pass"
            ]
            report.gap()
            report.paragraphs(f"{design}: {self.tally(design)}")
            if rows:
                report.table(Table(("line", "severity", "bound", "verdict", "measured"), rows, width=320))
        if self.warnings:
            report.gap()
            report.notes(*format_warnings(self.warnings))
        if timed:
            report.gap()
            report.notes(self.advice())
        return report.text()

    def checklist(self, design: str | None = None) -> str:
        """The one-page list of a design as HTML: claim, injection, bound and result of each line."""
        from distlab._gate.page import checklist

        return checklist(self, design)

    def record(self) -> JsonObject:
        """Everything as plain data, as ``save`` writes it to a JSON file."""
        results = [
            result._asdict()
            | {"verdict": result.verdict, "evidence": list(map(_evidence_record, result.evidence))}
            for result in self.results
        ]
        run_settings = {key: getattr(self, key) for key in ("reps", "seed", "confidence", "fail_on", "title")}
        head = {"format": FORMAT, "version": _core.VERSION, "verdict": self.verdict}
        advice = [
            [*design_and_line, reason.text, reason.settings or reason.reps, reason.seconds]
            for design_and_line, reason in self.reasons.items()
            if reason.settings or reason.reps
        ]
        findings = {"results": results, "advice": advice, "warnings": make_records(self.warnings)}
        return head | run_settings | {"designs": self.designs} | findings

    def save(self, path: str | os.PathLike[str]) -> str:
        """Write the evidence (.json) or a page that works offline (.html); returns the path."""
        from distlab._gate.page import page

        ending = os.path.splitext(path)[1].lower()
        if ending not in (".json", ".html"):
            raise ValueError(f"expected a name that ends in .json or .html, got {short(os.fspath(path))}")
        return write_text(path, [page(self) if ending == ".html" else json.dumps(self.record(), indent=1)])

    @classmethod
    def load(cls, path: str | os.PathLike[str]) -> ReadinessGate:
        """Read the evidence that ``save`` wrote to a JSON file."""
        from pathlib import Path

        text, name = text_of(Path(path))
        try:
            stored = json.loads(text)
            if stored["format"] != FORMAT:
                raise ValueError(stored["format"])
            stored = convert_evidence(stored)
            arguments = [stored[key] for key in ("designs", "reps", "seed", "confidence", "fail_on", "title")]
            gate = cls([_read_result(record, stored["designs"]) for record in stored["results"]], *arguments)
            gate.reasons = {(design, line): _read_advice(*rest) for design, line, *rest in stored["advice"]}
            gate.warnings = tuple(map(_read_warning, stored.get("warnings", ())))
            gate.summary()  # raises if a field of the file is missing or malformed
        except NewerReleaseError as error:
            raise ValueError(f"{name}: {error}") from None
        except (
            ValueError,
            TypeError,
            LookupError,
            AttributeError,
            ArithmeticError,
            RecursionError,
            StopIteration,
        ):
            raise ValueError(f"{name}: expected the JSON file that a readiness gate saves") from None
        return gate

    def __repr__(self) -> str:
        tallies = "; ".join(f"{design}: {self.tally(design)}" for design in list(self.designs)[:4])
        return f"<distlab readiness gate, {tallies}{'; ...' if len(self.designs) > 4 else ''}>"

    def _repr_html_(self) -> str:
        from distlab._gate.page import fragment

        return fragment(self)


def _to_json_data(value: object) -> object:
    """Convert a value to JSON data, writing NaN and infinity as text because JSON lacks them."""
    if isinstance(value, Mapping):
        return {key: _to_json_data(item) for key, item in value.items()}
    if isinstance(value, tuple):
        return [_to_json_data(item) for item in value]
    return str(value) if isinstance(value, float) and not math.isfinite(value) else value


def _evidence_record(evidence: Evidence) -> object:
    """Convert evidence to JSON data without its setup, which can be large and is stored with the designs."""
    return _to_json_data({key: value for key, value in evidence._asdict().items() if key != "system"})


def _read_warning(stored: JsonObject) -> Notice:
    """Rebuild a warning from its JSON form. A gate's warnings refer to no sweep points."""
    names = tuple(stored["names"])
    return Notice(stored["code"], stored["sentence"], names, tuple(stored["rows"]), stored["source"])


def _read_advice(text: str, advised: int | dict[str, float], seconds: float) -> Reason:
    """Rebuild a Reason from stored advice: a number of repetitions, or settings for longer runs."""
    reason = Reason(str(text), seconds=float(seconds))
    return (
        reason._replace(settings=advised) if isinstance(advised, dict) else reason._replace(reps=int(advised))
    )


def _read_result(stored: JsonObject, designs: dict[str, dict[str, str]]) -> GateResult:
    evidence, system = [], {"system": designs[stored["design"]][stored["part"]]}
    for record in stored["evidence"]:
        fields: dict[str, Any] = {key: str((record | system)[key]) for key in Evidence._fields}
        fields |= {key: float(record[key]) for key in ("value", "low", "high", "limit")}
        fields |= {"keys": tuple(map(str, record["keys"])), "values": tuple(map(float, record["values"]))}
        evidence.append(Evidence(**fields))
        if len(fields["keys"]) != len(fields["values"]) or record["key"] not in fields["keys"]:
            raise ValueError("the keys do not match the values")
    texts = [str(stored[key]) for key in GateResult._fields[:-1]]
    return GateResult._make([*texts, tuple(evidence)])
