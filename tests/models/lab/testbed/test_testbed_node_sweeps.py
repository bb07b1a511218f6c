"""A class of nodes in the sweeps, files, studies and scenes of the test bed."""

import subprocess
import sys

import numpy as np
import pytest

import distlab as dl
from distlab._base.descriptors import describe
from distlab._base.node_classes import find_node_classes

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")
BED = "lab.testbed"
FREE = {"delay": "1ms", "processing": None, "node_bandwidth": None}
SHORT = FREE | {"arrival_rate": 100, "warmup": 0, "duration": 0.3}


class Delayed(dl.Node):
    """Finds no key and drops all writes, after `batch` ms."""

    def on_start(self):
        self.waiting = {}
        self.show("idle")

    def on_message(self, message):
        name = "_{} {}".format(*message.address)
        self.waiting[name] = message
        self.set_timer(name, self.params.get("batch", 0) / 1000)

    def on_timer(self, name):
        message = self.waiting.pop(name)
        if message["type"] == "read":
            self.reply(message, "error", code=20)
        else:
            self.reply(message, "write_ok")


class Fails(dl.Node):
    def on_message(self, message):
        raise KeyError("no such thing")


class Interrupted(dl.Node):
    def on_message(self, message):
        raise KeyboardInterrupt


def test_only_the_classes_inside_a_design_of_nodes_count_as_nodes():
    assert [field.name for field in describe("nodes.cluster").params if field.decision] == ["node_class"]
    texts = [
        b"nodes.cluster(node_class=Head@0000000a(batch=(1, 2)), node_classes=Tail@0000000b())",
        b"own.model(node=Pick@0000000c(), order=Pick@0000000c()|Skip@0000000d())",
        b"nodes.cluster(node_class=Head@0000000a()); policy=Late@0000000e()",
    ]
    found = find_node_classes(np.frombuffer(text, np.uint8) for text in texts)
    assert found == {"Head@0000000a(batch=(1, 2))", "Head@0000000a()", "Tail@0000000b()"}


def test_parameters_reach_the_nodes_and_are_axes():
    assert dl.run(BED, model=dl.setup(Delayed, batch=8), **SHORT).latency_mean == pytest.approx(0.010)
    for designs in ([Delayed], [Delayed, "consensus.raft"]):  # Raft has a parameter of this name too
        sweep = dl.sweep(BED, model=designs, reps=1, **{"model.batch": [1, 5]}, **SHORT)
        latencies = np.ravel(sweep.sel(model=Delayed).mean("latency_mean"))
        assert latencies == pytest.approx([0.003, 0.007])
    with pytest.raises(KeyError, match=r"no node reads self\.params\.window"):
        dl.sweep(BED, model=Delayed, **{"model.window": [1, 5]})
    with pytest.warns(dl.DistlabWarning, match="bacth has no effect.*did you mean 'batch'"):
        dl.setup(Delayed, bacth=8)


@pytest.mark.parametrize("usual", ["x", 3])
def test_text_on_an_axis_stays_text(usual):
    received = []

    class Listens(Delayed):
        def on_start(self):
            super().on_start()
            received.append(self.params.word)

    words = ["100ms", "007", "1e3", "10MB", "true", "None"]
    sweep = dl.sweep(BED, model=dl.setup(Listens, word=usual), reps=1, **{"model.word": words}, **SHORT)
    assert list(dict.fromkeys(received)) == list(sweep.coords["model.word"]) == words


@pytest.mark.parametrize("name", ["batch", "retry_timeout"])
def test_a_parameter_of_the_design_among_those_of_the_test_bed_gets_a_hint(name):
    with pytest.raises(KeyError, match=rf"dl\.setup\(Delayed, {name}=\.\.\.\)"):
        dl.run(BED, model=Delayed, **{name: 1})


def test_labels_name_the_class_and_its_parameters():
    designs = [Delayed, dl.setup(Delayed, batch=8), dl.setup([Delayed] * 3, drift=1e-4)]
    sweep = dl.sweep(BED, model=designs, reps=1, **SHORT)
    assert list(sweep.coords["model"]) == ["Delayed", "Delayed(batch=8)", "3 × Delayed(drift=0.0001)"]


