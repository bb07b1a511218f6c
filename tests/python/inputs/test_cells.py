"""Settings with dots give the results of the same tables and distributions written out."""

import pickle
import re
import warnings

import numpy as np
import pytest

import distlab as dl
from distlab._engine.replay import run_recipe
from distlab.cli import main

GRAPH, STATION = "services.graph", "queueing.station"
SHOP = {"topology": "name=web, calls=db; name=db", "jobs": 300}
FEW = {"reps": 2, "threads": 1}
WIDE = dl.lognormal(median="4ms", sigma=1)
SAMPLES = dl.empirical(WIDE.sample(2000))


def shop(db, web=""):
    return f"name=web, calls=db{web}; name=db, {db}"


def same(a, b):
    return a.array.tobytes() == b.array.tobytes()


def written_out(topologies, **more):
    return dl.sweep(GRAPH, topology=topologies, jobs=300, **FEW, **more)


def test_a_run():
    cells = {"db.workers": 2, "db.service": "exponential(15ms)", "web.timeout": None, "db.discipline": "lifo"}
    run = dl.run(GRAPH, **SHOP, **cells)
    table = shop("workers=2, service=exponential(15ms), discipline=lifo", ", timeout=none")
    assert same(run, dl.run(GRAPH, topology=table, jobs=300))
    assert not same(run, dl.run(GRAPH, **SHOP))
    assert same(run, run_recipe(run.recipe))
    assert same(
        dl.run(GRAPH, **SHOP, **{"db.workers": 1}), dl.run(GRAPH, **SHOP, **{"topology.1.workers": 1})
    )


def test_a_list_of_callees():
    given = {"topology": "name=a, calls=b; name=b, calls=c; name=c", "jobs": 200}
    run = dl.run(GRAPH, **given, **{"a.calls": ["b", "c"], "b.calls": None})
    assert same(run, dl.run(GRAPH, topology="name=a, calls=b|c; name=b; name=c", jobs=200))


def test_every_kind_of_axis():
    wanted = written_out([shop("workers=1"), shop("workers=3")])
    for axes, given in (
        ((), {"db.workers": [1, 3]}),
        ((), {"db.workers": {"small": 1, "large": 3}}),
        ((dl.axis("db.workers", [1, 3]),), {}),
        ((dl.axis("size", [0, 1], lambda k: {"db.workers": 1 + 2 * k}),), {}),
        ((), {"db.workers": dl.axis("size", [0, 1], lambda k: 1 + 2 * k)}),
        ((), {"design": [{"db.workers": 1}, {"db.workers": 3}]}),
        ((), {"design": (["db.workers"], np.array([[1.0], [3.0000000000000004]]))}),
    ):
        sweep = dl.sweep(GRAPH, *axes, **SHOP, **FEW, **given)
        assert same(sweep, wanted) and "topology" not in sweep.params


def test_several_cells_and_an_axis_of_topologies():
    topologies = {"short": "name=db", "long": "name=web, calls=db; name=db"}
    cells = {"db.workers": [1, 2], "db.queue": [1, 5], "db.max_attempts": 1}
    sweep = dl.sweep(GRAPH, topology=topologies, jobs=300, **FEW, **cells)
    assert sweep.dims == ("topology", "db.workers", "db.queue")
    each = [
        f"{t}, workers={w}, queue={q}, max_attempts=1"
        for t in topologies.values()
        for w in (1, 2)
        for q in (1, 5)
    ]
    assert same(sweep, written_out(each))
    with pytest.raises(KeyError, match="every table on the axis needs this row"):
        dl.sweep(GRAPH, topology=topologies, **{"web.workers": 2})
    with pytest.raises(
        ValueError, match="db.workers, db.queue, db.max_attempts changed the values of topology"
    ):
        dl.grow(sweep, topology={"other": "name=db, replicas=2"})


def test_with_a_preset():
    storm = dl.preset("retry_storm", jobs=6000)
    table = storm["topology"].replace("name=db", "name=db, workers=9")
    assert same(dl.run(GRAPH, **storm, **{"db.workers": 9}), dl.run(GRAPH, **storm | {"topology": table}))


