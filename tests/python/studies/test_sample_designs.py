"""dl.sample: its points against their definitions and a closed form, and its result as an ordinary sweep."""

import csv
import io
import json
import math
import pickle

import numpy as np
import pytest
from scipy.stats import qmc

import distlab as dl
from distlab._base import units
from distlab._inputs import params
from distlab.cli import main

EXACT, STATION = "queueing.analytic", "queueing.station"
CUBE = {"arrival_rate": (10, 50, "linear"), "service_rate": (100, 200, "linear")}
MIXED = {
    "arrival_rate": (10, 60), "service.sigma": (0.1, 1), "servers": {"pair": 2, "single": 1},
    "discipline": ["lifo", "fifo"], "capacity": [None, 5],
}  # fmt: skip
FIXED = {"service": "lognormal(median=5ms, sigma=1)", "jobs": 200}
GRAPH = "name=api, calls=db; name=db, service=lognormal(median=4ms, sigma=1)"


@pytest.fixture(scope="module")
def mixed():
    return dl.sample(STATION, vary=MIXED, points=16, reps=2, **FIXED)


def unit_square(**options):
    aux = dl.sample(EXACT, vary=CUBE, **options).aux
    return np.stack([(aux[name][1] - low) / (high - low) for name, (low, high, _) in CUBE.items()], axis=1)


def test_sobol_points_form_a_net():
    """Every rectangle of 2^-k by 2^(k-6) has one of 64 points."""
    points = unit_square(points=64)
    for k in range(7):
        assert len(np.unique(np.floor(points * [2**k, 2 ** (6 - k)]), axis=0)) == 64
    others = [qmc.discrepancy(np.random.default_rng(seed).random((64, 2))) for seed in range(20)]
    assert qmc.discrepancy(points) < min(others) / 4


def test_a_latin_hypercube_has_a_point_in_each_stratum():
    points = unit_square(points=50, sampler="lhs")
    assert (np.sort(np.floor(points * 50), axis=0) == np.arange(50)[:, None]).all()


@pytest.mark.parametrize(("sampler", "error"), [("sobol", 1e-4), ("lhs", 3e-3)])
def test_the_mean_over_a_sample_is_the_integral(sampler, error):
    """M/M/1 has the latency 1 / (mu - lambda). Random points would have a standard error of 0.9 %."""
    corners = sum(sign * d * math.log(d) for sign, d in ((1, 190), (-1, 150), (-1, 90), (1, 50)))
    found = dl.sample(EXACT, vary=CUBE, points=1024, sampler=sampler)["latency_mean"].mean()
    assert found == pytest.approx(corners / (40 * 100), rel=error)


def test_another_count_of_sobol_points_is_kept():
    points = unit_square(points=100)
    assert np.array_equal(points, unit_square(points=128)[:100])
    assert not np.array_equal(points, unit_square(points=128, seed=2)[:100])


def test_the_settings_shown_are_those_that_ran(mixed):
    frame = mixed.frame("point")
    assert list(frame.columns[:6]) == ["point", *MIXED]
    for k, row in frame.iterrows():
        ran = mixed.replay(k).params
        assert ran["service"].scv == pytest.approx(math.expm1(row["service.sigma"] ** 2))
        assert (ran["servers"], ran["discipline"]) == (MIXED["servers"][row["servers"]], row["discipline"])
        assert ran["capacity"] == (None if math.isnan(row["capacity"]) else 5)
    for text in (str(mixed), mixed._repr_html_()):
        assert all(word in text for word in (*MIXED, "pair", "lifo", "off"))


def test_it_is_saved_selected_and_exported(mixed, tmp_path):
    mixed.save(tmp_path / "sample.npz")
    for again in (dl.load(tmp_path / "sample.npz"), pickle.loads(pickle.dumps(mixed))):
        assert again.frame().equals(mixed.frame()) and again._repr_html_() == mixed._repr_html_()
    assert mixed.sel(point=[3]).dataset["service.sigma"].item() == mixed.aux["service.sigma"][1][3]


def test_a_checkpoint_goes_on_with_more_repetitions(mixed, tmp_path):
    call = {"vary": MIXED, "points": 16, "checkpoint": tmp_path / "runs.sqlite", "threads": 1, **FIXED}
    dl.sample(STATION, reps=1, **call)
    assert dl.sample(STATION, reps=2, **call).array.tobytes() == mixed.array.tobytes()


def test_tables_cells_and_further_axes():
    vary = {"topology": {"chain": GRAPH, "lone": "name=db"}, "db.workers": (1, 8)}
    sweep = dl.sample("services.graph", vary=vary, points=8, reps=1, jobs=50, arrival_rate=[10, 20])
    assert sweep.dims == ("point", "arrival_rate")
    for k, row in sweep.frame("point").iterrows():
        table = sweep.replay(k).params["topology"]
        assert (len(table), table["workers"][-1]) == (1 + (row["topology"] == "chain"), row["db.workers"])


def test_a_choice_is_converted_once_however_many_points_have_it(monkeypatch):
    calls, convert = [], params.convert
    monkeypatch.setattr(params, "convert", lambda *given: calls.append(given) or convert(*given))
    sweep = dl.sample(EXACT, vary={"system": ["mm1", "mginf"]}, points=4096)
    assert len(calls) < 50
    assert (sweep["wait"] > sweep["wait"].min()).tolist() == (sweep.aux["system"][1] == "mm1").tolist()


