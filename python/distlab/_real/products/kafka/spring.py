"""Spring Boot's `spring.kafka.*`, bound as by its `KafkaProperties` (version 3.5).

Within one element of a name, case, dashes and underscores do not matter; a dot starts another element. In
rising precedence, a client's settings come from `spring.kafka.properties`, the client's fields, and the
client's `properties`. Environment variables override a profile's file, which overrides `.properties`, which
overrides YAML.
"""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Callable, Collection, Iterator
from typing import NamedTuple

from distlab._readers.spring import (
    ACTIVATING,
    CONDITIONS,
    ENDINGS,
    IMPORT,
    PLACEHOLDER,
    PROFILE_FILE,
    files_of,
    uniform,
)
from distlab._real import durations
from distlab._real.products.kafka.documents import Document, Entry
from distlab._real.products.kafka.names import resembled
from distlab._real.products.kafka.settings import SETTINGS

ANY_PROFILE = "the file of the active profile"
CLIENTS = ("producer", "consumer")
# Precedence levels: spring.kafka.properties, a client's field, and a client's `properties`.
COMMON, FIELD, OWN = range(3)
BYTES = {"": 1, "B": 1, "KB": 2**10, "MB": 2**20, "GB": 2**30, "TB": 2**40}


def _duration_as_ms(text: str) -> str:
    try:
        return str(int(round(durations.spring(text) * 1000, 6)))
    except ValueError:  # the setting reports it, without quoting the text
        return text


def _size_as_bytes(text: str) -> str:
    match = re.fullmatch(r"\+?(\d{1,18})([KMGT]?B|)", "".join(text.split()))
    return str(int(match[1]) * BYTES[match[2]]) if match else text


def _integer_as_decimal(text: str) -> str:
    return str(int(text, 16)) if re.fullmatch("0[xX][0-9a-fA-F]{1,16}", text) else text


def _normalise_boolean(text: str) -> str:
    word = text.lower()
    return "true" if word in ("on", "yes", "1") else "false" if word in ("off", "no", "0") else text


# The fields of KafkaProperties that are modelled: the setting, and the conversion of its text.
FIELDS: dict[str, tuple[str, Callable[[str], str]]] = {
    "producer.acks": ("acks", str),
    "producer.retries": ("retries", _integer_as_decimal),
    "producer.batchsize": ("batch.size", _size_as_bytes),
    "producer.buffermemory": ("buffer.memory", _size_as_bytes),
    "producer.transactionidprefix": ("transactional.id", str),
    "consumer.autocommitinterval": ("auto.commit.interval.ms", _duration_as_ms),
    "consumer.autooffsetreset": ("auto.offset.reset", str),
    "consumer.enableautocommit": ("enable.auto.commit", _normalise_boolean),
    "consumer.fetchmaxwait": ("fetch.max.wait.ms", _duration_as_ms),
    "consumer.heartbeatinterval": ("heartbeat.interval.ms", _duration_as_ms),
    "consumer.maxpollinterval": ("max.poll.interval.ms", _duration_as_ms),
    "consumer.maxpollrecords": ("max.poll.records", _integer_as_decimal),
}


class Binding(NamedTuple):
    """The Kafka setting that a Spring key sets: client role, name, precedence level, and value conversion."""

    role: str
    name: str
    level: int
    convert: Callable[[str], str] = str


def is_spring(key: str) -> bool:
    """Whether a key or variable is below `spring.kafka`."""
    return uniform(key).startswith("spring.kafka.")


def roles_of_key(key: str) -> list[str]:
    """Return the client role that a key below `spring.kafka` implies, as a list of at most one."""
    group = uniform(key).split(".")[2]
    return ["consumer"] if group == "listener" else [group] if group in CLIENTS else []