@pytest.mark.parametrize(
    ("model", "name", "table", "text", "more"),
    [
        ("queueing.network", "disk.servers", "stations", "name=cpu; name=disk{}", {"method": "exact"}),
        ("batch.dag", "sum.tasks", "graph", "name=map; name=sum, after=map{}", {}),
        (STATION, "classes.1.share", "classes", "share=0.5; service=1ms{}", {"jobs": 300}),
    ],
)
def test_other_tables(model, name, table, text, more):
    column, value = name.rpartition(".")[2], 0.5 if "share" in name else 3
    run = dl.run(model, **{table: text.format(""), name: value}, **more)
    assert same(run, dl.run(model, **{table: text.format(f", {column}={value}")}, **more))


def test_the_time_of_a_fault():
    sweep = dl.sweep(GRAPH, **SHOP, **FEW, faults="kind=crash, node=db, at=9", **{"faults.0.at": [1, "2s"]})
    assert same(
        sweep, dl.sweep(GRAPH, **SHOP, **FEW, faults=[f"kind=crash, node=1, time={t}" for t in (1, 2)])
    )


def test_files_checkpoints_and_parts(tmp_path):
    def sweep(workers, queue=(1, 5), **more):
        return dl.sweep(GRAPH, **SHOP | more, **FEW, **{"db.workers": workers, "db.queue": queue})

    whole = sweep([1, 2, 3])
    loaded = dl.load(whole.save(tmp_path / "s.npz"))
    assert same(loaded, whole) and loaded.field("db.workers").type == "int"
    assert same(pickle.loads(pickle.dumps(whole)), whole)
    assert (
        loaded.replay({"db.workers": 3, "db.queue": 5}, 1).array.tobytes() == whole.array[2, 1, 1].tobytes()
    )
    assert run_recipe(whole.recipe(3, 1)).array.tobytes() == whole.array[1, 1, 1].tobytes()
    assert "topology" in whole.sel(**{"db.workers": 2, "db.queue": 1}).changed
    assert same(dl.join(sweep([1]), sweep([2, 3])), whole)
    assert same(dl.grow(sweep([1, 2]), **{"db.workers": [3]}), whole)
    with pytest.raises(ValueError, match="different values of topology"):
        dl.join(sweep([1]), sweep([2], topology=shop("replicas=2")))
    for _ in range(2):
        assert same(sweep([1, 2, 3], checkpoint=tmp_path / "c.sqlite"), whole)
    other = sweep([1, 2, 4], checkpoint=tmp_path / "c.sqlite")
    assert same(other, sweep([1, 2, 4])) and other.reused == 4 * other.reps


def test_a_setup():
    assert dl.setup(dl.setup(GRAPH, **SHOP), **{"db.workers": 2}) == dl.setup(
        GRAPH, topology=shop("workers=2"), jobs=300
    )


def test_solve_finds_what_a_sweep_shows():
    given = SHOP | {"jobs": 500, "threads": 1}
    found = dl.solve(GRAPH, vary="db.workers", between=(1, 8), column="db.utilisation", target=0.23, **given)
    busy = dl.sweep(GRAPH, **given, reps=10, **{"db.workers": range(1, 9)})["db.utilisation"]
    assert found.value == 1 + np.argmax(busy < 0.23) > 1 and "db.workers" in repr(found)


