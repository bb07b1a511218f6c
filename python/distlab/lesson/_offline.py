"""The guess on pages without a kernel.

The plot and the answer stay hidden until the reader has committed to a guess. If the lesson has no
collapsible answer, everything below the form is hidden. Without JavaScript, the reader opens them by hand.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import TYPE_CHECKING, Any

from distlab._live import parts

if TYPE_CHECKING:
    from bs4 import Tag

    from distlab._base.style import Picture

STYLE = Path(__file__).with_name("page.css")
PACKED_SCRIPT = re.compile(r'<script type="module">const bytes = [^<]*</script>')
OPEN_ANSWER = """document.querySelector(".dl-rest").addEventListener("toggle", ({ target }) => {
  document.querySelector(".dl-answer").open = target.open;
});"""
REST = "<b>Open this once you have written down your guess</b>"


def scale_of(picture: Picture, x: float, panel: int = 0) -> dict[str, float]:
    """What a script needs to draw an interval on a rendered picture, at `x` in data coordinates."""
    ax, figure = picture.figure.axes[panel], picture.figure
    width, height = figure.bbox.width, figure.bbox.height
    low, high = ax.get_ylim()
    pixels = ax.transData.transform([(x, low), (x, high)])
    return {
        "x": pixels[0][0] / width,
        "bottom": 1 - pixels[0][1] / height,
        "top": 1 - pixels[1][1] / height,
        "low": low,
        "high": high,
        "log": ax.get_yscale() == "log",
    }


def make_interactive(page: str, core: str | None = None) -> str:
    """Add the scripts that let a page's figures and scenes simulate in the browser.

    `core` is the URL of a compiled simulator that several pages share.
    """
    # Every scene and panel embeds the same script, and one copy is enough.
    for script in set(PACKED_SCRIPT.findall(page)):
        page = page.replace(script, "", page.count(script) - 1)
    if " data-spec=" not in page:
        return page
    # Split at the last </body>, since inline scripts may contain that text too.
    before, end, after = page.rpartition("</body>")
    return before + parts.figures(page, core) + end + after


def close_below(page: str) -> str:
    """Return the page with the answer to its first guess folded away until the reader has guessed."""
    if 'class="dl-poll"' not in page:
        return page
    from bs4 import BeautifulSoup

    soup: Any = BeautifulSoup(page, "html.parser")
    guess_form = soup.select_one("form.dl-poll")
    rest = soup.new_tag("details", attrs={"class": "dl-rest"})
    summary = soup.new_tag("summary")
    summary.append(BeautifulSoup(REST, "html.parser"))
    rest.append(summary)
    answer = guess_form.find_next("details", class_="answer")
    if answer:
        _close_result(guess_form, answer, rest)
    else:
        _close_all(guess_form, rest)
    soup.head.append(soup.new_tag("style"))
    soup.head.contents[-1].string = STYLE.read_text(encoding="utf-8")
    if answer:
        soup.body.append(soup.new_tag("script"))
        soup.body.contents[-1].string = OPEN_ANSWER
    return str(soup)


def _close_result(guess_form: Tag, answer: Tag, rest: Tag) -> None:
    """Put the plot into the fold `rest`, and mark the answer to open with it.

    If there is no result to fold, as after an edit of the plot, the empty fold goes before the answer.
    """
    answer["class"] = "answer dl-answer"
    result = guess_form.find_next("details", class_="result")
    if result and (panel := result.find_parent(class_="distlab-panel")):
        panel.wrap(rest)
    else:
        answer.insert_before(rest)


def _close_all(guess_form: Tag, rest: Tag) -> None:
    """Move everything below the form's cell into the collapsible element `rest`."""
    cell = guess_form.find_parent(class_=["jp-Cell", "cell"]) or guess_form.parent or guess_form
    for ancestor in (cell, *cell.parents):
        if ancestor.name in ("main", "article", "body"):
            break
        for sibling in list(ancestor.next_siblings):
            rest.append(sibling.extract())
    cell.insert_after(rest)
