"""Small Raft incidents for L10.02 and L10.03: what the servers report, and the graders of both tasks."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from functools import cache
from itertools import permutations, product
from typing import TYPE_CHECKING, NamedTuple

from distlab._base import notices
from distlab._diagnostics.studies import pass_on
from distlab._engine.run import run
from distlab._inputs.presets import preset
from distlab.lesson._activities import walk
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.log_replication import logs_at, state_at

if TYPE_CHECKING:
    from distlab._base.aliases import JsonObject
    from distlab._outputs.run import Run

# With this seed, S0 wins the first election.
SMALL: JsonObject = {
    "clients": 2,
    "client_pace": 8,
    "read_fraction": 0,
    "delay": "uniform(5ms,7ms)",
    "warmup": 0,
    "heal_time": 0,
    "stop_on_violation": False,
    "seed": 6,
}
STAGE: JsonObject = {
    "arrows": {"alive": None, "result": None},
    "look": {
        "charts": [],
        "intro": "Five servers keep one log.",
        "roles": {"server": {"timer": ""}},
        "legend": [
            {"shape": "triangle", "say": "client's write"},
            {"shape": "dot", "tone": "blue", "say": "heartbeat"},
            {"shape": "square", "tone": "blue", "text": "1", "say": "entry of term 1"},
            {"shape": "draft", "tone": "blue", "say": "not known to be committed"},
            {"shape": "mark", "tone": "ink", "say": "commit index"},
        ],
    },
}


class Status(NamedTuple):
    """What a server reports. `log` has the term of each entry."""

    role: str
    term: int
    commit_index: int
    log: list[int]


def incident(**settings: object) -> Run:
    """A run of the small cluster."""
    with notices.recording(study=True):
        result = run(preset("blocking_raft"), **SMALL | settings)
        pass_on(notice for notice in result.warnings if notice.code != "unused")
    return result


def statuses(incident_run: Run, time: float) -> dict[str, Status]:
    """The report of each server at a time."""
    tour = walk(incident_run.show(window=(0, time)))
    roles = {
        event.fields["actor"]: event.text.partition("=")[2]
        for event in tour.events
        if " has state=" in event.text
    }
    return {
        name: Status(
            roles[name], state_at(tour, name, "term", time), state_at(tour, name, "committed", time), log
        )
        for name, log in logs_at(tour, time).items()
    }


# L10.02: which of five incidents are split brains?

CUT = "kind=isolate, node=0, at=0.6"
LOST_VOTE = "kind=isolate, node=2, at=0, lasts=0.6; kind=crash, node=1, at=0.6, lasts=0.02, disk=lost"
LOST_LOG = "kind=isolate, node=2, at=0.4, lasts=0.2; kind=crash, node=1, at=0.6, lasts=0.02, disk=lost"
ALERTS: dict[str, JsonObject] = {
    "A": {"faults": f"{CUT}; kind=crash, node=leader, at=0.9, lasts=0.05", "duration": 1.35},
    "B": {"faults": f"{CUT}; {LOST_VOTE}", "duration": 1.15},
    "C": {"faults": CUT, "duration": 1.12},
    "D": {"faults": CUT, "changes": "time=1, ask=force new cluster, node=0", "duration": 1.15},
    "E": {"faults": f"{CUT}; {LOST_LOG}", "duration": 1.12},
}


@cache
def _alert(name: str) -> Run:
    return incident(nodes=3, check_quorum=False, **ALERTS[name])


def alerts() -> str:
    """The servers of each incident, as a table in Markdown."""
    rows = ["| Incident | Server | Role | Term | Commit index | Terms of its entries |", "|---" * 6 + "|"]
    for name, settings in ALERTS.items():
        for server, status in statuses(_alert(name), settings["duration"]).items():
            label, log = f"**{name}**" if server == "S0" else "", " ".join(map(str, status.log))
            rows.append(
                f"| {label} | {server} | {status.role} | {status.term} | {status.commit_index} | `{log}` |"
            )
    return "\n".join(rows)


def split_brains(chosen: Collection[str]) -> Finding:
    """Grade the incidents that the reader calls split brains, against the simulation's invariants."""
    broken = {name for name in ALERTS if _alert(name).violations}
    goals = (
        Goal("Split brains that you missed", len(broken - set(chosen)), at_most=0),
        Goal("Harmless incidents that you reported", len(set(chosen) - broken), at_most=0),
    )
    wrong = sorted(broken ^ set(chosen))
    if not wrong:
        return Finding(*goals)
    scene = _alert(wrong[0]).show(window=(0.55, ALERTS[wrong[0]]["duration"]))
    return Finding(*goals, run=scene, note=f"Look at incident {wrong[0]} again. This is how it happened.")


# L10.03: which surviving server should the new cluster be forced from?


class Survivor(NamedTuple):
    """What a surviving server reports."""

    name: str
    term: int
    last_term: int
    last_index: int
    commit_index: int


Rule = Callable[[list[Survivor]], Survivor]


