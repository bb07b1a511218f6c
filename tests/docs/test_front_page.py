"""The front page of the site and its cards in a browser."""

import functools
import html
import json
import re
import shutil
import sys
import tarfile
from pathlib import Path
from urllib.parse import parse_qsl, urlencode

import pytest
from PIL import Image

import distlab as dl
from accessibility import overhang, pretend, serious
from distlab._pages import cores
from making import ROOT
from page_review import press, tab_to
from pasting import run_pasted
from slow_site import first_visit

sys.path.insert(0, str(ROOT / "site"))
import front
import front_start
import front_storm
import shared_core
import sharing
from card import cards

pytestmark = [pytest.mark.browser, pytest.mark.page_core]
CARDS = cards()
PLAYER = 'const { player, card } = document.querySelector(".scene");'
LINKED = 'const linked = document.querySelector(".storm").view?.linked, pair = linked?.stage.player;'
SITE, REPOSITORY = "https://pages.example/distlab", "https://git.example/somebody/distlab"
FIRST_PICTURE_MAX = 1_000_000  # bytes of all that the front page loads, except for the core
NOTICE = 'document.querySelector(".notice").innerText'
HELD_FRAMES = """<script>{
  const waiting = new Map();
  let [count, now] = [0, 0];
  performance.now = () => now;
  requestAnimationFrame = (draw) => waiting.set(++count, draw) && count;
  cancelAnimationFrame = (id) => waiting.delete(id);
  window.playFor = (seconds) => {
    for (let frame = 0; frame < 10 * seconds; frame++) {
      now += 100;
      for (const [id, draw] of [...waiting]) if (waiting.delete(id)) draw(now);
    }
  };
}</script>"""


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("DISTLAB_SITE_URL", f"{SITE}/")
        patch.setenv("DISTLAB_REPOSITORY", REPOSITORY)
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


def held(page):
    """A copy on which time passes only in `playFor`, so that the speed of the machine decides nothing."""
    copy = page.with_stem("held")
    copy.write_bytes(page.read_bytes().replace(b"</head>", f"{HELD_FRAMES}</head>".encode(), 1))
    return copy


def loaded_scripts(driver):
    return driver.execute_script('return [...document.querySelectorAll("[src]")].map((one) => one.src)')


@pytest.fixture
def slow_visit(site):
    with first_visit(site, late_file=shared_core.ADDRESS) as browser_and_server:
        yield browser_and_server


def click_first_point(driver):
    from selenium.webdriver import ActionChains

    ActionChains(driver).click(driver.find_element("css selector", ".dl-plot circle")).perform()


def captions(driver):
    return driver.execute_script(PLAYER + "return player.session.scene.moments.map(({ say }) => say)")


def on_screen(driver, element):
    return driver.execute_script(
        "const box = arguments[0].getBoundingClientRect();"
        "return box.height > 0 && box.top >= 0 && box.bottom <= innerHeight && box.right <= innerWidth",
        element,
    )


def assert_storm_beside_calm(driver):
    storm, calm = driver.execute_script(LINKED + 'return pair.players.map((one) => one.$(".say").innerText)')
    assert "almost no request is answered" in storm and "no request fails" in calm


