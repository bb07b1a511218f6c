"""The results of `dl.find`, each with a line of Python to try, shown as text or HTML."""

from __future__ import annotations

import functools
import itertools
import json
import re
import textwrap
from collections.abc import Callable, Iterator, Sequence
from typing import overload

from distlab._base import curriculum, editions, shared_words, units
from distlab._base.checks import short
from distlab._base.descriptors import Field
from distlab._find import enabling_settings, lesson_links
from distlab._find.index import OWN_MODEL, Entry
from distlab._inputs.model import find
from distlab._markup import markup

KINDS = ("function", "model", "parameter", "metric", "preset", "policy", "lesson", "term")
HEADINGS = {"function": "Your own model", "term": "Glossary", "policy": "Your own policy"}
WIDTH, TEXT_MAX = 100, 96  # characters of a line, and of a hit's name and description
COPY_LESSONS = "Lessons are notebooks. To copy them into a folder, run: python -m distlab notebooks lessons"
ADVICE = 'Try fewer or more general words, such as "retry", "quorum" or "cache", or the name of a product.'
NO_MODEL_FITS = "If no model fits, any Python function is one:"
OWN_MODEL_LINE = (
    'dl.sweep(lambda random, n=1: {"slowest": max(random.expovariate(1) for _ in range(n))}, n=[1, 10, 100])'
)


def _write_start_call(name: str) -> str:
    """Return the call that starts a lesson, with the edition that is installed."""
    numbers = (editions.number_in(edition.code) for edition in editions.installed(name))
    return f'dl.lesson.start("{name}", edition={next(numbers, None) or 1})'


class Hit:
    """One thing that ``dl.find`` found.

    Attributes
    ----------
    kind : str
        "model", "parameter", "metric", "preset", "policy", "lesson" or "term"; or "function" for a model of
        your own.
    name : str
        Of a lesson, its id.
    model : str or None
        The name of the model that it belongs to, or of a lesson's main model.
    text : str
        Its title, description or definition.
    """

    def __init__(self, entry: Entry, words: frozenset[str]) -> None:
        self.kind = entry.kind
        self.name = entry.name
        self.text = entry.text
        self.model = entry.models[0] if entry.models else None
        self._place = entry.place
        self._words = words

    @functools.cached_property
    def line(self) -> str:
        """A line of Python to start from, after ``import distlab as dl``.

        For a parameter it is a run that changes it and sets the switches under which it applies.
        """
        if self.kind == "function":
            return OWN_MODEL_LINE
        if self.kind == "term":
            return f'dl.find({_literal(self.name)}, kind="lesson")'
        if self.kind == "lesson":
            can_be_started = curriculum.kind(self._place) != "extra"
            return _write_start_call(self.name) if can_be_started else f"dl.find({_literal(self.text)})"
        if self.kind == "policy":
            return f"help(dl.policies.{self.name})"
        if self.kind == "preset":
            return f'dl.run(dl.preset("{self.name}"))'
        run = f'dl.run("{self.model}"'
        if self.kind == "model":
            return find(self.name).example or f"{run})"
        if self.kind == "metric":
            return f'{run})["{self._column}"]'
        if self._setting is None:
            return f'dl.models()["{self.model}"].field("{self.name}")'
        return run + "".join(f", {name}={_literal(value)}" for name, value in self._setting.items()) + ")"

    @property
    def _column(self) -> str:
        return find(str(self.model)).column(self.name).name

    @functools.cached_property
    def _setting(self) -> enabling_settings.Setting | None:
        return enabling_settings.setting_for(find(str(self.model)), self.name, self._words)

    @property
    def _title(self) -> str:
        if self.kind in ("parameter", "metric", "preset"):
            return f"{self.name} of {self.model}"
        return f"{self.name} ({self._place})" if self.kind == "lesson" else self.name

    @property
    def _brief(self) -> str:
        """The first sentence of the description; all of it for a lesson and for a function."""
        if self.kind in ("lesson", "function"):
            return self.text
        sentence = re.split(r"(?<=\w\w|.[)`%])\. ", self.text)[0].rstrip(".")
        return textwrap.shorten(sentence, max(TEXT_MAX - len(self._title), 60), placeholder=" ...")

    @property
    def _condition(self) -> str:
        applies = find(str(self.model)).field(self.name).applies if self.kind == "parameter" else None
        return f" (applies if {applies})" if applies and self._setting is None else ""

    @property
    def _names(self) -> list[str]:
        """For a model, sentences with what a first call needs: its shared words and its main parameters."""
        if self.kind != "model":
            return []
        model = find(self.name)
        main = ", ".join(_describe_parameter(model.field(name)) for name in model.essentials)
        sentences = [shared_words.describe_words(model._about), f"Main parameters: {main}." if main else ""]
        return [sentence for sentence in sentences if sentence]

    def _html(self, link: str | None) -> str:
        """One line, which unfolds to the whole description and the code."""
        name = markup.escape(self.name)
        brief = markup.prose(self._brief.replace(" ...", "…"))
        owner = "" if self.kind == "lesson" else markup.escape(self._title.removeprefix(self.name))
        head = f"<b>{name}</b><span class=q>{owner}</span>: {brief}"
        full_text = self._place if self.kind == "lesson" else self.text.rstrip(".") + self._condition
        details = "" if full_text == self._brief else markup.quiet(markup.prose(full_text))
        details += "".join(markup.quiet(markup.escape(sentence)) for sentence in self._names)
        head = f'<a href="{link}">{head}</a>' if link else head
        return f"<details><summary>{head}</summary>{details}<p>{markup.statement(self.line)}</p></details>"

    def __repr__(self) -> str:
        return f"<distlab hit: {self.kind} {self._title}>"


