"""Checkpoints of other builds and of format 1: taken when they agree with this build, else run again."""

from __future__ import annotations

import contextlib
import json
import shutil
import sqlite3
import sys
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import distlab as dl
from distlab import cli
from distlab._engine import calls, checkpoint, executor
from distlab._stored import format1
from former_defaults import FORMER
from growing import NAME, become

STORED = Path(__file__).resolve().parents[2] / "stored"
sys.path.insert(0, str(STORED))

import cases

import make
from test_stored import EXPECTED, LAYOUTS, again, lost, without_hashes

CALL = {"order": ["first", "last"], "keep": {"load": 5, "jobs": None}, "reps": 4, "seed": 3}
OLD_COLUMNS = ("length_mean", "length_p99", "total", "code")

# The former defaults of those parameters that the stored checkpoint has.
STORED_RAFT = {
    name: FORMER["consensus.raft"][name]
    for name in (
        "batch", "pipeline", "pipeline_bytes", "uncommitted_bytes", "storage", "log_capacity",
        "snapshot_every", "chunk_bytes", "nodes", "processing", "ordering", "read_fraction", "op_timeout",
    )
}  # fmt: skip


@pytest.fixture
def ran(monkeypatch: pytest.MonkeyPatch) -> list[tuple[int, int]]:
    """The rows that a sweep runs because they are not in its file: (point, rep)."""
    inner, seen = executor.run_task, []

    def noted(task: dict[str, Any]) -> Any:
        p0, p1, r0, r1 = task["where"]
        seen.extend((p, r) for p in range(p0, p1) for r in range(r0, r1))
        return inner(task)

    monkeypatch.setattr(executor, "run_task", noted)
    return seen


def another_build(monkeypatch: pytest.MonkeyPatch) -> None:
    """From now on this is another build than the one that wrote the files so far."""
    monkeypatch.setattr(calls, "identify_build", lambda: "feedfeedfeedfeed")


def entries(path: Path) -> dict[str, Any]:
    db = sqlite3.connect(path)
    try:
        return dict(db.execute("SELECT name, value FROM sweep")) | {
            "format": db.execute("PRAGMA user_version").fetchone()[0]
        }
    finally:
        db.close()


# Format 1


@pytest.mark.may_warn("outdated: did not record unanswered")
@pytest.mark.usefixtures("uncorrected_station")
@pytest.mark.parametrize("name", [name for name in cases.CHECKPOINTS if name not in ("raft", "exact")])
def test_the_call_that_made_it_opens_a_file_of_format_1(
    name: str, tmp_path: Path, ran: list[tuple[int, int]]
) -> None:
    path, about = tmp_path / "old.sqlite", cases.CHECKPOINTS[name]
    shutil.copy(STORED / "checkpoints" / f"{name}.sqlite", path)
    held = {(p, r) for p0, r0, n, m in EXPECTED["checkpoints"][name]["held"] for p in range(p0, p0 + n)
            for r in range(r0, r0 + m)}  # fmt: skip
    expected = EXPECTED["checkpoints"][name]["result"]
    expected = without_hashes(expected)
    del expected["provenance"]["distlab"]
    for _ in range(2):
        result = dl.sweep(about["model"], checkpoint=path, threads=1, **about["call"])
        assert lost(expected, again(make.told(result))) == []
    assert not held & set(ran) and held | set(ran) == set(np.ndindex(result.points, result.reps))
    assert entries(path)["format"] == checkpoint.FORMAT and not set(entries(path)) & {"layout", "build"}
    loaded = dl.load(path)
    assert lost(expected, again(make.told(loaded))) == []


def test_rows_that_differ_in_their_last_bit_are_outdated(tmp_path: Path) -> None:
    path = shutil.copy(STORED / "checkpoints" / "exact.sqlite", tmp_path)
    model, call = cases.CHECKPOINTS["exact"].values()
    with pytest.warns(dl.DistlabWarning, match="3 outdated rows"):
        result = dl.sweep(model, checkpoint=path, **call)
    assert result.array.tobytes() == dl.sweep(model, **call).array.tobytes()
    expected = without_hashes(EXPECTED["checkpoints"]["exact"]["result"])
    assert lost(expected, again(make.told(dl.load(path, call=1)))) == []


