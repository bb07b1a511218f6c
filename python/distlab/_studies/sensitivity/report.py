"""A ranking for people: its table, its sentences and the data of its picture."""

from __future__ import annotations

import textwrap
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import units
from distlab._base.aliases import Axes
from distlab._base.word_lists import join_words
from distlab._diagnostics.studies import format_warnings
from distlab._markup.report import Report, Table, plain
from distlab._outputs import omitted, unanswered
from distlab._studies import wording
from distlab._studies.sensitivity import length, scales

if TYPE_CHECKING:
    from distlab._samples.scalability import Estimate
    from distlab._studies.sensitivity.effects import Outcome
    from distlab._studies.sensitivity.result import Sensitivity
    from distlab._studies.space.factor import Factor

WIDTH = 110
NAMED = 4  # most settings that a sentence names
DRAWN = 20  # most settings in the picture
PAIR_MIN = 0.01  # a pair is drawn if it explains at least this share of the variance
RANGE_WIDTH = 32  # if a list of choices has more characters than this, only their number is shown
NOISY = 0.2  # longer runs are advised if noise makes at least this share of the variance
SCALE_WORDS = {"values": "values", "log": "logarithms", "ranks": "ranks"}
LEGEND = (
    "Main: the variance that a setting explains alone. Interaction: what it explains only together with "
    "others. Total: both, so totals can add up to more than 100 %. The shares hold for these ranges."
)


def _percent(share: float) -> str:
    return "0" if share < 0.0005 else f"{100 * share:.{0 if share >= 0.0995 else 1}f}"


def _cell(share: Estimate) -> str:
    return f"{_percent(share.value):>3} ({_percent(share.low)} to {_percent(share.high)})"


def _listed(words: Iterable[str], max_words: int = NAMED) -> str:
    words = list(words)
    return join_words(
        words if len(words) <= max_words + 1 else [*words[:max_words], f"{len(words) - max_words} more"]
    )


def _with_shares(shares: dict[str, Estimate]) -> str:
    return _listed(f"{name} ({_percent(share.value)} %)" for name, share in shares.items())


def _significant_totals(result: Sensitivity) -> dict[str, Estimate]:
    """Return the total effects whose confidence interval excludes 0."""
    return {name: effect.total for name, effect in result.effects.items() if effect.total.low > 0}


def heading(result: Sensitivity) -> str:
    """Return the title of the report: the model, and the column that is explained."""
    return f"{result.sweep.model.name}: what drives {result.column}"


def _caption(result: Sensitivity) -> str:
    return f"% of the variance, with {units.number(100 * result.confidence)} % intervals"


def _format_range(factor: Factor) -> str:
    text = str(factor).replace(", log scale", ", log")
    return f"{factor.levels} choices" if factor.choices and len(text) > RANGE_WIDTH else text


def _table(result: Sensitivity, words: wording.Wording) -> Table:
    rows = []
    factors = {factor.name: factor for factor in words.factors(result._study.factors)}
    for name, effect in result.effects.items():
        ranks = "-".join(map(str, dict.fromkeys(effect.ranks)))
        setting = factors[name]
        rows.append(
            [
                ranks,
                words.name(setting.field),
                *map(_cell, effect[:3]),
                effect.direction,
                _format_range(setting),
            ]
        )
    noise = [] if result.noise is None else [["", "(noise)", _cell(result.noise), "", "", "", ""]]
    head = ["rank", "setting", "total", "main", "interaction", "more of it", "range"]
    styles = (plain, wording.labelled, _html_cell, _html_cell, _html_cell)
    return Table(head, rows, styles, width=2 * WIDTH, shorten=True, foot=noise)


def findings(result: Sensitivity) -> list[str]:
    """Return the sentences that state the findings: ranking, pairs, noise, failures and errors."""
    sentences = (
        [_describe_ranking(result), _describe_pairs(result), _describe_idle_settings(result)]
        if result.effects
        else [_describe_constant_column(result)]
    )
    sentences += [
        _describe_noise(result),
        _describe_failures(result),
        _describe_missing_values(result),
        _describe_run_errors(result),
    ]
    return [sentence for sentence in sentences if sentence]


