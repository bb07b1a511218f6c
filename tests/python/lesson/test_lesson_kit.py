"""What lessons are made of: pictures with labels that place themselves, prose, checks and copies."""

import json
from pathlib import Path

import numpy as np
import pytest

import distlab as dl
from column_checks import check_column
from distlab._base import labels
from distlab._histories import clients
from distlab._plots import overlays, painter, periods
from distlab.lesson import _grade, _page, _prose, _sources, classroom, coverage

pytestmark = pytest.mark.may_warn("unsettled")
ROOT = Path(__file__).resolve().parents[3]
STATION = {"jobs": 2000, "reps": 10, "progress": False}


@pytest.fixture(scope="module")
def sweep():
    return dl.sweep("queueing.station", arrival_rate=[20, 50, 80, 90, 95], **STATION, seed=1)


# Pictures


def pictures(sweep):
    other = dl.sweep("queueing.station", arrival_rate=[20, 50, 80, 90, 95], service="10ms", **STATION, seed=1)
    grid = dl.sweep("queueing.station", arrival_rate=[50, 80], servers=[1, 2, 3], **STATION, seed=1)
    disciplines = dl.sweep("queueing.station", discipline=["fifo", "lifo", "srpt", "ps"], **STATION, seed=1)
    calm, busy = (dl.run("queueing.station", arrival_rate=r, jobs=2000, seed=1) for r in (50, 90))
    yield (
        "lines",
        dl.plots.lines({"random service times": sweep, "equal service times": (other, "latency_mean")}),
    )
    yield (
        "many",
        dl.plots.lines({f"variant {k}": (sweep, "wait", lambda v, k=k: v * (1 + k / 50)) for k in range(7)}),
    )
    yield (
        "own",
        dl.plots.lines(
            {"label": ([1, 2, 3], [95, 95, 95]), "measured": ([1, 2, 3], [95, 90, 51], 4)}, y="Share (%)"
        ),
    )
    yield "bars", dl.plots.bars({"": disciplines})
    yield (
        "points",
        dl.plots.bars({f"team {k}": dl.sweep("queueing.station", **STATION, seed=k) for k in range(4)}),
    )
    yield "heat", dl.plots.heat(grid)
    yield "distribution", dl.plots.distribution({"calm": calm, "busy": busy})
    yield "tail", dl.plots.distribution({"calm": calm, "busy": busy}, tail=True)
    yield "runs", dl.plots.runs({"": (sweep, "latency_mean")}, relative=True)


def test_labels_overlap_nothing(sweep):
    for name, picture in pictures(sweep):
        first = picture.png()
        png, clashes = picture.checked_png()
        assert clashes == [] and png == first, name


def test_a_picture_is_laid_out_and_drawn_once(sweep, monkeypatch):
    """Measuring texts takes most of the time of a lesson."""
    from matplotlib.layout_engine import ConstrainedLayoutEngine

    picture, calls, execute = dl.plots.lines({"a": sweep, "b": sweep}), [], ConstrainedLayoutEngine.execute
    monkeypatch.setattr(
        ConstrainedLayoutEngine, "execute", lambda *args: calls.append("layout") or execute(*args)
    )
    first = picture.png()
    assert calls == ["layout"]
    assert picture.png() == first
    assert isinstance(picture.figure.get_layout_engine(), ConstrainedLayoutEngine)


def test_lines_with_different_x_values_share_a_regular_axis():
    found = [20, 60, 90, 100]
    picture = dl.plots.lines({"near": ([0, 0.01, 0.2, 9], found), "far": ([2, 10, 25, 40], found)})
    ticks = picture.figure.axes[0].get_xticks()
    assert not picture.clashes() and ticks.max() >= 40 and np.ptp(np.diff(ticks)) < 1e-9
    from_zero = dl.plots.lines({"log": ([1, 10, 100, 1000], found), "linear": ([0, 1, 2, 3], found)})
    assert from_zero.figure.axes[0].get_xscale() == "linear"


def test_a_clash_is_seen(sweep):
    picture = dl.plots.lines({"a": sweep})
    ax = picture.figure.axes[0]
    ax.text(50, 60, "one text")
    ax.text(50, 61, "over another")
    ax.text(400, 60, "far outside")
    found = " ".join(picture.clashes())
    assert "'over another' overlaps 'one text'" in found and "'far outside' leaves the figure" in found


