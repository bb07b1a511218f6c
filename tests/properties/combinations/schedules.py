"""Describes the state machine that a model gives to `dl.search_schedules`, for a case with the key "search".

A short search counts its first states. A seeded walk then goes deeper, and notes what is possible on the way.
"""

from __future__ import annotations

import random

import numpy as np
from draw import Setting

from distlab import _core
from distlab._base.aliases import JsonObject
from distlab._stage.source import ModelRun

WALK_STEPS_MAX = 40
COUNTS = ("states", "generated", "longest", "runs", "failures", "found_length")
TEXTS = ("verdict", "limit", "broken", "crowded", "scope_entries", "requests", "caveat", "operations_max")


def search(run: ModelRun, scope: Setting, schedule: list[int] | None = None) -> JsonObject:
    """The core's result of a search with these settings, or of the replay of one schedule."""
    texts = {name: str(value).lower() for name, value in scope.items()}
    replay = None if schedule is None else np.array(schedule, np.uint64)
    rows = run.row.reshape(1)
    return _core.search(run.model.name, rows, texts, pool=run.pool, key=run.key, threads=1, replay=replay)


def walk(run: ModelRun, scope: Setting) -> list[JsonObject]:
    """The replay of each prefix of a random schedule."""
    rng = random.Random(run.seed)
    schedule: list[int] = []
    replays = [search(run, scope, schedule)]
    while (possible := replays[-1]["next"]) and len(schedule) < WALK_STEPS_MAX:
        choice, _ = possible[int(rng.random() * len(possible))]
        schedule.append(choice)
        replays.append(search(run, scope, schedule))
    return replays


def collect_texts(result: JsonObject) -> list[object]:
    """What a result says about the system, its schedule and the next steps."""
    return [
        [result[name] for name in TEXTS],
        [(actor, words) for _, actor, words in result["steps"]],
        [words for _, words in result["next"]],
    ]
