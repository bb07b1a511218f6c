"""The grader of L08.07: the reader's paging rule reads the commit indexes of five Raft servers."""

from __future__ import annotations

import functools
import random
from collections.abc import Callable

import numpy as np

from distlab._engine.run import run
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import varied

Scrape = list[int | None]
Rule = Callable[[list[Scrape]], object]

SERVERS, KNOWN = 5, 10  # servers in a scrape; scrapes that the rule is given
SECONDS, DEADLINE = 70, 15
SLOW = "kind=disk_slow, amount=3000"
ROLLING = "; ".join(f"kind=crash, node={k}, at={20 + 7 * k}s, lasts=4s" for k in range(SERVERS))

# Each case has its faults, and the second from which the quorum cannot lose another server (None: never).
CASES: dict[str, tuple[str, int | None]] = {
    "One follower crashes": ("kind=crash, node=follower, at=20s", None),
    "The leader crashes": ("kind=crash, node=leader, at=20s", None),
    "The leader is cut off": ("kind=isolate, node=leader, at=20s", None),
    "One disk becomes very slow": (f"{SLOW}, node=follower, at=20s", None),
    "All servers restart, one at a time": (ROLLING, None),
    "Two servers crash": ("kind=crash, node=0, at=20s; kind=crash, node=3, at=30s", 30),
    "A crash, then a cut": ("kind=crash, node=2, at=20s; kind=isolate, node=4, at=30s", 30),
    "Two servers are split from the other three": ("kind=partition, members=3, at=25s", 25),
    "A crash, then a very slow disk": (f"kind=crash, node=4, at=20s; {SLOW}, node=2, at=35s", 35),
    "Three servers are cut off, each alone": (
        "; ".join(f"kind=isolate, node={k}, at=25s" for k in range(3)),
        25,
    ),
}


def _random_cases() -> dict[str, tuple[str, int]]:
    """More and more servers fail in a random order, until none is left."""
    rng = random.Random(varied(3))
    cases = {}
    for words, kinds in (("crash", ["crash"]), ("crash or are cut off", ["crash", "isolate"])):
        nodes = rng.sample(range(SERVERS), SERVERS)
        times = sorted(rng.sample(range(20, 55), SERVERS))
        faults = (f"kind={rng.choice(kinds)}, node={k}, at={at}s" for k, at in zip(nodes, times, strict=True))
        cases[f"All servers {words}, one after another"] = "; ".join(faults), times[1]
    return cases


@functools.cache
def scrapes_of(faults: str, seed: int) -> tuple[Scrape, ...]:
    """The commit index of each server at each second; None while it is down."""
    timers = {"election_timeout": 1, "election_spread": None, "heartbeat_interval": 0.1}
    load = {"client_pace": 50, "read_fraction": 0, "check_history": False}
    times = {"duration": SECONDS, "heal_time": 0, "sample_interval": 1}
    rows = run(preset("blocking_raft"), **timers, **load, **times, faults=faults, keep="servers", seed=seed)
    commits = rows.table("servers")["commit"].reshape(-1, SERVERS)[:SECONDS]
    return tuple([int(commit) or None for commit in row] for row in commits)


def _pages(rule: Rule, scrapes: tuple[Scrape, ...], now: int) -> bool:
    verdict = rule([list(scrape) for scrape in scrapes[now + 1 - KNOWN : now + 1]])
    if not isinstance(verdict, (bool, np.bool_)):
        raise TypeError(f"expected your function to return True or False, got {verdict!r}")
    return bool(verdict)


def _table(scrapes: tuple[Scrape, ...], now: int) -> str:
    head = ["| time | " + " | ".join(f"S{k}" for k in range(SERVERS)) + " |", "|---" * (SERVERS + 1) + "|"]
    rows = [f"| {t} s | " + " | ".join(map(str, scrapes[t])) + " |" for t in range(now + 1 - KNOWN, now + 1)]
    return "\n".join(head + rows)


def grader(rule: Rule, seeds: tuple[int, ...] = (1, 2)) -> Finding:
    """Ask the rule each second, up to the first case in which it errs."""
    goals: list[Goal] = []
    for name, (faults, critical_at) in (CASES | _random_cases()).items():
        goal_name = f"{name}: no page" if critical_at is None else f"{name}: a page in time, and none before"
        for seed in seeds:
            scrapes = scrapes_of(faults, varied(seed))
            for now in range(KNOWN + 5, SECONDS):
                try:
                    paged = _pages(rule, scrapes, now)
                except (ArithmeticError, LookupError, ValueError) as error:
                    note = f"Given these commit indexes, your rule raises `{type(error).__name__}: {error}`."
                    return Finding(*goals, Goal(goal_name, False), note=note, run=_table(scrapes, now))
                has_spare_server = critical_at is None or now < critical_at
                if paged and has_spare_server:
                    note = f"Your rule pages at {now} s, although a server can be spared."
                elif not paged and critical_at is not None and now >= critical_at + DEADLINE:
                    note = (
                        f"No server can be spared since {critical_at} s, but your rule is silent at {now} s."
                    )
                else:
                    continue
                note += " These are the commit indexes that it was given."
                return Finding(*goals, Goal(goal_name, False), note=note, run=_table(scrapes, now))
        goals.append(Goal(goal_name, True))
    return Finding(*goals)