class Disaster(NamedTuple):
    """Three disks are destroyed at `time`, after the faults of `settings`."""

    story: str
    survivors: tuple[int, int]
    time: float
    settings: JsonObject


DISASTERS = (
    Disaster(
        "S3 was cut off for a while, and has missed entries.",
        (3, 4),
        1.2,
        {"faults": "kind=isolate, node=3, at=0.4, lasts=0.8"},
    ),
    Disaster(
        "S0 was cut off as the leader, and went on appending entries that were never committed.",
        (0, 4),
        0.8,
        {"faults": "kind=isolate, node=0, at=0.45", "clients": 6, "client_pace": 16},
    ),
    Disaster(
        "S3 was cut off, and raised its term in elections that it could not win.",
        (3, 4),
        1.2,
        {"faults": "kind=isolate, node=3, at=0.4", "pre_vote": False},
    ),
    Disaster(
        "S3 has missed entries. S4 has just restarted, which has reset its commit index.",
        (3, 4),
        1.2,
        {"faults": "kind=isolate, node=3, at=0.4, lasts=0.8; kind=crash, node=4, at=1.2, lasts=0.02"},
    ),
)
# Seconds after the disaster at which the survivors are inspected, the new cluster is forced, and the run
# ends.
LOOKED, FORCED, ENDED = 0.05, 0.1, 0.3


def _recovery(disaster: Disaster, forced: int | None = None) -> Run:
    destroyed = [n for n in range(5) if n not in disaster.survivors]
    plan = [disaster.settings["faults"]]
    plan += [f"kind=crash, node={n}, at={disaster.time}, disk=lost" for n in destroyed]
    extra_settings: JsonObject = {"duration": disaster.time + ENDED}
    if forced is not None:
        at = disaster.time + FORCED
        plan += [f"kind=crash, node={n}, at={at}" for n in disaster.survivors if n != forced]
        extra_settings["changes"] = f"time={at}, ask=force new cluster, node={forced}"
    return incident(**disaster.settings | extra_settings | {"faults": "; ".join(plan)})


@cache
def aftermath(number: int) -> tuple[list[Survivor], dict[str, int]]:
    """The survivors of a disaster, and how many committed entries each of them lacks."""
    disaster = DISASTERS[number]
    disaster_run = _recovery(disaster)
    most_committed = max(
        statuses(disaster_run, disaster.time - 1e-6).values(), key=lambda status: status.commit_index
    )
    committed = most_committed.log[: most_committed.commit_index]
    after = statuses(disaster_run, disaster.time + LOOKED)
    survivor_statuses = {f"S{n}": after[f"S{n}"] for n in disaster.survivors}
    survivors = [
        Survivor(name, status.term, status.log[-1], len(status.log), status.commit_index)
        for name, status in survivor_statuses.items()
    ]
    kept_counts = {
        name: sum(a == b for a, b in zip(status.log, committed, strict=False))
        for name, status in survivor_statuses.items()
    }
    return survivors, {name: len(committed) - count for name, count in kept_counts.items()}


def _choice(rule: Rule, survivors: list[Survivor]) -> Survivor:
    chosen = rule(list(survivors))
    if chosen not in survivors:
        raise TypeError(f"expected one of the survivors, got {chosen!r}")
    return chosen


def _groups() -> Iterator[list[Survivor]]:
    """Yield groups of two or three survivors with different logs, varying the terms and commit indexes."""
    ends = list(product((1, 2, 10), (3, 4, 1_000_000)))
    for size, terms, commits in product((2, 3), ((10, 11, 10), (11, 10, 12)), ((0, 2, 1), (2, 0, 0))):
        for logs in permutations(ends, size):
            yield [Survivor(f"S{k}", terms[k], *log, commits[k]) for k, log in enumerate(logs)]


def survivor(rule: Rule) -> Finding:
    """Apply the rule to each disaster, then compare it with Raft's order of logs."""
    goal_name = "Committed entries lost that the other survivor had"
    for number, disaster in enumerate(DISASTERS):
        survivors, missing_counts = aftermath(number)
        for order in (survivors, survivors[::-1]):
            chosen = _choice(rule, order)
            if needless_losses := missing_counts[chosen.name] - min(missing_counts.values()):
                window = (disaster.time - 0.1, disaster.time + ENDED)
                scene = _recovery(disaster, int(chosen.name[1:])).show(window=window)
                note = f"{disaster.story} Of `{order}`, your rule chooses {chosen.name}."
                return Finding(Goal(goal_name, needless_losses, at_most=0), run=scene, note=note)
    none_lost, always_goal_name = Goal(goal_name, 0, at_most=0), "It always chooses the most up-to-date log"
    for group in _groups():
        chosen, best = _choice(rule, group), max(group, key=lambda s: (s.last_term, s.last_index))
        if chosen != best:
            explanation = (
                f"Of `{group}`, your rule chooses {chosen.name}. But {best.name} is more up to date."
            )
            return Finding(none_lost, Goal(always_goal_name, False), run=explanation)
    return Finding(none_lost, Goal(always_goal_name, True))
