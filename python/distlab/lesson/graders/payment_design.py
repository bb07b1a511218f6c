"""The grader of L16.04: the reader's payment system runs in the engine, under faults that it has not seen.

A design is a topology of `services.graph`, in which the reader chooses the parts and their settings. The
grader sets the load, the faults and the speed of the machines, so it rejects every setting that is not listed
here.
"""

from __future__ import annotations

import random
import re
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab._base import notices, units
from distlab._engine.run import run as simulate
from distlab._outputs.span_names import choices
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders import payments
from distlab.lesson.graders.seeds import varied

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._outputs.run import Run

BUDGET = 1800  # dollars a month
WAIT_MAX = 4  # seconds from the confirmation to the booking
CONFIRMED_MIN = 90  # per cent of the payments of a run
ROUNDS = 3  # runs of each fault that is not a disaster
LOAD = {"arrival_rate": 20, "jobs": 160, "delay": "1ms", "workers": 32, "queue": 128, "warmup_fraction": 0}
# Defaults for the calls to each part, unless the design overrides them.
CALLS = {"timeout": None, "max_attempts": 1}
GIVEN = "The review sets the load, the faults and the speed of the machines."


class Span(NamedTuple):
    """The lowest and the highest value of a setting."""

    low: float
    high: float
    unit: str = ""


TIMER = Span(0.01, 60, "s")
CALLED = {"timeout": TIMER, "max_attempts": Span(1, 100)}
MODELS = {
    "api": None,
    "db": "messaging.outbox_relay",
    "log": "messaging.partitioned_log",
    "consumer": "messaging.idempotent_consumer",
    "ledger": "messaging.idempotent_consumer",
    "raft": "consensus.raft",
}
# The settings that a design may choose, with their allowed values. With None, only the model checks the
# value.
FREE: dict[str, dict[str, Span | list[str] | None]] = {
    "api": {},
    "db": {"pattern": ["database_first", "polling", "log_tailing"], "poll_interval": TIMER},
    "log": {
        **dict.fromkeys(["brokers", "replication_factor", "acks", "min_insync", "unclean", "flush"]),
        **dict.fromkeys(["broker_session", "request_timeout", "redelivery_delay"], TIMER),
        **dict.fromkeys(["partitions", "consumers"], Span(1, 32)),
        "max_deliveries": None,
    },
    "consumer": {"store": ["none", "table"]},
    "ledger": {"store": ["none", "table"]},
    "raft": {"nodes": None, "election_timeout": Span(0.1, 60, "s")},
}
# The settings that a design cannot change, as (value, reason). A design may repeat the value or omit it.
FIXED: dict[str, tuple[str, str]] = {
    "api.timeout": ("300ms", "customers wait no longer"),
    "db.crashing": ("writer", "the review chooses the faults"),
    "log.commit": ("after", "the offset moves once a payment is booked"),
    "consumer.guard": ("check_then_act", "an inbox cannot share a transaction with the ledger"),
    "ledger.guard": ("transaction", "the ledger commits an id together with its booking"),
    "raft.op_timeout": ("60s", "the ledger waits for the outcome of its own commit"),
}
# What a part has unless the design says otherwise.
PRESUMED: dict[str, JsonObject] = {"log": {"max_deliveries": 5, "assignor": "cooperative_sticky"}}


class Refused(Exception):
    """Why a design is not run."""


class Outcome(NamedTuple):
    """What a run did to the payments. `confirmed` is in per cent, and `wait` in seconds."""

    lost: float
    twice: float
    stuck: float
    confirmed: float
    wait: float

    def goals(self, is_disaster: bool = False) -> list[Goal]:
        money = [
            Goal("Confirmed payments lost", self.lost, at_most=0),
            Goal("Extra bookings", self.twice, at_most=0),
            Goal("Confirmed payments still waiting at the end", self.stuck, at_most=0),
        ]
        if is_disaster:
            return money
        return [
            *money,
            Goal("Payments confirmed", self.confirmed, "%", at_least=CONFIRMED_MIN),
            Goal("Longest wait for a booking", self.wait, "s", at_most=WAIT_MAX),
        ]


class Trial(NamedTuple):
    """One run of the review, with its fault in words and as settings."""

    words: str
    settings: JsonObject
    is_disaster: bool
    run: Run
    outcome: Outcome


