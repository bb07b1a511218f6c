"""What if? A base and its variants on common random numbers, with intervals of the paired differences.

``dl.whatif("base.toml", {"servers": 2})`` runs both with common random numbers, repetition by repetition, and
hands the comparison to ``dl.compare``. It is `python -m distlab whatif` in Python.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, overload

import numpy as np

from distlab._base import doubts, notices, units
from distlab._base.aliases import Array, Axes, FilePath, JsonObject
from distlab._base.checks import short, unknown
from distlab._base.files import PAGE, check_ending, write_text
from distlab._base.intervals import EXTREMES
from distlab._diagnostics.studies import keeps_warnings, pass_on
from distlab._engine.sweep import sweep
from distlab._inputs import dotted
from distlab._inputs.call import resolve
from distlab._inputs.design import Axis, axis
from distlab._inputs.mechanisms import find_switched_tables, list_off_switches
from distlab._inputs.model import Model
from distlab._inputs.model_cells import is_model
from distlab._inputs.of_preset import treating_as_untouched
from distlab._inputs.parts import designs, system
from distlab._inputs.table import is_fault
from distlab._outputs import bottleneck, omitted, unanswered
from distlab._outputs.compare import compare
from distlab._outputs.export import make_frame
from distlab._studies import wording
from distlab._studies.space import cautions
from distlab._studies.whatif import (
    assertion,
    failed,
    policies,
    report,
    rule,
    service_results,
    steady,
)
from distlab._studies.whatif.base_file import VARIANTS_MAX, Base
from distlab._studies.whatif.judged import BASE, Judged, runs_of

if TYPE_CHECKING:
    from pandas import DataFrame

    from distlab._base.descriptors import Column
    from distlab._base.style import Picture
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

METRICS_MAX = 14
PARTS = ("mean", "p50", "p99", "p999")
GRAPH_METRICS = ("latency_mean", "latency_p50", "latency_p99", "success_ratio", "goodput", "wasted_work")
EFFECTS = ("effects_lost", "effects_duplicated", "effects_out_of_order")

Variants = Mapping[str, Any] | Sequence[Mapping[str, Any]]  # changes, a list of them, or changes by label
Points = dict[str, dict[str, Any]]  # parameters by the label of a variant


class WhatIf(Judged):
    """A base beside its variants.

    Attributes
    ----------
    model, base : the model, and the Base that was read
    labels : list of str
        Of the variants, the base not among them.
    changes : dict label -> dict of parameters
    sweep : Sweep over the dimension "variant"; comparison : Comparison, or None without variants
    metrics : list of columns in the table; idle : those left out because they are the same in every run
    verdicts : list of Answer, one for each assert and variant
        They are undecided if a part of a file was left out that could change them.
    reasons : list of Reason, one for each verdict
        Why it is undecided (`text`), what would decide it (`reps` or `settings`) and in about how many
        `seconds`; `runs` is the number of runs if the assert is about those that were made.
    warnings : list of str
        What to know before believing the result: tails that were not measured, the model's own remarks.
    notices : tuple
        The records behind them, like the `warnings` of a Sweep. Point 0 is the base.

    If the base has services, the columns of one of them have names such as "db.latency_p99".
    """

    _services: service_results.Services | None = None
    _failing: Sequence[str] = ()  # those of the warnings that are about failed requests

    def __init__(
        self,
        base: Base,
        changes: Points,
        swept: Sweep,
        metrics: list[str],
        asserts: list[assertion.Assert],
        told: list[str],
        chosen: bool = True,
        services: service_results.Services | None = None,
        seconds: float = math.nan,
    ) -> None:
        self._services, self._seconds = services, seconds
        self.base, self.model, self.sweep = base, swept.model if swept.model.counters else base.model, swept
        self.changes, self.labels, self.warnings = changes, list(changes), told
        self.comparison = compare(swept, over="variant") if changes else None
        self.metrics = metrics
        self.idle: list[str] = []
        if not (chosen or self.model._summary):
            self.idle = [n for n in metrics if _idle(swept.array[n])]
            self.metrics = [n for n in metrics if n not in self.idle] or metrics[:1]
        self._check_asserts(asserts)
        if self.verdicts and base.doubts:
            for k in range(len(self.verdicts)):
                self._doubt(k)
            self.warnings = [*told, *(f"the asserts are undecided because of this: {d}" for d in base.doubts)]
        if self.comparison is not None:
            self.comparison._bounds = unanswered.find_bounds(claim for claim in asserts if not claim.label)
        self._failing = failed.notes(self, BASE)
        self.warnings = [*self.warnings, *self._failing]

    @property
    def confidence(self) -> float:
        """Level of every interval."""
        return self.sweep.confidence

    @property
    def services(self) -> list[str]:
        """The names of the services in any variant; empty if the base has none."""
        return list(self._services.every) if self._services else []

    def column(self, name: str) -> Column:
        """The description of a column of the model or of one service (dict)."""
        return (self._services or self.model).column(name)

    def title(self, name: str) -> str:
        """A column as a heading: "Latency p99", or "db: Latency p99"."""
        return units.column_title(self.column(name))

    def value(self, column: str, label: str = BASE) -> tuple[float, ...]:
        """(mean, low, high) of a column of one variant, SI units."""
        labels = [BASE, *self.labels]
        if label not in labels:
            raise unknown("variant", label, labels)
        if self._services and "." in self.column(column).name:
            return self._services.value(column, labels.index(label))
        k, s = labels.index(label), self.sweep.stats(column)
        mean, low, high = (float(s[key].reshape(-1)[k]) for key in ("mean", "low", "high"))
        return (mean, mean, mean) if self.model.exact else (mean, low, high)

    def difference(self, column: str, label: str | None = None) -> tuple[float, ...]:
        """(mean, low, high) of variant - base of a column; by default of the first variant.

        In a latency, a failed request counts as infinitely slow, unless an assert bounds the failures.
        """
        return self._paired("difference", column, label)

    def ratio(self, column: str, label: str | None = None) -> tuple[float, ...]:
        """(mean, low, high) of variant / base of a column."""
        return self._paired("ratio", column, label)

    def _paired(self, what: str, column: str, label: str | None) -> tuple[float, ...]:
        if self.comparison is None:
            raise ValueError("there is no variant to compare with the base")
        label = self.labels[0] if label is None else label
        if label not in self.labels:
            raise unknown("variant", label, self.labels)
        name, k = self.column(column).name, self.labels.index(label)
        if self._services and "." in name:
            of_answers = self._services.paired(what, name, 1 + k)
        else:
            of_answers = self.comparison._of_answers(what, name)[k, :3].tolist()
        return self._recount(what, name, label, of_answers)

    def _value_with_failures(self, column: str, label: str) -> tuple[float, ...]:
        return self._recount("value", column, label, self.value(column, label))

    def _recount(self, what: str, name: str, label: str, of_answers: Sequence[float]) -> tuple[float, ...]:
        changed = (self.sweep, [BASE, *self.labels].index(label))
        return unanswered.recount(what, name, self._bounds(label), of_answers, (self.sweep, 0), changed)

    def _describe_failures(self, column: str, label: str) -> str:
        return omitted.phrase(self.sweep.model, column, failed.share(self, column, label))

    def _behind(self, column: str, label: str) -> rule.Runs | None:
        if self.model.exact:
            return None
        return runs_of(self.sweep, column, [BASE, *self.labels].index(label), self._seconds)

    def table(self) -> list[dict[str, Any]]:
        """Rows as dicts: variant, metric, base, changed, difference low high, ratio, differs (SI units)."""
        rows, each = [], [f"{s}.{key}" for s in self.services for key in service_results.SHOWN]
        names = [*self.metrics, *(name for name in each if name not in self.metrics)]
        for label in self.labels:
            for name in names:
                base, value = self.value(name)[0], self.value(name, label)[0]
                d, r = self.difference(name, label), self.ratio(name, label)
                row = {"variant": label, "metric": name, "base": base, "changed": value}
                row |= {"difference": d[0], "low": d[1], "high": d[2], "ratio": r[0]}
                rows.append(row | {"differs": d[1] > 0 or d[2] < 0})
        if not self.labels:
            rows = [
                dict(zip(("metric", "base", "low", "high"), (n, *self.value(n)), strict=True)) for n in names
            ]
        return rows

    def frame(self) -> DataFrame:
        """``table`` as a pandas DataFrame."""
        return make_frame(self.table(), self.notices)

    def head(self) -> str:
        """One line: model, repetitions, seed, what the intervals are."""
        if self.model.exact:
            return f"{self.model.name}: exact, no interval"
        s, level = self.sweep, f"{units.number(100 * self.confidence)} %"
        kind = "paired differences (common random numbers)" if self.labels else "the means"
        return f"{self.model.name}: {s.reps} repetitions, seed {s.seed}, {level} intervals of {kind}"

    def summary(self, notes: bool = True) -> str:
        """The tables and verdicts as text, in display units; notes: what was read, times, warnings."""
        return report.text(self, notes)

    def service_rows(self, label: str | None = None) -> list[list[str]]:
        """Texts of a heading and of a row for each service: the base's values, and those of a variant."""
        return self._service_rows(label, wording.TEXT)

    def _service_rows(self, label: str | None, words: wording.Wording) -> list[list[str]]:
        point = 0 if label is None else 1 + self.labels.index(label)
        assert self._services is not None
        columns = [words.shown(self._services.columns[key]) for key in service_results.SHOWN]
        columns = [self._fit_to_services(column, self._services.names[point]) for column in columns]
        rows = [["service", *(words.name(c, unit=units.field_unit(c)) for c in columns)]]
        for service in self._services.names[point]:
            rows.append([service, *(self._change(f"{service}.{c.name}", c, label) for c in columns)])
        return rows

    def _fit_to_services(self, column: Column, services: list[str]) -> Column:
        """Return a column of the table of services with a unit that fits the base's values."""
        return units.fit_time(column, [self.value(f"{name}.{column.name}", BASE)[0] for name in services])

    def _change(self, name: str, column: Column, label: str | None) -> str:
        scale = units.field_factor(column)
        values = [self.value(name, one)[0] * scale for one in (BASE, label or BASE)]
        before, after = ("none" if math.isnan(value) else units.number(value, 3) for value in values)
        if before == after:
            return before
        _, low, high = self.difference(name, label)
        return f"{before} -> {after}{' *' if low > 0 or high < 0 else ''}"

    def cells(self, name: str, label: str | None) -> tuple[str, ...]:
        """Texts of one row: unit, base, and of a variant its value, difference, change in %, mark."""
        return self._cells(name, self.column(name), label)

    def _cells(self, name: str, column: Column, label: str | None) -> tuple[str, ...]:
        # All rows of a column share one unit, which a table may state only once.
        column = units.fit_time(column, [self.value(name, variant)[0] for variant in (BASE, *self.labels)])
        scale, unit = units.field_factor(column), units.field_unit(column)

        def shown(interval: tuple[float, ...]) -> str:
            mean, low, high = (v * scale for v in interval)
            return units.number(mean) if self.model.exact else units.with_interval(mean, low, high)

        def own(variant: str) -> str:
            value, *ends = self.value(name, variant)
            return shown((value, value, value) if column.kind in EXTREMES else (value, *ends))

        if label is None:
            return unit, own(BASE)
        d, r = self.difference(name, label), self.ratio(name, label)[0]
        change = "" if not math.isfinite(r) else f"{100 * (r - 1):+.3g} %"
        star = "*" if d[1] > 0 or d[2] < 0 else "=" if d == (0, 0, 0) else ""
        return unit, own(BASE), own(label), shown(d), change, star

    @overload
    def plot(self, what: str = "change", ax: None = None, *, slide: bool = False) -> Picture: ...
    @overload
    def plot(self, what: str = "change", ax: Axes = ..., *, slide: bool = False) -> Axes: ...
    def plot(self, what: str = "change", ax: Axes | None = None, *, slide: bool = False) -> Picture | Axes:
        """Draw the relative "change" of every metric, or the "tail" of the first histogram."""
        from distlab._studies.whatif.plot import plot_change, plot_tail

        known = {"change": plot_change, "tail": plot_tail}
        if what not in known:
            raise unknown("what", what, known)
        return known[what](self, ax, slide=slide)

    def html(self, recipe: str | None = None) -> str:
        """The whole page as text: offline, pictures inlined; recipe: the command that makes it again."""
        from distlab._studies.whatif.page import page

        return page(self, recipe)

    def save(self, path: FilePath, recipe: str | None = None) -> str:
        """Write the page to a file; returns the path."""
        check_ending(path, "a page (.html)", dict.fromkeys((".png", ".svg", ".pdf"), "plot().save(path)"))
        return write_text(Path(path), [self.html(recipe)], PAGE)

    def __str__(self) -> str:
        return self.summary()

    def __repr__(self) -> str:
        many = f"{len(self.labels)} variant{'s' if len(self.labels) != 1 else ''}"
        told = f", asserts: {self.verdict}" if self.verdicts else ""
        told += "; requests fail" if self._failing else ""
        return f"<distlab what-if of {self.model.name}: {many} beside the base{told}>"

    def _repr_html_(self) -> str:
        return report.fragment(self)


