"""The results of a what-if for single services: columns such as "db.latency_p99", with intervals.

They come from the output table `services`, and are merged and compared as the metrics of the whole graph are.
A component also has the columns of its model, such as "db.lag_p99".
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from functools import cached_property
from typing import TYPE_CHECKING

from distlab._base import intervals
from distlab._base.aliases import Array
from distlab._base.checks import unknown
from distlab._base.descriptors import Column
from distlab._inputs import dotted
from distlab._outputs import merged

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

TABLE = "services"
SHOWN = ("calls", "utilisation", "latency_p99", "errors")
ABSENT = (math.nan, math.nan, math.nan)  # the estimate for a service that this variant does not have


class Services:
    """The columns of each service in each variant; `names` has the services of each variant, base first."""

    def __init__(self, model: Model, names: list[list[str]]) -> None:
        self.model, self.names = model, names
        self.every = list(dict.fromkeys(name for variant_services in names for name in variant_services))
        self.confidence = math.nan
        self._swept: Sweep | None = None
        self._found: dict[tuple[str, bool], Array] = {}
        self._described: dict[str, Column] = {}

    @cached_property
    def columns(self) -> dict[str, Column]:
        """The columns that each service has, by name."""
        return {c.name: c for c in self.model.outputs[TABLE].expanded}

    def column(self, name: str) -> Column:
        """The description of a column of the model, or of one service."""
        if not isinstance(name, str) or "." not in name:
            return Column(self.model.column(name))
        if name not in self._described:
            service, _, key = name.removeprefix("services.").partition(".")
            if service not in self.every:
                raise unknown("service", service, self.every)
            self._described[name] = self.model.column(f"{service}.{key.removeprefix('row.')}")
        return self._described[name]

    def tables(self, columns: Iterable[str]) -> list[str]:
        """The output tables to keep for these columns."""
        return list(dict.fromkeys([TABLE, *dotted.outputs(self.model, columns)]))

    def _merged(self, name: str, point: int, compared: bool = False) -> Array | None:
        """Return a column's row for one variant, or None if the variant lacks the service.

        The row comes from `merged.column`, or from `merged.sides` if it is to be `compared` with another.
        """
        name = self.column(name).name
        if self._swept is None or name.partition(".")[0] not in self.names[point]:
            return None
        if (name, compared) not in self._found:
            by_variant = (merged.sides if compared else merged.column)(self._swept, name, self.confidence)
            self._found[name, compared] = by_variant.reshape(len(self.names), -1)
        row: Array = self._found[name, compared][point]
        return row

    def read(self, swept: Sweep) -> None:
        """Set the sweep to read from, which must have kept the table. Columns are computed on first use."""
        self.confidence, self._swept, self._found = swept.confidence, swept, {}

    def value(self, name: str, point: int) -> tuple[float, ...]:
        """(mean, low, high) of a column in one variant."""
        estimate = self._merged(name, point)
        return ABSENT if estimate is None else tuple(estimate[:3].tolist())

    def paired(self, what: str, name: str, point: int) -> tuple[float, ...]:
        """(mean, low, high) of the "difference" or the "ratio" of a variant and the base."""
        before = self._merged(name, 0, True)
        after = self._merged(name, point, True)
        if before is None or after is None:
            return ABSENT
        sides = intervals.Side.of(before), intervals.Side.of(after)
        return intervals.between(what, *sides, self.model._range(self.column(name).name), self.confidence)[:3]
