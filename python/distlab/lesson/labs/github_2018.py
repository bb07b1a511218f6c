"""GitHub, 21 October 2018: a short partition strands writes, and moves the primary far from its application.

Source: October 21 post-incident analysis (GitHub's blog, 2018).

The model has one cluster in place of GitHub's many, and one controller in place of Orchestrator. Stranded
writes are those that the old primary accepted but never replicated. The model discards them when that primary
rejoins. GitHub would not discard them, so the original system never fails back, and a design must strand no
writes.
"""

from __future__ import annotations

import random
from collections.abc import Mapping
from typing import TYPE_CHECKING

from distlab.lesson._finding import Goal
from distlab.lesson.labs import Change, Course, Input, Laboratory, Settings, Threshold, Trial

if TYPE_CHECKING:
    from distlab._outputs.run import Run

PARTITION = 43  # seconds
ACROSS, NEARBY = 0.06, 0.004  # round trips from East to West and to the third site, in seconds
LAG = 4  # of asynchronous replication, in seconds
WORKERS = 4
TRIAL_WORKERS = 40  # enough workers that one has always just cached a DNS answer when a site fails
SETTLES = 30  # seconds after the end of a partition by which calls must be fast again
SITE_PRICE, SYNC_PRICE, LOCAL_READS_PRICE, FAILBACK_PRICE = 28, 10, 8, 16
QUORUM_PRICE = SYNC_PRICE  # the same, because with three sites a majority also waits for one other site
# The cost of each timer is this number divided by its value in seconds.
SPEED_PRICES = {"async_lag": 6, "detect": 36, "dns_ttl": 150}


def _geography(round_trip: float) -> str:
    return (
        f"name=East, users=1, rtt_1={round_trip}, rtt_2={NEARBY}; "
        f"name=West, users=0, rtt_2={round_trip}; name=Nearby, users=0"
    )


def _speed_goals(run: Run) -> list[Goal]:
    return [
        Goal("Mean latency", 1000 * run["latency_mean"], "ms", at_most=10),
        Goal("Successful calls", 100 * run["success_ratio"], "%", at_least=99),
    ]


def _no_loss_and_speed_goals(run: Run) -> list[Goal]:
    return [Goal("Stranded writes", run["lost"], at_most=0), *_speed_goals(run)]


def _downtime_goals(run: Run) -> list[Goal]:
    return [Goal("Downtime", run["downtime"], "s", at_most=2)]


