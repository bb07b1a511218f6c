"""Cloudflare, 2 November 2020: an etcd member that cannot hear its leader keeps causing elections.

Source: Tom Lianza and Chris Snook, A Byzantine failure in the real world (Cloudflare's blog, 2020).

etcd always checks the quorum, and so survives a link that is simply cut. Here the link fails repeatedly, and
each cut separates the member from the current leader. Both are assumptions, not findings of the report.
"""

from __future__ import annotations

import random
from collections.abc import Mapping
from typing import TYPE_CHECKING

from distlab._inputs.story_presets import STORIES
from distlab._stored.copies import LaboratorySettings
from distlab.lesson._finding import Goal
from distlab.lesson.labs import Change, Course, Input, Laboratory, Settings, Threshold, Trial

if TYPE_CHECKING:
    from distlab._outputs.run import Run

START, LASTS = 20, 360  # when the switch fails and for how long, in seconds
STORM = 0.2  # the share of time without a leader that defines the threshold
MEMBER_PRICE, PRE_VOTE_PRICE = 18, 25
TICKS_MIN = 5  # the fewest heartbeat intervals that etcd allows in an election timeout
SLOW_DISK = 130  # milliseconds of a slow fsync, for each second of the original election timeout
# A long cut is this many times the outage's cut. That outlasts any election timeout that is short enough to
# pass the trial with crashes.
LONG_CUT = 4
TRIAL_TIMEOUTS = 1200  # the length of a trial, in election timeouts of the original system
LEADER = Course("has_leader", "Time with a leader (%)", until=START + 80)


def _report_goals(run: Run) -> list[Goal]:
    return [Goal("Missed reports", 100 * (1 - run["success_ratio"]), "%", at_most=0.5)]


def _report_and_leader_goals(run: Run) -> list[Goal]:
    return [*_report_goals(run), Goal("Time without a leader", 100 * run["leaderless"], "%", at_most=8)]


