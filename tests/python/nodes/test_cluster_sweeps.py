"""Sweeps of nodes written in Python: processes, hash seeds, files, checkpoints and interruption."""

import importlib
import os
import pickle
import random
import signal
import subprocess
import sys
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from fractions import Fraction

import numpy as np
import pytest

import distlab as dl
from distlab._inputs.user_code.own_code import list_code
from distlab._inputs.user_code.own_labels import identify

SOURCE = """
import distlab as dl

STEP = 1

class Counter(dl.Node):
    def on_start(self):
        self.seen = {}
        self.set_timer("gossip", self.params.interval)

    def on_timer(self, name):
        for peer in self.peers:
            self.send(peer, "merge", seen=self.seen)
        self.set_timer("gossip", self.params.interval)

    def on_merge(self, message):
        for node, count in message["seen"].items():
            self.seen[node] = max(count, self.seen.get(node, 0))

    def on_add(self, message):
        self.seen[self.id] = self.seen.get(self.id, 0) + message["delta"] * STEP
        self.reply(message, "add_ok")

    def on_read(self, message):
        self.reply(message, "read_ok", value=sum(self.seen.values()))

class Mute(Counter):
    def on_timer(self, name):
        pass

cluster = dl.Cluster([Counter] * 3, workload="g-counter", interval=0.1, duration=0.3, heal_time=0.6)
"""
# A lock cannot be pickled, so workers must import this code by name.
LOCKED_SOURCE = SOURCE.replace("STEP = 1", "import threading\nSTEP, LOCK = 1, threading.Lock()").replace(
    "self.seen = {}", "with LOCK: self.seen = {}"
)
HERE = {"executor": "threads", "reps": 2}


def cell(source=SOURCE):
    """The names that this code defines, as in a notebook."""
    names = {"__name__": "__main__"}
    exec(source, names)  # noqa: S102 - the code is ours
    return names


def script(code, **env):
    start = "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)\n"
    return subprocess.Popen(
        [sys.executable, "-c", start + code], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
        env=os.environ | env,
    )  # fmt: skip


def same(a, b):
    return a.array.tobytes() == b.array.tobytes() and np.array_equal(a.fingerprints, b.fingerprints)


@pytest.fixture(scope="module")
def cluster():
    return cell()["cluster"]


@pytest.fixture(scope="module")
def swept(cluster):
    workers = {"threads": 2, "executor": "processes"}
    return cluster.sweep(interval=[0.05, 0.1], loss=[0, 0.1], reps=3, keep=True, **workers)


def test_rows_are_the_single_runs_whatever_runs_them(cluster, swept):
    assert swept.shape == (2, 2) and swept.changed["nodes"] == "3 × Counter"
    run = cluster.run(interval=0.05, loss=0.1)
    assert swept.fingerprints[0, 1, 0] == run.fingerprint
    assert swept.array[0, 1, 0].tobytes() == run.array.tobytes()
    with ThreadPoolExecutor(3) as pool:
        for executor in ("threads", pool):
            other = dl.sweep(
                cluster, interval=[0.05, 0.1], loss=[0, 0.1], reps=3, keep=True, executor=executor
            )
            assert same(swept, other)
            assert np.array_equal(swept.series["series"]["throughput"], other.series["series"]["throughput"])
    again = swept.replay({"interval": 0.1, "loss": 0.1}, 2, trace=True)
    assert again.fingerprint == swept.fingerprints[1, 1, 2] and len(again.trace) > 0
    assert (swept["messages"][0] > swept["messages"][1]).all()


def test_the_result_is_an_ordinary_sweep(swept):
    assert "paired" in repr(dl.compare(swept, over="interval"))
    assert swept.plot(x="interval", y="messages_per_op", hue="loss") is not None
    assert len(swept.frame()) == 12 and "interval" in swept._repr_html_() and swept.dataset.sizes["rep"] == 3
    assert same(dl.join(swept.sel(interval=[0.1]), swept.sel(interval=[0.05])), swept)
    assert same(pickle.loads(pickle.dumps(swept)), swept)


