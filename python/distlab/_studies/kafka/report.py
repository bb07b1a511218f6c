"""The report on Kafka settings: counts with intervals, advice and verdicts, as text or a page."""

from __future__ import annotations

import itertools
import math
import textwrap
import time
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import intervals, units
from distlab._base.aliases import Array, FilePath
from distlab._base.checks import one_of
from distlab._base.codes import Word
from distlab._base.descriptors import Column
from distlab._base.files import PAGE, write_text
from distlab._markup import reading
from distlab._markup.markup import escape
from distlab._markup.report import Report, Table
from distlab._outputs import omitted, unanswered
from distlab._outputs.export import make_frame
from distlab._real.measurements import Measurements, of_system
from distlab._real.products.kafka.settings import OVERRIDDEN_BY, VERSION
from distlab._studies.whatif import assertion, page, rule
from distlab._studies.whatif.judged import BASE, HEAD, Judged

if TYPE_CHECKING:
    from pandas import DataFrame

    from distlab._real.products.kafka.config import Config, Doubt
    from distlab._real.products.kafka.files import Files
    from distlab._studies.kafka.study import Trials

BUFFER_MEMORY = 32 * 2**20
SYMPTOMS = {
    "lost": "acknowledged, then gone or skipped",
    "duplicated": "stored or processed again",
    "reordered": "stored after a later record",
    "refused": "the send failed, and nothing was stored",
    "unknown": "not acknowledged, but perhaps stored",
    "offline": "acknowledged, but unreadable or unread at the end",
}
LONGEST = "longest_write"
UNANSWERED = ("refused", "unknown")  # the writes that `longest_write` leaves out
COLUMNS = ("sent", *SYMPTOMS, LONGEST)
# For each failure, the experiment on a real Kafka cluster that injected the same failure. RELATED has
# experiments with a similar one.
MEASURED = {
    "broker_crash": "broker_crash",
    "isolation": "isolation",
    "lag_then_disk_loss": "lag_then_disk_loss",
    "bad_connection": "bad_connection",
    "consumer_crash": "group",
}
RELATED = {
    "disk_loss": ("broker_crash",),
    "long_outage": ("broker_crash",),
    "lag_then_crash": ("pause_then_crash",),
    "two_down": ("broker_crash", "two_paused"),
}
Counts = dict[str, np.ndarray]


class Advice(NamedTuple):
    """The changes that at least halve a symptom under a failure; empty if none were found.

    `before` and `after` have each column's value without and with the changes.
    """

    failure: str
    symptom: str
    changes: dict[str, str]
    before: dict[str, float]
    after: dict[str, float]


class Section(NamedTuple):
    """A part of the report: a table whose first row is its heading, then paragraphs."""

    title: str
    rows: Sequence[Sequence[str]] = ()
    paragraphs: Sequence[str] = ()


