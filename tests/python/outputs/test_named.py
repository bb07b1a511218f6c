"""Columns of one service, station or stage agree with the tables of single runs."""

import pickle
import re

import numpy as np
import pytest

import distlab as dl
from distlab._inputs import dotted

GRAPH = "services.graph"
CALL = {"topology": "name=web, calls=db; name=db", "jobs": 400, "reps": 4, "threads": 1, "db.workers": [1, 3]}
COLUMNS = ("db.utilisation", "db.latency_p99", "web.latency")


@pytest.fixture(scope="module")
def sweep():
    return dl.sweep(GRAPH, **CALL, keep="services")


def test_histograms_merge_and_have_the_intervals_of_any_column(sweep):
    runs = [[sweep.replay(p, r) for r in range(4)] for p in range(2)]
    counts = np.array([run.histogram("db.latency")[1].sum() for run in runs[1]])
    means = np.array([[run.table("services")["latency_mean"][1] for run in row] for row in runs])
    assert sweep.histogram("db.latency", 1)[1].sum() == counts.sum()
    assert sweep["db.latency"][1] == pytest.approx(np.average(means[1], weights=counts), rel=1e-9)
    assert np.array_equal(sweep.quantile("db.latency", 0.99), sweep["db.latency_p99"])
    weights = np.array([[run.histogram("db.latency")[1].sum() for run in row] for row in runs])
    effects = (means - sweep["db.latency"][:, None]) * weights / weights.mean(axis=1, keepdims=True)
    assert np.allclose(sweep.stats("db.latency")["se"], effects.std(axis=1, ddof=1) / 2)  # the delta method
    paired = sweep.compare("db.workers").difference("db.latency_mean")
    assert paired["se"] == pytest.approx((effects[1] - effects[0]).std(ddof=1) / 2)
    stats = sweep.stats("db.latency_p99")
    assert np.array_equal(sweep.why_no_limit("db.latency_p99") != "", np.isinf(stats["high"]))
    assert sweep._growing("db.latency_p99", 1, [2, 4])[1].tolist() == [v[1] for v in stats.values()]


def test_values_are_those_of_single_runs(sweep):
    runs = [[sweep.replay(p, r) for r in range(4)] for p in range(2)]
    each = np.array([[run.table("services")["utilisation"][1] for run in row] for row in runs])
    assert sweep.frame(columns="db.utilisation")["db.utilisation"].tolist() == each.reshape(-1).tolist()
    assert runs[1][2]["db.utilisation"] == each[1, 2] == runs[1][2].stats("services.1.utilisation")["mean"]
    assert runs[0][0].quantile("db.latency", 0.99) == runs[0][0]["db.latency_p99"]
    low, high = sweep.ci("db.utilisation").T
    assert np.allclose(sweep["db.utilisation"], each.mean(axis=1), rtol=0.01)
    assert (low < each.mean(axis=1)).all() and (each.mean(axis=1) < high).all()
    assert sweep.frame("point", ["db.utilisation"])["db.utilisation_low"].tolist() == low.tolist()


def test_it_does_not_matter_what_was_kept(sweep, tmp_path):
    others = [
        dl.sweep(GRAPH, **CALL),
        dl.load(sweep.save(tmp_path / "s.npz")),
        pickle.loads(pickle.dumps(sweep)),
        dl.sweep(GRAPH, **CALL, keep="services", checkpoint=tmp_path / "c.sqlite"),
    ]
    for name in COLUMNS:
        assert all(np.array_equal(other.ci(name), sweep.ci(name)) for other in others)
        assert np.array_equal(sweep.sel(**{"db.workers": 3}).ci(name), sweep.ci(name)[1])


def test_a_service_that_some_points_lack_or_failed_rows():
    tables = ["name=db", "name=web, calls=db; name=db", "name=db, calls=db"]
    mixed = dl.sweep(GRAPH, topology=tables, jobs=300, reps=2, threads=1, errors="mask")
    assert np.isnan(mixed["web.calls"]).tolist() == [True, False, True]
    assert mixed["db.calls"][1] == dl.sweep(GRAPH, topology=tables[1], jobs=300, reps=2)["db.calls"]


def test_comparisons(sweep):
    values = sweep["db.utilisation"]
    assert sweep.compare("db.workers", 3).difference("db.utilisation")["mean"] == values[0] - values[1]
    two = dl.compare(*(sweep.sel(**{"db.workers": k}) for k in (1, 3)))
    assert (
        two.ratio("db.utilisation")["mean"] == values[1] / values[0] and two.differs("db.utilisation").all()
    )
    assert "db.utilisation: difference" in two.summary("db.utilisation")
    with pytest.raises(ValueError, match="compare the sweeps again"):
        pickle.loads(pickle.dumps(two)).difference("db.calls")


def test_plots(sweep):
    ax = sweep.plot(y=["db.utilisation", "web.utilisation"]).figure.axes[0]
    assert ax.get_xlabel() == "db: Workers per replica"
    assert sweep.plot(y="db.latency").figure.axes[0].get_ylabel() == "db: Mean latency (ms)"
    assert any(
        np.allclose(line.get_ydata(), sweep["db.utilisation"]) for line in ax.lines if len(line.get_ydata())
    )


def test_stations_of_an_exact_model():
    """By the utilisation law, a station is busy for throughput x demand."""
    given = {"stations": "name=cpu, service=10ms; name=disk, service=20ms", "method": "exact"}
    exact = dl.sweep("queueing.network", clients=[1, 5], **given)
    assert np.allclose(exact["disk.utilisation"], 0.02 * exact["disk.throughput"])
    assert np.isnan(exact.ci("disk.utilisation")).all()
    found = dl.solve(
        "queueing.network", vary="clients", between=(1, 500), column="disk.utilisation", target=0.8, **given
    )
    before, at = dl.sweep("queueing.network", clients=[found.value - 1, found.value], **given)[
        "disk.utilisation"
    ]
    assert before < 0.8 <= at == found.reached


def test_a_table_of_plain_numbers():
    stages = dl.sweep("batch.dag", graph="name=map; name=sum, after=map", reps=2, **{"sum.tasks": [2, 5]})
    assert stages["sum.tasks"].tolist() == [2, 5]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("webb.calls", "did you mean 'web'?"),
        ("db.utilization", "did you mean 'utilisation'?"),
        ("services.5.calls", "the numbers 0 to 1"),
        ("db.service", "db: column 'service' is not known"),
    ],
)
def test_mistakes(sweep, name, text):
    with pytest.raises((KeyError, ValueError), match=re.escape(text)):
        sweep.mean(name)


def test_every_table_of_parts_has_one_row_for_each():
    """Otherwise a column of a part would mix unrelated rows, such as events."""
    for model in dl.models():
        for output in filter(dotted.has_parts, model.outputs):
            assert output.key_columns or (model.name, output.name) == ("batch.dag", "stage_totals")
