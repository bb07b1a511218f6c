"""The results of a what-if for single services: columns such as "db.latency_p99", with intervals.

They come from the output table `services`, and are merged and compared as the metrics of the whole graph are.
A component also has the columns of its model, such as "db.lag_p99".
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from functools import cached_property
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import dotted, intervals
from distlab._base.checks import unknown
from distlab._base.descriptors import Column
from distlab._outputs import named

if TYPE_CHECKING:
    from distlab._inputs.model import Model
    from distlab._outputs.results import Sweep

TABLE = "services"
SHOWN = ("calls", "utilisation", "latency_p99", "errors")
ABSENT = (math.nan, math.nan, math.nan)  # a service that only another variant has


class Services:
    """The columns of each service in each variant; `names` has the services of each variant, base first."""

    def __init__(self, model: Model, names: list[list[str]]) -> None:
        self.model, self.names = model, names
        self.every = list(dict.fromkeys(name for some in names for name in some))
        self.confidence = math.nan
        self._swept: Sweep | None = None
        self._found: dict[str, tuple[np.ndarray, np.ndarray]] = {}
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

    def _both(self, name: str, point: int) -> tuple[np.ndarray, np.ndarray] | None:
        """(mean, low, high) of a column in one variant, and its value in each repetition."""
        name = self.column(name).name
        service, _, key = name.partition(".")
        if self._swept is None or service not in self.names[point]:
            return None
        if name not in self._found:
            if dotted.result(self.model, name).of is None:  # all columns of a service have the same rows
                part, _ = named.of_sweep(self._swept, f"{service}.latency_mean")
            else:
                part, key = named.of_sweep(self._swept, name)
            self._found[name] = part.merged(key, self.confidence)[:, :3], part.singles()[key]
        merged, singles = self._found[name]
        return merged[point], singles[point]

    def read(self, swept: Sweep) -> None:
        """Take the values from a sweep that kept the table, each when it is first asked for."""
        self.confidence, self._swept, self._found = swept.confidence, swept, {}

    def value(self, name: str, point: int) -> tuple[float, ...]:
        """(mean, low, high) of a column in one variant."""
        found = self._both(name, point)
        return ABSENT if found is None else tuple(found[0].tolist())

    def paired(self, what: str, name: str, point: int) -> tuple[float, ...]:
        """(mean, low, high) of the "difference" or the "ratio" of a variant and the base."""
        before, after = self._both(name, 0), self._both(name, point)
        if before is None or after is None:
            return ABSENT
        base, changed = before[0][0], after[0][0]
        with np.errstate(divide="ignore", invalid="ignore"):
            found = float(changed / base if what == "ratio" else changed - base)
        within = self.model._range(self.column(name).name)
        return intervals.contrast(what, before[1], after[1], within, self.confidence, point=found)[:3]