class Cloudflare2020(Laboratory):
    """Three etcd members, a failing switch, and two databases that report their health to etcd."""

    model = "consensus.raft"
    columns: Mapping[str, str] = {"Missed reports": "success_ratio", "Time without a leader": "leaderless"}
    courses: Mapping[str, Course] = dict.fromkeys(columns, LEADER)
    corrections: Mapping[int, str] = {
        2: "A fourth trial has cuts that are four times as long, with the goals of the first, so outlasting"
        " a cut no longer passes. The budget is now 110."
    }
    sought = Threshold("Length of a cut", "s", safe=0.3, unsafe=2.7, tolerance=0.1)

    def __init__(self, name: str = "") -> None:
        super().__init__(name)
        self.timeout = self.own("timeout", 0.3, 1.2, 0.01)
        self.cut = round(self.timeout * self.own("cut", 2.5, 2.9, 0.01), 2)
        self.gap = round(self.timeout * self.own("gap", 2.3, 2.8, 0.01), 2)
        # Prices scale with the learner's election timeout, so that the budget is equally tight for every
        # name.
        self._waiting_price = round(5 / self.timeout, 1)
        self._heartbeat_price = self.timeout
        self._retry_price = self.timeout / 2

    @property
    def system(self) -> Settings:
        settings = STORIES["blocking_raft"].parameters | {
            "nodes": 3,
            "election_timeout": self.timeout,
            "heartbeat_interval": round(self.timeout / 10, 3),
            "pre_vote": False,
            # The rules of etcd.
            "check_quorum": True,
            "election_spread": None,
            "timeout_restart": "ticks",
            "storage": "batched",
            "ordering": "fifo",
            "endpoint": "any",
            # The databases.
            "clients": 2,
            "client_pace": round(4 / self.timeout, 1),
            "read_fraction": 0,
            "op_timeout": round(1.2 * self.timeout, 2),
            "retry_timeout": round(0.8 * self.timeout, 2),
            # As in the report, the third member leads when the switch fails.
            "changes": f"time={START - 5}, ask=transfer to, node=2",
            **self.at(self.cut),
            "warmup": START,
            "duration": START + LASTS,
            "heal_time": 0,
            "check_history": False,
        }
        return LaboratorySettings(settings)

    def inputs(self) -> list[Input]:
        system = self.system
        return [
            Input("Members of the etcd cluster", "3", "the report"),
            Input("Duration of the switch's failure", "6 min", "the report"),
            Input("Databases that depend on etcd", "2", "the report"),
            Input("Pre-vote", "off, the default of etcd 3.4", "ours"),
            Input("Network round trip, and fsync", "1 ms each", "ours"),
            Input("Election timeout", f"{self.timeout:g} s, or 10 heartbeats", "your name"),
            Input("Length of a cut", f"{self.cut:g} s", "your name"),
            Input("Mean time until a leader's next cut", f"{self.gap:g} s", "your name"),
            Input("Health reports", f"{system['client_pace']:g} a second", "your name"),
            Input("A report is sent again after", f"{system['retry_timeout']:g} s", "your name"),
            Input("A report is missed after", f"{system['op_timeout']:g} s", "your name"),
        ]

    def at(self, value: float) -> Settings:
        return {"faults": f"kind=partial, node=0, peer=leader, {_recurring_fault(value, self.gap)}"}

    def tips(self, run: Run) -> bool:
        return bool(run["leaderless"] > STORM)

    def changeable(self) -> dict[str, Change]:
        heartbeats = f"{self._heartbeat_price:g} ÷ seconds"
        retries = f"{self._retry_price:g} ÷ seconds"
        waiting = f"{self._waiting_price:g} × seconds"
        return {
            "nodes": Change("Members", choices=(3, 5, 7, 9), price=f"{MEMBER_PRICE} each"),
            "election_timeout": Change(f"At least {TICKS_MIN} heartbeats", 0.01, 6, "s", price="free"),
            "heartbeat_interval": Change("Time between heartbeats", 0.002, 1.2, "s", price=heartbeats),
            "pre_vote": Change(
                "Ask before raising the term", choices=(False, True), price=f"{PRE_VOTE_PRICE}"
            ),
            "retry_timeout": Change(
                "Time until a report goes to the next member", 0.01, 10, "s", price=retries
            ),
            "op_timeout": Change("Time until a report is missed", 0.1, 600, "s", price=waiting),
        }

    def built(self, system: Settings) -> Settings:
        timeout, heartbeat = system["election_timeout"], system["heartbeat_interval"]
        if round(timeout / heartbeat, 6) < TICKS_MIN:
            raise ValueError(
                f"etcd needs an election_timeout of at least {TICKS_MIN} times heartbeat_interval "
                f"({heartbeat:g} s), not {timeout:g} s; change one of them"
            )
        return system

    def cost(self, system: Settings) -> float:
        return float(
            MEMBER_PRICE * system["nodes"]
            + PRE_VOTE_PRICE * system["pre_vote"]
            + self._heartbeat_price / system["heartbeat_interval"]
            + self._retry_price / system["retry_timeout"]
            + self._waiting_price * system["op_timeout"]
        )

    def budget(self) -> float:
        return 110

    def _trials(self, system: Settings, draws: random.Random) -> list[Trial]:
        def fault_settings(fault: str, lasts: float, gap: float) -> Settings:
            times = _recurring_fault(lasts * draws.uniform(0.95, 1.05), gap * draws.uniform(0.95, 1.05))
            return {"faults": f"{fault}, {times}", "duration": START + TRIAL_TIMEOUTS * self.timeout}

        ten_timeouts = 10 * self.timeout
        switch = fault_settings("kind=partial, node=follower, peer=leader", self.cut, self.gap)
        crashes = fault_settings("kind=crash, node=leader", ten_timeouts, ten_timeouts)
        disks = fault_settings(
            f"kind=disk_slow, node=each, amount={SLOW_DISK * self.timeout:g}", 2 * ten_timeouts, ten_timeouts
        )
        long_cuts = fault_settings("kind=partial, node=follower, peer=leader", LONG_CUT * self.cut, self.gap)
        return [
            Trial("The switch fails", switch, _report_and_leader_goals),
            Trial("Leaders crash", crashes, _report_goals),
            Trial("Disks are slow", disks, _report_and_leader_goals),
            Trial("The cuts are longer", long_cuts, _report_and_leader_goals),
        ]


def _recurring_fault(lasts: float, gap: float) -> str:
    """Return the timing part of a fault that lasts `lasts` seconds and recurs after a mean `gap`."""
    return f"at={START}, lasts={lasts}, rate={1 / gap:.4g}"
