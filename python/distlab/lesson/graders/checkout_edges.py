"""The task of L05.10: a checkout that reaches each of three services by a call or by an event."""

from __future__ import annotations

from distlab._engine.run import run
from distlab.lesson._finding import Finding, Goal

WAYS = {
    "call": "a call that must succeed",
    "optional": "a call whose failure is ignored",
    "event": "an event",
}
ORDERS = 1000  # in 100 s
_SERVICES = {
    "payment": "service=100ms, error_probability=0.03",
    "email": "service=20ms",
    "invoice": "service=800ms",
}
_DELIVERIES = {"payment": 1, "email": 100, "invoice": 100}  # a declined card is not tried again


def _topology(ways: dict[str, str]) -> str:
    callees = [f"{name}_queue" if way == "event" else name for name, way in ways.items()]
    rows = [f"name=shop, service=5ms, calls={'|'.join(callees)}"]
    for name, way in ways.items():
        rows.append(f"name={name}, {_SERVICES[name]}, optional={str(way == 'optional').lower()}")
        if way == "event":
            limits = f"visibility_timeout=30, max_deliveries={_DELIVERIES[name]}"
            queue = f"messaging.queue(consumers=20, prefetch=1, {limits})"
            rows.append(f"name={name}_queue, calls={name}, model={queue}")
    return "; ".join(rows)


def grader(payment: str, email: str, invoice: str) -> Finding:
    """Run the checkout through an outage of the e-mail service."""
    ways = {"payment": payment, "email": email, "invoice": invoice}
    result = run(
        "services.graph",
        topology=_topology(ways),
        faults="kind=crash, node=email, at=30s, lasts=20s",
        jobs=ORDERS,
        arrival_rate=10,
        workers=64,
        timeout="5s",
        max_attempts=1,
        warmup_fraction=0,
        seed=1,
    )
    undone = {name: 0.0 for name in ways}
    for name, way in ways.items():
        if way == "event":
            undone[name] = result[f"{name}.effects_lost"] / result["acknowledged_writes"]
        elif way == "optional":
            undone[name] = result[f"{name}.errors"]
    rows = [f"| {name} | {WAYS[way]} | {100 * undone[name]:.0f} % |" for name, way in ways.items()]
    return Finding(
        Goal("Orders that fail", 100 * (1 - result["success_ratio"]), "%", at_most=5),
        Goal("The customer’s mean wait", 1000 * result["latency_mean"], "ms", at_most=300),
        Goal("Confirmed orders that are not paid", 100 * undone["payment"], "%", at_most=0),
        Goal("Confirmed orders that never get their e-mail", 100 * undone["email"], "%", at_most=0),
        run="\n".join(["| service | reached by | confirmed, but never done |", "|---|---|---|", *rows]),
    )
