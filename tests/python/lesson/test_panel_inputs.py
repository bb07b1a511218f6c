"""In a real browser, a lesson's panels show only what belongs to the inputs on screen.

The witness of a verdict is `judge`, which reads the labels of the form and shares nothing with the panels.
"""

import shutil

import nbformat
import pytest
from nbclient import NotebookClient

import distlab as dl
import jupyter_driving as lab
from walking import SEEDS, Hand, walk

pytestmark = [pytest.mark.browser, pytest.mark.release]

CELLS = """
import time
import distlab as dl
from distlab.lesson import Finding, Goal
lesson = dl.lesson.start("own", edition=1)
def tell(words, ok):
    time.sleep(0.15 if dl.lesson._page.person() else 0)  # so that edits overlap with the grading
    return Finding(Goal("It works", ok), note=f"Judged: {words}.", run=f"Evidence: {words}.")

guess = lesson.guess("Q?", outcomes={"a": "Up", "b": "Down"}, right="a", number="N", unit="ms", at=2)

dl.plot({"wait": ([1, 2], [3, 1200])}, ylabel="Wait (ms)", guess=guess)

design = lesson.choose_design(
    "design", "D?", size=("Size", [1, 2, 3]), mode=("Mode", ["x", "y"]), answer_key={"solution": "So."},
    grader=lambda size, mode: tell(f"{size} {mode}", size == 3),
)

number = lesson.find_number("number", "N?", label="N", values=[1, 2, 3], grader=lambda n: tell(n, n == 3))

several = lesson.read_evidence(
    "several", "S?", evidence="", options={"p": "p", "q": "q"}, several=True,
    grader=lambda keys: tell(" ".join(sorted(keys)), len(keys) == 2),
)

run = dl.run("consensus.raft", nodes=3, cold_start=True, duration=1, client_rate=2, keep="trace")
fault = lesson.place_fault(
    "fault", "F?", run=run, times={0.5: "0.5", 0.8: "0.8"}, grader=lambda at: tell(at, at > 0.7)
)

events = {"c": ("sends append", "C"), "a": ("state=candidate", "A"), "b": ("sends vote * granted=1", "B")}
order = lesson.order_events("order", "O?", run=run, events=events)
""".strip().split("\n\n")
GAMES = """
import distlab as dl
lesson = dl.lesson.start("own", edition=1)

states = dl.run("consensus.binary", ones=2, method="exact", keep=["configurations", "moves"])
play = lesson.play(states, "Go.")

game = lesson.adversary(
    "consensus.paxos", "Go.", moves=[], reach=("> refused", 9), avoid="never happens",
    acceptors=1, phase1_quorum=1, phase2_quorum=1, operations=2, timeouts=4,
)
""".strip().split("\n\n")
ROOTS = """[...document.querySelectorAll(".distlab-panel")]
    .filter((host) => host.shadowRoot && !host.closest(".distlab-twin")).map((host) => host.shadowRoot)"""
ALL = f"{{querySelectorAll: (selector) => {ROOTS}.flatMap((root) => [...root.querySelectorAll(selector)])}}"
TASK = "form:not(.dl-poll)"
READ = f"""return ({ALL}).querySelectorAll("{TASK}").map((form) => {{
    const seen = (selector) => [...form.getRootNode().querySelectorAll(selector)]
        .filter((one) => one.checkVisibility()).map((one) => one.textContent);
    const answer = seen("form label:has(:checked), form output, form li span").join(" ");
    return [answer, seen(".judged .verdict, .judged > div > p").join(" ")];
}})"""
ORDER_TASK = 4


def judge(place, answer):
    """Return the texts that the verdict on this answer must have."""
    if place == ORDER_TASK:
        first, second, third = answer.split()
        inversions = (first > second) + (first > third) + (second > third)
        return ["Not yet" if inversions else "That is right", f"wrong order{inversions}"]
    is_right = answer in ("3 x", "3 y", "3", "p q", "0.8")
    return ["That is right" if is_right else "Not yet", f"Judged: {answer}.", f"Evidence: {answer}."]


class Reader:
    """Somebody before the panels, in JupyterLab or on an exported page."""

    def __init__(self, driver, open_again):
        self.driver, self.open_again = driver, open_again
        self.hand = Hand(driver, ALL)

    def find(self, selector):
        script = f"return ({ALL}).querySelectorAll(arguments[0])"
        return lab.until(lambda: self.driver.execute_script(script, selector), 60, selector)

    def read(self):
        """Return each task's answer and visible verdict, once no answer is under way."""
        self.hand.until(f"!({ALL}).querySelectorAll('form[aria-busy]').length")
        return self.driver.execute_script(READ)


def click(driver, element, times=1):
    from selenium.webdriver import ActionChains

    driver.execute_script("arguments[0].scrollIntoView({block: 'center', behavior: 'instant'})", element)
    mouse = ActionChains(driver, duration=0).move_to_element(element).click()
    (mouse.pause(0.25).click() if times == 2 else mouse).perform()


@pytest.fixture(scope="module")
def browser():
    for name in ("selenium", "jupyterlab", "anywidget"):
        pytest.importorskip(name, reason=f"optional: {name} is not installed")
    if not shutil.which("chromedriver"):
        pytest.skip("optional: no chromium")
    with lab.chromium() as driver:
        yield driver


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("panels")


