"""The playground's figures say what they leave out, and its links and lines of code repeat them."""

import functools
import json
import re
import warnings

import pytest

import distlab as dl
from distlab._base.release import RELEASE
from distlab._live import playground
from distlab._stored import releases
from pasting import run_pasted
from test_page_core import page, pages, settled, wait  # noqa: F401 - fixtures

# ruff: noqa: F811 - the tests take the imported fixture
pytestmark = [pytest.mark.browser, pytest.mark.page_core]


READY = 'return document.getElementById("playground").dataset.ready'
PAGE = 'document.getElementById("playground").playground'
LATE_CRASH = {"faults": "kind=crash, node=leader, at=30s"}


def read_lines(browser):
    """Return the lines for Python and the shell, and the lengths that both name."""
    python, shell = browser.execute_script(
        'return [...document.querySelectorAll(".pg-same > .dl-code")].map((code) => code.textContent)'
    )
    names = [set(re.findall(r" (jobs|warmup_fraction|duration|warmup)=", line)) for line in (python, shell)]
    assert names[0] == names[1]
    return python, names[0]


def read_last_answer(browser):
    """Return the first value in the last answer of the core, as a page's table has it."""
    return browser.execute_script(f"return [...{PAGE}.answers.values()].at(-1).values[0]")


@pytest.mark.parametrize("release", [RELEASE, "2"])
@pytest.mark.parametrize(
    ("model", "given", "named"),
    [
        ("queueing.station", {"arrival_rate": "20"}, []),
        ("queueing.station", {"faults": "kind=pause, node=0, at=20s, lasts=1s"}, ["warmup_fraction"]),
        ("consensus.raft", {"faults": "kind=crash, node=leader, at=0.5s"}, ["warmup"]),
        ("consensus.raft", LATE_CRASH, ["duration"]),
        ("consensus.raft", {"duration": "0.8"}, []),
    ],
)
def test_a_page_derives_its_lengths_unless_its_link_is_old(page, release, model, given, named):
    browser = page(link=playground.link(model, given, view="numbers", reps=2, v=release))
    wait(browser, READY)
    python, names = read_lines(browser)
    assert names - given.keys() >= set(named) if release == "2" else names <= given.keys()
    with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):  # old runs are too short
        sweep = run_pasted(python)
    column = browser.execute_script(f"return {PAGE}.numberColumns()[0].name")
    assert read_last_answer(browser) == sweep.mean(column)


@pytest.mark.parametrize(
    ("model", "given", "stated"),
    [
        ("consensus.raft", {"delay": "40ms"}, "election_timeout=0.15"),
        ("consensus.raft", {"fsync": "0"}, 'storage="async"'),
        ("transactions.engine", {"system": "postgresql"}, 'isolation="snapshot"'),
    ],
)
def test_the_line_of_python_states_the_defaults_that_a_call_would_move(page, model, given, stated):
    browser = page(link=playground.link(model, given, view="numbers", reps=2))
    wait(browser, READY)
    python, _ = read_lines(browser)
    assert stated in python
    with warnings.catch_warnings(action="ignore", category=dl.DistlabWarning):  # the timeout is short
        sweep = run_pasted(python)
    column = browser.execute_script(f"return {PAGE}.numberColumns()[0].name")
    assert read_last_answer(browser) == sweep.mean(column)


def test_a_length_is_derived_until_the_reader_types_one(page):
    curve = {"view": "curve", "x": "nodes", "xs": "3,5", "y": "terms", "reps": 2}
    browser = page(link=playground.link("consensus.raft", LATE_CRASH, **curve))
    wait(browser, READY)
    box = f"{PAGE}.controls.get('duration').input"
    points = f"return {PAGE}.seen[0].points.map((point) => [point.mean, point.run.setting.set.duration])"
    terms = dl.sweep("consensus.raft", nodes=[3, 5], **LATE_CRASH, reps=2, seed=1).mean("terms")
    assert browser.execute_script(points) == [[value, "35"] for value in terms]
    assert browser.execute_script(f"return {box}.placeholder") == "35 (auto)"
    for typed, length in (("10", "10"), ("", "35")):
        script = f"{box}.value = '{typed}'; {box}.dispatchEvent(new Event('change'))"
        settled(browser, functools.partial(browser.execute_script, script))
        assert [point[1] for point in browser.execute_script(points)] == [length] * 2
        assert (".duration=10" in browser.current_url) == bool(typed)


@pytest.mark.parametrize(
    ("bound", "verdict", "words"),
    [
        ([], "false", "50 % of the jobs"),
        ([{"column": "loss", "sign": "<=", "limit": 0.6}], "true", "Met"),
        ([{"column": "abandonment", "sign": "<=", "limit": 0.6}], "false", "infinitely slow"),
        ([{"column": "success_ratio", "sign": ">=", "limit": 0.4}], "true", "Met"),
    ],
)
def test_a_task_accepts_lost_jobs_only_if_it_bounds_them(page, bound, verdict, words):
    """Half of the jobs are lost, and the others have the p99 of the service time, 46 ms."""
    task = {"text": "", "goals": [{"column": "latency_p99", "sign": "<=", "limit": 0.1}, *bound], "free": []}
    given = {"capacity": "1", "arrival_rate": "100", "jobs": "500"}
    browser = page(link=playground.link("queueing.station", given, task=json.dumps(task), reps=2))
    wait(browser, READY)
    browser.execute_script('document.querySelector(".pg-task button").click()')
    assert wait(browser, 'return document.querySelector(".pg-task").dataset.verdict') == verdict
    assert words in browser.execute_script('return document.querySelector(".pg-task").textContent')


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