@pytest.mark.may_warn("event: still open when a run ended", "unsettled")
def test_rows_with_raft_s_probe_in_their_metrics_are_not_continued(tmp_path: Path) -> None:
    """The stored files measured it, so their rows and today's do not belong in one result."""
    second = {"nodes": 3, "clients": 2, "client_pace": 40, "duration": 0.5, "warmup": 0.1, "heal_time": 0.2,
              "loss": [0, 0.1], "reps": 3, "seed": 3}  # fmt: skip
    for folder, call in (("checkpoints", cases.CHECKPOINTS["raft"]["call"]), ("checkpoints_2", second)):
        path = Path(shutil.copy(STORED / folder / "raft.sqlite", tmp_path / f"{folder}.sqlite"))
        former = FORMER["consensus.raft"] if path.stem == "checkpoints_2" else STORED_RAFT
        with pytest.warns(dl.DistlabWarning, match="outdated row"):
            result = dl.sweep("consensus.raft", checkpoint=path, threads=1, **former | call)
        assert result.reused == 0 and not result.unrecorded
    old = dl.load(tmp_path / "checkpoints_2.sqlite", call=1)
    assert old.reps == 2 and (old.array["throughput"] > 0).all()


def test_outdated_rows_of_format_1_can_be_read(tmp_path: Path) -> None:
    path, about = tmp_path / "old.sqlite", EXPECTED["checkpoints"]["raft"]
    shutil.copy(STORED / "checkpoints" / "raft.sqlite", path)
    call = STORED_RAFT | cases.CHECKPOINTS["raft"]["call"]
    with pytest.warns(dl.DistlabWarning, match=r"1 outdated row,.*dl\.load\(.*old\.sqlite., call=1\) reads"):
        dl.sweep("consensus.raft", checkpoint=path, threads=1, **call)
    old = dl.load(path, call=1)
    assert old.provenance["distlab"] == EXPECTED["version"]
    assert about["held"] == [[0, 0, 1, 1]]
    for name in ("latency_mean", "throughput", "latency_p99"):
        assert old.array[name][0, 0] == float(about["result"]["metrics"][name][0][0])


@pytest.mark.may_warn("outdated: did not record unanswered")
@pytest.mark.usefixtures("uncorrected_station")
def test_a_file_of_format_2_is_read_and_continued(tmp_path: Path, ran: list[tuple[int, int]]) -> None:
    path, model, call = tmp_path / "old.sqlite", "queueing.station", {"arrival_rate": [50, 80], "jobs": 40}
    shutil.copy(STORED / "checkpoints_2" / "station.sqlite", path)
    known = dl.sweep(model, reps=3, seed=3, **call)
    ran.clear()
    old = dl.load(path)
    recorded = [n for n in known.array.dtype.names if n not in old.unrecorded]  # later versions have more
    for column in recorded:
        assert old.array[column].tobytes() == known.array[column][..., :2].tobytes()
    more = dl.sweep(model, reps=3, seed=3, checkpoint=path, threads=1, **call)
    assert all(more.array[column].tobytes() == known.array[column].tobytes() for column in recorded)
    assert set(ran) == {(0, 2), (1, 2)}
    assert entries(path)["format"] == checkpoint.FORMAT


def test_format_1_needs_its_call(tmp_path: Path) -> None:
    path = tmp_path / "old.sqlite"
    shutil.copy(STORED / "checkpoints" / "half.sqlite", path)
    before, call = path.read_bytes(), cases.CHECKPOINTS["half"]["call"]
    with pytest.raises(
        ValueError, match="has format 1, which does not contain the parameters; repeat the call"
    ):
        dl.load(path)
    for more, words in (
        ({"seed": 4}, "seed is 3 in the file and 4 in this call"),
        ({"jobs": 41}, "jobs is 40 in the file and 41 in this call"),
        ({"servers": 2}, "servers is 1 in the file and 2 in this call"),
    ):
        with pytest.raises(ValueError, match=f"belongs to another sweep: {words}"):
            dl.sweep(cases.STATION, checkpoint=path, **{**call, **more})
    assert path.read_bytes() == before


