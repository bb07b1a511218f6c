"""A result shows itself: failures first, and a sweep with a small picture."""

import numpy as np
import pytest

import distlab as dl
from distlab._base import units
from distlab._outputs import block
from distlab._pages import preview


def displayed(sweep):
    return sweep._repr_mimebundle_()["text/html"]


@pytest.fixture(scope="module")
def overloaded():
    """Only one point fails, which is neither among the first nor among evenly spaced ones."""
    rates = np.linspace(1, 5, 3000)
    rates[1501] = 5000
    return dl.sweep("services.graph", arrival_rate=rates, workers=1, queue=8, max_attempts=1, jobs=30, reps=1)


def test_a_run_leads_with_its_failure():
    run = dl.run(dl.preset("retry_storm"))
    above, _, folded = run._repr_html_().partition("<details>")
    assert above.index("⚠") < above.index("success_ratio") < above.index("goodput")
    assert f"<b>{100 * run.success_ratio:.1f}"[:-1] in above and "(%)" in above
    assert all(name in above + folded for name in run.model.metrics.names)
    assert "success_ratio = 0.2" in repr(run) and "success_ratio = 0.2" in run.summary().split("\n")[1]
    assert "⚠" not in dl.run("queueing.station", jobs=100)._repr_html_()


def test_nearly_all_is_not_all():
    share = units.in_percent(dl.services.graph.column("success_ratio"))
    assert [units.value_text(value, share) for value in (0.9999901, 1)] == ["99.99901 %", "100 %"]


def test_a_failure_at_one_of_many_points_is_not_lost(overloaded):
    part = preview.thin_sweep(overloaded)
    assert part.points < 1010 and part["success_ratio"].min() == overloaded.array["success_ratio"].min() < 0.5
    for text in (str(overloaded), overloaded._repr_html_()):
        assert "at the worst point, arrival_rate=5000/s" in " ".join(text.split())


@pytest.mark.filterwarnings("error")
def test_the_picture_is_small_and_runs_nothing(overloaded, monkeypatch):
    monkeypatch.setattr(block, "run_block", lambda *_: pytest.fail("simulated"))
    page = displayed(overloaded)
    assert '<img alt="services.graph: ' in page and "of the 3000 points" in page and len(page) < 120_000
    assert "<img" not in displayed(overloaded.sel(arrival_rate=5000))
