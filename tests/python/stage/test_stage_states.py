"""Tooltips, the caption on what a click changed, and two players with one clock."""

import re

import pytest

import distlab as dl
from distlab._stage import page as pages
from distlab._stage import script
from test_stage_browser import Page, needs_core

pytestmark = pytest.mark.browser
GRAPH = "services.graph"
CENTRE = """
const { x, y } = player.inspector.all().find(({ key }) => key.startsWith(arguments[0])).box;
const { left, top } = player.$(".view").getBoundingClientRect(), scale = player.inspector.scale();
return { x: left + scale * x, y: top + scale * y };
"""


def tip(page):
    return " ".join(page.one(".tip").get_attribute("innerText").split())


def hover(page, key):
    page.driver.execute_cdp_cmd("Input.dispatchMouseEvent", {"type": "mouseMoved", **page(CENTRE, key)})
    return tip(page)


def test_the_pointer_and_the_keys_show_the_state_of_nodes_and_messages(driver, tmp_path):
    scene = dl.show("consensus.raft")
    page = Page(driver, scene.to_html(tmp_path / "a.html", live=False))
    elected = [moment for moment in scene.moments if moment.name == "elected"][-1]
    leader = re.search(r"S(\d)", elected.caption)[1]
    page("transport.seek(arguments[0] + 0.004)", elected.time)
    assert hover(page, leader).startswith(f"S{leader} leader term 2")
    assert re.search(r"from \w+ to \w+.* sent at .* takes", hover(page, "message"))

    page("player.$('.picture').focus()")
    seen = set()
    for _ in range(page("return new Set(player.inspector.all().map(({ key }) => key)).size")):
        page.press("ARROW_DOWN")
        seen.add(tip(page))
    assert {f"S{k}" for k in range(5)} <= {words.split()[0] for words in seen}
    assert sum("crashed" in words for words in seen) == 1
    assert sum(f"from S{leader} to S" in words for words in seen) >= 4
    page.press("ESCAPE")
    assert not tip(page)

    page.click('[value="space-time"] + span')
    page("scrollTo(0, 0)")
    assert hover(page, leader).startswith(f"S{leader} leader") and "sent at" in hover(page, "message")
    assert not page.errors()


def test_a_lane_shows_the_state_of_its_owner(driver, tmp_path):
    scene = dl.show("clocks.logical")
    page = Page(driver, scene.to_html(tmp_path / "a.html", live=False))
    for moment in [moment for moment in scene.moments if moment.name == "merge"]:
        process, clock = re.fullmatch(r"P(\d) .* (\S+)\.", moment.caption).groups()
        page("transport.seek(arguments[0])", moment.time)
        assert hover(page, process) == f"P{process} {clock}"


@needs_core
def test_the_last_caption_compares_the_run_with_and_without_the_click(driver, tmp_path):
    settings = {"arrival_rate": 40, "jobs": 400, "warmup_fraction": 0, "error_probability": 0.5}
    plain = dl.run(GRAPH, **settings)
    page = Page(driver, plain.show().to_html(tmp_path / "a.html"))
    last = "transport.seek(Infinity); return player.$('.words').textContent"
    before = page(last)
    page("transport.seek(3)")
    page.click(".targets button")
    broken = dl.run(GRAPH, **settings, faults=page("return session.faults(session.changes)"))
    now, otherwise = (f"{100 * run['success_ratio']:.0f}\xa0%" for run in (broken, plain))
    assert f"{now} ({otherwise} without your click)" in page(last)
    page.click('.note [value="undo"]')
    assert page(last) == before


def test_a_pair_has_one_clock_that_stops_at_the_moments_of_both(driver, tmp_path):
    scenes = [dl.show(GRAPH, retry_budget=budget) for budget in ("none", "throttle")]
    sides = pages.embedded([{"payload": scene._payload(), "label": "<i>label</i>"} for scene in scenes])
    code = f"""{script.bundle("pair")}
    const main = document.querySelector("main");
    main.player = (await mountPair(main, {sides}, {pages.player_style()}, {{ differs: "a < b" }})).players[1];
    main.dataset.ready = true;"""
    (tmp_path / "a.html").write_text(f"<!doctype html><main></main>{pages.self_extracting(code)}")
    page = Page(driver, tmp_path / "a.html")
    assert page.one(".differs").text == "a < b" and "<i>label</i>" in page.one(".label").text
    said = page("""const { pair } = document.querySelector("main"), said = [[], []];
    while (transport.time < session.scene.end) {
      pair.root.querySelector(".next").click();
      pair.players.forEach((one, k) => said[k].push([transport.time, one.$(".words").textContent]));
    }
    return said;""")
    for scene, stops in zip(scenes, said, strict=True):
        assert all([m.time, m.caption] in stops for m in scene.moments if m.time > scene.window[0])
    assert not page.errors()
