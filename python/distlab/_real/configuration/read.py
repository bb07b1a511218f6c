"""Turn a user's `settings` argument into the settings of a preset, with notes on what was not used."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from distlab._base.checks import short
from distlab._base.files import is_text
from distlab._core import UnknownNameError
from distlab._real.configuration import brokers, unread
from distlab._real.configuration.readers import Reader, reader_of
from distlab._real.configuration.reading import Entry, Reading, has_mappings, listed, of_mapping, value_of
from distlab._real.configuration.resilience4j import PROPERTY
from distlab._real.product import Configuration, Product

NOTES_SHOWN, NAMES_SHOWN = 4, 6  # in the warning
PLACE = re.compile(r"^[^:]*, line \d+: ")
# Files that nginx's packages and certificate tools include by default. None has a modelled directive.
STOCK_INCLUDE = re.compile(r"(^|/)(mime\.types|(fast|s)cgi[^/]*|uwsgi_params|options-ssl[^/]*)$|\bmodules\b")


def configuration(
    product: Product, settings: Any, instance: str | None, changed: Collection[str] = ()
) -> Configuration:
    """Read a mapping, a file, or a list of these. `changed` are the parameters that the caller sets."""
    if instance is not None and not isinstance(instance, str):
        raise TypeError(f"instance must be a name, not {short(instance)}")
    reader = reader_of(product)
    reading = Reading(product, reader.syntax, instance, changed)
    reading.keeps_empty = reader.keeps_empty
    entries: list[Entry] = []
    entries_by_file: dict[str, list[Entry]] = {}
    kafka_sources = []
    for k, source in enumerate(settings if isinstance(settings, (list, tuple)) else [settings]):
        if isinstance(source, Mapping):
            entries += _read_mapping(reading, source, scope=(f"#{k}",))
        elif not _is_file(source):
            raise TypeError(
                "settings must be a dict from the product's names to values, the path of a file, or a list "
                f"of these; this {type(source).__name__} is none of them"
            )
        elif product.name == "kafka":
            kafka_sources.append(source)
        elif os.path.abspath(str(source)) not in reading.files:
            first_file = len(reading.files)
            in_file = _drop_compose_version(reading.read(source))
            entries_by_file.setdefault(reading.files[first_file], []).extend(in_file)
            entries += in_file
    if product.name == "kafka":
        is_foreign = brokers.kafka(reading, kafka_sources, entries)
    else:
        reader.rules(reading, entries)
        is_foreign = {
            path: _is_foreign(reading, reader, path, file_entries)
            for path, file_entries in entries_by_file.items()
        }
    _check_files(reading, reader, is_foreign)
    _validate(reading)
    unread.check(reading, reader)
    return _build_configuration(reading, reader)


def _drop_compose_version(entries: list[Entry]) -> list[Entry]:
    """Drop a compose file's top-level `version`, which would be mistaken for the product's version."""
    if any(entry.key.startswith("services.") for entry in entries):
        return [entry for entry in entries if entry.key != "version"]
    return entries


def _is_foreign(reading: Reading, reader: Reader, path: str, entries: list[Entry]) -> bool:
    """Return whether none of a file's entries, nor any derived from them, belong to the product."""
    derived = (entry for entry in (*reading.taken.values(), *reading.unused) if entry.path == path)
    return not reader.recognises(
        reading.product,
        path,
        [*entries, *(entry_with_line for entry_with_line in derived if entry_with_line.line)],
    )


def _check_files(reading: Reading, reader: Reader, is_foreign: Mapping[str, bool]) -> None:
    """Raise ValueError if the files give nothing to simulate; otherwise note each unrecognised file."""
    foreign = [os.path.basename(path) or "the text" for path in is_foreign if is_foreign[path]]
    from_mappings = [entry for entry in reading.taken.values() if entry.scope and not entry.line]
    if not is_foreign or reading.own or from_mappings:
        problem = ""
    elif all(is_foreign.values()):
        problem = f"nothing in {listed(foreign)} is understood: the preset reads {reader.reads}."
    else:
        problem = reading.lacks and f"the configuration has no {reading.lacks}."
    if problem:
        hints = [
            *_misspellings(reading),
            *(reading.notes if reading.lacks else ()),
            *_unread_include_notes(reading),
        ]
        names = listed([setting.name for setting in reading.product.settings], 3 * NAMES_SHOWN)
        advice = f"You can give the settings in a dict: {names}" if names else "It takes no settings"
        raise ValueError(" ".join([problem, *hints[:NOTES_SHOWN], advice]))
    if foreign:
        reading.notes.insert(0, f"Nothing in {listed(foreign)} is understood, so it is not used.")


def _is_file(source: object) -> bool:
    if isinstance(source, str):
        return is_text(source) or "=" not in source or os.path.exists(source)
    return isinstance(source, os.PathLike) or hasattr(source, "read")


def _read_mapping(reading: Reading, source: Mapping[Any, Any], scope: tuple[str, ...]) -> list[Entry]:
    """Add the keys that are preset settings to `reading.own`; return the others for the product's rules."""
    entries: list[Entry] = []
    is_nested = False
    preset_settings = {}
    for key, value in source.items():
        setting = reading.product.find(key)
        if setting is None or PROPERTY.match(key) or has_mappings(value):
            is_nested |= isinstance(value, Mapping)
            entries += of_mapping(str(key), value, keeps_empty=reading.keeps_empty)
        elif setting.name in preset_settings:
            raise ValueError(f"the setting {setting.name} is given twice")
        else:
            preset_settings[setting.name] = setting.respell(key, value)
    reading.own |= preset_settings
    reading.is_whole |= is_nested
    if not is_nested and all(entry.key in source for entry in entries):
        reading.typed.add(scope)
    return [entry._replace(scope=scope) for entry in entries]