def _describe_constant_column(result: Sensitivity) -> str:
    values = result._values
    if np.isnan(values).all():
        return (
            f"{result.column} has no value at any of the {values.size} points: there is nothing to rank. Try "
            "other ranges or another column."
        )
    value = units.value_text(float(values[~np.isnan(values)][0]), result._about)
    where = "wherever it has a value" if np.isnan(values).any() else f"at all {values.size} points"
    return (
        f"{result.column} is {value} {where}: there is nothing to rank. Try wider ranges or another column."
    )


def _describe_ranking(result: Sensitivity) -> str:
    """Return a sentence on which setting matters most, and whether the order is uncertain."""
    significant = list(_significant_totals(result))
    if not significant:
        return "No setting has an effect that is clearly above 0. More points narrow the intervals."
    if len(result.effects) == 1:
        return ""
    rivals = [name for name, effect in result.effects.items() if effect.ranks[0] == 1]
    if len(rivals) > 1:
        first = f"{_listed(rivals)} cannot be told apart for the first rank."
    else:
        first = f"{rivals[0]} matters most."
    if any(len(set(result.effects[name].ranks)) > 1 for name in significant):
        return f"{first} A range of ranks shows where the order is open; more points narrow it."
    return first


def _describe_pairs(result: Sensitivity) -> str:
    if not result.pairs:
        return ""
    significant = {" with ".join(pair): share for pair, share in result.pairs.items() if share.low > 0}
    tried = [name for name in result.effects if any(name in pair for pair in result.pairs)]
    has_untried = any(effect.moved and name not in tried for name, effect in result.effects.items())
    restriction = f" Only the pairs of {_listed(tried)} were tried." if has_untried else ""
    return (
        f"Pairs that interact: {_with_shares(significant)}." if significant else "No pair clearly interacts."
    ) + restriction


def _describe_idle_settings(result: Sensitivity) -> str:
    idle = {
        name: effect.points for name, effect in result.effects.items() if not effect.moved and effect.points
    }
    if not idle:
        return ""
    trial = result._study.trial
    short = " in these short runs" if trial is not None and trial.passed else ""
    return f"{_listed(idle, 2 * NAMED)} changed nothing at any of {min(idle.values())} points{short}."


def _describe_noise(result: Sensitivity) -> str:
    if result.noise is None or result.noise.value < NOISY:
        return ""
    return (
        f"Noise makes {_percent(result.noise.value)} % of the variance. Longer runs or wider ranges let the "
        "settings stand out."
    )


def _describe_failures(result: Sensitivity) -> str:
    failed = result.failed
    if failed is None:
        return ""
    model = result.sweep.model
    is_counted = result._study.design.break_ties(result.column) is not None
    text = unanswered.sentence(model, result.column, float(np.nanmean(failed._values)), is_counted)
    significant = _significant_totals(failed)
    return text and f"On average {text}" + (
        f" That share depends on {_with_shares(significant)}." if significant else ""
    )


def _describe_causes(outcome: Outcome) -> str:
    if not outcome.causes:
        return "The runs do not show which settings cause this."
    return f"This depends on {_listed(outcome.causes)}."


def _describe_missing_values(result: Sensitivity) -> str:
    if not 0 < result.missing.share < 1:
        return ""
    model, column = result.sweep.model, result._source
    what = f"{result.column} has no value"
    if result.failed is not None and (result.failed._values[np.isnan(result._values)] == 1).all():
        what = "no request succeeded"
    return (
        f"At {omitted.percent(result.missing.share)} of the points {what}. "
        f"{_describe_causes(result.missing)} These points count as the "
        f"{scales.missing_end(model, column)} {result.column}."
    )


def _describe_run_errors(result: Sensitivity) -> str:
    if not result.refused.share:
        return ""
    return (
        f"At {omitted.percent(result.refused.share)} of the points the run ended with an error, such as: "
        f"{result.sweep.data.failures[0][3].rstrip('.')}. {_describe_causes(result.refused)} "
        "These points are left out, which distorts the shares: choose ranges that avoid them."
    )


def conditions(result: Sensitivity) -> list[str]:
    """Return the sentences on how the ranking was made: its scale, its size and the length of its runs."""
    sentences = []
    if result.effects:
        reason = result._reason and f", {result._reason}"
        sentences.append(
            f"The variance is that of the {SCALE_WORDS[result.scale]} of {result.column}{reason}."
        )
    sentences.append(f"{_describe_size(result)}.")
    if result._study.trial is not None:
        sentences.append(f"{_describe_run_length(result, result._study.trial)} Give jobs to set the length.")
    return sentences


