"""Open limits, bounds and maxima in tables, plots, exports and the charts of pages."""

import json
import math
import re

import numpy as np
import pytest
from matplotlib.collections import PolyCollection
from matplotlib.patches import ConnectionPatch

import distlab as dl
from distlab import cli
from distlab._base import units
from distlab._live import parts
from distlab._outputs import cells
from distlab._plots import bands, overlays, painter
from distlab._stage import script

INF = math.inf
UNREADABLE = re.compile(r"\binf\b|\bnan\b|∞|\b0 ± 0\b", re.IGNORECASE)


@pytest.fixture(scope="module")
def jobs():
    """One makespan in each run."""
    return dl.sweep("batch.dag", workers=[25, 50, 100], tasks=100, reps=20, threads=1)


@pytest.fixture(scope="module")
def losses():
    """No run loses a job at the lowest rates. With pauses, the bound counts whole runs."""
    station = {"arrival_rate": np.linspace(30, 90, 7), "capacity": 30, "pause": "1ms", "jobs": 2000}
    return dl.sweep("queueing.station", **station, reps=20, threads=1)


def footnote(picture):
    return " ".join(picture.figure._supxlabel.get_text().split())


def arrows(ax):
    return [patch for patch in ax.patches if isinstance(patch, ConnectionPatch)]


@pytest.mark.parametrize(
    ("three", "text"),
    [
        ((41.2, 40.6, 41.85), "41.20 ± 0.65"), ((41.2, 39, 47), "41.2 (39 to 47)"), ((3, 3, 3), "3"),
        ((86.2, 47, INF), "86.2 (at least 47)"), ((0, 0, 0.14), "0 (at most 0.14)"),
        ((5, 0, INF), "5 (no upper limit)"), ((-2, -INF, 1), "-2 (at most 1)"),
        ((1, -INF, INF), "1 (no limits)"), ((0.5, 0.02, 1.05), "0.5 (0.02 to 1.05)"),
    ],
)  # fmt: skip
def test_an_interval_in_words(three, text):
    assert units.with_interval(*three) == text


def test_no_column_is_unreadable(jobs, losses):
    for sweep in (jobs, losses):
        for name in sweep.model.columns.names:
            for unit in (False, True):
                assert not UNREADABLE.search(" ".join(cells.texts(sweep, name, range(3), unit=unit))), name
    assert cells.texts(losses, "loss", [0]) == ["0 (none in 20 runs)"]
    largest = jobs.array["makespan_max"][0].max()
    assert cells.texts(jobs, "makespan_max", [0]) == [units.number(largest)]


def test_an_open_limit_says_why(jobs, losses):
    assert "only 2 of its 20 values lie beyond it; raise reps" in jobs.why_no_limit("makespan_p90")[0]
    assert "the largest value in 20 runs" in jobs.why_no_limit("makespan_max")[0]
    assert not any(jobs.why_no_limit("makespan_mean"))
    is_open = np.isinf(losses.ci("latency_p999")[:, 1])
    why = losses.why_no_limit("latency_p999")
    assert is_open.any() and np.array_equal(why != "", is_open)
    assert all("too few of the 20 runs" in text for text in why[is_open])
    table = jobs.compare("workers").summary("makespan_p99")
    assert "makespan_p99 has no upper limit, none of its 20 values" in table
    few = dl.sweep("queueing.station", jobs=500, servers=[1, 2], reps=2)
    for table in (str(few), few._repr_html_()):
        assert "latency_p99 has no upper limit, only 9 of its 900 values" in table


def test_the_command_line_explains_and_writes_strict_json(capsys):
    call = ["sweep", "queueing.station", "arrival_rate=20,30", "capacity=30", "jobs=100", "--reps=20"]
    call += ["--columns=loss,latency_p999,latency_max"]
    assert cli.main(call) == 0
    said = capsys.readouterr()
    assert not UNREADABLE.search(said.out)
    for words in ("has no upper limit", "up to 14 % of further runs", "the largest value in 20 runs"):
        assert words in said.err
    assert cli.main([*call, "--format=json"]) == 0
    point = json.loads(capsys.readouterr().out, parse_constant=pytest.fail)["points"][0]
    assert float(point["latency_p999_high"]) == INF


