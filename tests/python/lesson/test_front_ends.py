"""Lessons and the stage outside a complete JupyterLab: in Notebook 7, without widgets, and exported."""

import re
import shutil
import subprocess
import sys

import nbformat
import pytest

from distlab.cli import main
from distlab.lesson import _sources
from jupyter_driving import (
    answer_the_panels,
    chromium,
    css,
    disable,
    do,
    environment,
    errors,
    idle,
    in_explorer,
    in_panels,
    notebook,
    one,
    opened,
    opened_alone,
    saved,
    serving,
    submit,
    until,
)

LESSON = "L03.07"  # it has walks, a guess, a live figure and a task with a form
TOOLS = ['import distlab as dl\ndl.show("consensus.raft")', 'dl.Drill("partition", seed=3)']
TWINS = "[...document.querySelectorAll('.distlab-twin, [data-twin]')].filter(one => one.checkVisibility())"
DEAD = r"Error displaying|Loading widget|javascript error|Box\(children|plays in a trusted notebook"
# As on a busy page: the module of each widget loads later than anywidget waits for it.
LATE_MODULES = """
const create = URL.createObjectURL, wait = "await new Promise((done) => setTimeout(done, 2500));";
URL.createObjectURL = (blob) => create(blob.type === "text/javascript" ? new Blob([wait, blob], blob) : blob);
"""

pytestmark = [pytest.mark.browser, pytest.mark.release]


@pytest.fixture(scope="module")
def browser():
    for name in ("selenium", "notebook", "anywidget"):
        pytest.importorskip(name, reason=f"optional: {name} is not installed")
    if not shutil.which("chromium") or not shutil.which("chromedriver"):
        pytest.skip("optional: no chromium")
    with chromium() as driver:
        yield driver


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """The lessons as a learner has them."""
    where = tmp_path_factory.mktemp("front_ends")
    assert main(["notebooks", str(where)]) == 0
    return where


@pytest.fixture(scope="module")
def server(browser, folder):
    with serving(folder) as address:
        yield address


@pytest.fixture(autouse=True)
def no_earlier_guesses(folder):
    """A lesson takes up the guesses that were made in its folder, also those of another test."""
    shutil.rmtree(folder / ".distlab", ignore_errors=True)


def run_all(driver, address, name, is_late=False):
    opened_alone(driver, address, name)
    if is_late:
        driver.execute_script(LATE_MODULES)
    do(driver, "notebook:run-all-cells")
    until(lambda: idle(driver), text="all cells")


def has_dead_widget(driver):
    """Of cells that are out of sight, too."""
    script = (
        "return [...document.querySelectorAll('.jp-OutputArea-output')].filter(one => one.checkVisibility())"
    )
    script += (
        ".map(one => (one.closest('.jp-Cell').style.contentVisibility = 'visible') && one.innerText).join()"
    )
    return re.search(DEAD, driver.execute_script(script))


def to_type(driver):
    """The lines that the panels in sight tell the reader to type."""
    script = f"return {TWINS}.flatMap(twin => [...twin.querySelectorAll('.distlab-panel')])"
    script += ".flatMap(panel => [...panel.shadowRoot?.querySelectorAll('.to-type') ?? []])"
    return driver.execute_script(script + ".map(line => line.textContent)")


def type_in(driver, line):
    """Run a line in a new cell."""
    do(driver, "notebook:insert-cell-below")
    driver.execute_script(
        "jupyterapp.shell.currentWidget.content.activeCell.model.sharedModel.setSource(arguments[0])", line
    )
    do(driver, "notebook:run-cell")


def with_tools(folder, lesson, name):
    """A lesson that ends with a scene and a drill, so that one kernel serves all three."""
    node = nbformat.read(folder / _sources.lessons()[lesson]["path"], 4)
    node.cells += map(nbformat.v4.new_code_cell, TOOLS)
    nbformat.write(node, folder / name)
    return folder / name


def playing(driver, selector=".distlab-scene", within=None):
    host = one(within or driver, selector)
    until(lambda: driver.execute_script("return Boolean(arguments[0].player)", host), text="the player")
    return host


