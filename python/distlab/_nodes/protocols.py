"""Types that the modules of this package share."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Protocol

Keep = bool | str | Iterable[str] | None  # the output tables to keep; True: all
Budget = Mapping[str, object] | None  # the limits "steps" and "memory"


class NodeHost(Protocol):
    """The disk and the random stream of a node: the core's `Host`, or the `Recorder` of a search."""

    def persist(self, content: bytes, /) -> None: ...
    def persisted(self) -> bytes | None: ...
    def random(self) -> float: ...
    def below(self, count: int, /) -> int: ...
