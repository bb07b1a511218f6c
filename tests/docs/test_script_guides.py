"""The guides to scripted and large sweeps."""

import io
import re
import runpy
import shlex

import numpy as np
import pandas as pd
import pytest

import distlab as dl
from distlab.cli import main
from manual_pages import DOCS, blocks, run_page


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def execute(code, names):
    exec(code, names)  # noqa: S102 - the page is ours
    return names


def test_script_and_shell_write_the_same_table(capsys):
    page, (script, check) = run_page("scripts.md", capsys), blocks("scripts.md")
    four, five, _ = page["sweep"].sel(arrival_rate=350).theory("latency_p99")
    assert five < 0.08 < four and len(page["sweep"].frame()) == 420

    text = (DOCS / "scripts.md").read_text(encoding="utf-8")
    command = re.search(r"python -m distlab (sweep [^>]*)", text)[1].replace("\\\n", "")
    options = " ".join(re.findall(r"^\| `(--(?!help).*?)`", text, re.MULTILINE))
    assert main(shlex.split(command + options)) == 0
    table = pd.read_csv(io.StringIO(capsys.readouterr().out))
    pd.testing.assert_frame_equal(table, pd.read_csv("capacity.csv"))
    assert len(table) == 21

    with pytest.raises(SystemExit, match="may exceed"):
        execute(check.replace("nodes=5", "nodes=4"), page)
    shedding = dl.sweep("queueing.station", nodes=[5], arrival_rate=[350], service="20ms", capacity=5)
    with pytest.raises(SystemExit, match="some requests fail"):
        execute(check, {"sweep": shedding})
    with pytest.warns(UserWarning, match="no row that this sweep can reuse: jobs"):
        execute(script.replace("20_000", "10_000"), {})


def test_a_sweep_only_measures():
    assert main(["sweep", "services.graph", "error_probability=0.9,1", "jobs=100"]) == 0
    assert main(["sweep", "services.graph", "workers=-1"]) == 2


def test_large_sweeps():
    """test_executors.py and test_join.py have the other executors."""
    estimate, processes, *_, grow = blocks("scaling_out.md")
    page = execute(estimate + processes + grow, {})
    for rate, result in ((90, page["sweep"]), (60, dl.load("stations.npz"))):
        alone = dl.sweep(page["model"], **page["study"] | {"arrival_rate": rate})
        assert (result.sel(arrival_rate=rate).mean("latency_p99") == alone.mean("latency_p99")).all()


def test_when_a_cluster_pays_off():
    drawn = runpy.run_path(DOCS / "pictures/scaling_out.py")
    work, local, cluster = drawn["work"], drawn["local"], drawn["cluster"]
    assert 11 < np.interp(0, local - cluster, work) < 12
    assert [round(times[-1] / 60) for times in (work, local, cluster)] == [60, 30, 4]
