"""The result of a sensitivity study: the indices of one column, from runs that can answer for any other."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING, Any

import numpy as np

from distlab._base import codes
from distlab._base.aliases import Array, Axes
from distlab._base.checks import one_of, unknown
from distlab._base.descriptors import Column
from distlab._base.late import public
from distlab._diagnostics.studies import HasWarnings
from distlab._outputs import omitted
from distlab._outputs.export import make_frame
from distlab._samples.scalability import Estimate
from distlab._studies.sensitivity import report, scales
from distlab._studies.sensitivity.design import FROZEN
from distlab._studies.sensitivity.effects import Effect, Outcome, Study
from distlab._studies.sensitivity.indices import Indices, indices, rank_ranges

if TYPE_CHECKING:
    import pandas as pd

    from distlab._base.style import Picture
    from distlab._outputs.results import Sweep
    from distlab._studies.region.result import FailureRegion

FAILED = Column(name="failed_share", metric="failed_share", part="value", unit=None, display=None)
KINDS = ("total", "main", "interaction")
DIRECTIONS = {1: "raises", -1: "lowers", 0: "both"}
DTYPE = [
    ("setting", object), ("rank_best", np.int64), ("rank_worst", np.int64),
    *((kind + end, float) for kind in KINDS for end in ("", "_low", "_high")),
    ("direction", object), ("points", np.int64), ("range", object),
]  # fmt: skip


class Sensitivity(HasWarnings):
    """Settings ranked by their share of the variance of a column; made by :func:`sensitivity`.

    ``result["workers"]`` is the effect of one setting. Its *main* effect is the share that the setting
    explains alone. Its *total* effect also has its *interaction* with other settings, so totals can add up to
    more than 1. Neither includes noise.

    Attributes
    ----------
    column, scale : str
        What is explained, and whether by its "values", "log" or "ranks".
    effects : dict
        {setting: (total, main, interaction, ranks, direction, points, moved)}, the largest total first. The
        first three are (value, low, high). Empty if the column is constant.
    ranges : dict
        {setting: its range or choices, as text}. The shares hold for these.
    pairs : dict
        {(setting, setting): (value, low, high)} for the four leaders: the share of all interactions that
        involve both.
    noise : (value, low, high) or None
        The share that is due to the random numbers. None for an exact model or a constant column.
    missing, refused : (share, causes)
        The points without a value, such as those where no request succeeds, which count as the longest time
        or otherwise as the worst value; and the points whose runs ended with an error, which are left out.
        ``causes`` maps settings to their total effects.
    sweep : Sweep
        The independent points of the study, one run each.
    points, runs, jobs, seed, confidence
        The size of the study and its arguments. ``jobs`` is the length of a run, or None.
    warnings : tuple
        The records of its warnings, as in a Sweep.
    """

    def __init__(self, study: Study, column: str, scale: str | None, *, failed: bool = False) -> None:
        self._study, design = study, study.design
        self.sweep: Sweep = design.base
        self.points = design.rows
        self.runs = study.runs
        self.jobs = study.jobs
        self.seed, self.confidence = study.seed, study.confidence
        self._about = FAILED if failed else self.sweep.column(column)
        self.column: str = self._about.name
        # The column that was read. In a ranking of the failed share, this is the latency column that does not
        # count the failed requests.
        self._source = column
        self._names = [factor.name for factor in study.factors]
        self.ranges = {factor.name: str(factor) for factor in study.factors}
        table = design.table(column, failed)
        values, self.scale, self._reason = scales.scaled(
            self.sweep.model,
            column,
            table.values,
            table.finished,
            scale,
            None if failed else design.break_ties(column),
        )
        self._values = table.values[:FROZEN][table.finished[:FROZEN]]
        self.missing = self._outcome(np.isnan(table.values), table.finished)
        self.refused = self._outcome(table.refused, table.finished | table.refused)
        self.effects: dict[str, Effect] = {}
        self.pairs: dict[tuple[str, ...], Estimate] = {}
        self.noise: Estimate | None = None
        estimates = indices(design, values, self.confidence)
        if estimates is not None:
            self._take(estimates)

    def _take(self, estimates: Indices) -> None:
        """Fill `effects`, `pairs` and `noise` from the indices, the largest effects first."""
        ranks = rank_ranges(estimates.total).tolist()
        for k in np.lexsort((~estimates.moved, -estimates.total[:, 0])):
            total, main, interaction = (Estimate(*shares[k].tolist()) for shares in estimates[:3])
            has_direction = total.low > 0 and self._study.factors[k].ordered
            direction = DIRECTIONS[int(estimates.direction[k])] if has_direction else ""
            self.effects[self._names[k]] = Effect(
                total,
                main,
                interaction,
                tuple(ranks[k]),
                direction,
                int(estimates.rows[k]),
                bool(estimates.moved[k]),
            )
        for k in np.argsort(-estimates.pairs[:, 0], kind="stable"):
            pair = sorted(
                (self._names[index] for index in self._study.design.pairs[k]), key=self.ranking.index
            )
            self.pairs[tuple(pair)] = Estimate(*estimates.pairs[k].tolist())
        self.noise = None if self.sweep.model.exact else Estimate(*estimates.noise.tolist())

    def _outcome(self, happened: Array, among: Array) -> Outcome:
        """Return how often `happened` is true in the base runs that `among` selects, and what causes it."""
        share = float(happened[:FROZEN][among[:FROZEN]].sum() / max(1, among[:FROZEN].sum()))
        estimates = indices(self._study.design, np.where(among, happened, np.nan), self.confidence)
        if estimates is None:
            return Outcome(share, {})
        significant = [
            k for k in np.argsort(-estimates.total[:, 0], kind="stable") if estimates.total[k, 1] > 0
        ]
        return Outcome(share, {self._names[k]: Estimate(*estimates.total[k].tolist()) for k in significant})

    def __getitem__(self, setting: str) -> Effect:
        if not self.effects:
            raise KeyError(f"no setting has an effect: {self.notes[0]}")
        name = f"{setting}.mean" if f"{setting}.mean" in self.effects else setting
        if name not in self.effects:
            raise unknown("setting", setting, self.effects)
        return self.effects[name]

    __iter__ = None

    @property
    def ranking(self) -> list[str]:
        """The names of the settings, the most important first."""
        return list(self.effects)

    def of(self, column: str, *, scale: str | None = None) -> Sensitivity:
        """Rank the settings for another column, or on another scale, from the same runs.

        The settings that lead the original ranking have had the most runs, and only their pairs are known. A
        column of one service, such as "db.utilisation", repeats the runs unless the original column also
        belonged to a service.
        """
        description = self.sweep.model.column(column)
        codes.refuse_mean(description)
        scale = None if scale is None else one_of("scale", scale, scales.SCALES)
        other = Sensitivity(self._study, description.name, scale)
        other.warnings = self.warnings
        return other

    @cached_property
    def failed(self) -> Sensitivity | None:
        """The ranking for the share of failed requests, if the column is a latency and any request fails."""
        shares = None if self._about == FAILED else omitted.failed_share(self.sweep, self.column)
        if shares is None or not (shares > omitted.ROUNDING).any():
            return None
        failed = Sensitivity(self._study._replace(goals=None), self.column, "values", failed=True)
        failed._reason = ""
        failed.warnings = self.warnings
        return failed

    @cached_property
    def region(self) -> FailureRegion | None:
        """Where the goals fail, from ``dl.failure_region``; None without goals."""
        goals = self._study.goals
        return public("failure_region")(self.sweep, goals) if goals else None

    @property
    def array(self) -> Array:
        """The ranking as a structured array with a row for each setting."""
        rows = [
            (name, *e.ranks, *e.total, *e.main, *e.interaction, e.direction, e.points, self.ranges[name])
            for name, e in self.effects.items()
        ]
        return np.array(rows, DTYPE)

    def frame(self) -> pd.DataFrame:
        """The ranking as a pandas DataFrame, indexed by setting."""
        return make_frame(self.array, self.warnings).set_index("setting")

    @property
    def notes(self) -> list[str]:
        """What the ranking says and what limits it, as sentences."""
        return report.findings(self) + report.conditions(self)

    def summary(self) -> str:
        """The ranking, its notes and the region where the goals fail, as text."""
        return report.make_report(self).text() + (
            "" if self.region is None else f"\n\n{self.region._report(with_warnings=False).text()}"
        )

    def plot(self, ax: Axes | None = None, *, slide: bool = False) -> Picture | Any:
        """Draw the effects as bars, beside those on the failed requests.

        Returns a Picture, or the axes if ``ax`` is given. On given axes the failed requests are left out.
        """
        return report.picture(self, ax, slide)

    __str__ = summary

    def __repr__(self) -> str:
        first = ", ".join(self.ranking[:3]) + (", ..." if len(self.effects) > 3 else "")
        return f"<distlab sensitivity of {self.column}: {first or 'constant'}>"

    def _repr_html_(self) -> str:
        return report.make_report(self).html() + (
            "" if self.region is None else self.region._report(with_warnings=False).html()
        )
