"""A moved slider shows the first repetition until the full answer comes. Here that is held back."""

import numpy as np
import pytest

import distlab as dl
from distlab._live import parts, playground
from distlab._studies.explore.live import Live

pytestmark = [
    pytest.mark.browser,
    pytest.mark.page_core,
]
MODEL, RATES = "queueing.station", [20, 50, 80]
# Full answers wait in `held` until they are let go. Those of the preview are noted in `previews`.
HOLD = """
const { core, preview } = arguments[0].figure ?? arguments[0].playground;
const [full, quick] = [core.ask.bind(core), preview.core.ask.bind(preview.core)];
const release = () => { core.ask = full; held.forEach((go) => go()); };
Object.assign(window, { held: [], previews: [], release });
core.ask = (...given) => full(...given).then((answer) => new Promise((go) => held.push(() => go(answer))));
preview.core.ask = (...given) => quick(...given).then((answer) => (previews.push(answer.values[0]), answer));
"""
MOVE = """
const bar = document.querySelector(arguments[0]);
previews.length = 0;
bar.value = Number(bar.value) + 1;
bar.dispatchEvent(new Event("input"));
"""


def until(driver, expression):
    driver.set_script_timeout(200)
    driver.execute_async_script(
        f"(function look(go) {{ ({expression}) ? go() : setTimeout(look, 15, go); }})(arguments[0])"
    )


def opened(driver, path, html, selector):
    path.write_text(html, encoding="utf-8")
    driver.get(path.as_uri())
    place = driver.find_element("css selector", selector)
    until(driver, f"document.querySelector({selector!r}).dataset.ready")
    driver.execute_script(HOLD, place)
    return place


def means(reps, **setting):
    return dl.sweep(MODEL, jobs=500, reps=reps, seed=1, **setting).mean("latency_mean")


def test_a_figure_previews_its_latest_setting_and_ends_with_the_full_answer(driver, tmp_path):
    figure = Live(MODEL, arrival_rate=RATES, servers=[1, 2, 3], jobs=500, y="latency_mean", reps=4).page()
    place = opened(driver, tmp_path / "figure.html", figure + parts.figures(figure), ".dl-live")
    for servers in (2, 3):
        driver.execute_script(MOVE, ".dl-control input")
        until(driver, "previews.length === 3 && held.length === 1")
        found = driver.execute_script("return previews")
        np.testing.assert_array_equal(found, means(1, arrival_rate=RATES, servers=servers))
    driver.execute_script("held.shift()()")  # the answer for two servers comes too late
    assert "preview: 1 of 4 repetitions" in place.text and "interval" not in place.text
    assert place.get_attribute("data-ready") == "1"
    driver.execute_script("release()")
    until(driver, "document.querySelector('.dl-live').dataset.ready === '2'")
    rows = driver.execute_script("return arguments[0].figure.seen[0].rows", place)
    np.testing.assert_array_equal([row[0]["mean"] for row in rows], means(4, arrival_rate=RATES, servers=3))
    assert "preview" not in place.text and "95 % interval" in place.text


@pytest.mark.parametrize(
    ("view", "moved", "runs"),
    [("curve", "servers", 4), ("curve", "arrival_rate", 1), ("numbers", "servers", 1)],
)
def test_the_playground_previews_the_setting_and_what_changes_of_its_curve(
    driver, tmp_path, view, moved, runs
):
    state = {"view": view, "x": "arrival_rate", "xs": "20,50,80", "y": "latency_mean"}
    start = playground.link(MODEL, {"jobs": "500", "arrival_rate": "50"}, **state)
    html = playground.page([dl.models()[MODEL]], "Station", start=start)
    place = opened(driver, tmp_path / f"{view}_{moved}.html", html, "#playground")
    driver.execute_script(MOVE, f".dl-control:has(#dl-{moved}) input[type=range]")
    until(driver, f"previews.length === {runs}")
    assert "preview: 1 of 8 repetitions" in place.text
    given = driver.execute_script("return arguments[0].playground.setting().set", place)
    given.pop("jobs")
    if view == "curve":
        expected = [means(1, **given), *means(1, **given | {"arrival_rate": RATES})]
        np.testing.assert_array_equal(driver.execute_script("return previews"), expected[:runs])
    driver.execute_script("release()")
    until(driver, "document.getElementById('playground').dataset.ready === '2'")
    assert "preview" not in place.text
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]
