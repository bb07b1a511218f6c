"""A setup keeps a default that was chosen, where the core would otherwise put another value in its place."""

import pickle

import pytest

import distlab as dl
from distlab._engine.replay import run_recipe
from distlab._inputs.of_preset import SetupText

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")  # the settings are poor on purpose

RAFT = "consensus.raft"
FAR = {"delay": "40ms", "duration": 4}  # far enough for the default election timeout to grow
LATE_CRASH = dl.fault("crash", node=0, at="25s", lasts="1s")
CACHE = {"arrival_rate": 20, "faults": LATE_CRASH}


def run_in_graph(setup, call=dl.run, **more):
    topology = {"api": {"calls": "db"}, "db": {"model": setup}}
    return call("services.graph", topology=topology, arrival_rate=20, duration=4, **more)


@pytest.mark.parametrize(
    ("model", "settings", "name"),
    [
        (RAFT, FAR, "election_timeout"),
        (RAFT, {"faults": LATE_CRASH}, "duration"),
        ("consensus.paxos", {"duration": 4}, "proposers"),
        ("caching.tier", CACHE, "duration"),
        ("transactions.engine", {"system": "postgresql"}, "isolation"),
        ("queueing.station", {"faults": dl.fault("crash", node=0, at="5000s", lasts="1s")}, "jobs"),
    ],
)
def test_a_setup_runs_as_the_same_call_does(model, settings, name):
    chosen = settings | {name: dl.models()[model].field(name).default}
    runs = [dl.run(model, **keywords) for keywords in (settings, chosen)]
    assert runs[0].changed.keys() != runs[1].changed.keys()
    for keywords, run in zip((settings, chosen), runs, strict=True):
        text = "".join(dl.setup(model, **keywords))  # only the letters, as in a file
        assert dl.setup(text) == text
        assert dl.run_setup(text, f"{int(run.data.keys.flat[0]):x}").array.tobytes() == run.array.tobytes()


def test_other_defaults_are_left_out():
    assert dl.setup("queueing.station", servers=1, arrival_rate=90) == "queueing.station(arrival_rate=90)"


def test_a_component_keeps_a_chosen_default():
    chosen = run_in_graph(dl.setup(RAFT, delay="40ms", election_timeout=0.15))
    assert chosen.fingerprint == run_in_graph(f"{RAFT}(delay=40ms, election_timeout=0.15)").fingerprint
    assert chosen.fingerprint != run_in_graph(dl.setup(RAFT, delay="40ms")).fingerprint
    assert run_recipe(chosen.recipe).fingerprint == chosen.fingerprint


def test_a_checkpoint_tells_a_chosen_default_from_a_derived_value(tmp_path):
    how = {"call": dl.sweep, "reps": 2, "checkpoint": tmp_path / "sweep.sqlite"}
    run_in_graph(f"{RAFT}(delay=40ms)", **how)
    assert run_in_graph(f"{RAFT}(delay=40ms, election_timeout=0.15)", **how).reused == 0
    assert run_in_graph(f"{RAFT}(election_timeout=150ms, delay=0.04)", **how).reused == 2


def test_a_line_of_0_5_0_keeps_the_length_of_its_setup():
    words = [dl.setup("caching.tier", **CACHE), "key=1"]
    assert run_recipe(words).params["duration"] == 20
    assert run_recipe([*words, "made-by=0.6.0"]).params["duration"] > 26


def test_an_old_pickled_setup_keeps_what_it_had_chosen():
    old = SetupText(f"{RAFT}()")
    old.defaults = "nodes=5"
    assert dl.setup(pickle.loads(pickle.dumps(old))) == f"{RAFT}(nodes=5)"
