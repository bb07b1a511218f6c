"""The state of a configuration being read: its files, the settings that a preset uses, and the others.

Only the names of unused settings are reported, because their values may be passwords.
"""

from __future__ import annotations

import glob
import os
import re
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from distlab._base.checks import naming, short
from distlab._base.descriptors import describe
from distlab._base.files import LEGACY, text_of
from distlab._readers import trees, variables
from distlab._readers.properties import CHARACTERS_MAX, properties_of
from distlab._readers.spring import document_breaks
from distlab._real.product import Product, Setting

FILES_MAX, DEPTH_MAX, NAMES_MAX = 1000, 20, 20
JSON = re.compile(r"\s*(?:\[\s*)?\{\s*[\"'}]")
# A line in YAML's flow style, such as `key: {a: 1}` or `key: [1, 2]`.
FLOW = re.compile(r"""^[\w."'-]+:\s+(?:(?:\[\s*)?\{\s*[\w."'-]+:\s|\[.*\] *$)""", re.MULTILINE)
ASSIGNMENT = re.compile(r"^[\w.-]+ *=", re.MULTILINE)
ONE_WORD = re.compile(r"\s*(?!--)[^\s=:;#]+\s*(?:#.*)?")
UNCOMMENTED = re.compile(r"""(?:\\.|'[^']*'|"[^"]*"|[^#])*+""")
LINE = re.compile(r"([^\s=]*)\s*=?\s*(.*)")


class Entry(NamedTuple):
    """A key and its value in a configuration. `scope` is the enclosing section, blocks or YAML document."""

    key: str
    value: Any
    path: str = ""
    line: int = 0
    scope: tuple[str, ...] = ()
    is_alone: bool = False  # the key is the line's only word: a flag, or the rest of a wrapped password

    @property
    def origin(self) -> str:
        return trees.place(os.path.basename(self.path) or "settings", self.line)

    @property
    def text(self) -> str:
        return trees.as_text(self.value) or ""

    @property
    def shown(self) -> str:
        """The key to show in messages, or the file and line if the key may be part of a password."""
        form = r"[\w./ \[\]-]{1,150}" if self.text.strip("=") or not self.line else r"[a-z_. -]{1,60}"
        return re.sub(r"\.\d+(?=\.|$)", ".N", self.key) if re.fullmatch(form, self.key) else self.origin


Syntax = Callable[["Reading", str, str], Iterable[Entry]]  # parses a text, given with its path


