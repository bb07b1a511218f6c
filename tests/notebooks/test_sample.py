"""A lesson with every kind of task, as a page in a browser."""

import base64
from pathlib import Path

import nbformat
import pytest

from accessibility import serious
from distlab._pages import cores
from distlab.lesson import page
from jupyter_driving import until
from lesson_text import to_notebook
from page_review import press, tab_to
from test_notebooks import run_cells

DRAFT = Path(__file__).with_name("sample.txt").read_text(encoding="utf-8")
GUESS, RESULT, FAULT, ORDER, EVIDENCE, DESIGN, NUMBER, RULE = range(8)
WRONG = {
    "fault": [{"at": 0.05, "node": 1}],
    "order": [["wins", "asks", "votes"]],
    "evidence": ["0"],
    "design": [{"nodes": 2}],
    "number": [450],
    "rule": ["def servers(crashes):\n    return crashes + 1"],
}
TASKS = f"""
from open_lesson import check_task
for name, wrong in {WRONG}.items():
    check_task(lesson.tasks[name], globals(), wrong)
"""
# Panels, scenes and the scenes in panels mount after the page has loaded. Each moves what is below it.
MOUNTED = """const isMounted = ({ shadowRoot: root }) =>
  root?.firstChild && [...root.querySelectorAll("div")].every((one) => !one.shadowRoot || isMounted(one));
return [...document.querySelectorAll("div.distlab-panel, div.distlab-scene")].every(isMounted);"""


@pytest.fixture(scope="module")
def exported(nursery, tmp_path_factory):
    """The page, after each task has judged a right and a wrong answer in its kernel."""
    path, notebook = tmp_path_factory.mktemp("sample") / "page.html", to_notebook(DRAFT)
    notebook.cells.append(nbformat.v4.new_code_cell(TASKS))
    run_cells(nursery, notebook, path.parent, DISTLAB_BOOK="1", DISTLAB_FAST="0")
    notebook.cells.pop()
    path.write_text(page(notebook), encoding="utf-8")
    return path


class Reader:
    def __init__(self, browser):
        self.browser = browser

    def all(self, panel, selector, kind="panel"):
        host = self.browser.find_elements("css selector", f".distlab-{kind}")[panel]
        until(lambda: self.browser.execute_script("return Boolean(arguments[0].shadowRoot)", host))
        return until(lambda: host.shadow_root.find_elements("css selector", selector), text=selector)

    def one(self, panel, selector, kind="panel"):
        return self.all(panel, selector, kind)[0]

    def choose(self, panel, words):
        next(label for label in self.all(panel, "label") if words in label.text).click()

    def submit(self, panel):
        self.one(panel, "[type=submit]").click()
        self.one(panel, "form:not([aria-busy])")
        return self.one(panel, "[role=status]" if panel == GUESS else ".verdict").text

    def guess(self, low="500", high="1000"):
        self.choose(GUESS, "stays the same")
        for field, text in zip(self.all(GUESS, "[type=text]"), (low, high), strict=True):
            field.clear()
            field.send_keys(text)
        return self.submit(GUESS)


@pytest.fixture
def reader(request, exported):
    driver = request.getfixturevalue(getattr(request, "param", "driver"))
    driver.get(exported.as_uri())
    until(lambda: driver.execute_script(MOUNTED), text="the panels and scenes")
    yield Reader(driver)
    driver.execute_script("localStorage.clear()")
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]


@pytest.mark.browser
def test_a_walk_steps_prints_and_breaks(reader):
    steps = reader.all(0, ".steps button", "scene")
    assert reader.one(0, ".words", "scene").text == "The timer of S1 runs out, so it becomes a candidate."
    steps[1].click()
    assert reader.one(0, ".words", "scene").text == "S0 votes for S1 in term 1."
    assert base64.b64decode(reader.browser.execute_cdp_cmd("Page.printToPDF", {})["data"])
    printed = reader.one(0, ".strip", "scene").get_attribute("textContent")
    assert all(f"{k} · " in printed for k in (1, 2, 3)) and "S1 has a majority" in printed
    if cores.available():
        reader.one(0, '.targets [value="1"]', "scene").click()
        until(lambda: "earlier events are unchanged" in reader.one(0, ".note", "scene").text)
        assert not steps[0].is_displayed(), "the steps tell a run that no longer happens"


