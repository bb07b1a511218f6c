"""The front page of the site and its cards. `python site/front.py FOLDER` writes only these."""

from __future__ import annotations

import json
import re
import shutil
import sys
import tomllib
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import card_page
import contents
import course
import lite
from card import Card, cards
from card_page import tile, tiles

import distlab as dl
from distlab._base import syllabus
from distlab._base.curriculum import assignments
from distlab._markup import look
from distlab._markup.markup import escape
from distlab._pages import cores
from distlab._stage import page, script
from distlab._stage.opening import design_of
from distlab._stage.scene import Scene
from distlab._stage.source import model_run
from distlab.lesson import _sources

ROOT = Path(__file__).resolve().parents[1]
TITLE = "Watch a system work. Then break it."
# Until the first click, the player shows nothing that would distract from it.
PLAIN = (
    ".player:not(.broken) :is(.hand, .bar .choice), footer :is(.all, .keys, .about button) { display: none; }"
)
TOOLS = [
    (
        "playground/index.html",
        "All {models} models",
        "Every parameter as a control, with curves and intervals.",
    ),
    (
        "playground/check.html",
        "Check your own history",
        "Is it linearizable? The file stays on your machine.",
    ),
    ("whatif.html", "What if?", "Your service beside changed variants of it, from your measurements."),
    ("real.html", "How close to the real thing?", "The models beside etcd, PostgreSQL, Kafka and others."),
    ("teaching.html", "Teach a class", "Hand out the lessons, and grade what comes back."),
    ("manual.html", "The manual", "Install it, sweep from Python, or call the core from C."),
]


def cluster() -> Scene:
    """Raft without a fault, in a run that is long enough for several."""
    model = dl.consensus.raft
    design = design_of(model) or {}
    example = design["example"] | {"controls": [], "own_faults": False, "window": [0.5, 2.0]}
    given = example["set"] | {"duration": 8}
    return Scene(model_run(model, example["seed"], given), design, None, example)


def _still(card: Card, scene: Scene) -> str:
    """The picture of a card. It takes its colours from the page, and so follows the theme."""
    drawn = json.loads(scene._stills.call("cover", scene._time_of(card.written["scene"]["still"]), "scene"))
    bare = re.sub(r"<title>.*?</style>", "", drawn, flags=re.DOTALL)
    return f'<div class="still" aria-hidden="true">{bare}</div>'


def _way(title: str, lessons: list[dict[str, Any]]) -> str:
    """A way through the course, with two of its questions."""
    size = f"{len(lessons)} lessons · {sum(lesson['minutes'] for lesson in lessons) / 60:.0f} h"
    asked = " ".join(lessons[k * len(lessons) // 3]["question"] for k in (1, 2))
    return tile(f"lessons/index.html#{course.way_anchor(title)}", title, size, escape(asked))


def _course(curriculum: dict[str, Any]) -> str:
    lessons = {entry["id"]: entry for entry in curriculum["lesson"]}
    ways = [
        _way(title, [lessons[name] for name in contents.way(text, list(lessons))])
        for title, text in curriculum["ways"].items()
    ]
    return (
        '<h2 id="course">The course</h2><p class="lead" id="what-do-you-want-to-know">'
        f"In each of {len(lessons)} lessons you watch a mechanism, guess, measure, and solve a task. "
        f'Choose a way through them.</p>{tiles(ways)}<p class="more">'
        '<a href="lessons/index.html">A tour in 90 minutes</a> · '
        '<a href="lessons/index.html#syllabus">The syllabus</a> · '
        '<a href="lessons/index.html#laboratories">Laboratories</a> · '
        '<a href="lessons/index.html#chapters">All lessons</a> · <a href="map.html">The skill map</a></p>'
    )


def _blank_notebook(folder: Path) -> str:
    """The way to a notebook, if the site has them."""
    if not (folder / lite.HOME).is_dir():
        return ""
    return (
        '<h2 id="notebook">Your own experiment</h2><p class="lead">Python and all models run in your '
        f"browser, with nothing to install. {lite.UNTESTED}</p>"
        f'<p><a class="dl-button" href="{lite.address(lite.BLANK)}">Open a blank notebook</a></p>'
    )


def load_curriculum() -> dict[str, Any]:
    """curriculum.toml, with what each lesson says about itself, and the syllabus.

    Laboratories and stages stand beside the lessons of their chapter, so the site treats them as extras.
    """
    written = tomllib.loads((ROOT / "notebooks/curriculum.toml").read_text(encoding="utf-8"))
    return written | {
        "lesson": list(_sources.lessons(ROOT / "notebooks").values()),
        "extra": [*written["extra"], *assignments(ROOT / "notebooks").values()],
        "syllabus": syllabus.units(ROOT / "notebooks"),
    }


def write(folder: Path, anchors: Sequence[str] = ()) -> None:
    """Write index.html and the cards. Links to index.html with one of these anchors go on to the manual."""
    curriculum = load_curriculum()
    for inner in ("_static", "scenarios"):
        (folder / inner).mkdir(parents=True, exist_ok=True)
    lessons, shown = {entry["id"]: entry for entry in curriculum["lesson"]}, []
    site, found = card_page.Site(folder), cards()
    for card, following in zip(found, found[1:] + found[:1], strict=True):
        written, lesson = card.written, lessons[card.written["lesson"]]
        address = f"{contents.page_of(lesson)}.html"
        if not (folder / address).is_file():  # a site with only some lessons
            address = "lessons/index.html"
        scene = card.scene()
        card_page.write(site, card, scene, (address, lesson["title"]), following)
        about, still = escape(written["intro"]), _still(card, scene)
        shown.append(tile(f"scenarios/{card.name}.html", written["question"], written["topic"], about, still))
    tools = [tile(address, title.format(models=len(dl.models())), "", text) for address, title, text in TOOLS]
    body = (
        f"{look.site_bar('')}<main><h1>{card_page.headline(TITLE)}</h1>"
        '<p class="lead">These five servers run Raft in your browser: '
        "<b>click the leader to crash it.</b></p>"
        f'{card_page.scene_place(TITLE)}<h2 id="scenarios">Scenarios</h2>'
        '<p class="lead">Each is a simulation that you can steer, with a few controls and a task.</p>'
        f'{tiles(shown, "wide")}{_course(curriculum)}{_blank_notebook(folder)}<h2 id="tools">The tools</h2>'
        f'<p class="lead">The same engine answers questions about your own system.</p>{tiles(tools)}</main>'
        + card_page.stage(cluster(), site, "", PLAIN, "door.openDoor", page.embedded(list(anchors)))
    )
    stage = script.style("stage")
    css = stage[stage.index(".stage {") :] + script.style("front", card_page.SCRIPTS)
    text = look.document("distlab: a laboratory for distributed systems", css, body)
    (folder / "index.html").write_text(text, encoding="utf-8")


def finish(folder: Path) -> None:
    """Put the front page before the pages that Sphinx has written."""
    manual = folder / "manual.html"
    if cores.available():
        write(folder, re.findall(r'<section id="([^"]+)"', manual.read_text(encoding="utf-8")))
    else:
        shutil.copy2(manual, folder / "index.html")
        print("The site has no scenarios and no playground: `make page-core` builds the core for them.")


if __name__ == "__main__":
    write(Path(sys.argv[1]))
    print(f"open {Path(sys.argv[1]) / 'index.html'}")