class Reading:
    """Collects what is found while one configuration is read.

    Attributes
    ----------
    own
        Settings given in mappings under the preset's own names. They override `taken`.
    taken, unused
        The entries that the preset models, by setting name, and all other entries.
    for_others
        The origins and keys of unused entries that the product itself does not take as settings.
    misplaced
        For each setting that stands in a place that is not read, a phrase that says where.
    parameters
        Model parameters that follow from the configuration without being settings.
    unset
        Parameters of a component, such as a breaker, that this configuration lacks.
    changed
        Parameters that the caller sets directly.
    is_whole
        True once a file or nested mapping was read. It then describes a whole system, so
        whatever it does not configure is off or has the product's default.
    notes, remarks
        Notes may change a result and go into the warning. Remarks appear only in the summary.
    keeps_empty
        Whether an empty object gives an entry, whose key ends in a dot.
    lacks
        What is missing from the files, such as "backend", if they give nothing to simulate.
    """

    def __init__(
        self, product: Product, syntax: Syntax, instance: str | None, changed: Collection[str] = ()
    ) -> None:
        self.product, self.syntax, self.instance = product, syntax, instance
        self.own: dict[str, Any] = {}
        self.taken: dict[str, Entry] = {}
        self.parameters: dict[str, Any] = {}
        self.unset: set[str] = set()
        self.changed = changed
        self.unused: list[Entry] = []
        self.for_others: set[tuple[str, str]] = set()
        self.misplaced: dict[str, str] = {}
        self.typed: set[tuple[str, ...]] = set()  # scopes of flat mappings, whose keys the user typed
        self.notes: list[str] = []
        self.remarks: list[str] = []
        self.lacks = ""
        self.files: list[str] = []
        self.missing: list[tuple[str, str]] = []  # (origin, pattern) of each include that was not read
        self.chosen = ""  # the simulated instance, such as "backend web"
        self.is_whole = False
        self.keeps_empty = False
        self.open: list[str] = []  # the files being read, outermost first

    def read(self, source: object) -> list[Entry]:
        """The entries of a path, text or open file, with those of the files that it includes."""
        text, path = text_of(source, errors=LEGACY, most=CHARACTERS_MAX)
        path = path and os.path.abspath(path)
        file, ending = os.path.basename(path) or "settings", os.path.splitext(path.lower())[1]
        if "\0" in text:
            raise ValueError(f"{file} is a binary file, and no configuration")
        if path in self.open or len(self.open) > DEPTH_MAX or len(self.files) > FILES_MAX:
            raise ValueError(f"{file}: the includes form a circle, or there are too many")
        self.files.append(path)
        self.open.append(path)
        self.is_whole, is_json = True, ending == ".json" or JSON.match(text)
        is_flow = not ending and FLOW.search(text) and not ASSIGNMENT.search(text)
        if is_json or is_flow or trees.is_yaml(text, ending):
            documents = (trees.of_json if is_json else trees.of_yaml)(text, file, self.keeps_empty).documents
            entries = [
                Entry(key, value, path, line, (f"#{len(self.files)}.{k}",))
                for k, leaves in enumerate(documents)
                for key, value, line in trees.dotted(leaves)
                if value is not None
            ]
        else:
            entries = list((properties if ending in (".yml", ".yaml") else self.syntax)(self, text, path))
            one_word_lines = {
                (path, k) for k, line in enumerate(text.split("\n"), 1) if ONE_WORD.fullmatch(line)
            }
            entries = [
                entry._replace(is_alone=True) if (entry.path, entry.line) in one_word_lines else entry
                for entry in entries
            ]
        self.open.pop()
        return entries

    def include(self, entry: Entry, pattern: str, beside: str = "") -> list[Entry]:
        """Return the entries of the files that an include matches, or record it in `missing`.

        An absolute path outside the including file's folder is not followed: it may belong to another
        machine.
        """
        folder = os.path.dirname(beside or entry.path)
        is_near = folder and (not os.path.isabs(pattern) or pattern.startswith(folder + os.sep))
        names = sorted(glob.glob(pattern, root_dir=folder)) if is_near else []
        paths = [path for name in names if os.path.isfile(path := os.path.join(folder, name))]
        if not paths:
            self.missing.append((entry.origin, pattern))
        return [included for path in paths for included in self.read(path)]

    def take(self, entries: Iterable[Entry]) -> None:
        """Put modelled entries into `taken` and the others into `unused`.

        The last value of a setting wins.
        """
        for entry in entries:
            if setting := self.product.find(entry.key):
                with naming(entry.origin):
                    self.taken[setting.name] = entry._replace(value=setting.respell(entry.key, entry.value))
            else:
                self.unused.append(entry)

    def keep_placed(self, entries: Iterable[Entry], known: str, place: str) -> list[Entry]:
        """Return the entries of one place, without the settings that the product reads only elsewhere.

        Those go into `misplaced`. `known` is a pattern for the keys that belong here, whatever their case.
        """
        kept = []
        for entry in entries:
            is_empty_object = entry.key.endswith(".")
            setting = None if is_empty_object else self.product.find(entry.key)
            if setting is None or setting.in_product or re.fullmatch(known, entry.key, re.IGNORECASE):
                kept.append(entry)
            else:
                self.misplaced.setdefault(setting.name, f"{entry.shown} {place} ({entry.origin})")
        return kept

    def set_aside(self, entries: Iterable[Entry]) -> None:
        """Put entries into `unused` that the product does not read either, whatever their names are."""
        for entry in entries:
            self.unused.append(entry)
            self.for_others.add((entry.origin, entry.key))

    def assume(self, parameter: str, assumption: str) -> None:
        """Add a note on an assumed parameter, unless the caller sets it or `is_whole` is false."""
        if self.is_whole and parameter not in self.changed:
            self.notes.append(f"{assumption}; set {parameter} to yours.")

    def choose(self, what: str, names: Collection[str], hint: str = "") -> str | None:
        """Return the name of the instance to simulate, or None if there is none; raise if it is ambiguous."""
        if not names:
            return None
        name = next(iter(names)) if self.instance is None else self.instance
        if name not in names or (self.instance is None and len(names) > 1):
            problem = f"several {what}s" if name in names else f"no {what} {short(name)}, but these"
            raise ValueError(
                f"the configuration has {problem}: {listed(names)}. Choose one with "
                f"instance={next(iter(names))!r} (--instance on the command line){hint}"
            )
        self.chosen = f"{what} {name}"
        return name

    def take_common(self, what: str, members: Mapping[str, Iterable[Entry]]) -> None:
        """Add the settings of `members`, such as servers, to `taken`.

        The model has one value for all members, so raise ValueError if they differ.
        """
        shared, by_member = self.taken, {}
        for member, entries in members.items():
            self.taken = by_member[member] = dict(shared)
            self.take(entries)
        self.taken = {
            name: entry for settings in (shared, *by_member.values()) for name, entry in settings.items()
        }
        for setting in (
            candidate
            for candidate in self.product.settings
            if candidate.name in self.taken and candidate.name not in self.own
        ):
            name = setting.name
            values = {
                member: settings.get(name, Entry(name, setting.default))
                for member, settings in by_member.items()
            }
            if len(values) > 1 and len({repr(value_of(setting, entry)) for entry in values.values()}) > 1:
                differences = listed(
                    [f"{member} has {entry.text or 'none'}" for member, entry in values.items()]
                )
                raise ValueError(f"the {what}s differ in {name}: {differences}. {how_to_set(name)}")


