"""dl.fit_scalability: published fits, scipy, planted parameters, files, and what cannot be fitted."""

import re
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from distlab.cli import main
from manual_pages import blocks

ROOT = Path(__file__).parents[3]
LOAD = ROOT / "examples/scalability/load.csv"
# SPEC SDM91 on a SPARCcenter 2000: scripts per hour of so many users (Gunther, Guerrilla Capacity Planning).
USERS = [1, 18, 36, 72, 108, 144, 216]
SCRIPTS = [64.9, 995.9, 1652.4, 1853.2, 1828.9, 1775.0, 1702.2]


def curve(n, contention, coherency, rate):
    return rate * n / (1 + contention * (n - 1) + coherency * n * (n - 1))


def test_a_published_fit():
    """The README of the R package usl 3.0.3 prints these figures for the data above."""
    fit = dl.fit_scalability(USERS, SCRIPTS)
    assert fit.contention.value == pytest.approx(0.0277285, abs=5e-8)
    assert fit.coherency.value == pytest.approx(0.0001044, abs=5e-8)
    assert fit.node_throughput.value == pytest.approx(89.9952330, abs=2e-5)
    assert (round(fit.peak.value, 2), round(fit.peak_throughput.value)) == (96.52, 1884)
    assert fit.deviation == pytest.approx(82.8, abs=0.05)


def test_scipy_finds_the_same():
    optimize = pytest.importorskip("scipy.optimize", reason="optional: scipy is not installed")
    rng = np.random.default_rng(5)
    for contention, coherency in ((0.02, 1e-4), (0.1, 0.003), (0.3, 0.01)):
        at = np.repeat([1, 2, 4, 8, 16, 32, 64], 3)
        measured = curve(at, contention, coherency, 500) + rng.normal(0, 5, at.size)
        start = (contention, coherency, 500)
        want, _ = optimize.curve_fit(curve, at, measured, p0=start, xtol=1e-12, ftol=1e-14)
        fit = dl.fit_scalability(at, measured)
        assert list(fit.params.values()) == pytest.approx(want, rel=1e-5)


@pytest.mark.parametrize("scatter", ["constant", "proportional"])
@pytest.mark.parametrize("contention, coherency", [(0.05, 0.001), (0.02, 0.0), (0.0, 0.0005)])
def test_intervals_contain_planted_values_as_often_as_they_say(scatter, contention, coherency):
    """90 % intervals over 500 load tests: 4 standard errors are 5.4 %. At a bound they may cover more."""
    at, rng, inside = np.arange(1, 25, 3.0), np.random.default_rng(1), []
    exact = curve(at, contention, coherency, 1000)
    peak = np.sqrt((1 - contention) / coherency) if coherency else np.inf
    for _ in range(500):
        noise = rng.normal(0, 1, at.size)
        measured = exact * np.exp(0.03 * noise) if scatter == "proportional" else exact + 60 * noise
        fit = dl.fit_scalability(at, measured, scatter=scatter, confidence=0.9)
        answers = (fit.contention, contention), (fit.coherency, coherency), (fit.node_throughput, 1000)
        answers += (fit.peak, peak), (fit.forecast(40), curve(40, contention, coherency, 1000))
        inside.append([found.low <= true <= found.high for found, true in answers])
    covered = np.mean(inside, axis=0)
    assert (covered > 0.846).all(), covered
    if contention and coherency:
        assert (covered < 0.954).all(), covered


def test_the_default_intervals_allow_for_proportional_scatter() -> None:
    """With scatter="constant", 85 % of these hold the peak. 3 standard errors are 2.9 %."""
    at, rng, inside = np.tile(2.0 ** np.arange(6), 5), np.random.default_rng(3), []
    for _ in range(500):
        fit = dl.fit_scalability(at, curve(at, 0.03, 0.0015, 1000) * rng.lognormal(0, 0.03, at.size))
        answers = (fit.peak, np.sqrt(0.97 / 0.0015)), (fit.forecast(64), curve(64, 0.03, 0.0015, 1000))
        inside.append([found.low <= true <= found.high for found, true in answers])
    assert (np.mean(inside, axis=0) > 0.921).all()


def test_scatter_that_is_clearly_constant_widens_no_interval() -> None:
    at = np.tile(2.0 ** np.arange(6), 5)
    measured = np.random.default_rng(3).normal(curve(at, 0.03, 0.0015, 1000), 150)
    told = dl.fit_scalability(at, measured, scatter="constant")
    assert dl.fit_scalability(at, measured).summary() == told.summary()