@pytest.fixture(scope="module")
def run_in_lab(browser, folder):
    """A function that opens a notebook with a new kernel, and runs all cells."""

    def run(name):
        lab.opened(browser, address, name)
        lab.do(browser, "notebook:run-all-cells")
        lab.until(lambda: lab.idle(browser), text="all cells")

    settings = folder / ".jupyter/config/lab/user-settings/@jupyterlab/notebook-extension"
    settings.mkdir(parents=True)
    (settings / "tracker.jupyterlab-settings").write_text('{"windowingMode": "none"}')  # draw every cell
    with lab.serving(folder) as address:
        yield run


@pytest.fixture(scope="module", params=["page", "notebook"])
def reader(request, browser, folder):
    lab.notebook(path := folder / f"{request.param}.ipynb", CELLS)
    if request.param == "notebook":
        run = request.getfixturevalue("run_in_lab")
        reader = Reader(browser, lambda: run(path.name))
    else:
        settings = {"DISTLAB_LIVE": "0", "DISTLAB_BOOK": "1", "DISTLAB_PREDICTIONS": "off"}
        client = NotebookClient(nbformat.read(path, 4))
        node = client.execute(env=lab.environment(folder) | settings, cwd=str(folder))
        (page := path.with_suffix(".html")).write_text(dl.lesson.page(node), encoding="utf-8")
        reader = Reader(browser, lambda: browser.get(page.as_uri()))
    reader.open_again()
    lab.until(lambda: len(reader.find(TASK)) == 5, 60, "the tasks")
    return reader


def test_a_guess_reads_numbers_strictly_and_survives_a_restart(reader):
    def status():
        return reader.find(".dl-poll [role=status]")[0].get_attribute("textContent")

    click(reader.driver, reader.find(".dl-poll [value=b]")[0])
    low, high = reader.find(".dl-poll [type=text]")
    low.send_keys("1,5")
    high.send_keys("2,000\n")
    lab.until(lambda: "could mean 2000 or 2" in status(), 20, "the refusal")
    high.send_keys(".0")
    assert not status()
    high.send_keys("\n")
    for is_restarted in (False, True):
        if is_restarted:
            reader.open_again()
        result = reader.find(".guessed .result[open]")[0].get_attribute("textContent")
        assert "inside your range, 1.5 to 2000 ms" in result
        assert "✗ Down" in reader.find("div.if-mine.mine")[0].get_attribute("textContent")
        lab.until(lambda: "Committed" in status(), 20, "the locked form")
        fields = reader.find(".dl-poll input:is(:checked, [type=text]):disabled")
        assert [field.get_property("value") for field in fields] in (
            ["b", "1.5", "2000"],
            ["b", "1.5", "2000.0"],
        )


def test_a_verdict_goes_with_its_answer_and_enter_commits(reader):
    from selenium.webdriver import Keys

    (slider,) = reader.find("[name=answer]")
    slider.send_keys(Keys.END, Keys.ENTER)
    assert "That is right" in reader.read()[1][1]
    slider.send_keys(Keys.HOME)
    assert reader.read()[1] == ["1", ""]
    slider.send_keys(Keys.END)
    assert "That is right" in reader.read()[1][1]
    slider.send_keys(Keys.HOME, Keys.ENTER, Keys.RIGHT)  # the verdict arrives after the edit
    assert reader.read()[1] == ["2", ""]
    slider.send_keys(Keys.ENTER, Keys.RIGHT, Keys.ENTER)  # the second answer does not wait for the first
    assert "Judged: 3." in reader.read()[1][1]


def test_a_double_click_moves_an_item_once(reader):
    click(reader.driver, reader.find(f"{TASK} [type=submit]")[ORDER_TASK])
    before, verdict = reader.read()[ORDER_TASK]
    first, second, third = before.split()
    assert verdict
    click(reader.driver, reader.find("[value=up]")[2], times=2)
    assert reader.read()[ORDER_TASK] == [f"{first} {third} {second}", ""]


@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_sees_no_verdict_on_another_answer(reader, seed):
    hand, judged = reader.hand, []
    moves = [
        hand.clicks(f"{TASK} label"),
        hand.clicks(f"{TASK} label", twice=True),
        hand.clicks(f"{TASK} [type=range], .order button, .worked summary"),
        hand.clicks(f"{TASK} button", twice=True),
        hand.clicks(f"{TASK} [type=submit]"),
        hand.chooses(f"{TASK} :is([type=range], [type=radio])"),
        hand.move(f"{TASK} input", lambda field, _: field.send_keys("\n") or "Enter"),
    ]

    def read_shown():
        judged[:] = [(k, answer, verdict) for k, (answer, verdict) in enumerate(reader.read()) if verdict]
        return [
            [text if text in shown else shown for text in judge(*task)] for *task, shown in judged
        ] or None

    walk(moves, read_shown, lambda: [judge(*task) for *task, _ in judged], seed=seed, steps=30)


def test_a_double_click_in_a_game_is_one_move(browser, folder, run_in_lab):
    def press(words, times):
        xpath = f"//button[starts-with(normalize-space(), '{words}')]"
        click(browser, lab.until(lambda: browser.find_elements("xpath", xpath), 60, words)[0], times)
        lab.until(lambda: lab.idle(browser))

    lab.notebook(path := folder / "games.ipynb", [*GAMES, "print(len(play.path), len(game.path))"])
    run_in_lab(path.name)
    lab.until(lambda: len(lab.css(browser, ".distlab-guard")) == 2, 60, "the games")
    press("process", 2)
    press("proposer 0 is asked", 2)
    press("proposer 1 is asked", 1)
    press("acceptor", 1)
    press("Take the last move back", 2)
    browser.execute_script("jupyterapp.shell.currentWidget.content.activeCellIndex = 3")
    lab.do(browser, "notebook:run-cell")
    assert lab.saved(browser, path).cells[3].outputs[0].text == "2 3\n"