def test_the_first_screen_has_the_ways_in_and_the_view_of_its_code(site, driver):
    from selenium.webdriver import Keys

    pretend(driver, 1280, still=True)
    visit(driver, held(site / "index.html"))
    play = wait(driver, LINKED + 'return pair?.root.querySelector(".play")')
    hello, code, chart = (driver.find_element("css selector", s) for s in (".hello", ".cell pre", ".dl-mark"))
    assert all(on_screen(driver, element) for element in (hello, code, chart, play))
    assert {"Python", "Jupyter", "C"} <= set(re.findall(r"\w+", sharing.SENTENCE))
    assert sharing.SENTENCE in hello.text
    assert f'pip install "distlab[notebooks] @ git+{REPOSITORY}"' in hello.text
    assert {a.text: a.get_dom_attribute("href") for a in hello.find_elements("tag name", "a")} == {
        "Tutorial": "tutorial.html",
        "Open a notebook": "#notebook",
        "Source": REPOSITORY,
        "How to install": "install.html",
    }
    assert code.text == front_storm.CODE
    assert "only B recovers" in driver.execute_script(LINKED + "return pair.root.innerText")
    assert not driver.execute_script(LINKED + "return pair.transport.playing")
    assert_storm_beside_calm(driver)

    tab_to(driver, ".dl-plot > div", 16)
    press(driver, Keys.ARROW_RIGHT)
    press(driver, "\n")
    wait(driver, LINKED + "return Boolean(linked.shown[1].result)")  # only a simulated run has this
    runs = LINKED + "return linked.shown.map((one) => [one.result.success_ratio, one.warning])"
    (storm, stale), (remedy, also_stale) = driver.execute_script(runs)
    assert storm < 0.3 and remedy > 0.9 and stale == also_stale == ""  # so they have the rows of Python
    tab_to(driver, ".play", 8)
    press(driver, "\n")
    assert driver.execute_script(LINKED + "return pair.transport.playing")
    leader(driver).click()
    wait(driver, "return player.session.changes.clicks.length")
    assert driver.get_log("browser") == []


def test_play_begins_in_the_storm_and_a_button_leads_to_the_start(site, driver):
    pretend(driver, 1280)
    visit(driver, held(site / "index.html"))
    rewind = wait(driver, LINKED + 'return pair?.root.querySelector(".rewind")')
    time, pace = driver.execute_script(LINKED + "playFor(3); return [...pair.playback.clock.children]")
    assert time.text.startswith("23.") and re.fullmatch(r"playing 8\d0\sms per second", pace.text)
    assert_storm_beside_calm(driver)
    driver.execute_script(LINKED + "pair.transport.seek(Infinity); pair.playback.play.click()")
    assert_storm_beside_calm(driver)
    assert on_screen(driver, rewind)
    rewind.click()
    assert time.text == "13.000 s" and pace.text.startswith("playing")
    paces = LINKED + "const { clock } = pair.timing; return clock.times.map((time) => clock.speed(time))"
    assert min(driver.execute_script(paces)) > 0.01  # also at the moments that both runs have


def test_the_tiles_have_their_words_at_full_size_and_cut_none(site, driver):
    pretend(driver, still=True)
    visit(driver, site / "index.html")
    for width in (390, 1280):
        pretend(driver, width, still=True)
        stills = driver.execute_script("""return [...document.querySelectorAll(".still > svg")].map((svg) => {
            const { top, bottom, width } = svg.getBoundingClientRect();
            const cut = [...svg.querySelectorAll("text")].filter((text) => {
              const box = text.getBoundingClientRect();
              return [top, bottom].some((edge) => box.top < edge && edge < box.bottom);
            });
            return [width / svg.viewBox.baseVal.width, cut.map((text) => text.textContent)];
        })""")
        for card, (scale, cut) in zip(CARDS, stills, strict=True):
            assert scale > 0.95 and cut == [], card
    wait(driver, LINKED + "return Boolean(pair)")
    pretend(driver, 320, still=True)
    wait(driver, "return document.documentElement.scrollWidth <= 320")


def test_a_shared_link_has_a_description_and_a_picture_of_its_own(site):
    pictures = set()
    for name in ["index.html", *(f"scenarios/{card.name}.html" for card in CARDS)]:
        head = (site / name).read_text().partition("</head>")[0]
        found = dict(re.findall(r'<meta \w+="([\w:]+)" content="([^"]+)"', head))
        assert found["og:url"] == f"{SITE}/{name}" and found["description"] == found["og:description"]
        assert found["og:image"].startswith(f"{SITE}/")
        with Image.open(site / found["og:image"].removeprefix(f"{SITE}/")) as image:
            assert (image.format, image.size) == ("PNG", sharing.PICTURE_SIZE)
            pictures.add(hash(image.tobytes()))
        assert ((site / name).parent / re.search(r'rel="icon" href="(.*?)"', head)[1]).is_file()
    assert len(pictures) == len(CARDS) + 1