@keeps_warnings
def whatif(
    base: FilePath | JsonObject | Base,
    variants: Variants | None = None,
    *,
    asserts: str | Sequence[str] = (),
    reps: int | None = None,
    seed: int | None = None,
    confidence: float | None = None,
    metrics: str | Sequence[str] | None = None,
    threads: int | None = None,
    progress: bool | Callable[[int, int], object] | None = None,
) -> WhatIf:
    """Run a base and variants of it with common random numbers, and say what differs.

    Parameters
    ----------
    base : path of a TOML file, or a dict like one
        {"model": ..., "parameters": {...}} and optionally seed, reps, confidence, metrics, asserts, data,
        variants, services, arrivals, title, note; see "What-if files and asserts" in the manual.
    variants : dict, list of dict, or dict label -> dict, optional
        Parameters that differ from the base: ``{"servers": 2}``, ``[{"servers": 2}, {"servers": 4}]``,
        ``{"bigger": {"servers": 4}}``. By default the variants of the base; {} runs the base alone.
        ``{"db.workers": 8}`` changes one of the base's services.
    asserts : list of str
        Questions such as "latency_p99 < 200ms", "latency_p99 <= 1.05 * base", "bigger: loss < base + 1%";
        see "What-if files and asserts" in the manual. They come after those of the base.
    reps, seed, confidence, metrics
        Instead of those of the base (by default 20, 1, 0.95, the model's main columns).
    threads, progress
        As in ``dl.sweep``.

    Returns a WhatIf. TypeError, ValueError or UnknownNameError say what is wrong, with file, line and key.
    """
    base = base if isinstance(base, Base) else Base(base)
    notices.record(base.warnings)
    model, settings = base.model, base.settings
    changes = _variants(base, variants)
    labels = [BASE, *changes]
    points = {label: base.point(label, changes.get(label, {})) for label in labels}
    services = None
    if base.graph:
        names = [list(point["topology"].columns["name"]) for point in points.values()]
        whole = system.of_call(model, list(points.values()))[0]
        services = service_results.Services(policies.counting(whole, points.values()), names)
    else:
        model = policies.counting(model, points.values())
    if isinstance(asserts, str):
        asserts = [asserts]
    asked = _asserts(base, asserts, services or model, labels)
    columns = _columns(base, metrics, services or model)
    call: dict[str, Any] = {"seed": settings.get("seed", 1) if seed is None else seed}
    given = {"reps": reps, "confidence": confidence}
    call |= {k: settings.get(k) if v is None else v for k, v in given.items()}
    keep = services and services.tables([*(columns or ()), *(one.column for one in asked)])
    call |= {"threads": threads, "progress": progress, "keep": keep}
    began = time.perf_counter()
    swept = _run(base, changes, points, call)
    if asked:
        steady.examine(swept, threads)
        notices.record(notice for notice in swept.warnings if notice.code == "unsettled")
    seconds = time.perf_counter() - began
    if services:
        services.read(swept)
    of_graph = [*GRAPH_METRICS, *(EFFECTS if swept.model.components else ())]
    shown = columns or [*(of_graph if services else default_metrics(base.model)), *swept.model.counters]
    return WhatIf(
        base, changes, swept, shown, asked, _list_notes(base, bool(asked)), bool(columns), services, seconds
    )


