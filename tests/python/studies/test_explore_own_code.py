"""An explorer of the user's code shows one version of it, and runs it apart from the notebook's cells."""

# ruff: noqa: S102 - the cells of a notebook, and the code that a widget shows
import contextlib
import json
import os
import random
import signal
import sys
import threading
import time
import types

import numpy as np
import pytest

import distlab as dl
from distlab._engine import executor, processes
from walking import SEEDS

pytest.importorskip("anywidget", reason="optional: needs anywidget")
pytestmark = pytest.mark.tier(5)

CELL = """
import os, random as module, time
import numpy as np
import distlab as dl

FACTOR = 1

def price(load):
    return load

def shop(random, load=1.0, size=1):
    return {"cost": FACTOR * price(load) * size + random.random()}

def patient(attempt):
    return 0.001 if attempt < FACTOR + price(1) else None

class Echo(dl.Node):
    async def on_echo(self, message):
        await self.sleep(0.001 * FACTOR * price(self.params.size))
        self.reply(message, "echo_ok", echo=message["echo"])

cluster = dl.Cluster([Echo], workload="echo", size=1, duration=0.2)

def noisy(load=1.0, size=1):
    while size == 3:
        time.sleep(0.01)
    if size == 4:
        print("about to fail")
        raise ZeroDivisionError("my own mistake")
    time.sleep(0.02)
    return {"cost": module.random() + np.random.random(), "process": os.getpid()}

def tied(load=1.0, size=1):
    return globals()["noisy"](load, size)

LOG = []

def logging(load=1.0, size=1):
    LOG.append(size)
    return noisy(load, size)
"""
SMALL = {"load": (1, 5), "x": "load", "reps": 2, "points": 3, "threads": 1}
GRAPH = {"error_probability": 0.5, "jobs": 100, "x": "arrival_rate", "y": "goodput"}
# The call, the slider with its values, and the same as a plain sweep.
KINDS = {
    "function": lambda cell: (cell.shop, "size", {"x": "load", "load": [1, 2], "y": "cost"}),
    "policy": lambda cell: (
        "services.graph", "workers", GRAPH | {"arrival_rate": [5, 9], "retry": cell.patient}
    ),
    "nodes": lambda cell: (cell.cluster, "size", {"x": "clients", "clients": [1, 2], "y": "latency_mean"}),
}  # fmt: skip
EDITS = ["FACTOR = 1", "FACTOR = 2", "def price(load): return load", "def price(load): return 3 * load"]


@pytest.fixture
def cell(monkeypatch):
    """The globals of a notebook, on a machine that may start processes."""
    monkeypatch.delenv("DISTLAB_PROCESSES")
    module = types.ModuleType("__main__")
    monkeypatch.setitem(sys.modules, "__main__", module)
    exec(CELL, vars(module))
    return module


@contextlib.contextmanager
def exploring(cell, model, **settings):
    """An explorer that a cell has made."""
    explorer = eval("dl.explore(_model, **_given)", vars(cell), {"_model": model, "_given": settings})
    explorer.runs.delay = 0.01
    try:
        yield explorer
    finally:
        explorer.close()
        assert explorer.wait(20)


@pytest.fixture
def hooks(monkeypatch):
    """The functions that a notebook calls before and after each cell."""
    hooks = {}
    events = types.SimpleNamespace(register=hooks.__setitem__, unregister=lambda event, _: hooks.pop(event))
    monkeypatch.setattr("distlab._base.front_end.shell", lambda: types.SimpleNamespace(events=events))
    return hooks


def send(explorer, **message):
    explorer.box._simulate(None, message if "stop" in message else {"turn": 1, "changes": message}, [])


def shown(explorer):
    assert explorer.wait(60)
    return json.loads(explorer.box.shown)