def test_any_argument_can_be_an_axis():
    names = cell()
    cluster, kinds = names["cluster"], {"gossip": [names["Counter"]] * 2, "mute": [names["Mute"]] * 2}
    assert cluster.sweep(nodes=kinds, **HERE)["violated"].tolist() == [0, 1]
    assert cluster.sweep(nodes=kinds["mute"], **HERE).changed["nodes"] == "2 × Mute"
    crash = dl.fault("crash", node=0, at=0.1, lasts=0.1)
    for name, values in {
        "nodes": [2, 4], "interval": ["50ms", "70ms"], "delay": ["1ms", "exponential(2ms)"],
        "faults": [None, crash], "network": [{"loss": 0.1}, {"delay": "5ms"}],
        "workload": ["g-counter", "pn-counter"],
    }.items():  # fmt: skip
        single = [cluster.run(**{name: value}).fingerprint for value in values]
        assert cluster.sweep(**{name: values}, **HERE).fingerprints[:, 0].tolist() == single, name
    single = [cluster.run(interval=1 / rate).fingerprint for rate in (10, 20)]
    by_axis = cluster.sweep(dl.axis("rate", [10, 20], lambda rate: {"interval": 1 / rate}), **HERE)
    by_design = cluster.sweep(design=(["interval"], [[0.1], [0.05]]), **HERE)
    assert by_axis.fingerprints[:, 0].tolist() == by_design.fingerprints[:, 0].tolist() == single


@pytest.mark.may_warn("flat_axis")
@pytest.mark.parametrize("usual", [{}, {"fanout": 0.5}])
def test_whole_numbers_of_a_design_reach_the_nodes_as_integers(usual):
    class Fans(dl.Node):
        def on_start(self):
            self.targets = list(range(self.params.fanout))

    cluster = dl.Cluster([Fans], duration=0.1, **usual)
    for design in ((["fanout", "loss"], np.array([[1, 0.1], [2, 0.2]])), [{"fanout": 1}, {"fanout": 2}]):
        assert cluster.sweep(design=design, **HERE).replay(1).nodes["n0"]["targets"] == [0, 1]


def test_designs_and_axis_functions_can_set_nodes_networks_and_faults():
    names = cell()
    cluster = names["cluster"].replace(delay="exponential(1ms)", duration=0.1)
    crash = dl.fault("crash", node=0, at=0.05, lasts=dl.empirical(np.linspace(0.01, 0.02, 1000)))
    sites = dl.topology([[0, 12], [12, 0]], clients=[0])
    points = [
        {"nodes": [names["Counter"], names["Mute"]], "network": sites, "faults": crash},
        {"nodes": 4, "network": {"loss": 0.2}, "faults": None},
    ]
    single = [cluster.run(**point).fingerprint for point in points]
    by_axis = cluster.sweep(dl.axis("case", [0, 1], points.__getitem__), **HERE)
    for sweep in (by_axis, cluster.sweep(design=points, **HERE)):
        assert sweep.fingerprints[:, 0].tolist() == single
        assert [sweep.replay(point).fingerprint for point in (0, 1)] == single
    assert cluster.sweep(dl.axis("delay", ("1ms", "2ms")), **HERE).shape == (2,)


def test_wrong_calls_fail_before_any_run(cluster):
    for wrong, said in (
        ({"los": [0, 0.1]}, "did you mean the built-in 'loss'"), ({"loss": [0, 2]}, "loss"),
        ({"keep": "trace"}, "replay"), ({"trace": True}, "replay"),
        ({"interval": []}, "an axis must have"), ({"nodes": [0]}, "nodes"),
    ):  # fmt: skip
        with pytest.raises((KeyError, TypeError, ValueError), match=said):
            cluster.sweep(**wrong)


def test_a_file_has_the_numbers_and_replays_with_the_code(cluster, swept, tmp_path):
    saved = dl.load(swept.save(tmp_path / "sweep.npz"))
    assert same(saved, swept) and saved.provenance == swept.provenance and saved.changed == swept.changed
    with pytest.raises(ValueError, match=r"cluster\.replay"):
        saved.replay(1)
    other_settings = cell()["cluster"].replace(duration=9, interval=7)
    assert other_settings.replay(saved, 3, 1).fingerprint == swept.fingerprints[1, 1, 1]
    with pytest.warns(dl.DistlabWarning, match="STEP changed"):
        assert cell(SOURCE.replace("STEP = 1", "STEP = 2"))["cluster"].replay(saved).valid is False
    run = dl.load(cluster.run().save(tmp_path / "run.npz"))
    with pytest.raises(ValueError, match="code"):
        run.replay()