def _describe_run_length(result: Sensitivity, trial: length.Trial) -> str:
    if not trial.passed:
        return f"Runs have their default length: a trial did not show that {length.JOBS} jobs suffice."
    observations = [f"the length made {_percent(trial.difference)} % of the variance of {trial.column}"]
    if trial.one_sided:
        observations.append(f"only one length gave a value at {trial.one_sided}")
    if trial.overturned:
        observations.append(f"only one length met the goals at {trial.overturned}")
    other = f" The trial did not look at {result.column}." if result._source != trial.column else ""
    return (
        f"Runs are shorter than the default of {units.number(trial.default, 9)} jobs. In a trial of both "
        f"lengths at {trial.points} points, {'; '.join(observations)}.{other}"
    )


def _describe_size(result: Sensitivity) -> str:
    jobs = f" of {units.number(result.jobs, 9)} jobs" if result.jobs else ""
    return f"{units.number(result.runs, 9)} runs{jobs}, points={result.points}, seed {result.seed}"


def make_report(result: Sensitivity) -> Report:
    """The ranking, what it shows, and how it was made."""
    report = Report(f"{heading(result)} ({_caption(result)})" if result.effects else heading(result), _fill)
    if result.effects:
        report.gap()
        wording.add_table(report, lambda words: _table(result, words))
    report.gap()
    report.paragraphs(*findings(result))
    report.gap()
    report.notes(LEGEND if result.effects else "", *conditions(result), *format_warnings(result.warnings))
    return report


def _fill(sentence: str) -> str:
    tied = sentence.replace(" %", "\0%")  # keeps a per cent sign on the line of its number
    return textwrap.fill(tied, WIDTH, break_on_hyphens=False).replace("\0", " ")


def _html_cell(cell: str) -> str:
    value, _, interval = cell.strip().partition(" ")
    return f"{value} <span class=q>{interval}</span>" if cell else ""


def picture(result: Sensitivity, ax: Axes | None, slide: bool) -> Any:
    """The bars of the leading settings, their pairs and the noise."""
    from distlab._studies.sensitivity import plot as ranking

    def bars(study: Sensitivity) -> dict[str, ranking.Bar]:
        by_title = {
            titles[name]: ranking.Bar(*study.effects[name].total, study.effects[name].main.value)
            for name in names
        }
        return by_title | ({} if study.noise is None else {ranking.NOISE: ranking.Bar(*study.noise, 0)})

    names = result.ranking[:DRAWN]
    titles = wording.titles(result._study.factors)
    significant = {
        pair: share for pair, share in result.pairs.items() if share.low > 0 and share.value >= PAIR_MIN
    }
    pairs = {
        " × ".join(titles[name] for name in pair): ranking.Bar(*share, 0)
        for pair, share in significant.items()
    }
    title = units.column_title(result._about)
    scale = "" if result.scale == "values" else f" ({SCALE_WORDS[result.scale]})"
    panels = {title + scale: bars(result) | pairs}
    if ax is None and names and result.failed is not None and result.failed.effects:
        panels["Failed share"] = bars(result.failed)
    notes = [result.sweep.model.name, _describe_size(result)]
    notes.append(f"whiskers: {units.number(100 * result.confidence)} % intervals")
    if len(result.effects) > DRAWN:
        notes.append(f"the first {DRAWN} of {len(result.effects)} settings")
    if 0 < result.missing.share < 1:
        notes.append(f"no value at {omitted.percent(result.missing.share)} of the points")
    if result.refused.share:
        notes.append(f"errors at {omitted.percent(result.refused.share)} of the points")
    if result.failed is not None and np.isfinite(shares := result.failed._values).any():
        failing = omitted.phrase(result.sweep.model, result.column, float(np.nanmean(shares)))
        notes += [f"on average {failing}"] if failing else []
    question = f"What drives {units.in_sentence(title)}"
    empty = "" if names else _describe_constant_column(result)
    return ranking.draw(ax, panels, list(pairs), " · ".join(notes), heading(result), question, empty, slide)