def value_of(setting: Setting, entry: Entry) -> object:
    """Parse an entry's value for a setting. An error names the entry's file and line."""
    try:
        return setting.value(entry.value)
    except (TypeError, ValueError, KeyError) as error:
        text = f"{entry.origin}: {setting.name}: {error}. {how_to_set(setting.name)}"
        raise ValueError(text.replace("?.", "?")) from None


def how_to_set(name: str) -> str:
    """Return advice on how to override a setting that a file gives."""
    return f"Give the value to simulate with settings=[FILE, {{{name!r}: VALUE}}]"


def listed(names: Collection[str], limit: int = NAMES_MAX) -> str:
    """Join names with commas, abbreviating those beyond the first `limit`."""
    return ", ".join(list(names)[:limit]) + (f" and {len(names) - limit} more" if len(names) > limit else "")


def unquoted(text: str) -> str:
    return text[1:-1] if len(text) > 1 and text[0] == text[-1] and text[0] in "'\"" else text


def has_mappings(value: object) -> bool:
    """Return whether a value is a list of objects, and so no axis of a sweep."""
    return isinstance(value, (list, tuple)) and any(isinstance(item, Mapping) for item in value)


def of_mapping(key: str, value: Any, depth: int = 0, keeps_empty: bool = False) -> Iterator[Entry]:
    """Flatten a nested value into entries with dotted keys.

    A list of scalars stays one value, because it may be a sweep axis. `keeps_empty` is as in Reading.
    """
    if depth > DEPTH_MAX:
        raise ValueError(f"the settings are nested more than {DEPTH_MAX} levels deep")
    if has_mappings(value):
        value = dict(enumerate(value))
    if isinstance(value, Mapping) and not value and keeps_empty:
        yield Entry(f"{key}.", "")
    elif isinstance(value, Mapping):
        for name, inner in value.items():
            yield from of_mapping(f"{key}.{name}", inner, depth + 1, keeps_empty)
    elif value is not None or not depth:
        yield Entry(key, value)


def lines(_: Reading, text: str, path: str) -> Iterator[Entry]:
    """Lines of `key value` or `key = value`, in which # starts a comment outside of quotes."""
    for number, line in enumerate(text.split("\n"), 1):
        if content := UNCOMMENTED.findall(line)[0].strip():
            key, value = LINE.findall(content)[0]
            yield Entry(key.removesuffix(":"), unquoted(value), path, number)


def properties(reading: Reading, text: str, path: str) -> Iterator[Entry]:
    """Parse Java properties, in which Spring starts a new document at `#---`, or environment variables."""
    if variables.are_variables(text) or re.search(r"^[^#\n]*\bETCD_\w+ *=", text, re.MULTILINE):
        # Strips systemd's prefix.
        for variable_line in variables.lines_of(re.sub(r"(?m)^[ \t]*Environment=", "", text)):
            if variable_line.loads is not None:
                reading.missing.append(
                    (Entry("", "", path, variable_line.number).origin, variable_line.loads)
                )
            scope = (f"container {variable_line.container}",) if variable_line.container else ()
            for key, value in (*variable_line.assigned, variable_line.rest):
                if key or "--" in value:
                    yield Entry(key or "command", value, path, variable_line.number, scope)
        return
    breaks = document_breaks(text)
    for key, value, line, _ in properties_of(text, path):
        scope = (f"#{len(reading.files)}.{sum(document_break < line for document_break in breaks)}",)
        yield Entry(key, value.strip(), path, line, scope)


def items(entries: list[Entry], pattern: str) -> list[dict[str, Entry]]:
    """Remove from `entries` those whose keys start with a match of `pattern`, and return them in groups.

    There is one group for each scope and matched prefix, and its keys lack that prefix.
    """
    groups: dict[object, dict[str, Entry]] = {}
    rest = []
    for entry in entries:
        if prefix := re.match(pattern, entry.key):
            key = entry.key[prefix.end() :]
            groups.setdefault((entry.scope, prefix[0]), {})[key] = entry._replace(key=key)
        else:
            rest.append(entry)
    entries[:] = rest
    return list(groups.values())


def text_at(item: Mapping[str, Entry], key: str, default: str = "") -> str:
    return item[key].text if key in item else default


def numbered(names: list[str]) -> list[str]:
    """Make names unique by appending #1, #2 and so on to those that repeat."""
    totals = Counter(names)
    occurrences: Counter[str] = Counter()
    labels = []
    for name in names:
        occurrences[name] += 1
        labels.append(name if totals[name] == 1 else f"{name}#{occurrences[name]}")
    return labels


def model_default(reading: Reading, parameter: str) -> object:
    """The value that a parameter of the preset's model has unless it is set."""
    return next(field.default for field in describe(reading.product.model).params if field.name == parameter)