def test_an_exception_names_its_row_and_line(cluster):
    broken = cell(SOURCE.replace("self.seen = {}", "self.seen = {}; 1 / (self.params.interval - 1)"))[
        "cluster"
    ]
    with pytest.raises(dl.NodeError, match=r"(?s)\(point 1, rep 0\): n0 \(Counter\).*ZeroDivision.*line 8"):
        broken.sweep(interval=[0.1, 1], reps=2, threads=1, executor="processes")
    masked = broken.sweep(interval=[0.1, 1], errors="mask", **HERE)
    assert [(f["point"], f["code"]) for f in masked.failures] == [(1, "NODE")] * 2
    assert masked["violated"][0] == 0 and np.isnan(masked["violated"][1]) and "failed" in masked.summary()
    with pytest.raises(dl.NodeError):
        masked.replay(1)


@pytest.mark.desktop
def test_a_notebooks_classes_run_here_if_they_cannot_be_sent(swept, in_processes):
    cluster = cell(LOCKED_SOURCE)["cluster"]
    assert same(cluster.sweep(interval=[0.05, 0.1], loss=[0, 0.1], reps=3), swept)
    with pytest.raises(TypeError, match="cannot run in other processes: the global LOCK cannot be sent"):
        cluster.sweep(executor="processes")


@pytest.mark.desktop
def test_workers_never_run_a_module_that_has_changed_on_disk(tmp_path, monkeypatch, in_processes):
    monkeypatch.syspath_prepend(tmp_path)

    def import_and_edit(name, source):
        (tmp_path / f"{name}.py").write_text(source)
        importlib.invalidate_caches()
        cluster = importlib.import_module(name).cluster
        monkeypatch.setitem(sys.modules, name, sys.modules.pop(name))
        (tmp_path / f"{name}.py").write_text(source.replace("max(count,", "min(count + 1,"))
        return cluster

    cluster = import_and_edit("my_counter", SOURCE)
    assert cluster.sweep(reps=1, threads=1).fingerprints[0] == cluster.run().fingerprint
    locked = import_and_edit("my_locked_counter", LOCKED_SOURCE)
    assert locked.sweep(reps=1, threads=1).fingerprints[0] == locked.run().fingerprint
    with pytest.raises(RuntimeError, match=r"other code for Counter\.on_merge"):
        locked.sweep(reps=1, threads=1, executor="processes")


def test_hash_seeds_change_nothing_even_if_the_nodes_iterate_over_sets(tmp_path, in_processes):
    code = SOURCE.replace("in self.peers", "in list(set(self.peers))[:2]") + (
        "result = cluster.sweep(nodes=6, reps=2, threads=1)\n"
        "result.save(__import__('os').environ['OUT'])\n"
        "print(result.replay(0, 1).fingerprint == result.fingerprints[1], cluster.run(nodes=6).fingerprint)"
    )
    outputs = [script(code, PYTHONHASHSEED=k, OUT=str(tmp_path / f"{k}.npz")).communicate() for k in "12"]
    (agrees, first), (too, second) = (out.split() for out, _ in outputs)
    assert agrees == too == "True" and first != second and "sorted(...)" in outputs[0][1]
    assert (tmp_path / "1.npz").read_bytes() == (tmp_path / "2.npz").read_bytes()


def test_digests_follow_the_code_and_not_its_layout():
    def parts(old="", new=""):
        return list_code(cell(SOURCE.replace(old, new))["Counter"])

    plain = parts()
    assert (
        parts("    def on_add(self, message):\n", '\n    def on_add(self, message):  # ok\n        "Add."\n')
        == plain
    )
    for old, new, name in (
        ("STEP = 1", "STEP = {1, 2}", "STEP"), ("max(", "min(", "Counter.on_merge"),
        ('"add_ok"', '"ok"', "Counter.on_add"), ("(dl.Node):", "(dl.Node):\n    LIMIT = 3", "Counter"),
    ):  # fmt: skip
        assert [part for part, mark in parts(old, new).items() if plain[part] != mark] == [name]