def _validate(reading: Reading) -> None:
    """Raise an error for a misspelt or wholly unused mapping, or for an invalid value in a file."""
    product = reading.product
    is_used = reading.files or reading.own or reading.taken or reading.parameters
    typed = (entry for entry in reading.unused if not (entry.line or entry.path))
    if refused := [entry for entry in typed if not is_used or product.misspelt(entry.key)]:
        _refuse_names(reading, refused)
    if reading.instance is not None and not reading.chosen:
        raise ValueError(
            f"the settings have no instances, so there is no {short(reading.instance)} to choose"
        )
    for name, entry in reading.taken.items():
        if entry.line and name not in reading.own:
            value_of(product.setting(name), entry)


def _refuse_names(reading: Reading, entries: list[Entry]) -> None:
    """Raise one error that names all `entries` that are not settings of the product, if there are any."""
    from distlab._base.joined_errors import join_errors

    product = reading.product
    messages = {}
    renames: dict[str, str] = {}
    for entry in entries:
        try:
            product.setting(entry.key)
        except UnknownNameError as error:
            messages[entry.key] = str(error)
            correction = product.misspelt(entry.key)
            if correction and correction not in (*reading.own, *renames.values()):
                with contextlib.suppress(TypeError, ValueError):
                    product.setting(correction).value(entry.value)
                    renames[entry.key] = correction
    if messages:
        raise join_errors(messages.values(), renames if len(renames) == len(messages) else None)


def _misspellings(reading: Reading) -> Iterator[str]:
    """Notes on the unused keys that were probably meant as modelled settings."""
    product = reading.product
    for entry in (entry for entry in reading.unused if not product.omission(entry.key)):
        if near := product.misspelt(entry.key):
            yield f"{entry.origin}: {entry.shown} is not used; did you mean {near!r}?"
        elif (
            "." in entry.key
            and (namesake := product.find(entry.key.rpartition(".")[2]))
            and not namesake.in_product
        ):
            yield f"{entry.shown} is not taken for the preset's {namesake.name}."


def _unread_include_notes(reading: Reading) -> list[str]:
    """A note on the includes that were not read and may have modelled settings, if there are any."""
    read_files = list(map(os.path.basename, reading.files))
    unread = [
        f"{path} ({origin})"
        # An include counts as read if a file with its name was read, other than the including file itself.
        for origin, path in reading.missing
        if read_files.count(name := os.path.basename(path)) <= origin.startswith(f"{name},")
        and not STOCK_INCLUDE.search(path)
    ]
    return [f"Includes that were not read: {listed(unread)}."] if unread else []


def _omission_notes(reading: Reading, reader: Reader) -> Iterator[str]:
    """Yield notes on unused settings that could change a result, and on any that the user gave in a dict."""
    keys_by_omission: dict[str, dict[str, None]] = {}
    other_keys: dict[str, None] = {}
    for entry in reading.unused:
        omission = reading.product.omission(entry.key)
        is_typed = entry.scope in reading.typed
        if omission and (is_typed or not reader.is_harmless(entry)):
            keys_by_omission.setdefault(omission.text, {})[entry.shown] = None
        elif is_typed or reader.is_decisive(entry):
            other_keys[entry.shown] = None
    for text, keys in keys_by_omission.items():
        yield f'{listed(keys)}: this is left out: "{text}"'
    if other_keys:
        yield f"The result leaves out the effect of {listed(other_keys, NAMES_SHOWN)}."


def _build_configuration(reading: Reading, reader: Reader) -> Configuration:
    """Build the Configuration. Its warning has the first few notes, and its summary all notes and remarks."""
    settings = {name: entry.value for name, entry in reading.taken.items()} | reading.own
    notes = [
        *reading.notes,
        *_misspellings(reading),
        *_unread_include_notes(reading),
        *_omission_notes(reading, reader),
    ]
    notes = list(dict.fromkeys(notes))
    first_notes: dict[str, str] = {}  # notes that differ only in their location are shown once
    for note in notes:
        first_notes.setdefault(PLACE.sub("", note), note)
    warning = list(first_notes.values())[:NOTES_SHOWN]
    if len(first_notes) > NOTES_SHOWN:
        warning.append(f"The preset's summary() has {len(first_notes) - NOTES_SHOWN} more of these notes.")

    summary = [*notes, *dict.fromkeys(reading.remarks)]
    typed_first = sorted(reading.unused, key=lambda entry: bool(entry.line or entry.path))
    shown = [
        unused.origin if unused.is_alone and not reading.product.omission(unused.key) else unused.shown
        for unused in typed_first
    ]
    if shown:
        summary.append(f"Not modelled: {', '.join(dict.fromkeys(shown))}.")
    if reading.files or reading.chosen:
        sources = [*dict.fromkeys(os.path.basename(path) or "text" for path in reading.files), reading.chosen]
        used = [*settings, *(f"{name}={value}" for name, value in reading.parameters.items())]
        summary.insert(0, f"Read: {', '.join(filter(None, sources))}. Used: {', '.join(used) or 'nothing'}.")
    unset, typed = frozenset(reading.unset), frozenset(reading.own)
    return Configuration(settings, reading.parameters, tuple(summary), " ".join(warning), unset, typed)
