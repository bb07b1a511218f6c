"""The search index of `dl.find`: all searchable entries and the texts that describe them."""

from __future__ import annotations

import functools
import tomllib
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from distlab import _core, policies
from distlab._base import curriculum, syllabus, units
from distlab._base.words import Corpus, stems
from distlab._inputs import preset_table, presets
from distlab._inputs.model import Model, find
from distlab._policies import help_text, parameters
from distlab._real.products import PRODUCTS

# The weight of a matching word, by the kind of text in which it occurs.
NAME, ALIAS, RELATED, PROSE = 1.0, 0.85, 0.6, 0.35
OWN_POLICY = "own custom policy, rule, algorithm or plugin in Python"
ASSIGNMENTS = {"lab": ("laboratory", "published outage", "assignment"), "project": ("project", "assignment")}
WORDS = Path(__file__).with_name("words.toml")


class Entry(NamedTuple):
    """Something that can be found."""

    kind: str
    name: str
    models: tuple[str, ...]  # the models that the entry belongs to, or that a lesson uses
    text: str
    place: str = ""  # for a lesson, the path of its notebook; for a term, the lessons that use it


OWN_MODEL = Entry(
    "function",
    "A Python function",
    (),
    "Pass it in place of a model's name. It simulates one run, in plain Python, NumPy or SimPy, and returns "
    'a dict of results. Its arguments are the parameters. The guide "Your own model" has more.',
)
Scores = dict[int, float]  # by the number of the entry
Texts = Iterable[tuple[float, str]]


class Index:
    """All searchable entries, and a mapping from each descriptive text to its entries and weights."""

    def __init__(self, models: Iterable[Model], home: Path | None) -> None:
        self.home = home
        self.data = tomllib.loads(WORDS.read_text(encoding="utf-8"))
        self.entries: list[Entry] = []
        self.of_model: dict[str, int] = {}
        self._uses: defaultdict[str, list[tuple[int, float]]] = defaultdict(list)
        self._settings = _real_settings(home)
        for model in models:
            self._add_model(model)
        for entry, texts in (
            (OWN_MODEL, [(NAME, phrase) for phrase in self.data["own_model"]]),
            *self._presets(),
            *_list_decisions(),
            *(_list_course_entries(home) if home else ()),
        ):
            self._add(entry, texts)
        self.synonyms: dict[tuple[str, ...], list[tuple[str, ...]]] = {}
        for line in self.data["synonyms"]:
            query_phrases, arrow, target_phrases = line.partition("->")
            synonym_stems = list(map(stems, (target_phrases if arrow else query_phrases).split(",")))
            for phrase in query_phrases.split(","):
                self.synonyms.setdefault(stems(phrase), []).extend(synonym_stems)
        self._texts = [*self._uses, *self.data["synonyms"]]
        self.corpus = Corpus(self._texts)

    def having(self, word: str) -> Scores:
        """Return the entries that contain a stem, each with the highest weight among its texts that do."""
        return self._entries_of(self.corpus.containing(word), PROSE)

    def called(self, words: tuple[str, ...]) -> Scores:
        """Return the entries whose name, title, alias or related phrase consists of exactly these stems."""
        texts = frozenset.intersection(*map(self.corpus.containing, words)) if words else frozenset()
        short = (k for k in texts if len(self._texts[k]) <= 30 * len(words))
        return self._entries_of((k for k in short if stems(self._texts[k]) == words), RELATED)

    def texts_by_entry(self) -> dict[Entry, list[tuple[float, str]]]:
        """What describes each entry, for the search of the site."""
        texts: dict[Entry, list[tuple[float, str]]] = {entry: [] for entry in self.entries}
        for text, uses in self._uses.items():
            for number, weight in uses:
                texts[self.entries[number]].append((weight, text))
        return texts

    def _entries_of(self, texts: Iterable[int], min_weight: float) -> Scores:
        uses = (use for k in texts for use in self._uses.get(self._texts[k], ()) if use[1] >= min_weight)
        return dict(sorted(uses))

    def _add(self, entry: Entry, texts: Texts) -> None:
        number = len(self.entries)
        self.entries.append(entry)
        for weight, text in texts:
            self._uses[text].append((number, weight))

    def _add_model(self, model: Model) -> None:
        owners = (model.name,)
        self.of_model[model.name] = len(self.entries)
        aliases = self.data["models"].get(model.name, "").split(",")
        texts = [(NAME, model.leaf), (ALIAS, model.title), (RELATED, model.family), (PROSE, model.doc)]
        self._add(
            Entry("model", model.name, owners, model.title), texts + [(ALIAS, alias) for alias in aliases]
        )
        for field in model.fields:
            choices = [(ALIAS, choice) for choice in field.choices if choice not in ("none", "off")]
            product_settings = [(RELATED, name) for name in self._settings.get((model.name, field.name), ())]
            texts = [
                (NAME, field.name),
                (PROSE, field.doc),
                (PROSE, field.group or ""),
                *choices,
                *product_settings,
            ]
            texts.append((RELATED, units.split_label(field.label)[0]))
            if field.name == "bug":
                texts = [(min(weight, RELATED), text) for weight, text in texts]
            self._add(Entry("parameter", field.name, owners, field.doc), texts)
        for field in model.metrics:
            texts = [(NAME, field.name), (RELATED, units.split_label(field.label)[0]), (PROSE, field.doc)]
            self._add(Entry("metric", field.name, owners, field.doc), texts)

    def _presets(self) -> Iterator[tuple[Entry, Texts]]:
        for model, names in preset_table.BY_MODEL.items():
            for name in names:
                text = self.data["presets"].get(name) or preset_table.PRESETS[name].text
                settings = " ".join(presets.preset(name).settings)
                yield (
                    Entry("preset", name, (model,), text),
                    [(NAME, name), (RELATED, text), (PROSE, settings)],
                )


