"""The answer of ``dl.optimise``."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from distlab._studies.optimise.confirm import Check


@dataclass(frozen=True, eq=False)
class Optimum:
    """The cheapest settings that meet the goals."""

    answer: Check | None
    runs: int

    @property
    def found(self) -> bool:
        """Whether there is an answer."""
        return self.answer is not None

    @property
    def values(self) -> dict[str, Any]:
        """The varied settings of the answer."""
        if self.answer is None:
            raise ValueError("no setting that was tried meets the goals")
        return self.answer.values
