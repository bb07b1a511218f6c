"""The grader of L12.10, and the failures that its commit settings are tried against."""

from __future__ import annotations

import functools
from collections.abc import Callable

from distlab._engine.run import run
from distlab._engine.sweep import sweep
from distlab._inputs.presets import Preset, preset
from distlab._outputs.run import Run
from distlab._stage.walk import Walk
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal

EITHER, BOTH, CASSANDRA = "ANY 1 (s1, s2)", "ANY 2 (s1, s2)", preset("unretried_quorums")
_LOG = {"form": "log", "first": 1, "head": ""}
_SAVED = {**_LOG, "name": "saved", "heading": "Acknowledged commits"}
_LOGS = {**_LOG, "name": "log", "of": "server", "heading": "Each server's log"}
_ROLES = {
    "server": {"label": {"by": "state", "leading": "primary", "following": "standby", "else": "promoted"}}
}
_LEGEND = [
    {"shape": "triangle", "say": "write"},
    {"shape": "square", "tone": "blue", "text": "1", "say": "commit 1"},
    {"shape": "dot", "tone": "blue", "say": "heartbeat"},
    {"shape": "ring", "say": "reply"},
    {"shape": "yes", "tone": "green", "say": "acknowledgement"},
]
_READABLE = {"at": "{applied:+1}", "say": "readable", "drafts": True}
LOGS = {
    "charts": [],
    "roles": _ROLES,
    "places": [_SAVED, {**_LOGS, "marks": [_READABLE]}],
    "legend": [{"shape": "ask", "say": "read"}, *_LEGEND],
}
# For runs with a single commit: each log shows whether that commit is in memory, on disk or readable.
_REACHED = {"by": "flushed", "0": "in memory", "else": {"by": "applied", "0": "on disk", "else": "readable"}}
ONE_COMMIT = {
    "charts": [],
    "roles": _ROLES,
    "items": {
        "entry": {"text": _REACHED, "look": {"by": "flushed", "0": "draft", "else": "solid"}},
        "start": {"text": "promoted"},
    },
    "places": [{**_SAVED, "cell": 110, "bare": True}, {**_LOGS, "cell": 110, "bare": True}],
    "legend": _LEGEND,
}


def postgresql(commit: str, standbys: str) -> Preset:
    """PostgreSQL with these values of synchronous_commit and synchronous_standby_names."""
    waits = commit not in ("off", "local")
    settings = {"synchronous_commit": commit, "synchronous_standby_names": standbys if waits else ""}
    return preset(
        "postgresql_standby",
        settings=settings,
        followers=2,
        client_delay="0.5ms",
        op_timeout=2,
        retry_timeout=None,
    )


def fire(at: float) -> str:
    """Return faults that destroy the primary at time `at`, along with its messages in flight."""
    return f"kind=crash, node=0, at={at}; kind=isolate, node=0, at={at}"


def storm(at: float, before: float) -> str:
    """Return faults that destroy the primary just after both standbys have briefly lost power."""
    cuts = (f"kind=crash, node={node}, at={at - before}, lasts={8 * before}" for node in (1, 2))
    return "; ".join([*cuts, fire(at)])


FAILURES = {
    "primary restarts": "kind=crash, node=0, at=0.69, lasts=0.2",
    "primary destroyed": fire(0.69),
    "also a power cut\nat the standbys": storm(0.69, 0.025),
}


@functools.cache
def lost(commit: str, standbys: str, failure: str, reps: int = 5) -> float:
    """Return the mean number of acknowledged commits that are lost in a failure."""
    runs = sweep(
        postgresql(commit, standbys),
        faults=failure,
        delay="20ms",
        fsync="8ms",
        apply_time="0.1ms",
        failover_timeout=0.5,
        heartbeat_interval=0.1,
        reads=0,
        write_rate=500,
        duration=1.8,
        warmup=0,
        reps=reps,
        seed=1,
    )
    return float(runs.mean("lost"))


PAYMENTS = {
    "default": ("on", ""),
    "write": ("remote_write", EITHER),
    "either": ("on", EITHER),
    "both": ("on", BOTH),
}
REVIEWS = {
    "write": ("remote_write", BOTH),
    "flush": ("on", BOTH),
    "either": ("remote_apply", EITHER),
    "both": ("remote_apply", BOTH),
}
CARDS = {"one_all": (1, 3), "quorum_one": (2, 1), "quorum": (2, 2), "all_one": (3, 1)}  # w and r
LEVELS = {1: "ONE", 2: "QUORUM", 3: "ALL"}
CARD_WORDS = {key: f"Write `{LEVELS[w]}`, read `{LEVELS[r]}`" for key, (w, r) in CARDS.items()}
CUT = "kind=isolate, node=2, at=1s"
Tested = tuple[Goal, Callable[[], Walk]]


