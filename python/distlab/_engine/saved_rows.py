"""A finished Sweep as the source of rows for a larger one.

A Sweep stores only its final warnings, not the per-run reports from which they were derived. So the warnings
of the saved points are copied, and then combined with those of the new points.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Collection, Sequence

import numpy as np

from distlab._base.checks import check_budget, warn
from distlab._base.notices import Notice, group_by_subject, recorded, recording
from distlab._base.structs import fitted
from distlab._diagnostics.collect import Diagnosis, warn_of_unsettled
from distlab._engine import evidence
from distlab._engine.calls import runs_own_code
from distlab._inputs.identity import identities
from distlab._outputs import account
from distlab._outputs.block import Block, take_rows
from distlab._outputs.data import ResultData
from distlab._outputs.job import Job
from distlab._outputs.results import Sweep

SAVED = ("saved",)  # the subject of the warning that the saved rows are outdated
# The codes of the warnings that are copied from the saved sweep, because its plan and metrics may not be
# enough to derive them again.
CARRIED = ("overload", "event", "unreached", "missed", "left_out", "precision", "own_code", "input")


class SavedRows:
    """The rows of the sweep `saved` that a job can reuse.

    The job must have the same seed, repetitions and kept outputs as `saved`.
    `sources[p]` is the number in the saved sweep of the job's point p, or -1 if the point must be run.
    `grown` names the parameters that have new values.
    """

    def __init__(self, saved: Sweep, job: Job, grown: Collection[str]) -> None:
        self._grown = grown
        self.data = saved.data
        self.origin = saved.origin
        self.outdated = 0  # the number of saved rows that run again
        self._saved = saved
        self._job = job
        numbers = {identity: point for point, identity in enumerate(_list_identities(saved.data))}
        self.sources = np.array([numbers.get(identity, -1) for identity in _list_identities(job)])

    def drop_failed_points(self) -> None:
        """Let the points with a failed row run again."""
        failed = [point for point, *_ in self._saved.data.failures]
        self.sources[np.isin(self.sources, failed)] = -1

    def add_to(self, stored: Sequence[Block]) -> list[Block]:
        """Return the saved rows, plus those rows of the checkpoint's blocks that lie at other points.

        If a repeated saved row has another result, warn and discard all saved rows.
        """
        model = self._job.model
        points = np.repeat(np.flatnonzero(self.sources >= 0), self._saved.reps)
        if not points.size:
            return list(stored)
        reps = np.arange(points.size) % self._saved.reps
        rows = (self.sources[points], reps)
        blocks = [take_rows(model, _make_block(self._saved.data), rows, (points, reps))]
        if difference := self._find_difference(blocks[0], np.flatnonzero(~self._saved.data.is_failed[rows])):
            sentence = (
                f"the saved rows are run again, because a repeated row has another result ({difference})"
            )
            warn(Notice("outdated", sentence, SAVED, source="grow"))
            self.outdated = points.size
            self.sources[:] = -1
            self.origin = None
            return list(stored)
        for block in stored:
            points, reps = block.list_places()
            is_new = self.sources[points] < 0
            if is_new.any():
                places = (points[is_new], reps[is_new])
                blocks.append(take_rows(model, block, places, places))
        return blocks

    def _find_difference(self, block: Block, good_rows: np.ndarray) -> str | None:
        """Run a few rows again, within the budget that they had, and return the first difference."""
        job = dataclasses.replace(self._job, budget=self._saved.data.budget or check_budget(None))
        indices = evidence.spread_evenly(good_rows.size, max(1, evidence.count_samples(good_rows.size)))
        if runs_own_code(job):
            indices = evidence.cover_points(block.list_places()[0][good_rows], indices)
        samples = [evidence.read_sample(job, block, self.origin, int(good_rows[index])) for index in indices]
        return next(filter(None, evidence.find_differences(job, True, samples)), None)

    def finish(self, result: Sweep, diagnosis: Diagnosis) -> None:
        """Give the result the warnings of the whole sweep, and raise them."""
        data = result.data
        if data.budget != self._saved.data.budget:
            data.budget = None
        drifts = sorted([*data.unsettled, *self._carry_drifts()], key=lambda drift: drift.point)
        # Hide the drifts from `diagnosis.finish`. Whether one needs a warning depends on the drifts at all
        # points, so that is decided below.
        data.unsettled = ()
        with recording(silent=True):
            diagnosis.finish(result)
        raised = set(recorded())
        for group in group_by_subject(self._combine_warnings(data.warnings)):
            warn(*(notice for notice in group if notice not in raised))
        data.unsettled = drifts
        data.warnings = recorded()
        warn_of_unsettled(data)
        data.warnings = tuple(notice for notice in recorded() if notice.names != SAVED)

    def _carry_drifts(self) -> list[account.Unsettled]:
        """Return the saved drifts (metrics without a steady state), renumbered to the job's points."""
        by_point: dict[int, list[account.Unsettled]] = {}
        for drift in self._saved.data.unsettled:
            by_point.setdefault(drift.point, []).append(drift)
        places = enumerate(self.sources.tolist())
        return [drift._replace(point=point) for point, source in places for drift in by_point.get(source, ())]

    def _combine_warnings(self, new: Sequence[Notice]) -> list[Notice]:
        """Return the warnings about the saved runs together with those about the new ones."""
        old_points = tuple(np.flatnonzero(self.sources >= 0).tolist())
        if not old_points:
            return list(new)
        saved_notices = [
            notice
            for notice in self._saved.data.warnings_of_part(self.sources.tolist())
            if notice.code in CARRIED or notice.names == (account.SETTLING,)
        ]

        # "unreached" means that no run was affected by a setting. If the setting has the same value at the
        # old and the new points, keep the warning only if both parts report it.
        def is_about_all_runs(notice: Notice) -> bool:
            return notice.code == "unreached" and notice.subject not in self._grown

        in_old, in_new = (
            {notice.names for notice in filter(is_about_all_runs, part)} for part in (saved_notices, new)
        )
        unreached = in_old & in_new if len(old_points) < self.sources.size else in_old
        unreached_at_all_saved = {
            notice.names for notice in saved_notices if is_about_all_runs(notice) and not notice.points
        }
        notices = [
            notice
            for notice in new
            if not (is_about_all_runs(notice) and notice.names in unreached_at_all_saved)
        ]
        for notice in saved_notices:
            is_general = is_about_all_runs(notice) or notice.code in ("own_code", "input")
            notices.append(notice if notice.points or is_general else notice._replace(points=old_points))
        points: dict[Notice, set[int]] = {}
        for notice in notices:
            if not is_about_all_runs(notice) or notice.names in unreached:
                points.setdefault(notice._replace(points=()), set()).update(notice.points)
        return [notice._replace(points=tuple(sorted(places))) for notice, places in points.items()]


def _list_identities(points: Job | ResultData) -> list[tuple[bytes, bytes]]:
    parameters, code = identities(points.model, points.rows, points.pool)
    return list(zip(parameters.tolist(), code.tolist(), strict=True))


def _make_block(data: ResultData) -> Block:
    """Return all rows of a sweep as one block."""
    points, reps = data.metrics.shape
    outputs = {
        name: (
            fitted(table, data.model.outputs[name].dtype),
            np.searchsorted(table["row"], np.arange(points * reps + 1)),
        )
        for name, table in data.tables.items()
    }
    block = Block((0, points, 0, reps), data.metrics, data.fingerprints, data.buckets, outputs, data.failures)
    block.counts = dict(data.counts)
    for name, columns in data.series.items():
        block.series[name] = {column: values for column, values in columns.items() if column != "time"}
    return block
