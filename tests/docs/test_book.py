"""The book: a small one is built without a warning, everything in it resolves, and nothing is fetched."""

import functools
import json
import os
import re
import struct
import subprocess
import sys
import tomllib
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import parse_qs, unquote, urldefrag

import pytest

import distlab
from accessibility import pretend
from distlab._base import curriculum, syllabus
from manual_pages import blocks
from page_review import press, review, tab_to, wait

ROOT = Path(__file__).resolve().parents[2]
LESSON = "L00.01"
CURRICULUM = tomllib.loads((ROOT / "notebooks/curriculum.toml").read_text())
CURRICULUM["lesson"] = list(curriculum.lessons(ROOT / "notebooks").values())
CURRICULUM["extra"] += curriculum.assignments(ROOT / "notebooks").values()
CURRICULUM["syllabus"] = syllabus.units(ROOT / "notebooks")
LOADING = {"script": "src", "img": "src", "iframe": "src", "source": "src", "link": "href", "object": "data"}
KINDS = [
    "stage.html", "reference/models/replication.merkle_sync.html", "gallery.html", "search.html",
    "tutorial.html",
    "lessons/00_start_here/01_run_sweep_plot.html",
]  # fmt: skip
sys.path.insert(0, str(ROOT / "site"))


class Page(HTMLParser):
    """What a page loads, where it links to, and the places inside it."""

    def __init__(self, path):
        super().__init__()
        self.loads, self.links, self.ids, self.styles = [], [], set(), []
        self.text = path.read_text()
        self.feed(self.text)

    def handle_starttag(self, tag, attrs):
        found = dict(attrs)
        self.ids.update(found[k] for k in ("id", "name") if found.get(k))
        if found.get(LOADING.get(tag)):
            self.loads.append(found[LOADING[tag]])
        if tag == "a" and found.get("href"):
            self.links.append(found["href"])
        self.styles.append(found.get("style") or "")


def build(folder):
    kept = {k: v for k, v in os.environ.items() if not k.startswith("DISTLAB_")}
    package = str(Path(distlab.__file__).resolve().parents[1])  # the one that is under test here
    command = [sys.executable, ROOT / "site", folder / "book", "--lessons", LESSON]
    return subprocess.run(
        list(map(str, command)),
        env=kept | {"DISTLAB_FAST": "1", "PYTHONPATH": package, "OPENBLAS_NUM_THREADS": "1"},
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.fixture(scope="module")
def book(tmp_path_factory):
    """The folder of a book with one lesson, and what its build printed."""
    for name in ("sphinx", "myst_nb", "furo"):
        pytest.importorskip(name, reason=f"optional: {name} is not installed")
    folder = tmp_path_factory.mktemp("library")
    done = build(folder)
    assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-3000:]
    return folder / "book", done


@pytest.fixture(scope="module")
def pages(book):
    return {path: Page(path) for path in book[0].rglob("*.html")}


@pytest.mark.release
def test_the_build_warns_of_nothing(book):
    assert "WARNING: " not in book[1].stderr and "ERROR" not in book[1].stderr, book[1].stderr
    assert "1 lessons executed" in book[1].stdout


@pytest.mark.release
def test_nothing_is_fetched(book, pages):
    for path, page in pages.items():
        outside = [url for url in page.loads if re.match(r"(https?:)?//", url)]
        assert not outside, f"{path.name} loads {outside}"
        assert not [s for s in page.styles if re.search(r"url\(\s*['\"]?(https?:)?//", s)]
        assert not re.search(r"@import|cdn\.|unpkg|googleapis", page.text), path.name
    for path in book[0].rglob("*.css"):
        assert not re.search(r"url\(\s*['\"]?(https?:)?//|@import", path.read_text()), path.name
    for path in book[0].rglob("*.js"):
        assert not re.search(r"(fetch|import|importScripts)\(\s*['\"](https?:)?//", path.read_text()), path


@pytest.mark.release
def test_all_pages_share_one_core(book, pages):
    core = book[0] / "_static/distlab-core.js"
    files = [*pages, *book[0].rglob("*.js")]
    assert [path for path in files if b"globalThis.distlabCore =" in path.read_bytes()] == [core]
    for name in ("tutorial.html", "playground/index.html", "lessons/00_start_here/01_run_sweep_plot.html"):
        path = book[0] / name
        loaded = [(path.parent / url).resolve() for url in pages[path].loads if url.endswith(".js")]
        assert loaded.count(core.resolve()) == 1, name


