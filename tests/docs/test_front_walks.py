"""Random walks over a card and the front page, whose results must belong to the choices on screen."""

import json

import pytest
from test_front_page import CARDS, LINKED, PLAYER, estimates, graded, leader, site, visit, wait  # noqa: F401

from accessibility import pretend
from browsing import start_chromium
from pasting import run_pasted
from walking import SEEDS, Hand, click_on, walk

# ruff: noqa: F811 - the tests take the imported fixture
pytestmark = [pytest.mark.browser, pytest.mark.page_core, pytest.mark.tier(5)]


@pytest.fixture(scope="module")
def receiver():
    with start_chromium() as browser:
        pretend(browser, still=True)
        yield browser


def test_the_python_below_the_front_page_cluster_has_the_crash(site, driver):
    pretend(driver, still=True)
    visit(driver, site / "index.html")
    leader(driver).click()
    wait(driver, "return player.session.changes.clicks.length && !player.unanswered")
    wait(driver, 'return player.$(".code summary")').click()
    code = wait(driver, 'return player.$(".code code")').text
    times = wait(driver, "return [...player.session.scene.recording.tables.states.time]")
    pasted = run_pasted(code)._take.recording.tables["states"]["time"]
    begin = wait(driver, "return player.session.scene.begin")
    assert "kind=crash" in code
    assert pasted[pasted >= begin].tolist() == [time for time in times if time >= begin]


def test_the_check_of_an_answer_can_be_stopped(site, driver):
    visit(driver, site / "scenarios/ring.html")
    wait(driver, "return card.curves.holds()")
    # These runs would take most of an hour, so they cannot end before the click.
    endless = "card.task.sweep.set.keys = '1000000'; card.task.grading.reps = [500_000];"
    driver.execute_script(PLAYER + endless + "card.form.requestSubmit()")
    button = driver.find_element("css selector", ".dl-button")
    assert button.text == "Stop"
    click_on(button)
    assert (button.text, driver.find_element("css selector", ".verdict").text) == (
        "Check my answer",
        "Stopped.",
    )
    assert driver.execute_async_script(PLAYER + "card.core.then((core) => arguments[0](!core.running))")


@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_over_a_card(site, driver, receiver, seed):
    card = CARDS[(seed - 1) % len(CARDS)]
    page = site / f"scenarios/{card.name}.html"
    pretend(driver, still=True)
    visit(driver, page)
    hand, scene = Hand(driver), Hand(driver, 'document.querySelector(".scene:not([inert])")?.shadowRoot')
    moves = [
        *[hand.clicks(".task label")] * 2,
        hand.clicks(".dl-button"),
        hand.clicks(".dl-button", twice=True),
    ]
    moves += [scene.clicks(".targets button, .note button")] * 2
    read = """const rests = !card.isGrading && !player.unanswered && !player.root.matches(".busy");
    return rests && !document.querySelector(".charts[aria-busy=true], .scene[inert]") && {
      chosen: card.chosen(),
      scene: [player.session.python(), ...player.session.scene.moments.map((m) => m.say)],
      onward: card.onward.hash, python: document.querySelector(".python").textContent,
      means: JSON.stringify(card.rows.map(([{mean}]) => mean))}"""

    def read_shown():
        shown = wait(driver, read)
        has_verdict = bool(driver.find_elements("css selector", ".verdict span"))
        return shown | {"means": json.loads(shown["means"]), "verdict": has_verdict and estimates(driver)}

    def compute_fresh():
        visit(receiver, page, "#" + driver.current_url.partition("#")[2])
        fresh = wait(receiver, read)
        means = card.sweep(fresh["chosen"]).mean(card.goals[0]["column"]).tolist()
        has_verdict = bool(driver.find_elements("css selector", ".verdict span"))
        return fresh | {"means": means, "verdict": has_verdict and graded(card, **fresh["chosen"]).estimates}

    walk(moves, read_shown, compute_fresh, seed=seed, steps=12)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_over_the_linked_view_of_the_front_page(site, driver, receiver, seed):
    pretend(driver, still=True)
    visit(driver, site / "index.html")
    hand = Hand(driver)
    moves = [
        hand.clicks(".dl-plot circle"),
        hand.clicks(".dl-buttons button"),
        hand.chooses(".dl-menus select"),
    ]
    ready = 'return document.querySelector(".storm").dataset.ready'
    read = """return linked.stage.place.ariaBusy !== "true" && [
      linked.chart.querySelector("svg").ariaLabel,
      ...linked.shown.map(({rep, values}) => [rep, values]),
      ...(pair?.players ?? (pair ? [pair] : [])).map(
        ({session}) => session.scene.moments.map((m) => m.say))]"""
    choice = "return [document.querySelector('.dl-menus select').value, linked.chosen, linked.rank]"
    choose = """const [metric, chosen, rank, done] = arguments, {view} = document.querySelector(".storm");
    view.selects()[0].value = metric;
    view.draw().then(() => view.linked.watch(chosen, rank)).then(done);"""

    def compute_fresh():
        visit(receiver, site / "index.html")
        wait(receiver, ready)
        receiver.execute_async_script(choose, *driver.execute_script(LINKED + choice))
        return wait(receiver, LINKED + read)

    wait(driver, ready)
    walk(moves, lambda: wait(driver, LINKED + read), compute_fresh, seed=seed, steps=10)
