"""On the page that checks a history, a verdict belongs to the file or text and the question on screen."""

import itertools
import json
import random
import re
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

import distlab as dl
from distlab._live import playground
from walking import SEEDS, Hand, walk

if TYPE_CHECKING:
    from collections.abc import Iterator

    from selenium.webdriver.remote.webdriver import WebDriver
    from selenium.webdriver.remote.webelement import WebElement

pytestmark = [pytest.mark.browser, pytest.mark.page_core, pytest.mark.tier(5)]
WRITES = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :write 2\n0 :ok :write 2\n"
GOOD = f"{WRITES}1 :invoke :read nil\n1 :ok :read 2\n"
STALE = GOOD.replace(":read 2", ":read 1")
SKEW = "\n{:type :ok :value [[:r 1 nil] [:w 2 1]]}\n{:type :ok :value [[:r 2 nil] [:w 1 1]]}"
READ = {"process": 0, "type": "invoke", "f": "read"}
MISNAMED = f"{json.dumps(READ)}\n{json.dumps(READ | {'type': 'ok', 'data': 1})}"
FILES = {
    "good.log": GOOD,
    "stale.log": f"\ufeff\x1b[1m{STALE}".replace("\n", "\r\nINFO noise\r"),
    "skew.edn": SKEW,
    "empty.txt": "",
    "misnamed.json": f"```json\n// a \u2028 test\n{MISNAMED}\n```\n",
    "fenced.json": f"# a test\r\n```\r\n{MISNAMED.replace('data', 'value')}\r\n```\r\n",
    "damaged.log": GOOD.replace("1 :ok", "1 :okk"),
    "failed.log": "0 :invoke :write 1\n0 :fail :write 1\n" * 201,
    "queue.log": "\n0 :invoke :enqueue 1\n0 :ok :enqueue 1\n0 :invoke :dequeue nil\n0 :ok :dequeue nil\n",
}
NO_VERDICT = ("Empty", "Nothing to check")
REFUSED = "This cannot be checked"
LINES = re.compile(r"\blines? \d+(?: and \d+)?")


class Page:
    def __init__(self, driver: "WebDriver", folder: Path) -> None:
        self.driver, self.folder, self.hand = driver, folder, Hand(driver)

    def find(self, selector: str) -> "WebElement":
        return self.driver.find_element("css selector", selector)

    def choose(self, name: str) -> str:
        self.find("[name=file]").send_keys(str(self.folder / name))
        return f"choose {name}"

    def drop(self, name: str) -> str:
        data = {"items": [], "files": [str(self.folder / name)], "dragOperationsMask": 1}
        for kind in ("dragEnter", "dragOver", "drop"):
            self.driver.execute_cdp_cmd(
                "Input.dispatchDragEvent", {"type": kind, "x": 20, "y": 200, "data": data}
            )
        return f"drop {name}"

    def words(self) -> str:
        """The text in the place of the verdict, once no check is running."""
        self.hand.until("document.getElementById('verdict').ariaBusy !== 'true'")
        return self.find("#verdict").text

    def value(self, name: str) -> str:
        return self.find(f"[name={name}]").get_property("value").removeprefix("C:\\fakepath\\")


@pytest.fixture
def page(driver: "WebDriver", tmp_path: Path) -> "Iterator[Page]":
    for name, text in (FILES | {"check.html": playground.checker()}).items():
        (tmp_path / name).write_bytes(text.encode())
    driver.get((tmp_path / "check.html").as_uri())
    opened = Page(driver, tmp_path)
    opened.hand.until("document.querySelector('[name=text]').placeholder")
    yield opened
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]


def test_a_verdict_does_not_outlive_its_history(page: Page) -> None:
    page.choose("good.log")
    assert page.words().startswith("Linearizable")
    page.choose("empty.txt")
    assert page.words().startswith("Empty") and page.find("#verdict h2").get_attribute("class") != "yes"
    page.drop("good.log")
    assert page.words().startswith("Linearizable") and page.value("file") == "good.log"
    page.find("#example").click()
    assert page.words().startswith("Not linearizable") and page.value("file") == ""
    page.choose("good.log")
    assert page.words().startswith("Linearizable") and page.value("text") == ""
    page.find("[name=text]").send_keys("0")
    assert page.words() == "" and page.value("file") == ""


@pytest.mark.parametrize("occasion", ["check", "return"])
def test_a_file_that_was_saved_again_loses_its_verdict(page: Page, occasion: str) -> None:
    page.choose("good.log")
    assert page.words().startswith("Linearizable")
    (page.folder / "good.log").write_text(f"\n{STALE}")
    if occasion == "check":
        page.find(".dl-button").click()
    else:
        page.driver.execute_script("dispatchEvent(new Event('focus'))")
    page.hand.until("document.querySelector('#verdict h2:not(.yes)')", 10)
    assert re.match(f"Not linearizable|{REFUSED}\n.*Choose it again", page.words())
    page.choose("good.log")
    assert page.words().startswith("Not linearizable") and "read = 1 (lines 6 and 7)" in page.words()