@pytest.mark.release
def test_links_resolve(book, pages):
    """Every relative link leads to a file of the book, every fragment to a place or a model there."""

    @functools.cache  # every page links to all others
    def file_of(folder, name):
        target = (folder / unquote(name.partition("?")[0])).resolve()
        return target if target.is_file() else None

    count = 0
    for path, page in pages.items():
        for url in [*page.links, *page.loads]:
            if re.match(r"[a-z]+:|//", url):
                continue
            name, fragment = urldefrag(url)
            target = file_of(path.parent, name) if name else path
            assert target, f"{path.relative_to(book[0])}: {url}"
            if target == book[0].resolve() / "playground/index.html" and fragment.startswith("v="):
                assert parse_qs(fragment)["model"][0] in distlab._core.models(), url
            elif fragment and target.suffix == ".html" and target in pages:
                assert unquote(fragment) in pages[target].ids, f"{path.relative_to(book[0])}: {url}"
            count += 1
    assert count > 1000


@pytest.mark.release
def test_every_page_of_docs_and_every_model_is_there(book, pages):
    names = {path.relative_to(book[0]).as_posix() for path in pages}
    pages_by_hand = (ROOT / "docs").rglob("*.md")
    wanted = {f"{p.relative_to(ROOT / 'docs').with_suffix('')}.html" for p in pages_by_hand}
    for name in re.findall(r"X\(dlab_(\w+)\)", (ROOT / "csrc/app/registry.h").read_text()):
        family, _, leaf = name.partition("_")
        wanted.add(f"reference/models/{family}.{leaf}.html")
        wanted |= {f"reference/source/{top}/models/{family}/{leaf}.html" for top in ("csrc", "tests")}
    assert wanted <= names, wanted - names
    assert "fifo" in pages[book[0] / "reference/models/queueing.station.html"].text


@pytest.mark.release
def test_a_model_links_to_its_code_its_tests_and_its_lessons(book, pages):
    page = pages[book[0] / "reference/models/queueing.station.html"]
    assert {f"../source/{top}/models/queueing/station.html" for top in ("csrc", "tests")} <= set(page.links)
    assert re.search(r'Lessons: <a [^>]*href="../../lessons/00_start_here/01_run_sweep_plot.html"', page.text)
    folder = "csrc/models/queueing/station"
    listed = pages[book[0] / f"reference/source/{folder}.html"].links
    for path in (ROOT / folder).glob("*.[ch]"):
        copy = f"_static/code/{folder}/{path.name}.txt"
        assert f"../../../../../{copy}" in listed
        assert (book[0] / copy).read_text(encoding="utf-8-sig") == path.read_text(encoding="utf-8")


@pytest.mark.release
def test_the_navigation_has_the_groups_of_the_guides(book, pages):
    captions = re.findall(r'<span class="caption-text">(.*?)</span>', pages[book[0] / "install.html"].text)
    first, *others = re.findall(r"^## (.*)", (ROOT / "docs/index.md").read_text(), re.MULTILINE)
    assert captions == [first, "Learn", *others]


@pytest.mark.release
def test_the_gallery_has_a_picture_and_the_question_of_each_lesson(book, pages):
    page = pages[book[0] / "gallery.html"]
    assert '<a class="bk-card" href="lessons/00_start_here/01_run_sweep_plot.html">' in page.text
    assert page.text.count('class="bk-card"') == 1 + len([m for m in distlab.models() if m.example])
    assert '<a class="bk-card" href="reference/models/queueing.station.html">' in page.text
    assert "What happens when a server crashes?" in page.text
    assert (book[0] / f"_static/gallery/{LESSON}.svg").read_text(encoding="utf-8").startswith("<svg ")
    png = (book[0] / "_static/gallery/queueing.station.png").read_bytes()
    assert png[:8] == b"\x89PNG\r\n\x1a\n" and struct.unpack(">II", png[16:24]) > (500, 100)


