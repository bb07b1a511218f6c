"""A real browser on a real JupyterLab: what a reader does with mouse and keys, and what is left without.

One server and one headless Chromium. A slider of ``dl.explore`` is moved by arrow keys, an hour-long cell is
interrupted, the notebook is exported and opened with no network, and every ready lesson is run and touched.
Clocks decide nothing but the one promise about interrupts, which takes the best of five attempts.
"""

import base64
import importlib.util
import os
import re
import shutil
import subprocess
import sys
import time
import tomllib
import warnings
from pathlib import Path

import pytest

import distlab as dl
from jupyter_driving import (
    answer_the_panels,
    chromium,
    css,
    do,
    environment,
    errors,
    idle,
    in_explorer,
    notebook,
    one,
    opened,
    outputs,
    prompts,
    saved,
    serving,
    until,
)

ROOT = Path(__file__).resolve().parents[3]
STRICT = os.environ.get("DISTLAB_STRICT") == "1"
EXPLORE = [
    "import distlab as dl",
    'e = dl.explore("queueing.station", x="servers", jobs=2000, points=5)\ne',
    'print("AT", e.value["arrival_rate"], e.result.points)',
]
PARTS = 8  # of the models, a notebook each: the widgets of all of them at once freeze the front end
EVERY = [
    "every = [dl.explore(m) for m in models]\nbefore = [e.value for e in every]",
    'from IPython.display import display\nfor e in every:\n    display(e.box)\nprint("SHOWN", len(every))',
    'print("MOVED", [(e.model.name, k) for e, v in zip(every, before) for k in v if e.value[k] != v[k]])',
]
LONG = [
    'import distlab as dl\nwarm = dl.sweep("queueing.station", reps=2)',  # so that no import is interrupted
    """open("begun", "w").close()
dl.sweep("queueing.station", jobs=10**9, reps=400, method="events", progress=False)""",
    'print("RIGHT", dl.run("queueing.station", seed=7).latency_mean.hex())',
]
INTERRUPT_MS = 500

pytestmark = [pytest.mark.browser, pytest.mark.timeout(240)]


def lessons():
    every = tomllib.loads((ROOT / "notebooks" / "curriculum.toml").read_text())["lesson"]
    return [lesson["path"] for lesson in every if (ROOT / "notebooks" / lesson["path"]).is_file()]


def missing():
    """What is not installed, and how to get it."""
    lacking = [
        name for name in ("selenium", "jupyterlab", "ipywidgets") if not importlib.util.find_spec(name)
    ]
    words = [f"pip install 'distlab[test]' ({', '.join(lacking)})"] if lacking else []
    tools = [name for name in ("chromium", "chromedriver") if not shutil.which(name)]
    return words + ([f"apt-get install chromium chromium-driver ({', '.join(tools)})"] if tools else [])


@pytest.fixture(scope="module", autouse=True)
def _installed():
    if missing():
        text = "the browser test needs: " + "; ".join(missing())
        if STRICT:
            pytest.fail(text)
        pytest.skip("optional: " + text)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """The served folder: our notebooks and the lessons, as a reader has them."""
    where = tmp_path_factory.mktemp("lab")
    shutil.copytree(ROOT / "notebooks", where, dirs_exist_ok=True, ignore=shutil.ignore_patterns(".*"))
    notebook(where / "explore.ipynb", EXPLORE)
    notebook(where / "long.ipynb", LONG)
    return where


@pytest.fixture(scope="module")
def lab(folder):
    with serving(folder) as address:
        yield address


@pytest.fixture(scope="module")
def browser():
    with chromium() as driver:
        yield driver


def move(driver, handle, times=1, key="ARROW_RIGHT"):
    from selenium.webdriver.common.keys import Keys

    driver.execute_script("arguments[0].scrollIntoView({block: 'center'}); arguments[0].focus()", handle)
    for _ in range(times):
        handle.send_keys(getattr(Keys, key))


def number(driver, metric):
    """The cell beside the name of a metric in the table of an explorer."""
    return driver.execute_script(
        "return [...document.querySelector('.dlab-live').shadowRoot.querySelectorAll('tr')]"
        ".filter(r => r.innerText.startsWith(arguments[0])).map(r => r.cells[1].innerText)[0]",
        metric,
    )


def press(driver, label):
    driver.execute_script("arguments[0].click()", in_explorer(driver, f"[value={label.lower()}]"))


