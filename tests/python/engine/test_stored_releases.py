"""The archives in tests/stored/releases open whole: results, checkpoints, pickles and histories."""

from __future__ import annotations

import contextlib
import json
import pickle
import re
import shutil
import sqlite3
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any

import pytest

import distlab as dl
from distlab._base.release import RELEASE
from distlab._inputs import setup_text
from distlab._outputs.design_parameters import fit_design
from distlab._stored import releases

STORED = Path(__file__).resolve().parents[2] / "stored"
sys.path.insert(0, str(STORED))

import release_calls

import make
from test_stored import lost

# Of the two releases with the number 0.1.0, this is the second. test_stored.py has the files of the first.
RELEASES = ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0"]
# Numbers that are computed when a pickle is printed, and by another method today: limits, and rounded times.
COMPUTED_ANEW = {
    ("0.1.0", "kafka"): {"0.16"},
    ("0.2.0", "solve"): {"0.038", "0.064"},
    ("0.2.0", "kafka"): {"0.16", "4.78", "30.9"},
}
INNER_RUN = "pickles/inner_run.pickle"
each_release = pytest.mark.parametrize("release", RELEASES)
# Their models have a higher results_version than in 0.5.0.
CORRECTED_SWEEPS = {"cluster", "components", "designs", "policy", "station"}
pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")  # said to whoever made the calls