def look(*legend: str) -> JsonObject:
    """Return the `look` of a walk with up to 32 payments. `legend` may add "error" and "again"."""
    base = payments.look(*legend)
    for role in ("service", "component"):
        base["roles"][role]["name"] = base["roles"][role]["name"] | {"raft": "Raft"}
    holds = {"messaging.idempotent_consumer": "workers", "consensus.raft": "ledger's servers"}
    base["roles"]["component"]["holds"] = payments.HOLDS | holds
    return base


def _number(value: object) -> float:
    """A count, or a time in seconds; NaN for anything else."""
    parsed = re.fullmatch(r"(\d*\.?\d+) ?([a-z]*)", str(value))
    return float(parsed[1]) * units.TIME_UNITS.get(parsed[2] or "s", np.nan) if parsed else np.nan


def _check(name: str, value: object, free: Mapping[str, Span | list[str] | None]) -> None:
    setting = name.partition(".")[2]
    if name in FIXED:
        fixed, reason = FIXED[name]
        if value != fixed and _number(value) != _number(fixed):
            raise Refused(f"`{name}` must be `{fixed!r}`, not `{value!r}`: {reason}.")
    elif setting not in free:
        offer = ", ".join(f"`{allowed}`" for allowed in free) or "nothing else"
        raise Refused(f"`{name}` is not part of a design. {GIVEN} In this place you can set {offer}.")
    elif value is not None and not np.isscalar(value):
        raise Refused(f"`{name}` must be a single value, not `{value!r}`.")
    elif isinstance(valid := free[setting], Span):
        is_unlimited = setting == "timeout" and value is None
        if not is_unlimited and not valid.low <= _number(value) <= valid.high:
            high = units.joined(f"{valid.high:g}", valid.unit)
            raise Refused(f"`{name}` must be from {valid.low:g} to {high}, not `{value!r}`.")
    elif valid is not None and value not in valid:
        raise Refused(f"`{name}` must be one of {', '.join(valid)}, not `{value!r}`.")


def _part(name: str, description: object, callee: str | None) -> JsonObject:
    """One row of the topology, with the fixed settings."""
    if not isinstance(description, Mapping):
        raise Refused(f"`{name}` must be a dict, such as `dict(calls=..., model=dict(name=...))`.")
    row = dict(description)
    calls, model = row.pop("calls", None), row.pop("model", None)
    if calls != callee:
        wanted = f"the next part, `{callee!r}`" if callee else "nobody"
        raise Refused(f"`{name}` must call {wanted}, but it has `calls={calls!r}`.")
    settings = dict(model) if isinstance(model, Mapping) else {"name": model}
    if settings.pop("name", None) != MODELS[name]:
        wanted = f"`model=dict(name={MODELS[name]!r}, ...)`" if MODELS[name] else "no `model`"
        raise Refused(f"`{name}` must have {wanted}.")
    for setting, value in row.items():
        _check(f"{name}.{setting}", value, {} if name in ("api", "raft") else CALLED)
    for setting, value in settings.items():
        _check(f"{name}.{setting}", value, FREE[name])
    fixed = {key.partition(".")[2]: value for key, (value, _) in FIXED.items() if key.startswith(f"{name}.")}
    row = {key: value for key, value in row.items() if key not in fixed} | ({"calls": calls} if calls else {})
    if name == "api":
        return row | fixed
    model = {"name": MODELS[name], **PRESUMED.get(name, {}), **settings, **fixed}
    model.pop("crashing", None)  # it belongs to the fault in which writers crash
    return row | {"model": model}


def checked(design: object) -> JsonObject:
    """Validate a design, and return the topology to run. Raises `Refused` if it breaks a rule."""
    if not isinstance(design, Mapping):
        raise Refused("Your function must return a dict with one entry for each part.")
    for name in design:
        if name not in MODELS:
            raise Refused(f"`{name}` is not one of the parts, which are {', '.join(MODELS)}. {GIVEN}")
    for name in ("api", "ledger", *(["consumer"] if "log" in design else [])):
        if name not in design:
            raise Refused(f"This design needs the part `{name}`.")
    path = [name for name in MODELS if name in design]
    callees = [*path[1:], None]
    return {name: _part(name, design[name], callee) for name, callee in zip(path, callees, strict=True)}


