"""The pages made from notebooks/curriculum.toml: lessons by chapter, gallery, skill map, topics, terms."""

from __future__ import annotations

import html
import re
from typing import Any

import course

from distlab._base import syllabus
from generate import markdown

CHOICES = """\
Take the tour, follow a [syllabus](#syllabus), rebuild an outage in a [laboratory](#laboratories), or choose
your own way on the [skill map](../map.md).
"""
SYLLABUS = """\
## Syllabus

Choose one of two courses, each with twelve weeks of lessons and readings. The hours are estimates, without
the readings. Teachers can [hand out a week](../course.md).
"""
LABORATORIES = """\
## Laboratories

Each rebuilds a published outage with numbers of your own. Watch it happen, find its tipping point, and change
the system so that it survives.
"""
PROJECT = """\
## Project

Write the nodes yourself, in Python. Three stages lead from a broadcast to a store that runs on your own Raft.
"""
WAYS = """\
## Ways through the course

Each way is a selection of lessons for one purpose. The [skill map](../map.md) shows the shortest way to any
lesson, and lets you mark what you have completed.
"""


def cover_of(entry: dict[str, Any]) -> str:
    """Return the file name of a lesson's gallery picture: an SVG of its first walk."""
    return f"{entry['id']}.svg"


def page_of(entry: dict[str, Any]) -> str:
    """Where a lesson's page is, from the root of the book, without its suffix."""
    return "lessons/" + entry["path"].removesuffix(".ipynb")


def chapter_of(entry: dict[str, Any]) -> int:
    return int(entry["path"][:2])


def by_chapter(curriculum: dict[str, Any]) -> list[tuple[dict[str, Any], list[dict[str, Any]]]]:
    lessons: dict[int, list[dict[str, Any]]] = {}
    for lesson in curriculum["lesson"]:
        lessons.setdefault(chapter_of(lesson), []).append(lesson)
    return [(chapter, lessons.get(chapter["number"], [])) for chapter in curriculum["chapter"]]


def way(text: str, ids: list[str]) -> list[str]:
    """Expand a list of lesson ids and ranges, such as "L01.09 L06.01-L06.08", into single ids."""
    spans = [word.split("-") for word in text.split()]
    return [name for span in spans for name in ids[ids.index(span[0]) : ids.index(span[-1]) + 1]]


def escaped(text: str) -> str:
    """Plain text as one line of Markdown."""
    return re.sub(r"([*_<>\[\]`])", r"\\\1", " ".join(text.split()))


def raw(body: str) -> str:
    return f"```{{raw}} html\n{body}\n```\n"


def toctree(pages: list[str], *options: str) -> str:
    return "```{toctree}\n" + "".join(f":{o}\n" for o in options) + "\n" + "\n".join(pages) + "\n```\n"


def groups(index: str) -> dict[str, dict[str, str]]:
    """The guides as docs/index.md groups them: heading -> page without its suffix -> title."""
    guides = {}
    for section in index.split("\n## ")[1:]:
        rows = re.findall(r"^\| \[(.+?)\]\((\S+)\.md\) \|", section, re.MULTILINE)
        guides[section.partition("\n")[0]] = {page: title for title, page in rows}
    return guides


def navigation(index: str) -> str:
    """Return the sidebar: the groups of docs/index.md, with "Learn" as the second, and the changelog."""
    first, *others = [
        (heading, [f"{title} <{page}>" for page, title in pages.items()])
        for heading, pages in groups(index).items()
    ]
    sections = dict([first, ("Learn", ["map", "gallery", "lessons/index", "topics", "terms"]), *others])
    if "(changelog.md) |" not in index:
        others[-1][1].append("Changelog <changelog>")
    return "".join(
        toctree(pages, "hidden:", f"caption: {heading}", "maxdepth: 1") for heading, pages in sections.items()
    )


