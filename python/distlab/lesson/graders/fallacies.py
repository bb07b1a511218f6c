"""The task of L01.04 on the fallacies of distributed computing: its evidence and its grader."""

from __future__ import annotations

import functools
from collections.abc import Collection

from distlab._base.style import Picture
from distlab._engine.run import run
from distlab._inputs.network import fault, faults
from distlab._inputs.table import table
from distlab._outputs.run import Run
from distlab._plots import waterfall
from distlab.lesson import _figure
from distlab.lesson._finding import Finding, Goal

Settings = dict[str, object]


SAVING_MIN = 100  # ms
PAGE: dict[str, Settings] = {
    "page": {"calls": ["stock", "item", "reviews", "gallery"], "service": "5ms", "timeout": None},
    "stock": {"service": "10ms", "delay": "5ms", "timeout": "300ms", "max_attempts": 3, "backoff": None},
    "item": {"service": "4ms", "delay": "20ms", "fanout": 6},
    "reviews": {"service": "220ms", "delay": "5ms"},
    "gallery": {"calls": "image", "service": "5ms", "call_order": "parallel"},
    "image": {
        "service": "20ms",
        "delay": "20ms",
        "fanout": 4,
        "replicas": 4,
        "balancer": "round_robin",
        "slow_replicas": 1,
    },
}
# For each proposal: its label, the service that it changes, and the change.
PROPOSALS: dict[str, tuple[str, str, Settings]] = {
    "timeout": ("Shorten the timeout for stock to 50 ms", "stock", {"timeout": "50ms"}),
    "items": ("Fetch all items in one call", "item", {"fanout": 1, "service": "24ms"}),
    "reviews": ("Move the reviews service next door", "reviews", {"delay": None}),
    "images": ("Move the image servers next door", "image", {"delay": None}),
    "replace": ("Replace the slowest image server", "image", {"slow_replicas": 0}),
}
OPTIONS = {key: words for key, (words, _, _) in PROPOSALS.items()}


@functools.cache
def page(proposal: str = "") -> Run:
    """One request for the page, which loses its first call to stock."""
    rows = {name: {"name": name, "fault_scope": "replica"} | row for name, row in PAGE.items()}
    if proposal:
        _, service, change = PROPOSALS[proposal]
        rows[service] |= change
    return run(
        "services.graph",
        topology=table(list(rows.values())),
        faults=faults(fault("isolate", node="stock", at=0, lasts="40ms")),
        jobs=1,
        arrival_rate=1e6,
        warmup_fraction=0,
        span_sampling=1,
        keep=["spans"],
    )


def evidence() -> Picture:
    """The waterfall of the page."""
    return _figure.draw(
        lambda ax: waterfall.paint(ax, page()), size=(8.6, 4.6), caption="The calls that one page makes"
    )


def grader(chosen: Collection[str]) -> Finding:
    """Simulate the same request with each proposal alone."""
    saved = {key: round(1000 * (page().latency_mean - page(key).latency_mean)) for key in PROPOSALS}
    missed = [key for key in PROPOSALS if key not in chosen and saved[key] >= SAVING_MIN]
    goals = [Goal(OPTIONS[key], saved[key], "ms", at_least=SAVING_MIN) for key in PROPOSALS if key in chosen]
    return Finding(
        *goals,
        Goal("You have found all that save enough", not missed),
        run=f"Each proposal ran alone. Without any, the page takes {1000 * page().latency_mean:.0f} ms.",
    )
