"""The grader of L10.06: the reader's rule names the cause of replication lag from a follower's graphs."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import NamedTuple

from distlab._engine.run import run
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import varied

Rule = Callable[[dict[str, int], list[float], float], object]

CAUSES = {
    "slow_network": "network",
    "slow_fsync": "disk",
    "slow_replay": "replay",
    "long_transaction": "transaction",
    "replay_lock": "lock",
}
ANSWERS = (*CAUSES.values(), "healthy")
STAGES = ("network", "disk", "replay")
INCIDENTS = 60
HEALTHY_GAP_MAX = 10  # entries
INTERVAL = 10  # s between samples
# The samples of one minute before the fault, and of the last minute before the on-call engineer is paged.
BEFORE, PAGED = slice(0, 6), slice(18, 24)


class Case(NamedTuple):
    """A follower's graphs, and what is wrong with it."""

    gaps: dict[str, int]
    rates: list[float]
    busy: float
    cause: str


@functools.cache
def _incident(seed: int) -> tuple[str, dict[str, list[float]]]:
    """The cause of an untreated incident, and the graphs of a follower that it strikes."""
    tables = ["telemetry", "truth"]
    drill = run("lab.incident_drill", playbook="replication_lag", policy="none", keep=tables, seed=seed)
    rows, truth = drill.table("telemetry"), drill.table("truth")[0]
    rows = rows[rows["place"] == (b"follower_1" if truth["place"] == b"leader" else truth["place"])]
    graphs = {name.decode(): rows["value"][rows["signal"] == name].tolist() for name in set(rows["signal"])}
    return CAUSES[truth["cause"].decode()], graphs


def cases_of(seed: int) -> tuple[Case, Case]:
    """The lagging follower of an incident when the page comes, and the same follower before the fault."""
    cause, graphs = _incident(seed)

    def case(minute: slice, truth: str) -> Case:
        gaps = {stage: round(graphs[f"{stage}_gap"][minute][-1]) for stage in STAGES}
        rates = [round(rate, 1) for rate in graphs["replay_rate"][minute]]
        busy = graphs["replay_busy"][minute]
        return Case(gaps, rates, round(sum(busy) / len(busy), 2), truth)

    return case(PAGED, cause), case(BEFORE, "healthy")


@functools.cache
def _endless_transaction() -> Case:
    """A follower whose worker has spent the whole last minute on one transaction, so that it is busy."""
    load = {"followers": 1, "write_rate": 2, "reads": 0, "long_txn": 200, "sample_interval": INTERVAL}
    result = run(preset("slow_replay"), **load, duration=100, keep="lag", seed=1)
    rows = result.table("lag")[2:9]
    positions = [int(rows[-1][name]) for name in ("written", "received", "flushed", "applied")]
    gaps = {stage: positions[k] - positions[k + 1] for k, stage in enumerate(STAGES)}
    rates = (rows["applied"][1:] - rows["applied"][:-1]) / INTERVAL
    return Case(gaps, rates.tolist(), 1.0, "transaction")


def _move_to_threshold(case: Case) -> Case:
    """Give every stage the largest healthy gap, and the stage that is the cause one entry more."""
    gaps = dict.fromkeys(STAGES, HEALTHY_GAP_MAX)
    if case.cause in gaps:
        gaps[case.cause] += 1
    return case._replace(gaps=gaps)


def _answer(rule: Rule, case: Case) -> str:
    diagnosis = rule(dict(case.gaps), list(case.rates), case.busy)
    if not isinstance(diagnosis, str) or diagnosis not in ANSWERS:
        raise ValueError(f"expected your function to return one of {', '.join(ANSWERS)}, got {diagnosis!r}")
    return diagnosis


def grader(rule: Rule, seeds: range = range(INCIDENTS)) -> Finding:
    """Ask the rule about each follower, and show its first mistake for each cause."""
    cases = [case for seed in seeds for case in cases_of(varied(seed))] + [_endless_transaction()]
    # Add borderline cases, except for a lock or a huge transaction. Those stall replay for so long that a
    # small gap would contradict their replay rates.
    steady_by_cause = {case.cause: case for case in cases if case.cause in (*STAGES, "healthy")}
    cases += map(_move_to_threshold, steady_by_cause.values())
    wrong = [(case, diagnosis) for case in cases if (diagnosis := _answer(rule, case)) != case.cause]
    goals = [
        Goal(f"Mistakes on `{cause}`", sum(case.cause == cause for case, _ in wrong), at_most=0)
        for cause in ANSWERS
    ]
    first_mistakes = {case.cause: (case, diagnosis) for case, diagnosis in reversed(wrong)}
    lines = ["| network, disk, replay gap | rates | busy | you said | it was |", "|---" * 5 + "|"]
    for case, diagnosis in first_mistakes.values():
        gaps, rates = (", ".join(map(str, values)) for values in (case.gaps.values(), case.rates))
        lines.append(f"| {gaps} | {rates} | {case.busy} | {diagnosis} | {case.cause} |")
    return Finding(*goals, run="\n".join(lines) if wrong else None)
