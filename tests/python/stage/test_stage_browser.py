"""The player in a browser: keys, themes, a phone, clicks in a page's worker, and links."""

import math
from pathlib import Path

import pytest

import distlab as dl
from distlab._base.release import RELEASE
from distlab._stage import design as designs
from distlab._stage.page import block
from distlab._stage.walk import Walk
from jupyter_driving import until
from pasting import run_pasted

pytestmark = pytest.mark.browser
RAFT = "consensus.raft"
PLAYER = "const { player } = document.querySelector('main'), { transport, session } = player;"
READY = """
const wait = () => (document.querySelector("main").dataset.ready ? arguments[0]() : setTimeout(wait, 10));
wait();
"""
TABLES = """
return Object.entries(session.scene.tables).map(([name, table]) =>
  [name, Object.entries(table).map(([column, cells]) => [column, Array.from(cells, String)])]);
"""
CAPTIONS = """
const hosts = [...document.querySelectorAll(".distlab-scene")];
const words = (host) => host.shadowRoot.querySelector(".words").textContent;
const wait = () => (hosts.every((one) => one.player) ? arguments[0](hosts.map(words)) : setTimeout(wait, 10));
wait();
"""
needs_core = pytest.mark.page_core


class Page:
    def __init__(self, driver, path, link="", **media):
        self.driver = driver
        features = {"prefers-reduced-motion": "reduce", "prefers-color-scheme": "light"}
        features |= {f"prefers-{name.replace('_', '-')}": value for name, value in media.items()}
        listed = [{"name": name, "value": value} for name, value in features.items()]
        driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": listed})
        driver.get("about:blank")
        driver.get(Path(path).as_uri() + link)
        driver.execute_async_script(READY)

    def __call__(self, code, *arguments):
        return self.driver.execute_script(PLAYER + code, *arguments)

    def one(self, selector):
        return self.driver.find_element("css selector", "main").shadow_root.find_element(
            "css selector", selector
        )

    def click(self, selector):
        """Click, and wait until the player has simulated."""
        self("arguments[0].scrollIntoView({block: 'center'})", self.one(selector))
        self.one(selector).click()
        wait = (
            "const wait = () => player.root.matches('.busy') ? setTimeout(wait, 5) : arguments[0](); wait()"
        )
        self.driver.execute_async_script(PLAYER + wait)

    def press(self, key):
        from selenium.webdriver import ActionChains, Keys

        ActionChains(self.driver).send_keys(getattr(Keys, key)).perform()

    def errors(self):
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] == "SEVERE"]

    def has_recording(self, wanted):
        def same(a, b):
            return a == b or (math.isnan(a) and math.isnan(b))

        for name, columns in self(TABLES):
            for column, cells in columns:
                pairs = zip(map(float, cells), wanted.tables[name][column].tolist(), strict=True)
                assert all(same(*pair) for pair in pairs), (name, column)
        return self("return session.scene.recording.texts") == wanted.texts


@pytest.fixture(scope="module")
def raft():
    return dl.show(RAFT)


def test_a_recorded_page_has_the_recording_and_the_captions_of_python(driver, raft, tmp_path):
    page = Page(driver, raft.to_html(tmp_path / "a.html", live=False))
    assert page.has_recording(raft._take.recording)
    for moment in raft.moments:
        assert page.one(".words").get_attribute("textContent") == moment.caption
        assert page.one(".picture").get_attribute("aria-label") == moment.caption
        page.press("ARROW_RIGHT")
    assert page.one(".words").get_attribute("aria-live") == "polite"
    page.press("HOME")
    assert page("return transport.time") == raft.window[0]
    page.press("SPACE")
    assert page("return [transport.playing, transport.moving()]") == [True, 0]  # reduced motion only jumps
    assert "holds only the recording" in page.one(".about").text and "Slowed" in page.one(".about").text
    page.click('[value="space-time"] + span')
    assert page.one(".picture .thread") and not page.errors()


def test_a_scene_without_harms_does_not_say_what_breaking_it_needs(driver, raft, tmp_path):
    page = Page(driver, raft.to_html(tmp_path / "a.html", live=False))
    about = page("session.scene.design.harms = {}; return player.about()")
    assert "One real run" in about and "only the recording" not in about