def bill(system: JsonObject) -> dict[str, float]:
    """Dollars a month for each item of a checked design. The defaults are those of the models."""
    parts = {name: row.get("model", {}) for name, row in system.items()}
    items: dict[str, float] = {}
    if "db" in parts and parts["db"].get("pattern") != "database_first":
        items["outbox"] = 100
    if "log" in parts:
        items["brokers"] = 200 * float(parts["log"].get("brokers", 3))
        items["consumers"] = 50 * float(parts["log"].get("consumers", 4))
    for name in ("consumer", "ledger"):
        if name in parts and parts[name].get("store") != "none":
            items[f"ids in the {name}"] = 100
    if "raft" in parts:
        return items | {"Raft servers": 200 * float(parts["raft"].get("nodes", 5))}
    return items | {"managed database": 800}


def _offer() -> str:
    """Return a Markdown table of the settings that a design may choose."""
    rows = [
        f"| `{name}` | {', '.join(f'`{setting}`' for setting in free)} |"
        for name, free in FREE.items()
        if free
    ]
    return "\n".join(["| part | settings of its model |", "|---|---|", *rows])


def _fault(at: float, kind: str, node: str, lasts: float | None, after: float = 0, more: str = "") -> str:
    """A row of a fault plan. If `lasts` is None, the fault never ends."""
    end = "" if lasts is None else f", lasts={lasts}s"
    return f"kind={kind}, node={node}, at={at + after:.2f}s{end}{more}"


def _plan(*rows: str) -> JsonObject:
    return {"faults": "; ".join(rows)}


def _faults(system: JsonObject, at: float) -> Iterator[tuple[str, JsonObject]]:
    """Yield (description, run settings) for each fault that has a target in this system."""
    fault = partial(_fault, at)
    servers, first = ("raft", "raft.leader") if "raft" in system else ("ledger", "ledger.0")
    yield "Nothing fails", {}
    if "consumer" in system:
        yield "The consumer crashes again and again", _plan("kind=crash, node=consumer, rate=4, lasts=10ms")
    if "db" in system:
        yield "Writers crash between their steps", {"db.step_crash": 0.01, "db.crashing": "writer"}
        if system["db"]["model"].get("pattern") != "database_first":
            yield "The relay crashes", _plan(fault("crash", "db.2", 1))
    if "log" in system:
        if float(system["log"]["model"].get("brokers", 3)) > 1:
            yield "The log's leader is cut off", _plan(fault("isolate", "log.leader", 2))
            yield "A follower of the log is down", _plan(fault("crash", "log.follower", 6))
            turns = fault("crash", "log.1", 1.3), fault("crash", "log.0", 6, after=1.3)
            yield "Two brokers fail in turn", _plan(*turns)
        yield "A rack fails", _plan(fault("crash", "log.leader", 6), fault("crash", first, 6))
    if "raft" in system:
        yield "The ledger's leader freezes", _plan(fault("pause", first, 6))
    else:  # the model of the managed database has no failover from a server that is only frozen
        yield "A server of the ledger is down", _plan(fault("crash", first, 6))
    yield "All servers of the ledger restart", _plan(fault("crash", servers, 1.5))
    yield "The link to the ledger loses messages", _plan(fault("degrade", "ledger", 6, more=", amount=0.1"))
    yield "The link to the ledger is slow", _plan(fault("slow_link", "ledger", 6, more=", amount=20"))


def _disasters(system: JsonObject, at: float) -> Iterator[tuple[str, JsonObject]]:
    """Yield faults under which a design may be late or refuse customers, but may not lose or double money."""
    fault = partial(_fault, at)
    if "log" in system:
        # This is longer than any poll interval or broker session that could meet WAIT_MAX under the other
        # faults.
        lag = WAIT_MAX + 0.5
        paused_consumer = fault("pause", "consumer", lag + 0.2)
        # Try two different moments, because one of them may fall just after a periodic flush.
        for after in (lag - 0.5, lag):
            power_cut = fault("crash", "log", 0.3, after=after)
            yield "All brokers lose power while the consumer is behind", _plan(paused_consumer, power_cut)
        brokers = [f"log.{k}" for k in range(int(float(system["log"]["model"].get("brokers", 3))))]
        if len(brokers) > 1:  # brokers 0 and 1 hold the first partition, and broker 0 leads it
            others = [fault("crash", broker, 6, after=lag) for broker in brokers if broker != "log.1"]
            words = "The consumer is behind, and a broker that has missed records returns as the others crash"
            yield words, _plan(paused_consumer, fault("crash", "log.1", lag), *others)
            cut = [fault("isolate", broker, lag) for broker in brokers[1:]]
            words = "The consumer is behind, the followers are cut off, and then the leader is destroyed"
            yield words, _plan(paused_consumer, *cut, fault("crash", "log.0", None, after=lag))
    servers = "raft" if "raft" in system else "ledger"
    yield "The ledger is down for half a minute", _plan(fault("crash", servers, 30))