def worded(options: dict[str, tuple[str, str]]) -> dict[str, str]:
    """Settings of PostgreSQL as the form shows them."""
    return {
        key: f"`{commit}` with " + (f"`{standbys}`" if standbys else "an empty list")
        for key, (commit, standbys) in options.items()
    }


def first(trial: Callable[[int], Run], shows: Callable[[Run], object]) -> Walk:
    """Return a walk through the first run, of seeds 0 to 199, for which `shows` is true."""
    return walk(next(result for result in map(trial, range(200)) if shows(result)))


@functools.cache
def payments_tested(key: str) -> list[Tested]:
    """Test a setting for payments: when all servers fail together, and when a standby is cut off."""
    database = postgresql(*PAYMENTS[key])
    slow_run = functools.partial(
        run,
        database,
        delay="150ms",
        fsync="400ms",
        write_rate=2,
        reads=0,
        warmup=0,
        duration=6,
        heartbeat_interval=0.5,
        failover_timeout=2,
    )
    cut_off_runs = sweep(database, faults=CUT, write_rate=50, reads=0, duration=8, warmup=1, reps=3, seed=1)
    show_storm = functools.cache(
        lambda: first(lambda seed: slow_run(faults=storm(2.5, 0.2), seed=seed), lambda result: result["lost"])
    )
    show_waiting = functools.cache(lambda: walk(slow_run(faults=CUT, seed=1)))
    return [
        (Goal("Payments lost in the storm", lost(*PAYMENTS[key], storm(0.69, 0.025)), at_most=0), show_storm),
        (
            Goal(
                "Payments that fail while a standby is cut off",
                100 * (1 - float(cut_off_runs.mean("success_ratio"))),
                "%",
                at_most=0,
            ),
            show_waiting,
        ),
    ]


@functools.cache
def reviews_tested(key: str) -> list[Tested]:
    """Test a setting for reviews: authors read from a standby at once, while replay takes a random time."""
    database = postgresql(*REVIEWS[key])
    day = sweep(
        database,
        read_routing="follower",
        think_time=0,
        fsync="exponential(2ms)",
        apply_time="exponential(5ms)",
        write_rate=50,
        duration=10,
        reps=3,
        seed=1,
    )
    slow_run = functools.partial(
        run,
        database,
        read_routing="follower",
        think_time=0,
        delay="150ms",
        client_delay="50ms",
        apply_time="exponential(500ms)",
        write_rate=0.8,
        op_timeout=5,
        warmup=0,
        duration=6,
    )
    show_missed_review = functools.cache(
        lambda: first(lambda seed: slow_run(seed=seed), lambda result: result["read_your_writes"] > 0)
    )
    share = 100 * float(day.mean("read_your_writes"))
    return [(Goal("Authors who miss their own review", share, "%", at_most=0), show_missed_review)]


@functools.cache
def cards_tested(key: str) -> list[Tested]:
    """Test consistency levels for card checks, while one of three replicas is cut off."""
    w, r = CARDS[key]
    cut_off_sweep = functools.partial(
        sweep,
        CASSANDRA,
        nodes=3,
        r=r,
        w=w,
        read_repair="blocking",
        faults=CUT,
        warmup=2,
        duration=8,
        check_history=False,
        reps=3,
        seed=1,
    )
    slow_run = functools.partial(
        run,
        CASSANDRA,
        nodes=3,
        r=r,
        w=w,
        read_repair="blocking",
        faults=CUT,
        keys=1,
        clients=2,
        client_pace=3,
        delay="60ms",
        replica_timeout=0.3,
        warmup=0,
        duration=5,
        heal_time=0,
    )
    failed = 100 * (1 - float(cut_off_sweep(read_fraction=1).mean("success_ratio")))
    show_failed_check = functools.cache(
        lambda: first(
            lambda seed: slow_run(read_fraction=1, seed=seed), lambda result: result["success_ratio"] < 0.6
        )
    )
    show_stale_check = functools.cache(
        lambda: first(lambda seed: slow_run(seed=seed), lambda result: result["stale_fraction"] > 0)
    )
    return [
        (Goal("Card checks that fail", failed, "%", at_most=0), show_failed_check),
        (Goal("No card check is stale", not cut_off_sweep().mean("stale_fraction") > 0), show_stale_check),
    ]


def grader(payments: str, reviews: str, cards: str) -> Finding:
    """Check the goals of all three services, and show a run for the first goal that is missed."""
    checks = [*payments_tested(payments), *reviews_tested(reviews), *cards_tested(cards)]
    goals = [goal for goal, _ in checks]
    for goal, show_run in checks:
        if not goal.ok:
            return Finding(*goals, run=show_run(), note=f"Below is a slow run of the test “{goal.name}”.")
    return Finding(*goals)