def test_it_plays_by_itself_in_dark_colours_and_fits_a_phone(driver, raft, tmp_path):
    metrics = {"width": 390, "height": 800, "deviceScaleFactor": 1, "mobile": True}
    driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)
    try:
        page = Page(
            driver, raft.to_html(tmp_path / "a.html"), reduced_motion="no-preference", color_scheme="dark"
        )
        assert page("return [transport.playing, player.narrow]") == [True, True]
        assert page("return document.documentElement.scrollWidth") == 390
        assert page.one(".card").value_of_css_property("background-color") == "rgba(25, 28, 35, 1)"
        assert (
            page("transport.rest = 0; transport.advance(0.05); return transport.time") > raft.moments[0].time
        )
    finally:
        driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})


@pytest.mark.parametrize("name", ["consensus.raft", "services.graph"])
def test_a_patched_picture_equals_one_that_is_drawn_anew(driver, name, tmp_path):
    page = Page(driver, dl.show(name).to_html(tmp_path / "a.html", live=False))
    differing = """
    const { clock } = session.scene, parts = () => [player.$(".picture"), player.$(".line")];
    return Array.from({ length: 40 }, (_, k) => (clock.length * (k * 7 % 40)) / 40).filter((screen) => {
      for (const later of [0, 0.02, 0.2]) transport.seek(clock.time(screen + later));
      const patched = parts();
      for (const part of patched) part.replaceWith(part.cloneNode());
      player.show();
      return parts().some((part, k) => !part.firstChild.isEqualNode(patched[k].firstChild));
    });
    """
    assert page(differing) == []


def test_time_is_elastic(driver, raft, tmp_path):
    page = Page(driver, raft.to_html(tmp_path / "a.html", live=False))
    times = {moment.name: moment.time for moment in raft.moments}
    screen = [page("return session.scene.clock.screen(arguments[0])", times[n]) for n in ("ask", "elected")]
    assert times["elected"] - times["ask"] < 0.02 and screen[1] - screen[0] > 1.5


def test_a_notebooks_output_plays_without_a_kernel(driver, raft, tmp_path):
    path = tmp_path / "a.html"
    path.write_text(f'<meta charset="utf-8">{raft._repr_html_() * 2}', encoding="utf-8")
    driver.get(path.as_uri())
    assert driver.execute_async_script(CAPTIONS) == [raft.moments[0].caption] * 2


def test_a_cleared_output_leaves_memory(driver, raft, tmp_path):
    path, walk = tmp_path / "a.html", Walk(raft)
    walk.add(walk.events[-1], "A step.", "A step.")
    outputs = block(walk.payload()) + raft._repr_html_()
    path.write_text(f'<meta charset="utf-8">{outputs}', encoding="utf-8")
    driver.get(path.as_uri())
    driver.execute_async_script(CAPTIONS)
    driver.execute_async_script("""
        const hosts = [...document.querySelectorAll(".distlab-scene")];
        window.sessions = hosts.map((host) => new WeakRef(host.player.session));
        for (const host of hosts.splice(0)) host.remove();
        requestAnimationFrame(() => requestAnimationFrame(arguments[0]));""")

    def are_freed():
        driver.execute_cdp_cmd("HeapProfiler.collectGarbage", {})
        return driver.execute_script("return sessions.map((one) => !one.deref())") == [True, True]

    until(are_freed, text="the recordings are freed")


def test_players_of_two_releases_in_a_notebook_leave_each_others_scenes_alone(driver, raft, tmp_path):
    path, own = tmp_path / "a.html", raft._repr_html_()
    earlier = '<div class="distlab-scene"><script type="application/json">{}</script></div>'
    later = own.partition('<script type="module">')[0].replace('data-player="', 'data-player="other')
    path.write_text(f'<meta charset="utf-8">{earlier}{later}{own}', encoding="utf-8")
    driver.get(path.as_uri())
    seen = driver.execute_async_script("""
        const hosts = [...document.querySelectorAll(".distlab-scene")];
        const taken = (host) => [!!host.shadowRoot, !!host.querySelector("script")]; // by us; by 0.2.0
        const wait = () => (hosts[2].player ? arguments[0](hosts.map(taken)) : setTimeout(wait, 10));
        wait();""")
    assert seen == [[False, True], [False, False], [True, False]]