class KafkaWhatIf(Judged):
    """What Kafka settings lose under standard failures; see ``dl.whatif_kafka``.

    Attributes
    ----------
    failures : dict name -> description
    labels : list of str, the variants without the base
    settings : list of (name, value, origin)
    not_modelled : dict file -> names of the settings that had no effect on the result
    advice : list of (failure, symptom, changes, before, after), for the base
    differences : list of str, where the model missed the real Kafka under such failures
    read : list of str, for each file its format and the settings that were taken
    verdicts, reasons, warnings, notices : as in WhatIf
        An assert that depends on something that was not used is undecided.
    """

    read: Sequence[str] = ()  # the default serves pickles from before this attribute existed
    _blank = False

    def __init__(
        self,
        files: Files,
        configs: dict[str, Config],
        trials: Trials,
        failures: list[str],
        asserts: list[str],
        advice: bool,
    ) -> None:
        self._configs = configs
        self._trials = trials
        base = configs[BASE]
        self.failures = {name: trials.failures[name].text for name in failures}
        self.labels = list(configs)[1:]
        self.confidence = trials.call["confidence"]
        self.settings = base.rows()
        self.not_modelled = files.not_modelled
        self.read, self._blank = files.lines, files.blank
        self.warnings = files.notes + base.notes
        self.warnings += [f"{k}: {n}" for k in self.labels for n in configs[k].notes if n not in base.notes]
        claims = [assertion.parse(self, text, list(configs)) for text in asserts]
        began = time.perf_counter()
        self._counts = {(k, f): trials.counts(c, f) for k, c in configs.items() for f in self.failures}
        self._seconds = time.perf_counter() - began
        self.warnings += self._list_notes_on_runs()
        self._check_asserts(claims)
        for k, answer in enumerate(self.verdicts):
            if self._depends_on_unused_setting(answer, files.doubts):
                self._doubt(k)
        self.advice = [
            suggestion for name in self.failures if advice for suggestion in trials.advice(base, name)
        ]

    @property
    def verdict(self) -> str:
        """As in WhatIf, but "undecided" if a file had no settings."""
        return Word("undecided") if self._blank else super().verdict

    def _measurements(self) -> Measurements:
        names = {MEASURED.get(f) for f in self.failures} | {
            n for f in self.failures for n in RELATED.get(f, ())
        }
        return Measurements(
            row
            for row in of_system("kafka")
            if row.experiment in names and row.setting.get("change", "crash") == "crash"
        )

    @property
    def differences(self) -> list[str]:
        """Return a line for each measurement on a real Kafka cluster that the model misses or is far from.

        Only experiments with failures similar to those of this report are included.
        """
        return [f"{row.experiment}: {row}" for row in self._measurements() if row.differs]

    def measured(self) -> str:
        """Return sentences that compare the model with similar experiments on a real Kafka cluster.

        They say how many measured values agree, and which failures were not tried on a real cluster.
        """
        rows = self._measurements()
        tried = {row.experiment for row in rows}
        others = [name for name in self.failures if name != "none" and MEASURED.get(name) not in tried]
        agreeing = f"{sum(row.agrees for row in rows)} of {len(rows)} figures of similar experiments agree"
        parts = [f"{agreeing} with {', '.join(rows.versions)}."] if rows else []
        return " ".join(parts + ([f"Not tried on a real cluster: {', '.join(others)}."] if others else []))

    def _depends_on_unused_setting(self, answer: assertion.Answer, file_caveats: list[Doubt]) -> bool:
        """Whether an answer may depend on a setting that was not used. If so, a warning is added."""
        failure, _, column = answer.column.rpartition(".")
        failures = [failure] if failure else self.failures
        of_consumers = any("consumers" in self._trials.failures[name].parameters for name in failures)
        for label in [answer.variant] + ([BASE] if answer.what != "value" else []):
            config = self._configs[label]
            overridden = {
                name for name, setting in config.given.items() if setting.origin in ("override", "variant")
            }
            overridden |= {name for name, topic in OVERRIDDEN_BY.items() if topic in overridden}
            for caveat in [
                caveat for caveat in file_caveats if caveat.setting not in overridden
            ] + config.doubts:
                if (caveat.setting or "").startswith("consumer.") and not of_consumers:
                    continue
                if caveat.columns and column not in caveat.columns:
                    continue
                remedy = f" (an override of {caveat.setting} settles this)" if caveat.setting else ""
                note = f"{answer.text!r} is undecided because of this: {caveat.text}{remedy}"
                self.warnings += [] if note in self.warnings else [note]
                return True
        return False

    def _list_notes_on_runs(self) -> list[str]:
        return self._buffer_notes() + self._processing_notes() + self._settling_notes()

    def _processing_notes(self) -> list[str]:
        base = self._configs[BASE]
        load = self._trials.workload
        if "service" not in load:
            stated = any(base.stated(f"consumer.max.poll.{name}") for name in ("records", "interval.ms"))
            return (
                ["max.poll.* matter only if processing is slow; set the time to process a record"]
                if stated
                else []
            )
        capacity = min(load["consumers"], base.parameters["partitions"]) / load["service"]
        note = f"the consumers process at most {_count(capacity)} records/s, so they fall behind"
        return [note] if capacity <= load["arrival_rate"] else []

    def _settling_notes(self) -> list[str]:
        note = (
            "even without a failure, writes take longer and longer, so the runs have not settled; a longer "
            'run, such as the failure "none=10min", shows whether the producer keeps up with this load'
        )
        falling_behind = [
            label for label, config in self._configs.items() if self._trials.falls_behind(config)
        ]
        return [note if label == BASE else f"{label}: {note}" for label in falling_behind]

    def _drift(self, column: str, label: str) -> rule.Drift | None:
        """Return a rising drift if the column covers the failure-free runs and the producer falls behind."""
        includes = column.rpartition(".")[0] in ("", "none")
        if includes and self._trials.falls_behind(self._configs[label]):
            return rule.Drift("the time of a write", 1)
        return None

    def _buffer_notes(self) -> list[str]:
        """Return a note if the backlog would fill buffer.memory, where a real producer blocks.

        The simulated producer has no such limit.
        """
        load = self._trials.workload
        seconds_to_fill = BUFFER_MEMORY / (load["arrival_rate"] * load["record_size"])
        full = {
            f: None
            for (_, f), counts in self._counts.items()
            if (counts["longest_write"] > seconds_to_fill).any()
        }
        note = (
            f"this load can fill the default buffer.memory in {_count(seconds_to_fill)} s, and writes "
            f"wait longer under {', '.join(full)}; a real send() then blocks or fails, "
            "which is not simulated"
        )
        return [note] if full else []

    def column(self, name: str) -> Column:
        """The description of a column such as "disk_loss.lost", or "lost" for all failures together."""
        failure, _, key = name.rpartition(".")
        if failure:
            one_of("failure", failure, self.failures)
        if one_of("column", key, COLUMNS) == LONGEST:
            return Column(name=name, unit="s", kind="maximum")
        return Column(name=name, unit=None, kind="count")

    def parameters(self, failure: str = "none", label: str = BASE) -> dict[str, Any]:
        """The arguments with which ``dl.run("messaging.partitioned_log", ...)`` simulates a failure."""
        config = self._configs[one_of("variant", label, self._configs)]
        return dict(self._trials.parameters(config, one_of("failure", failure, self._trials.failures)))

    def _runs(self, column: str, label: str) -> Array:
        failure, _, key = self.column(column).name.rpartition(".")
        one_of("variant", label, self._configs)
        parts = [self._counts[label, name][key] for name in ([failure] if failure else self.failures)]
        return np.fmax.reduce(parts) if key == "longest_write" else np.sum(parts, axis=0)

    def _range(self, column: str, label: str) -> intervals.Range:
        """Return the range of a column's possible values, for its confidence interval.

        If a symptom occurred in no run, it is bounded by the number of records sent in a run. Otherwise it
        has no bounds.
        """
        failure, _, key = column.rpartition(".")
        if key not in SYMPTOMS or self._runs(column, label).any():
            return intervals.Range()
        sent = f"{failure}.sent" if failure else "sent"
        return intervals.Range(0, max(2.0, float(self._runs(sent, label).max())))

    def _side(self, column: str, label: str) -> intervals.Side:
        runs = self._runs(column, label)
        description = self.column(column)
        side = intervals.side(runs, self._range(column, label), self.confidence)
        return side._replace(value=rule.extreme(description, runs)) if description.kind == "maximum" else side

    def _behind(self, column: str, label: str) -> rule.Runs:
        runs = self._runs(column, label), self._runs(column, BASE)
        summary = rule.Runs(self.column(column), intervals.Range(), *runs, self.confidence, self._seconds)
        return summary._replace(drift=self._drift(column, label), base_drift=self._drift(column, BASE))

    def value(self, column: str, label: str = BASE) -> tuple[float, float, float]:
        """Return (mean, low, high) of a column per run.

        For `longest_write`, the largest value of all runs replaces the mean.
        """
        side = self._side(column, label)
        return (side.value, side.value, math.inf) if self.column(column).kind == "maximum" else side.interval

    def difference(self, column: str, label: str | None = None) -> tuple[float, ...]:
        """(mean, low, high) of variant - base; by default of the first variant."""
        return self._paired("difference", column, label)

    def ratio(self, column: str, label: str | None = None) -> tuple[float, ...]:
        """(mean, low, high) of variant / base."""
        return self._paired("ratio", column, label)

    def _paired(self, what: str, column: str, label: str | None) -> tuple[float, ...]:
        if not self.labels:
            raise ValueError("there is no variant to compare with the base")
        label = label or self.labels[0]
        sides = [self._side(column, BASE), self._side(column, label)]
        of_answers = intervals.between(what, sides[0], sides[1], intervals.Range(), self.confidence)
        rows = []
        for side, variant in zip(sides, (BASE, label), strict=True):
            failed = self._failed_shares(column, variant, self._bounds(label))
            estimate = [math.inf] * 4 if failed.any() else [side.value, *side.interval]
            rows.append(np.concatenate([estimate, side.influence, failed]))
        base, changed = rows
        return unanswered.contrast(what, base, changed, of_answers, intervals.Range(), self.confidence)[:3]

    def _failed_shares(self, column: str, label: str, bounds: unanswered.Bounds) -> Array:
        """The share of each run's writes that are infinitely slow in a column, as no assert bounds them."""
        start, dot, key = column.rpartition(".")
        sent = self._runs(f"{start}{dot}sent", label)
        failed = np.zeros(len(sent))
        for failure, symptom in itertools.product([start] if start else self.failures, UNANSWERED):
            if key == LONGEST and bounds.isdisjoint({(symptom, False), (f"{failure}.{symptom}", False)}):
                failed += self._counts[label, failure][symptom]
        return np.asarray(failed / np.maximum(sent, 1))

    def _value_with_failures(self, column: str, label: str) -> tuple[float, ...]:
        is_infinite = self._failed_shares(column, label, self._bounds(label)).any()
        return (math.inf,) * 3 if is_infinite else self.value(column, label)

    def _describe_failures(self, column: str, label: str) -> str:
        share = float(self._failed_shares(column, label, unanswered.NO_BOUNDS).mean())
        return f"{omitted.percent(share)} of the writes are refused or unknown" if share else ""

    def table(self) -> list[dict[str, Any]]:
        """Rows as dicts: variant, failure, metric, mean, low, high."""
        keys = ("variant", "failure", "metric", "mean", "low", "high")
        return [
            dict(zip(keys, (label, failure, name, *self.value(f"{failure}.{name}", label)), strict=True))
            for label, failure in self._counts
            for name in COLUMNS
        ]

    def frame(self) -> DataFrame:
        """``table`` as a pandas DataFrame."""
        return make_frame(self.table(), self.notices)

    def head(self) -> str:
        """One line on what was simulated."""
        senders = f"{producers} producers, " if (producers := self._trials.workload.get("producers")) else ""
        return (
            "Kafka {version} (simulated): {brokers} brokers, {senders}{arrival_rate:g} records/s of "
            "{record_size:g} bytes, mean of {reps} runs, seed {seed}"
        ).format(version=VERSION, senders=senders, **self._trials.workload, **self._trials.call)

    def _cell(self, column: str, label: str) -> str:
        text = _count(self.value(column, label)[0]) + (" s" if self.column(column).unit else "")
        if label == BASE:
            return text
        _, low, high = self.difference(column, label)
        return text + (" *" if low > 0 or high < 0 else "")

    def _sections(self, timed: bool = True) -> Iterator[Section]:
        absent = [n for n in ("unknown", "offline") if not any(c[n].any() for c in self._counts.values())]
        shown = [name for name in COLUMNS if name not in absent]
        if self.read:
            yield Section("Read", paragraphs=self.read)
        for label in self._configs:
            rows = [(f, *(self._cell(f"{f}.{name}", label) for name in shown)) for f in self.failures]
            yield Section(
                "Records with your settings" if label == BASE else f"With {label}",
                [("failure", *shown), *rows],
            )
        if self.verdicts:
            yield Section("Asserts", [HEAD, *self.verdict_rows()], self.reason_lines(timed))
        if self.advice:
            yield Section("What would help", [("failure", "change", "effect"), *_advice_rows(self.advice)])
        if self.warnings:
            yield Section("Notes", paragraphs=self.warnings)
        if measured := self.measured():
            yield Section("Against the real Kafka", paragraphs=[measured, *self.differences])
        yield Section("Settings", [("setting", "value", "from"), *self.settings])
        if self.not_modelled:
            yield Section(
                "Not modelled", paragraphs=[f"{k}: {', '.join(v)}" for k, v in self.not_modelled.items()]
            )
        terms = self.failures | {name: text for name, text in SYMPTOMS.items() if name in shown}
        terms[LONGEST] = "the longest in any run"
        if self.labels:
            terms["*"] = f"differs from your settings with {100 * self.confidence:g} % confidence"
        yield Section("Legend", [("term", "meaning"), *terms.items()])

    def _report(self, timed: bool = True) -> Report:
        report = Report(self.head(), textwrap.TextWrapper(108, subsequent_indent="  ").fill)
        for title, rows, paragraphs in self._sections(timed):
            report.section(title)
            if rows:
                report.table(Table(rows[0], rows[1:], width=400))
            report.paragraphs(*paragraphs)
        return report

    def summary(self, timed: bool = True) -> str:
        """Return the report as text. `timed` adds how long it would take to decide an undecided assert."""
        return self._report(timed).text()

    def html(self) -> str:
        """The report as a page that works offline."""
        title = "What do these Kafka settings lose?"
        top = [f"<h1>{title}</h1>", f"<p class=quiet>{escape(self.head())}</p>"]
        return page.document(title, top + self._report().body(reading.scrolling))

    def save(self, path: FilePath) -> str:
        """Write the page to a file; returns the path."""
        return write_text(path, [self.html()], PAGE)

    def __repr__(self) -> str:
        return self.summary()

    def _repr_html_(self) -> str:
        return self._report().html()


def _count(value: float) -> str:
    return f"{value:.0f}" if value >= 10 else units.number(value, 2)


def _advice_rows(advice: list[Advice]) -> Iterator[tuple[str, str, str]]:
    """One row for each failure and change, with what it improves and what it makes worse."""
    groups: dict[tuple[str, str], list[Advice]] = {}
    for entry in advice:
        groups.setdefault(
            (entry.failure, ", ".join(f"{k}={v}" for k, v in entry.changes.items())), []
        ).append(entry)
    for (failure, change), group in groups.items():
        before, after = group[0].before, group[0].after
        effect = {name: f"{name} {_count(before[name])} -> {_count(after[name])}" for name in COLUMNS}
        effect["longest_write"] += " s"
        worse = [effect[name] for name in COLUMNS[1:] if after[name] > 1.5 * before[name] + 1]
        text = ", ".join(effect[entry.symptom] for entry in group) + (
            "; but " + ", ".join(worse) if worse else ""
        )
        yield failure, change or "(no setting found)", text
