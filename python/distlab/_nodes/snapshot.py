"""Snapshots of a node's state, which can hold any object, for scripts, scenes and error messages.

A snapshot is a bounded copy that consists of numbers, texts, tuples, lists and dicts. It is the same in every
process. Taking it cannot change the run, because it reads no property and calls no method of a user's class,
not even ``__repr__``.
"""

from __future__ import annotations

import datetime
import enum
import functools
import itertools
import types
import zlib
from collections import OrderedDict, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

import numpy as np

from distlab._nodes.message import Message
from distlab._nodes.node import Node
from distlab._nodes.tasks import Task

VALUES_MAX = 10_000  # in the snapshot of one attribute
ITEMS_MAX = 1000  # of one container; a longer one shows its beginning and its end
DEPTH_MAX = 12
TEXT_MAX = 1000  # characters or bytes
BITS_MAX = 2000  # of an integer; Python can refuse to print a longer one
_NUMBERS = (type(None), bool, float)
_SEQUENCES = (list, tuple, deque)
_SETS = (set, frozenset)
_CONTAINERS = (*_SEQUENCES, *_SETS, OrderedDict, dict)
# Types whose own text is short and depends only on their value.
_PRINTABLE = (Message, Task, complex, range, datetime.date, datetime.datetime, datetime.timedelta)
_PRINTABLE_MODULES = ("decimal", "fractions", "uuid", "pathlib", "ipaddress")
# Objects of these packages lead to the simulator or to the whole process, so only their type is shown.
_OPAQUE_MODULES = ("distlab", "logging", "threading", "asyncio", "concurrent", "socket", "weakref")
_CODE = (type, types.FunctionType, types.BuiltinFunctionType, types.GeneratorType, types.CoroutineType)


class Text(str):
    """Stands for a value that has no parts, such as ``Role.LEADER`` or ``<lock>``. Printed without quotes."""

    __slots__ = ()

    def __repr__(self) -> str:
        return str(self)


class Members(list[Any]):
    """The members of a set, in sorted order."""

    def __repr__(self) -> str:
        return f"{{{', '.join(map(repr, self))}}}" if self else "set()"


class Fields(dict[str, Any]):
    """The attributes of an object. `kind` is the name of its class."""

    kind = ""
    identity = 0  # tells whether two paths lead to one object; it is never shown

    def __repr__(self) -> str:
        return f"{self.kind}({', '.join(f'{name}={value!r}' for name, value in self.items())})"


def take_snapshot(value: object) -> Any:
    """Return a snapshot of any value. Unless it is very large, plain data prints as it did."""
    return _Copier().copy(value, VALUES_MAX)