def test_the_layouts_of_format_1_are_those_that_were_released() -> None:
    for name, known in format1._parsed().items():
        then = LAYOUTS["models"][name]
        pairs = [(then["metrics_dtype"], known["metrics"])]
        pairs += [(rows, known["outputs"][table]) for table, rows in then["outputs_dtype"].items()]
        pairs += [(rows, known["inputs"][table]) for table, rows in then["inputs_dtype"].items()]
        for fields, dtype in pairs:
            here = [[field, str(dtype[field]), dtype.fields[field][1]] for field in dtype.names]
            assert sorted(fields) == sorted(here)
    assert set(format1._parsed()) == set(LAYOUTS["models"])


# Other builds


def test_another_build_or_version_with_the_same_results(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, ran: list[tuple[int, int]]
) -> None:
    path = tmp_path / "sweep.sqlite"
    call = {"arrival_rate": [50, 90], "jobs": 100, "seed": 3}
    with monkeypatch.context() as patch:
        patch.setattr(dl._core, "VERSION", "0.0.9")
        first = dl.sweep(cases.STATION, checkpoint=path, reps=4, **call)
    another_build(monkeypatch)
    ran.clear()
    second = dl.sweep(cases.STATION, checkpoint=path, reps=4, **call)
    assert not ran and second.array.tobytes() == first.array.tobytes() and second.remarks == []
    assert second.provenance["distlab"] == dl.__version__
    compared = path.read_bytes()
    dl.sweep(cases.STATION, checkpoint=path, reps=4, **call)
    assert path.read_bytes() == compared


def test_other_results_are_not_mixed_in(tmp_path: Path) -> None:
    """A defect was mended in the model: its rows do not belong beside the old ones."""
    path = tmp_path / "sweep.sqlite"
    become(1)
    first = dl.sweep(NAME, checkpoint=path, **CALL)
    become(3)
    with pytest.warns(dl.DistlabWarning, match=r"8 outdated rows.*length_mean: saved .*, now .* at point"):
        mended = dl.sweep(NAME, checkpoint=path, **CALL)
    assert mended.array.tobytes() == dl.sweep(NAME, **CALL).array.tobytes()
    become(1)
    undone = dl.sweep(NAME, checkpoint=path, **CALL)
    assert undone.reused == 8 and undone.array.tobytes() == first.array.tobytes()


def test_a_model_that_grew_goes_on(tmp_path: Path, ran: list[tuple[int, int]]) -> None:
    """Rows of two layouts in one file; what only the later ones have is not recorded."""
    path = tmp_path / "sweep.sqlite"
    become(1)
    dl.sweep(NAME, checkpoint=path, **CALL)
    become(2)
    ran.clear()
    with pytest.warns(dl.DistlabWarning, match="did not record done, late, size and share.*a new file"):
        both = dl.sweep(NAME, checkpoint=path, **{**CALL, "reps": 6})
    assert sorted(ran) == [(p, r) for p in range(2) for r in (4, 5)]
    alone = dl.sweep(NAME, **{**CALL, "reps": 6})
    for column in OLD_COLUMNS:
        assert both.array[column].tobytes() == alone.array[column].tobytes()
    assert (
        "done" in both.unrecorded and np.isnan(both.array["done"]).all() and "rest" not in both.series["load"]
    )
    assert both.series["load"]["load"].tobytes() == alone.series["load"]["load"].tobytes()
    orders = both.model.outputs["jobs"]["columns"][2]["choices"]
    assert "end" not in both.tables["jobs"].dtype.names
    assert [orders[k] for k in np.unique(both.tables["jobs"]["order"])] == ["first", "last"]
    assert both.tables["jobs"]["order"].tolist() == alone.tables["jobs"]["order"].tolist()
    loaded = dl.load(path)
    assert loaded.array.tobytes() == both.array.tobytes() and loaded.unrecorded == both.unrecorded
    for result in (both, loaded):
        assert "the metrics done, late, size and share (not recorded)" in result.remarks[0]
    with pytest.warns(dl.DistlabWarning, match="copies is 1 in the file and 2 in this call"):
        dl.sweep(NAME, checkpoint=path, copies=2, **CALL)
    total = alone.array["total"].tobytes()
    become(1)
    old = dl.sweep(NAME, checkpoint=path, **{**CALL, "reps": 6})
    assert old.array["total"].tobytes() == total and "leaves out metric done" in old.remarks[-1]