@pytest.fixture(scope="module")
def stored(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with a folder for each release."""
    folder = tmp_path_factory.mktemp("releases")
    for release in RELEASES:
        with tarfile.open(STORED / "releases" / f"{release}.tar.xz") as archive:
            for member in archive:
                path = folder / release / member.name
                path.parent.mkdir(parents=True, exist_ok=True)
                content = archive.extractfile(member)
                assert content is not None
                path.write_bytes(content.read())
    return folder


def read_expected(folder: Path, part: str) -> dict[str, Any]:
    """Return what the release read from the files of a part."""
    text = (folder / "expected.json").read_text()
    if RELEASES.index(folder.name) < RELEASES.index("0.6.0"):
        text = text.replace("client_rate", "client_pace")
    expected = json.loads(text)
    chosen = {name: content for name, content in expected.items() if name.startswith(f"{part}/")}
    assert chosen
    return chosen


def as_json(content: Any) -> Any:
    return json.loads(json.dumps(content, default=str))


def is_result(content: Any) -> bool:
    return isinstance(content, dict)


def only_gained_old_defaults(loss: str) -> bool:
    """Whether a stored setup differs only in that it now begins with the defaults of its release."""
    texts = re.fullmatch(r".*?: '(\w+\.\w+\b.*)' became '(.*)'", loss)
    if texts is None:
        return False
    (model, then), (model_now, now) = map(setup_text.split, texts.groups())
    defaults = {f"{change.name}={change.before}" for change in releases.CHANGES if change.model == model}
    gained = [change for change in now if change not in then]
    return (model_now, now) == (model, (*gained, *then)) and {text for _, text in gained} <= defaults


def list_losses(name: str, then: Any, now: Any) -> list[str]:
    """Return the differences. Only a saved result holds its hashes; others compute them in today's way."""
    losses = lost(then, as_json(now), name)
    # 0.5.0 showed None as "" in the sweep of a cluster that 0.4.0 had stored.
    losses = [line for line in losses if not re.fullmatch(r".*/cluster_of_0_4_0.*: '' became None", line)]
    # 0.5.0 showed the default of a component's cold_start, which the graph had switched off.
    losses = [line for line in losses if line != f"{INNER_RUN}/params/cold_start: True became False"]
    # A class of nodes had a model of its own, whose writes always shared an fsync.
    renamed = r".*: 'nodes\.store\(node=(\S+)\)' became 'nodes\.cluster\(node_class=\1, storage=async\)'"
    losses = [line for line in losses if not re.fullmatch(renamed, line)]
    losses = [line for line in losses if not only_gained_old_defaults(line)]
    return [line for line in losses if name.endswith(".npz") or "_sha256" not in line]


def find_numbers(lines: list[str]) -> set[str]:
    return set(re.findall(r"\d+(?:\.\d+)?", "\n".join(lines)))


@each_release
@pytest.mark.parametrize("part", ["models", "results", "checkpoints", "histories"])
def test_a_file_says_what_it_said(stored: Path, release: str, part: str) -> None:
    losses = []
    for name, then in read_expected(stored / release, part).items():
        losses += list_losses(name, then, release_calls.read(stored / release / name))
    assert not losses, "\n".join(losses)


@each_release
def test_a_result_is_the_same_after_it_was_stored_again(stored: Path, release: str, tmp_path: Path) -> None:
    losses = []
    for name, then in read_expected(stored / release, "results").items():
        result = dl.load(stored / release / name)
        for copy in (dl.load(result.save(tmp_path / "again.npz")), pickle.loads(pickle.dumps(result))):
            losses += list_losses(name, then, release_calls.describe(copy))
            assert str(copy) == str(result), name
    assert not losses, "\n".join(losses)


@each_release
def test_a_pickled_result_says_what_it_said(stored: Path, release: str) -> None:
    losses = []
    for name, then in read_expected(stored / release, "pickles").items():
        if is_result(then):
            losses += list_losses(name, then, release_calls.read(stored / release / name))
    assert not losses, "\n".join(losses)


@each_release
def test_any_other_pickle_prints_the_numbers_that_it_printed(stored: Path, release: str) -> None:
    pytest.importorskip("scipy")
    for name, then in read_expected(stored / release, "pickles").items():
        if not is_result(then):
            thing = pickle.loads((stored / release / name).read_bytes())
            missing = find_numbers(then) - find_numbers(release_calls.describe(thing))
            assert missing == COMPUTED_ANEW.get((release, Path(name).stem), set()), name
            assert not hasattr(thing, "_repr_html_") or thing._repr_html_()


@pytest.mark.skipif(sys.version_info[:2] != (3, 11), reason="pickled code is bytecode")
@pytest.mark.parametrize("name", ["function", "cluster"])
def test_code_that_0_5_0_has_pickled_runs_again(stored: Path, name: str) -> None:
    release_calls.define("Echo")  # or the digests of this code are taken without its source, and cached
    sweep = pickle.loads((stored / "0.5.0" / "pickles" / f"{name}.pickle").read_bytes())
    column = sweep.main_column
    assert sweep.replay(1, 1)[column] == sweep.array[column].reshape(-1, sweep.reps)[1, 1]


def test_a_component_of_0_5_0_replays_with_the_parameters_that_it_shows(stored: Path) -> None:
    inner = pickle.loads((stored / "0.5.0" / INNER_RUN).read_bytes())
    assert (inner.params["cold_start"], inner.params["nodes"]) == (False, 5)
    assert inner.replay().array.tobytes() == inner.array.tobytes()
    graph = dl.load(stored / "0.5.0" / "results" / "component.npz")
    assert dl.run(graph.model, **graph.params).fingerprint == graph.fingerprint


def test_a_design_of_0_5_0_still_has_the_defaults_of_the_test_bed(stored: Path) -> None:
    run = dl.load(stored / "0.5.0" / "results" / "design.npz")
    assert fit_design(run, 0).others["pipeline"] == 4096  # and not 8, which Raft had then when it ran alone
    assert run.replay().fingerprint == run.fingerprint


@pytest.mark.parametrize("release", [release for release in RELEASES if release != RELEASE])
def test_a_pickled_study_opens_after_defaults_have_changed(
    stored: Path, release: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    pytest.importorskip("scipy")
    old = [("queueing.station", "warmup_fraction", "0.3"), ("queueing.analytic", "servers", "2")]
    old += [("queueing.analytic", "system", "mmc")]  # no release could run M/M/1 with two servers
    monkeypatch.setattr(releases, "CHANGES", [releases.Change(RELEASE, *row) for row in old])
    for path in (stored / release / "pickles").iterdir():
        thing = pickle.loads(path.read_bytes())
        if path.stem == "fit":
            assert thing.settings["servers"] == "2"
            two_servers = pytest.approx(1 / (100 * (1 - 0.25**2)))  # the mean time of M/M/2 at a load of 0.25
            assert dl.run(thing.model, **thing.settings, arrival_rate=50).latency_mean == two_servers
            assert thing.predict(arrival_rate=50)["latency_mean"].value == two_servers
        if path.stem == "optimum":
            assert thing.settings["warmup_fraction"] == "0.3"


def list_saved_runs(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*.npz") if isinstance(dl.load(path), dl.Run))


@pytest.mark.parametrize("release", ["single files", *RELEASES])
def test_the_parameters_of_a_stored_run_are_accepted_and_mean_the_same(stored: Path, release: str) -> None:
    paths = list_saved_runs(stored / release if release in RELEASES else STORED)
    assert len(paths) > 8
    for name in ("counters", "node_design"):  # which makes their classes known by name
        release_calls.RESULTS[name]()
    for path in paths:
        run = dl.load(path)
        again = dl.run(run.model.name, **run.params).params
        assert as_json(make.plain(again)) == as_json(make.plain(run.params)), path.name


def test_the_parameters_of_a_run_are_accepted_with_every_kind_of_cell() -> None:
    topology = {
        "api": {"calls": "db", "service": dl.empirical([0.001, 0.002]), "timeout": None, "queue": 0},
        "db": {"service": dl.mixture((0.5, "1ms"), (0.5, "2ms")), "retry": "backoff", "queue": None},
        "idle": {"service": "3ms", "queue": 4},
        "blank": {},
    }
    faults = dl.faults(
        dl.fault("crash", node="db", at="1s", lasts="1s"),
        dl.fault("slow", node="api", every=1, lasts=0.1, amount=2),
    )
    run = dl.run("services.graph", topology=topology, faults=faults, jobs=300)
    again = dl.run("services.graph", **pickle.loads(pickle.dumps(run.params)))
    assert again.provenance == run.provenance and again.array.tobytes() == run.array.tobytes()


@pytest.mark.usefixtures("uncorrected_station")
@pytest.mark.parametrize("name", [*release_calls.SWEEPS, "half"])
def test_a_checkpoint_of_0_5_0_resumes(stored: Path, name: str, tmp_path: Path) -> None:
    sweep = release_calls.SWEEPS.get(name, release_calls.sweep_station)
    path = shutil.copy(stored / "0.5.0" / "checkpoints" / f"{name}.sqlite", tmp_path)
    before = dl.load(path)
    unfinished = sum(failure["code"] == "UNFINISHED" for failure in before.failures)
    resumed = sweep(checkpoint=path)
    finished = before.points * before.reps - unfinished
    assert finished > 0 and resumed.reused == (0 if name in CORRECTED_SWEEPS else finished)
    fresh = sweep().array
    for column in set(fresh.dtype.names) - set(resumed.unrecorded):
        assert resumed.array[column].tobytes() == fresh[column].tobytes(), column


@each_release
def test_no_sweep_destroys_the_rows_of_its_checkpoint(stored: Path, release: str, tmp_path: Path) -> None:
    for name, then in read_expected(stored / release, "checkpoints").items():
        sweep = release_calls.SWEEPS.get(Path(name).stem, release_calls.sweep_station)
        path = shutil.copy(stored / release / name, tmp_path)
        assert sweep(checkpoint=path).fingerprints.tolist() == sweep().fingerprints.tolist()
        now = release_calls.describe(dl.load(path, call=1))
        then.pop("warnings", None)  # a warning now says if the rows are outdated
        assert list_losses(name, then, now) == []


@pytest.mark.parametrize("release", RELEASES[1:])  # the first with checkpoints of studies
@pytest.mark.parametrize("name", release_calls.STUDIES)
def test_a_study_finds_its_files_and_they_say_what_they_said(
    stored: Path, release: str, name: str, tmp_path: Path
) -> None:
    pytest.importorskip("scipy")
    study = release_calls.STUDIES[name]
    folder = shutil.copytree(stored / release / "studies" / name, tmp_path / name)
    files = sorted(folder.iterdir())
    for file, then in read_expected(stored / release, f"studies/{name}").items():
        assert list_losses(file, then, release_calls.read(stored / release / file)) == []
    study(checkpoint=folder)
    assert sorted(folder.iterdir()) == files


@pytest.mark.usefixtures("uncorrected_station")
@pytest.mark.parametrize("name", release_calls.STUDIES)
def test_a_killed_study_of_0_5_0_runs_only_what_it_lacks(stored: Path, name: str, tmp_path: Path) -> None:
    pytest.importorskip("scipy")
    study = release_calls.STUDIES[name]
    folder = shutil.copytree(stored / "0.5.0" / "studies" / name, tmp_path / name)
    empty, *finished = sorted(folder.iterdir())
    empty.write_bytes(b"")
    batches = list(map(count_batches, finished))
    # The fixture makes it reuse rows that lack a metric, which the next test shows that users never do.
    answer, _, warning = str(study(checkpoint=folder)).partition("\nWarning: ")
    assert answer == str(study()) and "did not record unanswered" in " ".join(warning.split())
    assert list(map(count_batches, finished)) == batches
    assert len(list(folder.glob("sweep-*"))) <= 1


@pytest.mark.parametrize("name", release_calls.STUDIES)
def test_a_study_of_0_5_0_repeats_the_rows_of_a_corrected_model(
    stored: Path, name: str, tmp_path: Path
) -> None:
    pytest.importorskip("scipy")
    study = release_calls.STUDIES[name]
    folder = shutil.copytree(stored / "0.5.0" / "studies" / name, tmp_path / name)
    answer, _, warning = str(study(checkpoint=folder)).partition("\nWarning: ")
    assert answer == str(study()) and "outdated" in warning and "NaN" not in warning


def count_batches(path: Path) -> int:
    with contextlib.closing(sqlite3.connect(path)) as database:
        return int(database.execute("SELECT count(*) FROM batches").fetchone()[0])


def test_todays_files_need_no_code_for_old_ones(tmp_path: Path) -> None:
    code = """
import os, pickle, sys, distlab as dl
os.chdir(sys.argv[1])
for _ in range(2):
    sweep = dl.sweep("queueing.station", jobs=[10, 20], reps=2, checkpoint="sweep.sqlite")
    dl.solve("queueing.analytic", vary="arrival_rate", between=(1, 99), column="latency_mean", target=0.015,
             checkpoint="study")
dl.load("sweep.sqlite"), dl.load(sweep.save("sweep.npz")), pickle.loads(pickle.dumps(sweep))
print([name for name in sys.modules if "._stored" in name])
"""
    done = subprocess.run([sys.executable, "-c", code, tmp_path], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"


def test_the_parameters_of_a_point_are_accepted_if_a_duration_has_replaced_its_jobs() -> None:
    sweep = dl.sweep("services.graph", autoscaler=["none", "target"], min_replicas=2, duration=2, reps=1)
    run = sweep.replay(0, 0)
    assert "jobs" not in run.params and dl.run(run.model, **run.params).provenance == run.provenance