def test_the_page_never_changes_the_question(page: Page) -> None:
    page.choose("skew.edn")
    assert page.words().startswith("Not serializable") and page.value("spec") == ""
    assert "T0, line 2" in page.words() and "T1, line 3" in page.words()
    page.choose("stale.log")
    assert page.words().startswith("Not linearizable")
    page.find("option[value=sequential]").click()
    page.choose("queue.log")
    page.find("option[value=queue]").click()
    assert page.words().startswith("Not sequentially") and "when it took effect" not in page.words()
    page.find("option[value=register]").click()
    page.choose("skew.edn")
    assert page.words().startswith(f"{REFUSED}\nline 2: ") and page.value("spec") == "register"


def test_a_mistake_in_a_file_is_no_verdict(page: Page) -> None:
    page.choose("misnamed.json")
    assert re.match(f"{REFUSED}\nline 4: .*'value'.*'data'", page.words())
    page.choose("fenced.json")
    assert "read = 1 (lines 3 and 4)" in page.words()
    page.choose("failed.log")
    assert page.words().startswith("Nothing to check")


def test_an_initial_value_is_read_as_meant_or_refused(page: Page) -> None:
    page.find("summary").click()
    page.find("[name=text]").send_keys('0 :invoke :read nil\n0 :ok :read "a"')
    for typed, heading in {
        '"a"': "Linearizable",
        "a": "Linearizable",
        "[1]": REFUSED,
        "1.5": REFUSED,
    }.items():
        page.find("[name=initial]").clear()
        page.find("[name=initial]").send_keys(f"{typed}\n")
        assert page.words().startswith(heading), typed


def test_a_long_check_can_be_stopped(page: Page) -> None:
    options = {"ops": 2000, "clients": 60, "crash_rate": 0.2, "bug_rate": 0.05, "seed": 1}
    dl.generate_history("counter", **options).to_edn(page.folder / "long.edn")
    page.find("option[value=counter]").click()
    page.choose("long.edn")
    page.driver.execute_async_script("setTimeout(arguments[0], 300)")
    page.find("#verdict button").click()
    assert page.words().startswith("Stopped")
    page.find("option[value=register]").click()
    page.choose("good.log")
    assert page.words().startswith("Linearizable")


def check_in_python(page: Page) -> tuple[str, set[str]]:
    """Python's heading for the inputs on screen, and the lines that it names."""
    path = page.folder / (page.value("file") or "typed")
    if not page.value("file"):
        path.write_text(page.value("text"))
    spec, initial = page.value("spec"), page.value("initial")
    options = {"initial": int(initial) if initial else None, "fail": page.value("fail")}
    try:
        history = dl.read_history(path, format=page.value("format") or None)
        if spec == "transactions" or (not spec and "txn" in history.functions):
            verdict = dl.check_isolation(history, page.value("level"), **options)
            told = verdict.witness.explain() if verdict.witness else ""
        else:
            check = dl.check_sequential if page.value("criterion") == "sequential" else dl.check_linearizable
            verdict = check(history, spec or "register", **options)
            told = verdict.explain()
    except (ValueError, TypeError, dl.UnknownNameError) as error:
        return REFUSED, set(LINES.findall(str(error)))
    return ("nothing" if verdict.valid is None else verdict.words.capitalize()), set(LINES.findall(told))


@pytest.mark.filterwarnings("ignore:.*the history is empty")
@pytest.mark.parametrize("seed", SEEDS)
def test_a_walk_sees_only_the_verdicts_of_python(page: Page, seed: int) -> None:
    def read_shown() -> tuple[str, set[str]] | None:
        words = page.words()
        heading = words.partition("\n")[0]
        asked = words.partition("All anomalies")[0]
        return ("nothing" if heading in NO_VERDICT else heading, set(LINES.findall(asked))) if words else None

    def question(rng: random.Random) -> str:
        spec = rng.choice(["", "", "register", "queue", "transactions"])
        page.find(f"[name=spec] option[value='{spec}']").click()
        return f"ask for {spec!r}"

    hand, names = page.hand, list(FILES)
    page.find("summary").click()
    moves = [
        *itertools.repeat(lambda rng: page.choose(rng.choice(names)), 3),
        lambda rng: page.drop(rng.choice(names)),
        question,
        hand.clicks("form button"),
        hand.clicks("form button", twice=True),
        hand.types("[name=text]", [GOOD, STALE, SKEW, "", "0 :ok"], ends=("TAB", "")),
        hand.types("[name=initial]", ["", "1", "2"]),
        hand.chooses("[name=level], [name=criterion], [name=fail]"),
        hand.chooses("[name=spec], [name=format]"),
    ]
    walk(moves, read_shown, lambda: check_in_python(page), seed=seed, steps=30)