def test_the_end_of_a_line_counts_only_where_it_is_drawn(sweep):
    """An interval may reach below the axis, where the numbers stand: nobody sees its end there."""
    picture = dl.plots.lines({"a": sweep})
    ax = picture.figure.axes[0]
    low, high = ax.get_ylim()
    for name, y in {"inside": (low + high) / 2, "below": low - (high - low) / 20}.items():
        ax.plot([50, 50], [high, y])
        ax.text(50, y, name, ha="center", va="center")
    ax.set_ylim(low, high)
    found = picture.clashes()
    assert "'inside' covers the end of a line" in found and "'below' covers the end of a line" not in found


def test_names_at_the_margin_keep_their_order_and_distance():
    places = labels._spread_labels([30, 31, 32, 70], [8, 8, 8, 8], 0, 100)
    assert places == sorted(places) and np.diff(places).min() >= 8
    assert abs(places[1] - 31) < 1e-9 and places[3] == 70
    assert labels._spread_labels([0, 0], [8, 8], 0, 100) == [4, 12]


def test_series_are_those_of_the_sweep(sweep):
    (one,) = overlays.series_of({"x": (sweep, "latency_mean", lambda v: 2 * v)})
    assert one.mean == pytest.approx(2e3 * sweep.mean("latency_mean"))
    assert one.theory == pytest.approx(2e3 * sweep.theory("latency_mean"))
    with pytest.raises(TypeError, match=r"expected a sweep"):
        overlays.series_of({"x": 3})
    with pytest.raises(ValueError, match="two parameters"):
        dl.plots.heat(sweep)


def test_a_line_over_time_has_gaps_and_a_plain_axis():
    """Times begin at 0, and a dashboard may have no data for a while."""
    times = np.arange(20) * 10.0
    values = np.where((times > 50) & (times < 120), np.nan, 1.0)
    drawn = dl.plots.lines({"p99": (times, values)}, x="Time (s)", y="p99 (s)").axes
    assert drawn.get_xscale() == "linear"
    assert np.isnan(drawn.lines[0].get_ydata()).sum() == 6


def test_a_closed_form_at_one_point_is_no_line():
    calls = {"request_loss": 0.01, "reply_loss": 0.01, "calls": 1000, "reps": 2, "seed": 1, "progress": False}
    timed_out = dl.sweep("links.rpc_ambiguity", timeout=["50ms", "1s"], **calls)
    assert np.isfinite(timed_out.theory("executed_given_timeout")).tolist() == [False, True]
    (one,) = overlays.series_of((timed_out, "executed_given_timeout"))
    assert one.theory is None


def test_long_lines_have_no_markers():
    for count, marker in ((painter.MARKED, "o"), (painter.MARKED + 1, "")):
        x = np.arange(count)
        (line,) = dl.plots.lines({"series": (x, x % 7)}).figure.axes[0].lines
        assert line.get_marker() == marker


@pytest.mark.former_defaults
def test_a_timeline_shows_the_leader():
    run = dl.run("consensus.raft", nodes=3, clients=1, duration=1, heal_time=0, seed=1, trace=True)
    ax = dl.plots.timeline(run).figure.axes[0]
    assert any(bar.get_width() > 0.3 for bar in ax.patches) and "Leader" in ax.get_xlabel()
    assert not any("client" in label.get_text() for label in ax.get_yticklabels())
    assert ax.texts and "term" in ax.get_xlabel()
    plain = dl.plots.timeline(run, numbers=False).figure.axes[0]
    assert not plain.texts and plain.get_xlabel() == "Leader over time (s)"


@pytest.mark.former_defaults
def test_a_history_has_a_row_for_each_client():
    """Each bar stands in the row of the client that asked, as the trace says."""
    cut = dl.faults(dl.fault("isolate", node="leader", at="500ms", lasts="400ms"))
    run = dl.run(
        "consensus.raft", nodes=3, clients=3, op_timeout="100ms", duration=1, heal_time=0, faults=cut, seed=1,
        keep=["trace", "history"],
    )  # fmt: skip
    names, rows = clients.rows_of(run)
    assert names == ["client 3", "client 4", "client 5"] and len(rows) > 3  # some got no reply and went on
    asked = [line for line in run.trace.text().splitlines() if "notes invokes" in line]
    shown = clients.visible_requests(run.history, rows, 0, 1e9)
    assert len(asked) == len(shown) == len(run.history)
    for line, one in zip(asked, shown, strict=True):
        assert names[one.row] in line and abs(float(line[1:10]) - one.op.call / 1e6) < 0.002
    picture = dl.plots.history(run, start="700ms", stop="720ms")
    picture.png()
    assert picture.clashes() == []


