"""The footnote of a plot: model, settings, repetitions, the meaning of the intervals, and what is missing."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from distlab._base import units
from distlab._outputs import limits, omitted, undefined, warned
from distlab._outputs.results import Sweep
from distlab._outputs.run import Run
from distlab._plots import bands, captions, warning_marks, zeros
from distlab._plots import real_points as _real
from distlab._plots.content import Content, Source


def _count_text(count: int, what: str) -> str:
    return f"{units.number(count)} {what}{'s' if count != 1 else ''}"


def _describe_method(result: Sweep | Run, shape: str, over_time: bool) -> list[str]:
    if result.model.exact:
        return ["exact, no interval"]
    reps, level = (1, 0.95) if isinstance(result, Run) else (result.reps, result.confidence)
    parts = ["one run" if isinstance(result, Run) else _count_text(reps, "repetition")]
    if shape and (reps > 1 or not over_time):
        how = "over repetitions" if reps > 1 else "from batch means"
        parts.append(f"{shape}: {units.number(100 * level)} % interval {how}")
    elif reps == 1 and not isinstance(result, Run):
        parts.append("no interval with a single repetition")
    return parts if result.seed is None else [*parts, f"seed {result.seed}"]


def agreement(content: Content) -> str:
    """Return the footnote that explains a hollow marker."""
    sizes = {
        (source.result.reps, source.result.confidence)
        for source in content.sources
        if isinstance(source.result, Sweep)
    }
    if len(sizes) != 1:
        return bands.AGREE
    ((reps, confidence),) = sizes
    share = omitted.percent(limits.other_runs(reps, confidence))
    return f"hollow: all {reps} runs agree; judging by them alone, up to {share} of further runs may differ"


def _explain_gaps_in_theory(sweep: Sweep, names: Sequence[str]) -> list[str]:
    """Why the dashed lines have gaps: the reason at the first point without a closed form."""
    gaps = {name: np.isnan(theory) for name in names if (theory := sweep.theory(name)) is not None}
    name = next((name for name, gap in gaps.items() if gap.any()), None)
    if name is None or all(gap.all() for gap in gaps.values()):
        return []
    sentence = str(sweep._at([int(gaps[name].argmax())]).why_no_theory(name)[0])
    return [sentence[0].lower() + sentence[1:-1]]


def _cautions(source: Source, has_theory: bool) -> list[str]:
    sweep = source.result
    parts = warning_marks.describe_omission(sweep, source.measured)
    if isinstance(sweep, Sweep):
        parts += undefined.plot_remarks(sweep, source.measured)
        if has_theory:
            parts += _explain_gaps_in_theory(sweep, source.measured)
        if sweep.failures:
            parts.append(f"{_count_text(len(sweep.failures), 'failed run')} left out")
    return [f"{source.name}: {part}" if source.name else part for part in parts]


def _describe_warnings(sources: Sequence[Source]) -> list[str]:
    """Return the warnings of the most seriously affected result, and the names of others that have any."""
    warnings_by_source = [(source, warned.select_visible(source.result.data.warnings)) for source in sources]
    affected = [(source, notices) for source, notices in warnings_by_source if notices]
    if not affected:
        return []
    worst, worst_warnings = min(affected, key=lambda pair: min(map(warning_marks.rank, pair[1])))
    parts = warning_marks.make_footnote(worst_warnings, len(worst.result.data.rows))
    if any(notices != worst_warnings for _, notices in warnings_by_source) and worst.name:
        parts[0] = f"{worst.name}: {parts[0]}"
        if other_names := [source.name for source, _ in affected if source is not worst]:
            parts.append(f"also with warnings: {', '.join(other_names)}")
    return parts


def _describe_missing(content: Content, words: Sequence[str]) -> list[str]:
    means = np.concatenate([line.mean for line in content.series])
    parts = []
    if np.isnan(means).any() and not content.over_time:
        parts.append(f"{_count_text(int(np.isnan(means).sum()), 'point')} without a value")
    if content.y.log and (means <= 0).any() and not any(word.startswith("▽") for word in words):
        parts.append(zeros.stays_linear("y"))
    if content.x.log and any((line.at <= 0).any() for line in content.series):
        parts.append(zeros.stays_linear("x"))
    if content.request.real is not None:
        parts.append(
            _real.note([point for line in content.series for point in line.points], content.request.real)
        )
    return parts


def text(content: Content, shapes: Sequence[str], words: Sequence[str], has_theory: bool) -> str:
    """Return the footnote of a plot.

    `shapes` names how the painter drew the intervals, and `words` holds its explanations of marks.
    """
    sources = content.sources
    shape = " and ".join(dict.fromkeys(shapes))
    parts = [entry.result.model.name for entry in sources]
    if sources and not content.request.slide:
        parts += captions.shared_settings(
            [(entry.result, (entry.plan.x, entry.plan.hue)) for entry in sources]
        )
    methods = [_describe_method(entry.result, shape, content.over_time) for entry in sources]
    parts += filter(None, [" or ".join(dict.fromkeys(method[0] for method in methods))])
    parts += [part for method in methods for part in method[1:]]
    sweeps = [(entry.result, entry.measured) for entry in sources if isinstance(entry.result, Sweep)]
    for word in [word for word in words if bands.explains_open_intervals(word)][:1]:
        why = next(filter(None, (limits.first_reason(*pair) for pair in sweeps)), "")
        parts.append(f"{word} ({why})" if why else word)
    parts += [word for word in words if not bands.explains_open_intervals(word)]
    if shape and any(limits.has_random_faults(sweep, name) for sweep, names in sweeps for name in names):
        parts.append("faults strike at random, so a rare run can move a mean beyond its interval")
    parts += _describe_missing(content, words)
    parts += [part for source in sources for part in _cautions(source, has_theory)]
    parts += _describe_warnings(sources)
    return " · ".join(dict.fromkeys(parts))