def test_exact_measurements_give_the_parameters_back():
    at = np.array([1, 3, 10, 40, 100.0])
    fit = dl.fit_scalability(at, curve(at, 0.05, 0.001, 700))
    assert list(fit.params.values()) == pytest.approx([0.05, 0.001, 700], rel=1e-9)
    assert fit.peak.low == pytest.approx(fit.peak.high, rel=1e-6) == pytest.approx(30.82, abs=0.01)
    assert dl.run("queueing.scalability_law", **fit.params).metrics["peak_nodes"] == 31


def test_repeated_measurements_count_each():
    rng = np.random.default_rng(2)
    at = np.tile([1.0, 4, 16, 64], 5)
    measured = curve(at, 0.1, 0.001, 10) * (1 + 0.05 * rng.standard_normal(at.size))
    together, apart = (dl.fit_scalability(a, measured) for a in (at, at + 1e-9 * np.arange(at.size)))
    assert together.contention == pytest.approx(apart.contention, rel=1e-5)


def test_a_line_has_no_peak_and_says_so():
    fit = dl.fit_scalability([1, 2, 4, 8], [10.1, 19.8, 40.3, 79.6])
    assert fit.peak.high == np.inf and "do not prove a peak" in fit.summary()
    with pytest.warns(dl.DistlabWarning, match="faster than the number of nodes"):
        dl.fit_scalability([1, 2, 4, 8], [10, 24, 60, 150])


def test_three_measurements_have_no_interval():
    fit = dl.fit_scalability([1, 8, 32], [10, 60, 90])
    assert np.isnan(fit.contention.low) and "unknown" in fit.summary()
    assert fit.forecast([8, 32])[:, 0] == pytest.approx([60, 90])


def test_files_and_frames():
    fit = dl.fit_scalability(LOAD)
    assert fit.nodes.size == 8
    named = dl.fit_scalability(str(LOAD), columns=("clients", "requests_per_s"))
    assert named.params == fit.params
    import pandas

    assert dl.fit_scalability(pandas.read_csv(LOAD)).params == fit.params


def test_the_picture_has_the_points(tmp_path):
    picture = dl.fit_scalability(LOAD).plot()
    assert any(len(line.get_xdata()) == 8 for line in picture.axes.get_lines())
    assert picture.save(tmp_path / "fit.png").stat().st_size > 1000


@pytest.mark.parametrize(
    "nodes, throughput, error, text",
    [
        ([1, 2], [1, 2], ValueError, "at least 3 different"),
        ([1, 2, 2, 1], [1, 2, 2, 1], ValueError, "at least 3 different"),
        ([1, 2, 3], [1, 2], ValueError, "nodes has 3 values and throughput has 2"),
        ([0, 2, 3], [1, 2, 3], ValueError, "nodes"),
        ([1, 2, 3], [1, -2, 3], ValueError, "throughput"),
        ([1, 2, 3], [1, np.nan, 3], ValueError, "throughput"),
        (["a", "b", "c"], [1, 2, 3], TypeError, "nodes must be a list or array of numbers"),
        (7, None, TypeError, "two arrays, the path of a CSV file or a DataFrame"),
    ],
)
def test_what_cannot_be_fitted(nodes, throughput, error, text):
    with pytest.raises(error, match=text):
        dl.fit_scalability(nodes, throughput)


def test_a_missing_number_in_a_file_is_named(tmp_path):
    (tmp_path / "gap.csv").write_text("n,x\n1,10\n2,\n3,25\n4,30\n")
    with pytest.raises(ValueError, match="line 3: column x is blank"):
        dl.fit_scalability(tmp_path / "gap.csv")


def test_the_page_says_what_the_command_prints(capsys, monkeypatch):
    page = (ROOT / "docs/load_tests.md").read_text()
    monkeypatch.chdir(ROOT)
    shown = re.findall(r"^\$ distlab (.*)\n((?:(?!```|\$ ).*\n)*)", page, re.MULTILINE)
    assert shown
    for command, text in shown:
        assert main(command.split()) == 0
        assert capsys.readouterr().out == text
    for block in blocks("reference/measurements.md"):
        exec(block, {})  # noqa: S102 - the page is ours


def test_other_formats_of_the_command(capsys):
    assert main(["fit-scalability", str(LOAD), "--format", "csv", "--forecast", "64"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[0] == "quantity,value,low,high" and lines[-1].startswith("throughput at 64,")
    assert main(["fit-scalability", str(LOAD), "--nodes", "client"]) == 2
    assert "did you mean 'clients'" in capsys.readouterr().err
