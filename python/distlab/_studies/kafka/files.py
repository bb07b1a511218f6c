"""Whose settings a Kafka file holds, and which of them are modelled.

The values of all other settings are dropped here, so no report, error or pickle can contain them.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from distlab._base.checks import nearest, unknown
from distlab._base.properties import Property, read_properties
from distlab._studies.kafka.settings import ROLES, SETTINGS, roles_of

PREFIX = re.compile(r"(spring\.kafka\.)?(producer|consumer|topic|broker)\.(?:override\.|properties\.)?(.+)")
# A line that looks otherwise may be a part of a password or key whose backslash is missing.
NAME = re.compile(r"listeners|acks|retries|[a-z]+(\.[a-z][a-z0-9_-]{0,30}){1,12}")
SIGNS = {
    "broker": {"process.roles", "node.id", "broker.id", "log.dirs", "zookeeper.connect"},
    "producer": {"key.serializer", "value.serializer", "buffer.memory"},
    "consumer": {"key.deserializer", "value.deserializer", "group.id"},
}
SHARED = {"request.timeout.ms", "retry.backoff.ms", "retry.backoff.max.ms"}
INTERNAL_TOPICS = {
    "offsets.topic.replication.factor": "consumer groups",
    "transaction.state.log.replication.factor": "transactions",
}
SPRING_DURATION = re.compile(r"spring\.kafka\.consumer\.(auto-commit|heartbeat|max-poll)-interval")
MILLISECONDS = {None: 1, "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000}
NOTES_MAX = 20


class Given(NamedTuple):
    """The text of a setting, and where it was set."""

    text: str
    origin: str


class Files:
    """What several files say: `given` by full name, `not_modelled` names by file, `roles` and `notes`."""

    def __init__(self) -> None:
        self.given: dict[str, Given] = {}
        self.not_modelled: dict[str, list[str]] = {}
        self.roles: set[str] = set()
        self.notes: list[str] = []

    def read(self, source: object, role: str | None = None) -> None:
        """Add a file, text or dict. Later settings replace earlier ones."""
        if isinstance(source, Mapping):
            entries, path = [Property(str(k), _text(v), 0, "=") for k, v in source.items()], ""
        else:
            entries, path = read_properties(source)
        entries = _from_spring(entries)
        file = os.path.basename(path) or role or "text"
        if entries and not any(NAME.fullmatch(e.key) or roles_of(e.key) for e in entries):
            raise ValueError(f"{file}: found no Kafka setting; expected lines such as acks=all")
        if not entries:
            self._note(f"{file} has no settings, so the defaults apply")
        roles = [role] if role else _roles(file, {entry.key for entry in entries})
        self.roles.update(roles)
        others = dict.fromkeys(self.not_modelled.get(file, ()))
        for entry in entries:
            origin = f"{file}, line {entry.line}" if entry.line else file
            name = _full_name(entry.key, roles)
            if name:
                self._set(name, Given(entry.value, origin))
                if entry.key.startswith("spring."):
                    self._note("Spring changes some defaults; unset values are Kafka's here")
                continue
            shown = entry.value and entry.separator and NAME.fullmatch(entry.key)
            others[entry.key if shown else f"(line {entry.line})"] = None
            self._suspect(entry.key, roles, origin)
            self._unseen_risk(entry, origin)
        if others:
            self.not_modelled[file] = list(others)

    def _set(self, name: str, given: Given) -> None:
        if name in self.given and self.given[name].text != given.text:
            self._note(f"{given.origin}: {name} replaces the value from {self.given[name].origin}")
        self.given[name] = given
        self.roles.add(name.partition(".")[0])

    def _suspect(self, key: str, roles: list[str], origin: str) -> None:
        """Kafka also ignores a misplaced or misspelt setting, which is rarely what its author meant."""
        if key in SHARED or len(self.notes) >= NOTES_MAX:
            return
        if roles_of(key):
            self._note(f"{origin}: {key} is a setting of the {roles_of(key)[0]} and has no effect here")
            return
        plain = re.sub(r"[_-]", ".", key.lower().strip("\"'\ufeff\u200b\xa0"))
        near = nearest(plain, [name.partition(".")[2] for name in SETTINGS if name.startswith(tuple(roles))])
        if near and _one_typo_apart(plain, near):
            self._note(f"{origin}: unknown name, which has no effect; did you mean {near}?")

    def _unseen_risk(self, entry: Property, origin: str) -> None:
        """Settings outside the model with which a report of no harm would mislead."""
        if entry.key in INTERNAL_TOPICS and entry.value.strip() == "1":
            self._note(
                f"{origin}: with {entry.key}=1, one failed broker can stop {INTERNAL_TOPICS[entry.key]} "
                "and lose their state; this is not simulated"
            )
        if entry.key == "zookeeper.connect":
            self._note(
                f"{origin}: ZooKeeper means a Kafka before 4.0; to come closer to it, override "
                "eligible.leader.replicas.version=0 and broker.session.timeout.ms=18000"
            )

    def _note(self, text: str) -> None:
        if len(self.notes) < NOTES_MAX and text not in self.notes:
            self.notes.append(text)


def _from_spring(entries: list[Property]) -> list[Property]:
    """Respell Spring's brackets and durations. Its common properties go first, since a client's own win."""
    common, own = [], []
    for entry in entries:
        key = re.sub(r"^(spring\.kafka\.[a-z.]*properties)\.?\[(.+)\]$", r"\1.\2", entry.key)
        value = entry.value
        if SPRING_DURATION.fullmatch(key):
            key += "-ms"
            if time := re.fullmatch(r"(\d{1,18})(ms|s|m|h)?", value.strip()):
                value = str(int(time[1]) * MILLISECONDS[time[2]])
        name = key.removeprefix("spring.kafka.properties.")
        clients = [role for role in roles_of(name) if name != key and role in ("producer", "consumer")]
        common += [entry._replace(key=f"spring.kafka.{role}.properties.{name}") for role in clients]
        if not clients:
            own.append(entry._replace(key=key, value=value))
    return common + own


def _one_typo_apart(a: str, b: str) -> bool:
    same = len(os.path.commonprefix([a, b]))
    a, b = a[same:], b[same:]
    return a[1:] in (b, b[1:]) or a == b[1:] or a[1::-1] + a[2:] == b


def _roles(file: str, keys: set[str]) -> list[str]:
    """By the name of the file, else by its keys. An application may configure both clients in one file."""
    words = set(re.findall("[a-z]+", file.lower()))
    for role in ("producer", "consumer", "topic"):
        if role in words and not {"producer", "consumer"} <= words:
            return [role]
    if words & {"server", "broker", "controller"} or keys & SIGNS["broker"]:
        return ["broker"]
    found = {role for role, signs in SIGNS.items() if keys & signs}
    found |= {roles_of(key)[0] for key in keys - SHARED if len(roles_of(key)) == 1}
    if (len(found) > 1 and found - {"producer", "consumer"}) or (not found and any(map(roles_of, keys))):
        raise ValueError(
            f"{file}: cannot tell whose settings these are; use broker=, topic=, producer= or consumer="
        )
    return sorted(found)


def _full_name(key: str, roles: Iterable[str]) -> str | None:
    names = [f"{role}.{key}" for role in roles]
    if found := PREFIX.fullmatch(key):
        names.append(f"{found[2]}.{found[3].replace('-', '.') if found[1] else found[3]}")
    return next((name for name in names if name in SETTINGS), None)


def _text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else "" if value is None else str(value)


def changed(changes: Mapping[str, object], origin: str) -> dict[str, Given]:
    """Changes by full name. Unlike a file, they may name only settings that are modelled."""
    if not isinstance(changes, Mapping):
        raise TypeError(f"{origin}: expected a dict such as {{'acks': 'all'}}, got {type(changes).__name__}")
    out = {}
    for key, value in changes.items():
        name = _full_name(str(key), ROLES)
        if name is None:
            raise unknown("modelled Kafka setting", key, [full.partition(".")[2] for full in SETTINGS])
        out[name] = Given(_text(value), origin)
    return out
