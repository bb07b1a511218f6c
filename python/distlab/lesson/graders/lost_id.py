"""The task of L08.02: the mixed log of three simulated requests, whose id one service replaces."""

from __future__ import annotations

import math
from typing import NamedTuple

from distlab._inputs.model import Model
from distlab._stage.source import Request, model_run
from distlab.lesson._finding import Finding, Goal

SERVICES = ("Web", "Cart", "Orders", "Payment", "Bank")
OPTIONS = {name: name for name in SERVICES}
CULPRIT, SEED = "Payment", 6
ROWS = (
    "name=Web, calls=Cart|Orders, service=20ms",
    "name=Cart, service=30ms",
    "name=Orders, calls=Payment, service=40ms",
    "name=Payment, calls=Bank, service=50ms",
    "name=Bank, service=60ms, error_probability=0.4",
)
TOPOLOGY = "; ".join(f"{row}, workers=4, delay=2ms, max_attempts=1" for row in ROWS)


class Line(NamedTuple):
    """A line of the log, and the request that really caused it."""

    time: float
    service: str
    id: str
    word: str
    request: int


def log(culprit: str) -> list[Line]:
    """Return the log of a run in which `culprit` replaces the request id. "finished" lines are left out."""
    params = {
        "topology": TOPOLOGY, "jobs": 3, "arrival_rate": 14, "interarrival": 1, "propagate": 1,
        "old_services": 1, "old_first": SERVICES.index(culprit), "old_library": "restart",
        "clock_skew": "5ms",
    }  # fmt: skip
    source = model_run(Model("observability.trace_pipeline"), SEED, params)
    texts = source.record(Request((0, math.inf), 10_000, None)).recording.texts
    lines = []
    for text in texts:
        if text.startswith("line ") and not text.endswith("finished"):
            fields = dict(word.split("=") for word in text.split()[1:])
            service = ("Gateway", *SERVICES)[int(fields["by"]) >> 16]
            lines.append(
                Line(float(fields["at"]), service, fields["id"][1:], fields["word"], int(fields["request"]))
            )
    return sorted(lines, key=lambda line: line.time)


def _table(lines: list[Line]) -> str:
    rows = [f"| {line.time:.3f} | {line.service} | `{line.id}` | {line.word} |" for line in lines]
    return "\n".join(["| time (s) | service | request_id | message |", "|---|---|---|---|", *rows])


def complaint() -> Line:
    """The gateway's line about the first request that failed."""
    return next(line for line in log(CULPRIT) if (line.service, line.word) == ("Gateway", "failed"))


def evidence() -> str:
    """The log of all services."""
    return _table(log(CULPRIT))


def _search(culprit: str) -> list[Line]:
    """Return the lines that a search for the failed request's original id finds, if `culprit` replaces it."""
    request = complaint().request
    request_lines = [line for line in log(culprit) if line.request == request]
    gateway_id = next(line.id for line in request_lines if line.service == "Gateway")
    return [line for line in request_lines if line.id == gateway_id]


def grader(service: str) -> Finding:
    """Simulate the fault in the chosen service, and compare the search with that in the evidence."""
    reached, reached_in_evidence = (
        dict.fromkeys(line.service for line in _search(name)) for name in (service, CULPRIT)
    )
    return Finding(
        Goal("A fault there explains the log", reached == reached_in_evidence),
        run=_table(_search(service)),
        note=f"If {service} replaced the id, a search for the customer's id would find {', '.join(reached)}.",
    )
