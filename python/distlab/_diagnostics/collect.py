"""All warnings of a run or a sweep, in the order in which they are given."""

from __future__ import annotations

from collections.abc import Sequence
from numbers import Real
from typing import TYPE_CHECKING, cast

from distlab._base import notices
from distlab._base.checks import refuse, warn
from distlab._diagnostics.flat_axes import warn_of_flat_axes
from distlab._diagnostics.unused import Unused
from distlab._outputs.model_warnings import of_rows

if TYPE_CHECKING:
    from distlab._base.aliases import Array
    from distlab._inputs.design import Plan
    from distlab._inputs.model import Model
    from distlab._outputs.data import ResultData
    from distlab._outputs.results import Sweep
    from distlab._outputs.run import Run

# The checks in arrivals.py are imported and run only if a call sets one of these parameters.
LOAD_SHAPES = frozenset({"profile", "period", "burst_share", "peak_factor", "arrival_times"})


class Diagnosis:
    """Issues the warnings of one call: about its settings on construction, and about its result in `finish`.

    Use it within `notices.recording`. A point whose parameters are invalid is an error, unless `mask` is set.
    So is a setting that can apply to no run.
    """

    def __init__(self, plan: Plan, mask: bool = False) -> None:
        self._plan = plan
        model = plan.model
        self._unused = Unused(plan)
        rows = plan.rows.reshape(-1)
        of_model = of_rows(model, rows, plan.pool, mask)
        if not plan.is_exact:
            self._unused.refuse_idle()
            self._unused.named.update(_refuse_idle_parts(plan, of_model))
        _warn_in_groups(of_model)
        if "burst_share" in model.fields and not LOAD_SHAPES.isdisjoint(plan.chosen):
            from distlab._diagnostics.arrivals import warn_of_arrivals

            warn_of_arrivals(plan)
        warn_of_zeros(plan)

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
        self._unused.of_account(result, result.data.keys.shape)
        if self._plan.dims:
            warn_of_flat_axes(cast("Sweep", result), self._unused.named)
        result.data.warnings = notices.recorded()
        if result.data.unsettled:
            warn_of_unsettled(result.data)
            result.data.warnings = notices.recorded()


def warn_of_zeros(plan: Plan) -> None:
    """Warn of counts that the user gave as 0 and that are read as None, which often means the opposite."""
    for name, value in plan.keywords.items():
        is_zero = isinstance(value, str | Real) and value in (0, "0")
        if not is_zero or name not in plan.model.fields:
            continue
        field = plan.model.field(name)
        is_none = field.type == "int" and field.optional and not field.is_queue and field.off == 0 < field.min
        if is_none and name not in plan.from_preset:
            sentence = f"{field.name}=0 is read as None, since its least value is {field.min:g}. {field.doc}"
            warn(notices.Notice("input", sentence, (field.name,), source=plan.model.name))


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


def check_warnings(model: Model, rows: Array, pool: Sequence[Array]) -> None:
    """Issue the model's warnings about its parameters."""
    _warn_in_groups(of_rows(model, rows, pool))


def _warn_in_groups(of_model: Sequence[notices.Notice]) -> None:
    """Give one warning about the model's guarantees, and one about all else but idle settings."""
    warn(*(notice for notice in of_model if notice.code not in ("guarantee", "unused")))
    warn(*(notice for notice in of_model if notice.code == "guarantee"))


def _refuse_idle_parts(plan: Plan, of_model: Sequence[notices.Notice]) -> list[str]:
    """Refuse the settings of inner models that can apply at no point, and return their names."""
    if not any(notice.code == "unused" for notice in of_model):
        return []
    from distlab._diagnostics.settings import find_idle_parts

    from_presets = [
        f"{'subject' if origin.subject else 'model'}.{name}"
        for origin in plan.presets
        if origin.subject or origin.design
        for name in origin.product.parameters({})
    ]
    idle = find_idle_parts([(plan.model, plan.rows, plan.pool)], [*plan.brought, *from_presets])
    refuse(*idle)
    return [notice.subject for notice in idle]
