"""dl.sensitivity against known shares of a variance, with noise, missing values and refused points."""

import csv
import io
import json
import pickle
import warnings

import numpy as np
import pytest

import distlab as dl
import known_shares as known
from distlab._studies.sensitivity import design, length, scales
from distlab._studies.space.space import Space
from distlab.cli import main
from known_shares import INPUTS, ishigami

STATION, GRAPH = "queueing.station", "services.graph"
SURE = 0.999  # the level at which one seeded interval is compared with the truth


def ranked(vary=INPUTS, **options):
    return dl.sensitivity(ishigami(), vary=vary, **{"threads": 1} | options)


def holds(estimate, truth):
    return estimate.low <= truth <= estimate.high


def test_the_closed_form_gives_the_published_indices():
    shares = known.ishigami_shares()
    assert [round(shares["main", name], 4) for name in INPUTS] == [0.3139, 0.4424, 0]
    assert [round(shares["total", name], 4) for name in INPUTS] == [0.5576, 0.4424, 0.2437]


@pytest.mark.parametrize("noise", [0, 2])
def test_the_indices_of_the_ishigami_function(noise):
    result = ranked(points=4096, noise=noise, scale="values", confidence=SURE)
    for key, truth in known.ishigami_shares(noise).items():
        found = known.estimate(result, *key)
        assert holds(found, truth) and found.high - found.low < 0.13, key
    assert [one.ranks for one in result.effects.values()] == [(1, 1), (2, 2), (3, 3)]
    assert [pair for pair, one in result.pairs.items() if one.low > 0] == [("x1", "x3")]
    assert "x1 matters most" in str(result) and "x1 with x3" in str(result)


def test_intervals_cover_at_their_level_and_not_far_above():
    """At the level 80 %, 30 seeds of three totals and two main effects have a standard error of 3 %."""
    truths = {key: v for key, v in known.ishigami_shares(2).items() if key[0] in ("main", "total") and v}
    results = [ranked(points=128, noise=2, seed=seed, confidence=0.8) for seed in range(30)]
    covered = [holds(known.estimate(one, *key), truth) for one in results for key, truth in truths.items()]
    assert 0.7 < np.mean(covered) < 0.95


def test_reshuffled_random_numbers_are_no_effect():
    result = ranked([*INPUTS, "shuffle", "idle"], points=4096, noise=4, confidence=SURE)
    assert result.noise.low > 0.4  # a plain pick-freeze design would add all of this to the total of shuffle
    assert result["shuffle"].moved and result["shuffle"].total.low == 0 and result["shuffle"].total.high < 0.1
    assert result["idle"].total[:2] == (0, 0) and set(result.ranking[:3]) == set(INPUTS)
    assert result["shuffle"].ranks == result["idle"].ranks == (4, 5)
    assert "idle changed nothing at any of 4096 points." in result.notes


def test_exact_mmc_has_the_shares_of_its_derivatives():
    ranges = {"arrival_rate": (239, 241), "service_rate": (99.8, 100.2)}
    parts = known.linear_variances(lambda rate, speed: known.mmc_wait(rate, 1 / speed, 4), ranges.values())
    result = dl.sensitivity("queueing.analytic", vary=ranges, system="mmc", servers=4, column="wait")
    for name, part in zip(ranges, parts, strict=True):
        assert result[name].total.value == pytest.approx(part / sum(parts), abs=0.01)
        assert result[name].main.value == pytest.approx(part / sum(parts), abs=0.01)
    assert [result[name].direction for name in ranges] == ["raises", "lowers"]
    assert result.noise is None and result.pairs["arrival_rate", "service_rate"].low == 0


def test_simulated_mmc_has_them_too_beside_its_noise():
    ranges, fixed = (
        {"arrival_rate": (230, 250), "service.mean": (0.0098, 0.0102)},
        {"servers": 4, "jobs": 10_000},
    )
    parts = known.linear_variances(lambda rate, time: known.mmc_wait(rate, time, 4), ranges.values())
    parts.append(dl.sweep(STATION, arrival_rate=240, reps=300, **fixed).array["wait"].var(ddof=1))
    result = dl.sensitivity(STATION, vary=ranges, column="wait", points=1024, confidence=SURE, **fixed)
    found = [*(result[name].total for name in ranges), result.noise]
    for one, part in zip(found, parts, strict=True):
        assert holds(one, part / sum(parts)) and one.high - one.low < 0.35


def test_screening_gives_the_leaders_all_points():
    assert design.rounds(512, 20) == [(0, 128, 20), (128, 256, 10), (256, 512, 5)]
    assert design.rounds(100, 7) == [(0, 64, 7), (64, 100, 5)]
    vary = dict.fromkeys(["idle", "shuffle", *INPUTS]) | {"a": (6.9, 7.1), "b": (0.099, 0.101)}
    seen = []
    result = ranked(vary, points=512, confidence=SURE, progress=lambda *counts: seen.append(counts))
    assert sorted(one.points for one in result.effects.values()) == [256] * 2 + [512] * 5
    for name in INPUTS:
        assert result[name].points == 512 and holds(
            result[name].total, known.ishigami_shares()["total", name]
        )
    assert seen[-1] == (result.runs, result.runs)