class GitHub2018(Laboratory):
    """An application and its primary on the East Coast, a replica in the West, and automatic failover."""

    model = "replication.multi_region"
    columns: Mapping[str, str] = {
        "Mean latency": "latency_mean",
        "Successful calls": "success_ratio",
        "Stranded writes": "lost",
        "Downtime": "downtime",
        "Lost writes": "lost",
        "Longest recovery": "recovery_time_max",
    }
    courses: Mapping[str, Course] = {
        "Mean latency": Course("East.latency_mean", "Mean latency (ms)"),
        "Successful calls": Course("East.served", "Calls served (1/s)"),
        "Stranded writes": Course("East.served", "Calls served (1/s)"),
        "Downtime": Course("East.served", "Calls served (1/s)"),
        "Lost writes": Course("East.served", "Calls served (1/s)"),
        "Longest recovery": Course("East.served", "Calls served (1/s)"),
    }
    corrections: Mapping[int, str] = {
        2: "A fifth trial cuts East off for 90 to 150 s, with the goals of the shorter partition, so "
        "waiting for the end of the partition no longer passes."
    }
    sought = Threshold("Round trip to the primary", "s", safe=0.008, unsafe=ACROSS)

    def __init__(self, name: str = "") -> None:
        super().__init__(name)
        self.rate = self.own("rate", 100, 340, 1)
        self.write_fraction = self.own("writes", 0.1, 0.12, 0.005)
        self.detect = self.own("detect", 8, 12, 0.5)

    @property
    def system(self) -> Settings:
        return {
            "geography": _geography(ACROSS),
            "regions": 2,
            "delay": 0.0001,
            "headroom": None,
            # The application.
            "clients": WORKERS,
            "client_pace": self.rate,
            "write_fraction": self.write_fraction,
            "op_timeout": 1,
            "dns_ttl": 120,
            "ttl_ignored": 0,
            # Replication and failover.
            "pattern": "single_home",
            "sync_copies": 0,
            "async_lag": LAG,
            "detect": self.detect,
            "failover_success": 1,
            "failback_delay": None,
            # The partition.
            "outage_kind": "isolated",
            "lost_region": 0,
            "outage_start": 15,
            "outage": PARTITION,
            "duration": 120,
        }

    def inputs(self) -> list[Input]:
        return [
            Input("Length of the partition", f"{PARTITION} s", "the report"),
            Input("Site of the application and the primary", "East", "the report"),
            Input("Round trip between East and West", f"{1000 * ACROSS:g} ms", "ours"),
            Input("Replication lag", f"{LAG} s", "ours"),
            Input("Workers of the application", f"{WORKERS}", "ours"),
            Input("Database calls on a normal day", f"{self.rate:g} a second", "your name"),
            Input("Calls that write", f"{100 * self.write_fraction:g} %", "your name"),
            Input("Silence that starts a failover", f"{self.detect:g} s", "your name"),
        ]

    def at(self, value: float) -> Settings:
        """Put West at a round trip of `value` seconds. Only the time after the partition is measured."""
        return {"geography": _geography(value), "outage_start": 0, "warmup": PARTITION}

    def tips(self, run: Run) -> bool:
        return bool(run["throughput"] < self.rate / 2)

    def changeable(self) -> dict[str, Change]:
        def timer(name: str, words: str, low: float, high: float) -> dict[str, Change]:
            return {name: Change(words, low, high, "s", price=f"{SPEED_PRICES[name]} ÷ seconds")}

        return {
            "regions": Change(
                f"Sites; the third is {1000 * NEARBY:g} ms from East",
                choices=(2, 3),
                price=f"{SITE_PRICE} each",
            ),
            "pattern": Change(
                "Who answers: the primary, a replica for reads, or a majority of sites without a primary",
                choices=("single_home", "read_local", "quorum"),
                price=f"0, {LOCAL_READS_PRICE} or {QUORUM_PRICE}",
            ),
            "sync_copies": Change(
                "Other sites that confirm a write", choices=(0, 1), price=f"{SYNC_PRICE} each"
            ),
            **timer("async_lag", "Replication lag, if none confirms", 0.05, 10),
            **timer("detect", "Silence that starts a failover", 1, 3600),
            **timer("dns_ttl", "Time for which a worker keeps a site's address", 1, 600),
            "failback_delay": Change(
                "Time from East's return until it is the primary again",
                1,
                600,
                "s",
                choices=(None,),
                price=f"{FAILBACK_PRICE} unless None",
            ),
        }

    def built(self, system: Settings) -> Settings:
        """Drop the default `async_lag` if writes are replicated synchronously, since it has no effect then.

        A lag that the learner has set is kept, so that the run warns that it is unused.
        """
        is_confirmed = system["sync_copies"] or system["pattern"] == "quorum"
        if is_confirmed and system["async_lag"] == LAG:
            return {name: value for name, value in system.items() if name != "async_lag"}
        return system

    def cost(self, system: Settings) -> float:
        return float(
            SITE_PRICE * system["regions"]
            + SYNC_PRICE * system["sync_copies"]
            + LOCAL_READS_PRICE * (system["pattern"] == "read_local")
            + QUORUM_PRICE * (system["pattern"] == "quorum")
            + FAILBACK_PRICE * (system["failback_delay"] is not None)
            + sum(price / system[name] for name, price in SPEED_PRICES.items() if name in system)
        )

    def budget(self) -> float:
        return 100

    def _recovery_goals(self, run: Run) -> list[Goal]:
        return [
            Goal("Lost writes", run["lost"], at_most=round(self.rate * self.write_fraction)),
            Goal("Longest recovery", run["recovery_time_max"], "s", at_most=75),
        ]

    def _trials(self, system: Settings, draws: random.Random) -> list[Trial]:
        start, lasts = draws.uniform(12, 18), draws.uniform(48, 50)
        trouble = {"clients": TRIAL_WORKERS, "outage_start": start, "outage": lasts}

        def partition(seconds: float) -> Settings:
            settled_at = start + seconds + SETTLES
            return trouble | {"outage": seconds, "warmup": settled_at, "duration": settled_at + 20}

        east_destroyed = trouble | {"outage_kind": "crash", "outage": 3600, "duration": start + 90}
        west_cut_off = trouble | {"lost_region": 1, "duration": start + lasts + 10}
        return [
            Trial("East is cut off", partition(lasts), _no_loss_and_speed_goals),
            Trial("East's database is destroyed", east_destroyed, self._recovery_goals),
            Trial("West is cut off", west_cut_off, _downtime_goals),
            Trial("A normal day", {"clients": TRIAL_WORKERS, "outage": 0, "duration": 30}, _speed_goals),
            Trial("East is cut off for longer", partition(draws.uniform(90, 150)), _no_loss_and_speed_goals),
        ]
