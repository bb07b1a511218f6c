"""What the pages of a drill read from it. They cannot import `Drill`, because it imports them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Protocol

from distlab._base.aliases import Array
from distlab._drills.terms import Action, Briefing, Cause, Move, Signal


class DrillLike(Protocol):
    """A `Drill`."""

    briefing: Briefing

    @property
    def time(self) -> float: ...
    @property
    def duration(self) -> float: ...
    @property
    def moves(self) -> tuple[Move, ...]: ...
    @property
    def moves_left(self) -> int: ...
    @property
    def actions(self) -> Mapping[str, Action]: ...
    @property
    def causes(self) -> Mapping[str, Cause]: ...
    @property
    def signals(self) -> Mapping[str, Signal]: ...
    @property
    def places(self) -> Mapping[str, str]: ...
    @property
    def metrics(self) -> Array: ...
    @property
    def log(self) -> Array: ...
    @property
    def spans(self) -> Array: ...
