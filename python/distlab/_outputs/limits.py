"""Explain special confidence intervals: those without an upper limit, those of identical runs, and maxima.

The estimator (<distlab/estimator.h>) gives only numbers. These sentences explain them below a table or a
plot, and in `Sweep.why_no_limit`.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import units
from distlab._base.aliases import Array
from distlab._base.checks import plural
from distlab._base.intervals import EXTREMES, MISSES_AN_UPSET, RANDOM_FAULTS
from distlab._base.word_lists import join_at_most
from distlab._outputs import failures, merged, omitted, warned

if TYPE_CHECKING:
    from distlab._base.descriptors import Column
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

# If fewer values than this lie beyond a quantile, that is given as the reason for its missing upper limit.
# A single run gets a remark if one of its means rests on fewer values than this.
FEW_VALUES = 10
# A remark examines at most this many points per column to explain a missing limit.
POINTS_MAX = 32
NAMED_MAX = 3  # the most columns that one sentence names
EXTREME_WORDS = {"maximum": "largest", "minimum": "smallest"}


class Reason(NamedTuple):
    """Why an interval has no upper limit, and what helps."""

    kind: str
    text: str


OVERLOADED = Reason("overload", "under overload there is no steady state, so more runs do not help")
UNBOUNDED_TAIL = Reason("tail", "a distribution has an infinite variance; give its Pareto tail a `high`")


def all_agree(stats: Mapping[str, Any], column: Column) -> Any:
    """Return a mask of the points where all runs have the same value.

    At such a point, the interval is only a bound on the effect of rare outliers.
    """
    is_mean = column.kind not in (*EXTREMES, "quantile", "code")
    return is_mean & (stats["se"] == 0) & (stats["low"] < stats["high"])


def is_open(stats: Mapping[str, Any], column: Column) -> Any:
    """Return a mask of the points whose interval has no upper limit. Maxima and minima are excluded."""
    return (column.kind not in EXTREMES) & np.isposinf(stats["high"]) & np.isfinite(stats["mean"])


def other_runs(runs: float, confidence: float) -> float:
    """Return the upper confidence limit for the share of runs with an outcome that none of `runs` has had.

    At 95 % it is about 3 / runs (the rule of three).
    """
    return -math.expm1(math.log1p(-confidence) / runs)


def _find_overloaded(sweep: Sweep) -> Array:
    """Return whether each point has a warning of overload."""
    if "overloaded" not in sweep._cache:
        overloads = (notice for notice in sweep.warnings if notice.code == "overload")
        sweep._cache["overloaded"] = warned.compute_flags(overloads, sweep.points) > 0
    return np.asarray(sweep._cache["overloaded"])


def _count_beyond(total: int, level: float) -> int:
    """Return how many of `total` values lie beyond the quantile of this level."""
    return math.floor(total * (1 - level) + 1e-9)


def has_unbounded_tail(sweep: Sweep, column: Column, point: int) -> bool:
    """Return whether an open interval is that of a mean, at a point whose tail has no known bound."""
    is_mean = column.kind in ("mean", "ratio")
    return is_mean and sweep.reps > 1 and math.isinf(merged.tails(sweep, sweep.confidence)[point, 0])


def _find_reason(sweep: Sweep, column: Column, point: int, stats: Mapping[str, Array]) -> Reason:
    if _find_overloaded(sweep)[point]:
        return OVERLOADED
    runs = int(stats["n"].flat[point])
    se = stats["se"].flat[point]
    agree = Reason("agree", f"all {runs} runs agree, which does not tell how far a rare run is off")
    if column.kind != "quantile" or column.q is None:
        if has_unbounded_tail(sweep, column, point):
            return UNBOUNDED_TAIL
        return agree if se == 0 else Reason("unmeasured", "too few runs have measured it; raise reps")
    variation = sweep._variation(column.name, np.s_[point : point + 1]).item()
    if variation == MISSES_AN_UPSET and 1 - column.q < 2 * other_runs(runs, sweep.confidence):
        event = "a rare event that changes a whole run, such as a crash"
        return Reason("upset", f"none of the {runs} runs has met {event}; raise reps")
    counts = sweep.histogram(column.name.rpartition("_")[0], point)[1]
    total = int(counts.sum())
    beyond = _count_beyond(total, column.q)
    if beyond < FEW_VALUES:
        count_text = f"only {beyond} of its {units.number(total)} values lie{'s' if beyond == 1 else ''}"
        count_text = count_text if beyond else f"none of its {units.number(total)} values lies"
        return Reason("values", f"{count_text} beyond it; raise reps or the length of a run")
    if np.count_nonzero(counts) == 1 and se == 0:
        return agree
    return Reason("runs", f"the values beyond it come from too few of the {runs} runs; raise reps")


def why_no_limit(sweep: Sweep, name: str) -> Array:
    """For each point, why a column has no upper limit; empty where it has one."""
    column = sweep.column(name)
    stats = sweep.stats(name)
    sentences = np.full(sweep.points, "", object)
    for point in np.flatnonzero(is_open(stats, column)).tolist():
        sentences[point] = (
            f"{column.name} has no upper limit: {_find_reason(sweep, column, point, stats).text}."
        )
    for point in np.flatnonzero(np.isposinf(stats["high"]) & (column.kind == "maximum")).tolist():
        sentences[point] = extreme_sentence([column], int(stats["n"].flat[point]))
    return sentences.astype(str).reshape(sweep.shape)


def extreme_entry(column: Column) -> dict[str, str]:
    """Return {"extreme": "largest" or "smallest"} for a maximum or minimum, else {}. Pages use this."""
    return {"extreme": EXTREME_WORDS[column.kind]} if column.kind in EXTREME_WORDS else {}


def extreme_words(column: Column, runs: int) -> str:
    """Return a phrase such as "the largest value in 20 runs"."""
    return f"the {EXTREME_WORDS[column.kind]} value in {runs} runs"


def is_extreme(sweep: Sweep, column: Column) -> bool:
    """Return whether a column is the largest or smallest value of several runs."""
    return column.kind in EXTREMES and sweep.reps > 1 and not sweep.model.exact


def typical_name(column: Column) -> str:
    """Return the label of the quantity that the closed form of a maximum or minimum predicts."""
    return f"mean of the runs' {'maxima' if column.kind == 'maximum' else 'minima'}"


def theory_name(sweep: Sweep, column: Column) -> str:
    """Return the label of a column's closed form.

    For a maximum, the closed form predicts the maximum within one run, not the largest over all runs.
    """
    return "closed form for one run" if is_extreme(sweep, column) else "closed form"


def extreme_sentence(columns: Sequence[Column], runs: int) -> str:
    """Return the remark that these columns are the largest, or smallest, values of all runs."""
    verb = "is" if len(columns) == 1 else "are each"
    names = join_at_most([column.name for column in columns], NAMED_MAX)
    return f"{names} {verb} {extreme_words(columns[0], runs)}; more runs can go further."


def agreement_sentence(runs: int, confidence: float) -> str:
    """Return the remark on how many further runs may differ although all runs agree."""
    share = omitted.percent(other_runs(runs, confidence))
    return f"Where all {runs} runs agree, up to {share} of further runs may still differ."


def has_random_faults(sweep: Sweep, name: str) -> bool:
    """Return whether a column depends on random faults at any point."""
    return bool(np.isin(sweep._variation(name), (MISSES_AN_UPSET, RANDOM_FAULTS)).any())


def _faults_sentence(runs: int, confidence: float) -> str:
    """Return the remark that random faults can cause rare, extreme runs, which no interval allows for."""
    share = omitted.percent(other_runs(runs, confidence))
    worse = f"up to {share} of further runs may be hit harder"
    return f"Faults strike at random: {worse}, which can move a mean beyond its interval."


def extreme_notes(sweep: Sweep, columns: Sequence[Column]) -> list[str]:
    """For the footnote of a plot: "latency_max: the largest value in 20 runs"."""
    return [f"{c.name}: {extreme_words(c, sweep.reps)}" for c in columns if is_extreme(sweep, c)]


def heading(sweep: Sweep) -> str:
    """What the numbers of a table are: "20 repetitions, 95 % intervals"."""
    if sweep.model.exact:
        return "exact"
    return f"{sweep.reps} repetition{'s' if sweep.reps != 1 else ''}, {100 * sweep.confidence:g} % intervals"


def _find_reasons(sweep: Sweep, names: Sequence[str]) -> Iterator[tuple[str, Reason]]:
    for column in map(sweep.column, names):
        stats = sweep.stats(column.name)
        for point in np.flatnonzero(is_open(stats, column) & ~all_agree(stats, column))[:POINTS_MAX].tolist():
            yield column.name, _find_reason(sweep, column, point, stats)


def first_reason(sweep: Sweep, names: Sequence[str]) -> str:
    """Return the first reason why an interval of these columns has no upper limit, or "" if all have one."""
    return next((reason.text for _, reason in _find_reasons(sweep, names)), "")


def _explain_open_intervals(sweep: Sweep, names: Sequence[str]) -> list[str]:
    """A sentence for each kind of reason why some of these columns have no upper limit."""
    texts_by_kind: dict[str, dict[str, str]] = {}
    for name, reason in _find_reasons(sweep, names):
        texts_by_kind.setdefault(reason.kind, {}).setdefault(name, reason.text)
    overloaded = list(texts_by_kind.pop(OVERLOADED.kind, ()))
    lines = (
        [f"Under overload, more runs give no valid limit for {join_at_most(overloaded, NAMED_MAX)}."]
        if overloaded
        else []
    )
    start = "Elsewhere, if " if overloaded else "Where "
    for (first, text), *others in (texts.items() for texts in texts_by_kind.values()):
        also = f" Likewise {join_at_most([name for name, _ in others], NAMED_MAX)}." if others else ""
        where = start if sweep.points > 1 else ""
        lines.append(f"{where}{first} has no upper limit{',' if where else ':'} {text}.{also}")
    return lines


def _remark_on_equal_runs(sweep: Sweep) -> list[str]:
    """Return a line if the runs of a point agree in all results, and one of these is a fraction.

    Whole numbers often agree by chance, but then the code has probably ignored the random numbers of its run.
    """
    if not (advice := sweep.model.advise_on_equal_runs()):
        return []
    names = [column.name for column in sweep.model.columns if column.name in sweep.array.dtype.names]
    values = np.array([sweep.array[name] for name in names], float).reshape(-1, sweep.points, sweep.reps)
    values = np.nan_to_num(values)
    are_equal = (values == values[..., :1]).all(axis=(0, 2))
    has_fraction = (values[..., 0] % 1 != 0).any(axis=0)
    count = int((are_equal & has_fraction).sum())
    start = "All" if count == sweep.points else f"At {count} of {sweep.points} points, all"
    return [f"{start} {sweep.reps} runs gave the same results; {advice}."] if count else []


def remarks(sweep: Sweep, names: Sequence[str], points: Sequence[int] | None = None) -> list[str]:
    """The lines below a table of these columns and points: one for each kind of special interval in it."""
    if sweep.model.exact or sweep.reps < 2:
        return []
    if points is not None and len(points) < sweep.points:
        sweep = sweep._at(list(points))
    columns = [column for column in map(sweep.column, names) if not column.choices]
    extremes: dict[str, list[Column]] = {}
    # Each cell says that its runs agree. What that leaves open matters for the answer and for failures.
    decisive_names = {column.name for column in columns[:1]}
    decisive_names |= {failure.column.name for failure in failures.of_model(sweep.model)}
    agreeing: list[int] = []
    for column in columns:
        stats = sweep.stats(column.name)
        if column.name in decisive_names:
            agreeing += stats["n"][all_agree(stats, column)].astype(int).tolist()
        if is_extreme(sweep, column) and not np.isnan(stats["mean"]).all():
            extremes.setdefault(column.kind, []).append(column)
    lines = _explain_open_intervals(sweep, [column.name for column in columns])
    lines += [agreement_sentence(min(agreeing), sweep.confidence)] if agreeing else []
    lines += _remark_on_equal_runs(sweep)
    if any(has_random_faults(sweep, column.name) for column in columns):
        lines.append(_faults_sentence(sweep.reps, sweep.confidence))
    return lines + [extreme_sentence(columns_of_kind, sweep.reps) for columns_of_kind in extremes.values()]


def remark_on_one_run(run: Run, names: Sequence[str]) -> list[str]:
    """Return a line if one run says too little: its faults are random, or its columns rest on few values."""
    clauses = _describe_few_values(run, names)
    if np.isin(merged.variations_of_run(run), (MISSES_AN_UPSET, RANDOM_FAULTS)).any():
        clauses.insert(0, "Faults are random, so this run is one draw")
    return [f"{'; '.join(clauses)}; dl.sweep repeats the run."] if clauses else []


def _describe_few_values(run: Run, names: Sequence[str]) -> list[str]:
    """Return clauses such as "latency_mean rests on only 3 values".

    They name each mean of fewer than FEW_VALUES values, and each quantile with no value beyond it.
    """
    if run.model.exact:
        return []
    names_by_count: dict[int, list[str]] = {}
    for column in map(run.column, names):
        if column.part not in ("mean", "quantile") or np.isnan(run[column.name]):
            continue
        count = int(run.histogram(column.name.rpartition("_")[0])[1].sum())
        is_few = count < FEW_VALUES if column.q is None else _count_beyond(count, column.q) == 0
        if is_few:
            names_by_count.setdefault(count, []).append(column.name)
    return [
        f"{join_at_most(columns, NAMED_MAX)} rest{'s' if len(columns) == 1 else ''} "
        f"on only {plural(count, 'value')}"
        for count, columns in names_by_count.items()
    ]