def _list_decisions() -> Iterator[tuple[Entry, Texts]]:
    """Yield an entry for each kind of decision that a user's policy can make."""
    for name in policies.__all__:
        doc = _core.decisions()[name]["doc"]
        examples = help_text.examples(getattr(policies, name))
        texts = [(NAME, name), (ALIAS, OWN_POLICY), (RELATED, help_text.first_sentence(doc)), (PROSE, doc)]
        texts += [(RELATED, word) for word in (*examples, *parameters.of_decision(name))]
        yield Entry("policy", name, (), doc), texts


def _real_settings(home: Path | None) -> dict[tuple[str, str], list[str]]:
    """Map (model, parameter) to the names of real systems with such a setting, and their names for it."""
    names_by_parameter: dict[tuple[str, str], list[str]] = {}
    for product in PRODUCTS.values():
        for setting in product.settings:
            for name in setting.parameters:
                names = [product.title, setting.name, *setting.aliases]
                names_by_parameter.setdefault((product.model, name), []).extend(names)
    for source in curriculum.all_settings(home) if home else ():
        for family in source.keys() - {"call"}:
            for leaf, settings in source[family].items():
                for name, rows in settings.items():
                    names = [text for row in rows for text in (row["system"], row["setting"])]
                    names_by_parameter.setdefault((f"{family}.{leaf}", name), []).extend(names)
    return names_by_parameter


def _list_course_entries(home: Path) -> Iterator[tuple[Entry, Texts]]:
    """The terms of the glossary, and the notebooks, which all count as lessons here."""
    glossary = curriculum.glossary(home)
    topics = curriculum.topics(home)
    lessons = syllabus.notebooks(home)
    users: dict[str, list[str]] = {}
    for name, lesson in lessons.items():
        terms = [key for key in lesson.get("terms", ()) if key in glossary]
        texts = [(NAME, lesson["title"]), (PROSE, lesson["question"]), (PROSE, lesson.get("decide", ""))]
        texts += [(PROSE, text) for text in lesson.get("misconceptions", ())]
        texts += [(RELATED, topics.get(tag, "")) for tag in lesson.get("topics", ())]
        if curriculum.is_assignment(lesson):
            texts += [(ALIAS, text) for text in (name, *ASSIGNMENTS[lesson["kind"]])]
            texts += [(PROSE, lessons[need]["title"]) for need in lesson["needs"] if need in lessons]
        parents = {tag.rpartition(".")[0] for tag in lesson.get("topics", ()) if tag[-1].isalpha()}
        texts += [(RELATED, topics[tag]) for tag in sorted(parents) if tag in topics]
        for k, key in enumerate(terms):  # a lesson lists its main terms first
            texts += [(max(ALIAS - 0.07 * k, RELATED), text) for text in (key, glossary[key]["name"])]
            users.setdefault(key, []).append(name)
        text = f"{lesson['title']}. {lesson['question']}".replace("?.", "?")
        yield Entry("lesson", name, tuple(lesson.get("models", ())), text, lesson["path"]), texts
    for key, term in glossary.items():
        definition = " ".join(term["definition"].split())
        entry = Entry("term", term["name"], (), definition, " ".join(users.get(key, ())))
        yield entry, [(NAME, term["name"]), (NAME, key), (PROSE, definition)]


def current() -> Index:
    """The index of the models that are registered now, and of the lessons if the installation has them."""
    try:
        home = curriculum.folder()
    except FileNotFoundError:
        home = None
    return _cached(tuple(map(find, _core.models())), home)


_cached = functools.lru_cache(maxsize=1)(Index)
