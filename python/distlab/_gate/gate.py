"""Run a readiness gate: each injection is a `lab.fault_campaign` experiment, checked like an assert.

Each run with the fault is paired with a control run without it; in a bound, `base` is the control's value.
All experiments use the same random keys. So the result of a checklist line does not depend on the other
lines, and designs that share a part can share its experiments.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import cache
from itertools import chain
from typing import Any, NamedTuple

import numpy as np

from distlab._base import intervals
from distlab._base.aliases import JsonObject
from distlab._base.checks import integer, naming, one_of, real, refuse, unknown
from distlab._diagnostics import left_out
from distlab._diagnostics.settings import find_idle_parts
from distlab._diagnostics.studies import keeps_warnings, pass_on
from distlab._diagnostics.unused import Point, find_idle
from distlab._engine.sweep import sweep
from distlab._gate import repetitions
from distlab._gate import system as _system
from distlab._gate.lines import STANDARD, WEIGHTS, Line
from distlab._gate.report import Evidence, GateResult, ReadinessGate
from distlab._gate.services import Unexamined
from distlab._inputs.design import axis
from distlab._inputs.model import find
from distlab._inputs.of_preset import of_setup
from distlab._inputs.setup import appended, read
from distlab._outputs import limits, merged, omitted, unanswered
from distlab._outputs.results import Sweep
from distlab._studies.whatif import assertion, judged, rule, steady
from distlab._studies.whatif.study import Variants

CAMPAIGN = "lab.fault_campaign"
REPS, REPS_MAX = 10, 100_000
DRIFT_SLIGHT = 0.05  # drift up to this share of the mean may be tolerated; see `_outlasts_drift`
VERDICTS = {"holds": "pass", "fails": "fail", "undecided": "undecided"}
# A bound that no run exceeds, so the campaign also reports faults that have no effect.
ANY_VALUE = {"worse": "higher", "bound": 1e15}
STANDARD_COLUMNS = {(line.injections, bound.split()[0]) for line in STANDARD for bound in line.bounds}


class Experiment(NamedTuple):
    """One experiment of the campaign: a setup, the fault to inject, and the metric to measure."""

    subject: str
    fault: str
    metric: str


Findings = dict[Experiment, tuple[np.void, np.ndarray]]


class Case(NamedTuple):
    """One check of a checklist line: one of its bounds, under its fault at one target."""

    target: str
    asked: assertion.Assert
    experiment: Experiment
    system: str
    setting: str
    bounds: unanswered.Bounds = unanswered.NO_BOUNDS  # all of its line; they can accept failures
    standard: bool = False  # whether a standard line checks one of the metrics that it checks by default
    fixed_length: bool = False  # whether the line fixes the run length, so that the user cannot change it
    lengthened: bool = False  # whether the runs have already been lengthened, which is done at most once
    unexamined: str = ""  # why the fault cannot be injected; the case is then undecided without a run


Evaluator = Callable[[Case], tuple[Evidence, rule.Reason]]


@keeps_warnings
def readiness_gate(
    system: _system.Source | Sequence[_system.Source] | Mapping[str, _system.Source],
    variants: Variants | None = None,
    *,
    lines: Mapping[str, Mapping[str, Any]] | None = None,
    bounds: Mapping[str, str | Sequence[str]] | None = None,
    standard: bool = True,
    skip: Sequence[str] = (),
    only: Sequence[str] | None = None,
    designs: Sequence[str] | None = None,
    fail_on: str = "minor",
    reps: int | None = None,
    seed: int | None = None,
    confidence: float | None = None,
    threads: int | None = None,
    progress: bool | Callable[[int, int], object] | None = None,
) -> ReadinessGate:
    """Inject the fault of each line of a checklist into a system, and judge the result against a bound.

    Parameters
    ----------
    system : path of a what-if file, a dict like one, or a setup; or several as a list or {name: part}
        Each part gets the standard lines of its model; see "Gates and fault campaigns" in the manual.
    variants : dict label -> changes, optional
        Further designs. Changes are a dict as for ``dl.whatif`` or text as for ``dl.changes``; for several
        parts, {part: changes}, where a setup replaces the part. By default the variants of the files.
    lines : dict name -> dict, optional
        Your own lines, on any model: ``{"sale": {"fault": "arrival_rate*=3", "bound": "latency_p99 < 1s"}}``.
        Further keys: part, severity (blocker, major or minor), claim, and setting (changes that also apply
        to the runs without the fault).
    bounds : dict name -> text or list of texts, optional
        Other bounds for lines, written as the asserts of ``dl.whatif``; `base` is the run without the fault.
        In a latency, a failed request counts as infinitely slow, unless the same line bounds the failures.
    standard : bool
        Whether the standard lines are included.
    skip, only : list of str
        Lines to leave out, or the only ones to run.
    designs : list of str, optional
        The only designs to run; the first design is called "base".
    fail_on : {"minor", "major", "blocker"}
        The lowest severity that counts for the verdict and the exit code.
    reps, seed, confidence
        Runs of each injection, and so on; by default those of the first file, else 10, 1 and 0.95.
    threads, progress
        As in ``dl.sweep``.

    Returns
    -------
    ReadinessGate
    """
    one_of("fail_on", fail_on, WEIGHTS)
    parts, several = _system.parts_of(system)
    setups = _select_designs(_system.designs_of(parts, several, variants), designs)
    selected_lines = _system.lines_of(parts, standard, lines, bounds, skip, only)
    reps, root_seed, level, title = _resolve_run_settings(parts, reps, seed, confidence)
    cases_of = cache(_build_cases)
    planned = [
        (label, *item) for label, design in setups.items() for item in _plan(design, selected_lines, cases_of)
    ]
    _check_coverage(planned, parts, selected_lines, bounds, only)
    _refuse_idle(setups, planned, parts)
    all_cases = [case for *_, cases in planned for case in cases]
    evaluate = _run_cases(all_cases, level, threads, runs=reps, seed=root_seed, progress=progress)
    results = [_line_result(*item, parts[item[1]], evaluate) for item in planned]
    gate = ReadinessGate(
        [result for result, _ in results], setups, reps, int(root_seed), level, fail_on, title
    )
    gate.reasons = {(result.design, gate.name(result)): reason for result, reason in results}
    return gate


def _run_cases(cases: list[Case], level: float, threads: int | None, **call: Any) -> Evaluator:
    """Run all experiments, rerunning standard lines that need longer runs, and return their evaluator."""
    first = _judgement(cases, level, threads, **call)
    _warn_of_omissions(cases)
    advised_settings = {case: first(case)[1].settings for case in cases if case.fixed_length}
    longer = {case: _lengthen_case(case, settings) for case, settings in advised_settings.items() if settings}
    if not longer:
        return first
    second = _judgement(list(longer.values()), level, threads, **call)
    return lambda case: _advise_custom_line(*second(longer[case])) if case in longer else first(case)


def _lengthen_case(case: Case, settings: Mapping[str, float]) -> Case:
    """Return a copy of the case with `settings`, which lengthen its runs, applied to all its experiments."""
    setting = ", ".join([case.setting, *(f"{name}={value}" for name, value in settings.items())])
    subject = appended(case.system, setting)
    return case._replace(
        experiment=case.experiment._replace(subject=subject), setting=setting, lengthened=True
    )


def _advise_custom_line(evidence: Evidence, reason: rule.Reason) -> tuple[Evidence, rule.Reason]:
    """If the reason advises longer runs, add the advice to set their length in a custom line.

    The user cannot change the run length of a standard line.
    """
    if not reason.settings:
        return evidence, reason
    text = f"{reason.text}; set it in a line of your own"
    return evidence._replace(reason=text), reason._replace(text=text)


def _judgement(cases: list[Case], level: float, threads: int | None, **call: Any) -> Evaluator:
    """Run the experiments, and return a cached function that gives the evidence and reason for a case."""
    began = time.perf_counter()
    cases = [case for case in cases if not case.unexamined]
    findings = _run_experiments(cases, threads=threads, **call) if cases else {}
    swept = _pooled_sweeps(cases, findings, level, threads) if cases else {}
    seconds = time.perf_counter() - began

    @cache
    def check_case(case: Case) -> tuple[Evidence, rule.Reason]:
        if case.unexamined:
            return _admit_unexamined(case)
        return _build_evidence(case, *findings[case.experiment], swept, level, seconds)

    return check_case


def _admit_unexamined(case: Case) -> tuple[Evidence, rule.Reason]:
    """Return undecided evidence without runs."""
    asked = case.asked
    question = (case.target, asked.text, asked.column, asked.what, math.nan, math.nan, math.nan, asked.limit)
    evidence = Evidence(*question, "undecided", case.unexamined, case.system, "", "", "", (), ())
    return evidence, rule.Reason(case.unexamined)


def _line_result(
    design: str, name: str, line: Line, cases: list[Case], part: _system.Part, evaluate: Evaluator
) -> tuple[GateResult, rule.Reason]:
    """Return a checklist line's GateResult, and the Reason for the verdict of its worst evidence."""
    evidence = tuple(_withhold_pass_if_incomplete(evaluate(case)[0], part) for case in cases)
    description = (
        line.name,
        line.severity,
        line.claim,
        line.injection,
        _system.remedies(line, cases[0].system),
    )
    result = GateResult(design, name, *description, evidence)
    return result, evaluate(cases[evidence.index(result.worst)])[1]


