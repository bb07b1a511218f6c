"""Random settings of every model give sound results; see tests/properties. `make properties` tries more."""

import subprocess
import sys
from pathlib import Path

import pytest

import distlab as dl

FOLDER = Path(__file__).resolve().parents[1] / "properties"
sys.path.insert(0, str(FOLDER))

import checks

SETTINGS = 8  # of each model: the first of those that `make properties` tries


@pytest.mark.slow
@pytest.mark.reads_model_option
def test_random_settings_of_every_model(pytestconfig):
    only = filter(None, [pytestconfig.getoption("model")])
    words = [sys.executable, FOLDER, "--seed", "1", "--settings", str(SETTINGS), *only]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and done.stdout.endswith("faults: none\n"), done.stdout + done.stderr


def model(name):
    return next(model for model in dl.models() if model.name == name)


@pytest.mark.parametrize(
    ("name", "setting", "kind"),
    [
        ("queueing.station", {"bug": "service_counted_as_wait", "arrival_rate": 50}, "theory"),
        (
            "observability.trace_pipeline",
            {"bug": "zero_id_accepted", "old_services": 1, "old_library": "zero_id"},
            "violation",
        ),
        ("queueing.station", {"drop_late": True}, "refused"),
    ],
)
def test_planted_faults_are_found(name, setting, kind):
    assert {found.split()[0] for found in checks.examine(model(name), setting, 1)} == {kind}


def test_a_run_that_does_not_end_is_found(monkeypatch):
    monkeypatch.setattr(checks, "STEPS_MAX", 1000)
    assert list(checks.examine(model("consensus.raft"), {}, 1)) == ["hang"]


def test_impossible_values_are_found():
    station = model("queueing.station")
    run = dl.run(station, jobs=1000)
    values = {name: float(run.array[name]) for name in station.columns.names}
    assert not [*checks.out_of_range(station, values), *checks.out_of_order(values)]
    wrong = values | {"latency_p99": -1.0, "utilisation": 1.5}
    assert dict(checks.out_of_range(station, wrong)).keys() == {"range latency", "range utilisation"}
    assert dict(checks.out_of_order(wrong)).keys() == {"order latency"}
