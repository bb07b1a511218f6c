"""Tests of distlab/_base/browser.py and of 32 bits, which test_pyodide.py runs in Pyodide."""

import asyncio
import importlib
import importlib.util
import sys
from datetime import datetime
from types import SimpleNamespace
from zoneinfo import ZoneInfo

import js
import numpy as np
import pyodide_js
import pytest
from pyodide.ffi import to_js

import distlab as dl
from distlab._base import browser, libraries
from distlab._pages import cores
from distlab._studies.explore.latest import Latest
from distlab.cli import doctor, grade
from waiting_protocols import ABD, Monitor, SkipsTheWriteBack

STATION = "queueing.station"


class Echo(dl.Node):
    def on_echo(self, message):
        self.reply(message, "echo_ok", echo=message["echo"])


@pytest.mark.parametrize(
    "call",
    [
        lambda: dl.sweep(STATION, reps=2, executor="processes"),
        lambda: dl.Program("node"),
        lambda: dl.policy(f"{dl._core.__file__}:Mine"),
        lambda: grade.command(["."]),
    ],
)
def test_what_cannot_work_says_so(call):
    with pytest.raises(OSError, match="which a browser lacks; install distlab on your computer"):
        call()


def test_threads_and_checkpoints_give_the_same_rows(tmp_path):
    plain = dl.sweep(STATION, reps=5)
    for how in ({"threads": 4}, {"checkpoint": tmp_path / "rows"}, {"checkpoint": tmp_path / "rows"}):
        assert np.array_equal(dl.sweep(STATION, reps=5, **how).data.fingerprints, plain.data.fingerprints)


def test_a_checkpoint_in_jupyterlite_has_all_rows(tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "pyodide_kernel", None)
    swept = dl.sweep(STATION, reps=5, checkpoint=tmp_path / "rows")
    assert np.array_equal(dl.load(tmp_path / "rows").data.fingerprints, swept.data.fingerprints)


@pytest.mark.filterwarnings("error")
def test_a_cluster_is_swept_in_this_process():
    assert dl.Cluster([Echo], workload="echo", duration=0.2).sweep(reps=2)["is_valid"] == 1


@pytest.mark.filterwarnings("error")
def test_a_function_returns_each_kind_of_result(tmp_path):
    def dice(random, sides=6):
        throws = [random.randint(1, sides) for _ in range(200)]
        return {"throw [count]": throws, "ones": (throws.count(1), 200), "last": (range(200), throws)}

    sweep = dl.sweep(dice, sides=[2, 6], keep=True)
    assert sweep["throw_mean"] == pytest.approx([1.5, 3.5], abs=0.1)
    assert sweep["ones"] == pytest.approx([1 / 2, 1 / 6], abs=0.03)
    assert len(dl.run(dice, keep=True).tables["last"]) == 200
    sweep.save(tmp_path / "dice.npz")
    assert np.array_equal(dl.load(tmp_path / "dice.npz").ci("ones"), sweep.ci("ones"))


@pytest.mark.filterwarnings("error")
def test_the_nodes_of_a_swept_cluster_record_results():
    class Greeter(dl.Node):
        RESULTS = {"greetings [count]": 0}  # noqa: RUF012

        def on_start(self):
            for peer in self.peers:
                self.send(peer, "hello")

        def on_hello(self, message):
            self.record("greetings", 1)

    sweep = dl.Cluster([Greeter] * 2, duration=1).sweep(nodes=[2, 4], reps=2)
    assert sweep["greetings"].tolist() == [2, 12]


@pytest.mark.filterwarnings("error")
def test_nodes_wait_although_the_browser_has_an_event_loop_of_its_own():
    cluster = dl.Cluster([Monitor] * 2, delay="1ms", duration=0.45, heal_time=0)
    assert cluster.sweep(loss=[0, 1], reps=2)["answered"].tolist() == [2 * 4, 0]
    register = dl.Cluster([SkipsTheWriteBack] * 3, workload="lin-kv", cas_fraction=0, key_count=1)
    failure = dl.search_schedules(register, strategy="swarm")
    assert failure.broken == "linearizable"
    assert not failure.replay(nodes=[ABD] * 3).broken