def _withhold_pass_if_incomplete(evidence: Evidence, part: _system.Part) -> Evidence:
    """Turn a pass into undecided if some of the part's input data could not be used."""
    if evidence.verdict != "pass" or part.base is None or not part.base.doubts:
        return evidence
    return evidence._replace(verdict="undecided", reason=part.base.doubts[0])


def _resolve_run_settings(
    parts: dict[str, _system.Part], reps: int | None, seed: int | None, confidence: float | None
) -> tuple[int, int, float, str]:
    """Repetitions, seed, confidence and title; the first file supplies those that the call omits."""
    file_settings: JsonObject = next((part.base.settings for part in parts.values() if part.base), {})
    reps = integer("reps", file_settings.get("reps", REPS) if reps is None else reps, 2, REPS_MAX)
    root_seed: int = file_settings.get("seed", 1) if seed is None else seed
    confidence = file_settings.get("confidence", 0.95) if confidence is None else confidence
    level = real("confidence", confidence, 0, 1, closed=False)
    return reps, root_seed, level, str(file_settings.get("title", ""))


def _select_designs(
    setups: dict[str, dict[str, str]], designs: Sequence[str] | None
) -> dict[str, dict[str, str]]:
    if designs is None:
        return setups
    chosen = [designs] if isinstance(designs, str) else list(designs) or [""]
    for label in set(chosen) - setups.keys():
        raise unknown("design", label, setups)
    return {label: setups[label] for label in chosen}


