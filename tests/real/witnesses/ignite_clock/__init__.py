"""The hybrid logical clock of Apache Ignite, on the events of `clocks.logical`."""

from __future__ import annotations

import random
from typing import Any

import numpy as np

import distlab as dl
from real.witnesses.witness import Faults, Figure, Replay, Settings, Witness, checksum, log_uniform

MODEL = "clocks.logical"
SEND, RECEIVE = 0, 1  # types of rows in the trace
EPOCH_MS = 1_000_000  # the library has no negative times


def draw(rng: random.Random, kind: str) -> tuple[Settings, Faults]:
    settings = {
        "processes": rng.randint(2, 12),
        "event_rate": log_uniform(rng, 50, 5000),
        "send_fraction": log_uniform(rng, 0.1, 0.8),
        "delay": f"exponential({log_uniform(rng, 0.2, 20)}ms)",
        "receive": rng.choice(["first", "on_arrival", "any_time"]),
        "skew": log_uniform(rng, 0.001, 0.2),
    }
    if kind != "skew":
        settings["jump"] = log_uniform(rng, 0.01, 1) * (1 if kind == "jump_ahead" else -1)
    return settings, []


def setup(settings: Settings) -> tuple[str, dict[str, Any]]:
    return MODEL, settings | {"scheme": "hlc", "events": 300, "tick": "1ms", "clients": 0}


def _to_ms(seconds: np.ndarray) -> list[int]:
    return (np.rint(seconds * 1e3).astype(np.int64) + EPOCH_MS).tolist()


def replay(settings: Settings, run: dl.Run) -> Replay:
    table, trace = run.tables["events"], run.tables["trace"]
    walls = _to_ms(table["wall"])
    events = [
        {"process": process, "wall": wall}
        for process, wall in zip(table["process"].tolist(), walls, strict=True)
    ]
    kinds = np.array(["local", "send", "receive"])[table["kind"]]
    sendings = dict(
        zip(trace["id"][trace["type"] == SEND], np.flatnonzero(kinds == "send").tolist(), strict=True)
    )
    for message, event in zip(
        trace["id"][trace["type"] == RECEIVE], np.flatnonzero(kinds == "receive"), strict=True
    ):
        events[event]["cause"] = sendings[message]

    def assess(stamps: list[list[int]]) -> dict[str, float]:
        physical, counters = np.array(stamps).T
        return {
            "stamps": checksum(enumerate(stamps)),
            "lead": np.mean(physical - walls),
            "counter": counters.mean(),
        }

    return Replay(events, list(zip(_to_ms(table["hlc"]), table["hlc_counter"].tolist(), strict=True)), assess)


WITNESS = Witness(
    title="Apache Ignite's hybrid clock",
    libraries={"org.apache.ignite:ignite-core": "3.0.0", "com.google.code.gson:gson": "2.15.0"},
    model=MODEL,
    kinds=("skew", "jump_ahead", "jump_back"),
    figures={
        "stamps": Figure("Timestamp of every event", is_exact=True),
        "lead": Figure("Mean lead over the wall clock"),
        "counter": Figure("Mean counter"),
    },
    scenarios=36,
    reps=3,
    draw=draw,
    setup=setup,
    replay=replay,
    tables=("events", "trace"),
    harness="""The library gets each reading of a wall clock and each message from the model. Not tried:
        max_offset, Lamport clocks, vector clocks and version vectors.""",
    quirks=(
        """The library's `update` does not read the wall clock if the message is older than the last
        timestamp. The model follows the paper, and reads it at every event. So the harness calls `now` for
        messages that are not ahead.""",
    ),
)