def bindings(key: str) -> list[Binding]:
    """Return the client settings that a key below `spring.kafka` sets; [] if it sets none."""
    variable = key.isupper() and "." not in key
    elements = key.lower().split("_") if variable else re.sub(r"\.?\[([^\[\]]*)\]", r".\1", key).split(".")
    group, *rest = [uniform(element.lower()) for element in elements[2:]] or [""]
    if group == "properties":
        name = ".".join(elements[3:])
        roles = [role for role in CLIENTS if f"{role}.{name}" in SETTINGS] or ["producer"]
        return [Binding(role, name, COMMON) for role in roles]
    if group in CLIENTS and rest[:1] == ["properties"]:
        return [Binding(group, ".".join(elements[4:]), OWN)]
    # An environment variable may write "-" as "_", so rejoin its parts without dots.
    field = FIELDS.get(f"{group}.{('' if variable else '.').join(rest)}")
    return [Binding(group, field[0], FIELD, field[1])] if field else []


def rank(document: Document, form: str) -> int:
    """Return the precedence of a settings source; the higher number wins."""
    if form == "variables":
        return 4
    rank = 2 if PROFILE_FILE.fullmatch(document.file) else 0
    return rank if document.file.endswith(ENDINGS[1:]) else rank + 1


def are_rivals(first: Document, second: Document) -> bool:
    """Whether two files belong to different profiles, so that the winner depends on the active ones."""
    profiles = {
        os.path.splitext(document.file)[0]
        for document in (first, second)
        if PROFILE_FILE.fullmatch(document.file)
    }
    return len(profiles) == 2


def without_profiles(document: Document, pieces: list[list[Entry]]) -> list[Entry]:
    """Join the documents of a file; raise ValueError if a relevant setting depends on the active profile."""
    pieces = [piece for piece in pieces if piece]
    kafka_entries = (entry for piece in pieces for entry in piece if is_spring(entry.key))
    needed = {
        uniform(match[1]) for entry in kafka_entries for match in PLACEHOLDER.finditer(entry.value or "")
    }
    entries = []
    for piece in pieces:
        condition = next((entry for entry in piece if uniform(entry.key) in CONDITIONS), None)
        if condition is None or len(pieces) == 1:
            entries += piece
        elif any(uniform(setting.key) in needed or affects_result(setting.key) for setting in piece):
            raise ValueError(
                f"{document.origin(condition.line)}: Spring's profiles within one file are not read; move "
                "this document to application-NAME.yml or .properties and name both files, or give the log "
                "of the application, which has the settings in effect"
            )
    return entries


def affects_result(key: str) -> bool:
    """Whether a key may change the result."""
    return bool(resembled(key)) or uniform(key).replace(".", "") == "springkafkalistenerackmode"


def _has_profiles(folder: str) -> bool:
    return any(PROFILE_FILE.fullmatch(name) for name in glob.glob("application-*", root_dir=folder or "."))


def imports(document: Document, folders: Collection[str]) -> Iterator[tuple[str, int]]:
    """(name, line) of the further files that Spring would load: imports, and the active profiles' files."""
    for entry in (entry for part in document.parts for entry in part.entries):
        key = uniform(entry.key)
        if key != IMPORT and key not in ACTIVATING:
            continue
        is_unresolved = re.search(
            r"@[\w.-]+@|\$\{[^${}:]+\}", entry.value or ""
        )  # a placeholder that Maven fills in, or that is set when the application starts
        if key in ACTIVATING and is_unresolved and any(map(_has_profiles, folders)):
            yield ANY_PROFILE, entry.line
        for name in map(str.strip, PLACEHOLDER.sub(r"\2", entry.value or "").split(",")):
            name = name.removeprefix("-")  # drop the "-" left over from a shell's ${NAME:-default}
            if key == IMPORT:
                files = [re.sub(r"^(?:optional:|file:|classpath:)+|\[.*", "", name)]
                if not name.startswith("optional:") or "configserver:" in name:
                    yield files[0], entry.line
                    continue
            else:
                files = files_of(name)
            existing = (
                candidate
                for candidate in files
                if any(os.path.isfile(os.path.join(folder, candidate)) for folder in folders)
            )
            yield from ((file, entry.line) for file in existing)