def _plan(
    design: dict[str, str],
    selected_lines: list[tuple[str, Line]],
    cases_of: Callable[[str, Line, str], list[Case]],
) -> list[tuple[str, Line, list[Case]]]:
    """Return (part, line, cases) for each checklist line that applies to a design."""
    applicable = [
        (part, line, cases) for part, line in selected_lines if (cases := cases_of(part, line, design[part]))
    ]
    if not applicable:
        models = ", ".join(dict.fromkeys(map(_system.model_of, design.values())))
        raise ValueError(f"no line of the gate applies to {models}: add a line with a fault and a bound")
    return applicable


def _check_coverage(
    planned: list[tuple[str, str, Line, list[Case]]],
    parts: Iterable[str],
    selected_lines: list[tuple[str, Line]],
    bounds: Collection[str] | None,
    only: Sequence[str] | None,
) -> None:
    """Raise ValueError if a requested line applies to no part, or if no line examines a part.

    Otherwise either would look like a pass.
    """
    ran = {line.name for _, _, line, _ in planned}
    for _, line in selected_lines:
        if line.name not in ran and (only is not None or line.name in (bounds or ())):
            raise ValueError(
                f"line {line.name} applies to no part of this system: it is for {line.where}, "
                f"when {line.injection}"
            )
    examined = {part for _, part, _, _ in planned}
    for part in parts:
        if only is None and part not in examined:
            raise ValueError(
                f"no line of the gate examines the part {part}: add a line with a fault and a bound, or "
                "leave the part out"
            )


def _refuse_idle(
    setups: dict[str, dict[str, str]],
    planned: list[tuple[str, str, Line, list[Case]]],
    parts: Mapping[str, _system.Part],
) -> None:
    """Refuse a part's settings that can apply in no design and under no injection."""
    designs: dict[tuple[str, str], dict[str, list[Experiment]]] = {}
    for label, part, _, cases in planned:
        text = setups[label][part]
        texts = designs.setdefault((part, _system.model_of(text)), {})
        texts.setdefault(text, []).extend(case.experiment for case in cases)
    for (part, _), texts in designs.items():
        base_points = [read(text) for text in texts]
        experiments = list(chain(*texts.values()))
        presets = (origin for setup in setups.values() for origin in of_setup(setup[part]))
        from_presets = {name for origin in presets for name in origin.product.parameters({})}
        for first in base_points:
            points = chain([first], base_points, _read_injected(experiments))
            refuse(*find_idle(points, excused=from_presets))
        if any(_system.model_in(text).components for text in texts):
            refuse(*find_idle_parts(chain(base_points, _read_injected(experiments)), parts[part].brought))


