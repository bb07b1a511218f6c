"""The grader of L10.09: the reader's proof of a stale read, against the linearizability checker."""

from __future__ import annotations

import functools
import random
from collections.abc import Callable
from typing import NamedTuple

import numpy as np

from distlab._engine.run import run
from distlab._histories.history import History
from distlab._histories.verdict import check_linearizable
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal
from distlab.lesson.graders.seeds import varied

CLUSTER = {"nodes": 3, "clients": 8, "keys": 3, "client_pace": 100, "delay": "exponential(3ms)", "fsync": 0}
TIMERS = {"election_timeout": 0.06, "election_spread": 0.03, "heartbeat_interval": 0.025}
PATIENCE = {"retry_timeout": 0.02, "op_timeout": 0.04}
TIMES = {"duration": 0.7, "warmup": 0, "heal_time": 0}
STORES: dict[str, dict[str, object]] = {
    "A correct store that loses messages": {"loss": 0.1},
    "A correct store that some requests reach very late": {
        "client_delay": "lognormal(mean=30ms, scv=10)",
        "retry_timeout": 1,
        "clients": 40,
        "keys": 1,
        "duration": 1.5,
    },
    "A deposed leader answers reads": {
        "bug": "read_index_without_quorum",
        "check_quorum": False,
        "stop_on_violation": False,
        "faults": "kind=isolate, node=leader, at=0.3s",
    },
    "A follower that has never heard of a write answers reads": {
        "read_mode": "local",
        "endpoint": "any",
        "stop_on_violation": False,
        "faults": "kind=isolate, node=0, at=0s",
    },
}
SEEDS = 4
WRITE_COUNTS, HISTORIES_PER_COUNT = (1, 2, 3, 4), 60
NS_IN_MS = 1e6


class Op(NamedTuple):
    """An operation as the reader gets it; times are in ms."""

    key: int
    value: int | None
    call: float
    ret: float | None


class Case(NamedTuple):
    """A read, the writes of its run, and the checker's verdict."""

    read: Op
    writes: tuple[Op, ...]
    stale: bool


def _is_impossible(read: Op, writes: tuple[Op, ...]) -> bool:
    """Whether the read and the writes to its key have no linearization."""
    events = []
    for process, op in enumerate([read, *(write for write in writes if write.key == read.key)]):
        event = {"process": process, "f": "write" if process else "read"}
        events.append((op.call, event | {"type": "invoke", "value": op.value if process else None}))
        if op.ret is not None:
            events.append((op.ret, event | {"type": "ok", "value": op.value}))
    events.sort(key=lambda timed: timed[0])
    history = History.from_events([event for _, event in events])
    return not check_linearizable(history, explain=False, shrink=False).valid


@functools.cache
def cases_of(store: str, seed: int) -> list[Case]:
    """The successful reads of one run. Values are numbered in the order in which they were sent."""
    params = CLUSTER | TIMERS | PATIENCE | TIMES | STORES[store]
    history = list(run(preset("blocking_raft"), **params, keep="history", seed=varied(seed)).history)
    number = {op.argument: k for k, op in enumerate((op for op in history if op.f == "write"), 1)}
    reads, written = [], []
    for op in history:
        ret = op.ret / NS_IN_MS if op.outcome == "ok" else None
        if op.f == "write":
            written.append(Op(op.key, number[op.argument], op.call / NS_IN_MS, ret))
        elif ret is not None:
            reads.append(Op(op.key, number.get(op.result), op.call / NS_IN_MS, ret))
    writes = tuple(written)
    return [Case(read, writes, _is_impossible(read, writes)) for read in reads]


def _rare_cases() -> list[Case]:
    """Return cases with overlapping writes that short runs lack.

    In them, the write that proves the read stale is not the last to begin, or not the last to end.
    """
    source, proof, read = Op(0, 1, 0, 20), Op(0, 3, 30, 40), Op(0, 1, 70, 80)
    histories = ((source, Op(0, 2, 10, 60), proof), (source, proof, Op(0, 4, 50, 90)))
    return [Case(read, writes, _is_impossible(read, writes)) for writes in histories]


def _draw_case(rng: random.Random, write_count: int) -> Case:
    """Draw a read of key 0, and writes to two keys with values from 0 on. No two times are equal."""
    times = rng.sample(range(1, 100), 2 * write_count + 2)
    *write_spans, (read_call, read_ret) = (sorted(times[k : k + 2]) for k in range(0, len(times), 2))
    writes = []
    for value, (call, ret) in enumerate(sorted(write_spans)):
        key = rng.choice([0, 0, 0, 1])
        is_unknown = rng.random() < 0.2
        writes.append(Op(key, value, call, None if is_unknown else ret))
    # Read only a write that began before the read ended. Any other value would be wrong, but not stale.
    readable = [write.value for write in writes if write.key == 0 and write.call < read_ret]
    read = Op(0, rng.choice([None, *readable]), read_call, read_ret)
    return Case(read, tuple(writes), _is_impossible(read, tuple(writes)))


@functools.cache
def _small_cases() -> list[Case]:
    """Random histories, from the shortest to the longest."""
    rng = random.Random(varied(1))
    return [_draw_case(rng, count) for count in WRITE_COUNTS for _ in range(HISTORIES_PER_COUNT)]


def _table(case: Case) -> str:
    """The read, and the writes to its key that can matter."""
    read = case.read
    source = next((write for write in case.writes if write.value == read.value), None)
    since = source.call if source else 0
    nearby_writes = [
        candidate
        for candidate in case.writes
        if candidate.key == read.key and since <= (candidate.ret or candidate.call)
    ]
    labelled_ops = [(op, f"write {op.value}") for op in nearby_writes if op.call < (read.ret or 0)]
    labelled_ops.append((read, f"**read returns {read.value}**"))
    rows = [
        f"| {name} | {op.call:.1f} ms | {'None' if op.ret is None else f'{op.ret:.1f} ms'} |"
        for op, name in sorted(labelled_ops, key=lambda pair: pair[0].call)
    ]
    return "\n".join([f"| operation on key {read.key} | call | ret |", "|---|---|---|", *rows])


def grader(rule: Callable[[Op, list[Op]], object]) -> Finding:
    """Ask the rule about every read, up to the first on which it differs from the checker."""
    goals: list[Goal] = []
    groups = {store: [case for seed in range(SEEDS) for case in cases_of(store, seed)] for store in STORES}
    groups["Constructed histories with a slow write"] = _rare_cases()
    groups["Short random histories"] = _small_cases()
    for name, cases in groups.items():
        goal_name = f"{name}: every verdict is right"
        for case in cases:
            verdict = rule(case.read, list(case.writes))
            if not isinstance(verdict, (bool, np.bool_)):
                raise TypeError(f"expected your function to return True or False, got {verdict!r}")
            if verdict != case.stale:
                missed = "Your rule accepts this read, but no order of the writes explains it."
                false_alarm = "Your rule calls this read stale, but some order of the writes explains it."
                note = missed if case.stale else false_alarm
                return Finding(*goals, Goal(goal_name, False), note=note, run=_table(case))
        goals.append(Goal(goal_name, True))
    return Finding(*goals)