def _describe_parameter(field: Field) -> str:
    """Return a parameter's name with its default, or for a choice with all its values."""
    if field.type == "table":
        return f"{field.name} (a table)"
    if field.type == "choice":
        choices = dict.fromkeys([field.default, *field.choices] if field.default else field.choices)
        return f"{field.name} ({'|'.join(choices)})"
    return f"{field.name} ({units.value_text(field.default, field)})"


def _literal(value: object) -> str:
    return json.dumps(value, ensure_ascii=False) if isinstance(value, str) else repr(value)


class Hits(Sequence[Hit]):
    """The hits of ``dl.find``: by kind, the best of each kind first. Notebooks display them as a table."""

    def __init__(self, hits: Sequence[Hit], text: str, notes: Sequence[str], more: int) -> None:
        self._hits = tuple(hits)
        self._text = text
        self._notes = list(notes)
        self._more = more

    @property
    def names(self) -> list[str]:
        """The names of the hits."""
        return [hit.name for hit in self]

    def __len__(self) -> int:
        return len(self._hits)

    @overload
    def __getitem__(self, key: int) -> Hit: ...
    @overload
    def __getitem__(self, key: slice) -> Sequence[Hit]: ...
    def __getitem__(self, key: int | slice) -> Hit | Sequence[Hit]:
        return self._hits[key]

    def _groups(self) -> Iterator[tuple[str, Iterator[Hit]]]:
        for kind, hits in itertools.groupby(self, lambda hit: hit.kind):
            yield HEADINGS.get(kind, f"{kind.title()}s"), hits

    def _remarks(self, option: str = "limit=", listing: str = "dl.models()") -> list[str]:
        if not self:
            return [f"Nothing was found for {short(self._text)}.", ADVICE, f"{listing} lists all models."]
        return self._notes + ([f"There are {self._more} more hits; see {option}."] if self._more else [])

    def _as_text(self, line: Callable[[Hit], str], *names: str) -> str:
        parts = []
        for heading, hits in self._groups():
            rows = [heading]
            for hit in hits:
                text = f"{hit._title}: {hit._brief}{hit._condition}"
                rows += textwrap.wrap(text, WIDTH, initial_indent="  ", subsequent_indent="    ")
                for sentence in hit._names:
                    rows += textwrap.wrap(sentence, WIDTH, initial_indent="    ", subsequent_indent="    ")
                rows.append(f"      {line(hit)}")
            parts.append("\n".join(rows))
        parts.append("\n".join(self._remarks(*names)))
        if not self:
            parts.append(f"{NO_MODEL_FITS}\n  {line(Hit(OWN_MODEL, frozenset()))}")
        return "\n\n".join(filter(None, parts))

    def __repr__(self) -> str:
        text = self._as_text(lambda hit: hit.line)
        return f"{text}\n\n{COPY_LESSONS}" if any(hit.kind == "lesson" for hit in self) else text

    def _repr_html_(self) -> str:
        links = {hit: lesson_links.link(hit._place) for hit in self if hit.kind == "lesson"}
        copy = f"For links, copy the lessons here with {markup.code(lesson_links.COMMAND)} and search again."
        rows = []
        for heading, hits in self._groups():
            advice = copy if heading == "Lessons" and not all(links.values()) else ""
            rows.append((heading, "".join(hit._html(links.get(hit)) for hit in hits) + markup.quiet(advice)))
        remarks = ["Unfold a hit for a line that runs.", *self._remarks()] if self else self._remarks()
        parts = [markup.table((), rows), markup.quiet(markup.escape(" ".join(remarks)))]
        if not self:
            parts += [markup.quiet(NO_MODEL_FITS), f"<p>{markup.statement(OWN_MODEL_LINE)}</p>"]
        return markup.block(*parts)