def _read_injected(experiments: Iterable[Experiment]) -> Iterator[Point]:
    return (read(appended(experiment.subject, experiment.fault)) for experiment in experiments)


def _warn_of_omissions(cases: list[Case]) -> None:
    """Warn where an experiment touches behaviour that the presets of the parts leave out."""
    left_out.warn_about_setups(
        (origin, appended(case.experiment.subject, fault))
        for case in cases
        for origin in of_setup(case.system)
        for fault in ("", case.experiment.fault)
    )


def _build_cases(part: str, line: Line, text: str) -> list[Case]:
    """Validate a line and return its cases for a part; return [] if the line is about another model."""
    if line.where not in (part, _system.model_of(text)):
        return []
    model = _system.model_in(text)
    with naming(f"line {line.name}"):
        asserts = [assertion.parse(model, bound, ()) for bound in line.bounds]
        column, seconds = line.horizon
        for condition in asserts:
            if (condition.column, condition.what) == (column, "value") and condition.limit > seconds:
                raise ValueError(
                    f"{condition.text.strip()}: its runs are too short to test more than {seconds} s; "
                    "write your own line with a longer duration"
                )
        cases, bounds = [], unanswered.find_bounds(asserts)
        fixed_length = any(line.injections is standard_line.injections for standard_line in STANDARD)
        for injection in line.injections(text):
            if isinstance(injection, Unexamined):
                nothing = Experiment(text, "", asserts[0].column)
                cases.append(
                    Case(injection.target, asserts[0], nothing, text, "", bounds, unexamined=injection.reason)
                )
                continue
            target, setting, fault = injection
            subject = appended(text, setting)
            appended(subject, fault)  # only to check the fault
            for condition in asserts:
                experiment = Experiment(subject, fault, condition.column)
                standard = (line.injections, condition.column) in STANDARD_COLUMNS
                cases.append(
                    Case(target, condition, experiment, text, setting, bounds, standard, fixed_length)
                )
    return cases


def _run_experiments(cases: list[Case], **call: Any) -> Findings:
    """Run the cases' experiments. Return, for each, its row of the campaign's matrix and its runs."""
    experiments = list(dict.fromkeys(case.experiment for case in cases))
    points = {
        str(k): experiment._asdict() | {"fault": experiment.fault or None}
        for k, experiment in enumerate(experiments)
    }
    experiment_axis = axis("experiment", list(points), points.__getitem__)
    swept = sweep(CAMPAIGN, experiment_axis, **ANY_VALUE, **call, reps=1, keep=["matrix", "evidence"])
    # Three kinds of warning are dropped. "flat_axis": the report already names each fault that changed
    # nothing. "unused": no single experiment needs every setting. "unsettled": each line checks for a steady
    # state itself.
    relevant_warnings = [
        notice for notice in swept.warnings if notice.code not in ("flat_axis", "unused", "unsettled")
    ]
    pass_on(notice._replace(points=()) for notice in relevant_warnings)
    findings, runs = swept.tables["matrix"], swept.tables["evidence"]
    return {
        experiment: (findings[findings["point"] == k][0], runs[runs["point"] == k])
        for k, experiment in enumerate(experiments)
    }


def _is_about_runs(case: Case, runs: np.ndarray) -> bool:
    model, name = _system.model_in(case.system), case.asked.column
    values = runs[runs["treated"]]["value"]
    return rule.is_about_runs(case.asked, model.column(name), model._range(name), values)


