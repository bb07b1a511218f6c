"""Commits that wait for a replica which fails again and again."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import AbstractContextManager, closing
from dataclasses import dataclass
from functools import partial
from typing import Any

import numpy as np

import distlab as dl
from real.lab import side_by_side
from real.sql_database import query

WRITERS = 60  # connections, which take turns; more than can wait at once
CALM = 0.5  # seconds at the start of each round

# Clients run beside the primary, and its disk and processor take next to no time.
LOCAL: dict[str, Any] = {"client_delay": "0.5ms", "fsync": 0, "processing": None}


@dataclass(frozen=True)
class Outages:
    """Rounds of `period` seconds. In each, the replica is away for `down` seconds."""

    rounds: int
    period: float
    down: float
    write_rate: float

    def parameters(self, kind: str) -> dict[str, Any]:
        """For replication.leader_follower_store, with faults of this kind."""
        starts = [k * self.period + CALM for k in range(self.rounds)]
        return {
            "faults": dl.faults(*(dl.fault(kind, node=1, at=at, lasts=self.down) for at in starts)),
            "write_rate": self.write_rate,
            "reads": 0,
            "apply_time": "exponential(0.9ms)",
            **LOCAL,
            "op_timeout": 60,
            "warmup": 0,
            "duration": self.rounds * self.period,
        }

    def latencies(
        self, connect: Callable[[], Any], away: Callable[[], AbstractContextManager[None]]
    ) -> np.ndarray:
        """Insert into the table w at an even pace, and return the latencies with a row for each round."""
        sessions = [connect() for _ in range(WRITERS)]
        found, began = np.zeros(self.rounds * round(self.period * self.write_rate)), time.monotonic()

        def wait_until(at: float) -> None:
            time.sleep(max(0, began + at - time.monotonic()))

        def write(first: int) -> None:
            with closing(sessions[first]) as session:
                for key in range(first, len(found), WRITERS):
                    wait_until(due := (key + 0.5) / self.write_rate)
                    query(session, f"insert into w values ({key})")
                    found[key] = time.monotonic() - began - due

        def disturb() -> None:
            for k in range(self.rounds):
                wait_until(k * self.period + CALM)
                with away():
                    wait_until(k * self.period + CALM + self.down)

        side_by_side([disturb, *(partial(write, first) for first in range(WRITERS))])
        return found.reshape(self.rounds, -1)
