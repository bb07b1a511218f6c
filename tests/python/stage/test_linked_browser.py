"""The linked view in an exported page."""

from pathlib import Path

import pytest

import distlab as dl
from accessibility import overhang, pretend, serious
from distlab._stage import design
from jupyter_driving import until
from page_review import wait_for_charts
from pasting import run_pasted
from staging import example
from walking import click_at

pytestmark = pytest.mark.browser
with_core = pytest.mark.page_core
VIEW = 'const host = document.querySelector(".distlab-linked"), linked = host.view?.linked;'


class Page:
    def __init__(self, driver, view, folder, width=1100, **how):
        self.driver, path = driver, Path(view.to_html(folder / "view.html", **how))
        pretend(driver, width, dark=width < 500, still=True)
        driver.get(path.as_uri())
        until(lambda: self.value("host.dataset.ready"))

    def value(self, expression):
        return self.driver.execute_script(f"{VIEW} return {expression}")

    def part(self, selector):
        """An element, once all that was asked for is there."""
        until(lambda: self.value('linked.stage.place.ariaBusy !== "true"'))
        return self.value(f"host.shadowRoot.querySelector({selector!r})")

    def place(self, k):
        wait_for_charts(self.driver)
        box = self.value("scrollTo(0, 0), linked.chart.getBoundingClientRect()")
        place = self.value(f"linked.pointer.places.map(({{ left, top }}) => [left, top])[{k}]")
        return {"x": box["x"] + place[0], "y": box["y"] + place[1]}

    def tap(self, k):
        for kind, points in (("touchStart", [self.place(k)]), ("touchEnd", [])):
            self.driver.execute_cdp_cmd("Input.dispatchTouchEvent", {"type": kind, "touchPoints": points})

    def click(self, k, count=1):
        click_at(self.driver, self.place(k), count)

    def playing(self):
        assert self.part(".dl-warning").text == ""
        return self.value("linked.shown.map(({ run, rep }) => [run.point, rep])")


def station(**given):
    return dl.sweep("queueing.station", arrival_rate=[20, 50, 90], jobs=200, reps=7, **given)


@with_core
def test_clicks_lead_to_the_typical_run_the_worst_and_a_pair(driver, tmp_path):
    sweep = station()
    order = sweep.array["latency_mean"][2].argsort()
    page = Page(driver, dl.show(sweep, y="latency_mean"), tmp_path)
    page.click(2)
    assert f"{1e3 * sweep['latency_mean'][2]:.4g} ms" in page.part(".dl-tip").text
    assert page.playing() == [[2, order[3]]] and f"Repetition {order[3]}," in page.part(".dl-which").text
    assert page.part("[value=highest]").text == "Worst"
    page.part("[value=highest]").click()
    page.part("[value=second]").click()
    page.click(0)
    assert page.playing() == [[2, order[-1]], [0, order[-1]]]
    said = page.value("linked.stage.player.root.querySelector('.differs').textContent")
    assert "same seed, changing arrival rate from 90/s to 20/s" in said
    assert "Mean latency: lower in B in 7 of 7 repetitions." in said
    assert f"to {1e3 * sweep.replay(0, order[-1]).latency_mean:.4g}\xa0ms" in said
    page.part("option[value=throughput]").click()
    until(lambda: "Throughput:" in page.part(".dl-which").text)
    assert page.playing()[0] == [2, sweep.array["throughput"][2].argmax()]


@with_core
def test_keys_and_taps_choose_two_independent_runs_on_a_phone(driver, tmp_path):
    from selenium.webdriver import Keys

    sweep = station(crn=False, service=dl.empirical([0.002, 0.01 / 3, 0.02]))
    page = Page(driver, dl.show(sweep, y="latency_mean"), tmp_path, 390)
    page.part("[role=application]").send_keys(Keys.RIGHT, Keys.ENTER, Keys.END, Keys.SHIFT, Keys.ENTER)
    assert page.playing() == [[k, sweep.array["latency_mean"][k].argsort()[3]] for k in (1, 2)]
    assert "cannot share a seed" in page.part(".dl-which").text
    page.tap(0)
    until(lambda: page.playing()[1][0] == 0)
    assert overhang(driver) == 0 and not serious(driver)


@with_core
def test_a_page_notices_a_row_that_no_longer_replays(driver, tmp_path):
    sweep = station()
    page = Page(driver, dl.show(sweep._like(rows=sweep.data.rows[::-1].copy())), tmp_path)
    page.click(0)
    assert "no longer replays" in page.part(".dl-warning").text


@with_core
def test_a_point_whose_runs_failed_says_why(driver, tmp_path):
    sweep = dl.sweep("queueing.station", jobs=[10, 1000], reps=2, budget=200, errors="mask")
    page = Page(driver, dl.show(sweep), tmp_path)
    page.click(1)
    assert sweep.failures[0]["text"] in page.part(".dl-warning").text
    page.part("[value=second]").click()
    page.click(0)
    assert page.part(".dl-warning").text
    page.click(0)
    assert [point for point, _ in page.playing()] == [0]


@with_core
def test_clicks_reach_covered_points_and_a_double_click_is_one(driver, tmp_path):
    page = Page(driver, dl.show(station(capacity=[500, 600]), y="latency_mean"), tmp_path)
    for count, point in [(1, 0), (2, 0), (1, 1), (1, 0)]:
        page.click(0, count)
        assert page.playing()[0][0] == point


@with_core
@pytest.mark.parametrize("width", [390, 880, 1280])
def test_a_chosen_pair_is_in_sight_and_level(driver, tmp_path, width):
    page = Page(driver, dl.show(station()), tmp_path, width)
    page.click(0)
    page.part("[value=second]").click()
    page.click(2)
    assert len(page.playing()) == 2
    assert page.value("linked.stage.place.getBoundingClientRect().top <= innerHeight / 2")
    a, b = page.value("linked.stage.player.players.map(({ root }) => root.getBoundingClientRect())")
    assert a["top"] == b["top"] and a["right"] < b["left"] < width


@with_core
def test_a_fault_by_hand_is_in_the_line_of_python_and_not_in_the_curve(driver, tmp_path):
    page = Page(driver, dl.show(dl.sweep("consensus.raft", duration=1, reps=3)), tmp_path)
    page.value("linked.stage.player.click([0])")
    assert "by hand" in page.part(".dl-warning").text
    assert "crash" in page.value("linked.stage.player.session.python()")


def test_a_page_without_a_core_plays_its_recordings(driver, tmp_path):
    page = Page(driver, station().compare("arrival_rate").show(), tmp_path, live=False)
    assert len(page.playing()) == 2
    page.part("[value=highest]").click()
    assert "live=False" in page.part(".dl-warning").text


@with_core
@pytest.mark.parametrize("name", [name for name in dl.models().names if design.load(name)])
def test_a_page_stages_a_setting_as_python_does(driver, tmp_path, name):
    sweep = dl.sweep(name, reps=2, **example(name))
    page = Page(driver, dl.show(sweep), tmp_path)
    scene = sweep.replay(*page.playing()[0]).show()
    said = page.value("linked.stage.player.session.scene.moments.map(({ say }) => say)")
    assert said == [moment.caption for moment in scene.moments]
    again = run_pasted(page.value("linked.stage.player.session.python()").partition(".show(")[0])
    assert again.show()._payload()["recording"] == scene._payload()["recording"]
    harms = page.value("linked.stage.player.session.harms()")
    assert harms == ([] if scene._payload()["faults"] is None else list(scene._payload()["design"]["harms"]))
