"""Sweeps that are edited, killed and resumed at random equal fresh ones, and run only their missing rows.

As a program, this file runs one such sweep and kills itself: its arguments are those of `run_until_killed`.
"""

import contextlib
import itertools
import json
import math
import os
import random
import signal
import subprocess
import sys
import threading
import warnings

import pytest

import distlab as dl
from distlab._engine import checkpoint, executor

SOURCE = """
import distlab as dl

class Retry:
    counters = ("gave_up",)

    def __init__(self):
        self.gave_up = 0

    def retry(self, attempt):
        if attempt < VERSION:
            return 0.01
        self.gave_up += 1

class Echo(dl.Node):
    def on_echo(self, message):
        for _ in range(VERSION):
            self.reply(message, "echo_ok", echo=message["echo"])
"""
AXES = {
    "station": {"arrival_rate": [30, 60, 95, 150], "jobs": [20, 40, 400], "servers": [0, 1, 2]},
    "policy": {"retry": ["own", "backoff"], "error_probability": [0, 0.2, 0.4], "jobs": [10, 20, 150]},
    "nodes": {"client_pace": [30, 60, 900], "clients": [1, 2, 3]},
}
KEEP = {
    "station": [{}, {"queue_length": None, "jobs": None}, {"queue_length": 7, "jobs": None}],
    "policy": [{}, {"series": None, "services": None}],
    "nodes": [{}, {"series": None}],
}


def edit(call, rng):
    """Return the call with one or two random changes."""
    call = json.loads(json.dumps(call))
    choices = {
        "reps": [1, 2, 3, 5],
        "budget": [300, 3000, None],
        "keep": KEEP[call["kind"]],
        "version": [1, 2],
        "seed": [1, 2],
        "is_design": [False, True],
    }
    for change in rng.sample([*choices, "reps", "values", "values", "values", "order"], rng.randint(1, 2)):
        if change == "values":
            name, values = rng.choice(list(AXES[call["kind"]].items()))
            call["axes"][name] = rng.sample(values, rng.randint(1, len(values)))
        elif change == "order":
            call["axes"] = dict(rng.sample(list(call["axes"].items()), len(call["axes"])))
        else:
            call[change] = rng.choice([value for value in choices[change] if value != call[change]])
    return call


def list_points(call):
    combinations = itertools.product(*call["axes"].values())
    points = [dict(zip(call["axes"], values, strict=True)) for values in combinations]
    return points + points[:1] if call["is_design"] else points


def sweep(call, **more):
    code = {"__name__": "__main__"}
    exec(SOURCE.replace("VERSION", str(call["version"])), code)  # noqa: S102

    def convert(value):
        return code["Retry"] if value == "own" else value

    if call["is_design"]:
        more["design"] = [{name: convert(point[name]) for name in point} for point in list_points(call)]
    else:
        for name, values in call["axes"].items():
            more[name] = [*map(convert, values)] if len(values) > 1 else convert(values[0])
    more |= {name: call[name] for name in ("reps", "budget", "keep", "seed")}
    if call["kind"] == "nodes":
        model = dl.Cluster([code["Echo"]], workload="echo", duration=0.1, heal_time=0.1)
    elif call["kind"] == "policy":
        model = "services.graph"
        more["faults"] = dl.faults(dl.fault("crash", node=0, at=0.25, lasts=0.01))
    else:
        model = "queueing.station"
    return dl.sweep(model, errors="mask", **more)


class Ledger:
    """What the file should be able to give, worked out without the package's identities."""

    def __init__(self):
        self.rows = {}

    def _name_rows(self, call):
        for number, point in enumerate(list_points(call)):
            version = call["version"] if call["kind"] == "nodes" or point.get("retry") == "own" else None
            for rep in range(call["reps"]):
                yield (number, rep), (*sorted(point.items()), version, call["seed"], rep, *call["keep"])

    def note(self, call, result):
        codes = {(failure["point"], failure["rep"]): failure["code"] for failure in result.failures}
        for place, name in self._name_rows(call):
            is_finished = place[1] < result.reps and codes.get(place) != "UNFINISHED"
            if is_finished:
                self.rows.setdefault(name, []).append((call["budget"] or math.inf, place in codes))

    def count_stored(self, call):
        budget = call["budget"] or math.inf
        return sum(
            any(then == budget if failed else then <= budget for then, failed in self.rows.get(name, ()))
            for _, name in self._name_rows(call)
        )


