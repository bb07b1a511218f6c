"""client-go's leader election against `consensus.leader_election`."""

from __future__ import annotations

import random
from typing import Any

from real.witnesses.witness import Faults, Figure, Settings, Witness, log_uniform

MODEL = "consensus.leader_election"
FAULTS_OF_LEADER = ("crash", "pause", "isolate", "slow_link")
LEASES_PER_FAULT = 8  # a run has room for three faults, each with this many lease durations
FAULTS_MAX = 3


def draw_timers(rng: random.Random) -> Settings:
    """Draw the library's settings. A third of the scenarios have those of Kubernetes' controllers."""
    if rng.random() < 1 / 3:
        return {"lease_duration": 15, "renew_deadline": 10, "retry_period": 2}
    retry_period = rng.choice([1, 2, 3, 5, 10, 26])
    renew_deadline = round(retry_period * rng.uniform(2, 6))
    lease_duration = renew_deadline + round(retry_period * rng.uniform(1, 4))
    return {"lease_duration": lease_duration, "renew_deadline": renew_deadline, "retry_period": retry_period}


def draw_fault(rng: random.Random, kind: str, settings: Settings, position: int) -> dict[str, Any]:
    lease = settings["lease_duration"]
    fault = {
        "kind": kind,
        "node": "leader",
        "at": round(lease * (LEASES_PER_FAULT * position + rng.uniform(1, 2.5)), 2),
        "lasts": log_uniform(rng, 0.2 * lease, 3 * lease),
    }
    if kind == "slow_link":
        slow_delay = settings["renew_deadline"] * rng.uniform(0.1, 1.5)
        fault["amount"] = round(slow_delay / settings["delay"])
    return fault


def draw(rng: random.Random, kind: str) -> tuple[Settings, Faults]:
    settings = draw_timers(rng) | {
        "nodes": rng.randint(2, 5),
        "delay": log_uniform(rng, 0.002, 0.1),
        "delay_scv": log_uniform(rng, 0.05, 1),
        "loss": 0,
    }
    settings["duration"] = FAULTS_MAX * LEASES_PER_FAULT * settings["lease_duration"]
    if kind == "lost_requests":
        settings["loss"] = log_uniform(rng, 0.03, 0.35)
    if kind == "slow_server":
        settings["delay"] = round(settings["renew_deadline"] * rng.uniform(0.05, 0.3), 3)

    count = rng.randint(1, FAULTS_MAX) if kind in FAULTS_OF_LEADER else 0
    faults = [draw_fault(rng, kind, settings, position) for position in range(count)]

    # Only faults by hand reach the model's link to the store, and only a plan in text can have them.
    rows = [", ".join(f"{column}={value}" for column, value in fault.items()) for fault in faults]
    settings["plan"] = "; ".join(f"{row}, by_hand=true" for row in rows) or None
    return settings, faults


def setup(settings: Settings) -> tuple[str, dict[str, Any]]:
    return MODEL, {
        "algorithm": "polled_lease",
        "ttl": settings["lease_duration"],
        "renew_deadline": settings["renew_deadline"],
        "renew": settings["retry_period"],
        "nodes": settings["nodes"],
        "delay": f"lognormal(mean={settings['delay']}, scv={settings['delay_scv']})",
        "loss": settings["loss"],
        "failure": "cold_start",
        "faults": settings["plan"],
        "duration": settings["duration"],
    }


WITNESS = Witness(
    title="client-go's leader election",
    libraries={"k8s.io/client-go": "v0.37.2"},
    model=MODEL,
    kinds=(*FAULTS_OF_LEADER, "lost_requests", "slow_server"),
    figures={
        "unavailability": Figure("Time without a leader", floor=1),
        "downtime_max": Figure("Longest period without a leader", floor=1),
        "overlap": Figure("Time with several leaders", floor=0.5),
        "churn": Figure("Changes of leader", floor=0.3),
        "messages": Figure("Messages to and from the API server"),
    },
    scenarios=120,
    reps=20,
    draw=draw,
    setup=setup,
    harness="""The elector and its lock on a Lease are real; the model runs with `algorithm=polled_lease`.
        The API server, the network and the timeout of a request are the harness's. A process that loses the
        lease is replaced at once, under a new name, and a lost message is not sent again.
        Not tried: clocks that drift, `ReleaseOnCancel`, and coordinated leader election.""",
    quirks=(
        """`algorithm=lease`, whose store has a timer and notifies the candidates, is not client-go's.
        It replaces a leader sooner, and loses one less often on a bad network.""",
        "client-go rounds the lease duration down to whole seconds, and the model does not.",
    ),
)
