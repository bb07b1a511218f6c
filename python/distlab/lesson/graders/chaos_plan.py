"""L06.09: chaos experiments on a shop whose reviews are slow, and the task of planning one."""

from __future__ import annotations

import functools
from typing import TYPE_CHECKING

import numpy as np

from distlab._engine.run import run
from distlab._engine.sweep import sweep
from distlab._inputs.network import fault, faults
from distlab._inputs.setup import setup
from distlab.lesson._finding import Finding, Goal

if TYPE_CHECKING:
    from distlab._outputs.run import Run

GRAPH, CAMPAIGN = "services.graph", "lab.fault_campaign"
# The model has no experiment groups, so a request's random priority assigns it to control or experiment.
GROUPS = (
    "name=Router, calls=Control|Experiment, service=1ms;"
    "name=Control, called_for=high, calls=Reviews-A, timeout=1s;"
    "name=Experiment, called_for=low, calls=Reviews-B, timeout=1s;"
    "name=Reviews-A, service=40ms, optional=true;"
    "name=Reviews-B, service=40ms, optional=true"
)
SHOP = "name=Shop, service=exponential(200ms), timeout=1s, workers={workers}, queue=128, calls={calls};"
REVIEWS = "name={name}, timeout=200ms, optional=true, workers={workers}, service={service}"
PLAIN = {"max_attempts": 1, "warmup_fraction": 0}
TRAFFIC, SLICE, ABORT_DELAY, EXPERIMENTS = 200, 100, 30, 60
FAULT_AT, ABORTED_AT = 3, 4.5  # in seconds; the experiment is aborted just after the third failed request


def first_experiment() -> Run:
    """Run the shop with slow reviews for a fifth of the requests, and with a timeout that is too long."""
    plan = faults(fault("slow", node="Reviews-B", amount=50, at=FAULT_AT, lasts=ABORTED_AT - FAULT_AT))
    load = {"arrival_rate": 15, "low_priority_share": 0.2, "jobs": 180}
    times = {"service": "50ms", "timeout": "5s", "delay": "40ms"}
    return run(GRAPH, topology=GROUPS, **PLAIN, **load, **times, faults=plan, seed=1)


def shared_workers(radius: float, seed: int = 1) -> Run:
    """A shop with 16 workers, in which the share `radius` of the requests meets slow reviews."""
    rows = SHOP.format(workers=16, calls="Fast|Slow")
    rows += REVIEWS.format(name="Fast", workers=1000, service="40ms") + ", called_for=high;"
    rows += REVIEWS.format(name="Slow", workers=1000, service="2s") + ", called_for=low"
    load = {"arrival_rate": 50, "low_priority_share": radius, "jobs": 20_000}
    return run(GRAPH, topology=rows, **PLAIN, **load, seed=seed)


def real_fault() -> Run:
    """Run the shop with 16 workers while reviews become slow for all requests."""
    rows = SHOP.format(workers=16, calls="Reviews")
    rows += REVIEWS.format(name="Reviews", workers=128, service="40ms")
    plan = faults(fault("slow", node="Reviews", amount=50, at=4))
    return run(GRAPH, topology=rows, **PLAIN, arrival_rate=50, jobs=750, faults=plan, seed=1)


@functools.cache
def verdicts(requests: int, abort: float) -> dict[str, float]:
    """The percentage of each verdict among experiments with a harmless fault."""
    rows = "name=Shop, service=exponential(200ms), timeout=960ms, workers=1000"
    campaigns = sweep(
        CAMPAIGN,
        subject=setup(GRAPH, topology=rows, **PLAIN, jobs=SLICE),
        runs=max(2, round(requests / SLICE)),
        control="equal",
        test="requests",
        worse="lower",
        tolerance=0.005,
        abort_effect=abort,
        reps=EXPERIMENTS,
        seed=1,
        progress=False,
    )
    names = ("holds", "inconclusive", "refuted", "aborted")
    codes = campaigns.array["verdict_code"]
    return {name: 100 * float(np.mean(codes == code)) for code, name in enumerate(names)}


def grader(radius: float, minutes: float, abort: float) -> Finding:
    """Judge a plan on a harmless fault, and on one that fails every request."""
    rate = TRAFFIC * radius
    requests = round(rate * 60 * minutes)
    shares = verdicts(requests, abort)
    lost = min(requests, round(SLICE + rate * ABORT_DELAY)) if abort < 1 else requests
    table = "| verdict on a harmless fault | experiments |\n|---|---|\n" + "\n".join(
        f"| {name} | {share:.0f} % |" for name, share in shares.items()
    )
    notes = [f"The fault meets {rate:g} requests a second, {requests:,} in the planned time."]
    if shares["aborted"] > 20:
        notes.append("One chance failure among the first 100 requests is enough to fire this abort rule.")
    elif shares["holds"] < 80:
        notes.append("With so few, the confidence interval often reaches beyond the tolerance.")
    if lost > 500 and abort < 1:
        notes.append(f"A total failure costs {SLICE} until the rule fires, and {ABORT_DELAY} s more of them.")
    elif lost > 500:
        notes.append("Without an abort rule, a total failure costs all of them.")
    return Finding(
        Goal("Harmless fault: the hypothesis holds", shares["holds"], "%", at_least=80),
        Goal("Total failure: requests lost", lost, at_most=500),
        run=table,
        note=" ".join(notes),
    )