@needs_core
def test_clicks_break_and_repair_and_the_link_and_the_python_repeat_them(driver, raft, tmp_path):
    path = raft.to_html(tmp_path / "a.html", live=True)
    page = Page(driver, path)
    for time, harm, target, words in [
        (0.6, "pause", "0", "S0 is paused"),
        (0.7, "pause", "0", "S0 goes on"),
        (1.0, "cut", "3 4", "The link between S"),
        (1.1, "slow", "3", "Messages of S3 now take"),
        (1.2, "isolate", "0", "S0"),
        (1.3, "crash", "2", "S2 restarts"),
    ]:
        page("transport.seek(arguments[0])", time)
        page.click(f'[name="harm"][value="{harm}"] + span')
        page.click(f'.targets [value="{target}"], .targets [value="{target[::-1]}"]')
        assert "earlier events are unchanged" in page.one(".note").text
        assert words in page.one(".words").text
    line = page.one(".code code").get_attribute("textContent")
    again = run_pasted(line)
    again._names = raft._names  # an example records no chart of the whole run
    wanted = again._record_chosen(again._asked).recording
    assert line.count("by_hand=true") == 6 and page.has_recording(wanted)
    shared = Page(driver, path, "#" + driver.current_url.partition("#")[2])
    assert shared.has_recording(wanted)
    shared.click(".note button")
    assert "#" not in driver.current_url and shared.has_recording(raft._take.recording) and not page.errors()


@needs_core
def test_quick_clicks_all_count_and_the_keys_work_the_time_after_the_mouse(driver, raft, tmp_path):
    page = Page(driver, raft.to_html(tmp_path / "a.html"))
    clicks = "transport.seek(0.6); player.click([0]); player.click([1]); player.click([3]).then(arguments[0])"
    driver.execute_async_script(PLAYER + clicks)
    page.click('.targets [value="4"]')
    driver.execute_async_script("setTimeout(arguments[0], 0)")
    page.press("SPACE")
    assert page("return transport.playing")
    made = page("return session.changes.clicks.map(({harm, node}) => `${harm} ${node}`)")
    assert made == ["crash 0", "crash 1", "crash 3", "crash 4"]
    page("arguments[0].focus()", page.one('[name="harm"]:checked'))
    page.press("ARROW_RIGHT")
    assert page("return player.harm") == "pause"


@needs_core
def test_a_double_or_impatient_click_does_not_repair_the_node(driver, raft, tmp_path):
    page = Page(driver, raft.to_html(tmp_path / "a.html"))
    clicks = """for (const detail of arguments[0])
      player.$('.targets [value="0"]').dispatchEvent(new MouseEvent("click", { detail, bubbles: true }));
    return player.clicked.then(() => session.changes.clicks.map(({ harm }) => harm));"""
    page("transport.seek(0.6)")
    assert page(clicks, [1, 1]) == ["crash"]
    assert page(clicks, [2]) == ["crash"]
    assert page(clicks, [1]) == ["crash", "repair"]


@needs_core
def test_the_time_in_which_a_run_takes_no_faults_is_marked(driver, tmp_path):
    run = dl.run(RAFT, nodes=3, duration=1, heal_time=2, client_pace=5)
    page = Page(driver, run.show().to_html(tmp_path / "a.html"))
    assert "no more faults" in page.one(".line").get_attribute("textContent")
    page("transport.seek(1.5)")
    page.click('.targets [value="0"]')
    assert "After 1 s, the run takes no faults" in page.one(".note").text


@needs_core
def test_a_link_of_version_1_opens_and_a_wrong_one_is_named(driver, raft, tmp_path):
    path = raft.to_html(tmp_path / "a.html")
    page = Page(driver, path, "#v=1&clicks=crash+0+1.2,cut+3+4+1.3&window=1,1.8&.The+leader=is+cut+off")
    faults = page("return session.scene.faults.map(({kind, time}) => [kind, time])")
    assert faults == [["isolate", 0.8], ["crash", 1.2], ["partial", 1.3]]
    for link, words in [
        ("#v=99.0.0", "newer version"),
        ("#v=1&clicks=<b>+0+1", "“<b> 0 1” is no click"),
        ("#v=1&clicks=crash+99+1", "could not be simulated"),
        ("#v=1&window=3,1", "no “window”"),
    ]:
        assert words in Page(driver, path, link).one(".note").text


@needs_core
@pytest.mark.parametrize("name", [name for name in dl.models().names if designs.load(name)])
@pytest.mark.release
def test_every_example_is_the_same_in_a_page_and_takes_a_click(driver, name, tmp_path):
    scene = dl.show(name)
    page = Page(driver, scene.to_html(tmp_path / "a.html"))
    simulate = (
        "session.simulate({}, session.payload.window).then(({recording}) => arguments[0](recording.texts))"
    )
    assert driver.execute_async_script(PLAYER + simulate) == scene._take.recording.texts
    if designs.load(name)["harms"]:
        page("transport.seek(session.scene.begin + 0.3 * (session.scene.end - session.scene.begin))")
        page.click(".targets button, .named button")
        assert "earlier events are unchanged" in page.one(".note").text
    assert not page.errors()


