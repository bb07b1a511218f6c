"""What nodes have persisted. The core decides which write a crash leaves on disk; the content is kept here.

All classes here behave the same for a node. They differ in how fast they persist a long log.
"""

from __future__ import annotations

import dataclasses
import enum
from collections import deque
from collections.abc import Iterable
from itertools import islice
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from distlab import _core
from distlab._inputs.model import hosted
from distlab._nodes.message import Message, pack, unpack
from distlab._nodes.peers import Peers

if TYPE_CHECKING:
    from distlab._nodes.protocols import NodeHost

BYTES_PER_WRITE = 128  # how much an UnreadDisk checks for each write, on average
PARTS_CHECKED = 16  # of the newest item of a log, in every write
_SCALAR_TYPES = frozenset({type(None), bool, int, float, str, bytes})
_PLAIN_TYPES = _SCALAR_TYPES | {tuple, list, set, frozenset, dict, Message}


class NotPlainError(TypeError, ValueError):
    """A node has persisted something that is not plain data. No search takes that for a violation."""


def describe_non_plain(name: str, value: object) -> str:
    """Say which part of an attribute is not plain data, and what to write instead; "" if all of it is."""
    culprits: list[object] = []

    def pack_or_note(part: object) -> object:
        culprits[:] = [part]
        return pack(part)

    try:
        _core.plain_encode({name: value}, pack_or_note, True, "self")
    except ValueError as error:
        return f"self.{name} is not plain data: {error}"
    except TypeError as error:
        conversion = _suggest_conversion(type(culprits[0]))
        return f"{error}, such as {conversion}" if conversion else str(error)
    return ""


def _suggest_conversion(kind: type) -> str:
    if dataclasses.is_dataclass(kind):
        return "dataclasses.asdict(...) of it"
    conversions = {
        enum.Enum: "its .name",
        dict: "dict(...) of it",
        tuple: "tuple(...) of it",
        list: "list(...) of it",
        deque: "list(...) of it",
        Peers: "list(self.peers)",
        np.ndarray: "its .tolist()",
        np.generic: "its .item()",
    }
    return next((text for base, text in conversions.items() if issubclass(kind, base)), "")


def _make_refusal(name: str, value: object, whole: bool) -> NotPlainError:
    reason = describe_non_plain(name, value)
    if whole:
        return NotPlainError(
            "persist() writes all attributes; name those that must survive a crash, as in "
            f'persist("log"). {reason}'
        )
    return NotPlainError(f"persist cannot write {name!r}. {reason}")


def _encode_attribute(name: str, value: object, whole: bool) -> bytes:
    """Return an attribute as bytes, or raise NotPlainError. `whole` is true if persist was given no names."""
    try:
        return _core.plain_encode(value, pack, True)
    except (TypeError, ValueError):
        raise _make_refusal(name, value, whole) from None


class Disk:
    """A disk that passes its whole content to the host, as bytes, on every write."""

    def __init__(self, host: NodeHost) -> None:
        self.host = host

    def write(self, state: dict[str, Any], names: Iterable[str], whole: bool, step: int) -> None:
        """Persist the attributes `names` during `step`. With `whole`, drop all others from the disk."""
        before = None if whole else self.host.persisted()
        content = _core.plain_decode(before) if before else {}
        content.update((name, _encode_attribute(name, state[name], whole)) for name in names)
        self.host.persist(_core.plain_encode(content))

    def read(self, data: bytes | None) -> dict[str, Any]:
        """Return the persisted attributes after a restart. `data` is the last durable write."""
        content = _core.plain_decode(data) if data else {}
        return {name: _core.plain_decode(value, unpack) for name, value in content.items()}

    def finish_checks(self) -> None:
        """At the end of a run, raise NotPlainError for a write that was accepted without a full check."""


