"""All warnings of a run or a sweep, in the order in which they are given."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from typing import TYPE_CHECKING, cast

import numpy as np

from distlab import _core
from distlab._base import notices
from distlab._base.checks import warn
from distlab._outputs.model_warnings import of_rows, of_runs

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._diagnostics.unused import IdleSettings
    from distlab._inputs.design import Plan
    from distlab._inputs.model import Model
    from distlab._outputs.data import ResultData
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

# The checks in arrivals.py are imported and run only if a call sets one of these parameters.
LOAD_SHAPES = frozenset({"profile", "period", "burst_share", "peak_factor", "arrival_times"})
SAMPLE_ROWS = 16  # this many result rows usually reveal that an axis is not flat


class Diagnosis:
    """Issues the warnings of one call: about its settings on construction, and about its result in `finish`.

    Use it within `notices.recording`. A point whose parameters are invalid is an error, unless `mask` is set.
    So is a setting that can apply to no run.
    """

    def __init__(self, plan: Plan, mask: bool = False) -> None:
        self._plan = plan
        model = plan.model
        rows = plan.rows.reshape(-1)
        of_model = of_rows(model, rows, plan.pool, mask)
        idle_in_model = any(notice.code == "unused" for notice in of_model)
        if not plan.is_exact and (plan.idle or idle_in_model or model.components or model._policies):
            self._idle_settings.refuse(of_model)
        elif plan.idle:
            self._idle_settings.warn()
        if plan.capped:
            sentence = (
                f"the default of {plan.capped} has reached its cap, and is too short for the faults or "
                f"timers of this call: give {plan.capped}"
            )
            warn(notices.Notice("unsettled", sentence, (plan.capped,), source=model.name))
        _warn_in_groups(of_model)
        if "burst_share" in model.fields and not LOAD_SHAPES.isdisjoint(plan.chosen):
            from distlab._diagnostics.arrivals import warn_of_arrivals

            warn_of_arrivals(plan)

    @cached_property
    def _idle_settings(self) -> IdleSettings:
        from distlab._diagnostics.unused import IdleSettings  # most calls do not need it

        return IdleSettings(self._plan)

    def finish(self, result: Run | Sweep) -> None:
        """Issue the warnings that depend on the results of the runs.

        Also store in `result` all warnings of the call.
        """
        if not result.unrecorded:  # an older checkpoint can lack the metric that a check needs
            if self._plan.presets:
                from distlab._diagnostics.left_out import warn_about

                warn_about(self._plan, result)
            if self._plan.dims and self._plan.model._designs:
                from distlab._diagnostics.designs import warn_of_unequal_clients

                warn_of_unequal_clients(self._plan, result.data.metrics)
        if reported := of_runs(result.data, result.data.keys.shape):
            self._idle_settings.of_account(reported)
        if self._plan.dims and (axes := _list_possibly_flat_axes(cast("Sweep", result))):
            from distlab._diagnostics.flat_axes import warn_of_flat_axes

            warn_of_flat_axes(cast("Sweep", result), axes, self._idle_settings.named)
        result.data.warnings = notices.recorded()
        if result.data.unsettled:
            warn_of_unsettled(result.data)
            result.data.warnings = notices.recorded()


def warn_of_unsettled(data: ResultData) -> None:
    """Warn about the points that have not reached a steady state.

    If a point already has a warning from the model or an "unsettled" warning, the new notice is recorded but
    not raised.
    """
    from distlab._outputs import unsettled

    codes = (*notices.OF_MODEL, "unsettled")
    warned_masks = [is_warned for code, is_warned in data.warned_points().items() if code in codes]
    unexplained = []
    for notice in unsettled.make_notices(data):
        (point,) = notice.points or (0,)
        if any(is_warned[point] for is_warned in warned_masks):
            notices.record([notice])
        else:
            unexplained.append(notice)
    warn(*unexplained)


def _list_possibly_flat_axes(sweep: Sweep) -> list[int]:
    """Return the axes along which a small sample of the results does not change."""
    if sweep.data.failures or not (sweep.crn or sweep.model.exact):
        return []
    metrics = sweep.data.metrics.reshape(*sweep.shape, sweep.reps)
    sample = np.linspace(0, metrics.size - 1, min(metrics.size, SAMPLE_ROWS)).astype(int)
    places = np.unravel_index(sample, metrics.shape)

    def read_columns(at: tuple[Array, ...]) -> bytes:
        return _core.columns(sweep.model.key, metrics[at], sweep.data.buckets).tobytes()

    return [
        axis
        for axis, size in enumerate(sweep.shape)
        if size > 1
        and read_columns(places) == read_columns((*places[:axis], 0 * places[axis], *places[axis + 1 :]))
    ]


def check_warnings(model: Model, rows: Array, pool: Sequence[Array]) -> Sequence[notices.Notice]:
    """Issue the model's warnings about its parameters, and return them with those about idle settings."""
    of_model = of_rows(model, rows, pool)
    _warn_in_groups(of_model)
    return of_model


def _warn_in_groups(of_model: Sequence[notices.Notice]) -> None:
    """Give one warning about the model's guarantees, and one about all else but idle settings."""
    warn(*(notice for notice in of_model if notice.code not in ("guarantee", "unused")))
    warn(*(notice for notice in of_model if notice.code == "guarantee"))


def refuse_idle(plan: Plan) -> None:
    """Refuse the settings that can apply at no point of a plan, also those of its inner models."""
    from distlab._diagnostics.unused import IdleSettings

    IdleSettings(plan).refuse(of_rows(plan.model, plan.rows.reshape(-1), plan.pool, mask=True))