def drag_for_another_curve(driver):
    from selenium.webdriver import ActionChains

    picture, handle = in_explorer(driver, ".pg-chart:has(svg)"), in_explorer(driver, "[type=range]")
    before = picture.get_attribute("innerHTML")
    driver.execute_script("arguments[0].scrollIntoView({block: 'center'})", handle)
    is_at_end = float(handle.get_property("value")) == float(handle.get_property("max"))
    ActionChains(driver).drag_and_drop_by_offset(handle, -150 if is_at_end else 150, 0).perform()
    until(lambda: picture.get_attribute("innerHTML") != before, text="another curve")


def exported(driver, path, *words):
    """Open what nbconvert makes of a notebook, and wait for its players; returns the HTML."""
    env = {name: value for name, value in environment(path.parent).items() if not name.startswith("DISTLAB_")}
    command = [sys.executable, "-m", "nbconvert", "--to", "html", *words, path.name]
    done = subprocess.run(command, cwd=path.parent, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr[-2000:]
    driver.get(path.with_suffix(".html").as_uri())
    script = "return [...document.querySelectorAll('.distlab-scene')].every(host => host.player)"
    until(lambda: driver.execute_script(script), text="the players")
    return driver.page_source


def test_notebook_7_has_the_lessons_the_stage_and_a_drill(server, browser, folder):
    disable(folder)
    path = with_tools(folder, LESSON, "notebook_7.ipynb")
    run_all(browser, server, path.name)
    answer_the_panels(browser)
    one(browser, "details.answer[open]")
    drag_for_another_curve(browser)
    until(lambda: not browser.execute_script(f"return {TWINS}.length"), text="nothing is shown twice")
    last_but_one = css(browser, ".jp-CodeCell")[-2]
    browser.execute_script("arguments[0].scrollIntoView()", last_but_one)
    host = playing(browser, ".distlab-scene:not([data-twin])", last_but_one)

    def inside(selector):
        return host.shadow_root.find_element("css selector", selector)

    browser.execute_script("arguments[0].player.transport.seek(1.2)", host)
    browser.execute_script("arguments[0].click()", inside('.targets [value="0"]'))
    until(lambda: "kind=crash, node=0" in inside(".code code").get_attribute("textContent"), text="the crash")
    inside('[name="harm"]').send_keys("\ue014")  # the right arrow
    assert browser.execute_script("return arguments[0].player.harm", host) == "pause"
    probe = until(lambda: browser.find_elements("xpath", "//button[.='Probe']"), text="the console")[0]
    browser.execute_script("arguments[0].click()", probe)
    until(lambda: css(browser, ".jupyter-widgets .log .probe"), text="the answer to the probe")
    for theme in ("Dark", "Light"):
        do(browser, "apputils:change-theme", theme=f"JupyterLab {theme}")
        is_dark = theme == "Dark"
        until(
            lambda is_dark=is_dark: ("dark" in inside(".theme").get_attribute("class")) == is_dark, text=theme
        )
    assert not errors(saved(browser, path)) and not has_dead_widget(browser)

    page = exported(browser, path)  # as it was saved
    assert "This opens when" not in page and "Committed" in page
    until(lambda: in_panels(browser, ".guessed .result[open] img", within="main"), text="the result")
    assert not has_dead_widget(browser)


@pytest.mark.parametrize(
    ("open_notebook", "is_typed"),
    [(opened, False), (opened_alone, True)],
    ids=["lab-click", "notebook-typed"],
)
def test_the_explanation_opens_with_the_guess(server, browser, folder, open_notebook, is_typed):
    path = folder / f"explained_{is_typed}.ipynb"
    question = 'guess = lesson.guess("How long?", outcomes={"a": "Long", "b": "Never"}, right="a")'
    notebook(path, ['import distlab as dl\nlesson = dl.lesson.start("own", edition=1)', question])
    node = nbformat.read(path, 4)
    # Jupyter renders a cell that is far below the screen later than the others.
    texts = [*["A paragraph.\n\n" * 10] * 20, '<details class="answer"><summary>Why</summary>So.</details>']
    node.cells += map(
        nbformat.v4.new_markdown_cell, [*texts, "<details><summary>More</summary>No.</details>"]
    )
    nbformat.write(node, path)
    disable(folder)
    browser.get("about:blank")
    open_notebook(browser, server, path.name)
    do(browser, "notebook:run-all-cells")
    (form,) = until(lambda: in_panels(browser, "form.dl-poll"), text="the guess")
    assert one(browser, "details.answer").get_attribute("open") is None
    if is_typed:
        type_in(browser, 'guess.commit("a")')
    else:
        submit(browser, form)
    fold = one(browser, "details.answer[open]")
    assert css(browser, ".jp-MarkdownCell details[open]") == [fold]
    do(browser, "docmanager:save")  # or a dialog would ask before the next page


def test_widgets_that_load_late_still_hear_the_kernel(server, browser, folder):
    disable(folder)
    run_all(browser, server, with_tools(folder, LESSON, "late.ipynb").name, is_late=True)
    until(lambda: in_panels(browser, "form:not(.dl-poll)"), text="the task")
    answer_the_panels(browser)
    drag_for_another_curve(browser)


def test_cleared_widgets_leave_memory(server, browser, folder):
    linked = 'dl.show(dl.sweep("queueing.station", arrival_rate=[20, 50], reps=3), y="latency_mean")'
    notebook(folder / "cleared.ipynb", [TOOLS[0], linked, 'dl.explore("queueing.station")'])
    disable(folder)
    run_all(browser, server, "cleared.ipynb")
    remember = """
        const hosts = [...document.querySelectorAll(".distlab-scene, .distlab-linked, .dlab-live")];
        const shown = hosts.filter((host) => !host.closest(".distlab-twin, [data-twin]"))
            .map((host) => host.player?.session ?? host.view ?? host.panel).filter(Boolean);
        window.views = shown.map((one) => new WeakRef(one));
        return views.length;"""
    until(lambda: browser.execute_script(remember) >= 3, text="the widgets")
    do(browser, "notebook:clear-all-cell-outputs")

    def are_freed():
        browser.execute_cdp_cmd("HeapProfiler.collectGarbage", {})
        return browser.execute_script("return views.every((one) => !one.deref())")

    until(are_freed, text="the widgets are freed")


@pytest.mark.parametrize("lacking", ["anywidget", "@jupyter-widgets/jupyterlab-manager"])
def test_a_front_end_that_cannot_draw_the_guess_says_what_to_type(server, browser, folder, lacking):
    name = f"without_{lacking[-7:]}.ipynb"
    cells = [
        'import distlab as dl\nlesson = dl.lesson.start("own", edition=1)',
        'guess = lesson.guess("How long?", outcomes={"a": "Long", "b": "Never"}, right="a")',
        "dl.plot(([1, 2], [3, 5]), guess=guess)",
    ]
    notebook(folder / name, cells)
    disable(folder, lacking)
    run_all(browser, server, name)
    (line,) = until(lambda: to_type(browser), text="what to type")
    assert not has_dead_widget(browser) and not in_panels(browser, ".result[open]", within=".jp-Notebook")
    type_in(browser, line)
    until(lambda: in_panels(browser, ".result[open] img", within=".jp-Notebook"), text="the result")
    assert not errors(saved(browser, folder / name)) and not has_dead_widget(browser)


def test_nbconvert_writes_a_lesson_that_plays_and_judges_without_a_network(browser, folder):
    page = exported(browser, with_tools(folder, "L05.02", "exported.ipynb"), "--execute")
    assert "widget-view" not in page and "This opens when" not in page
    host = playing(browser)
    begun = browser.execute_script("return arguments[0].player.transport.time", host)
    browser.execute_script("arguments[0].scrollIntoView(); arguments[0].player.transport.toggle()", host)
    until(lambda: browser.execute_script("return arguments[0].player.transport.time", host) > begun)
    guess, task = until(lambda: in_panels(browser, "form", within="main"), text="the panels")
    submit(browser, guess)
    until(lambda: in_panels(browser, ".guessed .result[open] img", within="main"), text="the result")
    submit(browser, task)
    until(lambda: in_panels(browser, ".judged .verdict", within="main"), text="the verdict")
    assert not has_dead_widget(browser)