@pytest.fixture(scope="module")
def system():
    topology = "name=api, calls=db, service=1ms; name=db, model=consensus.raft(nodes=3)"
    faults = "kind=crash, node=db.leader, at=1s, lasts=1s"
    callers = {"timeout": "1s", "max_attempts": 3}
    run = dl.run("services.graph", topology=topology, faults=faults, **callers, arrival_rate=50, jobs=200)
    return run.show()


def settle(page):
    page.driver.execute_async_script(PLAYER + "player.clicked.then(arguments[0])")


def test_a_recorded_page_opens_a_component_at_the_same_instant_and_goes_back(driver, system, tmp_path):
    path, inside = system.to_html(tmp_path / "a.html", live=False), system._take.components["db"].recording
    page, moment = Page(driver, path), system.component("db").moments[-2]
    page("transport.seek(arguments[0])", moment.time)
    page.click('.openers [value="db"]')
    settle(page)
    assert page.has_recording(inside) and page("return transport.time") == moment.time
    assert page.one(".words").text == moment.caption and driver.current_url.endswith(f"#v={RELEASE}&open=db")
    assert page.one(".code code").get_attribute("textContent").endswith('.component("db")')
    page.press("ESCAPE")
    settle(page)
    assert page.has_recording(system._take.recording) and page("return transport.time") == moment.time
    page("arguments[0].focus()", page.one('.tabs [value="db"]'))
    page.press("ENTER")
    settle(page)
    assert page.one('.tabs [aria-current="true"]').text.split() == ["db", "Raft"] and not page.errors()
    assert Page(driver, path, "#v=1&open=db").has_recording(inside)
    assert "no “open”" in Page(driver, path, "#v=1&open=api").one(".note").text
    assert Page(driver, system.component("db").to_html(tmp_path / "b.html", live=False)).has_recording(inside)


def test_a_component_that_a_design_renames_still_opens(driver, system, tmp_path):
    renamed = Walk(system, look={"roles": {"component": {"name": "Database"}}}).scene
    page = Page(driver, renamed.to_html(tmp_path / "a.html", live=False))
    assert page.one('.tabs [value="db"]').text.split() == ["Database", "Raft"]
    page.click('.openers [value="db"]')
    settle(page)
    assert page.has_recording(system._take.components["db"].recording) and not page.errors()


@needs_core
def test_clicks_in_a_system_and_in_its_component_make_one_plan(driver, system, tmp_path):
    path = system.to_html(tmp_path / "a.html", live=True)
    page = Page(driver, path)
    for time, scene, harm, target, words in [
        (0.3, "", "pause", "131072", "In db, 3 of 3 nodes are paused"),
        (0.4, "", "pause", "131072", "the faults of 3 nodes end"),
        (2.5, "db", "cut", "0 1", "The link between S"),
        (2.6, "db", "crash", "2", "S2"),
    ]:
        page.click(f'.tabs [value="{scene}"]')
        settle(page)
        page("transport.seek(arguments[0])", time)
        page.click(f'[name="harm"][value="{harm}"] + span')
        page.click(f'.targets [value="{target}"], .targets [value="{target[::-1]}"]')
        assert "earlier events are unchanged" in page.one(".note").text
        assert words in page.one(".words").text
    line = page.one(".code code").get_attribute("textContent")
    again = run_pasted(line)
    assert "kind=crash, node=db.2, at=2.6" in line
    assert page.has_recording(again._take.components["db"].recording)
    shared = Page(driver, path, "#" + driver.current_url.partition("#")[2])
    shared.click('.tabs [value=""]')
    settle(shared)
    assert shared.has_recording(again._take.recording) and not page.errors()


@needs_core
def test_a_page_chooses_and_thins_a_window_as_python_does_and_a_click_keeps_its_past(driver, tmp_path):
    scene = dl.show(dl.preset("retry_storm"))
    page = Page(driver, scene.to_html(tmp_path / "storm.html"))
    assert page.has_recording(scene._take.recording)
    chosen = """session.simulate({}, null).then(({ recording: { begin, end, tables } }) =>
      arguments[0]([begin, end, Array.from(tables.items.weight)]));"""
    weights = scene._take.recording.tables["items"]["weight"].tolist()
    assert driver.execute_async_script(PLAYER + chosen) == [*scene.window, weights]
    page("transport.seek(20)")
    page.click(".targets button")
    assert "earlier events are unchanged" in page("return player.root.textContent")
