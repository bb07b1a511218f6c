"""Sweeps of clusters that release 0.4.0 has stored still load, replay, join and serve as checkpoints."""

import contextlib
import pickle
import shutil
import sqlite3
import sys
import tarfile
from pathlib import Path

import numpy as np
import pytest

import distlab as dl

STORED = Path(__file__).parents[2] / "stored" / "clusters_0_4_0"
KINDS = [
    *("integers", "fractions", "none", "text", "lists", "functions", "classes", "counts", "workloads"),
    *("invariants", "faults", "built_in", "means", "networks", "links", "masked", "kept", "derived"),
]
NEW_REMARKS = ("Counts are per run of", "Saved by distlab 0.4.0")
SAME_BYTECODE = pytest.mark.skipif(sys.version_info[:2] != (3, 11), reason="pickled classes hold bytecode")


@pytest.fixture(scope="module")
def stored(tmp_path_factory):
    folder = tmp_path_factory.mktemp("released")
    with tarfile.open(STORED / "stored.tar.xz") as archive:
        for member in archive:
            (folder / member.name).parent.mkdir(exist_ok=True)
            (folder / member.name).write_bytes(archive.extractfile(member).read())
    return folder


@pytest.fixture
def program():
    names = {"__name__": "__main__"}
    path = STORED / "program.py"
    exec(compile(path.read_text(), str(path), "exec"), names)  # noqa: S102 - the code is ours
    return names


def assert_same(first, second):
    assert np.array_equal(first.fingerprints, second.fingerprints)
    for name in first.array.dtype.names:
        assert np.array_equal(first.array[name], second.array[name], equal_nan=True), name


@pytest.mark.may_warn("left_out", "flat_axis")
@pytest.mark.parametrize("kind", KINDS)
def test_a_file_has_the_released_table_and_the_numbers_of_today(stored, program, kind, tmp_path):
    saved = dl.load(stored / f"{kind}.npz")
    assert_same(saved, program["sweep"](kind))
    saved.save(tmp_path / "again.npz")
    released = (stored / f"{kind}.txt").read_text().splitlines()
    for result in (saved, dl.load(tmp_path / "again.npz"), pickle.loads(pickle.dumps(saved))):
        lines = str(result).splitlines()
        without_new_remarks = [line for line in lines if not line.startswith(NEW_REMARKS)]
        assert without_new_remarks == released


def test_settings_keep_their_labels(stored):
    settings = dl.load(stored / "integers.npz").params
    assert (settings["nodes"], settings["rule"]) == ("2 × Echo", "double")
    assert settings["faults"] == "table of 1 row"
    assert not [name for name in settings if name.endswith("_label")]


def test_a_file_joins_with_networks_that_have_names_or_are_off(stored, program):
    _, values, further = program["AXES"]["networks"]
    saved = dl.load(stored / "networks.npz")
    new = program["sweep"]("networks", {"named": further, "usual": None})
    joined = dl.join(saved, new)
    assert joined.points == len(values) + 2
    assert joined.sel(network="named").fingerprints.tolist() == new.sel(network="named").fingerprints.tolist()


@pytest.mark.parametrize("kind", [kind for kind in KINDS if kind != "links"])
def test_a_cluster_replays_a_file(stored, program, kind):
    saved = dl.load(stored / f"{kind}.npz")
    name, values, _ = program["AXES"][kind]
    point = 0 if kind == "masked" else 1
    is_in_cluster = kind in ("functions", "classes", "invariants", "faults")  # no file can hold these values
    cluster = program["make_cluster"]().replace(**({name: values[point]} if is_in_cluster else {}))
    assert cluster.replay(saved, point, 1).fingerprint == saved.fingerprints[point, 1]


def test_a_replay_names_what_is_missing_or_edited(stored, program):
    saved = dl.load(stored / "functions.npz")
    with pytest.raises(ValueError, match="does not contain the code of the nodes"):
        saved.replay(0, 0)
    with pytest.raises(ValueError, match="this row has rule=square"):
        program["make_cluster"]().replay(saved, 1, 0)
    program["FACTOR"] = 3
    with pytest.warns(dl.DistlabWarning, match="FACTOR changed since the sweep"):
        assert program["make_cluster"]().replay(saved, 0, 0).fingerprint != saved.fingerprints[0, 0]


@SAME_BYTECODE
def test_a_pickle_replays_with_its_own_code(stored):
    # The pickled code names its source as clusters_0_4_0/program.py, which does not exist from here.
    saved = pickle.loads((stored / "faults.pickle").read_bytes())
    assert str(saved).startswith((stored / "faults.txt").read_text())
    assert saved.replay(1, 1).fingerprint == saved.fingerprints[1, 1]


@pytest.mark.may_warn("left_out", "flat_axis")
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("is_saved", [False, True], ids=["with code", "from a file"])
def test_a_file_joins_with_a_new_sweep(stored, program, kind, is_saved, tmp_path):
    _, values, further = program["AXES"][kind]
    saved = dl.load(stored / f"{kind}.npz")
    new = program["sweep"](kind, {"further": further} if kind in ("faults", "links", "none") else [further])
    if is_saved:
        new = dl.load(new.save(tmp_path / "new.npz"))
    if is_saved and kind in ("classes", "links"):
        with pytest.raises(ValueError, match="join it with a sweep that the unchanged cluster has made"):
            dl.join(saved, new)
        return
    whole = program["sweep"](kind, [*values, further])
    assert_same(dl.join(saved, new), whole)
    assert sorted(dl.join(new, saved).fingerprints.flat) == sorted(whole.fingerprints.flat)