def test_a_slider_moves_the_number_and_the_picture_and_the_page_keeps_it(lab, browser, folder, tmp_path):
    path = folder / "explore.ipynb"
    opened(browser, lab, path.name)
    do(browser, "notebook:run-all-cells")
    picture, handle = in_explorer(browser, ".pg-chart:has(svg)"), in_explorer(browser, "#dl-arrival_rate + *")
    first = picture.get_attribute("innerHTML")
    stills = css(browser, '[id^="dlab-still"]')
    assert stills and not any(still.is_displayed() for still in stills), "the picture is there twice"
    move(browser, handle, 2)
    until(lambda: "arrival_rate=82," in in_explorer(browser, ".dl-code").text, text="the line of code")
    until(lambda: picture.get_attribute("innerHTML") != first, text="another picture")
    press(browser, "Numbers")
    load = until(lambda: number(browser, "Utilisation"), text="the table")
    assert re.match(r"8\d\b", load)
    move(browser, handle, 10, "ARROW_LEFT")
    until(lambda: re.match(r"7\d\b", number(browser, "Utilisation")), text="another number")
    press(browser, "Curve")
    until(lambda: "servers=" in in_explorer(browser, ".dl-code").text, text="the line of the curve")
    until(lambda: "arrival_rate=72," in in_explorer(browser, ".dl-code").text, text="the line of code")
    run_last(browser)
    node = saved(browser, path)
    assert not errors(node) and "AT 72.0 5" in str(outputs(node)[-1])
    assert "arrival_rate=72," in exported(browser, path, tmp_path)


@pytest.mark.release
@pytest.mark.parametrize("part", range(PARTS))
def test_no_control_is_moved_by_being_shown(lab, browser, folder, part):
    """A front end rounds a value that does not fit its widget, and reports it like a reader's change."""
    path = folder / f"every_{part}.ipynb"
    notebook(path, [f"import distlab as dl\nmodels = list(dl.models())[{part}::{PARTS}]", *EVERY])
    opened(browser, lab, path.name)
    do(browser, "notebook:run-all-cells")
    until(lambda: "SHOWN" in text_of(browser), text="the last explorer")
    # Models are counted in the kernel: this process may have more of them, from other tests.
    shown = int(re.search(r"SHOWN (\d+)", text_of(browser))[1])
    until(lambda: len(css(browser, ".dlab-live")) == shown >= 5, text=f"{shown} explorers")
    until(lambda: idle(browser), text="the front end")
    run_last(browser)
    node = saved(browser, path)
    assert not errors(node) and "MOVED []" in str(outputs(node)[-1])


def text_of(driver):
    """What the cells of a notebook have printed."""
    return "\n".join(o.text for o in css(driver, ".jp-OutputArea-output pre"))


def run_last(driver):
    """Run the last cell alone."""
    last = css(driver, ".jp-CodeCell")[-1]
    driver.execute_script("arguments[0].scrollIntoView({block: 'center'})", last)
    last.find_element("css selector", ".jp-InputPrompt").click()
    do(driver, "notebook:run-cell")


def exported(driver, path, where, *words):
    """Write a page, open it with no network, look for its pictures; returns what can be read there."""
    command = [
        sys.executable,
        "-m",
        "nbconvert",
        "--to",
        "html",
        *words,
        "--output-dir",
        str(where),
        str(path),
    ]
    nobody = environment(path.parent) | {"DISTLAB_LIVE": ""}
    out = subprocess.run(command, env=nobody, capture_output=True, text=True, timeout=120, check=False)
    assert out.returncode == 0, out.stderr[-2000:]
    driver.execute_cdp_cmd("Network.enable", {})
    offline = {"offline": True, "latency": 0, "downloadThroughput": 0, "uploadThroughput": 0}
    driver.execute_cdp_cmd("Network.emulateNetworkConditions", offline)
    try:
        driver.get((where / path.with_suffix(".html").name).as_uri())
        images = until(lambda: css(driver, "img"), text="pictures of the page")
        for image in images:
            assert image.is_displayed() and int(image.get_attribute("naturalWidth")) >= 400
        assert not [e for e in css(driver, ".jupyter-widgets") if e.is_displayed()], (
            "only scripts draw widgets"
        )
        return css(driver, "body")[0].text
    finally:
        driver.execute_cdp_cmd(
            "Network.emulateNetworkConditions",
            offline | {"offline": False, "downloadThroughput": -1, "uploadThroughput": -1},
        )
        driver.get("about:blank")