def test_an_open_limit_is_an_arrow_and_a_maximum_has_no_interval(jobs):
    picture = jobs.plot(y="makespan_p99")
    assert len(arrows(picture.axes)) == 3 and "arrow: no upper limit (none of its 20" in footnote(picture)
    assert picture.axes.get_ylim()[1] < 1.3 * jobs.mean("makespan_p99").max() and not picture.clashes()
    picture = jobs.plot(y="makespan_max")
    assert not picture.axes.containers and not arrows(picture.axes)
    assert "the largest value in 20 runs" in footnote(picture) and "interval" not in footnote(picture)
    picture = jobs.compare("workers").plot("makespan_p99")
    assert len(arrows(picture.axes)) == 4 and "arrow: no limit" in footnote(picture)
    for name in ("makespan_p99", "makespan_max"):
        assert not UNREADABLE.search(footnote(jobs.plot_convergence(name)))


@pytest.mark.parametrize("scale", ["linear", "log"])
def test_an_arrow_stays_short_and_upright_below_another_line(scale):
    lines = {"open": ([1, 2], [1, 2], [[0.1, 0.1], [INF, INF]]), "above": ([1, 2], [9, 10], [1, 1])}
    ax = dl.plots.lines(lines).axes
    ax.set(yscale=scale, xlim=(0, 5), ylim=(0.5, 12))
    assert len(arrows(ax)) == 2
    for arrow in arrows(ax):
        step = arrow.coords2.transform(arrow.xy2) - arrow.coords1.transform(arrow.xy1)
        assert step == pytest.approx([0, bands.ARROW * ax.bbox.height], abs=1e-6)


def test_a_band_fades_out_instead_of_breaking(losses):
    picture = losses.plot(y="latency_p999")
    layers = [c for c in picture.axes.collections if isinstance(c, PolyCollection)]
    assert len(layers) == bands.LAYERS and all(len(layer.get_paths()) == 1 for layer in layers)
    assert "fading band: no upper limit" in footnote(picture)


def test_a_bound_does_not_drive_the_axis(losses):
    stats = losses.stats("loss")
    measured = stats["high"][stats["mean"] > 0].max()
    assert stats["high"][0] > 5 * measured
    assert "hollow: all 20 runs agree" in footnote(losses.plot(y="loss"))
    pictures = [plot((losses, "loss")) for plot in (dl.plots.lines, dl.plots.bars)]
    assert all(picture.axes.get_title("right") == bands.AGREE for picture in pictures)
    assert all(picture.axes.get_ylim()[1] < 1.3 * measured for picture in (losses.plot(y="loss"), *pictures))


def test_a_zero_among_own_numbers_is_a_bound_too():
    (counts,) = overlays.series_of({"": ([1, 2, 3], [9, 4, 0], [1, 1, 1e6])})
    (drawn,) = bands.fitted([painter.intervals(counts, "black")])
    assert drawn.hollow.tolist() == [False, False, True] and not drawn.above.any()
    (signed,) = overlays.series_of({"": ([1, 2, 3], [-9, 4, 0], [1, 1, 5])})
    assert not signed.agree.any() and signed.low[2] == -5


def test_notes_find_their_place_beside_arrows(jobs):
    before, after = ({"p99": (jobs.sel(workers=n), "makespan_p99")} for n in (25, 100))
    picture = dl.plots.change(before, after)
    assert len(arrows(picture.axes)) == 2 and not picture.clashes()


def test_a_huge_limit_is_cut_and_named():
    ax = dl.plots.lines(([1, 2], [1, 2], [[0.1, 0.1], [0.1, 900]])).axes
    assert ax.get_ylim()[1] < 3 and ax.get_title("right") == "arrow: no upper limit on this scale"


