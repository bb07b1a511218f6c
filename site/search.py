"""Build the index for search.js: cards, lessons, models, terms and the manual's sections.

Lessons, models and terms have the texts and the weights that `dl.find` gives them.
"""

from __future__ import annotations

import json
import re
import textwrap
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import contents
from card import cards

from distlab._base import curriculum, syllabus
from distlab._find import index
from distlab._find.index import ALIAS, NAME, PROSE, RELATED, Texts
from distlab._find.search import PART
from distlab._inputs.model import find
from distlab._live import listing
from distlab._stage import script
from generate import addresses

HERE = Path(__file__).resolve().parent
NOTEBOOKS = HERE.parent / "notebooks"
# Pages whose headings are API or command names: the kind of result, and the prefix that users type.
NAMES = {"reference/python": ("Python", "dl."), "reference/commands": ("Command", "distlab ")}
# Extra search terms for pages and sections, which readers may use instead of the words in the heading.
OTHER_NAMES = {
    "tutorial": "getting started, get started, quick start, quickstart, first steps, hello world",
    "install": "pip install, download, Jupyter, JupyterLab, requirements",
    "your_model": "SimPy, Monte Carlo, custom model, write my own simulation, Python function",
    "scripts#in-a-script": "pandas, DataFrame, save results to CSV, export to CSV",
    "teaching": "teacher, instructor, students, classroom",
    "teaching#grade-the-tasks": "grade homework, assignments, autograder",
    "course": "semester, curriculum",
    "plots#labels-slides-and-matplotlib": "slides",
    "reference/c_library#install-and-link": "libdistlab, CMake, pkg-config",
    "reference/commands": "command line, CLI",
    "reference/platforms": "Linux, macOS, Windows",
    "reference/python": "Python API, API reference",
}
# Pages that have no source in docs/.
OVERVIEWS = [
    ("changelog.html", "Changelog", "Changed results and upgrade steps."),
    ("lessons/index.html#syllabus", "Syllabus", "The lessons as a course on reliability or on algorithms."),
    ("lessons/index.html#laboratories", "Laboratories", "The laboratories of the course."),
    ("map.html", "Skill map", "Which lesson builds on which."),
    ("terms.html", "Glossary", "The terms that the lessons define."),
    ("playground/index.html", "Playground", "All models, with every parameter as a control."),
]
# The maximum length, in characters, of the description below a search result.
ABOUT_MAX = 170


class Page(NamedTuple):
    """A searchable page. It corresponds to the type `Page` in search.js."""

    kind: str
    address: str
    title: str
    about: str
    places: Texts
    model: str = ""
    lesson: str = ""


def _course(texts_by_entry: dict[index.Entry, list[tuple[float, str]]]) -> Iterator[Page]:
    """Yield a page for each scenario card, lesson and term."""
    texts = {
        entry.name: entry_texts for entry, entry_texts in texts_by_entry.items() if entry.kind == "lesson"
    }
    for card in cards():
        topic, question, intro, lesson = (card.written[k] for k in ("topic", "question", "intro", "lesson"))
        places = [(NAME, topic), (ALIAS, card.name), (RELATED, question), (PROSE, intro)]
        address = f"scenarios/{card.name}.html"
        yield Page("Scenario", address, question, intro, places, card.model.name, lesson)
    for name, lesson_entry in syllabus.notebooks(NOTEBOOKS).items():
        address, title = (
            f"{contents.page_of(lesson_entry)}.html",
            f"{syllabus.label(lesson_entry)} {lesson_entry['title']}",
        )
        places = [(NAME, name), *texts[name]]
        yield Page(
            "Lesson",
            address,
            title,
            lesson_entry["question"],
            places,
            *lesson_entry.get("models", [])[:1],
            lesson=name,
        )
    for key, term in curriculum.glossary(NOTEBOOKS).items():
        address = f"terms.html#term-{key.replace('_', '-')}"
        yield Page("Term", address, term["name"], term["definition"], [(ALIAS, term["name"])])


