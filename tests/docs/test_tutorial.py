"""The tutorial prints what it shows, and its story does not depend on a lucky seed."""

import re

import pytest
from pytest import approx

import distlab as dl
from manual_pages import DOCS, run_page

GRAPH, SEEDS = "services.graph", (2, 3, 4)


def test_it_uses_only_core_names():
    core = " ".join(dl._GROUPS["Core"].values()).split()
    text = (DOCS / "tutorial.md").read_text(encoding="utf-8")
    used = set(re.findall(r"\bdl\.([\w.]*\w)", text))
    assert used - set(core) == {"quorum.system"}  # a model
    assert re.findall(r"^(?:from \S+ )?import .*", text, re.MULTILINE) == ["import distlab as dl"]


@pytest.mark.filterwarnings("error::distlab.DistlabWarning")
def test_the_story(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    page = run_page("tutorial.md", capsys)
    written = {path.name for path in tmp_path.iterdir()}
    assert written == {"budgets.npz", "budgets.csv", "storm.png", "storm.html"}
    _, three, five, _ = page["quorums"].sel(node_availability=0.99).mean("downtime_per_year") / 60
    assert (round(three, -1), round(five)) == (160, 5)
    for metric in ("latency_mean", "latency_p99"):
        (low, high), exact = page["load"].ci(metric).T, page["load"].theory(metric)
        assert (low < exact).all() and (exact < high).all()
    assert page["load"].theory("latency_p99")[-2] < 0.08 < page["load"].theory("latency_p99")[-1]
    for seed in SEEDS:
        check_the_promise(page["api"] | {"seed": seed})
        check_the_storm(page["incident"] | {"seed": seed})
        check_the_remedies(page["incident"] | {"seed": seed, "reps": 10}, page["retry_later"])


def check_the_promise(api):
    load = dl.sweep(GRAPH, **api, arrival_rate=[325, 350], reps=20)
    holds, fails = load.mean("latency_p99")
    assert holds < 0.08 < fails and (load.mean("success_ratio") == 1).all()


def check_the_storm(incident):
    course = dl.run(GRAPH, **incident, max_attempts=3, keep="series").series["series"]
    late = course[(course["time"] > 20) & (course["time"] < 55)]
    assert not late["goodput"]["num"].any()
    assert late["attempts"]["num"].sum() / late["attempts"]["den"].sum() == approx(750, rel=0.05)


def check_the_remedies(incident, policy):
    budgets = dl.sweep(GRAPH, **incident, max_attempts=3, retry_budget=["none", "throttle"])
    assert budgets.mean("success_ratio").round(2).tolist() == [0.17, 0.9]
    assert budgets.mean("recovered").tolist() == [0, 1]
    mine = dl.sweep(GRAPH, **incident, retry=policy)
    assert mine.mean("success_ratio") == 1 and round(float(mine.mean("latency_p99"))) == 28
