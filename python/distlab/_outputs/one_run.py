"""A run as a sweep of one point and one repetition, so that runs are compared like sweeps."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import numpy as np

from distlab._outputs.results import Sweep
from distlab._outputs.run import Run


class OneRun(Sweep):
    """Its only row is `run`."""

    def __init__(self, run: Run) -> None:
        super().__init__(replace(run.data, tables={}))
        self.run = run

    def replay(self, point: object = 0, rep: int = 0, **options: Any) -> Run:
        """The run again, also if it has choices or nodes written in Python."""
        again: Run = self.run.replay(**options)
        return again

    def theory(self, column: str) -> np.ndarray | None:
        """As of the run: a component has none."""
        value = self.run.theory.get(self.column(column).name)
        return None if value is None else np.array(value)
