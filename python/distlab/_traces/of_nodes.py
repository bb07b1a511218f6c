"""The trace of a class of nodes on the test bed or in a graph.

Its rows refer to names and message bodies that only the host of the run knows. So the run is repeated with a
host that stays open until they have been read.
"""

from __future__ import annotations

from contextvars import ContextVar
from typing import TYPE_CHECKING, Protocol

from distlab import _core
from distlab._base.aliases import Array, JsonObject
from distlab._traces import data

if TYPE_CHECKING:
    from distlab._outputs.run import Run
    from distlab._traces.trace import Trace


class OpenStage(Protocol):
    """The nodes of a run that has ended."""

    name: str  # of their service; "model" on the test bed

    def read_trace(self, rows: Array, about: JsonObject) -> Trace:
        """Return the trace with these rows."""

    def close(self) -> None:
        """End the nodes."""


# While this holds a list, each run of a class of nodes adds its stage to it, and leaves the stage open.
open_stages: ContextVar[list[OpenStage] | None] = ContextVar("open_stages", default=None)


def read_trace(run: Run, name: str, kept_rows: Array, about: JsonObject) -> Trace:
    """Return the trace of the nodes with this name in a host's run, for the time that the kept rows cover."""
    start_code = data.Names(_core.trace_schema(_core.HOSTED) or {}).code["start"]
    times = kept_rows["time"][kept_rows["type"] != start_code]
    window = (float(times[0]), float(times[-1])) if times.size and times[0] < times[-1] else True
    stages: list[OpenStage] = []
    token = open_stages.set(stages)
    try:
        rows = run.replay(keep=[f"{name}.trace"], trace=window).tables[f"{name}.trace"]
        return next(stage for stage in stages if stage.name == name).read_trace(rows, about)
    finally:
        open_stages.reset(token)
        for stage in stages:
            stage.close()