def find_changes(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[tuple[str, Any]]:
    """Return the path and the new snapshot of each part that `find_changed_parts` finds."""
    return [(path, new) for path, _, new in find_changed_parts(before, after)]


def find_changed_parts(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[tuple[str, Any, Any]]:
    """Compare the snapshots of a node's attributes. Return each changed part's path and its two snapshots.

    The path of plain data is its attribute. That of an object's part is longer, such as ``peers['n1'].term``.
    If several paths lead to one object, its changes are listed once.
    """
    compared: set[tuple[int, int]] = set()
    return [
        change
        for name in _list_changed_keys(before, after)
        for change in _compare_parts(name, before.get(name), after[name], compared, is_in_object=False)
    ]


def _list_changed_keys(before: Mapping[Any, Any], after: Mapping[Any, Any]) -> list[Any]:
    # Texts are compared, because 1 equals True, and NaN does not equal itself.
    return [key for key, new in after.items() if key not in before or repr(before[key]) != repr(new)]


def _compare_parts(
    path: str, old: Any, new: Any, compared: set[tuple[int, int]], *, is_in_object: bool
) -> Iterator[tuple[str, Any, Any]]:
    kind = type(new)
    if kind is not type(old) or kind not in (Fields, dict, list):
        yield path, old, new
        return
    before = dict(enumerate(old)) if kind is list else old
    after = dict(enumerate(new)) if kind is list else new
    keys = _list_changed_keys(before, after)
    if kind is Fields:
        if (old.identity, new.identity) in compared:
            return
        compared.add((old.identity, new.identity))
        shows_parts = old.kind == new.kind
    else:
        holds_objects = is_in_object or all(type(after[key]) is Fields for key in keys)
        has_shifted = kind is list and sum(key in before for key in keys) > 1  # as a queue does
        shows_parts = holds_objects and not has_shifted
    if not (keys and shows_parts and before.keys() <= after.keys()):
        yield path, old, new
        return
    for key in keys:
        inner_path = f"{path}.{key}" if kind is Fields else f"{path}[{key!r}]"
        yield from _compare_parts(inner_path, before.get(key), after[key], compared, is_in_object=True)


def read_attributes(value: object) -> dict[str, Any]:
    """Return the attributes that an object stores, in its dict or its slots. An opaque object has none."""
    kind = type(value)
    if issubclass(kind, (Node, types.ModuleType, *_CODE)) or _is_from(kind, _OPAQUE_MODULES):
        return {}
    stored: dict[str, Any] = {}
    for base in reversed(kind.__mro__):
        for name, member in vars(base).items() if "__slots__" in vars(base) else ():
            if type(member) is types.MemberDescriptorType:
                with suppress(AttributeError):  # the slot is empty
                    stored[name] = member.__get__(value)
    with suppress(Exception):  # there is no dict, or the class of a proxy computes it and fails
        stored.update(object.__getattribute__(value, "__dict__"))
    for base in kind.__mro__[:-1]:
        members = vars(base)
        for name in stored.keys() & members.keys():
            if type(members[name]) is functools.cached_property:  # merely reading it has stored it
                del stored[name]
    return stored


def _is_from(kind: type, modules: Sequence[str]) -> bool:
    return str(kind.__module__).partition(".")[0] in modules


class _Copier:
    """Takes one snapshot. `count` is the number of items that it has copied."""

    def __init__(self) -> None:
        self.count = 0
        self._parents: set[int] = set()  # the ids of the containers and objects around the current value

    def copy(self, value: Any, allowance: int) -> Any:
        """Return a snapshot of the value that has at most about `allowance` items at all levels."""
        kind = type(value)
        if kind is int:
            return value if value.bit_length() <= BITS_MAX else Text(f"<int of {value.bit_length()} bits>")
        if kind is str or kind is bytes:
            return value if len(value) <= TEXT_MAX else _abridge(value)
        if kind in _NUMBERS:
            return value
        if id(value) in self._parents or len(self._parents) >= DEPTH_MAX:
            return Text(f"<{kind.__name__}>")
        self._parents.add(id(value))
        if kind is list or kind is tuple or kind is dict:
            snapshot = self._copy_container(value, kind, allowance)
        else:
            snapshot = self._copy_object(value, kind, allowance)
        self._parents.remove(id(value))
        return snapshot

    def _copy_object(self, value: Any, kind: type, allowance: int) -> Any:
        if (text := _describe_atom(value, kind)) is not None:
            return Text(text)
        if issubclass(kind, (np.ndarray, np.generic)):
            return self._copy_array(np.asarray(value), allowance)
        for base, convert in ((int, int.__int__), (float, float.__float__), (str, str.__str__)):
            if issubclass(kind, base):
                return self.copy(convert(value), allowance)  # type: ignore[operator]
        if kind is bytearray:
            return self.copy(bytes(value), allowance)
        attributes = _without_name_mangling(read_attributes(value), kind)
        container = next((base for base in kind.__mro__ if base in _CONTAINERS), None)
        if container is tuple and type(names := getattr(kind, "_fields", None)) is tuple:
            attributes = dict(zip(names, tuple.__iter__(value), strict=False))
            container = None
        if issubclass(kind, BaseException):
            attributes = {"args": vars(BaseException)["args"].__get__(value)} | attributes
        if not attributes:
            return (
                self._copy_container(value, container, allowance) if container else Text(f"<{kind.__name__}>")
            )
        fields = Fields(self._copy_container(attributes, dict, allowance))
        fields.kind = kind.__name__
        fields.identity = id(value)
        if container:
            fields["items"] = self._copy_container(value, container, allowance // 2)
        return fields

    def _copy_array(self, array: np.ndarray, allowance: int) -> Any:
        if array.size <= min(ITEMS_MAX, allowance):
            return self.copy(array.tolist(), allowance)
        # The checksum reveals a change. The bytes of objects are addresses, and records have padding.
        has_checksum = array.dtype.kind in "biu" or array.dtype.char in "efd"
        sample = array.flat[:: max(1, array.size // VALUES_MAX)]
        checksum = f", checksum {zlib.crc32(sample.tobytes()):08x}" if has_checksum else ""
        return Text(f"<array {array.shape}{checksum}>")

    def _copy_container(self, value: Any, base: Any, allowance: int) -> Any:
        """Copy a container through the methods of its built-in class, `base`."""
        length = base.__len__(value)
        shown = min(length, ITEMS_MAX, max(allowance, 0))
        if base in _SETS:
            return self._copy_set(base.__iter__(value), length, allowance)
        is_dict = base is dict or base is OrderedDict
        if shown == length:
            items = list(base.items(value) if is_dict else base.__iter__(value))
        else:
            items = _list_ends(value, base, shown)
        if not is_dict:
            copies = self._copy_items(items, allowance)
            if shown < length:
                copies.insert(shown // 2, Text(f"<{length - shown} more>"))
            return tuple(copies) if base is tuple else copies
        copies = self._copy_items(list(itertools.chain.from_iterable(items)), allowance)
        snapshot = {}
        for position, (key, item) in enumerate(zip(copies[::2], copies[1::2], strict=True)):
            name = Text(repr(key)) if isinstance(key, (tuple, list, dict)) else key
            # Different objects can have the same snapshot.
            snapshot[Text(f"{name!r} #{position}") if name in snapshot else name] = item
        if shown < length:
            snapshot[Text(f"<{length - shown} more>")] = Text("...")
        return snapshot

    def _copy_items(self, items: list[Any], allowance: int) -> list[Any]:
        """Copy the newest items first. Each can use half of what is left, so a huge one hides no other."""
        end = self.count + allowance
        self.count += len(items)
        copies = [self.copy(item, (end - self.count) // 2) for item in items[:0:-1]]
        if items:
            copies.append(self.copy(items[0], end - self.count))
        copies.reverse()
        return copies

    def _copy_set(self, members: Iterable[object], length: int, allowance: int) -> Members:
        """Copy all members or none, with equal allowances, because their order differs between processes."""
        if length > max(allowance, 0):
            return Members([Text(f"<{length} members>")])
        self.count += length
        copies = [self.copy(member, allowance // length - 1) for member in members]
        return Members(sorted(copies, key=lambda copy: (0, copy) if type(copy) is int else (1, repr(copy))))


def _list_ends(value: Any, base: Any, count: int) -> list[Any]:
    """Return `count` items of a sequence or a dict: half from its beginning, and half from its end."""
    if base is tuple:
        last = [tuple.__getitem__(value, -position) for position in range(count - count // 2, 0, -1)]
        return [*itertools.islice(tuple.__iter__(value), count // 2), *last]
    if base in _SEQUENCES:
        forwards, backwards = base.__iter__(value), base.__reversed__(value)
    else:
        forwards, backwards = iter(base.items(value)), reversed(base.items(value))
    last = list(itertools.islice(backwards, count - count // 2))
    return [*itertools.islice(forwards, count // 2), *reversed(last)]


def _abridge(text: str | bytes) -> Text:
    end = text[-TEXT_MAX // 2 :]
    return Text(f"{text[: TEXT_MAX // 2]!r} <{len(text) - TEXT_MAX} more> {end!r}")


def _describe_atom(value: Any, kind: type) -> str | None:
    """Return the text of a value whose parts are not shown, or None for any other value."""
    if issubclass(kind, enum.Enum):
        stored = object.__getattribute__(value, "__dict__")
        return f"{kind.__name__}.{stored.get('_name_') or take_snapshot(stored.get('_value_'))}"
    if issubclass(kind, Node):
        return Node.__repr__(value)
    if kind is types.MethodType:
        return _describe_atom(value.__func__, type(value.__func__))
    if issubclass(kind, _CODE):
        return f"<{'class' if issubclass(kind, type) else kind.__name__} {value.__name__}>"
    if kind in _PRINTABLE or _is_from(kind, _PRINTABLE_MODULES):
        with suppress(Exception):  # a Fraction can be too long to print
            return repr(value)[:TEXT_MAX]
    return None


def _without_name_mangling(attributes: dict[str, Any], kind: type) -> dict[str, Any]:
    """Rename each attribute such as ``_Raft__term`` to ``__term``, which is its name in the source."""
    prefixes = tuple(f"_{base.__name__.lstrip('_')}__" for base in kind.__mro__)
    renamed: dict[str, Any] = {}
    for name, value in attributes.items():
        is_mangled = type(name) is str and name.startswith(prefixes)
        source_name = name[name.index("__", 1) :] if is_mangled else name
        renamed[name if source_name in renamed else source_name] = value
    return renamed


def find_aliased_container(state: dict[str, object]) -> tuple[str, str] | None:
    """Find a list, dict or set that occurs twice in a state.

    Return its type's name and the attribute in which it occurs the second time, or None.
    """
    seen = set()
    for name, value in state.items():
        todo = [value]
        for item in todo:
            if isinstance(item, (list, dict, set)):
                if id(item) in seen:
                    return type(item).__name__, name
                seen.add(id(item))
            if isinstance(item, (list, dict, tuple)):
                todo += item.values() if isinstance(item, dict) else item
    return None