def test_periods_have_a_row_for_each_trouble_and_each_observer():
    watched = {"observers": 2, "gray_rate": 0, "link_cut_rate": 0.01, "pause_rate": 0.01, "duration": 500}
    run = dl.run("links.failure_detector", **watched, seed=1, keep=["troubles", "suspicions"])
    rows = periods.rows_of(run)
    cuts = ["link cut, observer 0", "link cut, observer 1"]
    assert [row.name for row in rows] == ["pause", *cuts, "crash", "observer 0", "observer 1"]
    picture = dl.plots.periods(run)
    picture.png()
    assert picture.clashes() == []
    bars = picture.figure.axes[0].patches
    assert len(bars) == len(run.tables["troubles"]) + len(run.tables["suspicions"])
    with pytest.raises(ValueError, match="2 entries for 6 rows: pause; link cut"):
        dl.plots.periods(run, names=["a", "b"])
    with pytest.raises(ValueError, match="the columns start and end"):
        dl.plots.periods(dl.run("links.failure_detector", duration=50))


def test_parallel_calls_have_a_bar_each():
    hedged = {"fanout": 20, "hedge_after": "8ms", "hedge_budget": None, "utilisation": 0.5}
    run = dl.run("queueing.fanout_latency", **hedged, jobs=5, seed=2, keep="calls")
    calls = run.tables["calls"]
    for request in range(5):
        picture = dl.plots.spans(run, request=request)
        picture.png()
        assert picture.clashes() == []
        mine = calls[calls["request"] == request]
        last = max(bar.get_x() + bar.get_width() for bar in picture.figure.axes[0].patches)
        scale = 1 if mine["end"].max() >= 1 else 1000
        assert last == pytest.approx(scale * mine["end"].max())
    with pytest.raises(ValueError, match="the run has no such request"):
        dl.plots.spans(run, request=9)
    with pytest.raises(ValueError, match='keep="calls"'):
        dl.plots.spans(dl.run("queueing.fanout_latency", jobs=1))


def test_moments_explain_every_reply():
    for seed in range(40):
        history = dl.generate_history("register", ops=12, clients=4, crash_rate=0.1, seed=seed)
        at = clients.instants(dl.check_linearizable(history).order)
        value = None
        for op in sorted((history[k] for k in at), key=lambda op: at[op.index]):
            assert op.call <= at[op.index] <= (op.ret or float("inf"))
            assert op.f == "write" or op.outcome == "info" or op.result == value
            value = op.argument if op.f == "write" else value
        assert len(set(at.values())) == len(at)


# Prose


def test_expressions_are_filled_and_escaped():
    names = {"x": 2.345, "d": {"k": 7}, "a": [1, 2, 3], "bad": "<b>"}
    assert _prose.fill("{x:.1f} {d['k']} {a[1:2]} {{x}} {bad}", names) == "2.3 7 [2] {x} &lt;b&gt;"
    with pytest.raises(ValueError, match=r"\{y\}: NameError"):
        _prose.fill("{y}", names)


def test_numbers_stay_on_one_line():
    assert _page.joined("90 % of 10 000 in 2026 1 x") == "90\u00a0% of 10\u00a0000 in 2026 1 x"


# Checks and tasks


def test_a_sound_model_seldom_fails_a_check():
    """Means of few, skewed runs: three standard errors would refuse one in thirty."""
    failed = 0
    for seed in range(300):
        runs = dl.sweep(
            "queueing.station", arrival_rate=90, warmup_jobs=3000, **STATION | {"reps": 20}, seed=seed
        )
        failed += not check_column("mean", "theory", [runs], "latency_mean").ok
    assert failed <= 3


def test_a_wrong_model_fails_a_check(sweep):
    wrong = dl.sweep(
        "queueing.station", arrival_rate=[20, 50], bug="service_counted_as_wait", **STATION, seed=1
    )
    assert not check_column("wait", "theory", [wrong], "wait").ok
    assert check_column("wait", "theory", [sweep], "wait").expected.size == 5
    assert not check_column("none may be lost", 0, [sweep], "latency_mean").ok


def test_equal_results_may_differ_from_the_closed_form_in_their_last_bit():
    calm = {"outage": 0, "duration": 20, "headroom": None, "home": 0, "write_fraction": [0.5, 1]}
    one = dl.table([{"name": "a", "users": 0, "rtt_1": 0.16}, {"name": "b"}])
    runs = dl.sweep("replication.multi_region", geography=one, regions=2, **calm, reps=3, seed=1)
    assert check_column("time", "theory", [runs], "write_latency_mean").ok


