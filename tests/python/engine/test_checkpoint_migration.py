"""Files of earlier formats are converted without loss, even if that is killed or the disk is full."""

import contextlib
import itertools
import os
import resource
import shutil
import signal
import sqlite3
import sys
import zlib
from pathlib import Path

import pytest

import distlab as dl
from distlab._base.digest import sum_of
from distlab._engine import checkpoint_file
from distlab._engine.row_store import RowStore
from distlab._stored import checkpoints

STORED = Path(__file__).resolve().parents[2] / "stored"
sys.path.insert(0, str(STORED))

import cases
import checkpoint_calls

pytestmark = [
    pytest.mark.filterwarnings("ignore:.*use of fork", "error:checkpoint", "ignore:.*did not record"),
    pytest.mark.usefixtures("uncorrected_station"),
]

FILES = {
    "checkpoints/finished.sqlite": cases.CHECKPOINTS["finished"]["call"],
    "checkpoints_2/station.sqlite": {"arrival_rate": [50, 80], "jobs": 40, "reps": 2, "seed": 3},
    "checkpoints_3/station.sqlite": checkpoint_calls.STATION,
}


def read_folder(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir()}


@pytest.mark.parametrize("file", ["3/station", "3/policy", "4/station"])
def test_a_stored_file_is_read_as_it_is_and_serves_a_larger_sweep(file, tmp_path):
    path = shutil.copy(STORED / f"checkpoints_{file}.sqlite", tmp_path)
    sweep = getattr(checkpoint_calls, file[2:])
    before = read_folder(tmp_path)
    stored = dl.load(path)
    assert read_folder(tmp_path) == before
    resumed = sweep(checkpoint=path, reps=4)
    assert resumed.reused == 6
    assert resumed.array["latency_mean"].tolist() == sweep(reps=4).array["latency_mean"].tolist()
    assert dl.load(path, call=1).array.tobytes() == stored.array.tobytes()


def test_an_edit_before_the_conversion_can_be_undone(tmp_path):
    path = shutil.copy(STORED / "checkpoints_3/policy.sqlite", tmp_path)
    with pytest.warns(dl.DistlabWarning, match="^checkpoint"):
        assert checkpoint_calls.policy(limit=2, checkpoint=path).reused == 0
    assert checkpoint_calls.policy(checkpoint=path).reused == 6


def test_the_rows_of_a_cluster_are_read_and_kept_but_not_reused(tmp_path):
    path = shutil.copy(STORED / "checkpoints_3/cluster.sqlite", tmp_path)
    stored = dl.load(path)
    with pytest.warns(dl.DistlabWarning, match=r"with only labels for its values; dl.load\(.*call=1\) reads"):
        today = checkpoint_calls.cluster(checkpoint=path)
    assert today.reused == 0 and today.array["latency_mean"].tolist() == stored.array["latency_mean"].tolist()
    assert dl.load(path, call=1).array.tobytes() == stored.array.tobytes()


@pytest.mark.parametrize("foreign", [0, -1])
def test_a_file_that_mixes_two_experiments_is_outdated(foreign, tmp_path):
    path = shutil.copy(STORED / "checkpoints_3/station.sqlite", tmp_path)
    with RowStore(path) as store:
        (p0, p1, r0, r1), head, body = list(checkpoints.read_tasks(store.db))[foreign]
        metrics = dl.load(path).data.metrics.reshape(-1)
        utilisation = metrics["utilisation"][foreign].tobytes()
        changed = zlib.decompress(body).replace(utilisation, bytes(len(utilisation)))
        record = (p0, r0, p1 - p0, r1 - r0, head, zlib.compress(changed))
        checksum = sum_of(*record)
        store.db.execute("REPLACE INTO tasks VALUES (?, ?, ?, ?, ?, ?, ?)", (*record, checksum))
    with pytest.warns(dl.DistlabWarning, match="6 outdated rows"):
        assert checkpoint_calls.station(checkpoint=path, reps=3).reused == 0


def test_a_study_of_the_release_runs_nothing_again(tmp_path, monkeypatch):
    folder = shutil.copytree(STORED / "checkpoints_3/study", tmp_path / "study")
    monkeypatch.setattr("distlab._engine.executor.run_task", None)
    resumed = str(checkpoint_calls.study(checkpoint=folder))
    assert resumed.partition("\nWarning: checkpoint")[0] == str(checkpoint_calls.study())  # it lacks a metric


def kill_at_statement(number):
    """Kill this process at a statement of SQLite, whose small cache makes it write before it commits."""
    connect = sqlite3.connect
    counter = itertools.count()

    def connect_and_count(*arguments, **options):
        db = connect(*arguments, **options)
        db.execute("PRAGMA cache_size = 1")
        db.set_trace_callback(count)
        return db

    def count(statement):
        if not statement.startswith(("SELECT", "--")) and next(counter) == number:
            os.kill(os.getpid(), signal.SIGKILL)

    sqlite3.connect = connect_and_count


def limit_disk(pages):
    resource.setrlimit(resource.RLIMIT_FSIZE, (pages * 4096, pages * 4096))


def kill_in_write(pages):
    """Let the system end this process within the write that passes a size, also in the middle of a commit."""
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    limit_disk(pages)


@pytest.mark.parametrize("obstruct", [kill_at_statement, limit_disk, kill_in_write])
@pytest.mark.parametrize("file", FILES)
def test_a_conversion_that_is_stopped_at_any_moment_loses_nothing(file, obstruct, tmp_path):
    def sweep(path):
        return dl.sweep(cases.STATION, checkpoint=path, threads=1, **FILES[file])

    expected = sweep(shutil.copy(STORED / file, tmp_path)).array
    for moment in range(100):
        folder = tmp_path / str(moment)
        folder.mkdir()
        path = shutil.copy(STORED / file, folder)
        if (child := os.fork()) == 0:
            status = 2
            try:
                obstruct(moment)
                sweep(path)
                status = 0
            except (OSError, dl.DistlabWarning) as error:
                status = 1 if "cannot be written" in str(error) else 2
            finally:
                os._exit(status)
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        assert status in (0, 1, -signal.SIGKILL, -signal.SIGXFSZ)
        before = read_folder(folder)
        needs_its_call = file.startswith("checkpoints/")
        with contextlib.suppress(ValueError) if needs_its_call else contextlib.nullcontext():
            assert dl.load(path).array.tobytes() == expected.tobytes()
        assert read_folder(folder) == before
        resumed = sweep(path)
        assert resumed.reused == expected.size and resumed.array.tobytes() == expected.tobytes()
        assert checkpoint_file.look(path) == checkpoint_file.FORMAT
        if status == 0:
            break
    assert status == 0 and moment > 8
