"""The names "series" and "events" work wherever the name of a table does."""

import numpy as np
import pytest

import distlab as dl
from distlab import cli

GRAPH = "services.graph"
ROLES = dl.services.graph._roles


@pytest.mark.parametrize("role", ROLES)
def test_results_and_frames(role):
    run = dl.run(GRAPH, jobs=100, keep=role)
    assert role in run.tables and run.tables.get(role) is run.tables[ROLES[role]]
    assert role not in dl.run(GRAPH, jobs=100).tables
    s = dl.sweep(GRAPH, jobs=100, reps=2, keep=role)
    assert s.frame(role).equals(s.frame(ROLES[role]))


def test_plot_and_data_of_the_series():
    run = dl.run("queueing.station", jobs=100, keep="series")
    assert run.plot("series").png() == run.plot("queue_length").png()
    assert np.array_equal(run.series_data("series")[1], run.series_data("queue_length")[1])


@pytest.mark.parametrize("role", ROLES)
def test_command_line(role, tmp_path, capsys):
    saved = str(dl.sweep(GRAPH, jobs=500, reps=2, keep=True).save(tmp_path / "s.npz"))
    outputs = []
    for name in (role, ROLES[role]):
        assert cli.main(["run", GRAPH, "jobs=500", "--table", name]) == 0
        outputs.append([capsys.readouterr().out])
        for source in ([GRAPH, "jobs=500"], [saved, "--point", "0"]):
            assert cli.main(["export", *source, str(tmp_path / "t.csv"), "--table", name]) == 0
            outputs[-1].append((tmp_path / "t.csv").read_text())
        capsys.readouterr()
    assert outputs[0] == outputs[1] and all(text.count("\n") > 2 for text in outputs[0])