class Book:
    """Builds the course pages from the curriculum and the list of lessons that are in this book."""

    def __init__(
        self, curriculum: dict[str, Any], entries: list[dict[str, Any]], models: dict[str, str]
    ) -> None:
        self.curriculum, self.entries, self.models = curriculum, sorted(entries, key=chapter_of), models
        self.lesson = {entry["id"]: entry for entry in curriculum["lesson"]}
        self.extra = {entry["id"]: entry for entry in curriculum.get("extra", [])}
        self.units: dict[str, syllabus.Unit] = curriculum["syllabus"]
        self.here = {entry["id"] for entry in entries}

    def link(self, name: str, title: bool = True) -> str:
        """Return a Markdown link to a lesson or extra, or plain text if it is not in this book."""
        entry = self.extra.get(name) or self.lesson[name]
        words = f"{syllabus.label(entry)} {escaped(entry['title'])}" if title else name
        return f"[{words}]({page_of(entry)}.ipynb)" if name in self.here else words

    def listed(self, entry: dict[str, Any]) -> course.Lesson:
        facts = [entry[key] for key in ("id", "title", "question", "level", "minutes", "needs")]
        page = f"{page_of(entry)}.html" if entry["id"] in self.here else ""
        facts += [entry.get("terms", []), page, syllabus.label(entry), entry.get("kind", "")]
        return course.Lesson._make(facts)

    def steps(self, unit: syllabus.Unit) -> list[course.Lesson]:
        entries = self.lesson | self.extra
        return [
            self.listed(entries[name] | {"minutes": time}) for name, time in unit.minutes(entries).items()
        ]

    def plan(self, first: course.Lesson | None) -> list[str]:
        """The sections on the tour, the syllabi, the laboratories and the project."""
        tour, *weeks = self.units.values()
        syllabi = []
        for plan, own_weeks in syllabus.weeks_by_syllabus(weeks).items():
            folds = "".join(course.week(week, self.steps(week)) for week in own_weeks)
            syllabi.append(f"### {plan.title}\n\n{plan.about}\n")
            syllabi.append(raw(f'<div class="cs cs-card cs-weeks">{folds}</div>'))

        def tiles(kind: str) -> str:
            due = {step.id: step for week in weeks for step in self.steps(week) if step.kind == kind}
            items = [
                course.assignment(step, [week for week in weeks if name in week.steps])
                for name, step in due.items()
            ]
            return raw(f'<ul class="cs cs-tiles cs-{kind}s">{"".join(items)}</ul>')

        return [
            f"## {tour.title}\n\n{tour.about}\n",
            raw(course.tour(self.steps(tour), first)),
            SYLLABUS,
            *syllabi,
            LABORATORIES,
            tiles("lab"),
            PROJECT,
            tiles("project"),
        ]

    def chapters(self) -> list[course.Chapter]:
        chapters = []
        for chapter, lessons in by_chapter(self.curriculum):
            extras = [e for e in self.extra.values() if chapter_of(e) == chapter["number"]]
            listed = [self.listed(entry) for entry in [*lessons, *extras]]
            chapters.append(course.Chapter(chapter["number"], chapter["title"], chapter["arc"], listed))
        return chapters

    def lessons(self) -> str:
        """Return the course page: the plan, the learning paths, and the lessons' questions by chapter."""
        chapters = [chapter for chapter in self.chapters() if any(e.page for e in chapter.lessons)]
        ready = [e for chapter in chapters for e in chapter.counted if e.page]
        count = f"{len(ready)} of the" if len(ready) < len(self.lesson) else "all"
        head = (
            "(lessons)=\n# Course\n\nEach lesson answers one question: you watch a system work, make a "
            "prediction, then run a simulation and compare."
        )
        parts = [
            f"{head} This book has {count} {len(self.lesson)} lessons. {CHOICES}",
            raw(course.assets()),
            *self.plan(ready[0] if ready else None),
            WAYS,
            raw(f'<div class="cs cs-card cs-ways">{"".join(map(self.way, self.curriculum["ways"]))}</div>'),
            "## Chapters\n",
            raw(course.overview(chapters)),
        ]
        for chapter in chapters:
            parts.append(f"## {chapter.number} {chapter.title}\n\n{chapter.arc}\n")
            parts.append(raw(course.questions(chapter)))
        pages = [page_of(e).removeprefix("lessons/") for e in self.entries]
        return "\n".join([*parts, toctree(pages, "hidden:")])

    def way(self, title: str) -> str:
        names = way(self.curriculum["ways"][title], list(self.lesson))
        outside = sorted({need for name in names for need in self.lesson[name]["needs"]} - set(names))
        return course.way(title, *([self.listed(self.lesson[n]) for n in part] for part in (names, outside)))

    def gallery(self) -> str:
        """Highlights, a picture for each model, and the question of each lesson with its possible answers."""
        parts = ["# Gallery\n\nThe models, each drawn by the line of Python on its page, and the lessons.\n"]
        parts.append(self.highlights())
        models = "\n".join(
            self._card(f"reference/models/{name}", f"{name}.png", title, name)
            for name, title in self.models.items()
        )
        parts.append("\n## Models\n\n" + raw(f'<div class="bk-cards">\n{models}\n</div>'))
        for chapter, lessons in by_chapter(self.curriculum):
            included = [e for e in lessons if e["id"] in self.here]
            if included:
                cards = "\n".join(map(self.card, included))
                parts.append(f"\n## {chapter['title']}\n\n" + raw(f'<div class="bk-cards">\n{cards}\n</div>'))
        return "".join(parts)

    def highlights(self) -> str:
        """Return the gallery's section of highlighted results."""
        cards = "\n".join(
            self._card(page_of(entry), f"{name}-result.png", shown["title"], f"{name} {entry['title']}")
            for name, shown in self.curriculum["highlights"].items()
            if name in self.here and (entry := self.lesson[name])
        )
        head = (
            "\n## Highlights\n\nThese pictures show results. To make your own prediction first, "
            "start from the [list of lessons](lessons/index.md).\n\n"
        )
        return head + raw(f'<div class="bk-cards">\n{cards}\n</div>') if cards else ""

    def card(self, entry: dict[str, Any]) -> str:
        title = f"{entry['id']} {entry['title']}"
        return self._card(page_of(entry), cover_of(entry), entry["question"], title)

    @staticmethod
    def _card(page: str, picture: str, head: str, title: str) -> str:
        head, title = html.escape(head), html.escape(title)
        return (
            f'<a class="bk-card" href="{page}.html">'
            f'<img loading="lazy" src="_static/gallery/{picture}" alt="{title}">'
            f'<span class="bk-question">{head}</span><span class="bk-title">{title}</span></a>'
        )

    def topics(self, titles: dict[str, str]) -> str:
        """Return the page that lists lessons by topic. Topics with the same title share a row."""
        lessons_by_topic: dict[str, list[str]] = {}
        for entry in self.curriculum["lesson"]:
            for tag in entry["topics"]:
                lesson_ids = lessons_by_topic.setdefault(titles[tag], [])
                if entry["id"] not in lesson_ids:
                    lesson_ids.append(entry["id"])
        rows = [
            [escaped(title[0].upper() + title[1:]), ", ".join(map(self.link, names))]
            for title, names in sorted(lessons_by_topic.items(), key=lambda item: item[0].lower())
        ]
        return (
            "# Topics\n\nThe lessons on each topic. The topics are those of five published curricula."
            "\n\n" + markdown.table(["topic", "lessons"], rows) + "\n"
        )

    def terms(self, glossary: dict[str, Any]) -> str:
        """The glossary, with the lessons that teach or use each term."""
        lessons_by_term: dict[str, list[str]] = {}
        for entry in self.curriculum["lesson"]:
            for term in entry["terms"]:
                lessons_by_term.setdefault(term, []).append(entry["id"])
        parts = ["# Glossary\n\nThe terms that the lessons teach or use.\n"]
        for key, term in glossary.items():
            unit = f" Unit: {term['unit']}." if term.get("unit", "1") != "1" else ""
            lessons = ", ".join(
                self.link(name, title=name in self.here) for name in lessons_by_term.get(key, [])
            )
            see = ", ".join(
                f"[{escaped(glossary[k]['name'])}](#term-{k.replace('_', '-')})" for k in term.get("see", [])
            )
            parts.append(
                f"\n(term-{key.replace('_', '-')})=\n"
                f"**{escaped(term['name'])}.** {escaped(term['definition'])}{unit}\n"
                f"{f'See {see}. ' if see else ''}Lessons: {lessons}.\n"
            )
        return "".join(parts)

    def map(self) -> str:
        """Return the skill map: all lessons by chapter, and the path to the one that the reader chooses."""
        return (
            "# Skill map\n\nChoose a lesson to see the shortest way to it. Mark "
            "the lessons that you have completed, and the map shows what you can take next. The marks stay "
            "in this browser.\n\n" + raw(course.assets() + course.skill_map(self.chapters()))
        )
