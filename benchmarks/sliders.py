"""A moved slider in Chromium: until the chart shows a result for the new setting, and until it is whole.

The first is a preview from one repetition if the second takes long. A slider moves by one position, four
times, and the median counts. It is the first one of each figure of a lesson, and the first one of each model
in the playground that is not the curve's axis.
"""

import re
import shutil
import statistics
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from harness import folder, not_measured
from stage import browser
from waiting import show_waits

import distlab as dl
import lessons
from distlab._live import catalogue, parts, playground

if TYPE_CHECKING:
    from selenium.webdriver import Chrome

MOVES = 4
FIGURE = re.compile(r'<figure class="dl-live".*?</figure>', re.DOTALL)
READY = """
const [selector, done] = arguments, place = document.querySelector(selector);
const wait = () => (place.dataset.ready || place.querySelector(".dl-old") ? done() : setTimeout(wait, 10));
wait();
"""
MOVE = """
const [selector, done] = arguments, place = document.querySelector(selector);
const picture = place.querySelector(".pg-picture");
const axis = place.querySelector("[name=x]")?.value;
const bar = [...place.querySelectorAll("input[type=range]")].find(
  (one) => one.checkVisibility() && !one.parentElement.querySelector(`#dl-${axis}`));
if (!bar) return done(null);
bar.direction ??= bar.value < bar.max / 2 ? 1 : -1;
if (Number(bar.value) + bar.direction < 0 || Number(bar.value) + bar.direction > bar.max) bar.direction *= -1;
bar.value = Number(bar.value) + bar.direction;
const times = [], begun = performance.now(), watcher = new MutationObserver((changes) => {
  place.getBoundingClientRect();
  const isWhole = changes.some(({ attributeName }) => attributeName === "data-ready");
  const isRefused = picture.matches(".dl-old") && changes.some(({ target }) => target.matches?.(".dl-said"));
  if (isWhole || isRefused || changes.some(({ target }) => picture.contains(target)))
    times.push(performance.now() - begun);
  if (!isWhole && !isRefused) return;
  watcher.disconnect();
  setTimeout(done, 100, [times[0], times.at(-1)]);
});
watcher.observe(place, { subtree: true, childList: true, attributeFilter: ["data-ready"] });
bar.dispatchEvent(new Event("input"));
"""


def moved(driver: "Chrome", address: str, selector: str) -> tuple[float, ...]:
    """Seconds to the first and to the whole answer on a page; empty if it has no such slider."""
    driver.get("about:blank")
    driver.get(address)
    driver.execute_async_script(READY, selector)
    times = filter(None, (driver.execute_async_script(MOVE, selector) for _ in range(MOVES)))
    return tuple(statistics.median(some) / 1e3 for some in zip(*times, strict=True))


def models() -> Iterator[tuple[str, str]]:
    """The address of each model's curve."""
    place = Path(folder().name, "playground")
    playground.write(place, dl.models())
    for model in dl.models():
        link = playground.link(model.name, catalogue.opening(model), view="curve")
        yield model.name, (place / "index.html").as_uri() + link


def figures() -> Iterator[tuple[str, str]]:
    """The address of a page for each figure of a lesson."""
    for name in lessons.LESSONS:
        for k, figure in enumerate(FIGURE.findall(lessons.executed(name, False).html)):
            path = Path(folder().name, "figure.html")
            path.write_text(f'<meta charset="utf-8">{figure}{parts.figures(figure)}', encoding="utf-8")
            yield f"{name}, figure {k + 1}", path.as_uri()


def show(title: str, times: Mapping[str, tuple[float, ...]]) -> None:
    """Print both waits."""
    show_waits(f"{title} answers", {name: two[0] for name, two in times.items() if two}, 100, "ms")
    show_waits("and has all repetitions", {name: two[1] for name, two in times.items() if two}, None, "ms")


def measure() -> None:
    """The playground, then the lessons."""
    if not (parts.available() and shutil.which("chromium") and shutil.which("chromedriver")):
        not_measured("sliders", "needs chromium, its driver and `make page-core`")
        return
    with browser() as driver:
        driver.set_script_timeout(120)
        show("a model's slider", {name: moved(driver, to, "#playground") for name, to in models()})
        show("a lesson's slider", {name: moved(driver, to, ".dl-live") for name, to in figures()})