class VersionedDisk(Disk):
    """A disk that keeps versions, which share unchanged data, and passes only version numbers to the host.

    A node's next step waits until its writes are durable. So, if fsync is reliable, only the latest version
    of the previous step is still needed, and older ones are dropped.
    """

    def __init__(self, host: NodeHost) -> None:
        super().__init__(host)
        self.versions: dict[bytes, dict[str, Any]] = {}
        self.latest: dict[str, Any] = {}
        self.logs: dict[str, tuple[object, list[object]]] = {}  # by name: change tracker, latest copy
        self.count = 0
        self.step: int | None = None  # the step of the latest write since the node last started

    def write(self, state: dict[str, Any], names: Iterable[str], whole: bool, step: int) -> None:
        before = self.latest
        if self.step is not None and self.step < step:
            self._drop_replaced_versions()
        content = {} if whole else dict(before)
        for name in names:
            value = state[name]
            if type(value) in _SCALAR_TYPES:
                content[name] = value
                continue
            try:
                content[name] = self._copy(name, value, before.get(name))
            except (TypeError, ValueError):
                self.logs.pop(name, None)
                _encode_attribute(name, value, whole)
                raise
        self.latest, self.step, self.count = content, step, self.count + 1
        number = b"%d" % self.count
        self.versions[number] = content
        self.host.persist(number)

    def _drop_replaced_versions(self) -> None:
        self.versions = {b"%d" % self.count: self.latest}

    def read(self, data: bytes | None) -> dict[str, Any]:
        self.latest = self.versions[data] if data else {}
        self.step = None
        self.logs = {}
        values = {k: v.items[: v.length] if type(v) is _Prefix else v for k, v in self.latest.items()}
        return _core.plain_copy(values, None, _copy_message)

    def _copy(self, name: str, value: object, before: object) -> object:
        """Copy an attribute. Versions of an append-only list share one copy, as prefixes of it."""
        if type(value) is not list:
            return _core.plain_copy(value, before, _copy_message)
        tracker, items = self.logs.get(name) or (_core.change_tracker(), [])
        unchanged_length = _core.unchanged_prefix(tracker, value)
        is_unchanged = unchanged_length == len(value)
        if is_unchanged and type(before) is _Prefix and before.items is items and before.length == len(value):
            return before
        copied_tail = _core.plain_copy(value[unchanged_length:], items[unchanged_length:], _copy_message)
        items = items if unchanged_length == len(items) else items[:unchanged_length]
        items += copied_tail
        self.logs[name] = tracker, items
        return _Prefix(items, len(items))


class GroupCommitDisk(VersionedDisk):
    """The disk of ``storage="async"``.

    A node keeps running during its writes, so a crash can leave any pending one on disk.
    """

    host: Any

    def _drop_replaced_versions(self) -> None:
        for number in list(
            islice(self.versions, max(0, len(self.versions) - self.host.pending_writes() - 1))
        ):
            del self.versions[number]

    def read(self, data: bytes | None) -> dict[str, Any]:
        self.versions = {data: self.versions[data]} if data else {}
        return super().read(data)


class _Prefix(NamedTuple):
    items: list[object]
    length: int


def _copy_message(value: object) -> Message:
    if type(value) is not Message:
        raise TypeError(f"{type(value).__name__} is not plain data")
    return unpack(_core.plain_copy(pack(value), None, _copy_message))


class UnreadDisk(Disk):
    """A disk for runs without restarts. Nothing is ever read, so writes take time but store nothing."""

    def __init__(self, host: NodeHost) -> None:
        super().__init__(host)
        self._checks_to_skip: dict[str, int] = {}
        self._unchecked: dict[str, tuple[object, bool]] = {}  # by name: the latest value, and `whole`

    def write(self, state: dict[str, Any], names: Iterable[str], whole: bool, step: int) -> None:
        for name in names:
            value = state[name]
            if type(value) in _SCALAR_TYPES:
                continue
            checks_to_skip = self._checks_to_skip.get(name, 0)
            # A full check of a growing log in each write would take quadratic time.
            if checks_to_skip and _ends_in_plain_data(value):
                self._checks_to_skip[name] = checks_to_skip - 1
                self._unchecked[name] = value, whole
            else:
                self._checks_to_skip[name] = len(_encode_attribute(name, value, whole)) // BYTES_PER_WRITE
                self._unchecked.pop(name, None)
        self.host.persist(b"-")

    def read(self, data: bytes | None) -> dict[str, Any]:
        if data:
            raise _core.BrokenInvariantError("a node restarted in a run that has no crashes")
        return {}

    def finish_checks(self) -> None:
        for name, (value, whole) in self._unchecked.items():
            _encode_attribute(name, value, whole)


def choose_kind(active: set[str], storage: object, has_other_crashes: bool) -> type[Disk]:
    """The fastest kind of disk that behaves correctly if the `active` built-in parameters are set."""
    if any(hosted().fields[name].group == "Disks" for name in active - {"fsync", "fsync_spread", "storage"}):
        return Disk
    if not (has_other_crashes or active & {"faults", "crash_rate"}):
        return UnreadDisk
    return GroupCommitDisk if storage == "async" else VersionedDisk


def _ends_in_plain_data(value: Any) -> bool:
    """Whether a value has a plain type, and so have its newest item and the first parts of that."""
    kind = type(value)
    if kind not in (list, tuple, dict) or not value:
        return kind in _PLAIN_TYPES
    newest = next(reversed(value.values())) if kind is dict else value[-1]
    kind = type(newest)
    if kind not in (list, tuple, dict):
        return kind in _PLAIN_TYPES
    parts = islice(newest.values() if kind is dict else newest, PARTS_CHECKED)
    return _PLAIN_TYPES.issuperset(map(type, parts))