def test_a_wrong_wait_is_refused():
    class UsesAsyncio(dl.Node):
        async def on_start(self):
            await asyncio.sleep(1)

    class Forgets(dl.Node):
        async def on_start(self):
            self.sleep(1)

    for node, advice in [(UsesAsyncio, r"use await self\.sleep"), (Forgets, "without await")]:
        with pytest.raises(dl.NodeError, match=advice):
            dl.Cluster([node]).run()


def test_a_limit_of_memory_does_not_wrap_around():
    assert dl.run(STATION, budget={"memory": 2**32 + 1}).fingerprint == dl.run(STATION).fingerprint


def test_progress_is_told_during_a_sweep():
    def slow():
        sum(range(50_000))

    told = []
    small = {"jobs": 40, "error_probability": 1, "reps": 4}
    dl.sweep("services.graph", retry=slow, progress=lambda done, _: told.append(done), **small)
    assert min(told) < 4


def test_libraries_are_not_taken_for_the_code_of_the_user():
    assert libraries.in_library("numpy") and libraries.in_library("asyncio")


def test_doctor_counts_what_an_import_would_load():
    lines, healthy = doctor.report()
    assert healthy and [line.split()[2] for line in lines if line.startswith("extra avro")] == ["fastavro"]


def test_only_the_latest_request_runs_and_only_once(monkeypatch):
    due, done = [], []
    loop = SimpleNamespace(call_later=lambda _, call: due.append(call))
    monkeypatch.setattr(asyncio, "get_event_loop", lambda: loop)
    latest = Latest(lambda request, _: done.append(request))
    latest.ask(1)
    latest.ask(2)
    assert not done and latest.wait() and done == [2]
    latest.ask(3)
    for call in due:
        call()
    assert done == [2, 3] and latest.idle


def test_scripts_do_not_share_their_names():
    one, other = (browser.javascript(f"const own = '{word}'") for word in "ab")
    assert (one("own"), other("own"), js.eval("typeof own")) == ("a", "b", "undefined")


def test_data_reach_the_page_and_come_back(monkeypatch):
    monkeypatch.setitem(sys.modules, "pyodide_kernel", None)
    data = {"first": None, "last": [{"limit": None}, 2**60, True, "text"]}
    saved = js.JSON.stringify(to_js(browser.for_page(data)))
    assert browser.from_page(js.JSON.parse(saved).to_py()) == data


def test_a_library_is_loaded_with_its_dependencies_when_it_is_imported(monkeypatch):
    assert importlib.util.find_spec("stack_data") and not hasattr(pyodide_js.loadedPackages, "asttokens")
    with pytest.raises(ModuleNotFoundError):
        exec(compile("import stack_data", "site-packages/probing.py", "exec"), {})  # noqa: S102
    with monkeypatch.context() as patch, pytest.raises(OSError, match="wrong checksum"):
        patch.setattr(browser, "_download", lambda _: b"")
        importlib.import_module("stack_data")
    assert importlib.import_module("stack_data.core").Source
    assert hasattr(pyodide_js.loadedPackages, "asttokens")


def test_a_library_gets_its_deferred_dependency(monkeypatch):
    finder = next(one for one in sys.meta_path if isinstance(one, browser.Libraries))
    monkeypatch.setitem(finder._packages["wcwidth"], "is_deferred", True)
    assert not hasattr(pyodide_js.loadedPackages, "wcwidth")
    exec(compile("import wcwidth", "site-packages/needing.py", "exec"), {})  # noqa: S102
    assert hasattr(pyodide_js.loadedPackages, "wcwidth")


def test_time_zones_load_on_demand():
    assert datetime(2020, 1, 1, tzinfo=ZoneInfo("Asia/Tokyo")).isoformat().endswith("+09:00")


def test_the_core_for_pages_loads_on_demand():
    assert cores.available() and not cores.CORE.exists()
    assert cores.core_script() and list(cores.HERE.glob("*.wasm.gz")) == [cores.CORE]