def test_a_site_without_an_address_brings_the_source(tmp_path, monkeypatch):
    if not (ROOT / ".git").exists():
        pytest.skip("optional: this is not a git checkout")
    for name in ("DISTLAB_REPOSITORY", "DISTLAB_SITE_URL"):
        monkeypatch.delenv(name, raising=False)
    text = html.unescape(front_start.introduction(tmp_path) + sharing.head("index.html", "distlab"))
    assert 'pip install "./distlab.tar.gz[notebooks]"' in text and 'href="distlab.tar.gz"' in text
    assert not any(private in text for private in ("://", str(ROOT), str(tmp_path)))
    with tarfile.open(tmp_path / "distlab.tar.gz") as archive:
        assert {"distlab/pyproject.toml", "distlab/csrc/app/registry.h"} <= set(archive.getnames())
    monkeypatch.setattr(front_start, "ROOT", tmp_path)  # as in an unpacked archive
    assert front_start.source(tmp_path).requirement == ".[notebooks]" and not any(tmp_path.iterdir())


@pytest.mark.parametrize("given", ["https://me:secret@git.example/a", "/srv/secret", f"{SITE}?key=secret"])
def test_a_private_address_is_refused_and_not_repeated(given, tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_REPOSITORY", given)
    with pytest.raises(ValueError, match="DISTLAB_REPOSITORY: expected https") as raised:
        front_start.source(tmp_path)
    assert "secret" not in str(raised.value)


def test_a_notebook_opens_in_the_browser_only_if_the_site_has_them(site, tmp_path, monkeypatch):
    import nbformat

    text = (site / "index.html").read_text()
    assert {"notebook", "scenarios", "course", "what-do-you-want-to-know", "tools"} <= set(
        re.findall(r' id="(.*?)"', text)
    )
    assert "notebook/" not in text and f'href="{front_storm.NOTEBOOK}"' in text
    notebook = nbformat.read(site / front_storm.NOTEBOOK, 4)
    nbformat.validate(notebook)
    assert notebook.cells[-1].source == front_storm.CODE
    monkeypatch.setenv("DISTLAB_REPOSITORY", REPOSITORY)
    (tmp_path / "notebook").mkdir()
    assert 'path=blank.ipynb">Open a notebook' in front_start.introduction(tmp_path)
    assert "untested" in front_start.notebook(tmp_path)


def go_to_cluster(driver):
    """By the link on the first screen, once the runs above it have their height."""
    wait(driver, LINKED + "return Boolean(linked)")
    link = driver.find_element("css selector", '[href="#leader"]')
    if "#leader" not in driver.current_url:
        assert driver.execute_script(
            "return arguments[0].getBoundingClientRect().bottom + scrollY < 660", link
        )
        link.click()


def leader(driver):
    """The button over the leader, once it is sure to be on the screen."""
    go_to_cluster(driver)
    button = driver.execute_script(
        PLAYER + 'const name = player.$(".line").textContent.match(/(S\\d) leads/)[1];'
        'return [...player.$(".targets").children].find((one) => one.ariaLabel.includes(name))'
    )
    assert driver.execute_script("return arguments[0].getBoundingClientRect().bottom < 660", button)
    return button


@pytest.mark.parametrize(("width", "late"), [(1200, False), (390, True)])
def test_one_click_crashes_the_leader(site, driver, width, late):
    pretend(driver, width, dark=late)
    visit(driver, held(site / "index.html"))
    wait(driver, LINKED + "return pair?.transport.playing && !player.transport.playing")
    go_to_cluster(driver)
    wait(driver, LINKED + "return player.transport.playing && !pair.transport.playing")
    driver.execute_script("playFor(0.5)")
    assert not any("crash" in caption for caption in captions(driver))
    if late:
        driver.execute_script(PLAYER + "player.transport.seek(player.session.scene.end - 0.01)")
    leader(driver).click()
    wait(driver, "return player.session.changes.clicks.length")
    story = " ".join(captions(driver))
    assert "crashes" in story and "term 2" in story
    bands = driver.execute_script(
        PLAYER + 'return [...player.$(".line").querySelectorAll(".toned")]'
        ".filter((text) => text.getBoundingClientRect().width).map((text) => text.textContent)"
    )
    assert len(bands) == 1 and "leads" not in bands[0]  # the crash, and not who wins
    assert "earlier events are unchanged" in driver.execute_script(
        PLAYER + 'return player.$(".note").innerText'
    )
    assert overhang(driver) == 0 and serious(driver) == [] and driver.get_log("browser") == []


def test_the_cluster_starts_again_until_somebody_uses_it(site, driver):
    pretend(driver)
    visit(driver, held(site / "index.html"), "#leader")
    wait(driver, "return player.transport.playing")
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


def test_the_first_picture_needs_no_core_and_early_clicks_wait_for_it(site, slow_visit):
    driver, server = slow_visit
    pretend(driver, 1280, still=True)
    driver.get(f"{server.address}/index.html")
    wait(driver, LINKED + "return Boolean(pair)")
    assert_storm_beside_calm(driver)
    assert driver.execute_script(f"return {NOTICE}") == ""
    needed = {*server.requested, sharing.ICON} - {shared_core.ADDRESS}
    assert sum((site / name).stat().st_size for name in needed) < FIRST_PICTURE_MAX

    shown = LINKED + "return linked.shown.map(({ run }) => run.point)"
    click_first_point(driver)
    assert "still loading" in wait(driver, f"return {NOTICE}")
    chosen = driver.execute_script(LINKED + "return linked.chosen.map(({ point }) => point)")
    assert driver.execute_script(shown) != chosen
    leader(driver).click()

    server.released.set()
    wait(driver, "return player.session.changes.clicks.length")
    wait(driver, LINKED + 'return linked.stage.place.ariaBusy === "false"')
    assert "crashes" in " ".join(captions(driver))
    assert driver.execute_script(shown) == chosen
    assert driver.execute_script(f"return {NOTICE}") == ""

    driver.get(f"{server.address}/scenarios/{CARDS[0].name}.html")
    wait(driver, "return Boolean(card?.rows)")
    assert server.requested.count(shared_core.ADDRESS) == 1
    assert driver.get_log("browser") == []


def test_an_early_answer_to_a_card_says_that_the_core_is_late(slow_visit):
    driver, server = slow_visit
    driver.get(f"{server.address}/scenarios/{CARDS[0].name}.html")
    wait(driver, 'return document.querySelector(".charts").ariaBusy === "true"')
    driver.execute_script('document.querySelector("form").requestSubmit()')
    assert "still loading" in wait(driver, f"return {NOTICE}")
    server.released.set()
    wait(driver, "return Boolean(card?.measured)")
    assert driver.execute_script(f"return {NOTICE}") == ""


@pytest.mark.parametrize("is_truncated", [False, True])
def test_a_page_without_its_core_plays_and_says_what_is_missing(site, driver, tmp_path, is_truncated):
    if is_truncated:
        (tmp_path / "_static").mkdir()
        (tmp_path / shared_core.ADDRESS).write_text(cores.core_script()[:1000])
    pretend(driver, 1280)
    visit(driver, held(Path(shutil.copy(site / "index.html", tmp_path))))
    assert "could not be loaded" in wait(driver, f"return {NOTICE}")
    wait(driver, LINKED + "return pair?.transport.playing")
    click_first_point(driver)
    driver.execute_script(LINKED + 'linked.find("[value=second]").click()')
    assert driver.execute_script(LINKED + "return linked.chosen.length") == 2
    assert_storm_beside_calm(driver)
    go_to_cluster(driver)
    wait(driver, "return player.transport.playing")
    leader(driver).click()
    wait(driver, 'return player.$(".note").innerText.includes("could not be loaded")')
    for entry in driver.get_log("browser"):
        assert "Failed to load" in entry["message"] or shared_core.ADDRESS in entry["message"]


def test_the_keyboard_crashes_the_leader_and_nothing_moves_unasked(site, driver):
    pretend(driver, still=True)
    visit(driver, site / "index.html")
    tab_to(driver, f'.targets [value="{leader(driver).get_attribute("value")}"]', 12)
    assert not driver.execute_script(PLAYER + "return player.transport.playing")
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
    """Ask for the verdict once the curves are drawn; returns its estimates."""
    wait(driver, 'return document.querySelector(".charts").ariaBusy === "false"')
    driver.find_element("css selector", ".dl-button").click()
    return estimates(driver)


def linked_curve(driver):
    """The means that the link to the playground asks for."""
    state = dict(parse_qsl(driver.execute_script(PLAYER + "return card.onward.hash.slice(1)")))
    given = {name[1:]: text for name, text in state.items() if name.startswith(".")}
    given[state["x"]] = state["xs"].split(",")
    found = dl.sweep(state["model"], **given, reps=int(state["reps"]), seed=int(state["seed"]))
    return found.mean(state["y"]).tolist()


def crosses_label(chart):
    """Whether the line of the goal runs through the digits of the measured value."""
    line = chart.find_element("css selector", ".dl-goal path").get_attribute("d")
    base = chart.find_element("css selector", ".dl-measured text").get_dom_attribute("y")
    return -2 < float(base) - float(re.search(r" (.*)H", line)[1]) < 11


@functools.cache
def graded(card, **chosen):
    return card.grade(chosen)


def winner(card):
    return next(chosen for chosen in card.choices() if graded(card, **chosen).verdict == "holds")


@pytest.mark.parametrize("card", CARDS, ids=repr)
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
    assert run_pasted(line).mean(column).tolist() == sweep.mean(column).tolist()
    values = graded(card, **card.usual).estimates
    assert check(driver) == values and "Not yet" in driver.find_element("css selector", ".verdict").text
    for chart, (value, _, _), goal in zip(
        driver.find_elements("css selector", ".chart"), values, card.goals, strict=True
    ):
        assert chart.find_elements("css selector", ".dl-goal") and "goal: at" in chart.text
        drawn = chart.find_element("css selector", ".dl-measured text").get_attribute("textContent")
        assert float("".join(drawn.split())) == pytest.approx(value * card.factor(goal), rel=0.01)
        assert not crosses_label(chart)
    assert loaded_scripts(driver) == [(site / shared_core.ADDRESS).as_uri()] and overhang(driver) == 0
    assert serious(driver) == [] and driver.get_log("browser") == []

    chosen = winner(card)
    link = urlencode({"v": 1} | {f".{name}": label for name, label in chosen.items()})
    driver.execute_script("location.hash = arguments[0]", link)
    wait(driver, "return !card.measured")
    assert captions(driver) == [moment.caption for moment in card.scene(chosen).moments]
    assert check(driver) == graded(card, **chosen).estimates
    assert not any(map(crosses_label, driver.find_elements("css selector", ".chart")))
    assert card.written["task"]["why"] in driver.find_element("css selector", ".verdict").text
    assert linked_curve(driver) == card.sweep(chosen).mean(column).tolist()


@pytest.mark.release
def test_firefox_plays_and_a_click_crashes_the_leader(site, firefox):
    test_one_click_crashes_the_leader(site, firefox, 1200, late=False)
    visit(firefox, site / "index.html", "#leader")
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
    assert estimates(driver) == graded(card, **chosen).estimates
    driver.refresh()
    assert wait(driver, "return card?.chosen()") == chosen