def test_refused_points_are_told_and_drawn():
    call = {"vary": {"load": ["open", "closed"], "arrival_rate": (5, 50)}, "profile": "bursts", "jobs": 100}
    with pytest.warns(dl.DistlabWarning, match="8 of 16 runs ended with an error.*needs load"):
        sweep = dl.sample(STATION, points=16, reps=1, **call)
    assert np.isnan(sweep["throughput"]).tolist() == (sweep.aux["load"][1] == "closed").tolist()
    assert "ended with an error (8)" in sweep.plot().axes[0].get_legend_handles_labels()[1]
    with pytest.raises(ValueError, match="needs load"):
        dl.sample(STATION, points=16, errors="raise", **call)
    with pytest.raises(ValueError, match="every run ended with an error"):
        dl.sample(STATION, points=2, vary="think_time", load="closed", profile="bursts")


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"points": 0}, "points = 0 is outside"),
        ({"sampler": "halton"}, "sobol"),
        ({"design": [{"servers": 1}]}, "makes its own design"),
        ({"seed": None, "checkpoint": "never"}, "fixed seed"),
    ],
)
def test_mistakes(options, message):
    with pytest.raises((TypeError, ValueError), match=message):
        dl.sample(EXACT, vary=CUBE, **options)


def test_the_picture_has_a_panel_for_each_setting(mixed):
    picture = mixed.plot(y="wait")
    titles = [units.split_label(ax.get_xlabel().replace("\n", " "))[0] for ax in picture.axes]
    assert sorted(titles) == sorted(units.field_title(mixed.field(name)) for name in MIXED)
    assert not picture.clashes()
    dots = mixed.plot(x="service.sigma", y="utilisation").axes.collections[0].get_offsets()
    assert np.allclose(dots, np.stack([mixed.aux["service.sigma"][1], mixed["utilisation"]], axis=1))
    assert mixed.plot(x="point").axes.get_xlabel() == "Point"
    with pytest.raises(dl.UnknownNameError, match="servers"):
        mixed.plot(x="server")


def test_the_picture_does_not_flatter_a_setting_that_loses_requests():
    vary = {"timeout": ("2ms", "20ms"), "jitter": ["none", "full"]}
    call = {"topology": "name=api, service=10ms, workers=64", "jobs": 50, "reps": 1}
    sweep = dl.sample("services.graph", vary=vary, points=16, **call)
    assert np.isnan(sweep["latency_p99"]).mean() > 0.5
    (medians,) = sweep.plot(x="jitter", y="latency_p99").axes.lines
    assert np.isinf(medians.get_ydata()).all()
    lossy = dl.sample(EXACT, vary={"arrival_rate": (10, 200)}, system="mmck", capacity=3, points=16)
    label = f"over 1 % of the jobs are lost or give up ({(lossy['loss'] > 0.01).sum()})"
    assert label in lossy.plot(y="wait").axes.get_legend_handles_labels()[1]


@pytest.mark.parametrize("model", list(dl.models()), ids=lambda model: model.name)
@pytest.mark.may_warn("event: transactions are in doubt", "event: runs ended with an error")
@pytest.mark.exact_rows
def test_any_model(model):
    fields = (model.field(name) for name in model.essentials if name not in ("jobs", "duration"))
    vary = [field.name for field in fields if field.type in ("double", "int") and field.low < field.high][:2]
    fixed = {"nodes": 7} if model.name == "replication.leaderless_quorum_kv" else {}  # one for each replica
    options = {"points": 4, "reps": 1, "threads": 1, "budget": {"steps": 3_000_000}}
    sweep = dl.sample(model, vary=vary or ["bug"], **fixed, **options)
    assert all(name in str(sweep) and name in sweep._repr_html_() for name in vary)
    region = dl.failure_region(sweep, f"{sweep.main_column} < -1e300")
    assert region.failing == 4 - region.refused > 0


def test_the_command(capsys):
    words = ["sweep", EXACT, "--vary", "arrival_rate=linear:10:50", "--vary", "servers=1,2", "--points", "5"]
    words += ["--sampler", "lhs", "--columns", "wait", "system=mmc"]
    vary = {"arrival_rate": (10, 50, "linear"), "servers": [1, 2]}
    frame = dl.sample(EXACT, vary=vary, points=5, sampler="lhs", system="mmc").frame("point", "wait")
    assert main([*words, "--format", "csv"]) == 0
    head, *rows = csv.reader(io.StringIO(capsys.readouterr().out))
    assert head == list(frame.columns) and np.array_equal(np.array(rows, float), frame.to_numpy())
    assert main([*words, "--format", "json"]) == 0
    assert json.loads(capsys.readouterr().out)["points"] == frame.to_dict("records")
    assert main(words) == 0
    assert f"{frame['arrival_rate'][0]:.4g}/s" in capsys.readouterr().out
    assert main(["sweep", EXACT, "--points", "8"]) == 2
    assert "--points needs settings to sample" in capsys.readouterr().err
