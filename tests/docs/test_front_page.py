"""The front page of the site and its cards in a browser."""

import json
import shutil
import sys
from pathlib import Path
from urllib.parse import parse_qsl, urlencode

import pytest

import distlab as dl
from accessibility import overhang, pretend, serious
from distlab._pages import cores
from making import ROOT
from page_review import press, tab_to

sys.path.insert(0, str(ROOT / "site"))
import front
from card import cards

pytestmark = pytest.mark.browser
CARDS = cards()
PLAYER = 'const { player, card } = document.querySelector(".scene");'
WEIGHT_MAX = 1_000_000  # bytes of a page and of all that it loads


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    if not cores.available():
        pytest.skip("optional: this build has no core for pages")
    folder = tmp_path_factory.mktemp("site")
    front.write(folder, ["teach"])
    (folder / "manual.html").write_text("<!doctype html><title>manual</title>")
    return folder


def wait(driver, script):
    from selenium.webdriver.support.ui import WebDriverWait

    return WebDriverWait(driver, 120, 0.03).until(lambda _: driver.execute_script(PLAYER + script))


def visit(driver, page, link=""):
    driver.get("about:blank")
    driver.get(page.as_uri() + link)
    wait(driver, 'return document.querySelector(".scene").dataset.ready')


def weight(driver, page):
    loaded = driver.execute_script(
        'return [...document.querySelectorAll("[src]")].map((one) => one.getAttribute("src"))'
    )
    return page.stat().st_size + sum((page.parent / name).stat().st_size for name in loaded)


def captions(driver):
    return driver.execute_script(PLAYER + "return player.session.scene.moments.map(({ say }) => say)")


def leader(driver):
    """The button over the leader, once it is sure to be on the first screen."""
    button = driver.execute_script(
        PLAYER + 'const name = player.$(".line").textContent.match(/(S\\d) leads/)[1];'
        'return [...player.$(".targets").children].find((one) => one.ariaLabel.includes(name))'
    )
    assert driver.execute_script(
        "return scrollY === 0 && arguments[0].getBoundingClientRect().bottom < 660", button
    )
    return button


@pytest.mark.parametrize(("width", "late"), [(1200, False), (390, True)])
def test_one_click_on_the_first_screen_crashes_the_leader(site, driver, width, late):
    pretend(driver, width, dark=late)
    visit(driver, site / "index.html")
    assert driver.execute_script(PLAYER + "return player.transport.playing")
    assert weight(driver, site / "index.html") < WEIGHT_MAX
    assert not any("crash" in caption for caption in captions(driver))
    if late:
        driver.execute_script(PLAYER + "player.transport.seek(player.session.scene.end - 0.01)")
    leader(driver).click()
    wait(driver, "return player.session.changes.clicks.length")
    story = " ".join(captions(driver))
    assert "crashes" in story and "term 2" in story
    assert "earlier events are unchanged" in driver.execute_script(
        PLAYER + 'return player.$(".note").innerText'
    )
    assert overhang(driver) == 0 and serious(driver) == [] and driver.get_log("browser") == []


def test_the_cluster_starts_again_until_somebody_uses_it(site, driver):
    pretend(driver)
    visit(driver, site / "index.html")
    driver.execute_script(PLAYER + "player.transport.seek(Infinity)")
    wait(driver, "return player.transport.playing")


def test_a_double_click_crashes_the_leader_and_does_not_repair_it(site, driver):
    pretend(driver, still=True)
    visit(driver, site / "index.html")
    driver.execute_script(
        "for (const detail of [1, 1, 2])"
        '  arguments[0].dispatchEvent(new MouseEvent("click", { detail, bubbles: true }));',
        leader(driver),
    )
    clicks = driver.execute_script(PLAYER + "return player.clicked.then(() => player.session.changes.clicks)")
    assert [click["harm"] for click in clicks] == ["crash"]


def test_a_page_without_its_core_plays_and_says_what_is_missing(site, driver, tmp_path):
    pretend(driver)
    visit(driver, Path(shutil.copy(site / "index.html", tmp_path)))
    assert "could not be loaded" in wait(driver, 'return document.querySelector(".notice").innerText')
    assert driver.execute_script(PLAYER + "return player.transport.playing")
    assert all("Failed to load" in entry["message"] for entry in driver.get_log("browser"))


def test_the_keyboard_crashes_the_leader_and_nothing_moves_unasked(site, driver):
    pretend(driver, still=True)
    visit(driver, site / "index.html")
    assert not driver.execute_script(PLAYER + "return player.transport.playing")
    tab_to(driver, f'.targets [value="{leader(driver).get_attribute("value")}"]', 12)
    press(driver, "\n")
    wait(driver, "return player.session.changes.clicks.length")


def test_a_link_to_a_section_of_the_manual_goes_on_to_it(site, driver):
    driver.get("about:blank")
    driver.get((site / "index.html").as_uri() + "#teach")
    from selenium.webdriver.support.ui import WebDriverWait

    WebDriverWait(driver, 60, 0.03).until(lambda _: driver.current_url.endswith("manual.html#teach"))


def estimates(driver):
    """The value and the interval of each goal, once there is a verdict. Infinity only travels as text."""
    found = wait(driver, "return card.measured?.map(({ mean, low, high }) => [mean, low, high].map(String))")
    return [[float(mean), *(pytest.approx(float(end), rel=1e-12) for end in ends)] for mean, *ends in found]