@pytest.mark.release
def test_a_lesson_holds_back_its_answer_and_offers_its_notebook(book, pages):
    page = pages[book[0] / "lessons/00_start_here/01_run_sweep_plot.html"]
    head, _, rest = page.text.partition('class="dl-rest"')
    assert '<form class="dl-poll"' in head and 'class="shot"' not in head and 'class="shot"' in rest
    assert "<li>" in rest.partition('class="answer dl-answer"')[2].partition("</details>")[0]
    assert {"01_run_sweep_plot.ipynb", "01_run_sweep_plot-slide.png"} <= set(page.links)
    assert "min for the core" in head


def test_a_full_gallery_has_every_ready_lesson():
    """The page as `make book` writes it, before anything is executed."""
    import contents

    ready = [entry for entry in CURRICULUM["lesson"] if (ROOT / "notebooks" / entry["path"]).is_file()]
    text = contents.Book(CURRICULUM, ready, {}).gallery()
    assert [text.count(f'"_static/gallery/{e["id"]}.svg"') for e in ready] == [1] * len(ready)


def test_an_extra_is_listed_in_its_chapter_and_not_counted(tmp_path):
    import contents
    import shelf

    entries = shelf.gather(ROOT / "notebooks", tmp_path, ["L00.03", "L01.01", "X00.01"], CURRICULUM)
    book = contents.Book(CURRICULUM, entries, {})
    text, page = book.lessons(), "00_start_here/extra_your_own_protocol"
    assert (tmp_path / f"{page}.ipynb").is_file()
    assert f"has 2 of the {len(CURRICULUM['lesson'])} lessons" in text
    assert text.index("\n## 0 ") < text.rindex(f'"../lessons/{page}.html"') < text.index("\n## 1 ")
    assert "Extra: Your own protocol" in text and f"diagrams\n{page}\n01_" in text
    assert page not in book.gallery() + book.map()


def test_the_gallery_opens_with_its_highlights():
    import contents

    book = contents.Book(CURRICULUM, CURRICULUM["lesson"], {"queueing.station": "A queue"})
    shown = re.findall(r'src="_static/gallery/(.*?)\.png"', book.gallery())
    assert shown[:11] == [*(f"{name}-result" for name in CURRICULUM["highlights"]), "queueing.station"]
    for name, highlight in CURRICULUM["highlights"].items():
        cells = json.loads((ROOT / "notebooks" / book.lesson[name]["path"]).read_bytes())["cells"]
        assert sum(highlight["cell"] in "".join(cell["source"]) for cell in cells) == 1, name


def test_a_highlight_is_the_first_picture_from_its_cell_on(tmp_path):
    import shelf

    def drawn(source, data):
        return {"source": source, "outputs": [{"data": {"text/html": f'src="data:image/png;base64,{data}"'}}]}

    path = tmp_path / "lesson.ipynb"
    cells = [drawn("predict", "QQ=="), {"source": "reveal"}, drawn("caption", "Qg=="), drawn("bars", "Qw==")]
    path.write_text(json.dumps({"cells": cells}), encoding="utf-8")
    assert [shelf.picture(path, words) for words in ("predict", "reveal", "bars")] == [b"A", b"B", b"C"]
    with pytest.raises(ValueError, match="no picture after 'heat'"):
        shelf.picture(path, "heat")


def test_ways_keep_the_order_of_prerequisites_and_the_readme_has_them():
    import contents

    lessons = {entry["id"]: entry for entry in CURRICULUM["lesson"]}
    readme = (ROOT / "notebooks/README.md").read_text(encoding="utf-8")
    for title, text in CURRICULUM["ways"].items():
        names = contents.way(text, list(lessons))
        assert len(names) == len(set(names)), title
        for at, name in enumerate(names):
            assert not set(lessons[name]["needs"]) & set(names[at:]), f"{title}: {name}"
        assert f"| {title} | {text.replace(' ', ', ').replace('-', ' to ')} |" in readme
    first = contents.way(CURRICULUM["ways"]["First day"], list(lessons))
    assert {need for name in first for need in lessons[name]["needs"]} <= set(first)


@pytest.mark.release
def test_the_skill_map_has_every_lesson_and_links_to_those_of_the_book(book, pages):
    page = pages[book[0] / "map.html"]
    assert {entry["id"] for entry in CURRICULUM["lesson"]} <= page.ids
    assert re.findall(r'<li id="(L[\d.]+)"[^>]*><a href=', page.text) == [LESSON]
    chapters = {"start-here", "time-causality-and-identifiers"}
    assert chapters <= page.ids and "start-here" in pages[book[0] / "lessons/index.html"].ids