def _outcome(run: Run) -> Outcome:
    history, steps = run.table("history"), run.table("ledger.steps")
    confirmed = history[history["type"] == choices(run, "history", "type").index("ok")]
    names = choices(run, "ledger.steps", "step")
    applied = steps[np.isin(steps["step"], [names.index("apply"), names.index("commit")])]
    booked = np.full(int(history["value"].max()) + 1, np.inf)
    np.minimum.at(booked, applied["command"] + 1, applied["time"])
    waits = booked[confirmed["value"]] - confirmed["time"]
    is_booked = np.isfinite(waits)
    lost, twice = run["effects_lost"], run["effects_duplicated"]
    stuck = max(0, np.count_nonzero(~is_booked) - lost)
    return Outcome(lost, twice, stuck, 100 * run["success_ratio"], float(waits[is_booked].max(initial=0)))


def trials(system: JsonObject, seed: int) -> Iterator[Trial]:
    """Each run of the review. The disasters run once, because their outcome hardly depends on chance."""
    draws = random.Random(seed)
    for source in (_faults, _disasters, *[_faults] * (ROUNDS - 1)):
        for words, fault in source(system, round(draws.uniform(1, 2), 2)):
            trial_settings = fault | {"seed": draws.randrange(10**6)}
            settings: dict[str, Any] = {
                "keep": ["history", "ledger.steps"],
                **LOAD,
                **CALLS,
                **trial_settings,
            }
            # Hide warnings about unused settings: most settings matter under only a few faults.
            with notices.recording(silent=True):
                run = simulate("services.graph", topology=system, read_fraction=0, **settings)
            yield Trial(words, trial_settings, source is _disasters, run, _outcome(run))


def _note(system: JsonObject, trial: Trial) -> str:
    """Describe the fault of a failed run, with hints on causes inside the log that are hard to spot."""
    sentences = [f"**{trial.words}.**"]
    if "log" in system and trial.outcome.lost:
        if trial.run["log.dead_letters"]:
            sentences.append("The consumer gave up on payments after `max_deliveries` attempts.")
        if trial.run["log.unclean_elections"]:
            sentences.append("A broker that was not in sync became the leader.")
    settings = ", ".join(f"{name}={value!r}" for name, value in trial.settings.items())
    return " ".join([*sentences, f"The review stopped at this run: `{settings}`."])


def review(design: object, seed: int) -> Finding:
    """Run the design under each fault, up to the first run that misses a goal."""
    try:
        system = checked(design)
    except Refused as refusal:
        return Finding(Goal("The design keeps to the rules", False), note=str(refusal), run=_offer())
    items = bill(system)
    price = Goal("Cost", sum(items.values()), "dollars a month", at_most=BUDGET)
    if not price.ok:
        rows = [f"| {item} | {dollars:.0f} |" for item, dollars in items.items()]
        table = "\n".join(["| item | dollars a month |", "|---|---|", *rows])
        return Finding(price, note="The review does not run a design that is over the budget.", run=table)
    outcomes: list[Outcome] = []
    runs = 0
    for trial in trials(system, seed):
        goals = trial.outcome.goals(trial.is_disaster)
        if not all(goal.ok for goal in goals):
            return Finding(*goals, price, run=trial.run, note=_note(system, trial))
        runs += 1
        if not trial.is_disaster:
            outcomes.append(trial.outcome)
    lost, twice, stuck, confirmed, wait = zip(*outcomes, strict=True)
    worst = Outcome(max(lost), max(twice), max(stuck), min(confirmed), max(wait))
    note = f"All {runs} runs pass. These are the worst values outside the disasters."
    return Finding(*worst.goals(), price, note=note)


def grader(design: Callable[[], object]) -> Finding:
    """Review what the reader's function returns."""
    return review(design(), varied(1))