# Without the call


def test_a_checkpoint_opens_without_its_call(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "sweep.sqlite"
    whole = cases.sweep_station
    load = dl.axis("load_factor", [0.4, 0.8], lambda x: {"arrival_rate": 100 * x}, doc="Offered load.")
    dists = {"short": "5ms", "measured": cases.samples()}
    how = {"jobs": 12, "reps": 2, "seed": 3, "method": "events", "keep": {"queue_length": 4, "jobs": None}}
    made = dl.sweep(cases.STATION, load, service=dists, checkpoint=path, **how)
    assert whole().dims == made.dims
    loaded = dl.load(path)
    assert make.told(loaded) == make.told(made) and loaded.remarks == []
    assert loaded.replay(3, 1).array.tobytes() == made.array.reshape(4, 2)[3, 1].tobytes()
    assert cli.main(["export", str(path), str(tmp_path / "sweep.csv")]) == 0
    assert cli.main(["replay", str(path), "--point", "3", "--rep", "1"]) == 0
    assert "the same result" in capsys.readouterr().out
    assert len((tmp_path / "sweep.csv").read_text().splitlines()) == 9


def test_an_unfinished_one_has_what_is_there(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path, call = tmp_path / "sweep.sqlite", {"arrival_rate": [50, 90], "jobs": 40, "reps": 3}
    make.checkpoint(path, cases.STATION, call, half=1)
    part, whole = dl.load(path), dl.sweep(cases.STATION, **call)
    held = ~np.isnan(part.array["latency_mean"])
    assert 0 < held.sum() < 6 and f" {held.sum()} of 6 rows " in part.remarks[0]
    assert part.array[held].tobytes() == whole.array[:, : held.shape[1]][held].tobytes()
    assert {f["code"] for f in part.failures} == {"UNFINISHED"} and len(part.failures) == (~held).sum()
    assert cli.main(["replay", str(path), "--point", "1"]) == 2 and "not finished" in capsys.readouterr().err
    make.checkpoint(tmp_path / "none.sqlite", cases.STATION, call, half=0)
    with pytest.raises(ValueError, match="has no finished rows yet"):
        dl.load(tmp_path / "none.sqlite")


def test_what_a_file_says_of_itself(tmp_path: Path) -> None:
    """Everything that is needed to read it without distlab: names, types, places, numbers of choices."""
    path = tmp_path / "sweep.sqlite"
    dl.sweep(cases.STATION, checkpoint=path, jobs=[10, 20], reps=2, keep="jobs")
    there = entries(path)
    (layout,) = (json.loads(text) for name, text in there.items() if name.startswith("layout "))
    assert ["share", "f8"] != layout["metrics"]["fields"][0] and there["model"] == cases.STATION
    assert layout["names"]["outputs"]["jobs"]["outcome"][0] == "served"
    with contextlib.closing(sqlite3.connect(path)) as db:
        call = json.loads(db.execute("SELECT about FROM calls").fetchone()[0])
    assert (call["keep"], call["steps"], call["memory"]) == ({"jobs": True}, 0, 0)
