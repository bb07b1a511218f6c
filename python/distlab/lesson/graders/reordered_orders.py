"""The grader of L05.08: a log of consumers in which two causes have reordered the changes of orders."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection
from typing import NamedTuple

from distlab._engine.run import run
from distlab.lesson._finding import Finding, Goal

SEED = 140
CAUSES = {"retry", "growth"}


class Line(NamedTuple):
    """A processed record. It is late if a later change of its order was processed before it."""

    time: float
    order: str
    change: int
    partition: int
    offset: int
    late: bool


def log(mended: Collection[str] = (), seed: int = SEED) -> list[Line]:
    """Return the records that the consumers process in a run without the causes in `mended`."""
    result = run(
        "messaging.partitioned_log",
        partitions=2,
        partitions_added=1,
        consumers=3,
        assignor="cooperative_sticky",
        keys=3,
        arrival_rate=10,
        partitions_added_at=0 if "growth" in mended else 0.85,
        idempotence="retry" in mended,
        interarrival="1s",
        batch_bytes=0,
        linger=0,
        delay="120ms",
        produce_errors=0.1,
        producer_backoff=0.2,
        service="exponential(0.3s)",
        poll_records=1,
        duration=1.25,
        heal_time=30,
        keep="records",
        trace=True,
        seed=seed,
    )
    stored: dict[tuple[int, int], tuple[str, int]] = {}
    changes: Counter[str] = Counter()
    for row in sorted(result.table("records"), key=lambda row: int(row["record"])):
        order = "abc"[row["key"]]
        changes[order] += 1
        stored[int(row["partition"]), int(row["offset"])] = order, changes[order]
    lines: list[Line] = []
    for event in result.trace.array[result.trace.chosen(kinds="processed")]:
        place = int(event["a"]), int(event["b"])
        order, change = stored[place]
        late = any(line.order == order and line.change > change for line in lines)
        lines.append(Line(float(event["time"]), order, change, *place, late))
    return lines


def _table(lines: list[Line], marked: bool) -> str:
    rows = ["| finished (s) | order | change | partition | offset |", "|---|---|---|---|---|"]
    for line in lines:
        change = f"**{line.change}, late**" if marked and line.late else line.change
        rows.append(f"| {line.time:.2f} | {line.order} | {change} | P{line.partition} | {line.offset} |")
    return "\n".join(rows)


def evidence() -> str:
    """The log of the incident, as a table in Markdown."""
    return _table(log(), marked=False)


def grader(chosen: Collection[str]) -> Finding:
    """Remove the chosen causes, and run the incident again."""
    lines = log(chosen)
    return Finding(
        Goal("Late changes once your causes are removed", sum(line.late for line in lines), at_most=0),
        Goal("Chosen causes that were not at work", len(set(chosen) - CAUSES), at_most=0),
        run=_table(lines, marked=True),
        note="This is the same traffic without the causes that you chose.",
    )