def _pooled_sweeps(
    cases: list[Case], findings: Findings, level: float, threads: int | None
) -> dict[str, Sweep]:
    """Rerun as sweeps the setups whose bounds need an interval or the failed share; return them by setup."""
    columns: dict[str, list[str]] = {}
    drift_setups: set[str] = set()  # the setups to test for drift
    for case in cases:
        subject, fault, name = case.experiment
        needs_interval = not _is_about_runs(case, findings[case.experiment][1])
        if not needs_interval and not _counts_failures(case):
            continue
        setups = [appended(subject, fault), *([subject] if case.asked.what != "value" else [])]
        for text in setups:
            columns.setdefault(text, []).append(name)
        if needs_interval:
            drift_setups.update(setups[:1] if case.fixed_length else setups)
    runs = next(iter(findings.values()))[1]
    keys = [_decode_cell(key) for key in runs[runs["treated"]]["key"]]
    swept = {text: repetitions.repeated(text, keys, names, level, threads) for text, names in columns.items()}
    for text in drift_setups:
        steady.examine(swept[text], threads)
    return swept


def _counts_failures(case: Case) -> bool:
    """Whether a case bounds a latency, and its line does not bound the failures."""
    return bool(unanswered.list_unbounded(_system.model_in(case.system), case.asked.column, case.bounds))


def _count_failures(
    case: Case, of_answers: Sequence[float], swept: Mapping[str, Sweep]
) -> tuple[tuple[float, float, float], str]:
    """Return (value, low, high) with failed requests as infinitely slow, and a phrase on their share."""
    value, low, high = of_answers
    if not _counts_failures(case):
        return (value, low, high), ""
    subject, fault, name = case.experiment
    treated = swept[appended(subject, fault)]
    control = treated if case.asked.what == "value" else swept[subject]
    interval = unanswered.recount(case.asked.what, name, case.bounds, of_answers, (control, 0), (treated, 0))
    with_fault, without = (
        omitted.phrase(side.model, name, omitted.failed_share(side, name)) for side in (treated, control)
    )
    return interval, with_fault or (without and f"without the fault, {without}")


def _decode_cell(cell: object) -> str:
    return cell.decode() if isinstance(cell, bytes) else str(cell)


def _observed_value(condition: assertion.Assert, runs: rule.Runs) -> float:
    """Summarise the runs made: by their extreme for a maximum or minimum column, otherwise by their mean."""
    if runs.column.kind not in intervals.EXTREMES:
        valid = runs.values[~np.isnan(runs.values)]
        return float(valid.mean()) if valid.size else math.nan
    value, base = (np.float64(rule.extreme(runs.column, sample)) for sample in (runs.values, runs.base))
    with np.errstate(divide="ignore", invalid="ignore"):
        return float({"value": value, "difference": value - base, "ratio": value / base}[condition.what])


def _outlasts_drift(
    condition: assertion.Assert, interval: Sequence[float], level: float, treated: Sweep
) -> bool:
    """Whether the drift is slight, and the bound would hold even if the drift lasted ten times as long.

    `level` is the column's value in the runs with the fault. It is assumed to drift by the same share as the
    histogram that drifts most.
    """
    (value, low, high), size = interval, max(drift.size for drift in treated.data.unsettled)
    shift = rule.LONGER * size * abs(value if condition.what == "ratio" else level)
    return (
        size <= DRIFT_SLIGHT and assertion.position(condition, (value, low - shift, high + shift)) == "holds"
    )


def _check_case(
    case: Case, runs: rule.Runs, swept: Mapping[str, Sweep]
) -> tuple[tuple[float, float, float], str, rule.Reason]:
    """Return (value, low, high), the verdict and its reason.

    If the runs of a standard line agree but are too few to decide, the verdict is about these runs. The
    interval is still the bound that they support.
    """
    interval, verdict, reason = _check_bound(case, runs, swept)
    if case.standard and verdict == "undecided" and np.ptp(runs.values) == 0:
        _, of_runs, _ = _check_bound(case, runs, swept, as_observed=True)
        if of_runs != "undecided":
            return interval, of_runs, rule.Reason(f"all {len(runs.values)} runs agree", len(runs.values))
    return interval, verdict, reason