def test_a_page_that_nobody_ever_sat_at_has_its_picture(browser, folder, tmp_path):
    """Executed by nbconvert, which stores the state of widgets that no page without a network can draw."""
    path = tmp_path / "alone.ipynb"
    notebook(path, EXPLORE)
    assert "arrival_rate" not in exported(browser, path, tmp_path, "--execute", "--no-input")


WATCH = """
const cell = document.querySelectorAll('.jp-CodeCell')[1], seen = window.dlab = {};
const prompt = () => cell.querySelector('.jp-InputPrompt').textContent;
document.addEventListener('keydown', e => { if (e.key === 'i') seen.pressed = performance.now(); }, true);
new MutationObserver(() => {
  if (seen.pressed && !seen.stopped && !prompt().includes('*')) seen.stopped = performance.now();
}).observe(cell, {subtree: true, childList: true, characterData: true});
"""


def test_a_cell_of_hours_is_interrupted_and_the_next_is_right(lab, browser, folder):
    """The best of five attempts answers within 500 ms of the second key; each of them ends the cell.

    A machine with more than two busy processes to a core is too crowded for the clock to decide.
    """
    from selenium.webdriver.common.action_chains import ActionChains
    from selenium.webdriver.common.keys import Keys

    path, begun, took = folder / "long.ipynb", folder / "begun", []
    opened(browser, lab, path.name)
    browser.execute_script(WATCH)
    cells = css(browser, ".jp-CodeCell")
    cells[0].find_element("css selector", ".jp-InputPrompt").click()
    do(browser, "notebook:run-cell")
    for _ in range(5):
        browser.execute_script("window.dlab.pressed = window.dlab.stopped = null")
        cells[1].find_element("css selector", ".jp-InputPrompt").click()
        ActionChains(browser).key_down(Keys.CONTROL).send_keys(Keys.ENTER).key_up(Keys.CONTROL).perform()
        # The prompt has its star before the kernel begins, and an idle kernel ignores an interrupt.
        until(begun.exists, text="the cell to begin")
        begun.unlink()
        time.sleep(0.6)
        assert "*" in prompts(browser), "the cell was over before it was interrupted"
        ActionChains(browser).send_keys("i", "i").perform()
        until(lambda: browser.execute_script("return window.dlab.stopped"), text="the interrupt")
        seen = browser.execute_script("return window.dlab")
        took.append(seen["stopped"] - seen["pressed"])
        until(lambda: idle(browser), text="the kernel")
    run_last(browser)
    node = saved(browser, path)
    print(f"interrupt: {', '.join(f'{t:.0f}' for t in took)} ms")
    assert [o.ename for o in outputs(node) if o.output_type == "error"] == ["KeyboardInterrupt"]
    right = dl.run("queueing.station", seed=7).latency_mean.hex()
    assert f"RIGHT {right}" in str(outputs(node)[-1])
    if os.getloadavg()[0] > 2 * os.cpu_count() and min(took) >= INTERRUPT_MS:
        warnings.warn(f"interrupts took {took} ms on a crowded machine", stacklevel=1)
    else:
        assert min(took) < INTERRUPT_MS, took


def test_a_drill_is_played_with_the_mouse(lab, browser, folder):
    path = folder / "drill.ipynb"
    notebook(path, ['import distlab as dl\ndl.Drill("partition", seed=3)'])
    opened(browser, lab, path.name)
    do(browser, "notebook:run-all-cells")

    def click(xpath):
        found = until(lambda: browser.find_elements("xpath", xpath), text=xpath)[0]
        browser.execute_script("arguments[0].scrollIntoView({block: 'center'})", found)
        found.click()

    def shows(text):
        until(lambda: text in one(browser, ".jp-OutputArea").text, text=text)

    def staged(caption):
        script = """const stage = document.querySelector(".distlab-scene")?.shadowRoot;
            return stage?.querySelector(".words")?.textContent"""
        until(lambda: caption in (browser.execute_script(script) or ""), text=caption)

    staged("The alert at 1:00")
    click("//button[.='Probe']")
    staged("(1) probe n1 is answered.")
    shows("10 to n5 and 10 from n5 were lost")
    click("//button[.='Reset port']/..//option[@data-value='n5']")
    click("//button[.='Reset port']")
    shows("(2) reset_port n5 at 1:06")
    click("//button[.='Wait 30 s']")
    staged("It is 1:41.")
    click("//button[.='Diagnose and finish']")
    shows("Choose a cause first.")
    for option in ("isolated%20node", "n5"):  # the menu of places gets its options before it is enabled
        click(f"//button[.='Diagnose and finish']/..//select[not(@disabled)]/option[@data-value='{option}']")
    click("//button[.='Diagnose and finish']")
    until(lambda: css(browser, ".drill .note.good"), text="the report of a right diagnosis")
    staged("The incident begins: isolated_node at n5.")
    until(lambda: not css(browser, ".jp-OutputArea button"), text="the end of the controls")
    assert not errors(saved(browser, path))