def test_coverage_counts_intervals_that_hold_the_truth():
    """Close to 95 % where runs are right on average; ever fewer with more runs where they share an error."""
    runs = dl.sweep("queueing.station", arrival_rate=50, jobs=500, reps=20_000, progress=False, seed=1)
    sizes, shares, reach = coverage(runs, "latency_mean", [10, 50])
    assert sizes.tolist() == [10, 50] and shares == pytest.approx(95, abs=3) and (reach < 4).all()
    found = coverage(runs, "latency_mean", [5, 50, 500], truth=0.0205)
    assert found[1][0] > found[1][1] > found[1][2] == 0
    (drawn,) = overlays.series_of({"": found})
    assert drawn.low.min() > -1e-9 and drawn.high.max() < 100 and drawn.high[2] > 1


def test_coverage_says_what_it_needs(sweep):
    with pytest.raises(ValueError, match="a single point, not one over arrival_rate"):
        coverage(sweep, "latency_mean", [2])
    one = dl.sweep("queueing.station", service="pareto(alpha=1.5, low=1ms)", **STATION, seed=1)
    with pytest.raises(ValueError, match="no closed form here: give the true mean"):
        coverage(one, "latency_mean", [2])
    with pytest.raises(ValueError, match="a report has 2 to 10 runs"):
        coverage(one, "latency_mean", [2, 11], truth=1.0)


def test_a_check_takes_every_run_of_a_sweep():
    """Points by repetitions, as `sweep.array[column]` has them."""
    runs = np.ones((4, 20))
    assert _grade.Check("one each", 1, runs, tolerance=0).ok
    runs[2, 7] = 3
    check = _grade.Check("one each", 1, runs, tolerance=0)
    assert not check.ok and check.measured[check.worst] == 3 and "the worst of 80" in check.body()


def test_a_grade_gives_no_warnings(recwarn):
    """The model's own warning names the load, which is a measured value."""

    def grader(rate):
        latency = dl.run("queueing.station", arrival_rate=rate, jobs=500).latency_mean
        return dl.lesson.Finding(dl.lesson.Goal("Mean latency", latency, at_most=0.02))

    task = dl.lesson.OpenLesson("queues", 1).write_rule("rate", "", grader=lambda rule: grader(rule()))
    assert task.answer(lambda: 150).ok is False and not recwarn.list


def test_a_class_in_one_picture():
    entries = [
        {"lesson": "L01.06", "choice": c, "right": "C", "low": k, "high": k + 2, "truth": 3.0}
        for k, c in enumerate("AACB")
    ]
    assert classroom(entries).caption == "guesses of 4 learners"
    with pytest.raises(ValueError, match="no guesses"):
        classroom([])


# Copies


@pytest.mark.parametrize("flag", ["--student", "--answers"])
def test_copies_for_learners_and_teachers(flag, tmp_path, capsys):
    from distlab._base.stored_outputs import without_outputs
    from distlab.cli import main

    assert main(["notebooks", str(tmp_path / "lessons"), flag]) == 0
    sources = [json.loads(p.read_text()) for p in (tmp_path / "lessons").rglob("[0-9]*.ipynb")]
    for extra in _sources.extras().values():  # it has no guess and no answer: everybody gets all of it
        copied, own = (home / extra["path"] for home in (tmp_path / "lessons", _sources.folder()))
        notebook = json.loads(copied.read_bytes())
        notebook["cells"] = [cell for cell in notebook["cells"] if cell["id"] != "next-lesson"]
        assert notebook == json.loads(without_outputs(own.read_bytes()))
    texts = ["".join("".join(cell["source"]) for cell in notebook["cells"]) for notebook in sources]
    assert len(texts) >= 9
    if flag == "--student":
        assert all("lesson.guess(" in text and "**Name:**" in text for text in texts)
    else:
        assert all(("# The answer of the key" in text) == ("answer_key=" in text) for text in texts)


def test_guesses_of_a_class_from_files(tmp_path, capsys):
    from distlab.cli import main

    entry = {"lesson": "L01.06", "choice": "A", "low": 1, "high": 2, "truth": 1.5, "right": "C"}
    (tmp_path / "ann.json").write_text(json.dumps({"version": 1, "predictions": [entry]}))
    assert main(["guesses", str(tmp_path), "--output", str(tmp_path / "class.png")]) == 0
    assert (tmp_path / "class.png").stat().st_size > 5000
    (tmp_path / "bad.json").write_text("[]")
    assert main(["guesses", str(tmp_path), "--output", str(tmp_path / "class.png")]) == 2
    assert "bad.json is not a file of guesses" in capsys.readouterr().err


def test_a_check_takes_the_column_of_one_service():
    runs = dl.sweep("services.graph", topology="name=db, workers=1", arrival_rate=50, jobs=2000, reps=8)
    assert check_column("busy", 0.5, [runs], "db.utilisation").ok
    assert not check_column("busy", 0.8, [runs], "db.utilisation").ok
    assert not check_column("busy", 0, [runs], "db.utilisation").ok