def test_the_command_line(capsys):
    def lines(*words):
        assert main([*words, "jobs=300", "--format", "csv"]) == 0
        return [line.split(",") for line in capsys.readouterr().out.splitlines()[1:]]

    table = "topology=name=web, calls=user-db; name=user-db"
    run = dl.run(GRAPH, topology=shop("workers=2, max_attempts=1"), jobs=300)
    cells = ["user-db.workers=2", "--user-db.max-attempts", "1"]
    assert float(lines("run", GRAPH, table, *cells, "--columns", "user-db.calls")[0][1]) == run["db.calls"]
    rows = lines(
        "sweep", GRAPH, table, "user-db.workers=1:3:3", "--reps", "2", "--columns", "user-db.utilisation"
    )
    wanted = written_out([shop(f"workers={k}") for k in (1, 2, 3)])["db.utilisation"]
    assert [float(row[1]) for row in rows] == wanted.tolist()
    question = ["--vary", "user-db.workers=1:8", "--target", "user-db.utilisation=0.23"]
    assert main(["solve", GRAPH, table, "jobs=300", *question]) == 0
    assert re.match(r"user-db.workers = \d: user-db.utilisation is", capsys.readouterr().out)


def test_a_cell_without_effect_is_refused():
    with pytest.raises(ValueError, match="db.hedge_copies has no effect: it applies only if hedge_after"):
        dl.run(GRAPH, **SHOP, **{"db.hedge_copies": 2})
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        dl.run(
            GRAPH, **SHOP, **{"db.breaker_threshold": 0.3, "db.breaker": "calls", "db.error_probability": 0.5}
        )


@pytest.mark.parametrize(
    ("model", "given", "text"),
    [
        (GRAPH, SHOP | {"webb.workers": 2}, "service 'webb' is not known; did you mean 'web'?"),
        (GRAPH, SHOP | {"db.worker": 2}, "did you mean 'workers'?"),
        (GRAPH, SHOP | {"db.retries": 2}, "use max_attempts"),
        (GRAPH, SHOP | {"db.jobs": 2}, "jobs is a parameter of the whole graph"),
        (GRAPH, SHOP | {"db.workers": 1.5}, "db.workers must be an integer"),
        (GRAPH, SHOP | {"db.workers": -2}, "workers = -2 is outside"),
        (GRAPH, SHOP | {"db.workers": 1, "topology.1.workers": 2}, "set the same cell"),
        (GRAPH, SHOP | {"topology.2.workers": 2}, "have the numbers 0 to 1"),
        (GRAPH, SHOP | {"db.workers.mean": 2}, "workers is not a distribution"),
        (GRAPH, {"db.workers": 2}, "needs the table topology"),
        ("consensus.raft", {"db.workers": 2}, "no table of this model has rows with names"),
        (STATION, {"service.mean": 0}, "service.mean must be positive"),
        (STATION, {"patience.mean": 1, "patience": 0}, "its own is 0"),
        (STATION, {"patience.mean": 1}, "give patience a distribution to scale"),
    ],
)
def test_mistakes(model, given, text):
    with pytest.raises((KeyError, TypeError, ValueError), match=re.escape(text)):
        dl.run(model, **given)


# Scaled distributions


@pytest.mark.parametrize(
    "given",
    [
        dl.constant(2), dl.uniform(1, 3), dl.exponential(2, shift=1), dl.hyperexponential(2, 4),
        dl.erlang(3, 2), dl.normal(2, 1, 0.5, 4), WIDE, dl.weibull(0.7, 2), dl.pareto(1.5, 1, 50),
        dl.bimodal(1, 9, 0.2), dl.gamma(2, 3), SAMPLES,
        dl.mixture((0.7, SAMPLES + 1), (0.3, "gamma(mean=5, scv=2)"), shift=2),
    ],
    ids=lambda given: given.kind,
)  # fmt: skip
def test_a_multiple_has_multiples_of_the_draws(given):
    assert np.allclose((given * 3).sample(200), 3 * given.sample(200), rtol=1e-9, atol=0)
    assert 3 * given == given * 3 and given / 4 == given * 0.25
    assert given.with_mean("5ms").mean == pytest.approx(0.005, rel=1e-12)


