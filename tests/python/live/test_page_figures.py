"""The playground's figures say what they leave out, and its links and lines of code repeat them."""

import re
import warnings

import pytest

import distlab as dl
from distlab._base.release import RELEASE
from distlab._live import playground
from distlab._stored import releases
from test_page_core import ask, page, pages, settled, wait  # noqa: F401 - fixtures

# ruff: noqa: F811 - the tests take the imported fixture
pytestmark = [pytest.mark.browser, pytest.mark.page_core]


@pytest.mark.parametrize(
    ("model", "given", "named"),
    [
        ("queueing.station", {"arrival_rate": "20"}, []),
        ("queueing.station", {"faults": "kind=pause, node=0, at=20s, lasts=1s"}, ["warmup_fraction"]),
        ("consensus.raft", {"faults": "kind=crash, node=leader, at=0.5s"}, ["warmup"]),
        ("consensus.raft", {"faults": "kind=crash, node=leader, at=30s"}, ["duration"]),
        ("consensus.raft", {"duration": "0.8"}, ["duration", "warmup"]),
    ],
)
def test_the_line_of_python_runs_as_long_as_the_page(page, model, given, named):
    browser = page(link=playground.link(model, given, view="numbers", reps=2))
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    python, shell = browser.execute_script(
        'return [...document.querySelectorAll(".pg-same > .dl-code")].map((code) => code.textContent)'
    )
    for line in (python, shell):
        assert set(re.findall(r" (jobs|warmup_fraction|duration|warmup)=", line)) == set(named)
    settings = [f"set {name} {text}" for name, text in given.items()]
    request = "\n".join([f"model {model}", "reps 2", "seed 1", *settings, "get latency_mean"])
    with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):  # the runs are too short
        sweep = eval(python, {"dl": dl})
    assert ask(browser, "sweep", request, 1)["values"][0] == sweep.mean("latency_mean")


@pytest.mark.parametrize(("checked", "share", "word"), [("true", "100", "yes"), ("false", "–", "unknown")])
def test_a_history_that_was_not_checked_has_no_share(page, checked, share, word):
    given = {"duration": "2", "check_history": checked}
    browser = page(link=playground.link("consensus.raft", given, view="numbers", reps=2))
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    cell = "return document.querySelector(`tr[title^='${arguments[0]}:']`).cells[1].textContent"
    assert browser.execute_script(cell, "is_linearizable") == share
    assert browser.execute_script(cell, "verdict_code") == word


def test_a_latency_names_the_share_that_it_leaves_out(page):
    """A server without waiting room loses a / (1 + a) of the jobs at the load a (Erlang B)."""
    given = {"capacity": "1", "arrival_rate": "100"}
    curve = {"view": "curve", "x": "arrival_rate", "xs": "1,25", "y": "latency_p99"}
    browser = page(link=playground.link("queueing.station", given, **curve))
    wait(browser, 'return document.getElementById("playground").dataset.ready')
    notes, reading = browser.execute_script(
        """const page = document.getElementById("playground").playground;
        return [page.seen[0].points.map(({ note }) => note?.slice(0, 16) ?? ""), page.reading.textContent];"""
    )
    assert notes == ["", "20 % of the jobs"] and "50 % of the jobs" in reading


def test_an_old_link_gets_the_defaults_that_have_changed(driver, tmp_path, monkeypatch):
    old = {"timeout": "0.02", "breaker_wait": "7"}  # the second does not apply
    changes = [releases.Change(RELEASE, "services.graph", name, text) for name, text in old.items()]
    monkeypatch.setattr(releases, "CHANGES", changes)
    path = tmp_path / "graph.html"
    path.write_text(playground.page([dl.services.graph], "graph"))
    for version, inherited in (("2", {"timeout": "0.02"}), (RELEASE, {})):
        driver.get("about:blank")
        driver.get(f"{path.as_uri()}#v={version}&model=services.graph&view=numbers&.jobs=100")
        wait(driver, 'return document.getElementById("playground").dataset.ready')
        values = driver.execute_script('return document.getElementById("playground").playground.values()')
        assert values == {"jobs": "100"} | inherited
        assert f"#v={RELEASE}&" in driver.current_url
