"""What the test bed shows: its tables, its plots, and its results by site and machine."""

import importlib
import pickle
from collections import Counter

import numpy as np
import pandas
import pytest
from matplotlib.backends import backend_agg as agg
from matplotlib.figure import Figure

import distlab as dl
from distlab._markup.markup import BYTES_MAX
from distlab._plots import warning_marks

BED = "lab.testbed"
SITES = ["virginia", "oregon", "tokyo"]
RTT = pandas.DataFrame([[1, 70, 150], [70, 1, 100], [150, 100, 1]], SITES, SITES)
DESIGNS = {"Raft": "consensus.raft", "quorums": "replication.leaderless_quorum_kv"}
SHORT = {"duration": 1.5, "warmup": 0.3, "timeout": 0.3, "keys": 10}
ALWAYS = ("throughput", "success_ratio", "latency_p99", "lost", "stale_fraction", "is_linearizable")


def lines_of(picture):
    """Return the lines by the names of their designs, without the choices in parentheses."""
    lines = (line for line in picture.figure.axes[0].lines if line.get_gid() == "series")
    return {line.get_label().partition(" (")[0]: line for line in lines}


@pytest.fixture(scope="module")
def under_load():
    """The loads are out of order, and the highest leaves no request in time."""
    with pytest.warns(dl.DistlabWarning):
        return dl.sweep(
            BED, model=DESIGNS, processing="4ms", arrival_rate=[100, 2000, 30, 300], reps=3, **SHORT
        )


def test_the_example_of_four_designs(monkeypatch):
    """Virginia's clients are cut off with node 0 for 20 of 29 s, so a quorum fails 10/29 of all requests."""
    monkeypatch.setattr(importlib.import_module("distlab._engine.sweep"), "REPS", 1)
    designs = {
        "Raft": "consensus.raft",
        "Multi-Paxos": dl.setup("consensus.paxos", protocol="multi"),
        "primary, async": dl.setup("replication.leader_follower_store", ack="async"),
        "quorum store": "replication.leaderless_quorum_kv",
    }
    result = dl.sweep(
        "lab.testbed", model=designs,
        nodes=3, processing="50us", node_bandwidth=1e8, fsync="1ms",
        arrival_rate=[500, 1000, 2000, 4000], read_fraction=0.9, value_size=1000,
        links=dl.topology(RTT, clients=["virginia", "tokyo"]),
        faults=dl.fault("isolate", node=0, at="10s"), duration="30s",
    )  # fmt: skip
    assert list(lines_of(result.plot(x="throughput", y="latency_p99"))) == list(designs)
    result.compare("model").show()
    assert not result.data.warnings
    assert result.sel(model="quorum store")["success_ratio"] == pytest.approx(19 / 29, abs=0.015)
    assert (result["lost"] > 0).all(axis=1).tolist() == [False, False, True, False]
    for page in (result._repr_html_(), result.compare("model")._repr_html_()):
        assert page.count(" of node ") + page.count("none, at most") == 16
        assert len(page.encode()) <= BYTES_MAX


def test_every_table_has_speed_price_bottleneck_and_read_path(under_load):
    comparison = under_load.compare("model")
    of_two = dl.compare(under_load.sel(model="Raft"), under_load.sel(model="quorums"))
    for result in (
        under_load,
        comparison,
        pickle.loads(pickle.dumps(comparison)),
        of_two,
        under_load.replay(1),
    ):
        for text in (str(result), result._repr_html_()):
            for expected in (*ALWAYS, "processor of node 0, 100 %", "confirmed leader"):
                assert expected in text


def test_only_traits_that_differ_are_tabulated():
    result = dl.sweep(BED, arrival_rate=[50, 100], reps=1, **SHORT, **{"model.election_timeout": [0.2, 0.4]})
    differences, shared = str(result).partition("that differ:")[2].split("\n\n")
    assert (
        " ".join(differences.split()) == "model.election_timeout failure_timeout 200 ms 200 ms 400 ms 400 ms"
    )
    assert "read_path = confirmed leader" in shared


def test_the_busiest_node_is_that_of_most_runs():
    result = dl.sweep(BED, model=DESIGNS["quorums"], clients=100, reps=9, **SHORT)
    counts = Counter(result.array["bottleneck_node"].tolist())
    assert len(counts) == 3
    assert counts[result.frame("point")["bottleneck_node"][0]] == max(counts.values())
    assert "processor of node 0, 1 or 2" in str(result)


def test_results_by_site_and_machine(tmp_path):
    """The only machine is in Virginia, so a read takes the round trip to there."""
    maps = [dl.topology(RTT, clients=clients) for clients in (["virginia", "tokyo"], ["tokyo"], ["oregon"])]
    result = dl.sweep(BED, nodes=1, links=maps, arrival_rate=100, reps=2, keep="sites", **SHORT)
    result.save(tmp_path / "sites.npz")
    for sweep in (result, dl.load(tmp_path / "sites.npz")):
        assert sweep["tokyo.latency_p50"] == pytest.approx([0.15, 0.15, np.nan], rel=0.02, nan_ok=True)
    assert result["machines.0.processor"] == pytest.approx(result["utilisation"])
    assert set(result.frame("sites")["name"]) == set(SITES)
    run = result.replay(0)
    assert run["virginia.latency_p50"] == pytest.approx(0.00105, rel=0.05)
    assert run.table("sites")["name"].astype(str).tolist() == ["virginia", "tokyo"]
    with pytest.raises(KeyError, match="did you mean 'tokyo'"):
        run["tokio.latency_p99"]


def test_a_sweep_over_load_plots_latency_against_throughput_in_the_order_of_the_load(under_load):
    order = np.argsort(under_load.coords["arrival_rate"])
    lines = lines_of(under_load.plot())
    assert list(lines) == list(DESIGNS)
    for label, line in lines.items():
        design = under_load.sel(model=label)
        assert line.get_xdata() == pytest.approx(design["throughput"][order])
        assert line.get_ydata() == pytest.approx(1000 * design["latency_p99"][order], nan_ok=True)
        assert np.isnan(line.get_ydata()[-1])


@pytest.mark.parametrize(
    ("settings", "caption"),
    [
        ({"clients": [1, 2, 3], "delay": "10ms"}, "Latency p99 against throughput"),
        ({"arrival_rate": 100}, "Latency p99, by design"),
        ({"arrival_rate": [50, 80, 100], "faults": "kind=crash, node=0, at=0.6"}, "requests over time"),
        ({"arrival_rate": range(20, 90, 10), "faults": "kind=crash, node=0, at=0.6"}, "against throughput"),
    ],
)
def test_the_default_plot(settings, caption):
    picture = dl.sweep(BED, model=DESIGNS, reps=1, **SHORT, **settings).plot()
    assert caption in picture.caption
    assert "by design" in caption or list(lines_of(picture)) == list(DESIGNS)


def test_an_asterisk_at_the_top_is_drawn_above_the_axes():
    figure = Figure()
    agg.FigureCanvasAgg(figure)
    ax = figure.add_subplot()
    ax.set_axis_off()
    warning_marks.draw(ax, np.array([0.5]), np.array([1.0]), np.array([1]))
    figure.canvas.draw()
    assert np.asarray(figure.canvas.buffer_rgba()).min() < 255


def test_no_closed_loop_is_labelled_offered_load():
    labels = [model.fields["client_pace"].label for model in dl.models() if "client_pace" in model.fields]
    assert labels
    assert "Offered load" not in labels