@pytest.mark.release
def test_topics_and_terms_are_complete(book, pages):
    titles = tomllib.loads((ROOT / "notebooks/topics.toml").read_text())
    sources = CURRICULUM["sources"]
    tags = {tag for kind in ("topics", "subtopics") for listed in sources[kind].values() for tag in listed}
    assert set(titles) == tags
    text = pages[book[0] / "topics.html"].text
    assert "Latency vs Throughput" in text and "Eventual Consistency" in text
    glossary = tomllib.loads((ROOT / "notebooks/glossary.toml").read_text())
    assert {f"term-{key.replace('_', '-')}" for key in glossary} <= pages[book[0] / "terms.html"].ids


@pytest.mark.release
def test_the_python_page_has_every_public_name(book, pages):
    found = pages[book[0] / "reference/python.html"]
    names = [n for n in distlab.__all__ if n != "__version__"]
    assert not set(names) - set(re.findall(r"<h3>(\w+)(?: \(class\))?<", found.text))


@pytest.mark.release
@pytest.mark.tier("4")
def test_the_site_has_the_ids_that_are_computed(book, pages):
    from generate import addresses

    for name, headings in addresses.Manual().pages.items():
        ids = {heading.site_id for heading in headings.values()}
        if name == "index":
            assert ids - {"distlab"} <= pages[book[0] / "manual.html"].ids
        elif not name.startswith("reference/models/"):  # here each model has a page
            assert ids <= pages[book[0] / f"{name}.html"].ids, name
    assert "changelog.html" in pages[book[0] / "manual.html"].links


def test_the_tutorials_notebook_has_its_code_and_its_headings():
    nbformat = pytest.importorskip("nbformat", reason="optional: nbformat is not installed")
    import own_notebooks

    nbformat.validate(notebook := nbformat.from_dict(own_notebooks.tutorial()))
    code, prose = ([c.source for c in notebook.cells if c.cell_type == kind] for kind in ("code", "markdown"))
    assert code == [block.strip() for block in blocks("tutorial.md")]
    written, text = own_notebooks.TUTORIAL.read_text(encoding="utf-8"), "\n".join(prose)
    assert re.findall(r"\n##.*", text) == re.findall(r"\n##.*", written)
    assert "Shift+Enter" in text and not re.search(r"\]\((?!http)|```text", text)


@pytest.mark.browser
@pytest.mark.release
def test_the_tutorial_offers_its_notebook_and_plays_its_scene(book, pages, driver):
    assert "tutorial.ipynb" in pages[book[0] / "tutorial.html"].links
    driver.get((book[0] / "tutorial.html").as_uri())
    driver.execute_script("document.querySelector('.distlab-scene').scrollIntoView()")
    wait(driver, "document.querySelector('.distlab-scene').shadowRoot?.textContent.includes('slow down')")
    assert driver.find_element("css selector", "h1 + .bk-asked + .bk-picture img").is_displayed()


@pytest.mark.browser
@pytest.mark.release
def test_the_search_begins_with_card_and_model_and_has_no_source_listing(book, driver):
    driver.get((book[0] / "search.html").as_uri() + "?q=retry+storm")
    wait(driver, "document.querySelector('.search-summary')?.textContent")
    found = [a.get_dom_attribute("href") for a in driver.find_elements("css selector", "article li a")]
    assert found[:2] == ["scenarios/storm.html", "reference/models/services.graph.html"], (
        "L10.04 is not built"
    )
    assert all((book[0] / urldefrag(address).url).is_file() for address in found)
    assert len(found) > 15 and not [address for address in found if "/source/" in address]
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]


@pytest.mark.release
def test_prose_cells_are_hidden_and_code_is_shown(book, pages):
    text = pages[book[0] / "lessons/00_start_here/01_run_sweep_plot.html"].text
    assert "lesson.guess" not in re.sub(r"<[^>]+>", "", text)
    assert "The leader crashes" in text and "election_spread" in text
    assert text.index('<div class="distlab-scene') < text.index('<div class="highlight')