def test_parts_of_a_total_effect_do_not_exceed_it():
    for seed in range(4):
        result = ranked(points=16, noise=3, seed=seed)
        for pair, one in result.pairs.items():
            assert all((np.array(one) <= result[name].total).all() for name in pair)


def test_a_missing_value_ranks_worst_and_has_its_cause():
    result = ranked(points=256, missing_above=np.pi / 2)
    assert result.missing.share == pytest.approx(0.25, abs=0.01) and list(result.missing.causes) == ["x2"]
    assert result.scale == "ranks" and result.ranking[0] == "x2" and not result.refused.share
    told = "At 25 % of the points y has no value. This depends on x2. These points count as the highest y."
    assert told in result.notes
    assert "count as the nearest" in " ".join(result.of("y", scale="values").notes)


def test_refused_points_are_left_out_and_have_their_cause():
    with pytest.warns(dl.DistlabWarning, match="ended with an error"):
        result = ranked(points=256, refused_above=np.pi / 2)
    assert result.refused.share == pytest.approx(0.25, abs=0.01) and list(result.refused.causes) == ["x3"]
    assert result.scale == "values" and not result.missing.share and np.isfinite(result.array["total"]).all()
    assert "x3 is above refused_above" in " ".join(result.notes)


@pytest.mark.parametrize(
    ("column", "values", "scale"),
    [
        ("latency_p99", np.linspace(1, 9, 200), "values"),
        ("latency_p99", np.geomspace(1, 1e3, 200), "log"),
        ("latency_p99", np.r_[1:200, np.inf], "ranks"),
        ("latency_p99", np.r_[0, np.geomspace(1, 1e3, 199)], "ranks"),
        ("duplicates", np.arange(200.0), "values"),
        ("duplicates", np.r_[0:199, 1e5], "ranks"),
        ("success_ratio", np.geomspace(1e-3, 1, 200), "values"),
    ],
)
def test_the_rule_for_the_scale(column, values, scale):
    assert scales.scaled(dl.services.graph, column, values, np.ones(200, bool), None).scale == scale


def test_a_missing_value_is_at_the_bad_end():
    values, finished = np.array([1, np.nan, 2]), np.ones(3, bool)
    assert scales.scaled(dl.services.graph, "latency_p99", values, finished, None).values.argmax() == 1
    assert scales.scaled(dl.services.graph, "goodput", values, finished, None).values.argmin() == 1


def test_a_time_that_never_came_is_the_longest():
    vary = {"arrival_rate": (50, 200), "memory_limit": (1e4, 1e6)}
    goal = "time_to_out_of_memory > 2s"
    result = dl.sensitivity("queueing.flow_control_pipeline", vary=vary, jobs=500, points=32, goals=goal)
    assert result.missing.share > 0.2 and result["memory_limit"].direction == "raises"
    assert "no request" not in str(result) and "count as failing" in str(result.region)


def test_one_setting_has_no_interaction_and_its_range_is_shown():
    result = ranked({"x2": (0, 3)}, points=32, noise=1)
    assert result["x2"].main == result["x2"].total and result["x2"].interaction == (0, 0, 0)
    assert all("0 to 3" in text for text in (str(result), result._repr_html_(), result.array["range"][0]))


def test_a_constant_column_gets_a_sentence():
    result = ranked(["x2", "idle"], column="first", points=16)
    assert not result.ranking and "first is 0 at all 32 points: there is nothing to rank" in str(result)
    assert result.frame().empty and not result.plot().clashes() and "nothing to rank" in result._repr_html_()
    assert result.of("y").ranking[0] == "x2"


@pytest.fixture(scope="module")
def graph():
    vary = {"db.service": ("5ms", "40ms"), "api.error_probability": (0, 0.5), "timeout": ("4ms", "1s")}
    fixed = {"topology": "name=api, calls=db; name=db, service=10ms", "jobs": 200, "max_attempts": 1}
    goals = ["latency_p99 < 100ms", "success_ratio > 0"]
    return dl.sensitivity(GRAPH, vary=vary, goals=goals, threads=1, points=128, **fixed)


def test_a_graph_says_where_no_request_succeeds_and_what_fails_them(graph):
    assert graph.column == "latency_p99" and next(iter(graph.missing.causes)) == "timeout"
    assert (
        graph.failed.ranking[0] == "timeout" and graph.failed["api.error_probability"].direction == "raises"
    )
    assert graph["db.service"].direction == "raises"
    text = " ".join(str(graph).split())
    assert "no request succeeded" in text and "of the requests fail" in text
    assert graph.region.points == 256 and graph.region.boxes and str(graph.region) in str(graph)


def test_another_column_needs_no_runs_and_a_result_pickles(graph, monkeypatch):
    monkeypatch.setattr("distlab._core.sweep", None)
    again = pickle.loads(pickle.dumps(graph))
    assert str(again) == str(graph) and again.frame().equals(graph.frame())
    assert again.of("success_ratio").array["total"] == pytest.approx(graph.failed.array["total"])


