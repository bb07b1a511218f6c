"""What cannot be written is named before anything runs: a missing library or directory costs no results."""

import sys
from collections.abc import Callable
from pathlib import Path

import pytest

import distlab as dl
from distlab.cli import main

SWEEP = ["sweep", "queueing.station", "arrival_rate=50,60", "jobs=200", "--reps", "2"]


@pytest.fixture
def idle(monkeypatch: pytest.MonkeyPatch) -> None:
    """No model can run."""

    def run(*args: object, **named: object) -> None:
        pytest.fail("the model ran first")

    monkeypatch.setattr("distlab.cli.run._sweep", run)
    monkeypatch.setattr("distlab.cli.export._of_line", run)
    monkeypatch.setattr("distlab.cli.export._of_file", run)


@pytest.mark.parametrize(
    ("words", "module", "extra"),
    [
        (["export", "queueing.station", "jobs=200", "a.xlsx"], "openpyxl", "files"),
        (["export", "queueing.station", "jobs=200", "a.parquet"], "pyarrow", "files"),
        (["export", "queueing.station", "jobs=200", "a.nc"], "xarray", "sweep"),
    ],
)
@pytest.mark.usefixtures("idle")
def test_a_missing_extra_is_named_first(
    words: list[str],
    module: str,
    extra: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(sys.modules, module, None)
    assert main(words) == 2
    told = capsys.readouterr().err
    assert (
        f"{module}, which is not installed" in told and f"distlab[{extra}]" in told and told.count("\n") == 1
    )


def test_a_missing_directory_is_named(tmp_path: Path) -> None:
    run = dl.run("queueing.station", jobs=100)
    calls: list[Callable[[Path], object]] = [run.save, dl.load]
    for call in calls:
        with pytest.raises(FileNotFoundError, match=r"there is no directory .*nowhere"):
            call(tmp_path / "nowhere" / "a.npz")
    with pytest.raises(FileNotFoundError, match="there is no file .*a.npz"):
        dl.load(tmp_path / "a.npz")