def _models(texts_by_entry: dict[index.Entry, list[tuple[float, str]]]) -> Iterator[Page]:
    """Yield a page for each model, which is also found by its presets, parameters and metrics."""
    places = defaultdict(list)
    for entry, texts in texts_by_entry.items():
        if entry.kind == "model":
            heading = listing.words(find(entry.name))["heading"]
            places[entry.name] += [(NAME, entry.name), (NAME, heading), *texts]
        elif entry.kind == "preset":
            places[entry.models[0]].append((ALIAS, entry.name))
        elif entry.kind in ("parameter", "metric"):
            places[entry.models[0]] += [(PART, text) for weight, text in texts if weight > PROSE]
    for name, texts in places.items():
        yield Page("Model", f"reference/models/{name}.html", name, find(name).title, texts, name)


def _manual(manual: addresses.Manual) -> Iterator[Page]:
    for address, title, about in OVERVIEWS:
        yield Page("Page", address, title, about, [(NAME, title)])
    if missing := [address for address in OTHER_NAMES if not manual.has(address)]:
        raise LookupError(f"OTHER_NAMES lists addresses that are not in the manual: {', '.join(missing)}")
    other_names = {address: names.split(", ") for address, names in OTHER_NAMES.items()}
    for page, headings in manual.pages.items():
        if page == "index" or page.startswith("reference/models/"):
            continue
        top = next(iter(headings.values()))
        kind = "Reference" if page.startswith("reference/") else "Guide"
        for slug, heading in headings.items():
            address, title = manual.on_site(f"{page}#{slug}"), heading.title
            paragraphs = (addresses.plain(part).strip() for part in heading.text.split("\n\n"))
            about = next((part for part in paragraphs if part[:1].isalnum()), "")
            others = [
                (NAME, term) for term in other_names.get(page if heading is top else f"{page}#{slug}", [])
            ]
            if heading is top:
                places = [(NAME, title), (NAME, page.rpartition("/")[2]), *others]
                places.append((RELATED if about.endswith("?") else PROSE, about))
                yield Page(kind, address, title, about, places)
            elif page in NAMES and heading.level > 2:
                name, (label, prefix) = title.removesuffix(" (class)"), NAMES[page]
                members = re.findall(r"^(?:- \*\*`|\| `--)([\w-]+)", heading.text, re.MULTILINE)
                places = [(NAME, name), (PROSE, about), *((PART, f"{name} {term}") for term in members)]
                yield Page(label, address, prefix + name, about, places)
            # There are many C declarations, so they are found only by name.
            elif title.lower().startswith("dlab_"):
                yield Page("C", address, title, "", [])
            elif title.startswith("distlab/") and heading.level > 2:  # a header that is listed, not printed
                yield Page(kind, address, f"{top.title}: {title}", about, [(RELATED, title)])
                for name in re.findall(r"`(dlab_\w+)`", heading.text.rpartition(")")[2], re.IGNORECASE):
                    yield Page("C", address, name, "", [])
            else:
                places = [(RELATED, title), (PROSE, top.title), *others]
                yield Page(kind, address, f"{top.title}: {title}", about, places)


def pages(manual: addresses.Manual) -> list[Page]:
    """Return all searchable pages, assuming that the site has every lesson."""
    texts_by_entry = index.current().texts_by_entry()
    return [*_course(texts_by_entry), *_models(texts_by_entry), *_manual(manual)]


def arguments(listed: list[Page]) -> str:
    """Return the arguments of `SiteSearch` in search.js, as JavaScript source."""
    packed = []
    for page in listed:
        places = defaultdict(list)
        for weight, text in dict.fromkeys(page.places):
            places[round(weight, 2)].append(text)
        about = textwrap.shorten(page.about, ABOUT_MAX, placeholder=" …")
        packed.append(page._asdict() | {"about": about, "places": list(places.items())})
    return json.dumps([packed, listing.vocabulary(), RELATED], separators=(",", ":"))[1:-1]


def write(folder: Path, manual: addresses.Manual) -> None:
    """Write the search script with its data inline, because a page opened from disk cannot fetch files."""
    present = [
        page if (folder / page.address.partition("#")[0]).is_file() else page._replace(address="")
        for page in pages(manual)
    ]
    code = f"(() => {{\n{script.bundle('search', HERE)}\nshowBest({arguments(present)});\n}})();\n"
    (folder / "_static/best-matches.js").write_text(code, encoding="utf-8")
