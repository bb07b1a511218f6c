"""Every study raises a warning once, and keeps it in its result, its reports and its pickle."""

import json
import pickle
import warnings
from functools import partial

import pytest

import distlab as dl
from distlab._base.checks import warn
from distlab.cli import main
from distlab.lesson import _guarantees

pytest.importorskip("scipy")

STATION = "queueing.station"
VARY = {"servers": [1, 2]}
SEARCH = partial(dl.optimise, STATION, vary=VARY, cost="servers", runs_max=20)
MEASURED = {"servers": [1, 2], "arrival_rate": [80, 80], "latency_p50": [0.01, 0.007]}
OVERLOAD = {"arrival_rate": 5000}


def run_whatif(progress=False, **parameters):
    return dl.whatif({"model": STATION, "parameters": parameters}, {"servers": 2}, reps=2, progress=progress)


def run_gate(progress=False, **parameters):
    lines = {"slow": {"fault": "servers=2", "bound": "utilisation < 2"}}
    return dl.readiness_gate(dl.setup(STATION, **parameters), lines=lines, reps=2, progress=progress)


STUDIES = {
    "sample": partial(dl.sample, STATION, vary=VARY, points=4),
    "region": lambda **parameters: dl.failure_region(STUDIES["sample"](**parameters), "latency_p50 < 1s"),
    "sensitivity": partial(dl.sensitivity, STATION, vary=VARY, points=16),
    "optimise": partial(SEARCH, goals="latency_p50 < 60s"),
    "front": partial(SEARCH, against="latency_p50"),
    "fit": partial(dl.fit, STATION, MEASURED, vary={"service": ("5ms", "12ms")}, reps=8, hold_out=False),
    "solve": partial(
        dl.solve, STATION, vary="service", between=("1ms", "1s"), column="latency_p50", target=0.3
    ),
    "whatif": run_whatif,
    "gate": run_gate,
    "enumerate": partial(dl.enumerate, STATION),
}


def get_records(result):
    return result.notices if isinstance(result, dl.WhatIf) else result.warnings


@pytest.mark.parametrize("name", STUDIES)
def test_a_study_refuses_a_setting_that_applies_nowhere(name):
    with pytest.raises(ValueError, match="clients has no effect"):
        STUDIES[name](jobs=50, load="open", arrival_rate=20, clients=7)


@pytest.mark.parametrize("name", STUDIES)
def test_a_study_raises_a_warning_once_and_keeps_it(name):
    code, words = "overload", "no steady state"
    with pytest.warns(dl.DistlabWarning) as caught:
        result = STUDIES[name](jobs=50, **OVERLOAD)
    (raised,) = [warning for warning in caught if words in str(warning.message)]
    assert raised.filename == __file__
    assert code in [notice.code for notice in raised.message.notices]

    restored = pickle.loads(pickle.dumps(result))
    assert get_records(restored) == get_records(result)
    assert code in [notice.code for notice in get_records(restored)]
    text = restored.summary() if hasattr(restored, "summary") else str(restored)
    assert words in " ".join(text.split())
    assert words in restored._repr_html_()


@pytest.mark.parametrize("name", sorted(STUDIES.keys() - {"enumerate"}))
def test_a_warning_about_own_code_comes_once_from_the_inner_runs(name):
    with pytest.warns(dl.DistlabWarning) as caught:
        result = STUDIES[name](jobs=50, progress=lambda *_: warn("a doubt", code="own_code"))
    assert [str(warning.message) for warning in caught].count("a doubt") == 1
    assert [notice.sentence for notice in get_records(result) if notice.code == "own_code"] == ["a doubt"]


@pytest.mark.filterwarnings("error")
def test_a_sample_marks_its_overloaded_points_without_raising():
    result = dl.sample(STATION, vary={"arrival_rate": (50, 150)}, points=8, jobs=50)
    is_overloaded = result.data.rows["arrival_rate"] >= 100
    assert result.data.warned_points()["overload"].tolist() == is_overloaded.tolist()
    assert "overload" in result.summary()


def test_the_warning_of_another_library_is_no_note_of_whatif():
    with pytest.warns(FutureWarning, match="foreign"):
        result = run_whatif(lambda *_: warnings.warn("foreign", FutureWarning, stacklevel=1), jobs=50)
    assert "foreign" not in str(result)


def test_the_files_of_a_gate_keep_its_warnings(tmp_path):
    with pytest.warns(dl.DistlabWarning):
        gate = run_gate(jobs=50, **OVERLOAD)
    assert dl.ReadinessGate.load(gate.save(tmp_path / "gate.json")).warnings == gate.warnings
    gate.save(tmp_path / "gate.html")
    assert "no steady state" in (tmp_path / "gate.html").read_text()


@pytest.mark.filterwarnings("always")
@pytest.mark.parametrize(
    ("command", "options"),
    [
        ("solve", "--target latency_p50<200ms"),
        ("sensitivity", "--points 16"),
        ("optimise", "--cost servers --goal latency_p50<60s --runs-max 20"),
    ],
)
def test_a_command_shows_a_warning_and_writes_it_as_json(command, options, capsys):
    main(f"{command} {STATION} jobs=50 arrival_rate=5000 --vary servers=1:2 {options} --format json".split())
    printed = capsys.readouterr()
    assert "no steady state" in printed.err
    assert "overload" in [record["code"] for record in json.loads(printed.out)["warnings"]]


def test_a_lesson_that_expects_model_warnings_hides_that_of_a_short_run():
    with warnings.catch_warnings(record=True, action="always") as shown:
        _guarantees.expect({"model": [STATION]})
        run = dl.run(STATION, arrival_rate=97, jobs=2000)
    assert [notice.code for notice in run.warnings] == ["unsettled"] and not shown