def _list_notes(base: Base, has_asserts: bool) -> list[str]:
    """Return the remarks on the data, and the warnings so far that no other note explains."""
    sources = {name: data.source for name, (data, _, _) in base.laws.items()}
    notes = [f"{name}: {text}" for name, source in sources.items() if source for text in source.remarks]
    for notice in notices.summarise(notices.recorded()):
        is_among_remarks = notice.code == "input" and notice.subject == "tail"
        if not is_among_remarks and not (has_asserts and doubts.is_doubt(notice)):
            notes.append(notices.text([notice]))
    return notes


def _asserts(
    base: Base, given: Sequence[str], model: assertion.HasColumns, labels: list[str]
) -> list[assertion.Assert]:
    """Those of the base, and then those of the call."""
    own, asked = base.settings.get("asserts", []), []
    for k, text in enumerate([*own, *given]):
        try:
            asked.append(assertion.parse(model, text, labels))
        except (ValueError, TypeError, KeyError) as error:
            raise base.mistake(error, "", "asserts" if k < len(own) else None) from None
    return asked


def _idle(values: Array) -> bool:
    """Is a column the same in every run, or not there at all?"""
    return bool(np.isnan(values).all() or (values == values.flat[0]).all())


def _columns(
    base: Base, metrics: str | Sequence[str] | None, model: assertion.HasColumns
) -> list[str] | None:
    """The columns asked for; None where nobody did."""
    given = base.settings.get("metrics") if metrics is None else metrics
    if given is None:
        return None
    try:
        return [model.column(n).name for n in ([given] if isinstance(given, str) else given)]
    except (KeyError, TypeError) as error:
        raise base.mistake(error, "", "metrics" if metrics is None else None) from None


