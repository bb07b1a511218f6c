"""Seeded walks of random clicks and edits in a real browser, with real mouse and key events.

    hand = Hand(driver)
    moves = [hand.clicks("button"), hand.types("[name=reps]", ["2", "1,000", ""]), hand.chooses("select")]
    walk(moves, read_shown, compute_fresh, seed=1)

The environment variable DISTLAB_WALKS=N gives `SEEDS` N seeds instead of one, for a longer search.
"""

import os
import random
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from selenium.webdriver.remote.webdriver import WebDriver
    from selenium.webdriver.remote.webelement import WebElement

# Does something and says what it did, or returns None if it cannot be done now.
Move = Callable[[random.Random], str | None]

SEEDS = range(1, 1 + int(os.environ.get("DISTLAB_WALKS", "1")))
TRIES_MAX = 200
USABLE = """return [...(ROOT)?.querySelectorAll(arguments[0]) ?? []].filter(
  (one) => !one.matches(":disabled") && one.checkVisibility({visibilityProperty: true}))"""
APPROACH = """const [one] = arguments;
one.scrollIntoView({block: "center", behavior: "instant"});
const words = one.id || one.getAttribute("name") || one.ariaLabel || one.textContent.trim() || one.outerHTML;
return words.slice(0, 50) + (one.type === "radio" ? ` ${one.value}` : "");"""
CENTER = """const {left, right, top, bottom} = arguments[0].getClientRects()[0] ?? {};
return left === undefined ? null : {
  x: (Math.max(left, 0) + Math.min(right, innerWidth)) / 2,
  y: (Math.max(top, 0) + Math.min(bottom, innerHeight)) / 2,
};"""


def click_at(driver: "WebDriver", point: dict[str, float], count: int = 1) -> None:
    """Click in Chromium at the point's x and y. The second click of a double click has the count 2.

    The events carry their own count. ChromeDriver would count two clicks as a double click if they come
    within 500 ms, which depends on the load of the machine.
    """
    for kind in ("mousePressed", "mouseReleased"):
        event = point | {"type": kind, "button": "left", "clickCount": count}
        driver.execute_cdp_cmd("Input.dispatchMouseEvent", event)


def click_on(element: "WebElement", *, twice: bool = False) -> None:
    """Click on the middle of an element, unless it has been hidden meanwhile."""
    driver = element.parent
    driver.execute_script(APPROACH, element)
    center = driver.execute_script(CENTER, element)
    if center is None:
        return
    driver.execute_cdp_cmd("Input.dispatchMouseEvent", center | {"type": "mouseMoved"})
    click_at(driver, center)
    if twice:
        click_at(driver, center, count=2)


class Hand:
    """Makes moves. Each acts on a random one of the visible, enabled elements that match its selector.

    `root` is a JavaScript expression for where to look, such as a shadow root.
    """

    def __init__(self, driver: "WebDriver", root: str = "document") -> None:
        self.driver = driver
        self.root = root

    def move(self, selector: str, act: Callable[["WebElement", random.Random], str]) -> Move:
        """Return a move from a function that acts on an element and says what it did."""
        from selenium.common.exceptions import StaleElementReferenceException

        def make(rng: random.Random) -> str | None:
            elements = self.driver.execute_script(USABLE.replace("ROOT", self.root), selector)
            if not elements:
                return None
            element = rng.choice(elements)
            try:
                name = self.driver.execute_script(APPROACH, element)
                return f"{name}: {act(element, rng)}"
            except StaleElementReferenceException:  # an answer has replaced it meanwhile
                return f"{selector}: vanished under the hand"

        return make

    def clicks(self, selector: str, *, twice: bool = False) -> Move:
        """A click, or a double click."""

        def click(element: "WebElement", _: random.Random) -> str:
            click_on(element, twice=twice)
            return "double click" if twice else "click"

        return self.move(selector, click)

    def types(self, selector: str, texts: Sequence[str], ends: Sequence[str] = ("ENTER", "TAB", "")) -> Move:
        """Replace the text of a box, and press one of the keys `ends`. "" leaves the text uncommitted."""
        from selenium.webdriver import Keys

        def replace(element: "WebElement", rng: random.Random) -> str:
            text, end = rng.choice(texts), rng.choice(ends)
            element.send_keys(Keys.CONTROL, "a", Keys.NULL, text or Keys.DELETE, end and getattr(Keys, end))
            return f"type {text!r} {end}"

        return self.move(selector, replace)

    def chooses(self, selector: str) -> Move:
        """Move a menu or a slider by one or two positions, with the arrow keys."""
        from selenium.webdriver import Keys

        def press(element: "WebElement", rng: random.Random) -> str:
            keys = [rng.choice(["UP", "DOWN"])] * rng.randint(1, 2)
            element.send_keys(*(getattr(Keys, key) for key in keys))
            return " ".join(keys)

        return self.move(selector, press)

    def until(self, expression: str, seconds: float = 60) -> None:
        """Wait until a JavaScript expression is true."""
        self.driver.set_script_timeout(seconds)
        look = f"(function look(go) {{ ({expression}) ? go() : setTimeout(look, 10, go); }})(arguments[0])"
        self.driver.execute_async_script(look)


def walk(
    moves: Sequence[Move],
    read_shown: Callable[[], Any],
    compute_fresh: Callable[[], Any],
    *,
    seed: int,
    steps: int = 20,
) -> None:
    """Take random steps, and after each compare what is shown with a fresh computation of the inputs shown.

    A step is one to three moves without a pause, so that they overlap with the page's work. `read_shown`
    waits until the page rests. It returns None if no result is shown as current, which is never wrong, but
    must not be all that a walk sees. Any error is raised with the steps that led to it.
    """
    rng = random.Random(seed)
    taken: list[str] = []
    compared = 0
    try:
        for step in range(1, steps + 1):
            for _ in range(rng.choice([1, 1, 2, 3])):
                done = next(filter(None, (rng.choice(moves)(rng) for _ in range(TRIES_MAX))), None)
                assert done, "no move is possible"
                taken.append(f"{step:3}. {done}")
            shown = read_shown()
            if shown is not None:
                fresh = compute_fresh()
                assert shown == fresh, f"the page shows\n{shown}\nbut its inputs give\n{fresh}"
                compared += 1
        assert compared > 0, "the walk never saw a current result"
    except Exception as error:
        error.add_note("\n".join([f"The walk with seed {seed}:", *taken]))
        raise