def test_multiples_are_an_axis_of_means():
    sweep = dl.sweep(STATION, service=[WIDE / 2, WIDE], jobs=300, **FEW)
    assert (
        np.allclose(sweep.coords["service"], [WIDE.mean / 2, WIDE.mean])
        and sweep.field("service").unit == "s"
    )
    texts = dl.sweep(STATION, service=[f"lognormal(median={m}ms, sigma=1)" for m in (2, 4)], jobs=300, **FEW)
    assert same(sweep, texts)
    others = dl.sweep(STATION, service=[WIDE / 2, dl.exponential("5ms")], jobs=300, **FEW)
    assert others.coords["service"].dtype.kind == "U"


@pytest.mark.parametrize("given", [WIDE, SAMPLES], ids=["formula", "samples"])
def test_a_mean_scales_the_distribution(given):
    def sweep(means):
        return dl.sweep(STATION, service=given, jobs=300, **FEW, **{"service.mean": means})

    wanted = dl.sweep(STATION, service=given.with_mean(["3ms", "6ms"]), jobs=300, **FEW)
    assert wanted.coords["service"].tolist() == [0.003, 0.006]
    assert same(sweep(["3ms", 0.006]), wanted) and same(dl.join(sweep([0.003]), sweep([0.006])), wanted)
    design = (["service.mean"], np.array([[0.003], [0.006]]))
    assert same(dl.sweep(STATION, service=given, design=design, jobs=300, **FEW), wanted)
    blank = dl.run(GRAPH, **SHOP, service=given, **{"db.service.mean": "3ms"})
    assert same(blank, dl.run(GRAPH, **SHOP, service=given, **{"db.service": given.with_mean("3ms")}))


def test_how_fast_must_it_be():
    """M/M/1 has the mean latency 1 / (1 / service - arrival_rate)."""
    found = dl.solve(
        STATION, vary="service", between=("1ms", "15ms"), column="latency_mean", target="20ms",
        arrival_rate=50, jobs=5000, threads=1,
    )  # fmt: skip
    assert found.vary == "service.mean" and found.value == pytest.approx(0.01, rel=0.03)
    assert found.run.params["service"].kind == "exponential"


# The parameters of a design


def test_a_design_exports_its_parameters(tmp_path):
    points = [
        {"servers": 22.000000000000004, "service": WIDE, "discipline": "fifo", "capacity": None},
        {"servers": 2, "service": "exponential(5ms)", "discipline": "lifo", "capacity": 7},
    ]
    sweep = dl.load(dl.sweep(STATION, design=points, jobs=200, **FEW).save(tmp_path / "d.npz"))
    for frame in (sweep.frame("point"), sweep.frame()[::2]):
        assert list(frame.columns[:5]) == ["point", *points[0]]
        assert frame["servers"].tolist() == [22, 2] and frame["discipline"].tolist() == ["fifo", "lifo"]
        assert frame["service"].tolist() == [WIDE.text, "exponential(5ms)"]
        assert np.array_equal(frame["capacity"], [np.nan, 7], equal_nan=True)
    assert sweep.dataset["discipline"].values.tolist() == ["fifo", "lifo"]
    parts = [dl.sweep(STATION, design=[point], jobs=200, **FEW) for point in points[::-1]]
    assert dl.join(*parts).frame("point")["service"].tolist() == ["exponential(5ms)", WIDE.text]
    with pytest.raises(ValueError, match="servers must be an integer"):
        dl.sweep(STATION, design=[{"servers": 22.001}])


def test_a_design_of_multiples_has_their_means():
    sweep = dl.sweep(STATION, design=[{"service": d} for d in WIDE * [0.5, 1]], jobs=200, **FEW)
    assert np.allclose(sweep.frame("point")["service"], [WIDE.mean / 2, WIDE.mean])


def test_recorded_arrivals_as_one_parameter():
    mine = dl.arrivals(np.cumsum(dl.exponential(0.05).sample(400)))
    assert same(dl.run(STATION, arrival_times=mine, jobs=300), dl.run(STATION, **mine, jobs=300))
    faster = dl.sweep(STATION, arrival_times=mine, arrival_rate=[30, 40], jobs=300, **FEW)
    assert same(faster, dl.sweep(STATION, **mine | {"arrival_rate": [30, 40]}, jobs=300, **FEW))
