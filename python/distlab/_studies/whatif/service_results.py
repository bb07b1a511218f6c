"""The results of a what-if for single services: columns such as "db.latency_p99", with intervals.

They come from the output table `services`, and are merged and compared as the metrics of the whole graph are.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

import numpy as np

from distlab._base import intervals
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
        self._found: dict[tuple[int, str], tuple[np.ndarray, np.ndarray]] = {}

    @property
    def columns(self) -> dict[str, Column]:
        """The columns that each service has, by name."""
        return {c.name: c for c in self.model.outputs[TABLE].expanded}

    def column(self, name: str) -> Column:
        """The description of a column of the model, or of one service."""
        if not isinstance(name, str) or "." not in name:
            return Column(self.model.column(name))
        service, _, key = name.removeprefix("services.").partition(".")
        if service not in self.every:
            raise unknown("service", service, self.every)
        return self.model.column(f"{service}.{key}")

    def read(self, swept: Sweep) -> None:
        """Take the values of single repetitions and the merged ones from a sweep that kept the table."""
        self.confidence = swept.confidence
        for service in self.every:
            part, _ = named.of_sweep(swept, f"{service}.latency_mean")
            merged = np.stack([part.merged(key, self.confidence) for key in self.columns], axis=1)
            for point, both in enumerate(zip(merged, part.singles(), strict=True)):
                if service in self.names[point]:
                    self._found[point, service] = both

    def value(self, name: str, point: int) -> tuple[float, ...]:
        """(mean, low, high) of a column in one variant."""
        service, key = self.column(name).name.split(".")
        if (point, service) not in self._found:
            return ABSENT
        return tuple(self._found[point, service][0][list(self.columns).index(key), :3].tolist())

    def paired(self, what: str, name: str, point: int) -> tuple[float, ...]:
        """(mean, low, high) of the "difference" or the "ratio" of a variant and the base."""
        service, key = self.column(name).name.split(".")
        if (0, service) not in self._found:
            return ABSENT
        base, changed = (np.float64(self.value(name, k)[0]) for k in (0, point))
        with np.errstate(divide="ignore", invalid="ignore"):
            found = float(changed / base if what == "ratio" else changed - base)
        before, after = (self._found[k, service][1][key] for k in (0, point))
        within = self.model._range(f"{service}.{key}")
        return intervals.contrast(what, before, after, within, self.confidence, point=found)[:3]