def run_until_killed(call, path, workers, writes, delay):
    """Stop after some writes: with SIGKILL after a delay, or at once with Ctrl-C if the delay is None."""
    add = checkpoint.Checkpoint.add
    counter = itertools.count(1)

    def add_and_stop(*arguments):
        add(*arguments)
        if next(counter) == writes:
            if delay is None:
                raise KeyboardInterrupt
            threading.Timer(delay, os.kill, (os.getpid(), signal.SIGKILL)).start()

    with pytest.MonkeyPatch.context() as patch, contextlib.suppress(KeyboardInterrupt):
        patch.setattr(checkpoint.Checkpoint, "add", add_and_stop)
        patch.setattr(executor, "ROWS_MOST", 2)
        sweep(call, checkpoint=path, executor=workers, threads=1)


def walk(kind, seed, steps, folder, monkeypatch, is_real):
    rng = random.Random(f"{kind} {seed}")
    path = str(folder / "rows.sqlite")
    ledger = Ledger()
    axes = {name: values[-2:] for name, values in AXES[kind].items()}
    call = {"kind": kind, "axes": axes, "reps": 2, "budget": 300, "keep": KEEP[kind][1]}
    call |= {"version": 1, "seed": 1, "is_design": False}
    make_task = executor.Crew._task
    ran = []

    def count_task(crew, where):
        if crew.store is not None:  # otherwise it repeats stored rows to check them
            ran.append((where[1] - where[0]) * (where[3] - where[2]))
        return make_task(crew, where)

    def save(result):
        result.save(folder / "result.npz")
        return (folder / "result.npz").read_bytes()

    monkeypatch.setattr(executor.Crew, "_task", count_task)
    executors = ["threads", "processes"] if is_real else ["threads"]
    for _ in range(steps):
        fresh = sweep(call, executor="threads")
        rows = fresh.points * fresh.reps
        if ledger.count_stored(call) < rows and (not ledger.rows or rng.random() < 0.5):
            if is_real:
                arguments = json.dumps([call, path, rng.choice(executors), 1, rng.uniform(0, 0.02)])
                child = subprocess.run([sys.executable, __file__, arguments], check=False)
                assert child.returncode == -signal.SIGKILL
            else:
                run_until_killed(call, path, "threads", rng.randint(1, 3), None)
            ledger.note(call, dl.load(path))
            if rng.random() < 0.5:
                call = edit(call, rng)
                fresh = sweep(call, executor="threads")
                rows = fresh.points * fresh.reps
        ran.clear()
        resumed = sweep(call, checkpoint=path, executor=rng.choice(executors), threads=2)
        assert resumed.reused == ledger.count_stored(call) == rows - sum(ran), call
        expected = save(fresh)
        assert resumed.warnings == fresh.warnings and resumed.failures == fresh.failures, call
        assert save(resumed) == expected, call
        assert save(dl.load(path)) == expected, call
        ledger.note(call, resumed)
        call = edit(call, rng)


@pytest.mark.parametrize("seed", range(2))
@pytest.mark.parametrize("kind", AXES)
def test_edited_and_interrupted_sweeps_equal_fresh_ones(kind, seed, tmp_path, monkeypatch):
    walk(kind, seed, 12, tmp_path, monkeypatch, is_real=False)


@pytest.mark.tier("ci")
@pytest.mark.parametrize("kind", AXES)
def test_edited_and_killed_sweeps_equal_fresh_ones(kind, tmp_path, monkeypatch):
    walk(kind, 100, 8, tmp_path, monkeypatch, is_real=True)


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    run_until_killed(*json.loads(sys.argv[1]))
