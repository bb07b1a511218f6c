"""The models against the stored measurements of real programs. No server runs."""

import math
from dataclasses import replace

import pytest

import distlab as dl
from distlab._real import records
from distlab._real.testbed_scores import TESTBED
from real import __main__ as command
from real import trials
from real.experiment import names, system

pytestmark = pytest.mark.filterwarnings("ignore::distlab.DistlabWarning")

ON_TESTBED = [name for name in names() if system(name).uses_testbed]
ADVICE = "if the change is meant, run `make real-predictions generate`"
SAMPLED_TRIALS = 5  # of each system on the test bed, whose runs are long


def test_every_system_has_its_file():
    assert names() == records.systems()


def assert_same_prediction(was, now):
    assert was["parameters"] == now["parameters"], ADVICE
    assert was["simulated"].keys() == now["simulated"].keys(), ADVICE
    for figure, value in now["simulated"].items():
        is_number = isinstance(value, (int, float))
        close = pytest.approx(value, rel=2e-4) if is_number else value  # five digits are kept
        assert was["simulated"][figure] == close, f"{was['experiment']} {was['setting']} {figure}: {ADVICE}"


def assert_same_predictions(name):
    stored, today = records.read(name), trials.predicted(name, system(name), fit=False)
    assert stored["experiments"] == today["experiments"], ADVICE
    for was, now in zip(stored["trials"], today["trials"], strict=True):
        assert (was["experiment"], was["setting"]) == (now["experiment"], now["setting"]), ADVICE
        assert_same_prediction(was, now)


@pytest.mark.parametrize("name", [name for name in names() if name not in ON_TESTBED])
def test_the_stored_predictions_are_those_of_the_models(name):
    assert_same_predictions(name)


@pytest.mark.tier(4)
@pytest.mark.parametrize("name", ON_TESTBED)
def test_the_stored_predictions_are_those_of_the_test_bed(name):
    assert_same_predictions(name)


@pytest.mark.tier("ci")
@pytest.mark.parametrize("name", ON_TESTBED)
def test_a_sample_of_the_stored_predictions_is_that_of_the_test_bed(name):
    stored, product = records.read(name), system(name)
    assert stored["experiments"] == trials.described(product)["experiments"], ADVICE
    for was in stored["trials"][:: math.ceil(len(stored["trials"]) / SAMPLED_TRIALS)]:
        experiment = product.experiments[was["experiment"]]
        assert_same_prediction(was, trials.prediction(experiment, was["setting"], stored))


@pytest.mark.parametrize("name", names())
def test_every_trial_was_measured_and_two_were_predicted_first(name):
    found = records.read(name)["trials"]
    assert [(trial["experiment"], trial["setting"]) for trial in found if "real" not in trial] == []
    assert sum("first" in trial for trial in found) >= 2


@pytest.mark.parametrize("name", names())
def test_verdicts_are_the_real_ones_and_each_miss_is_explained(name):
    missed = [row for row in dl.measurements(name) if row.differs]
    assert [str(row) for row in missed if row.kind != "number" or not row.difference] == []


def test_a_figure_that_agrees_only_by_a_wide_interval_is_stated_with_its_cause():
    row = replace(dl.measurements("kafka", "isolation", "failed")[0], values=(1, 1, 58), difference="Why.")
    near, far = replace(row, simulated=15), replace(row, simulated=5)
    assert near.agrees and far.agrees
    assert dl.Measurements([near, far]).differences == (str(far),) and str(far).endswith("Why.")


def test_the_command_shows_each_figure_with_its_first_prediction(capsys):
    command.show("zookeeper", ["outage"])
    lines = capsys.readouterr().out.splitlines()
    for row in dl.measurements("zookeeper", "outage"):
        (line,) = (line for line in lines if row.text in line and line.endswith(row.setting_text()))
        assert line.startswith(row.real_text()) and row.predicted_text(row.simulated) in line
        assert row.first is None or row.predicted_text(row.first) in line
        assert (" NO " in line) == (not row.agrees)


def test_nine_of_ten_figures_agree():
    numbers = [row.agrees for row in dl.measurements() if row.kind == "number" and row.model != TESTBED]
    assert sum(numbers) >= 0.9 * len(numbers) > 0