@pytest.mark.may_warn("flat_axis", "own_code")
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("kind", KINDS)
def test_a_walk_of_changes_and_edits_sees_one_version_of_the_code(cell, kind, seed):
    rng = random.Random(seed)
    model, slider, given = KINDS[kind](cell)
    plain = {name: value for name, value in given.items() if name not in ("x", "y")}
    with exploring(cell, model, **given, **{slider: [1, 2]}, reps=2, threads=1) as explorer:
        moves = [
            lambda: exec(rng.choice(EDITS), vars(cell)),
            lambda: send(explorer, set={slider: rng.choice("01")}),
            lambda: send(explorer, kept=rng.choice([{}, {}, None])),
            lambda: send(explorer, stop=True),
            lambda: time.sleep(rng.uniform(0, 0.05)),
        ]
        for _ in range(15):
            for move in rng.choices(moves, [3, 3, 2, 1, 2], k=rng.randint(1, 4)):
                move()
            result, panel = explorer.result, shown(explorer)
            if "error" in panel:  # it was stopped, and the last result is of the same setting
                send(explorer)
                panel = shown(explorer)
            again = dict(vars(cell))
            exec(panel["code"].replace("dl.plot(", "(").replace(", y=", ", "), again)
            for curve, rows in panel["rows"].items():
                if curve != "own":
                    value = 1 + int(panel["state"]["set" if curve == "now" else "kept"][slider])
                    fresh = dl.sweep(model, **plain, **{slider: value}, reps=2, executor="threads")
                    means = fresh.mean(given["y"]).tolist()
                    assert [float(row[0]["mean"]) for row in rows] == means
                    assert curve == "kept" or result.mean(given["y"]).tolist() == means
                    assert "kept" not in again or again[curve].mean(given["y"]).tolist() == means


def test_an_edit_is_named_and_a_new_definition_is_not_passed_off(cell):
    with exploring(cell, cell.shop, size=[1, 2], **SMALL) as explorer:
        first = explorer.result
        assert explorer.result is first
        exec(EDITS[3], vars(cell))
        assert explorer.result is not first and "price changed" in explorer.status.value
        assert explorer.result.model.list_edits() == []
        exec("def shop(random, load=1.0, size=1): return {'cost': 0}", vars(cell))
        for read in (explorer.code, lambda: explorer.result):
            with pytest.warns(dl.DistlabWarning, match="shop was defined again"):
                read()


@pytest.mark.parametrize(("kind", "name"), [("function", "shop"), ("policy", "patient"), ("nodes", "Echo")])
def test_an_earlier_definition_is_dimmed_and_gets_no_code(cell, hooks, kind, name):
    model, slider, given = KINDS[kind](cell)
    with exploring(cell, model, **given, **{slider: [1, 2]}, reps=2, threads=1) as explorer:
        send(explorer)
        assert "dl.sweep" in shown(explorer)["code"]
        exec("class Echo(dl.Node): pass" if kind == "nodes" else f"def {name}(): pass", vars(cell))
        hooks["post_run_cell"]()
        assert shown(explorer)["error"].startswith(f"{name} was defined again")
        send(explorer, set={slider: "1"})
        assert explorer.wait(60)
        hooks["post_run_cell"]()
        panel = shown(explorer)
        assert "runs the earlier one" in panel["remark"] and panel["code"].startswith("# No code")


def test_an_edit_just_before_the_answer_is_followed(cell, hooks, monkeypatch):
    with exploring(cell, cell.shop, size=[1, 2], **SMALL) as explorer:
        send(explorer)
        shown(explorer)
        publish = explorer._publish

        def edit_and_publish(*arguments):
            monkeypatch.setattr(explorer, "_publish", publish)
            exec("FACTOR = 100", vars(cell))
            hooks["post_run_cell"]()
            publish(*arguments)

        monkeypatch.setattr(explorer, "_publish", edit_and_publish)
        send(explorer, set={"size": "1"})
        assert float(shown(explorer)["rows"]["now"][0][0]["mean"]) >= 100


