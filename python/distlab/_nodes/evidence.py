"""Keep the logs and the recording of external programs, so that they survive a run that fails."""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from distlab._base.files import write_bytes

if TYPE_CHECKING:
    from distlab._nodes.program import Recording

LOG_LINES, LOG_LINE_MAX = 100_000, 4096  # limits for the part of a log that is kept in memory


@dataclass
class Evidence:
    """Where a run of programs leaves its full logs (`folder`) and its `recording`, even if it fails."""

    folder: str | None = None
    recording: Recording | None = None


class Log:
    """The stderr of a node. `lines` has the latest lines; with a `folder`, a file there has all of them."""

    def __init__(self, me: str, folder: str | None) -> None:
        self.lines: deque[str] = deque(maxlen=LOG_LINES)
        self._path = None if folder is None else os.path.join(folder, f"{me}.log")
        if self._path is not None:
            write_bytes(self._path, [])

    def add(self, now: float, lines: Sequence[bytearray]) -> None:
        """Append lines that were read at this simulated time."""
        self.lines.extend(f"[{now:.3f}] {line[:LOG_LINE_MAX].decode(errors='replace')}" for line in lines)
        if self._path is not None and lines:
            with open(self._path, "a", encoding="utf-8") as file:
                file.writelines(f"[{now:.3f}] {line.decode(errors='replace')}\n" for line in lines)