def _check_bound(
    case: Case, runs: rule.Runs, swept: Mapping[str, Sweep], *, as_observed: bool = False
) -> tuple[tuple[float, float, float], str, rule.Reason]:
    """Return (value, low, high), the verdict and its reason.

    If the bound concerns only the runs that were made, low and high equal the value. With `as_observed`, the
    runs with the fault count without their interval.
    """
    condition, (subject, fault, name) = case.asked, case.experiment
    if rule.is_about_runs(condition, runs.column, runs.within, runs.values):
        observed, failures = _count_failures(case, (_observed_value(condition, runs),) * 3, swept)
        return observed, *(
            rule.check_infinite(condition, observed, failures) or rule.check(condition, observed, runs)
        )
    treated = swept[appended(subject, fault)]
    side = intervals.Side.of(merged.sides(treated, name, runs.confidence))
    if as_observed:
        side = side._replace(interval=(side.value, side.value, side.value))
    interval = side.interval
    if condition.what != "value":
        base = intervals.Side.of(merged.sides(swept[subject], name, runs.confidence))
        interval = intervals.between(condition.what, base, side, runs.within, runs.confidence)[:3]
        # Ignore drift in the control runs if the length is fixed. It would lead to longer runs, which dilute
        # a fault that happens at a fixed time.
        if not case.fixed_length:
            runs = runs._replace(base_drift=judged.drift(swept[subject], runs.column, 0))
    interval, failures = _count_failures(case, interval, swept)
    if infinite := rule.check_infinite(condition, interval, failures):
        return interval, *infinite
    drift, endless = judged.drift(treated, runs.column, 0), bool(treated.endless(name).any())
    if drift and case.lengthened and _outlasts_drift(condition, interval, side.value, treated):
        drift = None
    runs = runs._replace(samples=judged.count(treated, runs.column, 0), drift=drift, endless=endless)
    runs = runs._replace(has_unbounded_tail=limits.has_unbounded_tail(treated, runs.column, 0))
    if drift or runs.base_drift:
        runs = runs._replace(length=judged.length(*read(subject)[:2]))
    verdict, reason = rule.check(condition, interval, runs)
    value = interval[0]
    if treated.model.exact:
        return (value, value, value), assertion.position(condition, (value, value, value)), rule.Reason()
    return (value, value, value) if reason.runs else interval, verdict, reason


def _build_evidence(
    case: Case, finding: np.void, rows: np.ndarray, swept: Mapping[str, Sweep], level: float, seconds: float
) -> tuple[Evidence, rule.Reason]:
    """Judge a case as an assert is judged, and return (evidence, reason).

    An invariant violation makes it fail. Missing values or a fault without effect turn a pass into undecided.
    """
    condition, treated, model = case.asked, rows[rows["treated"]], _system.model_in(case.system)
    values, controls = treated["value"].astype(float), rows[~rows["treated"]]["value"].astype(float)
    column = model.column(condition.column)
    runs = rule.Runs(
        column, model._range(condition.column), values, controls, level, seconds, reps_max=REPS_MAX
    )
    interval, answer, explanation = _check_case(case, runs, swept)
    verdict, reason = VERDICTS[answer], ""
    sign = 1 if condition.sign in ("<", "<=") else -1
    with np.errstate(divide="ignore", invalid="ignore"):
        compared = {"value": values, "difference": values - controls, "ratio": values / controls}[
            condition.what
        ]
    keys = [_decode_cell(key) for key in treated["key"]]
    badness = sign * (values if column.kind in intervals.EXTREMES else compared)
    worst_run = int(
        np.argmax(np.where(np.isnan(badness), -math.inf if answer == "fails" else math.inf, badness))
    )
    campaign_verdict = find(CAMPAIGN).column("verdict_code").choices[int(finding["verdict_code"])]
    runs_without_value = int((np.isnan(values) | (np.isnan(controls) & (condition.what != "value"))).sum())
    breaking_runs = int((sign * values > sign * condition.limit).sum())
    if finding["violating_runs"]:
        verdict, reason = "fail", f"{finding['violating_runs']} of {len(values)} runs violated an invariant"
        worst_run = keys.index(_decode_cell(finding["worst_key"]))
    elif verdict == "fail" and explanation.runs and condition.what == "value" and breaking_runs:
        reason = f"it happened in {breaking_runs} of {len(values)} runs"
    elif runs_without_value and verdict != "fail":
        verdict, reason = "undecided", f"{runs_without_value} of {len(values)} runs have no value"
    elif campaign_verdict == "untested" and verdict != "fail":
        verdict, reason = "undecided", "the fault changed nothing"
    explanation = rule.Reason(reason, explanation.runs) if reason else explanation
    return Evidence(
        case.target,
        condition.text,
        condition.column,
        condition.what,
        *interval,
        condition.limit,
        verdict,
        explanation.text,
        case.system,
        case.setting,
        case.experiment.fault,
        keys[worst_run],
        tuple(keys),
        tuple(values.tolist()),
    ), explanation
