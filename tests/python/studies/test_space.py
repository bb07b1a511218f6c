"""Factors, the runs of a study, and goals: what sampling, sensitivity, optimisation and fitting share."""

import numpy as np
import pytest

import distlab as dl
from distlab._studies.space import goals
from distlab._studies.space.runner import Runner
from distlab._studies.space.space import Space

STATION = "queueing.station"
GRAPH = "name=api, calls=db; name=db, service=lognormal(median=4ms, sigma=1)"


def spread(space, count):
    return space.numbers(np.random.default_rng(1).random((count, len(space))))


def test_every_level_has_its_share_and_positions_lead_back():
    space = Space(STATION, {"servers": (1, 4, "linear"), "discipline": ("fifo", "lifo")}, {})
    points = space.numbers(((np.arange(400) + 0.5) / 400)[:, None].repeat(2, axis=1))
    assert np.bincount(points[:, 0].astype(int)).tolist() == [0, 100, 100, 100, 100]
    assert np.bincount(points[:, 1].astype(int)).tolist() == [200, 200]
    wide = Space("services.graph", {"workers": (1, 1000), "timeout": None, "queue": [8, 2, 4]}, {})
    points = spread(wide, 500)
    assert np.allclose(wide.numbers(wide.positions(points)), points, rtol=1e-12)
    assert wide.numbers(np.array([[0.0] * 3, [1.0] * 3])) == pytest.approx(
        np.array([[1, 0.01, 0], [1000, 10, 2]])
    )
    assert wide.factors[2].choices == (2, 4, 8)


@pytest.mark.parametrize("given", [None, ("1ms", "9ms"), ["1ms", 0.002]])
def test_numbers_for_a_distribution_scale_it(given):
    space = Space(STATION, {"service": given}, {"service": "gamma(mean=5ms, scv=3)"})
    point = spread(space, 1)[0]
    service = dl.run(STATION, jobs=100, arrival_rate=1, **space.settings(point)).params["service"]
    assert space.names == ["service.mean"]
    assert (service.mean, service.scv) == pytest.approx((space.factors[0].amount(point)[0], 3))


def test_an_argument_of_a_distribution_varies_beside_its_mean():
    vary = {"service.mean": ("1ms", "9ms"), "service.sigma": (0.1, 2)}
    space = Space(STATION, vary, {"service": "lognormal(median=5ms, sigma=1)"})
    service = dl.run(STATION, jobs=100, **space.settings(np.array([0.003, 0.5]))).params["service"]
    assert (service.mean, service.scv) == pytest.approx((0.003, np.expm1(0.25)))


@pytest.mark.parametrize(
    ("vary", "fixed", "message"),
    [
        ({"servers": (1, 2, 4)}, {}, "write choices as a list"),
        ({"servers": (4, 1)}, {}, "low < high"),
        ({"servers": (0, 4)}, {}, "cannot span"),
        ({"servers": (1.5, 4)}, {}, "an integer"),
        ({"servers": 4}, {}, "needs a range"),
        ({"servers": [2, 2]}, {}, "choice 2 twice"),
        ({"servers": (1, 4, "logg")}, {}, "did you mean 'log'"),
        ({"severs": None}, {}, "did you mean 'servers'"),
        ({"service.sigma": (0, 1)}, {}, "has sigma=... once"),
        (["service", "service.mean"], {}, "given twice"),
        (["servers"], {"servers": 2}, "is in vary"),
        (["servers"], {"arrival_rate": [1, 2]}, "put it into vary"),
        ({}, {}, "1 to 500 settings"),
    ],
)
def test_a_wrong_space_is_one_error(vary, fixed, message):
    with pytest.raises((TypeError, ValueError, KeyError), match=message):
        Space(STATION, vary, fixed)


def test_points_are_the_runs_of_their_settings():
    vary = {"db.workers": (1, 8), "db.service": ("1ms", "5ms"), "timeout": [None, "1s"]}
    space = Space("services.graph", vary, {"topology": GRAPH, "jobs": 500})
    points = spread(space, 4)
    with Runner(space, seed=7) as runner:
        swept = runner.run(points, columns=["db.utilisation"])
    alone = [dl.run(space.runnable, seed=7, **space.settings(point))["latency_p99"] for point in points]
    assert swept["latency_p99"].tolist() == alone


def test_a_checkpoint_repeats_nothing_and_progress_spans_the_sweeps(tmp_path, monkeypatch):
    space, seen = Space(STATION, ["servers"], {"jobs": 200}), []

    def study(**options):
        with Runner(space, checkpoint=tmp_path / "runs", **options) as runner:
            runner.expect(100)
            return [runner.run(spread(space, 3), reps=2, stream=k)["latency_mean"].tolist() for k in (0, 1)]

    first = study(progress=lambda *counts: seen.append(counts))
    assert first[0] != first[1] and seen == sorted(seen, key=lambda c: c[0]) and seen[-1] == (12, 12)
    monkeypatch.setattr("distlab._engine.executor.run_task", None)
    assert study() == first


def test_refused_points_are_counted_in_one_warning():
    space = Space(
        "services.graph",
        {"min_replicas": (1, 20), "max_replicas": (1, 20)},
        {"autoscaler": "target", "jobs": 200},
    )
    with (
        pytest.warns(dl.DistlabWarning, match=r"\d+ of 16 runs ended with an error"),
        Runner(space) as runner,
    ):
        runner.run(spread(space, 16))


class Slow(dl.Node):
    def on_echo(self, message):
        if self.params.mode == "answer" and self.params.patience > 0.5:
            self.reply(message, "echo_ok", echo=message["echo"])


def test_a_cluster_varies_its_own_parameters_and_the_mean_of_a_distribution():
    delay = "lognormal(median=1ms, sigma=0.5)"
    fixed = {"workload": "echo", "duration": 0.3, "heal_time": 0, "delay": delay}
    cluster = dl.Cluster([Slow], patience=0.7, mode="answer", **fixed)
    vary = {"patience": (0, 1), "mode": ["answer", "sulk"], "delay": ("2ms", "20ms"), "delay.sigma": (0.1, 1)}
    sweep = dl.sample(cluster, vary=vary, points=8, reps=1, executor="threads")
    x = {name: values for name, (_, values) in sweep.aux.items()}
    assert list(x) == ["patience", "mode", "delay.mean", "delay.sigma"]
    assert ((sweep["success_ratio"] > 0) == ((x["patience"] > 0.5) & (x["mode"] == "answer"))).all()
    assert (sweep["success_ratio"] > 0).sum() == 2
    ran = sweep.replay(3).params["delay"]
    assert (ran.mean, ran.scv) == pytest.approx((x["delay.mean"][3], np.expm1(x["delay.sigma"][3] ** 2)))


def test_a_missing_value_misses_a_goal():
    (goal,) = goals.parse(dl.services.graph, "latency_p99 < 200ms")
    assert goals.met(goal, np.array([0.1, 0.2, np.nan])).tolist() == [True, False, False]
    with pytest.raises(ValueError, match="a goal is a column"):
        goals.parse(dl.services.graph, ["latency_p99 < base"])
