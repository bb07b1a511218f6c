"""The record behind every run and sweep. Other packages read a result through it, as ``result.data``."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import InitVar, dataclass, field
from typing import TYPE_CHECKING

import numpy as np

from distlab._base.aliases import Array
from distlab._base.checks import Named
from distlab._outputs.account import Account, Unsettled
from distlab._outputs.block import has_own_policy

if TYPE_CHECKING:
    from distlab._base.notices import Code, Notice
    from distlab._inputs.design import Plan
    from distlab._inputs.model import Model
    from distlab._inputs.of_preset import PresetUse
    from distlab._outputs.extra_runs import Workers
    from distlab._outputs.layout import Origin

FailedRow = tuple[int, int, str, str]  # point, repetition, code and text of the error
NO_ACCOUNT = Account()


@dataclass(kw_only=True, eq=False, repr=False)
class ResultData:
    """Rows as the core takes and returns them, with their failures, origin and warnings.

    Points are a flat list, without the dimensions of a grid. A run has one point and one repetition.
    """

    # What was run.
    model: Model
    rows: Array  # the parameters of each point
    pool: Sequence[Array]  # the tables and texts to which the parameters refer
    keys: Array  # (points, reps): the keys of the random numbers
    seed: int
    mutant: str | None = None  # the planted bug
    budget: Mapping[str, int] | None = None  # None if it is not known
    chosen: Collection[str] = ()  # the settings that the call or its preset named
    preset: PresetUse | None = None  # the preset of a product, if the call used one

    # Where later replays and merges run. Files and pickles do not hold these two fields.
    threads: int = 0  # 0: one for each CPU core
    workers: Workers | None = None  # None: in the calling process

    # The results.
    metrics: Array  # (points, reps)
    # The bucket counts of all histogram metrics, in one flat array.
    buckets: Array
    fingerprints: Array  # (points, reps); 0 for a run without events
    tables: dict[str, Array] = field(default_factory=dict)
    # The bucket counts of the histograms in `tables`. They are not saved in files.
    cells: Mapping[str, Array] | None = None
    series: dict[str, dict[str, Array]] = field(default_factory=dict)  # of a sweep: (points, reps, times)
    counts: Mapping[str, Array] = field(default_factory=dict)  # the counters of the user's policies

    # Failures, warnings and origin.
    failures: Sequence[FailedRow] = ()
    warnings: tuple[Notice, ...] = ()
    unsettled: Sequence[Unsettled] = ()  # the drifts behind the warnings with the code "unsettled"
    account: Account = NO_ACCOUNT  # what the runs have reported; files and pickles do not hold it
    origin: Origin | None = None  # set if another version stored the rows

    # Whether `model` knows the components, designs and policies of these rows, as the model of a plan does.
    knows_parts: InitVar[bool] = False

    def __post_init__(self, knows_parts: bool) -> None:
        """Add the components and counters to the model, and allow aliases as keys of the tables."""
        if not knows_parts:
            self.model = self.model.for_rows(self.rows, self.pool)
        if self.counts:
            from distlab._outputs.counts import add_counter_columns

            self.model = add_counter_columns(self.model, self.counts)
        if self.model._can_host:
            # A part of a sweep may no longer have the inner model to which a table belongs.
            outputs = self.model.outputs
            self.tables = {name: rows for name, rows in self.tables.items() if name in outputs}
            self.series = {name: columns for name, columns in self.series.items() if name in outputs}
        self.tables = Named("kept table", self.tables, self.model._roles)

    @classmethod
    def without_runs(
        cls, model: Model, rows: Array, pool: Sequence[Array], seed: int, mutant: str | None = None
    ) -> ResultData:
        """Return the record of these points before their first repetition. `model` knows their parts."""
        shape = (len(rows), 0)
        return cls(
            model=model,
            rows=rows,
            pool=pool,
            keys=np.zeros(shape, np.uint64),
            seed=seed,
            mutant=mutant,
            metrics=np.zeros(shape, model.metrics_dtype),
            buckets=np.zeros(0, np.uint64),
            fingerprints=np.zeros(shape, np.uint64),
            knows_parts=True,
        )

    def take_choices(self, source: Plan | ResultData) -> None:
        """Record the chosen settings and the preset of the call that has made these rows."""
        self.chosen = source.chosen
        self.preset = source.preset

    def select_run(self, point: int, rep: int) -> ResultData:
        """Return the parameters and metrics of one row, without kept outputs, counters and warnings."""
        row_slice = np.s_[point : point + 1, rep : rep + 1]
        return ResultData(
            model=self.model,
            rows=self.rows[point : point + 1],
            pool=self.pool,
            keys=self.keys[row_slice],
            seed=self.seed,
            metrics=self.metrics[row_slice],
            buckets=self.buckets,
            fingerprints=self.fingerprints[row_slice],
        )

    @property
    def row(self) -> Array:
        """The parameters of the only point, in the shape ()."""
        return self.rows.reshape(())

    @property
    def key(self) -> int:
        """The key of the first run."""
        return int(self.keys[0, 0])

    @property
    def is_failed(self) -> Array:
        """Whether each row has failed, in the shape (points, reps)."""
        is_failed = np.zeros(self.metrics.shape, bool)
        for point, rep, _, _ in self.failures:
            is_failed[point, rep] = True
        return is_failed

    @property
    def good_runs(self) -> Array:
        """The number of rows at each point that did not fail."""
        return np.asarray(np.count_nonzero(~self.is_failed, axis=1))

    def warned_points(self) -> dict[Code, Array]:
        """Return {warning code: boolean mask of the points that have such a warning}."""
        mask_by_code: dict[Code, Array] = {}
        for notice in self.warnings:
            if notice.code not in mask_by_code:
                mask_by_code[notice.code] = np.zeros(len(self.rows), bool)
            mask_by_code[notice.code][list(notice.points) or slice(None)] = True
        return mask_by_code

    def warnings_of_part(self, points: Sequence[int]) -> tuple[Notice, ...]:
        """Return the warnings of a result that consists of these points, in this order."""
        places: dict[int, list[int]] = {}
        for place, point in enumerate(points if self.warnings else ()):
            places.setdefault(point, []).append(place)
        part_warnings = []
        for notice in self.warnings:
            new_points = sorted(place for point in notice.points for place in places.get(point, ()))
            if new_points or not notice.points:
                part_warnings.append(notice._replace(points=tuple(new_points) if len(points) > 1 else ()))
        return tuple(part_warnings)

    @property
    def has_own_policy(self) -> bool:
        """Whether any point uses a user-defined policy.

        If not, the module `own_policies` need not be imported.
        """
        return has_own_policy(self.pool)

    def explain_missing_policy(self) -> str:
        """Say why the runs cannot be repeated if the class of a policy is missing; otherwise return ""."""
        if not self.has_own_policy:
            return ""
        from distlab._outputs.own_policies import explain_missing_class

        return explain_missing_class(self.model, self.rows, self.pool)