def test_each_machine_can_have_its_own_class():
    mixed = dl.setup([Delayed, Delayed, Fails])
    with pytest.raises(dl.NodeError, match=r"n2 \(Fails\)"):
        dl.run(BED, model=mixed, **SHORT)
    with pytest.raises(RuntimeError, match="lists 3 nodes, but the test bed has nodes=5"):
        dl.run(BED, model=mixed, nodes=5, **SHORT)


def test_processes_and_a_replay_give_the_same_runs():
    designs = {"mine": dl.setup(Delayed, batch=2), "Raft": "consensus.raft"}
    here = dl.sweep(BED, model=designs, reps=2, **SHORT)
    there = dl.sweep(BED, model=designs, reps=2, executor="processes", threads=2, **SHORT)
    assert np.array_equal(here.data.fingerprints, there.data.fingerprints)
    assert there.replay(0, 1).fingerprint == here.data.fingerprints[0, 1]
    with pytest.raises(dl.NodeError, match="no such thing"):
        dl.sweep(BED, model=Fails, reps=2, executor="processes", threads=2, **SHORT)


def test_an_exception_names_its_node_and_can_be_masked():
    with pytest.raises(dl.NodeError, match=r"\(Fails\) failed at .* while handling the message") as caught:
        dl.run(BED, model=Fails, **SHORT)
    assert isinstance(caught.value.error, KeyError) and caught.value.file == __file__
    sweep = dl.sweep(BED, model=[Fails, Delayed], reps=1, errors="mask", **SHORT)
    assert np.isnan(np.ravel(sweep.mean("throughput"))).tolist() == [True, False]
    with pytest.raises(KeyboardInterrupt):
        dl.sweep(BED, model=Interrupted, reps=2, errors="mask", **SHORT)


def define_node(batch):
    class Edited(Delayed):
        def on_message(self, message):
            self.waiting[message.src] = message
            self.set_timer(message.src, batch / 1000)

    return Edited


def test_changed_code_outdates_the_rows_of_a_checkpoint(tmp_path):
    for batch in (1, 5):
        sweep = dl.sweep(BED, model=define_node(batch), reps=2, checkpoint=tmp_path / "rows", **SHORT)
        assert sweep.mean("latency_mean") == pytest.approx(0.002 + batch / 1000)


def test_a_file_stores_only_the_name_of_the_class(tmp_path):
    path = tmp_path / "race.npz"
    dl.sweep(BED, model=Delayed, reps=1, **{"model.batch": [1, 2]}, **SHORT).save(path)
    program = f"import distlab as dl; saved = dl.load({str(path)!r}); print(saved); saved.replay(0)"
    other = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    assert "model.batch" in other.stdout
    assert "the class Delayed is not known here" in other.stderr
    assert dl.load(path).replay(1).latency_mean == pytest.approx(0.004)


def test_solve_finds_a_parameter_of_the_nodes():
    goal = {"vary": "model.batch", "between": (1, 20), "column": "latency_mean", "target": "7.5ms"}
    found = dl.solve(BED, model=Delayed, reps=2, **goal, **SHORT)
    assert found.value == pytest.approx(5.5, rel=0.1)


def test_a_comparison_draws_the_messages_and_states_of_the_nodes():
    designs = {"mine": Delayed, "Raft": "consensus.raft"}
    view = dl.sweep(BED, model=designs, reps=2, **SHORT).compare("model").show()
    mine, raft = (view._points.scene(point, 0)[0] for point in view._opens)
    assert {"read", "error"} <= mine._design["messages"].keys() - raft._design["messages"].keys()
    assert "idle" in mine._design["roles"]["server"]["tone"]


def test_a_page_that_simulates_refuses_nodes():
    explorer = dl.explore(BED, model=Delayed, **SHORT)
    with pytest.raises(ValueError, match="nodes"):
        explorer.to_html()


@pytest.mark.parametrize(
    ("design", "message"),
    [
        (Delayed(), "write Delayed without parentheses"),
        (type("Odd", (Delayed,), {"reads_go_to": 2}), "reads_go_to must be a state"),
    ],
)
def test_a_wrong_design_is_refused(design, message):
    with pytest.raises(TypeError, match=message):
        dl.run(BED, model=design)