STUCK = """
import os
def stick(node):
    if node.params.interval == 0.2 and os.environ.get("STICK"):
        os.write(1, b"stuck\\n")
        while True:
            pass
"""
STICKING = SOURCE.replace("self.seen = {}", "self.seen = {}; stick(self)") + STUCK


@pytest.mark.skipif(sys.platform == "win32", reason="needs signals")
@pytest.mark.parametrize("number", [2, 9], ids=["interrupt", "kill"])
def test_a_stopped_sweep_leaves_no_worker_and_resumes(number, tmp_path, in_processes):
    path = tmp_path / "sweep.sqlite"
    call = "interval=[0.1, 0.2], reps=2, threads=1, progress=lambda done, _: done == 2 and print(flush=True)"
    with script(f"exec({STICKING!r}); cluster.sweep({call}, checkpoint={str(path)!r})", STICK="1") as driver:
        lines = []
        while len(lines) < 2:  # two rows are done, and the worker is in a handler that never returns
            lines += [driver.stdout.readline()]
        driver.send_signal(number)
        _, err = driver.communicate()  # ends when the worker, which shares the pipes, has ended
    assert ("KeyboardInterrupt" in err) == (number == signal.SIGINT)
    assert dl.load(path).array["messages"][0, 0] > 0

    options = {"interval": [0.1, 0.2], "checkpoint": path, **HERE}
    with pytest.warns(dl.DistlabWarning, match=r"outdated.*the code of Counter\.on_merge has changed"):
        cell(STICKING.replace("max(", "min("))["cluster"].sweep(**options)
    with pytest.warns(dl.DistlabWarning, match=r"can reuse: duration is 0\.3"):
        cell(STICKING)["cluster"].sweep(duration=1, **options)
    cluster = cell("\n\n" + STICKING)["cluster"]
    assert same(cluster.sweep(**options), cluster.sweep(interval=[0.1, 0.2], **HERE))


def pause(seconds):
    return dl.faults(dl.fault("pause", node=0, at=0.05, lasts=seconds))


def test_plans_of_the_same_length_are_each_run_at_their_point(cluster):
    tables = cluster.sweep(faults={"short": pause(0.01), "long": pause(0.25)}, **HERE)
    texts = cluster.sweep(faults=[f"kind=pause, node=0, at=0.05, lasts={s}" for s in (0.01, 0.25)], **HERE)
    assert np.array_equal(tables.fingerprints, texts.fingerprints)
    assert not np.array_equal(*tables.fingerprints)


@pytest.mark.parametrize(
    "make",
    [pause, lambda x: dl.exponential(x), Fraction, lambda x: deque([x]), random.Random],
    ids=["table", "distribution", "fraction", "deque", "generator"],
)
def test_hidden_content_tells_values_apart(make):
    first, again, other = (identify(make(x)) for x in (1, 1, 2))
    assert first == again != other


def test_a_checkpoint_notices_another_plan(cluster, tmp_path):
    def swept(seconds, name):
        return cluster.sweep(interval=[0.1, 0.2], faults=pause(seconds), checkpoint=tmp_path / name, **HERE)

    first = swept(0.1, "now")
    with pytest.warns(dl.DistlabWarning, match=r"can reuse: faults is .*value=0\.1.* in the file"):
        swept(0.2, "now")
    assert same(swept(0.1, "now"), first)


def test_functions_of_one_name_are_each_run_at_their_point():
    made = cell(SOURCE.replace("self.params.interval", "self.params.interval()"))
    cluster = dl.Cluster([made["Counter"]] * 3, workload="g-counter", interval=lambda: 0.1, duration=0.3)
    waits = {wait: lambda wait=wait: wait for wait in (0.01, 0.1)}
    often, seldom = cluster.sweep(interval=list(waits.values()), **HERE).mean("messages")
    assert often > 3 * seldom
