"""A request through a service and a component, against the sum of the plain graph and the model alone."""

import time
import warnings
from collections.abc import Mapping
from functools import partial

from harness import paired, show

REQUESTS, RATE, KEYS = 40_000, 200, 1000
SECONDS = REQUESTS / RATE
GRAPH = {"jobs": REQUESTS, "arrival_rate": RATE, "workers": 16}
STORE = {"clients": 16, "client_pace": RATE, "keys": KEYS, "read_fraction": 0.5, "duration": SECONDS}
MIXED = {"read_rate": RATE / 2, "write_rate": RATE / 2, "keys": KEYS, "duration": SECONDS}
# For each model: the settings used both as a component and alone, and the load that gives it the same number
# of requests when it runs alone.
MODELS: dict[str, tuple[dict[str, object], Mapping[str, object]]] = {
    "consensus.raft": ({}, STORE | {"heal_time": 0}),
    "replication.leaderless_quorum_kv": ({}, STORE | {"heal_time": 0}),
    "replication.leader_follower_store": ({}, MIXED | {"reads": 0, "heal_time": 0}),
    "caching.tier": ({}, MIXED | {"zipf": 0}),
    "messaging.partitioned_log": ({"service": "1ms"}, {"arrival_rate": RATE, "duration": SECONDS}),
    "messaging.queue": ({"service": "1ms"}, {"arrival_rate": RATE, "duration": SECONDS}),
    "messaging.outbox_relay": ({}, {"events": REQUESTS, "event_rate": RATE, "keys": KEYS}),
    "messaging.idempotent_consumer": ({}, {"commands": REQUESTS, "arrival_rate": RATE, "duplicate": 0}),
}


def request(*runs: tuple[str, Mapping[str, object]]) -> float:
    """Processor time of these runs for each request."""
    import distlab as dl

    start = time.process_time()
    with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):
        for model, parameters in runs:
            dl.run(model, **parameters)
    return (time.process_time() - start) / REQUESTS


def measure() -> None:
    """One line for each model that can be a component."""
    import distlab as dl

    api = {"calls": "db", "service": "1ms"}
    plain = ("services.graph", GRAPH | {"topology": {"api": api, "db": {"service": "1ms"}}})
    for name, (settings, load) in MODELS.items():
        reads = 0.5 if dl.Model(name).adapter.takes_reads else 0
        system = {
            "topology": {"api": api, "db": {"model": dl.setup(name, **settings)}},
            "read_fraction": reads,
        }
        whole = partial(request, ("services.graph", GRAPH | system))
        figures = paired(whole, partial(request, plain, (name, {**settings, **load})))
        show(f"{name} in a graph / its parts", figures, "<= 1.3", "ns", 1e9)
