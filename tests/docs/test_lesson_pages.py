"""An open lesson as a page of `make run`, and what the book changes in its Markdown."""

import os
import subprocess
import sys
from pathlib import Path

import nbformat
import pytest
from bs4 import BeautifulSoup

import distlab
from accessibility import overhang, pretend
from distlab._base import curriculum
from distlab._base.stored_outputs import without_outputs
from distlab.lesson import _adversary, _course_page, _offline

ROOT = Path(__file__).resolve().parents[2]
ENTRY = curriculum.lessons(ROOT / "notebooks")["L06.03"]
NOTEBOOK = ROOT / "notebooks" / ENTRY["path"]
COMMIT = """const form = document.querySelector(".distlab-panel").shadowRoot.querySelector("form");
form.querySelector("input").click();
form.requestSubmit();"""
sys.path.insert(0, str(ROOT / "site"))


@pytest.fixture(scope="module")
def page(tmp_path_factory):
    folder = tmp_path_factory.mktemp("pages")
    env = os.environ | {"DISTLAB_FAST": "1", "PYTHONPATH": str(Path(distlab.__file__).resolve().parents[1])}
    subprocess.run([sys.executable, ROOT / "tools/lessons/pages.py", folder, NOTEBOOK], env=env, check=True)
    return folder / f"{NOTEBOOK.stem}.html"


def test_a_page_has_the_facts_the_notebook_and_the_slide(page):
    soup = BeautifulSoup(page.read_text(encoding="utf-8"), "html.parser")
    assert f"{ENTRY['core_minutes']} min for the core, {ENTRY['minutes']} min in all" in soup.text
    assert all(words in soup.text for words in (ENTRY["level"], "← L06.02", "→ L06.04", "you now know"))
    assert "Run all cells" not in soup.text and "answer_key" not in soup.text
    assert "distlab-scene" in soup.select_one(".distlab-scene, .highlight")["class"]
    assert soup.select_one(".highlight").text.startswith("import distlab as dl\n")
    assert soup.select(".dl-answer li") and soup.select(".dl-live[data-spec]")
    assert soup.select('img[alt^="False alarms. Calls refused (%) against Calls that fail (%)"]')
    local = {a["href"] for a in soup.select("a[href]") if not a["href"].startswith(("#", "https:"))}
    assert local == {"more.html", NOTEBOOK.name, soup.select_one(".dl-answer a[download]")["href"]}
    assert all((page.parent / name).is_file() for name in local)
    assert (page.parent / NOTEBOOK.name).read_bytes() == without_outputs(NOTEBOOK.read_bytes())


@pytest.mark.browser
def test_only_the_plot_and_the_answer_wait_for_the_guess(page, driver):
    from selenium.webdriver.support.ui import WebDriverWait

    def seen():
        parts = [".dl-rest .distlab-panel", ".dl-answer li", ".dl-live"]
        return driver.execute_script(
            "return arguments[0].map(s => document.querySelector(s).checkVisibility())", parts
        )

    wait = WebDriverWait(driver, 60, 0.05)
    pretend(driver, 390)
    driver.get(page.as_uri())
    wait.until(lambda _: driver.find_elements("css selector", ".dl-scripts"))
    assert seen() == [False, False, True]
    driver.execute_script(COMMIT)
    wait.until(lambda _: all(seen()))
    driver.refresh()
    wait.until(lambda _: all(seen()) and driver.find_elements("css selector", ".dl-live input"))
    assert overhang(driver) == 0


def test_the_search_starts_the_edition_of_the_page():
    (hit,) = (hit for hit in distlab.find("circuit breakers", kind="lesson") if hit.name == ENTRY["id"])
    assert hit.line.removesuffix(")") in nbformat.read(NOTEBOOK, 4).cells[1].source and "edition=" in hit.line


def test_the_answer_of_an_edited_notebook_still_waits():
    body = '<form class="dl-poll"></form><img><details class="answer"></details>'
    soup = BeautifulSoup(_offline.close_below(f"<head></head><body>{body}</body>"), "html.parser")
    assert soup.select("body > img + .dl-rest + .dl-answer")


def test_a_notebook_that_starts_no_lesson_gets_only_its_download(tmp_path):
    cells = [nbformat.v4.new_markdown_cell("# Title"), nbformat.v4.new_code_cell("import distlab")]
    notebook = nbformat.v4.new_notebook(cells=list(cells))
    _course_page.CoursePage(ENTRY, {}).complete(notebook, tmp_path)
    title, added, start = notebook.cells
    assert [title, start] == cells and f'href="{NOTEBOOK.name}"' in added.outputs[0].data["text/html"]


def test_the_book_keeps_links_and_folds():
    import lesson_pages

    text = "[a](../01/a.ipynb#Go-deeper) [b](b.ipynb) [c](https://example.org/c.ipynb)"
    wanted = "[a](../01/a.ipynb#go-deeper) b [c](https://example.org/c.ipynb)"
    assert lesson_pages.linked(text, "02/x.ipynb", {"01/a.ipynb"}) == wanted
    answer = '<details class="answer"><summary></summary>\n\n## Why\n```\n# comment\n```\n</details>'
    assert _course_page.ANSWER.sub(lesson_pages.unsectioned, answer) == answer.replace(
        "## Why", "<h3>Why</h3>\n"
    )


def test_with_notebooks_a_page_links_to_its_own_wherever_it_asks_for_a_kernel(tmp_path):
    import lesson_pages

    node = nbformat.read(NOTEBOOK, 4)
    for cell in node.cells:
        cell.get("outputs", []).clear()  # a page is made from a run, which replaces the stored outputs
    _course_page.CoursePage(ENTRY, {}).complete(node, tmp_path)
    node.cells.append(_course_page._cell("game", _adversary.NEEDS_KERNEL))
    lesson_pages.offer_notebook(node, "there")
    html = "".join(out.data["text/html"] for cell in node.cells for out in cell.get("outputs", []))
    soup = BeautifulSoup(html, "html.parser")
    assert [a.text for a in soup.select("[href=there]")] == [
        "Open as a notebook",
        "open this lesson as a notebook",
    ]
    assert soup.select_one("a[download]")["href"] == NOTEBOOK.name
