"""Sweeps of clusters that release 0.4.0 has stored load whole. They are not replayed, joined or reused."""

import contextlib
import pickle
import re
import shutil
import sqlite3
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
# The release left out requests that were lost before the end, and found a run without a workload valid.
CORRECTED = {
    "built_in": {"availability", "success_ratio"},
    "networks": {"availability", "success_ratio"},
    "workloads": {"valid", "is_valid", "verdict_code"},
}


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


def released_table(path):
    """The table that the release printed, with today's names and one more column, `verdict_code`."""
    text = path.read_text().replace("client_rate", "client_pace")
    text = text.replace("broken  –               –      ", "broken  –               unknown")  # is_valid
    return re.sub(r"\d+(?= columns)", lambda count: str(int(count[0]) + 1), text)


def assert_same(first, second):
    assert np.array_equal(first.fingerprints, second.fingerprints)
    for name in first.array.dtype.names:
        assert np.array_equal(first.array[name], second.array[name], equal_nan=True), name


def assert_same_but_corrected(saved, today, kind):
    if kind in CORRECTED:
        old, new = saved.array, today.array
        changed = {name for name in old.dtype.names if not np.array_equal(old[name], new[name], True)}
        assert changed == CORRECTED[kind]
    else:
        assert_same(saved, today)


@pytest.mark.may_warn("left_out", "flat_axis")
@pytest.mark.parametrize("kind", KINDS)
def test_a_file_has_the_released_table_and_the_numbers_of_today(stored, program, kind, tmp_path):
    saved = dl.load(stored / f"{kind}.npz")
    assert_same_but_corrected(saved, program["sweep"](kind), kind)
    saved.save(tmp_path / "again.npz")
    released = released_table(stored / f"{kind}.txt").splitlines()
    for result in (saved, dl.load(tmp_path / "again.npz"), pickle.loads(pickle.dumps(saved))):
        lines = str(result).splitlines()
        without_new_remarks = [line for line in lines if not line.startswith(NEW_REMARKS)]
        if kind == "invariants":  # `violated` takes the place of `violations`, which a remark names
            assert without_new_remarks.pop(5).startswith("failures: violations 1 at the worst point")
            assert result["violations"].tolist() == result["violated"].tolist() == [0, 1]
            for row in (3, 2, 1):
                label, *cells, _ = re.split("  +", without_new_remarks[row])
                old_label, _, *old_cells = re.split("  +", released[row])
                assert (label, cells) == (old_label, old_cells)
                without_new_remarks[row] = released[row]
        assert without_new_remarks == released


def test_settings_keep_their_labels(stored):
    settings = dl.load(stored / "integers.npz").params
    assert (settings["nodes"], settings["rule"]) == ("2 × Echo", "double")
    assert settings["faults"] == "table of 1 row"
    assert not [name for name in settings if name.endswith("_label")]


def test_an_axis_with_infinity_keeps_its_label():
    assert dl.load(STORED / "infinity.npz").coords["limit"].tolist() == ["1", "float"]


def test_a_pickle_has_the_released_table(stored):
    saved = pickle.loads((stored / "faults.pickle").read_bytes())
    assert str(saved).startswith(released_table(stored / "faults.txt"))


def test_what_needs_the_values_says_to_run_the_sweep_again(stored, program):
    saved = dl.load(stored / "integers.npz")
    new = program["sweep"]("integers", [3])
    for call in (
        lambda: saved.replay(0, 0),
        lambda: pickle.loads((stored / "faults.pickle").read_bytes()).replay(0, 0),
        lambda: program["make_cluster"]().replay(saved, 0, 0),
        lambda: dl.join(saved, new),
        lambda: dl.join(new, saved),
        lambda: dl.grow(saved, Slowness=[3]),
    ):
        with pytest.raises(
            ValueError, match=r"0\.4\.0 or earlier stored this sweep of a cluster.*run it again"
        ):
            call()


@pytest.mark.may_warn("left_out", "flat_axis")
@pytest.mark.parametrize("kind", KINDS)
def test_a_checkpoint_keeps_its_rows_beside_new_ones(stored, program, kind, tmp_path):
    path = shutil.copy(stored / f"{kind}.sqlite", tmp_path)
    saved = dl.load(stored / f"{kind}.npz")
    assert_same(dl.load(path, call=1), saved)
    with pytest.warns(dl.DistlabWarning, match="no row that this sweep can reuse|outdated rows"):
        again = program["sweep"](kind, checkpoint=path)
    assert again.reused == 0
    assert_same_but_corrected(saved, again, kind)
    assert_same(dl.load(path, call=1), saved)


def test_a_checkpoint_without_common_random_numbers_refuses_no_sweep(stored, program, tmp_path):
    path = shutil.copy(stored / "text.sqlite", tmp_path)
    with contextlib.closing(sqlite3.connect(path)) as database, database:
        database.execute("INSERT INTO sweep VALUES ('grid 1', '1')")  # as a sweep with crn=False writes it
    with pytest.warns(dl.DistlabWarning, match="no row that this sweep can reuse"):
        assert program["sweep"]("text", checkpoint=path, crn=False).reused == 0


def test_a_study_leaves_its_old_checkpoints_alone(stored, program, tmp_path):
    pytest.importorskip("scipy")
    folder = shutil.copytree(stored / "study", tmp_path / "study")
    before = {path: path.read_bytes() for path in folder.iterdir()}
    program["study"](checkpoint=folder)
    for path, content in before.items():
        assert path.read_bytes() == content and dl.load(path).points