def default_metrics(model: Model) -> list[str]:
    """Mean, p50, p99 and p99.9 of histograms, and the other metrics that are not codes."""
    if model._summary:
        return [bottleneck.UTILISATION if name == bottleneck.RESOURCE else name for name in model._summary]
    names = []
    for metric in (metric for metric in model.metrics if not metric.choices):
        parts = PARTS if metric.type == "histogram" else ()
        names += [f"{metric.name}_{p}" for p in parts] or [metric.name]
    return names[:METRICS_MAX]


def _variants(base: Base, given: object) -> Points:
    """{label: parameters}, each checked."""
    if given is None:
        return named_variants(base.variants)
    if base.model._hosts_design and isinstance(given, dict) and is_model(given.get(dotted.DESIGN)):
        given = [given]  # a preset is a dict, but here it is not the changes of a variant called "model"
    with base.naming_all_unknown():
        return {label: base.values(one, f"variant {label}") for label, one in named_variants(given).items()}


def holds_changes(value: object) -> bool:
    """Whether this is a dict of parameters, and not the value of one."""
    return isinstance(value, dict) and not is_fault(value)


def named_variants(given: object) -> Points:
    """{label: changes} from any of the ways to give variants."""
    if isinstance(given, (list, tuple)):
        found = {_label(g): g for g in given}
        if len(found) < len(given):
            raise ValueError("variants: two of them are the same")
    elif isinstance(given, dict) and given and all(map(holds_changes, given.values())):
        found = given
    elif isinstance(given, dict):
        found = {_label(given): given} if given else {}
    else:
        raise TypeError(f"variants must be a dict, a list of dicts or a dict of dicts, not {short(given)}")
    if len(found) > VARIANTS_MAX:
        raise ValueError(f"variants: at most {VARIANTS_MAX}, not {len(found)}")
    for label, changes in found.items():
        if not isinstance(label, str) or label == BASE or not label:
            raise ValueError(f"a variant cannot be called {label!r}")
        if not isinstance(changes, dict) or not changes:
            raise ValueError(f"variant {label}: it changes nothing; name a parameter, such as servers=2")
    return dict(found)