def test_only_changed_lessons_are_executed(tmp_path, monkeypatch):
    """What is kept of a lesson is found as long as source, neighbours and package are the same."""
    pytest.importorskip("nbformat", reason="optional: nbformat is not installed")
    import shelf as library

    monkeypatch.delenv("DISTLAB_FAST", raising=False)
    home, package = tmp_path / "home", tmp_path / "package"
    (package / "cli").mkdir(parents=True)
    (package / "a.py").write_text("1")
    (package / "cli/run.py").write_text("1")

    def key(names=("L00.01", "L00.02")):
        entries = library.gather(ROOT / "notebooks", home, list(names), CURRICULUM)
        return library.Shelf(tmp_path, home, CURRICULUM, package), entries[0]

    shelf, entry = key()
    first = shelf.key(entry)
    (package / "cli/run.py").write_text("2")
    shelf, entry = key()
    assert shelf.key(entry) == first
    assert key(["L00.01"])[0].key(entry) != first, "a link to the next lesson appears or goes"
    shelf, entry = key()
    notebook = home / entry["path"]
    notebook.write_text(notebook.read_text().replace("seed=", "seed=1"))
    assert shelf.key(entry) != first
    (package / "a.py").write_text("2")
    shelf, entry = key()
    assert shelf.key(entry) != first
    shelf.place(entry).write_text(json.dumps({"cells": []}))
    assert shelf.fill([entry]) == 0, "it is there already"
    with pytest.raises(ValueError, match="has no picture"):
        library.picture(shelf.place(entry), "guess")


@pytest.mark.browser
@pytest.mark.release
def test_the_map_works_in_a_browser_without_a_network(book, driver):
    driver.get((book[0] / "map.html").as_uri())
    row = driver.find_element("id", LESSON)
    assert "cs-open" in row.get_attribute("class")
    row.find_element("css selector", "a").click()
    panel = driver.find_element("css selector", ".cs-panel")
    assert "What happens when a server crashes?" in panel.text and "Latency vs throughput" in panel.text
    panel.find_element("css selector", "input").click()
    assert "cs-done" in row.get_attribute("class")
    driver.get((book[0] / "gallery.html").as_uri())
    wait(driver, "document.querySelector('.bk-card img').naturalWidth > 500")
    fetched = "return performance.getEntriesByType('resource').map(e => e.name)"
    assert all(name.startswith("file:") for name in driver.execute_script(fetched))
    assert not [entry for entry in driver.get_log("browser") if entry["level"] == "SEVERE"]


@pytest.mark.browser
@pytest.mark.release
def test_pages_are_accessible_in_both_themes_and_fit_a_phone(request, driver):
    """A page of each kind; `make check-site` names a built site, and then all of its pages are tried."""
    if site := os.environ.get("DISTLAB_SITE"):
        folder, patterns = Path(site).resolve(), os.environ.get("DISTLAB_SITE_PAGES", "").split()
    else:
        folder, patterns = request.getfixturevalue("book")[0], KINDS
    paths = sorted(path for pattern in patterns or ["**/*.html"] for path in folder.glob(pattern))
    # `make site` adds JupyterLite, which starts only from a server; test_lite.py drives it.
    paths = [path for path in paths if not path.is_relative_to(folder / "notebook")]
    assert len(paths) >= max(len(patterns), 1), f"expected pages in {folder}"
    found = review(driver, folder, paths)
    if found:
        pytest.fail(found, pytrace=False)


@pytest.mark.browser
@pytest.mark.release
def test_the_keyboard_reaches_the_text_the_theme_and_the_contents(book, driver):
    address = (book[0] / "services.html").as_uri()
    pretend(driver, 1200)
    driver.get(address)
    assert tab_to(driver, "main *") < 30
    press(driver, "\ue014")  # the right arrow belongs to players and sliders
    assert driver.current_url == address
    pretend(driver, 390)
    driver.get(address)
    assert driver.find_element("css selector", ".dl-bar [aria-current]").text == "Manual"
    tab_to(driver, ".dl-switch")
    press(driver, "\n")
    assert driver.execute_script("return getComputedStyle(document.documentElement).colorScheme") == "dark"
    press(driver, "\n\t\n\tbulkhead\n")  # light again, open the contents, and search
    driver.implicitly_wait(60)
    assert driver.find_element("css selector", "#search-results li a").is_displayed()
    driver.implicitly_wait(0)
    pretend(driver, 1200)


@pytest.mark.parametrize("name", ["front", "lite"])
def test_a_part_that_is_built_alone_finds_its_modules(name):
    subprocess.run([sys.executable, "-c", f"import {name}"], cwd=ROOT / "site", check=True)
