"""The names of services and statuses in a run of a service graph, for its pictures and exports."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from distlab._outputs.run import Run


CLIENT = "client"
TRACE_TABLES = ("load", "spans")


def is_stored(run: Run) -> bool:
    """Whether the spans of a run are those that a tracing pipeline has stored, with gaps and restarts."""
    return "spans" in run.tables and "side" in (run.tables["spans"].dtype.names or ())


def service_names(run: Run) -> list[str]:
    """Return the name of each row of the topology; services without one are numbered."""
    rows = run.params["topology"]
    # Without a topology, the model generates a call tree with a separate service for each call.
    if rows is None and is_stored(run):
        last = max(int(run.tables["spans"][column].max(initial=0)) for column in ("service", "caller"))
        return [f"service {k}" for k in range(last + 1)]
    if rows is None:
        return ["service"]
    return [name or f"service {k}" for k, name in enumerate(rows["name"].tolist())]


def choices(run: Run, output: str, column: str) -> list[str]:
    """Return the names of the values in a column of an output table."""
    return next(list(c.choices) for c in run.model.outputs[output].columns if c.name == column)