def _label(changes: object) -> str:
    if not isinstance(changes, dict):
        raise TypeError(f"a variant is a dict of parameters, not {short(changes)}")
    if is_model(design := changes.get(dotted.DESIGN)) and not isinstance(design, str):
        changes = changes | {dotted.DESIGN: designs.make_labels([design])[0]}
    return ", ".join(f"{k}={policies.label(k, v)}" for k, v in changes.items())


def _find_switches(model: Model, point: Mapping[str, Any]) -> dict[str, Any]:
    """Return the switches that the base or a variant needs, and the tables in which it needs one."""
    try:
        plan = resolve(model, point, check=False)
    except (TypeError, ValueError):  # the sweep reports the mistake, with its variant
        return {}
    return plan.switches | find_switched_tables(plan)


def _find_off_switches(model: Model, axes: list[Axis], fixed: dict[str, Any]) -> dict[str, Any]:
    """Return what the sweep must state, so that no variant switches anything on in the others."""
    plan = resolve(model, fixed, axes, check=False, exact=True)
    names = list_off_switches(plan.model, plan.rows, plan.pool, plan.chosen_parameters)
    return {name: model.field(name).default for name in names}


def _run(base: Base, changes: Points, points: Points, call: dict[str, Any]) -> Sweep:
    """Run the sweep over the variants, and pass on its warnings."""
    model = base.model
    changed = (policies.place_of(n) if n in base.arguments else n for some in changes.values() for n in some)
    changed = (dotted.DESIGN if dotted.is_of_design(model, name) else name for name in changed)
    names = list(dict.fromkeys(name for name in changed if "." not in name))
    # A variant is a system of its own, so the mechanisms that it brings are not those of the others.
    switches = {label: _find_switches(model, point) for label, point in points.items()} if changes else {}
    points = {label: point | switches.get(label, {}) for label, point in points.items()}
    names += [name for brought in switches.values() for name in brought]
    replaced = (name for name in points[BASE] if any(name not in point for point in points.values()))
    names = list(dict.fromkeys([*names, *replaced]))
    if base.graph and changes:
        names = list(dict.fromkeys([*names, "topology", "faults"]))
    fixed = {k: v for k, v in points[BASE].items() if k not in names}
    points = {label: {n: p.get(n, model.field(n).default) for n in names} for label, p in points.items()}
    call = {k: v for k, v in call.items() if v is not None}
    with treating_as_untouched(base.preset_cells.difference(*changes.values())):
        try:
            axes = [axis("variant", list(points), points.__getitem__)] if changes else []
            fixed |= _find_off_switches(model, axes, fixed) if changes else {}
            swept: Sweep = sweep(model, *axes, **fixed, **call)
        except (TypeError, ValueError) as error:
            raise base.blame(error) from None
    cautions.record_explained_drift(swept)
    pass_on(swept.warnings)
    return swept