def test_the_picture_and_the_page(graph):
    picture = graph.plot()
    assert len(picture.axes) == 2 and not picture.clashes()
    widths = [bar.get_width() for bar in picture.axes[0].patches[:3]]
    assert widths == pytest.approx(100 * graph.array["total"])
    assert "<code>db.service.mean</code>" in graph._repr_html_()


def test_short_runs_are_taken_only_if_they_agree_and_never_in_silence(monkeypatch):
    monkeypatch.setattr(length, "TRIED", 16)
    options = {"column": "latency_mean", "points": 16, "arrival_rate": 5}
    wide = dl.sensitivity(STATION, vary={"service": ("1ms", "50ms")}, **options)
    assert wide.jobs == 5000 and "shorter than the default of 100" in wide.notes[-1]
    narrow = dl.sensitivity(STATION, vary={"service": ("10ms", "10.1ms")}, **options)
    assert narrow.jobs == 100_000 and "default length" in narrow.notes[-1]
    given = dl.sensitivity(STATION, vary={"service": ("1ms", "50ms")}, jobs=5000, **options)
    assert given.effects == wide.effects and given.runs == wide.runs - 32


def test_short_runs_must_agree_on_the_goals(monkeypatch):
    """In overload the wait grows with the length of a run, which its logarithm hardly shows."""
    monkeypatch.setattr(length, "TRIED", 16)
    monkeypatch.setattr(length, "TOLERATED", 0.3)
    call = {"vary": {"service": ("0.1ms", "30ms")}, "arrival_rate": 100, "points": 16}
    assert dl.sensitivity(STATION, column="latency_mean", **call).jobs == 5000
    result = dl.sensitivity(STATION, goals="latency_mean < 60s", **call)
    assert result.jobs == 100_000 and result.region.failing


def test_an_autoscaler_keeps_the_default_length():
    assert length.is_open(Space(GRAPH, "workers", {}))
    assert not length.is_open(Space(GRAPH, "startup_time", {}))  # it brings the autoscaler
    assert not length.is_open(Space(GRAPH, "startup_time", {"autoscaler": "target"}))


def test_threads_and_a_checkpoint_change_nothing(tmp_path, monkeypatch):
    def study(**options):
        return str(dl.sensitivity(STATION, vary=["servers", "arrival_rate"], jobs=200, points=16, **options))

    first = study(threads=1)
    assert study(threads=2, checkpoint=tmp_path / "runs") == first != study(seed=2)
    monkeypatch.setattr("distlab._engine.executor.run_task", None)
    assert study(checkpoint=tmp_path / "runs") == first


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"reps": 3}, "takes no reps"),
        ({"points": 4}, "points"),
        ({"scale": "rank"}, "did you mean 'ranks'"),
        ({"column": "frist"}, "did you mean 'first'"),
        ({"goals": "y"}, "a goal is a column"),
    ],
)
def test_a_wrong_call_is_one_error(options, message):
    with pytest.raises((TypeError, ValueError, KeyError), match=message):
        ranked(**options)


def rank_any(model):
    """A tiny study of the first numbers that a model has."""
    numbers = [f for f in model.fields if f.type == "double" and f.low < f.high]
    numbers = [f for f in numbers if f.name not in model._stored_words]
    numbers.sort(key=lambda f: bool(f.applies))
    fixed = {"jobs": 100} if "jobs" in model.fields else {}
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", dl.DistlabWarning)
        return dl.sensitivity(model, vary=[f.name for f in numbers[:2]], points=16, threads=1, **fixed)


@pytest.mark.parametrize("name", [model.name for model in dl.models("queueing.")])
def test_other_models(name):
    result = rank_any(dl.models()[name])
    rows = result.array
    for kind in ("total", "main", "interaction"):
        assert ((rows[f"{kind}_low"] <= rows[kind]) & (rows[kind] <= rows[f"{kind}_high"])).all()
    assert name in str(result)


def test_the_command_prints_what_python_finds(capsys, tmp_path):
    line = f"sensitivity {STATION} jobs=200 --vary arrival_rate=10:90 --vary servers=1,2 --points 32".split()
    vary = {"arrival_rate": (10, 90), "servers": [1, 2]}
    result = dl.sensitivity(STATION, vary=vary, jobs=200, points=32, goals="wait < 5ms")
    line += ["--goal", "wait < 5ms"]
    assert main([*line, "--plot", str(tmp_path / "ranks.svg")]) == 0 and (tmp_path / "ranks.svg").exists()
    assert capsys.readouterr().out == f"{result}\n"
    assert main([*line, "--format", "json"]) == 0
    found = json.loads(capsys.readouterr().out)
    assert [row["total"] for row in found["settings"]] == result.array["total"].tolist()
    assert found["noise"]["value"] == result.noise.value and len(found["region"]) == len(
        result.region.records()
    )
    assert main([*line, "--format", "csv"]) == 0
    rows = list(csv.DictReader(io.StringIO(capsys.readouterr().out)))
    assert [row["setting"] for row in rows[:3]] == [*result.ranking, "(noise)"]
