"""The code of the guides on sweeps and plots runs as it stands, and does what they say."""

import pytest

import distlab as dl
import manual_pages
from distlab import cli
from distlab._engine import checkpoint, checkpoint_file
from distlab._gate import report
from distlab._outputs import save
from distlab._stage import schedule_file
from manual_pages import DOCS, commands

pytestmark = pytest.mark.filterwarnings("error::distlab.DistlabWarning")
NEWEST = save.FORMATS[-1]


@pytest.fixture
def run_page(tmp_path, monkeypatch, capsys):
    """Runs a page that needs these packages, in a folder for the files that it saves."""
    monkeypatch.chdir(tmp_path)

    def names_of(page, *packages):
        for name in packages:
            pytest.importorskip(name, reason=f"optional: {name} is not installed")
        return manual_pages.run_page(page, capsys)

    return names_of


def test_concepts(run_page):
    names = run_page("concepts.md")
    sweep = names["sweep"]
    assert (sweep.shape, sweep.reps, sweep.seed) == ((9, 2), 20, 1)
    assert sweep.sel(nodes=2).mean("latency_mean").max() < 0.013
    assert sweep.mean("latency_mean") == pytest.approx(sweep.theory("latency_mean"), rel=0.01)
    assert names["again"]["latency_mean"] == sweep.replay(point=3, rep=7)["latency_mean"]


def test_find(run_page):
    assert len({hit.kind for hit in run_page("find.md")["hits"]}) == 6
    assert all(dl.find(words) for words in ("stampede", "2PC", "Cassandra", "min.insync.replicas"))
    assert len(dl.services.graph.fields) > 100
    assert [cli.main(command) for command in commands("find.md")] == [0, 0]


def test_plots(run_page):
    names = run_page("plots.md")
    storm, calm = names["storm"].mean("success_ratio")
    assert storm < 0.3 and calm > 0.9  # the fault comes after a quarter of the run
    short, long = names["short"], names["long"]
    assert short.mean("latency_p99").max() < 0.2 < long.mean("latency_p99").max()
    rings = [one.coords["arrival_rate"][one.mean("success_ratio") <= 0.99] for one in (short, long)]
    assert [rates[0] for rates in rings] == [50, 100]


def test_intervals(run_page):
    with pytest.warns(dl.DistlabWarning) as caught:
        lengths = run_page("intervals.md")["lengths"]
    (warning,) = [one.message for one in caught if issubclass(one.category, dl.DistlabWarning)]
    assert f"> {warning}\n" in (DOCS / "intervals.md").read_text()
    low, high = lengths.ci("latency_mean").T
    assert lengths.theory("latency_mean") == pytest.approx(0.05)
    assert 0.044 < low.min() and low.max() < 0.05 < high.min() and high.max() < 0.056
    assert list(high - low) == sorted(high - low, reverse=True)
    assert "50.0 ± 2.4" in str(lengths.sel(jobs=10_000))


def test_stage(run_page, tmp_path):
    names = run_page("stage.md", "quickjs")
    assert names["storm"]["success_ratio"] < 0.3 and names["calm"]["success_ratio"] > 0.9
    assert {path.name for path in tmp_path.iterdir()} == {"raft.html", "station.html", "election.svg"}


def test_explore(run_page):
    names = run_page("explore.md", "ipywidgets")
    assert names["sweep"].shape == (17,) and names["run"].params["servers"] == 4
    names["explorer"].close()


def test_the_reference_on_sweeps(run_page):
    with pytest.warns(dl.DistlabWarning, match="preset etcd in db: a run touches what is left out"):
        assert run_page("reference/sweeps.md")["db"].model.name == "consensus.raft"


def test_the_reference_on_warnings(run_page):
    with pytest.warns(dl.DistlabWarning, match="no steady state"):
        assert len(run_page("reference/warnings.md")["trusted"]) == 2


def test_the_reference_on_views(run_page):
    assert run_page("reference/views.md", "quickjs")["scene"].components == ["db"]


@pytest.mark.parametrize(
    ("row", "today"),
    [
        ("a result", f"writes {save.FORMAT}, or {NEWEST} for a function or cluster; reads 1 to {NEWEST}"),
        ("the [checkpoint]", f"writes {checkpoint.FORMAT}, reads 1 to {checkpoint_file.FORMATS[-1]}"),
        ("the evidence", f"format {report.FORMAT.split()[-1]}"),
        ("the schedule", f"format {schedule_file.FORMAT}"),
    ],
)
def test_the_table_of_formats_ends_with_those_of_today(row, today):
    lines = (DOCS / "reference/files.md").read_text().splitlines()
    (line,) = [line for line in lines if line.startswith(f"| {row}")]
    assert line.endswith(f"| {today} |")