def test_the_closed_form_of_a_maximum_is_drawn_with_the_mean_of_the_maxima():
    sweep = dl.sweep("services.autoscaler", target_utilisation=[0.5, 0.6, 0.7], reps=3, threads=1)
    sweep.theory = lambda name: np.array([5.0, 6.0, 7.0])
    ax = sweep.plot(y="replicas_max").axes
    names = [" ".join(text.get_text().split()) for text in ax.texts]
    assert names == ["the largest value in 3 runs", "closed form (dashed); pale: mean of the runs' maxima"]
    assert np.allclose(ax.lines[1].get_ydata(), sweep.array["replicas_max"].mean(axis=-1))


@pytest.mark.parametrize("log", [True, False])
def test_the_chart_of_a_page_marks_a_zero_on_a_logarithmic_axis(log):
    engine = pytest.importorskip("quickjs").Context()
    engine.eval(script.bundle(("chart", "views"), parts.HERE))
    curves = [{"name": "", "points": [{"x": x, "mean": y} for x, y in enumerate([100, 10, 0, 1])]}]
    for x in ({"label": "x", "categories": list("abcd")}, {"label": "x"}):
        spec = json.dumps({"x": x, "y": {"label": "y", "log": log}, "curves": curves})
        svg, key = json.loads(engine.eval(f"JSON.stringify([chart({spec}), zeroKey({spec})])"))
        assert svg.count("h10z") == log and ("0: below this scale" in key) == log
    lengths = [len(line.split()) for line in re.findall('<polyline points="([^"]+)"', svg)]
    assert lengths == ([2, 1] if log else [4])


def test_the_chart_of_a_page_draws_every_kind():
    engine = pytest.importorskip("quickjs").Context()
    engine.eval(script.bundle(("chart", "views"), parts.HERE))
    points = [(0, 0, 1400), (1, 0.8, 1.3), (2, 1.5, "Infinity")]
    points = [f"{{x: {x}, mean: {m}, low: {low}, high: {high}}}" for x, (m, low, high) in enumerate(points)]
    engine.eval(f"const curves = [{{name: 'simulated', points: [{', '.join(points)}]}}];")
    engine.eval("curves[0].points[0].agree = true;")

    def text(call):
        return json.loads(engine.eval(f"JSON.stringify({call})"))

    for x in ("{label: 'x'}", "{label: 'x', categories: ['a', 'b', 'c']}"):
        svg = text(f"chart({{x: {x}, y: {{label: 'y'}}, curves}})")
        assert not re.search("NaN|Infinity", svg) and ">2</text>" in svg and ">3</text>" not in svg
    key, largest = text("legend(curves)"), text("legend(curves, 'largest')")
    assert "hollow" in key and "upper limit" in key
    assert "the largest value seen" in largest and "interval" not in largest
    said = [text(f"readingHtml({{label: 'y', factor: 1}}, curves[0].points[{k}])") for k in range(3)]
    assert "at most 1400" in said[0] and "0.8 to 1.3" in said[1] and "at least 1.5" in said[2]


def test_the_plot_of_a_solution_explains_its_open_band_below():
    where = {"vary": "arrival_rate", "between": (30, 99), "column": "latency_p99", "target": "<= 150ms"}
    picture = dl.solve("queueing.station", **where, jobs=2000, threads=1).plot()
    assert "no upper limit" in footnote(picture) and not picture.figure.axes[0].get_title("right")


def test_the_pages_of_a_what_if_explain_its_open_limits(tmp_path):
    w = dl.whatif({"model": "batch.dag", "parameters": {"tasks": 100}}, metrics=["makespan_p99"], threads=1)
    w.save(tmp_path / "page.html")
    for text in (w.summary(), w._repr_html_(), (tmp_path / "page.html").read_text()):
        assert "makespan_p99 has no upper limit" in text
