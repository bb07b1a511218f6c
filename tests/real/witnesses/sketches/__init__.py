"""DDSketch, t-digest and HdrHistogram, on the latencies of `queueing.quantile_pipeline`."""

from __future__ import annotations

import random
from typing import Any

import numpy as np

import distlab as dl
from real.witnesses.witness import Faults, Figure, Replay, Settings, Witness, log_uniform

MODEL = "queueing.quantile_pipeline"


def draw(rng: random.Random, kind: str) -> tuple[Settings, Faults]:
    settings = {
        "sketch": kind,
        "aggregation": rng.choice(["merge", "merge", "average", "max"]),
        "quantile": rng.choice([0.5, 0.9, 0.95, 0.99]),
        "service": f"lognormal(median={log_uniform(rng, 1, 100)}ms, sigma={log_uniform(rng, 0.3, 1.5)})",
        "servers": rng.choice([2, 4, 8]),
        "slow_factor": log_uniform(rng, 1.5, 20),
    }
    if kind == "ddsketch":
        settings["relative_accuracy"] = log_uniform(rng, 0.005, 0.05)
    if kind == "tdigest":
        settings["compression"] = rng.choice([50, 100, 200])
    return settings, []


def setup(settings: Settings) -> tuple[str, dict[str, Any]]:
    return MODEL, settings | {"slow_servers": 1, "jobs": 10_000, "scrape_interval": None}


def replay(settings: Settings, run: dl.Run) -> Replay:
    requests = run.tables["events"]
    latencies = np.rint(requests["latency"] * 1e9).astype(np.int64)
    by_server = [latencies[requests["server"] == server].tolist() for server in range(settings["servers"])]

    def assess(shown_ns: float) -> dict[str, float]:
        return {"shown_quantile": shown_ns / 1e9, "above": float(np.mean(latencies > shown_ns))}

    return Replay(by_server, run.shown_quantile * 1e9, assess)


WITNESS = Witness(
    title="HdrHistogram, t-digest and DDSketch",
    libraries={
        "com.datadoghq:sketches-java": "0.8.3",
        "com.tdunning:t-digest": "3.3",
        "org.hdrhistogram:HdrHistogram": "2.2.2",
        "com.google.code.gson:gson": "2.15.0",
    },
    model=MODEL,
    kinds=("ddsketch", "tdigest", "hdr"),
    figures={
        "shown_quantile": Figure("Quantile that the dashboard shows"),
        "above": Figure("Share of the latencies that are above it"),
    },
    scenarios=48,
    reps=5,
    draw=draw,
    setup=setup,
    replay=replay,
    tables=("events",),
    harness="""Each server has one sketch for the whole run, and one server is slower. The libraries record,
        merge and read the sketches. Not tried: windows, fixed buckets and coordinated omission.""",
    quirks=(
        """No figure is compared exactly: each sketch only approximates a quantile, and the libraries place
        their buckets and round ranks in other ways than the model.""",
    ),
)
