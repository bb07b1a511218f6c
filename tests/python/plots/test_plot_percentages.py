"""A count is drawn as a percentage in silence only if it is a share of the runs, and the label says so."""

import numpy as np
import pytest
from matplotlib.figure import Figure

import distlab as dl
from distlab._plots import percentages


@pytest.fixture(scope="module")
def rare():
    lossy = {"health_check": "shallow", "health_interval": 1, "health_failures": 1, "offered_load": 0.02}
    made = dl.sweep("services.load_balancer", probe_loss=[0.001, 0.002], duration=30, reps=40, **lossy)
    assert made["false_ejections"].max() < 1 < made.array["false_ejections"].max()
    return made


@pytest.mark.parametrize("y", ["false_ejections", "1 - false_ejections", ["utilisation", "false_ejections"]])
def test_a_mean_below_one_is_no_share_if_a_run_counts_several(rare, y):
    ax = rare.plot(y=y, ylabel="Runs (%)", ax=Figure().subplots())
    assert "%" not in ax.get_ylabel() and ax.get_ylim()[1] < 2


def test_nor_is_it_along_x(rare):
    assert "%" not in rare.plot(x="false_ejections", y="utilisation", xlabel="Runs (%)").axes.get_xlabel()


@pytest.mark.filterwarnings("error")
def test_a_share_of_the_runs_gets_a_label_that_says_so():
    counted = [("violations", np.array([0, 1, np.nan]))]
    for label in "Runs with two chosen values (%)", "Storms that violate safety (%)":
        assert percentages.checked_label(label, counted) == label
    assert percentages.checked_label("Failed (%)", counted) == "Failed (% of runs)"
