"""A model as a parameter: its text is exact, and it goes wherever other parameters go."""

import json
import os
import pickle
import signal
import threading

import numpy as np
import pytest

import distlab as dl
import interrupts
import probe
from distlab._engine.replay import run_recipe
from distlab._inputs.call import resolve
from distlab.cli import main

CAMPAIGN, GRAPH = "lab.fault_campaign", "services.graph"
MEASURED = dl.empirical(np.random.default_rng(1).exponential(0.003, 3000))
SHOP = {
    "jobs": 100,
    "service": MEASURED,
    "topology": dl.table(
        [
            {"name": "web", "calls": ["db.eu", "db.eu"], "timeout": None},
            {"name": "db.eu", "service": dl.mixture((2, MEASURED), (1, dl.exponential(1 / 300)))},
        ]
    ),
    "timeout": "8ms",
    "faults": "kind=slow, node=1, time=0.1, amount=2",
}
FAULTS = dl.table([{"name": "spät", "fault": "timeout=2ms, workers=1"}, {"metric": "latency_p99"}])
SMALL = {"jobs": 500, "keys": 1000, "duration": 3, "warmup": 0, "calls": 200, "ops": 100}
OWN_LAB = [dl.lab.fault_campaign, dl.lab.schedule_explorer]  # other tests register more in this family
MODELS = [model for model in dl.models() if model.family != "lab"] + OWN_LAB
pytestmark = pytest.mark.may_warn(
    "setting: subject.duration",
    "setting: subject.incident_start",
    "setting: subject.outage_start",
    "setting: subject.partition_start",
    "unsettled",
)


def same(a, b):
    return all(np.array_equal(a.array[name], b.array[name], equal_nan=True) for name in a.array.dtype.names)


def swept(workers=(1, 2), **more):
    subjects = {f"{n} workers": dl.setup(GRAPH, **SHOP, workers=n) for n in workers}
    return dl.sweep(CAMPAIGN, subject=subjects, experiments=FAULTS, runs=3, reps=2, keep="matrix", **more)


@pytest.mark.parametrize("model", MODELS, ids=lambda m: m.name)
def test_every_model_can_be_the_subject(model):
    small = {
        name: value
        for name, value in SMALL.items()
        if name in model.fields and value < (model.fields[name]["default"] or 0)
    }
    idle = resolve(model, small, check=False).idle
    subject = dl.setup(model, **{name: value for name, value in small.items() if name not in idle})
    metric = next(c["name"] for c in [model.column(model.headline[1]), *model.columns] if not c["choices"])
    last = dl.run(CAMPAIGN, subject=subject, metric=metric, runs=2, keep="evidence").tables["evidence"][-1]
    np.testing.assert_equal(float(dl.run_setup(subject, last["key"]).array[metric]), last["value"])


def test_the_text_is_exact_with_tables_samples_and_mixtures():
    direct, text = dl.run(GRAPH, **SHOP), dl.setup(GRAPH, **SHOP)
    again = dl.run_setup(text, f"{direct.data.key:x}")
    assert again.fingerprint == direct.fingerprint and same(again, direct)
    assert dl.setup(text) == text == dl.setup(GRAPH, dl.changes(**SHOP))


def test_changes_set_multiply_append_and_reach_cells():
    base = dl.setup(
        GRAPH, arrival_rate=30, workers=3, topology="name=a, calls=b.c; name=b.c", faults=SHOP["faults"]
    )
    crash = dl.faults(dl.fault("crash", node=0, at=1))
    changed = dl.setup(base, "arrival_rate *= 1.5, topology.b.c.workers*=2, topology.0.timeout=none", crash)
    assert changed == dl.setup(
        GRAPH, arrival_rate=45, workers=3, topology="name=a, calls=b.c, timeout=none; name=b.c, workers=6",
        faults=SHOP["faults"] + "; kind=crash, node=0, time=1",
    )  # fmt: skip


def test_sweeps_are_saved_joined_resumed_and_replayed(tmp_path):
    whole = swept()
    whole.save(tmp_path / "a.npz")
    resumed = [swept(checkpoint=tmp_path / "a.sqlite") for _ in range(2)]
    joined = dl.join(swept([1]), swept([2]))
    for other in (dl.load(tmp_path / "a.npz"), pickle.loads(pickle.dumps(whole)), joined, *resumed):
        assert same(other, whole)
        assert same(other.replay(point=1, rep=1), whole.replay(point=1, rep=1))
    assert same(swept(executor="processes", threads=1), whole)
    assert len(whole._repr_html_()) < 50_000


