"""Settings in which the policies of a service's guards are compared with the built-in ones."""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np

import distlab as dl
from policies import assert_same

GRAPH = "services.graph"
BUSY = {
    "jobs": 800,
    "arrival_rate": 250,
    "workers": 2,
    "service": "exponential(10ms)",
    "timeout": 0.1,
    "max_attempts": 3,
    "queue": 128,
    "error_probability": 0.3,
    "low_priority_share": 0.4,
    "interval": 0.1,
    "span_sampling": 1,
    "warmup_fraction": 0,
}
SETTINGS = {
    "storm": {},
    "short queue": {"queue": 6, "reject_cost": "1ms", "discipline": "adaptive_lifo", "lifo_threshold": 3},
    "hedges": {"replicas": 3, "workers": 1, "hedge_after": "5ms", "delay": "exponential(1ms)"},
    "deadlines": {"topology": "name=a, calls=b; name=b", "deadline": 0.08, "deadline_propagation": "cancel"},
    "faults": {"faults": "kind=crash, node=0, at=1s, lasts=0.3s; kind=pause, node=0, at=2s, lasts=0.3s"},
    "ties": {"service": "constant(10ms)", "interarrival": "constant(1)", "jitter": "none"},
    "callers": {"state_per": "caller", "clients": 3},
    "system": {
        "topology": {"a": {"calls": "cache"}, "cache": {"calls": "db", "model": "caching.tier"}, "db": {}}
    },
}


def assert_same_in(
    setting: str, built_in: Mapping[str, object], own: Mapping[str, object], **more: object
) -> dl.Run:
    """Compare both in a graph with one of the SETTINGS."""
    return assert_same(GRAPH, built_in, own, **BUSY | SETTINGS[setting] | more)


def assert_same_traces(built_in: Mapping[str, object], own: Mapping[str, object]) -> None:
    """Compare both in a busy service of the trace pipeline."""
    service = {
        "name": "a",
        "workers": 2,
        "service": "exponential(10ms)",
        "timeout": 0.1,
        "error_probability": 0.3,
        "max_attempts": 3,
        "queue": 128,
    }
    theirs, mine = ({"topology": dl.table([{**service, **one}])} for one in (built_in, own))
    assert_same("observability.trace_pipeline", theirs, mine, jobs=400, arrival_rate=250)


def named(run: dl.Run, table: str) -> np.ndarray:
    """An output table in which choices have their names."""
    rows, columns = run.table(table), run.model.outputs[table]["columns"]
    cells = [np.take(c["choices"], rows[c["name"]]) if c.get("choices") else rows[c["name"]] for c in columns]
    return np.rec.fromarrays(cells, names=[c["name"] for c in columns])


def spans(**settings: object) -> np.ndarray:
    """The attempts of a run of the busy service, in the order in which they began."""
    rows = named(dl.run(GRAPH, keep="spans", **BUSY | settings), "spans")
    return np.sort(rows[rows["attempt"] > 0], order=["start", "span"])
