"""Every class and function of a release can be imported by the path that its pickles contain.

`released_names.txt` lists them. A private function that is gone may leave the list, unless a `__reduce__` of
that release names it: then an old pickle does.
"""

import dataclasses
import pickle
import re
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest

import distlab as dl
from distlab._inputs import provenance
from distlab._inputs.call import resolve
from distlab._stored import released_text

TEXT = (Path(__file__).parent / "released_names.txt").read_text()
RELEASED = {
    line.partition(":")[0]: line.partition(":")[2].split()
    for line in re.sub(r"\n +", " ", TEXT).strip().split("\n")
}


@pytest.mark.parametrize("module", RELEASED)
def test_released_paths_work(module):
    home = import_module(module)
    for name in RELEASED[module]:
        assert callable(getattr(home, name)), f"{module}.{name}"


def test_a_pickle_by_the_old_path():
    """The first thing that a fresh process does with distlab is to read such a pickle."""
    new = pickle.dumps(dl.exponential(2), 0)
    old = new.replace(b"distlab._inputs.distribution", b"distlab._distribution")
    assert b"distlab._distribution" in old and b"_inputs" not in old
    code = "import pickle, sys; print(pickle.loads(sys.stdin.buffer.read()))"
    out = subprocess.run([sys.executable, "-c", code], input=old, capture_output=True, check=True).stdout
    assert out.decode().strip() == str(dl.exponential(2))


def test_names_that_never_were():
    with pytest.raises(ModuleNotFoundError, match="distlab._nothing"):
        import_module("distlab._nothing")
    with pytest.raises(ImportError, match="nothing"):
        from distlab._run import nothing  # noqa: F401


def test_a_package_that_replaced_a_module():
    """It has the names of that module, its own modules, and nothing else."""
    from distlab._studies.whatif import WhatIf, study

    assert WhatIf is study.WhatIf is dl.WhatIf
    assert not hasattr(import_module("distlab._studies.whatif"), "nothing")


def test_a_stored_program_runs():
    subprocess.run([sys.executable, Path(__file__).parents[1] / "stored/program_0_2_0.py"], check=True)


def test_a_new_program_loads_nothing_that_is_only_kept():
    code = "import sys, distlab as dl; str(dl.sweep('queueing.station', reps=2)); print(*sys.modules)"
    loaded = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout
    assert "distlab._outputs" in loaded and "distlab._legacy" not in loaded


def test_a_fit_that_0_2_0_has_pickled_predicts_as_it_did():
    """It has varied `service.sigma` of queueing.station."""
    fit = pickle.loads((Path(__file__).parents[1] / "stored/fit_0_2_0.pickle").read_bytes())
    assert re.search(r"12\.4 ms \(.*\) +80 ms \(", str(fit.predict(arrival_rate=40)))


def test_a_new_parameter_keeps_the_hash_that_names_the_checkpoints_of_studies():
    """The file has the released hashes of the defaults."""
    for line in (Path(__file__).parents[1] / "stored/params_hashes.txt").read_text().splitlines():
        name, released = line.split()
        plan = resolve(name, {}, check=False)
        found = released_text.released_hash(plan.model, plan.rows.reshape(-1), plan.pool)
        assert found.startswith(released), f"{name}: list a new parameter in ADDED of _stored/releases.py"


def test_a_new_column_keeps_that_hash():
    run = dl.run("services.graph", jobs=200, topology="name=retry, workers=3")
    assert released_text.released_hash(run.model, run.data.rows, run.data.pool).startswith("0269541a5b4a34a1")


@pytest.mark.parametrize(
    ("model", "table", "released"),
    [
        ("observability.trace_pipeline", {"topology": "name=a, calls=b; name=b"}, "af6bc62573cba7a7"),
        ("queueing.network", {"stations": "name=a, servers=2; name=b"}, "823dcb1ccc89fbfa"),
        ("queueing.station", {"classes": "share=1;share=2"}, "a4fa4d11c3550eb8"),
        ("consensus.raft", {"links": "from=0,to=1,delay=3ms"}, "8bea377a3730a744"),
    ],
)
def test_tables_with_new_columns_keep_the_hash_of_0_3_0(model, table, released):
    plan = resolve(model, table, check=False)
    assert released_text.released_hash(plan.model, plan.rows.reshape(-1), plan.pool).startswith(released)


def test_a_scene_that_was_pickled_before_its_model_gained_a_parameter():
    source = dl.run("queueing.station", jobs=50).show()._source
    older = source.row[[name for name in source.row.dtype.names if name != "shed"]]
    assert pickle.loads(pickle.dumps(dataclasses.replace(source, row=older))).about() == source.about()


def test_a_new_parameter_counts_in_the_hash_when_it_is_set():
    settings = [{}, {"state_per": "caller"}, {"retry": dl.policies.retry.Retries}]
    settings += [{"topology": f"name=a{cell}"} for cell in ("", ", state_per=service", ", retry=backoff")]
    plans = [resolve("services.graph", given) for given in settings]
    for make_hash in (provenance.params_hash, released_text.released_hash):
        assert len({make_hash(p.model, p.rows.reshape(-1), p.pool) for p in plans}) == len(plans)


def test_an_axis_with_the_name_of_a_new_parameter_keeps_its_numbers():
    attempts = dl.axis("retry", [1, 2, 8], lambda n: {"max_attempts": n})
    sweep = dl.sweep("services.graph", attempts, error_probability=0.1, jobs=200, reps=1)
    assert not sweep.field("retry").choices