def test_a_checkpoint_notices_another_subject(tmp_path):
    call = {"runs": [2, 3], "reps": 2, "checkpoint": tmp_path / "a.sqlite"}
    dl.sweep(CAMPAIGN, subject=f"{GRAPH}(jobs=10)", **call)
    with pytest.warns(dl.DistlabWarning, match="can reuse: subject"):
        dl.sweep(CAMPAIGN, subject=f"{GRAPH}(jobs=20)", **call)


def test_recipe_and_command_line(capsys):
    subject, fault = f"{GRAPH}(jobs=50, topology=(name=a, calls=b; name=b))", "workers=1, queue=1"
    run = dl.run(CAMPAIGN, subject=subject, fault=fault, experiments=FAULTS, runs=3, keep="matrix")
    assert run_recipe(run.recipe).fingerprint == run.fingerprint
    assert dl.run(CAMPAIGN, **run.params | {"experiments": FAULTS}).fingerprint == run.fingerprint
    effect = dl.run(CAMPAIGN, subject=subject, fault=fault).metrics["effect"]
    for verb, text in (
        (["run"], fault),
        (["sweep", "--reps=1"], fault),
        (["sweep", "--reps=1"], f"({fault}),none"),
    ):
        assert (
            main([verb[0], CAMPAIGN, f"subject={subject}", f"fault={text}", *verb[1:], "--format=json"]) == 0
        )
        assert json.dumps(effect) in capsys.readouterr().out
    assert main(["replay", subject, "key=1f"]) == 0
    assert f"{dl.run_setup(subject, '1f').fingerprint:016x}" in capsys.readouterr().out


def test_a_registered_model_can_be_the_subject():
    subject = dl.setup(probe.register(), rate=2, jobs=10)
    assert dl.run(CAMPAIGN, subject=subject, fault="rate*=3", metric="total").metrics["effect"] == 40


@pytest.mark.parametrize("budget", [{"steps": 5000}, {"memory": 2_000_000}])
def test_inner_runs_share_the_budget(budget):
    subject = "queueing.station(jobs=1000)" if "steps" in budget else "sharding.hash_placement(nodes=9000)"
    metric = dl.models()[subject.partition("(")[0]].main_column
    with pytest.raises(dl.BudgetError):
        dl.run(CAMPAIGN, subject=subject, metric=metric, budget=budget)


@pytest.mark.interrupt
@pytest.mark.parametrize("jobs", [1, 10**10])
def test_ctrl_c_stops_short_and_long_inner_runs(jobs):
    with interrupts.heard(), pytest.raises(KeyboardInterrupt):
        threading.Timer(0.1, os.kill, (os.getpid(), signal.SIGINT)).start()
        dl.run(CAMPAIGN, subject=f"{GRAPH}(jobs={jobs})", runs=10**7, control="rest")


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"subject": "services.grahp"}, "did you mean 'services.graph'"),
        ({"subject": f"{GRAPH}(wrokers=2)"}, "subject: .*did you mean 'workers'"),
        ({"subject": f"{GRAPH}(workers=2"}, "matching"),
        ({"subject": f"{GRAPH}(service=samples(1ms x))"}, "service: sample 1"),
        ({"subject": f"{GRAPH}(service=samples(1ms inf))"}, "service"),
        ({"subject": None}, "dl.setup"),
        ({"subject": "x" * (8 << 20)}, "fewer samples"),
        ({"subject": f"{CAMPAIGN}(metric=effect, subject=" * 4 + GRAPH + ")" * 4}, "nested more than 4"),
        ({"fault": "workers=0"}, "fault: workers = 0 is outside"),
        ({"fault": "wait_for=1, wait_for*=0"}, "wait_for = 0 is outside"),
        ({"fault": "workers+=1"}, "not a table"),
        ({"fault": "service*=2"}, "not a number"),
        ({"fault": "timeout=none, timeout*=2"}, "no value to multiply"),
        ({"fault": "topology.db.workers=1"}, "no row .* 'db'"),
        ({"fault": "a\0"}, "NUL"),
        ({"fault": 3}, "must be text"),
    ],
)
def test_wrong_text_is_one_clear_error(given, message):
    with pytest.raises((ValueError, TypeError, KeyError, dl.BudgetError), match=message):
        dl.run(CAMPAIGN, **given)


def test_a_setup_in_place_of_a_model_is_told_what_to_call():
    setup = dl.setup("queueing.station", jobs=100)
    for call in (dl.run, dl.sweep):
        with pytest.raises(dl.UnknownNameError, match=r'got a setup.*dl.run_setup\(setup, "1"\)'):
            call(setup)
    assert dl.run_setup(setup, "1").params["jobs"] == 100