def check(driver):
    """Ask for the verdict; returns its estimates."""
    driver.find_element("css selector", ".dl-button").click()
    return estimates(driver)


def linked_curve(driver):
    """The means that the link to the playground asks for."""
    address = driver.find_element("css selector", '.onward [href*="playground/"]').get_attribute("href")
    state = dict(parse_qsl(address.partition("#")[2]))
    given = {name[1:]: text for name, text in state.items() if name.startswith(".")}
    given[state["x"]] = state["xs"].split(",")
    found = dl.sweep(state["model"], **given, reps=int(state["reps"]), seed=int(state["seed"]))
    return found.mean(state["y"]).tolist()


def winner(card):
    return next(chosen for chosen in card.choices() if card.grade(chosen).verdict == "holds")


@pytest.mark.parametrize("card", CARDS, ids=repr)
@pytest.mark.sampled(3)
def test_a_card_has_the_numbers_of_python_and_draws_a_missed_goal(site, driver, card):
    page, is_phone = site / f"scenarios/{card.name}.html", CARDS.index(card) % 2
    pretend(driver, 390 if is_phone else 1200, dark=is_phone, still=True)
    visit(driver, page)
    assert captions(driver) == [moment.caption for moment in card.scene().moments]
    # As text, because the driver of Firefox can change the last digit of a number.
    rows, sweep = json.loads(driver.execute_script(PLAYER + "return JSON.stringify(card.rows)")), card.sweep()
    for k, goal in enumerate(card.goals):
        assert [row[k]["mean"] for row in rows] == sweep.mean(goal["column"]).tolist()
    line = driver.find_element("css selector", ".python").get_attribute("textContent")
    column = card.goals[0]["column"]
    assert eval(line, {"dl": dl}).mean(column).tolist() == sweep.mean(column).tolist()
    values = card.grade().estimates
    assert check(driver) == values and "Not yet" in driver.find_element("css selector", ".verdict").text
    for chart, (value, _, _), goal in zip(
        driver.find_elements("css selector", ".chart"), values, card.goals, strict=True
    ):
        assert chart.find_elements("css selector", ".dl-goal") and "goal: at" in chart.text
        drawn = chart.find_element("css selector", ".dl-measured text").get_attribute("textContent")
        assert float("".join(drawn.split())) == pytest.approx(value * card.factor(goal), rel=0.01)
    assert weight(driver, page) < WEIGHT_MAX and overhang(driver) == 0
    assert serious(driver) == [] and driver.get_log("browser") == []

    chosen = winner(card)
    link = urlencode({"v": 1} | {f".{name}": label for name, label in chosen.items()})
    driver.execute_script("location.hash = arguments[0]", link)
    wait(driver, "return !card.measured")
    assert captions(driver) == [moment.caption for moment in card.scene(chosen).moments]
    assert check(driver) == card.grade(chosen).estimates
    assert card.written["task"]["why"] in driver.find_element("css selector", ".verdict").text
    assert linked_curve(driver) == card.sweep(chosen).mean(column).tolist()


@pytest.mark.release
def test_firefox_plays_and_a_click_crashes_the_leader(site, firefox):
    test_one_click_on_the_first_screen_crashes_the_leader(site, firefox, 1200, late=False)
    visit(firefox, site / "index.html")
    wait(firefox, "window.begun ??= player.transport.time; return player.transport.time !== window.begun")


@pytest.mark.release
def test_firefox_solves_a_card_with_the_numbers_of_python(site, firefox):
    test_a_card_has_the_numbers_of_python_and_draws_a_missed_goal(site, firefox, CARDS[0])
    assert "Solved" in firefox.find_element("css selector", ".verdict").text


def test_a_close_answer_gets_more_runs_until_it_is_too_close_to_call(site, driver):
    card = next(card for card in cards() if card.name == "ring")
    pretend(driver, still=True)
    visit(driver, site / "scenarios/ring.html")
    value, _, high = card.grade().estimates[0]
    card.goals[1]["at_most"] = 10
    for limit, reps, words in ((0.1 * value + 0.9 * high, 2400, "Solved"), (value, 9600, "too close")):
        card.goals[0]["at_most"] = limit
        driver.execute_script(
            PLAYER + "card.measured = undefined; card.task.goals.forEach((g, k) => g.limit = arguments[k])",
            *(goal["at_most"] for goal in card.goals),
        )
        grade = card.grade()
        assert check(driver) == grade.estimates and grade.reps == reps
        assert words in driver.find_element("css selector", ".verdict").text
    assert "currentcolor" in driver.find_element("css selector", ".dl-measured circle").get_attribute("style")


def test_a_card_works_by_keyboard_and_keeps_its_choice_in_the_address(site, driver):
    from selenium.webdriver import Keys

    card = CARDS[0]
    pretend(driver, still=True)
    visit(driver, site / f"scenarios/{card.name}.html")
    tab_to(driver, ".task input", 30)
    press(driver, Keys.ARROW_LEFT)
    chosen = wait(driver, "return location.hash && card.chosen()")
    assert chosen != card.usual
    tab_to(driver, ".dl-button", 4)
    press(driver, "\n")
    assert estimates(driver) == card.grade(chosen).estimates
    driver.refresh()
    assert wait(driver, "return card?.chosen()") == chosen