@pytest.mark.browser
def test_the_guess_opens_the_rest_and_is_drawn(reader):
    assert "To: expected a number" in reader.guess(high="many")
    assert "smaller to the larger" in reader.guess(high="1")
    assert reader.browser.find_elements("css selector", "details.dl-rest:not([open])")
    assert "Committed" in reader.guess()
    reader.browser.refresh()
    assert reader.one(RESULT, "polyline.mine").get_attribute("data-option") == "flat"
    assert "Nobody is told" in reader.one(RESULT, ".mine .verdict.wrong").text
    assert "inside your range, 500 to 1000 ms" in reader.one(RESULT, ".measured").text
    assert "RequestVote(1)" in reader.one(1, ".picture", "scene").text


@pytest.mark.browser
def test_a_printed_page_can_end_after_each_space_time_diagram(reader):
    reader.guess()
    steps = reader.all(1, ".steps li", "scene")
    reader.browser.execute_cdp_cmd("Page.printToPDF", {})
    assert len(reader.all(1, ".strip > svg", "scene")) == len(steps) > 1


@pytest.mark.browser
def test_enter_commits_although_jupyterlab_cancels_line_breaks(reader):
    cancel = "event => event.inputType === 'insertLineBreak' && event.preventDefault()"
    reader.browser.execute_script(f"document.addEventListener('beforeinput', {cancel})")
    reader.choose(GUESS, "stays the same")
    reader.one(GUESS, "[type=text]").send_keys("1\t2\n")
    assert "Committed" in reader.one(GUESS, "[role=status]").text


@pytest.mark.browser
@pytest.mark.parametrize(
    "reader", ["driver", pytest.param("firefox", marks=pytest.mark.release)], indirect=True
)
def test_five_kinds_of_task_work_without_a_kernel(reader):
    reader.guess()
    reader.choose(FAULT, "S1")
    assert "Nobody leads yet" in reader.submit(FAULT)
    assert "Worked solution" in reader.one(FAULT, ".judged").text
    run = reader.one(FAULT, ".judged > div:nth-child(2) > div").shadow_root
    assert "S1 crashes" in run.find_element("css selector", ".words").text
    reader.one(FAULT, "[type=range]").send_keys("\ue014")  # the right arrow
    assert "That is right" in reader.submit(FAULT)
    assert "Not yet" in reader.submit(ORDER)
    for key in ("votes", "votes", "asks", "asks"):
        reader.one(ORDER, f'[value="{key}"] ~ [value="up"]').click()
    assert "That is right" in reader.submit(ORDER)
    for panel, wrong, right in ((EVIDENCE, "S0", "S1"), (DESIGN, "2", "3")):
        reader.choose(panel, wrong)
        assert "Leaders 1 at least 2" in reader.submit(panel)
        reader.choose(panel, right)
        assert "That is right" in reader.submit(panel)
    assert "That is right" in reader.submit(NUMBER)
    reader.one(NUMBER, "[type=range]").send_keys("\ue014")
    assert "Not yet" in reader.submit(NUMBER)
    assert "open this lesson as a notebook" in reader.one(RULE, ".aside").text


@pytest.mark.browser
def test_a_guess_and_its_tasks_need_only_the_keyboard(reader):
    tab_to(reader.browser, "[name=choice]")
    press(reader.browser, " \t500\t1000\n")
    until(lambda: "Committed" in reader.one(GUESS, "[role=status]").text)
    tab_to(reader.browser, ".order [value=down]")
    first = reader.one(ORDER, "li span").text
    press(reader.browser, "\n\n")
    assert reader.all(ORDER, "li span")[2].text == first, "the focus moves with the item"
    tab_to(reader.browser, "[type=submit]")
    press(reader.browser, "\n")
    assert reader.one(ORDER, ".verdict").text
    assert serious(reader.browser) == []