@pytest.mark.may_warn("flat_axis")
def test_a_joined_sweep_is_saved_and_replayed(stored, program, tmp_path):
    dl.join(dl.load(stored / "text.npz"), program["sweep"]("text", ["other"])).save(tmp_path / "joined.npz")
    joined = dl.load(tmp_path / "joined.npz")
    assert joined.coords["style"].tolist() == ["plain", "a, b", "other"]
    assert program["make_cluster"]().replay(joined, 2, 1).fingerprint == joined.fingerprints[2, 1]


def test_parts_of_files_join(stored):
    first, second = (dl.load(stored / "integers.npz").sel(Slowness=[value]) for value in (1, 2))
    assert_same(dl.join(first, second), dl.load(stored / "integers.npz"))


EDITS = {
    "a function": lambda program: {"rule": program["square"]},
    "a number": lambda program: {"patience": 2},
    "a list": lambda program: {"steps": (2, 2)},
    "a table": lambda program: {"faults": program["pause"](0.02)},
    "no table": lambda program: {"faults": None},
    "a built-in parameter": lambda program: {"loss": 0.1},
    "an invariant": lambda program: {"invariants": [program["holds"]]},
    "the nodes": lambda program: {"nodes": 3},
    "a global value": lambda program: program.update(FACTOR=3) or {},
}


@pytest.mark.may_warn("flat_axis")
@pytest.mark.parametrize("edit", EDITS)
def test_an_edit_prevents_joining_and_reuse(stored, program, edit, tmp_path):
    cluster = program["make_cluster"]().replace(**EDITS[edit](program))
    new = program["sweep"]("text", ["other"], cluster)
    for part in (new, dl.load(new.save(tmp_path / "new.npz"))):
        with pytest.raises(ValueError, match="join: the parts "):
            dl.join(dl.load(stored / "text.npz"), part)
    path = shutil.copy(stored / "text.sqlite", tmp_path)
    with pytest.warns(dl.DistlabWarning, match="4 outdated rows|no row that this sweep can reuse"):
        assert program["sweep"]("text", cluster=cluster, checkpoint=path).reused == 0


@pytest.mark.may_warn("left_out", "flat_axis")
@pytest.mark.parametrize("kind", KINDS)
def test_a_checkpoint_reuses_its_rows(stored, program, kind, tmp_path):
    path = shutil.copy(stored / f"{kind}.sqlite", tmp_path)
    saved = dl.load(stored / f"{kind}.npz")
    assert_same(dl.load(path, call=1), saved)
    resumed = program["sweep"](kind, reps=3, checkpoint=path)
    assert resumed.reused == 4
    assert_same(resumed, program["sweep"](kind, reps=3))
    assert_same(dl.load(path), resumed)
    assert_same(dl.load(path, call=1), saved)


def test_released_rows_are_outdated_if_a_pause_or_restart_could_change_them(stored):
    from distlab._legacy.clusters.checkpoints import _was_corrected

    class Stamps(dl.Node):
        def on_echo(self, message):
            self.reply(message, "echo_ok", echo=self.now)

    class Echoes(dl.Node):
        def on_echo(self, message):
            self.reply(message, "echo_ok", echo=message["echo"])

    model = dl.load(stored / "faults.npz").model

    def is_outdated(node, kind):
        faults = dl.fault(kind, node=0, at=1, lasts=1)
        return _was_corrected(model, dl.Cluster([node] * 2, workload="echo", faults=faults))

    assert is_outdated(Stamps, "pause")
    assert is_outdated(Echoes, "crash")
    assert not is_outdated(Echoes, "pause")
    assert not is_outdated(Stamps, "isolate")


def test_points_are_recognised_call_by_call_and_after_an_edit_is_undone(stored, program, tmp_path):
    path = shutil.copy(stored / "integers.sqlite", tmp_path)
    second_call = dl.load(path, call=2)
    program["FACTOR"] = 3
    with pytest.warns(dl.DistlabWarning, match="2 outdated rows, because the code of FACTOR has changed"):
        assert program["sweep"]("integers", [1], checkpoint=path).reused == 0
    program["FACTOR"] = 2
    assert program["sweep"]("integers", [3, 1], checkpoint=path).reused == 4
    assert_same(dl.load(path, call=2), second_call)
    assert program["sweep"]("integers", [1, 2, 3], checkpoint=path).reused == 6
    assert_same(dl.load(path, call=2), second_call)


def test_a_study_reuses_its_checkpoints(stored, program, tmp_path):
    pytest.importorskip("scipy")
    folder = shutil.copytree(stored / "study", tmp_path / "study")
    before = {path.name: count_batches(path) for path in folder.iterdir()}
    program["study"](checkpoint=folder)
    assert {path.name: count_batches(path) for path in folder.iterdir()} == before


def count_batches(path):
    with contextlib.closing(sqlite3.connect(path)) as database:
        return database.execute("SELECT count(*) FROM batches").fetchone()[0]