def test_a_click_in_a_scene_is_answered_by_the_kernel(lab, browser, folder):
    path = folder / "scene.ipynb"
    notebook(path, ['import distlab as dl\ndl.show("consensus.raft")'])
    opened(browser, lab, path.name)
    do(browser, "notebook:run-all-cells")
    host = one(browser, ".distlab-scene:not([data-twin])")
    until(lambda: browser.execute_script("return Boolean(arguments[0].player)", host), text="the player")

    def inside(selector):
        return host.shadow_root.find_element("css selector", selector)

    browser.execute_script("arguments[0].player.transport.seek(1.2)", host)
    browser.execute_script("arguments[0].click()", inside('.targets [value="0"]'))
    until(lambda: "earlier events are unchanged" in inside(".note").text, text="the answer")
    assert "kind=crash, node=0, at=1.2" in inside(".code code").get_attribute("textContent")
    assert [scene.is_displayed() for scene in css(browser, ".distlab-scene")] == [True, False]
    inside('[name="harm"]').send_keys("\ue014")  # the right arrow
    assert browser.execute_script("return arguments[0].player.harm", host) == "pause"
    assert not errors(saved(browser, path))
    opened(browser, lab, path.name)  # with a new kernel
    host = one(browser, ".distlab-scene")
    until(lambda: browser.execute_script("return Boolean(arguments[0].player)", host), text="the recording")
    assert "needs a running kernel" in inside(".about").text
    assert not re.search("(displaying|Loading) widget", one(browser, ".jp-OutputArea").text)


def test_a_checklist_is_printed_on_one_page(browser, tmp_path):
    browser.get(Path(dl.drill_checklist("partition").save(tmp_path / "list.html")).as_uri())
    pdf = base64.b64decode(browser.execute_cdp_cmd("Page.printToPDF", {})["data"])
    assert len(re.findall(rb"/Type /Page\b", pdf)) == 1


def guess(driver):
    """Choose a curve and an interval, and commit."""
    curve = one(driver, ".widget-toggle-buttons button")
    driver.execute_script("arguments[0].scrollIntoView({block: 'center'})", curve)
    curve.click()
    for field, text in zip(css(driver, ".widget-text input"), "12", strict=False):
        field.send_keys(text)
    commit = until(lambda: [b for b in css(driver, ".jupyter-button") if "Commit" in b.text], text="Commit")[
        0
    ]
    commit.click()


@pytest.mark.release
@pytest.mark.parametrize("name", lessons())
@pytest.mark.long_walk(every=25)
def test_lesson(lab, browser, folder, name):
    """As somebody sits before it: every cell runs, a guess opens the rest, its first slider moves."""
    opened(browser, lab, name)
    do(browser, "notebook:run-all-cells")
    until(lambda: idle(browser), text="all cells")
    text = (folder / name).read_text(encoding="utf-8")
    if "edition=" not in text:
        assert not css(browser, ".dlab-live, .noUi-handle"), "a live figure is open before the guess"
    if "lesson.guess(" in text:
        answer_the_panels(browser)
        assert not errors(saved(browser, folder / name))
        return
    guess(browser)
    handle = one(browser, ".jupyter-widgets .noUi-handle")
    at = handle.get_attribute("aria-valuetext")
    move(browser, handle, 1)
    if handle.get_attribute("aria-valuetext") == at:
        move(browser, handle, 1, "ARROW_LEFT")
    assert handle.get_attribute("aria-valuetext") != at
    until(lambda: idle(browser), text="what the slider asked for")
    assert not errors(saved(browser, folder / name))
    for widget in css(browser, ".jupyter-widgets"):
        assert not re.search(r"Traceback|\b\w+Error:", widget.text)


@pytest.mark.release
def test_the_extra_draws_its_diagrams(lab, browser, folder):
    name = "00_start_here/extra_your_own_protocol.ipynb"
    opened(browser, lab, name)
    do(browser, "notebook:run-all-cells")
    until(lambda: idle(browser), text="all cells")
    assert not errors(saved(browser, folder / name)) and one(browser, "iframe.distlab-diagram")