@pytest.mark.desktop
def test_a_quick_function_takes_one_task_for_each_worker(cell, monkeypatch):
    tasks, submit = [], processes.Workers.submit
    monkeypatch.setattr(executor, "LEAST_SECONDS", 60)  # however busy the machine is
    with exploring(cell, cell.shop, load=(1, 5), size=[1, 2], x="load", threads=2) as explorer:
        first = explorer.result.mean("cost")
        monkeypatch.setattr(processes.Workers, "submit", lambda *task: tasks.append(task) or submit(*task))
        assert explorer.set(size=2).result.mean("cost") - first == pytest.approx(np.linspace(1, 5, 17))
    assert len(tasks) == 2


@pytest.mark.desktop
def test_a_change_during_short_runs_keeps_the_workers(cell):
    with exploring(cell, cell.noisy, size=[1, 2, 5], **SMALL | {"reps": 20}) as explorer:
        first = explorer.result.array["process"][-1, -1]
        assert not explorer.set(size=2).wait(0.3)
        assert explorer.set(size=5).result.array["process"][-1, -1] == first


def test_an_interrupt_of_the_wait_stops_the_run(cell):
    with exploring(cell, cell.noisy, size=[1, 3], **SMALL) as explorer:
        send(explorer, set={"size": "1"})
        threading.Timer(0.2, signal.pthread_kill, (threading.get_ident(), signal.SIGINT)).start()
        with pytest.raises(KeyboardInterrupt):
            _ = explorer.result
        assert shown(explorer)["error"] == "Stopped."


@pytest.mark.desktop
@pytest.mark.parametrize("name", ["noisy", "tied", "logging"])
def test_cells_keep_their_random_numbers_and_any_run_stops(cell, name, capsys):
    """No worker may run `tied`, which looks its helper up by name, or `logging`, which changes a list."""
    with exploring(cell, getattr(cell, name), size=[1, 2, 3, 4], **SMALL) as explorer:
        pids = set(explorer.result.array["process"][1:].flat)
        is_here = name != "noisy"
        assert (os.getpid() in pids) == ("No other process" in explorer.status.value) == is_here
        explorer.set(size=2)
        random.seed(7)
        np.random.seed(7)
        drawn = [(random.random(), np.random.random())]
        while not explorer.wait(0.005):
            drawn.append((random.random(), np.random.random()))
        generators = random.Random(7), np.random.RandomState(7)
        assert drawn == [(generators[0].random(), generators[1].random()) for _ in drawn]

        for end in ({"stop": True}, {"set": {"size": "0"}}):
            send(explorer, set={"size": "2"})
            assert not explorer.wait(1.5) and explorer.box.progress.startswith("Simulating")
            send(explorer, **end)
            assert shown(explorer).get("error") == ("Stopped." if "stop" in end else None)
        for process in pids - {os.getpid()}:
            with pytest.raises(ProcessLookupError):
                os.kill(int(process), 0)
        with pytest.raises(ValueError, match="ZeroDivisionError: my own mistake"):
            _ = explorer.set(size=4).result
        assert "about to fail" in capsys.readouterr().out


@pytest.mark.desktop
def test_a_cell_pauses_a_function_that_shares_its_process(cell, hooks):
    with exploring(cell, cell.tied, size=[1, 2], **SMALL) as explorer:
        send(explorer, set={"size": "1"})
        assert explorer.wait(60)
        send(explorer, set={"size": "0"})
        assert not explorer.wait(0.05)
        hooks["pre_run_cell"]()
        assert explorer.runs.idle
        hooks["post_run_cell"]()
        assert shown(explorer)["state"]["set"]["size"] == "0"
    assert not hooks


def test_the_code_imports_a_function_and_names_what_it_cannot_import(cell):
    exec("from statistics import mean\ndef pick(how=None, n=1): return {'y': how([n, 3])}", vars(cell))
    with exploring(cell, cell.pick, how=cell.mean, n=[1, 5], x="n") as explorer:
        send(explorer)
        code = shown(explorer)["code"]
    assert "# First define your own pick." in code
    exec(code.replace("dl.sweep", "now = dl.sweep"), pasted := {"pick": cell.pick})
    assert pasted["now"].mean("y").tolist() == [2, 4]
