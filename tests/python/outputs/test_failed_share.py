"""Tables, plots and exports show the share of failed jobs beside a latency. That is no warning."""

import json
import pickle

import pytest

import distlab as dl
from distlab import cli
from distlab._outputs import omitted

STATION = "queueing.station"
CAPACITY = 3
SETTINGS = {"service": "exponential(10ms)", "capacity": CAPACITY, "servers": 1, "jobs": 4000, "reps": 3}


def blocking_probability(load):
    """The share of jobs that an M/M/1/K queue rejects."""
    return load**CAPACITY / sum(load**jobs for jobs in range(CAPACITY + 1))


def find_shares(result):
    return result[["latency_p99"]]["failed_share"].tolist()


@pytest.fixture(scope="module")
def sweep():
    return dl.sweep(STATION, arrival_rate=[20, 70, 200], **SETTINGS)


def test_it_is_the_share_that_the_formula_predicts(sweep):
    expected = [blocking_probability(load) for load in (0.2, 0.7, 2)]
    assert find_shares(sweep) == pytest.approx(expected, abs=0.02) and not sweep.warnings
    heading, *rows = sweep.summary().splitlines()[1:5]
    assert heading.split()[-1] == "failed"
    assert [float(row.split()[-2]) / 100 for row in rows] == pytest.approx(expected, abs=0.02)


def test_a_table_that_has_the_share_gets_no_second_one(sweep):
    assert list(sweep[["latency_p99", "loss"]]) == ["arrival_rate", "latency_p99", "loss"]
    assert "failed_share" not in sweep.frame("point")


def test_it_follows_parts_joins_files_and_comparisons(sweep, tmp_path):
    shares = find_shares(sweep)
    sweep.save(tmp_path / "sweep.npz")
    assert find_shares(dl.load(tmp_path / "sweep.npz")) == shares
    assert find_shares(pickle.loads(pickle.dumps(sweep))) == shares
    assert find_shares(sweep.sel(arrival_rate=200)) == shares[2:]
    calm = sweep.sel(arrival_rate=[20])
    assert find_shares(dl.join(calm, sweep.sel(arrival_rate=[70, 200]))) == shares
    assert find_shares(dl.grow(calm, arrival_rate=[70, 200])) == shares
    compared = sweep.compare("arrival_rate").frame("latency_mean")
    assert compared["failed_share"].tolist() == shares[1:]
    assert compared["baseline_failed_share"].tolist() == shares[:1] * 2


def test_the_time_of_an_event_that_never_happens_gets_no_sentence():
    assert omitted.remarks(dl.run("queueing.network"), ["deadlock_time"]) == []


def test_only_a_plot_of_a_time_mentions_it(sweep):
    assert "counts only" in sweep.plot(y="latency_mean").figure.get_supxlabel()
    footnote = sweep.plot(y="utilisation").figure.get_supxlabel()
    assert "only" not in footnote


def test_the_command_line_exports_it(capsys):
    command = f"sweep {STATION} arrival_rate=20,200 capacity=3 jobs=2000 --reps 2 --columns".split()
    assert cli.main([*command, "latency_p99", "--format", "csv"]) == 0
    output = capsys.readouterr()
    heading, *shares = (line.split(",")[-1] for line in output.out.split())
    expected = [blocking_probability(load) for load in (0.2, 2)]
    assert heading == "failed_share" and list(map(float, shares)) == pytest.approx(expected, abs=0.03)
    assert "latency_p99 counts only" in output.err
    assert cli.main([*command, "utilisation"]) == 0
    assert "failed" not in "".join(capsys.readouterr())


def test_the_frame_of_a_rare_event_marks_the_doubtful_points():
    with pytest.warns(dl.DistlabWarning):
        event = dl.rare(STATION, arrival_rate=50, reaches=[10, 25], runs_max=8000, threads=1)
    frame = event.frame()
    assert frame["warned_precision"].tolist() == [1, 1]
    # The second point has too few ancestors for an upper limit.
    assert [point.probability[2] == 1 for point in event._points] == [False, True]
    assert len(json.loads(frame.attrs["warnings"])) == len(event.warnings)


def test_a_ranking_names_the_failures():
    vary = {"arrival_rate": (150, 200), "capacity": (2, 4)}
    ranking = dl.sensitivity("queueing.analytic", column="latency_mean", vary=vary, system="mmck", points=16)
    assert "latency_mean counts them as infinitely slow" in " ".join(ranking.notes)
    # Every mean is infinite, so the points are ranked by their losses, which more places lower.
    assert (ranking.scale, ranking["capacity"].direction) == ("ranks", "lowers")
